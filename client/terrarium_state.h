/* terrarium_state.h - the state of a client; only for client/terrarium*.c.
 *
 *    program's threads          connection's thread              delivery thread
 *    ----------------           -------------------              ---------------
 *    terrarium_ask  --asked-->  protocol client, socket  --due-->  callbacks
 *    terrarium_do   <-------------- answered ----
 *
 * The protocol client (protocol/client/client.h) belongs to the connection's thread. Fields that
 * several threads use are marked "lock" below. */
#ifndef CLIENT_TERRARIUM_STATE_H
#define CLIENT_TERRARIUM_STATE_H

#include "base/step.h"
#include "client/terrarium_watch.h"
#include "protocol/client/client.h"
#include "protocol/client/client_ask.h"
#include "protocol/recipes/recipe_ask.h"

#include <pthread.h>
#include <stdatomic.h>

#define TERRARIUM_DUE_BYTES_MAX (64u << 20) /* limit on queued callbacks; reading pauses above it */
#define TERRARIUM_SERVER_BYTES  320u

/* A callback for the delivery thread. */
struct terrarium_due {
    struct list link;
    size_t bytes;
    terrarium_on_reply *done;
    terrarium_on_event *event;
    void *context;
    bool counted; /* it is the response to a call */
    int code;     /* if there is no reply */
    struct terrarium_reply *reply;
    struct terrarium_event told;
    char path[]; /* the event's path */
};

/* A pending request. */
struct terrarium_call {
    struct list link; /* in `asked`, then in `taken` */
    struct mem_heap heap;
    struct bytes ask; /* empty once the protocol client has it */
    uint64_t tag;
    enum terrarium_op op;
    struct terrarium_due *due; /* allocated in advance for the callback; NULL without one */

    /* watches */
    struct terrarium_listener listener; /* event NULL: none, or all */
    bool watches, recursive, local;
    enum terrarium_watch_kind which;
    char *path; /* of calls that concern watches, else NULL */

    /* recipes */
    bool recipe;    /* `ask` is one of protocol/recipes/recipe_ask.h */
    uint64_t claim; /* number of the claim to get, reported to `listener`; 0: none */

    /* blocking calls; lock */
    bool blocking, answered, abandoned;
    pthread_cond_t cond;
    int code;
    struct terrarium_reply *reply;
};

/* The connection's socket: terrarium_link.c. */
struct terrarium_lookup;
struct terrarium_link {
    int fd; /* -1: none */
    uint32_t conn;
    bool dialing, connecting;
    struct terrarium_lookup *lookup; /* the look-up in progress, or the addresses found */
    uint32_t address;                /* index of the next one to try */
    struct bytes out;
    size_t out_sent;
    uint8_t *in;
    size_t in_len, in_room;
};

struct kerberos;

struct terrarium {
    struct terrarium_options options; /* hosts is NULL after the start */
    size_t chroot_len;
    int wake_fd; /* an eventfd: there are new requests */

    /* lock */
    pthread_mutex_t lock;
    pthread_cond_t changed; /* signalled when `state` changes */
    pthread_cond_t wanted;  /* signalled when `due` has work */
    struct list asked;      /* struct terrarium_call */
    struct list due;        /* struct terrarium_due */
    size_t due_bytes;
    uint64_t last_claim;
    uint32_t outstanding; /* calls whose response has not been delivered yet */
    bool woken;           /* wake_fd was written, but not read yet */
    bool moving, closing;
    bool refusing; /* new requests are refused */
    bool stopped;  /* nothing is added to `due` any more */
    bool paused;   /* the connection is not read until `due` has shrunk */
    enum terrarium_state state;
    int64_t session;
    int timeout_ms;
    char server[TERRARIUM_SERVER_BYTES];
    char login_failure[1024];

    /* owned by the connection's thread */
    pthread_t loop_thread, due_thread;
    struct mem mem; /* for everything below: freed as a whole */
    struct list blocks;
    void *process;  /* protocol/recipes/recipes.h */
    void *protocol; /* the client in it */
    struct fx fx;
    struct terrarium_link link;
    struct kerberos *kerberos; /* NULL without GSSAPI */
    struct map calls;          /* by tag */
    struct map claims;         /* by number: struct claim_listener */
    struct list taken;         /* struct terrarium_call: those passed to the protocol client */
    uint64_t last_tag;
    struct terrarium_watches watches;
    struct list ready; /* struct terrarium_due of this loop iteration */
    size_t ready_bytes;
    uint64_t start_us, wake_us;
    uint64_t close_tag, close_by_us; /* tag of the closeSession; 0: none */
    bool fatal;                      /* out of memory: the client can do nothing more */
};

/* ---- terrarium_memory.c: the memory of a process, freed as a whole ---- */
void terrarium_memory_init(struct terrarium *client);
void terrarium_memory_drop(struct terrarium *client);

/* ---- terrarium.c: calls in the program's threads ---- */
/* An empty call; NULL: no memory. */
struct terrarium_call *terrarium_call_make(void);
/* Send it, and return or wait, like terrarium_ask and terrarium_do. Takes ownership of the call. */
int terrarium_call_ask(struct terrarium *client, struct terrarium_call *call,
                       terrarium_on_reply *done, void *context);
int terrarium_call_do(struct terrarium *client, struct terrarium_call *call, int patience_ms,
                      struct terrarium_reply **reply);

/* ---- terrarium_recipes.c: in the connection's thread ---- */
/* Called just before the call is passed on. False: no memory. */
bool terrarium_claim_begin(struct terrarium *client, const struct terrarium_call *call);
/* TRACE_CLAIM. */
void terrarium_claim_trace(struct terrarium *client, const struct effect *trace);
/* Returns the code; *reply is the response, if it is needed. */
int terrarium_recipe_answered(struct terrarium *client, const struct terrarium_call *call,
                              struct span bytes, struct terrarium_reply **reply);

/* ---- terrarium_request.c ---- */
/* Check the request and encode it. Errors: BADARGUMENTS, SYSTEMERROR. */
int terrarium_request_write(const struct terrarium *client, const struct terrarium_request *request,
                            struct bytes *ask);

/* ---- terrarium_reply.c ---- */
/* A reply that owns its memory; NULL when out of memory. */
struct terrarium_reply *terrarium_reply_make(const struct client_answer *answer);
struct terrarium_reply *terrarium_reply_make_recipe(const struct recipe_answer *answer);
/* The approximate size of a reply. */
size_t terrarium_reply_bytes(const struct terrarium_reply *reply);

/* ---- terrarium_call.c: calls in the connection's thread ---- */
/* Pass new requests to the protocol client. */
void terrarium_calls_take(struct terrarium *client);
/* FX_ANSWER. */
void terrarium_call_answered(struct terrarium *client, uint64_t tag, struct span bytes);
/* Fail all remaining requests with `code`. */
void terrarium_calls_fail(struct terrarium *client, int code);
void terrarium_call_free(struct terrarium_call *call);

/* ---- terrarium_due.c: callbacks ---- */
void terrarium_due_reply(struct terrarium *client, struct terrarium_call *call, int code,
                         struct terrarium_reply *reply);
/* Context for terrarium_hit, when client->watches reports listeners. */
struct terrarium_notice {
    struct terrarium *client;
    int64_t zxid;
};
void terrarium_due_event(void *context, struct terrarium_listener listener,
                         enum terrarium_event_type type, struct span path);
/* Pass `ready` to the delivery thread. */
void terrarium_due_flush(struct terrarium *client);
void *terrarium_due_run(void *argument);

/* ---- terrarium_loop.c: the connection's thread ---- */
void *terrarium_loop_run(void *argument);
/* Give one input to the protocol client, and carry out its effects. */
void terrarium_step(struct terrarium *client, struct input *in);
uint64_t terrarium_now_us(void);
/* Wake the connection's thread; the caller must hold the lock. */
void terrarium_wake(struct terrarium *client);

/* ---- terrarium_sasl.c ---- */
/* Append the login to the protocol client's configuration. Returns NULL, or what is wrong. */
const char *terrarium_sasl_open(struct terrarium *client, const struct terrarium_sasl *sasl,
                                struct bytes *config);
/* Give the Kerberos service's responses to the protocol client. */
void terrarium_sasl_collect(struct terrarium *client);
/* Update `login_failure` when a connection has been closed, or has become usable. */
void terrarium_sasl_note(struct terrarium *client, bool connected);

/* ---- terrarium_link.c ---- */
struct pollfd;
void terrarium_link_init(struct terrarium *client);
void terrarium_link_dial(struct terrarium *client, uint32_t conn, struct span address);
void terrarium_link_send(struct terrarium *client, uint32_t conn, struct span bytes);
void terrarium_link_close(struct terrarium *client, uint32_t conn, bool abort);
/* Write bytes that are waiting. */
void terrarium_link_flush(struct terrarium *client);
/* The events for poll; false when there is no socket. */
bool terrarium_link_wants(struct terrarium *client, bool paused, struct pollfd *wanted);
/* Poll has reported the socket, or a name was resolved. */
void terrarium_link_ready(struct terrarium *client, int events);
void terrarium_link_drop(struct terrarium *client);

#endif
