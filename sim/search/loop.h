/* loop.h - the loop of every search.
 *
 * Searches differ in their source: where their worlds come from, and what they count about them.
 * The loop distributes the tasks of a source over worker processes, hands the results back in
 * order, shows the progress, and applies the limits. A result therefore depends on neither the
 * number of workers nor their speed, unless the time runs out. */
#ifndef SIM_SEARCH_LOOP_H
#define SIM_SEARCH_LOOP_H

#include "command/progress.h"
#include "sim/search/limits.h"

struct source {
    uint64_t count;    /* of tasks; a task can have many runs */
    size_t slot_bytes; /* see struct workers_plan, like the next three */
    uint32_t window, cpu_s, grace_ms;
    /* The time limit also ends the tasks that are running. Otherwise it is checked after each
     * result, so that a search has at least one. */
    bool has_long_tasks;
    /* In the parent, in order; may be nullptr. */
    void (*prepare)(void *self, uint64_t task, void *slot);
    /* In a worker. Returns false if the task was interrupted, or memory ran out. */
    bool (*play)(void *self, uint64_t task, void *slot);
    /* In the parent, in order. `death` is nullptr, or says how the task ended its worker. Returns
     * false to end the search for a reason of the source's own. */
    bool (*take)(void *self, uint64_t task, void *slot, const char *death);
    /* The failed runs so far, for --findings; nullptr if that option does not apply. */
    uint64_t (*count_findings)(const void *self);
    void (*put_progress)(const void *self, struct text *line);
};

/* One search. It may run several sources, which then share its limits. */
struct search_state {
    const char *name;     /* for error messages */
    uint32_t jobs;        /* worker processes; 0: the tasks run in this process */
    uint64_t findings;    /* 0: no limit */
    uint64_t start_us;    /* real time, like the next one */
    uint64_t deadline_us; /* UINT64_MAX: none */
    struct progress progress;
    const char *broken; /* why the workers have failed, or nullptr */
};
/* Starts the clock. With --json, no progress is shown. */
struct search_state search_begin(const char *name, const struct search_limits *limits,
                                 enum progress_place place);

enum search_end : uint8_t {
    SEARCH_COMPLETE, /* all tasks have run, even if the last one has reached a limit */
    SEARCH_STOPPED,  /* by `take` */
    SEARCH_FOUND_ENOUGH,
    SEARCH_TIMED_OUT,
    SEARCH_INTERRUPTED,   /* see stop.h */
    SEARCH_OUTPUT_FAILED, /* the results cannot be written; the program reports that at its end */
    SEARCH_BROKEN,        /* the reason was printed */
};
enum search_end search_run(struct search_state *search, const struct source *source, void *self);

#endif
