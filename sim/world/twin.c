/* twin.c - adds twins, and decides which copy of a server a datagram or a connection reaches. */
#include "sim/world/twin.h"

#include "base/ensure.h"
#include "sim/world/program.h"
#include "sim/world/world.h"

static uint32_t twin_join(struct sim *sim, uint32_t original, uint32_t twin)
{
    struct sim_process *first = sim->processes[original];

    ENSURE(original < sim_count(sim) && first->twin == SIM_NONE);
    sim->processes[twin]->identity = original;
    first->twin = twin;
    sim->twin_count++;
    sim_set_disk(sim, twin, &first->disk.set);
    for (uint32_t other = 0; other < twin; other++) {
        if (other != original) {
            sim_pair_at(sim, twin, other)->link = sim_pair_at(sim, original, other)->link;
            sim_pair_at(sim, other, twin)->link = sim_pair_at(sim, other, original)->link;
        }
    }
    sim_pair_at(sim, twin, twin)->link = sim_pair_at(sim, original, original)->link;
    return twin;
}

uint32_t sim_add_twin(struct sim *sim, const char *name, uint32_t original)
{
    const struct sim_process *first = sim->processes[original];

    return twin_join(
        sim, original,
        sim_add(sim, name, first->inner != NULL ? first->inner : first->ops, first->config));
}

uint32_t sim_add_program_twin(struct sim *sim, const char *name, uint32_t original,
                              struct sim_program *program, bool apart)
{
    uint32_t twin = twin_join(sim, original, sim_add_program(sim, name, program, (struct span){0}));

    sim->processes[original]->twin = apart ? SIM_NONE : twin;
    return twin;
}

uint32_t sim_count_with_twins(const struct sim *sim)
{
    return sim->process_count;
}

uint32_t sim_host(const struct sim *sim, uint32_t process)
{
    uint32_t original = sim_original(sim, process);

    return original != process && sim->processes[original]->twin == process ? original : process;
}

uint32_t sim_original(const struct sim *sim, uint32_t process)
{
    return process < sim->process_count ? sim->processes[process]->identity : process;
}

void sim_stand_in(struct sim *sim, uint32_t twin)
{
    ENSURE(twin == SIM_NONE || sim_is_twin(sim, twin));
    sim->stand_in = twin == SIM_NONE ? NULL : sim->processes[twin];
}

uint32_t sim_stepping(const struct sim *sim)
{
    ENSURE(sim->stepping != NULL);
    return sim->stepping->index;
}

static bool twin_answers(const struct sim *sim, uint32_t from, uint32_t to)
{
    return sim->processes[to]->up && !sim_pair_at(sim, from, to)->link.cut &&
           !sim_pair_at(sim, to, from)->link.cut;
}

uint32_t sim_twin_dialed(struct sim *sim, const struct sim_process *p, uint32_t host)
{
    uint32_t twin = sim->processes[host]->twin;

    if (host == sim_host(sim, p->index)) {
        return p->index;
    }
    if (twin == SIM_NONE || !twin_answers(sim, p->index, twin)) {
        return host;
    }
    if (!twin_answers(sim, p->index, host)) {
        return twin;
    }
    return sim_draw_ppm(sim, sim_draw_next(sim, DRAW_TWIN, p->index, host), 500000) ? twin : host;
}
