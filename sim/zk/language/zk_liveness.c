#include "sim/zk/language/zk_liveness.h"

#include "base/minmax.h"
#include "base/strings.h"
#include "protocol/config/members_record.h"
#include "protocol/store/store.h"
#include "sim/runner/builtin.h"
#include "sim/zk/checks/zk_checks.h"
#include "sim/zk/facts/zk_facts.h"

enum left {
    LEFT_NOTHING,
    LEFT_PARTS,
    LEFT_EMPTY
};

const struct guest_param zk_expendable_params[4] = {
    {.name = "WHO", .kind = GUEST_ROLE},
    {.name = "after",
     .kind = GUEST_TIME,
     .flags = GUEST_KEYED,
     .help = "the condition is false before this time"},
    {.name = "before",
     .kind = GUEST_TIME,
     .flags = GUEST_KEYED,
     .help = "the condition is false from this time on"},
    {.name = "left",
     .kind = GUEST_CHOICE,
     .flags = GUEST_KEYED,
     .words = "nothing|parts|empty",
     .help = "what remains of the disk: `nothing` for an empty disk or an old copy, `parts` for a "
             "mix of current and old files, `empty` for an empty disk only"}};
const struct guest_param zk_available_params[1] = {{.name = "WHO", .kind = GUEST_ROLE}};

/* ---- is a disk expendable? ---- */

/* Has it joined an epoch? Until then, currentEpoch is missing or begins with a zero. */
static bool is_synchronised(const struct zk_run *zk, uint32_t process)
{
    struct file_view file;

    for (uint32_t i = 0; sim_file_at(zk->run->sim, process, i, &file); i++) {
        if (file.dir == DIR_DATA && span_is(file.name, "currentEpoch")) {
            return zk->servers[process].current_durable > 0 && !span_has_prefix(file.bytes, "0");
        }
    }
    return false;
}

/* A built-in server may be wiped at any time, if no other voter is empty or has lost data. Apache's
 * would vote at once. */
static bool is_only_loss(const struct zk_run *zk, const struct guest_set *who, uint32_t process)
{
    if (sim_is_program(zk->run->sim, process) || zk_has_quorum(zk, UINT64_C(1) << process)) {
        return false;
    }
    for (uint32_t p = 0; p < zk->server_count; p++) {
        /* A removed server still counts for those that have not learnt of its removal. */
        bool matters = zk_may_count(zk, p) || zk->servers[p].may_lose;

        if (p != process && matters &&
            (guest_set_has(who, p) || zk->servers[p].corrupted || !is_synchronised(zk, p))) {
            return false;
        }
    }
    return true;
}

static bool records_membership(const struct zk_run *zk, uint32_t process)
{
    struct file_view file;

    for (uint32_t i = 0; sim_file_at(zk->run->sim, process, i, &file); i++) {
        if (file.dir == DIR_DATA && span_is(file.name, RECORD_FILE)) {
            return true;
        }
    }
    return false;
}

/* A server that loses its recorded membership returns to the configured one, even if it was
 * removed. If it completes a quorum of empty servers there, they start a new ensemble. */
static bool would_start_anew(const struct zk_run *zk, const struct guest_set *who, uint32_t process)
{
    uint64_t empty = 0;

    if (!records_membership(zk, process) || zk->members[0].bit[process] == 0) {
        return false;
    }
    for (uint32_t p = 0; p < zk->server_count; p++) {
        empty |= guest_set_has(who, p) || !is_synchronised(zk, p) ? 1ull << p : 0;
    }
    return zk_has_configured_quorum(zk, empty);
}

/* Is everything that `lost` has written committed, in epochs that `survivor` has joined? Then its
 * acknowledgements are no longer needed. Uncommitted transactions are not safe, even if `survivor`
 * has them, too: a leader removes them from `survivor` when that reconnects, and still counts the
 * acknowledgement of `lost`. */
static bool is_done(const struct zk_run *zk, const struct zk_server *survivor,
                    const struct zk_server *lost)
{
    return survivor->current_durable >= lost->current_durable &&
           zk_ledger_contains(&zk->ledger, zk->ledger.committed, lost->durable);
}

/* Has `survivor` accepted a later epoch than any in which `lost` has written? Then transactions
 * that `survivor` lacks will never be committed: that needs a quorum, whose members would reject
 * them. */
static bool is_past(const struct zk_server *survivor, const struct zk_server *lost)
{
    return survivor->accepted_durable > lost->current_durable &&
           survivor->accepted_durable > zxid_epoch(lost->durable);
}

/* Would digests reveal a gap between old and new files? They do not cover sessions: a gap is hidden
 * if it begins with the creation of a session that is still open, and the tree did not change after
 * that until the next epoch. */
static bool would_show(const struct zk_run *zk)
{
    if (!zk->config.digest_enabled) {
        return false;
    }
    for (uint32_t i = 0; i < zk->session_count; i++) {
        const struct zk_session *session = &zk->sessions[i];
        const struct zk_txn *opened = zk_ledger_find(&zk->ledger, session->opened_zxid);

        for (uint32_t e = 0;
             session->closed_zxid == 0 && opened != NULL && e < zk->ledger.epoch_count; e++) {
            const struct zk_epoch *epoch = &zk->ledger.epochs[e];
            const struct zk_txn *last = zk_ledger_find(&zk->ledger, epoch->base);

            if (epoch->has_base && last != NULL && last->digest == opened->digest &&
                zk_ledger_contains(&zk->ledger, epoch->base, opened->zxid)) {
                return false;
            }
        }
    }
    return true;
}

/* An empty member does not vote, so the others need not have replaced what its wipe has taken. An
 * old copy or a damaged disk would let it vote again, so then those promises count too. */
static struct zk_server find_obligations(const struct zk_run *zk, uint32_t process, bool empty)
{
    const struct zk_wiped *wiped = zk_durability_get_wiped(zk, process);
    struct zk_server lost = zk->servers[process];

    if (!empty && wiped->current > 0) {
        lost.accepted_durable = MAX(lost.accepted_durable, wiped->accepted);
        lost.current_durable = wiped->current;
        lost.durable = wiped->durable;
    }
    return lost;
}

/* A server's disk may be lost if a quorum of the other servers has every committed transaction on
 * disk, has accepted no older epoch, and no longer needs that disk. For the last condition, either
 * is_done or is_past must hold for the whole quorum. In a mixed quorum, the servers with is_past
 * could continue without transactions that only the others have.
 *
 * Example with three servers: s1 leads, and T is on the disks of s1 and s3 and may be committed. If
 * s3 loses T, then s2 and s3 are a quorum without it. So s3 must wait until T is on s2 too.
 *
 * During a reconfiguration, quorums of both the old and the new membership are required. A server
 * whose own disk was just wiped or corrupted does not count. If only parts of the disk are lost,
 * is_past is not enough: with its current epoch and an old history, the server could be elected
 * ahead of servers that have more. */
static bool is_expendable(const struct zk_run *zk, const struct guest_set *who, uint32_t process,
                          bool parts, bool empty)
{
    const struct zk_server obligations = find_obligations(zk, process, empty);
    const struct zk_server *lost = &obligations;
    uint64_t done = 0;
    uint64_t past = 0;

    for (uint32_t p = 0; p < zk->server_count; p++) {
        const struct zk_server *survivor = &zk->servers[p];

        /* A server that has left its leader may still have to truncate uncommitted transactions.
         * If it died meanwhile, only its next start shows what is left. */
        bool settles = survivor->role == ROLE_LOADING &&
                       (sim_is_up(zk->run->sim, p) || survivor->died_unsettled);

        if (guest_set_has(who, p) || survivor->syncing || settles || survivor->forgiven ||
            !is_synchronised(zk, p) || survivor->accepted_durable < lost->accepted_durable ||
            !zk_ledger_contains(&zk->ledger, survivor->durable, zk->ledger.committed)) {
            continue;
        }
        done |= is_done(zk, survivor, lost) ? 1ull << p : 0;
        past |= !parts && is_past(survivor, lost) ? 1ull << p : 0;
    }
    return zk_has_every_quorum(zk, done) || zk_has_every_quorum(zk, past);
}

enum guest_truth zk_ask_expendable(struct guest_run *run, const struct guest_value *values,
                                   struct guest_answer *answer)
{
    const struct zk_run *zk = run->state;
    const struct guest_set *who = &values[0].set;
    bool parts = values[3].given && values[3].number == LEFT_PARTS;
    bool empty = values[3].given && values[3].number == LEFT_EMPTY;

    if ((values[1].given && sim_now(run->sim) < (uint64_t)values[1].number) ||
        (values[2].given && sim_now(run->sim) >= (uint64_t)values[2].number)) {
        text_str(answer->why, "the time is outside the range set by after= and before=");
        return GUEST_NOT_YET;
    }
    for (uint32_t p = guest_set_next(who, 0); p != SIM_NONE; p = guest_set_next(who, p + 1)) {
        if (!zk_is_server(zk, p) || (parts && !would_show(zk)) || would_start_anew(zk, who, p) ||
            (zk_may_count(zk, p) && !is_expendable(zk, who, p, parts, empty) &&
             !(empty && is_only_loss(zk, who, p)))) {
            text_format(answer->why,
                        "no quorum of the other servers has all the data on the disk of %s",
                        sim_name(run->sim, p));
            return GUEST_NOT_YET;
        }
        answer->process = p;
    }
    return answer->process == SIM_NONE ? GUEST_NOT_YET : GUEST_HOLDS;
}

enum err zk_run_forgive(struct guest_run *run, const struct guest_call *call)
{
    struct zk_run *zk = run->state;
    const struct guest_set *who = &call->values[0].set;

    for (uint32_t p = guest_set_next(who, 0); p != SIM_NONE; p = guest_set_next(who, p + 1)) {
        if (!zk_is_server(zk, p)) {
            return ERR_UNKNOWN;
        }
        if (sim_is_up(run->sim, p)) {
            guest_warn(run, "forgive-running",
                       span_text("`forgive` of a running server can cause false violations; crash "
                                 "the server first"));
        }
        zk_servers_forget(&zk->servers[p]);
        zk->servers[p].forgiven = true;
        zk->servers[p].corrupted = true;
    }
    return ERR_OK;
}

enum err zk_run_initialize(struct guest_run *run, const struct guest_call *call)
{
    struct zk_run *zk = run->state;
    const struct guest_set *who = &call->values[0].set;
    enum err err = ERR_OK;

    for (uint32_t p = guest_set_next(who, 0); p != SIM_NONE && err == ERR_OK;
         p = guest_set_next(who, p + 1)) {
        if (!zk_is_server(zk, p)) {
            return ERR_RANGE;
        }
        if (sim_is_program(run->sim, p)) {
            guest_refuse(run, p, "initialize", "the simulator knows only its version-2 folders");
            return ERR_OK;
        }
        if (!sim_is_up(run->sim, p) && zk_disk_is_empty(zk, p)) {
            zk_servers_forget(&zk->servers[p]); /* with the file, its start would not show a wipe */
        }
        err = sim_file_put(run->sim, p, DIR_DATA, span_text(STORE_INITIALIZE), span_make(NULL, 0));
    }
    return err;
}

enum guest_truth zk_ask_voteless(struct guest_run *run, const struct guest_value *values,
                                 struct guest_answer *answer)
{
    const struct zk_run *zk = run->state;
    const struct guest_set *who = &values[0].set;
    struct server_view view;

    for (uint32_t p = guest_set_next(who, 0); p != SIM_NONE; p = guest_set_next(who, p + 1)) {
        if (!zk_is_server(zk, p) || zk->servers[p].role != ROLE_LOOKING || !zk_view(zk, p, &view) ||
            view.trusted) {
            text_format(answer->why, "%s may vote, or is not looking for a leader",
                        sim_name(run->sim, p));
            return GUEST_NOT_YET;
        }
        answer->process = p;
    }
    return answer->process == SIM_NONE ? GUEST_NOT_YET : GUEST_HOLDS;
}

enum guest_truth zk_ask_synchronised(struct guest_run *run, const struct guest_value *values,
                                     struct guest_answer *answer)
{
    const struct zk_run *zk = run->state;
    const struct guest_set *who = &values[0].set;

    for (uint32_t p = guest_set_next(who, 0); p != SIM_NONE; p = guest_set_next(who, p + 1)) {
        if (!zk_is_server(zk, p) || !is_synchronised(zk, p)) {
            text_format(answer->why, "%s has not joined an epoch since its disk was empty",
                        sim_name(run->sim, p));
            return GUEST_NOT_YET;
        }
        answer->process = p;
    }
    return answer->process == SIM_NONE ? GUEST_NOT_YET : GUEST_HOLDS;
}

/* ---- can these servers serve without the others? ---- */

/* Explain why the servers in `who` cannot serve. Each reason can be verified in the timeline. */
static void put_missing(const struct zk_run *zk, const struct guest_set *who, struct text *why)
{
    uint64_t up = 0;
    uint64_t has = 0;
    struct server_view view;

    for (uint32_t p = guest_set_next(who, 0); p != SIM_NONE; p = guest_set_next(who, p + 1)) {
        if (!zk_is_server(zk, p)) {
            continue;
        }
        if (sim_is_up(zk->run->sim, p) && zk_view(zk, p, &view) && view.empty) {
            text_format(why, "%s is empty; ", sim_name(zk->run->sim, p));
        }
        if (sim_is_up(zk->run->sim, p)) {
            up |= 1ull << p;
        } else {
            text_str(why, sim_name(zk->run->sim, p));
            text_str(why, zk->servers[p].halted ? " has exited; " : " is down; ");
        }
        if (zk_ledger_contains(&zk->ledger, zk->servers[p].durable, zk->ledger.committed)) {
            has |= 1ull << p;
        }
    }
    if (!zk_has_quorum(zk, up)) {
        text_str(why, "no quorum is running");
    } else if (has == 0) {
        text_str(why, "the committed transaction ");
        zk_text_zxid(why, zk->ledger.committed);
        text_str(why, " is not on the disk of any of these servers");
    } else {
        text_str(why, "a quorum is running and has the committed transactions, so it should be "
                      "able to serve");
    }
}

/* The leader need not be one of them: the others may be healthy, too. */
enum guest_truth zk_ask_available(struct guest_run *run, const struct guest_value *values,
                                  struct guest_answer *answer)
{
    const struct zk_run *zk = run->state;
    const struct guest_set *who = &values[0].set;

    for (uint32_t p = 0; p < zk->server_count; p++) {
        const struct zk_server *leader = &zk->servers[p];
        uint64_t serving = 1ull << p;

        if (!leader->serving || leader->current < zk->epoch ||
            (leader->role != ROLE_LEADING && leader->role != ROLE_STANDALONE)) {
            continue;
        }
        for (uint32_t f = guest_set_next(who, 0); f != SIM_NONE; f = guest_set_next(who, f + 1)) {
            if (zk_is_server(zk, f) && zk->servers[f].serving &&
                zk->servers[f].follows == (int64_t)p + 1) {
                serving |= 1ull << f;
            }
        }
        if (zk_has_quorum(zk, serving)) {
            answer->process = p;
            return GUEST_HOLDS;
        }
    }
    put_missing(zk, who, answer->why);
    return GUEST_NOT_YET;
}
