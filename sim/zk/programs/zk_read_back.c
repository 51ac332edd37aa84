/* zk_read_back.c - the check `read-back`: after a run, reads the tree of each unmodified server
 * through its client port, and compares it with the committed transactions.
 *
 * A server creates a session only after it has applied everything before. So if no znode changes
 * while it is read, it must show exactly the tree of zk_shadow.c. Otherwise it is read again. */
#include "sim/zk/programs/zk_programs_in.h"

#include "sim/runner/builtin.h"

#define PATIENCE_US 2000000u /* for one server */
#define WINDOW      64u      /* requests in flight */

struct zk_read_back {
    uint32_t process;
    uint64_t until_us;
    bool open, greeted;
    int64_t changed;        /* the last zxid that had changed a znode when this attempt began */
    int64_t applied;        /* the zxid of the expected tree when the session was created */
    struct bytes in, paths; /* each path is a ustring */
    size_t asked, answered; /* offsets in `paths` */
    uint32_t count, pending;
    char why[ZK_WORDS_MAX]; /* the first difference */
};

/* A session may take its ephemeral znodes with it. */
static int64_t last_change(const struct zk_run *zk)
{
    for (uint32_t i = zk->ledger.count; i-- > 0;) {
        if (zk->ledger.txns[i].type != OP_CREATE_SESSION) {
            return zk->ledger.txns[i].zxid;
        }
    }
    return 0;
}

static struct span path_take(const struct zk_read_back *read, size_t *at)
{
    struct span path = span_make(read->paths.at + *at + 4, peek_u32(read->paths.at + *at));

    *at += 4 + path.len;
    return path;
}

/* The servers write the znodes below /zookeeper by themselves. */
static void list_paths(struct zk_read_back *read, const struct tree *tree)
{
    const struct node *root = tree_find(tree, span_text("/"));

    for (const struct node *node = root; node != NULL; node = tree_next(root, node)) {
        size_t start = read->paths.len;
        size_t mark = wire_frame_begin(&read->paths);

        node_path(node, true, &read->paths);
        wire_frame_end(&read->paths, mark);
        if (read->paths.failed ||
            zk_is_below(span_make(read->paths.at + start + 4, read->paths.len - start - 4),
                        span_text("/zookeeper"))) {
            read->paths.len = start;
        } else {
            read->count++;
        }
    }
}

static void ask_more(struct zk_run *zk, struct zk_read_back *read)
{
    struct bytes out;

    bytes_init(&out, zk->run->mem);
    for (; read->pending < WINDOW && read->asked < read->paths.len; read->pending++) {
        size_t mark = wire_frame_begin(&out);

        wire_request_header_encode(&out, &(struct wire_request_header){1, OP_GET_DATA});
        wire_request_encode(&out, &(struct wire_request){.type = OP_GET_DATA,
                                                         .path = path_take(read, &read->asked)});
        wire_frame_end(&out, mark);
    }
    if (out.len > 0) {
        sim_ask(zk->run->sim, read->process, PROGRAM_ASK_PROBE, bytes_span(&out));
    }
    bytes_drop(&out);
}

/* NULL if the reply shows the znode as it should be. */
static const char *reply_differs(const struct node *node, struct span frame)
{
    struct wire_reply_header header;
    struct wire_reply reply;
    struct zk_stat stat;

    if (wire_reply_header_take(&frame, &header) != ERR_OK || header.err == ZK_NOAUTH ||
        node == NULL) {
        return NULL;
    }
    if (header.err != ZK_OK || wire_reply_decode(OP_GET_DATA, frame, &reply) != ERR_OK) {
        return header.err == ZK_NONODE ? "does not have" : "returns an error for";
    }
    node_stat(node, &stat);
    if (!span_equal(reply.data, node_data(node))) {
        return "has other data in";
    }
    if (reply.stat.num_children != stat.num_children) {
        return "has another number of children below";
    }
    return reply.stat.czxid != stat.czxid || reply.stat.mzxid != stat.mzxid ||
                   reply.stat.pzxid != stat.pzxid || reply.stat.version != stat.version ||
                   reply.stat.cversion != stat.cversion || reply.stat.aversion != stat.aversion ||
                   reply.stat.ephemeral_owner != stat.ephemeral_owner
               ? "has another stat for"
               : NULL;
}

static void take_greeting(struct zk_run *zk, struct zk_read_back *read)
{
    const struct zk_observed *server = zk_observed(zk, read->process);

    if (zk->standalone) { /* no packet has shown what it committed after its last reply */
        zk_shadow_move(zk, read->process, server->durable, true);
    }
    read->greeted = server->tree != NULL;
    read->applied = server->applied;
    if (read->greeted) {
        list_paths(read, server->tree);
    }
}

static void take_frame(struct zk_run *zk, struct zk_read_back *read, struct span frame)
{
    const struct tree *tree = zk_observed(zk, read->process)->tree;
    struct span path;
    const char *what;
    struct text why;

    if (!read->greeted) {
        take_greeting(zk, read);
        return;
    }
    if (read->pending == 0) {
        return;
    }
    read->pending--;
    path = path_take(read, &read->answered);
    what = reply_differs(tree_find(tree, path), frame);
    if (what != NULL && read->why[0] == 0) {
        text_init(&why, read->why, sizeof(read->why));
        text_format(&why, "%s %s ", sim_name(zk->run->sim, read->process), what);
        text_quoted(&why, path);
        text_str(&why, ", which contradicts the committed transactions up to zxid ");
        zk_text_zxid(&why, tree_zxid(tree));
    }
}

void zk_read_back_input(struct zk_run *zk, uint32_t process, struct span bytes)
{
    struct zk_read_back *read = zk->programs.read_back;

    if (read != NULL && process == read->process) {
        read->open = bytes.len > 0;
        bytes_raw(&read->in, bytes.at, bytes.len);
    }
}

static void begin_attempt(struct zk_run *zk, struct zk_read_back *read)
{
    const uint8_t password[WIRE_PASSWORD_BYTES] = {0};
    struct bytes out;
    size_t mark;

    bytes_drop(&read->in);
    bytes_drop(&read->paths);
    *read = (struct zk_read_back){.process = read->process,
                                  .until_us = read->until_us,
                                  .open = true,
                                  .changed = last_change(zk)};
    bytes_init(&read->in, zk->run->mem);
    bytes_init(&read->paths, zk->run->mem);
    bytes_init(&out, zk->run->mem);
    mark = wire_frame_begin(&out);
    wire_connect_encode(&out,
                        &(struct wire_connect){.timeout_ms = INT32_MAX / 2,
                                               .password = span_make(password, sizeof(password)),
                                               .has_read_only = true});
    wire_frame_end(&out, mark);
    sim_ask(zk->run->sim, read->process, PROGRAM_ASK_DIAL, span_text("2181"));
    sim_ask(zk->run->sim, read->process, PROGRAM_ASK_PROBE, bytes_span(&out));
    bytes_drop(&out);
}

/* Returns true once every znode has been read. */
static bool read_more(struct zk_run *zk, struct zk_read_back *read)
{
    struct span rest = bytes_span(&read->in);
    struct span frame;
    size_t used;

    while (wire_frame_next(rest, INT32_MAX, &frame, &used) == ERR_OK) {
        take_frame(zk, read, frame);
        rest = span_make(rest.at + used, rest.len - used);
    }
    if (rest.len < read->in.len) {
        memmove(read->in.at, rest.at, rest.len);
        read->in.len = rest.len;
        read->until_us = read->pending == 0 ? read->until_us : sim_now(zk->run->sim) + PATIENCE_US;
    }
    ask_more(zk, read);
    return read->greeted && read->pending == 0;
}

static void conclude(struct zk_run *zk, struct zk_read_back *read, const char *unread)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    zk_meets(zk, ZK_CHECK_READ_BACK, unread == NULL);
    if (unread == NULL && read->why[0] != 0) {
        text_str(&text, read->why);
        zk_fail(zk, ZK_CHECK_READ_BACK, &text);
    } else if (unread == NULL) {
        text_format(&text, "was read back: all %u znodes are as committed", read->count);
    } else {
        text_format(&text, "was not read back, because %s", unread);
    }
    if (read->why[0] == 0 || unread != NULL) {
        guest_say_line(zk->run, &(struct guest_line){GUEST_SAY_ROLE, read->process, "read-back",
                                                     NULL, span_make(buffer, text.len)});
    }
    read->process++;
    read->until_us = 0;
}

bool zk_read_back_step(struct guest_run *run)
{
    struct zk_run *zk = run->state;
    struct zk_read_back *read = zk->programs.read_back;

    if (read == NULL) {
        read = zk->programs.read_back = mem_get_zero(run->mem, sizeof(*read));
    }
    if (read == NULL || read->process == zk->server_count) {
        return false;
    }
    if (!sim_is_program(run->sim, read->process)) {
        read->process++;
    } else if (!zk->servers[read->process].serving || guest_is_paused(run, read->process) ||
               (!zk->config.leader_serves && zk->servers[read->process].role == ROLE_LEADING) ||
               zk_observed(zk, read->process)->tree == NULL) {
        conclude(zk, read, "it does not serve clients");
    } else if (read->until_us == 0) {
        read->until_us = sim_now(run->sim) + PATIENCE_US;
        begin_attempt(zk, read);
    } else if (sim_now(run->sim) > read->until_us) {
        if (guest_process_well_us(run, read->process) != GUEST_UNWELL && guest_calm_us(run) > 0) {
            guest_warn(run, "not-responding",
                       span_text("a server that seemed to serve did not respond at the end, "
                                 "although no fault was active"));
        }
        conclude(zk, read, "it does not respond");
    } else if (!read->open) {
        begin_attempt(zk, read);
    } else if (read_more(zk, read)) {
        /* A local session does not wait for the proposals in flight. */
        if (read->changed == last_change(zk) &&
            read->applied == zk_observed(zk, read->process)->applied) {
            conclude(zk, read, NULL);
        } else {
            begin_attempt(zk, read);
        }
    }
    return true;
}
