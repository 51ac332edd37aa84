#include "base/nearest.h"
#include "base/quantity.h"
#include "cli/testserver/testing_line.h"
#include "sim/scenario/scenario.h"
#include "sim/scenario/verbs.h"

/* testing_orders.c - the commands of `test-server` that scenario files do not have. Any other
 * command is parsed as a scenario line. */

/* ---- expire ---- */

/* An unquoted path reaches to the end of the line here, so it may contain spaces. */
static bool read_expired(struct testing *testing, struct span rest, struct bytes *sessions,
                         struct text *why)
{
    struct span path = rest;

    (void)testing_takes(&path, "session");
    (void)testing_takes(&path, "of");
    path = text_trim(path);
    if (path.len > 0 && path.at[0] == '/') {
        return testing_find_owners(testing, path, sessions, why);
    }
    return testing_take_sessions(testing, &rest, sessions, why) && testing_take_end(rest, why);
}

/* `sessions` is NULL for all of them. */
static bool expire_these(struct testing *testing, const struct bytes *sessions, uint32_t *ended,
                         struct text *why)
{
    for (uint32_t i = 0; i < testing->session_count; i++) {
        uint64_t id = testing->sessions[i].id;

        if ((sessions != NULL && !testing_sessions_have(bytes_span(sessions), id)) ||
            !testing_session_is_live(testing, id)) {
            continue;
        }
        if (!testing_session_expire(testing, &testing->sessions[i])) {
            text_format(why,
                        "cannot expire the session of c%u, because no server that has a "
                        "quorum can be reached",
                        i + 1);
            return false;
        }
        (*ended)++;
    }
    return true;
}

static bool expire(struct testing *testing, struct span line, struct span rest, struct text *why)
{
    bool all = testing_takes(&rest, "all sessions") || testing_takes(&rest, "all");
    struct bytes sessions;
    uint32_t ended = 0;
    bool good;

    bytes_init(&sessions, &testing->heap.mem);
    good = (all ? testing_take_end(rest, why) : read_expired(testing, rest, &sessions, why)) &&
           expire_these(testing, all ? NULL : &sessions, &ended, why);
    bytes_drop(&sessions);
    if (good && ended == 0) {
        text_str(why, all ? "\"expire all\" has no effect, because there is no session"
                          : "\"expire\" has no effect, because the session has already ended");
        good = testing_warn(testing, why);
    }
    if (good) {
        testing_fault_done(testing, line, ended > 0);
    }
    return good;
}

/* ---- other commands ---- */

static bool advance(struct testing *testing, struct span rest, struct text *why)
{
    int64_t zero_us;
    uint64_t time_us;

    if (quantity_read_time(text_trim(rest), false, &zero_us) && zero_us == 0) {
        text_str(why, "advancing the clock by 0 has no effect");
        return testing_warn(testing, why);
    }
    if (!testing_take_time(&rest, &time_us, why) || !testing_take_end(rest, why)) {
        return false;
    }
    testing_world_skip(testing, time_us);
    return true;
}

/* "refuse s1 for 5s", "refuse s1" (indefinitely), or "accept s1". */
static bool refuse(struct testing *testing, struct span rest, bool yes, struct text *why)
{
    uint64_t until_us = 0;
    uint32_t servers;

    if (!testing_take_servers(testing, &rest, &servers, why) ||
        !(yes ? testing_take_until(testing, rest, &until_us, why) : testing_take_end(rest, why))) {
        return false;
    }
    for (uint32_t i = 0; i < testing->server_count; i++) {
        if ((servers & 1u << i) != 0) {
            testing->refused_until[i] = until_us;
        }
    }
    return true;
}

/* If the first word is a misspelling of one of these commands, replace `why` with a suggestion. */
static void suggest(struct span line, struct text *why)
{
    static const char *const commands[] = {"expire", "next",   "advance",
                                           "refuse", "accept", "optional"};
    struct span word = testing_take_word(&line);
    struct nearest near;

    for (uint32_t i = 0; i < scn_verb_count; i++) {
        if (span_is(word, scn_verbs[i].name)) {
            return; /* `resume` is not a misspelling of `refuse` */
        }
    }
    nearest_init(&near, word);
    for (uint32_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
        nearest_try(&near, commands[i]);
    }
    if (nearest_found(&near) && nearest_distance(word, near.best) <= 2) {
        why->len = 0;
        text_str(why, "unknown: ");
        text_quoted(why, word);
        text_str(why, "; nearest: ");
        text_quoted(why, near.best);
    }
}

/* Copy a command with its verb in lower case, which the scenario language requires. */
static void spell_verb(struct span line, struct bytes *out)
{
    struct span rest = line;
    struct span verb = testing_take_word(&rest);

    for (uint32_t i = 0; i < scn_verb_count; i++) {
        if (testing_word_is(verb, scn_verbs[i].name)) {
            struct span name = span_text(scn_verbs[i].name);

            bytes_raw(out, name.at, name.len);
            line = span_make(verb.at + verb.len, (size_t)(line.at + line.len - verb.at) - verb.len);
            break;
        }
    }
    bytes_raw(out, line.at, line.len);
}

static bool do_scenario_line(struct testing *testing, struct span line, struct text *why)
{
    struct bytes spelt;
    bool fired = false;
    bool good;

    bytes_init(&spelt, &testing->heap.mem);
    spell_verb(line, &spelt);
    good = testing_world_order(testing, spelt.failed ? line : bytes_span(&spelt), &fired, why);
    bytes_drop(&spelt);
    if (!good) {
        suggest(line, why);
        return false;
    }
    if (testing_word_is(testing_uncomment(line), "heal")) {
        testing_clients_clear(testing, TESTING_FAULT_HEALED);
    }
    testing_fault_done(testing, line, fired);
    return true;
}

static bool carry_out(struct testing *testing, struct span whole, struct text *why)
{
    struct span line = testing_uncomment(whole);
    struct span rest = line;
    struct span verb = testing_take_word(&rest);
    bool good;

    if (verb.len == 0) {
        text_str(why, "expected a command after \"optional\"");
        return false;
    }
    if (testing_word_is(verb, "expire")) {
        good = expire(testing, line, rest, why);
    } else if (testing_word_is(verb, "next")) {
        good = testing_rule_add(testing, line, rest, why);
    } else if (testing_word_is(verb, "advance") || testing_word_is(verb, "refuse") ||
               testing_word_is(verb, "accept")) {
        good = testing_word_is(verb, "advance")
                   ? advance(testing, rest, why)
                   : refuse(testing, rest, testing_word_is(verb, "refuse"), why);
        if (good) {
            testing_fault_done(testing, line, true);
        }
    } else if (testing_word_is(verb, "save") || testing_word_is(verb, "back")) {
        text_str(why,
                 "save and back are not commands of /do; use POST /save/NAME or POST /back/NAME");
        return false;
    } else if (testing_names_client(testing, line)) {
        good = testing_client_order(testing, line, why);
    } else {
        return do_scenario_line(testing, whole, why);
    }
    if (good) {
        testing_record_command(testing, line);
    }
    return good;
}

bool testing_do(struct testing *testing, struct span line, struct text *why)
{
    bool good;

    testing->faults.optional = testing_takes(&line, "optional");
    line = text_trim(line);
    good = carry_out(testing, line, why);
    testing->faults.optional = false;

    /* If such a fault closes the port, no client can start the clock that would end it. */
    for (struct span rest = testing_uncomment(line); good && rest.len > 0;) {
        if (testing_word_is(testing_take_word(&rest), "for")) {
            testing_world_begin(testing);
        }
    }
    testing_listen_again(testing);
    return good;
}
