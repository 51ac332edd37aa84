#include "protocol/store/store_log.h"

#include "base/codec/sums.h"
#include "base/ensure.h"
#include "base/minmax.h"
#include "base/prefetch.h"
#include "protocol/request/request.h"
#include "tree/txn.h"

/* Limits on the search for a valid record after corruption. Bytes that only look like a record are
 * rare, so a file with many of them is refused instead of being searched for hours. */
#define LOG_HUNTS_MAX 64u
#define LOG_BLANK_MIN 5u /* more zeros than a record can begin with */

void log_put_header(struct bytes *out)
{
    bytes_i32(out, LOG_MAGIC);
    bytes_i32(out, LOG_VERSION);
    bytes_i64(out, 0);
}

static inline void log_put_head(struct bytes *out, struct span txn)
{
    ENSURE(txn.len >= TXN_HEADER_BYTES && txn.len <= TXN_BYTES_MAX);
    bytes_u64(out, sums_adler32(1, txn));
    bytes_u32(out, (uint32_t)txn.len);
}

void log_put_record(struct bytes *out, struct span txn)
{
    if (!bytes_reserve(out, txn.len + LOG_RECORD_BYTES)) {
        return;
    }
    prefetch_bytes(out->at + out->len, txn.len);
    log_put_head(out, txn);
    bytes_raw(out, txn.at, txn.len);
    bytes_u8(out, LOG_RECORD_END);
}

size_t log_put_record_around(struct bytes *out, struct span txn)
{
    size_t at = out->len + LOG_HEAD_BYTES;

    log_put_head(out, txn);
    bytes_u8(out, LOG_RECORD_END);
    return at;
}

void log_reader_init(struct log_reader *reader, struct mem *mem, uint32_t txn_max)
{
    *reader = (struct log_reader){.txn_max = txn_max, .batch_max = LOG_BATCH_BYTES_UNMARKED};
    bytes_init(&reader->rest, mem);
}

void log_reader_drop(struct log_reader *reader)
{
    bytes_drop(&reader->rest);
}

void log_reader_restart(struct log_reader *reader)
{
    struct bytes rest = reader->rest;

    bytes_clear(&rest);
    *reader = (struct log_reader){
        .txn_max = reader->txn_max, .batch_max = reader->batch_max, .rest = rest};
}

void log_reader_salvage(struct log_reader *reader)
{
    log_reader_restart(reader);
    reader->salvage = true;
    reader->opened = true;
    reader->hunting = true;
}

uint64_t log_reader_offset(const struct log_reader *reader)
{
    return reader->rest_offset + reader->rest.len;
}

enum err log_reader_feed(struct log_reader *reader, struct span piece, bool eof)
{
    ENSURE(!reader->eof);
    ENSURE(reader->pos <= reader->rest.len);
    reader->rest_offset += reader->pos;
    bytes_consume(&reader->rest, reader->pos);
    reader->pos = 0;
    reader->eof = eof;
    if (piece.len > 0) {
        bytes_raw(&reader->rest, piece.at, piece.len);
    }
    return reader->rest.failed ? ERR_MEMORY : ERR_OK;
}

static size_t log_left(const struct log_reader *reader)
{
    return reader->rest.len - reader->pos;
}

static uint64_t log_here(const struct log_reader *reader)
{
    return reader->rest_offset + reader->pos;
}

/* There is no good record at `pos`: look for one after it. */
static void log_suspect_damage(struct log_reader *reader, const char *what)
{
    reader->hunting = true;
    reader->damage = log_here(reader);
    reader->what = what;
}

static enum log_next log_finish(struct log_reader *reader, enum log_tail tail)
{
    ENSURE(reader->tail == LOG_TAIL_OPEN);
    reader->tail = tail;
    reader->pos = reader->rest.len;
    return LOG_NEXT_END;
}

/* -- after corruption -- */

enum log_guess {
    LOG_GUESS_NO,
    LOG_GUESS_YES,
    LOG_GUESS_MORE
};

/* Can these be the first bytes of a transaction? If not, do not wait for the rest of a possibly
 * very long record. A transaction older than the records before the corruption counts too: it shows
 * a misdirected write. */
static bool log_may_begin(const uint8_t *at)
{
    struct txn_header header;

    return txn_decode_header(span_make(at, TXN_HEADER_BYTES), &header) == ERR_OK &&
           header.zxid > 0 && (request_is_write(header.type) || header.type == OP_ERROR);
}

/* Is there a complete, valid record at `pos`? */
static enum log_guess log_guess_record(struct log_reader *reader, size_t pos)
{
    const uint8_t *at = reader->rest.at + pos;
    size_t left = reader->rest.len - pos;
    struct reader head;

    if (left < LOG_HEAD_BYTES) {
        return reader->eof ? LOG_GUESS_NO : LOG_GUESS_MORE;
    }
    if (at[0] != 0 || at[1] != 0 || at[2] != 0 || at[3] != 0) {
        return LOG_GUESS_NO; /* an Adler-32 has 32 bits */
    }
    reader_init(&head, span_make(at, LOG_HEAD_BYTES), READER_MAX_DEFAULT);
    uint64_t sum = reader_u64(&head);
    uint32_t length = reader_u32(&head);

    if (length < TXN_HEADER_BYTES || length > reader->txn_max || sum == 0) {
        return LOG_GUESS_NO;
    }
    if (left >= LOG_HEAD_BYTES + TXN_HEADER_BYTES && !log_may_begin(at + LOG_HEAD_BYTES)) {
        return LOG_GUESS_NO;
    }
    if (left < length + LOG_RECORD_BYTES) {
        return reader->eof ? LOG_GUESS_NO : LOG_GUESS_MORE;
    }
    if (at[LOG_HEAD_BYTES + length] != LOG_RECORD_END) {
        return LOG_GUESS_NO;
    }
    struct span txn = span_make(at + LOG_HEAD_BYTES, length);

    reader->hunts++;
    return sums_adler32(1, txn) == sum ? LOG_GUESS_YES : LOG_GUESS_NO;
}

/* The number of zero bytes at `pos`. */
static size_t log_zeros(const struct log_reader *reader)
{
    size_t left = log_left(reader);
    size_t run = 0;

    if (left == 0) {
        return 0;
    }
    const uint8_t *at = reader->rest.at + reader->pos;

    while (run + 8 <= left) {
        uint64_t word;

        memcpy(&word, at + run, sizeof(word));
        if (word != 0) {
            break;
        }
        run += 8;
    }
    while (run < left && at[run] == 0) {
        run++;
    }
    return run;
}

/* The bytes are zero up to the sector boundary `border`. Check whether that sector was never
 * written. */
static void log_see_border(struct log_reader *reader, uint64_t border)
{
    bool any = reader->last_byte > reader->damage;
    uint64_t zeros = border - (any ? reader->last_byte : reader->damage);

    if (border >= reader->damage + LOG_SECTOR_BYTES) {
        reader->blank = reader->blank || zeros >= LOG_SECTOR_BYTES;
    } else {
        /* The write may have begun in this sector, where the corruption starts. */
        reader->blank = reader->blank || (zeros >= LOG_BLANK_MIN && !any);
    }
}

/* Skip `count` bytes: all zeros, or one that is not. */
static void log_step(struct log_reader *reader, size_t count, bool zero)
{
    uint64_t from = log_here(reader);
    uint64_t border = (from + count) / LOG_SECTOR_BYTES * LOG_SECTOR_BYTES;

    ENSURE(count <= log_left(reader));
    reader->pos += count;
    if (!zero) {
        reader->last_byte = from + count;
    } else if (!reader->found && border > from) {
        log_see_border(reader, border);
    }
}

/* A valid record begins here. Its first zeros may belong to a sector that was never written. */
static void log_see_record(struct log_reader *reader)
{
    uint64_t border = (log_here(reader) + LOG_BLANK_MIN - 1) / LOG_SECTOR_BYTES * LOG_SECTOR_BYTES;

    if (border > log_here(reader)) {
        log_see_border(reader, border);
    }
    reader->found = true;
}

static enum log_next log_hunted(struct log_reader *reader)
{
    uint64_t damage = reader->damage;
    enum log_tail tail = LOG_TAIL_TORN;

    if (reader->last_byte == 0) {
        tail = reader->opened ? LOG_TAIL_NONE : LOG_TAIL_EMPTY;
    } else if (reader->hunts > LOG_HUNTS_MAX ||
               (reader->found &&
                (!reader->blank || reader->last_byte - damage > reader->batch_max))) {
        tail = LOG_TAIL_HOLE;
    }
    return log_finish(reader, tail);
}

static enum log_next log_find_record(struct log_reader *reader)
{
    while (reader->pos < reader->rest.len && reader->hunts <= LOG_HUNTS_MAX) {
        size_t zeros = log_zeros(reader);
        bool all = reader->found || zeros == log_left(reader);

        /* A record cannot start at a position where the zeros would make its length 0. */
        if (zeros > 0 && all && (reader->found || reader->eof)) {
            log_step(reader, zeros, true);
            continue;
        }
        if (zeros >= LOG_HEAD_BYTES) {
            log_step(reader, zeros - LOG_HEAD_BYTES + 1, true);
        }
        switch (reader->found ? LOG_GUESS_NO : log_guess_record(reader, reader->pos)) {
        case LOG_GUESS_YES:
            if (reader->salvage) {
                reader->hunting = false;
                reader->hunts = 0;
                return LOG_NEXT_RECORD;
            }
            log_see_record(reader);
            break;
        case LOG_GUESS_MORE:
            return LOG_NEXT_MORE;
        case LOG_GUESS_NO:
            break;
        }
        log_step(reader, 1, reader->rest.at[reader->pos] == 0);
    }
    if (!reader->eof && reader->hunts <= LOG_HUNTS_MAX) {
        return LOG_NEXT_MORE;
    }
    return log_hunted(reader);
}

/* -- the good part -- */

/* Is this a header that was only partly written: a part of the magic number, then zeros or the end
 * of the file? */
static bool log_is_torn_header(struct span head)
{
    static const uint8_t magic[4] = {LOG_MAGIC >> 24, LOG_MAGIC >> 16 & 0xff, LOG_MAGIC >> 8 & 0xff,
                                     LOG_MAGIC & 0xff};
    size_t same = 0;

    while (same < head.len && same < sizeof(magic) && head.at[same] == magic[same]) {
        same++;
    }
    for (size_t i = same; i < head.len && same < sizeof(magic); i++) {
        if (head.at[i] != 0) {
            return false;
        }
    }
    return true;
}

/* Returns false if more bytes are needed, or if the reader is finished or hunting. */
static bool log_open(struct log_reader *reader)
{
    size_t left = log_left(reader);
    struct reader head;

    if (left < LOG_HEADER_BYTES && !reader->eof) {
        return false;
    }
    struct span bytes = span_make(reader->rest.at, MIN(left, LOG_HEADER_BYTES));

    reader_init(&head, bytes, READER_MAX_DEFAULT);
    if (left >= LOG_HEADER_BYTES && reader_i32(&head) == LOG_MAGIC) {
        reader->pos = LOG_HEADER_BYTES;
        reader->end = LOG_HEADER_BYTES;
        reader->opened = true;
        return true;
    }
    log_suspect_damage(reader, "the file header is incomplete");
    if (!log_is_torn_header(bytes)) {
        reader->what = "not a transaction log: wrong magic number";
        reader->hunting = false;
        log_finish(reader, LOG_TAIL_WRONG);
    }
    return false;
}

static enum log_next log_wrong(struct log_reader *reader, const char *what)
{
    reader->damage = log_here(reader);
    reader->what = what;
    return log_finish(reader, LOG_TAIL_WRONG);
}

/* The record at `pos`; LOG_NEXT_END with `hunting` set when there is no good one. */
static enum log_next log_take(struct log_reader *reader, struct log_record *record)
{
    size_t left = log_left(reader);
    struct reader head;
    struct txn_header header;

    if (left < LOG_HEAD_BYTES) {
        if (!reader->eof) {
            return LOG_NEXT_MORE;
        }
        log_suspect_damage(reader, "a record is truncated");
        return LOG_NEXT_END;
    }
    const uint8_t *at = reader->rest.at + reader->pos;

    reader_init(&head, span_make(at, LOG_HEAD_BYTES), READER_MAX_DEFAULT);
    uint64_t sum = reader_u64(&head);
    uint32_t length = reader_u32(&head);

    if (length < TXN_HEADER_BYTES || length > reader->txn_max) {
        log_suspect_damage(reader, length == 0 ? "the log has a hole (a record length of 0)"
                                               : "a record has an invalid length");
        return LOG_NEXT_END;
    }
    if (left < length + LOG_RECORD_BYTES) {
        if (!reader->eof) {
            return LOG_NEXT_MORE;
        }
        log_suspect_damage(reader, "a record is truncated");
        return LOG_NEXT_END;
    }
    struct span txn = span_make(at + LOG_HEAD_BYTES, length);

    if (at[LOG_HEAD_BYTES + length] != LOG_RECORD_END) {
        log_suspect_damage(reader, "a record has no end marker");
        return LOG_NEXT_END;
    }
    if (sums_adler32(1, txn) != sum) {
        log_suspect_damage(reader, "a record's checksum does not match");
        return LOG_NEXT_END;
    }
    if (txn_decode_header(txn, &header) != ERR_OK || header.zxid <= 0) {
        return log_wrong(reader, "a record has an invalid zxid");
    }
    *record = (struct log_record){.zxid = header.zxid, .txn = txn, .offset = log_here(reader)};
    reader->pos += length + LOG_RECORD_BYTES;
    reader->end = log_here(reader);
    return LOG_NEXT_RECORD;
}

enum log_next log_reader_next(struct log_reader *reader, struct log_record *record)
{
    if (reader->tail != LOG_TAIL_OPEN) {
        return LOG_NEXT_END;
    }
    if (!reader->hunting && !reader->opened && !log_open(reader)) {
        if (reader->tail != LOG_TAIL_OPEN) {
            return LOG_NEXT_END;
        }
        if (!reader->hunting) {
            return LOG_NEXT_MORE;
        }
    }
    for (;;) {
        enum log_next next;

        if (!reader->hunting) {
            if (log_left(reader) == 0 && reader->eof) {
                return log_finish(reader, LOG_TAIL_NONE);
            }
            next = log_take(reader, record);
            if (!reader->hunting) {
                return next;
            }
        }
        next = log_find_record(reader);
        if (next != LOG_NEXT_RECORD) {
            return next;
        }
    }
}
