/* zk_verbs.c - verbs of clients. Each is one request to the client process. */
#include "sim/zk/language/zk_verbs.h"
#include "base/array.h"
#include "base/minmax.h"
#include "protocol/client/client_ask.h"
#include "sim/zk/checks/zk_replay.h"
#include "sim/zk/facts/zk_facts.h"
#include "sim/zk/facts/zk_origin.h"
#include "sim/zk/facts/zk_planned.h"
#include "sim/zk/language/zk_fork.h"
#include "sim/zk/language/zk_liveness.h"
#include "sim/zk/language/zk_recipes.h"
#include "sim/zk/language/zk_settings.h"
#include "sim/zk/report/zk_probes.h"
#include "sim/zk/report/zk_report.h"
#include "sim/zk/zk_sasl.h"
#include "sim/zk/zk_tables.h"

#define DATA_MAX (8 << 20) /* bytes that a line may write */

enum err zk_ask_send(struct guest_run *run, const struct guest_call *call, struct zk_ask *about,
                     struct bytes *request)
{
    struct zk_run *zk = run->state;
    enum err err = ERR_OK;

    about->client = call->process - zk->server_count;
    about->path = zk_copy(zk, about->path);
    if (about->is_write && request->len >= 100000) {
        zk_probe_milestone(zk, ZK_MILESTONE_LARGE_WRITE);
    }
    zk_changes_ask(zk, about, bytes_span(request));
    zk_record_ask(zk, about, bytes_span(request));
    if (!sim_is_up(run->sim, call->process)) {
        err = ERR_MISSING;
    } else if (request->failed || !zk_op_put(zk, call->op->tag, about)) {
        err = ERR_MEMORY;
    } else {
        sim_ask(run->sim, call->process, call->op->tag, bytes_span(request));
    }
    bytes_drop(request);
    return err;
}

/* ---- create, delete, set ---- */

enum create_param {
    CREATE_PATH,
    CREATE_DATA,
    CREATE_E,
    CREATE_S,
    CREATE_ACL,
    CREATE_BYTES,
    CREATE_C,
    CREATE_TTL,
    CREATE_PARAMS
};
static const struct guest_param create_params[] = {
    [CREATE_PATH] = {.name = "PATH", .kind = GUEST_WORD, .flags = GUEST_PATH},
    [CREATE_DATA] = {.name = "DATA", .kind = GUEST_TEXT, .flags = GUEST_OPTIONAL},
    [CREATE_E] = {.name = "-e", .kind = GUEST_FLAG, .help = "ephemeral"},
    [CREATE_S] = {.name = "-s", .kind = GUEST_FLAG, .help = "sequential"},
    [CREATE_ACL] = {.name = "acl",
                    .kind = GUEST_WORD,
                    .flags = GUEST_KEYED,
                    .help = "the ACL, as SCHEME:ID:PERMS,..."},
    [CREATE_BYTES] = {.name = "bytes",
                      .kind = GUEST_NUMBER,
                      .flags = GUEST_KEYED,
                      .help = "size of the data; DATA is repeated up to this size"},
    [CREATE_C] = {.name = "-c", .kind = GUEST_FLAG, .help = "container"},
    [CREATE_TTL] =
        {.name = "ttl",
         .kind = GUEST_TIME,
         .flags = GUEST_KEYED,
         .help =
             "TTL: the node is removed if it has no children and was not changed for this long"},
};

/* The data of a create or set: the text, or, if `bytes` is given, the text repeated to that length
 * in the buffer `buffer`. */
static struct span data_of(struct guest_run *run, const struct guest_value *text,
                           const struct guest_value *count, struct bytes *buffer)
{
    struct span piece = text->given ? text->text : span_make("", 0);
    size_t size;

    if (!count->given) {
        return piece;
    }
    if (count->number < 0 || count->number > DATA_MAX) {
        guest_warn(run, "out-of-range", span_text("bytes= is limited to the range 0 to 8388608"));
    }
    piece = piece.len == 0 ? span_text("abcdefghijklmnopqrstuvwxyz") : piece;
    size = count->number < 0 ? 0 : count->number < DATA_MAX ? (size_t)count->number : DATA_MAX;
    while (buffer->len < size && !buffer->failed) {
        size_t left = size - buffer->len;

        if (buffer->len >= piece.len && bytes_reserve(buffer, left)) { /* double it each time */
            piece = bytes_span(buffer);
        }
        bytes_raw(buffer, piece.at, MIN(piece.len, left));
    }
    return bytes_span(buffer);
}

/* Returns false if the flags form no valid create mode. */
static bool create_mode(const struct guest_value *values, struct wire_request *op)
{
    bool sequential = values[CREATE_S].given;

    if (values[CREATE_C].given) {
        op->type = OP_CREATE_CONTAINER;
        op->flags = MODE_CONTAINER;
        return !sequential && !values[CREATE_E].given && !values[CREATE_TTL].given;
    }
    if (values[CREATE_TTL].given) {
        op->type = OP_CREATE_TTL;
        op->flags = sequential ? MODE_PERSISTENT_SEQUENTIAL_TTL : MODE_PERSISTENT_TTL;
        op->ttl_ms = values[CREATE_TTL].number / 1000;
        return !values[CREATE_E].given;
    }
    op->type = OP_CREATE;
    op->flags = (values[CREATE_E].given ? MODE_EPHEMERAL : 0) |
                (sequential ? MODE_PERSISTENT_SEQUENTIAL : 0);
    return true;
}

static enum err run_create(struct guest_run *run, const struct guest_call *call)
{
    const struct guest_value *values = call->values;
    struct zk_ask op = {.is_write = true, .path = values[CREATE_PATH].text};
    struct wire_request create = {.path = op.path, .acl = acl_open()};
    struct bytes request;
    struct bytes acl;
    struct bytes data;
    enum err err = ERR_FORMAT;

    if (!create_mode(values, &create)) {
        return ERR_FORMAT;
    }
    op.op = create.type; /* containers and TTL nodes cannot be ephemeral */
    op.flags = create.type == OP_CREATE ? create.flags : 0;
    bytes_init(&acl, run->mem);
    bytes_init(&data, run->mem);
    create.data = data_of(run, &values[CREATE_DATA], &values[CREATE_BYTES], &data);
    if (zk_is_path(op.path) &&
        (!values[CREATE_ACL].given || zk_acl_parse(values[CREATE_ACL].text, &acl, &create.acl))) {
        bytes_init(&request, run->mem);
        client_ask_encode(&request, &create);
        err = zk_ask_send(run, call, &op, &request);
    }
    bytes_drop(&acl);
    bytes_drop(&data);
    return err;
}

enum version_param {
    VERSION_PATH,
    VERSION_VERSION,
    VERSION_PARAMS
};
static const struct guest_param delete_params[] = {
    [VERSION_PATH] = {.name = "PATH", .kind = GUEST_WORD, .flags = GUEST_PATH},
    [VERSION_VERSION] = {.name = "version",
                         .kind = GUEST_NUMBER,
                         .flags = GUEST_KEYED,
                         .standard = "-1",
                         .help = "expected version; -1 matches any"},
};

static enum err run_delete(struct guest_run *run, const struct guest_call *call)
{
    struct zk_ask op = {.op = OP_DELETE, .is_write = true, .path = call->values[VERSION_PATH].text};
    struct bytes request;

    if (!zk_is_path(op.path)) {
        return ERR_FORMAT;
    }
    bytes_init(&request, run->mem);
    client_ask_delete(&request, op.path, (int32_t)call->values[VERSION_VERSION].number);
    return zk_ask_send(run, call, &op, &request);
}

enum set_param {
    SET_PATH,
    SET_DATA,
    SET_VERSION,
    SET_BYTES,
    SET_PARAMS
};
static const struct guest_param set_params[] = {
    [SET_PATH] = {.name = "PATH", .kind = GUEST_WORD, .flags = GUEST_PATH},
    [SET_DATA] = {.name = "DATA", .kind = GUEST_TEXT, .flags = GUEST_OPTIONAL},
    [SET_VERSION] = {.name = "version",
                     .kind = GUEST_NUMBER,
                     .flags = GUEST_KEYED,
                     .standard = "-1",
                     .help = "expected version; -1 matches any"},
    [SET_BYTES] = {.name = "bytes",
                   .kind = GUEST_NUMBER,
                   .flags = GUEST_KEYED,
                   .help = "size of the data; DATA is repeated up to this size"},
};

static enum err run_set(struct guest_run *run, const struct guest_call *call)
{
    struct zk_ask op = {.op = OP_SET_DATA, .is_write = true, .path = call->values[SET_PATH].text};
    struct bytes request;
    struct bytes data;

    if (!zk_is_path(op.path)) {
        return ERR_FORMAT;
    }
    bytes_init(&request, run->mem);
    bytes_init(&data, run->mem);
    client_ask_set(&request, op.path,
                   data_of(run, &call->values[SET_DATA], &call->values[SET_BYTES], &data),
                   (int32_t)call->values[SET_VERSION].number);
    bytes_drop(&data);
    return zk_ask_send(run, call, &op, &request);
}

/* ---- get, exists, ls ---- */

enum read_param {
    READ_PATH,
    READ_W,
    READ_PARAMS
};
static const struct guest_param read_params[] = {
    [READ_PATH] = {.name = "PATH", .kind = GUEST_WORD, .flags = GUEST_PATH},
    [READ_W] = {.name = "-w", .kind = GUEST_FLAG, .help = "set a watch"},
};

static enum err run_read(struct guest_run *run, const struct guest_call *call, int32_t what)
{
    struct zk_ask op = {
        .op = what, .path = call->values[READ_PATH].text, .watch = call->values[READ_W].given};
    struct bytes request;

    if (!zk_is_path(op.path)) {
        return ERR_FORMAT;
    }
    bytes_init(&request, run->mem);
    client_ask_read(&request, what, op.path, op.watch);
    return zk_ask_send(run, call, &op, &request);
}

static enum err run_get(struct guest_run *run, const struct guest_call *call)
{
    return run_read(run, call, OP_GET_DATA);
}

static enum err run_exists(struct guest_run *run, const struct guest_call *call)
{
    return run_read(run, call, OP_EXISTS);
}

static enum err run_ls(struct guest_run *run, const struct guest_call *call)
{
    return run_read(run, call, OP_GET_CHILDREN);
}

/* ---- sync, and the session ---- */

static const struct guest_param sync_params[] = {
    {.name = "PATH", .kind = GUEST_WORD, .flags = GUEST_OPTIONAL | GUEST_PATH}};

static enum err run_plain(struct guest_run *run, const struct guest_call *call, int32_t what,
                          struct span path)
{
    struct zk_ask op = {.op = what, .path = path};
    struct bytes request;

    bytes_init(&request, run->mem);
    client_ask_plain(&request, what, path);
    return zk_ask_send(run, call, &op, &request);
}

static enum err run_sync(struct guest_run *run, const struct guest_call *call)
{
    return run_plain(run, call, OP_SYNC,
                     call->values[0].given ? call->values[0].text : span_text("/"));
}

static enum err run_close(struct guest_run *run, const struct guest_call *call)
{
    return run_plain(run, call, OP_CLOSE_SESSION, (struct span){0});
}

static enum err run_reopen(struct guest_run *run, const struct guest_call *call)
{
    return run_plain(run, call, CLIENT_OP_OPEN, (struct span){0});
}

static const struct guest_param move_params[] = {{.name = "SERVER", .kind = GUEST_ROLE}};

static enum err run_move(struct guest_run *run, const struct guest_call *call)
{
    uint32_t server = guest_set_next(&call->values[0].set, 0);
    char buffer[48];
    struct text text;

    if (server == SIM_NONE || guest_is_client(run, server)) {
        return ERR_MISSING;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, sim_name(run->sim, server));
    text_str(&text, ":2181");
    return run_plain(run, call, CLIENT_OP_MOVE, span_make(buffer, text.len));
}

#define PARAMS(array) (array), ARRAY_COUNT(array)

const struct guest_verb zk_verbs[] = {
    {"create", GUEST_ON_CLIENT, true, true, PARAMS(create_params),
     "create the znode {PATH}[ with the data {DATA}][ of {bytes} bytes][ as an ephemeral "
     "node{-e}][ with a sequence number{-s}][ as a container{-c}][ with a TTL of {ttl}][ with the "
     "ACL {acl}]",
     run_create},
    {"set", GUEST_ON_CLIENT, true, true, PARAMS(set_params),
     "set the data of {PATH}[ to {DATA}][ of {bytes} bytes] if its version is {version} (-1: any)",
     run_set},
    {"delete", GUEST_ON_CLIENT, true, true, PARAMS(delete_params),
     "delete {PATH} if its version is {version} (-1: any)", run_delete},
    {"get", GUEST_ON_CLIENT, true, false, PARAMS(read_params),
     "read the data of {PATH}[ and set a watch{-w}]", run_get},
    {"exists", GUEST_ON_CLIENT, true, false, PARAMS(read_params),
     "check whether {PATH} exists[ and set a watch{-w}]", run_exists},
    {"ls", GUEST_ON_CLIENT, true, false, PARAMS(read_params),
     "list the children of {PATH}[ and set a watch{-w}]", run_ls},
    {"sync", GUEST_ON_CLIENT, true, false, PARAMS(sync_params),
     "sync[ {PATH}]: wait until the server has caught up with the leader's commits", run_sync},
    {"close", GUEST_ON_CLIENT, true, true, NULL, 0, "close the session", run_close},
    {"reopen", GUEST_ON_CLIENT, true, false, NULL, 0, "open a new session", run_reopen},
    {"move", GUEST_ON_CLIENT, true, false, PARAMS(move_params),
     "reconnect to {SERVER} with the same session", run_move},
    {"reconfig", GUEST_ON_CLIENT, true, true, zk_reconfig_params, 4,
     "change the membership[, adding {add}][, removing {remove}][ to {members}][ if the "
     "configuration version is still {version}]",
     zk_run_reconfig},
    {"hosts", GUEST_ON_CLIENT, true, false, zk_hosts_params, 1,
     "replace the server list with {SERVERS}, and disconnect if the current server is not in it",
     zk_run_hosts},
    {"hand-over", GUEST_ON_SERVER, false, false, PARAMS(zk_caller_params),
     "transfer the leadership to another server, if this server is the leader", zk_run_hand_over},
    {"shutdown", GUEST_ON_SERVER, false, false, NULL, 0,
     "stop as on SIGTERM: transfer the leadership if it is the leader, disconnect its clients, "
     "then exit",
     zk_run_shutdown},
    {"shed", GUEST_ON_SERVER, false, false, PARAMS(zk_shed_params),
     "close {PERCENTAGE} of its client connections", zk_run_shed},
    ZK_VERB_FORGIVE,
    ZK_VERB_INITIALIZE,
    ZK_VERBS_OPS,
    ZK_VERBS_RECIPES,
    ZK_VERBS_FORK,
    ZK_VERB_CONNECTION,
    ZK_VERBS_SASL,
    {"admin", GUEST_ON_SERVER, false, false, PARAMS(zk_query_params),
     "execute the four-letter word or admin command {NAME}[, whose response comes in pieces{-p}]",
     zk_run_query},
    {"take-backup", GUEST_ON_SERVER, false, false, PARAMS(zk_caller_params),
     "take a snapshot, which the operator keeps as the backup", zk_run_backup},
    {"restore-backup", GUEST_ON_SERVER, false, false, PARAMS(zk_restore_backup_params),
     "restore its tree from {length} of the backup[, with a corrupt byte at {flip}][, in a "
     "request that is interrupted{-i}]",
     zk_run_restore_backup},
    {"copy-backup", GUEST_ON_NONE, false, false, PARAMS(zk_copy_backup_params),
     "copy the backup to the data directory of {WHO}", zk_run_copy_backup},
    {"origin", GUEST_ON_NONE, false, false, PARAMS(zk_origin_params),
     "let the later connections of {CLIENT} come[ from {address}][ with the certificate of "
     "{certificate}]",
     zk_run_origin},
    {"limit-tree", GUEST_ON_NONE, false, false, PARAMS(zk_limit_tree_params),
     "limit the tree of {WHO} to {BYTES} bytes from the next start on", zk_run_limit_tree},
};
static_assert(ARRAY_COUNT(zk_verbs) == ZK_VERBS, "zk_tables.h knows how many");
