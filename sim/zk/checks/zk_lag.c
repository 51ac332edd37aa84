/* zk_lag.c - checks how a leader or observer master holds the packets for learners that lag.
 *
 * These are parts of the check `budgets`:
 * - A queue counts exactly what it holds, and uses files as soon as it exceeds its share of memory.
 * - The server knows every lag file on its disk, so none stays for ever.
 * - A lag file is corrupt only after a fault that corrupts files.
 *
 * The check `packet-order` judges what comes out of the queues. */
#include "base/strings.h"
#include "protocol/config/budget.h"
#include "protocol/server/server_state.h"
#include "protocol/zab/zab_peer.h"
#include "sim/zk/checks/zk_checks.h"
#include "sim/zk/report/zk_probes.h"

static void lag_fail(struct zk_run *zk, uint32_t process, const char *what, struct span detail)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    zk_text_begin(zk, &text, buffer, process);
    text_str(&text, what);
    text_span(&text, detail);
    zk_fail(zk, ZK_CHECK_BUDGETS, &text);
}

static const struct zab_leader *lag_leader(const struct server *server)
{
    return server->role == ROLE_LEADING ? &server->leader : &server->observer_master.leader;
}

static const struct server *lag_server(const struct zk_run *zk, uint32_t process)
{
    const struct server *server =
        zk_is_server(zk, process) ? sim_self(zk->run->sim, process) : NULL;

    return server != NULL && server->booted ? server : NULL;
}

/* ---- memory ---- */

static uint64_t lag_count(const struct zab_pieces *pieces)
{
    uint64_t bytes = 0;

    for (const struct zab_piece *piece = pieces->first; piece != NULL; piece = piece->next) {
        bytes += piece->len;
    }
    return bytes;
}

/* What is wrong with the queue; NULL if nothing is. */
static const char *lag_judge_queue(const struct zab_leader *leader, const struct zab_peer *peer)
{
    const struct config *config = leader->deps.config;
    const struct zab_queue *queue = &peer->wire.held;
    uint64_t front = lag_count(&queue->front);
    uint64_t back = lag_count(&queue->back);
    bool limited = config->lag_file_bytes > 0 && leader->phase == LEADER_BROADCAST &&
                   (peer->observer || peer->acked < leader->committed);

    if (zab_queue_bytes(queue) != front + back + (queue->spill != NULL ? queue->spill->bytes : 0)) {
        return " miscounts the packets that it holds for a learner";
    }
    if (limited && (queue->spill == NULL ? front > budget_lag(config)
                                         : back > budget_lag(config) && !queue->spill->write_tag)) {
        return " holds more packets for a learner in memory than its budget allows";
    }
    return NULL;
}

/* ---- files ---- */

static bool lag_lists(const struct list *files, uint64_t number)
{
    for (struct list *link = files->next; link != files; link = link->next) {
        if (LIST_ITEM(link, struct zab_spill_file, link)->number == number) {
            return true;
        }
    }
    return false;
}

static bool lag_knows(const struct zab_spills *spills, uint64_t number)
{
    for (struct list *link = spills->open.next; link != &spills->open; link = link->next) {
        if (lag_lists(&LIST_ITEM(link, struct zab_spill, link)->files, number)) {
            return true;
        }
    }
    return lag_lists(&spills->unused, number);
}

static void lag_check(struct zk_run *zk, uint32_t process)
{
    const struct server *server = lag_server(zk, process);
    const struct zab_peer *peer = NULL;
    struct file_view file;
    uint64_t number;

    if (server == NULL) {
        return;
    }
    while ((peer = zab_leader_next_learner(lag_leader(server), peer)) != NULL) {
        const char *wrong = lag_judge_queue(lag_leader(server), peer);

        if (wrong != NULL) {
            lag_fail(zk, process, wrong, span_text(""));
        }
    }
    for (uint32_t i = 0; sim_file_at(zk->run->sim, process, i, &file); i++) {
        if (file.dir == DIR_DATA && zab_spill_parse_name(file.name, &number) &&
            !lag_knows(&server->spills, number)) {
            lag_fail(zk, process, " will never remove its lag file ", file.name);
        }
    }
}

/* ---- events ---- */

static void lag_on_dropped(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct span why = effect->bytes;
    enum reason reason = reason_of(why);

    if (reason == REASON_LAG_FILE_LIMIT) {
        zk_probe_milestone(zk, ZK_MILESTONE_LAG_FILE_LIMIT);
    } else if (reason == REASON_SNAP_OUTDATED) {
        zk_probe_milestone(zk, ZK_MILESTONE_SNAP_OUTDATED);
    } else if (reason == REASON_LAG_FILE_FAILED && span_has_suffix(why, err_text(ERR_NO_SPACE))) {
        zk_probe_milestone(zk, ZK_MILESTONE_LAG_FILE_FULL);
    } else if (reason == REASON_LAG_FILE_FAILED && !span_has_suffix(why, err_text(ERR_IO)) &&
               !zk->servers[process].may_lose) {
        lag_fail(zk, process, " disconnects a learner, although no file was corrupted: ", why);
    }
}

static void lag_on_change(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    (void)effect;
    lag_check(zk, process);
}

const struct zk_family zk_lag_family = {
    .checks = ZK_CHECK_BIT(BUDGETS),
    .finish_server = lag_check,
    .on_trace = {[TRACE_PEER_REFUSED] = lag_on_dropped,
                 [TRACE_LAGS] = lag_on_change,
                 [TRACE_SPILLS] = lag_on_change},
    .after_trace = {[TRACE_RETIRED] = lag_on_change},
};
