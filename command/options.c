/* options.c - parses the options of a command, and prints its help. */
#include "base/minmax.h"
#include "base/nearest.h"
#include "base/secrets.h"
#include "base/strings.h"
#include "command/command.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A message may quote an argument or a setting that has a password. */
static void cli_put_masked(FILE *stream, const char *words)
{
    char buffer[16384];
    struct text text;

    text_init(&text, buffer, sizeof buffer);
    secrets_print(&text, span_text(words));
    fputs(buffer, stream);
}

void cli_error(const char *what, const char *why)
{
    FILE *stream = cli_message();

    cli_put_masked(stream, what);
    fputs(": ", stream);
    cli_put_masked(stream, why);
    fputc('\n', stream);
}

static bool option_warned;

bool cli_options_have_warned(void)
{
    return option_warned;
}

void cli_option_warn(const char *option, const char *why)
{
    option_warned = true;
    fprintf(cli_message(), "--%s: warning: %s\n", option, why);
}

bool cli_options_accepted(bool strict)
{
    if (strict && option_warned) {
        cli_error("warnings are errors, so nothing was run",
                  "correct the options, or add --no-strict");
    }
    return !strict || !option_warned;
}

/* The result has no backslash as an escape, so --program can read it too. */
void cli_shell_word(struct text *out, const char *word)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+.,/:@%";

    if (word[0] != 0 && word[strspn(word, plain)] == 0) {
        text_str(out, word);
        return;
    }
    text_char(out, '\'');
    for (const char *at = word; *at != 0; at++) {
        text_span(out, *at == '\'' ? span_text("'\"'\"'") : span_make(at, 1));
    }
    text_char(out, '\'');
}

const char *cli_nearest(const char *found, const char *const *words)
{
    struct nearest near;

    nearest_init(&near, span_text(found));
    for (uint32_t i = 0; words[i] != NULL; i++) {
        nearest_try(&near, words[i]);
    }
    return nearest_found(&near) ? (const char *)near.best.at : NULL;
}

int cli_unknown(const char *what, const char *found, const char *const *words)
{
    const char *nearest = cli_nearest(found, words);

    fprintf(cli_message(), "%s: unknown: \"", what);
    cli_put_masked(stderr, found);
    if (nearest != NULL) {
        fprintf(stderr, "\"; nearest: \"%s\"\n", nearest);
        return CLI_USAGE;
    }
    fputs("\"; expected one of:", stderr);
    for (uint32_t i = 0; words[i] != NULL; i++) {
        fprintf(stderr, " %s", words[i]);
    }
    fprintf(stderr, "\n");
    return CLI_USAGE;
}

#define HELP_WIDTH 37 /* column at which an option's description starts */

/* Print `text`, indenting every line after the first. */
static void help_lines(FILE *out, const char *text, int indent)
{
    for (; *text != '\0'; text++) {
        (void)fputc(*text, out);
        if (*text == '\n') {
            fprintf(out, "%*s", indent, "");
        }
    }
    (void)fputc('\n', out);
}

static void help_option(FILE *out, const struct cli_option *option)
{
    char left[64];

    snprintf(left, sizeof(left), "%s%.1s%s--%s%s%s", option->letter != 0 ? "-" : "",
             option->letter != 0 ? &option->letter : "", option->letter != 0 ? ", " : "",
             option->name, option->value != NULL ? " " : "",
             option->value != NULL ? option->value : "");
    fprintf(out, "  %-*s ", HELP_WIDTH - 3, left);
    help_lines(out, option->help, HELP_WIDTH);
}

/* Print the usage. A third-party program's name replaces `terrarium sim` in every line. */
static void help_usage(FILE *out, const char *usage)
{
    static const char mine[] = "terrarium sim ";

    fprintf(out, "usage: %s", strncmp(usage, "sim ", 4) == 0 ? cli_program.sim : "terrarium ");
    usage += strncmp(usage, "sim ", 4) == 0 ? 4 : 0;
    for (const char *next = strstr(usage, mine); next != NULL; next = strstr(usage, mine)) {
        fprintf(out, "%.*s%s", (int)(next - usage), usage, cli_program.sim);
        usage = next + strlen(mine);
    }
    fprintf(out, "%s\n", usage);
}

static void help_options(const struct cli_command *command, uint64_t shown, FILE *out)
{
    for (uint32_t i = 0; i < command->option_count; i++) {
        if ((shown >> MIN(i, 63) & 1) != 0) {
            help_option(out, &command->options[i]);
        }
    }
}

static bool is_for_guest(const struct cli_shared *shared)
{
    return shared != NULL && shared->is_for_guest != NULL && shared->is_for_guest();
}

/* A user who names a protocol asks for its profiles and options. */
void cli_help(const struct cli_command *command, FILE *out)
{
    if (command->brief == NULL || cli_program.own || is_for_guest(command->shared)) {
        cli_help_all(command, out);
        return;
    }
    fprintf(out, "%s  %-18s%s\n\nexample: %s\nmore: %s\n", command->brief, "--help-all",
            "print every option", command->example, command->page);
}

void cli_help_all(const struct cli_command *command, FILE *out)
{
    const struct cli_shared *shared = command->shared;
    bool guest = is_for_guest(shared);
    uint64_t common = guest ? ~command->zookeeper_only : UINT64_MAX;

    help_usage(out, command->usage);
    fprintf(out, "\n%s\n", command->summary);
    if (command->option_count > 0 || shared != NULL) {
        fprintf(out, "\noptions:\n");
    }
    for (const struct cli_topic *it = command->topics; it != NULL && it->heading != NULL; it++) {
        common &= ~it->options;
    }
    help_options(command, common, out);
    for (uint32_t i = guest ? shared->zookeeper_only : 0;
         shared != NULL && i < shared->option_count; i++) {
        help_option(out, &shared->options[i]);
    }
    for (const struct cli_topic *it = command->topics; it != NULL && it->heading != NULL; it++) {
        fprintf(out, "\noptions for %s:\n", it->heading);
        help_options(command, it->options, out);
    }
    if (command->help_protocol != NULL) {
        command->help_protocol(out);
    }
    if (cli_program.own || guest) { /* examples and pages are about ZooKeeper */
        fputs(cli_program.own ? "" : "\nmore: docs/your-system/protocols.md\n", out);
        return;
    }
    fprintf(out, "\nexample: ");
    help_lines(out, command->example, 9);
    fprintf(out, "more: %s\n",
            command->page != NULL ? command->page : "docs/reference/commands.md");
}

#define OPTIONS_MAX 64u

/* `word` is the option as the user typed it. */
static int option_unknown(const struct cli_parse *parse, const char *word)
{
    char rooms[OPTIONS_MAX][40];
    const char *names[OPTIONS_MAX + 3];
    const struct cli_shared *shared = parse->command->shared;
    uint32_t count = 0;

    for (; count < parse->command->option_count && count < OPTIONS_MAX; count++) {
        snprintf(rooms[count], sizeof rooms[count], "--%s", parse->command->options[count].name);
        names[count] = rooms[count];
    }
    for (uint32_t i = 0; shared != NULL && i < shared->option_count && count < OPTIONS_MAX; i++) {
        snprintf(rooms[count], sizeof rooms[count], "--%s", shared->options[i].name);
        names[count] = rooms[count];
        count++;
    }
    names[count++] = "--help";
    names[count++] = "--help-all";
    names[count] = NULL;
    cli_unknown(parse->command->name, word, names);
    return CLI_BAD;
}

/* A script that appends its caller's options repeats these, and they select nothing to test. */
static bool may_be_overridden(const char *option)
{
    static const char *const harmless[] = {"jobs", "budget", "findings", "trace", NULL};

    return name_is_among(option, harmless);
}

static int option_take(struct cli_parse *parse, int index, const char *attached, const char **value)
{
    const struct cli_option *option = &parse->command->options[index];
    uint64_t bit = index < 64 ? 1ull << index : 0;

    /* Other commands have options that may be repeated. */
    if ((parse->given & bit) != 0 && option->value != NULL &&
        strncmp(parse->command->name, "sim ", 4) == 0 &&
        strstr(option->help, "(repeatable)") == NULL && !may_be_overridden(option->name)) {
        cli_option_warn(option->name,
                        "this option is given twice, and only its last value is used; remove one");
    }
    parse->given |= bit;
    *value = attached;
    if (option->value == NULL) {
        if (attached != NULL) {
            fprintf(cli_message(), "%s: --%s takes no value\n", parse->command->name, option->name);
            return CLI_BAD;
        }
        return index;
    }
    if (attached == NULL) {
        if (parse->at >= parse->argc) {
            fprintf(cli_message(), "%s: --%s requires a value (%s)\n", parse->command->name,
                    option->name, option->value);
            return CLI_BAD;
        }
        *value = parse->argv[parse->at++];
    }
    return index;
}

static int option_shared(struct cli_parse *parse, const struct cli_option *option,
                         const char *attached, const char **value)
{
    if (attached == NULL && parse->at < parse->argc) {
        attached = parse->argv[parse->at++];
    }
    return parse->command->shared->take(option, attached) ? cli_next(parse, value) : CLI_BAD;
}

static int option_long(struct cli_parse *parse, const char *word, const char **value)
{
    const struct cli_shared *shared = parse->command->shared;
    const char *equals = strchr(word, '=');
    size_t len = equals == NULL ? strlen(word) : (size_t)(equals - word);
    char name[64];

    if (strcmp(word, "help-all") == 0) {
        cli_help_all(parse->command, stdout);
        return CLI_HELP;
    }
    if (len == 4 && strncmp(word, "help", 4) == 0) {
        cli_help(parse->command, stdout);
        return CLI_HELP;
    }
    for (uint32_t i = 0; i < parse->command->option_count; i++) {
        const char *known = parse->command->options[i].name;

        if (strlen(known) == len && strncmp(known, word, len) == 0) {
            return option_take(parse, (int)i, equals == NULL ? NULL : equals + 1, value);
        }
    }
    for (uint32_t i = 0; shared != NULL && i < shared->option_count; i++) {
        if (span_is(span_make(word, len), shared->options[i].name)) {
            return option_shared(parse, &shared->options[i], equals == NULL ? NULL : equals + 1,
                                 value);
        }
    }
    snprintf(name, sizeof(name), "--%.*s", len > 60 ? 60 : (int)len, word);
    return option_unknown(parse, name);
}

int cli_next(struct cli_parse *parse, const char **value)
{
    const char *word;

    *value = NULL;
    if (parse->at >= parse->argc) {
        return CLI_END;
    }
    word = parse->argv[parse->at++];
    if (parse->only_words || word[0] != '-' || word[1] == 0) {
        *value = word;
        return CLI_WORD;
    }
    if (strcmp(word, "--") == 0) {
        parse->only_words = true;
        return cli_next(parse, value);
    }
    if (word[1] == '-') {
        return option_long(parse, word + 2, value);
    }
    if (strcmp(word, "-h") == 0) {
        cli_help(parse->command, stdout);
        return CLI_HELP;
    }
    for (uint32_t i = 0; i < parse->command->option_count; i++) {
        const struct cli_option *option = &parse->command->options[i];

        if (option->letter == word[1] &&
            (word[2] == 0 || (option->value != NULL && word[2] >= '0' && word[2] <= '9'))) {
            return option_take(parse, (int)i, word[2] == 0 ? NULL : word + 2, value); /* -j4 */
        }
    }
    return option_unknown(parse, word);
}

bool cli_number(const char *option, const char *text, uint64_t least, uint64_t most,
                uint64_t *number)
{
    if (text_parse_u64(span_text(text), number) != ERR_OK) {
        fprintf(cli_message(), "--%s: expected a number, found \"%s\"\n", option, text);
        return false;
    }
    if (*number >= least && *number <= most) {
        return true;
    }
    if (most == UINT64_MAX) {
        fprintf(cli_message(), "--%s: expected %" PRIu64 " or more\n", option, least);
    } else {
        fprintf(cli_message(), "--%s: expected %" PRIu64 " to %" PRIu64 "\n", option, least, most);
    }
    return false;
}

bool cli_time(const char *option, const char *text, uint64_t *time_us)
{
    static const struct {
        const char *name;
        uint64_t us;
    } units[] = {{"s", 1000000}, {"m", 60000000}, {"h", 3600000000ull}};
    uint64_t number = 0;
    const char *unit = text;

    while (*unit >= '0' && *unit <= '9' && number < 1000000) {
        number = number * 10 + (uint64_t)(*unit++ - '0');
    }
    for (uint32_t i = 0; number > 0 && i < 3; i++) {
        if (strcmp(unit, units[i].name) == 0) {
            *time_us = number * units[i].us;
            return true;
        }
    }
    fprintf(cli_message(), "--%s: expected a duration such as 60s, 5m or 1h, found \"%s\"\n",
            option, text);
    return false;
}

bool cli_range(const char *option, const char *text, uint64_t *first, uint64_t *last)
{
    const char *dots = strstr(text, "..");

    if (dots == NULL && text[strspn(text, "0123456789")] == '\0' && text[0] != '\0') {
        if (!cli_number(option, text, 1, UINT64_MAX, first)) {
            return false;
        }
        *last = *first;
        return true;
    }
    if (dots != NULL && text_parse_u64(span_make(text, (size_t)(dots - text)), first) == ERR_OK &&
        text_parse_u64(span_text(dots + 2), last) == ERR_OK && *first > 0 && *first <= *last) {
        return true;
    }
    fprintf(cli_message(), "--%s: expected a range such as 1..1000, found \"%s\"\n", option, text);
    return false;
}

const char *cli_colour(FILE *out, enum cli_colour colour)
{
    static const char *const codes[] = {"\033[0m",  "\033[31m", "\033[32m", "\033[33m",
                                        "\033[34m", "\033[90m", "\033[1m"};

    const char *plain = getenv("NO_COLOR"); /* no-color.org: set and not empty */

    if (!isatty(fileno(out)) || (plain != NULL && plain[0] != 0)) {
        return "";
    }
    return codes[colour];
}
