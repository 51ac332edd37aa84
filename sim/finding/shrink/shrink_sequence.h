/* shrink_sequence.h - a sequence of timed lines as its steps and episodes, and the writing of
 * candidates that have only some of them.
 *
 * A step is a fault or another action that has had an effect. Its trigger, its repair and the waits
 * after it stay or go with it. */
#ifndef SIM_FINDING_SHRINK_SHRINK_SEQUENCE_H
#define SIM_FINDING_SHRINK_SHRINK_SEQUENCE_H

#include "sim/finding/shrink/shrink_in.h"

struct sequence {
    struct shrink *shrink;
    uint32_t from, to; /* its lines */
    uint32_t tail;     /* the line that heals everything before the final checks, or else `to` */
    bool is_main;      /* the run may end with it */
    uint64_t done_us[OUTCOMES_LINES]; /* by line: when its wait ended, or OUTCOMES_NEVER */
    struct sequence_step {
        uint32_t line;
        uint32_t repair; /* the line that has ended it, or SCN_NONE */
        uint64_t from_us, to_us;
    } steps[OUTCOMES_LINES];
    uint32_t step_count;
    uint32_t
        episodes[OUTCOMES_LINES]; /* their first steps; no fault lasts from one into the next */
    uint32_t episode_count;
};

/* Each form has fewer lines than the one before it, and nearly the same run. */
enum sequence_form {
    SEQUENCE_ADAPTIVE, /* it keeps its waits for progress and its final checks */
    SEQUENCE_TIMED,    /* waits and triggers without an action become the times that they took */
    SEQUENCE_FUSED,    /* repairs become `for TIME` */
    SEQUENCE_BARE,     /* all triggers become times */
};

struct sequence_cut {
    struct {
        uint32_t from, to;
    } kept[2];        /* ranges of steps */
    bool with_open;   /* also keep the faults that last into the second range */
    bool only_blamed; /* keep only the faults that hit the blamed server, and name it in them */
    bool to_symptom;  /* shorten the waits after the first symptom */
    bool brief;       /* shorten long outages */
    bool rounds;      /* times are whole milliseconds */
    bool hurries;     /* leave out the delays before triggers */
    bool runs_out;    /* a `run` line replaces even a long last wait */
    enum sequence_form form;
    uint32_t variant; /* above 0, the timing, the seed or the places of the nodes differ */
};

/* Read the sequence that begins at this line of the current text. Returns false if it has a line
 * that cannot be rewritten, such as `for each`. */
bool sequence_read(struct sequence *sequence, uint32_t from);
/* Set shrink->spare, and return about how long the candidate's sequence takes. */
uint64_t sequence_write(const struct sequence *sequence, const struct sequence_cut *cut);

#endif
