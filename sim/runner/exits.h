/* exits.h - what guests and the model of Linux tell the runner, or ask it, about the health of
 * unmodified programs (docs/simulate/exits.md). */
#ifndef SIM_RUNNER_EXITS_H
#define SIM_RUNNER_EXITS_H

#include "sim/guest.h"

#define OUTPUT_HANG_CHECK "program-hang"
#define OUTPUT_HANG_HELP \
    "with watchdog=, each server listens and answers again within the recovery time"

/* Why an operation has never reached its server. */
#define OUTPUT_CLIENT_IS_BUSY "the client program is still busy with an earlier request"

/* A call of the program has met an injected disk error. */
void guest_disk_has_failed(struct guest_run *run, uint32_t process);
/* The program opens or reads the file with this number (struct sim_file_status). */
void guest_file_is_read(struct guest_run *run, uint32_t process, uint64_t file);

/* Call this in `build`, if the guest declares OUTPUT_HANG_CHECK. */
void guest_watch_servers(struct guest_run *run, uint64_t recovery_us);
bool guest_has_watchdog(const struct guest_run *run);
/* Must the server work after the faults? It need not if it is Byzantine, or has corrupt files. */
bool guest_must_recover(const struct guest_run *run, uint32_t process);
/* When one program has last sent something to another, if exactly one is a client; else 0. */
uint64_t guest_sent_us(const struct guest_run *run, uint32_t from, uint32_t to);
/* While the warm-up is held, an acknowledged operation does not end it. Its release does. */
void guest_hold_warmup(struct guest_run *run, bool held);
/* Every server has answered a request before the faults, and again after them. */
void guest_count_answers(struct guest_run *run);
/* The condition `recovered`. */
enum guest_truth guest_ask_recovered(struct guest_run *run, const struct guest_value *values,
                                     struct guest_answer *answer);

/* Like guest_fail, with the process that is at fault. Findings with the same check and `cause`,
 * apart from its numbers, form one group. */
void guest_fail_by(struct guest_run *run, const char *check, uint32_t process, const char *cause,
                   struct span why);

#endif
