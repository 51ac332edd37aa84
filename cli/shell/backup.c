/* backup.c - `terrarium backup`: downloads a snapshot from the admin port.
 *
 * The file gets its name only when it is complete and durable, so a failed call leaves nothing that
 * looks like a backup. It has all data, so only its owner may read it. */
#define _GNU_SOURCE /* mkostemp */
#include "base/strings.h"
#include "cli/cli.h"
#include "cli/shell/admin_link.h"
#include "command/files.h"
#include "command/json.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define BACKUP_WAIT_S 3600u /* the server responds only when it has written the snapshot */

struct backup {
    struct admin_link link;
    const char *directory;
    char draft[PATH_MAX];
    char path[PATH_MAX];
    uint64_t zxid, size_bytes;
};

/* A server finds the format of a snapshot by the end of its name. */
static const char *backup_suffix(uint8_t first_byte)
{
    switch (first_byte) {
    case 0x1f:
        return ".gz";
    case 0x82:
        return ".snappy";
    default:
        return "";
    }
}

/* Take the name and the size of the file from the response. Prints an error on failure. */
static bool backup_describe(struct backup *self, const struct admin_response *response)
{
    struct span zxid = admin_response_header(response, "last_zxid");
    struct span size = admin_response_header(response, "snapshot_size");
    char why[1024];

    if (response->status != 200) {
        admin_response_explain(response, "snapshot", why, sizeof why);
        cli_error(self->link.address, why);
        return false;
    }
    if (!span_cut_prefix(&zxid, "0x") || text_parse_hex(zxid, &self->zxid) != ERR_OK ||
        text_parse_u64(size, &self->size_bytes) != ERR_OK || response->body.len == 0) {
        cli_error(self->link.address, "the response is not a snapshot; specify the port of the "
                                      "AdminServer (admin.serverPort, default: 8080)");
        return false;
    }
    snprintf(self->path, sizeof self->path, "%s/snapshot.%" PRIx64 "%s", self->directory,
             self->zxid, backup_suffix(response->body.at[0]));
    return true;
}

/* Write `piece` and the rest of the response to the draft. Prints an error on failure. */
static bool backup_copy(const struct backup *self, struct span piece, int from, int to)
{
    static uint8_t buffer[1u << 16];
    uint64_t copied_bytes = 0;

    while (piece.len > 0 && copied_bytes <= self->size_bytes) {
        ssize_t more;

        if (!cli_write_all(to, piece)) {
            cli_error(self->path, strerror(errno));
            return false;
        }
        copied_bytes += piece.len;
        more = recv(from, buffer, sizeof buffer, 0);
        piece = span_make(buffer, more > 0 ? (size_t)more : 0);
    }
    if (copied_bytes != self->size_bytes) {
        cli_error(self->link.address, "the download was interrupted, and no backup was saved");
    }
    return copied_bytes == self->size_bytes;
}

/* Make the draft durable under its final name. Prints an error on failure. */
static bool backup_commit(const struct backup *self, int draft)
{
    int directory = open(self->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool good = directory >= 0 && fsync(draft) == 0 && rename(self->draft, self->path) == 0 &&
                fsync(directory) == 0;

    if (!good) {
        cli_error(self->path, strerror(errno));
    }
    if (directory >= 0) {
        close(directory);
    }
    return good;
}

static bool backup_download(struct backup *self, int draft)
{
    static struct admin_response response;
    int socket = admin_link_begin(&self->link, "GET", "snapshot", &response);
    bool good;

    if (socket < 0) {
        return false;
    }
    good = backup_describe(self, &response) && backup_copy(self, response.body, socket, draft);
    close(socket);
    return good && backup_commit(self, draft);
}

static void backup_print(const struct backup *self, bool as_json)
{
    if (as_json) {
        struct json json = json_begin_file(stdout);

        json_put_text(&json, "file", span_text(self->path));
        json_put_u64(&json, "last_zxid", self->zxid);
        json_put_u64(&json, "bytes", self->size_bytes);
        json_end_line(&json);
    } else {
        printf("saved %s (%" PRIu64 " bytes)\n", self->path, self->size_bytes);
    }
}

static int backup_run(struct backup *self, bool as_json)
{
    int draft = -1;
    bool good;

    self->link.wait_s = BACKUP_WAIT_S;
    snprintf(self->draft, sizeof self->draft, "%s/.incomplete-backup-of-terrarium.XXXXXX",
             self->directory); /* no shorter than the final name, which then fits too */
    if (mkdir(self->directory, S_IRWXU) == 0 || errno == EEXIST) {
        draft = mkostemp(self->draft, O_CLOEXEC);
    }
    if (draft < 0) {
        cli_error(self->directory, strerror(errno));
        return CLI_USAGE;
    }
    good = backup_download(self, draft);
    close(draft);
    if (!good) {
        (void)unlink(self->draft);
        return CLI_VIOLATED;
    }
    backup_print(self, as_json);
    return CLI_OK;
}

/* ---- the command line ---- */

enum backup_option {
    OPTION_JSON = ADMIN_LINK_OPTIONS
};

static int backup_main(const struct cli_command *command, int argc, char **argv)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    struct admin_link_words words = {.address = NULL};
    struct backup self = {.directory = NULL};
    bool as_json = false;
    const char *value;
    int option;

    while ((option = cli_next(&parse, &value)) != CLI_END) {
        if (option == CLI_HELP || option == CLI_BAD) {
            return option == CLI_HELP ? CLI_OK : CLI_USAGE;
        }
        if (option == ADMIN_LINK_USER) {
            words.user = value;
        } else if (option == ADMIN_LINK_CONFIG) {
            words.config = value;
        } else if (option == OPTION_JSON) {
            as_json = true;
        } else if (self.directory == NULL) {
            self.directory = value;
        } else if (words.address == NULL) {
            words.address = value;
        } else {
            cli_error(value, "unexpected argument");
            return CLI_USAGE;
        }
    }
    if (self.directory == NULL) {
        cli_error("backup", "specify the directory for the backup");
        return CLI_USAGE;
    }
    return admin_link_init(&self.link, "backup", &words) ? backup_run(&self, as_json) : CLI_USAGE;
}

static const struct cli_option backup_options[] = {
    ADMIN_LINK_OPTION_ROWS,
    {.name = "json", .help = "print the result as JSON"},
};

const struct cli_command cli_backup = {
    .name = "backup",
    .usage = "backup [--config PATH | --user USER[:PASSWORD]] [--json] DIRECTORY [HOST[:PORT]]",
    .summary = "Saves all data of a running server as DIRECTORY/snapshot.ZXID. On the server's\n"
               "host, run it as root or as the server's user, who can read the server's token.\n"
               "HOST:PORT is the AdminServer of another server.\n"
               "Exit code 1 means that no backup was saved.",
    CLI_OPTIONS(backup_options),
    .example = "terrarium backup /var/backups/terrarium\n"
               "terrarium backup --user super backups zk1:8080",
    .page = "docs/operate/recover.md",
    .run = backup_main,
};
