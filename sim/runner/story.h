/* story.h - what a failed run tells a reader who has not seen its timeline. */
#ifndef SIM_RUNNER_STORY_H
#define SIM_RUNNER_STORY_H

#include "sim/scenario/feature_list.h"

#include <stdint.h>

#define RUN_STORY_LINES       8u
#define RUN_STORY_EVENTS      20u
#define RUN_STORY_FAULTS      12u
#define RUN_STORY_CONFLICTS   16u
#define RUN_STORY_FRAME_BYTES 128u
#define RUN_STORY_STALLS      4u
#define RUN_STORY_REFUSALS    6u
#define RUN_STORY_MESSAGES    12u
#define RUN_STORY_PARTITIONS  12u
#define RUN_STORY_WAVERERS    8u
#define RUN_STORY_TEXT_BYTES  400u
#define RUN_STORY_CAUSE_BYTES 160u
#define RUN_STORY_PLAIN_BYTES 240u
#define RUN_STORY_QUOTE       ", after the line: " /* in `what`, before a line that is also cited */
#define RUN_STORY_EFFECT      "; effect: "         /* in a power loss, before what it has lost */
#define RUN_LOST_WRITE        "lost write"         /* a `kind` */

#define RUN_BLAME_SERVERS  "servers"
#define RUN_BLAME_CLIENTS  "clients"
#define RUN_BLAME_SCENARIO "scenario"

struct run_story_line {
    uint64_t at_us;
    char process[32]; /* empty for a fault that names its own processes */
    char text[RUN_STORY_TEXT_BYTES];
    bool cited; /* the finding rests on this printed line, or this fault hit the blamed process */
    char decision[64]; /* "KEY: VALUE", if it matches the pattern of `agree`; else empty */
    uint32_t repeats;  /* how many more such lines it stands for */
    uint64_t last_us;  /* of an event with repeats: the time of the last one */
};
/* An operation that contradicts others. */
struct run_story_conflict {
    uint64_t from_us, to_us; /* the latter is 0 without a reply */
    char client[32];         /* empty for a further line of explanation, which has only `words` */
    char server[32];         /* empty unless it is known to have answered */
    char words[240];         /* "c2 read -> []" */
    char answer[160];        /* "answered by n3 (cut off since 3.100s)"; may be empty */
    char edge[12];           /* for plots: the label of an arrow to conflicts[next]; may be empty */
    uint32_t next;
};
/* A part of a message with two values. */
struct run_story_change {
    char field[48]; /* its path */
    char original[64], altered[64];
};
/* A message that a faulty process has altered, added or withheld, or in which twins differ. */
struct run_story_message {
    uint64_t at_us;
    char process[32];
    char type[32];
    struct run_story_change change; /* the first one; its field is empty if there is none */
    char text[320];                 /* a sentence with the receivers and the changes */
};
/* A `round` line that has dropped messages. */
struct run_story_partition {
    bool any;            /* it applies to all rounds */
    int64_t first, last; /* otherwise, the lowest and the highest in which it has dropped one */
    char text[200];
};
/* What the faulty processes and the partitions by round have done before the failure. */
struct run_story_attack {
    char faulty[200]; /* "n1, n2"; a twin is not listed */
    char round[32];   /* the guest's word for a round, such as "view"; may be empty */
    bool acted;       /* a faulty process has misbehaved, or has a twin */
    bool incomplete;  /* the run had more messages than its log keeps */
    uint32_t message_count, partition_count;
    uint32_t other_messages, other_partitions; /* those that the lists leave out */
    struct run_story_message messages[RUN_STORY_MESSAGES];
    struct run_story_partition partitions[RUN_STORY_PARTITIONS];
    /* For each honest server that has contradicted itself, the first such message. */
    uint32_t contradiction_count;
    struct run_story_message contradictions[RUN_STORY_WAVERERS];
};
static inline bool run_story_has_attack(const struct run_story_attack *attack)
{
    return attack->faulty[0] != 0 || attack->partition_count > 0;
}
/* It has no pointers, so that a worker process can return it. */
struct run_story {
    char what[480]; /* the check or expectation, and what it has found; empty if the run passed */
    /* What tells it from other findings of the same check, such as an error message without its
     * numbers; may be empty. */
    char cause[RUN_STORY_CAUSE_BYTES];
    char frame[RUN_STORY_FRAME_BYTES];  /* of a crash: the top one in the program; may be empty */
    char kind[RUN_STORY_CAUSE_BYTES];   /* "stale read", or a checker's title; may be empty */
    char details[RUN_STORY_TEXT_BYTES]; /* of an assertion; may be empty */
    char features[FEATURES_BYTES];      /* of the `cluster` line; may be empty */
    /* Two guesses of runner_suspect.h: a kind of fault such as "a torn write", and the number of
     * the line with a triggered fault. They may be empty and 0. */
    char decisive[24];
    uint32_t suspect_line;
    uint64_t at_us;
    uint64_t since_us; /* of the first symptom, such as a failed start; at most `at_us` */
    char process[32];  /* the blamed one; empty if that is unknown */
    char blame[12];    /* one of RUN_BLAME_*; empty if that is unknown */
    char advice[240];  /* what would excuse the failure; may be empty */
    char states[RUN_STORY_TEXT_BYTES]; /* of the servers, if a wait has failed; else empty */
    char errors[RUN_STORY_TEXT_BYTES]; /* what the clients got during an outage; else empty */
    uint32_t unusual;        /* bit i: run_unusual_faults[i] has lost data before the failure */
    uint32_t earlier_faults; /* those that `faults` leaves out */
    struct run_story_conflict conflicts[RUN_STORY_CONFLICTS];
    struct run_story_line first_error; /* of the blamed process; its text may be empty */
    struct run_story_line repeated;    /* what a server keeps printing during an outage; likewise */
    uint32_t conflict_count, fault_count, stall_count, refusal_count, line_count;
    struct run_story_line refusals[RUN_STORY_REFUSALS]; /* the last ones of the model of Linux */
    struct run_story_line stalls[RUN_STORY_STALLS];     /* the last ones of threads */
    struct run_story_line faults[RUN_STORY_FAULTS];     /* the likeliest causes */
    char plain_faults[RUN_STORY_FAULTS]
                     [RUN_STORY_PLAIN_BYTES]; /* the same in plain words, or empty */
    struct run_story_line
        lines[RUN_STORY_LINES]; /* those around the cited ones, or the last ones */
    /* What the servers did between conflicting operations, or before a test or assertion failed. */
    struct run_story_line events[RUN_STORY_EVENTS];
    uint32_t event_count;
    uint32_t other_changes; /* the outages, cuts and changes of leader that `events` leaves out */
    struct run_story_attack attack;
};

/* The kinds of faults that many systems do not claim to tolerate. */
struct run_unusual {
    const char *kind;  /* for --omit; NULL ends the table */
    const char *words; /* "a stopped monotonic clock" */
};
extern const struct run_unusual run_unusual_faults[];
/* The bit of this kind in run_story.unusual, or 0. */
uint32_t run_unusual_bit(const char *kind);

/* "c2 read -> [] (2.000000s to 2.000400s), answered by n3 (cut off since 1.100s)" */
struct text;
void run_put_conflict(const struct run_story_conflict *conflict, struct text *text);

#endif
