/* bench_tree - the cost of operations on trees of a thousand to ten million znodes, and the memory
 * per znode.
 *
 * Usage: bench_tree [maximum znodes]. Prints tab-separated lines: znodes, operation, value, unit,
 * and the value relative to the smallest tree. Times are CPU time on one core:
 *
 *   create, set, delete   decoding one transaction and applying it (digests, stats, triggers);
 *                         creates and deletes in order, sets at random
 *   get                   finding a random znode, checking its ACL, and encoding data and stat
 *                         as for a reply
 *   find                  the lookup alone
 *   *-together            the same after tree_prefetch for 16 paths at a time, as a server does
 *                         when it applies committed transactions
 *   create-worst          the slowest create, and the tenth slowest (less affected by other load
 *                         on the machine); tables grow incrementally
 *   bytes                 overhead beyond name and data: requested, and used by the allocator
 *
 * Small trees are built many times. */
#include "base/minmax.h"
#include "base/rand.h"
#include "bench/bench.h"
#include "tree/tree.h"

#include <malloc.h>
#include <string.h>
#include <sys/mman.h>

#define DATA_LEN  8u
#define ENOUGH    500000u  /* operations measured, per size and kind */
#define BATCH     1000u    /* transactions encoded before the clock starts */
#define READS     1000000u /* maximum number of random reads and sets */
#define TOGETHER  16u
#define WORST     10u
#define WORST_MAX 1000000u /* znodes in the region of measure_worst */

struct bench {
    struct mem_heap heap;
    struct tree *tree;
    struct tree_result result;
    struct bytes bytes; /* encoded transactions */
    size_t starts[BATCH + 1];
    uint64_t count;
    int64_t zxid;
};

/* -- results -- */

static struct {
    const char *what;
    const char *unit;
    uint64_t sum, count;
    double first;
} figures[24];

static void report(const char *what, const char *unit, uint64_t sum, uint64_t count)
{
    size_t i = 0;

    while (figures[i].what != NULL && strcmp(figures[i].what, what) != 0) {
        i++;
    }
    figures[i].what = what;
    figures[i].unit = unit;
    figures[i].sum += sum;
    figures[i].count += count;
}

static void print_figures(uint64_t nodes)
{
    for (size_t i = 0; figures[i].what != NULL; i++) {
        double value = (double)figures[i].sum / (double)figures[i].count;

        if (figures[i].first == 0.0) {
            figures[i].first = value;
        }
        (void)printf("%llu\t%s\t%.0f\t%s\t%.2f\n", (unsigned long long)nodes, figures[i].what,
                     value, figures[i].unit, value / figures[i].first);
        figures[i].sum = 0;
        figures[i].count = 0;
    }
    (void)fflush(stdout);
}

/* -- transactions -- */

static void add_txn(struct bench *bench, int32_t type, uint64_t number)
{
    char buffer[64];
    struct txn txn = {.header = {.client_id = 1, .zxid = ++bench->zxid, .time = bench->zxid}};
    struct txn_data data = {.span = span_text("01234567")};
    struct span path = bench_path(number, buffer, sizeof(buffer));

    txn.header.type = type;
    txn.has_digest = true;
    txn.digest_version = 2;
    if (type == OP_CREATE) {
        txn.create = (struct txn_create){
            .path = path, .data = data, .acl = acl_open(), .parent_cversion = -1};
    } else if (type == OP_SET_DATA) {
        txn.set = (struct txn_set_data){.path = path, .data = data, .version = 1};
    } else {
        txn.path = path;
    }
    bench->starts[bench->count++] = bench->bytes.len;
    txn_encode(&bench->bytes, &txn);
    bench->starts[bench->count] = bench->bytes.len;
    must(!bench->bytes.failed, "out of memory");
}

static void run_txn(struct bench *bench, uint64_t i)
{
    struct span span =
        span_make(bench->bytes.at + bench->starts[i], bench->starts[i + 1] - bench->starts[i]);
    struct txn txn;

    must(txn_decode(span, &txn) == ERR_OK, "decoding failed");
    must(tree_apply(bench->tree, &txn, &bench->result) == ERR_OK, "out of memory");
    must(bench->result.code == ZK_OK, "a transaction failed");
}

static void fetch_ahead(struct bench *bench, uint64_t from)
{
    struct span paths[TOGETHER];
    uint32_t count = 0;

    for (uint64_t i = from; i < bench->count && count < TOGETHER; i++) {
        paths[count++] = txn_peek_path(
            span_make(bench->bytes.at + bench->starts[i], bench->starts[i + 1] - bench->starts[i]));
    }
    tree_prefetch(bench->tree, paths, count);
}

/* Apply all transactions that were added; returns the CPU time. */
static uint64_t run_txns(struct bench *bench, bool together)
{
    uint64_t start = bench_cpu_ns();

    for (uint64_t i = 0; i < bench->count; i++) {
        if (together && i % TOGETHER == 0) {
            fetch_ahead(bench, i);
        }
        run_txn(bench, i);
    }
    start = bench_cpu_ns() - start;
    bench->count = 0;
    bytes_clear(&bench->bytes);
    return start;
}

/* Transactions of one type, on random znodes or on all in order; directories are deleted when they
 * are empty. */
static void measure(struct bench *bench, const char *what, int32_t type, uint64_t nodes)
{
    bool in_order = type != OP_SET_DATA;
    bool together = strstr(what, "together") != NULL;
    uint64_t count = in_order || nodes < READS ? nodes : READS;
    uint64_t done = 0;
    uint64_t ns = 0;
    struct rand rand;

    rand_init(&rand, 1);
    for (uint64_t i = 0; i < count; i++) {
        uint64_t number = in_order ? i : rand_below(&rand, nodes);

        if (type != OP_DELETE || number % 1000 != 0) {
            add_txn(bench, type, number);
            done++;
        }
        if (bench->count == BATCH || i + 1 == count) {
            ns += run_txns(bench, together);
        }
    }
    report(what, "ns", ns, done);
}

/* -- reading -- */

struct reads {
    char rooms[BATCH][32];
    struct span paths[BATCH];
    struct bytes reply;
};

static void read_node(struct bench *bench, struct reads *reads, struct span path)
{
    static const struct acl_id id = {.scheme = {.at = (const uint8_t *)"ip", .len = 2},
                                     .id = {.at = (const uint8_t *)"127.0.0.1", .len = 9}};
    struct acl_who who = {.ids = &id, .id_count = 1};
    const struct node *node = tree_find(bench->tree, path);
    struct zk_stat stat;

    must(node != NULL, "a znode is missing");
    must(acl_check(node_acl(node), PERM_READ, &who), "the ACL of a znode denies read access");
    bytes_clear(&reads->reply);
    bytes_buffer(&reads->reply, node_data(node));
    node_stat(node, &stat);
    stat_write(&reads->reply, &stat);
}

static void read_batch(struct bench *bench, struct reads *reads, bool together)
{
    for (uint64_t i = 0; i < BATCH; i += TOGETHER) {
        uint64_t end = MIN(i + TOGETHER, BATCH);

        if (together) {
            tree_prefetch(bench->tree, reads->paths + i, (uint32_t)(end - i));
        }
        for (uint64_t k = i; k < end; k++) {
            read_node(bench, reads, reads->paths[k]);
        }
    }
}

static void find_batch(struct bench *bench, const struct reads *reads)
{
    for (uint64_t i = 0; i < BATCH; i++) {
        must(tree_find(bench->tree, reads->paths[i]) != NULL, "a znode is missing");
    }
}

static void measure_reads(struct bench *bench, uint64_t nodes)
{
    struct reads *reads = malloc(sizeof(*reads));
    uint64_t batches = MIN(nodes, READS) / BATCH;
    uint64_t ns[3] = {0, 0, 0};
    struct rand rand;

    must(reads != NULL, "out of memory");
    bytes_init(&reads->reply, &bench->heap.mem);
    rand_init(&rand, 2);
    for (uint64_t i = 0; i < 3 * batches; i++) {
        uint64_t start;

        for (uint64_t k = 0; k < BATCH; k++) {
            reads->paths[k] =
                bench_path(rand_below(&rand, nodes), reads->rooms[k], sizeof(reads->rooms[k]));
        }
        start = bench_cpu_ns();
        if (i % 3 == 0) {
            find_batch(bench, reads);
        } else {
            read_batch(bench, reads, i % 3 == 2);
        }
        ns[i % 3] += bench_cpu_ns() - start;
    }
    report("find", "ns", ns[0], batches * BATCH);
    report("get", "ns", ns[1], batches * BATCH);
    report("get-together", "ns", ns[2], batches * BATCH);
    bytes_drop(&reads->reply);
    free(reads);
}

/* -- worst-case latency -- */

/* Uses a region allocator, because malloc sometimes stalls to consolidate freed memory. */
static void measure_worst(struct bench *bench, uint64_t nodes)
{
    struct tree_options options = {.hash_seed = 1};
    size_t size = (1u << 20) + nodes * 320;
    void *base =
        mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1, 0);
    struct tree *tree = bench->tree;
    uint64_t worst[WORST] = {0};

    must(base != MAP_FAILED, "out of memory");
    bench->tree = tree_make(mem_region_mem(mem_region_init(base, size, 0)), &options);
    for (uint64_t i = 0; i < nodes; i++) {
        uint64_t ns;

        add_txn(bench, OP_CREATE, i);
        ns = bench_cpu_ns();
        run_txn(bench, 0);
        ns = bench_cpu_ns() - ns;
        bench->count = 0;
        bytes_clear(&bench->bytes);
        for (uint32_t k = 0; k < WORST; k++) {
            uint64_t less = MIN(worst[k], ns);

            worst[k] = MAX(worst[k], ns);
            ns = less;
        }
    }
    bench->tree = tree;
    (void)munmap(base, size);
    report("create-worst", "ns", worst[0], 1);
    report("create-tenth-worst", "ns", worst[WORST - 1], 1);
}

/* -- the whole run -- */

static uint64_t heap_bytes(void)
{
    struct mallinfo2 info = mallinfo2();

    return info.uordblks + info.hblkhd;
}

static void run(uint64_t nodes)
{
    struct tree_options options = {.hash_seed = 1};
    static struct bench bench;
    uint64_t asked;
    uint64_t taken;
    uint64_t own = nodes * (BENCH_NAME_LEN + DATA_LEN);

    bench = (struct bench){.count = 0};
    mem_heap_init(&bench.heap, UINT64_MAX);
    bytes_init(&bench.bytes, &bench.heap.mem);
    must(bytes_reserve(&bench.bytes, 1u << 20), "out of memory");
    tree_result_init(&bench.result, &bench.heap.mem);
    asked = bench.heap.mem.used_bytes;
    taken = heap_bytes();
    bench.tree = tree_make(&bench.heap.mem, &options);
    must(bench.tree != NULL, "out of memory");
    measure(&bench, "create", OP_CREATE, nodes);
    report("bytes-asked", "bytes", bench.heap.mem.used_bytes - asked - own, nodes);
    report("bytes-taken", "bytes", heap_bytes() - taken - own, nodes);
    measure_reads(&bench, nodes);
    measure(&bench, "set", OP_SET_DATA, nodes);
    measure(&bench, "set-together", OP_SET_DATA, nodes);
    measure(&bench, "delete", OP_DELETE, nodes);
    measure_worst(&bench, MIN(nodes, WORST_MAX));
    tree_drop(bench.tree);
    tree_result_drop(&bench.result);
    bytes_drop(&bench.bytes);
}

int main(int argc, char **argv)
{
    uint64_t most = argc > 1 ? strtoull(argv[1], NULL, 10) : 10000000;

    bench_want_huge_pages(argv);
    (void)printf("znodes\twhat\tvalue\tunit\ttimes the smallest\n");
    for (uint64_t nodes = 1000; nodes <= most; nodes *= nodes == 1000 ? 100 : 10) {
        for (uint64_t round = 0; round == 0 || round * nodes < ENOUGH; round++) {
            run(nodes);
        }
        print_figures(nodes);
    }
    return 0;
}
