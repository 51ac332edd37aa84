/* zk_verbs_sasl.c - verbs for SASL: logins of clients, and the quorum credentials of servers. */
#include "protocol/client/client_login.h"
#include "protocol/config/properties.h"
#include "sim/zk/language/zk_settings.h"
#include "sim/zk/language/zk_verbs.h"
#include "sim/zk/zk_sasl.h"

static enum err refuse_user(struct guest_run *run)
{
    guest_warn(run, "invalid-user", span_text("expected " ZK_SASL_FORM));
    return ERR_FORMAT;
}

/* ---- clients ---- */

const struct guest_param zk_login_params[1] = {{.name = "USER", .kind = GUEST_TEXT}};

static enum err ask_login(struct guest_run *run, const struct guest_call *call,
                          const struct client_login *login)
{
    struct zk_ask op = {.op = CLIENT_OP_LOGIN};
    struct bytes request;

    bytes_init(&request, run->mem);
    client_ask_login(&request, login);
    return zk_ask_send(run, call, &op, &request);
}

enum err zk_run_login(struct guest_run *run, const struct guest_call *call)
{
    struct zk_sasl_user user;

    if (!zk_sasl_user_read(call->values[0].text, &user)) {
        return refuse_user(run);
    }
    return ask_login(run, call,
                     &(struct client_login){.credentials = {.mechanism = SASL_DIGEST_MD5,
                                                            .username = user.name,
                                                            .password = user.password}});
}

enum err zk_run_logout(struct guest_run *run, const struct guest_call *call)
{
    return ask_login(run, call, &(struct client_login){.credentials = {.mechanism = SASL_NONE}});
}

/* ---- servers ---- */

enum quorum_param {
    QUORUM_WHO,
    QUORUM_USER,
    QUORUM_CONFIG,
    QUORUM_JAAS
};
const struct guest_param zk_quorum_login_params[4] = {
    [QUORUM_WHO] = {.name = "WHO", .kind = GUEST_ROLE},
    [QUORUM_USER] = {.name = "USER", .kind = GUEST_TEXT, .flags = GUEST_OPTIONAL},
    [QUORUM_CONFIG] = {.name = "config",
                       .kind = GUEST_TEXT,
                       .flags = GUEST_KEYED,
                       .help = "zoo.cfg lines whose keys begin with quorum.auth."},
    [QUORUM_JAAS] = {.name = "jaas",
                     .kind = GUEST_TEXT,
                     .flags = GUEST_KEYED,
                     .help = "JAAS sections that replace those of jaas= in the cluster line"},
};

/* The checks assume that all servers agree on every other setting. */
static bool has_only_quorum_keys(struct guest_run *run, struct span lines)
{
    const struct span prefix = span_text("quorum.auth.");
    struct properties pair;
    enum err err;

    properties_init(&pair, run->mem, lines);
    do {
        err = properties_next(&pair);
    } while (err == ERR_OK && pair.key.len > prefix.len &&
             span_equal(span_make(pair.key.at, prefix.len), prefix));
    properties_drop(&pair);
    return err == ERR_MISSING;
}

enum err zk_run_quorum_login(struct guest_run *run, const struct guest_call *call)
{
    const struct guest_value *values = call->values;
    const struct guest_set *who = &values[QUORUM_WHO].set;
    const struct guest_value *jaas =
        values[QUORUM_JAAS].given ? &values[QUORUM_JAAS] : &run->options[ZK_OPTION_JAAS];
    char buffer[ZK_CONFIG_MAX];
    struct text lines;

    text_init(&lines, buffer, sizeof(buffer));
    if ((values[QUORUM_USER].given || values[QUORUM_JAAS].given) &&
        !zk_sasl_print_jaas(&run->options[ZK_OPTION_USERS], &values[QUORUM_USER], jaas, &lines)) {
        return refuse_user(run);
    }
    if (values[QUORUM_CONFIG].given) {
        if (!has_only_quorum_keys(run, values[QUORUM_CONFIG].text)) {
            guest_warn(run, "ignored-setting",
                       span_text("config= can only have keys that begin with quorum.auth."));
            return ERR_FORMAT;
        }
        text_span(&lines, values[QUORUM_CONFIG].text);
        text_char(&lines, '\n');
    }
    if (lines.len == 0 || lines.cut) {
        return lines.cut ? ERR_LONG : ERR_FORMAT;
    }
    ((struct zk_run *)run->state)->peers_log_in = true;
    return zk_settings_append(run, who, &lines);
}
