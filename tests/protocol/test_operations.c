/* Sends every request in tests/vectors/operations.txt to Terrarium's client port. Each response
 * must equal Apache's, unless the row gives a different response for Terrarium, with a reason. */
#include "protocol/help_pipe.h"
#include "tests/protocol/help_table.h"

#include <check.h>
#include <string.h>

/* ---- servers ---- */

struct desk {
    struct pipe *pipe;
    struct mem_heap config_heap;
    struct config config;
};

static bool pipe_begin(struct table *table, const char *line)
{
    struct desk *desk = table->context;
    struct pipe_options options = pipe_options_default();
    struct config_error error = {0};
    char buffer[1024];
    struct text text;

    text_init(&text, buffer, sizeof buffer);
    text_str(&text, "tickTime=2000\ndataDir=/data\nclientPort=2181\n");
    table_config(line, &text);
    mem_heap_init(&desk->config_heap, UINT64_MAX);
    ck_assert_msg(config_parse(&desk->config, &desk->config_heap.mem, span_make(buffer, text.len),
                               &error) == ERR_OK,
                  "%s", line);
    options.connections = connections_options_of(&desk->config);
    options.prep = prep_options_of(&desk->config, desk->config.local_sessions);
    options.locals = desk->config.local_sessions;
    desk->pipe = pipe_make(&options);
    if (table_has_word(line, "readonly")) {
        pipe_go_read_only(desk->pipe);
    }
    return true;
}

static void pipe_end(struct table *table)
{
    struct desk *desk = table->context;

    pipe_drop(desk->pipe);
    config_drop(&desk->config);
    ck_assert_uint_eq(desk->config_heap.mem.used_bytes, 0);
}

static void pipe_port_open(struct table *table, uint32_t conn)
{
    struct desk *desk = table->context;
    struct pipe_conn *known = &desk->pipe->conns[conn];

    if (known->open && !known->closed) {
        pipe_hang_up(desk->pipe, conn);
    }
    pipe_open(desk->pipe, conn);
}

static void pipe_port_feed(struct table *table, uint32_t conn, struct span bytes)
{
    struct desk *desk = table->context;

    pipe_feed(desk->pipe, conn, bytes);
    if (desk->pipe->conns[conn].drain_asked) {
        pipe_drain(desk->pipe, conn);
    }
}

static void pipe_port_hang_up(struct table *table, uint32_t conn)
{
    pipe_hang_up(((struct desk *)table->context)->pipe, conn);
}

static bool pipe_port_next(struct table *table, uint32_t conn, struct bytes *frame)
{
    return pipe_next_frame(((struct desk *)table->context)->pipe, conn, frame);
}

static bool pipe_port_is_closed(struct table *table, uint32_t conn)
{
    return ((struct desk *)table->context)->pipe->conns[conn].closed;
}

static const struct table_port pipe_port = {.start = pipe_begin,
                                            .stop = pipe_end,
                                            .open = pipe_port_open,
                                            .feed = pipe_port_feed,
                                            .hang_up = pipe_port_hang_up,
                                            .next = pipe_port_next,
                                            .is_closed = pipe_port_is_closed};

/* ---- which codes each op can have in a reply header ----
 *
 * These cannot be seen in a header: SESSIONMOVED and, at a follower, SESSIONEXPIRED close the
 * connection without a reply (test_connections.c); UNKNOWNSESSION and SESSIONEXPIRED of a session
 * that is closing (test_prep.c, test_prep_flight.c); THROTTLEDOP for requests that waited too long
 * (test_connections_limits.c); NEWCONFIGNOQUORUM, RECONFIGINPROGRESS and the rest of reconfig
 * (test_prep_reconfig.c). */
#define REFUSED " SESSIONCLOSEDREQUIRESASLAUTH"
#define CREATES                                                                          \
    "OK MARSHALLINGERROR BADARGUMENTS NONODE NOAUTH NOCHILDRENFOREPHEMERALS NODEEXISTS " \
    "INVALIDACL "                                                                        \
    "NOTREADONLY QUOTAEXCEEDED" REFUSED
static const struct {
    int32_t op;
    const char *codes;
} matrix[] = {
    {OP_CREATE, CREATES " UNIMPLEMENTED EPHEMERALONLOCALSESSION"},
    {OP_CREATE2, CREATES " EPHEMERALONLOCALSESSION"},
    {OP_CREATE_CONTAINER, CREATES},
    {OP_CREATE_TTL, CREATES " UNIMPLEMENTED"},
    {OP_DELETE, "OK MARSHALLINGERROR BADARGUMENTS NONODE NOAUTH BADVERSION NOTEMPTY "
                "NOTREADONLY" REFUSED},
    {OP_SET_DATA, "OK MARSHALLINGERROR BADARGUMENTS NONODE NOAUTH BADVERSION QUOTAEXCEEDED "
                  "NOTREADONLY" REFUSED},
    {OP_SET_ACL, "OK MARSHALLINGERROR BADARGUMENTS NONODE NOAUTH BADVERSION INVALIDACL "
                 "NOTREADONLY" REFUSED},
    {OP_MULTI, "OK MARSHALLINGERROR NOTREADONLY" REFUSED}, /* other codes are in its results */
    {OP_RECONFIG, "MARSHALLINGERROR RECONFIGDISABLED NOTREADONLY" REFUSED},
    {OP_EXISTS, "OK MARSHALLINGERROR BADARGUMENTS NONODE NOAUTH" REFUSED},
    {OP_GET_DATA, "OK MARSHALLINGERROR NONODE NOAUTH" REFUSED},
    {OP_GET_CHILDREN, "OK MARSHALLINGERROR NONODE NOAUTH" REFUSED},
    {OP_GET_CHILDREN2, "OK MARSHALLINGERROR NONODE NOAUTH" REFUSED},
    {OP_GET_ACL, "OK MARSHALLINGERROR NONODE NOAUTH" REFUSED},
    {OP_GET_ALL_CHILDREN_NUMBER, "OK MARSHALLINGERROR NONODE NOAUTH" REFUSED},
    {OP_GET_EPHEMERALS, "OK MARSHALLINGERROR" REFUSED},
    {OP_MULTI_READ, "OK MARSHALLINGERROR" REFUSED},
    {OP_SYNC, "OK MARSHALLINGERROR NOTREADONLY" REFUSED},
    {OP_WHO_AM_I, "OK" REFUSED},
    {OP_PING, "OK" REFUSED},
    {OP_ADD_WATCH, "OK MARSHALLINGERROR" REFUSED},
    {OP_CHECK_WATCHES, "OK MARSHALLINGERROR NOWATCHER" REFUSED},
    {OP_REMOVE_WATCHES, "OK MARSHALLINGERROR NOWATCHER" REFUSED},
    {OP_SET_WATCHES, "OK MARSHALLINGERROR" REFUSED},
    {OP_SET_WATCHES2, "OK MARSHALLINGERROR" REFUSED},
    {OP_AUTH, "OK AUTHFAILED"},
    {OP_SASL, "OK"},
    {OP_CLOSE_SESSION, "OK" REFUSED},
    {OP_CHECK, "UNIMPLEMENTED"},
    {OP_DELETE_CONTAINER, "UNIMPLEMENTED"},
};
/* Codes of results of a multi that failed. */
static const char multi_codes[] =
    "OK RUNTIMEINCONSISTENCY UNIMPLEMENTED BADARGUMENTS NONODE NOAUTH BADVERSION "
    "NOCHILDRENFOREPHEMERALS NODEEXISTS NOTEMPTY INVALIDACL EPHEMERALONLOCALSESSION QUOTAEXCEEDED";

static bool lists(const char *codes, const char *code)
{
    size_t len = strlen(code);

    for (const char *at = codes; (at = strstr(at, code)) != NULL; at += len) {
        if ((at == codes || at[-1] == ' ') && (at[len] == 0 || at[len] == ' ')) {
            return true;
        }
    }
    return false;
}

static const bool *seen_of(const struct table *table, int32_t op)
{
    return table->seen[op < 0 ? OPS_MAX - 1 : (uint32_t)op];
}

static void expect_codes(const char *name, const bool *seen, const char *codes)
{
    for (int32_t code = 0; code > -(int32_t)CODES_MAX; code--) {
        if (strcmp(zk_code_name(code), "UNKNOWN") != 0) {
            ck_assert_msg(seen[-code] == lists(codes, zk_code_name(code)),
                          "%s: the file %s a row with %s", name, seen[-code] ? "has" : "lacks",
                          zk_code_name(code));
        }
    }
}

START_TEST(test_every_op_has_a_row_for_every_code)
{
    struct desk desk = {0};
    struct table *table = table_play(&pipe_port, &desk);

    for (size_t i = 0; i < sizeof(matrix) / sizeof(matrix[0]); i++) {
        expect_codes(zk_op_name(matrix[i].op), seen_of(table, matrix[i].op), matrix[i].codes);
    }
    expect_codes("a result of a multi", table->seen_results, multi_codes);
    table_drop(table);
}
END_TEST

START_TEST(test_every_row_is_answered_like_the_original)
{
    struct desk desk = {0};
    struct table *table = table_play(&pipe_port, &desk);

    ck_assert_msg(table->wrong == 0, "%u of %u rows", table->wrong, table->rows);
    ck_assert_uint_gt(table->rows, 700);
    table_drop(table);
}
END_TEST

Suite *suite_operations(void)
{
    Suite *suite = suite_create("operations");
    TCase *all = tcase_create("table");

    tcase_add_test(all, test_every_op_has_a_row_for_every_code);
    tcase_add_test(all, test_every_row_is_answered_like_the_original);
    suite_add_tcase(suite, all);
    return suite;
}
