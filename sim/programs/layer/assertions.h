/* assertions.h - which assertions of the Antithesis SDKs the programs have declared and reached, in
 * one run or in all runs of a search (docs/your-system/properties.md). */
#ifndef SIM_PROGRAMS_LAYER_ASSERTIONS_H
#define SIM_PROGRAMS_LAYER_ASSERTIONS_H

#include "base/text.h"

#define ASSERTIONS_MAX        2048u
#define ASSERTIONS_TEXT_BYTES 131072u /* most are awaited at first, since SDKs declare them */
#define ASSERTIONS_OVERFLOW                                                                  \
    "there are more than 2048 assertions, and some of the rest may never have held or been " \
    "reached"

struct assertion {
    uint64_t id;      /* a hash */
    uint32_t text_at; /* in `texts`: its message and location; 0 if they are not kept */
    bool hit;
    bool awaited;    /* it must be reached and was not, or is a `sometimes` that has not held */
    bool is_command; /* it stands for a test command, which must succeed once */
    bool required;   /* it is an obligation by itself: an `always` whose check the file names */
};
/* It has no pointers, so that a worker process can return it. */
struct assertions {
    uint32_t count;
    uint32_t text_len;
    bool full;       /* further assertions were checked, but not counted */
    bool overflowed; /* one of those was awaited, and it is unknown whether it was met later */
    bool required;   /* an awaited one is an open obligation, as it is with test templates */
    struct assertion at[ASSERTIONS_MAX];
    char texts[ASSERTIONS_TEXT_BYTES];
};

/* Only an awaited assertion keeps its text. */
void assertions_add(struct assertions *all, struct assertion one, const char *text);
void assertions_join(struct assertions *sum, const struct assertions *more);
/* Why the awaited entry with this index fails --strict. */
void assertions_put_unmet(const struct assertions *all, uint32_t index, struct text *why);

#endif
