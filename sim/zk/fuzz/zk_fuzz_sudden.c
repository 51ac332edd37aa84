/* zk_fuzz_sudden.c - the sudden ending: in the middle of the faults, all servers outside one quorum
 * fail for good. Only that quorum is repaired, and it must serve within a fixed time.
 *
 * The other endings first let everything heal, and then wait for as long as a backlog shrinks. So
 * they accept an outage that grows with the past, and one that a spare server ends.
 * Source: the liveness mode of TigerBeetle's VOPR. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "base/text.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

#define INIT_TICKS      10u /* initLimit, which no such world sets */
#define PATIENCE_TICKS  5u
#define PATIENCE_MS     10000u
#define TURN_MS         2000u
#define SHUTDOWN_MS     3000u /* until a server that was told to stop has exited */
#define SUPERVISOR_MS   500u
#define RECOVERY_FSYNCS 48u /* two attempts to install a snapshot (protocol/zab/zab_resync.c) */
#define SNAPSHOT_MARGIN 5u  /* a leader accepts a backlog of four snapshots before it sends one */
#define FURTHER_CLIENTS 4u  /* of `holder`, `lag` and the ending */

/* ---- the settings ---- */

/* The value of a key of zoo.cfg, or NULL. */
static const char *find_value(const struct fuzz *fuzz, const char *key)
{
    for (uint32_t i = 0; i < fuzz->config->count; i++) {
        if (strcmp(fuzz->config->settings[i].key, key) == 0) {
            return fuzz->config->settings[i].value;
        }
    }
    return NULL;
}

static uint64_t number_of(const struct fuzz *fuzz, const char *key, uint64_t otherwise)
{
    const char *value = find_value(fuzz, key);
    uint64_t number = otherwise;
    const enum err err = value == NULL ? ERR_OK : text_parse_u64(span_text(value), &number);

    ENSURE(err == ERR_OK);
    return number;
}

/* The deadline is computed from these, and their defaults would make it minutes long. */
static void choose_timeouts(struct fuzz *fuzz)
{
    static const char *const rows[][2] = {
        {"fastleader.maxNotificationInterval", "fastleader.maxNotificationInterval=[200..1600]"},
        {"terrarium.electionSilenceMs", "terrarium.electionSilenceMs=[300..5000]"},
        {"cnxTimeout", "cnxTimeout=[300..5000]"},
    };

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        fuzz_set(fuzz, fuzz_is_set(fuzz, rows[i][0]) ? "" : rows[i][1]);
    }
}

/* Otherwise, the requests that wait are committed together. */
static bool commits_one_by_one(const struct fuzz *fuzz, const struct fuzz_pace *pace)
{
    return fuzz_is_set(fuzz, "terrarium.flightBytes") || pace->narrow_server != 0;
}

void fuzz_let_last_client_wait(struct fuzz *fuzz, const struct fuzz_pace *pace)
{
    if (commits_one_by_one(fuzz, pace) && !fuzz_is_set(fuzz, "terrarium.maxSessionRequests")) {
        fuzz_set(fuzz, "terrarium.maxSessionRequests=[8..32]");
    }
    fuzz_set(fuzz, "maxSessionTimeout=40000");
    fuzz_set(fuzz, fuzz_is_set(fuzz, "throttled_op_wait_time") ? "throttled_op_wait_time=0" : "");
}

/* ---- the quorum ---- */

/* A key such as weight.2. */
static const char *numbered_key(char (*key)[16], const char *name, uint64_t number)
{
    struct text text;

    text_init(&text, *key, sizeof(*key));
    text_format(&text, "%s.%u", name, (unsigned)number);
    return *key;
}

/* `group` is a list such as 1:2:3, and `servers` has the bit 1 << id for each server. */
static bool holds_group(const struct fuzz *fuzz, const char *group, uint64_t servers)
{
    uint64_t held = 0;
    uint64_t all = 0;
    char key[16];

    for (; *group != 0; group += group[1] == ':' ? 2 : 1) {
        const uint64_t id = (uint64_t)(*group - '0');
        const uint64_t weight = number_of(fuzz, numbered_key(&key, "weight", id), 1);

        ENSURE(id >= 1 && id <= fuzz->voters);
        all += weight;
        held += (servers >> id & 1) * weight;
    }
    return 2 * held > all;
}

static bool is_quorum(const struct fuzz *fuzz, uint64_t servers)
{
    uint64_t groups = 0;
    uint64_t held = 0;
    const char *group;
    char key[16];

    while ((group = find_value(fuzz, numbered_key(&key, "group", groups + 1))) != NULL) {
        groups++;
        held += holds_group(fuzz, group, servers) ? 1 : 0;
    }
    return groups > 0 ? 2 * held > groups
                      : 2 * (uint32_t)__builtin_popcountll(servers) > fuzz->voters;
}

static uint64_t without_spare(const struct fuzz *fuzz, uint64_t servers, uint64_t server)
{
    return is_quorum(fuzz, servers & ~server) ? servers & ~server : servers;
}

/* A quorum that needs each of its servers. If possible, the server `wanted` is one of them. */
static uint64_t draw_quorum(struct fuzz *fuzz, uint64_t wanted)
{
    uint64_t servers = (2ull << fuzz->voters) - 2;
    uint64_t untried = servers & ~(1ull << wanted);

    for (uint64_t left = (uint64_t)__builtin_popcountll(untried); left > 0; left--) {
        uint64_t later = untried;
        uint64_t server;

        for (uint64_t skip = fuzz_below(fuzz, left); skip > 0; skip--) {
            later &= later - 1;
        }
        server = later & ~(later - 1);
        untried &= ~server;
        servers = without_spare(fuzz, servers, server);
    }
    servers = without_spare(fuzz, servers, 1ull << wanted);
    ENSURE(is_quorum(fuzz, servers));
    return servers;
}

static void name_servers(const struct fuzz *fuzz, uint64_t servers, struct text *names)
{
    for (uint32_t id = 1; id <= fuzz->voters; id++) {
        if ((servers >> id & 1) != 0) {
            text_format(names, "%ss%u", names->len > 0 ? "," : "", id);
        }
    }
}

/* ---- the deadline ---- */

/* No term depends on how long the faults have lasted, or on how much was written meanwhile. */
static uint64_t deadline_ms(const struct fuzz *fuzz, const struct fuzz_pace *pace,
                            uint64_t meddlers)
{
    /* docs/operate/guarantees.md, "A connected quorum serves". Servers that have frozen cost only
     * one attempt together. One that began during the faults may have doubled up to initLimit. */
    const uint64_t patience_ms =
        MIN(MAX(PATIENCE_MS, PATIENCE_TICKS * fuzz->tick_ms), INIT_TICKS * fuzz->tick_ms);
    const uint64_t attempts_ms =
        (fuzz->sync_ticks + INIT_TICKS) * fuzz->tick_ms +
        MAX(meddlers, 1) * (fuzz->sync_ticks * fuzz->tick_ms + patience_ms);
    /* A larger ensemble may have to give each voter a turn, which initLimit does not shorten. */
    const uint64_t turns_ms = fuzz->voters > 3 && meddlers > 0 ? (fuzz->voters | 1) * TURN_MS : 0;
    /* A dead connection is replaced after three votes, and a dial may be under way. */
    const uint64_t election_ms = number_of(fuzz, "terrarium.electionSilenceMs", 0) +
                                 number_of(fuzz, "cnxTimeout", 0) +
                                 4 * number_of(fuzz, "fastleader.maxNotificationInterval", 0) +
                                 2 * number_of(fuzz, "terrarium.electionSettleMs", 200);
    const uint64_t snapshot_ms = SNAPSHOT_MARGIN * pace->tree_ms + RECOVERY_FSYNCS * pace->fsync_ms;
    /* The new session and then its write wait for the requests that the servers have accepted. */
    const uint64_t queued =
        (fuzz->clients + FURTHER_CLIENTS) *
        (commits_one_by_one(fuzz, pace) ? number_of(fuzz, "terrarium.maxSessionRequests", 0) : 1);

    return pace->drain_ms + attempts_ms + turns_ms + election_ms + snapshot_ms +
           2 * queued * pace->write_ms +
           (fuzz_had(fuzz, KIND_PLANNED) ? SHUTDOWN_MS + SUPERVISOR_MS : 0);
}

/* ---- the lines ---- */

/* The end of an earlier fault must not thaw the server. */
static void put_freeze(struct fuzz *fuzz, uint64_t server)
{
    const uint32_t kind = fuzz_one_in(fuzz, 4) ? KIND_CUT : KIND_PAUSE;
    struct bytes *section;

    fuzz_allow(fuzz, kind_set_of(kind));
    section = fuzz_begin_kind(fuzz, kind);
    if (kind == KIND_CUT) {
        fuzz_print(fuzz, "at +0s    isolate s#\n", server);
    } else {
        fuzz_print(fuzz,
                   "at +0s    pause s#\nwhenever  optional s# resumes\n          pause s#\n"
                   "whenever  optional s# starts\n          pause s#\n",
                   server, server, server, server, server);
    }
    fuzz->out = section;
}

/* The server still runs and may win elections, but the quorum cannot follow it. Its election port
 * fails only if it cannot follow either. Otherwise a part of the quorum might serve with it, and
 * the rest would rightly stay outside. Nor may it follow if a member has a narrow link, because
 * the leader would commit without that member, which then rightly keeps its backlog. */
static void put_meddler(struct fuzz *fuzz, const struct fuzz_pace *pace, uint64_t server)
{
    static const char *const faults[] = {
        "at +0s    cut {<target>} -> s#\n",
        "at +0s    cut s# -> {<target>}\n",
        "at +0s    firewall {<target>} -> s# 2888[| refuse]\n",
        ("at +0s    firewall {<target>} -> s# 2888[| refuse]\n"
         "          firewall s# -> {<target>} 2888[| refuse| trickle=1| trickle=20]\n"),
        ("at +0s    firewall {<target>} <-> s# 2888[| refuse]\n"
         "          firewall {<target>} -> s# 3888[| refuse| trickle=1]\n"),
        ("at +0s    firewall {<target>} <-> s# 2888[| refuse]\n"
         "          firewall s# -> {<target>} 3888[| refuse| trickle=1]\n"),
    };
    struct bytes *section;

    fuzz_allow(fuzz, BIT(CUT));
    section = fuzz_begin_kind(fuzz, KIND_CUT);
    fuzz_print(fuzz, FUZZ_PICK(fuzz, faults), server, server);
    if (pace->narrow_server != 0) {
        fuzz_print(fuzz, "          firewall s# -> {<target>} 2888\n", server);
    }
    fuzz->out = section;
}

/* Apache's servers would wait for a meddler for ever. */
static uint64_t draw_meddlers(struct fuzz *fuzz, uint64_t quorum)
{
    uint64_t meddlers = 0;

    for (uint64_t server = 1; server <= fuzz->voters && !fuzz->ask->traits.has_programs; server++) {
        if ((quorum >> server & 1) == 0 && fuzz_one_in(fuzz, 2)) {
            meddlers |= 1ull << server;
        }
    }
    return meddlers;
}

/* New connections within the quorum work, but the old ones never carry data again, as behind a
 * firewall that has lost its state. */
static void put_dead_connections(struct fuzz *fuzz)
{
    struct bytes *section;

    fuzz_allow(fuzz, BIT(HOLD));
    section = fuzz_begin_kind(fuzz, KIND_HOLD);
    fuzz_print(fuzz, "at +0s    hold {<target>} <-> {<target>}\n");
    fuzz->out = section;
}

/* The scene's target is the quorum. */
static void put_repairs(struct fuzz *fuzz, const struct fuzz_pace *pace, uint64_t quorum,
                        uint64_t meddlers, uint64_t at_ms)
{
    fuzz_enter(fuzz, WORLD_REPAIRS);
    fuzz_print(fuzz, "at end by #ms heal\n", at_ms);
    if (fuzz->voters > 1) {
        fuzz_put_first_synchronisation(fuzz, fuzz->scene.target);
    }
    for (uint64_t server = 1; server <= fuzz_servers(fuzz); server++) {
        if ((meddlers >> server & 1) != 0) {
            put_meddler(fuzz, pace, server);
        } else if ((quorum >> server & 1) == 0) {
            put_freeze(fuzz, server);
        }
    }
    if (fuzz_one_in(fuzz, 4) && __builtin_popcountll(quorum) > 1) {
        put_dead_connections(fuzz);
    }
    fuzz_print(fuzz, "at +0s    repair {<target>}\n          start {<target>}\n"
                     "          resume {<target>}\n          start clients\n"
                     "          resume clients\n");
    fuzz_print(fuzz, fuzz_had(fuzz, KIND_PLANNED) ? "every #ms start {<target>}\n" : "",
               (uint64_t)SUPERVISOR_MS);
}

/* An election may still lose any one write, so the new client repeats it. Once the timeouts that
 * began during the faults have passed, no write may be lost any more. */
static void put_expectations(struct fuzz *fuzz, uint64_t within_ms)
{
    const uint64_t timeouts_ms = (fuzz->sync_ticks + 2) * fuzz->tick_ms;

    fuzz_add(fuzz, WORLD_CLIENTS,
             "client    c91 timeout=40s reopen=yes start=400s servers=<target>\n");
    fuzz_enter(fuzz, WORLD_RECOVERY);
    fuzz_print(fuzz,
               "at +0s    restart c91\n          c91 set / \"served\"\n"
               "every #ms c91 set / \"served\"\n"
               "within #ms expect value / \"served\" at {<target>}\n",
               5 * fuzz->tick_ms, within_ms);
    fuzz_print(fuzz, "at +#ms\nwithin #ms expect available {<target>}\n",
               timeouts_ms + (fuzz_had(fuzz, KIND_PLANNED) ? SHUTDOWN_MS : 0), within_ms);
    if (!fuzz->short_epochs) {
        fuzz_print(fuzz,
                   "within #ms expect connected c91\nat +0s    c91 set / \"served\" as Last\n"
                   "within #ms expect Last is acknowledged\n",
                   within_ms, within_ms);
    }
    fuzz_put(fuzz, "at +0s    end\nrun       900s\n");
}

void fuzz_write_sudden_end(struct fuzz *fuzz, const struct fuzz_pace *pace, uint64_t at_ms)
{
    char buffer[64];
    struct text names;
    uint64_t quorum;
    uint64_t meddlers;

    ENSURE(fuzz->joiners == 0 && fuzz->liar == 0);
    random_part_enter(&fuzz->draws, PART_SUDDEN);
    choose_timeouts(fuzz);
    fuzz_let_last_client_wait(fuzz, pace);
    quorum = draw_quorum(fuzz, pace->narrow_server);
    if (__builtin_popcountll(quorum) == 1 && fuzz_is_set(fuzz, "leaderServes")) {
        fuzz_set(fuzz, "leaderServes=yes"); /* no other server could take the client */
    }
    text_init(&names, buffer, sizeof(buffer));
    name_servers(fuzz, quorum, &names);
    fuzz->scene.target = buffer;
    meddlers = draw_meddlers(fuzz, quorum);
    put_repairs(fuzz, pace, quorum, meddlers, at_ms);
    put_expectations(fuzz, deadline_ms(fuzz, pace, (uint64_t)__builtin_popcountll(meddlers)));
    fuzz->scene.target = NULL;
}
