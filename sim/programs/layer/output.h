/* output.h - the log of what unmodified programs print, and the conditions that read it. */
#ifndef SIM_PROGRAMS_LAYER_OUTPUT_H
#define SIM_PROGRAMS_LAYER_OUTPUT_H

#include "base/map.h"
#include "sim/programs/layer/layer.h"
#include "sim/runner/run.h"
#include "sim/scenario/param_limits.h"

/* A line, or a change in the life of a program. */
struct output_entry {
    enum sim_at at; /* SIM_AT_TRACE for a line */
    uint32_t process;
    uint64_t at_us;
    struct span raw;  /* for the checks */
    struct span text; /* for reports: its secrets are masked */
    bool message;     /* the line is a request or a reply, not a part of the program's log */
    uint32_t task;    /* the one that has printed it, or 0 */
};

struct output_number {
    int64_t whole, fraction; /* both have its sign */
    struct span text;
};

/* What one condition has concluded from the entries before `cursor`. */
struct output_reader {
    struct output_reader *next;
    void (*take)(struct run *run, struct output_reader *reader, const struct output_entry *entry);
    struct span begin, end;
    int64_t option;          /* the grace time or -1; whether an increase is strict; a start time */
    struct guest_set others; /* the programs whose lines do not count */
    uint32_t cursor;
    uint32_t compared; /* the numbers that `increasing` has read, or the repeated keys of `agree` */
    struct span partly;     /* a line of which `increasing` has read only a part of the number */
    bool seen;              /* a line has contained `begin` */
    bool lasted;            /* time has passed while a program held the lock of `exclusive` */
    char why[200];          /* of the first violation; empty if there is none */
    struct run_cited cited; /* by the violation, or by the last answer */
    struct output_number highest;
    uint32_t highest_by, highest_line;
    struct map ids;                    /* of struct output_id, by the hash of the id or key */
    struct output_id *oldest, *newest; /* the list of begun ids, from the first unfinished one on */
    uint32_t unfinished;
    struct {
        bool matched;  /* it has printed `begin`; for `exclusive`, and no `end` since */
        uint32_t line; /* the number of that entry, from 1 */
        uint64_t matched_us, counts_us;
    } processes[];
};

/* What the programs have printed. */
struct run_output {
    struct output_entry *entries;
    uint32_t count, room;
    struct output_reader *readers;
    const struct output_reader *asked; /* by the last condition */
    struct span *shown;                /* by process: its last line */
    uint64_t printed_us;               /* of the line that has made the last `printed` true */
    struct guest_set signalled;
    struct assertions *assertions; /* NULL until a program writes one */
    bool is_set_up;                /* a program has reported that the set-up is complete */
    struct guest_set set_up_by;    /* those that have */
    struct span decision;          /* the pattern of `agree`; empty without one */
    /* Of the `sometimes` assertions that clients have evaluated. */
    bool sometimes_held, sometimes_failed;
    uint32_t count_before_faults; /* the entries before the first fault; 0 until then */
    struct map routine;           /* the shapes of their lines; see routine.c */
    /* Of the violated check, for the story: */
    struct guest_outage outage;
    struct run_cited cited;
    char cause[RUN_STORY_CAUSE_BYTES], details[RUN_STORY_TEXT_BYTES];
    bool has_culprit; /* the process of the finding comes from guest_fail_by */
    /* What may have made a program exit or hang; NULL if nothing has. */
    const struct sim_unsupported *suspect;
    uint32_t suspect_process;
};

struct run_output *output_of(const struct run *run);

/* A program has printed a line, ended, paused or resumed. */
void run_output_add(struct run *run, const struct sim_event *event);
void run_take_assertion(struct run *run, uint32_t process, struct span line);
/* NULL when out of memory. */
struct assertions *run_assertions(struct run *run);
/* The lines on which the result of this condition, which has just been evaluated, rests. */
struct run_cited run_output_cited(const struct run *run, const struct scn_condition *condition);
/* Count the restarts of applications, and those after which their output was judged again. */
void run_output_count_restarts(struct run *run);
/* Were lines compared before the first fault, but none after it? */
bool run_output_is_silent_after_fault(const struct run *run);
/* See struct run_hooks. */
const char *run_output_lacks(struct run *run, const struct scn_line *line, const char *usual);
/* A line about the output does not hold if no program has printed its text. */
void run_output_skip_unseen(struct run *run, struct run_verdict *verdict);

/* The words, for layer.c. */
extern const struct guest_param output_printed_params[3], output_exclusive_params[4],
    output_increasing_params[3], output_finished_params[3], output_pattern_params[2],
    output_input_params[1], output_signal_params[2];
enum guest_truth output_ask_printed(struct guest_run *run, const struct guest_value *values,
                                    struct guest_answer *answer);
enum guest_truth output_ask_exclusive(struct guest_run *run, const struct guest_value *values,
                                      struct guest_answer *answer);
enum guest_truth output_ask_increasing(struct guest_run *run, const struct guest_value *values,
                                       struct guest_answer *answer);
enum guest_truth output_ask_finished(struct guest_run *run, const struct guest_value *values,
                                     struct guest_answer *answer);
enum guest_truth output_ask_once(struct guest_run *run, const struct guest_value *values,
                                 struct guest_answer *answer);
enum guest_truth output_ask_agree(struct guest_run *run, const struct guest_value *values,
                                  struct guest_answer *answer);
enum guest_truth output_ask_advanced(struct guest_run *run, const struct guest_value *values,
                                     struct guest_answer *answer);

enum err output_run_input(struct guest_run *run, const struct guest_call *call);
enum err output_run_signal(struct guest_run *run, const struct guest_call *call);

#define OUTPUT_BY_PARAM                       \
    {.name = "by",                            \
     .kind = GUEST_ROLE,                      \
     .flags = GUEST_KEYED | PARAM_WITH_TWINS, \
     .help = "only these programs count"}

/* The reader with the same arguments as `like`, up to date; NULL when out of memory. `by` is the
 * condition's option by=, or NULL. */
struct output_reader *output_reader_find(struct run *run, const struct output_reader *like,
                                         const struct guest_value *by);
enum guest_truth output_reader_truth(const struct output_reader *reader,
                                     struct guest_answer *answer);
/* The decimal or hexadecimal number at the start of `rest`, after blanks, = and :. */
bool output_read_number(struct span rest, struct output_number *number);
int output_compare_numbers(const struct output_number *one, const struct output_number *other);

/* ---- routine.c ---- */
/* Is it a line of a program's log, and not empty? */
bool output_is_logged(const struct output_entry *entry);
/* The hash of symptom_put_shape. */
uint64_t output_shape_of(struct span line);
/* Has a healthy program printed such a line before the first fault? */
bool output_is_routine(const struct run *run, struct span line);
struct output_repeat {
    uint32_t number, count; /* the last such entry, from 1; 0 if there is none */
    struct guest_set printers;
};
/* The gravest line that `server`, or with SIM_NONE any server, has kept printing throughout the
 * last recovery time. The service has last worked at `served_us`. */
struct output_repeat output_find_repeat(const struct run *run, uint32_t server, uint64_t served_us);

/* ---- error.c ---- */
struct output_error {
    struct run_cited cited;
    char words[RUN_STORY_TEXT_BYTES]; /* empty if the program has given no reason */
};
/* The lines of a program's task, or with task 0 its own. */
struct output_source {
    uint32_t process, task;
};
/* Why does a process of the source end now? `symptom` is that of its crash, or empty. */
void output_find_error(const struct run *run, struct output_source source, struct span symptom,
                       bool crashed, struct output_error *error);
/* The number of the entry with the last error of a program that hangs; 0 if it has none. */
uint32_t output_last_error(const struct run *run, uint32_t process);
/* The refusal that the error in that entry names; NULL if it names none. */
const struct sim_unsupported *output_find_named(const struct run *run, uint32_t number,
                                                const struct sim_refusals *refusals);

/* ---- quote.c ---- */
/* Set the lines of the story: the cited ones with their neighbours, or else the last ones of `who`.
 * If `id` is not empty, they end soon after its last mention. */
void output_quote(const struct run *run, struct run_cited cited, const struct guest_set *who,
                  struct span id, struct run_story *story);
void output_quote_repeat(const struct run *run, const struct output_repeat *repeat,
                         struct run_story *story);
/* Set the first error of the story, which must have its faults. */
void output_quote_first_error(const struct run *run, uint32_t process, struct run_story *story);

/* ---- ids.c ---- */
/* Does the line match a pattern of `finished`, `once`, `agree` or `advanced`? */
bool output_matches(struct span line, struct span pattern);
struct output_match {
    struct span key, value; /* `key` is for {id}, too */
};
bool output_match(struct span line, struct span pattern, struct output_match *match);

#endif
