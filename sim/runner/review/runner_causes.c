#include "sim/runner/review/runner_causes.h"

#include "base/array.h"
#include "base/ensure.h"
#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_clues.h"
#include "sim/runner/evidence/runner_obligations.h"
#include "sim/runner/faults/runner_log.h"
#include "sim/runner/review/runner_plain.h"
#include "sim/support/protocol_traits.h"
#include "sim/world/file_system.h"
#include "sim/world/loss.h"

#define TWINS_LISTED 4u

const struct run_unusual run_unusual_faults[] = {
    {"freeze-clock", "a stopped monotonic clock"},
    {"drift", "a monotonic clock with a wrong rate"},
    {"lie-fsync", "an fsync that reports success without saving the data"},
    {"fail-fsync", "a failed fsync that discards the data"},
    {"damage", "a corrupted or missing file"},
    {"wipe", "an erased disk"},
    {"old-disk", "a disk that was restored from a backup"},
    {NULL, NULL},
};

struct choice {
    const struct run *run;
    uint32_t blamed;
    uint64_t since_us, at_us;
    uint64_t origin_us;                /* see find_origin */
    uint32_t faults[RUN_STORY_FAULTS]; /* indexes of the log, in ascending order */
    uint32_t count, room;
};

/* ---- which ones ---- */

static bool had_effect(const struct choice *choice, const struct run_fault *fault)
{
    return fault->at_us <= choice->at_us && !fault->spared &&
           (fault->line == NULL || run_is_met(choice->run, fault->line->number, 0));
}

static bool is_repair(const struct run_fault *fault)
{
    return fault->verb != NULL && scn_repairs(fault->verb->fault);
}

static bool may_be_cause(const struct choice *choice, const struct run_fault *fault)
{
    return had_effect(choice, fault) && !is_repair(fault) && fault->at_us <= choice->since_us;
}

static bool hits_blamed(const struct choice *choice, const struct run_fault *fault)
{
    return may_be_cause(choice, fault) && guest_set_has(&fault->hit, choice->blamed);
}

/* Such a fault can show at any later time. */
static bool harms_files(const struct choice *choice, const struct run_fault *fault)
{
    const struct scn_verb *verb = fault->verb;

    return may_be_cause(choice, fault) && verb != NULL &&
           (fault->losses != NULL || verb->destroys_data || verb->fault == SCN_EIO ||
            verb->fault == SCN_FULL);
}

static bool harms_files_of_blamed(const struct choice *choice, const struct run_fault *fault)
{
    return hits_blamed(choice, fault) && harms_files(choice, fault);
}

/* A write may be missed long after it was lost. Returns the time of the third fault after the
 * last conflicting operation but one, or after the last success before an outage; else 0. */
static uint64_t find_origin(const struct choice *choice, const struct run_story *story)
{
    uint64_t origin_us = story->conflict_count < 2
                             ? run_last_service_us(choice->run)
                             : story->conflicts[story->conflict_count - 2].from_us;

    for (uint32_t i = 0, later = 0; origin_us > 0 && later < 3 && i < run_fault_count(choice->run);
         i++) {
        const struct run_fault *fault = run_fault_at(choice->run, i);

        if (may_be_cause(choice, fault) && fault->at_us > origin_us) {
            origin_us = fault->at_us;
            later++;
        }
    }
    return origin_us;
}

static bool precedes_origin(const struct choice *choice, const struct run_fault *fault)
{
    return may_be_cause(choice, fault) && fault->at_us <= choice->origin_us;
}

typedef bool fault_test(const struct choice *choice, const struct run_fault *fault);

static void choose_last(struct choice *choice, fault_test *test, uint32_t count)
{
    for (uint32_t i = run_fault_count(choice->run);
         i-- > 0 && count > 0 && choice->count < choice->room;) {
        uint32_t at = 0;

        if (!test(choice, run_fault_at(choice->run, i))) {
            continue;
        }
        count--;
        while (at < choice->count && choice->faults[at] < i) {
            at++;
        }
        if (at == choice->count || choice->faults[at] != i) {
            memmove(choice->faults + at + 1, choice->faults + at,
                    (choice->count++ - at) * sizeof(i));
            choice->faults[at] = i;
        }
    }
}

static void choose_likeliest(struct choice *choice)
{
    static const struct {
        fault_test *test;
        uint32_t count;
    } rows[] = {
        {precedes_origin, 5}, {hits_blamed, 4}, {harms_files_of_blamed, 4}, {may_be_cause, 4},
        {harms_files, 2},     {hits_blamed, 6}, {may_be_cause, 8},
    };

    for (uint32_t i = 0; i < ARRAY_COUNT(rows); i++) {
        choose_last(choice, rows[i].test, rows[i].count);
    }
}

/* ---- their ends ---- */

static bool includes(const struct guest_set *set, const struct guest_set *part)
{
    for (uint32_t i = 0; i < ARRAY_COUNT(set->bits); i++) {
        if ((part->bits[i] & ~set->bits[i]) != 0) {
            return false;
        }
    }
    return true;
}

static bool stops(const struct run_fault *fault)
{
    return fault->verb->fault == SCN_CRASH || fault->verb->fault == SCN_STOP;
}

static bool undoes(const struct run_fault *repair, const struct run_fault *fault)
{
    ENSURE(fault->verb != NULL);
    if (!is_repair(repair) || repair->verb->area != fault->verb->area ||
        (repair->verb->fault == SCN_START) != stops(fault)) {
        return false;
    }
    return guest_set_count(&repair->touched) == 0 || includes(&repair->hit, &fault->hit) ||
           (repair->verb->fault == SCN_HEAL && guest_set_count(&fault->touched) == 2 &&
            includes(&fault->touched, &repair->hit) && includes(&repair->touched, &fault->touched));
}

/* The line that has undone the whole fault, which has this index, before the failure; or NULL. */
static const struct run_fault *find_repair(const struct choice *choice,
                                           const struct run_fault *fault, uint32_t index)
{
    for (uint32_t i = index + 1;
         fault->verb != NULL && fault->verb->can_end && i < run_fault_count(choice->run); i++) {
        const struct run_fault *later = run_fault_at(choice->run, i);

        if (had_effect(choice, later) && undoes(later, fault)) {
            return fault->for_us == 0 || later->at_us < fault->at_us + fault->for_us ? later : NULL;
        }
    }
    return NULL;
}

/* Processes that have failed together may return one by one. Then the blamed one matters most. */
static void put_end(const struct choice *choice, uint32_t index, struct text *text)
{
    const struct run_fault *fault = run_fault_at(choice->run, index);
    const uint32_t one = guest_set_has(&fault->hit, choice->blamed)
                             ? choice->blamed
                             : guest_set_next(&fault->hit, 0);
    struct run_fault part = *fault;
    const struct run_fault *repair;

    if (fault->verb != NULL && stops(fault)) {
        part.hit = (struct guest_set){0};
        guest_set_add(&part.hit, one);
    }
    repair = find_repair(choice, &part, index);
    if (repair == NULL) {
        return;
    }
    text_str(text, " (");
    if (!undoes(repair, fault)) {
        text_format(text, "%s ", run_process_name(choice->run, one));
    }
    text_str(text, "until ");
    run_put_seconds(repair->at_us, text);
    text_char(text, ')');
}

/* ---- their words ---- */

/* The space that a sentence keeps for the rules of the file system. */
#define RULES_BYTES 21u

static const char *file_system_words(const struct choice *choice, const struct run_fault *fault)
{
    static const char *const words[] = {[SIM_FS_ANY] = "",
                                        [SIM_FS_POSIX] = " (rules=posix)",
                                        [SIM_FS_EXT4] = " (rules=ext4)",
                                        [SIM_FS_XFS] = " (rules=xfs)",
                                        [SIM_FS_BTRFS] = " (rules=btrfs)"};
    const uint32_t process = guest_set_has(&fault->hit, choice->blamed)
                                 ? choice->blamed
                                 : guest_set_next(&fault->hit, 0);

    return process == SIM_NONE ? "" : words[sim_disk_file_system(choice->run->sim, process)];
}

/* Those of the blamed process, or those of all others. Returns how many did not fit. */
static uint32_t put_losses_of(const struct choice *choice, const struct run_fault *fault,
                              bool blamed, const char **before, struct text *text)
{
    uint32_t left_out = 0;

    for (const struct run_loss *loss = fault->losses; loss != NULL; loss = loss->next) {
        if ((loss->process == choice->blamed) != blamed) {
            continue;
        }
        if (text->len + loss->words.len + sizeof(", n100's , and 1000 more") + RULES_BYTES >
            text->room) {
            left_out++;
            continue;
        }
        text_str(text, *before);
        if (guest_set_count(&fault->hit) > 1) {
            text_format(text, "%s's ", run_process_name(choice->run, loss->process));
        }
        run_put_printable(loss->words, text);
        *before = ", ";
    }
    return left_out;
}

static void put_losses(const struct choice *choice, const struct run_fault *fault,
                       struct text *text)
{
    const char *before = "";
    uint32_t left_out;

    text_str(text,
             fault->losses == NULL ? RUN_STORY_EFFECT "no file lost anything" : RUN_STORY_EFFECT);
    left_out = put_losses_of(choice, fault, true, &before, text);
    left_out += put_losses_of(choice, fault, false, &before, text);
    if (left_out > 0) {
        text_format(text, "%sand %u more", before, left_out);
    }
    text_str(text, file_system_words(choice, fault));
}

static void put_tokens(const struct scn_line *line, struct text *text)
{
    for (uint32_t i = 0; i < line->token_count; i++) {
        const char *quote = line->tokens[i].kind == SCN_QUOTED ? "\"" : "";

        text_str(text, i == 0 || span_is(line->tokens[i].text, ",") ? "" : " ");
        text_str(text, quote);
        run_put_printable(line->tokens[i].text, text);
        text_str(text, quote);
    }
}

/* "cut c1 -> all for 5s, before c1 receives REPLY" */
static void put_fault(const struct choice *choice, uint32_t index, bool with_end,
                      struct run_story *story)
{
    struct run_story_line *into = &story->faults[story->fault_count];
    const struct run_fault *fault = run_fault_at(choice->run, index);
    const struct scn_line *line = fault->line;
    const struct scn_line *head = line == NULL || line->kind != SCN_ACTION
                                      ? NULL
                                      : &choice->run->scenario->lines[line->parent];
    const bool single = guest_set_count(&fault->hit) == 1;
    char end[80];
    struct text text;

    text_init(&text, end, sizeof(end));
    if (with_end) {
        put_end(choice, index, &text);
    }
    text_init(&text, story->plain_faults[story->fault_count++], RUN_STORY_PLAIN_BYTES);
    run_put_plain_fault(choice->run, fault, end, &text);
    into->at_us = fault->at_us;
    into->cited = hits_blamed(choice, fault);
    text_init(&text, into->process, sizeof(into->process));
    text_str(&text, run_process_name(choice->run,
                                     single ? guest_set_next(&fault->hit, 0) : fault->process));
    text_init(&text, into->text, sizeof(into->text));
    run_put_printable(line == NULL ? span_text(fault->word) : line->action->words, &text);
    if (line == NULL && fault->for_us > 0) {
        text_str(&text, " for ");
        run_put_seconds(fault->for_us, &text);
    }
    text_str(&text, end);
    if (head != NULL && head->pattern != NULL) {
        text_str(&text, ", ");
        put_tokens(head, &text);
    }
    if (fault->power_off) {
        put_losses(choice, fault, &text);
    }
}

/* A twin is no action, so the log lacks it. */
static void tell_twins(const struct run *run, struct run_story *story)
{
    for (uint32_t i = 0; i < run->scenario->line_count && story->fault_count < TWINS_LISTED; i++) {
        const struct scn_line *line = &run->scenario->lines[i];
        const uint64_t at_us = line->time_us == 0 ? 0 : run_time_us(run, line->time_us);
        struct run_story_line *into = &story->faults[story->fault_count];
        struct text text;

        if (line->kind != SCN_TWIN || at_us > story->at_us) {
            continue;
        }
        story->fault_count++;
        into->at_us = at_us;
        text_init(&text, into->process, sizeof(into->process));
        text_span(&text, run->scenario->names[line->from.at[0].index].text);
        text_init(&text, into->text, sizeof(into->text));
        text_format(&text, "twin %s: a second copy, ", into->process);
        text_span(&text, run->scenario->names[line->name].text);
        text_str(&text, ", runs with the same identity");
    }
}

/* ---- those that many systems exclude ---- */

/* Has this power loss taken what the failed or ignored fsyncs had left in the cache? */
static bool completes_loss(const struct run_fault *power, const struct run_fault *sync)
{
    for (const struct run_loss *loss = power->losses; loss != NULL; loss = loss->next) {
        if (guest_set_has(&sync->hit, loss->process) &&
            run_line_contains(loss->words, span_text(LOSS_OF_FAILED_SYNC), &(struct span){0}) ==
                (sync->verb->fault == SCN_FAIL_FSYNC)) {
            return true;
        }
    }
    return false;
}

bool run_has_destroyed(const struct run *run, uint32_t index, uint64_t until_us)
{
    const struct choice choice = {run, .at_us = until_us};
    const struct run_fault *fault = run_fault_at(run, index);

    if (fault->verb == NULL || !fault->verb->destroys_data || !had_effect(&choice, fault)) {
        return false;
    }
    for (uint32_t i = index + 1;
         i < run_fault_count(run) && run_fault_at(run, i)->at_us <= until_us; i++) {
        if (completes_loss(run_fault_at(run, i), fault)) {
            return true;
        }
    }
    return fault->verb->area == SCN_AREA_FILES;
}

uint32_t run_unusual_bit(const char *kind)
{
    for (uint32_t i = 0; run_unusual_faults[i].kind != NULL; i++) {
        if (strcmp(run_unusual_faults[i].kind, kind) == 0) {
            return 1u << i;
        }
    }
    return 0;
}

/* One run cannot show that a clock fault has mattered. Terrarium's server tolerates all kinds. */
static uint32_t unusual_bit(const struct choice *choice, uint32_t index)
{
    const struct scn_verb *verb = run_fault_at(choice->run, index)->verb;

    if ((protocol_traits_of(choice->run->scenario->guest).judges_data_losses &&
         !choice->run->has_program) ||
        !run_has_destroyed(choice->run, index, choice->since_us)) {
        return 0;
    }
    return run_unusual_bit(verb->kind != NULL ? verb->kind : verb->wider_kinds[0]);
}

static void sort_by_time(struct run_story *story)
{
    for (uint32_t i = 1; i < story->fault_count; i++) {
        for (struct run_story_line *at = &story->faults[i];
             at > story->faults && at[-1].at_us > at->at_us; at--) {
            const struct run_story_line line = *at;
            char (*plain)[RUN_STORY_PLAIN_BYTES] = &story->plain_faults[at - story->faults];
            char words[RUN_STORY_PLAIN_BYTES];

            memcpy(words, plain[0], sizeof(words));
            memcpy(plain[0], plain[-1], sizeof(words));
            memcpy(plain[-1], words, sizeof(words));
            *at = at[-1];
            at[-1] = line;
        }
    }
}

/* An unreliable network is no single event, but it is the only cause if there was no other. */
static void tell_unreliable_network(const struct run *run, const struct scn_line *line,
                                    struct run_story *story)
{
    const uint64_t impacts =
        IMPACT(LOST) | IMPACT(DOUBLED) | IMPACT(REORDERED) | IMPACT(RESET) | IMPACT(LATE);
    const struct guest_param *params = line->kind == SCN_LINK ? scn_link_params : scn_fuzz_params;
    struct run_story_line *into = &story->faults[story->fault_count];
    struct text text;
    struct text plain;

    text_init(&text, into->text, sizeof(into->text));
    for (uint32_t param = 0; param < SCN_FUZZ_PARAMS; param++) {
        if ((run_param_impacts(line, param) & impacts) != 0 &&
            run_is_met(run, line->number, param + 1)) {
            text_format(&text, "%s%s=%.*s", text.len == 0 ? "" : " ", params[param].name,
                        (int)line->args[param].text.len, (const char *)line->args[param].text.at);
        }
    }
    if (text.len > 0) {
        text_init(&plain, story->plain_faults[story->fault_count++], RUN_STORY_PLAIN_BYTES);
        text_format(&plain, "the network is unreliable from the start (%s)", into->text);
    }
}

void run_tell_causes(const struct run *run, uint32_t blamed, struct run_story *story)
{
    struct choice choice = {run, blamed, story->since_us, .at_us = story->at_us};
    uint32_t count = 0;

    tell_twins(run, story);
    choice.room = RUN_STORY_FAULTS - story->fault_count;
    for (uint32_t i = 0; i < run_fault_count(run); i++) {
        count += had_effect(&choice, run_fault_at(run, i)) ? 1 : 0;
        story->unusual |= unusual_bit(&choice, i);
    }
    if (count <= choice.room) {
        choose_last(&choice, had_effect, count);
    } else {
        choice.origin_us = find_origin(&choice, story);
        choose_likeliest(&choice);
    }
    story->earlier_faults = count - choice.count;
    for (uint32_t i = 0; i < choice.count; i++) {
        put_fault(&choice, choice.faults[i], count > choice.room, story);
    }
    for (uint32_t i = 0;
         run->has_program && story->fault_count == 0 && i < run->scenario->line_count; i++) {
        if (run->scenario->lines[i].kind == SCN_LINK || run->scenario->lines[i].kind == SCN_FUZZ) {
            tell_unreliable_network(run, &run->scenario->lines[i], story);
        }
    }
    sort_by_time(story);
}
