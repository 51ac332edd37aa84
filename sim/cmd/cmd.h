/* cmd.h - what all commands share: options, messages, files, guests, seeds, reports.
 *
 * Results go to standard output, errors to standard error as `terrarium: WHAT: WHY`. Exit codes are
 * those of docs/commands.md. */
#ifndef SIM_CMD_CMD_H
#define SIM_CMD_CMD_H

#include "base/json.h"
#include "sim/runner/runner.h"
#include "sim/search/verdict.h"
#include "sim/search/workers.h"

#include <stdbool.h>
#include <stdio.h>

/* Text before and after a progress line on a terminal: the line replaces the one before. A narrow
 * terminal must cut it off, since a wrapped line could not be replaced. */
#define CLI_PROGRESS_BEGIN "\r\033[K\033[?7l"
#define CLI_PROGRESS_END   "\033[?7h"

/* ---- the program: program.c ---- */
/* Real processes for `sim run --live`: harness/realnet/. */
struct stage;
struct cli_stage {
    /* Enter new namespaces. Prints an error and returns NULL on failure. */
    struct stage *(*make)(void);
    void (*drop)(struct stage *stage);
    const struct sim_outside *(*outside)(const struct stage *stage); /* for one world */
    void (*clear)(struct stage *stage);                              /* kills the processes */
    /* Can every line of the scenario run live? If `say`, report each line that cannot. */
    bool (*can_play)(const struct scenario *scenario, bool say);
};
/* The differences between `terrarium` and a third-party program that embeds the simulator
 * (sim/main.h). main sets this first. */
struct cli_command;
struct cli_program {
    const char *name;                          /* prefix of messages */
    const char *sim;                           /* prefix of simulator commands: "terrarium sim " */
    const char *commit;                        /* the commit that the program was built from */
    const struct cli_command *const *commands; /* NULL-terminated */
    const struct cli_stage *stage;             /* NULL: there is no --live */
    bool (*pack)(struct span plain, struct bytes *out); /* gzip; NULL if there is no gzip library */
    /* Returns the simulator module to embed in an HTML page, or an empty span if the module lacks
     * `guest`. NULL if the program has no module. */
    struct span (*module_for)(const struct guest *guest);
    bool own; /* a third-party program, which has only the simulator's commands */
};
extern struct cli_program cli_program;
/* Run the command that the arguments name, and return its exit code. */
int cli_main(int argc, char **argv);
/* Begin a message on standard error, `terrarium: `, and return that stream for the rest. */
FILE *cli_message(void);
/* The command line that reruns a simulator command with the same guests: "terrarium sim run --guest
 * ./lease.so". Valid until the next call. */
const char *cli_again(const char *command);
/* Append `word` so that a shell reads it as one word, for commands that the user will paste. */
void cli_shell_word(struct text *out, const char *word);

/* ---- subcommands and their options: options.c ---- */
struct cli_option {
    const char *name;  /* without the two dashes */
    char letter;       /* short form, or 0 */
    const char *value; /* name of the argument ("N"); NULL for a flag */
    const char *help;
};
#define CLI_OPTIONS(table) .options = (table), .option_count = sizeof(table) / sizeof((table)[0])
struct cli_command {
    const char *name; /* "sim run" */
    const char *usage;
    const char *summary;
    const char *example;
    const struct cli_option *options;
    uint32_t option_count;
    int (*run)(const struct cli_command *command, int argc,
               char **argv);          /* argv[0]: first word after the name */
    const char *page;                 /* documentation page; NULL: docs/commands.md */
    bool guests;                      /* takes --guest, besides its own options */
    bool releases;                    /* takes --release */
    uint64_t zookeeper_only;          /* bit i: the help for another protocol leaves out option i */
    void (*help_protocol)(FILE *out); /* prints help about the selected protocol; may be NULL */
};

#define CLI_END  (-1)
#define CLI_WORD (-2) /* not an option: `value` */
#define CLI_BAD  (-3) /* a message was printed: exit 2 */
#define CLI_HELP (-4) /* help was printed: exit 0 */
struct cli_parse {
    const struct cli_command *command;
    int argc;
    char **argv;
    int at;
    bool only_words; /* after -- */
    uint64_t given;  /* bit i: option i has occurred */
};
/* The next option (its index in command->options), or one of the above. */
int cli_next(struct cli_parse *parse, const char **value);
void cli_help(const struct cli_command *command, FILE *out);
/* `terrarium: what: why` */
void cli_error(const char *what, const char *why);
/* Print `terrarium: --OPTION: warning: WHY`, for example about an option that has no effect. */
void cli_option_warn(const char *option, const char *why);
/* Returns false, after printing an error, if `strict` is set and there was such a warning. */
bool cli_options_accepted(bool strict);
/* Report an unknown word and suggest the closest of `words` (NULL-terminated). Returns
 * CLI_USAGE. */
int cli_unknown(const char *what, const char *found, const char *const *words);
/* The word that was probably meant, or NULL. `words` is NULL-terminated. */
const char *cli_nearest(const char *found, const char *const *words);
/* Parse an option's number and check its range. Prints an error on failure. */
bool cli_number(const char *option, const char *text, uint64_t least, uint64_t most,
                uint64_t *number);
/* Parse a duration (60s, 5m, 8h) into microseconds. */
bool cli_time(const char *option, const char *text, uint64_t *time_us);
/* Parse a range of seeds (1..1000) or a single seed. 0 is not a valid seed. */
bool cli_range(const char *option, const char *text, uint64_t *first, uint64_t *last);

/* ---- files and guests: files.c, guests.c ---- */
/* All protocols that are built in or loaded; the first is the default. */
const struct guest *const *cli_guests(uint32_t *count);
struct cli_text {
    char *at;
    size_t len;
};
/* Read a whole file; `-` is standard input. Prints an error on failure. */
bool cli_read(const char *path, struct cli_text *text);
/* Like cli_read, but converts the text to UTF-8 (base/encoding.h). */
bool cli_read_text(const char *path, struct cli_text *text);
bool cli_write(const char *path, struct span bytes);
/* Check that an output file can be written, without changing it. Call it before the work that
 * produces the output. Prints an error on failure. */
bool cli_can_write(const char *path);
/* False, after printing an error, if both paths name the same file. Either may be NULL. */
bool cli_spares_input(const char *output, const char *input);
/* Like cli_can_write for an output directory, which is created if it is missing. */
bool cli_can_fill(const char *directory);
/* Read the first line of a small text file, without its newline, truncated to fit. Sets errno on
 * failure. */
bool cli_first_line(const char *path, char *room, int size);
/* Parse a scenario, given by its path or by the short name of a bundled one (sim/cmd/shipped.h),
 * and print its problems. Returns NULL, after printing an error, if it cannot be run. */
struct scenario *cli_scenario(const char *typed, bool warnings);
/* False, after printing an error, if the protocol refuses the options of a line. */
bool cli_can_be_built(const struct scenario *scenario);
/* Parse all files in the order of `paths`; NULL on failure. Free with cli_scenarios_drop. */
struct scenario **cli_scenarios(char **paths, uint32_t count);
void cli_scenarios_drop(struct scenario **scenarios, uint32_t count);

/* clock.c: real time (CLOCK_MONOTONIC), not simulated time. */
uint64_t cli_wall_us(void);
/* The CPU time of this thread and of the guest programs, which the machine's load does not change. */
uint64_t cli_cpu_us(void);

/* ---- verdicts: evidence.c ---- */
/* Decide, and print the warnings and the reasons that the command has not printed. `subject` is a
 * file name, or NULL. */
void cli_conclude(const struct verdict_facts *facts, const char *subject, struct verdict *verdict);
/* Print what the runs did, and how much each check judged. */
void cli_evidence_print(FILE *out, const struct guest *guest, const struct evidence *evidence);
/* Print the member "evidence" of a JSON object, after a comma; and read its value. It lacks the
 * counts of runs, which a summary has as members of its own. */
void cli_evidence_json(FILE *out, const struct guest *guest, const struct evidence *evidence);
void cli_evidence_read(const struct json_value *object, const struct guest *guest,
                       struct evidence *evidence);
/* A member of a JSON object: empty, or 0, if there is none. */
struct json_value cli_json_member(const struct json_value *object, const char *name);
uint64_t cli_json_count(const struct json_value *object, const char *name);

/* ---- results of shrinking: sim_shrink.c ---- */
struct shrink_report;
struct cli_shrunk {
    const char *path;       /* NULL: standard output */
    const char *how, *from; /* for the comment: "Shrunk from", and the source file */
    uint64_t seed;          /* 0: none */
    const char *view;       /* also write a view of its run to this file; may be NULL */
    bool alone;             /* see struct cli_page */
};
/* Write the shrunk scenario, with a comment at the top that names its origin. Prints an error on
 * failure. */
bool cli_shrunk_write(const struct cli_shrunk *shrunk, const struct shrink_report *report,
                      struct span text);

/* ---- histories of services: sim_judge.c ---- */
#define CLI_JUDGE_JSON                                          \
    {                                                           \
        "json", 0, NULL, "print each result as one JSON object" \
    }
#define CLI_JUDGE_STEPS                                                                           \
    {                                                                                             \
        "steps", 0, "N", "for a service: give up after N steps of the search (default: 20000000)" \
    }
#define CLI_JUDGE_EXPORT                                                                  \
    {                                                                                     \
        "export", 0, "OUT",                                                               \
            "for a service: also write the history to OUT, for Jepsen if it ends in .edn" \
    }
struct cli_judge {
    bool json;
    uint64_t steps;     /* 0: the default */
    const char *export; /* may be NULL */
};
/* Apply one of the three options above, by its name. Prints an error on failure. */
bool cli_judge_option(struct cli_judge *judge, const char *name, const char *value);
/* Check that the options suit these input files. Prints an error if not. */
bool cli_judge_ready(const struct cli_judge *judge, char **paths, uint32_t count);
bool cli_is_service_history(struct span text);
/* Check the history of a service, print the result, and return the exit code. */
int cli_judge_service(const struct cli_judge *judge, const char *path, struct span text);
/* If `path` ends in .edn, rewrite the history that a run has recorded there in that format. Prints
 * an error on failure. */
bool cli_history_finish(const char *path);

/* ---- colours ---- */
enum cli_colour {
    CLI_PLAIN,
    CLI_RED,
    CLI_GREEN,
    CLI_YELLOW,
    CLI_BLUE,
    CLI_GREY,
    CLI_BOLD
};
/* Escape sequences, or "" when `out` is not a terminal or NO_COLOR is set. */
const char *cli_colour(FILE *out, enum cli_colour colour);

/* ---- the warnings of a run: warnings.c ---- */
/* List them below the verdicts. */
void cli_report_warnings(FILE *out, const struct run_report *report);
/* Print the members "no_effect" and "warnings" of a JSON object, each after a comma. */
void cli_json_warnings(FILE *out, const struct run_report *report);
/* Print them to standard error, as errors if `strict` is set. Returns true if there are any. */
bool cli_complain(const char *file, const struct run_report *report, bool strict);
/* The warnings of a range of seeds. Random faults may leave a line without effect in some runs, so
 * a line counts only if it never had an effect, with any seed. One other warning is enough. */
struct cli_idle {
    uint64_t seed; /* a seed that shows them; 0 before the first run */
    bool warned;
    uint32_t lines[RUN_NOOPS_MAX];
    uint32_t line_count;
};
void cli_idle_add(struct cli_idle *sum, uint64_t seed, const struct run_report *report);
void cli_idle_join(struct cli_idle *sum, const struct cli_idle *more);
/* Like cli_complain, for a range of seeds. */
bool cli_complain_seeds(struct run *run, const struct cli_idle *idle, bool strict);

/* ---- seeds: seeds.c ---- */
struct cli_seeds {
    uint64_t first, last;
    bool elsewhere; /* see struct run_options */
    uint8_t fill;
    bool progress;    /* show a progress line on a terminal */
    bool keep_going;  /* do not stop at the first failure */
    bool must_fail;   /* the scenario has a `must fail` line */
    uint32_t jobs;    /* processes that share the seeds; 0: one */
    const char *name; /* shown in the progress line */
};
struct cli_seeds_result {
    uint64_t played, failed;
    uint64_t first_failed; /* seed */
    enum run_result worst;
    struct sim_counts counts; /* totals */
    uint64_t sim_us, wall_us;
    uint64_t fingerprint; /* combines the fingerprints of all runs */
    bool interrupted;     /* by a signal, after `played` seeds */
    uint32_t unseen;      /* `sometimes` lines that no seed made true */
    uint32_t unseen_line; /* the first of them */
    struct cli_idle idle;
    struct evidence evidence;
    char death[64];     /* how the first failed seed ended its worker process; "" if it did not */
    const char *broken; /* why the seeds could not be run; else NULL */
};
/* Run the seeds first..last; `each` (may be NULL) receives every report. */
void cli_seeds_play(struct run *run, const struct cli_seeds *seeds,
                    void (*each)(void *context, const struct run_report *report), void *context,
                    struct cli_seeds_result *result);
#define CLI_JOBS_MAX WORKERS_MAX
/* On a terminal, remind the user that --seeds 5 is one seed, not five. */
void cli_seeds_hint(const char *value);
/* The seeds for a file: from the option if given, else from its fuzz line. False if neither. */
bool cli_seeds_of(const struct scenario *scenario, uint64_t *first, uint64_t *last);

/* ---- reports: report.c ---- */
void cli_tell(void *context, const struct run_line *line); /* context: struct cli_timeline */
struct cli_timeline {
    FILE *out;
    uint32_t name_width;
    bool details; /* include GUEST_SAY_DETAIL lines */
};
void cli_report_verdicts(FILE *out, const struct scenario *scenario,
                         const struct run_report *report);
void cli_report_closing(FILE *out, const char *name, const struct run_report *report,
                        uint64_t wall_us);
void cli_report_seeds(FILE *out, const char *name, const struct cli_seeds *seeds,
                      const struct cli_seeds_result *result);
/* A JSON string. Text that is not UTF-8 is written as if it were Latin-1: no byte is lost. */
void print_json(FILE *out, struct span text);
void cli_json_run(FILE *out, const struct scenario *scenario, const struct run_report *report,
                  uint64_t wall_us);
struct cli_json_sum {
    uint64_t seeds, events, messages, sim_us, wall_us;
    struct bytes findings; /* comma-separated JSON objects */
    const char *members;   /* more members of the summary, each after a comma; may be NULL */
};
void cli_json_add(struct cli_json_sum *sum, const char *name, const struct run_report *report,
                  uint64_t wall_us);
/* `interrupted`: by a signal. */
void cli_json_summary(FILE *out, const struct cli_json_sum *sum, bool interrupted);

/* ---- plots: plot.c ---- */
/* Check that the file type is supported. Prints an error on failure. */
bool cli_plot_name(const char *path);
/* Check that gnuplot is installed and the file can be written. Prints an error on failure. */
bool cli_plot_ready(const char *path);
/* Parse "130ms..160ms". Prints an error on failure. */
bool cli_window(const char *text, uint64_t window_us[2]);
/* Run gnuplot; prints an error on failure. `path` must have passed cli_plot_name. The window
 * selects a part of the run; {0, 0} selects all of it. */
bool cli_plot(const char *path, const uint64_t window_us[2], const struct run *run,
              const struct run_report *report);

/* ---- --view: view.c ---- */
struct view;
/* Check that the file can be written and its type is known. Prints an error on failure. */
bool cli_view_ready(const char *path);
struct cli_page {
    const char *path;
    const char *module; /* simulator module to embed in the page; NULL: the built-in one */
    uint32_t copies;    /* reruns of a failed run per moment; 0: as many as a few seconds allow */
    uint32_t jobs;      /* processes for the reruns; 0: one per core */
    bool alone;         /* no reruns */
};
/* Write the run that `view` has recorded. Prints an error on failure. */
bool cli_view(const struct cli_page *page, struct view *view, const struct run *run,
              const struct run_report *report);
/* Check that the file is a simulator module. Prints an error on failure. */
bool cli_view_module(const char *path);
/* Run the scenario `text`, whose file is or will be `name`, and write a view of the run. */
bool cli_view_text(const struct cli_page *page, const char *name, struct span text, uint64_t seed);

/* ---- the commands that every program with the simulator has ---- */
extern const struct cli_command cli_sim_run, cli_sim_twice, cli_sim_explain, cli_sim_format,
    cli_sim_shrink, cli_sim_fuzz, cli_sim_mutants, cli_sim_judge;

#endif
