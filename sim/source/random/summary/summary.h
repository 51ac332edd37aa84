/* summary.h - the results of many random worlds: prints them, writes them as a line of
 * JSON, and adds up such lines of several shards. */
#ifndef SIM_SOURCE_RANDOM_SUMMARY_SUMMARY_H
#define SIM_SOURCE_RANDOM_SUMMARY_SUMMARY_H

#include "base/json.h"
#include "command/progress.h"
#include "sim/finding/groups.h"
#include "sim/finding/others.h"
#include "sim/programs/layer/assertions.h"
#include "sim/source/random/settings.h"
#include "sim/source/random/summary/byzantine.h"
#include "sim/source/random/summary/losses.h"
#include "sim/source/random/summary/search_effort.h"

#define CAMPAIGN_FILE_BYTES  512u
#define CAMPAIGN_AGAIN_BYTES (CAMPAIGN_WORLD_BYTES + 80u)

struct campaign_report {
    char world[CAMPAIGN_WORLD_BYTES]; /* the options that generate them: "--profile all" */
    uint64_t first, last;             /* the whole range of seeds */
    struct campaign_shard shard;
    uint64_t worlds, events, messages, sim_us, wall_us, found;
    struct evidence evidence;
    struct obligations obligations;
    char file[CAMPAIGN_FILE_BYTES]; /* of the user, to which their lines refer; or "" */
    struct finding_groups groups;
    struct others *others; /* borrowed; may be NULL */
    struct known_findings known;
    struct assertions assertions;
    uint64_t exit_warnings;       /* the worlds that have one */
    campaign_probes *probes;      /* borrowed */
    bool broken;                  /* the worker processes failed: seeds are missing */
    bool failed;                  /* an error ended the campaign, or kept it from saving a file */
    bool missing;                 /* a shard has no summary */
    bool interrupted;             /* by a signal: seeds from `next` on are missing */
    bool timed_out;               /* the time limit ended a range of seeds before `next` */
    uint64_t next;                /* the lowest seed that was not run */
    struct avoided_pairs avoided; /* those that the search has added to --avoid */
    struct campaign_byzantine byzantine;
    struct campaign_losses losses;
    struct search_effort_report search_effort;
    bool warned;
    bool noted;    /* only the first note is printed, since most worlds would repeat it */
    uint64_t seen; /* see struct campaign_outcome */
    char unseen[64][FINDING_NAME_BYTES]; /* by bit */
};

/* Parse "3/40", the fourth of forty shards. Prints an error on failure. */
bool campaign_shard_parse(const char *text, struct campaign_shard *shard);
/* The seeds of a shard within first..last. The sizes of shards differ by one seed at most. False:
 * there are fewer seeds than shards. */
bool campaign_shard_take(const struct campaign_shard *shard, uint64_t *first, uint64_t *last);

/* The number of probes that random worlds should reach, and how many were reached. */
struct campaign_coverage {
    uint32_t wanted, reached;
};
struct campaign_coverage campaign_coverage(const campaign_probes *probes);
/* List the probes, each with the number of worlds that have reached it. */
void campaign_probes_print(FILE *out, const campaign_probes *probes);
/* [{"name":"leading + crash","worlds":7}, ...]; with "rare" if it need not be reached. */
void campaign_probes_json(struct json *json, const campaign_probes *probes);

/* Scripts know expected losses in JSON by this beginning of "check", instead of FINDING_LOSS. */
#define CAMPAIGN_LOSS_IN_JSON "lost to a liar: "
/* Write the name of a failure as the member "check". */
void campaign_name_json(struct json *json, const char *name, bool lost);
/* The options `world`, with --only if it is needed. `buffer` has CAMPAIGN_AGAIN_BYTES. */
void campaign_options_again(const char *world, uint32_t only, char *buffer);
/* The options that generate the world of the first finding of a group, in such a buffer. */
void campaign_options_of_group(const struct campaign_report *report,
                               const struct finding_group *group, char *buffer);

/* Print the story of the first world of a kind, and then the faults that it needs. */
void campaign_kind_print_failure(FILE *out, const struct finding_group *kind);
void campaign_kind_print_needs(FILE *out, const struct finding_group *kind);
/* Both at once. */
void campaign_kind_print_story(FILE *out, const struct finding_group *kind);
/* Print its saved file, and the command that shows its timeline. */
void campaign_kind_print_replay(FILE *out, const struct campaign_report *report,
                                const struct finding_group *kind);

/* Count the failure of a world in its group, and with `compares` among `others`. Returns the group,
 * or NULL when there are too many. */
struct finding_group *campaign_report_finding(struct campaign_report *report,
                                              const struct campaign_outcome *outcome,
                                              bool compares);
/* If shrinking has removed the guessed cause of a new group, that becomes the group without it. A
 * later finding that does need this cause then gets a group of its own. */
void campaign_report_regroup(struct campaign_report *report, struct finding_group *kind);
/* Count a world, and warn about what it did not test. The warning calls it `noun` and `number`,
 * such as "seed 7". */
void campaign_report_take(struct campaign_report *report, const struct campaign_outcome *outcome,
                          const char *noun, uint64_t number, const struct progress *progress);
/* All worlds have run: take the warnings about the file and the guest program. */
void campaign_report_close(struct campaign_report *report,
                           const struct campaign_settings *settings);
/* The number of worlds whose checks were undecided. */
uint64_t campaign_report_undecided(const struct campaign_report *report);
/* Print the report as text, with its coverage if `probes`. */
void campaign_report_print(const struct campaign_report *report, bool probes);
/* One line, which campaign_merge reads. */
void campaign_report_json(const struct campaign_report *report);
/* Print the last warnings and the verdict, add the cases of --junit, and return the exit code of
 * the program. `error` is the exit code of the command's own errors. */
int campaign_report_conclude(const struct campaign_report *report,
                             const struct campaign_settings *settings, int error);

/* Add up the reports in the files, each with lines of one or more shards; others are skipped.
 * Returns the exit code of the worst shard, or CLI_NO_PROGRESS when one is missing. */
int campaign_merge(const struct campaign_settings *settings);

#endif
