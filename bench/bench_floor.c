/* bench_floor - the lower bound on this machine for one write at a time: network and disk only.
 *
 * Usage: bench_floor DIRECTORY [SERVERS [SECONDS [SIZE [DIRECT]]]]
 * Defaults: 3 servers, 2 seconds, 1024 bytes, DIRECT 0.
 *
 * Processes exchange messages of ZooKeeper's sizes over TCP, and write and sync a log as its
 * servers do. There is no tree, session or checksum. The client sends a request to a follower,
 * which forwards it to the leader. The leader proposes it to all followers, writes its own log, and
 * responds once a quorum has synced. A single server just writes, syncs and responds. The logs are
 * created in DIRECTORY, prefilled with zeros and unlinked immediately. With DIRECT 1, writes bypass
 * the page cache, in blocks of 4 KiB.
 *
 * Prints a JSON object with the keys of `terrarium bench --json`. */
#define _GNU_SOURCE 1 /* O_DIRECT */

#include "bench/bench.h"
#include "cli/bench/load/bench_histogram.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <inttypes.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#define SERVERS_MAX 7u
#define LOG_BYTES   (UINT64_C(64) << 20)
#define BLOCK       UINT64_C(4096)
#define ROOM        (UINT64_C(4) << 20)

enum kind {
    REQUEST,
    PROPOSAL,
    ACK,
    COMMIT,
    REPLY,
};

/* In the first two bytes of each message. */
struct message {
    enum kind kind;
    uint8_t number; /* of the write, so that a late ACK is not taken for one of the next write */
};

/* Message sizes without the znode's data. */
static const size_t overhead[] = {
    [REQUEST] = 53, [PROPOSAL] = 105, [ACK] = 20, [COMMIT] = 20, [REPLY] = 88};
#define RECORD_OVERHEAD UINT64_C(98) /* of a transaction in the log */

static struct floor_plan {
    const char *directory;
    uint64_t servers, seconds, size;
    bool direct;
} plan = {.servers = 3, .seconds = 2, .size = 1024};

/* One end of a connection. */
struct link {
    int socket;
    uint8_t *in;
    size_t len;
};

struct log {
    int file;
    uint8_t *data;
    uint64_t at;
};

static size_t length(enum kind kind)
{
    return overhead[kind] + (kind == REQUEST || kind == PROPOSAL ? plan.size : 0);
}

static void say(struct link *link, enum kind kind, uint8_t number)
{
    static uint8_t message[ROOM];

    message[0] = (uint8_t)kind;
    message[1] = number;
    // NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): -1 fails with EBADF
    if (send(link->socket, message, length(kind), MSG_NOSIGNAL) != (ssize_t)length(kind)) {
        exit(0); /* the client has finished */
    }
}

/* Wait for data on any of the links, and return that link. */
static struct link *await(struct link *links, size_t count)
{
    struct pollfd polls[SERVERS_MAX + 1];
    ssize_t got;
    size_t i = 0;

    for (size_t k = 0; k < count; k++) {
        polls[k] = (struct pollfd){.fd = links[k].socket, .events = POLLIN};
    }
    while (count > 1 && poll(polls, count, -1) < 0) {
    }
    while (count > 1 && polls[i].revents == 0) {
        i++;
    }
    got = recv(links[i].socket, links[i].in + links[i].len, ROOM - links[i].len, 0);
    if (got <= 0) {
        exit(0);
    }
    links[i].len += (size_t)got;
    return &links[i];
}

/* Take a whole message, if there is one. */
static bool take(struct link *link, struct message *message)
{
    size_t len;

    if (link->len == 0 || link->len < length((enum kind)link->in[0])) {
        return false;
    }
    *message = (struct message){.kind = (enum kind)link->in[0], .number = link->in[1]};
    len = length(message->kind);
    link->len -= len;
    memmove(link->in, link->in + len, link->len);
    return true;
}

static struct log open_log(void)
{
    struct log log = {.file = -1};
    char path[4096];

    (void)snprintf(path, sizeof path, "%s/floor.%d", plan.directory, (int)getpid());
    log.file = open(path, O_RDWR | O_CREAT | O_EXCL | (plan.direct ? O_DIRECT : 0), 0600);
    must(log.file >= 0, "cannot create the log");
    (void)unlink(path);
    log.data = aligned_alloc(BLOCK, ROOM);
    must(log.data != NULL, "out of memory");
    memset(log.data, 0, ROOM);
    for (uint64_t at = 0; at < LOG_BYTES; at += ROOM) {
        must(pwrite(log.file, log.data, ROOM, (off_t)at) == (ssize_t)ROOM,
             "cannot preallocate the log");
    }
    must(fsync(log.file) == 0, "cannot fsync the log");
    return log;
}

static void append(struct log *log)
{
    uint64_t len = plan.size + RECORD_OVERHEAD;
    uint64_t from = log->at;
    uint64_t wanted = len;

    if (plan.direct) { /* write whole blocks; the last partial block is rewritten */
        from = log->at / BLOCK * BLOCK;
        wanted = (log->at + len - from + BLOCK - 1) / BLOCK * BLOCK;
    }
    must(pwrite(log->file, log->data, wanted, (off_t)from) == (ssize_t)wanted &&
             fdatasync(log->file) == 0,
         "cannot write the log");
    log->at = log->at + len + ROOM < LOG_BYTES ? log->at + len : 0;
}

/* ---- the processes ---- */

static void run_alone(struct link *client)
{
    struct log log = open_log();
    struct message message;

    say(client, REPLY, 0); /* ready */
    while (true) {
        (void)await(client, 1);
        while (take(client, &message)) {
            append(&log);
            say(client, REPLY, 0);
        }
    }
}

/* links: the leader; for the first follower also the client. */
static void run_follower(struct link *links, size_t count)
{
    struct log log = open_log();
    struct message message;

    say(&links[0], ACK, 0); /* ready */
    while (true) {
        struct link *from = await(links, count);

        while (take(from, &message)) {
            if (message.kind == REQUEST) {
                say(&links[0], REQUEST, 0);
            } else if (message.kind == PROPOSAL) {
                append(&log);
                say(&links[0], ACK, message.number);
            } else if (count > 1) {
                say(&links[1], REPLY, 0);
            }
        }
    }
}

static void tell_all(struct link *followers, size_t count, enum kind kind, uint8_t number)
{
    for (size_t i = 0; i < count; i++) {
        say(&followers[i], kind, number);
    }
}

static void run_leader(struct link *followers, size_t count)
{
    struct log log = open_log();
    size_t open = count; /* acks until the next COMMIT; the first signals readiness */
    struct message message;
    uint8_t number = 0;

    while (true) {
        struct link *from = await(followers, count);

        while (take(from, &message)) {
            if (message.kind == REQUEST) {
                tell_all(followers, count, PROPOSAL, ++number);
                append(&log);
                open = count / 2; /* a quorum, together with the leader */
            } else if (message.number == number && open > 0 && --open == 0) {
                tell_all(followers, count, COMMIT, number);
            }
        }
    }
}

/* ---- connections, and the client ---- */

static void connect_pair(struct link *one, struct link *other)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof address;
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    int yes = 1;

    one->socket = socket(AF_INET, SOCK_STREAM, 0);
    // NOLINTBEGIN(clang-analyzer-unix.StdCLibraryFunctions): -1 fails with EBADF
    must(bind(listener, (struct sockaddr *)&address, len) == 0 && listen(listener, 1) == 0 &&
             getsockname(listener, (struct sockaddr *)&address, &len) == 0 &&
             connect(one->socket, (struct sockaddr *)&address, len) == 0,
         "cannot open a loopback connection");
    // NOLINTEND(clang-analyzer-unix.StdCLibraryFunctions)
    other->socket = accept(listener, NULL, NULL);
    (void)close(listener);
    (void)setsockopt(one->socket, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    (void)setsockopt(other->socket, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    one->in = malloc(ROOM);
    one->len = 0;
    other->in = malloc(ROOM);
    other->len = 0;
    must(one->in != NULL && other->in != NULL, "out of memory");
}

/* Fork a child that is killed when this process exits. */
static bool is_child(pid_t *pid)
{
    pid_t parent = getpid();

    *pid = fork();
    must(*pid >= 0, "cannot start a process");
    if (*pid == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
        must(getppid() == parent, "the parent process exited during startup");
    }
    return *pid == 0;
}

/* Returns the client's end. */
static struct link *start(pid_t *pids)
{
    static struct link client;
    static struct link followers[SERVERS_MAX]; /* at the leader */
    static struct link leaders[SERVERS_MAX]
                              [2]; /* at each follower; the first one has the client too */

    connect_pair(&client, &leaders[0][1]);
    if (plan.servers == 1) {
        if (is_child(&pids[0])) {
            run_alone(&leaders[0][1]);
        }
        return &client;
    }
    for (size_t i = 0; i + 1 < plan.servers; i++) {
        connect_pair(&followers[i], &leaders[i][0]);
    }
    for (size_t i = 0; i + 1 < plan.servers; i++) {
        if (is_child(&pids[i])) {
            run_follower(leaders[i], i == 0 ? 2 : 1);
        }
    }
    if (is_child(&pids[plan.servers - 1])) {
        run_leader(followers, plan.servers - 1);
    }
    return &client;
}

static void measure(struct link *client, struct bench_histogram *latency)
{
    uint64_t before_ns;
    uint64_t end_ns;
    struct message message;

    while (!take(client, &message)) { /* all are ready */
        (void)await(client, 1);
    }
    before_ns = bench_wall_ns();
    end_ns = before_ns + plan.seconds * 1000000000;
    while (before_ns < end_ns) {
        uint64_t now_ns;

        say(client, REQUEST, 0);
        while (!take(client, &message)) {
            (void)await(client, 1);
        }
        now_ns = bench_wall_ns();
        bench_histogram_add(latency, now_ns - before_ns);
        before_ns = now_ns;
    }
}

int main(int argc, char **argv)
{
    static struct bench_histogram latency;
    pid_t pids[SERVERS_MAX] = {0};
    struct link *client;

    must(argc > 1 && argc < 7, "usage: bench_floor DIRECTORY [SERVERS [SECONDS [SIZE [DIRECT]]]]");
    plan.directory = argv[1];
    plan.servers = argc > 2 ? strtoull(argv[2], NULL, 10) : plan.servers;
    plan.seconds = argc > 3 ? strtoull(argv[3], NULL, 10) : plan.seconds;
    plan.size = argc > 4 ? strtoull(argv[4], NULL, 10) : plan.size;
    plan.direct = argc > 5 && strcmp(argv[5], "1") == 0;
    must(plan.servers % 2 == 1 && plan.servers <= SERVERS_MAX && plan.seconds > 0 &&
             plan.size < ROOM / 2,
         "SERVERS must be 1, 3, 5 or 7, SECONDS at least 1, and SIZE below 2 MiB");
    client = start(pids);
    measure(client, &latency);
    for (size_t i = 0; i < plan.servers; i++) {
        (void)kill(pids[i], SIGKILL);
        (void)waitpid(pids[i], NULL, 0);
    }
    (void)printf("{\"operations\": %" PRIu64 ", \"per_second\": %" PRIu64 ", \"p50_us\": %" PRIu64
                 ", \"p99_us\": %" PRIu64 ", \"p999_us\": %" PRIu64 ", \"max_us\": %" PRIu64 "}\n",
                 latency.count, latency.count / plan.seconds,
                 bench_histogram_at(&latency, 500000) / 1000,
                 bench_histogram_at(&latency, 990000) / 1000,
                 bench_histogram_at(&latency, 999000) / 1000, latency.max / 1000);
    return 0;
}
