/* journal.c - a key-value server with one node, a thread for each client, and group commit.
 *
 * usage: server DIRECTORY. client.c describes the protocol. Keys have the form kNUMBER. */
#include <err.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum {
    KEYS_MAX = 4096,
    COMPACT_EVERY = 25,
    MISMATCH = 22
};

struct record {
    uint32_t key, value, checksum;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t sync_done = PTHREAD_COND_INITIALIZER;
static uint32_t values[KEYS_MAX];
static uint64_t appended, durable, compacted; /* numbers of writes since the start */
static bool syncing;
static int directory, journal = -1;

static void check(bool success, const char *action)
{
    if (!success) {
        err(1, "cannot %s", action);
    }
}

static struct record record_make(uint32_t key, uint32_t value)
{
    uint64_t hash = (((uint64_t)key + 1) << 32 | value) * 0x9e3779b97f4a7c15;

    return (struct record){.key = key, .value = value, .checksum = hash >> 32};
}

static void append(const void *data, size_t size)
{
    for (size_t done = 0; done < size;) {
        ssize_t written = write(journal, (const char *)data + done, size - done);

        check(written > 0, "write");
        done += (size_t)written;
    }
}

static void compact(void)
{
    struct record records[KEYS_MAX];
    size_t count = 0;

    for (uint32_t key = 0; key < KEYS_MAX; key++) {
        if (values[key] != 0) {
            records[count++] = record_make(key, values[key]);
        }
    }
    close(journal);
    journal = open("journal.new", O_WRONLY | O_CREAT | O_TRUNC, 0600);
    check(journal >= 0, "create a journal");
    append(records, count * sizeof *records);
    check(fsync(journal) == 0, "sync the new journal");
    check(rename("journal.new", "journal") == 0, "rename");
    check(fsync(directory) == 0, "sync the directory");
    durable = compacted = appended;
}

/* The compaction drops a torn record, and makes records in the page cache durable. */
static void recover(void)
{
    FILE *file = fopen("journal", "a+");
    struct record record;

    check(file != NULL, "open the journal");
    while (fread(&record, sizeof record, 1, file) == 1 && record.key < KEYS_MAX &&
           record.checksum == record_make(record.key, record.value).checksum) {
        values[record.key] = record.value;
    }
    check(!ferror(file), "read the journal");
    fclose(file);
    compact();
}

/* Other threads append during the fsync, and share the next one. */
static void sync_group(void)
{
    uint64_t covered = appended;

    syncing = true;
    pthread_mutex_unlock(&mutex);
    check(fdatasync(journal) == 0, "sync the journal");
    pthread_mutex_lock(&mutex);
    syncing = false;
    durable = covered;
    if (appended - compacted >= COMPACT_EVERY) {
        compact();
    }
    pthread_cond_broadcast(&sync_done);
}

static void await_durable(uint64_t count)
{
    while (durable < count) {
        if (syncing) {
            pthread_cond_wait(&sync_done, &mutex);
        } else {
            sync_group();
        }
    }
}

static void execute(int client, const char *type, struct record record, uint32_t expected)
{
    pthread_mutex_lock(&mutex);
    uint32_t found = values[record.key];
    bool reads = strcmp(type, "read") == 0;
    bool mismatch = strcmp(type, "cas") == 0 && found != expected;

    if (!reads && !mismatch) {
        append(&record, sizeof record);
        values[record.key] = record.value;
        appended++;
    }
    await_durable(appended);
    pthread_mutex_unlock(&mutex);
    dprintf(client, "%d %u\n", mismatch ? MISMATCH : 0, found);
}

static void *serve(void *client)
{
    char line[160];
    char type[8];
    uint32_t key;
    uint32_t value;
    uint32_t expected;

    while (fgets(line, sizeof line, client) != NULL && strchr(line, '\n') != NULL &&
           sscanf(line, "%7s k%u %u %u", type, &key, &value, &expected) == 4 && key < KEYS_MAX) {
        execute(fileno(client), type, record_make(key, value), expected);
    }
    fclose(client);
    return NULL;
}

int main(int argc, char **argv)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(7000)};
    int listener = socket(AF_INET, SOCK_STREAM, 0);

    signal(SIGPIPE, SIG_IGN);
    check(argc > 1 && chdir(argv[1]) == 0, "enter the data directory");
    directory = open(".", O_RDONLY);
    recover();
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    // NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): -1 fails with EBADF
    check(bind(listener, (struct sockaddr *)&address, sizeof address) == 0, "bind");
    check(listen(listener, 64) == 0, "listen");
    for (;;) {
        // NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): -1 fails with EBADF
        FILE *client = fdopen(accept(listener, NULL, NULL), "r");
        pthread_t thread;

        check(client != NULL, "accept");
        check(pthread_create(&thread, NULL, serve, client) == 0, "start a thread");
        pthread_detach(thread);
    }
}
