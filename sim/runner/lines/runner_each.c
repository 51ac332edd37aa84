/* runner_each.c - `for each`: a chain runs the lines of a block once for each process of a role.
 *
 * The processes are chosen when the chain reaches the block, so a restart that changes the roles
 * does not change whose turn is next. */
#include "sim/runner/lines/runner_chain_in.h"

#include "sim/runner/runner_role.h"

struct run_each {
    const struct scn_line *line;
    uint32_t first, last; /* the block in `steps`, `last` excluded */
    uint32_t members[GUEST_PROCESS_MAX];
    uint32_t member_count; /* 0: a role had no process, and the chain stays at `line` */
    uint32_t turn;         /* index in `members` */
};

/* Here a numbered role without a number, such as `follower`, means all of them. */
static void resolve(struct run *run, const struct scn_role *role, const struct guest_set *named,
                    struct guest_set *set)
{
    const struct run_where nowhere = {.self = SIM_NONE, .peer = SIM_NONE};
    struct scn_role one = *role;
    const struct scn_roles roles = {.at = &one, .count = 1};
    struct guest_set before = *named;

    if (role->kind != SCN_ROLE_GUEST || role->number > 0 ||
        !run->scenario->guest->roles[role->index].indexed) {
        run_resolve(run, &roles, &nowhere, &before, set);
        return;
    }
    *set = (struct guest_set){0};
    for (one.number = 1; one.number <= run->process_count; one.number++) {
        run_resolve(run, &roles, &nowhere, set, &before);
    }
}

/* List the processes in the order of the roles, each once. False if a role has none. */
static bool list_members(struct run *run, struct run_each *each)
{
    struct guest_set listed = {0};

    for (uint32_t i = 0; i < each->line->from.count; i++) {
        struct guest_set set;

        resolve(run, &each->line->from.at[i], &listed, &set);
        if (guest_set_count(&set) == 0) {
            each->member_count = 0;
            return false;
        }
        for (uint32_t p = guest_set_next(&set, 0); p != SIM_NONE; p = guest_set_next(&set, p + 1)) {
            if (!guest_set_has(&listed, p)) {
                guest_set_add(&listed, p);
                each->members[each->member_count++] = p;
            }
        }
    }
    return true;
}

/* An expectation of the block has held only once it has held in the last turn. */
static void begin_turn(struct run *run, struct run_chain *chain)
{
    const struct run_each *each = chain->each;

    run->bound[each->line->as] = each->members[each->turn];
    chain->next = each->first;
    for (uint32_t step = each->first; step < each->last; step++) {
        uint32_t verdict = run->verdict_of[run->chains->steps[step]];

        if (verdict != SCN_NONE && run->verdicts[verdict].mark == RUN_HELD) {
            run->verdicts[verdict].mark = RUN_UNREACHED;
        }
    }
}

bool run_each_begin(struct run *run, struct run_chain *chain)
{
    const struct scn_line *lines = run->scenario->lines;
    struct run_each *each = run_get(run, sizeof(*each));

    if (each == NULL) {
        return false;
    }
    each->line = &lines[run->chains->steps[chain->next]];
    each->first = chain->next + 1;
    each->last = each->first;
    while (each->last < chain->last && lines[run->chains->steps[each->last]].block == each->line) {
        each->last++;
    }
    chain->each = each;
    if (!list_members(run, each)) {
        chain->wait = CHAIN_EVENT; /* no event is armed, so the chain never continues */
        if (run->chains->ending_chain == 0 ||
            run->chains->ending.begun) { /* or `at end` will stop it */
            sim_stop(run->sim);
        }
        return false;
    }
    begin_turn(run, chain);
    return true;
}

void run_each_continue(struct run *run, struct run_chain *chain)
{
    struct run_each *each = chain->each;

    if (each == NULL || chain->next != each->last) {
        return;
    }
    each->turn++;
    if (each->turn < each->member_count) {
        begin_turn(run, chain);
    } else {
        chain->each = NULL;
    }
}

void run_each_put_turn(const struct run *run, const struct scn_line *line, struct text *text)
{
    if (line->block != NULL) {
        text_str(text, "with ");
        text_span(text, run->scenario->names[line->block->as].text);
        text_format(text, " = %s, ", run_process_name(run, run->bound[line->block->as]));
    }
}

void run_each_report(const struct run *run, struct run_report *report)
{
    for (uint32_t i = 0; i < run->chains->count; i++) {
        const struct run_each *each = run->chains->at[i].each;
        const struct scn_line *waits;
        struct text why;

        if (each == NULL) {
            continue;
        }
        waits = &run->scenario->lines[run->chains->steps[run->chains->at[i].next]];
        if (report->stuck_line != 0 && report->stuck_line != waits->number) {
            continue;
        }
        text_init(&why, report->stuck_why, sizeof(report->stuck_why));
        if (each->member_count == 0) {
            text_str(&why,
                     "`for each` has nothing to repeat, because no process has that role now");
        } else if (report->stuck_line != 0) {
            run_each_put_turn(run, waits, &why);
            text_str(&why, "the awaited condition or event never occurred");
        } else {
            report->stuck_line = each->line->number;
            text_format(&why, "the run ended before `for each` had finished, at %s (%u of %u)",
                        run_process_name(run, each->members[each->turn]), each->turn + 1,
                        each->member_count);
        }
        return;
    }
}
