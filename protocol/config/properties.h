/* properties.h - parses Java's properties syntax, one pair at a time. The text is UTF-8
 * (encoding.h).
 *
 * Supports key=value lines (the separator may also be `:` or a space), comments after # or !,
 * continuation by a trailing backslash, and the escapes \t \n \r \f \uHHHH. White space around key
 * and value is dropped. Properties.load keeps it after a value, but every reader of a zoo.cfg drops
 * it. Source: java.util.Properties.load, QuorumPeerConfig.parseProperties. */
#ifndef PROTOCOL_CONFIG_PROPERTIES_H
#define PROTOCOL_CONFIG_PROPERTIES_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/span.h"
#include "base/text.h"

#include <stdint.h>

struct properties {
    struct span text;
    size_t pos;
    uint32_t line; /* of pos, from 1 */

    /* the current pair */
    uint32_t pair_line; /* where its key begins */
    struct span key, value;
    struct bytes store; /* backing storage of key and value */
};

void properties_init(struct properties *properties, struct mem *mem, struct span text);
void properties_drop(struct properties *properties);
/* Read the next pair into key, value and pair_line; they are valid until the next call.
 *
 * Errors: ERR_MISSING at the end of the text; ERR_FORMAT for a malformed \u (pair_line tells
 * where); ERR_MEMORY. */
enum err properties_next(struct properties *properties);
/* Print key=value so that properties_next reads it back, except for surrounding white space. */
void properties_print(struct text *out, struct span key, struct span value);

#endif
