#include "sim/source/random/steering.h"

#include "base/ensure.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "command/command.h"
#include "sim/generate/random/pairs.h"
#include "sim/load/guests.h"
#include "sim/report/evidence.h"

#include <string.h>

bool steering_is_repeated(struct steering *steering, const char *title, const char *pair)
{
    const uint64_t hash = hash_bytes(span_text(pair), hash_bytes(span_text(title), 0));

    ENSURE(pair[0] != 0);
    for (uint64_t i = 0; i < MIN(steering->suspicion_count, STEERING_SUSPICIONS); i++) {
        if (steering->suspicions[i] == hash) {
            return true;
        }
    }
    steering->suspicions[steering->suspicion_count++ % STEERING_SUSPICIONS] = hash;
    return false;
}

/* ---- the pairs in the lines of a world ---- */

static void put_words(enum pair_fault fault, const char *event, char pair[PAIR_WORDS_BYTES])
{
    snprintf(pair, PAIR_WORDS_BYTES, "%s %s", pair_fault_name(fault), event);
}

/* The generator has copied the words of a kind of event into the trigger. Those of one kind can
 * begin those of another, so the longest count. */
static const char *find_event(const struct calibration *calibration, const struct scn_line *trigger)
{
    const char *event = "";

    for (uint32_t i = 0; i < calibration->kind_count; i++) {
        const char *words = calibration->kinds[i].words;

        if (strlen(words) > strlen(event) && span_contains(scn_line_words(trigger), words)) {
            event = words;
        }
    }
    return event;
}

void steering_put_pair(const struct calibration *calibration, const struct scenario *world,
                       uint32_t line_number, char pair[PAIR_WORDS_BYTES])
{
    const struct scn_line *line;
    const struct scn_line *trigger;

    ENSURE(line_number >= 1 && line_number <= world->line_count);
    line = &world->lines[line_number - 1];
    trigger = scenario_trigger_of(world, line);
    pair[0] = 0;
    if (trigger != nullptr && pair_fault_of(line->action) != PAIR_FAULTS &&
        find_event(calibration, trigger)[0] != 0) {
        put_words(pair_fault_of(line->action), find_event(calibration, trigger), pair);
    }
}

/* A trigger that the user has written stays as it is. */
static bool is_from_user(const struct world_options *ask, const struct scn_line *trigger)
{
    for (uint32_t i = 0; ask->base != nullptr && i < ask->base->line_count; i++) {
        const struct scn_line *own = &ask->base->lines[i];

        if (own->kind == SCN_ON && span_equal(scn_line_words(own), scn_line_words(trigger))) {
            return true;
        }
    }
    return false;
}

static bool is_avoided(const struct world_options *ask, const struct scenario *world,
                       const struct scn_line *line)
{
    char pair[PAIR_WORDS_BYTES];

    steering_put_pair(ask->calibration, world, line->number, pair);
    return avoided_has(ask->avoided, pair) && !is_from_user(ask, scenario_trigger_of(world, line));
}

/* The triggers stay, because later lines use the names that they bind. */
static void put_without_avoided(const struct world_options *ask, const struct scenario *world,
                                struct bytes *text)
{
    struct span rest = world->text;

    bytes_clear(text);
    for (uint32_t i = 0; i < world->line_count; i++) {
        const uint8_t *end = memchr(rest.at, '\n', rest.len);
        const size_t len = end == nullptr ? rest.len : (size_t)(end - rest.at) + 1;

        if (!is_avoided(ask, world, &world->lines[i])) {
            bytes_raw(text, rest.at, len);
        } else if (world->lines[i].kind == SCN_AT) {
            bytes_str(text, "at +0s\n");
        }
        rest = span_make(rest.at + len, rest.len - len);
    }
}

void steering_write_world(const struct world_options *ask, struct bytes *text)
{
    struct scenario *world = nullptr;

    random_write(ask, text);
    if (ask->avoided == nullptr || ask->avoided->count == 0 || ask->calibration == nullptr ||
        !random_is_dense(ask)) {
        return;
    }
    if (cli_parse_scenario("world", bytes_span(text), &world) == ERR_OK &&
        world->error_count == 0) {
        put_without_avoided(ask, world, text);
    }
    scenario_drop(world);
}

/* ---- lists of pairs ---- */

bool avoided_add(struct avoided_pairs *pairs, const char *pair)
{
    if (pairs->count == AVOIDED_MAX) {
        return false;
    }
    snprintf(pairs->at[pairs->count++], PAIR_WORDS_BYTES, "%s", pair);
    return true;
}

bool avoided_has(const struct avoided_pairs *pairs, const char *pair)
{
    for (uint32_t i = 0; pairs != nullptr && i < pairs->count; i++) {
        if (strcmp(pair, pairs->at[i]) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_known(const char *pair, const struct calibration *calibration)
{
    char known[PAIR_WORDS_BYTES];

    for (uint32_t i = 0; calibration != nullptr && i < calibration->kind_count; i++) {
        for (enum pair_fault fault = 0; fault < PAIR_FAULTS; fault++) {
            put_words(fault, calibration->kinds[i].words, known);
            if (strcmp(pair, known) == 0) {
                return true;
            }
        }
    }
    return false;
}

bool avoided_are_known(const struct avoided_pairs *pairs, const struct calibration *calibration)
{
    for (uint32_t i = 0; i < pairs->count; i++) {
        if (!is_known(pairs->at[i], calibration)) {
            fprintf(cli_message(),
                    "--avoid: these worlds have no pair `%s`; expected a fault and an event from "
                    "the table of --probes, as in --avoid 'eio reads \"log\"'\n",
                    pairs->at[i]);
            return false;
        }
    }
    return true;
}

void avoided_put_options(const struct avoided_pairs *pairs, struct text *options)
{
    for (uint32_t i = 0; i < pairs->count; i++) {
        text_str(options, " --avoid ");
        cli_shell_word(options, pairs->at[i]);
    }
}

void avoided_json(struct json *json, const struct avoided_pairs *pairs)
{
    if (pairs->count == 0) {
        return;
    }
    json_put_list(json, "avoid");
    for (uint32_t i = 0; i < pairs->count; i++) {
        json_put_str(json, nullptr, pairs->at[i]);
    }
    json_list_end(json);
}

void avoided_read(const struct json_value *list, struct avoided_pairs *pairs)
{
    char pair[PAIR_WORDS_BYTES];
    struct json_reader in;
    struct json_value item;

    json_open(&in, list);
    while (json_next_item(&in, &item)) {
        cli_json_text(&item, pair, sizeof(pair));
        (void)avoided_add(pairs, pair);
    }
}
