/* confirm.h - is the bug of a saved finding fixed? After its file has passed, this runs the world
 * that the search reported, and the nearby worlds of both (docs/understand/regressions.md). */
#ifndef SIM_SOURCE_NEARBY_CONFIRM_H
#define SIM_SOURCE_NEARBY_CONFIRM_H

#include "base/json.h"
#include "sim/load/saved.h"
#include "sim/search/limits.h"
#include "sim/search/obligations.h"

#include <limits.h>

#define CONFIRM_NOTES 5u

struct confirm_ask {
    const struct scenario *scenario;
    const struct search_limits *limits;
    uint64_t first, last; /* only these nearby worlds; 0: the worlds that the file asks for */
    bool file_failed;     /* with `failed_seed`, and in another way than when it was saved */
    uint64_t failed_seed;
};

struct confirm_failure {
    bool of_reported; /* it belongs to the reported world, and not to the shrunk one */
    uint64_t number;  /* of the nearby world; 0 for that world itself */
    uint64_t seed;
    uint64_t count;  /* of the worlds with this title; 0: there is no such failure */
    uint32_t result; /* enum run_result */
    char name[FINDING_NAME_BYTES];
    char title[FINDING_TITLE_BYTES];
};

static inline bool confirm_is_file(const struct confirm_failure *failure)
{
    return !failure->of_reported && failure->number == 0;
}

enum confirm_verdict {
    CONFIRM_PASSED,
    CONFIRM_STILL_FAILS,
    CONFIRM_OTHER_FAILURE,
    CONFIRM_UNTESTED,   /* nothing has failed, but there is a warning or no evidence */
    CONFIRM_INCOMPLETE, /* after a signal, the time limit, or an error that was printed */
};

/* What has become of the nearby worlds of the file. */
struct confirm_tally {
    uint64_t passed;
    uint64_t counted;       /* of those, the ones that have met all obligations (runner_fix.h) */
    uint64_t unserved;      /* of those, the ones in which the service has not recovered */
    uint64_t known, others; /* the worlds with other failures */
};

/* A warning of a further world that has passed. The file itself prints its own. */
struct confirm_warning {
    struct confirm_failure world;   /* its count is 0 if there is no warning */
    char why[2 * RUN_NOOP_WHY_MAX]; /* with its remedy */
};

struct confirmation {
    enum confirm_verdict verdict;
    int exit_code;
    char reported[PATH_MAX]; /* the path of the reported world; "" if there is none */
    struct nearby_rate rate;
    uint64_t last; /* the number of the last nearby world */
    struct confirm_tally nearby;
    struct obligation lack; /* why worlds do not count; its code is empty if all do */
    bool lacks_everywhere;
    struct confirm_warning warning; /* the first one */
    bool only_warned;               /* without it, the fix would be confirmed */
    bool file_is_known;             /* it has failed, with another title that is known */
    bool reported_passed;
    uint64_t passed_near_reported;
    uint64_t known, others;       /* in all worlds */
    struct confirm_failure again; /* with the finding's own title */
    bool again_is_known;
    struct confirm_failure other;                /* the one that decides CONFIRM_OTHER_FAILURE */
    struct run_story story;                      /* of `again`, or else of `other` */
    struct confirm_failure notes[CONFIRM_NOTES]; /* failures that are not known, by title */
    uint32_t note_count;
};

/* Does the file have a reported world, or nearby ones? */
bool confirm_is_possible(const struct scenario *scenario);
void confirm_run(const struct confirm_ask *ask, struct confirmation *result);
/* One nearby world, with the seed in its `fuzz` line. Prints an error and returns NULL on failure.
 * The caller drops it before `scenario`. */
struct scenario *confirm_nearby_world(const struct scenario *scenario, uint64_t number);

/* About how many of the nearby worlds that count would have failed before. Worlds that were set
 * aside may be the very ones that reach the bug, so they are subtracted. */
uint64_t confirm_expected_failures(const struct confirmation *result);

/* confirm_report.c */
void confirm_print(FILE *out, const struct confirm_ask *ask, const struct confirmation *result);
/* An item of the list "fixes", and one of "findings" if an additional world has failed. */
void confirm_json(struct json *fixes, struct json *findings, const struct confirm_ask *ask,
                  const struct confirmation *result);

#endif
