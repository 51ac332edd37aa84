/* log_queue.h - writes the server's log and audit lines on a thread of their own, so that a stalled
 * disk or a full pipe does not block the event loop.
 *
 * There is one queue for the process, used by the thread that runs the loop. Before log_queue_start
 * and after log_queue_stop, lines are written directly. */
#ifndef LIVE_OS_LOG_QUEUE_H
#define LIVE_OS_LOG_QUEUE_H

#include <stdint.h>
#include <sys/uio.h>

#define LOG_QUEUE_BYTES   (4u << 20) /* of lines that may wait */
#define LOG_QUEUE_WAIT_MS 50u

/* Returns libuv's status. Without the thread, lines are still written directly. */
int log_queue_start(void);
/* Write all queued lines, and end the thread. */
void log_queue_stop(void);

/* Queue one line for a single write to `fd`. If the queue is full, the line is dropped, unless it
 * is `essential`: then the call waits for room. */
void log_queue_write(int fd, const struct iovec *pieces, int count, bool essential);
/* Close `fd` after the lines that are queued for it. */
void log_queue_close(int fd);

/* Wait until the queue is empty, so that a line is in the log before a client sees its cause. The
 * wait ends after LOG_QUEUE_WAIT_MS, and later calls do not wait until the queue has been empty
 * again. */
void log_queue_settle(void);
/* The number of lines dropped since the last result; 0 until the queue is empty again. */
uint64_t log_queue_take_dropped(void);

#endif
