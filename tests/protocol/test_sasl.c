/* DIGEST-MD5 for both roles. */
#include "base/array.h"
#include "base/codec/md5.h"
#include "base/codec/sums.h"
#include "protocol/sasl/sasl_digest.h"

#include <check.h>
#include <stdio.h>

#define TEXT(literal) {(const uint8_t *)(literal), sizeof(literal) - 1}

static const struct sasl_user users[] = {{TEXT("bob"), TEXT("outdated")},
                                         {TEXT("bob"), TEXT("secret")},
                                         {TEXT("a\"b\\c,d"), TEXT("x:y")},
                                         {TEXT("jürgen"), TEXT("päss")}};
static const struct sasl_credentials listed = {
    .mechanism = SASL_DIGEST_MD5, .users = users, .user_count = ARRAY_COUNT(users)};

static struct mem_heap heap;
static struct sasl_credentials own;
static struct sasl_login *acceptor;
static struct sasl_login *initiator;

static void set_up(void)
{
    mem_heap_init(&heap, UINT64_MAX);
    acceptor = NULL;
    initiator = NULL;
}

static void tear_down(void)
{
    sasl_drop(acceptor);
    sasl_drop(initiator);
    ck_assert_uint_eq(heap.mem.used_bytes, 0);
}

static void make_both(enum sasl_port port, const char *user, const char *password)
{
    own = (struct sasl_credentials){
        .mechanism = SASL_DIGEST_MD5, .username = span_text(user), .password = span_text(password)};
    acceptor = sasl_make(
        &heap.mem,
        &(struct sasl_options){.role = SASL_ACCEPTOR, .port = port, .credentials = &listed});
    initiator = sasl_make(
        &heap.mem,
        &(struct sasl_options){.role = SASL_INITIATOR, .port = port, .credentials = &own});
}

/* The acceptor's verdict on the initiator's response. */
static struct sasl_result log_in(void)
{
    struct sasl_result result = sasl_step(initiator, span_text(""), NULL);

    for (int i = 0; i < 3 && result.status == SASL_SEND; i++) {
        result = sasl_step(i == 1 ? initiator : acceptor, result.token, NULL);
    }
    return result;
}

START_TEST(test_md5_agrees_with_openssl_around_the_block_size)
{
    uint8_t text[200];

    for (size_t len = 0; len < sizeof(text); len++) {
        uint8_t expected[SUMS_DIGEST_MAX];
        uint8_t got[MD5_LEN];
        struct md5 md5;

        text[len] = (uint8_t)(len * 37);
        md5_begin(&md5);
        md5_add(&md5, span_make(text, len));
        md5_end(&md5, got);
        (void)sums_digest(SUMS_MD5, span_make(text, len), expected);
        ck_assert_mem_eq(got, expected, MD5_LEN);
    }
}
END_TEST

/* The first row is the example of RFC 2831, section 4. Java 17's client made the others. */
static const char *const recorded[][3] = {
    {"charset=utf-8,username=\"chris\",realm=\"elwood.innosoft.com\",nonce=\"OA6MG9tEQGm2hh\","
     "nc=00000001,cnonce=\"OA6MHXh6VqTrRk\",digest-uri=\"imap/elwood.innosoft.com\","
     "response=d388dad90d4bbd760a152321f2143af7,qop=auth",
     "secret", "ea40f60335c427b5527b84dbabcdfffd"},
    {"charset=utf-8,username=\"jürgen\",realm=\"zk-sasl-md5\",nonce=\"abc\",nc=00000001,"
     "cnonce=\"FCJRlX7Ev49Ye7RWoZUyT6ed3OPO0wMdKYazOiB/\",digest-uri=\"zookeeper/zk-sasl-md5\","
     "maxbuf=65536,response=450f34840be308266e549e18106278bf,qop=auth",
     "päss", NULL},
    {"charset=utf-8,username=\"jürgen\",realm=\"zk-sasl-md5\",nonce=\"abc\",nc=00000001,"
     "cnonce=\"HN1EdBo/qg00plmpIqR5T71rkio1YDbWaXI+r8/l\",digest-uri=\"zookeeper/zk-sasl-md5\","
     "maxbuf=65536,response=85a3ddf21e1d4d096fa4481c2f2bc902,qop=auth",
     "密ä", NULL},
    {"charset=utf-8,username=\"a\\\"b\\\\c,d\",realm=\"zk-sasl-md5\",nonce=\"abc\",nc=00000001,"
     "cnonce=\"JOifz9MlJyJPmd/TskmoD4MADnYQ98150XDUvqTq\",digest-uri=\"zookeeper/zk-sasl-md5\","
     "maxbuf=65536,response=b59001eac0dcf4457bfd65ca8b59645d,qop=auth,authzid=\"other\"",
     "x:y", NULL},
};

START_TEST(test_the_hashes_are_those_of_the_rfc_and_of_java)
{
    struct directives parts;
    struct bytes buffer;
    char hash[SASL_HEX_LEN];

    bytes_init(&buffer, &heap.mem);
    ck_assert_ptr_null(directives_parse(span_text(recorded[_i][0]), &buffer, &parts));

    sasl_digest_hash(&parts, span_text(recorded[_i][1]), SASL_INITIATOR, hash);
    ck_assert(span_equal(parts.response, span_make(hash, sizeof(hash))));
    sasl_digest_hash(&parts, span_text(recorded[_i][1]), SASL_ACCEPTOR, hash);
    ck_assert(recorded[_i][2] == NULL || memcmp(hash, recorded[_i][2], sizeof(hash)) == 0);
    bytes_drop(&buffer);
}
END_TEST

static const struct {
    const char *user, *password;
    enum sasl_failure failure;
} logins[] = {
    {"bob", "secret", SASL_FAILURE_OK},           {"a\"b\\c,d", "x:y", SASL_FAILURE_OK},
    {"jürgen", "päss", SASL_FAILURE_OK},          {"bob", "outdated", SASL_FAILURE_WRONG_PASSWORD},
    {"bob", "", SASL_FAILURE_WRONG_PASSWORD},     {"bob", "x:y", SASL_FAILURE_WRONG_PASSWORD},
    {"Bob", "secret", SASL_FAILURE_UNKNOWN_USER}, {"eve", "", SASL_FAILURE_UNKNOWN_USER},
};

START_TEST(test_only_the_right_password_proves_a_name)
{
    struct sasl_result result;

    make_both(_i % 2 == 0 ? SASL_CLIENT_PORT : SASL_QUORUM_PORT, logins[_i].user,
              logins[_i].password);

    result = log_in();

    ck_assert_int_eq(result.failure, logins[_i].failure);
    ck_assert_int_eq(result.status, result.failure == SASL_FAILURE_OK ? SASL_DONE : SASL_FAILED);
    ck_assert(span_is(result.name, logins[_i].user));
    ck_assert(result.has_token == (result.status == SASL_DONE));
    ck_assert_int_eq(sasl_step(initiator, result.token, NULL).status, result.status);
    ck_assert_int_eq(sasl_step(acceptor, span_text(""), NULL).status, SASL_FAILED);
}
END_TEST

START_TEST(test_the_initiator_checks_every_digit_of_the_proof)
{
    char proof[64];
    struct sasl_result result;

    make_both(SASL_CLIENT_PORT, "bob", "secret");
    result = log_in();
    memcpy(proof, result.token.at, result.token.len);
    proof[strlen("rspauth=") + (size_t)_i] ^= 1;

    result = sasl_step(initiator, span_make(proof, result.token.len), NULL);

    ck_assert_int_eq(result.failure, SASL_FAILURE_WRONG_PROOF);
}
END_TEST

/* Each response gets the challenge's nonce, unless it has one, and the right hash of its parts. */
#define BOB    "username=\"bob\",cnonce=\"c\","
#define PLACES "realm=\"zk-sasl-md5\",digest-uri=\"zookeeper/zk-sasl-md5\""
static const struct {
    const char *response;
    enum sasl_failure failure;
} responses[] = {
    {BOB PLACES, SASL_FAILURE_OK},
    {" ,, USERNAME = bob ,\r\n\tcnonce=\"\\c\", "
     "qop=\"auth\",nc=00000001,charset=UTF-8,x=\"a,b\"," PLACES,
     SASL_FAILURE_OK},
    {BOB "realm=\"zk-sasl-md5\",digest-uri=\"ZooKeeper/ZK-sasl-md5\"", SASL_FAILURE_OK},
    {BOB "authzid=\"super\"," PLACES, SASL_FAILURE_OK},
    {BOB "realm=\"zk-quorum-sasl-md5\",digest-uri=\"zookeeper-quorum/"
         "zk-quorum-sasl-md5\",authzid=\"super\"",
     SASL_FAILURE_AUTHORIZATION},
    {BOB "nonce=\"of another login\"," PLACES, SASL_FAILURE_REPLAY},
    {BOB "nc=00000002," PLACES, SASL_FAILURE_REPLAY},
    {BOB "qop=auth-conf," PLACES, SASL_FAILURE_LAYER},
    {BOB "charset=utf-16," PLACES, SASL_FAILURE_MALFORMED},
    {BOB "username=\"eve\"," PLACES, SASL_FAILURE_MALFORMED},
    {BOB "x=\"a\"b," PLACES, SASL_FAILURE_MALFORMED},
    {"username=\"bob\"," PLACES, SASL_FAILURE_MALFORMED},
    {BOB PLACES ",realm=\"second\"", SASL_FAILURE_WRONG_SERVICE},
    {BOB "realm=\"other\",digest-uri=\"zookeeper/zk-sasl-md5\"", SASL_FAILURE_WRONG_SERVICE},
    {BOB "realm=\"zk-sasl-md5\",digest-uri=\"imap/zk-sasl-md5\"", SASL_FAILURE_WRONG_SERVICE},
    {BOB "realm=\"zk-sasl-md5\"", SASL_FAILURE_WRONG_SERVICE},
};

START_TEST(test_the_acceptor_checks_each_directive)
{
    const char *given = responses[_i].response;
    struct directives parts;
    struct bytes buffer;
    struct sasl_result result;
    char hash[SASL_HEX_LEN];
    char token[512];
    int len;

    make_both(strstr(given, "quorum") != NULL ? SASL_QUORUM_PORT : SASL_CLIENT_PORT, "", "");
    (void)sasl_step(acceptor, span_text(""), NULL);
    len = strstr(given, ",nonce=") != NULL
              ? snprintf(token, sizeof(token), "%s", given)
              : snprintf(token, sizeof(token), "%s,nonce=\"%.40s\"", given, acceptor->digest.nonce);
    bytes_init(&buffer, &heap.mem);
    (void)directives_parse(span_text(token), &buffer, &parts);
    sasl_digest_hash(&parts, span_text("secret"), SASL_INITIATOR, hash);
    bytes_drop(&buffer);
    snprintf(token + len, sizeof(token) - (size_t)len, ",response=%.32s", hash);

    result = sasl_step(acceptor, span_text(token), NULL);

    ck_assert_int_eq(result.failure, responses[_i].failure);
    ck_assert(result.status != SASL_DONE || span_is(result.name, "bob"));
}
END_TEST

static const struct {
    const char *challenge;
    enum sasl_failure failure;
} challenges[] = {
    {"realm=\"a\",realm=\"b\",nonce=\"n\",qop=\"auth-int, auth\",algorithm=md5-sess",
     SASL_FAILURE_OK},
    {"nonce=\"n\",algorithm=md5-sess", SASL_FAILURE_OK},
    {"nonce=\"n\",qop=\"auth-int,auth-conf\",algorithm=md5-sess", SASL_FAILURE_LAYER},
    {"nonce=\"n\"", SASL_FAILURE_MALFORMED},
    {"algorithm=md5-sess", SASL_FAILURE_MALFORMED},
    {"algorithm=md5-sess,nonce=\"n", SASL_FAILURE_MALFORMED},
    {"", SASL_FAILURE_WRONG_PROOF},
};

START_TEST(test_the_initiator_checks_the_challenge)
{
    make_both(SASL_CLIENT_PORT, "bob", "secret");
    (void)sasl_step(initiator, span_text(""), NULL);

    ck_assert_int_eq(sasl_step(initiator, span_text(challenges[_i].challenge), NULL).failure,
                     challenges[_i].failure);
}
END_TEST

START_TEST(test_a_kerberos_token_and_a_long_token_are_named)
{
    static const uint8_t large[4097];

    make_both(SASL_CLIENT_PORT, "bob", "secret");
    (void)sasl_step(initiator, span_text(""), NULL);

    ck_assert_int_eq(sasl_step(acceptor, span_text("\x60\x82"), NULL).failure,
                     SASL_FAILURE_MECHANISM);
    ck_assert_int_eq(sasl_step(initiator, span_make(large, sizeof(large)), NULL).failure,
                     SASL_FAILURE_TOO_LONG);
}
END_TEST

START_TEST(test_the_nonce_depends_on_seed_tag_and_time)
{
    struct sasl_options options = {.role = SASL_ACCEPTOR,
                                   .credentials = &listed,
                                   .seed = _i == 0,
                                   .tag = _i == 1,
                                   .now_us = _i == 2};
    struct sasl_login *other = sasl_make(&heap.mem, &options);
    struct span first = sasl_step(other, span_text(""), NULL).token;

    make_both(SASL_CLIENT_PORT, "", "");

    ck_assert(!span_equal(first, sasl_step(acceptor, span_text(""), NULL).token));
    sasl_drop(other);
}
END_TEST

START_TEST(test_a_lack_of_memory_is_a_temporary_failure)
{
    struct sasl_result result;

    make_both(SASL_CLIENT_PORT, "bob", "secret");
    heap.mem.fail_at = heap.mem.get_count + (uint64_t)_i;

    result = log_in();

    ck_assert_int_eq(result.failure, heap.mem.refused > 0 ? SASL_FAILURE_BUSY : SASL_FAILURE_OK);
}
END_TEST

Suite *suite_sasl(void);
Suite *suite_sasl(void)
{
    Suite *suite = suite_create("sasl");
    TCase *all = tcase_create("all");

    tcase_add_checked_fixture(all, set_up, tear_down);
    tcase_add_test(all, test_md5_agrees_with_openssl_around_the_block_size);
    tcase_add_loop_test(all, test_the_hashes_are_those_of_the_rfc_and_of_java, 0,
                        ARRAY_COUNT(recorded));
    tcase_add_loop_test(all, test_only_the_right_password_proves_a_name, 0, ARRAY_COUNT(logins));
    tcase_add_loop_test(all, test_the_initiator_checks_every_digit_of_the_proof, 0, SASL_HEX_LEN);
    tcase_add_loop_test(all, test_the_acceptor_checks_each_directive, 0, ARRAY_COUNT(responses));
    tcase_add_loop_test(all, test_the_initiator_checks_the_challenge, 0, ARRAY_COUNT(challenges));
    tcase_add_test(all, test_a_kerberos_token_and_a_long_token_are_named);
    tcase_add_loop_test(all, test_the_nonce_depends_on_seed_tag_and_time, 0, 3);
    tcase_add_loop_test(all, test_a_lack_of_memory_is_a_temporary_failure, 1, 12);
    suite_add_tcase(suite, all);
    return suite;
}
