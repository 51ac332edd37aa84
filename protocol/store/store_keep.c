#include "protocol/store/store_keep.h"

#include "base/hash.h"
#include "base/minmax.h"
#include "protocol/store/store_state.h"

/* ---- lineage ---- */

void store_print_lineage(struct store *store, struct fx *fx, bool leading, struct text *text)
{
    struct store_keep *keep = &store->keep;
    struct lineage_epoch own = {.epoch = store->accepted_epoch,
                                .id = hash_u64((uint64_t)store->accepted_epoch, keep->seed),
                                .last_zxid = store->durable_zxid};
    struct lineage sent;

    if (leading && lineage_add(&keep->lineage, own)) {
        store_mark_note(store, fx);
    }
    /* Followers can commit a transaction before this server has synced it. */
    sent = keep->lineage;
    lineage_extend(&sent, store->accepted_epoch, history_last_zxid(store->history));
    lineage_cut(&sent, history_last_zxid(store->history));
    lineage_print(&sent, text);
}

bool store_offer_lineage(struct store *store, struct span data)
{
    struct store_keep *keep = &store->keep;

    keep->offered_epoch = lineage_parse(data, &keep->offered) ? store->accepted_epoch : -1;
    return !keep->standalone && !lineage_conflicts(&keep->lineage, &keep->offered);
}

bool store_keep_is_offered(const struct store *store)
{
    return store->keep.offered_epoch >= 0 && store->keep.offered_epoch == store->accepted_epoch;
}

void store_adopt_lineage(struct store *store, struct fx *fx)
{
    if (store_keep_is_offered(store)) {
        store->keep.lineage = store->keep.offered;
        store_mark_note(store, fx);
    }
}

/* ---- what is committed ---- */

int64_t store_keep_last_zxid(const struct store *store)
{
    return store->trusted ? store->appended_zxid : store->mark.zxid;
}

/* The last zxid up to `last` that is known to be committed; -1: not known. */
static int64_t keep_committed(const struct store *store, int64_t last)
{
    if (!store->config.ensemble || zxid_epoch(last) == 0) {
        return last; /* a standalone server commits everything that it has synced */
    }
    return MIN(store->committed_known, last);
}

/* The last zxid that a new tree must contain. */
static int64_t keep_needed(const struct store *store, int64_t last)
{
    int64_t committed = keep_committed(store, last);

    return committed >= 0 ? committed : last >= 0 ? last : INT64_MAX;
}

bool store_keep_forbids(struct store *store, int64_t zxid)
{
    bool forbids = zxid < keep_committed(store, store_keep_last_zxid(store));

    store->keep.refused = store->keep.refused || forbids;
    return forbids;
}

int64_t store_get_presumed_zxid(const struct store *store, int64_t zxid)
{
    int64_t committed = keep_committed(store, store->appended_zxid);
    bool suspect = !store->trusted || store->keep.standalone || store->keep.refused ||
                   store_keep_is_offered(store) || zxid < committed;

    return suspect ? -1 : committed;
}

/* ---- proofs ---- */

/* The last transaction up to `zxid` that may have changed lasting data. Histories usually end with
 * a closeSession, which leaves no znode to prove it. */
static int64_t keep_skip_sessions(const struct history *history, int64_t zxid)
{
    const struct history_txn *txn;

    while ((txn = history_find(history, zxid)) != NULL &&
           (txn->type == OP_CREATE_SESSION || txn->type == OP_CLOSE_SESSION ||
            txn->type == OP_ERROR)) {
        uint64_t sequence = history_after(history, zxid) - 1;
        const struct history_txn *before = sequence > 0 ? history_at(history, sequence - 1) : NULL;

        zxid = before != NULL ? before->zxid : history->base_zxid;
    }
    return zxid;
}

void store_keep_remember(struct store *store, bool complete)
{
    int64_t needed = keep_needed(store, complete ? store->appended_zxid : store->mark.zxid);

    descent_take(&store->keep.descent, *store->tree,
                 complete ? keep_skip_sessions(store->history, needed) : needed);
    if (complete) {
        descent_take_history(&store->keep.descent, store->history);
    }
}

static bool keep_is_proven(struct store *store, int64_t zxid, int64_t needed)
{
    struct store_keep *keep = &store->keep;
    /* Zxids of a standalone server continue the last epoch of its ensemble, without its leader. */
    bool same_epoch = store->config.ensemble && !keep->standalone &&
                      zxid_epoch(keep->descent.needed_zxid) == store->accepted_epoch;

    if (zxid < needed || keep->refused) {
        return false;
    }
    if (store_keep_is_offered(store) && lineage_common(&keep->lineage, &keep->offered) >= needed) {
        return true;
    }
    if (store_keep_is_offered(store) && lineage_conflicts(&keep->lineage, &keep->offered)) {
        return false; /* two different histories can still end with equal trees */
    }
    return keep->descent.needed_zxid == 0 ||
           descent_is_proven(&keep->descent, *store->tree, same_epoch);
}

bool store_keep_is_needed(struct store *store, int64_t zxid)
{
    int64_t needed = keep_needed(store, store_keep_last_zxid(store));
    bool has_files = store_file_down(store, FILE_LOG, INT64_MAX) != NULL ||
                     store_file_down(store, FILE_SNAPSHOT, INT64_MAX) != NULL;
    bool proven = needed == 0 || !has_files || keep_is_proven(store, zxid, needed);

    descent_clear(&store->keep.descent);
    return !proven;
}
