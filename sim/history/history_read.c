#include "base/encoding.h"
#include "base/json.h"
#include "sim/history/history_edn.h"

#include <inttypes.h>

/* history_read.c - reads a history from JSON lines (docs/reference/formats/service-history.md). It
 * passes Jepsen's formats on to history_jepsen.c. */

#define READ_HEADER_BYTES_MAX 4096u

#define READ_MEMBER_MAP(X)  \
    X(HISTORY, "history")   \
    X(VERSION, "version")   \
    X(SERVICE, "service")   \
    X(TIME, "time_us")      \
    X(CLIENT, "client")     \
    X(TYPE, "type")         \
    X(OP, "op")             \
    X(KEY, "key")           \
    X(EXPECTED, "expected") \
    X(VALUE, "value")       \
    X(RESULT, "result")
enum read_member {
#define X(name, text) READ_##name,
    READ_MEMBER_MAP(X)
#undef X
    READ_MEMBER_COUNT
};
static const char *const member_names[] = {
#define X(name, text) text,
    READ_MEMBER_MAP(X)
#undef X
};

struct read {
    struct history_ops *history;
    struct history_problem *problem;
    struct text why;
    enum err err;
    struct span line;
    bool unterminated; /* the file ends without a newline after `line` */
    struct json_value members[READ_MEMBER_COUNT];
    bool present[READ_MEMBER_COUNT];
    struct bytes client, key; /* without escapes */
    int64_t *values;
    uint32_t value_room;
    uint64_t time_us;
};

/* Take the next line that is not blank from *rest. *number counts all lines. */
static bool read_next_line(struct span *rest, uint32_t *number, struct span *line)
{
    while (rest->len > 0) {
        const uint8_t *end = memchr(rest->at, '\n', rest->len);
        size_t len = end == NULL ? rest->len : (size_t)(end - rest->at) + 1;

        *line = span_make(rest->at, end == NULL ? len : len - 1);
        *rest = span_make(rest->at + len, rest->len - len);
        ++*number;
        if (text_trim(*line).len > 0) {
            return true;
        }
    }
    return false;
}

/* Begin the message of the first error, at a member or else at the start of the line. */
static struct text *read_fail(struct read *read, enum read_member member)
{
    read->err = ERR_FORMAT;
    read->problem->column = 1;
    if (member < READ_MEMBER_COUNT && read->present[member]) {
        read->problem->column += (uint32_t)(read->members[member].text.at - read->line.at);
    }
    return &read->why;
}

static bool read_members(struct read *read)
{
    struct json_reader in;
    struct json_value value;
    struct span name;

    memset(read->present, 0, sizeof(read->present));
    json_open_line(&in, read->line);
    while (json_next_member(&in, &name, &value)) {
        enum read_member member = READ_HISTORY;

        while (member < READ_MEMBER_COUNT && !span_is(name, member_names[member])) {
            member++;
        }
        if (member < READ_MEMBER_COUNT && read->present[member]) {
            text_format(read_fail(read, member), "\"%s\" appears twice", member_names[member]);
            return false;
        }
        if (member < READ_MEMBER_COUNT) {
            read->members[member] = value;
            read->present[member] = true;
        }
    }
    if (in.wrong != NULL) {
        text_str(read_fail(read, READ_MEMBER_COUNT), in.wrong);
        read->problem->column = json_column(&in, read->line);
        if (read->unterminated && read->line.at[read->line.len - 1] != '}') {
            text_str(&read->why, "; the file ends within this line, so it may be truncated");
        }
    }
    return in.wrong == NULL;
}

static bool read_require(struct read *read, enum read_member member)
{
    if (!read->present[member]) {
        text_format(read_fail(read, member), "\"%s\" is missing", member_names[member]);
    }
    return read->present[member];
}

static bool read_is(const struct read *read, enum read_member member, const char *word)
{
    return read->present[member] && read->members[member].kind == JSON_STRING &&
           span_is(read->members[member].text, word);
}

static bool read_number(struct read *read, enum read_member member, int64_t *number)
{
    if (!read_require(read, member)) {
        return false;
    }
    if (read->members[member].kind != JSON_NUMBER ||
        text_parse_i64(read->members[member].text, number) != ERR_OK) {
        text_format(read_fail(read, member), "\"%s\" must be a signed 64-bit integer",
                    member_names[member]);
        return false;
    }
    return true;
}

static bool read_name(struct read *read, enum read_member member, struct bytes *name)
{
    const struct json_value *value = &read->members[member];

    bytes_clear(name);
    if (!read_require(read, member)) {
        return false;
    }
    if ((value->kind != JSON_STRING && value->kind != JSON_NUMBER) ||
        !json_unescape(value->text, name) || name->len > HISTORY_NAME_BYTES_MAX) {
        text_format(read_fail(read, member), "\"%s\" must be a string of at most %u bytes",
                    member_names[member], HISTORY_NAME_BYTES_MAX);
    }
    read->err = name->failed ? ERR_MEMORY : read->err;
    return read->err == ERR_OK;
}

static bool read_values(struct read *read, struct history_reply *reply)
{
    struct json_reader in = {0};
    struct json_value item;
    bool good;

    if (!read_require(read, READ_RESULT)) {
        return false;
    }
    good = read->members[READ_RESULT].kind == JSON_LIST;
    if (good) {
        json_open(&in, &read->members[READ_RESULT]);
    }
    while (good && json_next_item(&in, &item)) {
        if (!mem_reserve(read->history->mem, &read->values, &read->value_room, reply->value_count,
                         sizeof(int64_t))) {
            read->err = ERR_MEMORY;
            return false;
        }
        good = item.kind == JSON_NUMBER &&
               text_parse_i64(item.text, &read->values[reply->value_count++]) == ERR_OK;
    }
    if (!good || in.wrong != NULL) {
        text_str(read_fail(read, READ_RESULT),
                 "\"result\" must be a list of signed 64-bit integers");
    }
    reply->values = read->values;
    return read->err == ERR_OK;
}

static void read_header(struct read *read)
{
    enum history_service service = HISTORY_KV;
    int64_t version = 0;

    if (!read_is(read, READ_HISTORY, "service")) {
        text_str(read_fail(read, READ_HISTORY),
                 "expected a header such as {\"history\":\"service\",\"version\":1,"
                 "\"service\":\"kv\"}");
        if (read->present[READ_HISTORY] && read->members[READ_HISTORY].kind == JSON_NUMBER) {
            text_str(&read->why, "; check a ZooKeeper history with a separate command");
        }
        return;
    }
    if (!read_number(read, READ_VERSION, &version)) {
        return;
    }
    while (service < HISTORY_SERVICE_COUNT &&
           !read_is(read, READ_SERVICE, history_service_name(service))) {
        service++;
    }
    if (version != 1) {
        text_format(read_fail(read, READ_VERSION),
                    "the file has version %" PRId64 ", but this program reads only version 1",
                    version);
    } else if (service == HISTORY_SERVICE_COUNT) {
        text_str(read_fail(read, READ_SERVICE),
                 "\"service\" must be \"kv\", \"log\", \"set\", \"counter\" or \"lock\"");
    } else {
        read->history->service = service;
    }
}

static bool read_function(struct read *read, enum history_function *found)
{
    enum history_service service = read->history->service;
    const char *before = ": ";

    for (*found = HISTORY_GET; *found < HISTORY_FUNCTION_COUNT; ++*found) {
        if (history_members(service, *found) != 0 &&
            read_is(read, READ_OP, history_function_name(*found))) {
            return true;
        }
    }
    text_format(read_fail(read, READ_OP), "\"op\" must be an operation of the service %s",
                history_service_name(service));
    for (enum history_function each = HISTORY_GET; each < HISTORY_FUNCTION_COUNT; each++) {
        if (history_members(service, each) != 0) {
            text_format(&read->why, "%s\"%s\"", before, history_function_name(each));
            before = ", ";
        }
    }
    return false;
}

static bool read_time(struct read *read)
{
    int64_t time_us = (int64_t)read->time_us;

    if (read->present[READ_TIME] && !read_number(read, READ_TIME, &time_us)) {
        return false;
    }
    if (time_us < 0) {
        text_str(read_fail(read, READ_TIME), "\"time_us\" must not be negative");
        return false;
    }
    if (time_us < (int64_t)read->time_us) {
        text_format(read_fail(read, READ_TIME),
                    "\"time_us\" must be at least %" PRIu64 ": the lines must be in the order in "
                    "which the events happened",
                    read->time_us);
        return false;
    }
    read->time_us = (uint64_t)time_us;
    return true;
}

/* Every line repeats the whole call, so that a completion can be matched with its invocation. */
static bool read_call(struct read *read, struct history_call *call)
{
    uint32_t members;

    if (!read_time(read) || !read_name(read, READ_CLIENT, &read->client) ||
        !read_function(read, &call->function)) {
        return false;
    }
    members = history_members(read->history->service, call->function);
    bytes_clear(&read->key);
    if (((members & HISTORY_HAS_KEY) != 0 && !read_name(read, READ_KEY, &read->key)) ||
        ((members & HISTORY_HAS_EXPECTED) != 0 &&
         !read_number(read, READ_EXPECTED, &call->expected)) ||
        ((members & HISTORY_HAS_VALUE) != 0 && !read_number(read, READ_VALUE, &call->value))) {
        return false;
    }
    if ((members & HISTORY_HAS_KEY) == 0 && read->present[READ_KEY]) {
        text_format(read_fail(read, READ_KEY), "the service %s has no keys; use one file for each",
                    history_service_name(read->history->service));
        return false;
    }
    call->client = bytes_span(&read->client);
    call->key = bytes_span(&read->key);
    call->time_us = read->time_us;
    return true;
}

static void read_invocation(struct read *read, const struct history_call *call, uint32_t open)
{
    struct history_ops *history = read->history;
    uint32_t op;

    if (open != HISTORY_NONE) {
        text_str(read_fail(read, READ_CLIENT),
                 "this client's previous operation has not completed; if it timed out, add a line "
                 "of type \"unknown\" for it");
        return;
    }
    read->err = history_invoke(history, call, &op);
    if (read->err == ERR_OK) {
        history->ops[op].invoked_line = read->problem->line;
    }
}

static void read_completion(struct read *read, const struct history_call *call, uint32_t open,
                            enum history_outcome outcome)
{
    struct history_ops *history = read->history;
    struct history_reply reply = {.outcome = outcome, .time_us = call->time_us};
    uint32_t members =
        outcome == HISTORY_OK ? history_members(history->service, call->function) : 0;
    const struct history_op *op;

    if (open == HISTORY_NONE) {
        text_str(read_fail(read, READ_CLIENT),
                 "this client has no operation to complete; a line of type \"invoke\" must come "
                 "first");
        return;
    }
    op = &history->ops[open];
    if (op->function != call->function || op->value != call->value ||
        op->expected != call->expected || !span_equal(history_name(history, op->key), call->key)) {
        text_str(read_fail(read, READ_OP),
                 "the operation or its arguments differ from those that this client invoked");
        return;
    }
    if (((members & HISTORY_HAS_RESULT) != 0 && !read_number(read, READ_RESULT, &reply.result)) ||
        ((members & HISTORY_HAS_VALUES) != 0 && !read_values(read, &reply))) {
        return;
    }
    history->ops[open].completed_line = read->problem->line;
    read->err = history_complete(history, open, &reply);
}

static void read_event(struct read *read)
{
    struct history_call call = {0};
    enum history_outcome outcome = HISTORY_UNKNOWN;
    uint32_t open;

    if (read->present[READ_HISTORY]) {
        text_str(read_fail(read, READ_HISTORY),
                 "this is a second header; keep each history in its own file");
        return;
    }
    if (!read_call(read, &call)) {
        return;
    }
    open = history_open_op(read->history, call.client);
    while (outcome < HISTORY_OUTCOME_COUNT &&
           !read_is(read, READ_TYPE, history_outcome_name(outcome))) {
        outcome++;
    }
    if (outcome < HISTORY_OUTCOME_COUNT) {
        read_completion(read, &call, open, outcome);
    } else if (read_is(read, READ_TYPE, "invoke")) {
        read_invocation(read, &call, open);
    } else {
        text_str(read_fail(read, READ_TYPE),
                 "\"type\" must be \"invoke\", \"ok\", \"failed\" or \"unknown\"");
    }
}

static enum history_look read_look_at_line(struct span line)
{
    struct json_reader in;
    struct json_value value;
    struct span name;
    bool similar = false;
    bool zookeeper = false;

    json_open_line(&in, line);
    while (json_next_member(&in, &name, &value)) {
        if (span_is(name, "history") && span_is(value.text, "service")) {
            return HISTORY_LOOK_HEADER;
        }
        similar = similar || span_is(name, "service") ||
                  (span_is(name, "type") && span_is(value.text, "invoke"));
        zookeeper = zookeeper || span_is(name, "xid") || span_is(name, "zxid") ||
                    (span_is(name, "history") && value.kind == JSON_NUMBER);
    }
    return similar && !zookeeper ? HISTORY_LOOK_SIMILAR : HISTORY_LOOK_OTHER;
}

enum history_look history_look_at(struct span text, struct mem *scratch)
{
    enum history_look look = HISTORY_LOOK_OTHER;
    struct bytes buffer;
    struct span line;
    uint32_t number = 0;

    if (edn_format_of(text) == EDN_FORMAT_LINES) { /* the first operation may come late */
        return HISTORY_LOOK_SIMILAR;
    }
    if (text.len > READ_HEADER_BYTES_MAX) {
        text.len = READ_HEADER_BYTES_MAX;
    }
    bytes_init(&buffer, scratch);
    /* The cut may have split a UTF-16 surrogate pair. */
    if (encoding_plain(&text, &buffer) != ERR_OK && text.len == READ_HEADER_BYTES_MAX) {
        text.len -= 2;
        bytes_clear(&buffer);
        (void)encoding_plain(&text, &buffer);
    }
    if (edn_format_of(text) != EDN_FORMAT_NONE) {
        look = HISTORY_LOOK_SIMILAR;
    } else if (read_next_line(&text, &number, &line)) {
        look = read_look_at_line(line);
    }
    bytes_drop(&buffer);
    return look;
}

enum err history_read(struct history_ops *history, struct mem *mem, struct span text,
                      struct span initial, struct history_problem *problem)
{
    struct read read = {.history = history, .problem = problem};
    bool header = true;

    history_ops_init(history, mem, HISTORY_KV);
    *problem = (struct history_problem){0};
    if (edn_format_of(text) != EDN_FORMAT_NONE) {
        return history_read_jepsen(history, text, initial, problem);
    }
    text_init(&read.why, problem->why, sizeof(problem->why));
    bytes_init(&read.client, mem);
    bytes_init(&read.key, mem);
    while (read.err == ERR_OK && read_next_line(&text, &problem->line, &read.line)) {
        read.unterminated = text.at == read.line.at + read.line.len;
        if (read_members(&read)) {
            (header ? read_header : read_event)(&read);
        }
        header = false;
    }
    if (header) {
        problem->line = 1;
        if (read.err == ERR_OK) {
            text_str(read_fail(&read, READ_MEMBER_COUNT), "the file is empty");
        }
    }
    bytes_drop(&read.client);
    bytes_drop(&read.key);
    mem_put(mem, read.values, read.value_room * sizeof(int64_t));
    return read.err;
}
