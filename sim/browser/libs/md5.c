/* md5.c - base/codec/md5.h behind OpenSSL's interface. */
#include "base/codec/md5.h"
#include "sim/browser/libs/digests.h"

static void take_block(union digest_sum *sum, const uint8_t *at, size_t len)
{
    (void)len;
    md5_block(sum->narrow, at);
}

const EVP_MD *EVP_md5(void)
{
    static const EVP_MD method = {.block = take_block,
                                  .start = {.narrow = {MD5_START}},
                                  .len = MD5_LEN,
                                  .block_len = MD5_BLOCK,
                                  .order = DIGEST_LITTLE};

    return &method;
}
