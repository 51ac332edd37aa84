/* explore_in.h - internal declarations for the files in this folder. */
#ifndef SIM_SOURCE_EXPLORE_POINTS_EXPLORE_IN_H
#define SIM_SOURCE_EXPLORE_POINTS_EXPLORE_IN_H

#include "base/array.h"
#include "sim/source/explore/points/explore.h"

/* The ending waits this long after a fault has ended, so that a second one can hit the recovery. */
#define EXPLORE_SETTLE_US 1000000u
/* The file's lines get this much more time than in their own run, besides that of the faults. */
#define EXPLORE_PATIENCE_US 10000000u

/* The fingerprint of a run after the events of an instant. */
struct explore_mark {
    uint64_t at_us, fingerprint;
};

/* The points at which one more fault can be added to a run. */
struct explore_points {
    /* Without a duration, and sorted so that those of one instant and type of event are next to
     * each other. */
    struct explore_fault *faults;
    uint32_t count, room;
    struct explore_mark *marks; /* of the run without that fault */
    uint32_t mark_count, mark_room;
    uint64_t events, points, equivalent, inapplicable; /* for one duration */
    bool failed;                                       /* memory ran out */
};

/* What has become of the lines for which explore_is_promise is true. */
enum explore_promises {
    EXPLORE_PROMISES_NONE,
    EXPLORE_PROMISES_KEPT,
    EXPLORE_PROMISES_DROPPED /* one of them fails without an extra fault */
};

struct explore {
    const struct scenario *scenario;
    struct explore_options options;
    struct explore_plan plan;
    struct mem_heap heap;
    struct run *own;     /* the file's own run, which has the names of the processes */
    uint32_t own_ending; /* index of the file's `at end` line; line_count if it has none */
    enum explore_promises promises;
    uint64_t idle_us; /* unless 0, the ending waits until then, as it would for extra faults */
    /* The text of a run: head, extra faults, `at end by TIME`, ending, limits. */
    struct bytes head, ending, limits;
    uint32_t head_lines;
    struct bytes text;
    uint64_t patience_us; /* when the ending begins at the latest, without an extra fault */
    uint64_t longest_us;  /* of the durations */
    struct explore_points singles;
    uint32_t *batches; /* where each batch of `singles` begins */
    uint32_t batch_count;
};

/* ---- the text of a run: explore_text.c ---- */
/* Is it an `always` or `never` line that is neither a check nor about the output of programs? */
bool explore_is_promise(const struct scenario *scenario, const struct scn_line *line);
/* Must the expectation hold with any extra fault? */
bool explore_keeps(const struct explore *explore, const struct scn_line *line);
/* Write the parts that all runs share. Without `recovery`, the ending expects nothing. */
void explore_prepare(struct explore *explore, bool recovery);
/* When the ending of a run with these faults begins at the latest. */
uint64_t explore_deadline_us(const struct explore *explore, const struct explore_fault *faults,
                             uint32_t count);
/* Parse the scenario with these faults. If `held`, its ending waits until any further fault would
 * be over. NULL when out of memory; the result may have errors. */
struct scenario *explore_parse(struct explore *explore, const struct explore_fault *faults,
                               uint32_t count, bool held);
/* The index of the line that waits for the event of the nth fault, from 0. Its action follows. */
uint32_t explore_trigger_line(const struct explore *explore, uint32_t nth);

/* ---- points: explore_points.c ---- */
/* List the points of the file's own run, or those after `first` (may be NULL), up to `until_us`. */
void explore_list(struct explore *explore, const struct explore_fault *first, uint64_t until_us,
                  struct explore_points *points);
/* The end of the batch that begins at `from`: the faults that one copy of a run can serve. */
uint32_t explore_batch_end(const struct explore_points *points, uint32_t from);
/* The fingerprint of the run without a further fault, at that time. */
uint64_t explore_fingerprint_at(const struct explore_points *points, uint64_t at_us);
void explore_points_drop(struct explore *explore, struct explore_points *points);

/* ---- runs: explore_play.c ---- */
struct explore_result {
    enum explore_outcome outcome;
    uint64_t key;
    uint32_t known;                /* the index of its entry, if the outcome is EXPLORE_KNOWN */
    enum run_result failure;       /* unless it has passed, or has no verdict */
    char name[FINDING_NAME_BYTES]; /* the same */
    bool by_check;                 /* a check or an assertion has failed, not a line */
    bool by_promise;               /* a line above the ending has failed; see explore_is_promise */
    uint64_t ending_us;
    struct run_found found;
    struct run_story story;
};
/* Run the scenario with these faults from its start, and add the run to `tally`. */
void explore_run(struct explore *explore, const struct explore_fault *faults, uint32_t count,
                 struct explore_tally *tally, struct explore_result *result);
/* Add the points that need no run. */
void explore_count(const struct explore *explore, const struct explore_points *points,
                   struct explore_tally *tally);

#endif
