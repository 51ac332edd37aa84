/* zk_fuzz_stranded.c - calm worlds with idle lock holders, whose servers are cut off or healthy.
 *
 * In other worlds most clients write. A write that gets no reply makes its client leave in time
 * anyway, so those worlds hardly test the check `client-notified`. */
#include "base/minmax.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

#define TIMEOUT_MIN_MS 1000u

/* Client N knows only server N, holds an ephemeral node, and watches a node that often changes. */
static void put_holders(struct fuzz *fuzz, uint64_t timeout_ms)
{
    for (uint64_t i = 1; i <= fuzz->voters + fuzz->observers; i++) {
        fuzz_print(fuzz, "client    c# timeout=#ms servers=s#", i, timeout_ms, i);
        fuzz_put_pings(fuzz, i);
        fuzz_put(fuzz, "\n");
    }
    fuzz_print(fuzz, "client    c99 timeout=40s order=shuffle\n");
    fuzz_begin_timeline(fuzz);
    fuzz_put(fuzz, "at 1s     c99 create /x0 \"0\"\n");
    fuzz_print(fuzz, "every #ms until 60s c99 set /x0 \"$n\"\n",
               fuzz_between(fuzz, timeout_ms / 8, timeout_ms));
    for (uint64_t i = 1; i <= fuzz->voters + fuzz->observers; i++) {
        fuzz_print(fuzz, "at 2s     c# create /lock# -e\n", i, i);
        if (fuzz_one_in(fuzz, 2)) {
            fuzz_print(fuzz, "at 2s     c# addwatch /x0\n", i);
        }
        if (fuzz_one_in(fuzz, 3)) {
            fuzz_print(fuzz, "every #ms until 60s c# exists /lock#\n",
                       fuzz_between(fuzz, timeout_ms / 16, timeout_ms), i, i);
        }
    }
}

/* s1 is a follower, since the server with the largest id wins the first election. */
static void put_cut_off(struct fuzz *fuzz)
{
    switch (fuzz->voters == 1 ? 0 : fuzz_below(fuzz, 5)) {
    case 0:
        fuzz_put(fuzz, "cut c1 -> s1\n");
        return;
    case 1:
        fuzz_put(fuzz, "cut s1 <-> leader\n");
        return;
    case 2: /* The link fails, works until the follower has synchronised, and then is silent. */
        fuzz_put(fuzz, "break s1 <-> leader\non        leader sends UPTODATE to s1\n"
                       "          cut s1 -> leader\n");
        return;
    default: /* The majority notices at once, and the leader does not. */
        fuzz_put(fuzz, fuzz->voters == 3 ? "cut leader -> {s1, s2}\n"
                                           "          break leader -> {s1, s2}\n"
                                           "          cut {s1, s2} -> leader\n"
                                         : "cut {leader, s1} -> {s2, s3, s4}\n"
                                           "          break leader -> {s2, s3, s4}\n"
                                           "          cut {s2, s3, s4} -> {leader, s1}\n");
        return;
    }
}

void fuzz_write_stranded(struct fuzz *fuzz)
{
    uint64_t timeout_ms = fuzz->tick_ms * fuzz_between(fuzz, 2, 10);
    bool confirms = !fuzz_one_in(fuzz, 3);

    timeout_ms = MAX(timeout_ms, TIMEOUT_MIN_MS);
    fuzz->observers = fuzz->voters > 1 && fuzz_one_in(fuzz, 3) ? 1 : 0;
    fuzz_add_options(fuzz, " sync=#", fuzz_between(fuzz, 5, 25));
    fuzz_set(fuzz,
             confirms ? "terrarium.confirmHeartbeats=true" : "terrarium.confirmHeartbeats=false");
    fuzz_set(fuzz, fuzz_one_in(fuzz, 2) ? "observerMasterPort=2889" : "");
    put_holders(fuzz, timeout_ms);
    fuzz_print(fuzz, "at #ms ", 3000 + fuzz_below(fuzz, timeout_ms));
    put_cut_off(fuzz);

    if (confirms && fuzz_one_in(fuzz, 2)) { /* then no client hears of a close either */
        fuzz_print(fuzz, "at +#ms cut everyone -> clients\n", fuzz_below(fuzz, timeout_ms));
    }
    fuzz_print(fuzz, "at +#ms heal\nwithin 90s of progress <expect> converged all\n",
               2 * timeout_ms + 2 * fuzz->tick_ms);
}

/* Clients take their first lock while their follower hears nothing from the leader, for about as
 * long as their sessions last. The disks are slow, so an expiry takes long to commit. */
void fuzz_write_late_locks(struct fuzz *fuzz)
{
    uint64_t timeout_ms = fuzz->tick_ms * fuzz_between(fuzz, 2, 4);
    uint64_t held_ms = timeout_ms + fuzz_below(fuzz, 2 * fuzz->tick_ms);
    uint64_t slow_ms;

    fuzz->clients = (uint32_t)fuzz_between(fuzz, 1, 4);
    fuzz_add_options(fuzz, " sync=[8..16]");
    for (uint64_t i = 1; i <= fuzz->clients; i++) {
        fuzz_print(fuzz, "client    c# timeout=#ms servers=s1\n", i, timeout_ms);
    }
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz, "at [2000..4000]ms");
    fuzz_print(fuzz, " hold leader -> s1 for #ms\n", held_ms);
    for (uint64_t i = 1; i <= fuzz->clients; i++) {
        fuzz_print(fuzz, "at +#ms c# create /lock# -e\n", timeout_ms / (fuzz->clients + 1), i, i);
    }
    slow_ms = fuzz_between(fuzz, fuzz->tick_ms, 3 * fuzz->tick_ms);
    fuzz_print(fuzz, "at +#ms slow all #ms for #ms\n", fuzz_below(fuzz, timeout_ms / 4), slow_ms,
               2 * timeout_ms);
    fuzz_print(fuzz, "at +#ms\nwithin 90s of progress <expect> converged all\n", 3 * timeout_ms);
}

/* A holder at a healthy server gets its events and the replies to slow writes, whatever its ping
 * timer is. When it freezes, it loses its lock in time, although its socket accepts events. */
void fuzz_write_holder(struct fuzz *fuzz)
{
    uint64_t timeout_ms;

    fuzz->tick_ms = MAX(fuzz->tick_ms, 500);
    timeout_ms = fuzz->tick_ms * fuzz_between(fuzz, 4, 8);
    fuzz_set(fuzz, "terrarium.sendQueueBytes=[16..65536]");
    fuzz_print(fuzz, "client    c1 timeout=#ms", timeout_ms);
    fuzz_put_pings(fuzz, 1);
    fuzz_print(fuzz, " order=shuffle\nclient    c2 timeout=40s order=shuffle\n");
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz, "at 1s     c1 create /lock -e\nat 1s     c1 addwatch / -r\n");
    fuzz_print(fuzz, "at #ms\n", 8 * fuzz->tick_ms);
    for (uint64_t left = fuzz_between(fuzz, 2, 8); left > 0; left--) {
        fuzz_print(fuzz, "at +0ms   c1 exists /lock\nat +#ms c2 create /q- -s\nat +#ms\n",
                   fuzz_below(fuzz, timeout_ms * 2 / 3), timeout_ms / 4);
    }
    fuzz_print(fuzz, "at +0ms   c1 exists /lock\n          slow all #ms for #ms\n",
               fuzz_between(fuzz, timeout_ms / 8, timeout_ms / 2), timeout_ms / 8);
    fuzz_print(fuzz, "          c1 set /lock A as w1\nwithin #ms <expect> w1 is acknowledged\n",
               timeout_ms * 2 / 3);
    fuzz_print(fuzz, "at +#ms pause c1\n", fuzz_below(fuzz, timeout_ms));
    fuzz_print(fuzz, "every #ms c2 create /q- -s times=#\n", timeout_ms / 8,
               fuzz_spread(fuzz, 1, 100));
    fuzz_print(fuzz, "within #ms <expect> absent /lock at all\n",
               timeout_ms * 3 / 2 + 2 * fuzz->tick_ms);
}

/* Servers go on sending it events, so only the lease makes it time out before its session ends. */
void fuzz_write_cut_holder(void *context)
{
    static const char *const cuts[] = {"cut c90 -> all\n", "cut c90 -> all\n", "isolate c90\n"};
    static const char *const timers[] = {"", " pings=c", " pings=kazoo"}; /* Rust's has no bound */

    struct fuzz *fuzz = context;

    fuzz_enter(fuzz, WORLD_CLIENTS);
    fuzz_print(fuzz, "client    c90 timeout=[1000..4000]ms order=shuffle");
    fuzz_put(fuzz, FUZZ_PICK(fuzz, timers));
    fuzz_put_sasl_login(fuzz, 90);
    fuzz_put(fuzz, "\n");
    fuzz_enter(fuzz, WORLD_TIMELINE);
    fuzz_put(fuzz, "at 0s\nwhen      connected c90\n          c90 create /held -e\n");
    fuzz_put(fuzz, fuzz_one_in(fuzz, 2) ? "          c90 addwatch /x0\n" : "");
    fuzz_print(fuzz, "within 9s await present /held at leader\nat +[20..3000]ms ");
    fuzz_put(fuzz, FUZZ_PICK(fuzz, cuts));
}
