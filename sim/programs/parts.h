/* parts.h - the configuration files and the steps that belong to a command
 * (docs/your-system/servers.md).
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
/* The same for `prepare`. Without it, the rest of the group waits to read PARTS_PREPARE_DONE. */
#define PARTS_PREPARED_FILE "/tmp/simulated-cluster-prepared"
/* The script prints these lines. The first one comes at each start. */
#define PARTS_INIT_DONE    "terrarium: the step init is complete"
#define PARTS_FORM_DONE    "terrarium: the step form is complete"
#define PARTS_PREPARE_DONE "terrarium: the step prepare is complete"

enum part_kind {
    PART_FILE, /* in {config}, at each start */
    PART_DATA, /* a file in {data}, before the first start */
    PART_INIT,
    PART_FORM,
    PART_PREPARE,
    PART_TESTS, /* the words of its command are a folder, and then the paths of its test commands */
    PART_ROOT,  /* from here on, the words of its command describe the host: see hosts.h */
    PART_DISK,
    PART_SHARE,
    PART_COPY,
    PART_TMPFS,
    PART_FILL,
    PART_EMPTY,
    PART_MOUNT_OPTIONS,
    PART_NETWORKS,
    PART_EXTRA_HOSTS,
    PART_CONTAINER,
    PART_USER,
    PART_DIRECTORY,
    PART_HOST_NAMES,
    PART_ADDRESS,
    PART_ENVIRONMENT,
    PART_AFTER,
    PART_ONCE,
    PART_POLICY, /* the entry `restart` */
    PART_CLOCK_READS,
    PART_HEALTH,
    PART_READY,
    PART_LEAVE, /* from here on, they are for an operator: see actions.h */
    PART_JOIN,
    PART_NEXT,
    PART_ROLLBACK, /* its command has the word "yes", or none */
    PART_ACTION,   /* its command has the name of the action, instead of that of an owner */
};
/* The word after the dot in the name of an entry. */
extern const char *const part_words[PART_ACTION + 1];
struct program_part {
    enum part_kind kind;
    /* Its name is that of the owner. The two words of a file are its path and its text. */
    struct program_command command;
};

/* A process has its own parts, and those of its group that it does not replace. */
struct parts_owner {
    const struct programs *programs;
    const char *process, *group;
    bool first; /* of its group, so it runs the group's steps `prepare` and `form` */
};
/* Does any command have a step, a file in {data}, tests, a health check or a place in an order? */
bool parts_have_steps(const struct programs *programs);
/* Does the process run this step, or for PART_PREPARE run it or wait for it? */
bool parts_have_step(const struct parts_owner *owner, enum part_kind kind);
/* Its first entry of this kind; NULL if it has none. */
const struct program_command *parts_find(const struct parts_owner *owner, enum part_kind kind);
/* The command that runs the parts and then `command`, which is returned if there are none. Its
 * placeholders are not filled in yet. NULL when out of memory. */
const struct program_command *parts_wrap(struct mem *mem, const struct program_command *command,
                                         const struct parts_owner *owner);

#endif
