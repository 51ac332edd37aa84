/* connections_queue.c - stores the unanswered requests of each connection, and counts their bytes
 * against the budgets. connections_order.c decides when a request is submitted or answered. */
#include "base/ensure.h"
#include "base/prefetch.h"
#include "protocol/connections/connections_internal.h"

void conn_queue_init(struct connections *connections, struct connection *connection)
{
    ring_init(&connection->queue.items, connections->mem, (uint32_t)sizeof(struct conn_item));
}

/* Every change of a queue comes between queue_unload and queue_load. */
static void queue_load(struct connections *connections, const struct conn_queue *queue)
{
    struct connections_load *load = &connections->queues.load;

    if (queue->sent_writes + queue->open_syncs > 0) {
        load->requests += ring_count(&queue->items);
        load->request_bytes += queue->request_bytes;
        load->response_bytes += queue->response_bytes;
    }
    connections->queues.copied_bytes += queue->copied_bytes;
}

static void queue_unload(struct connections *connections, const struct conn_queue *queue)
{
    struct connections_load *load = &connections->queues.load;

    if (queue->sent_writes + queue->open_syncs > 0) {
        ENSURE(load->requests >= ring_count(&queue->items));
        load->requests -= ring_count(&queue->items);
        load->request_bytes -= queue->request_bytes;
        load->response_bytes -= queue->response_bytes;
    }
    connections->queues.copied_bytes -= queue->copied_bytes;
}

void conn_queue_abandon(struct connections *connections, const struct connection *connection)
{
    uint64_t count = conn_queue_count(connection);

    ENSURE(connections->queues.outstanding >= count);
    connections->queues.outstanding -= count;
    queue_unload(connections, &connection->queue);
}

/* Remove `item`, the front of the queue, and release the bytes that it counted. */
static void queue_remove(struct connections *connections, struct conn_queue *queue,
                         struct conn_item *item)
{
    struct connections_queues *totals = &connections->queues;

    if (!item->for_resend) {
        ENSURE(queue->copied_bytes >= item->len);
        queue->copied_bytes -= item->len;
    }
    ENSURE(queue->response_bytes >= item->response_bytes);
    ENSURE(totals->large_bytes >= item->large_bytes);
    ENSURE(queue->request_bytes >= item->frame_bytes);
    queue->response_bytes -= item->response_bytes;
    queue->long_reads -= item->is_long ? 1u : 0u;
    totals->large_bytes -= item->large_bytes;
    queue->request_bytes -= item->frame_bytes;
    mem_put(connections->mem, item->bytes, item->len);
    ring_pop(&queue->items);
}

void conn_queue_drop(struct connections *connections, struct connection *connection)
{
    struct conn_queue *queue = &connection->queue;
    struct conn_item *item;

    while ((item = ring_at(&queue->items, 0)) != NULL) {
        queue_remove(connections, queue, item);
    }
    ENSURE(queue->copied_bytes == 0);
    ENSURE(queue->response_bytes == 0);
    ring_drop(&queue->items);
}

/* Give `item` a copy of `bytes`. */
static enum err queue_copy(struct connections *connections, struct conn_queue *queue,
                           struct conn_item *item, struct span bytes)
{
    ENSURE(item->bytes == NULL);
    if (bytes.len == 0) {
        return ERR_OK;
    }
    item->bytes = mem_get(connections->mem, bytes.len);
    if (item->bytes == NULL) {
        return ERR_MEMORY;
    }
    prefetch_copy(item->bytes, bytes.at, bytes.len);
    item->len = (uint32_t)bytes.len;
    if (!item->for_resend) {
        queue->copied_bytes += bytes.len;
    }
    return ERR_OK;
}

static void queue_count_write(struct conn_queue *queue, const struct conn_item *item)
{
    if (queue->sent_writes + queue->held_writes == 0 ||
        queue->largest_write_bytes < item->frame_bytes) {
        queue->largest_write_bytes = item->frame_bytes;
    }
    if (item->ready) {
        /* A write never overtakes an earlier write or sync. */
        ENSURE(queue->held_writes == 0);
        ENSURE(queue->open_syncs == 0);
        queue->sent_writes++;
    } else {
        queue->held_writes++;
    }
}

enum err conn_queue_push(struct connections *connections, struct connection *connection,
                         const struct conn_item *item, struct span bytes)
{
    struct conn_queue *queue = &connection->queue;
    struct conn_item *place;
    enum err err;

    ENSURE(connection->phase != CONN_DEAD);
    queue_unload(connections, queue);
    place = ring_push(&queue->items);
    if (place == NULL) {
        queue_load(connections, queue);
        return ERR_MEMORY;
    }
    *place = *item;
    place->received_us = connections->now_us;
    place->large_bytes = connections->flow.large_frame_bytes;
    place->frame_bytes = connections->flow.frame_bytes;
    connections->queues.large_bytes += place->large_bytes;
    queue->request_bytes += place->frame_bytes;
    connections->queues.outstanding++;
    queue->response_bytes += place->response_bytes;
    queue->long_reads += place->is_long ? 1u : 0u;
    if (place->kind == ITEM_WRITE) {
        queue_count_write(queue, place);
    } else if (place->kind == ITEM_SYNC) {
        queue->open_syncs++;
    }
    metrics_add(connections->options.metrics, METRIC_SESSION_QUEUE, ring_count(&queue->items));
    err = queue_copy(connections, queue, place, bytes);
    queue_load(connections, queue);
    return err;
}

void conn_queue_pop(struct connections *connections, struct connection *connection)
{
    struct conn_queue *queue = &connection->queue;
    struct conn_item *item = ring_at(&queue->items, 0);

    ENSURE(connection->phase != CONN_DEAD);
    ENSURE(item != NULL);
    ENSURE(connections->queues.outstanding > 0);
    queue_unload(connections, queue);
    if (item->kind == ITEM_WRITE) {
        ENSURE(item->ready);
        ENSURE(queue->sent_writes > 0);
        queue->sent_writes--;
    } else if (item->kind == ITEM_SYNC) {
        ENSURE(item->ready);
    }
    queue_remove(connections, queue, item);
    queue_load(connections, queue);
    connections->queues.outstanding--;
    ENSURE((uint64_t)queue->sent_writes + queue->held_writes + queue->open_syncs <=
           ring_count(&queue->items));
}

void conn_queue_release_write(struct connections *connections, struct connection *connection,
                              uint64_t index)
{
    struct conn_queue *queue = &connection->queue;
    struct conn_item *item = ring_at(&queue->items, index);

    ENSURE(item != NULL);
    ENSURE(item->kind == ITEM_WRITE);
    ENSURE(!item->ready);
    ENSURE(queue->held_writes > 0);
    item->ready = true;
    queue_unload(connections, queue);
    queue->held_writes--;
    queue->sent_writes++;
    queue_load(connections, queue);
}

void conn_queue_finish_sync(struct connections *connections, struct connection *connection)
{
    struct conn_queue *queue = &connection->queue;
    struct conn_item *item;

    for (uint64_t i = 0; (item = ring_at(&queue->items, i)) != NULL; i++) {
        if (item->kind == ITEM_SYNC && !item->ready) {
            ENSURE(queue->open_syncs > 0);
            item->ready = true;
            queue_unload(connections, queue);
            queue->open_syncs--;
            queue_load(connections, queue);
            return;
        }
    }
    ENSURE(queue->open_syncs == 0);
}

void conn_queue_set_progress(struct connection *connection, uint32_t paths_done)
{
    struct conn_item *item = ring_at(&connection->queue.items, 0);

    ENSURE(item->kind == ITEM_READ);
    item->paths_done = paths_done;
}
