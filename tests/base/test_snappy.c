#include "base/codec/snappy.h"

#include "base/bytes.h"
#include "base/minmax.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>

#define ROOM_BYTES 65536u

static struct mem_heap heap;
static uint8_t packed[ROOM_BYTES];
static size_t packed_len;
static uint8_t back[ROOM_BYTES];

static void setup(void)
{
    mem_heap_init(&heap, UINT64_MAX);
}

static void teardown(void)
{
    ck_assert_uint_eq(heap.mem.used_bytes, 0);
}

static void pack(const char *bytes, size_t len)
{
    static const char header[] = "\x82SNAPPY\0\0\0\0\1\0\0\0\1";

    memcpy(packed, header, 16);
    memcpy(packed + 16, bytes, len);
    packed_len = 16 + len;
}
#define PACK(text) pack(text, sizeof(text) - 1)

static enum err unpack(size_t piece, size_t capacity, size_t *total, bool *whole)
{
    struct unsnappy *unsnappy = unsnappy_make(&heap.mem);
    enum err err = ERR_OK;
    size_t len;

    ck_assert_ptr_nonnull(unsnappy);
    *total = 0;
    for (size_t at = 0; at < packed_len && err == ERR_OK; at += piece) {
        struct span rest = span_make(packed + at, MIN(packed_len - at, piece));

        do {
            ck_assert_uint_le(*total + capacity, sizeof(back));
            err = unsnappy_next(unsnappy, &rest, back + *total, capacity, &len);
            *total += len;
        } while (err == ERR_OK && len == capacity);
        ck_assert(err != ERR_OK || rest.len == 0);
    }
    *whole = unsnappy_is_whole(unsnappy);
    unsnappy_drop(unsnappy);
    return err;
}

static void expect(const char *text, size_t len)
{
    static const size_t pieces[] = {1, 3, 17, ROOM_BYTES};
    size_t total;
    bool whole;

    for (size_t i = 0; i < 4; i++) {
        ck_assert_int_eq(unpack(pieces[i], i + 1, &total, &whole), ERR_OK);
        ck_assert(whole);
        ck_assert_uint_eq(total, len);
        ck_assert_int_eq(memcmp(back, text, len), 0);
    }
}

START_TEST(test_every_kind_of_element)
{
    PACK("");
    expect("", 0);
    PACK("\0\0\0\4\2\4ab");
    expect("ab", 2);
    PACK("\0\0\0\6\11\4ab\15\2"); /* 7 bytes from 2 back, which overlap */
    expect("ababababa", 9);
    PACK("\0\0\0\7\5\4ab\12\2\0"); /* the same kind of copy, with an offset of 2 bytes */
    expect("ababa", 5);
    PACK("\0\0\0\11\5\4ab\13\2\0\0\0"); /* ... of 4 */
    expect("ababa", 5);
    PACK("\0\0\0\6\3\360\2abc"); /* a length of its own byte */
    expect("abc", 3);
    PACK("\0\0\0\4\2\4ab\x82SNAPPY\0\0\0\0\1\0\0\0\1\0\0\0\3\1\0c"); /* a second stream */
    expect("abc", 3);
}
END_TEST

START_TEST(test_what_is_wrong_is_refused)
{
    size_t total;
    bool whole;

    PACK("\0\0\0\4\2\4ab");
    packed[3] = 'x';
    ck_assert_int_eq(unpack(5, 9, &total, &whole), ERR_MAGIC);
    PACK("\0\0\0\4\3\4ab"); /* another length than it has */
    ck_assert_int_eq(unpack(5, 9, &total, &whole), ERR_FORMAT);
    PACK("\0\0\0\7\5\4ab\12\3\0"); /* copy from before the beginning */
    ck_assert_int_eq(unpack(5, 9, &total, &whole), ERR_FORMAT);
    PACK("\0\0\0\7\5\4ab\12\0\0"); /* copy with offset 0 */
    ck_assert_int_eq(unpack(5, 9, &total, &whole), ERR_FORMAT);
    PACK("\0\0\0\4\2\10ab"); /* three bytes announced, but only two there */
    ck_assert_int_eq(unpack(5, 9, &total, &whole), ERR_FORMAT);
    PACK("\x7f\0\0\4\2\4ab");
    ck_assert_int_eq(unpack(5, 9, &total, &whole), ERR_LONG);
    PACK("\0\0\0\7\xff\xff\xff\xff\x0f\0a");
    ck_assert_int_eq(unpack(5, 9, &total, &whole), ERR_LONG);
    PACK("\0\0\0\4\2\4a");
    ck_assert_int_eq(unpack(5, 9, &total, &whole), ERR_OK);
    ck_assert(!whole);
}
END_TEST

static size_t load(const char *name, uint8_t *at)
{
    char path[512];
    FILE *file;
    size_t len;

    snprintf(path, sizeof(path), "%s/tests/vectors/disk/%s", SOURCE_DIR, name);
    file = fopen(path, "rb");
    ck_assert_msg(file != NULL, "%s", path);
    len = fread(at, 1, ROOM_BYTES, file);
    fclose(file);
    return len;
}

/* Written by snappy-java, then damaged at each byte in turn: no read outside of it, and not too
 * much output. */
START_TEST(test_a_file_of_apache)
{
    size_t total;
    bool whole;

    packed_len = load("snapshot.18.snappy", packed);
    ck_assert_int_eq(unpack(100, 1000, &total, &whole), ERR_OK);
    ck_assert(whole);
    ck_assert_int_eq(memcmp(back, "ZKSN", 4), 0);
    ck_assert_int_eq(memcmp(back + total - 5, "\0\0\0\1/", 5), 0);
    for (size_t i = 0; i < packed_len; i++) {
        for (int bit = 0; bit < 8; bit++) {
            packed[i] ^= (uint8_t)(1 << bit);
            (void)unpack(100, 1000, &total, &whole);
            packed[i] ^= (uint8_t)(1 << bit);
        }
    }
}
END_TEST

Suite *suite_snappy(void)
{
    Suite *suite = suite_create("snappy");
    TCase *tcase = tcase_create("snappy");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, test_every_kind_of_element);
    tcase_add_test(tcase, test_what_is_wrong_is_refused);
    tcase_add_test(tcase, test_a_file_of_apache);
    suite_add_tcase(suite, tcase);
    return suite;
}
