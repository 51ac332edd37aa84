#include "sim/runner/review/runner_suspect.h"

#include "sim/runner/evidence/runner_obligations.h"
#include "sim/runner/faults/runner_log.h"
#include "sim/world/file_events.h"

/* What a fault has done to the files, from the least to the most suspicious. A world follows many
 * disk errors with a restart, whose power loss is then seldom the cause. */
enum file_harm : uint8_t {
    HARM_NONE,
    HARM_POWER_LOSS,
    HARM_TORN_WRITE,
    HARM_DISK_ERROR,
    HARM_FAILED_READ,
    FILE_HARMS
};

static const char *const harm_words[FILE_HARMS] = {
    [HARM_NONE] = "",
    [HARM_POWER_LOSS] = "a power loss",
    [HARM_TORN_WRITE] = "a torn write",
    [HARM_DISK_ERROR] = "a disk error",
    [HARM_FAILED_READ] = "a failed read",
};

static bool precedes_symptom(const struct run *run, const struct run_fault *fault,
                             const struct run_story *story)
{
    return fault->at_us <= story->since_us && !fault->spared &&
           (fault->line == nullptr || run_is_met(run, fault->line->number, 0));
}

static bool is_at_read(const struct run *run, const struct run_fault *fault)
{
    const struct scn_line *trigger = scenario_trigger_of(run->scenario, fault->line);

    return trigger != nullptr && trigger->pattern->at == SIM_AT_READ;
}

static bool tears(const struct run_fault *fault)
{
    return fault->line != nullptr && fault->verb->fault == SCN_CRASH &&
           span_is(fault->line->action->args[SCN_CRASH_DISK].text, "tear");
}

static enum file_harm harm_of(const struct run *run, const struct run_fault *fault)
{
    if (fault->verb == nullptr) {
        return HARM_NONE;
    }
    if (fault->verb->fault == SCN_EIO) {
        return is_at_read(run, fault) ? HARM_FAILED_READ : HARM_DISK_ERROR;
    }
    if (fault->verb->fault == SCN_FULL || fault->verb->fault == SCN_FAIL_FSYNC) {
        return HARM_DISK_ERROR;
    }
    if (fault->losses == nullptr) {
        return HARM_NONE;
    }
    return tears(fault) ? HARM_TORN_WRITE : HARM_POWER_LOSS;
}

/* Only a wrong answer needs the guess, because the title of another failure has the program's own
 * error. The data was still right at the last conflicting operation but one. */
static const struct run_fault *find_worst_harm(const struct run *run, const struct run_story *story)
{
    const struct run_fault *worst = nullptr;
    enum file_harm worst_harm = HARM_POWER_LOSS;

    if (story->conflict_count < 2) {
        return nullptr;
    }
    for (uint32_t i = 0; i < run_fault_count(run); i++) {
        const struct run_fault *fault = run_fault_at(run, i);
        const uint64_t right_us = story->conflicts[story->conflict_count - 2].from_us;

        if (fault->at_us + fault->for_us >= right_us && precedes_symptom(run, fault, story) &&
            harm_of(run, fault) >= worst_harm) {
            worst = fault;
            worst_harm = harm_of(run, fault);
        }
    }
    return worst;
}

static const struct run_fault *find_last_triggered(const struct run *run,
                                                   const struct run_story *story)
{
    for (uint32_t i = run_fault_count(run); i-- > 0;) {
        const struct run_fault *fault = run_fault_at(run, i);

        if (precedes_symptom(run, fault, story) &&
            scenario_trigger_of(run->scenario, fault->line) != nullptr) {
            return fault;
        }
    }
    return nullptr;
}

void run_tell_suspect_fault(const struct run *run, struct run_story *story)
{
    const struct run_fault *suspect;
    struct text words;

    if (!run->has_program) {
        return;
    }
    suspect = find_worst_harm(run, story);
    text_init(&words, story->decisive, sizeof(story->decisive));
    text_str(&words, harm_words[suspect == nullptr ? HARM_NONE : harm_of(run, suspect)]);
    if (suspect == nullptr || scenario_trigger_of(run->scenario, suspect->line) == nullptr) {
        suspect = find_last_triggered(run, story);
    }
    story->suspect_line = suspect == nullptr ? 0 : suspect->line->number;
}
