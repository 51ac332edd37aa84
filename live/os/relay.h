/* relay.h - hands the event loop to a second thread when a system call blocks the first.
 *
 * Some file writes must happen before a reply is sent, and normally take microseconds. Passing each
 * of them to another thread would add two thread switches to every write request. So the loop's
 * thread makes the call itself, and a standby thread watches it. If the call has not returned after
 * one to two times RELAY_WATCH_MS, the standby continues the loop. The blocked thread becomes the
 * standby when its call returns. Only one thread runs the loop at a time. */
#ifndef LIVE_OS_RELAY_H
#define LIVE_OS_RELAY_H

#include <stdint.h>
#include <uv.h>

#define RELAY_WATCH_MS 25u

/* Runs the loop. Returns true when it has ended, and false as soon as relay_call returns false. */
typedef bool relay_loop(void *context);

struct relay {
    relay_loop *loop;
    void *context;
    uv_mutex_t mutex;
    uv_cond_t wanted;
    uv_thread_t thread;
    bool started;   /* `thread` exists */
    bool asleep;    /* the standby waits without a timeout */
    bool calling;   /* the loop's thread is in relay_call */
    bool ended;     /* the loop has ended */
    bool reported;  /* relay_take_failure has returned `status` */
    int status;     /* of the last attempt to create `thread` */
    uint64_t calls; /* number of the last call */
};

/* Run `loop` until it has ended, on whichever thread. */
void relay_run(struct relay *relay, relay_loop *loop, void *context);

/* Make a call that may block. Only `loop` itself may do so, outside of uv_run. False: the other
 * thread has taken over, and the caller must return without touching the loop's state. */
bool relay_call(struct relay *relay, void (*call)(void *argument), void *argument);
/* If the standby thread could not be created, libuv's status, but only once. Otherwise 0. */
int relay_take_failure(struct relay *relay);

#endif
