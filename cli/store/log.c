#include "base/minmax.h"
#include "cli/cli.h"
#include "cli/print.h"
#include "cli/store/log_copy.h"
#include "cli/store/log_filter.h"
#include "command/json.h"
#include "protocol/lines/zk_lines.h"
#include "protocol/store/history.h"
#include "protocol/store/store_log.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* log.c - `terrarium log`: prints transaction logs of Apache or Terrarium as text or JSON lines,
 * and runs all the checks that a server runs when it reads them. */

#define LOG_DATA_SHOW 64u /* longer data is truncated in text output */

struct log_view {
    bool json;
    bool quiet; /* print only errors and the summary */
    bool whole; /* do not truncate data */
    bool apache;
    struct log_filter filter;
};

/* A file that is being read. */
struct log_file {
    const struct log_view *view;
    const char *path;
    uint64_t count, bad;
    uint64_t selected; /* by the filter */
    uint64_t again;    /* records whose zxid has occurred before */
    int64_t first, last;
    int64_t dbid;
    int32_t version;
    struct bytes line; /* the line of JSON */
};

/* ---- text ---- */

static void text_create(const struct log_view *view, const struct txn *txn)
{
    const struct txn_create *create = &txn->create;

    putchar(' ');
    print_data(stdout, create->data, view->whole ? SIZE_MAX : LOG_DATA_SHOW);
    fputs(" acl=", stdout);
    print_acl(stdout, create->acl);
    if (create->ephemeral) {
        fputs(" ephemeral", stdout);
    }
    if (!create->old_form) {
        printf(" parentCversion=%" PRId32, create->parent_cversion);
    }
    if (txn->header.type == OP_CREATE_TTL) {
        printf(" ttl=%" PRId64, create->ttl);
    }
}

static void text_close(const struct txn *txn)
{
    struct txn_paths rest = txn->close.paths;
    struct span path;

    if (txn->close.absent) {
        return;
    }
    fputs(" [", stdout);
    for (bool first = true; txn_paths_next(&rest, &path); first = false) {
        fputs(first ? "" : " ", stdout);
        print_plain(stdout, path);
    }
    putchar(']');
}

/* Print the record of one operation, except for a multi. */
static void text_op(const struct log_view *view, const struct txn *txn)
{
    fputs(zk_op_name(txn->header.type), stdout);
    if (txn_path(txn).len > 0) {
        putchar(' ');
        print_plain(stdout, txn_path(txn));
    }
    switch (txn->header.type) {
    case OP_CREATE:
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
    case OP_CREATE_TTL:
        text_create(view, txn);
        return;
    case OP_SET_DATA:
    case OP_RECONFIG:
        putchar(' ');
        print_data(stdout, txn->set.data, view->whole ? SIZE_MAX : LOG_DATA_SHOW);
        printf(" version=%" PRId32, txn->set.version);
        return;
    case OP_SET_ACL:
        fputs(" acl=", stdout);
        print_acl(stdout, txn->set_acl.acl);
        printf(" version=%" PRId32, txn->set_acl.version);
        return;
    case OP_CHECK:
        printf(" version=%" PRId32, txn->check.version);
        return;
    case OP_CREATE_SESSION:
        printf(" timeout=%" PRId32, txn->timeout_ms);
        return;
    case OP_CLOSE_SESSION:
        text_close(txn);
        return;
    case OP_ERROR:
        printf(" %" PRId32 " %s", txn->error, zk_code_name(txn->error));
        return;
    default:
        return;
    }
}

static void text_txn(const struct log_view *view, const struct txn *txn)
{
    const struct txn_header *header = &txn->header;

    print_time(stdout, header->time);
    printf(" session 0x%" PRIx64 " cxid 0x%" PRIx32 " zxid 0x%" PRIx64 " ",
           (uint64_t)header->client_id, (uint32_t)header->cxid, (uint64_t)header->zxid);
    if (header->type == OP_MULTI) {
        struct txn_multi rest = txn->multi;
        struct txn sub;

        fputs("multi [", stdout);
        for (bool first = true; txn_multi_next(&rest, txn, &sub); first = false) {
            fputs(first ? "" : "; ", stdout);
            text_op(view, &sub);
        }
        putchar(']');
    } else {
        text_op(view, txn);
    }
    if (txn->has_digest) {
        printf(" digest=%" PRId32 ":%" PRIx64, txn->digest_version, txn->digest);
    }
    putchar('\n');
}

void print_txn(const struct txn *txn)
{
    text_txn(&(struct log_view){.whole = false}, txn);
}

/* ---- a file ---- */

/* Report an error in the file, with its offset. */
static void log_complain(struct log_file *file, uint64_t offset, const char *what)
{
    file->bad++;
    fflush(stdout);
    fprintf(stderr, "terrarium: %s: offset %" PRIu64 ": %s\n", file->path, offset, what);
}

static void log_show(struct log_file *file, const struct log_record *record)
{
    struct txn txn;
    char why[128];

    if (txn_decode(record->txn, &txn) != ERR_OK) {
        log_complain(file, record->offset,
                     "the checksum is correct, but the record is not a valid transaction");
        return;
    }
    if (file->count > 0 && record->zxid <= file->last) {
        file->again++; /* allowed: servers skip it (protocol/store/README.md) */
    } else if (file->count > 0 && !zxid_follows(file->last, record->zxid)) {
        snprintf(why, sizeof why, "zxid 0x%" PRIx64 " does not follow 0x%" PRIx64,
                 (uint64_t)record->zxid, (uint64_t)file->last);
        log_complain(file, record->offset, why);
    }
    file->first = file->count == 0 ? record->zxid : file->first;
    file->last = MAX(record->zxid, file->last);
    file->count++;
    if (!log_filter_selects(&file->view->filter, &txn)) {
        return;
    }
    file->selected++;
    if (file->view->quiet) {
        return;
    }
    if (file->view->json) {
        bytes_clear(&file->line);
        zk_line_txn(&file->line, &txn, record->offset);
        fwrite(file->line.at, 1, file->line.len, stdout);
    } else {
        text_txn(file->view, &txn);
    }
}

static const char *log_tail_text(enum log_tail tail)
{
    switch (tail) {
    case LOG_TAIL_OPEN:
    case LOG_TAIL_NONE:
        return "complete";
    case LOG_TAIL_EMPTY:
        return "empty";
    case LOG_TAIL_TORN:
        return "torn";
    case LOG_TAIL_HOLE:
        return "hole";
    case LOG_TAIL_WRONG:
        return "wrong";
    }
    return "?";
}

static void log_print_summary(const struct log_file *file, const struct log_reader *reader,
                              uint64_t size)
{
    if (file->view->json) {
        struct json json = json_begin_file(stdout);

        json_put_bool(&json, "summary", true);
        json_put_str(&json, "file", file->path);
        json_put_u64(&json, "transactions", file->count);
        if (file->view->filter.is_set) {
            json_put_u64(&json, "selected", file->selected);
        }
        json_put_id(&json, "first", file->first);
        json_put_id(&json, "last", file->last);
        json_put_u64(&json, "bytes", size);
        json_put_u64(&json, "used", reader->end);
        json_put_i64(&json, "dbid", file->dbid);
        json_put_i64(&json, "version", file->version);
        json_put_str(&json, "end", log_tail_text(reader->tail));
        json_put_u64(&json, "problems", file->bad);
        json_end_line(&json);
        return;
    }
    printf("%s: %" PRIu64 " transactions", file->path, file->count);
    if (file->count > 0) {
        printf(", zxid 0x%" PRIx64 " to 0x%" PRIx64, (uint64_t)file->first, (uint64_t)file->last);
    }
    if (file->view->filter.is_set) {
        printf(", %" PRIu64 " of them selected", file->selected);
    }
    if (file->again > 0) {
        printf(", %" PRIu64 " of them repeat an earlier zxid", file->again);
    }
    printf(", %" PRIu64 " of %" PRIu64 " bytes used, dbid %" PRId64 ", format version %" PRId32
           ", %s\n",
           reader->end, size, file->dbid, file->version, log_tail_text(reader->tail));
}

/* Check what comes after the last good record. Returns the exit code. */
static int log_check_tail(struct log_file *file, const struct log_reader *reader)
{
    char why[256];
    const char *what = reader->what != NULL ? reader->what : "corrupt data";

    switch (reader->tail) {
    case LOG_TAIL_OPEN:
    case LOG_TAIL_NONE:
    case LOG_TAIL_EMPTY:
        break;
    case LOG_TAIL_TORN:
        snprintf(why, sizeof why,
                 "%s; no valid record follows, so the last write was incomplete (a server discards "
                 "it at startup)",
                 what);
        log_complain(file, reader->damage, why);
        break;
    case LOG_TAIL_HOLE:
        snprintf(why, sizeof why,
                 "%s; valid records follow, so data that was synced to disk has been lost", what);
        log_complain(file, reader->damage, why);
        break;
    case LOG_TAIL_WRONG:
        log_complain(file, reader->damage, what);
        break;
    }
    if (reader->tail == LOG_TAIL_WRONG && reader->end == 0) {
        print_suggest_command(file->path); /* it is not a log */
        return CLI_USAGE;
    }
    return file->bad > 0 ? CLI_VIOLATED : CLI_OK;
}

/* Read dbid and version, which servers ignore. */
static void log_take_header(struct log_file *file, struct span head)
{
    struct reader reader;

    reader_init(&reader, head, sizeof(int64_t));
    (void)reader_i32(&reader);
    file->version = reader_i32(&reader);
    file->dbid = reader_i64(&reader);
}

static bool log_read(struct log_file *file, struct log_reader *reader, struct print_file *input)
{
    struct log_record record;
    enum log_next next = LOG_NEXT_MORE;

    while (next != LOG_NEXT_END) {
        if (next == LOG_NEXT_MORE) {
            bool first = input->read == 0;

            if (!print_next(input)) {
                return false;
            }
            if (first) {
                log_take_header(file, input->piece);
            }
            if (log_reader_feed(reader, input->piece, input->eof) != ERR_OK) {
                cli_error(file->path, "out of memory");
                return false;
            }
        } else {
            log_show(file, &record);
        }
        next = log_reader_next(reader, &record);
    }
    return true;
}

static int log_print(const struct log_view *view, const char *path)
{
    static struct print_file input;
    struct log_file file = {.view = view, .path = path};
    struct mem_heap heap;
    struct log_reader reader;
    int code = CLI_USAGE;

    if (!print_open(&input, path)) {
        return CLI_USAGE;
    }
    mem_heap_init(&heap, UINT64_MAX);
    log_reader_init(&reader, &heap.mem, TXN_BYTES_MAX);
    bytes_init(&file.line, &heap.mem);
    if (log_read(&file, &reader, &input)) {
        code = log_check_tail(&file, &reader);
        if (code != CLI_USAGE) {
            log_print_summary(&file, &reader, input.read);
        }
    }
    log_reader_drop(&reader);
    bytes_drop(&file.line);
    print_close(&input);
    return code;
}

static const struct cli_option log_options[] = {
    {"json", 0, NULL,
     "print one JSON object per transaction, and\n"
     "a summary object per file"},
    {"data", 'd', NULL, "print all data (default: the first 64 bytes)"},
    {"quiet", 'q', NULL,
     "only verify: print errors, and one summary\n"
     "line per file"},
    {"apache", 0, NULL,
     "use the output format of Apache's\n"
     "zkTxnLogToolkit.sh"},
    {"from", 0, "TIME",
     "print only transactions from this time on, such\n"
     "as \"2027-01-09 21:30\" (UTC unless it has a zone)"},
    {"to", 0, "TIME", "print only transactions up to this time"},
    {"path", 0, "PATH", "print only those on this znode or below it"},
    {"session", 0, "ID", "print only those of this session"},
};

/* Returns PRINT_GO, or an exit code if help or an error was printed. */
static int log_take(struct cli_parse *parse, struct log_view *view, const char **paths)
{
    bool *const flags[] = {&view->json, &view->whole, &view->quiet, &view->apache};
    uint32_t count = 0;
    const char *value;
    int option;

    while ((option = cli_next(parse, &value)) != CLI_END) {
        if (option == CLI_HELP || option == CLI_BAD) {
            return option == CLI_HELP ? CLI_OK : CLI_USAGE;
        }
        if (option == CLI_WORD) {
            paths[count++] = value;
        } else if (log_options[option].value == NULL) {
            *flags[option] = true;
        } else if (!log_filter_take(&view->filter, log_options[option].name, value)) {
            return CLI_USAGE;
        }
    }
    if (count == 0) {
        cli_error(parse->command->name, "expected at least one FILE");
        return CLI_USAGE;
    }
    if (view->apache && (view->json || view->quiet || view->filter.is_set)) {
        cli_error("--apache", "cannot be combined with --json or --quiet, or with a filter");
        return CLI_USAGE;
    }
    return PRINT_GO;
}

static int log_main(const struct cli_command *command, int argc, char **argv)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    struct log_view view = {.filter = log_filter_none()};
    const char **paths = calloc((size_t)argc + 1, sizeof *paths);
    int code;

    if (paths == NULL) {
        cli_error(command->name, "out of memory");
        return CLI_USAGE;
    }
    code = log_take(&parse, &view, paths);
    if (code == PRINT_GO) {
        code = CLI_OK;
        for (const char **path = paths; *path != NULL; path++) {
            code = cli_worse(code, view.apache ? log_copy_dump(*path) : log_print(&view, *path));
        }
    }
    free(paths);
    return code;
}

const struct cli_command cli_log = {
    .name = "log",
    .usage = "log [options] FILE...",
    .summary = "Prints transaction logs and verifies their checksums. It reads the logs of both\n"
               "Terrarium and Apache ZooKeeper.\n"
               "Exit code 1 means that a log is corrupt or ends with an incomplete write. Exit\n"
               "code 2 means that a file cannot be read or is not a transaction log.",
    .example = "terrarium log data/version-2/log.100000001\n"
               "terrarium log --path /locks --from \"2027-01-09 21:30\" data/version-2/log.*",
    CLI_OPTIONS(log_options),
    .run = log_main,
};
