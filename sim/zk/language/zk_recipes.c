/* zk_recipes.c - verbs for recipes, and the condition on a client's claims. */
#include "sim/zk/language/zk_recipes.h"

#include "protocol/recipes/recipes.h"
#include "sim/zk/language/zk_verbs.h"

/* ---- verbs ---- */

#define PATH_PARAM {.name = "PATH", .kind = GUEST_WORD, .flags = GUEST_PATH}
#define WAIT_PARAM         \
    {.name = "wait",       \
     .kind = GUEST_TIME,   \
     .flags = GUEST_KEYED, \
     .help = "maximum time to wait; 0s does not wait; by default there is no limit"}
#define HOLD_PARAM         \
    {.name = "hold",       \
     .kind = GUEST_TIME,   \
     .flags = GUEST_KEYED, \
     .help = "release automatically after this time"}

const struct guest_param zk_lock_params[6] = {
    PATH_PARAM,
    {.name = "NAME", .kind = GUEST_TEXT, .flags = GUEST_OPTIONAL},
    {.name = "-r", .kind = GUEST_FLAG, .help = "shared (read) lock"},
    WAIT_PARAM,
    HOLD_PARAM,
    {.name = "owner",
     .kind = GUEST_NUMBER,
     .flags = GUEST_KEYED,
     .help = "owner id; the lock is reentrant for the same owner"},
};
const struct guest_param zk_elect_params[4] = {
    PATH_PARAM,
    {.name = "NAME", .kind = GUEST_TEXT, .flags = GUEST_OPTIONAL},
    WAIT_PARAM,
    HOLD_PARAM};
const struct guest_param zk_register_params[4] = {
    PATH_PARAM,
    {.name = "NAME", .kind = GUEST_WORD},
    {.name = "DATA", .kind = GUEST_TEXT, .flags = GUEST_OPTIONAL},
    WAIT_PARAM};
const struct guest_param zk_enter_params[3] = {
    PATH_PARAM, {.name = "COUNT", .kind = GUEST_NUMBER}, WAIT_PARAM};
const struct guest_param zk_claim_params[1] = {{.name = "CLAIM", .kind = GUEST_OP}};
const struct guest_param zk_members_of_params[3] = {
    PATH_PARAM, {.name = "-w", .kind = GUEST_FLAG, .help = "wait for a change"}, WAIT_PARAM};
const struct guest_param zk_waiting_params[2] = {PATH_PARAM, WAIT_PARAM};
const struct guest_param zk_enqueue_params[2] = {PATH_PARAM, {.name = "DATA", .kind = GUEST_TEXT}};
const struct guest_param zk_count_params[2] = {PATH_PARAM,
                                               {.name = "by",
                                                .kind = GUEST_NUMBER,
                                                .flags = GUEST_KEYED,
                                                .standard = "1",
                                                .help = "amount to add"}};

/* The newest member list that this client has received. */
static int64_t known_list(const struct zk_run *zk, uint32_t process, struct span path)
{
    for (uint32_t i = zk->recipe_count; i-- > 0;) {
        const struct zk_ask *op = zk_op_at(zk, zk->recipes[i]);

        if (op->op == RECIPE_OP_MEMBERS && op->number != 0 &&
            op->client == process - zk->server_count && span_equal(op->path, path)) {
            return op->number;
        }
    }
    return 0;
}

/* Read the parameters of a line by their names in the tables above. */
static void read_words(struct guest_run *run, const struct guest_call *call, struct recipe_ask *ask)
{
    const struct guest_verb *verb = &run->guest->verbs[call->op->verb];

    for (uint32_t i = 0; i < verb->param_count; i++) {
        const struct guest_value *value = &call->values[i];
        const char *name = verb->params[i].name;

        if (!value->given) {
            continue;
        }
        if (strcmp(name, "PATH") == 0) {
            ask->path = value->text;
        } else if (strcmp(name, "NAME") == 0 && ask->op == RECIPE_OP_REGISTER) {
            ask->name = value->text;
        } else if (strcmp(name, "NAME") == 0 || strcmp(name, "DATA") == 0) {
            ask->data = value->text;
        } else if (strcmp(name, "wait") == 0) {
            ask->wait_ms = value->number / 1000;
        } else if (strcmp(name, "hold") == 0) {
            ask->hold_ms = value->number / 1000;
        } else if (strcmp(name, "owner") == 0) {
            ask->owner = (uint64_t)value->number;
        } else if (strcmp(name, "by") == 0 || strcmp(name, "COUNT") == 0) {
            ask->number = value->number;
        } else if (strcmp(name, "-r") == 0) {
            ask->op = RECIPE_OP_LOCK_SHARED;
        } else if (strcmp(name, "-w") == 0) {
            ask->number = known_list(run->state, call->process, ask->path);
        } else if (strcmp(name, "CLAIM") == 0) {
            ask->claim = value->op == NULL ? 0 : value->op->tag;
        }
    }
}

static enum err recipe_run(struct guest_run *run, const struct guest_call *call, int32_t what)
{
    struct zk_run *zk = run->state;
    struct recipe_ask ask = {.op = what,
                             .claim = call->op->tag,
                             .wait_ms = -1,
                             .path = wire_empty(),
                             .name = wire_empty(),
                             .data = wire_empty()};
    struct zk_ask op;
    struct bytes request;

    read_words(run, call, &ask);
    if (what == RECIPE_OP_RELEASE ? ask.claim == 0 : !zk_is_path(ask.path)) {
        return ERR_FORMAT;
    }
    op = (struct zk_ask){.op = ask.op, .path = ask.path, .by = ask.number};
    op.element = zk_copy(zk, what == RECIPE_OP_REGISTER ? ask.name : ask.data);
    if (!zk_reserve(zk, &zk->recipes, &zk->recipe_room, zk->recipe_count, sizeof(*zk->recipes))) {
        return ERR_MEMORY;
    }
    zk->recipes[zk->recipe_count++] = call->op->tag;
    bytes_init(&request, run->mem);
    recipe_ask_encode(&request, &ask);
    return zk_ask_send(run, call, &op, &request);
}

#define RUN(name, op)                                                   \
    enum err name(struct guest_run *run, const struct guest_call *call) \
    {                                                                   \
        return recipe_run(run, call, op);                               \
    }
RUN(zk_run_lock, RECIPE_OP_LOCK)
RUN(zk_run_elect, RECIPE_OP_ELECT)
RUN(zk_run_register, RECIPE_OP_REGISTER)
RUN(zk_run_enter, RECIPE_OP_ENTER)
RUN(zk_run_release, RECIPE_OP_RELEASE)
RUN(zk_run_members, RECIPE_OP_MEMBERS)
RUN(zk_run_set_barrier, RECIPE_OP_BARRIER_SET)
RUN(zk_run_remove_barrier, RECIPE_OP_BARRIER_REMOVE)
RUN(zk_run_wait_barrier, RECIPE_OP_BARRIER_WAIT)
RUN(zk_run_enqueue, RECIPE_OP_ENQUEUE)
RUN(zk_run_dequeue, RECIPE_OP_DEQUEUE)
RUN(zk_run_count, RECIPE_OP_COUNT)

/* ---- conditions ---- */

const struct guest_param zk_claim_is_params[2] = {
    {.name = "CLAIM", .kind = GUEST_OP},
    {.name = "HOW", .kind = GUEST_CHOICE, .words = "held|doubt|lost|back"},
};

enum guest_truth zk_ask_claim(struct guest_run *run, const struct guest_value *values,
                              struct guest_answer *answer)
{
    const struct zk_ask *op = values[0].op == NULL ? NULL : zk_op_of(run->state, values[0].op->tag);
    uint64_t wanted = (uint64_t)values[1].number + RECIPE_CLAIM_HELD; /* in the same order */

    if (op != NULL && op->claim == wanted) {
        return GUEST_HOLDS;
    }
    text_str(answer->why, op == NULL || op->claim == RECIPE_CLAIM_NONE
                              ? "it was never held"
                              : recipe_claim_state_name(op->claim));
    return GUEST_NOT_YET;
}
