#include "protocol/zab/zab_dial.h"

#include "base/ensure.h"
#include "base/minmax.h"

/* A newly elected leader is about to bind its port, so the first delays are short (1/16, 1/8, 1/4,
 * 1/2 of leaderConnectDelayDuringRetryMs). The total equals Apache's. */
#define CONNECT_TRIES 9u
#define SHORT_WAITS   4u
/* The followers of a new leader need a moment before they serve observers. */
#define MASTER_ROUNDS 3u

/* The leader's own server line, of the latest configuration that has one. */
static const struct member *dial_find_leader(const struct zab_learner *learner)
{
    const struct ensemble *ensemble = learner->deps.ensemble;
    const struct member *member = membership_find(ensemble->committed, learner->leader);

    if (member == NULL && ensemble->seen != NULL) {
        member = membership_find(ensemble->seen, learner->leader);
    }
    return member;
}

struct span zab_learner_dialed_host(const struct zab_learner *learner)
{
    const struct member *member =
        learner->master == -1 ? dial_find_leader(learner)
                              : membership_find(learner->deps.ensemble->committed, learner->master);

    return member == NULL ? span_text("")
                          : member->addresses[learner->network % member->address_count].host;
}

bool zab_master_address(const struct member_address *server, int64_t port, struct text *address)
{
    struct span quorum = server->quorum;

    while (quorum.len > 0 && quorum.at[quorum.len - 1] != ':') {
        quorum.len--;
    }
    text_span(address, quorum);
    text_u64(address, (uint64_t)port);
    return !address->cut;
}

/* Open the next connection. */
static void dial(struct zab_learner *learner, struct fx *fx, struct span address, uint64_t now_us)
{
    const uint64_t limit_us = config_dial_us(learner->deps.config);

    ENSURE(learner->phase == LEARNER_CONNECT);
    ENSURE(!learner->connected);
    learner->conn += 1;
    if (learner->conn >= learner->conn_first + learner->conn_count) {
        learner->conn = learner->conn_first;
    }
    learner->dialing = true;
    learner->dial_until_us = now_us + limit_us;
    fx_dial_within(fx, learner->conn, address, limit_us);
}

/* Dial the next voter that may be an observer master; false: all were tried. */
static bool dial_master(struct zab_learner *learner, struct fx *fx, uint64_t now_us)
{
    const struct config *config = learner->deps.config;
    const struct membership *members = learner->deps.ensemble->committed;
    char buffer[ZAB_ADDRESS_MAX];
    struct text address;

    while (learner->masters > 0) {
        const struct member *member = &members->members[learner->master_at++ % members->count];

        learner->masters -= 1;
        text_init(&address, buffer, sizeof buffer);
        if (member->role == MEMBER_PARTICIPANT && member->sid != learner->leader &&
            zab_master_address(&member->addresses[learner->network % member->address_count],
                               config->observer_master_port, &address)) {
            learner->master = member->sid;
            dial(learner, fx, fx_copy(fx, span_make(buffer, address.len)), now_us);
            return true;
        }
    }
    return false;
}

static enum reason dial_leader(struct zab_learner *learner, struct fx *fx, uint64_t now_us)
{
    const struct member *member = dial_find_leader(learner);

    if (member == NULL) {
        return REASON_LEADER_NOT_A_MEMBER;
    }
    learner->master = -1;
    dial(learner, fx, member->addresses[learner->network % member->address_count].quorum, now_us);
    return REASON_NONE;
}

static enum reason dial_next(struct zab_learner *learner, struct fx *fx, uint64_t now_us)
{
    if (dial_master(learner, fx, now_us)) {
        return REASON_NONE;
    }
    if (learner->master_rounds > 0) {
        learner->master_rounds -= 1;
        learner->network += 1;
        learner->masters = learner->deps.ensemble->committed->count;
        learner->retry_at_us = now_us + config_us(learner->deps.config->leader_connect_delay_ms);
        return REASON_NONE;
    }
    return dial_leader(learner, fx, now_us);
}

/* Whether the leader has an address that this attempt has not tried. */
static bool dial_has_other(struct zab_learner *learner)
{
    const struct member *member = dial_find_leader(learner);

    learner->network += 1;
    learner->networks_tried += 1;
    if (member != NULL && learner->networks_tried < member->address_count) {
        return true;
    }
    learner->networks_tried = 0;
    return false;
}

enum reason zab_dial_begin(struct zab_learner *learner, struct fx *fx, uint64_t now_us)
{
    const struct config *config = learner->deps.config;
    const struct membership *members = learner->deps.ensemble->committed;
    int64_t limit_ticks = config->connect_ticks > 0 ? config->connect_ticks : config->init_ticks;

    learner->tries = 0;
    learner->networks_tried = 0;
    learner->retry_at_us = WAKE_NEVER;
    learner->give_up_us = now_us + config_patience_us(config, limit_ticks, learner->timeouts);
    learner->masters = 0;
    learner->master_rounds = 0;
    if (learner->observer && config->observer_master_port != 0 && members->voter_count > 1) {
        learner->masters = members->count;
        learner->master_rounds = MASTER_ROUNDS - 1;
    }
    if (learner->master_at == 0 && members->count > 0) {
        learner->master_at = (uint32_t)((uint64_t)learner->deps.sid % members->count);
    }
    return dial_next(learner, fx, now_us);
}

enum reason zab_dial_failed(struct zab_learner *learner, struct fx *fx, uint64_t now_us)
{
    uint64_t wait_us;

    ENSURE(learner->tries < CONNECT_TRIES);
    if (learner->master != -1) { /* it serves no observers */
        if (now_us >= learner->dial_until_us && !learner->deps.config->multi_address) {
            learner->master_rounds = 0; /* too slow for another round */
        }
        if (now_us >= learner->dial_until_us) {
            /* Else the time could always run out just as the next master is dialed. */
            learner->give_up_us += config_dial_us(learner->deps.config);
        }
        return dial_next(learner, fx, now_us);
    }
    if (dial_has_other(learner)) {
        return dial_leader(learner, fx, now_us);
    }
    learner->tries += 1;
    /* Only a quick refusal can come from a leader that has yet to open its port. */
    if (learner->tries >= CONNECT_TRIES || now_us >= learner->dial_until_us) {
        return REASON_LEADER_REFUSES;
    }
    wait_us = config_us(learner->deps.config->leader_connect_delay_ms);
    if (learner->tries <= SHORT_WAITS) {
        wait_us >>= SHORT_WAITS + 1 - learner->tries;
    }
    learner->retry_at_us = now_us + wait_us;
    return REASON_NONE;
}

enum reason zab_dial_on_time(struct zab_learner *learner, struct fx *fx, uint64_t now_us)
{
    if (now_us >= learner->give_up_us) {
        return REASON_LEADER_CONNECT_TIMEOUT;
    }
    if (now_us >= learner->retry_at_us) {
        learner->retry_at_us = WAKE_NEVER;
        return dial_next(learner, fx, now_us);
    }
    return REASON_NONE;
}

uint64_t zab_dial_wake_us(const struct zab_learner *learner)
{
    return MIN(learner->retry_at_us, learner->give_up_us);
}
