/* decisions.c - follows which server has decided which key, for the condition `decided`, and
 * counts the lone decisions. */
#include "sim/programs/layer/decisions.h"

#include "base/hash.h"
#include "base/minmax.h"
#include "sim/programs/layer/output.h"
#include "sim/runner/lines/runner_chain.h"
#include "sim/runner/runner_role.h"
#include "sim/scenario/param_limits.h"
#include "sim/world/misuse.h"

struct decision {
    struct decision *earlier;
    uint32_t server;
    uint64_t at_us;
};

struct decided_key {
    struct decided_key *earlier;
    uint64_t first_us;
    struct guest_set servers;
    struct decision *honest; /* the latest decision of an honest server */
    bool lone;
};

struct decisions {
    struct span pattern;
    struct map keys;
    struct decided_key *newest;
    struct run_decided count;
    uint64_t heard_us[]; /* see heard_by */
};

const struct scn_line *decisions_line(const struct scenario *scenario)
{
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_condition *condition = &scenario->lines[i].condition;

        if (run_reads_output(scenario, condition) &&
            scenario->guest->conditions[condition->index].ask == output_ask_agree) {
            return &scenario->lines[i];
        }
    }
    return NULL;
}

struct span decisions_pattern(const struct scenario *scenario)
{
    const struct scn_line *line = decisions_line(scenario);

    return line == NULL ? (struct span){0} : line->condition.args[0].text;
}

/* ---- what a server can know ---- */

/* For each process, the latest time of which the listener can have had news from it, also through
 * others. A message counts as if it had been sent at its arrival. */
static uint64_t *heard_by(const struct run *run, uint32_t listener)
{
    return output_of(run)->decisions->heard_us + (size_t)listener * run->process_count;
}

static enum sim_verdict on_receive(void *context, struct sim *sim, const struct sim_event *event)
{
    const struct run *run = context;
    uint64_t *own = heard_by(run, event->process);

    (void)sim;
    if (event->peer >= run->process_count || event->peer == event->process) {
        return SIM_GO;
    }
    for (uint32_t p = 0; p < run->process_count; p++) {
        const uint64_t told_us = p == event->peer ? event->now_us : heard_by(run, event->peer)[p];

        own[p] = MAX(told_us, own[p]);
    }
    return SIM_GO;
}

static bool is_cut_off(const struct run *run, uint32_t from, uint32_t to)
{
    struct sim_link link;

    sim_get_link(run->sim, from, to, &link);
    return link.cut || link.stall || run->processes[from].down || run->processes[from].paused;
}

/* Has the server had to decide without all those that had decided before? One that has needed no
 * further round trip has only finished the same round a little later. */
static bool decides_without(const struct run *run, uint32_t server, const struct decision *latest)
{
    const uint64_t *heard_us = heard_by(run, server);

    for (const struct decision *other = latest; other != NULL; other = other->earlier) {
        if (heard_us[other->server] > other->at_us || !is_cut_off(run, other->server, server)) {
            return false;
        }
    }
    return heard_us[server] > latest->at_us;
}

/* ---- decisions ---- */

void decisions_set_up(struct run *run)
{
    const struct span pattern = decisions_pattern(run->scenario);
    const size_t pairs = (size_t)run->process_count * run->process_count;
    struct decisions *decisions =
        pattern.len == 0 ? NULL : run_get(run, sizeof(*decisions) + pairs * sizeof(uint64_t));

    if (decisions != NULL) {
        decisions->pattern = pattern;
        map_init(&decisions->keys, &run->bump.mem, 0);
        output_of(run)->decisions = decisions;
        sim_add_tap(run->sim, 1u << SIM_AT_RECEIVE, on_receive, run);
    }
}

/* NULL when out of memory. */
static struct decided_key *key_named(struct run *run, struct span name)
{
    struct decisions *decisions = output_of(run)->decisions;
    struct decided_key *key = map_find(&decisions->keys, hash_bytes(name, 0));

    if (key != NULL) {
        return key;
    }
    key = run_get(run, sizeof(*key));
    if (key == NULL || map_put(&decisions->keys, hash_bytes(name, 0), key) != ERR_OK) {
        run->failed = true;
        return NULL;
    }
    *key = (struct decided_key){.earlier = decisions->newest, .first_us = sim_now(run->sim)};
    decisions->newest = key;
    return key;
}

static void add_honest(struct run *run, struct decided_key *key, uint32_t server)
{
    struct run_decided *count = &output_of(run)->decisions->count;
    struct decision *decision = run_get(run, sizeof(*decision));

    if (key->honest == NULL) {
        count->keys++;
    } else if (!key->lone && decides_without(run, server, key->honest)) {
        key->lone = true;
        count->lone++;
    }
    if (decision != NULL) {
        *decision = (struct decision){key->honest, server, sim_now(run->sim)};
        key->honest = decision;
    }
}

void decisions_take_line(struct run *run, uint32_t process, struct span line)
{
    struct decided_key *key;
    struct output_match match;

    if (output_of(run)->decisions == NULL || run->processes[process].client ||
        !output_match(line, output_of(run)->decisions->pattern, &match)) {
        return;
    }
    key = key_named(run, match.key);
    if (key == NULL || guest_set_has(&key->servers, process)) {
        return;
    }
    guest_set_add(&key->servers, process);
    if (!guest_lies(run->guest_run, process)) {
        add_honest(run, key, process);
    }
}

struct run_decided decisions_count(const struct run *run)
{
    return output_of(run)->decisions == NULL ? (struct run_decided){0}
                                             : output_of(run)->decisions->count;
}

/* ---- the condition ---- */

enum {
    DECIDED_WHO,
    DECIDED_SERVERS,
    DECIDED_KEYS
};
const struct guest_param output_decided_params[3] = {
    [DECIDED_WHO] = {.name = "WHO", .kind = GUEST_ROLE, .flags = PARAM_WITH_TWINS},
    [DECIDED_SERVERS] = {"servers", GUEST_NUMBER, GUEST_KEYED | PARAM_LIMITED, "1..128", NULL,
                         "so many of them are enough (default: all)"},
    [DECIDED_KEYS] = {"keys", GUEST_NUMBER, GUEST_KEYED | PARAM_LIMITED, "1..1000", "1",
                      "the number of new keys"},
};

static bool has_decided(const struct run *run, uint32_t server, uint64_t since_us, int64_t keys)
{
    for (const struct decided_key *key = output_of(run)->decisions->newest;
         key != NULL && key->first_us > since_us && keys > 0; key = key->earlier) {
        keys -= guest_set_has(&key->servers, server) ? 1 : 0;
    }
    return keys == 0;
}

static void refuse_without_pattern(struct run *run)
{
    char buffer[RUN_NOOP_WHY_MAX];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    text_format(&why,
                "line %u: `decided` needs a line that says how a decision is printed, such as: "
                "always expect agree \"height={key} hash={value}\"",
                run->acting);
    sim_misuse(run->sim, SIM_NONE, MISUSE_SCENARIO, span_make(buffer, why.len));
}

enum guest_truth output_ask_decided(struct guest_run *run, const struct guest_value *values,
                                    struct guest_answer *answer)
{
    struct run *whole = run_of(run);
    const struct guest_set *who = &values[DECIDED_WHO].set;
    const uint64_t since_us = run_reached_us(whole);
    int64_t missing =
        values[DECIDED_SERVERS].given ? values[DECIDED_SERVERS].number : guest_set_count(who);
    struct guest_set behind = {0};

    if (output_of(whole)->decisions == NULL) {
        refuse_without_pattern(whole);
        return GUEST_NOT_YET;
    }
    for (uint32_t p = guest_set_next(who, 0); p != SIM_NONE; p = guest_set_next(who, p + 1)) {
        if (!has_decided(whole, p, since_us, values[DECIDED_KEYS].number)) {
            guest_set_add(&behind, p);
        } else if (--missing == 0) {
            answer->process = p;
            return GUEST_HOLDS;
        }
    }
    answer->process = guest_set_next(&behind, 0);
    text_str(answer->why, answer->process == SIM_NONE ? "too few servers have that role"
                                                      : "too few new keys were decided by ");
    run_set_text(whole, &behind, answer->why);
    return GUEST_NOT_YET;
}
