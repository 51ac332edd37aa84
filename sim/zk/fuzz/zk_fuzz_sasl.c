/* zk_fuzz_sasl.c - worlds whose servers have SASL users. Clients log in early, late, twice, with a
 * wrong password or never, and use znodes that only some users may access. In half of the
 * ensembles, servers log in to each other too. All choices come from random streams of their own,
 * so the rest of a world does not depend on them. */
#include "base/array.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

#define VISITOR 21u /* the number of a client whose logins may fail */

/* Some names are prefixes of others. Only admin can be a super user. */
static const char *const users[] = {"alice:secret-1", "al:secret-2", "bob:secret-3",
                                    "admin:secret-4", "admin2:secret-5"};
static const char *const impostors[] = {"alice:secret-3", "alice:secret-", "admin:secret-5",
                                        "bob:wrong-$n", "mallory:secret-1"};

/* The ACLs of /s1, /s2, ... */
static const char *const acls[] = {
    "sasl:alice:cdrwa",
    "sasl:al:cdrwa,sasl:bob:r",
    "sasl:bob:cdrwa,world:anyone:r",
    "sasl:anyuser:cdrwa,sasl:admin2:rw",
};

/* Placeholders as in fuzz_print. */
static const char *const operations[] = {
    "get /s[1..4] -w",
    "set /s[1..4] \"$n\"",
    "set /s[1..4] \"$n\"",
    "ls /s[1..4] -w",
    "create /s[1..4]/k \"$n\" acl=auth::cdrwa",
    "create /own<node> \"$n\" acl=auth::cdrwa",
    "get /own<node> -w",
    "delete /s[1..4]/k",
    "exists /s[1..4]/k -w",
    "getacl /s[1..4]",
    "setacl /s[2..4] \"sasl:alice:cdrwa,sasl:bob:wa\"",
    "multi \"set /s[1..4] $n; check /s[1..4]\"",
    "multiread \"get /s[1..4]; ls /s[1..4]\"",
    "addwatch /s[1..4] -r",
    "whoami",
};

bool fuzz_chooses_sasl(struct fuzz *fuzz)
{
    random_part_enter(&fuzz->draws, PART_SASL_CHOICE);
    return fuzz_one_in(fuzz, 6) || fuzz->ask->profile == ZK_FUZZ_SASL;
}

static void add_users(struct fuzz *fuzz)
{
    for (size_t i = 0; i < ARRAY_COUNT(users); i++) {
        fuzz_add_options(fuzz, i == 0 ? " users=" : ",");
        fuzz_add_options(fuzz, users[i]);
    }
    fuzz_add_options(fuzz, fuzz->peers_log_in ? " quorum-login=peer:secret-6" : "");
}

void fuzz_choose_sasl_settings(struct fuzz *fuzz)
{
    static const char *const enforcements[] = {
        "sessionRequireClientSASLAuth=true",
        "enforce.auth.enabled=true\nenforce.auth.schemes=sasl"};
    static const char *const supers[] = {"", "superUser=admin", "superUser.ops=admin"};
    const struct draws outer = fuzz->draws;

    if (!fuzz_has(fuzz, BIT(SASL))) {
        return;
    }
    random_part_enter(&fuzz->draws, PART_SASL_SETTINGS);
    fuzz_set(fuzz, FUZZ_PICK(fuzz, supers));
    fuzz_set(fuzz, fuzz_one_in(fuzz, 2) ? "letAnySaslUserDoX=anyuser" : "");
    fuzz_set(fuzz, fuzz_one_in(fuzz, 4) ? "allowSaslFailedClients=true" : "");
    fuzz->peers_log_in = fuzz_one_in(fuzz, 2) && fuzz->voters > 1;
    /* The extra clients of a rare load do not log in. */
    fuzz->needs_login = fuzz_one_in(fuzz, 3) && !kind_set_has(fuzz->drawn, KIND_RARE_LOAD);
    fuzz_set(fuzz, fuzz->needs_login ? FUZZ_PICK(fuzz, enforcements) : "");
    add_users(fuzz);
    fuzz->draws = outer;
}

void fuzz_put_sasl_login(struct fuzz *fuzz, uint64_t client)
{
    const struct draws outer = fuzz->draws;

    if (!fuzz_has(fuzz, BIT(SASL))) {
        return;
    }
    random_part_enter_item(&fuzz->draws, PART_SASL_LOGINS, 0, client);
    if (!fuzz_one_in(fuzz, 3) || (fuzz->needs_login && client != VISITOR)) {
        fuzz_put(fuzz, " login=");
        fuzz_put(fuzz, FUZZ_PICK(fuzz, users));
    }
    fuzz->draws = outer;
}

static void put_operations(struct fuzz *fuzz, uint64_t client)
{
    uint64_t lines = fuzz_between(fuzz, 2, 4);

    for (uint64_t i = 0; i < lines; i++) {
        fuzz_print(fuzz, "every #ms until #ms c# ", fuzz_spread(fuzz, 100, 2000),
                   fuzz->faults_ms + 1000, client);
        fuzz_print(fuzz, FUZZ_PICK(fuzz, operations));
        fuzz_put(fuzz, "\n");
    }
}

static void put_login(struct fuzz *fuzz, uint64_t client, const char *user)
{
    fuzz_print(fuzz, "c# login \"", client);
    fuzz_put(fuzz, user);
    fuzz_put(fuzz, "\"\n");
}

/* Credentials that the server refuses, with a request directly behind them. */
static void put_refused(struct fuzz *fuzz, uint64_t client)
{
    if (fuzz_one_in(fuzz, 6)) {
        fuzz_print(fuzz, "c# auth [sasl|x509|unknown] \"admin\"\n", client);
    } else {
        put_login(fuzz, client, FUZZ_PICK(fuzz, impostors));
    }
    fuzz_print(fuzz, "at +0s    c# ", client);
    fuzz_print(fuzz, FUZZ_PICK(fuzz, operations));
    fuzz_put(fuzz, "\n");
}

static void put_move(struct fuzz *fuzz, uint64_t client)
{
    fuzz_print(fuzz, "c# move s#\n", client, fuzz_between(fuzz, 1, fuzz->voters));
}

/* The client connects to its own server again, which may not have seen the old connection end. */
static void put_takeover(struct fuzz *fuzz, uint64_t client)
{
    uint64_t held_ms = fuzz_spread(fuzz, 20, 2000);

    if (fuzz_has(fuzz, BIT(HOLD))) {
        fuzz_print(fuzz, "hold c# -> all for #ms\nat +0s    ", client, held_ms);
    }
    fuzz_print(fuzz, "c# move host #\n", client, client == VISITOR ? fuzz->clients + 1 : client);
}

/* A client changes its credentials. After a move, its session must have lost the old identity. */
static void put_change(struct fuzz *fuzz, uint64_t client)
{
    bool may_lack = client == VISITOR || !fuzz->needs_login;
    uint64_t what = fuzz_below(fuzz, 4);

    fuzz_print(fuzz, "at #ms ", fuzz_between(fuzz, 100, fuzz->faults_ms));
    if (what == 0 && may_lack) { /* a connection without a login, or with a late one */
        fuzz_print(fuzz, "c# logout\nat +0s    ", client);
        (fuzz_one_in(fuzz, 2) ? put_takeover : put_move)(fuzz, client);
        if (fuzz_one_in(fuzz, 2)) {
            return;
        }
        fuzz_print(fuzz, "at +[100..2000000]us ");
    } else if (what != 1) { /* otherwise it may be the second login of its connection */
        put_move(fuzz, client);
        fuzz_put(fuzz, "at +0s    ");
        if (client == VISITOR) {
            put_refused(fuzz, client);
            fuzz_print(fuzz, "at +[100..3000]ms ");
        }
    }
    put_login(fuzz, client, FUZZ_PICK(fuzz, users));
    fuzz_print(fuzz, "at +[100..2000]ms "); /* a failed login may have ended the session */
    fuzz_print(fuzz, "c# reopen\n", client);
}

void fuzz_write_sasl(void *context)
{
    struct fuzz *fuzz = context;
    uint64_t changes;

    fuzz_enter(fuzz, WORLD_CLIENTS);
    fuzz_print(fuzz, "client    c# timeout=#ms order=shuffle", (uint64_t)VISITOR,
               fuzz_spread(fuzz, 1000, 12000));
    fuzz_put_sasl_login(fuzz, VISITOR);
    /* Client libraries give up after a refusal, but a server must not rely on that. */
    fuzz_put(fuzz, fuzz_one_in(fuzz, 3) ? " reopen=yes" : " reopen=always");
    fuzz_put(fuzz, "\n");
    fuzz_enter(fuzz, WORLD_TIMELINE);
    for (uint64_t i = 0; i < ARRAY_COUNT(acls); i++) {
        fuzz_print(fuzz, "at 1ms    c1 create /s# \"0\" acl=", i + 1);
        fuzz_put(fuzz, acls[i]);
        fuzz_put(fuzz, "\n");
    }
    for (uint64_t client = 1; client <= fuzz->clients; client++) {
        put_operations(fuzz, client);
    }
    put_operations(fuzz, VISITOR);
    changes = fuzz_between(fuzz, 2, 8);
    for (uint64_t i = 0; i < changes; i++) {
        put_change(fuzz, fuzz_one_in(fuzz, 2) ? VISITOR : fuzz_between(fuzz, 1, fuzz->clients));
    }
}
