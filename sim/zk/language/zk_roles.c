/* zk_roles.c - symbolic roles of scenario files, resolved when a line fires. */
#include "sim/zk/zk_guest.h"
#include "sim/zk/zk_tables.h"

/* The index-th server for which `fits` is true (from 1; 0 means 1). */
static void resolve_nth(struct guest_run *run, uint32_t index, struct guest_set *set,
                        bool (*fits)(const struct zk_run *zk, uint32_t process))
{
    const struct zk_run *zk = run->state;
    uint32_t nth = index == 0 ? 1 : index;

    for (uint32_t p = 0; p < zk->server_count; p++) {
        if (fits(zk, p) && --nth == 0) {
            guest_set_add(set, p);
            return;
        }
    }
}

static void resolve_leader(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    const struct zk_run *zk = run->state;

    (void)index;
    if (zk->standalone) {
        guest_set_add(set, 0);
    } else if (zk->leader != SIM_NONE && sim_is_up(run->sim, zk->leader) &&
               zk->servers[zk->leader].role == ROLE_LEADING &&
               zk->servers[zk->leader].current == zk->epoch) {
        guest_set_add(set, zk->leader);
    }
}

static void resolve_deposed(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    const struct zk_run *zk = run->state;

    (void)index;
    if (zk->leader_before != SIM_NONE) {
        guest_set_add(set, zk->leader_before);
    }
}

static bool is_follower(const struct zk_run *zk, uint32_t process)
{
    return zk->servers[process].role == ROLE_FOLLOWING;
}

static bool is_joiner(const struct zk_run *zk, uint32_t process)
{
    return !zk_is_member(zk, process);
}

static bool is_looker(const struct zk_run *zk, uint32_t process)
{
    return zk->servers[process].role == ROLE_LOOKING;
}

static void resolve_follower(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    resolve_nth(run, index, set, is_follower);
}

static void resolve_observer(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    resolve_nth(run, index, set, zk_is_observer);
}

static void resolve_joiner(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    resolve_nth(run, index, set, is_joiner);
}

static void resolve_voter(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    resolve_nth(run, index, set, zk_is_voter);
}

static void resolve_looker(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    resolve_nth(run, index, set, is_looker);
}

static void resolve_followers(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    const struct zk_run *zk = run->state;

    (void)index;
    for (uint32_t p = 0; p < zk->server_count; p++) {
        if (is_follower(zk, p)) {
            guest_set_add(set, p);
        }
    }
}

static void resolve_observers(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    const struct zk_run *zk = run->state;

    (void)index;
    for (uint32_t p = 0; p < zk->server_count; p++) {
        if (zk_is_observer(zk, p)) {
            guest_set_add(set, p);
        }
    }
}

/* The leader and the first other voters, as many as a quorum needs. */
static void quorum_of(const struct zk_run *zk, struct guest_set *set)
{
    uint64_t bits = 0;

    if (zk->leader != SIM_NONE) {
        guest_set_add(set, zk->leader);
        // NOLINTNEXTLINE(clang-analyzer-core.BitwiseShift): there are at most 64 servers
        bits = 1ull << zk->leader;
    }
    for (uint32_t p = 0; p < zk->server_count && !zk_has_quorum(zk, bits); p++) {
        if (zk_is_voter(zk, p) && p != zk->leader) {
            guest_set_add(set, p);
            bits |= 1ull << p;
        }
    }
}

static void resolve_quorum(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    (void)index;
    quorum_of(run->state, set);
}

static void resolve_minority(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    const struct zk_run *zk = run->state;
    struct guest_set quorum = {0};

    (void)index;
    quorum_of(zk, &quorum);
    for (uint32_t p = 0; p < zk->server_count; p++) {
        if (zk_is_voter(zk, p) && !guest_set_has(&quorum, p)) {
            guest_set_add(set, p);
        }
    }
}

/* The server that the index-th client is connected to, or was last. */
static void resolve_host(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    const struct zk_run *zk = run->state;
    uint32_t nth = index == 0 ? 0 : index - 1;

    if (nth < zk->client_count && zk->clients[nth].session != 0 &&
        zk->clients[nth].server != SIM_NONE) {
        guest_set_add(set, zk->clients[nth].server);
    } else if (nth < zk->client_count) {
        guest_set_add(set, zk_client_server(zk, &zk->clients[nth]));
    }
}

const struct guest_role zk_roles[] = {
    {"leader", false,
     "the leader of the newest established epoch, if it is running and has not stepped down",
     resolve_leader},
    {"deposed", false, "the previous leader, in whatever state it is now", resolve_deposed},
    {"follower", true, "a follower, in order of id", resolve_follower},
    {"followers", false, "all followers", resolve_followers},
    {"observer", true, "an observer, in order of id", resolve_observer},
    {"observers", false, "all observers", resolve_observers},
    {"joiner", true, "a server that is not a member, in order of id", resolve_joiner},
    {"voter", true, "a voting server, in order of id", resolve_voter},
    {"looker", true, "a server that is looking for a leader, in order of id", resolve_looker},
    {"quorum", false, "the newest leader and just enough other voters for a quorum",
     resolve_quorum},
    {"minority", false, "the voters that are not in the role `quorum`", resolve_minority},
    {"host", true, "the server that the first (or N-th) client is connected to", resolve_host},
};
static_assert(sizeof(zk_roles) / sizeof(zk_roles[0]) == ZK_ROLES, "zk_tables.h knows how many");

/* ---- how many servers can have a role ---- */

/* Does `config=` contain a key that can change the members or their roles? */
static bool members_vary(const struct guest_value *config)
{
    static const char *const words[] = {"reconfigEnabled", "server.", "peerType", "dynamicConfig"};

    for (size_t at = 0; config->given && at < config->text.len; at++) {
        for (uint32_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
            size_t len = strlen(words[i]);

            if (at + len <= config->text.len && memcmp(config->text.at + at, words[i], len) == 0) {
                return true;
            }
        }
    }
    return false;
}

uint32_t zk_role_most(const struct guest_value *options, uint32_t clients, uint32_t role)
{
    void (*resolve)(struct guest_run *, uint32_t, struct guest_set *) =
        role < ZK_ROLES ? zk_roles[role].resolve : NULL; /* the rest are of other layers */
    uint32_t twin = options[ZK_OPTION_TWIN].number != 0 ? 1 : 0;
    uint32_t voters = (uint32_t)options[ZK_OPTION_VOTERS].number + twin;
    uint32_t observers = (uint32_t)options[ZK_OPTION_OBSERVERS].number;
    uint32_t joiners = (uint32_t)options[ZK_OPTION_JOINERS].number;

    if (resolve == resolve_host) {
        return clients;
    }
    if (resolve == resolve_looker) {
        return voters + observers + joiners;
    }
    if (members_vary(&options[ZK_OPTION_CONFIG])) {
        return UINT32_MAX;
    }
    if (resolve == resolve_follower || resolve == resolve_followers) {
        return voters - 1;
    }
    if (resolve == resolve_voter) {
        return voters;
    }
    if (resolve == resolve_observer || resolve == resolve_observers) {
        return observers;
    }
    return resolve == resolve_joiner ? joiners : UINT32_MAX;
}
