#include "sim/runner/runner_in.h"

#include "base/ensure.h"
#include "sim/runner/builtin.h"

/* The warnings of a run: lines that had no effect, and what a guest reports with guest_warn. None
 * of them changes the verdict, but `sim run --strict` fails for each. */

/* Keep one entry for each line and code, so that a repeated line cannot push out the others. */
static void keep(struct run *run, const struct run_noop *like, struct span why)
{
    struct run_noop *noop;
    struct text text;

    for (uint32_t i = 0; i < run->noop_count; i++) {
        noop = &run->noops[i];
        if (noop->line == like->line && strcmp(noop->code, like->code) == 0 &&
            (!like->warning || span_is(why, noop->why))) {
            noop->times++;
            return;
        }
    }
    if (run->noop_count == RUN_NOOPS_MAX) {
        return;
    }
    noop = &run->noops[run->noop_count++];
    *noop = *like;
    noop->times = 1;
    noop->at_us = run->sim == NULL ? 0 : sim_now(run->sim);
    text_init(&text, noop->why, sizeof(noop->why));
    text_span(&text, why);
}

void guest_warn(struct guest_run *run, const char *code, struct span why)
{
    struct run *whole = (struct run *)(void *)run;

    why.len = why.len < RUN_NOOP_WHY_MAX ? why.len : RUN_NOOP_WHY_MAX - 1;
    keep(whole, &(struct run_noop){.line = whole->acting, .code = code, .warning = true}, why);
}

void run_warn(struct run *run, const struct scn_line *line, const char *code, const char *why)
{
    keep(run, &(struct run_noop){.line = line->number, .code = code, .warning = true},
         span_text(why));
}

/* The commands of an interactive run come after the last line. */
static bool has_worked(const struct run *run, const struct scn_line *line)
{
    return line->number < run->worked_count && run->worked[line->number];
}

void run_note_effect(struct run *run, const struct scn_line *line, uint64_t before)
{
    if (run->noop_times != before || line->number >= run->worked_count || has_worked(run, line)) {
        return;
    }
    run->worked[line->number] = true;
    for (uint32_t i = 0; i < run->noop_count; i++) {
        run->noops[i].partial = run->noops[i].partial || run->noops[i].line == line->number;
    }
}

/* The faults and operations of a random world may find nothing to act on. Its expectations must
 * still be evaluated. */
static bool is_optional(const struct run *run, const struct scn_line *line)
{
    const struct scn_line *fuzz = run->scenario->fuzz;

    return fuzz != NULL && fuzz->args[SCN_FUZZ_TRIGGERS].number != 0 &&
           (line->kind < SCN_WITHIN || line->kind > SCN_SOMETIMES);
}

void run_noop_text(struct run *run, const struct scn_line *line, const char *code, const char *why)
{
    char room[RUN_NOOP_WHY_MAX + 40];
    char value_room[64];
    struct text text;
    struct text values;

    run->noop_times++;
    keep(run,
         &(struct run_noop){.line = line->number,
                            .code = code,
                            .partial = has_worked(run, line),
                            .optional = is_optional(run, line)},
         span_text(why));
    if (run->face.telling) {
        text_init(&text, room, sizeof(room));
        text_format(&text, "line %u has no effect: %s", line->number, why);
        text_init(&values, value_room, sizeof(value_room));
        text_format(&values, "line=%u reason=%s", line->number, code);
        guest_say_line(&run->face,
                       &(struct guest_line){GUEST_SAY_FAULT, SIM_NONE, RUN_CODE_NO_EFFECT,
                                            values.at, span_make(text.at, text.len)});
    }
}

void guest_no_effect(struct guest_run *run, const char *code, const char *why)
{
    struct run *whole = (struct run *)(void *)run;

    run_noop_text(whole, &(struct scn_line){.kind = SCN_ACTION, .number = whole->acting}, code,
                  why);
}

void run_noop(struct run *run, const struct scn_line *line, enum run_noop_reason reason)
{
    static const struct {
        const char *code, *why;
    } reasons[] = {[RUN_NOOP_NONE] = {"", ""},
#define X(name, code, why) [RUN_NOOP_##name] = {code, why},
                   RUN_NOOP_MAP(X)
#undef X
    };

    ENSURE(reason != RUN_NOOP_NONE);
    run_noop_text(run, line, reasons[reason].code, reasons[reason].why);
}

void run_noop_error(struct run *run, const struct scn_line *line, enum err err)
{
    run_noop_text(run, line, "error", err_text(err));
}
