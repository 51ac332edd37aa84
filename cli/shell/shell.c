#include "cli/shell/shell.h"

#include "cli/cli.h"
#include "cli/shell/shell_keys.h"

#include <inttypes.h>
#include <locale.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* shell.c - `terrarium cli`: runs one command, commands from standard input, or a prompt. */

#define TIMEOUT_MS        30000
#define INTERRUPTED       130
#define REQUEST_BYTES_MAX 1048575u /* the default of jute.maxbuffer */
#define HISTORY_MAX       10000u   /* lines that `redo` can repeat */
#define HISTORY_SHOWN     10u
#define FIRST_PROMPT_MS   300 /* wait this long so that the first prompt can show CONNECTED */

/* ---- the session ---- */

static void shell_on_state(void *context, enum blocking_client_state state)
{
    struct shell *shell = context;
    const char *name = "SyncConnected";

    if (state == BLOCKING_CLIENT_AUTH_FAILED &&
        blocking_client_login_failure(shell->link)[0] != '\0') {
        fprintf(stderr, "terrarium: the SASL login failed: %s\n",
                blocking_client_login_failure(shell->link));
    }
    if (shell->quiet) {
        return;
    }
    switch (state) {
    case BLOCKING_CLIENT_CONNECTING:
        name = "Disconnected";
        break;
    case BLOCKING_CLIENT_CONNECTED:
        if (shell->link != NULL && blocking_client_read_only(shell->link)) {
            name = "ConnectedReadOnly";
        }
        break;
    case BLOCKING_CLIENT_EXPIRED:
        name = "Expired";
        break;
    case BLOCKING_CLIENT_CLOSED:
        name = "Closed";
        break;
    case BLOCKING_CLIENT_AUTH_FAILED:
        name = "AuthFailed";
        break;
    }
    shell_print_event(shell, name, "None", wire_null());
    if (state == BLOCKING_CLIENT_CONNECTED && shell->login.len > 0) {
        shell_print_event(shell, "SaslAuthenticated", "None", wire_null());
    }
}

static void shell_on_event(void *context, int32_t type, struct span path)
{
    struct shell *shell = context;

    client_watches_fire(&shell->watches, path, type);
    shell_print_event(shell, "SyncConnected", zk_event_name(type), path);
}

void shell_close(struct shell *shell)
{
    if (shell->link != NULL) {
        blocking_client_close(shell->link);
    }
}

/* After a command failed because there is no connection: print why. */
static void shell_explain(const struct shell *shell)
{
    const char *why = blocking_client_why(shell->link);

    if (shell->last_code == ZK_CONNECTIONLOSS && shell->ask.len > REQUEST_BYTES_MAX) {
        fprintf(stderr,
                "terrarium: the request has %" PRIu64
                " bytes, but servers accept at most %u unless jute.maxbuffer is raised\n",
                (uint64_t)shell->ask.len, REQUEST_BYTES_MAX);
    } else if (shell->last_code == ZK_SESSIONCLOSEDREQUIRESASLAUTH) {
        fprintf(stderr, "terrarium: the server requires a login: use -user with -password-file, "
                        "-kerberos, -keytab, or -Djava.security.auth.login.config=FILE\n");
    } else if (why[0] != '\0') {
        fprintf(stderr, "terrarium: %s\n", why);
    }
}

bool blocking_socketect(struct shell *shell, const char *server)
{
    struct blocking_client_options options = {
        .servers = server,
        .timeout_ms = shell->timeout_ms,
        .read_only = shell->read_only,
        .keys = shell->keys,
        .on_state = shell_on_state,
        .on_event = shell_on_event,
        .context = shell,
        .slow_told = shell->quiet && isatty(STDERR_FILENO),
        .login = bytes_span(&shell->login),
    };
    char *kept = strdup(server);
    const char *why = "out of memory";
    struct blocking_client *link;

    shell_close(shell);
    link = kept == NULL ? NULL : blocking_client_open(&options, &why);
    if (link == NULL) {
        free(kept);
        cli_error(server, why);
        return false;
    }
    blocking_client_drop(shell->link);
    free(shell->server);
    shell->link = link;
    shell->server = kept;
    client_watches_drop(&shell->watches);
    client_watches_init(&shell->watches, &shell->heap.mem);
    if (shell->wait_for_connection && !blocking_client_await(link, shell->timeout_ms, true)) {
        bool refused = blocking_client_get_state(link) == BLOCKING_CLIENT_AUTH_FAILED;

        (void)shell_fail(refused ? ZK_AUTHFAILED : ZK_CONNECTIONLOSS, NULL);
        shell_explain(shell);
        shell_close(shell);
        return false;
    }
    return true;
}

void shell_prompt(const struct shell *shell, char *buffer, size_t size)
{
    const char *state = "NOT_CONNECTED";

    if (shell->link != NULL) {
        switch (blocking_client_get_state(shell->link)) {
        case BLOCKING_CLIENT_CONNECTING:
            state = "CONNECTING";
            break;
        case BLOCKING_CLIENT_CONNECTED:
            state = blocking_client_read_only(shell->link) ? "CONNECTEDREADONLY" : "CONNECTED";
            break;
        case BLOCKING_CLIENT_EXPIRED:
        case BLOCKING_CLIENT_CLOSED:
            state = "CLOSED";
            break;
        case BLOCKING_CLIENT_AUTH_FAILED:
            state = "AUTH_FAILED";
            break;
        }
    }
    snprintf(buffer, size, "[zk: %s(%s) %u] ", shell->server, state, shell->line_number);
}

/* ---- lines ---- */

static const char *shell_line_of(const struct shell *shell, uint32_t number)
{
    return number < shell->line_room ? shell->lines[number] : NULL;
}

/* Keep `line` under `number`, and replace the older one there. */
static void shell_keep_line(struct shell *shell, uint32_t number, const char *line)
{
    if (number >= shell->line_room) {
        uint32_t capacity = number < 64 ? 64 : 2 * number;
        char **lines = realloc(shell->lines, capacity * sizeof *lines);

        if (lines == NULL) {
            return;
        }
        memset(lines + shell->line_room, 0, (capacity - shell->line_room) * sizeof *lines);
        shell->lines = lines;
        shell->line_room = capacity;
    }
    line = strdup(line); /* a copy, since it may be the line that is replaced */
    free(shell->lines[number]);
    shell->lines[number] = (char *)(uintptr_t)line;
    if (number >= HISTORY_MAX) {
        free(shell->lines[number - HISTORY_MAX]);
        shell->lines[number - HISTORY_MAX] = NULL;
    }
}

static int shell_run_command(struct shell *shell, const struct shell_command *command,
                             const struct shell_words *words)
{
    struct shell_args args = {0};
    int result = SHELL_FAILED;

    if (command->options == NULL) {
        args.count = words->count;
        args.words = (const char **)(uintptr_t)words->at;
        return command->run(shell, &args);
    }
    if (shell_args_parse(&args, words, command->options, command->required)) {
        if (args.count < command->words_min ||
            (command->words_max > 0 && args.count > command->words_max)) {
            result = shell_usage_of(command);
        } else {
            shell->last_code = ZK_OK;
            result = command->run(shell, &args);
            if (shell->hints) {
                shell_hint(command, &args, shell->last_code);
            }
        }
    } else if (shell->hints) {
        shell_hint_usage(command);
    }
    shell_args_drop(&args);
    return result;
}

/* Commands that need no connection, but report when there is none. */
static bool shell_is_local(const struct shell_command *command)
{
    return command->run == shell_do_quit || command->run == shell_do_redo ||
           command->run == shell_do_history || command->run == shell_do_print_watches ||
           command->run == shell_do_connect;
}

int shell_run_words(struct shell *shell, const struct shell_words *words)
{
    const struct shell_command *command = shell_command_find(words->at[0]);
    int result = SHELL_OK;

    if (command == NULL) {
        shell_usage();
        fprintf(stderr, "Command not found: Command not found %s\n", words->at[0]);
        if (shell->hints) {
            shell_hint_command(words->at[0]);
        }
        return SHELL_NOT_FOUND;
    }
    if (shell_is_local(command)) {
        result = shell_run_command(shell, command, words);
        if (!blocking_client_alive(shell->link) && !shell->quit && result == SHELL_OK) {
            printf("Not connected\n");
        }
    } else if (blocking_client_alive(shell->link)) {
        result = shell_run_command(shell, command, words);
        if (result != SHELL_OK) {
            shell_explain(shell);
        }
    } else {
        printf("Not connected\n");
        result = SHELL_FAILED;
    }
    return result;
}

void shell_run_line(struct shell *shell, const char *line)
{
    struct shell_words words;

    if (!shell_words_split(&words, line)) {
        cli_error("cli", "out of memory");
        return;
    }
    if (words.count > 0) {
        shell_keep_line(shell, shell->line_number, line);
        shell->exit_code = shell_run_words(shell, &words);
        shell->line_number++;
    }
    shell_words_drop(&words);
    (void)fflush(stdout);
}

/* ---- commands of the shell itself ---- */

int shell_do_close(struct shell *shell, const struct shell_args *args)
{
    (void)args;
    shell_close(shell);
    return SHELL_OK;
}

int shell_do_quit(struct shell *shell, const struct shell_args *args)
{
    (void)args;
    shell_close(shell);
    shell->quit = true;
    return shell->exit_code;
}

int shell_do_history(struct shell *shell, const struct shell_args *args)
{
    uint32_t last = shell->line_number;

    (void)args;
    for (uint32_t i = last > HISTORY_SHOWN ? last - HISTORY_SHOWN : 0; i <= last; i++) {
        const char *line = shell_line_of(shell, i);

        printf("%u - %s\n", i, line == NULL ? "null" : line);
    }
    return SHELL_OK;
}

int shell_do_redo(struct shell *shell, const struct shell_args *args)
{
    const char *line;
    struct shell_words words;
    int64_t number;
    int result = SHELL_FAILED;

    if (args->count < 2) {
        return SHELL_OK;
    }
    if (!shell_number("redo", args->words[1], INT32_MIN, INT32_MAX, &number)) {
        return SHELL_FAILED;
    }
    line =
        number < 0 || number >= shell->line_number ? NULL : shell_line_of(shell, (uint32_t)number);
    if (line == NULL) {
        fprintf(stderr, "Command index out of range\n");
        return SHELL_FAILED;
    }
    if (!shell_words_split(&words, line)) {
        return SHELL_FAILED;
    }
    if (strcmp(words.at[0], "redo") == 0) {
        fprintf(stderr, "No redoing redos\n");
    } else {
        shell_keep_line(shell, shell->line_number, line);
        result = shell_run_words(shell, &words);
    }
    shell_words_drop(&words);
    return result;
}

int shell_do_connect(struct shell *shell, const struct shell_args *args)
{
    char *server = strdup(args->count >= 2 ? args->words[1] : shell->server);
    bool done = server != NULL && blocking_socketect(shell, server);

    free(server);
    return done ? SHELL_OK : SHELL_FAILED;
}

/* ---- the terminal ---- */

static void shell_run_terminal(struct shell *shell)
{
    struct shell_edit *edit = shell_edit_open(shell);
    const char *line;

    if (edit == NULL) {
        shell_run_input(shell);
        return;
    }
    printf("Line editing: libedit; Tab completes commands and paths\n");
    (void)blocking_client_await(shell->link, FIRST_PROMPT_MS, false);
    while (!shell->quit && (line = shell_edit_line(edit)) != NULL) {
        shell_run_line(shell, line);
    }
    if (!shell->quit) {
        printf("\n");
    }
    shell_edit_close(edit);
}

/* ---- the program ---- */

static void shell_on_signal(int number)
{
    (void)number;
    blocking_client_interrupt();
}

static void shell_catch_signals(void)
{
    struct sigaction action = {.sa_handler = shell_on_signal}; /* without SA_RESTART */

    sigemptyset(&action.sa_mask);
    (void)sigaction(SIGINT, &action, NULL);
    (void)sigaction(SIGTERM, &action, NULL);
    (void)signal(SIGPIPE, SIG_IGN);
}

struct shell_options {
    const char *server;
    const char *configuration;
    struct shell_keys keys;
    uint64_t timeout_ms;
    int first; /* index of the command in argv; argc when there is none */
};

/* Where the value of an option goes, if it is a text; otherwise NULL. */
static const char **shell_find_text_option(struct shell_options *options, const char *word)
{
    const struct {
        const char *name;
        const char **value;
    } texts[] = {
        {"-server", &options->server},
        {"-client-configuration", &options->configuration},
        {"-user", &options->keys.login.user},
        {"-password-file", &options->keys.login.password_file},
        {"-keytab", &options->keys.login.keytab},
    };

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        if (strcmp(word, texts[i].name) == 0) {
            return texts[i].value;
        }
    }
    return NULL;
}

/* Parse the options before the command, with a single dash as in zkCli. Results: CLI_OK, CLI_USAGE,
 * or -1 when help was printed. */
static int shell_parse(struct shell *shell, const struct cli_command *command, int argc,
                       char **argv, struct shell_options *options)
{
    static const char *const known[] = {"-server",
                                        "-timeout",
                                        "-r",
                                        "-waitforconnection",
                                        "-quiet",
                                        "-client-configuration",
                                        "-verbose",
                                        "-user",
                                        "-password-file",
                                        "-kerberos",
                                        "-keytab",
                                        NULL};
    const char *notes = NULL;
    int at = 0;

    while (at < argc && argv[at][0] == '-') {
        const char *word = argv[at++];
        const char **text = shell_find_text_option(options, word);
        bool takes = text != NULL || strcmp(word, "-timeout") == 0;

        if (strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0 ||
            strcmp(word, "--help-all") == 0) {
            cli_help(command, stdout);
            return -1;
        }
        if (takes && at == argc) {
            fprintf(stderr, "Error: no argument found for option %s\n", word);
            return CLI_USAGE;
        }
        if (text != NULL) {
            *text = argv[at++];
        } else if (strcmp(word, "-kerberos") == 0) {
            options->keys.login.kerberos = true;
        } else if (strcmp(word, "-timeout") == 0) {
            if (!cli_number("timeout", argv[at++], 0, UINT64_MAX, &options->timeout_ms)) {
                return CLI_USAGE;
            }
        } else if (strncmp(word, "-D", 2) == 0) {
            if (!shell_keys_add_property(&options->keys, word)) {
                return CLI_USAGE;
            }
        } else if (strcmp(word, "-r") == 0) {
            shell->read_only = true;
        } else if (strcmp(word, "-waitforconnection") == 0) {
            shell->wait_for_connection = true;
        } else if (strcmp(word, "-quiet") == 0 || strcmp(word, "-verbose") == 0) {
            notes = word;
        } else {
            argv[at - 1][strcspn(word, "=")] = '\0'; /* -server=HOST */
            return cli_unknown("cli", word, known);
        }
    }
    if (options->server[strspn(options->server, "0123456789")] == '\0') {
        cli_error("-server", "expected HOST:PORT, such as localhost:2181");
        return CLI_USAGE;
    }
    if (options->timeout_ms == 0 || options->timeout_ms > INT32_MAX) {
        cli_error("-timeout", "expected a number of milliseconds from 1 to 2147483647");
        return CLI_USAGE;
    }
    options->first = at;
    shell->quiet = notes == NULL ? at < argc : notes[1] == 'q';
    return CLI_OK;
}

static int shell_run(struct shell *shell, int argc, char **argv)
{
    struct shell_words words;

    shell->hints = argc > 0 || (isatty(STDIN_FILENO) && isatty(STDOUT_FILENO));
    if (argc > 0) {
        if (!shell_words_copy(&words, argc, argv)) {
            cli_error("cli", "out of memory");
            return CLI_DEFECT;
        }
        shell->exit_code = shell_run_words(shell, &words);
        for (int i = 1; i < argc && shell->exit_code != SHELL_OK; i++) {
            if (strcmp(argv[i], "-server") == 0) {
                cli_error("cli", "-server must come before the command");
            }
        }
        shell_words_drop(&words);
    } else {
        if (!shell->quiet) {
            printf("Welcome to ZooKeeper!\n");
        }
        if (isatty(STDIN_FILENO) && isatty(STDOUT_FILENO)) {
            shell_run_terminal(shell);
        } else {
            shell_run_input(shell);
        }
    }
    shell->print_watches = false; /* do not print the end of the session */
    shell_close(shell);
    return blocking_client_interrupted() ? INTERRUPTED : shell->exit_code;
}

static void shell_drop(struct shell *shell)
{
    blocking_client_drop(shell->link);
    client_watches_drop(&shell->watches);
    bytes_drop(&shell->ask);
    bytes_drop(&shell->login);
    for (uint32_t i = 0; i < shell->line_room; i++) {
        free(shell->lines[i]);
    }
    free(shell->lines);
    free(shell->server);
    tls_context_drop(shell->keys);
}

static int shell_main(const struct cli_command *command, int argc, char **argv)
{
    struct shell shell = {.print_watches = true};
    static struct shell_options options = {.server = "localhost:2181", .timeout_ms = TIMEOUT_MS};
    int result = shell_parse(&shell, command, argc, argv, &options);

    if (result != CLI_OK) {
        return result < 0 ? CLI_OK : result;
    }
    mem_heap_init(&shell.heap, UINT64_MAX);
    client_watches_init(&shell.watches, &shell.heap.mem);
    bytes_init(&shell.ask, &shell.heap.mem);
    bytes_init(&shell.login, &shell.heap.mem);
    if ((options.configuration != NULL &&
         !shell_keys_add_file(&options.keys, options.configuration)) ||
        !shell_keys_open(&options.keys, &shell.keys, &shell.login)) {
        shell_drop(&shell);
        return CLI_USAGE;
    }
    shell.timeout_ms = (uint32_t)options.timeout_ms;
    (void)setlocale(LC_CTYPE, "");
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    shell_catch_signals();
    if (!shell.quiet) {
        printf("Connecting to %s\n", options.server);
    }
    result = SHELL_FAILED;
    if (blocking_socketect(&shell, options.server)) {
        result = shell_run(&shell, argc - options.first, argv + options.first);
    }
    shell_drop(&shell);
    return result;
}

static const struct cli_option shell_help[] = {{0}};

const struct cli_command cli_shell = {
    .name = "cli",
    .usage = "cli [-server HOST:PORT[,HOST:PORT][/CHROOT]] [-timeout MS] [-r] [COMMAND...]",
    .summary = "Runs a ZooKeeper shell with the commands of zkCli.sh. It executes COMMAND if one\n"
               "is given. Otherwise it reads commands from standard input or from an interactive\n"
               "prompt. `terrarium cli help` lists the commands. The session closes when the\n"
               "shell exits, which deletes the ephemeral znodes of `create -e`.\n"
               "Exit code 1 means that COMMAND failed. Exit code 127 means that it is unknown.\n\n"
               "options:\n"
               "  -server HOSTS             servers to connect to (default: localhost:2181)\n"
               "  -timeout MS               session timeout (default: 30000)\n"
               "  -r                        allow connections to read-only servers\n"
               "  -waitforconnection        connect first, and exit with an error if no server\n"
               "                            responds within the session timeout\n"
               "  -quiet                    print only results (the default with a COMMAND)\n"
               "  -verbose                  also print connection messages, as zkCli.sh does\n"
               "  -client-configuration F   read ZooKeeper client properties from the file F,\n"
               "                            such as zookeeper.client.secure=true and the\n"
               "                            locations of the key store and trust store\n"
               "  -DKEY=VALUE               set one client property, such as the JAAS file\n"
               "                            (java.security.auth.login.config)\n"
               "  -user NAME                SASL user name, or Kerberos principal\n"
               "  -password-file F          log in with DIGEST-MD5 and the password in F\n"
               "  -kerberos                 log in with the Kerberos ticket from kinit\n"
               "  -keytab F                 log in with Kerberos and the keytab F",
    .example = "terrarium cli create /greeting \"hello world\"\n"
               "terrarium cli -server zk1:2181,zk2:2181 ls -s /\n"
               "terrarium cli <commands.txt",
    .page = "docs/reference/commands.md",
    .options = shell_help,
    .run = shell_main,
};
