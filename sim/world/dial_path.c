/* dial_path.c - what lies between a dial and the first byte: a proxy, and further round trips.
 *
 * A connection through a proxy is like any other while its target answers. Otherwise the proxy
 * answers alone, and the connection is `stranded`: its dialer can send, and nothing arrives. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/world/world.h"

struct sim_dial_path sim_get_dial_path(const struct sim *sim, uint32_t from, uint32_t to)
{
    return sim_pair_at(sim, from, to)->dial_path;
}

/* A proxy that goes away takes its stranded connections with it. */
static void path_close_stranded(struct sim *sim, uint32_t from, uint32_t to)
{
    struct list *ends = &sim->processes[from]->ends;

    for (struct list *at = ends->next; at != ends; at = at->next) {
        uint32_t side;
        struct sim_conn *conn = sim_conn_of(LIST_ITEM(at, struct sim_end, link), &side);

        if (conn->stranded && conn->ends[1].process == to) {
            sim_flow_mark(sim, conn, 1, SEGMENT_GONE, sim->now_us);
        }
    }
}

void sim_set_dial_path(struct sim *sim, uint32_t from, uint32_t to, struct sim_dial_path path)
{
    struct sim_dial_path *old = &sim_pair_at(sim, from, to)->dial_path;

    ENSURE(from < sim->process_count && to < sim->process_count);
    if (old->proxy != path.proxy) {
        path_close_stranded(sim, from, to);
    }
    *old = path;
}

/* ---- proxies ---- */

bool sim_proxy_answers(struct sim *sim, struct sim_conn *conn, uint64_t failed_us)
{
    const uint32_t from = conn->ends[0].process;
    const uint32_t to = conn->ends[1].process;
    const struct sim_dial_path path = sim_get_dial_path(sim, from, to);
    const bool closes = path.proxy == SIM_PROXY_CLOSES;

    ENSURE(!conn->accepted);
    if (path.proxy == SIM_PROXY_NONE) {
        return false;
    }
    sim_impact_if(sim, true, SIM_IMPACT_PROXIED, from, to);
    sim_flow_clear(&conn->flows[0]);
    conn->stranded = true;
    conn->proxy_closes_us = closes ? failed_us : UINT64_MAX;
    if (path.round_trips == 0) {
        sim_flow_mark(sim, conn, 1, SEGMENT_OPEN, sim->now_us);
    } else { /* the handshake needs the target, so the dialer never gets IN_OPENED */
        sim_flow_mark(sim, conn, 1, SEGMENT_GONE, closes ? failed_us : conn->dial_us + SIM_DIAL_US);
    }
    return true;
}

void sim_proxy_opens(struct sim *sim, struct sim_conn *conn)
{
    ENSURE(conn->stranded);
    if (conn->proxy_closes_us != UINT64_MAX) {
        sim_flow_mark(sim, conn, 1, SEGMENT_GONE, conn->proxy_closes_us);
    }
}

/* ---- handshakes ---- */

static void path_tell_progress(struct sim *sim, const struct sim_process *p,
                               const struct sim_listener *listener)
{
    struct sim_scheduled *scheduled;

    if (listener->tell_handshakes && listener->told) {
        scheduled = sim_scheduled_make(sim, SCHEDULED_HANDSHAKE, p->index, span_make(NULL, 0));
        scheduled->id = listener->id;
        sim_scheduled_send(sim, scheduled, sim->now_us);
    }
}

/* The SYN stands for each of the dialer's messages in turn, so a fault can hit any of them. The
 * first one is TCP's own, of which the acceptor's process learns nothing. */
bool sim_handshake_continues(struct sim *sim, struct sim_conn *conn,
                             const struct sim_listener *listener, uint64_t back_us)
{
    const uint32_t from = conn->ends[0].process;
    const uint32_t to = conn->ends[1].process;
    struct sim_flow *flow = &conn->flows[0];
    struct sim_segment *syn = sim_flow_segment(flow, 0);

    ENSURE(syn->mark == SEGMENT_SYN);
    if (conn->round_trips > 0) {
        path_tell_progress(sim, sim->processes[to], listener);
    }
    if (conn->round_trips >= sim_get_dial_path(sim, from, to).round_trips) {
        return false;
    }
    sim_impact_if(sim, true, SIM_IMPACT_HANDSHAKE, from, to);
    conn->round_trips++;
    syn->due_us = back_us + sim_link_delay(sim, from, to, DRAW_SYN);
    flow->last_due_us = MAX(syn->due_us, flow->last_due_us);
    sim_flow_arm(sim, conn, 0);
    return true;
}
