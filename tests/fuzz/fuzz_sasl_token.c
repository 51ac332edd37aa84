/* Fuzzes the tokens of DIGEST-MD5 for both roles. The input is a challenge, and after a line feed
 * the next token. Without the password, no input completes a login. */
#include "base/ensure.h"
#include "protocol/sasl/sasl.h"
#include "tests/fuzz/fuzz.h"

static void feed(struct mem *mem, enum sasl_role role, const struct span *tokens, uint32_t count)
{
    const struct sasl_user user = {.name = span_text("bob"),
                                   .password = span_text("not in the corpus")};
    const struct sasl_credentials credentials = {.mechanism = SASL_DIGEST_MD5,
                                                 .users = &user,
                                                 .user_count = 1,
                                                 .username = user.name,
                                                 .password = user.password};
    struct sasl_login *login =
        sasl_make(mem, &(struct sasl_options){.role = role, .credentials = &credentials});

    ENSURE(sasl_step(login, span_text(""), NULL).status == SASL_SEND);
    for (uint32_t i = 0; i < count; i++) {
        struct sasl_result result = sasl_step(login, tokens[i], NULL);

        ENSURE(result.status == SASL_FAILED || (role == SASL_INITIATOR && i == 0));
        ENSURE(result.has_token == (result.status == SASL_SEND));
        ENSURE(result.status != SASL_DONE);
    }
    sasl_drop(login);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *end = size > 0 ? memchr(data, '\n', size) : NULL;
    struct span tokens[2] = {span_make(data, size), span_make(data, size)};
    struct mem_heap heap;

    if (end != NULL) {
        tokens[0].len = (size_t)(end - data);
        tokens[1] = span_make(end + 1, size - tokens[0].len - 1);
    }
    mem_heap_init(&heap, UINT64_C(1) << 17);
    feed(&heap.mem, SASL_INITIATOR, tokens, 2);
    feed(&heap.mem, SASL_ACCEPTOR, tokens + 1, 1);
    ENSURE(heap.mem.refused == 0 && heap.mem.used_bytes == 0);
    return 0;
}
