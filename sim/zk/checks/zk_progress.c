/* zk_progress.c - tells `within TIME of progress` when a server catches up. It judges no check.
 *
 * A synchronisation that starts again has lost its progress. Its bytes count only beyond the
 * longest earlier attempt, so a server that retries for ever misses the deadline. */
#include "sim/runner/builtin.h"
#include "sim/world/faults.h"
#include "sim/zk/checks/zk_checks.h"

struct progress_server {
    uint64_t first_byte; /* of its present synchronisation, on the link from its leader */
    uint64_t most_bytes; /* of one attempt, since it last served */
};

static struct progress_server *progress_server_of(const struct zk_run *zk, uint32_t process)
{
    return zk_server_state(zk, ZK_FAMILY_PROGRESS, process);
}

static void on_sync_choice(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const uint32_t learner = zk_process(zk, (int64_t)effect->a);

    if (learner != SIM_NONE) {
        progress_server_of(zk, learner)->first_byte =
            sim_get_narrowed(zk->run->sim, process, learner).bytes;
    }
}

static void on_serving(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    (void)effect;
    progress_server_of(zk, process)->most_bytes = 0;
}

static void follow_transfer(struct zk_run *zk, uint32_t process)
{
    const struct zk_server *server = &zk->servers[process];
    struct progress_server *state = progress_server_of(zk, process);
    struct sim_narrowed link;

    if (!server->synced || server->serving) {
        return;
    }
    link = sim_get_narrowed(zk->run->sim, server->synced_by, process);
    if (link.bytes > state->first_byte + state->most_bytes) {
        state->most_bytes = link.bytes - state->first_byte;
        guest_progress(zk->run, 0, link.busy_us);
    }
}

/* A snapshot is a single record, so the pings of the ensemble set the pace of looking at it. */
static void on_peer_send(struct zk_run *zk, const struct sim_event *event)
{
    (void)event;
    if (!guest_awaits_progress(zk->run)) {
        return;
    }
    for (uint32_t p = 0; p < zk->server_count; p++) {
        follow_transfer(zk, p);
    }
}

static void on_apply(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_txn *txn;

    if (!zk->servers[process].serving || !guest_awaits_progress(zk->run)) {
        return;
    }
    txn = zk_ledger_find(&zk->ledger, (int64_t)effect->a);
    if (txn != NULL && txn->committed) {
        guest_progress(zk->run, txn->committed_us, sim_now(zk->run->sim));
    }
}

const struct zk_family zk_progress_family = {
    .server_bytes = sizeof(struct progress_server),
    .on_peer_send = on_peer_send,
    .on_trace = {[TRACE_APPLY] = on_apply,
                 [TRACE_SYNC_CHOICE] = on_sync_choice,
                 [TRACE_SERVING] = on_serving},
};
