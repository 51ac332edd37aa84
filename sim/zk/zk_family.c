#include "sim/zk/zk_family.h"

static bool allocate(struct zk_run *zk, size_t bytes, void **state)
{
    *state = bytes == 0 ? NULL : mem_get_zero(zk->run->mem, bytes);
    return bytes == 0 || *state != NULL;
}

static void subscribe(struct zk_families *families, uint32_t id, const struct zk_family *row)
{
    ENSURE(row->after_trace[ZK_ANY_TRACE] == NULL); /* it would never be called */
    families->at[id].row = row;
#define ONE(name) families->with.name |= (uint64_t)(row->name != NULL) << id;
#define ARRAY(name, count)                   \
    for (uint32_t i = 0; i < (count); i++) { \
        ONE(name[i])                         \
    }
    ZK_HOOK_MAP(ONE, ARRAY)
#undef ONE
#undef ARRAY
}

bool zk_families_begin(struct zk_run *zk, const struct zk_family *const rows[ZK_FAMILIES])
{
    ENSURE(zk->client_count == 0);
    ENSURE(zk->session_count == 0);
    zk->families = mem_get_zero(zk->run->mem, sizeof(*zk->families));
    if (zk->families == NULL) {
        return false;
    }
    for (uint32_t id = 0; id < ZK_FAMILIES; id++) {
        struct zk_family_state *state = &zk->families->at[id];
        const struct zk_family *row = rows[id];

        if (row->applies != NULL && !row->applies(zk)) {
            continue;
        }
        subscribe(zk->families, id, row);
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
        struct zk_family_state *state = &zk->families->at[id];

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
        struct zk_family_state *state = &zk->families->at[id];

        if (state->row != NULL && state->row->session_bytes > 0 &&
            !zk_reserve(zk, &state->sessions, &state->session_room, zk->session_count,
                        state->row->session_bytes)) {
            return false;
        }
    }
    return true;
}
