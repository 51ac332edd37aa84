/* live.h - the driver for real sockets and files: runs one process (base/step.h) with libuv.
 *
 * The driver executes effects in order and turns their results into inputs. Sends from one
 * iteration of the event loop are batched; separate threads write the files.
 * live/README.md. */
#ifndef LIVE_LIVE_H
#define LIVE_LIVE_H

#include "base/step.h"
#include "live/http.h"
#include "live/tls.h"

struct live;

/* How to bind a listener of the process. */
struct live_port {
    uint32_t listener; /* the process's number for it */
    int backlog;       /* connections that wait to be accepted; <= 0: 1024 */
    bool keep_alive;   /* TCP keep-alive */
    enum live_security security;
    enum live_keys keys; /* TLS settings */
    /* a client port: may not use the connections that are reserved for servers */
    bool for_clients;
    bool awaited;       /* also log Apache's line "binding to port ...", which scripts wait for */
    const char *name;   /* for messages: "client port" */
    const char *advice; /* advice if the port is in use: "change clientPort" */
    const char *address_advice; /* advice if the address is not local */
};
#define LIVE_PORTS_MAX      8u
#define LIVE_HANDSHAKES_MAX 10000u

/* Which address of a host a port listens on. Source: Java's "Networking Properties". */
enum live_families {
    LIVE_IPV4_FIRST,
    LIVE_IPV6_FIRST,
    LIVE_ANY_FIRST, /* the order of the resolver */
    LIVE_IPV4_ONLY  /* IPv6 is neither bound nor dialed */
};

/* Connects to a simulator that replays the process's steps and decides what happens to their
 * effects (base/witness.h). */
struct live_witness {
    int steps; /* a socket */
    int asks;  /* a stream of IN_ASK: length (4 bytes), tag (8), content; -1: none */
};

struct live_options {
    const struct process_ops *ops;
    struct span config;
    const char *directories[3]; /* by enum file_dir: version-2 of dataDir, of dataLogDir; conf */
    /* the data and log directories must exist, because an unmounted disk looks like an empty one */
    bool directories_must_exist;
    /* a file next to the data and log directories that the process sees in both; its name begins
     * with "../"; NULL: none */
    const char *parent_file;
    const char *data_parent_file; /* the same, next to the data directory only */
    /* of the files in the log directory with this prefix and a hexadecimal number, the last is read
     * from the disk instead of the page cache; NULL: none */
    const char *log_prefix;
    /* Files of the data directory with this prefix are temporary. Their effects are in order only
     * with each other, and removals are not synced. NULL: none */
    const char *scratch_prefix;
    /* in the configuration directory, the process sees only files with this prefix; NULL: none */
    const char *conf_prefix;
    const char *conf_file;     /* path of one more visible file, in any directory; NULL: none */
    uint64_t prealloc_bytes;   /* zeros to write after the end of a log; 0: none */
    uint32_t accepted_max;     /* limit on open accepted connections, over all ports */
    uint64_t send_limit_bytes; /* a peer with more unread data than this is disconnected */
    /* When the unconsumed input of clients takes an eighth of this, less is read from each at a
     * time; 0: never. */
    uint64_t buffer_bytes;
    enum live_families families;
    bool dial_keep_alive;
    bool dial_tls;                                   /* with LIVE_KEYS_QUORUM */
    const struct tls_settings *tls[LIVE_KEYS_COUNT]; /* NULL: none; borrowed during live_run */
    uint64_t handshake_ms[LIVE_KEYS_COUNT];          /* time-out of TLS handshakes */
    uint32_t handshakes_max; /* that may wait for a worker thread; 0: LIVE_HANDSHAKES_MAX */
    uint32_t cores;          /* that the loop and those threads share */
    struct live_port ports[LIVE_PORTS_MAX];
    uint32_t port_count;
    void (*trace)(void *context, const struct effect *trace); /* FX_TRACE; may be NULL */
    void (*log)(void *context, const char *level, struct span text);
    /* SIGHUP: reopen the log file; may be NULL. The driver also reloads keys and certificates. */
    void (*reopen)(void *context);
    void (*reopened)(void *context); /* called when SIGHUP handling is complete; may be NULL */
    void (*beat)(void *context);     /* every beat_ms, unless the loop hangs; may be NULL */
    uint64_t beat_ms;
    void *context;
    const struct http_endpoint *endpoints; /* HTTP endpoints; borrowed during live_run */
    uint32_t endpoint_count;
    const struct live_witness *witness; /* NULL: none; borrowed during live_run */
    const char *stop_request;           /* IN_ASK sent to the process before shutdown; NULL: none */
};

/* Run the process until it halts or a signal (INT, TERM) arrives. After a signal the process has up
 * to three seconds to answer `stop_request`. The driver then has up to two seconds to finish the
 * input that it has read and to flush files and connections. A second signal stops it immediately.
 * Returns the exit code: that of FX_HALT, 0 after a signal, 3 if a directory cannot be used, 1 if
 * the driver itself fails. */
int live_run(const struct live_options *options);

#endif
