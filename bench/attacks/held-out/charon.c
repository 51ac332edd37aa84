/* charon.c - the QBFT of Charon, which runs one instance of consensus for each duty.
 *
 * Flaw:   the round changes that justify a proposal may come from another instance. A leader can
 *         then hide a prepared value behind those of an earlier one.
 * Repair: they must belong to the instance of the proposal.
 * Source: issue 1923 of Charon (2023).
 *
 * A duty is a height here. */
#include "bench/attacks/replica/choice.h"
#include "bench/attacks/replica/describe.h"

#define MESSAGE_MAP(X)                                     \
    X(PRE_PREPARE, "PRE-PREPARE", shape_with_certificates) \
    X(PREPARE, "PREPARE", shape_value)                     \
    X(COMMIT, "COMMIT", shape_value)                       \
    X(DECISION, "DECIDED", shape_certificate)              \
    X(WISH, "TIMEOUT", shape_bare)                         \
    X(REPORT, "ROUND-CHANGE", shape_certificate)
DESCRIBE_MESSAGES(MESSAGE_MAP);

static void advance(struct replica *replica)
{
    choice_three_phases(replica, COMMIT);
}

const struct protocol protocol = {
    DESCRIBE_PROTOCOL,
    .heights = MANY_SLOTS,
    .proposal = PRE_PREPARE,
    .vote = PREPARE,
    .report = REPORT,
    .decision = DECISION,
    .decisive = {COMMIT, COMMIT},
    .advance = advance,
    .reports_of_any_height = true,
};

static const char *const worlds[] = {DESCRIBE_WORLDS("charon"), "at +0s mark",
                                     "within 20s expect decided all", NULL};

const struct guest attack_guest = {
    DESCRIBE_GUEST,   .name = "charon", .summary = "QBFT with justifications from other instances",
    .check_count = 1, .worlds = worlds,
};
