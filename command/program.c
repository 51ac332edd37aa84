/* program.c - finds and runs the command that the first arguments name. Shared by `terrarium` and
 * third-party programs (sim/main.h), which have only the `sim` commands. */

#include "base/array.h"
#include "base/strings.h"
#include "command/command.h"
#include "command/outputs.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

struct cli_program cli_program;

#define COMMANDS_MAX     32u
#define USAGE_NAME_WIDTH 14
#define USAGE_LINE_WIDTH 78
#define GET_SIMULATOR    "install the package terrarium"

FILE *cli_message(void)
{
    fprintf(stderr, "%s: ", cli_program.name);
    return stderr;
}

int cli_worse(int a, int b)
{
    static const int order[] = {CLI_DEFECT,   CLI_USAGE,       CLI_NOT_DETERMINISTIC,
                                CLI_VIOLATED, CLI_NO_PROGRESS, CLI_UNDECIDED};

    for (uint32_t i = 0; i < ARRAY_COUNT(order); i++) {
        if (a == order[i] || b == order[i]) {
            return order[i];
        }
    }
    return CLI_OK;
}

uint64_t cli_wall_us(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

/* Print a name, and the first sentence of its description. */
static void usage_row(FILE *out, const char *name, const char *text)
{
    int column = fprintf(out, "  %-*s", USAGE_NAME_WIDTH, name);

    for (const char *word = text; *word != '\0';) {
        size_t len = strcspn(word, " \n");

        if (column + 1 + (int)len > USAGE_LINE_WIDTH) {
            column = fprintf(out, "\n  %-*s", USAGE_NAME_WIDTH, "") - 1;
        }
        column += fprintf(out, " %.*s", (int)len, word);
        if (word[len - 1] == '.') {
            break;
        }
        word += len + strspn(word + len, " \n");
    }
    fprintf(out, "\n");
}

/* The second word of "sim run". */
static const char *sim_word(const struct cli_command *command)
{
    return strncmp(command->name, "sim ", 4) == 0 ? command->name + 4 : NULL;
}

/* The program lists its commands in this order. */
static void usage_heading(FILE *out, const struct cli_command *command)
{
    static const char *const groups[][2] = {
        {"server", "Run ZooKeeper"},       {"log", "Inspect and repair its data"},
        {"sim run", "Replay scenarios"},   {"sim fuzz", "Search for bugs"},
        {"sim new", "Test your own code"}, {"bench", "Other commands"}};

    for (uint32_t i = 0; i < ARRAY_COUNT(groups); i++) {
        if (strcmp(command->name, groups[i][0]) == 0) {
            fprintf(out, "\n%s:\n", groups[i][1]);
        }
    }
}

static void usage(FILE *out)
{
    fprintf(out, "usage: terrarium COMMAND ...\n");
    for (uint32_t i = 0; cli_program.commands[i] != NULL; i++) {
        usage_heading(out, cli_program.commands[i]);
        usage_row(out, cli_program.commands[i]->name, cli_program.commands[i]->summary);
    }
    fprintf(out, "\n"
                 "`terrarium help COMMAND` prints a command's options and names its page in\n"
                 "docs/ (installed in share/doc/terrarium/docs/).\n"
                 "examples: terrarium server 2181 DATADIR\n"
                 "          terrarium cli ls /\n");
    fputs(cli_program.lacks_simulator
              ? "\nFor the simulator (`sim`, `incident` and `test-server`), " GET_SIMULATOR ".\n"
              : "          terrarium sim run failover/after_quorum_logged\n",
          out);
}

static void sim_usage(FILE *out)
{
    fprintf(out,
            "usage: %sCOMMAND ...\n"
            "\n"
            "Deterministic simulation of servers, clients, networks, clocks and disks in one\n"
            "process. The same seed always reproduces the same run.\n"
            "\n",
            cli_program.sim);
    for (uint32_t i = 0; cli_program.commands[i] != NULL; i++) {
        if (sim_word(cli_program.commands[i]) != NULL) {
            usage_row(out,
                      cli_program.own ? sim_word(cli_program.commands[i])
                                      : cli_program.commands[i]->name,
                      cli_program.commands[i]->summary);
        }
    }
    if (cli_program.own) {
        fprintf(out, "\n`%sCOMMAND --help` prints a command's options.\n", cli_program.sim);
        return;
    }
    fprintf(out, "\n"
                 "`terrarium help sim COMMAND` prints a command's options.\n"
                 "example: terrarium sim run failover/after_quorum_logged (`sim list` lists the "
                 "bundled scenarios)\n"
                 "more: docs/understand/simulator.md\n");
}

static bool is_help(const char *word)
{
    return strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0 || strcmp(word, "help") == 0 ||
           strcmp(word, "--help-all") == 0;
}

/* ---- finding a command ---- */

/* Words that users mistake for commands, and the command to suggest for each. */
static const char *const meant[][2] = {
    {"get", "cli get"},
    {"set", "cli set"},
    {"ls", "cli ls"},
    {"create", "cli create"},
    {"delete", "cli delete"},
    {"stat", "cli stat"},
    {"shell", "cli"},
    {"client", "cli"},
    {"srvr", "word srvr"},
    {"mntr", "word mntr"},
    {"ruok", "word ruok"},
    {"start", "server"},
    {"check", "server --check"},
};

static int unknown_suggest(const char *word, const char *nearest)
{
    fprintf(cli_message(), "command: unknown: \"%s\"; nearest: \"%s\"\n", word, nearest);
    return CLI_USAGE;
}

/* Print what is wrong with the first word. */
static int unknown(const char *word)
{
    const char *words[COMMANDS_MAX + 2] = {"sim"};
    uint32_t count = 1;

    if (word[0] == '-') {
        cli_error(word, "options must follow the command, as in `terrarium server --help`");
        return CLI_USAGE;
    }
    if (span_has_suffix(span_text(word), ".scn") || span_has_suffix(span_text(word), ".cfg")) {
        fprintf(cli_message(),
                "command: unknown: \"%s\"; to use this file, run `terrarium %s %s`\n", word,
                span_has_suffix(span_text(word), ".scn") ? "sim run" : "server", word);
        return CLI_USAGE;
    }
    for (uint32_t i = 0; i < sizeof meant / sizeof meant[0]; i++) {
        if (strcmp(word, meant[i][0]) == 0) {
            return unknown_suggest(word, meant[i][1]);
        }
    }
    for (uint32_t i = 0; cli_program.commands[i] != NULL; i++) {
        const char *inner = sim_word(cli_program.commands[i]);

        if (inner != NULL && strcmp(word, inner) == 0) {
            return unknown_suggest(word, cli_program.commands[i]->name);
        }
        if (inner == NULL) {
            words[count++] = cli_program.commands[i]->name;
        }
    }
    words[count] = NULL;
    return cli_unknown("command", word, words);
}

static int unknown_sim(const char *word)
{
    const char *words[COMMANDS_MAX + 1];
    uint32_t count = 0;

    if (cli_program.own && span_has_suffix(span_text(word), ".scn")) {
        fprintf(cli_message(), "command: unknown: \"%s\"; to use this file, run `%srun %s`\n", word,
                cli_program.sim, word);
        return CLI_USAGE;
    }
    for (uint32_t i = 0; cli_program.commands[i] != NULL; i++) {
        if (sim_word(cli_program.commands[i]) != NULL) {
            words[count++] = sim_word(cli_program.commands[i]);
        }
    }
    words[count] = NULL;
    return cli_unknown(cli_program.own ? "command" : "sim", word, words);
}

/* NULL: there is no such command. */
static const struct cli_command *find(const char *word, bool sim)
{
    for (uint32_t i = 0; cli_program.commands[i] != NULL; i++) {
        const struct cli_command *command = cli_program.commands[i];
        const char *inner = sim_word(command);

        if (sim == (inner != NULL) && strcmp(sim ? inner : command->name, word) == 0) {
            return command;
        }
    }
    return NULL;
}

/* `words` may be empty. `help`: print the help of the command instead of running it. */
static int run(int count, char **words, bool help)
{
    bool sim_given = count > 0 && strcmp(words[0], "sim") == 0;
    bool sim = sim_given || cli_program.own;
    const struct cli_command *command;

    if (cli_program.lacks_simulator && count > 0 &&
        (sim_given || strcmp(words[0], "test-server") == 0 || strcmp(words[0], "incident") == 0)) {
        cli_error(words[0],
                  "this command needs the simulator, which is not installed; " GET_SIMULATOR);
        return CLI_USAGE;
    }
    count -= sim_given ? 1 : 0;
    words += sim_given ? 1 : 0;
    if (count == 0 || is_help(words[0])) {
        help = help || count > 0;
        (sim ? sim_usage : usage)(help ? stdout : stderr);
        return help ? CLI_OK : CLI_USAGE;
    }
    command = find(words[0], sim);
    if (command == NULL) {
        return sim ? unknown_sim(words[0]) : unknown(words[0]);
    }
    if (command->shared != NULL && command->shared->begin != NULL &&
        !command->shared->begin(count - 1, words + 1)) {
        return CLI_USAGE;
    }
    if (help) {
        cli_help_all(command, stdout);
        return CLI_OK;
    }
    if (!cli_outputs_are_safe(command, count - 1, words + 1)) {
        return CLI_USAGE;
    }
    return command->run(command, count - 1, words + 1);
}

/* Report output that could not be written. A closed pipe (`| head`) is not an error. */
static int check_output(int code)
{
    struct pollfd out = {.fd = STDOUT_FILENO};
    bool lost = ferror(stdout) != 0;

    errno = 0;
    lost = fflush(stdout) != 0 || lost;
    // NOLINTNEXTLINE(clang-analyzer-unix.Errno): glibc keeps the 0 if nothing was left to write
    if (!lost || errno == EPIPE || (poll(&out, 1, 0) == 1 && (out.revents & POLLERR) != 0)) {
        return code;
    }
    cli_error("standard output",
              errno != 0 ? strerror(errno) : "the output could not be written completely");
    return code == CLI_OK ? CLI_USAGE : code;
}

int cli_main(int argc, char **argv)
{
    bool help = argc > 2 && is_help(argv[1]);

    return check_output(run(argc - (help ? 2 : 1), argv + (help ? 2 : 1), help));
}
