/* connections_work.c - limits the work that one step does for clients, so that timers and other
 * servers never wait long for the event loop.
 *
 * A step stops taking requests and answering reads when it has spent terrarium.stepWork. Requests
 * then stay with the driver, and queued reads wait here for their turn. Work that has waited is
 * done only in steps of the timer, which the driver alternates with all other input. */
#include "base/minmax.h"
#include "protocol/connections/connections_internal.h"

void connections_work_init(struct connections *connections)
{
    list_init(&connections->work.turns);
    list_init(&connections->work.listers);
}

void connections_work_add(struct connections *connections, uint64_t work)
{
    connections->work.spent += work;
    if (connections->work.spent > connections->work.most) {
        connections->work.most = connections->work.spent;
    }
}

void connections_work_add_whole(struct connections *connections, uint64_t work)
{
    uint64_t limit = connections->options.step_work;

    connections_work_add(connections, MIN(work, limit));
}

bool connections_work_is_spent(const struct connections *connections)
{
    return connections->work.spent >= connections->options.step_work;
}

uint64_t connections_work_slice(const struct connections *connections, uint64_t cost)
{
    return (connections->options.step_work + cost - 1u) / cost;
}

void conn_work_wait(struct connections *connections, struct connection *connection, bool listing)
{
    if (listing || list_empty(&connection->turn_link)) {
        list_take(&connection->turn_link);
        list_push(listing ? &connections->work.listers : &connections->work.turns,
                  &connection->turn_link);
    }
}

void connections_work_reap(struct connections *connections)
{
    uint64_t most = connections_work_slice(connections, 2u * WORK_WATCH);

    connections_work_add(connections, watch_reap(connections->watches, most) * WORK_WATCH);
}

void conn_work_forget(struct connections *connections, struct connection *connection)
{
    list_take(&connection->turn_link);
    if (connections->watches != NULL) {
        bool behind = watch_has_retired(connections->watches);

        watch_retire_conn(connections->watches, connection->conn);
        if (!behind && !connections_work_is_spent(connections)) {
            connections_work_reap(connections);
        }
    }
}

static bool work_waits(const struct connections *connections)
{
    return (connections->watches != NULL && watch_has_retired(connections->watches)) ||
           (connections->serving &&
            (!list_empty(&connections->work.turns) || !list_empty(&connections->work.listers) ||
             connections->values.listed != NULL));
}

bool connections_work_is_due(struct connections *connections, const struct input *in)
{
    if (in->kind != IN_WAKE || in->mono_us < connections->work.next_us ||
        !work_waits(connections)) {
        return false;
    }
    connections->work.next_us = in->mono_us + WORK_GAP_US;
    connections->work.slices++;
    return true;
}

struct connection *conn_work_take_turn(struct connections *connections)
{
    struct connection *connection;

    if (list_empty(&connections->work.turns) || connections_work_is_spent(connections)) {
        return NULL;
    }
    connection = LIST_ITEM(connections->work.turns.next, struct connection, turn_link);
    list_take(&connection->turn_link);
    return connection;
}

void connections_work_set_wake(const struct connections *connections, struct fx *fx)
{
    if (work_waits(connections)) {
        fx_wake(fx, MAX(connections->work.next_us, connections->now_us));
    }
}
