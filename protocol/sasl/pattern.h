/* pattern.h - the part of Java's regular expressions that auth_to_local rules use.
 *
 * Supported: literals, `.`, classes with ranges, \d \w \s and their negations, \Q...\E, the anchors
 * ^ $ \A \z \Z, groups, (?:...), alternatives, greedy and reluctant quantifiers, and a leading
 * (?i). Everything else is refused, so a pattern never means something else than in Java. Texts are
 * UTF-8 without line terminators. Source: java.util.regex.Pattern. */
#ifndef PROTOCOL_SASL_PATTERN_H
#define PROTOCOL_SASL_PATTERN_H

#include "base/bytes.h"

#define PATTERN_GROUPS_MAX 16u /* capturing groups, including group 0 */
#define PATTERN_NOWHERE    UINT32_MAX

/* A pattern is a program for a backtracking matcher. Jumps are relative, so code can be copied. */
enum pattern_op {
    PATTERN_ONE_OF,  /* consume a character of the `y` ranges from index `x` */
    PATTERN_NONE_OF, /* consume any other character */
    PATTERN_SPLIT,   /* jump by `x`; if that fails, by `y` */
    PATTERN_JUMP,    /* by `x`; 0 while the end of its group is not known */
    PATTERN_SAVE,    /* bounds[x] is the current offset */
    PATTERN_BEGIN,
    PATTERN_END
};

struct pattern_code {
    enum pattern_op op;
    int32_t x, y;
};

struct pattern_range {
    uint32_t first, last;
};

struct pattern {
    struct mem *mem;
    struct pattern_code *code; /* running off its end is a match */
    struct pattern_range *ranges;
    uint32_t code_count, code_room;
    uint32_t range_count, range_room;
    uint32_t group_count; /* without group 0 */
    bool ignore_case;     /* of ASCII letters */
};

/* Errors: ERR_FORMAT, and *why names the construct; ERR_MEMORY. Call pattern_drop in any case. */
enum err pattern_compile(struct pattern *pattern, struct mem *mem, struct span text,
                         const char **why);
/* A zeroed pattern is allowed. */
void pattern_drop(struct pattern *pattern);

struct pattern_search {
    struct span text;
    uint32_t from;  /* the offset at which the search begins */
    bool whole;     /* Java's matches(); otherwise find() */
    uint32_t steps; /* how many instructions may still run; it is counted down */
    /* The result: group N is from bounds[2N] to bounds[2N+1], or PATTERN_NOWHERE. */
    uint32_t bounds[2 * PATTERN_GROUPS_MAX];
};
/* Errors: ERR_MISSING: no match; ERR_LONG: the steps are used up; ERR_MEMORY. */
enum err pattern_find(const struct pattern *pattern, struct pattern_search *search);

/* The character at text.at[*at], which must be well-formed. *at moves past it. */
uint32_t pattern_next_character(struct span text, uint32_t *at);

#endif
