/* zk_recipe_checks.c - the checks `one-holder`, `registry`, `exactly-once` and `no-orphan`: the
 * guarantees of the recipes (docs/reference/recipes.md).
 *
 * Exempt: a path that the scenario also writes directly, operations with an unknown outcome, and a
 * server that lags at the end. Also a holder whose session has ended outside the conditions of
 * leases. */
#include "base/minmax.h"
#include "base/strings.h"
#include "protocol/recipes/recipe_ask.h"
#include "sim/zk/checks/zk_checks.h"
#include "tree/node.h"
#include "tree/tree.h"

static struct zk_ask *recipe_at(const struct zk_run *zk, uint32_t index)
{
    return zk_op_at(zk, zk->recipes[index]);
}

static const char *name_of(const struct zk_run *zk, const struct zk_ask *op)
{
    return sim_name(zk->run->sim, zk->clients[op->client].process);
}

static bool is_told_held(const struct zk_ask *op)
{
    return op->claim == RECIPE_CLAIM_HELD || op->claim == RECIPE_CLAIM_IN_DOUBT;
}

static bool is_turn(int32_t op)
{
    return op == RECIPE_OP_LOCK || op == RECIPE_OP_LOCK_SHARED || op == RECIPE_OP_ELECT;
}

/* Does the operation, or a part of a multi, name `path` or a node below it? */
static bool names_path(const struct zk_ask *op, struct span path)
{
    struct wire_multi cursor = op->multi;
    struct wire_request part;

    while (op->op == OP_MULTI && wire_multi_next(&cursor, &part)) {
        if (span_begins_with(part.path, path)) {
            return true;
        }
    }
    return op->op != OP_MULTI && span_begins_with(op->path, path);
}

/* Has a scenario line written to the path directly? Then the recipe guarantees nothing. */
static bool is_touched(const struct zk_run *zk, struct span path)
{
    for (uint32_t i = 1; i < zk->op_room; i++) {
        const struct zk_ask *op = zk_op_at(zk, i);

        if (op->is_write && !op->inner && names_path(op, path)) {
            return true;
        }
    }
    return false;
}

static void fail_at(struct zk_run *zk, enum zk_check check, struct span path, const char *words)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (is_touched(zk, path)) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_quoted(&text, path);
    text_str(&text, words);
    zk_fail(zk, check, &text);
}

static bool is_open_fate(const struct zk_ask *op)
{
    return !op->answered || op->code == ZK_CONNECTIONLOSS;
}

/* ---- locks and elections ---- */

static bool session_lives(const struct zk_run *zk, int64_t id)
{
    const struct zk_session *session = zk_session_find(zk, id);

    return session != NULL && session->closed_zxid == 0;
}

/* Does its client believe that it holds the path, although the servers could have prevented that?
 * With built-in servers, `client-notified` has already failed. */
static bool is_misled(const struct zk_run *zk, const struct zk_ask *op)
{
    const struct zk_session *session = zk_session_find(zk, op->session);

    return op->claim == RECIPE_CLAIM_HELD && session != NULL && zk_leases_misled(zk, session);
}

/* Why `now`, which was just granted the path, and `other` cannot both hold it; NULL: they can. A
 * claim whose session has ended does not count if its client was paused, or the reply delayed. */
static const char *why_not_both(const struct zk_run *zk, const struct zk_ask *now,
                                const struct zk_ask *other)
{
    bool shared = now->op == RECIPE_OP_LOCK_SHARED && other->op == RECIPE_OP_LOCK_SHARED;

    if (!is_turn(other->op) || !span_equal(now->path, other->path) || shared ||
        other->number == now->number || other->claim == RECIPE_CLAIM_NONE) {
        return NULL; /* equal fences: the same node, claimed twice by one owner */
    }
    if (!session_lives(zk, now->session)) {
        return is_misled(zk, now) && other->claim == RECIPE_CLAIM_HELD &&
                       session_lives(zk, other->session)
                   ? " in an expired session, while it is held by "
                   : NULL;
    }
    if (is_told_held(other) && session_lives(zk, other->session)) {
        return " while it is held by ";
    }
    if (is_misled(zk, other)) {
        return " while a server hides the expiry of its session from the holder ";
    }
    if (other->op != RECIPE_OP_LOCK_SHARED && other->number > now->number) {
        return " with a smaller fencing token than was given to ";
    }
    return NULL;
}

static void check_held(struct zk_run *zk, uint64_t tag)
{
    const struct zk_ask *now = zk_op_at(zk, tag);
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (is_turn(now->op)) {
        zk_meets(zk, ZK_CHECK_ONE_HOLDER, session_lives(zk, now->session) || is_misled(zk, now));
    }
    for (uint32_t i = 0; i < zk->recipe_count && is_turn(now->op); i++) {
        const struct zk_ask *other = recipe_at(zk, i);
        const char *why = other == now ? NULL : why_not_both(zk, now, other);

        if (why != NULL) {
            text_init(&text, buffer, sizeof(buffer));
            text_format(&text, "%s has acquired ", name_of(zk, now));
            text_quoted(&text, now->path);
            text_str(&text, why);
            text_str(&text, name_of(zk, other));
            zk_fail(zk, ZK_CHECK_ONE_HOLDER, &text);
            return;
        }
    }
}

/* A client that knows that its session has ended must have been notified of the claims that it
 * lost. */
static void check_told(struct zk_run *zk)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    for (uint32_t i = 0; i < zk->recipe_count; i++) {
        const struct zk_ask *op = recipe_at(zk, i);
        const struct zk_client *client = &zk->clients[op->client];
        bool knows = client->state == CLIENT_EXPIRED || client->state == CLIENT_CLOSED ||
                     client->session != op->session;

        if (is_turn(op->op) && is_told_held(op) && knows) {
            text_init(&text, buffer, sizeof(buffer));
            text_format(&text, "%s was never notified that it has lost ", name_of(zk, op));
            text_quoted(&text, op->path);
            zk_fail(zk, ZK_CHECK_ONE_HOLDER, &text);
            return;
        }
    }
}

/* At the end a client must not have more lock nodes than claims. It may have fewer: several claims
 * of one owner share a node. */
static void check_orphans(struct zk_run *zk, const struct zk_client *client,
                          const struct tree *tree)
{
    uint32_t nodes = 0;
    uint32_t claims = 0;
    bool has_asked = false;
    char buffer[ZK_WORDS_MAX];
    struct text text;

    for (const struct node *node = tree_ephemeral_first(tree, client->session); node != NULL;
         node = tree_linked_next(tree, node)) {
        struct span name = node_name(node);

        nodes += name.len > 32 && memcmp(name.at + 32, "__", 2) == 0;
    }
    for (uint32_t i = 0; i < zk->recipe_count; i++) {
        const struct zk_ask *op = recipe_at(zk, i);

        if (is_turn(op->op) && &zk->clients[op->client] == client) {
            has_asked = true;
            claims += !op->answered || is_told_held(op);
        }
    }
    if (has_asked) {
        zk_meets(zk, ZK_CHECK_NO_ORPHAN, true);
    }
    if (nodes > claims) {
        text_init(&text, buffer, sizeof(buffer));
        text_format(&text, "%s has %u lock nodes in the tree, but knows of only %u",
                    sim_name(zk->run->sim, client->process), nodes, claims);
        zk_fail(zk, ZK_CHECK_NO_ORPHAN, &text);
    }
}

/* ---- the registry ---- */

static bool has_member(struct recipe_answer cursor, struct span wanted)
{
    struct span name;
    struct span data;

    while (recipe_member_next(&cursor, &name, &data)) {
        if (span_equal(name, wanted)) {
            return true;
        }
    }
    return false;
}

/* Had the session of this member ended before the list was made? */
static bool is_gone_by(const struct zk_run *zk, const struct zk_ask *op, int64_t zxid)
{
    const struct zk_session *session = zk_session_find(zk, op->session);

    return session != NULL && session->closed_zxid != 0 && session->closed_zxid <= zxid;
}

/* May the recipe have created the member's node in a session that was open at `zxid`? If it then
 * fails, it reports the claim as lost before it has deleted that node. */
static bool is_created_again(const struct zk_run *zk, const struct zk_ask *member, int64_t zxid)
{
    for (uint32_t i = 1; i < zk->op_room; i++) {
        const struct zk_ask *op = zk_op_at(zk, i);
        const struct zk_session *session;

        if (!op->inner || op->op != OP_CREATE || op->client != member->client ||
            (!is_open_fate(op) && (op->code != ZK_OK || op->zxid > zxid)) ||
            op->path.len != member->path.len + 1 + member->element.len ||
            !span_begins_with(op->path, member->path) ||
            !span_equal(span_make(op->path.at + member->path.len + 1, member->element.len),
                        member->element)) {
            continue;
        }
        session = zk_session_find(zk, op->session);
        if (session != NULL && (session->closed_zxid == 0 || session->closed_zxid > zxid)) {
            return true;
        }
    }
    return false;
}

/* May there have been a member with this name at that time? Also true if none is known. */
static bool may_be_there(const struct zk_run *zk, const struct zk_ask *list, struct span name)
{
    bool known = false;

    for (uint32_t i = 0; i < zk->recipe_count; i++) {
        const struct zk_ask *op = recipe_at(zk, i);

        if (op->op == RECIPE_OP_REGISTER && span_equal(op->path, list->path) &&
            span_equal(op->element, name)) {
            if (!op->answered || !is_gone_by(zk, op, list->number) ||
                is_created_again(zk, op, list->number)) {
                return true;
            }
            known = true;
        }
    }
    return !known;
}

static bool has_registered(const struct zk_run *zk, struct span path)
{
    for (uint32_t i = 0; i < zk->recipe_count; i++) {
        if (recipe_at(zk, i)->op == RECIPE_OP_REGISTER &&
            span_equal(recipe_at(zk, i)->path, path)) {
            return true;
        }
    }
    return false;
}

static void check_members(struct zk_run *zk, const struct zk_ask *list, struct span answer)
{
    struct recipe_answer members;
    struct recipe_answer cursor;
    uint32_t server = zk->clients[list->client].server;
    bool read_only = zk_is_server(zk, server) && zk->servers[server].read_only;
    struct span name;
    struct span data;

    if (recipe_answer_decode(answer, &members) != ERR_OK || !has_registered(zk, list->path)) {
        return;
    }
    zk_meets(zk, ZK_CHECK_REGISTRY, !read_only && !is_touched(zk, list->path));
    if (read_only) {
        return; /* such a server also shows uncommitted data */
    }
    for (uint32_t i = 0; i < zk->recipe_count; i++) {
        const struct zk_ask *op = recipe_at(zk, i);

        if (op->op == RECIPE_OP_REGISTER && span_equal(op->path, list->path) && is_told_held(op) &&
            op->number <= list->number && session_lives(zk, op->session) &&
            !has_member(members, op->element)) {
            fail_at(zk, ZK_CHECK_REGISTRY, list->path,
                    ": the member list omits a registered member");
        }
    }
    cursor = members;
    while (recipe_member_next(&cursor, &name, &data)) {
        if (!may_be_there(zk, list, name)) {
            fail_at(zk, ZK_CHECK_REGISTRY, list->path,
                    ": the member list contains a member whose session was closed");
        }
    }
}

/* ---- queues and counters ---- */

/* Is there an earlier enqueue with the same path and the same element? */
static bool is_repeated(const struct zk_run *zk, uint32_t index)
{
    const struct zk_ask *op = recipe_at(zk, index);

    for (uint32_t i = 0; i < index; i++) {
        const struct zk_ask *before = recipe_at(zk, i);

        if (before->op == op->op && span_equal(before->path, op->path) &&
            (op->op == RECIPE_OP_COUNT || span_equal(before->element, op->element))) {
            return true;
        }
    }
    return false;
}

/* How often the element is in the queue now. */
static int64_t count_left(struct zk_run *zk, const struct tree *tree, const struct zk_ask *put)
{
    const struct node *top;
    struct bytes path;
    int64_t count = 0;

    bytes_init(&path, zk->run->mem);
    bytes_raw(&path, put->path.at, put->path.len);
    bytes_raw(&path, "/entries", 8);
    top = tree_find(tree, bytes_span(&path));
    for (const struct node *at = top == NULL || top->more == NULL ? NULL : top->more->first_child;
         at != NULL; at = at->next) {
        count += span_equal(node_data(at), put->element);
    }
    bytes_drop(&path);
    return count;
}

/* How many copies of an element are missing; < 0: there are too many, counting those that were
 * taken. */
static int64_t element_balance(struct zk_run *zk, const struct tree *tree, const struct zk_ask *put)
{
    int64_t seen = count_left(zk, tree, put);
    int64_t sure = 0;
    int64_t maybe = 0;

    for (uint32_t i = 0; i < zk->recipe_count; i++) {
        const struct zk_ask *op = recipe_at(zk, i);

        if (!span_equal(op->path, put->path)) {
            continue;
        }
        if (op->op == RECIPE_OP_ENQUEUE && span_equal(op->element, put->element)) {
            sure += op->answered && op->code == ZK_OK;
            maybe += is_open_fate(op);
        }
        seen += op->op == RECIPE_OP_DEQUEUE && op->answered && op->code == ZK_OK &&
                span_equal(op->result, put->element);
    }
    return seen > sure + maybe ? -1 : (sure > seen ? sure - seen : 0);
}

static void check_queues(struct zk_run *zk, const struct tree *tree)
{
    const struct zk_ask *lost = NULL;
    struct span counted = {0};
    int64_t missing = 0;

    for (uint32_t i = 0; i < zk->recipe_count; i++) {
        const struct zk_ask *op = recipe_at(zk, i);
        int64_t balance;

        if (op->op == RECIPE_OP_DEQUEUE) { /* one with unknown outcome may have taken an element */
            missing -= is_open_fate(op);
        }
        if (op->op != RECIPE_OP_ENQUEUE || is_repeated(zk, i)) {
            continue;
        }
        if (op->answered && op->code == ZK_OK && !span_equal(op->path, counted)) {
            counted = op->path;
            zk_meets(zk, ZK_CHECK_EXACTLY_ONCE, !is_touched(zk, op->path));
        }
        balance = element_balance(zk, tree, op);
        if (balance < 0) {
            fail_at(zk, ZK_CHECK_EXACTLY_ONCE, op->path, ": the queue has duplicated an element");
        } else if (balance > 0) {
            missing += balance;
            lost = op;
        }
    }
    if (missing > 0 && lost != NULL) {
        fail_at(zk, ZK_CHECK_EXACTLY_ONCE, lost->path, ": the queue has lost an element");
    }
}

static void check_counter(struct zk_run *zk, const struct tree *tree, struct span path)
{
    const struct node *node = tree_find(tree, path);
    int64_t low = 0;
    int64_t high = 0;
    int64_t is = 0;

    for (uint32_t i = 0; i < zk->recipe_count; i++) {
        const struct zk_ask *op = recipe_at(zk, i);

        if (op->op != RECIPE_OP_COUNT || !span_equal(op->path, path)) {
            continue;
        }
        if (op->answered && op->code == ZK_OK) {
            low += op->by;
            high += op->by;
        } else if (is_open_fate(op)) {
            low += MIN(op->by, 0);
            high += MAX(op->by, 0);
        }
    }
    if (node != NULL && node->data_len > 0 && text_parse_i64(node_data(node), &is) != ERR_OK) {
        return;
    }
    zk_meets(zk, ZK_CHECK_EXACTLY_ONCE, !is_touched(zk, path));
    if (is < low || is > high) {
        fail_at(zk, ZK_CHECK_EXACTLY_ONCE, path,
                ": the counter does not equal the sum of its increments");
    }
}

/* ---- the end ---- */

/* Does the tree contain all results that the recipes have received? */
static bool is_new_enough(const struct zk_run *zk, const struct tree *tree)
{
    for (uint32_t i = 1; i < zk->op_room; i++) {
        if (zk_op_at(zk, i)->inner && zk_op_at(zk, i)->zxid > tree_zxid(tree)) {
            return false;
        }
    }
    return true;
}

/* Is the client's closeSession still waiting for a leader? Until then all its requests are
 * refused. */
static bool is_closing(const struct zk_run *zk, uint32_t client)
{
    for (uint32_t i = 1; i < zk->op_room; i++) {
        const struct zk_ask *op = zk_op_at(zk, i);

        if (op->op == OP_CLOSE_SESSION && op->client == client && !op->answered) {
            return true;
        }
    }
    return false;
}

static void check_tree(struct zk_run *zk, uint32_t process, const struct server_view *view)
{
    const struct tree *tree = view->tree;

    (void)process;
    if (zk->recipe_count == 0 || !is_new_enough(zk, tree)) {
        return;
    }
    for (uint32_t i = 0; i < zk->client_count; i++) {
        const struct zk_client *client = &zk->clients[i];

        if (client->state == CLIENT_CONNECTED && !is_closing(zk, i) && client->inner_open == 0 &&
            sim_is_up(zk->run->sim, client->process)) {
            check_orphans(zk, client, tree);
        }
    }
    check_told(zk);
    check_queues(zk, tree);
    for (uint32_t i = 0; i < zk->recipe_count; i++) {
        if (recipe_at(zk, i)->op == RECIPE_OP_COUNT && !is_repeated(zk, i)) {
            check_counter(zk, tree, recipe_at(zk, i)->path);
        }
    }
}

static void after_claim(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    (void)process;
    if (effect->b == RECIPE_CLAIM_HELD && zk_op_of(zk, effect->a) != NULL) {
        check_held(zk, effect->a);
    }
}

static void on_result(struct zk_run *zk, const struct zk_ask *op, struct span answer)
{
    if (op->op == RECIPE_OP_MEMBERS && op->code == ZK_OK) {
        check_members(zk, op, answer);
    }
}

const struct zk_family zk_recipe_checks_family = {
    .checks = ZK_CHECK_BIT(ONE_HOLDER) | ZK_CHECK_BIT(NO_ORPHAN) | ZK_CHECK_BIT(REGISTRY) |
              ZK_CHECK_BIT(EXACTLY_ONCE),
    .on_recipe_result = on_result,
    .on_tree = {[ZK_TREE_FINAL] = check_tree, [ZK_TREE_DERIVED] = check_tree},
    .after_trace = {[TRACE_CLAIM] = after_claim},
};
