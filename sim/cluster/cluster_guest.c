/* cluster_guest.c - the words, checks and random worlds of `cluster programs` and `cluster
 * maelstrom`. They depend on the options of that line, so each combination is its own list of
 * layers (sim/layers/layers.h). */
#include "sim/cluster/cluster_in.h"

#include "base/array.h"
#include "base/quantity.h"
#include "sim/byzantine.h"
#include "sim/programs/layer/layer.h"
#include "sim/runner/builtin.h"
#include "sim/scenario/param_limits.h"
#include "sim/scenario/scenario.h"
#include "sim/support/shared_codec.h"
#include "sim/templates/templates.h"
#include "sim/world/faults.h"

#include <stdlib.h>

#define LIMITED (GUEST_KEYED | PARAM_LIMITED)
/* The deadlines of a random world allow for this value of recovery=, or for a larger given one. */
#define RECOVERY_ALLOWED_US 60000000u
#define WORLD_LINES_MAX     7u
#define TIMEOUT_USUAL_US    1000000u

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
    {"txn", SERVICE_LOG, SERVICE_ISOLATED, .custom = &custom_append},
    {"tests", .has_tests = true},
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
    {"txn-list-append", SERVICE_LOG, SERVICE_ISOLATED, .custom = &custom_append},
};
#define WORKLOADS_FROM_N1 4 /* the first rows, whose nodes are named from n1 on by default */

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
    [CLUSTER_TOLERATES] = {"tolerates", GUEST_NUMBER, LIMITED, "0..4294967295", NULL,              \
                           "the number of Byzantine servers that the system claims to tolerate"},  \
    [CLUSTER_POWER] = {"power", GUEST_WORD, GUEST_KEYED, NULL, NULL,                               \
                       "the voting power of each node, as in 4,1,1,1; tolerates= then counts it"}, \
    [CLUSTER_SURVIVES] = {"survives", GUEST_NUMBER, LIMITED, "0..63", NULL,                        \
                          "the service must work while so many nodes are down or cut off"},        \
    [CLUSTER_ISOLATION] = {"isolation", GUEST_WORD, GUEST_KEYED, NULL, NULL,                       \
                           "the level that transactions promise, such as serializable"},           \
    [CLUSTER_TIMER_SLACK] = {"timer-slack", GUEST_TIME, GUEST_KEYED, NULL, NULL,                   \
                             "the short waits of an idle thread end up to so much later"},         \
    [CLUSTER_ROUND] = {"round", GUEST_TEXT, GUEST_KEYED | PARAM_MATCHED, NULL, NULL,               \
                       "a text that a server prints in each round, where partitions may change"}
/* clang-format on */
static const struct guest_param programs_options[] = {
    COMMON_OPTIONS,
    [CLUSTER_WORKLOAD] = {"service", GUEST_CHOICE, GUEST_KEYED,
                          "kv|log|set|counter|lock|g-set|txn|tests", NULL,
                          "the requests that the client program translates, or test templates"},
    [CLUSTER_TWINS] = {"twins", GUEST_CHOICE, GUEST_KEYED, "shared|apart", "shared",
                       "whether a twin shares the name and address of its original"},
    [CLUSTER_GROUPS] = {"groups", GUEST_WORD, GUEST_KEYED, NULL, NULL,
                        "further servers with their own commands, as in sentinel:3,proxy:1"},
    [CLUSTER_ZOOKEEPER] = {"zookeeper", GUEST_NUMBER, LIMITED, "1..9", NULL,
                           "the number of ZooKeeper servers that the programs use: s1, s2, ..."},
    [CLUSTER_NAMES] = {"names", GUEST_WORD, GUEST_KEYED, NULL, NULL,
                       "the names of the nodes, in place of nodes=, as in db0,db1,db2"},
    [CLUSTER_OTHERS] = {"others", GUEST_WORD, GUEST_KEYED, NULL, NULL,
                        "the names of further servers, as in proxy,cache"},
};
static const struct guest_param maelstrom_options[] = {
    COMMON_OPTIONS,
    [CLUSTER_WORKLOAD] = {"workload", GUEST_CHOICE, GUEST_KEYED, CLUSTER_WORKLOADS, NULL,
                          "the workload of Maelstrom"},
    [CLUSTER_TOPOLOGY] = {"topology", GUEST_CHOICE, GUEST_KEYED, CLUSTER_TOPOLOGIES, "grid",
                          "the neighbours that broadcast suggests"},
    [CLUSTER_DURABLE] = {"durable", GUEST_CHOICE, GUEST_KEYED, "no|yes", "no",
                         "the nodes keep their state in {data}, so random worlds may crash them"},
    [CLUSTER_FIRST] = {"first", GUEST_NUMBER, LIMITED, "0..1", NULL,
                       "the number of the first node; Maelstrom's is n0 (default: 1 for echo, "
                       "broadcast, g-set and lin-kv, otherwise 0)"},
    [CLUSTER_FLOOD] = {"flood", GUEST_NUMBER, LIMITED, "1..1000000000", NULL,
                       "the most messages that the nodes may exchange in one second"},
    [CLUSTER_LATENCY_DIST] = {"latency-dist", GUEST_CHOICE, GUEST_KEYED, CLUSTER_DISTRIBUTIONS,
                              "constant",
                              "how the delays between nodes vary around that of their link"},
    [CLUSTER_TXN_LENGTH] = {"txn-length", GUEST_NUMBER, LIMITED, "1..4", NULL,
                            "the most operations in a transaction (default: 4)"},
    [CLUSTER_KEY_WRITES] =
        {"key-writes", GUEST_NUMBER, LIMITED, "1..1000000", NULL,
         "for transactions and kafka: the writes after which a key is replaced (default: 16)"},
};

static bool is_maelstrom(const struct guest *guest)
{
    return guest->options == maelstrom_options;
}

bool cluster_runs(const struct scenario *scenario, const char *program, struct span process,
                  bool client)
{
    const struct span group = client ? span_text("client") : scenario_group_of(scenario, process);

    return layers_have(scenario->guest, LAYER_CLUSTER) &&
           !(client ? is_maelstrom(scenario->guest) : span_is(group, "servers")) &&
           (span_is(process, program) || span_is(group, program));
}

static uint32_t first_node(const struct guest_value *options)
{
    return options[CLUSTER_FIRST].given ? (uint32_t)options[CLUSTER_FIRST].number
                                        : options[CLUSTER_WORKLOAD].number < WORKLOADS_FROM_N1;
}

static bool maelstrom_name(const struct guest_value *options, uint32_t index, char name[32])
{
    struct text text;

    text_init(&text, name, 32);
    text_format(&text, "n%u", index + first_node(options));
    return (int64_t)index < options[CLUSTER_NODES].number;
}

static bool take_isolation(struct guest_run *run, struct text *why)
{
    const struct custom_workload *workload = cluster_run(run)->workload->custom;
    const struct guest_value *name = &run->options[CLUSTER_ISOLATION];
    struct isolation_level *level;

    if (workload != &custom_txn && workload != &custom_append) {
        text_str(why, name->given ? "an isolation level applies only to the workload "
                                    "txn-rw-register or txn-list-append, and to service=txn"
                                  : "");
        return !name->given;
    }
    level = &service_custom(run)->level;
    if (!name->given && workload == &custom_append) {
        text_str(why, "add isolation= with the promised level: " ISOLATION_LEVEL_NAMES);
        return false;
    }
    if (name->given && !isolation_parse_level(name->text, level, why)) {
        return false;
    }
    if (workload == &custom_txn &&
        (level->degree > ISOLATION_READ_COMMITTED || level->order != ISOLATION_ORDER_NONE)) {
        text_str(why, "the isolation level must be read-uncommitted or read-committed; for a "
                      "stronger one, use txn-list-append, or check --history OUT.edn with Elle");
        return false;
    }
    return true;
}

static bool take_survives(struct guest_run *run, struct text *why)
{
    const uint32_t count = (uint32_t)run->options[CLUSTER_SURVIVES].number;

    if (count == 0) {
        return true;
    }
    if (cluster_run(run)->workload->has_tests) {
        text_str(why,
                 "survives= does not apply to service=tests; let an anytime_ command test that");
        return false;
    }
    if (run->guest->service == NULL) {
        text_str(why, "survives= needs service=, because it tests the requests of that service");
        return false;
    }
    if (count >= cluster_run(run)->node_count) {
        text_format(why, "survives= must be less than the number of nodes, which is %u",
                    cluster_run(run)->node_count);
        return false;
    }
    service_set_survives(run, count);
    return true;
}

static bool take_sizes(struct guest_run *run, struct text *why)
{
    const struct custom_workload *workload = cluster_run(run)->workload->custom;
    const struct guest_value *length = &run->options[CLUSTER_TXN_LENGTH];
    const struct guest_value *writes = &run->options[CLUSTER_KEY_WRITES];

    if ((length->given && cluster_run(run)->workload->promise != SERVICE_ISOLATED) ||
        (writes->given && (workload == NULL || !workload->keyed))) {
        text_str(why, "txn-length= applies only to transactions, and key-writes= also to kafka");
        return false;
    }
    if (length->given) {
        service_custom(run)->txn_length = (uint32_t)length->number;
        service_custom(run)->fixed_length = true;
    }
    if (writes->given) {
        service_custom(run)->key_writes = (uint32_t)writes->number;
        service_custom(run)->fixed_writes = true;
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

static uint32_t state_named(const struct guest *guest, const char *name)
{
    uint32_t state = 0;

    while (strcmp(guest->states[state].name, name) != 0) {
        state++;
    }
    return state;
}

static enum err add_servers(struct guest_run *run, struct text *why)
{
    struct cluster_run *cluster = cluster_run(run);
    const struct cluster_group *nodes = &cluster->groups.at[0];

    if (cluster->maelstrom) {
        (void)groups_read((struct span){0}, 0, cluster->node_count, &cluster->groups);
    }
    if (cluster->workload->kind != 0) {
        service_set_servers(run, nodes->first, nodes->count);
    }
    if (nodes->first > 0 && !layers_have(run->guest, LAYER_ENSEMBLE)) {
        text_str(why, "this program has no ZooKeeper; use `terrarium sim`");
        return ERR_UNKNOWN;
    }
    ENSURE(sim_count(run->sim) == nodes->first);
    return cluster_add_nodes(run, why);
}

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
                                    .leader_text = bytes_span(&leader),
                                    .running_state = state_named(run->guest, "running"),
                                    .leading_state = state_named(run->guest, "leading")};
    cluster->workload =
        (cluster->maelstrom ? workloads : services) + (chosen->given ? chosen->number + 1 : 0);
    cluster->first = cluster->maelstrom ? first_node(options) : 1;
    custom_texts_init(&cluster->store.texts, run->mem);
    map_init(&cluster->store.entries, run->mem, 0);
    if (cluster->maelstrom && !chosen->given) {
        text_str(why, "add workload=" CLUSTER_WORKLOADS " to the cluster line");
        return ERR_RANGE;
    }
    if (!cluster->maelstrom && options[CLUSTER_POWER].given && options[CLUSTER_ZOOKEEPER].given) {
        text_str(why, "power= cannot be combined with zookeeper=");
        return ERR_RANGE;
    }
    if (!take_isolation(run, why) || (cluster->maelstrom && !take_sizes(run, why))) {
        return ERR_RANGE;
    }
    if ((!cluster->maelstrom && !groups_take(run, why)) || !take_survives(run, why)) {
        return ERR_RANGE;
    }
    if (cluster->maelstrom) {
        cluster->topology = (enum cluster_topology)options[CLUSTER_TOPOLOGY].number;
        sim_spread_delays(run->sim, cluster->node_count,
                          (enum sim_spread)options[CLUSTER_LATENCY_DIST].number);
        sim_set_codec(run->sim, 0, &message_codec);
    }
    sim_set_codec(run->sim, SIM_PORT_OTHER, &write_codec);
    if (cluster->workload->kind != 0 &&
        !service_set_times(run, cluster->timeout_us, (uint64_t)options[CLUSTER_RECOVERY].number,
                           why)) {
        return ERR_RANGE;
    }
    guest_watch_servers(run, (uint64_t)options[CLUSTER_RECOVERY].number);
    /* With a Byzantine process, ZooKeeper's checks would excuse too much. */
    guest_set_twins(run, layers_have(run->guest, LAYER_ENSEMBLE) ? NULL : cluster_add_twin);
    return add_servers(run, why);
}

static enum err add_application(struct guest_run *run, const char *name,
                                const struct guest_value *values, struct text *why)
{
    (void)values;
    return cluster_add_client(run, name, why);
}

/* ---- a run ---- */

static const struct guest_state_kind states[] = {{"running", "#9dc3e0"}, {"leading", "#2166ac"}};

static void take_line(struct guest_run *run, uint32_t process, struct span line)
{
    const struct cluster_run *cluster = cluster_run(run);
    const struct guest_value *round = &run->options[CLUSTER_ROUND];
    struct span rest;

    cluster_take_step_line(run, process, line);
    if (round->given && process < cluster->groups.end &&
        run_line_contains(line, round->text, &rest)) {
        guest_option_matches(run, CLUSTER_ROUND);
    }
    if (process >= cluster->groups.end || cluster->leader_text.len == 0 ||
        !run_line_contains(line, cluster->leader_text, &rest)) {
        return;
    }
    guest_option_matches(run, CLUSTER_LEADER);
    if (guest_state(run, process) != cluster->leading_state) {
        guest_say(run, GUEST_SAY_ROLE, process, span_text("becomes the leader"));
        guest_mark(run, process, span_text("becomes the leader"));
    }
    for (uint32_t node = cluster->groups.at[0].first; node < cluster->groups.end; node++) {
        guest_set_state(run, node,
                        node == process ? cluster->leading_state : cluster->running_state);
    }
}

static void trace(struct guest_run *run, const struct sim_event *event)
{
    const struct effect *effect = event->effect;

    if (effect->id == CLUSTER_TRACE_WRONG && !guest_hides(run, event->process)) {
        guest_fail(run, effect->a != 0 ? "echoes" : CLUSTER_MESSAGE_CHECK, effect->bytes);
    } else if (effect->id == SIM_TRACE_OUTPUT && effect->OUTPUT_IS_MESSAGE == 0) {
        take_line(run, event->process, effect->bytes);
    }
}

/* A start sets the state 0, which may be one of the ensemble. */
static enum sim_verdict tap(struct guest_run *run, const struct sim_event *event)
{
    if (event->process >= cluster_run(run)->groups.at[0].first) {
        guest_set_state(run, event->process, cluster_run(run)->running_state);
    }
    return SIM_GO;
}

static void finish(struct guest_run *run)
{
    uint32_t node = guest_set_next(&cluster_run(run)->starting, 0);
    char buffer[240];
    struct text why;

    if (cluster_run(run)->maelstrom) {
        guest_report_traffic(run, traffic_measure(run));
    }
    text_init(&why, buffer, sizeof(buffer));
    if (!cluster_is_formed(run, &why) && guest_calm_us(run) > TIMEOUT_USUAL_US) {
        text_str(&why, ", so the cluster was never formed; --trace messages shows its output");
        guest_warn(run, "not-formed", span_make(buffer, why.len));
    } else if (node != SIM_NONE && sim_is_up(run->sim, node) &&
               guest_calm_us(run) > TIMEOUT_USUAL_US) {
        text_format(&why,
                    "%s has not answered `init` or `topology`, so it got no other message; "
                    "a node must flush its standard output after each line, because that is a pipe",
                    sim_name(run->sim, node));
        guest_warn(run, "not-initialised", span_make(buffer, why.len));
    }
}

static void resolve_leader(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    const struct cluster_run *cluster = cluster_run(run);

    (void)index;
    for (uint32_t node = cluster->groups.at[0].first; node < cluster->groups.end; node++) {
        if (guest_state(run, node) == cluster->leading_state) {
            guest_set_add(set, node);
        }
    }
}

static const struct guest_role leader_role = {
    "leader", false, "the server that was the last to print the text of leader=", resolve_leader};
/* clang-format off */
#define CLUSTER_CONDITIONS \
    {"formed", NULL, 0, "the steps prepare, init and form have succeeded once", cluster_ask_formed}, \
    {"recovered", NULL, 0, "every honest server runs, and listens on its usual ports", \
     guest_ask_recovered}, \
    {"decided", output_decided_params, 3, \
     "[at least {servers} of ]{WHO} decided {keys} or more keys of `agree` that were undecided " \
     "when this line was reached", output_ask_decided}
/* clang-format on */
static const struct guest_condition conditions[] = {CLUSTER_CONDITIONS};
/* `stable-latency` must be last: only a set has it. */
static const struct guest_condition maelstrom_conditions[] = {
    CLUSTER_CONDITIONS,
    {"messages-per-op", traffic_messages_params, 2,
     "the number of messages between nodes and services, for each operation, is {COMPARISON} "
     "{BOUND}",
     traffic_ask_messages},
    {"stable-latency", traffic_stable_params, 3,
     "the {RANK} of the time until every read returns a value is {COMPARISON} {BOUND}",
     traffic_ask_stable},
};
static const struct guest_check checks[] = {
    {OUTPUT_EXIT_CHECK, OUTPUT_EXIT_HELP},
    {CLUSTER_MESSAGE_CHECK, "each line on the standard output of a Maelstrom node or a client "
                            "program is a valid message"},
    {OUTPUT_ASSERTION_CHECK, OUTPUT_ASSERTION_HELP},
    {OUTPUT_HANG_CHECK, OUTPUT_HANG_HELP},
};

/* ---- the guests ---- */

#define RECOVERED_AT 1u /* the index of the line that variant_set_worlds adapts */
#define FIRST_LINES  "run [5s..20s]", "within 5m expect recovered"
#define COMMON_LINES FIRST_LINES, "also fail-fsync"
static const char *const programs_worlds[] = {COMMON_LINES, "except starve dup reorder", NULL};
/* ZooKeeper's checks allow no power loss after a failed fsync. */
static const char *const zookeeper_worlds[] = {FIRST_LINES, "except starve dup reorder", NULL};
/* Maelstrom's nodes may assume that no message is duplicated. */
static const char *const durable_worlds[] = {COMMON_LINES, "except starve dup break", NULL};
static const char *const volatile_worlds[] = {
    COMMON_LINES,
    "except starve dup break crash event power tear eio full stuck slow-disk fail-fsync", NULL};

static const struct guest *programs_variant(const struct scn_line *cluster);
static const struct guest *maelstrom_variant(const struct scn_line *cluster);

#define COMMON_MEMBERS                                                             \
    GUEST_TABLE(state, states), GUEST_TABLE(check, checks),                        \
        .state_bytes = sizeof(struct cluster_run), .build = build, .trace = trace, \
        .tap_mask = 1u << SIM_AT_START, .tap = tap, .finish = finish

const struct guest programs_guest = {
    .name = "programs",
    .summary = "Any replicated service, as unmodified programs (--program node=COMMAND).",
    GUEST_TABLE(option, programs_options),
    GUEST_TABLE(record, records),
    GUEST_TABLE(condition, conditions),
    GUEST_TABLE(setup, cluster_setups),
    .begin = cluster_begin_first_start,
    .server_name = groups_name,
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
    return options[CLUSTER_TOLERATES].given ? (uint32_t)options[CLUSTER_TOLERATES].number
                                            : (servers - 1) / 3;
}
static const struct guest_byzantine claim = {.tolerates = tolerates, .sees_faulty = true};

/* What a cluster line chooses. */
struct choice {
    const struct cluster_workload *workload;
    struct cluster_groups groups; /* only their names count */
    bool has_line;                /* otherwise no option has a value, and there are no roles */
    bool leader, durable, claims, zookeeper;
    uint64_t recovery_us; /* for which the deadlines allow */
};
struct variant {
    struct choice choice;
    struct guest inner; /* of the layer LAYER_CLUSTER */
    struct guest_role roles[3 + CLUSTER_GROUPS_MAX];
    struct service service;
    const char *worlds[WORLD_LINES_MAX];
    char recovered[40], verified[40];
    const struct guest *whole;
    struct variant *next;
};

static void variant_add_roles(struct variant *variant, bool has_ensemble)
{
    const struct choice *choice = &variant->choice;
    uint32_t count = 0;

    if (choice->leader) {
        variant->roles[count++] = leader_role;
    }
    if (has_ensemble) {
        variant->roles[count++] = ensemble_leader_role();
        variant->roles[count++] = ensemble_role;
    }
    for (uint32_t i = 0;
         (choice->zookeeper || choice->groups.count > 1) && i < choice->groups.count; i++) {
        variant->roles[count++] = groups_role(&choice->groups, i);
    }
    variant->inner.roles = variant->roles;
    variant->inner.role_count = count;
}

static void variant_set_worlds(struct variant *variant, const char *const *lines)
{
    struct text recovered;
    struct text verified;
    uint32_t count = 0;

    for (; lines[count] != NULL; count++) {
        ENSURE(count + 3 < WORLD_LINES_MAX);
        variant->worlds[count] = lines[count];
    }
    if (variant->choice.workload->has_tests) {
        text_init(&verified, variant->verified, sizeof(variant->verified));
        templates_put_verified_line(variant->choice.recovery_us, &verified);
        variant->worlds[count++] = TEMPLATES_VERIFY_LINE;
        variant->worlds[count] = variant->verified;
        variant->inner.progress = "verified";
    }
    text_init(&recovered, variant->recovered, sizeof(variant->recovered));
    service_put_recovered_line(variant->choice.recovery_us, &recovered);
    variant->worlds[RECOVERED_AT] = variant->recovered;
    variant->inner.worlds = variant->worlds;
}

static void variant_describe(struct variant *variant, const struct guest *base)
{
    const struct choice *choice = &variant->choice;
    struct guest *guest = &variant->inner;

    *guest = *base;
    variant_set_worlds(variant, choice->zookeeper ? zookeeper_worlds
                                : choice->durable ? durable_worlds
                                                  : base->worlds);
    guest->byzantine = choice->claims ? &claim : NULL;
    guest->voting_power = choice->claims ? "power" : NULL;
    if (is_maelstrom(base) && choice->has_line && choice->workload->promise != SERVICE_EVENTUAL) {
        guest->condition_count--;
    }
    if (choice->workload->kind != 0) {
        variant->service = (struct service){.kind = choice->workload->kind,
                                            .timeout_us = TIMEOUT_USUAL_US,
                                            .recovery_us = choice->recovery_us};
        guest->service = &variant->service;
        guest->add_client = NULL;
    }
}

static const struct guest *variant_make(struct variant *variant, const struct guest *base)
{
    static const struct templates_cluster for_templates = {cluster_has_done_steps};
    const struct cluster_workload *workload = variant->choice.workload;
    const struct service_form form = {.promise = workload->promise,
                                      .add_verb = workload->add,
                                      .custom = workload->custom,
                                      .subtracts = strcmp(workload->name, "pn-counter") == 0,
                                      .repeats = strcmp(workload->name, "broadcast") == 0,
                                      .add_client = cluster_add_client};
    struct layer layers[LAYER_KINDS];
    const struct guest *joined;
    uint32_t count;
    char buffer[200];
    struct text why;

    variant_describe(variant, base);
    count = variant->choice.zookeeper && ensemble_join(&layers[0], &variant->inner) ? 1 : 0;
    variant_add_roles(variant, count > 0);
    layers[count++] = programs_layer(variant->choice.has_line && workload->kind == 0);
    layers[count++] = (struct layer){.kind = LAYER_CLUSTER, .guest = &variant->inner};
    if (workload->has_tests) {
        layers[count++] = templates_layer(&for_templates);
    }
    text_init(&why, buffer, sizeof(buffer));
    joined = layers_make(layers, count, &why);
    return joined == NULL ? NULL : service_guest_as(joined, &form, &why);
}

static bool is_same_choice(const struct choice *one, const struct choice *other)
{
    for (uint32_t i = 0; i < CLUSTER_GROUPS_MAX; i++) {
        if (strcmp(one->groups.at[i].name, other->groups.at[i].name) != 0) {
            return false;
        }
    }
    return one->has_line == other->has_line && one->workload == other->workload &&
           one->leader == other->leader && one->durable == other->durable &&
           one->claims == other->claims && one->zookeeper == other->zookeeper &&
           one->recovery_us == other->recovery_us;
}

/* A variant lasts until the program exits. */
static const struct guest *variant_get(const struct guest *base, const struct choice *choice)
{
    static struct variant *made;
    struct variant *variant = made;

    while (variant != NULL && !is_same_choice(&variant->choice, choice)) {
        variant = variant->next;
    }
    if (variant == NULL && (variant = calloc(1, sizeof(*variant))) != NULL) {
        variant->choice = *choice;
        variant->next = made;
        variant->whole = variant_make(variant, base);
        made = variant;
    }
    return variant == NULL ? NULL : variant->whole;
}

/* The parser reports a wrong value afterwards. Until then, it counts as the first one. */
static const struct guest *variant_of(const struct guest *base, const struct scn_line *cluster,
                                      const struct cluster_workload *all, uint32_t count)
{
    uint32_t chosen = cluster != NULL && is_maelstrom(base) ? 1 : 0;
    struct choice choice = {.has_line = cluster != NULL, .recovery_us = RECOVERY_ALLOWED_US};
    struct span groups = {0};

    for (uint32_t i = 0; cluster != NULL && i < cluster->token_count; i++) {
        const struct scn_token *token = &cluster->tokens[i];
        int64_t time_us;

        if (token->kind != SCN_KEYED) {
            continue;
        }
        choice.claims |= span_is(token->key, "tolerates") || span_is(token->key, "power");
        choice.leader |= span_is(token->key, "leader");
        choice.durable =
            span_is(token->key, "durable") ? span_is(token->text, "yes") : choice.durable;
        choice.zookeeper |= span_is(token->key, "zookeeper") && !is_maelstrom(base);
        if (span_is(token->key, "recovery") && quantity_read_time(token->text, false, &time_us) &&
            time_us > RECOVERY_ALLOWED_US && time_us <= SERVICE_RECOVERY_MAX_US) {
            choice.recovery_us = (uint64_t)time_us;
        }
        groups = span_is(token->key, "groups") ? token->text : groups;
        if (span_is(token->key, base->options[CLUSTER_WORKLOAD].name)) {
            for (chosen = count - 1; chosen > 1 && !span_is(token->text, all[chosen].name);) {
                chosen--;
            }
        }
    }
    choice.workload = &all[chosen];
    (void)groups_read(groups, 0, 0, &choice.groups);
    return variant_get(base, &choice);
}

static const struct guest *programs_variant(const struct scn_line *cluster)
{
    return variant_of(&programs_guest, cluster, services, ARRAY_COUNT(services));
}

static const struct guest *maelstrom_variant(const struct scn_line *cluster)
{
    return variant_of(&maelstrom_guest, cluster, workloads, ARRAY_COUNT(workloads));
}
