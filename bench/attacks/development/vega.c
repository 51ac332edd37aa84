/* vega.c - a consensus of Vega's validators that counts them, although their stakes differ.
 *
 * Flaw:   a quorum is more than two thirds of the validators. Small ones can then stall the others,
 *         or outvote them.
 * Repair: a quorum has more than two thirds of the voting power.
 * Source: issue 7451 of Vega (2023).
 *
 * The issue is about an agreement on computed values, and reports a stall. This model applies its
 * rule to PBFT, with the powers 4, 4, 4, 1, 1, 1 and 1. */
#define REPLICAS 7u

#include "bench/attacks/replica/choice.h"
#include "bench/attacks/replica/describe.h"

#define MESSAGE_MAP(X)                                     \
    X(PRE_PREPARE, "PRE-PREPARE", shape_with_certificates) \
    X(PREPARE, "PREPARE", shape_value)                     \
    X(COMMIT, "COMMIT", shape_value)                       \
    X(DECISION, "BLOCK", shape_certificate)                \
    X(WISH, "TIMEOUT", shape_bare)                         \
    X(REPORT, "VIEW-CHANGE", shape_certificate)
DESCRIBE_MESSAGES(MESSAGE_MAP);

static const struct validators *validators(bool flawed, [[maybe_unused]] uint32_t height)
{
    static const struct validators heads = {
        .count = REPLICAS, .power = {1, 1, 1, 1, 1, 1, 1}, .quorum = 5, .some_honest = 3};
    static const struct validators stakes = {
        .count = REPLICAS, .power = {4, 4, 4, 1, 1, 1, 1}, .quorum = 11, .some_honest = 6};

    return flawed ? &heads : &stakes;
}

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
    .validators = validators,
};

static const char *const worlds[] = {DESCRIBE_WORLDS("vega"), "at +0s mark",
                                     "within 20s expect decided all", NULL};

const struct guest attack_guest = {
    DESCRIBE_GUEST,   .name = "vega",   .summary = "PBFT among validators with unequal stakes",
    .check_count = 1, .worlds = worlds, .voting_power = "4,4,4,1,1,1,1",
};
