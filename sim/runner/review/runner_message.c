/* runner_message.c - see runner_message.h. The recursion ends at GUEST_PART_DEPTH_MAX. */
#include "sim/runner/review/runner_message.h"

#include "base/hash.h"
#include "base/json.h"
#include "base/utf8.h"
#include "sim/runner/runner_match.h"
#include "sim/runner/runner_role.h"
#include "sim/support/excerpt.h"
#include "sim/world/twin.h"

#define VALUE_BYTES      512u
#define HEAD_VALUE_BYTES 40u /* a longer value is left out of the head */
#define CONTEXT_BYTES    12u /* of two long values, so much is shown before the difference */

/* ---- reading ---- */

void run_message_init(struct run *run, struct run_message *message)
{
    *message = (struct run_message){.run = run};
    bytes_init(&message->text, &run->bump.mem);
    bytes_init(&message->parts.table, &run->bump.mem);
}

static bool has_member(const struct run_message *message, struct span name)
{
    for (uint32_t i = 0; i < parts_count(&message->parts); i++) {
        const struct part *part = parts_at(&message->parts, i);

        if (part->parent == SIM_NONE && span_is(name, part->name)) {
            return true;
        }
    }
    return false;
}

/* Without a layout, nothing tells a proposed value from a signature, so all members count. */
static void add_members(struct run_message *message)
{
    struct json_reader in;
    struct json_value value;
    struct span key;

    json_open_line(&in, bytes_span(&message->text));
    while (json_next_member(&in, &key, &value)) {
        const size_t marks = value.kind == JSON_NUMBER || value.kind == JSON_WORD ? 0 : 1;
        struct part part = {.kind = GUEST_PART_VALUE,
                            .parent = SIM_NONE,
                            .at = (size_t)(value.text.at - message->text.at) - marks,
                            .len = value.text.len + 2 * marks};

        if (!span_is(key, "type") && !has_member(message, key)) {
            part.name = (const char *)bump_copy(&message->run->bump, key).at;
            bytes_raw(&message->parts.table, &part, part.name == NULL ? 0 : sizeof(part));
        }
    }
}

/* The guest declares no positions, so only the fields of its codec are known. */
static void read_fields(struct run_message *message, const struct sim_record *record)
{
    struct json json;

    bytes_clear(&message->text);
    json = json_begin(&message->text);
    for (uint32_t i = 0; i < record->field_count; i++) {
        json_put_i64(&json, record->fields[i].name, record->fields[i].value);
    }
    json_map_end(&json);
    message->json = true;
}

void run_message_read(struct run_message *message, uint32_t sender, const struct sim_record *record,
                      struct span bytes)
{
    const struct guest *guest = message->run->scenario->guest;
    const struct guest_record *declared = run_find_record(message->run, record->name);

    message->type = record->name;
    message->sender = sim_original(message->run->sim, sender);
    bytes_clear(&message->text);
    bytes_clear(&message->parts.table);
    message->json = parts_are_json(guest) && guest->byzantine->to_json(bytes, &message->text);
    if (!message->json) {
        bytes_raw(&message->text, bytes.at, bytes.len);
    }
    if (!message->json && declared != NULL) {
        parts_of_bytes(&message->parts, guest, declared, bytes_span(&message->text));
    }
    if (!message->json && parts_count(&message->parts) == 0) {
        read_fields(message, record);
    }
    if (message->json && declared != NULL) {
        parts_of_json(&message->parts, guest, declared, bytes_span(&message->text));
    }
    if (message->json && (declared == NULL || parts_layout(guest, declared) == NULL)) {
        add_members(message);
    }
}

static struct span content_of(const struct run_message *message, uint32_t index)
{
    const struct part *part = parts_at(&message->parts, index);

    return span_make(message->text.at + part->at, part->len);
}

uint64_t run_message_hash(const struct run_message *message, bool only_counters)
{
    uint64_t hash = hash_bytes(span_text(message->type), 0);

    for (uint32_t i = 0; i < parts_count(&message->parts); i++) {
        const struct part *part = parts_at(&message->parts, i);

        if (only_counters ? part->kind == GUEST_PART_COUNTER && part->parent == SIM_NONE
                          : part_is_scalar(part) && part->kind != GUEST_PART_FIXED) {
            hash = hash_bytes(content_of(message, i), hash);
        }
    }
    return hash;
}

/* The child of `parent` after the part `from`, without signatures; SIM_NONE if there is none. To
 * get the first one, pass the parent twice. The parent SIM_NONE is the whole message. */
static uint32_t next_child(const struct run_message *message, uint32_t parent, uint32_t from)
{
    const struct parts *parts = &message->parts;

    for (uint32_t i = from == SIM_NONE ? 0 : from + 1; i < parts_count(parts); i++) {
        const struct part *part = parts_at(parts, i);

        if (parent != SIM_NONE && part->depth <= parts_at(parts, parent)->depth) {
            break;
        }
        if (part->parent == parent && part->kind != GUEST_PART_FIXED) {
            return i;
        }
    }
    return SIM_NONE;
}

/* ---- values ---- */

static bool read_number(const struct run_message *message, struct span content, int64_t *number)
{
    uint64_t value = 0;

    if (message->json) {
        return text_parse_i64(content, number) == ERR_OK;
    }
    for (size_t i = 0; i < content.len; i++) {
        value = value << 8 | content.at[i];
    }
    *number = (int64_t)value;
    return content.len <= sizeof(value);
}

/* The name of the server or the constant for which a number stands; NULL if there is none. */
static const char *name_of(struct run *run, const struct part *part, int64_t number)
{
    for (uint32_t p = 0; part_is_node(part) && p < run->server_count; p++) {
        if (run_identity(run, p) == number) {
            return run_process_name(run, p);
        }
    }
    for (const struct guest_word *word = part->words; word != NULL && word->name != NULL; word++) {
        if (word->value == number) {
            return word->name;
        }
    }
    return NULL;
}

static void put_scalar(const struct run_message *message, uint32_t index, struct text *text)
{
    const struct part *part = parts_at(&message->parts, index);
    const struct span content = content_of(message, index);
    int64_t number;

    if (read_number(message, content, &number)) {
        const char *name = name_of(message->run, part, number);

        name == NULL ? text_i64(text, number) : text_str(text, name);
    } else if (message->json) {
        const size_t quotes = part_is_node(part) && content.at[0] == '"' ? 1 : 0;

        excerpt_put_plain(text, span_make(content.at + quotes, content.len - 2 * quotes));
    } else {
        text_str(text, "0x");
        for (size_t i = 0; i < content.len && !text->cut; i++) {
            text_format(text, "%x%x", content.at[i] >> 4u, content.at[i] & 15u);
        }
    }
}

/* In JSON, a list or a group can have been replaced by anything, such as null. */
static bool is_nested(const struct run_message *message, uint32_t index)
{
    const struct part *part = parts_at(&message->parts, index);

    return !part_is_scalar(part) &&
           (!message->json ||
            content_of(message, index).at[0] == (part->kind == GUEST_PART_LIST ? '[' : '{'));
}

/* Is it one value, perhaps with a signature? Such an element is shown without braces. */
static bool is_simple(const struct run_message *message, uint32_t index)
{
    const uint32_t first = next_child(message, index, index);

    return !is_nested(message, index) ||
           (parts_at(&message->parts, index)->kind == GUEST_PART_GROUP && first != SIM_NONE &&
            !is_nested(message, first) && next_child(message, index, first) == SIM_NONE);
}

static void put_value(const struct run_message *message, uint32_t index, struct text *text)
{
    const struct part *part = parts_at(&message->parts, index);
    const bool is_list = part->kind == GUEST_PART_LIST;
    const uint32_t first = next_child(message, index, index);

    if (!is_nested(message, index)) {
        put_scalar(message, index, text);
        return;
    }
    if (part->name == NULL && is_simple(message, index)) {
        put_scalar(message, first, text);
        return;
    }
    text_char(text, is_list ? '[' : '{');
    for (uint32_t i = first; i != SIM_NONE && !text->cut; i = next_child(message, index, i)) {
        text_str(text, i == first ? "" : ", ");
        if (!is_list) {
            text_format(text, "%s=", parts_at(&message->parts, i)->name);
        }
        put_value(message, i, text);
    }
    text_char(text, is_list ? ']' : '}');
}

static void write_value(const struct run_message *message, uint32_t index, char value[VALUE_BYTES])
{
    struct text text;

    text_init(&text, value, VALUE_BYTES);
    index == SIM_NONE ? text_str(&text, "(missing)") : put_value(message, index, &text);
}

/* ---- differences ---- */

struct pair {
    const struct run_message *original, *altered;
    struct run_comparison *into;
    struct text head;
    uint32_t head_fields;
};

/* The child of `parent` with the name or the position of `part`; SIM_NONE if there is none. */
static uint32_t find_child(const struct run_message *message, uint32_t parent,
                           const struct part *part)
{
    uint32_t i = next_child(message, parent, parent);

    for (; i != SIM_NONE; i = next_child(message, parent, i)) {
        const struct part *child = parts_at(&message->parts, i);

        if (part->name == NULL ? child->index == part->index
                               : child->name != NULL && strcmp(child->name, part->name) == 0) {
            break;
        }
    }
    return i;
}

/* Of two long values, such as chains of blocks, show the place where they differ. */
static void put_excerpt(const char *value, const char *other, char *buffer, size_t size)
{
    size_t same = 0;
    struct text text;

    while (value[same] != 0 && value[same] == other[same]) {
        same++;
    }
    text_init(&text, buffer, size);
    if ((strlen(value) >= size || strlen(other) >= size) && same > 2 * (size_t)CONTEXT_BYTES) {
        text_str(&text, "...");
        for (value += same - CONTEXT_BYTES; utf8_continues((uint8_t)*value);) {
            value++;
        }
    }
    text_str(&text, value);
    excerpt_end_at_word(&text);
}

/* One of the indexes may be SIM_NONE. Returns false if the values are equal. */
static bool add_change(struct pair *pair, uint32_t before, uint32_t after)
{
    char values[2][VALUE_BYTES];
    struct run_story_change *change;
    struct text path;

    write_value(pair->original, before, values[0]);
    write_value(pair->altered, after, values[1]);
    if (strcmp(values[0], values[1]) == 0) {
        return false;
    }
    if (pair->into->change_count++ >= RUN_CHANGES_MAX) {
        return true;
    }
    change = &pair->into->changes[pair->into->change_count - 1];
    text_init(&path, change->field, sizeof(change->field));
    parts_put_path(before == SIM_NONE ? &pair->altered->parts : &pair->original->parts,
                   before == SIM_NONE ? after : before, NULL, &path);
    put_excerpt(values[0], values[1], change->original, sizeof(change->original));
    put_excerpt(values[1], values[0], change->altered, sizeof(change->altered));
    return true;
}

/* The sender is named anyway, unless the message claims another author. */
static void add_to_head(struct pair *pair, uint32_t index)
{
    const struct run_message *message = pair->original;
    const struct part *part = parts_at(&message->parts, index);
    char value[VALUE_BYTES];

    write_value(message, index, value);
    if (strlen(value) > HEAD_VALUE_BYTES ||
        pair->head.len + strlen(part->name) + strlen(value) + sizeof(", =)") > pair->head.room ||
        (part->kind == GUEST_PART_SENDER &&
         strcmp(value, run_process_name(message->run, message->sender)) == 0)) {
        return;
    }
    text_str(&pair->head, pair->head_fields++ == 0 ? "(" : ", ");
    excerpt_put_plain(&pair->head, span_text(part->name));
    text_format(&pair->head, "=%s", value);
}

/* A list of signers is easier to read as a whole, and so is one whose length has changed. */
static bool is_compared_by_child(const struct pair *pair, uint32_t before, uint32_t after)
{
    const struct part *part = parts_at(&pair->original->parts, before);

    return after != SIM_NONE && is_nested(pair->original, before) &&
           is_nested(pair->altered, after) &&
           (part->kind == GUEST_PART_GROUP ||
            (part->count == parts_at(&pair->altered->parts, after)->count && part->count > 0 &&
             !is_simple(pair->original, before + 1)));
}

static void compare_children(struct pair *pair, uint32_t before, uint32_t after)
{
    const struct run_message *original = pair->original;
    const struct run_message *altered = pair->altered;

    for (uint32_t i = next_child(original, before, before); i != SIM_NONE;
         i = next_child(original, before, i)) {
        const struct part *part = parts_at(&original->parts, i);
        const uint32_t match = find_child(altered, after, part);

        if (is_compared_by_child(pair, i, match)) {
            compare_children(pair, i, match);
        } else if (!add_change(pair, i, match) && before == SIM_NONE && part_is_scalar(part)) {
            add_to_head(pair, i);
        }
    }
    for (uint32_t i = next_child(altered, after, after); i != SIM_NONE;
         i = next_child(altered, after, i)) {
        if (find_child(original, before, parts_at(&altered->parts, i)) == SIM_NONE) {
            (void)add_change(pair, SIM_NONE, i);
        }
    }
}

void run_message_compare(const struct run_message *original, const struct run_message *altered,
                         struct run_comparison *into)
{
    struct pair pair = {.original = original, .altered = altered, .into = into};

    into->change_count = 0;
    into->changes[0] = (struct run_story_change){0};
    text_init(&pair.head, into->head, sizeof(into->head));
    text_str(&pair.head, original->type);
    compare_children(&pair, SIM_NONE, SIM_NONE);
    text_str(&pair.head, pair.head_fields > 0 ? ")" : "");
}
