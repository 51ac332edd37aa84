/* shrink_in.h - internal declarations for the files of the shrinker. */
#ifndef SIM_FINDING_SHRINK_SHRINK_IN_H
#define SIM_FINDING_SHRINK_SHRINK_IN_H

#include "base/mem.h"
#include "sim/finding/shrink/line_outcomes.h"
#include "sim/finding/shrink/shrink.h"
#include "sim/finding/signature.h"
#include "sim/support/bump.h"
#include "sim/world/file_system.h"

/* A file as lines, without line terminators. */
struct shrink_text {
    struct span *lines;
    uint32_t count;
};

/* The length of a file, and of its run as `sim run` executes it. */
struct shrink_size {
    uint32_t lines;
    uint64_t sim_us, events;
};

/* What the run of a candidate has shown. */
struct shrink_trial {
    struct finding_signature signature;
    struct shrink_report report;
    struct shrink_size size;
    uint64_t until_us;
    struct line_outcomes outcomes; /* only with programs */
};

/* A text that has failed, and to which the shrinker can return. */
struct shrink_stage {
    const struct shrink_stage *earlier;
    struct shrink_text text;
    uint32_t rotation;
    char places[sizeof((struct shrink_report){0}.places)];
};

struct shrink {
    struct traits traits; /* of the given scenario */
    const struct shrink_options *options;
    struct shrink_report *report;
    const char *file;
    struct bump bump; /* lines and arrays of lines, until the end */
    struct mem_heap heap;
    struct bytes bytes; /* the candidate being run */
    struct shrink_text text;
    struct scenario *parsed;  /* `text`; NULL until shrink_line needs it */
    struct shrink_text spare; /* buffer for a candidate, with SCN_LINES_MAX lines */
    struct finding_signature signature;
    uint64_t seed;
    uint64_t until_us;    /* when `text` failed */
    const char *guest;    /* its name */
    bool names_guest;     /* each candidate must too */
    uint32_t warnings;    /* lines of the given file that do nothing; no candidate may have more */
    bool spins;           /* the original already restarts a process at once, again and again */
    uint32_t misuses;     /* the same for actions about which the guest warns during the run */
    uint32_t comparisons; /* of printed lines, in the given file */
    /* Removing a fault often adds events, and writing faults out adds lines. `text` may therefore
     * exceed the original in these two for a while. `fitting` is the last text that did not. */
    struct shrink_size original;
    struct shrink_text fitting;
    bool fits;     /* `text` does not exceed the original */
    bool must_fit; /* nor may any candidate */
    bool control;  /* candidates must not fail without their faults */
    bool planted;  /* candidates must pass without their planted bugs */
    bool endless;  /* candidates must still fail with much longer deadlines */
    bool frozen;   /* candidates must have the same run */
    /* It failed because something had not happened at the end. A candidate that ends soon after a
     * fault would do so too, so it must be as long without faults, up to a limit. */
    bool at_end;
    uint64_t calm_us;
    uint64_t grace_us; /* the current candidates may fail so much later than others may */
    bool by_checker;
    /* By so many places the nodes have moved from the original to `text`, and from there to a
     * candidate of shrink_steps. */
    uint32_t rotation, spare_rotation;
    struct line_outcomes *outcomes;   /* of `text`, only with programs */
    const struct shrink_stage *stage; /* the same */
    bool measures;                    /* see struct shrink_state */
    bool stop;
    bool memory_failed;
};

/* Without its repairs, any program would miss a deadline. */
static inline bool shrink_needs_repairs(const struct shrink *shrink)
{
    return shrink->control || shrink->at_end;
}

static inline bool shrink_breaks(const struct scn_action *action)
{
    return action->fault != NULL && scn_breaks(action->fault->fault);
}

static inline bool shrink_repairs(const struct scn_action *action)
{
    return action->fault != NULL && scn_repairs(action->fault->fault);
}

/* Such a line stays, since a fix need not work on other file systems. */
static inline bool shrink_names_file_system(const struct scn_line *line)
{
    return line->kind == SCN_DISK && line->args[SCN_DISK_RULES].number >= SIM_FS_EXT4;
}

static inline bool shrink_is_timed(const struct scn_line *line)
{
    return line->kind == SCN_ACTION || scn_is_timed(line);
}

/* shrink_control.c. `scenario` is the parsed text. The spans are valid until the next candidate. */
void shrink_controls_choose(struct shrink *shrink, const struct scenario *scenario, bool by_check);
/* For an original in which faulty servers have made something miss its deadline. */
void shrink_control_stall(struct shrink *shrink, const struct scenario *scenario);
bool shrink_controls_pass(struct shrink *shrink, const struct scenario *scenario,
                          const struct shrink_text *text);
struct span shrink_faultless(struct shrink *shrink, const struct scenario *scenario,
                             const struct shrink_text *text);
/* True if the run failed because something did not happen. */
bool shrink_is_missed(const struct run_report *report);

/* NULL if it has errors. The caller drops it. */
struct scenario *shrink_parse(struct shrink *shrink, struct span bytes);
/* Set shrink->spare to these lines. */
void shrink_set_spare(struct shrink *shrink, struct span bytes);
/* Run a text that is no candidate. One that cannot be parsed passes. */
struct finding_signature shrink_result_of(struct shrink *shrink, struct span text);
/* A finished run of the text, for its log of Byzantine messages. */
struct shrink_replay {
    struct scenario *scenario;
    struct run *run;
};
/* Returns false if the shrinker must stop. Call shrink_replay_drop in any case. */
bool shrink_replay(struct shrink *shrink, struct shrink_replay *replay);
void shrink_replay_drop(struct shrink_replay *replay);
/* Run the candidate `text`. If it fails in the same way, make it the current text and return
 * true. */
bool shrink_try(struct shrink *shrink, const struct shrink_text *text);
/* The same, even after the end of the budget. */
bool shrink_try_anyway(struct shrink *shrink, const struct shrink_text *text);
/* The lines as one text, which is valid until the next candidate. */
struct span shrink_join(struct shrink *shrink, const struct shrink_text *text);
/* The two halves of shrink_try. The first changes nothing that later candidates depend on. */
bool shrink_judge(struct shrink *shrink, const struct shrink_text *text, bool exact,
                  struct shrink_trial *trial);
void shrink_adopt(struct shrink *shrink, const struct shrink_text *text,
                  const struct shrink_trial *trial);
/* Count one more run; false if the shrinker must stop. */
bool shrink_may_run(struct shrink *shrink);
/* Like shrink_try, for a candidate from which only lines without effect were removed: its run must
 * be identical. */
bool shrink_try_idle(struct shrink *shrink, const struct shrink_text *text);
/* shrink_batch.c. The first function is like shrink_options.first. The second one adopts the first
 * of the candidates that fails, and returns its index, or else `count`. */
typedef void shrink_writer(void *context, uint32_t task); /* sets shrink->spare */
uint32_t shrink_first(const struct shrink *shrink, const struct shrink_tasks *tasks, void *slot);
uint32_t shrink_try_first(struct shrink *shrink, uint32_t count, shrink_writer *write,
                          void *context);
/* The one seed that a file names; 0: none. */
uint64_t shrink_seed_of(const struct scenario *scenario);
/* Set shrink->spare to the text with `line` in place of line `at`. */
void shrink_replace_line(struct shrink *shrink, uint32_t at, struct span line);
/* Line `at` with another value for its option `key`, if it has that option. */
struct span shrink_with_option(struct shrink *shrink, uint32_t at, const char *key,
                               const char *value);
/* Set shrink->spare to the text with `count` lines in place of line `at`. False without room. */
bool shrink_replace_by_lines(struct shrink *shrink, uint32_t at, const struct span *lines,
                             uint32_t count);
/* Try the text with `line` in place of line `at`. */
bool shrink_try_line(struct shrink *shrink, uint32_t at, struct span line);

/* Line `at` of the text, as the parser reads it. Valid until the text changes. */
const struct scn_line *shrink_line(struct shrink *shrink, uint32_t at);
bool shrink_is_indented(struct span line);
/* True if line `at` belongs to a block (a line with its indented actions) that has a guard word.
 * Without its guard, a fault may violate a check even if the protocol has no bug. */
bool shrink_is_guarded(struct shrink *shrink, uint32_t at);
/* The number of lines of the sequence that begins at `at`. */
uint32_t shrink_sequence_length(struct shrink *shrink, uint32_t at);
/* True for an `at` line with a plain `heal`, which begins the ending of a random world. */
bool shrink_heals_all(const struct scn_line *line);
/* The first word, without leading blanks. */
struct span shrink_word(struct span line);

/* Try the text without each half, quarter and eighth of its lines. */
void shrink_large_parts(struct shrink *shrink);
/* Passes: true when they made the text smaller. */
bool shrink_lines(struct shrink *shrink);
bool shrink_words(struct shrink *shrink);
bool shrink_numbers(struct shrink *shrink);
bool shrink_gaps(struct shrink *shrink);
/* shrink_rounds.c: fewer twins, and fewer and earlier partitions by round. */
bool shrink_rounds(struct shrink *shrink);
/* shrink_messages.c: restrict each `byz` line to the messages that the failure needs. This undoes
 * work of shrink_words, so it comes last. */
void shrink_messages(struct shrink *shrink);
/* shrink_slow.c: the only pass for worlds with programs. */
void shrink_slow(struct shrink *shrink);
void shrink_features(struct shrink *shrink);
void shrink_tests(struct shrink *shrink);
void shrink_stalls(struct shrink *shrink);
bool shrink_restart(struct shrink *shrink);
bool shrink_isolated_holder(struct shrink *shrink);
bool shrink_lost_write(struct shrink *shrink);
void shrink_length(struct shrink *shrink);
/* Shrink the sequence that begins at `from`. Returns false if it cannot be rewritten. */
bool shrink_steps(struct shrink *shrink, uint32_t from);
/* Set report->places. */
void shrink_describe_places(struct shrink *shrink);
/* Replace each trigger without an action by the time that it took. */
void shrink_triggers(struct shrink *shrink);
/* Replace the triggers of each sequence that counts events by the times that they took. */
void shrink_counted_triggers(struct shrink *shrink);
/* Return to an earlier text. */
void shrink_restore(struct shrink *shrink, const struct shrink_stage *stage);
/* shrink_nearby.c. Set shrink->spare to a nearby world of `text`. */
void shrink_write_nearby(struct shrink *shrink, const struct shrink_text *text, uint64_t number);
/* Choose a text that fails in many nearby worlds, and measure that share. */
void shrink_choose_robust(struct shrink *shrink);
/* Remove the faults that many systems exclude, or else show that they are needed. */
void shrink_unusual(struct shrink *shrink);
/* Remove the faults that have had no effect, even after the end of the budget. */
void shrink_idle_faults(struct shrink *shrink);
/* "run 500ms": a round time after `until_us`. */
struct span shrink_run_line(struct shrink *shrink, uint64_t until_us);
/* Replace lines that only prolong the run with a single `run` line. */
void shrink_end(struct shrink *shrink);
/* Sort lines that begin at a given time by that time, where this changes nothing. */
void shrink_order(struct shrink *shrink);

#endif
