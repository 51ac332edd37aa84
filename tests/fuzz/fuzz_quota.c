/* Fuzzes the text of a quota node, and a path. A quota must round-trip through printing and
 * parsing. A valid path must split into a valid parent and a name. */
#include "base/ensure.h"
#include "tests/fuzz/fuzz.h"
#include "tree/path.h"
#include "tree/quota.h"

static void check_path(struct span path)
{
    struct span parent;
    struct span name;

    if (!path_valid(path) || path.len <= 1) {
        return;
    }
    ENSURE(path_plausible(path));
    ENSURE(path_split(path, &parent, &name));
    ENSURE(parent.len + 1 + name.len == path.len && name.len > 0);
    ENSURE(parent.len == 0 || path_valid(parent));
}

/* A negative hard limit means none, and is not written. */
static int64_t limit_of(int64_t value)
{
    return value < 0 ? -1 : value;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct quota first;
    struct quota second;
    struct mem_heap heap;
    struct bytes text;

    check_path(span_make(data, size));
    (void)quota_parse(span_make(data, size), &first);
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    quota_write(&text, &first);
    ENSURE(quota_parse(bytes_span(&text), &second));
    ENSURE(first.count == second.count && first.bytes == second.bytes);
    ENSURE(limit_of(first.byte_hard_limit) == second.byte_hard_limit);
    ENSURE(limit_of(first.count_hard_limit) == second.count_hard_limit);
    bytes_drop(&text);
    ENSURE(heap.mem.used_bytes == 0);
    return 0;
}
