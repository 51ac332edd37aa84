#include "sim/zk/language/zk_asks.h"

#include "protocol/recipes/recipe_ask.h"
#include "sim/zk/checks/zk_watches.h"
#include "sim/zk/language/zk_fork.h"
#include "sim/zk/language/zk_verbs.h"
#include "sim/zk/zk_tables.h"
#include "tree/code.h"

#include <inttypes.h>

static const struct zk_client *client_in(struct guest_run *run, const struct guest_value *value,
                                         struct guest_answer *answer)
{
    const struct zk_run *zk = run->state;
    uint32_t process = guest_set_next(&value->set, 0);
    const struct zk_client *client = process == SIM_NONE ? NULL : zk_client_of(zk, process);

    if (client == NULL && process != SIM_NONE) {
        guest_warn(run, "not-a-client", span_text("the condition needs a client, not a server"));
    } else if (guest_set_count(&value->set) > 1) {
        guest_warn(run, "first-only",
                   span_text("the condition tests only the first of several clients; write one "
                             "line for each client"));
    }
    if (client == NULL) {
        text_str(answer->why, "there is no such client");
    }
    return client;
}

/* The session and the watches of an application are not known. */
static const struct zk_client *builtin_client_in(struct guest_run *run,
                                                 const struct guest_value *value,
                                                 struct guest_answer *answer)
{
    const struct zk_client *client = client_in(run, value, answer);

    if (client != NULL && sim_is_program(run->sim, client->process)) {
        guest_warn(
            run, "not-a-client",
            span_text("the condition needs a built-in client; for a program, use `printed`"));
    }
    return client;
}

/* ---- sessions ---- */

enum session_how {
    SESSION_IS_OPEN,
    SESSION_IS_EXPIRED,
    SESSION_IS_CLOSED,
    SESSION_IS_GONE,
    SESSION_IS_LOCAL
};
const struct guest_param zk_session_params[2] = {
    {.name = "CLIENT", .kind = GUEST_ROLE},
    {.name = "HOW", .kind = GUEST_CHOICE, .words = "open|expired|closed|gone|local"},
};

/* A local session: one server has it, but it is not in the shared table. */
static enum guest_truth ask_local(struct zk_run *zk, int64_t session, struct guest_answer *answer)
{
    const char *why = "no server has it as a local session";
    enum guest_truth truth = GUEST_NOT_YET;

    for (uint32_t p = 0; p < zk->server_count; p++) {
        struct server_view view;
        struct session_view known;
        int32_t timeout_ms;

        if (!zk_view(zk, p, &view)) {
            continue;
        }
        if (view.locals != NULL && session_tracker_view(view.locals, session, &known)) {
            answer->process = p;
            truth = GUEST_HOLDS;
            why = "";
        }
        if (view.tree != NULL && tree_session_find(view.tree, session, &timeout_ms)) {
            text_format(answer->why, "%s has it in its table of global sessions",
                        sim_name(zk->run->sim, p));
            return GUEST_NOT_YET;
        }
    }
    text_str(answer->why, why);
    return truth;
}

enum guest_truth zk_ask_session(struct guest_run *run, const struct guest_value *values,
                                struct guest_answer *answer)
{
    struct zk_run *zk = run->state;
    const struct zk_client *client = builtin_client_in(run, &values[0], answer);
    bool want_table = values[1].number == SESSION_IS_OPEN;
    bool served = false;

    if (client == NULL) {
        return GUEST_NOT_YET;
    }
    if (client->session == 0) {
        text_str(answer->why, "the client has not had a session yet");
        return GUEST_NOT_YET;
    }
    if (values[1].number == SESSION_IS_EXPIRED || values[1].number == SESSION_IS_CLOSED) {
        enum client_state wanted =
            values[1].number == SESSION_IS_EXPIRED ? CLIENT_EXPIRED : CLIENT_CLOSED;

        text_str(answer->why, client->state == wanted
                                  ? ""
                                  : "the client does not consider its session to be in that state");
        return client->state == wanted ? GUEST_HOLDS : GUEST_NOT_YET;
    }
    if (zk_fork_hides_trees(run, &(struct guest_value){0})) {
        return GUEST_NOT_YET;
    }
    if (values[1].number == SESSION_IS_LOCAL) {
        return ask_local(zk, client->session, answer);
    }
    for (uint32_t p = 0; p < zk->server_count; p++) {
        struct server_view view;
        int32_t timeout_ms;

        if (!zk->servers[p].serving || !zk_view(zk, p, &view) || view.tree == NULL) {
            continue;
        }
        served = true;
        if (tree_session_find(view.tree, client->session, &timeout_ms) != want_table) {
            text_str(answer->why, sim_name(run->sim, p));
            text_str(answer->why,
                     want_table ? " does not have the session" : " still has the session");
            return GUEST_NOT_YET;
        }
    }
    text_str(answer->why, served ? "" : "no server is serving clients");
    return served ? GUEST_HOLDS : GUEST_NOT_YET;
}

const struct guest_param zk_connected_params[3] = {
    {.name = "CLIENT", .kind = GUEST_ROLE},
    {.name = "to", .kind = GUEST_CHOICE, .flags = GUEST_OPTIONAL, .words = "to"},
    {.name = "WHO", .kind = GUEST_ROLE, .flags = GUEST_OPTIONAL},
};

enum guest_truth zk_ask_connected(struct guest_run *run, const struct guest_value *values,
                                  struct guest_answer *answer)
{
    const struct zk_client *client = client_in(run, &values[0], answer);
    uint32_t server;

    if (client == NULL) {
        return GUEST_NOT_YET;
    }
    server = zk_client_server(run->state, client);
    if (server == SIM_NONE) {
        text_str(answer->why, "the client is not connected");
        return GUEST_NOT_YET;
    }
    if (values[2].given && !guest_set_has(&values[2].set, server)) {
        text_format(answer->why, "the client is connected to %s", sim_name(run->sim, server));
        return GUEST_NOT_YET;
    }
    answer->process = server;
    return GUEST_HOLDS;
}

const struct guest_param zk_ephemerals_params[4] = {
    {.name = "CLIENT", .kind = GUEST_ROLE},
    {.name = "COUNT", .kind = GUEST_NUMBER},
    {.name = "at", .kind = GUEST_CHOICE, .flags = GUEST_OPTIONAL, .words = "at"},
    {.name = "WHO", .kind = GUEST_ROLE, .flags = GUEST_OPTIONAL},
};

enum guest_truth zk_ask_ephemerals(struct guest_run *run, const struct guest_value *values,
                                   struct guest_answer *answer)
{
    struct zk_run *zk = run->state;
    const struct zk_client *client = builtin_client_in(run, &values[0], answer);
    bool asked = false;

    if (client == NULL || zk_fork_hides_trees(run, &values[3])) {
        return GUEST_NOT_YET;
    }
    for (uint32_t p = 0; p < zk->server_count; p++) {
        struct server_view view;
        int64_t count = 0;

        if (values[3].given ? !guest_set_has(&values[3].set, p) : !zk->servers[p].serving) {
            continue;
        }
        if (!zk_view(zk, p, &view) || view.tree == NULL) {
            text_format(answer->why, "%s is down or loading", sim_name(run->sim, p));
            return GUEST_NOT_YET;
        }
        for (const struct node *node = tree_ephemeral_first(view.tree, client->session);
             node != NULL; node = tree_linked_next(view.tree, node)) {
            count++;
        }
        asked = true;
        if (count != values[1].number) {
            text_format(answer->why, "%s has %" PRId64, sim_name(run->sim, p), count);
            return GUEST_NOT_YET;
        }
    }
    text_str(answer->why, asked ? "" : "no server is serving clients");
    return asked ? GUEST_HOLDS : GUEST_NOT_YET;
}

/* ---- watches ---- */

const struct guest_param zk_fired_params[4] = {
    {.name = "CLIENT", .kind = GUEST_ROLE},
    {.name = "PATH",
     .kind = GUEST_WORD,
     .flags = GUEST_NAMED | GUEST_PATH,
     .words = ZK_NODES_KNOWN},
    {.name = "COUNT", .kind = GUEST_NUMBER},
    {.name = "type",
     .kind = GUEST_CHOICE,
     .flags = GUEST_KEYED,
     .words = "created|deleted|changed|children",
     .help = "type of the events to count"},
};

enum guest_truth zk_ask_fired(struct guest_run *run, const struct guest_value *values,
                              struct guest_answer *answer)
{
    const struct zk_client *client = builtin_client_in(run, &values[0], answer);
    const struct zk_watcher *watcher;
    int64_t count = 0;

    if (client == NULL) {
        return GUEST_NOT_YET;
    }
    watcher = zk_watcher_of(run->state, client);
    for (uint32_t i = 0; i < watcher->heard_count; i++) {
        const struct zk_heard *heard = &watcher->heard[i];

        if (span_equal(heard->path, values[1].text) &&
            (!values[3].given || heard->type == EVENT_CREATED + (int32_t)values[3].number)) {
            count++;
        }
    }
    if (count == values[2].number) {
        return GUEST_HOLDS;
    }
    text_format(answer->why, "the number of matching watch events is %" PRId64, count);
    return count > values[2].number ? GUEST_VIOLATED : GUEST_NOT_YET;
}

/* ---- results of operations ---- */

static const struct zk_ask *answered_op(struct guest_run *run, const struct guest_value *value,
                                        struct guest_answer *answer)
{
    const struct zk_ask *op = value->op == NULL ? NULL : zk_op_of(run->state, value->op->tag);

    if (op == NULL) {
        text_str(answer->why, "the operation was never started");
        return NULL;
    }
    if (!op->answered) {
        text_str(answer->why, "the operation has no response yet");
        return NULL;
    }
    return op;
}

const struct guest_param zk_returned_params[2] = {
    {.name = "OP", .kind = GUEST_OP},
    {.name = "DATA", .kind = GUEST_TEXT},
};

static uint32_t count_name(struct span names, struct span wanted)
{
    struct span name;
    uint32_t count = 0;

    while (zk_word_next(&names, &name)) {
        count += span_equal(name, wanted);
    }
    return count;
}

/* Are they the same names? Children have no order: the lists are equal if they have the same
 * length, and each name of one occurs equally often in the other. */
static bool same_names(struct span is, struct span wanted)
{
    struct span rest = wanted;
    struct span name;
    bool same = is.len == wanted.len;

    while (same && zk_word_next(&rest, &name)) {
        same = count_name(is, name) == count_name(wanted, name);
    }
    return same;
}

static bool is_list(int32_t op)
{
    return op == OP_GET_CHILDREN || op == OP_GET_CHILDREN2 || op == OP_GET_EPHEMERALS ||
           op == OP_WHO_AM_I || op == RECIPE_OP_MEMBERS;
}

enum guest_truth zk_ask_returned(struct guest_run *run, const struct guest_value *values,
                                 struct guest_answer *answer)
{
    const struct zk_ask *op = answered_op(run, &values[0], answer);

    if (op == NULL) {
        return GUEST_NOT_YET;
    }
    if (op->code != ZK_OK && op->result.len == 0) {
        text_format(answer->why, "the operation returned %s", zk_code_name(op->code));
        return GUEST_VIOLATED;
    }
    if (is_list(op->op) ? same_names(op->result, values[1].text)
                        : span_equal(op->result, values[1].text)) {
        return GUEST_HOLDS;
    }
    text_str(answer->why, "the operation returned \"");
    text_quoted(answer->why, op->result);
    text_char(answer->why, '"');
    return GUEST_VIOLATED;
}

#define X(name, number) "|" #name
#define CODE_WORDS      ZK_CODE_MAP(X)
const struct guest_param zk_answered_params[2] = {
    {.name = "OP", .kind = GUEST_OP},
    {.name = "CODE", .kind = GUEST_CHOICE, .words = &(CODE_WORDS)[1]},
};
#undef X

enum guest_truth zk_ask_answered(struct guest_run *run, const struct guest_value *values,
                                 struct guest_answer *answer)
{
    const struct zk_ask *op = answered_op(run, &values[0], answer);

    if (op == NULL) {
        return GUEST_NOT_YET;
    }
    if (span_is(values[1].text, zk_code_name(op->code))) {
        return GUEST_HOLDS;
    }
    text_format(answer->why, "the operation returned %s", zk_code_name(op->code));
    return GUEST_VIOLATED;
}

enum stat_param {
    STAT_OP,
    STAT_VERSION,
    STAT_CVERSION,
    STAT_AVERSION,
    STAT_CHILDREN,
    STAT_LENGTH,
    STAT_OWNER,
    STAT_CZXID,
    STAT_MZXID,
    STAT_PZXID
};
#define STAT_NUMBER(text, what) \
    {.name = text, .kind = GUEST_NUMBER, .flags = GUEST_KEYED, .help = what}
#define STAT_ZXID(text, what) {.name = text, .kind = GUEST_OP, .flags = GUEST_KEYED, .help = what}
const struct guest_param zk_stat_params[10] = {
    [STAT_OP] = {.name = "OP", .kind = GUEST_OP},
    [STAT_VERSION] = STAT_NUMBER("version", "number of changes to the data"),
    [STAT_CVERSION] = STAT_NUMBER("cversion", "number of changes to the children"),
    [STAT_AVERSION] = STAT_NUMBER("aversion", "number of changes to the ACL"),
    [STAT_CHILDREN] = STAT_NUMBER("children", "numChildren"),
    [STAT_LENGTH] = STAT_NUMBER("length", "dataLength"),
    [STAT_OWNER] = {.name = "owner",
                    .kind = GUEST_ROLE,
                    .flags = GUEST_KEYED,
                    .help = "the client whose session is ephemeralOwner"},
    [STAT_CZXID] = STAT_ZXID("czxid", "the operation that created the node"),
    [STAT_MZXID] = STAT_ZXID("mzxid", "the operation that last set its data"),
    [STAT_PZXID] = STAT_ZXID("pzxid", "the operation that last changed its children"),
};

/* One field of a stat. False when it is given and differs. */
static bool stat_field(const struct guest_value *value, const char *name, int64_t wanted,
                       int64_t is, struct guest_answer *answer)
{
    if (!value->given || wanted == is) {
        return true;
    }
    text_format(answer->why, "its %s is %" PRId64 ", not %" PRId64, name, is, wanted);
    return false;
}

/* The zxid of the named operation, to compare with a stat field; -1 never matches. */
static int64_t zxid_of(struct guest_run *run, const struct guest_value *value)
{
    const struct zk_ask *op =
        !value->given || value->op == NULL ? NULL : zk_op_of(run->state, value->op->tag);

    return op == NULL || op->zxid == 0 ? -1 : op->zxid;
}

enum guest_truth zk_ask_stat(struct guest_run *run, const struct guest_value *values,
                             struct guest_answer *answer)
{
    const struct zk_ask *op = answered_op(run, &values[STAT_OP], answer);
    const struct zk_client *owner = NULL;
    const struct zk_stat *stat;

    if (op == NULL) {
        return GUEST_NOT_YET;
    }
    if (!op->has_stat) {
        text_str(answer->why, "the operation returned no stat");
        return GUEST_VIOLATED;
    }
    if (values[STAT_OWNER].given) {
        owner = client_in(run, &values[STAT_OWNER], answer);
    }
    stat = &op->stat;
    return stat_field(&values[STAT_VERSION], "version", values[STAT_VERSION].number, stat->version,
                      answer) &&
                   stat_field(&values[STAT_CVERSION], "cversion", values[STAT_CVERSION].number,
                              stat->cversion, answer) &&
                   stat_field(&values[STAT_AVERSION], "aversion", values[STAT_AVERSION].number,
                              stat->aversion, answer) &&
                   stat_field(&values[STAT_CHILDREN], "numChildren", values[STAT_CHILDREN].number,
                              stat->num_children, answer) &&
                   stat_field(&values[STAT_LENGTH], "dataLength", values[STAT_LENGTH].number,
                              stat->data_length, answer) &&
                   stat_field(&values[STAT_OWNER], "ephemeralOwner",
                              owner == NULL ? -1 : owner->session, stat->ephemeral_owner, answer) &&
                   stat_field(&values[STAT_CZXID], "czxid", zxid_of(run, &values[STAT_CZXID]),
                              stat->czxid, answer) &&
                   stat_field(&values[STAT_MZXID], "mzxid", zxid_of(run, &values[STAT_MZXID]),
                              stat->mzxid, answer) &&
                   stat_field(&values[STAT_PZXID], "pzxid", zxid_of(run, &values[STAT_PZXID]),
                              stat->pzxid, answer)
               ? GUEST_HOLDS
               : GUEST_VIOLATED;
}
