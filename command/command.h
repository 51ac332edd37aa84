/* command.h - what all commands share: exit codes, messages, options and colours.
 *
 * Results go to standard output, errors to standard error as `terrarium: WHAT: WHY`. */
#ifndef COMMAND_COMMAND_H
#define COMMAND_COMMAND_H

#include "base/bytes.h"
#include "base/text.h"

#include <stdio.h>

/* The exit codes of docs/reference/commands.md. */
enum cli_exit {
    CLI_OK = 0,
    CLI_VIOLATED = 1,
    CLI_USAGE = 2,
    CLI_NO_PROGRESS = 3,
    CLI_NOT_DETERMINISTIC = 4,
    CLI_UNDECIDED = 5,
    CLI_DEFECT = 70,
};
static inline const char *cli_plural(uint64_t count)
{
    return count == 1 ? "" : "s";
}
/* The worse of two exit codes. */
int cli_worse(int a, int b);

/* ---- the program: program.c ---- */
/* The differences between `terrarium` and a third-party program that embeds the simulator
 * (sim/main.h). main sets this first. */
struct cli_command;
struct cli_program {
    const char *name;                          /* prefix of messages */
    const char *sim;                           /* prefix of simulator commands: "terrarium sim " */
    const char *commit;                        /* the commit that the program was built from */
    const struct cli_command *const *commands; /* NULL-terminated */
    /* May a file that begins with these 64 MiB or more have further bytes? NULL: no. */
    bool (*may_be_longer)(struct span start);
    bool own;             /* a third-party program, which has only the simulator's commands */
    bool lacks_simulator; /* `terrarium-server`, if the complete program is not installed */
};
extern struct cli_program cli_program;
/* Run the command that the arguments name, and return its exit code. */
int cli_main(int argc, char **argv);
/* Begin a message on standard error, `terrarium: `, and return that stream for the rest. */
FILE *cli_message(void);
/* Append `word` so that a shell reads it as one word, for commands that the user will paste. */
void cli_shell_word(struct text *out, const char *word);

/* Real time (CLOCK_MONOTONIC), not simulated time. */
uint64_t cli_wall_us(void);

/* ---- subcommands and their options: options.c ---- */
struct cli_option {
    const char *name;  /* without the two dashes */
    char letter;       /* short form, or 0 */
    const char *value; /* name of the argument ("N"); NULL for a flag */
    const char *help;
};
#define CLI_OPTIONS(table) .options = (table), .option_count = sizeof(table) / sizeof((table)[0])
/* Options that several commands have besides their own. Each takes a value. */
struct cli_shared {
    const struct cli_option *options;
    uint32_t option_count;
    /* Sees all arguments before the command does. Prints an error on failure. May be NULL. */
    bool (*begin)(int argc, char **argv);
    /* `value` is NULL if it is missing. Prints an error on failure. */
    bool (*take)(const struct cli_option *option, const char *value);
    /* Has the user selected another protocol than ZooKeeper? May be NULL. */
    bool (*is_for_guest)(void);
    uint32_t zookeeper_only; /* so many options at the start of the table are then left out */
};
/* A part of the help with its own heading. Bit i of `options` stands for option i. */
struct cli_topic {
    const char *heading; /* NULL ends a list */
    uint64_t options;
};
struct cli_command {
    const char *name; /* "sim run" */
    const char *usage;
    const char *summary;
    const char *example;
    const char *brief; /* what --help prints if the whole help exceeds a screen; may be NULL */
    const struct cli_option *options;
    uint32_t option_count;
    int (*run)(const struct cli_command *command, int argc,
               char **argv);          /* argv[0]: first word after the name */
    const char *page;                 /* documentation page; NULL: docs/reference/commands.md */
    const struct cli_shared *shared;  /* may be NULL */
    uint64_t zookeeper_only;          /* bit i: the help for another protocol leaves out option i */
    const struct cli_topic *topics;   /* may be NULL */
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
void cli_help_all(const struct cli_command *command, FILE *out);
/* `terrarium: what: why` */
void cli_error(const char *what, const char *why);
/* Print `terrarium: --OPTION: warning: WHY`, for example about an option that has no effect. */
void cli_option_warn(const char *option, const char *why);
/* Returns false, after printing an error, if `strict` is set and there was such a warning. */
bool cli_options_accepted(bool strict);
bool cli_options_have_warned(void);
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

#endif
