/* limits.h - the options that all searches share: how long they run, on how many cores, and what
 * becomes of their findings. Each command has its own defaults, and therefore its own help. */
#ifndef SIM_SEARCH_LIMITS_H
#define SIM_SEARCH_LIMITS_H

#include "command/command.h"
#include "sim/finding/known.h"

constexpr size_t SEARCH_KNOWN_OPTIONS_BYTES = 4600;

struct search_limits {
    uint32_t jobs;      /* 0: the option was not given; see workers_count */
    uint64_t budget_us; /* of real time; 0: no limit */
    uint64_t findings;  /* the search ends after so many failed runs; 0: no limit */
    const char *save;   /* the folder for findings, or nullptr */
    const char *junit;  /* a file, or nullptr */
    bool json, strict;
    struct known_findings known;
    char known_options[SEARCH_KNOWN_OPTIONS_BYTES]; /* " --known FILE" for each file */
};

/* The rows for a command's table of options. */
#define JOBS_OPTION(help)     {"jobs", 'j', "N", help}
#define BUDGET_OPTION(help)   {"budget", 0, "TIME", help}
#define FINDINGS_OPTION(help) {"findings", 0, "N", help}
#define KNOWN_OPTION(help)    {"known", 0, "FILE", help}
#define SAVE_OPTION(help)     {"save", 0, "DIR", help}
#define JSON_OPTION(help)     {"json", 0, nullptr, help}

/* `option` is one of those rows, or --junit, --strict or --no-strict, which other commands have
 * too. Prints an error on failure. */
bool search_limits_take(struct search_limits *limits, const struct cli_option *option,
                        const char *value);
/* Whoever writes --seeds 200 may expect 200 seeds, and would take one pass for all of them. */
void cli_seeds_warn_if_single(const char *value);

#endif
