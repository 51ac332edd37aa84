/* layer.h - the layer of a run that has unmodified programs (docs/your-system/applications.md).
 *
 * It keeps what they print, and evaluates the conditions about that (output.h). It judges their
 * exits, starts them again, and finds servers that hang (exits.h). The runner calls it through
 * sim/runner/runner_hooks.h. This header has what guests, the model of Linux and reports need.
 *
 * A guest with this layer also declares the checks of sim/programs/programs.h, and its `trace`
 * function receives the printed lines as SIM_TRACE_OUTPUT. */
#ifndef SIM_PROGRAMS_LAYER_LAYER_H
#define SIM_PROGRAMS_LAYER_LAYER_H

#include "sim/layers/layers.h"
#include "sim/programs/programs.h"
#include "sim/runner/runner.h"

#define OUTPUT_HANG_CHECK "program-hang"
#define OUTPUT_HANG_HELP \
    "with watchdog=, each server listens and answers again within the recovery time"

/* Parts of the cause in a story. */
#define OUTPUT_LOST_SYNC "after losing the data of a failed fsync"
#define OUTPUT_REPEATS   "the log repeats "

/* Why an operation has never reached its server. */
#define OUTPUT_CLIENT_IS_BUSY "the client program is still busy with an earlier request"
/* Why an operation has no result. */
#define OUTPUT_CLIENT_CRASHED "the client crashed"

/* The role `holder` is left out unless `with_holder` is set. */
struct layer programs_layer(bool with_holder);

/* ---- the scenario; these need no layer ---- */

/* The commands of the scenario. */
const struct programs *guest_programs(const struct guest_run *run);
struct program_hosts *guest_hosts(const struct guest_run *run);
/* Have all hosts started, and passed their health checks? `why` may be NULL. */
bool guest_hosts_are_ready(const struct guest_run *run, struct text *why);
void guest_get_program_rules(const struct guest_run *run, struct program_rules *rules);
/* Is the condition about what programs print? The second is true for those that hold until a line
 * violates them, the third for those with placeholders, and the last for `finished`. */
bool run_reads_output(const struct scenario *scenario, const struct scn_condition *condition);
bool run_output_is_lasting(const struct scenario *scenario, const struct scn_condition *condition);
bool run_output_has_ids(const struct scenario *scenario, const struct scn_condition *condition);
bool run_output_is_finished(const struct scenario *scenario, const struct scn_condition *condition);

/* ---- output ---- */

struct run_printed {
    uint64_t at_us;
    uint32_t process;
    struct span raw, masked; /* with and without its secrets */
};
/* The next line that a program has printed; false after the last, or without the layer.
 * `*cursor` begins at 0. */
bool run_next_printed(const struct run *run, uint32_t *cursor, struct run_printed *line);
/* An application has done what it is there for, such as opening a session. */
void guest_program_works(struct guest_run *run, uint32_t process);
/* The role `holder`, and the condition `decided`. */
void output_resolve_holder(struct guest_run *run, uint32_t index, struct guest_set *set);
extern const struct guest_param output_decided_params[3];
enum guest_truth output_ask_decided(struct guest_run *run, const struct guest_value *values,
                                    struct guest_answer *answer);

/* The command of PROGRAM_ASK_TASK: see task.h. */
const struct program_task *guest_get_task(const struct guest_run *run, uint32_t number);

/* ---- stalled threads ---- */

void guest_get_stalls(const struct guest_run *run, uint32_t process, struct program_stalls *stalls);
/* Has a thread of the program been stalled at some moment since then? False without the layer. */
bool guest_was_stalled(const struct guest_run *run, uint32_t process, uint64_t since_us);
/* `words` name the thread and its call. */
void guest_thread_stalls(struct guest_run *run, uint32_t process, const char *words,
                         uint64_t time_us);

/* ---- the actions of an operator (docs/your-system/servers.md) ---- */

/* Like programs_fill, with the guest's placeholders. `target` may be SIM_NONE. */
typedef const struct program_setup *operator_fill(struct guest_run *run, uint32_t target,
                                                  const struct program_command *command,
                                                  const struct program_setup *setup);
/* Call this in `build`. The highest layer that does so counts. */
void guest_set_operator(struct guest_run *run, operator_fill *fill);
/* The command of a server that has been upgraded; otherwise NULL. */
const struct program_command *guest_next_command(const struct guest_run *run, uint32_t process);
/* Do some servers have their next version, and others not? False without the layer. */
bool guest_has_mixed_versions(const struct guest_run *run);
/* Has the server begun to join with an empty disk, at any time? */
bool guest_was_replaced(const struct guest_run *run, uint32_t process);

/* ---- exits and hangs (docs/understand/findings.md) ---- */

/* Is the host up, or does its first start come at this instant? */
bool guest_host_runs(const struct guest_run *run, uint32_t process);
/* Send SIGTERM to a program, or the stop signal of its container. Its exit is then no violation. */
void guest_terminate(struct guest_run *run, uint32_t process);
/* A process of the program crashes. `frame` is the top one in its own code, or empty. */
void guest_crashes_in(struct guest_run *run, uint32_t process, const char *frame);
/* A call of the program has met an injected disk error. */
void guest_disk_has_failed(struct guest_run *run, uint32_t process);
/* The program opens or reads the file with this number (struct sim_file_status). */
void guest_file_is_read(struct guest_run *run, uint32_t process, uint64_t file);

/* Call this in `build`, if the guest declares OUTPUT_HANG_CHECK. */
void guest_watch_servers(struct guest_run *run, uint64_t recovery_us);
/* Must the server work after the faults? It need not if it is Byzantine, has corrupt files, or
 * may have left. */
bool guest_must_recover(const struct guest_run *run, uint32_t process);
/* When one program has last sent something to another, if exactly one is a client; else 0. */
uint64_t guest_sent_us(const struct guest_run *run, uint32_t from, uint32_t to);
/* The program waits for connections to this port, or with 0 to one that Linux has chosen. */
void guest_awaits_connections(struct guest_run *run, uint32_t process, uint16_t port);
/* Will `verify` judge this server by its answers? Its ports then do not matter. */
void guest_set_asked(struct guest_run *run, uint32_t process, bool asked);
/* A node that gives no answer when asked may hang behind its open port, so that port is no test. */
void guest_set_mute(struct guest_run *run, uint32_t process, bool mute);
/* The server has answered before the faults, and again after them. For the second function, every
 * server has answered every request. */
void guest_count_answer(struct guest_run *run, uint32_t process);
void guest_count_all_answers(struct guest_run *run);
/* The condition `recovered`. */
enum guest_truth guest_ask_recovered(struct guest_run *run, const struct guest_value *values,
                                     struct guest_answer *answer);

/* Like guest_fail, with the process that is at fault. Findings with the same check and `cause`,
 * apart from its numbers, form one group. */
void guest_fail_by(struct guest_run *run, const char *check, uint32_t process, const char *cause,
                   struct span why);
/* What the clients have seen of an outage. */
struct guest_outage {
    char cause[RUN_STORY_CAUSE_BYTES / 2]; /* for the title: clients get "no such table" */
    char errors[RUN_STORY_TEXT_BYTES];     /* the commonest result from each server */
    struct guest_set servers;              /* those whose commonest result is that of `cause` */
    uint64_t served_us;                    /* when such a request has last succeeded */
    bool refuses;                          /* `cause` is an unusual error, for any key */
    uint64_t written_us;                   /* when the last successful write began */
};
/* Call this before `responsive` or OUTPUT_HANG_CHECK fails. */
void guest_explain_outage(struct guest_run *run, const struct guest_outage *outage);
/* Turn an error message into the `cause` of a story. */
void run_put_cause(const char *words, char cause[RUN_STORY_CAUSE_BYTES]);

#endif
