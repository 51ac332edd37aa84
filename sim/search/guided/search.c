#include "sim/search/guided/search.h"

#include "base/ensure.h"
#include "base/hash.h"
#include "sim/search/guided/estimate.h"

#include <stdlib.h>

#define WARM_UP        64u    /* random worlds before the first mutation */
#define RANDOM_PERCENT 50u    /* of the later candidates */
#define PARENTS        64u    /* chosen at once, since that reads all features */
#define SEEN_COUNT     65536u /* hashes of recent worlds, to avoid running one twice */
#define EDGE_WEIGHT    1024u  /* of a probe, and of the first level of an edge; others have 1 */
#define MUTATIONS_MAX  4u     /* of one world */
#define RARITIES_MAX   2u     /* that are added to a random world */
#define CANDIDATES_MAX 16u    /* that are generated for one world */
#define CHEAP_ONE_IN   20     /* of the candidates have a lower estimate than search->cheap */
#define CHEAP_STEP     (ESTIMATE_TWICE / 64)

struct entry {
    struct genome genome;
    uint64_t hash, cost;
    uint64_t lot; /* the cost times a random number: the lowest one is a feature's random world */
    uint32_t references;
    uint32_t picks; /* how often it was chosen as a parent */
    uint32_t word_count;
    uint64_t features[]; /* bits, by index in search->features */
};

struct feature {
    struct entry *cheapest, *sampled;
    uint64_t cost, lot; /* copies of cheapest->cost and sampled->lot, to avoid cache misses */
    uint32_t hits;      /* the worlds that reached it */
    uint32_t weight;
};

struct search {
    struct search_places places, reached;
    uint32_t *index;          /* by mark: 1 + index in `features`, or 0 */
    struct feature *features; /* in the order of discovery */
    uint64_t *sums;           /* for choosing parents: running totals of the features' weights */
    uint32_t feature_count;
    uint64_t taken, history; /* the number of worlds, and a hash of them */
    uint64_t next_seed;
    struct rand rand;
    struct genome parents[PARENTS];
    uint32_t parents_left;
    struct mem_heap heap;
    struct bytes text;
    struct mutator mutator;
    struct estimate estimate;
    int64_t cheap; /* the estimate of a cheap candidate */
    uint64_t seen[SEEN_COUNT];
};

struct search *search_make(const struct world_options *ask, struct search_places places)
{
    size_t marks = ((size_t)places.edges + places.states + places.probes) * SEARCH_LEVELS + 1;
    struct search *search = calloc(1, sizeof(*search));

    if (search == NULL) {
        return NULL;
    }
    search->places = places;
    search->index = calloc(marks, sizeof(*search->index));
    search->features = calloc(marks, sizeof(*search->features));
    search->sums = calloc(marks, sizeof(*search->sums));
    mem_heap_init(&search->heap, UINT64_MAX);
    bytes_init(&search->text, &search->heap.mem);
    search->mutator.ask = ask;
    search->mutator.rand = &search->rand;
    search->mutator.text = &search->text;
    if (search->index == NULL || search->features == NULL || search->sums == NULL) {
        search_drop(search);
        return NULL;
    }
    return search;
}

static void entry_release(struct entry *entry)
{
    if (entry != NULL && --entry->references == 0) {
        free(entry);
    }
}

void search_drop(struct search *search)
{
    if (search == NULL) {
        return;
    }
    for (uint32_t i = 0; search->features != NULL && i < search->feature_count; i++) {
        entry_release(search->features[i].cheapest);
        entry_release(search->features[i].sampled);
    }
    bytes_drop(&search->text);
    free(search->index);
    free(search->features);
    free(search->sums);
    free(search);
}

/* ---- the next world ---- */

void search_seed(struct search *search, uint64_t seed)
{
    search->next_seed = search->taken == 0 ? seed : hash_u64(seed, search->history) >> 20;
    rand_init(&search->rand, search->next_seed);
}

/* The weight falls with the square of hits times cost, so that rare features get about equal shares
 * of the CPU time. A world that was chosen often has had its chance. This matters for features that
 * its descendants do not reach again, because they depend on timing. */
static uint64_t weight_of(const struct feature *feature, const struct entry *entry)
{
    uint64_t rarity = ((uint64_t)feature->weight << 48) / feature->hits / (feature->hits + 3ull);

    return rarity / entry->cost / (entry->cost / 64 + 1) / (8ull + entry->picks) + 1;
}

static struct entry *entry_of(const struct feature *feature, uint32_t index, uint64_t salt)
{
    return (hash_u64(index, salt) & 1) == 0 ? feature->cheapest : feature->sampled;
}

static void choose_parents(struct search *search)
{
    uint64_t salt = rand_next(&search->rand);
    uint64_t sum = 0;

    for (uint32_t i = 0; i < search->feature_count; i++) {
        sum += weight_of(&search->features[i], entry_of(&search->features[i], i, salt));
        search->sums[i] = sum;
    }
    for (uint32_t i = 0; i < PARENTS; i++) {
        uint64_t point = rand_below(&search->rand, sum);
        uint32_t low = 0;
        uint32_t high = search->feature_count - 1;
        struct entry *entry;

        while (low < high) {
            uint32_t middle = low + (high - low) / 2;

            low = search->sums[middle] <= point ? middle + 1 : low;
            high = search->sums[middle] <= point ? high : middle;
        }
        entry = entry_of(&search->features[low], low, salt);
        entry->picks++;
        search->parents[i] = entry->genome;
    }
    search->parents_left = PARENTS;
}

/* Only a world's first candidate takes a seed from the range, so that shards do not overlap. */
static const char *next_random(struct search *search, bool first)
{
    uint64_t number = first ? search->next_seed++ : rand_next(&search->rand);
    uint64_t seed = (number - 1) % GENOME_SEED_MAX + 1;
    const struct genome genome = {.seed = seed, .base = seed};
    uint64_t count = rand_below(&search->rand, RARITIES_MAX + 1);

    mutate_begin(&search->mutator, &genome);
    for (uint64_t i = 0; i < count; i++) {
        (void)mutate_apply(&search->mutator, MUTATION_RARITY, NULL);
    }
    return "random";
}

/* Random worlds supply the variety, so most mutated worlds stay close to their parent. */
static const char *next_mutated(struct search *search)
{
    uint64_t most = 1 + rand_below(&search->rand, MUTATIONS_MAX);
    uint64_t count = 1 + rand_below(&search->rand, most);
    enum mutation last = MUTATION_TIMING;
    bool changed = false;

    if (search->parents_left == 0) {
        choose_parents(search);
    }
    mutate_begin(&search->mutator, &search->parents[--search->parents_left]);
    for (uint64_t i = 0; i < count; i++) {
        enum mutation mutation = mutate_choose(&search->rand);
        const struct genome *other = &search->parents[rand_below(&search->rand, PARENTS)];

        if (mutate_apply(&search->mutator, mutation, other)) {
            last = mutation;
            changed = true;
        }
    }
    if (!changed || search->seen[search->mutator.hash % SEEN_COUNT] == search->mutator.hash) {
        last = MUTATION_TIMING;
        (void)mutate_apply(&search->mutator, last, NULL);
    }
    return mutation_name(last);
}

/* A candidate that is expected to cost n times as much as a cheap one runs with probability 1 / n.
 * Otherwise a few expensive worlds would take most of the time. */
static bool is_worth_its_cost(struct search *search)
{
    int64_t cost = estimate_of(&search->estimate, bytes_span(&search->text));
    int64_t allowed = estimate_log(UINT64_MAX) - estimate_log(rand_next(&search->rand) | 1);

    search->cheap += (int64_t)CHEAP_STEP * (cost < search->cheap ? 1 - CHEAP_ONE_IN : 1);
    /* The margin covers these steps, so that nothing is rejected if all worlds cost the same. */
    return cost - search->cheap <= allowed + (int64_t)CHEAP_STEP * CHEAP_ONE_IN;
}

const char *search_next(struct search *search, struct genome *genome)
{
    const char *origin = NULL;

    for (uint32_t i = 0; i < CANDIDATES_MAX; i++) {
        bool random = search->taken < WARM_UP || search->feature_count == 0 ||
                      rand_below(&search->rand, 100) < RANDOM_PERCENT;

        origin = random ? next_random(search, i == 0) : next_mutated(search);
        if (is_worth_its_cost(search)) {
            break;
        }
    }
    *genome = search->mutator.genome;
    search->seen[search->mutator.hash % SEEN_COUNT] = search->mutator.hash;
    return origin;
}

/* ---- results ---- */

static void feature_add(struct search *search, uint32_t mark)
{
    uint32_t place = mark / SEARCH_LEVELS;
    bool first = mark % SEARCH_LEVELS == 0;
    bool edge = place < search->places.edges;
    bool state = !edge && place - search->places.edges < search->places.states;

    search->features[search->feature_count++].weight = first && !state ? EDGE_WEIGHT : 1;
    search->index[mark] = search->feature_count;
    if (first) {
        search->reached.edges += edge ? 1 : 0;
        search->reached.states += state ? 1 : 0;
        search->reached.probes += !edge && !state ? 1 : 0;
    }
}

static void entry_put(struct entry **place, struct entry *entry)
{
    entry->references++;
    entry_release(*place);
    *place = entry;
}

static void feature_hit(struct search *search, uint32_t index, struct entry *entry)
{
    struct feature *feature = &search->features[index];

    feature->hits += feature->hits < UINT32_MAX ? 1 : 0;
    entry->features[index / 64] |= 1ull << index % 64;
    if (feature->cheapest == NULL || entry->cost < feature->cost) {
        feature->cost = entry->cost;
        entry_put(&feature->cheapest, entry);
    }
    if (feature->sampled == NULL || entry->lot < feature->lot) {
        feature->lot = entry->lot;
        entry_put(&feature->sampled, entry);
    }
}

/* A mark stands for its own level and all lower ones. */
bool search_take(struct search *search, const struct search_result *result, uint32_t *fresh)
{
    uint32_t before = search->feature_count;
    uint32_t word_count;
    struct entry *entry;

    ENSURE(result->cost > 0);
    for (uint32_t i = 0; i < result->mark_count; i++) {
        for (uint32_t mark = result->marks[i] / SEARCH_LEVELS * SEARCH_LEVELS;
             mark <= result->marks[i]; mark++) {
            if (search->index[mark] == 0) {
                feature_add(search, mark);
            }
        }
    }
    word_count = search->feature_count / 64 + 1;
    entry = calloc(1, sizeof(*entry) + word_count * sizeof(uint64_t));
    if (entry == NULL) {
        return false;
    }
    entry->genome = *result->genome;
    entry->hash = result->hash;
    entry->cost = result->cost;
    entry->lot = result->cost * (1 + hash_u64(result->hash, 0) % 1024);
    entry->word_count = word_count;
    entry->references = 1;
    for (uint32_t i = 0; i < result->mark_count; i++) {
        for (uint32_t mark = result->marks[i] / SEARCH_LEVELS * SEARCH_LEVELS;
             mark <= result->marks[i]; mark++) {
            feature_hit(search, search->index[mark] - 1, entry);
        }
    }
    entry_release(entry);
    estimate_learn(&search->estimate, result->text, result->cost);
    search->seen[result->hash % SEEN_COUNT] = result->hash;
    search->history = hash_u64(result->hash, search->history);
    search->taken++;
    *fresh = search->feature_count - before;
    return true;
}

struct search_places search_reached(const struct search *search)
{
    return search->reached;
}

/* Rare features come first, because their worlds bring most of the common ones with them. */
uint32_t search_minimal(const struct search *search,
                        void (*each)(void *context, const struct search_result *world),
                        void *context)
{
    uint64_t *covered = calloc(search->feature_count / 64 + 1, sizeof(uint64_t));
    uint32_t count = 0;

    if (covered == NULL) {
        return UINT32_MAX;
    }
    for (uint64_t most = 1; most / 2 <= search->taken; most *= 2) {
        for (uint32_t i = 0; i < search->feature_count; i++) {
            const struct entry *entry = search->features[i].cheapest;

            if (search->features[i].hits > most || (covered[i / 64] >> i % 64 & 1) != 0) {
                continue;
            }
            for (uint32_t word = 0; word < entry->word_count; word++) {
                covered[word] |= entry->features[word];
            }
            each(context, &(struct search_result){
                              .genome = &entry->genome, .hash = entry->hash, .cost = entry->cost});
            count++;
        }
    }
    free(covered);
    return count;
}
