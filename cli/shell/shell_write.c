#include "cli/shell/shell.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* shell_write.c - commands that change nodes. */

#define BATCH_DEFAULT 1000
#define TTL_MAX_MS    INT64_C(0xffffffffff) /* 40 bits, EphemeralType.TTL */

static int write_complain(const char *message)
{
    fprintf(stderr, "%s\n", message);
    return SHELL_FAILED;
}

/* ---- create ---- */

enum {
    CREATE_EPHEMERAL,
    CREATE_SEQUENTIAL,
    CREATE_CONTAINER,
    CREATE_TTL
};

static int create_check(const struct shell_args *args, int64_t *ttl_ms)
{
    const char *ttl = args->values[CREATE_TTL];
    int64_t value = 0;

    if (args->given[CREATE_CONTAINER] &&
        (args->given[CREATE_EPHEMERAL] || args->given[CREATE_SEQUENTIAL])) {
        return write_complain("-c cannot be combined with -s or -e. Containers cannot be "
                              "ephemeral or sequential.");
    }
    if (ttl != NULL && text_parse_i64(span_text(ttl), &value) != ERR_OK) {
        return write_complain("-t argument must be a long value");
    }
    if (ttl != NULL && args->given[CREATE_EPHEMERAL]) {
        return write_complain("TTLs cannot be used with Ephemeral znodes");
    }
    if (ttl != NULL && args->given[CREATE_CONTAINER]) {
        return write_complain("TTLs cannot be used with Container znodes");
    }
    if (ttl != NULL && (value <= 0 || value > TTL_MAX_MS)) {
        fprintf(stderr, "ttl must be positive and cannot be larger than: %" PRId64 "\n",
                TTL_MAX_MS);
        return SHELL_FAILED;
    }
    *ttl_ms = value;
    return SHELL_OK;
}

static enum zk_mode create_mode(const struct shell_args *args)
{
    bool ttl = args->given[CREATE_TTL];

    if (args->given[CREATE_EPHEMERAL]) {
        return args->given[CREATE_SEQUENTIAL] ? MODE_EPHEMERAL_SEQUENTIAL : MODE_EPHEMERAL;
    }
    if (args->given[CREATE_SEQUENTIAL]) {
        return ttl ? MODE_PERSISTENT_SEQUENTIAL_TTL : MODE_PERSISTENT_SEQUENTIAL;
    }
    if (args->given[CREATE_CONTAINER]) {
        return MODE_CONTAINER;
    }
    return ttl ? MODE_PERSISTENT_TTL : MODE_PERSISTENT;
}

static int create_fail(int32_t code, const char *path)
{
    if (code == ZK_EPHEMERALONLOCALSESSION) {
        fprintf(stderr, "Unable to create ephemeral node on a local session\n");
    }
    if (code == ZK_INVALIDACL) {
        fprintf(stderr, "KeeperErrorCode = %s%s%s\n", shell_code_text(code),
                path != NULL ? " for " : "", path != NULL ? path : "");
    }
    return shell_fail(code, path);
}

int shell_do_create(struct shell *shell, const struct shell_args *args)
{
    const char *path = args->words[1];
    struct wire_request request = {.type = OP_CREATE, .path = span_text(path)};
    struct client_answer answer;
    struct bytes raw;
    int64_t ttl_ms = 0;
    int32_t code;

    if (create_check(args, &ttl_ms) != SHELL_OK) {
        return SHELL_FAILED;
    }
    request.flags = (int32_t)create_mode(args);
    request.data = args->count > 2 ? span_text(args->words[2]) : wire_null();
    if (request.flags == MODE_CONTAINER) {
        request.type = OP_CREATE_CONTAINER;
    } else if (args->given[CREATE_TTL]) {
        request.type = OP_CREATE_TTL;
        request.ttl_ms = ttl_ms;
    }
    bytes_init(&raw, &shell->heap.mem);
    request.acl = args->count > 3 ? shell_parse_acl(args->words[3], &raw) : acl_open();
    if (!shell_path_check(path, args->given[CREATE_SEQUENTIAL])) {
        bytes_drop(&raw);
        return SHELL_FAILED;
    }
    if (request.acl.count == 0) {
        bytes_drop(&raw);
        return create_fail(ZK_INVALIDACL, NULL); /* as Apache's client, without a request */
    }
    code = shell_ask(shell, &request, &answer);
    bytes_drop(&raw);
    if (code != ZK_OK) {
        return create_fail(code, path);
    }
    fprintf(stderr, "Created %.*s\n", (int)answer.reply.path.len,
            (const char *)answer.reply.path.at);
    return SHELL_OK;
}

/* ---- set, delete ---- */

/* The value of -v; the default is -1, any version. */
static bool write_version(const struct shell_args *args, uint32_t option, int64_t *version)
{
    *version = -1;
    return args->values[option] == NULL ||
           shell_number("-v", args->values[option], INT32_MIN, INT32_MAX, version);
}

enum {
    SET_STAT,
    SET_VERSION,
    SET_RECURSIVE,             /* of setAcl */
    SET_BASE64 = SET_RECURSIVE /* of set */
};

/* As in Java, the padding is optional, and no other character is skipped. */
static bool write_decode_base64(const char *text, struct bytes *data)
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    static const char *const paddings[] = {"", NULL, "==", "="};
    size_t count = strspn(text, digits);
    const char *padding = paddings[count % 4];
    uint32_t bits = 0;

    if (padding == NULL || (text[count] != '\0' && strcmp(text + count, padding) != 0)) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        bits = (bits & 0xff) << 6 | (uint32_t)(strchr(digits, text[i]) - digits);
        if (i % 4 > 0) {
            bytes_u8(data, (uint8_t)(bits >> (6 - i % 4 * 2)));
        }
    }
    return true;
}

static int write_set(struct shell *shell, const struct shell_args *args, struct span data)
{
    const char *path = args->words[1];
    struct client_answer answer;
    int64_t version;
    int32_t code;

    if (!write_version(args, SET_VERSION, &version) || !shell_path_check(path, false)) {
        return SHELL_FAILED;
    }
    code = shell_ask(shell,
                     &(struct wire_request){.type = OP_SET_DATA,
                                            .path = span_text(path),
                                            .data = data,
                                            .version = (int32_t)version},
                     &answer);
    if (code != ZK_OK) {
        return shell_fail(code, path);
    }
    if (args->given[SET_STAT]) {
        shell_print_stat(&answer.reply.stat);
    }
    return SHELL_OK;
}

int shell_do_set(struct shell *shell, const struct shell_args *args)
{
    struct bytes data;
    int result;

    if (!args->given[SET_BASE64] || args->words[2][0] == '\0') {
        return write_set(shell, args, span_text(args->words[2]));
    }
    bytes_init(&data, &shell->heap.mem);
    if (!write_decode_base64(args->words[2], &data)) {
        result = write_complain("-b: the data is not valid base64; it must be one word without "
                                "line breaks, as `base64 -w0` prints it");
    } else if (data.failed) {
        result = write_complain("terrarium: cli: out of memory");
    } else {
        result = write_set(shell, args, bytes_span(&data));
    }
    bytes_drop(&data);
    return result;
}

int shell_do_delete(struct shell *shell, const struct shell_args *args)
{
    const char *path = args->words[1];
    struct client_answer answer;
    int64_t version;
    int32_t code;

    if (args->count > 2) {
        fprintf(stderr, "'delete path [version]' has been deprecated. Please use 'delete [-v "
                        "version] path' instead.\n");
    }
    if (!write_version(args, 0, &version) || !shell_path_check(path, false)) {
        return SHELL_FAILED;
    }
    code = shell_ask(shell,
                     &(struct wire_request){
                         .type = OP_DELETE, .path = span_text(path), .version = (int32_t)version},
                     &answer);
    return code == ZK_OK ? SHELL_OK : shell_fail(code, path);
}

/* ---- deleteall ---- */

struct delete_list {
    uint32_t count, room;
    char **paths;
};

static bool delete_list_add(struct delete_list *list, char *path)
{
    if (path == NULL) {
        return false;
    }
    if (list->count == list->room) {
        uint32_t capacity = list->room == 0 ? 64 : 2 * list->room;
        char **paths = realloc(list->paths, capacity * sizeof *paths);

        if (paths == NULL) {
            free(path);
            return false;
        }
        list->paths = paths;
        list->room = capacity;
    }
    list->paths[list->count++] = path;
    return true;
}

/* List every node at and below a path, level by level, like ZKUtil.listSubTreeBFS. */
static int delete_list_fill(struct shell *shell, struct delete_list *list)
{
    for (uint32_t at = 0; at < list->count; at++) {
        struct client_answer answer;
        struct shell_names names;
        bool fine = true;
        int32_t code = shell_ask_path(shell, OP_GET_CHILDREN, list->paths[at], &answer);

        if (code != ZK_OK) {
            return shell_fail(code, list->paths[at]);
        }
        if (!shell_names_take(&names, &answer.reply.strings)) {
            return SHELL_FAILED;
        }
        for (uint32_t i = 0; i < names.count && fine; i++) {
            fine = delete_list_add(list, shell_path_join(list->paths[at], names.at[i]));
        }
        shell_names_drop(&names);
        if (!fine) {
            return write_complain("terrarium: cli: out of memory");
        }
    }
    return SHELL_OK;
}

/* Delete the leaves first, in multis of `batch` nodes. False: one of them failed. */
static bool delete_list_run(struct shell *shell, const struct delete_list *list, int64_t batch)
{
    uint32_t left = list->count;

    while (left > 0) {
        struct client_answer answer;

        bytes_clear(&shell->ask);
        bytes_i32(&shell->ask, OP_MULTI);
        for (int64_t i = 0; left > 0 && i < batch; i++) {
            wire_multi_put(&shell->ask,
                           &(struct wire_request){.type = OP_DELETE,
                                                  .path = span_text(list->paths[--left]),
                                                  .version = -1});
        }
        wire_multi_end(&shell->ask);
        blocking_client_ask(shell->link, bytes_span(&shell->ask), &answer);
        if (answer.code != ZK_OK) {
            return false;
        }
    }
    return true;
}

/* Without batches, the message can name the node that cannot be deleted. */
static int delete_list_run_singly(struct shell *shell, const struct delete_list *list)
{
    for (uint32_t left = list->count; left > 0; left--) {
        const char *path = list->paths[left - 1];
        const struct wire_request request = {
            .type = OP_DELETE, .path = span_text(path), .version = -1};
        struct client_answer answer;
        int32_t code = shell_ask(shell, &request, &answer);

        if (code != ZK_OK) {
            return shell_fail(code, path);
        }
    }
    return SHELL_OK;
}

int shell_do_delete_all(struct shell *shell, const struct shell_args *args)
{
    struct delete_list list = {0};
    int64_t batch = BATCH_DEFAULT;
    int result;

    if (args->values[0] != NULL && (text_parse_i64(span_text(args->values[0]), &batch) != ERR_OK ||
                                    batch < INT32_MIN || batch > INT32_MAX)) {
        return write_complain("-b argument must be an int value");
    }
    if (!shell_path_check(args->words[1], false)) {
        return SHELL_FAILED;
    }
    result = delete_list_add(&list, strdup(args->words[1])) ? delete_list_fill(shell, &list)
                                                            : SHELL_FAILED;
    if (result == SHELL_OK && batch <= 0) {
        result = delete_list_run_singly(shell, &list);
    } else if (result == SHELL_OK && !delete_list_run(shell, &list, batch)) {
        fprintf(stderr, "Failed to delete some node(s) in the subtree!\n");
        result = SHELL_FAILED;
    }
    for (uint32_t i = 0; i < list.count; i++) {
        free(list.paths[i]);
    }
    free(list.paths);
    return result;
}

/* ---- setAcl ---- */

struct set_acl {
    struct acl_list acl;
    int32_t version;
};

static int32_t set_acl_ask(struct shell *shell, const struct set_acl *set, const char *path,
                           struct client_answer *answer)
{
    return shell_ask(
        shell,
        &(struct wire_request){
            .type = OP_SET_ACL, .path = span_text(path), .acl = set->acl, .version = set->version},
        answer);
}

static bool set_acl_visit(struct shell *shell, void *context, const char *path)
{
    const struct set_acl *set = context;
    struct client_answer answer;
    int32_t code = set_acl_ask(shell, set, path, &answer);

    if (code != ZK_OK) {
        printf("KeeperErrorCode = %s for %s", shell_code_text(code), path); /* no newline */
    }
    return true;
}

static int set_acl_one(struct shell *shell, const struct set_acl *set, const char *path,
                       bool with_stat)
{
    struct client_answer answer;
    int32_t code = set_acl_ask(shell, set, path, &answer);

    if (code != ZK_OK) {
        return shell_fail(code, path);
    }
    if (with_stat) {
        shell_print_stat(&answer.reply.stat);
    }
    return SHELL_OK;
}

int shell_do_set_acl(struct shell *shell, const struct shell_args *args)
{
    const char *path = args->words[1];
    struct set_acl set = {0};
    struct bytes raw;
    int64_t version;
    int result;

    bytes_init(&raw, &shell->heap.mem);
    set.acl = shell_parse_acl(args->words[2], &raw);
    if (!write_version(args, SET_VERSION, &version) || !shell_path_check(path, false)) {
        result = SHELL_FAILED;
    } else if (set.acl.count == 0) {
        result = shell_fail(ZK_INVALIDACL, NULL);
    } else {
        set.version = (int32_t)version;
        result = args->given[SET_RECURSIVE] ? shell_walk(shell, path, false, set_acl_visit, &set)
                                            : set_acl_one(shell, &set, path, args->given[SET_STAT]);
    }
    bytes_drop(&raw);
    return result;
}

/* ---- addauth ---- */

int shell_do_add_auth(struct shell *shell, const struct shell_args *args)
{
    struct wire_request request = {
        .type = OP_AUTH,
        .data = args->count > 2 ? span_text(args->words[2]) : wire_null(),
        .scheme = span_text(args->words[1]),
    };
    struct client_answer answer;

    if (blocking_client_get_state(shell->link) == BLOCKING_CLIENT_CONNECTED) {
        (void)shell_ask(shell, &request, &answer); /* an event reports a failure */
        return SHELL_OK;
    }
    bytes_clear(&shell->ask);
    client_ask_encode(&shell->ask, &request);
    blocking_client_post(shell->link, bytes_span(&shell->ask)); /* again, for later connections */
    return SHELL_OK;
}
