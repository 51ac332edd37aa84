/* zk_fuzz_elections.c - calm worlds in which elections are disturbed, and must still end soon. */
#include "base/array.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

/* Print the voters, apart from `absent`, as a role. */
static void put_running(struct fuzz *fuzz, uint64_t absent)
{
    for (uint64_t server = 1; server <= fuzz->voters; server++) {
        if (server != absent) {
            fuzz_print(fuzz, server == 1 + (absent == 1) ? "{s#" : ", s#", server);
        }
    }
    fuzz_put(fuzz, "}");
}

/* One of three may stay down, or start later. */
static void put_starts(struct fuzz *fuzz, uint64_t begin_ms, uint64_t absent)
{
    fuzz_print(fuzz, "at #ms crash all\n", begin_ms);
    for (uint64_t server = 1; server <= fuzz->voters; server++) {
        if (server != absent) {
            fuzz_print(fuzz, "at #ms start s#\n",
                       begin_ms + (fuzz_one_in(fuzz, 3) ? fuzz_between(fuzz, 1, 1500) : 1), server);
        }
    }
}

/* A fault for a server that is about to vote, to be elected, or to follow. */
static void put_election_fault(struct fuzz *fuzz, uint64_t begin_ms)
{
    static const char *const moments[] = {
        "sends FOLLOWERINFO", "sends FOLLOWERINFO", "receives FOLLOWERINFO", "notes elected",
        "notes elected",      "sends LEADERINFO",   "notes new-epoch",       "sends NOTIFICATION",
    };
    uint64_t moment = fuzz_below(fuzz, ARRAY_COUNT(moments));

    fuzz_print(fuzz, "at #ms\non any ", begin_ms);
    fuzz_put(fuzz, moments[moment]);
    fuzz_print(fuzz, " until #ms, #th\n          ", begin_ms + 3000, fuzz_between(fuzz, 1, 2));
    if (fuzz_one_in(fuzz, 3)) {
        fuzz_put(fuzz, "break self <-> everyone");
    } else if (fuzz_one_in(fuzz, 3)) {
        fuzz_print(fuzz, "crash self for [1..1000]ms");
    } else if (fuzz_one_in(fuzz, 2)) {
        fuzz_print(fuzz, "pause self for [100..3000]ms");
    } else { /* a server that may not yet know that it was elected */
        uint64_t pause_ms = fuzz_between(fuzz, 500, 3000);

        fuzz_print(fuzz, "pause s# for #ms", fuzz_between(fuzz, 1, fuzz->voters), pause_ms);
    }
}

/* All servers restart several times, with a fault during the election. They must have a leader
 * after some seconds, without waiting for a timeout. */
void fuzz_write_votes(struct fuzz *fuzz)
{
    uint64_t rounds = fuzz_between(fuzz, 4, 12);

    fuzz->tick_ms = 2000;
    fuzz->clients = 1;
    fuzz_put_calm_world(fuzz, "");
    for (uint64_t round = 0; round < rounds; round++) {
        uint64_t begin_ms = 5000 + round * 15000;
        uint64_t absent = fuzz_one_in(fuzz, 2) ? fuzz_between(fuzz, 1, fuzz->voters) : 0;

        put_starts(fuzz, begin_ms, absent);
        put_election_fault(fuzz, begin_ms);
        if (absent != 0 && fuzz_one_in(fuzz, 2)) {
            fuzz_print(fuzz, "\n          start s#\nat #ms start s#", absent, begin_ms + 3000,
                       absent);
            absent = 0;
        }
        fuzz_print(fuzz, "\nat #ms\nwithin 6s expect converged ", begin_ms + 6000);
        put_running(fuzz, absent);
        fuzz_print(fuzz, "\nat #ms c1 create /round# \"1\"\n", begin_ms + 12500, round);
    }
    fuzz_print(fuzz, "at #ms end\nrun       400s\n", 5000 + rounds * 15000);
}

/* ---- connections that are reset ---- */

#define RESET_ROUND_MS 12000u

/* Every election has each of these events at least once for each follower. */
static void put_reset(struct fuzz *fuzz, uint64_t followers)
{
    static const char *const moments[] = {
        "sends FOLLOWERINFO", "receives FOLLOWERINFO", "receives FOLLOWERINFO", "sends LEADERINFO",
        "sends ACKEPOCH",     "sends NEWLEADER",       "sends UPTODATE",
    };

    fuzz_put(fuzz, "on        any ");
    fuzz_put(fuzz, FUZZ_PICK(fuzz, moments));
    fuzz_print(fuzz, ", #th\n", fuzz_between(fuzz, 1, followers));
    fuzz_put(fuzz, fuzz_one_in(fuzz, 3) ? "          break self <-> peer\n"
                                        : "          break self <-> all\n");
}

/* After these resets, no server waits for the second after which a leader gives up. Either no epoch
 * has been promised yet, or the followers are a quorum without their leader. */
static void put_harmless_reset(struct fuzz *fuzz, uint64_t absent)
{
    fuzz_put(fuzz, "at +1ms   start ");
    put_running(fuzz, absent);
    if (fuzz->voters == 3 && absent != 0) {
        fuzz_put(fuzz, "\non        any sends FOLLOWERINFO\n          break self <-> peer\n");
        fuzz_put(fuzz, "at +20ms\nwithin 850ms expect available ");
    } else {
        fuzz_put(fuzz, "\nwithin 2s expect converged ");
        put_running(fuzz, absent);
        fuzz_print(fuzz, "\nat +[100..1000]ms break leader <-> all\n");
        fuzz_put(fuzz, "at +20ms\nwithin 600ms expect available ");
    }
    put_running(fuzz, absent);
    fuzz_put(fuzz, "\n");
}

/* All servers restart several times, and connections are reset once during or after each election.
 * Both ends notice a reset, so no server has a reason to wait for initLimit. */
void fuzz_write_resets(struct fuzz *fuzz)
{
    uint64_t rounds = fuzz_between(fuzz, 3, 8);

    fuzz->tick_ms = 2000;
    fuzz->clients = 0;
    fuzz_put_calm_world(fuzz, "");
    for (uint64_t round = 0; round < rounds; round++) {
        uint64_t begin_ms = 500 + round * RESET_ROUND_MS;
        uint64_t absent = fuzz_one_in(fuzz, 2) ? fuzz_between(fuzz, 1, fuzz->voters) : 0;

        if (fuzz_one_in(fuzz, 3)) {
            fuzz_print(fuzz, "at #ms crash all\n", begin_ms);
            put_harmless_reset(fuzz, absent);
        } else {
            put_starts(fuzz, begin_ms, absent);
            fuzz_print(fuzz, "at #ms\n", begin_ms);
            put_reset(fuzz, fuzz->voters - (absent == 0 ? 1 : 2));
        }
        fuzz_put(fuzz, "at +20ms\nwithin 7s expect converged ");
        put_running(fuzz, absent);
        fuzz_put(fuzz, "\n");
    }
    fuzz_put(fuzz, FUZZ_CALM_END "never     expect halted\n");
}

/* ---- slow name servers ---- */

/* A lookup may take longer than cnxTimeout. The first election waits for it only once. */
void fuzz_write_slow_names(struct fuzz *fuzz)
{
    uint64_t lookup_ms = fuzz_spread(fuzz, 500, 30000);

    fuzz->tick_ms = 2000;
    fuzz->clients = 0;
    fuzz_put_calm_world(fuzz, " start=none config=\"cnxTimeout=[200..5000]\"");
    fuzz_print(fuzz, "at 0s     lookup all <-> all #ms\nat 1ms    start all\n", lookup_ms);
    fuzz_print(fuzz, "within #ms expect leader ready\n", lookup_ms + 1000);
    fuzz_print(fuzz, "within #ms expect converged all\n" FUZZ_CALM_END, lookup_ms + 1000);
}
