#include "sim/service/custom.h"

#include "base/rand.h"

#define FIRST_VALUE 1001 /* so that a value is not mistaken for a key or an offset */

void custom_init(struct custom *custom, const struct custom_workload *workload, struct mem *mem)
{
    *custom = (struct custom){.workload = workload,
                              .mem = mem,
                              .level = {.degree = ISOLATION_READ_COMMITTED},
                              .key_count = 1,
                              .reads_ppm = 500000,
                              .txn_length = CUSTOM_PARTS_MAX,
                              .key_writes = CUSTOM_WRITES_PER_KEY};
    custom_texts_init(&custom->texts, mem);
    isolation_history_init(&custom->lists, mem);
    map_init(&custom->values, mem, 0);
    map_init(&custom->logs, mem, 0);
    map_init(&custom->messages, mem, 0);
    map_init(&custom->consumers, mem, 0);
}

struct custom_op *custom_begin(struct custom *custom, const struct custom_op *call, uint64_t draw)
{
    struct custom_op *op = mem_get(custom->mem, sizeof(*op));

    if (op == NULL || !mem_reserve(custom->mem, &custom->ops, &custom->op_room, custom->op_count,
                                   sizeof(struct custom_op *))) {
        return NULL;
    }
    *op = *call;
    op->index = custom->op_count;
    op->custom = custom;
    op->type = &custom->workload->verbs[op->verb];
    custom->ops[custom->op_count++] = op;
    return custom->workload->fill == NULL || custom->workload->fill(custom, op, draw) ? op : NULL;
}

void *custom_record(struct map *map, uint64_t key, size_t size)
{
    void *record = map_find(map, key);

    if (record != NULL) {
        return record;
    }
    record = mem_get_zero(map->mem, size);
    return record != NULL && map_put(map, key, record) == ERR_OK ? record : NULL;
}

int64_t custom_key(const struct custom *custom, uint64_t slot)
{
    uint32_t index = (uint32_t)(slot % custom->key_count);

    return custom->slots[index].key == 0 ? index : custom->slots[index].key;
}

void custom_retire_full_key(struct custom *custom, uint64_t slot)
{
    struct custom_slot *it = &custom->slots[slot % custom->key_count];

    if (it->writes == custom->key_writes) {
        *it = (struct custom_slot){.key = custom->key_count + custom->retired++};
    }
}

int64_t custom_new_value(struct custom *custom)
{
    return FIRST_VALUE + custom->written++;
}

bool custom_write(struct custom *custom, struct custom_op *op, uint32_t part, uint64_t slot)
{
    int64_t value = custom_new_value(custom);

    custom_retire_full_key(custom, slot);
    custom->slots[slot % custom->key_count].writes++;
    op->parts[part] = (struct custom_part){op, custom_key(custom, slot), .value = value};
    return map_put(&custom->values, (uint64_t)value, &op->parts[part]) == ERR_OK;
}

struct custom_part *custom_find_write(const struct custom *custom, int64_t key, int64_t value)
{
    struct custom_part *write = map_find(&custom->values, (uint64_t)value);

    return write != NULL && write->key == key ? write : NULL;
}

uint64_t custom_choose(uint64_t draw, uint32_t nth, uint64_t bound)
{
    return rand_scale(rand_keyed(draw, nth, 1, 0), bound);
}

const char *custom_type_of(const struct custom_op *op)
{
    return op->custom->workload->message != NULL ? op->custom->workload->message : op->type->name;
}

void custom_put_op(struct text *text, const char *before, const struct custom_op *op)
{
    text_format(text, "%s%s's %s%s%s (%llu.", before, op->client_name, op->type->name,
                op->server_name == NULL ? "" : " at ",
                op->server_name == NULL ? "" : op->server_name,
                (unsigned long long)(op->began_us / 1000000));
    text_padded(text, (int64_t)(op->began_us / 1000 % 1000), 3);
    text_str(text, "s)");
}
