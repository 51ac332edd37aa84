#include "sim/zk/fuzz/zk_fuzz_in.h"

#include "base/array.h"
#include "base/ensure.h"
#include "base/text.h"

static const char *const profile_names[ZK_FUZZ_PROFILES + 1] = {
    [ZK_FUZZ_QUIET] = "quiet",   [ZK_FUZZ_NETWORK] = "network", [ZK_FUZZ_CRASH] = "crash",
    [ZK_FUZZ_DISK] = "disk",     [ZK_FUZZ_CLOCK] = "clock",     [ZK_FUZZ_RECONFIG] = "reconfig",
    [ZK_FUZZ_DAMAGE] = "damage", [ZK_FUZZ_ALL] = "all",         [ZK_FUZZ_BYZANTINE] = "byzantine",
    [ZK_FUZZ_SASL] = "sasl",     [ZK_FUZZ_PROFILES] = NULL};

#define FUZZ_KIND 0x7a6b66757a7aull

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

static void write_cluster(void *context)
{
    static const uint64_t ticks_ms[] = {200, 500, 2000};
    struct fuzz *fuzz = context;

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

    fuzz_put(fuzz, fuzz_is_byzantine_world(fuzz) ? "" : timers[draw % ARRAY_COUNT(timers)]);
}

/* Behaviours that need clients at the Byzantine server. */
#define KINDS_WITH_CLIENTS \
    (1ull << KIND_LIE_REPLY | 1ull << KIND_FALSE_SESSION | 1ull << KIND_EQUIVOCATE)

static void write_clients(void *context)
{
    struct fuzz *fuzz = context;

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
    random_put_warmup(fuzz->ask, "leader ready", fuzz->out);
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

static void write_rates(void *context)
{
    struct fuzz *fuzz = context;
    bool power = (fuzz_has(fuzz, 1ull << KIND_POWER) && fuzz_has(fuzz, KINDS_CRASH)) ||
                 fuzz_keeps_parts(fuzz);
    bool some;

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

static void write_queries(void *context)
{
    struct fuzz *fuzz = context;

    fuzz_write_queries(fuzz, fuzz->faults_ms);
}

static void write_stalls(void *context)
{
    struct fuzz *fuzz = context;

    random_put_stalls(&fuzz->draws, PART_STALLS, "all", fuzz->faults_ms, fuzz->out);
}

/* ---- the parts ---- */

static const struct random_part parts[PART_COUNT] = {
#define X(id, ...) {.name = __VA_ARGS__},
    PART_MAP(X)
#undef X
};

static uint32_t properties_of(const struct fuzz *fuzz)
{
    return (fuzz->voters > 1 ? FUZZ_SEVERAL_VOTERS : 0u) | (fuzz->joiners > 0 ? FUZZ_JOINERS : 0u) |
           (fuzz->weighted ? FUZZ_WEIGHTS : 0u) |
           (fuzz->ask->traits.has_commands ? FUZZ_COMMANDS : 0u);
}

/* The section `cluster` decides the properties and removes kinds, so each gets a new view. */
void fuzz_write_part(struct fuzz *fuzz, enum part_id part)
{
    const struct random_part_world view = {.context = fuzz,
                                           .draws = &fuzz->draws,
                                           .out = fuzz->out,
                                           .kinds = fuzz->kinds,
                                           .drawn = fuzz->drawn,
                                           .properties = properties_of(fuzz)};

    random_part_write(&view, part);
}

/* ---- the kinds of faults ---- */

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

/* Each makes one choice of the part `rare-kinds`, in this order. */
enum rare {
    RARE_SETTINGS,
    RARE_LOAD,
    RARE_ALONE,
    RARE_DECAY,
    RARE_CALM,
    RARE_NAMES,
    RARE_PLANNED,
    RARE_HOLDER,
    RARE_PRESSURE,
    RARE_COUNT
};

static const struct {
    enum kind kind;
    uint32_t one_in;
    bool inverted;     /* one world in `one_in` lacks it */
    uint64_t excludes; /* kinds of earlier rows */
} rares[RARE_COUNT] = {
    [RARE_SETTINGS] = {KIND_SETTINGS, .one_in = 2},
    [RARE_LOAD] = {KIND_RARE_LOAD, .one_in = 8},
    [RARE_ALONE] = {KIND_ALONE, .one_in = 40},
    [RARE_DECAY] = {KIND_DECAY, .one_in = 12},
    [RARE_CALM] = {KIND_CALM, .one_in = 2},
    [RARE_NAMES] = {KIND_NAMES, .one_in = 8},
    [RARE_PLANNED] = {KIND_PLANNED, .one_in = 6},
    [RARE_HOLDER] = {KIND_HOLDER, .one_in = 4, .inverted = true},
    /* The large values of rare loads would take thousands of round trips. */
    [RARE_PRESSURE] = {KIND_PRESSURE, .one_in = 4, .excludes = 1ull << KIND_RARE_LOAD},
};

/* Rare kinds are only in some worlds, so that they do not hide bugs that need nothing rare. */
static uint64_t rare_kinds(struct fuzz *fuzz)
{
    uint64_t kinds = fuzz->ask->profile == ZK_FUZZ_DAMAGE ? 1ull << KIND_DECAY : 0;

    random_part_enter(&fuzz->draws, PART_RARE_KINDS);
    for (uint32_t i = 0; i < RARE_COUNT; i++) {
        const bool chosen = fuzz_one_in(fuzz, rares[i].one_in) != rares[i].inverted;

        kinds |= chosen && (kinds & rares[i].excludes) == 0 ? 1ull << rares[i].kind : 0;
    }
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

    random_part_enter(&fuzz->draws, PART_KINDS);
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
        random_chooses_stalls(&fuzz->draws, PART_STALLS)) {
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
    struct fuzz fuzz = {
        .ask = ask,
        .out = out,
        .draws = {.parts = parts, .seed = ask->seed, .kind = FUZZ_KIND, .script = ask->script}};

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
    for (uint32_t part = 0; part < PART_COUNT; part++) {
        fuzz_write_part(&fuzz, (enum part_id)part);
    }
}

static const char *const guards[] = {"expendable", "forgive", "allow-fork", NULL};

#define ROW(name) (&parts[PART_##name])

/* The choices of rare_kinds, fuzz_chooses_sasl, fuzz_write_recipes and fuzz_write_mixed. */
static const struct random_rarity rarities[] = {
    {ROW(RARE_KINDS), RARE_SETTINGS, .weight = 12, 1ull << KIND_SETTINGS, {ROW(SETTINGS)}},
    {ROW(RARE_KINDS),
     RARE_LOAD,
     .weight = 5,
     1ull << KIND_RARE_LOAD,
     {ROW(RARE_LOAD), ROW(RARE_WORKLOAD)}},
    {ROW(RARE_KINDS), RARE_ALONE, .weight = 1, 1ull << KIND_ALONE, {ROW(ALONE)}},
    {ROW(RARE_KINDS), RARE_DECAY, .weight = 2, 1ull << KIND_DECAY, {ROW(DECAY)}},
    {ROW(RARE_KINDS), RARE_CALM, .weight = 8, 1ull << KIND_CALM, {ROW(THEME)}},
    {ROW(RARE_KINDS), RARE_NAMES, .weight = 1, 1ull << KIND_NAMES, {ROW(NAMES)}},
    {ROW(RARE_KINDS), RARE_PLANNED, .weight = 1, 1ull << KIND_PLANNED, {ROW(PLANNED)}},
    {ROW(SASL_CHOICE), .weight = 2, 1ull << KIND_SASL, {ROW(SASL), ROW(SASL_SETTINGS)}},
    {ROW(RECIPES), .weight = 1, .details = {ROW(RECIPES)}},
    {ROW(MIXED), .weight = 3, .details = {ROW(MIXED_FEATURES)}},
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
    .parts = parts,
    .part_count = PART_COUNT,
    .kinds_of = kinds_of,
    .write = write_world,
    .guards = guards,
    .write_recovery = fuzz_write_recovery,
    .describe_dense = fuzz_describe_dense,
    .behaviours = KINDS_BEHAVIOURS,
    .rarities = rarities,
    .rarity_count = ARRAY_COUNT(rarities),
};
