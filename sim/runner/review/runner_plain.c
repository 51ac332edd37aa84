#include "sim/runner/review/runner_plain.h"

#include "base/array.h"
#include "base/strings.h"
#include "sim/runner/builtin.h"
#include "sim/scenario/explain.h"
#include "sim/world/file_events.h"

#define NAMES_BYTES 80u
#define SECOND_US   1000000u

/* The other faults are described by their help. */
static const char *const phrases[SCN_END + 1] = {
    [SCN_CUT] = "no traffic gets from {1} {->} {2}",
    [SCN_HEAL] = "the network works again[ between {1} and {2}]",
    [SCN_PARTITION] = "network partition between {1} and {2}",
    [SCN_ISOLATE] = "network partition between {1} and all other processes",
    [SCN_BREAK] = "the connections between {1} and {2} break[, unnoticed by {1}{half-open}]",
    [SCN_HOLD] = "the open connections from {1} {->} {2} stall[ for good{lasting}]",
    [SCN_CRASH] = "kill -9 of {1}",
    [SCN_START] = "start of {1}",
    [SCN_RESTART] = "kill -9 and restart of {1}",
    [SCN_STOP] = "shutdown of {1}",
    [SCN_PAUSE] = "pause of {1}",
    [SCN_RESUME] = "end of the pause of {1}",
    [SCN_DRIFT] = "the speed of the clocks of {1} is off by {RATE}",
    [SCN_JUMP] = "the wall clock of {1} jumps by {OFFSET}",
    [SCN_FREEZE_CLOCK] = "the clocks of {1} stand still",
    [SCN_LIE_FSYNC] = "fsync on {1} succeeds without saving the data",
    [SCN_FAIL_FSYNC] = "fsync[ number {nth}] fails on {1}[ after {late}]",
    [SCN_EIO] = "the disk of {1} returns I/O errors[ for operation number {nth}][, after {late}]",
    [SCN_FULL] = "the disk of {1} is full[ for write number {nth}][, which fails after {late}]",
    [SCN_STUCK] = "the[ {dir}] disk of {1} hangs",
    [SCN_SLOW] = "each fsync of {1} takes {TIME}",
    [SCN_REPAIR] = "the disk of {1} works again",
    [SCN_WIPE] = "the disk of {1} is erased",
    [SCN_STALL_THREADS] = "single threads of {1} are delayed",
};

static const struct {
    enum sim_at at;
    const char *words;
} file_events[] = {
    {SIM_AT_APPEND, " writes to "},
    {SIM_AT_SYNC, " begins an fsync of "},
    {SIM_AT_SYNCED, " finishes an fsync of "},
    {SIM_AT_REPLACE, " replaces "},
    {SIM_AT_RESIZE, " creates or resizes "},
    {SIM_AT_REMOVE, " removes "},
    {SIM_AT_STORE, " writes to the mapping of "},
    {SIM_AT_READ, " opens or reads "},
};

static void put(struct bytes *out, const char *words)
{
    bytes_str(out, words);
}

/* "n1", or "{n1, n2}" */
static void name_set(const struct run *run, const struct guest_set *set, char buffer[NAMES_BYTES])
{
    const bool several = guest_set_count(set) > 1;
    const char *before = several ? "{" : "";
    struct text text;

    text_init(&text, buffer, NAMES_BYTES);
    for (uint32_t p = guest_set_next(set, 0); p != SIM_NONE; p = guest_set_next(set, p + 1)) {
        text_format(&text, "%s%s", before, run_process_name(run, p));
        before = ", ";
    }
    text_str(&text, several ? "}" : "");
    if (text.cut) {
        text_init(&text, buffer, NAMES_BYTES);
        text_format(&text, "%u processes", guest_set_count(set));
    }
}

static const char *phrase_of(const struct scn_action *action)
{
    const enum scn_fault kind = action->fault->fault;

    if (kind == SCN_CRASH && (action->args[SCN_CRASH_DISK].given ||
                              span_is(action->args[SCN_CRASH_KIND].text, "power"))) {
        return "power loss of {1}";
    }
    if (kind == SCN_START && action->groups[0].at[0].kind == SCN_ROLE_ALL) {
        return "start of each server that is down";
    }
    if (kind == SCN_CUT && action->link == SCN_LINK_BOTH) {
        return phrases[SCN_PARTITION];
    }
    return phrases[kind] == NULL || action->group_count > 2 ? action->fault->help : phrases[kind];
}

static void put_action(const struct run *run, const struct run_fault *fault, struct bytes *out)
{
    const struct scn_action *action = fault->line->action;
    struct guest_set sides[2] = {action->group_count == 1 ? fault->hit : fault->sides[0],
                                 fault->sides[1]};
    char rooms[2][NAMES_BYTES];
    const char *const names[2] = {rooms[0], rooms[1]};

    for (uint32_t side = 0; side < 2; side++) {
        const uint32_t other = guest_set_next(&sides[1 - side], 0);

        if (guest_set_count(&sides[1 - side]) == 1) { /* as in `cut n1 <-> all` */
            sides[side].bits[other / 64] &= ~(1ull << other % 64);
        }
        name_set(run, &sides[side], rooms[side]);
    }
    scenario_explain_fault(run->scenario, action, phrase_of(action),
                           action->group_count > 2 || rooms[0][0] == 0 ? NULL : names, out);
}

/* "10.295s" is easier to read than "10295ms". */
static void put_duration(const struct scn_action *action, struct bytes *out)
{
    char buffer[32];
    struct text seconds;

    text_init(&seconds, buffer, sizeof(buffer));
    run_put_seconds(action->for_us, &seconds);
    put(out, action->fault->fault == SCN_CRASH ? " (down for " : " (for ");
    put(out, action->for_us > SECOND_US && action->for_us % SECOND_US != 0
                 ? buffer
                 : scenario_time_text((int64_t)action->for_us).at);
    put(out, ")");
}

/* Is the target of the action the process at which its event has occurred? */
static bool hits_subject(const struct scn_action *action, const struct scn_pattern *pattern)
{
    const struct scn_role *role =
        action->group_count > 0 && action->groups[0].count == 1 ? action->groups[0].at : NULL;
    const struct scn_role *who = pattern->who.at;

    return role != NULL && (role->kind == SCN_ROLE_SELF ||
                            (role->kind == SCN_ROLE_NAME && role->index == pattern->who_as) ||
                            (pattern->who.count == 1 && role->kind == who->kind &&
                             role->index == who->index && role->number == who->number));
}

static void put_subject(const struct run *run, const struct run_fault *fault,
                        const struct scn_pattern *pattern, struct bytes *out)
{
    const struct scn_role *who = pattern->who.at;

    if (hits_subject(fault->line->action, pattern) && guest_set_count(&fault->hit) == 1) {
        put(out, run_process_name(run, guest_set_next(&fault->hit, 0)));
    } else if (pattern->who.count == 1 &&
               (who->kind == SCN_ROLE_GUEST ||
                (who->kind == SCN_ROLE_NAME &&
                 run->scenario->names[who->index].kind != SCN_NAME_BOUND))) {
        scenario_explain_roles(run->scenario, &pattern->who, out);
    } else {
        put(out, pattern->who.count == 1 && who->kind == SCN_ROLE_ALL ? "a server" : "a process");
    }
}

/* "a message to a client", for which the roles of the line would say "all clients" */
static bool put_any_message(const struct scn_pattern *pattern, struct bytes *out)
{
    const enum scn_role_kind peer =
        pattern->peer.count == 1 ? pattern->peer.at[0].kind : SCN_ROLE_ANY;

    if ((pattern->at != SIM_AT_SEND && pattern->at != SIM_AT_RECEIVE) ||
        (pattern->record != NULL && strcmp(pattern->record->name, "DATA") != 0)) {
        return false;
    }
    put(out, pattern->at == SIM_AT_SEND ? " sends a message" : " receives a message");
    if (peer == SCN_ROLE_ALL || peer == SCN_ROLE_CLIENTS) {
        put(out, pattern->at == SIM_AT_SEND ? " to " : " from ");
        put(out, peer == SCN_ROLE_ALL ? "a server" : "a client");
    }
    return true;
}

static void put_trigger(const struct run *run, const struct run_fault *fault,
                        const struct scn_pattern *pattern, struct bytes *out)
{
    put(out, pattern->before ? ", just before " : ", just after ");
    put_subject(run, fault, pattern, out);
    for (uint32_t i = 0; i < ARRAY_COUNT(file_events); i++) {
        if (file_events[i].at == pattern->at) {
            const bool any = pattern->file.len == 0 || span_is(pattern->file, "*");

            put(out, file_events[i].words);
            put(out, any ? "a file" : "");
            bytes_raw(out, pattern->file.at, any ? 0 : pattern->file.len);
            return;
        }
    }
    if (pattern->at == SIM_AT_OPENED || pattern->at == SIM_AT_CLOSED) {
        put(out, pattern->at == SIM_AT_OPENED ? " opens a connection" : " closes a connection");
    } else if (!put_any_message(pattern, out)) {
        scenario_explain_event(run->scenario, pattern, out);
    }
}

void run_put_plain_fault(const struct run *run, const struct run_fault *fault, const char *end,
                         struct text *text)
{
    const struct scn_line *line = fault->line;
    struct mem_heap heap;
    struct bytes out;

    if (line == NULL || line->action->fault == NULL) {
        return;
    }
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&out, &heap.mem);
    put_action(run, fault, &out);
    if (end[0] == 0 && line->action->for_us > 0) { /* a repair may end it before its time */
        put_duration(line->action, &out);
    }
    put(&out, end);
    if (line->kind == SCN_ACTION && run->scenario->lines[line->parent].pattern != NULL) {
        put_trigger(run, fault, run->scenario->lines[line->parent].pattern, &out);
    }
    run_put_printable(bytes_span(&out), text);
    bytes_drop(&out);
}
