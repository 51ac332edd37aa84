#include "bench/attacks/replica/choice.h"

struct certificate choice_highest(const struct message *proposal)
{
    struct certificate highest = {0};

    for (uint32_t i = 0; i < proposal->report_count; i++) {
        const struct certificate *other = &proposal->reports[i].certificate;

        if (other->count > 0 && (highest.count == 0 || other->says.view > highest.says.view)) {
            highest = *other;
        }
    }
    return highest;
}

struct statement choice_popular(const struct message *proposal)
{
    struct statement popular = {0};

    for (uint32_t i = 0; i < proposal->report_count; i++) {
        for (uint32_t k = 0; k < i; k++) {
            const struct claim *a = &proposal->reports[i];
            const struct claim *b = &proposal->reports[k];
            uint32_t view = a->voted_view < b->voted_view ? a->voted_view : b->voted_view;

            if (a->says.value != 0 && a->says.value == b->says.value && view >= popular.view) {
                popular = (struct statement){.view = view, .value = a->says.value};
            }
        }
    }
    return popular;
}

uint32_t choice_by_certificate(const struct message *proposal)
{
    return choice_highest(proposal).says.value;
}

uint32_t choice_by_view(const struct message *proposal)
{
    struct statement certified = choice_highest(proposal).says;
    struct statement popular = choice_popular(proposal);

    return certified.value == 0 || popular.view > certified.view ? popular.value : certified.value;
}

void choice_propose(struct replica *replica, choice_rule *rule)
{
    struct message proposal;
    uint32_t value;

    if (!replica_must_propose(replica)) {
        return;
    }
    proposal = replica_draft(replica, protocol.proposal, 0);
    if (replica_add_reports(replica, &proposal)) {
        value = rule(&proposal);
        proposal.claim.says.value = value != 0 ? value : replica_own_value(replica);
        replica_send(replica, &proposal, TO_ALL);
    }
}

void choice_vote(struct replica *replica, choice_rule *rule, uint32_t to)
{
    const struct message *proposal = replica_open_proposal(replica);
    uint32_t required;

    if (proposal == NULL || (proposal->claim.says.view > 0 && proposal->report_count == 0)) {
        return;
    }
    required = rule(proposal);
    if (required == 0 || required == proposal->claim.says.value) {
        replica_vote(replica, proposal->claim.says.value, to);
    }
}

void choice_three_phases(struct replica *replica, uint32_t commit)
{
    choice_propose(replica, choice_by_certificate);
    choice_vote(replica, choice_by_certificate, TO_ALL);
    replica_commit_if_prepared(replica, commit);
    replica_decide_if(replica, commit, replica_quorum(replica));
}
