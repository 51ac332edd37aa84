#include "base/nearest.h"
#include "base/minmax.h"

#define NEAR_WORD_MAX 40u

static uint32_t least(uint32_t a, uint32_t b)
{
    return MIN(a, b);
}

uint32_t nearest_distance(struct span a, struct span b)
{
    /* Three rows of the usual table for edit distances; the oldest is for swapped neighbours. */
    uint32_t rows[3][NEAR_WORD_MAX + 1];

    if (a.len > NEAR_WORD_MAX || b.len > NEAR_WORD_MAX) {
        return 99;
    }
    for (uint32_t j = 0; j <= b.len; j++) {
        rows[0][j] = j;
    }
    for (uint32_t i = 1; i <= a.len; i++) {
        uint32_t *row = rows[i % 3];
        const uint32_t *above = rows[(i + 2) % 3];

        row[0] = i;
        for (uint32_t j = 1; j <= b.len; j++) {
            bool same = a.at[i - 1] == b.at[j - 1];

            row[j] = least(least(above[j] + 1, row[j - 1] + 1), above[j - 1] + (same ? 0 : 1));
            if (i > 1 && j > 1 && a.at[i - 1] == b.at[j - 2] && a.at[i - 2] == b.at[j - 1]) {
                row[j] = least(row[j], rows[(i + 1) % 3][j - 2] + 1);
            }
        }
    }
    return rows[a.len % 3][b.len];
}

void nearest_init(struct nearest *near, struct span word)
{
    *near = (struct nearest){.word = word, .distance = 99};
}

/* Words that users often type, and the equivalent here or in a protocol. */
static const char *const meant[][2] = {
    {"kill", "crash"},        {"reboot", "restart"},   {"shutdown", "stop"},
    {"freeze", "pause"},      {"disconnect", "cut"},   {"unplug", "cut"},
    {"wait", "at"},           {"sleep", "at"},         {"then", "at"},
    {"if", "when"},           {"assert", "finally"},   {"check", "finally"},
    {"eventually", "within"}, {"write", "set"},        {"update", "set"},
    {"read", "get"},          {"list", "ls"},          {"remove", "delete"},
    {"rm", "delete"},         {"add", "create"},       {"leads", "leading"},
    {"follows", "following"}, {"alive", "up"},         {"running", "up"},
    {"dead", "down"},         {"crashed", "down"},     {"master", "leader"},
    {"primary", "leader"},    {"ensemble", "cluster"},
};

static bool means(struct span word, struct span candidate)
{
    for (uint32_t i = 0; i < sizeof(meant) / sizeof(meant[0]); i++) {
        if (span_is(word, meant[i][0]) && span_is(candidate, meant[i][1])) {
            return true;
        }
    }
    return false;
}

void nearest_try_span(struct nearest *near, struct span candidate)
{
    uint32_t distance = means(near->word, candidate) ? 1 : nearest_distance(near->word, candidate);

    /* The beginning of a longer word counts as similar. */
    if (near->word.len >= 3 && near->word.len < candidate.len &&
        memcmp(near->word.at, candidate.at, near->word.len) == 0) {
        distance = 1;
    }
    if (distance < near->distance) {
        near->distance = distance;
        near->best = candidate;
    }
}

void nearest_try(struct nearest *near, const char *candidate)
{
    nearest_try_span(near, span_text(candidate));
}

void nearest_try_words(struct nearest *near, const char *words)
{
    const char *start = words;

    for (const char *c = words; start != NULL; c++) {
        if (*c == '|' || *c == 0) {
            nearest_try_span(near, span_make(start, (size_t)(c - start)));
            start = *c == 0 ? NULL : c + 1;
        }
    }
}

uint32_t nearest_index(const char *words, struct span word)
{
    for (uint32_t index = 0; words != NULL; index++) {
        const char *bar = strchr(words, '|');

        if (span_equal(bar == NULL ? span_text(words) : span_make(words, (size_t)(bar - words)),
                       word)) {
            return index;
        }
        words = bar == NULL ? NULL : bar + 1;
    }
    return NEAREST_NONE;
}

bool nearest_found(const struct nearest *near)
{
    size_t len = MAX(near->word.len, near->best.len);

    return near->best.len > 0 && near->distance <= len / 3 + 1 && near->distance < len;
}
