#include "cli/cli.h"

#include "command/files.h"
#include "sim/load/guests.h"
#include "sim/load/options.h"
#include "sim/load/shipped.h"
#include "sim/scenario/scenario.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* sim_list.c - `sim list`: lists the bundled scenarios, each with the first sentence of its
 * comment. */

#define TOP_BYTES      1024u /* bytes of a file that are searched for its first sentence */
#define SENTENCE_BYTES 400u

/* Does a sentence end here? */
static bool ends_sentence(const char *at)
{
    return (*at == '.' || *at == '!' || *at == '?') &&
           (at[1] == 0 || at[1] == ' ' || at[1] == '\n' || at[1] == '\r');
}

/* "Must fail: agreement." names a check, but does not describe the scenario. */
static bool is_canary_label(const char *sentence, size_t len)
{
    static const char label[] = "Must fail: ";
    size_t skip = sizeof(label) - 1;

    return len > skip && memcmp(sentence, label, skip) == 0 &&
           memchr(sentence + skip, ' ', len - skip) == NULL;
}

/* The first sentence of the comment at the top of a file, after the label of a canary if it has
 * one; "" when there is no comment. */
static void first_sentence(const char *path, char sentence[SENTENCE_BYTES])
{
    FILE *file = fopen(path, "r");
    char top[TOP_BYTES + 1];
    size_t len = 0;
    bool begins = true; /* at the start of a line */

    sentence[0] = 0;
    if (file == NULL) {
        return;
    }
    top[fread(top, 1, TOP_BYTES, file)] = 0;
    fclose(file);
    for (const char *at = top; *at != 0 && len < SENTENCE_BYTES - 2; at++) {
        if (begins && *at != '#') {
            break;
        }
        if (begins) {
            at += strspn(at, "# ");
            begins = false;
        }
        if (*at == '\n' || *at == 0) {
            begins = true;
            sentence[len++] = ' ';
            at -= *at == 0 ? 1 : 0;
            continue;
        }
        if (*at == '\r') {
            continue;
        }
        sentence[len++] = *at;
        if (ends_sentence(at) && !is_canary_label(sentence, len)) {
            break;
        }
    }
    while (len > 0 && sentence[len - 1] == ' ') {
        len--;
    }
    sentence[len] = 0;
}

/* Searches ignore case, and "slow disk" also finds slow_disk and slow-disk. */
static int fold(char c)
{
    return c == '_' || c == '-' ? ' ' : tolower((unsigned char)c);
}

static bool has_word(const char *text, const char *word)
{
    size_t len = strlen(word);

    for (; *text != 0; text++) {
        size_t same = 0;

        while (same < len && fold(text[same]) == fold(word[same])) {
            same++;
        }
        if (same == len) {
            return true;
        }
    }
    return len == 0;
}

static bool has_all(const char *name, const char *sentence, char *const *words, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (!has_word(name, words[i]) && !has_word(sentence, words[i])) {
            return false;
        }
    }
    return true;
}

enum list_option {
    LIST_NAMES
};
static const struct cli_option list_options[] = {
    [LIST_NAMES] = {"names", 0, NULL, "print only the names"},
};

struct list {
    struct shipped shipped;
    char *const *words;
    uint32_t word_count;
    bool names;
    const struct guest *guest; /* list only the scenarios of this protocol; NULL: all */
};

/* Would `sim run` use the listed protocol for the nth scenario? */
static bool uses_guest(const struct list *list, uint32_t nth)
{
    uint32_t count;
    const struct guest *const *guests = cli_guests(&count);
    struct scenario *scenario = NULL;
    struct cli_text text;
    char path[PATH_MAX];
    bool uses;

    if (!shipped_path(&list->shipped, nth, path) || !cli_read_text(path, &text)) {
        return false;
    }
    uses = scenario_parse(path, span_make(text.at, text.len), guests, count, &scenario) == ERR_OK &&
           scenario->guest == list->guest;
    scenario_drop(scenario);
    free(text.at);
    return uses;
}

/* Does the nth scenario match the search words? Its sentence is read only if needed. */
static bool is_wanted(const struct list *list, uint32_t nth, char sentence[SENTENCE_BYTES])
{
    char path[PATH_MAX];

    sentence[0] = 0;
    if ((!list->names || list->word_count > 0) && shipped_path(&list->shipped, nth, path)) {
        first_sentence(path, sentence);
    }
    return has_all(list->shipped.names[nth], sentence, list->words, list->word_count) &&
           (list->guest == NULL || uses_guest(list, nth));
}

static int name_width(const struct list *list)
{
    char sentence[SENTENCE_BYTES];
    int width = 0;

    for (uint32_t i = 0; i < list->shipped.count; i++) {
        int len = (int)strlen(list->shipped.names[i]);

        width = len > width && is_wanted(list, i, sentence) ? len : width;
    }
    return width;
}

static int print(const struct list *list)
{
    int width = list->names ? 0 : name_width(list);
    uint32_t listed = 0;

    for (uint32_t i = 0; i < list->shipped.count; i++) {
        const char *name = list->shipped.names[i];
        char sentence[SENTENCE_BYTES];

        if (!is_wanted(list, i, sentence)) {
            continue;
        }
        listed++;
        if (list->names) {
            printf("%s\n", name);
        } else {
            printf("%s%-*s%s  %s\n", cli_colour(stdout, CLI_BOLD), width, name,
                   cli_colour(stdout, CLI_PLAIN), sentence);
        }
    }
    if (listed == 0 && list->guest != NULL && list->word_count == 0) {
        cli_error(list->guest->name, "no bundled scenario uses this protocol");
        return CLI_VIOLATED;
    }
    if (listed == 0) {
        cli_error("sim list", "no scenario has all of these words in its name or description");
        return CLI_VIOLATED;
    }
    if (!list->names && isatty(STDOUT_FILENO) != 0) {
        printf("\n%u of %u scenarios in %s; to run one: %s NAME\n", listed, list->shipped.count,
               list->shipped.root, cli_again("run"));
    }
    return CLI_OK;
}

static int sim_list_main(const struct cli_command *command, int argc, char **argv)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    char **words = calloc((size_t)argc + 1, sizeof(char *));
    uint32_t count;
    bool selected = strstr(guests_options(), " --guest ") != NULL;
    struct list list = {.words = words, .guest = selected ? cli_guests(&count)[0] : NULL};
    const char *value;
    int option;
    int result;

    if (words == NULL) {
        cli_error(command->name, "out of memory");
        return CLI_USAGE;
    }
    while ((option = cli_next(&parse, &value)) == CLI_WORD || option == LIST_NAMES) {
        list.names = list.names || option == LIST_NAMES;
        if (option == CLI_WORD) {
            words[list.word_count++] = argv[parse.at - 1];
        }
    }
    if (option != CLI_END) {
        result = option == CLI_HELP ? CLI_OK : CLI_USAGE;
    } else if (!shipped_open(&list.shipped)) {
        cli_error(command->name, "cannot find the bundled scenarios; expected them in "
                                 "share/terrarium/scenarios of this installation");
        result = CLI_USAGE;
    } else {
        result = print(&list);
    }
    shipped_close(&list.shipped);
    free(words);
    return result;
}

const struct cli_command cli_sim_list = {
    .name = "sim list",
    .usage = "sim list [WORD...] [--names]",
    .summary =
        "Lists the bundled scenarios, each with a one-sentence description.\n"
        "With WORDs, it lists only the scenarios whose name or description contains all of them. "
        "The other\n"
        "`sim` commands accept these names in place of a FILE.\n"
        "With --guest, it lists only the scenarios of that protocol.\n"
        "Exit code: 0 success, 1 no scenario matches, 2 the bundled scenarios were not found.",
    .example = "terrarium sim list failover",
    CLI_OPTIONS(list_options),
    .page = "docs/reference/scenario-language.md",
    .shared = &cli_guest_options,
    .run = sim_list_main,
};
