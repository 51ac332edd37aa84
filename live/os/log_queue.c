#include "live/os/log_queue.h"

#include "base/list.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

struct log_line {
    struct list link;
    int fd;
    size_t len; /* 0: close `fd` */
    char text[];
};

static struct {
    uv_mutex_t mutex;
    uv_cond_t wanted, emptied;
    uv_thread_t thread;
    struct list lines;
    size_t bytes; /* of `lines` and of the line being written */
    bool stalled; /* a wait has timed out, and the queue has not been empty since */
    bool stopping;
    bool running;   /* this and the following are for the loop's thread only */
    bool unsettled; /* a line was queued since the last wait */
    uint64_t dropped;
} queue;

static void log_queue_put(const struct log_line *line)
{
    if (line->len == 0) {
        close(line->fd);
    }
    for (size_t done = 0; done < line->len;) {
        ssize_t written = write(line->fd, line->text + done, line->len - done);

        if (written <= 0 && (written == 0 || errno != EINTR)) {
            return; /* there is no place to report it */
        }
        done += written > 0 ? (size_t)written : 0;
    }
}

static void log_queue_main(void *argument)
{
    (void)argument;
    uv_mutex_lock(&queue.mutex);
    while (!queue.stopping || !list_empty(&queue.lines)) {
        struct log_line *line;

        if (list_empty(&queue.lines)) {
            uv_cond_wait(&queue.wanted, &queue.mutex);
            continue;
        }
        line = LIST_ITEM(queue.lines.next, struct log_line, link);
        list_take(&line->link);
        uv_mutex_unlock(&queue.mutex);
        log_queue_put(line);
        uv_mutex_lock(&queue.mutex);
        queue.bytes -= sizeof *line + line->len;
        free(line);
        if (queue.bytes == 0) {
            queue.stalled = false;
            uv_cond_signal(&queue.emptied);
        }
    }
    uv_mutex_unlock(&queue.mutex);
}

int log_queue_start(void)
{
    int status;

    uv_mutex_init(&queue.mutex);
    uv_cond_init(&queue.wanted);
    uv_cond_init(&queue.emptied);
    list_init(&queue.lines);
    queue.stopping = false;
    status = uv_thread_create(&queue.thread, log_queue_main, NULL);
    queue.running = status == 0;
    return status;
}

void log_queue_stop(void)
{
    if (queue.running) {
        uv_mutex_lock(&queue.mutex);
        queue.stopping = true;
        uv_cond_signal(&queue.wanted);
        uv_mutex_unlock(&queue.mutex);
        uv_thread_join(&queue.thread);
    }
    queue.running = false;
    queue.unsettled = false;
    queue.dropped = 0;
    uv_cond_destroy(&queue.emptied);
    uv_cond_destroy(&queue.wanted);
    uv_mutex_destroy(&queue.mutex);
}

static void log_queue_push(struct log_line *line, bool essential)
{
    uv_mutex_lock(&queue.mutex);
    while (essential && queue.bytes >= LOG_QUEUE_BYTES) {
        uv_cond_wait(&queue.emptied, &queue.mutex);
    }
    if (queue.bytes >= LOG_QUEUE_BYTES && line->len > 0) {
        queue.dropped++;
        free(line);
    } else {
        list_push(&queue.lines, &line->link);
        queue.bytes += sizeof *line + line->len;
        queue.unsettled = true;
        uv_cond_signal(&queue.wanted);
    }
    uv_mutex_unlock(&queue.mutex);
}

/* NULL: there is no thread or no memory, and the caller makes the system call itself. */
static struct log_line *log_queue_make(int fd, size_t capacity)
{
    struct log_line *line = queue.running ? malloc(sizeof *line + capacity) : NULL;

    if (line != NULL) {
        line->fd = fd;
        line->len = 0;
    }
    return line;
}

void log_queue_write(int fd, const struct iovec *pieces, int count, bool essential)
{
    struct log_line *line;
    size_t len = 0;

    for (int i = 0; i < count; i++) {
        len += pieces[i].iov_len;
    }
    line = len > 0 ? log_queue_make(fd, len) : NULL;
    if (line == NULL) {
        ssize_t ignored = writev(fd, pieces, count);

        (void)ignored;
        return;
    }
    for (int i = 0; i < count; i++) {
        if (pieces[i].iov_len > 0) {
            memcpy(line->text + line->len, pieces[i].iov_base, pieces[i].iov_len);
            line->len += pieces[i].iov_len;
        }
    }
    log_queue_push(line, essential);
}

void log_queue_close(int fd)
{
    struct log_line *line = log_queue_make(fd, 0);

    if (line == NULL) {
        close(fd);
    } else {
        log_queue_push(line, false);
    }
}

void log_queue_settle(void)
{
    if (!queue.unsettled) {
        return;
    }
    queue.unsettled = false;
    uv_mutex_lock(&queue.mutex);
    while (queue.bytes > 0 && !queue.stalled) {
        int status =
            uv_cond_timedwait(&queue.emptied, &queue.mutex, LOG_QUEUE_WAIT_MS * UINT64_C(1000000));

        queue.stalled = status != 0 && queue.bytes > 0;
    }
    uv_mutex_unlock(&queue.mutex);
}

uint64_t log_queue_take_dropped(void)
{
    uint64_t dropped = queue.dropped;

    if (dropped > 0) {
        uv_mutex_lock(&queue.mutex);
        dropped = queue.bytes == 0 ? dropped : 0;
        uv_mutex_unlock(&queue.mutex);
        queue.dropped -= dropped;
    }
    return dropped;
}
