/* series_clients.c - the episode that hits the applications of a system, instead of its servers. */
#include "base/array.h"
#include "sim/search/random/series.h"

#define LONG_LEAST_MS 8000u /* outages in this range outlast a usual session timeout */
#define LONG_MOST_MS  45000u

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
static void put_short_strike(struct series *series)
{
    struct world *world = series->world;
    const bool may_crash = series_await_client_event(series) == EVENT_MESSAGE;
    const struct random_row *row =
        random_choose_row(world, at_events, ARRAY_COUNT(at_events) - (may_crash ? 0 : 1));
    const uint64_t for_ms = draws_spread(&world->draws, 50, LONG_LEAST_MS);

    (void)series_put_row(series, row, for_ms);
    series_wait(series, draws_spread(&world->draws, 10, 1000));
}

/* Another client can take over, and this one then returns with its old beliefs. */
static void put_long_strike(struct series *series)
{
    struct world *world = series->world;
    const char *holder = world->ask->request->system.holder;
    const struct random_row *row = random_choose_row(world, at_any_time, ARRAY_COUNT(at_any_time));
    const uint64_t for_ms = draws_between(&world->draws, LONG_LEAST_MS, LONG_MOST_MS);

    series_wait(series, series_draw_moment(series));
    series_focus_on_client(series);
    if (holder != NULL && !series_one_in(series, 4)) {
        world->focus = span_text(holder);
    }
    (void)series_put_row(series, row, for_ms);
    series_wait(series, draws_between(&world->draws, for_ms / 2, for_ms));
}

void series_put_client_episode(struct series *series)
{
    for (uint64_t left = draws_between(&series->world->draws, 2, 8); left > 0; left--) {
        put_short_strike(series);
    }
    put_long_strike(series);
}
