/* md5.h - MD5 (RFC 1321) for short texts, without a library.
 *
 * The client library and the WebAssembly module do not link OpenSSL, and both need MD5. */
#ifndef BASE_CODEC_MD5_H
#define BASE_CODEC_MD5_H

#include "base/span.h"

#define MD5_LEN   16u
#define MD5_BLOCK 64u
#define MD5_START 0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476

struct md5 {
    uint32_t sum[4];
    uint64_t len; /* bytes added */
    uint8_t block[MD5_BLOCK];
};

/* The compression function: add MD5_BLOCK bytes to `sum`. */
void md5_block(uint32_t sum[4], const uint8_t *at);

void md5_begin(struct md5 *md5);
void md5_byte(struct md5 *md5, uint8_t byte);
void md5_add(struct md5 *md5, struct span span);
void md5_end(struct md5 *md5, uint8_t out[MD5_LEN]);

#endif
