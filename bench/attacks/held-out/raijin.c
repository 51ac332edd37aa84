/* raijin.c - the PBFT of Raijin, whose two votes have the same signature.
 *
 * Flaw:   a signature does not cover the phase, so a quorum of prepares passes for one of commits.
 * Repair: it covers the type of its message.
 * Source: issue 17 of johnhenry/raijin (2026).
 *
 * The published signatures also leave out the view and the sequence number, which these cover. A
 * replica takes single votes only from their signers, so a forged quorum must come as a block. */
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

static struct statement without_phase(struct statement says)
{
    says.type = says.type == COMMIT ? PREPARE : says.type;
    return says;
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
    .covered = without_phase,
};

static const char *const worlds[] = {DESCRIBE_WORLDS("raijin"), "at +0s mark",
                                     "within 20s expect decided all", NULL};

const struct guest attack_guest = {
    DESCRIBE_GUEST,
    .name = "raijin",
    .summary = "PBFT with signatures that do not cover the phase",
    .check_count = 1,
    .worlds = worlds,
};
