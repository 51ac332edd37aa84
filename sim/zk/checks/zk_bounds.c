/* zk_bounds.c - a part of the check `budgets`: no queue that another server can grow exceeds its
 * bound in protocol/bounds.md.
 *
 * A flood drains within milliseconds, so a server is judged whenever it sends to another one. The
 * simulator can deliver a whole flood in one step, whose replies are then all in memory. A queue
 * that has begun its lag files is therefore left to the rules of zk_lag.c.
 *
 * Exempt: Byzantine servers. */
#include "protocol/config/budget.h"
#include "protocol/server/server_state.h"
#include "protocol/zab/zab_peer.h"
#include "sim/world/outside.h"
#include "sim/zk/checks/zk_checks.h"

#include <inttypes.h>

struct bound {
    const char *what;
    uint64_t used, most;
};

static void judge(struct zk_run *zk, uint32_t process, struct bound bound)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (bound.used <= bound.most) {
        return;
    }
    zk_text_begin(zk, &text, buffer, process);
    text_format(&text, " keeps %" PRIu64 " %s in memory, but its bound is %" PRIu64, bound.used,
                bound.what, bound.most);
    zk_fail(zk, ZK_CHECK_BUDGETS, &text);
}

static void judge_learners(struct zk_run *zk, uint32_t process, const struct zab_leader *leader)
{
    const struct config *config = leader->deps.config;

    if (leader->phase != LEADER_BROADCAST || config->lag_file_bytes == 0) {
        return;
    }
    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        const struct zab_queue *queue = &LIST_ITEM(link, struct zab_peer, link)->wire.held;
        const uint64_t flight_bytes = leader->observer_master ? 0 : zab_leader_flight(leader);

        if (queue->spill == nullptr) {
            judge(zk, process,
                  (struct bound){"bytes for one learner", zab_queue_bytes(queue),
                                 2u * flight_bytes +
                                     MAX(budget_lag(config), budget_part(config, 8, 1))});
        }
    }
}

static void on_peer_send(struct zk_run *zk, const struct sim_event *event)
{
    const uint32_t process = event->process;
    const struct server *server;

    if (event->dialer || !zk_is_server(zk, process) || zk->programs.has_server ||
        guest_lies(zk->run, process) || sim_is_outside(zk->run->sim)) {
        return;
    }
    server = sim_self(zk->run->sim, process);
    if (server == nullptr || !server->booted || server->mem->refused > 0) {
        return;
    }
    judge_learners(zk, process, &server->leader);
    judge_learners(zk, process, &server->observer_master.leader);
    if (server->role == ROLE_LEADING) {
        judge(zk, process,
              (struct bound){"revalidations", ring_count(&server->renewals), SERVER_RENEWALS_MAX});
    }
}

const struct zk_family zk_bounds_family = {
    .checks = ZK_CHECK_BIT(BUDGETS),
    .on_peer_send = on_peer_send,
};
