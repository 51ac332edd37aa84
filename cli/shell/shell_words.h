/* shell_words.h - splits a line of the shell into words, and finds the options among them.
 *
 * Lines are split like in zkCli: at blanks; "..." and '...' group words; there are no escapes, and
 * an unmatched quote is skipped. Options follow Apache commons-cli as zkCli uses it, with its error
 * messages: options anywhere, grouped (-sw), with the value attached (-v5, -v=5) or as the next
 * word (-v 5); words after -- are never options. Source: ZooKeeperMain.MyCommandOptions,
 * commons-cli DefaultParser. */
#ifndef CLI_SHELL_SHELL_WORDS_H
#define CLI_SHELL_SHELL_WORDS_H

#include <stddef.h>
#include <stdint.h>

struct shell_words {
    uint32_t count;
    char **at;  /* each ended by NUL */
    char *text; /* the memory for the words */
};

/* Split `line`. False when out of memory. */
bool shell_words_split(struct shell_words *words, const char *line);
/* Copy words that are already split. */
bool shell_words_copy(struct shell_words *words, int argc, char **argv);
void shell_words_drop(struct shell_words *words);

#define SHELL_OPTIONS_MAX 8u

struct shell_option {
    const char *name; /* without the dash; NULL ends a list */
    bool takes_value;
    bool exclusive;   /* only one of the options with this flag may be given */
    const char *help; /* shown by -? and for required options */
};

struct shell_args {
    uint32_t count;     /* number of words without options, including the command's name */
    const char **words; /* borrowed from shell_words */
    bool given[SHELL_OPTIONS_MAX];
    const char *values[SHELL_OPTIONS_MAX];
};

/* Separate options and other words. `required`: one of the exclusive options must be given. False:
 * a message was printed to standard error. Drop the result in both cases. */
bool shell_args_parse(struct shell_args *args, const struct shell_words *words,
                      const struct shell_option *options, bool required);
void shell_args_drop(struct shell_args *args);

#endif
