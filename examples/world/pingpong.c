/* pingpong.c - a simulated run (a world) without a scenario file: two processes, one fault and a
 * trace. It uses only sim/sim.h and base/step.h. docs/understand/simulator.md lists the available
 * faults.
 *
 *     build/examples/example_pingpong [SEED] */
#include "sim/sim.h"

#include <stdio.h>
#include <stdlib.h>

/* ---- a process: one input in, effects out ---- */

#define PATIENCE_US 100000u
#define TRACE_HIT   1u

struct player {
    uint32_t other;    /* process number */
    uint64_t again_us; /* when the ball counts as lost */
    uint64_t ball;     /* number of the last ball received */
};

static void *player_make(struct mem *mem, struct span config)
{
    struct player *player = mem_get_zero(mem, sizeof(*player));

    if (player != NULL) {
        player->other = config.at[0];
    }
    return player;
}

static void player_step(void *self, const struct input *in, struct fx *fx)
{
    struct player *player = self;
    bool hit = in->kind == IN_POST && in->post.span.at[0] > player->ball;
    uint8_t next;

    if (in->kind == IN_BOOT) { /* ping serves first */
        player->again_us = in->mono_us + (player->other == 1 ? 0 : PATIENCE_US);
    }
    if (hit) {
        player->ball = in->post.span.at[0];
        fx_trace(fx, TRACE_HIT, player->ball, 0, 0, (struct span){0});
    }
    /* Return the ball. If no ball arrives before the timeout, send the last one again. */
    if (player->ball < 10 && (hit || in->mono_us >= player->again_us)) {
        next = (uint8_t)(player->ball + 1);
        fx_post(fx, player->other, span_make(&next, 1));
        player->again_us = in->mono_us + PATIENCE_US;
    }
    if (player->ball < 10) {
        fx_wake(fx, player->again_us);
    }
}

static const struct process_ops player_ops = {
    .name = "player", .make = player_make, .step = player_step};

/* ---- the world ---- */

static const struct sim_trace_event trace_events[] = {
    {.kind = TRACE_HIT, .word = "hits", .a = "ball"}};

static void print_line(void *context, struct span line)
{
    (void)context;
    printf("%.*s\n", (int)line.len, (const char *)line.at);
}

static void crash(struct sim *sim, void *context, uint64_t process)
{
    (void)context;
    sim_crash(sim, (uint32_t)process, SIM_KILL);
    sim_start(sim, (uint32_t)process);
}

int main(int argc, char **argv)
{
    const struct sim_options options = {
        .seed = argc > 1 ? strtoull(argv[1], NULL, 10) : 0, /* 0: no randomness */
        .trace = SIM_TRACE_MESSAGES,
        .trace_line = print_line,
    };
    struct sim *sim = sim_open(&options);
    struct sim_link link;
    uint32_t ping;
    uint32_t pong;

    if (sim == NULL) {
        return 1;
    }
    ping = sim_add(sim, "ping", &player_ops, span_make("\1", 1));
    pong = sim_add(sim, "pong", &player_ops, span_make("\0", 1));
    sim_set_trace_events(sim, trace_events, 1);
    sim_link_default(&link);
    link.lose_ppm = 200000; /* lose 20% of the datagrams, unless the seed is 0 */
    sim_set_link(sim, SIM_ALL, SIM_ALL, &link);
    sim_start(sim, ping);
    sim_start(sim, pong);
    sim_schedule(sim, 2000, crash, NULL, pong);
    sim_run(sim, 1000000);
    printf("fingerprint %016llx\n", (unsigned long long)sim_fingerprint(sim));
    sim_close(sim);
    return 0;
}
