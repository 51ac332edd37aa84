#include "base/codec/md5.h"

static const uint32_t constants[64] = {
    0xd76aa478, 0xe8c7b756, 0x242070db, 0xc1bdceee, 0xf57c0faf, 0x4787c62a, 0xa8304613, 0xfd469501,
    0x698098d8, 0x8b44f7af, 0xffff5bb1, 0x895cd7be, 0x6b901122, 0xfd987193, 0xa679438e, 0x49b40821,
    0xf61e2562, 0xc040b340, 0x265e5a51, 0xe9b6c7aa, 0xd62f105d, 0x02441453, 0xd8a1e681, 0xe7d3fbc8,
    0x21e1cde6, 0xc33707d6, 0xf4d50d87, 0x455a14ed, 0xa9e3e905, 0xfcefa3f8, 0x676f02d9, 0x8d2a4c8a,
    0xfffa3942, 0x8771f681, 0x6d9d6122, 0xfde5380c, 0xa4beea44, 0x4bdecfa9, 0xf6bb4b60, 0xbebfbc70,
    0x289b7ec6, 0xeaa127fa, 0xd4ef3085, 0x04881d05, 0xd9d4d039, 0xe6db99e5, 0x1fa27cf8, 0xc4ac5665,
    0xf4292244, 0x432aff97, 0xab9423a7, 0xfc93a039, 0x655b59c3, 0x8f0ccc92, 0xffeff47d, 0x85845dd1,
    0x6fa87e4f, 0xfe2ce6e0, 0xa3014314, 0x4e0811a1, 0xf7537e82, 0xbd3af235, 0x2ad7d2bb, 0xeb86d391};
static const uint8_t turns[16] = {7, 12, 17, 22, 5, 9, 14, 20, 4, 11, 16, 23, 6, 10, 15, 21};

static uint32_t word_at(const uint8_t *at)
{
    return (uint32_t)at[3] << 24 | (uint32_t)at[2] << 16 | (uint32_t)at[1] << 8 | at[0];
}

/* One of the four rounds: how three words are mixed, and which word of the block comes next. */
static uint32_t mix(const uint32_t *v, size_t i, size_t *word)
{
    switch (i / 16) {
    case 0:
        *word = i;
        return (v[1] & v[2]) | (~v[1] & v[3]);
    case 1:
        *word = (5 * i + 1) % 16;
        return (v[3] & v[1]) | (~v[3] & v[2]);
    case 2:
        *word = (3 * i + 5) % 16;
        return v[1] ^ v[2] ^ v[3];
    default:
        *word = 7 * i % 16;
        return v[2] ^ (v[1] | ~v[3]);
    }
}

void md5_block(uint32_t sum[4], const uint8_t *at)
{
    uint32_t v[4];

    memcpy(v, sum, sizeof(v));
    for (size_t i = 0; i < 64; i++) {
        size_t word;
        uint32_t mixed = mix(v, i, &word);
        uint32_t next = v[0] + mixed + constants[i] + word_at(at + 4 * word);
        uint32_t by = turns[i / 16 * 4 + i % 4];

        v[0] = v[3];
        v[3] = v[2];
        v[2] = v[1];
        v[1] += next << by | next >> (32 - by);
    }
    for (size_t i = 0; i < 4; i++) {
        sum[i] += v[i];
    }
}

void md5_begin(struct md5 *md5)
{
    *md5 = (struct md5){.sum = {MD5_START}};
}

void md5_byte(struct md5 *md5, uint8_t byte)
{
    md5->block[md5->len++ % MD5_BLOCK] = byte;
    if (md5->len % MD5_BLOCK == 0) {
        md5_block(md5->sum, md5->block);
    }
}

void md5_add(struct md5 *md5, struct span span)
{
    for (size_t i = 0; i < span.len; i++) {
        md5_byte(md5, span.at[i]);
    }
}

void md5_end(struct md5 *md5, uint8_t out[MD5_LEN])
{
    uint64_t bits = md5->len * 8;

    md5_byte(md5, 0x80);
    while (md5->len % MD5_BLOCK != MD5_BLOCK - 8) {
        md5_byte(md5, 0);
    }
    for (uint32_t i = 0; i < 8; i++) {
        md5_byte(md5, (uint8_t)(bits >> (8 * i)));
    }
    for (uint32_t i = 0; i < MD5_LEN; i++) {
        out[i] = (uint8_t)(md5->sum[i / 4] >> (8 * (i % 4)));
    }
}
