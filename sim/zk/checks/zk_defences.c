/* zk_defences.c - the checks `no-exit`, `blame` and `rejoins`: what an honest server must not do,
 * whatever a Byzantine process sends.
 *
 * It does not exit, does not name an honest server as faulty, does not rejoin one leader in a tight
 * loop, and does not keep a snapshot that its leader has contradicted. Exempt: a Byzantine server
 * that names another one. */
#include "sim/zk/checks/zk_checks.h"

/* A correct learner leaves one leader at most 21 times in this period. The rest is for fast
 * clocks. */
#define REJOINS_PERIOD_US 2000000u
#define REJOINS_MAX       40u

/* How often a learner has left one leader in a row, and whether it needs a new snapshot. */
struct rejoins {
    int64_t leader;
    uint64_t since_us;
    uint32_t count;
    bool has_snapshot; /* it has received one in its present role, with this zxid: */
    int64_t snapshot_zxid;
    bool contradicted; /* the next proposal did not follow that zxid */
};

static struct rejoins *rejoins_of(const struct zk_run *zk, uint32_t process)
{
    return zk_server_state(zk, ZK_FAMILY_DEFENCES, process);
}

/* ---- exits ---- */

/* A Byzantine node's message must never make an honest process halt. Its own flood may exhaust its
 * own memory. */
static void on_halt(struct zk_run *zk, const struct sim_event *event)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (guest_set_count(&zk->run->liars) == 0 || guest_lies(zk->run, event->process)) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s exits: ", sim_name(zk->run->sim, event->process));
    text_span(&text, event->effect->bytes);
    zk_fail(zk, ZK_CHECK_NO_EXIT, &text);
}

static void finish(struct zk_run *zk)
{
    if (guest_set_count(&zk->run->liars) > 0) {
        zk_meets(zk, ZK_CHECK_NO_EXIT, true);
    }
}

/* ---- blame ---- */

/* The process that a TRACE_PEER_FAULTY names: by its address if it has one, since a learner may
 * have claimed the id of another server. */
static uint32_t find_blamed(const struct zk_run *zk, const struct effect *effect)
{
    size_t from = reason_text(reason_of(effect->bytes)).len + 2;

    if (effect->bytes.len <= from) {
        return zk_process(zk, (int64_t)effect->a);
    }
    for (uint32_t p = 0; p < zk->server_count; p++) {
        struct span name = span_text(sim_name(zk->run->sim, p));

        if (effect->bytes.len > from + name.len && effect->bytes.at[from + name.len] == ':' &&
            memcmp(effect->bytes.at + from, name.at, name.len) == 0) {
            return p;
        }
    }
    return SIM_NONE;
}

static void on_peer_faulty(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    uint32_t blamed = find_blamed(zk, effect);
    char buffer[ZK_WORDS_MAX];
    struct text text;

    zk_meets(zk, ZK_CHECK_BLAME, blamed != SIM_NONE && !guest_lies(zk->run, process));
    if (blamed == SIM_NONE || guest_lies(zk->run, blamed) || guest_lies(zk->run, process)) {
        return;
    }
    zk_text_begin(zk, &text, buffer, process);
    text_format(&text, " names the honest server %s as faulty: ", sim_name(zk->run->sim, blamed));
    text_span(&text, effect->bytes);
    zk_fail(zk, ZK_CHECK_BLAME, &text);
}

/* ---- rejoins ---- */

static void count_rejoin(struct zk_run *zk, uint32_t process)
{
    const struct zk_server *server = &zk->servers[process];
    struct rejoins *rejoins = rejoins_of(zk, process);
    uint64_t now_us = sim_now(zk->run->sim);
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (server->role != ROLE_FOLLOWING && server->role != ROLE_OBSERVING) {
        return;
    }
    if (rejoins->leader != server->follows || now_us - rejoins->since_us > REJOINS_PERIOD_US) {
        rejoins->leader = server->follows;
        rejoins->since_us = now_us;
        rejoins->count = 0;
    }
    zk_meets(zk, ZK_CHECK_REJOINS, true);
    if (++rejoins->count <= REJOINS_MAX) {
        return;
    }
    zk_text_begin(zk, &text, buffer, process);
    text_str(&text, " has joined and left ");
    zk_text_server(zk, &text, server->follows);
    text_format(&text, " %u times within %u s", rejoins->count, REJOINS_PERIOD_US / 1000000u);
    zk_fail(zk, ZK_CHECK_REJOINS, &text);
}

static void on_snapshot(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct rejoins *rejoins = rejoins_of(zk, process);

    if (effect->c != 0 && !zk->has_door) {
        rejoins->has_snapshot = zk->servers[process].syncing;
        rejoins->snapshot_zxid = (int64_t)effect->a;
        rejoins->contradicted = false;
    }
}

static void on_retired(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct rejoins *rejoins = rejoins_of(zk, process);

    rejoins->contradicted |= rejoins->has_snapshot && !zk->servers[process].syncing &&
                             rejoins->snapshot_zxid == (int64_t)effect->c &&
                             reason_of(effect->bytes) == REASON_PROPOSAL_OUT_OF_ORDER;
    rejoins->has_snapshot = false;
    count_rejoin(zk, process);
}

static void on_sync_done(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct rejoins *rejoins = rejoins_of(zk, process);
    char buffer[ZK_WORDS_MAX];
    struct text text;

    (void)effect;
    if (rejoins->contradicted) {
        zk_text_begin(zk, &text, buffer, process);
        text_str(&text, " rejoins with the snapshot at zxid ");
        zk_text_zxid(&text, rejoins->snapshot_zxid);
        text_str(&text, ", which the next proposal has contradicted");
        zk_fail(zk, ZK_CHECK_REJOINS, &text);
    }
}

static void on_start(struct zk_run *zk, const struct sim_event *event)
{
    if (zk_is_server(zk, event->process)) {
        *rejoins_of(zk, event->process) = (struct rejoins){0};
    }
}

const struct zk_family zk_defences_family = {
    .checks = ZK_CHECK_BIT(NO_EXIT) | ZK_CHECK_BIT(BLAME) | ZK_CHECK_BIT(REJOINS),
    .server_bytes = sizeof(struct rejoins),
    .finish = finish,
    .on_trace = {[TRACE_PEER_FAULTY] = on_peer_faulty,
                 [TRACE_SNAPSHOT] = on_snapshot,
                 [TRACE_RETIRED] = on_retired,
                 [TRACE_SYNC_DONE] = on_sync_done},
    .on_start = on_start,
    .on_halt = on_halt,
};
