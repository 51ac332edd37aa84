/* zk_fuzz_capacity.c - calm worlds that fill a configured capacity exactly, ask for one more, and
 * then free a place. The checks accept a refusal near a limit. Here it must come at the limit, and
 * end with it. Source: docs/reference/configuration.md. */
#include "base/array.h"
#include "sim/zk/fuzz/zk_fuzz_features.h"

#define UPGRADES "localSessionsEnabled=true\nlocalSessionsUpgradingEnabled=true"

static void put_request(struct fuzz *fuzz, const char *words, uint64_t number, const char *code)
{
    fuzz_put(fuzz, "at +0s    ");
    fuzz_print(fuzz, words, number, number, number);
    fuzz_put_answered(fuzz, code);
}

/* ---- connections and sessions ---- */

/* All servers count the global sessions together, so they refuse an upgrade, too. */
static void put_refused_upgrade(struct fuzz *fuzz)
{
    fuzz->tick_ms = 2000;
    fuzz_set(fuzz, UPGRADES "\nterrarium.maxSessions=1");
    fuzz_print(fuzz, "client    c1 timeout=20s servers=s1\n"
                     "client    c2 timeout=20s servers=s[2..3]\n");
    fuzz_begin_timeline(fuzz);
    fuzz_put(fuzz, "when      converged all\n");
    put_request(fuzz, "c1 [create /q|create2 /q -s|multi \"create /q; check /\"|set /]", 0, "OK");
    fuzz_print(fuzz, "within 1ms <expect> session c1 local\n");
    put_request(fuzz, "c1 create /e1 -e", 0, "OK");
    put_request(fuzz, "c2 create /e2 -e", 0, "EPHEMERALONLOCALSESSION");
    put_request(fuzz, "c2 create /p", 0, "OK");
    put_request(fuzz, "c1 close", 0, "OK");
    put_request(fuzz, "c2 create /e2 -e", 0, "OK");
    fuzz_print(fuzz, "within 1s <expect> session c2 open\n");
}

void fuzz_write_seats(struct fuzz *fuzz)
{
    static const char *const keys[] = {"maxCnxns=#\nterrarium.maxConnections=[9|60000]",
                                       "terrarium.maxConnections=#\nmaxCnxns=[0|9]",
                                       "maxClientCnxns=#", "terrarium.maxSessions=#",
                                       "terrarium.maxSessions=#\nlocalSessionsEnabled=true"};
    const uint64_t seats = fuzz_between(fuzz, 1, 3);
    const uint64_t late = seats + 1;

    if (fuzz->voters > 1 && fuzz_one_in(fuzz, 3)) {
        put_refused_upgrade(fuzz);
        return;
    }
    fuzz->tick_ms = 2000;
    fuzz->scene.focus = fuzz_between(fuzz, 1, fuzz->voters);
    fuzz_set(fuzz, FUZZ_PICK(fuzz, keys), seats);
    for (uint64_t client = 1; client <= late; client++) {
        fuzz_print(fuzz, "client    c# timeout=20s servers=<focus>\n", client);
    }
    fuzz_begin_timeline(fuzz);
    for (uint64_t client = 1; client <= late; client++) {
        fuzz_print(fuzz, "at +0s    origin c# address=10.0.0.1\n", client);
    }
    fuzz_print(fuzz, "when      c# is up\nat +0s    crash c#\nwhen      converged all\n", late,
               late);
    for (uint64_t client = 1; client <= seats; client++) {
        put_request(fuzz, "c# create /n#", client, "OK");
    }
    fuzz_print(fuzz,
               "at +0s    start c#\nat +10ms  c# create /late as w1\n"
               "at +3s\nwithin 1ms <expect> w1 is open\n",
               late, late);
    put_request(fuzz, "c1 close", 0, "OK");
    fuzz_print(fuzz, "within 5s <expect> w1 is acknowledged\n");
}

/* ---- znodes and watches ---- */

void fuzz_write_tree_limits(struct fuzz *fuzz)
{
    static const char *const watches = "c1 [get|exists|ls|ls2] /n# -w";
    const uint64_t room = fuzz_between(fuzz, 2, 5);

    /* The root, /zookeeper and its two children exist from the start. */
    fuzz_set(fuzz, "terrarium.maxNodes=#\nterrarium.maxWatches=#", room + 4, room - 1);
    fuzz_begin_feature(fuzz, 1);
    for (uint64_t i = 1; i < room; i++) {
        put_request(fuzz, "c1 create /n#", i, "OK");
        put_request(fuzz, watches, i, "OK");
    }
    put_request(fuzz, "c1 multi \"create /a; create [/b|/a/b]\"", 0, "QUOTAEXCEEDED");
    fuzz_print(fuzz, "at +0s    c1 create /n#\n", room); /* still in flight during the next one */
    put_request(fuzz, "c1 [create|create2] /a[| -e| -s]", 0, "QUOTAEXCEEDED");
    put_request(fuzz, watches, room, "QUOTAEXCEEDED");
    put_request(fuzz, "c1 [addwatch /a|addwatch /a -r|exists /a -w]", 0, "QUOTAEXCEEDED");
    put_request(fuzz, "c1 [get|ls|exists] /n#", room, "OK");
    put_request(fuzz, "c1 delete /n1", 0, "OK");
    put_request(fuzz, "c1 create /a", 0, "OK");
    put_request(fuzz, watches, room, "OK");
}

static void put_long_watch(struct fuzz *fuzz, uint64_t number, uint64_t bytes, const char *code)
{
    fuzz_print(fuzz, "at +0s    c1 addwatch /#", number);
    bytes_fill(fuzz->out, 'p', (size_t)bytes - 2u);
    fuzz_put_answered(fuzz, code);
}

/* A path counts once, however many watches it has. */
void fuzz_write_watch_paths(struct fuzz *fuzz)
{
    const uint64_t room = fuzz_between(fuzz, 1, 4);
    const uint64_t bytes = fuzz_spread(fuzz, 10, 500);

    fuzz_set(fuzz, "terrarium.watchPathBytes=#", room * bytes + fuzz_below(fuzz, bytes));
    fuzz_begin_feature(fuzz, 1);
    for (uint64_t i = 1; i <= room; i++) {
        put_long_watch(fuzz, i, bytes, "OK");
    }
    put_long_watch(fuzz, room + 1, bytes, "QUOTAEXCEEDED");
    put_long_watch(fuzz, 1, bytes, "OK");
    put_request(fuzz, "c1 close", 0, "OK");
    put_request(fuzz, "c1 reopen", 0, "OK");
    put_long_watch(fuzz, room + 1, bytes, "OK");
}

/* ---- the size of a transaction ---- */

/* The server expands `auth` to each identity of the client, so a short request can become a long
 * transaction. So can a closeSession, which must still succeed. */
void fuzz_write_transaction_sizes(struct fuzz *fuzz)
{
    fuzz_set(fuzz, "jute.maxbuffer=1024\njute.maxbuffer.extrasize=[-1|1|1024]");
    fuzz_set(fuzz, fuzz_one_in(fuzz, 2) ? "audit.enable=true" : "");
    fuzz_begin_feature(fuzz, 2);
    for (uint64_t user = 1; user <= 4; user++) { /* the last repeats the first */
        fuzz_put(fuzz, "at +0s    c1 auth digest \"");
        bytes_fill(fuzz->out, 'u', 300);
        fuzz_print(fuzz, "#:p\"", user % 3);
        fuzz_put_answered(fuzz, "OK");
    }
    put_request(fuzz, "c1 create /a bytes=[1..600] acl=auth::cdrwa", 0, "OK");
    put_request(fuzz, "c1 create /b bytes=950 acl=auth::cdrwa", 0, "BADARGUMENTS");
    put_request(fuzz, "c1 setacl /a \"auth::ra,auth::w\"", 0, "BADARGUMENTS");
    put_request(fuzz, "c1 multi \"create /c acl=auth::r; create /d acl=auth::r[|; delete /c]\"", 0,
                "BADARGUMENTS");
    put_request(fuzz, "c1 create /c", 0, "OK");
    for (uint64_t left = fuzz_between(fuzz, 2, 5); left > 0; left--) {
        fuzz_put(fuzz, "at +0s    c2 create /");
        bytes_fill(fuzz->out, 'e', 700);
        fuzz_put(fuzz, " -e -s");
        fuzz_put_answered(fuzz, "OK");
    }
    put_request(fuzz, "c2 close", 0, "OK");
    fuzz_print(fuzz, "at +0s    restart <server>\nwithin 20s <expect> converged all\n");
}

/* ---- containers and TTL nodes ---- */

/* With maxPerMinute, only removals that are due may use up the leader's turns. */
void fuzz_write_lifetimes(struct fuzz *fuzz)
{
    const bool removes_unused = fuzz_one_in(fuzz, 2);

    fuzz_set(fuzz, "extendedTypesEnabled=true\nznode.container.checkIntervalMs=[100..300]");
    fuzz_set(fuzz, "znode.container.maxPerMinute=[300..600]");
    fuzz_set(fuzz, removes_unused ? "znode.container.maxNeverUsedIntervalMs=3000" : "");
    fuzz_begin_feature(fuzz, 1);
    fuzz_print(fuzz, "at +0s    c1 create /long$n ttl=100s times=30\n"
                     "at +0s    c1 multi \"create /used -c; create /used/k; create /unused -c; "
                     "create /parent ttl=3000; create /parent/k; create /short ttl=3000; "
                     "create /renewed ttl=3000\"");
    fuzz_put_answered(fuzz, "OK");
    fuzz_print(fuzz, "at +2700ms c1 set /renewed\nwithin 1ms <expect> present /short\n"
                     "within 1ms <expect> present /unused\nwithin 1500ms <expect> absent /short\n"
                     "at +500ms\nwithin 1ms <expect> present /renewed\n");
    fuzz_print(fuzz, removes_unused ? "within 1ms <expect> absent /unused\n"
                                    : "within 1ms <expect> present /unused\n");
    put_request(fuzz, "c1 multi \"delete /used/k; delete /parent/k\"", 0, "OK");
    fuzz_print(fuzz, "within 1500ms <expect> absent /used\nwithin 1500ms <expect> absent /parent\n"
                     "within 3s <expect> absent /renewed\n");
}

/* ---- refusals without the leader ---- */

/* The leader is paused, so a response shows that the client's own server has decided. */
void fuzz_write_eager_checks(struct fuzz *fuzz)
{
    static const struct {
        const char *words, *code;
    } writes[] = {{"c1 [create|create2] /a/n", "NOAUTH"},
                  {"c1 delete /a/k", "NOAUTH"},
                  {"c1 set /a", "NOAUTH"},
                  {"c1 setacl /a world:anyone:r", "NOAUTH"},
                  {"c1 [create /a/n acl=|setacl /a ]world:nobody:r", "INVALIDACL"}};
    const bool is_eager = !fuzz_one_in(fuzz, 4);

    fuzz->tick_ms = 2000;
    fuzz_set(fuzz, is_eager ? "enableEagerACLCheck=true" : "enableEagerACLCheck=false");
    fuzz_set(fuzz, "terrarium.leaderSilenceMs=0");
    fuzz_print(fuzz, "client    c1 timeout=20s servers=s[1..2]\n");
    fuzz_add(fuzz, WORLD_SETUP, "history   s3 zxid=1:1\n");
    fuzz_begin_timeline(fuzz);
    fuzz_put(fuzz, "when      converged all\n");
    put_request(fuzz, "c1 multi \"create /a; create /a/k\"", 0, "OK");
    put_request(fuzz, "c1 setacl /a world:anyone:r", 0, "OK");
    for (size_t i = 0; i < ARRAY_COUNT(writes); i++) {
        fuzz_put(fuzz, "at +10ms  pause leader for 200ms\nat +0s    ");
        fuzz_print(fuzz, writes[i].words);
        fuzz_print(fuzz, is_eager ? " as r1\nat +150ms\nwithin 1ms <expect> r1 is over\n"
                                  : " as r1\nat +150ms\nwithin 1ms <expect> r1 is open\n");
        fuzz_print(fuzz, "at +100ms\nwithin 1s <expect> answered r1 ");
        fuzz_put(fuzz, writes[i].code);
        fuzz_put(fuzz, "\n");
    }
    /* The write in progress changes the result of the next one. */
    fuzz_put(fuzz, "at +0s    c1 create /b acl=world:anyone:a as w1\nwhen      w1 is over\n"
                   "at +0s    c1 setacl /b world:anyone:w\n");
    put_request(fuzz, "c1 set /b", 0, "OK");
}
