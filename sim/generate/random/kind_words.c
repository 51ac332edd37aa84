#include "sim/generate/random/kind_words.h"

#include "sim/scenario/faults.h"

static kind_set bit_of(const struct random_generator *generator, struct span name)
{
    for (uint32_t i = 0; generator->kinds[i] != NULL; i++) {
        if (span_is(name, generator->kinds[i])) {
            return kind_set_of(i) & random_known_kinds(generator);
        }
    }
    return 0;
}

kind_set kind_word_find(const struct random_generator *generator, struct span word)
{
    const struct scn_verb *verb = scn_verb_find(word);
    kind_set bit = bit_of(generator, word);

    if (bit == 0 && verb != NULL && verb->kind != NULL) {
        return bit_of(generator, span_text(verb->kind));
    }
    return bit;
}

bool kind_word_explain(const struct random_generator *generator, struct span word, struct text *why)
{
    const struct scn_verb *verb = scn_verb_find(word);
    const char *wider[SCN_WIDER_KINDS_MAX];
    uint32_t count = 0;

    if (verb == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < SCN_WIDER_KINDS_MAX && verb->wider_kinds[i] != NULL; i++) {
        if (bit_of(generator, span_text(verb->wider_kinds[i])) != 0) {
            wider[count++] = verb->wider_kinds[i];
        }
    }
    text_format(why, "`%s` ", verb->name);
    if (count == 1) {
        text_format(why,
                    "belongs to the kind `%s`, which also has other faults; name that kind instead",
                    wider[0]);
    } else if (count == 2) {
        text_format(why,
                    "belongs to the kinds `%s` and `%s`, which also have other faults; name those "
                    "kinds instead",
                    wider[0], wider[1]);
    } else if (verb->purpose != SCN_BREAKS) {
        text_str(why, "is not a fault, so it cannot be omitted");
    } else {
        text_str(why, "is not among the random faults of this protocol, so it cannot be omitted");
    }
    return true;
}

void kind_words_list(const struct random_generator *generator,
                     const char *words[KIND_WORDS_MAX + 1])
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < scn_verb_count; i++) {
        struct span name = span_text(scn_verbs[i].name);

        if (bit_of(generator, name) == 0 && kind_word_find(generator, name) != 0) {
            words[count++] = scn_verbs[i].name;
        }
    }
    for (uint32_t i = 0; generator->kinds[i] != NULL; i++) {
        if (kind_set_has(random_known_kinds(generator), i)) {
            words[count++] = generator->kinds[i];
        }
    }
    words[count] = NULL;
}
