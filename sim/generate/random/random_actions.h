/* random_actions.h - the actions of an operator at random times, for both generators. Dense worlds
 * have episodes instead (dense_actions.c). */
#ifndef SIM_GENERATE_RANDOM_RANDOM_ACTIONS_H
#define SIM_GENERATE_RANDOM_RANDOM_ACTIONS_H

#include "sim/generate/random/draws.h"
#include "sim/programs/actions.h"

#define RANDOM_ACTION_VARIANTS 3u

/* The part of a world that the operator knows. */
struct random_operator {
    const struct programs *programs;
    struct draws *draws;
    struct bytes *out;
    const struct span *names;
    uint32_t servers;     /* from 1 to 64 */
    uint64_t recovery_ms; /* 0: the cluster has no such option */
};

/* The time that a command may take. */
uint64_t random_command_ms(const struct random_operator *op);

/* The servers that have this entry, as bits. */
uint64_t random_servers_with(const struct random_operator *op, enum part_kind kind);
/* One of the bits, of which there must be some. */
uint32_t random_server_of(const struct random_operator *op, uint64_t servers);
/* The programs must have a named action. */
const struct program_command *random_choose_action(const struct random_operator *op);
/* "do transfer n2", without the target if the command needs none. */
void random_put_do(const struct random_operator *op, const struct program_command *action,
                   struct span target);

/* These append lines that begin before `faults_end_ms`. `part` is the generator's row for
 * actions. */
void random_scatter_actions(const struct random_operator *op, uint32_t part,
                            uint64_t faults_end_ms);
void random_scatter_replacements(const struct random_operator *op, uint32_t part,
                                 uint64_t faults_end_ms);
void random_scatter_upgrades(const struct random_operator *op, uint32_t part,
                             uint64_t faults_end_ms);

#endif
