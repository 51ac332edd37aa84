/* Fuzzes security.auth_to_local. The input is a principal, and after a line feed the rules. A name
 * that results is short, and either simple or the principal itself. */
#include "base/ensure.h"
#include "protocol/sasl/sasl.h"
#include "protocol/sasl/sasl_rules.h"
#include "tests/fuzz/fuzz.h"

static void check_name(const struct sasl_rules *rules, struct span principal, struct mem *mem)
{
    const struct sasl_mapping mapping = {.principal = principal,
                                         .default_realm = span_text("HOME"),
                                         .drop_host = true,
                                         .drop_realm = true};
    const char *why = NULL;
    struct bytes name;

    bytes_init(&name, mem);
    if (sasl_rules_map(rules, &mapping, &name, &why) != ERR_OK) {
        ENSURE(why != NULL);
    } else if (principal.len > 0) {
        ENSURE(name.len > 0 && name.len <= SASL_NAME_MAX);
        ENSURE(memchr(name.at, '@', name.len) == NULL || span_equal(bytes_span(&name), principal));
    }
    bytes_drop(&name);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *end = size > 0 ? memchr(data, '\n', size) : NULL;
    struct sasl_rules *rules = NULL;
    struct mem_heap heap;
    struct text why;
    char buffer[768];
    size_t len;

    if (end == NULL) {
        return 0;
    }
    len = (size_t)(end - data);
    mem_heap_init(&heap, UINT64_C(64) << 20);
    text_init(&why, buffer, sizeof(buffer));
    if (sasl_rules_parse(&heap.mem, span_make(end + 1, size - len - 1), &rules, &why) == ERR_OK) {
        check_name(rules, span_make(data, len), &heap.mem);
    } else {
        ENSURE(why.len > 0 && !why.cut);
    }
    sasl_rules_drop(rules);
    ENSURE(heap.mem.used_bytes == 0);
    return 0;
}
