/* cluster_in.h - internal declarations for the files of this folder.
 *
 * Both guests use the clients and checks of sim/service/. An adapter around a program turns their
 * requests into Maelstrom's JSON lines: at a Maelstrom node, or at a client program. */
#ifndef SIM_CLUSTER_CLUSTER_IN_H
#define SIM_CLUSTER_CLUSTER_IN_H

#include "base/json.h"
#include "base/map.h"
#include "sim/cluster/cluster.h"
#include "sim/layers/layers_run.h"
#include "sim/programs/hosts.h"
#include "sim/runner/workload.h"
#include "sim/service/service_guest.h"

#define CLUSTER_NODES_MAX     64u
#define CLUSTER_MESSAGE_CHECK "messages"
/* FX_TRACE from an adapter: bytes = why a line is wrong, a = 1 if it is a wrong echo. */
#define CLUSTER_TRACE_WRONG 1u

/* ---- the guests: cluster_guest.c ---- */

enum cluster_option {
    CLUSTER_NODES,
    CLUSTER_WORKLOAD, /* `service` for programs_guest */
    CLUSTER_LEADER,
    CLUSTER_TIMEOUT,
    CLUSTER_RECOVERY,
    CLUSTER_TOLERATES,
    CLUSTER_ROUND,
    CLUSTER_SURVIVES,
    CLUSTER_ISOLATION,
    CLUSTER_TIMER_SLACK,
    CLUSTER_POWER,
    CLUSTER_TOPOLOGY, /* from here on: only maelstrom_guest */
    CLUSTER_DURABLE,
    CLUSTER_FIRST,
    CLUSTER_FLOOD,
    CLUSTER_LATENCY_DIST,
    CLUSTER_TXN_LENGTH,
    CLUSTER_KEY_WRITES,
    CLUSTER_TWINS = CLUSTER_TOPOLOGY, /* from here on: only programs_guest */
    CLUSTER_GROUPS,
    CLUSTER_ZOOKEEPER,
    CLUSTER_NAMES,
    CLUSTER_OTHERS
};
enum cluster_topology {
    TOPOLOGY_GRID,
    TOPOLOGY_LINE,
    TOPOLOGY_TREE,
    TOPOLOGY_TREE2,
    TOPOLOGY_TREE3,
    TOPOLOGY_TREE4,
    TOPOLOGY_TOTAL
};

/* A value of `service=` or `workload=`, and the words of its messages. */
struct cluster_workload {
    const char *name;
    enum service_kind kind; /* 0: there is no service */
    enum service_promise promise;
    const char *add, *added; /* the type of an add, and the member with its value */
    const char *read;        /* the member with the result of a read */
    const struct custom_workload *custom;
    bool has_tests; /* test templates take the place of a service */
};

struct cluster_store {
    struct custom_texts texts; /* the keys and values */
    struct map entries;
    uint64_t requests, timestamp;
    uint64_t version, seen[CLUSTER_NODES_MAX]; /* seq-kv: its changes, and those a node has seen */
    uint64_t merged[2], clocks[2]; /* lww-kv: for each replica, its last merge and its time */
};

#define CLUSTER_OTHERS_GROUP "others"
#define CLUSTER_GROUPS_MAX   5u /* with the nodes */
struct cluster_group {
    char name[21];
    uint32_t first, count; /* processes */
};
/* The first group is the nodes, which serve the clients. Only ZooKeeper's servers precede it. */
struct cluster_groups {
    struct cluster_group at[CLUSTER_GROUPS_MAX];
    uint32_t count;
    uint32_t end; /* the number of all servers */
};

struct cluster_run {
    const struct cluster_workload *workload;
    bool maelstrom;
    uint32_t node_count, first; /* `first` is the number in the name of the first node */
    enum cluster_topology topology;
    uint64_t timeout_us;
    struct span leader_text;
    uint32_t running_state, leading_state;
    struct cluster_groups groups;
    struct cluster_list *lists;                        /* the placeholders of each group */
    struct guest_set preparing, initialising, forming; /* their step has never succeeded */
    struct guest_set prepared;
    struct guest_set starting; /* Maelstrom nodes that have never answered `init` */
    struct cluster_store store;
    uint64_t messages;                   /* between nodes, and to and from services */
    uint64_t second_us, second_messages; /* the start of a second, and `messages` at that time */
};

static inline struct cluster_run *cluster_run(const struct guest_run *run)
{
    return layers_get(run, LAYER_CLUSTER)->guest_run.state;
}

/* ---- groups: cluster_groups.c ---- */

/* `text` is the value of groups=. After a mistake, `groups` has those before it. */
bool groups_read(struct span text, uint32_t ensemble_count, uint32_t node_count,
                 struct cluster_groups *groups);
/* Set the groups of a run of programs_guest. False, with the reason in `why`, if they are wrong. */
bool groups_take(struct guest_run *run, struct text *why);
/* The index of the group of a process; SIM_NONE for a client or a ZooKeeper server. */
uint32_t groups_find(const struct cluster_groups *groups, uint32_t process);
/* The `server_name` of programs_guest. */
bool groups_name(const struct guest_value *options, uint32_t index, char name[32]);
/* The role of a group. Its name points into `groups`. */
struct guest_role groups_role(const struct cluster_groups *groups, uint32_t index);
/* Is this word a role, a verb or a placeholder? */
bool groups_name_is_taken(const struct guest *guest, const char *name);

/* ---- hosts: cluster_hosts.c ---- */

/* These return false, with the reason in `why`, after a mistake. */
bool hosts_check_names(const struct guest_run *run, struct text *why);
bool hosts_check(struct guest_run *run, const char *name, const struct program_host *host,
                 struct text *why);

/* ---- the ensemble: cluster_zookeeper.c ---- */

/* Set the layer, and add its options to `cluster`, a copy of programs_guest. False if this program
 * has no ZooKeeper. */
bool ensemble_join(struct layer *layer, struct guest *cluster);
extern const struct guest_role ensemble_role;
struct guest_role ensemble_leader_role(void);

/* ---- processes: cluster_processes.c ---- */

enum err cluster_add_nodes(struct guest_run *run, struct text *why);
enum err cluster_add_client(struct guest_run *run, const char *name, struct text *why);
uint32_t cluster_add_twin(struct guest_run *run, const char *name, uint32_t original);
/* Look for the end of a step in a line of output. */
void cluster_take_step_line(struct guest_run *run, uint32_t process, struct span line);
/* The steps `prepare` and `form` of these processes count as done. None has started. */
void cluster_skip_steps(struct guest_run *run, uint32_t from, uint32_t end);
/* Have all steps succeeded once? `why` may be NULL. */
bool cluster_has_done_steps(const struct guest_run *run, struct text *why);
/* The same, and the set-up of a test template is complete too. */
bool cluster_is_formed(const struct guest_run *run, struct text *why);
enum guest_truth cluster_ask_formed(struct guest_run *run, const struct guest_value *values,
                                    struct guest_answer *answer);

/* ---- the line `first-start`: cluster_first_start.c ---- */

extern const struct guest_verb cluster_setups[1];
/* The processes exist, and none has started. */
void cluster_begin_first_start(struct guest_run *run);

/* ---- cluster_adapter.c ---- */

/* For `process` or its twin. NULL when out of memory, or if `inner` is NULL. */
struct sim_program *cluster_adapter(struct guest_run *run, uint32_t process,
                                    struct sim_program *inner);

/* ---- messages: cluster_messages.c ---- */

#define MESSAGE_INIT_ID     1
#define MESSAGE_TOPOLOGY_ID 2
#define MESSAGE_SETUP_NAME  "c0" /* the sender of those two */

/* All spans point into the line. */
struct message {
    struct span src, dest, type;
    struct json_value body;
};
/* False, with the reason in `why`, unless the line is an object with a body that has a type. */
bool message_parse(struct span line, struct message *message, struct text *why);
bool message_member(const struct message *message, const char *name, struct json_value *value);
/* False if the member is missing, or is no integer. */
bool message_number(const struct message *message, const char *name, int64_t *number);
/* Write a message up to the type in its body. message_end closes it, and ends the line. */
struct json message_begin(struct bytes *out, struct span src, struct span dest, const char *type);
void message_end(struct json *json);

void message_put_init(const struct guest_run *run, uint32_t node, struct bytes *out);
void message_put_topology(const struct guest_run *run, uint32_t node, struct bytes *out);
/* `timeout_us` is left out if it is 0. */
void message_put_request(const struct guest_run *run, const struct service_request *request,
                         uint32_t node, uint64_t timeout_us, struct bytes *out);

enum message_verdict {
    MESSAGE_GOOD,
    MESSAGE_WRONG,
    MESSAGE_WRONG_ECHO
};
/* Set the fate and the result of `reply`, whose list is kept in `values`. Otherwise append the
 * reason to `why`. */
enum message_verdict message_take_reply(const struct guest_run *run, const struct message *message,
                                        const struct service_request *request,
                                        struct service_reply *reply, struct bytes *values,
                                        struct text *why);

extern const struct sim_codec message_codec;

/* ---- Maelstrom's services: cluster_store.c ---- */

/* Carry out the request of a node, and write the reply. False if it is not for a service. */
bool store_serve(struct guest_run *run, const struct message *request, uint32_t node,
                 struct bytes *out);

/* ---- the cost of a Maelstrom workload: cluster_traffic.c ---- */

/* Count a message. False, with the reason in `why`, if it exceeds flood=. */
bool traffic_count(struct guest_run *run, struct text *why);
struct workload_traffic traffic_measure(const struct guest_run *run);
extern const struct guest_param traffic_messages_params[2], traffic_stable_params[3];
enum guest_truth traffic_ask_messages(struct guest_run *run, const struct guest_value *values,
                                      struct guest_answer *answer);
enum guest_truth traffic_ask_stable(struct guest_run *run, const struct guest_value *values,
                                    struct guest_answer *answer);

#endif
