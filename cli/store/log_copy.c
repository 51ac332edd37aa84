#include "cli/store/log_copy.h"

#include "base/bytes.h"
#include "base/codec/sums.h"
#include "cli/cli.h"
#include "cli/store/log_apache.h"
#include "command/files.h"
#include "live/os/owner.h"
#include "protocol/store/history.h"
#include "protocol/store/store_log.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* log_copy.c - `terrarium log-copy`: copies a transaction log, repairing checksums or stopping at a
 * zxid. The original is not changed. zkTxnLogToolkit.sh -r and -c run this command, so its output
 * matches that of Apache's tools. Source: TxnLogToolkit, LogChopper. */

struct log_copy {
    const char *from, *to;
    bool sums; /* repair bad checksums */
    bool yes;  /* repair without asking */
    bool verbose;
    int64_t until;  /* -1: all */
    FILE *in, *out; /* out is NULL for log_copy_dump */
    uint64_t size, offset;
    uint8_t *room; /* buffer for one record: head, transaction and end marker */
    size_t room_len;
    uint64_t count, repaired;
    bool aborted; /* by the user */
    bool corrupt; /* a record was truncated or has a bad checksum */
    int64_t last;
};

enum copy_next {
    COPY_CONTINUE,
    COPY_DONE,
    COPY_FAILED
};

static enum copy_next copy_fail(const struct log_copy *copy, const char *what)
{
    char why[160];

    (void)fflush(stdout);
    (void)snprintf(why, sizeof why, "offset %" PRIu64 ": %s", copy->offset, what);
    cli_error(copy->from, why);
    return COPY_FAILED;
}

/* Read `len` more bytes into the buffer at offset `at`. */
static bool copy_read(struct log_copy *copy, size_t at, size_t len)
{
    if (copy->room_len < at + len) {
        uint8_t *buffer = realloc(copy->room, at + len);

        if (buffer == NULL) {
            return false;
        }
        copy->room = buffer;
        copy->room_len = at + len;
    }
    return fread(copy->room + at, 1, len, copy->in) == len;
}

/* Write the first `len` bytes of the buffer to the new file, if there is one. */
static enum copy_next copy_write(const struct log_copy *copy, size_t len)
{
    if (copy->out != NULL && fwrite(copy->room, 1, len, copy->out) != len) {
        return copy_fail(copy, "cannot write this record to the new file");
    }
    return COPY_CONTINUE;
}

/* 'Y', 'N' or 'A'. */
static char copy_ask(void)
{
    static const char answers[] = "YyNnAa";
    char line[64];

    while (true) {
        const char *answer;

        fputs("Would you like to fix it (Yes/No/Abort) ? ", stdout);
        (void)fflush(stdout);
        if (fgets(line, sizeof line, stdin) == NULL) {
            return 'A';
        }
        answer = line[0] == '\0' ? NULL : strchr(answers, line[0]);
        if (answer != NULL) {
            return answers[(answer - answers) / 2 * 2];
        }
    }
}

/* Handle a record with a bad checksum. */
static enum copy_next copy_repair(struct log_copy *copy, const struct txn *txn, uint32_t sum)
{
    char answer = 'Y';

    copy->corrupt = true;
    if (copy->out == NULL) {
        fputs("CRC ERROR - ", stdout);
        log_apache_print(txn);
        return COPY_CONTINUE;
    }
    if (!copy->sums) {
        return copy_fail(copy, "checksum mismatch in this record; use --sums to repair it");
    }
    fputs(copy->yes ? "CRC FIXED - " : "CRC ERROR - ", stdout);
    log_apache_print(txn);
    if (!copy->yes) {
        answer = copy_ask();
    }
    if (answer == 'A') {
        fputs("Recovery aborted.\n", stderr);
        copy->aborted = true;
        return COPY_DONE;
    }
    if (answer == 'Y') {
        for (uint32_t i = 0; i < 8; i++) {
            copy->room[i] = i < 4 ? 0 : (uint8_t)(sum >> 8u * (7u - i));
        }
        copy->repaired++;
    }
    return COPY_CONTINUE;
}

static void copy_print_gap(const struct log_copy *copy, int64_t zxid)
{
    bool same = zxid_epoch(zxid) == zxid_epoch(copy->last);

    if (copy->count > 0 && (same ? zxid != copy->last + 1 : zxid_counter(zxid) != 1)) {
        printf("There is %s-epoch gap between %" PRIx64 " and %" PRIx64 "\n",
               same ? "intra" : "inter", (uint64_t)copy->last, (uint64_t)zxid);
    }
}

/* Returns false if this and all later transactions are to be omitted. */
static bool copy_wants(struct log_copy *copy, int64_t zxid)
{
    if (copy->until < 0) {
        return true;
    }
    copy_print_gap(copy, zxid);
    return zxid <= copy->until;
}

static enum copy_next copy_end(const struct log_copy *copy)
{
    printf("EOF reached after %" PRIu64 " txns.\n", copy->count);
    if (copy->until < 0) {
        return COPY_DONE;
    }
    cli_error(copy->from, "the log ends at the --until zxid, so there is nothing to remove");
    return COPY_FAILED;
}

static enum copy_next copy_record(struct log_copy *copy)
{
    uint64_t left = copy->size - copy->offset;
    struct txn txn;
    struct span bytes;
    uint32_t len;
    uint32_t sum;

    if (left < LOG_HEAD_BYTES || !copy_read(copy, 0, LOG_HEAD_BYTES) ||
        (len = peek_u32(copy->room + 8)) == 0) {
        return copy_end(copy);
    }
    if (len >= left - LOG_HEAD_BYTES) {
        (void)copy_fail(copy, "this record is truncated or has an invalid length; the copy omits "
                              "it and the rest of the file");
        copy->corrupt = true;
        return copy_end(copy);
    }
    if (!copy_read(copy, LOG_HEAD_BYTES, (size_t)len + 1)) {
        return copy_fail(copy, "cannot read this record");
    }
    bytes = span_make(copy->room + LOG_HEAD_BYTES, len);
    if (copy->room[LOG_HEAD_BYTES + len] != 'B') {
        return copy_fail(copy, "the end-of-record marker is missing");
    }
    if (txn_decode(bytes, &txn) != ERR_OK) {
        return copy_fail(copy, "this record is not a valid transaction");
    }
    if (!copy_wants(copy, txn.header.zxid)) {
        if (copy->last != copy->until) {
            printf("This log does not contain zxid %" PRIx64 "\n", (uint64_t)copy->until);
            return COPY_FAILED;
        }
        printf("Chopping at %" PRIx64 " new log has %" PRIu64 " records\n", (uint64_t)copy->until,
               copy->count);
        return COPY_DONE;
    }
    sum = sums_adler32(1, bytes);
    if (peek_u64(copy->room) != sum) {
        enum copy_next next = copy_repair(copy, &txn, sum);

        if (next != COPY_CONTINUE) {
            return next;
        }
    }
    if (copy->verbose) {
        log_apache_print(&txn);
    }
    copy->offset += LOG_HEAD_BYTES + (uint64_t)len + 1;
    copy->last = txn.header.zxid;
    copy->count++;
    return copy_write(copy, LOG_HEAD_BYTES + (size_t)len + 1);
}

/* The header, all records, and the zeros that end a log. */
static int copy_all(struct log_copy *copy)
{
    enum copy_next next;

    if (!copy_read(copy, 0, LOG_HEADER_BYTES) || peek_u32(copy->room) != LOG_MAGIC) {
        cli_error(copy->from, "Invalid magic number: the file is not a transaction log");
        return CLI_USAGE;
    }
    printf("ZooKeeper Transactional Log File with dbid %" PRId64 " txnlog format version %" PRId32
           "\n",
           (int64_t)peek_u64(copy->room + 8), (int32_t)peek_u32(copy->room + 4));
    copy->offset = LOG_HEADER_BYTES;
    next = copy_write(copy, LOG_HEADER_BYTES);
    while (next == COPY_CONTINUE) {
        next = copy_record(copy);
    }
    if (next == COPY_DONE) {
        memset(copy->room, 0, LOG_HEAD_BYTES);
        next = copy_write(copy, LOG_HEAD_BYTES);
    }
    return next != COPY_FAILED ? CLI_OK : CLI_VIOLATED;
}

/* Prints an error on failure. The caller closes copy->in in either case. */
static bool copy_open(struct log_copy *copy)
{
    copy->in = fopen(copy->from, "rb");
    if (copy->in == NULL || fseeko(copy->in, 0, SEEK_END) != 0) {
        cli_error(copy->from, strerror(errno));
        return false;
    }
    copy->size = (uint64_t)ftello(copy->in);
    (void)fseek(copy->in, 0, SEEK_SET);
    return true;
}

int log_copy_dump(const char *path)
{
    struct log_copy copy = {.from = path, .verbose = true, .until = -1};
    int code = copy_open(&copy) ? copy_all(&copy) : CLI_USAGE;

    if (copy.in != NULL) {
        (void)fclose(copy.in);
    }
    free(copy.room);
    return code == CLI_OK && copy.corrupt ? CLI_VIOLATED : code;
}

/* The copy is closed to other users, and to the group if the original is. NULL: see errno. */
static FILE *copy_create(const struct log_copy *copy)
{
    struct stat original;
    int fd = -1;

    if (fstat(fileno(copy->in), &original) == 0) {
        fd =
            owner_open(copy->to, O_WRONLY | O_EXCL, OWNER_FILE_MODE & (original.st_mode | S_IRWXU));
    }
    return fd < 0 ? NULL : fdopen(fd, "wb");
}

static int copy_files(struct log_copy *copy)
{
    int code;

    if (!copy_open(copy) || !cli_can_write(copy->to)) {
        return CLI_USAGE;
    }
    copy->out = copy_create(copy);
    if (copy->out == NULL) {
        cli_error(copy->to, errno == EEXIST
                                ? "the file already exists; choose another name for the copy"
                                : strerror(errno));
        return CLI_USAGE;
    }
    code = copy_all(copy);
    if (code == CLI_OK && (fflush(copy->out) != 0 || fsync(fileno(copy->out)) != 0)) {
        cli_error(copy->to, strerror(errno));
        code = CLI_VIOLATED;
    }
    if (code != CLI_OK || copy->aborted) {
        (void)unlink(copy->to); /* remove the incomplete copy */
    } else if (copy->sums) {
        printf("Recovery file %s has been written with %" PRIu64 " fixed CRC error(s)\n", copy->to,
               copy->repaired);
    }
    return code;
}

enum {
    OPTION_SUMS,
    OPTION_YES,
    OPTION_VERBOSE,
    OPTION_UNTIL
};
static const struct cli_option copy_options[] = {
    {"sums", 0, NULL, "repair bad checksums; asks before each repair"},
    {"yes", 'y', NULL, "with --sums: repair without asking"},
    {"verbose", 'v', NULL, "print each transaction that is copied"},
    {"until", 0, "ZXID",
     "omit the transactions after ZXID, which\n"
     "must be in the log"},
};

static bool copy_take(struct log_copy *copy, int option, const char *value)
{
    char *end = NULL;

    if (option == OPTION_SUMS) {
        copy->sums = true;
    } else if (option == OPTION_YES) {
        copy->yes = true;
    } else if (option == OPTION_VERBOSE) {
        copy->verbose = true;
    } else if (option == OPTION_UNTIL) {
        errno = 0;
        copy->until = strtoll(value, &end, 0);
        if (errno != 0 || end == value || *end != '\0' || copy->until < 0) {
            cli_error(value, "expected a zxid, such as 0x100000002");
            return false;
        }
    } else if (copy->from == NULL) {
        copy->from = value;
    } else if (copy->to == NULL) {
        copy->to = value;
    } else {
        cli_error(value, "unexpected argument");
        return false;
    }
    return true;
}

static int copy_main(const struct cli_command *command, int argc, char **argv)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    struct log_copy copy = {.until = -1};
    const char *value;
    int option;
    int code;

    while ((option = cli_next(&parse, &value)) != CLI_END) {
        if (option == CLI_HELP || option == CLI_BAD) {
            return option == CLI_HELP ? CLI_OK : CLI_USAGE;
        }
        if (!copy_take(&copy, option, value)) {
            return CLI_USAGE;
        }
    }
    if (copy.to == NULL) {
        cli_error("log-copy",
                  "expected two arguments: the transaction log and the name of the copy");
        return CLI_USAGE;
    }
    code = copy_files(&copy);
    if (copy.in != NULL) {
        (void)fclose(copy.in);
    }
    if (copy.out != NULL && fclose(copy.out) != 0 && code == CLI_OK) {
        cli_error(copy.to, strerror(errno));
        code = CLI_VIOLATED;
    }
    free(copy.room);
    return code;
}

const struct cli_command cli_log_copy = {
    .name = "log-copy",
    .usage = "log-copy [--sums [--yes]] [--until ZXID] [--verbose] FILE NEW",
    .summary = "Writes a repaired or truncated copy of a transaction log. FILE is the log, which\n"
               "is not changed, and NEW is the copy. If a server has lost data, use\n"
               "`terrarium recover` instead, because it also examines the server's other files.\n"
               "Exit code 1 means that NEW was not written.",
    .example = "terrarium log-copy --sums data/version-2/log.100000001 log.fixed",
    .page = "docs/operate/recover.md",
    CLI_OPTIONS(copy_options),
    .run = copy_main,
};
