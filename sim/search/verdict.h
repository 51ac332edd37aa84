/* verdict.h - the one function that decides whether a command passes.
 * (docs/understand/verdicts.md) */
#ifndef SIM_SEARCH_VERDICT_H
#define SIM_SEARCH_VERDICT_H

#include "sim/runner/evidence.h"

/* What a command knows about its runs. Each text is a reason, or NULL if there is none. */
struct verdict_facts {
    const struct guest *guest;
    const struct evidence *evidence; /* of all runs together */
    int worst;                       /* the worst exit code of a run */
    bool generated;                  /* the runs are random worlds, which nobody has read */
    bool inverted; /* the runs have failed as they must, which is evidence enough */
    bool saved;    /* they replay a saved finding, which owes only the check that it has violated */
    bool planted;  /* they are a whole search of a protocol with a deliberate bug */
    bool strict;
    bool warned;            /* the command has printed a warning */
    bool interrupted;       /* the program will end by its signal, so nothing is said */
    const char *broken;     /* the search itself has failed */
    const char *incomplete; /* a pass needs runs that are missing */
    const char *untested;   /* the runs prove nothing */
    const char *unclaimed;  /* they say nothing about Byzantine nodes; only a warning */
    const char *undecided;  /* the runs prove too little */
};

#define VERDICT_WARNINGS_MAX 9u
struct verdict {
    int exit_code;
    /* "holds", "VIOLATED", "INVALID", "INCOMPLETE", "NOTHING-TESTED", "UNDECIDED" or "DEFECT" */
    const char *word;
    const char *why; /* NULL if it holds, or if the runs' own results say why it does not */
    bool refused;    /* it would pass with --no-strict */
    struct verdict_warning {
        const char *code, *why;
    } warnings[VERDICT_WARNINGS_MAX];
    uint32_t warning_count;
    char words[200]; /* of a warning */
};

void verdict_decide(const struct verdict_facts *facts, struct verdict *verdict);

#endif
