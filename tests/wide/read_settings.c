/* Prints the effective settings of many configurations, and the log lines of a starting server.
 *
 * Each input line has fields separated by \x1e: the text of a zoo.cfg with \x1f for line breaks,
 * and then flags, as "SKEY=VALUE" for --set or "JKEY=VALUE" for a Java property. The output is the
 * log, and then one line: "=" and the fields KEY=VALUE, or "!" and the error. A line with "?"
 * before it means that the checks of a starting server refuse these settings.
 *
 * With RELEASED defined, it needs only the parser, so that it builds with an earlier release. */
#include "protocol/config/config.h"
#ifndef RELEASED
#include "cli/server/server_text.h"
#endif

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define FLAGS_MAX 8u

static void print_number(const char *prefix, const char *key, int64_t value)
{
    printf("\x1e%s%s=%" PRId64, prefix, key, value);
}

static void print_text(const char *prefix, const char *key, struct span value)
{
    printf("\x1e%s%s=", prefix, key);
    for (size_t i = 0; i < value.len; i++) {
        putchar(value.at[i] < ' ' ? ' ' : value.at[i]);
    }
}

static void print_tls(const char *prefix, const struct config_tls *tls)
{
#define X(field, key, initial) print_text(prefix, key, tls->field);
    CONFIG_TLS_TEXT_MAP(X)
#undef X
#define X(field, key, initial) print_number(prefix, key, tls->field);
    CONFIG_TLS_FLAG_MAP(X)
#undef X
    print_number(prefix, "handshakeDetectionTimeoutMillis", tls->detection_ms);
}

static void print_config(const struct config *config)
{
    const struct member *third = membership_find(&config->membership, 3);

    putchar('=');
#define X(field, key, ...) print_number("", key, config->field);
    CONFIG_NUMBER_MAP(X)
    CONFIG_FLAG_MAP(X)
    CONFIG_RATIO_MAP(X)
#undef X
#define X(field, key, initial) print_text("", key, config->field);
    CONFIG_TEXT_MAP(X)
#undef X
    print_tls("ssl.", &config->client_tls);
    print_tls("ssl.quorum.", &config->quorum_tls);
    print_number("", "purgeMs", config->purge_ms);
    print_number("", "observer.syncEnabled", config->sync_enabled);
    print_number("", "server.3", third == NULL ? 0 : third->addresses[0].quorum_port);
    print_number("", "superUser.1", config_is_super_user(config, span_text("sample")));
    print_number("", "authProvider.1", config_has_provider(config, "X509AuthenticationProvider"));
    print_number("", "myid", config->own_id);
    putchar('\n');
}

static void read_one(char *line)
{
    static char text[2 * CONFIG_TEXT_MAX];
    struct mem_heap heap;
    struct config config;
    struct config_error error = {.why = "see the log"};
    char *rest = NULL;
    bool starts = true;

    snprintf(text, sizeof text, "%s\n", strtok_r(line, "\x1e\n", &rest));
    for (char *at = text; (at = strchr(at, '\x1f')) != NULL;) {
        *at = '\n';
    }
#ifndef RELEASED
    struct server_flag flags[FLAGS_MAX];
    struct server_source source = {.path = "zoo.cfg", .flags = flags};
    struct server_log log = {.fd = STDOUT_FILENO};

    while (source.flag_count < FLAGS_MAX && (line = strtok_r(NULL, "\x1e\n", &rest)) != NULL) {
        flags[source.flag_count++] = (struct server_flag){.pair = line + 1, .java = line[0] == 'J'};
    }
    starts = server_text_complete(&source, text, sizeof text);
#endif
    mem_heap_init(&heap, UINT64_MAX);
    if (!starts || config_parse(&config, &heap.mem, span_text(text), &error) != ERR_OK) {
        printf("!%s %s\n", error.key, error.why);
        return;
    }
    config.own_id = config.own_id < 0 && !config.standalone ? 1 : config.own_id;
#ifndef RELEASED
    starts = server_check_settings(&log, &source, span_text(text), &config);
#endif
    if (config_check(&config, &error) != ERR_OK) {
        printf("!%s %s\n", error.key, error.why);
    } else {
        printf("%s", starts ? "" : "?the checks refuse it\n");
        print_config(&config);
    }
    config_drop(&config);
}

int main(void)
{
    static char line[CONFIG_TEXT_MAX];

    while (fgets(line, sizeof line, stdin) != NULL) {
        read_one(line);
        fflush(stdout); /* the log does not use this buffer */
    }
    return 0;
}
