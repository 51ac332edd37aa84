/* The queues of the Kerberos service. sasl_kerberos.py tests logins. */
#include "live/kerberos/kerberos.h"

#include <check.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define FLOOD      400u /* requests with the largest token: more than a lane holds */
#define URGENT_TAG 1000u

struct responses {
    uint32_t count, unavailable;
    uint32_t done_before_urgent;
    bool seen[URGENT_TAG + 1];
};

static void submit(struct kerberos *kerberos, const struct kerberos_request *request)
{
    struct mem_heap heap;
    struct fx fx;

    mem_heap_init(&heap, UINT64_MAX);
    fx_init(&fx, &heap.mem);
    kerberos_request_post(&fx, request);
    ck_assert_uint_eq(fx.list[0].process, KERBEROS_PROCESS);
    kerberos_submit(kerberos, fx.list[0].bytes);
    fx_drop(&fx);
}

static void respond(void *context, struct input *in)
{
    struct responses *responses = context;
    struct kerberos_response response;

    ck_assert(kerberos_response_read(in, &response));
    ck_assert_uint_le(response.tag, URGENT_TAG);
    ck_assert(!responses->seen[response.tag]);
    ck_assert_uint_gt(response.reason.len, 0);
    if (response.tag == URGENT_TAG) {
        ck_assert_int_eq(response.outcome, KERBEROS_UNUSABLE);
        responses->done_before_urgent = responses->count - responses->unavailable;
    }
    responses->seen[response.tag] = true;
    responses->count++;
    responses->unavailable += response.outcome == KERBEROS_UNAVAILABLE ? 1 : 0;
}

START_TEST(test_a_flood_of_clients_is_bounded_and_does_not_delay_servers)
{
    static uint8_t token[KERBEROS_TOKEN_MAX];
    static struct responses responses;
    const struct kerberos_receiver receiver = {.respond = respond, .context = &responses};
    char directory[] = "/tmp/terrarium-kerberos-XXXXXX";
    char keytab[64];
    struct kerberos_request request = {.token = span_make(token, sizeof token)};
    struct kerberos *kerberos;
    int writer;

    /* The first login blocks while it reads its keytab, which is a pipe. */
    ck_assert_ptr_nonnull(mkdtemp(directory));
    snprintf(keytab, sizeof keytab, "%s/keytab", directory);
    ck_assert_int_eq(mkfifo(keytab, 0600), 0);
    ck_assert_int_eq(setenv("KRB5_CONFIG", "/dev/null", 1), 0);
    request.identity.keytab = span_text(keytab);
    kerberos = kerberos_open();
    submit(kerberos, &request);
    writer = open(keytab, O_WRONLY);
    ck_assert_int_eq(unlink(keytab), 0);
    ck_assert_int_eq(rmdir(directory), 0);

    for (request.tag = 1; request.tag <= FLOOD; request.tag++) {
        submit(kerberos, &request);
    }
    request.tag = URGENT_TAG;
    request.urgent = true;
    submit(kerberos, &request);
    kerberos_collect(kerberos, &receiver);
    ck_assert_uint_eq(responses.count, responses.unavailable);
    ck_assert_uint_ge(responses.unavailable, FLOOD - 256);
    ck_assert_uint_lt(responses.unavailable, FLOOD - 100);
    close(writer);
    while (responses.count < FLOOD + 2) {
        (void)poll(&(struct pollfd){.fd = kerberos_get_fd(kerberos), .events = POLLIN}, 1, -1);
        kerberos_collect(kerberos, &receiver);
    }

    ck_assert_uint_eq(responses.done_before_urgent, 1);
    kerberos_close(kerberos);
}
END_TEST

Suite *suite_kerberos(void)
{
    Suite *suite = suite_create("kerberos");
    TCase *cases = tcase_create("kerberos");

    tcase_set_timeout(cases, 60);
    if (kerberos_is_built()) {
        tcase_add_test(cases, test_a_flood_of_clients_is_bounded_and_does_not_delay_servers);
    }
    suite_add_tcase(suite, cases);
    return suite;
}
