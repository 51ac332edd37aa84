#include "sim/runner/byzantine/runner_flood.h"

#include "base/minmax.h"
#include "sim/runner/byzantine/runner_byz_in.h"
#include "sim/runner/byzantine/runner_claim.h"
#include "sim/runner/byzantine/runner_delivery.h"
#include "sim/scenario/twins.h"
#include "sim/world/faults.h"
#include "sim/world/program.h"

/* The size is compared at a quarter, a half and the whole of the judged messages. An array that
 * doubles grows once in each of those two stretches. */
constexpr uint32_t MARKS = 3;

struct mark {
    int64_t size;
    int64_t grown; /* in the steps that have taken a message of the flood */
};

struct flood {
    struct flood *earlier;
    struct run *run;
    const struct scn_line *line;
    const char *type;
    uint32_t from, to;
    struct span bytes;
    uint32_t first_serial, last_serial;
    uint32_t received;
    bool taking;         /* the current step of the receiver is for one of its messages */
    int64_t size_before; /* that step */
    int64_t grown;
    struct mark marks[MARKS];
    uint32_t mark_count;
};

struct run_floods {
    struct flood *latest;
    struct flood *sending;
    const struct guest_trace_event *size_event; /* nullptr: sizes are allocated bytes */
    int64_t *sizes;                             /* the last that each server has reported */
};
RUN_STRUCT_SIZE(floods);

/* ---- judging ---- */

static int64_t size_of(const struct run *run, uint32_t server)
{
    return run->floods->size_event != nullptr ? run->floods->sizes[server]
                                              : (int64_t)sim_used_bytes(run->sim, server);
}

/* The last eighth of a flood is a reserve for losses. */
static uint32_t messages_at(const struct flood *flood, uint32_t mark)
{
    return (uint32_t)(flood->line->lie->value / 8 * 7) >> (MARKS - 1 - mark);
}

static int64_t growth_until(const struct flood *flood, uint32_t mark)
{
    const struct mark *now = &flood->marks[mark];
    const struct mark *before = &flood->marks[mark - 1];

    return MIN(now->size - before->size, now->grown - before->grown);
}

static bool follows_flood(const struct flood *flood, uint32_t mark)
{
    return growth_until(flood, mark) >=
           (messages_at(flood, mark) - messages_at(flood, mark - 1)) / 2;
}

static void judge(const struct flood *flood)
{
    struct run *run = flood->run;
    const struct guest *guest = run->scenario->guest;
    char buffer[256];
    struct text why;

    if (flood->line->lie->value < scn_flood_size(guest) || !guest_has_claim(guest) ||
        run_is_beyond_claim(run) || guest_lies(run->guest_run, flood->to) ||
        sim_is_program(run->sim, flood->to) ||
        (parts_are_json(guest) && run->floods->size_event == nullptr)) {
        return;
    }
    run_delivered_of(run)->floods++;
    if (!follows_flood(flood, 1) || !follows_flood(flood, 2)) {
        return;
    }
    text_init(&why, buffer, sizeof(buffer));
    text_format(&why, "%s still grows after %u %s from %s: the last %u have added %lld %s",
                run_process_name(run, flood->to), flood->received, flood->type,
                run_process_name(run, flood->from), messages_at(flood, 2) - messages_at(flood, 1),
                (long long)growth_until(flood, 2),
                run->floods->size_event == nullptr ? "bytes" : "to its size");
    sim_fail(run->sim, SCN_FLOOD_CHECK, span_text(buffer));
}

static void end_step(struct flood *flood)
{
    const int64_t size = size_of(flood->run, flood->to);

    flood->taking = false;
    flood->grown += size - flood->size_before;
    if (++flood->received == messages_at(flood, flood->mark_count)) {
        flood->marks[flood->mark_count++] = (struct mark){size, flood->grown};
        if (flood->mark_count == MARKS) {
            judge(flood);
        }
    }
}

static enum sim_verdict on_step(void *context, [[maybe_unused]] struct sim *sim,
                                const struct sim_event *event)
{
    struct run *run = context;

    for (struct flood *flood = run->floods->latest; flood != nullptr; flood = flood->earlier) {
        if (run->over || flood->to != event->process || flood->mark_count == MARKS) {
            continue;
        }
        if (event->at == SIM_AT_RECEIVE) {
            flood->taking =
                event->serial >= flood->first_serial && event->serial <= flood->last_serial;
            flood->size_before = size_of(run, flood->to);
        } else if (flood->taking) {
            end_step(flood);
        }
    }
    return SIM_GO;
}

static enum sim_verdict on_trace(void *context, [[maybe_unused]] struct sim *sim,
                                 const struct sim_event *event)
{
    const struct run *run = context;

    if (event->effect->id == run->floods->size_event->kind && event->process < run->server_count) {
        run->floods->sizes[event->process] = (int64_t)MIN(event->effect->a, UINT64_C(1) << 40);
    }
    return SIM_GO;
}

void run_floods_set_up(struct run *run)
{
    const struct guest *guest = run->scenario->guest;
    struct run_floods *floods = run->floods;

    floods->size_event = scn_trace_event(guest, guest->size_event);
    if (floods->size_event != nullptr) {
        floods->sizes = run_get(run, run->server_count * sizeof(*floods->sizes));
    }
    if (floods->sizes != nullptr) {
        sim_add_tap(run->sim, 1u << SIM_AT_TRACE, on_trace, run);
    }
}

/* ---- sending ---- */

static void send_copies(struct sim *sim, void *context, [[maybe_unused]] uint64_t argument)
{
    struct flood *flood = context;
    struct run *run = flood->run;
    struct run_draft *draft = &run->lies->mutation->other;
    const struct sim_record record = {.name = flood->type};
    const struct sim_event event = {.process = flood->from, .peer = flood->to, .record = &record};
    struct scn_byz raise = {.kind = SCN_BYZ_SET, .path = flood->line->lie->path, .added = true};

    run->floods->sending = flood;
    while (raise.value++ < flood->line->lie->value && !run->over) {
        run_draft_begin(run, draft, &event, flood->bytes);
        if (raise.path.len > 0) {
            (void)run_draft_set(run, draft, &raise);
        }
        run_draft_seal(run, draft);
        sim_inject(sim, flood->from, flood->to, bytes_span(&draft->bytes));
    }
    run->floods->sending = nullptr;
}

bool run_flood_takes(struct run *run, const struct sim_event *event)
{
    struct flood *flood = run->floods->sending;

    if (flood != nullptr) {
        flood->first_serial = MIN(flood->first_serial, event->serial);
        flood->last_serial = event->serial;
    }
    return flood != nullptr;
}

bool run_flood_begin(struct run *run, const struct scn_line *line, const struct sim_event *event,
                     struct span bytes)
{
    struct run_floods *floods = run->floods;
    struct flood *flood = floods->latest;

    while (flood != nullptr && (flood->line != line || flood->to != event->peer)) {
        flood = flood->earlier;
    }
    if (flood != nullptr || event->peer >= run->server_count || event->peer == event->process ||
        guest_lies(run->guest_run, event->peer)) {
        return false;
    }
    flood = run_get(run, sizeof(*flood));
    if (flood == nullptr) {
        return false;
    }
    *flood = (struct flood){.earlier = floods->latest,
                            .run = run,
                            .line = line,
                            .type = event->record->name == nullptr ? "?" : event->record->name,
                            .from = event->process,
                            .to = event->peer,
                            .bytes = bump_copy(&run->bump, bytes),
                            .first_serial = UINT32_MAX};
    if (floods->latest == nullptr) {
        sim_add_tap(run->sim, 1u << SIM_AT_RECEIVE | 1u << SIM_AT_STEPPED, on_step, run);
    }
    floods->latest = flood;
    sim_schedule(run->sim, sim_now(run->sim), send_copies, flood, 0);
    return true;
}
