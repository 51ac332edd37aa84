/* parts.c - see parts.h. The recursion ends at GUEST_PART_DEPTH_MAX. */
#include "sim/support/parts.h"

#include "base/json.h"

#define OUTLINE_MAX 1024u /* a layout may contain itself */

bool parts_are_json(const struct guest *guest)
{
    return guest->byzantine != NULL && guest->byzantine->to_json != NULL;
}

const struct guest_part *parts_layout(const struct guest *guest, const struct guest_record *record)
{
    const struct guest_byzantine *byzantine = guest->byzantine;

    for (uint32_t i = 0; byzantine != NULL && i < byzantine->layout_count; i++) {
        if (byzantine->layouts[i].record != NULL &&
            strcmp(byzantine->layouts[i].record, record->name) == 0) {
            return byzantine->layouts[i].parts;
        }
    }
    return NULL;
}

/* ---- building the table ---- */

/* Returns the index of the new part; SIM_NONE at a limit. */
static uint32_t add(struct parts *parts, struct part part)
{
    uint32_t index = parts_count(parts);

    part.depth = part.parent == SIM_NONE ? 0 : parts_at(parts, part.parent)->depth + 1;
    if (part.depth >= GUEST_PART_DEPTH_MAX || index >= (parts->outline ? OUTLINE_MAX : PARTS_MAX)) {
        return SIM_NONE;
    }
    bytes_raw(&parts->table, &part, sizeof(part));
    return parts->table.failed ? SIM_NONE : index;
}

static struct part member_of(const struct guest_part *declared, uint32_t parent)
{
    return (struct part){
        .name = declared->name, .kind = declared->kind, .declared = declared, .parent = parent};
}

/* The members of a list form a group, unless there is only one, without a name. */
static struct part element_of(const struct guest_part *list, uint32_t parent, uint32_t index)
{
    const struct guest_part *only = list->members;
    bool alone = only != NULL && only->name != NULL && only->name[0] == 0;

    return (struct part){.kind = alone ? only->kind : GUEST_PART_GROUP,
                         .declared = alone ? only : list,
                         .parent = parent,
                         .index = index};
}

static bool is_member(const struct guest_part *member)
{
    return member != NULL && member->name != NULL;
}

static const struct guest_part *find_member(const struct guest_part *members, struct span name)
{
    while (is_member(members) && !span_is(name, members->name)) {
        members++;
    }
    return is_member(members) ? members : NULL;
}

static struct part field_part(const struct guest *guest, const struct guest_field *field)
{
    const char *round = guest->byzantine == NULL ? NULL : guest->byzantine->round;
    bool counts = round != NULL && strcmp(round, field->name) == 0;

    return (struct part){.name = field->name,
                         .kind = field->process ? GUEST_PART_NODE
                                 : counts       ? GUEST_PART_COUNTER
                                                : GUEST_PART_VALUE,
                         .words = field->words,
                         .parent = SIM_NONE,
                         .at = field->at,
                         .len = field->bytes};
}

static void begin(struct parts *parts, bool outline)
{
    bytes_clear(&parts->table);
    parts->outline = outline;
}

/* ---- binary records ---- */

static bool take_bytes(struct parts *parts, struct part part, struct reader *in);

static bool take_elements(struct parts *parts, uint32_t index, struct reader *in)
{
    const struct guest_part *list = parts_at(parts, index)->declared;
    struct span head = reader_raw(in, list->bytes);
    uint64_t count = 0;

    for (size_t i = 0; i < head.len && count <= PARTS_MAX; i++) {
        count = count << 8 | head.at[i];
    }
    if (count > PARTS_MAX) {
        return false;
    }
    parts_at(parts, index)->count = (uint32_t)count;
    for (uint32_t i = 0; i < count; i++) {
        if (!take_bytes(parts, element_of(list, index, i), in)) {
            return false;
        }
    }
    return true;
}

/* If the part is incomplete, it is removed with its children. */
static bool take_bytes(struct parts *parts, struct part part, struct reader *in)
{
    size_t at = in->pos;
    uint32_t index = add(parts, part);
    bool whole = true;

    if (index == SIM_NONE) {
        return false;
    }
    if (part.kind == GUEST_PART_LIST) {
        whole = take_elements(parts, index, in);
    } else if (part.kind == GUEST_PART_GROUP) {
        for (const struct guest_part *m = part.declared->members; whole && is_member(m); m++) {
            whole = take_bytes(parts, member_of(m, index), in);
        }
    } else {
        (void)reader_raw(in, part.declared->bytes);
    }
    if (!whole || in->err != ERR_OK) {
        parts->table.len = index * sizeof(part);
        return false;
    }
    parts_at(parts, index)->at = at;
    parts_at(parts, index)->len = in->pos - at;
    return true;
}

void parts_of_bytes(struct parts *parts, const struct guest *guest,
                    const struct guest_record *record, struct span message)
{
    const struct guest_part *layout = parts_are_json(guest) ? NULL : parts_layout(guest, record);
    const struct guest_part *member = layout;
    struct reader in;

    begin(parts, false);
    reader_init(&in, message, READER_MAX_WHOLE);
    while (is_member(member) && take_bytes(parts, member_of(member, SIM_NONE), &in)) {
        member++;
    }
    for (uint32_t i = 0; i < record->field_count; i++) {
        const struct guest_field *field = &record->fields[i];

        if (field->bytes > 0 && (size_t)field->at + field->bytes <= message.len &&
            find_member(layout, span_text(field->name)) == NULL) {
            (void)add(parts, field_part(guest, field));
        }
    }
}

/* ---- JSON ---- */

static void take_json(struct parts *parts, struct part part, const struct json_value *value,
                      struct span message)
{
    size_t marks = value->kind == JSON_NUMBER || value->kind == JSON_WORD ? 0 : 1;
    struct json_reader in;
    struct json_value inner;
    struct span key;
    uint32_t index;

    part.at = (size_t)(value->text.at - message.at) - marks;
    part.len = value->text.len + 2 * marks;
    index = add(parts, part);
    if (index == SIM_NONE) {
        return;
    }
    json_open(&in, value);
    while (part.kind == GUEST_PART_LIST && value->kind == JSON_LIST &&
           json_next_item(&in, &inner)) {
        uint32_t nth = parts_at(parts, index)->count++;

        take_json(parts, element_of(part.declared, index, nth), &inner, message);
    }
    while (part.kind == GUEST_PART_GROUP && value->kind == JSON_MAP &&
           json_next_member(&in, &key, &inner)) {
        const struct guest_part *member = find_member(part.declared->members, key);

        if (member != NULL) {
            take_json(parts, member_of(member, index), &inner, message);
        }
    }
}

void parts_of_json(struct parts *parts, const struct guest *guest,
                   const struct guest_record *record, struct span message)
{
    const struct guest_part *layout = parts_layout(guest, record);
    struct json_reader in;
    struct json_value value;
    struct span key;

    begin(parts, false);
    if (message.len == 0) {
        return;
    }
    json_open_line(&in, message);
    while (json_next_member(&in, &key, &value)) {
        const struct guest_part *member = find_member(layout, key);

        if (member != NULL) {
            take_json(parts, member_of(member, SIM_NONE), &value, message);
        }
        for (uint32_t i = 0; member == NULL && i < record->field_count; i++) {
            if (span_is(key, record->fields[i].name)) {
                take_json(parts, field_part(guest, &record->fields[i]), &value, message);
                break;
            }
        }
    }
}

/* ---- outlines ---- */

static void take_outline(struct parts *parts, struct part part)
{
    uint32_t index = add(parts, part);

    if (index != SIM_NONE && part.kind == GUEST_PART_LIST) {
        take_outline(parts, element_of(part.declared, index, 0));
    } else if (index != SIM_NONE && part.kind == GUEST_PART_GROUP) {
        for (const struct guest_part *m = part.declared->members; is_member(m); m++) {
            take_outline(parts, member_of(m, index));
        }
    }
}

void parts_outline(struct parts *parts, const struct guest *guest,
                   const struct guest_record *record)
{
    const struct guest_part *layout = parts_layout(guest, record);

    begin(parts, true);
    for (const struct guest_part *member = layout; is_member(member); member++) {
        take_outline(parts, member_of(member, SIM_NONE));
    }
    for (uint32_t i = 0; i < record->field_count; i++) {
        const struct guest_field *field = &record->fields[i];

        if ((field->bytes > 0 || parts_are_json(guest)) &&
            find_member(layout, span_text(field->name)) == NULL) {
            (void)add(parts, field_part(guest, field));
        }
    }
}

/* ---- evidence ---- */

static bool has_signer(const struct guest_part *members, uint32_t depth)
{
    for (const struct guest_part *m = members; is_member(m) && depth < GUEST_PART_DEPTH_MAX; m++) {
        if (m->kind == GUEST_PART_NODE || m->kind == GUEST_PART_SENDER ||
            has_signer(m->members, depth + 1)) {
            return true;
        }
    }
    return false;
}

bool part_is_evidence(const struct part *part)
{
    return part->name != nullptr && !part_is_scalar(part) &&
           has_signer(part->declared->members, part->depth);
}

uint32_t parts_end_of(const struct parts *parts, uint32_t index)
{
    uint32_t end = index == SIM_NONE ? parts_count(parts) : index + 1;

    while (end < parts_count(parts) &&
           parts_at(parts, end)->depth > parts_at(parts, index)->depth) {
        end++;
    }
    return end;
}

/* ---- paths ---- */

/* Remove the last step from the path, with the dot before it. */
static struct span take_step(struct span *path)
{
    size_t from = path->len;
    struct span step;

    while (from > 0 && path->at[from - 1] != '.') {
        from--;
    }
    step = span_make(path->at + from, path->len - from);
    path->len = from > 1 ? from - 1 : from;
    return step;
}

static bool is_element_step(struct span step, uint64_t *number)
{
    return span_is(step, "*") || span_is(step, "last") || text_parse_u64(step, number) == ERR_OK;
}

static bool step_fits(const struct parts *parts, const struct part *part, struct span step)
{
    uint64_t number = 0;

    if (part->name != NULL) {
        return span_is(step, part->name);
    }
    if (!is_element_step(step, &number)) {
        return false;
    }
    number = span_is(step, "last") ? parts_at(parts, part->parent)->count - 1 : number;
    return parts->outline || span_is(step, "*") || part->index == number;
}

bool parts_match(const struct parts *parts, uint32_t index, struct span path)
{
    const struct part *part = parts_at(parts, index);

    if (part->declared == NULL && span_is(path, part->name)) { /* its name may contain a dot */
        return true;
    }
    while (path.len > 0 && step_fits(parts, part, take_step(&path))) {
        if (span_is(path, "**")) {
            return true;
        }
        if (part->parent == SIM_NONE) {
            return path.len == 0;
        }
        part = parts_at(parts, part->parent);
    }
    return false;
}

bool parts_match_name(const struct parts *parts, uint32_t index, struct span path)
{
    const struct part *part = parts_at(parts, index);
    uint64_t number;

    while (part->name == NULL) {
        if (path.len == 0 || !is_element_step(take_step(&path), &number)) {
            return false;
        }
        part = parts_at(parts, part->parent);
    }
    return span_is(path, part->name) || (path.len > 0 && span_is(take_step(&path), part->name));
}

void parts_put_path(const struct parts *parts, uint32_t index, const char *element,
                    struct text *path)
{
    const struct part *part = parts_at(parts, index);

    if (part->parent != SIM_NONE) {
        parts_put_path(parts, part->parent, element, path);
        text_char(path, '.');
    }
    if (part->name != NULL || element != NULL) {
        text_str(path, part->name != NULL ? part->name : element);
    } else {
        text_u64(path, part->index);
    }
}
