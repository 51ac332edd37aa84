/* shrink_steps.c - shrinks a long sequence of faults in a world with programs, such as the episodes
 * of a dense world.
 *
 * Its lines wait for each other, so each one that goes also makes the run shorter. The cause is
 * mostly in the last few. Without the lines before them, though, another node may lead, and all
 * timing differs. So a cut is also tried with another seed, and with the nodes in each other's
 * places. */
#include "sim/search/shrink/shrink_in.h"

#include "base/array.h"
#include "base/strings.h"
#include "sim/scenario/twins.h"
#include "sim/scenario/verbs.h"

#define LINES_LEAST 4u /* a shorter sequence goes or stays as a whole */
#define LINES_FEW   6u /* with so few, further variants are not worth their time */
#define VARIANTS    3u
#define ROUNDS_MAX  9u
#define BATCH       6u

struct cut {
    uint32_t from, to; /* the lines that go */
    uint32_t variant;  /* 0: nothing else changes */
    bool rotates;
};
struct steps {
    struct shrink *shrink;
    uint32_t from, to; /* the lines that may go */
    struct cut cuts[BATCH];
    uint32_t cut_count;
};

/* ---- variants ---- */

/* The number of a node's name, such as 2 for n2; UINT64_MAX for another word. */
static uint64_t node_number(struct span word)
{
    uint64_t number;

    return span_cut_prefix(&word, "n") && text_parse_u64(word, &number) == ERR_OK ? number
                                                                                  : UINT64_MAX;
}

static struct span without_twin_suffix(struct span word)
{
    word.len -= word.len > 0 && word.at[word.len - 1] == SCN_TWIN_SUFFIX ? 1 : 0;
    return word;
}

static uint64_t rotated_node(const struct scenario *scenario, uint64_t number, uint32_t by)
{
    uint64_t first = number;
    uint64_t count = 0;

    for (uint32_t i = 0; i < scenario->name_count; i++) {
        const uint64_t other = node_number(scenario->names[i].text);

        if (scenario->names[i].kind == SCN_NAME_SERVER && other != UINT64_MAX) {
            first = other < first ? other : first;
            count++;
        }
    }
    return count == 0 ? number : first + (number - first + by) % count;
}

static struct span varied_line(const struct steps *steps, uint32_t at, const struct cut *cut)
{
    struct shrink *shrink = steps->shrink;
    const struct scn_line *line = shrink_line(shrink, at);
    const struct span text = shrink->text.lines[at];
    const bool names_faulty = line->kind == SCN_TWIN || line->kind == SCN_BYZ;
    const bool rotates = cut->rotates && (names_faulty || (at >= steps->from && at < steps->to));
    size_t copied = 0;

    if (line->kind == SCN_FUZZ) {
        return shrink_with_option(shrink, at, "seeds",
                                  decimal_u64(shrink_seed_of(shrink->parsed) + cut->variant).at);
    }
    bytes_clear(&shrink->bytes);
    for (uint32_t i = 0; rotates && i < line->token_count; i++) {
        const struct scn_token *token = &line->tokens[i];
        const struct span node = without_twin_suffix(token->text);
        struct decimal number;

        if (token->kind != SCN_WORD || node_number(node) == UINT64_MAX) {
            continue;
        }
        number = decimal_u64(rotated_node(shrink->parsed, node_number(node), cut->variant));
        bytes_raw(&shrink->bytes, text.at + copied, token->column - copied);
        bytes_raw(&shrink->bytes, number.at, strlen(number.at));
        copied = token->column - 1 + node.len;
    }
    bytes_raw(&shrink->bytes, text.at + copied, text.len - copied);
    return copied == 0 ? text : bump_copy(&shrink->bump, bytes_span(&shrink->bytes));
}

/* ---- cuts ---- */

static struct span joined(struct shrink *shrink, struct span head, struct span action)
{
    bytes_clear(&shrink->bytes);
    bytes_raw(&shrink->bytes, head.at, head.len);
    bytes_raw(&shrink->bytes, action.at, action.len);
    return bump_copy(&shrink->bump, bytes_span(&shrink->bytes));
}

/* An action whose line has gone follows at once. One below a bare `at` line moves into it. */
static void write_cut(void *context, uint32_t task)
{
    const struct steps *steps = context;
    const struct cut *cut = &steps->cuts[task];
    struct shrink *shrink = steps->shrink;
    struct shrink_text *spare = &shrink->spare;
    bool after_bare_at = false;

    spare->count = 0;
    for (uint32_t at = 0; at < shrink->text.count; at++) {
        const struct scn_line *line = shrink_line(shrink, at);
        struct span text = varied_line(steps, at, cut);

        if (at >= cut->from && at < cut->to) {
            continue;
        }
        if (at == cut->to && line->kind == SCN_ACTION && after_bare_at) {
            text = joined(shrink, spare->lines[--spare->count], text);
        } else if (at == cut->to && line->kind == SCN_ACTION && line->parent >= cut->from) {
            text = joined(shrink, span_text("at +0s"), text);
        }
        spare->lines[spare->count++] = text;
        after_bare_at = line->kind == SCN_AT && line->action == NULL;
    }
}

/* Take the first cut after which the text still fails, and return its index; else their number. */
static uint32_t try_cuts(struct steps *steps)
{
    const uint32_t before = steps->shrink->text.count;
    const uint32_t first = shrink_try_first(steps->shrink, steps->cut_count, write_cut, steps);
    const uint32_t gone = before - steps->shrink->text.count;

    steps->to = steps->to - steps->from > gone ? steps->to - gone : steps->from;
    return first;
}

/* The shortest candidates come first, and cost the least. */
static void keep_last(struct steps *steps)
{
    for (uint32_t kept = LINES_LEAST; kept < steps->to - steps->from; kept += kept / 2) {
        for (steps->cut_count = 0; steps->cut_count < (kept < 32 ? BATCH : VARIANTS);
             steps->cut_count++) {
            steps->cuts[steps->cut_count] =
                (struct cut){steps->from, steps->to - kept, steps->cut_count, true};
        }
        if (try_cuts(steps) < steps->cut_count) {
            return;
        }
    }
}

/* One pass from the first line on, `size` lines at a time. */
static void remove_lines(struct steps *steps, uint32_t size, uint32_t variant)
{
    for (uint32_t from = steps->from; from < steps->to && !steps->shrink->stop;) {
        steps->cut_count = 0;
        for (uint32_t at = from; at < steps->to && steps->cut_count < BATCH; at += size) {
            steps->cuts[steps->cut_count++] =
                (struct cut){at, at + size < steps->to ? at + size : steps->to, variant, size > 1};
        }
        from += size * try_cuts(steps);
    }
}

/* ---- the end of the sequence ---- */

/* Without one of these, a short candidate that passes would run for as long as the original. */
static const char *const endings[] = {"at +3s end", "at +10s end", "at +40s end"};

static void write_ending(void *context, uint32_t task)
{
    const struct steps *steps = context;
    const struct shrink_text *text = &steps->shrink->text;
    struct shrink_text *spare = &steps->shrink->spare;

    spare->count = 0;
    for (uint32_t at = 0; at < text->count; at++) {
        spare->lines[spare->count++] = text->lines[at];
        if (at + 1 == steps->to) {
            spare->lines[spare->count++] = span_text(endings[task]);
        }
    }
}

static bool heals_all(const struct scn_line *line)
{
    return line->action != NULL && line->action->fault != NULL &&
           line->action->fault->fault == SCN_HEAL && line->action->group_count == 0;
}

/* Without its repairs, any program would miss a deadline. */
static uint32_t end_of_faults(struct shrink *shrink, uint32_t from, uint32_t to)
{
    if (!shrink->control && !shrink->at_end) {
        return to;
    }
    for (uint32_t at = to; at-- > from;) {
        if (heals_all(shrink_line(shrink, at))) {
            return at;
        }
    }
    return from;
}

void shrink_steps(struct shrink *shrink, uint32_t from, uint32_t count)
{
    struct steps steps = {
        .shrink = shrink, .from = from, .to = end_of_faults(shrink, from, from + count)};
    uint32_t idle_rounds = 0;

    if (steps.to - from < LINES_LEAST) {
        return;
    }
    if (!shrink->control && !shrink->at_end && shrink->text.count < SCN_LINES_MAX) {
        (void)shrink_try_first(shrink, ARRAY_COUNT(endings), write_ending, &steps);
    }
    keep_last(&steps);
    for (uint32_t round = 0; round < ROUNDS_MAX && idle_rounds < VARIANTS; round++) {
        const uint32_t before = steps.to - from;

        for (uint32_t size = (before + 2) / 3; size > 0; size = size == 3 ? 2 : size / 2) {
            remove_lines(&steps, size, idle_rounds);
        }
        idle_rounds = steps.to - from == before ? idle_rounds + 1 : 0;
        if (steps.to - from <= LINES_FEW) {
            return;
        }
    }
}
