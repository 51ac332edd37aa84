/* testing_sasl.c - turns --user and --jaas into options of the scenario's cluster line. */
#include "base/strings.h"
#include "cli/testserver/testing.h"
#include "command/command.h"
#include "command/files.h"
#include "sim/zk/zk_sasl.h"

#include <stdlib.h>

#define JAAS_BYTES_MAX 6000u /* it shares ZK_CONFIG_MAX with the other settings */

static_assert(TESTING_USERS_MAX == ZK_ACCESS_USERS_MAX, "the limit is that of users=");

/* Append to the text of a quoted scenario word. */
static void put_escaped(struct bytes *out, struct span part)
{
    for (size_t i = 0; i < part.len; i++) {
        char buffer[8];
        struct text text;

        text_init(&text, buffer, sizeof(buffer));
        text_quoted(&text, span_make(part.at + i, 1));
        bytes_raw(out, buffer, text.len);
    }
}

bool testing_sasl_add_user(struct testing_sasl *sasl, const char *user)
{
    struct zk_sasl_user parsed;

    if (!zk_sasl_user_read(span_text(user), &parsed)) {
        cli_error("--user", "expected " ZK_SASL_FORM "; use --jaas for other users");
        return false;
    }
    if (sasl->user_count == TESTING_USERS_MAX) {
        cli_error("--user", "at most 32 users can be given; use --jaas for more");
        return false;
    }
    sasl->users[sasl->user_count++] = user;
    return true;
}

static bool put_jaas(const char *path, struct bytes *out)
{
    struct cli_text file;
    bool fits;

    if (!cli_read_text(path, &file)) {
        return false;
    }
    fits = file.len <= JAAS_BYTES_MAX;
    if (fits) {
        bytes_str(out, " jaas=\"");
        put_escaped(out, span_make(file.at, file.len));
        bytes_u8(out, '"');
    } else {
        cli_error(path, "test-server takes a JAAS file of at most 6000 bytes; remove the sections "
                        "that the servers do not use");
    }
    free(file.at);
    return fits;
}

bool testing_sasl_write(const struct testing_sasl *sasl, struct bytes *out)
{
    for (uint32_t i = 0; i < sasl->user_count; i++) {
        const char *before = i == 0 ? " users=\"" : ",";
        struct zk_sasl_user user;

        (void)zk_sasl_user_read(span_text(sasl->users[i]), &user);
        bytes_str(out, before);
        put_escaped(out, user.name);
        bytes_u8(out, ':');
        put_escaped(out, user.password);
    }
    if (sasl->user_count > 0) {
        bytes_u8(out, '"');
    }
    return sasl->jaas == NULL || put_jaas(sasl->jaas, out);
}
