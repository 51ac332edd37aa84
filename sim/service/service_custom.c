/* service_custom.c - runs a workload of custom.h on the clients of a service, and records its
 * history in Jepsen's format. */
#include "sim/service/service_in.h"

#include "sim/runner/builtin.h"

#define LINE_BYTES   4096u /* without the results */
#define RESULT_BYTES 24u

struct custom *service_custom(const struct guest_run *run)
{
    return &service_run(run)->custom;
}

/* As in Jepsen, a client continues as a new process after an unknown outcome. */
static void record(struct guest_run *run, const struct custom_op *op, const char *type)
{
    struct service_run *state = service_run(run);
    uint32_t index = op->client - state->first_client;
    const size_t capacity = LINE_BYTES + (size_t)op->result_count * RESULT_BYTES;
    struct text line;

    bytes_clear(&state->line);
    if (!run->recording || !bytes_reserve(&state->line, capacity)) {
        return;
    }
    text_init(&line, (char *)state->line.at, capacity);
    text_format(&line, "{:index %u, :time %llu, :process %u, :type :%s, :f :%s, :value ",
                state->custom_events++, (unsigned long long)sim_now(run->sim) * 1000,
                index + state->clients[index].unknowns * state->client_count, type, op->type->name);
    state->custom.workload->put_value(op, &line);
    if (service_is_txn(service_whole(run)) && op->server_name != NULL) {
        text_format(&line, ", :node \"%s\"", op->server_name);
    }
    guest_record(run, span_make(line.at, line.len));
    guest_record(run, span_text("}\n"));
}

void service_custom_invoked(struct guest_run *run, struct service_task *task)
{
    struct custom *custom = service_custom(run);
    const struct custom_op call = {.verb = task->verb,
                                   .client = task->request.client,
                                   .client_name = sim_name(run->sim, task->request.client),
                                   .tag = task->op->tag,
                                   .script = task->script,
                                   .batch = task->key,
                                   .final = task->origin == FROM_VERIFY,
                                   .began_us = sim_now(run->sim)};

    task->custom = custom_begin(custom, &call, task->draw);
    task->request.value = task->custom == NULL ? -1 : (int64_t)custom->op_count - 1;
    if (task->custom != NULL) {
        record(run, task->custom, "invoke");
    }
}

struct custom_op *service_custom_op(const struct guest_run *run,
                                    const struct service_request *request)
{
    const struct custom *custom = service_custom(run);

    return (uint64_t)request->value < custom->op_count ? custom->ops[request->value] : NULL;
}

/* Check an operation that has ended, or the whole history if `op` is NULL. */
static bool judge(struct guest_run *run, struct custom_op *op)
{
    struct custom *custom = service_custom(run);
    char buffer[sizeof(((struct sim_finding *)NULL)->why)];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    if (op != NULL ? custom->workload->end(custom, op, &why)
                   : custom->workload->finish(custom, &why)) {
        return true;
    }
    service_run(run)->checks.violated = true;
    guest_fail(run, service_checks[service_whole(run)->form.promise][CHECK_RESULTS].name,
               span_text(buffer));
    return false;
}

void service_custom_completed(struct guest_run *run, const struct service_task *task,
                              const struct history_reply *reply)
{
    static const char *const types[] = {
        [HISTORY_OK] = "ok", [HISTORY_FAILED] = "fail", [HISTORY_UNKNOWN] = "info"};
    struct service_run *state = service_run(run);
    struct custom *custom = service_custom(run);
    struct custom_op *op = task->custom;
    struct bytes results;

    bytes_init(&results, run->mem);
    bytes_raw(&results, reply->values, reply->value_count * sizeof(int64_t));
    bytes_fill(&results, 0, CUSTOM_PARTS_MAX * sizeof(int64_t)); /* `byz` can forge a short reply */
    if (results.failed) {
        return;
    }
    op->outcome = reply->outcome;
    op->ended_us = reply->time_us;
    if (reply->outcome == HISTORY_OK) {
        op->server = task->replier;
        op->server_name = sim_name(run->sim, task->replier);
        op->results = (const int64_t *)(const void *)results.at;
        op->result_count = reply->value_count;
    }
    if (service_is_txn(service_whole(run)) && task->witness.proof != PROOF_NONE) {
        op->server_name = sim_name(run->sim, task->witness.process);
    }
    if (op->final && service_calm_us(run) >= op->ended_us - op->began_us + state->recovery_us) {
        op->overdue_us = op->began_us - state->recovery_us;
    }
    record(run, op, types[reply->outcome]);
    state->clients[op->client - state->first_client].unknowns += reply->outcome == HISTORY_UNKNOWN;
    custom->server_count = state->server_count;
    custom->judged = custom->advanced = false;
    if (judge(run, op) && custom->judged) {
        service_checks_judged(run);
    }
    state->eventual.lacking = custom->unpolled != NULL;
    if (service_is_txn(service_whole(run))) {
        service_txn_completed(run);
    }
}

bool service_custom_finish(struct guest_run *run)
{
    const struct custom_workload *workload = service_custom(run)->workload;

    if (service_is_txn(service_whole(run))) {
        return service_txn_finish(run);
    }
    return workload == NULL || workload->finish == NULL || judge(run, NULL);
}
