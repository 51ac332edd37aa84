/* zk_stored.h - conditions about files: does a disk have a text, or a file with a name? */
#ifndef SIM_ZK_LANGUAGE_ZK_STORED_H
#define SIM_ZK_LANGUAGE_ZK_STORED_H

#include "sim/guest.h"

extern const struct guest_param zk_stored_params[3];
enum guest_truth zk_ask_stored(struct guest_run *run, const struct guest_value *values,
                               struct guest_answer *answer);

extern const struct guest_param zk_has_file_params[3];
enum guest_truth zk_ask_has_file(struct guest_run *run, const struct guest_value *values,
                                 struct guest_answer *answer);

#define ZK_HAS_FILE_CONDITION                                                        \
    {"has-file", zk_has_file_params, 3, "the disk of {WHO} has a file named {NAME}", \
     zk_ask_has_file}

#define ZK_STORED_CONDITION                                                             \
    {"stored", zk_stored_params, 3, "{TEXT} appears in some file on the disk of {WHO}", \
     zk_ask_stored}

#endif
