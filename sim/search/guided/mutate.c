#include "sim/search/guided/mutate.h"

#include "base/ensure.h"
#include "base/hash.h"
#include "sim/search/random/random_part.h"

#define TRIES      12u
#define TIME_BOUND 1000u /* a choice from a range of this size is probably a time in ms */

const char *mutation_name(enum mutation mutation)
{
    static const char *const names[MUTATION_COUNT] = {
#define X(name, text, weight) text,
        MUTATION_MAP(X)
#undef X
    };

    return names[mutation];
}

enum mutation mutate_choose(struct rand *rand)
{
    static const uint32_t weights[MUTATION_COUNT] = {
#define X(name, text, weight) weight,
        MUTATION_MAP(X)
#undef X
    };
    uint64_t sum = 0;
    uint32_t chosen = 0;

    for (uint32_t i = 0; i < MUTATION_COUNT; i++) {
        sum += weights[i];
        chosen = rand_below(rand, sum) < weights[i] ? i : chosen;
    }
    return (enum mutation)chosen;
}

/* ---- edits ---- */

/* A full genome loses its oldest edit. */
static void add_edit(struct genome *genome, struct draws_edit edit)
{
    if (genome->edit_count == GENOME_EDITS_MAX) {
        genome->edit_count--;
        memmove(genome->edits, genome->edits + 1, genome->edit_count * sizeof(edit));
    }
    genome->edits[genome->edit_count++] = edit;
}

/* Edits are fractions of a range, so that a fault keeps its place if the world gets longer. */
static void set_value(struct genome *genome, const struct draws_choice *choice, uint64_t value)
{
    uint64_t step = UINT64_MAX / choice->bound;

    add_edit(genome, (struct draws_edit){.stream = choice->stream,
                                         .nth = choice->nth,
                                         .value = step * value + step / 2});
}

static void set_tail(struct genome *genome, uint64_t stream, uint32_t nth, uint64_t seed)
{
    add_edit(genome,
             (struct draws_edit){.stream = stream, .nth = nth, .value = seed, .tail = true});
}

static void copy_stream(struct genome *to, const struct genome *from, uint64_t stream)
{
    bool whole = false;

    for (uint32_t i = 0; i < from->edit_count; i++) {
        const struct draws_edit *edit = &from->edits[i];

        whole = whole || (edit->stream == stream && edit->tail && edit->nth == 0);
    }
    if (!whole) {
        set_tail(to, stream, 0, from->base);
    }
    for (uint32_t i = 0; i < from->edit_count; i++) {
        if (from->edits[i].stream == stream) {
            add_edit(to, from->edits[i]);
        }
    }
}

/* Remove the edits that decide no choice of the world. */
static void prune(struct genome *genome, const struct draws_log *log)
{
    bool used[GENOME_EDITS_MAX] = {false};
    uint32_t count = 0;

    if (log->count == DRAWS_LOG_MAX) {
        return; /* some choices are unknown */
    }
    for (uint32_t i = 0; i < log->count; i++) {
        if (log->choices[i].edit != UINT32_MAX) {
            used[log->choices[i].edit] = true;
        }
    }
    for (uint32_t i = 0; i < genome->edit_count; i++) {
        if (used[i]) {
            genome->edits[count++] = genome->edits[i];
        }
    }
    genome->edit_count = count;
}

/* ---- choices ---- */

/* A random choice of a random stream. The log is not empty. */
static const struct draws_choice *some_choice(struct mutator *mutator)
{
    const struct draws_log *log = &mutator->log;
    const struct draws_choice *chosen = &log->choices[0];
    uint64_t stream = chosen->stream;
    uint64_t sum = 0;

    for (uint32_t i = 0; i < log->count; i++) {
        uint64_t weight = random_part_is_main(log->choices[i].stream) ? 4 : 1;

        if (log->choices[i].nth == 0) {
            sum += weight;
            stream = rand_below(mutator->rand, sum) < weight ? log->choices[i].stream : stream;
        }
    }
    sum = 0;
    for (uint32_t i = 0; i < log->count; i++) {
        if (log->choices[i].stream == stream && rand_below(mutator->rand, ++sum) == 0) {
            chosen = &log->choices[i];
        }
    }
    return chosen;
}

static bool has_rarity(const struct draws_log *log, const struct random_rarity *rarity)
{
    const uint64_t stream = random_part_stream(rarity->choice);

    for (uint32_t i = 0; i < log->count; i++) {
        if (log->choices[i].stream == stream && log->choices[i].nth == rarity->nth) {
            return log->choices[i].value == 0;
        }
    }
    return false;
}

/* Enable the feature, with the variant that it has in `from`. */
static void copy_rarity(struct genome *to, const struct genome *from,
                        const struct random_rarity *rarity)
{
    for (uint32_t i = 0; i < 2 && rarity->details[i] != NULL; i++) {
        copy_stream(to, from, random_part_stream(rarity->details[i]));
    }
    add_edit(to,
             (struct draws_edit){.stream = random_part_stream(rarity->choice), .nth = rarity->nth});
}

/* ---- mutations ---- */

/* Limits are more likely than other values. 0 enables whatever is chosen "one in n" times. */
static void mutate_value(struct mutator *mutator, struct genome *genome)
{
    const struct draws_choice *choice = some_choice(mutator);
    uint64_t how = rand_below(mutator->rand, 4);
    uint64_t value = rand_below(mutator->rand, choice->bound);

    set_value(genome, choice, how == 0 ? 0 : (how == 1 ? choice->bound - 1 : value));
}

static void mutate_stream(struct mutator *mutator, struct genome *genome)
{
    const struct draws_choice *choice = some_choice(mutator);
    uint32_t nth = rand_below(mutator->rand, 2) == 0 ? 0 : choice->nth;

    set_tail(genome, choice->stream, nth, rand_next(mutator->rand));
}

/* Copy the parts of the logged world, `from`, that `salt` selects with probability 1 / `one_in`. */
static void copy_parts(const struct draws_log *log, struct genome *to, const struct genome *from,
                       uint64_t salt, uint64_t one_in)
{
    for (uint32_t i = 0; i < log->count; i++) {
        const struct draws_choice *choice = &log->choices[i];

        if (choice->nth == 0 && hash_u64(random_part_family(choice->stream), salt) % one_in == 0) {
            copy_stream(to, from, choice->stream);
        }
    }
}

/* Copy the rare features of the logged world, `from`. */
static void copy_rarities(const struct mutator *mutator, struct genome *to,
                          const struct genome *from)
{
    const struct random_generator *generator = random_generator_of(mutator->ask->guest);

    for (uint32_t i = 0; i < generator->rarity_count; i++) {
        if (has_rarity(&mutator->log, &generator->rarities[i])) {
            copy_rarity(to, from, &generator->rarities[i]);
        }
    }
}

/* The rare features meet another workload and other faults. */
static void mutate_redraw(struct mutator *mutator, struct genome *genome)
{
    const struct random_generator *generator = random_generator_of(mutator->ask->guest);
    uint64_t salt = rand_next(mutator->rand);

    genome->base = rand_next(mutator->rand);
    genome->edit_count = 0;
    copy_parts(&mutator->log, genome, &mutator->genome, salt, 2);
    if (generator->rarity_count > 0) {
        copy_stream(genome, &mutator->genome, random_part_stream(generator->rarities[0].choice));
    }
    copy_rarities(mutator, genome, &mutator->genome);
}

static void mutate_splice(struct mutator *mutator, struct genome *genome,
                          const struct genome *other)
{
    uint64_t salt = rand_next(mutator->rand);

    (void)genome_write(other, mutator->ask, mutator->text, &mutator->log);
    copy_parts(&mutator->log, genome, other, salt, 3);
    if (rand_below(mutator->rand, 2) == 0) {
        copy_rarities(mutator, genome, other);
    }
}

static void mutate_rarity(struct mutator *mutator, struct genome *genome)
{
    const struct random_generator *generator = random_generator_of(mutator->ask->guest);
    const struct random_rarity *chosen = NULL;
    struct genome fresh = {.base = rand_next(mutator->rand)};
    uint64_t sum = 0;

    for (uint32_t i = 0; i < generator->rarity_count; i++) {
        sum += generator->rarities[i].weight;
        if (rand_below(mutator->rand, sum) < generator->rarities[i].weight) {
            chosen = &generator->rarities[i];
        }
    }
    if (chosen != NULL) {
        copy_rarity(genome, &fresh, chosen);
    }
}

/* Two choices from the same large range are times within the fault phase. Bugs often need a fault
 * just after another fault, or during a burst of requests. */
static void mutate_align(struct mutator *mutator, struct genome *genome)
{
    const struct draws_log *log = &mutator->log;
    const struct draws_choice *pair[2] = {NULL, NULL};
    uint64_t value;

    for (uint32_t turn = 0; turn < 2; turn++) {
        uint64_t count = 0;

        for (uint32_t i = 0; i < log->count; i++) {
            const struct draws_choice *choice = &log->choices[i];
            bool fits = turn == 0 ? choice->bound >= TIME_BOUND && choice->nth == 0
                                  : choice->stream != pair[0]->stream &&
                                        choice->bound + TIME_BOUND / 2 > pair[0]->bound &&
                                        choice->bound < pair[0]->bound + TIME_BOUND / 2;

            if (fits && rand_below(mutator->rand, ++count) == 0) {
                pair[turn] = choice;
            }
        }
        if (pair[turn] == NULL) {
            return;
        }
    }
    value = 2ull << rand_below(mutator->rand, 11);
    value = pair[1]->value + rand_below(mutator->rand, value);
    set_value(genome, pair[0], value < pair[0]->bound ? value : pair[0]->bound - 1);
}

static void mutate_once(struct mutator *mutator, enum mutation mutation, struct genome *genome,
                        const struct genome *other)
{
    switch (mutation) {
    case MUTATION_VALUE:
        mutate_value(mutator, genome);
        return;
    case MUTATION_STREAM:
        mutate_stream(mutator, genome);
        return;
    case MUTATION_REDRAW:
        mutate_redraw(mutator, genome);
        return;
    case MUTATION_SPLICE:
        mutate_splice(mutator, genome, other);
        return;
    case MUTATION_RARITY:
        mutate_rarity(mutator, genome);
        return;
    case MUTATION_ALIGN:
        mutate_align(mutator, genome);
        return;
    case MUTATION_TIMING:
        genome->seed = 1 + rand_below(mutator->rand, UINT32_MAX);
        return;
    case MUTATION_COUNT:
        break;
    }
    UNREACHABLE();
}

void mutate_begin(struct mutator *mutator, const struct genome *genome)
{
    mutator->genome = *genome;
    mutator->hash = genome_write(&mutator->genome, mutator->ask, mutator->text, &mutator->log);
    prune(&mutator->genome, &mutator->log);
}

bool mutate_apply(struct mutator *mutator, enum mutation mutation, const struct genome *other)
{
    const struct genome before = mutator->genome;
    const uint64_t hash = mutator->hash;

    if (mutation == MUTATION_RARITY &&
        random_generator_of(mutator->ask->guest)->rarity_count == 0) {
        return false;
    }
    for (uint32_t i = 0; i < TRIES && mutator->log.count > 0; i++) {
        struct genome changed = before;

        mutate_once(mutator, mutation, &changed, other);
        mutate_begin(mutator, &changed);
        if (mutator->hash != hash) {
            return true;
        }
        mutator->genome = before; /* the world is the same, and so is the log in all that matters */
    }
    return false;
}
