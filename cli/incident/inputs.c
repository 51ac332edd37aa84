/* inputs.c - finds the files below the given paths, and reads the small ones. */
#include "base/array.h"
#include "base/minmax.h"
#include "base/strings.h"
#include "cli/incident/stream.h"
#include "cli/print.h"

#include <errno.h>
#include <fts.h>
#include <stdlib.h>
#include <sys/stat.h>

constexpr uint32_t FILES_MAX = 100'000;
constexpr size_t START_BYTES = 65'536; /* a zoo.cfg fits */
constexpr size_t TEXT_TEST_BYTES = 64;
constexpr size_t TAR_MAGIC_AT = 257;

static bool is_archive(struct span start)
{
    return span_has_prefix(start, "PK\x03\x04") ||
           (start.len > TAR_MAGIC_AT && span_has_prefix(span_after(start, TAR_MAGIC_AT), "ustar"));
}

static bool is_configuration_name(struct span name)
{
    const bool is_proposed = span_has_suffix(name, ".next");
    const bool is_unused = span_contains(name, "sample") || span_contains(name, ".bak");

    return !is_proposed && !is_unused &&
           (span_contains(name, ".cfg") || span_has_suffix(name, ".properties"));
}

static bool timeouts_differ(const struct settings *a, const struct settings *b)
{
    return a->tick_ms != 0 && b->tick_ms != 0 &&
           (a->tick_ms != b->tick_ms || a->sync_ticks != b->sync_ticks);
}

/* The names of dynamic files end with their versions, so the newest one is read last. */
static void take_configuration(struct incident *incident, const char *path, struct span text)
{
    struct settings alone = {};

    (void)span_cut_prefix(&text, "\xef\xbb\xbf");
    if (!settings_read(&alone, text)) {
        return;
    }
    if (timeouts_differ(&alone, &incident->settings)) {
        incident_note(incident,
                      "The configurations differ in tickTime or syncLimit. Those of %s are used.",
                      path);
    }
    (void)settings_read(&incident->settings, text);
    incident->config_count++;
}

/* False if the file is of no further use. */
static bool classify(struct incident *incident, struct input_file *file, struct span start)
{
    const struct span name = span_text(strrchr(file->path, '/') + 1);

    if (span_has_prefix(name, "replaced-")) { /* a history that was discarded */
        return false;
    }
    if (span_has_prefix(start, "ZKLG")) {
        file->kind = INPUT_TXNS;
        return true;
    }
    if (span_is(name, "myid")) {
        file->kind = INPUT_MYID;
        return text_parse_i64(text_trim(start), &file->number) == ERR_OK && file->number >= 0;
    }
    if (is_archive(start) && !span_has_suffix(name, ".jar")) {
        incident_note(incident, "%s is an archive, and was not read. Unpack it first.", file->path);
        return false;
    }
    if (span_has_prefix(start, "\xff\xfe") || span_has_prefix(start, "\xfe\xff")) {
        incident_note(incident, "%s was not read, because it is UTF-16. Convert it with iconv.",
                      file->path);
        return false;
    }
    if (is_configuration_name(name)) {
        take_configuration(incident, file->path, start);
        return false;
    }
    /* A log may begin with zeros, if it was truncated while its server wrote to it. */
    file->kind = INPUT_TEXT;
    return start.len > 0 &&
           (start.at[0] == 0 || memchr(start.at, 0, MIN(start.len, TEXT_TEST_BYTES)) == nullptr);
}

static void add_file(struct incident *incident, const char *path, const struct stat *status)
{
    struct input_file file = {.kind = INPUT_SNAPSHOT,
                              .path = realpath(path, nullptr),
                              .modified_ms = (int64_t)status->st_mtime * 1000,
                              .number = print_zxid_of(path, "snapshot.")};
    struct stream stream;
    bool is_useful = file.path != nullptr && file.number >= 0;

    if (file.path != nullptr && !is_useful && stream_open(&stream, incident, file.path)) {
        is_useful = classify(incident, &file, stream_next(&stream, START_BYTES));
        stream_close(&stream);
    }
    if (!is_useful) {
        free(file.path);
        return;
    }
    if (file.kind == INPUT_MYID && incident->myid_count < ARRAY_COUNT(incident->myids)) {
        incident->myids[incident->myid_count++] = incident->files.count;
    }
    incident->txn_file_count += file.kind == INPUT_TXNS ? 1 : 0;
    INCIDENT_ADD(incident, incident->files, file);
}

static int order_by_name(const FTSENT **a, const FTSENT **b)
{
    const int by_length = incident_compare((*a)->fts_namelen, (*b)->fts_namelen);

    return by_length != 0 ? by_length : strcmp((*a)->fts_name, (*b)->fts_name);
}

bool inputs_add(struct incident *incident, const char *path)
{
    char *const roots[] = {(char *)(uintptr_t)path, nullptr};
    struct stat status;
    FTS *walk;

    if (stat(path, &status) != 0) {
        cli_error(path, strerror(errno));
        return false;
    }
    if (!S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode)) {
        cli_error(path, "expected a file or a folder; save the output of a command to a file");
        return false;
    }
    walk = incident_need(fts_open(roots, FTS_LOGICAL | FTS_NOCHDIR, order_by_name));
    for (const FTSENT *entry = fts_read(walk);
         entry != nullptr && incident->files.count < FILES_MAX; entry = fts_read(walk)) {
        if (entry->fts_info == FTS_F) {
            add_file(incident, entry->fts_path, entry->fts_statp);
        } else if (entry->fts_info == FTS_DNR || entry->fts_info == FTS_NS) {
            incident_note(incident, "%s was not read: %s.", entry->fts_path,
                          strerror(entry->fts_errno));
        }
    }
    fts_close(walk);
    if (incident->files.count == FILES_MAX) {
        cli_error(path, "there are more than 100,000 files; name the folders of the servers");
        return false;
    }
    return true;
}

/* The length of the longest folder that contains both files. */
static size_t shared_folder_len(const char *a, const char *b)
{
    size_t len = 0;

    for (size_t i = 0; a[i] != '\0' && a[i] == b[i]; i++) {
        len = a[i] == '/' ? i + 1 : len;
    }
    return len;
}

int64_t inputs_find_owner(const struct incident *incident, const char *path)
{
    int64_t owner = INCIDENT_NONE;
    size_t nearest = 0;

    for (uint32_t i = 0; i < incident->myid_count; i++) {
        const struct input_file *file = &incident->files.at[incident->myids[i]];
        const size_t len = shared_folder_len(file->path, path);

        if (len >= nearest) {
            owner = len > nearest || owner == file->number ? file->number : INCIDENT_NONE;
            nearest = len;
        }
    }
    return owner;
}
