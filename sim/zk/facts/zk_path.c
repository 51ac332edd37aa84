/* zk_path.c - since when the path of a request has been free of faults, and how slow it is.
 *
 * The path leads from the client over its server, and perhaps an observer master, to the leader and
 * to one quorum. A fault anywhere else excuses nothing: that is what an ensemble is for. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/runner/builtin.h"
#include "sim/world/faults.h"
#include "sim/zk/facts/zk_facts.h"

static uint64_t later(uint64_t one, uint64_t other)
{
    return MAX(one, other);
}

bool zk_is_well_for(const struct zk_run *zk, uint64_t well_us, uint64_t span_us)
{
    return well_us == 0 || (well_us != GUEST_UNWELL && sim_now(zk->run->sim) - well_us >= span_us);
}

uint64_t zk_recovery_us(const struct zk_run *zk)
{
    return config_us(zk->config.tick_ms) * (uint64_t)(zk->config.sync_ticks + 2);
}

/* Here and below, `prompt` makes a slow or failing disk a fault. */
static uint64_t process_well_us(const struct zk_run *zk, bool prompt, uint32_t process)
{
    return prompt && (guest_disk_is_slow(zk->run, process) || guest_disk_fails(zk->run, process))
               ? GUEST_UNWELL
               : guest_process_well_us(zk->run, process);
}

static uint64_t pair_well_us(const struct zk_run *zk, bool prompt, uint32_t one, uint32_t other)
{
    uint64_t since_us = later(process_well_us(zk, prompt, one), process_well_us(zk, prompt, other));

    return since_us == GUEST_UNWELL ? since_us
                                    : later(since_us, guest_link_well_us(zk->run, one, other));
}

uint32_t zk_leader_of(const struct zk_run *zk, uint32_t process)
{
    const struct zk_server *server = &zk->servers[process];

    /* An observer may have elected a former leader, so ask its observer master. */
    if (server->role == ROLE_OBSERVING && server->serving && zk_is_server(zk, server->synced_by) &&
        zk->servers[server->synced_by].role == ROLE_FOLLOWING) {
        server = &zk->servers[server->synced_by];
    }
    if (server->role == ROLE_LEADING || server->role == ROLE_STANDALONE) {
        return process;
    }
    return server->follows <= 0 ? SIM_NONE : zk_process(zk, server->follows);
}

/* The connection of a learner to the server that has synchronised it. The learner may need
 * syncLimit to notice that the other end is gone. */
static uint64_t hop_well_us(const struct zk_run *zk, bool prompt, uint32_t process,
                            uint32_t upstream)
{
    const struct zk_server *learner = &zk->servers[process];
    const struct zk_server *other = &zk->servers[upstream];

    if (!learner->serving || learner->dropped || !other->serving ||
        other->serves_epoch != learner->serves_epoch || other->role_us > learner->serving_us ||
        sim_broken_us(zk->run->sim, process, upstream) >= later(learner->role_us, 1)) {
        return GUEST_UNWELL;
    }
    return pair_well_us(zk, prompt, process, upstream);
}

static uint64_t learner_well_us(const struct zk_run *zk, bool prompt, uint32_t process,
                                uint32_t leader)
{
    const struct zk_server *server = &zk->servers[process];
    uint32_t master = server->synced_by;

    if (process == leader) {
        return server->serving ? process_well_us(zk, prompt, leader) : GUEST_UNWELL;
    }
    if (server->role != ROLE_OBSERVING || master == leader || !zk_is_server(zk, master)) {
        return hop_well_us(zk, prompt, process, leader);
    }
    return later(hop_well_us(zk, prompt, process, master), hop_well_us(zk, prompt, master, leader));
}

/* The followers are added in the order in which they became well, until they suffice. A follower
 * that has joined later counts from then on, and so does another membership. */
static uint64_t quorum_well_us(const struct zk_run *zk, bool prompt, uint32_t leader)
{
    const struct zk_server *servers = zk->servers;
    uint64_t well_us[ZK_SERVERS_MAX];
    uint64_t since_us = later(learner_well_us(zk, prompt, leader, leader), zk->members_us);
    uint64_t heard = 1ull << leader;

    ENSURE(zk->server_count > 0);
    for (uint32_t p = 0; p < zk->server_count; p++) {
        well_us[p] =
            servers[p].role != ROLE_FOLLOWING ? GUEST_UNWELL : hop_well_us(zk, prompt, p, leader);
        well_us[p] = later(well_us[p], servers[p].serving_us);
    }
    while (!zk->standalone && since_us != GUEST_UNWELL &&
           !(zk_has_quorum(zk, heard) && zk_has_quorum_for(zk, heard, servers[leader].durable))) {
        uint32_t best = 0;

        for (uint32_t p = 1; p < zk->server_count; p++) {
            best = well_us[p] < well_us[best] ? p : best;
        }
        since_us = later(since_us, well_us[best]);
        well_us[best] = GUEST_UNWELL;
        heard |= 1ull << best;
    }
    return since_us;
}

static uint64_t server_well_us(const struct zk_run *zk, bool prompt, uint32_t process)
{
    uint32_t leader = zk->servers[process].serving ? zk_leader_of(zk, process) : SIM_NONE;
    uint64_t since_us =
        leader == SIM_NONE ? GUEST_UNWELL : learner_well_us(zk, prompt, process, leader);

    return since_us == GUEST_UNWELL ? since_us
                                    : later(since_us, quorum_well_us(zk, prompt, leader));
}

uint64_t zk_client_well_us(const struct zk_run *zk, const struct zk_client *client, bool prompt)
{
    uint64_t since_us;

    /* A restart or a break may have ended the connection silently. */
    if (!zk_is_server(zk, client->server) ||
        client->state_us < zk->servers[client->server].started_us ||
        (client->conn.greeted &&
         client->conn.greeted_us < zk->servers[client->server].started_us) ||
        client->state_us <= sim_broken_us(zk->run->sim, client->process, client->server)) {
        return GUEST_UNWELL;
    }
    since_us = pair_well_us(zk, prompt, client->process, client->server);
    return since_us == GUEST_UNWELL ? since_us
                                    : later(since_us, server_well_us(zk, prompt, client->server));
}

uint64_t zk_pair_well_us(const struct zk_run *zk, uint32_t one, uint32_t other)
{
    return pair_well_us(zk, true, one, other);
}

uint64_t zk_learner_well_us(const struct zk_run *zk, uint32_t process, uint32_t leader)
{
    return learner_well_us(zk, true, process, leader);
}

uint64_t zk_server_well_us(const struct zk_run *zk, uint32_t process)
{
    return server_well_us(zk, true, process);
}

uint64_t zk_commits_calm_us(const struct zk_run *zk, uint32_t process)
{
    uint64_t since_us = zk_server_well_us(zk, process);

    if (since_us < zk->servers[process].serving_us) {
        since_us = zk->servers[process].serving_us;
    }
    return since_us == GUEST_UNWELL ? 0 : sim_now(zk->run->sim) - since_us;
}

uint64_t zk_heartbeats_well_us(const struct zk_run *zk, const struct zk_session *session,
                               uint32_t leader)
{
    uint32_t client = zk->clients[session->client].process;
    uint64_t since_us = process_well_us(zk, true, leader);

    for (uint32_t p = 0; p < zk->server_count; p++) {
        const struct zk_server *server = &zk->servers[p];
        bool relays = server->role == ROLE_FOLLOWING && zk->config.observer_master_port != 0;

        if ((session->sent_to >> p & 1) == 0 && !relays) {
            continue;
        }
        since_us = later(since_us, guest_link_well_us(zk->run, client, p));
        since_us = later(since_us, guest_link_well_us(zk->run, p, leader));
        since_us = later(since_us, sim_is_up(zk->run->sim, p)
                                       ? later(process_well_us(zk, true, p), server->serving_us)
                                       : server->down_us);
    }
    return since_us;
}

/* The longest delay of a link between two processes that is not due to a fault. */
static uint64_t usual_delay_us(const struct zk_run *zk, uint32_t one, uint32_t other)
{
    struct sim_link there;
    struct sim_link back;

    sim_get_link(zk->run->sim, one, other, &there);
    sim_get_link(zk->run->sim, other, one, &back);
    return one == other || guest_link_well_us(zk->run, one, other) == GUEST_UNWELL
               ? 0
               : later(there.delay_max_us, back.delay_max_us);
}

uint64_t zk_slowness_us(const struct zk_run *zk, uint32_t client, uint32_t server)
{
    uint32_t leader = zk_leader_of(zk, server);
    struct sim_link link;
    struct sim_disk disk;
    uint64_t link_us;
    uint64_t disk_us;

    sim_get_link(zk->run->sim, client, server, &link);
    sim_get_disk(zk->run->sim, server, &disk);
    link_us = later(link.delay_max_us, usual_delay_us(zk, client, server));
    disk_us = (uint64_t)disk.sync_max_us + disk.read_us;
    for (uint32_t p = 0; p < zk->server_count && leader != SIM_NONE; p++) {
        sim_get_disk(zk->run->sim, p, &disk);
        link_us =
            later(link_us, later(usual_delay_us(zk, p, leader), usual_delay_us(zk, p, server)));
        disk_us = later(disk_us, guest_disk_is_slow(zk->run, p) ? 0 : disk.sync_max_us);
    }
    return ZK_DELAYS_MAX * (link_us + disk_us);
}
