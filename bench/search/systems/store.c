/* store.c - a small store with a log, snapshots and compaction. usage: store DIRECTORY MUTANT
 *
 * It speaks the lines of held-out/systems/client.py. Each text that ends in -result or -sync names
 * a mutant, which ignores the result of that call or omits that sync. `none` is the correct store.
 *
 * The file `snapshot` has a generation and records, and log.GENERATION has the later records. */
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PORT        7000
#define KEYS        65u /* k1 to k64 */
#define LINE_BYTES  (1u << 20)
#define CLIENTS     64u
#define LOG_RECORDS 40u /* a compaction follows */

struct header {
    uint32_t checksum, key, length;
};

static const char *mutant;
static char *values[KEYS];
static uint32_t generation, log_records;
static int log_file = -1, folder;
static off_t log_length;
static struct {
    struct header header;
    char value[LINE_BYTES];
} record;

static bool is_mutant(const char *name)
{
    return strcmp(mutant, name) == 0;
}

static bool fails(bool failed, const char *check)
{
    return failed && !is_mutant(check);
}

_Noreturn static void stop(const char *what)
{
    perror(what);
    exit(1);
}

/* ---- records ---- */

static uint32_t record_checksum(void)
{
    uint32_t sum = record.header.key + 1;

    for (uint32_t i = 0; i < record.header.length; i++) {
        sum = sum * 31 + (uint8_t)record.value[i];
    }
    return sum;
}

static void set_value(uint32_t key, const char *value, size_t length)
{
    free(values[key]);
    values[key] = strndup(value, length);
}

static bool write_record(int file, uint32_t key, const char *value)
{
    const bool to_log = file == log_file;
    const size_t size = sizeof(struct header) + strlen(value);

    record.header = (struct header){.key = key, .length = (uint32_t)strlen(value)};
    memcpy(record.value, value, record.header.length);
    record.header.checksum = record_checksum();
    for (size_t done = 0; done < size;) {
        const ssize_t count = write(file, (const char *)&record + done, size - done);

        if (count < 0) {
            return is_mutant(to_log ? "log-write-result" : "snapshot-write-result");
        }
        done +=
            is_mutant(to_log ? "log-short-result" : "snapshot-short-result") ? size : (size_t)count;
    }
    return true;
}

/* False at the end of the file. */
static bool read_part(int file, void *to, size_t size, const char *check)
{
    const ssize_t count = read(file, to, size);

    if (fails(count < 0, check)) {
        stop("read");
    }
    return count == (ssize_t)size;
}

/* An incomplete record was never acknowledged, and nothing follows it. */
static void load_records(int file, const char *header_check, const char *value_check)
{
    while (read_part(file, &record.header, sizeof(record.header), header_check) &&
           record.header.key < KEYS && record.header.length <= LINE_BYTES &&
           read_part(file, record.value, record.header.length, value_check) &&
           record.header.checksum == record_checksum()) {
        set_value(record.header.key, record.value, record.header.length);
    }
    close(file);
}

/* ---- files ---- */

static const char *log_name(uint32_t number)
{
    static char name[20];

    snprintf(name, sizeof(name), "log.%u", number);
    return name;
}

static bool write_snapshot(uint32_t number)
{
    const int file = open("snapshot.new", O_WRONLY | O_CREAT | O_TRUNC, 0600);
    bool good = !fails(file < 0, "snapshot-create-result") &&
                !fails(write(file, &number, sizeof(number)) < 0, "generation-write-result");

    for (uint32_t key = 0; good && key < KEYS; key++) {
        good = values[key] == NULL || write_record(file, key, values[key]);
    }
    good =
        good && (is_mutant("snapshot-sync") || !fails(fsync(file) != 0, "snapshot-fsync-result"));
    return !fails(close(file) != 0, "snapshot-close-result") && good;
}

/* After a failure, the old files stay in use. */
static bool compact(void)
{
    if (!write_snapshot(generation + 1) ||
        fails(rename("snapshot.new", "snapshot") != 0, "rename-result")) {
        unlink("snapshot.new");
        return false;
    }
    close(log_file);
    log_file = open(log_name(++generation), O_WRONLY | O_CREAT | O_TRUNC | O_APPEND, 0600);
    if (fails(log_file < 0, "log-create-result")) {
        stop("creating a log");
    }
    if (!is_mutant("folder-sync") && fails(fsync(folder) != 0, "folder-fsync-result")) {
        stop("syncing the folder");
    }
    if (fails(unlink(log_name(generation - 1)) != 0 && errno != ENOENT, "log-remove-result")) {
        perror("removing a log");
    }
    log_records = 0;
    log_length = 0;
    return true;
}

static int open_if_present(const char *name, const char *check)
{
    const int file = open(name, O_RDONLY);

    if (fails(file < 0 && errno != ENOENT, check)) {
        stop(name);
    }
    return file;
}

/* The data may be only in the page cache, so it is written again before a client sees it. */
static void recover(void)
{
    int file = open_if_present("snapshot", "snapshot-open-result");

    if (file >= 0) {
        (void)read_part(file, &generation, sizeof(generation), "generation-read-result");
        load_records(file, "snapshot-header-read-result", "snapshot-value-read-result");
    }
    file = open_if_present(log_name(generation), "log-open-result");
    if (file >= 0) {
        load_records(file, "log-header-read-result", "log-value-read-result");
    }
    if (!compact()) {
        stop("compacting");
    }
}

static bool put(uint32_t key, const char *value)
{
    if (!write_record(log_file, key, value)) {
        if (fails(ftruncate(log_file, log_length) != 0, "log-truncate-result")) {
            stop("truncating the log");
        }
        return false;
    }
    if (!is_mutant("log-sync") && fails(fdatasync(log_file) != 0, "log-fsync-result")) {
        stop("syncing the log");
    }
    log_length = lseek(log_file, 0, SEEK_END);
    set_value(key, value, strlen(value));
    if (++log_records % LOG_RECORDS == 0) {
        (void)compact();
    }
    return true;
}

/* ---- requests ---- */

static void answer(int connection, const char *line)
{
    static char reply[LINE_BYTES + 8];
    char *rest;
    const uint32_t key = (uint32_t)strtoul(line + strlen("get k"), &rest, 10) % KEYS;
    const char *found = values[key] == NULL ? "0" : values[key];
    const bool writes =
        line[0] == 'p' || (line[0] == 'c' && strtol(rest, &rest, 10) == strtol(found, NULL, 10));

    snprintf(reply, sizeof(reply), "ok %s\n", line[0] == 'p' ? "0" : found);
    if (writes && !put(key, rest + 1)) {
        snprintf(reply, sizeof(reply), "error the log cannot be written\n");
    }
    (void)send(connection, reply, strlen(reply), 0);
}

/* A client has one request at a time. False if its connection has ended. */
static bool receive(int connection, char *line, size_t *length)
{
    const ssize_t count = recv(connection, line + *length, LINE_BYTES - *length, 0);

    *length = count <= 0 ? 0 : *length + (size_t)count;
    if (*length > 0 && line[*length - 1] == '\n') {
        line[*length - 1] = 0;
        *length = 0;
        answer(connection, line);
    }
    return count > 0;
}

_Noreturn static void serve(int listener)
{
    static char lines[CLIENTS][LINE_BYTES];
    struct pollfd sockets[CLIENTS + 1];
    size_t lengths[CLIENTS] = {0};

    for (uint32_t i = 0; i <= CLIENTS; i++) {
        sockets[i] = (struct pollfd){.fd = i == CLIENTS ? listener : -1, .events = POLLIN};
    }
    for (uint32_t next = 0;;) {
        poll(sockets, CLIENTS + 1, -1);
        for (uint32_t i = 0; i < CLIENTS; i++) {
            if (sockets[i].revents != 0 && !receive(sockets[i].fd, lines[i], &lengths[i])) {
                close(sockets[i].fd);
                sockets[i].fd = -1;
            }
        }
        if (sockets[CLIENTS].revents != 0) { /* the oldest connection makes room */
            close(sockets[next].fd);
            sockets[next].fd = accept(listener, NULL, NULL);
            lengths[next] = 0;
            next = (next + 1) % CLIENTS;
        }
    }
}

int main(int argc, char **argv)
{
    const struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(PORT)};
    const int listener = socket(AF_INET, SOCK_STREAM, 0);

    if (argc != 3 || chdir(argv[1]) != 0) {
        stop("usage: store DIRECTORY MUTANT");
    }
    mutant = argv[2];
    folder = open(".", O_RDONLY);
    signal(SIGPIPE, SIG_IGN);
    recover();
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    // NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): -1 fails with EBADF
    if (bind(listener, (const struct sockaddr *)&address, sizeof(address)) != 0 ||
        listen(listener, CLIENTS) != 0) {
        stop("listening");
    }
    serve(listener);
}
