/* runner_equivocation.c - see runner_equivocation.h.
 *
 * Copies that propose the same value still differ in their timing and in the signers of their
 * certificates, which attacks nothing. So only the declared values outside of lists are compared.
 * A guest that declares no parts has its whole messages compared. */
#include "sim/runner/byzantine/runner_equivocation.h"

#include "base/hash.h"
#include "base/map.h"
#include "sim/runner/byzantine/runner_attack_log.h"
#include "sim/runner/runner_match.h"
#include "sim/runner/runner_role.h"
#include "sim/world/twin.h"

#include <stdlib.h>

constexpr uint32_t UTTERANCES_MAX = 8192;
constexpr size_t UTTERED_BYTES_MAX = 2 << 20;

/* Most runs pass, so these stay raw bytes until a story needs them. */
struct run_statements {
    struct run_utterance *at;
    uint32_t count, room;
    size_t bytes;
};
RUN_STRUCT_SIZE(statements);

/* A message that is taken apart. */
struct message {
    struct bytes text; /* its bytes, or their JSON */
    struct parts parts;
    bool json;
};

struct statement {
    uint64_t place; /* the server, the type and the counters */
    uint64_t values;
    bool by_twin;
};

static bool is_in_list(const struct parts *parts, uint32_t index)
{
    for (uint32_t at = index; at != SIM_NONE; at = parts_at(parts, at)->parent) {
        if (parts_at(parts, at)->kind == GUEST_PART_LIST) {
            return true;
        }
    }
    return false;
}

static struct message make_message(struct run *run)
{
    struct message message = {};

    bytes_init(&message.text, &run->bump.mem);
    bytes_init(&message.parts.table, &run->bump.mem);
    return message;
}

static void take_apart(struct run *run, const char *type, struct span bytes,
                       struct message *message)
{
    const struct guest *guest = run->scenario->guest;
    const struct guest_record *record = run_find_record(run, type);

    bytes_clear(&message->text);
    bytes_clear(&message->parts.table);
    if (record == NULL) {
        return;
    }
    message->json = parts_are_json(guest) && guest->byzantine->to_json(bytes, &message->text);
    if (message->json) {
        parts_of_json(&message->parts, guest, record, bytes_span(&message->text));
    } else {
        bytes_raw(&message->text, bytes.at, bytes.len);
        parts_of_bytes(&message->parts, guest, record, bytes_span(&message->text));
    }
}

/* ---- authors ---- */

static bool names_process(struct run *run, struct span content, bool json, uint32_t process)
{
    uint64_t bits = 0;
    int64_t number;

    if (json && content.len >= 2 && content.at[0] == '"') {
        return span_is(span_make(content.at + 1, content.len - 2), run_process_name(run, process));
    }
    if (json) {
        return text_parse_i64(content, &number) == ERR_OK && number == run_identity(run, process);
    }
    for (size_t i = 0; i < content.len; i++) {
        bits = bits << 8 | content.at[i];
    }
    return (int64_t)bits == run_identity(run, process);
}

/* Is it a list of signers without values of their own? They have then signed the message. */
static bool is_bare_list(const struct parts *parts, uint32_t index)
{
    const uint32_t end = parts_end_of(parts, index);
    bool has_signer = false;

    for (uint32_t i = index + 1; i < end; i++) {
        if (parts_at(parts, i)->kind == GUEST_PART_VALUE) {
            return false;
        }
        has_signer = has_signer || part_is_node(parts_at(parts, i));
    }
    return has_signer && parts_at(parts, index)->kind == GUEST_PART_LIST;
}

bool run_is_author(struct run *run, uint32_t sender, const struct parts *parts, struct span text,
                   bool json)
{
    for (uint32_t i = 0; i < parts_count(parts); i = parts_end_of(parts, i)) {
        const struct part *part = parts_at(parts, i);

        if (part->kind == GUEST_PART_SENDER) {
            return names_process(run, span_make(text.at + part->at, part->len), json,
                                 sim_original(run->sim, sender));
        }
    }
    for (uint32_t i = 0; i < parts_count(parts); i = parts_end_of(parts, i)) {
        if (is_bare_list(parts, i)) {
            return false;
        }
    }
    return true;
}

static bool is_own(struct run *run, uint32_t sender, const struct message *message)
{
    return run_is_author(run, sender, &message->parts, bytes_span(&message->text), message->json);
}

/* ---- twins ---- */

static uint64_t hash_parts(const struct message *message, enum guest_part_kind kind, uint64_t hash)
{
    for (uint32_t i = 0; i < parts_count(&message->parts); i++) {
        const struct part *part = parts_at(&message->parts, i);

        if (part->kind == kind && !is_in_list(&message->parts, i)) {
            hash = hash_bytes(span_make(message->text.at + part->at, part->len), hash);
        }
    }
    return hash;
}

static struct statement statement_of(struct run *run, const struct run_attack_message *sent,
                                     const struct message *message)
{
    const struct guest_byzantine *declared = run->scenario->guest->byzantine;
    const bool has_parts = declared != NULL && declared->layout_count > 0;
    const uint64_t type =
        hash_bytes(span_text(sent->source.record->name), sim_original(run->sim, sent->from));

    return (struct statement){.place = hash_parts(message, GUEST_PART_COUNTER, type),
                              .values = has_parts ? hash_parts(message, GUEST_PART_VALUE, 0)
                                                  : hash_bytes(sent->sent, 0),
                              .by_twin = sim_is_twin(run->sim, sent->from)};
}

static bool is_unaltered_and_delivered(const struct run_attack_message *message)
{
    return message->line_count == 0 && message->source.added_by == NULL &&
           message->arrival_us != UINT64_MAX;
}

/* Returns their number. `into` has room for all messages of the log. */
static uint32_t read_statements(struct run *run, struct statement *into)
{
    const struct run_attack_log *log = run_attack_log_of(run);
    const struct run_attack_message *previous = NULL;
    struct message message = make_message(run);
    uint32_t count = 0;

    for (uint32_t i = 0; i < log->message_count; i++) {
        const struct run_attack_message *sent = &log->messages[i];

        if (!is_unaltered_and_delivered(sent) ||
            (previous != NULL && previous->from == sent->from &&
             span_equal(previous->sent, sent->sent))) { /* the rest of a broadcast */
            continue;
        }
        previous = sent;
        take_apart(run, sent->source.record->name, sent->sent, &message);
        if (is_own(run, sent->from, &message)) {
            into[count++] = statement_of(run, sent, &message);
        }
    }
    return count;
}

static int compare_statements(const void *left, const void *right)
{
    const struct statement *a = left;
    const struct statement *b = right;

    if (a->place != b->place) {
        return a->place < b->place ? -1 : 1;
    }
    if (a->values != b->values) {
        return a->values < b->values ? -1 : 1;
    }
    return (int)a->by_twin - (int)b->by_twin;
}

/* The statements are sorted. Is there a place at which each copy has a value that the other lacks?
 * A copy that has merely said less contradicts nothing. */
static bool has_contradiction(const struct statement *all, uint32_t count)
{
    bool has_own[2] = {false, false};

    for (uint32_t first = 0, end = 0; first < count; first = end) {
        while (end < count && all[end].place == all[first].place &&
               all[end].values == all[first].values) {
            end++;
        }
        if (first > 0 && all[first - 1].place != all[first].place) {
            has_own[0] = has_own[1] = false;
        }
        if (all[first].by_twin == all[end - 1].by_twin) {
            has_own[all[first].by_twin] = true;
        }
        if (has_own[0] && has_own[1]) {
            return true;
        }
    }
    return false;
}

bool run_twins_have_equivocated(struct run *run)
{
    const uint32_t logged = run_attack_log_of(run)->message_count;
    struct statement *all;
    uint32_t count;

    if (run->scenario->twin_count == 0 || logged == 0) {
        return false;
    }
    all = run_get(run, logged * sizeof(*all));
    if (all == NULL) {
        return false;
    }
    count = read_statements(run, all);
    qsort(all, count, sizeof(*all), compare_statements);
    return has_contradiction(all, count);
}

/* ---- honest servers ---- */

void run_note_utterance(struct run *run, const struct sim_event *event)
{
    const struct guest *guest = run->scenario->guest;
    struct run_statements *log = run->statements;
    const struct run_utterance *last = log->count == 0 ? nullptr : &log->at[log->count - 1];

    if (!guest_has_claim(guest) || guest->byzantine->layout_count == 0 ||
        event->process >= run->server_count || guest_lies(run->guest_run, event->process) ||
        event->peer >= run->server_count || event->record->name == nullptr ||
        (last != nullptr && last->from == event->process &&
         span_equal(last->bytes, event->bytes)) ||
        log->count == UTTERANCES_MAX || log->bytes >= UTTERED_BYTES_MAX ||
        !run_reserve(run, &log->at, &log->room, log->count, sizeof(*log->at))) {
        return;
    }
    log->at[log->count++] = (struct run_utterance){
        event->now_us, event->process, event->record->name, bump_copy(&run->bump, event->bytes)};
    log->bytes += event->bytes.len;
}

/* Embedded messages are those of others, so only the outermost parts count. */
static uint64_t hash_outermost(const struct message *message, enum guest_part_kind kind,
                               uint64_t hash)
{
    for (uint32_t i = 0; i < parts_count(&message->parts); i = parts_end_of(&message->parts, i)) {
        const struct part *part = parts_at(&message->parts, i);

        if (part->kind == kind && part->declared != nullptr) {
            hash = hash_bytes(span_make(message->text.at + part->at, part->len), hash);
        }
    }
    return hash;
}

struct opinion {
    const struct run_utterance *utterance;
    uint64_t values;
};

bool run_find_contradiction(struct run *run, uint32_t server, uint64_t until_us,
                            const struct run_utterance *pair[2])
{
    const struct run_statements *log = run->statements;
    struct message message = make_message(run);
    struct map opinions; /* by their places */

    map_init(&opinions, &run->bump.mem, 0);
    for (uint32_t i = 0; i < log->count && log->at[i].at_us <= until_us; i++) {
        const struct run_utterance *said = &log->at[i];
        uint64_t place = hash_bytes(span_text(said->type), 0);
        uint64_t values;
        struct opinion *first;

        if (said->from != server) {
            continue;
        }
        take_apart(run, said->type, said->bytes, &message);
        if (!is_own(run, server, &message)) {
            continue;
        }
        place = hash_outermost(&message, GUEST_PART_COUNTER, place);
        place = hash_outermost(&message, GUEST_PART_NODE, place);
        values = hash_outermost(&message, GUEST_PART_VALUE, 0);
        first = map_find(&opinions, place);
        if (first != nullptr && first->values != values) {
            pair[0] = first->utterance;
            pair[1] = said;
            return true;
        }
        if (first == nullptr && (first = run_get(run, sizeof(*first))) != nullptr) {
            *first = (struct opinion){said, values};
            (void)map_put(&opinions, place, first);
        }
    }
    return false;
}
