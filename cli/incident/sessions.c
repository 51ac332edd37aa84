#include "cli/incident/sessions.h"

#include "base/hash.h"
#include "base/minmax.h"

#include <stdlib.h>

constexpr uint32_t SURVIVORS_MAX = 1000;
constexpr size_t SESSION_PATH_BYTES_MAX = 16'384; /* of the paths that one expiry keeps */

struct open_session {
    struct list link;
    int64_t id;
    int64_t timeout_ms;
    struct txn_mark opened;
    uint64_t known_era; /* in which its znodes are known; 0: none */
    struct list ephemerals;
    int64_t ephemeral_count;
};

struct ephemeral {
    struct list link;
    struct open_session *owner;
    size_t len;
    uint8_t path[];
};

void sessions_init(struct sessions *sessions, struct incident *incident)
{
    sessions->incident = incident;
    sessions->era = 1;
    map_init(&sessions->by_id, &incident->heap.mem, 0);
    map_init(&sessions->by_path, &incident->heap.mem, 0);
    list_init(&sessions->all);
}

static struct open_session *session_of(struct sessions *sessions, int64_t id)
{
    struct open_session *session = map_find(&sessions->by_id, (uint64_t)id);

    if (session == nullptr) {
        session = incident_need(calloc(1, sizeof *session));
        session->id = id;
        list_init(&session->ephemerals);
        list_push(&sessions->all, &session->link);
        incident_put(&sessions->by_id, (uint64_t)id, session);
    }
    return session;
}

static void remove_path(struct sessions *sessions, struct span path)
{
    struct ephemeral *ephemeral = map_take(&sessions->by_path, hash_bytes(path, 0));

    if (ephemeral != nullptr) {
        ephemeral->owner->ephemeral_count--;
        list_take(&ephemeral->link);
        free(ephemeral);
    }
}

static void add_path(struct sessions *sessions, struct open_session *owner, struct span path)
{
    struct ephemeral *ephemeral;

    if (path.len == 0) {
        return;
    }
    remove_path(sessions, path);
    ephemeral = incident_need(calloc(1, sizeof *ephemeral + path.len));
    ephemeral->owner = owner;
    ephemeral->len = path.len;
    memcpy(ephemeral->path, path.at, path.len);
    list_push(&owner->ephemerals, &ephemeral->link);
    owner->ephemeral_count++;
    incident_put(&sessions->by_path, hash_bytes(path, 0), ephemeral);
}

static struct span path_at(struct list *link)
{
    const struct ephemeral *ephemeral = LIST_ITEM(link, struct ephemeral, link);

    return span_make(ephemeral->path, ephemeral->len);
}

static void remove_paths(struct sessions *sessions, struct open_session *session)
{
    while (!list_empty(&session->ephemerals)) {
        remove_path(sessions, path_at(session->ephemerals.next));
    }
}

static void remove_session(struct sessions *sessions, struct open_session *session)
{
    remove_paths(sessions, session);
    (void)map_take(&sessions->by_id, (uint64_t)session->id);
    list_take(&session->link);
    free(session);
}

void sessions_drop(struct sessions *sessions)
{
    for (struct list *link = sessions->all.next; link != &sessions->all;) {
        struct open_session *session = LIST_ITEM(link, struct open_session, link);

        link = link->next;
        remove_session(sessions, session);
    }
    map_drop(&sessions->by_id);
    map_drop(&sessions->by_path);
}

void sessions_doubt(struct sessions *sessions)
{
    sessions->era++;
}

void sessions_take_tree(struct sessions *sessions, const struct tree *tree)
{
    struct tree_sessions walk = {};
    struct bytes path;
    int64_t id;
    int32_t timeout_ms;

    bytes_init(&path, &sessions->incident->heap.mem);
    while (tree_next_session(tree, &walk, &id, &timeout_ms)) {
        struct open_session *session = session_of(sessions, id);

        if (session->known_era == sessions->era) {
            continue;
        }
        session->timeout_ms = MAX(timeout_ms, 0);
        session->known_era = sessions->era;
        remove_paths(sessions, session);
        for (const struct node *node = tree_ephemeral_first(tree, id); node != nullptr;
             node = tree_linked_next(tree, node)) {
            bytes_clear(&path);
            node_path(node, true, &path);
            add_path(sessions, session, bytes_span(&path));
        }
    }
    bytes_drop(&path);
}

/* ---- transactions ---- */

static struct session describe(const struct sessions *sessions, const struct open_session *session)
{
    const bool knows_znodes = session->known_era == sessions->era;

    return (struct session){.id = session->id,
                            .timeout_ms = session->timeout_ms,
                            .opened = session->opened,
                            .ephemerals = knows_znodes ? session->ephemeral_count : INCIDENT_NONE,
                            .returned_ms = INCIDENT_NEVER};
}

static void keep_path(struct session *expired, struct span path)
{
    if (expired->path_count == SESSION_PATHS_MAX || path.len == 0 ||
        expired->path_bytes + path.len >= SESSION_PATH_BYTES_MAX ||
        memchr(path.at, 0, path.len) != nullptr) {
        return;
    }
    expired->paths = incident_need(realloc(expired->paths, expired->path_bytes + path.len + 1));
    memcpy(expired->paths + expired->path_bytes, path.at, path.len);
    expired->path_bytes += path.len;
    expired->paths[expired->path_bytes++] = '\0';
    expired->path_count++;
}

/* Since 3.6, the transaction lists the znodes that it deletes. */
static struct session describe_expiry(const struct sessions *sessions,
                                      const struct open_session *session, const struct txn *txn)
{
    struct session expired = describe(sessions, session);

    expired.closed = (struct txn_mark){txn->header.zxid, txn->header.time};
    if (!txn->close.absent) {
        struct txn_paths rest = txn->close.paths;

        expired.ephemerals = rest.count;
        for (struct span path; txn_paths_next(&rest, &path);) {
            keep_path(&expired, path);
        }
    } else if (expired.ephemerals != INCIDENT_NONE) {
        for (struct list *link = session->ephemerals.next; link != &session->ephemerals;
             link = link->next) {
            keep_path(&expired, path_at(link));
        }
    }
    return expired;
}

static void apply_to_znode(struct sessions *sessions, const struct txn *txn)
{
    const int32_t type = txn->header.type;

    if ((type == OP_CREATE || type == OP_CREATE2) && txn->create.ephemeral) {
        add_path(sessions, session_of(sessions, txn->header.client_id), txn->create.path);
    } else if (type == OP_DELETE) {
        remove_path(sessions, txn->path);
    }
}

bool sessions_apply(struct sessions *sessions, const struct txn *txn, struct session *expired)
{
    const struct txn_header *header = &txn->header;
    /* A client's own request has a number, and that of the leader has none. */
    const bool is_expiry = header->type == OP_CLOSE_SESSION && header->cxid == 0;
    struct open_session *session;

    if (header->type == OP_CREATE_SESSION) {
        session = session_of(sessions, header->client_id);
        session->timeout_ms = MAX(txn->timeout_ms, 0);
        session->opened = (struct txn_mark){header->zxid, header->time};
        session->known_era = sessions->era;
    } else if (header->type == OP_CLOSE_SESSION) {
        session = session_of(sessions, header->client_id);
        if (is_expiry) {
            *expired = describe_expiry(sessions, session, txn);
        }
        remove_session(sessions, session);
    } else if (header->type == OP_MULTI) {
        struct txn_multi rest = txn->multi;

        for (struct txn sub; txn_multi_next(&rest, txn, &sub);) {
            apply_to_znode(sessions, &sub);
        }
    } else {
        apply_to_znode(sessions, txn);
    }
    return is_expiry;
}

void sessions_list_survivors(const struct sessions *sessions)
{
    struct incident *incident = sessions->incident;

    incident->survivors.count = 0;
    for (struct list *link = sessions->all.next;
         link != &sessions->all && incident->survivors.count < SURVIVORS_MAX; link = link->next) {
        const struct session session =
            describe(sessions, LIST_ITEM(link, struct open_session, link));

        if (session.ephemerals > 0 && session.timeout_ms > 0) {
            INCIDENT_ADD(incident, incident->survivors, session);
        }
    }
}
