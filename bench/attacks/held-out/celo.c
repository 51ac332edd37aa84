/* celo.c - the quorum of Celo's Istanbul BFT, once its set of validators has grown.
 *
 * Flaw:   a quorum has 2f + 1 validators, even if there are more than 3f + 1. Two quorums of five
 *         validators then share only one, which may be faulty.
 * Repair: a quorum has two thirds of the validators, rounded up.
 * Source: issue 253 and pull request 367 of celo-blockchain (2019).
 *
 * Four validators decide the first height, and the fifth joins them after it. */
#define REPLICAS 5u

#include "bench/attacks/replica/choice.h"
#include "bench/attacks/replica/describe.h"

#define MESSAGE_MAP(X)                                     \
    X(PRE_PREPARE, "PRE-PREPARE", shape_with_certificates) \
    X(PREPARE, "PREPARE", shape_value)                     \
    X(COMMIT, "COMMIT", shape_value)                       \
    X(DECISION, "BLOCK", shape_certificate)                \
    X(WISH, "TIMEOUT", shape_bare)                         \
    X(REPORT, "PREPARED", shape_certificate)
DESCRIBE_MESSAGES(MESSAGE_MAP);

static const struct validators *validators(bool flawed, uint32_t height)
{
    static const struct validators four = {
        .count = 4, .power = {1, 1, 1, 1}, .quorum = 3, .some_honest = 2};
    static const struct validators five_published = {
        .count = 5, .power = {1, 1, 1, 1, 1}, .quorum = 3, .some_honest = 2};
    static const struct validators five = {
        .count = 5, .power = {1, 1, 1, 1, 1}, .quorum = 4, .some_honest = 2};

    if (height <= FIRST_HEIGHT) {
        return &four;
    }
    return flawed ? &five_published : &five;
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

static const char *const worlds[] = {DESCRIBE_WORLDS("celo"), "at +0s mark",
                                     "within 20s expect decided all", NULL};

const struct guest attack_guest = {
    DESCRIBE_GUEST,
    .name = "celo",
    .summary = "Istanbul BFT with a set of validators that grows",
    .check_count = 1,
    .worlds = worlds,
    .voting_power = "1,1,1,1,0/1,1,1,1,1",
};
