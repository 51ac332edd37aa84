#include "sim/runner/faults/runner_link.h"

#include "base/ensure.h"
#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_obligations.h"
#include "sim/runner/evidence/runner_warn.h"
#include "sim/runner/faults/faults_in.h"
#include "sim/runner/faults/runner_fault.h"
#include "sim/runner/faults/runner_fault_free.h"
#include "sim/runner/faults/runner_hit.h"
#include "sim/runner/faults/runner_log.h"
#include "sim/runner/runner_record.h"
#include "sim/runner/runner_role.h"
#include "sim/world/faults.h"

/* From one process to another. */
struct direction {
    struct sim_link base; /* without faults */
    uint32_t cuts, holds; /* that are active */
    bool lasting;         /* all those holds have that flag */
    uint32_t healed_by;   /* the number of its last heal */
    uint64_t touched_us;  /* when a fault last began or ended here */
    uint64_t cut_changed_us;
};

struct run_links {
    struct direction *directions; /* process_count squared; NULL until a fault changes a link */
    uint32_t heals;
    uint64_t healed_before_us; /* just after the last `heal` of all links; 0: none */
};
RUN_STRUCT_SIZE(links);

static struct direction *direction_of(const struct run *run, uint32_t from, uint32_t to)
{
    ENSURE(from < run->process_count);
    ENSURE(to < run->process_count);
    return &run->links->directions[from * run->process_count + to];
}

struct sim_link *run_base_link(const struct run *run, uint32_t from, uint32_t to)
{
    return run->links->directions == NULL ? NULL : &direction_of(run, from, to)->base;
}

uint64_t run_link_touched_us(const struct run *run, uint32_t from, uint32_t to)
{
    return run->links->directions == NULL ? 0 : direction_of(run, from, to)->touched_us;
}

uint64_t run_healed_before_us(const struct run *run)
{
    return run->links->healed_before_us;
}

bool run_link_remember(struct run *run)
{
    uint32_t count = run->process_count;

    if (run->links->directions != NULL) {
        return true;
    }
    run->links->directions = run_get(run, (size_t)count * count * sizeof(struct direction));
    if (run->links->directions == NULL) {
        return false;
    }
    for (uint32_t from = 0; from < count; from++) {
        for (uint32_t to = 0; to < count; to++) {
            sim_get_link(run->sim, from, to, run_base_link(run, from, to));
        }
    }
    return true;
}

void run_touch_link(struct run *run, uint32_t from, uint32_t to)
{
    if (from < run->process_count && to < run->process_count && run_link_remember(run)) {
        direction_of(run, from, to)->touched_us = sim_now(run->sim);
    }
}

/* The one number that a fault changes; NULL: it changes something else. */
static uint32_t *link_rate(struct sim_link *link, enum scn_fault fault)
{
    switch (fault) {
    case SCN_DROP:
        return &link->lose_ppm;
    case SCN_DUP:
        return &link->double_ppm;
    case SCN_REORDER:
        return &link->reorder_ppm;
    case SCN_CHOP:
        return &link->chop_ppm;
    case SCN_RESET:
        return &link->reset_ppm;
    case SCN_LATE:
        return &link->late_ppm;
    case SCN_NARROW:
        return &link->kib_s;
    default:
        return NULL;
    }
}

/* A proxy that closes is no excuse, because the dialer learns as much as from a refusal. A firewall
 * affects both directions of its connections. */
bool run_link_is_silenced(const struct run *run, uint32_t from, uint32_t to)
{
    return sim_get_dial_path(run->sim, from, to).proxy == SIM_PROXY_SILENT ||
           sim_has_port_rule(run->sim, from, to) || sim_has_port_rule(run->sim, to, from);
}

static bool is_held_for_good(const struct run *run, uint32_t from, uint32_t to)
{
    return direction_of(run, from, to)->holds > 0 && direction_of(run, from, to)->lasting;
}

/* A lasting hold does not count, because the system can replace its connections. */
static bool link_is_unwell(const struct run *run, uint32_t from, uint32_t to)
{
    const struct sim_link *base = &direction_of(run, from, to)->base;
    struct sim_link link;

    sim_get_link(run->sim, from, to, &link);
    return link.cut != base->cut ||
           (link.stall != base->stall && !is_held_for_good(run, from, to)) ||
           link.delay_max_us != base->delay_max_us || link.lose_ppm != base->lose_ppm ||
           link.reset_ppm != base->reset_ppm || link.late_ppm != base->late_ppm ||
           link.kib_s != base->kib_s || link.lookup_max_us != base->lookup_max_us ||
           link.nameless != base->nameless || run_link_is_silenced(run, from, to) ||
           sim_stragglers_at(run->sim, from, to, SIM_STRAGGLER_LATE)->rate_ppm != 0 ||
           sim_stragglers_at(run->sim, from, to, SIM_STRAGGLER_COPY)->rate_ppm != 0;
}

/* Includes the faults that delay nothing. */
static bool link_has_fault(const struct run *run, uint32_t from, uint32_t to)
{
    const struct sim_link *base = &direction_of(run, from, to)->base;
    const struct sim_dial_path path = sim_get_dial_path(run->sim, from, to);
    struct sim_link link;

    sim_get_link(run->sim, from, to, &link);
    return link_is_unwell(run, from, to) || link.stall != base->stall ||
           link.delay_min_us != base->delay_min_us || link.double_ppm != base->double_ppm ||
           link.reorder_ppm != base->reorder_ppm || link.chop_ppm != base->chop_ppm ||
           link.dead != base->dead || sim_is_rerouted(run->sim, from, to) ||
           path.proxy != SIM_PROXY_NONE || path.round_trips != 0;
}

/* A `heal` of an intact link is no fault of that link. */
static void link_change(struct run *run, uint32_t from, uint32_t to, const struct sim_link *link)
{
    struct sim_link old;

    sim_get_link(run->sim, from, to, &old);
    if (old.cut != link->cut) {
        direction_of(run, from, to)->cut_changed_us = sim_now(run->sim);
        direction_of(run, to, from)->cut_changed_us = sim_now(run->sim);
    }
    if (old.cut != link->cut || old.stall != link->stall ||
        old.delay_max_us != link->delay_max_us || old.kib_s != link->kib_s) {
        run_touch_link(run, from, to);
    }
    sim_set_link(run->sim, from, to, link);
}

static void link_set(struct run *run, uint32_t from, uint32_t to, enum scn_fault fault,
                     const struct scn_arg *args)
{
    struct sim_link link;
    uint32_t *rate = link_rate(&link, fault);

    sim_get_link(run->sim, from, to, &link);
    switch (fault) {
    case SCN_CUT:
    case SCN_PARTITION:
    case SCN_ISOLATE:
        link.cut = true;
        direction_of(run, from, to)->cuts++;
        run_record_cut(run, from, to, true);
        break;
    case SCN_HOLD:
        if (link.stall) {
            sim_stall_connections(run->sim, from, to);
            run_touch_link(run, from, to);
        }
        link.stall = true;
        direction_of(run, from, to)->lasting =
            args[0].given &&
            (direction_of(run, from, to)->holds == 0 || is_held_for_good(run, from, to));
        direction_of(run, from, to)->holds++;
        break;
    case SCN_DELAY:
        if (args[0].number == link.delay_min_us && args[0].number_high == link.delay_max_us) {
            run_await_end(run, run->acting, 0, from, to);
        }
        link.delay_min_us = (uint32_t)args[0].number;
        link.delay_max_us = (uint32_t)args[0].number_high;
        break;
    case SCN_LOOKUP:
        link.lookup_min_us = (uint32_t)args[SCN_LOOKUP_TIME].number;
        link.lookup_max_us = (uint32_t)args[SCN_LOOKUP_TIME].number_high;
        link.nameless = args[SCN_LOOKUP_FAILS].given;
        link.dead = args[SCN_LOOKUP_DEAD].given ? (uint32_t)args[SCN_LOOKUP_DEAD].number : 0;
        break;
    default:
        if (rate == NULL) {
            return;
        }
        *rate = (uint32_t)args[0].number;
    }
    link_change(run, from, to, &link);
}

/* ---- stragglers: `late` and `dup` with `by=` ---- */

static bool makes_stragglers(const struct fault *fault)
{
    return (fault->verb->fault == SCN_LATE || fault->verb->fault == SCN_DUP) &&
           fault->args[SCN_STRAGGLERS_BY].given;
}

/* The run is not calm before the last straggler of the old settings has arrived. */
static void stragglers_end(struct run *run, struct sim_stragglers *stragglers)
{
    uint64_t last_us = sim_now(run->sim) + stragglers->max_us;

    if (stragglers->rate_ppm != 0) {
        run_note_slow_until(run, last_us);
    }
    *stragglers = (struct sim_stragglers){0};
}

static void stragglers_apply(struct run *run, uint32_t from, uint32_t to, const struct fault *fault,
                             bool set)
{
    const struct scn_arg *by = &fault->args[SCN_STRAGGLERS_BY];
    struct sim_stragglers *stragglers =
        sim_stragglers_at(run->sim, from, to,
                          fault->verb->fault == SCN_LATE ? SIM_STRAGGLER_LATE : SIM_STRAGGLER_COPY);

    stragglers_end(run, stragglers);
    if (set) {
        *stragglers = (struct sim_stragglers){.rate_ppm = (uint32_t)fault->args[0].number,
                                              .min_us = (uint32_t)by->number,
                                              .max_us = (uint32_t)by->number_high};
    }
}

/* ---- dial paths: `proxy` and `handshake` ---- */

static void path_change(struct run *run, uint32_t from, uint32_t to, struct sim_dial_path path)
{
    const bool was_silent = sim_get_dial_path(run->sim, from, to).proxy == SIM_PROXY_SILENT;

    if (was_silent != (path.proxy == SIM_PROXY_SILENT)) {
        run_touch_link(run, from, to);
    }
    sim_set_dial_path(run->sim, from, to, path);
}

static void path_apply(struct run *run, uint32_t from, uint32_t to, const struct fault *fault,
                       bool set)
{
    struct sim_dial_path path = sim_get_dial_path(run->sim, from, to);

    if (fault->verb->fault == SCN_HANDSHAKE) {
        path.round_trips = set ? (uint32_t)fault->args[0].number : 0;
    } else if (set) {
        path.proxy = fault->args[0].given ? SIM_PROXY_SILENT : SIM_PROXY_CLOSES;
    } else {
        path.proxy = SIM_PROXY_NONE;
    }
    path_change(run, from, to, path);
}

/* ---- single ports: `firewall` ---- */

static struct sim_filter firewall_filter_of(const struct scn_arg *args)
{
    if (args[SCN_FIREWALL_TRICKLE].given) {
        return (struct sim_filter){.kind = SIM_FILTER_TRICKLES,
                                   .kib_s = (uint32_t)args[SCN_FIREWALL_TRICKLE].number};
    }
    return (struct sim_filter){.kind = args[SCN_FIREWALL_REFUSE].given ? SIM_FILTER_REFUSES
                                                                       : SIM_FILTER_DROPS};
}

static void firewall_touch(struct run *run, uint32_t from, uint32_t to)
{
    run_touch_link(run, from, to);
    run_touch_link(run, to, from);
}

static void firewall_apply(struct run *run, uint32_t from, uint32_t to, const struct fault *fault,
                           bool set)
{
    struct sim_port_rule rule = {
        .from = from, .to = to, .port = (uint32_t)fault->args[SCN_FIREWALL_PORT].number};

    if (set) {
        rule.filter = firewall_filter_of(fault->args);
    }
    firewall_touch(run, from, to);
    sim_set_port_rule(run->sim, rule);
}

static void firewall_heal(struct run *run, uint32_t from, uint32_t to)
{
    if (sim_has_port_rule(run->sim, from, to)) {
        firewall_touch(run, from, to);
        sim_clear_port_rules(run->sim, from, to);
    }
}

/* ---- ending faults, and their scope ---- */

static void link_unset(struct run *run, uint32_t from, uint32_t to, enum scn_fault fault)
{
    struct sim_link before = direction_of(run, from, to)->base;
    struct sim_link link;
    uint32_t *rate = link_rate(&link, fault);

    sim_get_link(run->sim, from, to, &link);
    switch (fault) {
    case SCN_CUT:
    case SCN_PARTITION:
    case SCN_ISOLATE:
        if (direction_of(run, from, to)->cuts > 0 && --direction_of(run, from, to)->cuts > 0) {
            return;
        }
        link.cut = before.cut;
        run_record_cut(run, from, to, false);
        break;
    case SCN_HOLD:
        if (direction_of(run, from, to)->holds > 0 && --direction_of(run, from, to)->holds > 0) {
            return;
        }
        link.stall = before.stall;
        break;
    case SCN_DELAY:
        link.delay_min_us = before.delay_min_us;
        link.delay_max_us = before.delay_max_us;
        break;
    case SCN_LOOKUP:
        link.lookup_min_us = before.lookup_min_us;
        link.lookup_max_us = before.lookup_max_us;
        link.nameless = before.nameless;
        link.dead = before.dead;
        break;
    case SCN_REROUTE:
        sim_reroute(run->sim, from, to, to);
        return;
    case SCN_HEAL:
        if (link_has_fault(run, from, to)) {
            sim_report_impact(run->sim, SIM_IMPACT_HEALED, from, to);
        }
        run_await_end(run, 0, IMPACTS_NETWORK & ~IMPACT(MISDIALED) & ~IMPACT(BROKEN), from, to);
        sim_reroute(run->sim, from, to, to);
        path_change(run, from, to, (struct sim_dial_path){0});
        firewall_heal(run, from, to);
        link = before;
        stragglers_end(run, sim_stragglers_at(run->sim, from, to, SIM_STRAGGLER_LATE));
        stragglers_end(run, sim_stragglers_at(run->sim, from, to, SIM_STRAGGLER_COPY));
        direction_of(run, from, to)->cuts = 0;
        direction_of(run, from, to)->holds = 0;
        direction_of(run, from, to)->healed_by = ++run->links->heals;
        run_record_cut(run, from, to, false);
        break;
    default:
        if (rate == NULL) {
            return;
        }
        *rate = *link_rate(&before, fault);
    }
    link_change(run, from, to, &link);
}

bool fault_covers(const struct fault *fault, uint32_t from, uint32_t to)
{
    if (from == to) {
        return false;
    }
    if (fault->verb->fault == SCN_PARTITION) {
        uint32_t side_from = SCN_NONE;
        uint32_t side_to = SCN_NONE;

        for (uint32_t i = fault->group_count; i-- > 0;) {
            side_from = guest_set_has(&fault->groups[i], from) ? i : side_from;
            side_to = guest_set_has(&fault->groups[i], to) ? i : side_to;
        }
        return side_from != SCN_NONE && side_to != SCN_NONE && side_from != side_to;
    }
    if (fault->verb->fault == SCN_ISOLATE) {
        return guest_set_has(&fault->groups[0], from) != guest_set_has(&fault->groups[0], to) &&
               !guest_set_has(&fault->spared, from) && !guest_set_has(&fault->spared, to);
    }
    if (fault->group_count == 0) {
        return true;
    }
    return (guest_set_has(&fault->groups[0], from) && guest_set_has(&fault->groups[1], to)) ||
           (fault->form == SCN_LINK_BOTH && guest_set_has(&fault->groups[1], from) &&
            guest_set_has(&fault->groups[0], to));
}

bool run_link_splits(struct run *run, const struct scn_action *action, uint32_t from, uint32_t to)
{
    const struct run_where nowhere = {.self = SIM_NONE, .peer = SIM_NONE};
    struct fault fault = {
        .verb = action->fault, .group_count = action->group_count, .form = action->link};
    struct guest_set named = {0};

    for (uint32_t i = 0; i < action->group_count; i++) {
        run_resolve(run, &action->groups[i], &nowhere, &named, &fault.groups[i]);
    }
    return fault_covers(&fault, from, to);
}

/* Does the fault still apply to this direction? */
static bool lasts(const struct run *run, const struct fault *fault, uint32_t from, uint32_t to)
{
    return fault_covers(fault, from, to) &&
           direction_of(run, from, to)->healed_by <= fault->heals_before;
}

bool fault_link_is_healed(const struct run *run, const struct fault *fault)
{
    for (uint32_t from = 0; from < run->process_count; from++) {
        for (uint32_t to = 0; to < run->process_count; to++) {
            if (lasts(run, fault, from, to)) {
                return false;
            }
        }
    }
    return true;
}

static void scope_apply(struct run *run, const struct fault *fault, bool set)
{
    enum scn_fault kind = fault->verb->fault;

    for (uint32_t from = 0; from < run->process_count; from++) {
        for (uint32_t to = 0; to < run->process_count; to++) {
            if (set ? !fault_covers(fault, from, to) : !lasts(run, fault, from, to)) {
                continue;
            }
            if (!set) {
                fault_await_end(run, fault, from, to);
            }
            if (makes_stragglers(fault)) {
                stragglers_apply(run, from, to, fault, set);
            } else if (kind == SCN_PROXY || kind == SCN_HANDSHAKE) {
                path_apply(run, from, to, fault, set);
            } else if (kind == SCN_FIREWALL) {
                firewall_apply(run, from, to, fault, set);
            } else if (set && kind != SCN_HEAL) {
                link_set(run, from, to, kind, fault->args);
            } else {
                link_unset(run, from, to, kind);
            }
        }
    }
}

/* With twins, two lists of all servers would not fit into the label of a diagram. */
static void put_group(const struct run *run, const struct fault *fault, uint32_t index,
                      struct text *text)
{
    const struct scn_roles *roles =
        fault->line == NULL ? NULL : &fault->line->action->groups[index];

    if (run->scenario->twin_count > 0 && roles != NULL && roles->count == 1 &&
        roles->at[0].kind == SCN_ROLE_ALL) {
        text_str(text, "all");
    } else {
        run_set_text(run, &fault->groups[index], text);
    }
}

static void scope_text(const struct run *run, const struct fault *fault, struct text *text)
{
    enum scn_fault kind = fault->verb->fault;

    text_str(text, fault->verb->name);
    for (uint32_t i = 0; i < fault->group_count; i++) {
        text_str(text, fault_separator(fault, i));
        put_group(run, fault, i, text);
    }
    if (kind == SCN_REROUTE) {
        text_char(text, ' ');
        run_set_text(run, &fault->instead, text);
    } else if (fault->verb->param_count > 0 && fault->args[0].given && kind != SCN_BREAK) {
        text_char(text, ' ');
        text_span(text, fault->args[0].text);
    }
    if (kind == SCN_FIREWALL && fault->args[SCN_FIREWALL_REFUSE].given) {
        text_str(text, " refuse");
    }
    if (kind == SCN_FIREWALL && fault->args[SCN_FIREWALL_TRICKLE].given) {
        text_str(text, " trickle=");
        text_span(text, fault->args[SCN_FIREWALL_TRICKLE].text);
    }
    if (makes_stragglers(fault)) {
        text_str(text, " by=");
        text_span(text, fault->args[SCN_STRAGGLERS_BY].text);
    }
}

/* Add the beginning or the end of the fault to the timeline. */
static void scope_tell(struct run *run, const struct fault *fault, bool ends)
{
    char buffer[200];
    char value_room[260];
    struct text text;
    struct text values;
    size_t args_at;

    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, ends ? "end of " : "");
    args_at = text.len + strlen(fault->verb->name) + 1;
    scope_text(run, fault, &text);
    if (!ends) {
        fault_put_duration(fault, &text);
    }
    text_init(&values, value_room, sizeof(value_room));
    text_format(&values, "kind=%s", fault->verb->name);
    if (text.len > args_at) {
        run_put_value(&values, "args", span_make(text.at + args_at, text.len - args_at));
    }
    run_tell_fault(run, SIM_NONE, ends ? RUN_CODE_FAULT_END : RUN_CODE_FAULT, values.at,
                   span_make(text.at, text.len));
}

void fault_link_end(struct run *run, const struct fault *fault)
{
    scope_apply(run, fault, false);
    run_disturb(run);
    scope_tell(run, fault, true);
}

static void link_reroute(struct run *run, const struct fault *fault)
{
    uint32_t instead = guest_set_next(&fault->instead, 0);

    for (uint32_t from = 0; instead != SIM_NONE && from < run->process_count; from++) {
        for (uint32_t to = 0; to < run->process_count; to++) {
            if (fault_covers(fault, from, to)) {
                sim_reroute(run->sim, from, to, instead);
            }
        }
    }
}

static void link_break(struct run *run, const struct fault *fault)
{
    bool half = fault->args[0].given;

    for (uint32_t a = guest_set_next(&fault->groups[0], 0); a != SIM_NONE;
         a = guest_set_next(&fault->groups[0], a + 1)) {
        for (uint32_t b = guest_set_next(&fault->groups[1], 0); b != SIM_NONE;
             b = guest_set_next(&fault->groups[1], b + 1)) {
            if (a != b) {
                sim_break(run->sim, a, b, half || fault->form == SCN_LINK_ONE_WAY ? b : SIM_ALL);
            }
        }
    }
}

static void scope_hit(struct run *run, const struct fault *fault)
{
    enum scn_fault kind = fault->verb->fault;
    bool cuts = kind == SCN_CUT || kind == SCN_PARTITION || kind == SCN_ISOLATE;
    bool first = true;

    for (uint32_t i = 0; i < fault->group_count; i++) {
        for (uint32_t p = guest_set_next(&fault->groups[i], 0); p != SIM_NONE;
             p = guest_set_next(&fault->groups[i], p + 1)) {
            fault_hit(run, fault, p, cuts ? "cut" : fault->verb->name, first);
            first = false;
        }
    }
}

void run_link_warn_rate(struct run *run, const struct scn_line *line, enum scn_fault fault,
                        const struct scn_arg *rate)
{
    if (!rate->given || rate->number == 0) {
        return;
    }
    if ((fault == SCN_DUP || fault == SCN_REORDER) && run->scenario->guest->streams_only) {
        run_noop(run, line, RUN_NOOP_NO_DATAGRAMS);
    } else if (rate->number < 1000000 && run->guest_run->seed == 0 &&
               run->options.outside == NULL) {
        run_noop(run, line, RUN_NOOP_NO_SEED);
    }
}

bool fault_link_is_empty(const struct run *run, const struct fault *fault)
{
    for (uint32_t from = 0; from < run->process_count; from++) {
        for (uint32_t to = 0; to < run->process_count; to++) {
            if (fault_covers(fault, from, to)) {
                return false;
            }
        }
    }
    return true;
}

/* Report a fault that cannot affect any message. */
static void scope_warn(struct run *run, const struct scn_line *line, const struct fault *fault)
{
    const struct scn_verb *verb = fault->verb;

    if (verb->fault == SCN_REROUTE && guest_set_count(&fault->instead) == 0) {
        run_noop(run, line, RUN_NOOP_NO_ROLE);
    } else if (fault->group_count > 0 && fault_link_is_empty(run, fault)) {
        run_noop(run, line, RUN_NOOP_NO_LINK);
    } else if (makes_stragglers(fault) && run->scenario->guest->streams_only) {
        run_noop(run, line, RUN_NOOP_NO_DATAGRAMS);
    } else if (verb->param_count > 0 && verb->params[0].kind == GUEST_RATE) {
        run_link_warn_rate(run, line, verb->fault, &fault->args[0]);
    }
}

/* Begin or end the wait for an impact in each direction that the fault changes. */
static void scope_await(struct run *run, const struct fault *fault, bool begins)
{
    for (uint32_t from = 0; from < run->process_count; from++) {
        for (uint32_t to = 0; to < run->process_count; to++) {
            if (fault_covers(fault, from, to) && begins) {
                fault_await(run, fault, from, to);
            } else if (fault_covers(fault, from, to)) {
                fault_await_end(run, fault, from, to);
            }
        }
    }
}

bool fault_link_begin(struct run *run, struct fault *fault)
{
    const enum scn_fault kind = fault->verb->fault;

    if (!run_link_remember(run)) {
        return false;
    }
    fault->heals_before = run->links->heals;
    if (fault->line != NULL) {
        scope_warn(run, fault->line, fault);
    }
    scope_tell(run, fault, false);
    scope_hit(run, fault);
    run_disturb(run);
    scope_await(run, fault, true);
    if (run_is_sabotaged(run, fault->verb->name)) {
        return false;
    }
    if (kind == SCN_HEAL && fault->group_count == 0) {
        run->links->healed_before_us = sim_now(run->sim) + 1;
    }
    if (kind == SCN_BREAK) {
        link_break(run, fault);
    } else if (kind == SCN_REROUTE) {
        link_reroute(run, fault);
    } else {
        scope_apply(run, fault, true);
    }
    if (kind == SCN_BREAK || kind == SCN_HEAL) { /* their effect is over by now */
        scope_await(run, fault, false);
    }
    return true;
}

enum sim_verdict run_drop_message(struct run *run, const struct scn_line *line,
                                  const struct sim_event *event)
{
    run_disturb(run);
    run_touch_link(run, event->process, event->peer);
    run_hit(run, event->process, "drop");
    run_note_fault(run, line, NULL, event->process);
    run_await(run, scn_verbs[SCN_DROP].impacts, event->process, event->process);
    sim_report_impact(run->sim, SIM_IMPACT_LOST, event->process, event->process);
    run_tell_fault(run, event->process, RUN_CODE_FAULT, "kind=drop", span_text("loses a message"));
    return SIM_DROP;
}

bool run_link_is_well(const struct run *run, const struct guest_set *ignored)
{
    for (uint32_t from = 0; run->links->directions != NULL && from < run->process_count; from++) {
        for (uint32_t to = 0; to < run->process_count; to++) {
            if (from != to && link_is_unwell(run, from, to) && !guest_set_has(ignored, from) &&
                !guest_set_has(ignored, to)) {
                return false;
            }
        }
    }
    return true;
}

bool guest_has_lasting_hold(const struct guest_run *guest_run)
{
    const struct run *run = run_of(guest_run);

    for (uint32_t from = 0; run->links->directions != NULL && from < run->process_count; from++) {
        for (uint32_t to = 0; to < run->process_count; to++) {
            if (is_held_for_good(run, from, to)) {
                return true;
            }
        }
    }
    return false;
}

struct guest_set run_cut_servers(const struct run *run, uint32_t process)
{
    struct guest_set set = {0};

    for (uint32_t p = 0; run->links->directions != NULL && p < run->server_count; p++) {
        if (direction_of(run, process, p)->cuts > 0 || direction_of(run, p, process)->cuts > 0) {
            guest_set_add(&set, p);
        }
    }
    return set;
}

uint64_t run_cut_changed_us(const struct run *run, uint32_t one, uint32_t other)
{
    return run->links->directions == NULL ? 0 : direction_of(run, one, other)->cut_changed_us;
}
