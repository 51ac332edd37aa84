/* pattern_find.c - runs a pattern. It tries the alternatives in the same order as Java. */
#include "base/ensure.h"
#include "base/text.h"
#include "protocol/sasl/pattern.h"

/* Where to continue after a failure; or, with `restores`, a bound that gets back its value. */
struct choice {
    uint32_t index, offset;
    bool restores;
};

struct matcher {
    const struct pattern *pattern;
    struct pattern_search *search;
    uint32_t index;  /* of the next instruction */
    uint32_t offset; /* in the text */
    struct choice *choices;
    uint32_t choice_count, choice_room;
};

uint32_t pattern_next_character(struct span text, uint32_t *at)
{
    size_t size = text_utf8_size(span_make(text.at + *at, text.len - *at));
    uint32_t code = text.at[*at] & (size == 1 ? 0x7fu : 0x7fu >> size);

    ENSURE(size > 0);
    for (size_t i = 1; i < size; i++) {
        code = code << 6 | (text.at[*at + i] & 0x3fu);
    }
    *at += (uint32_t)size;
    return code;
}

static bool matcher_consume(struct matcher *matcher, const struct pattern_code *code)
{
    const struct pattern *pattern = matcher->pattern;
    uint32_t c;
    uint32_t other;
    bool listed = false;

    if (matcher->offset == matcher->search->text.len) {
        return false;
    }
    c = pattern_next_character(matcher->search->text, &matcher->offset);
    other = pattern->ignore_case && (c | 0x20) >= 'a' && (c | 0x20) <= 'z' ? c ^ 0x20 : c;
    for (int32_t i = 0; i < code->y && !listed; i++) {
        const struct pattern_range *range = &pattern->ranges[code->x + i];

        listed = (c >= range->first && c <= range->last) ||
                 (other >= range->first && other <= range->last);
        matcher->search->steps -= i > 0 && matcher->search->steps > 0 ? 1 : 0;
    }
    return listed == (code->op == PATTERN_ONE_OF);
}

/* Run one instruction; there is room for one more choice. Returns false if it fails. */
static bool matcher_step(struct matcher *matcher)
{
    const uint32_t here = matcher->index++;
    const struct pattern_code *code = &matcher->pattern->code[here];
    uint32_t *bounds = matcher->search->bounds;

    switch (code->op) {
    case PATTERN_ONE_OF:
    case PATTERN_NONE_OF:
        return matcher_consume(matcher, code);
    case PATTERN_SPLIT:
        matcher->choices[matcher->choice_count++] =
            (struct choice){.index = here + (uint32_t)code->y, .offset = matcher->offset};
        matcher->index = here + (uint32_t)code->x;
        return true;
    case PATTERN_JUMP:
        matcher->index = here + (uint32_t)code->x;
        return true;
    case PATTERN_SAVE:
        matcher->choices[matcher->choice_count++] = (struct choice){
            .index = (uint32_t)code->x, .offset = bounds[code->x], .restores = true};
        bounds[code->x] = matcher->offset;
        return true;
    case PATTERN_BEGIN:
        return matcher->offset == 0;
    case PATTERN_END:
        return matcher->offset == matcher->search->text.len;
    }
    UNREACHABLE();
}

/* Returns false if no alternative is left. */
static bool matcher_back_up(struct matcher *matcher)
{
    while (matcher->choice_count > 0) {
        struct choice choice = matcher->choices[--matcher->choice_count];

        if (!choice.restores) {
            matcher->index = choice.index;
            matcher->offset = choice.offset;
            return true;
        }
        matcher->search->bounds[choice.index] = choice.offset;
    }
    return false;
}

static enum err matcher_run(struct matcher *matcher, uint32_t start)
{
    struct pattern_search *search = matcher->search;
    bool at_end;

    matcher->index = 0;
    matcher->offset = start;
    do {
        at_end = matcher->index == matcher->pattern->code_count;
        if (search->steps == 0) {
            return ERR_LONG;
        }
        search->steps--;
        if (at_end && (!search->whole || matcher->offset == search->text.len)) {
            search->bounds[0] = start;
            search->bounds[1] = matcher->offset;
            return ERR_OK;
        }
        if (!mem_reserve(matcher->pattern->mem, &matcher->choices, &matcher->choice_room,
                         matcher->choice_count, sizeof(struct choice))) {
            return ERR_MEMORY;
        }
    } while ((!at_end && matcher_step(matcher)) || matcher_back_up(matcher));
    return ERR_MISSING;
}

enum err pattern_find(const struct pattern *pattern, struct pattern_search *search)
{
    struct matcher matcher = {.pattern = pattern, .search = search};
    uint32_t start = search->from;
    enum err err;

    ENSURE(start <= search->text.len);
    for (uint32_t i = 0; i < 2 * PATTERN_GROUPS_MAX; i++) {
        search->bounds[i] = PATTERN_NOWHERE;
    }
    while ((err = matcher_run(&matcher, start)) == ERR_MISSING && !search->whole &&
           start < search->text.len) {
        (void)pattern_next_character(search->text, &start);
    }
    mem_put(pattern->mem, matcher.choices, matcher.choice_room * sizeof(struct choice));
    return err;
}
