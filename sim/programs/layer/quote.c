/* quote.c - chooses the few printed lines that the story of a finding shows. */
#include "sim/programs/layer/output.h"

#include "sim/programs/layer/decisions.h"
#include "sim/runner/builtin.h"

#define LINES_AFTER_ID 2u
#define LINES_AFTER    5u /* a cited line: the top of a stack trace */

/* Numbers of entries, from 1, in ascending order. */
struct choice {
    uint32_t lines[RUN_STORY_LINES];
    uint32_t count;
    uint64_t until_us;
};

/* False if the line adds nothing, or if there is no room. */
static bool choose(const struct run *run, struct choice *choice, uint32_t number, bool cited)
{
    const struct output_entry *entry = &output_of(run)->entries[number - 1];
    uint32_t at = 0;

    while (at < choice->count && choice->lines[at] < number) {
        at++;
    }
    if (choice->count == RUN_STORY_LINES || (at < choice->count && choice->lines[at] == number) ||
        (!cited && (entry->at != SIM_AT_TRACE || entry->message || entry->text.len == 0 ||
                    entry->at_us > choice->until_us))) {
        return false;
    }
    memmove(choice->lines + at + 1, choice->lines + at, (choice->count++ - at) * sizeof(number));
    choice->lines[at] = number;
    return true;
}

/* So many lines of the process, from the entry `number` on, in the direction of `step`. */
static void choose_near(const struct run *run, struct choice *choice, uint32_t process,
                        uint32_t number, int step, uint32_t count)
{
    for (; count > 0 && number > 0 && number <= output_of(run)->count; number += (uint32_t)step) {
        if (output_of(run)->entries[number - 1].process == process &&
            choose(run, choice, number, false)) {
            count--;
        }
    }
}

/* A lost job is noticed long after it was last seen, so the story shows the lines around that. */
static uint32_t find_end(const struct run *run, const struct guest_set *who, struct span id)
{
    uint32_t end = output_of(run)->count;
    uint32_t later = 0;

    while (id.len > 0 && end > 0 &&
           !run_line_contains(output_of(run)->entries[end - 1].text, id, &(struct span){0})) {
        end--;
    }
    for (; end > 0 && end < output_of(run)->count && later < LINES_AFTER_ID; end++) {
        later += guest_set_has(who, output_of(run)->entries[end].process) ? 1 : 0;
    }
    return end == 0 ? output_of(run)->count : end;
}

static void choose_neighbours(const struct run *run, struct choice *choice)
{
    const struct choice cited = *choice;
    const uint32_t last = cited.lines[cited.count - 1];

    choose_near(run, choice, output_of(run)->entries[last - 1].process, last, 1, LINES_AFTER);
    for (uint32_t i = cited.count; i > 0; i--) {
        const uint32_t number = cited.lines[i - 1];

        choose_near(run, choice, output_of(run)->entries[number - 1].process, number, -1,
                    (RUN_STORY_LINES - choice->count) / i);
    }
}

static void put_decision(const struct run *run, struct span printed, struct run_story_line *line)
{
    const struct span pattern = decisions_pattern(run->scenario);
    struct output_match match;
    struct text text;

    text_init(&text, line->decision, sizeof(line->decision));
    if (pattern.len > 0 && output_match(printed, pattern, &match)) {
        run_put_printable(match.key, &text);
        text_str(&text, ": ");
        run_put_printable(match.value, &text);
    }
}

void output_quote(const struct run *run, struct run_cited cited, const struct guest_set *who,
                  struct span id, struct run_story *story)
{
    struct choice choice = {.until_us = story->at_us};

    for (uint32_t i = 0; i < 2; i++) {
        if (cited.lines[i] != 0) {
            (void)choose(run, &choice, cited.lines[i], true);
        }
    }
    if (choice.count > 0 && id.len == 0) {
        choose_neighbours(run, &choice);
    } else {
        const uint32_t end = find_end(run, who, id);

        for (uint32_t p = guest_set_next(who, 0); p != SIM_NONE; p = guest_set_next(who, p + 1)) {
            choose_near(run, &choice, p, end, -1, RUN_STORY_LINES / guest_set_count(who));
        }
    }
    for (uint32_t i = 0; i < choice.count; i++) {
        const uint32_t number = choice.lines[i];
        const struct output_entry *entry = &output_of(run)->entries[number - 1];
        struct run_story_line *line = &story->lines[story->line_count++];
        const bool tab = entry->text.len > 0 && entry->text.at[0] == '\t';
        struct text text;

        line->at_us = entry->at_us;
        line->cited = number == cited.lines[0] || number == cited.lines[1];
        text_init(&text, line->process, sizeof(line->process));
        text_str(&text, run_process_name(run, entry->process));
        text_init(&text, line->text, line->cited ? sizeof(line->text) : sizeof(line->text) / 2);
        text_str(&text, tab ? "    " : "");
        run_put_printable(tab ? text_trim(entry->text) : entry->text, &text);
        put_decision(run, entry->text, line);
    }
}
