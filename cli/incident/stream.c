#define _GNU_SOURCE /* pipe2 */
#include "cli/incident/stream.h"

#include "base/array.h"
#include "base/ensure.h"
#include "base/minmax.h"
#include "base/strings.h"
#include "command/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

/* Null for a file that zlib reads. */
static const char *decompressor_of(int fd)
{
    static const struct {
        const char *magic, *program;
    } forms[] = {{"\3757zXZ", "xz"}, {"\x28\xb5\x2f\xfd", "zstd"}, {"BZh", "bzip2"}};
    char start[8];
    const ssize_t len = pread(fd, start, sizeof start, 0);

    for (uint32_t i = 0; len > 0 && i < ARRAY_COUNT(forms); i++) {
        if (span_has_prefix(span_make(start, (size_t)len), forms[i].magic)) {
            return forms[i].program;
        }
    }
    return nullptr;
}

/* Returns the program's output, or -1. Closes `fd`. */
static int start_decompressor(struct stream *stream, const char *program, int fd)
{
    const char *words[] = {program, "-dcq", nullptr};
    posix_spawn_file_actions_t actions;
    int ends[2] = {-1, -1};
    int error = pipe2(ends, O_CLOEXEC) == 0 ? posix_spawn_file_actions_init(&actions) : EMFILE;

    if (error == 0) {
        posix_spawn_file_actions_adddup2(&actions, fd, STDIN_FILENO);
        posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
        posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
        error = cli_spawn(&stream->child, &actions, (char *const *)(uintptr_t)words);
        posix_spawn_file_actions_destroy(&actions);
    }
    close(fd);
    close(ends[1]);
    if (error != 0) {
        incident_note(stream->incident, "%s was not read, because it needs the program %s: %s.",
                      stream->path, program, strerror(error));
        close(ends[0]);
        return -1;
    }
    return ends[0];
}

bool stream_open(struct stream *stream, struct incident *incident, const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    const char *program;

    *stream = (struct stream){.incident = incident, .path = path};
    if (fd < 0) {
        incident_note(incident, "%s was not read: %s.", path, strerror(errno));
        return false;
    }
    program = decompressor_of(fd);
    fd = program == nullptr ? fd : start_decompressor(stream, program, fd);
    if (fd < 0) {
        return false;
    }
    stream->file = incident_need(gzdopen(fd, "rb"));
    stream->room = incident_need(malloc(STREAM_PIECE_BYTES));
    return true;
}

/* True unless the program has failed. */
static bool await_decompressor(struct stream *stream)
{
    int status = 0;

    while (stream->child != 0 && waitpid(stream->child, &status, 0) < 0 && errno == EINTR) {
    }
    stream->child = 0;
    return status == 0;
}

struct span stream_next(struct stream *stream, size_t most)
{
    struct incident *incident = stream->incident;
    int error = Z_OK;
    size_t len;

    ENSURE(most <= STREAM_PIECE_BYTES);
    if (stream->has_ended) {
        return span_make(stream->room, 0);
    }
    len = gzfread(stream->room, 1, most, stream->file);
    incident->read_bytes += len;
    if (progress_is_due(&incident->progress)) {
        progress_print(&incident->progress, "read %" PRIu64 " MB",
                       incident->read_bytes / 1'000'000);
    }
    if (len < most) {
        stream->has_ended = true;
        (void)gzerror(stream->file, &error);
        if (error != Z_OK || !await_decompressor(stream)) {
            incident_note(incident, "%s is truncated or corrupt, so only its start was read.",
                          stream->path);
        }
    }
    return span_make(stream->room, len);
}

void stream_skip(struct stream *stream, uint64_t bytes)
{
    if (bytes == 0 || (stream->child == 0 && gzseek(stream->file, (z_off_t)bytes, SEEK_CUR) >= 0)) {
        return;
    }
    while (bytes > 0 && !stream->has_ended) {
        bytes -= stream_next(stream, MIN(bytes, STREAM_PIECE_BYTES)).len;
    }
}

void stream_close(struct stream *stream)
{
    gzclose(stream->file); /* which also ends a program that still writes */
    (void)await_decompressor(stream);
    free(stream->room);
}
