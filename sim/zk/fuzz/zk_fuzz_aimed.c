#include "sim/zk/fuzz/zk_fuzz_aimed.h"

#include "base/array.h"

#define SILENCE (RECOVERY_ELECTION | RECOVERY_TIMEOUT)
#define ABSENCE (RECOVERY_SESSION | RECOVERY_TIMEOUT)
#define ERROR   (RECOVERY_DISK | RECOVERY_ELECTION)
#define RESTART (RECOVERY_START | RECOVERY_ELECTION)

static const struct aimed_fault aimed_faults[] = {
    {KIND_CRASH, 8, "crash <target><power>", END_START, RESTART},
    {KIND_CRASH, 1, "crash c<client>", END_TIME, RECOVERY_SESSION},
    {KIND_SITE, 3, "crash all<power>", END_START, RESTART},
    {KIND_PAUSE, 5, "pause <target>", END_RESUME, SILENCE | RECOVERY_REQUEST},
    {KIND_PAUSE, 1, "pause c<client>", END_RESUME, ABSENCE},
    {KIND_CUT, 2, "isolate <target>", END_HEAL, SILENCE},
    {KIND_CUT, 2, "cut <target> <-> all", END_HEAL, SILENCE | RECOVERY_SESSION},
    {KIND_CUT, 3, "cut {<target>, c<client>} <-> rest", END_HEAL, ABSENCE},
    {KIND_CUT, 1, "cut everyone -> <target>", END_HEAL, SILENCE},
    {KIND_CUT, 1, "cut <target> -> everyone", END_HEAL, SILENCE | RECOVERY_SESSION},
    {KIND_CUT, 1, "cut c<client> -> all", END_HEAL, ABSENCE},
    {KIND_HOLD, 1, "hold <target> <-> everyone", END_HEAL, SILENCE},
    {KIND_HOLD, 3, "hold <target> -> all", END_HEAL, SILENCE | RECOVERY_SESSION | RECOVERY_REQUEST},
    {KIND_HOLD, 1, "hold all -> <target>", END_HEAL, SILENCE | RECOVERY_REQUEST},
    {KIND_HOLD, 2, "hold c<client> -> all", END_HEAL, ABSENCE},
    {KIND_BREAK, 2, "break <target> <-> everyone", END_NONE, RECOVERY_ELECTION},
    {KIND_BREAK, 3, "break <target> <-> all", END_NONE, RECOVERY_ELECTION},
    {KIND_BREAK, 1, "break <target> <-> leader", END_NONE, RECOVERY_ELECTION},
    {KIND_BREAK, 2, "break all -> c<client>", END_NONE, RECOVERY_REQUEST | RECOVERY_CONNECT},
    {KIND_SLOW_LINK, 1, "delay <target> <-> everyone [1..50]ms..[60..900]ms", END_TIME,
     RECOVERY_REQUEST},
    {KIND_SLOW_LINK, 2, "delay <target> -> <server> [2..100]ms", END_TIME, RECOVERY_REQUEST},
    {KIND_LATE, 1, "late <target> <-> everyone [5..40]%", END_TIME, RECOVERY_REQUEST},
    {KIND_NARROW, 1, "narrow <target> <-> everyone [4..200]", END_TIME, RECOVERY_REQUEST},
    {KIND_DISK_ERROR, 4, "eio <target>", END_REPAIR, ERROR},
    {KIND_DISK_FULL, 4, "full <target>", END_REPAIR, ERROR},
    {KIND_SYNC_FAILS, 4, "fail-fsync <target>", END_REPAIR, ERROR},
    {KIND_DISK_STUCK, 3, "stuck <target>", END_REPAIR, SILENCE | RECOVERY_REQUEST},
    {KIND_DISK_SLOW, 2, "slow <target> [1..30]ms..[40..800]ms", END_TIME, RECOVERY_REQUEST},
    {KIND_DISK_SLOW, 1, "slow all [10..300]ms", END_TIME, RECOVERY_REQUEST},
    {KIND_CLOCK_JUMP, 1, "jump <target> -[10..60000]ms", END_NONE, RECOVERY_REQUEST},
    {KIND_CLOCK_DRIFT, 1, "drift <target> +[1000..100000]ppm", END_NONE, RECOVERY_REQUEST},
    {KIND_CLOCK_STOPS, 1, "freeze-clock <target>", END_TIME, RECOVERY_REQUEST},
    {KIND_MEMORY, 1, "starve <target> nth=[1..200]", END_TIME, RESTART},
};

static uint64_t weight_of(const struct aimed_fault *fault, uint64_t kinds, bool has_client)
{
    const bool fits = has_client || strstr(fault->words, "<client>") == NULL;

    return fits && (kinds >> fault->kind & 1) != 0 ? fault->weight : 0;
}

const struct aimed_fault *fuzz_draw_aimed(struct fuzz *fuzz, uint64_t kinds, bool has_client)
{
    const struct aimed_fault *fault = aimed_faults;
    uint64_t all = 0;
    uint64_t turn;

    for (size_t i = 0; i < ARRAY_COUNT(aimed_faults); i++) {
        all += weight_of(&aimed_faults[i], kinds, has_client);
    }
    if (all == 0) {
        return NULL;
    }
    for (turn = fuzz_below(fuzz, all); turn >= weight_of(fault, kinds, has_client); fault++) {
        turn -= weight_of(fault, kinds, has_client);
    }
    return fault;
}

void fuzz_put_aimed(struct fuzz *fuzz, const struct aimed_fault *fault, uint64_t lasts_ms)
{
    fuzz_print(fuzz, fault->words);
    if (lasts_ms != 0 && fault->end != END_NONE && !fuzz_put_single_error(fuzz, fault->kind)) {
        fuzz_print(fuzz, " for #ms", lasts_ms);
    }
    fuzz_put(fuzz, "\n");
}
