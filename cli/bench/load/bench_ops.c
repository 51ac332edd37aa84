/* bench_ops.c - the requests of each workload, and the znodes that they need:
 *
 *     FOLDER/RUN/N               of session N, for write, read and multi
 *     FOLDER/RUN/N-K             for create
 *     FOLDER/RUN/list/K          for list
 *     FOLDER/RUN/lock-L/N-SEQ    for lock
 *     FOLDER/RUN/watch           for watch */
#include "cli/bench/load/bench_load_in.h"

#include "base/ensure.h"
#include "base/text.h"

#include <stdarg.h>
#include <stdio.h>

#define SEQUENCE_DIGITS 10u
#define PATH_ROOM       (LOAD_PATH_BYTES + 64u)

static const struct load *load_of(const struct session *session)
{
    return session->worker->load;
}

static bool has_kind(const struct session *session, enum bench_kind kind)
{
    return load_of(session)->plan->weights[kind] > 0;
}

[[gnu::format(printf, 3, 4)]] static struct span
path_in_run(const struct session *session, char buffer[PATH_ROOM], const char *format, ...)
{
    size_t len = strlen(load_of(session)->run);
    va_list values;

    memcpy(buffer, load_of(session)->run, len);
    va_start(values, format);
    vsnprintf(buffer + len, PATH_ROOM - len, format, values);
    va_end(values);
    return span_text(buffer);
}

static size_t frame_begin(struct session *session, int32_t type, enum step step, uint64_t due_ns)
{
    struct bytes *out = &session->worker->out;
    size_t mark = wire_frame_begin(out);
    int32_t xid;

    /* A server may answer a ping before earlier requests, so only `idle` waits for those. */
    if (type != OP_PING || has_kind(session, BENCH_IDLE)) {
        struct request *request = ring_push(&session->requests);

        ENSURE(request != NULL);
        *request = (struct request){due_ns, step, step >= STEP_QUEUED ? BENCH_LOCK : session->kind};
        session->worker->in_flight++;
    }
    session->xid = session->xid == INT32_MAX ? 1 : session->xid + 1;
    xid = type == OP_PING ? XID_PING : type == OP_AUTH ? XID_AUTH : session->xid;
    wire_request_header_encode(out, &(struct wire_request_header){.xid = xid, .type = type});
    return mark;
}

static void ask(struct session *session, struct wire_request request, enum step step,
                uint64_t due_ns)
{
    size_t mark = frame_begin(session, request.type, step, due_ns);

    wire_request_encode(&session->worker->out, &request);
    wire_frame_end(&session->worker->out, mark);
}

static struct wire_request creating(const struct session *session, struct span path, int32_t mode,
                                    struct span data)
{
    return (struct wire_request){
        .type = OP_CREATE, .path = path, .data = data, .acl = load_of(session)->acl, .flags = mode};
}

static struct wire_request writing(const struct session *session, struct span path)
{
    return (struct wire_request){
        .type = OP_SET_DATA, .path = path, .data = load_of(session)->data, .version = -1};
}

static struct wire_request deleting(struct span path)
{
    return (struct wire_request){.type = OP_DELETE, .path = path, .version = -1};
}

/* ---- locks: the recipe with sequential znodes ---- */

static uint32_t lock_of(const struct session *session)
{
    return session->number / SESSIONS_PER_LOCK;
}

static void lock_queue(struct session *session, uint64_t due_ns)
{
    char buffer[PATH_ROOM];

    session->lock.active = true;
    session->lock.waits = false;
    session->lock.due_ns = due_ns;
    ask(session,
        creating(session,
                 path_in_run(session, buffer, "/lock-%u/%u-", lock_of(session), session->number),
                 MODE_EPHEMERAL_SEQUENTIAL, wire_empty()),
        STEP_QUEUED, due_ns);
}

static void lock_list(struct session *session)
{
    char buffer[PATH_ROOM];

    session->lock.waits = false;
    ask(session,
        (struct wire_request){.type = OP_GET_CHILDREN,
                              .path = path_in_run(session, buffer, "/lock-%u", lock_of(session))},
        STEP_LISTED, session->lock.due_ns);
}

/* UINT64_MAX if the name does not end with a sequence number. */
static uint64_t sequence_of(struct span name)
{
    uint64_t number;

    return name.len > SEQUENCE_DIGITS &&
                   text_parse_u64(span_make(name.at + name.len - SEQUENCE_DIGITS, SEQUENCE_DIGITS),
                                  &number) == ERR_OK
               ? number
               : UINT64_MAX;
}

/* Release the lock if it is the holder, and otherwise watch the znode before its own. */
static void lock_listed(struct session *session, struct wire_vector names)
{
    char buffer[PATH_ROOM];
    char own[16];
    size_t own_len = (size_t)snprintf(own, sizeof own, "%u-", session->number);
    struct span before = {0};
    struct span name;

    while (wire_next_string(&names, &name)) {
        if (sequence_of(name) >= session->lock.sequence || name.len > 32) {
            continue;
        }
        if (memcmp(name.at, own, own_len) == 0) { /* it was created on a lost connection */
            ask(session,
                deleting(path_in_run(session, buffer, "/lock-%u/%.*s", lock_of(session),
                                     (int)name.len, (const char *)name.at)),
                STEP_IGNORED, 0);
        } else if (before.len == 0 || sequence_of(name) > sequence_of(before)) {
            before = name;
        }
    }
    if (before.len == 0) {
        ask(session,
            deleting(path_in_run(session, buffer, "/lock-%u/%s%010llu", lock_of(session), own,
                                 (unsigned long long)session->lock.sequence)),
            STEP_RELEASED, session->lock.due_ns);
        return;
    }
    ask(session,
        (struct wire_request){.type = OP_GET_DATA,
                              .path =
                                  path_in_run(session, buffer, "/lock-%u/%.*s", lock_of(session),
                                              (int)before.len, (const char *)before.at),
                              .watch = true},
        STEP_WATCHED, session->lock.due_ns);
}

static void lock_replied(struct session *session, enum step step, int32_t code, struct span record)
{
    struct wire_reply reply;

    if (code == ZK_OK && (step == STEP_QUEUED || step == STEP_LISTED) &&
        wire_reply_decode(step == STEP_QUEUED ? OP_CREATE : OP_GET_CHILDREN, record, &reply) !=
            ERR_OK) {
        code = ZK_MARSHALLINGERROR;
    }
    if (step == STEP_WATCHED && code == ZK_NONODE) {
        lock_list(session);
    } else if (code != ZK_OK || step == STEP_RELEASED) {
        session->lock.active = false;
        worker_complete(session, BENCH_LOCK, session->lock.due_ns, code);
    } else if (step == STEP_QUEUED) {
        session->lock.sequence = sequence_of(reply.path);
        lock_list(session);
    } else if (step == STEP_LISTED) {
        lock_listed(session, reply.strings);
    } else {
        session->lock.waits = true;
    }
}

/* ---- operations ---- */

enum bench_kind ops_draw(struct session *session)
{
    const struct load *load = load_of(session);
    uint64_t rest = rand_below(&session->worker->rand, load->weight_sum);
    uint32_t kind = 0;

    while (rest >= load->plan->weights[kind]) {
        rest -= load->plan->weights[kind++];
    }
    return (enum bench_kind)kind;
}

static void begin_multi(struct session *session, uint64_t due_ns)
{
    struct bytes *out = &session->worker->out;
    char buffer[PATH_ROOM];
    struct span other = path_in_run(session, buffer, "/%u-multi", session->number);
    const struct wire_request parts[] = {creating(session, other, MODE_EPHEMERAL, wire_empty()),
                                         writing(session, span_text(session->path)),
                                         deleting(other)};
    size_t mark = frame_begin(session, OP_MULTI, STEP_MULTI, due_ns);

    for (uint32_t i = 0; i < 3; i++) {
        wire_multi_put(out, &parts[i]);
    }
    wire_multi_end(out);
    wire_frame_end(out, mark);
}

static struct wire_request request_of(struct session *session, enum bench_kind kind,
                                      char buffer[PATH_ROOM])
{
    struct span path;

    if (kind == BENCH_WRITE) {
        return writing(session, span_text(session->path));
    }
    if (kind == BENCH_READ) {
        return (struct wire_request){.type = OP_GET_DATA, .path = span_text(session->path)};
    }
    if (kind == BENCH_LIST) {
        return (struct wire_request){.type = OP_GET_CHILDREN,
                                     .path = path_in_run(session, buffer, "/list")};
    }
    if (kind == BENCH_WATCH) {
        return writing(session, path_in_run(session, buffer, "/watch"));
    }
    if (kind == BENCH_IDLE) {
        return (struct wire_request){.type = OP_PING};
    }
    path = path_in_run(session, buffer, "/%u-%llu", session->number,
                       (unsigned long long)session->created / 2);
    return session->created++ % 2 == 0
               ? creating(session, path, MODE_EPHEMERAL, load_of(session)->data)
               : deleting(path);
}

bool ops_begin(struct session *session, uint64_t due_ns)
{
    enum bench_kind kind = session->next == BENCH_KINDS ? ops_draw(session) : session->next;
    char buffer[PATH_ROOM];

    session->next = kind == BENCH_LOCK && session->lock.active ? kind : BENCH_KINDS;
    if (session->next != BENCH_KINDS) {
        return false;
    }
    session->kind = kind;
    if (kind == BENCH_LOCK) {
        lock_queue(session, due_ns);
    } else if (kind == BENCH_MULTI) {
        begin_multi(session, due_ns);
    } else {
        ask(session, request_of(session, kind, buffer), STEP_LAST, due_ns);
    }
    return true;
}

/* A failed multi has no error in its header. */
static int32_t multi_code(struct span record)
{
    struct wire_reply reply;
    struct wire_result part;

    if (wire_reply_decode(OP_MULTI, record, &reply) != ERR_OK) {
        return ZK_MARSHALLINGERROR;
    }
    while (wire_result_next(&reply.multi, &part)) {
        if (part.err != ZK_OK) {
            return part.err;
        }
    }
    return ZK_OK;
}

void ops_replied(struct session *session, struct request request, int32_t code, struct span record)
{
    struct worker *worker = session->worker;

    if (request.step == STEP_LAST || request.step == STEP_MULTI) {
        worker_complete(session, request.kind, request.due_ns,
                        request.step == STEP_MULTI && code == ZK_OK ? multi_code(record) : code);
    } else if (request.step >= STEP_QUEUED) {
        lock_replied(session, request.step, code, record);
    } else if (request.step == STEP_FOLDER) {
        /* If the folder exists but its parent is protected, only the next request tells. */
        worker->load->made_folder = code == ZK_OK;
        worker->load->folder_error = code == ZK_NODEEXISTS ? ZK_OK : code;
    } else if (request.step == STEP_SETUP && worker->setup_error == ZK_OK) {
        worker->setup_error = code;
    }
}

void ops_notified(struct session *session, struct span record)
{
    struct wire_event event;

    session->worker->counts.events++;
    if (session->lock.waits && wire_event_decode(record, &event) == ERR_OK &&
        sequence_of(event.path) != UINT64_MAX) {
        lock_list(session);
    }
}

void ops_lost(struct session *session)
{
    /* A new name avoids a guess at whether the last znode exists. */
    session->created += 2 - session->created % 2;
    if (session->lock.waits) {
        session->lock.waits = false;
        worker_complete(session, BENCH_LOCK, session->lock.due_ns, ZK_CONNECTIONLOSS);
    }
    session->lock.active = false;
}

void ops_ping(struct session *session)
{
    ask(session, (struct wire_request){.type = OP_PING}, STEP_IGNORED, 0);
}

/* ---- the beginning and the end ---- */

static void watch_all(struct session *session)
{
    char buffer[PATH_ROOM];

    if (has_kind(session, BENCH_WATCH)) {
        ask(session,
            (struct wire_request){.type = OP_ADD_WATCH,
                                  .path = path_in_run(session, buffer, "/watch")},
            STEP_SETUP, 0);
    }
}

void ops_connected(struct session *session)
{
    struct span digest = load_of(session)->plan->digest;

    if (digest.len > 0) {
        ask(session,
            (struct wire_request){.type = OP_AUTH, .scheme = span_text("digest"), .data = digest},
            STEP_SETUP, 0);
    }
    if (session->was_broken) {
        watch_all(session);
    }
    if (session->was_broken && has_kind(session, BENCH_LOCK)) {
        lock_queue(session, 0); /* this removes a znode that would block the others */
    }
}

static void make(struct session *session, struct span path, int32_t mode, struct span data)
{
    ask(session, creating(session, path, mode, data), STEP_SETUP, 0);
}

static uint32_t lock_count(const struct session *session)
{
    return has_kind(session, BENCH_LOCK)
               ? (load_of(session)->plan->sessions - 1) / SESSIONS_PER_LOCK + 1
               : 0;
}

void ops_make_folders(struct session *session)
{
    const struct load *load = load_of(session);
    struct wire_request folder =
        creating(session, span_text(load->folder), MODE_PERSISTENT, wire_empty());
    char buffer[PATH_ROOM];

    folder.acl = acl_open(); /* other users may run benchmarks at the same time */
    ask(session, folder, STEP_FOLDER, 0);
    make(session, span_text(load->run), MODE_PERSISTENT, wire_empty());
    if (has_kind(session, BENCH_WATCH)) {
        make(session, path_in_run(session, buffer, "/watch"), MODE_EPHEMERAL, load->data);
    }
    if (has_kind(session, BENCH_LIST)) {
        make(session, path_in_run(session, buffer, "/list"), MODE_PERSISTENT, wire_empty());
    }
    for (uint32_t i = 0; has_kind(session, BENCH_LIST) && i < load->plan->children; i++) {
        make(session, path_in_run(session, buffer, "/list/%010u", i), MODE_EPHEMERAL, wire_empty());
    }
    for (uint32_t i = 0; i < lock_count(session); i++) {
        make(session, path_in_run(session, buffer, "/lock-%u", i), MODE_PERSISTENT, wire_empty());
    }
}

void ops_make_own(struct session *session)
{
    if (has_kind(session, BENCH_WRITE) || has_kind(session, BENCH_READ) ||
        has_kind(session, BENCH_MULTI)) {
        make(session, span_text(session->path), MODE_EPHEMERAL, load_of(session)->data);
    }
    watch_all(session);
}

void ops_remove_folders(struct session *session)
{
    const struct load *load = load_of(session);
    char buffer[PATH_ROOM];

    for (uint32_t i = 0; i < lock_count(session); i++) {
        ask(session, deleting(path_in_run(session, buffer, "/lock-%u", i)), STEP_IGNORED, 0);
    }
    ask(session, deleting(path_in_run(session, buffer, "/list")), STEP_IGNORED, 0);
    ask(session, deleting(span_text(load->run)), STEP_SETUP, 0);
    if (load->made_folder) {
        ask(session, deleting(span_text(load->folder)), STEP_IGNORED, 0);
    }
}

void ops_close(struct session *session)
{
    session->closing = true;
    ask(session, (struct wire_request){.type = OP_CLOSE_SESSION}, STEP_IGNORED, 0);
}
