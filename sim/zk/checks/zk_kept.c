#include "sim/zk/zk_kept.h"
#include "sim/runner/builtin.h"

#include "protocol/store/store_mark.h"
#include "protocol/store/store_note.h"
#include "sim/zk/zk_guest.h"

/* ---- verbs ---- */

const struct guest_param zk_configure_params[2] = {
    {.name = "WHO", .kind = GUEST_ROLE},
    {.name = "MODE", .kind = GUEST_CHOICE, .words = "member|standalone"},
};

enum err zk_run_allow_fork(struct guest_run *run, const struct guest_call *call)
{
    struct zk_run *zk = run->state;

    (void)call;
    zk->forked = true;
    zk_report_checks_off(zk);
    return ERR_OK;
}

/* The configuration of a member without its `server.N` lines. */
static void kept_print_standalone(struct span config, struct text *text)
{
    while (config.len > 0) {
        const uint8_t *end = memchr(config.at, '\n', config.len);
        size_t len = end == NULL ? config.len : (size_t)(end - config.at) + 1;

        if (len < 7 || memcmp(config.at, "server.", 7) != 0) {
            text_span(text, span_make(config.at, len));
        }
        config = span_make(config.at + len, config.len - len);
    }
    text_format(text, "clientPort=%u\n", ZK_PORT_CLIENT);
}

enum err zk_run_configure(struct guest_run *run, const struct guest_call *call)
{
    struct zk_run *zk = run->state;
    const struct guest_set *who = &call->values[0].set;

    for (uint32_t p = guest_set_next(who, 0); p != SIM_NONE; p = guest_set_next(who, p + 1)) {
        char room[ZK_CONFIG_MAX + 32];
        struct zk_kept_server *kept;
        struct text text;

        if (!zk_is_server(zk, p)) {
            return ERR_RANGE;
        }
        if (sim_is_program(run->sim, p)) {
            guest_refuse(run, p, "configure", "the simulator cannot follow a change of its mode");
            return ERR_OK;
        }
        kept = &zk->servers[p].kept;
        if (kept->member_config.len == 0) {
            kept->member_config = zk_copy(zk, sim_config(run->sim, p));
        }
        text_init(&text, room, sizeof(room));
        if (call->values[1].number == 0) {
            text_span(&text, kept->member_config);
        } else {
            kept_print_standalone(kept->member_config, &text);
        }
        sim_set_config(run->sim, p, span_make(room, text.len));
        guest_await_start(run, p);
    }
    return zk_run_allow_fork(run, call);
}

/* ---- the check ---- */

static void kept_fail(struct zk_run *zk, uint32_t process, const char *does, int64_t zxid,
                      const char *what)
{
    char room[ZK_WORDS_MAX];
    struct text text;

    zk_text_begin(zk, &text, room, process);
    text_str(&text, does);
    zk_text_zxid(&text, zxid);
    text_str(&text, what);
    zk_text_zxid(&text, zk->servers[process].kept.committed_zxid);
    zk_fail(zk, ZK_CHECK_HISTORY_KEPT, &text);
}

static struct span kept_read_marks(const struct zk_run *zk, uint32_t process)
{
    struct file_view file;

    for (uint32_t i = 0; sim_file_at(zk->run->sim, process, i, &file); i++) {
        if (file.dir == DIR_DATA && span_is(file.name, MARK_FILE)) {
            return file.bytes;
        }
    }
    return span_make("", 0);
}

/* Does the lineage in `marks` name the epoch of `zxid`? */
static bool kept_has_lineage(struct span marks, int64_t zxid)
{
    struct store_note note;

    note_find(marks, &note);
    return !note.unknown && lineage_find(&note.lineage, zxid_epoch(zxid)) != NULL;
}

/* The zxid up to which the lineage in `marks` must prove the history. That is the last mark, unless
 * a crash has taken the note of a new epoch. It then left a hole, or it also took the later marks,
 * so that the last one is the mark that this load has appended. */
static int64_t kept_proven_zxid(struct span marks, const struct store_mark *mark)
{
    const struct lineage_epoch *entry;
    struct store_mark earlier;
    struct store_note note;

    note_find(marks, &note);
    entry = lineage_find(&note.lineage, zxid_epoch(mark->zxid));
    if (entry == NULL || entry->epoch == mark->accepted || entry->last_zxid >= mark->zxid) {
        return mark->zxid;
    }
    if (memchr(marks.at, '\0', marks.len) == NULL &&
        mark_find(span_make(marks.at, marks.len - 1), &earlier) &&
        earlier.zxid > entry->last_zxid) {
        return earlier.zxid;
    }
    return entry->last_zxid;
}

/* A crash can take the last marks and leave their transactions. The server's lineage then ends at
 * the last mark, since a standalone Apache server could have written the rest. */
static void kept_note_unmarked(struct zk_run *zk, int64_t marked_zxid, int64_t zxid)
{
    struct zk_txn *txn;

    while (zxid > marked_zxid && (txn = zk_ledger_find(&zk->ledger, zxid)) != NULL) {
        txn->unmarked = true;
        zxid = zk_ledger_before(&zk->ledger, zxid);
    }
}

/* After a load a server knows only what its files record. */
static void kept_on_recovered(struct zk_run *zk, uint32_t process, int64_t zxid)
{
    struct zk_server *server = &zk->servers[process];
    struct span marks = kept_read_marks(zk, process);
    struct server_view view;
    struct store_mark mark;
    bool trusted = zk_view(zk, process, &view) && view.trusted;
    bool marked = trusted && mark_find(marks, &mark) && mark.accepted >= view.accepted;

    if (!trusted || server->forgiven || (zxid > 0 && !(marked && kept_has_lineage(marks, zxid)))) {
        zk->lineage_lost = true;
    }
    if (marked) {
        kept_note_unmarked(zk, kept_proven_zxid(marks, &mark), zxid);
    }
    server->kept.keeps = false;
    if (server->kept.standalone) {
        server->kept.committed_zxid = zxid;
    } else if (marked) {
        server->kept.committed_zxid = mark.committed < zxid ? mark.committed : zxid;
    } else {
        server->kept.committed_zxid = 0;
    }
}

static bool kept_is_lost(const struct zk_run *zk, int64_t committed, int64_t zxid)
{
    return committed > 0 && (zxid < committed || !zk_ledger_contains(&zk->ledger, zxid, committed));
}

/* A server without epoch files takes its whole log for committed. It need not keep the transactions
 * at the end that were never committed and hold no data. */
static int64_t kept_needed_zxid(const struct zk_run *zk, int64_t committed)
{
    const struct zk_txn *txn;

    while ((txn = zk_ledger_find(&zk->ledger, committed)) != NULL && !txn->committed &&
           (txn->type == OP_CREATE_SESSION || txn->type == OP_CLOSE_SESSION ||
            txn->type == OP_ERROR)) {
        committed = zk_ledger_before(&zk->ledger, committed);
    }
    return committed;
}

/* May a server lack the proof that the leader's tree contains its history? A lineage with a missing
 * epoch spreads from a leader to all servers, so one is enough. */
static bool kept_may_lack_proof(const struct zk_run *zk, int64_t committed)
{
    const struct zk_txn *txn = zk_ledger_find(&zk->ledger, committed);

    return zk->forked || zk->lineage_lost || (txn != NULL && txn->unmarked) ||
           zk->ledger.epoch_count >= LINEAGE_EPOCHS;
}

void zk_kept_trace(struct zk_run *zk, const struct sim_event *event)
{
    uint32_t process = event->process;
    struct zk_server *server = &zk->servers[process];
    struct zk_kept_server *kept = &server->kept;
    const struct effect *effect = event->effect;
    int64_t zxid = (int64_t)effect->a;

    if (guest_set_count(&zk->run->liars) > 0) {
        return; /* a Byzantine leader can forge a lineage */
    }
    if (kept->committed_zxid > 0 &&
        (effect->id == TRACE_TRUNCATED || (effect->id == TRACE_SNAPSHOT && effect->c != 0))) {
        zk_meets(zk, ZK_CHECK_HISTORY_KEPT, true);
    }
    if (effect->id == TRACE_SERVING) {
        kept->standalone = server->role == ROLE_STANDALONE;
    } else if (effect->id == TRACE_RETIRED && server->serving) {
        kept->committed_zxid =
            server->applied < server->durable ? server->applied : server->durable;
    } else if (effect->id == TRACE_RECOVERED && !server->syncing) {
        kept_on_recovered(zk, process, zxid);
    } else if (effect->id == TRACE_TRUNCATED && zxid < kept->committed_zxid) {
        kept_fail(zk, process, " truncates its log to zxid ", zxid,
                  ", which deletes the committed zxid ");
    } else if (effect->id == TRACE_OVERWRITES && zxid == zk_sid(zk, process)) {
        kept->keeps = true;
        if (!kept_is_lost(zk, kept->committed_zxid, (int64_t)effect->c) &&
            !kept_may_lack_proof(zk, kept->committed_zxid)) {
            kept_fail(zk, process,
                      " needlessly keeps its old files when it receives a snapshot at zxid ",
                      (int64_t)effect->c, ", which contains its last committed zxid ");
        }
    } else if (effect->id == TRACE_SNAPSHOT && effect->c != 0) {
        if (!kept->keeps && kept_is_lost(zk, kept_needed_zxid(zk, kept->committed_zxid), zxid)) {
            kept_fail(zk, process, " deletes its old files when it receives a snapshot at zxid ",
                      zxid, ", which does not contain the committed zxid ");
        }
        kept->committed_zxid = zxid;
        kept->keeps = false;
        kept->standalone = false;
    }
}
