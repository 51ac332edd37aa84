/* quirks.h - the behaviour of earlier releases that the simulator keeps for their scenario files.
 *
 * A file whose `release` line names such a release still gets the old behaviour. Code asks for a
 * quirk by name, and never compares releases. Each quirk keeps a known error for ever, and nearby
 * worlds usually keep a saved finding failing without it. So read "Changing the simulator" in
 * CONTRIBUTING.md before you add one. */
#ifndef SIM_SUPPORT_QUIRKS_H
#define SIM_SUPPORT_QUIRKS_H

#include <stdbool.h>
#include <stdint.h>

/* X(NAME, the last release that has it, its sentence in the manual) */
#define QUIRK_MAP(X)                                                                             \
    X(READ_PROBES, "0.6", "The watchdog sends only reads, and asks all servers or none.")        \
    X(COMMON_PORTS, "0.6", "The watchdog awaits the low ports that all servers of a group had.") \
    X(SHORT_EXCUSE, "0.6", "A disk fault excuses an exit for 10 s, whatever `recovery=` is.")    \
    X(IDLE_SURVIVES, "0.6", "A written scenario need not test its `survives=`.")                 \
    X(NO_EARLY_END, "0.6", "Faults go on although a server cannot start.")                       \
    X(EAGER_CLIENTS, "0.5", "Client programs start before the cluster is formed.")               \
    X(CLOCK_READS_TAKE_TIME, "0.5", "Reading the clock moves the schedule.")                     \
    X(ALL_CALLS_TAKE_TIME, "0.5", "Every system call moves the schedule.")                       \
    X(RUNS_AT_RESUME, "0.5", "Threads run before all input of a pause has arrived.")             \
    X(LINES_ARE_PLAIN_EFFECTS, "0.5", "The schedule ignores whether a trigger awaits a line.")   \
    X(NO_LOCK_SWITCHES, "0.5", "Threads switch at locks only on request.")                       \
    X(TERMINAL_OUTPUT, "0.5", "The outputs of a Maelstrom node are terminals.")                  \
    X(NO_DEFAULT_VARIABLES, "0.5", "No variables for sanitizers, Go and assertions are set.")    \
    X(NO_ASSERTION_FILES, "0.5", "The assertions that a program writes are not read.")           \
    X(HOST_RUN_FOLDER, "0.5", "Programs see the host's `/run` and `/sys`.")                      \
    X(SMALL_PROC, "0.5", "`/proc` has few files, and the host answers most calls on it.")        \
    X(UNTRACED_ACCESS, "0.5", "The host answers the call `access`.")                             \
    X(TERMINAL_LOGS, "0.6", "Loggers see a terminal, and lines keep their escape codes.")        \
    X(BUFFERED_ASSERTIONS, "0.6", "The C library buffers the file for assertions.")              \
    X(NO_REBOOT, "0.6", "The uptime survives a power loss, and a kill changes `boot_id`.")       \
    X(ANY_TORN_LENGTH, "0.6", "A torn file can end after any sector.")                           \
    X(READABLE_LOST_PAGES, "0.6", "The pages that a failed fsync has lost never give EIO.")      \
    X(LENIENT_AIO, "0.6", "`RWF_NOWAIT`, AIO's fsync and `io_getevents` differ from Linux.")     \
    X(CLEAN_SPLITS, "0.6", "`sim maelstrom` has no overlapping majorities.")                     \
    X(MIXED_FILE_SYSTEMS, "0.7", "A disk has the weakest rules of ext4, XFS and Btrfs at once.") \
    X(NO_IPV6_SOCKETS, "0.7", "A socket of the family `AF_INET6` cannot be created.")            \
    X(LATE_DISK_FAULTS, "0.7", "A disk fault that is aimed `before` a write begins after it.")   \
    X(HOST_SDK_LIBRARY, "0.7", "`libvoidstar.so` is not replaced, and may discard assertions.")  \
    X(HOST_SETTINGS, "0.7", "Listings, limits, addresses and files in `/etc` depend on the host.")

enum quirk {
#define X(name, until, sentence) QUIRK_##name,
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
