#include "sim/generate/random/kind_rules.h"

/* A kind cannot stay without one that it needs. */
static kind_set remove_kinds(const struct kind_rule *rules, uint32_t count, kind_set kinds,
                             kind_set removed)
{
    for (uint32_t kind = 0; kind < count; kind++) {
        kinds &= (rules[kind].needs & removed) != 0 ? ~kind_set_of(kind) : KINDS_EVERY;
    }
    return kinds & ~removed;
}

kind_set kind_rules_apply(const struct kind_rule *rules, uint32_t count, kind_set kinds,
                          struct draws *draws)
{
    for (uint32_t kind = 0; kind < count; kind++) {
        kinds |= kind_set_has(kinds, kind) ? rules[kind].needs : 0;
    }
    for (uint32_t kind = count; kind-- > 0;) { /* the later rows are the rarer kinds */
        if (kind_set_has(kinds, kind) && rules[kind].displaces != 0) {
            kinds = remove_kinds(rules, count, kinds, rules[kind].displaces);
        }
    }
    for (uint32_t kind = 0; kind < count; kind++) {
        const kind_set others = rules[kind].conflicts;
        const bool stays = others == 0 || draws_one_in(draws, 2);

        if (kind_set_has(kinds, kind) && (kinds & others) != 0) {
            kinds = remove_kinds(rules, count, kinds, stays ? others : kind_set_of(kind));
        }
    }
    return kinds;
}

kind_set kind_rules_omit(const struct kind_rule *rules, uint32_t count, kind_set omit)
{
    kind_set all = omit;

    for (uint32_t kind = 0; kind < count; kind++) {
        all |= ((rules[kind].needs | rules[kind].uses) & omit) != 0 ? kind_set_of(kind) : 0;
    }
    return all;
}
