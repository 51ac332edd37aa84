/* zk_check_infer.c - infers the transactions of a history without a log from the clients'
 * responses.
 *
 * An acknowledged write has its zxid in the reply. A write with unknown outcome is inferred if a
 * read shows its data with a zxid that belongs to no other write. Otherwise the state of everything
 * that it may have changed is unknown ("doubtful") from then on. The same applies to ephemerals
 * whose session may have expired. */
#include "base/hash.h"
#include "base/minmax.h"
#include "sim/zk/oracle/zk_check_in.h"

/* The transaction of a write that was applied or rejected at `zxid`. */
static void add(struct zk_check *check, const struct check_operation *operation, int64_t zxid)
{
    const struct zk_call *call = &operation->call;
    const struct zk_found *found = check_is_settled(operation) ? operation->found : NULL;
    struct zk_part *parts = check_get(check, call->part_count * sizeof(*parts) + 1);

    if (parts == NULL || !check_reserve(check, &check->txns, &check->txn_room, check->txn_count,
                                        sizeof(*check->txns))) {
        return;
    }
    for (uint32_t i = 0; i < call->part_count; i++) {
        parts[i] = call->parts[i];
        if (found != NULL && found[i].code != ZK_OK) {
            parts[i].op = OP_ERROR;
            parts[i].version = found[i].code;
        } else if (found != NULL && found[i].path.len > 0) {
            parts[i].path = found[i].path;
            parts[i].place = found[i].place;
            parts[i].flags = parts[i].flags == MODE_EPHEMERAL_SEQUENTIAL    ? MODE_EPHEMERAL
                             : parts[i].flags == MODE_PERSISTENT_SEQUENTIAL ? MODE_PERSISTENT
                                                                            : parts[i].flags;
        }
    }
    check->txns[check->txn_count++] = (struct zk_commit){
        .moment = {.zxid = zxid, .time_ms = -1, .session = call->session},
        .line = call->line,
        .cxid = call->xid,
        .op = call->op,
        .bare = true,
        .part_count = call->part_count,
        .parts = parts,
    };
}

/* ---- writes with unknown outcome ---- */

static uint64_t data_key(const struct check_operation *operation, uint64_t data)
{
    return hash_u64(operation->call.parts->place, data);
}

/* Is the transaction known already? The known ones are sorted. */
static bool is_known(const struct zk_check *check, uint32_t count, int64_t zxid)
{
    uint32_t low = 0;

    while (low < count) {
        uint32_t middle = low + (count - low) / 2;

        if (check->txns[middle].moment.zxid == zxid) {
            return true;
        }
        if (check->txns[middle].moment.zxid < zxid) {
            low = middle + 1;
        } else {
            count = middle;
        }
    }
    return false;
}

/* Collect writes with unknown outcome, by path and data, to find reads that show them. If two are
 * equal, a read cannot tell them apart. */
static bool collect_lost(struct zk_check *check, struct map *lost)
{
    bool any = false;

    for (uint32_t i = 0; i < check->entry_count; i++) {
        struct check_operation *operation = check->entries[i].operation;
        struct check_operation *twin;
        uint64_t key;

        if (operation == NULL || check_is_settled(operation) || operation->call.part_count != 1 ||
            (operation->call.op != OP_SET_DATA && operation->call.op != OP_CREATE)) {
            continue;
        }
        any = true;
        key = data_key(operation, operation->call.parts->data);
        twin = map_find(lost, key);
        if (twin != NULL) {
            twin->has_twin = true;
        } else if (map_put(lost, key, operation) != ERR_OK) {
            check->failed = true;
        }
    }
    return any;
}

static void find_lost(struct zk_check *check)
{
    uint32_t known = check->txn_count;
    struct map lost;

    map_init(&lost, &check->bump.mem, 0);
    if (!collect_lost(check, &lost)) {
        return;
    }
    for (uint32_t i = 0; i < check->entry_count && !check->failed; i++) {
        const struct check_operation *operation = check->entries[i].operation;
        const struct zk_found *found = operation == NULL ? NULL : operation->found;
        struct check_operation *shown;

        if (found == NULL || operation->call.op != OP_GET_DATA || found->stat == NULL ||
            is_known(check, known, found->stat->mzxid)) {
            continue;
        }
        shown = map_take(&lost, data_key(operation, found->data));
        if (shown != NULL && !shown->has_twin) {
            add(check, shown, found->stat->mzxid);
            shown->zxid = found->stat->mzxid; /* it did happen */
        }
    }
}

/* ---- znodes with unknown state ---- */

static bool is_ephemeral(const struct zk_part *part)
{
    return part->op == OP_CREATE &&
           (part->flags == MODE_EPHEMERAL || part->flags == MODE_EPHEMERAL_SEQUENTIAL);
}

static void doubt(struct zk_check *check, const struct check_operation *operation)
{
    const struct zk_call *call = &operation->call;
    int64_t known = order_known(&check->told, operation->invoke_us, INT64_MAX);

    if (!check_is_settled(operation) && operation->zxid <= 0) {
        check->unsettled++;
        for (uint32_t i = 0; i < call->part_count; i++) {
            zk_places_mark_unknown(&check->oracle.model.places, call->parts[i].place,
                                   known < 0 ? 0 : known + 1);
        }
        return;
    }
    for (uint32_t i = 0; i < call->part_count && operation->found != NULL; i++) {
        const struct check_session *session = check_session_of(check, call->session);

        if (is_ephemeral(&call->parts[i]) && operation->found[i].code == ZK_OK && session != NULL &&
            !session->ends) {
            zk_places_mark_unknown(&check->oracle.model.places, operation->found[i].place,
                                   session->last + 1);
        }
    }
}

void check_infer(struct zk_check *check)
{
    for (uint32_t i = 0; i < check->entry_count && !check->failed; i++) {
        const struct check_operation *operation = check->entries[i].operation;
        struct check_session *session =
            operation == NULL ? NULL : check_session_of(check, operation->call.session);

        if (session == NULL || !check_is_settled(operation) || operation->zxid <= 0) {
            continue;
        }
        session->last = MAX(operation->zxid, session->last);
        session->ends =
            session->ends || (operation->call.op == OP_CLOSE_SESSION && operation->code == ZK_OK);
        if (zk_oracle_is_write(operation->call.op) && zk_oracle_is_judged(operation->code) &&
            operation->found != NULL) {
            add(check, operation, operation->zxid);
        }
    }
    check_sort_txns(check);
    find_lost(check);
    for (uint32_t i = 0; i < check->entry_count && !check->failed; i++) {
        const struct check_operation *operation = check->entries[i].operation;

        if (operation != NULL && zk_oracle_is_write(operation->call.op)) {
            doubt(check, operation);
        }
    }
}
