/* The syncedZxid file records how far the log was fsynced. Corruption before that point must
 * never be mistaken for a torn write, whatever its position and content. */
#include "protocol/store/store_mark.h"

#include "base/rand.h"
#include "help_store_case.h"
#include "protocol/store/store_log.h"

#include <stdio.h>
#include <stdlib.h>

#define LOG "log.100000001"

/* ---- the file ---- */

/* A zxid with a random number of digits. */
static int64_t number_draw(struct rand *rand)
{
    uint64_t number = rand_next(rand);

    return (int64_t)(number >> (1u + rand_below(rand, 60)));
}

static struct store_mark mark_draw(struct rand *rand)
{
    return (struct store_mark){.zxid = number_draw(rand),
                               .committed = number_draw(rand),
                               .accepted = (int64_t)rand_below(rand, 1000)};
}

static bool same(const struct store_mark *a, const struct store_mark *b)
{
    return a->zxid == b->zxid && a->committed == b->committed && a->accepted == b->accepted;
}

/* Cut off the file anywhere, or change any byte: the result must be a line that was written, and
 * not older than the last undamaged one. */
START_TEST(test_the_last_whole_line_counts)
{
    struct rand rand;

    rand_init(&rand, (uint64_t)_i);
    for (int round = 0; round < 200; round++) {
        struct store_mark marks[8];
        size_t ends[8] = {0};
        char buffer[8 * MARK_LINE_MAX];
        size_t total = 0;
        struct store_mark found;
        uint32_t count = 1 + (uint32_t)rand_below(&rand, 8);
        uint32_t whole = 0;

        for (uint32_t i = 0; i < count; i++) {
            marks[i] = mark_draw(&rand);
            total += mark_put(buffer + total, &marks[i]);
            ends[i] = total;
        }
        size_t len = rand_below(&rand, total + 1);

        while (whole < count && ends[whole] <= len) {
            whole++;
        }
        ck_assert(mark_find(span_make(buffer, len), &found) == (whole > 0));
        ck_assert(whole == 0 || same(&found, &marks[whole - 1]));

        size_t at = rand_below(&rand, total);
        uint32_t hit = 0;
        uint32_t last = count; /* lines up to the last one that the damage does not touch */

        while (ends[hit] <= at) {
            hit++;
        }
        while (last > 0 && (last - 1 == hit || (last - 2 == hit && at == ends[hit] - 1))) {
            last--;
        }
        buffer[at] = (char)(buffer[at] ^ (1 << rand_below(&rand, 7)));
        if (mark_find(span_make(buffer, total), &found)) {
            /* A capital letter in the checksum is accepted. */
            ck_assert((last > 0 && same(&found, &marks[last - 1])) || same(&found, &marks[hit]));
        } else {
            ck_assert_uint_eq(last, 0);
        }
    }
}
END_TEST

/* ---- damage ---- */

static void expect_pledge(int64_t zxid, const char *what)
{
    ck_assert_msg(store_state(rig->store) == STORE_READY, "%s: state %d", what,
                  store_state(rig->store));
    ck_assert_msg(!store_is_trusted(rig->store), "%s: it has a vote", what);
    ck_assert_msg(store_promised_zxid(rig->store) == zxid, "%s: had up to 0x%llx", what,
                  (unsigned long long)store_promised_zxid(rig->store));
}

/* Any byte of the log, also of the last record. The files are not changed, so that they can still
 * be read if there is no other copy. */
START_TEST(test_no_damaged_byte_is_taken_for_a_torn_write)
{
    char what[64];

    case_marked = true;
    case_start(3);
    for (size_t offset = 16; offset < case_file(DIR_LOG, LOG).len; offset++) {
        snprintf(what, sizeof(what), "offset %zu", offset);
        rig_kill(rig);
        case_damage(DIR_LOG, LOG, offset);
        size_t len = case_file(DIR_LOG, LOG).len;

        rig_boot(rig);
        expect_pledge(case_zxid(1, 3), what);
        ck_assert_uint_eq(case_file(DIR_LOG, LOG).len, len);
        rig_kill(rig);
        case_damage(DIR_LOG, LOG, offset); /* as it was */
        rig_boot(rig);
        ck_assert(store_is_trusted(rig->store));
        rig_check(rig, what);
    }
}
END_TEST

START_TEST(test_no_missing_end_is_taken_for_a_torn_write)
{
    struct bytes file;

    case_marked = true;
    case_start(3);
    bytes_init(&file, &case_heap.mem);
    bytes_raw(&file, case_file(DIR_LOG, LOG).at, case_file(DIR_LOG, LOG).len);
    for (size_t len = 0; len < file.len; len++) {
        rig_kill(rig);
        case_put_part(DIR_LOG, LOG, &file, len);
        if (_i == 1) {
            case_resize(DIR_LOG, LOG, file.len); /* zeros instead */
        }
        rig_boot(rig);
        if (len < file.len - 1) {
            expect_pledge(case_zxid(1, 3), "cut");
        }
    }
    rig_kill(rig);
    case_erase(DIR_LOG, LOG);
    rig_boot(rig);
    expect_pledge(case_zxid(1, 3), "gone");
    bytes_drop(&file);
}
END_TEST

/* The mark lacks its last line, and only the name of the newest log shows the txn of epoch 2. */
START_TEST(test_the_name_of_an_unreadable_log_raises_the_pledge)
{
    const struct store_mark mark = {.zxid = case_zxid(1, 3), .accepted = 2};
    char line[MARK_LINE_MAX];

    case_marked = true;
    case_start(3);
    case_restart();
    rig_set_epoch(rig, 2);
    case_append(1);
    rig_kill(rig);
    disk_put(rig->disk, DIR_DATA, MARK_FILE, span_make(line, mark_put(line, &mark)));
    case_damage(DIR_LOG, LOG, 60);
    case_damage(DIR_LOG, "log.200000001", 60);

    rig_boot(rig);

    expect_pledge(case_zxid(2, 1), "two corrupt logs");
}
END_TEST

START_TEST(test_a_lone_server_refuses_and_says_where)
{
    size_t before;
    char where[64];

    case_marked = true;
    rig->config.ensemble = false;
    rig_boot(rig);
    case_append(2);
    before = case_file(DIR_LOG, LOG).len;
    case_append(1);
    rig_kill(rig);
    case_damage(DIR_LOG, LOG, before + 20);
    rig_boot(rig);
    snprintf(where, sizeof(where), "offset %zu", before);
    case_expect_refused(LOG, where);
}
END_TEST

/* ---- what is no damage ---- */

/* A write after the last sync may be torn at any length, even a whole long write. */
START_TEST(test_a_torn_write_behind_the_mark_is_cut)
{
    struct bytes file;
    size_t whole;

    case_marked = true;
    case_start(3);
    whole = case_file(DIR_LOG, LOG).len;
    bytes_init(&file, &case_heap.mem);
    bytes_raw(&file, case_file(DIR_LOG, LOG).at, whole);
    for (size_t zeros = 0; zeros < 1000000; zeros += 99000) {
        rig_kill(rig);
        bytes_clear(&file);
        ck_assert(bytes_reserve(&file, 2 * whole + 600 + zeros)); /* it is copied from itself */
        bytes_raw(&file, case_file(DIR_LOG, LOG).at, whole);
        bytes_fill(&file, 0, 600 + zeros);
        bytes_raw(&file, file.at + LOG_HEADER_BYTES, whole - LOG_HEADER_BYTES); /* good records */
        case_put_part(DIR_LOG, LOG, &file, file.len);
        rig_boot(rig);
        ck_assert(store_is_trusted(rig->store));
        ck_assert_int_eq(store_durable_zxid(rig->store), case_zxid(1, 3));
        ck_assert_uint_eq(case_file(DIR_LOG, LOG).len, whole);
    }
    bytes_drop(&file);
}
END_TEST

/* Apache's server, or an older one of ours, joined a later epoch and truncated its history. */
START_TEST(test_a_mark_of_an_earlier_epoch_says_nothing)
{
    size_t before;

    case_marked = true;
    case_start(2);
    before = case_file(DIR_LOG, LOG).len;
    case_append(1);
    rig_kill(rig);
    case_resize(DIR_LOG, LOG, before);
    disk_put(rig->disk, DIR_DATA, "acceptedEpoch", span_text("2"));
    rig_boot(rig);

    ck_assert(store_is_trusted(rig->store));
    ck_assert_int_eq(store_durable_zxid(rig->store), case_zxid(1, 2));
}
END_TEST

/* After a leader's tree is installed, the server can vote normally again. */
START_TEST(test_an_installed_tree_ends_the_pledge)
{
    case_marked = true;
    case_start(3);
    rig_kill(rig);
    case_damage(DIR_LOG, LOG, 60);
    rig_boot(rig);
    expect_pledge(case_zxid(1, 3), "damaged");
    rig->line->count = 1;
    rig->line->floor = -1;
    rig_set_epoch(rig, 2);
    expect_pledge(case_zxid(1, 3), "in a new epoch");
    rig_kill(rig);
    rig_boot(rig);
    expect_pledge(case_zxid(1, 3), "at the next start");
    rig_install(rig, case_zxid(2, 4));
    rig_idle(rig);
    ck_assert(store_is_trusted(rig->store));
    ck_assert_int_eq(store_promised_zxid(rig->store), -1);
    case_append(1);
    case_restart();
    ck_assert(store_is_trusted(rig->store));
    ck_assert_int_eq(store_durable_zxid(rig->store), case_zxid(2, 5));
}
END_TEST

/* The install cuts the damaged log, so that only the mark still shows the loss. */
START_TEST(test_an_interrupted_install_keeps_the_pledge)
{
    bool crashed = true;

    for (uint64_t at = 1; crashed; at++) {
        case_end();
        case_begin();
        case_marked = true;
        case_start(3);
        rig_kill(rig);
        case_damage(DIR_LOG, LOG, 60);
        rig_boot(rig);
        rig_set_epoch(rig, 2);
        rig->disk->crash_at = rig->disk->events + at;
        rig_install(rig, case_zxid(2, 4));
        rig_idle(rig);
        crashed = rig->disk->crashed;
        case_restart();
        if (store_durable_zxid(rig->store) != case_zxid(2, 4)) {
            ck_assert(crashed);
            expect_pledge(case_zxid(1, 3), "interrupted");
        }
    }
}
END_TEST

Suite *suite_store_mark(void)
{
    Suite *suite = suite_create("store_mark");
    TCase *tests = case_add(suite, "file");

    tcase_add_loop_test(tests, test_the_last_whole_line_counts, 1, 21);
    tests = case_add(suite, "damage");
    tcase_add_test(tests, test_no_damaged_byte_is_taken_for_a_torn_write);
    tcase_add_loop_test(tests, test_no_missing_end_is_taken_for_a_torn_write, 0, 2);
    tcase_add_test(tests, test_the_name_of_an_unreadable_log_raises_the_pledge);
    tcase_add_test(tests, test_a_lone_server_refuses_and_says_where);
    tests = case_add(suite, "no damage");
    tcase_add_test(tests, test_a_torn_write_behind_the_mark_is_cut);
    tcase_add_test(tests, test_a_mark_of_an_earlier_epoch_says_nothing);
    tcase_add_test(tests, test_an_installed_tree_ends_the_pledge);
    tcase_add_test(tests, test_an_interrupted_install_keeps_the_pledge);
    return suite;
}
