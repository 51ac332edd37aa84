/* splice.h - a message whose large values stay where they are, instead of being copied into it.
 *
 *     own:      [ header | trailer, header | trailer ]
 *     splices:           ^ value           ^ value
 *
 * The functions for effects are in step.c. This header is not installed. */
#ifndef BASE_SPLICE_H
#define BASE_SPLICE_H

#include "base/step.h"

/* Smaller values are copied, so that many of them share one buffer and one system call. */
#define SPLICE_LEAST_BYTES 32768u

struct splice {
    size_t at; /* the offset in `own` at which the value belongs */
    struct span lent;
};

struct spliced {
    struct span own;
    const struct splice *splices; /* in order */
    uint32_t count;
};

static inline uint32_t spliced_part_count(const struct spliced *message)
{
    return 2 * message->count + 1;
}

/* The parts alternate between `own` and the values. Some may be empty. */
struct span spliced_part(const struct spliced *message, uint32_t index);
size_t spliced_len(const struct spliced *message);
/* Append the message to `out`, without its first `skip` bytes. */
void spliced_put(const struct spliced *message, size_t skip, struct bytes *out);

/* Like fx_copy. But if `span` is the large content of fx_out, it may stay where it is, and fx_out
 * gets another, empty buffer. */
struct span fx_take_out(struct fx *fx, struct span span);
/* Emit an FX_SEND, or an FX_APPEND with a tag, whose bytes are the message. All its parts must live
 * until the next step. A driver that sets fx->gathers gets one effect for each part, and any other
 * gets one effect with a copy. */
void fx_emit_spliced(struct fx *fx, struct effect effect, const struct spliced *message);

#endif
