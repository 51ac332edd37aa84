/* builtin.h - what the runner offers to the simulator's own guests, beyond sim/guest.h. */
#ifndef SIM_RUNNER_BUILTIN_H
#define SIM_RUNNER_BUILTIN_H

#include "sim/guest.h"

/* ---- checks ---- */
/* Like guest_fail, for a violation that happened at `process` at an earlier time. */
void guest_fail_at(struct guest_run *run, const char *check, uint32_t process, uint64_t at_us,
                   struct span why);
/* The check, an index into the guest's `checks`, can be neither confirmed nor refuted. Unless
 * something else fails, the run is undecided. Call it from `finish`. */
void guest_check_is_undecided(struct guest_run *run, uint32_t check, struct span why);
/* Like guest_op_begin, but as if an `every` line had run the verb, so that bounds on the workload
 * measure the operation. */
struct guest_op *guest_op_begin_verb(struct guest_run *run, uint32_t process, uint32_t verb,
                                     struct span words);

/* `check` is an index into the guest's `checks`. A line that expects this check then counts as
 * skipped instead of held. `why` continues "the check NAME was off: ", and must outlive the run. */
void guest_check_is_off(struct guest_run *run, uint32_t check, const char *why);

/* The same for a check that is on, but had no input. Summaries do not list it. */
void guest_check_is_idle(struct guest_run *run, uint32_t check, const char *why);

/* The check counts its opportunities with guest_check_meets. Otherwise a whole run is one. */
void guest_check_counts(struct guest_run *run, uint32_t check);
/* The check has met something that it could judge, such as a request, and has judged or excused
 * it. */
void guest_check_meets(struct guest_run *run, uint32_t check, bool judged);

/* Unlike guest_warn, a range of seeds reports this only if the line had no effect with any seed.
 * `code` must outlive the run. */
void guest_no_effect(struct guest_run *run, const char *code, const char *why);

/* Does the `workload` line end with `optional`? Call it from `finish`. */
bool guest_workload_is_optional(const struct guest_run *run);

/* An option with PARAM_MATCHED, an index into the guest's `options`, has had its effect. */
void guest_option_matches(struct guest_run *run, uint32_t option);
/* The running verb has an effect only when this process starts the next time. */
void guest_await_start(struct guest_run *run, uint32_t process);
/* Does a `within TIME of progress` line wait? Only then does guest_progress have an effect. */
bool guest_awaits_progress(const struct guest_run *run);
/* Work that has been outstanding since `since_us` advances until `until_us`, which is now or later.
 * It renews the deadlines of the lines that began to wait at `since_us` or later. */
void guest_progress(struct guest_run *run, uint64_t since_us, uint64_t until_us);
/* The time from which the times of lines count: see `warmup`. */
uint64_t guest_origin_us(const struct guest_run *run);
/* When a timed line has last injected or repaired a fault; 0 before the first. */
uint64_t guest_acted_us(const struct guest_run *run);
/* When any fault has last begun or ended; 0 before the first. */
uint64_t guest_disturbed_us(const struct guest_run *run);
/* Like guest_calm_us, for all but the `failed` servers. It is 0 if their wall clocks were set
 * apart. */
uint64_t guest_calm_without_us(struct guest_run *run, const struct guest_set *failed);
/* Is a `hold ... lasting` in effect? See SCN_NOTICE_MINUTES. */
bool guest_has_lasting_hold(const struct guest_run *run);
/* The service has served each kind of operation while as many servers had failed as it survives. */
void guest_count_survival(struct guest_run *run);
/* Instead, it has served other operations then, but none with this verb. */
void guest_miss_survival(struct guest_run *run, const char *verb);
/* A write that was to have a large value has been acknowledged. */
void guest_count_padding(struct guest_run *run, bool padded);
/* The transactions of the run hold. The numbers are those of struct isolation_result. */
void guest_count_isolation(struct guest_run *run, uint32_t conflicts, uint32_t anomalies);

/* ---- what explains a violation (story.h) ---- */
/* The state of a server at one moment. A time of 0 stands for never. */
struct guest_standing {
    uint64_t restarted_us, resumed_us, frozen_us, state_us;
    uint64_t linked_us; /* since when its links to other servers have been as `cut_count` says */
    uint8_t state, former_state;
    uint8_t cut_count, cut_peer; /* the servers that it has no link with, and one of them */
    bool down, paused;
};
struct guest_standing guest_get_standing(const struct guest_run *run, uint32_t server);
/* "leading, cut off since 3.100s" */
void guest_put_standing(const struct guest_run *run, const struct guest_standing *standing,
                        struct text *text);

/* Call this when the check fails. `kind` tells the violation from others of that check, and
 * `server` is the one to blame, or SIM_NONE. */
void guest_explain(struct guest_run *run, const char *check, const char *kind, uint32_t server);
/* Add to that explanation, and to the timeline. `tag` is that of the operation, or 0. */
struct run_story_conflict;
void guest_add_conflict(struct guest_run *run, uint64_t tag,
                        const struct run_story_conflict *conflict);
/* Of the operations that were added, from 0, the first must come before the second. */
void guest_link_conflicts(struct guest_run *run, uint32_t from, uint32_t to, const char *label);

/* ---- Byzantine nodes ---- */
/* Call this whenever `process` departs from the protocol: one of its messages is altered, withheld
 * or replayed, it forgets its state, or its second copy sends a message. It is Byzantine from then
 * on. A run without any such call has tested no Byzantine behaviour. */
void guest_misbehaved(struct guest_run *run, uint32_t process);
/* True for a Byzantine server of a guest with a claim: the checks must not see its events. */
bool guest_hides(const struct guest_run *run, uint32_t process);
/* Must the check hold with any number of Byzantine nodes? */
bool guest_is_sturdy(const struct guest *guest, const char *check);

/* ---- what the faults affect, so that a check excuses only those on the path that it judges
 * ---- */
#define GUEST_UNWELL UINT64_MAX

/* Has an operator begun to remove the server, and not yet added it again? */
bool guest_is_away(const struct guest_run *run, uint32_t process);
bool guest_is_paused(const struct guest_run *run, uint32_t process);
/* True while a fault makes the disk return errors, or ignore fsync. That delays nothing. */
bool guest_disk_fails(const struct guest_run *run, uint32_t process);
bool guest_disk_is_slow(const struct guest_run *run, uint32_t process);
/* These two return the time at which the last fault ended, 0 if there was none, or GUEST_UNWELL
 * while one lasts. A process is well if it runs, its clock advances and its disk does not stall. */
uint64_t guest_process_well_us(const struct guest_run *run, uint32_t process);
/* The same, but slow fsyncs are no fault. */
uint64_t guest_process_runs_us(const struct guest_run *run, uint32_t process);
/* Both directions. A fault lasts until the data that it has delayed has arrived. A link with a rate
 * of loss or delay is well between the segments that it hits. */
uint64_t guest_link_well_us(const struct guest_run *run, uint32_t one, uint32_t other);
/* The process `from`, which may be deaf, and its link to `to` in that direction. */
uint64_t guest_sending_well_us(const struct guest_run *run, uint32_t from, uint32_t to);

/* ---- the scenario ---- */

bool guest_has_watchdog(const struct guest_run *run);
/* The value of features= in the `cluster` line, for a program; empty without that option. */
struct span guest_take_features(struct guest_run *guest_run);
/* Would this printed line fire a trigger? */
bool guest_awaits_line(const struct guest_run *run, struct span line);
/* The same for a write to this file through a mapping. */
bool guest_awaits_store(const struct guest_run *run, struct span file);
/* While the warm-up is held, an acknowledged operation does not end it. Its release does. */
void guest_hold_warmup(struct guest_run *run, bool held);
/* Does the line contain the text? A leading ^ stands for the start of the line. `rest` is set to
 * what follows the text. */
bool run_line_contains(struct span line, struct span text, struct span *rest);
/* Remove the escape codes of terminals, such as colours, in place. Returns the new length. */
size_t run_strip_escapes(uint8_t *line, size_t len);
/* Append the line with its control characters escaped, and with "..." if it does not fit. */
void run_put_printable(struct span line, struct text *text);
/* "3.100s" */
void run_put_seconds(uint64_t time_us, struct text *text);
/* Does the text have this name, and not only as a part of a longer one? */
bool run_text_names(const char *words, const char *name);
/* `put` appends the data of the servers as JSON for --keep and --check; it returns false if it
 * cannot. */
void guest_set_dump(struct guest_run *run, bool (*put)(struct guest_run *run, struct bytes *out));
/* Call this in `build`. `add` adds the twin of a program with sim_add_program_twin, and returns its
 * number, or SIM_NONE when out of memory. */
void guest_set_twins(struct guest_run *run,
                     uint32_t (*add)(struct guest_run *run, const char *name, uint32_t original));
/* Call this in `build` for a program that creates its keys in a first step, and again when that is
 * done. Its twin and `forget` then use the files of that moment. */
void guest_set_initialising(struct guest_run *run, uint32_t process, bool initialising);
/* End the world without a verdict, because the line that is running cannot work. */
void guest_refuse(struct guest_run *run, uint32_t process, const char *word, const char *why);
/* After the verdicts of a run without a violation, pause the clients and let the world continue
 * until `step` returns false. Scenario lines do not see that time. */
void guest_set_epilogue(struct guest_run *run, bool (*step)(struct guest_run *run));

#endif
