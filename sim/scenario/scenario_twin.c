/* scenario_twin.c - reads the lines `twin n2` and
 * `round 1 partition {n1, n2} | {n2b, n3} on PREPARE, COMMIT from 1s until 5s`. */
#include "base/strings.h"
#include "sim/byzantine.h"
#include "sim/scenario/scenario_in.h"
#include "sim/scenario/twins.h"
#include "sim/support/protocol_traits.h"

#include <inttypes.h>

#define TWIN_NAME_MAX 31u

const struct guest_field *scn_round_field(const struct guest *guest,
                                          const struct guest_record *record)
{
    const char *name = guest->byzantine == NULL ? NULL : guest->byzantine->round;

    for (uint32_t i = 0; name != NULL && i < record->field_count; i++) {
        if (strcmp(record->fields[i].name, name) == 0) {
            return &record->fields[i];
        }
    }
    return NULL;
}

const struct guest_trace_event *scn_decision_event(const struct guest *guest)
{
    return scn_trace_event(guest, guest->decision);
}

const struct guest_trace_event *scn_trace_event(const struct guest *guest, const char *name)
{
    for (uint32_t i = 0; name != NULL && i < guest->trace_event_count; i++) {
        if (strcmp(guest->trace_events[i].name, name) == 0) {
            return &guest->trace_events[i];
        }
    }
    return NULL;
}

bool scn_has_rounds(const struct guest *guest)
{
    for (uint32_t i = 0; i < guest->record_count; i++) {
        if (scn_round_field(guest, &guest->records[i]) != NULL) {
            return true;
        }
    }
    return false;
}

bool scn_has_own_twins(const struct guest *guest)
{
    for (uint32_t i = 0; protocol_traits_of(guest).has_own_byzantine && i < guest->option_count;
         i++) {
        if (strcmp(guest->options[i].name, "twin") == 0) {
            return true;
        }
    }
    return false;
}

/* ---- twin SERVER [from TIME] ---- */

static uint32_t server_find(const struct scenario *scenario, struct span text)
{
    uint32_t name = scn_name_find(scenario, text);

    return name != SCN_NONE && scenario->names[name].kind == SCN_NAME_SERVER ? name : SCN_NONE;
}

bool scn_is_twin_name(const struct scenario *scenario, struct span text)
{
    return text.len > 1 && text.at[text.len - 1] == SCN_TWIN_SUFFIX &&
           server_find(scenario, span_make(text.at, text.len - 1)) != SCN_NONE;
}

static struct span twin_name(struct scn_parse *parse, struct span server)
{
    char *name = scn_get(parse, server.len + 2);

    if (name == NULL) {
        return (struct span){0};
    }
    memcpy(name, server.at, server.len);
    name[server.len] = SCN_TWIN_SUFFIX;
    return span_make(name, server.len + 1);
}

void scn_add_twins(struct scn_parse *parse)
{
    struct scenario *scenario = parse->scenario;

    for (uint32_t i = 0; i < scenario->line_count && !parse->failed; i++) {
        struct scn_line *line = &scenario->lines[i];
        uint32_t count = scenario->name_count;

        parse->line = line;
        if (line->kind != SCN_WRONG && !line->indented && line->token_count > 1 &&
            span_is(line->tokens[0].text, "twin") &&
            server_find(scenario, line->tokens[1].text) != SCN_NONE) {
            (void)scn_name_add(parse, twin_name(parse, line->tokens[1].text), SCN_NAME_TWIN,
                               scenario->twin_count);
            scenario->twin_count += scenario->name_count - count;
        }
    }
}

static bool server_expected(struct scn_parse *parse)
{
    const struct scenario *scenario = parse->scenario;
    const struct scn_token *token = scn_peek(parse);
    struct nearest near;

    nearest_init(&near, token == NULL ? (struct span){0} : token->text);
    for (uint32_t i = 0; i < scenario->name_count; i++) {
        if (scenario->names[i].kind == SCN_NAME_SERVER) {
            nearest_try_span(&near, scenario->names[i].text);
        }
    }
    return scn_expected(parse, "the name of a server of the cluster", &near);
}

static uint32_t processes_before(const struct scenario *scenario, const struct scn_name *twin)
{
    uint32_t count = scenario->server_count + twin->index;

    for (uint32_t i = 0; i < scenario->name_count; i++) {
        count += scenario->names[i].kind == SCN_NAME_CLIENT ? 1 : 0;
    }
    return count;
}

bool scn_parse_twin(struct scn_parse *parse)
{
    const struct scenario *scenario = parse->scenario;
    const struct scn_token *token = scn_peek(parse);
    struct scn_line *line = parse->line;
    const struct scn_name *twin;

    if (scn_has_own_twins(scenario->guest)) {
        return scn_wrong(parse, 1,
                         "write `twin=2` on the cluster line to give server 2 a twin; `twin` lines "
                         "are not allowed for the protocol ",
                         span_text(scenario->guest->name));
    }
    if (token == NULL || token->kind != SCN_WORD ||
        server_find(scenario, token->text) == SCN_NONE) {
        return server_expected(parse);
    }
    line->name = scn_name_find(scenario, twin_name(parse, token->text));
    twin = line->name == SCN_NONE ? NULL : &scenario->names[line->name];
    if (twin != NULL && twin->kind != SCN_NAME_TWIN) {
        return scn_wrong(parse, token->column,
                         "the twin needs a name that is already in use: ", twin->text);
    }
    if (twin != NULL && twin->line != line->number) {
        return scn_wrong(parse, token->column, "an earlier line already adds a twin of ",
                         token->text);
    }
    if (twin == NULL || twin->text.len > TWIN_NAME_MAX ||
        processes_before(scenario, twin) >= GUEST_PROCESS_MAX) {
        return scn_wrong(parse, token->column,
                         "a run has at most 256 processes and 1024 names of up to 31 bytes, and "
                         "has no room for a twin of ",
                         token->text);
    }
    return scn_parse_roles(parse, &line->from) &&
           (!scn_take_word(parse, "from") || scn_parse_time(parse, &line->time_us)) &&
           scn_line_end(parse);
}

/* ---- round ROUNDS [every=N] SPLIT [on RECORD, ...] [from TIME] [until TIME] ---- */

static bool read_rounds(struct span text, struct scn_round *round)
{
    for (size_t at = 1; at + 2 < text.len; at++) {
        if (text.at[at] == '.' && text.at[at + 1] == '.') {
            return scn_read_number(span_make(text.at, at), &round->low) &&
                   scn_read_number(span_make(text.at + at + 2, text.len - at - 2), &round->high) &&
                   round->low <= round->high;
        }
    }
    return scn_read_number(text, &round->low) && scn_read_number(text, &round->high);
}

static bool parse_every(struct scn_parse *parse, struct scn_round *round)
{
    const struct scn_token *token = scn_peek(parse);

    if (token == NULL || !span_is(token->key, "every")) {
        return true;
    }
    if (!scn_read_number(token->text, &round->every) || round->every <= 0 ||
        (uint64_t)round->every <= (uint64_t)round->high - (uint64_t)round->low) {
        return scn_expected(parse, "at least as many rounds after every= as the range has", NULL);
    }
    parse->at++;
    return true;
}

static bool parse_rounds(struct scn_parse *parse, struct scn_round *round)
{
    const struct guest *guest = parse->scenario->guest;
    const struct scn_token *token = scn_peek(parse);

    round->any = scn_take_word(parse, "any");
    if (round->any) {
        return true;
    }
    if (token == NULL || token->kind != SCN_WORD || !read_rounds(token->text, round)) {
        return scn_expected(parse, "a round such as 2, a range such as 0..3, or `any`", NULL);
    }
    if (!scn_has_rounds(guest)) {
        return scn_wrong(parse, token->column,
                         "write `round any` with `from` and `until`, because no message has a "
                         "field that is declared as the `round` of the protocol ",
                         span_text(guest->name));
    }
    parse->at++;
    return parse_every(parse, round);
}

static bool parse_split(struct scn_parse *parse, struct scn_action *split)
{
    const struct scn_token *token = scn_peek(parse);
    const uint32_t start = parse->at;
    struct nearest near;

    nearest_init(&near, token == NULL ? (struct span){0} : token->text);
    for (uint32_t i = 0; i < scn_verb_count; i++) {
        enum scn_fault fault = scn_verbs[i].fault;

        if (fault != SCN_PARTITION && fault != SCN_CUT && fault != SCN_ISOLATE) {
            continue;
        }
        nearest_try(&near, scn_verbs[i].name);
        if (scn_take_word(parse, scn_verbs[i].name)) {
            *split = (struct scn_action){.fault = &scn_verbs[i], .as = SCN_NONE};
            if (!scn_parse_scope(parse, split)) {
                return false;
            }
            split->words = scn_words(parse, start, parse->at);
            return true;
        }
    }
    return scn_expected(parse, "partition, cut or isolate", &near);
}

static bool parse_records(struct scn_parse *parse, struct scn_round *round)
{
    static const struct scn_role anybody = {.kind = SCN_ROLE_ANY};
    struct scn_pattern records[SCN_ROUND_RECORDS_MAX];
    struct scn_pattern *kept;

    do {
        const struct scn_token *token = scn_peek(parse);
        struct scn_pattern *one;

        if (round->record_count == SCN_ROUND_RECORDS_MAX) {
            return scn_expected(parse, "at most 16 message types", NULL);
        }
        one = &records[round->record_count++];
        *one = (struct scn_pattern){.at = SIM_AT_SEND, .who = {&anybody, 1}};
        if (!scn_parse_record(parse, one)) {
            return false;
        }
        if (!round->any && one->record != NULL &&
            scn_round_field(parse->scenario->guest, one->record) == NULL) {
            return scn_wrong(parse, token->column,
                             "only `round any` applies to a message without a round, such as ",
                             token->text);
        }
    } while (scn_take_sign(parse, ","));
    kept = scn_get(parse, round->record_count * sizeof(*kept));
    if (kept != NULL) {
        memcpy(kept, records, round->record_count * sizeof(*kept));
    }
    round->records = kept;
    return kept != NULL;
}

bool scn_parse_round(struct scn_parse *parse)
{
    struct scn_round *round = scn_get(parse, sizeof(*round));

    parse->line->round = round;
    if (round == NULL || !parse_rounds(parse, round) || !parse_split(parse, &round->split) ||
        (scn_take_word(parse, "on") && !parse_records(parse, round)) ||
        (scn_take_word(parse, "from") && !scn_parse_time(parse, &round->from_us)) ||
        (scn_take_word(parse, "until") && !scn_parse_time(parse, &round->until_us))) {
        return false;
    }
    if (round->until_us != 0 && round->until_us <= round->from_us) {
        parse->at--;
        return scn_expected(parse, "a time that is later than the one after `from`", NULL);
    }
    return scn_line_end(parse);
}

/* ---- sim explain ---- */

static void put(struct bytes *out, const char *text)
{
    bytes_str(out, text);
}

void scn_explain_twin(const struct scenario *scenario, const struct scn_line *line,
                      struct bytes *out)
{
    struct span name = scenario->names[line->name].text;
    char buffer[60];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    if (line->time_us > 0) {
        text_str(&text, "from ");
        scenario_print_time(&text, (int64_t)line->time_us);
        text_str(&text, " on, ");
    }
    put(out, buffer);
    put(out, "a second process ");
    bytes_raw(out, name.at, name.len);
    put(out, " runs with the identity of ");
    bytes_raw(out, name.at, name.len - 1);
    put(out, ", and its own disk and random seed; together they are one Byzantine node");
}

void scn_explain_round(const struct scenario *scenario, const struct scn_line *line,
                       struct bytes *out)
{
    const struct scn_round *round = line->round;
    char buffer[200];
    struct text text;

    put(out, round->record_count == 0 ? "for all messages" : "for the messages ");
    for (uint32_t i = 0; i < round->record_count; i++) {
        const struct scn_pattern *one = &round->records[i];

        put(out, i == 0 ? "" : i + 1 == round->record_count ? " and " : ", ");
        put(out, one->record == NULL ? "of any type" : one->record->name);
        put(out, one->test_count > 0 ? " (with the given field values)" : "");
    }
    text_init(&text, buffer, sizeof(buffer));
    if (!round->any) {
        text_format(&text, " whose %s is ", scenario->guest->byzantine->round);
        text_i64(&text, round->low);
    }
    if (round->low != round->high) {
        text_format(&text, " to %" PRId64, round->high);
    }
    if (round->every > 0) {
        text_format(&text, ", and again every %" PRId64 " rounds", round->every);
    }
    if (round->from_us > 0) {
        text_str(&text, ", from ");
        scenario_print_time(&text, (int64_t)round->from_us);
    }
    if (round->until_us > 0) {
        text_str(&text, ", until ");
        scenario_print_time(&text, (int64_t)round->until_us);
    }
    put(out, buffer);
    put(out, ": ");
}
