/* server_explain.c - the trace events from which an operator learns why an incident happened. */
#include "base/minmax.h"
#include "protocol/server/server_state.h"

#include <inttypes.h>

/* These bound the line of an expiry, whatever the session owns. */
constexpr uint64_t EXPIRY_PATHS_MAX = 8;
constexpr size_t EXPIRY_PATH_BYTES_MAX = 200;
constexpr size_t EXPIRY_TEXT_BYTES = 2048;

/* Returns the number of ephemeral znodes, of which it appends the first ones. */
static uint64_t explain_ephemerals(const struct server *server, int64_t session, struct text *text)
{
    struct bytes path;
    uint64_t count = 0;
    uint64_t named = 0;

    bytes_init(&path, server->mem);
    for (const struct node *node = tree_ephemeral_first(server->tree, session); node != NULL;
         node = tree_linked_next(server->tree, node)) {
        count++;
        if (named < EXPIRY_PATHS_MAX && node_path_len(node) <= EXPIRY_PATH_BYTES_MAX) {
            bytes_clear(&path);
            node_path(node, true, &path);
            text_str(text, named++ == 0 ? "; it loses \"" : ", \"");
            text_quoted(text, bytes_span(&path));
            text_char(text, '"');
        }
    }
    bytes_drop(&path);
    if (named > 0 && named < count) {
        text_format(text, " and %" PRIu64 " more", count - named);
    }
    return count;
}

void server_explain_expiry(const struct server *server, struct fx *fx, int64_t session,
                           enum reason why)
{
    const struct span host = connections_find_host(server->connections, session);
    char buffer[EXPIRY_TEXT_BYTES];
    struct text text;
    int32_t timeout_ms = 0;
    uint64_t ephemerals;

    text_init(&text, buffer, sizeof buffer);
    text_span(&text, reason_text(why));
    if (host.len > 0) {
        text_str(&text, ": its client was at ");
        text_quoted(&text, host);
    } else {
        text_format(&text, ": its client opened it on server %" PRIu64, (uint64_t)session >> 56u);
    }
    ephemerals = explain_ephemerals(server, session, &text);
    (void)tree_session_find(server->tree, session, &timeout_ms); /* a local one is not there */
    fx_trace(fx, TRACE_SESSION_EXPIRED, (uint64_t)session, (uint64_t)timeout_ms, ephemerals,
             span_make(buffer, text.len));
}

/* The pause began after the last step, and before the wake-up that it delayed. A pause of a tick
 * can already cause a timeout, so it is reported whatever the threshold is.
 * Source: Apache JvmPauseMonitor. */
void server_explain_pause(struct server *server, struct fx *fx, uint64_t now_us)
{
    const int64_t threshold_ms = MIN(server->config.pause_info_ms, server->config.tick_ms);
    const uint64_t last_step_us = server->stepped_us;
    const uint64_t due_us = MAX(server->wake_us, last_step_us);
    uint64_t late_ms;

    server->stepped_us = now_us;
    if (due_us >= now_us) {
        return;
    }
    late_ms = (now_us - due_us) / 1000u;
    if (late_ms > 0 && late_ms >= (uint64_t)threshold_ms) {
        fx_trace(fx, TRACE_PAUSED, late_ms, (now_us - last_step_us + 999u) / 1000u, 0,
                 wire_empty());
        metrics_spread(&server->metrics, METRIC_PAUSE_MS, late_ms);
    }
}
