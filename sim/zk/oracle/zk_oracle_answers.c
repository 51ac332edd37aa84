/* zk_oracle_answers.c - compares responses with the model at the zxid of the reply. */
#include "sim/zk/oracle/zk_oracle_in.h"

#include "base/minmax.h"
#include "protocol/store/history.h"

#include <inttypes.h>

#define TWICE_PARTS_MAX 32u

void zk_oracle_ask(const struct zk_oracle *oracle, struct zk_call *call)
{
    call->floor = oracle->told;
}

static void answer_wrong(struct zk_oracle *oracle, const struct zk_call *call,
                         const struct zk_part *part, int64_t zxid, const struct text *why)
{
    char buffer[ORACLE_WORDS_MAX];
    struct text text;

    oracle_text_begin(&text, buffer, part, zxid);
    text_span(&text, span_make(why->at, why->len));
    oracle_found(oracle, zk_oracle_is_write(call->op) ? ZK_PROMISE_RESULT : ZK_PROMISE_READ,
                 call->line, &text);
}

/* Describe a difference, as in "version is 4, expected is 3". Returns false if there is none. */
static bool differs(struct text *why, const char *name, int64_t is, int64_t wanted)
{
    if (is == wanted) {
        return false;
    }
    text_format(why, "%s is %" PRId64 ", expected %" PRId64, name, is, wanted);
    return true;
}

static bool differs_zxid(struct text *why, const char *name, int64_t is, int64_t wanted)
{
    if (is == wanted) {
        return false;
    }
    text_format(why, "%s is ", name);
    zk_text_zxid(why, is);
    text_str(why, ", expected ");
    zk_text_zxid(why, wanted);
    return true;
}

static bool stat_differs(const struct zk_stat *is, const struct zk_stat *wanted, struct text *why)
{
    return differs_zxid(why, "czxid", is->czxid, wanted->czxid) ||
           differs_zxid(why, "mzxid", is->mzxid, wanted->mzxid) ||
           differs_zxid(why, "pzxid", is->pzxid, wanted->pzxid) ||
           (wanted->ctime != -1 && differs(why, "ctime", is->ctime, wanted->ctime)) ||
           (wanted->mtime != -1 && differs(why, "mtime", is->mtime, wanted->mtime)) ||
           differs(why, "version", is->version, wanted->version) ||
           differs(why, "cversion", is->cversion, wanted->cversion) ||
           differs(why, "aversion", is->aversion, wanted->aversion) ||
           differs(why, "ephemeralOwner", is->ephemeral_owner, wanted->ephemeral_owner) ||
           differs(why, "dataLength", is->data_length, wanted->data_length) ||
           differs(why, "numChildren", is->num_children, wanted->num_children);
}

static bool names_differ(const struct zk_found *found, uint32_t count, uint64_t names,
                         struct text *why)
{
    if (differs(why, "the number of names", found->count, count)) {
        return true;
    }
    if (found->names != names) {
        text_str(why, "the returned names differ from those in the tree");
        return true;
    }
    return false;
}

/* Does the response differ from the node at `zxid`? `why` says how. */
static bool read_differs(const struct zk_oracle *oracle, const struct zk_part *part, int64_t zxid,
                         const struct zk_found *found, struct text *why)
{
    const struct zk_model *model = &oracle->model;
    const struct zk_model_node *node = zk_model_node_at(model, part->place, zxid);
    struct zk_stat stat;

    if (found->code == ZK_NOAUTH && (node == NULL || node->acl != ZK_MODEL_ACL_OPEN)) {
        return false;
    }
    if (found->code != (node == NULL ? ZK_NONODE : ZK_OK)) {
        text_format(why, "it returned %s%s", zk_code_name(found->code),
                    node == NULL ? ", but the znode does not exist" : ", but the znode exists");
        return true;
    }
    if (node == NULL) {
        return false;
    }
    if (found->stat != NULL && zk_model_stat(model, part->place, zxid, &stat) &&
        stat_differs(found->stat, &stat, why)) {
        return true;
    }
    if (part->op == OP_GET_DATA && (found->data != node->data || found->length != node->length)) {
        text_str(why, "the returned data differs from the data written at ");
        zk_text_zxid(why, node->mzxid);
        return true;
    }
    if (part->op == OP_GET_CHILDREN || part->op == OP_GET_CHILDREN2) {
        const struct zk_model_children *children = zk_model_children_at(model, part->place, zxid);

        return names_differ(found, children->count, children->names, why);
    }
    /* Other ACLs may be redacted: digests are hidden from clients without the permission. */
    if (part->op == OP_GET_ACL && found->acl != node->acl &&
        (node->acl == ZK_MODEL_ACL_OPEN || found->acl == ZK_MODEL_ACL_OPEN)) {
        text_str(why, "the returned ACL differs from the ACL that was set");
        return true;
    }
    return false;
}

static bool is_read(int32_t op)
{
    return op == OP_EXISTS || op == OP_GET_DATA || op == OP_GET_CHILDREN ||
           op == OP_GET_CHILDREN2 || op == OP_GET_ACL;
}

/* Apache's replies may carry an older zxid than their data. Can the data be that of a later zxid?
 * The search has a limit, to keep the time linear. A read that reaches it is recorded. */
static bool may_fit_later(struct zk_oracle *oracle, const struct zk_call *call,
                          const struct zk_part *part, int64_t zxid, const struct zk_found *found)
{
    const struct zk_model *model = &oracle->model;
    char buffer[ORACLE_WORDS_MAX];
    struct text why;

    for (uint32_t i = 0; oracle->zxid_is_bound; i++) {
        zxid = zk_model_next(model, part->place, ZK_MODEL_ANY, zxid);
        text_init(&why, buffer, sizeof(buffer));
        if (zxid >= oracle->ceiling) {
            return false;
        }
        if (i == ZK_ORACLE_LATER_MAX) {
            oracle->undecided = oracle->undecided == 0 ? call->line : oracle->undecided;
            return true;
        }
        if (!read_differs(oracle, part, zxid, found, &why)) {
            return true;
        }
    }
    return false;
}

/* Is the state of the node known? If the parent may have unknown children, a node that is not in
 * the model may exist nevertheless. */
static bool is_known(struct zk_oracle *oracle, struct zk_part *part, int64_t zxid)
{
    struct zk_places *places = &oracle->model.places;
    uint32_t place = zk_model_place(&oracle->model, part);

    return zk_places_covers(places, place) && !zk_places_is_unknown(places, place, zxid) &&
           (places->doubts == 0 || zk_model_node_at(&oracle->model, place, zxid) != NULL ||
            !zk_places_is_unknown(places, zk_places_above(places, place), zxid));
}

static void answer_read(struct zk_oracle *oracle, const struct zk_call *call, int64_t zxid,
                        const struct zk_found *found)
{
    char buffer[ORACLE_WORDS_MAX];
    struct text why;
    bool compared = false;
    bool unknowable = false;

    for (uint32_t i = 0; i < call->part_count; i++) {
        struct zk_part *part = &call->parts[i];

        if (!is_read(part->op) ||
            (!zk_oracle_is_judged(found[i].code) && found[i].code != ZK_NOAUTH)) {
            continue;
        }
        if (!is_known(oracle, part, zxid)) {
            unknowable = true;
            continue;
        }
        compared = true;
        text_init(&why, buffer, sizeof(buffer));
        if (read_differs(oracle, part, zxid, &found[i], &why) &&
            !may_fit_later(oracle, call, part, zxid, &found[i])) {
            answer_wrong(oracle, call, part, zxid, &why);
            break;
        }
    }
    oracle->compared += compared ? 1 : 0;
    oracle->unknowable += unknowable && !compared ? 1 : 0;
}

static void answer_ephemerals(struct zk_oracle *oracle, const struct zk_call *call, int64_t zxid,
                              const struct zk_found *found)
{
    struct zk_moment moment = {.zxid = zxid, .session = call->session};
    char buffer[ORACLE_WORDS_MAX];
    struct text why;
    uint64_t names;
    uint32_t count = zk_model_ephemerals(&oracle->model, &moment, call->parts[0].path, &names);

    text_init(&why, buffer, sizeof(buffer));
    if (found->code != ZK_OK || oracle->model.places.doubts > 0) {
        return;
    }
    oracle->compared++;
    if (names_differ(found, count, names, &why)) {
        answer_wrong(oracle, call, &call->parts[0], zxid, &why);
    }
}

/* Does another part of the multi also change the stat of this node? Then the stat in the response
 * is an intermediate one, which exists at no zxid. */
static bool is_changed_twice(struct zk_oracle *oracle, const struct zk_call *call, uint32_t i)
{
    for (uint32_t j = 0; j < call->part_count && call->part_count <= TWICE_PARTS_MAX; j++) {
        uint32_t place = zk_model_place(&oracle->model, &call->parts[j]);

        if (j != i && (place == call->parts[i].place ||
                       zk_places_above(&oracle->model.places, place) == call->parts[i].place)) {
            return true;
        }
    }
    return call->part_count > TWICE_PARTS_MAX;
}

static bool is_other_path(const struct zk_found *found, const struct zk_part *part)
{
    return found->place != 0 ? found->place != part->place
                             : found->path.len > 0 && !span_equal(found->path, part->path);
}

/* Does the response to a successful write differ from its result? */
static bool done_differs(struct zk_oracle *oracle, const struct zk_call *call, uint32_t i,
                         const struct zk_found *found, struct text *why)
{
    struct zk_model *model = &oracle->model;
    struct zk_part *part = &call->parts[i];
    uint32_t place = zk_model_place(model, part);
    struct zk_stat stat;

    if (!zk_places_covers(&model->places, place) ||
        zk_places_is_unknown(&model->places, place, call->zxid)) {
        return false;
    }
    if (is_other_path(found, part)) {
        text_str(why, "the response has the wrong path ");
        text_quoted(why, found->path);
        return true;
    }
    if (found->stat != NULL && is_changed_twice(oracle, call, i)) {
        if (part->shown == 0 || part->shown == oracle_stat_hash(found->stat)) {
            return false;
        }
        text_str(why, "the stat is not the one that this part of the multi produced");
        return true;
    }
    return found->stat != NULL && zk_model_stat(model, place, call->zxid, &stat) &&
           stat_differs(found->stat, &stat, why);
}

/* The code that this part must have, if the transaction failed at part expected_at. */
static int32_t code_of(const struct zk_call *call, uint32_t i)
{
    if (call->expected_at == call->part_count || i < call->expected_at) {
        return ZK_OK;
    }
    return i == call->expected_at ? call->expected : ZK_RUNTIMEINCONSISTENCY;
}

static void answer_write(struct zk_oracle *oracle, const struct zk_call *call, int64_t zxid,
                         const struct zk_found *found)
{
    char buffer[ORACLE_WORDS_MAX];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    for (uint32_t i = 0; i < call->part_count; i++) {
        int32_t code = code_of(call, i);

        if (found[i].code != code) {
            text_format(&why, "it returned %s, but its transaction has the result %s",
                        zk_code_name(found[i].code), zk_code_name(code));
        } else if (call->expected_at < call->part_count ||
                   !done_differs(oracle, call, i, &found[i], &why)) {
            continue;
        }
        answer_wrong(oracle, call, &call->parts[i], zxid, &why);
        return;
    }
}

/* The operation began after a client had received `floor`, so its response must not be older. */
static void check_floor(struct zk_oracle *oracle, const struct zk_call *call, int64_t zxid)
{
    bool sync = call->op == OP_SYNC;
    const struct zk_part none = {.op = call->op};
    char buffer[ORACLE_WORDS_MAX];
    struct text text;

    if (sync ? zxid >= call->floor : zxid > call->floor) {
        return;
    }
    oracle_text_begin(&text, buffer, call->part_count > 0 ? &call->parts[0] : &none, zxid);
    text_str(&text, "it started after a client had seen zxid ");
    zk_text_zxid(&text, call->floor);
    text_str(&text,
             sync ? ", but does not make that zxid visible" : ", but did not get a higher zxid");
    oracle_found(oracle, sync ? ZK_PROMISE_SYNC : ZK_PROMISE_ORDER, call->line, &text);
}

static void answer_unknown(struct zk_oracle *oracle, const struct zk_call *call, int64_t zxid)
{
    const struct zk_part none = {.op = call->op};
    char buffer[ORACLE_WORDS_MAX];
    struct text text;

    oracle_text_begin(&text, buffer, call->part_count > 0 ? &call->parts[0] : &none, zxid);
    text_str(&text, call->zxid == 0
                        ? "it was acknowledged, but has no committed transaction"
                        : "it was acknowledged with this zxid, but its transaction has zxid ");
    if (call->zxid != 0) {
        zk_text_zxid(&text, call->zxid);
    }
    oracle_found(oracle, ZK_PROMISE_RESULT, call->line, &text);
}

/* Does the write concern a znode that the model keeps track of? */
static bool is_covered(struct zk_oracle *oracle, const struct zk_call *call)
{
    for (uint32_t i = 0; i < call->part_count; i++) {
        uint32_t place = zk_model_place(&oracle->model, &call->parts[i]);

        if (zk_places_covers(&oracle->model.places, place)) {
            return true;
        }
    }
    return false;
}

void zk_oracle_answer(struct zk_oracle *oracle, const struct zk_call *call, int64_t zxid,
                      const struct zk_found *found)
{
    if (zk_model_has_failed(&oracle->model)) {
        return;
    }
    if (zk_oracle_is_write(call->op)) {
        if (call->zxid == zxid) {
            oracle->compared += is_covered(oracle, call) ? 1 : 0;
            check_floor(oracle, call, zxid);
            answer_write(oracle, call, zxid, found);
        } else if (call->part_count > 0 && found->code == ZK_OK) {
            answer_unknown(oracle, call, zxid);
        }
    } else if (call->op == OP_SYNC && found->code == ZK_OK) {
        oracle->compared++;
        check_floor(oracle, call, zxid);
    } else if (call->op == OP_GET_EPHEMERALS) {
        answer_ephemerals(oracle, call, zxid, found);
    } else {
        answer_read(oracle, call, zxid, found);
    }
    /* A new Apache leader replies with counter 0 of its epoch, and its followers with the last
     * transaction. Both name the same state. */
    if (zxid_counter(zxid) == 0 && zxid > oracle->zxid) {
        zxid = oracle->zxid;
    }
    oracle->told = MAX(zxid, oracle->told);
}
