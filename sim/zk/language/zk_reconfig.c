/* zk_reconfig.c - verbs that change the members, and conditions about them. */
#include "sim/zk/language/zk_verbs.h"

#include <inttypes.h>

/* ---- reconfig ---- */

/* The id in "s4"; false when it is not a server. */
static bool server_id(const struct guest_run *run, struct span name, int64_t *sid)
{
    const struct zk_run *zk = run->state;
    uint32_t process = sim_find(run->sim, name);

    *sid = (int64_t)process + 1;
    return process != SIM_NONE && zk_is_server(zk, process);
}

/* "s4" or "s4:observer" as a server line; a word with '=' is copied. */
static bool put_line(const struct guest_run *run, struct span item, struct bytes *out)
{
    const uint8_t *colon = memchr(item.at, ':', item.len);
    struct span name = span_make(item.at, colon == NULL ? item.len : (size_t)(colon - item.at));
    struct span role =
        colon == NULL ? span_text("participant") : span_make(colon + 1, item.len - name.len - 1);
    char buffer[100];
    struct text text;
    int64_t sid;

    if (memchr(item.at, '=', item.len) != NULL) {
        bytes_raw(out, item.at, item.len);
        return true;
    }
    if (!server_id(run, name, &sid) || role.len > 20) {
        return false;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "server.%" PRId64 "=", sid);
    text_span(&text, name);
    text_str(&text, ":2888:3888:");
    text_span(&text, role);
    text_str(&text, ";2181");
    bytes_raw(out, buffer, text.len);
    return true;
}

/* The same for a list, with commas. */
static bool put_lines(const struct guest_run *run, struct span list, struct bytes *out)
{
    bool first = true;

    while (list.len > 0) {
        const uint8_t *comma = memchr(list.at, ',', list.len);
        size_t len = comma == NULL ? list.len : (size_t)(comma - list.at);
        struct span item = span_make(list.at, len);

        bytes_raw(out, ",", first ? 0 : 1);
        if (len == 0 || !put_line(run, item, out)) {
            return false;
        }
        first = false;
        len += comma == NULL ? 0 : 1;
        list = span_make(list.at + len, list.len - len);
    }
    return true;
}

/* Ids for a list of server names or roles such as `leader`; anything else is copied. */
static void put_ids(const struct guest_run *run, struct span list, struct bytes *out)
{
    const struct zk_run *zk = run->state;
    bool first = true;

    while (list.len > 0) {
        const uint8_t *comma = memchr(list.at, ',', list.len);
        size_t len = comma == NULL ? list.len : (size_t)(comma - list.at);
        struct span item = span_make(list.at, len);
        char buffer[24];
        struct text text;
        int64_t sid = (int64_t)zk->leader + 1;

        if ((span_is(item, "leader") && zk->leader != SIM_NONE) || server_id(run, item, &sid)) {
            text_init(&text, buffer, sizeof(buffer));
            text_i64(&text, sid);
            item = span_make(buffer, text.len);
        }
        bytes_raw(out, ",", first ? 0 : 1);
        bytes_raw(out, item.at, item.len);
        first = false;
        len += comma == NULL ? 0 : 1;
        list = span_make(list.at + len, list.len - len);
    }
}

enum reconfig_param {
    RECONFIG_ADD,
    RECONFIG_REMOVE,
    RECONFIG_MEMBERS,
    RECONFIG_VERSION
};
const struct guest_param zk_reconfig_params[4] = {
    [RECONFIG_ADD] = {.name = "add",
                      .kind = GUEST_WORD,
                      .flags = GUEST_KEYED | GUEST_PROCESSES,
                      .help = "servers to add, such as s4,s5:observer, or complete server lines "
                              "separated by commas"},
    [RECONFIG_REMOVE] = {.name = "remove",
                         .kind = GUEST_WORD,
                         .flags = GUEST_KEYED | GUEST_PROCESSES,
                         .help = "servers to remove, such as s1,s2 or leader"},
    [RECONFIG_MEMBERS] = {.name = "members",
                          .kind = GUEST_WORD,
                          .flags = GUEST_KEYED | GUEST_PROCESSES,
                          .help = "the complete new membership, in the format of add="},
    [RECONFIG_VERSION] = {.name = "version",
                          .kind = GUEST_WORD,
                          .flags = GUEST_KEYED,
                          .help =
                              "expected version of the current configuration, as EPOCH:COUNTER"},
};

enum err zk_run_reconfig(struct guest_run *run, const struct guest_call *call)
{
    const struct guest_value *values = call->values;
    struct zk_ask op = {
        .op = OP_RECONFIG, .is_write = true, .path = span_text("/zookeeper/config")};
    struct bytes add;
    struct bytes leave;
    struct bytes members;
    struct bytes request;
    int64_t version = -1;
    enum err err = ERR_FORMAT;

    bytes_init(&add, run->mem);
    bytes_init(&leave, run->mem);
    bytes_init(&members, run->mem);
    if (values[RECONFIG_REMOVE].given) {
        put_ids(run, values[RECONFIG_REMOVE].text, &leave);
    }
    if ((!values[RECONFIG_ADD].given || put_lines(run, values[RECONFIG_ADD].text, &add)) &&
        (!values[RECONFIG_MEMBERS].given ||
         put_lines(run, values[RECONFIG_MEMBERS].text, &members)) &&
        (!values[RECONFIG_VERSION].given ||
         zk_zxid_read(values[RECONFIG_VERSION].text, &version))) {
        bytes_init(&request, run->mem);
        client_ask_encode(
            &request,
            &(struct wire_request){
                .type = OP_RECONFIG,
                .reconfig = {
                    .joining = values[RECONFIG_ADD].given ? bytes_span(&add) : wire_null(),
                    .leaving = values[RECONFIG_REMOVE].given ? bytes_span(&leave) : wire_null(),
                    .members = values[RECONFIG_MEMBERS].given ? bytes_span(&members) : wire_null(),
                    .config_id = version}});
        err = zk_ask_send(run, call, &op, &request);
    }
    bytes_drop(&add);
    bytes_drop(&leave);
    bytes_drop(&members);
    return err;
}

const struct guest_param zk_hosts_params[1] = {
    {.name = "SERVERS", .kind = GUEST_WORD, .flags = GUEST_PROCESSES}};

/* "s1,s4", with the port added to each name that has none. */
enum err zk_run_hosts(struct guest_run *run, const struct guest_call *call)
{
    struct zk_ask op = {.op = CLIENT_OP_HOSTS, .path = call->values[0].text};
    struct bytes request;

    bytes_init(&request, run->mem);
    client_ask_plain(&request, CLIENT_OP_HOSTS, op.path);
    return zk_ask_send(run, call, &op, &request);
}

/* ---- conditions ---- */

const struct guest_param zk_members_params[4] = {
    {.name = "MEMBERS", .kind = GUEST_TEXT, .flags = GUEST_PROCESSES},
    {.name = "at", .kind = GUEST_CHOICE, .flags = GUEST_OPTIONAL, .words = "at"},
    {.name = "WHO", .kind = GUEST_ROLE, .flags = GUEST_OPTIONAL},
    {.name = "version",
     .kind = GUEST_WORD,
     .flags = GUEST_KEYED,
     .help = "version of the configuration, as EPOCH:COUNTER"},
};

/* "s1 s2 s4:observer", sorted by id. */
static void text_members(const struct zk_run *zk, const struct membership *membership,
                         struct text *text)
{
    for (uint32_t i = 0; i < membership->count; i++) {
        text_str(text, i == 0 ? "" : " ");
        zk_text_server(zk, text, membership->members[i].sid);
        text_str(text, membership->members[i].role == MEMBER_OBSERVER ? ":observer" : "");
    }
}

bool zk_has_members(struct zk_run *zk, uint32_t process, const void *context, struct text *why)
{
    const struct guest_value *values = context;
    struct server_view view;
    char buffer[ZK_WORDS_MAX];
    struct text text;
    int64_t version = -1;

    if (values[3].given && !zk_zxid_read(values[3].text, &version)) {
        text_str(why, "cannot be checked: write the version as EPOCH:COUNTER");
        return false;
    }
    if (!zk_view(zk, process, &view) || view.ensemble == NULL) {
        text_str(why, "is down or loading");
        return false;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_members(zk, view.ensemble->committed, &text);
    if (span_equal(span_make(buffer, text.len), values[0].text) &&
        (version == -1 || (int64_t)view.ensemble->committed->version == version)) {
        return true;
    }
    text_str(why, "has the members ");
    text_span(why, span_make(buffer, text.len));
    text_str(why, " with version ");
    zk_text_zxid(why, (int64_t)view.ensemble->committed->version);
    return false;
}

bool zk_is_changing(struct zk_run *zk, uint32_t process, const void *context, struct text *why)
{
    struct server_view view;

    (void)context;
    if (zk_view(zk, process, &view) && view.ensemble != NULL &&
        ensemble_is_changing(view.ensemble)) {
        return true;
    }
    text_str(why, "knows of no reconfiguration in progress");
    return false;
}
