#include "sim/report/attack.h"

#include "base/minmax.h"
#include "sim/report/evidence.h"

#include <string.h>

#define ROUNDS_BYTES 80u

typedef unsigned long long llu;

/* ---- text ---- */

void cli_attack_print_faulty(FILE *out, const struct run_story_attack *attack)
{
    if (run_story_has_attack(attack)) {
        fprintf(out, "  faulty: %s%s\n", attack->faulty,
                attack->faulty[0] == 0 ? "none; all servers are honest"
                : attack->acted        ? ""
                                       : " (without any misbehaviour in this run)");
    }
}

/* "view 3..4". Returns its length. */
static int write_rounds(const struct run_story_attack *attack, uint32_t index,
                        char buffer[ROUNDS_BYTES])
{
    const struct run_story_partition *partition = &attack->partitions[index];
    struct text text;

    text_init(&text, buffer, ROUNDS_BYTES);
    if (partition->any) {
        text_format(&text, "any %s", attack->round[0] == 0 ? "round" : attack->round);
    } else {
        text_format(&text, "%s %lld", attack->round, (long long)partition->first);
    }
    if (partition->last != partition->first) {
        text_format(&text, "..%lld", (long long)partition->last);
    }
    return (int)text.len;
}

static void print_partitions(FILE *out, const struct run_story_attack *attack)
{
    char rounds[ROUNDS_BYTES];
    int width = 0;

    fputs("  partitions by round:", out);
    if (attack->other_partitions > 0) {
        fprintf(out, " the last %u of %u", attack->partition_count,
                attack->partition_count + attack->other_partitions);
    }
    fputc('\n', out);
    for (uint32_t i = 0; i < attack->partition_count; i++) {
        const int len = write_rounds(attack, i, rounds);

        width = MAX(len, width);
    }
    for (uint32_t i = 0; i < attack->partition_count; i++) {
        (void)write_rounds(attack, i, rounds);
        fprintf(out, "     %-*s  %s\n", width, rounds, attack->partitions[i].text);
    }
}

static void print_rows(FILE *out, const struct run_story_message *rows, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        fprintf(out, "  %4llu.%06llu  %s %s\n", (llu)(rows[i].at_us / 1000000),
                (llu)(rows[i].at_us % 1000000), rows[i].process, rows[i].text);
    }
}

static void print_messages(FILE *out, const struct run_story_attack *attack)
{
    fputs("  Byzantine messages:", out);
    if (attack->other_messages > 0) {
        fprintf(out, " %u of %u, with the first and last of each kind", attack->message_count,
                attack->message_count + attack->other_messages);
    }
    fputc('\n', out);
    print_rows(out, attack->messages, attack->message_count);
}

void cli_attack_print(FILE *out, const struct run_story_attack *attack)
{
    if (attack->partition_count > 0) {
        print_partitions(out, attack);
    }
    if (attack->message_count > 0) {
        print_messages(out, attack);
    }
    if (attack->incomplete) {
        fputs("  later messages are not listed, because the run had too many to keep\n", out);
    }
    if (attack->contradiction_count > 0) {
        fputs("  honest servers that contradict themselves:\n", out);
        print_rows(out, attack->contradictions, attack->contradiction_count);
    }
}

/* ---- JSON ---- */

static void json_message(struct json *json, const struct run_story_message *message)
{
    json_put_map(json, NULL);
    json_put_seconds(json, "at", message->at_us);
    json_put_str(json, "process", message->process);
    json_put_str(json, "type", message->type);
    json_put_str(json, "field", message->change.field);
    json_put_str(json, "original", message->change.original);
    json_put_str(json, "altered", message->change.altered);
    json_put_str(json, "text", message->text);
    json_map_end(json);
}

static void json_partition(struct json *json, const struct run_story_partition *partition)
{
    json_put_map(json, NULL);
    if (partition->any) {
        json_put_null(json, "first");
        json_put_null(json, "last");
    } else {
        json_put_i64(json, "first", partition->first);
        json_put_i64(json, "last", partition->last);
    }
    json_put_str(json, "text", partition->text);
    json_map_end(json);
}

void cli_attack_json(struct json *json, const struct run_story_attack *attack)
{
    if (!run_story_has_attack(attack)) {
        return;
    }
    json_put_map(json, "attack");
    json_put_list(json, "faulty");
    for (const char *at = attack->faulty; *at != 0; at += strspn(at, ", ")) {
        const size_t len = strcspn(at, ", ");

        json_put_text(json, NULL, span_make(at, len));
        at += len;
    }
    json_list_end(json);
    json_put_bool(json, "misbehaved", attack->acted);
    json_put_str(json, "round", attack->round);
    json_put_list(json, "partitions");
    for (uint32_t i = 0; i < attack->partition_count; i++) {
        json_partition(json, &attack->partitions[i]);
    }
    json_list_end(json);
    json_put_list(json, "messages");
    for (uint32_t i = 0; i < attack->message_count; i++) {
        json_message(json, &attack->messages[i]);
    }
    json_list_end(json);
    json_put_list(json, "contradictions");
    for (uint32_t i = 0; i < attack->contradiction_count; i++) {
        json_message(json, &attack->contradictions[i]);
    }
    json_list_end(json);
    json_put_u64(json, "other_partitions", attack->other_partitions);
    json_put_u64(json, "other_messages", attack->other_messages);
    json_put_bool(json, "incomplete", attack->incomplete);
    json_map_end(json);
}

/* ---- reading ---- */

/* Returns false if the list is missing or empty. */
static bool open_list(const struct json_value *object, const char *key, struct json_reader *in)
{
    const struct json_value list = json_member(object, key);

    json_open(in, &list);
    return list.text.len > 0;
}

static void read_message(const struct json_value *item, struct run_story_message *message)
{
    const struct json_value at = json_member(item, "at");
    struct run_story_change *change = &message->change;

    message->at_us = cli_json_seconds(&at);
    cli_json_line(item, "process", message->process, sizeof(message->process));
    cli_json_line(item, "type", message->type, sizeof(message->type));
    cli_json_line(item, "field", change->field, sizeof(change->field));
    cli_json_line(item, "original", change->original, sizeof(change->original));
    cli_json_line(item, "altered", change->altered, sizeof(change->altered));
    cli_json_line(item, "text", message->text, sizeof(message->text));
}

static void read_partition(const struct json_value *item, struct run_story_partition *partition)
{
    const struct json_value first = json_member(item, "first");
    const struct json_value last = json_member(item, "last");

    partition->any = !json_number(&first, &partition->first);
    (void)json_number(&last, &partition->last);
    cli_json_line(item, "text", partition->text, sizeof(partition->text));
}

void cli_attack_read(const struct json_value *story, struct run_story_attack *attack)
{
    const struct json_value object = json_member(story, "attack");
    struct json_reader in;
    struct json_value item;
    struct text faulty;

    *attack = (struct run_story_attack){0};
    if (object.kind != JSON_MAP) {
        return;
    }
    text_init(&faulty, attack->faulty, sizeof(attack->faulty));
    for (bool any = open_list(&object, "faulty", &in); any && json_next_item(&in, &item);) {
        text_str(&faulty, faulty.len == 0 ? "" : ", ");
        text_quoted(&faulty, item.text);
    }
    for (bool any = open_list(&object, "partitions", &in);
         any && attack->partition_count < RUN_STORY_PARTITIONS && json_next_item(&in, &item);) {
        read_partition(&item, &attack->partitions[attack->partition_count++]);
    }
    for (bool any = open_list(&object, "messages", &in);
         any && attack->message_count < RUN_STORY_MESSAGES && json_next_item(&in, &item);) {
        read_message(&item, &attack->messages[attack->message_count++]);
    }
    for (bool any = open_list(&object, "contradictions", &in);
         any && attack->contradiction_count < RUN_STORY_WAVERERS && json_next_item(&in, &item);) {
        read_message(&item, &attack->contradictions[attack->contradiction_count++]);
    }
    cli_json_line(&object, "round", attack->round, sizeof(attack->round));
    attack->acted = json_is_true(&object, "misbehaved");
    attack->incomplete = json_is_true(&object, "incomplete");
    attack->other_partitions = (uint32_t)cli_json_count(&object, "other_partitions");
    attack->other_messages = (uint32_t)cli_json_count(&object, "other_messages");
}
