/* kind_rules.h - which kinds of faults a world can combine.
 *
 * A generator has one row for each kind. A set of kinds has the bit 1 << i for row i. */
#ifndef SIM_SEARCH_RANDOM_KIND_RULES_H
#define SIM_SEARCH_RANDOM_KIND_RULES_H

#include "sim/search/random/draws.h"

struct kind_rule {
    uint64_t needs;     /* a world with this kind gets these too, and omits it with them */
    uint64_t uses;      /* its lines contain these faults, so it is omitted with them */
    uint64_t conflicts; /* a world keeps either this kind or these, by a random choice */
    uint64_t displaces; /* a world with this kind loses these */
};

/* Turn any set into one that obeys the `count` rules. It draws one value for each row with a
 * conflict, from the present stream. */
uint64_t kind_rules_apply(const struct kind_rule *rules, uint32_t count, uint64_t kinds,
                          struct draws *draws);
/* The kinds `omit`, and those that need or use them. */
uint64_t kind_rules_omit(const struct kind_rule *rules, uint32_t count, uint64_t omit);

#endif
