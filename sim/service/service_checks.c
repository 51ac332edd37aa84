#include "sim/service/service_in.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/runner/builtin.h"

/* service_checks.c - records the history, and runs the check `linearizable`.
 *
 * To check the whole history after every operation would take quadratic time. Each operation
 * therefore earns credit, and the history is checked whenever the credit covers the cost. A short
 * run stops at the violation and a long one soon after it; both report the moment itself. */

#define CREDIT_FIRST  20000
#define CREDIT_PER_OP 100
/* So many requests of one kind cannot all fail by bad luck. */
#define ATTEMPTS_ENOUGH 20u

#define RESPONSIVE                                                                          \
    {"responsive", "while there are no faults, a client that tries every server is served " \
                   "within the recovery time"}
const struct guest_check service_checks[SERVICE_ISOLATED + 1][SERVICE_CHECK_COUNT] = {
    [SERVICE_LINEARIZABLE] = {{"linearizable", "every operation appears to take effect at one "
                                               "moment between its request and its reply"},
                              RESPONSIVE},
    [SERVICE_EVENTUAL] = {{"eventual", "a read returns only values that were added, and all "
                                       "acknowledged ones after the recovery time without faults"},
                          RESPONSIVE},
    [SERVICE_ECHOES] = {{"echoes", "a reply contains the payload of its request"}, RESPONSIVE},
    [SERVICE_SUMS] =
        {{"eventual",
          "after the recovery time without faults and adds, a read returns the sum of the adds"},
         RESPONSIVE},
    [SERVICE_UNIQUE] = {{"unique", "no two replies contain the same ID"}, RESPONSIVE},
    [SERVICE_LOGS] =
        {{"logs", "all replies agree on the offset of each message, and polls skip and lose none"},
         RESPONSIVE},
    [SERVICE_ISOLATED] = {{"isolated",
                           "transactions show no anomaly that their isolation level forbids"},
                          RESPONSIVE},
};
/* The checks that call service_checks_judged, and why they may have had nothing to judge. */
static const char *const unjudged[SERVICE_ISOLATED + 1] = {
    [SERVICE_EVENTUAL] = "no read came after the recovery time, and no `verify` found every value "
                         "at every server; add one, or lengthen the run",
    [SERVICE_SUMS] = "no read came after the recovery time, and no `verify` found the sum at every "
                     "server; add one, or lengthen the run",
    [SERVICE_UNIQUE] = "fewer than two IDs were generated",
    [SERVICE_LOGS] = "no poll returned a message",
    [SERVICE_ISOLATED] = "no transaction read a value that another one had written"};

uint32_t service_check_index(const struct guest_run *run, enum service_check check)
{
    return service_whole(run)->inner->check_count + check;
}

void service_checks_judged(struct guest_run *run)
{
    service_run(run)->checks.judged = true;
    guest_check_meets(run, service_check_index(run, CHECK_RESULTS), true);
}

static uint32_t sum_of(const uint32_t counts[SERVICE_OPS_MAX])
{
    uint32_t sum = 0;

    for (uint32_t i = 0; i < SERVICE_OPS_MAX; i++) {
        sum += counts[i];
    }
    return sum;
}

uint32_t service_operations(const struct guest_run *run)
{
    return service_run(run)->checks.operations;
}

/* ---- linearizable ---- */

static void check_history(struct guest_run *run, uint64_t budget, struct history_result *result)
{
    struct mem_heap heap; /* run->mem would never reuse what the checker frees */

    mem_heap_init(&heap, SERVICE_SCRATCH_BYTES);
    history_check(&service_run(run)->history, &heap.mem, budget, result);
}

static uint32_t process_of(const struct guest_run *run, uint32_t op)
{
    const struct history_ops *history = &service_run(run)->history;

    return sim_find(run->sim, history_name(history, history->ops[op].client));
}

/* For an explanation that does not fit into a finding: as many operations as do. */
static void put_conflict(const struct history_ops *history, const struct history_result *result,
                         struct text *why)
{
    uint32_t left_out = 0;
    const char *before = " conflicts with ";

    history_describe_op(history, result->op, why);
    for (uint32_t i = 0; i < result->conflict_count; i++) {
        char buffer[200];
        struct text op;

        if (result->conflict[i] == result->op) {
            continue;
        }
        text_init(&op, buffer, sizeof(buffer));
        text_str(&op, before);
        history_describe_op(history, result->conflict[i], &op);
        if (why->len + op.len + sizeof(" and 7 more") > why->room) {
            left_out++;
        } else {
            text_str(why, buffer);
            before = " and ";
        }
    }
    if (left_out > 0) {
        text_format(why, " and %u more", left_out);
    }
}

static void report_violation(struct guest_run *run, const struct history_result *result)
{
    const struct history_ops *history = &service_run(run)->history;
    const char *anomaly = service_anomaly(run, result);
    const bool named = strncmp(result->why, result->anomaly, strlen(result->anomaly)) == 0;
    char buffer[sizeof(((struct sim_finding *)NULL)->why)];
    struct text text;

    service_run(run)->checks.violated = true;
    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, named ? anomaly : "");
    text_str(&text, result->why + (named ? strlen(result->anomaly) : 0));
    if (text.cut) {
        text_init(&text, buffer, sizeof(buffer));
        text_format(&text, "%s: ", anomaly);
        put_conflict(history, result, &text);
    }
    guest_fail_at(run, "linearizable", process_of(run, result->op), result->moment_us,
                  span_make(text.at, text.len));
    if (result->moment_us < sim_now(run->sim)) {
        text_init(&text, buffer, sizeof(buffer));
        text_format(&text, "the violation is found only now, but happened at %llu.",
                    (unsigned long long)(result->moment_us / 1000000));
        text_padded(&text, (int64_t)(result->moment_us % 1000000), 6);
        guest_say(run, GUEST_SAY_CLIENT, SIM_NONE, span_make(text.at, text.len));
    }
    service_explain_history(run, result);
}

static void on_check(struct sim *sim, void *context, uint64_t argument)
{
    struct guest_run *run = context;
    struct service_run *state = service_run(run);
    struct service_checks *checks = &state->checks;
    uint64_t budget = 2 * (uint64_t)checks->credit;
    struct history_result result;

    (void)sim;
    (void)argument;
    checks->scheduled = false;
    check_history(run, MIN(budget, checks->budget), &result);
    checks->cost = result.steps + state->history.event_count;
    checks->credit -= (int64_t)checks->cost;
    if (result.verdict == HISTORY_UNDECIDED) {
        checks->cost *= 2;
        return;
    }
    if (result.verdict == HISTORY_VIOLATED) { /* the whole budget may find an earlier moment */
        struct history_result better;

        check_history(run, checks->budget, &better);
        report_violation(run, better.verdict == HISTORY_VIOLATED ? &better : &result);
    }
    checks->checked_events = state->history.event_count;
}

/* Returns true if the history holds. */
static bool finish_linearizable(struct guest_run *run)
{
    struct service_run *state = service_run(run);
    struct history_result result = {.verdict = HISTORY_HOLDS};
    char buffer[400];
    struct text why;

    if (state->checks.checked_events < state->history.event_count || state->history.incomplete) {
        check_history(run, state->checks.budget, &result);
    }
    if (result.verdict == HISTORY_VIOLATED) {
        report_violation(run, &result);
    } else if (result.verdict == HISTORY_UNDECIDED) {
        text_init(&why, buffer, sizeof(buffer));
        if (result.out_of_memory || state->history.incomplete) {
            text_str(&why, "the checker ran out of memory; shorten the run");
        } else {
            text_format(&why,
                        "the checker used its budget of %llu steps; raise it with a line `checker "
                        "budget=N`, or use fewer clients or a shorter run",
                        (unsigned long long)state->checks.budget);
        }
        guest_check_is_undecided(run, service_check_index(run, CHECK_RESULTS), span_text(buffer));
    }
    return result.verdict == HISTORY_HOLDS;
}

/* ---- the history ---- */

void service_checks_init(struct guest_run *run)
{
    static const enum history_service services[] = {[SERVICE_KV] = HISTORY_KV,
                                                    [SERVICE_LOG] = HISTORY_LOG,
                                                    [SERVICE_SET] = HISTORY_SET,
                                                    [SERVICE_COUNTER] = HISTORY_COUNTER,
                                                    [SERVICE_LOCK] = HISTORY_LOCK};
    struct service_run *state = service_run(run);

    history_ops_init(&state->history, run->mem, services[service_whole(run)->service.kind]);
    bytes_init(&state->retry.marks, run->mem);
    map_init(&state->eventual.by_value, run->mem, 0);
    heap_init(&state->eventual.sorter, run->mem);
    state->checks =
        (struct service_checks){.budget = HISTORY_BUDGET_DEFAULT, .credit = CREDIT_FIRST};
}

void service_checks_begin(struct guest_run *run)
{
    struct service_run *state = service_run(run);

    if (unjudged[service_whole(run)->form.promise] != NULL) {
        guest_check_counts(run, service_check_index(run, CHECK_RESULTS));
    }
    if (run->recording && service_whole(run)->form.custom == NULL) {
        bytes_clear(&state->scratch);
        history_write_header(&state->history, &state->scratch);
        guest_record(run, bytes_span(&state->scratch));
    }
}

static void write_last_event(struct guest_run *run)
{
    struct service_run *state = service_run(run);

    if (run->recording) {
        bytes_clear(&state->line);
        history_write_event(&state->history, state->history.event_count - 1, &state->line);
        guest_record(run, bytes_span(&state->line));
    }
}

void service_checks_invoked(struct guest_run *run, struct service_task *task)
{
    static const enum history_function functions[] = {
        [SERVICE_GET] = HISTORY_GET,         [SERVICE_PUT] = HISTORY_PUT,
        [SERVICE_CAS] = HISTORY_CAS,         [SERVICE_APPEND] = HISTORY_APPEND,
        [SERVICE_READ] = HISTORY_READ,       [SERVICE_ADD] = HISTORY_ADD,
        [SERVICE_ACQUIRE] = HISTORY_ACQUIRE, [SERVICE_RELEASE] = HISTORY_RELEASE};
    const struct service_request *request = &task->request;
    const struct history_call call = {.client = span_text(sim_name(run->sim, request->client)),
                                      .key = span_text(request->key),
                                      .function = functions[request->op],
                                      .value = request->value,
                                      .expected = request->expected,
                                      .time_us = sim_now(run->sim)};

    service_run(run)->checks.begun[task->verb]++;
    if (task->origin == FROM_VERB || task->origin == FROM_WORKLOAD) {
        service_run(run)->checks.operations++;
        service_run(run)->outage.used |= 1u << task->verb;
    }
    if (service_whole(run)->form.custom != NULL) {
        service_custom_invoked(run, task);
        return;
    }
    service_eventual_invoked(run, task);
    if (history_invoke(&service_run(run)->history, &call, &task->recorded) == ERR_OK) {
        write_last_event(run);
    }
}

void service_checks_completed(struct guest_run *run, const struct service_task *task,
                              const struct history_reply *reply)
{
    struct service_run *state = service_run(run);
    struct service_checks *checks = &state->checks;
    enum service_promise promise = service_whole(run)->form.promise;

    checks->succeeded[task->verb] += reply->outcome == HISTORY_OK;
    if (reply->outcome == HISTORY_OK) {
        service_count_progress(run, task);
    }
    if (task->custom != NULL) {
        service_custom_completed(run, task, reply);
    }
    if (task->recorded == HISTORY_NONE ||
        history_complete(&state->history, task->recorded, reply) != ERR_OK) {
        return;
    }
    write_last_event(run);
    if (reply->outcome == HISTORY_OK) {
        checks->observed = checks->observed ||
                           (task->request.op != SERVICE_PUT && task->request.op != SERVICE_ADD);
    }
    if (promise == SERVICE_EVENTUAL || promise == SERVICE_SUMS) {
        service_eventual_completed(run, task, reply);
    }
    if (promise != SERVICE_LINEARIZABLE) {
        return;
    }
    checks->credit += CREDIT_PER_OP;
    /* This is inside a step of the client, where the heap may not be used. */
    if (reply->outcome != HISTORY_UNKNOWN && !checks->scheduled && !checks->violated &&
        checks->credit > (int64_t)checks->cost) {
        checks->scheduled = true;
        sim_schedule(run->sim, sim_now(run->sim), on_check, run, 0);
    }
}

/* ---- the end of a run ---- */

/* A saved finding of unmodified programs ends soon after its failure, which may be before the first
 * success. The fixed program must still pass it. */
static void report_too_few(struct guest_run *run, uint32_t check, const char *why)
{
    if (guest_has_watchdog(run) && guest_workload_is_optional(run)) {
        guest_check_is_idle(run, check, why);
    } else {
        guest_check_is_undecided(run, check, span_text(why));
    }
}

static void report_no_success(struct guest_run *run)
{
    const struct service_run *state = service_run(run);
    uint32_t check = service_check_index(run, CHECK_RESULTS);
    const char *why = "no operation succeeded, so there was nothing to check";

    if (!state->workload.given) {
        guest_check_is_idle(run, check, "no operation succeeded");
        if (sum_of(state->checks.begun) > 0) {
            guest_warn(run, "nothing-succeeded", span_text(why));
        }
        return;
    }
    if (state->client_count == 0) {
        why = "the workload has no clients; add clients=3 to its line";
    } else if (sum_of(state->checks.begun) == 0) {
        why = "the workload began no operation; lengthen the run, or check from= and until=";
    }
    report_too_few(run, check, why);
}

/* A history that holds says little if it has only reads, or only writes without a result. */
static void warn_linearizable(struct guest_run *run)
{
    static const char *const none[2][2] = {
        {"no read succeeded, so too little was checked; look for a bug, or lengthen the run",
         "no write succeeded, so too little was checked; look for a bug, or lengthen the run"},
        {"no release succeeded, so too little was checked; look for a bug, or lengthen the run",
         "no acquire succeeded, so too little was checked; look for a bug, or lengthen the run"}};
    const struct service_run *state = service_run(run);
    const struct service_checks *checks = &state->checks;
    bool lock = service_whole(run)->service.kind == SERVICE_LOCK;
    uint32_t check = service_check_index(run, CHECK_RESULTS);
    const uint32_t begun[2] = {checks->begun[0], sum_of(checks->begun) - checks->begun[0]};
    const uint32_t done[2] = {checks->succeeded[0],
                              sum_of(checks->succeeded) - checks->succeeded[0]};

    for (uint32_t i = 0; state->workload.given && i < 2; i++) {
        if (begun[i] > 0 && done[i] == 0) {
            report_too_few(run, check, none[lock][i]);
            return;
        }
    }
    if (!checks->observed) {
        guest_check_is_idle(run, check, "no operation returned a result");
    }
    /* Maelstrom's checker accepts any refusal of a cas, so a cas that always fails would pass. */
    if (state->workload.given && checks->begun[SERVICE_VERB_CAS] > 0 &&
        checks->succeeded[SERVICE_VERB_CAS] == 0) {
        guest_no_effect(run, "not-judged",
                        "no cas succeeded; look for a bug, lengthen the workload, "
                        "or add `optional`");
    }
    if (state->workload.given && !guest_workload_is_optional(run) &&
        (!checks->observed || begun[1] == 0)) {
        guest_warn(run, "one-sided",
                   span_text("the workload only read or only wrote, so it cannot show a lost "
                             "write; change reads=, lengthen the run, or add `verify`"));
    }
}

/* Like Maelstrom, expect each kind of request of a custom workload to succeed at least once. */
static void warn_unjudged(struct guest_run *run)
{
    const struct service_form *form = &service_whole(run)->form;
    const struct service_checks *checks = &service_run(run)->checks;
    uint32_t check = service_check_index(run, CHECK_RESULTS);
    char buffer[120];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    for (uint32_t i = 0; form->custom != NULL && why.len == 0 && i < SERVICE_OPS_MAX; i++) {
        if (checks->begun[i] >= ATTEMPTS_ENOUGH && checks->succeeded[i] == 0) {
            text_format(&why, "none of %u requests of the type %s succeeded", checks->begun[i],
                        form->custom->verbs[i].name);
        }
    }
    if (service_run(run)->eventual.undecided) {
        text_str(&why, "the adds have too many possible sums; use small ones");
    }
    if (why.len > 0) {
        guest_check_is_undecided(run, check, span_text(buffer));
    } else if (!checks->judged && !service_is_txn(service_whole(run))) {
        guest_check_is_idle(run, check, unjudged[form->promise]);
    }
}

static void warn_responsive(struct guest_run *run)
{
    const struct service_run *state = service_run(run);
    uint32_t check = service_check_index(run, CHECK_RESPONSIVE);

    for (uint32_t i = 0; i < state->client_count; i++) {
        const struct service_client *client = &state->clients[i];

        if (client->streaks[0].count > 0 || client->streaks[1].count > 0) {
            guest_check_is_idle(run, check,
                                "a client was still not served when the run ended, but had waited "
                                "for less than the recovery time; lengthen the run");
        }
    }
    if (!state->checks.served_in_calm) {
        guest_check_is_idle(run, check, "no client tried every server while there were no faults");
    }
}

static void warn_cut_short(struct guest_run *run)
{
    const struct service_run *state = service_run(run);

    if (state->workload.until_us > sim_now(run->sim) - guest_origin_us(run) &&
        state->workload.until_us != UINT64_MAX && !state->verify.begun) {
        guest_warn(run, "cut-short",
                   span_text("the run ended before the until= time of the workload; add or "
                             "lengthen the `run` line"));
    }
    if (state->verify.begun && !state->verify.awaited && service_verify_unfinished(run) != NULL) {
        guest_warn(run, "cut-short",
                   span_text("the run ended before the operations of `verify` had succeeded; "
                             "follow it with a line such as `within 30s expect verified`"));
    }
}

void service_checks_finish(struct guest_run *run)
{
    const struct service_run *state = service_run(run);
    enum service_promise promise = service_whole(run)->form.promise;
    struct sim_finding finding;

    if (sim_get_finding(run->sim, &finding) || state->checks.violated) {
        return;
    }
    service_count_survival(run);
    if (sum_of(state->checks.succeeded) == 0) {
        report_no_success(run);
    } else if (promise == SERVICE_LINEARIZABLE && finish_linearizable(run)) {
        warn_linearizable(run);
    } else if (unjudged[promise] != NULL && service_custom_finish(run)) {
        warn_unjudged(run);
    }
    if (!state->checks.violated && !guest_workload_is_optional(run)) {
        warn_cut_short(run);
    }
    if (!state->checks.violated) {
        service_blackout_review(run);
    }
    warn_responsive(run);
}
