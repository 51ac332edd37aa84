/* zk_events.c - compares the watch events of a client with the changes in the model of the tree.
 *
 * Events and replies share one ordered connection. Each client therefore has a position in the list
 * of all changes: an event moves it to the change that the event reports, and a reply moves it to
 * the reply's zxid. No change that is passed on the way may match a watch of the client.
 *
 * The list is that of the model's node versions. Version i has the changes 2i, of the node itself,
 * and 2i + 1, of its parent's children. Source: tree/README.md, "Triggers and watches". */
#include "base/minmax.h"
#include "sim/zk/checks/zk_checks.h"
#include "sim/zk/checks/zk_watches.h"

struct change {
    int64_t zxid;
    int32_t type; /* enum zk_event; EVENT_NONE: it causes no event */
    uint32_t place;
    uint64_t acl; /* decides which clients may see the event */
};

static const struct zk_model_node *version_at(const struct zk_model *model, uint32_t index)
{
    return (const struct zk_model_node *)(const void *)zk_version_at(&model->nodes, index);
}

static uint32_t change_count(const struct zk_run *zk)
{
    return 2 * zk->judge.oracle.model.nodes.count;
}

static int64_t change_zxid(const struct zk_run *zk, uint32_t index)
{
    return index < change_count(zk) ? version_at(&zk->judge.oracle.model, index / 2)->version.zxid
                                    : INT64_MAX;
}

static struct change change_at(struct zk_run *zk, uint32_t index)
{
    struct zk_model *model = &zk->judge.oracle.model;
    const struct zk_model_node *now = version_at(model, index / 2);
    const struct zk_model_node *before = version_at(model, now->version.before);
    struct change change = {
        .zxid = now->version.zxid, .type = EVENT_NONE, .place = now->version.node, .acl = now->acl};
    uint32_t parent;

    if (index % 2 == 0 && now->there != before->there) {
        change.type = now->there ? EVENT_CREATED : EVENT_DELETED;
    } else if (index % 2 == 0 && now->data_version != before->data_version) {
        change.type = EVENT_DATA_CHANGED;
    } else if (index % 2 == 1 && now->there != before->there) {
        change.type = EVENT_CHILDREN_CHANGED;
        change.place = zk_places_above(&model->places, change.place);
        parent = zk_versions_seek(&model->nodes, model->places.at[change.place].node, change.zxid);
        while (parent > index / 2) { /* a later part of the same multi */
            parent = version_at(model, parent)->version.before;
        }
        change.acl = version_at(model, parent)->acl;
    }
    return change;
}

/* The first change after `zxid`. */
static uint32_t change_after(const struct zk_run *zk, int64_t zxid)
{
    uint32_t low = 0;
    uint32_t high = change_count(zk);

    while (low < high) {
        uint32_t middle = low + (high - low) / 2;

        if (change_zxid(zk, middle) <= zxid) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* A closeSession deletes its ephemeral nodes in no particular order. */
static bool is_unordered(const struct zk_run *zk, int64_t zxid)
{
    const struct zk_txn *txn = zk_ledger_find(&zk->ledger, zxid);

    return txn != NULL && txn->type == OP_CLOSE_SESSION;
}

static bool is_checked(const struct zk_run *zk)
{
    return zk_is_modelled(zk) && zk->judge.oracle.model.places.doubts == 0;
}

static void report(struct zk_run *zk, enum zk_check check, const struct zk_client *client,
                   const struct zk_heard *event, const char *verb, const char *why)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s %s the watch event %s ", sim_name(zk->run->sim, client->process), verb,
                zk_event_name(event->type));
    text_quoted(&text, event->path);
    if (event->zxid > 0) {
        text_str(&text, " of zxid ");
        zk_text_zxid(&text, event->zxid);
    }
    text_str(&text, why);
    zk_fail(zk, check, &text);
}

/* ---- changes without an event ---- */

static bool was_heard(const struct zk_watcher *watcher, const struct zk_heard *event)
{
    for (uint32_t i = watcher->heard_count; i-- > 0 && watcher->heard[i].zxid >= event->zxid;) {
        if (watcher->heard[i].zxid == event->zxid && watcher->heard[i].type == event->type &&
            span_equal(watcher->heard[i].path, event->path)) {
            return true;
        }
    }
    return false;
}

/* Must a one-shot watch have fired? An existence watch misses a node that was created and deleted
 * while its client was disconnected. */
static bool is_due_once(const struct zk_run *zk, const struct zk_client *client, uint32_t kinds,
                        const struct change *change, int64_t until)
{
    const struct zk_watcher *watcher = zk_watcher_of(zk, client);
    const struct zk_model_node *node;

    if (kinds != ZK_WATCH_EXIST || !watcher->restoring) {
        return kinds != 0;
    }
    node = zk_model_node_at(&zk->judge.oracle.model, change->place, until);
    return node != NULL && node->czxid == change->zxid;
}

/* Must a persistent watch have fired? It misses the changes while its client is disconnected. In
 * ZooKeeper 3.8, events have no zxid and a later watch can replace it. With SASL users, the
 * model cannot tell which of two equal changes in a multi an ACL has hidden. */
static bool is_due_always(const struct zk_run *zk, const struct zk_client *client,
                          const struct zk_armed *armed, const struct zk_heard *event)
{
    const struct zk_watcher *watcher = zk_watcher_of(zk, client);

    return !watcher->restoring && zk->config.compat != CONFIG_COMPAT_38 &&
           zk_watches_kept(armed, event->path, event->type) != 0 &&
           !((is_unordered(zk, event->zxid) || zk->has_users) && was_heard(watcher, event));
}

static void pass_change(struct zk_run *zk, const struct zk_client *client,
                        const struct change *change, int64_t until)
{
    struct zk_watcher *watcher = zk_watcher_of(zk, client);
    const struct zk_heard event = {
        .path = zk_places_path(&zk->judge.oracle.model.places, change->place),
        .type = change->type,
        .zxid = change->zxid};

    for (uint32_t i = 0; i < watcher->armed_count; i++) {
        struct zk_armed *armed = &watcher->armed[i];
        uint32_t once =
            armed->place == change->place ? armed->kinds & zk_watches_consumed(change->type) : 0;

        if (once == 0 && armed->kinds < ZK_WATCH_PERSISTENT) {
            continue;
        }
        if (zk_access_grant(&zk->access, change->acl, PERM_READ, armed->digests) != ZK_GRANTED) {
            armed->doubtful |= once;
            armed->stale = armed->stale || once != 0;
        } else if (is_due_once(zk, client, once & ~armed->doubtful, change, until) ||
                   is_due_always(zk, client, armed, &event)) {
            report(zk, ZK_CHECK_WATCH_ORDER, client, &event, "has not received",
                   ", but receives a later event or a reply that shows the change");
        }
    }
}

/* Move the client's position to `end`. The changes before it have at most the zxid `until`. */
static void pass_to(struct zk_run *zk, const struct zk_client *client, uint32_t end, int64_t until)
{
    struct zk_watcher *watcher = zk_watcher_of(zk, client);

    for (uint32_t i = watcher->next_change; i < end && watcher->armed_count > 0; i++) {
        struct change change = change_at(zk, i);

        if (change.type != EVENT_NONE && change.zxid > 0) {
            pass_change(zk, client, &change, until);
        }
    }
    watcher->next_change = MAX(end, watcher->next_change);
}

/* The next server may be behind the events that the client has received, but not behind a reply.
 * Its first events can arrive during a login, before the client reports that it is connected. */
void zk_events_restart(struct zk_run *zk, const struct zk_client *client)
{
    struct zk_watcher *watcher = zk_watcher_of(zk, client);

    watcher->restoring = true;
    if (is_checked(zk)) {
        watcher->next_change = change_after(zk, watcher->watched_zxid);
    }
}

void zk_events_reply(struct zk_run *zk, const struct zk_client *client, int64_t zxid)
{
    struct zk_watcher *watcher = zk_watcher_of(zk, client);
    const struct zk_session *session = zk_session_find(zk, client->session);

    if (!is_checked(zk) || session == NULL || session->read_only) {
        return;
    }
    if (change_zxid(zk, watcher->next_change) <= zxid) {
        pass_to(zk, client, change_after(zk, zxid), zxid);
    }
    watcher->watched_zxid = zxid;
    watcher->restoring = false;
}

/* ---- events ---- */

/* An event without a zxid may report that a node was deleted and created again as a change. */
static bool explains(const struct change *change, const struct zk_heard *event, uint32_t place)
{
    return change->place == place &&
           (change->type == event->type ||
            (event->zxid <= 0 && change->type == EVENT_CREATED && event->type != EVENT_DELETED));
}

/* The first change from the client's position on that explains the event; UINT32_MAX: none. */
static uint32_t find_change(struct zk_run *zk, const struct zk_client *client,
                            const struct zk_heard *event, uint32_t place)
{
    const struct zk_watcher *watcher = zk_watcher_of(zk, client);
    int64_t until = event->zxid > 0 ? event->zxid : INT64_MAX - 1;

    for (uint32_t i = watcher->next_change; change_zxid(zk, i) <= until; i++) {
        struct change change = change_at(zk, i);

        if (explains(&change, event, place)) {
            return i;
        }
    }
    return UINT32_MAX;
}

void zk_events_heard(struct zk_run *zk, const struct zk_client *client,
                     const struct zk_armed *armed, const struct zk_heard *event)
{
    struct zk_watcher *watcher = zk_watcher_of(zk, client);
    struct zk_places *places = &zk->judge.oracle.model.places;
    uint32_t place = is_checked(zk) ? zk_places_number(places, event->path) : 0;
    /* A watch of one SetWatches request can fire before the server has read the next one. */
    bool ordered = event->zxid > 0 && !(watcher->restoring && watcher->watches_split);
    uint32_t index;

    if (place == 0 || !zk_places_covers(places, place) || event->zxid > zk->judge.oracle.zxid ||
        (event->zxid <= 0 && armed != NULL && (armed->stale || armed->doubtful != 0))) {
        return;
    }
    if (ordered) {
        pass_to(zk, client, change_after(zk, event->zxid - 1), event->zxid - 1);
        watcher->restoring = false;
    }
    index = find_change(zk, client, event, place);
    if (index == UINT32_MAX) {
        report(zk, ZK_CHECK_WATCH_ONCE, client, event, "receives",
               ", but no change that it has not seen yet causes that event");
    } else if (ordered && !is_unordered(zk, event->zxid)) {
        /* A multi can change a node twice, with an ACL in between. */
        while (index != UINT32_MAX && zk_permissions_hide(zk, client, change_at(zk, index).acl)) {
            pass_to(zk, client, index + 1, event->zxid);
            index = find_change(zk, client, event, place);
        }
        if (index == UINT32_MAX) {
            report(zk, ZK_CHECK_PERMISSIONS, client, event, "receives",
                   ", although the ACL does not let it read that znode");
            return;
        }
        pass_to(zk, client, index, event->zxid);
        watcher->next_change = index + 1;
    }
}
