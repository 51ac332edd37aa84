#include "cli/store/recover.h"

#include "base/codec/sums.h"
#include "base/minmax.h"
#include "protocol/store/history.h"
#include "protocol/store/store_log.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* recover_lost.c - lists the transactions that recovery would discard. Records are recognised by
 * their checksums at any offset, even after a corrupt region. */

struct lost_search {
    void (*show)(void *context, const struct txn *txn);
    void *context;
    int64_t last_zxid;
    struct recover_lost *lost;
};

/* The length of the record at `at`; 0: there is no valid one. */
static uint64_t lost_record(struct span file, uint64_t at, struct txn *txn)
{
    struct reader reader;
    struct span span;
    uint64_t sum;
    int32_t len;

    if (file.len - at < LOG_RECORD_BYTES || memcmp(file.at + at, "\0\0\0\0", 4) != 0) {
        return 0;
    }
    reader_init(&reader, span_make(file.at + at, LOG_RECORD_BYTES), 16);
    sum = (uint64_t)reader_i64(&reader);
    len = reader_i32(&reader);
    if (len <= 0 || (uint64_t)len > file.len - at - LOG_RECORD_BYTES ||
        file.at[at + LOG_RECORD_BYTES - 1 + (uint64_t)len] != LOG_RECORD_END) {
        return 0;
    }
    span = span_make(file.at + at + LOG_RECORD_BYTES - 1, (size_t)len);
    return sums_adler32(1, span) == sum && txn_decode(span, txn) == ERR_OK
               ? LOG_RECORD_BYTES + (uint64_t)len
               : 0;
}

static void lost_take(struct lost_search *search, const struct txn *txn)
{
    struct recover_lost *lost = search->lost;
    int64_t zxid = txn->header.zxid;

    if (zxid <= search->last_zxid || zxid <= lost->last) {
        return; /* not lost, or a repetition */
    }
    lost->first = lost->readable == 0 ? zxid : lost->first;
    lost->last = zxid;
    lost->readable++;
    if (search->show != NULL) {
        search->show(search->context, txn);
    }
}

static void lost_search_file(struct lost_search *search, const char *path, uint64_t size)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    void *map = fd < 0 || size == 0 ? MAP_FAILED : mmap(NULL, size, PROT_READ, MAP_PRIVATE, fd, 0);
    struct span file = span_make(map, size);
    struct txn txn;

    close(fd);
    if (map == MAP_FAILED) {
        return;
    }
    for (uint64_t at = LOG_HEADER_BYTES; at < size;) {
        uint64_t len = lost_record(file, at, &txn);

        if (len > 0) {
            lost_take(search, &txn);
        }
        at += len > 0 ? len : 1;
    }
    munmap(map, size);
}

static uint64_t lost_zxid_of(const struct recover_file *file, const char *prefix)
{
    size_t len = strlen(prefix);

    return strncmp(file->name, prefix, len) == 0 ? strtoull(file->name + len, NULL, 16) : 0;
}

/* The log with the smallest name above `above`. */
static const struct recover_file *lost_next_log(const struct recover_place *place, uint64_t above)
{
    const struct recover_file *next = NULL;

    for (uint32_t i = 0; i < place->count; i++) {
        const struct recover_file *file = &place->files[i];
        uint64_t zxid = lost_zxid_of(file, "log.");

        if (zxid > above && (next == NULL || zxid < lost_zxid_of(next, "log."))) {
            next = file;
        }
    }
    return next;
}

void recover_scan_lost(const struct recover_place *place, int64_t last_zxid,
                       void (*show)(void *context, const struct txn *txn), void *context,
                       struct recover_lost *lost)
{
    struct lost_search search = {
        .show = show, .context = context, .last_zxid = last_zxid, .lost = lost};
    const struct recover_file *log = lost_next_log(place, 0);
    struct store_mark mark;

    *lost = (struct recover_lost){.known = last_zxid};
    for (; log != NULL; log = lost_next_log(place, lost_zxid_of(log, "log."))) {
        lost_search_file(&search, recover_path(place, log), log->size);
    }
    for (uint32_t i = 0; i < place->count; i++) {
        int64_t label = (int64_t)lost_zxid_of(&place->files[i], "snapshot.");

        lost->known = MAX(label, lost->known);
    }
    if (recover_read_mark(place, &mark) && mark.zxid > lost->known) {
        lost->known = mark.zxid;
    }
    lost->known = MAX(lost->last, lost->known);
    lost->missing = UINT64_MAX; /* the length of an epoch is unknown */
    if (zxid_epoch(lost->known) == zxid_epoch(last_zxid)) {
        lost->missing = (uint64_t)(lost->known - last_zxid) - lost->readable;
    }
}
