/* shrink_restart.c - the first guess for a server that cannot start: its last disk error has
 * corrupted its files, and its next crash has only shown that. */
#include "sim/search/shrink/shrink_in.h"

#include "base/array.h"
#include "sim/scenario/verbs.h"

#define SECOND_US   1000000u
#define SERVERS_MAX 3u
#define CRASH_S     5u /* the server must have time to write more after the error */

/* The server's complaint depends on which writes have failed. */
static const char *const lengths[] = {"500ms", "1s", "200ms"};

struct guess {
    struct shrink *shrink;
    uint32_t server_count;
    uint32_t error, crash; /* their lines */
    uint32_t
        servers[SERVERS_MAX]; /* in scenario->names; the bug may need a leader, or a follower */
};

/* The line of the last crash, or disk error, of the blamed server by this time; else SCN_NONE. */
static uint32_t last_fault(struct shrink *shrink, bool crash, uint64_t by_us)
{
    const struct course_line *seen = shrink->course->lines;
    uint32_t last = SCN_NONE;

    for (uint32_t at = 0; at < shrink->text.count && at < COURSE_LINES; at++) {
        const struct scn_action *action = shrink_line(shrink, at)->action;
        const enum scn_fault fault =
            action == NULL || action->fault == NULL ? SCN_END : action->fault->fault;
        const bool is_error = fault == SCN_FULL || fault == SCN_EIO || fault == SCN_FAIL_FSYNC;

        if ((crash ? fault == SCN_CRASH : is_error) && !seen[at].idle &&
            (seen[at].hits & shrink->course->blamed) != 0 && seen[at].fault_us <= by_us &&
            (last == SCN_NONE || seen[at].fault_us >= seen[last].fault_us)) {
            last = at;
        }
    }
    return last;
}

static void add_line(struct shrink *shrink, struct text *line)
{
    shrink->spare.lines[shrink->spare.count++] =
        bump_copy(&shrink->bump, span_make(line->at, line->len));
    line->len = 0;
}

static void write_guess(void *context, uint32_t task)
{
    const struct guess *guess = context;
    struct shrink *shrink = guess->shrink;
    const struct scn_arg *crash = shrink_line(shrink, guess->crash)->action->args;
    const struct span name = shrink->parsed->names[guess->servers[task % guess->server_count]].text;
    const uint64_t wait_s = (shrink->until_us - shrink->course->symptom_us) / SECOND_US;
    char room[200];
    struct text line;

    shrink->spare.count = 0;
    for (uint32_t at = 0; at < shrink->text.count; at++) {
        if (!shrink_is_timed(shrink_line(shrink, at)) && shrink_line(shrink, at)->kind != SCN_RUN) {
            shrink->spare.lines[shrink->spare.count++] = shrink->text.lines[at];
        }
    }
    text_init(&line, room, sizeof(room));
    text_format(&line, "at 2s %s %.*s for %s",
                shrink_line(shrink, guess->error)->action->fault->name, (int)name.len,
                (const char *)name.at, lengths[task / guess->server_count]);
    add_line(shrink, &line);
    text_format(&line, "at %us crash %.*s", CRASH_S, (int)name.len, (const char *)name.at);
    for (uint32_t i = 0; i < SCN_CRASH_PARAMS; i++) {
        if (crash[i].given) {
            text_str(&line, i == SCN_CRASH_DISK ? " disk=" : " ");
            text_span(&line, crash[i].text);
        }
    }
    text_str(&line, " for 100ms");
    add_line(shrink, &line);
    /* If the server does start, the run ends at once. */
    text_str(&line, "at +1s");
    add_line(shrink, &line);
    text_str(&line, "within 1000s await recovered");
    add_line(shrink, &line);
    text_str(&line, "at +0s end");
    add_line(shrink, &line);
    text_format(&line, "run %us", (unsigned)wait_s + 3 * CRASH_S);
    add_line(shrink, &line);
}

static bool try_servers(struct guess *guess)
{
    const uint32_t count = guess->server_count;
    const uint32_t tasks = count * (uint32_t)ARRAY_COUNT(lengths);
    struct shrink *shrink = guess->shrink;
    struct span names[SERVERS_MAX] = {0};
    struct text places;
    uint32_t first;

    for (uint32_t i = 0; i < count; i++) {
        names[i] = bump_copy(&shrink->bump, shrink->parsed->names[guess->servers[i]].text);
    }
    first = shrink_try_first(shrink, tasks, write_guess, guess);
    if (first < tasks && first % count > 0) {
        text_init(&places, shrink->report->places, sizeof(shrink->report->places));
        text_span(&places, names[0]);
        text_str(&places, " is now ");
        text_span(&places, names[first % count]);
    }
    return first < tasks;
}

bool shrink_restart(struct shrink *shrink)
{
    const struct shrink_course *course = shrink->course;
    struct guess guess = {.shrink = shrink, .crash = last_fault(shrink, true, course->symptom_us)};
    uint32_t count = 1;

    if (shrink_needs_repairs(shrink) || !course->cannot_start || course->blamed == UINT64_MAX ||
        guess.crash == SCN_NONE || shrink->text.count > COURSE_LINES) {
        return false;
    }
    guess.error = last_fault(shrink, false, course->lines[guess.crash].fault_us);
    if (guess.error == SCN_NONE) {
        return false;
    }
    guess.servers[0] = (uint32_t)__builtin_ctzll(course->blamed);
    for (uint32_t i = 0; i < shrink->parsed->name_count && count < SERVERS_MAX; i++) {
        if (shrink->parsed->names[i].kind == SCN_NAME_SERVER && i != guess.servers[0]) {
            guess.servers[count++] = i;
        }
    }
    guess.server_count = count;
    write_guess(&guess, 0);
    return shrink->spare.count < shrink->text.count && try_servers(&guess);
}
