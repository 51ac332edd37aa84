#include "bench/attacks/replica/replica.h"

#include "base/rand.h"

#define STATE_FILE         "state"
#define VALUE_MAX          9999u
#define VIEWS_PER_INCREASE 8u

const struct validators *replica_validators(bool flawed, uint32_t height)
{
    static const struct validators four = {
        .count = 4, .power = {1, 1, 1, 1}, .quorum = QUORUM, .some_honest = 2};

    return protocol.validators == NULL ? &four : protocol.validators(flawed, height);
}

uint32_t replica_power(const struct validators *validators, uint32_t replicas)
{
    uint32_t power = 0;

    for (uint32_t i = 0; i < validators->count; i++) {
        power += (replicas & 1u << i) != 0 ? validators->power[i] : 0;
    }
    return power;
}

static const struct validators *current_validators(const struct replica *replica)
{
    return replica_validators(replica->config.flawed, replica->state.at.height);
}

uint32_t replica_quorum(const struct replica *replica)
{
    return current_validators(replica)->quorum;
}

uint32_t replica_leader(uint32_t height, uint32_t view)
{
    return (view + (protocol.heights == MANY_SLOTS ? height - FIRST_HEIGHT : 0)) %
           replica_validators(false, height)->count;
}

static uint32_t current_leader(const struct replica *replica)
{
    return replica_leader(replica->state.at.height, replica->state.at.view);
}

uint64_t replica_timeout_us(const struct replica *replica)
{
    uint32_t view = replica->state.at.view;
    uint32_t since = protocol.heights == BLOCK_CHAIN ? replica->state.decision.says.view : 0;

    return replica->config.timeout_us * (1 + (view - since) / VIEWS_PER_INCREASE);
}

bool replica_waited(struct replica *replica, uint64_t time_us)
{
    if (replica->now_us < replica->entered_us + time_us) {
        fx_wake(replica->fx, replica->entered_us + time_us);
        return false;
    }
    return true;
}

bool replica_has_sent(const struct replica *replica, uint32_t type)
{
    return (replica->state.at.done & 1u << type) != 0;
}

uint32_t replica_own_value(const struct replica *replica)
{
    const struct progress *at = &replica->state.at;

    return 1 + (uint32_t)(rand_keyed(replica->seed, 0, at->height, at->view) % VALUE_MAX);
}

/* ---- stored messages ---- */

static bool is_current(const struct replica *replica, const struct statement *says)
{
    const struct progress *at = &replica->state.at;

    return says->height != 0 && (protocol.heights == BLOCK_CHAIN || says->height == at->height) &&
           (uint64_t)says->view + 1 >= at->view;
}

static void store(struct replica *replica, const struct message *message)
{
    const struct statement *says = &message->claim.says;
    struct message *slot =
        &replica->inbox[says->type][says->view % VIEWS_KEPT][message->claim.from];

    if (!is_current(replica, says)) {
        return;
    }
    if (says->type == protocol.wish) {
        uint32_t *wish = &replica->wishes[message->claim.from];

        *wish = says->view > *wish ? says->view : *wish;
    } else if (!is_current(replica, &slot->claim.says) || says->view < slot->claim.says.view) {
        *slot = *message;
    }
    replica->changed = true;
}

const struct message *replica_received(const struct replica *replica, uint32_t type, uint32_t view,
                                       uint32_t from)
{
    const struct message *slot = &replica->inbox[type][view % VIEWS_KEPT][from];

    return slot->claim.says.view == view && is_current(replica, &slot->claim.says) ? slot : NULL;
}

bool replica_collect(const struct replica *replica, uint32_t type, uint32_t view, uint32_t needed,
                     struct certificate *certificate)
{
    const struct validators *validators = current_validators(replica);

    for (uint32_t first = 0; replica_power(validators, ~0u << first) >= needed; first++) {
        const struct message *model = replica_received(replica, type, view, first);
        uint32_t power = 0;

        if (model == NULL) {
            continue;
        }
        *certificate = (struct certificate){.says = model->claim.says};
        for (uint32_t from = first; from < validators->count; from++) {
            const struct message *vote = replica_received(replica, type, view, from);

            if (vote != NULL &&
                memcmp(&vote->claim.says, &certificate->says, sizeof(certificate->says)) == 0) {
                certificate->signers[certificate->count] = from;
                certificate->signatures[certificate->count++] = vote->claim.signature;
                power += validators->power[from];
            }
            if (power >= needed) {
                return true;
            }
        }
    }
    return false;
}

/* ---- effects ---- */

/* fx_replace is a barrier, so no later effect can reveal a state that a crash would undo. */
static void save(struct replica *replica)
{
    if (memcmp(&replica->state, &replica->saved, sizeof(replica->state)) != 0) {
        replica->saved = replica->state;
        fx_replace(replica->fx, DIR_DATA, span_text(STATE_FILE),
                   span_make(&replica->state, sizeof(replica->state)), 0);
    }
}

void replica_trace(struct replica *replica, enum replica_trace kind, uint32_t a, uint32_t b,
                   uint32_t c)
{
    save(replica);
    fx_trace(replica->fx, kind, a, b, c, (struct span){0});
}

struct message replica_draft(const struct replica *replica, uint32_t type, uint32_t value)
{
    const struct progress *at = &replica->state.at;

    return (struct message){
        .claim.says = {.type = type, .height = at->height, .view = at->view, .value = value}};
}

void replica_send(struct replica *replica, struct message *message, uint32_t to)
{
    uint32_t id = replica->config.id;
    uint32_t type = message->claim.says.type;
    struct bytes *out;

    if (type != protocol.wish && (type != protocol.decision || type == 0)) {
        replica->state.at.done |= 1u << type;
    }
    message->claim.from = id;
    wire_sign(&message->claim, replica->config.flawed);
    if (type == protocol.proposal && protocol.expired != NULL) {
        replica->state.at.proposal = *message;
    }
    save(replica);
    out = fx_out(replica->fx);
    wire_write(message, out);
    for (uint32_t peer = 0; to == TO_ALL && peer < REPLICAS; peer++) {
        if (peer != id) {
            fx_post(replica->fx, peer, bytes_span(out));
        }
    }
    if (to == TO_ALL || to == id) {
        store(replica, message);
    } else {
        fx_post(replica->fx, to, bytes_span(out));
    }
}

void replica_send_value(struct replica *replica, uint32_t type, uint32_t value, uint32_t to)
{
    struct message message = replica_draft(replica, type, value);

    replica_send(replica, &message, to);
}

/* ---- views and heights ---- */

static void begin_view(struct replica *replica, uint64_t from_us)
{
    replica->entered_us = from_us;
    replica->deadline_us = from_us + replica_timeout_us(replica);
    replica->decided = false;
    replica->changed = true;
    replica_trace(replica, TRACE_ENTERED, replica->state.at.height, replica->state.at.view, 0);
}

static void enter_view(struct replica *replica, uint32_t view)
{
    struct progress *at = &replica->state.at;
    struct message report;

    at->view = view;
    at->done = 0;
    report = replica_draft(replica, protocol.report, 0);
    report.claim.certificate = at->high;
    if (protocol.shapes[protocol.report]->members & WIRE_VOTED_VIEW) {
        report.claim.says.value = at->vote.value;
        report.claim.voted_view = at->vote.view;
    }
    replica_send(replica, &report, current_leader(replica));
    begin_view(replica, replica->now_us);
}

static void send_wish(struct replica *replica, uint32_t view)
{
    struct message message = replica_draft(replica, protocol.wish, 0);

    replica->state.at.wish = view;
    message.claim.says.view = view;
    replica_send(replica, &message, TO_ALL);
}

/* The highest view that replicas with so much power have wished for, or gone beyond. */
static uint32_t wished_by(const struct replica *replica, uint32_t needed)
{
    uint32_t highest = 0;

    for (uint32_t i = 0; i < REPLICAS; i++) {
        uint32_t there = 0;

        for (uint32_t k = 0; k < REPLICAS; k++) {
            there |= replica->wishes[k] >= replica->wishes[i] ? 1u << k : 0;
        }
        if (replica->wishes[i] > highest &&
            replica_power(current_validators(replica), there) >= needed) {
            highest = replica->wishes[i];
        }
    }
    return highest;
}

static void follow_wishes(struct replica *replica)
{
    const struct validators *validators = current_validators(replica);

    if (wished_by(replica, validators->some_honest) > replica->state.at.wish) {
        send_wish(replica, wished_by(replica, validators->some_honest));
    }
    if (wished_by(replica, validators->quorum) > replica->state.at.view) {
        enter_view(replica, wished_by(replica, validators->quorum));
    }
}

/* The wish is repeated at each timeout, because it may have been lost. */
static void expire(struct replica *replica)
{
    const struct progress *at = &replica->state.at;
    bool leaves = protocol.expired == NULL || protocol.expired(replica);
    uint32_t wish = leaves && at->wish <= at->view ? at->view + 1 : at->wish;

    replica->deadline_us = replica->now_us + replica_timeout_us(replica);
    if (wish > 0) {
        send_wish(replica, wish);
    }
}

static void decide(struct replica *replica, const struct certificate *decision)
{
    const struct statement *says = &decision->says;

    replica->state.decision = *decision;
    replica->decided = true;
    replica->changed = true;
    if (protocol.heights == MANY_SLOTS) {
        replica->state.at = (struct progress){.height = says->height + 1};
        memset(replica->wishes, 0, sizeof(replica->wishes));
    }
    replica_trace(replica, TRACE_DECIDED, says->height, says->view, says->value);
    if (protocol.heights == MANY_SLOTS) { /* the interval between blocks is one timeout */
        begin_view(replica, replica->now_us + replica->config.timeout_us);
    }
}

/* ---- the steps of a view ---- */

bool replica_must_propose(struct replica *replica)
{
    return current_leader(replica) == replica->config.id &&
           !replica_has_sent(replica, protocol.proposal) && replica_waited(replica, 0);
}

bool replica_add_reports(const struct replica *replica, struct message *proposal)
{
    const struct validators *validators = current_validators(replica);
    uint32_t view = replica->state.at.view;
    uint32_t power = 0;

    for (uint32_t i = 0; view > 0 && i < REPLICAS && power < validators->quorum; i++) {
        const struct message *report =
            replica_received(replica, protocol.report, view, (replica->config.id + i) % REPLICAS);

        if (report != NULL) {
            proposal->reports[proposal->report_count++] = report->claim;
            power += validators->power[report->claim.from];
        }
    }
    return view == 0 || power >= validators->quorum;
}

const struct message *replica_open_proposal(const struct replica *replica)
{
    if (replica_has_sent(replica, protocol.vote)) {
        return NULL;
    }
    return replica_received(replica, protocol.proposal, replica->state.at.view,
                            current_leader(replica));
}

void replica_vote(struct replica *replica, uint32_t value, uint32_t to)
{
    struct message vote = replica_draft(replica, protocol.vote, value);

    replica->state.at.vote = vote.claim.says;
    replica_send(replica, &vote, to);
    replica_trace(replica, TRACE_VOTED, vote.claim.says.height, vote.claim.says.view, value);
}

void replica_keep(struct replica *replica, const struct certificate *certificate)
{
    struct certificate *high = &replica->state.at.high;

    if (certificate->count > 0 && (high->count == 0 || certificate->says.view > high->says.view)) {
        *high = *certificate;
        replica_trace(replica, TRACE_CERTIFIED, high->says.height, high->says.view,
                      protocol.heights == BLOCK_CHAIN ? wire_digest(&high->says)
                                                      : high->says.value);
    }
}

void replica_commit_if_prepared(struct replica *replica, uint32_t commit)
{
    struct progress *at = &replica->state.at;
    struct certificate prepared;

    if (replica_has_sent(replica, protocol.vote) && !replica_has_sent(replica, commit) &&
        replica_collect(replica, protocol.vote, at->view, replica_quorum(replica), &prepared) &&
        prepared.says.value == at->vote.value) {
        at->lock = prepared;
        at->done |= 1u << commit; /* so that one write covers both */
        replica_keep(replica, &prepared);
        replica_send_value(replica, commit, prepared.says.value, TO_ALL);
    }
}

void replica_decide_if(struct replica *replica, uint32_t type, uint32_t needed)
{
    struct certificate decision;

    if (!replica->decided &&
        replica_collect(replica, type, replica->state.at.view, needed, &decision)) {
        decide(replica, &decision);
    }
}

/* ---- receiving ---- */

/* A certificate must consist of votes at the claim's height, and from no later view. */
static bool has_fitting_certificate(const struct claim *claim, uint32_t vote)
{
    const struct statement *says = &claim->certificate.says;

    return claim->certificate.count == 0 ||
           (says->type == vote && says->view <= claim->says.view &&
            (protocol.heights == BLOCK_CHAIN || says->height == claim->says.height));
}

static bool has_fitting_reports(const struct message *message, bool flawed)
{
    const struct statement *says = &message->claim.says;
    const struct validators *validators = replica_validators(flawed, says->height);
    const bool any_height =
        protocol.heights == BLOCK_CHAIN || (flawed && protocol.reports_of_any_height);
    uint32_t seen = 0;

    for (uint32_t i = 0; i < message->report_count; i++) {
        const struct claim *report = &message->reports[i];

        if (report->says.type != protocol.report || report->says.view != says->view ||
            (!any_height && report->says.height != says->height) ||
            (seen & 1u << report->from) != 0 || !has_fitting_certificate(report, protocol.vote)) {
            return false;
        }
        seen |= 1u << report->from;
    }
    return message->report_count == 0 || replica_power(validators, seen) >= validators->quorum;
}

/* A wish for a height that is decided shows that its sender has missed the decision. */
static void help_to_catch_up(struct replica *replica, const struct claim *wish)
{
    const struct certificate *decision = &replica->state.decision;
    struct message message = {.claim = {.says = {.type = protocol.decision,
                                                 .height = decision->says.height,
                                                 .view = decision->says.view},
                                        .certificate = *decision}};

    if (decision->count > 0 && wish->says.height <= decision->says.height) {
        replica_send(replica, &message, wish->from);
    }
}

static void receive(struct replica *replica, const struct input *in)
{
    uint32_t decisive = protocol.decisive[replica->config.flawed];
    struct message message;
    const struct claim *claim = &message.claim;

    if (!wire_read(in->post.span, &message) || claim->from != in->post.from ||
        !wire_verify(&message, replica->config.flawed) ||
        !has_fitting_reports(&message, replica->config.flawed) ||
        (claim->says.type == protocol.proposal && claim->says.value == 0)) {
        return;
    }
    if (protocol.received != NULL) {
        protocol.received(replica, claim);
    }
    if (decisive != 0 && claim->says.type == protocol.decision) {
        if (has_fitting_certificate(claim, decisive) &&
            claim->certificate.says.height > replica->state.decision.says.height) {
            decide(replica, &claim->certificate);
        }
    } else if (has_fitting_certificate(claim, protocol.vote)) {
        store(replica, &message);
    }
    if (decisive != 0 && claim->says.type == protocol.wish) {
        help_to_catch_up(replica, claim);
    }
}

/* ---- the process ---- */

static void boot(struct replica *replica, const struct input *in)
{
    replica->seed = in->boot.seed;
    replica->state.at.height = FIRST_HEIGHT;
    for (uint32_t i = 0; i < in->boot.count; i++) {
        const struct file_view *file = &in->boot.files[i];

        if (span_equal(file->name, span_text(STATE_FILE)) &&
            file->bytes.len == sizeof(replica->state)) {
            memcpy(&replica->state, file->bytes.at, file->bytes.len);
        }
    }
    replica->saved = replica->state;
    replica->wishes[replica->config.id] = replica->state.at.wish;
    begin_view(replica, in->mono_us);
}

static void step(void *self, const struct input *in, struct fx *fx)
{
    struct replica *replica = self;

    replica->now_us = in->mono_us;
    replica->fx = fx;
    if (in->kind == IN_DONE) { /* a write without a tag reports only a failure */
        fx_halt(fx, 1, span_text("cannot write the state"));
        return;
    }
    if (in->kind == IN_BOOT) {
        boot(replica, in);
    } else if (in->kind == IN_POST) {
        receive(replica, in);
    }
    if (replica->now_us >= replica->deadline_us) {
        expire(replica);
    }
    do {
        replica->changed = false;
        follow_wishes(replica);
        protocol.advance(replica);
    } while (replica->changed);
    fx_wake(fx, replica->deadline_us);
}

static void *make(struct mem *mem, struct span config)
{
    struct replica *replica = mem_get_zero(mem, sizeof(*replica));

    if (replica != NULL && config.len == sizeof(replica->config)) {
        memcpy(&replica->config, config.at, config.len);
        replica->mem = mem;
    }
    return replica;
}

const struct process_ops replica_ops = {.name = "replica", .make = make, .step = step};
