/* zk_fuzz_delays.c - calm worlds in which transactions are delayed between the servers, while
 * clients and snapshots continue. */
#include "sim/zk/fuzz/zk_fuzz_in.h"

/* The leader logs several snapshots' worth of writes, which are committed at once. No write
 * follows, and the check `upkeep` requires a snapshot anyway. */
void fuzz_write_backlog(struct fuzz *fuzz)
{
    fuzz->tick_ms = 2000;
    fuzz->clients = 1;
    fuzz_add_options(fuzz, " snapcount=[4..12]");
    fuzz_put_calm_clients(fuzz);
    fuzz_print(fuzz, "at 1s     c1 move leader\nat +500ms c1 create /x0\n"
                     "at +0s    c1 set /x0 \"$n\" times=[1..30]\n"
                     "at +500ms hold followers -> leader for [1000..3000]ms\n");
    for (uint64_t burst = fuzz_between(fuzz, 2, 5); burst > 0; burst--) {
        fuzz_print(fuzz, "at +[10..150]ms c1 set /x0 \"$n\" times=[8..30]\n");
    }
    fuzz_print(fuzz, "at +8s\nwithin 1s <expect> converged all\n");
}

/* A client moves to a follower that lacks a write which the client has seen. That follower must
 * refuse it at once, so that it continues at another server. */
void fuzz_write_lagging(struct fuzz *fuzz)
{
    fuzz->tick_ms = 2000;
    fuzz->clients = 1;
    fuzz_put_calm_clients(fuzz);
    fuzz_put(fuzz, "at 1s     c1 create /x0\nat +100ms\n");
    for (uint64_t round = fuzz_between(fuzz, 1, 3); round > 0; round--) {
        uint64_t follower = fuzz_between(fuzz, 1, fuzz->voters - 1);

        fuzz_print(fuzz, "at +0s    c1 move leader\nat +1s    hold leader -> follower #\n",
                   follower);
        fuzz_print(fuzz, "at +0s    c1 set /x0 \"$n\" times=2 as w1\n"
                         "within 1s <expect> w1 is acknowledged\n");
        fuzz_print(fuzz, "at +0s    c1 move follower #\n", follower);
        fuzz_print(fuzz, "at +1ms   c1 get /x0 as r1\nwithin 3s <expect> r1 is acknowledged\n"
                         "at +0s    heal\nwithin 1s <expect> converged all\n");
    }
}

/* A follower becomes an observer, and joins an observer master while its client's writes are on
 * their way to the leader. Local sessions have no owner that would stop a second copy. */
void fuzz_write_demoted(struct fuzz *fuzz)
{
    fuzz->tick_ms = 2000;
    fuzz_set(fuzz, "observerMasterPort=2889\n" FUZZ_RECONFIG);
    fuzz_set(fuzz, fuzz_one_in(fuzz, 4) ? "" : "localSessionsEnabled=true");
    fuzz_put(fuzz, "client    c1 timeout=20s servers=s1\nclient    c2 timeout=20s servers=s3\n");
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz, "within 9s <expect> converged all\n"
                     "at +1s    hold s1 -> s3 for [1..600]ms\n"
                     "          c1 create /k -s times=[1..9]\n"
                     "          c2 reconfig add=s1:observer\n"
                     "within 9s <expect> s1 is observing\nat +[1..200]ms c1 create /k -s\n"
                     "at +1s\nwithin 9s <expect> converged all\n");
}

/* Unlike the other faults of a theme, this one goes away with `--omit eio`. */
static void put_disk_error(struct fuzz *fuzz, const char *line)
{
    struct bytes *section;

    fuzz_allow(fuzz, BIT(DISK_ERROR));
    section = fuzz_begin_kind(fuzz, KIND_DISK_ERROR);
    fuzz_print(fuzz, line);
    fuzz->out = section;
}

/* Only the joining servers log a reconfiguration, and one of them restarts during the election. The
 * other voter does not know of the change, and must not wait for them. */
void fuzz_write_joining(struct fuzz *fuzz)
{
    fuzz->voters = 2;
    fuzz->joiners = 2;
    fuzz->tick_ms = 500;
    fuzz_set(fuzz, FUZZ_RECONFIG);
    fuzz_put(fuzz, "client    c1 servers=s2 timeout=9s\n");
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz, "at 0s     start {s3, s4}\nwithin 9s <expect> converged all\n"
                     "within 3s <expect> connected c1\nat +1s    hold s2 -> s1 for 100ms\n"
                     "          c1 reconfig members=s1:observer,s2,s3,s4\n");
    if (fuzz_one_in(fuzz, 2)) { /* the leader logs the change, but not the write after it */
        fuzz_put(fuzz, "on        s2 syncs log.*\n          c1 create /x0\n");
    }
    fuzz_put(fuzz, "before    s2 appends log.*\n");
    put_disk_error(fuzz, "          eio s2 for [1..200]ms\n");
    fuzz_print(fuzz, "          crash s1 for [1..1500]ms\n"
                     "at +[1..400]ms crash s[3..4] for [1..200]ms\n"
                     "within 30s <expect> leader ready\n");
}

/* A follower's snapshot fails at some step. Before its slow disk reports that, the follower
 * rejoins, and receives the leader's snapshot of the same zxid. */
void fuzz_write_overtaken(struct fuzz *fuzz)
{
    fuzz->tick_ms = 2000;
    fuzz_set(fuzz, "forceSnapshotSync=true");
    fuzz_put(fuzz, "client    c1 timeout=20s servers=s3\n");
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz, "within 9s <expect> converged all\nat +0s    c1 create /k -s times=[1..9]\n"
                     "at +1s    slow s1 [50..300]ms\n          s1 admin snapshot\n"
                     "before    s1 synced\n");
    put_disk_error(fuzz, "          eio s1 for [1..900]us\n");
    fuzz_print(fuzz, "at +[1..40]ms break s1 <-> leader\n"
                     "at +10ms\nwithin 20s <expect> converged all\n");
}

/* A leader is paused until it has been replaced. When it resumes, it finds a write or a
 * reconfiguration, and perhaps a faulty disk. It must be able to lead again. */
void fuzz_write_stale_leader(struct fuzz *fuzz)
{
    static const char *const requests[] = {"reconfig add=s1", "reconfig add=s1", "create /k -s"};
    const uint64_t pause_ms = fuzz_between(fuzz, 1500, 3000);

    fuzz->tick_ms = 200;
    fuzz->scene.until_ms = pause_ms + fuzz_spread(fuzz, 1, 500);
    fuzz_set(fuzz, FUZZ_RECONFIG "\nmaxSessionTimeout=60000");
    fuzz_print(fuzz, "client    c1 timeout=40s servers=s#\nclient    c2 timeout=40s servers=s1\n",
               (uint64_t)fuzz->voters);
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz, "at [1500..2000]ms pause leader for #ms\n          c[1|2] ", pause_ms);
    fuzz_put(fuzz, FUZZ_PICK(fuzz, requests));
    fuzz_put(fuzz, "\n");
    if (fuzz_one_in(fuzz, 2)) {
        put_disk_error(fuzz, "          eio leader for <until>\n");
    } else {
        fuzz_print(fuzz, "          [full|fail-fsync] leader for <until>\n");
    }
    fuzz_print(fuzz, "at 6s\nwithin 9s <expect> converged all\nat +0s    crash leader for 500ms\n"
                     "at +600ms\nwithin 9s <expect> converged all\n");
}
