/* explore_points.c - lists the points of a run at which a fault can begin, without those that are
 * equivalent to an earlier one.
 *
 * A point is a fault, its target and an event. Two points of one fault and target are equivalent if
 * they are at the same instant, and nothing that the fault could change lies between them. The
 * world is then in the same state at the end of that instant, and the fault ends at the same time.
 *
 * Each fault and target therefore has an open group of points, which these things close:
 *
 *     any fault                  a new instant; a scenario line that acts, completes or matches;
 *                                an event that no tap shows, such as a refused connection
 *     crash, power, tear, eio    an event or a step of the server; data or a dial for it
 *     full                       an append or a replace of the server
 *     pause                      the beginning of a step of the server
 *     cut                        data that arrives on the link; a dial or datagram sent on it
 *     reset                      whatever closes the group of a crash at either end of the link
 *
 * tests/zk/test_zk_explore.c compares the states of all points of each group. */
#include "sim/source/explore/points/explore_in.h"

#include "base/minmax.h"
#include "sim/world/faults.h"

#include <stdlib.h>

#define GROUP_NONE 0u
#define INPUTS     (1u << SIM_AT_RECEIVE | 1u << SIM_AT_SYNCED)
#define EFFECTS                                                                           \
    (1u << SIM_AT_SEND | 1u << SIM_AT_APPEND | 1u << SIM_AT_SYNC | 1u << SIM_AT_REPLACE | \
     1u << SIM_AT_TRACE)
/* The events before which a scenario line can inject a fault. */
#define POINTS (EFFECTS | INPUTS)
#define LIFE                                                                             \
    (1u << SIM_AT_PAUSE | 1u << SIM_AT_RESUME | 1u << SIM_AT_CRASH | 1u << SIM_AT_HALT | \
     1u << SIM_AT_START)

struct lister {
    struct explore *explore;
    struct explore_points *points;
    struct run *run;
    struct sim *sim;
    uint32_t servers, processes;
    uint64_t from_us, until_us, from_index; /* the window */
    uint64_t index;                         /* of the next event */
    struct explore_event *instant;          /* the events of the current instant */
    uint32_t instant_count, instant_room;
    uint64_t instant_us;
    bool instantaneous; /* a link has no delay, so events of one instant can cause each other */
    uint64_t activity;
    uint64_t steps, hidden; /* events of the world that taps have and have not shown */
    uint32_t stepping;      /* the process whose effects are being carried out, or SIM_NONE */
    uint32_t receiving;     /* the process whose input has been shown, or SIM_NONE */
    bool last_listed;       /* the last event is in the window */
    bool last_durable;      /* its process had no unsynced data */
    struct guest_set paused;
    uint32_t groups;
    uint32_t *uses; /* by direction of a link, at the last event */
    uint32_t *open; /* by server: a group for each kind, for each cut, and for each reset */
};

static bool is_among(enum sim_at at, uint32_t mask)
{
    return (mask >> at & 1) != 0;
}

static bool has_kind(const struct lister *lister, enum explore_kind kind)
{
    return (lister->explore->options.kinds >> kind & 1) != 0;
}

/* ---- groups ---- */

static size_t groups_per_server(const struct lister *lister)
{
    return EXPLORE_KINDS + lister->processes + lister->servers;
}

static uint32_t *groups_of(const struct lister *lister, uint32_t server)
{
    return &lister->open[server * groups_per_server(lister)];
}

static uint32_t *reset_group(const struct lister *lister, uint32_t one, uint32_t other)
{
    uint32_t *groups = groups_of(lister, MIN(one, other));

    return &groups[EXPLORE_KINDS + lister->processes + MAX(one, other)];
}

static void close_all(struct lister *lister)
{
    memset(lister->open, 0, lister->servers * groups_per_server(lister) * sizeof(*lister->open));
}

static void close_kind(struct lister *lister, uint32_t process, enum explore_kind kind)
{
    if (process < lister->servers) {
        groups_of(lister, process)[kind] = GROUP_NONE;
    }
}

static void close_server(struct lister *lister, uint32_t process)
{
    close_kind(lister, process, EXPLORE_CRASH);
    close_kind(lister, process, EXPLORE_POWER);
    close_kind(lister, process, EXPLORE_TEAR);
    close_kind(lister, process, EXPLORE_EIO);
    for (uint32_t other = 0; process < lister->servers && other < lister->servers; other++) {
        *reset_group(lister, process, other) = GROUP_NONE;
    }
}

/* The group of a link belongs to the end with the lower number. */
static void close_link(struct lister *lister, uint32_t one, uint32_t other)
{
    uint32_t low = MIN(one, other);
    uint32_t high = MAX(one, other);

    if (low < lister->servers && high < lister->processes) {
        groups_of(lister, low)[EXPLORE_KINDS + high] = GROUP_NONE;
    }
}

/* While a process takes no input, its syncs complete without an event. */
static void close_suspended(struct lister *lister)
{
    for (uint32_t p = 0; p < lister->servers; p++) {
        struct sim_timing timing;

        sim_get_timing(lister->sim, p, &timing);
        if (timing.suspended && sim_is_up(lister->sim, p)) {
            close_server(lister, p);
        }
    }
}

/* A crash of the sender may discard data that is held back or, with a seed, still in flight. */
static void close_used(struct lister *lister)
{
    for (uint32_t i = 0; i < lister->processes * lister->processes; i++) {
        uint32_t from = i / lister->processes;
        uint32_t to = i % lister->processes;
        uint32_t uses = sim_link_uses(lister->sim, from, to);
        struct sim_link link;

        if (uses == lister->uses[i]) {
            continue;
        }
        lister->uses[i] = uses;
        sim_get_link(lister->sim, from, to, &link);
        close_link(lister, from, to);
        close_server(lister, to);
        if (lister->explore->options.seed != 0 || link.cut || link.stall) {
            close_server(lister, from);
        }
    }
}

static void begin_step(struct lister *lister, uint32_t process)
{
    if (lister->stepping != process) {
        lister->stepping = process;
        close_kind(lister, process, EXPLORE_PAUSE);
    }
}

/* Close the groups that anything since the last event has ended. */
static void close_before(struct lister *lister, const struct sim_event *event)
{
    bool in_step = is_among(event->at, EFFECTS);
    struct sim_counts counts;
    uint64_t hidden;

    sim_get_counts(lister->sim, &counts);
    hidden = counts.events - lister->steps - (in_step ? 1 : 0);
    if (hidden != lister->hidden || run_activity(lister->run) != lister->activity ||
        lister->instantaneous) {
        close_all(lister);
    }
    lister->hidden = hidden;
    lister->activity = run_activity(lister->run);
    close_suspended(lister);
    close_used(lister);
    close_server(lister, event->process);
    if (in_step) {
        begin_step(lister, event->process);
    }
}

static void close_after(struct lister *lister, const struct sim_event *event)
{
    close_server(lister, event->process);
    if (event->at == SIM_AT_APPEND || event->at == SIM_AT_REPLACE) {
        close_kind(lister, event->process, EXPLORE_FULL);
    }
    if (event->at == SIM_AT_SEND && event->port == 0) {
        close_link(lister, event->process, event->peer);
    }
}

/* ---- points ---- */

/* True if a power loss cannot tear any write of this process. */
static bool is_durable(const struct lister *lister, uint32_t process)
{
    struct file_view file;

    for (uint32_t i = 0; sim_file_at(lister->sim, process, i, &file); i++) {
        if (!sim_file_is_durable(lister->sim, process, i, true) ||
            sim_file_durable_bytes(lister->sim, process, i) != file.size) {
            return false;
        }
    }
    return true;
}

/* Add a point to `group`, or open that group with it. */
static void add_point(struct lister *lister, struct explore_fault fault, uint32_t *group)
{
    struct explore_points *points = lister->points;

    if (!has_kind(lister, fault.kind)) {
        return;
    }
    points->points++;
    if (*group != GROUP_NONE && !lister->explore->options.every_point) {
        points->equivalent++;
        return;
    }
    *group = *group == GROUP_NONE ? ++lister->groups : *group;
    fault.group = *group;
    if (!mem_reserve(&lister->explore->heap.mem, &points->faults, &points->room, points->count,
                     sizeof(fault))) {
        points->failed = true;
        sim_stop(lister->sim);
        return;
    }
    points->faults[points->count++] = fault;
}

/* `groups` is indexed by kind. Without unsynced data, `tear` is the same as `power`. */
static void add_crashes(struct lister *lister, struct explore_fault fault, bool durable,
                        uint32_t *groups)
{
    fault.kind = EXPLORE_CRASH;
    add_point(lister, fault, &groups[EXPLORE_CRASH]);
    fault.kind = EXPLORE_POWER;
    add_point(lister, fault, &groups[EXPLORE_POWER]);
    fault.kind = EXPLORE_TEAR;
    add_point(lister, fault,
              &groups[durable && has_kind(lister, EXPLORE_POWER) ? EXPLORE_POWER : EXPLORE_TEAR]);
}

static void add_inapplicable(struct lister *lister, enum explore_kind kind)
{
    lister->points->points += has_kind(lister, kind) ? 1 : 0;
    lister->points->inapplicable += has_kind(lister, kind) ? 1 : 0;
}

static void add_server(struct lister *lister, const struct explore_event *event, uint32_t server)
{
    struct explore_fault fault = {.event = *event, .server = server, .other = SIM_NONE};
    uint32_t *groups = groups_of(lister, server);
    bool up = sim_is_up(lister->sim, server);
    bool own_input = event->process == server && is_among(event->at, INPUTS);

    if (up) { /* messages that have arrived together with this one are still handled */
        bool steps_first = own_input && lister->receiving == server;

        add_crashes(lister, fault, !steps_first && is_durable(lister, server), groups);
    } else {
        add_inapplicable(lister, EXPLORE_CRASH);
        add_inapplicable(lister, EXPLORE_POWER);
        add_inapplicable(lister, EXPLORE_TEAR);
    }
    fault.kind = EXPLORE_FULL;
    add_point(lister, fault, &groups[EXPLORE_FULL]);
    fault.kind = EXPLORE_EIO;
    add_point(lister, fault, &groups[EXPLORE_EIO]);
    fault.kind = EXPLORE_PAUSE;
    if (!up || guest_set_has(&lister->paused, server)) {
        add_inapplicable(lister, EXPLORE_PAUSE);
    } else if (own_input) { /* `before` cannot hold back `synced`, so the pause follows inputs */
        struct explore_fault later = fault;
        uint32_t alone = GROUP_NONE;

        later.after = true;
        add_point(lister, later, &alone);
    } else {
        add_point(lister, fault, &groups[EXPLORE_PAUSE]);
    }
    fault.kind = EXPLORE_CUT;
    for (fault.other = server + 1; fault.other < lister->processes; fault.other++) {
        add_point(lister, fault, &groups[EXPLORE_KINDS + fault.other]);
    }
    fault.kind = EXPLORE_RESET;
    for (fault.other = server + 1; fault.other < lister->servers; fault.other++) {
        add_point(lister, fault, reset_group(lister, server, fault.other));
    }
}

/* No point lies between the last event of an instant and the next instant, so a crash also follows
 * that event. The checks see a trace event even if the crash comes before it. */
static void end_instant(struct lister *lister)
{
    uint32_t groups[EXPLORE_KINDS] = {GROUP_NONE};
    struct explore_fault fault = {.after = true, .other = SIM_NONE};

    if (lister->instant_count > 0 && lister->last_listed) {
        fault.event = lister->instant[lister->instant_count - 1];
        fault.server = fault.event.process;
        if (fault.server < lister->servers && fault.event.at != SIM_AT_TRACE) {
            add_crashes(lister, fault, lister->last_durable && fault.event.at != SIM_AT_APPEND,
                        groups);
        }
    }
    lister->instant_count = 0;
}

static void begin_instant(struct lister *lister, uint64_t now_us)
{
    end_instant(lister);
    close_all(lister);
    lister->instant_us = now_us;
    lister->stepping = SIM_NONE;
    lister->receiving = SIM_NONE;
    lister->instantaneous = false;
    for (uint32_t i = 0; i < lister->processes * lister->processes; i++) {
        struct sim_link link;

        sim_get_link(lister->sim, i / lister->processes, i % lister->processes, &link);
        lister->instantaneous = lister->instantaneous || link.delay_min_us == 0;
    }
}

/* ---- events ---- */

static uint32_t name_of(const struct guest *guest, const struct sim_event *event)
{
    for (uint32_t i = 0; event->at == SIM_AT_TRACE && i < guest->trace_event_count; i++) {
        if (guest->trace_events[i].kind == event->effect->id) {
            return i;
        }
    }
    for (uint32_t i = 0; event->record != NULL && i < guest->record_count; i++) {
        if (event->record->name != NULL &&
            strcmp(guest->records[i].name, event->record->name) == 0) {
            return i;
        }
    }
    return SIM_NONE;
}

/* Pings are left out: a fault at one of them is a fault between two requests. */
static void add_client(struct lister *lister, const struct explore_event *event,
                       const struct sim_event *seen)
{
    struct explore_fault fault = {.event = *event, .server = event->process, .other = SIM_NONE};

    if (!run_process_is_client(lister->run, event->process) || seen->record == NULL ||
        !seen->record->essential || event->peer == SIM_NONE) {
        return;
    }
    for (fault.kind = EXPLORE_BREAK; fault.kind <= EXPLORE_KILL; fault.kind++) {
        add_point(lister, fault, &(uint32_t){GROUP_NONE});
    }
}

static void list_event(struct lister *lister, const struct sim_event *seen)
{
    struct explore_event event = {.at_us = seen->now_us,
                                  .index = lister->index,
                                  .at = seen->at,
                                  .process = seen->process,
                                  .peer = seen->peer,
                                  .name = name_of(lister->explore->scenario->guest, seen),
                                  .nth = 1};

    if (event.at == SIM_AT_TRACE && event.name == SIM_NONE) {
        return; /* the guest has not declared it, so no line can wait for it */
    }
    for (uint32_t i = 0; i < lister->instant_count; i++) {
        const struct explore_event *earlier = &lister->instant[i];

        event.nth += earlier->at == event.at && earlier->process == event.process &&
                             earlier->peer == event.peer &&
                             (earlier->name == event.name || event.name == SIM_NONE)
                         ? 1
                         : 0;
    }
    if (!mem_reserve(&lister->explore->heap.mem, &lister->instant, &lister->instant_room,
                     lister->instant_count, sizeof(event))) {
        lister->points->failed = true;
        return;
    }
    lister->instant[lister->instant_count++] = event;
    lister->last_listed = event.index >= lister->from_index;
    lister->last_durable = is_durable(lister, event.process);
    lister->points->events += lister->last_listed ? 1 : 0;
    for (uint32_t server = 0; lister->last_listed && server < lister->servers; server++) {
        add_server(lister, &event, server);
    }
    if (lister->last_listed) {
        add_client(lister, &event, seen);
    }
}

static void see(struct lister *lister, const struct sim_event *event)
{
    if (event->now_us != lister->instant_us) {
        begin_instant(lister, event->now_us);
    }
    if (event->at == SIM_AT_RECEIVE && event->port == 0) {
        close_link(lister, event->process, event->peer);
    }
    if (is_among(event->at, POINTS)) {
        close_before(lister, event);
        list_event(lister, event);
    }
    close_after(lister, event);
    if (is_among(event->at, INPUTS)) {
        lister->receiving = event->process;
    } else if (is_among(event->at, LIFE)) {
        close_all(lister);
    } else if (event->at == SIM_AT_STEPPED) {
        begin_step(lister, event->process);
        lister->stepping = SIM_NONE;
        lister->receiving = SIM_NONE;
    }
}

static enum sim_verdict tap(void *context, struct sim *sim, const struct sim_event *event)
{
    struct lister *lister = context;

    (void)sim;
    if (event->now_us >= lister->from_us && event->now_us <= lister->until_us) {
        see(lister, event);
    }
    if (event->at == SIM_AT_PAUSE) {
        guest_set_add(&lister->paused, event->process);
    } else if (is_among(event->at, LIFE)) {
        lister->paused.bits[event->process / 64] &= ~(1ull << event->process % 64);
    }
    lister->steps += event->at == SIM_AT_STEPPED ? 1 : 0;
    lister->index += is_among(event->at, POINTS) ? 1 : 0;
    return SIM_GO;
}

/* ---- the run ---- */

static void mark(struct lister *lister)
{
    struct explore_points *points = lister->points;
    const struct explore_mark now = {sim_now(lister->sim), sim_fingerprint(lister->sim)};

    if (points->mark_count > 0 && points->marks[points->mark_count - 1].at_us == now.at_us) {
        points->mark_count--;
    }
    if (!mem_reserve(&lister->explore->heap.mem, &points->marks, &points->mark_room,
                     points->mark_count, sizeof(now))) {
        points->failed = true;
        return;
    }
    points->marks[points->mark_count++] = now;
}

static int compare_faults(const void *left, const void *right)
{
    const struct explore_fault *pair[2] = {left, right};
    uint64_t keys[2][6];

    for (uint32_t i = 0; i < 2; i++) {
        const uint64_t key[6] = {pair[i]->event.at_us,
                                 pair[i]->event.at,
                                 pair[i]->event.index * 2 + (pair[i]->after ? 1 : 0),
                                 pair[i]->server,
                                 pair[i]->kind,
                                 pair[i]->other};

        memcpy(keys[i], key, sizeof(key));
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(keys[0]); i++) {
        if (keys[0][i] != keys[1][i]) {
            return keys[0][i] < keys[1][i] ? -1 : 1;
        }
    }
    return 0;
}

static void watch(struct lister *lister)
{
    struct mem *mem = &lister->explore->heap.mem;
    struct explore_points *points = lister->points;
    uint64_t end_us = lister->until_us + lister->explore->longest_us + EXPLORE_SETTLE_US;
    size_t open_bytes;
    size_t bytes;

    lister->sim = guest_run_of(lister->run)->sim;
    lister->processes = run_process_count(lister->run);
    open_bytes = lister->servers * groups_per_server(lister) * sizeof(uint32_t);
    bytes = open_bytes + (size_t)lister->processes * lister->processes * sizeof(uint32_t);
    lister->open = mem_get_zero(mem, bytes);
    if (lister->open == NULL) {
        return;
    }
    lister->uses = lister->open + open_bytes / sizeof(uint32_t);
    points->failed = false;
    sim_add_tap(lister->sim, POINTS | LIFE | 1u << SIM_AT_STEPPED, tap, lister);
    while (!points->failed && sim_next(lister->sim, end_us)) {
        mark(lister);
    }
    end_instant(lister);
    mem_put(mem, lister->open, bytes);
    mem_put(mem, lister->instant, lister->instant_room * sizeof(*lister->instant));
}

void explore_list(struct explore *explore, const struct explore_fault *first, uint64_t until_us,
                  struct explore_points *points)
{
    const struct run_options options = {.seed = explore->options.seed};
    struct scenario *scenario = explore_parse(explore, first, first == NULL ? 0 : 1, true);
    struct lister lister = {
        .explore = explore,
        .points = points,
        .run = scenario == NULL || scenario->error_count > 0 ? NULL : run_make(scenario),
        .servers = explore->scenario->server_count,
        .from_us = first == NULL ? explore->options.from_us : first->event.at_us,
        .until_us = until_us,
        .from_index = first == NULL ? 0 : first->event.index + (first->after ? 1 : 0),
        .instant_us = UINT64_MAX,
    };
    struct run_report report;

    *points = (struct explore_points){.failed = true};
    if (lister.run != NULL && run_begin(lister.run, &options, &report)) {
        watch(&lister);
        run_close(lister.run);
    }
    if (points->count > 0) {
        qsort(points->faults, points->count, sizeof(*points->faults), compare_faults);
    }
    run_drop(lister.run);
    scenario_drop(scenario);
}

/* The runner watches only the types of event that its lines name, so a copy serves one type. */
uint32_t explore_batch_end(const struct explore_points *points, uint32_t from)
{
    const struct explore_event *event = &points->faults[from].event;
    uint32_t end = from + 1;

    while (end < points->count && points->faults[end].event.at_us == event->at_us &&
           points->faults[end].event.at == event->at) {
        end++;
    }
    return end;
}

uint64_t explore_fingerprint_at(const struct explore_points *points, uint64_t at_us)
{
    uint32_t low = 0;
    uint32_t high = points->mark_count;

    while (low < high) {
        uint32_t middle = low + (high - low) / 2;

        if (points->marks[middle].at_us <= at_us) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low == 0 ? 0 : points->marks[low - 1].fingerprint;
}

void explore_points_drop(struct explore *explore, struct explore_points *points)
{
    mem_put(&explore->heap.mem, points->faults, points->room * sizeof(*points->faults));
    mem_put(&explore->heap.mem, points->marks, points->mark_room * sizeof(*points->marks));
    *points = (struct explore_points){0};
}
