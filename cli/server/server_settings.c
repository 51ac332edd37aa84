#include "cli/server/server_settings.h"

#include "cli/cli.h"
#include "command/files.h"
#include "protocol/config/properties.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Control characters would break the one-line format, and no server key accepts them. */
static bool settings_is_plain(struct span value)
{
    for (size_t i = 0; i < value.len; i++) {
        if (value.at[i] < ' ') {
            return false;
        }
    }
    return true;
}

int server_settings_print(const char *path)
{
    static const char prefix[] = "zookeeper.";
    struct cli_text text;
    struct mem_heap heap;
    struct properties pairs;
    enum err err;

    if (path == NULL) {
        cli_error("server", "--settings needs a configuration file");
        return CLI_USAGE;
    }
    if (!cli_read_text(path, &text)) {
        return CLI_USAGE;
    }
    mem_heap_init(&heap, UINT64_MAX);
    properties_init(&pairs, &heap.mem, span_make(text.at, text.len));
    while ((err = properties_next(&pairs)) == ERR_OK) {
        struct span key = pairs.key;

        if (key.len >= sizeof prefix - 1 && memcmp(key.at, prefix, sizeof prefix - 1) == 0) {
            key = span_make(key.at + sizeof prefix - 1, key.len - (sizeof prefix - 1));
        }
        if (settings_is_plain(key) && settings_is_plain(pairs.value)) {
            printf("%.*s=%.*s\n", (int)key.len, (const char *)key.at, (int)pairs.value.len,
                   (const char *)pairs.value.at);
        }
    }
    properties_drop(&pairs);
    free(text.at);
    return err == ERR_MISSING ? CLI_OK : CLI_USAGE;
}
