/* zk_fuzz_devices.c - worlds in which dataDir and dataLogDir are on separate devices. */
#include "sim/zk/fuzz/zk_fuzz_in.h"

/* One world in three has separate devices. If its disks can stall, each device also stalls
 * alone. */
void fuzz_write_devices(void *context)
{
    struct fuzz *fuzz = context;
    uint64_t count;

    if (!fuzz_one_in(fuzz, 3)) {
        return;
    }
    fuzz_add(fuzz, WORLD_SETUP, "disk      devices=separate\n");
    count = fuzz_has(fuzz, BIT(DISK_STUCK)) ? fuzz_between(fuzz, 1, 4) : 0;
    for (uint64_t i = 0; i < count; i++) {
        /* While dataDir stalls, syncedZxid lags, and corruption of the newest records looks like a
         * torn write (protocol/store/README.md). */
        bool data = !fuzz_one_in(fuzz, 3) && !kind_set_has(fuzz->drawn, KIND_DECAY);

        fuzz_print(fuzz, "at #ms ", fuzz_between(fuzz, 100, fuzz->faults_ms));
        fuzz_print(fuzz, data ? "stuck <server> dir=data for [20..4000]ms\n"
                              : "stuck <server> dir=log for [20..4000]ms\n");
    }
}

/* The dataDir of every server stalls for longer than syncLimit, and clients must not notice. Some
 * worlds write enough to fill syncedZxid, which is then started again. */
void fuzz_write_calm_stall(struct fuzz *fuzz)
{
    bool many = fuzz->voters == 1 || fuzz_one_in(fuzz, 4);

    fuzz->tick_ms = 200;
    fuzz_add_options(fuzz, " snapcount=[20..5000]");
    fuzz_put(fuzz, "client    c1 timeout=4s\nclient    c2 timeout=4s\n");
    fuzz_add(fuzz, WORLD_SETUP,
             "disk      devices=separate\n"
             "fuzz      delay=[50..100]us..[150..400]us sync=[50..100]us..[150..400]us\n");
    fuzz_enter(fuzz, WORLD_TIMELINE);
    fuzz_print(fuzz, "at 2s     c1 create /x0 \"0\"\n"
                     "when      leader ready as L\nwhen      converged all\n"
                     "at +[1..500]ms stuck all dir=data for 6s\n");
    fuzz_put(fuzz, many ? "every 1500us until 8s" : "every 20ms until 8s");
    fuzz_put(fuzz, " c1 set /x0 \"$n\"\n");
    fuzz_print(fuzz, "at #ms c1 set /x0 \"w\" as w1\nwithin 200ms <expect> w1 is over\n",
               fuzz_between(fuzz, 4000, 7700));
    fuzz_print(fuzz, "at #ms c2 get /x0 as r1\nwithin 200ms <expect> r1 is over\n",
               fuzz_between(fuzz, 4000, 7700));
    fuzz_print(fuzz, "at 10s\nwithin 10s of progress <expect> converged all\n");
    fuzz_expect(fuzz, "always    expect leader == L\n");
}
