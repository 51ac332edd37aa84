/* twice.h - run something twice with different memory, and find the first event that differs.
 *
 * The second run has its world at another base address and other bytes in fresh memory. A process
 * that reads uninitialised memory, sorts by pointers or reads past its input then behaves
 * differently. The first run writes a hash for each event to a journal, and the second is compared
 * with it. If they differ, both are repeated with the trace on around that event.
 * (docs/understand/simulator.md, "Determinism") */
#ifndef SIM_WORLD_TWICE_H
#define SIM_WORLD_TWICE_H

#include "sim/sim.h"

#define TWICE_TEXT_MAX 4096u

/* Perform one complete run: open a world with `elsewhere`, `fill` and `journal` as in `how` (other
 * options are free, but must be the same each time), run it, and close it. Called up to four times.
 * Returns false if the run was not possible. */
typedef bool twice_play(void *context, const struct sim_options *how);

enum twice_result {
    TWICE_SAME,
    TWICE_DIFFERENT,
    TWICE_FAILED /* could not be run, or memory ran out */
};

struct twice_report {
    uint64_t events; /* of the first run */
    /* The remaining fields are set only if the runs differ. */
    uint64_t event;              /* number of the first event that differs, from 1 */
    uint64_t at_us;              /* its time in the first run */
    char before[TWICE_TEXT_MAX]; /* the last trace lines before the difference, equal in both
                                  * runs */
    char first[TWICE_TEXT_MAX];  /* the first line that differs, and the rest of that event */
    char second[TWICE_TEXT_MAX];
};

/* Run twice, and twice more with a trace if there is a difference. */
enum twice_result twice_run(twice_play *play, void *context, struct twice_report *report);
/* The report in words, as `sim twice` prints it. */
void twice_print(const struct twice_report *report, struct text *text);

/* ---- how a world reports its events to the journal ---- */
/* A world was opened for this journal. */
void sim_journal_open(struct sim_journal *journal, struct sim *sim);
/* One of its events has been handled. */
void sim_journal_event(struct sim_journal *journal, struct sim *sim);
/* Send the full trace to `line`; NULL: back to the options of the world. */
void sim_journal_trace(struct sim *sim, void (*line)(void *context, struct span line),
                       void *context);

#endif
