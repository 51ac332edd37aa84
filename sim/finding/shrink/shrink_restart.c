/* shrink_restart.c - first guesses for the failures that a restart or one outage exposes. Each
 * replaces all faults of a world with one or two, so it saves most long trials if it is right. */
#include "sim/finding/shrink/shrink_in.h"

#include "base/array.h"
#include "base/bits.h"
#include "sim/scenario/verbs.h"

#define SECOND_US   1000000u
#define SERVERS_MAX 3u
#define EXCLUSIVE   "exclusive "
#define MARGIN_S    5u /* a session expires a little earlier or later in another schedule */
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
    const struct line_outcome *seen = shrink->outcomes->lines;
    uint32_t last = SCN_NONE;

    for (uint32_t at = 0; at < shrink->text.count && at < OUTCOMES_LINES; at++) {
        const struct scn_action *action = shrink_line(shrink, at)->action;
        const enum scn_fault fault =
            action == NULL || action->fault == NULL ? SCN_END : action->fault->fault;
        const bool is_error = fault == SCN_FULL || fault == SCN_EIO || fault == SCN_FAIL_FSYNC;

        if ((crash ? fault == SCN_CRASH : is_error) && !seen[at].idle &&
            (seen[at].hits & shrink->outcomes->blamed) != 0 && seen[at].fault_us <= by_us &&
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

static void keep_set_up(struct shrink *shrink, bool with_fuzz)
{
    shrink->spare.count = 0;
    for (uint32_t at = 0; at < shrink->text.count; at++) {
        const struct scn_line *line = shrink_line(shrink, at);

        if (!shrink_is_timed(line) && line->kind != SCN_RUN &&
            (with_fuzz || line->kind != SCN_FUZZ)) {
            shrink->spare.lines[shrink->spare.count++] = shrink->text.lines[at];
        }
    }
}

/* Complete a `crash` line with the options of the one in the text. */
static void add_crash(const struct guess *guess, struct text *line)
{
    const struct scn_arg *crash = shrink_line(guess->shrink, guess->crash)->action->args;

    for (uint32_t i = 0; i < SCN_CRASH_PARAMS; i++) {
        if (crash[i].given) {
            text_str(line, i == SCN_CRASH_DISK ? " disk=" : " ");
            text_span(line, crash[i].text);
        }
    }
    text_str(line, " for 100ms");
    add_line(guess->shrink, line);
}

/* ---- a server cannot start: its last disk error has corrupted its files ---- */

static void write_guess(void *context, uint32_t task)
{
    const struct guess *guess = context;
    struct shrink *shrink = guess->shrink;
    const struct span name = shrink->parsed->names[guess->servers[task % guess->server_count]].text;
    const uint64_t wait_s = (shrink->until_us - shrink->outcomes->symptom_us) / SECOND_US;
    char buffer[200];
    struct text line;

    keep_set_up(shrink, true);
    text_init(&line, buffer, sizeof(buffer));
    text_format(&line, "at 2s %s %.*s for %s",
                shrink_line(shrink, guess->error)->action->fault->name, (int)name.len,
                (const char *)name.at, lengths[task / guess->server_count]);
    add_line(shrink, &line);
    text_format(&line, "at %us crash %.*s", CRASH_S, (int)name.len, (const char *)name.at);
    add_crash(guess, &line);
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
    const struct line_outcomes *outcomes = shrink->outcomes;
    struct guess guess = {.shrink = shrink,
                          .crash = last_fault(shrink, true, outcomes->symptom_us)};
    uint32_t count = 1;

    if (shrink_needs_repairs(shrink) || !outcomes->cannot_start || outcomes->blamed == UINT64_MAX ||
        guess.crash == SCN_NONE || shrink->text.count > OUTCOMES_LINES) {
        return false;
    }
    guess.error = last_fault(shrink, false, outcomes->lines[guess.crash].fault_us);
    if (guess.error == SCN_NONE) {
        return false;
    }
    guess.servers[0] = (uint32_t)__builtin_ctzll(outcomes->blamed);
    for (uint32_t i = 0; i < shrink->parsed->name_count && count < SERVERS_MAX; i++) {
        if (shrink->parsed->names[i].kind == SCN_NAME_SERVER && i != guess.servers[0]) {
            guess.servers[count++] = i;
        }
    }
    guess.server_count = count;
    write_guess(&guess, 0);
    return shrink->spare.count < shrink->text.count && try_servers(&guess);
}

/* ---- a write is lost: one crash has taken it ---- */

static const char *const crash_times[] = {"1s", "0s", "2s"};

static bool may_lose_power(const struct scn_action *crash)
{
    return crash->args[SCN_CRASH_DISK].given || span_is(crash->args[SCN_CRASH_KIND].text, "power");
}

/* The first power loss after that write, or else the last one before it; SCN_NONE without any. */
static uint32_t suspect_power_loss(struct shrink *shrink)
{
    const struct line_outcomes *outcomes = shrink->outcomes;
    uint64_t least_us = UINT64_MAX;
    uint32_t suspect = SCN_NONE;

    for (uint32_t at = 0; at < shrink->text.count && at < OUTCOMES_LINES; at++) {
        const struct scn_action *action = shrink_line(shrink, at)->action;
        const uint64_t at_us = outcomes->lines[at].fault_us;
        const uint64_t rank_us = at_us >= outcomes->missed_us ? at_us - outcomes->missed_us
                                                              : 2 * outcomes->symptom_us - at_us;

        if (action != NULL && action->fault == &scn_verbs[SCN_CRASH] && may_lose_power(action) &&
            at_us <= outcomes->symptom_us && !outcomes->lines[at].idle && rank_us < least_us) {
            least_us = rank_us;
            suspect = at;
        }
    }
    return suspect;
}

/* The final reads begin at once, so that no later write hides the loss. Each time is also tried
 * without the `fuzz` line, with which a power loss may seldom lose anything. */
static void write_loss(void *context, uint32_t task)
{
    const struct guess *guess = context;
    struct shrink *shrink = guess->shrink;
    const uint64_t hits = shrink->outcomes->lines[guess->crash].hits;
    static const char *const ending[] = {"at +0s verify", "within 60s await verified",
                                         "at +0s end"};
    char buffer[200];
    struct text line;

    keep_set_up(shrink, task < ARRAY_COUNT(crash_times));
    text_init(&line, buffer, sizeof(buffer));
    text_format(&line, "at %s crash ", crash_times[task % ARRAY_COUNT(crash_times)]);
    text_span(&line, bits_count(hits) == 1 ? shrink->parsed->names[__builtin_ctzll(hits)].text
                                           : span_text("all"));
    add_crash(guess, &line);
    for (size_t i = 0; i < ARRAY_COUNT(ending); i++) {
        text_str(&line, ending[i]);
        add_line(shrink, &line);
    }
}

bool shrink_lost_write(struct shrink *shrink)
{
    struct guess guess = {.shrink = shrink, .crash = suspect_power_loss(shrink)};
    uint32_t tasks = ARRAY_COUNT(crash_times);

    if (!shrink->outcomes->lost_write || shrink_needs_repairs(shrink) || guess.crash == SCN_NONE) {
        return false;
    }
    tasks *= shrink->parsed->fuzz != NULL ? 2 : 1;
    write_loss(&guess, 0);
    return shrink->spare.count < shrink->text.count &&
           shrink_try_first(shrink, tasks, write_loss, &guess) < tasks;
}

/* ---- two holders: without the earlier faults, another client would hold the lock ---- */

/* The duration of the longest network outage that is under way at the symptom; 0 without one.
 * TCP's back-off can double it. */
static uint64_t outage_at_symptom_us(struct shrink *shrink)
{
    const struct line_outcomes *outcomes = shrink->outcomes;
    uint64_t longest_us = 0;

    for (uint32_t at = 0; at < shrink->text.count && at < OUTCOMES_LINES; at++) {
        const struct scn_action *action = shrink_line(shrink, at)->action;
        const enum scn_fault fault =
            action == NULL || action->fault == NULL ? SCN_END : action->fault->fault;

        if ((fault == SCN_CUT || fault == SCN_ISOLATE || fault == SCN_PARTITION) &&
            !outcomes->lines[at].idle && outcomes->lines[at].fault_us <= outcomes->symptom_us &&
            outcomes->symptom_us - outcomes->lines[at].fault_us <= 2 * action->for_us &&
            action->for_us > longest_us) {
            longest_us = action->for_us;
        }
    }
    return longest_us;
}

bool shrink_isolated_holder(struct shrink *shrink)
{
    const unsigned outage_s =
        (unsigned)((outage_at_symptom_us(shrink) + SECOND_US - 1) / SECOND_US);
    char buffer[80];
    struct text line;

    if (outage_s == 0 || strncmp(shrink->report->what, EXCLUSIVE, strlen(EXCLUSIVE)) != 0) {
        return false;
    }
    keep_set_up(shrink, true);
    text_init(&line, buffer, sizeof(buffer));
    text_format(&line, "at 2s isolate holder for %us", outage_s + MARGIN_S);
    add_line(shrink, &line);
    text_format(&line, "run %us", outage_s + 2 * MARGIN_S);
    add_line(shrink, &line);
    return shrink->spare.count < shrink->text.count && shrink_try(shrink, &shrink->spare);
}
