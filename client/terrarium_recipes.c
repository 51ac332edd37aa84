#include "client/terrarium_recipes.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "client/terrarium_state.h"
#include "protocol/recipes/recipes.h"

/* ---- in the application's threads ---- */

static int32_t recipe_op(enum terrarium_recipe recipe)
{
    switch (recipe) {
    case TERRARIUM_LOCK:
        return RECIPE_OP_LOCK;
    case TERRARIUM_LOCK_SHARED:
        return RECIPE_OP_LOCK_SHARED;
    case TERRARIUM_ELECT:
        return RECIPE_OP_ELECT;
    case TERRARIUM_REGISTER:
        return RECIPE_OP_REGISTER;
    case TERRARIUM_ENTER:
        return RECIPE_OP_ENTER;
    case TERRARIUM_MEMBERS:
        return RECIPE_OP_MEMBERS;
    case TERRARIUM_SET_BARRIER:
        return RECIPE_OP_BARRIER_SET;
    case TERRARIUM_REMOVE_BARRIER:
        return RECIPE_OP_BARRIER_REMOVE;
    case TERRARIUM_WAIT_BARRIER:
        return RECIPE_OP_BARRIER_WAIT;
    case TERRARIUM_ENQUEUE:
        return RECIPE_OP_ENQUEUE;
    case TERRARIUM_DEQUEUE:
        return RECIPE_OP_DEQUEUE;
    case TERRARIUM_ADD:
        return RECIPE_OP_COUNT;
    }
    return 0;
}

static struct span recipe_text(const void *text, size_t len)
{
    return text == NULL ? span_make("", 0) : span_make(text, len);
}

static uint64_t recipe_number(struct terrarium *client)
{
    uint64_t number;

    pthread_mutex_lock(&client->lock);
    number = ++client->last_claim;
    pthread_mutex_unlock(&client->lock);
    return number;
}

/* Create a call without sending it. */
static int recipe_make_call(const struct terrarium *client, const struct recipe_ask *ask,
                            struct terrarium_call **made)
{
    struct terrarium_call *call = terrarium_call_make();
    struct recipe_ask read;

    if (call == NULL) {
        return TERRARIUM_SYSTEMERROR;
    }
    call->recipe = true;
    recipe_ask_encode(&call->ask, ask);
    if (call->ask.failed || call->ask.len > (size_t)client->options.max_request_bytes ||
        recipe_ask_decode(bytes_span(&call->ask), &read) != ERR_OK) {
        int code = call->ask.failed ? TERRARIUM_SYSTEMERROR : TERRARIUM_BADARGUMENTS;

        terrarium_call_free(call);
        return code;
    }
    *made = call;
    return TERRARIUM_OK;
}

static int recipe_make(struct terrarium *client, const struct terrarium_recipe_request *request,
                       uint64_t *claim, struct terrarium_call **made)
{
    struct recipe_ask ask = {
        .op = recipe_op(request->recipe),
        .owner = request->owner,
        .wait_ms = request->wait_ms == 0 ? -1 : MAX(request->wait_ms, 0),
        .hold_ms = request->hold_ms,
        .number = request->number,
        .curator = request->curator,
        .path = recipe_text(request->path, request->path == NULL ? 0 : strlen(request->path)),
        .name = recipe_text(request->name, request->name == NULL ? 0 : strlen(request->name)),
        .data = recipe_text(request->data, request->data_len),
    };
    bool stays = request->recipe <= TERRARIUM_ENTER;
    int code;

    if (stays && claim == NULL) { /* it could not be released without its number */
        return TERRARIUM_BADARGUMENTS;
    }
    ask.claim = stays ? recipe_number(client) : 0;
    code = recipe_make_call(client, &ask, made);
    if (code == TERRARIUM_OK && stays) {
        *claim = ask.claim;
        (*made)->claim = ask.claim;
        (*made)->listener =
            (struct terrarium_listener){.event = request->event, .context = request->context};
    }
    return code;
}

int terrarium_recipe_ask(struct terrarium *client, const struct terrarium_recipe_request *request,
                         uint64_t *claim, terrarium_on_reply *done, void *context)
{
    struct terrarium_call *call;
    int code = recipe_make(client, request, claim, &call);

    return code == TERRARIUM_OK ? terrarium_call_ask(client, call, done, context) : code;
}

/* True if abandoning the request could lose a claim or a dequeued element. */
static bool recipe_gives(enum terrarium_recipe recipe)
{
    return recipe <= TERRARIUM_ENTER || recipe == TERRARIUM_DEQUEUE;
}

int terrarium_recipe_do(struct terrarium *client, const struct terrarium_recipe_request *request,
                        uint64_t *claim, struct terrarium_reply **reply)
{
    int patience_ms = client->options.patience_ms;
    struct terrarium_recipe_request limited = *request;
    struct terrarium_call *call;
    int code;

    if (patience_ms > 0 && (limited.wait_ms == 0 || limited.wait_ms > patience_ms)) {
        limited.wait_ms = patience_ms;
    }
    if (reply != NULL) {
        *reply = NULL;
    }
    code = recipe_make(client, &limited, claim, &call);
    return code == TERRARIUM_OK
               ? terrarium_call_do(client, call, recipe_gives(request->recipe) ? 0 : patience_ms,
                                   reply)
               : code;
}

static int release_make(const struct terrarium *client, uint64_t claim,
                        struct terrarium_call **call)
{
    struct recipe_ask ask = {.op = RECIPE_OP_RELEASE,
                             .claim = claim,
                             .path = recipe_text(NULL, 0),
                             .name = recipe_text(NULL, 0),
                             .data = recipe_text(NULL, 0)};

    return recipe_make_call(client, &ask, call);
}

int terrarium_release_ask(struct terrarium *client, uint64_t claim, terrarium_on_reply *done,
                          void *context)
{
    struct terrarium_call *call;
    int code = release_make(client, claim, &call);

    return code == TERRARIUM_OK ? terrarium_call_ask(client, call, done, context) : code;
}

int terrarium_release(struct terrarium *client, uint64_t claim)
{
    struct terrarium_call *call;
    int code = release_make(client, claim, &call);

    return code == TERRARIUM_OK ? terrarium_call_do(client, call, client->options.patience_ms, NULL)
                                : code;
}

int terrarium_lock(struct terrarium *client, const char *path, int wait_ms, uint64_t *claim)
{
    const struct terrarium_recipe_request request = {
        .recipe = TERRARIUM_LOCK, .path = path, .wait_ms = wait_ms};

    return terrarium_recipe_do(client, &request, claim, NULL);
}

int terrarium_enqueue(struct terrarium *client, const char *path, const void *data, size_t data_len)
{
    const struct terrarium_recipe_request request = {
        .recipe = TERRARIUM_ENQUEUE, .path = path, .data = data, .data_len = data_len};

    return terrarium_recipe_do(client, &request, NULL, NULL);
}

int terrarium_dequeue(struct terrarium *client, const char *path, int wait_ms,
                      struct terrarium_reply **reply)
{
    const struct terrarium_recipe_request request = {
        .recipe = TERRARIUM_DEQUEUE, .path = path, .wait_ms = wait_ms};

    return terrarium_recipe_do(client, &request, NULL, reply);
}

int terrarium_add(struct terrarium *client, const char *path, int64_t number, int64_t *sum)
{
    const struct terrarium_recipe_request request = {
        .recipe = TERRARIUM_ADD, .path = path, .number = number};
    struct terrarium_reply *reply;
    int code = terrarium_recipe_do(client, &request, NULL, &reply);

    if (code == TERRARIUM_OK && sum != NULL) {
        *sum = reply->number;
    }
    terrarium_reply_free(reply);
    return code;
}

/* ---- in the connection's thread ---- */

/* The listener for events of a claim. */
struct claim_listener {
    struct terrarium_listener listener;
    bool in_doubt;
};

bool terrarium_claim_begin(struct terrarium *client, const struct terrarium_call *call)
{
    struct claim_listener *claim;

    if (call->claim == 0 || call->listener.event == NULL) {
        return true;
    }
    claim = mem_get(&client->mem, sizeof *claim);
    if (claim == NULL) {
        return false;
    }
    *claim = (struct claim_listener){.listener = call->listener};
    if (map_put(&client->claims, call->claim, claim) != ERR_OK) {
        mem_put(&client->mem, claim, sizeof *claim);
        return false;
    }
    return true;
}

static void claim_end(struct terrarium *client, uint64_t number)
{
    struct claim_listener *claim = map_take(&client->claims, number);

    mem_put(&client->mem, claim, sizeof *claim);
}

void terrarium_claim_trace(struct terrarium *client, const struct effect *trace)
{
    struct claim_listener *claim = map_find(&client->claims, trace->a);
    struct terrarium_notice notice = {.client = client, .zxid = (int64_t)trace->c};
    bool again;

    if (claim == NULL) {
        return;
    }
    again = claim->in_doubt;
    claim->in_doubt = trace->b == RECIPE_CLAIM_IN_DOUBT;
    if (trace->b == RECIPE_CLAIM_HELD && again) { /* the response reports the first time */
        terrarium_due_event(&notice, claim->listener, TERRARIUM_EVENT_HELD, trace->bytes);
    } else if (trace->b == RECIPE_CLAIM_IN_DOUBT) {
        terrarium_due_event(&notice, claim->listener, TERRARIUM_EVENT_IN_DOUBT, trace->bytes);
    } else if (trace->b == RECIPE_CLAIM_LOST) {
        terrarium_due_event(&notice, claim->listener, TERRARIUM_EVENT_LOST, trace->bytes);
    }
    if (trace->b == RECIPE_CLAIM_LOST || trace->b == RECIPE_CLAIM_GIVEN_BACK) {
        claim_end(client, trace->a);
    }
}

int terrarium_recipe_answered(struct terrarium *client, const struct terrarium_call *call,
                              struct span bytes, struct terrarium_reply **reply)
{
    struct recipe_answer answer;

    ENSURE(recipe_answer_decode(bytes, &answer) == ERR_OK); /* the protocol client encoded it */
    if (answer.code != ZK_OK && call->claim != 0) {
        claim_end(client, call->claim);
    }
    if (call->blocking || call->due != NULL) {
        *reply = terrarium_reply_make_recipe(&answer);
        return *reply == NULL ? TERRARIUM_SYSTEMERROR : answer.code;
    }
    return answer.code;
}
