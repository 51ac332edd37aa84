/* kind_words.h - the words of `--omit` and `except`: kinds of faults, and the verbs of scenarios.
 *
 * `kinds` is the list of a generator's kinds, ended by NULL (random_maker.kinds). */
#ifndef SIM_SEARCH_RANDOM_KIND_WORDS_H
#define SIM_SEARCH_RANDOM_KIND_WORDS_H

#include "base/text.h"

#define KIND_WORDS_MAX 128u /* each kind, and one verb for it */

/* The bit of the kind with this name, or else of the verb's own kind; 0 if there is neither. */
uint64_t kind_word_find(const char *const *kinds, struct span word);
/* For a word that was not found: if it is a verb, append why it is refused, and return true. */
bool kind_word_explain(const char *const *kinds, struct span word, struct text *why);
/* List every word that kind_word_find accepts, and then NULL. */
void kind_words_list(const char *const *kinds, const char *words[KIND_WORDS_MAX + 1]);

#endif
