#include "base/codec/sums.h"
#include "base/text.h"
#include "cli/cli.h"

#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

/* digest.c - `terrarium digest`: prints the hash of a user and password, as ACLs and superDigest
 * store it. Source: Apache's DigestAuthenticationProvider. */

#define DIGEST_TEXT_MAX 1024u

bool cli_read_password(const char *command, char *buffer, int size)
{
    struct termios before;
    struct termios silent;
    bool hidden = isatty(STDIN_FILENO) && tcgetattr(STDIN_FILENO, &before) == 0;
    bool got;

    if (hidden) {
        silent = before;
        silent.c_lflag &= ~(tcflag_t)ECHO;
        fputs("password: ", stderr);
        (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &silent);
    }
    got = fgets(buffer, size, stdin) != NULL;
    if (hidden) {
        (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &before);
        fputs("\n", stderr);
    }
    if (!got) {
        cli_error(command, "no password on standard input");
        return false;
    }
    buffer[strcspn(buffer, "\r\n")] = '\0';
    return true;
}

static bool digest_is_text(struct span rest)
{
    size_t size = 1;

    while (rest.len > 0 && size > 0) {
        size = text_utf8_size(rest);
        rest = span_make(rest.at + size, rest.len - size);
    }
    return size > 0;
}

/* `text` is "USER:PASSWORD". */
static int digest_print(const char *text, enum sums_digest algorithm)
{
    uint8_t sum[SUMS_DIGEST_MAX];
    char printed[SUMS_DIGEST_MAX * 2];
    struct span whole = span_text(text);

    if (!digest_is_text(whole)) {
        cli_error("digest", "the user name and password must be valid UTF-8");
        return CLI_USAGE;
    }
    sums_base64(span_make(sum, sums_digest(algorithm, whole, sum)), printed);
    printf("%.*s:%s\n", (int)strcspn(text, ":"), text, printed);
    return CLI_OK;
}

static int digest_main(const struct cli_command *command, int argc, char **argv)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    enum sums_digest algorithm = SUMS_SHA1;
    char text[DIGEST_TEXT_MAX];
    const char *user = NULL;
    const char *value;
    size_t len;
    int option;

    while ((option = cli_next(&parse, &value)) != CLI_END) {
        if (option == CLI_HELP || option == CLI_BAD) {
            return option == CLI_HELP ? CLI_OK : CLI_USAGE;
        }
        if (option != CLI_WORD && !sums_digest_find(span_text(value), &algorithm)) {
            cli_error(
                value,
                "unknown digest algorithm; use a name such as SHA1, SHA-256, SHA-512 or SHA3-256");
            return CLI_USAGE;
        }
        if (option == CLI_WORD && user != NULL) {
            cli_error(value, "unexpected argument");
            return CLI_USAGE;
        }
        user = option == CLI_WORD ? value : user;
    }
    len = user == NULL ? 0 : strlen(user);
    if (len == 0 || user[0] == ':' || len + 2 >= sizeof text) {
        cli_error("digest", "expected a user name, for example: terrarium digest super");
        return CLI_USAGE;
    }
    memcpy(text, user, len + 1);
    if (strchr(user, ':') == NULL) {
        text[len] = ':';
        if (!cli_read_password("digest", text + len + 1, (int)(sizeof text - len - 1))) {
            return CLI_USAGE;
        }
    }
    return digest_print(text, algorithm);
}

static const struct cli_option digest_options[] = {
    {.name = "alg",
     .value = "NAME",
     .help = "hash algorithm; must match the servers'\n"
             "DigestAuthenticationProvider.digestAlg\n"
             "(default: SHA1)"},
};

const struct cli_command cli_digest = {
    .name = "digest",
    .usage = "digest [--alg NAME] USER[:PASSWORD]",
    .summary = "Prints the password hash for digest authentication. The output is USER:HASH, the\n"
               "format of superDigest in zoo.cfg and of ACLs with the digest scheme. If you omit\n"
               "PASSWORD, it is read from standard input, which keeps it out of the shell\n"
               "history and the output of `ps`.",
    CLI_OPTIONS(digest_options),
    .example = "terrarium digest super",
    .run = digest_main,
};
