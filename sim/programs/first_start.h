/* first_start.h - the line `first-start` (docs/your-system/servers.md), and what it needs from
 * the simulator's machine. sim/cluster/cluster_first_start.c explains how it works. */
#ifndef SIM_PROGRAMS_FIRST_START_H
#define SIM_PROGRAMS_FIRST_START_H

#include "base/bytes.h"

#define FIRST_START_WORD "first-start"

/* The arguments of the line, and the values of the first one. */
enum {
    FIRST_START_MODE,
    FIRST_START_WAIT
};
enum {
    FIRST_START_UNSYNCED,
    FIRST_START_SYNCED,
    FIRST_START_ONCE
};

struct program_hosts;
/* Appends the record of a first start, and returns false if there is none. */
typedef bool first_start_maker(void *context, struct bytes *record);

struct first_start_request {
    struct span scenario; /* all that decides the run, apart from the programs */
    const struct program_hosts *hosts;
    uint32_t server_count;
    first_start_maker *make;
    void *context;
};

struct first_start_keeper {
    /* Fill the empty `record` from the cache, or else with request->make. */
    bool (*get)(const struct first_start_request *request, struct bytes *record);
    /* The changed files of roots and shared volumes, while no program runs. Both return 0, or
     * a value of errno. */
    int (*save_roots)(const struct program_hosts *hosts, struct bytes *out);
    int (*load_roots)(struct program_hosts *hosts, struct span saved);
};

#endif
