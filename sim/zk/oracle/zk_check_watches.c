/* zk_check_watches.c - checks the watches of recorded clients: an event must arrive once, and
 * before any response that shows the change.
 *
 * A read that sets a watch shows a state, and the model knows the zxid of the next change to it.
 * Until the event has arrived, no response may carry that zxid or a later one. */
#include "protocol/trace.h"
#include "protocol/wire/wire_client.h"
#include "sim/zk/oracle/zk_access.h"
#include "sim/zk/oracle/zk_check_in.h"

#define WORDS_MAX 400u

/* One-shot kinds, and persistent ones. */
enum check_kind {
    WAITS_DATA,
    WAITS_EXIST,
    WAITS_CHILD,
    WAITS, /* number of one-shot kinds */
    STAYS = WAITS,
    STAYS_BELOW
};

struct check_watch {
    struct check_watch *next; /* the next recursive watch of the same client */
    uint32_t place;           /* of the path */
    uint32_t kinds;           /* bits by enum check_kind */
    uint32_t life;            /* the client's `life` when the watch was set */
    int64_t due[WAITS];
    uint32_t connection[WAITS];
    int32_t second_type;        /* an event that may follow the last one without a watch */
    uint32_t second_connection; /* on this connection; 0: none */
};

static struct check_watch *watch_find(const struct check_client *client, uint32_t place)
{
    struct check_watch *watch = map_find(&client->watches, place);

    return watch != NULL && watch->life == client->life ? watch : NULL;
}

static struct check_watch *watch_of(struct zk_check *check, struct check_client *client,
                                    uint32_t place)
{
    struct check_watch *watch = watch_find(client, place);

    if (watch != NULL) {
        return watch;
    }
    watch = check_get(check, sizeof(*watch));
    if (watch == NULL || map_put(&client->watches, place, watch) != ERR_OK) {
        check->failed = true;
        return NULL;
    }
    watch->place = place;
    watch->life = client->life;
    return watch;
}

static int64_t next_change(const struct zk_check *check, uint32_t place, enum check_kind kind,
                           int64_t zxid)
{
    static const enum zk_model_change changes[] = {[WAITS_DATA] = ZK_MODEL_DATA,
                                                   [WAITS_EXIST] = ZK_MODEL_CREATION,
                                                   [WAITS_CHILD] = ZK_MODEL_CHILDREN};

    return zk_model_next(&check->oracle.model, place, changes[kind], zxid);
}

static void expect(struct zk_check *check, struct check_client *client, struct check_watch *watch,
                   enum check_kind kind)
{
    struct heap_item item = {.due = (uint64_t)watch->due[kind],
                             .tie = client->ties++,
                             .payload = (uint64_t)(uintptr_t)watch | kind};

    watch->connection[kind] = client->connections;
    if (watch->due[kind] != INT64_MAX && heap_push(&client->due, item) != ERR_OK) {
        check->failed = true;
    }
}

/* Set a watch: the read has shown the node as of its zxid. */
static void leave(struct zk_check *check, const struct check_operation *operation,
                  enum check_kind kind)
{
    const struct zk_oracle *oracle = &check->oracle;
    struct check_client *client = &check->clients[operation->client];
    uint32_t place = operation->call.parts->place;
    struct check_watch *watch = watch_of(check, client, place);

    if (watch == NULL || (watch->kinds >> kind & 1) != 0) {
        return;
    }
    watch->kinds |= 1u << kind;
    watch->due[kind] = INT64_MAX;
    if (!operation->read_only && !oracle->zxid_is_bound &&
        zk_places_covers(&oracle->model.places, place)) {
        watch->due[kind] = next_change(check, place, kind, operation->zxid);
    }
    expect(check, client, watch, kind);
}

/* Update the client's watches according to a response. */
static void take_watch(struct zk_check *check, const struct check_operation *operation)
{
    static const uint32_t kinds[] = {
        [WATCH_TYPE_CHILDREN] = 1u << WAITS_CHILD,
        [WATCH_TYPE_DATA] = 1u << WAITS_DATA | 1u << WAITS_EXIST,
        [WATCH_TYPE_ANY] = UINT32_MAX,
        [WATCH_TYPE_PERSISTENT] = 1u << STAYS,
        [WATCH_TYPE_RECURSIVE] = 1u << STAYS_BELOW,
    };
    const struct zk_part *part = operation->call.parts;
    struct check_client *client = &check->clients[operation->client];
    struct check_watch *watch;
    struct text why;

    if (operation->watch && operation->call.op == OP_EXISTS && operation->code == ZK_NONODE) {
        leave(check, operation, WAITS_EXIST);
    } else if (operation->watch && operation->code == ZK_OK) {
        leave(check, operation,
              operation->call.op == OP_GET_CHILDREN || operation->call.op == OP_GET_CHILDREN2
                  ? WAITS_CHILD
                  : WAITS_DATA);
    } else if (operation->call.op == OP_ADD_WATCH && operation->code == ZK_OK) {
        if (check_warn(check, ZK_CHECK_WARN_PERSISTENT_WATCH, operation->call.line, &why)) {
            text_str(&why, "addWatch sets a persistent watch, and the checker does not notice if "
                           "its events are lost, late or repeated");
        }
        watch = watch_of(check, client, part->place);
        if (watch != NULL && part->flags != 0 && (watch->kinds >> STAYS_BELOW & 1) == 0) {
            watch->next = client->below;
            client->below = watch;
        }
        if (watch != NULL) {
            watch->kinds |= 1u << (part->flags == 0 ? STAYS : STAYS_BELOW);
        }
    } else if (operation->call.op == OP_REMOVE_WATCHES && operation->code == ZK_OK) {
        watch = watch_find(client, part->place);
        if (watch != NULL && part->flags >= 0 &&
            (size_t)part->flags < sizeof(kinds) / sizeof(kinds[0])) {
            watch->kinds &= ~kinds[part->flags];
        }
    }
}

/* Could an ACL have hidden the event from the client? Then the watch was consumed silently. */
static bool may_be_hidden(const struct zk_check *check, uint32_t place, int64_t zxid)
{
    const struct zk_model *model = &check->oracle.model;
    const struct zk_model_node *before = zk_model_node_at(model, place, zxid - 1);
    const struct zk_model_node *node = zk_model_node_at(model, place, zxid);

    return zk_places_is_unknown(&model->places, place, zxid) ||
           (before != NULL && before->acl != ZK_MODEL_ACL_OPEN) ||
           (node != NULL && node->acl != ZK_MODEL_ACL_OPEN);
}

/* A node that was created and deleted while the client was disconnected causes no event. */
static bool was_missed(const struct zk_check *check, const struct check_client *client,
                       const struct check_watch *watch, int64_t zxid)
{
    const struct zk_model *model = &check->oracle.model;

    return watch->connection[WAITS_EXIST] != client->connections &&
           zk_model_node_at(model, watch->place, zxid) == NULL;
}

void check_watches_answer(struct zk_check *check, const struct check_operation *operation)
{
    struct check_client *client = &check->clients[operation->client];
    char buffer[WORDS_MAX];
    struct text text;
    struct heap_item item;

    client->read_only = operation->read_only;
    while (!operation->read_only && heap_peek(&client->due) != NULL &&
           (int64_t)heap_peek(&client->due)->due <= operation->zxid &&
           heap_pop(&client->due, &item)) {
        struct check_watch *watch = (struct check_watch *)(uintptr_t)(item.payload & ~(uint64_t)15);
        enum check_kind kind = (enum check_kind)(item.payload & 15);

        if (watch->life != client->life || (watch->kinds >> kind & 1) == 0 ||
            watch->due[kind] != (int64_t)item.due) {
            continue; /* it has fired or was removed */
        }
        if (kind == WAITS_EXIST && was_missed(check, client, watch, operation->zxid)) {
            watch->due[kind] = next_change(check, watch->place, kind, operation->zxid);
            expect(check, client, watch, kind);
        } else if (!may_be_hidden(check, watch->place, watch->due[kind])) {
            text_init(&text, buffer, sizeof(buffer));
            text_format(&text, "%s is answered at ", zk_op_name(operation->call.op));
            zk_text_zxid(&text, operation->zxid);
            text_str(&text, " before the watch event for ");
            text_quoted(&text, zk_places_path(&check->oracle.model.places, watch->place));
            text_str(&text, ", which changed at ");
            zk_text_zxid(&text, watch->due[kind]);
            check_found(check, ZK_PROMISE_WATCH, operation->call.line, &text);
        }
    }
    if (operation->call.part_count == 1) {
        take_watch(check, operation);
    }
}

/* ---- events ---- */

/* Does a persistent watch explain the event? Recursive ones get events of nodes, but not of their
 * lists of children. */
static bool is_kept(const struct zk_check *check, const struct check_watch *watch,
                    const struct check_news *news)
{
    const struct check_client *client = &check->clients[news->client];

    if (watch != NULL && (watch->kinds >> STAYS & 1) != 0) {
        return true;
    }
    for (const struct check_watch *top = client->below; top != NULL; top = top->next) {
        if (top->life == client->life && (top->kinds >> STAYS_BELOW & 1) != 0 &&
            news->type != EVENT_CHILDREN_CHANGED &&
            zk_is_below(news->path, zk_places_path(&check->oracle.model.places, top->place))) {
            return true;
        }
    }
    return false;
}

static bool is_restored(const struct check_client *client, const struct check_watch *watch,
                        uint32_t kind)
{
    return (watch->kinds >> kind & 1) != 0 && watch->connection[kind] != client->connections;
}

/* When a client restores its watches, the server reports a missed change for each kind. A deletion
 * can come twice. A creation that an ACL had hidden follows a change of the data. */
static int32_t second_event(const struct check_client *client, const struct check_watch *watch,
                            int32_t type)
{
    if (!is_restored(client, watch, WAITS_DATA)) {
        return EVENT_NONE;
    }
    if (type == EVENT_DELETED && is_restored(client, watch, WAITS_CHILD)) {
        return EVENT_DELETED;
    }
    return type == EVENT_DATA_CHANGED && is_restored(client, watch, WAITS_EXIST) ? EVENT_CREATED
                                                                                 : EVENT_NONE;
}

static void hear(struct zk_check *check, const struct check_entry *entry)
{
    static const uint32_t kinds[] = {
        [EVENT_CREATED] = 1u << WAITS_EXIST | 1u << WAITS_DATA,
        [EVENT_DELETED] = 1u << WAITS_DATA | 1u << WAITS_EXIST | 1u << WAITS_CHILD,
        [EVENT_DATA_CHANGED] = 1u << WAITS_DATA | 1u << WAITS_EXIST,
        [EVENT_CHILDREN_CHANGED] = 1u << WAITS_CHILD,
    };
    const struct check_news *news = entry->news;
    struct check_client *client = &check->clients[news->client];
    struct check_watch *watch = watch_find(client, news->place);
    char buffer[WORDS_MAX];
    struct text text;

    if (watch != NULL && (watch->kinds & kinds[news->type]) != 0) {
        watch->second_type = second_event(client, watch, news->type);
        watch->second_connection = client->connections;
        watch->kinds &= ~kinds[news->type];
    } else if (watch != NULL && news->type == watch->second_type && watch->second_connection != 0 &&
               watch->second_connection == client->connections) {
        watch->second_connection = 0;
    } else if (!is_kept(check, watch, news)) {
        text_init(&text, buffer, sizeof(buffer));
        text_str(&text, zk_event_name(news->type));
        text_char(&text, ' ');
        text_quoted(&text, news->path);
        text_str(&text, " is delivered, but the session has no matching watch");
        check_found(check, ZK_PROMISE_WATCH, entry->line, &text);
    }
}

void check_watches_news(struct zk_check *check, const struct check_entry *entry)
{
    struct check_client *client = &check->clients[entry->news->client];

    if (entry->news->is_event) {
        hear(check, entry);
    } else if (entry->news->type == CLIENT_CONNECTED) {
        /* A client that crashed comes back with a new session and no watches. A read-only session
         * is replaced too, but keeps its watches. */
        if (client->session != 0 && client->session != entry->news->session && !client->read_only) {
            client->life++;
        }
        client->session = entry->news->session;
        client->server = entry->news->server;
        client->connections++;
    } else if (entry->news->type != CLIENT_CONNECTING) {
        client->life++; /* its watches ended with the session */
    }
}
