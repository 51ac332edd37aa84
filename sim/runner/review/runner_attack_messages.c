/* runner_attack_messages.c - lists the messages that faulty processes have altered, added or
 * withheld, and those in which a server and its twin differ.
 *
 * Messages that differ only in their receivers and times form one row. */
#include "sim/runner/review/runner_attack.h"

#include "base/hash.h"
#include "base/minmax.h"
#include "sim/runner/byzantine/runner_attack_log.h"
#include "sim/runner/byzantine/runner_equivocation.h"
#include "sim/runner/review/runner_message.h"
#include "sim/runner/runner_role.h"
#include "sim/support/excerpt.h"
#include "sim/world/twin.h"

enum deed {
    DEED_NONE, /* the message is as the code has sent it */
    DEED_ALTER,
    DEED_WITHHOLD,
    DEED_CORRUPT,
    DEED_REPLACE, /* by an earlier message, whose type is unknown */
    DEED_APPEND,  /* on a stream: a second message follows it */
    DEED_FORGET,
    DEED_FLOOD, /* of datagrams */
};

struct row {
    const struct run_attack_message *first;
    enum deed deed;
    uint64_t content; /* equal for the messages of this row */
    uint64_t place;   /* DEED_NONE: see run_message_hash */
    uint64_t sort;    /* equal for the rows of one sender and type that one line has made */
    uint64_t last_us;
    uint32_t count;
    struct guest_set receivers;
    const struct row *rival; /* DEED_NONE: what the other copy has sent in its place, or NULL */
    bool is_rival;
    bool is_own;   /* its sender is its author */
    uint32_t rank; /* the rows with the lowest ones are listed; SIM_NONE: never */
};

struct rows {
    struct run *run;
    const struct run_attack_log *log;
    struct row *at;
    uint32_t count;
    struct run_message original, altered;
    struct run_comparison comparison;
};

/* ---- what has happened to a message ---- */

/* The last line of this kind that has acted on the message, or NULL. */
static const struct scn_line *
line_of(const struct rows *rows, const struct run_attack_message *message, enum scn_byz_kind kind)
{
    for (uint32_t i = message->line_count; i-- > 0;) {
        if (rows->log->lines[message->first_line + i]->lie->kind == kind) {
            return rows->log->lines[message->first_line + i];
        }
    }
    return NULL;
}

/* On a stream, `also`, `replay` and `flood` put a second message behind the first. */
static bool has_second(const struct rows *rows, const struct run_attack_message *message)
{
    for (uint32_t i = 0; message->on_stream && i < message->line_count; i++) {
        const struct scn_byz *how = rows->log->lines[message->first_line + i]->lie;

        if (how->also || how->kind == SCN_BYZ_REPLAY || how->kind == SCN_BYZ_FLOOD) {
            return true;
        }
    }
    return false;
}

static enum deed deed_of(const struct rows *rows, const struct run_attack_message *message)
{
    const struct scn_line *replay = line_of(rows, message, SCN_BYZ_REPLAY);
    const bool same = span_equal(message->sent, message->source.bytes);

    if (message->sent.len == 0) {
        return DEED_WITHHOLD;
    }
    if (same) {
        return message->source.added_by != NULL || line_of(rows, message, SCN_BYZ_DELAY) != NULL
                   ? DEED_ALTER
                   : DEED_NONE;
    }
    if (has_second(rows, message)) {
        return DEED_APPEND;
    }
    if (replay != NULL && replay->lie != message->source.added_by &&
        replay->pattern->record == NULL) {
        return DEED_REPLACE;
    }
    return line_of(rows, message, SCN_BYZ_NOISE) != NULL ? DEED_CORRUPT : DEED_ALTER;
}

/* A delayed message has a second entry, and an added one that is withheld has never existed. */
static bool has_effect(const struct rows *rows, const struct run_attack_message *message,
                       enum deed deed, uint64_t until_us)
{
    return message->arrival_us <= until_us &&
           (deed != DEED_WITHHOLD ||
            (message->source.added_by == NULL && line_of(rows, message, SCN_BYZ_WITHHOLD) != NULL));
}

/* The words before the message, before its receivers, and after them. */
struct phrase {
    const char *verb, *to, *end;
};

static struct phrase phrase_of_sending(const struct rows *rows, const struct row *row)
{
    const struct scn_byz *added_by = row->first->source.added_by;

    if (line_of(rows, row->first, SCN_BYZ_REUSE) != NULL) {
        return (struct phrase){added_by != NULL ? "reuses signed evidence in a second"
                                                : "reuses signed evidence in",
                               "to", ""};
    }
    if (added_by == NULL) {
        return (struct phrase){
            line_of(rows, row->first, SCN_BYZ_REPLAY) != NULL ? "replays an earlier" : "sends",
            "to", ""};
    }
    if (added_by->kind == SCN_BYZ_ECHO) {
        return (struct phrase){"sends a received", "back to", " as its own"};
    }
    if (added_by->kind == SCN_BYZ_RELAY) {
        return (struct phrase){"sends a received", "to", " as its own"};
    }
    if (added_by->kind == SCN_BYZ_FORWARD) {
        return (struct phrase){"forwards a received", "to", ""};
    }
    if (added_by->kind == SCN_BYZ_REPLAY) {
        return (struct phrase){added_by->value == 0 ? "sends a duplicate of" : "replays an earlier",
                               "to", ""};
    }
    return (struct phrase){"sends a second", "to", ""};
}

static struct phrase phrase_of(const struct rows *rows, const struct row *row)
{
    switch (row->deed) {
    case DEED_WITHHOLD:
        return (struct phrase){"withholds", "from", ""};
    case DEED_CORRUPT:
        return (struct phrase){"sends a corrupted form of", "to", ""};
    case DEED_REPLACE:
        return (struct phrase){"replaces", "to",
                               row->first->line_count > 1 ? " with an altered earlier message"
                                                          : " with an earlier message"};
    case DEED_APPEND:
        return (struct phrase){"sends", "to",
                               line_of(rows, row->first, SCN_BYZ_REPLAY) != NULL
                                   ? ", and replays a message after it"
                                   : ", and then an altered copy"};
    case DEED_FORGET:
        return (struct phrase){"loses its memory and its disk after", "to", ""};
    case DEED_FLOOD:
        return (struct phrase){"sends", "to", ", and then a flood"};
    case DEED_NONE:
    case DEED_ALTER:
        break;
    }
    return phrase_of_sending(rows, row);
}

/* ---- rows ---- */

/* Read the message as it was, and as it is shown: without a known layout, that is the same. */
static void read_both(struct rows *rows, const struct run_attack_message *message, enum deed deed)
{
    const struct run_attack_source *source = &message->source;
    struct span sent = deed == DEED_ALTER ? message->sent : source->bytes;

    if (deed == DEED_APPEND && line_of(rows, message, SCN_BYZ_REPLAY) == NULL &&
        line_of(rows, message, SCN_BYZ_NOISE) == NULL && message->line_count == 1 &&
        sent.len < message->sent.len && span_equal(span_make(message->sent.at, sent.len), sent)) {
        sent =
            span_make(message->sent.at + source->bytes.len, message->sent.len - source->bytes.len);
    }
    run_message_read(&rows->original, message->from, source->record, source->bytes);
    run_message_read(&rows->altered, message->from, source->record, sent);
}

/* Equal for the messages that get the same words, whichever lines have acted on them. */
static uint64_t hash_deed(const struct rows *rows, const struct row *row, uint64_t hash)
{
    const struct phrase phrase = phrase_of(rows, row);
    const struct scn_line *delay = line_of(rows, row->first, SCN_BYZ_DELAY);
    const struct scn_line *swap = line_of(rows, row->first, SCN_BYZ_SWAP);

    hash = hash_bytes(span_text(phrase.verb), hash);
    hash = hash_bytes(span_text(phrase.to), hash);
    hash = hash_bytes(span_text(phrase.end), hash);
    hash = hash_u64(delay == NULL ? 0 : (uint64_t)delay->lie->value, hash);
    hash = hash_u64(swap == NULL ? 0 : swap->number, hash);
    return hash_u64(span_equal(row->first->sent, row->first->source.bytes), hash);
}

static void add_row(struct rows *rows, const struct run_attack_message *message, enum deed deed)
{
    struct row row = {.first = message, .deed = deed};
    uint32_t at = rows->count;

    read_both(rows, message, deed);
    row.sort = hash_bytes(span_text(message->source.record->name), deed);
    row.content = deed == DEED_NONE ? row.sort : hash_deed(rows, &row, row.sort);
    for (uint32_t i = 0; deed != DEED_NONE && i < message->line_count; i++) {
        row.sort = hash_u64(rows->log->lines[message->first_line + i]->number, row.sort);
    }
    row.content = hash_u64(run_message_hash(&rows->original, false), row.content);
    row.content = hash_u64(run_message_hash(&rows->altered, false), row.content);
    row.place = run_message_hash(&rows->original, true);
    row.is_own = run_is_author(rows->run, message->from, &rows->original.parts,
                               bytes_span(&rows->original.text), rows->original.json);
    row.sort = hash_u64(sim_original(rows->run->sim, message->from), row.sort);
    while (at > 0 && (rows->at[at - 1].content != row.content ||
                      rows->at[at - 1].first->from != message->from)) {
        at--;
    }
    if (at == 0) {
        rows->at[rows->count++] = row;
        at = rows->count;
    }
    rows->at[at - 1].last_us = message->at_us;
    rows->at[at - 1].count++;
    guest_set_add(&rows->at[at - 1].receivers, message->to);
}

static void add_rows(struct rows *rows, uint64_t until_us)
{
    for (uint32_t i = 0; i < rows->log->message_count; i++) {
        const struct run_attack_message *message = &rows->log->messages[i];
        const enum deed deed = deed_of(rows, message);

        if (message->at_us > until_us) {
            return;
        }
        if (has_effect(rows, message, deed, until_us)) {
            add_row(rows, message, deed);
        }
        if (line_of(rows, message, SCN_BYZ_FORGET) != NULL) {
            add_row(rows, message, DEED_FORGET);
        }
        if (!message->on_stream && line_of(rows, message, SCN_BYZ_FLOOD) != NULL) {
            add_row(rows, message, DEED_FLOOD);
        }
    }
}

/* ---- twins ---- */

static bool are_of_twins(const struct rows *rows, const struct row *one, const struct row *other)
{
    const struct sim *sim = rows->run->sim;

    return one->deed == DEED_NONE && other->deed == DEED_NONE && one->place == other->place &&
           one->is_own && other->is_own && one->first->from != other->first->from &&
           sim_original(sim, one->first->from) == sim_original(sim, other->first->from);
}

/* Has the other copy sent the same? Then the row is no contradiction. */
static bool is_shared(const struct rows *rows, const struct row *row)
{
    for (uint32_t i = 0; i < rows->count; i++) {
        if (rows->at[i].content == row->content && are_of_twins(rows, row, &rows->at[i])) {
            return true;
        }
    }
    return false;
}

static void find_rivals(struct rows *rows)
{
    for (uint32_t i = 0; i < rows->count; i++) {
        struct row *row = &rows->at[i];

        if (row->deed != DEED_NONE || row->is_rival || is_shared(rows, row)) {
            continue;
        }
        for (uint32_t k = i + 1; k < rows->count && row->rival == NULL; k++) {
            struct row *later = &rows->at[k];

            if (!later->is_rival && are_of_twins(rows, row, later) && !is_shared(rows, later)) {
                later->is_rival = true;
                row->rival = later;
            }
        }
    }
}

/* ---- which rows are listed ---- */

static bool is_told(const struct row *row)
{
    return row->deed != DEED_NONE || row->rival != NULL;
}

/* Each sort gets its first row, then its last one, its second one and so on, so that a line with
 * many messages does not hide the others. Returns the number of rows that can be told. */
static uint32_t rank_rows(struct rows *rows)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < rows->count; i++) {
        struct row *row = &rows->at[i];
        uint32_t earlier = 0;
        uint32_t later = 0;

        for (uint32_t k = 0; is_told(row) && k < rows->count; k++) {
            const bool alike = rows->at[k].sort == row->sort && is_told(&rows->at[k]);

            earlier += alike && k < i ? 1 : 0;
            later += alike && k > i ? 1 : 0;
        }
        row->rank = is_told(row) ? MIN(2 * earlier, 2 * later + 1) : SIM_NONE;
        count += is_told(row) ? 1 : 0;
    }
    return count;
}

static bool is_listed(const struct rows *rows, uint32_t index)
{
    const uint32_t rank = rows->at[index].rank;
    uint32_t better = 0;

    for (uint32_t k = 0; rank != SIM_NONE && k < rows->count; k++) {
        better += rows->at[k].rank < rank || (rows->at[k].rank == rank && k < index) ? 1 : 0;
    }
    return rank != SIM_NONE && better < RUN_STORY_MESSAGES;
}

/* ---- sentences ---- */

enum values {
    VALUES_BOTH,
    VALUES_ORIGINAL,
    VALUES_ALTERED
};

static void put_changes(const struct run_comparison *comparison, enum values values,
                        struct text *text)
{
    for (uint32_t i = 0; i < MIN(comparison->change_count, RUN_CHANGES_MAX); i++) {
        const struct run_story_change *change = &comparison->changes[i];

        text_format(text, "%s%s=%s", i == 0 ? " with " : " and ", change->field,
                    values == VALUES_ORIGINAL ? change->original : change->altered);
        if (values == VALUES_BOTH) {
            text_format(text, " instead of %s", change->original);
        }
    }
    if (comparison->change_count > RUN_CHANGES_MAX && values != VALUES_ORIGINAL) {
        text_format(text, " (and %u more)", comparison->change_count - RUN_CHANGES_MAX);
    }
}

static void put_receivers(const struct rows *rows, const struct row *row, const char *word,
                          struct text *text)
{
    text_format(text, " %s ", word);
    run_set_text(rows->run, &row->receivers, text);
}

static void put_time(uint64_t time_us, struct text *text)
{
    text_format(text, "%llu.", (unsigned long long)(time_us / 1000000));
    text_padded(text, (int64_t)(time_us % 1000000), 6);
}

static void put_rivals(struct rows *rows, const struct row *row, struct text *text)
{
    const struct run_attack_message *one = row->first;
    const struct run_attack_message *other = row->rival->first;

    run_message_read(&rows->original, one->from, one->source.record, one->sent);
    run_message_read(&rows->altered, other->from, other->source.record, other->sent);
    run_message_compare(&rows->original, &rows->altered, &rows->comparison);
    text_format(text, "sends %s", rows->comparison.head);
    put_receivers(rows, row, "to", text);
    put_changes(&rows->comparison, VALUES_ORIGINAL, text);
    text_format(text, ", but its twin %s sends it", run_process_name(rows->run, other->from));
    put_receivers(rows, row->rival, "to", text);
    put_changes(&rows->comparison, VALUES_ALTERED, text);
    if (other->at_us != one->at_us) {
        text_str(text, " (at ");
        put_time(other->at_us, text);
        text_char(text, ')');
    }
}

/* The parts do not show every change. */
static void put_hidden_change(const struct rows *rows, const struct row *row, struct text *text)
{
    const struct scn_line *swap = line_of(rows, row->first, SCN_BYZ_SWAP);

    if (swap != NULL) {
        text_str(text, " with ");
        excerpt_put_quoted(text, swap->lie->new, 40);
        text_str(text, " instead of ");
        excerpt_put_quoted(text, swap->lie->old, 40);
    } else if (!span_equal(row->first->sent, row->first->source.bytes)) {
        text_str(text, " with a change outside its declared parts");
    }
}

static void put_flood(const struct scn_byz *how, struct text *text)
{
    text_format(text, " of %lld copies", (long long)how->value);
    if (how->path.len > 0) {
        text_str(text, " with a rising ");
        excerpt_put_plain(text, how->path);
    }
}

static void put_deed(struct rows *rows, const struct row *row, struct text *text)
{
    const struct phrase phrase = phrase_of(rows, row);
    const struct scn_line *delay = line_of(rows, row->first, SCN_BYZ_DELAY);
    const struct scn_line *flood = line_of(rows, row->first, SCN_BYZ_FLOOD);

    read_both(rows, row->first, row->deed);
    run_message_compare(&rows->original, &rows->altered, &rows->comparison);
    text_format(text, "%s %s", phrase.verb, rows->comparison.head);
    put_receivers(rows, row, phrase.to, text);
    text_str(text, phrase.end);
    put_changes(&rows->comparison, VALUES_BOTH, text);
    if (row->deed == DEED_ALTER && rows->comparison.change_count == 0) {
        put_hidden_change(rows, row, text);
    }
    if (row->deed == DEED_FLOOD && flood != nullptr) {
        put_flood(flood->lie, text);
    }
    if (delay != NULL && row->deed != DEED_WITHHOLD && row->deed != DEED_FORGET) {
        text_str(text, ", after holding it back for ");
        scenario_print_time(text, delay->lie->value);
    }
    if (row->last_us != row->first->at_us) {
        text_format(text, " (%u messages until ", row->count);
        put_time(row->last_us, text);
        text_char(text, ')');
    } else if (row->count > guest_set_count(&row->receivers)) {
        text_format(text, " (%u messages)", row->count);
    }
}

static void put_row(struct rows *rows, const struct row *row, struct run_story_message *into)
{
    struct text text;

    into->at_us = row->first->at_us;
    text_init(&text, into->process, sizeof(into->process));
    text_str(&text, run_process_name(rows->run, row->first->from));
    text_init(&text, into->type, sizeof(into->type));
    text_str(&text, row->first->source.record->name);
    text_init(&text, into->text, sizeof(into->text));
    row->rival != NULL ? put_rivals(rows, row, &text) : put_deed(rows, row, &text);
    excerpt_end_at_word(&text);
    into->change = rows->comparison.changes[0];
}

void run_tell_messages(struct run *run, uint64_t until_us, struct run_story_attack *attack)
{
    struct rows rows = {.run = run, .log = run_attack_log_of(run)};

    /* A message can have further rows for `forget` and `flood`. */
    if (rows.log->message_count == 0 ||
        (rows.at = run_get(run, (size_t)3 * rows.log->message_count * sizeof(*rows.at))) == NULL) {
        return;
    }
    run_message_init(run, &rows.original);
    run_message_init(run, &rows.altered);
    add_rows(&rows, until_us);
    find_rivals(&rows);
    attack->other_messages = rank_rows(&rows);
    for (uint32_t i = 0; i < rows.count; i++) {
        if (is_listed(&rows, i)) {
            put_row(&rows, &rows.at[i], &attack->messages[attack->message_count++]);
            attack->other_messages--;
        }
    }
}

/* ---- honest servers ---- */

static void put_contradiction(struct rows *rows, const struct run_utterance *pair[2],
                              struct run_story_message *into)
{
    const struct sim_record record = {.name = pair[0]->type};
    struct text text;

    run_message_read(&rows->original, pair[0]->from, &record, pair[0]->bytes);
    run_message_read(&rows->altered, pair[1]->from, &record, pair[1]->bytes);
    run_message_compare(&rows->original, &rows->altered, &rows->comparison);
    into->at_us = pair[1]->at_us;
    into->change = rows->comparison.changes[0];
    text_init(&text, into->process, sizeof(into->process));
    text_str(&text, run_process_name(rows->run, pair[1]->from));
    text_init(&text, into->type, sizeof(into->type));
    text_str(&text, record.name);
    text_init(&text, into->text, sizeof(into->text));
    text_format(&text, "sends %s", rows->comparison.head);
    put_changes(&rows->comparison, VALUES_ALTERED, &text);
    text_str(&text, ", but has sent it");
    put_changes(&rows->comparison, VALUES_ORIGINAL, &text);
    text_str(&text, " at ");
    put_time(pair[0]->at_us, &text);
    excerpt_end_at_word(&text);
}

void run_tell_contradictions(struct run *run, uint64_t until_us, struct run_story_attack *attack)
{
    struct rows rows = {.run = run};
    const struct run_utterance *pair[2];

    run_message_init(run, &rows.original);
    run_message_init(run, &rows.altered);
    for (uint32_t p = 0; p < run->server_count && attack->contradiction_count < RUN_STORY_WAVERERS;
         p++) {
        if (!guest_lies(run->guest_run, p) && run_find_contradiction(run, p, until_us, pair)) {
            put_contradiction(&rows, pair, &attack->contradictions[attack->contradiction_count++]);
        }
    }
}
