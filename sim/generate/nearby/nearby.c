#include "sim/generate/nearby/nearby.h"

#include "base/array.h"
#include "base/minmax.h"
#include "base/rand.h"
#include "sim/runner/runner.h"
#include "sim/scenario/verbs.h"
#include "sim/scenario/violated.h"
#include "sim/templates/templates_list.h"

#define SEEDS            999999999u
#define SEGMENTS         16u
#define SEGMENT_US       250000u /* the shortest; other worlds have 4, 16 or 64 times that */
#define SHIFT_US         1000000u
#define LARGE_SHIFT_US   8000000u /* the servers then have more data when the faults come */
#define SMALL_SHIFT_US   100000u
#define AFTER_FAILURE_US 10000000u
/* The generator of random worlds stays within these limits, too. */
#define CLIENTS_MAX 6u
#define KEYS_MAX    31u
#define BYTES_MAX   32767u

/* Maps the times of the file to those of the world. It is monotonic, so the faults and repairs keep
 * their order. Each segment of time has a speed of its own, and the speeds repeat. */
struct warp {
    uint64_t shift_us, segment_us;
    bool stretches;
    uint64_t percents[SEGMENTS];
};

struct writer {
    struct bump bump;
    struct rand rand;
    struct warp warp;
    uint64_t seed;
    bool varies_operations, varies_workload;
    bool has_timed_line;
    uint64_t now_us;  /* in the file, at the current line, if no line had to wait */
    uint64_t late_us; /* the most by which an action has been postponed */
};

/* From half to twice the original, with both directions equally likely. */
static uint64_t draw_percent(struct writer *writer)
{
    const uint64_t percent = 100 + rand_below(&writer->rand, 101);

    return rand_below(&writer->rand, 2) == 0 ? percent : 10000 / percent;
}

static void set_number(struct writer *writer, struct scn_token *token, uint64_t number,
                       const char *suffix)
{
    char buffer[32];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_u64(&text, number);
    text_str(&text, suffix);
    token->text = bump_copy(&writer->bump, span_make(text.at, text.len));
}

/* ---- the timing ---- */

/* A world may become a saved file, which people read. */
static uint64_t whole_ms(uint64_t time_us)
{
    return (time_us + 999) / 1000 * 1000;
}

static uint64_t warped_us(const struct warp *warp, uint64_t time_us)
{
    const uint64_t whole = time_us / warp->segment_us;
    uint64_t sum_us = time_us % warp->segment_us * warp->percents[whole % SEGMENTS] / 100;

    for (uint32_t i = 0; i < SEGMENTS; i++) {
        sum_us +=
            (whole + SEGMENTS - 1 - i) / SEGMENTS * (warp->segment_us * warp->percents[i] / 100);
    }
    return warp->shift_us + (warp->stretches ? whole_ms(sum_us) : time_us);
}

static int64_t move(struct writer *writer, uint64_t time_us)
{
    const uint64_t moved_us = warped_us(&writer->warp, time_us);

    if (moved_us > time_us + writer->late_us) {
        writer->late_us = moved_us - time_us;
    }
    return (int64_t)moved_us;
}

static int64_t stretch(struct writer *writer, uint64_t for_us)
{
    const int64_t stretched_us =
        move(writer, writer->now_us + for_us) - move(writer, writer->now_us);

    return stretched_us == 0 && for_us > 0 ? 1 : stretched_us;
}

static void vary_start(struct writer *writer, const struct scn_line *line, struct scn_token *time)
{
    if (line->relative && writer->has_timed_line) {
        time->time_us = stretch(writer, line->time_us);
        writer->now_us += line->time_us;
    } else {
        time->time_us = move(writer, line->time_us);
        writer->now_us = line->time_us;
    }
}

static void vary_ends(struct writer *writer, struct scn_token *tokens, uint32_t count)
{
    for (uint32_t i = 1; i < count; i++) {
        if (!tokens[i].is_time || tokens[i].time_us <= 0) {
            continue;
        }
        if (span_is(tokens[i].key, "until") || span_is(tokens[i - 1].text, "until")) {
            tokens[i].time_us = move(writer, (uint64_t)tokens[i].time_us);
        } else if (span_is(tokens[i - 1].text, "for")) {
            tokens[i].time_us = stretch(writer, (uint64_t)tokens[i].time_us);
        }
    }
}

/* After a change of the program, the 7th message may be what the 5th was before. */
static void vary_count(struct writer *writer, const struct scn_line *line, struct scn_token *tokens)
{
    static const char *const suffixes[] = {"th", "st", "nd", "rd"};
    const uint64_t nth = 1 + rand_below(&writer->rand, 2 * (uint64_t)line->pattern->nth - 1);
    uint32_t comma = line->token_count - 1;

    while (comma > 0 && !span_is(tokens[comma].text, ",")) {
        comma--;
    }
    if (comma > 0 && comma + 1 < line->token_count) {
        set_number(writer, &tokens[comma + 1], nth,
                   suffixes[nth % 10 > 3 || nth % 100 / 10 == 1 ? 0 : nth % 10]);
    }
}

/* ---- the workload ---- */

static uint64_t at_most(uint64_t number, uint64_t limit, uint64_t original)
{
    limit = MAX(limit, original);
    return MIN(number, limit);
}

/* Other lines may name any client, so their number never falls. */
static void vary_option(struct writer *writer, struct scn_token *token)
{
    static const uint8_t read_percents[] = {20, 35, 50, 80};
    struct rand *rand = &writer->rand;
    uint64_t old = 0;

    (void)text_parse_u64(token->text, &old);
    if (span_is(token->key, "clients")) {
        set_number(writer, token, at_most(2 * old, CLIENTS_MAX, old), "");
    } else if (span_is(token->key, "keys")) {
        const uint64_t keys = 2 * old >> rand_below(rand, 5);

        set_number(writer, token, keys == 0 ? 1 : at_most(keys, KEYS_MAX, old), "");
    } else if (span_is(token->key, "reads")) {
        set_number(writer, token, read_percents[rand_below(rand, ARRAY_COUNT(read_percents))], "%");
    } else if (span_is(token->key, "load")) {
        set_number(writer, token, rand_below(rand, 2) == 0 ? 0 : rand_below(rand, 2 * old + 1), "");
    } else if (span_is(token->key, "bytes")) {
        set_number(writer, token, at_most(old * draw_percent(writer) / 100, BYTES_MAX, old), "");
    } else if (span_is(token->key, "every") && token->is_time) {
        token->time_us =
            (int64_t)whole_ms((uint64_t)token->time_us * (25 + rand_below(rand, 126)) / 100 + 1);
    }
}

/* The index of an option among the tokens; `count` if it is missing. */
static uint32_t find_option(const struct scn_token *tokens, uint32_t count, const char *key)
{
    uint32_t at = 0;

    while (at < count && !span_is(tokens[at].key, key)) {
        at++;
    }
    return at;
}

/* The generator gives each of its workloads a seed. One without it is the user's. */
static void vary_workload(struct writer *writer, struct scn_token *tokens, uint32_t count)
{
    const uint32_t seed = find_option(tokens, count, "seed");

    if (seed == count || !writer->varies_operations) {
        return;
    }
    set_number(writer, &tokens[seed], writer->seed, "");
    for (uint32_t i = 0; writer->varies_workload && i < count; i++) {
        if (rand_below(&writer->rand, 3) != 0) {
            vary_option(writer, &tokens[i]);
        }
    }
}

/* ---- the lines ---- */

/* `tokens` has room for one more. */
static void set_seed(struct writer *writer, struct scn_line *line, struct scn_token *tokens)
{
    uint32_t at = find_option(tokens, line->token_count, "seeds");

    if (at == line->token_count) {
        memmove(&tokens[2], &tokens[1], (line->token_count++ - 1) * sizeof(*tokens));
        at = 1;
    }
    tokens[at] = (struct scn_token){.kind = SCN_KEYED, .key = span_text("seeds")};
    set_number(writer, &tokens[at], writer->seed, "");
}

static void vary_line(struct writer *writer, struct scn_line *line)
{
    struct scn_token *tokens =
        mem_get(&writer->bump.mem, (line->token_count + 1) * sizeof(*tokens));

    if (tokens == NULL || line->token_count == 0) {
        return;
    }
    memcpy(tokens, line->tokens, line->token_count * sizeof(*tokens));
    line->tokens = tokens;
    if (line->kind == SCN_FUZZ) {
        set_seed(writer, line, tokens);
    } else if (line->kind == SCN_RUN || line->ending) {
        tokens[line->ending ? 3 : 1].time_us += (int64_t)whole_ms(writer->late_us);
    } else if (line->kind == SCN_AT) {
        vary_start(writer, line, &tokens[1]);
    } else if (line->kind == SCN_ON && line->pattern->nth > 1 && writer->warp.stretches) {
        vary_count(writer, line, tokens);
    } else if (line->kind == SCN_SETUP && (strcmp(line->setup->name, "workload") == 0 ||
                                           strcmp(line->setup->name, TESTS_WORD) == 0)) {
        vary_workload(writer, tokens, line->token_count);
    }
    vary_ends(writer, tokens, line->token_count);
    writer->has_timed_line = writer->has_timed_line || scn_is_timed(line);
}

/* Has the finding violated something that longer faults or more load make any program violate? */
static bool has_missed_deadline(const struct scenario *scenario, struct span violated)
{
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];

        if (violated_is_line(violated, line) &&
            (!scn_is_lasting(line) || line->condition.kind == SCN_IF_MEASURE)) {
            return true;
        }
    }
    return violated_is(violated, span_text(RUN_CHECKER)) ||
           violated_is(violated, span_text("progress"));
}

/* Every fourth world has only another seed, for a fault that must meet one particular operation. */
static void choose_changes(struct writer *writer, const struct nearby_rules *rules, uint64_t number,
                           bool gently)
{
    struct rand *rand = &writer->rand;
    const bool varies = number % 4 != 1;
    const bool moves = rand_below(rand, 3) != 0 && varies;
    const uint64_t shift_us = rand_below(rand, 3) == 0 ? LARGE_SHIFT_US : SHIFT_US;

    writer->seed = 1 + rand_below(rand, SEEDS);
    writer->varies_operations = varies;
    writer->varies_workload = rand_below(rand, 6) != 0 && !gently && !rules->own_workload;
    writer->warp.stretches = moves && !gently;
    writer->warp.shift_us =
        moves ? whole_ms(rand_below(rand, gently ? SMALL_SHIFT_US : shift_us)) : 0;
    writer->warp.segment_us = (uint64_t)SEGMENT_US << 2 * rand_below(rand, 4);
    for (uint32_t i = 0; i < SEGMENTS; i++) {
        writer->warp.percents[i] = writer->warp.stretches ? draw_percent(writer) : 100;
    }
}

/* A whole random world goes on long after its failure, with faults that have nothing to do with it.
 * It cannot end early if something judges its end. */
static bool may_end_early(const struct scenario *scenario, const struct nearby_rules *rules)
{
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        if (scenario->lines[i].kind == SCN_FINALLY) {
            return false;
        }
    }
    return rules->failed_us > 0 && !has_missed_deadline(scenario, rules->violated);
}

static void put_new_lines(const struct writer *writer, const struct scenario *scenario,
                          const struct nearby_rules *rules, struct bytes *out)
{
    char buffer[100];
    struct text lines;

    text_init(&lines, buffer, sizeof(buffer));
    if (scenario->fuzz == NULL) {
        text_format(&lines, "fuzz seeds=%s\n", decimal_u64(writer->seed).at);
    }
    if (may_end_early(scenario, rules)) {
        text_format(&lines, "at %sus end\n",
                    decimal_u64(rules->failed_us * 3 / 2 + AFTER_FAILURE_US).at);
    }
    bytes_raw(out, lines.at, lines.len);
}

void nearby_write(const struct scenario *scenario, const struct nearby_rules *rules,
                  uint64_t number, struct bytes *out)
{
    const uint64_t own_seed =
        scenario->fuzz == NULL ? 0 : (uint64_t)scenario->fuzz->args[SCN_FUZZ_SEEDS].number;
    struct scenario copy = *scenario;
    struct writer writer = {0};

    bump_init(&writer.bump);
    rand_init(&writer.rand, rand_keyed(own_seed, 0, 0, number));
    choose_changes(&writer, rules, number,
                   rules->gently || has_missed_deadline(scenario, rules->violated));
    copy.lines = mem_get(&writer.bump.mem, (scenario->line_count + 1) * sizeof(*copy.lines));
    for (uint32_t i = 0; copy.lines != NULL && i < copy.line_count; i++) {
        copy.lines[i] = scenario->lines[i];
        if (copy.lines[i].kind != SCN_RUN) {
            vary_line(&writer, &copy.lines[i]);
        }
    }
    if (copy.lines != NULL && scenario->run != NULL) { /* it depends on all other lines */
        vary_line(&writer, &copy.lines[scenario->run->number - 1]);
    }
    if (writer.bump.mem.refused > 0) {
        out->failed = true;
    } else {
        scenario_print(&copy, out);
        put_new_lines(&writer, scenario, rules, out);
    }
    bump_drop(&writer.bump);
}
