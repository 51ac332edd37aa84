/* zk_fuzz_operators.c - calm worlds in which an operator's commands must succeed, or be refused, as
 * docs/operate/admin.md and docs/operate/recover.md say. The check `commands` compares each
 * response with its effect. The expectations here add which response is the right one. */
#include "base/array.h"
#include "sim/zk/fuzz/zk_fuzz_features.h"

#define UNLIMITED "admin.rateLimiterIntervalInMS=0"

/* ---- hand-overs and shutdowns ---- */

#define BUSY_TICK_MS  200u
#define BUSY_ROUND_MS 3000u
/* Each fsync takes longer than the gap between two writes, so some write is always uncommitted. */
#define BUSY_DELAYS "fuzz      delay=[50..300]us..[400..900]us sync=4ms..[5..7]ms\n"
#define BUSY_GAP_MS 3u

static void put_hand_over(struct fuzz *fuzz, uint64_t round)
{
    if (fuzz_one_in(fuzz, 4)) { /* one transfer serves both requests */
        fuzz_print(fuzz, "at +0s    L# hand-over\n", round);
    }
    fuzz_print(fuzz, "at +0s    L# hand-over\nwithin 190ms <expect> responded L# 200\n", round,
               round);
    fuzz_print(fuzz, "within 1ms <expect> leader != L#\n", round);
}

/* The deadline is far below the one at which the driver ends the process anyway. */
static void put_shutdown(struct fuzz *fuzz, uint64_t round)
{
    fuzz_print(fuzz, "at +0s    L# shutdown\nwithin 500ms <expect> L# is down\n", round, round);
    fuzz_print(fuzz, "within 1ms <expect> leader ready\nat +[1..300]ms start all\n");
}

/* No follower can catch up, so the leader gives up after a tick, and continues. */
static void put_failed_hand_over(struct fuzz *fuzz, uint64_t round)
{
    fuzz_print(fuzz, "at +0s    stuck followers for 400ms\nat +20ms  L# hand-over\n", round);
    fuzz_print(fuzz, "at +150ms\nwithin 1ms <expect> not responded L# 503\n", round);
    fuzz_print(fuzz, "within 100ms <expect> responded L# 503\n", round);
    fuzz_print(fuzz, "at +400ms c1 set /x0 \"0\" as w#\nwithin 500ms <expect> w# is acknowledged\n",
               round, round);
    fuzz_print(fuzz, "within 1ms <expect> leader == L#\n", round);
}

static void put_refused_hand_over(struct fuzz *fuzz, uint64_t round)
{
    fuzz_print(fuzz,
               "at +0s    followers hand-over\nwithin 10ms <expect> responded follower 1 409\n"
               "at +0s    <server> shed [50|100]%\n");
    fuzz_print(fuzz, "at +300ms\nwithin 1ms <expect> leader == L#\n", round);
}

void fuzz_write_busy_hand_overs(struct fuzz *fuzz)
{
    static void (*const commands[])(struct fuzz *, uint64_t) = {
        put_hand_over, put_hand_over, put_shutdown, put_failed_hand_over, put_refused_hand_over};
    const bool only_hand_overs = fuzz_one_in(fuzz, 3);
    const uint64_t rounds = fuzz_between(fuzz, 1, 3);

    fuzz->tick_ms = BUSY_TICK_MS;
    fuzz->clients = 2;
    fuzz->observers = fuzz_one_in(fuzz, 3) ? 1 : 0;
    fuzz_print(fuzz,
               "client    c1 timeout=4s order=shuffle\nclient    c2 timeout=4s order=shuffle\n");
    fuzz_add(fuzz, WORLD_SETUP, BUSY_DELAYS);
    fuzz_enter(fuzz, WORLD_TIMELINE);
    fuzz_put(fuzz, "at 2s     c1 create /x0 \"0\"\n");
    for (uint64_t round = 1; round <= rounds; round++) {
        const uint64_t at_ms = round * BUSY_ROUND_MS;

        fuzz_print(fuzz, "at #ms\nevery #ms until #ms c<any-client> set /x0 \"$n\"\n", at_ms,
                   (uint64_t)BUSY_GAP_MS, at_ms + BUSY_TICK_MS + 40);
        fuzz_print(fuzz, "at #ms\nwhen      leader ready as L#\n", at_ms + 20, round);
        (only_hand_overs ? put_hand_over : FUZZ_PICK(fuzz, commands))(fuzz, round);
    }
    fuzz_print(fuzz, "at #ms\nwithin 5s <expect> converged all\n", (rounds + 1) * BUSY_ROUND_MS);
    fuzz_expect(fuzz, only_hand_overs ? "finally   expect errors == 0\n" : "");
}

/* ---- access control ---- */

#define ANN "digest:ann:grDcJ7OS1jCu/cG2TyJHw/I9L8o="

/* What an ACL of the root admits, or what a caller is. */
enum {
    IS_OPEN = 1, /* everybody may change it */
    IS_ANN = 2,
    IS_NEAR = 4, /* its address is in 10.1.0.0/16 */
    IS_SUPER = 8,
    IS_NOBODY = 16,   /* its credentials are malformed */
    IS_ANONYMOUS = 32 /* it has none */
};

struct identified {
    const char *words;
    uint32_t identities;
};

static const struct identified root_acls[] = {
    {"world:anyone:cdrwa", IS_OPEN},
    {ANN ":cdrwa", IS_ANN},
    {"[world:anyone|ip:0.0.0.0/0]:[cdrwa|a]," ANN ":cdrwa", IS_OPEN | IS_ANN},
    {"world:anyone:cdrw," ANN ":cdrwa", IS_ANN},
    {"world:anyone:cdrw," ANN ":a", 0},
    {ANN ":cdr,world:anyone:r," ANN ":wa", IS_ANN},
    {ANN ":[drwa|crwa|cdwa|cdra|cdrw]", 0},
    {"ip:10.1.0.0/16:cdrwa", IS_NEAR},
};

/* ACLs of another znode, and the identities to which they grant everything. */
static const struct identified inner_acls[] = {
    {"world:anyone:cdrwa", IS_ANN | IS_NEAR},
    {"world:anyone:r," ANN ":cdrwa", IS_ANN},
    {"world:anyone:r", 0},
};

static const struct identified callers[] = {
    {" auth=none", IS_ANONYMOUS},
    {" auth=\"\"", IS_ANONYMOUS},
    {" auth=\"nis ann\"", IS_NOBODY},
    {" auth=digest", IS_NOBODY},
    {" auth=\"digest ann:one\" from=10.2.0.1:5", IS_ANN},
    {" auth=\"digest ann:one\"", IS_ANN},
    {" auth=\"digest ann:two\"", 0},
    {" auth=\"digest super:root\"", IS_SUPER},
    {" auth=ip from=10.1.[0..255].7:5", IS_NEAR},
    {" auth=ip from=10.1.[0..255].7:5", IS_NEAR},
    {" auth=ip from=10.2.0.1:5", 0},
};

/* Print a caller, and return the status with which it is refused, or 0. `admitted` are the
 * identities that the ACLs make operators. */
static uint64_t put_caller(struct fuzz *fuzz, uint32_t admitted)
{
    enum {
        UNSAID,
        REMOTE,
        INDIRECT,
        TOKEN
    };
    static const char *const kinds[] = {[UNSAID] = "\n",
                                        [REMOTE] = " caller=remote\n",
                                        [INDIRECT] = " caller=indirect\n",
                                        [TOKEN] = " caller=token\n"};
    const struct identified *caller = &FUZZ_PICK(fuzz, callers);
    const uint64_t kind = fuzz_below(fuzz, ARRAY_COUNT(kinds));
    const uint32_t identities = caller->identities & ~(kind == INDIRECT ? IS_NEAR : 0u);

    fuzz_print(fuzz, caller->words);
    fuzz_put(fuzz, kinds[kind]);
    if (kind == TOKEN) {
        return 0;
    }
    if (caller->identities >= IS_NOBODY) {
        return 401;
    }
    return (identities & (admitted | IS_SUPER)) != 0 ? 0 : 403;
}

void fuzz_write_callers(struct fuzz *fuzz)
{
    /* Each has no effect that a later one depends on. s1 is standalone or a follower. */
    static const struct {
        const char *words;
        uint64_t status;
    } commands[] = {{"shed 1%", 200},
                    {"take-backup", 200},
                    {"restore-backup length=50%", 400},
                    {"hand-over", 409}};
    const bool skips_acls = fuzz_one_in(fuzz, 5);
    const bool trusts_root = fuzz_one_in(fuzz, 3);

    fuzz->clients = 1;
    fuzz->tick_ms = 2000;
    fuzz_set(fuzz, FUZZ_SUPER_DIGEST "\n" UNLIMITED);
    fuzz_set(fuzz, skips_acls ? "skipACL=yes" : "");
    fuzz_set(fuzz, trusts_root ? "terrarium.adminTrustRootAcl=true" : "");
    fuzz_set(fuzz, "reconfigEnabled=false"); /* else /zookeeper/config is a protected znode */
    fuzz_set(fuzz, fuzz_one_in(fuzz, 2) ? "audit.enable=true" : "");
    fuzz_put(fuzz, "client    c1 timeout=20s servers=s1\n");
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz, fuzz->voters > 1 ? "when      s1 is looking\nat +0s    s1 take-backup\n"
                                        "within 1s <expect> responded s1 503\n"
                                      : "");
    fuzz_print(fuzz, "when      connected c1\nat +0s    c1 auth digest \"super:root\"\n"
                     "at +0s    c1 create /private\n"
                     "at +0s    s1 take-backup\nwithin 1s <expect> responded s1 200\n");
    for (uint64_t round = fuzz_between(fuzz, 4, 12); round > 0; round--) {
        const struct identified *acl = &FUZZ_PICK(fuzz, root_acls);
        const struct identified *inner = &FUZZ_PICK(fuzz, inner_acls);
        const bool is_open = skips_acls || (acl->identities & IS_OPEN) != 0;
        const uint32_t admitted =
            is_open ? 0 : acl->identities & (trusts_root ? UINT32_MAX : inner->identities);

        fuzz_put(fuzz, "at +0s    c1 setacl /private \"");
        fuzz_put(fuzz, inner->words);
        fuzz_put(fuzz, "\"\n");
        fuzz_put(fuzz, "at +0s    c1 setacl / \"");
        fuzz_print(fuzz, acl->words);
        fuzz_print(fuzz, "\" as a#\nwithin 5s <expect> a# is acknowledged\n", round, round);
        for (uint64_t left = fuzz_between(fuzz, 4, 10); left > 0; left--) {
            const uint64_t row = fuzz_below(fuzz, ARRAY_COUNT(commands) - (fuzz->voters > 1));
            uint64_t status;

            fuzz_put(fuzz, "at +0s    s1 ");
            fuzz_put(fuzz, commands[row].words);
            status = put_caller(fuzz, admitted);
            fuzz_print(fuzz, "within 1s <expect> responded s1 #\n",
                       status != 0 ? status : commands[row].status);
        }
    }
    fuzz_put(fuzz, "at +0s    c1 setacl / \"world:anyone:cdrwa\" as a0\nwhen      a0 is over\n");
}

/* ---- backups ---- */

/* Returns whether snapshots are compressed. */
static bool choose_snapshot_settings(struct fuzz *fuzz)
{
    static const char *const settings[] = {"terrarium.stepWork=[1..400]", "digest.enabled=false",
                                           "terrarium.keepClients=false"};
    const bool compressed = fuzz_one_in(fuzz, 3);

    fuzz_set(fuzz, compressed ? "snapshot.compression.method=[gz|snappy]"
                              : "snapshot.compression.method=");
    fuzz->tick_ms = 500;
    fuzz_set(fuzz, "serializeLastProcessedZxid.enabled=true\nextendedTypesEnabled=true");
    fuzz_set_some(fuzz, settings, ARRAY_COUNT(settings), 3);
    fuzz_add_options(fuzz, " snapcount=[10..200]");
    fuzz_put(fuzz, "client    c1 timeout=10s reopen=yes\nclient    c2 timeout=10s start=30s\n");
    fuzz_begin_timeline(fuzz);
    return compressed;
}

/* /x0 is "old" in the backup, and "new" afterwards. Writes continue while the snapshot is taken. */
static void put_backup(struct fuzz *fuzz, uint64_t server)
{
    fuzz_print(fuzz, "when      converged all\nwhen      connected c1\n"
                     "at +0s    c1 create /x0 \"old\"\n"
                     "at +0s    c1 create /x0/k \"$n,\" -s bytes=[1..3000] times=[1..30]\n"
                     "at +0s    c1 create /e -e acl=world:anyone:r as w1\n");
    fuzz_print(fuzz, "within 5s <expect> applied w1 at s#\n", server);
    fuzz_print(fuzz, "at +0s    c1 set /x0/k0000000000 \"$n\" times=[1..20]\n");
    fuzz_print(fuzz, "at +[0..9000]us s# take-backup\nwithin 2s <expect> responded s# 200\n",
               server, server);
    fuzz_print(fuzz, "at +0s    c1 set /x0 \"new\" times=[1..30] as w2\n"
                     "within 5s <expect> w2 is acknowledged\n");
}

static void put_restore(struct fuzz *fuzz, uint64_t server, const char *how, uint64_t status)
{
    fuzz_print(fuzz, "at +0s    s# restore-backup piece=#", server, fuzz_spread(fuzz, 50, 50000));
    fuzz_print(fuzz, how);
    fuzz_print(fuzz, "\nwithin 3s <expect> responded s# #\n", server, status);
}

/* The server refuses these, and nothing changes. A compressed file with a flipped bit may still
 * have the same content. */
static void put_bad_restores(struct fuzz *fuzz, uint64_t server, bool compressed)
{
    static const char *const flaws[] = {" length=0%", " length=[1..90]%", " -i",
                                        " length=[0..90]% -i", " flip=[30..70]%"};

    for (uint64_t left = fuzz_below(fuzz, 4); left > 0; left--) {
        put_restore(fuzz, server,
                    flaws[fuzz_below(fuzz, ARRAY_COUNT(flaws) - (compressed ? 1 : 0))], 400);
    }
    fuzz_print(fuzz, "within 1s <expect> value /x0 \"new\" at all\n");
}

/* The restored data is served, accepts writes, and survives a restart. */
static void put_restored(struct fuzz *fuzz)
{
    static const char *const restart =
        "at +0s    crash all[| power] for 10ms\nat +20ms\nwithin 9s <expect> converged all\n";

    fuzz_print(fuzz, "within 9s <expect> converged all\n");
    fuzz_print(fuzz, fuzz_one_in(fuzz, 2) ? restart : "");
    fuzz_print(fuzz, "within 1ms <expect> value /x0 \"old\" at all\nwhen      connected c2\n"
                     "at +0s    c2 create /later \"$n\" -s times=[1..30] as w3\n"
                     "within 5s <expect> w3 is acknowledged\n");
    fuzz_print(fuzz, restart);
    fuzz_print(fuzz, "at +0s    c2 sync / as r0\nwhen      r0 is over\n"
                     "at +0s    c2 get /x0 as r1\nwithin 9s <expect> returned r1 \"old\"\n"
                     "at +0s    c2 multi \"delete /x0/k0000000000\" as w4\n"
                     "within 5s <expect> w4 is acknowledged\n"
                     "within 15s <expect> absent /e at all\n");
    fuzz_expect(fuzz, "never     expect halted\n");
}

static void put_limited_restores(struct fuzz *fuzz)
{
    fuzz_print(fuzz, "at +0s    s1 take-backup\nwithin 1s <expect> responded s1 429\n");
    put_restore(fuzz, 1, "", 200);
    fuzz_print(fuzz, "within 1s <expect> s1 is standalone\n");
    put_restore(fuzz, 1, "", 429);
}

void fuzz_write_standalone_restore(struct fuzz *fuzz)
{
    const uint64_t how = fuzz_below(fuzz, 4);
    bool compressed;

    fuzz_set(fuzz, how == 0 ? "admin.rateLimiterIntervalInMS=20000000" : UNLIMITED);
    compressed = choose_snapshot_settings(fuzz);
    put_backup(fuzz, 1);
    put_bad_restores(fuzz, 1, compressed);
    fuzz_put(fuzz, "at +0s    allow-fork\n");
    if (how == 0) {
        put_limited_restores(fuzz);
    } else if (how == 1) { /* the operator repeats a restore that a disk error has interrupted */
        fuzz_print(fuzz, "at +0s    s1 restore-backup\nat +0s    eio s1 nth=[1..12]\n"
                         "at +3s    repair s1\nwithin 9s <expect> s1 is standalone\n");
        put_restore(fuzz, 1, "", 200);
    } else { /* c1 has seen later zxids, and must be able to return */
        fuzz_print(fuzz, "at +0s    c1 set /x0/k0000000000 \"$n\" times=[1..20]\n");
        put_restore(fuzz, 1, "", 200);
        fuzz_print(fuzz, "within 1s <expect> stored \"state: complete\" at s1\n"
                         "at +100ms c1 get /x0 as r2\nwithin 9s <expect> returned r2 \"old\"\n");
    }
    fuzz_put(fuzz, "at +0s    stop c1\n");
    put_restored(fuzz);
}

/* The backup is from the second epoch or a later one, so a new ensemble accepts it. */
void fuzz_write_ensemble_restore(struct fuzz *fuzz)
{
    const uint64_t first = fuzz_between(fuzz, 1, 3);
    bool compressed;

    fuzz_set(fuzz, UNLIMITED);
    compressed = choose_snapshot_settings(fuzz);
    fuzz_add(fuzz, WORLD_SETUP, "history   all zxid=[4..9]:1\n");
    put_backup(fuzz, fuzz_between(fuzz, 1, 3));
    put_bad_restores(fuzz, first, compressed);
    put_restore(fuzz, first, "", 409);
    fuzz_put(fuzz,
             "at +0s    crash all\n          stop c1\n          allow-fork\n          wipe all\n");
    if (fuzz_one_in(fuzz, 3)) {
        fuzz_put(fuzz, "          copy-backup all\n          start all\n");
    } else {
        fuzz_print(fuzz, "          start all\nwithin 9s <expect> converged all\n");
        put_restore(fuzz, first, "", 200);
        fuzz_print(fuzz, "within 9s <expect> converged all\n");
        put_restore(fuzz, first % 3 + 1, "", 409);
    }
    put_restored(fuzz);
}

/* The settings that make a command impossible. */
void fuzz_write_disabled_backups(struct fuzz *fuzz)
{
    static const struct {
        const char *setting;
        uint64_t snapshot, restore; /* statuses; 0: there is no backup to restore */
    } rows[] = {{"admin.snapshot.enabled=false", 503, 0},
                {"admin.restore.enabled=false", 200, 503},
                {"serializeLastProcessedZxid.enabled=false\ndigest.enabled=false", 200, 409}};
    const uint64_t row = fuzz_below(fuzz, ARRAY_COUNT(rows));

    fuzz->clients = 1;
    fuzz_set(fuzz, rows[row].setting);
    fuzz_put_calm_clients(fuzz);
    fuzz_print(fuzz, "when      connected c1\nat +0s    s1 take-backup\n");
    fuzz_print(fuzz, "within 1s <expect> responded s1 #\n", rows[row].snapshot);
    if (rows[row].restore != 0) {
        put_restore(fuzz, 1, "", rows[row].restore);
    }
}
