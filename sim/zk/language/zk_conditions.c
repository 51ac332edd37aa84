/* zk_conditions.c - conditions of `when` and `expect` about servers and the ensemble. */
#include "base/array.h"
#include "sim/runner/builtin.h"
#include "sim/zk/checks/zk_checks.h"
#include "sim/zk/facts/zk_planned.h"
#include "sim/zk/language/zk_asks.h"
#include "sim/zk/language/zk_fork.h"
#include "sim/zk/language/zk_liveness.h"
#include "sim/zk/language/zk_recipes.h"
#include "sim/zk/language/zk_stored.h"
#include "sim/zk/language/zk_verbs.h"
#include "sim/zk/zk_guest.h"
#include "sim/zk/zk_tables.h"

#include <inttypes.h>

static void why_process(const struct zk_run *zk, struct guest_answer *answer, uint32_t process,
                        const char *what)
{
    if (process != SIM_NONE) {
        text_str(answer->why, sim_name(zk->run->sim, process));
        text_char(answer->why, ' ');
    }
    text_str(answer->why, what);
}

/* The servers that a condition is about: the given ones, or all that are up. */
static void who_of(struct guest_run *run, const struct guest_value *value, struct guest_set *set)
{
    if (value->given) {
        *set = value->set;
        return;
    }
    guest_servers(run, set);
    for (uint32_t p = guest_set_next(set, 0); p != SIM_NONE; p = guest_set_next(set, p + 1)) {
        if (!sim_is_up(run->sim, p) || !zk_is_server(run->state, p)) {
            set->bits[p / 64] &= ~(1ull << (p % 64));
        }
    }
}

/* Test each server in `value`; the first one that fails is given as the reason. */
static enum guest_truth
all_of(struct guest_run *run, const struct guest_value *value, struct guest_answer *answer,
       bool (*test)(struct zk_run *zk, uint32_t process, const void *context, struct text *why),
       const void *context)
{
    struct zk_run *zk = run->state;
    struct guest_set set;
    char buffer[160];
    struct text why;

    who_of(run, value, &set);
    if (guest_set_next(&set, 0) == SIM_NONE) {
        text_str(answer->why, "there is no such server");
        return GUEST_NOT_YET;
    }
    for (uint32_t p = guest_set_next(&set, 0); p != SIM_NONE; p = guest_set_next(&set, p + 1)) {
        text_init(&why, buffer, sizeof(buffer));
        if (!zk_is_server(zk, p)) {
            text_str(&why, "is not a server");
        } else if (test(zk, p, context, &why)) {
            answer->process = p;
            continue;
        }
        why_process(zk, answer, p, buffer);
        answer->process = SIM_NONE;
        return GUEST_NOT_YET;
    }
    return GUEST_HOLDS;
}

/* ---- leader ---- */

enum leader_how {
    LEADER_READY,
    LEADER_ELECTED,
    LEADER_NONE
};
static const struct guest_param leader_params[] = {
    {.name = "HOW", .kind = GUEST_CHOICE, .words = "ready|elected|none"}};

static enum guest_truth ask_leader(struct guest_run *run, const struct guest_value *values,
                                   struct guest_answer *answer)
{
    const struct zk_run *zk = run->state;
    uint32_t found = SIM_NONE;

    for (uint32_t p = 0; p < zk->server_count; p++) {
        const struct zk_server *server = &zk->servers[p];
        bool leads = server->role == ROLE_LEADING || server->role == ROLE_STANDALONE;

        if (values[0].number == LEADER_READY && guest_is_paused(run, p)) {
            continue;
        }
        if (leads && (values[0].number == LEADER_ELECTED ||
                      (server->serving && server->current >= zk->epoch))) {
            found = p;
        }
    }
    if (values[0].number == LEADER_NONE) {
        if (found == SIM_NONE) {
            return GUEST_HOLDS;
        }
        why_process(zk, answer, found, "leads");
        return GUEST_NOT_YET;
    }
    if (found == SIM_NONE) {
        text_str(answer->why, values[0].number == LEADER_ELECTED ? "no server is elected"
                                                                 : "no leader is serving clients");
        return GUEST_NOT_YET;
    }
    answer->process = found;
    return GUEST_HOLDS;
}

/* ---- epochs, votes, rounds, zxids ---- */

static bool same_number(struct text *why, const char *what, int64_t is, int64_t wanted)
{
    if (is == wanted) {
        return true;
    }
    text_format(why, "has %s %" PRId64, what, is);
    return false;
}

static const struct guest_param epoch_params[] = {
    {.name = "EPOCH", .kind = GUEST_NUMBER},
    {.name = "at", .kind = GUEST_CHOICE, .flags = GUEST_OPTIONAL, .words = "at"},
    {.name = "WHO", .kind = GUEST_ROLE, .flags = GUEST_OPTIONAL},
};

static bool has_epoch(struct zk_run *zk, uint32_t process, const void *context, struct text *why)
{
    const struct guest_value *values = context;

    return same_number(why, "epoch", zk->servers[process].current, values[0].number);
}

static enum guest_truth ask_epoch(struct guest_run *run, const struct guest_value *values,
                                  struct guest_answer *answer)
{
    const struct zk_run *zk = run->state;

    if (values[2].given) {
        return all_of(run, &values[2], answer, has_epoch, values);
    }
    if (zk->epoch == values[0].number) {
        answer->process = zk->leader;
        return GUEST_HOLDS;
    }
    text_format(answer->why, "the newest established epoch is %" PRId64, zk->epoch);
    return zk->epoch > values[0].number ? GUEST_VIOLATED : GUEST_NOT_YET;
}

static const struct guest_param number_params[] = {
    {.name = "NUMBER", .kind = GUEST_NUMBER},
    {.name = "at", .kind = GUEST_CHOICE, .flags = GUEST_OPTIONAL, .words = "at"},
    {.name = "WHO", .kind = GUEST_ROLE, .flags = GUEST_OPTIONAL},
};

static bool has_round(struct zk_run *zk, uint32_t process, const void *context, struct text *why)
{
    const struct guest_value *values = context;

    return same_number(why, "round", zk->servers[process].round, values[0].number);
}

static enum guest_truth ask_round(struct guest_run *run, const struct guest_value *values,
                                  struct guest_answer *answer)
{
    return all_of(run, &values[2], answer, has_round, values);
}

static const struct guest_param vote_params[] = {
    {.name = "LEADER", .kind = GUEST_ROLE},
    {.name = "by", .kind = GUEST_CHOICE, .flags = GUEST_OPTIONAL, .words = "by"},
    {.name = "WHO", .kind = GUEST_ROLE, .flags = GUEST_OPTIONAL},
};

static bool in_set(const struct zk_run *zk, const struct guest_set *set, int64_t sid,
                   struct text *why, const char *does)
{
    if (sid > 0 && guest_set_has(set, zk_process(zk, sid))) {
        return true;
    }
    text_str(why, does);
    if (sid > 0) {
        zk_text_server(zk, why, sid);
    } else {
        text_str(why, "no server");
    }
    return false;
}

static bool has_vote(struct zk_run *zk, uint32_t process, const void *context, struct text *why)
{
    const struct guest_value *values = context;

    return in_set(zk, &values[0].set, zk->servers[process].votes_for, why, "votes for ");
}

static enum guest_truth ask_vote(struct guest_run *run, const struct guest_value *values,
                                 struct guest_answer *answer)
{
    return all_of(run, &values[2], answer, has_vote, values);
}

static const struct guest_param follows_params[] = {
    {.name = "WHO", .kind = GUEST_ROLE},
    {.name = "LEADER", .kind = GUEST_ROLE},
};

static bool has_leader(struct zk_run *zk, uint32_t process, const void *context, struct text *why)
{
    const struct guest_value *values = context;
    const struct zk_server *server = &zk->servers[process];

    if (!server->serving || guest_is_paused(zk->run, process)) {
        text_str(why, "is not serving clients");
        return false;
    }
    return in_set(zk, &values[1].set, server->follows, why, "follows ");
}

static enum guest_truth ask_follows(struct guest_run *run, const struct guest_value *values,
                                    struct guest_answer *answer)
{
    return all_of(run, &values[0], answer, has_leader, values);
}

bool zk_zxid_read(struct span text, int64_t *zxid)
{
    uint64_t epoch;
    uint64_t counter;

    for (size_t i = 0; i < text.len; i++) {
        if (text.at[i] == ':') {
            if (text_parse_u64(span_make(text.at, i), &epoch) != ERR_OK ||
                text_parse_u64(span_make(text.at + i + 1, text.len - i - 1), &counter) != ERR_OK ||
                epoch > INT32_MAX || counter > UINT32_MAX) {
                return false;
            }
            *zxid = zxid_make((int64_t)epoch, (uint32_t)counter);
            return true;
        }
    }
    if (text.len > 2 && text.at[0] == '0' && text.at[1] == 'x' &&
        text_parse_hex(span_make(text.at + 2, text.len - 2), &epoch) == ERR_OK) {
        *zxid = (int64_t)epoch;
        return true;
    }
    return false;
}

static const struct guest_param zxid_params[] = {
    {.name = "ZXID", .kind = GUEST_WORD},
    {.name = "at", .kind = GUEST_CHOICE, .flags = GUEST_OPTIONAL, .words = "at"},
    {.name = "WHO", .kind = GUEST_ROLE, .flags = GUEST_OPTIONAL},
};

static bool has_zxid(struct zk_run *zk, uint32_t process, const void *context, struct text *why)
{
    const struct guest_value *values = context;
    struct server_view view;
    int64_t wanted;

    if (!zk_zxid_read(values[0].text, &wanted)) {
        guest_warn(zk->run, "bad-zxid", span_text("the zxid must be written as EPOCH:COUNTER"));
        text_str(why, "cannot be checked: write the zxid as EPOCH:COUNTER");
        return false;
    }
    if (!zk_view(zk, process, &view)) {
        text_str(why, "is down");
        return false;
    }
    if (view.last_zxid == wanted) {
        return true;
    }
    text_str(why, "has ");
    zk_text_zxid(why, view.last_zxid);
    return false;
}

static enum guest_truth ask_zxid(struct guest_run *run, const struct guest_value *values,
                                 struct guest_answer *answer)
{
    return all_of(run, &values[2], answer, has_zxid, values);
}

/* ---- members ---- */

static enum guest_truth ask_members(struct guest_run *run, const struct guest_value *values,
                                    struct guest_answer *answer)
{
    return all_of(run, &values[2], answer, zk_has_members, values);
}

/* ---- converged, synced ---- */

static const struct guest_param who_params[] = {
    {.name = "WHO", .kind = GUEST_ROLE, .flags = GUEST_OPTIONAL}};

static enum guest_truth ask_halted(struct guest_run *run, const struct guest_value *values,
                                   struct guest_answer *answer)
{
    const struct zk_run *zk = run->state;

    (void)values;
    for (uint32_t p = 0; p < zk->server_count; p++) {
        if (zk->servers[p].ever_halted) {
            answer->process = p;
            text_format(answer->why, "%s has exited", sim_name(run->sim, p));
            return GUEST_HOLDS;
        }
    }
    return GUEST_NOT_YET;
}

static enum guest_truth ask_changing(struct guest_run *run, const struct guest_value *values,
                                     struct guest_answer *answer)
{
    return all_of(run, &values[0], answer, zk_is_changing, values);
}

/* Describe the first difference between two servers. Returns false if there is none. */
static bool servers_differ(const struct zk_run *zk, struct guest_answer *answer,
                           const uint32_t processes[2], const struct server_view views[2])
{
    const char *other = sim_name(zk->run->sim, processes[0]);

    if (zk_ledger_plain(&zk->ledger, tree_zxid(views[1].tree)) !=
        zk_ledger_plain(&zk->ledger, tree_zxid(views[0].tree))) {
        why_process(zk, answer, processes[1], "is at ");
        zk_text_zxid(answer->why, tree_zxid(views[1].tree));
        text_format(answer->why, ", but %s is at ", other);
        zk_text_zxid(answer->why, tree_zxid(views[0].tree));
    } else if (tree_digest(views[1].tree) != tree_digest(views[0].tree)) {
        why_process(zk, answer, processes[1], "has different data than ");
        text_format(answer->why, "%s, although both are at ", other);
        zk_text_zxid(answer->why, tree_zxid(views[0].tree));
    } else if (zk_ledger_plain(&zk->ledger, views[1].last_zxid) !=
               zk_ledger_plain(&zk->ledger, views[0].last_zxid)) {
        why_process(zk, answer, processes[1], "has the same data as ");
        text_format(answer->why, "%s, but its log ends at ", other);
        zk_text_zxid(answer->why, views[1].last_zxid);
        text_format(answer->why, " and that of %s at ", other);
        zk_text_zxid(answer->why, views[0].last_zxid);
    } else {
        return false;
    }
    return true;
}

static enum guest_truth ask_converged(struct guest_run *run, const struct guest_value *values,
                                      struct guest_answer *answer)
{
    struct zk_run *zk = run->state;
    struct server_view first = {.tree = NULL};
    struct guest_set set;
    bool runs = false;

    if (zk_fork_hides_trees(run, &values[0])) {
        return GUEST_NOT_YET;
    }
    who_of(run, &values[0], &set);
    for (uint32_t p = guest_set_next(&set, 0); p != SIM_NONE; p = guest_set_next(&set, p + 1)) {
        struct server_view view;

        if (!zk_is_server(zk, p) || !zk_view(zk, p, &view)) {
            why_process(zk, answer, p, "is down");
            return GUEST_NOT_YET;
        }
        if (!zk->servers[p].serving || view.tree == NULL) {
            why_process(zk, answer, p, "is not serving clients");
            return GUEST_NOT_YET;
        }
        runs = runs || !guest_is_paused(run, p);
        if (first.tree == NULL) {
            first = view;
        } else if (servers_differ(zk, answer, (uint32_t[]){guest_set_next(&set, 0), p},
                                  (struct server_view[]){first, view})) {
            return GUEST_NOT_YET;
        }
    }
    if (!runs) {
        text_str(answer->why, "no server is running");
        return GUEST_NOT_YET;
    }
    return GUEST_HOLDS;
}

static const struct guest_param synced_params[] = {
    {.name = "WHO", .kind = GUEST_ROLE},
    {.name = "by", .kind = GUEST_CHOICE, .words = "by"},
    {.name = "MODE", .kind = GUEST_CHOICE, .words = "diff|trunc|snap"},
};

static bool has_synced(struct zk_run *zk, uint32_t process, const void *context, struct text *why)
{
    static const char *const words[] = {"was synced by DIFF", "was synced by TRUNC",
                                        "was synced by SNAP"};
    const struct guest_value *values = context;
    const struct zk_server *server = &zk->servers[process];

    if (!server->serving || server->role == ROLE_LEADING) {
        text_str(why, "is not following a leader");
        return false;
    }
    if (!server->synced || (int64_t)server->mode != values[2].number) {
        text_str(why, server->synced ? words[server->mode] : "was never synced");
        return false;
    }
    return true;
}

static enum guest_truth ask_synced(struct guest_run *run, const struct guest_value *values,
                                   struct guest_answer *answer)
{
    return all_of(run, &values[0], answer, has_synced, values);
}

/* ---- the tree of servers ---- */

#define NODE_PARAM \
    {.name = "PATH", .kind = GUEST_WORD, .flags = GUEST_NAMED | GUEST_PATH, .words = ZK_NODES_KNOWN}
static const struct guest_param value_params[] = {
    NODE_PARAM,
    {.name = "DATA", .kind = GUEST_TEXT},
    {.name = "at", .kind = GUEST_CHOICE, .flags = GUEST_OPTIONAL, .words = "at"},
    {.name = "WHO", .kind = GUEST_ROLE, .flags = GUEST_OPTIONAL},
};
static const struct guest_param path_params[] = {
    NODE_PARAM,
    {.name = "at", .kind = GUEST_CHOICE, .flags = GUEST_OPTIONAL, .words = "at"},
    {.name = "WHO", .kind = GUEST_ROLE, .flags = GUEST_OPTIONAL},
};

static const struct node *node_at(struct zk_run *zk, uint32_t process, struct span path,
                                  struct text *why)
{
    struct server_view view;
    const struct node *node;

    if (!zk_view(zk, process, &view)) {
        text_str(why, "is down");
        return NULL;
    }
    if (view.tree == NULL) {
        text_str(why, "is loading");
        return NULL;
    }
    node = tree_find(view.tree, path);
    if (node == NULL) {
        text_str(why, "does not have ");
        text_quoted(why, path);
    }
    return node;
}

static bool has_value(struct zk_run *zk, uint32_t process, const void *context, struct text *why)
{
    const struct guest_value *values = context;
    const struct node *node = node_at(zk, process, values[0].text, why);

    if (node == NULL) {
        return false;
    }
    if (span_equal(node_data(node), values[1].text)) {
        return true;
    }
    text_str(why, "has \"");
    text_quoted(why, node_data(node));
    text_char(why, '"');
    return false;
}

static enum guest_truth ask_value(struct guest_run *run, const struct guest_value *values,
                                  struct guest_answer *answer)
{
    if (zk_fork_hides_trees(run, &values[3])) {
        return GUEST_NOT_YET;
    }
    return all_of(run, &values[3], answer, has_value, values);
}

static bool has_node(struct zk_run *zk, uint32_t process, const void *context, struct text *why)
{
    const struct guest_value *values = context;

    return node_at(zk, process, values[0].text, why) != NULL;
}

static enum guest_truth ask_exists(struct guest_run *run, const struct guest_value *values,
                                   struct guest_answer *answer)
{
    if (zk_fork_hides_trees(run, &values[2])) {
        return GUEST_NOT_YET;
    }
    return all_of(run, &values[2], answer, has_node, values);
}

static bool lacks_node(struct zk_run *zk, uint32_t process, const void *context, struct text *why)
{
    const struct guest_value *values = context;
    struct server_view view;

    if (!zk_view(zk, process, &view) || view.tree == NULL) {
        text_str(why, "is down or loading");
        return false;
    }
    if (tree_find(view.tree, values[0].text) == NULL) {
        return true;
    }
    text_str(why, "has ");
    text_quoted(why, values[0].text);
    return false;
}

static enum guest_truth ask_absent(struct guest_run *run, const struct guest_value *values,
                                   struct guest_answer *answer)
{
    if (zk_fork_hides_trees(run, &values[2])) {
        return GUEST_NOT_YET;
    }
    return all_of(run, &values[2], answer, lacks_node, values);
}

/* ---- progress of an operation ---- */

static const struct guest_param op_params[] = {
    {.name = "OP", .kind = GUEST_OP},
    {.name = "at", .kind = GUEST_CHOICE, .flags = GUEST_OPTIONAL, .words = "at"},
    {.name = "WHO", .kind = GUEST_ROLE, .flags = GUEST_OPTIONAL},
};

static const struct zk_ask *op_of(const struct zk_run *zk, const struct guest_value *value,
                                  struct text *why)
{
    const struct zk_ask *op = value->op == NULL ? NULL : zk_op_of(zk, value->op->tag);

    if (op == NULL) {
        text_str(why, "does not have the operation, which was never started");
    } else if (op->zxid == 0) {
        text_str(why, "does not have the operation, which was never proposed");
        op = NULL;
    }
    return op;
}

static bool has_logged(struct zk_run *zk, uint32_t process, const void *context, struct text *why)
{
    const struct guest_value *values = context;
    const struct zk_ask *op = op_of(zk, &values[0], why);

    if (op == NULL) {
        return false;
    }
    if (zk_ledger_contains(&zk->ledger, zk->servers[process].durable, op->zxid)) {
        return true;
    }
    text_str(why, "has only ");
    zk_text_zxid(why, zk->servers[process].durable);
    text_str(why, " on disk");
    return false;
}

static enum guest_truth ask_logged(struct guest_run *run, const struct guest_value *values,
                                   struct guest_answer *answer)
{
    if (zk_fork_hides_txns(run)) {
        return GUEST_NOT_YET;
    }
    return all_of(run, &values[2], answer, has_logged, values);
}

static bool has_applied(struct zk_run *zk, uint32_t process, const void *context, struct text *why)
{
    const struct guest_value *values = context;
    const struct zk_ask *op = op_of(zk, &values[0], why);
    struct server_view view;

    if (op == NULL) {
        return false;
    }
    if (!zk_view(zk, process, &view) || view.tree == NULL) {
        text_str(why, "is down or loading");
        return false;
    }
    if (zk_ledger_contains(&zk->ledger, tree_zxid(view.tree), op->zxid)) {
        return true;
    }
    text_str(why, "is only at ");
    zk_text_zxid(why, tree_zxid(view.tree));
    return false;
}

static enum guest_truth ask_applied(struct guest_run *run, const struct guest_value *values,
                                    struct guest_answer *answer)
{
    if (zk_fork_hides_txns(run)) {
        return GUEST_NOT_YET;
    }
    return all_of(run, &values[2], answer, has_applied, values);
}

static const struct guest_param one_op_params[] = {{.name = "OP", .kind = GUEST_OP}};

static enum guest_truth ask_committed(struct guest_run *run, const struct guest_value *values,
                                      struct guest_answer *answer)
{
    const struct zk_run *zk = run->state;
    const struct zk_ask *op = values[0].op == NULL ? NULL : zk_op_of(zk, values[0].op->tag);
    const struct zk_txn *txn =
        op == NULL || op->zxid == 0 ? NULL : zk_ledger_find(&zk->ledger, op->zxid);

    if (zk_fork_hides_txns(run)) {
        return GUEST_NOT_YET;
    }
    if (txn != NULL && txn->committed) {
        return GUEST_HOLDS;
    }
    text_str(answer->why, txn == NULL ? "the operation was never proposed"
                                      : "the operation is proposed, but not committed");
    return GUEST_NOT_YET;
}

#define PARAMS(array) (array), ARRAY_COUNT(array)

const struct guest_condition zk_conditions[] = {
    {"leader", PARAMS(leader_params),
     "the leader's state is {HOW} (ready: established and serving clients; elected: a server "
     "considers itself elected; none: no server serves as leader)",
     ask_leader},
    {"epoch", PARAMS(epoch_params), "the epoch is {EPOCH}[ in the currentEpoch file of {WHO}]",
     ask_epoch},
    {"round", PARAMS(number_params), "the election round[ of {WHO}] is {NUMBER}", ask_round},
    {"votes", PARAMS(vote_params), "the vote[ of {WHO}] is for {LEADER}", ask_vote},
    {"follows", PARAMS(follows_params),
     "{LEADER} is the leader of {WHO}, which must be serving clients", ask_follows},
    {"zxid", PARAMS(zxid_params), "the history[ of {WHO}] ends with {ZXID} (EPOCH:COUNTER)",
     ask_zxid},
    {"members", zk_members_params, 4,
     "the active membership[ on {WHO}] is {MEMBERS} (in order of id)[, with configuration version "
     "{version}]",
     ask_members},
    {"changing", PARAMS(who_params),
     "a reconfiguration is known[ to {WHO}], but is not yet known to be committed", ask_changing},
    {"halted", NULL, 0, "a server has exited by itself", ask_halted},
    {"converged", PARAMS(who_params), "all running servers[ among {WHO}] serve the same tree",
     ask_converged},
    {"synced", PARAMS(synced_params),
     "the leader has used {MODE} to synchronise {WHO}, which must be serving clients", ask_synced},
    {"value", PARAMS(value_params), "{PATH} has the data {DATA} in the tree[ of {WHO}]", ask_value},
    {"present", PARAMS(path_params), "{PATH} exists in the tree[ of {WHO}]", ask_exists},
    {"absent", PARAMS(path_params), "{PATH} does not exist in the tree[ of {WHO}]", ask_absent},
    {"logged", PARAMS(op_params), "the transaction of {OP} is on the disk[ of {WHO}]", ask_logged},
    {"applied", PARAMS(op_params), "the transaction of {OP} is applied to the tree[ of {WHO}]",
     ask_applied},
    {"committed", PARAMS(one_op_params), "the transaction of {OP} is committed", ask_committed},
    {"history", zk_history_params, 1,
     "every response to a client follows from the committed transactions ({HOW})", zk_ask_history},
    ZK_LIVENESS_CONDITIONS,
    ZK_CLIENT_CONDITIONS,
    ZK_RECIPE_CONDITION,
    ZK_STORED_CONDITION,
    ZK_HAS_FILE_CONDITION,
    {"responded", zk_responded_params, 2,
     "{SERVER} has responded to its last hand-over, shed, snapshot or restore with {STATUS}",
     zk_ask_responded},
    {"replied", zk_replied_params, 2,
     "the response of {SERVER} to its last `admin` command contains {TEXT}", zk_ask_replied},
};
static_assert(ARRAY_COUNT(zk_conditions) == ZK_CONDITIONS, "zk_tables.h knows how many");
