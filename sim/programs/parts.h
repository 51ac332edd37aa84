/* parts.h - the configuration files and the steps that belong to a command
 * (docs/simulate/systems.md).
 *
 * A command with parts runs behind a generated shell script. So the parts run inside the simulated
 * process, and its faults apply to them. */
#ifndef SIM_PROGRAMS_PARTS_H
#define SIM_PROGRAMS_PARTS_H

#include "sim/programs/programs.h"

#define PARTS_DATA   PROGRAM_DISK "/data"    /* {data} */
#define PARTS_CONFIG "/tmp/simulated-config" /* {config} */
/* The step `form` is left out if this file exists at the start. */
#define PARTS_FORMED_FILE "/tmp/simulated-cluster-formed"
/* The script prints these lines. The first one comes at each start. */
#define PARTS_INIT_DONE "terrarium: the step init is complete"
#define PARTS_FORM_DONE "terrarium: the step form is complete"

enum part_kind {
    PART_FILE, /* in {config}, at each start */
    PART_DATA, /* a file in {data}, before the first start */
    PART_INIT,
    PART_FORM
};
struct program_part {
    enum part_kind kind;
    /* Its name is that of the owner. The two words of a file are its path and its text. */
    struct program_command command;
};
/* The program `terrarium` sets this from its options, like `programs`. */
struct program_parts {
    const struct program_part *at;
    uint32_t count;
};
extern struct program_parts program_parts;

/* A process has its own parts, and those of its group that it does not replace. */
struct parts_owner {
    const char *process, *group;
    bool first; /* of its group, so it runs the group's step `form` */
};
/* Does any command have a step, or a file in {data}? */
bool parts_have_steps(void);
/* Will the process print the line of this step? `kind` is PART_INIT or PART_FORM. */
bool parts_have_step(const struct parts_owner *owner, enum part_kind kind);
/* The command that runs the parts and then `command`, which is returned if there are none. Its
 * placeholders are not filled in yet. NULL when out of memory. */
const struct program_command *parts_wrap(struct mem *mem, const struct program_command *command,
                                         const struct parts_owner *owner);

#endif
