#include "protocol/config/config.h"

#include "base/array.h"
#include "base/encoding.h"
#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/config/config_parse.h"
#include "protocol/config/config_rules.h"

#include <stddef.h>

/* -- the tables -- */

struct config_number {
    const char *key;
    size_t offset;
    int64_t initial, least, most;
};

struct config_flag {
    const char *key;
    size_t offset;
    bool initial;
};

struct config_word {
    const char *key;
    size_t offset;
    const char *initial;
};

static const struct config_number config_numbers[] = {
#define X(field, key, initial, least, most) \
    {key, offsetof(struct config, field), initial, least, most},
    CONFIG_NUMBER_MAP(X)
#undef X
};

static const struct config_flag config_flags[] = {
#define X(field, key, initial) {key, offsetof(struct config, field), initial},
    CONFIG_FLAG_MAP(X)
#undef X
};

static const struct config_word config_words[] = {
#define X(field, key, initial) {key, offsetof(struct config, field), initial},
    CONFIG_TEXT_MAP(X)
#undef X
};

static const struct config_number config_ratios[] = {
#define X(field, key, initial) {key, offsetof(struct config, field), initial, 0, 0},
    CONFIG_RATIO_MAP(X)
#undef X
};

static void *config_field(struct config *config, size_t offset)
{
    return (char *)config + offset;
}

static void config_defaults(struct config *config)
{
    for (size_t i = 0; i < ARRAY_COUNT(config_numbers); i++) {
        *(int64_t *)config_field(config, config_numbers[i].offset) = config_numbers[i].initial;
    }
    for (size_t i = 0; i < ARRAY_COUNT(config_flags); i++) {
        *(bool *)config_field(config, config_flags[i].offset) = config_flags[i].initial;
    }
    for (size_t i = 0; i < ARRAY_COUNT(config_words); i++) {
        *(struct span *)config_field(config, config_words[i].offset) =
            span_text(config_words[i].initial);
    }
    for (size_t i = 0; i < ARRAY_COUNT(config_ratios); i++) {
        *(int64_t *)config_field(config, config_ratios[i].offset) = config_ratios[i].initial;
    }
    config->compat = CONFIG_COMPAT_39;
    config->peer_type = MEMBER_PARTICIPANT;
    config->own_id = -1;
    config_tls_defaults(config);
}

/* -- values (see also config_values.c) -- */

static struct span config_nothing(void)
{
    return span_make(NULL, 0);
}

enum err config_refuse(struct config_parser *parser, enum err err, const char *why)
{
    config_error_set(parser->error, parser->properties.pair_line, parser->properties.key, why,
                     parser->properties.value);
    return err;
}

/* Keys that Apache compares with one lower-case word (FileTxnLog, Leader, ZooKeeperServer). Any
 * other value, including "false" and "true", keeps the default. */
static bool config_take_word(struct config_parser *parser, struct span key)
{
    struct config *config = parser->config;
    struct span value = parser->properties.value;

    if (span_is(key, "forceSync")) {
        config->force_sync = !span_is(value, "no");
    } else if (span_is(key, "leaderServes")) {
        config->leader_serves = !span_is(value, "no");
    } else if (span_is(key, "skipACL")) {
        config->skip_acl = span_is(value, "yes");
    } else {
        return false;
    }
    return true;
}

/* A decimal fraction as ppm: [-]digits[.digits]; digits after the sixth place are dropped. */
static enum err config_take_ratio(struct config_parser *parser, const struct config_number *entry)
{
    struct span value = parser->properties.value;
    bool negative = value.len > 0 && value.at[0] == '-';
    bool fraction = false;
    bool digits = false;
    int64_t ppm = 0;
    int64_t place = 1000000;

    for (size_t i = negative ? 1 : 0; i < value.len; i++) {
        uint8_t c = value.at[i];

        if (c == '.' && !fraction) {
            fraction = true;
            continue;
        }
        if (c < '0' || c > '9') {
            return config_refuse(parser, ERR_FORMAT, "is not a decimal fraction");
        }
        digits = true;
        if (fraction) {
            place /= 10;
            ppm += place * (c - '0');
        } else {
            ppm = ppm * 10 + INT64_C(1000000) * (c - '0');
            if (ppm > INT64_C(1000000000000)) {
                return config_refuse(parser, ERR_RANGE, "is too large");
            }
        }
    }
    if (!digits) {
        return config_refuse(parser, ERR_FORMAT, "is not a decimal fraction");
    }
    *(int64_t *)config_field(parser->config, entry->offset) = negative        ? -ppm
                                                              : ppm > 1000000 ? entry->initial
                                                                              : ppm;
    return ERR_OK;
}

/* It fits: undoing escapes never makes a text longer, and each pair is kept at most once. */
struct span config_keep(struct config_parser *parser, struct span span)
{
    uint8_t *at = parser->config->text + parser->text_len;

    ENSURE(parser->text_len + span.len <= parser->config->text_size);
    if (span.len > 0) {
        memcpy(at, span.at, span.len);
    }
    parser->text_len += span.len;
    return span_make(at, span.len);
}

static enum err config_take_other(struct config_parser *parser)
{
    struct config *config = parser->config;
    struct config_pair *pair;

    for (uint32_t i = 0; i < config->other_count; i++) {
        if (span_equal(config->others[i].key, parser->properties.key)) {
            config->others[i].value = config_keep(parser, parser->properties.value);
            config->others[i].line = parser->properties.pair_line;
            return ERR_OK;
        }
    }
    if (config->other_count == CONFIG_KEYS_MAX) {
        return config_refuse(parser, ERR_LONG, "exceeds the limit of 1024 unknown keys");
    }
    if (!mem_reserve(config->mem, &config->others, &parser->others_room, config->other_count,
                     sizeof(*config->others))) {
        return ERR_MEMORY;
    }
    pair = &config->others[config->other_count++];
    pair->key = config_keep(parser, parser->properties.key);
    pair->value = config_keep(parser, parser->properties.value);
    pair->line = parser->properties.pair_line;
    return ERR_OK;
}

/* -- pairs -- */

static enum err config_take_special(struct config_parser *parser, struct span key, bool *taken)
{
    struct config *config = parser->config;
    struct span value = parser->properties.value;

    *taken = true;
    config->has_admin_enabled = config->has_admin_enabled || span_is(key, "admin.enableServer");
    config->has_admin_address = config->has_admin_address || span_is(key, "admin.serverAddress");
    config->has_metrics_port = config->has_metrics_port || span_is(key, "metricsProvider.httpPort");
    config->has_multi_read_bytes =
        config->has_multi_read_bytes || span_is(key, "multiRead.maxResponseBytes");
    if (span_is(key, "peerType")) {
        if (config_is_word(value, "observer")) {
            config->peer_type = MEMBER_OBSERVER;
        } else if (config_is_word(value, "participant")) {
            config->peer_type = MEMBER_PARTICIPANT;
        } else {
            return config_refuse(parser, ERR_FORMAT, "must be observer or participant");
        }
        config->has_peer_type = true;
        return ERR_OK;
    }
    if (span_is(key, "terrarium.compat")) {
        if (span_is(value, "3.8")) {
            config->compat = CONFIG_COMPAT_38;
        } else if (span_is(value, "3.9")) {
            config->compat = CONFIG_COMPAT_39;
        } else {
            return config_refuse(parser, ERR_FORMAT, "must be 3.8 or 3.9");
        }
        return ERR_OK;
    }
    if (span_is(key, "terrarium.logLevel") && config_find_log_level(value) == CONFIG_LOG_UNKNOWN) {
        return config_refuse(parser, ERR_FORMAT, "must be DEBUG, INFO, WARN or ERROR");
    }
    if (span_is(key, "autopurge.purgeInterval")) {
        config->purge_ms = 0; /* overrides an earlier line */
        config->purge_hours = 0;
        if (value.len > 0 && (value.at[value.len - 1] < '0' || value.at[value.len - 1] > '9')) {
            return config_read_interval(parser, &config->purge_ms);
        }
        *taken = false; /* hours */
        return ERR_OK;
    }
    if (span_is(key, "observer.syncEnabled")) {
        return config_read_flag(parser, &config->sync_enabled);
    }
    if (span_is(key, "myid")) {
        int64_t id;

        if (text_parse_i64(value, &id) != ERR_OK || id < 0 || id == INT64_MAX) {
            return config_refuse(parser, ERR_FORMAT, "is not a server id");
        }
        config->own_id = id;
        return ERR_OK;
    }
    *taken = config_take_word(parser, key);
    return ERR_OK;
}

static const char config_empty_address[] = "127.0.0.1";

bool config_address_was_empty(struct span address)
{
    return address.at == (const uint8_t *)config_empty_address;
}

/* Java resolves an empty host name to the loopback address. Source: InetAddress.getByName. */
static struct span config_take_text(struct config_parser *parser, struct span key)
{
    bool is_address =
        span_is(key, "clientPortAddress") || span_is(key, "secureClientPortAddress") ||
        span_is(key, "admin.serverAddress") || span_is(key, "metricsProvider.httpHost");

    if (is_address && parser->properties.value.len == 0) {
        return span_text(config_empty_address);
    }
    return config_keep(parser, parser->properties.value);
}

static enum err config_take_table(struct config_parser *parser, struct span key, bool *taken)
{
    *taken = true;
    for (size_t i = 0; i < ARRAY_COUNT(config_numbers); i++) {
        if (span_is(key, config_numbers[i].key)) {
            return config_read_number(parser, config_numbers[i].least, config_numbers[i].most,
                                      config_field(parser->config, config_numbers[i].offset));
        }
    }
    for (size_t i = 0; i < ARRAY_COUNT(config_flags); i++) {
        if (span_is(key, config_flags[i].key)) {
            return config_read_flag(parser, config_field(parser->config, config_flags[i].offset));
        }
    }
    for (size_t i = 0; i < ARRAY_COUNT(config_ratios); i++) {
        if (span_is(key, config_ratios[i].key)) {
            return config_take_ratio(parser, &config_ratios[i]);
        }
    }
    for (size_t i = 0; i < ARRAY_COUNT(config_words); i++) {
        if (span_is(key, config_words[i].key)) {
            *(struct span *)config_field(parser->config, config_words[i].offset) =
                config_take_text(parser, key);
            return ERR_OK;
        }
    }
    return config_take_tls(parser, key, taken);
}

struct span config_plain_key(struct span key)
{
    static const char prefix[] = "zookeeper.";
    size_t len = sizeof(prefix) - 1;

    if (key.len > len && memcmp(key.at, prefix, len) == 0) {
        return span_make(key.at + len, key.len - len);
    }
    return key;
}

/* The value that `key` has in `config`. */
static struct config_value config_value_of(struct config *config, struct span key)
{
    struct config_value value = config_tls_value(config, key);

    key = span_is(key, "observer.syncEnabled") ? span_text("syncEnabled") : key;
    value.text = span_is(key, "peerType") ? span_text("participant") : value.text;
    for (size_t i = 0; i < ARRAY_COUNT(config_numbers); i++) {
        if (span_is(key, config_numbers[i].key)) {
            value.type = CONFIG_NUMBER;
            value.least = config_numbers[i].least;
            value.most = config_numbers[i].most;
            value.number = *(int64_t *)config_field(config, config_numbers[i].offset);
        }
    }
    for (size_t i = 0; i < ARRAY_COUNT(config_flags); i++) {
        if (span_is(key, config_flags[i].key)) {
            value.type = CONFIG_FLAG;
            value.number = *(bool *)config_field(config, config_flags[i].offset);
        }
    }
    for (size_t i = 0; i < ARRAY_COUNT(config_ratios); i++) {
        if (span_is(key, config_ratios[i].key)) {
            value.type = CONFIG_RATIO;
            value.number = *(int64_t *)config_field(config, config_ratios[i].offset);
        }
    }
    for (size_t i = 0; i < ARRAY_COUNT(config_words); i++) {
        if (span_is(key, config_words[i].key)) {
            value.text = *(struct span *)config_field(config, config_words[i].offset);
        }
    }
    return value;
}

struct config_value config_key_default(struct span key)
{
    struct config config = {0};

    config_defaults(&config);
    return config_value_of(&config, key);
}

enum err config_key_read(struct span key, struct span text, struct config_value *value)
{
    uint8_t buffer[CONFIG_VALUE_MAX];
    struct config config = {.text = buffer, .text_size = sizeof(buffer)};
    struct config_parser parser = {.config = &config, .properties = {.key = key, .value = text}};
    bool taken;
    enum err err;

    if (text.len > CONFIG_VALUE_MAX) {
        return ERR_LONG;
    }
    config_defaults(&config);
    err = config_take_special(&parser, key, &taken);
    if (err == ERR_OK && !taken) {
        err = config_take_table(&parser, key, &taken);
    }
    if (err == ERR_OK && config.snapshot_compression.len > 0 && !config_packs_snapshots(&config)) {
        err = ERR_FORMAT;
    }
    if (err != ERR_OK) {
        return err;
    }
    config.purge_hours += (config.purge_ms + 3599999) / 3600000;
    *value = config_value_of(&config, key);
    value->text = text.len == 0 && value->text.len > 0 ? value->text : text; /* ssl.clientAuth */
    return ERR_OK;
}

/* Does a later pair have the same key? As in Apache, only the last value has to be valid. */
static bool config_is_replaced(const struct config_parser *parser, struct span key)
{
    struct span text = parser->properties.text;
    size_t pos = parser->properties.pos;
    struct properties later;
    bool found = false;

    properties_init(&later, parser->config->mem, span_make(text.at + pos, text.len - pos));
    while (!found && properties_next(&later) == ERR_OK) {
        found = span_equal(config_plain_key(later.key), key);
    }
    properties_drop(&later);
    return found;
}

static enum err config_take_pair(struct config_parser *parser)
{
    struct span key = config_plain_key(parser->properties.key);
    bool taken;
    enum err err;

    if (parser->properties.value.len > CONFIG_VALUE_MAX && !span_is(key, CONFIG_JAAS_KEY)) {
        parser->properties.value = config_nothing();
        return config_refuse(parser, ERR_LONG, "is longer than 8192 bytes");
    }
    err =
        membership_builder_take(&parser->builder, parser->properties.key, parser->properties.value,
                                parser->properties.pair_line, parser->error, &taken);
    if (err != ERR_OK || taken) {
        return err;
    }
    err = config_take_special(parser, key, &taken);
    if (err == ERR_OK && !taken) {
        err = config_take_table(parser, key, &taken);
    }
    if (err != ERR_OK) {
        return config_is_replaced(parser, key) ? ERR_OK : err;
    }
    return taken ? ERR_OK : config_take_other(parser);
}

static enum err config_take_all(struct config_parser *parser)
{
    enum err err;

    while ((err = properties_next(&parser->properties)) == ERR_OK) {
        err = config_take_pair(parser);
        if (err != ERR_OK) {
            return err;
        }
    }
    if (err == ERR_FORMAT) {
        config_error_set(parser->error, parser->properties.pair_line, span_text(""),
                         "malformed \\u escape", config_nothing());
    }
    return err == ERR_MISSING ? ERR_OK : err;
}

static enum err config_parse_all(struct config_parser *parser)
{
    struct config *config = parser->config;
    enum err err = config_take_all(parser);

    if (err == ERR_OK && config->dynamic_file.len > 0 &&
        membership_builder_servers(&parser->builder) > 0) {
        return config_complain(parser->error, ERR_FORMAT, "dynamicConfigFile",
                               "is set, but this file also has server lines");
    }
    if (err == ERR_OK && membership_builder_servers(&parser->builder) > 0) {
        err = membership_build(&parser->builder, &config->membership, parser->error);
        config->has_membership = err == ERR_OK;
    }
    if (err != ERR_OK) {
        return err;
    }
    config_resolve(config);
    err = config_check_pairs(config, parser->error);
    if (err == ERR_OK) {
        err = config_sasl_read(config, parser->error);
    }
    if (err == ERR_OK) {
        err = config_check_membership(config, parser->error);
    }
    if (err == ERR_OK && config->own_id >= 0 && config->has_membership) {
        err = config_check(config, parser->error);
    }
    return err;
}

/* Shrink the array `others` to its count, so that config_drop knows its size. */
static enum err config_fit_others(struct config_parser *parser)
{
    struct config *config = parser->config;
    size_t size = sizeof(*config->others);
    struct config_pair *others;

    if (parser->others_room == config->other_count) {
        return ERR_OK;
    }
    others = mem_grow(config->mem, config->others, parser->others_room * size,
                      config->other_count * size);
    if (others == NULL) {
        return ERR_MEMORY;
    }
    config->others = others;
    parser->others_room = config->other_count;
    return ERR_OK;
}

static enum err config_parse_plain(struct config *config, struct mem *mem, struct span text,
                                   struct config_error *error)
{
    struct config made = {.mem = mem, .text_size = text.len + 1};
    struct config_parser parser = {.config = &made, .error = error};
    enum err err;

    if (text.len > CONFIG_TEXT_MAX && text.len - config_jaas_size(mem, text) > CONFIG_TEXT_MAX) {
        return config_complain(error, ERR_LONG, "", "the file is longer than 65536 bytes");
    }
    made.text = mem_get(mem, made.text_size);
    if (made.text == NULL) {
        return config_complain(error, ERR_MEMORY, "", "out of memory");
    }
    config_defaults(&made);
    membership_builder_init(&parser.builder, mem);
    properties_init(&parser.properties, mem, text);
    err = config_parse_all(&parser);
    if (err == ERR_OK) {
        err = config_fit_others(&parser);
    }
    properties_drop(&parser.properties);
    membership_builder_drop(&parser.builder);
    if (err == ERR_MEMORY) {
        (void)config_complain(error, ERR_MEMORY, "", "out of memory");
    }
    if (err != ERR_OK) {
        mem_put(mem, made.others, parser.others_room * sizeof(*made.others));
        made.others = NULL;
        made.other_count = 0;
        config_drop(&made);
        return err;
    }
    *config = made;
    return ERR_OK;
}

enum err config_parse(struct config *config, struct mem *mem, struct span text,
                      struct config_error *error)
{
    struct bytes buffer;
    enum err err;

    bytes_init(&buffer, mem);
    err = encoding_plain(&text, &buffer);
    err = err == ERR_OK
              ? config_parse_plain(config, mem, text, error)
              : config_complain(error, err, "", err == ERR_MEMORY ? "out of memory" : ENCODING_WHY);
    bytes_drop(&buffer);
    return err;
}

void config_drop(struct config *config)
{
    if (config == NULL || config->mem == NULL) {
        return;
    }
    config_sasl_drop(config);
    membership_drop(&config->membership);
    mem_put(config->mem, config->others, config->other_count * sizeof(*config->others));
    mem_put(config->mem, config->text, config->text_size);
    *config = (struct config){0};
}

enum err config_set_id(struct config *config, struct span myid, struct config_error *error)
{
    int64_t id;

    if (text_parse_i64(text_trim(myid), &id) != ERR_OK || id < 0 || id == INT64_MAX) {
        config_error_set(error, 0, span_text("myid"), "is not a server id", myid);
        return ERR_FORMAT;
    }
    config->own_id = id;
    return config_check(config, error);
}

enum err config_set_membership(struct config *config, struct span text, uint64_t version,
                               struct config_error *error)
{
    struct membership membership;
    enum err err = membership_parse(&membership, config->mem, text, error);

    if (err != ERR_OK) {
        return err;
    }
    membership.version = version;
    membership_drop(&config->membership);
    config->membership = membership;
    config->has_membership = true;
    config_resolve(config);
    return config_check_membership(config, error);
}

const struct member *config_own(const struct config *config)
{
    return config->standalone ? NULL : membership_find(&config->membership, config->own_id);
}

const struct member *config_listening(const struct config *config, const struct membership *members)
{
    if (config->standalone) {
        return members->count == 1 ? &members->members[0] : NULL;
    }
    return membership_find(members, config->own_id);
}

/* Prints nothing if there is no port. An empty host means all interfaces. */
static void config_print_address(struct span host, int64_t port, struct text *out)
{
    bool in_brackets;

    if (port == 0) {
        return;
    }
    host = host.len > 0 ? host : span_text("0.0.0.0");
    in_brackets = host.at[0] != '[' && memchr(host.at, ':', host.len) != NULL;
    text_str(out, in_brackets ? "[" : "");
    text_span(out, host);
    text_str(out, in_brackets ? "]:" : ":");
    text_i64(out, port);
}

void config_client_address(const struct config *config, const struct member *own, struct text *out)
{
    if (own != NULL && own->client.len > 0) {
        text_span(out, own->client);
        return;
    }
    config_print_address(config->client_address, config->client_port, out);
}

uint64_t config_dial_us(const struct config *config)
{
    bool use_reachability_timeout = config->multi_address && config->reachability_check &&
                                    config->reachability_check_ms < config->connect_ms;

    return config_us(use_reachability_timeout ? config->reachability_check_ms : config->connect_ms);
}

bool config_packs_snapshots(const struct config *config)
{
    return config_is_word(config->snapshot_compression, "gz") ||
           config_is_word(config->snapshot_compression, "snappy");
}

bool config_has_x509(const struct config *config)
{
    const struct member *own = config_listening(config, &config->membership);

    return config->secure_client_port > 0 || config->client_port_unification ||
           config_has_provider(config, "X509AuthenticationProvider") ||
           (own != NULL && own->secure.len > 0);
}

void config_secure_address(const struct config *config, const struct member *own, struct text *out)
{
    if (own != NULL && own->secure.len > 0) {
        text_span(out, own->secure);
        return;
    }
    config_print_address(config->secure_client_address, config->secure_client_port, out);
}

struct span config_other(const struct config *config, const char *key)
{
    for (uint32_t i = 0; i < config->other_count; i++) {
        if (span_is(config->others[i].key, key)) {
            return config->others[i].value;
        }
    }
    return span_make("", 0);
}

bool config_has_provider(const struct config *config, const char *name)
{
    static const char prefix[] = "authProvider.";
    size_t len = strlen(name);

    for (uint32_t i = 0; i < config->other_count; i++) {
        struct span key = config_plain_key(config->others[i].key);
        struct span value = config->others[i].value;

        if (key.len >= sizeof(prefix) && memcmp(key.at, prefix, sizeof(prefix) - 1) == 0 &&
            value.len >= len && memcmp(value.at + value.len - len, name, len) == 0) {
            return true;
        }
    }
    return false;
}

#define SILENCE_DEFAULT_MS    10000
#define SILENCE_DEFAULT_TICKS 5

uint64_t config_leader_silence_us(const struct config *config)
{
    bool is_set = config->leader_silence_ms > 0;
    int64_t wanted_ms = is_set ? config->leader_silence_ms : SILENCE_DEFAULT_MS;
    int64_t least_ms =
        config->tick_ms * (is_set ? CONFIG_SILENCE_TICKS_MIN : SILENCE_DEFAULT_TICKS);
    int64_t limit_ms = MAX(wanted_ms, least_ms);

    if (config->leader_silence_ms < 0 || !config->confirm_heartbeats ||
        limit_ms >= config->tick_ms * config->sync_ticks) {
        return 0;
    }
    return config_us(limit_ms);
}

uint64_t config_patience_us(const struct config *config, int64_t limit_ticks, uint32_t timeouts)
{
    const uint64_t limit_us = config_us(config->tick_ms) * (uint64_t)limit_ticks;
    uint64_t wait_us = config_us(MAX(SILENCE_DEFAULT_MS, config->tick_ms * SILENCE_DEFAULT_TICKS));

    for (uint32_t i = 0; i < timeouts && wait_us < limit_us; i++) {
        wait_us *= 2;
    }
    return MIN(wait_us, limit_us);
}
