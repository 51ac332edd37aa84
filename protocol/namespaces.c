#include "protocol/namespaces.h"

#include "base/ensure.h"
#include "base/hash.h"

/* "/a/b" -> "a"; empty for the root. */
static struct span namespace_of(struct span path)
{
    const uint8_t *end;

    if (path.len < 2) {
        return span_make(path.at, 0);
    }
    path = span_make(path.at + 1, path.len - 1);
    end = memchr(path.at, '/', path.len);
    return end == NULL ? path : span_make(path.at, (size_t)(end - path.at));
}

struct span namespace_name(const struct metric_namespace *figures)
{
    return span_make(figures->name, figures->name_len);
}

/* The metrics of the namespace of `path`, created if needed; NULL if it is not counted. */
static struct metric_namespace *namespace_find(struct metrics *metrics, struct span path)
{
    struct metric_namespaces *all = &metrics->namespaces;
    struct span name = namespace_of(path);
    uint32_t slot;
    struct metric_namespace *figures;

    if (name.len == 0 || name.len > METRIC_NAMESPACE_NAME) {
        return NULL;
    }
    slot = (uint32_t)hash_bytes(name, 0) % METRIC_NAMESPACE_SLOTS;
    for (; all->slots[slot] != 0; slot = (slot + 1u) % METRIC_NAMESPACE_SLOTS) {
        figures = &all->at[all->slots[slot] - 1u];
        if (span_equal(namespace_name(figures), name)) {
            return figures;
        }
    }
    if (all->count == METRIC_NAMESPACES) {
        return NULL;
    }
    figures = &all->at[all->count++];
    all->slots[slot] = (uint8_t)all->count;
    memcpy(figures->name, name.at, name.len);
    figures->name_len = (uint32_t)name.len;
    return figures;
}

void namespace_read(struct metrics *metrics, struct span path, uint64_t bytes)
{
    struct metric_namespace *figures = metrics == NULL ? NULL : namespace_find(metrics, path);

    if (figures != NULL) {
        metric_summary_add(&figures->read, path.len + bytes + STAT_BYTES);
        metric_window_add(&figures->read_window, path.len + bytes + STAT_BYTES, metrics->now_us);
    }
}

static void namespace_written(struct metrics *metrics, struct span path, uint64_t bytes)
{
    struct metric_namespace *figures = namespace_find(metrics, path);

    if (figures != NULL) {
        metric_summary_add(&figures->written, path.len + bytes);
        metric_window_add(&figures->written_window, path.len + bytes, metrics->now_us);
    }
}

static void namespace_op(struct metrics *metrics, const struct tree_op *op)
{
    if (op->code != ZK_OK) {
        return;
    }
    switch (op->type) {
    case OP_CREATE:
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
    case OP_CREATE_TTL:
    case OP_SET_DATA:
    case OP_RECONFIG:
        namespace_written(metrics, op->path, (uint32_t)op->stat.data_length);
        return;
    case OP_DELETE:
    case OP_DELETE_CONTAINER:
        namespace_written(metrics, op->path, 0);
        return;
    default: /* ACLs do not count as data; other types have no path */
        return;
    }
}

void namespace_applied(struct metrics *metrics, const struct txn *txn,
                       const struct tree_result *result)
{
    struct txn_paths rest;
    struct span path;

    metrics_count(metrics, METRIC_TTLS_CREATED, result->ttls_created);
    metrics_count(metrics, METRIC_TTLS_DELETED, result->ttls_deleted);
    if (txn->header.type == OP_MULTI) {
        for (uint32_t i = 0; i < result->op_count; i++) {
            namespace_op(metrics, &result->ops[i]);
        }
    } else if (txn->header.type == OP_CLOSE_SESSION) {
        for (rest = txn->close.paths; txn_paths_next(&rest, &path);) {
            namespace_written(metrics, path, 0);
        }
    } else {
        namespace_op(metrics, &result->op);
    }
}

void namespace_exceeded(struct metrics *metrics, struct span path)
{
    struct metric_namespace *figures = namespace_find(metrics, path);

    if (figures != NULL) {
        figures->exceeded++;
    }
}
