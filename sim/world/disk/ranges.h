/* ranges.h - syncs of a part of a program's file, as O_DSYNC and msync make them. */
#ifndef SIM_WORLD_DISK_RANGES_H
#define SIM_WORLD_DISK_RANGES_H

#include "sim/world/world.h"

/* The whole pages that an FX_SYNC covers. Its end is UINT64_MAX if it has no range. */
struct sim_range ranges_of(const struct effect *sync);
/* All zero for a page that no such sync has covered. */
struct sim_page ranges_page(const struct sim_file *file, uint64_t offset);
/* The job is being queued, and will succeed. With `commits_less`, it needs no commit of the journal
 * for the new blocks of other pages. */
void ranges_submit(struct sim *sim, struct sim_job *job, bool commits_less);
/* It has succeeded. */
void ranges_save(struct sim *sim, const struct sim_job *job);
/* The pending jobs will never complete. */
void ranges_cancel(struct sim_inode *inode);
void ranges_free(struct sim *sim, struct sim_inode *inode);

#endif
