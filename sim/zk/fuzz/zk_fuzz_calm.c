#include "base/array.h"
#include "base/minmax.h"
#include "sim/zk/fuzz/zk_fuzz_features.h"

/* - calm worlds. With many faults the checks can expect little: there may be no leader for a
 * minute, responses may be late, and a server needs memory for everything that is queued. In a calm
 * world the ensemble is healthy, has little memory and suffers only one disturbance, so it must
 * recover promptly. */

#define SMALL_DELAYS "fuzz      delay=[50..500]us..[600..5000]us sync=[50..500]us..[600..9000]us\n"
#define FAULTS_MS    30000u /* of a world that is not exact */

/* ---- for all themes ---- */

void fuzz_begin_timeline(struct fuzz *fuzz)
{
    fuzz_add(fuzz, WORLD_SETUP, SMALL_DELAYS);
    fuzz_enter(fuzz, WORLD_TIMELINE);
}

void fuzz_put_calm_clients(struct fuzz *fuzz)
{
    for (uint64_t i = 1; i <= fuzz->clients; i++) {
        fuzz_print(fuzz, "client    c# timeout=#ms", i, fuzz->tick_ms * 20);
        if (i > 2 && fuzz->clients > 4) {
            fuzz_put(fuzz, " servers=s1"); /* concentrates the load of many clients on one server */
        }
        fuzz_put(fuzz, "\n");
    }
    fuzz_begin_timeline(fuzz);
}

void fuzz_choose_observers(struct fuzz *fuzz)
{
    static const char *const observing[] = {"observerMasterPort=2889", "syncEnabled=false"};

    fuzz->observers =
        fuzz->voters > 1 && fuzz_one_in(fuzz, 2) ? (uint32_t)fuzz_between(fuzz, 1, 2) : 0;
    fuzz_set(fuzz, "extendedTypesEnabled=true");
    fuzz_set_some(fuzz, observing, fuzz->observers > 0 ? ARRAY_COUNT(observing) : 0, 2);
}

void fuzz_expect(struct fuzz *fuzz, const char *line)
{
    fuzz_add(fuzz, WORLD_EXPECTATIONS, fuzz->exact ? line : "");
}

void fuzz_allow(struct fuzz *fuzz, kind_set kinds)
{
    fuzz->drawn |= kinds;
    fuzz->kinds |= kinds & ~fuzz->ask->omit;
}

/* ---- themes ---- */

/* Occasional bursts of requests, with nothing else that could wake a server. The check `answered`
 * requires a response to each. */
static void write_requests(struct fuzz *fuzz)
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
    fuzz_put_calm_clients(fuzz);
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
    fuzz_print(fuzz, "at #ms\n", 4000 + times * 1500);
}

/* Background maintenance of servers: snapshots, the removal of containers and TTL nodes, quotas,
 * local sessions that become global. Sometimes the leader is lost, and comes back.
 *
 * A server decides on such work from its tree, which lacks the writes in flight. The two conflict
 * only while a write waits for its commit, so half of these worlds have slow fsyncs, and a leader
 * that looks for work about as often as it commits. */
static void write_maintenance(struct fuzz *fuzz)
{
    static const char *const orders[] = {
        "create /box0 \"$n\" -c",
        "create /box0/k \"$n\"",
        "delete /box0/k",
        "delete /box0/k",
        "create /ttl0 \"$n\" ttl=[20..900]ms", /* about as long as the pauses between writes */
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
    bool racing = fuzz_one_in(fuzz, 2);

    fuzz->tick_ms = 200;
    fuzz_add_options(fuzz, " snapcount=[20..400]");
    fuzz_set(fuzz, "extendedTypesEnabled=true\nznode.container.maxPerMinute=[60..6000]");
    fuzz_set(fuzz, racing ? "znode.container.checkIntervalMs=[10..60]"
                          : "znode.container.checkIntervalMs=[100..1500]");
    fuzz_set(fuzz, fuzz_one_in(fuzz, 2) ? "txnLogSizeLimitInKb=[1..64]" : "");
    fuzz_set(fuzz, local ? "localSessionsEnabled=true\nlocalSessionsUpgradingEnabled=true" : "");
    fuzz_print(fuzz, "client    c1 timeout=[400..4000]ms\nclient    c2 timeout=[400..4000]ms\n");
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz,
               "at 2ms    c1 create /x0 \"0\"\n"
               "at 2ms    c1 create /ttl0 \"0\" ttl=1s\n"
               "at 2ms    c1 create /zookeeper/quota/x0\n"
               "at 2ms    c1 create /zookeeper/quota/x0/zookeeper_limits \"count=5,bytes=9\"\n"
               "at 2ms    c1 create /zookeeper/quota/x0/zookeeper_stats \"count=0,bytes=0\"\n");
    fuzz_print(fuzz, racing ? "at 1s     slow all [10..40]ms for 13s\n" : "");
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
    fuzz_print(fuzz, "at 22s\nwithin 5s <expect> absent /ttl0 at all\n");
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

    fuzz->tick_ms = 200;
    fuzz_set(fuzz, fuzz_one_in(fuzz, 2) ? "group.1=1:2:3\nweight.[1|2|3]=[2|3]" : "");
    fuzz_put(fuzz, "client    c1 timeout=4s servers=s1\nclient    c2 timeout=4s servers=s2\n"
                   "client    c3 timeout=4s servers=s3\n");
    fuzz_begin_timeline(fuzz);
    fuzz_put(fuzz, "at 2ms    c1 create /x0 \"0\"\n");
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
    fuzz_print(fuzz, "at #s\nwithin 30s <expect> converged all\n", 2 + rounds * 6);
}

/* The leader can send but not receive. It wins the next election too, and the others must notice
 * that long before their attempts to connect time out. */
static void write_deaf_leader(struct fuzz *fuzz)
{
    fuzz->tick_ms = 2000;
    fuzz->clients = 1;
    fuzz_put_calm_clients(fuzz);
    fuzz_print(fuzz, "when      leader ready as L\nat 1s     c1 create /x0 \"0\"\n"
                     "at [1100..3000]ms cut followers -> L\n");
    if (fuzz_one_in(fuzz, 2)) {
        fuzz_print(fuzz, "every [50..2000]ms until 16s c1 set /x0 \"$n\"\n");
    }
    fuzz_print(fuzz, "within 15s <expect> L is looking\nwithin 2500ms <expect> leader != L\n");
    fuzz_print(fuzz, "at +[1..8000]ms heal\nwithin 70s <expect> converged all\n");
}

/* A formerly standalone server joins an ensemble that lacks its data, and a chain of faults hits it
 * while it sets its files aside. The files must stay intact. */
static void write_moved(struct fuzz *fuzz)
{
    const struct fuzz_chain limits = {.longest_ms = 200};
    const uint64_t last = fuzz_between(fuzz, 1, 20);

    fuzz->scene.focus = fuzz_between(fuzz, 1, 3);
    fuzz_add_options(fuzz, " start=none");
    fuzz_add(fuzz, WORLD_SETUP, "history   <focus> zxid=0:#\n", last);
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz, "at 0s     start <others>\nat 1s     start <focus>\n"
                     "on        <focus> notes overwrites\n");
    fuzz_allow(fuzz, BIT(CRASH) | BIT(POWER) | BIT(DISK_FULL) | BIT(DISK_ERROR));
    fuzz_put_links(fuzz, &limits, RECOVERY_DISK);
    /* A learner whose leader has lost power during the synchronisation waits for initLimit. */
    fuzz_print(fuzz, "at +5s    start all\nwithin #ms <expect> converged all\n",
               9000 + UINT64_C(10) * fuzz->tick_ms);
    /* If the last write of the move has failed, only the next start marks it as complete. */
    fuzz_print(fuzz, "at +0s    restart <focus>\nat +10ms\nwithin 9s <expect> converged all\n");
    fuzz_print(fuzz, "within 1s <expect> stored \"0:#\" at <focus>\n", last);
    fuzz_print(fuzz, "within 1s <expect> stored \"state: complete\" at <focus>\n");
}

/* Two servers have the same id. The others must report that, and not alternate between them
 * forever. Twins count as Byzantine, which excuses violations, so this world is a canary: it
 * expects something false. */
static void write_twins(struct fuzz *fuzz)
{
    bool leader = fuzz_one_in(fuzz, 2);
    uint64_t twin = leader ? fuzz_between(fuzz, 1, 2) : 2;

    fuzz->tick_ms = 2000;
    fuzz_add_options(fuzz, " twin=#", twin);
    fuzz_print(fuzz, "client    c1 servers=s#\n", leader ? UINT64_C(3) : UINT64_C(1));
    fuzz_begin_timeline(fuzz);
    if (leader) {
        fuzz_print(fuzz, "whenever  s# notes looking\n          reroute s3 -> s# s#\n", twin, twin,
                   twin);
        fuzz_print(fuzz, "whenever  t# notes looking\n          reroute s3 -> s# t#\n", twin, twin,
                   twin);
        fuzz_print(fuzz,
                   "whenever  s3 notes peer-refused(peer=#), 6th\n          c1 create /goes-on\n",
                   twin);
        fuzz_expect(fuzz, "finally   expect present /goes-on at s3\n");
    } else {
        fuzz_print(fuzz, "whenever  s1 notes same-id(peer=#)\n          c1 create /named\n", twin);
        for (uint64_t again = 1; again < 6; again++) { /* both may not reach s1 at once */
            fuzz_print(fuzz, "at #s crash all for 1ms\n", again * 8);
        }
        fuzz_expect(fuzz, "finally   expect absent /named at s1\n");
    }
    fuzz_put(fuzz, "at 60s\n");
    fuzz_expect(fuzz, "must fail expectation\n");
}

/* The leader transfers leadership or shuts down, while a follower stalls or the successor
 * crashes. */
static void write_planned(struct fuzz *fuzz)
{
    fuzz->tick_ms = 2000;
    fuzz->clients = 2;
    fuzz_put_calm_clients(fuzz);
    fuzz_write_planned_rounds(fuzz);
}

/* ---- the world of a theme ----
 *
 * A theme's expectations are exact for it, and settings that no client can notice leave them valid.
 * Further faults do not, so such a world is treated as by `sim explore`: its deadlines only wait,
 * the checks judge, and all faults are healed at the end. */

enum theme_form {
    THEME_USUAL,
    /* It destroys data or starts servers by hand, or its memory has no room for the requests that
     * pile up in an outage. Another fault may be one too many. */
    THEME_FRAGILE,
    THEME_UNJUDGED, /* it has no expectations of its own */
};

static const struct theme {
    void (*write)(struct fuzz *);
    uint32_t least, most; /* voters */
    uint32_t weight;      /* relative probability */
    enum theme_form form;
} themes[] = {
    {write_requests, 1, 5, 2, THEME_USUAL},
    {fuzz_write_burst, 1, 5, 3, THEME_FRAGILE},
    {fuzz_write_narrow_link, 3, 5, 3, THEME_USUAL},
    {fuzz_write_crowd, 1, 5, 1, THEME_FRAGILE},
    {fuzz_write_slices, 1, 3, 3, THEME_USUAL},
    {write_maintenance, 1, 5, 2, THEME_USUAL},
    {fuzz_write_votes, 3, 5, 10, THEME_FRAGILE},
    {write_twins, 3, 3, 1, THEME_FRAGILE},
    {write_sides, 3, 3, 2, THEME_USUAL},
    {write_moved, 3, 3, 3, THEME_FRAGILE},
    {fuzz_write_calm_stall, 1, 3, 1, THEME_USUAL},
    {fuzz_write_wiped, 3, 3, 1, THEME_FRAGILE},
    {fuzz_write_scaled, 3, 3, 1, THEME_FRAGILE},
    {write_planned, 3, 5, 2, THEME_USUAL},
    {fuzz_write_stranded, 1, 5, 3, THEME_USUAL},
    {fuzz_write_holder, 1, 5, 3, THEME_USUAL},
    {fuzz_write_late_locks, 3, 5, 1, THEME_USUAL},
    {write_deaf_leader, 3, 5, 1, THEME_USUAL},
    {fuzz_write_contention, 1, 5, 12, THEME_USUAL},
    {fuzz_write_sessions, 1, 5, 3, THEME_USUAL},
    {fuzz_write_read_only, 3, 3, 1, THEME_USUAL},
    {fuzz_write_members, 3, 3, 3, THEME_USUAL},
    {fuzz_write_failover, 3, 5, 3, THEME_USUAL},
    {fuzz_write_catch_up, 3, 3, 3, THEME_USUAL},
    {fuzz_write_resets, 3, 5, 3, THEME_USUAL},
    {fuzz_write_slow_names, 3, 5, 1, THEME_USUAL},
    {fuzz_write_pipeline, 1, 3, 1, THEME_USUAL},
    {fuzz_write_throttled, 1, 3, 1, THEME_USUAL},
    {fuzz_write_flapping, 3, 3, 1, THEME_USUAL},
    {fuzz_write_backlog, 3, 5, 1, THEME_USUAL},
    {fuzz_write_recoveries, 3, 3, 4, THEME_FRAGILE},
    {fuzz_write_lagging, 3, 5, 1, THEME_USUAL},
    {fuzz_write_joining, 3, 3, 2, THEME_FRAGILE},
    {fuzz_write_overtaking, 3, 3, 6, THEME_UNJUDGED},
    {fuzz_write_overtaken, 3, 3, 2, THEME_USUAL},
    {fuzz_write_demoted, 3, 3, 2, THEME_USUAL},
    {fuzz_write_stale_leader, 3, 5, 2, THEME_USUAL},
    {fuzz_write_readers, 1, 3, 3, THEME_USUAL},
    {fuzz_write_lasting_fault, 3, 5, 3, THEME_USUAL},
    {fuzz_write_slow_logs, 3, 5, 3, THEME_USUAL},
    {fuzz_write_distant, 3, 5, 1, THEME_USUAL},
    {fuzz_write_needed_followers, 3, 5, 2, THEME_USUAL},
    {fuzz_write_long_sync_limit, 3, 5, 3, THEME_USUAL},
    {fuzz_write_long_outage, 3, 5, 1, THEME_USUAL},
};

/* One calm world in FEATURES_ONE_IN has one of these instead: zk_fuzz_features.h. */
#define FEATURES_ONE_IN 4u
static const struct theme feature_themes[] = {
    {fuzz_write_busy_hand_overs, 3, 5, 3, THEME_USUAL},
    {fuzz_write_callers, 1, 3, 2, THEME_FRAGILE},
    {fuzz_write_standalone_restore, 1, 1, 3, THEME_FRAGILE},
    {fuzz_write_ensemble_restore, 3, 3, 3, THEME_FRAGILE},
    {fuzz_write_disabled_backups, 1, 1, 1, THEME_FRAGILE},
    {fuzz_write_addresses, 1, 3, 2, THEME_FRAGILE},
    {fuzz_write_ids, 1, 3, 2, THEME_FRAGILE},
    {fuzz_write_certificates, 1, 3, 2, THEME_FRAGILE},
    {fuzz_write_passwords, 1, 3, 1, THEME_FRAGILE},
    {fuzz_write_admission, 1, 3, 2, THEME_FRAGILE},
    {fuzz_write_quotas, 1, 3, 2, THEME_FRAGILE},
    {fuzz_write_read_limits, 1, 3, 1, THEME_FRAGILE},
    {fuzz_write_reconfig_rules, 1, 3, 2, THEME_FRAGILE},
    {fuzz_write_seats, 1, 3, 3, THEME_FRAGILE},
    {fuzz_write_tree_limits, 1, 3, 2, THEME_FRAGILE},
    {fuzz_write_tree_bytes, 1, 3, 3, THEME_FRAGILE},
    {fuzz_write_watch_paths, 1, 3, 1, THEME_FRAGILE},
    {fuzz_write_transaction_sizes, 1, 3, 2, THEME_FRAGILE},
    {fuzz_write_lifetimes, 1, 3, 2, THEME_FRAGILE},
    {fuzz_write_eager_checks, 3, 3, 2, THEME_FRAGILE},
    {fuzz_write_waiting_reads, 1, 1, 3, THEME_FRAGILE},
    {fuzz_write_uploads, 1, 1, 2, THEME_FRAGILE},
    {fuzz_write_last_resort, 1, 1, 1, THEME_FRAGILE},
    {fuzz_write_starvation, 1, 3, 4, THEME_FRAGILE},
    {fuzz_write_frames, 1, 3, 6, THEME_FRAGILE},
    {fuzz_write_altered_packets, 3, 3, 12, THEME_FRAGILE},
    {fuzz_write_reports, 1, 3, 3, THEME_FRAGILE},
    {fuzz_write_strangers, 3, 3, 4, THEME_FRAGILE},
    {fuzz_write_start, 1, 3, 7, THEME_FRAGILE},
    {fuzz_write_unmarked, 1, 3, 12, THEME_FRAGILE},
    {fuzz_write_wrong_digest, 3, 3, 1, THEME_FRAGILE},
    {fuzz_write_standalone_decay, 1, 1, 4, THEME_FRAGILE},
};

static uint64_t weight_of(const struct theme *theme, uint32_t asked)
{
    return asked == 0 || (asked >= theme->least && asked <= theme->most) ? theme->weight : 0;
}

/* Also chooses the voters and the tick, which the theme may change. */
static const struct theme *draw_theme(struct fuzz *fuzz, const struct theme *table, size_t count)
{
    static const uint64_t ticks_ms[] = {200, 500, 2000};
    static const uint32_t voters[] = {1, 3, 3, 5};
    const uint32_t asked = fuzz->ask->servers;
    const struct theme *theme = table;
    uint64_t all = 0;
    uint64_t turn;

    fuzz->tick_ms = FUZZ_PICK(fuzz, ticks_ms);
    fuzz->voters = FUZZ_PICK(fuzz, voters);
    fuzz->voters = asked != 0 ? asked : fuzz->voters;
    for (size_t i = 0; i < count; i++) {
        all += weight_of(&table[i], asked);
    }
    for (turn = fuzz_below(fuzz, all); turn >= weight_of(theme, asked); theme++) {
        turn -= weight_of(theme, asked);
    }
    fuzz->voters = fuzz->voters < theme->least ? theme->least : MIN(fuzz->voters, theme->most);
    return theme;
}

/* A fault at a random event begins a chain. */
static void put_further_faults(struct fuzz *fuzz)
{
    const struct fuzz_chain limits = {.longest_ms = 3000};

    fuzz->faults_ms = FAULTS_MS;
    random_part_enter(&fuzz->draws, PART_THEME_FAULT);
    if (fuzz_had(fuzz, KIND_EVENT)) {
        struct bytes *section = fuzz_begin_kind(fuzz, KIND_EVENT);

        fuzz_put_event(fuzz, fuzz_spread(fuzz, 1, 8000));
        fuzz->scene.focus = fuzz_between(fuzz, 1, fuzz_servers(fuzz));
        fuzz->client = 0;
        fuzz_allow(fuzz, BIT(CRASH)); /* as `event` does */
        if (fuzz_one_in(fuzz, 2)) {
            fuzz_put_links(fuzz, &limits, RECOVERY_ELECTION);
        }
        fuzz->out = section;
    }
    fuzz_write_part(fuzz, PART_HOLDER);
    if (fuzz_is_set(fuzz, "terrarium.lagMemoryBytes")) {
        fuzz_put_lag_fault(fuzz);
    }
}

void fuzz_write_calm(struct fuzz *fuzz)
{
    const kind_set kinds = fuzz->kinds;
    const kind_set drawn = fuzz->drawn;
    const struct theme *theme;

    random_part_enter(&fuzz->draws, PART_FEATURE_THEMES);
    /* Those themes name their servers, and all but one need one voter or three. */
    if (fuzz_one_in(fuzz, FEATURES_ONE_IN) && fuzz->ask->servers <= 3) {
        theme = draw_theme(fuzz, feature_themes, ARRAY_COUNT(feature_themes));
    } else {
        random_part_enter(&fuzz->draws, PART_THEME);
        theme = draw_theme(fuzz, themes, ARRAY_COUNT(themes));
    }
    fuzz->exact =
        theme->form == THEME_FRAGILE || (theme->form == THEME_USUAL && !fuzz_had(fuzz, KIND_EVENT));
    fuzz->tunnelled = fuzz_has(fuzz, BIT(TUNNELS));
    fuzz->kinds = fuzz->drawn = BIT(CALM);
    fuzz_enter(fuzz, WORLD_CLIENTS);
    theme->write(fuzz);
    fuzz->kinds = kinds;
    fuzz->drawn = drawn;

    fuzz->own_members = fuzz_is_set(fuzz, "reconfigEnabled") || fuzz_is_set(fuzz, "group.1");
    fuzz->config->keeps_values = fuzz->exact; /* its expectations depend on them */
    fuzz_choose_settings(fuzz);
    fuzz_enter(fuzz, WORLD_SETUP);
    fuzz_write_part(fuzz, PART_TUNNELS);
    fuzz_enter(fuzz, WORLD_TIMELINE);
    if (fuzz->exact) {
        fuzz_add(fuzz, WORLD_RECOVERY, "at +0s    end\nrun       400s\n");
    } else {
        put_further_faults(fuzz);
        fuzz_write_calm_end(fuzz);
    }
}
