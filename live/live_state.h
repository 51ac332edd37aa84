/* live_state.h - private to live/: the driver's state. */
#ifndef LIVE_LIVE_STATE_H
#define LIVE_LIVE_STATE_H

#include "base/list.h"
#include "base/map.h"
#include "base/ring.h"
#include "base/witness.h"
#include "live/disk.h"
#include "live/live.h"
#include "live/names.h"
#include "live/os/relay.h"

#include <uv.h>

#define LIVE_ADDRESS_MAX 300u
#define LIVE_READ_BYTES  262144u /* of one read */
/* unconsumed input up to this size is copied before the next read */
#define LIVE_REST_SMALL    16384u
#define LIVE_SPARE_OUTPUTS 4u
#define LIVE_BURST_MAX     64u   /* connections accepted by one listener in one turn */
#define LIVE_LINGER_MS     3000u /* time limit for flushing a closed connection */
#define LIVE_FILES_KEPT    64u   /* file descriptors reserved for uses other than connections */

struct kerberos;
struct net_tls;

/* net_tls_handshake.c */
struct live_handshakes {
    struct list waiting[3]; /* by priority */
    uint32_t waiting_count[3];
    uint32_t running, workers;
    uv_work_t first; /* does nothing, but makes libuv start its threads */
};

struct live {
    const struct live_options *options;
    uv_loop_t loop;
    uv_timer_t wake;
    uint64_t wake_us; /* when `wake` fires; WAKE_NEVER if it is stopped */
    bool wake_due;    /* `idle` stands in for `wake` */
    uv_timer_t slow;  /* checks deadlines while there are any */
    uv_timer_t stop;
    uv_timer_t beat; /* the watchdog heartbeat */
    uv_prepare_t turn;
    uv_signal_t signals[3];
    struct mem_heap memory; /* the process's */
    struct mem_heap own;
    struct fx fx;
    void *self;
    uint64_t start_ns;
    struct disk disk;
    struct relay relay;
    uint64_t step_us;     /* mono_us of the present step */
    uint32_t next_effect; /* of the present step */
    bool turning;         /* inside uv_run */
    bool may_suspend;     /* the present step answers a disk job, outside of uv_run */
    bool suspended;       /* its remaining effects wait for a quick write */
    int locks[2];         /* by enum file_dir: data, log; -1: none */
    struct http *http;    /* may be NULL */
    struct names names;
    struct map conns; /* by number */
    struct list all, slow_conns, listeners;
    struct list dirty[2];    /* connections with output: of servers, of clients */
    struct list borrowers;   /* those whose output refers to the effects of the present step */
    uint32_t loan_count;     /* of all of them */
    struct list turns[2];    /* net_turn.c: clients with little input, and with much */
    struct list drained[2];  /* connections whose IN_DRAINED is due: servers, clients */
    uint64_t reads_until_ns; /* clients are read until then in this turn; 0: none has been */
    struct live_handshakes handshakes;
    struct list binds;             /* listeners whose names are looked up */
    struct list unreachable;       /* servers that cannot be reached */
    struct list hidden;            /* ports for servers that only this host reaches */
    struct sockaddr_storage outer; /* this host's external address; AF_UNSPEC: unknown */
    uint32_t unreachable_count;
    /* The IN_DONE of this step's barrier, if that has failed; otherwise done.err is ERR_OK. */
    struct input failed_barrier;
    struct ring later; /* inputs caused by effects, for after the step */
    uv_idle_t idle;    /* active while anything waits for the next turn */
    uint32_t next_accepted;
    uint32_t accepted_count; /* open now, those that linger included */
    uint32_t accepted_max;
    uint32_t kept_count;    /* the part of accepted_max that `for_clients` listeners may not use */
    uint64_t input_bytes;   /* size of the input buffers of all clients */
    uint64_t refused_count; /* refused at the connection limit since the last log line */
    uint64_t refused_at_ms; /* time of that line */
    struct tls_context *tls[LIVE_KEYS_COUNT];
    struct bytes spare_outputs[LIVE_SPARE_OUTPUTS]; /* net_write.c: large buffers, for reuse */
    uint32_t spare_output_count;
    struct bytes plain;        /* decrypted bytes of one read */
    struct net_tls *keys;      /* net_tls.c */
    struct kerberos *kerberos; /* NULL until the first GSSAPI login */
    uv_poll_t logins;          /* its responses */
    uint64_t stop_by_ms;
    bool stepping, halted;
    bool stop_signalled; /* a stop signal has arrived */
    bool stopping;       /* the process has also answered `stop_request` */
    int code;
    uv_poll_t asks;                                  /* the stream of IN_ASK from the witness */
    struct bytes asked;                              /* received part of the next one */
    struct bytes witness_message;                    /* the message to the witness */
    uint8_t room[LIVE_READ_BYTES + LIVE_REST_SMALL]; /* the shared read buffer */
};

/* ---- what sockets, disks and HTTP may ask of the event loop: loop/live.c ---- */
/* Give the process one input and carry out the effects. */
void live_give(struct live *live, struct input *in);
/* Give an input without spans once the present step is over. */
void live_later(struct live *live, const struct input *in);
/* Likewise, offer a connection's unconsumed bytes after the step. */
void live_offer_later(struct live *live, uint32_t number);
/* Something waits for the next turn of the loop, which must not block. */
void live_keep_turning(struct live *live);
[[gnu::format(printf, 3, 4)]] void live_log(struct live *live, const char *level,
                                            const char *format, ...);
/* The driver itself is out of memory: it exits at once, as in a crash. */
[[noreturn]] void live_no_memory(struct live *live);
/* Log that the thread for `purpose` cannot be created. `status` is libuv's, a negative errno. */
void live_tell_no_thread(struct live *live, const char *level, const char *purpose, int status);
/* Returns `memory`; when that is NULL, live_no_memory. */
void *live_need(struct live *live, void *memory);
const char *live_directory(const struct live *live, uint32_t dir);
/* Add bytes to the output of a connection, like FX_SEND. */
void live_send(struct live *live, uint32_t conn, struct span bytes);
/* Send the output, after the log lines of the same steps. */
void live_flush(struct live *live);

/* ---- disk_effect.c ---- */
/* False: the rest of the list is dropped, or the step is suspended. */
bool live_do_file(struct live *live, const struct effect *effect);

#endif
