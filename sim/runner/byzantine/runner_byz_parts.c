/* runner_byz_parts.c - alters the parts of a record, and has the guest sign the result. */
#include "sim/runner/byzantine/runner_byz_in.h"

#include "base/ensure.h"
#include "sim/runner/runner_match.h"
#include "sim/world/twin.h"

#define EDITED_BYTES_MAX (16u << 20) /* `fill` and `copy` do not grow a record beyond this */

/* ---- drafts ---- */

void run_draft_init(struct run *run, struct run_draft *draft)
{
    bytes_init(&draft->bytes, &run->bump.mem);
    bytes_init(&draft->text, &run->bump.mem);
    bytes_init(&draft->parts.table, &run->bump.mem);
}

void run_draft_begin(struct run *run, struct run_draft *draft, const struct sim_event *event,
                     struct span bytes)
{
    draft->name = event->record->name == NULL ? "?" : event->record->name;
    draft->record = run_find_record(run, draft->name);
    draft->process = event->process;
    draft->peer = event->peer;
    draft->open = false;
    draft->edited = false;
    bytes_clear(&draft->bytes);
    bytes_raw(&draft->bytes, bytes.at, bytes.len);
}

static void find_parts(struct run_draft *draft, const struct guest *guest)
{
    if (draft->record == NULL) {
        bytes_clear(&draft->parts.table);
    } else if (draft->json) {
        parts_of_json(&draft->parts, guest, draft->record, bytes_span(&draft->text));
    } else {
        parts_of_bytes(&draft->parts, guest, draft->record, bytes_span(&draft->text));
    }
}

void run_draft_open(struct run_draft *draft, const struct guest *guest)
{
    if (draft->open) {
        return;
    }
    bytes_clear(&draft->text);
    draft->json =
        parts_are_json(guest) && guest->byzantine->to_json(bytes_span(&draft->bytes), &draft->text);
    if (!draft->json) {
        bytes_raw(&draft->text, draft->bytes.at, draft->bytes.len);
    }
    draft->open = true;
    find_parts(draft, guest);
}

static void exchange(struct bytes *a, struct bytes *b)
{
    struct bytes first = *a;

    *a = *b;
    *b = first;
}

void run_draft_seal(struct run *run, struct run_draft *draft)
{
    const struct guest *guest = run->scenario->guest;

    if (draft->edited && !draft->text.failed) {
        run_add_liar(run, draft->process); /* so that the guest signs for it */
        if (guest->byzantine != NULL && guest->byzantine->resign != NULL &&
            draft->json == parts_are_json(guest)) {
            uint32_t process = sim_original(run->sim, draft->process);
            uint32_t peer = sim_original(run->sim, draft->peer);

            guest->byzantine->resign(run->guest_run,
                                     &(struct guest_altered){.process = process,
                                                             .peer = peer,
                                                             .name = draft->name,
                                                             .original = bytes_span(&draft->bytes),
                                                             .record = &draft->text});
        }
        exchange(&draft->bytes, &draft->text);
    }
    draft->open = false;
    draft->edited = false;
}

void run_draft_touch(struct run *run, struct run_draft *draft)
{
    run_draft_open(draft, run->scenario->guest);
    draft->edited = true;
}

/* ---- replacing parts ---- */

static struct span content_of(const struct run_draft *draft, uint32_t index)
{
    const struct part *part = parts_at(&draft->parts, index);

    return span_make(draft->text.at + part->at, part->len);
}

/* Copy the text from *done up to the part, and then mutation->value in its place. */
static void replace(struct run *run, const struct run_draft *draft, uint32_t index, size_t *done)
{
    struct run_mutation *mutation = run->lies->mutation;
    const struct part *part = parts_at(&draft->parts, index);
    struct run_alteration *note = &mutation->note;
    struct text path;

    bytes_raw(&mutation->spare, draft->text.at + *done, part->at - *done);
    bytes_raw(&mutation->spare, mutation->value.at, mutation->value.len);
    *done = part->at + part->len;
    if (run->guest_run->telling && note->path[0] == 0) {
        text_init(&path, note->path, sizeof(note->path));
        parts_put_path(&draft->parts, index, NULL, &path);
        run_byz_show(draft, part_is_scalar(part), content_of(draft, index), note->original,
                     sizeof(note->original));
        run_byz_show(draft, part_is_scalar(part), bytes_span(&mutation->value), note->altered,
                     sizeof(note->altered));
    }
}

static void finish_edit(struct run *run, struct run_draft *draft, size_t done)
{
    struct bytes *spare = &run->lies->mutation->spare;

    bytes_raw(spare, draft->text.at + done, draft->text.len - done);
    exchange(&draft->text, spare);
    draft->edited = true;
    find_parts(draft, run->scenario->guest);
}

/* ---- copies ---- */

/* A binary part can only be replaced by one with the same layout. */
static struct run_shape shape_of(const struct run_draft *draft, const struct part *part)
{
    if (draft->json) {
        return (struct run_shape){.kind = part_is_scalar(part) ? GUEST_PART_VALUE : part->kind};
    }
    if (part_is_scalar(part)) {
        return (struct run_shape){.kind = GUEST_PART_VALUE, .bytes = part->len};
    }
    return (struct run_shape){.kind = part->kind,
                              .members = part->declared->members,
                              .bytes = part->kind == GUEST_PART_LIST ? part->declared->bytes : 0};
}

static bool is_same_shape(struct run_shape a, struct run_shape b)
{
    return a.kind == b.kind && a.members == b.members && a.bytes == b.bytes;
}

/* lie->kept has distinct contents, the latest first. */
static void keep(struct run_byz *lie, struct run_shape shape, struct span content)
{
    struct run_kept front;
    uint32_t at = 0;

    while (at + 1 < RUN_BYZ_KEPT && !(is_same_shape(lie->kept[at].shape, shape) &&
                                      span_equal(bytes_span(&lie->kept[at].bytes), content))) {
        at++;
    }
    front = lie->kept[at];
    memmove(lie->kept + 1, lie->kept, at * sizeof(front));
    front.shape = shape;
    bytes_clear(&front.bytes);
    bytes_raw(&front.bytes, content.at, content.len);
    lie->kept[0] = front;
}

void run_draft_remember(struct run_draft *draft, const struct guest *guest, struct run_byz *lie)
{
    run_draft_open(draft, guest);
    for (uint32_t i = 0; i < parts_count(&draft->parts); i++) {
        const struct part *part = parts_at(&draft->parts, i);

        if (part->len <= LIE_KEPT_BYTES &&
            parts_match_name(&draft->parts, i, lie->line->lie->path)) {
            keep(lie, shape_of(draft, part), content_of(draft, i));
        }
    }
}

static bool put_copy(const struct run_draft *draft, const struct run_byz *lie, uint32_t index,
                     struct bytes *out)
{
    struct run_shape shape = shape_of(draft, parts_at(&draft->parts, index));
    int64_t left = lie->line->lie->value;

    for (uint32_t i = 0; i < RUN_BYZ_KEPT; i++) {
        struct span content = bytes_span(&lie->kept[i].bytes);

        if (content.len > 0 && is_same_shape(lie->kept[i].shape, shape) &&
            !span_equal(content, content_of(draft, index)) && --left == 0) {
            bytes_raw(out, content.at, content.len);
            return true;
        }
    }
    return false;
}

/* ---- lists ---- */

/* The next element of the list after the part `from`; SIM_NONE at its end. */
static uint32_t next_element(const struct parts *parts, uint32_t list, uint32_t from)
{
    uint32_t depth = parts_at(parts, list)->depth;

    for (uint32_t i = from + 1; i < parts_count(parts) && parts_at(parts, i)->depth > depth; i++) {
        if (parts_at(parts, i)->parent == list) {
            return i;
        }
    }
    return SIM_NONE;
}

/* How often an element appears in the new list. */
static uint32_t times_of(const struct run_draft *draft, const struct scn_byz *how, uint32_t element)
{
    if (how->kind == SCN_BYZ_FILL || !parts_match(&draft->parts, element, how->path)) {
        return 1;
    }
    return how->kind == SCN_BYZ_REPEAT ? 2 : 0;
}

/* Append the list with the elements that the path selects dropped or repeated. */
static bool put_list(const struct run_draft *draft, const struct scn_byz *how, uint32_t list,
                     struct bytes *out)
{
    const struct parts *parts = &draft->parts;
    uint32_t head = parts_at(parts, list)->declared->bytes;
    uint32_t chosen = SIM_NONE;
    uint32_t seen = 0;
    int64_t count = 0;

    for (uint32_t i = next_element(parts, list, list); i != SIM_NONE;
         i = next_element(parts, list, i)) {
        chosen = chosen == SIM_NONE && parts_match(parts, i, how->path) ? i : chosen;
        count += times_of(draft, how, i);
        seen++;
    }
    if (chosen == SIM_NONE || seen != parts_at(parts, list)->count ||
        (!draft->json && head < 4 && count >> 8 * head != 0)) {
        return false;
    }
    if (draft->json) {
        bytes_u8(out, '[');
    } else {
        run_byz_number(NULL, head, count, out);
    }
    for (uint32_t i = next_element(parts, list, list); i != SIM_NONE && out->len < EDITED_BYTES_MAX;
         i = next_element(parts, list, i)) {
        struct span content = content_of(draft, how->kind == SCN_BYZ_FILL ? chosen : i);

        for (uint32_t k = times_of(draft, how, i); k > 0; k--) {
            bytes_raw(out, ",", draft->json && out->len > 1 ? 1 : 0);
            bytes_raw(out, content.at, content.len);
        }
    }
    bytes_raw(out, "]", draft->json ? 1 : 0);
    return !span_equal(bytes_span(out), content_of(draft, list));
}

/* ---- edits ---- */

struct edit {
    struct run *run;
    const struct run_draft *draft;
    const struct scn_byz *how;
    const struct run_byz *lie; /* only `copy` needs it */
};

static bool put_content(void *context, uint32_t index, struct bytes *out)
{
    const struct edit *edit = context;
    const struct run_draft *draft = edit->draft;
    const struct scn_byz *how = edit->how;
    const struct part *part = parts_at(&draft->parts, index);

    if (how->kind != SCN_BYZ_SET && how->kind != SCN_BYZ_COPY) {
        return part->kind == GUEST_PART_LIST && put_list(draft, how, index, out);
    }
    if (!parts_match(&draft->parts, index, how->path)) {
        return false;
    }
    if (how->kind == SCN_BYZ_COPY) {
        ENSURE(edit->lie != nullptr);
        return put_copy(draft, edit->lie, index, out);
    }
    return (part_is_scalar(part) || how->json.len > 0) &&
           run_byz_value(edit->run, draft, how, content_of(draft, index), out);
}

bool run_draft_rewrite(struct run *run, struct run_draft *draft, run_part_writer *writer,
                       void *context)
{
    struct run_mutation *mutation = run->lies->mutation;
    size_t done = 0;
    bool any = false;

    run_draft_open(draft, run->scenario->guest);
    bytes_clear(&mutation->spare);
    for (uint32_t i = 0; i < parts_count(&draft->parts); i++) {
        bytes_clear(&mutation->value);
        if (parts_at(&draft->parts, i)->at >= done && /* not inside a part that was replaced */
            writer(context, i, &mutation->value) &&
            mutation->spare.len + mutation->value.len < EDITED_BYTES_MAX) {
            replace(run, draft, i, &done);
            any = true;
        }
    }
    if (any) {
        finish_edit(run, draft, done);
    }
    return any;
}

bool run_draft_edit(struct run *run, struct run_draft *draft, const struct run_byz *lie)
{
    return run_draft_rewrite(run, draft, put_content,
                             &(struct edit){run, draft, lie->line->lie, lie});
}

bool run_draft_set(struct run *run, struct run_draft *draft, const struct scn_byz *how)
{
    ENSURE(how->kind == SCN_BYZ_SET);
    return run_draft_rewrite(run, draft, put_content, &(struct edit){run, draft, how, nullptr});
}

void run_draft_replace(struct run *run, struct run_draft *draft)
{
    ENSURE(draft->open);
    finish_edit(run, draft, draft->text.len);
}

/* The outermost sender that is not in a list; SIM_NONE if there is none. */
static uint32_t find_author(const struct parts *parts)
{
    uint32_t author = SIM_NONE;

    for (uint32_t i = 0; i < parts_count(parts); i++) {
        const struct part *part = parts_at(parts, i);
        const struct part *outer = part;

        while (outer->name != NULL && outer->parent != SIM_NONE) {
            outer = parts_at(parts, outer->parent);
        }
        if (part->kind == GUEST_PART_SENDER && outer->name != NULL &&
            (author == SIM_NONE || part->depth < parts_at(parts, author)->depth)) {
            author = i;
        }
    }
    return author;
}

void run_draft_adopt(struct run *run, struct run_draft *draft)
{
    struct run_mutation *mutation = run->lies->mutation;
    uint32_t author;
    size_t done = 0;

    run_draft_touch(run, draft); /* the signature may be all that names the author */
    author = find_author(&draft->parts);
    if (author != SIM_NONE) {
        bytes_clear(&mutation->spare);
        bytes_clear(&mutation->value);
        run_byz_name(run, draft, draft->process, content_of(draft, author), &mutation->value);
        replace(run, draft, author, &done);
        finish_edit(run, draft, done);
    }
}
