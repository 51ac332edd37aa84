/* zk_fuzz_cluster.c - the servers, the clients and the rates of an ordinary world. */
#include "base/array.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

/* ---- the servers ---- */

static void choose_snapshots(struct fuzz *fuzz)
{
    /* With sanitizers a world has little memory. */
    bool few = fuzz_is_byzantine_world(fuzz);
    uint64_t count;

    if (!fuzz_one_in(fuzz, 4)) {
        count = fuzz_spread(fuzz, few ? 1000 : 4, few ? 4000 : 120);
        fuzz->purges = count < 40; /* hundreds of snapshots exceed a world's memory */
        fuzz_add_options(fuzz, " snapcount=# commitlog=#", count,
                         fuzz_spread(fuzz, 4, few ? 200 : 100));
    }
}

/* Each client that reconnects after an epoch has ended uses a zxid of the next one. An epoch must
 * have room for all of them and more, or the elections may never stop. Rare loads add clients. */
static uint64_t draw_epoch_length(struct fuzz *fuzz)
{
    uint64_t length = fuzz_spread(fuzz, 5, 500);
    uint64_t least = fuzz_has(fuzz, BIT(RARE_LOAD)) ? 22 : 10;

    return fuzz->liar == 0 && length < least ? least : length;
}

static void choose_config(struct fuzz *fuzz)
{
    fuzz_set(fuzz, "extendedTypesEnabled=true\nznode.container.checkIntervalMs=1500");
    if (fuzz->joiners > 0) {
        fuzz_set(fuzz, FUZZ_RECONFIG);
    } else if (fuzz_one_in(fuzz, 8)) { /* epochs that end by zxid rollover */
        fuzz->short_epochs = true;
        fuzz_set(fuzz, "terrarium.maxZxidCounter=#", draw_epoch_length(fuzz));
    }
    fuzz_set(fuzz, fuzz->purges ? "autopurge.purgeInterval=3s" : "");
    fuzz->read_only = fuzz->liar == 0 && fuzz_one_in(fuzz, 4);
    fuzz_set(fuzz, fuzz->read_only ? "readonlymode.enabled=true" : "");
    if (fuzz_has(fuzz, BIT(RARE_LOAD))) {
        fuzz_set(fuzz, "enforceQuota=true\nterrarium.bufferBytes=4000000");
    }
    fuzz_set(fuzz, fuzz_had(fuzz, KIND_FALSE_SNAPSHOT) ? "forceSnapshotSync=true" : "");
    if (fuzz->liar != 0 && fuzz->observers > 0 && fuzz_one_in(fuzz, 2)) {
        fuzz_set(fuzz, "observerMasterPort=2889");
    }
    fuzz_choose_settings(fuzz);
    fuzz_choose_pressure_settings(fuzz);
    fuzz_choose_lag_settings(fuzz);
    fuzz_choose_sasl_settings(fuzz);
    fuzz_choose_flood_settings(fuzz);
}

/* Apache has no short epochs, and purges only hourly. */
static void choose_apache_config(struct fuzz *fuzz)
{
    struct fuzz ahead = *fuzz; /* leaves the present stream as it is */

    fuzz_add_options(fuzz, " snapcount=[40..1000]");
    fuzz_set(fuzz, "extendedTypesEnabled=true");
    /* Apache has no leases, so `one-holder` would keep reporting that known difference. */
    fuzz_set(fuzz, fuzz_has_recipes(&ahead) ? "terrarium.confirmHeartbeats=false" : "");
}

static void choose_servers(struct fuzz *fuzz)
{
    fuzz->voters = fuzz->ask->servers != 0 ? fuzz->ask->servers : fuzz_voters_for_programs(fuzz);
    if (fuzz->voters == 0) {
        fuzz->voters = fuzz_one_in(fuzz, 20) ? 1 : (fuzz_one_in(fuzz, 2) ? 3 : 5);
        if (fuzz_one_in(fuzz, 4) && fuzz_has(fuzz, BIT(RARE_LOAD))) {
            fuzz->voters = 1; /* then nothing else wakes the server for waiting requests */
        }
        if (fuzz->voters == 1 &&
            (fuzz->ask->profile == ZK_FUZZ_DAMAGE || fuzz->ask->profile == ZK_FUZZ_WIPE)) {
            fuzz->voters = 3;
        }
    }
    fuzz->observers = fuzz->voters > 1 && fuzz_one_in(fuzz, 5) ? 1 : 0;
    if ((fuzz->drawn & KINDS_LIES) != 0) {
        fuzz_choose_faulty(fuzz);
    }
    if (fuzz->voters == 1) {
        fuzz->kinds &= ~(BIT(RECONFIG) | BIT(ALONE));
    }
    if (fuzz_has(fuzz, BIT(RECONFIG))) {
        fuzz->joiners = (uint32_t)fuzz_between(fuzz, 1, 3);
    }
}

void fuzz_write_cluster(void *context)
{
    static const uint64_t ticks_ms[] = {200, 500, 2000};
    struct fuzz *fuzz = context;

    /* With the longest tick, a few chains that wait for timeouts would fill the world. */
    fuzz->tick_ms = ticks_ms[fuzz_below(fuzz, fuzz_had(fuzz, KIND_CHAIN) ? 2 : 3)];
    fuzz->sync_ticks = 5;
    if (fuzz_had(fuzz, KIND_CHAIN)) { /* sessions expire before or after a server is dropped */
        fuzz->sync_ticks = fuzz_one_in(fuzz, 2) ? 5 : fuzz_between(fuzz, 6, 14);
        fuzz_add_options(fuzz, " sync=#", fuzz->sync_ticks);
    }
    choose_servers(fuzz);
    if (fuzz->ask->traits.has_apache) {
        choose_apache_config(fuzz);
    } else {
        choose_snapshots(fuzz);
        choose_config(fuzz);
    }
    fuzz_add_options(fuzz, fuzz_has(fuzz, BIT(TWIN)) ? " twin=#" : "", fuzz->liar);
    fuzz_add_options(fuzz, fuzz_has(fuzz, BIT(ALONE)) ? " start=none" : "");
    fuzz_add_workload_options(fuzz);
}

/* ---- the clients ---- */

void fuzz_put_honest(struct fuzz *fuzz, const char *between)
{
    bool any = false;

    for (uint64_t i = 1; i <= fuzz_servers(fuzz); i++) {
        if (!fuzz_is_faulty(fuzz, i)) {
            fuzz_put(fuzz, any ? between : "");
            fuzz_print(fuzz, "s#", i);
            any = true;
        }
    }
}

/* A third of the clients start with a random xid, or just before their xids wrap around. */
static void put_first_xid(struct fuzz *fuzz, uint64_t client)
{
    uint64_t draw = random_part_fixed(&fuzz->draws, PART_FIRST_XIDS, client);
    uint64_t number = draw >> 33;

    switch (draw % 9) {
    case 0:
        fuzz_print(fuzz, " xid=#", INT32_MAX - number % 64);
        return;
    case 1:
        fuzz_print(fuzz, " xid=-#", 9 + number % 64);
        return;
    case 2:
        fuzz_print(fuzz, number % 2 == 0 ? " xid=#" : " xid=-#", number | 16);
        return;
    default:
        return;
    }
}

void fuzz_put_pings(struct fuzz *fuzz, uint64_t client)
{
    static const char *const timers[] = {"", "", " pings=c", " pings=kazoo", " pings=rust"};
    uint64_t draw = random_part_fixed(&fuzz->draws, PART_PINGS, client);

    fuzz_put(fuzz, timers[draw % ARRAY_COUNT(timers)]);
}

/* Behaviours that need clients at the Byzantine server. */
#define KINDS_WITH_CLIENTS (BIT(LIE_REPLY) | BIT(FALSE_SESSION) | BIT(EQUIVOCATE))

void fuzz_write_clients(void *context)
{
    struct fuzz *fuzz = context;
    /* A chain waits only so long for an expiry. */
    const bool in_ticks = fuzz_had(fuzz, KIND_CHAIN);
    const uint64_t least_ms = in_ticks ? 3 * fuzz->tick_ms : 1000;
    const uint64_t most_ms = in_ticks ? FUZZ_CHAIN_SESSION_TICKS * fuzz->tick_ms : 12000;

    fuzz_enter(fuzz, WORLD_CLIENTS);
    fuzz->clients = (uint32_t)fuzz_between(fuzz, 1, FUZZ_CLIENTS);
    for (uint64_t i = 1; i <= fuzz->clients; i++) {
        fuzz_print(fuzz, "client    c# timeout=#ms reopen=yes", i,
                   fuzz_spread(fuzz, least_ms, most_ms));
        if (fuzz->liar != 0 && (fuzz->drawn & KINDS_WITH_CLIENTS) == 0) {
            /* A Byzantine server can send its clients anything, which would hide its effect on the
             * other servers. */
            fuzz_put(fuzz, " servers=");
            fuzz_put_honest(fuzz, ",");
        }
        fuzz_put(fuzz, fuzz->read_only && fuzz_one_in(fuzz, 2) ? " readonly=yes" : "");
        fuzz_put(fuzz, i % 2 == 0 ? " renumber=yes" : "");
        put_first_xid(fuzz, i);
        fuzz_put_pings(fuzz, i);
        fuzz_put_sasl_login(fuzz, i);
        fuzz_put_pressure_client(fuzz, i);
        fuzz_put(fuzz, fuzz_one_in(fuzz, 3) ? "\n" : " order=shuffle\n");
    }
    random_put_warmup(fuzz->ask, "leader ready", &fuzz->world->sections[WORLD_SETUP]);
}

/* ---- the rates ---- */

/* Print " name=N" if `wanted`. The caller generates N in either case, so that omitting a kind of
 * fault does not change the rest of the world. */
static void put_parameter(struct fuzz *fuzz, bool wanted, const char *words, uint64_t number)
{
    if (wanted) {
        fuzz_print(fuzz, words, number);
    }
}

static void put_time_range(struct fuzz *fuzz, uint64_t most_us)
{
    uint64_t high_us = fuzz_spread(fuzz, 600, most_us);

    fuzz_print(fuzz, "#us..#us", fuzz_spread(fuzz, 50, 500), high_us);
}

void fuzz_write_rates(void *context)
{
    struct fuzz *fuzz = context;
    bool power =
        (fuzz_has(fuzz, BIT(POWER)) && fuzz_has(fuzz, KINDS_CRASH)) || fuzz_keeps_parts(fuzz);
    bool some;

    fuzz_enter(fuzz, WORLD_SETUP);
    fuzz_put(fuzz, "fuzz      delay=");
    put_time_range(fuzz, FUZZ_DELAY_MOST_MS * 1000);
    some = fuzz_one_in(fuzz, 2) && fuzz_has(fuzz, BIT(CUT) | BIT(BREAK));
    put_parameter(fuzz, some, " chop=#%", fuzz_between(fuzz, 1, 20));
    some = fuzz_one_in(fuzz, 3) && fuzz_has(fuzz, BIT(BREAK));
    put_parameter(fuzz, some, " reset=#ppm", fuzz_spread(fuzz, 50, 1000));
    some = fuzz_one_in(fuzz, 2) && fuzz_has(fuzz, BIT(SLOW_LINK));
    put_parameter(fuzz, some, " lose=#ppm", fuzz_spread(fuzz, 100, 5000));
    some = fuzz_one_in(fuzz, 2) && fuzz_has(fuzz, BIT(LATE));
    put_parameter(fuzz, some, " late=#ppm", fuzz_spread(fuzz, 100, 20000));
    fuzz_put(fuzz, " sync=");
    put_time_range(fuzz, FUZZ_FSYNC_MOST_MS * 1000);
    put_parameter(fuzz, power, " keep=#%", fuzz_below(fuzz, 101));
    put_parameter(fuzz, power && (fuzz_has(fuzz, BIT(TEAR)) || fuzz_keeps_parts(fuzz)), " tear=#%",
                  fuzz_below(fuzz, 101));
    fuzz_put(fuzz, " until=heal\n");
    /* With slow reads, operations of several steps take longer: snapshots, recovery. */
    some = fuzz_one_in(fuzz, 3);
    put_parameter(fuzz, some, "disk      read=#us\n", fuzz_spread(fuzz, 200, 20000));
}
