/* random.c - writes a random world for any protocol: the guest's template, faults, and repairs. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "base/quantity.h"
#include "sim/generate/random/random_dense.h"
#include "sim/generate/random/random_twins.h"
#include "sim/layers/layers.h"
#include "sim/programs/first_start.h"
#include "sim/scenario/feature_list.h"
#include "sim/scenario/scenario.h"
#include "sim/scenario/verbs.h"
#include "sim/templates/templates_list.h"

#define WORLD_KIND       0x616e79ull /* key for random values */
#define WORLD_LIMIT_MS   120000u     /* time allowed for the expectations after the faults */
#define RECOVERY_MS      400000u     /* further time for the lines of generator->write_recovery */
#define ACTIONS_COMMANDS 30u         /* so many may still be waiting after the repairs */
#define WARMUP_US        120000000u
#define COLD_ONE_IN      10u /* worlds with faults during the first start of programs */

static void write_buggify(void *context);

static const struct random_part parts[PART_COUNT] = {
#define X(id, ...) {.name = __VA_ARGS__},
    PART_MAP(X)
#undef X
};

static struct draws draws_of(const struct world_options *ask)
{
    return (struct draws){
        .parts = parts, .seed = ask->seed, .kind = WORLD_KIND, .audit = ask->audit};
}

/* ---- the protocol's own lines ---- */

/* True if the line runs after the faults, when everything is healed. */
static bool is_late(const char *line)
{
    size_t digits = strspn(line, "0123456789");

    line += digits > 0 && strncmp(line + digits, "% ", 2) == 0 ? digits + 2 : 0;
    return strncmp(line, "within ", 7) == 0 || strncmp(line, "at +", 4) == 0;
}

/* The option for the `cluster` line; NULL if the world needs none, or if the user has chosen. */
static const char *watchdog_word(const struct world_options *ask)
{
    if (!ask->traits.has_programs ||
        (ask->base != NULL && ask->base->common_args[SCN_CLUSTER_WATCHDOG].given)) {
        return NULL;
    }
    return ask->strict ? "watchdog=strict" : "watchdog=on";
}

/* A client program gets no request until the cluster is formed, so its first success shows that. */
static const char *until_formed(const struct world_options *ask)
{
    const struct guest *guest = ask->guest;
    bool shown =
        guest->service != NULL && guest->streams_only && !random_base_acts_early(ask->base);

    if (ask->request != NULL) {
        return ask->request->system.warmup;
    }
    return ask->traits.has_steps && !shown ? "formed" : NULL;
}

enum start_faults {
    START_SPARED,
    START_UNSYNCED, /* faults begin before the writeback of its files */
    START_COLD      /* they do not even wait for its end */
};

/* Episodes need a running service, so the other worlds make up for their share. */
static enum start_faults choose_first_start(const struct world_options *ask)
{
    const struct draws draws = draws_of(ask);
    const uint64_t draw = random_part_fixed(&draws, PART_COLD_START, 0) % COLD_ONE_IN;
    struct world_options next = *ask;

    next.seed++;
    if (!ask->traits.has_programs || (ask->omit & BIT(FIRST_START)) != 0 ||
        random_base_replaces(ask->base, FIRST_START_WORD) || random_is_dense(ask) ||
        ask->seed - CALIBRATION_SEED < CALIBRATION_RUNS) {
        return START_SPARED;
    }
    if (random_is_dense(&next)) {
        return draw < 3 ? START_COLD : START_UNSYNCED;
    }
    return draw < 1 ? START_COLD : START_SPARED;
}

/* Only `cluster programs` can write its disks back. */
static bool has_first_start_line(const struct world_options *ask)
{
    return scenario_guest_has_setup(ask->guest, FIRST_START_WORD);
}

static kind_set first_start_kinds(const struct world_options *ask)
{
    const enum start_faults least = has_first_start_line(ask) ? START_UNSYNCED : START_COLD;

    return choose_first_start(ask) >= least ? BIT(FIRST_START) : 0;
}

void random_put_warmup(const struct world_options *ask, const char *until, struct bytes *out)
{
    const struct scn_line *own = ask->base == NULL ? NULL : ask->base->warmup;
    bool spares = ask->traits.has_steps &&
                  (layers_have(ask->guest, LAYER_CLUSTER) || !random_base_acts_early(ask->base));
    bool cold = !spares && (choose_first_start(ask) == START_COLD ||
                            (own == NULL && random_base_acts_early(ask->base)));
    struct span condition = own != NULL && (own->condition.words.len > 0 || !spares)
                                ? own->condition.words
                                : span_text(until == NULL ? "" : until);
    const uint64_t time_us = own != NULL ? own->time_us : WARMUP_US;

    if (!ask->traits.has_commands) {
        return;
    }
    if (has_first_start_line(ask) && !random_base_replaces(ask->base, FIRST_START_WORD) && !cold &&
        time_us > 0 && choose_first_start(ask) == START_SPARED) {
        draws_put(out, FIRST_START_WORD " synced\n");
    }
    draws_put(out, "warmup    ");
    draws_put(out, scenario_time_text(cold ? 0 : (int64_t)time_us).at);
    draws_put(out, condition.len > 0 ? " until " : "");
    bytes_raw(out, condition.at, condition.len);
    draws_put(out, own != NULL && own->waived ? " optional\n" : "\n");
}

/* A line of the template with its choices resolved, or nothing if this world omits it. The result
 * is valid until the next words are printed. */
static struct span resolve(struct world *world, const char *line)
{
    struct bytes *buffer = &world->text.omitted;

    bytes_clear(buffer);
    (void)random_line(&world->draws, line, world->faults_end_ms * 1000, buffer);
    world->out->failed = world->out->failed || buffer->failed;
    return span_make(buffer->at, buffer->len == 0 ? 0 : buffer->len - 1);
}

/* The time after `head` in a resolved line of the template; -1 if it has none. */
static int64_t time_after(const char *head, struct span line)
{
    size_t len = 0;
    int64_t time_us;

    if (!span_has_prefix(line, head)) {
        return -1;
    }
    line = text_trim(span_make(line.at + strlen(head), line.len - strlen(head)));
    while (len < line.len && line.at[len] > ' ') {
        len++;
    }
    return quantity_read_time(span_make(line.at, len), false, &time_us) ? time_us : -1;
}

/* "run 10s": the duration of the faults. */
static uint64_t choose_length(struct world *world)
{
    const struct scenario *base = world->ask->base;
    uint64_t faults_end_ms = draws_spread(&world->draws, 2000, 20000);

    for (const char *const *line = world->guest->worlds; *line != NULL; line++) {
        const int64_t time_us =
            strncmp(*line, "run ", 4) == 0 ? time_after("run ", resolve(world, *line)) : -1;

        if (time_us >= 0) {
            faults_end_ms = time_us < 1000 ? 2 : (uint64_t)time_us / 1000 + 1;
        }
    }
    if (base != NULL && base->run != NULL) {
        return base->run->time_us / 1000 + 2;
    }
    return MAX(random_scale_down(world, faults_end_ms), 2);
}

/* A wave needs time for an election and for operations after it, so a world that consists of
 * one takes the longest of several durations. */
static void choose_calm(struct world *world)
{
    uint32_t tries = random_is_one_wave(world) ? 4 : 1;

    random_part_enter(&world->draws, PART_DURATION);
    for (uint32_t i = 0; i < tries; i++) {
        uint64_t faults_end_ms = choose_length(world);

        world->faults_end_ms = MAX(faults_end_ms, world->faults_end_ms);
    }
}

/* An episode loses messages at the worst moment, so it tests only agreement. The wait remains,
 * because it gives the other servers the time to decide. */
static void copy_without_deadline(struct world *world, struct span line)
{
    static const char expect[] = " expect ";
    const size_t len = strlen(expect);

    for (size_t at = 0; at + len <= line.len; at++) {
        if (memcmp(line.at + at, expect, len) == 0) {
            bytes_raw(world->out, line.at, at);
            draws_put(world->out, " await ");
            bytes_raw(world->out, line.at + at + len, line.len - at - len);
            draws_put(world->out, "\n");
            return;
        }
    }
    random_copy_line(world, line);
}

static void write_template_line(struct world *world, const char *line, bool late)
{
    const struct span resolved = resolve(world, line);
    const int64_t deadline_us = late ? time_after("within ", resolved) : -1;

    if (deadline_us >= 0 && world->plot == PLOT_EPISODE) {
        copy_without_deadline(world, resolved);
    } else if (resolved.len > 0) {
        random_copy_line(world, resolved);
    }
    world->deadlines_ms += deadline_us > 0 ? (uint64_t)deadline_us / 1000 : 0;
}

static void write_template(struct world *world, bool late)
{
    const struct guest *guest = world->guest;

    for (uint32_t i = 0; guest->worlds[i] != NULL; i++) {
        const char *line = guest->worlds[i];

        random_part_enter_variant(&world->draws, PART_TEMPLATE, i % TEMPLATE_STREAMS);
        if (is_late(line) != late || strncmp(line, "run ", 4) == 0 ||
            random_lists_kinds(guest, line) || random_base_replaces(world->ask->base, line)) {
            continue;
        }
        if (world->form != FORM_SCATTERED && strncmp(line, "workload ", 9) == 0) {
            random_write_dense_workload(world, line);
        } else if (world->ask->traits.has_programs && !random_has_tests(world->ask) &&
                   span_has_suffix(span_text(line), " verify")) {
            draws_put(world->out, world->form == FORM_DENSE ? "at +0s    verify spread retry\n"
                                                            : "at +0s    verify retry\n");
        } else {
            write_template_line(world, line, late);
        }
    }
}

/* The options of the clusters of programs. Their texts stay as they are written. */
static void learn_options(struct world *world, const struct scenario *scenario)
{
    for (uint32_t i = 0; scenario->cluster != NULL && i < scenario->cluster->token_count; i++) {
        const struct scn_token *token = &scenario->cluster->tokens[i];

        world->round = span_is(token->key, "round") ? token->text : world->round;
        world->leader = span_is(token->key, "leader") ? token->text : world->leader;
    }
    if (random_system(world) != NULL) {
        world->leader = span_text(random_system(world)->elected);
    } else if (world->form != FORM_SCATTERED) {
        const struct scn_arg *twins = scenario_cluster_option(scenario, "twins");

        world->twins_apart = twins != NULL && twins->number != 0;
        world->survives = (uint32_t)scenario_cluster_option(scenario, "survives")->number;
    }
    if (layers_have(world->guest, LAYER_CLUSTER)) {
        world->recovery_ms = (uint64_t)scenario_cluster_option(scenario, "recovery")->number / 1000;
    }
}

/* Collect the names of the processes that the lines so far define. */
static void learn_names(struct world *world, struct scenario *scenario)
{
    for (uint32_t pass = 0; pass < 2; pass++) {
        for (uint32_t i = 0; i < scenario->name_count && world->processes < PROCESSES_MAX; i++) {
            if (scenario->names[i].kind == (pass == 0 ? SCN_NAME_SERVER : SCN_NAME_CLIENT)) {
                world->names[world->processes++] = scenario->names[i].text;
            }
        }
        world->servers = pass == 0 ? world->processes : world->servers;
    }
}

/* Enable a random subset of the guest's buggify sites, unless the template has set their rate. The
 * rates are low, since a site stays enabled while liveness is checked. */
static void write_buggify(void *context)
{
    struct world *world = context;
    const struct guest *guest = world->guest;

    for (uint32_t i = 0; i < guest->buggify_site_count; i++) {
        random_part_enter_variant(&world->draws, PART_BUGGIFY, i);
        if (draws_one_in(&world->draws, 2) && scenario_buggify_ppm(world->scenario, i) == 0) {
            draws_put(world->out, "buggify   ");
            draws_put(world->out, guest->buggify_sites[i]);
            random_put(world, " [1|5|25]%\n");
        }
    }
}

/* The client programs of a service are not under test, and built-in clients have no threads. */
static void write_stalls(struct world *world)
{
    if (!random_has(world, BIT(STALL)) ||
        !(random_is_busy(world) || random_chooses_stalls(&world->draws, PART_STALLS))) {
        return;
    }
    random_put_stalls(&world->draws, PART_STALLS, "all", world->faults_end_ms, world->out);
    if (world->processes > world->servers && world->guest->service == NULL &&
        random_system(world) == NULL) {
        random_put_stalls(&world->draws, PART_STALLS, "clients", world->faults_end_ms, world->out);
    }
}

/* Real servers may refuse to work while their clocks disagree. All clocks move forward, because a
 * step back would delay the timers of a program past the recovery time. */
static void write_clock_repair(struct world *world)
{
    if (world->ask->traits.has_programs && random_has(world, BIT(CLOCK_JUMP))) {
        draws_put(world->out, "          skew everyone +1h\n");
    }
}

static struct world begin(const struct world_options *ask)
{
    struct world world = {.ask = ask, .guest = ask->guest, .draws = draws_of(ask)};

    ENSURE(ask->seed != 0 && ask->profile < PROFILES && ask->guest->worlds != NULL);
    if (ask->rounds == 0) {
        random_choose_kinds(&world);
    } else { /* all schedules have the same cluster and workload */
        world.draws.seed = 1;
        world.drawn = BIT(TWIN) | BIT(ROUND_CUT);
        world.kinds = world.drawn & ~ask->omit;
    }
    return world;
}

static kind_set kinds_of(const struct world_options *ask)
{
    return begin(ask).kinds;
}

/* A process may exit because of the last fault. Also, a late message takes up to twenty times the
 * delay of its link, and holds up later messages. Stragglers may still be on their way. */
static uint64_t settle_ms(const struct world *world)
{
    const kind_set both = BIT(LATE) | BIT(SLOW_LINK);
    uint64_t time_ms = (world->kinds & both) == both ? 20000 : 1000;

    return world->arrived_ms > world->faults_end_ms + time_ms
               ? world->arrived_ms - world->faults_end_ms
               : time_ms;
}

/* Only the parser knows which processes the lines of the user and of the template define. */
static struct scenario *parse_setup(const struct world *world)
{
    const struct world_options *ask =
        world->ask->request == NULL ? world->ask : world->ask->request->original;
    struct scenario *scenario = NULL;
    struct bytes text;

    bytes_init(&text, world->out->mem);
    world_text_print(&world->text, world->guest->name, &text);
    (void)scenario_parse_in(&(struct scn_setting){&ask->guest, 1, ask->traits}, "world",
                            bytes_span(&text), &scenario);
    bytes_drop(&text);
    return scenario;
}

/* Write the lines that come before the faults. The names of the world point into the result. */
static struct scenario *write_cluster(struct world *world, struct mem *mem)
{
    struct scenario *scenario;

    world_text_init(&world->text, mem);
    bytes_init(&world->workload, mem);
    bytes_init(&world->tests, mem);
    bytes_init(&world->rates, mem);
    world->out = &world->text.sections[WORLD_SETUP];
    choose_calm(world);
    random_copy_base(world, false);
    write_template(world, false);
    if (random_system(world) != NULL) {
        random_system(world)->write_setup(world->ask, &world->text);
    }
    if (world->form != FORM_SCATTERED || random_has_transactions(world)) {
        random_add_load(world);
    }
    if (world->ask->with != NULL) { /* it may change the set of processes */
        random_add_options(world->ask->with, &world->text.options);
    }
    scenario = parse_setup(world);
    if (scenario != NULL && scenario->error_count == 0) {
        learn_names(world, scenario);
        learn_options(world, scenario);
    }
    world->scenario = scenario;
    if (world->servers > 0) {
        random_choose_faulty(world);
    }
    return scenario;
}

/* Give the words to the set-up line that begins with `head`, and release them. */
static void complete_line(struct world *world, const char *head, struct bytes *words)
{
    struct bytes *setup = &world->text.sections[WORLD_SETUP];

    bytes_u8(words, 0);
    if (words->failed) {
        setup->failed = true;
    } else if (words->len > 1) {
        (void)random_add_words(head, (const char *)words->at + 1, setup);
    }
    bytes_drop(words);
}

static void finish(struct world *world, struct bytes *out)
{
    complete_line(world, "workload", &world->workload);
    complete_line(world, TESTS_WORD, &world->tests);
    complete_line(world, "fuzz", &world->rates);
    world_text_finish(&world->text, world->guest->name, out);
}

struct twins_space random_space(const struct world_options *ask, struct bytes *text)
{
    struct world world = begin(ask);

    scenario_drop(write_cluster(&world, text->mem));
    bytes_clear(text);
    finish(&world, text);
    return random_space_of(&world);
}

static uint32_t properties_of(const struct world *world)
{
    return (world->sparse ? WORLD_SPARSE : 0u) | (random_is_one_wave(world) ? WORLD_ONE_WAVE : 0u) |
           (world->triggers ? WORLD_TRIGGERS : 0u) |
           (world->plot != PLOT_ROUNDS ? WORLD_ARRANGED : 0u) |
           (world->plot == PLOT_EPISODE ? WORLD_EPISODE : 0u) |
           (world->servers > 1 ? WORLD_SEVERAL_SERVERS : 0u) |
           (world->processes > 1 ? WORLD_SEVERAL_PROCESSES : 0u);
}

static void write_actions(struct world *world)
{
    const struct random_operator op = random_operator_of(world);

    if (random_has(world, BIT(ACTION))) {
        random_scatter_actions(&op, PART_ACTIONS, world->faults_end_ms);
    }
    if (random_has(world, BIT(MEMBERSHIP))) {
        random_scatter_replacements(&op, PART_ACTIONS, world->faults_end_ms);
    }
    if (random_has(world, BIT(UPGRADE))) {
        random_scatter_upgrades(&op, PART_ACTIONS, world->faults_end_ms);
    }
}

static void write_scattered(struct world *world)
{
    const struct random_part_world view = {.context = world,
                                           .draws = &world->draws,
                                           .out = world->out,
                                           .kinds = world->kinds,
                                           .drawn = world->drawn,
                                           .properties = properties_of(world)};

    for (uint32_t part = 0; part < PART_COUNT; part++) {
        random_part_write(&view, part);
    }
    write_actions(world);
}

void random_put_repairs(struct world *world)
{
    world_text_put_repairs(world->out, "all");
    write_clock_repair(world);
}

static void write_repairs(struct world *world)
{
    world->out = &world->text.sections[WORLD_REPAIRS];
    random_put_at(world, world->faults_end_ms);
    random_put_repairs(world);
    random_put_at(world, world->faults_end_ms + settle_ms(world));
    random_put_restarts(world);
}

void random_put_restarts(struct world *world)
{
    draws_put(world->out, "start all\n");
    if (world->processes > world->servers) { /* a fault at `any sends` can hit a client */
        draws_put(world->out, "          start clients\n          resume clients\n");
    }
}

/* The faults and their repairs. The lines of the ending continue the last sequence. */
static void write_faults(struct world *world)
{
    world->out = &world->text.sections[WORLD_TIMELINE];
    if (world->ask->rounds > 0) {
        random_write_schedule(world);
    } else if (world->form == FORM_SCATTERED) {
        write_scattered(world);
    }
    write_stalls(world);
    random_fit_own_faults(world);
    if (world->form == FORM_CALIBRATION) {
        random_write_calibration(world);
    } else if (world->form == FORM_DENSE) {
        random_write_episodes(world);
    } else {
        write_repairs(world);
    }
}

static void write_expectations(struct world *world)
{
    const struct dense_request *request = world->ask->request;

    write_template(world, true);
    if (request != NULL && request->system.checks_recovery && world->servers > 0) {
        request->original->guest->maker->write_recovery(world->scenario, world->out);
        world->deadlines_ms += RECOVERY_MS;
    }
}

/* The final checks need all members, and an operator who has finished. */
static void write_last_actions(struct world *world)
{
    if (world->ask->traits.has_programs && random_has(world, KINDS_OPERATOR)) {
        const struct random_operator op = random_operator_of(world);
        const uint64_t limit_ms = ACTIONS_COMMANDS * random_command_ms(&op);

        (void)random_put_if(world, BIT(MEMBERSHIP), "at +0s    join all timeout=#ms\n",
                            NUMBERS(random_command_ms(&op)));
        (void)random_put_if(world, 0, "within #ms await actions-done\n", &limit_ms);
        world->deadlines_ms += limit_ms;
    }
}

/* What must hold after the repairs. */
static void write_ending(struct world *world)
{
    const bool dense = world->form == FORM_DENSE && world->servers > 0;
    uint64_t run_ms = world->faults_end_ms;

    world->out = &world->text.sections[WORLD_RECOVERY];
    write_last_actions(world);
    random_copy_base(world, true);
    if (dense) {
        random_write_survival(world);
    }
    if (dense && random_has_tests(world->ask)) { /* a run has only one last command */
        (void)random_write_restart(world);
    }
    write_expectations(world);
    if (dense && !random_has_tests(world->ask) && random_write_last_upgrades(world)) {
        write_expectations(world);
    }
    if (dense && !random_has_tests(world->ask) && random_write_restart(world)) {
        write_expectations(world);
    }
    /* Long deadlines extend the run, since its end would otherwise fail them early. */
    run_ms += WORLD_LIMIT_MS + (world->deadlines_ms > WORLD_LIMIT_MS / 2 ? world->deadlines_ms : 0);
    run_ms += world->ask->traits.has_programs ? settle_ms(world) : 0;
    (void)random_put_if(world, 0, "at +0s    end\nrun       #ms\n", &run_ms);
}

static void write_world(const struct world_options *ask, struct bytes *out)
{
    struct world world = begin(ask);
    struct scenario *scenario = write_cluster(&world, out->mem);

    random_put_warmup(ask, until_formed(ask), world.out);
    random_write_rates(&world);
    random_choose_value_bytes(&world);
    if (world.servers > 0) { /* otherwise the caller reports the invalid lines */
        write_faults(&world);
    }
    random_add_value_bytes(&world);
    random_write_tests(&world);
    write_ending(&world);
    finish(&world, out);
    scenario_drop(scenario);
}

/* The template's lines for the time after the faults, with the choices of seed 1. */
static void write_recovery(const struct scenario *scenario, struct bytes *out)
{
    struct draws draws = {.seed = 1, .kind = WORLD_KIND};

    for (const char *const *line = scenario->guest->worlds; *line != NULL; line++) {
        if (is_late(*line)) {
            (void)random_line(&draws, *line, 0, out);
        }
    }
}

/* The Byzantine profiles have their own test: see campaign_byzantine_untested. */
static const struct random_purpose purposes[PROFILES] = {RANDOM_COMMON_PURPOSES(PROFILE_)};

const struct random_generator random_any = {
    .profiles = random_profile_names,
    .purposes = purposes,
    .usual = PROFILE_ALL,
    .kinds = random_kind_names,
    .systems = FOR_GUESTS | FOR_PROGRAMS,
    .parts = parts,
    .part_count = PART_COUNT,
    .kinds_of = kinds_of,
    .write = write_world,
    .behaviours = KINDS_LIES,
    .write_recovery = write_recovery,
};

const struct random_generator *random_generator_of(const struct guest *guest)
{
    return guest->maker != NULL ? guest->maker : guest->worlds != NULL ? &random_any : NULL;
}

kind_set random_known_kinds(const struct random_generator *generator)
{
    kind_set kinds = fault_kinds_for(generator->systems);

    for (uint32_t kind = FAULT_KINDS; generator->kinds[kind] != NULL; kind++) {
        kinds |= kind_set_of(kind);
    }
    return kinds;
}

kind_set random_kinds_of(const struct world_options *ask)
{
    const struct random_generator *generator = random_generator_of(ask->guest);
    struct dense_request request;

    ENSURE(generator != NULL);
    if (random_takes_over(ask, &request)) {
        return kinds_of(&request.ask);
    }
    return generator->kinds_of(ask) | first_start_kinds(ask);
}

/* A calibration run keeps all features, so that it sees the events of each. */
static void choose_features(const struct world_options *ask, struct bytes *out)
{
    const struct draws draws = draws_of(ask);
    char buffer[FEATURES_BYTES + sizeof("features=")];
    struct feature_list list;
    struct text word;

    if (ask->base == NULL || ask->seed - CALIBRATION_SEED < CALIBRATION_RUNS || ask->rounds > 0 ||
        feature_list_read(ask->base->common_args[SCN_CLUSTER_FEATURES].text, &list) != NULL) {
        return;
    }
    text_init(&word, buffer, sizeof(buffer));
    text_str(&word, "features=");
    feature_list_put(&list, random_part_fixed(&draws, PART_FEATURES, 0), &word);
    (void)random_add_words("cluster", buffer, out);
}

void random_write(const struct world_options *ask, struct bytes *out)
{
    const struct random_generator *generator = random_generator_of(ask->guest);
    struct dense_request request;
    char buffer[80];
    struct text words;

    ENSURE(generator != NULL);
    random_part_ensure_unique(generator->parts, generator->part_count);
    bytes_clear(out);
    if (random_takes_over(ask, &request)) {
        write_world(&request.ask, out);
    } else {
        generator->write(ask, out);
    }
    if (watchdog_word(ask) != NULL) {
        (void)random_add_words("cluster", watchdog_word(ask), out);
    }
    if (random_has_late_timers(ask)) {
        (void)random_add_words("cluster", "timer-slack=25ms", out);
    }
    choose_features(ask, out);
    if (ask->with != NULL) {
        (void)random_add_words("cluster", ask->with, out);
    }
    text_init(&words, buffer, sizeof(buffer));
    text_str(&words, "triggers=optional");
    if (ask->seeded) {
        text_str(&words, " seeds=");
        text_u64(&words, ask->seed);
    }
    (void)random_add_words("fuzz", buffer, out);
}
