#include "sim/zk/setup/zk_trace.h"
#include "base/array.h"
#include "base/ensure.h"
#include "protocol/store/store_log.h"
#include "protocol/wire/wire_jute.h"
#include "sim/runner/builtin.h"
#include "sim/zk/checks/zk_checks.h"
#include "sim/zk/checks/zk_replay.h"
#include "sim/zk/facts/zk_facts.h"
#include "sim/zk/programs/zk_programs.h"
#include "sim/zk/report/zk_probes.h"
#include "sim/zk/report/zk_report.h"
#include "sim/zk/zk_tables.h"

bool zk_run_init(struct zk_run *zk)
{
    bytes_init(&zk->result_text, zk->run->mem);
    map_init(&zk->results, zk->run->mem, 0);
    zk_record_begin(zk);
    return zk_facts_begin(zk) && zk_checks_begin(zk);
}

/* A built-in server that has got a snapshot from Apache may be at the zxid EPOCH:0. */
static struct effect with_plain_zxids(const struct zk_run *zk, struct effect effect)
{
    const struct guest_trace_event *fields = &zk_trace_events[effect.id - 1];
    const char *const names[] = {fields->a, fields->b, fields->c};
    uint64_t *const values[] = {&effect.a, &effect.b, &effect.c};

    for (uint32_t i = 0; i < ARRAY_COUNT(names); i++) {
        if (names[i] != NULL && strcmp(names[i], "zxid") == 0) {
            *values[i] = (uint64_t)zk_ledger_plain(&zk->ledger, (int64_t)*values[i]);
        }
    }
    return effect;
}

void zk_trace(struct guest_run *run, const struct sim_event *event)
{
    struct zk_run *zk = run->state;
    uint32_t kind = event->effect->id;
    struct sim_event plain_event;
    struct effect plain;

    if (kind == SIM_TRACE_OUTPUT) {
        zk_programs_event(zk, event);
        return;
    }
    if (zk->programs.has_apache && zk_is_server(zk, event->process)) {
        plain = with_plain_zxids(zk, *event->effect);
        plain_event = *event;
        plain_event.effect = &plain;
        event = &plain_event;
    }
    zk->liar_speaks = guest_lies(run, event->process);
    if (run->telling) {
        zk_timeline_trace(zk, event);
    }
    if (zk->has_door) { /* may run for days, so its history is kept only on request */
        if (zk_facts_is_of_server(zk, event) && (!zk_facts_is_of_txn(kind) || zk->door_checks)) {
            zk_facts_trace(zk, event);
        }
        return;
    }
    run->reached[kind]++; /* the first probes are those of trace events */
    if (zk_facts_is_of_server(zk, event) && !zk_facts_is_of_txn(kind)) {
        zk_probe_server(zk, event);
        if (kind == TRACE_LOOKING && zk_flow_is_pressed(zk, event->process)) {
            zk_probe_milestone(zk, ZK_MILESTONE_PRESSED_ELECTION);
        }
    }
    zk_facts_trace(zk, event);
}

enum sim_verdict zk_tap(struct guest_run *run, const struct sim_event *event)
{
    struct zk_run *zk = run->state;

    zk->liar_speaks = guest_lies(run, event->process);
    if (event->at == SIM_AT_SEND && zk->twin != 0 && event->process + 1 == zk->server_count) {
        guest_misbehaved(run, event->process);
    }
    if (event->at != SIM_AT_ANSWER || !zk_replay_on_answer(zk, event)) {
        zk_facts_event(zk, event);
    }
    if (zk->programs.processes != NULL && sim_is_program(run->sim, event->process)) {
        if (event->at == SIM_AT_START) { /* the runner reports this check, not zk_fail */
            guest_check_meets(run, ZK_CHECK_PROGRAM_EXIT, true);
        }
        zk_programs_event(zk, event);
    }
    return SIM_GO;
}

void zk_fault(struct guest_run *run, uint32_t process, const char *fault)
{
    zk_facts_fault(run->state, process, fault);
    zk_probe_fault(run, process, fault);
}

void zk_finish(struct guest_run *run)
{
    struct zk_run *zk = run->state;

    /* zk_fail reports nothing after the ledger has run out of memory. A Byzantine node can also
     * cause that. */
    if (zk->ledger.failed && guest_set_count(&run->liars) == 0) {
        sim_fail(run->sim, "checks-incomplete",
                 span_text("the checks ran out of memory, so a part of this run was not checked"));
    }
    zk_replay_end(zk);
    zk_record_end(zk);
    zk->liar_speaks = false;
    zk_facts_finish(zk);
    zk_probe_end(zk);
}

/* ---- which operation is an event about? ---- */

static bool field_of(const struct sim_record *record, const char *name, int64_t *value)
{
    for (uint32_t i = 0; i < record->field_count; i++) {
        if (strcmp(record->fields[i].name, name) == 0) {
            *value = record->fields[i].value;
            return true;
        }
    }
    return false;
}

static bool record_about(const struct sim_event *event, const struct zk_ask *op, uint32_t client)
{
    const struct sim_record *record = event->record;
    int64_t session;
    int64_t value;

    if (event->port == ZK_PORT_CLIENT) {
        return (event->process == client || event->peer == client) &&
               field_of(record, "xid", &value) && op->xid != 0 && value == op->xid;
    }
    if (field_of(record, "session", &session)) {
        return field_of(record, "cxid", &value) && op->xid != 0 && session == op->session &&
               value == op->xid;
    }
    return op->zxid != 0 && field_of(record, "zxid", &value) && value == op->zxid &&
           (strcmp(record->name, "ACK") == 0 || strcmp(record->name, "COMMIT") == 0);
}

/* Is the transaction of the operation among the log records of this append? */
static bool append_about(const struct effect *effect, const struct zk_ask *op)
{
    struct span rest = effect->bytes;
    struct txn_header header;

    if (effect->a == 0 && rest.len >= LOG_HEADER_BYTES) {
        rest = span_make(rest.at + LOG_HEADER_BYTES, rest.len - LOG_HEADER_BYTES);
    }
    while (rest.len >= LOG_RECORD_BYTES) {
        size_t len = peek_u32(rest.at + 8);

        if (len > rest.len - LOG_RECORD_BYTES) {
            return false;
        }
        if (txn_decode_header(span_make(rest.at + 12, len), &header) == ERR_OK &&
            header.client_id == op->session && header.cxid == op->xid) {
            return true;
        }
        rest = span_make(rest.at + len + LOG_RECORD_BYTES, rest.len - len - LOG_RECORD_BYTES);
    }
    return false;
}

static bool trace_about(const struct zk_run *zk, const struct sim_event *event,
                        const struct zk_ask *op, uint64_t tag)
{
    const struct effect *effect = event->effect;
    int64_t zxid = (int64_t)effect->a;
    const struct zk_server *server =
        zk_is_server(zk, event->process) ? &zk->servers[event->process] : NULL;

    switch (effect->id) {
    case TRACE_PROPOSE:
    case TRACE_COMMIT:
    case TRACE_APPLY:
        return op->zxid != 0 && zxid == op->zxid;
    case TRACE_LOGGED:
        return server != NULL && op->zxid > server->durable_before && op->zxid <= zxid;
    case TRACE_ACK:
        return server != NULL && op->zxid > server->acked_before && op->zxid <= zxid;
    case TRACE_INVOKE:
    case TRACE_SENT:
    case TRACE_OK:
    case TRACE_FAIL:
    case TRACE_UNKNOWN:
        return effect->a == tag;
    default:
        return false;
    }
}

bool zk_about(struct guest_run *run, const struct sim_event *event, const struct guest_op *op)
{
    struct zk_run *zk = run->state;
    const struct zk_ask *known = zk_op_of(zk, op->tag);

    if (known == NULL) {
        return false;
    }
    if (event->record != NULL) {
        return record_about(event, known, op->process);
    }
    if (event->at == SIM_AT_APPEND) {
        return known->xid != 0 && append_about(event->effect, known);
    }
    return event->at == SIM_AT_TRACE && trace_about(zk, event, known, op->tag);
}
