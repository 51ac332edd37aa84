#include "sim/finding/known.h"

#include "sim/programs/layer/layer.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

bool known_add(struct known_findings *known, const char *text, uint64_t worlds, uint64_t seed)
{
    uint32_t i = 0;

    while (i < known->count && strcmp(known->at[i].text, text) != 0) {
        i++;
    }
    if (i == KNOWN_MAX) {
        return false;
    }
    if (i == known->count) {
        snprintf(known->at[known->count++].text, FINDING_TITLE_BYTES, "%s", text);
    }
    if (worlds > 0 && (known->at[i].worlds == 0 || seed < known->at[i].first_seed)) {
        known->at[i].first_seed = seed;
    }
    known->at[i].worlds += worlds;
    return true;
}

uint64_t known_worlds(const struct known_findings *known)
{
    uint64_t sum = 0;

    for (uint32_t i = 0; i < known->count; i++) {
        sum += known->at[i].worlds;
    }
    return sum;
}

/* ---- the file ---- */

/* The title of an assertion has its message in quotes, and that may have a #. */
static struct span without_comment(struct span line)
{
    bool quoted = false;

    for (size_t len = 0; len < line.len; len++) {
        quoted = quoted != (line.at[len] == '"');
        if (!quoted && line.at[len] == '#' && (len == 0 || line.at[len - 1] <= ' ')) {
            line.len = len;
        }
    }
    return text_trim(line);
}

/* Returns the mistake, or NULL. */
static const char *take_line(struct span line, struct known_findings *known)
{
    char text[FINDING_TITLE_BYTES];

    if (line.len == 0) {
        return NULL;
    }
    if (line.len >= sizeof(text)) {
        return "this line is longer than the title of any finding; keep only a part of it";
    }
    for (size_t i = 0; i < line.len; i++) {
        if (line.at[i] < ' ' && line.at[i] != '\t') {
            return "expected text: the title of a finding, or a part of it";
        }
    }
    snprintf(text, sizeof(text), "%.*s", (int)line.len, (const char *)line.at);
    return known_add(known, text, 0, 0) ? NULL : "there may be at most 200 known findings";
}

const char *known_parse(struct span file, struct known_findings *known, uint32_t *number)
{
    const char *mistake = NULL;

    *number = 0;
    for (size_t at = 0, end; at < file.len && mistake == NULL; at = end + 1, ++*number) {
        for (end = at; end < file.len && file.at[end] != '\n' && file.at[end] != '\r'; end++) {
        }
        mistake = take_line(without_comment(span_make(file.at + at, end - at)), known);
        end += end + 1 < file.len && file.at[end] == '\r' && file.at[end + 1] == '\n' ? 1 : 0;
    }
    return mistake;
}

/* ---- matching ---- */

/* In lower case, and with single blanks. */
static void fold(const char *text, char folded[FINDING_TITLE_BYTES])
{
    size_t len = 0;

    for (; *text != 0; text++) {
        const int letter = tolower((unsigned char)*text);

        if (!isblank(letter)) {
            folded[len++] = (char)letter;
        } else if (len > 0 && folded[len - 1] != ' ') {
            folded[len++] = ' ';
        }
    }
    folded[len] = 0;
}

static bool contains(const char *title, const char *part)
{
    char folded[2][FINDING_TITLE_BYTES];

    fold(title, folded[0]);
    fold(part, folded[1]);
    return folded[1][0] != 0 && strstr(folded[0], folded[1]) != NULL;
}

/* The user may have pasted the error with its numbers. Those of a frame are part of its name. */
static bool matches(const struct run_story *story, const char *title, const char *entry)
{
    const char *frame = strstr(entry, FINDING_FRAME);
    char error[FINDING_TITLE_BYTES];
    char cause[RUN_STORY_CAUSE_BYTES];

    snprintf(error, sizeof(error), "%.*s",
             frame == NULL ? (int)strlen(entry) : (int)(frame - entry), entry);
    run_put_cause(error, cause);
    return contains(title, entry) ||
           (contains(story->cause, cause) && (frame == NULL || contains(title, frame)));
}

uint32_t known_find(const struct known_findings *known, const char *name,
                    const struct run_story *story)
{
    char title[FINDING_TITLE_BYTES];

    (void)finding_put_title(name, story, title);
    (void)finding_add_decisive(story, title);
    for (uint32_t i = 0; i < known->count; i++) {
        if (matches(story, title, known->at[i].text)) {
            return i;
        }
    }
    return known->count;
}

static const struct run_story no_story;

uint32_t known_find_run(const struct known_findings *known, const struct scenario *scenario,
                        const struct run_report *report)
{
    char buffer[FINDING_NAME_BYTES];
    struct text name;

    if (!run_is_failure(report->result) || report->result == RUN_INVALID || report->lost) {
        return known->count;
    }
    text_init(&name, buffer, sizeof(buffer));
    finding_put_name(scenario, report, &name);
    return known_find(known, buffer, report->story == NULL ? &no_story : report->story);
}

uint32_t known_find_death(const struct known_findings *known, const char *death)
{
    return known_find(known, death, &no_story);
}

bool known_has(const struct known_findings *known, const struct scenario *scenario,
               const struct run_report *report)
{
    return known_find_run(known, scenario, report) < known->count;
}
