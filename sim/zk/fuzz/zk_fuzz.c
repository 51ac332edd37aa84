#include "sim/zk/fuzz/zk_fuzz_in.h"

#include "base/array.h"
#include "base/ensure.h"
#include "base/strings.h"
#include "base/text.h"

static const char *const profile_names[ZK_FUZZ_PROFILES + 1] = {
    [ZK_FUZZ_QUIET] = "quiet",         [ZK_FUZZ_NETWORK] = "network",
    [ZK_FUZZ_CRASH] = "crash",         [ZK_FUZZ_DISK] = "disk",
    [ZK_FUZZ_CLOCK] = "clock",         [ZK_FUZZ_RECONFIG] = "reconfig",
    [ZK_FUZZ_DAMAGE] = "damage",       [ZK_FUZZ_ALL] = "all",
    [ZK_FUZZ_BYZANTINE] = "byzantine", [ZK_FUZZ_SASL] = "sasl",
    [ZK_FUZZ_SATURATED] = "saturated", [ZK_FUZZ_WIPE] = "wipe",
    [ZK_FUZZ_PROFILES] = NULL};

#define FUZZ_KIND 0x7a6b66757a7aull

static const char *const kind_names[] = {
#define FAULT(id, text, ...) text,
#include "sim/generate/random/fault_kinds.def"
#undef FAULT
#define X(name, text) text,
    KIND_MAP(X)
#undef X
        NULL};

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

bool fuzz_has(const struct fuzz *fuzz, kind_set kinds)
{
    return (fuzz->kinds & kinds) != 0;
}

bool fuzz_had(const struct fuzz *fuzz, uint32_t kind)
{
    return kind_set_has(fuzz->drawn, kind);
}

uint64_t fuzz_servers(const struct fuzz *fuzz)
{
    return (uint64_t)fuzz->voters + fuzz->observers + fuzz->joiners;
}

/* ---- the parts ---- */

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

/* ---- the world ---- */

static struct fuzz fuzz_begin(const struct world_options *ask, struct bytes *out)
{
    struct fuzz fuzz = {
        .ask = ask,
        .out = out,
        .draws = {.parts = parts, .seed = ask->seed, .kind = FUZZ_KIND, .audit = ask->audit}};

    ENSURE(ask->seed != 0 && ask->profile < ZK_FUZZ_PROFILES);
    fuzz_choose_kinds(&fuzz);
    return fuzz;
}

static kind_set kinds_of(const struct world_options *ask)
{
    return fuzz_begin(ask, NULL).kinds;
}

/* The options that the parts keep as values. */
static void put_ensemble(struct fuzz *fuzz)
{
    fuzz->out = &fuzz->world->options;
    fuzz_print(fuzz, " voters=#", (uint64_t)fuzz->voters);
    fuzz_print(fuzz, fuzz->observers > 0 ? " observers=#" : "", (uint64_t)fuzz->observers);
    fuzz_print(fuzz, fuzz->joiners > 0 ? " joiners=#" : "", (uint64_t)fuzz->joiners);
    fuzz_print(fuzz, " tick=#ms", fuzz->tick_ms);
    /* These worlds hold little data, so a server that needs more has a leak or an unbounded
     * queue. */
    if (!fuzz->ask->traits.has_programs && !span_contains(bytes_span(fuzz->out), " memory=")) {
        fuzz_put(fuzz, " memory=16");
    }
    fuzz_put_config(fuzz);
}

static void write_world(const struct world_options *ask, struct bytes *out)
{
    struct fuzz fuzz = fuzz_begin(ask, out);
    struct fuzz_config config = {.count = 0};
    struct world_text world;

    if (ask->traits.has_applications) {
        fuzz_write_applications(&fuzz);
        return;
    }
    world_text_init(&world, out->mem);
    fuzz.world = &world;
    fuzz.config = &config;
    if (fuzz_has(&fuzz, BIT(CALM))) {
        fuzz_write_calm(&fuzz);
    } else if (fuzz_has(&fuzz, BIT(SATURATED))) {
        fuzz_write_saturated(&fuzz);
    } else {
        for (uint32_t part = 0; part < PART_COUNT; part++) {
            fuzz_enter(&fuzz, WORLD_TIMELINE);
            fuzz_write_part(&fuzz, (enum part_id)part);
        }
    }
    put_ensemble(&fuzz);
    world_text_finish(&world, "zookeeper", out);
}

static const char *const guards[] = {"expendable", "forgive", "allow-fork", NULL};

static const struct random_purpose purposes[ZK_FUZZ_PROFILES] = {
    RANDOM_COMMON_PURPOSES(ZK_FUZZ_),
    [ZK_FUZZ_RECONFIG] = {0, "reconfig", "no reconfiguration was requested"},
    [ZK_FUZZ_SASL] = {0, "identity", "no SASL login was checked"}};

const struct random_generator zk_fuzz = {
    .profiles = profile_names,
    .purposes = purposes,
    .usual = ZK_FUZZ_ALL,
    .kinds = kind_names,
    .systems = FOR_ZOOKEEPER,
    .parts = parts,
    .part_count = PART_COUNT,
    .kinds_of = kinds_of,
    .write = write_world,
    .guards = guards,
    .write_recovery = fuzz_write_recovery,
    .describe_dense = fuzz_describe_dense,
    .behaviours = KINDS_BEHAVIOURS,
    .losses = &zk_fuzz_losses,
};
