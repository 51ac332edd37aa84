#include "cli/server/server_incident.h"

#include "base/minmax.h"
#include "base/strings.h"
#include "protocol/reason.h"
#include "protocol/trace.h"

#include <inttypes.h>

static void incident_put_expiry(const struct effect *trace, struct text *text)
{
    const size_t sentence_len = reason_text(reason_of(trace->bytes)).len;

    text_format(text, "session 0x%" PRIx64 " expired", trace->a);
    if (trace->b > 0) {
        text_format(text, " (timeout %" PRIu64 " ms, ephemeral znodes: %" PRIu64 ")", trace->b,
                    trace->c);
    }
    text_span(text, span_after(trace->bytes, MIN(sentence_len, trace->bytes.len)));
}

const char *server_incident_text(const struct effect *trace, char *buffer, size_t size)
{
    struct text text;

    text_init(&text, buffer, size);
    if (trace->id == TRACE_PAUSED) {
        text_format(&text,
                    "this server did not run for at least %" PRIu64 " ms, and at most %" PRIu64
                    " ms. Its process or machine was suspended, was swapping, got no CPU time, or "
                    "was blocked. If timeouts follow, look for their cause on this machine first",
                    trace->a, trace->b);
        return "WARN";
    }
    if (trace->id == TRACE_SESSION_EXPIRED) {
        incident_put_expiry(trace, &text);
        return "INFO";
    }
    if (trace->id == TRACE_SESSION_CLOSED && trace->bytes.len > 0) {
        text_format(&text, "the leader has expired session 0x%" PRIx64 ", whose client was at ",
                    trace->a);
        text_quoted(&text, trace->bytes);
        return "INFO";
    }
    return nullptr;
}
