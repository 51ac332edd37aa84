#include "base/array.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

/* - calm worlds. With many faults the checks can expect little: there may be no leader for a
 * minute, responses may be late, and a server needs memory for everything that is queued. In a calm
 * world the ensemble is healthy, has little memory and suffers only one disturbance, so it must
 * recover promptly. */

void fuzz_put_calm_world(struct fuzz *fuzz, const char *cluster)
{
    fuzz_print(fuzz, "cluster   zookeeper voters=# tick=#ms", (uint64_t)fuzz->voters,
               fuzz->tick_ms);
    fuzz_print(fuzz, cluster);
    fuzz_put(fuzz, "\n");
    for (uint64_t i = 1; i <= fuzz->clients; i++) {
        fuzz_print(fuzz, "client    c# timeout=#ms", i, fuzz->tick_ms * 20);
        if (i > 2 && fuzz->clients > 4) {
            fuzz_put(fuzz, " servers=s1"); /* concentrates the load of many clients on one server */
        }
        fuzz_put(fuzz, "\n");
    }
    fuzz_print(fuzz, FUZZ_CALM_TIMES);
}

/* Occasional bursts of requests, with nothing else that could wake a server. The check `answered`
 * requires a response to each. */
static void write_chains(struct fuzz *fuzz)
{
    static const char *const links[] = {
        "sync /",
        "sync /",
        "sync /",
        "set /x0 \"$n\"",
        "set /x0 \"$n\" times=[1..40]",
        "get /x0",
        "get /x0 times=[1..40]",
        "create /q- \"$n\" -s",
        "create /q- \"$n\" -s times=[1..20]",
        "set /x0 \"$n,\" bytes=[10000..400000]",
        "multi \"create /m-$n $n; set /x0 $n\"",
    };
    static const char *const ends[] = {
        "",
        "",
        "          deaf c1 for [10..1000]ms\n",
        "at +[1..5]ms break c1 <-> everyone\n",
        "at +[100..3000]us break c1 <-> everyone\n",
    };
    uint64_t times = fuzz_between(fuzz, 4, 12);

    fuzz->clients = (uint32_t)fuzz_between(fuzz, 1, 2);
    fuzz_put_calm_world(fuzz, "");
    fuzz_put(fuzz, "at 1s     c1 create /x0 \"0\"\n");
    for (uint64_t i = 0; i < times; i++) {
        uint64_t count = fuzz_between(fuzz, 2, 7);

        fuzz_print(fuzz, "at #ms\n", 2000 + i * 1500);
        for (uint64_t link = 0; link < count; link++) {
            fuzz_print(fuzz, "at +0ms   c# ", fuzz_between(fuzz, 1, fuzz->clients));
            fuzz_print(fuzz, links[fuzz_below(fuzz, ARRAY_COUNT(links))]);
            fuzz_put(fuzz, "\n");
        }
        fuzz_print(fuzz, ends[fuzz_below(fuzz, ARRAY_COUNT(ends))]);
    }
    fuzz_print(fuzz, "at #ms end\nrun       400s\n", 4000 + times * 1500);
}

/* Background maintenance of servers: snapshots, the removal of containers and TTL nodes, quotas,
 * local sessions that become global. Sometimes the leader is lost, and comes back. */
static void write_maintenance(struct fuzz *fuzz)
{
    static const char *const orders[] = {
        "create /box0 \"$n\" -c",
        "create /box0/k \"$n\"",
        "delete /box0/k",
        "delete /box0/k",
        "create /ttl0 \"$n\" ttl=[300..3000]ms",
        "set /ttl0 \"$n\"",
        "set /ttl0 \"$n\"",
        "create /x0/k0 \"$n,\" bytes=[1..4000]",
        "set /x0/k0 \"$n,\" bytes=[1..4000]",
        "set /x0/k0 \"$n\"",
        "set /x0 \"$n\"",
        "create /e-$n \"$n\" -e",
    };
    bool local = fuzz->voters > 1 && fuzz_one_in(fuzz, 2);
    uint64_t pauses = fuzz->voters > 1 && fuzz_one_in(fuzz, 2) ? fuzz_between(fuzz, 1, 4) : 0;

    fuzz->tick_ms = 200;
    fuzz_print(fuzz, "cluster   zookeeper voters=# tick=200ms", (uint64_t)fuzz->voters);
    fuzz_print(fuzz, " snapcount=[20..400] config=\"extendedTypesEnabled=true\\n"
                     "znode.container.checkIntervalMs=[100..1500]\\n"
                     "znode.container.maxPerMinute=[60..6000]");
    fuzz_print(fuzz, fuzz_one_in(fuzz, 2) ? "\\ntxnLogSizeLimitInKb=[1..64]" : "");
    fuzz_put(fuzz,
             local ? "\\nlocalSessionsEnabled=true\\nlocalSessionsUpgradingEnabled=true" : "");
    fuzz_print(fuzz,
               "\"\nclient    c1 timeout=[400..4000]ms\nclient    c2 "
               "timeout=[400..4000]ms\n" FUZZ_CALM_TIMES "at 2ms    c1 create /x0 \"0\"\n"
               "at 2ms    c1 create /ttl0 \"0\" ttl=1s\n"
               "at 2ms    c1 create /zookeeper/quota/x0\n"
               "at 2ms    c1 create /zookeeper/quota/x0/zookeeper_limits \"count=5,bytes=9\"\n"
               "at 2ms    c1 create /zookeeper/quota/x0/zookeeper_stats \"count=0,bytes=0\"\n");
    for (uint64_t i = 0; i < ARRAY_COUNT(orders); i++) {
        if (!fuzz_one_in(fuzz, 4)) {
            fuzz_print(fuzz, "every [20..900]ms until 14s c");
            fuzz_print(fuzz, "# ", fuzz_between(fuzz, 1, 2));
            fuzz_print(fuzz, orders[i]);
            fuzz_put(fuzz, "\n");
        }
    }
    for (uint64_t i = 0; i < pauses; i++) {
        fuzz_print(fuzz, "at #ms pause leader for #ms\n", 2000 + i * 3000,
                   fuzz_between(fuzz, 1000, 2000));
    }
    fuzz_put(fuzz, "at 22s\nwithin 5s expect absent /ttl0 at all\n" FUZZ_CALM_END);
}

/* A one-way cut between the leader and the others, in either direction. The leader's client
 * continues to send requests, and the others elect a new leader. */
static void put_cut(struct fuzz *fuzz, uint64_t begin_ms)
{
    uint64_t server = fuzz_between(fuzz, 1, 3);
    uint64_t one = server % 3 + 1;
    uint64_t other = one % 3 + 1;
    uint64_t lasts_ms = fuzz_between(fuzz, 1000, 3000);

    fuzz_print(fuzz, "at #ms cut {s#, s#} -> s# for #ms\n", begin_ms, one, other, server, lasts_ms);
    fuzz_print(fuzz, "          freeze-clock s# for #ms\n", server, lasts_ms);
    fuzz_print(fuzz, "at #ms cut s# -> {s#, s#} for #ms\n", begin_ms + fuzz_between(fuzz, 0, 250),
               server, one, other, lasts_ms + 500);
    fuzz_print(fuzz, "at #ms c# sync /\nat +0ms   c# get /x0\n",
               begin_ms + lasts_ms - fuzz_between(fuzz, 0, 900), server, server);
}

/* The followers' responses are still in flight when the followers already have a new leader. */
static void put_late_answers(struct fuzz *fuzz, uint64_t begin_ms)
{
    fuzz_print(fuzz, "at #ms crash all for 1ms\nat #ms\n", begin_ms, begin_ms + 2000);
    if (fuzz_one_in(fuzz, 2)) {
        fuzz_put(fuzz, "on        s3 sends PING to s1\n          hold {s1, s2} -> s3\n");
    } else {
        fuzz_put(fuzz, "at +0ms   hold {s1, s2} -> s3\nat +0ms   c3 sync /\n");
    }
    fuzz_print(fuzz, "at +[1..12]ms crash {s1, s2} for 1ms\n");
    fuzz_put(fuzz, "when      leader != s3\n");
    fuzz_print(fuzz, "at +[100..4000]us c3 sync /\nat +[3..20]ms heal\n");
}

static void write_sides(struct fuzz *fuzz)
{
    uint64_t rounds = fuzz_between(fuzz, 2, 6);

    fuzz_put(fuzz, "cluster   zookeeper voters=3 tick=200ms");
    if (fuzz_one_in(fuzz, 2)) {
        uint64_t weight = fuzz_between(fuzz, 2, 3);

        fuzz_print(fuzz, " config=\"group.1=1:2:3\\nweight.#=#\"", fuzz_between(fuzz, 1, 3),
                   weight);
    }
    fuzz_print(fuzz, "\nclient    c1 timeout=4s servers=s1\nclient    c2 timeout=4s servers=s2\n"
                     "client    c3 timeout=4s servers=s3\n" FUZZ_CALM_TIMES
                     "at 2ms    c1 create /x0 \"0\"\n");
    for (uint64_t client = 1; client <= 2; client++) { /* c3 only syncs */
        fuzz_print(fuzz, "every #ms until #s c# set /x0 \"$n\"\n", fuzz_spread(fuzz, 20, 300),
                   1 + rounds * 6, client);
    }
    for (uint64_t round = 0; round < rounds; round++) {
        if (fuzz_one_in(fuzz, 2)) {
            put_cut(fuzz, 1000 + round * 6000);
        } else {
            put_late_answers(fuzz, 1000 + round * 6000);
        }
    }
    fuzz_print(fuzz, "at #s\nwithin 30s expect converged all\n" FUZZ_CALM_END, 2 + rounds * 6);
}

/* The leader can send but not receive. It wins the next election too, and the others must notice
 * that long before their attempts to connect time out. */
static void write_deaf_leader(struct fuzz *fuzz)
{
    fuzz->tick_ms = 2000;
    fuzz->clients = 1;
    fuzz_put_calm_world(fuzz, "");
    fuzz_print(fuzz, "when      leader ready as L\nat 1s     c1 create /x0 \"0\"\n"
                     "at [1100..3000]ms cut followers -> L\n");
    if (fuzz_one_in(fuzz, 2)) {
        fuzz_print(fuzz, "every [50..2000]ms until 16s c1 set /x0 \"$n\"\n");
    }
    fuzz_put(fuzz, "within 15s expect L is looking\nwithin 2500ms expect leader != L\n");
    fuzz_print(fuzz, "at +[1..8000]ms heal\nwithin 70s expect converged all\n" FUZZ_CALM_END);
}

/* A formerly standalone server joins an ensemble that lacks its data, and crashes while it sets its
 * files aside, perhaps after a disk error. The files must stay intact. */
static void write_moved(struct fuzz *fuzz)
{
    uint64_t server = fuzz_between(fuzz, 1, 3);
    uint64_t last = fuzz_between(fuzz, 1, 20);

    fuzz_put(fuzz, "cluster   zookeeper voters=3 start=none\n");
    fuzz_print(fuzz, FUZZ_CALM_TIMES);
    fuzz_print(fuzz, "history   s# zxid=0:#\nat 0s     start {s#, s#}\nat 1s     start s#\n",
               server, last, server % 3 + 1, (server + 1) % 3 + 1, server);
    fuzz_print(fuzz, "on        s# notes overwrites\n", server);
    if (fuzz_one_in(fuzz, 2)) { /* after a disk error, the server retries 100 ms later */
        fuzz_print(fuzz, "at +#us full s# for 20ms\nat +100ms\n", fuzz_between(fuzz, 100, 8000),
                   server);
    }
    fuzz_print(fuzz, "at +#us crash s# power for 1s\n", fuzz_between(fuzz, 100, 15000), server);
    fuzz_print(fuzz,
               "at 9s\nwithin 9s expect converged all\nwithin 1s expect stored \"0:#\" at s#\n",
               last, server);
    fuzz_print(fuzz, "within 1s expect stored \"state: complete\" at s#\n" FUZZ_CALM_END, server);
}

/* Two servers have the same id. The others must report that, and not alternate between them
 * forever. Twins count as Byzantine, which excuses violations, so this world is a canary: it
 * expects something false. */
static void write_twins(struct fuzz *fuzz)
{
    bool leader = fuzz_one_in(fuzz, 2);
    uint64_t twin = leader ? fuzz_between(fuzz, 1, 2) : 2;

    fuzz_print(fuzz, "cluster   zookeeper voters=3 twin=#\nclient    c1 servers=s#\n", twin,
               leader ? UINT64_C(3) : UINT64_C(1));
    fuzz_print(fuzz, FUZZ_CALM_TIMES);
    if (leader) {
        fuzz_print(fuzz, "whenever  s# notes looking\n          reroute s3 -> s# s#\n", twin, twin,
                   twin);
        fuzz_print(fuzz, "whenever  t# notes looking\n          reroute s3 -> s# t#\n", twin, twin,
                   twin);
        fuzz_print(fuzz,
                   "whenever  s3 notes peer-refused(peer=#), 6th\n          c1 create /goes-on\n"
                   "finally   expect present /goes-on at s3\n",
                   twin);
    } else {
        fuzz_print(fuzz, "whenever  s1 notes same-id(peer=#)\n          c1 create /named\n", twin);
        for (uint64_t again = 1; again < 6; again++) { /* both may not reach s1 at once */
            fuzz_print(fuzz, "at #s crash all for 1ms\n", again * 8);
        }
        fuzz_put(fuzz, "finally   expect absent /named at s1\n");
    }
    fuzz_put(fuzz, "run       60s\nmust fail expectation\n");
}

/* The leader transfers leadership or shuts down, while a follower stalls or the successor
 * crashes. */
static void write_planned(struct fuzz *fuzz)
{
    fuzz->tick_ms = 2000;
    fuzz->clients = 2;
    fuzz_put_calm_world(fuzz, "");
    fuzz_write_planned_rounds(fuzz);
}

static const struct {
    void (*write)(struct fuzz *);
    uint32_t least, most; /* voters */
    uint32_t weight;      /* relative probability */
    bool fragile;         /* see fuzz_write_varied */
} themes[] = {
    {write_chains, 1, 5, 1, false},
    {fuzz_write_burst, 1, 5, 3, false},
    {fuzz_write_narrow_link, 3, 5, 3, false},
    {fuzz_write_crowd, 1, 5, 1, false},
    {fuzz_write_slices, 1, 3, 3, false},
    {write_maintenance, 1, 5, 2, false},
    {fuzz_write_votes, 3, 5, 2, true},
    {write_twins, 3, 3, 1, true},
    {write_sides, 3, 3, 2, false},
    {write_moved, 3, 3, 1, true},
    {fuzz_write_calm_stall, 1, 3, 1, false},
    {fuzz_write_wiped, 3, 3, 1, true},
    {fuzz_write_scaled, 3, 3, 1, true},
    {write_planned, 3, 5, 2, false},
    {fuzz_write_stranded, 1, 5, 3, false},
    {fuzz_write_holder, 1, 5, 3, false},
    {fuzz_write_late_locks, 3, 5, 1, false},
    {write_deaf_leader, 3, 5, 1, false},
    {fuzz_write_contention, 1, 5, 12, false},
    {fuzz_write_sessions, 1, 5, 3, false},
    {fuzz_write_read_only, 3, 3, 1, false},
    {fuzz_write_members, 3, 3, 3, false},
    {fuzz_write_failover, 3, 5, 3, false},
    {fuzz_write_catch_up, 3, 3, 3, false},
    {fuzz_write_resets, 3, 5, 3, false},
    {fuzz_write_slow_names, 3, 5, 1, false},
    {fuzz_write_pipeline, 1, 3, 1, false},
    {fuzz_write_throttled, 1, 3, 1, false},
    {fuzz_write_flapping, 3, 3, 1, false},
    {fuzz_write_backlog, 3, 5, 1, false},
    {fuzz_write_recoveries, 3, 3, 4, true},
    {fuzz_write_lagging, 3, 5, 1, false},
    {fuzz_write_stale_leader, 3, 5, 1, false},
    {fuzz_write_overtaking, 3, 3, 6, false},
    {fuzz_write_joining, 3, 3, 1, true},
    {fuzz_write_overtaken, 3, 3, 1, false},
    {fuzz_write_demoted, 3, 3, 1, false},
    {fuzz_write_readers, 1, 3, 3, false},
    {fuzz_write_lasting_fault, 3, 5, 3, false},
};

void fuzz_write_calm(struct fuzz *fuzz)
{
    static const uint64_t ticks_ms[] = {200, 500, 2000};
    static const uint32_t voters[] = {1, 3, 3, 5};
    const uint32_t asked = fuzz->ask->servers;
    uint64_t weights[ARRAY_COUNT(themes)];
    uint64_t all = 0;
    uint64_t turn;
    uint64_t theme = 0;
    struct bytes text;
    struct fuzz own;

    random_part_enter(&fuzz->draws, PART_THEME);
    fuzz->tick_ms = ticks_ms[fuzz_below(fuzz, ARRAY_COUNT(ticks_ms))];
    fuzz->voters = voters[fuzz_below(fuzz, ARRAY_COUNT(voters))];
    fuzz->voters = asked != 0 ? asked : fuzz->voters;
    for (uint64_t i = 0; i < ARRAY_COUNT(themes); i++) {
        bool fits = asked == 0 || (asked >= themes[i].least && asked <= themes[i].most);

        weights[i] = fits ? themes[i].weight : 0;
        all += weights[i];
    }
    for (turn = fuzz_below(fuzz, all); turn >= weights[theme]; theme++) {
        turn -= weights[theme];
    }
    fuzz->voters = fuzz->voters < themes[theme].least  ? themes[theme].least
                   : fuzz->voters > themes[theme].most ? themes[theme].most
                                                       : fuzz->voters;
    bytes_init(&text, fuzz->out->mem);
    own = *fuzz;
    own.out = &text;
    own.kinds = own.drawn = 1ull << KIND_CALM;
    themes[theme].write(&own);
    fuzz->draws = own.draws;
    fuzz_write_varied(fuzz, &text, themes[theme].fragile);
    bytes_drop(&text);
}
