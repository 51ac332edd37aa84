/* zk_fuzz_return.c - calm worlds in which one server at a time fails and returns. The others must
 * continue at once, and the server must catch up however its synchronisation is interrupted. */
#include "base/array.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

/* ---- failover ---- */

/* Quorums of five voters that survive the loss of any one. */
static void put_hierarchy(struct fuzz *fuzz)
{
    uint64_t server = fuzz_one_in(fuzz, 2) ? 5 : fuzz_between(fuzz, 1, 4);

    switch (fuzz->voters == 5 ? fuzz_below(fuzz, 6) : 6) {
    case 0:
    case 1:
        fuzz_set(fuzz, "group.1=1:2:3:4:5\nweight.#=0", server);
        return;
    case 2:
        fuzz_set(fuzz, "group.1=1:2\ngroup.2=3:4\ngroup.3=5");
        return;
    case 3:
        fuzz_set(fuzz, "group.1=1:2:3\ngroup.2=4:5\nweight.4=0\nweight.5=0");
        return;
    default:
        return;
    }
}

/* The leader falls silent. Its followers wait for syncLimit, and it gives up soon after them. */
static void put_silence(struct fuzz *fuzz, uint64_t round)
{
    if (fuzz_one_in(fuzz, 2)) {
        fuzz_print(fuzz, "pause L# for #ms\n", round, fuzz_between(fuzz, 1000, 7000));
        fuzz_print(fuzz, "at +9s\nwithin 1ms <expect> leader == L#\n", round);
        return;
    }
    fuzz_print(fuzz, "cut L# <-> rest\nwithin 13s <expect> leader != L#\n", round, round);
    fuzz_print(fuzz, "within 5s <expect> not L# is leading\nat +0s    heal\n", round);
    fuzz_print(fuzz, "within 15s <expect> converged all\n");
}

/* Without a silence, the deadlines are shorter than a tick, so a server that waits for any timeout
 * misses them. */
static void put_failure(struct fuzz *fuzz, uint64_t round)
{
    uint64_t what = fuzz_below(fuzz, 7);

    /* A leader allows initLimit until a follower has acknowledged UPTODATE. */
    fuzz_print(fuzz, "at +#ms\nwithin 1ms <expect> leader ready as L#\n",
               fuzz_spread(fuzz, 30, 1500), round);
    fuzz_print(fuzz, "at +0s    clients set /x0 \"$n\" times=[1..6]\nat +[100..20000]us ");
    if (what < 3) {
        fuzz_print(fuzz, "crash L#\nwithin 1900ms <expect> leader != L#\n", round, round);
    } else if (what == 3) { /* the old leader and its observers notice within two ticks */
        fuzz_print(fuzz,
                   "break followers <-> leader\nat +100ms\nwithin 7s <expect> converged all\n");
    } else if (what == 4) {
        put_silence(fuzz, round);
    } else {
        fuzz_print(fuzz, what == 5 || fuzz->observers == 0 ? "crash follower [1..2]\n"
                                                           : "crash observer 1\n");
    }
    fuzz_print(fuzz, "at +100ms\nwithin 1900ms <expect> leader ready\n");
    fuzz_print(fuzz, "at +0s    clients set /x0 \"0\" as w#\nwithin 5s <expect> w# is over\n",
               round, round);
    fuzz_print(fuzz, "at +[1..1000]ms start all\nwithin 1900ms <expect> converged all\n");
    if (what > 4) {
        fuzz_print(fuzz, "within 1ms <expect> leader == L#\n", round);
    }
}

/* Sessions, their ephemeral nodes and their watches survive every failure. */
void fuzz_write_failover(struct fuzz *fuzz)
{
    static const char *const settings[] = {"terrarium.keepClients=false",
                                           "terrarium.electionSettleMs=[1..200]"};
    bool leader_serves = !fuzz_one_in(fuzz, 4);
    uint64_t server;

    fuzz->tick_ms = 2000;
    fuzz_choose_observers(fuzz);
    put_hierarchy(fuzz);
    fuzz_set(fuzz, leader_serves ? "" : "leaderServes=no");
    fuzz_set_some(fuzz, settings, ARRAY_COUNT(settings), 4);
    fuzz_add_options(fuzz, " snapcount=[4..200] commitlog=[4..100]");
    fuzz_put(fuzz, "client    c1 timeout=40s order=shuffle\n"
                   "client    c2 timeout=40s order=shuffle renumber=yes\n");
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz, "within 5s <expect> converged all\n"
                     "at +1ms   c1 create /x0 \"0\" -e as e1\nat +0s    c2 addwatch /x0\n"
                     "within 5s <expect> e1 is acknowledged\n");
    for (uint64_t round = fuzz_between(fuzz, 3, 6); round > 0; round--) {
        put_failure(fuzz, round);
    }
    server = fuzz_between(fuzz, 1, fuzz_servers(fuzz));
    if (leader_serves) {
        fuzz_print(fuzz, "at +0s    c1 hosts s#\nwithin 3s <expect> connected c1 to s#\n", server,
                   server);
    } else {
        fuzz_print(fuzz, "at +1s\nwithin 1s <expect> not connected c1 to leader\n");
    }
    fuzz_print(fuzz, "within 1s <expect> present /x0 at all\n");
    fuzz_expect(fuzz, "never     expect halted\n");
}

/* ---- catching up ---- */

#define CATCH_UP_TICK_MS  200u
#define CATCH_UP_ROUND_MS 5000u

/* The transfer takes longer than syncLimit, but only half of initLimit. One attempt must do. */
static void put_slow_transfer(struct fuzz *fuzz, uint64_t server)
{
    uint64_t transfer_ms = fuzz_between(fuzz, 6, 10) * CATCH_UP_TICK_MS;
    uint64_t kib = fuzz_between(fuzz, 10, 40);

    fuzz_print(fuzz, "at 1s     crash s#\nat +300ms c1 create /big bytes=#\n", server,
               kib * transfer_ms);
    fuzz_print(fuzz, "at +200ms narrow all -> s# #\nat +0s    start s#\n", server, kib, server);
    fuzz_print(fuzz, "within 900ms of progress <expect> converged all\nat +0s    heal\n");
}

/* A crash at some step of the synchronisation, or of the recovery before it. */
static void put_interruption(struct fuzz *fuzz, uint64_t server, uint64_t at_ms)
{
    static const char *const moments[] = {
        "appends *",          "syncs *",           "synced",
        "replaces *",         "notes snapshot",    "notes snapshot",
        "notes truncated",    "notes synced",      "notes recovered",
        "receives NEWLEADER", "receives UPTODATE", "sends ACKEPOCH",
    };
    static const char *const losses[] = {"", "", " power", " disk=tear"};
    uint64_t moment = fuzz_below(fuzz, ARRAY_COUNT(moments));

    fuzz_print(fuzz, "at #ms\non s# ", at_ms, server);
    fuzz_put(fuzz, moments[moment]);
    fuzz_print(fuzz, " until #ms, #th\n", at_ms + 1000, moment < 4 ? fuzz_between(fuzz, 1, 5) : 1);
    fuzz_print(fuzz, fuzz_one_in(fuzz, 2) ? "          " : "at +[100..10000]us ");
    fuzz_print(fuzz, "crash s#", server);
    fuzz_put(fuzz, FUZZ_PICK(fuzz, losses));
    fuzz_print(fuzz, " for [1..100]ms\n");
}

/* The server misses writes. If it was the leader, it may also have some that the others lack. */
static void put_absence(struct fuzz *fuzz, uint64_t at_ms)
{
    uint64_t server = fuzz_between(fuzz, 1, fuzz_servers(fuzz));

    fuzz_print(fuzz, "at #ms c1 move s#\n", at_ms, server);
    fuzz_print(fuzz, "at +100ms hold s# -> all for 100ms\n", server);
    fuzz_print(fuzz, "at +0s    c1 set /x0 \"$n\" times=[1..8]\n");
    fuzz_print(fuzz, "at +50ms  break s# <-> all\nat +0s    crash s#\n", server, server);
    if (!fuzz_one_in(fuzz, 4)) {
        fuzz_print(fuzz, "at +700ms c2 create /k \"$n\" -s bytes=[1..2000] times=[1..30]\n");
    }
    if (!fuzz_one_in(fuzz, 4)) {
        put_interruption(fuzz, server, at_ms + 1199);
    }
    fuzz_print(fuzz, "at #ms start s#\n", at_ms + 1200, server);
    fuzz_print(fuzz, "at #ms\nwithin 1500ms <expect> converged all\n", at_ms + 2400);
    fuzz_print(fuzz, "at +0s    c2 set /x0 \"$n\" times=[1..4]\n");
    if (fuzz_one_in(fuzz, 2)) {
        fuzz_print(fuzz,
                   fuzz_one_in(fuzz, 2) ? "at +100ms crash s# for 1ms\n"
                                        : "at +100ms crash all power for 1ms\n",
                   server);
    }
}

void fuzz_write_catch_up(struct fuzz *fuzz)
{
    static const char *const settings[] = {
        "forceSnapshotSync=true",         "snapshotSizeFactor=100.0",
        "snapshot.compression.method=gz", "txnLogSizeLimitInKb=[1..8]",
        "autopurge.purgeInterval=1s",     "preAllocSize=[1..8]",
    };
    uint64_t rounds = fuzz_between(fuzz, 1, 3);
    uint64_t at_ms = 1000;

    fuzz->tick_ms = CATCH_UP_TICK_MS;
    fuzz_choose_observers(fuzz);
    fuzz_set_some(fuzz, settings, ARRAY_COUNT(settings), 3);
    fuzz_add_options(fuzz, " init=20 snapcount=[6..200] commitlog=[2..40]");
    fuzz_put(fuzz, "client    c1 timeout=4s reopen=yes\n"
                   "client    c2 timeout=4s reopen=yes order=shuffle\n");
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz, "at 1ms    c1 create /x0 \"0\"\n");
    if (fuzz_one_in(fuzz, 3)) {
        put_slow_transfer(fuzz,
                          fuzz->observers > 0 && fuzz_one_in(fuzz, 2) ? fuzz_servers(fuzz) : 2);
        at_ms += CATCH_UP_ROUND_MS;
    }
    for (; rounds > 0; rounds--, at_ms += CATCH_UP_ROUND_MS) {
        put_absence(fuzz, at_ms);
    }
    fuzz_print(fuzz, "at #ms\nwithin 3s <expect> converged all\n", at_ms);
    fuzz_expect(fuzz, "never     expect halted\n");
}
