#include "protocol/request/reaper.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "base/step.h"

#define REAPER_PIECE_NODES 1000u

void reaper_init(struct reaper *reaper, struct mem *mem, const struct config *config)
{
    uint64_t pace_us = UINT64_C(60000000) / (uint64_t)config->container_per_minute;

    *reaper = (struct reaper){.check_us = config_us(config->container_check_ms),
                              .pace_us = pace_us > 0 ? pace_us : 1,
                              .unused_ms = config->container_unused_ms};
    bytes_init(&reaper->cursor, mem);
    bytes_init(&reaper->due_path, mem);
}

void reaper_drop(struct reaper *reaper)
{
    bytes_drop(&reaper->cursor);
    bytes_drop(&reaper->due_path);
}

void reaper_start(struct reaper *reaper, uint64_t now_us)
{
    reaper->awake = true;
    reaper->walking = false;
    reaper->pass_us = now_us + reaper->check_us;
    reaper->next_us = reaper->pass_us;
}

void reaper_stop(struct reaper *reaper)
{
    reaper->awake = false;
}

uint64_t reaper_wake_us(const struct reaper *reaper)
{
    return reaper->awake ? reaper->next_us : WAKE_NEVER;
}

bool reaper_is_due(const struct reaper_node *node, int64_t unused_ms, int64_t wall_ms)
{
    int64_t age_ms = wall_ms > node->mtime ? wall_ms - node->mtime : 0;

    if (node->child_count > 0) {
        return false;
    }
    switch (node->kind) {
    case NODE_PERSISTENT:
    case NODE_EPHEMERAL:
        return false;
    case NODE_CONTAINER:
        return node->cversion > 0 || (unused_ms > 0 && age_ms > unused_ms);
    case NODE_TTL:
        return age_ms > node_ttl_of_owner(node->owner);
    }
    UNREACHABLE();
}

static struct reaper_node reaper_look(const struct node *node)
{
    return (struct reaper_node){.kind = node_kind(node),
                                .child_count = node_child_count(node),
                                .cversion = node_cversion(node),
                                .owner = node_owner(node),
                                .mtime = node->mtime};
}

/* The node to resume at; NULL after the last of this kind. */
static const struct node *reaper_here(const struct reaper *reaper, const struct tree *tree)
{
    const struct node *node;

    if (reaper->cursor.len == 0) {
        return tree_kind_first(tree, reaper->kind);
    }
    node = tree_find(tree, bytes_span(&reaper->cursor));
    return node != NULL && node_kind(node) == reaper->kind ? node : NULL;
}

static void reaper_end_kind(struct reaper *reaper, uint64_t now_us)
{
    bytes_clear(&reaper->cursor);
    if (reaper->kind == NODE_CONTAINER) {
        reaper->kind = NODE_TTL;
        reaper->next_us = now_us;
        return;
    }
    reaper->walking = false;
    reaper->pass_us += reaper->check_us;
    reaper->next_us = MAX(reaper->pass_us, now_us);
}

/* Remember where the next piece begins. Without memory the pass ends here. */
static void reaper_stop_at(struct reaper *reaper, const struct node *node, uint64_t now_us)
{
    bytes_clear(&reaper->cursor);
    if (node != NULL) {
        node_path(node, true, &reaper->cursor);
    }
    if (node == NULL || reaper->cursor.failed) {
        reaper_end_kind(reaper, now_us);
    }
}

bool reaper_next(struct reaper *reaper, const struct tree *tree, uint64_t now_us, int64_t wall_ms,
                 struct span *path)
{
    const struct node *node;

    if (!reaper->awake || now_us < reaper->next_us) {
        return false;
    }
    if (!reaper->walking) {
        reaper->walking = true;
        reaper->kind = NODE_CONTAINER;
        reaper->pass_us = now_us;
        bytes_clear(&reaper->cursor);
    }
    node = reaper_here(reaper, tree);
    for (uint32_t i = 0; i < REAPER_PIECE_NODES && node != NULL; i++) {
        const struct node *next = tree_linked_next(tree, node);
        struct reaper_node facts = reaper_look(node);

        if (reaper_is_due(&facts, reaper->unused_ms, wall_ms)) {
            bytes_clear(&reaper->due_path);
            node_path(node, true, &reaper->due_path);
            reaper_stop_at(reaper, next, now_us);
            if (reaper->next_us < now_us + reaper->pace_us) {
                reaper->next_us = now_us + reaper->pace_us;
            }
            *path = bytes_span(&reaper->due_path);
            return !reaper->due_path.failed;
        }
        node = next;
    }
    reaper->next_us = now_us;
    reaper_stop_at(reaper, node, now_us);
    return false;
}
