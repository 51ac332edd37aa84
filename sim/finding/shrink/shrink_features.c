/* shrink_features.c - removes the names of features= that a failure does not need.
 *
 * Without one of its features, a program takes another course, in which the failure may be absent
 * by chance. So after the first round, each candidate has a new seed. */
#include "sim/finding/shrink/shrink_in.h"

#include "base/strings.h"
#include "sim/scenario/feature_list.h"
#include "sim/scenario/verbs.h"

/* Removing a feature changes the schedule, so a candidate may pass by chance. Each round without
 * success is therefore repeated with other seeds, up to so many rounds. */
#define IDLE_ROUNDS_MAX 6u

struct round {
    struct shrink *shrink;
    struct feature_list list;
    uint32_t first; /* the feature that the first candidate lacks */
    uint32_t idle;  /* the rounds before it that have removed nothing */
};

static void write_candidate(void *context, uint32_t task)
{
    const struct round *round = context;
    struct shrink *shrink = round->shrink;
    const uint64_t seed = shrink_seed_of(shrink->parsed) +
                          (round->idle == 0 ? 0 : (uint64_t)round->idle * round->list.count + task);
    char kept[FEATURES_BYTES];
    struct text text;

    text_init(&text, kept, sizeof(kept));
    feature_list_put(&round->list, ~(1ull << (round->first + task) % round->list.count), &text);
    shrink->spare.count = shrink->text.count;
    for (uint32_t at = 0; at < shrink->text.count; at++) {
        const enum scn_kind kind = shrink_line(shrink, at)->kind;

        shrink->spare.lines[at] =
            kind == SCN_CLUSTER ? shrink_with_option(shrink, at, "features", kept)
            : kind == SCN_FUZZ  ? shrink_with_option(shrink, at, "seeds", decimal_u64(seed).at)
                                : shrink->text.lines[at];
    }
}

static bool read_features(struct shrink *shrink, struct feature_list *list)
{
    (void)shrink_line(shrink, 0); /* parses the text */
    return shrink->parsed != NULL &&
           feature_list_read(
               bump_copy(&shrink->bump, shrink->parsed->common_args[SCN_CLUSTER_FEATURES].text),
               list) == NULL &&
           list->count > 0;
}

void shrink_features(struct shrink *shrink)
{
    struct round round = {.shrink = shrink};

    while (read_features(shrink, &round.list) &&
           round.idle < (shrink_seed_of(shrink->parsed) == 0 ? 1 : IDLE_ROUNDS_MAX)) {
        const uint32_t found = shrink_try_first(shrink, round.list.count, write_candidate, &round);

        round.first = (round.first + found) % round.list.count;
        round.idle = found < round.list.count ? 0 : round.idle + 1;
    }
}
