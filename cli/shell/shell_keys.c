#include "cli/shell/shell_keys.h"

#include "cli/cli.h"
#include "cli/server/server_tls.h"
#include "command/files.h"
#include "protocol/config/config.h"

#include <stdlib.h>
#include <string.h>

static bool keys_add(struct shell_keys *keys, const char *what, struct span text)
{
    if (text.len + 2 > sizeof keys->text - keys->len) {
        cli_error(what, "the client configuration is too long");
        return false;
    }
    memcpy(keys->text + keys->len, text.at, text.len);
    keys->len += text.len;
    keys->text[keys->len++] = '\n';
    return true;
}

bool shell_keys_add_property(struct shell_keys *keys, const char *property)
{
    const char *pair = property + 2; /* the text after -D */

    if (strchr(pair, '=') == NULL) {
        cli_error(property, "expected -DKEY=VALUE, such as -Dzookeeper.client.secure=true");
        return false;
    }
    return keys_add(keys, property, span_text(pair));
}

bool shell_keys_add_file(struct shell_keys *keys, const char *path)
{
    struct cli_text file;
    bool fits;

    if (!cli_read_text(path, &file)) {
        return false;
    }
    fits = keys_add(keys, path, span_make(file.at, file.len));
    free(file.at);
    return fits;
}

static struct tls_context *keys_make(const struct config *config)
{
    static struct server_tls_texts texts; /* static, since the context points to it */
    struct tls_settings settings;
    struct tls_context *context;
    char why[1200];
    const char *unsupported =
        server_tls_read(&settings, &texts, &config->client_tls, "zookeeper.ssl.", SERVER_TLS_DIALS);

    if (unsupported == NULL) {
        unsupported = server_tls_check_types(&config->client_tls, SERVER_TLS_DIALS);
    }
    if (unsupported != NULL) {
        snprintf(why, sizeof why, "%s%s", settings.prefix, unsupported);
        cli_error("TLS", why);
        return NULL;
    }
    settings.trust_system = true; /* as Java's client does */
    context = tls_context_make(&settings, why, sizeof why);
    if (context == NULL) {
        cli_error("TLS", why);
    }
    return context;
}

bool shell_keys_open(const struct shell_keys *keys, struct tls_context **context,
                     struct bytes *login)
{
    static const char server[] = "myid=1\n"; /* makes the text a valid server configuration */
    char text[SHELL_KEYS_BYTES + sizeof server];
    struct mem_heap heap;
    struct config config;
    struct config_error error;
    char why[512];
    struct text printed;
    bool fine = true;

    *context = NULL;
    memcpy(text, keys->text, keys->len);
    memcpy(text + keys->len, server, sizeof server - 1);
    mem_heap_init(&heap, UINT64_MAX);
    if (config_parse(&config, &heap.mem, span_make(text, keys->len + sizeof server - 1), &error) !=
        ERR_OK) {
        text_init(&printed, why, sizeof why);
        config_error_print(&error, &printed);
        cli_error("client configuration", why);
        return false;
    }
    if (span_is(config_other(&config, "zookeeper.client.secure"), "true")) {
        *context = keys_make(&config);
        fine = *context != NULL;
    }
    fine = fine && (login == NULL || shell_login_read(&keys->login, &config, login));
    config_drop(&config);
    return fine;
}
