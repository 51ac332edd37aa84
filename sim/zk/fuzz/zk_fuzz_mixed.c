/* zk_fuzz_mixed.c - rounds in which all clients work on the same few znodes at once.
 *
 * The steady load repeats fixed lines. Here each request is composed at random from its operation,
 * path, flags, version and ACL, and requests are in flight together. A world uses only some of the
 * features, so that each of them is frequent where it occurs. */
#include "base/array.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

enum feature {
    EPHEMERALS = 1,
    SEQUENCES = 2,
    EXPIRING = 4, /* containers and TTL nodes */
    VERSIONS = 8,
    MULTIS = 16,
    WATCHES = 32,
    PERSISTENT = 64,
    SESSIONS = 128,
    ACLS = 256,
    QUOTAS = 512
};

struct mix {
    struct fuzz *fuzz;
    uint32_t features;
    uint64_t root; /* the znodes are /nROOT and those below it */
};

/* One name is a prefix of another. */
static const char *const paths[] = {"",     "",     "/a", "/a",  "/a",
                                    "/a/b", "/a/b", "/b", "/ab", "/a/b/c"};

static const char *const credentials[] = {"ann:one", "ann:one", "ann:two", "anna:one",
                                          "super:root"};
static const char *const grantees[] = {
    "world:anyone",
    "world:anyone",
    "world:anyone",
    "digest:ann:grDcJ7OS1jCu/cG2TyJHw/I9L8o=",
    "digest:ann:grDcJ7OS1jCu/cG2TyJHw/I9L8o=",
    "digest:ann:B4ISa1MXwbM1kaCN/fwJ3qUppOo=",
    "digest:anna:daP9GhSqjWbK3hsTlCycwtA/CQk=",
    "auth:",
    "auth:",
    "ip:10.0.0.0/8",
    "ip:fe80::1",
};
static const char *const invalid_grantees[] = {"world:nobody", "digest:ann", "ip:10.0.0",
                                               "nis:ann"};

/* If the world has the feature: in one of `count` cases. */
static bool uses(const struct mix *mix, enum feature feature, uint64_t count)
{
    return fuzz_one_in(mix->fuzz, count) && (mix->features & feature) != 0;
}

static void put_path(const struct mix *mix)
{
    fuzz_print(mix->fuzz, " /n#", mix->root);
    fuzz_put(mix->fuzz, FUZZ_PICK(mix->fuzz, paths));
}

/* Rarely the root, a reserved znode or an invalid path. */
static void put_any_path(const struct mix *mix)
{
    static const char *const odd[] = {" /", " /", " /zookeeper", " /n#/.", " /n#/a/", " /n#//a"};

    if (fuzz_one_in(mix->fuzz, 20)) {
        fuzz_print(mix->fuzz, FUZZ_PICK(mix->fuzz, odd), mix->root);
    } else {
        put_path(mix);
    }
}

static void put_acl(const struct mix *mix)
{
    struct fuzz *fuzz = mix->fuzz;
    uint64_t most = fuzz_one_in(fuzz, 12) ? 24 : 3;

    for (uint64_t left = fuzz_between(fuzz, 1, most); left > 0; left--) {
        uint64_t perms = fuzz_between(fuzz, 1, 31);

        /* All permissions, all but one, or any. */
        perms = fuzz_one_in(fuzz, 2) ? 31 & ~(1u << fuzz_below(fuzz, 10)) : perms;
        fuzz_put(fuzz, fuzz_one_in(fuzz, 8 * most) ? FUZZ_PICK(fuzz, invalid_grantees)
                                                   : FUZZ_PICK(fuzz, grantees));
        fuzz_put(fuzz, ":");
        for (uint32_t bit = 0; bit < 5; bit++) {
            fuzz_put(fuzz, (perms >> bit & 1) != 0 ? (const char[]){"cdrwa"[bit], 0} : "");
        }
        fuzz_put(fuzz, left > 1 ? "," : "");
    }
}

/* ---- writes: the same words serve as a request and as a part of a multi ---- */

static void put_data(const struct mix *mix)
{
    static const char *const data[] = {" A", " B1", " C12345", " D1234567890123456789"};

    fuzz_put(mix->fuzz, FUZZ_PICK(mix->fuzz, data));
}

static void put_version(const struct mix *mix)
{
    if (uses(mix, VERSIONS, 2)) {
        fuzz_print(mix->fuzz, " version=#", fuzz_below(mix->fuzz, 3));
    }
}

static void put_create(const struct mix *mix, bool in_multi)
{
    struct fuzz *fuzz = mix->fuzz;
    bool sequential = uses(mix, SEQUENCES, 3);
    bool expiring = uses(mix, EXPIRING, 2);
    bool restricted = uses(mix, ACLS, 2);
    bool with_stat = fuzz_one_in(fuzz, 3) && !expiring && (in_multi || !restricted);

    fuzz_put(fuzz, with_stat && !in_multi ? "create2" : "create");
    (sequential ? put_path : put_any_path)(mix);
    fuzz_put(fuzz, sequential ? "/s" : "");
    put_data(mix);
    fuzz_put(fuzz, sequential ? " -s" : "");
    if (expiring && !sequential && fuzz_one_in(fuzz, 2)) {
        fuzz_put(fuzz, " -c");
    } else if (expiring) {
        fuzz_print(fuzz, in_multi ? " ttl=#" : " ttl=#ms", fuzz_spread(fuzz, 1, 400));
    } else {
        fuzz_put(fuzz, uses(mix, EPHEMERALS, 2) ? " -e" : "");
    }
    fuzz_put(fuzz, with_stat && in_multi ? " -2" : "");
    if (restricted) {
        fuzz_put(fuzz, " acl=");
        put_acl(mix);
    }
}

static void put_write(const struct mix *mix, bool in_multi)
{
    uint64_t what = fuzz_below(mix->fuzz, in_multi ? 9 : 8);

    if (what < 3) {
        put_create(mix, in_multi);
        return;
    }
    fuzz_put(mix->fuzz, what < 6 ? "set" : what < 8 ? "delete" : "check");
    put_any_path(mix);
    if (what < 6) {
        put_data(mix);
    }
    put_version(mix);
}

/* Random parts mostly fail, so a part often repeats the path of the one before it with an operation
 * that fits. */
static void put_multi(const struct mix *mix)
{
    static const char *const sequences[] = {
        "set /n# A; set /n#/a B1",        "set /n#/a A; set /n#/a B1",
        "delete /n#/b; create /n#/b A",   "delete /n#/a/b; create /n#/a/b A",
        "create /n#/ab A; delete /n#/ab", "create /n#/ab A; create /n#/ab/k A",
        "delete /n#/a/b; delete /n#/a",   "create /n#/a A; create /n#/a/b A",
        "set /n# A; check /n#",
    };
    struct fuzz *fuzz = mix->fuzz;

    fuzz_put(fuzz, "multi \"");
    for (uint64_t left = fuzz_between(fuzz, 1, 3); left > 0; left--) {
        if (fuzz_one_in(fuzz, 2)) {
            fuzz_print(fuzz, FUZZ_PICK(fuzz, sequences), mix->root, mix->root);
        } else {
            put_write(mix, true);
        }
        fuzz_put(fuzz, left > 1 ? "; " : "\"");
    }
}

/* ---- other requests ---- */

static void put_watch(const struct mix *mix)
{
    static const char *const reads[] = {"get", "exists", "exists", "ls", "ls2"};
    bool persistent = uses(mix, PERSISTENT, 3);

    fuzz_put(mix->fuzz, persistent ? "addwatch" : FUZZ_PICK(mix->fuzz, reads));
    put_any_path(mix);
    fuzz_put(mix->fuzz, !persistent ? " -w" : fuzz_one_in(mix->fuzz, 2) ? " -r" : "");
}

static void put_watch_query(const struct mix *mix)
{
    static const char *const kinds[] = {"any", "children", "data", "persistent", "recursive"};

    fuzz_put(mix->fuzz, fuzz_one_in(mix->fuzz, 2) ? "removewatches" : "checkwatches");
    put_path(mix);
    fuzz_put(mix->fuzz, " kind=");
    fuzz_put(mix->fuzz, FUZZ_PICK(mix->fuzz, kinds));
}

static void put_read(const struct mix *mix)
{
    static const char *const reads[] = {"get",    "exists",        "ls",   "ls2",
                                        "getacl", "getephemerals", "sync", "getallchildrennumber"};
    struct fuzz *fuzz = mix->fuzz;

    if (uses(mix, MULTIS, 4)) {
        fuzz_put(fuzz, "multiread \"get");
        put_path(mix);
        fuzz_put(fuzz, "; ls");
        put_path(mix);
        fuzz_put(fuzz, "; get");
        put_path(mix);
        fuzz_put(fuzz, "\"");
    } else if (fuzz_one_in(fuzz, 16)) {
        fuzz_put(fuzz, fuzz_one_in(fuzz, 2) ? "ping" : "whoami");
    } else {
        fuzz_put(fuzz, uses(mix, ACLS, 4) ? "getacl" : FUZZ_PICK(fuzz, reads));
        put_any_path(mix);
    }
}

static void put_auth(const struct mix *mix)
{
    fuzz_put(mix->fuzz, "auth digest \"");
    fuzz_put(mix->fuzz, FUZZ_PICK(mix->fuzz, credentials));
    fuzz_put(mix->fuzz, "\"");
}

/* ---- quotas ---- */

static const char *const quota_paths[] = {"", "/a", "/a/b"}; /* each is the parent of the next */

static void put_limits(const struct mix *mix)
{
    static const char *const limits[] = {
        " \"count=[1..6],bytes=[1..60]\"",
        " \"count=-1,bytes=-1=;countHardLimit=[1..8]\"",
        " \"count=-1,bytes=-1=;byteHardLimit=[4..60]\"",
        " \"count=[1..3],bytes=[1..20]=;byteHardLimit=[20..60];countHardLimit=[3..8]\"",
        " \"count=[1..3],bytes=-1=;byteHardLimit=[4..60]\"",
    };

    fuzz_print(mix->fuzz, FUZZ_PICK(mix->fuzz, limits));
}

static void put_quota_node(const struct mix *mix, const char *verb, const char *path,
                           const char *name)
{
    fuzz_put(mix->fuzz, verb);
    fuzz_print(mix->fuzz, " /zookeeper/quota/n#", mix->root);
    fuzz_put(mix->fuzz, path);
    fuzz_put(mix->fuzz, name);
}

/* Create, change or delete the limits or the usage of a quota. */
static void put_quota_change(const struct mix *mix)
{
    static const char *const verbs[] = {"create", "create", "set", "delete"};
    const char *verb = FUZZ_PICK(mix->fuzz, verbs);
    const char *path = FUZZ_PICK(mix->fuzz, quota_paths);
    bool limits = !fuzz_one_in(mix->fuzz, 3);

    put_quota_node(mix, verb, path, limits ? "/zookeeper_limits" : "/zookeeper_stats");
    if (verb[0] != 'd' && limits) {
        put_limits(mix);
    } else if (verb[0] != 'd') {
        fuzz_put(mix->fuzz, " \"count=7,bytes=7\"");
    }
}

static void put_quotas(const struct mix *mix, uint64_t client)
{
    struct fuzz *fuzz = mix->fuzz;

    for (size_t i = 0; i < ARRAY_COUNT(quota_paths); i++) {
        fuzz_print(fuzz, "at +0ms c# ", client);
        put_quota_node(mix, "create", quota_paths[i], "\n");
        if (!fuzz_one_in(fuzz, 3)) {
            fuzz_print(fuzz, "at +0ms c# ", client);
            put_quota_node(mix, "create", quota_paths[i], "/zookeeper_limits");
            put_limits(mix);
            fuzz_print(fuzz, "\nat +0ms c# ", client);
            put_quota_node(mix, "create", quota_paths[i], "/zookeeper_stats\n");
        }
    }
}

/* ---- rounds ---- */

static void put_request(const struct mix *mix, uint64_t client)
{
    struct fuzz *fuzz = mix->fuzz;

    if (uses(mix, SESSIONS, 10)) {
        /* An unknown scheme also ends the session for its client. */
        fuzz_put(fuzz, uses(mix, ACLS, 4) ? "auth nis \"ann\"" : "close");
        fuzz_print(fuzz, "\nat +[1..100]ms ");
        fuzz_print(fuzz, "c# reopen", client);
    } else if (uses(mix, ACLS, 5)) {
        fuzz_put(fuzz, "setacl");
        put_path(mix);
        fuzz_put(fuzz, " \"");
        put_acl(mix);
        fuzz_put(fuzz, "\"");
        put_version(mix);
    } else if (uses(mix, ACLS, 16)) {
        put_auth(mix);
    } else if (uses(mix, QUOTAS, 10)) {
        put_quota_change(mix);
    } else if (uses(mix, WATCHES | PERSISTENT, 5)) {
        (fuzz_one_in(fuzz, 2) ? put_watch : put_watch_query)(mix);
    } else if (uses(mix, MULTIS, 2)) {
        put_multi(mix);
    } else if (fuzz_one_in(fuzz, 4)) {
        put_read(mix);
    } else {
        put_write(mix, false);
    }
    fuzz_put(fuzz, "\n");
}

static uint64_t draw_client(struct fuzz *fuzz)
{
    return fuzz_between(fuzz, 1, fuzz->clients);
}

/* New znodes, since ACLs and quotas may have locked the old ones. */
static void put_root(struct mix *mix)
{
    struct fuzz *fuzz = mix->fuzz;
    uint64_t client = draw_client(fuzz);

    mix->root++;
    fuzz_print(fuzz, "at +0ms c# multi \"create /n# A; create /n#/a A", client, mix->root,
               mix->root);
    fuzz_put(fuzz, uses(mix, EXPIRING, 3) ? " -c" : "");
    fuzz_print(fuzz, "; create /n#/a/b A", mix->root);
    fuzz_put(fuzz, uses(mix, EPHEMERALS, 2) ? " -e" : "");
    fuzz_print(fuzz, "; create /n#/b A", mix->root);
    fuzz_put(fuzz, uses(mix, EPHEMERALS, 2) ? " -e\"\n" : "\"\n");
    if ((mix->features & QUOTAS) != 0) {
        put_quotas(mix, client);
    }
    if (uses(mix, ACLS, 2)) {
        fuzz_print(fuzz, "at +0ms c# ", draw_client(fuzz));
        put_auth(mix);
        fuzz_put(fuzz, "\n");
    }
}

/* A fault that separates the watching client from some of its events. It has its own sequence of
 * lines, which begins just before the requests. */
static void put_disturbance(struct fuzz *fuzz, uint64_t client, uint64_t at_ms)
{
    uint64_t what = fuzz_below(fuzz, 10);
    uint64_t for_ms = fuzz_spread(fuzz, 10, 150);
    uint64_t nth = fuzz_spread(fuzz, 1, 3);
    uint64_t server = fuzz_between(fuzz, 1, fuzz->voters + fuzz->observers);
    uint64_t after_us = fuzz_spread(fuzz, 100, 20000);

    if (what == 0) {
        fuzz_print(fuzz, "at #ms\nat +#us c# move s#\n", at_ms, after_us, client, server);
    } else if (what <= 2 && fuzz_has(fuzz, BIT(CUT)) && fuzz_has(fuzz, BIT(BREAK))) {
        fuzz_print(fuzz, "at #ms break c# <-> all\n", at_ms, client);
        fuzz_print(fuzz, "at #ms cut c# <-> all for #ms\n", at_ms, client, for_ms);
    } else if (what == 3 && fuzz_has(fuzz, BIT(BREAK))) {
        fuzz_print(fuzz, "at #ms\nat +#us break clients <-> all\n", at_ms, after_us);
    } else if (what == 4 && fuzz_has(fuzz, BIT(CRASH))) {
        fuzz_print(fuzz, "at #ms\nat +#us crash leader for #ms\n", at_ms, after_us, for_ms);
    } else if (what == 5 && fuzz_has(fuzz, BIT(EVENT))) {
        fuzz_print(fuzz, "at #ms\non any sends EVENT until #ms, #th\n", at_ms, at_ms + 200, nth);
        fuzz_print(fuzz, "          crash self for #ms\n", for_ms);
    } else if (what == 6 && fuzz_has(fuzz, BIT(BREAK))) {
        fuzz_print(fuzz, "at #ms\non any receives EVENT until #ms, #th\n", at_ms, at_ms + 200, nth);
        fuzz_put(fuzz, "          break self <-> peer\n");
    }
}

/* Some random watches, or one of each kind on every znode, so that a write fires several. */
static void put_watches(const struct mix *mix, uint64_t client)
{
    static const char *const all[] = {"", "/a", "/a/b", "/b", "/ab"};
    struct fuzz *fuzz = mix->fuzz;

    if (uses(mix, WATCHES, 2)) {
        for (size_t i = 0; i / 2 < ARRAY_COUNT(all); i++) {
            fuzz_print(fuzz, i % 2 == 0 ? "at +0ms c# exists /n#" : "at +0ms c# ls /n#", client,
                       mix->root);
            fuzz_put(fuzz, all[i / 2]);
            fuzz_put(fuzz, " -w\n");
        }
    } else if ((mix->features & (WATCHES | PERSISTENT)) != 0) {
        for (uint64_t left = fuzz_below(fuzz, 7); left > 0; left--) {
            fuzz_print(fuzz, "at +0ms c# ", client);
            put_watch(mix);
            fuzz_put(fuzz, "\n");
        }
    }
}

/* One client sets watches, all clients send requests, and the first one then needs a reply. */
static void put_round(struct mix *mix, uint64_t at_ms)
{
    struct fuzz *fuzz = mix->fuzz;
    uint64_t watcher = draw_client(fuzz);
    uint64_t client = draw_client(fuzz);
    bool spaced = fuzz_one_in(fuzz, 4);

    fuzz_print(fuzz, "at #ms\n", at_ms);
    if (fuzz_one_in(fuzz, 3) || mix->root == 0) {
        put_root(mix);
    }
    fuzz_put(fuzz, "at +40ms\n");
    put_watches(mix, watcher);
    fuzz_put(fuzz, "at +40ms\n");
    for (uint64_t left = fuzz_between(fuzz, 2, 12); left > 0; left--) {
        client = fuzz_one_in(fuzz, 2) ? draw_client(fuzz) : client;
        fuzz_print(fuzz, spaced                 ? "at +[5..30]ms "
                         : fuzz_one_in(fuzz, 2) ? "at +0ms "
                                                : "at +[50..3000]us ");
        fuzz_print(fuzz, "c# ", client);
        put_request(mix, client);
    }
    fuzz_print(fuzz, "at +200ms c# exists /\n", watcher);
    put_disturbance(fuzz, watcher, at_ms + 79);
}

void fuzz_write_mixed_rounds(struct fuzz *fuzz, uint64_t rounds, uint64_t period_ms)
{
    struct mix mix = {.fuzz = fuzz};

    random_part_enter(&fuzz->draws, PART_MIXED_FEATURES);
    for (uint32_t feature = 1; feature <= QUOTAS; feature *= 2) {
        mix.features |= fuzz_one_in(fuzz, feature >= ACLS ? 3 : 2) ? feature : 0;
    }
    for (uint64_t round = 1; round <= rounds; round++) {
        random_part_enter_item(&fuzz->draws, PART_MIXED, 0, round);
        put_round(&mix, 500 + (round - 1) * period_ms);
    }
}

/* The checks of these requests are off with Byzantine nodes. */
void fuzz_write_mixed(void *context)
{
    struct fuzz *fuzz = context;
    uint64_t rounds;

    if (!fuzz_one_in(fuzz, 3) || fuzz_is_byzantine_world(fuzz)) {
        return;
    }
    rounds = fuzz_between(fuzz, 3, 10);
    fuzz_write_mixed_rounds(fuzz, rounds, (fuzz->faults_ms - 1000) / rounds);
}
