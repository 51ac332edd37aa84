/* store_log.h - the bytes of a transaction log file, written and read; no files, no effects.
 *
 *      16 bytes header | record, record, ...      | nothing, or zero bytes (padding)
 *      record: long Adler-32 of the txn, int length, txn, 'B'
 *
 * The reader takes a file in pieces of any size, and returns one txn after the other, with every
 * check that a single file allows. It classifies what comes after the last good record (enum
 * log_tail); the caller decides whether that is allowed, since it depends on the other files.
 * Source: Apache FileTxnLog; protocol/store/files.md. */
#ifndef PROTOCOL_STORE_STORE_LOG_H
#define PROTOCOL_STORE_STORE_LOG_H

#include "base/bytes.h"

#define LOG_MAGIC        0x5a4b4c47 /* "ZKLG" */
#define LOG_VERSION      2
#define LOG_HEADER_BYTES 16u
#define LOG_RECORD_BYTES 13u /* framing overhead per txn */
#define LOG_HEAD_BYTES   12u /* checksum and length; that many zeros end a log */
#define LOG_RECORD_END   0x42

void log_put_header(struct bytes *out);
void log_put_record(struct bytes *out, struct span txn);
/* The same without the txn itself. Returns the offset at which it belongs. */
size_t log_put_record_around(struct bytes *out, struct span txn);

struct log_record {
    int64_t zxid;
    struct span txn; /* valid until the next feed */
    uint64_t offset; /* of the record in the file */
};

/* The state of a file after its last good record, which ends at X.
 *
 * A power loss may lose any sectors of the one write that was in flight (store.h, "Group commit"),
 * so valid records can follow missing ones. Two signs distinguish such a torn write from lost data:
 * the span from X to the last non-zero byte is at most `batch_max` long, and its missing parts read
 * as zeros up to the end of a sector, which other corruption rarely causes. This applies only after
 * the mark of the last sync (store_mark.h); nothing before the mark can be a torn write. */
enum log_tail {
    LOG_TAIL_OPEN,  /* not known yet */
    LOG_TAIL_NONE,  /* nothing after X, or only zeros */
    LOG_TAIL_EMPTY, /* no header: zero bytes long, or all zeros */
    LOG_TAIL_TORN,  /* a torn write: no valid record after X, or both signs above */
    LOG_TAIL_HOLE,  /* a valid record after corruption: synced data was lost */
    LOG_TAIL_WRONG, /* not a log, or a record with a good checksum but invalid content */
};
#define LOG_BATCH_BYTES          1048576u
#define LOG_BATCH_BYTES_UNMARKED 65536u /* when there is no mark */
#define LOG_SECTOR_BYTES         512u

enum log_next {
    LOG_NEXT_RECORD,
    LOG_NEXT_MORE, /* feed another piece */
    LOG_NEXT_END,  /* see tail */
};

struct log_reader {
    struct bytes rest;    /* fed and not yet dropped */
    size_t pos;           /* into rest: next byte to look at */
    uint64_t rest_offset; /* of rest.at[0] in the file */
    uint64_t end; /* in the file: after the last good record, or the header; 0 without one */
    uint32_t txn_max;
    uint32_t batch_max; /* the longest write of several records */
    uint32_t hunts;     /* candidate records checksummed while hunting */
    uint64_t last_byte; /* hunting: after the last byte that is not zero; 0 none */
    bool eof;           /* the last piece was fed */
    bool found;         /* hunting: there was a valid record */
    bool blank;         /* hunting: a zeroed sector, or sector tail, precedes that record */
    bool hunting;       /* searching for a valid record after corruption */
    bool opened;        /* the header was read */
    bool salvage;       /* corrupt parts are skipped */
    enum log_tail tail;
    uint64_t damage;  /* offset of the first corrupt byte */
    const char *what; /* a description of the corruption, or NULL */
};

void log_reader_init(struct log_reader *reader, struct mem *mem, uint32_t txn_max);
void log_reader_drop(struct log_reader *reader);
/* Start reading the next file. */
void log_reader_restart(struct log_reader *reader);
/* Start the next file in salvage mode: return every readable record and skip corrupt parts. */
void log_reader_salvage(struct log_reader *reader);
/* Where the next piece has to start. */
uint64_t log_reader_offset(const struct log_reader *reader);
/* Give it the next piece; `eof`: the file ends with it. ERR_MEMORY. */
enum err log_reader_feed(struct log_reader *reader, struct span piece, bool eof);
enum log_next log_reader_next(struct log_reader *reader, struct log_record *record);

#endif
