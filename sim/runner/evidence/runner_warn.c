#include "sim/runner/runner_in.h"

#include "base/ensure.h"
#include "base/hash.h"
#include "sim/runner/builtin.h"

/* The warnings of a run: lines that had no effect, and what a guest reports with guest_warn. None
 * of them changes the verdict, but `sim run --strict` fails for each. */

static const struct scn_line *line_at(const struct run *run, uint32_t number)
{
    return number == 0 || number > run->scenario->line_count ? NULL
                                                             : &run->scenario->lines[number - 1];
}

/* A full list gives up an optional entry, which could otherwise hide one that fails --strict. */
static struct run_noop *free_entry(struct run *run)
{
    if (run->noop_count < RUN_NOOPS_MAX) {
        return &run->noops[run->noop_count++];
    }
    for (uint32_t i = RUN_NOOPS_MAX; i-- > 0;) {
        if (run->noops[i].optional) {
            return &run->noops[i];
        }
    }
    return NULL;
}

/* Its number differs between random worlds, so its words identify it. */
static void name_template_line(const struct scn_line *line, struct run_noop *noop, struct text *why)
{
    uint64_t hash = noop->part;

    text_str(why, "; in the template's line `");
    for (uint32_t i = 0; i < line->token_count; i++) {
        hash = hash_bytes(line->tokens[i].text, hash);
        text_str(why, i == 0 ? "" : " ");
        text_span(why, line->tokens[i].key);
        text_str(why, line->tokens[i].kind == SCN_KEYED ? "=" : "");
        text_span(why, line->tokens[i].text);
    }
    text_char(why, '`');
    noop->key = (uint32_t)hash | 1u << 31;
}

/* Keep one entry for each line and code, so that a repeated line cannot push out the others. */
static void keep(struct run *run, const struct run_noop *like, struct span why)
{
    const struct scn_line *line = line_at(run, like->line);
    uint32_t origin = !run->options.generated ? like->line
                      : line == NULL          ? RUN_ASKED_ELSEWHERE
                                              : run_origin(run, line);
    struct run_noop *noop;
    struct text text;

    if ((line != NULL && line->waived) ||
        (run->options.generated && origin == 0 && !like->warning)) {
        return;
    }
    for (uint32_t i = 0; i < run->noop_count; i++) {
        noop = &run->noops[i];
        if (noop->line == like->line && noop->part == like->part &&
            strcmp(noop->code, like->code) == 0 && (!like->warning || span_is(why, noop->why))) {
            noop->times++;
            return;
        }
    }
    noop = free_entry(run);
    if (noop == NULL) {
        return;
    }
    *noop = *like;
    noop->optional = line != NULL && !like->warning && !run_is_required(run, line);
    noop->origin = origin;
    noop->key = like->part;
    noop->times = 1;
    noop->at_us = run->sim == NULL ? 0 : sim_now(run->sim);
    text_init(&text, noop->why, sizeof(noop->why));
    text_span(&text, why);
    if (!like->warning && origin == RUN_ASKED_ELSEWHERE && line != NULL &&
        run_is_of_template(run, line)) {
        name_template_line(line, noop, &text);
    }
}

void guest_warn(struct guest_run *run, const char *code, struct span why)
{
    struct run *whole = run_of(run);

    why.len = why.len < RUN_NOOP_WHY_MAX ? why.len : RUN_NOOP_WHY_MAX - 1;
    keep(whole, &(struct run_noop){.line = whole->acting, .code = code, .warning = true}, why);
}

void run_warn(struct run *run, const struct scn_line *line, const char *code, const char *why)
{
    keep(run, &(struct run_noop){.line = line->number, .code = code, .warning = true},
         span_text(why));
}

void run_note_effect(struct run *run, const struct scn_line *line, uint64_t before)
{
    if (run->noop_times == before) {
        run_meet(run, line->number, 0);
    }
}

bool run_is_required(const struct run *run, const struct scn_line *line)
{
    const struct scn_line *fuzz = run->scenario->fuzz;

    if (run->options.generated) {
        return run_origin(run, line) != 0;
    }
    return fuzz == NULL || fuzz->args[SCN_FUZZ_TRIGGERS].number == 0 || line->kind == SCN_CLUSTER ||
           line->kind == SCN_CLIENT || line->kind == SCN_WARMUP ||
           (line->kind >= SCN_WITHIN && line->kind <= SCN_SOMETIMES);
}

void run_noop_text(struct run *run, const struct scn_line *line, const char *code, const char *why)
{
    run_noop_part(run, line, 0, code, why);
}

void run_noop_part(struct run *run, const struct scn_line *line, uint32_t part, const char *code,
                   const char *why)
{
    char room[RUN_NOOP_WHY_MAX + 40];
    char value_room[64];
    struct text text;
    struct text values;

    run->noop_times++;
    keep(run,
         &(struct run_noop){.line = line->number,
                            .part = part,
                            .code = code,
                            .partial = !run->over && run_is_met(run, line->number, 0)},
         span_text(why));
    if (run->face->telling && !run->over) {
        text_init(&text, room, sizeof(room));
        text_format(&text, "line %u has no effect: %s", line->number, why);
        text_init(&values, value_room, sizeof(value_room));
        text_format(&values, "line=%u reason=%s", line->number, code);
        guest_say_line(run->face,
                       &(struct guest_line){GUEST_SAY_FAULT, SIM_NONE, RUN_CODE_NO_EFFECT,
                                            values.at, span_make(text.at, text.len)});
    }
}

/* Outside a line's action, a service reports on its `workload` line. */
static uint32_t reporting_line(const struct run *run)
{
    uint32_t number = run->acting;

    for (uint32_t i = 0;
         number == 0 && run->face->guest->service != NULL && i < run->scenario->line_count; i++) {
        const struct scn_line *line = &run->scenario->lines[i];

        number = line->kind == SCN_SETUP && strcmp(line->setup->name, "workload") == 0
                     ? line->number
                     : 0;
    }
    return number;
}

bool guest_workload_is_optional(const struct guest_run *run)
{
    const struct run *whole = run_of(run);
    const struct scn_line *line = line_at(whole, reporting_line(whole));

    return line != NULL && line->waived;
}

void guest_no_effect(struct guest_run *run, const char *code, const char *why)
{
    struct run *whole = run_of(run);

    run_noop_text(whole, &(struct scn_line){.kind = SCN_ACTION, .number = reporting_line(whole)},
                  code, why);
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
