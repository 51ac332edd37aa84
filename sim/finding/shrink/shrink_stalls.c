/* shrink_stalls.c - narrows each `stall-threads` line to one process and a short period. */
#include "sim/finding/shrink/shrink_in.h"

#include "sim/scenario/verbs.h"

#define CANDIDATES_MAX 16u
#define SHORT_US       200000u /* the halving ends here, since each step costs up to six runs */
#define PPM            1000000u

struct stall {
    struct span role, times;
    uint64_t at_us, for_us, rate_ppm;
};
struct narrowing {
    struct shrink *shrink;
    uint32_t at; /* the line */
    struct stall now, candidates[CANDIDATES_MAX];
    uint32_t count;
};

static void write_candidate(void *context, uint32_t task)
{
    const struct narrowing *narrowing = context;
    const struct stall *stall = &narrowing->candidates[task];
    const bool whole = stall->rate_ppm % (PPM / 100) == 0;
    struct shrink *shrink = narrowing->shrink;
    char buffer[300];
    struct text line;

    text_init(&line, buffer, sizeof(buffer));
    text_format(&line, "at %s stall-threads %.*s %.*s rate=%u%s for %s",
                scenario_time_text((int64_t)stall->at_us).at, (int)stall->role.len,
                (const char *)stall->role.at, (int)stall->times.len, (const char *)stall->times.at,
                (unsigned)(stall->rate_ppm / (whole ? PPM / 100 : 1)), whole ? "%" : "ppm",
                scenario_time_text((int64_t)stall->for_us).at);
    shrink_replace_line(shrink, narrowing->at, span_text(buffer));
}

static bool try_candidates(struct narrowing *narrowing)
{
    const uint32_t count = narrowing->count;
    const uint32_t first = shrink_try_first(narrowing->shrink, count, write_candidate, narrowing);

    narrowing->now = first < count ? narrowing->candidates[first] : narrowing->now;
    narrowing->count = 0;
    return first < count;
}

static void narrow_role(struct narrowing *narrowing)
{
    struct shrink *shrink = narrowing->shrink;
    const struct span role = narrowing->now.role;

    (void)shrink_line(shrink, 0); /* parses the text */
    for (uint32_t i = 0; shrink->parsed != NULL && i < shrink->parsed->name_count; i++) {
        const struct scn_name *name = &shrink->parsed->names[i];
        const bool server = name->kind == SCN_NAME_SERVER;

        if ((server || name->kind == SCN_NAME_CLIENT) && narrowing->count < CANDIDATES_MAX &&
            (span_is(role, server ? "all" : "clients") || span_is(role, "everyone"))) {
            narrowing->candidates[narrowing->count] = narrowing->now;
            narrowing->candidates[narrowing->count++].role = bump_copy(&shrink->bump, name->text);
        }
    }
    (void)try_candidates(narrowing);
}

/* Without its earlier stalls, a run takes another course. So besides the halves of the period, this
 * tries its middle, and all three with a higher rate. */
static bool halve_period(struct narrowing *narrowing)
{
    static const uint64_t quarters[] = {0, 2, 1};
    const struct stall *now = &narrowing->now;
    const uint64_t quarter_us = (now->for_us / 4 + 999) / 1000 * 1000;

    for (uint64_t factor = 1; factor <= 3 && now->rate_ppm * factor <= PPM; factor += 2) {
        for (uint32_t i = 0; i < 3; i++) {
            narrowing->candidates[narrowing->count++] =
                (struct stall){now->role, now->times, now->at_us + quarters[i] * quarter_us,
                               2 * quarter_us, now->rate_ppm * factor};
        }
    }
    return try_candidates(narrowing);
}

void shrink_stalls(struct shrink *shrink)
{
    for (uint32_t at = 0; at < shrink->text.count; at++) {
        const struct scn_line *line = shrink_line(shrink, at);
        const struct scn_action *action = line->action;
        struct narrowing narrowing = {.shrink = shrink, .at = at};

        if (line->kind != SCN_AT || line->relative || action == NULL || action->fault == NULL ||
            action->fault->fault != SCN_STALL_THREADS || line->tokens[3].kind != SCN_WORD) {
            continue;
        }
        narrowing.now =
            (struct stall){.role = bump_copy(&shrink->bump, line->tokens[3].text),
                           .times = bump_copy(&shrink->bump, action->args[SCN_STALL_TIME].text),
                           .at_us = line->time_us,
                           .for_us = action->for_us > 0 ? action->for_us : shrink->until_us + 1,
                           .rate_ppm = (uint64_t)action->args[SCN_STALL_RATE].number};
        narrow_role(&narrowing);
        while (narrowing.now.for_us > SHORT_US && halve_period(&narrowing)) {
        }
        narrow_role(&narrowing); /* a shorter period may need fewer processes */
    }
}
