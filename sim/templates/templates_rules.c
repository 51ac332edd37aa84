#include "sim/templates/templates_rules.h"

#include "base/ensure.h"
#include "base/strings.h"

const char *const test_prefixes[TEST_KINDS] = {
#define X(name, prefix, stage) prefix,
    TEST_KIND_MAP(X)
#undef X
};

enum test_kind test_kind_of(struct span name)
{
    enum test_kind kind = 0;

    while (kind < TEST_KINDS && !span_has_prefix(name, test_prefixes[kind])) {
        kind++;
    }
    return kind;
}

enum test_stage test_stage_of(enum test_kind kind)
{
    static const enum test_stage stages[TEST_KINDS] = {
#define X(name, prefix, stage) stage,
        TEST_KIND_MAP(X)
#undef X
    };

    ENSURE(kind < TEST_KINDS);
    return stages[kind];
}

uint32_t test_count_drivers(const uint32_t counts[TEST_KINDS])
{
    return counts[TEST_PARALLEL] + counts[TEST_SERIAL] + counts[TEST_SINGLETON];
}

uint32_t test_count_all(const uint32_t counts[TEST_KINDS])
{
    uint32_t sum = 0;

    for (uint32_t kind = 0; kind < TEST_KINDS; kind++) {
        sum += counts[kind];
    }
    return sum;
}

/* In a template without drivers, the `anytime_` commands take their place. */
static bool has_driven(const struct test_progress *progress)
{
    return test_count_drivers(progress->offered) > 0 ? test_count_drivers(progress->started) > 0
                                                     : progress->started[TEST_ANYTIME] > 0;
}

bool test_is_due(const struct test_progress *progress, enum test_kind kind)
{
    const uint32_t *started = progress->started;

    if (started[TEST_EVENTUALLY] + started[TEST_FINALLY] > 0 ||
        (kind != TEST_FIRST && progress->offered[TEST_FIRST] > 0 && started[TEST_FIRST] == 0)) {
        return false;
    }
    switch (kind) {
    case TEST_FIRST:
        return test_count_all(started) == 0;
    case TEST_PARALLEL:
    case TEST_SERIAL:
        return started[TEST_SINGLETON] == 0;
    case TEST_SINGLETON:
        return test_count_drivers(started) == 0;
    case TEST_ANYTIME:
        return true;
    case TEST_EVENTUALLY:
        return has_driven(progress);
    case TEST_FINALLY:
        return has_driven(progress) && !progress->has_killed;
    case TEST_KINDS:
        break;
    }
    UNREACHABLE();
}

static bool run_together(enum test_kind one, enum test_kind other)
{
    return test_stage_of(one) == STAGE_WORKLOAD && test_stage_of(other) == STAGE_WORKLOAD &&
           (one == TEST_ANYTIME || other == TEST_ANYTIME ||
            (one == TEST_PARALLEL && other == TEST_PARALLEL));
}

bool test_may_start(const struct test_progress *progress, enum test_kind kind)
{
    for (enum test_kind other = 0; other < TEST_KINDS; other++) {
        if (progress->running[other] > 0 && !run_together(kind, other)) {
            return false;
        }
    }
    return test_is_due(progress, kind);
}
