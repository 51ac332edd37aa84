/* testing.h - `test-server`: a single-process ensemble for testing client applications.
 *
 * Real servers run in a simulated world (sim/). Their clients are external programs, whose
 * connections enter the world through a door (sim/world/door.h). Simulated time follows real time,
 * and runs ahead of it while a request is waiting. Commands, given over HTTP or in a scenario file,
 * take effect immediately. docs/your-system/test-server.md */
#ifndef CLI_TESTSERVER_TESTING_H
#define CLI_TESTSERVER_TESTING_H

#include "base/bytes.h"
#include "base/json.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/ring.h"
#include "base/text.h"
#include "cli/testserver/testing_record.h"
#include "sim/runner/runner.h"

#include <poll.h>
#include <sys/types.h>

#define TESTING_SERVERS_MAX 9u
#define TESTING_USERS_MAX   32u
#define TESTING_DOOR        "Outside" /* the name of the door in the world */

struct testing_rule;

/* A session that was granted to a client; all of them are kept. */
struct testing_session {
    uint64_t id;
    uint8_t password[16];
    uint32_t server;
    uint32_t timeout_ms;
};

enum testing_outcome {
    TESTING_NORMAL,
    TESTING_LOST,  /* the connection breaks, and the request never arrives */
    TESTING_MUTE,  /* it is executed, and the connection breaks before the response */
    TESTING_DELAY, /* the response is delayed */
    TESTING_ERROR, /* it is not executed, and the response is an error code */
};
/* What a rule does to one request. */
struct testing_effect {
    enum testing_outcome outcome;
    uint64_t delay_us;
    int32_t code;
    int32_t type;              /* of the request */
    uint32_t part, part_count; /* of a multi: the part that matched, from 0 */
};

/* A request that was forwarded and has no response yet. */
struct testing_request {
    int32_t xid;
    struct testing_effect effect;
};

enum testing_way {
    TESTING_TO_SERVER,
    TESTING_TO_CLIENT,
    TESTING_WAYS
};

/* A connection of an external program. */
struct testing_conn {
    int fd;          /* -1: an internal connection, or a free slot */
    uint32_t world;  /* its number in the world: the index in `conns` and a reuse count */
    uint64_t serial; /* counts all connections, from 1 */
    bool used, opened;
    bool closing;    /* it is closed in the world; queued output is still sent */
    bool reset;      /* the client gets a reset instead of the end of the stream */
    bool ended;      /* the client has closed its half */
    bool end_held;   /* a fault holds that or the server's close */
    uint64_t end_us; /* when the responses to everything before the client's close are back */
    bool raw;        /* the client's input is not frames, and is forwarded as it is */
    bool plain;      /* the same for the server's output, as after a four-letter word */
    bool met;        /* the server has answered its first request */
    uint32_t server, incarnation;
    bool begun; /* the client has sent its first request */
    uint64_t session;
    struct bytes in;                 /* from the client: an incomplete frame */
    struct bytes answer;             /* from the server: an incomplete frame */
    struct bytes out;                /* to the client */
    struct bytes held[TESTING_WAYS]; /* frames, each after its due time and length */
    struct ring requests;            /* struct testing_request */
    bool queued;                     /* the slot is in `busy` */
    uint32_t polled;                 /* the events for which `epoll` has its socket */
    uint64_t watcher_until_us;       /* responses after a watch event are held until then */
    uint32_t pings;                  /* pings sent on its behalf while time was skipped */
};

/* The injected faults that POST /faults/clear has not reported yet. */
struct testing_faults {
    struct testing_fault *list;
    uint32_t count, room;
    uint64_t cleared;      /* the number of earlier faults; ids count from 1 */
    struct bytes commands; /* their texts */
    struct bytes warnings; /* comma-separated JSON strings */
    uint64_t *of_lines;    /* the id for each line of --scenario, or NULL */
    bool optional;         /* the current command need not fire */
};

struct testing {
    struct mem_heap heap;
    /* the world: testing_world.c */
    struct scenario *scenario;
    struct bytes text; /* of the scenario */
    struct run *run;
    struct sim *sim;
    uint32_t server_count, door;
    uint64_t ahead_us;        /* simulated time minus real time */
    bool begun;               /* a client has connected, so time is running */
    pid_t parent;             /* exit when this parent process does; 0: do not */
    struct scenario **orders; /* commands; the run borrows them */
    uint32_t order_count, order_room;
    bool order_failed; /* the current command had no effect, for a reason that is an error */
    struct bytes story;
    /* the real network: testing_net.c */
    int listeners[TESTING_SERVERS_MAX];
    bool listening[TESTING_SERVERS_MAX]; /* false: the port refuses connections */
    uint16_t ports[TESTING_SERVERS_MAX];
    const char *host; /* the name that clients use; NULL: local only */
    uint32_t address; /* IPv4, in network order: all ports are bound to it */
    bool own_ports;   /* the simulated servers use the same port numbers */
    uint64_t refused_until[TESTING_SERVERS_MAX]; /* in simulated time */
    struct testing_conn *conns;                  /* indexed from 1; 0 is invalid */
    uint32_t conn_count, conn_room;
    uint32_t used_below; /* no slot before this one is free */
    struct ring busy;    /* the numbers of those that testing_net_flush must look at */
    int epoll;           /* has their sockets, so that idle ones cost nothing */
    uint64_t dials;      /* connections so far */
    uint32_t frame_max;  /* jute.maxbuffer */
    uint32_t waiting;    /* requests without a response */
    bool unhurried;      /* the world never runs ahead of real time */
    struct testing_session *sessions;
    uint32_t session_count, session_room;
    struct map clients; /* session id -> its index in `sessions` + 1 */
    /* fault rules for requests: testing_rules.c */
    struct testing_rule *rules;
    uint32_t rule_count, rule_room;
    /* network faults of single clients: testing_clients.c */
    struct testing_link *links;
    uint32_t link_count, link_room;
    /* testing_faults.c */
    struct testing_faults faults;
    bool strict; /* warnings are errors */
    /* the recorded scenario: testing_record.c */
    struct testing_record *record;
    const char *save_path; /* of --save; or NULL */
    uint32_t save_count;   /* files written to it, if it is a folder */
};

/* ---- the world: testing_world.c ---- */
struct testing_sasl {
    const char *users[TESTING_USERS_MAX]; /* NAME:PASSWORD */
    uint32_t user_count;
    const char *jaas; /* a file; or NULL */
};
struct testing_options {
    uint32_t servers;
    uint64_t seed;
    uint64_t delay_us;                            /* of each message; 0: as short as possible */
    struct span config;                           /* more lines of zoo.cfg, each after a "\\n" */
    const char *scenario;                         /* a file with faults; or NULL */
    const char *directories[TESTING_SERVERS_MAX]; /* --data-dir of each server; or NULL */
    uint32_t directory_count;
    struct testing_sasl sasl;
};
/* Start the servers and wait until they serve. Prints an error on failure. */
bool testing_world_open(struct testing *testing, const struct testing_options *options);
void testing_world_close(struct testing *testing);
/* Advance the world to the current time; while requests are waiting, it may run ahead. */
void testing_world_go(struct testing *testing);
/* Advance simulated time by `us` immediately. Connected sessions stay alive. */
void testing_world_skip(struct testing *testing, uint64_t us);
/* Inject a fault, given in the scenario language. On failure, sets `why`. *fired is false if the
 * fault can affect no message, which is only a warning. */
bool testing_world_order(struct testing *testing, struct span words, bool *fired, struct text *why);
/* The index of the serving leader; SIM_NONE if there is none. */
uint32_t testing_leader(const struct testing *testing);
/* Start the clock, unless it is running. */
void testing_world_begin(struct testing *testing);
/* The last zxid that any server has. */
int64_t testing_newest(const struct testing *testing);
/* Real time, in microseconds. */
uint64_t testing_clock_us(void);

struct testing_image;
struct testing_image *testing_save(struct testing *testing);
void testing_back(struct testing *testing, const struct testing_image *image);
void testing_image_drop(struct testing_image *image);

/* ---- connections: testing_net.c ---- */
/* Handle the bytes that have arrived in the connection's `in`, and its `ended`. */
void testing_net_received(struct testing *testing, uint32_t number);
/* Handle output of the world for the connection that has the number `world` there. */
void testing_net_heard(struct testing *testing, uint32_t world, struct span answer);
/* NULL if no connection has this number in the world. */
struct testing_conn *testing_net_find(const struct testing *testing, uint32_t world);
/* 1 for the session of c1; 0 if no client has this session. */
uint32_t testing_client_of(const struct testing *testing, uint64_t session);
/* Pass on the frames that no fault holds any longer, and send the output. */
void testing_net_flush(struct testing *testing);
/* Close the connection towards both the client and the world. */
void testing_net_drop(struct testing *testing, uint32_t number);
/* Open a connection to a simulated server and return its number; 0 if none is available. */
uint32_t testing_net_dial(struct testing *testing, uint32_t server, int fd);
void testing_net_send(struct testing *testing, uint32_t number, struct span bytes);
/* Close a connection that exists only in the world. */
void testing_net_end(struct testing *testing, uint32_t world);

/* ---- requests on behalf of clients: testing_sessions.c ---- */
/* Send a ping for each connected session. */
void testing_sessions_keep_alive(struct testing *testing);
/* End a session as if it had expired. Returns false if no server did so. */
bool testing_session_expire(struct testing *testing, const struct testing_session *session);

/* ---- sockets: testing_ports.c ---- */
#define TESTING_POLLS_MAX (TESTING_SERVERS_MAX + 1u)
/* Fill in up to TESTING_POLLS_MAX entries, and return their number. */
uint32_t testing_ports_poll(const struct testing *testing, struct pollfd *polls);
void testing_ports_ready(struct testing *testing, const struct pollfd *polls);
/* Poll the connection's socket for the events that it needs now. False if Linux refuses. */
bool testing_socket_watch(struct testing *testing, uint32_t number);
void testing_socket_close(int fd, bool reset);
/* Choose the address to listen on, from --host and --bind (NULL: not given). Returns false if
 * `bind_to` is not an IPv4 address. */
bool testing_choose_address(const char *host, const char *bind_to, uint32_t *address);
const char *testing_host(const struct testing *testing);
/* Bind a port for each of `count` servers; 0: a free one. Prints an error on failure. */
bool testing_listen(struct testing *testing, const uint16_t ports[TESTING_SERVERS_MAX],
                    uint32_t count);
/* Update the ports: refuse connections for servers that are down, and accept for those that are
 * up. */
void testing_listen_again(struct testing *testing);
/* Close the ports of the servers from index `first` on. */
void testing_listen_end(struct testing *testing, uint32_t first);

/* ---- scenario lines: testing_scenario.c ---- */
/* Check the parsed scenario, and list its faults. Prints an error on failure. */
bool testing_scenario_check(struct testing *testing, bool from_file);
/* Count a line of the timeline if it reports one of those faults. */
void testing_scenario_heard(struct testing *testing, const struct run_line *line);
/* Check the line that `order` adds to the scenario. On failure, sets `why`. */
bool testing_order_check(struct testing *testing, const struct scenario *order, struct text *why);

/* ---- settings: testing_settings.c ---- */
struct testing_setting {
    const char *pair; /* KEY=VALUE */
    bool property;    /* from --property */
};
/* Check a setting and append it to `config` (see testing_options). Prints an error on failure. */
bool testing_setting_add(struct testing *testing, const struct testing_setting *setting,
                         struct bytes *config);

/* ---- SASL users: testing_sasl.c. Both functions print an error on failure. ---- */
bool testing_sasl_add_user(struct testing_sasl *sasl, const char *user);
/* Append the options of the cluster line, each after a space. */
bool testing_sasl_write(const struct testing_sasl *sasl, struct bytes *out);

/* ---- data directories: testing_data.c. Both functions print an error on failure. ---- */
/* Lock a directory, and copy its files to the disk of a server that has not booted yet. */
bool testing_data_load(struct testing *testing, uint32_t server, const char *directory);
bool testing_data_store(struct testing *testing, uint32_t server, const char *directory);

/* ---- the list of faults, and warnings: testing_faults.c ---- */
#define TESTING_FAULT_MAP(X) \
    X(PENDING, "pending")    \
    X(DONE, "done") X(EXPIRED, "expired") X(HEALED, "healed") X(DISCARDED, "discarded")
enum testing_fault_state {
#define X(name, text) TESTING_FAULT_##name,
    TESTING_FAULT_MAP(X)
#undef X
};
/* List a fault that must fire `planned` times, and return its id. The other functions ignore the
 * id of a fault that is no longer listed. */
uint64_t testing_fault_add(struct testing *testing, struct span command, uint64_t planned);
void testing_fault_fire(struct testing *testing, uint64_t id);
void testing_fault_end(struct testing *testing, uint64_t id, enum testing_fault_state state);
/* List a command that takes effect at once or never. */
void testing_fault_done(struct testing *testing, struct span command, bool fired);
/* Write the response to GET /faults. */
void testing_faults_print(const struct testing *testing, struct bytes *out);
void testing_faults_clear(struct testing *testing);
/* Print the faults that fired less often than planned. Returns true if there are any. */
bool testing_faults_complain(const struct testing *testing);
/* Report `why` as a warning, empty it and return true. If strict, only return false. */
bool testing_warn(struct testing *testing, struct text *why);
/* The same for an option. If strict, print an error. */
bool testing_warn_option(struct testing *testing, const char *option, const char *reason);

/* ---- outcomes of requests: testing_rules.c, testing_errors.c ---- */
struct wire_request;
/* `words` is the part of `line` after "next". */
bool testing_rule_add(struct testing *testing, struct span line, struct span words,
                      struct text *why);
/* Apply the oldest rule that matches. */
struct testing_effect testing_rule_ask(struct testing *testing, const struct testing_conn *conn,
                                       const struct wire_request *request);
void testing_rules_clear(struct testing *testing);
/* For TESTING_ERROR, write the frame that replaces the request, or the response, into the empty
 * `out`. */
void testing_error_request(const struct testing_effect *effect, struct span frame,
                           struct bytes *out);
void testing_error_response(const struct testing_effect *effect, struct span frame,
                            struct bytes *out);

/* ---- network faults of single clients: testing_clients.c ---- */
/* Is an operand of this command an external client? */
bool testing_names_client(const struct testing *testing, struct span line);
bool testing_client_order(struct testing *testing, struct span line, struct text *why);
bool testing_client_is_cut(const struct testing *testing, const struct testing_conn *conn,
                           enum testing_way way);
/* Count a message as a firing of the faults that it meets, and return its delay. */
uint64_t testing_client_send(struct testing *testing, const struct testing_conn *conn,
                             enum testing_way way);
/* Remove the faults whose time has passed, or all of them. */
void testing_clients_expire(struct testing *testing);
void testing_clients_clear(struct testing *testing, enum testing_fault_state state);
/* Write the response to GET /clients. */
void testing_clients_print(const struct testing *testing, struct bytes *out);
/* False if the servers know that the session has ended: testing_line.c. */
bool testing_session_is_live(const struct testing *testing, uint64_t session);

/* ---- commands: testing_orders.c ---- */
/* Execute one command line. On failure, sets `why`. */
bool testing_do(struct testing *testing, struct span line, struct text *why);

/* ---- testing_main.c ---- */
/* Has a stop signal arrived, or has the parent process exited? */
bool testing_is_over(const struct testing *testing);
/* Write the servers' addresses and the leader as members of a JSON object. */
void testing_describe(const struct testing *testing, uint16_t control, struct json *json);

/* ---- the HTTP API: testing_http.c ---- */
struct testing_http;
struct testing_http *testing_http_start(struct testing *testing, uint16_t port);
uint16_t testing_http_port(const struct testing_http *http);
int testing_http_fd(const struct testing_http *http);
void testing_http_ready(struct testing_http *http);
void testing_http_stop(struct testing_http *http);

/* ---- requests in the scenario language: testing_words.c ---- */
/* Format a request for the timeline, such as `create "/a" "1" -e`. */
void testing_words(struct bytes *out, const struct wire_request *request);

#endif
