#include "sim/runner/runner_misuse.h"

#include "sim/runner/builtin.h"
#include "sim/world/misuse.h"

static void misuse(struct run *run, const struct text *why)
{
    sim_misuse(run->sim, SIM_NONE, MISUSE_GUEST, span_make(why->at, why->len));
}

bool run_check_range(struct run *run, const char *what, uint64_t value, uint64_t count)
{
    char buffer[RUN_NOOP_WHY_MAX];
    struct text why;

    if (value < count) {
        return true;
    }
    text_init(&why, buffer, sizeof(buffer));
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

void guest_refuse(struct guest_run *run, uint32_t process, const char *word, const char *why)
{
    struct run *whole = run_of(run);
    char buffer[RUN_NOOP_WHY_MAX];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "line %u: \"%s\" is not supported for %s, because %s", whole->acting, word,
                run_process_name(whole, process), why);
    sim_misuse(run->sim, process, MISUSE_PROGRAM, span_make(buffer, text.len));
}
