/* confirm.h - is the bug of a saved finding fixed? After its file has passed, this runs the world
 * that the search reported, and the nearby worlds of both (docs/simulate/regressions.md). */
#ifndef SIM_CAMPAIGN_CONFIRM_H
#define SIM_CAMPAIGN_CONFIRM_H

#include "base/json.h"
#include "sim/campaign/known.h"
#include "sim/load/saved.h"

#include <limits.h>

#define CONFIRM_NOTES 5u

struct confirm_ask {
    const struct scenario *scenario;
    const struct known_findings *known;
    const char *known_options; /* " --known FILE" for each file */
    uint64_t first, last;      /* only these nearby worlds; 0: the worlds that the file asks for */
    uint32_t jobs;
    bool progress;
};

struct confirm_failure {
    bool of_reported; /* it belongs to the reported world, and not to the shrunk one */
    uint64_t number;  /* of the nearby world; 0 for that world itself */
    uint64_t seed;
    uint64_t count;  /* of the worlds with this title */
    uint32_t result; /* enum run_result */
    char name[CAMPAIGN_NAME_BYTES];
    char title[CAMPAIGN_TITLE_BYTES];
};

enum confirm_verdict {
    CONFIRM_PASSED,
    CONFIRM_STILL_FAILS,
    CONFIRM_OTHER_FAILURE, /* the file itself fails in another way, so nothing else has run */
    CONFIRM_INCOMPLETE,    /* after a signal, or an error that was printed */
};

struct confirmation {
    enum confirm_verdict verdict;
    int exit_code;
    char reported[PATH_MAX]; /* the path of the reported world; "" if there is none */
    struct nearby_rate rate;
    uint64_t last; /* the number of the last nearby world */
    /* Of the nearby worlds of the file: */
    uint64_t passed;
    uint64_t judged;    /* those that have passed, and in which the check could have failed */
    uint32_t idle_line; /* a fault that had no effect in any of them, or 0 */
    bool reported_passed;
    uint64_t passed_near_reported;
    uint64_t known;
    struct confirm_failure failure;              /* CONFIRM_STILL_FAILS */
    struct run_story story;                      /* the same; empty if the file itself has failed */
    struct confirm_failure notes[CONFIRM_NOTES]; /* other failures, by title */
    uint32_t note_count;
    uint64_t others; /* the worlds with such failures */
};

/* Does the file have a reported world, or nearby ones? */
bool confirm_is_possible(const struct scenario *scenario);
void confirm_run(const struct confirm_ask *ask, struct confirmation *result);
/* One nearby world, with the seed in its `fuzz` line. Prints an error and returns NULL on failure.
 * The caller drops it before `scenario`. */
struct scenario *confirm_nearby_world(const struct scenario *scenario, uint64_t number);

/* confirm_report.c */
void confirm_print(FILE *out, const struct confirm_ask *ask, const struct confirmation *result);
/* An item of the list "fixes", and one of "findings" if an additional world still fails. */
void confirm_json(struct json *fixes, struct json *findings, const struct confirm_ask *ask,
                  const struct confirmation *result);

#endif
