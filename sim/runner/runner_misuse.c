#include "sim/runner/runner_in.h"

#include "base/nearest.h"
#include "sim/runner/builtin.h"
#include "sim/world/misuse.h"

/* Mistakes of a guest in its use of sim/guest.h. A mistake that only makes the simulator ignore
 * something is a warning, because released guests may contain it. */

static void misuse(struct run *run, const struct text *why)
{
    sim_misuse(run->sim, SIM_NONE, MISUSE_GUEST, span_make(why->at, why->len));
}

static void warn(struct run *run, const char *code, const struct text *why)
{
    guest_warn(run->face, code, span_make(why->at, why->len));
}

static void warn_undeclared(struct run *run, const char *user, const char *table,
                            const struct nearest *near)
{
    char room[RUN_NOOP_WHY_MAX];
    struct text why;

    text_init(&why, room, sizeof(room));
    text_format(&why, "the guest's %s names \"%.*s\", which is not in its `%s`", user,
                (int)near->word.len, (const char *)near->word.at, table);
    if (nearest_found(near)) {
        text_format(&why, "; nearest: \"%.*s\"", (int)near->best.len, (const char *)near->best.at);
    }
    warn(run, "undeclared-name", &why);
}

void run_check_name(struct run *run, const char *user, const char *check)
{
    const struct guest *guest = run->scenario->guest;
    struct nearest near;

    for (uint32_t i = 0; i < guest->check_count; i++) {
        if (strcmp(guest->checks[i].name, check) == 0) {
            return;
        }
    }
    /* This check exists only in recordings, so no guest lists it. */
    if (strcmp(check, "replay") == 0 && scn_is_recording(run->scenario->text)) {
        return;
    }
    nearest_init(&near, span_text(check));
    for (uint32_t i = 0; i < guest->check_count; i++) {
        nearest_try(&near, guest->checks[i].name);
    }
    warn_undeclared(run, user, "checks", &near);
}

static void check_progress(struct run *run)
{
    const struct guest *guest = run->scenario->guest;
    struct nearest near;

    for (uint32_t i = 0; i < guest->condition_count; i++) {
        if (strcmp(guest->conditions[i].name, guest->progress) == 0) {
            return;
        }
    }
    nearest_init(&near, span_text(guest->progress));
    for (uint32_t i = 0; i < guest->condition_count; i++) {
        nearest_try(&near, guest->conditions[i].name);
    }
    warn_undeclared(run, "`progress`", "conditions", &near);
}

bool run_check_range(struct run *run, const char *what, uint64_t value, uint64_t count)
{
    char room[RUN_NOOP_WHY_MAX];
    struct text why;

    if (value < count) {
        return true;
    }
    text_init(&why, room, sizeof(room));
    text_format(&why, "%s is %llu, but must be less than %llu", what, (unsigned long long)value,
                (unsigned long long)count);
    misuse(run, &why);
    return false;
}

void run_lacks_trace(struct run *run)
{
    sim_misuse(
        run->sim, SIM_NONE, MISUSE_GUEST,
        span_text("a process reported a trace event, but the guest has no `trace` function"));
}

void run_check_guest(struct run *run)
{
    const struct guest *guest = run->scenario->guest;
    struct sim_stray stray = sim_get_stray(run->sim);
    bool taps = guest->tap != NULL && guest->tap_mask != 0;
    char room[RUN_NOOP_WHY_MAX];
    struct text why;

    if (guest->sturdy != NULL) {
        run_check_name(run, "`sturdy`", guest->sturdy);
    }
    if (guest->progress != NULL) {
        check_progress(run);
    }
    if (guest->tap != NULL && !taps) {
        guest_warn(run->face, "checks-idle",
                   span_text("the guest's `tap` is never called, because its `tap_mask` is 0"));
    } else if (guest->check_count > 0 && !taps && guest->trace == NULL && guest->finish == NULL) {
        guest_warn(run->face, "checks-idle",
                   span_text("the guest declares checks, but has no `trace`, `tap` or `finish` "
                             "function that could evaluate them"));
    }
    /* A Byzantine node can make an honest one respond to a process that does not exist. */
    if (stray.sent && run->byz_count == 0) {
        text_init(&why, room, sizeof(room));
        text_format(&why,
                    "a datagram from %s to process number %u was lost, because the processes have "
                    "the numbers 0 to %u",
                    run_process_name(run, stray.from), stray.to, run->process_count - 1);
        warn(run, "no-such-process", &why);
    }
}

void guest_refuse(struct guest_run *run, uint32_t process, const char *word, const char *why)
{
    struct run *whole = run_of(run);
    char room[RUN_NOOP_WHY_MAX];
    struct text text;

    text_init(&text, room, sizeof(room));
    text_format(&text, "line %u: \"%s\" is not supported for %s, because %s", whole->acting, word,
                run_process_name(whole, process), why);
    sim_misuse(run->sim, process, MISUSE_PROGRAM, span_make(room, text.len));
}
