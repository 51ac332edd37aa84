/* shrink_batch.c - tries several candidates at once, if the caller has worker processes. */
#include "sim/finding/shrink/shrink_in.h"

#include "base/ensure.h"

uint32_t shrink_first(const struct shrink *shrink, const struct shrink_tasks *tasks, void *slot)
{
    const struct shrink_options *options = shrink->options;
    uint32_t first = 0;

    if (options->first != NULL) {
        return options->first(options->context, tasks, slot);
    }
    for (; tasks->results != NULL && first < tasks->count; first++) {
        tasks->results[first] = tasks->work(tasks->context, first, slot);
    }
    while (first < tasks->count && !tasks->work(tasks->context, first, slot)) {
        first++;
    }
    return first;
}

struct batch {
    struct shrink *shrink;
    shrink_writer *write;
    void *context;
};

static bool judge(void *context, uint32_t task, void *slot)
{
    const struct batch *batch = context;

    batch->write(batch->context, task);
    return shrink_judge(batch->shrink, &batch->shrink->spare, false, slot);
}

uint32_t shrink_try_first(struct shrink *shrink, uint32_t count, shrink_writer *write,
                          void *context)
{
    struct batch batch = {shrink, write, context};
    struct shrink_trial trial;
    uint32_t first;

    if (count == 0 || !shrink_may_run(shrink)) {
        return count;
    }
    first = shrink_first(
        shrink,
        &(struct shrink_tasks){
            .count = count, .slot_bytes = sizeof(trial), .context = &batch, .work = judge},
        &trial);
    ENSURE(first <= count);
    shrink->report->runs += first < count ? first : first - 1;
    if (first < count) {
        write(context, first);
        shrink_adopt(shrink, &shrink->spare, &trial);
    }
    return first;
}
