/* pbft_server.c - runs a replica of examples/pbft as an ordinary program, on UDP and a file.
 *
 * usage: pbft_server ID PEERS DATA BUG
 *
 * It needs no client: in each second, every replica receives the request that the wall clock names.
 * A ledger has room for only 63 requests, so the cluster stops deciding after that many seconds. */
#include "examples/pbft/pbft_wire.h"

#include <err.h>
#include <fcntl.h>
#include <inttypes.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#define PORT       "7000"
#define STATE_FILE "state"
#define NEW_FILE   "state.new"
#define TIMEOUT_US 400000u
#define SECOND_US  1000000u

struct server {
    struct pbft_config config;
    struct addrinfo *peers[PBFT_NODES_MAX];
    int socket, folder;
    void *replica;
    struct fx fx;
    struct bytes scratch;
    uint8_t input[BOOT_FILE_MAX];
};

static uint64_t clock_us(clockid_t clock)
{
    struct timespec now;

    clock_gettime(clock, &now);
    return (uint64_t)now.tv_sec * SECOND_US + (uint64_t)now.tv_nsec / 1000;
}

/* ---- effects ---- */

static void save_state(const struct server *server, struct span bytes)
{
    const int folder = server->folder;
    const int file = openat(folder, NEW_FILE, O_WRONLY | O_CREAT | O_TRUNC, 0600);

    if (file < 0 || write(file, bytes.at, bytes.len) != (ssize_t)bytes.len || fsync(file) != 0 ||
        close(file) != 0 || renameat(folder, NEW_FILE, folder, STATE_FILE) != 0 ||
        fsync(folder) != 0) {
        err(1, "cannot save the state");
    }
}

/* A datagram that cannot be sent counts as lost. */
static void perform(const struct server *server, const struct effect *effect)
{
    if (effect->kind == FX_POST && effect->process < server->config.nodes) {
        const struct addrinfo *peer = server->peers[effect->process];

        (void)sendto(server->socket, effect->bytes.at, effect->bytes.len, 0, peer->ai_addr,
                     peer->ai_addrlen);
    } else if (effect->kind == FX_REPLACE) {
        save_state(server, effect->bytes);
    } else if (effect->kind == FX_TRACE && effect->id == PBFT_TRACE_COMMITTED) {
        printf("committed sequence=%" PRIu64 " request=%" PRIu64 " view=%" PRIu64 "\n", effect->b,
               effect->c, effect->a);
        fflush(stdout);
    } else if (effect->kind == FX_HALT) {
        errx(1, "%.*s", (int)effect->bytes.len, (const char *)effect->bytes.at);
    }
}

static void step(struct server *server, struct input in)
{
    in.mono_us = clock_us(CLOCK_MONOTONIC);
    fx_clear(&server->fx);
    pbft_replica_ops.step(server->replica, &in, &server->fx);
    for (uint32_t i = 0; i < server->fx.count; i++) {
        perform(server, &server->fx.list[i]);
    }
}

/* ---- inputs ---- */

static void boot(struct server *server)
{
    const int file = openat(server->folder, STATE_FILE, O_RDONLY);
    const ssize_t len = file < 0 ? 0 : read(file, server->input, sizeof(server->input));
    struct file_view state = {.name = span_text(STATE_FILE)};
    struct input in = {.kind = IN_BOOT, .boot = {.files = &state, .count = file < 0 ? 0 : 1}};

    if (len < 0 || getrandom(&in.boot.seed, sizeof(in.boot.seed), 0) < 0) {
        err(1, "cannot start");
    }
    state.bytes = span_make(server->input, (size_t)len);
    step(server, in);
}

static void submit_request(struct server *server, uint64_t second)
{
    struct pbft_message request = {.type = PBFT_REQUEST,
                                   .from = server->config.nodes,
                                   .value = (uint32_t)(second % PBFT_REQUEST_MAX) + 1};

    bytes_clear(&server->scratch);
    pbft_wire_sign(&request, &server->scratch);
    step(server, (struct input){.kind = IN_POST, .post.span = bytes_span(&server->scratch)});
}

/* A replica always has a timer of less than a second. */
static void await_input(struct server *server)
{
    const uint64_t now_us = clock_us(CLOCK_MONOTONIC);
    const uint64_t wait_us = server->fx.wake_us > now_us ? server->fx.wake_us - now_us : 0;
    struct pollfd readable = {.fd = server->socket, .events = POLLIN};
    struct input in = {.kind = IN_WAKE};

    if (poll(&readable, 1, (int)((wait_us + 999) / 1000)) > 0) {
        const ssize_t len = recv(server->socket, server->input, sizeof(server->input), 0);

        in.kind = IN_POST;
        in.post.span = span_make(server->input, len < 0 ? 0 : (size_t)len);
    }
    step(server, in);
}

/* ---- arguments ---- */

static enum pbft_bug bug_named(const char *name)
{
#define X(name, text) text,
    static const char *const names[PBFT_BUGS] = {"none", PBFT_BUG_MAP(X)};
#undef X

    for (enum pbft_bug bug = PBFT_BUG_NONE; bug < PBFT_BUGS; bug++) {
        if (strcmp(names[bug], name) == 0) {
            return bug;
        }
    }
    errx(2, "unknown bug: %s", name);
}

static void resolve_peers(struct server *server, char *names)
{
    const struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_DGRAM};

    for (char *name = strtok(names, ","); name != NULL; name = strtok(NULL, ",")) {
        if (server->config.nodes == PBFT_NODES_MAX ||
            getaddrinfo(name, PORT, &hints, &server->peers[server->config.nodes++]) != 0) {
            errx(2, "%s is unknown, or there are too many peers", name);
        }
    }
}

static void open_server(struct server *server, struct mem *mem, const char *folder)
{
    const struct addrinfo *own;

    fx_init(&server->fx, mem);
    bytes_init(&server->scratch, mem);
    pbft_config_write(&server->config, &server->scratch);
    server->replica = pbft_replica_ops.make(mem, bytes_span(&server->scratch));
    if (server->replica == NULL) {
        errx(2, "expected 4 to 7 peers, and the position of this server among them");
    }
    own = server->peers[server->config.id];
    server->folder = open(folder, O_RDONLY | O_DIRECTORY);
    server->socket = socket(AF_INET, SOCK_DGRAM, 0);
    // NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): -1 fails with EBADF
    if (server->folder < 0 || bind(server->socket, own->ai_addr, own->ai_addrlen) != 0) {
        err(1, "cannot open the folder or the port");
    }
}

int main(int argc, char **argv)
{
    static struct server server = {.config.timeout_us = TIMEOUT_US};
    static struct mem_heap heap;

    if (argc != 5) {
        errx(2, "usage: pbft_server ID PEERS DATA BUG");
    }
    server.config.id = (uint32_t)strtoul(argv[1], NULL, 10) - 1;
    server.config.bug = bug_named(argv[4]);
    resolve_peers(&server, argv[2]);
    mem_heap_init(&heap, UINT64_MAX);
    open_server(&server, &heap.mem, argv[3]);
    boot(&server);
    for (uint64_t submitted = 0;; await_input(&server)) {
        const uint64_t second = clock_us(CLOCK_REALTIME) / SECOND_US;

        if (second != submitted) {
            submit_request(&server, second);
            submitted = second;
        }
    }
}
