#include "sim/runner/byzantine/runner_byz.h"

#include "base/ensure.h"
#include "sim/runner/builtin.h"
#include "sim/runner/byzantine/runner_byz_in.h"
#include "sim/runner/byzantine/runner_delivery.h"
#include "sim/runner/byzantine/runner_flood.h"
#include "sim/runner/evidence/runner_warn.h"
#include "sim/runner/faults/runner_disk.h"
#include "sim/runner/faults/runner_hit.h"
#include "sim/runner/runner_match.h"
#include "sim/runner/runner_role.h"
#include "sim/world/faults.h"
#include "sim/world/twin.h"

#define EXTRAS_MAX      20000u /* in one run; honest nodes may respond to each with several more */
#define EXTRA_BYTES_MAX (64u << 20)

RUN_STRUCT_SIZE(lies);

/* ---- extra datagrams ---- */

static void extra_due(struct sim *sim, void *context, uint64_t argument)
{
    const struct run_extra *extra = context;
    struct run *run = extra->run;

    (void)argument;
    if (!run->over) {
        run->lies->mutation->extra = extra;
        sim_inject(sim, extra->process, extra->peer, extra->bytes);
        run->lies->mutation->extra = NULL;
    }
}

static void report_limit(struct run *run, const struct run_byz *lie)
{
    run_noop_text(run, lie->line, "too-many-messages",
                  "`byz` lines can add or delay at most 20,000 messages and 64 MiB in a run");
}

/* Sign the draft, and send it at `due_us`. False at the limit. */
static bool send_extra(struct run *run, struct run_byz *lie, struct run_draft *draft,
                       uint64_t due_us)
{
    struct run_mutation *mutation = run->lies->mutation;
    struct run_extra *extra;

    if (mutation->extra_count >= EXTRAS_MAX || mutation->extra_bytes >= EXTRA_BYTES_MAX) {
        report_limit(run, lie);
        return false;
    }
    run_draft_seal(run, draft);
    extra = run_get(run, sizeof(*extra));
    if (extra == NULL || draft->bytes.failed) {
        return false;
    }
    *extra = (struct run_extra){.run = run,
                                .lie = lie,
                                .process = draft->process,
                                .peer = sim_original(run->sim, draft->peer),
                                .bytes = bump_copy(&run->bump, bytes_span(&draft->bytes)),
                                .note = mutation->note,
                                .source = run_attack_pass_on(run, &mutation->source, lie->line)};
    mutation->extra_count++;
    mutation->extra_bytes += extra->bytes.len;
    sim_schedule(run->sim, due_us, extra_due, extra, 0);
    return true;
}

static bool is_datagram(struct run *run, const struct run_byz *lie, const struct sim_event *event)
{
    if (event->port != 0) {
        run_noop_text(run, lie->line, "no-datagrams",
                      "this behaviour works only with datagrams, and the message is on a stream");
    }
    return event->port == 0;
}

/* ---- matching ---- */

static bool is_active(const struct run *run, const struct run_byz *lie)
{
    const struct scn_byz *how = lie->line->lie;
    uint64_t now_us = sim_now(run->sim);

    return now_us >= how->from_us && (how->until_us == 0 || now_us < how->until_us);
}

static void clear_note(struct run *run)
{
    struct run_alteration *note = &run->lies->mutation->note;

    note->path[0] = 0;
    note->original[0] = 0;
    note->altered[0] = 0;
}

/* ---- messages that a Byzantine node receives ---- */

/* Carry out `echo`, `relay` or `forward` when the message arrives. */
static void pass_on(struct run *run, struct run_byz *lie, const struct sim_event *event)
{
    const struct scn_byz *how = lie->line->lie;
    struct run_draft *draft = &run->lies->mutation->other;
    uint32_t first = how->kind == SCN_BYZ_ECHO ? event->process : 0;
    uint32_t end = how->kind == SCN_BYZ_ECHO ? first + 1 : run->server_count;
    struct sim_event reply = *event;
    bool counted = false;

    reply.process = event->peer;
    for (reply.peer = first; reply.peer < end; reply.peer++) {
        if (reply.peer == reply.process || !run_fits(run, lie->line->pattern, &reply) ||
            !is_datagram(run, lie, event)) {
            continue;
        }
        lie->seen += counted ? 0 : 1;
        counted = true;
        if (lie->seen < lie->line->pattern->nth) {
            return;
        }
        clear_note(run);
        run_draft_begin(run, draft, &reply, event->bytes);
        if (how->kind != SCN_BYZ_FORWARD) {
            run_draft_adopt(run, draft);
        }
        (void)send_extra(run, lie, draft, event->arrival_us);
    }
}

/* The Byzantine nodes share what they send and receive, and know no other message. */
static void observe(struct run *run, const struct sim_event *event)
{
    const struct run_where where = {.self = event->process, .peer = event->peer};
    struct run_draft *draft = &run->lies->mutation->draft;
    bool honest = !guest_lies(run->guest_run, event->process);
    bool arrives = event->arrival_us != UINT64_MAX;
    bool begun = false;

    for (uint32_t i = 0; i < run->lies->count; i++) {
        struct run_byz *lie = &run->lies->at[i];
        const struct scn_roles *who = &lie->line->pattern->who;
        const enum scn_byz_kind kind = lie->line->lie->kind;

        if (scn_byz_responds(lie->line->lie) && honest && arrives && is_active(run, lie)) {
            pass_on(run, lie, event);
        } else if ((kind == SCN_BYZ_COPY || kind == SCN_BYZ_REUSE) &&
                   (!honest || run_in(run, who, &where, event->process) ||
                    (arrives && (guest_lies(run->guest_run, event->peer) ||
                                 run_in(run, who, &where, event->peer))))) {
            if (!begun) {
                run_draft_begin(run, draft, event, event->bytes);
            }
            begun = true;
            if (kind == SCN_BYZ_COPY) {
                run_draft_remember(draft, run->scenario->guest, lie);
            } else {
                run_archive_add(run, draft);
            }
        }
    }
}

/* ---- messages that it sends ---- */

static void forget_due(struct sim *sim, void *context, uint64_t argument)
{
    struct run *run = context;
    uint32_t process = (uint32_t)argument;
    bool up = sim_is_up(sim, process);

    if (run->over) {
        return;
    }
    run_hit(run, process, "wipe");
    sim_crash(sim, process, SIM_KILL);
    run_disk_forget(run, process);
    if (up) {
        sim_start(sim, process);
    }
}

static bool forget(struct run *run, struct run_byz *lie, uint32_t process)
{
    if (guest_set_has(&lie->forgotten, process)) {
        return false;
    }
    guest_set_add(&lie->forgotten, process);
    sim_schedule(run->sim, sim_now(run->sim), forget_due, run, process);
    return true;
}

/* The guest signs a swapped text only if it can still read the message. */
static bool swap(struct run *run, const struct scn_byz *how, struct run_draft *draft)
{
    if (!run_byz_swap(how, &draft->bytes)) {
        return false;
    }
    run_draft_touch(run, draft);
    return true;
}

/* The copies share the limit of bytes with the extra datagrams. */
static bool flood(struct run *run, const struct run_byz *lie, const struct sim_event *event,
                  struct bytes *bytes)
{
    struct run_mutation *mutation = run->lies->mutation;
    const size_t len = bytes->len;
    const uint64_t added_bytes = (uint64_t)lie->line->lie->value * len;

    if (lie->line->lie->path.len > 0 && !is_datagram(run, lie, event)) {
        return false;
    }
    if (mutation->extra_bytes + added_bytes > EXTRA_BYTES_MAX) {
        report_limit(run, lie);
        return false;
    }
    if (event->port == 0) {
        const bool begun =
            added_bytes > 0 && run_flood_begin(run, lie->line, event, bytes_span(bytes));

        mutation->extra_bytes += begun ? added_bytes : 0;
        return begun;
    }
    if (added_bytes == 0 || !bytes_reserve(bytes, (size_t)added_bytes)) {
        return false;
    }
    for (int64_t i = 0; i < lie->line->lie->value; i++) {
        memcpy(bytes->at + bytes->len, bytes->at, len);
        bytes->len += len;
    }
    mutation->extra_bytes += added_bytes;
    return true;
}

/* True if the line has acted on the draft. It is withheld if no bytes are left. */
static bool alter(struct run *run, struct run_byz *lie, const struct sim_event *event,
                  struct run_draft *draft)
{
    const struct scn_byz *how = lie->line->lie;

    if (how->kind == SCN_BYZ_REUSE) {
        return run_draft_reuse(run, draft, how);
    }
    if (scn_byz_edits(how)) {
        return run_draft_edit(run, draft, lie);
    }
    draft->edited = draft->edited && how->kind != SCN_BYZ_WITHHOLD;
    run_draft_seal(run, draft);
    if (how->kind == SCN_BYZ_SWAP) {
        return swap(run, how, draft);
    }
    if (how->kind == SCN_BYZ_REPLAY) {
        return run_byz_replay(lie, event, &draft->bytes);
    }
    if (how->kind == SCN_BYZ_NOISE) {
        return run_byz_noise(lie, &draft->bytes);
    }
    if (how->kind == SCN_BYZ_FLOOD) {
        return flood(run, lie, event, &draft->bytes);
    }
    if (how->kind == SCN_BYZ_FORGET) {
        return forget(run, lie, event->process);
    }
    if (how->kind == SCN_BYZ_DELAY) { /* reported when it is sent */
        if (draft->bytes.len > 0 && is_datagram(run, lie, event) &&
            send_extra(run, lie, draft, sim_now(run->sim) + (uint64_t)how->value)) {
            bytes_clear(&draft->bytes);
            lie->held = true;
            guest_misbehaved(run->guest_run, event->process);
        }
        return false;
    }
    ENSURE(how->kind == SCN_BYZ_WITHHOLD);
    bytes_clear(&draft->bytes);
    return true;
}

/* True if the line sends a second message, and leaves the first one as it is. */
static bool adds_message(const struct scn_byz *how, const struct sim_event *event)
{
    return how->also || (how->kind == SCN_BYZ_REPLAY && how->value == 0 && event->port == 0);
}

/* True if the second message has been appended to the draft, as on a stream. */
static bool add_message(struct run *run, struct run_byz *lie, const struct sim_event *event,
                        struct run_draft *draft)
{
    struct run_draft *other = &run->lies->mutation->other;

    run_draft_seal(run, draft);
    run_draft_begin(run, other, event, bytes_span(&draft->bytes));
    if (draft->bytes.len == 0 || !alter(run, lie, event, other)) {
        return false;
    }
    if (event->port == 0) {
        (void)send_extra(run, lie, other, sim_now(run->sim));
        return false;
    }
    run_draft_seal(run, other);
    if (lie->line->lie->kind == SCN_BYZ_REPLAY) { /* it has kept the first message */
        bytes_clear(&draft->bytes);
    }
    bytes_raw(&draft->bytes, other->bytes.at, other->bytes.len);
    return true;
}

/* Apply the lines from `first` on. True if one has matched, and mutation->draft has the result. */
static bool apply(struct run *run, const struct sim_event *event, uint32_t first, bool second)
{
    struct run_draft *draft = &run->lies->mutation->draft;
    bool begun = false;

    for (uint32_t i = first; i < run->lies->count; i++) {
        struct run_byz *lie = &run->lies->at[i];
        const struct scn_byz *how = lie->line->lie;
        bool adds = adds_message(how, event);

        if (scn_byz_responds(how) || (adds && second) || !is_active(run, lie) ||
            !run_fits(run, lie->line->pattern, event) || ++lie->seen < lie->line->pattern->nth) {
            continue;
        }
        if (!begun) {
            run_draft_begin(run, draft, event, event->bytes);
        }
        begun = true;
        clear_note(run);
        if (adds ? add_message(run, lie, event, draft) : alter(run, lie, event, draft)) {
            run_byz_report(run, lie, event);
        }
    }
    return begun;
}

static void await_delivery(struct run *run, const struct sim_event *event, struct span sent)
{
    const struct run_mutation *mutation = run->lies->mutation;
    const struct scn_byz *added_by = mutation->source.added_by;
    struct run_delivered *delivered = run_delivered_of(run);

    if (sent.len > 0 && (added_by != nullptr || !span_equal(sent, mutation->source.bytes))) {
        run_delivery_await(run, event, mutation->reused ? &delivered->reused : &delivered->altered);
    }
}

enum sim_verdict run_byz_lines(struct run *run, const struct sim_event *event)
{
    struct run_mutation *mutation = run->lies->mutation;
    const struct run_extra *extra = mutation->extra;
    struct run_draft *draft = &mutation->draft;
    struct span sent = event->bytes;
    uint32_t first = 0;

    ENSURE(run->lies->count > 0);
    if (run_flood_takes(run, event)) {
        return SIM_GO;
    }
    mutation->reused = false;
    mutation->source = run_attack_source_of(event, extra == NULL ? NULL : &extra->source);
    if (extra != NULL) {
        mutation->note = extra->note;
        run_byz_report(run, extra->lie, event);
        first = (uint32_t)(extra->lie - run->lies->at) + 1;
    } else {
        observe(run, event);
    }
    if (apply(run, event, first, extra != NULL && adds_message(extra->lie->line->lie, event))) {
        run_draft_seal(run, draft);
        sent = draft->bytes.failed ? sent : bytes_span(&draft->bytes);
    }
    run_attack_note_sent(run, event, &mutation->source, sent);
    await_delivery(run, event, sent);
    if (span_equal(sent, event->bytes)) {
        return SIM_GO;
    }
    if (sent.len == 0) {
        return SIM_DROP;
    }
    sim_forge(run->sim, sent);
    return SIM_GO;
}

/* ---- setting up ---- */

/* A process that a `byz` line names is Byzantine from the start; one that it selects by role
 * becomes Byzantine with its first altered message. */
static void set_up_line(struct run *run, const struct scn_line *line)
{
    const struct run_where nowhere = {.self = SIM_NONE, .peer = SIM_NONE};
    struct run_byz *lie = &run->lies->at[run->lies->count++];
    struct guest_set set;

    lie->line = line;
    for (uint32_t k = 0; k < RUN_BYZ_KEPT; k++) {
        bytes_init(&lie->kept[k].bytes, &run->bump.mem);
    }
    if (line->lie->kind == SCN_BYZ_REUSE && run->lies->mutation->archive == nullptr) {
        run->lies->mutation->archive = run_archive_make(run);
    }
    if (line->pattern->who.at[0].kind == SCN_ROLE_NAME) {
        run_resolve(run, &line->pattern->who, &nowhere, NULL, &set);
        for (uint32_t p = guest_set_next(&set, 0); p != SIM_NONE; p = guest_set_next(&set, p + 1)) {
            run_add_liar(run, p);
        }
    }
}

void run_byz_set_up(struct run *run)
{
    const struct scenario *scenario = run->scenario;
    uint32_t count = 0;

    for (uint32_t i = 0; i < scenario->line_count; i++) {
        count += scenario->lines[i].kind == SCN_BYZ ? 1 : 0;
    }
    if (count == 0) {
        return;
    }
    run->lies->at = run_get(run, count * sizeof(*run->lies->at));
    run->lies->mutation = run_get(run, sizeof(*run->lies->mutation));
    if (run->lies->at == NULL || run->lies->mutation == NULL) {
        return;
    }
    run_draft_init(run, &run->lies->mutation->draft);
    run_draft_init(run, &run->lies->mutation->other);
    bytes_init(&run->lies->mutation->spare, &run->bump.mem);
    bytes_init(&run->lies->mutation->value, &run->bump.mem);
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        if (scenario->lines[i].kind == SCN_BYZ && !scenario->lines[i].lost) {
            set_up_line(run, &scenario->lines[i]);
        }
    }
}

bool run_has_lies(const struct run *run)
{
    return run->lies->count > 0;
}

void run_byz_idle(struct run *run)
{
    for (uint32_t i = 0; i < run->lies->count; i++) {
        if (run->lies->at[i].told == 0 && !run->lies->at[i].held) {
            run_noop(run, run->lies->at[i].line, RUN_NOOP_NO_MESSAGE);
        }
    }
}
