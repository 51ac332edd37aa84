#include "sim/service/service_in.h"

#include "base/array.h"
#include "base/ensure.h"
#include "sim/runner/builtin.h"
#include "sim/scenario/param_limits.h"

#include <stdlib.h>

/* service_words.c - the verbs, conditions, set-up lines and client options of a service. */

#define VERB_KIND 0x76657262ull /* key for random values */

#define PARAMS(table) .params = (table), .param_count = ARRAY_COUNT(table)

const enum service_op *service_ops_of(const struct service_whole *whole)
{
    static const enum service_op ops[][SERVICE_OPS_MAX + 1] = {
        [SERVICE_KV] = {SERVICE_GET, SERVICE_PUT, SERVICE_CAS},
        [SERVICE_LOG] = {SERVICE_READ, SERVICE_APPEND},
        [SERVICE_SET] = {SERVICE_READ, SERVICE_ADD},
        [SERVICE_COUNTER] = {SERVICE_READ, SERVICE_ADD},
        [SERVICE_LOCK] = {SERVICE_RELEASE, SERVICE_ACQUIRE},
    };

    return ops[whole->service.kind] + (whole->form.promise == SERVICE_ECHOES ? 1 : 0);
}

/* The reads of a custom workload travel as those of a log, and its writes as appends. */
void service_set_verb(const struct guest_run *run, struct service_task *task, uint32_t verb)
{
    const struct custom_workload *custom = service_whole(run)->form.custom;

    task->verb = verb;
    task->request.op =
        service_ops_of(service_whole(run))[custom == NULL ? verb : custom->verbs[verb].writes];
}

/* ---- operations ---- */

#define KEY          {"KEY", GUEST_WORD, PARAM_LIMITED, "1..31", NULL, NULL}
#define NUMBER(name) {name, GUEST_WORD, PARAM_INTEGER, NULL, NULL, NULL}
#define VIA          {"via", GUEST_ROLE, GUEST_KEYED, NULL, NULL, "send only to this server"}
static const struct guest_param no_params[] = {VIA};
static const struct guest_param key_params[] = {KEY, VIA};
static const struct guest_param value_params[] = {NUMBER("VALUE"), VIA};
static const struct guest_param put_params[] = {KEY, NUMBER("VALUE"), VIA};
static const struct guest_param cas_params[] = {KEY, NUMBER("EXPECTED"), NUMBER("VALUE"), VIA};
static const struct guest_param txn_params[] = {{"STEPS", GUEST_TEXT, GUEST_OPTIONAL, NULL, NULL,
                                                 "such as \"append 1 5; r 2\" (default: random)"},
                                                VIA};

static enum err refuse(struct guest_run *run, const char *why)
{
    guest_warn(run, "bad-argument", span_text(why));
    return ERR_RANGE;
}

static enum err take_script(struct guest_run *run, struct span written, struct service_task *task)
{
    struct bytes copy;
    const char *mistake;
    uint32_t verb;

    bytes_init(&copy, run->mem);
    bytes_raw(&copy, written.at, written.len);
    task->script = bytes_span(&copy);
    mistake = custom_append_accept(service_custom(run), task->script, &verb);
    service_set_verb(run, task, verb);
    return mistake == NULL ? ERR_OK : refuse(run, mistake);
}

/* The parser has checked the words, but $n may have made them longer. */
static enum err take_arguments(struct guest_run *run, const struct guest_value *value,
                               struct service_task *task)
{
    struct service_request *request = &task->request;
    uint32_t members =
        service_whole(run)->form.custom != NULL ? 0 : service_op_members(request->op);
    bool good = true;

    if (service_is_txn(service_whole(run)) && task->verb == APPEND_TXN) {
        if (value->given && take_script(run, value->text, task) != ERR_OK) {
            return ERR_RANGE;
        }
        value++;
    }
    if ((members & SERVICE_HAS_KEY) != 0) {
        if (value->text.len == 0 || value->text.len > SERVICE_KEY_MAX) {
            return refuse(run, "the key is longer than 31 bytes");
        }
        memcpy(request->key, value->text.at, value->text.len);
        value++;
    }
    if ((members & SERVICE_HAS_EXPECTED) != 0) {
        good = text_parse_i64(value->text, &request->expected) == ERR_OK;
        value++;
    }
    if ((members & SERVICE_HAS_VALUE) != 0) {
        good = text_parse_i64(value->text, &request->value) == ERR_OK && good;
        value++;
    }
    if (!good) {
        return refuse(run, "a value is not a 64-bit integer; $n needs `every` or times=");
    }
    if (value->given) {
        task->via = guest_set_next(&value->set, 0) - service_run(run)->first_server;
        if (guest_set_count(&value->set) != 1 || task->via >= service_run(run)->server_count) {
            return refuse(run, "via= does not select exactly one server now");
        }
    }
    return ERR_OK;
}

static enum err run_operation(struct guest_run *run, const struct guest_call *call)
{
    const struct service_whole *whole = service_whole(run);
    struct service_task task = {.origin = FROM_VERB, .via = SIM_NONE, .op = call->op};
    enum err err;

    service_set_verb(run, &task, call->op->verb - whole->inner->verb_count);
    task.draw = sim_draw(run->sim, VERB_KIND, call->process, call->op->tag);
    err = take_arguments(run, call->values, &task);
    if (err == ERR_OK) {
        service_submit(run, service_client(run, call->process), &task);
    }
    return err;
}

static const struct guest_verb operations[] = {
    [SERVICE_GET] = {PARAMS(key_params), .help = "read the value of {KEY}[ at {via}]"},
    [SERVICE_PUT] = {PARAMS(put_params), .help = "set {KEY} to {VALUE}[ at {via}]"},
    [SERVICE_CAS] = {PARAMS(cas_params),
                     .help = "set {KEY} to {VALUE} if its value is {EXPECTED}[, at {via}]"},
    [SERVICE_APPEND] = {PARAMS(value_params), .help = "append {VALUE} to the log[ at {via}]"},
    [SERVICE_READ] = {PARAMS(no_params), .help = "read the current state[ at {via}]"},
    [SERVICE_ADD] = {PARAMS(value_params), .help = "add {VALUE}[ at {via}]"},
    [SERVICE_ACQUIRE] = {PARAMS(key_params), .help = "try to acquire the lock {KEY}[ at {via}]"},
    [SERVICE_RELEASE] = {PARAMS(key_params), .help = "release the lock {KEY}[ at {via}]"},
};

static enum err run_verify(struct guest_run *run, const struct guest_call *call)
{
    if (service_run(run)->client_count == 0) {
        guest_no_effect(run, "no-role", "there are no clients; add a line such as `client c1`");
        return ERR_OK;
    }
    guest_say(run, GUEST_SAY_CLIENT, SIM_NONE, span_text("the clients begin their final reads"));
    service_verify_begin(run, call->values[0].given, call->values[1].given);
    return ERR_OK;
}

static const struct guest_param verify_params[] = {
    {"spread", GUEST_FLAG, GUEST_OPTIONAL, NULL, NULL, "each client begins at another server"},
    {"retry", GUEST_FLAG, GUEST_OPTIONAL, NULL, NULL,
     "each key whose last write has failed must accept one"},
};
static const struct guest_verb verify = {
    .name = "verify",
    PARAMS(verify_params),
    .subject = GUEST_ON_NONE,
    .help = "end the workload; every client reads everything, writes once and reads again[, and "
            "then writes each key whose last write has failed{retry}]",
    .run = run_verify};

static bool needs_workload(struct guest_run *run)
{
    const struct service_run *state = service_run(run);

    if (state->workload.given && !state->verify.begun && state->client_count > 0) {
        return false;
    }
    guest_no_effect(
        run, "no-role",
        "no workload is running; add a `workload` line, or move this one before `verify`");
    return true;
}

static enum err run_rush(struct guest_run *run, const struct guest_call *call)
{
    if (!needs_workload(run)) {
        service_workload_rush(run, (uint32_t)call->values[0].number);
    }
    return ERR_OK;
}

static const struct guest_param rush_params[] = {
    {"WRITES", GUEST_NUMBER, PARAM_LIMITED, "1..100000", NULL, NULL},
};
static const struct guest_verb rush = {.name = "rush",
                                       PARAMS(rush_params),
                                       .subject = GUEST_ON_NONE,
                                       .help = "the workload makes {WRITES} writes without a pause",
                                       .run = run_rush};

static enum err run_trickle(struct guest_run *run, const struct guest_call *call)
{
    const struct guest_value *via = &call->values[2];
    const uint32_t server =
        via->given ? guest_set_next(&via->set, 0) - service_run(run)->first_server : SIM_NONE;

    if (via->given &&
        (guest_set_count(&via->set) != 1 || server >= service_run(run)->server_count)) {
        guest_no_effect(run, "no-role", "via= does not select exactly one server now");
    } else if (!needs_workload(run)) {
        service_trickle_begin(run, (uint32_t)call->values[0].number,
                              (uint32_t)call->values[1].number, server);
    }
    return ERR_OK;
}

static const struct guest_param trickle_params[] = {
    {"writes", GUEST_NUMBER, GUEST_KEYED | PARAM_LIMITED, "0..1000", "0", NULL},
    {"reads", GUEST_NUMBER, GUEST_KEYED | PARAM_LIMITED, "0..1000", "0", NULL},
    VIA,
};
static const struct guest_verb trickle = {
    .name = "trickle",
    PARAMS(trickle_params),
    .subject = GUEST_ON_NONE,
    .help = "the workload makes {writes} writes and {reads} reads[ at {via}], and then pauses "
            "until the next `rush`",
    .run = run_trickle};

static enum err run_retry(struct guest_run *run, const struct guest_call *call)
{
    (void)call;
    if (needs_workload(run)) {
        return ERR_OK;
    }
    service_retry_begin(run);
    if (service_run(run)->retry.phase == RETRY_RUNNING) {
        guest_say(run, GUEST_SAY_CLIENT, SIM_NONE,
                  span_text("the workload pauses, and a client repeats the failed operations"));
    }
    return ERR_OK;
}

static const struct guest_verb retry = {
    .name = "retry-failed",
    .subject = GUEST_ON_NONE,
    .help = "the workload pauses until the operations that have failed succeed again",
    .run = run_retry};

/* ---- conditions ---- */

static int compare_values(const void *a, const void *b)
{
    int64_t left = *(const int64_t *)a;
    int64_t right = *(const int64_t *)b;

    return (left > right) - (left < right);
}

/* `all` holds the `count` values of a result, and then the expected ones. */
static bool halves_match(struct bytes *all, uint32_t count, bool any_order)
{
    size_t half = count * sizeof(int64_t);

    if (all->failed || all->len != 2 * half || count == 0) {
        return !all->failed && all->len == 2 * half;
    }
    if (any_order) {
        qsort(all->at, count, sizeof(int64_t), compare_values);
        qsort(all->at + half, count, sizeof(int64_t), compare_values);
    }
    return memcmp(all->at, all->at + half, half) == 0;
}

/* `all` holds the values of a result. */
static bool values_are(struct bytes *all, struct span expected, bool any_order)
{
    const uint32_t count = (uint32_t)(all->len / sizeof(int64_t));
    int64_t value;

    for (struct span word = param_next_word(&expected); word.len > 0;
         word = param_next_word(&expected)) {
        if (text_parse_i64(word, &value) != ERR_OK) {
            return false;
        }
        bytes_raw(all, &value, sizeof(value));
    }
    return halves_match(all, count, any_order);
}

/* The result of a transaction is the elements of all its reads. */
static bool transaction_returned(struct service_run *state, uint64_t tag, struct span expected,
                                 struct text *why)
{
    uint32_t index = 0;
    const struct custom_op *op;

    while (index < state->custom.op_count && state->custom.ops[index]->tag != tag) {
        index++;
    }
    if (index == state->custom.op_count) {
        text_str(why, "it is not a transaction");
        return false;
    }
    op = state->custom.ops[index];
    text_str(why, "it returned ");
    custom_append.put_value(op, why);
    bytes_clear(&state->scratch);
    for (uint32_t at = 0; at < op->result_count; at = custom_append_list_end(op, at)) {
        bytes_raw(&state->scratch, op->results + at + 1,
                  (custom_append_list_end(op, at) - at - 1) * sizeof(int64_t));
    }
    return values_are(&state->scratch, expected, false);
}

static bool result_is(struct service_run *state, const struct history_op *op, struct span expected)
{
    bool list = (history_members(state->history.service, op->function) & HISTORY_HAS_VALUES) != 0;
    uint32_t count = list ? op->value_count : 1;
    struct bytes *all = &state->scratch;

    bytes_clear(all);
    bytes_raw(all, list ? op->values : &op->result, count * sizeof(int64_t));
    return values_are(all, expected, state->history.service == HISTORY_SET);
}

static enum guest_truth ask_returned(struct guest_run *run, const struct guest_value *values,
                                     struct guest_answer *answer)
{
    struct service_run *state = service_run(run);
    const struct guest_op *op = values[0].op;
    const struct history_op *recorded;

    if (op == NULL || op->fate == GUEST_OP_OPEN) {
        text_str(answer->why,
                 op == NULL ? "the operation was never started" : "the operation is still pending");
        return GUEST_NOT_YET;
    }
    answer->process = op->process;
    if (op->fate == GUEST_OP_OK && service_is_txn(service_whole(run))) {
        return transaction_returned(state, op->tag, values[1].text, answer->why) ? GUEST_HOLDS
                                                                                 : GUEST_VIOLATED;
    }
    if (op->fate != GUEST_OP_OK || service_recorded(run, op) == HISTORY_NONE) {
        text_str(answer->why, op->fate == GUEST_OP_OK ? "it is not an operation of a client"
                                                      : "the operation did not succeed");
        return GUEST_VIOLATED;
    }
    recorded = &state->history.ops[service_recorded(run, op)];
    if ((history_members(state->history.service, recorded->function) &
         (HISTORY_HAS_RESULT | HISTORY_HAS_VALUES)) == 0) {
        text_str(answer->why, "this operation has no result; test `is acknowledged` instead");
        return GUEST_VIOLATED;
    }
    text_str(answer->why, "it returned ");
    service_put_result(answer->why, &state->history, service_recorded(run, op));
    return result_is(state, recorded, values[1].text) ? GUEST_HOLDS : GUEST_VIOLATED;
}

/* The deadline in a random world allows for the longest back-off of TCP, which few worlds need. */
static bool is_verify_overdue(struct guest_run *run)
{
    const uint64_t limit_us = service_run(run)->recovery_us + VERIFY_MARGIN_US;

    return guest_has_watchdog(run) &&
           sim_now(run->sim) >= service_run(run)->verify.advanced_us + limit_us &&
           service_calm_us(run) >= limit_us;
}

static enum guest_truth ask_verified(struct guest_run *run, const struct guest_value *values,
                                     struct guest_answer *answer)
{
    struct service_run *state = service_run(run);
    const struct service_client *unfinished = service_verify_unfinished(run);
    bool any = false;

    (void)values;
    if (!state->verify.begun) {
        text_str(answer->why,
                 state->client_count == 0 ? "there are no clients" : "no line has run `verify`");
        return GUEST_NOT_YET;
    }
    state->verify.awaited = true;
    if (unfinished != NULL) {
        text_format(answer->why, "the final operations of %s have not all succeeded",
                    sim_name(run->sim, unfinished->process));
        if (unfinished->verify_problem[0] != 0) {
            text_format(answer->why, " (%s)", unfinished->verify_problem);
        }
        return is_verify_overdue(run) ? GUEST_VIOLATED : GUEST_NOT_YET;
    }
    if (state->retry.phase == RETRY_RUNNING) {
        text_str(answer->why, "a key whose last write had failed has not accepted one");
        return is_verify_overdue(run) ? GUEST_VIOLATED : GUEST_NOT_YET;
    }
    if (state->probes.phase == PROBES_AFTER) {
        text_format(answer->why, "%s has not answered",
                    service_server_name(run, state->probes.server));
        return GUEST_NOT_YET;
    }
    for (uint32_t i = 0; i < state->client_count; i++) {
        any = any || state->clients[i].verify_step == service_verify_steps(run);
    }
    text_str(answer->why, any ? "" : "all clients are down");
    return any ? GUEST_HOLDS : GUEST_NOT_YET;
}

static const struct guest_param returned_params[] = {
    {"OP", GUEST_OP, 0, NULL, NULL, NULL},
    {"RESULT", GUEST_TEXT, PARAM_INTEGERS, NULL, NULL, NULL},
};
static const struct guest_param progressed_params[] = {
    {"writes", GUEST_NUMBER, GUEST_KEYED | PARAM_LIMITED, "1..1000000", "1", NULL},
    {"each", GUEST_NUMBER, GUEST_KEYED | PARAM_LIMITED, "1..1000000", NULL,
     "so many operations of each kind that the clients have used must succeed too"},
};
static const struct guest_condition conditions[] = {
    {"returned", PARAMS(returned_params), "{OP} has succeeded and returned {RESULT}", ask_returned},
    {"verified", NULL, 0, "the final operations of every running client have succeeded",
     ask_verified},
    {"progressed", PARAMS(progressed_params),
     "at least {writes} of the writes since the last fault or repair are acknowledged[, and {each} "
     "of each kind of operation]",
     service_ask_progressed},
    {"trickled", NULL, 0, "the operations of the last `trickle` are complete",
     service_ask_trickled},
    {"retry-done", NULL, 0, "the operations of the last `retry-failed` have succeeded",
     service_ask_retry_done},
};

/* ---- set-up lines ---- */

#define LIMITED (GUEST_KEYED | PARAM_LIMITED)

enum workload_param {
    WORKLOAD_CLIENTS,
    WORKLOAD_EVERY,
    WORKLOAD_KEYS,
    WORKLOAD_READS,
    WORKLOAD_ROUTE,
    WORKLOAD_FROM,
    WORKLOAD_UNTIL,
    WORKLOAD_SEED,
    WORKLOAD_PACE,
    WORKLOAD_LOAD,
    WORKLOAD_BYTES,
    WORKLOAD_BURST, /* from here on: only for list-append transactions */
    WORKLOAD_TXN_LENGTH,
    WORKLOAD_KEY_WRITES
};
static const struct guest_param workload_params[] = {
    [WORKLOAD_CLIENTS] = {"clients", GUEST_NUMBER, LIMITED | PARAM_CLIENTS, "1..64", NULL, NULL},
    [WORKLOAD_EVERY] = {"every", GUEST_TIME, LIMITED, "100us..1h", "100ms", NULL},
    [WORKLOAD_KEYS] = {"keys", GUEST_NUMBER, LIMITED, "1..64", NULL, NULL},
    [WORKLOAD_READS] = {"reads", GUEST_RATE, GUEST_KEYED, NULL, NULL, NULL},
    [WORKLOAD_ROUTE] = {"route", GUEST_CHOICE, GUEST_KEYED, "leader|sticky|random|mixed|aimed",
                        "mixed", NULL},
    [WORKLOAD_FROM] = {"from", GUEST_TIME, GUEST_KEYED, NULL, NULL, NULL},
    [WORKLOAD_UNTIL] = {"until", GUEST_TIME, GUEST_KEYED, NULL, NULL, NULL},
    [WORKLOAD_SEED] = {"seed", GUEST_NUMBER, LIMITED, "1..999999999999", NULL, NULL},
    [WORKLOAD_PACE] = {"pace", GUEST_CHOICE, GUEST_KEYED, "varied|steady", "varied", NULL},
    [WORKLOAD_LOAD] = {"load", GUEST_NUMBER, LIMITED, "0..100000", NULL, NULL},
    [WORKLOAD_BYTES] = {"bytes", GUEST_NUMBER, LIMITED, "0..1000000", NULL, NULL},
    [WORKLOAD_BURST] = {"burst", GUEST_NUMBER, LIMITED, "0..10000", "1", NULL},
    [WORKLOAD_TXN_LENGTH] = {"txn-length", GUEST_NUMBER, LIMITED, "1..64", NULL, NULL},
    [WORKLOAD_KEY_WRITES] = {"key-writes", GUEST_NUMBER, LIMITED, "1..1000", NULL, NULL},
};

static enum err run_workload(struct guest_run *run, const struct guest_call *call)
{
    const struct guest_value *values = call->values;
    const struct guest_value *keys = &values[WORKLOAD_KEYS];
    const struct guest_value *reads = &values[WORKLOAD_READS];
    enum service_kind kind = service_whole(run)->service.kind;
    struct service_workload *workload = &service_run(run)->workload;
    const struct custom_workload *custom = service_whole(run)->form.custom;
    bool keyed = custom != NULL && custom->keyed;

    if (keys->given && kind != SERVICE_KV && kind != SERVICE_LOCK && !keyed) {
        guest_warn(run, "ignored-option",
                   span_text("keys= of the workload is ignored, because this service has no keys"));
    }
    if (reads->given && (kind == SERVICE_LOCK || (custom != NULL && !keyed))) {
        guest_warn(run, "ignored-option",
                   span_text("reads= of the workload is ignored, because it has no reads"));
    }
    if (values[WORKLOAD_BYTES].given && service_whole(run)->form.add_client == NULL) {
        guest_warn(
            run, "ignored-option",
            span_text(
                "bytes= of the workload is ignored, because only unmodified programs receive it"));
    }
    *workload = (struct service_workload){
        .given = true,
        .steady = values[WORKLOAD_PACE].number == 1,
        .key_count = keys->given ? (uint32_t)keys->number : 1,
        .reads_ppm = reads->given ? (uint32_t)reads->number : 500000,
        .route = (enum service_route)values[WORKLOAD_ROUTE].number,
        .every_us = (uint64_t)values[WORKLOAD_EVERY].number,
        .from_us = (uint64_t)values[WORKLOAD_FROM].number,
        .until_us =
            values[WORKLOAD_UNTIL].given ? (uint64_t)values[WORKLOAD_UNTIL].number : UINT64_MAX,
        .seed = (uint64_t)values[WORKLOAD_SEED].number,
        .load_left = (uint32_t)values[WORKLOAD_LOAD].number,
        .value_bytes = (uint32_t)values[WORKLOAD_BYTES].number,
    };
    ENSURE(workload->key_count <= SERVICE_WORKLOAD_KEYS_MAX);
    service_custom(run)->key_count = keys->given ? workload->key_count : CUSTOM_KEYS_USUAL;
    service_custom(run)->reads_ppm = workload->reads_ppm;
    return ERR_OK;
}

static enum err run_txn_workload(struct guest_run *run, const struct guest_call *call)
{
    const struct guest_value *values = call->values;
    struct custom *custom = service_custom(run);
    const enum err err = run_workload(run, call);

    service_run(run)->workload.burst = (uint32_t)values[WORKLOAD_BURST].number;
    if (values[WORKLOAD_TXN_LENGTH].given && !custom->fixed_length) {
        custom->txn_length = (uint32_t)values[WORKLOAD_TXN_LENGTH].number;
    }
    if (values[WORKLOAD_KEY_WRITES].given && !custom->fixed_writes) {
        custom->key_writes = (uint32_t)values[WORKLOAD_KEY_WRITES].number;
    }
    return err;
}

static const struct guest_param checker_params[] = {
    {"budget", GUEST_NUMBER, LIMITED, "1..1000000000000", NULL, NULL},
};

static enum err run_checker(struct guest_run *run, const struct guest_call *call)
{
    if (call->values[0].given) {
        service_run(run)->checks.budget = (uint64_t)call->values[0].number;
    }
    return ERR_OK;
}

static const struct guest_verb setups[] = {
    {"workload", GUEST_ON_NONE, .params = workload_params, .param_count = WORKLOAD_BURST,
     .help = "each client will run a random operation about every "
             "{every}[, from {from}][, until {until}][; at least {clients} clients take part]"
             "[; they first make {load} writes without a pause][; values have {bytes} bytes]",
     .run = run_workload},
    {"checker", GUEST_ON_NONE, PARAMS(checker_params),
     .help = "set up the linearizability checker[ with a budget of {budget} steps]",
     .run = run_checker},
};

static const struct guest_verb txn_setup = {
    "workload", GUEST_ON_NONE, PARAMS(workload_params),
    .help = "each client will run random transactions about every {every}, in bursts of "
            "{burst}[, from {from}][, until {until}][; at least {clients} clients take part]"
            "[; they first run {load} without a pause]",
    .run = run_txn_workload};

/* ---- clients ---- */

enum client_param {
    CLIENT_SERVER,
    CLIENT_PREFER,
    CLIENT_ROUTE,
    CLIENT_TIMEOUT,
    CLIENT_DEADLINE
};
static const struct guest_param client_params[] = {
    [CLIENT_SERVER] = {"server", GUEST_WORD, GUEST_KEYED, NULL, NULL,
                       "the only server that it uses"},
    [CLIENT_PREFER] = {"prefer", GUEST_WORD, GUEST_KEYED, NULL, NULL,
                       "the first server for each operation"},
    [CLIENT_ROUTE] = {"route", GUEST_CHOICE, GUEST_KEYED, "leader|sticky|random", NULL,
                      "how it chooses servers"},
    [CLIENT_TIMEOUT] = {"timeout", GUEST_TIME, LIMITED, "1ms..1h", NULL,
                        "how long it waits for a reply"},
    [CLIENT_DEADLINE] = {"deadline", GUEST_TIME, LIMITED, "1ms..1h", NULL,
                         "how long it retries an operation"},
};

static bool find_server(const struct guest_run *run, const struct guest_value *values,
                        enum client_param param, uint32_t *server, struct text *why)
{
    uint32_t count = service_run(run)->server_count;

    *server = values[param].given
                  ? sim_find(run->sim, values[param].text) - service_run(run)->first_server
                  : SIM_NONE;
    if (!values[param].given || *server < count) {
        return true;
    }
    text_format(why, "%s= must be the name of a server, from %s to %s", client_params[param].name,
                service_server_name(run, 0), service_server_name(run, count - 1));
    return false;
}

enum err service_add_client(struct guest_run *run, const char *name,
                            const struct guest_value *values, struct text *why)
{
    const struct service_form *form = &service_whole(run)->form;
    struct service_run *state = service_run(run);
    enum err err;
    struct service_client client = {
        .has_route = values[CLIENT_ROUTE].given,
        .route = (enum service_route)values[CLIENT_ROUTE].number,
        .timeout_us = (uint64_t)values[CLIENT_TIMEOUT].number,
        .deadline_us = (uint64_t)values[CLIENT_DEADLINE].number,
    };

    if (!find_server(run, values, CLIENT_SERVER, &client.pinned, why) ||
        !find_server(run, values, CLIENT_PREFER, &client.preferred, why)) {
        return ERR_RANGE;
    }
    if (values[CLIENT_SERVER].given && (values[CLIENT_PREFER].given || client.has_route)) {
        text_str(why, "server= leaves no choice of server; remove prefer= and route=");
        return ERR_RANGE;
    }
    if (values[CLIENT_DEADLINE].given && !service_retries(service_whole(run))) {
        text_str(why, "the clients of this workload never retry; remove deadline=");
        return ERR_RANGE;
    }
    if (!mem_reserve(run->mem, &state->clients, &state->client_room, state->client_count,
                     sizeof(client))) {
        return ERR_MEMORY;
    }
    client.process = sim_count(run->sim);
    if (form->add_client == NULL) {
        sim_add(run->sim, name, &service_client_ops, (struct span){0});
    } else if ((err = form->add_client(run, name, why)) != ERR_OK) {
        return err;
    }
    client.server[0] = state->client_count % state->server_count;
    client.server[1] = client.server[0];
    bytes_init(&client.delivered, run->mem);
    ENSURE(client.process == state->first_client + state->client_count);
    state->clients[state->client_count++] = client;
    return ERR_OK;
}

/* ---- the tables ---- */

void service_words(const struct service_whole *whole, struct guest_verb *verbs, struct guest *words)
{
    const struct custom_workload *custom = whole->form.custom;
    const enum service_op *ops = service_ops_of(whole);
    uint32_t count = 0;

    for (; custom == NULL ? ops[count] != 0 : custom->verbs[count].name != NULL; count++) {
        struct guest_verb *verb = &verbs[count];

        *verb = operations[custom == NULL ? ops[count] : SERVICE_READ]; /* that has only via= */
        verb->name = custom == NULL ? service_op_name(ops[count]) : custom->verbs[count].name;
        verb->help = custom == NULL ? verb->help : custom->verbs[count].help;
        if (whole->form.add_verb != NULL && ops[count] == SERVICE_ADD) {
            verb->name = whole->form.add_verb;
            verb->help = "send {VALUE}[ to {via}]";
        }
        verb->subject = GUEST_ON_CLIENT;
        verb->operation = true;
        verb->writes = custom == NULL ? service_writes(ops[count]) : custom->verbs[count].writes;
        verb->run = run_operation;
    }
    verbs[count++] = verify;
    verbs[count++] = rush;
    verbs[count++] = trickle;
    verbs[count++] = retry;
    *words = (struct guest){.verbs = verbs,
                            .verb_count = count,
                            GUEST_TABLE(condition, conditions),
                            GUEST_TABLE(setup, setups),
                            GUEST_TABLE(check, service_checks[whole->form.promise]),
                            GUEST_TABLE(client_option, client_params)};
    if (whole->form.add_client == NULL) { /* another guest may use these words itself */
        words->verb_count -= 3;
        words->condition_count -= 3;
    }
    if (service_is_txn(whole)) {
        verbs[APPEND_TXN].params = txn_params;
        verbs[APPEND_TXN].param_count = ARRAY_COUNT(txn_params);
        words->setups = &txn_setup;
        words->setup_count = 1;
    } else if (custom !=
               NULL) { /* `returned` and `checker` need the history of a kind of service */
        words->conditions++;
        words->condition_count--;
        words->setup_count--;
    }
}
