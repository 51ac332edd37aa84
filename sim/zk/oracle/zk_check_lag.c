/* zk_check_lag.c - recognises the syncs that an Apache leader answers too early.
 *
 * A follower queues a sync behind the commits that it has received. The leader treats a sync of its
 * own client as a read, which may overtake commits that a follower has already acknowledged to
 * another client. A history does not name the leader, so the first server of an epoch whose sync
 * lags is taken for it.
 *
 * Source: Apache CommitProcessor.needCommit, and LeaderZooKeeperServer.setupRequestProcessors,
 * which turns matchSyncs off. */
#include "base/minmax.h"
#include "protocol/store/history.h"
#include "sim/zk/oracle/zk_check_in.h"

/* The zxids in the responses of the server to which the client is connected. */
static struct order *shown_by_server(struct zk_check *check, uint32_t client)
{
    uint64_t server = check->clients[client].server;
    struct order *shown = map_find(&check->servers, server);

    if (shown != NULL) {
        return shown;
    }
    shown = check_get(check, sizeof(*shown));
    if (shown == NULL || map_put(&check->servers, server, shown) != ERR_OK) {
        check->failed = true;
        return NULL;
    }
    order_init(shown, &check->bump.mem);
    return shown;
}

/* Take the server for the leader in the epoch of `zxid`. False: that is another server. */
static bool claim_epoch(struct zk_check *check, int64_t zxid, struct order *server)
{
    uint64_t epoch = (uint64_t)zxid_epoch(zxid);
    const struct order *leader = map_find(&check->leaders, epoch);

    if (leader == NULL && map_put(&check->leaders, epoch, server) != ERR_OK) {
        check->failed = true;
    }
    return leader == NULL || leader == server;
}

void check_allow_lag(struct zk_check *check, struct check_operation *operation, uint64_t return_us)
{
    struct order *shown = shown_by_server(check, operation->client);
    struct zk_call *call = &operation->call;

    if (shown == NULL || !order_tell(shown, return_us, operation->zxid)) {
        check->failed = true;
        return;
    }
    if (call->op == OP_SYNC && operation->code == ZK_OK && operation->zxid < call->floor &&
        claim_epoch(check, operation->zxid, shown)) {
        int64_t applied = order_known(shown, operation->invoke_us, INT64_MAX);

        if (applied < call->floor) {
            call->floor = MAX(applied, 0);
        }
    }
}
