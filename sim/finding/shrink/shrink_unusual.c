/* shrink_unusual.c - tests whether a world needs the faults that many systems exclude.
 *
 * Users dismiss a finding that needs one. A single run without the fault may pass only because its
 * schedule differs, so its nearby worlds must pass too. */
#include "sim/finding/shrink/shrink_in.h"

#include "sim/scenario/verbs.h"

/* If the fault is not needed and a quarter of the worlds fail, all of these pass by chance in 3 %
 * of cases. For a rarer failure, shrink_nearby.c discards the result. */
#define TRIALS 12u

struct omission {
    struct shrink *shrink;
    const char *kind;
};

static bool has_kind(const struct scn_line *line, const char *kind)
{
    const struct scn_verb *verb = line->action == NULL ? NULL : line->action->fault;
    const char *own = verb == NULL ? NULL : verb->kind != NULL ? verb->kind : verb->wider_kinds[0];

    return own != NULL && strcmp(own, kind) == 0;
}

/* An `at` line keeps its time, on which the next lines depend. False if nothing has gone. */
static bool write_without(struct shrink *shrink, const char *kind)
{
    bool any = false;

    shrink->spare.count = 0;
    for (uint32_t at = 0; at < shrink->text.count; at++) {
        const struct scn_line *line = shrink_line(shrink, at);
        struct span text = shrink->text.lines[at];

        if (has_kind(line, kind)) {
            any = true;
            text.len = line->kind == SCN_AT && !line->ending ? line->tokens[2].column - 1 : 0;
        }
        if (text.len > 0) {
            shrink->spare.lines[shrink->spare.count++] = text;
        }
    }
    return any;
}

static void write_trial(void *context, uint32_t task)
{
    const struct omission *omission = context;
    struct shrink *shrink = omission->shrink;

    (void)write_without(shrink, omission->kind);
    if (task > 0) {
        shrink_write_nearby(shrink, &shrink->spare, task);
    }
}

/* Any failure of the same check counts, since the title may name the effect of the fault. */
static bool violates_check(void *context, uint32_t task, void *slot)
{
    struct shrink *shrink = ((const struct omission *)context)->shrink;
    struct finding_signature signature;

    (void)slot;
    write_trial(context, task);
    signature = shrink_result_of(shrink, shrink_join(shrink, &shrink->spare));
    return strcmp(signature.words, shrink->signature.words) == 0;
}

void shrink_unusual(struct shrink *shrink)
{
    for (uint32_t i = 0; run_unusual_faults[i].kind != NULL; i++) {
        struct omission omission = {shrink, run_unusual_faults[i].kind};
        const struct shrink_tasks tasks = {
            .count = TRIALS, .slot_bytes = 1, .context = &omission, .work = violates_check};
        uint32_t failing;

        if (!write_without(shrink, omission.kind) || !shrink_may_run(shrink)) {
            continue;
        }
        failing = shrink_first(shrink, &tasks, &(char){0});
        if (failing < TRIALS) {
            write_trial(&omission, failing);
            (void)shrink_try(shrink, &shrink->spare);
        } else if (shrink_may_run(shrink)) { /* Ctrl-C also ends the trials */
            shrink->report->unusual |= 1u << i;
        }
    }
}
