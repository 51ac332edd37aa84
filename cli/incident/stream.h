/* stream.h - reads a file in pieces, plain or compressed with gzip, xz, zstd or bzip2.
 * The last three need their programs. */
#ifndef CLI_INCIDENT_STREAM_H
#define CLI_INCIDENT_STREAM_H

#include "cli/incident/incident.h"

#include <sys/types.h>
#include <zlib.h>

constexpr size_t STREAM_PIECE_BYTES = 131'072;

struct stream {
    struct incident *incident;
    const char *path;
    gzFile file;
    pid_t child; /* the program that decompresses it, or 0 */
    bool has_ended;
    uint8_t *room;
};

/* Adds a note on failure, and then needs no stream_close. */
bool stream_open(struct stream *stream, struct incident *incident, const char *path);
/* The next bytes, valid until the next call. They are fewer than `most` only at the end. An error
 * adds a note, and ends the stream. */
struct span stream_next(struct stream *stream, size_t most);
void stream_skip(struct stream *stream, uint64_t bytes);
void stream_close(struct stream *stream);

#endif
