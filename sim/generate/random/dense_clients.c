/* dense_clients.c - the episodes that hit the clients of a system, instead of its servers. */
#include "base/array.h"
#include "sim/generate/random/dense.h"

#define LONG_LEAST_MS 8000u /* outages in this range outlast a usual session timeout */
#define LONG_MOST_MS  45000u
#define BRIEF_MOST_MS 1500u /* a few of these pauses outlast the usual timeout of a request */

/* At a message, a broken connection leaves the client unsure whether its request took effect. */
static const struct random_row at_events[] = {
    {BIT(BREAK), "break <focus> <-> all"}, {BIT(BREAK), "break <focus> <-> all"},
    {BIT(BREAK), "break <focus> <-> all"}, {BIT(CUT), "isolate <focus> for #ms"},
    {BIT(PAUSE), "pause <focus> for #ms"}, {BIT(CRASH), "crash <focus> for #ms"},
};

static const struct random_row at_any_time[] = {
    {BIT(CUT), "isolate <focus> for #ms"},    {BIT(CUT), "isolate <focus> for #ms"},
    {BIT(CUT), "cut <focus> -> all for #ms"}, {BIT(CUT), "cut all -> <focus> for #ms"},
    {BIT(PAUSE), "pause <focus> for #ms"},    {BIT(CRASH), "crash <focus> for #ms"},
};

/* No program can write a file and print that it has done so in one step. A crash between the two
 * would fail every condition on its output, so the last row is only for messages. */
static void put_short_strike(struct dense *dense)
{
    struct world *world = dense->world;
    const bool may_crash = dense_await_client_event(dense) == EVENT_MESSAGE;
    const struct random_row *row =
        random_choose_row(world, at_events, ARRAY_COUNT(at_events) - (may_crash ? 0 : 1));
    const uint64_t for_ms = draws_spread(&world->draws, 50, LONG_LEAST_MS);

    (void)dense_put_row(dense, row, for_ms);
    dense_wait(dense, draws_spread(&world->draws, 10, 1000));
}

/* Another client can take over, and this one then returns with its old beliefs. */
static void put_long_strike(struct dense *dense)
{
    struct world *world = dense->world;
    const char *holder = world->ask->request->system.holder;
    const struct random_row *row = random_choose_row(world, at_any_time, ARRAY_COUNT(at_any_time));
    const uint64_t for_ms = draws_between(&world->draws, LONG_LEAST_MS, LONG_MOST_MS);

    dense_wait(dense, dense_draw_moment(dense));
    dense_focus_on_client(dense);
    if (holder != NULL && !dense_one_in(dense, 4)) {
        world->focus = span_text(holder);
    }
    (void)dense_put_row(dense, row, for_ms);
    dense_wait(dense, draws_between(&world->draws, for_ms / 2, for_ms));
}

void dense_put_client_episode(struct dense *dense)
{
    for (uint64_t left = draws_between(&dense->world->draws, 2, 8); left > 0; left--) {
        put_short_strike(dense);
    }
    put_long_strike(dense);
}

/* Between its message and its next step, the other clients change what this one has cached, or
 * what it will retry. The pauses of several clients may overlap. */
void dense_put_contention_episode(struct dense *dense)
{
    const uint64_t for_ms = draws_spread(&dense->world->draws, 4, BRIEF_MOST_MS);

    dense->world->focus = span_text("Struck");
    dense_await_soon(dense, "[on|before] clients as <focus> [sends|receives] any");
    dense_put_action(dense, "pause <focus> for #ms", for_ms);
    dense_wait(dense, draws_between(&dense->world->draws, for_ms / 4, for_ms));
}
