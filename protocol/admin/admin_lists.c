/* admin_lists.c - commands of the AdminServer that list connections, sessions, learners, watches or
 * digests.
 *
 * Source: Apache Commands, ServerCnxn.getConnectionInfo, LeaderSessionTracker.getSessionExpiryMap,
 * LearnerHandler.getLearnerHandlerInfo, WatchesReport, ZxidDigest. */
#include "protocol/admin/admin_commands.h"

#include "protocol/admin/admin_print.h"

#define DIGEST_VERSION 2 /* of Apache's tree digest */

/* ---- connections ---- */

static void put_address(struct json *json, const struct connections_view *view)
{
    const bool brackets = view->host.len > 0 && memchr(view->host.at, ':', view->host.len) != NULL;

    /* A host is an address as text: digits, colons, a zone at most. */
    json_key(json, "remote_socket_address");
    admin_put(json->out, brackets ? "\"[" : "\"");
    admin_put_span(json->out, view->host);
    admin_put(json->out, brackets ? "]:" : ":");
    admin_put_i64(json->out, view->port);
    admin_put(json->out, "\"");
}

static void put_session_figures(struct json *json, const struct connections_view *view)
{
    const struct metric_summary *latency = &view->latency;

    json_put_i64(json, "session_id", view->session);
    json_put_text(json, "last_operation", span_text(admin_op_code(view->last_op)));
    json_put_i64(json, "established", view->opened_ms);
    json_put_i64(json, "session_timeout", view->timeout_ms);
    json_put_i64(json, "last_cxid", view->last_cxid);
    json_put_i64(json, "last_zxid", view->last_zxid);
    json_put_i64(json, "last_response_time", (int64_t)(view->last_us / 1000u));
    json_put_i64(json, "last_latency", (int64_t)view->last_ms);
    json_put_i64(json, "min_latency", (int64_t)latency->min);
    json_put_i64(json, "avg_latency",
                 latency->count == 0 ? 0 : (int64_t)(latency->sum / latency->count));
    json_put_i64(json, "max_latency", (int64_t)latency->max);
}

/* Returns true at the end of the list. */
static bool put_list(const struct admin *admin, bool secure, bool brief, struct json *json)
{
    const struct connection *connection;

    if (!admin->report->walking) {
        json_key(json, secure ? "secure_connections" : "connections");
        json_list_begin(json);
    }
    while ((connection = admin_next_connection(admin)) != NULL) {
        struct connections_view view;

        connections_get_view(admin->connections, connection, &view);
        if (view.secure != secure) {
            continue;
        }
        json_item(json);
        json_map_begin(json);
        put_address(json, &view);
        json_put_i64(json, "interest_ops", (view.reads ? 1 : 0) | (view.paused ? 4 : 0));
        json_put_i64(json, "outstanding_requests", (int64_t)view.outstanding);
        json_put_i64(json, "packets_received", (int64_t)view.received);
        json_put_i64(json, "packets_sent", (int64_t)view.sent);
        if (!brief) {
            put_session_figures(json, &view);
        }
        json_map_end(json);
    }
    return !admin->report->more;
}

static void put_connections(const struct admin *admin, bool brief, struct json *json)
{
    for (uint32_t *stage = &admin->report->stage;
         *stage < 2 && put_list(admin, *stage == 1, brief, json); ++*stage) {
        json_list_end(json);
    }
}

void admin_json_connections(const struct admin_request *ask, struct json *json)
{
    put_connections(ask->admin, false, json);
}

void admin_json_stats(const struct admin_request *ask, struct json *json)
{
    if (!ask->admin->report->begun) {
        admin_json_server_stats(ask, json);
    }
    put_connections(ask->admin, true, json);
}

/* ---- sessions and ephemerals ---- */

/* The earlier of the next due times of two trackers, either of which may be NULL; false at the end
 * of both. */
static bool next_due(const struct session_tracker *const trackers[2], uint64_t from_us,
                     uint64_t *due_us)
{
    bool found = false;

    for (size_t i = 0; i < 2; i++) {
        uint64_t one_us;

        if (trackers[i] != NULL && session_tracker_bucket_seek(trackers[i], from_us, &one_us) &&
            (!found || one_us < *due_us)) {
            *due_us = one_us;
            found = true;
        }
    }
    return found;
}

/* A learner does not know when sessions expire, so it lists none, as in Apache. */
static void put_expiries(const struct admin *admin, struct json *json)
{
    const struct session_tracker *const trackers[2] = {
        admin->tracker != NULL || admin->read_only ? admin->locals : NULL, admin->tracker};
    uint64_t due_us;

    json_key(json, "expiry_time_to_session_ids");
    json_map_begin(json);
    for (uint64_t from_us = 0; next_due(trackers, from_us, &due_us); from_us = due_us + 1) {
        json_key_i64(json, (int64_t)(due_us / 1000u));
        json_list_begin(json);
        for (size_t i = 0; i < 2; i++) {
            const struct session *session = NULL;

            while (trackers[i] != NULL &&
                   (session = session_tracker_next_due(trackers[i], due_us, session)) != NULL) {
                json_item(json);
                json_i64(json, session_id(session));
            }
        }
        json_list_end(json);
    }
    json_map_end(json);
}

static void put_groups(const struct admin *admin, const char *key,
                       bool (*put)(const struct admin *, struct bytes *, struct json *),
                       struct json *json)
{
    if (!admin->report->begun) {
        json_key(json, key);
        json_map_begin(json);
    }
    if (put(admin, json->out, json)) {
        json_map_end(json);
    }
}

void admin_json_dump(const struct admin_request *ask, struct json *json)
{
    if (!ask->admin->report->begun) {
        put_expiries(ask->admin, json);
    }
    put_groups(ask->admin, "session_id_to_ephemeral_paths", admin_put_ephemerals, json);
}

/* ---- learners ---- */

struct zab_leader *admin_serves_observers(const struct admin *admin)
{
    return admin->leader != NULL ? admin->leader : admin->master;
}

void admin_json_observers(const struct admin_request *ask, struct json *json)
{
    const struct zab_leader *leader = admin_serves_observers(ask->admin);
    const struct zab_peer *peer = NULL;

    json_put_i64(json, "synced_observers", leader != NULL ? zab_leader_synced(leader, true) : 0);
    json_key(json, "observers");
    json_list_begin(json);
    while (leader != NULL && (peer = zab_leader_next_observer(leader, peer)) != NULL) {
        struct zab_peer_view view;

        zab_leader_view_peer(leader, peer, &view);
        json_item(json);
        json_map_begin(json);
        json_put_text(json, "remote_socket_address", view.address);
        json_put_i64(json, "sid", view.sid);
        json_put_i64(json, "established", view.opened_ms);
        json_put_i64(json, "queued_packets", 0);
        json_put_i64(json, "queued_packets_size", 0);
        json_put_i64(json, "packets_received", (int64_t)view.received);
        json_put_i64(json, "packets_sent", (int64_t)view.sent);
        json_put_i64(json, "requests", (int64_t)view.requests);
        json_put_i64(json, "last_zxid", view.last_zxid);
        json_map_end(json);
    }
    json_list_end(json);
}

/* ---- watches of the data table ---- */

void admin_json_watch_summary(const struct admin_request *ask, struct json *json)
{
    struct watch_counts counts;

    watch_count(connections_watches(ask->admin->connections), &counts);
    json_put_i64(json, "num_connections", (int64_t)counts.data_conns);
    json_put_i64(json, "num_paths", (int64_t)counts.data_paths);
    json_put_i64(json, "num_total_watches", (int64_t)counts.data_watches);
}

void admin_json_watches(const struct admin_request *ask, struct json *json)
{
    put_groups(ask->admin, "session_id_to_watched_paths", admin_put_watches_by_conn, json);
}

void admin_json_watches_by_path(const struct admin_request *ask, struct json *json)
{
    put_groups(ask->admin, "path_to_session_ids", admin_put_watches_by_path, json);
}

/* ---- digests ---- */

void admin_json_digests(const struct admin_request *ask, struct json *json)
{
    const struct admin_digest *kept;

    json_key(json, "digests");
    json_list_begin(json);
    for (uint64_t i = 0; (kept = ring_at(ask->admin->digests, i)) != NULL; i++) {
        json_item(json);
        json_map_begin(json);
        json_put_i64(json, "zxid", kept->zxid);
        json_put_i64(json, "digest", (int64_t)kept->digest);
        json_put_i64(json, "digest_version", DIGEST_VERSION);
        json_map_end(json);
    }
    json_list_end(json);
}
