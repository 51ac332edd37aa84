/* guided.h - `sim fuzz --guided`: its worlds and its corpus directory. */
#ifndef SIM_SOURCE_FUZZ_GUIDED_H
#define SIM_SOURCE_FUZZ_GUIDED_H

#include "sim/search/guided/search.h"
#include "sim/source/random/settings.h"

/* Search or merge, print the report, and return the exit code. */
int guided_campaign(const struct campaign_settings *settings);

/* guided_program.c: if the protocol is ZooKeeper and this program has no edge counters, run the
 * command in the instrumented program instead. If there is none, print a warning and return true.
 * Returns false after an error. `argv` has the words after `sim fuzz`. */
bool guided_program_enter(int argc, char **argv);

/* ---- one world: guided_world.c ---- */
/* One world and its result, in shared memory. */
struct guided_slot {
    struct genome genome;
    const char *origin; /* see search_next; NULL for a world of the corpus */
    bool twice;         /* also check that the run is deterministic */
    struct campaign_outcome outcome;
    uint32_t mark_count;
    uint32_t marks[]; /* see search_mark */
};
/* The places that a world of this protocol can reach, and the size of a slot for them. */
struct search_places guided_places(const struct world_options *ask);
size_t guided_slot_bytes(struct search_places places);
/* In a worker: run the world of the slot. False if it could not be run, or was interrupted. */
bool guided_play(const struct world_options *ask, struct bytes *text, struct guided_slot *slot);

/* ---- corpus directories: guided_corpus.c ---- */
#define GUIDED_CORPUS_MAX 100000u
struct guided_corpus {
    struct genome_file *files;
    uint32_t count, room;
    uint32_t skipped; /* files that could not be used */
    uint32_t changed; /* files that no longer generate the world that they were written for */
};
/* Add the worlds of a directory. Warns about unusable files. Prints an error on failure. */
bool guided_corpus_read(struct guided_corpus *corpus, const struct world_options *ask,
                        const char *directory);
/* Sort the worlds by cost, and remove duplicates. */
void guided_corpus_sort(struct guided_corpus *corpus);
void guided_corpus_drop(struct guided_corpus *corpus);
/* Write a world, unless the directory has it. Prints an error on failure. */
bool guided_corpus_write(const char *directory, const struct search_result *world);

#endif
