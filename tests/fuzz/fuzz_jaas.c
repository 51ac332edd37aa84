/* Fuzzes the JAAS parser. Any text is parsed or refused with a line that it has, without leaks. */
#include "base/ensure.h"
#include "protocol/sasl/jaas.h"
#include "tests/fuzz/fuzz.h"

static struct span find_property(const void *context, struct span name)
{
    (void)context;
    return name.len % 2 == 1 ? span_text("a value with ${more}") : span_text("");
}

static void check_section(struct jaas *jaas, const struct jaas_wanted *wanted)
{
    struct sasl_credentials found;
    struct jaas_error error = {.why = ""};

    if (jaas_credentials(jaas, wanted, &found, &error) != ERR_OK) {
        ENSURE(error.why[0] != '\0');
        return;
    }
    ENSURE(found.mechanism != SASL_NONE);
    for (uint32_t i = 0; i < found.user_count; i++) {
        ENSURE(text_utf8_size(found.users[i].name) > 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct jaas_properties properties = {.find = find_property};
    struct jaas_error error = {.why = ""};
    struct mem_heap heap;
    struct jaas *jaas = NULL;

    mem_heap_init(&heap, UINT64_C(16) << 20);
    if (jaas_parse(&heap.mem, span_make(data, size), &properties, &jaas, &error) != ERR_OK) {
        ENSURE(error.why[0] != '\0' && error.line <= size + 1);
    }
    for (uint32_t i = 0; i < 4; i++) {
        check_section(
            jaas, &(struct jaas_wanted){.name = span_text("Server"),
                                        .role = i < 2 ? SASL_ACCEPTOR : SASL_INITIATOR,
                                        .port = i % 2 == 0 ? SASL_CLIENT_PORT : SASL_QUORUM_PORT});
    }
    jaas_drop(jaas);
    ENSURE(heap.mem.refused == 0 && heap.mem.used_bytes == 0);
    return 0;
}
