#include "sim/report/view/view_in.h"

#include "base/hash.h"

#include <stdlib.h>

/* records the events of a run, in order. */

#define WORDS_MAX 400u

/* ---- interned strings ---- */

uint32_t view_text(struct view *view, struct span text)
{
    uint64_t key = hash_bytes(text, 0);
    const struct span *found;
    struct span copy;

    if (text.len == 0) {
        return 0;
    }
    while ((found = map_find(&view->string_at, key)) != NULL) {
        uint32_t at = (uint32_t)((uintptr_t)found - 1);

        if (span_equal(view->strings[at], text)) {
            return at;
        }
        key++;
    }
    copy = bump_copy(&view->bump, text);
    if (copy.at == NULL ||
        !mem_reserve(&view->heap.mem, &view->strings, &view->string_room, view->string_count,
                     sizeof(*view->strings)) ||
        map_put(&view->string_at, key, (void *)(uintptr_t)(view->string_count + 1)) != ERR_OK) {
        view->failed = true;
        return 0;
    }
    view->strings[view->string_count] = copy;
    return view->string_count++;
}

static int32_t put_text(struct view *view, struct span text)
{
    return (int32_t)view_text(view, text);
}

static int32_t process_of(uint32_t process)
{
    return process >= GUEST_PROCESS_MAX ? -1 : (int32_t)process;
}

void view_put(struct view *view, struct view_event event)
{
    if (view->until_us != 0 || view->failed) {
        return;
    }
    event.at_us = sim_now(view->sim);
    if (!mem_reserve(&view->heap.mem, &view->events, &view->event_room, view->event_count,
                     sizeof(*view->events))) {
        view->failed = true;
        return;
    }
    view->events[view->event_count++] = event;
    if (view->event_count >= 2 * view->most) {
        if (view->violated == 0) {
            view_fold(view, view->most);
        } else { /* stop recording this long after the violation */
            view->until_us = event.at_us;
        }
    }
}

/* ---- events of the world ---- */

static int32_t fields_of(struct view *view, const struct sim_event *event)
{
    char buffer[WORDS_MAX];
    struct text fields;

    text_init(&fields, buffer, sizeof(buffer));
    view_fields(view->run, event, &fields);
    return put_text(view, span_make(fields.at, fields.len));
}

/* The port, and in which direction. */
static uint32_t way_of(const struct sim_event *event, bool from_dialer)
{
    return event->port << 1 | (from_dialer ? 1 : 0);
}

static void on_send(struct view *view, const struct sim_event *event)
{
    uint64_t transit = event->arrival_us - event->now_us;

    while (event->serial >= view->sent_room) {
        if (!mem_widen(&view->heap.mem, &view->sent, &view->sent_room, view->sent_room,
                       sizeof(*view->sent))) {
            view->failed = true;
            return;
        }
    }
    view->sent[event->serial] = view->event_count + 1;
    view_put(view,
             (struct view_event){.kind = VIEW_SEND,
                                 .way = way_of(event, event->dialer),
                                 .process = process_of(event->process),
                                 .more = {process_of(event->peer),
                                          put_text(view, span_text(event->record->name)),
                                          fields_of(view, event),
                                          event->arrival_us == UINT64_MAX || transit > INT32_MAX
                                              ? -1
                                              : (int32_t)transit}});
}

/* Compare only the fields: the description after them is known only at the sender. */
static bool says_the_same(const struct view *view, int32_t sent, int32_t come)
{
    struct span whole = view->strings[sent];
    struct span fields = view->strings[come];

    return fields.len == 0 ||
           (whole.len >= fields.len && memcmp(whole.at, fields.at, fields.len) == 0 &&
            (whole.len == fields.len || whole.at[fields.len] == ' '));
}

/* Real processes do not number their records, so match the oldest one with the same port, direction
 * and fields. Earlier ones were lost, since a connection preserves order. */
static uint32_t find_sent(struct view *view, const struct sim_event *event)
{
    int32_t name = put_text(view, span_text(event->record->name));
    int32_t fields = fields_of(view, event);
    uint32_t found = 0;

    for (uint32_t i = view->unheard; i < view->event_count && found == 0; i++) {
        const struct view_event *sent = &view->events[i];

        if (sent->kind == VIEW_SEND && !sent->heard && sent->way == way_of(event, !event->dialer) &&
            sent->process == process_of(event->peer) &&
            sent->more[0] == process_of(event->process) && sent->more[1] == name &&
            says_the_same(view, sent->more[2], fields)) {
            found = i + 1;
        }
    }
    for (uint32_t i = view->unheard; i + 1 < found; i++) {
        struct view_event *lost = &view->events[i];

        if (lost->kind == VIEW_SEND && !lost->heard && lost->way == view->events[found - 1].way &&
            lost->process == process_of(event->peer) &&
            lost->more[0] == process_of(event->process)) {
            lost->heard = true;
            lost->more[3] = -1;
        }
    }
    while (view->unheard < view->event_count &&
           (view->events[view->unheard].kind != VIEW_SEND || view->events[view->unheard].heard)) {
        view->unheard++;
    }
    return found;
}

static void on_receive(struct view *view, const struct sim_event *event)
{
    uint32_t sent = event->serial != 0 && event->serial < view->sent_room
                        ? view->sent[event->serial]
                        : find_sent(view, event);

    if (sent != 0 && !view->failed) {
        struct view_event *sending = &view->events[sent - 1];
        uint64_t transit = sim_now(view->sim) - sending->at_us;

        if (!sending->heard) { /* a datagram may come twice */
            sending->more[3] = transit > INT32_MAX ? INT32_MAX : (int32_t)transit;
        }
        sending->heard = true;
    }
    view_put(view, (struct view_event){.kind = VIEW_RECEIVE,
                                       .process = process_of(event->process),
                                       .more = {(int32_t)sent - 1}});
}

static void on_disk(struct view *view, const struct sim_event *event)
{
    const struct effect *effect = event->effect;
    char buffer[WORDS_MAX];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    switch (event->at) {
    case SIM_AT_APPEND:
        text_str(&text, "appends ");
        text_u64(&text, effect->bytes.len);
        text_str(&text, effect->bytes.len == 1 ? " byte to " : " bytes to ");
        break;
    case SIM_AT_SYNC:
        text_str(&text, "starts an fsync of ");
        break;
    case SIM_AT_SYNCED:
        text_str(&text, "fsync completed");
        break;
    case SIM_AT_REPLACE:
        text_str(&text, "replaces ");
        break;
    default:
        return;
    }
    text_span(&text, effect->name);
    view_put(view, (struct view_event){.kind = VIEW_DISK,
                                       .process = process_of(event->process),
                                       .more = {put_text(view, span_make(text.at, text.len))}});
}

static enum sim_verdict tap(void *context, struct sim *sim, const struct sim_event *event)
{
    struct view *view = context;

    (void)sim;
    if (event->at == SIM_AT_SEND) {
        on_send(view, event);
    } else if (event->at == SIM_AT_RECEIVE) {
        on_receive(view, event);
    } else if (event->at == SIM_AT_STEPPED) {
        view_look(view, event->process);
    } else if (event->at == SIM_AT_TRACE) {
        view_saw(view, event);
    } else {
        on_disk(view, event);
    }
    return SIM_GO;
}

/* ---- events of the runner ---- */

static void on_open(void *context, struct run *run)
{
    struct view *view = context;

    view->run = run;
    view->sim = guest_run_of(run)->sim;
    sim_add_tap(view->sim,
                1u << SIM_AT_SEND | 1u << SIM_AT_RECEIVE | 1u << SIM_AT_APPEND | 1u << SIM_AT_SYNC |
                    1u << SIM_AT_SYNCED | 1u << SIM_AT_REPLACE | 1u << SIM_AT_STEPPED |
                    (guest_run_of(run)->guest->look == NULL ? 1u << SIM_AT_TRACE : 0),
                tap, view);
    for (uint32_t i = 0; i < run_process_count(run); i++) {
        view_put(view, (struct view_event){
                           .kind = VIEW_STATE,
                           .process = (int32_t)i,
                           .more = {view_state(run_scenario(run)->guest, SCN_STATE_DOWN)}});
        view_look(view, i);
    }
}

static void on_line(void *context, const struct run_line *line)
{
    struct view *view = context;

    if (view->violated == 0 && strcmp(line->code, RUN_CODE_VIOLATED) == 0) {
        view->violated = view->event_count + 1;
    }
    view_put(view, (struct view_event){.kind = VIEW_LINE,
                                       .process = process_of(line->process),
                                       .more = {(int32_t)line->level, put_text(view, line->words),
                                                (int32_t)line->line,
                                                put_text(view, span_text(line->code)),
                                                put_text(view, span_text(line->values))}});
}

static void on_state(void *context, uint32_t process, uint32_t state)
{
    struct view *view = context;

    view_put(view,
             (struct view_event){.kind = VIEW_STATE,
                                 .process = process_of(process),
                                 .more = {view_state(run_scenario(view->run)->guest, state)}});
}

static void on_cut(void *context, uint32_t from, uint32_t to, bool cut)
{
    struct view *view = context;

    if (from >= GUEST_PROCESS_MAX || guest_set_has(&view->cut[from], to) == cut) {
        return;
    }
    view->cut[from].bits[to / 64] ^= 1ull << (to % 64);
    view_put(view, (struct view_event){.kind = VIEW_CUT,
                                       .process = process_of(from),
                                       .more = {process_of(to), cut ? 1 : 0}});
}

static void on_op(void *context, const struct guest_op *op, struct span result)
{
    struct view *view = context;
    char buffer[WORDS_MAX];
    struct text text;

    if (op->fate != GUEST_OP_OPEN) {
        view_put(view, (struct view_event){
                           .kind = VIEW_END,
                           .process = process_of(op->process),
                           .more = {(int32_t)op->tag, (int32_t)op->fate, put_text(view, result)}});
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_span(&text, op->label);
    text_str(&text, op->label.len > 0 ? ": " : "");
    text_span(&text, op->words);
    view_put(view, (struct view_event){
                       .kind = VIEW_BEGIN,
                       .process = process_of(op->process),
                       .more = {(int32_t)op->tag, put_text(view, span_make(text.at, text.len))}});
}

/* ---- creation and destruction ---- */

struct view *view_make(void)
{
    struct view *view = calloc(1, sizeof(*view));

    if (view != NULL) {
        bump_init(&view->bump);
        view->bump.mem.limit_bytes = UINT64_MAX;
        mem_heap_init(&view->heap, UINT64_MAX);
    }
    return view;
}

static void forget(struct view *view)
{
    mem_put(&view->heap.mem, view->events, view->event_room * sizeof(*view->events));
    mem_put(&view->heap.mem, view->strings, view->string_room * sizeof(*view->strings));
    mem_put(&view->heap.mem, view->sent, view->sent_room * sizeof(*view->sent));
    map_drop(&view->string_at);
}

void view_drop(struct view *view)
{
    if (view != NULL) {
        forget(view);
        bump_drop(&view->bump);
        free(view);
    }
}

const struct run_viewer *view_follow(struct view *view)
{
    struct bump bump = view->bump;

    forget(view);
    bump_clear(&bump);
    *view = (struct view){.viewer = {.context = view,
                                     .open = on_open,
                                     .line = on_line,
                                     .state = on_state,
                                     .cut = on_cut,
                                     .op = on_op},
                          .bump = bump,
                          .most = VIEW_EVENTS_MAX};
    mem_heap_init(&view->heap, UINT64_MAX);
    map_init(&view->string_at, &view->heap.mem, 0);
    map_init(&view->fields, &view->bump.mem, 0);
    view->failed = !mem_reserve(&view->heap.mem, &view->strings, &view->string_room, 0,
                                sizeof(*view->strings));
    view->string_count = 1; /* the empty one */
    return &view->viewer;
}

void view_record(struct run *run, const struct run_options *options, struct run_report *report,
                 struct bytes *out)
{
    struct view *view = view_make();
    struct run_options with = *options;

    if (view == NULL) {
        out->failed = true;
        return;
    }
    with.viewer = view_follow(view);
    run_play(run, &with, report);
    view_write(view, run, report, out);
    view_drop(view);
}
