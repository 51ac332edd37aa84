#include "base/splice.h"

#include "base/ensure.h"
#include "base/minmax.h"

struct span spliced_part(const struct spliced *message, uint32_t index)
{
    uint32_t nth = index / 2;
    size_t from;
    size_t to;

    ENSURE(index < spliced_part_count(message));
    if (index % 2 == 1) {
        return message->splices[nth].lent;
    }
    from = nth == 0 ? 0 : message->splices[nth - 1].at;
    to = nth == message->count ? message->own.len : message->splices[nth].at;
    ENSURE(from <= to);
    ENSURE(to <= message->own.len);
    return span_make(from == to ? NULL : message->own.at + from, to - from);
}

size_t spliced_len(const struct spliced *message)
{
    size_t len = message->own.len;

    for (uint32_t i = 0; i < message->count; i++) {
        len += message->splices[i].lent.len;
    }
    return len;
}

void spliced_put(const struct spliced *message, size_t skip, struct bytes *out)
{
    size_t len = spliced_len(message);

    ENSURE(skip <= len);
    (void)bytes_reserve(out, len - skip);
    for (uint32_t i = 0; i < spliced_part_count(message); i++) {
        struct span part = spliced_part(message, i);

        if (skip < part.len) {
            bytes_raw(out, part.at + skip, part.len - skip);
        }
        skip -= MIN(skip, part.len);
    }
}
