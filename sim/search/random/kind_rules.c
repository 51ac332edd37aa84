#include "sim/search/random/kind_rules.h"

static bool has_kind(uint64_t kinds, uint32_t kind)
{
    return (kinds >> kind & 1) != 0;
}

/* A kind cannot stay without one that it needs. */
static uint64_t remove_kinds(const struct kind_rule *rules, uint32_t count, uint64_t kinds,
                             uint64_t removed)
{
    for (uint32_t kind = 0; kind < count; kind++) {
        kinds &= (rules[kind].needs & removed) != 0 ? ~(1ull << kind) : UINT64_MAX;
    }
    return kinds & ~removed;
}

uint64_t kind_rules_apply(const struct kind_rule *rules, uint32_t count, uint64_t kinds,
                          struct draws *draws)
{
    for (uint32_t kind = 0; kind < count; kind++) {
        kinds |= has_kind(kinds, kind) ? rules[kind].needs : 0;
    }
    for (uint32_t kind = count; kind-- > 0;) { /* the later rows are the rarer kinds */
        if (has_kind(kinds, kind) && rules[kind].displaces != 0) {
            kinds = remove_kinds(rules, count, kinds, rules[kind].displaces);
        }
    }
    for (uint32_t kind = 0; kind < count; kind++) {
        const uint64_t others = rules[kind].conflicts;
        const bool stays = others == 0 || draws_one_in(draws, 2);

        if (has_kind(kinds, kind) && (kinds & others) != 0) {
            kinds = remove_kinds(rules, count, kinds, stays ? others : 1ull << kind);
        }
    }
    return kinds;
}

uint64_t kind_rules_omit(const struct kind_rule *rules, uint32_t count, uint64_t omit)
{
    uint64_t all = omit;

    for (uint32_t kind = 0; kind < count; kind++) {
        all |= ((rules[kind].needs | rules[kind].uses) & omit) != 0 ? 1ull << kind : 0;
    }
    return all;
}
