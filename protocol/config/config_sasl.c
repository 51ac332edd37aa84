/* config_sasl.c - the settings of SASL: the JAAS text, the rules for names, and the super users. */
#include "protocol/config/config_parse.h"
#include "protocol/config/config_rules.h"
#include "protocol/sasl/sasl_rules.h"

static bool sasl_key_is(struct span key, const char *prefix, struct span name)
{
    size_t len = strlen(prefix);

    return key.len == len + name.len && memcmp(key.at, prefix, len) == 0 &&
           span_equal(span_make(key.at + len, name.len), name);
}

/* ${NAME} is the key terrarium.jaas.NAME, or else a fact of the machine, such as user.home. */
static struct span sasl_find_property(const void *context, struct span name)
{
    const struct config *config = context;
    struct span found = span_text("");

    for (uint32_t i = 0; i < config->other_count; i++) {
        struct span key = config_plain_key(config->others[i].key);

        if (sasl_key_is(key, CONFIG_JAAS_KEY ".", name)) {
            return config->others[i].value;
        }
        if (sasl_key_is(key, "terrarium.fact.", name)) {
            found = config->others[i].value;
        }
    }
    return found;
}

static enum err sasl_refuse_text(const struct config *config, enum err err,
                                 const struct jaas_error *cause, struct config_error *error)
{
    char why[sizeof(error->why)];
    struct text out;

    text_init(&out, why, sizeof(why));
    text_quoted(&out, config->jaas_file);
    if (cause->line > 0) {
        text_format(&out, "%sline %u", out.len > 0 ? ", " : "", cause->line);
    }
    text_format(&out, "%s%s", out.len > 0 ? ": " : "", cause->why);
    return config_complain(error, err,
                           config->jaas_file.len > 0 ? CONFIG_JAAS_FILE_KEY : CONFIG_JAAS_KEY, why);
}

/* `needed_by` is the key that makes a missing section an error, or NULL. */
static enum err sasl_read_section(struct config *config, const struct jaas_wanted *wanted,
                                  const char *needed_by, struct sasl_credentials *credentials,
                                  struct config_error *error)
{
    struct jaas_error cause;
    enum err err = jaas_credentials(config->sasl.jaas, wanted, credentials, &cause);
    char why[sizeof(error->why)];
    struct text out;

    if (err != ERR_MISSING) {
        return err == ERR_OK ? ERR_OK : sasl_refuse_text(config, err, &cause, error);
    }
    if (needed_by == NULL) {
        return ERR_OK;
    }
    text_init(&out, why, sizeof(why));
    text_str(&out, "needs a JAAS file with the section ");
    text_quoted(&out, wanted->name);
    text_format(&out, ", but %s", cause.why);
    return config_complain(error, ERR_MISSING, needed_by, why);
}

/* It replaces the password of a listed user "super", and adds no user. */
static enum err sasl_set_super_password(struct config *config)
{
    struct sasl_credentials *server = &config->sasl.server;
    size_t size = server->user_count * sizeof(*server->users);

    if (config->super_password.len == 0 || size == 0) {
        return ERR_OK;
    }
    config->sasl.users = mem_get(config->mem, size);
    if (config->sasl.users == NULL) {
        return ERR_MEMORY;
    }
    for (uint32_t i = 0; i < server->user_count; i++) {
        config->sasl.users[i] = server->users[i];
        if (span_is(server->users[i].name, "super")) {
            config->sasl.users[i].password = config->super_password;
        }
    }
    server->users = config->sasl.users;
    return ERR_OK;
}

static enum err sasl_read_sections(struct config *config, struct config_error *error)
{
    struct config_sasl *sasl = &config->sasl;
    const struct jaas_wanted server = {
        .name = config->sasl_client_port_context, .role = SASL_ACCEPTOR, .port = SASL_CLIENT_PORT};
    const struct jaas_wanted quorum_server = {
        .name = config->sasl_server_context, .role = SASL_ACCEPTOR, .port = SASL_QUORUM_PORT};
    const struct jaas_wanted quorum_learner = {
        .name = config->sasl_learner_context, .role = SASL_INITIATOR, .port = SASL_QUORUM_PORT};
    enum err err = sasl_read_section(config, &server, NULL, &sasl->server, error);

    if (err == ERR_OK && config->sasl_learner_required) {
        err = sasl_read_section(config, &quorum_learner, "quorum.auth.learnerRequireSasl",
                                &sasl->quorum_learner, error);
    }
    if (err == ERR_OK && config->sasl_enabled) {
        err = sasl_read_section(config, &quorum_server,
                                config->sasl_learner_required ? "quorum.auth.enableSasl" : NULL,
                                &sasl->quorum_server, error);
    }
    return err == ERR_OK ? sasl_set_super_password(config) : err;
}

/* Rules that no login uses cannot do harm, so they do not keep a server from starting. */
static enum err sasl_read_rules(struct config *config, struct config_error *error)
{
    char why[sizeof(error->why)];
    struct text out;
    enum err err;

    if (config->sasl.server.mechanism == SASL_NONE) {
        return ERR_OK;
    }
    text_init(&out, why, sizeof(why));
    err = sasl_rules_parse(config->mem, config->name_rules, &config->sasl.rules, &out);
    return err == ERR_OK ? ERR_OK : config_complain(error, err, "security.auth_to_local", why);
}

enum err config_sasl_read(struct config *config, struct config_error *error)
{
    const struct jaas_properties properties = {.find = sasl_find_property, .context = config};
    struct jaas_error cause;
    enum err err;

    if (config->jaas_text.len == 0) {
        return ERR_OK; /* tools do not read the JAAS file; config_check says if a server needs it */
    }
    err = jaas_parse(config->mem, config->jaas_text, &properties, &config->sasl.jaas, &cause);
    if (err != ERR_OK) {
        return sasl_refuse_text(config, err, &cause, error);
    }
    err = sasl_read_sections(config, error);
    return err == ERR_OK ? sasl_read_rules(config, error) : err;
}

void config_sasl_drop(struct config *config)
{
    struct config_sasl *sasl = &config->sasl;

    mem_put(config->mem, sasl->users, sasl->server.user_count * sizeof(*sasl->users));
    sasl_rules_drop(sasl->rules);
    jaas_drop(sasl->jaas);
}

size_t config_jaas_size(struct mem *mem, struct span text)
{
    struct properties pairs;
    size_t size = 0;
    size_t from = 0;

    properties_init(&pairs, mem, text);
    for (; properties_next(&pairs) == ERR_OK; from = pairs.pos) {
        if (span_is(config_plain_key(pairs.key), CONFIG_JAAS_KEY)) {
            size = pairs.pos - from;
        }
    }
    properties_drop(&pairs);
    return size;
}

bool config_has_sasl(const struct config *config)
{
    return config->sasl.server.mechanism != SASL_NONE ||
           config_has_provider(config, "SASLAuthenticationProvider");
}

struct span config_audit_user(const struct config *config)
{
    return config->sasl.server.principal.len > 0 ? config->sasl.server.principal
                                                 : config_other(config, "terrarium.fact.user.name");
}

bool config_is_super_user(const struct config *config, struct span name)
{
    static const char prefix[] = "superUser.";
    bool found = span_equal(name, config->super_user);

    for (uint32_t i = 0; i < config->other_count && !found; i++) {
        struct span key = config_plain_key(config->others[i].key);

        found = key.len >= sizeof(prefix) - 1 && memcmp(key.at, prefix, sizeof(prefix) - 1) == 0 &&
                span_equal(name, config->others[i].value);
    }
    return found && name.len > 0;
}
