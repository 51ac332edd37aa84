/* zlib.c - the symbols that the files in vendor/zlib/ need from the zlib files that were left
 * out. */
#include <libdeflate.h>
#include <zlib.h>

extern const char *const z_errmsg[10];
const char *const z_errmsg[10] = {"need dictionary",
                                  "stream end",
                                  "",
                                  "file error",
                                  "stream error",
                                  "data error",
                                  "out of memory",
                                  "buffer error",
                                  "incompatible version",
                                  ""};

/* Unused: base/codec/gzip.c supplies its own allocator. */
voidpf zcalloc(voidpf context, unsigned int count, unsigned int size);
void zcfree(voidpf context, voidpf at);

voidpf zcalloc(voidpf context, unsigned int count, unsigned int size)
{
    (void)context;
    (void)count;
    (void)size;
    return Z_NULL;
}

void zcfree(voidpf context, voidpf at)
{
    (void)context;
    (void)at;
}

uLong adler32(uLong start, const Bytef *at, uInt len)
{
    return at == Z_NULL ? 1 : libdeflate_adler32((uint32_t)start, at, len);
}

uLong crc32(uLong start, const Bytef *at, uInt len)
{
    return at == Z_NULL ? 0 : libdeflate_crc32((uint32_t)start, at, len);
}

uLong crc32_z(uLong start, const Bytef *at, z_size_t len)
{
    return at == Z_NULL ? 0 : libdeflate_crc32((uint32_t)start, at, len);
}
