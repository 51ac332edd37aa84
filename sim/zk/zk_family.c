#include "sim/zk/zk_family.h"

/* ---- state ---- */

static bool allocate(struct zk_run *zk, size_t bytes, void **state)
{
    *state = bytes == 0 ? NULL : mem_get_zero(zk->run->mem, bytes);
    return bytes == 0 || *state != NULL;
}

static void subscribe(struct zk_families *families, uint32_t id, const struct zk_family *row)
{
    const uint64_t bit = UINT64_C(1) << id;

    ENSURE(row->after_trace[ZK_ANY_TRACE] == NULL);
    families->at[id].row = row;
    for (uint32_t kind = 0; kind < TRACE_COUNT; kind++) {
        families->on_trace[kind] |= row->on_trace[kind] != NULL ? bit : 0;
        families->after_trace[kind] |= row->after_trace[kind] != NULL ? bit : 0;
    }
    for (uint32_t at = 0; at < ZK_EVENT_KINDS; at++) {
        families->on_event[at] |= row->on_event[at] != NULL ? bit : 0;
        families->after_event[at] |= row->after_event[at] != NULL ? bit : 0;
        /* A hook that is never called would look like a check that holds. */
        ENSURE((families->on_event[at] | families->after_event[at]) == 0 ||
               (ZK_EVENT_MASK >> at & 1) != 0);
    }
}

bool zk_families_begin(struct zk_run *zk, const struct zk_family *const rows[ZK_FAMILIES])
{
    ENSURE(zk->client_count == 0);
    ENSURE(zk->session_count == 0);
    for (uint32_t id = 0; id < ZK_FAMILIES; id++) {
        struct zk_family_state *state = &zk->families.at[id];
        const struct zk_family *row = rows[id];

        if (row->applies != NULL && !row->applies(zk)) {
            continue;
        }
        subscribe(&zk->families, id, row);
        if (!allocate(zk, row->run_bytes, &state->run) ||
            !allocate(zk, zk->server_count * row->server_bytes, &state->servers) ||
            (row->begin != NULL && !row->begin(zk))) {
            return false;
        }
    }
    return true;
}

bool zk_families_reserve_client(struct zk_run *zk)
{
    for (uint32_t id = 0; id < ZK_FAMILIES; id++) {
        struct zk_family_state *state = &zk->families.at[id];

        if (state->row != NULL && state->row->client_bytes > 0 &&
            !zk_reserve(zk, &state->clients, &state->client_room, zk->client_count,
                        state->row->client_bytes)) {
            return false;
        }
    }
    return true;
}

bool zk_families_reserve_session(struct zk_run *zk)
{
    for (uint32_t id = 0; id < ZK_FAMILIES; id++) {
        struct zk_family_state *state = &zk->families.at[id];

        if (state->row != NULL && state->row->session_bytes > 0 &&
            !zk_reserve(zk, &state->sessions, &state->session_room, zk->session_count,
                        state->row->session_bytes)) {
            return false;
        }
    }
    return true;
}

/* ---- the frequent hooks ---- */

static const struct zk_family *first_row(const struct zk_run *zk, uint64_t families)
{
    return zk->families.at[__builtin_ctzll(families)].row;
}

void zk_families_on_trace(struct zk_run *zk, uint32_t kind, const struct sim_event *event)
{
    for (uint64_t left = zk->families.on_trace[kind]; left != 0; left &= left - 1) {
        first_row(zk, left)->on_trace[kind](zk, event->process, event->effect);
    }
}

void zk_families_after_trace(struct zk_run *zk, const struct sim_event *event)
{
    for (uint64_t left = zk->families.after_trace[event->effect->id]; left != 0; left &= left - 1) {
        first_row(zk, left)->after_trace[event->effect->id](zk, event->process, event->effect);
    }
}

void zk_families_on_event(struct zk_run *zk, const struct sim_event *event)
{
    for (uint64_t left = zk->families.on_event[event->at]; left != 0; left &= left - 1) {
        first_row(zk, left)->on_event[event->at](zk, event);
    }
}

void zk_families_after_event(struct zk_run *zk, const struct sim_event *event)
{
    for (uint64_t left = zk->families.after_event[event->at]; left != 0; left &= left - 1) {
        first_row(zk, left)->after_event[event->at](zk, event);
    }
}
