#include "sim/runner/runner_role.h"

#include "base/bits.h"
#include "sim/runner/runner_misuse.h"
#include "sim/world/twin.h"

/* ---- sets ---- */

uint32_t guest_set_next(const struct guest_set *set, uint32_t from)
{
    while (from < GUEST_PROCESS_MAX) {
        uint64_t rest = set->bits[from / 64] >> (from % 64);

        if (rest != 0) {
            return from + (uint32_t)__builtin_ctzll(rest);
        }
        from = (from / 64 + 1) * 64;
    }
    return SIM_NONE;
}

uint32_t guest_set_count(const struct guest_set *set)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < GUEST_PROCESS_MAX / 64; i++) {
        count += bits_count(set->bits[i]);
    }
    return count;
}

static void set_join(struct guest_set *set, const struct guest_set *other)
{
    for (uint32_t i = 0; i < GUEST_PROCESS_MAX / 64; i++) {
        set->bits[i] |= other->bits[i];
    }
}

void guest_servers(const struct guest_run *run, struct guest_set *set)
{
    const struct run *whole = run_of(run);

    *set = (struct guest_set){0};
    for (uint32_t i = 0; i < whole->server_count; i++) {
        guest_set_add(set, i);
    }
}

void guest_clients(const struct guest_run *run, struct guest_set *set)
{
    const struct run *whole = run_of(run);

    *set = (struct guest_set){0};
    for (uint32_t i = 0; i < whole->client_count; i++) {
        if (whole->client_process[i] != SIM_NONE) {
            guest_set_add(set, whole->client_process[i]);
        }
    }
}

bool guest_is_client(const struct guest_run *run, uint32_t process)
{
    const struct run *whole = run_of(run);

    return process < whole->process_count && whole->processes[process].client;
}

/* ---- roles ---- */

static void resolve_name(struct run *run, uint32_t name, struct guest_set *set)
{
    const struct scn_name *found = &run->scenario->names[name];

    switch (found->kind) {
    case SCN_NAME_SERVER:
        guest_set_add(set, found->index);
        return;
    case SCN_NAME_CLIENT:
        if (run->client_process[found->index] != SIM_NONE) {
            guest_set_add(set, run->client_process[found->index]);
        }
        return;
    case SCN_NAME_TWIN:
        guest_set_add(set, sim_count(run->sim) + found->index);
        return;
    case SCN_NAME_BOUND:
        if (run->bound[name] != SIM_NONE) {
            guest_set_add(set, run->bound[name]);
        }
        return;
    case SCN_NAME_OP:
    case SCN_NAME_LOST:
        return;
    }
}

void run_twins_add_to(const struct run *run, struct guest_set *set)
{
    for (uint32_t i = 0; i < run->scenario->twin_count && i < run->process_count; i++) {
        guest_set_add(set, run->process_count - 1 - i);
    }
}

static void resolve_rest(struct run *run, const struct run_where *where,
                         const struct guest_set *named, struct guest_set *set)
{
    struct guest_set all;

    guest_servers(run->guest_run, &all);
    run_twins_add_to(run, &all);
    for (uint32_t i = guest_set_next(&all, 0); i != SIM_NONE; i = guest_set_next(&all, i + 1)) {
        if ((named == NULL || !guest_set_has(named, i)) && i != where->self && i != where->peer) {
            guest_set_add(set, i);
        }
    }
}

static void resolve_one(struct run *run, const struct scn_role *role, const struct run_where *where,
                        const struct guest_set *named, struct guest_set *set)
{
    struct guest_set more = {0};

    switch (role->kind) {
    case SCN_ROLE_NAME:
        resolve_name(run, role->index, set);
        return;
    case SCN_ROLE_GUEST:
        run->scenario->guest->roles[role->index].resolve(
            layers_guest_run_of(&run->layers, LAYER_ROLES, role->index), role->number, &more);
        if (guest_set_next(&more, sim_count(run->sim)) != SIM_NONE) {
            (void)run_check_range(run, "a process that a role's `resolve` adds",
                                  guest_set_next(&more, sim_count(run->sim)), sim_count(run->sim));
            return;
        }
        break;
    case SCN_ROLE_ALL:
        guest_servers(run->guest_run, &more);
        run_twins_add_to(run, &more);
        break;
    case SCN_ROLE_CLIENTS:
        guest_clients(run->guest_run, &more);
        break;
    case SCN_ROLE_EVERYONE:
    case SCN_ROLE_ANY:
        for (uint32_t i = 0; i < run->process_count; i++) {
            guest_set_add(&more, i);
        }
        break;
    case SCN_ROLE_REST:
        resolve_rest(run, where, named, &more);
        break;
    case SCN_ROLE_HONEST:
        resolve_rest(run, &(struct run_where){.self = SIM_NONE, .peer = SIM_NONE},
                     &run->guest_run->liars, &more);
        break;
    case SCN_ROLE_SELF:
        guest_set_add(&more, where->self);
        break;
    case SCN_ROLE_PEER:
        guest_set_add(&more, where->peer);
        break;
    }
    set_join(set, &more);
}

void run_spare_operator(const struct run *run, struct guest_set *set)
{
    if (run->operator_process != SIM_NONE) {
        set->bits[run->operator_process / 64] &= ~(1ull << run->operator_process % 64);
    }
}

void run_resolve(struct run *run, const struct scn_roles *roles, const struct run_where *where,
                 struct guest_set *named, struct guest_set *set)
{
    *set = (struct guest_set){0};
    for (uint32_t i = 0; i < roles->count; i++) {
        resolve_one(run, &roles->at[i], where, named, set);
    }
    run_spare_operator(run, set);
    if (named != NULL) {
        set_join(named, set);
    }
}

bool run_in(struct run *run, const struct scn_roles *roles, const struct run_where *where,
            uint32_t process)
{
    struct guest_set set;

    if (roles->count == 1) { /* the common cases need no set */
        const struct scn_role *role = &roles->at[0];

        if (role->kind == SCN_ROLE_ANY || role->kind == SCN_ROLE_EVERYONE) {
            return process != SIM_NONE && process != run->operator_process;
        }
        if (role->kind == SCN_ROLE_NAME &&
            run->scenario->names[role->index].kind == SCN_NAME_BOUND) {
            return process != SIM_NONE && run->bound[role->index] == process;
        }
    }
    run_resolve(run, roles, where, NULL, &set);
    return guest_set_has(&set, process);
}

void run_set_text(const struct run *run, const struct guest_set *set, struct text *text)
{
    bool first = true;

    for (uint32_t p = guest_set_next(set, 0); p != SIM_NONE; p = guest_set_next(set, p + 1)) {
        text_str(text, first ? "" : ", ");
        text_str(text, run_process_name(run, p));
        first = false;
    }
}

bool run_roles_filled(struct run *run, const struct scn_roles *roles, const struct run_where *where)
{
    struct guest_set set;

    for (uint32_t i = 0; i < roles->count; i++) {
        run_resolve(run, &(struct scn_roles){&roles->at[i], 1}, where, NULL, &set);
        if (guest_set_count(&set) == 0) {
            return false;
        }
    }
    return true;
}

int64_t run_identity(struct run *run, uint32_t process)
{
    const struct guest *guest = run->scenario->guest;

    process = sim_original(run->sim, process);
    return guest->identity == NULL ? (int64_t)process : guest->identity(run->guest_run, process);
}
