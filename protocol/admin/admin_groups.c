/* admin_groups.c - the lists of watches and ephemerals, grouped by session or by path. Each is
 * written as text or as JSON, and in pieces.
 *
 * Source: Apache DataTree.dumpEphemerals, WatchManager.dumpWatches, WatchesReport. */
#include "protocol/admin/admin_print.h"
#include "protocol/connections/reply.h"

#define GROUP_UNIT_BYTES 16u /* of a path: a piece is at most this many times terrarium.stepWork */

struct groups {
    struct report *report;
    struct bytes *out;
    struct json *json; /* NULL: text */
};

static void group_begin_session(const struct groups *groups, int64_t session, const char *end)
{
    groups->report->in_group = true;
    if (groups->json != NULL) {
        json_key_i64(groups->json, session);
        json_list_begin(groups->json);
    } else {
        admin_put_hex(groups->out, session);
        admin_put(groups->out, end);
    }
}

static void group_begin_path(const struct groups *groups, struct span path)
{
    groups->report->in_group = true;
    report_spend(groups->report, path.len / GROUP_UNIT_BYTES);
    if (groups->json != NULL) {
        json_key_span(groups->json, path);
        json_list_begin(groups->json);
    } else {
        admin_put_span(groups->out, path);
        admin_put(groups->out, "\n");
    }
}

static void group_end(const struct groups *groups)
{
    if (groups->report->in_group && groups->json != NULL) {
        json_list_end(groups->json);
    }
    groups->report->in_group = false;
}

static void group_put_path(const struct groups *groups, struct span path)
{
    report_spend(groups->report, WORK_NAME + path.len / GROUP_UNIT_BYTES);
    if (groups->json != NULL) {
        json_item(groups->json);
        json_text(groups->json, path);
    } else {
        admin_put(groups->out, "\t");
        admin_put_span(groups->out, path);
        admin_put(groups->out, "\n");
    }
}

static void group_put_session(const struct groups *groups, int64_t session)
{
    report_spend(groups->report, WORK_NAME);
    if (groups->json != NULL) {
        json_item(groups->json);
        json_i64(groups->json, session);
    } else {
        admin_put(groups->out, "\t");
        admin_put_hex(groups->out, session);
        admin_put(groups->out, "\n");
    }
}

/* A piece ends only between two sessions. */
bool admin_put_ephemerals(const struct admin *admin, struct bytes *out, struct json *json)
{
    const struct groups groups = {.report = admin->report, .out = out, .json = json};
    struct bytes path;
    int64_t session;

    bytes_init(&path, out->mem);
    while (!report_pauses(admin->report) &&
           tree_next_owner(admin->tree, &admin->report->sessions, &session)) {
        group_begin_session(&groups, session, ":\n");
        for (const struct node *node = tree_ephemeral_first(admin->tree, session); node != NULL;
             node = tree_linked_next(admin->tree, node)) {
            bytes_clear(&path);
            node_path(node, true, &path);
            report_spend(admin->report, WORK_NAME);
            group_put_path(&groups, bytes_span(&path));
        }
        group_end(&groups);
    }
    bytes_drop(&path);
    return !admin->report->more;
}

/* Reports show Apache's data table. */
static bool watch_is_shown(const struct groups *groups, const struct watch *watch)
{
    report_spend(groups->report, WORK_NAME);
    return watch_in_data(watch) && watch_conn(watch) != 0;
}

bool admin_put_watches_by_conn(const struct admin *admin, struct bytes *out, struct json *json)
{
    const struct groups groups = {.report = admin->report, .out = out, .json = json};
    struct watch_table *table = connections_watches(admin->connections);
    struct report *report = admin->report;

    while (!report_pauses(report)) {
        const struct watch *watch = watch_conn_next(&report->cursor);
        uint32_t conn;

        if (watch == NULL) {
            group_end(&groups);
            if (report->next_conn > UINT32_MAX ||
                !watch_conn_seek(table, (uint32_t)report->next_conn, &conn)) {
                return true;
            }
            report->next_conn = (uint64_t)conn + 1u;
            watch_conn_begin(table, conn, &report->cursor);
        } else if (watch_is_shown(&groups, watch)) {
            if (!report->in_group) {
                group_begin_session(
                    &groups, connections_session_of(admin->connections, watch_conn(watch)), "\n");
            }
            group_put_path(&groups, watch_path(watch));
        }
    }
    return false;
}

/* A piece ends only between two paths. */
bool admin_put_watches_by_path(const struct admin *admin, struct bytes *out, struct json *json)
{
    const struct groups groups = {.report = admin->report, .out = out, .json = json};
    struct report *report = admin->report;
    const struct watch *watch;

    if (!report->begun) {
        watch_paths_begin(connections_watches(admin->connections), &report->cursor);
    }
    while (!report_pauses(report) && (watch = watch_paths_next(&report->cursor)) != NULL) {
        for (; watch != NULL; watch = watch_next_of_path(watch)) {
            if (!watch_is_shown(&groups, watch)) {
                continue;
            }
            if (!report->in_group) {
                group_begin_path(&groups, watch_path(watch));
            }
            group_put_session(&groups,
                              connections_session_of(admin->connections, watch_conn(watch)));
        }
        group_end(&groups);
    }
    return !report->more;
}

const struct connection *admin_next_connection(const struct admin *admin)
{
    struct report *report = admin->report;
    const struct connection *connection;

    if (!report->walking) {
        connections_cursor_begin(admin->connections, &report->cursor);
        report->walking = true;
    }
    if (report_pauses(report)) {
        return NULL;
    }
    report_spend(report, WORK_FRAME);
    connection = connections_cursor_next(&report->cursor);
    report->walking = connection != NULL;
    return connection;
}
