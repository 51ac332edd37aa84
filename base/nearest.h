/* nearest.h - spelling suggestions: finds the valid word that is nearest to an unknown one. */
#ifndef BASE_NEAREST_H
#define BASE_NEAREST_H

#include "base/span.h"

struct nearest {
    struct span word;
    struct span best; /* nearest so far; empty before the first try */
    uint32_t distance;
};
void nearest_init(struct nearest *near, struct span word);
void nearest_try(struct nearest *near, const char *candidate);
void nearest_try_span(struct nearest *near, struct span candidate);
/* Each word of "a|b|c". */
void nearest_try_words(struct nearest *near, const char *words);
/* The index of the word in "a|b|c", which may be NULL, if it is spelt exactly so. */
#define NEAREST_NONE UINT32_MAX
uint32_t nearest_index(const char *words, struct span word);
/* True if the best candidate is close enough to suggest. */
bool nearest_found(const struct nearest *near);
/* Edits (insert, delete, change, swap neighbours) from a to b; 99 when one is longer than 40 bytes.
 */
uint32_t nearest_distance(struct span a, struct span b);

#endif
