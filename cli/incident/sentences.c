/* sentences.c - the words for each entry of the timeline, and for each goal of a replay. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "cli/incident/report.h"

#include <inttypes.h>

constexpr uint32_t NAMED_PATHS_MAX = 10; /* JSON has more */

struct moment_text report_duration(int64_t ms)
{
    const int64_t tenths = (MAX(ms, 0) + 50) / 100;
    struct moment_text text;

    if (ms < 1000) {
        snprintf(text.at, sizeof text.at, "%" PRId64 " ms", MAX(ms, 0));
    } else if (tenths < 6000) {
        snprintf(text.at, sizeof text.at, "%" PRId64 ".%" PRId64 " s", tenths / 10, tenths % 10);
    } else if (tenths < 72'000) {
        snprintf(text.at, sizeof text.at, "%" PRId64 " min", (tenths + 300) / 600);
    } else {
        snprintf(text.at, sizeof text.at, "%" PRId64 " h", (tenths + 18'000) / 36'000);
    }
    return text;
}

const char *report_fault_words(enum fault_kind kind)
{
    switch (kind) {
    case FAULT_KILL:
        return "crashed or was killed";
    case FAULT_POWER:
        return "lost power, or hung until it was restarted";
    case FAULT_STOP:
        return "was stopped";
    case FAULT_FREEZE:
        return "was frozen";
    case FAULT_CUT:
        return "was cut off from the other servers";
    case FAULT_FREEZE_OR_CUT:
        return "was either frozen or cut off from the other servers";
    case FAULT_SILENT:
        return "was frozen, cut off from the other servers, or without power";
    case FAULT_DISK:
        return "waited for its disk";
    case FAULT_HAND_OVER:
        return "was told to hand over its leadership";
    }
    UNREACHABLE();
}

static void put_clock(struct text *out, int64_t ms)
{
    text_str(out, moment_print(ms).at + MOMENT_CLOCK_AT);
}

static void put_server(struct text *out, int64_t id)
{
    if (id == INCIDENT_NONE) {
        text_str(out, "an unknown server");
    } else {
        text_format(out, "server %" PRId64, id);
    }
}

static void put_leader(const struct entry *entry, struct text *out)
{
    const struct term *term = entry->term;

    put_server(out, term->leader);
    text_str(out, term->ms < entry->ms ? " is already the LEADER" : " becomes the LEADER");
    if (term->epoch != INCIDENT_NONE) {
        text_format(out, " (epoch %" PRId64 ")", term->epoch);
    }
    if (term->is_inferred && term->leader != INCIDENT_NONE) {
        text_str(out, ". No log says so, but the other servers were its followers.");
    }
}

static void put_znodes(const struct session *session, struct text *out)
{
    const uint32_t named = MIN(session->path_count, NAMED_PATHS_MAX);
    const char *path = session->paths;

    if (session->ephemerals <= 0) {
        text_str(out, session->ephemerals == 0 ? "; it has no ephemeral znodes"
                                               : "; its ephemeral znodes are not known");
        return;
    }
    text_str(out, "; it loses ");
    for (uint32_t i = 0; i < named; i++, path += strlen(path) + 1) {
        text_format(out, "%s%s", i == 0 ? "" : ", ", path);
    }
    if (named < session->ephemerals) {
        text_format(out, "%s%" PRId64 "%s ephemeral znodes", named > 0 ? " and " : "",
                    session->ephemerals - named, named > 0 ? " more" : "");
    }
}

static void put_expiry(const struct incident *incident, const struct session *session,
                       struct text *out)
{
    text_format(out, "session 0x%" PRIx64 " %s (timeout %s", (uint64_t)session->id,
                session->is_certain ? "EXPIRES" : "may have expired",
                session->timeout_ms > 0 ? report_duration(session->timeout_ms).at : "not known");
    if (session->host != 0) {
        text_format(out, ", client %s", (const char *)incident->hosts.at + session->host);
    }
    text_char(out, ')');
    put_znodes(session, out);
    if (!session->is_certain) {
        text_str(
            out,
            ". The leader began to expire it, but the files do not show that a quorum agreed.");
    }
}

/* A new leader gives each session its whole timeout again. Deadlines are rounded up to a tick. */
static void put_cause(const struct incident *incident, const struct session *session,
                      struct text *out)
{
    const struct fault *cause = plan_find_cause(incident, session);
    const struct term *term = terms_find_at(incident, session->ms);
    const int64_t heard_ms = session->ms - session->timeout_ms;

    text_format(out,
                "session 0x%" PRIx64 " reached its deadline: the leader had no heartbeat since ",
                (uint64_t)session->id);
    if (term != nullptr && term->ms > heard_ms - 2 * incident->settings.tick_ms) {
        text_str(out, "it began to lead at ");
        put_clock(out, term->ms);
    } else {
        put_clock(out, heard_ms);
        text_format(out, " or up to %s earlier", report_duration(incident->settings.tick_ms).at);
    }
    if (cause != nullptr) {
        text_format(out, ". Its client may have depended on server %" PRId64 ", which %s.",
                    cause->server, report_fault_words(cause->kind));
    } else {
        text_str(out, ". No fault of a server explains that, so check the client and its network.");
    }
}

static void put_fault(const struct fault *fault, struct text *out)
{
    text_format(out, "server %" PRId64 " %s", fault->server, report_fault_words(fault->kind));
    if (fault->to_ms == INCIDENT_NEVER) {
        text_str(out, ", and does not return");
    } else if (fault->kind != FAULT_HAND_OVER) {
        text_format(out,
                    fault->kind <= FAULT_STOP ? ", and was away for about %s" : " for about %s",
                    report_duration(fault->to_ms - fault->from_ms).at);
    }
    text_format(out, ". %s", fault->evidence);
}

static void put_pause(const struct sign *sign, struct text *out)
{
    text_format(out, " logs that it did not run for %s", report_duration(sign->a).at);
    if (strcmp(report_duration(sign->a).at, report_duration(sign->b).at) != 0) {
        text_format(out, " to %s", report_duration(sign->b).at);
    }
}

void report_entry_text(const struct incident *incident, const struct entry *entry, struct text *out)
{
    const struct sign *sign = entry->sign;

    if (entry->kind > ENTRY_LEADER &&
        (entry->kind <= ENTRY_SILENCE || entry->kind == ENTRY_ATTEMPT)) {
        put_server(out, entry->server);
    }
    switch (entry->kind) {
    case ENTRY_LEADER:
        put_leader(entry, out);
        return;
    case ENTRY_STEPS_DOWN:
        text_str(out, " stops leading");
        return;
    case ENTRY_JOINS:
        text_str(out, " joins the leader");
        return;
    case ENTRY_LEAVES:
        text_str(out, sign->by_timeout ? " gives up its leader after a timeout"
                                       : " loses the connection to its leader");
        return;
    case ENTRY_DROPS:
        text_format(out, " gives up its follower, server %" PRId64 ", after a timeout", sign->a);
        return;
    case ENTRY_STARTS:
        text_str(out, " starts");
        return;
    case ENTRY_STOPS:
        text_str(out, " is told to stop");
        return;
    case ENTRY_FAILS:
        text_str(out, " exits with an error; its log has the reason");
        return;
    case ENTRY_PAUSED:
        put_pause(sign, out);
        return;
    case ENTRY_SLOW_FSYNC:
        text_format(out, " logs that an fsync took %s", report_duration(sign->a).at);
        return;
    case ENTRY_HANDS_OVER:
        text_str(out, " hands over its leadership");
        return;
    case ENTRY_SILENCE:
        text_format(out, " logs again; its previous line is %s old",
                    report_duration(sign->quiet_to_ms - sign->quiet_from_ms).at);
        return;
    case ENTRY_GAP:
        text_format(out, "NO WRITES for %s%s, until ", entry->is_inferred ? "about " : "",
                    report_duration(entry->until_ms - entry->ms).at);
        put_clock(out, entry->until_ms);
        return;
    case ENTRY_EXPIRY:
        put_expiry(incident, entry->session, out);
        return;
    case ENTRY_ATTEMPT:
        text_format(out,
                    " logs the expiry of session 0x%" PRIx64
                    ", but that is never committed, and has no effect",
                    (uint64_t)sign->a);
        return;
    case ENTRY_FAULT:
        put_fault(entry->fault, out);
        return;
    case ENTRY_CAUSE:
        put_cause(incident, entry->session, out);
        return;
    }
    UNREACHABLE();
}

void report_goal_text(const struct incident *incident, const struct goal *goal, struct text *out)
{
    int64_t observed_ms = INCIDENT_NEVER;

    if (goal->term != nullptr) {
        put_server(out, goal->term->leader);
        text_str(out, goal->kind == GOAL_LEADER ? " becomes the leader" : "");
        text_str(out, goal->kind == GOAL_FIRST_LEADER ? " leads at first" : "");
        text_str(out, goal->kind == GOAL_LAST_LEADER ? " leads in the end" : "");
        observed_ms = goal->kind == GOAL_LEADER ? goal->term->ms : observed_ms;
    } else if (goal->session != nullptr) {
        text_format(out, "session 0x%" PRIx64 " (c%u) %s", (uint64_t)goal->session->id,
                    goal->client, goal->kind == GOAL_EXPIRY ? "expires" : "survives");
        observed_ms = goal->kind == GOAL_EXPIRY ? goal->session->ms : observed_ms;
    }
    if (observed_ms != INCIDENT_NEVER) {
        text_str(out, " at ");
        put_clock(out, observed_ms);
    }
    if (observed_ms != INCIDENT_NEVER && goal->is_reproduced) {
        text_str(out, goal->kind == GOAL_EXPIRY ? "; in the replay, no later than "
                                                : "; in the replay, at ");
        put_clock(out, goal->replay_ms);
    }
    if (goal->kind == GOAL_EXPIRY &&
        (goal->assumptions > 0 || plan_find_cause(incident, goal->session) == nullptr)) {
        text_str(out, " (the draft pauses its client)");
    } else if (goal->kind == GOAL_LEADER && goal->assumptions > 0) {
        text_str(out, " (the draft lets its rivals miss a write)");
    }
}
