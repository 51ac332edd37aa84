#include "sim/runner/evidence/runner_inspect.h"

#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_evidence.h"
#include "sim/runner/inspect.h"
#include "sim/world/misuse.h"

struct run_inspection {
    struct bytes history; /* only if run_is_inspected */
    bool (*put_dump)(struct guest_run *run, struct bytes *out);
    bool looked; /* the keeper has */
};
RUN_STRUCT_SIZE(inspection);

enum run_result (*run_checker)(struct run *run, struct text *why);

bool run_is_inspected(const struct run *run)
{
    return run_checker != NULL || run->options.keeper != NULL;
}

void run_inspect_make(struct run *run)
{
    bytes_init(&run->inspection->history, &run->bump.mem);
}

static void look(struct sim *sim, void *context, uint64_t argument)
{
    struct run *run = context;

    (void)sim;
    (void)argument;
    if (!run->inspection->looked && run->options.keeper->look != NULL) {
        run->inspection->looked = true;
        run->options.keeper->look(run->options.keeper->context, run);
    }
}

void run_inspect_begin(struct run *run)
{
    const struct run_keeper *keeper = run->options.keeper;

    if (keeper != NULL) {
        keeper->begin(keeper->context, run);
        if (keeper->look_us != UINT64_MAX) {
            sim_schedule(run->sim, keeper->look_us, look, run, 0);
        }
    }
}

void run_inspect_failure(struct run *run)
{
    if (run->options.keeper != NULL && run->options.keeper->look_us == UINT64_MAX) {
        look(run->sim, run, 0);
    }
}

void run_inspect_end(struct run *run, bool passed)
{
    char buffer[sizeof(((struct sim_finding *)NULL)->why)];
    enum run_result result = RUN_GOOD;
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    if (passed && run_checker != NULL && !run->options.without_faults && !run->interrupted) {
        run_count(run, EVIDENCE_EVALUATIONS);
        result = run_checker(run, &why);
    }
    if (result == RUN_VIOLATED) {
        sim_fail(run->sim, RUN_CHECKER, span_make(buffer, why.len));
    } else if (result != RUN_GOOD && !run->interrupted) {
        sim_misuse(run->sim, SIM_NONE, MISUSE_CHECKER, span_make(buffer, why.len));
    }
    if (!passed || result == RUN_VIOLATED) {
        run_inspect_failure(run);
    }
    if (run->options.keeper != NULL) {
        run->options.keeper->end(run->options.keeper->context, run);
    }
}

void guest_record(struct guest_run *run, struct span lines)
{
    struct run *whole = run_of(run);

    if (whole->options.history != NULL) {
        whole->options.history(whole->options.context, lines);
    }
    if (run_is_inspected(whole)) {
        bytes_raw(&whole->inspection->history, lines.at, lines.len);
    }
}

struct span run_history(const struct run *run)
{
    return bytes_span(&run->inspection->history);
}

void guest_set_dump(struct guest_run *run, bool (*put)(struct guest_run *run, struct bytes *out))
{
    run_of(run)->inspection->put_dump = put;
}

bool run_put_dump(struct run *run, struct bytes *out)
{
    return run->inspection->put_dump != NULL && run->inspection->put_dump(run->guest_run, out);
}
