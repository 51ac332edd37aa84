#include "sim/zk/fuzz/zk_fuzz_forms.h"

#define SILENCE (RECOVERY_ELECTION | RECOVERY_TIMEOUT)
#define ABSENCE (RECOVERY_SESSION | RECOVERY_TIMEOUT)
#define ERROR   (RECOVERY_DISK | RECOVERY_ELECTION)
#define RESTART (RECOVERY_START | RECOVERY_ELECTION)

/* These durations suit ZooKeeper's timeouts, and its chains also hit sessions. The mark of a form
 * lists the recoveries that it causes. */
/* clang-format off */
static const struct fault_form *const overrides[FAULT_KINDS] = {
    [KIND_CRASH] = FORM_LIST(
        {USE_SCATTERED, "crash <server><power>", .lasts = "[5..5000]ms"},
        {USE_CHAINED, "crash <target><power>", END_START, .weight = 8, .mark = RESTART},
        {USE_CHAINED, "crash c<client>", END_TIME, .mark = RECOVERY_SESSION}),
    [KIND_PAUSE] = FORM_LIST(
        {USE_SCATTERED, "pause <server>", .lasts = "[20..6000]ms"},
        {USE_CHAINED, "pause <target>", END_RESUME, .weight = 5,
         .mark = SILENCE | RECOVERY_REQUEST},
        {USE_CHAINED, "pause c<client>", END_RESUME, .mark = ABSENCE}),
    [KIND_CUT] = FORM_LIST(
        {USE_SCATTERED, "cut <link>", .lasts = "[20..5000]ms"},
        {USE_SCATTERED, "isolate <server>", .lasts = "[20..5000]ms"},
        {USE_SCATTERED, "partition <sides>", .lasts = "[20..5000]ms", .weight = 2},
        {USE_SCATTERED, "cut <bridged>", .lasts = "[20..5000]ms"},
        {USE_SCATTERED, "cut everyone -> <server>", .lasts = "[20..5000]ms"},
        {USE_SCATTERED, "cut <server> -> everyone", .lasts = "[20..5000]ms"},
        {USE_CHAINED, "isolate <target>", END_HEAL, .weight = 2, .mark = SILENCE},
        {USE_CHAINED, "cut <target> <-> all", END_HEAL, .weight = 2,
         .mark = SILENCE | RECOVERY_SESSION},
        {USE_CHAINED, "cut {<target>, c<client>} <-> rest", END_HEAL, .weight = 3, .mark = ABSENCE},
        {USE_CHAINED, "cut everyone -> <target>", END_HEAL, .mark = SILENCE},
        {USE_CHAINED, "cut <target> -> everyone", END_HEAL, .mark = SILENCE | RECOVERY_SESSION},
        {USE_CHAINED, "cut c<client> -> all", END_HEAL, .mark = ABSENCE}),
    [KIND_HOLD] = FORM_LIST(
        {USE_SCATTERED, "hold <link>", .lasts = "[20..5000]ms"},
        {USE_SCATTERED, "hold <server> <-> everyone", .lasts = "[20..5000]ms"},
        {USE_CHAINED, "hold <target> <-> everyone", END_HEAL, .mark = SILENCE},
        {USE_CHAINED, "hold <target> -> all", END_HEAL, .weight = 3,
         .mark = SILENCE | RECOVERY_SESSION | RECOVERY_REQUEST},
        {USE_CHAINED, "hold all -> <target>", END_HEAL, .mark = SILENCE | RECOVERY_REQUEST},
        {USE_CHAINED, "hold c<client> -> all", END_HEAL, .weight = 2, .mark = ABSENCE}),
    [KIND_BREAK] = FORM_LIST(
        {USE_CHAINED, "break <target> <-> everyone", .weight = 2, .mark = RECOVERY_ELECTION},
        {USE_CHAINED, "break <target> <-> all", .weight = 3, .mark = RECOVERY_ELECTION},
        {USE_CHAINED, "break <target> <-> leader", .mark = RECOVERY_ELECTION},
        {USE_CHAINED, "break all -> c<client>", .weight = 2,
         .mark = RECOVERY_REQUEST | RECOVERY_CONNECT}),
    [KIND_SLOW_LINK] = FORM_LIST(
        {USE_SCATTERED, "delay <link> [1..50]ms..[60..1500]ms", .lasts = "[200..5000]ms"}),
    [KIND_LATE] = FORM_LIST({USE_SCATTERED, "late <link> [1..40]%", .lasts = "[200..8000]ms"}),
    [KIND_DISK_ERROR] = FORM_LIST({USE_SCATTERED, "eio <server>", .lasts = "[20..4000]ms"}),
    [KIND_DISK_FULL] = FORM_LIST({USE_SCATTERED, "full <server>", .lasts = "[20..4000]ms"}),
    [KIND_SYNC_FAILS] = FORM_LIST({USE_SCATTERED, "fail-fsync <server>", .lasts = "[5..1000]ms"}),
    [KIND_DISK_STUCK] = FORM_LIST({USE_SCATTERED, "stuck <server>", .lasts = "[20..4000]ms"}),
    [KIND_DISK_SLOW] = FORM_LIST(
        {USE_SCATTERED, "slow <server> [1..30]ms..[40..800]ms", .lasts = "[200..5000]ms"}),
    [KIND_CLOCK_JUMP] = FORM_LIST(
        {USE_SCATTERED, "jump <server> +[10..600000]ms", .end = END_NONE},
        {USE_SCATTERED, "jump <server> -[10..600000]ms", .end = END_NONE}),
    [KIND_CLOCK_DRIFT] = FORM_LIST( /* permanent, as in real clocks */
        {USE_SCATTERED, "drift <server> +[100..100000]ppm", .end = END_NONE},
        {USE_SCATTERED, "drift <server> -[100..100000]ppm", .end = END_NONE}),
    [KIND_MEMORY] = FORM_LIST(
        {USE_SCATTERED, "starve <server> nth=[1..3000]", .lasts = "[500..5000]ms"}),
};
/* clang-format on */

/* In half of the cases, limit a disk error to one operation, and return true. */
static bool put_single_error(struct fuzz *fuzz, uint32_t kind)
{
    if ((kind != KIND_DISK_ERROR && kind != KIND_DISK_FULL && kind != KIND_SYNC_FAILS) ||
        fuzz->ask->traits.has_commands || fuzz_one_in(fuzz, 2)) {
        return false;
    }
    fuzz_print(fuzz, " nth=# for 4s", fuzz_spread(fuzz, 1, 30));
    return true;
}

void fuzz_put_scattered(struct fuzz *fuzz, uint32_t kind, uint64_t at_ms)
{
    const struct fault_filter filter = {USE_SCATTERED, kind_set_of(kind), .overrides = overrides};
    const struct fault_form *form = fault_choose(&fuzz->draws, &filter).form;

    if (form == NULL) {
        return;
    }
    fuzz_print(fuzz, "at #ms ", at_ms);
    fuzz_print(fuzz, form->words);
    if (form->most_ms > 0) {
        fuzz_print(fuzz, " for #ms", fuzz_spread(fuzz, form->least_ms, form->most_ms));
    } else if (form->lasts != NULL && !put_single_error(fuzz, kind)) {
        fuzz_put(fuzz, " for ");
        fuzz_print(fuzz, form->lasts);
    }
    fuzz_put(fuzz, "\n");
}

struct fault_choice fuzz_draw_aimed(struct fuzz *fuzz, kind_set kinds, bool has_client)
{
    const struct fault_filter filter = {
        USE_CHAINED, kinds, .without = has_client ? NULL : "<client>", .overrides = overrides};

    return fault_choose(&fuzz->draws, &filter);
}

void fuzz_put_aimed(struct fuzz *fuzz, struct fault_choice fault, uint64_t lasts_ms)
{
    fuzz_print(fuzz, fault.form->words);
    if (lasts_ms != 0 && fault.form->end != END_NONE && !put_single_error(fuzz, fault.kind)) {
        fuzz_print(fuzz, " for #ms", lasts_ms);
    }
    fuzz_put(fuzz, "\n");
}

/* The other common forms only delay requests. */
uint32_t fuzz_recoveries_of(struct fault_choice fault)
{
    static const uint8_t by_kind[FAULT_KINDS] = {
        [KIND_SITE] = RESTART,     [KIND_MEMORY] = RESTART,
        [KIND_DISK_ERROR] = ERROR, [KIND_DISK_FULL] = ERROR,
        [KIND_SYNC_FAILS] = ERROR, [KIND_DISK_STUCK] = SILENCE | RECOVERY_REQUEST,
    };

    if (fault.form->mark != 0) {
        return fault.form->mark;
    }
    return by_kind[fault.kind] != 0 ? by_kind[fault.kind] : RECOVERY_REQUEST;
}
