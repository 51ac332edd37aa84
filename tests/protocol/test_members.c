/* Memberships and their files: which membership takes effect, and which file it is written to. */
#include "protocol/config/members.h"
#include "protocol/config/members_files.h"

#include <check.h>
#include <string.h>

#define LINES(n) "server." #n "=s" #n ":2888:3888:participant;0.0.0.0:2181\n"
#define FIRST    LINES(1) LINES(2) LINES(3)

static struct mem_heap heap;
static struct fx fx;
static struct config config;
static struct members members;
static struct config_error error;
static char zoo[600];

static void open_with(const char *extra, const struct input *boot)
{
    struct members_setup setup = {.config = &config, .boot = boot, .tag = 7};

    mem_heap_init(&heap, UINT64_MAX);
    fx_init(&fx, &heap.mem);
    fx_clear(&fx);
    strcpy(zoo, "# mine\ndataDir=/d\ntickTime=2000\ninitLimit=5\nsyncLimit=2\nmyid=1\n");
    strcat(zoo, extra);
    strcat(zoo, FIRST);
    ck_assert_int_eq(config_parse(&config, &heap.mem, span_text(zoo), &error), ERR_OK);
    setup.config_text = span_text(zoo);
    ck_assert_int_eq(members_init(&members, &heap.mem, &setup, &error), ERR_OK);
}

static void open_dynamic(void)
{
    open_with("reconfigEnabled=true\n", NULL);
}

static void close_all(void)
{
    members_drop(&members);
    config_drop(&config);
    fx_drop(&fx);
    ck_assert_uint_eq(heap.mem.used_bytes, 0);
}

/* The last file with this name that the step wrote; empty if there is none. */
static struct span written(const char *name)
{
    struct span bytes = {0};

    for (uint32_t i = 0; i < fx.count; i++) {
        if (fx.list[i].kind == FX_REPLACE && span_is(fx.list[i].name, name)) {
            ck_assert_uint_eq(fx.list[i].id, DIR_CONF);
            bytes = fx.list[i].bytes;
        }
    }
    return bytes;
}

static bool removed(const char *name)
{
    for (uint32_t i = 0; i < fx.count; i++) {
        if (fx.list[i].kind == FX_REMOVE && span_is(fx.list[i].name, name)) {
            return true;
        }
    }
    return false;
}

static void expect_written(const char *name, const char *text)
{
    struct span is = written(name);

    ck_assert_msg(span_is(is, text), "%s: %.*s", name, (int)is.len, (const char *)is.at);
}

static uint64_t seen(void)
{
    return members.ensemble.seen == NULL ? 0 : members.ensemble.seen->version;
}

START_TEST(test_a_proposal_is_kept_in_a_file)
{
    open_dynamic();
    ck_assert_int_eq(
        members_log(&members, &fx, span_text(LINES(2) LINES(1) "version=100000005"), 0x100000005),
        ERR_OK);

    ck_assert_uint_eq(seen(), 0x100000005);
    ck_assert_uint_eq(members_version(&members), 0);
    ck_assert(ensemble_is_changing(&members.ensemble));
    expect_written("zoo.cfg.dynamic.next", "server.1=s1:2888:3888:participant;0.0.0.0:2181\n"
                                           "server.2=s2:2888:3888:participant;0.0.0.0:2181\n"
                                           "version=100000005");
    close_all();
}
END_TEST

START_TEST(test_a_commit_writes_the_files)
{
    open_dynamic();
    ck_assert_int_eq(
        members_log(&members, &fx, span_text(LINES(1) LINES(2) "version=100000005"), 0x100000005),
        ERR_OK);
    fx_clear(&fx);
    members_commit_seen(&members, &fx, 2);

    ck_assert_uint_eq(members_version(&members), 0x100000005);
    ck_assert_uint_eq(seen(), 0);
    expect_written("zoo.cfg.dynamic.100000005", "server.1=s1:2888:3888:participant;0.0.0.0:2181\n"
                                                "server.2=s2:2888:3888:participant;0.0.0.0:2181");
    expect_written("zoo.cfg", "# mine\ndataDir=/d\ntickTime=2000\ninitLimit=5\nsyncLimit=2\n"
                              "myid=1\nreconfigEnabled=true\n"
                              "dynamicConfigFile=zoo.cfg.dynamic.100000005\n");
    expect_written("zoo.cfg.bak", zoo);
    ck_assert(removed("zoo.cfg.dynamic.next"));
    close_all();
}
END_TEST

START_TEST(test_nothing_changes_without_reconfig_enabled)
{
    open_with("", NULL);
    ck_assert_int_eq(members_log(&members, &fx, span_text("garbage"), 5), ERR_OK);
    ck_assert_int_eq(members_commit(&members, &fx, span_text(LINES(1) "version=9"), 1), ERR_OK);
    ck_assert_int_eq(members_see_first(&members, &fx, 0x100000000), ERR_OK);

    ck_assert_uint_eq(fx.count, 0);
    ck_assert(!members.changed);
    close_all();
}
END_TEST

/* A leader proposes one change at a time: so the second one shows that the first is committed. */
START_TEST(test_a_second_proposal_commits_the_first)
{
    open_dynamic();
    ck_assert_int_eq(
        members_log(&members, &fx, span_text(LINES(1) LINES(2) "version=100000005"), 0x100000005),
        ERR_OK);
    ck_assert_int_eq(
        members_log(&members, &fx, span_text(LINES(1) LINES(3) "version=100000009"), 0x100000009),
        ERR_OK);

    ck_assert_uint_eq(members_version(&members), 0x100000005);
    ck_assert_uint_eq(seen(), 0x100000009);
    close_all();
}
END_TEST

/* A change that was seen but never logged may have failed: later transactions do not commit it. */
START_TEST(test_what_was_only_seen_is_not_committed_by_a_proposal)
{
    open_dynamic();
    ck_assert_int_eq(members_see(&members, &fx, span_text(LINES(1) LINES(2) "version=100000005")),
                     ERR_OK);
    ck_assert_int_eq(
        members_log(&members, &fx, span_text(LINES(1) LINES(3) "version=200000001"), 0x200000001),
        ERR_OK);

    ck_assert_uint_eq(members_version(&members), 0);
    ck_assert_uint_eq(seen(), 0x200000001);
    close_all();
}
END_TEST

START_TEST(test_truncation_forgets_what_it_took_away)
{
    open_dynamic();
    ck_assert_int_eq(members_commit(&members, &fx, span_text(FIRST "version=100000000"), 3),
                     ERR_OK);
    ck_assert_int_eq(
        members_log(&members, &fx, span_text(LINES(1) LINES(2) "version=100000005"), 0x100000005),
        ERR_OK);
    fx_clear(&fx);
    ck_assert_int_eq(members_take_history(&members, &fx, span_text(FIRST "version=100000000"),
                                          MEMBERS_TRUNCATED),
                     ERR_OK);

    ck_assert_uint_eq(seen(), 0);
    ck_assert(removed("zoo.cfg.dynamic.next"));
    close_all();
}
END_TEST

/* A membership came with NEWLEADER, without its transaction, and a quorum may have acknowledged it.
 * A later leader that truncates the log also knows it, but has not sent it yet. Until its
 * NEWLEADER, a server that crashes must not forget it, or it would only ask the old members. */
START_TEST(test_truncation_keeps_what_was_in_no_history)
{
    open_dynamic();
    ck_assert_int_eq(members_commit(&members, &fx, span_text(FIRST "version=100000000"), 3),
                     ERR_OK);
    ck_assert_int_eq(members_join(&members, &fx, span_text(LINES(1) LINES(2) "version=100000005")),
                     ERR_OK);
    ck_assert_int_eq(members_take_history(&members, &fx, span_text(FIRST "version=100000000"),
                                          MEMBERS_TRUNCATED),
                     ERR_OK);
    ck_assert_uint_eq(seen(), 0x100000005);
    ck_assert_int_eq(members_take_history(&members, &fx,
                                          span_text(LINES(1) LINES(3) "version=100000003"),
                                          MEMBERS_INSTALLED),
                     ERR_OK);
    ck_assert_uint_eq(seen(), 0x100000005);
    ck_assert_int_eq(members_take_history(&members, &fx,
                                          span_text(LINES(1) LINES(3) "version=200000001"),
                                          MEMBERS_INSTALLED),
                     ERR_OK);
    ck_assert_uint_eq(seen(), 0x200000001);
    close_all();
}
END_TEST

START_TEST(test_a_load_forgets_nothing)
{
    open_dynamic();
    ck_assert_int_eq(members_commit(&members, &fx, span_text(FIRST "version=100000000"), 3),
                     ERR_OK);
    ck_assert_int_eq(
        members_log(&members, &fx, span_text(LINES(1) LINES(2) "version=100000005"), 0x100000005),
        ERR_OK);
    ck_assert_int_eq(
        members_take_history(&members, &fx, span_text(FIRST "version=100000000"), MEMBERS_LOADED),
        ERR_OK);
    ck_assert_uint_eq(seen(), 0x100000005);
    ck_assert_int_eq(members_take_history(&members, &fx, span_text(LINES(1) "version=100000009"),
                                          MEMBERS_LOADED),
                     ERR_OK);
    ck_assert_uint_eq(seen(), 0x100000009);
    close_all();
}
END_TEST

/* With data from a backup of another ensemble, a new one must not wait for the members of that. */
START_TEST(test_a_backup_is_no_configuration)
{
    open_dynamic();
    ck_assert_int_eq(members_take_history(&members, &fx,
                                          span_text(LINES(8) LINES(9) "version=700000009"),
                                          MEMBERS_LOADED),
                     ERR_OK);
    ck_assert_uint_eq(seen(), 0);
    close_all();
}
END_TEST

/* A leader sends its tree: its members count before the tree is on disk; those in our own log count
 * until that is gone. */
START_TEST(test_a_streamed_tree)
{
    struct span text = span_text(LINES(1) LINES(2) "version=200000003");

    open_dynamic();
    ck_assert_int_eq(members_take_history(&members, &fx, text, MEMBERS_STREAMED), ERR_OK);
    ck_assert_uint_eq(seen(), 0x200000003);
    close_all();

    open_dynamic();
    ck_assert_int_eq(
        members_log(&members, &fx, span_text(LINES(1) LINES(3) "version=100000005"), 0x100000005),
        ERR_OK);
    ck_assert_int_eq(members_take_history(&members, &fx, text, MEMBERS_STREAMED), ERR_OK);
    ck_assert_uint_eq(seen(), 0x100000005);
    ck_assert_int_eq(members_take_history(&members, &fx, text, MEMBERS_INSTALLED), ERR_OK);
    ck_assert_uint_eq(seen(), 0x200000003);
    close_all();
}
END_TEST

START_TEST(test_newleader_takes_back_what_is_in_no_history)
{
    open_dynamic();
    ck_assert_int_eq(members_commit(&members, &fx, span_text(FIRST "version=100000000"), 3),
                     ERR_OK);
    ck_assert_int_eq(members_see(&members, &fx, span_text(LINES(1) LINES(2) "version=100000005")),
                     ERR_OK);
    ck_assert_int_eq(members_join(&members, &fx, span_text(FIRST "version=100000000")), ERR_OK);
    ck_assert_uint_eq(seen(), 0);
    ck_assert_int_eq(
        members_log(&members, &fx, span_text(LINES(1) LINES(2) "version=200000001"), 0x200000001),
        ERR_OK);
    ck_assert_int_eq(members_join(&members, &fx, span_text(FIRST "version=100000000")),
                     ERR_OK); /* it is in flight */
    ck_assert_uint_eq(seen(), 0x200000001);
    close_all();
}
END_TEST

/* A server that waits to be added, or was removed, can be restarted: its file has the other
 * members, and itself without a vote; the members in force are stored as seen. */
START_TEST(test_who_is_no_member_keeps_a_line_of_its_own)
{
    open_dynamic();
    ck_assert_int_eq(
        members_commit(&members, &fx, span_text(LINES(2) LINES(3) "version=100000005"), -1),
        ERR_OK);
    ck_assert_uint_eq(members_version(&members), 0x100000005);
    expect_written("zoo.cfg.dynamic.0", "server.1=s1:2888:3888:observer;0.0.0.0:2181\n"
                                        "server.2=s2:2888:3888:participant;0.0.0.0:2181\n"
                                        "server.3=s3:2888:3888:participant;0.0.0.0:2181");
    expect_written("zoo.cfg.dynamic.next", "server.2=s2:2888:3888:participant;0.0.0.0:2181\n"
                                           "server.3=s3:2888:3888:participant;0.0.0.0:2181\n"
                                           "version=100000005");
    fx_clear(&fx);
    ck_assert_int_eq(
        members_log(&members, &fx, span_text(LINES(3) "version=100000006"), 0x100000006), ERR_OK);
    ck_assert_int_eq(
        members_log(&members, &fx, span_text(LINES(3) LINES(4) "version=100000007"), 0x100000007),
        ERR_OK);
    expect_written("zoo.cfg.dynamic.0", "server.1=s1:2888:3888:observer;0.0.0.0:2181\n"
                                        "server.3=s3:2888:3888:participant;0.0.0.0:2181");
    expect_written("zoo.cfg.dynamic.next", "server.3=s3:2888:3888:participant;0.0.0.0:2181\n"
                                           "server.4=s4:2888:3888:participant;0.0.0.0:2181\n"
                                           "version=100000007");
    fx_clear(&fx);
    ck_assert_int_eq(
        members_commit(&members, &fx, span_text(LINES(1) LINES(2) "version=100000008"), -1),
        ERR_OK);
    expect_written("zoo.cfg.dynamic.100000008", "server.1=s1:2888:3888:participant;0.0.0.0:2181\n"
                                                "server.2=s2:2888:3888:participant;0.0.0.0:2181");
    ck_assert(removed("zoo.cfg.dynamic.next"));
    close_all();
}
END_TEST

START_TEST(test_what_is_malformed_is_refused)
{
    static const char *const wrong[] = {
        "",
        "version=100000005",
        "server.1=s1\nversion=100000005",
        "server.1=s1:2888:3888:observer\nversion=100000005",
        LINES(1) "version=x",
        LINES(1) "group.1=1\nweight.1=0\nversion=100000005",
        LINES(1) "other=1\nversion=100000005",
        LINES(1) "version=5\nversion=100000005\nversion=100000004",
    };

    open_dynamic();
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        ck_assert_msg(members_log(&members, &fx, span_text(wrong[i]), 0x100000005) == ERR_FORMAT,
                      "%s", wrong[i]);
    }
    ck_assert_uint_eq(fx.count, 0);
    close_all();
}
END_TEST

START_TEST(test_next_is_read_at_the_start)
{
    struct file_view file = {.dir = DIR_CONF,
                             .whole = true,
                             .name = span_text("zoo.cfg.dynamic.next"),
                             .bytes = span_text(LINES(1) LINES(2) "version=100000005")};
    struct input boot = {.kind = IN_BOOT, .boot = {.files = &file, .count = 1}};

    open_with("reconfigEnabled=true\n", &boot);
    ck_assert_uint_eq(seen(), 0x100000005);
    close_all();
}
END_TEST

/* A server may be missing in the configuration in force only while the next one names it. */
START_TEST(test_who_is_in_no_server_line_does_not_start)
{
    static const char *const next[] = {NULL, LINES(2) LINES(3) "version=100000005",
                                       LINES(3) LINES(4) "version=100000005"};
    static const char dynamic[] = LINES(1) LINES(2);
    struct file_view file = {.dir = DIR_CONF, .whole = true};
    struct input boot = {.kind = IN_BOOT, .boot = {.files = &file}};
    struct members_setup setup = {.config = &config, .boot = &boot};

    for (int i = 0; i < 3; i++) {
        enum err wanted = i == 2 ? ERR_OK : ERR_MISSING;

        mem_heap_init(&heap, UINT64_MAX);
        fx_init(&fx, &heap.mem);
        ck_assert_int_eq(config_parse(&config, &heap.mem,
                                      span_text("dataDir=/d\ninitLimit=5\nsyncLimit=2\nmyid=4\n"
                                                "reconfigEnabled=true\ndynamicConfigFile=/c/d\n"),
                                      &error),
                         ERR_OK);
        ck_assert_int_eq(config_set_membership(&config, span_text(dynamic), 0, &error), ERR_OK);
        boot.boot.count = next[i] != NULL;
        file.name = span_text("zoo.cfg.dynamic.next");
        file.bytes = next[i] == NULL ? span_make(NULL, 0) : span_text(next[i]);
        ck_assert_int_eq(members_init(&members, &heap.mem, &setup, &error), wanted);
        close_all();
    }
}
END_TEST

START_TEST(test_a_file_that_was_not_written_is_written_again)
{
    struct input done = {.kind = IN_DONE, .done = {.tag = 7, .err = ERR_NO_SPACE}};
    struct input other = {.kind = IN_DONE, .done = {.tag = 9}};

    open_dynamic();
    ck_assert_int_eq(
        members_log(&members, &fx, span_text(LINES(1) LINES(2) "version=100000005"), 0x100000005),
        ERR_OK);
    fx_clear(&fx);
    ck_assert(!members_on_done(&members, &other));
    ck_assert(members_on_done(&members, &done));
    members_rewrite(&members, &fx);
    ck_assert_uint_gt(written("zoo.cfg.dynamic.next").len, 0);
    fx_clear(&fx);
    members_rewrite(&members, &fx);
    ck_assert_uint_eq(fx.count, 0);
    close_all();
}
END_TEST

/* ---- the record in dataDir ---- */

#define RECORDING "reconfigEnabled=true\nterrarium.rewriteConfig=false\n"
#define HERE      RECORD_FACT_DIRECTORY "=here\n"
#define MOVED     LINES(1) LINES(4) LINES(5) "version=100000005"

static char record[2000];

/* Keep the last record that the step wrote. It must not have written anything else. */
static void keep_record(void)
{
    record[0] = '\0';
    for (uint32_t i = 0; i < fx.count; i++) {
        const struct effect *effect = &fx.list[i];

        if (effect->kind != FX_TRACE) {
            ck_assert(effect->kind == FX_REPLACE && effect->no_barrier == 0);
            ck_assert(effect->dir == DIR_DATA && span_is(effect->name, RECORD_FILE));
            ck_assert_uint_lt(effect->bytes.len, sizeof record);
            memcpy(record, effect->bytes.at, effect->bytes.len);
            record[effect->bytes.len] = '\0';
        }
    }
    ck_assert_str_ne(record, "");
}

static void restart_with(const char *extra)
{
    const struct file_view file = {
        .dir = DIR_DATA, .name = span_text(RECORD_FILE), .whole = true, .bytes = span_text(record)};

    close_all();
    open_with(extra, &(struct input){.kind = IN_BOOT, .boot = {.files = &file, .count = 1}});
}

static enum record_verdict verdict(const char *lines, uint64_t version, const char *directory)
{
    struct membership membership;
    struct record_finding finding;

    ck_assert_int_eq(membership_parse(&membership, &heap.mem, span_text(lines), NULL), ERR_OK);
    membership.version = version;
    finding = members_record_judge(&heap.mem, span_text(record), &membership, span_text(directory));
    membership_drop(&membership);
    return finding.verdict;
}

static void record_a_change(const char *text)
{
    open_with(RECORDING HERE, NULL);
    ck_assert_int_eq(members_commit(&members, &fx, span_text(text), -1), ERR_OK);
    keep_record();
}

START_TEST(test_the_record_keeps_both_memberships)
{
    record_a_change(MOVED);
    ck_assert_int_eq(
        members_log(&members, &fx, span_text(LINES(1) LINES(4) "version=100000007"), 0x100000007),
        ERR_OK);
    keep_record();

    restart_with("reconfigEnabled=true\n" HERE);
    ck_assert_uint_eq(members_version(&members), 0x100000005);
    ck_assert_ptr_nonnull(membership_find(members.ensemble.committed, 5));
    ck_assert_uint_eq(seen(), 0x100000007);

    ck_assert_int_eq(members_join(&members, &fx, span_text(MOVED)), ERR_OK);
    keep_record();
    restart_with(RECORDING HERE);
    ck_assert_uint_eq(seen(), 0);
    close_all();
}
END_TEST

START_TEST(test_a_removed_server_restarts_without_a_vote)
{
    record_a_change(LINES(3) LINES(4) "version=100000005");

    restart_with(RECORDING HERE);
    ck_assert(members_is_observer(&members));
    ck_assert_ptr_null(membership_find(members.ensemble.committed, 2));
    ck_assert_uint_eq(seen(), 0x100000005);
    close_all();
}
END_TEST

START_TEST(test_the_configuration_wins_once_it_has_changed)
{
    record_a_change(MOVED);

    ck_assert_int_eq(verdict(LINES(3) LINES(2) "server.1 = s1:2888:3888;2181", 0, "here"),
                     RECORD_APPLIES);
    ck_assert_int_eq(verdict(FIRST LINES(4), 0, "here"), RECORD_UNUSED);
    ck_assert_int_eq(verdict(FIRST, 0x100000009, "here"), RECORD_UNUSED);
    restart_with(HERE);
    ck_assert_ptr_null(membership_find(members.ensemble.committed, 5));
    close_all();
}
END_TEST

START_TEST(test_a_copied_record_is_not_used)
{
    record_a_change(MOVED);
    ck_assert_int_eq(verdict(FIRST, 0, "elsewhere"), RECORD_COPIED);
    ck_assert_int_eq(verdict(LINES(7) LINES(8), 0, "elsewhere"), RECORD_UNUSED);
    close_all();

    record_a_change(FIRST "version=100000000");
    ck_assert_int_eq(verdict(FIRST, 0, "elsewhere"), RECORD_UNUSED);
    close_all();
}
END_TEST

START_TEST(test_a_record_that_is_cut_short_is_corrupt)
{
    record_a_change(MOVED);
    for (size_t len = strlen(record); len-- > 0;) {
        record[len] = '\0';
        ck_assert_int_eq(verdict(FIRST, 0, "here"), RECORD_CORRUPT);
    }
    close_all();
}
END_TEST

/* The configuration was rewritten once, and the second write is refused. */
START_TEST(test_the_record_supersedes_the_lines_that_were_saved_last)
{
    open_dynamic();
    ck_assert_int_eq(
        members_commit(&members, &fx, span_text(LINES(1) LINES(2) "version=100000003"), -1),
        ERR_OK);
    ck_assert_int_eq(members_commit(&members, &fx, span_text(MOVED), -1), ERR_OK);
    members_on_done(&members,
                    &(struct input){.kind = IN_DONE, .done = {.tag = 7, .err = ERR_REFUSED}});
    members_on_done(&members, &(struct input){.kind = IN_DONE, .done = {.tag = 8}});
    fx_clear(&fx);
    members_rewrite(&members, &fx);
    keep_record();

    ck_assert_int_eq(verdict(LINES(1) LINES(2), 0x100000003, ""), RECORD_APPLIES);
    ck_assert_int_eq(verdict(FIRST, 0, ""), RECORD_UNUSED);
    close_all();
}
END_TEST

/* The new ensemble has run before, so its membership has a version. */
START_TEST(test_a_backup_does_not_replace_a_saved_membership)
{
    open_dynamic();
    ck_assert_int_eq(members_commit(&members, &fx, span_text(FIRST "version=100000000"), 3),
                     ERR_OK);
    ck_assert_int_eq(members_take_history(&members, &fx,
                                          span_text(LINES(8) LINES(9) "version=700000009"),
                                          MEMBERS_LOADED),
                     ERR_OK);
    ck_assert_int_eq(members_take_history(&members, &fx, span_text(LINES(8) "version=700000002"),
                                          MEMBERS_TRUNCATED),
                     ERR_OK);
    ck_assert_uint_eq(seen(), 0);
    ck_assert(members_is_foreign_after(&members, 0x700000008));
    ck_assert(!members_is_foreign_after(&members, 0x700000009));

    ck_assert_int_eq(members_see_first(&members, &fx, 0x800000000), ERR_OK);
    ck_assert_uint_eq(seen(), 0x800000000);
    ck_assert_ptr_nonnull(membership_find(members.ensemble.seen, 1));
    close_all();
}
END_TEST

START_TEST(test_rewriting_keeps_comments_and_drops_client_ports_that_moved)
{
    struct bytes out;

    open_dynamic();
    bytes_init(&out, &heap.mem);
    members_rewrite_config(
        span_text("# a\ntickTime=2000\n# b\nserver.1=a:1:2\\\n  :observer\n"
                  "clientPort : 2181\nclientPortListenBacklog=5\npeerType=observer\n"
                  "secureClientPort=2281\nx=a\\\n  b\n# end"),
        span_text("/etc/zoo.cfg.dynamic.5"),
        &(struct member){.client = span_text("a:2181"), .secure = span_text("a:2281")}, &out);
    ck_assert(span_is(bytes_span(&out), "# a\ntickTime=2000\n# b\nclientPortListenBacklog=5\n"
                                        "x=a\\\n  b\n# end\n"
                                        "dynamicConfigFile=/etc/zoo.cfg.dynamic.5\n"));
    bytes_drop(&out);
    close_all();
}
END_TEST

/* A last line that ends with a continuation would swallow the pointer to the dynamic file. Lines
 * may also end with CR. */
START_TEST(test_rewriting_ends_lines_that_go_on)
{
    static const char *const rules[][2] = {
        {"a=b\\", "a=b\\\n\nD\n"},          {"a=b\\\n", "a=b\\\n\nD\n"},
        {"a=b\\\\", "a=b\\\\\nD\n"},        {"a=b\\\n\nD", "a=b\\\n\nD\n"},
        {"# c\rgroup.1=1\n", "# c\r\nD\n"}, {"# c\r\ngroup.1=1", "# c\r\nD\n"},
    };

    open_dynamic();
    for (uint32_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
        struct bytes text;
        struct bytes want;
        struct bytes out;

        bytes_init(&text, &heap.mem);
        bytes_init(&want, &heap.mem);
        bytes_init(&out, &heap.mem);
        /* D stands for the pointer to the dynamic file. */
        for (const char *at = rules[i][0]; *at != '\0'; at++) {
            bytes_raw(&text, *at == 'D' ? "dynamicConfigFile=x" : at, *at == 'D' ? 19 : 1);
        }
        for (const char *at = rules[i][1]; *at != '\0'; at++) {
            bytes_raw(&want, *at == 'D' ? "dynamicConfigFile=x" : at, *at == 'D' ? 19 : 1);
        }
        members_rewrite_config(bytes_span(&text), span_text("x"), NULL, &out);
        ck_assert_msg(span_equal(bytes_span(&out), bytes_span(&want)), "%u: %.*s", i, (int)out.len,
                      (const char *)out.at);
        bytes_drop(&text);
        bytes_drop(&want);
        bytes_drop(&out);
    }
    close_all();
}
END_TEST

Suite *suite_members(void)
{
    Suite *suite = suite_create("members");
    TCase *tcase = tcase_create("members");

    tcase_add_test(tcase, test_rewriting_ends_lines_that_go_on);
    tcase_add_test(tcase, test_a_proposal_is_kept_in_a_file);
    tcase_add_test(tcase, test_a_commit_writes_the_files);
    tcase_add_test(tcase, test_nothing_changes_without_reconfig_enabled);
    tcase_add_test(tcase, test_a_second_proposal_commits_the_first);
    tcase_add_test(tcase, test_what_was_only_seen_is_not_committed_by_a_proposal);
    tcase_add_test(tcase, test_truncation_forgets_what_it_took_away);
    tcase_add_test(tcase, test_truncation_keeps_what_was_in_no_history);
    tcase_add_test(tcase, test_a_load_forgets_nothing);
    tcase_add_test(tcase, test_a_backup_is_no_configuration);
    tcase_add_test(tcase, test_a_streamed_tree);
    tcase_add_test(tcase, test_newleader_takes_back_what_is_in_no_history);
    tcase_add_test(tcase, test_who_is_no_member_keeps_a_line_of_its_own);
    tcase_add_test(tcase, test_what_is_malformed_is_refused);
    tcase_add_test(tcase, test_next_is_read_at_the_start);
    tcase_add_test(tcase, test_who_is_in_no_server_line_does_not_start);
    tcase_add_test(tcase, test_a_file_that_was_not_written_is_written_again);
    tcase_add_test(tcase, test_the_record_keeps_both_memberships);
    tcase_add_test(tcase, test_a_removed_server_restarts_without_a_vote);
    tcase_add_test(tcase, test_the_configuration_wins_once_it_has_changed);
    tcase_add_test(tcase, test_a_copied_record_is_not_used);
    tcase_add_test(tcase, test_a_record_that_is_cut_short_is_corrupt);
    tcase_add_test(tcase, test_the_record_supersedes_the_lines_that_were_saved_last);
    tcase_add_test(tcase, test_a_backup_does_not_replace_a_saved_membership);
    tcase_add_test(tcase, test_rewriting_keeps_comments_and_drops_client_ports_that_moved);
    suite_add_tcase(suite, tcase);
    return suite;
}
