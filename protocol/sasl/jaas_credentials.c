/* jaas_credentials.c - what the login modules of a section mean.
 *
 * Source: Apache ServerCnxnFactory.configureSaslLogin, SaslQuorumServerCallbackHandler and
 * SecurityUtils; Java's Krb5LoginModule. */
#include "base/minmax.h"
#include "base/text.h"
#include "protocol/sasl/jaas_parsed.h"
#include "protocol/sasl/sasl_directives.h"

#define USER_PREFIX "user_"

/* The reading of one section. After the first error, `err` stays. */
struct reading {
    struct jaas *jaas;
    struct jaas_section *section;
    struct jaas_error *error;
    enum err err;
};

static void complain(struct reading *reading, uint32_t line, const char *why)
{
    if (reading->err == ERR_OK) {
        reading->err = jaas_refuse(reading->error, ERR_FORMAT, line, why);
    }
}

/* The package does not matter: Java's vendors and Kafka have their own. */
static bool is_class(const struct jaas *jaas, const struct jaas_module *module, const char *name)
{
    struct span class = jaas_span(jaas, module->name);
    size_t from = class.len;

    while (from > 0 && class.at[from - 1] != '.') {
        from--;
    }
    return span_is(span_make(class.at + from, class.len - from), name);
}

static struct span value_of(struct reading *reading, const struct jaas_option *option, bool secret)
{
    struct span value = jaas_span(reading->jaas, option->value);
    char why[256];
    struct text out;

    if (!option->unset) {
        return value;
    }
    text_init(&out, why, sizeof(why));
    if (secret) {
        text_str(&out, "a password contains ${NAME}, but no such property is set");
    } else {
        text_str(&out, "the property ${");
        text_quoted(&out, span_make(value.at, MIN(value.len, 30)));
        text_str(&out, "} is not set");
    }
    text_str(&out, ": add -DNAME=VALUE to the JVM flags, or write the value itself");
    complain(reading, option->line, why);
    return span_text("");
}

/* The last option with this key counts. `at` is NULL if there is none. */
static struct span option_of(struct reading *reading, const struct jaas_module *module,
                             const char *key)
{
    for (uint32_t i = module->count; i-- > 0;) {
        const struct jaas_option *option = &reading->jaas->options[module->first + i];

        if (span_is(jaas_span(reading->jaas, option->key), key)) {
            return value_of(reading, option, strcmp(key, "password") == 0);
        }
    }
    return span_make(NULL, 0);
}

static struct span without_file_prefix(struct span path)
{
    return path.len > 5 && directives_is(span_make(path.at, 5), "file:")
               ? span_make(path.at + 5, path.len - 5)
               : path;
}

static void read_kerberos(struct reading *reading, const struct jaas_module *module,
                          enum sasl_role role, struct sasl_credentials *out)
{
    out->mechanism = SASL_GSSAPI;
    out->principal = option_of(reading, module, "principal");
    out->keytab = without_file_prefix(option_of(reading, module, "keyTab"));
    out->ticket_cache = option_of(reading, module, "ticketCache");
    out->use_keytab = directives_is(option_of(reading, module, "useKeyTab"), "true");
    out->use_ticket_cache = directives_is(option_of(reading, module, "useTicketCache"), "true");
    if (role == SASL_ACCEPTOR && !out->use_keytab) {
        complain(reading, module->line,
                 "a server needs its keys to accept Kerberos logins: add useKeyTab=true and "
                 "keyTab=\"PATH\" (the names are case-sensitive)");
    }
    if (!out->use_keytab && !out->use_ticket_cache) {
        complain(reading, module->line,
                 "Krb5LoginModule needs useKeyTab=true or useTicketCache=true; it cannot ask for a "
                 "password");
    }
    if (out->principal.len == 0 && (role == SASL_ACCEPTOR || !out->use_ticket_cache)) {
        complain(reading, module->line,
                 "Krb5LoginModule needs the name of the key in the keytab: add "
                 "principal=\"NAME/HOST@REALM\"");
    }
}

static void read_users(struct reading *reading, const struct jaas_module *module,
                       struct jaas_users *users)
{
    const size_t prefix = sizeof(USER_PREFIX) - 1;
    struct jaas *jaas = reading->jaas;

    for (uint32_t i = 0; i < module->count && reading->err == ERR_OK; i++) {
        const struct jaas_option *option = &jaas->options[module->first + i];
        struct span key = jaas_span(jaas, option->key);

        if (key.len <= prefix || memcmp(key.at, USER_PREFIX, prefix) != 0) {
            continue;
        }
        if (!mem_reserve(jaas->mem, &users->at, &users->room, users->count, sizeof(*users->at))) {
            reading->err = jaas_refuse(reading->error, ERR_MEMORY, 0, "out of memory");
            return;
        }
        users->at[users->count].name = span_make(key.at + prefix, key.len - prefix);
        users->at[users->count++].password = value_of(reading, option, true);
    }
}

static void read_acceptor(struct reading *reading, enum sasl_port port,
                          struct sasl_credentials *out)
{
    struct jaas_users *users = &reading->section->users[port];

    users->count = 0;
    for (uint32_t i = 0; i < reading->section->count; i++) {
        const struct jaas_module *module = &reading->jaas->modules[reading->section->first + i];

        if (port == SASL_CLIENT_PORT || is_class(reading->jaas, module, "DigestLoginModule")) {
            read_users(reading, module, users);
        }
    }
    out->users = users->at;
    out->user_count = users->count;
}

static void read_initiator(struct reading *reading, struct sasl_credentials *out)
{
    for (uint32_t i = 0; i < reading->section->count && out->username.len == 0; i++) {
        const struct jaas_module *module = &reading->jaas->modules[reading->section->first + i];

        out->username = option_of(reading, module, "username");
        out->password = option_of(reading, module, "password");
    }
    if (out->username.len == 0 || out->password.at == NULL) {
        complain(reading, reading->section->line,
                 "this section is used to log in, so it needs username=\"NAME\" and "
                 "password=\"PASSWORD\", or Krb5LoginModule");
    }
}

static enum err refuse_missing(const struct jaas *jaas, struct span name, struct jaas_error *error)
{
    const char *lead = "; it has ";
    struct text out;

    error->line = 0;
    text_init(&out, error->why, sizeof(error->why));
    text_str(&out, "the file has no section ");
    text_quoted(&out, name);
    for (uint32_t i = 0; jaas != NULL && i < jaas->section_count; i++) {
        text_str(&out, lead);
        text_quoted(&out, jaas_span(jaas, jaas->sections[i].name));
        text_str(&out, jaas->sections[i].count == 0 ? " (empty)" : "");
        lead = ", ";
    }
    return ERR_MISSING;
}

enum err jaas_credentials(struct jaas *jaas, const struct jaas_wanted *wanted,
                          struct sasl_credentials *credentials, struct jaas_error *error)
{
    struct reading reading = {.jaas = jaas, .error = error, .err = ERR_OK};
    struct sasl_credentials out = {.mechanism = SASL_DIGEST_MD5};

    for (uint32_t i = 0; jaas != NULL && i < jaas->section_count; i++) {
        if (span_equal(jaas_span(jaas, jaas->sections[i].name), wanted->name)) {
            reading.section = &jaas->sections[i];
        }
    }
    if (reading.section == NULL || reading.section->count == 0) {
        return refuse_missing(jaas, wanted->name, error);
    }
    for (uint32_t i = 0; i < reading.section->count && out.mechanism != SASL_GSSAPI; i++) {
        const struct jaas_module *module = &jaas->modules[reading.section->first + i];

        if (is_class(jaas, module, "Krb5LoginModule")) {
            read_kerberos(&reading, module, wanted->role, &out);
        }
    }
    if (out.mechanism == SASL_DIGEST_MD5 && wanted->role == SASL_ACCEPTOR) {
        read_acceptor(&reading, wanted->port, &out);
    } else if (out.mechanism == SASL_DIGEST_MD5) {
        read_initiator(&reading, &out);
    }
    if (reading.err == ERR_OK) {
        *credentials = out;
    }
    return reading.err;
}
