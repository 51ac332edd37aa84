/* zk_fuzz_tree_bytes.c - calm worlds that fill the tree to its limit of bytes, use up the reserve,
 * and then free a place. Source: docs/operate/admin.md, "The memory limit". */
#include "base/array.h"
#include "sim/zk/fuzz/zk_fuzz_features.h"

/* The sizes that the manual gives, for znodes with the open ACL and a short path. */
constexpr uint64_t NODE_BYTES = 192 + 23 + 3;
constexpr uint64_t EMPTY_TREE_BYTES = 903;
constexpr uint64_t MEMBERSHIP_BYTES_MOST = 300;
constexpr uint64_t SMALL_BYTES = 500; /* more than a full tree has left, and within any reserve */

struct filling {
    uint64_t blocks, block_bytes; /* the znodes that fit; each is too large for the reserve */
    uint64_t limit;
};

static void put_write(struct fuzz *fuzz, const char *words, uint64_t bytes, const char *code)
{
    fuzz_put(fuzz, "at +0s    c1 ");
    fuzz_print(fuzz, words, bytes);
    fuzz_put_answered(fuzz, code);
}

/* A multi with a small value between two texts. */
static void put_multi(struct fuzz *fuzz, const char *before, const char *after, const char *code)
{
    fuzz_put(fuzz, "at +0s    c1 multi \"");
    fuzz_print(fuzz, before);
    bytes_fill(fuzz->out, 'v', SMALL_BYTES);
    fuzz_print(fuzz, after);
    fuzz_put(fuzz, "\"");
    fuzz_put_answered(fuzz, code);
}

/* One voter has the smallest limit. It counts whether that voter leads, follows or is down. */
static void put_unequal_limits(struct fuzz *fuzz, uint64_t limit)
{
    static const char *const changes[] = {"restart leader", "crash <focus>", "leader hand-over",
                                          "c1 sync /"};

    fuzz->tick_ms = 2000;
    fuzz->observers = fuzz_one_in(fuzz, 2) ? 1 : 0;
    fuzz->scene.focus = fuzz_between(fuzz, 1, fuzz->voters);
    fuzz_print(fuzz, "client    c1 timeout=20s servers=s#\n", fuzz->scene.focus % fuzz->voters + 1);
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz, "when      converged all\nat +0s    limit-tree all #\n",
               fuzz_below(fuzz, 2) * 2 * limit);
    fuzz_print(fuzz, "at +0s    limit-tree <focus> #\n", limit);
    if (fuzz->observers > 0) {
        fuzz_print(fuzz, "at +0s    limit-tree s# 1000\n", (uint64_t)fuzz->voters + 1);
    }
    fuzz_print(fuzz,
               fuzz_one_in(fuzz, 2) ? "at +0s    restart all\n" : "at +0s    restart <focus>\n");
    fuzz_print(fuzz, "at +1s\nwithin 20s <expect> converged all\nat +0s    ");
    fuzz_print(fuzz, FUZZ_PICK(fuzz, changes));
    fuzz_print(fuzz, "\nat +5s\nwithin 20s <expect> leader ready\nwhen      connected c1\n");
}

/* The last block is still in flight when the next write is judged. */
static void put_filling(struct fuzz *fuzz, const struct filling *filling)
{
    for (uint64_t i = 1; i <= filling->blocks; i++) {
        fuzz_print(fuzz, "at +0s    c1 create /n# bytes=# as w#\n", i, filling->block_bytes, i);
    }
    if (fuzz_one_in(fuzz, 3)) {
        put_multi(fuzz, "check /; create /a ", "[|; create /b -e; delete /b]", "QUOTAEXCEEDED");
    } else {
        put_write(fuzz, "[create /a|create /a -s|set /] bytes=#", SMALL_BYTES, "QUOTAEXCEEDED");
    }
    fuzz_print(fuzz, "within 1ms <expect> w# is acknowledged\n", filling->blocks);
    put_write(fuzz, "create /a [-e|-c] bytes=#", filling->block_bytes, "QUOTAEXCEEDED");
    fuzz_put(fuzz, "at +0s    c1 setacl /n1 \"world:anyone:cdrwa,digest:");
    bytes_fill(fuzz->out, 'u', SMALL_BYTES);
    fuzz_put(fuzz, ":hash:r\"");
    fuzz_put_answered(fuzz, "QUOTAEXCEEDED");
}

static void put_reserve(struct fuzz *fuzz, const struct filling *filling)
{
    put_write(fuzz, "create /e0 [-e|-c] bytes=#", SMALL_BYTES, "OK");
    fuzz_print(fuzz, "at +0s    c1 create /f$n -e bytes=# times=#\n", SMALL_BYTES,
               filling->limit / 8 / (NODE_BYTES + SMALL_BYTES) + 1);
    put_write(fuzz, "create /e1 -e bytes=#", SMALL_BYTES + 1, "QUOTAEXCEEDED");
    put_write(fuzz, "set /n1 bytes=#", filling->block_bytes, "OK");
    put_multi(fuzz, "create /e1 -e ", "; delete /e0", "OK");
    put_multi(fuzz, "delete /e1; create /p1 ", "", "QUOTAEXCEEDED");
}

void fuzz_write_tree_bytes(struct fuzz *fuzz)
{
    struct filling filling;

    filling.blocks = fuzz_between(fuzz, 2, 9);
    filling.block_bytes = fuzz_between(fuzz, 4200, 9000);
    filling.limit = EMPTY_TREE_BYTES + MEMBERSHIP_BYTES_MOST +
                    filling.blocks * (NODE_BYTES + filling.block_bytes);
    if (fuzz->voters > 1 && fuzz_one_in(fuzz, 2)) {
        fuzz->clients = 1;
        put_unequal_limits(fuzz, filling.limit);
    } else {
        fuzz_set(fuzz, "terrarium.maxTreeBytes=#", filling.limit);
        fuzz_begin_feature(fuzz, 1);
    }
    put_filling(fuzz, &filling);
    put_reserve(fuzz, &filling);
    put_write(fuzz, "close", 0, "OK");
    put_write(fuzz, "reopen", 0, "OK");
    put_write(fuzz, "delete /n1", 0, "OK");
    put_write(fuzz, "create /n1 bytes=#", filling.block_bytes, "OK");
}
