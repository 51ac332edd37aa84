#include "sim/zk/zk_sasl.h"

#include "protocol/config/properties.h"
#include "sim/zk/zk_guest.h"

#define MODULE " {\n    org.apache.zookeeper.server.auth.DigestLoginModule required"

static bool is_name(struct span name)
{
    for (size_t i = 0; i < name.len; i++) {
        uint8_t c = name.at[i];

        if (!(c >= 'a' && c <= 'z') && !(c >= 'A' && c <= 'Z') && !(c >= '0' && c <= '9') &&
            c != '-' && c != '_' && c != '.') {
            return false;
        }
    }
    return name.len > 0;
}

/* In a JAAS file, ${ begins the name of a property. */
static bool is_password(struct span password)
{
    for (size_t i = 0; i < password.len; i++) {
        uint8_t c = password.at[i];

        if (c < ' ' || c > '~' || (c == '{' && i > 0 && password.at[i - 1] == '$')) {
            return false;
        }
    }
    return password.len > 0;
}

bool zk_sasl_user_take(struct span *list, struct zk_sasl_user *user)
{
    const uint8_t *comma = list->len == 0 ? NULL : memchr(list->at, ',', list->len);
    size_t len = comma == NULL ? list->len : (size_t)(comma - list->at);
    const uint8_t *colon = len == 0 ? NULL : memchr(list->at, ':', len);
    size_t name_len;

    if (colon == NULL) {
        return false;
    }
    name_len = (size_t)(colon - list->at);
    user->name = text_trim(span_make(list->at, name_len));
    user->password = text_trim(span_make(colon + 1, len - name_len - 1));
    len += comma == NULL ? 0 : 1;
    *list = text_trim(span_make(list->at + len, list->len - len));
    return is_name(user->name) && is_password(user->password);
}

bool zk_sasl_user_read(struct span text, struct zk_sasl_user *user)
{
    return zk_sasl_user_take(&text, user) && text.len == 0;
}

static void put_option(struct text *jaas, const char *key, struct span name, struct span value)
{
    text_format(jaas, "\n    %s%.*s=\"", key, (int)name.len, (const char *)name.at);
    text_quoted(jaas, value);
    text_char(jaas, '"');
}

static bool put_server_section(struct text *jaas, struct span users)
{
    struct zk_sasl_user user;
    uint32_t count = 0;

    text_str(jaas, "Server" MODULE);
    do {
        if (!zk_sasl_user_take(&users, &user) || ++count > ZK_ACCESS_USERS_MAX) {
            return false;
        }
        put_option(jaas, "user_", user.name, user.password);
    } while (users.len > 0);
    text_str(jaas, ";\n};\n");
    return true;
}

static bool put_quorum_sections(struct text *jaas, struct span peer)
{
    struct zk_sasl_user user;

    if (!zk_sasl_user_read(peer, &user)) {
        return false;
    }
    text_str(jaas, "QuorumServer" MODULE);
    put_option(jaas, "user_", user.name, user.password);
    text_str(jaas, ";\n};\nQuorumLearner" MODULE);
    put_option(jaas, "username", span_text(""), user.name);
    put_option(jaas, "password", span_text(""), user.password);
    text_str(jaas, ";\n};\n");
    return true;
}

bool zk_sasl_print_jaas(const struct guest_value *users, const struct guest_value *peer,
                        const struct guest_value *jaas, struct text *config)
{
    char buffer[ZK_CONFIG_MAX];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    if (jaas->given) { /* first, so that errors have its line numbers */
        text_span(&text, jaas->text);
        text_char(&text, '\n');
    }
    if ((users->given && !put_server_section(&text, users->text)) ||
        (peer->given && !put_quorum_sections(&text, peer->text))) {
        return false;
    }
    if (text.len > 0) {
        properties_print(config, span_text("terrarium.jaas"), span_make(buffer, text.len));
        text_char(config, '\n');
    }
    config->cut = config->cut || text.cut;
    return true;
}

bool zk_sasl_print(const struct guest_value *options, struct text *config, struct text *why)
{
    const struct guest_value *users = &options[ZK_OPTION_USERS];
    const struct guest_value *peer = &options[ZK_OPTION_QUORUM_LOGIN];
    struct zk_sasl_user user;

    if (peer->given && !zk_sasl_user_read(peer->text, &user)) {
        text_str(why, "quorum-login= must be " ZK_SASL_FORM);
        return false;
    }
    if (!zk_sasl_print_jaas(users, peer, &options[ZK_OPTION_JAAS], config)) {
        text_str(why, "users= must be 1 to 32 users, separated by commas; each is " ZK_SASL_FORM);
        return false;
    }
    if (users->given) {
        text_str(config,
                 "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n");
    }
    if (peer->given) {
        text_str(config, "quorum.auth.enableSasl=true\nquorum.auth.learnerRequireSasl=true\n"
                         "quorum.auth.serverRequireSasl=true\n");
    }
    return true;
}
