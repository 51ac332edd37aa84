/* zk_inspections.c - chooses the moments at which servers are inspected.
 *
 * Most damage lasts only until a role ends or a connection is closed, so the servers also take
 * turns during the run. The larger a server's state, the longer the pause after its inspection.
 * Lost memory stays lost, so the costly search for it waits for a crash or the end of the run. */
#include "sim/zk/checks/zk_inspections.h"
#include "base/strings.h"
#include "protocol/connections/connection.h"
#include "sim/world/faults.h"
#include "sim/world/holdings.h"
#include "sim/world/outside.h"

#include <inttypes.h>

#define INSPECT_PAUSE_EVENTS    16u
#define INSPECT_BYTES_PER_EVENT 16384u /* each adds one event to the pause */

enum inspection_scope {
    INSPECT_AT_REST = 1, /* otherwise the effects of its last step may be under way */
    INSPECT_DATA = 2,
    INSPECT_MEMORY = 4
};

struct inspection_turns {
    uint64_t responses, traces; /* until the next inspection */
    uint32_t next;
};

struct inspection_disk {
    uint64_t loaded_us; /* earlier errors were those of missing files; 0: not loaded, or failed */
    bool has_failed;
};

const struct server *zk_inspect_find_server(const struct zk_run *zk, uint32_t process)
{
    const struct server *server;

    if (!zk_is_server(zk, process) || zk->has_door || zk->programs.has_server ||
        zk_has_faulty_server(zk) || sim_is_outside(zk->run->sim)) {
        return NULL;
    }
    server = sim_self(zk->run->sim, process);
    /* A step without memory has stopped halfway. */
    return server != NULL && server->booted && server->mem->refused == 0 ? server : NULL;
}

bool zk_inspect_begin(struct zk_run *zk, uint32_t process, enum zk_check check,
                      struct zk_inspection *inspection)
{
    *inspection = (struct zk_inspection){.zk = zk,
                                         .process = process,
                                         .server = zk_inspect_find_server(zk, process),
                                         .check = check};
    return inspection->server != NULL && guest_set_count(&zk->run->liars) == 0;
}

void zk_inspect_count(const struct zk_inspection *inspection, const char *what, uint64_t found,
                      uint64_t wanted)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (found != wanted) {
        zk_text_begin(inspection->zk, &text, buffer, inspection->process);
        text_format(&text, " has %" PRIu64 " %s, but should have %" PRIu64, found, what, wanted);
        zk_fail(inspection->zk, inspection->check, &text);
    }
}

void zk_inspect_require(const struct zk_inspection *inspection, bool holds, const char *what)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (!holds) {
        zk_text_begin(inspection->zk, &text, buffer, inspection->process);
        text_format(&text, " %s", what);
        zk_fail(inspection->zk, inspection->check, &text);
    }
}

static void note_intact(void *context, const struct sim_socket *socket)
{
    struct sim_socket *wanted = context;

    wanted->is_intact = socket->number == wanted->number ? socket->is_intact : wanted->is_intact;
}

bool zk_inspect_is_intact(const struct zk_inspection *inspection, uint32_t conn)
{
    struct sim_socket wanted = {.number = conn};

    sim_visit_conns(inspection->zk->run->sim, inspection->process, note_intact, &wanted);
    return wanted.is_intact;
}

bool zk_inspect_contains(struct span text, const char *part)
{
    for (size_t i = 0; i < text.len; i++) {
        if (span_has_prefix(span_make(text.at + i, text.len - i), part)) {
            return true;
        }
    }
    return false;
}

static struct inspection_disk *disk_of(const struct zk_run *zk, uint32_t process)
{
    return zk_server_state(zk, ZK_FAMILY_INSPECTIONS, process);
}

static void on_start(struct zk_run *zk, const struct sim_event *event)
{
    if (zk_is_server(zk, event->process)) {
        *disk_of(zk, event->process) = (struct inspection_disk){0};
    }
}

static void on_recovered(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct inspection_disk *disk = disk_of(zk, process);

    (void)effect;
    if (disk->loaded_us == 0 && !disk->has_failed) {
        disk->loaded_us = sim_now(zk->run->sim) + 1;
    }
}

static void on_disk_error(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    (void)effect;
    if (zk_is_server(zk, process)) {
        *disk_of(zk, process) = (struct inspection_disk){.has_failed = true};
    }
}

/* Effects wait behind a barrier, and are discarded if its write fails. */
static bool has_all_effects(const struct zk_run *zk, uint32_t process)
{
    return sim_waiting_effect(zk->run->sim, process, 0) == NULL &&
           !sim_has_unreported_error(zk->run->sim, process) &&
           sim_disk_error_us(zk->run->sim, process) < disk_of(zk, process)->loaded_us;
}

/* Returns the pause that should follow, in events. */
static uint64_t inspect_server(struct zk_run *zk, uint32_t process, uint32_t scope)
{
    struct zk_inspection inspection = {
        .zk = zk, .process = process, .server = zk_inspect_find_server(zk, process)};

    if (inspection.server == NULL || !zk_may_fail(zk, ZK_CHECK_LEAKS)) {
        return 0;
    }
    inspection.is_complete = (scope & INSPECT_AT_REST) != 0 && has_all_effects(zk, process);
    inspection.check = ZK_CHECK_LEAKS;
    zk_meets(zk, inspection.check, true);
    zk_leaks_inspect(&inspection);
    if ((scope & INSPECT_MEMORY) != 0) {
        zk_leaks_inspect_memory(&inspection);
    }
    inspection.check = ZK_CHECK_WAKEUPS;
    zk_meets(zk, inspection.check, true);
    zk_wakeups_inspect(&inspection);
    inspection.check = ZK_CHECK_NOTIFICATIONS;
    zk_notifications_inspect(&inspection);
    zk_elections_inspect(&inspection);
    inspection.check = ZK_CHECK_STRUCTURES;
    zk_meets(zk, inspection.check, true);
    zk_structures_inspect(&inspection);
    if ((scope & INSPECT_DATA) == 0) {
        return INSPECT_PAUSE_EVENTS + inspection.server->connections->table.count;
    }
    zk_structures_inspect_data(&inspection);
    inspection.check = ZK_CHECK_METRICS;
    zk_metrics_inspect(&inspection);
    return INSPECT_PAUSE_EVENTS + inspection.server->mem->used_bytes / INSPECT_BYTES_PER_EVENT;
}

/* A client takes a step, so no server does. */
static void on_response(struct zk_run *zk, const struct zk_response *response)
{
    struct inspection_turns *turns = zk_run_state(zk, ZK_FAMILY_INSPECTIONS);

    (void)response;
    if (turns->responses > 0) {
        turns->responses--;
        return;
    }
    turns->responses = inspect_server(zk, turns->next, INSPECT_AT_REST | INSPECT_DATA);
    turns->next = (turns->next + 1) % zk->server_count;
}

/* One step can have thousands of these events. */
static void after_frequent(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct inspection_turns *turns = zk_run_state(zk, ZK_FAMILY_INSPECTIONS);

    (void)effect;
    turns->traces = turns->traces > 0 ? turns->traces - 1 : inspect_server(zk, process, 0);
}

static void after_change(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    (void)effect;
    (void)inspect_server(zk, process, 0);
}

/* Its voters may still be looking, and clients get no responses then. */
static void after_elected(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const uint32_t other = (process + 1) % zk->server_count;

    after_change(zk, process, effect);
    if (other != process && zk->servers[other].role == ROLE_LOOKING) {
        (void)inspect_server(zk, other, INSPECT_AT_REST);
    }
}

static void on_down(struct zk_run *zk, const struct sim_event *event)
{
    if (event->at != SIM_AT_HALT) { /* that can end a step at any point */
        (void)inspect_server(zk, event->process, INSPECT_DATA | INSPECT_MEMORY);
    }
}

static void finish(struct zk_run *zk)
{
    for (uint32_t p = 0; p < zk->server_count; p++) {
        (void)inspect_server(zk, p, INSPECT_AT_REST | INSPECT_DATA | INSPECT_MEMORY);
    }
}

const struct zk_family zk_inspections_family = {
    .checks = ZK_CHECK_BIT(LEAKS) | ZK_CHECK_BIT(STRUCTURES) | ZK_CHECK_BIT(WAKEUPS),
    .run_bytes = sizeof(struct inspection_turns),
    .server_bytes = sizeof(struct inspection_disk),
    .on_start = on_start,
    .on_trace = {[TRACE_RECOVERED] = on_recovered, [TRACE_DISK_ERROR] = on_disk_error},
    .on_response = {[ZK_RESPONSE_KEPT] = on_response},
    .finish = finish,
    .after_trace = {[TRACE_ELECTED] = after_elected,
                    [TRACE_SYNC_CHOICE] = after_change,
                    [TRACE_SERVING] = after_change,
                    [TRACE_RETIRED] = after_change,
                    [TRACE_WAITS] = after_frequent,
                    [TRACE_DISCONNECTS] = after_frequent},
    .on_down = on_down,
};
