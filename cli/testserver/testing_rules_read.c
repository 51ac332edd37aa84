#include "base/array.h"
#include "base/nearest.h"
#include "base/quantity.h"
#include "cli/testserver/testing_line.h"
#include "cli/testserver/testing_rules.h"
#include "sim/scenario/scenario.h"
#include "tree/code.h"

#include <string.h>

/* testing_rules_read.c - parses `next`, and refuses a rule that no request could match. */

#define TIMES_MAX 1000000000u

/* ---- operations ---- */

static const struct {
    const char *word;
    int32_t type;
} operations[] = {
#define X(name, number, text) {text, number},
    ZK_OP_MAP(X)
#undef X
        {"request", TESTING_OP_ANY},
    {"connect", TESTING_OP_CONNECT},
    {"get", OP_GET_DATA},
    {"set", OP_SET_DATA},
    {"ls", OP_GET_CHILDREN},
    {"close", OP_CLOSE_SESSION},
    {"addAuth", OP_AUTH},
    {"transaction", OP_MULTI},
};

static bool read_type(struct span word, int32_t *type, struct text *why)
{
    struct nearest near;

    if (testing_word_is(word, "notification") || testing_word_is(word, "error") ||
        testing_word_is(word, "deleteContainer")) {
        return testing_expected(why, "an operation that clients send", word);
    }
    nearest_init(&near, word);
    for (size_t i = 0; i < ARRAY_COUNT(operations); i++) {
        if (testing_word_is(word, operations[i].word)) {
            *type = operations[i].type;
            return true;
        }
        nearest_try(&near, operations[i].word);
    }
    (void)testing_expected(why, "an operation such as create, getData or request", word);
    if (nearest_found(&near)) {
        text_str(why, "; nearest: ");
        text_quoted(why, near.best);
    }
    return false;
}

static bool is_handshake(int32_t type)
{
    return type == TESTING_OP_CONNECT || type == OP_CREATE_SESSION;
}

static bool has_path(int32_t type)
{
    return !is_handshake(type) && type != OP_PING && type != OP_AUTH && type != OP_SASL &&
           type != OP_WHO_AM_I && type != OP_CLOSE_SESSION && type != OP_RECONFIG;
}

static bool can_be_part(int32_t type)
{
    return type == TESTING_OP_ANY || zk_is_create(type) || type == OP_DELETE ||
           type == OP_SET_DATA || type == OP_CHECK || type == OP_GET_DATA ||
           type == OP_GET_CHILDREN;
}

/* ---- filters ---- */

static bool refuse(struct text *why, const char *reason)
{
    text_str(why, reason);
    return false;
}

static bool read_path(struct testing *testing, struct testing_rule *rule, struct span word,
                      struct text *why)
{
    /* A sequential create names the beginning of a path, which may end with a slash. */
    bool prefix = !rule->below && (zk_is_create(rule->type) || rule->type == OP_MULTI ||
                                   rule->type == TESTING_OP_ANY);

    bytes_clear(&rule->path);
    if (!testing_read_path(word, prefix, &rule->path, why)) {
        return false;
    }
    if (!has_path(rule->type) && !(rule->below && rule->path.len == 1)) {
        return refuse(why, "this rule could never match, because this operation has no path");
    }
    if (word.at[word.len - 1] == '*') {
        text_str(why,
                 "in a rule, * is an ordinary character: use \"below /PATH\" for a subtree, or "
                 "quote the path if its name ends with *");
        return testing_warn(testing, why);
    }
    return true;
}

static bool read_sessions(struct testing *testing, struct testing_rule *rule, struct span *rest,
                          struct text *why)
{
    if (rule->type == OP_CREATE_SESSION) {
        return refuse(why, "this rule could never match, because a new session has no id yet; "
                           "\"connect by\" matches a reconnection");
    }
    bytes_clear(&rule->sessions);
    return testing_take_sessions(testing, rest, &rule->sessions, why) &&
           (rule->type == TESTING_OP_CONNECT ||
            testing_sessions_live(testing, bytes_span(&rule->sessions), why));
}

static bool may_set(struct testing *testing, bool is_set, struct text *why)
{
    if (is_set) {
        text_str(why, "a rule has two filters of the same kind, and the first one has no effect");
    }
    return !is_set || testing_warn(testing, why);
}

static bool read_filter(struct testing *testing, struct testing_rule *rule, struct span *rest,
                        struct text *why)
{
    struct span word = testing_take_word(rest);

    if (testing_word_is(word, "below") || testing_word_is(word, "of")) {
        rule->below = testing_word_is(word, "below");
        return may_set(testing, rule->path.len > 0, why) &&
               read_path(testing, rule, testing_take_word(rest), why);
    }
    if (testing_word_is(word, "at")) {
        return may_set(testing, rule->servers != 0, why) &&
               testing_take_servers(testing, rest, &rule->servers, why);
    }
    if (testing_word_is(word, "by")) {
        return may_set(testing, rule->sessions.len > 0, why) &&
               read_sessions(testing, rule, rest, why);
    }
    if (testing_word_is(word, "in") && testing_takes(rest, "multi")) {
        rule->in_multi = true;
        return can_be_part(rule->type) ||
               refuse(why, "this rule could never match, because a multi can contain only create, "
                           "delete, setData, check, getData and getChildren");
    }
    if (word.len > 0) {
        (void)testing_expected(
            why, "\"below /PATH\", \"of /PATH\", \"at SERVER\", \"by CLIENT\" or \"in multi\"",
            word);
        text_str(why, rule->path.len > 0 ? "; put a path with spaces in double quotes" : "");
    }
    return word.len == 0;
}

/* ---- outcomes ---- */

static bool read_delay(struct testing *testing, struct testing_effect *effect, struct span *words,
                       struct text *why)
{
    struct span rest = *words;
    int64_t delay_us;

    if (quantity_read_time(testing_take_word(&rest), false, &delay_us) && delay_us == 0) {
        *words = rest;
        text_str(why, "a delay of 0 has no effect; write \"normal\" instead");
        return testing_warn(testing, why);
    }
    effect->outcome = TESTING_DELAY;
    return testing_take_time(words, &effect->delay_us, why);
}

static bool read_outcome(struct testing *testing, struct testing_rule *rule, struct span words,
                         struct text *why)
{
    struct testing_effect *effect = &rule->outcomes[rule->count++];

    (void)testing_takes(&words, "then");
    if (testing_takes(&words, "commit, no reply")) {
        effect->outcome = TESTING_MUTE;
    } else if (testing_takes(&words, "connection loss")) {
        effect->outcome = TESTING_LOST;
    } else if (testing_takes(&words, "delay")) {
        return read_delay(testing, effect, &words, why) && testing_take_end(words, why);
    } else if (testing_takes(&words, "error")) {
        effect->outcome = TESTING_ERROR;
        if (is_handshake(rule->type) || rule->type == OP_PING) {
            return refuse(why, "clients read no error code from the response to this operation; "
                               "use \"connection loss\" or \"expire\"");
        }
        return testing_error_read(text_trim(words), &effect->code, why);
    } else if (!testing_takes(&words, "normal")) {
        return testing_expected(why,
                                "an outcome (\"commit, no reply\", \"connection loss\", \"delay "
                                "TIME\", \"error CODE\" or \"normal\")",
                                text_trim(words));
    }
    return testing_take_end(words, why);
}

static bool read_outcomes(struct testing *testing, struct testing_rule *rule, struct span rest,
                          struct text *why)
{
    do {
        const uint8_t *end = memchr(rest.at, ';', rest.len);
        size_t len = end == NULL ? rest.len : (size_t)(end - rest.at);

        if (rule->count == TESTING_OUTCOMES_MAX) {
            return refuse(why, "a command can have at most 64 outcomes");
        }
        if (!read_outcome(testing, rule, span_make(rest.at, len), why)) {
            return false;
        }
        len += end == NULL ? 0 : 1;
        rest = span_make(rest.at + len, rest.len - len);
    } while (rest.len > 0);
    return true;
}

bool testing_rule_read(struct testing *testing, struct testing_rule *rule, struct span words,
                       struct text *why)
{
    size_t begin = words.len; /* of the outcomes: a path may contain a colon, but they cannot */
    struct span head;
    struct span word;

    while (begin > 0 && words.at[begin - 1] != ':') {
        begin--;
    }
    if (begin == 0) {
        return refuse(why,
                      "expected a colon and an outcome, such as \"next create: connection loss\"");
    }
    head = span_make(words.at, begin - 1);
    word = testing_take_word(&head);
    if (text_parse_u64(word, &rule->times) == ERR_OK) {
        word = testing_take_word(&head);
    }
    if (rule->times == 0 || rule->times > TIMES_MAX) {
        return refuse(why, "the number of requests must be between 1 and 1000000000");
    }
    if (!read_type(word, &rule->type, why)) {
        return false;
    }
    rule->in_multi = rule->type == OP_CHECK;
    while (head.len > 0) {
        if (!read_filter(testing, rule, &head, why)) {
            return false;
        }
    }
    return read_outcomes(testing, rule, span_make(words.at + begin, words.len - begin), why);
}
