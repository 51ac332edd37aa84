#include "sim/runner/byzantine/runner_claim.h"

#include "base/hash.h"
#include "sim/byzantine.h"
#include "sim/runner/builtin.h"
#include "sim/runner/byzantine/runner_decisions.h"
#include "sim/runner/byzantine/runner_delivery.h"
#include "sim/runner/byzantine/runner_equivocation.h"
#include "sim/runner/byzantine/runner_round.h"
#include "sim/runner/byzantine/runner_twin.h"
#include "sim/runner/evidence/runner_evidence.h"
#include "sim/runner/evidence/runner_obligations.h"
#include "sim/runner/runner_role.h"
#include "sim/scenario/twins.h"
#include "sim/support/protocol_traits.h"
#include "sim/support/voting.h"
#include "sim/world/faults.h"

struct run_faulty {
    uint64_t misdeeds; /* calls of guest_misbehaved */
    uint64_t honest_traces;
    struct guest_set honest_events;
    struct run_depth depth;
    int64_t lowest_round;              /* of any message of an honest server */
    struct guest_set in_rounds;        /* the honest servers that have sent one with a round */
    int64_t rounds[GUEST_PROCESS_MAX]; /* the highest of each of them */
    struct validator_set *sets;        /* all that the run has had; none if votes are equal */
    uint32_t set_count, set_room;
    const struct guest_trace_event *power_change; /* NULL if the guest declares none */
    const char *opening;                          /* the type of the first message of a server */
    uint64_t openers;                             /* the servers that have sent that type */
};
RUN_STRUCT_SIZE(faulty);

void guest_misbehaved(struct guest_run *run, uint32_t process)
{
    run_add_liar(run_of(run), process);
    run_of(run)->faulty->misdeeds++;
    sim_set_expendable(run->sim, process, guest_hides(run, process));
}

/* ---- voting power ---- */

static struct voting_cluster cluster_of(const struct run *run)
{
    return (struct voting_cluster){run->scenario->guest, run->guest_run->options,
                                   run->server_count};
}

static void add_set(struct run *run, const struct validator_set *set)
{
    struct run_faulty *faulty = run->faulty;

    for (uint32_t i = 0; i < faulty->set_count; i++) {
        if (memcmp(&faulty->sets[i], set, sizeof(*set)) == 0) {
            return;
        }
    }
    if (run_reserve(run, &faulty->sets, &faulty->set_room, faulty->set_count, sizeof(*set))) {
        faulty->sets[faulty->set_count++] = *set;
    }
}

bool run_claim_read_power(struct run *run, struct text *why)
{
    const struct voting_cluster cluster = cluster_of(run);
    struct voting voting;

    if (!voting_read(&cluster, &voting, why)) {
        return false;
    }
    run->faulty->power_change = scn_trace_event(cluster.guest, cluster.guest->power_change);
    if (voting.count == 0 && run->faulty->power_change != nullptr) {
        voting.sets[voting.count++] = voting_equal_set(&cluster);
    }
    for (uint32_t i = 0; i < voting.count; i++) {
        add_set(run, &voting.sets[i]);
    }
    return true;
}

/* Only honest servers are believed, or a faulty one could excuse any violation. */
static void note_power_change(struct run *run, const struct sim_event *event)
{
    const struct voting_cluster cluster = cluster_of(run);
    struct validator_set set;
    char buffer[200];
    struct text why;

    if (guest_lies(run->guest_run, event->process)) {
        return;
    }
    text_init(&why, buffer, sizeof(buffer));
    text_format(&why, "the trace event %s was ignored: ", run->faulty->power_change->name);
    if (voting_read_set(&cluster, event->effect->bytes, &set, &why)) {
        add_set(run, &set);
    } else {
        guest_warn(run->guest_run, "voting-power", span_text(buffer));
    }
}

/* The first 64 processes, which are all that can have voting power. */
static uint64_t faulty_bits(const struct run *run)
{
    return run->guest_run->liars.bits[0];
}

static enum sim_verdict note_opener(void *context, [[maybe_unused]] struct sim *sim,
                                    const struct sim_event *event)
{
    const struct run *run = context;
    struct run_faulty *faulty = run->faulty;

    if (event->record == nullptr || event->record->name == nullptr ||
        event->process >= run->server_count || event->peer >= run->server_count) {
        return SIM_GO;
    }
    faulty->opening = faulty->opening == nullptr ? event->record->name : faulty->opening;
    if (strcmp(event->record->name, faulty->opening) == 0) {
        faulty->openers |= 1ull << event->process;
    }
    return SIM_GO;
}

/* See run_claim.leaders_too_heavy. */
static bool are_leaders_too_heavy(const struct run *run)
{
    const struct run_faulty *faulty = run->faulty;

    for (uint64_t left = faulty->openers; left != 0; left &= left - 1) {
        if (voting_tolerates(faulty->sets, faulty->set_count, left & -left)) {
            return false;
        }
    }
    return faulty->openers != 0 && run_marks(run)->tested == 0;
}

/* ---- faulty and honest servers ---- */

/* Two servers with one identity are one faulty node. */
static uint32_t count_faulty(struct run *run)
{
    const struct guest_set *faulty = &run->guest_run->liars;
    uint32_t count = 0;

    for (uint32_t p = guest_set_next(faulty, 0); p < run->server_count;
         p = guest_set_next(faulty, p + 1)) {
        uint32_t first = guest_set_next(faulty, 0);

        while (first < p && run_identity(run, first) != run_identity(run, p)) {
            first = guest_set_next(faulty, first + 1);
        }
        count += first == p ? 1 : 0;
    }
    return count;
}

static uint32_t count_honest(const struct run *run, bool stopped)
{
    uint32_t count = 0;

    for (uint32_t p = 0; p < run->server_count; p++) {
        count += !guest_lies(run->guest_run, p) &&
                         (!stopped || run->processes[p].down || run->processes[p].paused)
                     ? 1
                     : 0;
    }
    return count;
}

static uint32_t count_tolerated(const struct run *run)
{
    const struct guest *guest = run->scenario->guest;

    return guest_has_claim(guest)
               ? guest->byzantine->tolerates(run->guest_run->options, run->server_count)
               : 0;
}

bool run_is_beyond_claim(struct run *run)
{
    uint32_t faulty = count_faulty(run);

    if (run->faulty->set_count > 0) {
        return !voting_tolerates(run->faulty->sets, run->faulty->set_count, faulty_bits(run));
    }
    return faulty > 0 && faulty > count_tolerated(run);
}

bool run_excused(struct run *run, const char *check)
{
    const struct guest *guest = run->scenario->guest;

    for (uint32_t i = 0; i < guest->check_count; i++) {
        if (strcmp(guest->checks[i].name, check) == 0) {
            return !guest_is_sturdy(guest, check) && run_is_beyond_claim(run);
        }
    }
    return false;
}

/* ---- depth ---- */

static bool is_reached(struct run *run, int64_t round)
{
    const struct run_faulty *faulty = run->faulty;
    struct guest_set there = {};

    for (uint32_t p = 0; p < run->server_count; p++) {
        if (guest_set_has(&faulty->in_rounds, p) && faulty->rounds[p] >= round) {
            guest_set_add(&there, p);
        }
    }
    return faulty->set_count > 0 ? !voting_tolerates(faulty->sets, faulty->set_count, there.bits[0])
                                 : guest_set_count(&there) > count_tolerated(run);
}

void run_claim_note_round(struct run *run, uint32_t process, int64_t round)
{
    struct run_faulty *faulty = run->faulty;
    struct run_depth *depth = &faulty->depth;

    if (process >= run->server_count || guest_lies(run->guest_run, process) ||
        (guest_set_has(&faulty->in_rounds, process) && round <= faulty->rounds[process])) {
        return;
    }
    if (guest_set_count(&faulty->in_rounds) == 0 || round < faulty->lowest_round) {
        faulty->lowest_round = round;
    }
    guest_set_add(&faulty->in_rounds, process);
    // NOLINTNEXTLINE(clang-analyzer-security.ArrayBound): server_count <= GUEST_PROCESS_MAX
    faulty->rounds[process] = round;
    for (uint32_t p = 0; p < run->server_count; p++) {
        const int64_t own = faulty->rounds[p];

        if (guest_set_has(&faulty->in_rounds, p) && (!depth->reached || own > depth->highest) &&
            is_reached(run, own)) {
            depth->reached = true;
            depth->highest = own;
            depth->changed = own > faulty->lowest_round && faulty->misdeeds > 0;
        }
    }
}

/* ---- events ---- */

/* Sums do not depend on the order of events, which any change of timing would disturb. */
static void note_trace(struct run *run, const struct sim_event *event)
{
    const struct effect *effect = event->effect;

    if (!guest_lies(run->guest_run, event->process)) {
        run->faulty->honest_traces++;
        guest_set_add(&run->faulty->honest_events, effect->id);
    }
    if (run->faulty->power_change != nullptr && effect->id == run->faulty->power_change->kind) {
        note_power_change(run, event);
    }
    if (run->options.conduct != NULL && event->process < GUEST_PROCESS_MAX) {
        uint64_t hash = hash_bytes(effect->bytes, effect->id);

        run->options.conduct[event->process] +=
            hash_u64(effect->c, hash_u64(effect->b, hash_u64(effect->a, hash)));
    }
}

bool run_shows(struct run *run, const struct sim_event *event)
{
    if (event->at == SIM_AT_TRACE) {
        note_trace(run, event);
    } else if (event->at != SIM_AT_START && event->at != SIM_AT_CRASH && event->at != SIM_AT_HALT) {
        return true;
    }
    return !guest_hides(run->guest_run, event->process) ||
           run->scenario->guest->byzantine->sees_faulty;
}

void run_claim_begin(struct run *run)
{
    const struct guest_set *faulty = &run->guest_run->liars;

    for (uint32_t p = guest_set_next(faulty, 0); p != SIM_NONE; p = guest_set_next(faulty, p + 1)) {
        sim_set_expendable(run->sim, p, guest_hides(run->guest_run, p));
    }
    if (guest_set_count(faulty) > 0) {
        run_decisions_follow_traces(run);
    } else if (run->faulty->set_count > 0 && run->server_count <= VOTING_SERVERS_MAX) {
        sim_add_tap(run->sim, 1u << SIM_AT_SEND, note_opener, run);
    }
    if (run->options.conduct != NULL) {
        memset(run->options.conduct, 0, GUEST_PROCESS_MAX * sizeof(*run->options.conduct));
    }
}

/* A condition reads the state of a process, so it can end the run as soon as the last process has
 * decided. The checks must still see that decision. The conditions of Terrarium's own guest, which
 * has a generator, follow the trace events instead. */
void run_claim_flush(struct run *run)
{
    const struct guest *guest = run->scenario->guest;
    struct sim_finding finding;

    if (protocol_traits_of(guest).has_own_byzantine || guest->trace == NULL || run->failed) {
        return;
    }
    for (uint32_t p = 0; p < sim_count(run->sim); p++) {
        struct sim_event event = {
            .at = SIM_AT_TRACE, .now_us = sim_now(run->sim), .process = p, .peer = SIM_NONE};

        for (uint32_t i = 0; !guest_lies(run->guest_run, p) && !sim_get_finding(run->sim, &finding);
             i++) {
            event.effect = sim_waiting_effect(run->sim, p, i);
            if (event.effect == NULL || event.effect->kind == FX_HALT) {
                break;
            }
            if (event.effect->kind == FX_TRACE) {
                event.bytes = event.effect->bytes;
                note_trace(run, &event);
                run_count_trace(run, event.effect->id);
                guest->trace(run->guest_run, &event);
            }
        }
    }
}

static bool is_unhealed(const struct run *run)
{
    for (uint32_t from = 0; from < sim_count(run->sim); from++) {
        for (uint32_t to = 0; to < sim_count(run->sim); to++) {
            struct sim_link link;

            sim_get_link(run->sim, from, to, &link);
            if ((link.cut || link.stall || link.lose_ppm > 0) &&
                !guest_lies(run->guest_run, from) && !guest_lies(run->guest_run, to)) {
                return true;
            }
        }
    }
    return run_rounds_active(run);
}

void run_claim_report(struct run *run, struct run_claim *claim)
{
    uint32_t faulty = count_faulty(run);

    *claim = (struct run_claim){.made = guest_has_claim(run->scenario->guest),
                                .servers = faulty + count_honest(run, false),
                                .faulty = faulty,
                                .tolerated = count_tolerated(run),
                                .honest_stopped = count_honest(run, true),
                                .misdeeds = run->faulty->misdeeds,
                                .honest_traces = run->faulty->honest_traces,
                                .honest_events = run->faulty->honest_events,
                                .processes = run->guest_run->liars,
                                .decided = run_decisions_count(run),
                                .depth = run->faulty->depth,
                                .delivered = *run_delivered_of(run)};
    if (run->faulty->set_count > 0) {
        const struct validator_set *worst =
            voting_worst_set(run->faulty->sets, run->faulty->set_count, faulty_bits(run));

        claim->power = worst->total;
        claim->faulty_power = voting_power_of(worst, faulty_bits(run));
        claim->tolerated = worst->tolerated;
        claim->leaders_too_heavy = are_leaders_too_heavy(run);
    }
    for (uint32_t twin = sim_count(run->sim); twin < run->process_count; twin++) {
        claim->twins_heard = claim->twins_heard || run_twins_are_heard(run, twin);
    }
    claim->twins_heard = claim->twins_heard || run_twins_have_equivocated(run);
    claim->unhealed = claim->made && is_unhealed(run);
    for (uint32_t i = 0; run->options.conduct != NULL && i < run->op_count; i++) {
        const struct guest_op *op = run->ops[i];

        if (op->process < GUEST_PROCESS_MAX) {
            run->options.conduct[op->process] += hash_bytes(op->words, op->fate);
        }
    }
}

void run_put_claim(const struct run_claim *claim, struct text *text)
{
    text_format(text, "%u of %u servers %s faulty", claim->faulty, claim->servers,
                claim->faulty == 1 ? "is" : "are");
    if (claim->power > 0) {
        text_format(text, ", with a voting power of %u in %u", claim->faulty_power, claim->power);
    }
    text_str(text, ", and the protocol ");
    if (claim->made) {
        text_format(text, "tolerates %u", claim->tolerated);
    } else {
        text_str(text, "makes no guarantee with faulty servers");
    }
}
