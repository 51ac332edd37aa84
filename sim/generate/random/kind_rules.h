/* kind_rules.h - which kinds of faults a world can combine.
 *
 * A generator has one row for each kind. A set of kinds has the bit 1 << i for row i. */
#ifndef SIM_GENERATE_RANDOM_KIND_RULES_H
#define SIM_GENERATE_RANDOM_KIND_RULES_H

#include "sim/generate/random/draws.h"
#include "sim/generate/random/kind_set.h"

struct kind_rule {
    kind_set needs;     /* a world with this kind gets these too, and omits it with them */
    kind_set uses;      /* its lines contain these faults, so it is omitted with them */
    kind_set conflicts; /* a world keeps either this kind or these, by a random choice */
    kind_set displaces; /* a world with this kind loses these */
};

/* Turn any set into one that obeys the `count` rules. It draws one value for each row with a
 * conflict, from the present stream. */
kind_set kind_rules_apply(const struct kind_rule *rules, uint32_t count, kind_set kinds,
                          struct draws *draws);
/* The kinds `omit`, and those that need or use them. */
kind_set kind_rules_omit(const struct kind_rule *rules, uint32_t count, kind_set omit);

#endif
