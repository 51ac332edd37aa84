/* text.h - gives a random world as the text of a scenario file. */
#ifndef SIM_SOURCE_RANDOM_TEXT_H
#define SIM_SOURCE_RANDOM_TEXT_H

#include "sim/finding/file/write.h"
#include "sim/source/random/world.h"

/* Write the world as it was generated. Returns false if it is invalid, and then sets `note`. */
bool campaign_put_world(const struct world_options *ask, struct bytes *out, char *note);
/* The world as a finding. `world` borrows `text` and `options`, which generate it. Prints an error
 * on failure. */
bool campaign_put_found(const struct world_options *ask, const char *options, struct bytes *text,
                        struct found_world *world);
/* The text of a file with the whole world, which names no finding. Prints an error on failure. */
bool campaign_put_whole(const struct world_options *ask, struct bytes *out);
/* Write that text, or else shrink the world and write the result. */
enum finding_written campaign_write_whole(const struct world_options *ask,
                                          const struct finding_file *file);
enum finding_written campaign_write_shrunk(const struct world_options *ask, const char *options,
                                           const struct finding_file *file);
/* Print the world of a seed, and return the exit code. */
int campaign_show(const struct world_options *ask, const char *profile, uint64_t seed);

#endif
