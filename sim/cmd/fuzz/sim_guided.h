/* sim_guided.h - `sim fuzz --guided`: its worlds, corpus directory and report. */
#ifndef SIM_CMD_SIM_GUIDED_H
#define SIM_CMD_SIM_GUIDED_H

#include "sim/cmd/fuzz/sim_fuzz_options.h"
#include "sim/guided/search.h"

/* sim_guided.c: search or merge, print the report, and return the exit code. */
int guided_campaign(const struct fuzz_settings *settings);

/* sim_guided_program.c: if the protocol is ZooKeeper and this program has no edge counters, run the
 * command in the instrumented program instead. If there is none, print a warning and return true.
 * Returns false after an error. `argv` has the words after `sim fuzz`. */
bool guided_program_enter(int argc, char **argv);

/* ---- one world: sim_guided_world.c ---- */
/* One world and its result, in shared memory. */
struct guided_slot {
    struct genome genome;
    const char *origin; /* see search_next; NULL for a world of the corpus */
    bool twice;         /* also check that the run is deterministic */
    struct fuzz_outcome outcome;
    uint32_t mark_count;
    uint32_t marks[]; /* see search_mark */
};
/* The places that a world of this protocol can reach, and the size of a slot for them. */
struct search_places guided_places(const struct random_ask *ask);
size_t guided_slot_bytes(struct search_places places);
/* In a worker: run the world of the slot. False if it could not be run, or was interrupted. */
bool guided_play(const struct random_ask *ask, struct bytes *text, struct guided_slot *slot);

/* ---- corpus directories: sim_guided_corpus.c ---- */
#define GUIDED_CORPUS_MAX 100000u
struct guided_corpus {
    struct genome_file *files;
    uint32_t count, room;
    uint32_t skipped; /* files that could not be used */
    uint32_t changed; /* files that no longer generate the world that they were written for */
};
/* Add the worlds of a directory. Warns about unusable files. Prints an error on failure. */
bool guided_corpus_read(struct guided_corpus *corpus, const struct random_ask *ask,
                        const char *directory);
/* Sort the worlds by cost, and remove duplicates. */
void guided_corpus_sort(struct guided_corpus *corpus);
void guided_corpus_drop(struct guided_corpus *corpus);
/* Write a world, unless the directory has it. Prints an error on failure. */
bool guided_corpus_write(const char *directory, const struct search_result *world);

/* ---- findings and the summary: sim_guided_report.c ---- */
struct guided_report {
    const struct fuzz_settings *settings;
    struct fuzz_report sum; /* `first_seed` of a kind is the number of its first world */
    struct guided_finding {
        struct genome genome;
        bool shrinks;           /* it failed, and did not end its worker */
        char shrunk[512];       /* its file, or "" */
    } findings[FUZZ_KINDS_MAX]; /* the first world of each kind */
    struct search_places places, reached;
    uint32_t corpus_count;
    uint64_t replayed, losses, cost, cpu_us;
    uint32_t minimal; /* the number of worlds that have all features */
    bool show;        /* progress is shown */
    uint64_t start_us, shown_us;
    int error; /* the exit code for a file that was not written */
};
/* `report` is all zero. */
void guided_report_begin(struct guided_report *report, const struct fuzz_settings *settings);
/* Count and print the result of a world, and write the file of a new kind of finding. `fresh` is
 * the number of its new features. */
void guided_report_take(struct guided_report *report, const struct guided_slot *slot, uint64_t hash,
                        uint32_t fresh);
/* Shrink the findings if --save was given, print the summary, and return the exit code. */
int guided_report_end(struct guided_report *report);

#endif
