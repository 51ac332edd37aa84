/* runner_link.h - the links of a run, with and without their faults.
 *
 * Each fault changes single fields of one direction. When it ends or is healed, the field returns
 * to its base value, from before the first fault. Cuts and holds are counted: if two overlap, the
 * link works again when both are over. `heal` ends a fault for good, so its scheduled end does not
 * affect later faults. */
#ifndef SIM_RUNNER_FAULTS_RUNNER_LINK_H
#define SIM_RUNNER_FAULTS_RUNNER_LINK_H

#include "sim/runner/run.h"

/* Save the original links, once; false: no memory. */
bool run_link_remember(struct run *run);
/* The base values; NULL until they are saved. */
struct sim_link *run_base_link(const struct run *run, uint32_t from, uint32_t to);
/* A fault begins or ends in this direction now; when that last happened, or 0. */
void run_touch_link(struct run *run, uint32_t from, uint32_t to);
uint64_t run_link_touched_us(const struct run *run, uint32_t from, uint32_t to);
/* Just after the last `heal` of all links; 0 if there was none. */
uint64_t run_healed_before_us(const struct run *run);
/* Is every link as it was at the start, except for lasting holds and the `ignored` processes? */
bool run_link_is_well(const struct run *run, const struct guest_set *ignored);
/* Do new connections in this direction lead through a silent proxy? */
bool run_link_is_silenced(const struct run *run, uint32_t from, uint32_t to);
/* The other servers to or from which a fault has cut the link of this process. */
struct guest_set run_cut_servers(const struct run *run, uint32_t process);
/* When the link between the two was last cut or restored, in either direction; 0: never. */
uint64_t run_cut_changed_us(const struct run *run, uint32_t one, uint32_t other);
/* True if the `partition`, `cut` or `isolate` applies from one process to another now. */
bool run_link_splits(struct run *run, const struct scn_action *action, uint32_t from, uint32_t to);
/* Report a rate of a link that cannot affect any message of this run. */
void run_link_warn_rate(struct run *run, const struct scn_line *line, enum scn_fault fault,
                        const struct scn_arg *rate);
/* Lose the message of the event from inside a tap, which must return the result. */
enum sim_verdict run_drop_message(struct run *run, const struct scn_line *line,
                                  const struct sim_event *event);

#endif
