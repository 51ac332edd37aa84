/* kind_words.h - the words of `--omit` and `except`: kinds of faults, and verbs. */
#ifndef SIM_GENERATE_RANDOM_KIND_WORDS_H
#define SIM_GENERATE_RANDOM_KIND_WORDS_H

#include "sim/generate/random/random.h"

#define KIND_WORDS_MAX (2 * KINDS_MAX) /* each kind, and one verb for it */

/* The bit of the kind with this name, or else of the verb's own kind; 0 if there is neither. */
kind_set kind_word_find(const struct random_generator *generator, struct span word);
/* For a word that was not found: if it is a verb, append why it is refused, and return true. */
bool kind_word_explain(const struct random_generator *generator, struct span word,
                       struct text *why);
/* List every word that kind_word_find accepts, and then NULL. */
void kind_words_list(const struct random_generator *generator,
                     const char *words[KIND_WORDS_MAX + 1]);

#endif
