/* runner_standing.c - describes what the faults have done to one server. */
#include "sim/runner/builtin.h"

#include "base/minmax.h"
#include "sim/runner/faults/runner_link.h"

static uint64_t linked_us(const struct run *run, uint32_t server, const struct guest_set *cut)
{
    const bool healed = guest_set_count(cut) == 0;
    uint64_t latest_us = 0;
    uint64_t earliest_us = UINT64_MAX;

    for (uint32_t p = 0; p < run->server_count; p++) {
        if (p != server && (healed || guest_set_has(cut, p))) {
            const uint64_t time_us = run_cut_changed_us(run, server, p);

            latest_us = MAX(time_us, latest_us);
            earliest_us = MIN(time_us, earliest_us);
        }
    }
    /* It was not reconnected if only the link to one other server has come back. */
    return !healed || earliest_us == latest_us ? latest_us : 0;
}

struct guest_standing guest_get_standing(const struct guest_run *run, uint32_t server)
{
    const struct run *whole = run_of(run);
    const struct run_process *it = &whole->processes[server];
    const struct guest_set cut = run_cut_servers(whole, server);

    return (struct guest_standing){
        .restarted_us = sim_incarnation(run->sim, server) > 1 ? it->started_us : 0,
        .resumed_us = it->resumed_us > it->started_us ? it->resumed_us : 0,
        .frozen_us = it->clock.frozen ? it->frozen_us : 0,
        .state_us = it->state_us,
        .linked_us = linked_us(whole, server, &cut),
        .state = (uint8_t)it->state,
        .former_state = (uint8_t)it->former_state,
        .cut_count = (uint8_t)guest_set_count(&cut),
        .cut_peer = (uint8_t)guest_set_next(&cut, 0),
        .down = it->down,
        .paused = it->paused};
}

static void put_if(const char *words, uint64_t time_us, struct text *text)
{
    if (time_us != 0) {
        text_str(text, words);
        run_put_seconds(time_us, text);
    }
}

void guest_put_standing(const struct guest_run *run, const struct guest_standing *standing,
                        struct text *text)
{
    const struct run *whole = run_of(run);
    const struct guest *guest = whole->scenario->guest;

    if (standing->down) {
        text_str(text, "down");
        return;
    }
    text_str(text, standing->paused                       ? "paused"
                   : standing->state < guest->state_count ? guest->states[standing->state].name
                                                          : "up");
    if (standing->former_state > standing->state) { /* guests list the leader last */
        text_format(text, ", was %s", guest->states[standing->former_state].name);
        put_if(" until ", standing->state_us, text);
    }
    if (standing->cut_count > 0 && standing->cut_count + 1u >= whole->server_count) {
        text_str(text, ", cut off");
    } else if (standing->cut_count == 1) {
        text_format(text, ", cut from %s", run_process_name(whole, standing->cut_peer));
    } else if (standing->cut_count > 1) {
        text_format(text, ", cut from %u servers", standing->cut_count);
    }
    put_if(standing->cut_count > 0 ? " since " : ", reconnected at ", standing->linked_us, text);
    put_if(", clock stopped since ", standing->frozen_us, text);
    put_if(", restarted at ", standing->restarted_us, text);
    put_if(", paused until ", standing->paused ? 0 : standing->resumed_us, text);
}
