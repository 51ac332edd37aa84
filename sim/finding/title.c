/* title.c - the title of a failure, which identifies its group. */
#include "sim/finding/finding.h"

#include "base/ensure.h"
#include "sim/programs/layer/layer.h"
#include "sim/support/demangle.h"
#include "sim/support/portable.h"

/* A cause is cut to about this length to make room for a guess. */
#define CUT_FOR_GUESS (RUN_STORY_CAUSE_BYTES - sizeof(OUTPUT_LOST_SYNC) - 8)

/* ---- paths ---- */

static bool is_same_portable(const char *one, const char *other)
{
    char buffers[2][RUN_STORY_CAUSE_BYTES];
    struct text text;

    text_init(&text, buffers[0], sizeof(buffers[0]));
    portable_put(&text, span_text(one));
    text_init(&text, buffers[1], sizeof(buffers[1]));
    portable_put(&text, span_text(other));
    return strcmp(buffers[0], buffers[1]) == 0;
}

/* ---- titles ---- */

static void put_parts(struct text *text, const char *name, const struct run_story *story,
                      const char *frame)
{
    text_format(text, "%s%s%s%s%s", name, story->kind[0] == 0 ? "" : ": ", story->kind,
                story->cause[0] == 0 ? "" : ": ", story->cause);
    if (frame[0] != 0) {
        text_format(text, FINDING_FRAME "%s)", frame);
    }
}

const char *finding_put_title(const char *name, const struct run_story *story,
                              char title[FINDING_TITLE_BYTES])
{
    char frame[RUN_STORY_FRAME_BYTES];
    char full[FINDING_TITLE_BYTES];
    struct text text;

    text_init(&text, frame, sizeof(frame));
    demangle_put(&text, story->frame);
    text_init(&text, full, sizeof(full));
    put_parts(&text, name, story, frame);
    text_init(&text, title, FINDING_TITLE_BYTES);
    portable_put(&text, span_text(full));
    return title;
}

const char *finding_put_title_of(const struct scenario *scenario, const struct run_report *report,
                                 char title[FINDING_TITLE_BYTES])
{
    static const struct run_story none;
    char buffer[FINDING_NAME_BYTES];
    struct text name;

    text_init(&name, buffer, sizeof(buffer));
    finding_put_name(scenario, report, &name);
    return finding_put_title(buffer, report->story == NULL ? &none : report->story, title);
}

const char *finding_add_decisive(const struct run_story *story, char title[FINDING_TITLE_BYTES])
{
    const size_t len = strlen(title);
    struct text rest;

    ENSURE(len < FINDING_TITLE_BYTES);
    text_init(&rest, title + len, FINDING_TITLE_BYTES - len);
    if (story->decisive[0] != 0) {
        text_format(&rest, ", probably from %s", story->decisive);
    }
    return title;
}

bool finding_same_title(const struct run_story *one, const struct run_story *other)
{
    return is_same_portable(one->cause, other->cause) && strcmp(one->kind, other->kind) == 0 &&
           is_same_portable(one->frame, other->frame);
}

/* ---- guessed causes ---- */

bool finding_is_guessed(const char *cause)
{
    return strstr(cause, OUTPUT_LOST_SYNC) != NULL;
}

static size_t length_without_guess(const char *cause)
{
    const char *guess = strstr(cause, OUTPUT_LOST_SYNC);

    if (guess == NULL) {
        return strlen(cause);
    }
    return guess == cause ? 0 : (size_t)(guess - cause) - strlen("; ");
}

bool finding_same_cause(const char *one, const char *other)
{
    const size_t lens[2] = {length_without_guess(one), length_without_guess(other)};
    const bool one_is_shorter = lens[0] < lens[1];
    const size_t len = lens[one_is_shorter ? 0 : 1];

    return memcmp(one, other, len) == 0 &&
           (lens[0] == lens[1] ||
            (len >= CUT_FOR_GUESS && finding_is_guessed(one_is_shorter ? one : other)));
}

bool finding_same_but_guess(const struct run_story *one, const struct run_story *other)
{
    return finding_same_cause(one->cause, other->cause) && strcmp(one->kind, other->kind) == 0 &&
           strcmp(one->frame, other->frame) == 0;
}
