/* random_in.h - internal declarations for the files in this folder. */
#ifndef SIM_GENERATE_RANDOM_RANDOM_IN_H
#define SIM_GENERATE_RANDOM_RANDOM_IN_H

#include "sim/generate/random/draws.h"
#include "sim/generate/random/random.h"

/* Write a line of guest->worlds with its choices resolved. False if this world omits the line. */
bool random_line(struct draws *draws, const char *line, uint64_t calm_us, struct bytes *out);
/* Resolve one choice, given without its brackets. */
void random_choose(struct draws *draws, struct span choice, uint64_t calm_us, struct bytes *out);
/* Add `with` to the line that begins with `head`, replacing words with the same keys. False if
 * there is no such line. */
bool random_add_words(const char *head, const char *with, struct bytes *world);
/* The same for the options of a world_text. */
void random_add_options(const char *with, struct bytes *options);

#endif
