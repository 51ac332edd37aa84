/* zk_fuzz_kinds.c - chooses the kinds of faults of a world. */
#include "base/array.h"
#include "sim/generate/random/kind_rules.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

/* These are not faults, so all profiles have them, except for the Byzantine one. */
#define KINDS_EVERYWHERE (BIT(SETTINGS) | BIT(RARE_LOAD) | BIT(PRESSURE))
/* A chain needs a fault from which the servers must recover. */
#define KINDS_CHAINED                                                                            \
    (BIT(CRASH) | BIT(SITE) | BIT(PAUSE) | BIT(CUT) | BIT(HOLD) | BIT(BREAK) | BIT(DISK_ERROR) | \
     BIT(DISK_FULL) | BIT(DISK_STUCK) | BIT(SYNC_FAILS))
/* After these, repairing a quorum may not be enough: it may lack data or be no quorum any more, a
 * clock may still stand, or an allocation may still fail. */
#define KINDS_UNREPAIRED (KINDS_LOSS | BIT(RECONFIG) | BIT(CLOCK_STOPS) | BIT(MEMORY))
/* These never end suddenly: their steps must not be cut short, or they leave a large tree. */
#define KINDS_WITH_OWN_END (BIT(CALM) | BIT(ALONE) | BIT(DECAY) | BIT(SASL) | BIT(RARE_LOAD))

/* The documented seeds depend on this order. A new kind needs no entry. */
static const uint8_t first_kinds[] = {
    KIND_CRASH,     KIND_SITE,       KIND_EVENT,       KIND_POWER,       KIND_TEAR,
    KIND_PAUSE,     KIND_CUT,        KIND_HOLD,        KIND_BREAK,       KIND_SLOW_LINK,
    KIND_LATE,      KIND_NARROW,     KIND_DISK_ERROR,  KIND_DISK_FULL,   KIND_DISK_STUCK,
    KIND_DISK_SLOW, KIND_SYNC_FAILS, KIND_SYNC_LIES,   KIND_WIPE,        KIND_OLD_DISK,
    KIND_DAMAGE,    KIND_CLOCK_JUMP, KIND_CLOCK_DRIFT, KIND_CLOCK_STOPS, KIND_MEMORY};

static const struct fault_profile profiles[ZK_FUZZ_PROFILES] = {
    [ZK_FUZZ_NETWORK] = {IN_NETWORK, BIT(HOLDER) | BIT(CHAIN) | BIT(TUNNELS)},
    [ZK_FUZZ_CRASH] = {IN_CRASH, BIT(CHAIN)},
    [ZK_FUZZ_DISK] = {IN_DISK | IN_LOSS, BIT(CHAIN)},
    [ZK_FUZZ_CLOCK] = {IN_CLOCK, 0},
    [ZK_FUZZ_RECONFIG] = {0, BIT(RECONFIG) | BIT(CRASH) | BIT(CUT) | BIT(EVENT) | KINDS_POWER |
                                 BIT(CHAIN)},
    [ZK_FUZZ_DAMAGE] = {0, BIT(DECAY) | KINDS_CRASH | BIT(PAUSE) | BIT(CUT) | BIT(CHAIN)},
    [ZK_FUZZ_ALL] = {IN_USUAL | IN_LOSS, BIT(RECONFIG) | KINDS_RARE},
    [ZK_FUZZ_BYZANTINE] = {0, KINDS_LIES | BIT(CRASH) | BIT(EVENT) | BIT(PAUSE) | BIT(CUT) |
                                  BIT(BREAK) | BIT(RECONFIG)},
    [ZK_FUZZ_SASL] = {IN_USUAL | IN_LOSS, BIT(RECONFIG) | (KINDS_RARE & ~(BIT(CALM) | KINDS_HARD))},
    [ZK_FUZZ_SATURATED] = {IN_USUAL, BIT(PLANNED) | BIT(NAMES) | KINDS_HARD},
    [ZK_FUZZ_WIPE] = {IN_CRASH | IN_NETWORK, BIT(WIPE) | BIT(DISK_SLOW) | BIT(DISK_STUCK) |
                                                 BIT(RECONFIG) | BIT(PLANNED) | BIT(CHAIN)},
};

static const struct kind_rule rules[KIND_COUNT] = {
    /* After a power loss, a disk that ignores fsync may have lost data that the other servers
     * cannot replace. So may a disk that dropped data in a failed fsync, if the process died before
     * it could truncate the log (protocol/store/README.md). */
    [KIND_POWER] = {.conflicts = BIT(SYNC_LIES) | BIT(SYNC_FAILS)},
    [KIND_TEAR] = {.needs = BIT(POWER)},
    [KIND_SYNC_LIES] = {.uses = BIT(POWER)},
    /* A corrupt disk may have to be wiped. */
    [KIND_DAMAGE] = {.needs = BIT(WIPE)},
    /* A reconfiguration that is proposed after a disk has lost data may need that server for its
     * quorum. A wiped server knows what it lacks. */
    [KIND_RECONFIG] = {.conflicts = KINDS_LOSS & ~BIT(WIPE)},
    /* Its large values would take thousands of round trips through tiny buffers. */
    [KIND_RARE_LOAD] = {.displaces = BIT(PRESSURE)},
    /* The formerly standalone server's data is expected at the end, so no fault may destroy it. */
    [KIND_ALONE] = {.displaces = KINDS_LOSS | BIT(RECONFIG)},
    /* Corruption looks like a torn write if it affects the last second before a power loss, or the
     * last write that a failing or full disk accepted (protocol/store/README.md). Also, the other
     * copies of the minority's data must be on disks that do not lose data. */
    [KIND_DECAY] = {.displaces = KINDS_LOSS | KINDS_POWER | BIT(SYNC_FAILS) | BIT(DISK_ERROR) |
                                 BIT(DISK_FULL) | BIT(RECONFIG) | BIT(ALONE)},
};

/* Each row makes one choice of the part `rare-kinds`. */
static const struct {
    uint32_t kind;
    uint32_t worlds, of; /* the share of the worlds that have it */
} rares[RARE_COUNT] = {
    [RARE_SETTINGS] = {KIND_SETTINGS, 1, 2}, [RARE_LOAD] = {KIND_RARE_LOAD, 1, 8},
    [RARE_ALONE] = {KIND_ALONE, 1, 40},      [RARE_DECAY] = {KIND_DECAY, 1, 12},
    [RARE_CALM] = {KIND_CALM, 1, 2},         [RARE_NAMES] = {KIND_NAMES, 1, 8},
    [RARE_PLANNED] = {KIND_PLANNED, 1, 6},   [RARE_HOLDER] = {KIND_HOLDER, 3, 4},
    [RARE_PRESSURE] = {KIND_PRESSURE, 1, 4}, [RARE_CHAIN] = {KIND_CHAIN, 1, 2},
    [RARE_TUNNELS] = {KIND_TUNNELS, 1, 4},
};

kind_set fuzz_kinds_in(uint32_t common)
{
    return fault_kinds_in(common) & fault_kinds_for(FOR_ZOOKEEPER) & ~BIT(STALL);
}

static kind_set kinds_of_profile(const struct world_options *ask)
{
    return fuzz_kinds_in(profiles[ask->profile].common) | profiles[ask->profile].further;
}

/* Rare kinds are only in some worlds, so that they do not hide bugs that need nothing rare. */
static kind_set draw_rare_kinds(struct fuzz *fuzz)
{
    kind_set kinds = fuzz->ask->profile == ZK_FUZZ_DAMAGE ? BIT(DECAY) : 0;

    random_part_enter(&fuzz->draws, PART_RARE_KINDS);
    for (uint32_t i = 0; i < RARE_COUNT; i++) {
        kinds |= fuzz_below(fuzz, rares[i].of) < rares[i].worlds ? kind_set_of(rares[i].kind) : 0;
    }
    kinds |= fuzz_chooses_sasl(fuzz) ? BIT(SASL) : 0;
    return kinds &
           (kinds_of_profile(fuzz->ask) | (fuzz_is_byzantine_world(fuzz) ? 0 : KINDS_EVERYWHERE));
}

/* Some worlds have few kinds of faults, others many, and one of sixteen has none, unless it is
 * Byzantine. */
static kind_set draw_faults(struct fuzz *fuzz)
{
    const kind_set all = kinds_of_profile(fuzz->ask) & ~KINDS_RARE;
    const bool none = fuzz_one_in(fuzz, 16) && !fuzz_is_byzantine_world(fuzz);
    const uint64_t keep = fuzz_between(fuzz, 1, 4);
    const kind_set chosen_here = fuzz_kinds_in(IN_USUAL | IN_LOSS) | BIT(RECONFIG) |
                                 (KINDS_BEHAVIOURS & ~KINDS_SCHEMES & ~BIT(FLOOD));
    kind_set kinds = all;

    for (uint32_t place = 0; place < fuzz->order.count; place++) {
        const uint32_t kind = fuzz->order.kinds[place];

        if (kind_set_has(chosen_here, kind) && fuzz_below(fuzz, 6) >= keep) {
            kinds &= ~kind_set_of(kind);
        }
    }
    return none ? 0 : (kinds & ~KINDS_POWER) == 0 ? all : kinds;
}

static kind_set fit_to_programs(struct fuzz *fuzz, kind_set kinds)
{
    const struct world_options *ask = fuzz->ask;

    /* The worlds of applications are too costly to waste. */
    kinds = ask->traits.has_applications ? kinds_of_profile(ask) : kinds;
    kinds &= fuzz_kinds_for_programs(fuzz);
    kinds |= ask->traits.has_applications && ask->profile == ZK_FUZZ_DAMAGE ? BIT(WIPE) : 0;
    if (ask->traits.has_programs && ask->profile == ZK_FUZZ_ALL &&
        random_chooses_stalls(&fuzz->draws, PART_STALLS)) {
        kinds |= BIT(STALL);
    }
    return kinds | (ask->profile == ZK_FUZZ_QUIET ? 0 : fuzz_operator_kinds(ask));
}

/* A calm world has only its theme's faults, or else one more chain. No theme has over five
 * voters, and one with several voters assumes that they can spare one. */
static kind_set fit_to_theme(struct fuzz *fuzz, kind_set kinds)
{
    const bool disturbed = !fuzz_one_in(fuzz, 3) && (kinds & BIT(EVENT)) != 0;

    kinds &= fuzz->ask->servers > 5 || fuzz->ask->servers == 2 ? ~BIT(CALM) : KINDS_EVERY;
    if ((kinds & ~fuzz->ask->omit & BIT(CALM)) == 0) {
        return kinds;
    }
    return kinds & (BIT(CALM) | BIT(SETTINGS) | BIT(TUNNELS) | (disturbed ? KINDS_ADDED : 0));
}

/* A saturated world keeps the faults that were chosen for its seed, if a repair ends them. */
static kind_set choose_saturated(struct fuzz *fuzz, kind_set kinds)
{
    const kind_set offered = kinds_of_profile(fuzz->ask) & fuzz_kinds_for_programs(fuzz);
    const struct draws outer = fuzz->draws;

    random_part_enter(&fuzz->draws, PART_SATURATED_CHOICE);
    if ((fuzz_one_in(fuzz, 5) || fuzz->ask->profile == ZK_FUZZ_SATURATED) &&
        (offered & ~fuzz->ask->omit & BIT(SATURATED)) != 0) {
        kinds &= (fuzz_kinds_in(IN_USUAL) & ~KINDS_UNREPAIRED) | BIT(SETTINGS);
        kinds |= BIT(SATURATED) | (fuzz_one_in(fuzz, 2) ? BIT(PLANNED) : 0);
        kinds |= fuzz_one_in(fuzz, 3) ? BIT(NAMES) : 0;
    }
    fuzz->draws = outer;
    return kinds;
}

static kind_set choose_sudden(struct fuzz *fuzz, kind_set kinds)
{
    const kind_set offered = kinds_of_profile(fuzz->ask) & fuzz_kinds_for_programs(fuzz);
    const struct draws outer = fuzz->draws;
    bool chosen;

    random_part_enter(&fuzz->draws, PART_SUDDEN_CHOICE);
    chosen = fuzz_below(fuzz, 4) < ((kinds & BIT(SATURATED)) != 0 ? 3 : 1);
    fuzz->draws = outer;
    if (!chosen || (offered & ~fuzz->ask->omit & BIT(SUDDEN)) == 0 ||
        (kinds & KINDS_WITH_OWN_END) != 0) {
        return kinds;
    }
    return (kinds & ~KINDS_UNREPAIRED) | BIT(SUDDEN);
}

void fuzz_choose_kinds(struct fuzz *fuzz)
{
    kind_set kinds = draw_rare_kinds(fuzz);

    fuzz->order =
        kind_order_make(first_kinds, ARRAY_COUNT(first_kinds), random_known_kinds(&zk_fuzz));
    random_part_enter(&fuzz->draws, PART_KINDS);
    fuzz->faults_ms = fuzz_spread(fuzz, 5000, 30000);
    kinds |= fuzz->ask->profile == ZK_FUZZ_WIPE ? BIT(WIPE) : 0;
    kinds = kind_rules_apply(rules, KIND_COUNT, kinds | draw_faults(fuzz), &fuzz->draws);
    kinds = fit_to_theme(fuzz, choose_saturated(fuzz, fit_to_programs(fuzz, kinds)));
    kinds = choose_sudden(fuzz, kinds);
    /* Without chains, the faults come at independent times. */
    kinds &= (kinds & KINDS_CHAINED) == 0 ? ~BIT(CHAIN) : ~(fuzz->ask->omit & BIT(CHAIN));
    fuzz->kinds = kinds;
    if (fuzz_has(fuzz, KINDS_LIES)) {
        fuzz->faults_ms /= 2; /* Byzantine faults act early, so prefer many short worlds */
        fuzz_choose_behaviours(fuzz);
    }
    if (fuzz_has(fuzz, BIT(CHAIN))) { /* chains take turns, and wait for timeouts */
        fuzz->faults_ms = 20000 + fuzz->faults_ms / 2;
        fuzz->kinds |= BIT(SETTINGS); /* many recoveries exist only with some setting */
    }
    fuzz->drawn = fuzz->kinds;
    fuzz->kinds &= ~kind_rules_omit(rules, KIND_COUNT, fuzz->ask->omit);
    /* When a disk that ignores fsync loses power, it also loses the data dropped by a failed fsync.
     * With such a gap in its log, the server refuses to start until its disk is wiped. */
    if (fuzz_has(fuzz, BIT(SYNC_LIES)) && !fuzz_has(fuzz, BIT(WIPE))) {
        fuzz->kinds &= ~BIT(SYNC_FAILS);
    }
}
