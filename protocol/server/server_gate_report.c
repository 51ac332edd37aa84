/* server_gate_report.c - reports the outcome of logins between servers, with a rate limit. */
#include "base/minmax.h"
#include "base/rand.h"
#include "protocol/server/server_state.h"

#define REPORT_EVERY_US UINT64_C(10000000)
#define REPORT_NAME_MAX 200u /* bytes of a name that are shown */

/* The limit that applies to `key`. If all are in use, the remaining keys share the last one. */
static struct gate_report *report_find(struct server_gate *gate, uint64_t key, uint64_t now_us)
{
    struct gate_report *unused = NULL;

    for (uint32_t i = 0; i < GATE_REPORTS_MAX - 1; i++) {
        struct gate_report *report = &gate->reports[i];

        if (report->key == key) {
            return report;
        }
        if (now_us >= report->quiet_until_us &&
            (unused == NULL || report->quiet_until_us < unused->quiet_until_us)) {
            unused = report;
        }
    }
    if (unused == NULL) {
        return &gate->reports[GATE_REPORTS_MAX - 1];
    }
    *unused = (struct gate_report){.key = key};
    return unused;
}

static void report_where(const struct gate_entry *entry, struct text *text)
{
    const char *port = entry->port == LISTENER_ELECTION ? "election port"
                       : entry->port == LISTENER_QUORUM ? "quorum port"
                                                        : "observer master port";
    int len = (int)entry->address_len;

    if (entry->dialed) {
        text_format(text, "to the %s of server %lld at %.*s", port, (long long)entry->sid, len,
                    entry->address);
        return;
    }
    text_format(text, "from %.*s", len, entry->address);
    if (entry->sid >= 0) {
        text_format(text, " (with the id %lld)", (long long)entry->sid);
    }
    text_format(text, " to the %s", port);
}

/* The name and the detail can come from the peer. */
static void report_detail(const struct sasl_result *step, struct text *text)
{
    if (step->name.len > 0) {
        text_str(text, ": name \"");
        text_quoted(text, span_make(step->name.at, MIN(step->name.len, REPORT_NAME_MAX)));
        text_char(text, '"');
    }
    if (step->status == SASL_FAILED) {
        size_t from = text->len;

        text_str(text, ": ");
        sasl_failure_print(step, text);
        for (size_t i = from; i < text->len; i++) {
            if ((uint8_t)text->at[i] < ' ' || (uint8_t)text->at[i] > '~') {
                text->at[i] = '?';
            }
        }
    }
}

void server_gate_report(struct server *server, struct fx *fx, const struct gate_entry *entry,
                        enum peer_login outcome, const struct sasl_peer_result *result)
{
    uint64_t now_us = server->metrics.now_us;
    enum reason why = outcome == PEER_LOGIN_PROVED ? REASON_LOGGED_IN : result->why;
    /* A peer can claim any id, so only those of members have limits of their own. */
    bool member = membership_find(server->members.ensemble.committed, entry->sid) != NULL;
    uint64_t kind = (uint64_t)why << 32 | (uint64_t)result->step.failure << 8 |
                    (uint64_t)entry->port << 1 | (entry->dialed ? 1u : 0u);
    uint64_t key = rand_keyed(0, kind, entry->host, member ? (uint64_t)entry->sid : UINT64_MAX);
    struct gate_report *report = report_find(&server->gate, key, now_us);
    char buffer[2048];
    struct text text;

    if (now_us < report->quiet_until_us) {
        report->suppressed++;
        return;
    }
    text_init(&text, buffer, sizeof buffer);
    text_span(&text, reason_text(why));
    text_str(&text, ": ");
    report_where(entry, &text);
    report_detail(&result->step, &text);
    fx_trace(fx, TRACE_PEER_LOGIN, (uint64_t)entry->sid, outcome, report->suppressed,
             span_make(buffer, text.len));
    report->quiet_until_us = now_us + REPORT_EVERY_US;
    report->suppressed = 0;
}
