#include "sim/service/custom.h"

#include "base/rand.h"

#define FIRST_VALUE 1001 /* so that a value is not mistaken for a key or an offset */

void custom_init(struct custom *custom, struct mem *mem)
{
    *custom = (struct custom){.mem = mem, .key_count = 1, .reads_ppm = 500000, .server_count = 1};
    map_init(&custom->values, mem, 0);
    map_init(&custom->keys, mem, 0);
    map_init(&custom->cursors, mem, 0);
    map_init(&custom->clients, mem, 0);
    for (uint32_t slot = 0; slot < CUSTOM_KEYS_MAX; slot++) {
        custom->slots[slot].key = slot;
    }
}

struct custom_op *custom_add(struct custom *custom)
{
    struct custom_op *op = mem_get_zero(custom->mem, sizeof(*op));

    if (op == NULL || !mem_reserve(custom->mem, &custom->ops, &custom->op_room, custom->op_count,
                                   sizeof(struct custom_op *))) {
        return NULL;
    }
    custom->ops[custom->op_count++] = op;
    return op;
}

void *custom_record(struct custom *custom, struct map *map, uint64_t key, size_t size)
{
    void *record = map_find(map, key);

    if (record != NULL) {
        return record;
    }
    record = mem_get_zero(custom->mem, size);
    return record != NULL && map_put(map, key, record) == ERR_OK ? record : NULL;
}

int64_t custom_key(const struct custom *custom, uint64_t slot)
{
    return custom->slots[slot % custom->key_count].key;
}

struct custom_part custom_write(struct custom *custom, uint64_t slot)
{
    struct custom_slot *it = &custom->slots[slot % custom->key_count];

    if (it->writes == CUSTOM_WRITES_PER_KEY) {
        *it = (struct custom_slot){.key = custom->key_count + custom->retired++};
    }
    it->writes++;
    return (struct custom_part){true, it->key, FIRST_VALUE + custom->written++};
}

uint64_t custom_choose(uint64_t draw, uint32_t nth, uint64_t bound)
{
    return rand_scale(rand_keyed(draw, nth, 1, 0), bound);
}

void custom_put_op(struct text *text, const struct custom_op *op, const char *verb)
{
    text_format(text, "%s's %s%s%s (%llu.", op->client_name, verb,
                op->server_name == NULL ? "" : " at ",
                op->server_name == NULL ? "" : op->server_name,
                (unsigned long long)(op->began_us / 1000000));
    text_padded(text, (int64_t)(op->began_us / 1000 % 1000), 3);
    text_str(text, "s)");
}

bool custom_member(const struct json_value *map, const char *name, struct json_value *value)
{
    struct json_reader in;
    struct span key;

    json_open(&in, map);
    while (json_next_member(&in, &key, value)) {
        if (span_is(key, name)) {
            return true;
        }
    }
    return false;
}

void custom_put_compact(struct bytes *out, const struct json_value *value)
{
    struct span text = value->kind == JSON_NUMBER || value->kind == JSON_WORD
                           ? value->text
                           : span_make(value->text.at - 1, value->text.len + 2);
    bool quoted = false;

    for (size_t at = 0; at < text.len; at++) {
        size_t len = quoted && text.at[at] == '\\' ? 2 : 1;

        quoted = quoted != (text.at[at] == '"');
        bytes_raw(out, text.at + at, quoted || text.at[at] > ' ' ? len : 0);
        at += len - 1;
    }
}
