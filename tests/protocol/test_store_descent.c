/* Do the znodes of a new tree prove that it contains the history of the old one? */
#include "protocol/store/store_descent.h"

#include "help_store.h"

#include <check.h>
#include <stdio.h>

struct world {
    struct mem_heap heap;
    struct tree *old, *new;
    struct tree_result result;
    struct history history; /* of the old tree */
    struct descent descent;
    int64_t now_ms;
};
static struct world world;

static void setup(void)
{
    const struct tree_options options = {.digest_off = false};

    mem_heap_init(&world.heap, UINT64_MAX);
    world.old = tree_make(&world.heap.mem, &options);
    world.new = tree_make(&world.heap.mem, &options);
    world.now_ms = 1000;
    tree_result_init(&world.result, &world.heap.mem);
    history_init(&world.history, &world.heap.mem, 1000, UINT64_MAX);
    descent_init(&world.descent, &world.heap.mem);
}

static void teardown(void)
{
    tree_drop(world.old);
    tree_drop(world.new);
    tree_result_drop(&world.result);
    history_drop(&world.history);
    descent_drop(&world.descent);
    ck_assert_uint_eq(world.heap.mem.used_bytes, 0);
}

static void apply(struct tree *tree, struct txn txn, int64_t zxid)
{
    struct history_txn *held;
    struct bytes bytes;

    txn.header.zxid = zxid;
    txn.header.time = world.now_ms + zxid_counter(zxid);
    ck_assert_int_eq(tree_apply(tree, &txn, &world.result), ERR_OK);
    if (tree == world.old && zxid_follows(history_last_zxid(&world.history), zxid)) {
        bytes_init(&bytes, &world.heap.mem);
        txn_encode(&bytes, &txn);
        ck_assert_int_eq(history_push(&world.history, bytes_span(&bytes), &held), ERR_OK);
        bytes_drop(&bytes);
    }
}

static void create(struct tree *tree, int64_t zxid, const char *path)
{
    apply(
        tree,
        (struct txn){.header.type = OP_CREATE,
                     .create = {.path = span_text(path), .acl = acl_open(), .parent_cversion = -1}},
        zxid);
}

static void set(struct tree *tree, int64_t zxid, const char *path, int32_t version)
{
    apply(tree,
          (struct txn){
              .header.type = OP_SET_DATA,
              .set = {.path = span_text(path), .data.span = span_text("x"), .version = version}},
          zxid);
}

static void delete(struct tree *tree, int64_t zxid, const char *path)
{
    apply(tree, (struct txn){.header.type = OP_DELETE, .path = span_text(path)}, zxid);
}

static void fill(struct tree *tree)
{
    create(tree, 1, "/a");
    create(tree, 2, "/a/b");
    create(tree, 3, "/c");
    set(tree, 4, "/c", 1);
}

/* Transactions that both trees have. */
static void share(void)
{
    fill(world.old);
    fill(world.new);
}

static bool is_proven(int64_t needed, bool same_epoch)
{
    descent_take(&world.descent, world.old, needed);
    descent_take_history(&world.descent, &world.history);
    return descent_is_proven(&world.descent, world.new, same_epoch);
}

START_TEST(test_the_last_write_is_a_proof_until_it_is_overwritten)
{
    share();
    create(world.new, 5, "/d");
    ck_assert(is_proven(4, false));
    set(world.new, 6, "/c", 2);
    ck_assert(!is_proven(4, false));
    ck_assert(is_proven(3, false)); /* the creation of /c is still visible */
}
END_TEST

START_TEST(test_any_write_of_the_epoch_is_a_proof_while_its_leader_leads)
{
    share();
    delete(world.new, 5, "/c");
    ck_assert(is_proven(4, true));
    ck_assert(!is_proven(4, false));
}
END_TEST

START_TEST(test_a_write_of_an_earlier_epoch_is_no_proof)
{
    share();
    set(world.old, zxid_make(1, 1), "/c", 2);
    world.now_ms += 5000; /* another leader uses the same epoch */
    set(world.new, zxid_make(1, 1), "/c", 2);
    ck_assert(!is_proven(zxid_make(1, 1), true));
}
END_TEST

/* The new tree looks as if /a/precious had been deleted. */
START_TEST(test_later_writes_do_not_hide_a_loss)
{
    share();
    create(world.old, 5, "/a/precious");
    create(world.new, zxid_make(1, 1), "/a/later");
    create(world.new, zxid_make(1, 2), "/a/much-later");
    ck_assert(!is_proven(5, false));
    ck_assert(is_proven(4, false)); /* if it was never committed, nothing is lost */
}
END_TEST

START_TEST(test_an_earlier_tree_is_never_proven)
{
    share();
    set(world.old, 5, "/c", 2);
    ck_assert(!is_proven(5, true));
}
END_TEST

START_TEST(test_an_equal_tree_is_proven_by_its_digest)
{
    share();
    delete(world.old, 5, "/c");
    delete(world.new, 5, "/c");
    ck_assert(is_proven(5, false));
    delete(world.old, 6, "/a/b");
    create(world.new, 6, "/d");
    ck_assert(!is_proven(6, false));
}
END_TEST

/* A corrupt history was loaded only up to 4, but 9 was committed. */
START_TEST(test_an_incomplete_tree_proves_only_its_own_part)
{
    share();
    create(world.new, 10, "/d");
    ck_assert(!is_proven(9, false));
}
END_TEST

START_TEST(test_the_same_writes_at_another_time_are_no_proof)
{
    fill(world.old);
    world.now_ms += 1;
    fill(world.new);
    ck_assert(!is_proven(4, true));
}
END_TEST

START_TEST(test_a_queue_does_not_use_up_the_candidates)
{
    char path[32];

    create(world.old, 1, "/queue");
    for (int i = 0; i < 300; i++) {
        snprintf(path, sizeof path, "/queue/n%d", i);
        create(world.old, 2 + i, path);
    }
    create(world.old, 400, "/stays");
    create(world.old, 401, "/goes");
    create(world.new, 400, "/stays");
    create(world.new, 900, "/later");
    ck_assert(is_proven(401, true));
}
END_TEST

/* A deposed leader has applied writes that no other server has. */
START_TEST(test_uncommitted_writes_do_not_hide_a_proof)
{
    share();
    set(world.old, 5, "/c", 2);
    delete(world.old, 6, "/c");
    create(world.new, zxid_make(1, 1), "/d");

    ck_assert(is_proven(3, false));
    ck_assert(is_proven(4, false));
    ck_assert(!is_proven(5, false));
}
END_TEST

START_TEST(test_a_write_inside_a_multi_is_a_proof)
{
    struct txn sub = {.header.type = OP_SET_DATA, .set = {.path = span_text("/c"), .version = 2}};
    struct txn multi = {.header.type = OP_MULTI, .multi.count = 2 * DESCENT_LOGGED};
    struct bytes raw;

    share();
    bytes_init(&raw, &world.heap.mem);
    for (uint32_t i = 0; i < multi.multi.count; i++) {
        txn_multi_add(&raw, &sub);
    }
    multi.multi.raw = bytes_span(&raw);
    apply(world.old, multi, 5);
    apply(world.new, multi, 5);
    bytes_drop(&raw);
    set(world.old, 6, "/c", 3);

    ck_assert(is_proven(5, false));
    ck_assert_uint_eq(world.descent.count, DESCENT_LOGGED + 4); /* the tree gave four */
}
END_TEST

Suite *suite_store_descent(void)
{
    Suite *suite = suite_create("store_descent");
    TCase *tests = tcase_create("all");

    tcase_add_checked_fixture(tests, setup, teardown);
    tcase_add_test(tests, test_the_last_write_is_a_proof_until_it_is_overwritten);
    tcase_add_test(tests, test_any_write_of_the_epoch_is_a_proof_while_its_leader_leads);
    tcase_add_test(tests, test_a_write_of_an_earlier_epoch_is_no_proof);
    tcase_add_test(tests, test_later_writes_do_not_hide_a_loss);
    tcase_add_test(tests, test_an_earlier_tree_is_never_proven);
    tcase_add_test(tests, test_an_equal_tree_is_proven_by_its_digest);
    tcase_add_test(tests, test_an_incomplete_tree_proves_only_its_own_part);
    tcase_add_test(tests, test_the_same_writes_at_another_time_are_no_proof);
    tcase_add_test(tests, test_a_queue_does_not_use_up_the_candidates);
    tcase_add_test(tests, test_uncommitted_writes_do_not_hide_a_proof);
    tcase_add_test(tests, test_a_write_inside_a_multi_is_a_proof);
    suite_add_tcase(suite, tests);
    return suite;
}
