#include "cli/testserver/testing_rules.h"

#include "cli/testserver/testing_line.h"
#include "protocol/wire/wire_client.h"

#include <string.h>

/* testing_rules.c - keeps the rules of `next`, and matches requests against them. */

static void rule_drop(struct testing_rule *rule)
{
    bytes_drop(&rule->path);
    bytes_drop(&rule->sessions);
}

bool testing_rule_add(struct testing *testing, struct span line, struct span words,
                      struct text *why)
{
    struct testing_rule rule = {.times = 1};
    uint64_t planned = 0;

    bytes_init(&rule.path, &testing->heap.mem);
    bytes_init(&rule.sessions, &testing->heap.mem);
    if (!testing_rule_read(testing, &rule, words, why)) {
        rule_drop(&rule);
        return false;
    }
    if (!mem_reserve(&testing->heap.mem, &testing->rules, &testing->rule_room, testing->rule_count,
                     sizeof(rule))) {
        rule_drop(&rule);
        text_str(why, "out of memory");
        return false;
    }
    for (uint32_t i = 0; i < rule.count; i++) {
        planned += rule.outcomes[i].outcome == TESTING_NORMAL ? 0 : rule.times;
    }
    rule.fault = testing_fault_add(testing, line, planned);
    testing->rules[testing->rule_count++] = rule;
    return true;
}

void testing_rules_clear(struct testing *testing)
{
    for (uint32_t i = 0; i < testing->rule_count; i++) {
        testing_fault_end(testing, testing->rules[i].fault, TESTING_FAULT_DISCARDED);
        rule_drop(&testing->rules[i]);
    }
    testing->rule_count = 0;
}

/* ---- matching ---- */

static bool fits_type(int32_t wanted, int32_t type)
{
    switch (wanted) {
    case TESTING_OP_ANY:
        return type != OP_PING && type != OP_CREATE_SESSION && type != TESTING_OP_CONNECT;
    case TESTING_OP_CONNECT:
        return type == wanted || type == OP_CREATE_SESSION;
    case OP_CREATE:
        return type == wanted || type == OP_CREATE2 || type == OP_CREATE_CONTAINER ||
               type == OP_CREATE_TTL;
    case OP_GET_CHILDREN:
    case OP_GET_CHILDREN2:
        return type == OP_GET_CHILDREN || type == OP_GET_CHILDREN2;
    case OP_SET_WATCHES:
        return type == wanted || type == OP_SET_WATCHES2;
    default:
        return type == wanted;
    }
}

static bool fits_path(const struct testing_rule *rule, struct span path)
{
    size_t len = rule->path.len;

    if (len == 0 || (rule->below && len == 1)) {
        return true;
    }
    return path.len >= len && memcmp(path.at, rule->path.at, len) == 0 &&
           (rule->below ? path.len > len && path.at[len] == '/' : path.len == len);
}

static bool fits_watches(const struct testing_rule *rule, const struct wire_request *request)
{
    for (uint32_t i = 0; i < WIRE_WATCH_LISTS; i++) {
        struct wire_vector cursor = request->watches.list[i];
        struct span path;

        while (wire_next_string(&cursor, &path)) {
            if (fits_path(rule, path)) {
                return true;
            }
        }
    }
    return false;
}

/* Find the first part of a multi that fits. */
static bool fits_parts(const struct testing_rule *rule, const struct wire_request *request,
                       uint32_t *part)
{
    struct wire_multi cursor = request->multi;
    struct wire_request op;

    for (uint32_t i = 0; wire_multi_next(&cursor, &op); i++) {
        if ((!rule->in_multi || fits_type(rule->type, op.type) ||
             fits_type(rule->type, wire_multi_type(&op))) &&
            fits_path(rule, op.path)) {
            *part = i;
            return true;
        }
    }
    return false;
}

static bool fits(const struct testing_rule *rule, const struct wire_request *request,
                 uint32_t *part)
{
    bool multi = request->type == OP_MULTI || request->type == OP_MULTI_READ;

    if (multi && rule->in_multi) {
        return fits_parts(rule, request, part);
    }
    /* `check` implies "in multi", but a client may also send it alone. */
    if ((rule->in_multi && rule->type != OP_CHECK) || !fits_type(rule->type, request->type)) {
        return false;
    }
    if (multi && fits_parts(rule, request, part)) {
        return true;
    }
    return fits_path(rule, request->path) ||
           ((request->type == OP_SET_WATCHES || request->type == OP_SET_WATCHES2) &&
            fits_watches(rule, request));
}

static struct testing_effect advance(struct testing *testing, uint32_t index)
{
    struct testing_rule *rule = &testing->rules[index];
    struct testing_effect effect = rule->outcomes[rule->matched++ / rule->times];

    if (effect.outcome != TESTING_NORMAL) {
        testing_fault_fire(testing, rule->fault);
    }
    if (rule->matched == rule->count * rule->times) {
        testing_fault_end(testing, rule->fault, TESTING_FAULT_DONE);
        rule_drop(rule);
        memmove(rule, rule + 1, (--testing->rule_count - index) * sizeof(*rule));
    }
    return effect;
}

struct testing_effect testing_rule_ask(struct testing *testing, const struct testing_conn *conn,
                                       const struct wire_request *request)
{
    for (uint32_t i = 0; i < testing->rule_count; i++) {
        const struct testing_rule *rule = &testing->rules[i];
        uint32_t part = 0;

        if ((rule->servers == 0 || (rule->servers & 1u << conn->server) != 0) &&
            (rule->sessions.len == 0 ||
             testing_sessions_have(bytes_span(&rule->sessions), conn->session)) &&
            fits(rule, request, &part)) {
            struct testing_effect effect = advance(testing, i);
            bool multi = request->type == OP_MULTI || request->type == OP_MULTI_READ;

            effect.type = request->type;
            effect.part = part;
            effect.part_count = multi ? request->multi.count : 0;
            return effect;
        }
    }
    return (struct testing_effect){.outcome = TESTING_NORMAL};
}
