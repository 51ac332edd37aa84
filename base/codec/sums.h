/* sums.h - checksums and message digests: Adler-32 and CRC-32 from libdeflate, digests and base64
 * from OpenSSL. */
#ifndef BASE_CODEC_SUMS_H
#define BASE_CODEC_SUMS_H

#include "base/span.h"

/* X(NAME, "name in Java", OpenSSL's function) */
#define SUMS_DIGEST_MAP(X)                       \
    X(SHA1, "SHA-1", EVP_sha1)                   \
    X(SHA224, "SHA-224", EVP_sha224)             \
    X(SHA256, "SHA-256", EVP_sha256)             \
    X(SHA384, "SHA-384", EVP_sha384)             \
    X(SHA512, "SHA-512", EVP_sha512)             \
    X(SHA512_224, "SHA-512/224", EVP_sha512_224) \
    X(SHA512_256, "SHA-512/256", EVP_sha512_256) \
    X(SHA3_224, "SHA3-224", EVP_sha3_224)        \
    X(SHA3_256, "SHA3-256", EVP_sha3_256)        \
    X(SHA3_384, "SHA3-384", EVP_sha3_384)        \
    X(SHA3_512, "SHA3-512", EVP_sha3_512)        \
    X(MD5, "MD5", EVP_md5)

enum sums_digest {
#define X(name, text, function) SUMS_##name,
    SUMS_DIGEST_MAP(X)
#undef X
};
#define SUMS_DIGEST_MAX 64u /* size of the longest digest, in bytes */

/* Start value 1 for adler, 0 for crc; feed the result of one part as the start of the next. */
uint32_t sums_adler32(uint32_t start, struct span span);
uint32_t sums_crc32(uint32_t start, struct span span);
/* Look up a digest by name, ignoring hyphens and case ("sha1" and "SHA" both mean "SHA-1"). Returns
 * false if the name is unknown, or if OpenSSL on this machine does not allow the algorithm. */
bool sums_digest_find(struct span name, enum sums_digest *digest);
/* Write the digest of `span` and return its length. */
size_t sums_digest(enum sums_digest digest, struct span span, uint8_t out[SUMS_DIGEST_MAX]);
/* Standard alphabet with padding. Returns the length without the terminating NUL, 4*((len+2)/3);
 * `out` must hold one byte more. */
size_t sums_base64(struct span span, char *out);

#endif
