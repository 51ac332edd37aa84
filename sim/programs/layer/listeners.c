/* listeners.c - judges a server that cannot be asked by its ports (docs/understand/findings.md). */
#include "sim/programs/layer/exits.h"

static bool list_has(const struct life_ports *ports, uint32_t port)
{
    for (uint32_t i = 0; i < ports->count && i < LIFE_PORTS_MAX; i++) {
        if (ports->at[i] == port) {
            return true;
        }
    }
    return false;
}

/* A full list forgets its oldest port. */
static void list_add(struct life_ports *ports, uint32_t port)
{
    if (!list_has(ports, port)) {
        ports->at[ports->count++ % LIFE_PORTS_MAX] = (uint16_t)port;
    }
}

void guest_awaits_connections(struct guest_run *run, uint32_t process, uint16_t port)
{
    struct run_life *life = &exits_of(run_of(run))->lives[process];

    life->has_listened = true;
    if (port != 0) {
        list_add(&life->now.awaited, port);
    }
}

static bool is_open(const struct run *run, uint32_t process, uint32_t port)
{
    return sim_is_listening(run->sim, process, port) &&
           list_has(&exits_of(run)->lives[process].now.awaited, port);
}

/* ---- before the faults ---- */

bool run_is_same_group(const struct run *run, uint32_t one, uint32_t other)
{
    const char *name = run_process_name(run, one);
    const size_t len = strcspn(name, "0123456789");

    return strcspn(run_process_name(run, other), "0123456789") == len &&
           strncmp(name, run_process_name(run, other), len) == 0;
}

/* During its first start, a server may listen on ports that it needs only once. */
void run_note_ports(struct run *run)
{
    if (!exits_of(run)->watches_servers || (run->scenario->warmup != NULL && !run->is_up)) {
        return;
    }
    for (uint32_t p = 0; p < run->server_count; p++) {
        struct life_ports *ports = &exits_of(run)->lives[p].ports;
        uint32_t port;

        ports->count = 0;
        for (uint32_t i = 0; (port = sim_program_port(run->sim, p, i)) != 0; i++) {
            if (is_open(run, p, port)) {
                list_add(ports, port);
                run_count_ports(run, p);
            }
        }
    }
}

/* ---- afterwards ---- */

/* How many servers had this port before the faults, and how many have it now. */
struct holders {
    uint32_t before, now;
};

static struct holders holders_of(const struct run *run, uint32_t port)
{
    struct holders holders = {0};

    for (uint32_t p = 0; p < run->server_count; p++) {
        if (guest_must_recover(run->guest_run, p)) {
            holders.before += list_has(&exits_of(run)->lives[p].ports, port) ? 1 : 0;
            holders.now += is_open(run, p, port) ? 1 : 0;
        }
    }
    return holders;
}

/* A program may choose a random port at each start. */
static uint32_t count_new_ports(const struct run *run, uint32_t process)
{
    uint32_t count = 0;
    uint32_t port;

    for (uint32_t i = 0; (port = sim_program_port(run->sim, process, i)) != 0; i++) {
        count += is_open(run, process, port) && holders_of(run, port).before == 0 ? 1 : 0;
    }
    return count;
}

static bool has_verify(const struct scenario *scenario)
{
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_action *action = scenario->lines[i].action;

        if (action != NULL && action->verb != NULL && strcmp(action->verb->name, "verify") == 0) {
            return true;
        }
    }
    return false;
}

/* `verify` will judge such a server. Until it listens at all, there is no point in asking it. */
static bool awaits_requests(const struct run *run, uint32_t process)
{
    const struct run_life *life = &exits_of(run)->lives[process];

    return life->can_be_asked && (life->now.awaited.count > 0 || life->now.has_served) &&
           has_verify(run->scenario);
}

uint32_t run_missing_port(const struct run *run, uint32_t process)
{
    const struct run_life *life = &exits_of(run)->lives[process];
    uint32_t missing = 0;
    uint32_t first = 0;

    if (awaits_requests(run, process)) {
        return 0;
    }
    for (uint32_t i = 0; i < life->ports.count; i++) {
        const uint32_t port = life->ports.at[i];
        struct holders holders;

        if (is_open(run, process, port)) {
            continue;
        }
        /* A port may belong to a role, such as that of the leader, and move with it. */
        holders = holders_of(run, port);
        if (holders.now < holders.before && missing++ == 0) {
            first = port;
        }
    }
    return missing > 0 && missing > count_new_ports(run, process) ? first : 0;
}
