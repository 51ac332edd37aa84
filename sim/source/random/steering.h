/* steering.h - keeps a frequent bug from ending most worlds of a search, and so hiding the others.
 *
 * A failed world suspects one pair of a fault and an event. Once two worlds with the same title
 * have suspected the same pair, the later worlds lack that fault at that event. They are the same
 * otherwise, and --avoid generates them again. */
#ifndef SIM_SOURCE_RANDOM_STEERING_H
#define SIM_SOURCE_RANDOM_STEERING_H

#include "base/json.h"
#include "sim/generate/random/avoided.h"
#include "sim/generate/random/random.h"

constexpr uint32_t STEERING_SUSPICIONS = 256; /* a newer one replaces the oldest */
/* A quote takes four bytes in a shell word. */
constexpr uint32_t STEERING_OPTIONS_BYTES = AVOIDED_MAX * (4 * PAIR_WORDS_BYTES + 12);

struct steering {
    uint64_t suspicions[STEERING_SUSPICIONS]; /* hashes of a title and a pair */
    uint64_t suspicion_count;
};

/* Record that a world with this title suspects the pair. True if an earlier one has done so too. */
bool steering_is_repeated(struct steering *steering, const char *title, const char *pair);

/* The pair whose fault is on the line with this number, or an empty text if it is none. */
void steering_put_pair(const struct calibration *calibration, const struct scenario *world,
                       uint32_t line_number, char pair[PAIR_WORDS_BYTES]);
/* Like random_write, but without the faults of ask->avoided. */
void steering_write_world(const struct world_options *ask, struct bytes *text);

/* False if the list is full. */
bool avoided_add(struct avoided_pairs *pairs, const char *pair);
/* `pairs` may be nullptr. */
bool avoided_has(const struct avoided_pairs *pairs, const char *pair);
/* False, after printing an error, if the calibration lacks one of them. It may be nullptr. */
bool avoided_are_known(const struct avoided_pairs *pairs, const struct calibration *calibration);
/* Append " --avoid PAIR" for each. */
void avoided_put_options(const struct avoided_pairs *pairs, struct text *options);
/* The member "avoid", unless the list is empty, and the reading of its value. */
void avoided_json(struct json *json, const struct avoided_pairs *pairs);
void avoided_read(const struct json_value *list, struct avoided_pairs *pairs);

#endif
