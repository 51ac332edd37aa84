/* help_session.h - helpers for the client library's tests: a client, and functions that wait for
 * its events. */
#ifndef TESTS_CLIENT_HELP_SESSION_H
#define TESTS_CLIENT_HELP_SESSION_H

#include "client/terrarium.h"
#include "live/help_rig.h"

#include <pthread.h>

#define WAIT_MS 20000

/* Events and answers in the order of their callbacks, as words: "STATE CONNECTED", "CREATED /a". */
#define HEARD_MAX 4096
struct heard {
    pthread_mutex_t lock;
    pthread_cond_t more;
    char words[HEARD_MAX][96];
    int count, taken;
    pthread_t replier; /* who called heard_reply last */
    int replies, repliers;
};
void heard_init(struct heard *heard);
void heard_drop(struct heard *heard);
/* A terrarium_on_event; context: struct heard. */
void heard_event(void *heard, const struct terrarium_event *event);
/* A terrarium_on_reply: "reply CODE". */
void heard_reply(void *heard, const struct terrarium_reply *reply);
void heard_add(struct heard *heard, const char *words);
/* The next one must be `words` (waits for it). */
void heard_expect(struct heard *heard, const char *words);
/* Skip entries until `words` comes. */
void heard_until(struct heard *heard, const char *words);
/* There must be no further entry. */
void heard_nothing(struct heard *heard);

/* Make a rig of `count` servers with short ticks, and wait until all serve. */
void session_servers(struct rig *rig, uint32_t count);
/* "127.0.0.1:PORT" of the first server; returns `text`. */
const char *session_host(const struct rig *rig, char *text, size_t capacity);
/* A connected client of the rig's servers. */
struct terrarium *session_open(const struct rig *rig, const char *chroot, struct heard *heard);
/* The code must be OK. */
void session_ok(int code);
/* Data of a node must be `text`. */
void session_expect_data(struct terrarium *client, const char *path, const char *text);

/* Fixtures. Checked ones for one server begin with a connected client. */
extern struct rig session_rig;
extern struct heard session_heard;
extern struct terrarium *session_client;
void session_start_one(void);
void session_stop(void);
void session_start_three(void);
void session_stop_three(void);
void session_begin(void);
void session_end(void);

#endif
