/* admin_dump.c - answers that list connections, sessions or digests.
 *
 * Source: Apache ServerCnxn.dumpConnectionInfo, ExpiryQueue.dump, SessionTrackerImpl,
 * LearnerSessionTracker. */
#include "protocol/admin/admin_print.h"

/* ---- connections ---- */

/* Apache's short names of ops. */
const char *admin_op_code(int32_t op)
{
    static const struct {
        int32_t op;
        const char *code;
    } codes[] = {{OP_PING, "PING"},
                 {OP_CREATE_SESSION, "SESS"},
                 {OP_MULTI, "MULT"},
                 {OP_MULTI_READ, "MLTR"},
                 {OP_CREATE, "CREA"},
                 {OP_CREATE2, "CREA"},
                 {OP_CREATE_CONTAINER, "CREA"},
                 {OP_CREATE_TTL, "CREA"},
                 {OP_DELETE, "DELE"},
                 {OP_DELETE_CONTAINER, "DELE"},
                 {OP_SET_DATA, "SETD"},
                 {OP_RECONFIG, "RECO"},
                 {OP_SET_ACL, "SETA"},
                 {OP_CLOSE_SESSION, "CLOS"},
                 {OP_SYNC, "SYNC"},
                 {OP_CHECK, "CHEC"},
                 {OP_EXISTS, "EXIS"},
                 {OP_GET_DATA, "GETD"},
                 {OP_SET_WATCHES, "SETW"},
                 {OP_SET_WATCHES2, "STW2"},
                 {OP_ADD_WATCH, "ADDW"},
                 {OP_GET_ACL, "GETA"},
                 {OP_GET_CHILDREN, "GETC"},
                 {OP_GET_CHILDREN2, "GETC"},
                 {OP_GET_ALL_CHILDREN_NUMBER, "GETACN"},
                 {OP_CHECK_WATCHES, "CHKW"},
                 {OP_REMOVE_WATCHES, "REMW"},
                 {OP_WHO_AM_I, "HOMI"},
                 {OP_GET_EPHEMERALS, "GETE"}};

    for (size_t i = 0; i < sizeof(codes) / sizeof(codes[0]); i++) {
        if (codes[i].op == op) {
            return codes[i].code;
        }
    }
    return "NA";
}

static void put_address(const struct connections_view *view, struct bytes *out)
{
    admin_put(out, "/");
    admin_put_span(out, view->host);
    admin_put(out, ":");
    admin_put_i64(out, view->port);
}

static void put_figure(struct bytes *out, const char *name, uint64_t value)
{
    admin_put(out, name);
    admin_put_i64(out, (int64_t)value);
}

static void put_session_figures(const struct connections_view *view, struct bytes *out)
{
    const struct metric_summary *latency = &view->latency;

    admin_put(out, ",sid=");
    admin_put_hex(out, view->session);
    admin_put(out, ",lop=");
    admin_put(out, admin_op_code(view->last_op));
    admin_put(out, ",est=");
    admin_put_i64(out, view->opened_ms);
    put_figure(out, ",to=", view->timeout_ms);
    if (view->last_cxid >= 0) {
        admin_put(out, ",lcxid=");
        admin_put_hex(out, view->last_cxid);
    }
    admin_put(out, ",lzxid=");
    admin_put_hex(out, view->last_zxid);
    put_figure(out, ",lresp=", view->last_us / 1000u);
    put_figure(out, ",llat=", view->last_ms);
    put_figure(out, ",minlat=", latency->min);
    put_figure(out, ",avglat=", latency->count == 0 ? 0 : latency->sum / latency->count);
    put_figure(out, ",maxlat=", latency->max);
}

bool admin_put_conns(const struct admin *admin, bool brief, struct bytes *out)
{
    const struct connection *connection;

    while ((connection = admin_next_connection(admin)) != NULL) {
        struct connections_view view;

        connections_get_view(admin->connections, connection, &view);
        admin_put(out, " ");
        put_address(&view, out);
        admin_put(out, "[");
        admin_put_i64(out, (view.reads ? 1 : 0) | (view.paused ? 4 : 0)); /* of a Java selector */
        put_figure(out, "](queued=", view.outstanding);
        put_figure(out, ",recved=", view.received);
        put_figure(out, ",sent=", view.sent);
        if (!brief && view.session != 0) {
            put_session_figures(&view, out);
        }
        admin_put(out, ")\n");
    }
    return !admin->report->more;
}

/* ---- expiry times ---- */

/* Convert a deadline to wall clock time. */
static void put_due(const struct admin *admin, uint64_t count, uint64_t due_us, struct bytes *out)
{
    int64_t away_ms = (int64_t)(due_us / 1000u) - (int64_t)(admin->metrics->now_us / 1000u);

    admin_put_i64(out, (int64_t)count);
    admin_put(out, " expire at ");
    admin_put_date(out, admin->metrics->wall_ms + away_ms);
    admin_put(out, ":\n");
}

static void put_sets(uint64_t buckets, uint64_t members, struct bytes *out)
{
    put_figure(out, "Sets (", buckets);
    put_figure(out, ")/(", members);
    admin_put(out, "):\n");
}

static uint64_t count_due(const struct session_tracker *tracker, uint64_t due_us)
{
    uint64_t count = 0;

    for (const struct session *session = session_tracker_next_due(tracker, due_us, NULL);
         session != NULL; session = session_tracker_next_due(tracker, due_us, session)) {
        count++;
    }
    return count;
}

static void put_tracker(const struct admin *admin, const struct session_tracker *tracker,
                        struct bytes *out)
{
    uint64_t buckets = 0;
    uint64_t sessions = 0;
    uint64_t due_us;

    for (uint64_t at = 0; session_tracker_bucket_seek(tracker, at, &due_us); at = due_us + 1) {
        buckets++;
        sessions += count_due(tracker, due_us);
    }
    admin_put(out, "Session ");
    put_sets(buckets, sessions, out);
    for (uint64_t at = 0; session_tracker_bucket_seek(tracker, at, &due_us); at = due_us + 1) {
        const struct session *session = NULL;

        put_due(admin, count_due(tracker, due_us), due_us, out);
        while ((session = session_tracker_next_due(tracker, due_us, session)) != NULL) {
            admin_put(out, "\t");
            admin_put_hex(out, session_id(session));
            admin_put(out, "\n");
        }
    }
}

/* A learner knows which sessions exist, but not when they expire. */
static void put_global_sessions(const struct admin *admin, struct bytes *out)
{
    struct tree_sessions walk = {0};
    int64_t session;
    int32_t timeout_ms;

    put_figure(out, "Global Sessions(", tree_session_count(admin->tree));
    admin_put(out, "):\n");
    while (tree_next_session(admin->tree, &walk, &session, &timeout_ms)) {
        admin_put_hex(out, session);
        admin_put(out, "\t");
        admin_put_i64(out, timeout_ms);
        admin_put(out, "ms\n");
    }
}

static void put_sessions(const struct admin *admin, struct bytes *out)
{
    admin_put(out, "SessionTracker dump:\n");
    if (admin->locals != NULL && !admin->read_only) {
        admin_put(out, "Local ");
        put_tracker(admin, admin->locals, out);
        admin_put(out, admin->tracker != NULL ? "Global " : "");
    }
    if (admin->tracker != NULL) {
        put_tracker(admin, admin->tracker, out);
    } else if (admin->read_only) {
        put_tracker(admin, admin->locals, out);
    } else {
        put_global_sessions(admin, out);
    }
}

static void put_owner_count(const struct admin *admin, struct bytes *out)
{
    struct tree_sessions walk = {0};
    uint64_t owners = 0;
    int64_t session;

    while (tree_next_owner(admin->tree, &walk, &session)) {
        owners++;
    }
    admin_put(out, "ephemeral nodes dump:\n");
    put_figure(out, "Sessions with Ephemerals (", owners);
    admin_put(out, "):\n");
}

/* The earliest time after `after_us` at which a connection is due, and how many are. False at the
 * end. There are few such times: multiples of 10 s (connections.c). */
static bool conns_due_after(const struct admin *admin, uint64_t after_us, uint64_t *due_us,
                            uint64_t *count)
{
    const struct connection *connection = NULL;

    *count = 0;
    while ((connection = connections_next(admin->connections, connection)) != NULL) {
        struct connections_view view;

        connections_get_view(admin->connections, connection, &view);
        if (view.due_us <= after_us) {
            continue;
        }
        if (*count == 0 || view.due_us < *due_us) {
            *due_us = view.due_us;
            *count = 0;
        }
        *count += view.due_us == *due_us;
    }
    return *count > 0;
}

static void put_conn_sessions(const struct admin *admin, uint64_t due_us, struct bytes *out)
{
    const struct connection *connection = NULL;

    while ((connection = connections_next(admin->connections, connection)) != NULL) {
        struct connections_view view;

        connections_get_view(admin->connections, connection, &view);
        if (view.due_us == due_us) {
            admin_put(out, "\tip: ");
            put_address(&view, out);
            admin_put(out, " sessionId: ");
            admin_put_hex(out, view.session);
            admin_put(out, "\n");
        }
    }
}

static void put_conn_times(const struct admin *admin, struct bytes *out)
{
    uint64_t buckets = 0;
    uint64_t conns = 0;
    uint64_t due_us = 0;
    uint64_t count;

    while (conns_due_after(admin, due_us, &due_us, &count)) {
        buckets++;
        conns += count;
    }
    admin_put(out, "Connections dump:\nConnections ");
    put_sets(buckets, conns, out);
    due_us = 0;
    while (conns_due_after(admin, due_us, &due_us, &count)) {
        put_due(admin, count, due_us, out);
        put_conn_sessions(admin, due_us, out);
    }
}

void admin_put_dump(const struct admin *admin, struct bytes *out)
{
    if (!admin->report->begun) {
        put_sessions(admin, out);
        put_owner_count(admin, out);
    }
    if (admin_put_ephemerals(admin, out, NULL)) {
        put_conn_times(admin, out);
    }
}

/* ---- digests ---- */

void admin_put_digests(const struct admin *admin, struct bytes *out)
{
    const struct admin_digest *kept;

    for (uint64_t i = 0; (kept = ring_at(admin->digests, i)) != NULL; i++) {
        char buffer[24];
        struct text text;

        text_init(&text, buffer, sizeof(buffer));
        text_hex(&text, (uint64_t)kept->zxid);
        admin_put_span(out, span_make(buffer, text.len));
        admin_put(out, ": ");
        admin_put_i64(out, (int64_t)kept->digest);
        admin_put(out, "\n");
    }
}
