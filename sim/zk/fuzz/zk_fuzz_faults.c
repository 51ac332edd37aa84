#include "sim/zk/fuzz/zk_fuzz_aimed.h"

#include "base/array.h"
#include "base/ensure.h"

/* - faults at independent times and events. */

/* Each kind of fault has several rows, of which one is chosen at random. Placeholders stand for
 * further random choices: see fuzz_print in zk_fuzz_in.h. */
static const struct {
    enum kind kind;
    const char *words;
    const char *lasts; /* NULL: it has no duration */
} faults[] = {
    {KIND_CRASH, "crash <server><power>", "[5..5000]ms"},
    {KIND_SITE, "crash all<power>", "[5..1000]ms"},
    {KIND_PAUSE, "pause <server>", "[20..6000]ms"},
    {KIND_CUT, "cut <link>", "[20..5000]ms"},
    {KIND_CUT, "isolate <server>", "[20..5000]ms"},
    {KIND_CUT, "partition <sides>", "[20..5000]ms"},
    {KIND_CUT, "partition <sides>", "[20..5000]ms"},
    {KIND_CUT, "cut <bridged>", "[20..5000]ms"},
    {KIND_CUT, "cut everyone -> <server>", "[20..5000]ms"},
    {KIND_CUT, "cut <server> -> everyone", "[20..5000]ms"},
    {KIND_HOLD, "hold <link>", "[20..5000]ms"},
    {KIND_HOLD, "hold <server> <-> everyone", "[20..5000]ms"},
    {KIND_BREAK, "break <link>", NULL},
    {KIND_SLOW_LINK, "delay <link> [1..50]ms..[60..1500]ms", "[200..5000]ms"},
    {KIND_LATE, "late <link> [1..40]%", "[200..8000]ms"},
    {KIND_NARROW, "narrow <link> [4..500]", "[200..8000]ms"},
    {KIND_DISK_ERROR, "eio <server>", "[20..4000]ms"},
    {KIND_DISK_FULL, "full <server>", "[20..4000]ms"},
    {KIND_DISK_STUCK, "stuck <server>", "[20..4000]ms"},
    {KIND_DISK_SLOW, "slow <server> [1..30]ms..[40..800]ms", "[200..5000]ms"},
    {KIND_SYNC_FAILS, "fail-fsync <server>", "[5..1000]ms"},
    {KIND_CLOCK_JUMP, "jump <server> +[10..600000]ms", NULL},
    {KIND_CLOCK_JUMP, "jump <server> -[10..600000]ms", NULL},
    {KIND_CLOCK_DRIFT, "drift <server> +[100..100000]ppm", NULL}, /* permanent, as in real clocks */
    {KIND_CLOCK_DRIFT, "drift <server> -[100..100000]ppm", NULL},
    {KIND_CLOCK_STOPS, "freeze-clock <server>", "[50..8000]ms"},
    {KIND_MEMORY, "starve <server> nth=[1..3000]", "[500..5000]ms"},
};
#define FAULTS (sizeof(faults) / sizeof(faults[0]))

/* Events at which to interrupt: records, trace events and files of each phase. */
static const char *const moments[] = {
    "on any sends NOTIFICATION",
    "on any sends FOLLOWERINFO",
    "on any receives FOLLOWERINFO",
    "on any sends LEADERINFO",
    "on any sends ACKEPOCH",
    "on any receives ACKEPOCH",
    "on leader sends DIFF",
    "on any sends NEWLEADER",
    "on any receives NEWLEADER",
    "on any sends UPTODATE",
    "on any sends SNAP",
    "on any sends TRUNC",
    "on leader sends PROPOSAL",
    "on any receives PROPOSAL",
    "on any sends ACK",
    "on leader receives ACK",
    "on leader sends COMMIT",
    "on any receives COMMIT",
    "on any sends REQUEST",
    "on any sends REVALIDATE",
    "on any sends CONFIRM",
    "on any sends REPLY",
    "on any appends log.*",
    "on any syncs log.*",
    "before any synced",
    "on any appends snapshot.*",
    "on any replaces currentEpoch",
    "on any replaces acceptedEpoch",
    "before any replaces currentEpoch",
    "on any starts",
    "on any notes looking",
    "on any notes elected",
    "on any notes new-epoch",
    "on any notes established",
    "on any notes truncated",
    "on any notes snapshot",
    "on any notes session-expired",
    "on any notes session-closed",
    "on any notes session-upgraded",
    "on any notes retired",
    "on any notes recovered",
    "on any notes sees-config",
    "on any notes config",
    "on any sends INFORM",
    "on any sends CONNECTED",
    "on any sends EVENT",
    "on any notes waits",
};

bool fuzz_put_single_error(struct fuzz *fuzz, enum kind kind)
{
    if ((kind != KIND_DISK_ERROR && kind != KIND_DISK_FULL && kind != KIND_SYNC_FAILS) ||
        fuzz->ask->traits.has_commands || fuzz_one_in(fuzz, 2)) {
        return false;
    }
    fuzz_print(fuzz, " nth=# for 4s", fuzz_spread(fuzz, 1, 30));
    return true;
}

/* Print "until T, Nth". The trap expires with the fault phase, because healed servers must not be
 * disturbed. */
static void put_ordinal(struct fuzz *fuzz, uint64_t nth)
{
    fuzz_print(fuzz, " until #ms", fuzz->faults_ms);
    fuzz_put_ordinal(fuzz, nth);
}

/* Make the following lines wait until `at_ms`. */
static void put_wait(struct fuzz *fuzz, uint64_t at_ms)
{
    fuzz_print(fuzz, "at #ms\n", at_ms);
}

/* Usually a crash; otherwise another fault of a kind that the world has. */
void fuzz_put_fault_on(struct fuzz *fuzz, uint64_t at_ms, const char *moment)
{
    static const char *const victims[] = {"self", "self", "leader", "peer"};
    static const struct aimed_fault crash = {KIND_EVENT, .words = "crash <target><power>",
                                             .end = END_START};
    const uint64_t nth = fuzz_spread(fuzz, 1, 40);
    const uint64_t again = fuzz_one_in(fuzz, 3) ? fuzz_between(fuzz, 1, 2) : 0;
    const struct aimed_fault *other = fuzz_draw_aimed(fuzz, fuzz->drawn & ~KINDS_CRASH, false);
    const struct aimed_fault *fault = other != NULL && fuzz_one_in(fuzz, 3) ? other : &crash;
    struct bytes *section = fuzz_begin_kind(fuzz, fault->kind);

    fuzz->scene.target = fault == &crash ? FUZZ_PICK(fuzz, victims) : "self";
    put_wait(fuzz, at_ms);
    for (uint64_t i = 0; i <= again; i++) { /* so that a second attempt fails, too */
        fuzz_put(fuzz, moment);
        put_ordinal(fuzz, i == 0 ? nth : 1);
        fuzz_put(fuzz, "\n          ");
        fuzz_put_aimed(fuzz, fault, fuzz_spread(fuzz, 5, 3000));
    }
    fuzz->out = section;
}

void fuzz_put_event(struct fuzz *fuzz, uint64_t at_ms)
{
    fuzz_put_fault_on(fuzz, at_ms, FUZZ_PICK(fuzz, moments));
}

/* The prospective leader chooses its epoch and crashes before the others learn of it, several
 * times. Then they continue without it, and it comes back with an epoch that no other server has
 * accepted. */
static void put_abandoned_epoch(struct fuzz *fuzz, uint64_t at_ms)
{
    uint64_t times = fuzz_between(fuzz, 1, 3);

    put_wait(fuzz, at_ms);
    for (uint64_t i = 0; i < times; i++) {
        fuzz_print(fuzz, "on any notes new-epoch\n          crash self for [5..100]ms\n");
    }
    fuzz_print(fuzz, "on any notes new-epoch\n          crash self for [500..5000]ms\n");
}

/* Cut off the leader and one client until some time after a new leader is elected. The cut ends
 * before the fault phase does, because its end would also end a permanent cut between the same
 * servers. */
static void put_deposed(struct fuzz *fuzz, uint64_t at_ms)
{
    uint64_t client = fuzz_between(fuzz, 1, fuzz->clients);
    uint64_t wait_ms = fuzz_spread(fuzz, 20, 1000);
    uint64_t cut_ms = fuzz->tick_ms * fuzz_between(fuzz, 3, 12);
    uint64_t most_ms = fuzz->faults_ms + 5000 - at_ms - wait_ms;

    client = fuzz->reader != 0 ? fuzz->reader : client;
    cut_ms = cut_ms < most_ms ? cut_ms : most_ms;
    fuzz_print(fuzz, "at #ms c# move leader\nat +#ms cut leader <-> {followers", at_ms, client,
               wait_ms);
    for (uint64_t other = 1; other <= fuzz->clients; other++) {
        if (other != client) {
            fuzz_print(fuzz, ", c#", other);
        }
    }
    fuzz_print(fuzz, "} for #ms\n", cut_ms);
    if (fuzz_has(fuzz, 1ull << KIND_CLOCK_STOPS)) { /* so it does not notice the cut for long */
        fuzz_print(fuzz, "          freeze-clock leader for #ms\n", cut_ms);
    }
    /* its client then requests the latest state */
    fuzz_print(fuzz, "at +#ms c# sync /\nat +0ms c# ls /\nat +0ms c# get /x#\n", cut_ms * 7 / 8,
               client, client, client, fuzz_below(fuzz, FUZZ_NODES / 2));
}

/* A client stays at a server that is cut off from the leader, or from all servers, for about a
 * session timeout. The connection to the leader may also be reset, at once or when the link has
 * come back for a moment. All cuts end before the fault phase does, as in put_deposed. */
static void put_stranded(struct fuzz *fuzz, uint64_t at_ms)
{
    uint64_t server = fuzz_between(fuzz, 1, fuzz_servers(fuzz));
    uint64_t most_ms = fuzz->faults_ms + 4000 - at_ms;
    uint64_t cut_ms = fuzz_between(fuzz, 1000, most_ms < 12000 ? most_ms : 12000);
    uint64_t first_ms = fuzz_one_in(fuzz, 3) ? fuzz_between(fuzz, 20, cut_ms / 2) : 0;
    const char *others = fuzz_one_in(fuzz, 2) ? "leader" : "{leader, followers}";

    fuzz_print(fuzz, "at #ms c# move s#\n", at_ms, fuzz_between(fuzz, 1, fuzz->clients), server);
    at_ms += fuzz_spread(fuzz, 20, 500);
    if (first_ms != 0 || fuzz_one_in(fuzz, 2)) {
        fuzz_print(fuzz, "at #ms break s# <-> leader\n", at_ms, server);
    }
    if (first_ms != 0) {
        fuzz_print(fuzz, "at #ms cut s# <-> leader for #ms\n", at_ms, server, first_ms);
        at_ms += first_ms + fuzz_spread(fuzz, 1, 400);
    }
    fuzz_print(fuzz, "at #ms cut s# <-> ", at_ms, server);
    fuzz_put(fuzz, others);
    fuzz_print(fuzz, " for #ms\n", cut_ms - first_ms);
}

/* Power loss while a log is being written, with a part of the write on disk. */
static void put_torn(struct fuzz *fuzz, uint64_t at_ms)
{
    put_wait(fuzz, at_ms);
    fuzz_put(fuzz, "on any appends log.*");
    put_ordinal(fuzz, fuzz_spread(fuzz, 1, 40));
    fuzz_print(fuzz, "\n          crash self disk=tear for [5..3000]ms\n");
}

/* A machine restarts with a clock that is far behind. */
static void put_reboot(struct fuzz *fuzz, uint64_t at_ms)
{
    uint64_t server = fuzz_between(fuzz, 1, fuzz_servers(fuzz));
    uint64_t behind_ms = fuzz_spread(fuzz, 1000, 600000);

    fuzz_print(fuzz, "at #ms crash s# for #ms\nat #ms jump s# -#ms\n", at_ms, server,
               fuzz_spread(fuzz, 5, 3000), at_ms, server, behind_ms);
}

/* Links of some servers are held one after the other, and released in another order. */
static void put_swizzle(struct fuzz *fuzz, uint64_t at_ms)
{
    uint64_t count = fuzz_servers(fuzz);
    uint64_t held = fuzz_below(fuzz, 1ull << count);

    for (uint64_t i = 0; i < count; i++) {
        if ((held >> i & 1) != 0) {
            fuzz_print(fuzz, "at #ms hold s# <-> everyone for #ms\n", at_ms, i + 1,
                       fuzz_spread(fuzz, 20, 5000));
            at_ms += fuzz_spread(fuzz, 1, 500);
        }
    }
}

/* A leader that is cut off logs transactions that its successor does not know. Later they are
 * truncated, but the disk does not persist the truncation, and they reappear after a power loss. */
static void put_lied_truncation(struct fuzz *fuzz, uint64_t at_ms)
{
    bool trunc = fuzz_one_in(fuzz, 4);
    uint64_t client;

    put_deposed(fuzz, at_ms);
    client = fuzz_between(fuzz, 1, fuzz->clients);
    fuzz_print(fuzz, "at +#ms c# set /x0 \"lost\"\n", fuzz_spread(fuzz, 1, 200), client);
    put_wait(fuzz, at_ms);
    fuzz_put(fuzz, trunc ? "on any as LIAR receives TRUNC" : "on any as LIAR receives SNAP");
    fuzz_put(fuzz, "\n          lie-fsync LIAR\nwhen synced LIAR by ");
    fuzz_put(fuzz, trunc ? "trunc" : "snap");
    fuzz_print(fuzz,
               "\nwhen expendable LIAR before=#ms left=parts\n          crash LIAR power\n"
               "          repair LIAR\n          forgive LIAR\nat +#ms start LIAR\n",
               fuzz->faults_ms + 5000, fuzz_spread(fuzz, 1, 500));
}

/* A whole new membership, in which `first` is a voter. */
static void put_members(struct fuzz *fuzz, uint64_t first)
{
    static const char *const roles[] = {",s#", ",s#", ",s#", ",s#:observer", ""};

    fuzz_print(fuzz, "members=s#", first);
    for (uint64_t server = 1; server <= fuzz_servers(fuzz); server++) {
        fuzz_print(fuzz, server == first ? "" : FUZZ_PICK(fuzz, roles), server);
    }
}

/* A client fails, or is given other servers. */
static void put_client_fault(struct fuzz *fuzz, enum kind kind, uint64_t at_ms)
{
    uint64_t client = fuzz_between(fuzz, 1, fuzz->clients);

    if (kind == KIND_BREAK) {
        fuzz_print(fuzz, "at #ms c# hosts s#\n", at_ms, client,
                   fuzz_between(fuzz, 1, fuzz->voters));
        fuzz_print(fuzz, "at +[1..3000]ms ");
        fuzz_print(fuzz, "c# hosts \"s1", client);
        for (uint64_t server = 2; server <= fuzz->voters + fuzz->observers; server++) {
            fuzz_print(fuzz, ",s#", server);
        }
        fuzz_put(fuzz, "\"\n");
        return;
    }
    fuzz_print(fuzz, kind == KIND_CRASH ? "at #ms crash c#" : "at #ms pause c#", at_ms, client);
    fuzz_print(fuzz, " for [5..5000]ms\n");
}

/* Change one member, sometimes two; most of these changes are possible. */
void fuzz_put_reconfig(struct fuzz *fuzz)
{
    uint64_t server = fuzz_between(fuzz, 1, fuzz_servers(fuzz));

    fuzz_print(fuzz, "c# reconfig ", fuzz_between(fuzz, 1, fuzz->clients));
    switch (fuzz_below(fuzz, 7)) {
    case 5:
        put_members(fuzz, server);
        return;
    case 6: /* the second change often finds the first one in flight */
        fuzz_print(fuzz, "add=s#\n", server);
        fuzz_print(fuzz, "at +[100..50000]us c1 reconfig remove=s[1..3]");
        return;
    case 0:
        fuzz_print(fuzz, "remove=s#", server);
        return;
    case 1:
        fuzz_put(fuzz, "remove=leader");
        return;
    case 2:
        fuzz_print(fuzz, "add=s#:observer", server);
        return;
    case 3:
        fuzz_print(fuzz, "add=s# remove=s#", server, server % fuzz_servers(fuzz) + 1);
        return;
    default:
        fuzz_print(fuzz, "add=s#", server);
        return;
    }
}

static void put_row(struct fuzz *fuzz, enum kind kind)
{
    uint64_t first = 0;
    uint64_t count = 0;

    for (uint64_t i = FAULTS; i-- > 0;) {
        first = faults[i].kind == kind ? i : first;
        count += faults[i].kind == kind ? 1 : 0;
    }
    ENSURE(count > 0);
    first += fuzz_below(fuzz, count);
    fuzz_print(fuzz, faults[first].words);
    if (faults[first].lasts != NULL && !fuzz_put_single_error(fuzz, kind)) {
        fuzz_put(fuzz, " for ");
        fuzz_print(fuzz, faults[first].lasts);
    }
}

static void put_fault(struct fuzz *fuzz, enum kind kind, uint64_t at_ms)
{
    if (kind == KIND_EVENT) {
        if (fuzz_one_in(fuzz, 6)) {
            put_abandoned_epoch(fuzz, at_ms);
        } else {
            fuzz_put_event(fuzz, at_ms);
        }
        return;
    }
    if ((kind == KIND_CRASH || kind == KIND_PAUSE || kind == KIND_BREAK) && fuzz_one_in(fuzz, 10)) {
        put_client_fault(fuzz, kind, at_ms);
        return;
    }
    if (kind == KIND_TEAR) {
        put_torn(fuzz, at_ms);
        return;
    }
    if (kind == KIND_CLOCK_JUMP && fuzz_had(fuzz, KIND_CRASH) && fuzz_one_in(fuzz, 3)) {
        if (fuzz_has(fuzz, 1ull << KIND_CRASH)) {
            put_reboot(fuzz, at_ms);
        }
        return;
    }
    if (kind == KIND_CUT && fuzz_one_in(fuzz, 4)) {
        put_deposed(fuzz, at_ms);
        return;
    }
    if (kind == KIND_CUT && fuzz_one_in(fuzz, 6)) {
        put_stranded(fuzz, at_ms);
        return;
    }
    if (kind == KIND_HOLD && fuzz_one_in(fuzz, 3)) {
        put_swizzle(fuzz, at_ms);
        return;
    }
    if (kind == KIND_SYNC_LIES && fuzz_had(fuzz, KIND_CUT) && !fuzz_one_in(fuzz, 3)) {
        if (fuzz_has(fuzz, 1ull << KIND_CUT) && !fuzz_keeps_parts(fuzz)) {
            put_lied_truncation(fuzz, at_ms);
        }
        return;
    }
    if ((1ull << kind & KINDS_LOSS) != 0) {
        fuzz_put_loss(fuzz, kind, at_ms);
        return;
    }
    fuzz_print(fuzz, "at #ms ", at_ms);
    if (kind == KIND_RECONFIG) {
        fuzz_put_reconfig(fuzz);
    } else {
        put_row(fuzz, kind);
    }
    fuzz_put(fuzz, "\n");
}

/* The number of faults differs by kind. */
void fuzz_write_faults(void *context)
{
    struct fuzz *fuzz = context;
    const uint64_t few = 1ull << KIND_SITE | 1ull << KIND_MEMORY | KINDS_LOSS;

    for (uint32_t kind = 0; kind < KIND_STALL; kind++) {
        uint64_t count;

        if ((fuzz->drawn & 1ull << kind & KINDS_TIMED) == 0) {
            continue;
        }
        random_part_enter_variant(&fuzz->draws, PART_FAULTS, kind);
        count = fuzz_spread(fuzz, 1, few >> kind & 1 ? 3 : FUZZ_FAULTS_MOST);
        /* If a disk ignored fsync twice, later files could survive while earlier ones are lost, and
         * no file would reveal that. */
        count = kind == KIND_SYNC_LIES ? 1 : count;
        for (uint64_t i = 0; i < count; i++) {
            uint64_t at_ms;

            random_part_enter_item(&fuzz->draws, PART_FAULTS, kind, i + 1);
            at_ms = fuzz_between(fuzz, 100, fuzz->faults_ms);
            if (fuzz_has(fuzz, 1ull << kind)) {
                put_fault(fuzz, (enum kind)kind, at_ms);
            }
            random_part_enter_item(&fuzz->draws, PART_NEAR_REQUESTS, kind, i + 1);
            fuzz_write_requests_near(fuzz, at_ms);
        }
    }
}
