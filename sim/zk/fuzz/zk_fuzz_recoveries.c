/* zk_fuzz_recoveries.c - calm worlds in which one of three servers, the victim, restarts with a
 * faulty disk at an awkward moment.
 *
 * The other two disks have no faults, and the servers converge before each scene, so every
 * committed transaction keeps an intact copy. Digests do not cover sessions, so some epochs have no
 * other transactions. */
#include "base/array.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

#define CONVERGED "within 9s <expect> converged all\n"

static void put_transactions(struct fuzz *fuzz)
{
    fuzz_print(fuzz, "at +0s    c1 reopen\nat +300ms\nwithin 5s <expect> connected c1\n");
    if (fuzz_one_in(fuzz, 2)) {
        fuzz_print(fuzz, "at +0s    c1 create /k \"$n\" -s times=[1..6]\n");
    }
    fuzz_put(fuzz, "at +100ms c1 close\nat +200ms\n");
}

static void put_new_epoch(struct fuzz *fuzz)
{
    fuzz_print(fuzz, "at +0s    crash all for 1ms\nat +10ms\n" CONVERGED);
}

/* The victim is down, and its newest log is corrupted or lost. */
static void put_corruption(struct fuzz *fuzz, uint64_t victim)
{
    static const char *const faults[] = {"lose s# log.*", "shorten s# log.*",
                                         "rot s# log.* record=-1", "rot s# log.* record=1"};

    fuzz_put(fuzz, "at +0s    ");
    fuzz_print(fuzz, FUZZ_PICK(fuzz, faults), victim);
    fuzz_put(fuzz, "\n");
}

/* The corrupt log may belong to an epoch that has ended, and may have only the beginning or the end
 * of a session. */
static void put_old_log(struct fuzz *fuzz, uint64_t victim)
{
    static const char *const steps[] = {"at +0s    c1 reopen\nat +1s\n",
                                        "at +1s    c1 close\nat +300ms\n"};

    for (size_t i = 0; i < ARRAY_COUNT(steps); i++) {
        fuzz_put(fuzz, steps[i]);
        if (!fuzz_one_in(fuzz, 3)) {
            put_new_epoch(fuzz);
        }
    }
    if (!fuzz_one_in(fuzz, 3)) {
        put_transactions(fuzz);
    }
    fuzz_print(fuzz, "at +#ms crash s#\n", fuzz_spread(fuzz, 1, 500), victim);
    if (fuzz_one_in(fuzz, 3)) {
        put_corruption(fuzz, victim);
    } else {
        fuzz_print(fuzz, "at +0s    lose s# log.* nth=#\n", victim, fuzz_between(fuzz, 1, 6));
    }
}

/* One server stays down. The victim crashes while the other two begin an epoch, and must be able to
 * vote for the only server that is left. */
static void put_empty_epoch(struct fuzz *fuzz, uint64_t victim)
{
    static const char *const moments[] = {"sends LEADERINFO", "sends ACKEPOCH", "sends DIFF",
                                          "sends NEWLEADER", "sends ACK"};
    uint64_t absent = (victim + fuzz_below(fuzz, 2)) % 3 + 1;

    fuzz_print(fuzz, "at +0s    crash all\nat +1ms   start {s#, s#}\nbefore    any ", victim,
               6 - victim - absent);
    fuzz_put(fuzz, FUZZ_PICK(fuzz, moments));
    fuzz_print(fuzz, "\n          crash s#\nat +10ms\n", victim);
    put_corruption(fuzz, victim);
    fuzz_print(fuzz, "at +0s    start s#\nwithin 9s <expect> converged {s#, s#}\n", victim, victim,
               6 - victim - absent);
}

/* The victim loses its leader while it writes the leader's snapshot. */
static void put_abandoned_snapshot(struct fuzz *fuzz, uint64_t victim)
{
    fuzz_print(fuzz, "at +0s    crash s#\nat +10ms\nwithin 5s <expect> leader ready\n", victim);
    fuzz_print(fuzz, "at +0s    c1 reopen\nat +0s    c1 create /k \"$n\" -s times=12 as w1\n"
                     "within 9s <expect> w1 is acknowledged\nat +0s    c1 close\n");
    fuzz_print(fuzz, "at +200ms slow s# #ms\n          start s#\n", victim,
               fuzz_between(fuzz, 20, 300), victim);
    fuzz_print(fuzz, "on        s# receives SNAP\nat +#ms crash leader\n", victim,
               fuzz_spread(fuzz, 1, 300));
    fuzz_print(fuzz, "at +#ms crash s#\n          repair s#\n", fuzz_between(fuzz, 1, 900), victim,
               victim);
    put_corruption(fuzz, victim);
}

/* The victim is killed when an fsync fails, and the fault outlasts its restart. A later power loss
 * must not expose a gap in its log. */
static void put_failed_sync(struct fuzz *fuzz, uint64_t victim)
{
    fuzz_print(fuzz, "at +0s    fail-fsync s#\n          c1 reopen\n", victim);
    fuzz_print(fuzz, "on        s# syncs log.*\n          crash self for 5ms\n", victim);
    fuzz_print(fuzz, "at +#ms repair s#\n" CONVERGED, fuzz_between(fuzz, 300, 900), victim);
    fuzz_print(fuzz, "within 9s <expect> connected c1\nat +0s    crash leader for 100ms\n"
                     "at +200ms\n" CONVERGED "at +0s    c1 create /k -s\nat +1s    c1 close\n");
    fuzz_print(fuzz, "at +#ms crash s# power\n", fuzz_between(fuzz, 200, 2000), victim);
}

void fuzz_write_recoveries(struct fuzz *fuzz)
{
    static void (*const corruptions[])(struct fuzz *, uint64_t) = {put_old_log, put_empty_epoch,
                                                                   put_abandoned_snapshot};
    uint64_t victim = fuzz_between(fuzz, 1, 3);
    /* After a power loss, corruption could look like a torn write, so a world has only one. */
    bool power = fuzz_one_in(fuzz, 4);

    fuzz->tick_ms = 500;
    fuzz_add_options(fuzz, " commitlog=[1..8]");
    fuzz_set(fuzz, "snapshotSizeFactor=-1");
    fuzz_put(fuzz, "client    c1 timeout=10s order=shuffle\n");
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz, CONVERGED "within 5s <expect> connected c1\nat +0s    c1 close\nat +200ms\n");
    for (uint64_t round = fuzz_between(fuzz, 3, 6); round > 0; round--) {
        if (fuzz_one_in(fuzz, 2)) {
            put_new_epoch(fuzz);
        }
        put_transactions(fuzz);
        (power ? put_failed_sync : FUZZ_PICK(fuzz, corruptions))(fuzz, victim);
        fuzz_print(fuzz, "at +[1..100]ms start all\nat +10ms\n" CONVERGED);
    }
    fuzz_expect(fuzz, "never     expect halted\n");
}
