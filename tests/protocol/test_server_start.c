/* A server reads its configuration files at the start. If they are unusable, or its port is in use,
 * it exits and logs the reason. */
#include "protocol/help_server.h"

#include <check.h>
#include <stdio.h>

#define ALONE  "dataDir=/d\nclientPort=2181\n"
#define OF_TWO "initLimit=10\nsyncLimit=5\nserver.1=s1:2888:3888\nserver.2=s2:2888:3888\n"

static struct served run;

static void begin(void)
{
    served_open(&run);
}

static void end(void)
{
    served_close(&run);
}

/* The last step has ended the process, with this code. */
static void expect_end(uint64_t code, const char *why)
{
    const struct effect *last;

    ck_assert_uint_gt(run.fx.count, 0);
    last = &run.fx.list[run.fx.count - 1];
    ck_assert_msg(last->kind == FX_HALT, "it goes on, instead of: %s", why);
    ck_assert_msg(span_is(last->bytes, why), "\"%.*s\" instead of \"%s\"", (int)last->bytes.len,
                  (const char *)last->bytes.at, why);
    ck_assert_uint_eq(last->code, code);
}

START_TEST(test_a_wrong_setting_is_named)
{
    served_start(&run, ALONE "tickTime=soon\n");
    expect_end(2, "configuration: line 3: tickTime: is not a number: \"soon\"");
}
END_TEST

START_TEST(test_a_blank_from_a_web_page_is_named)
{
    served_start(&run, ALONE "tickTime=\xc2\xa0"
                             "2000\n");
    expect_end(2, "configuration: line 3: tickTime: is not a number; the value contains a no-break "
                  "space: retype it: \"\\xc2\\xa02000\"");
}
END_TEST

START_TEST(test_a_missing_file_of_members_is_named)
{
    served_start(&run, ALONE "myid=1\ndynamicConfigFile=/etc/zk/members\n");
    expect_end(2, "configuration: members: the file set by dynamicConfigFile does not exist");
}
END_TEST

START_TEST(test_a_file_of_members_must_be_whole)
{
    static char text[BOOT_FILE_MAX + 1];

    memset(text, '#', sizeof text);
    memcpy(text, OF_TWO, strlen(OF_TWO));
    disk_put(run.disk, DIR_CONF, "members", span_make(text, sizeof text));
    served_start(&run, ALONE "myid=1\ndynamicConfigFile=/etc/zk/members\n");
    expect_end(2, "configuration: members: is longer than 65536 bytes");
}
END_TEST

/* A server whose members may change reads its file itself, since it has rewritten it. */
START_TEST(test_a_rewritten_configuration_must_be_whole)
{
    static char text[BOOT_FILE_MAX + 1];

    memset(text, '#', sizeof text);
    disk_put(run.disk, DIR_CONF, "zoo.cfg", span_make(text, sizeof text));
    served_start(&run, ALONE "myid=1\nreconfigEnabled=true\n" OF_TWO);
    expect_end(2, "configuration: zoo.cfg: is longer than 65536 bytes");
}
END_TEST

START_TEST(test_a_client_port_that_is_taken_is_named)
{
    struct input in = {.kind = IN_LISTENING, .listening = {.listener = 1, .err = ERR_EXISTS}};

    served_start(&run, ALONE);
    served_step(&run, &in);
    expect_end(1, "the client port cannot be bound: it is in use");
}
END_TEST

START_TEST(test_the_id_is_read_from_the_myid_file)
{
    struct server_view view;

    disk_put(run.disk, DIR_DATA, "myid", span_text("2\n"));
    served_start(&run, ALONE OF_TWO);

    for (uint32_t i = 0; i < run.fx.count; i++) {
        ck_assert_int_ne(run.fx.list[i].kind, FX_HALT);
    }
    server_get_view(run.self, &view);
    ck_assert_int_eq(view.sid, 2);
}
END_TEST

static uint64_t version_of_members_in(const char *name)
{
    struct server_view view;
    char config[200];

    disk_put(run.disk, DIR_CONF, name, span_text("server.1=s1:2888:3888\nserver.2=s2:2888:3888\n"));
    disk_kill(run.disk);
    snprintf(config, sizeof config,
             ALONE "initLimit=10\nsyncLimit=5\nmyid=1\ndynamicConfigFile=/etc/zk/%s\n", name);
    served_start(&run, config);
    server_get_view(run.self, &view);
    ck_assert_ptr_nonnull(view.ensemble);
    return view.ensemble->committed->version;
}

START_TEST(test_only_a_hexadecimal_suffix_is_a_version)
{
    ck_assert_uint_eq(version_of_members_in("zoo.cfg.dynamic.10000000a"), 0x10000000a);
    ck_assert_uint_eq(version_of_members_in("zoo.cfg.dynamic.10000000a-old"), 0);
}
END_TEST

Suite *suite_server_start(void);
Suite *suite_server_start(void)
{
    Suite *suite = suite_create("server_start");
    TCase *ends = tcase_create("ends");

    tcase_add_checked_fixture(ends, begin, end);
    tcase_add_test(ends, test_a_wrong_setting_is_named);
    tcase_add_test(ends, test_a_blank_from_a_web_page_is_named);
    tcase_add_test(ends, test_a_missing_file_of_members_is_named);
    tcase_add_test(ends, test_a_file_of_members_must_be_whole);
    tcase_add_test(ends, test_a_rewritten_configuration_must_be_whole);
    tcase_add_test(ends, test_a_client_port_that_is_taken_is_named);
    tcase_add_test(ends, test_the_id_is_read_from_the_myid_file);
    tcase_add_test(ends, test_only_a_hexadecimal_suffix_is_a_version);
    suite_add_tcase(suite, ends);
    return suite;
}
