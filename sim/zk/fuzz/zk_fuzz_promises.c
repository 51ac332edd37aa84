/* zk_fuzz_promises.c - calm worlds that hold the servers to what the documentation promises about
 * requests, sessions, read-only mode and membership. The deadlines are far below the timeouts that
 * would otherwise hide a bug. */
#include "base/array.h"
#include "base/minmax.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

/* Often the last one, which is an observer if there are any. */
static uint64_t draw_server(struct fuzz *fuzz)
{
    uint64_t server = fuzz_between(fuzz, 1, fuzz_servers(fuzz));

    return fuzz_one_in(fuzz, 2) ? fuzz_servers(fuzz) : server;
}

/* ---- contention ---- */

#define CONTENTION_ROUND_MS 400u

/* Rounds of mixed requests (zk_fuzz_mixed.c). Then all servers restart, so their files must have
 * every kind of znode. If no server has crashed before, the newest snapshots may be corrupt. */
void fuzz_write_contention(struct fuzz *fuzz)
{
    static const char *const settings[] = {
        "enableEagerACLCheck=true",
        "closeSessionTxn.enabled=false",
        "terrarium.keepClients=false",
        "audit.enable=true",
        "forceSnapshotSync=true",
        "snapshot.compression.method=gz",
        "autopurge.purgeInterval=1s",
        "znode.container.maxNeverUsedIntervalMs=[10..400]",
        FUZZ_SUPER_DIGEST,
    };
    static const char *const rare_settings[] = {
        "terrarium.compat=3.8",
        "globalOutstandingLimit=[1..6]",
        "request_throttle_max_requests=[1..4]\nthrottled_op_wait_time=[1..10]",
        "terrarium.maxSessionRequests=[1..4]",
        "terrarium.maxWatches=[2..12]",
        "terrarium.maxNodes=[8..30]",
        "terrarium.maxTreeBytes=[2000..8000]",
        "DigestAuthenticationProvider.enabled=false",
    };
    uint64_t rounds = fuzz_between(fuzz, 4, 14);
    uint64_t local = fuzz_below(fuzz, 8);
    bool crashes = !fuzz_one_in(fuzz, 3);

    fuzz->clients = (uint32_t)fuzz_between(fuzz, 2, 3);
    fuzz->tick_ms = 2000;
    fuzz->voters = fuzz->ask->servers == 0 && fuzz->voters == 5 ? 3 : fuzz->voters;
    fuzz_choose_observers(fuzz);
    fuzz_set(fuzz, "znode.container.checkIntervalMs=[10..300]");
    fuzz_set(fuzz, fuzz_one_in(fuzz, 4) ? "" : "enforceQuota=true");
    fuzz_set(fuzz, local < 3 ? "localSessionsEnabled=true" : "");
    fuzz_set(fuzz, local < 2 ? "localSessionsUpgradingEnabled=true" : "");
    fuzz_set_some(fuzz, settings, ARRAY_COUNT(settings), 4);
    fuzz_set_some(fuzz, rare_settings, ARRAY_COUNT(rare_settings), 8);
    fuzz_add_options(fuzz, " snapcount=[16..40] commitlog=[4..100]");
    for (uint64_t i = 1; i <= fuzz->clients; i++) {
        fuzz_print(fuzz, "client    c# timeout=10s reopen=yes order=shuffle", i);
        fuzz_put(fuzz, fuzz_one_in(fuzz, 3) ? " renumber=yes\n" : "\n");
    }
    fuzz_begin_timeline(fuzz);
    if (fuzz_one_in(fuzz, 8)) { /* counters of zxids near the limits of 32 bits */
        uint64_t counter = (fuzz_between(fuzz, 1, 2) << 31) - 6;

        counter -= fuzz_below(fuzz, 40);
        fuzz_add(fuzz, WORLD_SETUP, "history   all base=1:# zxid=1:#\n", counter, counter + 2);
    }
    fuzz->kinds |= BIT(CUT) | BIT(BREAK) | (crashes ? KINDS_CRASH : 0);
    fuzz_write_queries(fuzz, 500 + rounds * CONTENTION_ROUND_MS);
    fuzz_write_mixed_rounds(fuzz, rounds, CONTENTION_ROUND_MS);
    fuzz_print(fuzz, "at #ms\nwithin 10s <expect> converged all\n",
               1500 + rounds * CONTENTION_ROUND_MS);
    fuzz_print(fuzz, "at +0s    clients exists / as r1\nwithin 10s <expect> r1 is over\n"
                     "at +0s    crash all\n");
    if (!crashes && fuzz->voters == 1 && fuzz_one_in(fuzz, 2)) {
        fuzz_put(fuzz, "at +0s    start all\nat +1s    s1 admin snapshot\nat +1s    crash all\n"
                       "at +0s    rot all snapshot.*\n");
    }
    fuzz_print(fuzz, "at +0s    start all\nwithin 10s <expect> converged all\n");
    fuzz_expect(fuzz, "never     expect halted\n");
}

/* ---- sessions ---- */

#define SESSION_TICK_MS UINT64_C(200)
#define SESSION_MAX_MS  (20u * SESSION_TICK_MS)

/* The session of c1 ends no sooner than its timeout after the last ping, and at most a few ticks
 * later. A shorter absence does not end it. */
static void put_absence(struct fuzz *fuzz, uint64_t timeout_ms)
{
    uint64_t how = fuzz_below(fuzz, 4);

    if (how == 0) {
        fuzz_print(fuzz, "break c1 <-> all\nat +0s    pause c1 for #ms\n",
                   fuzz_spread(fuzz, 1, timeout_ms / 3));
        fuzz_print(fuzz, "at +#ms\nwithin 1ms <expect> ephemerals c1 1\n", 2 * timeout_ms);
        return;
    }
    fuzz_put(fuzz, how == 1 ? "crash c1\n" : how == 2 ? "isolate c1\n" : "pause c1\n");
    fuzz_print(fuzz, "at +#ms\nwithin 1ms <expect> present /e1 at leader\n", timeout_ms * 5 / 8);
    fuzz_print(fuzz, "within #ms <expect> absent /e1 at all\n",
               timeout_ms * 3 / 8 + 3 * SESSION_TICK_MS);
    if (how != 1) {
        fuzz_print(fuzz,
                   "at +0s    heal\nat +0s    resume c1\nwithin 6s <expect> session c1 expired\n");
    }
}

/* Only its own server knows a local session, and must expire it. */
static void put_local_absence(struct fuzz *fuzz, uint64_t timeout_ms)
{
    fuzz_print(fuzz, "pause c1\nat +#ms\nwithin 1ms <expect> session c1 local\n",
               timeout_ms * 5 / 8);
    fuzz_print(fuzz, "within #ms <expect> not session c1 local\n",
               timeout_ms * 3 / 8 + 3 * SESSION_TICK_MS);
    fuzz_print(fuzz, "at +0s    resume c1\nwithin 6s <expect> session c1 expired\n");
}

/* Busy and idle clients share servers. Only the session of the client that disappears may end. */
void fuzz_write_sessions(struct fuzz *fuzz)
{
    static const char *const settings[] = {"terrarium.confirmHeartbeats=false",
                                           "terrarium.keepClients=false"};
    bool local = fuzz->voters > 1 && fuzz_one_in(fuzz, 3);
    bool stays_local = local && fuzz_one_in(fuzz, 2); /* the session of c1 */
    bool changes_leader = fuzz->voters > 1 && !local && fuzz_one_in(fuzz, 3);
    uint64_t timeout_ms = fuzz_between(fuzz, 2000, SESSION_MAX_MS + 1000);

    fuzz->tick_ms = SESSION_TICK_MS;
    fuzz->clients = (uint32_t)fuzz_between(fuzz, 3, 5);
    fuzz_choose_observers(fuzz);
    fuzz_set(fuzz, local ? "localSessionsEnabled=true\nlocalSessionsUpgradingEnabled=true" : "");
    fuzz_set_some(fuzz, settings, ARRAY_COUNT(settings), 2);
    fuzz_print(fuzz, "client    c1 timeout=#ms servers=s#\n", timeout_ms, draw_server(fuzz));
    for (uint64_t i = 2; i <= fuzz->clients; i++) {
        fuzz_print(fuzz, "client    c# timeout=#ms", i, fuzz_between(fuzz, 2000, SESSION_MAX_MS));
        fuzz_print(fuzz, " servers=s#\n", draw_server(fuzz));
    }
    fuzz_begin_timeline(fuzz);
    for (uint64_t i = 1; i <= fuzz->clients; i++) {
        if (i == 1 ? !stays_local : !fuzz_one_in(fuzz, 3)) {
            fuzz_print(fuzz, "at #ms c# create /e# -e\n", fuzz_between(fuzz, 1500, 2000), i, i);
        }
        if (i == fuzz->clients || fuzz_one_in(fuzz, 6)) {
            fuzz_print(fuzz, "at 1s\nevery #ms until 7s c# exists /\n", fuzz_spread(fuzz, 15, 200),
                       i);
        }
    }
    if (changes_leader) {
        fuzz_print(fuzz, fuzz_one_in(fuzz, 2) ? "at [2300..2600]ms leader hand-over\n"
                                              : "at [2300..2600]ms crash leader for [1..300]ms\n");
    }
    fuzz_print(fuzz, "at #ms ", fuzz_between(fuzz, 2300, 3500) + (changes_leader ? 3000 : 0));
    timeout_ms = MIN(timeout_ms, SESSION_MAX_MS);
    (stays_local ? put_local_absence : put_absence)(fuzz, timeout_ms);
    for (uint64_t i = 2; i <= fuzz->clients && fuzz->exact; i++) {
        fuzz_add(fuzz, WORLD_EXPECTATIONS, "never     expect session c# expired\n", i);
    }
}

/* ---- read-only mode ---- */

/* A follower or the leader loses its quorum. It serves what it has to the clients that accept that,
 * and these return to a writable server as soon as they can reach one. A leader may have shown them
 * a write that is lost. */
void fuzz_write_read_only(struct fuzz *fuzz)
{
    static const char *const settings[] = {
        "localSessionsEnabled=true\nlocalSessionsUpgradingEnabled=true",
        "terrarium.keepClients=false"};
    static const char *const writes[] = {"set /x0 \"2\"",       "create /x1 -e",
                                         "delete /x0",          "sync /",
                                         "multi \"set /x0 2\"", "setacl /x0 \"world:anyone:r\""};
    bool crash = fuzz_one_in(fuzz, 2);
    uint64_t alone = fuzz_one_in(fuzz, 2) ? 1 : 3;
    uint64_t timeout_s = fuzz_one_in(fuzz, 2) ? 4 : 40; /* a new epoch may have no transaction */

    fuzz->tick_ms = 200;
    fuzz_set(fuzz, "readonlymode.enabled=true\nmaxSessionTimeout=60000");
    fuzz_set_some(fuzz, settings, ARRAY_COUNT(settings), 2);
    fuzz_print(fuzz,
               "client    c1 timeout=#s servers=s#\n"
               "client    c2 timeout=4s servers=s#,s2 readonly=yes start=6s\n"
               "client    c3 timeout=4s servers=s# start=6s\n",
               timeout_s, alone, alone, alone);
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz, "at 1500ms c1 create /x0 \"1\"\nat [2000..2500]ms ");
    if (crash) {
        fuzz_print(fuzz, "crash {s2, s#}\n", 4 - alone);
    } else {
        fuzz_print(fuzz, "cut {s#, c2} <-> {s2, s#}\n", alone, 4 - alone);
    }
    fuzz_print(fuzz, "at +0s    c1 create /lost\nwithin 5s <expect> connected c2 to s#\n", alone);
    fuzz_print(fuzz, "at +0s    c2 get /x0 -w as r1\n"
                     "within 1s <expect> returned r1 \"1\"\nat +0s    c2 ");
    fuzz_put(fuzz, FUZZ_PICK(fuzz, writes));
    fuzz_print(fuzz, " as w1\nwithin 1s <expect> answered w1 NOTREADONLY\n"
                     "within 1ms <expect> not connected c3\n");
    fuzz_print(fuzz, crash ? "at +[1..1000]ms start all\nwithin 5s <expect> converged all\nat +3s\n"
                           : "at +[1..1000]ms heal c2 <-> s2\n"
                             "within 10s <expect> connected c2 to s2\n");
    fuzz_print(fuzz, "at +0s    c2 set /x0 \"3\" as w2\nwithin 3s <expect> w2 is acknowledged\n"
                     "within 1s <expect> fired c2 /x0 1\n");
}

/* ---- membership ---- */

#define MEMBERS 5u
/* After a power loss, or when its server has moved behind an observer master, a client loses its
 * connection at its next write. */
#define RECONNECTED                                                                                \
    "at +0s    c1 set / \"q\" as q1\nwithin 5s <expect> q1 is over\nwithin 5s <expect> connected " \
    "c1\n"

/* Sets of servers, with the bit 1 << id. */
struct roles {
    uint64_t voters, observers;
};

/* Change the roles of one or two servers. The voters that stay must be a quorum of the new ones,
 * or the leader refuses the change. */
static struct roles draw_roles(struct fuzz *fuzz, struct roles now)
{
    struct roles next = now;
    int count;

    for (uint64_t left = fuzz_between(fuzz, 1, 2); left > 0; left--) {
        uint64_t bit = 1ull << fuzz_between(fuzz, 1, MEMBERS);
        uint64_t role = fuzz_below(fuzz, 2) + ((now.voters & bit) != 0 ? 1 : 0);

        next.voters = role == 0 ? next.voters | bit : next.voters & ~bit;
        next.observers = role == 1 ? next.observers | bit : next.observers & ~bit;
    }
    count = __builtin_popcountll(next.voters);
    return count >= 2 && 2 * __builtin_popcountll(next.voters & now.voters) > count ? next : now;
}

static void put_list(struct fuzz *fuzz, const char *before, const char *between, struct roles roles)
{
    for (uint64_t id = 1; id <= MEMBERS; id++) {
        if (((roles.voters | roles.observers) >> id & 1) != 0) {
            fuzz_put(fuzz, before);
            fuzz_print(fuzz, (roles.observers >> id & 1) != 0 ? "s#:observer" : "s#", id);
            before = between;
        }
    }
}

static void put_change(struct fuzz *fuzz, struct roles now, struct roles next)
{
    fuzz_put(fuzz, "at +0s    c1 reconfig");
    if (fuzz_one_in(fuzz, 3) || (now.voters == next.voters && now.observers == next.observers)) {
        put_list(fuzz, " members=", ",", next);
    } else {
        put_list(fuzz, " add=", ",",
                 (struct roles){next.voters & ~now.voters, next.observers & ~now.observers});
        put_list(fuzz, " remove=", ",",
                 (struct roles){.voters = (now.voters | now.observers) &
                                          ~(next.voters | next.observers)});
    }
    fuzz_put(fuzz, "\n");
}

static void put_members_expected(struct fuzz *fuzz, struct roles roles)
{
    fuzz_print(fuzz, "within 5s <expect> members ");
    put_list(fuzz, "\"", " ", roles);
    fuzz_print(fuzz, "\" at all\nat +500ms\nwithin 5s <expect> converged all\n");
    for (uint64_t id = 1; id <= MEMBERS; id++) {
        if (((roles.voters | roles.observers) >> id & 1) != 0) {
            fuzz_print(fuzz, "within 1s <expect> ");
            fuzz_print(
                fuzz, (roles.voters >> id & 1) != 0 ? "not s# is observing\n" : "s# is observing\n",
                id);
        }
    }
}

/* Each valid change takes effect on all servers, also after a restart. No other request does. */
void fuzz_write_members(struct fuzz *fuzz)
{
    static const char *const settings[] = {"observerMasterPort=2889", "syncEnabled=false",
                                           "forceSnapshotSync=true", "terrarium.keepClients=false"};
    static const char *const refused[] = {"remove=s1,s2,s3,s4", "add=s4 version=9:9", "members=s1",
                                          "add=\"server.6=s1:2889:participant\""};
    static const char *const faults[] = {"crash all", "crash all power", "crash leader",
                                         "crash s[1..5]"};
    struct roles now = {.voters = 1 << 1 | 1 << 2 | 1 << 3};
    bool super = fuzz_one_in(fuzz, 2);

    fuzz->joiners = 2;
    fuzz->tick_ms = 2000;
    fuzz_set(fuzz, super ? "reconfigEnabled=true\n" FUZZ_SUPER_DIGEST : FUZZ_RECONFIG);
    fuzz_set_some(fuzz, settings, ARRAY_COUNT(settings), 4);
    fuzz_add_options(fuzz, " snapcount=[4..100]");
    fuzz_put(fuzz,
             "client    c1 timeout=30s order=shuffle\nclient    c2 timeout=30s order=shuffle\n");
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz,
               "at 0s     start all\nwithin 5s <expect> converged all\nwhen      connected c1\n");
    fuzz_print(fuzz, super ? "at +0s    c1 reconfig add=s4 as r1\nwithin 1s <expect> r1 is failed\n"
                             "at +0s    c1 auth digest \"super:root\"\n"
                           : "");
    for (uint64_t round = fuzz_between(fuzz, 2, 5); round > 0; round--) {
        struct roles next = draw_roles(fuzz, now);

        fuzz_print(fuzz, RECONNECTED);
        if (fuzz_one_in(fuzz, 3)) {
            fuzz_put(fuzz, "at +0s    c1 reconfig ");
            fuzz_put(fuzz, FUZZ_PICK(fuzz, refused));
            fuzz_put(fuzz, "\n");
        }
        fuzz_print(fuzz, "at +0s    c2 set / \"$n\" times=[1..4]\n");
        put_change(fuzz, now, next);
        if (fuzz_one_in(fuzz, 3)) { /* it is refused, or changes nothing */
            put_change(fuzz, now, next);
        }
        fuzz_print(fuzz, "at +[100..9000]us c2 create /m -s times=[1..4]\n");
        now = next;
        put_members_expected(fuzz, now);
        if (fuzz_one_in(fuzz, 2)) {
            fuzz_put(fuzz, "at +0s    ");
            fuzz_print(fuzz, FUZZ_PICK(fuzz, faults));
            fuzz_print(fuzz, "\nat +[1..500]ms start all\n");
            put_members_expected(fuzz, now);
        }
    }
    fuzz_print(fuzz, RECONNECTED
               "at +0s    c1 create /end as w1\nwithin 5s <expect> w1 is acknowledged\n");
    fuzz_expect(fuzz, "never     expect halted\n");
}
