/* fuzz_recipes.c - fuzzes client recipes with well-formed responses of arbitrary content.
 *
 * The input is a sequence of steps (see fuzz_step). Steps must terminate. By the time the
 * session is closed, every request must have exactly one response and all claims must have
 * ended. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/client/client_ask.h"
#include "protocol/recipes/recipes.h"
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>

#define REGION_BYTES (1u << 19)
#define ASKS_MAX     200u
#define EFFECTS_MAX  20000u /* in one step; with more it would probably never end */
#define PENDING_MAX  4096u
#define NAMES        8u

alignas(16) static uint8_t room[REGION_BYTES];

/* Requests that the server has not answered yet. */
struct pending {
    int32_t xid, type;
    uint32_t ops; /* of a multi */
};

struct bench {
    void *recipes;
    struct fx *fx;
    struct bytes *out, *record;
    uint64_t now_us;
    uint32_t conn;
    bool greeted; /* the connect request was seen */
    struct pending pending[PENDING_MAX];
    uint32_t first, count;
    char names[NAMES][64]; /* of nodes that were created */
    uint32_t name_count;
    uint32_t asked, answered;
    bool done[ASKS_MAX + 1];
    uint8_t claims[ASKS_MAX + 1]; /* enum recipe_claim_state */
};

/* Store the name that the server would give to a sequential node. */
static void bench_create(struct bench *bench, const struct wire_request *request)
{
    char *name = bench->names[bench->name_count % NAMES];
    size_t len = MIN(request->path.len, 50);
    struct text text;

    memcpy(name, request->path.at, len);
    text_init(&text, name + len, 64 - len);
    if ((request->flags & MODE_PERSISTENT_SEQUENTIAL) != 0) {
        text_padded(&text, bench->name_count, 10);
    }
    name[len + text.len] = '\0';
    bench->name_count++;
}

static void bench_sent(struct bench *bench, struct span bytes)
{
    struct wire_request_header header;
    struct wire_request request;
    struct span frame;
    size_t used;

    while (wire_frame_next(bytes, UINT32_MAX / 2, &frame, &used) == ERR_OK) {
        bytes = span_make(bytes.at + used, bytes.len - used);
        if (!bench->greeted) {
            bench->greeted = true;
            continue;
        }
        ENSURE(wire_request_header_take(&frame, &header) == ERR_OK);
        if (header.xid < 0 && header.xid != XID_PING) {
            continue; /* setWatches: nobody waits for its answer here */
        }
        ENSURE(header.xid == XID_PING ||
               wire_request_decode(header.type, frame, &request) == ERR_OK);
        if (header.xid != XID_PING && header.type == OP_CREATE) {
            bench_create(bench, &request);
        }
        ENSURE(bench->count < PENDING_MAX);
        bench->pending[(bench->first + bench->count++) % PENDING_MAX] = (struct pending){
            .xid = header.xid,
            .type = header.type,
            .ops =
                header.type == OP_MULTI || header.type == OP_MULTI_READ ? request.multi.count : 0};
    }
}

static void bench_run(struct bench *bench, struct input in)
{
    in.mono_us = bench->now_us;
    fx_clear(bench->fx);
    recipes_ops.step(bench->recipes, &in, bench->fx);
    ENSURE(!bench->fx->failed && bench->fx->count < EFFECTS_MAX);
    for (uint32_t i = 0; i < bench->fx->count; i++) {
        const struct effect *effect = &bench->fx->list[i];

        ENSURE(effect->kind != FX_HALT);
        if (effect->kind == FX_DIAL) {
            bench->conn = effect->id;
            bench->greeted = false;
            bench->count = 0;
        } else if (effect->kind == FX_SEND && effect->id == bench->conn) {
            bench_sent(bench, effect->bytes);
        } else if (effect->kind == FX_ANSWER) {
            ENSURE(effect->b <= bench->asked && !bench->done[effect->b]);
            bench->done[effect->b] = true;
            bench->answered++;
        } else if (effect->kind == FX_TRACE && effect->id == TRACE_CLAIM) {
            ENSURE(effect->a <= bench->asked);
            bench->claims[effect->a] = (uint8_t)effect->b;
        }
    }
}

static void fuzz_ask(struct bench *bench, struct fuzz *fuzz)
{
    uint8_t choice = fuzz_u8(fuzz);
    struct recipe_ask ask = {.op = RECIPE_OP_LOCK - choice % 13,
                             .owner = choice / 13 % 3,
                             .wait_ms = (int64_t)(choice % 7) * 100 - 100,
                             .hold_ms = choice % 5 == 0 ? 300 : 0,
                             .number = choice % 4,
                             .path = span_text("/r/l"),
                             .name = span_text("a"),
                             .data = span_text("")};

    ask.claim =
        ask.op == RECIPE_OP_RELEASE ? fuzz_u8(fuzz) % (bench->asked + 1) + 1 : bench->asked + 1;
    bytes_clear(bench->out);
    recipe_ask_encode(bench->out, &ask);
    bench_run(bench,
              (struct input){.kind = IN_ASK,
                             .ask = {.tag = ++bench->asked, .span = bytes_span(bench->out)}});
}

/* ---- the server ---- */

static struct wire_vector bench_children(struct bench *bench, uint8_t which)
{
    uint32_t count = 0;

    bytes_clear(bench->record);
    for (uint32_t i = 0; i < NAMES && i < bench->name_count; i++) {
        const char *name = strrchr(bench->names[i], '/');

        if ((which >> i & 1) != 0 && name != NULL) {
            wire_put_buffer(bench->record, span_text(name + 1));
            count++;
        }
    }
    return (struct wire_vector){.items = bytes_span(bench->record), .count = count};
}

static void bench_multi(struct bench *bench, const struct pending *to, int32_t code, uint8_t at)
{
    bytes_clear(bench->record);
    for (uint32_t i = 0; i < to->ops; i++) {
        struct wire_result result = {.type = OP_ERROR};

        result.err = code == ZK_OK ? ZK_OK : (i == at % to->ops ? code : ZK_RUNTIMEINCONSISTENCY);
        result.error = result.err;
        if (to->type == OP_MULTI_READ && code == ZK_OK) {
            result.type = OP_GET_DATA;
            result.reply = (struct wire_reply){.type = OP_GET_DATA, .data = span_text("x")};
        } else if (code == ZK_OK) {
            result.type = OP_DELETE;
            result.reply.type = OP_DELETE;
        }
        wire_result_put(bench->record, &result);
    }
}

static void bench_answer(struct bench *bench, int32_t code, uint8_t which)
{
    struct pending to = bench->pending[bench->first % PENDING_MAX];
    bool multi = to.type == OP_MULTI || to.type == OP_MULTI_READ;
    struct wire_reply reply = {.type = to.type, .data = span_text(which % 3 == 0 ? "7" : "")};
    size_t mark;

    if (bench->count == 0) {
        return;
    }
    bench->first++;
    bench->count--;
    reply.path =
        span_text(bench->name_count == 0 ? "/" : bench->names[(bench->name_count - 1) % NAMES]);
    reply.stat = (struct zk_stat){.czxid = which, .pzxid = which % 4, .version = which % 3};
    reply.stat.ephemeral_owner =
        which % 2 == 0 ? client_get_session(recipes_client(bench->recipes)) : 9;
    if (multi) {
        bench_multi(bench, &to, code, which);
        reply.multi = (struct wire_multi){.items = bytes_span(bench->record), .count = to.ops};
    } else {
        reply.strings = bench_children(bench, which);
    }
    bytes_clear(bench->out);
    mark = wire_frame_begin(bench->out);
    wire_reply_header_encode(
        bench->out,
        &(struct wire_reply_header){.xid = to.xid, .zxid = 1, .err = multi ? ZK_OK : code});
    if (to.xid != XID_PING && (multi || code == ZK_OK)) {
        wire_reply_encode(bench->out, &reply);
    }
    wire_frame_end(bench->out, mark);
    bench_run(bench,
              (struct input){.kind = IN_BYTES,
                             .bytes = {.conn = bench->conn, .span = bytes_span(bench->out)}});
}

static void bench_connect(struct bench *bench, uint8_t session)
{
    size_t mark;

    bench_run(bench, (struct input){.kind = IN_OPENED, .opened = {.conn = bench->conn}});
    bytes_clear(bench->out);
    mark = wire_frame_begin(bench->out);
    wire_connected_encode(bench->out,
                          &(struct wire_connected){.timeout_ms = session == 0 ? 0 : 6000,
                                                   .session = session,
                                                   .password = span_text("0123")});
    wire_frame_end(bench->out, mark);
    bench_run(bench,
              (struct input){.kind = IN_BYTES,
                             .bytes = {.conn = bench->conn, .span = bytes_span(bench->out)}});
}

static void bench_event(struct bench *bench, uint8_t which)
{
    const char *path = which % 3 == 0
                           ? "/r/l"
                           : (which % 3 == 1 ? "/r/l/entries" : bench->names[which / 3 % NAMES]);
    size_t mark;

    bytes_clear(bench->out);
    mark = wire_frame_begin(bench->out);
    wire_reply_header_encode(bench->out, &(struct wire_reply_header){.xid = XID_EVENT, .zxid = -1});
    wire_event_encode(bench->out, &(struct wire_event){
                                      .type = which % 4 + 1, .state = 3, .path = span_text(path)});
    wire_frame_end(bench->out, mark);
    bench_run(bench,
              (struct input){.kind = IN_BYTES,
                             .bytes = {.conn = bench->conn, .span = bytes_span(bench->out)}});
}

/* ---- the program ---- */

static void fuzz_step(struct bench *bench, struct fuzz *fuzz)
{
    static const int32_t codes[] = {ZK_NONODE,   ZK_NODEEXISTS,   ZK_BADVERSION,
                                    ZK_NOAUTH,   ZK_SESSIONMOVED, ZK_REQUESTTIMEOUT,
                                    ZK_NOTEMPTY, ZK_QUOTAEXCEEDED};
    uint8_t what = fuzz_u8(fuzz);

    switch (what % 8) {
    case 0:
        fuzz_ask(bench, fuzz);
        return;
    case 1:
    case 2:
    case 3:
        bench_answer(bench, ZK_OK, fuzz_u8(fuzz));
        return;
    case 4:
        bench_answer(bench, codes[what / 8 % 8], fuzz_u8(fuzz));
        return;
    case 5:
        bench_event(bench, fuzz_u8(fuzz));
        return;
    case 6:
        bench_run(bench, (struct input){.kind = IN_CLOSED, .closed = {.conn = bench->conn}});
        bench->now_us += 2000000;
        bench_run(bench, (struct input){.kind = IN_WAKE});
        bench_connect(bench, what / 8 % 4);
        return;
    default:
        bench->now_us += (uint64_t)fuzz_u8(fuzz) * 1000;
        bench_run(bench, (struct input){.kind = IN_WAKE});
        return;
    }
}

/* Close the session for good: all requests must be answered, and all claims must end. */
static void bench_end(struct bench *bench)
{
    bytes_clear(bench->out);
    client_ask_encode(bench->out, &(struct wire_request){.type = OP_CLOSE_SESSION});
    bench_run(bench,
              (struct input){.kind = IN_ASK,
                             .ask = {.tag = ++bench->asked, .span = bytes_span(bench->out)}});
    bench_run(bench, (struct input){.kind = IN_CLOSED, .closed = {.conn = bench->conn}});
    for (uint32_t i = 0;
         i < 20 && client_get_state(recipes_client(bench->recipes)) < CLIENT_EXPIRED; i++) {
        bench->now_us += 5000000;
        bench_run(bench, (struct input){.kind = IN_WAKE});
        bench_connect(bench, 0);
        bench_run(bench, (struct input){.kind = IN_CLOSED, .closed = {.conn = bench->conn}});
    }
    bench->now_us += 1000000;
    bench_run(bench, (struct input){.kind = IN_WAKE});
    ENSURE(bench->answered == bench->asked);
    for (uint32_t i = 0; i <= bench->asked; i++) {
        ENSURE(bench->claims[i] != RECIPE_CLAIM_HELD && bench->claims[i] != RECIPE_CLAIM_IN_DOUBT);
    }
    ENSURE(bench->fx->wake_us == WAKE_NEVER);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fuzz fuzz = {.at = data, .left = size};
    struct mem_region *region = mem_region_init(room, sizeof room, 0xa5);
    struct bench *bench = calloc(1, sizeof *bench);
    struct mem_heap heap;
    struct bytes out;
    struct bytes record;
    struct fx fx;

    ENSURE(bench != NULL);
    mem_heap_init(&heap, UINT64_MAX);
    fx_init(&fx, &heap.mem);
    bytes_init(&out, &heap.mem);
    bytes_init(&record, &heap.mem);
    bench->now_us = 1000;
    bench->fx = &fx;
    bench->out = &out;
    bench->record = &record;
    bench->recipes = recipes_ops.make(mem_region_mem(region), span_text("hosts=a"));
    ENSURE(bench->recipes != NULL);
    bench_run(bench, (struct input){.kind = IN_BOOT, .boot = {.seed = 1}});
    bench_connect(bench, 5);
    while (fuzz.left > 0 && bench->asked < ASKS_MAX - 1 &&
           client_get_state(recipes_client(bench->recipes)) < CLIENT_EXPIRED) {
        fuzz_step(bench, &fuzz);
    }
    bench_end(bench);
    fx_drop(&fx);
    bytes_drop(&out);
    bytes_drop(&record);
    free(bench);
    mem_region_reset(region, 0xa5);
    return 0;
}
