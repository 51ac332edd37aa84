/* kv_client.c - the client program that makes a ZooKeeper ensemble a `kv` service.
 *
 * It reads the requests of docs/your-system/servers.md, and keeps one session for each server.
 * A key is a znode whose data is the value. Each read follows a sync, so it is linearizable. */
#include "base/ensure.h"
#include "base/json.h"
#include "client/terrarium.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>

#define SERVERS_MAX 9

/* The errors have Maelstrom's codes. */
enum outcome {
    OUTCOME_OK = 0,
    OUTCOME_NO_EFFECT = 11,
    OUTCOME_UNKNOWN = 13,
    OUTCOME_MISMATCH = 22
};

struct request {
    char server[16], type[16], path[64];
    int64_t id, value, from, to;
    int timeout_ms;
};

struct znode {
    bool exists;
    int32_t version;
    int64_t value;
};

/* A missing member counts as 0. */
static int64_t member_number(const struct json_value *object, const char *name)
{
    struct json_value member = json_member(object, name);
    int64_t number = 0;

    return json_number(&member, &number) ? number : 0;
}

static void copy_text(char *to, size_t capacity, struct json_value from)
{
    (void)snprintf(to, capacity, "%.*s", (int)from.text.len, (const char *)from.text.at);
}

static struct request request_parse(const char *line)
{
    struct request request = {.path = "/"};
    struct json_reader in;
    struct json_value value;
    struct span key;

    json_open_line(&in, span_make(line, strcspn(line, "\n")));
    while (json_next_member(&in, &key, &value)) {
        if (span_is(key, "dest")) {
            copy_text(request.server, sizeof request.server, value);
        } else if (span_is(key, "body")) {
            copy_text(request.type, sizeof request.type, json_member(&value, "type"));
            copy_text(request.path + 1, sizeof request.path - 1, json_member(&value, "key"));
            request.id = member_number(&value, "msg_id");
            request.value = member_number(&value, "value");
            request.from = member_number(&value, "from");
            request.to = member_number(&value, "to");
            request.timeout_ms = (int)member_number(&value, "timeout_ms");
        }
    }
    return request;
}

static bool znode_read(struct terrarium *session, const char *path, struct znode *znode)
{
    struct terrarium_request sync = {.op = TERRARIUM_SYNC, .path = path};
    struct terrarium_reply *reply = NULL;
    int code = terrarium_do(session, &sync, NULL);

    if (code != TERRARIUM_OK) {
        return false;
    }
    code = terrarium_get(session, path, &reply);
    if (code == TERRARIUM_OK) {
        ENSURE(reply->data_len == sizeof znode->value);
        *znode = (struct znode){.exists = true, .version = reply->stat->version};
        memcpy(&znode->value, reply->data, sizeof znode->value);
    }
    terrarium_reply_free(reply);
    return code == TERRARIUM_OK || code == TERRARIUM_NONODE;
}

/* Write the value if the znode is still as `expected` describes it. */
static enum outcome znode_write(struct terrarium *session, const char *path, int64_t value,
                                struct znode expected)
{
    int code = expected.exists
                   ? terrarium_set(session, path, &value, sizeof value, expected.version)
                   : terrarium_create(session, path, &value, sizeof value, TERRARIUM_PERSISTENT);

    if (code == TERRARIUM_NONODE || code == TERRARIUM_NODEEXISTS || code == TERRARIUM_BADVERSION) {
        return OUTCOME_NO_EFFECT;
    }
    return code == TERRARIUM_OK ? OUTCOME_OK : OUTCOME_UNKNOWN;
}

static enum outcome request_run(struct terrarium *session, const struct request *request,
                                struct znode *found)
{
    if (strcmp(request->type, "write") == 0) {
        struct znode any = {.exists = true, .version = TERRARIUM_ANY_VERSION};
        enum outcome outcome = znode_write(session, request->path, request->value, any);

        return outcome == OUTCOME_NO_EFFECT
                   ? znode_write(session, request->path, request->value, (struct znode){0})
                   : outcome;
    }
    if (!znode_read(session, request->path, found)) {
        return OUTCOME_UNKNOWN;
    }
    if (strcmp(request->type, "read") == 0) {
        return OUTCOME_OK;
    }
    return found->value == request->from ? znode_write(session, request->path, request->to, *found)
                                         : OUTCOME_MISMATCH;
}

static void *session_close(void *session)
{
    terrarium_close(session);
    return NULL;
}

/* Closing can take a second, which must not delay the next request. */
static void session_abandon(struct terrarium **session)
{
    pthread_t thread;

    ENSURE(pthread_create(&thread, NULL, session_close, *session) == 0);
    ENSURE(pthread_detach(thread) == 0);
    *session = NULL;
}

static enum outcome session_call(struct terrarium **session, const struct request *request,
                                 struct znode *found)
{
    struct terrarium_options options = {.hosts = request->server,
                                        .patience_ms = request->timeout_ms};
    enum outcome outcome;

    if (*session == NULL) {
        *session = terrarium_open(&options, NULL);
        ENSURE(*session != NULL);
    }
    if (terrarium_wait_connected(*session, request->timeout_ms / 2) != TERRARIUM_OK) {
        session_abandon(session);
        /* The check `program-hang` would take a refused read for a response of the server. */
        return strcmp(request->type, "read") == 0 ? OUTCOME_UNKNOWN : OUTCOME_NO_EFFECT;
    }
    outcome = request_run(*session, request, found);
    if (outcome == OUTCOME_UNKNOWN) {
        session_abandon(session);
    }
    return outcome;
}

static void reply_print(const struct request *request, enum outcome outcome, int64_t value)
{
    printf("{\"body\":{\"in_reply_to\":%" PRId64 ",\"value\":%" PRId64, request->id, value);
    if (outcome == OUTCOME_OK) {
        printf(",\"type\":\"%s_ok\"}}\n", request->type);
    } else {
        printf(",\"type\":\"error\",\"code\":%d}}\n", (int)outcome);
    }
    (void)fflush(stdout);
}

int main(void)
{
    struct terrarium *sessions[SERVERS_MAX] = {0};
    char line[512];

    while (fgets(line, sizeof line, stdin) != NULL) {
        struct request request = request_parse(line);
        int index = request.server[1] - '1';
        struct znode found = {0};
        enum outcome outcome;

        ENSURE(index >= 0 && index < SERVERS_MAX);
        outcome = session_call(&sessions[index], &request, &found);
        reply_print(&request, outcome, found.value);
    }
    return 0;
}
