/* two_bugs.c - a small `kv` store with bugs that its arguments turn on, and its client program.
 *
 * usage: two_bugs DIRECTORY [BUG...]    the server
 *        two_bugs                       the client
 *
 * The server appends each write to a log, which it rewrites at its start and when it has grown. */
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define KEYS        64
#define RECORDS_MAX 6
#define JUMP_MAX_S  1800
#define SLOTS       2

struct request {
    long type, key, from, to; /* the type is 'r', 'w' or 'c' */
};
struct reply {
    long value;
    char error[56];
};
struct record {
    long key, value;
    char padding[360]; /* so that a record can span two sectors */
    long checksum;
};

static char **bugs;
static long values[KEYS];
static int log_file = -1;
static int records;
static const char *refusal;

static bool has(const char *bug)
{
    for (char **it = bugs; *it != NULL; it++) {
        if (strcmp(*it, bug) == 0) {
            return true;
        }
    }
    return false;
}

static void need(bool ok, const char *what)
{
    if (!ok) {
        fprintf(stderr, "%s: %s\n", what, strerror(errno));
        exit(1);
    }
}

static void set_timeout(int link, long timeout_ms)
{
    const struct timeval time = {timeout_ms / 1000, timeout_ms % 1000 * 1000};

    setsockopt(link, SOL_SOCKET, SO_RCVTIMEO, &time, sizeof(time));
    setsockopt(link, SOL_SOCKET, SO_SNDTIMEO, &time, sizeof(time));
}

/* ---- the files ---- */

static long checksum_of(long key, long value)
{
    return value * KEYS + key + 12345;
}

static bool append(int file, long key, long value)
{
    const struct record record = {key, value, .checksum = checksum_of(key, value)};

    return write(file, &record, sizeof(record)) == sizeof(record);
}

static void compact(bool syncs_folder)
{
    const int file =
        open("log.new", O_WRONLY | O_CREAT | (has("leftover") ? O_EXCL : O_TRUNC), 0600);
    const int folder = open(".", O_RDONLY);

    need(file >= 0, "creating log.new");
    for (long key = 0; key < KEYS; key++) {
        need(values[key] == 0 || append(file, key, values[key]), "writing log.new");
    }
    need(fdatasync(file) == 0 && rename("log.new", "log") == 0, "replacing the log");
    need(!syncs_folder || fsync(folder) == 0, "syncing the folder");
    close(folder);
    close(log_file);
    log_file = file;
    records = 0;
}

static void await_clock(void)
{
    struct stat status;

    while (has("clock-wait") && stat("log", &status) == 0 &&
           labs(time(NULL) - status.st_mtime) > JUMP_MAX_S) {
        fprintf(stderr, "the clock is %ld s away from the last write\n",
                labs(time(NULL) - status.st_mtime));
        sleep(1);
    }
}

static void recover(void)
{
    FILE *file = fopen("log", "r");
    struct record record;
    size_t size = 0;

    need(file != NULL || errno == ENOENT, "opening the log");
    while (file != NULL && (size = fread(&record, 1, sizeof(record), file)) == sizeof(record) &&
           record.checksum == checksum_of(record.key, record.value)) {
        values[record.key] = record.value;
        records++;
    }
    need(file == NULL || (!ferror(file) && fclose(file) == 0), "reading the log");
    while (size > 0 && has("torn-loop")) {
        fprintf(stderr, "waiting for the rest of record %d\n", records);
        sleep(1);
    }
    if (size > 0 && has("torn-exit")) {
        fprintf(stderr, "bad checksum in record %d\n", records);
        exit(1);
    }
    await_clock();
    refusal = access("lock", F_OK) == 0 ? "the database is locked" : NULL;
    compact(true);
}

static bool sync_log(void)
{
    while (!has("no-sync") && fdatasync(log_file) != 0) {
        if (!has("sync-again")) {
            return false;
        }
        usleep(100000);
    }
    return true;
}

static void store(long key, long value)
{
    bool saved;

    if (++records >= RECORDS_MAX) {
        values[key] = value;
        compact(!has("no-folder-sync"));
        return;
    }
    if (has("lock-file")) {
        close(open("lock", O_WRONLY | O_CREAT, 0600));
    }
    saved = (append(log_file, key, value) || has("unchecked-write")) && sync_log();
    if (has("lock-file")) {
        unlink("lock");
    }
    if (!saved && has("deadlock")) {
        pause();
    }
    if (!saved && has("read-only")) {
        refusal = "the database is read-only";
        return;
    }
    need(saved, "writing the log");
    values[key] = value;
}

/* ---- the server ---- */

/* False if the request has not arrived. */
static bool answer(int link)
{
    struct request request;
    struct reply reply = {0};

    set_timeout(link, 100);
    if (recv(link, &request, sizeof(request), MSG_WAITALL) != sizeof(request)) {
        return false;
    }
    await_clock();
    reply.value = values[request.key];
    if (request.type == 'w' || (request.type == 'c' && reply.value == request.from)) {
        if (refusal == NULL) {
            store(request.key, request.to);
        }
        snprintf(reply.error, sizeof(reply.error), "%s", refusal == NULL ? "" : refusal);
    }
    send(link, &reply, sizeof(reply), 0);
    return true;
}

static void serve(void)
{
    const struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(7000)};
    const int listener = socket(AF_INET, SOCK_STREAM, 0);

    fputs("warning: unable to use huge pages\n", stderr);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    need(bind(listener, (const struct sockaddr *)&address, sizeof(address)) == 0 &&
             listen(listener, 4096) == 0,
         "listening");
    poll(&(struct pollfd){listener, POLLIN, 0}, 1, 1); /* its port now counts as open */
    recover();
    fputs("ready\n", stderr);
    for (int slots = SLOTS; slots > 0;) {
        const int link = accept(listener, NULL, NULL);

        slots -= !answer(link) && has("slot-leak") ? 1 : 0;
        close(link);
    }
    pause();
}

/* ---- the client ---- */

/* The first number after the name; 0 if the line lacks that. */
static long member(const char *line, const char *name)
{
    const char *at = strstr(line, name);

    return at == NULL ? 0 : strtol(at + strcspn(at, "0123456789"), NULL, 10);
}

static struct reply call(const struct addrinfo *server, const struct request *request,
                         long timeout_ms)
{
    const int link = socket(AF_INET, SOCK_STREAM, 0);
    struct reply reply = {0};

    set_timeout(link, timeout_ms);
    errno = ECONNRESET;
    if (connect(link, server->ai_addr, server->ai_addrlen) != 0 ||
        send(link, request, sizeof(*request), 0) < 0 ||
        recv(link, &reply, sizeof(reply), MSG_WAITALL) != sizeof(reply)) {
        snprintf(reply.error, sizeof(reply.error), "%s",
                 errno == EAGAIN || errno == EINPROGRESS ? "timed out" : strerror(errno));
    }
    close(link);
    return reply;
}

static void drive(void)
{
    struct addrinfo *server;
    char line[512];

    need(getaddrinfo("n1", "7000", &(struct addrinfo){.ai_family = AF_INET}, &server) == 0, "n1");
    while (fgets(line, sizeof(line), stdin) != NULL) {
        const char *type = strstr(line, "\"cas\"") != NULL     ? "cas"
                           : strstr(line, "\"write\"") != NULL ? "write"
                                                               : "read";
        const struct request request = {type[0], member(line, "\"key\"") % KEYS,
                                        member(line, "\"from\""),
                                        member(line, type[0] == 'c' ? "\"to\"" : "\"value\"")};
        const struct reply reply = call(server, &request, member(line, "\"timeout_ms\"") * 3 / 4);

        printf("{\"body\":{\"in_reply_to\":%ld,\"value\":%ld,", member(line, "\"msg_id\""),
               reply.value);
        if (reply.error[0] != 0) {
            printf("\"type\":\"error\",\"code\":13,\"text\":\"%s\"}}\n", reply.error);
        } else if (type[0] == 'c' && reply.value != request.from) {
            printf("\"type\":\"error\",\"code\":22}}\n");
        } else {
            printf("\"type\":\"%s_ok\"}}\n", type);
        }
        fflush(stdout);
    }
    freeaddrinfo(server);
}

int main(int argc, char **argv)
{
    signal(SIGPIPE, SIG_IGN);
    if (argc == 1) {
        drive();
        return 0;
    }
    bugs = argv + 2;
    need(chdir(argv[1]) == 0, argv[1]);
    serve();
    return 0;
}
