#include "protocol/zab/zab_spill.h"

#include "base/ensure.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "base/text.h"

#define SPILL_SUFFIX     ".tmp"
#define SPILL_NAME_MAX   32u
#define SPILL_NUMBER_MAX (UINT64_C(1) << 62)
#define SPILL_HEAD_BYTES 12u
#define SPILL_RETRY_US   1000000u

/* ---- the files of a server ---- */

static struct span spill_name(uint64_t number, char buffer[SPILL_NAME_MAX])
{
    struct text text;

    text_init(&text, buffer, SPILL_NAME_MAX);
    text_str(&text, ZAB_SPILL_PREFIX);
    text_hex(&text, number);
    text_str(&text, SPILL_SUFFIX);
    return span_make(buffer, text.len);
}

bool zab_spill_parse_name(struct span name, uint64_t *number)
{
    size_t head = strlen(ZAB_SPILL_PREFIX);
    size_t tail = strlen(SPILL_SUFFIX);
    char buffer[SPILL_NAME_MAX];

    return name.len > head + tail &&
           text_parse_hex(span_make(name.at + head, name.len - head - tail), number) == ERR_OK &&
           *number < SPILL_NUMBER_MAX && span_equal(name, spill_name(*number, buffer));
}

static struct zab_spill_file *spill_file_at(struct list *link)
{
    return LIST_ITEM(link, struct zab_spill_file, link);
}

static bool spills_add_file(struct zab_spills *all, struct fx *fx, struct list *list,
                            uint64_t number)
{
    struct zab_spill_file *file = mem_get(all->mem, sizeof(*file));

    if (file == NULL) {
        fx->failed = true;
        return false;
    }
    *file = (struct zab_spill_file){.number = number};
    list_push(list, &file->link);
    all->next_number = number < all->next_number ? all->next_number : number + 1;
    return true;
}

static uint64_t spills_tag(struct zab_spills *all)
{
    all->last_tag += 1;
    ENSURE(all->last_tag - all->tag_base < ZAB_SPILL_TAG_COUNT);
    return all->last_tag;
}

void zab_spills_init(struct zab_spills *all, struct mem *mem, uint64_t tag_base)
{
    *all = (struct zab_spills){.mem = mem, .tag_base = tag_base, .last_tag = tag_base};
    list_init(&all->open);
    list_init(&all->unused);
}

void zab_spills_boot(struct zab_spills *all, struct fx *fx, const struct input *in)
{
    uint64_t number;

    for (uint32_t i = 0; i < in->boot.count; i++) {
        const struct file_view *view = &in->boot.files[i];

        if (view->dir == DIR_DATA && zab_spill_parse_name(view->name, &number)) {
            (void)spills_add_file(all, fx, &all->unused, number);
        }
    }
}

void zab_spills_sweep(struct zab_spills *all, struct fx *fx, uint64_t now_us)
{
    char buffer[SPILL_NAME_MAX];

    if (list_empty(&all->unused) || all->remove_tag != 0) {
        return;
    }
    if (now_us < all->retry_at_us) {
        fx_wake(fx, all->retry_at_us);
        return;
    }
    all->remove_tag = spills_tag(all);
    fx_remove(fx, DIR_DATA, spill_name(spill_file_at(all->unused.next)->number, buffer),
              all->remove_tag);
}

static void spills_on_removed(struct zab_spills *all, const struct input *in)
{
    struct zab_spill_file *file = spill_file_at(all->unused.next);

    ENSURE(!list_empty(&all->unused));
    all->remove_tag = 0;
    list_take(&file->link);
    if (in->done.err == ERR_OK || in->done.err == ERR_MISSING) {
        mem_put(all->mem, file, sizeof(*file));
    } else {
        list_push(&all->unused, &file->link);
        all->retry_at_us = in->mono_us + SPILL_RETRY_US;
    }
}

/* ---- completions ---- */

static void spill_on_written(struct zab_spill *spill, enum err err)
{
    spill->write_tag = 0;
    if (err == ERR_OK) {
        spill_file_at(spill->files.prev)->size += spill->out.len;
    } else {
        spill->err = err;
    }
    bytes_drop(&spill->out);
}

static void spill_on_read(struct zab_spill *spill, struct fx *fx, const struct input *in)
{
    spill->read_tag = 0;
    if (in->data.err != ERR_OK || in->data.span.len != spill->read_bytes) {
        spill->err = in->data.err != ERR_OK ? in->data.err : ERR_SHORT;
        return;
    }
    spill->read_offset += spill->read_bytes;
    bytes_raw(&spill->in, in->data.span.at, in->data.span.len);
    fx->failed = fx->failed || spill->in.failed;
}

bool zab_spills_on_input(struct zab_spills *all, struct fx *fx, const struct input *in)
{
    uint64_t tag = in->kind == IN_DONE ? in->done.tag : in->data.tag;

    if (tag <= all->tag_base || tag - all->tag_base >= ZAB_SPILL_TAG_COUNT) {
        if (in->kind == IN_DONE && in->done.err != ERR_OK) {
            all->remove_tag = 0; /* a barrier that has failed may have discarded the removal */
        }
        return false;
    }
    if (tag == all->remove_tag) {
        spills_on_removed(all, in);
    }
    for (struct list *link = all->open.next; link != &all->open; link = link->next) {
        struct zab_spill *spill = LIST_ITEM(link, struct zab_spill, link);

        if (tag == spill->write_tag) {
            spill_on_written(spill, in->done.err);
        } else if (tag == spill->read_tag) {
            spill_on_read(spill, fx, in);
        }
    }
    return true;
}

/* ---- one spill ---- */

struct zab_spill *zab_spill_open(struct zab_spills *all)
{
    struct zab_spill *spill = mem_get(all->mem, sizeof(*spill));

    if (spill == NULL) {
        return NULL;
    }
    /* Records of different spills get different numbers, and so different checksums. */
    *spill = (struct zab_spill){.all = all, .put = all->next_number << 32};
    spill->taken = spill->put;
    list_init(&spill->files);
    bytes_init(&spill->out, all->mem);
    bytes_init(&spill->in, all->mem);
    list_push(&all->open, &spill->link);
    return spill;
}

void zab_spill_close(struct zab_spill *spill)
{
    if (spill == NULL) {
        return;
    }
    list_move(&spill->all->unused, &spill->files);
    list_take(&spill->link);
    bytes_drop(&spill->out);
    bytes_drop(&spill->in);
    mem_put(spill->all->mem, spill, sizeof(*spill));
}

void zab_spill_put(struct zab_spill *spill, const struct spliced *packets)
{
    size_t len = spliced_len(packets);
    size_t body;
    uint64_t hash;

    ENSURE(spill->write_tag == 0);
    ENSURE(len <= UINT32_MAX);
    bytes_u32(&spill->out, (uint32_t)len);
    bytes_u64(&spill->out, 0); /* the hash needs the packets in one span */
    body = spill->out.len;
    spliced_put(packets, 0, &spill->out);
    hash = hash_bytes(bytes_tail(&spill->out, body), spill->put++);
    bytes_patch_u32(&spill->out, body - 8, (uint32_t)(hash >> 32));
    bytes_patch_u32(&spill->out, body - 4, (uint32_t)hash);
    spill->bytes += len;
}

void zab_spill_write(struct zab_spill *spill, struct fx *fx, uint64_t file_bytes_max,
                     uint64_t keep_free)
{
    struct zab_spills *all = spill->all;
    const struct zab_spill_file *file;
    char buffer[SPILL_NAME_MAX];

    ENSURE(spill->write_tag == 0);
    ENSURE(spill->err == ERR_OK);
    fx->failed = fx->failed || spill->out.failed;
    if ((list_empty(&spill->files) || spill_file_at(spill->files.prev)->size >= file_bytes_max) &&
        !spills_add_file(all, fx, &spill->files, all->next_number)) {
        return;
    }
    file = spill_file_at(spill->files.prev);
    spill->write_tag = spills_tag(all);
    spill->file_bytes += spill->out.len;
    fx_emit(fx, (struct effect){.kind = FX_APPEND,
                                .dir = DIR_DATA,
                                .name = fx_copy(fx, spill_name(file->number, buffer)),
                                .offset = file->size,
                                .tag = spill->write_tag,
                                .keep_free = keep_free,
                                .bytes = bytes_span(&spill->out)});
}

/* The bytes that the next record still needs, as far as its head is known. */
static uint64_t spill_missing(const struct zab_spill *spill)
{
    uint64_t left = spill->in.len - spill->in_taken;
    uint64_t whole = SPILL_HEAD_BYTES;

    if (left >= SPILL_HEAD_BYTES) {
        whole += peek_u32(spill->in.at + spill->in_taken);
    }
    return whole > left ? whole - left : 0;
}

void zab_spill_read(struct zab_spill *spill, struct fx *fx, uint64_t about)
{
    struct zab_spill_file *file;
    char buffer[SPILL_NAME_MAX];
    uint64_t left;

    if (spill->read_tag != 0 || spill->err != ERR_OK || list_empty(&spill->files)) {
        return;
    }
    bytes_consume(&spill->in, spill->in_taken);
    spill->in_taken = 0;
    file = spill_file_at(spill->files.next);
    if (spill->read_offset == file->size && file->link.next != &spill->files) {
        spill->file_bytes -= file->size;
        spill->read_offset = 0;
        list_take(&file->link);
        list_push(&spill->all->unused, &file->link);
        file = spill_file_at(spill->files.next);
    }
    left = file->size - spill->read_offset;
    if (spill->in.len > 0 && spill_missing(spill) > left) {
        spill->err = ERR_CHECKSUM; /* appends are whole records, so the length is corrupt */
    } else if (left > 0) {
        about = MAX(about, spill_missing(spill));
        spill->read_bytes = MIN(about, left);
        spill->read_tag = spills_tag(spill->all);
        fx_read(fx, DIR_DATA, spill_name(file->number, buffer), spill->read_offset,
                spill->read_bytes, spill->read_tag);
    }
}

bool zab_spill_take(struct zab_spill *spill, struct span *packets)
{
    const uint8_t *head;
    struct span record;

    if (spill->err != ERR_OK || spill_missing(spill) > 0) {
        return false;
    }
    head = spill->in.at + spill->in_taken;
    record = span_make(head + SPILL_HEAD_BYTES, peek_u32(head));
    if (hash_bytes(record, spill->taken) != peek_u64(head + sizeof(uint32_t))) {
        spill->err = ERR_CHECKSUM;
        return false;
    }
    ENSURE(record.len <= spill->bytes);
    spill->taken += 1;
    spill->bytes -= record.len;
    spill->in_taken += SPILL_HEAD_BYTES + record.len;
    *packets = record;
    return true;
}
