/* templates.h - the layer of a run whose workload is a test template
 * (docs/your-system/scripts.md). */
#ifndef SIM_TEMPLATES_TEMPLATES_H
#define SIM_TEMPLATES_TEMPLATES_H

#include "sim/layers/layers.h"

struct run;

/* What the layer needs to know about the cluster below it. */
struct templates_cluster {
    /* Have its steps succeeded? If not, the reason is appended to `why`, unless that is NULL. */
    bool (*has_done_steps)(const struct guest_run *run, struct text *why);
};
/* `cluster` must last as long as the layer. */
struct layer templates_layer(const struct templates_cluster *cluster);
/* The lines of a random world that run the last command. The second is written into `line`. */
#define TEMPLATES_VERIFY_LINE "at +0s    verify"
void templates_put_verified_line(uint64_t recovery_us, struct text *line);
/* Is the set-up complete, and has the first command ended? `why` may be NULL. */
bool templates_are_ready(const struct guest_run *run, struct text *why);
/* After a run: is there a server that gets no kills and no disk faults only because it has test
 * commands, although the file has not chosen that? If so, a warning is appended to `why`. */
bool templates_spare_server(const struct run *run, struct text *why);

#endif
