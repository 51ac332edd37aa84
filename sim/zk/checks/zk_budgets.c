/* zk_budgets.c - the check `budgets`: a server releases every byte that it counts against a memory
 * budget, and the work of one step is bounded.
 *
 * A leak would show only after weeks, as a server that throttles its clients for no reason. So each
 * counter is compared with what the server really holds; with nothing in progress, that is zero.
 * There are no exemptions. */
#include "protocol/connections/connection.h"
#include "protocol/connections/reply.h"
#include "protocol/server/server_state.h"
#include "sim/zk/checks/zk_checks.h"

#include <inttypes.h>

#define STEP_PIECES 5u

struct holdings {
    uint64_t requests, copied_bytes, large_bytes, upload_bytes, unread_bytes;
    struct connections_load load;
    double shared_bytes; /* each reference counts for its share of a value */
};

static void compare(struct zk_run *zk, uint32_t process, const char *what, uint64_t counted,
                    uint64_t held)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (counted == held) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s counts %" PRIu64 "%s against its budget, but holds %" PRIu64,
                sim_name(zk->run->sim, process), counted, what, held);
    zk_fail(zk, ZK_CHECK_BUDGETS, &text);
}

static void add_connection(struct zk_run *zk, uint32_t process, const struct connection *connection,
                           struct holdings *sum)
{
    const struct held_piece *piece;
    const struct conn_item *item;
    uint64_t request_bytes = 0;
    uint64_t copied_bytes = 0;
    uint64_t response_bytes = 0;

    for (uint64_t i = 0; (item = conn_item_at(connection, i)) != NULL; i++) {
        request_bytes += item->frame_bytes;
        sum->large_bytes += item->large_bytes;
        copied_bytes += item->for_resend ? 0 : item->len;
        response_bytes += item->response_bytes;
    }
    if (connection->phase == CONN_DEAD) {
        return; /* its queue is freed in the next step */
    }
    sum->requests += conn_queue_count(connection);
    if (connection->queue.sent_writes + connection->queue.open_syncs > 0) {
        sum->load.requests += conn_queue_count(connection);
        sum->load.request_bytes += request_bytes;
        sum->load.response_bytes += response_bytes;
    }
    sum->copied_bytes += copied_bytes;
    sum->upload_bytes += connection->flow.upload_bytes;
    sum->unread_bytes += connection->unread.sent_bytes;
    for (uint64_t i = 0; (piece = ring_at(&connection->held.pieces, i)) != NULL; i++) {
        if (piece->value != NULL) {
            sum->shared_bytes += (double)piece->value->len / piece->value->refs;
        } else {
            sum->unread_bytes += piece->bytes.len - (i == 0 ? connection->held.front_sent : 0);
        }
    }
    compare(zk, process, " bytes of queued requests", connection->queue.copied_bytes, copied_bytes);
    compare(zk, process, " bytes of expected responses", connection->queue.response_bytes,
            response_bytes);
}

static void check_connections(struct zk_run *zk, uint32_t process,
                              const struct connections *connections)
{
    const struct list *lists[] = {&connections->table.all, &connections->table.dead};
    const struct shared_value *listed = connections->values.listed;
    const struct connections_load *load = &connections->queues.load;
    struct holdings sum = {0};

    for (uint32_t i = 0; i < 2; i++) {
        for (struct list *link = lists[i]->next; link != lists[i]; link = link->next) {
            add_connection(zk, process, LIST_ITEM(link, struct connection, link), &sum);
        }
    }
    compare(zk, process, " outstanding requests", connections->queues.outstanding, sum.requests);
    compare(zk, process, " requests in progress", load->requests, sum.load.requests);
    compare(zk, process, " bytes of outstanding requests", load->request_bytes,
            sum.load.request_bytes);
    compare(zk, process, " bytes of responses in progress", load->response_bytes,
            sum.load.response_bytes);
    compare(zk, process, " bytes of waiting requests", connections->queues.copied_bytes,
            sum.copied_bytes);
    compare(zk, process, " bytes of incomplete requests", connections->flow.upload_bytes,
            sum.upload_bytes);
    compare(zk, process, " bytes of large requests", connections->queues.large_bytes,
            sum.large_bytes);
    if (listed != NULL) {
        sum.shared_bytes += (double)listed->len / listed->refs;
    }
    compare(zk, process, " bytes of unread responses", connections->unread.bytes,
            sum.unread_bytes + (uint64_t)(sum.shared_bytes + 0.5));
}

/* A step begins no further piece of work once it has spent terrarium.stepWork. The last piece is
 * a read with its copies, and the slices of background work follow it. */
static void check_work(struct zk_run *zk, uint32_t process, const struct connections *connections)
{
    uint64_t limit = connections->options.step_work;
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (connections->work.most <= STEP_PIECES * (limit + WORK_WATCH)) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s has done %llu units of work in one step, with terrarium.stepWork=%llu",
                sim_name(zk->run->sim, process), (unsigned long long)connections->work.most,
                (unsigned long long)limit);
    zk_fail(zk, ZK_CHECK_BUDGETS, &text);
}

static void check_server(struct zk_run *zk, uint32_t process)
{
    const struct server *server = sim_self(zk->run->sim, process);
    const struct zab_leader *leader;

    if (server == NULL || !server->booted) {
        return;
    }
    zk_meets(zk, ZK_CHECK_BUDGETS, true);
    leader = &server->leader;
    check_connections(zk, process, server->connections);
    check_work(zk, process, server->connections);
    if (ring_count(&server->waiting) == 0) {
        compare(zk, process, " bytes of requests that wait to be proposed", server->waiting_bytes,
                0);
    }
    if (leader->phase == LEADER_BROADCAST && leader->committed == leader->proposed &&
        leader->logged == leader->proposed) {
        compare(zk, process, " bytes of proposals in flight", zab_leader_flight(leader), 0);
    }
    if (server_holds_leader(server) &&
        store_durable_zxid(server->store) == history_last_zxid(&server->history)) {
        compare(zk, process, " bytes of proposals that are not logged",
                zab_backlog_behind(&server->unlogged, &server->logged), 0);
    }
}

static void after_retired(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    (void)effect;
    check_server(zk, process);
}

const struct zk_family zk_budgets_family = {
    .checks = ZK_CHECK_BIT(BUDGETS),
    .finish_server = check_server,
    .after_trace = {[TRACE_RETIRED] = after_retired},
};
