#include "sim/runner/runner_record.h"

#include "sim/support/excerpt.h"

struct run_recorder {
    struct run_record record;
    uint32_t bar_room, arrow_room, tick_room, cut_room;
    struct run_change *changes;
    uint32_t change_count, change_room;
};
RUN_STRUCT_SIZE(recorder);

/* ---- the timeline ---- */

void guest_say(struct guest_run *run, enum guest_level level, uint32_t process, struct span words)
{
    guest_say_line(run, &(struct guest_line){.level = level, .process = process, .words = words});
}

static void tell(struct run *whole, const struct guest_line *line, struct span words)
{
    const struct run_line full = {
        .at_us = sim_now(whole->sim),
        .level = line->level,
        .process = line->process,
        .name = line->process == SIM_NONE ? "" : run_process_name(whole, line->process),
        .words = words,
        .line = whole->acting,
        .code = line->code == NULL ? "" : line->code,
        .values = line->values == NULL ? "" : line->values,
    };

    if (whole->options.tell != NULL) {
        whole->options.tell(whole->options.context, &full);
    }
    if (whole->options.viewer != NULL && whole->options.viewer->line != NULL) {
        whole->options.viewer->line(whole->options.viewer->context, &full);
    }
}

/* The words may quote a message or a value, which must not end the line or control a terminal. */
void guest_say_line(struct guest_run *run, const struct guest_line *line)
{
    const size_t size = EXCERPT_GROWTH * line->words.len + 1;
    struct mem_heap heap;
    struct text words;
    char *buffer;

    if (!run->telling) {
        return;
    }
    mem_heap_init(&heap, UINT64_MAX);
    buffer = mem_get(&heap.mem, size);
    if (buffer != NULL) {
        text_init(&words, buffer, size);
        excerpt_put_plain(&words, line->words);
        tell(run_of(run), line, span_make(buffer, words.len));
        mem_put(&heap.mem, buffer, size);
    }
}

void guest_mark(struct guest_run *run, uint32_t process, struct span words)
{
    struct run *whole = run_of(run);

    if (whole->options.record) {
        run_record_tick(whole, process, GUEST_SAY_ROLE, words);
    }
}

/* ---- recording for the story ---- */

static void keep_change(struct run *run, struct run_change change)
{
    struct run_recorder *recorder = run->recorder;

    if (run->has_program && change.server < run->server_count &&
        (change.peer == SIM_NONE || change.peer < run->server_count) &&
        run_reserve(run, &recorder->changes, &recorder->change_room, recorder->change_count,
                    sizeof(change))) {
        recorder->changes[recorder->change_count++] = change;
    }
}

const struct run_change *run_get_changes(const struct run *run, uint32_t *count)
{
    *count = run->recorder->change_count;
    return run->recorder->changes;
}

/* ---- recording for the plot ---- */

void run_record_state(struct run *run, uint32_t process, uint32_t state)
{
    struct run_record *record = &run->recorder->record;
    uint64_t now = sim_now(run->sim);

    keep_change(run, (struct run_change){now, process, SIM_NONE, .state = state});
    if (run->options.viewer != NULL && run->options.viewer->state != NULL) {
        run->options.viewer->state(run->options.viewer->context, process, state);
    }
    if (!run->options.record || !run_reserve(run, &record->bars, &run->recorder->bar_room,
                                             record->bar_count, sizeof(*record->bars))) {
        return;
    }
    for (uint32_t i = record->bar_count; i-- > 0;) {
        if (record->bars[i].process == process) {
            if (record->bars[i].to_us == UINT64_MAX) {
                record->bars[i].to_us = now;
            }
            break;
        }
    }
    record->bars[record->bar_count++] =
        (struct run_bar){.process = process, .state = state, .from_us = now, .to_us = UINT64_MAX};
}

void run_record_arrow(struct run *run, const struct sim_event *event)
{
    struct run_record *record = &run->recorder->record;

    if (event->record == NULL || !event->record->essential || event->peer == SIM_NONE ||
        !run_reserve(run, &record->arrows, &run->recorder->arrow_room, record->arrow_count,
                     sizeof(*record->arrows))) {
        return;
    }
    record->arrows[record->arrow_count++] = (struct run_arrow){
        .from = event->process,
        .to = event->peer,
        .sent_us = event->now_us,
        .due_us = event->arrival_us,
        .name = event->record->name,
    };
}

void run_record_fate(struct run *run, const struct sim_event *event, bool dropped)
{
    struct run_record *record = &run->recorder->record;
    struct run_arrow *arrow;

    if (record->arrow_count == 0 || !event->record->essential) {
        return;
    }
    arrow = &record->arrows[record->arrow_count - 1];
    if (arrow->from == event->process && arrow->to == event->peer &&
        arrow->sent_us == event->now_us) {
        arrow->due_us = dropped ? UINT64_MAX : arrow->due_us;
        arrow->altered = !dropped;
    }
}

void run_record_tick(struct run *run, uint32_t process, enum guest_level level, struct span words)
{
    struct run_record *record = &run->recorder->record;
    struct run_tick *tick;
    struct text text;

    if (!run->options.record || !run_reserve(run, &record->ticks, &run->recorder->tick_room,
                                             record->tick_count, sizeof(*record->ticks))) {
        return;
    }
    tick = &record->ticks[record->tick_count++];
    *tick = (struct run_tick){.process = process, .at_us = sim_now(run->sim), .level = level};
    text_init(&text, tick->words, sizeof(tick->words));
    excerpt_put_plain(&text, words);
    excerpt_end_at_word(&text);
}

void run_record_cut(struct run *run, uint32_t from, uint32_t to, bool cut)
{
    struct run_record *record = &run->recorder->record;
    uint64_t now = sim_now(run->sim);

    keep_change(run, (struct run_change){now, from, to, .cut = cut});
    if (run->options.viewer != NULL && run->options.viewer->cut != NULL) {
        run->options.viewer->cut(run->options.viewer->context, from, to, cut);
    }
    if (!run->options.record) {
        return;
    }
    for (uint32_t i = record->cut_count; i-- > 0;) {
        struct run_cut *last = &record->cuts[i];

        if (last->from == from && last->to == to && last->to_us == UINT64_MAX) {
            last->to_us = cut ? UINT64_MAX : now;
            return;
        }
    }
    if (cut && run_reserve(run, &record->cuts, &run->recorder->cut_room, record->cut_count,
                           sizeof(*record->cuts))) {
        record->cuts[record->cut_count++] =
            (struct run_cut){.from = from, .to = to, .from_us = now, .to_us = UINT64_MAX};
    }
}

void run_record_end(struct run *run)
{
    struct run_record *record = &run->recorder->record;
    uint64_t now = sim_now(run->sim);

    for (uint32_t i = 0; i < record->bar_count; i++) {
        record->bars[i].to_us = record->bars[i].to_us == UINT64_MAX ? now : record->bars[i].to_us;
    }
    for (uint32_t i = 0; i < record->cut_count; i++) {
        record->cuts[i].to_us = record->cuts[i].to_us == UINT64_MAX ? now : record->cuts[i].to_us;
    }
}

const struct run_record *run_get_record(const struct run *run)
{
    return run->options.record ? &run->recorder->record : NULL;
}
