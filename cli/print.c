#include "cli/print.h"

#include "base/codec/sums.h"
#include "base/minmax.h"
#include "base/text.h"
#include "base/utf8.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* ---- text ---- */

void print_base64(FILE *out, struct span data)
{
    char text[128];
    size_t size;

    for (size_t at = 0; at < data.len; at += size) { /* 66 bytes: whole base64 groups */
        size = MIN(data.len - at, 66);
        fwrite(text, 1, sums_base64(span_make(data.at + at, size), text), out);
    }
}

static void plain_up_to(FILE *out, struct span text, bool quoted)
{
    size_t size;

    for (size_t at = 0; at < text.len; at += size) {
        uint8_t byte = text.at[at];

        size = text_utf8_size(span_make(text.at + at, text.len - at));
        if (byte == '\n') {
            fputs("\\n", out);
        } else if (byte == '\t') {
            fputs("\\t", out);
        } else if (byte == '\\' || (quoted && byte == '"')) {
            fprintf(out, "\\%c", byte);
        } else if (size == 0 || byte < 0x20 || byte == 0x7f) {
            fprintf(out, "\\x%02x", (unsigned int)byte);
            size = 1;
        } else {
            fwrite(text.at + at, 1, size, out);
        }
    }
}

void print_plain(FILE *out, struct span text)
{
    plain_up_to(out, text, false);
}

void print_path(FILE *out, struct span path)
{
    const uint8_t *slash;

    while (path.len > 0 && (slash = memchr(path.at, '\\', path.len)) != NULL) {
        size_t len = (size_t)(slash - path.at);

        print_plain(out, span_make(path.at, len));
        fputc('\\', out);
        path = span_make(slash + 1, path.len - len - 1);
    }
    print_plain(out, path);
}

void print_data(FILE *out, struct txn_data data, size_t max)
{
    size_t shown = MIN(data.span.len, max);

    if (data.is_null) {
        fputs("null", out);
        return;
    }
    while (shown < data.span.len && shown > 0 && utf8_continues(data.span.at[shown])) {
        shown--; /* do not cut within a character */
    }
    fputc('"', out);
    plain_up_to(out, span_make(data.span.at, shown), true);
    fputc('"', out);
    if (shown < data.span.len) {
        fprintf(out, "...(%zu bytes)", data.span.len);
    }
}

/* If the year is out of range, prints the raw number and returns false. */
static bool parts_of(FILE *out, int64_t wall_ms, struct tm *parts)
{
    time_t seconds = (time_t)((wall_ms >= 0 ? wall_ms : wall_ms - 999) / 1000);

    if (gmtime_r(&seconds, parts) == NULL) {
        fprintf(out, "%" PRId64 "ms", wall_ms);
        return false;
    }
    return true;
}

void print_time(FILE *out, int64_t wall_ms)
{
    struct tm parts;
    char text[64];

    if (parts_of(out, wall_ms, &parts)) {
        strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &parts);
        fprintf(out, "%s.%03dZ", text, (int)((wall_ms % 1000 + 1000) % 1000));
    }
}

void print_date(FILE *out, int64_t wall_ms)
{
    struct tm parts;
    char text[64];

    if (parts_of(out, wall_ms, &parts)) {
        strftime(text, sizeof text, "%a %b %d %H:%M:%S UTC %Y", &parts);
        fputs(text, out);
    }
}

static void print_raw(FILE *out, struct span text)
{
    fwrite(text.at, 1, text.len, out);
}

static void acl_with(FILE *out, struct acl_list list, void (*print)(FILE *out, struct span text))
{
    static const char letters[] = "rwcda"; /* for bits 0 to 4 */
    struct acl_list rest = list;
    struct acl acl;

    for (bool first = true; acl_next(&rest, &acl); first = false) {
        fputs(first ? "" : ",", out);
        print(out, acl.scheme);
        fputc(':', out);
        print(out, acl.id);
        fputc(':', out);
        for (const char *order = "cdrwa"; *order != '\0'; order++) {
            const char *bit = strchr(letters, *order);

            if ((acl.perms & (1 << (bit - letters))) != 0) {
                fputc(*order, out);
            }
        }
    }
}

void print_acl(FILE *out, struct acl_list list)
{
    acl_with(out, list, print_plain);
}

void print_acl_member(struct json *json, struct acl_list list)
{
    char *text = NULL;
    size_t len = 0;
    FILE *memory = open_memstream(&text, &len);

    if (memory != NULL) {
        acl_with(memory, list, print_raw);
        fclose(memory);
    }
    json_put_text(json, "acl", span_make(text, len));
    free(text);
}

/* ---- arguments ---- */

int print_take(const struct cli_command *command, int argc, char **argv,
               struct print_arguments *arguments)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    const char *value;
    int option;

    *arguments = (struct print_arguments){.paths = calloc((size_t)argc + 1, sizeof(char *))};
    if (arguments->paths == NULL) {
        cli_error(command->name, "out of memory");
        return CLI_USAGE;
    }
    while ((option = cli_next(&parse, &value)) != CLI_END) {
        if (option == CLI_HELP || option == CLI_BAD) {
            return option == CLI_HELP ? CLI_OK : CLI_USAGE;
        }
        if (option == CLI_WORD) {
            arguments->paths[arguments->count++] = value;
        } else {
            arguments->flags[option] = true;
        }
    }
    if (arguments->count == 0) {
        cli_error(command->name, "expected at least one FILE");
        return CLI_USAGE;
    }
    return PRINT_GO;
}

/* ---- files ---- */

bool print_open(struct print_file *file, const char *path)
{
    *file = (struct print_file){.path = path, .file = fopen(path, "rb")};
    if (file->file == NULL) {
        cli_error(path, strerror(errno));
        return false;
    }
    return true;
}

bool print_next(struct print_file *file)
{
    size_t count = fread(file->room, 1, sizeof file->room, file->file);

    if (count < sizeof file->room && ferror(file->file) != 0) {
        cli_error(file->path, errno == EISDIR
                                  ? "is a directory; specify the files in it (a server keeps them "
                                    "in the version-2 subdirectory of dataDir and dataLogDir)"
                                  : strerror(errno));
        return false;
    }
    file->piece = span_make(file->room, count);
    file->read += count;
    file->eof = count < sizeof file->room;
    return true;
}

void print_suggest_command(const char *path)
{
    FILE *file = fopen(path, "rb");
    char magic[4] = "";
    bool read = file != NULL && fread(magic, 1, sizeof magic, file) == sizeof magic;
    bool log = read && memcmp(magic, "ZKLG", sizeof magic) == 0;

    if (log || (read && memcmp(magic, "ZKSN", sizeof magic) == 0)) {
        fprintf(stderr, "terrarium: %s is a %s; read it with `terrarium %s %s`\n", path,
                log ? "transaction log" : "snapshot", log ? "log" : "snapshot", path);
    }
    if (file != NULL) {
        fclose(file);
    }
}

void print_close(struct print_file *file)
{
    fclose(file->file);
    file->file = NULL;
}

int64_t print_zxid_of(const char *path, const char *head)
{
    const char *slash = strrchr(path, '/');
    struct span name = span_text(slash != NULL ? slash + 1 : path);
    size_t len = strlen(head);
    uint64_t zxid;

    if (name.len > 3 && memcmp(name.at + name.len - 3, ".gz", 3) == 0) {
        name.len -= 3; /* a compressed snapshot */
    } else if (name.len > 7 && memcmp(name.at + name.len - 7, ".snappy", 7) == 0) {
        name.len -= 7;
    }
    if (name.len <= len || memcmp(name.at, head, len) != 0 ||
        text_parse_hex(span_make(name.at + len, name.len - len), &zxid) != ERR_OK ||
        zxid > INT64_MAX) {
        return -1;
    }
    return (int64_t)zxid;
}
