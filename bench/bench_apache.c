/* bench_apache - generates load on running Terrarium or Apache servers with Apache's C client.
 *
 * Usage: bench_apache HOSTS [NAME=NUMBER...] [pids=LIST]
 *   HOSTS           host:port,...; sessions are spread over them, and fail over to the next one
 *   sessions=32     number of sessions, each with its own znode
 *   outstanding=64  requests in flight per session; each response triggers the next request
 *   reads=0         percentage of reads; the other requests are setData
 *   size=1024       bytes of data
 *   warm=1          seconds of warm-up
 *   seconds=5       duration of the measurement
 *   pids=1,2,3      the servers' process ids, to measure their CPU time too
 *
 * Prints a JSON object with some of the keys of `terrarium bench --json`. */
#define THREADED 1 /* enables the client's synchronous API */

#include "base/ensure.h"
#include "bench/bench.h"
#include "cli/bench/load/bench_histogram.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <string.h>
#include <zookeeper/zookeeper.h>

#define SECOND_NS     UINT64_C(1000000000)
#define SESSION_MS    10000
#define SERVERS_MAX   9
#define DRAIN_SECONDS 5

struct session {
    zhandle_t *client;
    char path[64];
    uint64_t seed;
    /* Only the session's own thread writes these. */
    struct bench_histogram latency;
    uint64_t errors;
};

struct request {
    struct session *session;
    uint64_t due_ns;
};

static struct load {
    const char *hosts;
    uint64_t sessions, outstanding, reads, size, warm, seconds;
    long pids[SERVERS_MAX];
    uint32_t pid_count;
    uint64_t begin_ns, end_ns; /* only responses in this interval count */
    char *data;
    struct session *all;
    _Atomic uint64_t in_flight;
} load = {.sessions = 32, .outstanding = 64, .size = 1024, .warm = 1, .seconds = 5};

/* ---- requests: sent by the sessions' threads ---- */

static void ask(struct request *request);

static void note(struct session *session, int code, uint64_t due_ns, uint64_t now_ns)
{
    if (now_ns < load.begin_ns || now_ns >= load.end_ns) {
        return;
    }
    if (code != ZOK) {
        session->errors++;
        return;
    }
    bench_histogram_add(&session->latency, now_ns - due_ns);
}

static void answered(int code, struct request *request)
{
    uint64_t now_ns = bench_wall_ns();

    note(request->session, code, request->due_ns, now_ns);
    atomic_fetch_sub(&load.in_flight, 1);
    if (now_ns >= load.end_ns) {
        free(request);
        return;
    }
    request->due_ns = now_ns;
    ask(request);
}

/* The client library passes the request to the callback as a const pointer. */
static struct request *own(const void *data)
{
    struct request *request;

    memcpy(&request, &data, sizeof request);
    return request;
}

static void answered_set(int code, const struct Stat *stat, const void *request)
{
    (void)stat;
    answered(code, own(request));
}

static void answered_get(int code, const char *value, int len, const struct Stat *stat,
                         const void *request)
{
    (void)value;
    (void)len;
    (void)stat;
    answered(code, own(request));
}

static void ask(struct request *request)
{
    struct session *session = request->session;
    int code;

    session->seed = session->seed * UINT64_C(6364136223846793005) + 1442695040888963407u;
    atomic_fetch_add(&load.in_flight, 1);
    if ((session->seed >> 33) % 100 < load.reads) {
        code = zoo_aget(session->client, session->path, 0, answered_get, request);
    } else {
        code = zoo_aset(session->client, session->path, load.data, (int)load.size, -1, answered_set,
                        request);
    }
    if (code != ZOK) { /* the session has expired: this request was its last one */
        note(session, code, request->due_ns, bench_wall_ns());
        atomic_fetch_sub(&load.in_flight, 1);
        free(request);
    }
}

static void begin(struct session *session, uint64_t due_ns)
{
    struct request *request = malloc(sizeof *request);

    must(session != NULL && request != NULL, "out of memory");
    *request = (struct request){.session = session, .due_ns = due_ns};
    ask(request);
}

static void sleep_until(uint64_t ns)
{
    struct timespec at = {.tv_sec = (time_t)(ns / SECOND_NS), .tv_nsec = (long)(ns % SECOND_NS)};

    while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &at, NULL) != 0) {
    }
}

/* ---- sessions ---- */

/* The host list, rotated so that each session starts with a different host. */
static void turn_hosts(uint64_t number, char *buffer, size_t size)
{
    const char *first = load.hosts;
    uint64_t count = 1;

    for (const char *at = load.hosts; (at = strchr(at, ',')) != NULL; at++) {
        count++;
    }
    for (number %= count; number > 0; number--) {
        first = strchr(first, ',') + 1;
    }
    must(snprintf(buffer, size, "%s%s%.*s", first, first > load.hosts ? "," : "",
                  first > load.hosts ? (int)(first - load.hosts) - 1 : 0, load.hosts) < (int)size,
         "too many hosts");
}

static void open_sessions(void)
{
    char hosts[1024];

    zoo_set_debug_level((ZooLogLevel)0);
    zoo_deterministic_conn_order(1);
    load.data = calloc(1, load.size + 1);
    load.all = calloc(load.sessions, sizeof *load.all);
    must(load.data != NULL && load.all != NULL, "out of memory");
    for (uint64_t i = 0; i < load.sessions; i++) {
        struct session *session = &load.all[i];

        turn_hosts(i, hosts, sizeof hosts);
        session->seed = i;
        session->client = zookeeper_init(hosts, NULL, SESSION_MS, NULL, NULL, 0);
        must(session->client != NULL, "cannot open a session");
        /* By default the client resolves its hosts on every poll, which takes half of its time. */
        must(zoo_set_servers_resolution_delay(session->client, -1) == ZOK,
             "cannot disable host name resolution in the client");
    }
    for (uint64_t i = 0; i < load.sessions; i++) {
        struct session *session = &load.all[i];
        int code;

        (void)snprintf(session->path, sizeof session->path, "/load-%d-%" PRIu64, (int)getpid(), i);
        code = zoo_create(session->client, session->path, load.data, (int)load.size,
                          &ZOO_OPEN_ACL_UNSAFE, ZOO_EPHEMERAL, NULL, 0);
        must(code == ZOK, zerror(code));
    }
}

/* ---- results ---- */

static uint64_t servers_cpu_ns(void)
{
    uint64_t sum_ns = 0;

    for (uint32_t i = 0; i < load.pid_count; i++) {
        clockid_t clock;

        must(clock_getcpuclockid((pid_t)load.pids[i], &clock) == 0, "pids: no such process");
        sum_ns += bench_clock_ns(clock);
    }
    return sum_ns;
}

static void print(uint64_t cpu_ns, uint64_t servers_ns)
{
    static struct bench_histogram latency;
    uint64_t errors = 0;

    for (uint64_t i = 0; i < load.sessions; i++) {
        bench_histogram_join(&latency, &load.all[i].latency);
        errors += load.all[i].errors;
    }
    (void)printf("{\"wall_us\": %" PRIu64 ", \"operations\": %" PRIu64 ", \"errors\": %" PRIu64
                 ", \"cpu_us\": %" PRIu64 ", \"servers_cpu_us\": %" PRIu64
                 ", \"per_second\": %" PRIu64,
                 load.seconds * 1000000, latency.count, errors, cpu_ns / 1000, servers_ns / 1000,
                 latency.count / load.seconds);
    (void)printf(", \"p50_us\": %" PRIu64 ", \"p99_us\": %" PRIu64 ", \"p999_us\": %" PRIu64
                 ", \"max_us\": %" PRIu64 "}\n",
                 bench_histogram_at(&latency, 500000) / 1000,
                 bench_histogram_at(&latency, 990000) / 1000,
                 bench_histogram_at(&latency, 999000) / 1000, latency.max / 1000);
}

/* ---- the command line ---- */

static void take_pids(const char *list)
{
    char *end;

    do {
        must(load.pid_count < SERVERS_MAX, "pids: too many process ids");
        load.pids[load.pid_count] = strtol(list, &end, 10);
        must(load.pids[load.pid_count++] > 0 && end != list && (*end == ',' || *end == '\0'),
             "pids: expected a list of process ids, such as pids=12,13");
        list = end + 1;
    } while (*end == ',');
}

static void take_word(const char *word)
{
    const struct {
        const char *name;
        uint64_t *value;
        uint64_t min, max;
    } numbers[] = {
        {"sessions=", &load.sessions, 1, 10000}, {"outstanding=", &load.outstanding, 1, 100000},
        {"reads=", &load.reads, 0, 100},         {"size=", &load.size, 0, 1000000},
        {"warm=", &load.warm, 0, 3600},          {"seconds=", &load.seconds, 1, 3600},
    };

    if (strncmp(word, "pids=", 5) == 0) {
        take_pids(word + 5);
        return;
    }
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        size_t len = strlen(numbers[i].name);
        char *end;

        if (strncmp(word, numbers[i].name, len) == 0) {
            *numbers[i].value = strtoull(word + len, &end, 10);
            must(end != word + len && *end == '\0' && *numbers[i].value >= numbers[i].min &&
                     *numbers[i].value <= numbers[i].max,
                 word);
            return;
        }
    }
    must(false, word);
}

int main(int argc, char **argv)
{
    uint64_t cpu_ns;
    uint64_t servers_ns;
    uint64_t start_ns;

    must(argc > 1 && strchr(argv[1], ':') != NULL,
         "usage: bench_apache HOST:PORT,... [NAME=NUMBER...]");
    load.hosts = argv[1];
    for (int i = 2; i < argc; i++) {
        take_word(argv[i]);
    }
    open_sessions();
    start_ns = bench_wall_ns();
    load.begin_ns = start_ns + load.warm * SECOND_NS;
    load.end_ns = load.begin_ns + load.seconds * SECOND_NS;
    for (uint64_t i = 0; i < load.sessions * load.outstanding; i++) {
        begin(&load.all[i % load.sessions], start_ns);
    }
    sleep_until(load.begin_ns);
    cpu_ns = bench_cpu_ns();
    servers_ns = servers_cpu_ns();
    sleep_until(load.end_ns);
    cpu_ns = bench_cpu_ns() - cpu_ns;
    servers_ns = servers_cpu_ns() - servers_ns;
    while (atomic_load(&load.in_flight) > 0 &&
           bench_wall_ns() < load.end_ns + DRAIN_SECONDS * SECOND_NS) {
        sleep_until(bench_wall_ns() + SECOND_NS / 100);
    }
    for (uint64_t i = 0; i < load.sessions; i++) {
        (void)zookeeper_close(load.all[i].client);
    }
    print(cpu_ns, servers_ns);
    return 0;
}
