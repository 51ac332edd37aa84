/* random_base.c - combines a random world of programs with the lines of the user's file. */
#include "base/minmax.h"
#include "sim/generate/random/random_world.h"
#include "sim/programs/first_start.h"
#include "sim/scenario/scenario.h"
#include "sim/scenario/verbs.h"

#define BACK_OFF_MAX_MS 120000u /* of TCP in Linux */

/* The text of a line if it belongs to the time after the faults, or to the other; else empty. */
static struct span text_of(const struct scenario *base, const struct scn_line *line, bool late)
{
    const struct scn_line *head = line->kind == SCN_ACTION ? &base->lines[line->parent] : line;
    const uint8_t *text_end = base->text.at + base->text.len;
    const uint8_t *from;
    const uint8_t *end;

    if (line->kind == SCN_RUN || line->kind == SCN_WARMUP || line->token_count == 0 ||
        (head->kind == SCN_WITHIN) != late) {
        return (struct span){0};
    }
    from = line->tokens[0].text.at - (line->tokens[0].column - 1);
    end = memchr(from, '\n', (size_t)(text_end - from));
    return span_make(from, (size_t)((end == NULL ? text_end : end) - from));
}

void random_put_base(const struct scenario *base, bool late, struct bytes *out)
{
    for (uint32_t i = 0; base != NULL && i < base->line_count; i++) {
        const struct span text = text_of(base, &base->lines[i], late);

        bytes_raw(out, text.at, text.len);
        draws_put(out, text.len > 0 ? "\n" : "");
    }
}

void random_copy_base(struct world *world, bool late)
{
    const struct scenario *base = world->ask->base;

    for (uint32_t i = 0; base != NULL && i < base->line_count; i++) {
        const struct scn_line *line = &base->lines[i];
        const struct span text = text_of(base, line, late);

        if (text.len > 0) {
            random_copy_line(world, text);
            world->deadlines_ms += line->kind == SCN_WITHIN ? line->time_us / 1000 : 0;
        }
    }
}

bool random_base_acts_early(const struct scenario *base)
{
    for (uint32_t i = 0; base != NULL && i < base->line_count; i++) {
        const struct scn_action *action = base->lines[i].action;

        if (action != NULL && (action->verb != NULL || action->fault->fault == SCN_START)) {
            return true;
        }
    }
    return false;
}

bool random_base_replaces(const struct scenario *base, const char *line)
{
    struct span word = span_make(line, strcspn(line, " "));

    for (uint32_t i = 0; base != NULL && i < base->line_count; i++) {
        if ((base->lines[i].kind == SCN_CLUSTER || base->lines[i].kind == SCN_SETUP) &&
            span_equal(base->lines[i].tokens[0].text, word)) {
            return true;
        }
    }
    return false;
}

static bool has_key(const struct scn_line *line, struct span key)
{
    for (uint32_t i = 0; i < line->token_count; i++) {
        if (span_equal(line->tokens[i].key, key)) {
            return true;
        }
    }
    return false;
}

bool random_base_has(const struct scenario *base, const char *head, const char *key)
{
    for (uint32_t i = 0; base != NULL && i < base->line_count; i++) {
        const struct scn_line *line = &base->lines[i];

        if (has_key(line, span_text(key)) && span_is(line->tokens[0].text, head)) {
            return true;
        }
    }
    return false;
}

bool random_base_skips_first_start(const struct scenario *base)
{
    for (uint32_t i = 0; base != NULL && i < base->line_count; i++) {
        const struct scn_line *line = &base->lines[i];

        if (line->kind == SCN_SETUP && strcmp(line->setup->name, FIRST_START_WORD) == 0 &&
            line->args[FIRST_START_MODE].number == FIRST_START_ONCE) {
            return true;
        }
    }
    return false;
}

bool random_base_has_condition(const struct scenario *base, const char *name)
{
    for (uint32_t i = 0; base != NULL && i < base->line_count; i++) {
        const struct scn_condition *condition = &base->lines[i].condition;

        if (condition->words.len > 0 && condition->kind == SCN_IF_GUEST &&
            strcmp(base->guest->conditions[condition->index].name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* The checks of a service allow for it themselves. */
void random_await_retransmission(struct world *world, uint64_t healed_ms, uint64_t for_ms)
{
    const struct scenario *base = world->ask->base;

    for (uint32_t i = 0; base != NULL && world->guest->streams_only && i < base->line_count; i++) {
        if (base->lines[i].kind == SCN_WITHIN || base->lines[i].kind == SCN_FINALLY) {
            random_await(world, healed_ms + MIN(for_ms, BACK_OFF_MAX_MS));
        }
    }
}

/* ---- its `fuzz` line ---- */

static const struct scn_line *own_line(const struct world_options *ask)
{
    return ask->base == NULL ? NULL : ask->base->fuzz;
}

bool random_has_own_faults(const struct world_options *ask)
{
    return own_line(ask) != NULL && scenario_fuzz_is_timed(own_line(ask));
}

static bool ends_at_heal(struct span key)
{
    return !span_is(key, "delay") && !span_is(key, "sync") && !span_is(key, "keep") &&
           !span_is(key, "tear");
}

/* The generator's rates must end with the repairs, and those of the file last as long as it
 * says. */
static bool has_lasting_rates(const struct scenario *base, const struct scn_line *own)
{
    const bool by_choice = has_key(own, span_text("until"));
    bool rates = own->args[SCN_FUZZ_DRIFT].given;

    for (uint32_t param = SCN_FUZZ_LOSE; param <= SCN_FUZZ_LATE; param++) {
        rates = rates || own->args[param].given;
    }
    for (uint32_t i = 0; i < base->line_count; i++) { /* until=heal would end its faults there */
        const struct scn_action *action = base->lines[i].action;

        rates =
            rates || (action != NULL && action->fault != NULL && action->fault->fault == SCN_HEAL);
    }
    return (rates || by_choice) && own->args[SCN_FUZZ_UNTIL].number == 0;
}

static bool sets_rate(const struct scenario *base, struct span key)
{
    for (uint32_t i = 0; i < base->line_count; i++) {
        const enum scn_kind kind = base->lines[i].kind;

        if ((kind == SCN_FUZZ || kind == SCN_LINK || kind == SCN_DISK) &&
            has_key(&base->lines[i], key)) {
            return true;
        }
    }
    return false;
}

bool random_base_leaves_rate(const struct scenario *base, const char *key)
{
    return base == NULL || base->fuzz == NULL ||
           (!sets_rate(base, span_text(key)) &&
            !(ends_at_heal(span_text(key)) && has_lasting_rates(base, base->fuzz)));
}

/* The longest duration of one kind of its faults; 0 if it has none of them. */
static uint64_t longest_ms(const struct scn_arg *count, const struct scn_arg *duration)
{
    if (!count->given) {
        return 0;
    }
    return (uint64_t)(duration->given ? duration->number_high : SCN_FUZZ_LASTS_US) / 1000 + 1;
}

static uint64_t later(uint64_t one, uint64_t other)
{
    return MAX(one, other);
}

void random_fit_own_faults(struct world *world)
{
    const struct scn_line *own = own_line(world->ask);
    const struct scn_arg *args = own != NULL && scenario_fuzz_is_timed(own) ? own->args : NULL;
    uint64_t to_ms = world->faults_end_ms;
    uint64_t for_ms;

    if (args == NULL) {
        return;
    }
    if (world->form == FORM_CALIBRATION) {
        draws_put(&world->rates, " crash=0 cut=0 pause=0 break=0 from=0s quiet=0s");
        return;
    }
    if (args[SCN_FUZZ_TO].given) {
        to_ms = (uint64_t)args[SCN_FUZZ_TO].number / 1000;
    } else if (to_ms <= (uint64_t)args[SCN_FUZZ_FROM].number / 1000) {
        to_ms += (uint64_t)args[SCN_FUZZ_FROM].number / 1000;
    }
    for_ms = longest_ms(&args[SCN_FUZZ_CUT], &args[SCN_FUZZ_CUT_FOR]);
    random_await_retransmission(world, to_ms + for_ms, for_ms);
    for_ms = later(for_ms, longest_ms(&args[SCN_FUZZ_CRASH], &args[SCN_FUZZ_DOWN]));
    for_ms = later(for_ms, longest_ms(&args[SCN_FUZZ_PAUSE], &args[SCN_FUZZ_PAUSE_FOR]));
    world->faults_end_ms =
        later(world->faults_end_ms, to_ms + for_ms + (uint64_t)args[SCN_FUZZ_QUIET].number / 1000);
    draws_put(&world->rates, " to=");
    draws_put_u64(&world->rates, to_ms);
    draws_put(&world->rates, "ms quiet=0s");
    if (world->form == FORM_SCATTERED && !random_base_replaces(world->ask->base, "workload")) {
        draws_put(&world->workload, " until=");
        draws_put_u64(&world->workload, world->faults_end_ms);
        draws_put(&world->workload, "ms");
    }
}

bool random_base_has_clients(const struct scenario *base)
{
    for (uint32_t i = 0; base != NULL && i < base->line_count; i++) {
        if (base->lines[i].kind == SCN_CLIENT) {
            return true;
        }
    }
    return false;
}
