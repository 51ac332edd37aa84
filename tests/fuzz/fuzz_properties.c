/* properties_next must read back what properties_print writes, whatever text precedes it.
 *
 * Input: a length, a key of that many bytes, and its value. */
#include "base/encoding.h"
#include "base/ensure.h"
#include "protocol/config/properties.h"
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>

/* Any text as a file: it ends, and no pair is found where there is none. */
static void read_all(struct mem *mem, struct span text)
{
    struct properties properties;
    uint32_t line = 0;

    properties_init(&properties, mem, text);
    while (properties_next(&properties) == ERR_OK) {
        ENSURE(properties.pair_line >= line);
        line = properties.pair_line;
    }
    ENSURE(properties.pos <= text.len);
    properties_drop(&properties);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    size_t key_len = size == 0 || data[0] >= size ? 0 : data[0];
    struct span key = span_make(data + (size > 0 ? 1 : 0), key_len);
    struct span value = size == 0 ? key : span_make(data + 1 + key_len, size - 1 - key_len);
    size_t capacity = 6 * size + 16;
    char *at = malloc(capacity);
    struct properties properties;
    struct mem_heap heap;
    struct text text;

    mem_heap_init(&heap, UINT64_C(16) << 20);
    text_init(&text, at, capacity);
    text_str(&text, "a=1\n");
    properties_print(&text, key, value);
    ENSURE(!text.cut);
    properties_init(&properties, &heap.mem, span_make(at, text.len));
    ENSURE(properties_next(&properties) == ERR_OK && span_is(properties.key, "a"));
    ENSURE(properties_next(&properties) == ERR_OK && properties.pair_line == 2);
    ENSURE(span_equal(properties.key, text_trim(key)));
    ENSURE(span_equal(properties.value, text_trim(value)));
    ENSURE(properties_next(&properties) == ERR_MISSING);
    properties_drop(&properties);
    free(at);
    read_all(&heap.mem, span_make(data, size));
    ENSURE(heap.mem.used_bytes == 0);
    return 0;
}
