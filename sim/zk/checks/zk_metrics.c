/* zk_metrics.c - the check `metrics`: what an operator reads is true.
 *
 * The simulator tallies the trace events and records of each server process. A *law* bounds one
 * metric by such tallies or by other metrics. A response is counted before it is sent, and may
 * never be sent, so the figures of clients lie between their responses and their requests.
 *
 * Exempt: after an operator's reset, all but the gauges. */
#include "base/array.h"
#include "protocol/connections/connection.h"
#include "protocol/wire/wire_jute.h"
#include "protocol/wire/wire_quorum.h"
#include "protocol/zab/zab_peer.h"
#include "sim/world/faults.h"
#include "sim/zk/checks/zk_inspections.h"
#include "tree/size.h"

#include <inttypes.h>

#define FRAME_LENGTH_BYTES 4u
#define EVENT_HEAD_BYTES   28u /* a reply header, the type, the state and the length of the path */
#define REQUEST_BYTES_MIN  12u
#define OP_COUNTERS        (METRIC_COUNTERS - METRIC_OP_TOTAL)
#define ROLES              (ROLE_STANDALONE + 1)
#define AWAY_TRACES_MAX    64u /* in a minute */
#define ANY                UINT64_MAX

/* The time from the start of an election, in ms. A reconfiguration may name the leader instead. */
struct tally_clock {
    uint64_t look_us, role_us, lead_us;
    uint64_t election_ms, away_ms[ROLES], sync_ms[ROLES];
};

struct tally {
    uint64_t traces[TRACE_COUNT];
    uint64_t roles[ROLES], served[ROLES];
    uint64_t closes[REASON_COUNT], retirements[REASON_COUNT];
    uint64_t turned_away[AWAY_COUNT];
    uint64_t events[EVENT_CHILDREN_CHANGED + 1], event_bytes;
    uint64_t kept, lost, snaps, load_waits, own_snapshots;
    uint64_t applied_in[ROLES]; /* while serving */
    uint64_t timely_commits, timely_applies;
    struct tally_clock clock;

    uint64_t frames_in, bytes_in, connects, renewals, asked[OP_COUNTERS];
    uint64_t frames_out, verdicts, accepted, reply_bytes, largest_reply, throttled, auth_failed;
    uint64_t done[OP_COUNTERS], reads, writes;
    uint64_t new_leaders, revalidations;
};

static struct tally *tally_of(const struct zk_run *zk, uint32_t process)
{
    return zk_server_state(zk, ZK_FAMILY_METRICS, process);
}

/* ---- tallies ---- */

static void on_start(struct zk_run *zk, const struct sim_event *event)
{
    if (zk_is_server(zk, event->process)) {
        *tally_of(zk, event->process) = (struct tally){0};
    }
}

static void tally_role(struct tally *tally, uint64_t role, uint64_t now_us)
{
    tally->roles[role]++;
    tally->clock.role_us = now_us;
    if (role == ROLE_LOOKING) {
        tally->clock.look_us = now_us;
    } else if (role == ROLE_LEADING || role == ROLE_FOLLOWING) {
        tally->clock.election_ms += (now_us - tally->clock.look_us) / 1000u;
    }
}

static void tally_serving(struct tally *tally, uint64_t role, uint64_t now_us)
{
    tally->served[role]++;
    tally->clock.lead_us = now_us;
    tally->clock.away_ms[role] += (now_us - tally->clock.look_us) / 1000u;
    tally->clock.sync_ms[role] += (now_us - tally->clock.role_us) / 1000u;
}

/* A latency is left out if the transaction seems to come from the future. */
static bool is_timely(const struct zk_run *zk, uint32_t process, uint64_t zxid)
{
    const struct server *server = sim_self(zk->run->sim, process);
    const struct history_txn *txn =
        server != NULL ? history_find(&server->history, (int64_t)zxid) : NULL;

    return txn != NULL && txn->time_ms <= server->metrics.wall_ms;
}

static void tally_details(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct tally *tally = tally_of(zk, process);
    const uint64_t now_us = sim_step_mono_us(zk->run->sim, process);

    if (effect->id == TRACE_ROLE && effect->a < ROLES) {
        tally_role(tally, effect->a, now_us);
    } else if (effect->id == TRACE_SERVING && effect->a < ROLES) {
        tally_serving(tally, effect->a, now_us);
    } else if (effect->id == TRACE_ELECTED &&
               reason_of(effect->bytes) == REASON_ELECTED_BY_RECONFIG) {
        tally->clock.look_us = now_us;
    } else if (effect->id == TRACE_RETIRED) {
        tally->retirements[reason_of(effect->bytes)]++;
    } else if (effect->id == TRACE_DISCONNECTS) {
        tally->closes[reason_of(effect->bytes)]++;
    } else if (effect->id == TRACE_TURNED_AWAY && effect->a < AWAY_COUNT) {
        tally->turned_away[effect->a]++;
    } else if (effect->id == TRACE_WATCH_FIRED && effect->b <= EVENT_CHILDREN_CHANGED) {
        tally->events[effect->b]++;
        tally->event_bytes += EVENT_HEAD_BYTES + effect->bytes.len;
    } else if (effect->id == TRACE_CLIENTS_KEPT) {
        tally->kept += effect->a;
        tally->lost += effect->b;
    } else if (effect->id == TRACE_COMMIT) {
        tally->timely_commits += !zk->standalone && is_timely(zk, process, effect->a);
    } else if (effect->id == TRACE_APPLY && zk->servers[process].serving) {
        tally->applied_in[zk->servers[process].role]++;
        tally->timely_applies += tally->timely_applies == 0 && is_timely(zk, process, effect->a);
    }
    tally->snaps += effect->id == TRACE_SYNC_CHOICE && effect->b == SYNC_SNAP;
    tally->load_waits += effect->id == TRACE_WAITS && effect->b == WAIT_LOAD;
    tally->own_snapshots +=
        effect->id == TRACE_SNAPSHOT && effect->c == 0 && zk->servers[process].serving;
}

static void on_trace(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    if (zk_is_server(zk, process)) {
        tally_of(zk, process)->traces[effect->id]++;
        tally_details(zk, process, effect);
    }
}

/* The index of an operation in `asked` and `done`; 0, that of the total, if it has no counter. */
static uint32_t op_index(int32_t op)
{
    static const struct {
        int32_t op;
        enum metric_counter counter;
    } rows[] = {
#define SAME(name) {OP_##name, METRIC_OP_##name}
        SAME(PING),
        SAME(SET_DATA),
        SAME(GET_DATA),
        SAME(CREATE),
        SAME(DELETE),
        SAME(EXISTS),
        SAME(GET_CHILDREN),
        SAME(MULTI),
        SAME(SYNC),
        SAME(ADD_WATCH),
        SAME(CHECK),
        SAME(CHECK_WATCHES),
        SAME(CLOSE_SESSION),
        SAME(GET_ACL),
        SAME(GET_ALL_CHILDREN_NUMBER),
        SAME(GET_EPHEMERALS),
        SAME(MULTI_READ),
        SAME(RECONFIG),
        SAME(REMOVE_WATCHES),
        SAME(SET_ACL),
        SAME(SET_WATCHES),
        SAME(WHO_AM_I),
        SAME(CREATE_SESSION),
#undef SAME
        {OP_CREATE2, METRIC_OP_CREATE},
        {OP_CREATE_TTL, METRIC_OP_CREATE},
        {OP_CREATE_CONTAINER, METRIC_OP_CREATE},
        {OP_DELETE_CONTAINER, METRIC_OP_DELETE},
        {OP_GET_CHILDREN2, METRIC_OP_GET_CHILDREN},
        {OP_SET_WATCHES2, METRIC_OP_SET_WATCHES},
    };

    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        if (rows[i].op == op) {
            return (uint32_t)(rows[i].counter - METRIC_OP_TOTAL);
        }
    }
    return 0;
}

static void tally_request(struct tally *tally, const struct sim_event *event)
{
    tally->frames_in++;
    tally->bytes_in += event->bytes.len;
    if (zk_conns_is_connect(event)) {
        tally->connects++;
        tally->renewals += zk_conns_session(event->record) != 0;
        tally->asked[op_index(OP_CREATE_SESSION)] += zk_conns_session(event->record) == 0;
    } else if (event->bytes.len >= REQUEST_BYTES_MIN) {
        tally->asked[op_index((int32_t)peek_u32(event->bytes.at + 8))]++;
    }
}

static void tally_reply(struct tally *tally, const struct sim_event *event)
{
    struct span frame =
        span_make(event->bytes.at + FRAME_LENGTH_BYTES, event->bytes.len - FRAME_LENGTH_BYTES);
    const uint64_t len = frame.len;
    struct wire_reply_header header;

    if (strcmp(event->record->name, "CONNECTED") == 0) {
        tally->frames_out += event->record->field_count > 0;
        tally->verdicts += event->record->field_count > 0;
        tally->accepted += zk_conns_session(event->record) != 0;
    } else if (wire_reply_header_take(&frame, &header) == ERR_OK) {
        tally->frames_out++;
        tally->throttled += header.err == ZK_THROTTLEDOP;
        tally->auth_failed += header.err == ZK_AUTHFAILED;
        tally->done[op_index(OP_PING)] += header.xid == XID_PING && header.err == ZK_OK;
        if (header.xid != XID_EVENT && header.zxid > 0) { /* logins have no zxid, nor a count */
            tally->reply_bytes += len;
            tally->largest_reply = MAX(tally->largest_reply, len);
        }
    }
}

static void on_client_port(struct zk_run *zk, const struct sim_event *event)
{
    const uint32_t server = event->dialer ? event->peer : event->process;

    if (!zk_is_server(zk, server) || event->bytes.len < FRAME_LENGTH_BYTES) {
        return;
    }
    if (event->dialer) {
        tally_request(tally_of(zk, server), event);
    } else {
        tally_reply(tally_of(zk, server), event);
    }
}

static void on_peer_send(struct zk_run *zk, const struct sim_event *event)
{
    const char *name = event->record->name;

    if (event->dialer || event->port == ZK_PORT_ELECTION || !zk_is_server(zk, event->process)) {
        return;
    }
    if (name[0] == 'N' && strcmp(name, "NEWLEADER") == 0) {
        tally_of(zk, event->process)->new_leaders++;
    } else if (name[0] == 'R' && strcmp(name, "REVALIDATE") == 0) {
        tally_of(zk, event->process)->revalidations +=
            event->port == ZK_PORT_QUORUM && zk_conns_session(event->record) != WIRE_PROBE_SESSION;
    }
}

static void on_response(struct zk_run *zk, const struct zk_response *response)
{
    const struct zk_conn *conn = &zk->clients[response->op->client].conn;
    const uint32_t index = op_index(response->op->op);
    struct tally *tally;

    if (response->answer->code != ZK_OK || response->answer->zxid <= 0 || index == 0 ||
        response->op->op == OP_PING || !conn->greeted ||
        conn->server != zk->clients[response->op->client].server ||
        conn->greeted_us <= zk->servers[conn->server].started_us) {
        return;
    }
    tally = tally_of(zk, conn->server);
    tally->done[index]++;
    tally->writes += request_is_write(response->op->op);
    tally->reads += !request_is_write(response->op->op);
}

/* ---- laws ---- */

struct law {
    const char *name;
    uint64_t value, least, most;
};

struct figures {
    const struct zk_inspection *inspection;
    const struct metrics *metrics;
    const struct tally *seen;
    const uint64_t *counters;
};

static void judge(const struct zk_inspection *inspection, const struct law *laws, size_t count)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    for (const struct law *law = laws; law < laws + count; law++) {
        if (law->value < law->least || law->value > law->most) {
            zk_text_begin(inspection->zk, &text, buffer, inspection->process);
            text_format(&text, " reports %s as %" PRIu64 ", but it is at %s %" PRIu64, law->name,
                        law->value, law->value < law->least ? "least" : "most",
                        law->value < law->least ? law->least : law->most);
            zk_fail(inspection->zk, inspection->check, &text);
        }
    }
}

/* An upper bound that holds only if the simulator has seen every effect. */
static uint64_t if_complete(const struct figures *f, uint64_t most)
{
    return f->inspection->is_complete ? most : ANY;
}

#define METRIC_TEXT(name, text) [METRIC_##name] = (text),
static const char *const counter_names[] = {METRIC_COUNTER_MAP(METRIC_TEXT, METRIC_LEFT_OUT)};
#define METRIC_SAMPLES(name, text) [METRIC_##name] = "cnt_" text,
static const char *const summary_names[] = {METRIC_SUMMARY_MAP(METRIC_SAMPLES, METRIC_LEFT_OUT)};
static const char *const spread_names[] = {
    METRIC_SPREAD_MAP(METRIC_SAMPLES, METRIC_LEFT_OUT, METRIC_SHARED)};
#define METRIC_SUM(name, text) [METRIC_##name] = "sum_" text,
static const char *const sum_names[] = {METRIC_SUMMARY_MAP(METRIC_SUM, METRIC_LEFT_OUT)};

/* The values of metrics, the first halves of laws, and their second halves. */
#define COUNT_OF(name)   f->counters[METRIC_##name]
#define SAMPLES_OF(name) f->metrics->summaries[METRIC_##name].summary.count
#define SUM_OF(name)     f->metrics->summaries[METRIC_##name].summary.sum
#define SPREAD_OF(name)  f->metrics->spreads[METRIC_##name].summary.count
#define TRACED(name)     f->seen->traces[TRACE_##name]
#define COUNT(name)      counter_names[METRIC_##name], COUNT_OF(name)
#define SAMPLES(name)    summary_names[METRIC_##name], SAMPLES_OF(name)
#define SUM(name)        sum_names[METRIC_##name], SUM_OF(name)
#define SPREAD(name)     spread_names[METRIC_##name], SPREAD_OF(name)
#define EQUALS(value)    (value), (value)
#define SEEN(value)      (value), if_complete(f, value)

static void judge_roles(const struct figures *f)
{
    const struct tally *seen = f->seen;
    const struct tally_clock *clock = &seen->clock;
    const uint64_t *served = seen->served;
    const struct law laws[] = {
        {COUNT(LOOKINGS), SEEN(seen->roles[ROLE_LOOKING])},
        {"the number of roles that ended without a reason", seen->retirements[REASON_NONE], 0, 0},
        {COUNT(VOTERS_LEFT), SEEN(seen->retirements[REASON_VOTER_LEFT])},
        {SAMPLES(ELECTION_MS), SEEN(seen->roles[ROLE_LEADING] + seen->roles[ROLE_FOLLOWING])},
        {SUM(ELECTION_MS), SEEN(clock->election_ms)},
        {SAMPLES(UNAVAILABLE_MS), SEEN(TRACED(SERVING) - served[ROLE_STANDALONE])},
        {SUM(UNAVAILABLE_MS), SEEN(clock->away_ms[ROLE_LEADING] + clock->away_ms[ROLE_FOLLOWING] +
                                   clock->away_ms[ROLE_OBSERVING])},
        {SAMPLES(LEADER_UNAVAILABLE_MS), SEEN(served[ROLE_LEADING])},
        {SUM(LEADER_UNAVAILABLE_MS), SEEN(clock->away_ms[ROLE_LEADING])},
        {SAMPLES(FOLLOWER_SYNC_MS), SEEN(served[ROLE_FOLLOWING])},
        {SUM(FOLLOWER_SYNC_MS), SEEN(clock->sync_ms[ROLE_FOLLOWING])},
        {SAMPLES(OBSERVER_SYNC_MS), SEEN(served[ROLE_OBSERVING])},
        {SUM(OBSERVER_SYNC_MS), SEEN(clock->sync_ms[ROLE_OBSERVING])},
        {COUNT(SNAPS), SEEN(seen->snaps)},
        {SAMPLES(SNAPS_INFLIGHT), EQUALS(COUNT_OF(SNAPS))},
        {COUNT(DIFFS), seen->new_leaders - MIN(seen->new_leaders, seen->snaps),
         if_complete(f, TRACED(SYNC_CHOICE) - seen->snaps)},
        {SUM(SNAPS_INFLIGHT), COUNT_OF(SNAPS), ANY},
        {SUM(DIFFS_INFLIGHT), COUNT_OF(DIFFS), ANY},
        {SAMPLES(DIFFS_INFLIGHT), EQUALS(COUNT_OF(DIFFS))},
        {COUNT(REVALIDATIONS), seen->revalidations, ANY},
        {COUNT(SESSIONS_EXPIRED), SEEN(TRACED(SESSION_EXPIRED))},
    };

    judge(f->inspection, laws, ARRAY_COUNT(laws));
}

static void judge_transactions(const struct figures *f)
{
    const struct server *server = f->inspection->server;
    const uint64_t *applied = f->seen->applied_in;
    const uint64_t learned = applied[ROLE_FOLLOWING] + applied[ROLE_OBSERVING];
    const uint64_t in_ensemble = !server->config.standalone;
    const uint64_t pending = server->prep != NULL ? prep_pending(server->prep) : 0;
    const uint64_t known_changes = COUNT_OF(CHANGES_REMOVED) + pending;
    const bool has_dropped_changes = TRACED(SERVING) > (server->prep != NULL);
    const struct law laws[] = {
        {COUNT(REQUESTS_PREPARED), SEEN(TRACED(PROPOSE))},
        {COUNT(CHANGES_QUEUED), known_changes,
         has_dropped_changes ? ANY : if_complete(f, known_changes)},
        {COUNT(PROPOSALS), SEEN(in_ensemble * TRACED(PROPOSE))},
        {COUNT(COMMITS), SEEN(in_ensemble * TRACED(COMMIT))},
        {SPREAD(QUORUM_ACK_MS), f->seen->timely_commits, COUNT_OF(COMMITS)},
        {COUNT(TXNS_APPLIED),
         applied[ROLE_LEADING] + applied[ROLE_FOLLOWING] + applied[ROLE_OBSERVING],
         if_complete(f, in_ensemble * TRACED(APPLY))},
        {SPREAD(PROPAGATION_MS), f->seen->timely_applies, if_complete(f, TRACED(APPLY))},
        {COUNT(PROPOSALS_RECEIVED), applied[ROLE_FOLLOWING],
         f->seen->roles[ROLE_FOLLOWING] > 0 ? ANY : if_complete(f, 0)},
        {SPREAD(PROPOSAL_MS), 0, COUNT_OF(PROPOSALS_RECEIVED)},
        /* As in Apache, the commit of a reconfiguration does not count. */
        {COUNT(COMMITS_RECEIVED), learned - MIN(learned, TRACED(CONFIG)), ANY},
        {SPREAD(COMMIT_PROPAGATION_MS), 0, COUNT_OF(COMMITS_RECEIVED)},
        {COUNT(DIGEST_MISMATCHES),
         EQUALS(server->digest_check.count + store_digest_mismatches(server->store))},
    };

    judge(f->inspection, laws, ARRAY_COUNT(laws));
}

static void judge_disk(const struct figures *f)
{
    const struct law laws[] = {
        {COUNT(LOG_APPENDS), MAX(SUM_OF(LOG_BATCH), TRACED(PROPOSE)), ANY},
        {SAMPLES(LOG_BATCH), TRACED(LOGGED), SUM_OF(LOG_BATCH)},
        {SAMPLES(LOG_QUEUE), EQUALS(SAMPLES_OF(LOG_BATCH))},
        {SAMPLES(FSYNC_MS), SEEN(TRACED(LOGGED))},
        {SPREAD(LOG_FLUSH_MS), EQUALS(SAMPLES_OF(FSYNC_MS))},
        {"the number of slow fsyncs", f->metrics->slow_syncs, SEEN(TRACED(SLOW_SYNC))},
        {COUNT(DISK_ERRORS), f->seen->retirements[REASON_STORAGE_FAILED],
         if_complete(f, TRACED(DISK_ERROR))},
        {SAMPLES(SNAPSHOT_MS), f->seen->own_snapshots, if_complete(f, TRACED(SNAPSHOT))},
        {SAMPLES(LOAD_MS), SEEN(TRACED(RECOVERED))},
        {SAMPLES(STARTUP_SNAP_MS), SAMPLES_OF(STARTUP_TXNS), ANY},
        {SAMPLES(STARTUP_TXNS), SAMPLES_OF(STARTUP_TXNS_MS), SUM_OF(STARTUP_TXNS)},
        {SAMPLES(STARTUP_TXNS_MS), SAMPLES_OF(STARTUP_TXNS), ANY},
    };

    judge(f->inspection, laws, ARRAY_COUNT(laws));
}

static void judge_connections(const struct figures *f)
{
    const struct tally *seen = f->seen;
    const struct connections *connections = f->inspection->server->connections;
    const uint64_t came = connections->table.serial + COUNT_OF(AWAY_FULL);
    const uint64_t closed = TRACED(DISCONNECTS) - seen->closes[REASON_CLIENT_CLOSED];
    const uint64_t dropped = came - connections->table.count - closed;
    const uint64_t moved = seen->closes[REASON_SESSION_MOVED]; /* a failover has its own count */
    const uint64_t created = COUNT_OF(OP_CREATE_SESSION);
    const struct law laws[] = {
        {COUNT(CONNS_DROPPED), f->inspection->is_complete ? dropped : 0, if_complete(f, dropped)},
        {COUNT(CONNS_REJECTED), EQUALS(COUNT_OF(TURNED_AWAY) + COUNT_OF(AWAY_FULL))},
        {COUNT(CONNS_EXPIRED), SEEN(seen->closes[REASON_CLIENT_IDLE])},
        {COUNT(CONNS_NOT_SERVING), EQUALS(COUNT_OF(AWAY_NOT_SERVING) + COUNT_OF(AWAY_LEADER))},
        {COUNT(CONNECT_REQUESTS), seen->verdicts, seen->connects},
        {COUNT(CONNS_RENEWED), seen->accepted - MIN(seen->accepted, created), seen->renewals},
        {COUNT(CLIENTS_KEPT), SEEN(seen->kept)},
        {COUNT(CLIENTS_LOST), SEEN(seen->lost)},
        {COUNT(SASL_LOGINS), SEEN(TRACED(LOGGED_IN))},
        {"auth_failed_count", f->metrics->auth_failed,
         MAX(seen->auth_failed, COUNT_OF(AWAY_SCHEME)),
         COUNT_OF(AWAY_SCHEME) + COUNT_OF(AWAY_LOGIN)},
        {COUNT(ENSEMBLE_REFUSED), SEEN(TRACED(WRONG_ENSEMBLE))},
        {COUNT(LARGE_REFUSED), SEEN(seen->closes[REASON_REQUEST_TOO_LARGE])},
        {COUNT(AWAY_LARGE), EQUALS(connections->flow.large_refused)},
        {COUNT(AWAY_MOVED), TRACED(RETIRED) == 0 ? moved : 0, if_complete(f, moved)},
        {COUNT(AWAY_MALFORMED), seen->closes[REASON_CLIENT_MALFORMED], ANY},
        {COUNT(AWAY_SESSION), seen->verdicts - seen->accepted, ANY},
    };

    judge(f->inspection, laws, ARRAY_COUNT(laws));
    for (uint32_t why = 0; why < AWAY_COUNT; why++) { /* their trace events are rate-limited */
        const uint32_t counter = METRIC_TURNED_AWAY + why;
        const uint64_t traced = seen->turned_away[why];

        judge(f->inspection,
              &(struct law){
                  counter_names[counter], f->counters[counter], traced,
                  traced > 0 || TRACED(TURNED_AWAY) >= AWAY_TRACES_MAX ? ANY : if_complete(f, 0)},
              1);
    }
}

static void judge_requests(const struct figures *f)
{
    const struct metrics *metrics = f->metrics;
    const struct tally *seen = f->seen;
    const struct connections *connections = f->inspection->server->connections;
    const uint64_t frames = SPREAD_OF(THROTTLE_MS);
    const uint64_t words = connections->table.serial; /* at most */
    const struct law laws[] = {
        {SPREAD(THROTTLE_MS), metrics->latency.count, seen->frames_in},
        {"packets_received", metrics->received, frames, frames + words},
        {"packets_received", metrics->received, EQUALS(connections->stats.received)},
        {COUNT(BYTES_RECEIVED), metrics->latency.count * REQUEST_BYTES_MIN,
         seen->bytes_in + words * FRAME_LENGTH_BYTES},
        {"packets_sent", metrics->sent, seen->frames_out,
         metrics->received + SUM_OF(WATCHES_CREATED) + SUM_OF(WATCHES_DELETED) +
             SUM_OF(WATCHES_CHANGED) + SUM_OF(WATCHES_CHILDREN) +
             (seen->asked[op_index(OP_SET_WATCHES)] > 0 ? UINT32_MAX : 0)},
        {"packets_sent", metrics->sent, EQUALS(connections->stats.sent)},
        {"the number of latencies", metrics->latency.count,
         EQUALS(SPREAD_OF(READ_MS) + SPREAD_OF(UPDATE_MS))},
        {SPREAD(READ_MS), seen->reads, ANY},
        {SPREAD(UPDATE_MS), seen->writes + COUNT_OF(OP_CREATE_SESSION), ANY},
        {SAMPLES(SESSION_QUEUE), seen->writes, ANY},
        {COUNT(RESPONSE_BYTES), seen->reply_bytes, ANY},
        {"max_client_response_size", (uint64_t)MAX(metrics->responses.max, 0), seen->largest_reply,
         ANY},
        {COUNT(THROTTLED_OPS), seen->throttled, connections->flow.throttled_ops},
        {COUNT(THROTTLE_WAITS), SEEN(seen->load_waits)},
        {COUNT(WATCH_BYTES), SEEN(seen->event_bytes)},
        /* As in Apache, these include the watchers from which an ACL hides the event. */
        {SUM(WATCHES_CREATED), seen->events[EVENT_CREATED], ANY},
        {SUM(WATCHES_DELETED), seen->events[EVENT_DELETED], ANY},
        {SUM(WATCHES_CHANGED), seen->events[EVENT_DATA_CHANGED], ANY},
        {SUM(WATCHES_CHILDREN), seen->events[EVENT_CHILDREN_CHANGED], ANY},
    };

    judge(f->inspection, laws, ARRAY_COUNT(laws));
}

static void judge_operations(const struct figures *f)
{
    uint64_t total = 0;

    for (uint32_t i = 1; i < OP_COUNTERS; i++) {
        const uint32_t counter = METRIC_OP_TOTAL + i;

        judge(f->inspection,
              &(struct law){counter_names[counter], f->counters[counter], f->seen->done[i],
                            f->seen->asked[i]},
              1);
        total += f->counters[counter];
    }
    judge(f->inspection, &(struct law){COUNT(OP_TOTAL), EQUALS(total)}, 1);
}

/* The check `structures` verifies the totals with which these are compared. */
static void judge_gauges(const struct figures *f)
{
    const struct server *server = f->inspection->server;
    const struct connections *connections = server->connections;
    const struct tally_clock *clock = &f->seen->clock;
    const uint64_t learners = server->role == ROLE_LEADING ? server->leader.peer_count : 0;
    const uint64_t uptime_ms = (f->metrics->now_us - clock->role_us) / 1000u;
    const uint64_t lead_ms =
        server->role == ROLE_LEADING ? (f->metrics->now_us - clock->lead_us) / 1000u : 0;
    uint64_t followers = 0;
    uint64_t prompt = 0;
    struct watch_counts watches;
    struct admin_walk walk;
    struct admin admin;

    for (const struct zab_peer *peer = NULL;
         learners > 0 && (peer = zab_leader_next_learner(&server->leader, peer)) != NULL;) {
        followers += !peer->observer;
        prompt += !peer->observer && peer->phase == ZAB_PEER_ACTIVE &&
                  zab_lag_of(&server->leader, peer, f->metrics->now_us).us == 0;
    }
    server_get_admin((void *)(uintptr_t)server, &admin);
    admin_walk_begin(&admin, ADMIN_METRICS, &walk);
    watch_count(connections->watches, &watches);
#define GAUGE(name) #name, (uint64_t)walk.gauges.name
    const struct law laws[] = {
        {GAUGE(znode_count), EQUALS(tree_node_count(server->tree) + ADMIN_ROOTS)},
        {GAUGE(approximate_data_size), EQUALS(tree_data_bytes(server->tree) + ADMIN_ROOTS)},
        {GAUGE(tree_bytes), EQUALS((uint64_t)tree_get_size(server->tree).total)},
        {GAUGE(ephemerals_count), EQUALS(tree_ephemeral_count(server->tree))},
        {GAUGE(global_sessions), EQUALS(tree_session_count(server->tree))},
        {GAUGE(local_sessions), EQUALS(server->locals.count)},
        {GAUGE(num_alive_connections), EQUALS(connections->table.count)},
        {GAUGE(outstanding_requests), EQUALS(connections->queues.outstanding)},
        {GAUGE(watch_count), EQUALS(watches.watches)},
        {GAUGE(learners), EQUALS(learners)},
        {GAUGE(synced_followers), prompt, followers},
        {GAUGE(uptime), EQUALS(uptime_ms)},
        {GAUGE(leader_uptime), EQUALS(lead_ms)},
    };
#undef GAUGE

    judge(f->inspection, laws, ARRAY_COUNT(laws));
}

/* The facts follow only the records of honest clients on the usual port. */
static bool shows_all_clients(const struct zk_inspection *inspection)
{
    const struct server *server = inspection->server;
    struct span host;
    struct span digits;
    uint64_t port;

    return !server->client_moved && server->secure_address.len == 0 &&
           guest_set_count(&inspection->zk->run->liars) == 0 &&
           !inspection->zk->programs.has_client &&
           text_split_address(bytes_span(&server->client_address), &host, &digits) &&
           text_parse_u64(digits, &port) == ERR_OK && port == ZK_PORT_CLIENT;
}

void zk_metrics_inspect(const struct zk_inspection *inspection)
{
    const struct metrics *metrics = &inspection->server->metrics;
    const struct figures figures = {.inspection = inspection,
                                    .metrics = metrics,
                                    .seen = tally_of(inspection->zk, inspection->process),
                                    .counters = metrics->counters};
    const bool was_reset = metrics->resets > 1;

    zk_meets(inspection->zk, inspection->check, !was_reset);
    if (inspection->is_complete && server_is_serving(inspection->server)) {
        judge_gauges(&figures);
    }
    if (!was_reset) {
        judge_roles(&figures);
        judge_transactions(&figures);
        judge_disk(&figures);
    }
    if (!was_reset && shows_all_clients(inspection)) {
        judge_connections(&figures);
        judge_requests(&figures);
        judge_operations(&figures);
    }
}

const struct zk_family zk_metrics_family = {
    .checks = ZK_CHECK_BIT(METRICS),
    .server_bytes = sizeof(struct tally),
    .on_response = {[ZK_RESPONSE_ARRIVED] = on_response},
    .on_trace = {[ZK_ANY_TRACE] = on_trace},
    .on_peer_send = on_peer_send,
    .on_client_port = on_client_port,
    .on_start = on_start,
};
