#include "sim/scenario/violated.h"
#include "base/minmax.h"

#define COMPARED_BYTES 190u /* a longer name may have been cut */

bool violated_is(struct span violated, struct span name)
{
    const size_t len = MIN(name.len, COMPARED_BYTES);

    return len > 0 && violated.len >= len && memcmp(violated.at, name.at, len) == 0 &&
           (violated.len == len || len == COMPARED_BYTES || violated.at[len] == ':');
}

bool violated_is_line(struct span violated, const struct scn_line *line)
{
    return line->kind >= SCN_WITHIN && line->kind <= SCN_FINALLY &&
           line->condition.kind != SCN_IF_CHECKS &&
           (span_is(violated, "expectation") || violated_is(violated, line->condition.words));
}
