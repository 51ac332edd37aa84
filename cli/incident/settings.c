#include "cli/incident/settings.h"

#include "base/array.h"
#include "base/ensure.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/strings.h"
#include "protocol/config/properties.h"

#include <stdio.h>

/* A scenario may give each of these to Apache too, or Apache never sees it. */
static const char *const kept_keys[] = {"minSessionTimeout",
                                        "maxSessionTimeout",
                                        "snapCount",
                                        "commitLogCount",
                                        "maxClientCnxns",
                                        "maxCnxns",
                                        "globalOutstandingLimit",
                                        "leaderServes",
                                        "syncEnabled",
                                        "forceSync",
                                        "reconfigEnabled",
                                        "extendedTypesEnabled",
                                        "localSessionsEnabled",
                                        "localSessionsUpgradingEnabled",
                                        "terrarium.leaderSilenceMs",
                                        "terrarium.confirmHeartbeats"};
static_assert(ARRAY_COUNT(kept_keys) == SETTINGS_KEYS);

/* Such a value needs no quotes in a scenario. */
static bool is_number_or_word(struct span value)
{
    for (size_t i = 0; i < value.len; i++) {
        const uint8_t c = value.at[i];

        if (c != '-' && (c < '0' || c > '9') && ((c | 0x20u) < 'a' || (c | 0x20u) > 'z')) {
            return false;
        }
    }
    return value.len < SETTINGS_VALUE_BYTES;
}

static void take_number(struct span value, int64_t *number)
{
    int64_t parsed;

    if (text_parse_i64(value, &parsed) == ERR_OK && parsed > 0 && parsed <= SETTINGS_NUMBER_MAX) {
        *number = parsed;
    }
}

static void take_member(struct settings *settings, int64_t id, struct span line)
{
    uint32_t at = 0;

    while (at < settings->member_count && settings->members[at].id != id) {
        at++;
    }
    if (at < SETTINGS_SERVERS_MAX) {
        settings->members[at] = (struct settings_member){id, span_contains(line, ":observer")};
        settings->member_count += at == settings->member_count ? 1 : 0;
    }
}

static void take_other(struct settings *settings, struct span key, struct span value)
{
    if (span_is(key, "tickTime")) {
        take_number(value, &settings->tick_ms);
    } else if (span_is(key, "initLimit")) {
        take_number(value, &settings->init_ticks);
    } else if (span_is(key, "syncLimit")) {
        take_number(value, &settings->sync_ticks);
    } else if (span_is(key, "dynamicConfigFile") && value.len > 0) {
        snprintf(settings->dynamic_file, sizeof settings->dynamic_file, "%.*s", (int)value.len,
                 (const char *)value.at);
    }
    settings->has_groups |= span_has_prefix(key, "group.") && !span_is(key, "group.id");
    for (uint32_t i = 0; i < SETTINGS_KEYS; i++) {
        if (span_is(key, kept_keys[i]) && value.len > 0 && is_number_or_word(value)) {
            snprintf(settings->values[i], SETTINGS_VALUE_BYTES, "%.*s", (int)value.len,
                     (const char *)value.at);
        }
    }
}

bool settings_read(struct settings *settings, struct span text)
{
    struct mem_heap heap;
    struct properties properties;
    bool has_members = false;
    bool has_required_key = false;

    mem_heap_init(&heap, UINT64_MAX);
    properties_init(&properties, &heap.mem, text);
    while (properties_next(&properties) == ERR_OK) {
        struct span key = properties.key;
        int64_t id;

        has_required_key |= span_is(key, "dataDir") || span_is(key, "tickTime");
        if (span_cut_prefix(&key, "server.") && text_parse_i64(key, &id) == ERR_OK && id >= 0) {
            settings->member_count = has_members ? settings->member_count : 0;
            has_members = true;
            take_member(settings, id, properties.value);
        } else {
            take_other(settings, properties.key, properties.value);
        }
    }
    properties_drop(&properties);
    return has_members || has_required_key;
}

uint32_t settings_count_observers(const struct settings *settings)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < settings->member_count; i++) {
        count += settings->members[i].observes ? 1 : 0;
    }
    return count;
}

const char *settings_value(const struct settings *settings, const char *key)
{
    for (uint32_t i = 0; i < SETTINGS_KEYS; i++) {
        if (strcmp(kept_keys[i], key) == 0) {
            return settings->values[i];
        }
    }
    UNREACHABLE();
}

/* Source: config_leader_silence_us. */
int64_t settings_leader_silence_ms(const struct settings *settings)
{
    int64_t ms = 0;

    (void)text_parse_i64(span_text(settings_value(settings, "terrarium.leaderSilenceMs")), &ms);
    if (ms < 0 || strcmp(settings_value(settings, "terrarium.confirmHeartbeats"), "false") == 0) {
        return -1;
    }
    return ms == 0 ? MAX(10'000, 5 * settings->tick_ms) : MAX(ms, 2 * settings->tick_ms);
}

void settings_print_config(const struct settings *settings, struct text *out)
{
    for (uint32_t i = 0; i < SETTINGS_KEYS; i++) {
        if (settings->values[i][0] != '\0') {
            text_format(out, "%s=%s\\n", kept_keys[i], settings->values[i]);
        }
    }
}
