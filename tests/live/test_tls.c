#define _GNU_SOURCE
#include "live/help_load.h"
#include "live/help_probe.h"
#include "tree/code.h"

#include <check.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static struct rig rig;
/* Making keys takes longer than most tests. Some tests change them, so each gets a copy. */
static char originals[64];
static char keys[64];

static void make_folder(char folder[static 64])
{
    strcpy(folder, "/tmp/terrarium-keys.XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(folder));
}

static void remove_folder(const char *folder)
{
    char command[128];

    snprintf(command, sizeof command, "rm -rf %s", folder);
    ck_assert_int_eq(system(command), 0);
}

static void make_originals(void)
{
    char command[512];

    make_folder(originals);
    snprintf(command, sizeof command, "%s/tests/live/make_keys.sh %s", SOURCE_DIR, originals);
    ck_assert_int_eq(system(command), 0);
}

static void remove_originals(void)
{
    remove_folder(originals);
}

static void copy_originals(void)
{
    char command[256];

    snprintf(command, sizeof command, "cp %s/* %s", originals, keys);
    ck_assert_int_eq(system(command), 0);
}

static void setup(void)
{
    make_folder(keys);
    copy_originals();
}

static void teardown(void)
{
    rig_drop(&rig);
    remove_folder(keys);
}

/* The keys of one server; `prefix` is "ssl." or "ssl.quorum.". */
static void use_keys(uint32_t server, const char *prefix, const char *name)
{
    char lines[512];

    snprintf(lines, sizeof lines,
             "%skeyStore.location=%s/%s.pem\n%strustStore.location=%s/ca.pem\n", prefix, keys, name,
             prefix, keys);
    rig_configure(&rig, server, lines);
}

static void start_secure(const char *more)
{
    char line[64];

    rig_make(&rig, 1, more);
    snprintf(line, sizeof line, "secureClientPort=%d\n", rig.servers[0].secure);
    rig_configure(&rig, 0, line);
    use_keys(0, "ssl.", "server");
    rig_start_all(&rig);
}

static int32_t create_for(struct probe *probe, const char *path, const char *scheme, const char *id)
{
    probe_begin(probe, OP_CREATE);
    bytes_ustring(&probe->out, span_text(path));
    bytes_buffer(&probe->out, span_text("secret"));
    bytes_u32(&probe->out, 1);
    bytes_u32(&probe->out, 31);
    bytes_ustring(&probe->out, span_text(scheme));
    bytes_ustring(&probe->out, span_text(id));
    bytes_u32(&probe->out, 0);
    return probe_finish(probe) ? probe_take(probe) : PROBE_LOST;
}

START_TEST(test_names_of_certificates_open_nodes)
{
    struct probe client;
    struct probe admin;
    struct probe plain;
    struct span data;

    start_secure("X509AuthenticationProvider.superUser=CN=admin\n");
    probe_init(&client);
    probe_init(&admin);
    probe_init(&plain);
    probe_use_tls(&client, keys, "client");
    probe_use_tls(&admin, keys, "admin");
    ck_assert(probe_open(&client, rig.servers[0].secure));
    ck_assert(probe_open(&admin, rig.servers[0].secure));
    ck_assert(probe_open(&plain, rig.servers[0].client));

    ck_assert_int_eq(create_for(&client, "/own", "x509", "CN=client,OU=tests,O=Terrarium\\, Inc"),
                     0);
    ck_assert_int_eq(create_for(&client, "/other", "x509", "CN=somebody"), 0);

    ck_assert_int_eq(probe_get(&client, "/own", &data), 0);
    ck_assert_int_eq(probe_get(&client, "/other", &data), ZK_NOAUTH);
    ck_assert_int_eq(probe_get(&plain, "/own", &data), ZK_NOAUTH);
    ck_assert_int_eq(probe_get(&admin, "/own", &data), 0);
    ck_assert_int_eq(probe_get(&admin, "/other", &data), 0);
    ck_assert(span_is(data, "secret"));
    ck_assert_int_eq(probe_close_session(&client), 0);
    probe_drop(&client);
    probe_drop(&admin);
    probe_drop(&plain);
}
END_TEST

/* An ACL that was made with Apache's servers holds the name as Java has printed it. */
START_TEST(test_names_are_those_of_java)
{
    static const char *const subjects[] = {
        "/C=DE/ST=Baden/L=K\xc3\xb6ln/STREET=Weg 1/O=A, B\\+C;D=E#F<G>/OU=x/UID=7/CN=one",
        "/DC=org/DC=example/serialNumber=12/title=Dr/CN=two/emailAddress=a@b.example",
        "/O=multi/CN=three+OU=four/CN= blank ",
    };
    char command[1024];
    char name[1024] = "";
    FILE *java;
    struct probe client;
    struct span data;

    snprintf(
        command, sizeof command,
        "cd %s && openssl req -new -utf8 -multivalue-rdn -key client.key -subj '%s' -out n.csr "
        "2>/dev/null && openssl x509 -req -in n.csr -CA ca.pem -CAkey ca.key -CAcreateserial "
        "-days 9 -out n.crt 2>/dev/null && cat client.key n.crt >n.pem",
        keys, subjects[_i]);
    ck_assert_int_eq(system(command), 0);
    snprintf(command, sizeof command, "java %s/tests/live/Names.java %s/n.crt 2>/dev/null",
             SOURCE_DIR, keys);
    java = popen(command, "r");
    ck_assert_ptr_nonnull(java);
    name[fread(name, 1, sizeof name - 1, java)] = '\0';
    if (pclose(java) != 0) {
        return; /* there is none */
    }
    start_secure("");
    probe_init(&client);
    probe_use_tls(&client, keys, "n");
    ck_assert(probe_open(&client, rig.servers[0].secure));

    ck_assert_int_eq(create_for(&client, "/own", "x509", name), 0);

    ck_assert_msg(probe_get(&client, "/own", &data) == 0, "%s", name);
    probe_drop(&client);
}
END_TEST

START_TEST(test_large_values_both_ways)
{
    struct probe client;
    static uint8_t value[1000000];
    struct span data;
    uint32_t sum = 1;

    start_secure("");
    probe_init(&client);
    probe_use_tls(&client, keys, "client");
    ck_assert(probe_open(&client, rig.servers[0].secure));
    for (size_t i = 0; i < sizeof value; i++) {
        sum = sum * 1664525u + 1013904223u;
        value[i] = (uint8_t)(sum >> 24);
    }
    for (uint32_t k = 0; k < 4; k++) {
        char path[16];

        snprintf(path, sizeof path, "/n%u", k);
        ck_assert_int_eq(probe_create(&client, path, span_make(value, sizeof value), 0), 0);

        ck_assert_int_eq(probe_get(&client, path, &data), 0);

        ck_assert_uint_eq(data.len, sizeof value);
        ck_assert_int_eq(memcmp(data.at, value, sizeof value), 0);
    }
    probe_drop(&client);
}
END_TEST

/* Sizes on both sides of a record's limit, and of the limit from which the driver borrows. */
static const size_t value_sizes[] = {7, 16384, 32600, 32768, 100000, 1000000};
#define VALUE_COUNT ((uint32_t)(sizeof value_sizes / sizeof value_sizes[0]))

static struct span value_make(uint32_t index, char path[16])
{
    static uint8_t value[1000000];
    uint32_t sum = index;

    snprintf(path, 16, "/n%u", index);
    for (size_t i = 0; i < value_sizes[index]; i++) {
        sum = sum * 1664525u + 1013904223u;
        value[i] = (uint8_t)(sum >> 24);
    }
    return span_make(value, value_sizes[index]);
}

static void create_values(struct probe *probe)
{
    char path[16];

    for (uint32_t i = 0; i < VALUE_COUNT; i++) {
        struct span value = value_make(i, path);

        ck_assert_int_eq(probe_create(probe, path, value, 0), 0);
    }
}

/* Send all reads and a closeSession before taking any reply, so that the socket fills up. */
static void check_values_and_close(struct probe *probe, uint32_t rounds, bool update_keys)
{
    char path[16];

    for (uint32_t i = 0; i < rounds * VALUE_COUNT; i++) {
        if (update_keys) {
            ck_assert_int_eq(SSL_key_update(probe->ssl, SSL_KEY_UPDATE_REQUESTED), 1);
        }
        (void)value_make(i % VALUE_COUNT, path);
        probe_begin(probe, OP_GET_DATA);
        bytes_ustring(&probe->out, span_text(path));
        bytes_u8(&probe->out, 0);
        ck_assert(probe_finish(probe));
    }
    probe_begin(probe, OP_CLOSE_SESSION);
    ck_assert(probe_finish(probe));
    for (uint32_t i = 0; i < rounds * VALUE_COUNT; i++) {
        struct span value = value_make(i % VALUE_COUNT, path);

        ck_assert_int_eq(probe_take(probe), 0);
        ck_assert_uint_eq(peek_u32(probe->reply.at), value.len);
        ck_assert(span_equal(span_make(probe->reply.at + 4, value.len), value));
    }
    ck_assert_int_eq(probe_take(probe), 0);
    ck_assert(!probe_read(probe));
    ck_assert((SSL_get_shutdown(probe->ssl) & SSL_RECEIVED_SHUTDOWN) != 0);
}

/* TLS 1.3 with key updates between the requests, and TLS 1.2 with the longest framing. */
START_TEST(test_large_replies_reach_a_late_reader_in_order)
{
    struct probe client;

    start_secure(_i == 0 ? ""
                         : "ssl.ciphersuites=TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA384,"
                           "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384\n");
    probe_init(&client);
    probe_use_tls(&client, keys, "client");
    client.tls_most = _i == 0 ? 0 : TLS1_2_VERSION;
    ck_assert(probe_open(&client, rig.servers[0].secure));
    create_values(&client);

    check_values_and_close(&client, 12, _i == 0);

    probe_drop(&client);
}
END_TEST

/* False: no session. With TLS 1.3 a client notices a refusal only when it reads. */
static bool is_served(const char *name, int port, int tls_most)
{
    struct probe probe;
    bool served;

    probe_init(&probe);
    if (name != NULL) {
        probe_use_tls(&probe, keys, name);
    }
    probe.tls_most = tls_most;
    served = probe_open(&probe, port);
    probe_drop(&probe);
    return served;
}

START_TEST(test_who_is_turned_away)
{
    struct probe witness;
    struct probe probe;

    start_secure("ssl.handshakeDetectionTimeoutMillis=300\n");
    probe_init(&witness);
    probe_init(&probe);
    probe_use_tls(&witness, keys, "client");
    ck_assert(probe_open(&witness, rig.servers[0].secure));

    ck_assert(!is_served("-", rig.servers[0].secure, 0));
    ck_assert(!is_served("stranger", rig.servers[0].secure, 0));
    ck_assert(!is_served("client", rig.servers[0].secure, TLS1_1_VERSION));
    ck_assert(!is_served("client", rig.servers[0].client, 0)); /* a plain port */
    ck_assert(is_served("client", rig.servers[0].secure, TLS1_2_VERSION));
    ck_assert(is_served(NULL, rig.servers[0].client, 0));
    ck_assert(probe_dial(&probe, rig.servers[0].secure));
    ck_assert(probe_send(&probe, "no handshake at all, but text", 29));
    ck_assert(probe_wait_end(&probe, RIG_WAIT_MS));
    ck_assert(probe_dial(&probe, rig.servers[0].secure)); /* and nothing */
    ck_assert(probe_wait_end(&probe, RIG_WAIT_MS));
    ck_assert(rig_has_log(&rig, 0, "no TLS connection from 127.0.0.1"));

    ck_assert_int_eq(probe_ping(&witness), 0);
    probe_drop(&probe);
    probe_drop(&witness);
}
END_TEST

static void talk(SSL *ssl, int fd, bool (*until)(SSL *))
{
    BIO *in = SSL_get_rbio(ssl);
    char bytes[4096];

    while (!until(ssl)) {
        char *at;
        long len = BIO_get_mem_data(SSL_get_wbio(ssl), &at);
        ssize_t got;

        if (len > 0) {
            ck_assert_int_eq(send(fd, at, (size_t)len, 0), len);
            (void)BIO_reset(SSL_get_wbio(ssl));
        }
        got = recv(fd, bytes, sizeof bytes, 0);
        ck_assert_msg(got > 0, "the server has closed the connection");
        ck_assert_int_eq(BIO_write(in, bytes, (int)got), got);
    }
}

static bool has_shaken_hands(SSL *ssl)
{
    return SSL_do_handshake(ssl) == 1;
}

static bool has_answer(SSL *ssl)
{
    char answer[8] = "";

    return SSL_read(ssl, answer, 4) == 4 && strcmp(answer, "imok") == 0;
}

/* A server that dials another one with a larger id says who it is and hangs up, so that the other
 * dials back. The end of the handshake, the message and the end of TLS may then come as one. */
START_TEST(test_last_words_with_the_end_of_the_handshake)
{
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    SSL *ssl;
    struct probe probe;
    char path[128];

    start_secure("4lw.commands.whitelist=ruok\n");
    snprintf(path, sizeof path, "%s/client.pem", keys);
    ck_assert_int_eq(SSL_CTX_use_certificate_file(context, path, SSL_FILETYPE_PEM), 1);
    ck_assert_int_eq(SSL_CTX_use_PrivateKey_file(context, path, SSL_FILETYPE_PEM), 1);
    ssl = SSL_new(context);
    SSL_set_bio(ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    SSL_set_connect_state(ssl);
    probe_init(&probe);
    ck_assert(probe_dial(&probe, rig.servers[0].secure));

    talk(ssl, probe.fd, has_shaken_hands);
    ck_assert_int_eq(SSL_write(ssl, "ruok", 4), 4);
    SSL_shutdown(ssl);
    talk(ssl, probe.fd, has_answer);

    probe_drop(&probe);
    SSL_free(ssl);
    SSL_CTX_free(context);
}
END_TEST

START_TEST(test_client_without_certificate_when_none_is_wanted)
{
    start_secure("ssl.clientAuth=none\n");

    ck_assert(is_served("-", rig.servers[0].secure, 0));
    ck_assert(is_served("client", rig.servers[0].secure, 0));
}
END_TEST

START_TEST(test_both_on_one_port)
{
    rig_make(&rig, 1, "client.portUnification=true\n");
    use_keys(0, "ssl.", "server");
    rig_start_all(&rig);

    ck_assert(is_served("client", rig.servers[0].client, 0));
    ck_assert(is_served(NULL, rig.servers[0].client, 0));
    ck_assert(!is_served("stranger", rig.servers[0].client, 0));
}
END_TEST

/* Certificates as those of Apache's gencerts.sh: all of one name, and without key identifiers. */
START_TEST(test_an_authority_and_its_clients_share_a_name)
{
    static const char make[] =
        "cd %s && sign() { openssl req -new -key $1.key -subj /CN=one | openssl x509 -req -days 9 "
        "-out $1.crt $2 2>/dev/null && cat $1.crt $1.key >$1.pem; } && "
        "sign other_ca '-signkey other_ca.key' && sign stranger '-signkey stranger.key' && "
        "sign client '-CA other_ca.crt -CAkey other_ca.key -set_serial 7' && "
        "cat other_ca.crt >>ca.pem";
    char command[1024];

    snprintf(command, sizeof command, make, keys);
    ck_assert_int_eq(system(command), 0);
    start_secure("");

    ck_assert(is_served("client", rig.servers[0].secure, 0));
    ck_assert(!is_served("stranger", rig.servers[0].secure, 0));
}
END_TEST

/* Let a certificate begin and end so many seconds from now. */
static void date_certificate(const char *name, long begin_s, long end_s)
{
    char path[512];
    FILE *file;
    X509 *certificate;
    EVP_PKEY *authority;

    snprintf(path, sizeof path, "%s/%s.crt", keys, name);
    file = fopen(path, "r");
    ck_assert_ptr_nonnull(file);
    certificate = PEM_read_X509(file, NULL, NULL, NULL);
    fclose(file);
    snprintf(path, sizeof path, "%s/ca.key", keys);
    file = fopen(path, "r");
    ck_assert_ptr_nonnull(file);
    authority = PEM_read_PrivateKey(file, NULL, NULL, NULL);
    fclose(file);
    X509_gmtime_adj(X509_getm_notBefore(certificate), begin_s);
    X509_gmtime_adj(X509_getm_notAfter(certificate), end_s);
    ck_assert_int_gt(X509_sign(certificate, authority, EVP_sha256()), 0);
    snprintf(path, sizeof path, "%s/%s.pem", keys, name);
    file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    PEM_write_X509(file, certificate);
    fclose(file);
    snprintf(path, sizeof path, "cat %s/%s.key >>%s/%s.pem", keys, name, keys, name);
    ck_assert_int_eq(system(path), 0);
    X509_free(certificate);
    EVP_PKEY_free(authority);
}

static bool make_java_keys(void)
{
    char command[512];

    snprintf(command, sizeof command,
             "test -e %s/strange.jceks || %s/tests/live/make_java_keys.sh %s", originals,
             SOURCE_DIR, originals);
    if (system(command) != 0) {
        return false;
    }
    copy_originals();
    return true;
}

/* What is in a file counts, not its name or the type in the configuration. */
START_TEST(test_key_stores_of_all_kinds)
{
    static const struct {
        const char *key, *trust, *more;
    } cases[] = {{"server.p12", "ca.p12", ""},
                 {"server_p12.jks", "ca.pem", "ssl.keyStore.type=JKS\n"},
                 {"server_old.p12", "ca.p12", "ssl.keyStore.type=pkcs12\n"},
                 {"server.jks", "ca.jks", "ssl.keyStore.type=PKCS12\n"}};
    char lines[640];

    if (strcmp(cases[_i].trust, "ca.jks") == 0 && !make_java_keys()) {
        return;
    }
    rig_make(&rig, 1, cases[_i].more);
    snprintf(lines, sizeof lines,
             "secureClientPort=%d\nssl.keyStore.location=%s/%s\nssl.keyStore.password=secret\n"
             "ssl.trustStore.location=%s/%s\nssl.trustStore.password=secret\n",
             rig.servers[0].secure, keys, cases[_i].key, keys, cases[_i].trust);
    rig_configure(&rig, 0, lines);
    rig_start_all(&rig);

    ck_assert(is_served("client", rig.servers[0].secure, 0));
    ck_assert(!is_served("stranger", rig.servers[0].secure, 0));
}
END_TEST

START_TEST(test_the_server_line_may_name_the_secure_port)
{
    char lines[256];

    rig_make(&rig, 1, "");
    snprintf(lines, sizeof lines,
             "standaloneEnabled=false\ninitLimit=10\nsyncLimit=5\nmyid=1\n"
             "server.1=127.0.0.1:%d:%d;%d;127.0.0.1:%d\n",
             rig.servers[0].quorum, rig.servers[0].election, rig.servers[0].client,
             rig.servers[0].secure);
    rig_configure(&rig, 0, lines);
    use_keys(0, "ssl.", "server");
    rig_start_all(&rig);

    ck_assert(is_served("client", rig.servers[0].secure, 0));
    ck_assert(is_served(NULL, rig.servers[0].client, 0));
    ck_assert(!is_served("stranger", rig.servers[0].secure, 0));
}
END_TEST

START_TEST(test_wrong_stores_are_explained)
{
    static const char *const cases[][2] = {
        {"", "set ssl.keyStore.location"},
        {"ssl.keyStore.location=KEYS/none.pem\n", "none.pem: cannot be opened"},
        {"ssl.keyStore.location=KEYS/ca.pem\n", "ca.pem: "},
        {"ssl.keyStore.location=KEYS/server.p12\nssl.keyStore.password=wrong\n", "server.p12: "},
        {"ssl.keyStore.location=KEYS/server.p12\nssl.keyStore.password=wrong\n", "password"},
        {"ssl.keyStore.location=KEYS/server.pem\nssl.keyStore.type=BCFKS\n",
         "ssl.keyStore.type: must be PEM"},
        {"ssl.keyStore.location=KEYS/../none\n", "cannot be opened: No such file"},
        {"ssl.keyStore.location=KEYS/ca.srl\n", "ca.srl: is not a PEM, PKCS12 or JKS file"},
        {"ssl.keyStore.location=KEYS/server.pem\nssl.ciphersuites=NONE_SUCH\n", "NONE_SUCH"},
        {"ssl.keyStore.location=KEYS/server.pem\nssl.protocol=TLSv9\n", "TLSv9"},
        {"ssl.keyStore.location=KEYS/server.pem\nssl.crl=true\n", "ssl.crl: is not supported"},
    };
    char lines[512];
    const char *from = cases[_i][0];
    size_t len;

    rig_make(&rig, 1, "");
    len = (size_t)snprintf(lines, sizeof lines, "secureClientPort=%d\n", rig.servers[0].secure);
    for (const char *at = from; *at != '\0';) {
        if (strncmp(at, "KEYS", 4) == 0) {
            len += (size_t)snprintf(lines + len, sizeof lines - len, "%s", keys);
            at += 4;
        } else {
            lines[len++] = *at++;
            lines[len] = '\0';
        }
    }
    rig_configure(&rig, 0, lines);

    rig_start(&rig, 0);

    ck_assert_int_eq(rig_wait_exit(&rig, 0), 2);
    ck_assert_msg(rig_has_log(&rig, 0, cases[_i][1]), "%s", rig.servers[0].log);
}
END_TEST

/* Stores that only Java reads or writes. */
START_TEST(test_wrong_stores_of_java_are_explained)
{
    static const char *const cases[][2] = {
        {"ssl.keyStore.location=%s/server.jks\nssl.keyStore.password=wrong\n", "password"},
        {"ssl.keyStore.location=%s/ca.jks\nssl.keyStore.password=secret\n",
         "ca.jks: contains no private key"},
        {"ssl.keyStore.location=%s/strange.jceks\nssl.keyStore.password=secret\n",
         "strange.jceks.p12 -deststoretype PKCS12"},
    };
    char lines[512];

    if (!make_java_keys()) {
        return;
    }
    rig_make(&rig, 1, "");
    snprintf(lines, sizeof lines, "secureClientPort=%d\n", rig.servers[0].secure);
    rig_configure(&rig, 0, lines);
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
    snprintf(lines, sizeof lines, cases[_i][0], keys);
#pragma GCC diagnostic pop
    rig_configure(&rig, 0, lines);

    rig_start(&rig, 0);

    ck_assert_int_eq(rig_wait_exit(&rig, 0), 2);
    ck_assert_msg(rig_has_log(&rig, 0, cases[_i][1]), "%s", rig.servers[0].log);
}
END_TEST

START_TEST(test_certificates_are_read_anew)
{
    struct probe probe;
    char command[512];

    start_secure("");
    ck_assert(is_served("client", rig.servers[0].secure, 0));
    /* A server with a certificate of another authority: our client must not connect. */
    snprintf(command, sizeof command,
             "cd %s && cp server.pem old.pem && cp stranger.pem server.pem", keys);
    ck_assert_int_eq(system(command), 0);
    probe_init(&probe);
    probe_use_tls(&probe, keys, "client");
    ck_assert(probe_open(&probe, rig.servers[0].secure));

    kill(rig.servers[0].pid, SIGHUP);
    while (is_served("client", rig.servers[0].secure, 0)) {
    }

    ck_assert_int_eq(probe_ping(&probe), 0); /* existing connections stay open */
    probe_drop(&probe);
}
END_TEST

START_TEST(test_certificates_that_end)
{
    char lines[256];
    char page[65536];
    size_t len = 0;
    ssize_t got;
    struct probe probe;

    date_certificate("server", -3600, 4);
    rig_make(&rig, 1, "");
    snprintf(lines, sizeof lines,
             "secureClientPort=%d\nmetricsProvider.httpPort=%d\nmetricsProvider.className="
             "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider\n",
             rig.servers[0].secure, rig.servers[0].quorum);
    rig_configure(&rig, 0, lines);
    use_keys(0, "ssl.", "server");

    rig_start_all(&rig);

    rig_wait_log(&rig, 0,
                 "the certificate CN=server,O=Terrarium in ssl.keyStore.location expires on");
    rig_wait_log(&rig, 0,
                 "the certificate CN=server,O=Terrarium in ssl.keyStore.location expired on");
    probe_init(&probe);
    ck_assert(probe_dial(&probe, rig.servers[0].quorum));
    ck_assert(probe_send(&probe, "GET /metrics HTTP/1.0\r\n\r\n", 25));
    while ((got = recv(probe.fd, page + len, sizeof page - 1 - len, 0)) > 0) {
        len += (size_t)got;
    }
    page[len] = '\0';
    ck_assert_ptr_nonnull(strstr(page, "\ntls_certificate_end_time_seconds{keys=\"ssl\"} 1"));
    ck_assert_ptr_nonnull(strstr(page, "\ntls_connections_failed_total{keys=\"ssl\"} 0.0\n"));
    probe_drop(&probe);
}
END_TEST

/* One line about a client that tries again and again. */
START_TEST(test_the_same_is_said_once)
{
    const char *line;

    start_secure("");

    for (uint32_t i = 0; i < 5; i++) {
        ck_assert(!is_served("stranger", rig.servers[0].secure, 0));
    }

    ck_assert(
        rig_has_log(&rig, 0, "no TLS connection from 127.0.0.1: the certificate CN=stranger"));
    line = strstr(rig.servers[0].log, "no TLS connection");
    ck_assert_ptr_null(strstr(line + 1, "no TLS connection"));
}
END_TEST

START_TEST(test_kazoo_by_tls)
{
    char arguments[512];

    if (!rig_has_kazoo()) {
        return;
    }
    start_secure("");
    snprintf(arguments, sizeof arguments, "localhost:%d %s", rig.servers[0].secure, keys);

    rig_run_kazoo(arguments);
}
END_TEST

/* Java offers to resume its last TLS session, but gets a new one. */
START_TEST(test_sessions_are_not_taken_up)
{
    char command[768];

    start_secure("");
    snprintf(command, sizeof command,
             "cd %s && openssl s_client -connect 127.0.0.1:%d -cert client.crt -key client.key "
             "-CAfile ca.pem -tls1_2 -reconnect </dev/null >out 2>&1 && ! grep -q '^Reused' out && "
             "[ $(grep -c '^New, TLSv1.2' out) = 6 ]",
             keys, rig.servers[0].secure);

    ck_assert_int_eq(system(command), 0);
    ck_assert(!rig_has_log(&rig, 0, "no TLS connection"));
}
END_TEST

/* ---- between servers ---- */

static void make_secure_ensemble(const char *more)
{
    rig_make(&rig, 3, more);
    for (uint32_t i = 0; i < 3; i++) {
        use_keys(i, "ssl.quorum.", "server");
    }
}

/* Move the server lines to a file of their own. */
static void move_members(void)
{
    char command[512];

    snprintf(command, sizeof command,
             "cd %s && for n in 1 2 3; do grep '^server[.]' $n.cfg >members.$n; "
             "sed -i '/^server[.]/d' $n.cfg; echo dynamicConfigFile=%s/members.$n >>$n.cfg; done",
             rig.directory, rig.directory);
    ck_assert_int_eq(system(command), 0);
}

START_TEST(test_ensemble_by_tls)
{
    struct load load;
    uint32_t leader;
    struct probe plain;

    make_secure_ensemble("sslQuorum=true\n");
    if (_i == 1) {
        move_members();
    }
    rig_start_all(&rig);
    load_make(&load, &rig, 6, 8);
    load_run_each(&load, 100);
    leader = rig_leader(&rig);
    probe_init(&plain); /* connections without TLS are closed */
    ck_assert(probe_dial(&plain, rig.servers[leader].quorum));
    ck_assert(probe_send(&plain, "\0\0\0\13\0\0\0\0", 8));
    ck_assert(probe_wait_end(&plain, RIG_WAIT_MS));
    rig_wait_log(&rig, leader, "no TLS connection from 127.0.0.1");
    probe_drop(&plain);
    rig_stop(&rig, leader, SIGKILL);
    load_run_each(&load, 20);
    rig_start(&rig, leader);
    rig_wait_serving(&rig, leader);
    load_run_each(&load, 20);
    load_finish(&load);
    load_check_all(&load);
    load_drop(&load);
}
END_TEST

/* A large proposal is encrypted in parts, because its transaction is borrowed. */
START_TEST(test_large_values_between_servers)
{
    struct probe client;
    uint32_t leader;

    make_secure_ensemble("sslQuorum=true\nclient.portUnification=true\n");
    for (uint32_t i = 0; i < 3; i++) {
        use_keys(i, "ssl.", "server");
    }
    rig_start_all(&rig);
    leader = rig_leader(&rig);
    probe_init(&client);
    probe_open_sure(&client, rig.servers[(leader + 1) % 3].client);

    create_values(&client);

    for (uint32_t i = 0; i < 3; i++) {
        probe_drop(&client);
        probe_init(&client);
        probe_use_tls(&client, keys, "client");
        probe_open_sure(&client, rig.servers[i].client);
        ck_assert_int_eq(probe_sync(&client, "/"), 0);
        check_values_and_close(&client, 1, false);
    }
    probe_drop(&client);
}
END_TEST

/* Servers with an unknown certificate, with the certificate of another host, with one that has
 * ended, or without TLS: each is kept out of the ensemble, which keeps serving, and both sides say
 * why. */
START_TEST(test_servers_that_are_kept_out)
{
    static const struct {
        const char *name, *own, *others;
    } cases[] = {
        {"stranger", "the peer rejected the certificate CN=stranger",
         "the certificate CN=stranger has the untrusted issuer CN=other_ca"},
        {"wrong_host", "the peer rejected the certificate CN=wrong",
         "the certificate CN=wrong is for DNS:*.elsewhere.example, not for 127.0.0.1"},
        {"client", "the peer rejected the certificate CN=client",
         "the certificate CN=client,OU=tests,O=Terrarium\\, Inc expired on "},
        {NULL, "sslQuorum=true", "the peer does not use TLS: set sslQuorum=true"},
    };
    struct probe probe;

    rig_make(&rig, 3, "");
    date_certificate("client", -7200, -3600);
    for (uint32_t i = 0; i < 3; i++) {
        if (i != 1 || cases[_i].name != NULL) {
            rig_configure(&rig, i, "sslQuorum=true\n");
            use_keys(i, "ssl.quorum.", i == 1 ? cases[_i].name : "server");
        }
    }
    rig_start(&rig, 0);
    rig_start(&rig, 2);
    rig_wait_serving(&rig, 0);
    rig_wait_serving(&rig, 2);
    rig_start(&rig, 1);
    rig_wait_log(&rig, 2, cases[_i].others);
    rig_wait_log(&rig, 1, cases[_i].own);

    probe_init(&probe);
    probe_open_sure(&probe, rig.servers[0].client);
    ck_assert_int_eq(probe_create(&probe, "/a", span_text("b"), 0), 0);
    ck_assert(!rig_has_log(&rig, 1, "serving clients"));
    probe_drop(&probe);
}
END_TEST

/* One key store for all, with a certificate that has signed itself, for no host at all: what most
 * guides make. */
START_TEST(test_ensemble_with_one_shared_certificate)
{
    rig_make(&rig, 3, "sslQuorum=true\n");
    for (uint32_t i = 0; i < 3; i++) {
        char lines[512];

        snprintf(lines, sizeof lines,
                 "ssl.quorum.keyStore.location=%s/shared.pem\n"
                 "ssl.quorum.trustStore.location=%s/shared.crt\n",
                 keys, keys);
        rig_configure(&rig, i, lines);
    }

    rig_start_all(&rig);

    for (uint32_t i = 0; i < 3; i++) {
        ck_assert(!rig_has_log(&rig, i, "no TLS connection"));
    }
}
END_TEST

/* Change to TLS without downtime: first all accept both, then one after the other connects with
 * TLS. */
START_TEST(test_change_to_tls_while_serving)
{
    struct load load;

    make_secure_ensemble("portUnification=true\n");
    rig_start_all(&rig);
    load_make(&load, &rig, 6, 8);
    for (uint32_t i = 0; i < 3; i++) {
        load_run_each(&load, 20);
        rig_configure(&rig, i, "sslQuorum=true\n");
        ck_assert_int_eq(rig_stop(&rig, i, SIGTERM), 0);
        rig_start(&rig, i);
        rig_wait_serving(&rig, i);
    }
    load_run_each(&load, 20);
    load_finish(&load);
    load_check_all(&load);
    load_drop(&load);
}
END_TEST

Suite *suite_tls(void);
Suite *suite_tls(void)
{
    Suite *suite = suite_create("tls");
    TCase *tcase = tcase_create("tls");

    tcase_set_timeout(tcase, 60 * (double)rig_slowness());
    tcase_add_unchecked_fixture(tcase, make_originals, remove_originals);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, test_an_authority_and_its_clients_share_a_name);
    tcase_add_test(tcase, test_names_of_certificates_open_nodes);
    tcase_add_loop_test(tcase, test_names_are_those_of_java, 0, 3);
    tcase_add_test(tcase, test_large_values_both_ways);
    tcase_add_loop_test(tcase, test_large_replies_reach_a_late_reader_in_order, 0, 2);
    tcase_add_test(tcase, test_who_is_turned_away);
    tcase_add_test(tcase, test_last_words_with_the_end_of_the_handshake);
    tcase_add_test(tcase, test_client_without_certificate_when_none_is_wanted);
    tcase_add_test(tcase, test_both_on_one_port);
    tcase_add_loop_test(tcase, test_key_stores_of_all_kinds, 0, 4);
    tcase_add_test(tcase, test_the_server_line_may_name_the_secure_port);
    tcase_add_loop_test(tcase, test_wrong_stores_are_explained, 0, 11);
    tcase_add_loop_test(tcase, test_wrong_stores_of_java_are_explained, 0, 3);
    tcase_add_test(tcase, test_certificates_are_read_anew);
    tcase_add_test(tcase, test_sessions_are_not_taken_up);
    tcase_add_test(tcase, test_certificates_that_end);
    tcase_add_test(tcase, test_the_same_is_said_once);
    tcase_add_test(tcase, test_kazoo_by_tls);
    suite_add_tcase(suite, tcase);

    tcase = tcase_create("tls between servers");
    tcase_set_timeout(tcase, 60 * (double)rig_slowness());
    tcase_add_unchecked_fixture(tcase, make_originals, remove_originals);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, test_ensemble_by_tls, 0, 2);
    tcase_add_test(tcase, test_large_values_between_servers);
    tcase_add_loop_test(tcase, test_servers_that_are_kept_out, 0, 4);
    tcase_add_test(tcase, test_ensemble_with_one_shared_certificate);
    tcase_add_test(tcase, test_change_to_tls_while_serving);
    suite_add_tcase(suite, tcase);
    return suite;
}
