#include "cli/sim/sim_compose.h"

#include "cli/cli.h"
#include "command/places.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* sim_compose.c - `sim images`, and the start of the converter for `sim new --compose`. */

#define WORDS_MAX   1024u
#define WORDS_BYTES 65536u

struct words {
    char *at[WORDS_MAX + 1];
    char room[WORDS_BYTES];
    size_t used;
    uint32_t count;
    bool failed;
};

bool compose_find_shared(const char *installed, const char *source, const char *name,
                         char path[PATH_MAX])
{
    char in_prefix[PATH_MAX];
    char in_source[PATH_MAX];

    if (snprintf(in_prefix, PATH_MAX, "%s/%s", installed, name) < PATH_MAX &&
        snprintf(in_source, PATH_MAX, "%s/%s", source, name) < PATH_MAX &&
        cli_find_own(in_prefix, in_source, path)) {
        return true;
    }
    fprintf(cli_message(),
            "cannot find %s in %s of this installation, or in %s relative to this program; "
            "reinstall Terrarium\n",
            name, installed, source);
    return false;
}

/* With a value, the word is PREFIX NAME=VALUE, so that the value may begin with a dash. */
static void words_add(struct words *words, const char *prefix, const char *name, const char *value)
{
    char *word = words->room + words->used;
    const size_t left = sizeof(words->room) - words->used;
    const int len = snprintf(word, left, "%s%s%s%s", prefix, name, value == NULL ? "" : "=",
                             value == NULL ? "" : value);

    if (len < 0 || (size_t)len >= left || words->count == WORDS_MAX) {
        words->failed = true;
        return;
    }
    words->at[words->count++] = word;
    words->used += (size_t)len + 1;
}

int compose_execute(const struct cli_command *command, int argc, char **argv,
                    const char *const *extra)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    struct words words = {.count = 0};
    char script[PATH_MAX];
    const char *value;

    if (!compose_find_shared("share/terrarium/compose", "../cli/compose", "main.py", script)) {
        return CLI_USAGE;
    }
    words_add(&words, "", "python3", NULL);
    words_add(&words, "", "-BEs", NULL); /* no byte code, and no modules of the user */
    words_add(&words, "", script, NULL);
    for (; *extra != NULL; extra++) {
        words_add(&words, "", *extra, NULL);
    }
    for (int option; (option = cli_next(&parse, &value)) != CLI_END;) {
        if (option >= 0) {
            const struct cli_option *it = &command->options[option];

            words_add(&words, "--", it->name, it->value == NULL ? NULL : value);
        }
    }
    if (words.failed) {
        cli_error(command->name, "too many options");
    } else {
        execvp(words.at[0], words.at);
        cli_error("python3", errno == ENOENT ? "not found; the converter of Compose files needs "
                                               "Python 3.9 or later, so install that"
                                             : strerror(errno));
    }
    return CLI_USAGE;
}

static const struct cli_option images_options[] = {
    {"update", 0, NULL, "convert the Compose file again, with the current images"},
    COMPOSE_IMAGE_OPTION,
    COMPOSE_WITHOUT_OPTION,
};

static int sim_images_main(const struct cli_command *command, int argc, char **argv)
{
    static const char *const no_words[] = {NULL};
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    const char *value;

    for (int option; (option = cli_next(&parse, &value)) != CLI_END;) {
        if (option == CLI_HELP || option == CLI_BAD) {
            return option == CLI_HELP ? CLI_OK : CLI_USAGE;
        }
        if (option == CLI_WORD) {
            cli_error(value, "expected only options; run this command in the project's folder");
            return CLI_USAGE;
        }
    }
    return compose_execute(command, argc, argv, no_words);
}

const struct cli_command cli_sim_images = {
    .name = "sim images",
    .usage = "sim images [--update [--without A,B]] [--image NAME=SOURCE]...",
    .summary = "Unpacks the container images of a project from `sim new --compose`.\n"
               "It fails if a local image or a service has changed since the last --update.\n"
               "Run it in the project's folder, as `make images` and `make update` do.",
    .example = "terrarium sim images --update",
    CLI_OPTIONS(images_options),
    .page = "docs/your-system/containers.md",
    .run = sim_images_main,
};
