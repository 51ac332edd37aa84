/* model.h - a minimal driver of the step contract, whose whole state is cheap to save and restore.
 *
 * Everything that can change is in `struct world`, in the servers' memory, or in immutable bytes of
 * an arena. So a copy of the struct, after model_save, restores a state. Events happen in the order
 * in which they were caused and take no time. The clock advances only when none is left. */
#ifndef TESTS_FAILOVER_MODEL_H
#define TESTS_FAILOVER_MODEL_H

#include "base/ensure.h"
#include "protocol/server/server.h"

#define HOSTS_MAX     4u
#define CLIENT        HOSTS_MAX /* the far end of a client's connection, which reads nothing */
#define CONNS_MAX     48u
#define EVENTS_MAX    128u
#define FILES_MAX     24u
#define LISTENERS_MAX 6u
#define WRITES_MAX    8u
#define CLIENT_PORT   2181u
#define QUORUM_PORT   2888u

enum event_kind {
    /* They concern one end of a connection. */
    EVENT_ACCEPT,
    EVENT_OPENED,
    EVENT_BYTES,
    EVENT_CLOSED,
    EVENT_DRAINED,
    EVENT_OFFER, /* the unconsumed bytes again, after FX_THROTTLE */
    /* They concern a host. */
    EVENT_LISTENING,
    EVENT_DONE,
    EVENT_DATA,
    EVENT_SYNCED,
    EVENT_BARRIER,
};

struct event {
    enum event_kind kind;
    uint32_t host;
    uint32_t at; /* the index of the end, the listener or the file */
    enum err err;
    uint64_t tag;
    struct span bytes;
};

/* Ends 2n and 2n + 1 form a connection, which the first has dialed. */
struct end {
    uint32_t host, number, port;
    bool open, throttled;
    bool stranded; /* only a silent proxy has answered its dial */
    struct span unconsumed;
};

struct file {
    struct span name; /* empty: this entry is free */
    struct span bytes;
    enum file_dir dir;
    int32_t synced_bytes; /* -1: not even its name is durable */
};

struct host {
    bool up;
    uint64_t wake_us; /* or, while it is down, when it starts */
    uint32_t ports[LISTENERS_MAX];
    bool tell_handshakes[LISTENERS_MAX];
    uint32_t accepted, starts;
    struct file files[FILES_MAX];
    const struct effect *held; /* a barrier, and the effects behind it */
    uint32_t held_count;
    struct span image; /* of its memory; empty if it has changed since model_save */
    uint64_t version;  /* identifies the content of its memory */

    /* As of its last step. */
    uint64_t summary; /* see summary.c */
    bool loads, serves, leads;
    bool pending; /* it has a proposal that is not committed */
    int64_t epoch, zxid;
    uint64_t digest;
    uint32_t writes; /* a bit for each of world.writes that its tree has */
};

/* A new session, or the reconfiguration. */
struct write {
    int64_t session;         /* 0 for the reconfiguration */
    int64_t zxid;            /* of its last proposal */
    int64_t committed_epoch; /* 0: not committed */
};

struct world {
    uint64_t now_us;
    uint64_t fault_us;        /* of the last fault, or of its end */
    uint64_t silent_until_us; /* a proxy then closes its stranded connections; 0: there is none */
    uint32_t step, instant_step; /* the number of this step, and of the first at this time */
    bool wrote;                  /* the write after the first convergence has been sent */
    uint64_t epochs;             /* a bit for each one that has had a leader */
    size_t arena_used;
    uint32_t host_count, end_count, event_count, write_count;
    struct write writes[WRITES_MAX];
    struct host hosts[HOSTS_MAX];
    struct end ends[2 * CONNS_MAX];
    struct event events[EVENTS_MAX];
};

/* What lies between a dial of one host and another host. It is the same in all runs. */
struct dial_path {
    bool proxy;     /* it accepts every connection, and closes it if the target refuses */
    bool handshake; /* a connection needs two further round trips */
};

extern struct world world;
extern struct dial_path dial_paths[HOSTS_MAX][HOSTS_MAX];
extern bool model_prints; /* each step */

/* ---- model.c ---- */
/* Begin a world whose first `voters` hosts vote. All hosts start. */
void model_begin(uint32_t voters, uint32_t observers, const char *settings);
void model_save(void);
/* The two spans as one, which lasts until an earlier world is restored. */
struct span model_keep(struct span first, struct span second);
void model_post(struct event event);
void model_drop_event(uint32_t index);
/* Give a host an input. Returns the bytes that it has taken. */
size_t model_step(uint32_t host, struct input in);
/* Is there an event that could happen now? */
bool model_is_busy(void);
/* The earliest timer of a host that could run it. */
uint64_t model_next_timer_us(void);
/* The index of the event that model_advance would deliver, or world.event_count. */
uint32_t model_next_event(void);
/* Deliver the oldest event, or else wait for the next timer. */
void model_advance(void);
/* Run what needs no choice: timers that are due, and the driver's immediate responses. */
void model_settle(void);
/* End a server, and start it again at `start_us`. A power loss also takes its unsynced data, and
 * the messages that are still on their way from it. */
void model_crash(uint32_t host, bool power, uint64_t start_us);
[[gnu::format(printf, 2, 3)]] void model_print(uint32_t host, const char *format, ...);

/* ---- model_net.c ---- */
void net_on_effect(uint32_t host, const struct effect *effect);
void net_deliver(const struct event *event);
/* A new client connects to a host, and sends these bytes. */
void net_add_client(uint32_t host, struct span bytes);
void net_on_crash(uint32_t host, bool power);
bool net_is_linked(uint32_t one, uint32_t other);
void net_reset_link(uint32_t one, uint32_t other);
/* Is the next event a dial that a proxy accepts although its target refuses? */
bool net_can_strand(void);
/* That proxy keeps the connection open until `until_us` instead of closing it. */
void net_strand(uint64_t until_us);
void net_close_stranded(void);

/* ---- model_disk.c ---- */
void disk_on_effect(uint32_t host, const struct effect *effect);
void disk_deliver(const struct event *event);
void disk_lose_power(uint32_t host);
/* List the files for IN_BOOT, and return their number. */
uint32_t disk_list(uint32_t host, struct file_view views[FILES_MAX]);

#endif
