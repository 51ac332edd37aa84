#include "sim/load/options.h"

#include "sim/inspect/checker.h"
#include "sim/load/file_hash.h"
#include "sim/load/guests.h"
#include "sim/load/host.h"
#include "sim/support/protocol_traits.h"

enum {
    PROGRAM,
    PROGRAMS,
    MEMORY,
    ACCEPT,
    CHECK,
    GUEST,
    PIPE,
    OPTIONS
};
static const struct cli_option options[OPTIONS] = {
    {"program", 0, "NAME=COMMAND",
     "run an unmodified program (docs/your-system/applications.md): app=\"java -jar app.jar "
     "{hosts}\"\n"
     "for the clients with program=app, or servers=WHAT or s3=WHAT, where WHAT is\n"
     "binary, binary:PATH, apache, apache:VERSION, apache:DIR or builtin; may be repeated"},
    {"programs", 0, "FILE",
     "read such commands from a file, with their configuration files and steps\n"
     "(docs/your-system/servers.md); --program overrides its entries; may be repeated"},
    {"program-memory", 0, "MIB",
     "end the run if a process of such a program uses more memory (default: 4096)"},
    {"accept-unsupported", 0, "NAME",
     "let such a program pass although it tries a feature that the simulator\n"
     "lacks, such as semget; the warning has the name; may be repeated"},
    {"check", 0, "COMMAND",
     "judge each world that passes with this command, which gets a folder with its\n"
     "output, files, history and znodes; exit code 1 and a message make a finding\n"
     "(docs/your-system/properties.md)"},
    {"guest", 0, "WHAT",
     "the protocol to test: a shared library (./lease.so), a program\n"
     "(\"python3 lease.py\") or the name of a built-in protocol"},
    {"pipe", 0, "json|binary",
     "the framing of the pipe to a --guest program (default: binary\nif the program offers it)"},
};

static bool has_programs_host(const struct cli_option *option)
{
    char name[32];

    if (cli_host.programs == NULL) {
        snprintf(name, sizeof(name), "--%s", option->name);
        cli_error(name, "this option is available only in the terrarium program");
    }
    return cli_host.programs != NULL;
}

static bool take(const struct cli_option *option, const char *value)
{
    switch (option - options) {
    case PROGRAM:
        return has_programs_host(option) && cli_host.programs->take(value);
    case PROGRAMS:
        return has_programs_host(option) && cli_host.programs->take_file(value);
    case MEMORY:
        return has_programs_host(option) && cli_host.programs->take_memory(value);
    case ACCEPT:
        return has_programs_host(option) && cli_host.programs->take_accepted(value);
    case CHECK:
        return checker_set(value);
    default: /* guests_take has applied --guest and --pipe, which affect how the rest is parsed */
        return true;
    }
}

static bool is_for_guest(void)
{
    uint32_t count;
    const struct guest *const *guests = cli_guests(&count);

    return (cli_program.own || guests_given_count() > 0) && count > 0 &&
           !protocol_traits_of(guests[0]).is_default;
}

const struct cli_shared cli_guest_options = {
    .options = &options[GUEST],
    .option_count = OPTIONS - GUEST,
    .begin = guests_take,
    .take = take,
    .is_for_guest = is_for_guest,
};
const struct cli_shared cli_scenario_options = {
    .options = options,
    .option_count = OPTIONS,
    .begin = guests_take,
    .take = take,
    .is_for_guest = is_for_guest,
    .zookeeper_only = GUEST,
};

static_assert(CLI_TESTED_BYTES >= CLI_PROGRAM_OPTIONS_BYTES + 8000, "with --guest and --check");

static struct cli_tested tested;
static bool tested_is_known;

static void put_options(char buffer[CLI_TESTED_BYTES])
{
    struct text text;

    text_init(&text, buffer, CLI_TESTED_BYTES);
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
        tested.has_programs = cli_traits().has_commands;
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
    snprintf(words, sizeof(words), "%s%s%s", cli_program.sim, command,
             tested_is_known ? tested.options : own);
    return words;
}
