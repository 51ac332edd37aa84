#include "sim/zk/oracle/zk_check.h"

#include "base/hash.h"
#include "base/minmax.h"
#include "protocol/store/history.h"
#include "protocol/trace.h"
#include "sim/zk/oracle/zk_check_in.h"

#include <stdlib.h>

#define BYTES_MAX (8ull << 30)
#define WORDS_MAX 400u

/* ---- memory ---- */

void *check_get(struct zk_check *check, size_t size)
{
    void *at = mem_get_zero(&check->bump.mem, size);

    check->failed = check->failed || at == NULL;
    return at;
}

bool check_reserve(struct zk_check *check, void *array, uint32_t *capacity, uint32_t count,
                   size_t size)
{
    if (!mem_reserve(&check->bump.mem, array, capacity, count, size)) {
        check->failed = true;
        return false;
    }
    return true;
}

static void on_fail(void *context, const struct zk_finding *finding)
{
    struct text why = {.at = (char *)(uintptr_t)finding->why.at, .len = finding->why.len};

    check_found(context, finding->promise, finding->line, &why);
}

struct zk_check *zk_check_make(const struct zk_check_options *options)
{
    struct zk_check *check = calloc(1, sizeof(*check));

    if (check == NULL) {
        return NULL;
    }
    bump_init(&check->bump);
    check->bump.mem.limit_bytes = options->bytes_max == 0 ? BYTES_MAX : options->bytes_max;
    check->options = *options;
    map_init(&check->client_numbers, &check->bump.mem, 0);
    map_init(&check->sessions, &check->bump.mem, 0);
    map_init(&check->servers, &check->bump.mem, 0);
    map_init(&check->leaders, &check->bump.mem, 0);
    order_init(&check->told, &check->bump.mem);
    zk_oracle_init(&check->oracle, &check->bump.mem, on_fail, check);
    check->oracle.model.unused_ms = 1; /* the shortest setting that the servers may have */
    if (zk_model_has_failed(&check->oracle.model)) {
        zk_check_drop(check);
        return NULL;
    }
    return check;
}

void zk_check_drop(struct zk_check *check)
{
    if (check != NULL) {
        bump_drop(&check->bump);
        free(check);
    }
}

/* ---- findings ---- */

void check_found(struct zk_check *check, enum zk_promise promise, uint64_t line,
                 const struct text *why)
{
    check->found++;
    if (check->finding_count < ZK_CHECK_FINDINGS_MAX &&
        check_reserve(check, &check->findings, &check->finding_room, check->finding_count,
                      sizeof(*check->findings))) {
        check->findings[check->finding_count++] = (struct zk_check_finding){
            .promise = promise,
            .file = (uint32_t)(line >> CHECK_LINE_BITS),
            .line = (uint32_t)line,
            .why = bump_copy(&check->bump, span_make(why->at, why->len)),
        };
    }
}

bool check_warn(struct zk_check *check, enum zk_check_warning_kind kind, uint64_t line,
                struct text *why)
{
    static const char *const codes[] = {
#define X(name, code) code,
        ZK_CHECK_WARNING_MAP(X)
#undef X
    };
    struct zk_check_warning *warning = &check->warnings[kind];

    if (warning->times++ > 0) {
        return false;
    }
    warning->code = codes[kind];
    warning->file = (uint32_t)(line >> CHECK_LINE_BITS);
    warning->line = (uint32_t)line;
    text_init(why, warning->why, sizeof(warning->why));
    return true;
}

static int by_place(const void *a, const void *b)
{
    const struct zk_check_finding *first = a;
    const struct zk_check_finding *second = b;

    if (first->file != second->file) {
        return first->file < second->file ? -1 : 1;
    }
    return first->line == second->line ? 0 : (first->line < second->line ? -1 : 1);
}

/* ---- order ---- */

static int by_time(const void *a, const void *b)
{
    const struct check_entry *first = a;
    const struct check_entry *second = b;

    if (first->at_us != second->at_us) {
        return first->at_us < second->at_us ? -1 : 1;
    }
    return first->line < second->line ? -1 : 1;
}

static int by_zxid(const void *a, const void *b)
{
    const struct zk_commit *first = a;
    const struct zk_commit *second = b;

    if (first->moment.zxid != second->moment.zxid) {
        return first->moment.zxid < second->moment.zxid ? -1 : 1;
    }
    return first->line == second->line ? 0 : (first->line < second->line ? -1 : 1);
}

static void sort_entries(struct zk_check *check)
{
    for (uint32_t i = 1; i < check->entry_count; i++) {
        if (by_time(&check->entries[i - 1], &check->entries[i]) > 0) {
            qsort(check->entries, check->entry_count, sizeof(*check->entries), by_time);
            return;
        }
    }
}

void check_sort_txns(struct zk_check *check)
{
    for (uint32_t i = 1; i < check->txn_count; i++) {
        if (by_zxid(&check->txns[i - 1], &check->txns[i]) > 0) {
            qsort(check->txns, check->txn_count, sizeof(*check->txns), by_zxid);
            return;
        }
    }
}

struct check_session *check_session_of(struct zk_check *check, int64_t session)
{
    struct check_session *found = map_find(&check->sessions, (uint64_t)session);

    if (found != NULL) {
        return found;
    }
    found = check_get(check, sizeof(*found));
    if (found != NULL && map_put(&check->sessions, (uint64_t)session, found) != ERR_OK) {
        check->failed = true;
        return NULL;
    }
    return found;
}

/* Record which zxids the clients received, and when. */
static void learn(struct zk_check *check)
{
    for (uint32_t i = 0; i < check->entry_count && !check->failed; i++) {
        const struct check_operation *operation = check->entries[i].operation;

        if (operation != NULL && operation->answered && operation->zxid > 0 &&
            !operation->read_only &&
            !order_tell(&check->told, check->entries[i].at_us, operation->zxid)) {
            check->failed = true;
        }
    }
}

static int64_t known_before(const struct zk_check *check, const struct check_operation *operation,
                            int64_t limit)
{
    int64_t known = order_known(&check->told, operation->invoke_us, limit);

    return MAX(known, 0);
}

/* ---- transactions ---- */

/* The key under which a transaction finds its request. If the session has restarted its xids, an
 * xid is ambiguous, and only the zxid in a response identifies the transaction. */
static uint64_t call_key(const struct zk_check *check, int64_t session, int32_t xid, int64_t zxid)
{
    const struct check_session *found = map_find(&check->sessions, (uint64_t)session);
    uint64_t seed = found != NULL && found->sent.round > 0 ? hash_u64((uint64_t)zxid, 1) : 1;

    return hash_u64((uint64_t)session, hash_u64((uint64_t)(uint32_t)xid, seed));
}

/* Is this an error transaction, which has a zxid but changes nothing? */
static bool is_refused(const struct zk_commit *txn)
{
    for (uint32_t i = 0; i < txn->part_count; i++) {
        if (txn->parts[i].op == OP_ERROR) {
            return true;
        }
    }
    return false;
}

/* After the end of a session none of its requests may take effect, and they take effect in the
 * order in which they were sent. */
static void check_life(struct zk_check *check, const struct zk_commit *txn,
                       const struct check_operation *operation)
{
    struct check_session *session = check_session_of(check, txn->moment.session);
    uint64_t line = operation == NULL ? txn->line : operation->call.line;
    char buffer[WORDS_MAX];
    struct text text;

    if (session == NULL || is_refused(txn) || txn->moment.session == 0) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s at ", zk_op_name(txn->op));
    zk_text_zxid(&text, txn->moment.zxid);
    if (session->closed != 0 && txn->op != OP_CLOSE_SESSION) {
        text_str(&text, ": its session was closed at ");
        zk_text_zxid(&text, session->closed);
        check_found(check, ZK_PROMISE_LIFE, line, &text);
    } else if (operation != NULL && !check_turn_advance(&session->committed, operation)) {
        text_str(&text, ": it was executed after a later request of the same session");
        check_found(check, ZK_PROMISE_SESSION, line, &text);
    }
    if (txn->op == OP_CLOSE_SESSION && session->closed == 0) {
        session->closed = txn->moment.zxid;
    }
}

/* Is this the first transaction with its zxid? False: it is the same one from another log. */
static bool is_first(struct zk_check *check, uint32_t i)
{
    const struct zk_commit *txn = &check->txns[i];
    char buffer[WORDS_MAX];
    struct text text;

    if (i == 0 || txn[-1].moment.zxid != txn->moment.zxid) {
        return true;
    }
    if (txn[-1].moment.session != txn->moment.session || txn[-1].cxid != txn->cxid ||
        txn[-1].op != txn->op) {
        text_init(&text, buffer, sizeof(buffer));
        zk_text_zxid(&text, txn->moment.zxid);
        text_str(&text, " is already the zxid of another transaction");
        check_found(check, ZK_PROMISE_EFFECT, txn->line, &text);
    }
    return false;
}

static void commit_all(struct zk_check *check)
{
    struct map calls;

    map_init(&calls, &check->bump.mem, 0);
    for (uint32_t i = 0; i < check->entry_count; i++) {
        struct check_operation *operation = check->entries[i].operation;

        if (operation != NULL && zk_oracle_is_write(operation->call.op) &&
            map_put(&calls,
                    call_key(check, operation->call.session, operation->call.xid, operation->zxid),
                    operation) != ERR_OK) {
            check->failed = true;
        }
    }
    for (uint32_t i = 0; i < check->txn_count && !check->failed; i++) {
        const struct zk_commit *txn = &check->txns[i];
        struct check_operation *operation =
            map_find(&calls, call_key(check, txn->moment.session, txn->cxid, txn->moment.zxid));

        if (operation != NULL &&
            (operation->call.session != txn->moment.session || operation->call.xid != txn->cxid)) {
            operation = NULL;
        }
        if (is_first(check, i)) {
            check->txn_invoke_us[i] = operation == NULL ? 0 : operation->invoke_us;
            check_life(check, txn, operation);
            zk_oracle_commit(&check->oracle, txn, operation == NULL ? NULL : &operation->call);
        }
    }
}

/* ---- responses ---- */

static void answer_text(struct text *text, char *buffer, const struct check_operation *operation)
{
    text_init(text, buffer, WORDS_MAX);
    text_format(text, "%s is answered at ", zk_op_name(operation->call.op));
    zk_text_zxid(text, operation->zxid);
}

/* A session never sees an older state than before, and its responses arrive in request order. */
static void check_session(struct zk_check *check, const struct check_operation *operation)
{
    struct check_session *session = check_session_of(check, operation->call.session);
    char buffer[WORDS_MAX];
    struct text text;
    bool in_turn;

    if (session == NULL) {
        return;
    }
    in_turn = !check_xid_is_counted(operation->call.xid) ||
              check_turn_advance(&session->answered, operation);
    if (operation->zxid < session->seen) {
        answer_text(&text, buffer, operation);
        text_str(&text, ", but its session has already seen ");
        zk_text_zxid(&text, session->seen);
        text_str(&text, "");
        check_found(check, ZK_PROMISE_SESSION, operation->call.line, &text);
    } else if (!in_turn) {
        answer_text(&text, buffer, operation);
        text_str(&text, ", after a later request of the same session");
        check_found(check, ZK_PROMISE_SESSION, operation->call.line, &text);
    }
    session->seen = MAX(operation->zxid, session->seen);
}

/* The minimum zxid of the state in this response. If replies may carry an older zxid than their
 * data, a sync is checked through the later reads of its session. */
static int64_t shown_from(struct zk_check *check, const struct check_operation *operation)
{
    struct check_session *session =
        check->oracle.zxid_is_bound ? check_session_of(check, operation->call.session) : NULL;

    if (session == NULL || zk_oracle_is_write(operation->call.op)) {
        return operation->zxid;
    }
    session->min_read_zxid = MAX(session->seen, session->min_read_zxid);
    if (operation->call.op == OP_SYNC && operation->code == ZK_OK &&
        operation->call.floor > session->min_read_zxid) {
        session->min_read_zxid = operation->call.floor;
    }
    return session->min_read_zxid;
}

/* The zxid of the first transaction that was requested after `return_us`, which a response at that
 * time cannot show. `return_us` never decreases between calls. */
static int64_t shown_before(struct zk_check *check, uint64_t return_us)
{
    while (check->txns_invoked < check->txn_count &&
           check->txn_invoke_us[check->txns_invoked] <= return_us) {
        check->txns_invoked++;
    }
    return check->txns_invoked < check->txn_count ? check->txns[check->txns_invoked].moment.zxid
                                                  : INT64_MAX;
}

static void answer(struct zk_check *check, struct check_operation *operation, uint64_t return_us)
{
    bool is_weak = check->options.weak_sync && operation->call.op == OP_SYNC;
    int64_t limit = is_weak ? zxid_make(zxid_epoch(operation->zxid) + 1, 0) : INT64_MAX;

    if (check_is_settled(operation) && operation->read_only) {
        check_watches_answer(check, operation); /* only to learn of its watch */
    }
    if (!check_is_settled(operation) || operation->zxid <= 0 || operation->read_only) {
        return;
    }
    check_session(check, operation);
    check_watches_answer(check, operation);
    if (operation->found == NULL) {
        return;
    }
    operation->call.floor = known_before(check, operation, limit);
    if (check->options.weak_sync && check->oracle.zxid_is_bound) {
        check_allow_lag(check, operation, return_us);
    }
    check->oracle.ceiling = shown_before(check, return_us);
    zk_oracle_answer(&check->oracle, &operation->call, shown_from(check, operation),
                     operation->found);
}

/* Why no response was compared with the model. */
static const char *why_unchecked(const struct zk_check *check)
{
    if (check->operations == 0) {
        return "the history has no operations";
    }
    if (check->warnings[ZK_CHECK_WARN_NO_ZXID].times > 0) {
        return "the responses have no zxid";
    }
    if (check->oracle.unknowable > 0) {
        return "every read concerns a znode outside \"under\", or one that a write with an unknown "
               "outcome may have changed";
    }
    return "no read or write of a znode that the history covers has a definite result";
}

/* Warn if little was checked. Returns the reason if nothing was, or else NULL. */
static const char *judge_coverage(struct zk_check *check, bool logged)
{
    const struct zk_oracle *oracle = &check->oracle;
    struct text why;

    if (oracle->compared == 0 && !logged) {
        return check->found == 0 ? why_unchecked(check) : NULL;
    }
    if (oracle->compared == 0 && check_warn(check, ZK_CHECK_WARN_UNCHECKED, 0, &why)) {
        text_format(&why, "only transactions were checked: %s", why_unchecked(check));
    } else if (oracle->unknowable > oracle->compared &&
               check_warn(check, ZK_CHECK_WARN_UNCHECKED, 0, &why)) {
        text_format(&why,
                    "most responses (%llu) were not checked, because their znode is outside "
                    "\"under\" or a write with an unknown outcome may have changed it",
                    (unsigned long long)oracle->unknowable);
    }
    return NULL;
}

enum err zk_check_judge(struct zk_check *check, struct zk_check_report *report)
{
    bool logged = check->txn_count > 0;

    sort_entries(check);
    check_find_rounds(check);
    learn(check);
    if (!logged) {
        check_infer(check);
    }
    check_sort_txns(check);
    check->clients = check_get(check, check->client_count * sizeof(*check->clients) + 1);
    check->txn_invoke_us = check_get(check, check->txn_count * sizeof(uint64_t) + 1);
    if (check->failed || !zk_versions_reserve(&check->oracle.model.nodes, check->txn_count)) {
        return ERR_MEMORY;
    }
    for (uint32_t i = 0; i < check->client_count; i++) {
        map_init(&check->clients[i].watches, &check->bump.mem, 0);
        heap_init(&check->clients[i].due, &check->bump.mem);
    }
    commit_all(check);
    for (uint32_t i = 0; i < check->entry_count && !check->failed; i++) {
        if (check->entries[i].operation != NULL) {
            answer(check, check->entries[i].operation, check->entries[i].at_us);
        } else {
            check_watches_news(check, &check->entries[i]);
        }
    }
    if (check->failed || zk_model_has_failed(&check->oracle.model)) {
        return ERR_MEMORY;
    }
    if (check->finding_count > 0) {
        qsort(check->findings, check->finding_count, sizeof(*check->findings), by_place);
    }
    *report = (struct zk_check_report){
        .findings = check->findings,
        .finding_count = check->finding_count,
        .found = check->found,
        .operations = check->operations,
        .transactions = check->txn_count,
        .unsettled = check->unsettled,
        .checked = check->oracle.compared,
        .untested = judge_coverage(check, logged),
        .undecided = check->oracle.undecided != 0,
        .undecided_file = (uint32_t)(check->oracle.undecided >> CHECK_LINE_BITS),
        .undecided_line = (uint32_t)check->oracle.undecided,
        .warnings = check->warnings,
    };
    return ERR_OK;
}
