/* zk_recipes.h - verbs of clients for recipes (docs/reference/recipes.md); zk_recipes.c fills its
 * part of the table. */
#ifndef SIM_ZK_LANGUAGE_ZK_RECIPES_H
#define SIM_ZK_LANGUAGE_ZK_RECIPES_H

#include "sim/guest.h"

#define ZK_RECIPE_VERB(name) enum err name(struct guest_run *, const struct guest_call *)
ZK_RECIPE_VERB(zk_run_lock);
ZK_RECIPE_VERB(zk_run_elect);
ZK_RECIPE_VERB(zk_run_register);
ZK_RECIPE_VERB(zk_run_enter);
ZK_RECIPE_VERB(zk_run_release);
ZK_RECIPE_VERB(zk_run_members);
ZK_RECIPE_VERB(zk_run_set_barrier);
ZK_RECIPE_VERB(zk_run_remove_barrier);
ZK_RECIPE_VERB(zk_run_wait_barrier);
ZK_RECIPE_VERB(zk_run_enqueue);
ZK_RECIPE_VERB(zk_run_dequeue);
ZK_RECIPE_VERB(zk_run_count);
enum guest_truth zk_ask_claim(struct guest_run *, const struct guest_value *,
                              struct guest_answer *);

extern const struct guest_param zk_lock_params[6];
extern const struct guest_param zk_elect_params[4];
extern const struct guest_param zk_register_params[4];
extern const struct guest_param zk_enter_params[3];
extern const struct guest_param zk_claim_params[1];
extern const struct guest_param zk_members_of_params[3];
extern const struct guest_param zk_waiting_params[2];
extern const struct guest_param zk_enqueue_params[2];
extern const struct guest_param zk_count_params[2];
extern const struct guest_param zk_claim_is_params[2];

#define ZK_RECIPE(name, params, count, help, run) \
    {name, GUEST_ON_CLIENT, true, true, params, count, help, run}

#define ZK_VERBS_RECIPES                                                                           \
    ZK_RECIPE("lock", zk_lock_params, 6,                                                           \
              "acquire the lock {PATH}[ in shared mode{-r}][, waiting at most {wait}][, and "      \
              "release it after {hold}][, reentrantly for owner {owner}]",                         \
              zk_run_lock),                                                                        \
        ZK_RECIPE("elect", zk_elect_params, 4,                                                     \
                  "join the leader election at {PATH}[ as {NAME}][, waiting at most {wait}][, "    \
                  "and resign after {hold}]",                                                      \
                  zk_run_elect),                                                                   \
        ZK_RECIPE("register", zk_register_params, 4,                                               \
                  "register in the service registry {PATH} as {NAME}[ with the data {DATA}][, "    \
                  "waiting at most {wait} for the name to be free]",                               \
                  zk_run_register),                                                                \
        ZK_RECIPE(                                                                                 \
            "enter", zk_enter_params, 3,                                                           \
            "enter the double barrier {PATH} for {COUNT} participants[, waiting at most {wait}]",  \
            zk_run_enter),                                                                         \
        ZK_RECIPE("release", zk_claim_params, 1, "release {CLAIM}, or cancel the wait for it",     \
                  zk_run_release),                                                                 \
        ZK_RECIPE("members", zk_members_of_params, 3,                                              \
                  "list the members of {PATH}[ once the list differs from the last one that this " \
                  "client received{-w}][, waiting at most {wait}]",                                \
                  zk_run_members),                                                                 \
        ZK_RECIPE("setbarrier", zk_waiting_params, 1, "set the barrier {PATH}",                    \
                  zk_run_set_barrier),                                                             \
        ZK_RECIPE("removebarrier", zk_waiting_params, 1, "remove the barrier {PATH}",              \
                  zk_run_remove_barrier),                                                          \
        ZK_RECIPE("waitbarrier", zk_waiting_params, 2,                                             \
                  "wait until the barrier {PATH} is removed[, but at most {wait}]",                \
                  zk_run_wait_barrier),                                                            \
        ZK_RECIPE("enqueue", zk_enqueue_params, 2, "add {DATA} to the queue {PATH}",               \
                  zk_run_enqueue),                                                                 \
        ZK_RECIPE("dequeue", zk_waiting_params, 2,                                                 \
                  "take the first element of the queue {PATH}[, waiting at most {wait} for one]",  \
                  zk_run_dequeue),                                                                 \
        ZK_RECIPE("count", zk_count_params, 2, "add {by} to the counter {PATH}", zk_run_count)

#define ZK_RECIPE_CONDITION                                                             \
    {"claim", zk_claim_is_params, 2,                                                    \
     "the last state of {CLAIM} that was reported to its client is {HOW} (held, lost, " \
     "doubt: possibly lost, back: released)",                                           \
     zk_ask_claim}

#endif
