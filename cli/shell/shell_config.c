#include "base/strings.h"
#include "cli/cli.h"
#include "cli/shell/shell.h"

#include "command/files.h"
#include "protocol/config/properties.h"
#include "protocol/config/quorum.h"
#include "tree/path.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* shell_config.c - commands that show or change the members of the ensemble. */

/* ---- config ---- */

enum {
    CONFIG_STAT,
    CONFIG_WATCH,
    CONFIG_CLIENTS
};

/* "<version> host:port,host:port", for the connect string of a program. */
static void config_print_clients(struct shell *shell, struct span text)
{
    struct properties properties;
    struct bytes hosts;
    char version[32] = "";
    const char *comma = "";

    properties_init(&properties, &shell->heap.mem, text);
    bytes_init(&hosts, &shell->heap.mem);
    while (properties_next(&properties) == ERR_OK) {
        const uint8_t *client;
        struct span value = properties.value;

        if (span_is(properties.key, "version")) {
            snprintf(version, sizeof version, "%.*s", (int)value.len, (const char *)value.at);
            continue;
        }
        if (properties.key.len < 7 || memcmp(properties.key.at, "server.", 7) != 0) {
            continue;
        }
        bytes_str(&hosts, comma);
        comma = ",";
        client = value.len == 0 ? NULL : memchr(value.at, ';', value.len);
        if (client != NULL) {
            struct span address =
                span_make(client + 1, (size_t)(value.at + value.len - client - 1));

            if (memchr(address.at, ':', address.len) == NULL) {
                bytes_raw(&hosts, "0.0.0.0:", 8);
            }
            bytes_raw(&hosts, address.at, address.len);
        }
    }
    printf("%s %.*s\n", version, (int)hosts.len, (const char *)hosts.at);
    bytes_drop(&hosts);
    properties_drop(&properties);
}

/* The configuration is outside every chroot: read it over a connection without one. */
static int32_t config_ask_whole(struct shell *shell, size_t hosts, struct client_answer *answer,
                                struct blocking_client **link)
{
    char *server = strdup(shell->server);
    struct blocking_client_options options = {.servers = server,
                                              .timeout_ms = shell->timeout_ms,
                                              .read_only = shell->read_only,
                                              .keys = shell->keys,
                                              .login = bytes_span(&shell->login)};
    const char *why;

    if (server == NULL) {
        return ZK_SYSTEMERROR;
    }
    server[hosts] = '\0';
    *link = blocking_client_open(&options, &why);
    if (*link != NULL) {
        bytes_clear(&shell->ask);
        client_ask_read(&shell->ask, OP_GET_DATA, span_text(PATH_CONFIG), false);
        blocking_client_ask(*link, bytes_span(&shell->ask), answer);
    } else {
        answer->code = ZK_CONNECTIONLOSS;
    }
    free(server);
    return answer->code;
}

static void config_show(struct shell *shell, const struct shell_args *args,
                        const struct wire_reply *reply)
{
    if (args->given[CONFIG_CLIENTS]) {
        config_print_clients(shell, reply->data);
    } else {
        shell_print_data(reply->data);
    }
    if (args->given[CONFIG_STAT]) {
        shell_print_stat(&reply->stat);
    }
}

int shell_do_config(struct shell *shell, const struct shell_args *args)
{
    size_t hosts = strcspn(shell->server, "/");
    bool chroot = shell->server[hosts] != '\0' && shell->server[hosts + 1] != '\0';
    struct blocking_client *link = NULL;
    struct client_answer answer;
    int32_t code;

    if (chroot && args->given[CONFIG_WATCH]) {
        fprintf(stderr, "terrarium: cli: config -w needs a connection without chroot\n");
        return SHELL_FAILED;
    }
    code = chroot ? config_ask_whole(shell, hosts, &answer, &link)
                  : shell_ask(shell,
                              &(struct wire_request){.type = OP_GET_DATA,
                                                     .path = span_text(PATH_CONFIG),
                                                     .watch = args->given[CONFIG_WATCH]},
                              &answer);
    if (code == ZK_OK) {
        config_show(shell, args, &answer.reply);
    }
    if (link != NULL) {
        blocking_client_close(link);
        blocking_client_drop(link);
    }
    return code == ZK_OK ? SHELL_OK : shell_fail(code, PATH_CONFIG);
}

/* ---- reconfig ---- */

enum {
    RECONFIG_STAT,
    RECONFIG_VERSION,
    RECONFIG_FILE,
    RECONFIG_MEMBERS,
    RECONFIG_ADD,
    RECONFIG_REMOVE
};

static int reconfig_complain(const char *message)
{
    fprintf(stderr, "%s\n", message);
    return SHELL_FAILED;
}

static int reconfig_check(const struct shell_args *args)
{
    bool whole = args->given[RECONFIG_FILE] || args->given[RECONFIG_MEMBERS];
    bool steps = args->given[RECONFIG_ADD] || args->given[RECONFIG_REMOVE];

    if (!whole && !steps) {
        return shell_usage_of(shell_command_find("reconfig"));
    }
    if (whole && steps) {
        return reconfig_complain(
            "Can't use -file or -members together with -add or -remove (mixing incremental and "
            "non-incremental modes is not allowed)");
    }
    if (args->given[RECONFIG_FILE] && args->given[RECONFIG_MEMBERS]) {
        return reconfig_complain(
            "Can't use -file and -members together (conflicting non-incremental modes)");
    }
    return SHELL_OK;
}

/* Parse the version in hexadecimal, as `config` prints it. */
static bool reconfig_version(const char *text, int64_t *version)
{
    bool minus = text[0] == '-';
    uint64_t value;

    if (text_parse_hex(span_text(text + (minus ? 1 : 0)), &value) != ERR_OK || value > INT64_MAX) {
        return false;
    }
    *version = minus ? -(int64_t)value : (int64_t)value;
    return true;
}

/* Append the members in a configuration file to `out`, in the form of the protocol. */
static bool reconfig_read_file(const char *path, struct mem *mem, struct bytes *out)
{
    struct membership membership;
    struct config_error error;
    struct cli_text file;
    char why[320];
    struct text text;
    enum err err;

    if (!cli_read(path, &file)) {
        return false;
    }
    err = membership_parse(&membership, mem, span_make(file.at, file.len), &error);
    free(file.at);
    if (err != ERR_OK) {
        text_init(&text, why, sizeof why);
        config_error_print(&error, &text);
        fprintf(stderr, "Error processing %s%s\n", path, why);
        return false;
    }
    membership_print(&membership, out);
    membership_drop(&membership);
    return true;
}

/* In lower case, like Apache's shell; null when it was not given. */
static struct span reconfig_text(struct bytes *buffer, const char *text)
{
    size_t from = buffer->len;

    if (text == NULL) {
        return wire_null();
    }
    for (const char *at = text; *at != '\0'; at++) {
        bytes_u8(buffer, (uint8_t)tolower((unsigned char)*at));
    }
    return bytes_tail(buffer, from);
}

static int reconfig_send(struct shell *shell, const struct wire_request *request, bool with_stat)
{
    struct client_answer answer;
    int32_t code = shell_ask(shell, request, &answer);

    if (code != ZK_OK) {
        return shell_fail(code, NULL);
    }
    printf("Committed new configuration:\n");
    shell_print_data(answer.reply.data);
    if (with_stat) {
        shell_print_stat(&answer.reply.stat);
    }
    return SHELL_OK;
}

int shell_do_reconfig(struct shell *shell, const struct shell_args *args)
{
    struct wire_request request = {.type = OP_RECONFIG};
    struct bytes rooms[3];
    int result = reconfig_check(args);

    if (result != SHELL_OK) {
        return result;
    }
    request.reconfig.config_id = -1;
    if (args->given[RECONFIG_VERSION] &&
        !reconfig_version(args->values[RECONFIG_VERSION], &request.reconfig.config_id)) {
        return reconfig_complain("-v must be followed by a long (configuration version)");
    }
    for (int i = 0; i < 3; i++) {
        bytes_init(&rooms[i], &shell->heap.mem);
    }
    request.reconfig.joining = reconfig_text(&rooms[0], args->values[RECONFIG_ADD]);
    request.reconfig.leaving = reconfig_text(&rooms[1], args->values[RECONFIG_REMOVE]);
    request.reconfig.members = reconfig_text(&rooms[2], args->values[RECONFIG_MEMBERS]);
    if (args->given[RECONFIG_FILE]) {
        if (!reconfig_read_file(args->values[RECONFIG_FILE], &shell->heap.mem, &rooms[2])) {
            result = SHELL_FAILED;
        }
        request.reconfig.members = bytes_span(&rooms[2]);
    }
    if (result == SHELL_OK) {
        result = reconfig_send(shell, &request, args->given[RECONFIG_STAT]);
    }
    for (int i = 0; i < 3; i++) {
        bytes_drop(&rooms[i]);
    }
    return result;
}
