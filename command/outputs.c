#include "command/outputs.h"

#include "base/array.h"
#include "base/ensure.h"

#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define START_BYTES 512u

struct output_kind {
    const char *option;
    const char *content;
    const char *starts[3]; /* patterns for the first bytes of such a file */
};
static const struct output_kind kinds[] = {
    {"junit", "a JUnit report", {"<?xml *<testsuite*", "<testsuite*"}},
    {"history", "a history", {"{\"history\":*", "{:index *"}},
    {"export", "a history", {"{\"history\":*", "{:index *"}},
    {"plot", "a diagram", {"<?xml *Produced by GNUPLOT*", "\x89PNG*"}},
    {"view", "a recorded run", {"*<title>Terrarium run</title>*", "{\"version\":*\n\"name\":*"}},
    {"report", "a report", {"*<title>Benchmark: *", "*<title>Byzantine fuzzing of *"}},
    {"out", "a scenario from `sim shrink`", {"# Shrunk from *"}},
    {"draft", "a scenario from `incident`", {"# Drafted by `terrarium incident`*"}},
    {"save", "a recording", {"# A recording of `terrarium test-server`*"}},
};

/* ---- the files that the arguments name ---- */

struct named_file {
    const char *path;
    const struct output_kind *kind; /* NULL for an input */
};
struct scan {
    const struct cli_command *command;
    int argc;
    char **argv;
    int at;
    bool only_words; /* after -- */
};

/* Commands that fill a folder choose names that are still free. */
static const struct output_kind *kind_of(const struct cli_option *option)
{
    for (size_t i = 0; i < ARRAY_COUNT(kinds) && strcmp(option->value, "DIR") != 0; i++) {
        if (strcmp(kinds[i].option, option->name) == 0) {
            return &kinds[i];
        }
    }
    ENSURE(strcmp(option->value, "OUT") != 0); /* a new output option needs a row */
    return NULL;
}

static const struct cli_option *find_in(const struct cli_option *options, uint32_t count,
                                        const char *word)
{
    for (uint32_t i = 0; i < count; i++) {
        if (word[1] == '-' ? span_is(span_make(word + 2, strcspn(word + 2, "=")), options[i].name)
                           : word[1] == options[i].letter) {
            return &options[i];
        }
    }
    return NULL;
}

static const struct cli_option *find_option(const struct cli_command *command, const char *word)
{
    const struct cli_option *own = find_in(command->options, command->option_count, word);

    if (own != NULL || command->shared == NULL) {
        return own;
    }
    return find_in(command->shared->options, command->shared->option_count, word);
}

/* The value in the option's word or after it; NULL if it is missing. */
static const char *take_value(struct scan *scan, const char *word)
{
    if (word[1] == '-' && strchr(word, '=') != NULL) {
        return strchr(word, '=') + 1;
    }
    if (word[1] != '-' && word[2] != 0) {
        return word + 2;
    }
    return scan->at < scan->argc ? scan->argv[scan->at++] : NULL;
}

/* Returns false after the last file. */
static bool scan_next(struct scan *scan, struct named_file *file)
{
    while (scan->at < scan->argc) {
        const char *word = scan->argv[scan->at++];
        const struct cli_option *option;

        if (scan->only_words || word[0] != '-' || word[1] == 0) {
            *file = (struct named_file){.path = word};
            return true;
        }
        scan->only_words = strcmp(word, "--") == 0;
        option = find_option(scan->command, word);
        if (option == NULL || option->value == NULL) {
            continue;
        }
        *file = (struct named_file){take_value(scan, word), kind_of(option)};
        if (file->path != NULL && (file->kind != NULL || strcmp(option->value, "FILE") == 0)) {
            return true;
        }
    }
    return false;
}

/* ---- the rules ---- */

static bool is_same_file(const char *output, const struct named_file *other)
{
    const bool is_standard_input = other->kind == NULL && strcmp(other->path, "-") == 0;
    struct stat written;
    struct stat given;

    if (stat(output, &written) != 0) {
        return other->kind != NULL && strcmp(output, other->path) == 0;
    }
    return (is_standard_input ? fstat(STDIN_FILENO, &given) : stat(other->path, &given)) == 0 &&
           S_ISREG(given.st_mode) && written.st_dev == given.st_dev &&
           written.st_ino == given.st_ino;
}

/* `done` is the scan that has just returned the output. */
static bool spares_others(const struct scan *done, const struct named_file *output)
{
    struct scan scan = {.command = done->command, .argc = done->argc, .argv = done->argv};

    for (struct named_file other; scan_next(&scan, &other);) {
        if (scan.at == done->at || !is_same_file(output->path, &other)) {
            continue;
        }
        if (other.kind == NULL) {
            fprintf(cli_message(),
                    "%s: --%s would overwrite the scenario, history or other input in this file; "
                    "choose another name\n",
                    output->path, output->kind->option);
            return false;
        }
        if (other.kind != output->kind) {
            fprintf(cli_message(), "%s: both --%s and --%s name this file; choose another name\n",
                    output->path, output->kind->option, other.kind->option);
            return false;
        }
    }
    return true;
}

static bool begins_like(const char *path, const struct output_kind *kind)
{
    FILE *file = fopen(path, "rbe");
    char start[START_BYTES + 1] = "";

    if (file == NULL) {
        return false;
    }
    start[fread(start, 1, START_BYTES, file)] = 0;
    fclose(file);
    for (const char *const *pattern = kind->starts; *pattern != NULL; pattern++) {
        if (fnmatch(*pattern, start, 0) == 0) {
            return true;
        }
    }
    return false;
}

static bool spares_content(const struct named_file *output)
{
    struct stat status;

    if (stat(output->path, &status) != 0 || !S_ISREG(status.st_mode) || status.st_size == 0 ||
        begins_like(output->path, output->kind)) {
        return true;
    }
    fprintf(cli_message(),
            "%s: --%s would overwrite this file, which is not %s; write the name of the output "
            "after --%s, or delete the file\n",
            output->path, output->kind->option, output->kind->content, output->kind->option);
    return false;
}

bool cli_outputs_are_safe(const struct cli_command *command, int argc, char **argv)
{
    struct scan scan = {.command = command, .argc = argc, .argv = argv};

    for (struct named_file file; scan_next(&scan, &file);) {
        if (file.kind != NULL && (!spares_others(&scan, &file) || !spares_content(&file))) {
            return false;
        }
    }
    return true;
}
