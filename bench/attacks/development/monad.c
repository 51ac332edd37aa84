/* monad.c - the pending votes of MonadBFT, which have an entry for each round.
 *
 * Flaw:   a validly signed vote of any future round gets an entry, and only those of past rounds
 *         are ever removed. One validator can fill the memory of the others.
 * Repair: votes beyond a window of rounds are ignored.
 * Source: issue 1969 of monad-bft (2025).
 *
 * The protocol around the entries is PBFT, which counts its votes in the shared inbox. So the
 * entries here only take up memory, until their height is decided. */
#include "bench/attacks/replica/choice.h"
#include "bench/attacks/replica/describe.h"

#define MESSAGE_MAP(X)                                     \
    X(PRE_PREPARE, "PRE-PREPARE", shape_with_certificates) \
    X(PREPARE, "PREPARE", shape_value)                     \
    X(COMMIT, "COMMIT", shape_value)                       \
    X(DECISION, "BLOCK", shape_certificate)                \
    X(WISH, "TIMEOUT", shape_bare)                         \
    X(REPORT, "NEW-ROUND", shape_certificate)
DESCRIBE_MESSAGES(MESSAGE_MAP);

constexpr uint32_t WINDOW = 10; /* rounds */

struct pending {
    struct pending *earlier; /* the list begins with the highest round */
    uint32_t height, view, voters;
};

static void remove_decided(struct replica *replica)
{
    struct pending *first = replica->own;

    while (first != nullptr && first->height < replica->state.at.height) {
        replica->own = first->earlier;
        mem_put(replica->mem, first, sizeof(*first));
        first = replica->own;
    }
}

static void add_pending(struct replica *replica, const struct claim *vote)
{
    struct pending *first = replica->own;
    struct pending **place = &first;

    while (*place != nullptr && (*place)->view > vote->says.view) {
        place = &(*place)->earlier;
    }
    if (*place == nullptr || (*place)->view != vote->says.view) {
        struct pending *entry = mem_get(replica->mem, sizeof(*entry));

        if (entry == nullptr) {
            fx_halt(replica->fx, 1, span_text("out of memory"));
            return;
        }
        *entry = (struct pending){*place, vote->says.height, vote->says.view, 0};
        *place = entry;
    }
    (*place)->voters |= 1u << vote->from;
    replica->own = first;
}

static void received(struct replica *replica, const struct claim *claim)
{
    const struct progress *at = &replica->state.at;

    remove_decided(replica);
    if (claim->says.type == PREPARE && claim->says.height == at->height &&
        (replica->config.flawed || claim->says.view <= at->view + WINDOW)) {
        add_pending(replica, claim);
    }
}

static void advance(struct replica *replica)
{
    choice_three_phases(replica, COMMIT);
}

const struct protocol protocol = {
    DESCRIBE_PROTOCOL,    .heights = MANY_SLOTS, .proposal = PRE_PREPARE,      .vote = PREPARE,
    .report = REPORT,     .decision = DECISION,  .decisive = {COMMIT, COMMIT}, .advance = advance,
    .received = received,
};

static const char *const worlds[] = {DESCRIBE_WORLDS("monad"), "at +0s mark",
                                     "within 20s expect decided all", NULL};

const struct guest attack_guest = {
    DESCRIBE_GUEST,   .name = "monad",  .summary = "PBFT with an entry for the votes of each round",
    .check_count = 1, .worlds = worlds,
};
