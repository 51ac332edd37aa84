/* zk_structures.c - the check `structures`: what a server keeps twice agrees.
 *
 * Totals, indexes and reference counts are updated with each change. Here they are computed again
 * from the contents, which would take a production server too long. */
#include "protocol/connections/connection.h"
#include "protocol/store/store_state.h"
#include "sim/zk/checks/zk_inspections.h"
#include "tree/state.h"
#include "tree/watch_modes.h"

/* ---- the tree ---- */

struct tree_tally {
    uint64_t nodes, bytes, digest, limits, acl_refs;
    uint64_t kinds[NODE_KIND_MASK + 1];
    uint64_t sizes[NODE_KIND_MASK + 1]; /* as the limit of the tree counts them */
};

static bool is_indexed(const struct index *index, const struct node *node)
{
    struct index_search search;
    const void *item = index_first(index, node->hash, &search);

    while (item != NULL && item != node) {
        item = index_next(index, &search);
    }
    return item != NULL;
}

static void inspect_children(const struct zk_inspection *inspection, const struct node *parent)
{
    const struct node_more *more = parent->more;
    struct node_more sum = {0};

    for (const struct node *child = more->first_child; child != NULL; child = child->next) {
        const struct node *next = child->next != NULL ? child->next : more->first_child;

        zk_inspect_require(inspection, child->parent == parent && next->prev == child,
                           "has a broken list of children");
        sum.child_count++;
        sum.name_bytes += node_name(child).len;
        sum.below_count += 1 + node_below_count(child);
        sum.below_bytes += child->data_len + (child->more != NULL ? child->more->below_bytes : 0);
    }
    zk_inspect_count(inspection, "children in a znode's total", more->child_count, sum.child_count);
    zk_inspect_count(inspection, "bytes of names in a znode's total", more->name_bytes,
                     sum.name_bytes);
    zk_inspect_count(inspection, "descendants in a znode's total", more->below_count,
                     sum.below_count);
    zk_inspect_count(inspection, "bytes of descendants in a znode's total", more->below_bytes,
                     sum.below_bytes);
}

static void inspect_tree_sessions(const struct zk_inspection *inspection, const struct tree *tree)
{
    uint64_t known = 0;
    uint64_t ephemerals = 0;
    void *value;

    for (uint64_t key = 0; sorted_seek(&tree->sessions, key, &key, &value); key++) {
        const struct tree_session *session = value;

        zk_inspect_count(inspection, "ephemeral nodes in a session's total",
                         session->ephemeral_count, zk_inspect_length(&session->ephemerals));
        zk_inspect_require(inspection, session->known || session->ephemeral_count > 0,
                           "has an entry of a closed session in its tree");
        known += session->known;
        ephemerals += session->ephemeral_count;
        if (key == UINT64_MAX) {
            break;
        }
    }
    zk_inspect_count(inspection, "sessions in its total", tree->session_count, known);
    zk_inspect_count(inspection, "ephemeral nodes of sessions", ephemerals, tree->ephemeral_count);
}

static void inspect_acls(const struct zk_inspection *inspection, const struct acl_table *table,
                         uint64_t refs)
{
    uint64_t counted = 0;
    uint64_t live = 0;

    for (struct list *link = table->entries.next; link != &table->entries; link = link->next) {
        const struct acl_entry *entry = LIST_ITEM(link, struct acl_entry, link);

        zk_inspect_require(inspection, (entry->refs == 0) == !list_empty(&entry->dead_link),
                           "has an unused ACL that it will not free, or will free a used one");
        zk_inspect_require(inspection, entry->index <= table->last_index,
                           "will give the index of an ACL to another one");
        counted += entry->refs;
        live += entry->refs > 0;
    }
    zk_inspect_count(inspection, "references to ACLs", counted, refs);
    zk_inspect_count(inspection, "ACLs in its total", table->count, live);
    zk_inspect_require(inspection, table->by_hash.count <= live, "has an unused ACL in its index");
}

static void inspect_tree(const struct zk_inspection *inspection, const struct tree *tree)
{
    struct tree_tally sum = {0};

    for (const struct node *node = tree->root; node != NULL; node = tree_next(tree->root, node)) {
        zk_inspect_require(inspection, is_indexed(&tree->index, node),
                           "has a znode that is not indexed");
        if (node->more != NULL) {
            inspect_children(inspection, node);
        }
        sum.nodes++;
        sum.bytes += node_path_len(node) + node->data_len;
        sum.digest += node->crc;
        sum.limits += quota_is_limits(tree, node);
        sum.acl_refs += node->acl != NULL;
        sum.kinds[node_kind(node)]++;
        sum.sizes[node_kind(node)] += (uint64_t)TREE_NODE_BYTES + node_path_len(node) +
                                      node->data_len + node_acl(node).raw.len;
    }
    zk_inspect_count(inspection, "znodes in its index", tree->index.count, sum.nodes);
    zk_inspect_require(inspection, sum.nodes <= UINT64_C(16) * tree->index.bucket_count,
                       "has an index of znodes that does not grow with its tree");
    zk_inspect_count(inspection, "bytes in the total of its tree", tree->data_bytes, sum.bytes);
    zk_inspect_count(inspection, "bytes of persistent znodes in its total",
                     (uint64_t)tree->size.persistent,
                     sum.sizes[NODE_PERSISTENT] + sum.sizes[NODE_TTL]);
    zk_inspect_count(inspection, "bytes of ephemerals and containers in its total",
                     (uint64_t)(tree->size.total - tree->size.persistent),
                     sum.sizes[NODE_EPHEMERAL] + sum.sizes[NODE_CONTAINER]);
    zk_inspect_count(inspection, "quotas in its total", tree->quota_count, sum.limits);
    zk_inspect_count(inspection, "ephemeral nodes in its total", tree->ephemeral_count,
                     sum.kinds[NODE_EPHEMERAL]);
    zk_inspect_count(inspection, "listed containers", zk_inspect_length(&tree->containers),
                     sum.kinds[NODE_CONTAINER]);
    zk_inspect_count(inspection, "listed TTL nodes", zk_inspect_length(&tree->ttls),
                     sum.kinds[NODE_TTL]);
    zk_inspect_require(inspection, tree->digest == sum.digest,
                       "has a digest that is not the sum of its znodes");
    inspect_tree_sessions(inspection, tree);
    inspect_acls(inspection, &tree->acls, sum.acl_refs);
}

/* ---- watches ---- */

static void inspect_watches(const struct zk_inspection *inspection, struct watch_table *table)
{
    struct watch_counts sum = {0};
    struct watch_counts counts;
    struct list_cursor cursor;
    const struct watch *watch;
    uint64_t owned = 0;
    uint64_t live = 0;
    uint64_t path_bytes = 0;

    list_init(&cursor.link);
    watch_paths_begin(table, &cursor); /* its end leaves the table as it was */
    while ((watch = watch_paths_next(&cursor)) != NULL) {
        const uint64_t before = sum.data_watches;

        path_bytes += watch_path(watch).len;
        for (; watch != NULL; watch = watch_next_of_path(watch)) {
            zk_inspect_require(inspection, watch_modes(watch) != 0, "has a watch without a mode");
            sum.watches += watch_modes_count(watch_modes(watch));
            sum.data_watches += watch_in_data(watch);
            live += watch_conn(watch) != 0;
        }
        sum.paths++;
        sum.data_paths += sum.data_watches > before;
    }
    for (uint32_t conn = 0; conn < UINT32_MAX && watch_conn_seek(table, conn + 1, &conn);) {
        bool in_data = false;

        while ((watch = watch_next_of_conn(table, conn, watch)) != NULL) {
            in_data = in_data || watch_in_data(watch);
            owned++;
        }
        sum.data_conns += in_data;
    }
    watch_count(table, &counts);
    zk_inspect_count(inspection, "watches in its total", counts.watches, sum.watches);
    zk_inspect_count(inspection, "watched paths in its total", counts.paths, sum.paths);
    zk_inspect_count(inspection, "bytes of watched paths in its total", watch_path_bytes(table),
                     path_bytes);
    zk_inspect_count(inspection, "data watches in its total", counts.data_watches,
                     sum.data_watches);
    zk_inspect_count(inspection, "paths with data watches in its total", counts.data_paths,
                     sum.data_paths);
    zk_inspect_count(inspection, "watches of connections", owned, live);
    if (!watch_has_retired(table)) {
        zk_inspect_count(inspection, "connections with data watches in its total",
                         counts.data_conns, sum.data_conns);
    }
}

/* ---- sessions and connections ---- */

static void inspect_tracker(const struct zk_inspection *inspection,
                            const struct session_tracker *tracker)
{
    zk_inspect_count(inspection, "listed timers", zk_inspect_length(&tracker->all), tracker->count);
    zk_inspect_count(inspection, "indexed timers", tracker->sessions.count, tracker->count);
    for (uint64_t due_us = 0; session_tracker_bucket_seek(tracker, due_us, &due_us); due_us++) {
        const struct session *session = session_tracker_next_due(tracker, due_us, NULL);
        struct session_view view;

        zk_inspect_require(inspection, session != NULL, "has an empty bucket of timers");
        for (; session != NULL; session = session_tracker_next_due(tracker, due_us, session)) {
            zk_inspect_require(inspection,
                               session_tracker_view(tracker, session_id(session), &view) &&
                                   !view.closing && view.due_us == due_us,
                               "has a timer in the wrong bucket");
        }
    }
}

static void inspect_queue(const struct zk_inspection *inspection,
                          const struct connection *connection)
{
    const struct conn_queue *queue = &connection->queue;
    const struct conn_item *item;
    struct conn_queue sum = {0};

    for (uint64_t i = 0; (item = conn_item_at(connection, i)) != NULL; i++) {
        sum.sent_writes += item->kind == ITEM_WRITE && item->ready;
        sum.held_writes += item->kind == ITEM_WRITE && !item->ready;
        sum.open_syncs += item->kind == ITEM_SYNC && !item->ready;
        sum.long_reads += item->is_long;
        sum.request_bytes += item->frame_bytes;
        zk_inspect_require(
            inspection, item->kind != ITEM_WRITE || item->frame_bytes <= queue->largest_write_bytes,
            "has a write that is larger than the largest of its queue");
    }
    zk_inspect_count(inspection, "sent writes in a queue's total", queue->sent_writes,
                     sum.sent_writes);
    zk_inspect_count(inspection, "held writes in a queue's total", queue->held_writes,
                     sum.held_writes);
    zk_inspect_count(inspection, "syncs in a queue's total", queue->open_syncs, sum.open_syncs);
    zk_inspect_count(inspection, "long reads in a queue's total", queue->long_reads,
                     sum.long_reads);
    zk_inspect_count(inspection, "bytes in a queue's total", queue->request_bytes,
                     sum.request_bytes);
}

static void inspect_held(const struct zk_inspection *inspection, const struct conn_held *held)
{
    const struct held_piece *piece;
    uint64_t bytes = 0;

    for (uint64_t i = 0; (piece = ring_at(&held->pieces, i)) != NULL; i++) {
        bytes += piece->value != NULL ? piece->value->len : piece->bytes.len;
    }
    zk_inspect_count(inspection, "bytes in a total of held output", held->bytes,
                     bytes - held->front_sent);
}

static void inspect_connections(const struct zk_inspection *inspection,
                                const struct connections *connections)
{
    struct {
        uint64_t all, unasked_bytes, unasked, waiting, turns, stalled, leases;
    } sum = {0};

    for (const struct connection *connection = connections_next(connections, NULL);
         connection != NULL; connection = connections_next(connections, connection)) {
        const struct conn_unread *unread = &connection->unread;
        const bool is_stalled = (connection->flow.stall & (STALL_LOAD | STALL_UPLOAD)) != 0;

        inspect_queue(inspection, connection);
        inspect_held(inspection, &connection->held);
        zk_inspect_require(inspection, is_stalled == !list_empty(&connection->flow.link),
                           "has a stalled connection that is not in line, or the reverse");
        zk_inspect_require(inspection, !unread->paused || unread->drain_requested,
                           "has paused a connection, and will not learn when it has drained");
        zk_inspect_require(inspection,
                           unread->paused || unread->sent_bytes < connections->options.pause_bytes,
                           "keeps sending above terrarium.sendQueueBytes");
        sum.all++;
        sum.unasked_bytes += unread->drain_requested ? 0 : unread->sent_bytes;
        sum.unasked += !unread->drain_requested && unread->sent_bytes > 0;
        sum.waiting += !list_empty(&unread->wait_link);
        sum.turns += !list_empty(&connection->turn_link);
        sum.stalled += is_stalled;
        sum.leases += !list_empty(&connection->lease.link);
    }
    zk_inspect_count(inspection, "connections in its total", connections->table.count, sum.all);
    zk_inspect_count(inspection, "indexed connections", connections->table.by_conn.count, sum.all);
    zk_inspect_count(inspection, "bytes in its total of output that has probably drained",
                     connections->unread.unasked_bytes, sum.unasked_bytes);
    zk_inspect_count(inspection, "connections whose output has probably drained",
                     zk_inspect_length(&connections->unread.unasked), sum.unasked);
    zk_inspect_count(inspection, "connections in line for memory",
                     zk_inspect_length(&connections->unread.waiting), sum.waiting);
    zk_inspect_count(inspection, "connections in line for work",
                     zk_inspect_length(&connections->work.turns) +
                         zk_inspect_length(&connections->work.listers),
                     sum.turns);
    zk_inspect_count(inspection, "connections in line for input",
                     zk_inspect_length(&connections->flow.stalled) +
                         zk_inspect_length(&connections->flow.uploads),
                     sum.stalled);
    zk_inspect_count(inspection, "connections in line for a lease",
                     zk_inspect_length(&connections->leases.wanted) +
                         zk_inspect_length(&connections->leases.requested),
                     sum.leases);
}

/* ---- logins, and the history ---- */

static void inspect_gate(const struct zk_inspection *inspection, const struct server_gate *gate)
{
    zk_inspect_count(inspection, "accepted logins in its total", gate->accepted_count,
                     zk_inspect_length(&gate->accepted));
    zk_inspect_count(inspection, "indexed logins", gate->by_conn.count,
                     gate->accepted_count + zk_inspect_length(&gate->dialed));
}

static void inspect_history(const struct zk_inspection *inspection, const struct history *history)
{
    struct history_txn *const *txn;
    uint64_t bytes = 0;

    for (uint64_t i = 0; (txn = ring_at(&history->ring, i)) != NULL; i++) {
        bytes += (*txn)->bytes.len;
    }
    zk_inspect_count(inspection, "bytes in the total of its history", history->bytes, bytes);
}

void zk_structures_inspect(const struct zk_inspection *inspection)
{
    const struct server *server = inspection->server;

    inspect_connections(inspection, server->connections);
    if (server->gate.enabled) {
        inspect_gate(inspection, &server->gate);
    }
    zk_role_state_inspect(inspection);
    zk_client_state_inspect(inspection);
    zk_links_inspect(inspection);
}

void zk_structures_inspect_data(const struct zk_inspection *inspection)
{
    const struct server *server = inspection->server;

    if (server->tree != NULL && server->store->state == STORE_READY &&
        !server->learner.tree_broken && !server->store->tree_awaited) {
        inspect_tree(inspection, server->tree);
    }
    if (server->connections->watches != NULL) {
        inspect_watches(inspection, server->connections->watches);
    }
    if (server->prep != NULL) {
        inspect_tracker(inspection, &server->tracker);
    }
    if (server_has_locals(server) || server->kept_locals) {
        inspect_tracker(inspection, &server->locals);
    }
    inspect_history(inspection, &server->history);
    zk_directories_inspect(inspection);
}
