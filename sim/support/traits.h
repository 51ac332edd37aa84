/* traits.h - what the parser, the generators, the shrinker and the reports must know about the
 * processes under test. All members are zero if every process is built in. */
#ifndef SIM_SUPPORT_TRAITS_H
#define SIM_SUPPORT_TRAITS_H

struct programs;

struct traits {
    /* The commands of --program (sim/programs/programs.h); may be NULL. Only the code that starts
     * or names programs reads them. */
    const struct programs *programs;
    bool has_commands;        /* even if they only choose the built-in server */
    bool has_programs;        /* some process is an unmodified program */
    bool has_applications;    /* one that is not a ZooKeeper server */
    bool has_binaries;        /* some ZooKeeper server is a `terrarium server` */
    bool has_apache;          /* some ZooKeeper server is Apache's */
    bool has_steps;           /* the cluster must be formed before it can work */
    bool runs_are_costly;     /* a run takes seconds, and its world cannot be copied */
    bool messages_are_opaque; /* they have no fields that a Byzantine node could alter */
};

#endif
