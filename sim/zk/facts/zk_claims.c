/* zk_claims.c - tracks the requests and responses of recipes, and the claims that clients
 * report. */
#include "protocol/recipes/recipes.h"
#include "sim/zk/facts/zk_facts.h"
#include "sim/zk/report/zk_report.h"

/* ---- operations of recipes ---- */

uint64_t zk_recipes_tag(const struct zk_client *client, uint64_t tag)
{
    uint64_t number = tag - RECIPE_INNER;

    if (tag < RECIPE_INNER) {
        return tag;
    }
    return number < client->inner_room ? client->inner[number] : 0;
}

/* A recipe's request becomes an operation like those of the scenario, with the same checks. */
static void on_asks(struct zk_run *zk, struct zk_client *client, const struct effect *effect)
{
    struct wire_request request;
    struct zk_ask about = {.inner = true, .client = client->process - zk->server_count};
    uint64_t number = effect->a - RECIPE_INNER;
    struct guest_op *op;

    if (client_ask_decode(effect->bytes, &request) != ERR_OK || number > UINT32_MAX / 2 ||
        !zk_reserve(zk, &client->inner, &client->inner_room, (uint32_t)number,
                    sizeof(*client->inner))) {
        return;
    }
    about.op = request.type;
    about.is_write = request.type == OP_CREATE || request.type == OP_DELETE ||
                     request.type == OP_SET_DATA || request.type == OP_MULTI;
    about.path = zk_copy(zk, request.path);
    about.flags = request.flags;
    about.watch = request.watch;
    if (request.type == OP_MULTI || request.type == OP_MULTI_READ) {
        about.multi = request.multi;
        about.multi.items = zk_copy(zk, request.multi.items);
    }
    zk_changes_ask(zk, &about, effect->bytes);
    zk_record_ask(zk, &about, effect->bytes);
    op = guest_op_begin(zk->run, client->process, span_text(zk_op_name(request.type)));
    if (op != NULL && zk_op_put(zk, op->tag, &about)) {
        op->routine = true;
        client->inner[number] = op->tag;
        client->inner_open++;
    }
}

static void on_hears(struct zk_run *zk, struct zk_client *client, const struct effect *heard)
{
    struct effect effect = *heard;

    effect.b = zk_recipes_tag(client, effect.a);
    client->inner_open--;
    zk_clients_answer(zk, &(struct sim_event){
                              .at = SIM_AT_ANSWER, .process = client->process, .effect = &effect});
}

/* ---- claims ---- */

static void on_claim(struct zk_run *zk, const struct effect *effect)
{
    struct zk_ask *op = zk_op_of(zk, effect->a);

    if (op == NULL) {
        return;
    }
    op->claim = effect->b;
    if (effect->b == RECIPE_CLAIM_HELD) {
        op->number = (int64_t)effect->c;
        op->session = zk->clients[op->client].session;
    }
}

void zk_recipes_record(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct zk_client *client = zk_client_of(zk, process);

    if (effect->id == TRACE_RECIPE_ASKS) {
        on_asks(zk, client, effect);
    } else if (effect->id == TRACE_RECIPE_HEARS) {
        on_hears(zk, client, effect);
    } else {
        on_claim(zk, effect);
    }
}

void zk_recipes_down(struct zk_run *zk, uint32_t process)
{
    struct zk_client *client = zk_client_of(zk, process);

    if (client == NULL) {
        return;
    }
    client->inner_open = 0;
    for (uint32_t i = 0; i < zk->recipe_count; i++) {
        struct zk_ask *op = zk_op_at(zk, zk->recipes[i]);

        if (&zk->clients[op->client] == client && op->claim != RECIPE_CLAIM_NONE) {
            if (op->claim == RECIPE_CLAIM_IN_DOUBT) {
                op->session = client->session; /* that session may have regained the claim */
            }
            op->claim = RECIPE_CLAIM_LOST;
        }
    }
}

/* ---- responses ---- */

/* "s1=10.0.0.1:80 s2": names, with their data if they have any. */
static void put_members(struct bytes *out, struct recipe_answer cursor)
{
    struct span name;
    struct span data;

    while (recipe_member_next(&cursor, &name, &data)) {
        bytes_raw(out, " ", out->len == 0 ? 0 : 1);
        bytes_raw(out, name.at, name.len);
        bytes_raw(out, "=", data.len == 0 ? 0 : 1);
        bytes_raw(out, data.at, data.len);
    }
}

bool zk_recipes_answer(struct zk_run *zk, const struct sim_event *event)
{
    struct zk_ask *op = zk_op_of(zk, event->effect->b);
    struct recipe_answer answer;
    char buffer[24];
    struct text text;
    struct bytes out;

    if (op->op > RECIPE_OP_LOCK || op->op < RECIPE_OP_COUNT) {
        return false;
    }
    if (recipe_answer_decode(event->effect->bytes, &answer) != ERR_OK) {
        return true;
    }
    op->answered = true;
    op->code = answer.code;
    bytes_init(&out, zk->run->mem);
    if (answer.op == RECIPE_OP_MEMBERS) {
        put_members(&out, answer);
    } else if (answer.op == RECIPE_OP_COUNT && answer.code == ZK_OK) {
        text_init(&text, buffer, sizeof(buffer));
        text_i64(&text, answer.number);
        bytes_raw(&out, buffer, text.len);
    } else {
        bytes_raw(&out, answer.data.at, answer.data.len);
    }
    op->result = out.failed || out.len == 0 ? wire_empty() : bytes_span(&out);
    if (answer.code == ZK_OK) {
        op->number = answer.number;
    }
    ZK_FAMILIES_CALL(zk, on_recipe_result, (zk, op, event->effect->bytes));
    return true;
}
