/* zk_fuzz_tunnels.c - links that lead through proxies or firewalls, or begin with a handshake. */
#include "sim/zk/fuzz/zk_fuzz_in.h"

#define HANDSHAKE_MOST UINT64_C(4) /* round trips, as in the lines below */

/* Lasting properties of the links between servers. None of them is a fault, so they leave the
 * expectations of a theme valid. */
static const char *const lasting[] = {
    "proxy all <-> all",
    "proxy s# <-> all",
    "proxy s# -> all",
    "proxy all -> s#",
    "proxy s# -> <server>",
    "handshake all <-> all [1..4]",
    "handshake s# -> all [1..4]",
    "handshake all -> s# [1..4]",
};

static const char *const passing[] = {
    "proxy <link> silent for [100..8000]ms",
    "proxy <server> <-> all silent for [100..8000]ms",
    "proxy all -> <server> silent for [100..8000]ms",
    "proxy everyone -> all for [500..10000]ms",
    "proxy <link> for [100..8000]ms",
    "handshake <link> [1..4] for [500..10000]ms",
    "firewall <link> [2888|3888] for [100..15000]ms",
    "firewall all -> <server> [2888|3888] for [100..15000]ms",
    "firewall all -> <server> [2888|3888] refuse for [100..15000]ms",
    "firewall <server> -> all [2888|3888] refuse for [100..15000]ms",
    "firewall <server> <-> all [2888|3888] trickle=[1..20] for [100..15000]ms",
};

static void put_lasting(struct fuzz *fuzz)
{
    for (uint64_t count = fuzz_between(fuzz, 1, 3); count > 0; count--) {
        const uint64_t server = fuzz_between(fuzz, 1, fuzz_servers(fuzz));

        fuzz_put(fuzz, "at 0s     ");
        fuzz_print(fuzz, FUZZ_PICK(fuzz, lasting), server);
        fuzz_put(fuzz, "\n");
    }
}

void fuzz_write_tunnels(void *context)
{
    struct fuzz *fuzz = context;

    put_lasting(fuzz);
    for (uint64_t count = fuzz_has(fuzz, BIT(CALM)) ? 0 : fuzz_below(fuzz, 4); count > 0; count--) {
        fuzz_print(fuzz, "at #ms ", fuzz_below(fuzz, fuzz->faults_ms));
        fuzz_print(fuzz, FUZZ_PICK(fuzz, passing));
        fuzz_put(fuzz, "\n");
    }
}

/* The servers are far apart, and their leader dies several times. A failover takes a number of
 * round trips, and no server has a reason to give up on another one meanwhile. */
void fuzz_write_distant(struct fuzz *fuzz)
{
    const uint64_t one_way_ms = fuzz_between(fuzz, 20, 300);
    const uint64_t handshake = fuzz_between(fuzz, 0, HANDSHAKE_MOST);
    /* An election and a synchronisation take five round trips. A proxy can add a failed attempt. */
    const uint64_t round_trips = fuzz->tunnelled ? 8 + 2 * HANDSHAKE_MOST : 6 + handshake;
    const uint64_t failover_ms = 400 + 2 * one_way_ms * round_trips;

    fuzz->tick_ms = 2000;
    fuzz->clients = 0;
    fuzz_put_calm_clients(fuzz);
    fuzz_print(fuzz, "within 5s <expect> converged all\nat +0s    delay all <-> all #ms\n",
               one_way_ms);
    fuzz_print(fuzz, handshake > 0 ? "          handshake all <-> all #\n" : "", handshake);
    for (uint64_t round = fuzz_between(fuzz, 1, 4); round > 0; round--) {
        fuzz_print(fuzz, "at +[2000..4000]ms\nwithin 1ms <expect> leader ready as L#\n", round);
        fuzz_print(fuzz, "at +0s    crash L#\nwithin #ms <expect> leader != L#\n", round,
                   failover_ms, round);
        fuzz_print(fuzz, "at +0s    start all\nwithin 60s <expect> converged all\n");
    }
}
