#include "sim/history/jepsen_file.h"

#include "base/nearest.h"

#define JEPSEN_TYPES ":type must be :invoke, :ok, :fail or :info"

void jepsen_file_init(struct jepsen_file *file, struct span text, struct history_problem *problem)
{
    *problem = (struct history_problem){.line = 1};
    *file = (struct jepsen_file){.problem = problem,
                                 .counted = text.at,
                                 .line_start = text.at,
                                 .format = edn_format_of(text)};
    file->all = jepsen_open(file, &(struct edn_form){.text = text});
}

static void jepsen_locate(struct jepsen_file *file, const uint8_t *at)
{
    while (file->counted < at) {
        const uint8_t *end = memchr(file->counted, '\n', (size_t)(at - file->counted));

        file->counted = end == NULL ? at : end + 1;
        if (end != NULL) {
            file->problem->line++;
            file->line_start = end + 1;
        }
    }
    file->problem->column = (uint32_t)(file->counted - file->line_start) + 1;
}

bool jepsen_fail(struct jepsen_file *file, const uint8_t *at, const char *why)
{
    struct text text;

    if (file->err == ERR_OK) {
        file->err = ERR_FORMAT;
        jepsen_locate(file, at == NULL ? file->counted : at);
        text_init(&text, file->problem->why, sizeof(file->problem->why));
        text_str(&text, why);
    }
    return false;
}

bool jepsen_next(struct jepsen_file *file, struct edn_reader *in, struct edn_form *form)
{
    if (file->err != ERR_OK) {
        return false;
    }
    return edn_next(in, form) || (in->wrong != NULL && jepsen_fail(file, in->wrong_at, in->wrong));
}

struct span jepsen_word(const struct edn_form *form)
{
    bool colon = form->text.len > 0 && form->text.at[0] == ':';

    return form->kind == EDN_ATOM || form->kind == EDN_STRING
               ? span_make(form->text.at + colon, form->text.len - colon)
               : (struct span){0};
}

bool jepsen_is(const struct edn_form *form, const char *words)
{
    const struct span word = jepsen_word(form);

    /* Most comparisons fail, and the first byte shows that cheaply. */
    return word.len > 0 && strchr(words, word.at[0]) != NULL &&
           nearest_index(words, word) != NEAREST_NONE;
}

struct edn_reader jepsen_open(const struct jepsen_file *file, const struct edn_form *form)
{
    return (struct edn_reader){.rest = form->text, .json = file->format == EDN_FORMAT_JSON};
}

bool jepsen_members(struct jepsen_file *file, const struct edn_form *map, const char *const *names,
                    struct edn_form *const *members)
{
    struct edn_reader in = jepsen_open(file, map);
    struct edn_form name = {0};
    struct edn_form value = {0};

    while (jepsen_next(file, &in, &name)) {
        uint32_t i = 0;

        if (!jepsen_next(file, &in, &value)) {
            return jepsen_fail(file, name.start, "this map has a key without a value");
        }
        while (names[i] != NULL && !jepsen_is(&name, names[i])) {
            i++;
        }
        if (members[i] != NULL && members[i]->kind != EDN_ABSENT) {
            return jepsen_fail(file, name.start, "this key appears twice in the map");
        }
        if (members[i] != NULL) {
            *members[i] = value;
        }
    }
    return file->err == ERR_OK;
}

uint32_t jepsen_items(const struct jepsen_file *file, const struct edn_form *form,
                      struct edn_form items[4])
{
    struct edn_reader in = jepsen_open(file, form);
    uint32_t count = 0;

    while (form->kind == EDN_LIST && count < 4 && edn_next(&in, &items[count])) {
        count++;
    }
    return count;
}

/* ---- operations ---- */

/* Other lines are skipped: a log has many, and an error can span several. */
static bool jepsen_next_line(struct jepsen_file *file, struct jepsen_map *map)
{
    struct span *rest = &file->all.rest;

    while (file->err == ERR_OK && rest->len > 0) {
        const uint8_t *end = memchr(rest->at, '\n', rest->len);
        struct span line = span_make(rest->at, end == NULL ? rest->len : (size_t)(end - rest->at));
        struct edn_reader in = {.rest = edn_find_operation(line)};

        *rest =
            span_make(rest->at + line.len + (end != NULL), rest->len - line.len - (end != NULL));
        if (in.rest.len == 0) {
            in.rest = line;
            if (edn_next(&in, &map->process) && line.at[0] >= '0' && line.at[0] <= '9' &&
                edn_next(&in, &map->type) && *map->type.start == ':') {
                return jepsen_fail(file, map->type.start, JEPSEN_TYPES);
            }
            continue;
        }
        jepsen_locate(file, in.rest.at);
        if (jepsen_next(file, &in, &map->process) && jepsen_next(file, &in, &map->type) &&
            !jepsen_is(&map->process, "nemesis") && jepsen_next(file, &in, &map->f) &&
            jepsen_is(&map->type, "invoke|ok") && !jepsen_next(file, &in, &map->value)) {
            return jepsen_fail(file, NULL, "this line has no value; it may be truncated");
        }
        return file->err == ERR_OK;
    }
    return false;
}

bool jepsen_next_map(struct jepsen_file *file, struct jepsen_map *map)
{
    static const char *const names[] = {"process", "type",   "f",    "key", "value",
                                        "time",    "client", "node", NULL};
    struct edn_form *const members[] = {&map->process, &map->type,  &map->f,
                                        &map->key,     &map->value, &map->time,
                                        &map->client,  &map->node,  NULL};
    struct edn_form form = {0};

    *map = (struct jepsen_map){0};
    if (file->format == EDN_FORMAT_LINES) {
        return jepsen_next_line(file, map);
    }
    while (!jepsen_next(file, &file->list, &form)) {
        if (!jepsen_next(file, &file->all, &form)) {
            return false;
        }
        if (form.kind != EDN_LIST) {
            break;
        }
        file->list = jepsen_open(file, &form);
    }
    jepsen_locate(file, form.start);
    return form.kind == EDN_MAP
               ? jepsen_members(file, &form, names, members)
               : jepsen_fail(file, NULL,
                             "expected a map such as {:process 0, :type :invoke, :f :read}");
}

uint64_t jepsen_time_us(const struct jepsen_map *map)
{
    uint64_t ns;

    return map->time.kind == EDN_ATOM && text_parse_u64(map->time.text, &ns) == ERR_OK ? ns / 1000
                                                                                       : 0;
}

enum history_outcome jepsen_outcome(const struct jepsen_map *map)
{
    return jepsen_is(&map->type, "ok")     ? HISTORY_OK
           : jepsen_is(&map->type, "fail") ? HISTORY_FAILED
                                           : HISTORY_UNKNOWN;
}

enum jepsen_event jepsen_event_of(struct jepsen_file *file, const struct jepsen_map *map, bool open)
{
    if (jepsen_is(&map->type, "invoke")) {
        if (!open) {
            return JEPSEN_INVOKES;
        }
        jepsen_fail(file, NULL, "this process's previous operation has not completed");
    } else if (!jepsen_is(&map->type, "ok|fail|info")) {
        jepsen_fail(file, map->type.start, JEPSEN_TYPES);
    } else if (open) {
        return JEPSEN_COMPLETES;
    } else if (!jepsen_is(&map->type, "info")) { /* an :info on its own is a log message */
        jepsen_fail(file, NULL, "this process has no operation to complete");
    }
    return JEPSEN_NOTHING;
}
