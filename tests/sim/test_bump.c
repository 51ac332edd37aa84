/* The allocator for scenarios and runs (sim/support/bump.h). */
#include "sim/support/bump.h"

#include <check.h>
#include <string.h>

static bool holds(const uint8_t *at, size_t size, uint8_t fill)
{
    for (size_t i = 0; i < size; i++) {
        if (at[i] != fill) {
            return false;
        }
    }
    return true;
}

/* A check once looked for the operation of an xid that only a liar had named, and so its verdict
 * depended on old contents of the heap. */
START_TEST(test_fresh_blocks_hold_nothing_old)
{
    static const size_t sizes[] = {1, 24, 4096, 70000, 3u << 20};
    struct bump bump;

    bump_init(&bump);
    for (uint32_t round = 0; round < 4; round++) {
        bump.fill = round % 2 == 0 ? 0 : 0xa5;
        for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
            uint8_t *at = mem_get(&bump.mem, sizes[i]);

            ck_assert(at != NULL && holds(at, sizes[i], bump.fill));
            memset(at, 0x5a, sizes[i]);
        }
        bump_clear(&bump);
    }
    bump_drop(&bump);
}
END_TEST

#ifdef TERRARIUM_ASAN
#include <sanitizer/asan_interface.h>

START_TEST(test_sanitizer_sees_the_end_of_a_block)
{
    struct bump bump;
    uint8_t *at;

    bump_init(&bump);
    at = mem_get(&bump.mem, 64);
    ck_assert(mem_get(&bump.mem, 64) != NULL);
    ck_assert(!__asan_address_is_poisoned(at + 63));
    ck_assert(__asan_address_is_poisoned(at + 64) && __asan_address_is_poisoned(at + 20000));
    bump_drop(&bump);
}
END_TEST
#endif

Suite *suite_bump(void)
{
    Suite *suite = suite_create("bump");
    TCase *tcase = tcase_create("blocks");

    tcase_add_test(tcase, test_fresh_blocks_hold_nothing_old);
#ifdef TERRARIUM_ASAN
    tcase_add_test(tcase, test_sanitizer_sees_the_end_of_a_block);
#endif
    suite_add_tcase(suite, tcase);
    return suite;
}
