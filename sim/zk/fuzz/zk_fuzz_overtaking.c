/* zk_fuzz_overtaking.c - calm worlds in which things happen while a write is delayed.
 *
 * A scene concerns one server and its client. Something delays their work, the client writes,
 * and up to three changes overtake that write. Independent draws would almost never put all of this
 * on one server within a few milliseconds. These worlds have no expectations: the checks judge. */
#include "base/array.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

struct scene_step {
    uint32_t kind; /* `--omit` of this kind removes the step */
    const char *words;
};

static const struct scene_step delays[] = {
    {KIND_CALM, "hold <focus> -> all for [100..900]ms"},
    {KIND_CALM, "hold <focus> -> leader for [1..600]ms"},
    {KIND_CALM, "hold <focus> -> leader for [100..900]ms"},
    {KIND_CALM, "hold followers -> leader for [100..3000]ms"},
    {KIND_CALM, "hold all -> <focus> for [100..3000]ms"},
    {KIND_CALM, "hold c1 -> <focus> for [100..900]ms"},
    {KIND_CALM, "pause <focus> for [100..3000]ms"},
    {KIND_CALM, "slow <focus> [10..300]ms for [500..2000]ms"},
    {KIND_CALM, "slow all [10..100]ms for [500..2000]ms"},
};

static const char *const writes[] = {
    "set /x0 \"$n\" times=[1..3]",
    "set /x0 \"$n\" times=[8..30]",
    "create /k -s times=[1..9]",
    "create /k -s times=[1..9]",
    "create /e- -s -e",
};

#define RECONFIGURATIONS 3u /* the last rows */
static const struct scene_step changes[] = {
    {KIND_CALM, "c1 move <server>"},
    {KIND_CALM, "c1 move <server>"},
    {KIND_CALM, "c1 move <server>"},
    {KIND_CALM, "break all -> c1"},
    {KIND_CALM, "crash leader for [1..1500]ms"},
    {KIND_CALM, "c2 set /x0 \"$n\" times=[8..30]"},
    {KIND_CALM, "<focus> admin snapshot"},
    {KIND_CALM, "break <focus> <-> all"},
    {KIND_CALM, "crash <focus> for [1..1500]ms"},
    {KIND_DISK_ERROR, "eio <focus> for [1..2000]ms"},
    {KIND_CALM, "c2 reconfig add=<focus>:observer"},
    {KIND_CALM, "c2 reconfig add=<focus>:observer"},
    {KIND_CALM, "c2 reconfig add=<focus>"},
};

static void put_step(struct fuzz *fuzz, const char *when, struct scene_step step)
{
    struct bytes *section = fuzz_begin_kind(fuzz, step.kind);

    fuzz_print(fuzz, when);
    fuzz_print(fuzz, step.words);
    fuzz_put(fuzz, "\n");
    fuzz->out = section;
}

static void put_write(struct fuzz *fuzz, const char *when)
{
    fuzz_print(fuzz, when);
    fuzz_print(fuzz, FUZZ_PICK(fuzz, writes));
    fuzz_put(fuzz, "\n");
}

static void put_scene(struct fuzz *fuzz, bool reconfigures)
{
    uint64_t server = fuzz_between(fuzz, 1, fuzz_servers(fuzz));
    uint64_t rows = ARRAY_COUNT(changes) - (reconfigures ? 0 : RECONFIGURATIONS);

    fuzz->scene.focus = server;
    /* Some work is due only when a server has been idle for a while. */
    fuzz_print(fuzz, "at +#s    c1 move s#\n", fuzz_one_in(fuzz, 4) ? UINT64_C(9) : UINT64_C(1),
               server);
    put_step(fuzz, "at +500ms ", FUZZ_PICK(fuzz, delays));
    put_write(fuzz, "          c1 ");
    for (uint64_t left = fuzz_between(fuzz, 1, 3); left > 0; left--) {
        struct scene_step change = changes[fuzz_below(fuzz, rows)];

        put_step(fuzz, fuzz_one_in(fuzz, 2) ? "at +0ms   " : "at +[1..40]ms ", change);
        put_write(fuzz, fuzz_one_in(fuzz, 2) ? "at +1ms   c1 " : "at +[1..400]ms c1 ");
    }
}

/* The client goes from server to server, and leaves a delayed write at each. Who must refuse that
 * write depends on the roles of both servers, and the scenes try only a few such pairs. */
static void put_moves(struct fuzz *fuzz)
{
    fuzz_put(fuzz, "at +3s\n");
    for (uint64_t left = 2ull * fuzz_servers(fuzz); left > 0; left--) {
        fuzz->scene.focus = fuzz_between(fuzz, 1, fuzz_servers(fuzz));
        fuzz_print(fuzz, "at +[1..40]ms c1 move <focus>\nat +1ms   c1 set /x0 \"new\"\n");
        fuzz_print(fuzz, fuzz_one_in(fuzz, 4) ? "at +500ms hold c1 -> <focus>"
                                              : "at +500ms hold <focus> -> all");
        fuzz_print(fuzz, " for [100..400]ms\n          c1 set /x0 \"old\"\n");
    }
}

void fuzz_write_overtaking(struct fuzz *fuzz)
{
    static const char *const settings[] = {"observerMasterPort=2889", "localSessionsEnabled=true",
                                           "forceSnapshotSync=true"};
    bool reconfigures = fuzz_one_in(fuzz, 2);

    fuzz->observers = (uint32_t)fuzz_below(fuzz, 3);
    fuzz_allow(fuzz, BIT(DISK_ERROR));
    fuzz_add_options(fuzz, fuzz_one_in(fuzz, 3) ? " snapcount=[4..12]" : "");
    fuzz_set(fuzz, "maxSessionTimeout=60000");
    fuzz_set(fuzz, reconfigures ? FUZZ_RECONFIG : "");
    for (uint64_t i = 0; i < ARRAY_COUNT(settings); i++) {
        fuzz_set(fuzz, fuzz_below(fuzz, 3) >= i / 2 + 1 ? settings[i] : "");
    }
    fuzz_put(fuzz, "client    c1 timeout=20s");
    fuzz_put(fuzz, fuzz_one_in(fuzz, 2) ? " renumber=yes\n" : "\n");
    fuzz_print(fuzz, "client    c2 timeout=20s\n");
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz, "at 1s     c2 create /x0\n");
    for (uint64_t left = fuzz_between(fuzz, 3, 8); left > 0; left--) {
        put_scene(fuzz, reconfigures);
    }
    put_moves(fuzz);
}
