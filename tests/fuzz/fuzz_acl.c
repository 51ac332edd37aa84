/* Fuzzes the ACL in a request and the sender's ids. The stored ACL and the ACL in responses must
 * be valid, permission checks must terminate, and a super user must pass all of them.
 * must be valid; checks must end; a super user must pass all of them.
 *
 * Input: flags, number of ids, the ids (scheme, length, bytes), the list as in a request. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "tests/fuzz/fuzz.h"
#include "tree/acl.h"

#define IDS 4u

static struct span take_text(struct fuzz *fuzz)
{
    size_t len = fuzz_u8(fuzz);
    struct span span;

    len = MIN(len, fuzz->left);
    span = span_make(fuzz->at, len);
    fuzz->at += len;
    fuzz->left -= len;
    return span;
}

static void check_stored(struct acl_list fixed, struct mem *mem)
{
    struct bytes again;
    struct acl_list twice;
    struct reader in;

    bytes_init(&again, mem);
    acl_list_write(&again, fixed);
    reader_init(&in, bytes_span(&again), READER_MAX_DEFAULT);
    twice = acl_list_read(&in);
    ENSURE(in.err == ERR_OK && reader_left(&in) == 0);
    ENSURE(twice.count == fixed.count && span_equal(twice.raw, fixed.raw));
    bytes_clear(&again);
    acl_write_masked(&again, fixed);
    reader_init(&in, bytes_span(&again), READER_MAX_DEFAULT);
    twice = acl_list_read(&in);
    ENSURE(in.err == ERR_OK && twice.count == fixed.count);
    bytes_drop(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const schemes[] = {"ip", "digest", "x509", "sasl", "super", "other"};
    struct fuzz fuzz = {.at = data, .left = size};
    uint8_t flags = fuzz_u8(&fuzz);
    struct acl_policy policy = {.skip = (flags & 1) != 0,
                                .digest_disabled = (flags & 2) != 0,
                                .sasl = (flags & 4) != 0,
                                .x509 = (flags & 8) != 0};
    struct acl_id ids[IDS];
    struct acl_who who = {.ids = ids, .id_count = fuzz_u8(&fuzz) % (IDS + 1), .policy = &policy};
    struct mem_heap heap;
    struct acl_list list;
    struct acl_list fixed;
    struct bytes raw;
    struct reader in;

    for (uint32_t i = 0; i < who.id_count; i++) {
        ids[i].scheme = span_text(schemes[fuzz_u8(&fuzz) % 6]);
        ids[i].id = take_text(&fuzz);
    }
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&raw, &heap.mem);
    reader_init(&in, span_make(fuzz.at, fuzz.left), READER_MAX_DEFAULT);
    list = acl_list_read(&in);
    if (in.err == ERR_OK) {
        (void)acl_check(list, PERM_READ, &who);
        if (acl_fixup(list, &who, &raw, &fixed) == ZK_OK) {
            for (uint32_t wanted = 1; wanted <= 16; wanted *= 2) {
                bool passes = acl_check(fixed, wanted, &who);

                ENSURE(passes || !acl_is_super(&who));
            }
            check_stored(fixed, &heap.mem);
        }
    }
    bytes_drop(&raw);
    ENSURE(heap.mem.used_bytes == 0);
    return 0;
}
