#include "sim/search/random/draws.h"

#include "base/minmax.h"
#include "base/rand.h"
#include "base/strings.h"
#include "base/text.h"

static uint64_t draws_below_scripted(struct draws *draws, uint64_t bound)
{
    const struct draws_script *script = draws->script;
    struct draws_choice choice = {
        .stream = draws->stream, .bound = bound, .nth = (uint32_t)draws->nth, .edit = UINT32_MAX};
    struct draws_edit last = {.value = script->base, .tail = true};

    for (uint32_t i = 0; i < script->edit_count; i++) {
        const struct draws_edit *edit = &script->edits[i];

        if (edit->stream == draws->stream &&
            (edit->tail ? edit->nth <= draws->nth : edit->nth == draws->nth)) {
            last = *edit;
            choice.edit = i;
        }
    }
    choice.value = rand_scale(
        last.tail ? rand_keyed(last.value, draws->kind, draws->stream, draws->nth) : last.value,
        bound);
    draws->nth++;
    if (script->log != NULL && script->log->count < DRAWS_LOG_MAX) {
        script->log->choices[script->log->count++] = choice;
    }
    return choice.value;
}

uint64_t draws_below(struct draws *draws, uint64_t bound)
{
    if (draws->script != NULL) {
        return draws_below_scripted(draws, bound);
    }
    return rand_scale(rand_keyed(draws->seed, draws->kind, draws->stream, draws->nth++), bound);
}

uint64_t draws_between(struct draws *draws, uint64_t low, uint64_t high)
{
    return low + draws_below(draws, high - low + 1);
}

bool draws_one_in(struct draws *draws, uint64_t count)
{
    return draws_below(draws, count) == 0;
}

uint64_t draws_spread(struct draws *draws, uint64_t low, uint64_t high)
{
    uint64_t steps = 0;

    while (low << (steps + 1) <= high) {
        steps++;
    }
    low <<= draws_below(draws, steps + 1);
    high = MIN(high, 2 * low);
    return draws_between(draws, low, high);
}

void draws_put(struct bytes *out, const char *words)
{
    bytes_str(out, words);
}

void draws_put_u64(struct bytes *out, uint64_t number)
{
    draws_put(out, decimal_u64(number).at);
}
