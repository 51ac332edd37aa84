#include "sim/zk/oracle/zk_oracle_in.h"

#include "base/ensure.h"
#include "base/hash.h"
#include "protocol/store/history.h"
#include "sim/zk/oracle/zk_access.h"

const char *zk_promise_name(enum zk_promise promise)
{
    switch (promise) {
#define X(name, text, help) \
    case ZK_PROMISE_##name: \
        return text;
        ZK_PROMISE_MAP(X)
#undef X
    case ZK_PROMISES:
        break;
    }
    UNREACHABLE();
}

void zk_oracle_init(struct zk_oracle *oracle, struct mem *mem, zk_oracle_fail *fail, void *context)
{
    *oracle = (struct zk_oracle){.fail = fail, .context = context};
    zk_model_init(&oracle->model, mem);
}

bool zk_oracle_is_write(int32_t op)
{
    switch (op) {
    case OP_CREATE:
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
    case OP_CREATE_TTL:
    case OP_DELETE:
    case OP_SET_DATA:
    case OP_SET_ACL:
    case OP_MULTI:
    case OP_RECONFIG:
    case OP_CLOSE_SESSION:
        return true;
    default:
        return false;
    }
}

/* ---- messages ---- */

void zk_text_zxid(struct text *text, int64_t zxid)
{
    text_i64(text, zxid_epoch(zxid));
    text_char(text, ':');
    text_u64(text, zxid_counter(zxid));
}

static void text_part(struct text *text, const struct zk_part *part)
{
    text_str(text, zk_op_name(part->op));
    if (part->path.len > 0) {
        text_char(text, ' ');
        text_quoted(text, part->path);
    }
}

void oracle_found(struct zk_oracle *oracle, enum zk_promise promise, uint64_t line,
                  const struct text *text)
{
    struct zk_finding finding = {
        .promise = promise, .line = line, .why = span_make(text->at, text->len)};

    if (!zk_model_has_failed(&oracle->model)) {
        oracle->fail(oracle->context, &finding);
    }
}

void oracle_text_begin(struct text *text, char *buffer, const struct zk_part *part, int64_t zxid)
{
    text_init(text, buffer, ORACLE_WORDS_MAX);
    text_part(text, part);
    text_str(text, " at ");
    zk_text_zxid(text, zxid);
    text_str(text, ": ");
}

/* ---- committing ---- */

bool zk_oracle_is_judged(int32_t code)
{
    return code == ZK_OK || code == ZK_NONODE || code == ZK_NODEEXISTS || code == ZK_BADVERSION ||
           code == ZK_NOTEMPTY || code == ZK_NOCHILDRENFOREPHEMERALS;
}

/* Index of the part that was refused, as recorded; part_count when all succeeded. */
static uint32_t refused_at(const struct zk_commit *commit, int32_t *code)
{
    *code = ZK_OK;
    for (uint32_t i = 0; i < commit->part_count; i++) {
        if (commit->parts[i].op == OP_ERROR) {
            *code = commit->parts[i].version;
            return i;
        }
    }
    return commit->part_count;
}

/* Describe how the recorded transaction differs from the result of the request, which has already
 * been applied. */
static const char *difference(struct zk_oracle *oracle, const struct zk_part *asked,
                              struct zk_part *recorded, bool bare)
{
    const struct zk_model_node *node = zk_model_node_at(&oracle->model, asked->place, INT64_MAX);

    if (asked->place != zk_model_place(&oracle->model, recorded)) {
        return "the path in the transaction does not match the request";
    }
    if ((asked->op == OP_SET_DATA || zk_is_create(asked->op)) &&
        (asked->data != recorded->data || asked->length != recorded->length)) {
        return "the data in the transaction does not match the request";
    }
    if (bare || node == NULL) {
        return NULL;
    }
    if (asked->op == OP_SET_DATA && node->data_version != recorded->version) {
        return "the transaction has the wrong data version";
    }
    if (asked->op == OP_SET_ACL && node->acl_version != recorded->version) {
        return "the transaction has the wrong ACL version";
    }
    return NULL;
}

uint32_t oracle_stat_hash(const struct zk_stat *stat)
{
    uint64_t sizes = (uint64_t)(uint32_t)stat->data_length << 32 | (uint32_t)stat->num_children;

    return (uint32_t)hash_u64(sizes, (uint32_t)stat->version) | 1u;
}

/* Apply the parts of the request. Returns the first that fails; part_count for none. */
static uint32_t do_asked(struct zk_oracle *oracle, const struct zk_commit *commit,
                         struct zk_call *call)
{
    char buffer[ORACLE_WORDS_MAX];
    struct text text;

    for (uint32_t i = 0; i < call->part_count; i++) {
        struct zk_part *recorded = &commit->parts[i];
        struct zk_part part = call->parts[i];
        struct zk_stat stat;
        const char *why;

        if (!zk_places_covers(&oracle->model.places, zk_model_place(&oracle->model, &part))) {
            continue;
        }
        part.acl = recorded->acl; /* with ids filled in by the server */
        call->expected = zk_model_do(&oracle->model, &commit->moment, &part);
        if (call->expected != ZK_OK) {
            return i;
        }
        call->parts[i].path = part.path;
        call->parts[i].place = part.place;
        if (call->part_count > 1 && zk_model_stat(&oracle->model, part.place, INT64_MAX, &stat)) {
            call->parts[i].shown = oracle_stat_hash(&stat);
        }
        why = recorded->op == OP_ERROR ? NULL : difference(oracle, &part, recorded, commit->bare);
        if (why != NULL) {
            oracle_text_begin(&text, buffer, &call->parts[i], commit->moment.zxid);
            text_str(&text, why);
            oracle_found(oracle, ZK_PROMISE_RESULT, call->line, &text);
        }
    }
    return call->part_count;
}

/* Apply the recorded transaction, because its request is not known or would have a different
 * result. The state of nodes that conflict with it is unknown from here on. */
static void do_recorded(struct zk_oracle *oracle, const struct zk_commit *commit, bool judge)
{
    char buffer[ORACLE_WORDS_MAX];
    struct text text;

    for (uint32_t i = 0; i < commit->part_count; i++) {
        uint32_t place = zk_model_place(&oracle->model, &commit->parts[i]);
        struct zk_part part = commit->parts[i];
        int32_t code;

        if (part.op == OP_CHECK || !zk_places_covers(&oracle->model.places, place)) {
            continue;
        }
        part.version = -1;
        code = zk_model_do(&oracle->model, &commit->moment, &part);
        if (code == ZK_OK) {
            continue;
        }
        if (judge && !zk_places_is_unknown(&oracle->model.places, place, commit->moment.zxid)) {
            oracle_text_begin(&text, buffer, &part, commit->moment.zxid);
            text_format(&text, "it is committed, but should have failed with %s",
                        zk_code_name(code));
            oracle_found(oracle, ZK_PROMISE_EFFECT, commit->line, &text);
        }
        zk_places_mark_unknown(&oracle->model.places, place, commit->moment.zxid);
    }
}

static void refusal_wrong(struct zk_oracle *oracle, const struct zk_commit *commit,
                          const struct zk_call *call, int32_t recorded)
{
    const struct zk_part *part =
        &call->parts[call->expected_at < call->part_count ? call->expected_at : 0];
    char buffer[ORACLE_WORDS_MAX];
    struct text text;

    oracle_text_begin(&text, buffer, part, commit->moment.zxid);
    text_format(&text, "%s%s, but the earlier commits imply %s",
                commit->bare ? "the response has the result " : "the transaction has the result ",
                zk_code_name(recorded), zk_code_name(call->expected));
    oracle_found(oracle, ZK_PROMISE_RESULT, call->line, &text);
}

static bool is_doubtful(struct zk_oracle *oracle, const struct zk_call *call, int64_t zxid)
{
    struct zk_model *model = &oracle->model;

    for (uint32_t i = 0; i < call->part_count && model->places.doubts > 0; i++) {
        uint32_t place = zk_model_place(model, &call->parts[i]);

        if (zk_places_is_unknown(&model->places, place, zxid) ||
            zk_places_is_unknown(&model->places, zk_places_above(&model->places, place), zxid)) {
            return true;
        }
    }
    return false;
}

/* Compare the transaction with its request, and apply it. */
static void commit_asked(struct zk_oracle *oracle, const struct zk_commit *commit,
                         struct zk_call *call)
{
    struct zk_model_mark mark = zk_model_mark(&oracle->model);
    int32_t recorded;
    uint32_t refused = refused_at(commit, &recorded);
    bool whole = commit->part_count == call->part_count;

    if (recorded != ZK_OK &&
        (!whole || !zk_oracle_is_judged(recorded) ||
         !zk_places_covers(&oracle->model.places,
                           zk_model_place(&oracle->model, &call->parts[refused])))) {
        call->expected = recorded; /* refused for a reason that the model does not know */
        call->expected_at = refused;
        return;
    }
    if (is_doubtful(oracle, call, commit->moment.zxid)) {
        call->expected = recorded;
        call->expected_at = refused;
    } else if (whole) {
        call->expected_at = do_asked(oracle, commit, call);
        if (call->expected == recorded && call->expected_at == refused) {
            if (recorded != ZK_OK) {
                zk_model_undo(&oracle->model, mark);
            }
            return;
        }
        refusal_wrong(oracle, commit, call, recorded);
        zk_model_undo(&oracle->model, mark);
    }
    if (recorded == ZK_OK) {
        do_recorded(oracle, commit, false);
        for (uint32_t i = 0; i < call->part_count && whole; i++) {
            call->parts[i].path = commit->parts[i].path; /* with the sequence number */
            call->parts[i].place = commit->parts[i].place;
        }
    }
}

static void commit_close(struct zk_oracle *oracle, const struct zk_commit *commit)
{
    uint32_t count = zk_model_close(&oracle->model, &commit->moment);
    char buffer[ORACLE_WORDS_MAX];
    struct text text;

    if (commit->part_count == 0 || commit->part_count == count) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, "closeSession at ");
    zk_text_zxid(&text, commit->moment.zxid);
    text_format(&text, ": it removes %u ephemeral nodes, but the session has %u",
                commit->part_count, count);
    oracle_found(oracle, ZK_PROMISE_EFFECT, commit->line, &text);
}

void zk_oracle_commit(struct zk_oracle *oracle, const struct zk_commit *commit,
                      struct zk_call *call)
{
    int32_t refused;

    if (zk_model_has_failed(&oracle->model)) {
        return;
    }
    ENSURE(commit->moment.zxid >= oracle->zxid);
    oracle->zxid = commit->moment.zxid;
    if (call != NULL) {
        call->zxid = commit->moment.zxid;
        call->expected = ZK_OK;
        call->expected_at = call->part_count;
    }
    if (commit->op == OP_CLOSE_SESSION) {
        commit_close(oracle, commit);
    } else if (commit->op == OP_RECONFIG || (call != NULL && call->op == OP_RECONFIG)) {
        return; /* the model does not track membership */
    } else if (call != NULL && call->op == OP_CLOSE_SESSION) {
        return; /* refused: the session was already closed */
    } else if (call != NULL && call->part_count > 0) {
        commit_asked(oracle, commit, call);
    } else {
        (void)refused_at(commit, &refused);
        if (refused == ZK_OK) {
            do_recorded(oracle, commit, true);
        }
    }
}
