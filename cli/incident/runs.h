/* runs.h - reads the records of a transaction log. */
#ifndef CLI_INCIDENT_RUNS_H
#define CLI_INCIDENT_RUNS_H

#include "cli/incident/stream.h"
#include "protocol/store/store_log.h"
#include "tree/txn.h"

struct txn_file {
    struct stream stream;
    struct log_reader reader;
};

/* Begin at this record offset. Adds a note on failure, and then needs no txn_file_close. */
bool txn_file_open(struct txn_file *file, struct incident *incident, uint32_t index,
                   uint64_t offset);
/* False after the last good record. Both results are valid until the next call. */
bool txn_file_next(struct txn_file *file, struct log_record *record, struct txn_header *header);
void txn_file_close(struct txn_file *file);

#endif
