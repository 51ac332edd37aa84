/* report_json.c - prints the report as one JSON object (docs/failover/incidents.md). */
#include "cli/incident/report.h"
#include "command/json.h"

static const char *const entry_words[] = {
#define X(name, word) [ENTRY_##name] = (word),
    ENTRY_MAP(X)
#undef X
};

static void put_time(struct json *json, const char *key, int64_t ms)
{
    if (ms == INCIDENT_NEVER || ms == INCIDENT_BEFORE) {
        json_put_null(json, key);
    } else {
        json_put_str(json, key, moment_print(ms).at);
    }
}

static void put_known(struct json *json, const char *key, int64_t number, bool is_known)
{
    if (is_known) {
        json_put_i64(json, key, number);
    } else {
        json_put_null(json, key);
    }
}

static void put_servers(struct json *json, const struct incident *incident)
{
    json_put_list(json, "servers");
    for (uint32_t i = 0; i < incident->server_count; i++) {
        const struct server *server = &incident->servers[i];

        json_put_map(json, nullptr);
        json_put_i64(json, "id", server->id);
        json_put_bool(json, "observer", server->observes);
        json_put_bool(json, "has_log", server->has_log);
        if (server->has_log) {
            json_put_str(json, "product", server->is_terrarium ? "terrarium" : "apache");
            json_put_str(json, "release", server->release);
        }
        put_known(json, "offset_ms", server->offset_ms, server->is_aligned);
        json_map_end(json);
    }
    json_list_end(json);
}

static void put_session(struct json *json, const struct incident *incident,
                        const struct session *session)
{
    const char *path = session->paths;

    json_put_id(json, "session", session->id);
    put_known(json, "timeout_ms", session->timeout_ms, session->timeout_ms > 0);
    if (session->host != 0) {
        json_put_str(json, "client", (const char *)incident->hosts.at + session->host);
    }
    put_known(json, "ephemeral_count", session->ephemerals, session->ephemerals != INCIDENT_NONE);
    json_put_list(json, "ephemerals");
    for (uint32_t i = 0; i < session->path_count; i++, path += strlen(path) + 1) {
        json_put_str(json, nullptr, path);
    }
    json_list_end(json);
}

static void put_fault(struct json *json, const struct fault *fault)
{
    static const char *const words[] = {[FAULT_KILL] = "crash",
                                        [FAULT_POWER] = "power",
                                        [FAULT_STOP] = "stop",
                                        [FAULT_FREEZE] = "freeze",
                                        [FAULT_CUT] = "partition",
                                        [FAULT_FREEZE_OR_CUT] = "freeze-or-partition",
                                        [FAULT_SILENT] = "freeze-partition-or-power",
                                        [FAULT_DISK] = "disk",
                                        [FAULT_HAND_OVER] = "hand-over"};

    json_put_str(json, "fault", words[fault->kind]);
    put_time(json, "until", fault->to_ms);
}

static void put_details(struct json *json, const struct incident *incident,
                        const struct entry *entry)
{
    if (entry->kind == ENTRY_LEADER) {
        put_known(json, "epoch", entry->term->epoch, entry->term->epoch != INCIDENT_NONE);
        put_time(json, "since", entry->term->ms);
    } else if (entry->kind == ENTRY_GAP) {
        put_time(json, "until", entry->until_ms);
        json_put_id(json, "zxid_before", entry->gap->before.zxid);
        json_put_id(json, "zxid_after", entry->gap->after.zxid);
    } else if (entry->kind == ENTRY_EXPIRY) {
        put_session(json, incident, entry->session);
    } else if (entry->kind == ENTRY_CAUSE) {
        json_put_id(json, "session", entry->session->id);
    } else if (entry->kind == ENTRY_ATTEMPT) {
        json_put_id(json, "session", entry->sign->a);
    } else if (entry->kind == ENTRY_FAULT) {
        put_fault(json, entry->fault);
    } else if (entry->kind == ENTRY_SILENCE) {
        put_time(json, "since", entry->sign->quiet_from_ms);
    } else if (entry->kind == ENTRY_PAUSED || entry->kind == ENTRY_SLOW_FSYNC) {
        json_put_i64(json, "least_ms", entry->sign->a);
        json_put_i64(json, "most_ms", entry->sign->b);
    } else if (entry->kind == ENTRY_LEAVES) {
        json_put_bool(json, "timeout", entry->sign->by_timeout);
    } else if (entry->kind == ENTRY_DROPS) {
        json_put_i64(json, "follower", entry->sign->a);
    }
}

static void put_entries(struct json *json, const struct report *report, const char *key,
                        bool are_inferred)
{
    static char buffer[REPORT_SENTENCE_BYTES];

    json_put_list(json, key);
    for (uint32_t i = 0; i < report->entries.count; i++) {
        const struct entry *entry = &report->entries.at[i];
        struct text text;

        if (entry->is_inferred != are_inferred) {
            continue;
        }
        text_init(&text, buffer, sizeof buffer);
        report_entry_text(report->incident, entry, &text);
        json_put_map(json, nullptr);
        put_time(json, "time", entry->ms);
        json_put_bool(json, "estimate", entry->is_estimate);
        json_put_str(json, "kind", entry_words[entry->kind]);
        put_known(json, "server", entry->server, entry->server != INCIDENT_NONE);
        put_details(json, report->incident, entry);
        json_put_str(json, "text", buffer);
        json_map_end(json);
    }
    json_list_end(json);
}

static void put_replay(struct json *json, const struct report *report)
{
    static const char *const words[] = {[GOAL_FIRST_LEADER] = "first-leader",
                                        [GOAL_LEADER] = "leader",
                                        [GOAL_LAST_LEADER] = "last-leader",
                                        [GOAL_EXPIRY] = "expiry",
                                        [GOAL_SURVIVOR] = "survivor"};
    const struct plan *plan = report->plan;

    json_put_map(json, "replay");
    put_time(json, "from", plan->zero_ms);
    put_time(json, "to", plan->end_ms);
    json_put_str(json, "servers", report->servers == nullptr ? "builtin" : report->servers);
    json_put_str(json, "violation", plan->violation);
    json_put_u64(json, "left_out", plan->left_out);
    json_put_list(json, "events");
    for (uint32_t i = 0; i < plan->goals.count; i++) {
        const struct goal *goal = &plan->goals.at[i];
        char buffer[400];
        struct text text;

        text_init(&text, buffer, sizeof buffer);
        report_goal_text(report->incident, goal, &text);
        json_put_map(json, nullptr);
        json_put_str(json, "kind", words[goal->kind]);
        json_put_bool(json, "reproduced", goal->is_reproduced);
        json_put_u64(json, "line", goal->line);
        json_put_str(json, "text", buffer);
        json_map_end(json);
    }
    json_list_end(json);
    json_map_end(json);
}

void report_print_json(const struct report *report)
{
    const struct incident *incident = report->incident;
    struct json json = json_begin_file(stdout);

    put_time(&json, "first", incident->first_ms);
    put_time(&json, "last", incident->last_ms);
    put_known(&json, "reference", incident->reference, incident->reference != INCIDENT_NONE);
    put_known(&json, "zone_ms", incident->zone_ms, incident->knows_zone);
    json_put_i64(&json, "tick_ms", incident->settings.tick_ms);
    json_put_i64(&json, "sync_limit", incident->settings.sync_ticks);
    put_servers(&json, incident);
    put_entries(&json, report, "observed", false);
    put_entries(&json, report, "inferred", true);
    json_put_list(&json, "not_known");
    for (uint32_t i = 0; i < incident->notes.count; i++) {
        json_put_str(&json, nullptr, incident->notes.at[i]);
    }
    json_list_end(&json);
    if (report->plan->has_run) {
        put_replay(&json, report);
    } else {
        json_put_null(&json, "replay");
    }
    json_end_line(&json);
}
