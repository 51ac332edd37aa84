/* custom_json.c - the parts of messages that several workloads have. */
#include "sim/service/custom.h"

bool custom_take_list(const struct json_value *list, struct bytes *values)
{
    struct json_reader in;
    struct json_value item;
    int64_t number;

    if (list->kind != JSON_LIST) {
        return list->kind == JSON_WORD && span_is(list->text, "null");
    }
    json_open(&in, list);
    while (json_next_item(&in, &item)) {
        if (!json_number(&item, &number)) {
            return false;
        }
        bytes_raw(values, &number, sizeof(number));
    }
    return in.wrong == NULL;
}

void custom_put_step(struct json *json, const char *function, int64_t key, int64_t value)
{
    json_put_list(json, NULL);
    json_put_str(json, NULL, function);
    json_put_i64(json, NULL, key);
    if (value != CUSTOM_NIL) {
        json_put_i64(json, NULL, value);
    } else {
        json_put_null(json, NULL);
    }
    json_list_end(json);
}

bool custom_take_step(const struct json_value *step, const char *function, int64_t key,
                      struct json_value *value)
{
    struct json_reader in;
    struct json_value item;
    int64_t number;

    json_open(&in, step);
    return step->kind == JSON_LIST && json_next_item(&in, &item) && span_is(item.text, function) &&
           json_next_item(&in, &item) && json_number(&item, &number) && number == key &&
           json_next_item(&in, value) && !json_next_item(&in, &item);
}
