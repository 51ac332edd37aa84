/* tls_bio.c - the BIO through which OpenSSL reads and writes the caller's buffers.
 *
 * A memory BIO would copy every byte once more in each direction, and zero its buffer after use.
 * Source: BIO_meth_new(3), BIO_should_retry(3). */
#include "base/minmax.h"
#include "live/tls/tls_state.h"

#include <string.h>

/* Bytes that were fed are older than those that are lent. */
static int tls_bio_read(BIO *bio, char *to, size_t capacity, size_t *count)
{
    struct tls *tls = BIO_get_data(bio);
    bool is_fed = tls->fed.len > 0;
    struct span from = is_fed ? bytes_tail(&tls->fed, tls->fed_taken) : tls->lent;

    BIO_clear_retry_flags(bio);
    *count = MIN(from.len, capacity);
    if (*count == 0) {
        BIO_set_retry_read(bio);
        return 0;
    }
    memcpy(to, from.at, *count);
    if (!is_fed) {
        tls->lent = span_make(from.at + *count, from.len - *count);
    } else if (*count < from.len) {
        tls->fed_taken += *count;
    } else { /* thousands of idle sessions cannot each keep a buffer */
        bytes_drop(&tls->fed);
        tls->fed_taken = 0;
    }
    return 1;
}

/* It takes everything or fails, so OpenSSL never has to repeat a write. */
static int tls_bio_write(BIO *bio, const char *from, size_t len, size_t *count)
{
    struct tls *tls = BIO_get_data(bio);
    struct bytes *out = tls->sink != NULL ? tls->sink : &tls->pending;

    BIO_clear_retry_flags(bio);
    bytes_raw(out, from, len);
    *count = out->failed ? 0 : len;
    return out->failed ? 0 : 1;
}

static long tls_bio_control(BIO *bio, int command, long number, void *argument)
{
    (void)bio;
    (void)number;
    (void)argument;
    return command == BIO_CTRL_FLUSH ? 1 : 0;
}

bool tls_bio_attach(struct tls *tls)
{
    BIO *bio;

    mem_heap_init(&tls->heap, UINT64_MAX);
    bytes_init(&tls->fed, &tls->heap.mem);
    bytes_init(&tls->pending, &tls->heap.mem);
    tls->method = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "buffers");
    if (tls->method == NULL || BIO_meth_set_read_ex(tls->method, tls_bio_read) != 1 ||
        BIO_meth_set_write_ex(tls->method, tls_bio_write) != 1 ||
        BIO_meth_set_ctrl(tls->method, tls_bio_control) != 1) {
        return false;
    }
    bio = BIO_new(tls->method);
    if (bio == NULL) {
        return false;
    }
    BIO_set_data(bio, tls);
    BIO_set_init(bio, 1);
    SSL_set_bio(tls->ssl, bio, bio);
    return true;
}

void tls_bio_drop(struct tls *tls)
{
    BIO_meth_free(tls->method);
    bytes_drop(&tls->fed);
    bytes_drop(&tls->pending);
}
