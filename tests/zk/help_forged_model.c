/* Violations of the rules that compare requests, ACLs, watch events, quotas and memberships with
 * the model. Either a server is made to misbehave, or the checks are given another request or
 * setting than the servers have. */
#include "zk/help_forged.h"

#include "base/array.h"
#include "protocol/connections/connection.h"
#include "protocol/server/server_state.h"
#include "sim/zk/checks/zk_checks.h"
#include "sim/zk/checks/zk_watches.h"
#include "tree/watch.h"

static struct zk_run *zk_of(struct guest_run *run)
{
    return run->state;
}

static struct server *s1_of(struct guest_run *run)
{
    return (struct server *)(uintptr_t)sim_self(run->sim, 0);
}

static uint64_t last_tag(struct guest_run *run)
{
    uint64_t tag = 1;

    while (zk_op_of(zk_of(run), tag + 1) != NULL) {
        tag++;
    }
    return tag;
}

static struct zk_ask *last_op(struct guest_run *run)
{
    return zk_op_at(zk_of(run), last_tag(run));
}

static struct zk_session *session_of_c1(struct guest_run *run)
{
    return zk_session_find(zk_of(run), zk_of(run)->clients[0].session);
}

/* ---- watches and ACLs ---- */

static void drop_watches(struct guest_run *run)
{
    struct connections *connections = s1_of(run)->connections;

    watch_remove_conn(connections->watches,
                      LIST_ITEM(connections->table.all.next, struct connection, link)->conn);
}

static void forget_watches(struct guest_run *run)
{
    zk_watcher_of(zk_of(run), &zk_of(run)->clients[0])->armed_count = 0;
}

static void skip_acls(struct guest_run *run)
{
    s1_of(run)->connections->options.acl.skip = true;
}

static void expect_no_acls(struct guest_run *run)
{
    zk_of(run)->access.skip = true;
    zk_of(run)->config.skip_acl = true;
}

static void ask_for_open_acl(struct guest_run *run)
{
    last_op(run)->call->parts[0].acl = ZK_MODEL_ACL_OPEN;
}

static void toggle_digests(struct guest_run *run)
{
    zk_of(run)->config.digest_auth_enabled = !zk_of(run)->config.digest_auth_enabled;
}

/* ---- results ---- */

static void expect_ttl_nodes(struct guest_run *run)
{
    zk_of(run)->config.extended_types = true;
}

static void mark_failed(struct guest_run *run)
{
    last_op(run)->answered = true;
    last_op(run)->code = ZK_NONODE;
}

static void fail_afterwards(struct guest_run *run)
{
    mark_failed(run);
    zk_refusals_family.on_response[ZK_RESPONSE_KEPT](
        zk_of(run),
        &(struct zk_response){.op = last_op(run), .answer = &(struct client_answer){.zxid = -1}});
}

static void mark_committed(struct guest_run *run)
{
    last_op(run)->call->zxid = 1;
}

static void show_commit(struct guest_run *run, const struct zk_commit *commit, uint64_t tag)
{
    zk_refusals_family.on_change(
        zk_of(run),
        &(struct zk_change){.commit = commit, .tag = tag, .op = zk_op_at(zk_of(run), tag)});
}

static void commit_later_write(struct guest_run *run)
{
    const struct zk_ask later = *last_op(run);

    (void)zk_op_put(zk_of(run), 1000, &later);
    show_commit(run, &(struct zk_commit){.moment.session = session_of_c1(run)->id}, 1000);
}

static void commit_dot(struct guest_run *run)
{
    struct zk_part part = {.op = OP_CREATE, .path = span_text("/a/.")};

    show_commit(run, &(struct zk_commit){.part_count = 1, .parts = &part}, last_tag(run));
}

static void make_session_local(struct guest_run *run)
{
    zk_of(run)->config.local_sessions = true;
    session_of_c1(run)->opened_zxid = 0;
}

static void ask_about_leaf(struct guest_run *run)
{
    last_op(run)->path = span_text("/a/b");
}

static void expect_other_stat(struct guest_run *run)
{
    last_op(run)->call->parts[0].shown ^= 2;
}

static void toggle_quotas(struct guest_run *run)
{
    zk_of(run)->config.enforce_quota = !zk_of(run)->config.enforce_quota;
}

static void lower_tree_limit(struct guest_run *run)
{
    zk_of(run)->config.tree_bytes_max = 2000;
}

static void raise_tree_limit(struct guest_run *run)
{
    zk_of(run)->config.tree_bytes_max *= 2;
}

static void ask_for_other_timeout(struct guest_run *run)
{
    zk_of(run)->clients[0].asked_ms--;
}

/* ---- servers and memberships ---- */

static void forget_corruption(struct guest_run *run)
{
    zk_of(run)->servers[0].may_lose = false;
}

static void take_weight_of_s3(struct guest_run *run)
{
    zk_of(run)->members[0].membership.members[2].weight = 0;
}

static void replace_reconfig(struct guest_run *run, const char *leaving, int64_t version)
{
    struct bytes ask;

    bytes_init(&ask, run->mem);
    client_ask_encode(&ask, &(struct wire_request){.type = OP_RECONFIG,
                                                   .reconfig = {.joining = wire_null(),
                                                                .leaving = span_text(leaving),
                                                                .members = wire_null(),
                                                                .config_id = version}});
    last_op(run)->reconfig = bytes_span(&ask);
}

static void ask_to_remove_s1(struct guest_run *run)
{
    replace_reconfig(run, "1", -1);
}

static void ask_for_other_version(struct guest_run *run)
{
    replace_reconfig(run, "2", 99);
}

/* The change seems to be the next transaction, which the leader has not activated. */
static void mark_change_in_flight(struct guest_run *run)
{
    zk_of(run)->members[1].version++;
}

static void require_two_voters(struct guest_run *run)
{
    zk_of(run)->config.standalone_enabled = true;
}

static void expect_observer(struct guest_run *run)
{
    zk_of(run)->members[1].membership.members[0].role = MEMBER_OBSERVER;
}

static void lower_version(struct guest_run *run)
{
    ((struct membership *)(uintptr_t)s1_of(run)->members.ensemble.committed)->version = 0;
}

/* s3 leads, and c1 is connected to s1. */
#define ENSEMBLE_WITH(config)                                       \
    "cluster zookeeper voters=3 tick=200ms config=\"" config "\"\n" \
    "client c1 servers=s1 timeout=4s\nwhen connected c1\n"
#define ENSEMBLE    ENSEMBLE_WITH("digest.enabled=true")
#define RECONFIG    ENSEMBLE_WITH("reconfigEnabled=true\\nskipACL=yes\\nstandaloneEnabled=false")
#define NODE        ENSEMBLE "at +0s c1 create /a\n"
#define WRITE_ONLY  "at +0s c1 create /a acl=world:anyone:w\n"
#define READ_ONLY   "at +0s c1 create /a acl=world:anyone:r\n"
#define WITH_DIGEST "at +0s c1 create /a acl=digest:ann:hash:cdrwa,world:anyone:r\n"
#define LATER       "at +100ms tamper\n"
#define AT_ONCE     "at +0s tamper\n"
#define END         "at +100ms end\n"
#define FULL_QUOTA                                                                \
    "at +0s c1 create /a\nat +0s c1 create /zookeeper/quota/a\n"                  \
    "at +0s c1 create /zookeeper/quota/a/zookeeper_limits \"countHardLimit=1\"\n" \
    "at +0s c1 create /zookeeper/quota/a/zookeeper_stats\n" LATER "at +0s c1 create /a/b\n" END
#define LIMITED(write)                           \
    ENSEMBLE_WITH("terrarium.maxTreeBytes=8000") \
    "at +0s c1 create /a\n" LATER "at +0s c1 " write "\n" END
#define CHANGED RECONFIG "at +0s c1 reconfig remove=s2\nat +100ms c1 create /a\n"

const struct forge_case model_cases[] = {
    {"watch-order", "has not received the watch event NodeDataChanged",
     NODE "at +0s c1 get /a -w\n" LATER "at +0s c1 set /a x\n" END, drop_watches},
    {"watch-order", "has not received the watch event NodeChildrenChanged",
     NODE "at +0s c1 addwatch /a\n" LATER "at +0s c1 create /a/b\n" END, drop_watches},
    {"watch-order", "has not received the watch event NodeCreated",
     NODE "at +0s c1 addwatch / -r\n" LATER "at +0s c1 create /a/b\n" END, drop_watches},
    {"watch-order", "returns NOWATCHER",
     NODE "at +0s c1 ls /a -w\n" LATER "at +0s c1 checkwatches /a\n" END, drop_watches},
    {"watch-once", "has no such watch",
     NODE "at +0s c1 ls /a -w\n" LATER "at +0s c1 removewatches /a\n" END, forget_watches},
    {"watch-once", "no change",
     NODE "at +0s c1 addwatch /a\nat +100ms c1 client-forge event 1 0x100000002 text=\"/a\"\n" END,
     NULL},
    {"watch-once", "no change",
     NODE "at +0s c1 get /a -w\nat +100ms c1 client-forge event 3 0 text=\"/a\"\n" END, NULL},

    {"permissions", "does not fail with NOAUTH", ENSEMBLE WRITE_ONLY LATER "at +0s c1 get /a\n" END,
     skip_acls},
    {"permissions", "getData /a fails with NOAUTH",
     ENSEMBLE WRITE_ONLY LATER "at +0s c1 get /a\n" END, expect_no_acls},
    {"permissions", "setData /a fails with NOAUTH",
     ENSEMBLE LATER "at +0s c1 multi \"create /a acl=world:anyone:r; set /a x\"\n" END,
     expect_no_acls},
    {"permissions", "since the previous write",
     ENSEMBLE_WITH("enableEagerACLCheck=true") READ_ONLY LATER "at +0s c1 set /a x\n" END,
     expect_no_acls},
    {"permissions", "does not let it read", ENSEMBLE "at +0s c1 addwatch /a\n" LATER WRITE_ONLY END,
     skip_acls},
    {"permissions", "stores an ACL", ENSEMBLE READ_ONLY AT_ONCE END, ask_for_open_acl},
    {"permissions", "with an invalid ACL", ENSEMBLE LATER WITH_DIGEST END, toggle_digests},
    {"permissions", "its ACL is valid",
     ENSEMBLE_WITH("DigestAuthenticationProvider.enabled=false") LATER WITH_DIGEST END,
     toggle_digests},
    {"permissions", "hash of a password", ENSEMBLE WITH_DIGEST LATER "at +0s c1 getacl /a\n" END,
     skip_acls},
    {"permissions", "returns an ACL", ENSEMBLE WITH_DIGEST LATER "at +0s c1 getacl /a\n" END,
     expect_no_acls},

    {"refusals", "explain: UNIMPLEMENTED", ENSEMBLE LATER "at +0s c1 create /a ttl=1s\n" END,
     expect_ttl_nodes},
    {"refusals", "although it has returned", NODE AT_ONCE END, mark_failed},
    {"refusals", "but returns", NODE LATER END, fail_afterwards},
    {"refusals", "invalid or reserved", NODE LATER END, commit_dot},
    {"session-order", "committed twice", NODE AT_ONCE END, mark_committed},
    {"session-order", "after a later write", NODE AT_ONCE END, commit_later_write},
    {"ephemerals", "for a local session", ENSEMBLE LATER "at +0s c1 create /a -e\n" END,
     make_session_local},
    {"history", "getAllChildrenNumber",
     NODE "at +0s c1 create /a/b\nat +0s c1 getallchildrennumber /a\n" AT_ONCE END, ask_about_leaf},
    {"history", "this part of the multi",
     NODE "at +100ms c1 multi \"set /a x; set /a yy\"\non s1 sends REPLY\n    tamper\n" END,
     expect_other_stat},
    {"quota", "exceeds a hard quota", ENSEMBLE FULL_QUOTA, toggle_quotas},
    {"quota", "its persistent znodes grow", LIMITED("create /b bytes=800"), lower_tree_limit},
    {"quota", "its tree grow", LIMITED("create /b -e bytes=1100"), lower_tree_limit},
    {"quota", "no enforced limit", LIMITED("create /b bytes=9000"), raise_tree_limit},
    {"quota", "no enforced limit", ENSEMBLE_WITH("enforceQuota=true") FULL_QUOTA, toggle_quotas},
    {"expiry", "gets a session timeout", ENSEMBLE LATER "at +0s c1 move s1\n" END,
     ask_for_other_timeout},
    {"expiry", "another timeout", ENSEMBLE LATER END, ask_for_other_timeout},

    {"recovery", "has lost data",
     NODE "at +2s crash s1\nat +0s rot s1 log.* record=-1\n" LATER "at +0s start s1\n" END,
     forget_corruption},
    {"vote-truth", "weight 0",
     ENSEMBLE_WITH("group.1=1:2:3") LATER "at +0s s3 forge established 1 0 2\n" END,
     take_weight_of_s3},
    {"membership", "differ from those in the request",
     RECONFIG "at +0s c1 reconfig remove=s2\n" AT_ONCE END, ask_to_remove_s1},
    {"membership", "expects another version", RECONFIG "at +0s c1 reconfig remove=s2\n" AT_ONCE END,
     ask_for_other_version},
    {"membership", "in flight", CHANGED LATER "at +0s c1 reconfig add=s2\n" END,
     mark_change_in_flight},
    {"membership", "too few voters", RECONFIG LATER "at +0s c1 reconfig remove=s1,s2\n" END,
     require_two_voters},
    {"membership", "does not apply",
     ENSEMBLE_WITH("reconfigEnabled=true") LATER "at +0s c1 reconfig remove=s2\n" END,
     expect_no_acls},
    {"membership", "shows other members", CHANGED LATER "at +0s end\n", expect_observer},
    {"membership", "uses an older membership", CHANGED LATER "at +0s end\n", lower_version},
};
const size_t model_case_count = ARRAY_COUNT(model_cases);
