/* zk_fuzz_limits.c - calm worlds in which clients reach the servers' limits of memory and of
 * requests in progress. */
#include "base/array.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

#define CROWD 16u /* clients, at most */
/* Near the smallest budget, which allows 250 kB of unread responses. */
#define SMALL_BUDGET "terrarium.bufferBytes=[1000000..1100000]\njute.maxbuffer=[70000..80000]"

/* More writes than fit in the buffers, with slow disks: either all disks, or that of one follower
 * which is not needed or was down. The leader must not change. */
void fuzz_write_burst(struct fuzz *fuzz)
{
    uint64_t how = fuzz->voters == 1 ? 1 : fuzz_below(fuzz, 6);
    uint64_t limit_ms = fuzz->tick_ms * 5;

    fuzz->clients = 2;
    fuzz_add_options(fuzz, " memory=4");
    fuzz_set(fuzz, SMALL_BUDGET);
    fuzz_put_calm_clients(fuzz);
    /* A client whose server is down keeps all its requests, and has no more memory than others. */
    fuzz_add(fuzz, WORLD_CLIENTS, "client    c3 timeout=#ms servers=s#\n", fuzz->tick_ms * 20,
             how == 2 || how == 3 ? (uint64_t)fuzz->voters : fuzz_between(fuzz, 1, fuzz->voters));
    fuzz_put(fuzz, "when      leader ready as L\nat 1s     c1 create /x0 \"0\"\n");
    fuzz_print(fuzz, "every [50..400]ms until 6s c1 set /x0 \"$n\"\n"
                     "every [50..400]ms until 6s c2 get /x0\nat 1500ms ");
    if (how == 0) { /* each sync takes nearly as long as a server may be silent */
        fuzz_print(fuzz, "slow all #ms for 5s",
                   fuzz_between(fuzz, limit_ms / 2, limit_ms * 9 / 10));
    } else if (how == 1) {
        fuzz_print(fuzz, "slow all [5..100]ms for [500..4000]ms");
    } else if (how <= 3) {
        fuzz_print(fuzz,
                   "crash follower 1 for [500..3000]ms\n          slow all [5..100]ms for 5s");
    } else {
        fuzz_print(fuzz, "slow follower 1 [900..4000]ms for [2000..6000]ms");
    }
    fuzz_print(fuzz,
               "\nat +[1..500]ms c3 set /x0 \"$n,\" bytes=[35000..65000] times=[70..140]\n"
               "at 9s     c1 create /end \"1\" as w1\nwithin 60s of progress <expect> w1 is over\n"
               "within 60s of progress <expect> converged all\n");
    fuzz_expect(fuzz, "always    expect leader == L\nnever     expect halted\n");
}

/* Steady writes are faster than the disks of some servers, for several times syncLimit. Each fsync
 * ends within that limit, so every server keeps its role. */
void fuzz_write_slow_logs(struct fuzz *fuzz)
{
    uint64_t limit_ms;
    uint64_t until_ms;

    fuzz->tick_ms = fuzz_one_in(fuzz, 2) ? 200 : 500;
    limit_ms = fuzz->tick_ms * 5;
    until_ms = 2000 + fuzz_between(fuzz, 2 * limit_ms, 5 * limit_ms);
    fuzz_choose_observers(fuzz);
    fuzz_set(fuzz, SMALL_BUDGET "\njute.maxbuffer.extrasize=1024");
    fuzz_print(fuzz, "client    c1 timeout=10s servers=s#\n", (uint64_t)fuzz->voters);
    fuzz_print(fuzz,
               "client    c2 timeout=[1000..10000]ms reopen=yes\n"
               "client    c3 timeout=[1000..10000]ms reopen=yes servers=s#\n",
               fuzz_between(fuzz, 1, fuzz_servers(fuzz)));
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz, "when      leader ready as L\nat 1s     c1 create /x0 \"0\"\n"
                     "          c[2..3] create /lock -e\nat 2s\n");
    for (uint64_t left = fuzz_between(fuzz, 1, 2); left > 0; left--) {
        uint64_t sync_ms = fuzz_between(fuzz, limit_ms / 3, limit_ms * 8 / 10);

        fuzz_print(fuzz, "          slow <server> #ms for #ms\n", sync_ms,
                   fuzz_between(fuzz, 2 * limit_ms, 5 * limit_ms));
    }
    fuzz_print(fuzz, "every #ms until #ms c1 set /x0 \"$n,\" bytes=[20000..60000]\n", limit_ms / 20,
               until_ms);
    fuzz_print(fuzz, "every [100..900]ms until #ms c2 exists /x0 -w\n", until_ms);
    fuzz_print(fuzz, "every [100..900]ms until #ms c3 sync\n", until_ms);
    fuzz_print(fuzz, "at #ms\nwithin 60s of progress <expect> converged all\n",
               2000 + 8 * limit_ms);
    fuzz_expect(fuzz, "always    expect leader == L\n");
}

/* Many clients request large values and do not read the responses; the others do read theirs. */
void fuzz_write_crowd(struct fuzz *fuzz)
{
    uint64_t times = fuzz_between(fuzz, 2, 8);
    bool changes = fuzz_one_in(fuzz, 2); /* then they cannot share one copy */

    fuzz->clients = (uint32_t)fuzz_between(fuzz, 5, CROWD);
    /* Clients may hold twice the budget, which is a quarter of the memory by default. */
    fuzz_add_options(fuzz, " memory=16");
    fuzz_set(fuzz, "terrarium.bufferBytes=[2000000..4000000]");
    fuzz_set(fuzz, fuzz_one_in(fuzz, 2) ? "terrarium.unreadBytes=[100000..2000000]" : "");
    fuzz_put_calm_clients(fuzz);
    fuzz_print(fuzz,
               "at 1s     c1 create /x0 \"0\" bytes=[200000..900000]\nat +1s    c2 get /x0\n");
    fuzz_put(fuzz, fuzz_one_in(fuzz, 4) ? "" : "          c2 move s1\n");
    for (uint64_t i = 3; i <= fuzz->clients; i++) {
        fuzz_print(fuzz, "          deaf c# for 20s\n          c# get /x0 times=#\n", i, i, times);
        if (changes) {
            fuzz_print(fuzz, "at +20ms  c1 set /x0 \"#,\" bytes=400000\nat +30ms\n", i);
        }
    }
    /* A large read may wait for a third of the timeout and a round. The checks know if it must. */
    fuzz_print(fuzz, "at +[1..500]ms c1 get /x0 as r1\nwithin 15s <expect> r1 is over\n"
                     "at +[1..5000]ms c2 get /x0 as r2\nwithin 15s <expect> r2 is over\n");
    fuzz_expect(fuzz, "never     expect halted\n");
}

/* Clients list, watch and read more than a step may handle, while others change those nodes. */
void fuzz_write_slices(struct fuzz *fuzz)
{
    static const char *const orders[] = {
        "ls /x0",
        "ls /x0 -w",
        "ls /x0 times=[1..5]",
        "get /x0 times=[1..20]",
        "get /x0 -w",
        "exists /x0/k$n -w times=[1..20]",
        "create /x0/k$n times=[1..4]",
        "create /x0/e$n -e times=[1..10]",
        "delete /x0/k$n times=[1..4]",
        "set /x0 \"$n,\" bytes=[1..60000]",
        "move <server>",
        "sync /",
    };

    fuzz->clients = (uint32_t)fuzz_between(fuzz, 2, 4);
    fuzz_set(fuzz, SMALL_BUDGET "\nterrarium.stepWork=[1..60]");
    fuzz_put_calm_clients(fuzz);
    fuzz_print(fuzz, "at 1s     c1 create /x0 \"0\" bytes=[1..60000]\n"
                     "at 1s     c1 create /x0/k$n times=[20..200]\n"
                     "every [3..30]ms until 2s c1 delete /x0/k$n\n"
                     "every [3..100]ms until 2s c2 ls /x0\n");
    for (uint64_t left = fuzz_between(fuzz, 3, 9); left > 0; left--) {
        fuzz_print(fuzz, "every [10..400]ms until 2s c");
        fuzz_print(fuzz, "# ", fuzz_between(fuzz, 1, fuzz->clients));
        fuzz_print(fuzz, FUZZ_PICK(fuzz, orders));
        fuzz_put(fuzz, "\n");
    }
    if (fuzz_one_in(fuzz, 2)) {
        fuzz_print(fuzz, "at +[100..900]ms crash <server> for [1..500]ms\n");
    }
    fuzz_print(fuzz, "at 20s\nwithin 60s of progress <expect> converged all\n");
}

/* A client's reads of a large znode, with writes between them, pile up and arrive at once. The
 * responses exceed the budget, so the server must pace them instead of closing the connection. */
void fuzz_write_pipeline(struct fuzz *fuzz)
{
    static const char *const delays[] = {"hold c1 -> all", "hold c1 -> all", "pause all"};
    uint64_t pile_ms = fuzz_between(fuzz, 1000, 3000);

    fuzz->tick_ms = 2000;
    fuzz->clients = 1;
    fuzz_set(fuzz, SMALL_BUDGET);
    fuzz_set(fuzz, fuzz_one_in(fuzz, 2) ? "terrarium.unreadBytes=[4000..250000]" : "");
    fuzz_put_calm_clients(fuzz);
    fuzz_print(fuzz, "at 1s     c1 create /x0 \"$n,\" bytes=[8000..60000]\n"
                     "at +0s    delay all -> c1 [1..20]ms\nat 1500ms ");
    fuzz_put(fuzz, FUZZ_PICK(fuzz, delays));
    fuzz_print(fuzz, " for #ms\n", pile_ms);
    fuzz_print(fuzz, "every #ms until #ms c1 get /x0\n", fuzz_between(fuzz, 15, 40),
               1400 + pile_ms);
    fuzz_print(fuzz, "every #ms until #ms c1 create /q- -s\n", fuzz_between(fuzz, 30, 120),
               1400 + pile_ms);
    fuzz_print(fuzz, "at #ms c1 create /end as w1\n", 1450 + pile_ms);
    fuzz_print(fuzz, "within 10s of progress <expect> w1 is acknowledged\n");
}

/* One client keeps a server's few request slots busy. Another one sets watches and reconnects
 * meanwhile. Its requests may fail with THROTTLEDOP, but its session and watches must survive. */
void fuzz_write_throttled(struct fuzz *fuzz)
{
    static const char *const watches[] = {"ls /x0 -w", "get /x0 -w", "exists /x0/k -w",
                                          "addwatch /x0"};
    static const char *const limits[] = {"request_throttle_max_requests=[1..3]",
                                         "globalOutstandingLimit=[1..6]"};

    fuzz->tick_ms = 2000;
    fuzz_set(fuzz, FUZZ_PICK(fuzz, limits));
    fuzz_set(fuzz, "throttled_op_wait_time=[1..30]");
    fuzz_put(fuzz, "client    c1 timeout=20s\nclient    c2 timeout=20s servers=s1\n");
    fuzz_begin_timeline(fuzz);
    fuzz_put(fuzz, "at 1s     c2 create /x0\n");
    for (uint64_t round = fuzz_between(fuzz, 1, 4); round > 0; round--) {
        fuzz_put(fuzz, "at +500ms c1 ");
        fuzz_put(fuzz, FUZZ_PICK(fuzz, watches));
        fuzz_print(fuzz, "\nat +100ms c2 create /q- -s times=[10..60]\n"
                         "at +[1..3000]us c1 move s1\n"
                         "at +1s    c2 multi \"set /x0 A; create /x0/k\"\n"
                         "at +200ms c2 delete /x0/k\nat +200ms c1 sync /\n");
    }
    fuzz_put(fuzz, "at +1s\n");
    fuzz_expect(fuzz, "never     expect session c1 expired\n");
}

/* A follower's disk falls behind, and then its link to the leader flaps for so long that the
 * follower uses its connection numbers again. It must rejoin promptly each time. */
void fuzz_write_flapping(struct fuzz *fuzz)
{
    fuzz->tick_ms = 2000;
    fuzz_set(fuzz, SMALL_BUDGET "\nsnapshotSizeFactor=1000.0");
    fuzz_put(fuzz, "client    c1 timeout=40s servers=s3\n");
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz, "at 1s     crash s1\n"
                     "          c1 create /x0\n"
                     "          c1 set /x0 bytes=[50000..65000] times=[8..16]\n"
                     "at 1600ms slow s1 [200..600]ms\n          start s1\n"
                     "at +[200..900]ms repair s1\n");
    for (uint64_t left = fuzz_between(fuzz, 60, 80); left > 0; left--) {
        fuzz_print(fuzz, "          break s1 <-> {s2, s3}\nat +300ms\n"
                         "within 3s <expect> converged all\n");
    }
}
