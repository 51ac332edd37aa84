#include "sim/runner/runner_states.h"

#include "base/hash.h"

#define RECENT_US  3000000u /* a fault counts for so long after it began */
#define RECENT_OPS 16u      /* the operations that are searched for open ones */

struct run_situation {
    uint32_t state;
    uint64_t fault; /* the hash of its name */
    uint64_t fault_until_us;
};

enum sort {
    SORT_CHANGE = 1,
    SORT_CLUSTER,
    SORT_FAULT,
    SORT_OVERLAP,
    SORT_TRACE
};

static void reach(const struct run *run, enum sort sort, uint64_t a, uint64_t b, uint64_t c)
{
    run->options.states[hash_u64(c, hash_u64(b, hash_u64(a, hash_u64(sort, 0)))) % RUN_STATES] = 1;
}

/* The state of a process; servers and clients never have the same one. */
static uint64_t state_of(const struct run *run, uint32_t process)
{
    return (uint64_t)run->situations[process].state << 1 | (run->processes[process].client ? 1 : 0);
}

static uint64_t fault_of(const struct run *run, uint32_t process)
{
    const struct run_situation *situation = &run->situations[process];

    return sim_now(run->sim) < situation->fault_until_us ? situation->fault : 0;
}

/* 0: no operation waits for its response; 1: a few do; 2: many do. */
static uint64_t queue_of(const struct run *run)
{
    uint32_t open = 0;

    for (uint32_t i = 1; i <= RECENT_OPS && i <= run->op_count; i++) {
        open += run->ops[run->op_count - i]->fate == GUEST_OP_OPEN ? 1 : 0;
    }
    return open == 0 ? 0 : (open <= RECENT_OPS / 2 ? 1 : 2);
}

/* For each state, whether none, one or several of the servers are in it. */
static uint64_t census_of(const struct run *run)
{
    uint64_t once = 0;
    uint64_t twice = 0;

    for (uint32_t p = 0; p < run->server_count; p++) {
        uint64_t bit = 1ull << run->situations[p].state % 64;

        twice |= once & bit;
        once |= bit;
    }
    return hash_u64(twice, hash_u64(once, 0));
}

static enum sim_verdict states_tap(void *context, struct sim *sim, const struct sim_event *event)
{
    const struct run *run = context;

    (void)sim;
    if (event->process < run->process_count) {
        reach(run, SORT_TRACE, event->effect->id, state_of(run, event->process),
              fault_of(run, event->process));
    }
    return SIM_GO;
}

void run_states_begin(struct run *run)
{
    if (run->options.states == NULL) {
        return;
    }
    run->situations = run_get(run, ((size_t)run->process_count + 1) * sizeof(*run->situations));
    if (run->situations != NULL) {
        sim_add_tap(run->sim, 1u << SIM_AT_TRACE, states_tap, run);
    }
}

void run_states_change(struct run *run, uint32_t process, uint32_t state)
{
    if (run->situations == NULL || process >= run->process_count) {
        return;
    }
    reach(run, SORT_CHANGE, state_of(run, process) << 32 | state, fault_of(run, process),
          queue_of(run));
    run->situations[process].state = state;
    reach(run, SORT_CLUSTER, census_of(run), 0, 0);
}

void run_states_fault(struct run *run, uint32_t process, const char *fault)
{
    uint64_t name;

    if (run->situations == NULL || process >= run->process_count) {
        return;
    }
    name = hash_bytes(span_text(fault), 0);
    reach(run, SORT_FAULT, name, state_of(run, process), queue_of(run));
    reach(run, SORT_OVERLAP, name, fault_of(run, process), 0);
    run->situations[process].fault = name;
    run->situations[process].fault_until_us = sim_now(run->sim) + RECENT_US;
}
