#include "base/minmax.h"
#include "sim/report/view/view_in.h"

/* trims long runs: events far from the end, or from the violation, are dropped. The first remaining
 * events then describe the state at that point. */

/* The key of the state that an event sets; a later event with the same key replaces it. 0 if the
 * event has no lasting state. */
static uint64_t trail_of(const struct view_event *event)
{
    uint64_t process = (uint64_t)(event->process + 1) << 40;

    switch (event->kind) {
    case VIEW_STATE:
        return process | 1;
    case VIEW_FIELD:
        return process | 1ull << 56 | (uint32_t)event->more[0];
    case VIEW_CUT:
        return process | 2ull << 56 | (uint32_t)event->more[0];
    case VIEW_BEGIN:
    case VIEW_END:
        return 3ull << 56 | (uint32_t)event->more[0];
    case VIEW_SEND:
    case VIEW_RECEIVE:
    case VIEW_LINE:
    case VIEW_DISK:
        return 0;
    }
    return 0;
}

/* True if the event removes its state: a deleted field, a healed link, a finished operation. */
static bool is_gone(const struct view_event *event)
{
    return (event->kind == VIEW_FIELD && event->more[1] < 0) ||
           (event->kind == VIEW_CUT && event->more[1] == 0) || event->kind == VIEW_END;
}

/* Mark those of the first `count` events that still describe current state; returns their
 * number. */
static uint32_t mark_trail(struct view *view, uint32_t count)
{
    struct mem_heap heap;
    struct map seen;
    uint32_t kept = 0;

    mem_heap_init(&heap, UINT64_MAX);
    map_init(&seen, &heap.mem, 0);
    for (uint32_t i = count; i-- > 0;) {
        struct view_event *event = &view->events[i];
        uint64_t key = trail_of(event);
        bool last = key != 0 && map_find(&seen, key) == NULL;

        if (last && map_put(&seen, key, event) != ERR_OK) {
            view->failed = true;
            break;
        }
        event->kept = last && !is_gone(event);
        kept += event->kept ? 1 : 0;
    }
    map_drop(&seen);
    return kept;
}

/* Update the RECEIVE events, since their SEND events have new indexes now. */
static void renumber(struct view *view, uint32_t from, uint32_t down)
{
    for (uint32_t i = from - down; i < view->event_count; i++) {
        int32_t *sent = &view->events[i].more[0];

        if (view->events[i].kind == VIEW_RECEIVE) {
            *sent = *sent < (int32_t)from ? -1 : *sent - (int32_t)down;
        }
    }
    for (uint32_t i = 0; i < view->sent_room; i++) {
        view->sent[i] = view->sent[i] <= from ? 0 : view->sent[i] - down;
    }
    view->unheard = 0;
}

void view_fold(struct view *view, uint32_t from)
{
    uint32_t kept = mark_trail(view, from);
    uint32_t down = from - kept;
    uint32_t to = 0;

    if (view->failed || down == 0) {
        return;
    }
    view->from_us = view->events[from].at_us;
    for (uint32_t i = 0; i < from; i++) {
        if (view->events[i].kept) {
            view->events[to] = view->events[i];
            view->events[to++].at_us = view->from_us;
        }
    }
    memmove(&view->events[to], &view->events[from],
            (view->event_count - from) * sizeof(*view->events));
    view->event_count -= down;
    view->violated -= MIN(view->violated, down);
    renumber(view, from, down);
}

/* ---- dropping unreferenced strings ---- */

static bool is_text(const struct view_event *event, uint32_t place)
{
    switch (event->kind) {
    case VIEW_SEND:
        return place == 1 || place == 2;
    case VIEW_LINE:
        return place == 1 || place == 3 || place == 4;
    case VIEW_BEGIN:
        return place == 1;
    case VIEW_END:
        return place == 2;
    case VIEW_FIELD:
        return place == 0 || (place == 1 && event->more[1] >= 0);
    case VIEW_DISK:
        return place == 0;
    case VIEW_RECEIVE:
    case VIEW_STATE:
    case VIEW_CUT:
        return false;
    }
    return false;
}

static void drop_texts(struct view *view)
{
    size_t size = view->string_count * sizeof(uint32_t);
    uint32_t *places = mem_get_zero(&view->heap.mem, size);
    uint32_t count = 1;

    if (places == NULL) {
        view->failed = true;
        return;
    }
    for (uint32_t i = 0; i < view->event_count; i++) {
        for (uint32_t k = 0; k < VIEW_MORE_MAX; k++) {
            if (is_text(&view->events[i], k)) {
                places[view->events[i].more[k]] = 1;
            }
        }
    }
    for (uint32_t i = 1; i < view->string_count; i++) {
        if (places[i] != 0) {
            view->strings[count] = view->strings[i];
            places[i] = count++;
        }
    }
    places[0] = 0;
    view->string_count = count;
    for (uint32_t i = 0; i < view->event_count; i++) {
        for (uint32_t k = 0; k < VIEW_MORE_MAX; k++) {
            if (is_text(&view->events[i], k)) {
                view->events[i].more[k] = (int32_t)places[view->events[i].more[k]];
            }
        }
    }
    mem_put(&view->heap.mem, places, size);
}

void view_trim(struct view *view)
{
    uint32_t end = view->event_count;

    if (end > view->most && view->violated != 0 && view->violated + view->most / 4 < end) {
        end = view->violated + view->most / 4;
        view->until_us = view->events[end].at_us;
        view->event_count = end;
    }
    if (end > view->most) {
        view_fold(view, end - view->most);
    }
    if (view->from_us != 0 || view->until_us != 0) {
        drop_texts(view);
    }
}
