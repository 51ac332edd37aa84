/* cluster_zookeeper.c - `cluster programs zookeeper=N`: programs on top of a ZooKeeper ensemble.
 *
 * The ZooKeeper guest runs unchanged inside this one. It finds its servers at the start of the
 * processes, its state at the start of run->state, and its states and checks at the start of their
 * tables. All other processes are its applications. */
#include "sim/cluster/cluster_in.h"

#include "base/array.h"
#include "base/ensure.h"

#define TABLE_MAX 80u

static struct cluster_ensemble ensemble;
/* These options of `cluster zookeeper` follow the cluster's own. The others are zero. */
static const char *const passed[] = {"tick", "init", "sync", "snapcount", "config"};

void cluster_set_ensemble(struct cluster_ensemble zookeeper)
{
    ensemble = zookeeper;
}

bool cluster_has_zookeeper(const struct guest *guest)
{
    return ensemble.guest != NULL && guest->variant != NULL &&
           guest->trace_events == ensemble.guest->trace_events;
}

static size_t ensemble_bytes(void)
{
    return (ensemble.guest->state_bytes + 15) / 16 * 16;
}

struct cluster_run *cluster_run(const struct guest_run *run)
{
    return (void *)((char *)run->state +
                    (cluster_has_zookeeper(run->guest) ? ensemble_bytes() : 0));
}

static uint32_t option_index(const char *name)
{
    uint32_t index = 0;

    while (strcmp(ensemble.guest->options[index].name, name) != 0) {
        index++;
        ENSURE(index < ensemble.guest->option_count);
    }
    return index;
}

/* ---- a run ---- */

/* The ensemble reads its options only here. The history is that of the service alone. */
enum err ensemble_build(struct guest_run *run, struct text *why)
{
    const struct guest_run own = *run;
    struct guest_value *options;
    enum err err;

    if (!cluster_has_zookeeper(run->guest)) {
        text_str(why, "this program has no ZooKeeper; use `terrarium sim`");
        return ERR_UNKNOWN;
    }
    options = mem_get_zero(run->mem, ensemble.guest->option_count * sizeof(*options));
    if (options == NULL) {
        return ERR_MEMORY;
    }
    options[option_index("voters")] = own.options[CLUSTER_ZOOKEEPER];
    for (uint32_t i = 0; i < ARRAY_COUNT(passed); i++) {
        options[option_index(passed[i])] = own.options[programs_guest.option_count + i];
    }
    run->guest = ensemble.guest;
    run->options = options;
    run->recording = false;
    err = ensemble.guest->build(run, why);
    run->guest = own.guest;
    run->options = own.options;
    run->recording = own.recording;
    return err;
}

enum err ensemble_adopt(struct guest_run *run)
{
    return cluster_has_zookeeper(run->guest) ? ensemble.adopt(run) : ERR_OK;
}

static bool is_of_ensemble(const struct guest_run *run, uint32_t process)
{
    return process < cluster_run(run)->groups.at[0].first;
}

static void trace(struct guest_run *run, const struct sim_event *event)
{
    (is_of_ensemble(run, event->process) ? ensemble.guest : &programs_guest)->trace(run, event);
}

static enum sim_verdict tap(struct guest_run *run, const struct sim_event *event)
{
    if (event->at == SIM_AT_START && !is_of_ensemble(run, event->process)) {
        guest_set_state(run, event->process, cluster_run(run)->running_state);
    }
    return ensemble.guest->tap(run, event);
}

static void finish(struct guest_run *run)
{
    ensemble.guest->finish(run);
    programs_guest.finish(run);
}

static void look(struct guest_run *run, uint32_t process, struct guest_look *fields)
{
    if (is_of_ensemble(run, process)) {
        ensemble.guest->look(run, process, fields);
    }
}

static void resolve_ensemble(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    (void)index;
    for (uint32_t process = 0; is_of_ensemble(run, process); process++) {
        guest_set_add(set, process);
    }
}

/* ---- the guest ---- */

/* Each kind of entry begins with its name. */
static const char *name_at(const void *table, size_t size, uint32_t index)
{
    const char *name;

    memcpy(&name, (const char *)table + index * size, sizeof(name));
    return name;
}

/* Append the entries whose names are new. Returns the new length of `table`. */
static uint32_t append(void *table, uint32_t count, const void *more, uint32_t more_count,
                       size_t size)
{
    for (uint32_t i = 0; i < more_count; i++) {
        bool known = false;

        for (uint32_t k = 0; k < count && !known; k++) {
            known = strcmp(name_at(table, size, k), name_at(more, size, i)) == 0;
        }
        if (!known) {
            ENSURE(count < TABLE_MAX);
            memcpy((char *)table + count++ * size, (const char *)more + i * size, size);
        }
    }
    return count;
}

/* The operations of this guest are those of the service, which ZooKeeper does not know. */
static bool is_about_operation(const struct guest_condition *condition)
{
    return condition->param_count > 0 && condition->params[0].kind == GUEST_OP;
}

/* The tables are the same for every variant. `leader` is the word of the service. */
static void join_tables(struct guest *guest)
{
    static struct guest_param options[TABLE_MAX];
    static struct guest_condition conditions[TABLE_MAX];
    static struct guest_record records[TABLE_MAX];
    static struct guest_state_kind states[TABLE_MAX];
    static struct guest_check checks[TABLE_MAX];
    const struct guest *zookeeper = ensemble.guest;
    uint32_t kept = 0;

    guest->option_count = append(options, 0, guest->options, guest->option_count, sizeof(*options));
    for (uint32_t i = 0; i < ARRAY_COUNT(passed); i++) {
        options[guest->option_count++] = zookeeper->options[option_index(passed[i])];
    }
    guest->options = options;
#define JOIN(one)                                                                                \
    guest->one##_count = append(                                                                 \
        one##s, append(one##s, 0, zookeeper->one##s, zookeeper->one##_count, sizeof(*(one##s))), \
        guest->one##s, guest->one##_count, sizeof(*(one##s)));                                   \
    guest->one##s = one##s
    JOIN(condition);
    JOIN(record);
    JOIN(state);
    JOIN(check);
#undef JOIN
    for (uint32_t i = 0; i < guest->condition_count; i++) {
        if (strcmp(conditions[i].name, "leader") == 0) {
            conditions[i].name = ENSEMBLE_LEADER;
        }
        if (!is_about_operation(&conditions[i])) {
            conditions[kept++] = conditions[i];
        }
    }
    guest->condition_count = kept;
}

uint32_t ensemble_join(struct guest *guest, struct guest_role roles[2])
{
    const struct guest *zookeeper = ensemble.guest;

    if (zookeeper == NULL) {
        return 0;
    }
    join_tables(guest);
    guest->state_bytes += ensemble_bytes();
    guest->trace_events = zookeeper->trace_events;
    guest->trace_event_count = zookeeper->trace_event_count;
    guest->trace_text_matches = zookeeper->trace_text_matches;
    guest->trace_text_code = zookeeper->trace_text_code;
    guest->record_colours = zookeeper->record_colours;
    guest->probe_count = zookeeper->probe_count;
    guest->probe = zookeeper->probe;
    guest->identity = zookeeper->identity;
    guest->words = zookeeper->words;
    guest->begin = zookeeper->begin;
    guest->fault = zookeeper->fault;
    guest->tap_mask = zookeeper->tap_mask;
    guest->tap = tap;
    guest->trace = trace;
    guest->finish = finish;
    guest->look = look;
    ENSURE(strcmp(zookeeper->roles[0].name, "leader") == 0);
    roles[0] = zookeeper->roles[0];
    roles[0].name = ENSEMBLE_LEADER;
    roles[1] = (struct guest_role){"zookeeper", false, "all ZooKeeper servers", resolve_ensemble};
    return 2;
}
