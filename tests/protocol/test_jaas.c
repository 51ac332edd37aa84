/* JAAS files, and what a configuration takes from them. */
#include "base/array.h"
#include "protocol/config/config.h"
#include "protocol/config/properties.h"

#include <check.h>
#include <stdio.h>

#define DIGEST   "org.apache.zookeeper.server.auth.DigestLoginModule required "
#define KERBEROS "com.sun.security.auth.module.Krb5LoginModule required "
#define QUORUM   "quorum.auth.enableSasl=true\nquorum.auth.learnerRequireSasl=true\n"

static struct mem_heap heap;
static struct config config;
static char message[1024];

static void set_up(void)
{
    mem_heap_init(&heap, UINT64_MAX);
    config = (struct config){0};
}

static void tear_down(void)
{
    config_drop(&config);
    ck_assert_uint_eq(heap.mem.used_bytes, 0);
}

static enum err parse(const char *settings, const char *jaas)
{
    static char all[2 * JAAS_TEXT_MAX];
    struct config_error error;
    struct text text;
    enum err err;

    config_drop(&config);
    text_init(&text, all, sizeof(all));
    text_format(&text, "dataDir=/d\nterrarium.jaas.p=V\nterrarium.fact.user.home=/h\n%s", settings);
    properties_print(&text, span_text(CONFIG_JAAS_KEY), span_text(jaas));
    err = config_parse(&config, &heap.mem, span_text(all), &error);
    text_init(&text, message, sizeof(message));
    if (err != ERR_OK) {
        config_error_print(&error, &text);
    }
    return err;
}

/* A file, and the password of its last user, bob. Java 17 gives the same escapes and properties. */
static const char *const accepted[][2] = {
    {"Server{M required user_bob=pw;};", "pw"},
    {"\xef\xbb\xbfServer {\r\n\tM REQUIRED\r\n  user_bob = \"pw\" ;\r\n} ;\r\n", "pw"},
    {"// a\n/* b\n }; */ # c\nServer { M optional // d\n user_bob=pw/* e */; / f\n};// g", "pw"},
    {"Server {\xc2\xa0M required\xc2\xa0user_bob=pw; };", "pw"},
    {"Server { M required user_bob=\"a // b /* c # d; } '\"; };", "a // b /* c # d; } '"},
    {"Server { M required user_bob=\"\\101\\351\\777\\q\\\\\\\"\\t\"; };", "Aé?7q\\\"\t"},
    {"Server { M required user_bob=\"${p}/${/}${{x}}${p\"; };", "V//${{x}}${p"},
    {"Server { M required user_bob=\"${user.home}\"; };", "/h"},
    {"\"Server\" { M required \"user_bob\"=\"\"; };", ""},
    {"Server { M required user_bob=1.5-a_b; };", "1.5-a_b"},
    {"Other { M required a=\"${unset}\"; }; Server { A required; B sufficient user_bob=pw; };",
     "pw"},
};

START_TEST(test_files_are_read_as_people_write_them)
{
    const struct sasl_credentials *server = &config.sasl.server;

    ck_assert_msg(parse("", accepted[_i][0]) == ERR_OK, "%s", message);

    ck_assert_int_eq(server->mechanism, SASL_DIGEST_MD5);
    ck_assert_uint_eq(server->user_count, 1);
    ck_assert(span_is(server->users[0].name, "bob"));
    ck_assert(span_is(server->users[0].password, accepted[_i][1]));
}
END_TEST

/* Settings, a file, and a part of the message. */
static const char *const refused[][3] = {
    {"", "Server {\n M required\n user_a=\"hunter2\"\n};",
     "line 3: a semicolon is missing after the last"},
    {"", "Server {\r\n M required\r user_a=hunter2\n N required;\n};",
     "line 3: a semicolon is missing before"},
    {"", "Server {\n M required;\n}\n\nClient {", "line 3: a semicolon is missing after }"},
    {"", "Server { M required user_a=x;\n user_b=hunter2; };", "line 2: an option stands where"},
    {"", "Server { M required;\nClient { M required; };",
     "line 2: the previous section is not closed"},
    {"", "Server { M required;\n", "line 1: this section is not closed"},
    {"", "Server { M\n user_a=hunter2; };", "line 1: expected required"},
    {"", "Server { M required\n user_a=\"hunter2;\n};", "line 2: the closing quote is missing"},
    {"", "Server { M required user_a='hunter2'; };", "straight double quote"},
    {"", "Server { M required user_a=“hunter2”; };", "straight double quote"},
    {"", "Server { M required user_a=hunter2/x\n; };", "line 1: unexpected character"},
    {"", "Server { M required user_a=hunter2#x\n; };", "line 1: unexpected character"},
    {"", "Server { M required user_a=x hunter2; };", "expected name=\"value\""},
    {"", "Server { M required keyTab=/etc/k\n x; };", "line 1: expected a value in double quotes"},
    {"", "A { M required; };\n/* hunter2", "line 2: this comment is not closed"},
    {"", "A { M required; };\nA { M required; };", "line 2: an earlier section has the same name"},
    {"", "hunter2", "line 1: expected the start of a section"},
    {"", "Server { M required\n user_a=\"${hunter2}\"; };", "line 2: a password contains ${NAME}"},
    {"", "Server { " KERBEROS "useKeyTab=true keyTab=\"${k}\"; };", "the property ${k} is not set"},
    {"", "Server { " KERBEROS "useTicketCache=true principal=z; };", "add useKeyTab=true"},
    {"", "Server { " KERBEROS "useKeyTab=true; };", "add principal="},
    {"java.security.auth.login.config=/j\n", "x", "java.security.auth.login.config: /j, line 1: "},
    {"security.auth_to_local=x\n", "Server { M required; };", "security.auth_to_local: rule 1"},
    {QUORUM, "Server { M required; };", "no section QuorumLearner; it has Server"},
    {QUORUM, "QuorumLearner { M required username=a password=b; };", "no section QuorumServer"},
    {QUORUM, "QuorumLearner { M required password=hunter2; };", "needs username="},
    {QUORUM, "QuorumLearner { " KERBEROS "principal=z; };",
     "useKeyTab=true or useTicketCache=true"},
};

START_TEST(test_a_mistake_is_explained_without_the_password)
{
    ck_assert_int_ne(parse(refused[_i][0], refused[_i][1]), ERR_OK);

    ck_assert_msg(strstr(message, refused[_i][2]) != NULL, "%s", message);
    ck_assert_ptr_null(strstr(message, "hunter2"));
}
END_TEST

START_TEST(test_settings_that_no_login_uses_are_harmless)
{
    ck_assert_int_eq(parse("security.auth_to_local=x\nquorum.auth.enableSasl=true\n"
                           "kerberos.minReLoginTimeMs=1h\n",
                           "Client { " KERBEROS "; }; Server {}; QuorumLearner { M required; };"),
                     ERR_OK);

    ck_assert_int_eq(config.sasl.server.mechanism, SASL_NONE);
    ck_assert_int_eq(config.sasl.quorum_server.mechanism, SASL_NONE);
    ck_assert(!config_has_sasl(&config));
}
END_TEST

/* Tools parse a configuration without its JAAS file. */
START_TEST(test_only_a_server_needs_the_file_for_logins_between_servers)
{
    struct config_error error;

    ck_assert_int_eq(parse(QUORUM "initLimit=5\nsyncLimit=5\nserver.1=a:1:2\nserver.2=b:1:2\n", ""),
                     ERR_OK);

    ck_assert_int_eq(config_set_id(&config, span_text("1"), &error), ERR_MISSING);
    ck_assert_str_eq(error.key, "quorum.auth.learnerRequireSasl");
}
END_TEST

START_TEST(test_each_section_has_its_own_mechanism_and_users)
{
    const struct config_sasl *sasl = &config.sasl;

    ck_assert_int_eq(parse(QUORUM "zookeeper.sasl.serverconfig=Z\n",
                           "Z { " KERBEROS
                           "useKeyTab=\"TRUE\" keyTab=\"FILE:/k\" principal=\"z/h@R\"; };"
                           "QuorumServer { Plain required user_a=x; " DIGEST "user_b=y; };"
                           "QuorumLearner { " DIGEST "username=old username=b password=y; };"),
                     ERR_OK);

    ck_assert_int_eq(sasl->server.mechanism, SASL_GSSAPI);
    ck_assert(span_is(sasl->server.keytab, "/k"));
    ck_assert(span_is(config_audit_user(&config), "z/h@R"));
    ck_assert_uint_eq(sasl->quorum_server.user_count, 1);
    ck_assert(span_is(sasl->quorum_server.users[0].name, "b"));
    ck_assert(span_is(sasl->quorum_learner.username, "b"));
}
END_TEST

START_TEST(test_a_file_may_be_longer_than_a_configuration_but_has_a_limit)
{
    static char jaas[JAAS_TEXT_MAX + 64];
    struct text text;

    text_init(&text, jaas, sizeof(jaas));
    text_str(&text, "Server { M required\n");
    for (uint32_t i = 0; i < 5000; i++) {
        text_format(&text, "user_%u=\"a password of some length\"\n", i);
    }
    text_str(&text, "; };");
    ck_assert_int_eq(parse("", jaas), ERR_OK);
    ck_assert_uint_eq(config.sasl.server.user_count, 5000);

    memset(jaas + text.len, '/', JAAS_TEXT_MAX + 1 - text.len);
    ck_assert_int_eq(parse("", jaas), ERR_LONG);
}
END_TEST

START_TEST(test_each_failed_allocation_is_reported)
{
    enum err err = ERR_MEMORY;

    for (uint64_t nth = 1; err == ERR_MEMORY; nth++) {
        uint64_t refusals = heap.mem.refused;

        heap.mem.fail_at = heap.mem.get_count + nth;
        err = parse("SASLAuthenticationProvider.superPassword=s\n"
                    "security.auth_to_local=RULE:[1:$1](a|b)s/(a)+/x/\n",
                    "Server { M required user_a=\"${p}\"; };");
        ck_assert_int_eq(err, heap.mem.refused > refusals ? ERR_MEMORY : ERR_OK);
    }
}
END_TEST

Suite *suite_jaas(void);
Suite *suite_jaas(void)
{
    Suite *suite = suite_create("jaas");
    TCase *all = tcase_create("all");

    tcase_add_checked_fixture(all, set_up, tear_down);
    tcase_add_loop_test(all, test_files_are_read_as_people_write_them, 0, ARRAY_COUNT(accepted));
    tcase_add_loop_test(all, test_a_mistake_is_explained_without_the_password, 0,
                        ARRAY_COUNT(refused));
    tcase_add_test(all, test_settings_that_no_login_uses_are_harmless);
    tcase_add_test(all, test_only_a_server_needs_the_file_for_logins_between_servers);
    tcase_add_test(all, test_each_section_has_its_own_mechanism_and_users);
    tcase_add_test(all, test_a_file_may_be_longer_than_a_configuration_but_has_a_limit);
    tcase_add_test(all, test_each_failed_allocation_is_reported);
    suite_add_tcase(suite, all);
    return suite;
}
