/* shrink_messages.c - restricts each `byz` line to the messages that the failure needs.
 *
 * The shortest line, such as `byz n1 on any set **.request +1`, alters hundreds of messages, and a
 * report cannot tell which of them matter. So the line gets a type, tests of fields and receivers,
 * all taken from the messages that it has acted on. It gets no times, because any change of the
 * protocol would move those. */
#include "sim/finding/shrink/shrink_words.h"

#include "sim/runner/byzantine/runner_attack_log.h"

#define TESTS_ADDED 3u
#define TYPES_MAX   16u
#define VALUES_MAX  8u /* of one field: the first four and the last four */

struct field {
    const char *name;
    int64_t values[VALUES_MAX];
    uint32_t count;
};

/* The messages on which a line has acted before the failure. */
struct reach {
    const char *types[TYPES_MAX];
    struct field fields[SIM_FIELDS_MAX];
    struct span receivers[GUEST_PROCESS_MAX];
    uint32_t type_count, field_count, receiver_count;
};

bool shrink_replay(struct shrink *shrink, struct shrink_replay *replay)
{
    struct run_report report;

    *replay = (struct shrink_replay){0};
    if (!shrink_may_run(shrink)) {
        return false;
    }
    replay->scenario = shrink_parse(shrink, shrink_join(shrink, &shrink->text));
    replay->run = replay->scenario == NULL ? NULL : run_make(replay->scenario);
    if (replay->run != NULL) {
        run_play(replay->run,
                 &(struct run_options){.seed = shrink_seed_of(replay->scenario),
                                       .stop_at_failure = true},
                 &report);
    }
    return replay->run != NULL;
}

void shrink_replay_drop(struct shrink_replay *replay)
{
    run_drop(replay->run);
    scenario_drop(replay->scenario);
}

/* ---- what a line reaches ---- */

static void add_value(struct reach *reach, const char *name, int64_t value)
{
    struct field *field = reach->fields;

    while (field < reach->fields + reach->field_count && strcmp(field->name, name) != 0) {
        field++;
    }
    if (field == reach->fields + SIM_FIELDS_MAX) {
        return;
    }
    reach->field_count += field == reach->fields + reach->field_count ? 1 : 0;
    field->name = name;
    for (uint32_t i = 0; i < field->count; i++) {
        if (field->values[i] == value) {
            return;
        }
    }
    if (field->count == VALUES_MAX) {
        memmove(field->values + VALUES_MAX / 2, field->values + VALUES_MAX / 2 + 1,
                (VALUES_MAX / 2 - 1) * sizeof(value));
        field->count--;
    }
    field->values[field->count++] = value;
}

static void add_record(struct reach *reach, const struct sim_record *record)
{
    uint32_t type = 0;

    while (type < reach->type_count && strcmp(reach->types[type], record->name) != 0) {
        type++;
    }
    if (type == reach->type_count && type < TYPES_MAX) {
        reach->types[reach->type_count++] = record->name;
    }
    for (uint32_t i = 0; i < record->field_count; i++) {
        add_value(reach, record->fields[i].name, record->fields[i].value);
    }
}

static bool has_acted(const struct run_attack_log *log, const struct run_attack_message *message,
                      uint32_t line)
{
    for (uint32_t i = 0; i < message->line_count; i++) {
        if (log->lines[message->first_line + i]->number == line + 1) {
            return true;
        }
    }
    return false;
}

/* The names of types and fields are constants of the guest, so they outlive the run. */
static void find_reach(struct shrink *shrink, uint32_t line, struct reach *reach)
{
    struct shrink_replay replay;
    struct guest_set receivers = {0};

    memset(reach, 0, sizeof(*reach));
    if (shrink_replay(shrink, &replay)) {
        const struct run_attack_log *log = run_attack_log_of(replay.run);

        for (uint32_t i = 0; i < log->message_count; i++) {
            if (log->messages[i].at_us <= shrink->until_us &&
                has_acted(log, &log->messages[i], line)) {
                add_record(reach, log->messages[i].source.record);
                guest_set_add(&receivers, log->messages[i].to);
            }
        }
    }
    for (uint32_t p = guest_set_next(&receivers, 0); p != SIM_NONE;
         p = guest_set_next(&receivers, p + 1)) {
        reach->receivers[reach->receiver_count++] =
            bump_copy(&shrink->bump, span_text(run_process_name(replay.run, p)));
    }
    shrink_replay_drop(&replay);
}

/* ---- types and fields ---- */

#define RECORD_WORD 3u /* byz ROLE on RECORD */

/* The line for another type, with the same tests. */
static struct span line_for_type(struct shrink *shrink, uint32_t line, const char *type)
{
    char word[LINE_ROOM];
    char buffer[LINE_ROOM];
    struct words words;
    struct text text;

    shrink_split(shrink, line, &words);
    text_init(&text, word, sizeof(word));
    text_str(&text, type);
    text_span(&text, span_make(words.at[RECORD_WORD].at + strlen("any"),
                               words.at[RECORD_WORD].len - strlen("any")));
    return bump_copy(&shrink->bump, shrink_with_words(shrink->text.lines[line], &words, RECORD_WORD,
                                                      1, span_text(word), buffer));
}

/* Replace a line for `any` by lines for the types that are needed, unless all of them are. */
static void narrow_types(struct shrink *shrink, uint32_t line, const struct reach *reach)
{
    struct span *kept = mem_get(&shrink->bump.mem, (shrink->text.count + 1) * sizeof(*kept));
    const struct shrink_text before = {kept, shrink->text.count};
    struct span lines[TYPES_MAX];
    uint32_t count = reach->type_count;

    for (uint32_t i = 0; i < count; i++) {
        lines[i] = line_for_type(shrink, line, reach->types[i]);
        if (shrink_try_line(shrink, line, lines[i])) {
            return;
        }
    }
    if (kept == NULL || count < 3) {
        return;
    }
    memcpy(kept, shrink->text.lines, before.count * sizeof(*kept));
    if (!shrink_replace_by_lines(shrink, line, lines, count) ||
        !shrink_try(shrink, &shrink->spare)) {
        return;
    }
    for (uint32_t i = count; i-- > 0;) {
        count -= shrink_replace_by_lines(shrink, line + i, NULL, 0) &&
                 shrink_try(shrink, &shrink->spare);
    }
    if (count == reach->type_count) {
        (void)shrink_try_anyway(shrink, &before);
    }
}

static bool try_test(struct shrink *shrink, uint32_t line, const char *field, const char *sign,
                     int64_t value)
{
    char buffer[LINE_ROOM];
    struct words words;
    struct text text;
    struct span record;
    bool has_tests;

    shrink_split(shrink, line, &words);
    record = words.at[RECORD_WORD];
    has_tests = record.at[record.len - 1] == ')';
    text_init(&text, buffer, sizeof(buffer));
    text_span(&text, span_make(record.at, record.len - (has_tests ? 1 : 0)));
    text_format(&text, "%s%s%s%lld)", has_tests ? ", " : "(", field, sign, (long long)value);
    return shrink_try_words(shrink, line, &words, RECORD_WORD, 1, span_text(buffer));
}

static bool try_value(struct shrink *shrink, uint32_t line, const struct field *field)
{
    for (uint32_t i = 0; field->count > 1 && i < field->count; i++) {
        if (try_test(shrink, line, field->name, "=", field->values[i])) {
            return true;
        }
    }
    return false;
}

/* Counters grow during a run, so this tries the tightest bounds first. */
static bool try_bound(struct shrink *shrink, uint32_t line, const struct field *field)
{
    for (uint32_t i = 1; i + 1 < field->count; i++) {
        const int64_t high = field->values[i];
        const int64_t low = field->values[field->count - 1 - i];

        if ((high < field->values[field->count - 1] &&
             try_test(shrink, line, field->name, "<=", high)) ||
            (low > field->values[0] && try_test(shrink, line, field->name, ">=", low))) {
            return true;
        }
    }
    return false;
}

/* Returns true if the line has got one more test. */
static bool narrow_field(struct shrink *shrink, uint32_t line, const struct reach *reach)
{
    for (uint32_t i = 0; i < reach->field_count; i++) {
        if (try_value(shrink, line, &reach->fields[i])) {
            return true;
        }
    }
    for (uint32_t i = 0; i < reach->field_count; i++) {
        if (try_bound(shrink, line, &reach->fields[i])) {
            return true;
        }
    }
    return false;
}

/* ---- receivers ---- */

/* Try the line with `to` and these receivers, except the one at `without`. */
static bool try_receivers(struct shrink *shrink, uint32_t line, const struct reach *reach,
                          uint32_t without)
{
    const struct scn_line *parsed = shrink_line(shrink, line);
    const uint32_t times =
        (parsed->lie->from_us > 0 ? 2u : 0) + (parsed->lie->until_us > 0 ? 2 : 0);
    const uint32_t old = parsed->pattern->peer.count > 0 ? 2 : 0;
    const bool several = reach->receiver_count > 2;
    const char *before = several ? " to {" : " to ";
    char buffer[LINE_ROOM];
    struct words words;
    struct text text;
    uint32_t last; /* the word before `to` */

    shrink_split(shrink, line, &words);
    last = words.count - times - old - 1;
    text_init(&text, buffer, sizeof(buffer));
    text_span(&text, words.at[last]);
    for (uint32_t i = 0; i < reach->receiver_count; i++) {
        if (i != without) {
            text_str(&text, before);
            text_span(&text, reach->receivers[i]);
            before = ", ";
        }
    }
    text_str(&text, several ? "}" : "");
    return shrink_try_words(shrink, line, &words, last, old + 1, span_text(buffer));
}

static void narrow_receivers(struct shrink *shrink, uint32_t line, struct reach *reach)
{
    for (uint32_t i = reach->receiver_count; i-- > 0 && reach->receiver_count > 1;) {
        if (try_receivers(shrink, line, reach, i)) {
            memmove(reach->receivers + i, reach->receivers + i + 1,
                    (--reach->receiver_count - i) * sizeof(reach->receivers[0]));
        }
    }
}

/* ---- all lines ---- */

/* A line that acts once, or from its n-th match on, would then count other messages. */
static bool can_narrow(struct shrink *shrink, uint32_t line)
{
    const struct scn_line *parsed = shrink_line(shrink, line);
    struct words words;

    shrink_split(shrink, line, &words);
    return parsed->kind == SCN_BYZ && parsed->lie->kind != SCN_BYZ_FORGET &&
           parsed->pattern->nth <= 1 && words.count > RECORD_WORD + 1 &&
           span_is(words.at[RECORD_WORD - 1], "on");
}

void shrink_messages(struct shrink *shrink)
{
    struct reach reach;
    bool any = false;

    for (uint32_t line = 0; shrink->report->claim.made && line < shrink->text.count; line++) {
        if (can_narrow(shrink, line) && shrink_line(shrink, line)->pattern->record == NULL) {
            find_reach(shrink, line, &reach);
            narrow_types(shrink, line, &reach);
        }
        if (!can_narrow(shrink, line)) {
            continue;
        }
        any = true;
        find_reach(shrink, line, &reach);
        for (uint32_t i = 0; i < TESTS_ADDED && narrow_field(shrink, line, &reach); i++) {
            find_reach(shrink, line, &reach);
        }
        narrow_receivers(shrink, line, &reach);
    }
    if (any) {
        (void)shrink_lines(shrink);
    }
}
