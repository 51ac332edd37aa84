/* zk_settings.h - settings in which the servers of a run may differ. */
#ifndef SIM_ZK_LANGUAGE_ZK_SETTINGS_H
#define SIM_ZK_LANGUAGE_ZK_SETTINGS_H

#include "base/text.h"
#include "sim/guest.h"

/* Add `lines` to the configuration with which the servers `who` start from now on.
 * Errors: ERR_RANGE for a client; ERR_MEMORY. */
enum err zk_settings_append(struct guest_run *run, const struct guest_set *who,
                            const struct text *lines);

enum err zk_run_limit_tree(struct guest_run *run, const struct guest_call *call);
extern const struct guest_param zk_limit_tree_params[2];

#endif
