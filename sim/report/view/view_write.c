#include "sim/report/view/view_in.h"

#include "base/ensure.h"
#include "base/json.h"
#include "sim/support/release.h"
#include "sim/world/twin.h"

/* writes the recording as JSON. */

/* ---- numbers and members ---- */

static void put_str(struct bytes *out, const char *text)
{
    bytes_raw(out, text, strlen(text));
}

static void put_number(struct bytes *out, int64_t number)
{
    char room[24];
    struct text text;

    text_init(&text, room, sizeof(room));
    text_i64(&text, number);
    bytes_raw(out, room, text.len);
}

/* `key` comes with its comma, quotes and colon. */
static void put_member(struct bytes *out, const char *key, struct span text)
{
    put_str(out, key);
    json_quote(out, text);
}

static void put_count(struct bytes *out, const char *key, uint64_t number)
{
    put_str(out, key);
    put_number(out, (int64_t)number);
}

/* ---- fields of records ---- */

static bool ends_in(const char *name, const char *tail)
{
    size_t len = strlen(name);
    size_t tail_len = strlen(tail);

    return len >= tail_len && strcmp(name + len - tail_len, tail) == 0;
}

static const struct guest_field *field_of(const struct guest *guest, const char *record,
                                          const char *name)
{
    for (uint32_t i = 0; i < guest->record_count; i++) {
        for (uint32_t j = 0; j < guest->records[i].field_count; j++) {
            if (strcmp(guest->records[i].name, record) == 0 &&
                strcmp(guest->records[i].fields[j].name, name) == 0) {
                return &guest->records[i].fields[j];
            }
        }
    }
    return NULL;
}

/* The process that has this number in records, or SIM_NONE. */
static uint32_t process_by(const struct guest_run *run, int64_t number)
{
    for (uint32_t i = 0; i < sim_count(run->sim); i++) {
        if ((run->guest->identity == NULL ? (int64_t)i : run->guest->identity(run, i)) == number) {
            return i;
        }
    }
    return SIM_NONE;
}

static void put_value(const struct guest_run *run, const struct guest_field *field, int64_t value,
                      struct text *text)
{
    uint32_t process = field != NULL && field->process ? process_by(run, value) : SIM_NONE;

    for (const struct guest_word *word = field == NULL ? NULL : field->words;
         word != NULL && word->name != NULL; word++) {
        if (word->value == value) {
            text_str(text, word->name);
            return;
        }
    }
    if (process == SIM_NONE) {
        text_i64(text, value);
    } else {
        text_str(text, sim_name(run->sim, process));
    }
}

/* The value that the receiver sees, which differs if a Byzantine node has altered the field. */
static int64_t told_value(const struct guest_run *run, const struct sim_event *event,
                          const struct guest_field *field, int64_t value)
{
    struct span forged = event->at == SIM_AT_SEND ? sim_forged(run->sim) : (struct span){0};
    uint64_t told = 0;

    if (forged.at == NULL || field == NULL || field->bytes == 0 ||
        (size_t)field->at + field->bytes > forged.len) {
        return value;
    }
    for (uint32_t i = 0; i < field->bytes; i++) {
        told = told << 8 | forged.at[field->at + i];
    }
    return field->bytes == 4 ? (int32_t)told : (int64_t)told;
}

void view_fields(struct run *played, const struct sim_event *event, struct text *text)
{
    const struct guest_run *run = run_face(played);
    const struct sim_record *record = event->record;
    bool numbered = false;

    for (uint32_t i = 0; i < record->field_count && i < SIM_FIELDS_MAX; i++) {
        const char *name = record->fields[i].name;
        const struct guest_field *field = field_of(run->guest, record->name, name);
        int64_t value = told_value(run, event, field, record->fields[i].value);

        if (numbered && (strcmp(name, "epoch") == 0 || strcmp(name, "counter") == 0)) {
            continue;
        }
        text_str(text, text->len == 0 ? "" : " ");
        text_str(text, name);
        text_char(text, '=');
        if (strcmp(name, "zxid") == 0) { /* as in the timeline, with its epoch and counter */
            numbered = true;
            text_i64(text, value >> 32);
            text_char(text, ':');
            text_u64(text, (uint32_t)value);
        } else if (ends_in(name, "zxid") || ends_in(name, "session") || ends_in(name, "hash") ||
                   ends_in(name, "digest")) { /* as in trace lines */
            text_str(text, "0x");
            text_hex(text, (uint64_t)value);
        } else {
            put_value(run, field, value, text);
        }
    }
    if (run->guest->words != NULL) {
        run_words(played, event, text);
    }
}

/* ---- states ---- */

int32_t view_state(const struct guest *guest, uint32_t state)
{
    return (int32_t)(state == SCN_STATE_DOWN     ? guest->state_count
                     : state == SCN_STATE_PAUSED ? guest->state_count + 1
                                                 : state);
}

static void put_states(struct bytes *out, const struct guest *guest)
{
    put_str(out, ",\n\"states\":[");
    for (uint32_t i = 0; i < guest->state_count; i++) {
        put_member(out, i == 0 ? "{\"name\":" : ",{\"name\":", span_text(guest->states[i].name));
        put_member(out, ",\"colour\":", span_text(guest->states[i].colour));
        put_str(out, "}");
    }
    put_str(out, guest->state_count == 0 ? "" : ",");
    put_str(out, "{\"name\":\"down\",\"colour\":\"#d9d9d9\"},"
                 "{\"name\":\"paused\",\"colour\":\"#bdbdbd\"}]");
}

static void put_colours(struct bytes *out, const char *const *colours)
{
    if (colours == NULL) {
        return;
    }
    put_str(out, ",\n\"colours\":[");
    for (uint32_t i = 0; colours[i] != NULL; i++) {
        put_str(out, i == 0 ? "" : ",");
        json_quote(out, span_text(colours[i]));
    }
    put_str(out, "]");
}

/* ---- verdicts ---- */

static void put_verdicts(struct bytes *out, const struct run_report *report)
{
    char room[400];
    struct text text;

    put_str(out, ",\n\"verdicts\":[");
    for (uint32_t i = 0; i < report->verdict_count; i++) {
        const struct run_verdict *verdict = &report->verdicts[i];

        text_init(&text, room, sizeof(room));
        run_put_expectation(verdict->line, &text);
        put_count(out, i == 0 ? "{\"line\":" : ",{\"line\":", verdict->line->number);
        put_member(out, ",\"text\":", span_make(text.at, text.len));
        put_member(out, ",\"mark\":", span_text(run_mark_word(verdict->mark)));
        put_count(out, ",\"at\":", verdict->at_us);
        put_member(out, ",\"why\":", span_text(verdict->why));
        put_str(out, "}");
    }
    put_str(out, "]");
}

static void put_found(struct bytes *out, const struct run_report *report)
{
    struct run_found found;

    if (!run_get_found(report, &found)) {
        put_str(out, ",\n\"finding\":null");
        return;
    }
    put_member(out, ",\n\"finding\":{\"check\":", span_text(found.check));
    put_member(out, ",\"why\":", span_text(found.why));
    put_count(out, ",\"at\":", found.at_us);
    put_count(out, ",\"from\":", found.from_us);
    put_count(out, ",\"to\":", found.to_us);
    put_str(out, ",\"process\":");
    put_number(out, found.process >= GUEST_PROCESS_MAX ? -1 : (int64_t)found.process);
    put_count(out, ",\"line\":", found.line);
    put_str(out, "}");
}

static void put_claim(struct bytes *out, const struct run_report *report)
{
    if (report->claim.faulty == 0) {
        return;
    }
    put_count(out, ",\n\"byzantine\":{\"faulty\":", report->claim.faulty);
    put_count(out, ",\"servers\":", report->claim.servers);
    put_count(out, ",\"tolerated\":", report->claim.made ? report->claim.tolerated : 0);
    put_str(out, report->lost ? ",\"expected_loss\":true}" : ",\"expected_loss\":false}");
}

/* ---- the rest ---- */

static void put_head(struct bytes *out, const struct scenario *scenario,
                     const struct run_report *report)
{
    char room[24];
    struct text text;

    put_member(out, "{\"version\":1,\n\"name\":", span_text(scenario->file));
    put_member(out, ",\n\"text\":", scenario->text);
    text_init(&text, room, sizeof(room));
    if (report->seed != 0) {
        text_u64(&text, report->seed);
    }
    put_member(out, ",\n\"seed\":", span_make(text.at, text.len));
    put_member(out, ",\n\"guest\":", span_text(scenario->guest->name));
    if (scenario_takes_release(scenario)) {
        put_member(out,
                   ",\n\"release\":", span_text(release_names[release_index(scenario->release)]));
    }
    put_member(out, ",\n\"result\":", span_text(run_result_word(report->result)));
    put_count(out, ",\n\"end\":", report->sim_us);
    put_count(out, ",\n\"events_played\":", report->counts.events);
    text_init(&text, room, sizeof(room));
    for (int shift = 60; shift >= 0; shift -= 4) {
        text_char(&text, "0123456789abcdef"[report->fingerprint >> shift & 15]);
    }
    put_member(out, ",\n\"fingerprint\":", span_make(text.at, text.len));
}

static void put_seconds(struct text *text, uint64_t us)
{
    text_u64(text, us / 1000000);
    text_char(text, '.');
    text_padded(text, (int64_t)(us % 1000000 / 1000), 3);
    text_str(text, "s");
}

/* Add a note for the reader if the recording does not cover the whole run. */
static void put_note(struct bytes *out, const struct view *view, const struct run_report *report)
{
    char room[160];
    struct text text;

    if (view->from_us == 0 && view->until_us == 0) {
        return;
    }
    text_init(&text, room, sizeof(room));
    text_str(&text, "The run has too many events. Only the events from ");
    put_seconds(&text, view->from_us);
    text_str(&text, " to ");
    put_seconds(&text, view->until_us == 0 ? report->sim_us : view->until_us);
    text_str(&text, " were recorded.");
    put_member(out, ",\n\"note\":", span_make(text.at, text.len));
}

static void put_processes(struct bytes *out, const struct run *run, const struct guest_run *face)
{
    put_str(out, ",\n\"processes\":[");
    for (uint32_t i = 0; i < run_process_count(run); i++) {
        put_member(out, i == 0 ? "{\"name\":" : ",{\"name\":", span_text(run_process_name(run, i)));
        put_str(out, run_process_is_client(run, i) ? ",\"client\":true" : ",\"client\":false");
        if (face != NULL && sim_is_twin(face->sim, i)) {
            put_count(out, ",\"twin_of\":", sim_original(face->sim, i));
        }
        put_str(out, face != NULL && guest_lies(face, i) ? ",\"faulty\":true}" : "}");
    }
    put_str(out, "]");
}

static uint32_t more_count(enum view_kind kind)
{
    switch (kind) {
    case VIEW_LINE:
        return 5;
    case VIEW_SEND:
        return 4;
    case VIEW_END:
        return 3;
    case VIEW_BEGIN:
    case VIEW_FIELD:
    case VIEW_CUT:
        return 2;
    case VIEW_RECEIVE:
    case VIEW_STATE:
    case VIEW_DISK:
        return 1;
    }
    UNREACHABLE();
}

static void put_events(struct bytes *out, struct view *view, uint64_t end_us)
{
    uint64_t now_us = 0;

    put_str(out, ",\n\"events\":[");
    for (uint32_t i = 0; i < view->event_count; i++) {
        struct view_event *event = &view->events[i];

        if (event->kind == VIEW_SEND && !event->heard && event->more[3] >= 0 &&
            event->at_us + (uint64_t)event->more[3] < end_us) {
            event->more[3] = -1; /* its connection broke, or it was dropped */
        }
        put_str(out, i == 0 ? "\n[" : ",\n[");
        put_number(out, event->kind);
        put_count(out, ",", event->at_us - now_us);
        put_str(out, ",");
        put_number(out, event->process);
        for (uint32_t k = 0; k < more_count(event->kind); k++) {
            put_str(out, ",");
            put_number(out, event->more[k]);
        }
        put_str(out, "]");
        now_us = event->at_us;
    }
    put_str(out, "]");
}

void view_add(struct view *view, struct span members)
{
    view->members = bump_copy(&view->bump, members);
    view->failed = view->failed || view->members.at == NULL;
}

void view_write(struct view *view, const struct run *run, const struct run_report *report,
                struct bytes *out)
{
    const struct scenario *scenario = run_scenario(run);

    view_trim(view);
    put_head(out, scenario, report);
    put_note(out, view, report);
    put_found(out, report);
    put_claim(out, report);
    if (view->members.len > 0) {
        put_str(out, ",\n");
        bytes_raw(out, view->members.at, view->members.len);
    }
    put_processes(out, run, view->run == NULL ? NULL : run_face(view->run));
    put_states(out, scenario->guest);
    put_colours(out, scenario->guest->record_colours);
    put_verdicts(out, report);
    put_str(out, ",\n\"strings\":[");
    for (uint32_t i = 0; i < view->string_count; i++) {
        put_str(out, i == 0 ? "" : ",");
        json_quote(out, view->strings[i]);
    }
    put_str(out, "]");
    put_events(out, view, report->sim_us);
    put_str(out, "}\n");
    out->failed = out->failed || view->failed;
}
