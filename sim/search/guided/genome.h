/* genome.h - a world of guided search, as the random values that generate it, and its corpus file.
 *
 * The file format is described in sim/search/guided/README.md. */
#ifndef SIM_SEARCH_GUIDED_GENOME_H
#define SIM_SEARCH_GUIDED_GENOME_H

#include "sim/search/random/draws.h"
#include "sim/search/random/random.h"

#define GENOME_EDITS_MAX  96u
#define GENOME_SEED_MAX   (1ull << 53) /* JSON readers keep such numbers exact */
#define GENOME_FILE_BYTES 65536u
#define GENOME_NAME_BYTES 64u

struct genome {
    uint64_t seed; /* of the run: delays, losses and fsync times; from 1 to GENOME_SEED_MAX */
    uint64_t base; /* of the generator; see struct draws_script */
    uint32_t edit_count;
    struct draws_edit edits[GENOME_EDITS_MAX];
};

/* `ask` for this world. The result points into `script` and `genome`. `log` may be NULL. */
struct world_options genome_ask(const struct genome *genome, const struct world_options *ask,
                                struct draws_script *script, struct draws_log *log);
/* Write the world into `text`, and its choices into `log` (may be NULL). Returns a hash that
 * identifies the run. */
uint64_t genome_write(const struct genome *genome, const struct world_options *ask,
                      struct bytes *text, struct draws_log *log);

struct genome_file {
    char guest[GENOME_NAME_BYTES]; /* as genome_guest_name gives it */
    uint64_t hash;                 /* of genome_write, when the file was written */
    uint64_t cost;
    struct genome genome;
};
/* The name of a guest as one word. */
void genome_guest_name(const char *name, char word[GENOME_NAME_BYTES]);
void genome_print(const struct genome_file *file, struct bytes *out);
/* Parse untrusted text. On failure, returns false and writes the line and the cause to `why`. */
bool genome_parse(struct span text, struct genome_file *file, struct text *why);

#endif
