/* template.h - expands the templates from which the generators write scenario lines.
 *
 *   #         the next of the caller's numbers
 *   [1..50]   a random choice, as in a guest's `worlds` (docs/simulate/guests.md)
 *   <server>  what the generator's placeholder of that name prints */
#ifndef SIM_SEARCH_RANDOM_TEMPLATE_H
#define SIM_SEARCH_RANDOM_TEMPLATE_H

#include "sim/search/random/draws.h"

struct template_placeholder {
    const char *name; /* NULL ends a table */
    void (*put)(void *context);
};

struct template
{
    struct draws *draws;
    struct bytes *out;
    const struct template_placeholder *placeholders;
    void *context;
};

/* `numbers` may be NULL if `words` has no #. */
void template_put(const struct template *template, const char *words, const uint64_t *numbers);

#endif
