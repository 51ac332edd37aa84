#include "base/codec/sums.h"

#include "base/ascii.h"
#include "base/ensure.h"
#include "base/minmax.h"

#include <libdeflate.h>
#include <openssl/evp.h>

/* Input bytes per call of OpenSSL's encoder: a multiple of 3, so only the end is padded. */
#define SUMS_BASE64_PART ((size_t)3 << 20)

uint32_t sums_adler32(uint32_t start, struct span span)
{
    /* Given a NULL buffer, the library returns the initial value instead of `start`. */
    return span.len == 0 ? start : libdeflate_adler32(start, span.at, span.len);
}

uint32_t sums_crc32(uint32_t start, struct span span)
{
    return span.len == 0 ? start : libdeflate_crc32(start, span.at, span.len);
}

static const EVP_MD *sums_digest_method(enum sums_digest digest)
{
    switch (digest) {
#define X(name, text, function) \
    case SUMS_##name:           \
        return function();
        SUMS_DIGEST_MAP(X)
#undef X
    }
    UNREACHABLE();
}

/* Returns 0 if OpenSSL refuses the algorithm. */
static size_t sums_digest_try(enum sums_digest digest, struct span span, uint8_t *out)
{
    unsigned int len = 0;
    const void *at = span.len == 0 ? "" : (const void *)span.at;

    return EVP_Digest(at, span.len, out, &len, sums_digest_method(digest), NULL) == 1 ? len : 0;
}

static bool sums_name_is(struct span name, const char *wanted)
{
    size_t at = 0;

    for (; *wanted != '\0'; wanted++) {
        if (*wanted == '-') {
            continue;
        }
        while (at < name.len && name.at[at] == '-') {
            at++;
        }
        if (at == name.len || ascii_lower(name.at[at]) != ascii_lower((uint8_t)*wanted)) {
            return false;
        }
        at++;
    }
    return at == name.len;
}

bool sums_digest_find(struct span name, enum sums_digest *digest)
{
    static const struct {
        const char *name;
        enum sums_digest digest;
    } rows[] = {
#define X(name, text, function) {text, SUMS_##name},
        SUMS_DIGEST_MAP(X)
#undef X
            {"SHA", SUMS_SHA1}};
    uint8_t out[SUMS_DIGEST_MAX];

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        /* SHA-1 is the usual choice and always available. Probing it would initialise all of
         * OpenSSL, which takes 2 MB, even in servers that never check a password. */
        if (sums_name_is(name, rows[i].name) &&
            (rows[i].digest == SUMS_SHA1 ||
             sums_digest_try(rows[i].digest, span_make(NULL, 0), out) > 0)) {
            *digest = rows[i].digest;
            return true;
        }
    }
    return false;
}

size_t sums_digest(enum sums_digest digest, struct span span, uint8_t out[SUMS_DIGEST_MAX])
{
    size_t len = sums_digest_try(digest, span, out);

    ENSURE(len > 0 && len <= SUMS_DIGEST_MAX); /* sums_digest_find accepted it */
    return len;
}

size_t sums_base64(struct span span, char *out)
{
    size_t written = 0;

    out[0] = '\0';
    while (span.len > 0) {
        size_t part = MIN(span.len, SUMS_BASE64_PART);
        int len = EVP_EncodeBlock((unsigned char *)out + written, span.at, (int)part);

        ENSURE(len > 0);
        written += (size_t)len;
        span.at += part;
        span.len -= part;
    }
    return written;
}
