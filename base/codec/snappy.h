/* snappy.h - streaming Snappy decompression, in the format of snappy-java's SnappyOutputStream: a
 * header, then length-prefixed blocks.
 *
 * Terrarium only reads this format, in snapshots from Apache ZooKeeper. It has no checksums, so the
 * content must have its own. */
#ifndef BASE_CODEC_SNAPPY_H
#define BASE_CODEC_SNAPPY_H

#include "base/err.h"
#include "base/mem.h"
#include "base/span.h"

#define SNAPPY_BLOCK_MAX (4u << 20) /* bytes per block, compressed or not; usually 32 KiB */

struct unsnappy;

/* NULL: out of memory. unsnappy_drop(NULL) is allowed. */
struct unsnappy *unsnappy_make(struct mem *mem);
void unsnappy_drop(struct unsnappy *unsnappy);
/* Like gunzip_next: decompress the front of *packed into `buffer`. *len is at most `size`; less
 * means that more input is needed. Errors: ERR_MAGIC, ERR_FORMAT, ERR_LONG, ERR_MEMORY. */
enum err unsnappy_next(struct unsnappy *unsnappy, struct span *packed, uint8_t *buffer, size_t size,
                       size_t *len);
/* True if the input so far ends at the end of a block. */
bool unsnappy_is_whole(const struct unsnappy *unsnappy);

#endif
