/* programs.h - unmodified programs as processes of a world (docs/your-system/applications.md).
 *
 * A scenario only names programs. Their commands come from the command line, as a `struct
 * programs`. This folder is portable; kernel/ and tracer/ run the programs, on x86-64 Linux. */
#ifndef SIM_PROGRAMS_PROGRAMS_H
#define SIM_PROGRAMS_PROGRAMS_H

#include "base/bytes.h"
#include "sim/guest.h"
#include "sim/support/traits.h"
#include "sim/world/program.h"

/* The folder of a program that contains its simulated disk. */
#define PROGRAM_DISK         "/tmp/simulated-disk"
#define PROGRAM_FILES_MAX    4u
#define PROGRAM_MEMORY_MIB   4096u
#define PROGRAM_ACCEPTED_MAX 32u

enum program_kind {
    PROGRAM_APPLICATION, /* `name` is for program= in client lines */
    PROGRAM_BUILTIN,     /* from here on, `name` is a server or "servers" */
    PROGRAM_TERRARIUM,
    PROGRAM_APACHE
};
struct program_command {
    const char *name;
    enum program_kind kind;
    const char *path;               /* of the executable */
    const char *const *words;       /* with placeholders; ended by NULL */
    const char *const *environment; /* the same */
    uint32_t own_variables;         /* so many of them were written in the command */
    bool before_39;                 /* PROGRAM_APACHE: its release is older than 3.9 */
};

struct program_file {
    const char *path;
    struct span bytes;
};
/* What the scenario chooses for all its programs. */
struct program_rules {
    bool lock_switches;
    uint64_t timer_slack_us;
};
/* The fault `stall-threads`. */
struct program_stalls {
    uint64_t rate_ppm; /* 0: it is off */
    uint64_t least_us, most_us;
};
/* A further process on a running host, as `docker exec` starts one. */
struct program_task {
    const char *folder, *path; /* its working directory, and its executable */
    const char *const *words;
};
struct program_setup {
    const struct programs *programs;
    const char *path;
    char *const *words, *const *environment;
    const struct program_host *host; /* see hosts.h; may be NULL */
    const char *tests;               /* the folder of its test templates, or NULL */
    bool prints_messages;            /* its standard output is not a log */
    bool has_pipes;                  /* its outputs are pipes instead of terminals */
    /* The folder of each enum file_dir, with a slash at the end; NULL if the program has none. */
    const char *folders[DIR_CONF + 1];
    /* Set the files that exist at each start unless the disk has them, and return their number. The
     * scratch buffer is empty. May be NULL. */
    uint32_t (*files)(struct guest_run *run, uint32_t process, struct bytes *scratch,
                      struct program_file files[PROGRAM_FILES_MAX]);
    /* The set-up that replaces this one at each start; NULL when out of memory. May be NULL. */
    const struct program_setup *(*renew)(struct guest_run *run, uint32_t process);
};

/* What the programs of a world know about each other. */
struct program_hosts {
    const struct program_host *at[GUEST_PROCESS_MAX]; /* by process; may be NULL */
    bool has_addresses;                               /* some differ from the usual ones */
    bool has_store;                                   /* see tracer/root.c */
    int store;
    int64_t store_ns; /* the real time of its creation */
    /* By process: it has bound a Unix socket on a shared volume. */
    bool shares_socket[GUEST_PROCESS_MAX];
};
/* In host byte order. */
uint32_t programs_address(const struct program_hosts *hosts, uint32_t process);

/* What the options of `terrarium` have given. It reaches a run in the traits of its scenario. */
struct programs {
    const struct program_command *commands;
    uint32_t count;
    const struct program_part *parts; /* see parts.h */
    uint32_t part_count;
    const char *const *folders; /* the values of {here} with braces, which are no placeholders */
    uint32_t folder_count;
    uint64_t memory_mib;                        /* the limit for each process of a program */
    const char *accepted[PROGRAM_ACCEPTED_MAX]; /* the values of --accept-unsupported */
    uint32_t accepted_count;
    /* Returns NULL when out of memory. `setup` and the result are in run->mem. */
    struct sim_program *(*make)(struct guest_run *run, uint32_t process,
                                const struct program_setup *setup);
    struct span (*take_features)(struct guest_run *run); /* the value of {features}, or empty */
    const struct first_start_keeper *keeper;             /* see first_start.h */
};
extern const struct programs programs_none;

/* The result points to `programs`. */
struct traits programs_describe(const struct programs *programs);
/* The commands of these traits; programs_none if they have none. */
const struct programs *programs_of(const struct traits *traits);
/* NULL if there is no such command. Of several, the last one counts. */
const struct program_command *programs_find(const struct programs *programs, struct span name);
/* The path or name in the `what` of a struct sim_unsupported, or else all of it. */
const char *programs_feature_name(const char *what);
/* Has the user accepted that the model lacks it? */
bool programs_accept(const struct programs *programs, const char *what);
#define PROGRAM_BRACE "{brace}" /* becomes a brace that begins no placeholder */
struct program_placeholder {
    const char *name; /* "{hosts}"; NULL ends a table */
    struct span value;
    /* For a name such as "{peers:": the text up to the matching brace is filled in with each of
     * these tables, and the results are joined with commas, or with ; after "{peers(;):".
     * Ended by NULL. */
    const struct program_placeholder *const *each;
};
/* A copy of `setup` with the path, the words and the environment of the command. Returns NULL when
 * out of memory, which the next two functions pass on. */
const struct program_setup *programs_fill(struct guest_run *run,
                                          const struct program_command *command,
                                          const struct program_setup *setup,
                                          const struct program_placeholder *placeholders);
/* The program for the process that is added next. */
struct sim_program *programs_make(struct guest_run *run, const struct program_setup *setup);
/* Add a process with that program. Returns SIM_NONE when out of memory. */
uint32_t programs_add(struct guest_run *run, const char *name, const struct program_setup *setup,
                      struct span config);

/* The checks of test templates (sim/templates/). */
#define OUTPUT_COMMAND_CHECK "test-command"
#define OUTPUT_SETUP_CHECK   "test-setup"

/* Each guest that can have programs declares these checks. */
#define OUTPUT_EXIT_CHECK "program-exit"
#define OUTPUT_EXIT_HELP \
    "no process of an unmodified program crashes, and the program exits only for a reason"
#define OUTPUT_ASSERTION_CHECK "program-assertion"
#define OUTPUT_ASSERTION_HELP  "no assertion of an Antithesis SDK fails in an unmodified program"

/* The tags of sim_ask. A probe is a connection to the program that bypasses the network. */
#define PROGRAM_ASK_INPUT  0x7072000000000001u /* a line for its standard input */
#define PROGRAM_ASK_SIGNAL 0x7072000000000002u /* one byte: the number of the signal */
#define PROGRAM_ASK_DIAL   0x7072000000000003u /* a port, as text: open the probe */
#define PROGRAM_ASK_PROBE  0x7072000000000004u /* bytes, both ways; empty: the probe is closed */
#define PROGRAM_ASK_WAKE   0x7072000000000005u /* nothing: a fault has ended */
#define PROGRAM_ASK_TASK   0x7072000000000006u /* the number of a task, as text: start it */
#define PROGRAM_ASK_KILL   0x7072000000000007u /* the same: kill all its processes */
/* The code of FX_HALT is the exit code, or this plus the number of a fatal signal. */
#define PROGRAM_SIGNALLED 256u
/* "exit code 1", or "signal 6 (SIGABRT)" */
void programs_put_end(uint64_t code, struct text *text);

/* FX_TRACE: a process has crashed. Its bytes are the line that has shown that, if there is one. */
#define PROGRAM_TRACE_CRASH 0x63727368u
#define CRASH_KIND          a
#define CRASH_CODE          b /* as in FX_HALT; 0 if the process goes on */
#define CRASH_ENDS_PROGRAM  c /* FX_HALT follows */
enum program_crash {
    CRASH_NONE,
    CRASH_ABORT, /* or a panic; either may be deliberate */
    CRASH_MEMORY /* or anything else that no program does on purpose */
};
/* FX_TRACE: the first process of a task has ended. It also has CRASH_KIND and CRASH_CODE, and the
 * same bytes. */
#define PROGRAM_TRACE_TASK_END 0x7461736bu
#define TRACE_TASK             c /* there, and in SIM_TRACE_OUTPUT: the number of the task, or 0 */
/* FX_TRACE: its bytes are a line that the program has written to its file for assertions. */
#define PROGRAM_TRACE_ASSERTION     0x61737274u
#define PROGRAM_ASSERTIONS_VARIABLE "ANTITHESIS_SDK_LOCAL_OUTPUT="
#define PROGRAM_ASSERTIONS_NAME     "/sdk.jsonl"

#endif
