/* gzip.h - streaming gzip (RFC 1952) compression and decompression, using zlib.
 *
 * libdeflate, which sums.c uses, is faster but needs the whole input in memory, and a snapshot is
 * too large for that. All memory comes from `mem`: about 270 KiB to compress, 45 KiB to
 * decompress. */
#ifndef BASE_CODEC_GZIP_H
#define BASE_CODEC_GZIP_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/mem.h"

struct gzip;

/* NULL: out of memory. gzip_drop(NULL) is allowed. */
struct gzip *gzip_make(struct mem *mem);
void gzip_drop(struct gzip *gzip);
/* Compress the next chunk (the final one if `last`) and append the output, which may be empty, to
 * `out`. Errors: ERR_MEMORY. */
enum err gzip_put(struct gzip *gzip, struct span plain, bool last, struct bytes *out);

struct gunzip;

/* NULL: out of memory. gunzip_drop(NULL) is allowed. */
struct gunzip *gunzip_make(struct mem *mem);
void gunzip_drop(struct gunzip *gunzip);
/* Decompress into `buffer`, consuming input from the front of *packed. *len is the number of bytes
 * written, at most `size`; fewer means that more input is needed. Concatenated streams count as
 * one, as in gzip(1). Errors: ERR_FORMAT, ERR_CHECKSUM, ERR_MEMORY; earlier output remains
 * valid. */
enum err gunzip_next(struct gunzip *gunzip, struct span *packed, uint8_t *buffer, size_t size,
                     size_t *len);
/* True if the input so far ends at the end of a stream. */
bool gunzip_is_whole(const struct gunzip *gunzip);

#endif
