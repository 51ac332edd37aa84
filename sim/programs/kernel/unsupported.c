/* unsupported.c - records what a program uses and the model lacks. The runner reports it. */
#include "sim/programs/kernel/kernel_in.h"

#include "base/ensure.h"

static void list_once(struct sim_refusals *refusals, const struct sim_unsupported *use)
{
    for (uint32_t i = 0; i < refusals->count; i++) {
        if (strcmp(refusals->all[i].what, use->what) == 0) {
            return;
        }
    }
    /* Probes may fill only half of the list, so that they never hide anything else. */
    if (refusals->count < SIM_UNSUPPORTED_MAX / (use->harmless ? 2 : 1)) {
        refusals->all[refusals->count++] = *use;
    }
}

/* The entry that gives way to a new one: the same use, or in a full list the oldest probe. */
static uint32_t find_replaced(const struct sim_refusals *refusals, const char *what)
{
    uint32_t oldest = 0;

    for (uint32_t i = refusals->recent_count; i-- > 0;) {
        if (strcmp(refusals->recent[i].what, what) == 0) {
            return i;
        }
        oldest = refusals->recent[i].harmless ? i : oldest;
    }
    return refusals->recent_count < SIM_UNSUPPORTED_MAX ? refusals->recent_count : oldest;
}

static void list_as_last(struct sim_refusals *refusals, const struct sim_unsupported *use)
{
    const uint32_t at = find_replaced(refusals, use->what);

    refusals->recent_count += at == refusals->recent_count ? 1 : 0;
    memmove(&refusals->recent[at], &refusals->recent[at + 1],
            (refusals->recent_count - at - 1) * sizeof(*use));
    refusals->recent[refusals->recent_count - 1] = *use;
}

void unsupported_supersede(struct kernel *kernel, int error)
{
    for (uint32_t i = 0; i < kernel->refusals.recent_count; i++) {
        struct sim_unsupported *use = &kernel->refusals.recent[i];

        use->superseded = use->superseded || use->error == error;
    }
}

int64_t unsupported_record(struct kernel *kernel, const char *what, struct sim_unsupported use)
{
    struct text text;

    text_init(&text, use.what, sizeof(use.what));
    text_str(&text, what);
    use.at_us = sim_now(kernel->run->sim);
    use.lines_before = kernel->refusals.lines;
    if (!use.harmless && programs_accept(kernel->setup->programs, what)) {
        use.harmless = "--accept-unsupported names it";
    }
    if (!use.harmless && kernel->setup->prints_messages) {
        use.harmless = "the replies of such a program show whether it works";
    }
    list_once(&kernel->refusals, &use);
    if (use.error != 0 || !use.harmless) {
        list_as_last(&kernel->refusals, &use);
    }
    kernel->has_refused = true;
    return -use.error;
}

int64_t unsupported(struct thread *thread, int error, const char *what, const char *advice)
{
    ENSURE(error > 0);
    return unsupported_record(thread->kernel, what,
                              (struct sim_unsupported){.error = error, .advice = advice});
}

int64_t unsupported_probe(struct thread *thread, int error, const char *what, const char *reason)
{
    return unsupported_record(
        thread->kernel, what,
        (struct sim_unsupported){.error = error, .advice = NO_ADVICE, .harmless = reason});
}
