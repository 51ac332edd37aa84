/* world_text.h - a world while it is drawn. The parts of a generator add to its members in any
 * order, and it is printed once, as a scenario file. */
#ifndef SIM_GENERATE_RANDOM_WORLD_TEXT_H
#define SIM_GENERATE_RANDOM_WORLD_TEXT_H

#include "base/bytes.h"

/* In the order of the file. A timed line without an absolute time continues the sequence above it,
 * also across sections. */
enum world_section {
    WORLD_CLIENTS,
    WORLD_SETUP,        /* links, disks, rates and initial files */
    WORLD_TIMELINE,     /* the workload and the faults */
    WORLD_REPAIRS,      /* the end of the faults */
    WORLD_RECOVERY,     /* the timed lines after that */
    WORLD_EXPECTATIONS, /* the lines about the whole run */
    WORLD_SECTIONS
};

struct world_text {
    struct bytes options; /* of the cluster line, each after a space */
    struct bytes sections[WORLD_SECTIONS];
    /* Takes the lines of omitted faults. They are still drawn, so that the rest stays the same. */
    struct bytes omitted;
};

void world_text_init(struct world_text *world, struct mem *mem);
/* Append the scenario so far to `out`. If memory ran out, `out` has failed. */
void world_text_print(const struct world_text *world, const char *protocol, struct bytes *out);
/* The same, and release the world. */
void world_text_finish(struct world_text *world, const char *protocol, struct bytes *out);

/* Complete a line with the actions that end all faults, and that start and resume `role`. */
void world_text_put_repairs(struct bytes *out, const char *role);

#endif
