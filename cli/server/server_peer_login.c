#include "cli/server/server_peer_login.h"

#include "base/minmax.h"
#include "base/text.h"
#include "protocol/reason.h"
#include "protocol/trace.h"

#include <inttypes.h>

const char *server_peer_login_text(const struct effect *trace, char *buffer, size_t size)
{
    enum reason reason = reason_of(trace->bytes);
    struct span sentence = reason_text(reason);
    struct span all = trace->bytes; /* "sentence: connection[: more]", already escaped */
    size_t from = MIN(sentence.len + 2, all.len);
    size_t to = from;
    struct text text;

    while (to < all.len && !(all.at[to] == ':' && to + 1 < all.len && all.at[to + 1] == ' ')) {
        to++;
    }
    text_init(&text, buffer, size);
    text_str(&text, trace->b == PEER_LOGIN_PROVED   ? "opened the connection "
                    : trace->b == PEER_LOGIN_WAIVED ? "accepted the connection "
                                                    : "closed the connection ");
    text_span(&text, span_make(all.at + from, to - from));
    text_str(&text, trace->b == PEER_LOGIN_WAIVED
                        ? " only because quorum.auth.serverRequireSasl is false: "
                        : ": ");
    text_span(&text, sentence);
    text_span(&text, span_make(all.at + to, all.len - to));
    text_format(&text, " (reason: %s", reason_code(reason));
    if (trace->c > 0) {
        text_format(&text, "; %" PRIu64 " more since the last such line", trace->c);
    }
    text_char(&text, ')');
    /* Peers without a login are normal while SASL is being switched on. */
    return trace->b == PEER_LOGIN_PROVED ||
                   (trace->b == PEER_LOGIN_WAIVED && reason == REASON_LOGIN_MISSING)
               ? "INFO"
               : "WARN";
}
