/* feature_list.h - the value of features= in the `cluster` line, such as "compact,watch".
 *
 * The names mean something only to the user's programs, which get them as {features}. A random
 * world has a subset of them, because one feature can hide the bugs of another (swarm testing). */
#ifndef SIM_SCENARIO_FEATURE_LIST_H
#define SIM_SCENARIO_FEATURE_LIST_H

#include "base/text.h"

#define FEATURES_MAX   64u
#define FEATURES_BYTES 512u /* of a list and its terminator */
#define FEATURES_NONE  "none"

struct feature_list {
    struct span names[FEATURES_MAX];
    uint32_t count;
};

/* Returns NULL, or else the beginning of an error message that ends with the text. */
const char *feature_list_read(struct span text, struct feature_list *list);
/* Print the names whose bits are in `kept`. */
void feature_list_put(const struct feature_list *list, uint64_t kept, struct text *out);

#endif
