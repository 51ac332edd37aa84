#include "sim/programs/layer/stall.h"

#include "base/ensure.h"
#include "sim/programs/layer/layer.h"
#include "sim/runner/faults/runner_fault.h"
#include "sim/world/impact.h"

struct run_stalls {
    struct program_stalls now;
    uint64_t until_us; /* the latest end of a stall */
    uint32_t count;
    struct run_story_line last[RUN_STORY_STALLS];
};

static void stall_begin(struct run *run, const struct scn_arg *args, uint32_t process)
{
    struct run_stalls **all = stalls_of(run);

    if (*all == NULL) {
        *all = run_get(run, run->process_count * sizeof(**all));
    }
    if (*all != NULL) {
        (*all)[process].now =
            (struct program_stalls){.rate_ppm = (uint64_t)args[SCN_STALL_RATE].number,
                                    .least_us = (uint64_t)args[SCN_STALL_TIME].number,
                                    .most_us = (uint64_t)args[SCN_STALL_TIME].number_high};
        run->processes[process].stalling = args[SCN_STALL_RATE].number > 0;
    }
}

void run_stall(struct run *run, const struct fault *fault, uint32_t process)
{
    if (fault != NULL) {
        stall_begin(run, fault->args, process);
        return;
    }
    ENSURE(run->processes[process].stalling);
    run->processes[process].stalling = false;
    sim_report_impact(run->sim, SIM_IMPACT_RESUMED, process, process);
    sim_ask(run->sim, process, PROGRAM_ASK_WAKE, (struct span){0});
}

void guest_get_stalls(const struct guest_run *run, uint32_t process, struct program_stalls *stalls)
{
    const struct run *whole = run_of(run);

    *stalls = whole->processes[process].stalling && !whole->over ? (*stalls_of(whole))[process].now
                                                                 : (struct program_stalls){0};
}

static bool has_failed_line(const struct run *run)
{
    for (uint32_t i = 0; i < run->verdict_count; i++) {
        if (run->verdicts[i].mark == RUN_FAILED) {
            return true;
        }
    }
    return false;
}

void guest_thread_stalls(struct guest_run *run, uint32_t process, const char *words,
                         uint64_t time_us)
{
    struct run *whole = run_of(run);
    struct run_stalls *stalls = &(*stalls_of(whole))[process];
    struct run_story_line line = {.at_us = sim_now(run->sim)};
    struct text text;

    sim_report_impact(run->sim, SIM_IMPACT_THREAD_HELD, process, process);
    if (line.at_us + time_us > stalls->until_us) {
        stalls->until_us = line.at_us + time_us;
    }
    text_init(&text, line.process, sizeof(line.process));
    text_str(&text, run_process_name(whole, process));
    text_init(&text, line.text, sizeof(line.text));
    text_format(&text, "%s for ", words);
    scenario_print_time(&text, (int64_t)(time_us < 10000 ? time_us : time_us / 1000 * 1000));
    guest_say(run, GUEST_SAY_DETAIL, process, span_text(line.text));
    if (!has_failed_line(whole)) {
        stalls->last[stalls->count++ % RUN_STORY_STALLS] = line;
    }
}

bool guest_was_stalled(const struct guest_run *run, uint32_t process, uint64_t since_us)
{
    const struct run *whole = run_of(run);

    return whole->hooks != NULL && *stalls_of(whole) != NULL &&
           (*stalls_of(whole))[process].until_us > since_us;
}

static void keep_if_late(const struct run_story_line *line, struct run_story *story)
{
    uint32_t at;

    if (story->stall_count == RUN_STORY_STALLS) {
        if (line->at_us < story->stalls[0].at_us) {
            return;
        }
        memmove(story->stalls, story->stalls + 1, --story->stall_count * sizeof(*line));
    }
    for (at = story->stall_count++; at > 0 && story->stalls[at - 1].at_us > line->at_us; at--) {
        story->stalls[at] = story->stalls[at - 1];
    }
    story->stalls[at] = *line;
}

static void tell_of(const struct run *run, const struct guest_set *who, struct run_story *story)
{
    for (uint32_t p = 0; *stalls_of(run) != NULL && p < run->process_count; p++) {
        const struct run_stalls *stalls = &(*stalls_of(run))[p];

        for (uint32_t i = 0; i < stalls->count && i < RUN_STORY_STALLS; i++) {
            if ((who == NULL || guest_set_has(who, p)) && stalls->last[i].at_us <= story->at_us) {
                keep_if_late(&stalls->last[i], story);
            }
        }
    }
}

void run_tell_stalls(const struct run *run, const struct guest_set *who, struct run_story *story)
{
    tell_of(run, who, story);
    if (story->stall_count == 0) {
        tell_of(run, NULL, story);
    }
}
