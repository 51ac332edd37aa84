/* quirks.h - the behaviour of earlier releases that the simulator keeps for their scenario files.
 *
 * A saved finding depends on the schedule that its seed gave to unmodified programs. When a release
 * changes that schedule, the old behaviour becomes a quirk, and a file whose `release` line names
 * an earlier release still gets it. Code asks for a quirk by name, and never compares releases. */
#ifndef SIM_SUPPORT_QUIRKS_H
#define SIM_SUPPORT_QUIRKS_H

#include <stdbool.h>
#include <stdint.h>

/* X(NAME, the last release that has it) */
#define QUIRK_MAP(X)                                                                               \
    X(READ_PROBES, "0.6")   /* the watchdog sends only reads, and asks all servers or none */      \
    X(COMMON_PORTS, "0.6")  /* it awaits the low ports that all servers of a group had */          \
    X(SHORT_EXCUSE, "0.6")  /* a disk fault excuses an exit for 10 s, whatever recovery= is */     \
    X(IDLE_SURVIVES, "0.6") /* a written scenario need not test its survives= */                   \
    X(NO_EARLY_END, "0.6")  /* faults go on although a server cannot start */                      \
    X(EAGER_CLIENTS, "0.5") /* client programs start before the cluster is formed */               \
    X(CLOCK_READS_TAKE_TIME, "0.5")   /* reading the clock moves the schedule */                   \
    X(ALL_CALLS_TAKE_TIME, "0.5")     /* no system call is incidental */                           \
    X(RUNS_AT_RESUME, "0.5")          /* threads run before all input of a pause has arrived */    \
    X(LINES_ARE_PLAIN_EFFECTS, "0.5") /* the schedule ignores whether a trigger awaits a line */   \
    X(NO_LOCK_SWITCHES, "0.5")        /* threads switch at locks only on request */                \
    X(TERMINAL_OUTPUT, "0.5")         /* the outputs of a Maelstrom node are terminals */          \
    X(NO_DEFAULT_VARIABLES, "0.5")    /* no variables for sanitizers, Go and assertions are set */ \
    X(NO_ASSERTION_FILES, "0.5")      /* the assertions that a program writes are not read */      \
    X(HOST_RUN_FOLDER, "0.5")         /* programs see the host's /run and /sys */                  \
    X(SMALL_PROC, "0.5")          /* /proc has few files, and Linux answers most calls on it */    \
    X(UNTRACED_ACCESS, "0.5")     /* Linux answers the call `access` */                            \
    X(TERMINAL_LOGS, "0.6")       /* loggers see a terminal, and lines keep their escape codes */  \
    X(BUFFERED_ASSERTIONS, "0.6") /* the C library buffers the file for assertions */              \
    X(NO_REBOOT, "0.6")           /* the uptime survives a power loss, and boot_id no kill */      \
    X(ANY_TORN_LENGTH, "0.6")     /* a torn file can end after any sector */                       \
    X(READABLE_LOST_PAGES, "0.6") /* the pages that a failed fsync has lost never give EIO */      \
    X(LENIENT_AIO, "0.6")         /* RWF_NOWAIT, AIO's fsync and io_getevents differ from Linux */ \
    X(CLEAN_SPLITS, "0.6")        /* `sim maelstrom` has no overlapping majorities */

enum quirk {
#define X(name, until) QUIRK_##name,
    QUIRK_MAP(X)
#undef X
    QUIRKS
};

struct quirks {
    uint32_t bits;
};

/* The quirks of a release (release.h). The current one has none. */
struct quirks quirks_of_release(const char *release);

static inline bool quirks_have(struct quirks quirks, enum quirk quirk)
{
    return (quirks.bits >> quirk & 1) != 0;
}

#endif
