/* zk_watches.c - the checks `watch-order` and `watch-once`: a client receives the event of a watch
 * once, and before any reply that shows the change.
 *
 * This file compares the events with the watches that the client has set and with its later reads.
 * zk_events.c compares them with the model of the tree.
 *
 * Exempt: a change that an ACL may have hidden from the client, and watches that were set at a
 * read-only server. */
#include "sim/zk/checks/zk_watches.h"
#include "base/hash.h"
#include "protocol/client/client.h"
#include "protocol/connections/connection.h"
#include "protocol/connections/connections.h"
#include "protocol/connections/reply.h"
#include "sim/world/faults.h"
#include "sim/zk/checks/zk_checks.h"
#include "sim/zk/checks/zk_identity.h"
#include "sim/zk/report/zk_probes.h"
#include "sim/zk/zk_multi.h"

/* A reply that shows a state must come after the watch events that announce that state. */
static void on_ok(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_client *client = zk_client_of(zk, process);
    struct zk_watcher *watcher = zk_watcher_of(zk, client);
    int64_t zxid = (int64_t)effect->b;
    char buffer[ZK_WORDS_MAX];
    struct text text;

    for (uint32_t i = 0; i < watcher->fire_count; i++) {
        const struct zk_fire *fire = &watcher->fires[i];

        /* The packet of an unmodified 3.8 server has no zxid. The history check covers those. */
        if (fire->session != client->session || fire->zxid > zxid || fire->zxid < 0) {
            continue;
        }
        zk_text_begin(zk, &text, buffer, client->process);
        text_str(&text, " receives a reply at zxid ");
        zk_text_zxid(&text, zxid);
        text_str(&text, " before the watch event for ");
        text_quoted(&text, fire->path);
        text_str(&text, ", which changed at ");
        zk_text_zxid(&text, fire->zxid);
        zk_fail(zk, ZK_CHECK_WATCH_ORDER, &text);
        return;
    }
}

static void on_fired(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_session *session = zk_session_find(zk, (int64_t)effect->a);
    uint64_t now_us = sim_now(zk->run->sim);
    const struct zk_client *client;
    struct zk_watcher *watcher;

    if (session == NULL || session->client == SIM_NONE) {
        return;
    }
    client = &zk->clients[session->client];
    if (client->state != CLIENT_CONNECTED || client->server != process ||
        client->session != session->id) {
        return; /* on a connection that the client has closed */
    }
    watcher = zk_watcher_of(zk, client);
    if (!zk_reserve(zk, &watcher->fires, &watcher->fire_room, watcher->fire_count,
                    sizeof(*watcher->fires))) {
        return;
    }
    watcher->fires[watcher->fire_count++] =
        (struct zk_fire){.session = session->id,
                         .zxid = (int64_t)effect->c,
                         .type = (int32_t)(int64_t)effect->b,
                         .path = zk_copy(zk, effect->bytes),
                         .fired_us = now_us,
                         .reading_us = sim_reading_us(zk->run->sim, client->process)};
}

static struct zk_armed *armed_find(const struct zk_watcher *watcher, struct span path)
{
    for (uint32_t i = 0; i < watcher->armed_count; i++) {
        if (span_equal(watcher->armed[i].path, path)) {
            return &watcher->armed[i];
        }
    }
    return NULL;
}

/* A sum that does not depend on the order of the names: a server that was started from a snapshot
 * may have another order. */
static uint64_t children_sum(struct span names)
{
    uint64_t sum = 0;
    struct span name;

    while (zk_word_next(&names, &name)) {
        sum += hash_bytes(name, 0);
    }
    return sum;
}

/* A read has set a watch and returned: the watch waits for a change of what the read showed. */
static void watch_arm(struct zk_run *zk, const struct zk_client *client, const struct zk_ask *op,
                      uint32_t kind)
{
    struct zk_watcher *watcher = zk_watcher_of(zk, client);
    struct zk_armed *armed = armed_find(watcher, op->path);
    const struct zk_session *session;

    if (armed == NULL) {
        if (!zk_reserve(zk, &watcher->armed, &watcher->armed_room, watcher->armed_count,
                        sizeof(*watcher->armed))) {
            return;
        }
        armed = &watcher->armed[watcher->armed_count++];
        *armed = (struct zk_armed){
            .path = op->path, .place = zk_places_number(&zk->judge.oracle.model.places, op->path)};
    }
    armed->digests = armed->kinds == 0 ? op->digests : armed->digests & op->digests;
    session = zk_session_find(zk, client->session);
    armed->again = 0; /* the events for restored watches come before any reply */
    armed->doubtful &= ~kind;
    armed->doubtful |= session != NULL && session->read_only ? kind : 0;
    armed->kinds |= kind;
    /* In ZooKeeper 3.8, a recursive watch replaces a child watch. */
    if (zk->config.compat == CONFIG_COMPAT_38 && (armed->kinds & ZK_WATCH_RECURSIVE) != 0) {
        armed->doubtful |= ZK_WATCH_CHILD;
    }
    if (kind == ZK_WATCH_DATA) {
        armed->mzxid = op->stat.mzxid;
    } else if (kind == ZK_WATCH_CHILD) {
        armed->children = children_sum(op->result);
    }
}

/* Does this response show a change for which the client's watch has not fired yet? */
static bool shows_unreported_change(const struct zk_armed *armed, const struct zk_ask *op)
{
    bool there = op->code == ZK_OK;
    uint32_t kinds = armed->kinds & ~armed->doubtful;

    if (op->code != ZK_OK && op->code != ZK_NONODE) {
        return false;
    }
    switch (op->op) {
    case OP_GET_DATA:
    case OP_EXISTS:
        return ((kinds & ZK_WATCH_DATA) != 0 && (!there || op->stat.mzxid != armed->mzxid)) ||
               ((kinds & ZK_WATCH_EXIST) != 0 && there);
    case OP_GET_CHILDREN:
    case OP_GET_CHILDREN2:
        return (kinds & ZK_WATCH_CHILD) != 0 &&
               (!there || children_sum(op->result) != armed->children);
    default:
        return false;
    }
}

/* Has any client changed the node's ACL? An event that the client may not see consumes its watch
 * silently. */
static bool may_be_hidden(const struct zk_run *zk, struct span path)
{
    for (uint32_t i = 1; i < zk->op_room; i++) {
        if (zk_op_at(zk, i)->op == OP_SET_ACL && span_equal(zk_op_at(zk, i)->path, path)) {
            return true;
        }
    }
    return false;
}

static void check_missed_event(struct zk_run *zk, const struct zk_client *client,
                               const struct zk_ask *op)
{
    const struct zk_armed *armed = armed_find(zk_watcher_of(zk, client), op->path);
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (armed != NULL && armed->kinds != 0) {
        zk_meets(zk, ZK_CHECK_WATCH_ORDER, (armed->kinds & ~armed->doubtful) != 0);
    }
    if (armed == NULL || !shows_unreported_change(armed, op)) {
        return;
    }
    /* The model marks exactly those watches as doubtful that an ACL has hidden a change from. */
    if (!zk_is_modelled(zk) &&
        (may_be_hidden(zk, op->path) ||
         (zk->has_users && zk_identity_may_hide(zk, op->client, op->path)))) {
        return;
    }
    zk_text_begin(zk, &text, buffer, client->process);
    text_str(&text, " reads a new state of ");
    text_quoted(&text, op->path);
    text_str(&text, ", but its watch on that znode has not fired");
    zk_fail(zk, ZK_CHECK_WATCH_ORDER, &text);
}

uint32_t zk_watches_consumed(int32_t type)
{
    switch (type) {
    case EVENT_CREATED:
        return ZK_WATCH_EXIST | ZK_WATCH_DATA;
    case EVENT_DELETED:
        return ZK_WATCH_DATA | ZK_WATCH_EXIST | ZK_WATCH_CHILD;
    case EVENT_DATA_CHANGED:
        return ZK_WATCH_DATA | ZK_WATCH_EXIST;
    case EVENT_CHILDREN_CHANGED:
        return ZK_WATCH_CHILD;
    default:
        return 0;
    }
}

/* Recursive watches get events of nodes, but not of their lists of children. */
uint32_t zk_watches_kept(const struct zk_armed *armed, struct span path, int32_t type)
{
    if ((armed->kinds & ZK_WATCH_PERSISTENT) != 0 && span_equal(armed->path, path)) {
        return ZK_WATCH_PERSISTENT;
    }
    return (armed->kinds & ZK_WATCH_RECURSIVE) != 0 && type != EVENT_CHILDREN_CHANGED &&
                   zk_is_below(path, armed->path)
               ? ZK_WATCH_RECURSIVE
               : 0;
}

static uint32_t kept_watch(const struct zk_watcher *watcher, struct span path, int32_t type)
{
    uint32_t kind = 0;

    for (uint32_t i = 0; i < watcher->armed_count && kind == 0; i++) {
        kind = zk_watches_kept(&watcher->armed[i], path, type);
    }
    return kind;
}

/* A missed change is reported once for each list in which the client sets a watch again. A deletion
 * comes twice if it watched data and children. A creation follows a change of data if it still
 * watched for a creation that an ACL had hidden. Source: Apache DataTree.setWatches. */
static bool is_told_again(struct zk_armed *armed, int32_t type, int64_t zxid)
{
    const uint32_t data = ZK_WATCH_DATA | ZK_WATCH_EXIST;
    bool missed = zxid == -1;
    bool again = missed && armed->again == type;

    armed->again = 0;
    if (missed && type == EVENT_DELETED && (armed->kinds & data) != 0 &&
        (armed->kinds & ZK_WATCH_CHILD) != 0) {
        armed->again = EVENT_DELETED;
    } else if (missed && type == EVENT_DATA_CHANGED && (armed->kinds & data) == data) {
        armed->again = EVENT_CREATED;
    }
    return again;
}

static void watch_use(struct zk_run *zk, const struct zk_client *client, struct span path,
                      int32_t type, int64_t zxid)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;
    uint32_t kinds = zk_watches_consumed(type);
    struct zk_armed *armed;

    if (kinds == 0) {
        return;
    }
    zk_meets(zk, ZK_CHECK_WATCH_ONCE, true);
    armed = armed_find(zk_watcher_of(zk, client), path);
    if (armed != NULL && is_told_again(armed, type, zxid)) {
        return;
    }
    if (armed != NULL && (armed->kinds & kinds) != 0) {
        /* A deletion causes one event for a data and a child watch of the same connection. */
        zk_probe_event(zk, armed->kinds & kinds, type);
        armed->kinds &= ~kinds;
        return;
    }
    kinds = kept_watch(zk_watcher_of(zk, client), path, type);
    if (kinds != 0) {
        zk_probe_event(zk, kinds, type);
        return;
    }
    if (armed != NULL && armed->stale) {
        return; /* the client has restored a consumed watch beside a new one, and both fire */
    }
    zk_text_begin(zk, &text, buffer, client->process);
    text_format(&text, " receives the watch event %s ", zk_event_name(type));
    text_quoted(&text, path);
    text_str(&text, ", but no longer has a watch on that znode");
    zk_fail(zk, ZK_CHECK_WATCH_ONCE, &text);
}

static void on_heard(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_client *client = zk_client_of(zk, process);
    struct zk_watcher *watcher = zk_watcher_of(zk, client);
    int32_t type = (int32_t)(int64_t)effect->a;
    int64_t zxid = (int64_t)effect->b;
    struct span path = zk_copy(zk, effect->bytes);
    const struct zk_heard event = {.path = path, .type = type, .zxid = zxid};

    for (uint32_t i = 0; i < watcher->fire_count; i++) {
        const struct zk_fire *fire = &watcher->fires[i];

        if (fire->type == type && span_equal(fire->path, path)) {
            memmove(&watcher->fires[i], &watcher->fires[i + 1],
                    (watcher->fire_count - i - 1) * sizeof(watcher->fires[0]));
            watcher->fire_count--;
            break;
        }
    }
    if (zk_reserve(zk, &watcher->heard, &watcher->heard_room, watcher->heard_count,
                   sizeof(*watcher->heard))) {
        watcher->heard[watcher->heard_count++] = event;
    }
    zk_meets(zk, ZK_CHECK_WATCH_ORDER, true);
    zk_events_heard(zk, client, armed_find(watcher, path), &event);
    watch_use(zk, client, path, type, zxid);
}

static void arm_of_op(struct zk_run *zk, const struct zk_ask *op)
{
    const struct zk_client *client = &zk->clients[op->client];

    if (op->op == OP_EXISTS && op->code == ZK_NONODE) {
        watch_arm(zk, client, op, ZK_WATCH_EXIST);
    } else if (op->code == ZK_OK) {
        watch_arm(zk, client, op,
                  op->op == OP_GET_CHILDREN || op->op == OP_GET_CHILDREN2 ? ZK_WATCH_CHILD
                                                                          : ZK_WATCH_DATA);
    }
}

/* The kinds that a checkWatches or removeWatches names. */
static uint32_t named_kinds(const struct zk_ask *op)
{
    static const uint32_t kinds[] = {
        [WATCH_TYPE_CHILDREN] = ZK_WATCH_CHILD,
        [WATCH_TYPE_DATA] = ZK_WATCH_DATA | ZK_WATCH_EXIST,
        [WATCH_TYPE_ANY] = UINT32_MAX,
        [WATCH_TYPE_PERSISTENT] = ZK_WATCH_PERSISTENT,
        [WATCH_TYPE_RECURSIVE] = ZK_WATCH_RECURSIVE,
    };

    return kinds[op->flags];
}

/* removeWatches was successful: remove these. */
static void disarm(struct zk_watcher *watcher, const struct zk_ask *op)
{
    struct zk_armed *armed = armed_find(watcher, op->path);

    if (armed != NULL) {
        armed->kinds &= ~named_kinds(op);
    }
}

/* checkWatches and removeWatches must find exactly the watches that have not fired yet. */
static void check_found(struct zk_run *zk, const struct zk_client *client, const struct zk_ask *op)
{
    const struct zk_armed *armed = armed_find(zk_watcher_of(zk, client), op->path);
    bool has = armed != NULL && (armed->kinds & named_kinds(op)) != 0;
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (!zk_is_modelled(zk) || zk->config.compat == CONFIG_COMPAT_38 ||
        (armed != NULL && (armed->stale || armed->doubtful != 0 ||
                           !zk_places_covers(&zk->judge.oracle.model.places, armed->place)))) {
        return;
    }
    zk_meets(zk, has ? ZK_CHECK_WATCH_ORDER : ZK_CHECK_WATCH_ONCE, true);
    if (op->code != (has ? ZK_NOWATCHER : ZK_OK)) {
        return;
    }
    zk_text_begin(zk, &text, buffer, client->process);
    text_format(&text, ": %s ", zk_op_name(op->op));
    text_quoted(&text, op->path);
    text_str(&text, has ? " returns NOWATCHER, although the client has such a watch"
                        : " succeeds, although the client has no such watch");
    zk_fail(zk, has ? ZK_CHECK_WATCH_ORDER : ZK_CHECK_WATCH_ONCE, &text);
}

static void on_response(struct zk_run *zk, const struct zk_response *response)
{
    const struct zk_ask *op = response->op;
    int64_t zxid = response->answer->zxid;
    const struct zk_client *client = &zk->clients[op->client];

    if (op->xid != 0 && zxid > 0) {
        zk_events_reply(zk, client, zxid);
    }
    check_missed_event(zk, client, op);
    if (op->op == OP_CHECK_WATCHES || op->op == OP_REMOVE_WATCHES) {
        check_found(zk, client, op);
    }
    if (op->op == OP_REMOVE_WATCHES && op->code == ZK_OK) {
        disarm(zk_watcher_of(zk, client), op);
    } else if (op->op == OP_ADD_WATCH && op->code == ZK_OK) {
        watch_arm(zk, client, op, op->flags == 0 ? ZK_WATCH_PERSISTENT : ZK_WATCH_RECURSIVE);
    }
    if (op->watch) {
        arm_of_op(zk, op);
    }
}

/* ---- connections ---- */

int64_t zk_watcher_bytes(const struct zk_watcher *watcher)
{
    int64_t bytes = 0;

    for (uint32_t i = 0; i < watcher->armed_count; i++) {
        bytes += (int64_t)(watcher->armed[i].path.len + sizeof(int32_t)) *
                 __builtin_popcount(watcher->armed[i].kinds);
    }
    return bytes;
}

static int64_t watch_count_of(const struct zk_watcher *watcher)
{
    int64_t count = 0;

    for (uint32_t i = 0; i < watcher->armed_count; i++) {
        count += __builtin_popcount(watcher->armed[i].kinds);
    }
    return count;
}

static void on_client_state(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_client *client = zk_client_of(zk, process);
    struct zk_watcher *watcher = zk_watcher_of(zk, client);

    if (effect->a == CLIENT_CONNECTED && (int64_t)effect->b != client->session) {
        watcher->watched_zxid = 0;
    }
    watcher->watches_split = zk_watcher_bytes(watcher) >= CLIENT_SET_WATCHES_BYTES ||
                             watch_count_of(watcher) * (int64_t)WORK_WATCH > zk->config.step_work;
    zk_events_restart(zk, client);
    watcher->fire_count = 0; /* events on their way to an older connection are lost */
    if (effect->a == CLIENT_EXPIRED || effect->a == CLIENT_CLOSED) {
        watcher->armed_count = 0; /* a new session inherits watches unless the old one has ended */
    }
}

static void on_start(struct zk_run *zk, const struct sim_event *event)
{
    const struct zk_client *client = zk_client_of(zk, event->process);

    if (client != NULL) {
        zk_watcher_of(zk, client)->armed_count = 0; /* a new process has no watches */
    }
}

const struct zk_family zk_watches_family = {
    .checks = ZK_CHECK_BIT(WATCH_ORDER) | ZK_CHECK_BIT(WATCH_ONCE) | ZK_CHECK_BIT(PERMISSIONS),
    .client_bytes = sizeof(struct zk_watcher),
    .on_response = {[ZK_RESPONSE_KEPT] = on_response},
    .on_trace = {[TRACE_WATCH_FIRED] = on_fired,
                 [TRACE_EVENT] = on_heard,
                 [TRACE_OK] = on_ok,
                 [TRACE_CLIENT_STATE] = on_client_state},
    .on_start = on_start,
};
