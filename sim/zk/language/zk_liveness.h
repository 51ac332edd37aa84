/* zk_liveness.h - which failures an ensemble must tolerate. See docs/reference/searches.md.
 *
 * `expendable s3`: ZAB guarantees to survive whatever happens to the disk of s3 now.
 * `available {s1, s2}`: these servers can serve without the others. If they cannot, the reason
 * states what is missing: a quorum, a transaction, a server's files, or nothing. */
#ifndef SIM_ZK_LANGUAGE_ZK_LIVENESS_H
#define SIM_ZK_LANGUAGE_ZK_LIVENESS_H

#include "sim/guest.h"

enum guest_truth zk_ask_expendable(struct guest_run *run, const struct guest_value *values,
                                   struct guest_answer *answer);
enum guest_truth zk_ask_voteless(struct guest_run *run, const struct guest_value *values,
                                 struct guest_answer *answer);
enum guest_truth zk_ask_synchronised(struct guest_run *run, const struct guest_value *values,
                                     struct guest_answer *answer);
enum guest_truth zk_ask_available(struct guest_run *run, const struct guest_value *values,
                                  struct guest_answer *answer);
enum err zk_run_forgive(struct guest_run *run, const struct guest_call *call);
enum err zk_run_initialize(struct guest_run *run, const struct guest_call *call);

extern const struct guest_param zk_expendable_params[4];
extern const struct guest_param zk_available_params[1];

#define ZK_LIVENESS_CONDITIONS                                                                     \
    {"expendable", zk_expendable_params, 4,                                                        \
     "the ensemble can survive the loss of the disks of {WHO}[, after {after}][, before "          \
     "{before}][, with {left} left on them]",                                                      \
     zk_ask_expendable},                                                                           \
        {"voteless", zk_available_params, 1,                                                       \
         "the election excludes {WHO} (looking, but not allowed to vote until synchronised by a "  \
         "leader)",                                                                                \
         zk_ask_voteless},                                                                         \
        {"synchronised", zk_available_params, 1,                                                   \
         "a leader has synchronised {WHO} since the disk was last empty", zk_ask_synchronised},    \
    {                                                                                              \
        "available", zk_available_params, 1, "a leader serves clients, with a quorum among {WHO}", \
            zk_ask_available                                                                       \
    }
#define ZK_VERB_FORGIVE                                                                   \
    {"forgive",                                                                           \
     GUEST_ON_NONE,                                                                       \
     false,                                                                               \
     false,                                                                               \
     zk_available_params,                                                                 \
     1,                                                                                   \
     "stop requiring {WHO} to keep acknowledged data, because the scenario corrupts the " \
     "files on purpose",                                                                  \
     zk_run_forgive}
#define ZK_VERB_INITIALIZE                                                     \
    {"initialize",                                                             \
     GUEST_ON_NONE,                                                            \
     false,                                                                    \
     false,                                                                    \
     zk_available_params,                                                      \
     1,                                                                        \
     "create the file that lets {WHO} vote without data after the next start", \
     zk_run_initialize}

#endif
