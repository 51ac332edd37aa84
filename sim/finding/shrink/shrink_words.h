/* shrink_words.h - edits a line of the shrinker's text word by word. */
#ifndef SIM_FINDING_SHRINK_SHRINK_WORDS_H
#define SIM_FINDING_SHRINK_SHRINK_WORDS_H

#include "sim/finding/shrink/shrink_in.h"

#define WORDS_MAX 128u
#define LINE_ROOM 8192u

/* A word is a run of the parser's tokens without a space, or a whole set or list in brackets. */
struct words {
    struct span at[WORDS_MAX];
    uint32_t count;
};

void shrink_split(struct shrink *shrink, uint32_t at, struct words *words);
/* The line with `word` instead of `count` words from `at` on; an empty `word` removes them. It is
 * written to `buffer`, which has LINE_ROOM bytes, and is empty if it does not fit. */
struct span shrink_with_words(struct span line, const struct words *words, uint32_t at,
                              uint32_t count, struct span word, char *buffer);
/* Try the text with that change to one of its lines. */
bool shrink_try_words(struct shrink *shrink, uint32_t line, const struct words *words, uint32_t at,
                      uint32_t count, struct span word);
/* Try the set {a, b, c} in the word `at` without one of its members. */
bool shrink_try_smaller_set(struct shrink *shrink, uint32_t line, const struct words *words,
                            uint32_t at);

#endif
