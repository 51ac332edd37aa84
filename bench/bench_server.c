/* bench_server - the CPU cost of a request in a standalone server, from the client's bytes to the
 * response and log bytes, without sockets, files or the simulator.
 *
 * Usage: bench_server [requests of each kind], or bench_server sizes [maximum znodes].
 *
 * 8 clients have 32 requests each in flight. A sync completes when all of them have been read, so
 * 256 requests share one. Prints tab-separated lines: operation, ns of CPU time per request,
 * requests per second, allocations per request. Then sessions without connections (a tenth of the
 * number of requests) expire in one tick. The program prints the cost per session, and the server's
 * longest step during that time, in us.
 *
 * sizes: the cost of requests in trees of 10^3 to 10^7 znodes, with one directory per 1,000. Znodes
 * are created and deleted in order, and read and set at random. Each line has: znodes, operation,
 * ns of CPU time per request, requests per second, and the cost relative to the smallest tree. */
#include "base/minmax.h"
#include "base/rand.h"
#include "bench/bench.h"
#include "protocol/server/server.h"
#include "protocol/wire/wire_client.h"

#include <string.h>

#define CLIENTS     8u
#define OUTSTANDING 32u
#define PATHS       1000u
#define DATA_LEN    100u
#define WAITING_MAX 64u
#define EXPIRED_MAX 1000u /* sessions in one step */
#define STEP_US     10u   /* between two inputs */

/* An input that the driver has yet to deliver. */
struct done {
    enum in_kind kind; /* IN_DONE; IN_DATA: there are no files; IN_DRAINED */
    uint64_t tag;      /* of a file effect, or the connection */
};

struct bench {
    struct mem_heap heap;
    void *server;
    struct fx fx;
    uint64_t now_us;
    uint64_t step_us;    /* between two inputs */
    uint64_t longest_ns; /* the longest step */
    uint32_t expired;    /* in the last step */
    struct done waiting[WAITING_MAX];
    uint32_t waiting_count;
    uint64_t replies;
    uint32_t listener;
    struct bytes frames[CLIENTS];
    int32_t xid;
};

static void owe(struct bench *bench, enum in_kind kind, uint64_t tag)
{
    must(bench->waiting_count < WAITING_MAX, "too many operations are pending");
    if (tag != 0) {
        // NOLINTNEXTLINE(clang-analyzer-security.ArrayBound): must() has checked the count
        bench->waiting[bench->waiting_count++] = (struct done){.kind = kind, .tag = tag};
    }
}

static void count_replies(struct bench *bench, struct span bytes)
{
    while (bytes.len >= 4) {
        uint32_t len;

        memcpy(&len, bytes.at, sizeof(len));
        len = __builtin_bswap32(len) + 4;
        must(len <= bytes.len, "a reply was split over several writes");
        bytes.at += len;
        bytes.len -= len;
        bench->replies++;
    }
}

static void carry_out(struct bench *bench)
{
    for (uint32_t i = 0; i < bench->fx.count; i++) {
        const struct effect *effect = &bench->fx.list[i];

        switch (effect->kind) {
        case FX_LISTEN:
            bench->listener = effect->id;
            break;
        case FX_SEND:
            count_replies(bench, effect->bytes);
            owe(bench, IN_DRAINED, effect->a == 1 ? effect->id : 0);
            break;
        case FX_APPEND:
        case FX_REPLACE:
            owe(bench, IN_DONE, effect->b);
            break;
        case FX_SYNC:
        case FX_TRUNCATE:
        case FX_RENAME:
        case FX_REMOVE:
            owe(bench, IN_DONE, effect->b);
            break;
        case FX_READ:
            owe(bench, IN_DATA, effect->b);
            break;
        case FX_HALT:
            must(false, "the server halted");
            break;
        case FX_CLOSE: /* of an expired session */
        case FX_UNLISTEN:
        case FX_DIAL:
        case FX_THROTTLE:
        case FX_POST:
        case FX_ANSWER:
            break;
        case FX_TRACE:
            bench->expired += effect->id == TRACE_SESSION_EXPIRED ? 1 : 0;
            break;
        }
    }
}

static void step(struct bench *bench, struct input in)
{
    uint64_t start = bench_cpu_ns();

    bench->now_us += bench->step_us;
    in.mono_us = bench->now_us;
    in.wall_ms = 1700000000000 + (int64_t)(bench->now_us / 1000);
    fx_clear(&bench->fx);
    server_ops.step(bench->server, &in, &bench->fx);
    start = bench_cpu_ns() - start;
    bench->longest_ns = MAX(start, bench->longest_ns);
    must(!bench->fx.failed, "out of memory");
    bench->expired = 0;
    carry_out(bench);
    must(bench->expired <= EXPIRED_MAX, "too many sessions expire in one step");
}

/* Deliver all pending inputs, and those that they cause. */
static void settle(struct bench *bench)
{
    while (bench->waiting_count > 0) {
        struct done done = bench->waiting[0];
        struct input in = {.kind = done.kind};

        bench->waiting_count--;
        memmove(bench->waiting, bench->waiting + 1, bench->waiting_count * sizeof(done));
        if (done.kind == IN_DATA) {
            in.data.tag = done.tag;
            in.data.err = ERR_MISSING;
        } else if (done.kind == IN_DRAINED) {
            in.drained.conn = (uint32_t)done.tag;
        } else {
            in.done.tag = done.tag;
        }
        step(bench, in);
    }
}

static void say(struct bench *bench, uint32_t client)
{
    struct bytes *frames = &bench->frames[client];

    step(bench,
         (struct input){.kind = IN_BYTES,
                        .bytes = {.conn = CONN_ACCEPTED + client, .span = bytes_span(frames)}});
    must(bench->fx.taken == frames->len, "the server did not consume all of its input");
    bytes_clear(frames);
}

static void connect_all(struct bench *bench)
{
    struct wire_connect connect = {.timeout_ms = 30000};
    static const uint8_t password[WIRE_PASSWORD_BYTES];

    connect.password = span_make(password, sizeof(password));
    for (uint32_t i = 0; i < CLIENTS; i++) {
        size_t mark;

        bytes_init(&bench->frames[i], &bench->heap.mem);
        step(bench, (struct input){.kind = IN_OPENED,
                                   .opened = {.conn = CONN_ACCEPTED + i,
                                              .listener = bench->listener,
                                              .peer = span_text("127.0.0.1:5000"),
                                              .local = span_text("127.0.0.1:2181")}});
        mark = wire_frame_begin(&bench->frames[i]);
        wire_connect_encode(&bench->frames[i], &connect);
        wire_frame_end(&bench->frames[i], mark);
        say(bench, i);
    }
    settle(bench);
    must(bench->replies == CLIENTS, "a client did not get a session");
}

static void ask(struct bench *bench, uint32_t client, const struct wire_request *request)
{
    struct bytes *frames = &bench->frames[client];
    struct wire_request_header header = {.xid = ++bench->xid, .type = request->type};
    size_t mark = wire_frame_begin(frames);

    wire_request_header_encode(frames, &header);
    wire_request_encode(frames, request);
    wire_frame_end(frames, mark);
}

/* The requests to send, and the znodes that they use. */
struct load {
    int32_t type;
    uint32_t data_len;
    struct span (*path)(uint64_t number, char *buffer, size_t size);
    uint64_t znodes;   /* request i uses znode i, unless `rand` is set */
    struct rand *rand; /* if set, picks a random znode below `znodes` */
};

/* Paths in a single directory. */
static struct span flat_path(uint64_t number, char *buffer, size_t size)
{
    int len = snprintf(buffer, size, "/path/node%06llu", (unsigned long long)number);

    return span_make(buffer, (size_t)len);
}

static void ask_for(struct bench *bench, const struct load *load, uint32_t client, uint64_t i)
{
    static uint8_t data[DATA_LEN];
    uint64_t number = load->rand == NULL ? i : rand_below(load->rand, load->znodes);
    char buffer[64];
    struct wire_request request = {
        .type = load->type, .path = load->path(number, buffer, sizeof(buffer)), .version = -1};

    if (load->type == OP_CREATE || load->type == OP_SET_DATA) {
        request.data = span_make(data, load->data_len);
        request.acl = acl_open();
    }
    ask(bench, client, &request);
}

/* Send the requests `from` to `end`; returns the CPU time of the server's steps. */
static uint64_t serve(struct bench *bench, const struct load *load, uint64_t from, uint64_t end)
{
    uint64_t ns = 0;

    while (from < end) {
        uint64_t some = (uint64_t)CLIENTS * OUTSTANDING;
        uint64_t replies = bench->replies;
        uint64_t start;

        some = MIN(end - from, some);
        for (uint64_t i = 0; i < some; i++) {
            ask_for(bench, load, (uint32_t)(i / OUTSTANDING), from + i);
        }
        start = bench_cpu_ns();
        for (uint32_t i = 0; i < CLIENTS; i++) {
            say(bench, i);
        }
        settle(bench);
        ns += bench_cpu_ns() - start;
        from += some;
        must(bench->replies == replies + some, "a reply is missing");
    }
    return ns;
}

static void measure(struct bench *bench, const char *what, int32_t type, uint64_t count)
{
    struct rand rand;
    struct load load = {.type = type,
                        .data_len = DATA_LEN,
                        .path = flat_path,
                        .znodes = PATHS,
                        .rand = type == OP_CREATE ? NULL : &rand};
    uint64_t allocations = bench->heap.mem.get_count;
    uint64_t ns;

    rand_init(&rand, 1);
    ns = serve(bench, &load, 0, count);
    allocations = bench->heap.mem.get_count - allocations;
    (void)printf("%s\t%.0f\t%.0f\t%.2f\n", what, (double)ns / (double)count,
                 (double)count * 1e9 / (double)ns, (double)allocations / (double)count);
    (void)fflush(stdout);
}

/* -- sessions -- */

static void open_session(struct bench *bench, uint32_t conn)
{
    static const uint8_t password[WIRE_PASSWORD_BYTES];
    struct wire_connect connect = {.timeout_ms = 4000,
                                   .password = span_make(password, sizeof(password))};
    struct bytes *frames = &bench->frames[0];
    size_t mark = wire_frame_begin(frames);

    wire_connect_encode(frames, &connect);
    wire_frame_end(frames, mark);
    step(bench, (struct input){.kind = IN_OPENED,
                               .opened = {.conn = conn,
                                          .listener = bench->listener,
                                          .peer = span_text("127.0.0.1:5000"),
                                          .local = span_text("127.0.0.1:2181")}});
    step(bench,
         (struct input){.kind = IN_BYTES, .bytes = {.conn = conn, .span = bytes_span(frames)}});
    bytes_clear(frames);
    settle(bench);
    step(bench, (struct input){.kind = IN_CLOSED, .closed = {.conn = conn}});
}

static uint64_t sessions(const struct bench *bench)
{
    struct server_view view;

    server_get_view(bench->server, &view);
    return tree_session_count(view.tree);
}

static void measure_expiry(struct bench *bench, uint64_t count)
{
    uint64_t before = sessions(bench);
    uint64_t start;
    uint64_t ns;

    bench->step_us = 0; /* so that all expire in one tick */
    for (uint64_t i = 0; i < count; i++) {
        open_session(bench, CONN_ACCEPTED + CLIENTS + (uint32_t)i);
    }
    must(sessions(bench) == before + count, "a session is missing");
    bench->longest_ns = 0;
    bench->now_us += (uint64_t)10 * 1000000;
    start = bench_cpu_ns();
    while (sessions(bench) > before) {
        bench->now_us += STEP_US;
        step(bench, (struct input){.kind = IN_WAKE});
        settle(bench);
    }
    ns = bench_cpu_ns() - start;
    (void)printf("expire\t%.0f\t%.0f\t\n", (double)ns / (double)count,
                 (double)count * 1e9 / (double)ns);
    (void)printf("expire, longest step (us)\t%.0f\t\t\n", (double)bench->longest_ns / 1e3);
}

/* -- a server -- */

static void open_server(struct bench *bench)
{
    *bench = (struct bench){.step_us = STEP_US};
    mem_heap_init(&bench->heap, UINT64_MAX);
    fx_init(&bench->fx, &bench->heap.mem);
    bench->server = server_ops.make(
        &bench->heap.mem,
        span_text("tickTime=2000\ndataDir=/d\nclientPort=2181\nmaxClientCnxns=0\n"));
    must(bench->server != NULL, "cannot create the server");
    step(bench, (struct input){.kind = IN_BOOT, .boot = {.seed = 1}});
    settle(bench);
    connect_all(bench);
}

static void measure_requests(uint64_t count)
{
    struct wire_request request = {
        .type = OP_CREATE, .path = span_text("/path"), .acl = acl_open()};
    static struct bench bench;

    open_server(&bench);
    ask(&bench, 0, &request);
    say(&bench, 0);
    settle(&bench);
    (void)printf("what\tns a request\trequests/s\tallocations a request\n");
    measure(&bench, "create", OP_CREATE, PATHS + count / 4);
    measure(&bench, "set", OP_SET_DATA, count);
    measure(&bench, "get", OP_GET_DATA, count);
    measure(&bench, "exists", OP_EXISTS, count);
    measure_expiry(&bench, count / 10);
}

/* -- trees of many sizes -- */

/* Minimum number of requests of each kind, so that the results for small trees are reliable too. */
#define SIZES_ENOUGH 1000000u
#define SIZES_DATA   8u

enum {
    SIZE_CREATE,
    SIZE_GET,
    SIZE_SET,
    SIZE_DELETE,
    SIZE_KINDS
};

/* Create the whole tree, read and set nodes, then delete everything, the directories last. */
static void measure_size(struct bench *bench, uint64_t znodes, uint64_t ns[SIZE_KINDS])
{
    struct rand rand;
    struct load load = {.data_len = SIZES_DATA, .path = bench_path, .znodes = znodes};

    rand_init(&rand, 1);
    load.type = OP_CREATE;
    ns[SIZE_CREATE] += serve(bench, &load, 0, znodes);
    load.rand = &rand;
    load.type = OP_GET_DATA;
    ns[SIZE_GET] += serve(bench, &load, 0, znodes);
    load.type = OP_SET_DATA;
    ns[SIZE_SET] += serve(bench, &load, 0, znodes);
    load.rand = NULL;
    load.type = OP_DELETE;
    for (uint64_t i = 0; i < znodes; i += 1000) {
        ns[SIZE_DELETE] += serve(bench, &load, i + 1, MIN(i + 1000, znodes));
        ns[SIZE_DELETE] += serve(bench, &load, i, i + 1);
    }
}

static void measure_sizes(uint64_t most)
{
    static const char *const names[SIZE_KINDS] = {"create", "get", "set", "delete"};
    double least[SIZE_KINDS] = {0};

    (void)printf("znodes\twhat\tns a request\trequests/s\ttimes the smallest\n");
    for (uint64_t znodes = 1000; znodes <= most; znodes *= znodes == 1000 ? 100 : 10) {
        uint64_t rounds = znodes < SIZES_ENOUGH ? SIZES_ENOUGH / znodes : 1;
        uint64_t ns[SIZE_KINDS] = {0};
        static struct bench bench;

        open_server(&bench); /* leaks the previous server, which cannot free itself */
        for (uint64_t i = 0; i < rounds; i++) {
            measure_size(&bench, znodes, ns);
        }
        for (uint32_t i = 0; i < SIZE_KINDS; i++) {
            double each = (double)ns[i] / (double)(rounds * znodes);

            least[i] = znodes == 1000 ? each : least[i];
            (void)printf("%llu\t%s\t%.0f\t%.0f\t%.2f\n", (unsigned long long)znodes, names[i], each,
                         1e9 / each, each / least[i]);
        }
        (void)fflush(stdout);
    }
}

int main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "sizes") == 0) {
        bench_want_huge_pages(argv);
        measure_sizes(argc > 2 ? strtoull(argv[2], NULL, 10) : 10000000);
    } else {
        measure_requests(argc > 1 ? strtoull(argv[1], NULL, 10) : 1000000);
    }
    return 0;
}
