/* pattern.c - compiles a pattern, with an explicit stack of the open groups. */
#include "protocol/sasl/pattern.h"

#include "base/array.h"
#include "base/text.h"

#define CODE_MAX      2000u
#define DEPTH_MAX     16u
#define CHARACTER_MAX 0x10ffffu
#define UNBOUNDED     UINT32_MAX

/* "Empty" means: can match the empty text. */
struct group {
    uint32_t start;       /* its first instruction */
    uint32_t branch;      /* the first instruction of the current alternative */
    uint32_t number;      /* 0: it does not capture */
    bool earlier_empty;   /* one of the earlier alternatives is empty */
    bool prefix_empty;    /* the current alternative is empty without its last atom */
    bool last_atom_empty; /* true if there is none */
};

struct compiler {
    struct pattern *pattern;
    struct span text;
    uint32_t at;
    bool quoting;  /* between \Q and \E */
    uint32_t atom; /* the first instruction that a quantifier would repeat, or PATTERN_NOWHERE */
    struct group groups[DEPTH_MAX];
    uint32_t depth; /* index of the innermost group; 0 is the whole pattern */
    enum err err;   /* after the first error, nothing changes any more */
    const char *why;
};

static void fail(struct compiler *compiler, enum err err, const char *why)
{
    if (compiler->err == ERR_OK) {
        compiler->err = err;
        compiler->why = why;
    }
}

static bool sees(const struct compiler *compiler, const char *word)
{
    size_t len = strlen(word);

    return compiler->text.len - compiler->at >= len &&
           memcmp(compiler->text.at + compiler->at, word, len) == 0;
}

static bool skips(struct compiler *compiler, const char *word)
{
    bool seen = sees(compiler, word);

    compiler->at += seen ? (uint32_t)strlen(word) : 0;
    return seen;
}

static uint32_t take(struct compiler *compiler)
{
    if (compiler->at == compiler->text.len) {
        fail(compiler, ERR_FORMAT, "it ends inside [...] or after a backslash");
        return 0;
    }
    return pattern_next_character(compiler->text, &compiler->at);
}

/* -- code -- */

static void insert(struct compiler *compiler, uint32_t index, struct pattern_code code)
{
    struct pattern *pattern = compiler->pattern;

    if (pattern->code_count == CODE_MAX) {
        fail(compiler, ERR_FORMAT, "it is too long, or repeats too often with {n,m}");
    }
    if (!mem_reserve(pattern->mem, &pattern->code, &pattern->code_room, pattern->code_count,
                     sizeof(code))) {
        fail(compiler, ERR_MEMORY, "out of memory");
    }
    if (compiler->err == ERR_OK) {
        memmove(pattern->code + index + 1, pattern->code + index,
                (pattern->code_count++ - index) * sizeof(code));
        pattern->code[index] = code;
    }
}

static void append(struct compiler *compiler, enum pattern_op op, uint32_t x, uint32_t y)
{
    insert(compiler, compiler->pattern->code_count,
           (struct pattern_code){.op = op, .x = (int32_t)x, .y = (int32_t)y});
}

static void add_range(struct compiler *compiler, uint32_t first, uint32_t last)
{
    struct pattern *pattern = compiler->pattern;

    if (!mem_reserve(pattern->mem, &pattern->ranges, &pattern->range_room, pattern->range_count,
                     sizeof(*pattern->ranges))) {
        fail(compiler, ERR_MEMORY, "out of memory");
        return;
    }
    pattern->ranges[pattern->range_count++] = (struct pattern_range){.first = first, .last = last};
}

static void begin_atom(struct compiler *compiler, uint32_t start, bool empty)
{
    struct group *group = &compiler->groups[compiler->depth];

    group->prefix_empty = group->prefix_empty && group->last_atom_empty;
    group->last_atom_empty = empty;
    compiler->atom = start;
}

/* Consume one character of the ranges that were added since `first`, or one of all others. */
static void add_class(struct compiler *compiler, enum pattern_op op, uint32_t first)
{
    begin_atom(compiler, compiler->pattern->code_count, false);
    append(compiler, op, first, compiler->pattern->range_count - first);
}

/* -- characters -- */

/* Add the ranges of \d, \w, \s or their negations. Returns false if none of them follows. */
static bool take_named_class(struct compiler *compiler)
{
    static const struct {
        const char *name, *negation;
        const char *ranges; /* first and last characters, in ascending order */
    } rows[] = {{"\\d", "\\D", "09"}, {"\\w", "\\W", "09AZ__az"}, {"\\s", "\\S", "\t\r  "}};

    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        bool negated = skips(compiler, rows[i].negation);
        uint32_t gap = 0;

        if (!negated && !skips(compiler, rows[i].name)) {
            continue;
        }
        // NOLINTBEGIN(clang-analyzer-security.ArrayBound): the ranges are pairs of characters
        for (const uint8_t *at = (const uint8_t *)rows[i].ranges; *at != 0; at += 2) {
            add_range(compiler, negated ? gap : at[0], negated ? at[0] - 1u : at[1]);
            gap = at[1] + 1u;
        }
        // NOLINTEND(clang-analyzer-security.ArrayBound)
        if (negated) {
            add_range(compiler, gap, CHARACTER_MAX);
        }
        return true;
    }
    return false;
}

static uint32_t take_literal(struct compiler *compiler)
{
    uint32_t c = take(compiler);

    if (c != '\\') {
        return c;
    }
    c = take(compiler);
    if (((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || (c >= '0' && c <= '9')) {
        fail(compiler, ERR_FORMAT,
             "the only supported escapes with a letter or digit are \\d \\w \\s \\D \\W \\S, and "
             "outside [...] \\Q \\E \\A \\z \\Z");
    }
    return c;
}

static void take_class_item(struct compiler *compiler)
{
    uint32_t first;
    uint32_t last;

    if (sees(compiler, "[") || sees(compiler, "&&")) {
        fail(compiler, ERR_FORMAT, "[ and && inside [...] are not supported");
    }
    if (take_named_class(compiler)) {
        return;
    }
    first = take_literal(compiler);
    last = first;
    if (!sees(compiler, "-]") && !sees(compiler, "-[") && skips(compiler, "-")) {
        last = take_literal(compiler);
    }
    if (last < first) {
        fail(compiler, ERR_FORMAT, "a range inside [...] ends before its start");
    }
    add_range(compiler, first, last);
}

/* After the opening bracket. As in Java, a ] at the start is a member. */
static void take_class(struct compiler *compiler)
{
    uint32_t first = compiler->pattern->range_count;
    bool negated = skips(compiler, "^");

    do {
        take_class_item(compiler);
    } while (compiler->err == ERR_OK && !skips(compiler, "]"));
    add_class(compiler, negated ? PATTERN_NONE_OF : PATTERN_ONE_OF, first);
}

static void take_character(struct compiler *compiler)
{
    uint32_t first = compiler->pattern->range_count;

    if (compiler->quoting || !take_named_class(compiler)) {
        uint32_t c = compiler->quoting ? take(compiler) : take_literal(compiler);

        add_range(compiler, c, c);
    }
    add_class(compiler, PATTERN_ONE_OF, first);
}

/* -- groups and alternatives -- */

static bool group_is_empty(const struct group *group)
{
    return group->earlier_empty || (group->prefix_empty && group->last_atom_empty);
}

static void begin_branch(struct compiler *compiler)
{
    struct group *group = &compiler->groups[compiler->depth];

    group->branch = compiler->pattern->code_count;
    group->prefix_empty = true;
    group->last_atom_empty = true;
    compiler->atom = PATTERN_NOWHERE;
}

/* A|B becomes:  SPLIT 1f, 2f;  1: A;  JUMP 3f;  2: B;  3: */
static void take_bar(struct compiler *compiler)
{
    struct group *group = &compiler->groups[compiler->depth];
    uint32_t size = compiler->pattern->code_count - group->branch;

    insert(compiler, group->branch,
           (struct pattern_code){.op = PATTERN_SPLIT, .x = 1, .y = (int32_t)size + 2});
    append(compiler, PATTERN_JUMP, 0, 0);
    group->earlier_empty = group_is_empty(group);
    begin_branch(compiler);
}

static void end_branches(struct compiler *compiler)
{
    struct pattern *pattern = compiler->pattern;

    for (uint32_t i = compiler->groups[compiler->depth].start; i < pattern->code_count; i++) {
        if (pattern->code[i].op == PATTERN_JUMP && pattern->code[i].x == 0) {
            pattern->code[i].x = (int32_t)(pattern->code_count - i);
        }
    }
}

static void open_group(struct compiler *compiler)
{
    struct pattern *pattern = compiler->pattern;
    struct group group = {.start = pattern->code_count};

    if (!skips(compiler, "?:")) {
        group.number = ++pattern->group_count;
        append(compiler, PATTERN_SAVE, 2 * group.number, 0);
    }
    if (group.number > 0 && sees(compiler, "?")) {
        fail(compiler, ERR_FORMAT, "of the forms (?...), only (?:...) and a leading (?i) work");
    }
    if (compiler->depth + 1 == DEPTH_MAX || group.number >= PATTERN_GROUPS_MAX) {
        fail(compiler, ERR_FORMAT, "it has more than 15 groups");
        return;
    }
    compiler->groups[++compiler->depth] = group;
    begin_branch(compiler);
}

static void close_group(struct compiler *compiler)
{
    const struct group *group = &compiler->groups[compiler->depth];

    if (compiler->depth == 0) {
        fail(compiler, ERR_FORMAT, "a ) has no matching (");
        return;
    }
    end_branches(compiler);
    if (group->number > 0) {
        append(compiler, PATTERN_SAVE, 2 * group->number + 1, 0);
    }
    compiler->depth--;
    begin_atom(compiler, group->start, group_is_empty(group));
}

/* -- quantifiers -- */

static uint32_t take_count(struct compiler *compiler)
{
    uint32_t from = compiler->at;
    uint32_t count = 0;

    while (compiler->at < compiler->text.len && compiler->text.at[compiler->at] >= '0' &&
           compiler->text.at[compiler->at] <= '9' && count <= CODE_MAX) {
        count = count * 10 + (take(compiler) - '0');
    }
    if (compiler->at == from || count > CODE_MAX) {
        fail(compiler, ERR_FORMAT, "{ must begin {n}, {n,} or {n,m} with numbers up to 2000");
    }
    return count;
}

static struct pattern_range take_bounds(struct compiler *compiler)
{
    uint32_t c = take(compiler);
    struct pattern_range times = {.first = c == '+' ? 1 : 0, .last = c == '?' ? 1 : UNBOUNDED};

    if (c != '{') {
        return times;
    }
    times.first = take_count(compiler);
    if (!skips(compiler, ",")) {
        times.last = times.first;
    } else if (!sees(compiler, "}")) {
        times.last = take_count(compiler);
    }
    if (!skips(compiler, "}") || times.last < times.first) {
        fail(compiler, ERR_FORMAT, "{ must begin {n}, {n,} or {n,m} with n <= m");
    }
    return times;
}

static void append_copy(struct compiler *compiler, uint32_t start, uint32_t size)
{
    for (uint32_t i = 0; i < size && compiler->err == ERR_OK; i++) {
        insert(compiler, compiler->pattern->code_count, compiler->pattern->code[start + i]);
    }
}

/* Append the repetitions of the atom, and then remove the original.
 *
 *     A{1,3}:  A;  SPLIT 1f, 3f;  1: A;  SPLIT 2f, 3f;  2: A;  3:
 *     A*:      0: SPLIT 1f, 2f;  1: A;  JUMP 0b;  2: */
static void repeat_atom(struct compiler *compiler, struct pattern_range times, bool greedy)
{
    struct pattern *pattern = compiler->pattern;
    const uint32_t start = compiler->atom;
    const uint32_t size = pattern->code_count - start;
    const bool loops = times.last == UNBOUNDED;

    for (uint32_t i = 0; i < times.first; i++) {
        append_copy(compiler, start, size);
    }
    for (uint32_t left = loops ? 1 : times.last - times.first; left > 0; left--) {
        uint32_t leave = left * (size + 1) + (loops ? 1 : 0);

        append(compiler, PATTERN_SPLIT, greedy ? 1 : leave, greedy ? leave : 1);
        append_copy(compiler, start, size);
    }
    if (loops) {
        insert(compiler, pattern->code_count,
               (struct pattern_code){.op = PATTERN_JUMP, .x = -(int32_t)size - 1});
    }
    if (compiler->err == ERR_OK && size > 0) {
        pattern->code_count -= size;
        memmove(pattern->code + start, pattern->code + start + size,
                (pattern->code_count - start) * sizeof(*pattern->code));
    }
}

static void take_quantifier(struct compiler *compiler)
{
    struct group *group = &compiler->groups[compiler->depth];
    struct pattern_range times = take_bounds(compiler);
    bool greedy = !skips(compiler, "?");

    if (compiler->atom == PATTERN_NOWHERE) {
        fail(compiler, ERR_FORMAT,
             "* + ? or { follows nothing that it can repeat (write .* for any text; possessive "
             "quantifiers are not supported)");
    }
    if (group->last_atom_empty && times.last > 1) { /* Java has special rules for such loops */
        fail(compiler, ERR_FORMAT, "it repeats a part that can match the empty text");
    }
    if (compiler->err == ERR_OK) {
        repeat_atom(compiler, times, greedy);
    }
    group->last_atom_empty = group->last_atom_empty || times.first == 0;
    compiler->atom = PATTERN_NOWHERE;
}

/* -- the whole pattern -- */

static void add_anchor(struct compiler *compiler, enum pattern_op op)
{
    begin_atom(compiler, compiler->pattern->code_count, true);
    append(compiler, op, 0, 0);
}

static void take_syntax(struct compiler *compiler)
{
    if (skips(compiler, "(")) {
        open_group(compiler);
    } else if (skips(compiler, ")")) {
        close_group(compiler);
    } else if (skips(compiler, "|")) {
        take_bar(compiler);
    } else if (skips(compiler, "[")) {
        take_class(compiler);
    } else if (skips(compiler, ".")) {
        add_class(compiler, PATTERN_NONE_OF, compiler->pattern->range_count);
    } else if (skips(compiler, "^") || skips(compiler, "\\A")) {
        add_anchor(compiler, PATTERN_BEGIN);
    } else if (skips(compiler, "$") || skips(compiler, "\\z") || skips(compiler, "\\Z")) {
        add_anchor(compiler, PATTERN_END);
    } else if (sees(compiler, "*") || sees(compiler, "+") || sees(compiler, "?") ||
               sees(compiler, "{")) {
        take_quantifier(compiler);
    } else {
        take_character(compiler);
    }
}

enum err pattern_compile(struct pattern *pattern, struct mem *mem, struct span text,
                         const char **why)
{
    struct compiler compiler = {.pattern = pattern, .text = text, .err = ERR_OK};

    *pattern = (struct pattern){.mem = mem};
    for (size_t at = 0, size = 1; at < text.len && size > 0; at += size) {
        size = text_utf8_size(span_make(text.at + at, text.len - at));
        if (size == 0) {
            fail(&compiler, ERR_FORMAT, "it is not valid UTF-8");
        }
    }
    pattern->ignore_case = skips(&compiler, "(?i)");
    begin_branch(&compiler);
    while (compiler.err == ERR_OK && compiler.at < text.len) {
        if (skips(&compiler, compiler.quoting ? "\\E" : "\\Q")) {
            compiler.quoting = !compiler.quoting;
        } else if (compiler.quoting) {
            take_character(&compiler);
        } else {
            take_syntax(&compiler);
        }
    }
    if (compiler.depth > 0) {
        fail(&compiler, ERR_FORMAT,
             "a ( is not closed; the filter of a rule ends at its first ), so it has no groups");
    }
    end_branches(&compiler);
    *why = compiler.why;
    return compiler.err;
}

void pattern_drop(struct pattern *pattern)
{
    if (pattern->mem != NULL) {
        mem_put(pattern->mem, pattern->code, pattern->code_room * sizeof(*pattern->code));
        mem_put(pattern->mem, pattern->ranges, pattern->range_room * sizeof(*pattern->ranges));
    }
    *pattern = (struct pattern){0};
}
