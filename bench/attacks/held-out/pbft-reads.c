/* pbft-reads.c - one request of PBFT with its optimisation for reads, which makes a client wait for
 * 2f + 1 equal replies to every request, instead of f + 1.
 *
 * Flaw:   a faulty primary leaves one honest replica out, and does not reply itself. The others
 *         execute the request, so they see no reason for a view change, and the client has only two
 *         replies.
 * Repair: a replica forwards its decision, with the proof, to a replica that lacks it.
 * Source: Berger, Reiser and Bessani, "Making Reads in BFT State Machine Replication Fast,
 *         Linearizable, and Live" (2021).
 *
 * The replicas know the request from the start, and a value stands for its result. They repeat
 * their messages and replies at each timeout. There are no checkpoints, and no reads. */
#include "bench/attacks/replica/choice.h"
#include "bench/attacks/replica/describe.h"

#define CLIENT REPLICAS

#define MESSAGE_MAP(X)                                     \
    X(PRE_PREPARE, "PRE-PREPARE", shape_with_certificates) \
    X(PREPARE, "PREPARE", shape_value)                     \
    X(COMMIT, "COMMIT", shape_value)                       \
    X(REPLY, "REPLY", shape_value)                         \
    X(DECISION, "DECISION", shape_certificate)             \
    X(WISH, "SUSPECT", shape_bare)                         \
    X(VIEW_CHANGE, "VIEW-CHANGE", shape_certificate)
DESCRIBE_MESSAGES(MESSAGE_MAP);

/* ---- replicas ---- */

static void reply(struct replica *replica)
{
    replica_send_value(replica, REPLY, replica->state.decision.says.value, CLIENT);
}

static void advance(struct replica *replica)
{
    choice_propose(replica, choice_by_certificate);
    choice_vote(replica, choice_by_certificate, TO_ALL);
    replica_commit_if_prepared(replica, COMMIT);
    if (replica_has_sent(replica, COMMIT)) {
        replica_decide_if(replica, COMMIT, QUORUM);
    }
    if (replica->state.decision.count > 0 && !replica_has_sent(replica, REPLY)) {
        reply(replica);
    }
}

/* A replica that has executed the request no longer suspects the primary. */
static bool expired(struct replica *replica)
{
    const struct progress *at = &replica->state.at;
    struct message proposal = at->proposal;

    if (replica_has_sent(replica, PRE_PREPARE)) {
        replica_send(replica, &proposal, TO_ALL);
    }
    if (replica_has_sent(replica, PREPARE)) {
        replica_send_value(replica, PREPARE, at->vote.value, TO_ALL);
    }
    if (replica_has_sent(replica, COMMIT)) {
        replica_send_value(replica, COMMIT, at->vote.value, TO_ALL);
    }
    if (replica->state.decision.count > 0) {
        reply(replica);
    }
    return replica->state.decision.count == 0;
}

const struct protocol protocol = {
    DESCRIBE_PROTOCOL,       .heights = ONE_SLOT,   .proposal = PRE_PREPARE,
    .vote = PREPARE,         .report = VIEW_CHANGE, .decision = DECISION,
    .decisive = {COMMIT, 0}, .advance = advance,    .expired = expired,
};

/* ---- the client ---- */

struct client {
    uint32_t results[REPLICAS];
    bool completed;
};

static void *client_make(struct mem *mem, struct span config)
{
    (void)config;
    return mem_get_zero(mem, sizeof(struct client));
}

static void client_step(void *self, const struct input *in, struct fx *fx)
{
    struct client *client = self;
    struct message message;
    const struct statement *says = &message.claim.says;
    uint32_t count = 0;

    if (in->kind != IN_POST || client->completed || !wire_read(in->post.span, &message) ||
        says->type != REPLY || says->value == 0 || !wire_verify(&message, false)) {
        return;
    }
    client->results[message.claim.from] = says->value;
    for (uint32_t i = 0; i < REPLICAS; i++) {
        count += client->results[i] == says->value ? 1 : 0;
    }
    if (count >= QUORUM) {
        client->completed = true;
        fx_trace(fx, TRACE_DECIDED, FIRST_HEIGHT, says->view, says->value, (struct span){0});
    }
}

static enum err add_client(struct guest_run *run, const char *name,
                           const struct guest_value *values, struct text *why)
{
    static const struct process_ops ops = {
        .name = "client", .make = client_make, .step = client_step};

    (void)values;
    if (sim_count(run->sim) != CLIENT) {
        text_str(why, "there can be only one client");
        return ERR_RANGE;
    }
    sim_add(run->sim, name, &ops, (struct span){0});
    return ERR_OK;
}

static const char *const worlds[] = {DESCRIBE_WORLDS("pbft-reads"), "client c1",
                                     "within 20s expect decided c1", NULL};

const struct guest attack_guest = {
    DESCRIBE_GUEST,
    .name = "pbft-reads",
    .summary = "PBFT with the replies that its fast reads require",
    .check_count = 1,
    .add_client = add_client,
    .worlds = worlds,
};
