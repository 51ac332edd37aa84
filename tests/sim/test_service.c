/* Services: the datagrams of clients, and invalid guests. tests/services/ has the rest. */
#include "base/rand.h"
#include "sim/help_pulse.h"
#include "sim/service/service_guest.h"
#include "sim/service/service_wire.h"

#include <check.h>

/* Whatever a decoder accepts must be encoded as the same bytes again. */
static uint32_t decode_both(struct span bytes, struct mem *mem)
{
    struct service_request request;
    struct service_reply reply;
    struct span values;
    struct bytes again;

    if (service_decode_reply(bytes, &reply, &values)) {
        ck_assert_uint_le(reply.fate, SERVICE_UNKNOWN);
        ck_assert_uint_eq(values.len,
                          reply.value_count > SERVICE_VALUES_MAX ? 0 : 8 * reply.value_count);
        return 1;
    }
    if (!service_decode_request(bytes, &request)) {
        return 0;
    }
    ck_assert_uint_lt(request.client, GUEST_PROCESS_MAX);
    ck_assert_ptr_nonnull(service_op_name(request.op));
    bytes_init(&again, mem);
    service_encode_request(&again, &request);
    ck_assert(span_equal(bytes_span(&again), bytes));
    bytes_drop(&again);
    return 1;
}

START_TEST(test_corrupt_datagrams_are_rejected_or_valid)
{
    const struct service_request request = {3, 17, SERVICE_CAS, "key", -4, INT64_MAX};
    const int64_t values[] = {1, -2};
    uint32_t accepted = 0;
    struct mem_heap heap;
    struct bytes bytes;
    struct rand rand;
    struct fx fx;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&bytes, &heap.mem);
    fx_init(&fx, &heap.mem);
    rand_init(&rand, 1);
    service_send_reply(&fx, &(struct service_reply){.id = 17, .values = values, .value_count = 2});

    for (uint32_t i = 0; i < 4000; i++) {
        size_t at;

        bytes_clear(&bytes);
        if (i % 2 == 0) {
            service_encode_request(&bytes, &request);
        } else {
            bytes_raw(&bytes, fx.list[0].bytes.at, fx.list[0].bytes.len);
        }
        ck_assert_uint_eq(decode_both(bytes_span(&bytes), &heap.mem), 1);
        bytes_fill(&bytes, 'k', i % 5 == 0 ? (size_t)rand_below(&rand, 40) : 0);
        at = (size_t)rand_below(&rand, bytes.len);
        bytes.at[at] = (uint8_t)rand_next(&rand);
        bytes.len = i % 7 == 0 ? at : bytes.len;
        accepted += decode_both(bytes_span(&bytes), &heap.mem);
    }

    ck_assert(accepted > 1000 && accepted < 3000);
    bytes_drop(&bytes);
    fx_drop(&fx);
}
END_TEST

static void check_refused(struct guest guest, struct service service, const char *reason)
{
    char buffer[300];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    guest.service = &service;
    ck_assert_ptr_null(service_guest(&guest, &why));
    ck_assert_msg(strstr(buffer, reason) != NULL, "\"%s\" lacks \"%s\"", buffer, reason);
}

START_TEST(test_an_invalid_service_is_refused)
{
    static const struct guest_check checks[] = {{"linearizable", "a check of its own"}};
    const struct guest bare = {.name = "bare"};

    check_refused(bare, (struct service){0}, "must be kv, log, set, counter or lock");
    check_refused(bare, (struct service){.kind = SERVICE_KV, .timeout_us = 999}, "at least 1 ms");
    check_refused(bare, (struct service){.kind = SERVICE_KV, .recovery_us = 60000001}, "60 s");
    check_refused(bare, (struct service){.kind = SERVICE_KV, .timeout_us = 5000001}, "twice");
    check_refused(pulse_guest, (struct service){.kind = SERVICE_KV}, "remove add_client");
    check_refused((struct guest){.name = "own", GUEST_TABLE(check, checks)},
                  (struct service){.kind = SERVICE_LOG}, "\"linearizable\" belongs to the service");
}
END_TEST

START_TEST(test_a_guest_is_completed_once)
{
    static const struct service service = {.kind = SERVICE_LOCK};
    static const char *const worlds[] = {"cluster own", "50% workload clients=1", NULL};
    static const struct guest own = {.name = "own", .worlds = worlds, .service = &service};
    const struct guest *complete;
    char buffer[100];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    complete = service_guest(&own, &why);

    ck_assert_ptr_eq(service_guest(&pulse_guest, &why), &pulse_guest);
    ck_assert_ptr_eq(service_guest(complete, &why), complete);
    ck_assert_str_eq(complete->worlds[1], worlds[1]);
    ck_assert_str_eq(complete->worlds[2], "at +0s    verify");
}
END_TEST

Suite *suite_service(void)
{
    Suite *suite = suite_create("service");
    TCase *all = tcase_create("service");

    tcase_add_test(all, test_corrupt_datagrams_are_rejected_or_valid);
    tcase_add_test(all, test_an_invalid_service_is_refused);
    tcase_add_test(all, test_a_guest_is_completed_once);
    suite_add_tcase(suite, all);
    return suite;
}
