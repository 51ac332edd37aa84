/* zk_fuzz_patience.c - calm worlds in which waiting could take minutes: for a backlog, for a long
 * syncLimit, or for an observer's next question. The servers must not wait that long. */
#include "sim/zk/fuzz/zk_fuzz_in.h"

/* ---- followers that lag, and then are needed ---- */

#define RESYNC_FSYNCS 24u /* the most that the leader expects a snapshot to cost */

/* The first `count` followers fall behind by up to `backlog_ms`. Returns the longest outage that
 * this may cause. */
static uint64_t put_narrow_links(struct fuzz *fuzz, uint64_t count)
{
    const uint64_t kib = fuzz_between(fuzz, 60, 120);
    const uint64_t backlog_ms = fuzz_between(fuzz, 20000, 50000);
    const uint64_t tree_ms = fuzz_one_in(fuzz, 3) ? fuzz_spread(fuzz, 100, 8000) : 1;
    const uint64_t bytes = fuzz_spread(fuzz, 4000, 30000);

    fuzz_print(fuzz, "at 1500ms c1 create /big bytes=#\nat 2s\n", kib * tree_ms);
    for (uint64_t server = 1; server <= count; server++) {
        fuzz_print(fuzz, "          narrow all -> follower # #\n", server,
                   fuzz_between(fuzz, kib, kib * 3 / 2));
    }
    fuzz_print(fuzz, "every #us until 4s c1 set /x0 \"$n,\" bytes=#\n",
               2000000 / (kib * backlog_ms / bytes), bytes);
    /* A snapshot is sent only if it takes at most a quarter of initLimit. The leader cannot tell
     * the time of one packet from that of an fsync. */
    return 12000 + (tree_ms < 2000 ? 4 * tree_ms + RESYNC_FSYNCS * bytes / kib : backlog_ms);
}

/* The log takes about a megabyte with each fsync. */
static uint64_t put_slow_disks(struct fuzz *fuzz, uint64_t count)
{
    const uint64_t sync_ms = fuzz_between(fuzz, 700, 1000);

    fuzz_put(fuzz, "at 2s\n");
    for (uint64_t server = 1; server <= count; server++) {
        fuzz_print(fuzz, "          slow follower # #ms\n", server, sync_ms);
    }
    fuzz_print(fuzz, "every [16..20]ms until 4s c1 set /x0 \"$n,\" bytes=300000\n");
    return 4000 + RESYNC_FSYNCS * sync_ms;
}

/* A minority lags, which harms no one. Then so many others die that the quorum needs some of it. */
void fuzz_write_needed_followers(struct fuzz *fuzz)
{
    const uint64_t spare = (fuzz->voters - 1) / 2;
    const uint64_t lagging = fuzz_between(fuzz, 1, spare);
    const uint64_t dying = fuzz_between(fuzz, spare - lagging + 1, spare);
    uint64_t outage_ms;

    fuzz->tick_ms = 2000;
    fuzz_add_options(fuzz, " memory=1024");
    fuzz_put(fuzz, "client    c1 timeout=40s reopen=yes\n");
    fuzz_begin_timeline(fuzz);
    fuzz_put(fuzz, "at 1s     c1 move leader\nat 1200ms c1 create /x0\n");
    outage_ms = (fuzz_one_in(fuzz, 5) ? put_slow_disks : put_narrow_links)(fuzz, lagging);
    fuzz_print(fuzz, "at [4100..6000]ms\n");
    for (uint64_t follower = lagging + dying; follower > lagging; follower--) {
        fuzz_print(fuzz, "          crash follower #\n", follower);
    }
    fuzz_print(fuzz, "at +#ms c1 set /x0 \"last\" as w1\nwithin 3s <expect> w1 is acknowledged\n",
               outage_ms);
}

/* ---- a syncLimit that was raised for slow disks ---- */

#define LONG_TICK_MS UINT64_C(500)

/* A follower stops reading, because more waits for its log than its budget allows. Then so many
 * others die that the quorum needs it. */
static void put_waiting_follower(struct fuzz *fuzz, uint64_t sync_ms)
{
    fuzz_set(fuzz, "jute.maxbuffer=70000\nterrarium.bufferBytes=1000000");
    fuzz_set(fuzz, fuzz_one_in(fuzz, 2) ? "terrarium.serveStaleData=true" : "");
    fuzz_print(fuzz, "slow follower 1 #ms for 10s\n", sync_ms);
    fuzz_print(fuzz, "at +[1..2000]ms c1 set /x0 bytes=60000 times=[10..25]\nat +[100..900]ms\n");
    for (uint64_t follower = (fuzz->voters + 1) / 2; follower > 1; follower--) {
        fuzz_print(fuzz, "          crash follower #\n", follower);
    }
}

/* Each fsync takes longer than the limit of silence, but far less than syncLimit. */
static void put_slow_ensemble(struct fuzz *fuzz, uint64_t silence_ms)
{
    const uint64_t sync_ms = fuzz_between(fuzz, silence_ms, 3500);

    if (fuzz_one_in(fuzz, 2)) {
        put_waiting_follower(fuzz, sync_ms);
    } else {
        fuzz_set(fuzz, FUZZ_RECONFIG);
        fuzz_print(fuzz, "slow [all|followers|leader] #ms for 10s\n", sync_ms);
        fuzz_print(fuzz, "at +[1..2000]ms c1 reconfig add=s1\n");
    }
    fuzz_print(fuzz, "at +20s   start all\nwithin 20s <expect> converged all\n");
    fuzz_expect(fuzz, "always    expect leader == L from 1s\n");
}

/* Both sides of a cut give up at the limit of silence, and neither mistakes a slow disk for one. */
void fuzz_write_long_sync_limit(struct fuzz *fuzz)
{
    static const char *const cuts[] = {"cut L <-> followers", "cut followers -> L",
                                       "cut L -> followers", "pause followers"};
    const uint64_t silence_ms = fuzz_between(fuzz, 2 * LONG_TICK_MS, 4 * LONG_TICK_MS);

    fuzz->tick_ms = LONG_TICK_MS;
    fuzz_add_options(fuzz, " sync=60");
    fuzz_set(fuzz, "terrarium.leaderSilenceMs=#\nmaxSessionTimeout=60000", silence_ms);
    fuzz_put(fuzz, "client    c1 timeout=60s\n");
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz, "when      leader ready as L\nat 1s     c1 move leader\n"
                     "at 1200ms c1 create /x0\nat [2000..3000]ms ");
    if (!fuzz_one_in(fuzz, 3)) {
        put_slow_ensemble(fuzz, silence_ms);
        return;
    }
    fuzz_put(fuzz, FUZZ_PICK(fuzz, cuts));
    fuzz_print(fuzz, "\nwithin #ms <expect> not L is leading\nat +[1..3000]ms ",
               silence_ms + 3 * LONG_TICK_MS);
    world_text_put_repairs(fuzz->out, "all");
    fuzz_print(fuzz, "within 40s <expect> converged all\n");
}

/* ---- observers ---- */

/* The voters return after a long outage. An observer may have accepted an epoch that they never
 * reach, as from a leader that died at once. */
void fuzz_write_long_outage(struct fuzz *fuzz)
{
    fuzz->tick_ms = 2000;
    fuzz->clients = 0;
    fuzz->observers = (uint32_t)fuzz_between(fuzz, 1, 2);
    fuzz_set(fuzz, fuzz_one_in(fuzz, 3) ? "observerMasterPort=2889" : "");
    fuzz_add(fuzz, WORLD_SETUP,
             fuzz_one_in(fuzz, 3) ? "history   s# epoch=0 accepted=[1..9]\n" : "",
             (uint64_t)fuzz->voters + 1);
    fuzz_put_calm_clients(fuzz);
    fuzz_print(fuzz, "within 5s <expect> converged all\nat +[100..2000]ms\n");
    for (uint64_t server = fuzz_between(fuzz, 1, 2); server <= fuzz->voters; server++) {
        fuzz_print(fuzz, "          crash s#\n", server);
    }
    fuzz_print(fuzz, "at +#ms start all\nwithin 3s <expect> converged all\n",
               fuzz_spread(fuzz, 2000, 20000));
}
