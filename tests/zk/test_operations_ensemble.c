/* The table of operations (tests/vectors/operations.txt) again, sent to a follower and to the
 * leader of three servers in a simulated world. The answers must be the same as from a standalone
 * server. Zxids are counted from the start of the epoch. */
#include "protocol/help_table.h"
#include "protocol/wire/wire_jute.h"
#include "zk/ensemble.h"

#include <check.h>
#include <stdlib.h>
#include <string.h>

#define FIRST_EPOCH 0x100000000
#define ROW_MS      12u /* a write through a follower takes four */

/* ---- a process that sends raw bytes ---- */

/* A request of the test: a letter and the number of a connection, then bytes. */
enum raw_ask {
    RAW_OPEN = 'o',
    RAW_FEED = 'f',
    RAW_HANG_UP = 'h'
};
struct raw_conn {
    uint32_t id; /* of the newest connection with this number; 0 none yet */
    bool open, closed;
    struct bytes heard;
};
struct raw {
    uint32_t last_id;
    struct raw_conn conns[TABLE_CONNS];
};

static void *raw_make(struct mem *mem, struct span config)
{
    struct raw *raw = mem_get_zero(mem, sizeof(*raw));

    (void)config;
    for (uint32_t i = 0; i < TABLE_CONNS; i++) {
        bytes_init(&raw->conns[i].heard, mem);
    }
    return raw;
}

static void raw_asked(struct raw *raw, struct span ask, struct fx *fx)
{
    struct raw_conn *conn = &raw->conns[ask.at[1]];

    switch (ask.at[0]) {
    case RAW_OPEN:
        if (conn->open && !conn->closed) {
            fx_close(fx, conn->id, true);
        }
        bytes_clear(&conn->heard);
        conn->id = ++raw->last_id;
        conn->open = true;
        conn->closed = false;
        fx_dial(fx, conn->id, span_make(ask.at + 2, ask.len - 2));
        return;
    case RAW_FEED:
        if (!conn->closed) {
            fx_send(fx, conn->id, span_make(ask.at + 2, ask.len - 2));
        }
        return;
    case RAW_HANG_UP:
        conn->closed = true;
        fx_close(fx, conn->id, true);
        return;
    default:
        ck_abort_msg("no such ask");
    }
}

static struct raw_conn *raw_find(struct raw *raw, uint32_t id)
{
    for (uint32_t i = 0; i < TABLE_CONNS; i++) {
        if (raw->conns[i].id == id) {
            return &raw->conns[i];
        }
    }
    return NULL;
}

static void raw_step(void *self, const struct input *in, struct fx *fx)
{
    struct raw *raw = self;
    struct raw_conn *conn;

    switch (in->kind) {
    case IN_ASK:
        raw_asked(raw, in->ask.span, fx);
        return;
    case IN_BYTES:
        fx->taken = in->bytes.span.len;
        conn = raw_find(raw, in->bytes.conn);
        if (conn != NULL) {
            bytes_raw(&conn->heard, in->bytes.span.at, in->bytes.span.len);
        }
        return;
    case IN_CLOSED:
        conn = raw_find(raw, in->closed.conn);
        if (conn != NULL) {
            conn->closed = true;
        }
        return;
    default:
        return;
    }
}

static const struct process_ops raw_ops = {.name = "raw", .make = raw_make, .step = raw_step};

/* ---- the port ---- */

struct desk {
    uint32_t server; /* process that is asked */
    struct ensemble_world world;
    uint32_t raw;              /* process */
    size_t taken[TABLE_CONNS]; /* bytes of each connection that were handled */
    struct mem_heap heap;
};

static void desk_run(struct desk *desk)
{
    ensemble_run(&desk->world, ROW_MS);
}

static const struct raw_conn *desk_conn(struct table *table, uint32_t conn)
{
    struct desk *desk = table->context;
    const struct raw *raw = sim_self(desk->world.sim, desk->raw);

    return &raw->conns[conn];
}

static void desk_ask(struct desk *desk, enum raw_ask what, uint32_t conn, struct span more)
{
    struct bytes ask;

    bytes_init(&ask, &desk->heap.mem);
    bytes_u8(&ask, (uint8_t)what);
    bytes_u8(&ask, (uint8_t)conn);
    bytes_raw(&ask, more.at, more.len);
    sim_ask(desk->world.sim, desk->raw, 1, bytes_span(&ask));
    bytes_drop(&ask);
    desk_run(desk);
}

static bool desk_start(struct table *table, const char *line)
{
    struct desk *desk = table->context;
    char buffer[1024];
    struct text text;

    if (table_has_word(line, "readonly")) {
        return false;
    }
    text_init(&text, buffer, sizeof buffer);
    table_config(line, &text);
    /* Else a client that reconnects would use a zxid. */
    text_str(&text, "\nterrarium.keepClients=false\n");
    memset(&desk->world, 0, sizeof(desk->world));
    ensemble_open(&desk->world, 3, 0, buffer);
    sim_crash(desk->world.sim, desk->world.client, SIM_KILL);
    desk->raw = sim_add(desk->world.sim, "raw", &raw_ops, wire_empty());
    sim_start(desk->world.sim, desk->raw);
    ensemble_run(&desk->world, 1000);
    ck_assert_uint_eq(ensemble_leader(&desk->world), 2);
    mem_heap_init(&desk->heap, UINT64_MAX);
    table->sessions.base = FIRST_EPOCH;
    return true;
}

static void desk_stop(struct table *table)
{
    struct desk *desk = table->context;

    ck_assert(ensemble_converged(&desk->world));
    ensemble_close(&desk->world);
}

static void desk_open(struct table *table, uint32_t conn)
{
    struct desk *desk = table->context;

    desk->taken[conn] = 0;
    desk_ask(desk, RAW_OPEN, conn, span_text(desk->server == 2 ? "s3:2181" : "s1:2181"));
}

static void desk_feed(struct table *table, uint32_t conn, struct span bytes)
{
    desk_ask(table->context, RAW_FEED, conn, bytes);
}

static void desk_hang_up(struct table *table, uint32_t conn)
{
    desk_ask(table->context, RAW_HANG_UP, conn, wire_empty());
}

static bool desk_next(struct table *table, uint32_t conn, struct bytes *frame)
{
    struct desk *desk = table->context;
    struct span rest = bytes_span(&desk_conn(table, conn)->heard);
    struct span payload;
    size_t used;

    rest = span_make(rest.at + desk->taken[conn], rest.len - desk->taken[conn]);
    bytes_clear(frame);
    if (wire_frame_next(rest, UINT32_MAX / 4, &payload, &used) != ERR_OK) {
        return false;
    }
    bytes_raw(frame, payload.at, payload.len);
    desk->taken[conn] += used;
    return true;
}

static bool desk_is_closed(struct table *table, uint32_t conn)
{
    return desk_conn(table, conn)->closed;
}

/* Here the configuration node has members. */
static bool desk_is_other(const char *line)
{
    return strstr(line, "/zookeeper/config") != NULL;
}

static const struct table_port desk_port = {.start = desk_start,
                                            .stop = desk_stop,
                                            .open = desk_open,
                                            .feed = desk_feed,
                                            .hang_up = desk_hang_up,
                                            .next = desk_next,
                                            .is_closed = desk_is_closed,
                                            .is_other = desk_is_other};

static void play_at(uint32_t server)
{
    struct desk *desk = calloc(1, sizeof(*desk));
    struct table *table;

    ck_assert_ptr_nonnull(desk);
    desk->server = server;
    table = table_play(&desk_port, desk);
    ck_assert_msg(table->wrong == 0, "%u of %u rows", table->wrong, table->rows);
    ck_assert_uint_gt(table->rows, 700);
    table_drop(table);
    free(desk);
}

START_TEST(test_a_follower_answers_like_a_server_alone)
{
    play_at(0);
}
END_TEST

START_TEST(test_a_leader_answers_like_a_server_alone)
{
    play_at(2);
}
END_TEST

Suite *suite_operations_ensemble(void)
{
    Suite *suite = suite_create("operations_ensemble");
    TCase *all = tcase_create("table");

    tcase_set_timeout(all, 60);
    tcase_add_test(all, test_a_follower_answers_like_a_server_alone);
    tcase_add_test(all, test_a_leader_answers_like_a_server_alone);
    suite_add_tcase(suite, all);
    return suite;
}
