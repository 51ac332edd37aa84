#include "sim/search/random/template.h"

#include "base/ensure.h"
#include "sim/search/random/random_in.h"

static void put_named(const struct template *template, struct span name)
{
    const struct template_placeholder *placeholder = template->placeholders;

    while (placeholder->name != NULL && !span_is(name, placeholder->name)) {
        placeholder++;
    }
    ENSURE(placeholder->name != NULL);
    placeholder->put(template->context);
}

void template_put(const struct template *template, const char *words, const uint64_t *numbers)
{
    for (; *words != 0; words++) {
        if (*words == '#') {
            ENSURE(numbers != NULL);
            draws_put_u64(template->out, *numbers++);
        } else if (*words == '[') {
            size_t len = strcspn(words + 1, "]");

            random_choose(template->draws, span_make(words + 1, len), 0, template->out);
            words += len + 1;
        } else if (*words == '<' && words[1] >= 'a' && words[1] <= 'z') {
            size_t len = strcspn(words + 1, ">");

            put_named(template, span_make(words + 1, len));
            words += len + 1;
        } else {
            bytes_u8(template->out, (uint8_t)*words);
        }
    }
}
