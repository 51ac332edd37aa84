#include "sim/generate/random/line_pattern.h"

#include "base/ensure.h"
#include "sim/generate/random/random_in.h"

static void put_named(const struct line_pattern *pattern, struct span name)
{
    const struct line_placeholder *placeholder = pattern->placeholders;

    while (placeholder->name != NULL && !span_is(name, placeholder->name)) {
        placeholder++;
    }
    ENSURE(placeholder->name != NULL);
    placeholder->put(pattern->context);
}

void line_pattern_put(const struct line_pattern *pattern, const char *words,
                      const uint64_t *numbers)
{
    for (; *words != 0; words++) {
        if (*words == '#') {
            ENSURE(numbers != NULL);
            draws_put_u64(pattern->out, *numbers++);
        } else if (*words == '[') {
            size_t len = strcspn(words + 1, "]");

            random_choose(pattern->draws, span_make(words + 1, len), 0, pattern->out);
            words += len + 1;
        } else if (*words == '<' && words[1] >= 'a' && words[1] <= 'z') {
            size_t len = strcspn(words + 1, ">");

            put_named(pattern, span_make(words + 1, len));
            words += len + 1;
        } else {
            bytes_u8(pattern->out, (uint8_t)*words);
        }
    }
}
