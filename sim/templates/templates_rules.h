/* templates_rules.h - the kinds of test commands, and which of them may run when.
 *
 * Source: the documentation of Antithesis, "Test commands" and "Creating test templates". */
#ifndef SIM_TEMPLATES_TEMPLATES_RULES_H
#define SIM_TEMPLATES_TEMPLATES_RULES_H

#include "base/span.h"

/* A run has one first command, then its workload, and then one last command. */
enum test_stage {
    STAGE_FIRST,
    STAGE_WORKLOAD,
    STAGE_LAST
};

/* X(NAME, the prefix of its files, its stage) */
#define TEST_KIND_MAP(X)                              \
    X(FIRST, "first_", STAGE_FIRST)                   \
    X(PARALLEL, "parallel_driver_", STAGE_WORKLOAD)   \
    X(SERIAL, "serial_driver_", STAGE_WORKLOAD)       \
    X(SINGLETON, "singleton_driver_", STAGE_WORKLOAD) \
    X(ANYTIME, "anytime_", STAGE_WORKLOAD)            \
    X(EVENTUALLY, "eventually_", STAGE_LAST)          \
    X(FINALLY, "finally_", STAGE_LAST)
enum test_kind {
#define X(name, prefix, stage) TEST_##name,
    TEST_KIND_MAP(X)
#undef X
    TEST_KINDS
};
extern const char *const test_prefixes[TEST_KINDS];

/* TEST_KINDS if the name of the file has none of the prefixes. */
enum test_kind test_kind_of(struct span name);
enum test_stage test_stage_of(enum test_kind kind);
static inline bool test_is_driver(enum test_kind kind)
{
    return kind == TEST_PARALLEL || kind == TEST_SERIAL || kind == TEST_SINGLETON;
}

/* What the commands of a run have done so far. */
struct test_progress {
    uint32_t offered[TEST_KINDS]; /* the commands that the run may use */
    uint32_t started[TEST_KINDS], running[TEST_KINDS];
    bool has_killed; /* a command has not ended by itself */
};
/* Can such a command still start in this stage, if only after others have ended? */
bool test_is_due(const struct test_progress *progress, enum test_kind kind);
bool test_may_start(const struct test_progress *progress, enum test_kind kind);
/* The sums of one of the arrays: over the drivers, and over all kinds. */
uint32_t test_count_drivers(const uint32_t counts[TEST_KINDS]);
uint32_t test_count_all(const uint32_t counts[TEST_KINDS]);

#endif
