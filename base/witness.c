#include "base/witness.h"

#include "base/ensure.h"
#include "base/hash.h"

#define WITNESS_FILE_BYTES 34u /* size of a file entry, excluding name and content */

uint64_t witness_sum(const struct fx *fx)
{
    uint64_t sum = hash_u64(fx->wake_us, fx->taken);

    for (uint32_t i = 0; i < fx->count; i++) {
        const struct effect *effect = &fx->list[i];

        sum = hash_u64(sum, ((uint64_t)effect->kind << 32) + effect->id);
        sum = hash_u64(sum, effect->a);
        sum = hash_u64(sum, effect->b);
        sum = hash_u64(sum, effect->c);
        sum = hash_bytes(effect->name, sum);
        sum = hash_bytes(effect->bytes, sum);
    }
    return sum;
}

/* ---- writing ---- */

static size_t begin(struct bytes *out, enum witness_word word)
{
    size_t start = out->len;

    bytes_u32(out, 0);
    bytes_u8(out, (uint8_t)word);
    return start;
}

static void end(struct bytes *out, size_t start)
{
    if (!out->failed) {
        bytes_patch_u32(out, start, (uint32_t)(out->len - start - WITNESS_LENGTH_BYTES));
    }
}

static void write_files(struct bytes *out, const struct input *in)
{
    bytes_u64(out, in->boot.seed);
    bytes_u32(out, in->boot.count);
    for (uint32_t i = 0; i < in->boot.count; i++) {
        const struct file_view *file = &in->boot.files[i];

        bytes_u8(out, (uint8_t)file->dir);
        bytes_bool(out, file->whole);
        bytes_u64(out, file->size);
        bytes_i64(out, file->wall_ms);
        bytes_u64(out, file->name.len);
        bytes_u64(out, file->bytes.len);
        bytes_raw(out, file->name.at, file->name.len);
        bytes_raw(out, file->bytes.at, file->bytes.len);
    }
}

static void write_span(struct bytes *out, struct span span)
{
    bytes_u64(out, span.len);
    bytes_raw(out, span.at, span.len);
}

static void write_input(struct bytes *out, const struct input *in)
{
    bytes_u8(out, (uint8_t)in->kind);
    bytes_u64(out, in->mono_us);
    bytes_i64(out, in->wall_ms);
    switch (in->kind) {
    case IN_BOOT:
        write_files(out, in);
        return;
    case IN_WAKE:
        return;
    case IN_LISTENING:
        bytes_u32(out, in->listening.listener);
        bytes_u8(out, (uint8_t)in->listening.err);
        return;
    case IN_OPENED:
        bytes_u32(out, in->opened.conn);
        bytes_u32(out, in->opened.listener);
        write_span(out, in->opened.peer);
        write_span(out, in->opened.local);
        write_span(out, in->opened.subject);
        return;
    case IN_DRAINED:
        bytes_u32(out, in->drained.conn);
        bytes_u64(out, in->drained.queued);
        bytes_u64(out, in->drained.received);
        bytes_bool(out, in->drained.blocked);
        bytes_bool(out, in->drained.progressed);
        bytes_bool(out, in->drained.ended);
        return;
    case IN_BYTES:
        bytes_u32(out, in->bytes.conn);
        write_span(out, in->bytes.span);
        return;
    case IN_CLOSED:
        bytes_u32(out, in->closed.conn);
        bytes_u8(out, (uint8_t)in->closed.err);
        return;
    case IN_POST:
        bytes_u32(out, in->post.from);
        write_span(out, in->post.span);
        return;
    case IN_DONE:
        bytes_u64(out, in->done.tag);
        bytes_u8(out, (uint8_t)in->done.err);
        bytes_u64(out, in->done.took_us);
        return;
    case IN_DATA:
        bytes_u64(out, in->data.tag);
        bytes_u8(out, (uint8_t)in->data.err);
        write_span(out, in->data.span);
        return;
    case IN_ASK:
        bytes_u64(out, in->ask.tag);
        write_span(out, in->ask.span);
        return;
    }
    UNREACHABLE();
}

void witness_write_made(struct bytes *out, struct span config)
{
    size_t start = begin(out, WITNESS_MADE);

    bytes_raw(out, config.at, config.len);
    end(out, start);
}

void witness_write_step(struct bytes *out, const struct input *in)
{
    size_t start = begin(out, WITNESS_STEP);

    write_input(out, in);
    end(out, start);
}

void witness_write_done(struct bytes *out)
{
    end(out, begin(out, WITNESS_DONE));
}

void witness_write_verdict(struct bytes *out, const struct witness_verdict *verdict)
{
    bytes_u32(out, verdict->given);
    bytes_u32(out, verdict->effects);
    bytes_u32(out, verdict->part);
    bytes_bool(out, verdict->last);
    bytes_u64(out, verdict->sum);
}

/* ---- reading ---- */

static struct span read_span(struct reader *reader)
{
    uint64_t len = reader_u64(reader);

    return reader_raw(reader, len);
}

static enum err read_err(struct reader *reader)
{
    uint8_t err = reader_u8(reader);

    if (err >= ERR_COUNT) {
        reader_fail(reader, ERR_FORMAT);
        return ERR_OK;
    }
    return (enum err)err;
}

static void read_file(struct reader *reader, struct file_view *file)
{
    uint8_t dir = reader_u8(reader);
    uint64_t name_len;
    uint64_t len;

    if (dir > DIR_CONF) {
        reader_fail(reader, ERR_FORMAT);
        return;
    }
    file->dir = (enum file_dir)dir;
    file->whole = reader_bool(reader);
    file->size = reader_u64(reader);
    file->wall_ms = (int64_t)reader_u64(reader);
    name_len = reader_u64(reader);
    len = reader_u64(reader);
    file->name = reader_raw(reader, name_len);
    file->bytes = reader_raw(reader, len);
}

static void read_files(struct reader *reader, struct mem *mem, struct witness_message *message)
{
    struct input *in = &message->in;
    uint32_t count;

    in->boot.seed = reader_u64(reader);
    count = reader_u32(reader);
    if (count > reader_left(reader) / WITNESS_FILE_BYTES) {
        reader_fail(reader, ERR_FORMAT);
        return;
    }
    if (count > 0) {
        message->files = mem_get_zero(mem, count * sizeof(*message->files));
        if (message->files == NULL) {
            reader_fail(reader, ERR_MEMORY);
            return;
        }
    }
    message->file_count = count;
    for (uint32_t i = 0; i < count; i++) {
        read_file(reader, &message->files[i]);
    }
    in->boot.files = message->files;
    in->boot.count = count;
}

/* Read the fields that are specific to the kind of input. */
static void read_rest(struct reader *reader, struct input *in)
{
    switch (in->kind) {
    case IN_BOOT:
    case IN_WAKE:
        return;
    case IN_LISTENING:
        in->listening.listener = reader_u32(reader);
        in->listening.err = read_err(reader);
        in->listening.handshake = false; /* a witnessed server is not told of any */
        return;
    case IN_OPENED:
        in->opened.conn = reader_u32(reader);
        in->opened.listener = reader_u32(reader);
        in->opened.peer = read_span(reader);
        in->opened.local = read_span(reader);
        in->opened.subject = read_span(reader);
        return;
    case IN_DRAINED:
        in->drained.conn = reader_u32(reader);
        in->drained.queued = reader_u64(reader);
        in->drained.received = reader_u64(reader);
        in->drained.blocked = reader_u8(reader) != 0;
        in->drained.progressed = reader_u8(reader) != 0;
        in->drained.ended = reader_u8(reader) != 0;
        return;
    case IN_BYTES:
        in->bytes.conn = reader_u32(reader);
        in->bytes.span = read_span(reader);
        return;
    case IN_CLOSED:
        in->closed.conn = reader_u32(reader);
        in->closed.err = read_err(reader);
        return;
    case IN_POST:
        in->post.from = reader_u32(reader);
        in->post.span = read_span(reader);
        return;
    case IN_DONE:
        in->done.tag = reader_u64(reader);
        in->done.err = read_err(reader);
        in->done.took_us = reader_u64(reader);
        return;
    case IN_DATA:
        in->data.tag = reader_u64(reader);
        in->data.err = read_err(reader);
        in->data.span = read_span(reader);
        return;
    case IN_ASK:
        in->ask.tag = reader_u64(reader);
        in->ask.span = read_span(reader);
        return;
    }
    UNREACHABLE();
}

static void read_input(struct reader *reader, struct mem *mem, struct witness_message *message)
{
    uint8_t kind = reader_u8(reader);

    if (kind < IN_BOOT || kind > IN_ASK) {
        reader_fail(reader, ERR_FORMAT);
        return;
    }
    message->in.kind = (enum in_kind)kind;
    message->in.mono_us = reader_u64(reader);
    message->in.wall_ms = (int64_t)reader_u64(reader);
    if (message->in.kind == IN_BOOT) {
        read_files(reader, mem, message);
    } else {
        read_rest(reader, &message->in);
    }
}

enum err witness_read(struct span bytes, struct mem *mem, struct witness_message *message)
{
    struct reader reader;
    uint8_t word;
    enum err err;

    *message = (struct witness_message){.files = NULL};
    reader_init(&reader, bytes, UINT32_MAX);
    word = reader_u8(&reader);
    if (word < WITNESS_MADE || word > WITNESS_DONE) {
        return ERR_FORMAT;
    }
    message->word = (enum witness_word)word;
    if (message->word == WITNESS_MADE) {
        message->config = reader_raw(&reader, reader_left(&reader));
    } else if (message->word == WITNESS_STEP) {
        read_input(&reader, mem, message);
    }
    err = reader_finish(&reader);
    if (err != ERR_OK) {
        witness_drop(message, mem);
    }
    return err;
}

void witness_drop(struct witness_message *message, struct mem *mem)
{
    mem_put(mem, message->files, message->file_count * sizeof(*message->files));
    message->files = NULL;
    message->file_count = 0;
}

enum err witness_read_verdict(struct span bytes, struct witness_verdict *verdict)
{
    struct reader reader;

    reader_init(&reader, bytes, UINT32_MAX);
    verdict->given = reader_u32(&reader);
    verdict->effects = reader_u32(&reader);
    verdict->part = reader_u32(&reader);
    verdict->last = reader_bool(&reader);
    verdict->sum = reader_u64(&reader);
    return reader_finish(&reader);
}
