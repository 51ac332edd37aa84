/* describe.h - describes a protocol of the benchmark to the simulator, and checks its decisions.
 *
 * A protocol lists its messages in the order of their phases, as X(TYPE, "NAME", shape), with the
 * proposal first. DESCRIBE_MESSAGES turns that list into tables, which the other macros use. */
#ifndef BENCH_ATTACKS_REPLICA_DESCRIBE_H
#define BENCH_ATTACKS_REPLICA_DESCRIBE_H

#include "bench/attacks/replica/replica.h"
#include "sim/main.h"

#define PROCESSES_MAX (REPLICAS + 1) /* there may be a client */
#define HEIGHTS_MAX   1024u
#define LINKS_MAX     4096u

struct observed {
    struct {
        uint32_t value, process;
    } decisions[HEIGHTS_MAX];
    struct {
        uint32_t height, block, parent;
    } links[LINKS_MAX];
    uint32_t link_count;
    uint32_t decided[PROCESSES_MAX]; /* the last height of each process */
    uint32_t highest, marked;        /* decided heights */
    uint32_t height, view;           /* the latest that an honest replica has entered */
};

extern const struct guest_param describe_options[2];
extern const struct guest_role describe_roles[1];
extern const struct guest_verb describe_verbs[1];
extern const struct guest_condition describe_conditions[1];
extern const struct guest_trace_event describe_trace_events[6];
extern const struct guest_state_kind describe_states[2];
extern const struct guest_field describe_fields[3];
extern const struct guest_check describe_checks[2]; /* agreement, can-propose */
extern const char *const describe_liveness[];
extern const struct guest attack_guest;

bool describe_server_name(const struct guest_value *options, uint32_t index, char name[32]);
bool describe_is_flawed(const struct guest_run *run);
enum err describe_build(struct guest_run *run, struct text *why);
void describe_trace(struct guest_run *run, const struct sim_event *event);
void describe_words(struct guest_run *run, const struct sim_event *event, struct text *text);
uint32_t describe_tolerates(const struct guest_value *options, uint32_t servers);

/* clang-format off */
#define DESCRIBE_TYPE(type, name, shape)   type,
#define DESCRIBE_SHAPE(type, name, shape)  &shape,
#define DESCRIBE_RECORD(type, name, shape) {name, describe_fields, type == WISH ? 2 : 3},
#define DESCRIBE_LAYOUT(type, name, shape) {name, shape.parts},
#define DESCRIBE_MESSAGES(MAP)                                                \
    enum { MAP(DESCRIBE_TYPE) TYPE_COUNT };                                   \
    _Static_assert(TYPE_COUNT <= TYPES_MAX, "the inbox has too few types");   \
    static const struct shape *const shapes[] = {MAP(DESCRIBE_SHAPE)};        \
    static const struct guest_record records[] = {MAP(DESCRIBE_RECORD)};      \
    static const struct guest_layout layouts[] = {MAP(DESCRIBE_LAYOUT)};      \
    static const struct guest_byzantine byzantine = {                         \
        .tolerates = describe_tolerates, .round = "view",                     \
        .liveness = describe_liveness,                                        \
        GUEST_TABLE(layout, layouts), .resign = wire_resign}

/* The members of struct protocol that follow from the list. */
#define DESCRIBE_PROTOCOL .type_count = TYPE_COUNT, .shapes = shapes, .wish = WISH

/* The members of struct guest that all protocols share. */
#define DESCRIBE_GUEST                                                                  \
    GUEST_TABLE(option, describe_options), GUEST_TABLE(role, describe_roles),           \
    GUEST_TABLE(verb, describe_verbs), GUEST_TABLE(condition, describe_conditions),     \
    GUEST_TABLE(trace_event, describe_trace_events), GUEST_TABLE(record, records),      \
    GUEST_TABLE(state, describe_states), .checks = describe_checks,                     \
    .state_bytes = sizeof(struct observed), .server_name = describe_server_name,        \
    .build = describe_build, .trace = describe_trace, .words = describe_words,          \
    .byzantine = &byzantine

/* All protocols have the same timeouts, and the same time for faults. */
#define DESCRIBE_WORLDS(name) ("cluster " name " timeout=[100ms..200ms] memory=1"), "run [1s..3s]"
/* clang-format on */

#endif
