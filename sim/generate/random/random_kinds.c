/* random_kinds.c - chooses the kinds of faults of a world, from its profile and its template. */
#include "base/array.h"
#include "sim/byzantine.h"
#include "sim/generate/random/kind_words.h"
#include "sim/generate/random/random_dense.h"
#include "sim/runner/story.h"
#include "sim/scenario/faults.h"
#include "sim/scenario/scenario.h"
#include "sim/scenario/twins.h"
#include "sim/support/parts.h"

#define SCATTERED_EVERY 4u /* of the seeds of programs that have no calm worlds */
/* These two take the place of a mixed world in every second cycle. */
#define LONG_CYCLE      (UINT64_C(2) * STYLE_CYCLE)
#define TURN_CONTENTION 6u
#define TURN_GROWTH     14u

#define REUSE_ONE_IN 5u
#define FLOOD_ONE_IN 32u /* a flood costs as much as several other worlds */

const char *const random_kind_names[] = {
#define FAULT(id, text, ...) text,
#include "sim/generate/random/fault_kinds.def"
#undef FAULT
#define X(name, text, ...) text,
    KIND_MAP(X)
#undef X
        NULL};

const char *const random_profile_names[] = {"quiet",    "network", "crash",     "disk",
                                            "clock",    "all",     "byzantine", "damage",
                                            "mutation", "twins",   NULL};
static const struct fault_profile profiles[PROFILES] = {
    [PROFILE_NETWORK] = {IN_NETWORK, 0},
    [PROFILE_CRASH] = {IN_CRASH, 0},
    [PROFILE_DISK] = {IN_DISK, 0},
    [PROFILE_CLOCK] = {IN_CLOCK, 0},
    [PROFILE_ALL] = {IN_USUAL, BIT(MEMBERSHIP)},
    [PROFILE_BYZANTINE] = {0, KINDS_LIES | BIT(ROUND_CUT) | KINDS_LINK | KINDS_POST | KINDS_CRASH |
                                  BIT(PAUSE)},
    [PROFILE_DAMAGE] = {IN_LOSS, BIT(CRASH) | BIT(EVENT) | BIT(PAUSE) | BIT(CUT)},
    [PROFILE_MUTATION] = {0, KINDS_MUTATION | BIT(ROUND_CUT)},
    [PROFILE_TWINS] = {0, BIT(TWIN) | BIT(ROUND_CUT) | BIT(WITHHOLD)},
};

/* The documented seeds depend on this order. A new kind needs no entry. */
static const uint8_t first_kinds[] = {
    KIND_CRASH,       KIND_EVENT,     KIND_POWER,      KIND_TEAR,       KIND_PAUSE,
    KIND_CUT,         KIND_HOLD,      KIND_BREAK,      KIND_SLOW_LINK,  KIND_LATE,
    KIND_LOSE,        KIND_DOUBLE,    KIND_REORDER,    KIND_DISK_ERROR, KIND_DISK_FULL,
    KIND_DISK_STUCK,  KIND_DISK_SLOW, KIND_SYNC_FAILS, KIND_CLOCK_JUMP, KIND_CLOCK_DRIFT,
    KIND_CLOCK_STOPS, KIND_MEMORY,    KIND_LIE,        KIND_REPLAY,     KIND_WITHHOLD,
    KIND_NOISE,       KIND_BUGGIFY,   KIND_STRAGGLER,  KIND_LATE_COPY,  KIND_BURST,
    KIND_DAMAGE,      KIND_WIPE,      KIND_OLD_DISK,   KIND_SYNC_LIES};

#define KINDS_DELAY (BIT(LATE) | BIT(SLOW_LINK) | BIT(REORDER))

static const struct kind_row rows[KIND_COUNT] = {
    [KIND_TEAR] = {.rule.needs = BIT(POWER)},
    /* After a failed sync, the restarted process can still read the data, and cannot know that a
     * power loss would remove it. */
    [KIND_SYNC_FAILS] = {.rule.displaces = BIT(POWER)},
    /* Lost data is rare, since such a server takes no part in finding other bugs. */
    [KIND_SYNC_LIES] = {.rule.uses = BIT(POWER), .sixths = 1},
    [KIND_WIPE] = {.sixths = 1},
    [KIND_OLD_DISK] = {.sixths = 1},
    [KIND_DAMAGE] = {.sixths = 1},
    [KIND_BUGGIFY] = {.sixths = 3},
    [KIND_STRAGGLER] = {.rule.uses = KINDS_DELAY, .sixths = 3},
    [KIND_LATE_COPY] = {.rule.uses = KINDS_DELAY | BIT(DOUBLE), .sixths = 3},
    [KIND_BURST] = {.rule.uses = BIT(CRASH) | BIT(EVENT), .sixths = 3},
    [KIND_SUCCESSION] = {.rule.uses = BIT(EVENT), .sixths = 1},
    [KIND_MEMBERSHIP] = {.sixths = 3},
    [KIND_STALL] = {.apart = true},
    [KIND_EPISODE] = {.apart = true},
    [KIND_ACTION] = {.apart = true},
    [KIND_UPGRADE] = {.apart = true},
    [KIND_FIRST_START] = {.apart = true},
    [KIND_GROWTH] = {.rule.uses = BIT(CRASH) | BIT(EVENT), .apart = true},
    /* The servers must bear a cut until they notice it, and then a broken connection. */
    [KIND_LASTING_HOLD] = {.rule.uses = BIT(HOLD) | BIT(CUT) | BIT(BREAK), .apart = true},
#define X(name, text, ...) [KIND_##name] = {__VA_ARGS__},
    KIND_MAP(X)
#undef X
};

kind_set random_basic_kinds(void)
{
    kind_set kinds = 0;

    for (uint32_t kind = 0; kind < KIND_COUNT; kind++) {
        const struct kind_row *row = &rows[kind];

        kinds |= row->sixths == 0 && row->weight == 0 && !row->apart ? kind_set_of(kind) : 0;
    }
    return kinds;
}

kind_set random_unusual_kinds(void)
{
    kind_set kinds = 0;

    for (uint32_t kind = 0; kind < FAULT_KINDS; kind++) {
        kinds |= run_unusual_bit(fault_kinds[kind].name) != 0 ? kind_set_of(kind) : 0;
    }
    return kinds;
}

/* A system that excludes them would fail early in most of its costly worlds. Two profiles exist for
 * their sake. */
static kind_set withheld_kinds(const struct world_options *ask)
{
    return ask->traits.has_programs && ask->seed % UNUSUAL_EVERY != 0 &&
                   ask->profile != PROFILE_CLOCK && ask->profile != PROFILE_DAMAGE
               ? random_unusual_kinds()
               : 0;
}

/* The kinds of `wanted` displace no others. */
static void list_rules(kind_set wanted, struct kind_rule rules[KIND_COUNT])
{
    for (uint32_t kind = 0; kind < KIND_COUNT; kind++) {
        rules[kind] = rows[kind].rule;
        rules[kind].displaces = kind_set_has(wanted, kind) ? 0 : rules[kind].displaces;
    }
}

static kind_set with_stronger(kind_set kinds)
{
    struct kind_rule rules[KIND_COUNT];

    list_rules(0, rules);
    return kind_rules_omit(rules, KIND_COUNT, kinds);
}

kind_set random_omit_stronger(const struct guest *guest, kind_set omit)
{
    return random_generator_of(guest) == &random_any ? with_stronger(omit) : omit;
}

/* ---- the template's `except` and `also` lines ---- */

#define KINDS_ALSO (KINDS_LOSS | BIT(SYNC_FAILS))

/* The words after `head` in a line that begins with it; otherwise NULL. */
static const char *words_after(const struct guest *guest, const char *line, const char *head)
{
    size_t len = strlen(head);

    if (strncmp(line, head, len) != 0 || line[len] != ' ' ||
        (strcmp(head, "except") != 0 && scenario_guest_has_setup(guest, head))) {
        return NULL;
    }
    return line + len + strspn(line + len, " ");
}

bool random_lists_kinds(const struct guest *guest, const char *line)
{
    return words_after(guest, line, "except") != NULL || words_after(guest, line, "also") != NULL ||
           words_after(guest, line, "membership") != NULL;
}

/* The words of the template's `membership` line; NULL if it has none. */
static const char *membership_words(const struct guest *guest)
{
    for (const char *const *line = guest->worlds; *line != NULL; line++) {
        if (words_after(guest, *line, "membership") != NULL) {
            return words_after(guest, *line, "membership");
        }
    }
    return NULL;
}

bool random_membership_verbs(const struct guest *guest, const char *verbs[2])
{
    const char *word = membership_words(guest);

    for (uint32_t nth = 0; word != NULL && nth < 2; nth++) {
        size_t len = strcspn(word, " ,\r");

        verbs[nth] = NULL;
        for (uint32_t i = 0; i < guest->verb_count; i++) {
            const struct guest_verb *verb = &guest->verbs[i];

            if (span_is(span_make(word, len), verb->name) && verb->subject == GUEST_ON_SERVER &&
                verb->param_count > 0) {
                verbs[nth] = verb->name;
            }
        }
        word = verbs[nth] == NULL ? NULL : word + len + strspn(word + len, " ,\r");
    }
    return word != NULL && *word == 0;
}

/* The kinds in all lines that begin with `head`. `unknown` gets the first word that names none of
 * `allowed`. */
static kind_set listed(const struct guest *guest, const char *head, kind_set allowed,
                       struct span *unknown)
{
    kind_set kinds = 0;

    *unknown = (struct span){0};
    for (const char *const *line = guest->worlds; *line != NULL; line++) {
        const char *word = words_after(guest, *line, head);

        while (word != NULL && *word != 0) {
            struct span name = span_make(word, strcspn(word, " ,\r"));
            kind_set kind = kind_word_find(&random_any, name);

            if ((kind & allowed) != 0) {
                kinds |= kind;
            } else if (unknown->len == 0) {
                *unknown = name;
            }
            word += name.len + strspn(word + name.len, " ,\r");
        }
    }
    return kinds;
}

bool random_template_warning(const struct guest *guest, struct text *why)
{
    struct span unknown = {0};

    if (random_generator_of(guest) != &random_any) {
        return false;
    }
    if (membership_words(guest) != NULL && !random_membership_verbs(guest, (const char *[2]){0})) {
        text_str(why, "`membership` in the `worlds` template expects two verbs of a server that "
                      "take the name of a node, as in `membership add remove`");
        return true;
    }
    (void)listed(guest, "except", KINDS_EVERY, &unknown);
    if (scn_verb_find(unknown) != NULL) {
        text_str(why, "`except` in the `worlds` template: ");
        return kind_word_explain(&random_any, unknown, why);
    }
    if (unknown.len > 0) {
        text_str(why, "`except` in the `worlds` template names an unknown kind of fault: \"");
    } else {
        (void)listed(guest, "also", KINDS_ALSO, &unknown);
        if (unknown.len == 0) {
            return false;
        }
        text_str(why, "`also` in the `worlds` template accepts only damage, wipe, old-disk, "
                      "lie-fsync and fail-fsync, found \"");
    }
    text_quoted(why, unknown);
    text_char(why, '"');
    return true;
}

/* ---- choosing ---- */

static kind_set excepted(const struct guest *guest, const struct traits *traits)
{
    kind_set named = listed(guest, "except", KINDS_EVERY, &(struct span){0});
    kind_set kinds = 0;

    named |= traits->has_apache ? fault_kinds_breaking_apache() : 0;
    for (uint32_t kind = 0; kind < KIND_COUNT; kind++) {
        kinds |= (rows[kind].part_of & named) != 0 ? kind_set_of(kind) : 0;
    }
    return kinds | with_stronger(named);
}

bool random_is_excepted(const struct guest *guest, const struct traits *traits, const char *kind)
{
    kind_set kinds = random_generator_of(guest) == &random_any ? excepted(guest, traits) : 0;

    for (uint32_t i = 0; i < KIND_COUNT; i++) {
        if (strcmp(random_kind_names[i], kind) == 0) {
            return kind_set_has(kinds, i);
        }
    }
    return false;
}

bool random_tests_locking(const struct world_options *ask)
{
    return ask->traits.has_programs && random_generator_of(ask->guest) == &random_any &&
           (ask->profile == PROFILE_BYZANTINE || ask->profile == PROFILE_TWINS) &&
           guest_has_claim(ask->guest) && random_base_has_condition(ask->base, "agree");
}

/* The simulator owns the allocator only of a guest in its own process. */
static bool has_sizes(const struct world_options *ask)
{
    return !ask->traits.has_programs &&
           (ask->guest->size_event != NULL || !parts_are_json(ask->guest));
}

static uint32_t offers_of(const struct world_options *ask)
{
    const struct guest *guest = ask->guest;
    const struct programs *programs = programs_of(&ask->traits);
    const bool layouts = guest->byzantine != NULL && guest->byzantine->layout_count > 0;

    return (ask->traits.has_programs ? HAS_PROGRAMS : 0u) |
           (guest->streams_only ? HAS_STREAMS : HAS_DATAGRAMS) |
           (ask->traits.messages_are_opaque ? 0u : HAS_FIELDS) | (layouts ? HAS_LAYOUTS : 0u) |
           (random_leading_role(guest) != NULL ? HAS_LEADER : 0u) |
           (random_membership_verbs(guest, (const char *[2]){0}) ? HAS_MEMBERSHIP : 0u) |
           (actions_have(programs, PART_LEAVE) ? HAS_MEMBERSHIP : 0u) |
           (actions_have(programs, PART_ACTION) ? HAS_ACTIONS : 0u) |
           (actions_have(programs, PART_NEXT) ? HAS_NEXT_VERSION : 0u) |
           (guest_has_claim(guest) ? HAS_CLAIM : 0u) | (has_sizes(ask) ? HAS_SIZES : 0u) |
           (guest->buggify_site_count > 0 ? HAS_BUGGIFY_SITES : 0u) |
           (random_has_own_faults(ask) ? 0u : HAS_NO_OWN_FAULTS);
}

static kind_set kinds_of_profile(const struct world_options *ask)
{
    kind_set kinds = fault_kinds_in(profiles[ask->profile].common) | profiles[ask->profile].further;

    if (ask->profile == PROFILE_ALL || ask->profile == PROFILE_DISK) {
        kinds |= listed(ask->guest, "also", KINDS_LOSS, &(struct span){0});
    }
    if ((ask->profile >= PROFILE_NETWORK && ask->profile <= PROFILE_ALL) ||
        random_tests_locking(ask)) {
        kinds |= BIT(EPISODE);
    }
    if (ask->profile >= PROFILE_NETWORK && ask->profile <= PROFILE_ALL &&
        ask->traits.has_programs) {
        kinds |= KINDS_OPERATOR;
    }
    return kinds | (ask->profile == PROFILE_QUIET ? 0 : BIT(BUGGIFY));
}

bool random_asks_for_host_faults(const struct world_options *ask)
{
    return (kinds_of_profile(ask) & ~ask->omit & (KINDS_CRASH | KINDS_DISK)) != 0;
}

static kind_set kinds_of_system(const struct world_options *ask)
{
    return fault_kinds_for(ask->traits.has_programs ? FOR_PROGRAMS : FOR_GUESTS) | KINDS_LIES |
           BIT(ROUND_CUT);
}

/* The kinds that can occur in a world of this guest and profile. */
static kind_set possible(const struct world_options *ask)
{
    const uint32_t offers = offers_of(ask);
    kind_set kinds = kinds_of_profile(ask) & kinds_of_system(ask) &
                     ~excepted(ask->guest, &ask->traits) & ~random_sheltered_kinds(ask);

    for (uint32_t kind = 0; kind < KIND_COUNT; kind++) {
        const struct kind_row *row = &rows[kind];
        const uint32_t only_if = kind < FAULT_KINDS ? fault_kinds[kind].only_if : row->only_if;

        if ((only_if & ~offers) != 0) {
            kinds &= ~kind_set_of(kind);
        }
    }
    return kinds;
}

bool random_follows_phases(const struct world_options *ask)
{
    return random_generator_of(ask->guest) == &random_any && !ask->traits.has_programs &&
           ask->rounds == 0 && scn_has_rounds(ask->guest) &&
           (possible(ask) & (KINDS_LIES | BIT(ROUND_CUT))) != 0;
}

bool random_wants_twins(const struct world_options *ask)
{
    return random_generator_of(ask->guest) == &random_any &&
           (possible(ask) & ~ask->omit & BIT(TWIN)) != 0;
}

bool random_guest_asks_for_locking(const struct world_options *ask)
{
    const kind_set needed = BIT(TWIN) | BIT(ROUND_CUT);

    return random_generator_of(ask->guest) == &random_any && guest_has_claim(ask->guest) &&
           scn_decision_event(ask->guest) != NULL && ask->rounds == 0 &&
           (possible(ask) & ~ask->omit & needed) == needed;
}

bool random_has_calm_worlds(const struct world_options *ask)
{
    return !random_tests_locking(ask) && (ask->omit & BIT(EVENT)) == 0 &&
           !(ask->request != NULL && ask->traits.has_applications);
}

enum dense_style random_style_of_turn(const struct world_options *ask, uint64_t turn)
{
    static const enum dense_style styles[STYLE_CYCLE] = {[3] = STYLE_WALK,
                                                         [TURN_FEW_PAIRS] = STYLE_FEW_PAIRS,
                                                         [5] = STYLE_MANY_PAIRS,
                                                         [7] = STYLE_OPERATOR};
    const enum dense_style style = styles[turn % STYLE_CYCLE];
    const bool has_operator = (possible(ask) & ~ask->omit & (BIT(ACTION) | BIT(MEMBERSHIP))) != 0;

    return style == STYLE_OPERATOR && !has_operator ? STYLE_WALK : style;
}

kind_set random_aimed_kinds(const struct world_options *ask)
{
    struct dense_request request;

    ask = dense_request_make(ask, &request) ? &request.ask : ask;
    return random_has_calm_worlds(ask) ? possible(ask) & ~ask->omit : 0;
}

static enum world_form form_of(const struct world_options *ask)
{
    const kind_set kinds = possible(ask) & ~ask->omit;
    const bool locking = random_tests_locking(ask);
    const kind_set outages = locking ? BIT(ROUND_CUT) : BIT(CRASH) | BIT(CUT) | BIT(PAUSE);
    const uint64_t cycle = random_has_calm_worlds(ask) ? STYLE_CYCLE : SCATTERED_EVERY;

    if (ask->rounds > 0 || (kinds & BIT(EPISODE)) == 0 || (kinds & outages) == 0) {
        return FORM_SCATTERED;
    }
    if (ask->seed - CALIBRATION_SEED < CALIBRATION_RUNS) {
        return FORM_CALIBRATION;
    }
    if (locking && ask->calibration != NULL && ask->calibration->failover_ms == 0) {
        return FORM_SCATTERED; /* the servers decide only once, or not without one of them */
    }
    return random_turn(ask) % cycle == 1 ? FORM_SCATTERED : FORM_DENSE;
}

bool random_takes_over(const struct world_options *ask, struct dense_request *request)
{
    return dense_request_make(ask, request) && form_of(&request->ask) != FORM_SCATTERED;
}

bool random_is_dense(const struct world_options *ask)
{
    struct dense_request request;

    ask = dense_request_make(ask, &request) ? &request.ask : ask;
    return ask->traits.has_programs && random_generator_of(ask->guest) == &random_any &&
           form_of(ask) == FORM_DENSE;
}

static enum dense_style choose_style(const struct world *world, kind_set allowed)
{
    const uint64_t turn = random_turn(world->ask);

    if (turn % LONG_CYCLE == TURN_GROWTH && (allowed & BIT(GROWTH)) != 0 &&
        random_may_grow(world)) {
        return STYLE_GROWTH;
    }
    if (turn % LONG_CYCLE == TURN_CONTENTION && (allowed & BIT(PAUSE)) != 0 &&
        random_may_contend(world)) {
        return STYLE_CONTENTION;
    }
    return random_style_of_turn(world->ask, turn);
}

/* `basic` applies to a row without a share of its own. */
static uint64_t sixths_of(const struct world *world, uint32_t kind, uint64_t basic)
{
    if (world->ask->profile == PROFILE_DAMAGE && kind_set_has(KINDS_LOSS, kind)) {
        return 3;
    }
    return rows[kind].sixths != 0 ? rows[kind].sixths : basic;
}

/* A sparse world has either one wave or bursts, and the kinds that they build on. */
static kind_set make_sparse(struct world *world, kind_set kinds, kind_set all)
{
    bool bursts = (kinds & KINDS_STRAGGLE) == 0 ||
                  ((kinds & BIT(BURST)) != 0 && draws_one_in(&world->draws, 2));

    kinds = (kinds & ~BIT(SYNC_FAILS)) | (all & (BIT(CUT) | BIT(POWER)));
    return bursts ? kinds | (all & BIT(SLOW_LINK)) : (kinds & ~BIT(BURST)) | (all & KINDS_STRAGGLE);
}

/* Behaviours hide each other: a node whose messages are all rejected cannot equivocate. So most
 * worlds have only a few, and some have nothing but equivocation. */
static kind_set choose_behaviours(struct world *world, kind_set all)
{
    kind_set kinds = 0;
    uint64_t count;

    random_part_enter(&world->draws, PART_BEHAVIOURS);
    count = draws_between(&world->draws, 1, 5);
    for (uint64_t i = 0; i < count; i++) {
        kind_set chosen = 0;
        uint64_t sum = 0;

        for (uint32_t kind = 0; kind < KIND_COUNT; kind++) {
            uint64_t weight = kind_set_has(all & ~kinds, kind) ? rows[kind].weight : 0;

            sum += weight;
            chosen =
                weight > 0 && draws_below(&world->draws, sum) < weight ? kind_set_of(kind) : chosen;
        }
        kinds |= chosen;
    }
    /* Twins agree with each other unless a partition keeps them apart. */
    if ((kinds & BIT(TWIN)) != 0 || !draws_one_in(&world->draws, 3)) {
        kinds |= BIT(ROUND_CUT) & all;
    }
    if ((all & BIT(EQUIVOCATE)) != 0 && (kinds & BIT(TWIN)) == 0 &&
        draws_one_in(&world->draws, 8)) {
        kinds = (kinds & BIT(ROUND_CUT)) | BIT(EQUIVOCATE);
    }
    return kinds;
}

/* Crashes and delays mostly keep an attack from unfolding, and twins hide altered messages. So six
 * of seven worlds of the profile `byzantine` are those of one of its two parts. Programs have only
 * few scattered worlds, and no mutation. */
static enum profile choose_profile(struct world *world, kind_set all)
{
    static const enum profile parts[] = {PROFILE_TWINS,    PROFILE_TWINS,    PROFILE_TWINS,
                                         PROFILE_MUTATION, PROFILE_MUTATION, PROFILE_MUTATION,
                                         PROFILE_BYZANTINE};
    enum profile part;

    if (world->ask->profile != PROFILE_BYZANTINE || world->ask->traits.has_programs) {
        return world->ask->profile;
    }
    random_part_enter(&world->draws, PART_PURITY);
    part = parts[draws_below(&world->draws, ARRAY_COUNT(parts))];
    return (all & (part == PROFILE_TWINS ? BIT(TWIN) : KINDS_MUTATION)) != 0 ? part
                                                                             : PROFILE_BYZANTINE;
}

/* Honest nodes that cannot agree often depend on a faulty one without anyone noticing. */
static kind_set choose_silence(struct world *world, kind_set kinds, kind_set all)
{
    static const enum silence silences[6] = {SILENCE_AT_CALM, SILENCE_EARLY};

    world->withholds = (kinds & BIT(WITHHOLD)) != 0;
    if ((all & BIT(WITHHOLD)) != 0 && (kinds & KINDS_LIES) != 0 && guest_has_claim(world->guest)) {
        random_part_enter(&world->draws, PART_SILENCE);
        world->silence = silences[draws_below(&world->draws, ARRAY_COUNT(silences))];
    }
    return world->silence == SILENCE_NEVER ? 0 : BIT(WITHHOLD);
}

/* Reused evidence needs a history that any other fault would disturb, and a flood is judged by
 * itself. Returns 0 for a world with neither. */
static kind_set choose_speciality(struct world *world, kind_set offered)
{
    bool floods;
    bool reuses;

    random_part_enter(&world->draws, PART_SPECIALITY);
    floods = draws_one_in(&world->draws, FLOOD_ONE_IN);
    reuses = draws_one_in(&world->draws, REUSE_ONE_IN);
    if (floods && (offered & BIT(FLOOD)) != 0) {
        return offered & (BIT(FLOOD) | (draws_one_in(&world->draws, 3) ? 0 : BIT(ROUND_CUT)));
    }
    return reuses && (offered & BIT(REUSE)) != 0 ? offered & (BIT(REUSE) | BIT(ROUND_CUT)) : 0;
}

/* Some worlds have few kinds of faults, others many, and one in sixteen has none. */
static kind_set choose_scattered(struct world *world, kind_set offered)
{
    const enum profile profile = choose_profile(world, offered);
    const kind_set all = profile == world->ask->profile
                             ? offered
                             : offered & (profiles[profile].further | BIT(BUGGIFY));
    const kind_set behaviours = profile == PROFILE_TWINS ? all & ~BIT(WITHHOLD) : all;
    const kind_set basic = all & random_basic_kinds();
    kind_set kinds = 0;
    uint64_t usual;
    bool none;

    random_part_enter(&world->draws, PART_KINDS);
    none = draws_one_in(&world->draws, 16);
    usual = draws_between(&world->draws, 1, 4);
    for (uint32_t place = 0; place < world->order.count; place++) {
        const uint32_t kind = world->order.kinds[place];

        if (rows[kind].weight == 0 && !rows[kind].apart &&
            draws_below(&world->draws, 6) < sixths_of(world, kind, usual)) {
            kinds |= all & kind_set_of(kind);
        }
    }
    if ((kinds & basic & ~(BIT(POWER) | BIT(TEAR))) == 0 && (all & KINDS_LIES) == 0) {
        kinds |= basic;
    }
    if (world->ask->profile == PROFILE_DAMAGE && (kinds & KINDS_LOSS) == 0) {
        kinds |= all & KINDS_LOSS;
    }
    kinds = none ? 0 : kinds | choose_behaviours(world, behaviours);
    kinds |= choose_silence(world, kinds, all);
    random_part_enter(&world->draws, PART_SPARSE);
    world->sparse =
        (kinds & (KINDS_STRAGGLE | BIT(BURST))) != 0 && draws_below(&world->draws, 5) < 2;
    kinds = world->sparse ? make_sparse(world, kinds, all) : kinds;
    if ((kinds & BIT(SUCCESSION)) != 0 &&
        ((all & BIT(CRASH)) != 0 || (~all & (BIT(CUT) | BIT(PAUSE))) == 0)) {
        world->sparse = true;
        kinds = (kinds & (BIT(SUCCESSION) | BIT(MEMBERSHIP) | BIT(BUGGIFY))) |
                (all & (BIT(CRASH) | BIT(CUT) | BIT(PAUSE) | BIT(POWER)));
    } else {
        kinds &= ~BIT(SUCCESSION);
    }
    if ((all & BIT(STALL)) != 0 && random_chooses_stalls(&world->draws, PART_STALLS)) {
        kinds |= BIT(STALL);
    }
    return kinds;
}

/* Its partitions come with resets and delays in either profile. */
static kind_set choose_for_locking(struct world *world, kind_set all)
{
    const kind_set links =
        (BIT(HOLD) | BIT(BREAK) | BIT(SLOW_LINK)) & ~excepted(world->guest, &world->ask->traits);
    kind_set kinds = BIT(EPISODE) | BIT(ROUND_CUT) | BIT(CRASH) | BIT(TWIN);

    random_part_enter(&world->draws, PART_KINDS);
    kinds |= draws_one_in(&world->draws, 2) ? BIT(POWER) : 0;
    if ((all & BIT(AMNESIA)) != 0 && draws_one_in(&world->draws, 3)) {
        kinds |= BIT(AMNESIA);
        kinds &= draws_one_in(&world->draws, 3) ? KINDS_EVERY : ~BIT(TWIN);
    }
    return (kinds & all) | links;
}

/* Each world has some of the operator's kinds, since one may repair what another has broken. */
static kind_set choose_actions(struct world *world, kind_set offered)
{
    kind_set kinds = 0;

    random_part_enter(&world->draws, PART_ACTION_KINDS);
    for (kind_set rest = offered; rest != 0; rest &= rest - 1) {
        kinds |= draws_one_in(&world->draws, 3) ? 0 : rest & -rest;
    }
    return kinds == 0 ? offered : kinds;
}

/* A stronger form of an omitted kind stays, so that a finding can show which one it needs. */
static kind_set without(kind_set kinds, kind_set omit)
{
    for (uint32_t kind = 0; kind < KIND_COUNT; kind++) {
        kinds &= (rows[kind].rule.needs & omit) != 0 ? ~kind_set_of(kind) : KINDS_EVERY;
    }
    return kinds & ~omit;
}

void random_choose_kinds(struct world *world)
{
    const kind_set all = possible(world->ask) & ~withheld_kinds(world->ask);
    struct kind_rule rules[KIND_COUNT];
    kind_set kinds;

    world->order = kind_order_make(first_kinds, ARRAY_COUNT(first_kinds),
                                   kinds_of_system(world->ask) & ~(BIT(REUSE) | BIT(FLOOD)));
    world->form = form_of(world->ask);
    if (world->form == FORM_DENSE && random_has_calm_worlds(world->ask)) {
        world->style = choose_style(world, all & ~world->ask->omit);
    }
    if (world->form == FORM_SCATTERED) {
        kinds = choose_speciality(world, all);
        kinds = kinds != 0 ? kinds : choose_scattered(world, all);
    } else if (world->form == FORM_DENSE && random_tests_locking(world->ask)) {
        kinds = choose_for_locking(world, all);
    } else if (world->form == FORM_DENSE) { /* an omitted kind must not leave gaps in an episode */
        kinds = random_dense_kinds(world, all & ~world->ask->omit);
    } else {
        kinds = random_calibration_kinds(world->ask, all & ~world->ask->omit);
    }
    list_rules(listed(world->guest, "also", KINDS_ALSO, &(struct span){0}), rules);
    world->drawn = kind_rules_apply(rules, KIND_COUNT, kinds, &world->draws);
    if (world->ask->traits.has_programs && world->form != FORM_CALIBRATION) {
        world->drawn =
            (world->drawn & ~KINDS_OPERATOR) | choose_actions(world, all & KINDS_OPERATOR);
    }
    if (world->style == STYLE_OPERATOR) {
        world->drawn |= all & (BIT(ACTION) | BIT(MEMBERSHIP));
    }
    world->kinds = without(world->drawn, world->ask->omit);
    /* A template excludes `event` for its crashes, which an episode does not need. */
    world->triggers = (world->ask->omit & BIT(EVENT)) == 0 &&
                      (world->form == FORM_DENSE ||
                       (excepted(world->guest, &world->ask->traits) & BIT(EVENT)) == 0);
}
