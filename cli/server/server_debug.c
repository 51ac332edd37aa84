#include "cli/server/server_debug.h"

#include "base/ensure.h"
#include "base/text.h"
#include "protocol/trace.h"

#include <inttypes.h>
#include <string.h>

static const struct {
    const char *word, *numbers[3], *bytes;
} debug_events[TRACE_COUNT] = {
#define X(name, word, a, b, c, bytes) [TRACE_##name] = {word, {a, b, c}, bytes},
    TRACE_MAP(X)
#undef X
};

static void debug_put_number(struct text *text, const char *name, uint64_t value)
{
    if (name[0] == '\0' || strcmp(name, "hash") == 0) { /* only the simulator computes hashes */
        return;
    }
    if (strstr(name, "zxid") != NULL || strcmp(name, "session") == 0 ||
        strcmp(name, "round_epoch") == 0) {
        text_format(text, " %s=0x%" PRIx64, name, value);
    } else {
        text_format(text, " %s=%" PRId64, name, (int64_t)value);
    }
}

void server_debug_text(const struct effect *trace, char *buffer, size_t size)
{
    const uint64_t values[] = {trace->a, trace->b, trace->c};
    struct text text;

    ENSURE(trace->id > TRACE_NONE && trace->id < TRACE_COUNT);
    text_init(&text, buffer, size);
    text_str(&text, debug_events[trace->id].word);
    for (size_t i = 0; i < 3; i++) {
        debug_put_number(&text, debug_events[trace->id].numbers[i], values[i]);
    }
    if (trace->bytes.len > 0) { /* escaped, because a client may have chosen it */
        text_format(&text, " %s=\"", debug_events[trace->id].bytes);
        text_quoted(&text, trace->bytes);
        text_char(&text, '"');
    }
}
