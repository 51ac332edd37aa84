#include "sim/zk/checks/zk_checks.h"

/* The runner and sim/zk/programs/ judge these. */
#define CHECKS_OF_PROGRAMS \
    (ZK_CHECK_BIT(PROGRAM_EXIT) | ZK_CHECK_BIT(READ_BACK) | ZK_CHECK_BIT(PROGRAM_ASSERTION))

static const struct zk_family *const rows[ZK_FAMILIES] = {
#define X(NAME, name) &zk_##name##_family,
    ZK_FAMILY_MAP(X)
#undef X
};

bool zk_checks_begin(struct zk_run *zk)
{
    uint64_t judged = CHECKS_OF_PROGRAMS;

    for (uint32_t id = 0; id < ZK_FAMILIES; id++) {
        judged |= rows[id]->checks;
    }
    zk_report_checks_off(zk);
    for (uint32_t check = 0; check < ZK_CHECKS; check++) {
        ENSURE((judged >> check & 1) != 0); /* users would take it for a check that holds */
        guest_check_counts(zk->run, check);
    }
    return zk_families_begin(zk, rows);
}
