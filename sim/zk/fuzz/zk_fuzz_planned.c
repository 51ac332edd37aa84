/* zk_fuzz_planned.c - hand-overs, planned stops and other admin commands in random worlds. */
#include "base/array.h"
#include "sim/zk/facts/zk_planned.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

#define ROUND_MS 8000u

/* ---- among other faults ---- */

static void put_shutdown(struct fuzz *fuzz, uint64_t at_ms)
{
    /* The voter with the largest id leads most often. */
    uint64_t server =
        fuzz_one_in(fuzz, 2) ? fuzz->voters : fuzz_between(fuzz, 1, fuzz_servers(fuzz));

    fuzz_print(fuzz, "at #ms s# shutdown\n", at_ms, server);
    fuzz_print(fuzz, "at +#ms start s#\n", fuzz_spread(fuzz, 300, 4000), server);
}

static void put_hand_over(struct fuzz *fuzz, uint64_t at_ms)
{
    static const struct {
        uint32_t kind;
        const char *words;
    } faults[] = {
        {KIND_CRASH, "at +[50..20000]us crash <server> for [5..3000]ms\n"},
        {KIND_PAUSE, "at +[50..20000]us pause <server> for [20..3000]ms\n"},
        {KIND_BREAK, "at +[50..20000]us break <link>\n"},
        {KIND_CUT, "at +[50..20000]us isolate <server> for [20..3000]ms\n"},
    };
    uint64_t fault = fuzz_below(fuzz, 2ull * ARRAY_COUNT(faults));

    fuzz_print(fuzz, "at #ms leader hand-over\n", at_ms);
    if (fault < ARRAY_COUNT(faults) && fuzz_has(fuzz, kind_set_of(faults[fault].kind))) {
        fuzz_print(fuzz, faults[fault].words);
    }
}

void fuzz_write_planned(void *context)
{
    struct fuzz *fuzz = context;
    uint64_t count;

    count = fuzz_between(fuzz, 1, FUZZ_PLANNED_MOST);
    for (uint64_t i = 0; i < count; i++) {
        uint64_t at_ms;
        uint64_t what;

        random_part_enter_item(&fuzz->draws, PART_PLANNED, 0, i + 1);
        at_ms = fuzz_between(fuzz, 100, fuzz->faults_ms);
        what = fuzz_below(fuzz, 4);
        if (what == 0) {
            put_shutdown(fuzz, at_ms);
        } else if (what == 1) {
            fuzz_print(fuzz, "at #ms ", at_ms);
            fuzz_print(fuzz,
                       fuzz_one_in(fuzz, 2) ? "<server> shed\n" : "<server> shed [25..100]%\n");
        } else {
            put_hand_over(fuzz, at_ms);
        }
    }
}

/* A server must respond to these in any state, so some come at the start of a role. */
void fuzz_write_queries(struct fuzz *fuzz, uint64_t until_ms)
{
    static const char *const moments[] = {
        "starts",        "notes looking",      "notes role",
        "notes retired", "receives NEWLEADER", "notes disk-error"};
    struct span names = span_text(zk_query_params[0].words);
    uint64_t count = 1;

    random_part_enter(&fuzz->draws, PART_QUERIES);
    for (size_t i = 0; i < names.len; i++) {
        count += names.at[i] == '|' ? 1 : 0;
    }
    for (uint64_t left = fuzz_one_in(fuzz, 4) ? fuzz_between(fuzz, 1, 8) : 0; left > 0; left--) {
        uint64_t skip = fuzz_below(fuzz, count);

        fuzz_print(fuzz, "at #ms", fuzz_between(fuzz, 1, until_ms));
        if (fuzz_one_in(fuzz, 4)) {
            fuzz_put(fuzz, "\non any ");
            fuzz_put(fuzz, FUZZ_PICK(fuzz, moments));
            fuzz_print(fuzz, " until #ms\n         ", until_ms);
        }
        fuzz_put(fuzz, " all admin ");
        for (size_t i = 0; i < names.len; i++) {
            if (names.at[i] == '|') {
                skip--;
            } else if (skip == 0) {
                bytes_u8(fuzz->out, names.at[i]);
            }
        }
        fuzz_put(fuzz, "\n");
    }
}

/* ---- in a calm world ---- */

/* The deadlines in these rounds are shorter than a tick, so a server that waits for the timeout of
 * the hand-over misses them. */

static void put_stalled_follower(struct fuzz *fuzz, uint64_t round)
{
    static const char *const stalls[] = {
        "pause follower # for 3s",
        "isolate follower # for 3s",
        /* A stuck disk has an effect only after a write. */
        "stuck follower # for 3s\n          c1 set /x0 \"0\"\nat +50ms",
        "follower # shed",
    };
    const char *stall = stalls[fuzz_below(fuzz, ARRAY_COUNT(stalls))];

    fuzz_print(fuzz, stall, fuzz_between(fuzz, 1, fuzz->voters - 1));
    fuzz_print(fuzz, "\nat +[1..900]ms ");
    fuzz_print(fuzz, fuzz_one_in(fuzz, 3) ? "L# shutdown\n" : "L# hand-over\n", round);
    fuzz_print(fuzz, "within 1s <expect> leader != L#\nat +3s    start all\n", round);
}

/* A follower crashes when the leader steps down. Sometimes another follower restarts just then, and
 * lacks the latest transactions. */
static void put_dying_follower(struct fuzz *fuzz, uint64_t round)
{
    uint64_t followers = fuzz->voters - 1;

    if (fuzz_one_in(fuzz, 2)) {
        fuzz_print(fuzz, "crash follower #\n          ", fuzz_between(fuzz, 1, followers));
        followers--;
    }
    fuzz_print(fuzz, "c1 set /x0 \"0\"\nat +[100..900]ms ");
    fuzz_print(fuzz, "L# hand-over\non        L# notes retired\n", round, round);
    fuzz_print(fuzz, "          start all\n          crash follower # for 3s\n",
               fuzz_between(fuzz, 1, followers));
    /* A proxy hides the successor's death, so the old leader waits a tick for it. */
    fuzz_print(fuzz, "at +1ms\nwithin #ms <expect> leader ready\n",
               1800 + (fuzz->tunnelled ? fuzz->tick_ms : 0));
}

void fuzz_write_planned_rounds(struct fuzz *fuzz)
{
    uint64_t rounds = fuzz_between(fuzz, 2, 5);

    fuzz_put(fuzz, "at 1s     c1 create /x0 \"0\"\n");
    for (uint64_t client = 1; client <= fuzz->clients; client++) {
        fuzz_print(fuzz, "every #ms until #ms c# set /x0 \"$n\"\n", fuzz_spread(fuzz, 50, 2000),
                   (rounds + 1) * ROUND_MS, client);
    }
    for (uint64_t round = 1; round <= rounds; round++) {
        fuzz_print(fuzz, "at #ms\nwhen      leader ready as L#\n          ", round * ROUND_MS,
                   round);
        if (fuzz_one_in(fuzz, 2)) {
            put_stalled_follower(fuzz, round);
        } else {
            put_dying_follower(fuzz, round);
        }
    }
    fuzz_print(fuzz, "at #ms\nwithin 30s <expect> converged all\n", (rounds + 1) * ROUND_MS);
}
