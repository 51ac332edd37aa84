/* runs.c - the first pass over the transaction logs: which zxids does each file have? */
#include "cli/incident/runs.h"

#include "base/minmax.h"
#include "protocol/store/history.h"

#include <stdlib.h>

constexpr uint32_t RUNS_MAX = 500'000;
constexpr uint32_t RECORD_BYTES_MAX = 64u << 20u;
constexpr int64_t TXN_TIME_MAX_MS = INT64_C(1) << 48u;

static void feed(struct txn_file *file, size_t most)
{
    const struct span piece = stream_next(&file->stream, most);

    if (log_reader_feed(&file->reader, piece, file->stream.has_ended) != ERR_OK) {
        (void)incident_need(nullptr);
    }
}

bool txn_file_open(struct txn_file *file, struct incident *incident, uint32_t index,
                   uint64_t offset)
{
    if (!stream_open(&file->stream, incident, incident->files.at[index].path)) {
        return false;
    }
    log_reader_init(&file->reader, &incident->heap.mem, RECORD_BYTES_MAX);
    feed(file, LOG_HEADER_BYTES);
    stream_skip(&file->stream, offset - LOG_HEADER_BYTES);
    return true;
}

bool txn_file_next(struct txn_file *file, struct log_record *record, struct txn_header *header)
{
    enum log_next next = log_reader_next(&file->reader, record);

    for (; next == LOG_NEXT_MORE; next = log_reader_next(&file->reader, record)) {
        feed(file, STREAM_PIECE_BYTES);
    }
    if (next == LOG_NEXT_END || txn_decode_header(record->txn, header) != ERR_OK) {
        return false;
    }
    header->time = MIN(MAX(header->time, 0), TXN_TIME_MAX_MS);
    return header->zxid > 0;
}

void txn_file_close(struct txn_file *file)
{
    log_reader_drop(&file->reader);
    stream_close(&file->stream);
}

/* ---- the first pass ---- */

/* `run` has first == 0 before the first record of a file. */
static void take_record(struct incident *incident, struct txn_run *run,
                        const struct txn_header *header, uint64_t offset)
{
    if (run->first != 0 && header->zxid - 1 == run->last &&
        zxid_epoch(header->zxid) == zxid_epoch(run->last)) {
        run->last = header->zxid;
        run->last_txn_ms = header->time;
        return;
    }
    if (run->first != 0) {
        run->is_continued =
            zxid_epoch(header->zxid) > zxid_epoch(run->last) && zxid_counter(header->zxid) == 1;
        INCIDENT_ADD(incident, incident->runs, *run);
    }
    *run = (struct txn_run){.file = run->file,
                            .folder = run->folder,
                            .offset = offset,
                            .first = header->zxid,
                            .last = header->zxid,
                            .first_txn_ms = header->time,
                            .last_txn_ms = header->time};
}

/* Returns the file's last zxid. */
static int64_t read_file(struct incident *incident, uint32_t index, uint32_t folder)
{
    struct txn_run run = {.file = index, .folder = folder};
    struct txn_file file;
    struct log_record record;
    struct txn_header header;

    if (!txn_file_open(&file, incident, index, LOG_HEADER_BYTES)) {
        return 0;
    }
    while (incident->runs.count < RUNS_MAX && txn_file_next(&file, &record, &header)) {
        take_record(incident, &run, &header, record.offset);
    }
    if (run.first != 0) {
        INCIDENT_ADD(incident, incident->runs, run);
    }
    if (file.reader.tail == LOG_TAIL_HOLE || file.reader.tail == LOG_TAIL_WRONG ||
        incident->runs.count >= RUNS_MAX) {
        incident_note(incident, "Only the start of %s was read. `terrarium log --quiet` checks it.",
                      incident->files.at[index].path);
    }
    txn_file_close(&file);
    return run.last;
}

static struct span folder_of(const char *path)
{
    return span_make(path, (size_t)(strrchr(path, '/') - path));
}

static int order_runs(const void *left, const void *right)
{
    const struct txn_run *a = left;
    const struct txn_run *b = right;

    return a->first != b->first ? incident_compare(a->first, b->first)
                                : incident_compare(a->file, b->file);
}

void runs_read(struct incident *incident)
{
    struct span folders[SETTINGS_SERVERS_MAX] = {};

    for (uint32_t i = 0; i < incident->files.count; i++) {
        const char *path = incident->files.at[i].path;
        struct server *owner;
        uint32_t folder = 0;
        int64_t last;

        if (incident->files.at[i].kind != INPUT_TXNS) {
            continue;
        }
        while (folder + 1 < SETTINGS_SERVERS_MAX && folders[folder].at != nullptr &&
               !span_equal(folders[folder], folder_of(path))) {
            folder++;
        }
        folders[folder] = folder_of(path);
        last = read_file(incident, i, folder);
        owner = incident_add_server(incident, inputs_find_owner(incident, path));
        if (owner != nullptr) {
            owner->last_zxid = MAX(owner->last_zxid, last);
        }
    }
    INCIDENT_SORT(incident->runs, order_runs);
}

int64_t runs_find_quorum_zxid(const struct txn_run *runs, uint32_t count, uint32_t quorum)
{
    int64_t lasts[SETTINGS_SERVERS_MAX] = {};
    int64_t best = 0;

    for (uint32_t i = 0; i < count; i++) {
        lasts[runs[i].folder] = MAX(lasts[runs[i].folder], runs[i].last);
    }
    for (uint32_t i = 0; i < SETTINGS_SERVERS_MAX; i++) {
        uint32_t copies = 0;

        for (uint32_t k = 0; k < SETTINGS_SERVERS_MAX && lasts[i] > best; k++) {
            copies += lasts[k] >= lasts[i] ? 1 : 0;
        }
        best = copies >= quorum ? lasts[i] : best;
    }
    return best;
}
