#include "sim/zk/fuzz/zk_fuzz_in.h"

#include "base/array.h"
#include "base/ensure.h"
#include "base/rand.h"
#include "base/text.h"

static const char *const profile_names[ZK_FUZZ_PROFILES + 1] = {
    [ZK_FUZZ_QUIET] = "quiet",   [ZK_FUZZ_NETWORK] = "network", [ZK_FUZZ_CRASH] = "crash",
    [ZK_FUZZ_DISK] = "disk",     [ZK_FUZZ_CLOCK] = "clock",     [ZK_FUZZ_RECONFIG] = "reconfig",
    [ZK_FUZZ_DAMAGE] = "damage", [ZK_FUZZ_ALL] = "all",         [ZK_FUZZ_BYZANTINE] = "byzantine",
    [ZK_FUZZ_SASL] = "sasl",     [ZK_FUZZ_PROFILES] = NULL};

#define FUZZ_KIND    0x7a6b66757a7aull
#define FUZZ_CLIENTS 4u

static const char *const kind_names[] = {
#define X(name, text) text,
    KIND_MAP(X)
#undef X
        NULL};

static const uint64_t profile_kinds[ZK_FUZZ_PROFILES] = {
    [ZK_FUZZ_QUIET] = 0,
    [ZK_FUZZ_NETWORK] = KINDS_NETWORK | 1ull << KIND_HOLDER,
    [ZK_FUZZ_CRASH] = KINDS_CRASH | KINDS_POWER | 1ull << KIND_PAUSE | 1ull << KIND_MEMORY,
    [ZK_FUZZ_DISK] = KINDS_DISK | KINDS_LOSS | KINDS_CRASH | KINDS_POWER,
    [ZK_FUZZ_CLOCK] = KINDS_CLOCK | 1ull << KIND_PAUSE,
    [ZK_FUZZ_RECONFIG] = 1ull << KIND_RECONFIG | 1ull << KIND_CRASH | 1ull << KIND_CUT |
                         1ull << KIND_EVENT | KINDS_POWER,
    [ZK_FUZZ_DAMAGE] = 1ull << KIND_DECAY | 1ull << KIND_CRASH | 1ull << KIND_SITE |
                       1ull << KIND_EVENT | 1ull << KIND_PAUSE | 1ull << KIND_CUT,
    [ZK_FUZZ_ALL] = ((1ull << KIND_STALL) - 1) & ~KINDS_LIES,
    [ZK_FUZZ_BYZANTINE] = KINDS_LIES | 1ull << KIND_CRASH | 1ull << KIND_EVENT |
                          1ull << KIND_PAUSE | 1ull << KIND_CUT | 1ull << KIND_BREAK |
                          1ull << KIND_RECONFIG,
    [ZK_FUZZ_SASL] = ((1ull << KIND_STALL) - 1) & ~(KINDS_LIES | 1ull << KIND_CALM),
};

/* ---- random numbers ---- */

void fuzz_stream(struct fuzz *fuzz, uint64_t stream)
{
    draws_stream(&fuzz->draws, stream);
}

uint64_t fuzz_below(struct fuzz *fuzz, uint64_t bound)
{
    return draws_below(&fuzz->draws, bound);
}

uint64_t fuzz_between(struct fuzz *fuzz, uint64_t low, uint64_t high)
{
    return draws_between(&fuzz->draws, low, high);
}

bool fuzz_one_in(struct fuzz *fuzz, uint64_t count)
{
    return draws_one_in(&fuzz->draws, count);
}

uint64_t fuzz_spread(struct fuzz *fuzz, uint64_t low, uint64_t high)
{
    return draws_spread(&fuzz->draws, low, high);
}

bool fuzz_has(const struct fuzz *fuzz, uint64_t kinds)
{
    return (fuzz->kinds & kinds) != 0;
}

uint64_t fuzz_servers(const struct fuzz *fuzz)
{
    return (uint64_t)fuzz->voters + fuzz->observers + fuzz->joiners;
}

/* ---- the world ---- */

static void put_snapshots(struct fuzz *fuzz)
{
    /* With sanitizers a world has little memory. */
    bool few = fuzz_is_byzantine_world(fuzz);
    uint64_t count;

    if (!fuzz_one_in(fuzz, 4)) {
        count = fuzz_spread(fuzz, few ? 1000 : 4, few ? 4000 : 120);
        fuzz->purges = count < 40; /* hundreds of snapshots exceed a world's memory */
        fuzz_print(fuzz, " snapcount=# commitlog=#", count, fuzz_spread(fuzz, 4, few ? 200 : 100));
    }
}

/* Each client that reconnects after an epoch has ended uses a zxid of the next one. An epoch must
 * have room for all of them and more, or the elections may never stop. Rare loads add clients. */
static uint64_t draw_epoch_length(struct fuzz *fuzz)
{
    uint64_t length = fuzz_spread(fuzz, 5, 500);
    uint64_t least = fuzz_has(fuzz, 1ull << KIND_RARE_LOAD) ? 22 : 10;

    return fuzz->liar == 0 && length < least ? least : length;
}

static void put_config(struct fuzz *fuzz)
{
    size_t first;

    fuzz_put(fuzz, " config=\"");
    first = fuzz->out->len;
    fuzz_put(fuzz, "extendedTypesEnabled=true\\nznode.container.checkIntervalMs=1500");
    if (fuzz->joiners > 0) {
        fuzz_put(fuzz, "\\nreconfigEnabled=true\\nskipACL=yes");
    } else if (fuzz_one_in(fuzz, 8)) { /* epochs that end by zxid rollover */
        fuzz->short_epochs = true;
        fuzz_print(fuzz, "\\nterrarium.maxZxidCounter=#", draw_epoch_length(fuzz));
    }
    fuzz_put(fuzz, fuzz->purges ? "\\nautopurge.purgeInterval=3s" : "");
    fuzz->read_only = fuzz->liar == 0 && fuzz_one_in(fuzz, 4);
    fuzz_put(fuzz, fuzz->read_only ? "\\nreadonlymode.enabled=true" : "");
    fuzz_put(fuzz, fuzz_has(fuzz, 1ull << KIND_RARE_LOAD)
                       ? "\\nenforceQuota=true\\nterrarium.bufferBytes=4000000"
                       : "");
    fuzz_put(fuzz,
             (fuzz->drawn >> KIND_FALSE_SNAPSHOT & 1) != 0 ? "\\nforceSnapshotSync=true" : "");
    if (fuzz->liar != 0 && fuzz->observers > 0 && fuzz->ask->seed % 2 == 0) {
        fuzz_put(fuzz, "\\nobserverMasterPort=2889");
    }
    fuzz_put_settings(fuzz);
    fuzz_put_pressure_settings(fuzz);
    fuzz_put_lag_settings(fuzz);
    fuzz_drop_overridden(fuzz->out);
    fuzz_put_sasl_settings(fuzz);
    fuzz_respell_settings(fuzz, first);
    fuzz_put(fuzz, "\"");
    fuzz_put_sasl_users(fuzz);
}

static void write_cluster(struct fuzz *fuzz)
{
    static const uint64_t ticks_ms[] = {200, 500, 2000};

    fuzz_stream(fuzz, 1);
    fuzz->voters = fuzz->ask->servers != 0 ? fuzz->ask->servers : fuzz_voters_for_programs(fuzz);
    if (fuzz->voters == 0) {
        fuzz->voters = fuzz_one_in(fuzz, 20) ? 1 : (fuzz_one_in(fuzz, 2) ? 3 : 5);
        if (fuzz_has(fuzz, 1ull << KIND_RARE_LOAD) && fuzz->ask->seed % 4 == 0) {
            fuzz->voters = 1; /* then nothing else wakes the server for waiting requests */
        }
        fuzz->voters = fuzz->ask->profile == ZK_FUZZ_DAMAGE && fuzz->voters == 1 ? 3 : fuzz->voters;
    }
    fuzz->observers = fuzz->voters > 1 && fuzz_one_in(fuzz, 5) ? 1 : 0;
    if ((fuzz->drawn & KINDS_LIES) != 0) {
        fuzz_choose_faulty(fuzz);
    }
    fuzz_print(fuzz, "cluster   zookeeper voters=#", (uint64_t)fuzz->voters);
    if (fuzz->observers > 0) {
        fuzz_print(fuzz, " observers=#", (uint64_t)fuzz->observers);
    }
    if (fuzz->voters > 1 && fuzz_has(fuzz, 1ull << KIND_RECONFIG)) {
        fuzz->joiners = (uint32_t)fuzz_between(fuzz, 1, 3);
        fuzz_print(fuzz, " joiners=#", (uint64_t)fuzz->joiners);
    } else {
        fuzz->kinds &= ~(1ull << KIND_RECONFIG);
    }
    if (fuzz->ask->traits.has_apache) { /* it has no short epochs, and purges only hourly */
        struct fuzz ahead = *fuzz;      /* leaves the present stream as it is */

        fuzz_print(fuzz, " snapcount=[40..1000] config=\"extendedTypesEnabled=true");
        /* Apache has no leases, so `one-holder` would keep reporting that known difference. */
        fuzz_put(fuzz, fuzz_has_recipes(&ahead) ? "\\nterrarium.confirmHeartbeats=false\"" : "\"");
    } else {
        put_snapshots(fuzz);
        put_config(fuzz);
    }
    if (fuzz_has(fuzz, 1ull << KIND_TWIN)) {
        fuzz_print(fuzz, " twin=#", fuzz->liar);
    }
    fuzz->tick_ms = ticks_ms[fuzz_below(fuzz, 3)];
    fuzz_print(fuzz, " tick=#ms", fuzz->tick_ms);
    fuzz_put_workload(fuzz);
    fuzz->kinds &= fuzz->voters == 1 ? ~(1ull << KIND_ALONE) : UINT64_MAX;
    fuzz_put(fuzz, fuzz_has(fuzz, 1ull << KIND_ALONE) ? " start=none" : "");
    fuzz_put(fuzz, "\n");
}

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
    uint64_t draw = rand_keyed(fuzz->ask->seed, FUZZ_KIND, 2, UINT64_MAX - client);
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
    uint64_t draw = rand_keyed(fuzz->ask->seed, FUZZ_KIND, 19, UINT64_MAX - client);

    fuzz_put(fuzz, fuzz_is_byzantine_world(fuzz) ? "" : timers[draw % ARRAY_COUNT(timers)]);
}

/* Behaviours that need clients at the Byzantine server. */
#define KINDS_WITH_CLIENTS \
    (1ull << KIND_LIE_REPLY | 1ull << KIND_FALSE_SESSION | 1ull << KIND_EQUIVOCATE)

static void write_clients(struct fuzz *fuzz)
{
    fuzz_stream(fuzz, 2);
    fuzz->clients = (uint32_t)fuzz_between(fuzz, 1, FUZZ_CLIENTS);
    for (uint64_t i = 1; i <= fuzz->clients; i++) {
        fuzz_print(fuzz, "client    c# timeout=#ms reopen=yes", i, fuzz_spread(fuzz, 1000, 12000));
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
}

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

static void write_fuzz_line(struct fuzz *fuzz)
{
    bool power = (fuzz_has(fuzz, 1ull << KIND_POWER) && fuzz_has(fuzz, KINDS_CRASH)) ||
                 fuzz_keeps_parts(fuzz);
    bool some;

    fuzz_stream(fuzz, 3);
    fuzz_put(fuzz, "fuzz      delay=");
    put_time_range(fuzz, 20000);
    some = fuzz_one_in(fuzz, 2) && fuzz_has(fuzz, 1ull << KIND_CUT | 1ull << KIND_BREAK);
    put_parameter(fuzz, some, " chop=#%", fuzz_between(fuzz, 1, 20));
    some = fuzz_one_in(fuzz, 3) && fuzz_has(fuzz, 1ull << KIND_BREAK);
    put_parameter(fuzz, some, " reset=#ppm", fuzz_spread(fuzz, 50, 1000));
    some = fuzz_one_in(fuzz, 2) && fuzz_has(fuzz, 1ull << KIND_SLOW_LINK);
    put_parameter(fuzz, some, " lose=#ppm", fuzz_spread(fuzz, 100, 5000));
    some = fuzz_one_in(fuzz, 2) && fuzz_has(fuzz, 1ull << KIND_LATE);
    put_parameter(fuzz, some, " late=#ppm", fuzz_spread(fuzz, 100, 20000));
    fuzz_put(fuzz, " sync=");
    put_time_range(fuzz, 40000);
    put_parameter(fuzz, power, " keep=#%", fuzz_below(fuzz, 101));
    put_parameter(fuzz, power && (fuzz_has(fuzz, 1ull << KIND_TEAR) || fuzz_keeps_parts(fuzz)),
                  " tear=#%", fuzz_below(fuzz, 101));
    fuzz_put(fuzz, " until=heal\n");
    /* With slow reads, operations of several steps take longer: snapshots, recovery. */
    some = fuzz_one_in(fuzz, 3);
    put_parameter(fuzz, some, "disk      read=#us\n", fuzz_spread(fuzz, 200, 20000));
}

#define FRAGILE (1ull << KIND_SYNC_LIES | 1ull << KIND_SYNC_FAILS)

/* Omitting disk wipes or power loss also omits the faults that depend on them. */
static uint64_t with_dependent(uint64_t omit)
{
    if ((omit & 1ull << KIND_WIPE) != 0) {
        omit |= 1ull << KIND_DAMAGE;
    }
    if ((omit & 1ull << KIND_POWER) != 0) {
        omit |= 1ull << KIND_TEAR | 1ull << KIND_SYNC_LIES;
    }
    return omit;
}

/* These are not faults, so all profiles have them, except for the fixed Byzantine worlds. */
#define KINDS_EVERYWHERE (1ull << KIND_SETTINGS | 1ull << KIND_RARE_LOAD | 1ull << KIND_PRESSURE)

/* Rare kinds are only in some worlds, so that they do not hide bugs that need nothing rare. */
static uint64_t rare_kinds(struct fuzz *fuzz)
{
    uint64_t kinds = 0;

    fuzz_stream(fuzz, 11);
    kinds |= fuzz_one_in(fuzz, 2) ? 1ull << KIND_SETTINGS : 0;
    kinds |= fuzz_one_in(fuzz, 8) ? 1ull << KIND_RARE_LOAD : 0;
    kinds |= fuzz_one_in(fuzz, 40) ? 1ull << KIND_ALONE : 0;
    kinds |= fuzz_one_in(fuzz, 12) || fuzz->ask->profile == ZK_FUZZ_DAMAGE ? 1ull << KIND_DECAY : 0;
    kinds |= fuzz_one_in(fuzz, 2) ? 1ull << KIND_CALM : 0;
    kinds |= fuzz_one_in(fuzz, 8) ? 1ull << KIND_NAMES : 0;
    kinds |= fuzz_one_in(fuzz, 6) ? 1ull << KIND_PLANNED : 0;
    kinds |= fuzz_one_in(fuzz, 4) ? 0 : 1ull << KIND_HOLDER;
    /* The large values of rare loads would take thousands of round trips. */
    kinds |= fuzz_one_in(fuzz, 4) && (kinds >> KIND_RARE_LOAD & 1) == 0 ? 1ull << KIND_PRESSURE : 0;
    kinds |= fuzz_chooses_sasl(fuzz) ? 1ull << KIND_SASL : 0;
    return kinds & (profile_kinds[fuzz->ask->profile] |
                    (fuzz_is_byzantine_world(fuzz) ? 0 : KINDS_EVERYWHERE));
}

/* Some worlds have few kinds of faults, others many, and one of sixteen has none, unless it is
 * Byzantine. */
static void choose_kinds(struct fuzz *fuzz)
{
    uint64_t omit = 0;
    uint64_t keep;

    fuzz_stream(fuzz, 5);
    fuzz->faults_ms = fuzz_spread(fuzz, 5000, 30000);
    fuzz->kinds = profile_kinds[fuzz->ask->profile] & ~KINDS_RARE;
    if (fuzz_has(fuzz, KINDS_LIES)) {
        fuzz->faults_ms /= 2; /* Byzantine faults act early, so prefer many short worlds */
    }
    if (fuzz_one_in(fuzz, 16) && !fuzz_has(fuzz, KINDS_LIES)) {
        fuzz->kinds = 0;
    }
    keep = fuzz_between(fuzz, 1, 4);
    for (uint32_t kind = 0; kind < KIND_SETTINGS; kind++) {
        omit |= fuzz_below(fuzz, 6) >= keep ? 1ull << kind : 0;
    }
    /* Never omit all kinds. */
    fuzz->kinds = (fuzz->kinds & ~omit & ~KINDS_POWER) == 0 ? fuzz->kinds : fuzz->kinds & ~omit;
    /* After a power loss, a disk that ignores fsync may have lost data that the other servers
     * cannot replace. So may a disk that dropped data in a failed fsync, if the process died before
     * it could truncate the log (docs/internals/storage.md). A world therefore has power loss or
     * these faults, not both. */
    if ((fuzz->kinds & KINDS_POWER) != 0 && (fuzz->kinds & FRAGILE) != 0) {
        fuzz->kinds &= fuzz_one_in(fuzz, 2) ? ~FRAGILE : ~KINDS_POWER;
    }
    /* A reconfiguration that is proposed after a disk has lost data may need that server for its
     * quorum. */
    if (fuzz_has(fuzz, 1ull << KIND_RECONFIG) && fuzz_has(fuzz, KINDS_LOSS)) {
        fuzz->kinds &= fuzz_one_in(fuzz, 2) ? ~KINDS_LOSS : ~(1ull << KIND_RECONFIG);
    }
    /* A corrupt disk may have to be wiped, and only a power loss leaves torn writes. */
    fuzz->kinds |= fuzz_has(fuzz, 1ull << KIND_DAMAGE) ? 1ull << KIND_WIPE : 0;
    fuzz->kinds |= fuzz_has(fuzz, 1ull << KIND_TEAR) ? 1ull << KIND_POWER : 0;
    fuzz->kinds |= rare_kinds(fuzz);
    /* The formerly standalone server's data is expected at the end, so no fault may destroy it. */
    fuzz->kinds &=
        fuzz_has(fuzz, 1ull << KIND_ALONE) ? ~(KINDS_LOSS | 1ull << KIND_RECONFIG) : UINT64_MAX;
    /* Corruption looks like a torn write if it affects the last second before a power loss, or the
     * last write that a failing or full disk accepted (docs/internals/storage.md). Also, the other
     * copies of the minority's data must be on disks that do not lose data. */
    fuzz->kinds &=
        fuzz_has(fuzz, 1ull << KIND_DECAY)
            ? ~(KINDS_LOSS | KINDS_POWER | 1ull << KIND_SYNC_FAILS | 1ull << KIND_DISK_ERROR |
                1ull << KIND_DISK_FULL | 1ull << KIND_RECONFIG | 1ull << KIND_ALONE)
            : UINT64_MAX;
    if (fuzz->ask->traits.has_applications) { /* these worlds are too costly to waste */
        fuzz->kinds = profile_kinds[fuzz->ask->profile];
    }
    fuzz->kinds &= fuzz_kinds_for_programs(fuzz);
    if (fuzz->ask->traits.has_applications && fuzz->ask->profile == ZK_FUZZ_DAMAGE) {
        fuzz->kinds |= 1ull << KIND_WIPE;
    }
    if (fuzz->ask->traits.has_programs && fuzz->ask->profile == ZK_FUZZ_ALL &&
        random_chooses_stalls(&fuzz->draws)) {
        fuzz->kinds |= 1ull << KIND_STALL;
    }
    if (fuzz->ask->servers > 5) { /* no calm theme has so many */
        fuzz->kinds &= ~(1ull << KIND_CALM);
    }
    if (fuzz_has(fuzz, 1ull << KIND_CALM & ~fuzz->ask->omit)) {
        fuzz->kinds &=
            1ull << KIND_CALM | 1ull << KIND_SETTINGS |
            (fuzz_has(fuzz, 1ull << KIND_EVENT) && !fuzz_one_in(fuzz, 3) ? KINDS_ADDED : 0);
    }
    if (fuzz_has(fuzz, KINDS_LIES)) {
        fuzz_choose_behaviours(fuzz);
    }
    fuzz->drawn = fuzz->kinds;
    fuzz->kinds &= ~with_dependent(fuzz->ask->omit);
    /* When a disk that ignores fsync loses power, it also loses the data dropped by a failed fsync.
     * With such a gap in its log, the server refuses to start until its disk is wiped. */
    if (fuzz_has(fuzz, 1ull << KIND_SYNC_LIES) && !fuzz_has(fuzz, 1ull << KIND_WIPE)) {
        fuzz->kinds &= ~(1ull << KIND_SYNC_FAILS);
    }
}

static struct fuzz fuzz_begin(const struct random_ask *ask, struct bytes *out)
{
    struct fuzz fuzz = {.ask = ask,
                        .out = out,
                        .draws = {.seed = ask->seed, .kind = FUZZ_KIND, .script = ask->script}};

    ENSURE(ask->seed != 0 && ask->profile < ZK_FUZZ_PROFILES);
    choose_kinds(&fuzz);
    return fuzz;
}

static uint64_t kinds_of(const struct random_ask *ask)
{
    return fuzz_begin(ask, NULL).kinds;
}

static void write_world(const struct random_ask *ask, struct bytes *out)
{
    struct fuzz fuzz = fuzz_begin(ask, out);

    if (ask->traits.has_applications) {
        fuzz_write_applications(&fuzz);
        return;
    }
    if (fuzz_has(&fuzz, 1ull << KIND_CALM)) {
        fuzz_write_calm(&fuzz);
        return;
    }
    write_cluster(&fuzz);
    write_clients(&fuzz);
    random_put_warmup(ask, "leader ready", out);
    write_fuzz_line(&fuzz);
    fuzz_write_devices(&fuzz);
    fuzz_write_sasl(&fuzz);
    fuzz_write_peer_login(&fuzz);
    fuzz_write_load(&fuzz);
    fuzz_write_rare_load(&fuzz);
    fuzz_write_alone(&fuzz);
    fuzz_write_decay(&fuzz);
    fuzz_write_recipes(&fuzz);
    fuzz_write_mixed(&fuzz);
    if (!ask->traits.has_commands) {
        fuzz_write_queries(&fuzz, fuzz.faults_ms);
    }
    fuzz_write_names(&fuzz);
    fuzz_write_joiners(&fuzz);
    fuzz_write_planned(&fuzz);
    fuzz_write_faults(&fuzz);
    if (fuzz_has(&fuzz, 1ull << KIND_STALL)) {
        random_put_stalls(&fuzz.draws, "all", fuzz.faults_ms, out);
    }
    fuzz_write_cut_holder(&fuzz);
    fuzz_write_pressure(&fuzz);
    fuzz_write_lag(&fuzz);
    fuzz_write_byz(&fuzz);
    fuzz_write_end(&fuzz);
}

static const char *const guards[] = {"expendable", "forgive", "allow-fork", NULL};

/* The choices of rare_kinds, fuzz_chooses_sasl, fuzz_write_recipes and fuzz_write_mixed. */
static const struct random_rarity rarities[] = {
    {11, 0, 12, 1ull << KIND_SETTINGS, {12}},
    {11, 1, 5, 1ull << KIND_RARE_LOAD, {13, 16}},
    {11, 2, 1, 1ull << KIND_ALONE, {14}},
    {11, 3, 2, 1ull << KIND_DECAY, {15}},
    {11, 4, 8, 1ull << KIND_CALM, {17}},
    {11, 5, 1, 1ull << KIND_NAMES, {18}},
    {11, 6, 1, 1ull << KIND_PLANNED, {100 + KIND_PLANNED}},
    {90, 0, 2, 1ull << KIND_SASL, {93, 91}},
    {7, 0, 1, 0, {7}},
    {60, 0, 3, 0, {61}},
};

static const struct random_purpose purposes[ZK_FUZZ_PROFILES] = {
    RANDOM_COMMON_PURPOSES(ZK_FUZZ_),
    [ZK_FUZZ_RECONFIG] = {0, "reconfig", "no reconfiguration was requested"},
    [ZK_FUZZ_SASL] = {0, "identity", "no SASL login was checked"}};

const struct random_maker zk_fuzz = {
    .profiles = profile_names,
    .purposes = purposes,
    .usual = ZK_FUZZ_ALL,
    .kinds = kind_names,
    .kinds_of = kinds_of,
    .write = write_world,
    .guards = guards,
    .write_recovery = fuzz_write_recovery,
    .behaviours = KINDS_BEHAVIOURS,
    .rarities = rarities,
    .rarity_count = ARRAY_COUNT(rarities),
};
