/* guided_corpus.c - a corpus is a directory with one file for each world, named by the world's
 * hash. Files are only ever added, so several searches can share a directory. */
#include "sim/source/fuzz/guided.h"

#include "command/command.h"
#include "command/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SUFFIX       ".world"
#define PATH_BYTES   (PATH_MAX + NAME_MAX + 2)
#define WARNINGS_MAX 10u

/* ---- reading ---- */

/* Returns the cause of a failure, or NULL. It never waits for a pipe or a device. */
static const char *read_small(const char *path, uint8_t *buffer, struct span *text)
{
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    struct stat status;
    const char *error = NULL;
    ssize_t len = 0;

    if (fd < 0) {
        return strerror(errno);
    }
    if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode)) {
        error = "this is not a regular file";
    } else if (status.st_size > GENOME_FILE_BYTES) {
        error = "a corpus file has at most 64 KiB";
    } else {
        len = read(fd, buffer, GENOME_FILE_BYTES);
        error = len < 0 ? strerror(errno) : NULL;
    }
    close(fd);
    *text = span_make(buffer, len < 0 ? 0 : (size_t)len);
    return error;
}

static bool read_file(const char *path, struct genome_file *file, struct text *why)
{
    uint8_t buffer[GENOME_FILE_BYTES];
    char guest[GENOME_NAME_BYTES];
    struct span text = {0};
    const char *error = read_small(path, buffer, &text);

    if (error != NULL) {
        text_str(why, error);
        return false;
    }
    if (!genome_parse(text, file, why)) {
        return false;
    }
    genome_guest_name(campaign_guest()->name, guest);
    if (strcmp(guest, file->guest) != 0) {
        text_format(why, "this is a world of the protocol %s, not of %s", file->guest, guest);
        return false;
    }
    return true;
}

static void warn_skipped(struct guided_corpus *corpus, const char *path, const char *why)
{
    char buffer[PATH_BYTES];
    struct text name;

    if (corpus->skipped++ < WARNINGS_MAX) {
        text_init(&name, buffer, sizeof(buffer));
        text_quoted(&name, span_text(path));
        fprintf(cli_message(), "%s: note: skipped: %s\n", buffer, why);
    }
}

static bool make_room(struct guided_corpus *corpus, const char *directory)
{
    struct genome_file *grown = corpus->files;

    if (corpus->count == GUIDED_CORPUS_MAX) {
        cli_error(directory, "a corpus has at most 100,000 worlds; minimise it in several parts");
        return false;
    }
    if (corpus->count == corpus->room) {
        grown = realloc(corpus->files, ((size_t)corpus->room * 2 + 64) * sizeof(*grown));
        if (grown == NULL) {
            cli_error(directory, "out of memory");
            return false;
        }
        corpus->room = corpus->room * 2 + 64;
    }
    corpus->files = grown;
    return true;
}

/* The file's own hash is not trusted: it only shows whether the world has changed. */
static void add_file(struct guided_corpus *corpus, const struct world_options *ask,
                     const char *path, struct bytes *text)
{
    struct genome_file *file = &corpus->files[corpus->count];
    char buffer[300];
    struct text why;
    uint64_t hash;

    text_init(&why, buffer, sizeof(buffer));
    if (!read_file(path, file, &why)) {
        warn_skipped(corpus, path, buffer);
        return;
    }
    hash = genome_write(&file->genome, ask, text, NULL);
    corpus->changed += hash != file->hash ? 1 : 0;
    file->hash = hash;
    corpus->count++;
}

static int is_world(const struct dirent *entry)
{
    size_t len = strlen(entry->d_name);

    return entry->d_name[0] != '.' && len > strlen(SUFFIX) &&
           strcmp(entry->d_name + len - strlen(SUFFIX), SUFFIX) == 0;
}

bool guided_corpus_read(struct guided_corpus *corpus, const struct world_options *ask,
                        const char *directory)
{
    struct dirent **entries;
    int count = scandir(directory, &entries, is_world, alphasort);
    char path[PATH_BYTES];
    struct mem_heap heap;
    struct bytes text;
    bool good = true;

    if (count < 0) {
        fprintf(cli_message(), "%s: cannot read this corpus directory: %s\n", directory,
                strerror(errno));
        return false;
    }
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    for (int i = 0; i < count; i++) {
        good = good && make_room(corpus, directory);
        if (good) {
            snprintf(path, sizeof(path), "%s/%s", directory, entries[i]->d_name);
            add_file(corpus, ask, path, &text);
        }
        free(entries[i]);
    }
    free(entries);
    bytes_drop(&text);
    return good;
}

static int order_of(uint64_t a, uint64_t b)
{
    return a < b ? -1 : (a > b ? 1 : 0);
}

static int by_hash(const void *one, const void *other)
{
    const struct genome_file *a = one;
    const struct genome_file *b = other;

    if (a->hash != b->hash) {
        return order_of(a->hash, b->hash);
    }
    return a->cost != b->cost ? order_of(a->cost, b->cost)
                              : order_of(a->genome.base, b->genome.base);
}

static int by_cost(const void *one, const void *other)
{
    const struct genome_file *a = one;
    const struct genome_file *b = other;

    return a->cost != b->cost ? order_of(a->cost, b->cost) : order_of(a->hash, b->hash);
}

void guided_corpus_sort(struct guided_corpus *corpus)
{
    uint32_t count = 1;

    if (corpus->count == 0) {
        return;
    }
    qsort(corpus->files, corpus->count, sizeof(*corpus->files), by_hash);
    for (uint32_t i = 1; i < corpus->count; i++) {
        if (corpus->files[i].hash != corpus->files[count - 1].hash) {
            corpus->files[count++] = corpus->files[i];
        }
    }
    corpus->count = count;
    qsort(corpus->files, corpus->count, sizeof(*corpus->files), by_cost);
}

void guided_corpus_drop(struct guided_corpus *corpus)
{
    free(corpus->files);
    *corpus = (struct guided_corpus){0};
}

/* ---- writing ---- */

/* Another search that reads the directory sees the whole file or none. Sets errno on failure. */
static bool write_whole(const char *directory, const char *path, struct span text)
{
    char temporary[PATH_BYTES];
    mode_t mask = umask(0);
    bool good;
    int error;
    int fd;

    umask(mask);
    snprintf(temporary, sizeof(temporary), "%s/.new-XXXXXX", directory);
    fd = mkstemp(temporary);
    if (fd < 0) {
        return false;
    }
    (void)fchmod(fd, 0666 & ~mask);
    good = cli_write_all(fd, text);
    good = close(fd) == 0 && good && rename(temporary, path) == 0;
    if (!good) {
        error = errno;
        unlink(temporary);
        errno = error;
    }
    return good;
}

bool guided_corpus_write(const char *directory, const struct search_result *world)
{
    struct genome_file file = {.hash = world->hash, .cost = world->cost, .genome = *world->genome};
    char path[PATH_BYTES];
    struct stat status;
    struct mem_heap heap;
    struct bytes text;
    bool good;

    snprintf(path, sizeof(path), "%s/%016llx" SUFFIX, directory, (unsigned long long)world->hash);
    if (lstat(path, &status) == 0) {
        return true;
    }
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    genome_guest_name(campaign_guest()->name, file.guest);
    genome_print(&file, &text);
    good = !text.failed && write_whole(directory, path, bytes_span(&text));
    if (!good) {
        fprintf(cli_message(), "%s: cannot be written: %s\n", path,
                strerror(text.failed ? ENOMEM : errno));
    }
    bytes_drop(&text);
    return good;
}
