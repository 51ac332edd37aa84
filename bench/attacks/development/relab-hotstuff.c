/* relab-hotstuff.c - the quorum certificates of the library relab/hotstuff, whose signatures do not
 * cover their view.
 *
 * Flaw:   anybody can give an old certificate a later view. It then overrides a replica's lock.
 * Repair: a vote's signature covers its view.
 * Source: issue 289 and pull request 290 of relab/hotstuff (2025).
 *
 * The issue says only that safety may be lost. This model has HotStuff's rule for a safe proposal,
 * but two phases, votes to all replicas and no chain. A leader waits for the others' reports. */
#include "bench/attacks/replica/describe.h"

#define MESSAGE_MAP(X)                           \
    X(PROPOSE, "PROPOSE", shape_certified_value) \
    X(PREPARE, "PREPARE", shape_value)           \
    X(COMMIT, "COMMIT", shape_value)             \
    X(DECIDE, "DECIDE", shape_certificate)       \
    X(WISH, "TIMEOUT", shape_bare)               \
    X(NEW_VIEW, "NEW-VIEW", shape_certificate)
DESCRIBE_MESSAGES(MESSAGE_MAP);

static struct statement without_view(struct statement says)
{
    says.view = says.type == PREPARE ? 0 : says.view;
    return says;
}

static void propose(struct replica *replica)
{
    const struct progress *at = &replica->state.at;
    struct message proposal;

    for (uint32_t from = 0; from < REPLICAS; from++) {
        const struct message *report = replica_received(replica, NEW_VIEW, at->view, from);

        if (report != nullptr) {
            replica_keep(replica, &report->claim.certificate);
        }
    }
    proposal = replica_draft(replica, PROPOSE,
                             at->high.count > 0 ? at->high.says.value : replica_own_value(replica));
    proposal.claim.certificate = at->high;
    replica_send(replica, &proposal, TO_ALL);
}

static bool is_safe(const struct claim *proposal, const struct certificate *lock)
{
    const struct statement *justified = &proposal->certificate.says;

    return lock->count == 0 || lock->says.value == proposal->says.value ||
           (justified->value == proposal->says.value && justified->view > lock->says.view);
}

static void advance(struct replica *replica)
{
    const struct message *proposal;

    if (replica_must_propose(replica) &&
        (replica->state.at.view == 0 || replica_waited(replica, replica_timeout_us(replica) / 4))) {
        propose(replica);
    }
    proposal = replica_open_proposal(replica);
    if (proposal != nullptr && is_safe(&proposal->claim, &replica->state.at.lock)) {
        replica_vote(replica, proposal->claim.says.value, TO_ALL);
    }
    replica_commit_if_prepared(replica, COMMIT);
    replica_decide_if(replica, COMMIT, QUORUM);
}

const struct protocol protocol = {
    DESCRIBE_PROTOCOL,
    .heights = MANY_SLOTS,
    .proposal = PROPOSE,
    .vote = PREPARE,
    .report = NEW_VIEW,
    .decision = DECIDE,
    .decisive = {COMMIT, COMMIT},
    .advance = advance,
    .covered = without_view,
};

static const char *const worlds[] = {DESCRIBE_WORLDS("relab-hotstuff"), "at +0s mark",
                                     "within 20s expect decided all", NULL};

const struct guest attack_guest = {
    DESCRIBE_GUEST,
    .name = "relab-hotstuff",
    .summary = "HotStuff with certificates whose view is not signed",
    .check_count = 1,
    .worlds = worlds,
};
