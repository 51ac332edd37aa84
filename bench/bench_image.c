/* bench_image - writing and loading snapshots of a tree, and the delay that this causes for
 * transactions.
 *
 * Usage: bench_image [znodes [bytes of data]]. Prints a tab-separated line for each result, by
 * default for a million znodes with 8, 128 and 1024 bytes of data. Times are wall-clock times. The
 * file is in the current directory, and in the page cache unless the line says "from disk".
 *
 *   write          serialising the image into memory, piece by piece, with its checksums
 *   read-and-sum   reading the file and computing its Adler-32: the minimum for any loader
 *   load           reading the file and building the tree; "times" is load / read-and-sum
 *   pause          applying transactions while an image is written, one piece after every 16 of
 *                  them: the slowest transaction, the slowest piece (which delays a server's
 *                  step), and the same transactions without an image */
#include "base/codec/sums.h"
#include "base/minmax.h"
#include "base/rand.h"
#include "bench/bench.h"
#include "tree/image.h"
#include "tree/tree.h"

#include <fcntl.h>
#include <string.h>

#define CHUNK     (256u << 10) /* bytes read at once */
#define NAME      "bench_image.tmp"
#define ROUNDS    3u /* the fastest counts, because other programs share the machine */
#define FIGURES   5u
#define TURN      16u
#define MOST_DATA 1024u

struct bench {
    struct mem_heap heap;
    struct tree *tree;
    struct tree_result result;
    uint8_t data[MOST_DATA];
    size_t data_len;
    int64_t zxid;
};

static void report(const struct bench *bench, const char *what, double value, const char *unit)
{
    (void)printf("%zu\t%s\t%.2f\t%s\n", bench->data_len, what, value, unit);
    (void)fflush(stdout);
}

static void apply(struct bench *bench, int32_t type, uint64_t number)
{
    char buffer[64];
    struct span path = bench_path(number, buffer, sizeof(buffer));
    struct txn_data data = {.span = span_make(bench->data, bench->data_len)};
    struct txn txn = {.header = {.type = type, .zxid = ++bench->zxid, .time = bench->zxid}};

    if (type == OP_CREATE) {
        txn.create = (struct txn_create){
            .path = path, .data = data, .acl = acl_open(), .parent_cversion = -1};
    } else {
        txn.set = (struct txn_set_data){.path = path, .data = data, .version = 1};
    }
    must(tree_apply(bench->tree, &txn, &bench->result) == ERR_OK, "out of memory");
    must(bench->result.code == ZK_OK, "a transaction failed");
}

/* -- writing -- */

/* Write the image; the file itself is written only in the first round. Returns its size. */
static uint64_t write_image(struct bench *bench, bool keep, uint64_t *ns)
{
    struct image_options options = {.form = IMAGE_FILE};
    struct image_writer *writer;
    struct bytes piece;
    uint64_t size = 0;
    bool done = false;
    int fd = keep ? open(NAME, O_CREAT | O_TRUNC | O_WRONLY, 0600) : -1;

    must(!keep || fd >= 0, "cannot create " NAME);
    *ns = 0;
    bytes_init(&piece, &bench->heap.mem);
    must(image_writer_make(bench->tree, &options, &writer) == ERR_OK, "cannot start a snapshot");
    while (!done) {
        uint64_t start = bench_wall_ns();

        bytes_clear(&piece);
        must(image_write(writer, &piece, IMAGE_PIECE, &done) == ERR_OK,
             "cannot write the snapshot");
        *ns += bench_wall_ns() - start;
        size += piece.len;
        must(!keep || write(fd, piece.at, piece.len) == (ssize_t)piece.len, "cannot write " NAME);
    }
    image_writer_drop(writer);
    bytes_drop(&piece);
    if (keep) {
        must(fdatasync(fd) == 0, "cannot sync " NAME);
        (void)close(fd);
    }
    return size;
}

/* -- reading -- */

/* Open the file. With `from_disk`, evict it from the page cache first. */
static int open_image(bool from_disk)
{
    int fd = open(NAME, O_RDONLY);

    must(fd >= 0, "cannot open " NAME);
    must(!from_disk || posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED) == 0,
         "cannot flush the page cache for " NAME);
    return fd;
}

static uint64_t read_and_sum(uint8_t *chunk, bool from_disk)
{
    int fd = open_image(from_disk);
    uint64_t start = bench_wall_ns();
    uint32_t sum = 1;
    ssize_t len;

    while ((len = read(fd, chunk, CHUNK)) > 0) {
        sum = sums_adler32(sum, span_make(chunk, (size_t)len));
    }
    start = bench_wall_ns() - start;
    (void)close(fd);
    must(sum != 1, "nothing was read");
    return start;
}

static uint64_t load(struct bench *bench, uint8_t *chunk, bool from_disk)
{
    struct tree_options options = {.hash_seed = 2};
    struct tree *tree = tree_make_bare(&bench->heap.mem, &options);
    struct image_reader *reader =
        image_reader_make(&bench->heap.mem, tree, IMAGE_FILE, READER_MAX_DEFAULT);
    int fd = open_image(from_disk);
    uint64_t start = bench_wall_ns();
    bool done = false;
    ssize_t len;

    must(reader != NULL, "out of memory");
    while ((len = read(fd, chunk, CHUNK)) > 0) {
        size_t taken;

        must(image_reader_feed(reader, span_make(chunk, (size_t)len), &taken, &done) == ERR_OK,
             "cannot load the snapshot");
    }
    must(image_reader_end(reader, bench->zxid) == ERR_OK, "cannot load the snapshot");
    start = bench_wall_ns() - start;
    (void)close(fd);
    image_reader_drop(reader);
    must(tree_digest(tree) == tree_digest(bench->tree),
         "the digest of the loaded tree differs from the original");
    tree_drop(tree);
    return start;
}

static void measure_files(struct bench *bench)
{
    uint8_t *chunk = malloc(CHUNK);
    uint64_t least[FIGURES];
    double megabytes = 0.0;

    must(chunk != NULL, "out of memory");
    memset(least, 0xff, sizeof(least));
    for (uint32_t round = 0; round < ROUNDS; round++) {
        uint64_t ns[FIGURES];

        megabytes = (double)write_image(bench, round == 0, &ns[0]) / 1e6;
        ns[1] = read_and_sum(chunk, false);
        ns[2] = load(bench, chunk, false);
        ns[3] = read_and_sum(chunk, true);
        ns[4] = load(bench, chunk, true);
        for (uint32_t i = 0; i < FIGURES; i++) {
            least[i] = MIN(ns[i], least[i]);
        }
    }
    (void)unlink(NAME);
    free(chunk);
    report(bench, "size", megabytes, "MB");
    report(bench, "write", megabytes * 1e9 / (double)least[0], "MB/s");
    report(bench, "read-and-sum", megabytes * 1e9 / (double)least[1], "MB/s");
    report(bench, "load", megabytes * 1e9 / (double)least[2], "MB/s");
    report(bench, "load", (double)least[2] / 1e9, "s");
    report(bench, "load", (double)least[2] / (double)least[1], "times read-and-sum");
    report(bench, "read-and-sum from disk", megabytes * 1e9 / (double)least[3], "MB/s");
    report(bench, "load from disk", megabytes * 1e9 / (double)least[4], "MB/s");
    report(bench, "load from disk", (double)least[4] / (double)least[3],
           "times read-and-sum from disk");
}

/* -- pauses -- */

struct pauses {
    uint64_t worst_txn, worst_piece;
    uint64_t txn_ns, txns;
};

/* Set random nodes until the image is finished; without an image, do it `txns` times. */
static struct pauses disturb(struct bench *bench, uint64_t nodes, bool image, uint64_t txns)
{
    struct image_options options = {.form = IMAGE_FILE};
    struct image_writer *writer = NULL;
    struct pauses pauses = {0};
    struct bytes piece;
    bool done = false;
    struct rand rand;

    rand_init(&rand, 5);
    bytes_init(&piece, &bench->heap.mem);
    must(bytes_reserve(&piece, (size_t)2 * IMAGE_PIECE), "out of memory");
    if (image) {
        uint64_t start = bench_cpu_ns();

        must(image_writer_make(bench->tree, &options, &writer) == ERR_OK,
             "cannot start a snapshot");
        pauses.worst_piece = bench_cpu_ns() - start;
    }
    while (image ? !done : pauses.txns < txns) {
        for (uint32_t i = 0; i < TURN; i++) {
            uint64_t start = bench_cpu_ns();

            apply(bench, OP_SET_DATA, rand_below(&rand, nodes));
            start = bench_cpu_ns() - start;
            pauses.txn_ns += start;
            pauses.worst_txn = MAX(start, pauses.worst_txn);
        }
        pauses.txns += TURN;
        if (image) {
            uint64_t start = bench_cpu_ns();

            bytes_clear(&piece);
            must(image_write(writer, &piece, IMAGE_PIECE, &done) == ERR_OK,
                 "cannot write the snapshot");
            start = bench_cpu_ns() - start;
            pauses.worst_piece = MAX(start, pauses.worst_piece);
        }
    }
    image_writer_drop(writer);
    bytes_drop(&piece);
    return pauses;
}

static void measure_pauses(struct bench *bench, uint64_t nodes)
{
    struct pauses during = disturb(bench, nodes, true, 0);
    struct pauses without = disturb(bench, nodes, false, during.txns);

    report(bench, "transactions-during", (double)during.txns, "transactions");
    report(bench, "pause-by-transaction", (double)during.worst_txn / 1e3, "us");
    report(bench, "pause-by-piece", (double)during.worst_piece / 1e3, "us");
    report(bench, "pause-without-image", (double)without.worst_txn / 1e3, "us");
    report(bench, "mean-during", (double)during.txn_ns / (double)during.txns, "ns");
    report(bench, "mean-without-image", (double)without.txn_ns / (double)without.txns, "ns");
}

static void run(uint64_t nodes, size_t data_len)
{
    static struct bench bench;
    struct tree_options options = {.hash_seed = 1};

    bench = (struct bench){.data_len = data_len};
    memset(bench.data, 'd', sizeof(bench.data));
    mem_heap_init(&bench.heap, UINT64_MAX);
    bench.tree = tree_make(&bench.heap.mem, &options);
    must(bench.tree != NULL, "out of memory");
    tree_result_init(&bench.result, &bench.heap.mem);
    for (uint64_t i = 0; i < nodes; i++) {
        apply(&bench, OP_CREATE, i);
    }
    measure_files(&bench);
    measure_pauses(&bench, nodes);
    tree_drop(bench.tree);
    tree_result_drop(&bench.result);
}

int main(int argc, char **argv)
{
    uint64_t nodes = argc > 1 ? strtoull(argv[1], NULL, 10) : 1000000;

    bench_want_huge_pages(argv);
    (void)printf("bytes of data\twhat\tvalue\tunit\n");
    if (argc > 2) {
        run(nodes, strtoull(argv[2], NULL, 10) % (MOST_DATA + 1));
        return 0;
    }
    run(nodes, 8);
    run(nodes, 128);
    run(nodes, MOST_DATA);
    return 0;
}
