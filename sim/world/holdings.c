/* holdings.c - a process has no function that frees it, so lost memory is found as by the mark
 * phase of a conservative garbage collector. */
#include "sim/world/holdings.h"

#include "base/ensure.h"
#include "base/mem_blocks.h"
#include "sim/world/world.h"

/* Pointers at odd addresses are rare, and a search for them takes eight times as long. So larger
 * blocks get it only if something seems to be lost. */
#define HOLDINGS_SMALL_BYTES 512u

struct search {
    struct mem_block *blocks;
    bool *known;     /* by block: it is free, or has been reached */
    uint64_t *queue; /* the blocks that have been reached, in that order */
    uint64_t count, queued, unknown;
    struct span numbers;
};

/* The last block that begins at or before `address`. */
static uint64_t search_find(const struct search *search, uintptr_t address)
{
    uint64_t first = 0;

    for (uint64_t left = search->count; left > 1; left -= left / 2) {
        first += (uintptr_t)search->blocks[first + left / 2].at <= address ? left / 2 : 0;
    }
    return first;
}

static void search_on_free(void *context, const void *at)
{
    struct search *search = context;
    const uint64_t index = search_find(search, (uintptr_t)at);

    ENSURE(search->blocks[index].at == at);
    ENSURE(!search->known[index]); /* it has been freed twice */
    search->known[index] = true;
    search->unknown--;
}

static void search_reach(struct search *search, uintptr_t address)
{
    const uint64_t index = search_find(search, address);
    const struct mem_block *block = &search->blocks[index];

    if (!search->known[index] && address - (uintptr_t)block->at < block->size) {
        search->known[index] = true;
        search->unknown--;
        search->queue[search->queued++] = index;
    }
}

/* It also reads the poisoned bytes between the requested size and that of the class. */
[[gnu::no_sanitize_address]] static void search_scan(struct search *search, struct mem_block block,
                                                     size_t stride)
{
    struct [[gnu::packed, gnu::may_alias]] word {
        uintptr_t value;
    };
    const struct mem_block *last = &search->blocks[search->count - 1];
    const uintptr_t from = (uintptr_t)search->blocks[0].at;
    const uintptr_t len = (uintptr_t)last->at + last->size - from;

    for (size_t at = 0; at + sizeof(struct word) <= block.size; at += stride) {
        const uintptr_t address = ((const struct word *)(block.at + at))->value;

        if (address - from < len) {
            search_reach(search, address);
        }
    }
}

static void search_spread(struct search *search, size_t small_bytes)
{
    for (uint64_t i = 0; i < search->queued && search->unknown > 0; i++) {
        const struct mem_block block = search->blocks[search->queue[i]];
        const size_t stride = block.size <= small_bytes ? 1 : sizeof(void *);
        const size_t before = (uintptr_t)search->numbers.at - (uintptr_t)block.at;

        if (before < block.size) {
            const size_t after = before + search->numbers.len;

            search_scan(search, (struct mem_block){block.at, before}, stride);
            search_scan(search, (struct mem_block){block.at + after, block.size - after}, stride);
        } else {
            search_scan(search, block, stride);
        }
    }
}

bool sim_find_lost(struct sim *sim, uint32_t process, struct span numbers, struct sim_lost *lost)
{
    const struct sim_process *p = sim_process_at(sim, process);
    const struct mem_region *region = (const struct mem_region *)(const void *)p->mem;
    const size_t count = (size_t)mem_region_count_blocks(region);
    struct search search = {.count = count, .unknown = count, .numbers = numbers};

    ENSURE(p->up);
    ENSURE(sim->stepping != p);
    if (count == 0) {
        return false;
    }
    search.blocks = sim_get(sim, count * sizeof(*search.blocks));
    search.known = sim_get_zero(sim, count * sizeof(*search.known));
    search.queue = sim_get(sim, count * sizeof(*search.queue));
    mem_region_get_blocks(region, search.blocks);
    mem_region_visit_free(region, search_on_free, &search);
    search_reach(&search, (uintptr_t)p->self);
    search_spread(&search, HOLDINGS_SMALL_BYTES);
    search_spread(&search, SIZE_MAX);
    *lost = (struct sim_lost){.blocks = search.unknown};
    for (size_t i = 0; i < count && search.unknown > 0; i++) {
        lost->bytes += search.known[i] ? 0 : search.blocks[i].size;
    }
    sim_put(sim, search.queue, count * sizeof(*search.queue));
    sim_put(sim, search.known, count * sizeof(*search.known));
    sim_put(sim, search.blocks, count * sizeof(*search.blocks));
    return true;
}

void sim_visit_conns(struct sim *sim, uint32_t process, sim_conn_visit *visit, void *context)
{
    struct sim_process *p = sim_process_at(sim, process);

    for (struct list *at = p->ends.next; at != &p->ends; at = at->next) {
        struct sim_end *end = LIST_ITEM(at, struct sim_end, link);
        uint32_t side;
        const struct sim_conn *conn = sim_conn_of(end, &side);
        const struct sim_end *peer = &conn->ends[1 - side];

        if (end->usable) {
            visit(context, &(struct sim_socket){
                               .number = end->number,
                               .peer = peer->process,
                               .port = conn->port,
                               .is_intact = peer->open && !end->vanished && !conn->stranded &&
                                            !conn->flows[0].has_lost && !conn->flows[1].has_lost});
        }
    }
}

bool sim_has_listener(const struct sim *sim, uint32_t process, uint32_t listener)
{
    const struct sim_process *p = sim->processes[process];

    for (uint32_t i = 0; i < p->listener_count; i++) {
        if (p->listeners[i].id == listener) {
            return true;
        }
    }
    return false;
}

bool sim_has_unreported_error(const struct sim *sim, uint32_t process)
{
    for (uint32_t lane = 0; lane < LANES; lane++) {
        const struct ring *jobs = &sim->processes[process]->disk.lanes[lane].jobs;

        for (uint64_t i = 0; i < ring_count(jobs); i++) {
            const struct sim_job *job = ring_at(jobs, i);

            if (job->err != ERR_OK) {
                return true;
            }
        }
    }
    return false;
}
