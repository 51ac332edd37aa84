/* line_pattern.h - expands the patterns from which the generators write scenario lines.
 *
 *   #         the next of the caller's numbers
 *   [1..50]   a random choice, as in a guest's `worlds` (docs/your-system/protocols.md)
 *   <server>  what the generator's placeholder of that name prints */
#ifndef SIM_GENERATE_RANDOM_LINE_PATTERN_H
#define SIM_GENERATE_RANDOM_LINE_PATTERN_H

#include "sim/generate/random/draws.h"

struct line_placeholder {
    const char *name; /* NULL ends a table */
    void (*put)(void *context);
};

struct line_pattern {
    struct draws *draws;
    struct bytes *out;
    const struct line_placeholder *placeholders;
    void *context;
};

/* `numbers` may be NULL if `words` has no #. */
void line_pattern_put(const struct line_pattern *pattern, const char *words,
                      const uint64_t *numbers);

#endif
