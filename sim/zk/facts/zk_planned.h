/* zk_planned.h - the commands of operators: their scenario verbs, and the responses of servers. */
#ifndef SIM_ZK_FACTS_ZK_PLANNED_H
#define SIM_ZK_FACTS_ZK_PLANNED_H

#include "sim/zk/zk_guest.h"

#define PIECE_GAP_US 200u /* a server continues to serve between two pieces of a command */

/* The last parameters of each verb whose command is subject to access control. */
#define ZK_CALLER_PARAMS                                                          \
    {.name = "auth",                                                              \
     .kind = GUEST_WORD,                                                          \
     .flags = GUEST_KEYED,                                                        \
     .help = "the header Authorization, such as \"digest bob:secret\", or none"}, \
        {.name = "from",                                                          \
         .kind = GUEST_WORD,                                                      \
         .flags = GUEST_KEYED,                                                    \
         .help = "the HOST:PORT of the caller"},                                  \
        {.name = "caller",                                                        \
         .kind = GUEST_CHOICE,                                                    \
         .flags = GUEST_KEYED,                                                    \
         .words = "remote|indirect|token",                                        \
         .help = "the caller is on another host, on loopback, or has the token"}
#define ZK_CALLER_PARAM_COUNT 3u

/* ---- zk_planned.c ---- */
enum err zk_run_hand_over(struct guest_run *run, const struct guest_call *call);
extern const struct guest_param zk_caller_params[ZK_CALLER_PARAM_COUNT];
enum err zk_run_shutdown(struct guest_run *run, const struct guest_call *call);
extern const struct guest_param zk_query_params[2];
enum err zk_run_query(struct guest_run *run, const struct guest_call *call);
enum err zk_run_shed(struct guest_run *run, const struct guest_call *call);
extern const struct guest_param zk_shed_params[1 + ZK_CALLER_PARAM_COUNT];
enum guest_truth zk_ask_responded(struct guest_run *run, const struct guest_value *values,
                                  struct guest_answer *answer);
extern const struct guest_param zk_responded_params[2];
enum guest_truth zk_ask_replied(struct guest_run *run, const struct guest_value *values,
                                struct guest_answer *answer);
extern const struct guest_param zk_replied_params[2];

/* Record a command of the call's server, and send `request`. `caller` has the values of
 * ZK_CALLER_PARAMS, whose lines are appended, or is NULL. Returns NULL if nothing was sent. The
 * result is valid until the next command. */
struct zk_command *zk_planned_ask(struct guest_run *run, const struct guest_call *call,
                                  enum zk_command_kind kind, struct span request,
                                  const struct guest_value *caller);
/* The tag of its requests. Operations of clients count from 1 and never reach these. */
static inline uint64_t zk_planned_tag(const struct zk_run *zk, const struct zk_command *command)
{
    return UINT32_MAX - (uint64_t)(command - zk->commands);
}
/* A process has responded to a request, perhaps to a command. */
void zk_planned_on_answer(struct zk_run *zk, const struct sim_event *event);
void zk_planned_on_down(struct zk_run *zk, uint32_t process);
/* Was the client's server told to close this connection? */
bool zk_planned_disconnects(const struct zk_run *zk, const struct zk_client *client);

/* ---- zk_backups.c ---- */
enum err zk_run_backup(struct guest_run *run, const struct guest_call *call);
enum err zk_run_restore_backup(struct guest_run *run, const struct guest_call *call);
extern const struct guest_param zk_restore_backup_params[4 + ZK_CALLER_PARAM_COUNT];
enum err zk_run_copy_backup(struct guest_run *run, const struct guest_call *call);
extern const struct guest_param zk_copy_backup_params[1];
/* Keep the file that the response to a snapshot names. */
void zk_backups_download(struct zk_run *zk, const struct zk_command *command, struct span name);
/* The server awaits the next piece of a restore. */
void zk_backups_continue(struct zk_run *zk, const struct zk_command *command);
/* Find a file in a server's dataDir. Returns its index for sim_file_at, or SIM_NONE. */
uint32_t zk_backups_find_file(const struct zk_run *zk, uint32_t process, struct span name,
                              struct file_view *file);

#endif
