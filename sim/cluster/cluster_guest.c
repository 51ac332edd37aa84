/* cluster_guest.c - the words, checks and random worlds of `cluster programs` and `cluster
 * maelstrom`. They depend on the options of that line, so each combination is its own guest. */
#include "sim/cluster/cluster_in.h"

#include "base/array.h"
#include "sim/byzantine.h"
#include "sim/runner/builtin.h"
#include "sim/scenario/param_limits.h"
#include "sim/scenario/scenario.h"
#include "sim/support/shared_codec.h"

#define LIMITED (GUEST_KEYED | PARAM_LIMITED)
/* The last line of a random world must allow for the largest value of recovery=. */
#define RECOVERY_MOST_US 60000000u
#define TIMEOUT_USUAL_US 1000000u

/* ---- the cluster line ---- */

/* In the order of the option's words. The first row is for a line without that option. */
static const struct cluster_workload services[] = {
    {.name = ""},
    {"kv", SERVICE_KV, SERVICE_LINEARIZABLE, .read = "value"},
    {"log", SERVICE_LOG, SERVICE_LINEARIZABLE, .read = "value"},
    {"set", SERVICE_SET, SERVICE_LINEARIZABLE, "add", "element", .read = "value"},
    {"counter", SERVICE_COUNTER, SERVICE_LINEARIZABLE, "add", "delta", .read = "value"},
    {"lock", SERVICE_LOCK, SERVICE_LINEARIZABLE, .read = "value"},
    {"g-set", SERVICE_SET, SERVICE_EVENTUAL, "add", "element", .read = "value"},
};
static const struct cluster_workload workloads[] = {
    {.name = ""},
    {"echo", SERVICE_SET, SERVICE_ECHOES, "echo", .added = "echo"},
    {"broadcast", SERVICE_SET, SERVICE_EVENTUAL, "broadcast", "message", .read = "messages"},
    {"g-set", SERVICE_SET, SERVICE_EVENTUAL, "add", "element", .read = "value"},
    {"lin-kv", SERVICE_KV, SERVICE_LINEARIZABLE, .read = "value"},
    {"unique-ids", SERVICE_LOG, SERVICE_UNIQUE, .custom = &custom_ids},
    {"g-counter", SERVICE_COUNTER, SERVICE_SUMS, "add", "delta", .read = "value"},
    {"pn-counter", SERVICE_COUNTER, SERVICE_SUMS, "add", "delta", .read = "value"},
    {"kafka", SERVICE_LOG, SERVICE_LOGS, .custom = &custom_kafka},
    {"txn-rw-register", SERVICE_LOG, SERVICE_ISOLATED, .custom = &custom_txn},
};
#define WORKLOADS_FROM_N1 4 /* the first ones, which release 0.4 had */

/* clang-format off */
#define COMMON_OPTIONS                                                                             \
    [CLUSTER_NODES] = {"nodes", GUEST_NUMBER, LIMITED, "1..64", "3",                               \
                       "the number of servers: n1, n2, ..."},                                      \
    [CLUSTER_LEADER] = {"leader", GUEST_TEXT, GUEST_KEYED | PARAM_MATCHED, NULL, NULL,             \
                        "a text that a server prints when it becomes the leader"},                 \
    [CLUSTER_TIMEOUT] = {"timeout", GUEST_TIME, GUEST_KEYED, NULL, "1s",                           \
                         "how long a client waits for one reply"},                                 \
    [CLUSTER_RECOVERY] = {"recovery", GUEST_TIME, GUEST_KEYED, NULL, "30s",                        \
                          "the time that the servers may need after a fault"},                     \
    [CLUSTER_TOLERATES] = {"tolerates", GUEST_NUMBER, LIMITED, "0..63", NULL,                      \
                           "the number of Byzantine servers that the system claims to tolerate"},  \
    [CLUSTER_ROUND] = {"round", GUEST_TEXT, GUEST_KEYED | PARAM_MATCHED, NULL, NULL,               \
                       "a text that a server prints in each round, where partitions may change"}
/* clang-format on */
static const struct guest_param programs_options[] = {
    COMMON_OPTIONS,
    [CLUSTER_WORKLOAD] = {"service", GUEST_CHOICE, GUEST_KEYED, "kv|log|set|counter|lock|g-set",
                          NULL, "the requests that the client program translates"},
    [CLUSTER_TWINS] = {"twins", GUEST_CHOICE, GUEST_KEYED, "shared|apart", "shared",
                       "whether a twin shares the name and address of its original"},
};
static const struct guest_param maelstrom_options[] = {
    COMMON_OPTIONS,
    [CLUSTER_WORKLOAD] = {"workload", GUEST_CHOICE, GUEST_KEYED, CLUSTER_WORKLOADS, NULL,
                          "the workload of Maelstrom"},
    [CLUSTER_TOPOLOGY] = {"topology", GUEST_CHOICE, GUEST_KEYED, "grid|line|tree|total", "grid",
                          "the neighbours that broadcast suggests"},
    [CLUSTER_DURABLE] = {"durable", GUEST_CHOICE, GUEST_KEYED, "no|yes", "no",
                         "the nodes keep their state in {data}, so random worlds may crash them"},
    [CLUSTER_FIRST] = {"first", GUEST_NUMBER, LIMITED, "0..1", NULL,
                       "the number of the first node; Maelstrom's is n0 (default: 1 for echo, "
                       "broadcast, g-set and lin-kv, otherwise 0)"},
    [CLUSTER_ISOLATION] = {"isolation", GUEST_WORD, GUEST_KEYED, NULL, NULL,
                           "for txn-rw-register: read-uncommitted, or read-committed (default)"},
    [CLUSTER_FLOOD] = {"flood", GUEST_NUMBER, LIMITED, "1..1000000000", NULL,
                       "the most messages that the nodes may exchange in one second"},
};

static bool is_maelstrom(const struct guest *guest)
{
    return guest->options == maelstrom_options;
}

bool cluster_is_guest(const struct guest *guest)
{
    return is_maelstrom(guest) || guest->options == programs_options;
}

bool cluster_runs(const struct guest *guest, const char *program, struct span process, bool client)
{
    return cluster_is_guest(guest) && !(client && is_maelstrom(guest)) &&
           (span_is(process, program) || strcmp(program, client ? "client" : "node") == 0);
}

static uint32_t first_node(const struct guest_value *options)
{
    return options[CLUSTER_FIRST].given ? (uint32_t)options[CLUSTER_FIRST].number
                                        : options[CLUSTER_WORKLOAD].number < WORKLOADS_FROM_N1;
}

static bool name_node(const struct guest_value *options, uint32_t index, uint32_t first,
                      char name[32])
{
    struct text text;

    text_init(&text, name, 32);
    text_format(&text, "n%u", index + first);
    return (int64_t)index < options[CLUSTER_NODES].number;
}

static bool programs_name(const struct guest_value *options, uint32_t index, char name[32])
{
    return name_node(options, index, 1, name);
}

static bool maelstrom_name(const struct guest_value *options, uint32_t index, char name[32])
{
    return name_node(options, index, first_node(options), name);
}

static bool take_isolation(struct guest_run *run, struct text *why)
{
    const struct guest_value *level = &run->options[CLUSTER_ISOLATION];

    if (!level->given) {
        return true;
    }
    if (cluster_run(run)->workload->custom != &custom_txn) {
        text_str(why, "an isolation level applies only to the workload txn-rw-register");
        return false;
    }
    service_custom(run)->uncommitted = span_is(level->text, "read-uncommitted");
    if (!service_custom(run)->uncommitted && !span_is(level->text, "read-committed")) {
        text_str(why, "the isolation level must be read-uncommitted or read-committed; for a "
                      "stronger one, add --history OUT.edn and check that file with Elle");
        return false;
    }
    return true;
}

/* The protocol is unknown, so each write to a connection counts as one message. */
static const struct guest_field data_fields[] = {{.name = "bytes"}};
static const struct guest_record records[] = {{"DATA", data_fields, 1}};

static size_t cut_write(void *state, bool from_dialer, struct span input, struct sim_record *record)
{
    (void)state;
    (void)from_dialer;
    *record = (struct sim_record){.name = records[0].name,
                                  .field_count = 1,
                                  .fields = {{data_fields[0].name, (int64_t)input.len}},
                                  .essential = true};
    return input.len;
}
static const struct sim_codec write_codec = {.name = "tcp", .cut = cut_write};

static enum err build(struct guest_run *run, struct text *why)
{
    const struct guest_value *options = run->options;
    const struct guest_value *chosen = &options[CLUSTER_WORKLOAD];
    struct cluster_run *cluster = cluster_run(run);
    struct bytes leader;

    bytes_init(&leader, run->mem);
    bytes_raw(&leader, options[CLUSTER_LEADER].text.at, options[CLUSTER_LEADER].text.len);
    *cluster = (struct cluster_run){.maelstrom = is_maelstrom(run->guest),
                                    .node_count = (uint32_t)options[CLUSTER_NODES].number,
                                    .timeout_us = (uint64_t)options[CLUSTER_TIMEOUT].number,
                                    .leader_text = bytes_span(&leader)};
    cluster->workload =
        (cluster->maelstrom ? workloads : services) + (chosen->given ? chosen->number + 1 : 0);
    cluster->first = cluster->maelstrom ? first_node(options) : 1;
    history_ops_init(&cluster->store.texts, run->mem, HISTORY_KV);
    map_init(&cluster->store.entries, run->mem, 0);
    if (cluster->maelstrom && !chosen->given) {
        text_str(why, "add workload=" CLUSTER_WORKLOADS " to the cluster line");
        return ERR_RANGE;
    }
    if (cluster->maelstrom && !take_isolation(run, why)) {
        return ERR_RANGE;
    }
    if (cluster->maelstrom) {
        cluster->topology = (enum cluster_topology)options[CLUSTER_TOPOLOGY].number;
        sim_set_codec(run->sim, 0, &message_codec);
    }
    sim_set_codec(run->sim, SIM_PORT_OTHER, &write_codec);
    if (chosen->given && !service_set_times(run, cluster->timeout_us,
                                            (uint64_t)options[CLUSTER_RECOVERY].number, why)) {
        return ERR_RANGE;
    }
    guest_set_twins(run, cluster_add_twin);
    return cluster_add_nodes(run, why);
}

static enum err add_application(struct guest_run *run, const char *name,
                                const struct guest_value *values, struct text *why)
{
    (void)values;
    return cluster_add_client(run, name, why);
}

/* ---- a run ---- */

enum {
    STATE_RUNNING,
    STATE_LEADING
};
static const struct guest_state_kind states[] = {{"running", "#9dc3e0"}, {"leading", "#2166ac"}};

static void take_line(struct guest_run *run, uint32_t process, struct span line)
{
    const struct cluster_run *cluster = cluster_run(run);
    const struct guest_value *round = &run->options[CLUSTER_ROUND];
    struct span rest;

    if (round->given && process < cluster->node_count &&
        run_line_contains(line, round->text, &rest)) {
        guest_option_matches(run, CLUSTER_ROUND);
    }
    if (process >= cluster->node_count || cluster->leader_text.len == 0 ||
        !run_line_contains(line, cluster->leader_text, &rest)) {
        return;
    }
    guest_option_matches(run, CLUSTER_LEADER);
    if (guest_state(run, process) != STATE_LEADING) {
        guest_say(run, GUEST_SAY_ROLE, process, span_text("becomes the leader"));
    }
    for (uint32_t node = 0; node < cluster->node_count; node++) {
        guest_set_state(run, node, node == process ? STATE_LEADING : STATE_RUNNING);
    }
}

static void trace(struct guest_run *run, const struct sim_event *event)
{
    const struct effect *effect = event->effect;

    if (effect->id == CLUSTER_TRACE_WRONG) {
        guest_fail(run, effect->a != 0 ? "echoes" : CLUSTER_MESSAGE_CHECK, effect->bytes);
    } else if (effect->id == SIM_TRACE_OUTPUT && effect->b == 0) {
        take_line(run, event->process, effect->bytes);
    }
}

static void finish(struct guest_run *run)
{
    uint32_t node = guest_set_next(&cluster_run(run)->starting, 0);
    char room[160];
    struct text why;

    if (cluster_run(run)->maelstrom) {
        guest_report_traffic(run, traffic_measure(run));
    }
    if (node != SIM_NONE && sim_is_up(run->sim, node) && guest_calm_us(run) > TIMEOUT_USUAL_US) {
        text_init(&why, room, sizeof(room));
        text_format(&why, "%s has not answered `init` or `topology`, so it got no other message",
                    sim_name(run->sim, node));
        guest_warn(run, "not-initialised", span_make(room, why.len));
    }
}

static void resolve_leader(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    (void)index;
    for (uint32_t node = 0; node < cluster_run(run)->node_count; node++) {
        if (guest_state(run, node) == STATE_LEADING) {
            guest_set_add(set, node);
        }
    }
}

/* `leader` must be last: only a line with leader= has it. */
static const struct guest_role roles[] = {
    OUTPUT_ROLE,
    {"leader", false, "the server that was the last to print the text of leader=", resolve_leader},
};
static const struct guest_condition conditions[] = {OUTPUT_CONDITIONS};
/* `stable-latency` must be last: only a set has it. */
static const struct guest_condition maelstrom_conditions[] = {
    OUTPUT_CONDITIONS,
    {"messages-per-op", traffic_messages_params, 2,
     "the number of messages between nodes and services, for each operation, is {COMPARISON} "
     "{BOUND}",
     traffic_ask_messages},
    {"stable-latency", traffic_stable_params, 3,
     "the {RANK} of the time until every read returns a value is {COMPARISON} {BOUND}",
     traffic_ask_stable},
};
static const struct guest_verb verbs[] = {OUTPUT_VERBS};
static const struct guest_check checks[] = {
    {OUTPUT_EXIT_CHECK, OUTPUT_EXIT_HELP},
    {CLUSTER_MESSAGE_CHECK, "each line on the standard output of a Maelstrom node or a client "
                            "program is a valid message"},
};

/* ---- the guests ---- */

#define COMMON_LINES "run [5s..20s]", "finally   expect all are up", "also fail-fsync"
static const char *const programs_worlds[] = {COMMON_LINES, "except starve dup reorder", NULL};
/* Maelstrom's nodes may assume that no message is duplicated. */
static const char *const durable_worlds[] = {COMMON_LINES, "except starve dup break", NULL};
static const char *const volatile_worlds[] = {
    COMMON_LINES,
    "except starve dup break crash event power tear eio full stuck slow-disk fail-fsync", NULL};

static const struct guest *programs_variant(const struct scn_line *cluster);
static const struct guest *maelstrom_variant(const struct scn_line *cluster);

#define COMMON_MEMBERS                                                                \
    GUEST_TABLE(verb, verbs), GUEST_TABLE(state, states), GUEST_TABLE(check, checks), \
        .state_bytes = sizeof(struct cluster_run), .build = build, .trace = trace,    \
        .finish = finish
const struct guest programs_guest = {
    .name = "programs",
    .summary = "Any replicated service, as unmodified programs (--program node=COMMAND).",
    GUEST_TABLE(option, programs_options),
    GUEST_TABLE(record, records),
    GUEST_TABLE(condition, conditions),
    .server_name = programs_name,
    COMMON_MEMBERS,
    .add_client = add_application,
    .worlds = programs_worlds,
    .streams_only = true,
    .variant = programs_variant};
const struct guest maelstrom_guest = {
    .name = "maelstrom",
    .summary = "Unmodified nodes for Maelstrom's workloads (--program node=COMMAND).",
    GUEST_TABLE(option, maelstrom_options),
    GUEST_TABLE(condition, maelstrom_conditions),
    .server_name = maelstrom_name,
    COMMON_MEMBERS,
    .worlds = volatile_worlds,
    .variant = maelstrom_variant};

static uint32_t tolerates(const struct guest_value *options, uint32_t servers)
{
    (void)servers;
    return (uint32_t)options[CLUSTER_TOLERATES].number;
}
static const struct guest_byzantine claim = {.tolerates = tolerates};

struct variant {
    struct guest inner;
    struct service service;
    const char *worlds[ARRAY_COUNT(programs_worlds)];
    const struct guest *whole;
};

static const struct guest *variant_make(struct variant *variant, const struct guest *base,
                                        const struct cluster_workload *workload, bool leader,
                                        bool durable, bool claims)
{
    const struct service_form form = {.promise = workload->promise,
                                      .add_verb = workload->add,
                                      .custom = workload->custom,
                                      .subtracts = strcmp(workload->name, "pn-counter") == 0,
                                      .add_client = cluster_add_client};
    struct guest *guest = &variant->inner;
    bool holder = workload->kind == 0;
    char room[200];
    struct text why;

    *guest = *base;
    guest->roles = roles + (holder ? 0 : 1);
    guest->role_count = (holder ? 1u : 0) + (leader ? 1u : 0);
    memcpy(variant->worlds, durable ? durable_worlds : base->worlds, sizeof(variant->worlds));
    guest->worlds = variant->worlds;
    if (claims) {
        guest->byzantine = &claim;
        variant->worlds[1] = "finally   expect honest are up";
    }
    if (is_maelstrom(base) && workload->promise != SERVICE_EVENTUAL) {
        guest->condition_count--;
    }
    if (workload->kind == 0) {
        return guest;
    }
    variant->service = (struct service){
        .kind = workload->kind, .timeout_us = TIMEOUT_USUAL_US, .recovery_us = RECOVERY_MOST_US};
    guest->service = &variant->service;
    guest->add_client = NULL;
    text_init(&why, room, sizeof(room));
    return service_guest_as(guest, &form, &why);
}

/* The parser reports a wrong value afterwards. Until then, it counts as the first one. */
static const struct guest *variant_of(const struct guest *base, const struct scn_line *cluster,
                                      const struct cluster_workload *all, uint32_t count)
{
    static struct variant made[2][ARRAY_COUNT(workloads)][2][2][2];
    struct variant *variant;
    uint32_t chosen = is_maelstrom(base) ? 1 : 0;
    bool leader = false;
    bool durable = false;
    bool claims = false;

    for (uint32_t i = 0; i < cluster->token_count; i++) {
        const struct scn_token *token = &cluster->tokens[i];

        if (token->kind != SCN_KEYED) {
            continue;
        }
        claims = claims || span_is(token->key, "tolerates");
        leader = leader || span_is(token->key, "leader");
        durable = span_is(token->key, "durable") ? span_is(token->text, "yes") : durable;
        if (span_is(token->key, base->options[CLUSTER_WORKLOAD].name)) {
            for (chosen = count - 1; chosen > 1 && !span_is(token->text, all[chosen].name);) {
                chosen--;
            }
        }
    }
    variant = &made[is_maelstrom(base)][chosen][leader][durable][claims];
    if (variant->whole == NULL) {
        variant->whole = variant_make(variant, base, &all[chosen], leader, durable, claims);
    }
    return variant->whole;
}

static const struct guest *programs_variant(const struct scn_line *cluster)
{
    return variant_of(&programs_guest, cluster, services, ARRAY_COUNT(services));
}

static const struct guest *maelstrom_variant(const struct scn_line *cluster)
{
    _Static_assert(ARRAY_COUNT(services) <= ARRAY_COUNT(workloads), "variant_of has room");
    return variant_of(&maelstrom_guest, cluster, workloads, ARRAY_COUNT(workloads));
}
