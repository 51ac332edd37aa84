#include "sim/load/options.h"

#include "sim/inspect/checker.h"
#include "sim/load/file_hash.h"
#include "sim/load/guests.h"
#include "sim/load/host.h"
#include "sim/load/release.h"
#include "sim/support/release.h"

enum {
    PROGRAM,
    PROGRAMS,
    MEMORY,
    ACCEPT,
    CHECK,
    RELEASE,
    GUEST,
    PIPE,
    OPTIONS
};
static const struct cli_option options[OPTIONS] = {
    {"program", 0, "NAME=COMMAND",
     "run an unmodified program (docs/simulate/programs.md): app=\"java -jar app.jar {hosts}\"\n"
     "for the clients with program=app, or servers=WHAT or s3=WHAT, where WHAT is\n"
     "binary, binary:PATH, apache, apache:DIR or builtin; may be repeated"},
    {"programs", 0, "FILE",
     "read such commands from a file, with their configuration files and steps\n"
     "(docs/simulate/your-servers.md); --program overrides its entries; may be repeated"},
    {"program-memory", 0, "MIB",
     "end the run if a process of such a program uses more memory (default: 4096)"},
    {"accept-unsupported", 0, "NAME",
     "let such a program pass --strict although it tries a feature that the simulator\n"
     "lacks, such as inotify_init1; the warning has the name; may be repeated"},
    {"check", 0, "COMMAND",
     "judge each world that passes with this command, which gets a folder with its\n"
     "output, files, history and znodes; exit code 1 and a message make a finding\n"
     "(docs/simulate/properties.md)"},
    {"release", 0, "RELEASE",
     "run as in release " RELEASE_LIST ": with its server\n"
     "defaults and its quirks, which are old rules for programs that can hide a failure;\n"
     "overrides the `release` line of a scenario file"},
    {"guest", 0, "WHAT",
     "the protocol to test: a shared library (./lease.so), a program\n"
     "(\"python3 lease.py\") or the name of a built-in protocol"},
    {"pipe", 0, "json|binary",
     "the framing of the pipe to a --guest program (default: binary\nif the program offers it)"},
};

/* guests_take has already applied --guest and --pipe, since they affect how the rest is parsed. */
static bool take(const struct cli_option *option, const char *value)
{
    const struct cli_programs *host = cli_host.programs;
    char name[32];

    if (option == &options[CHECK]) {
        return checker_set(value);
    }
    if (option > &options[CHECK]) {
        return option != &options[RELEASE] || cli_release_set(value);
    }
    if (host == NULL) {
        snprintf(name, sizeof(name), "--%s", option->name);
        cli_error(name, "this option is available only in the terrarium program");
        return false;
    }
    if (option == &options[PROGRAM]) {
        return host->take(value);
    }
    if (option == &options[ACCEPT]) {
        return host->take_accepted(value);
    }
    return option == &options[PROGRAMS] ? host->take_file(value) : host->take_memory(value);
}

/* Only ZooKeeper has a maker. */
static bool is_for_guest(void)
{
    uint32_t count;
    const struct guest *const *guests = cli_guests(&count);

    return (cli_program.own || guests_given_count() > 0) && count > 0 && guests[0]->maker == NULL;
}

const struct cli_shared cli_release_options = {options + RELEASE, 1, NULL, take, NULL, 1};
const struct cli_shared cli_guest_options = {options + GUEST, 2, guests_take, take,
                                             is_for_guest,    0};
const struct cli_shared cli_scenario_options = {options, OPTIONS,      guests_take,
                                                take,    is_for_guest, GUEST};

static struct cli_tested tested;
static bool tested_is_known;

static void put_options(char room[CLI_TESTED_BYTES])
{
    struct text text;

    text_init(&text, room, CLI_TESTED_BYTES);
    text_str(&text, guests_options());
    text_str(&text, cli_host.programs == NULL ? "" : cli_host.programs->options());
    if (checker_command() != NULL) {
        text_str(&text, " --check ");
        cli_shell_word(&text, checker_command());
    }
}

const struct cli_tested *cli_tested(void)
{
    if (!tested_is_known) {
        put_options(tested.options);
        tested.hash = guests_hash() + command_hash(checker_command(), 0) +
                      (cli_host.programs == NULL ? 0 : cli_host.programs->hash());
        tested_is_known = true;
    }
    return &tested;
}

void cli_tested_set(const struct cli_tested *other)
{
    tested = *other;
    tested_is_known = true;
}

const char *cli_again(const char *command)
{
    static char words[CLI_TESTED_BYTES + 200];
    char own[CLI_TESTED_BYTES];

    put_options(own);
    snprintf(words, sizeof(words), "%s%s%s%s%s", cli_program.sim, command,
             tested_is_known ? tested.options : own, cli_release() == NULL ? "" : " --release ",
             cli_release() == NULL ? "" : cli_release());
    return words;
}
