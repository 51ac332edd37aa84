#include "sim/source/random/observer.h"

#include "base/hash.h"
#include "base/minmax.h"
#include "sim/layers/layers.h"
#include "sim/runner/builtin.h"
#include "sim/runner/byzantine/runner_decisions.h"
#include "sim/runner/file_calls.h"
#include "sim/source/random/event_words.h"
#include "sim/support/protocol_traits.h"
#include "sim/world/program.h"

#define BURST_GAP_MS     1u   /* events with at most this gap count as one burst */
#define TICKS_PER_SECOND 500u /* of all programs together; fewer cost little */

static struct event_kind *find_kind(struct calibration *calibration, enum event_class class,
                                    const char *words)
{
    for (uint32_t i = 0; i < calibration->kind_count; i++) {
        if (calibration->kinds[i].class == class &&
            strcmp(calibration->kinds[i].words, words) == 0) {
            return &calibration->kinds[i];
        }
    }
    return NULL;
}

struct event_kind *calibration_kind(struct calibration *calibration, enum event_class class,
                                    const char *words)
{
    struct event_kind *kind = find_kind(calibration, class, words);
    uint32_t of_class = 0;
    struct text copy;

    if (kind != NULL) {
        return kind;
    }
    for (uint32_t i = 0; i < calibration->kind_count; i++) {
        of_class += calibration->kinds[i].class == class ? 1 : 0;
    }
    if (of_class >= (class == EVENT_LINE ? EVENT_KINDS_MAX * 4 / 6 : FILE_KINDS_MAX)) {
        return NULL;
    }
    kind = &calibration->kinds[calibration->kind_count++];
    *kind = (struct event_kind){.class = class};
    text_init(&copy, kind->words, sizeof(kind->words));
    text_str(&copy, words);
    return kind;
}

/* Is it a ZooKeeper server below a cluster of programs? */
static bool is_of_ensemble(const struct observer *observer, uint32_t server)
{
    const char *name = sim_name(observer->run->sim, server);

    return !observer->of_zookeeper && name[0] == 's' && name[1] <= '9' &&
           layers_have(observer->run->guest, LAYER_ENSEMBLE);
}

/* ---- a calibration run ---- */

static bool has_reached(const struct observer *observer, uint64_t time_ms)
{
    return sim_now(observer->run->sim) >= guest_origin_us(observer->run) + 1000 * time_ms;
}

static uint64_t loading_calls(const struct observer *observer)
{
    const struct sim_program *program = sim_get_program(observer->run->sim, observer->victim);

    return program == NULL ? 0 : program->loading_calls;
}

/* Of several phases of one kind, the first in which an event occurs gives its times. */
static void end_phase(struct observer *observer)
{
    for (uint32_t i = 0; i < observer->learned->kind_count * ACTORS; i++) {
        struct event_sighting *kept =
            &observer->learned->kinds[i / ACTORS].seen[observer->phase][i % ACTORS];

        *kept = kept->count == 0 ? observer->seen[i / ACTORS][i % ACTORS] : *kept;
    }
    memset(observer->seen, 0, sizeof(observer->seen));
    if (observer->phase == PHASE_RESTART) {
        const uint64_t calls = loading_calls(observer) - observer->calls_at_outage;

        observer->learned->restart_calls = MAX(calls, observer->learned->restart_calls);
    }
}

/* Another server may exit because of the outage, which does not begin a new phase. */
static void follow_phase(struct observer *observer, uint32_t server, bool out)
{
    const bool failing = observer->phase == PHASE_FAILOVER;

    if (!has_reached(observer, CALIBRATION_OUTAGE_MS) || out == failing ||
        (failing && server != observer->victim)) {
        return;
    }
    end_phase(observer);
    observer->phase = out                         ? PHASE_FAILOVER
                      : observer->victim_was_down ? PHASE_RESTART
                                                  : PHASE_REJOIN;
    observer->phase_us = sim_now(observer->run->sim);
    observer->victim = server;
    observer->victim_was_down = (observer->down >> server & 1) != 0;
    observer->failed_over = false;
    if (out) {
        observer->calls_at_outage = loading_calls(observer);
    }
}

/* The longest time without a new decision shows how long the servers wait for a proposer. */
static void follow_decisions(struct observer *observer)
{
    const uint64_t keys = run_decisions_count(observer->whole).keys;
    const uint64_t now_us = sim_now(observer->run->sim);
    const uint64_t gap_ms = (now_us - observer->decided_us) / 1000 + 1;

    if (keys == observer->decided_keys) {
        return;
    }
    if (observer->phase == PHASE_FAILOVER && gap_ms > observer->learned->failover_ms) {
        observer->learned->failover_ms = gap_ms;
    }
    observer->decided_keys = keys;
    observer->decided_us = now_us;
}

/* Only a second name shows that the first was random, so the kind of that one is renamed. */
static void mask_random_name(struct observer *observer, char name[EVENT_WORDS_BYTES])
{
    char original[EVENT_WORDS_BYTES];
    char masked[EVENT_WORDS_BYTES];

    memcpy(original, name, EVENT_WORDS_BYTES);
    for (uint32_t i = 0; i < observer->file_count; i++) {
        char *words = observer->files[i].kind->words;
        const size_t head = strcspn(words, "\"") + 1;
        struct text text;

        memcpy(masked, original, EVENT_WORDS_BYTES);
        if (event_words_mask_random(masked, observer->files[i].name)) {
            memcpy(name, masked, EVENT_WORDS_BYTES);
            text_init(&text, words + head, EVENT_WORDS_BYTES - head);
            event_words_put_file(span_text(masked), &text);
            text_char(&text, '"');
        }
    }
}

/* The lines of a stack trace or a banner mark the same moment, so they add at most one kind. That
 * need not be the first line, which may be a common one. Returns NULL for the others. */
static struct event_kind *kind_of_line(struct observer *observer, uint32_t process,
                                       const char *words)
{
    struct passage *passage = &observer->passages[process % OBSERVED_MAX];
    const uint64_t now_us = sim_now(observer->run->sim);
    const bool continues =
        passage->last_us != 0 && now_us <= passage->last_us + UINT64_C(1000) * BURST_GAP_MS;
    const uint64_t hash = hash_bytes(span_text(words), 0);
    uint64_t *bits = &observer->accompanying[hash / 64 % LINE_HASH_WORDS];
    struct event_kind *kind = find_kind(observer->learned, EVENT_LINE, words);

    *passage = (struct passage){now_us, continues && passage->has_new_kind};
    if (kind != NULL) {
        return kind;
    }
    if (passage->has_new_kind || (continues && (*bits >> hash % 64 & 1) != 0)) {
        *bits |= 1ull << hash % 64;
        return NULL;
    }
    passage->has_new_kind = true;
    return calibration_kind(observer->learned, EVENT_LINE, words);
}

/* NULL if the event has no kind. */
static struct event_kind *kind_of_event(struct observer *observer, struct sim_event event)
{
    const uint32_t known = observer->learned->kind_count;
    struct first_file file = {0};
    char name[EVENT_WORDS_BYTES];
    char buffer[EVENT_WORDS_BYTES];
    enum event_class class;
    struct effect effect;
    struct text words;

    if ((EVENTS_OF_FILES >> event.at & 1) != 0 && event.effect->name.len < sizeof(name)) {
        effect = *event.effect;
        memcpy(file.name, effect.name.at, effect.name.len);
        memcpy(name, file.name, sizeof(name));
        mask_random_name(observer, name);
        effect.name = span_text(name);
        event.effect = &effect;
    }
    text_init(&words, buffer, sizeof(buffer));
    class = event_words_put(observer->run, &event, &words);
    if (class == EVENT_CLASSES || words.cut) {
        return NULL;
    }
    if (class == EVENT_LINE) {
        return kind_of_line(observer, event.process, buffer);
    }
    observer->passages[event.process % OBSERVED_MAX].last_us = 0;
    file.kind = calibration_kind(observer->learned, class, buffer);
    if (class == EVENT_FILE && observer->learned->kind_count > known) {
        observer->files[observer->file_count++] = file;
    }
    return file.kind;
}

static void count_traffic(struct observer *observer, const struct sim_event *event)
{
    uint64_t kib_s;

    observer->sent_bytes[event->process] += event->bytes.len;
    kib_s = observer->sent_bytes[event->process] * 1000 / 1024 /
            (CALIBRATION_OUTAGE_MS - CALIBRATION_STEADY_MS);
    if (kib_s > observer->learned->traffic_kib_s) {
        observer->learned->traffic_kib_s = kib_s;
    }
}

static enum sim_verdict on_event(void *context, struct sim *sim, const struct sim_event *event)
{
    struct observer *observer = context;
    const bool steady = observer->phase == PHASE_STEADY;
    const bool of_client = event->process >= observer->servers;
    const uint32_t subject = steady ? observer->leader : observer->victim;
    const uint32_t now_ms = (uint32_t)((sim_now(sim) - observer->phase_us) / 1000);
    struct event_sighting *seen;
    struct event_kind *kind;

    if (event->at != SIM_AT_READ && ++observer->events == CALIBRATION_EVENTS_MAX) {
        observer->learned->cut_short_ms = sim_now(sim) / 1000 + 1;
        run_end_now(observer->whole);
    }
    if (observer->by_decisions) {
        follow_decisions(observer);
    }
    if ((of_client && !(steady && observer->with_clients)) ||
        !has_reached(observer, CALIBRATION_STEADY_MS) ||
        (steady && has_reached(observer, CALIBRATION_OUTAGE_MS))) {
        return SIM_GO;
    }
    if (steady && !of_client && event->at == SIM_AT_SEND) {
        count_traffic(observer, event);
    }
    kind = kind_of_event(observer, *event);
    if (kind == NULL) {
        return SIM_GO;
    }
    kind->traits |= event_traits(event);
    kind->of_service = kind->of_service || !is_of_ensemble(observer, event->process);
    kind->servers |= steady && !of_client ? 1ull << event->process : 0;
    seen =
        &observer->seen[kind - observer->learned->kinds][of_client                   ? ACTOR_CLIENT
                                                         : event->process == subject ? ACTOR_SUBJECT
                                                                                     : ACTOR_OTHER];
    seen->after_crash = observer->victim_was_down || observer->phase == PHASE_RESTART;
    seen->bursts += seen->count == 0 || now_ms > seen->last_ms + BURST_GAP_MS;
    seen->last_ms = now_ms;
    seen->first_ms = seen->count++ == 0 ? seen->last_ms : seen->first_ms;
    return SIM_GO;
}

static void end_failover(struct observer *observer, uint64_t end_us)
{
    const uint64_t failover_ms = (end_us - observer->phase_us) / 1000 + 1;

    if (observer->phase == PHASE_FAILOVER && !observer->failed_over) {
        observer->failed_over = true;
        if (failover_ms > observer->learned->failover_ms) {
            observer->learned->failover_ms = failover_ms;
        }
    }
}

/* A failover lasts until a write that began during the outage is acknowledged. */
static void on_operation(void *context, const struct guest_op *op, struct span result)
{
    struct observer *observer = context;
    const struct guest *guest = observer->run->guest;

    (void)result;
    if (op->fate == GUEST_OP_OK && op->begin_us >= observer->phase_us &&
        op->verb < guest->verb_count && guest->verbs[op->verb].writes) {
        end_failover(observer, op->end_us);
    }
}

/* ---- outages ---- */

/* It is stopped, or has no working link to any other server. */
static bool is_out(const struct observer *observer, uint32_t server)
{
    uint32_t reached = 0;

    for (uint32_t other = 0; other < observer->servers; other++) {
        reached += other != server && (observer->cut_to[server] >> other & 1) == 0 &&
                   (observer->cut_to[other] >> server & 1) == 0;
    }
    return (observer->stopped >> server & 1) != 0 || (reached == 0 && observer->servers > 1);
}

static void count_outage(struct observer *observer, uint32_t server, uint64_t end_us)
{
    const uint64_t failover_ms = observer->known == NULL ? 0 : observer->known->failover_ms;

    observer->search_effort.outages++;
    observer->search_effort.long_outages +=
        failover_ms > 0 && end_us >= observer->out_us[server] + 1000 * failover_ms;
    observer->out_us[server] = 0;
}

static void update(struct observer *observer, uint32_t server)
{
    const bool out = is_out(observer, server);

    if (out == (observer->out_us[server] != 0)) {
        return;
    }
    if (out) {
        observer->out_us[server] = sim_now(observer->run->sim);
    } else {
        count_outage(observer, server, sim_now(observer->run->sim));
    }
    if (observer->learned != NULL) {
        follow_phase(observer, server, out);
    }
}

static void set_bit(uint64_t *bits, uint32_t bit, bool value)
{
    *bits = (*bits & ~(1ull << bit)) | (uint64_t)value << bit;
}

static void on_state(void *context, uint32_t process, uint32_t state)
{
    struct observer *observer = context;
    const struct guest *guest = observer->run == NULL ? NULL : observer->run->guest;

    if (guest == NULL || process >= observer->servers) {
        return;
    }
    set_bit(&observer->down, process, state == SCN_STATE_DOWN);
    set_bit(&observer->stopped, process, state == SCN_STATE_DOWN || state == SCN_STATE_PAUSED);
    update(observer, process);
    if (state < guest->state_count && strcmp(guest->states[state].name, "leading") == 0 &&
        !is_of_ensemble(observer, process)) {
        observer->search_effort.leader_changes +=
            observer->leader != SIM_NONE && observer->leader != process;
        observer->leader = process;
        if (observer->of_zookeeper && observer->learned != NULL && process != observer->victim) {
            end_failover(observer, sim_now(observer->run->sim));
        }
    }
}

static void on_cut(void *context, uint32_t from, uint32_t to, bool cut)
{
    struct observer *observer = context;

    if (from < observer->servers && to < observer->servers) {
        set_bit(&observer->cut_to[from], to, cut);
        update(observer, from);
        update(observer, to);
    }
}

/* ---- the beginning and the end ---- */

static void on_open(void *context, struct run *run)
{
    struct observer *observer = context;
    const uint32_t servers = run_scenario(run)->server_count;

    observer->whole = run;
    observer->run = guest_run_of(run);
    observer->servers = MIN(servers, OBSERVED_MAX);
    if (observer->learned != NULL) {
        observer->learned->servers = observer->servers;
        sim_add_tap(observer->run->sim, EVENTS_WITH_WORDS, on_event, observer);
    }
}

void observer_init(struct observer *observer, const struct world_options *ask,
                   struct calibration *learned)
{
    const bool by_decisions = random_tests_locking(ask);
    const bool of_zookeeper = protocol_traits_of(ask->guest).reports_elections;

    *observer = (struct observer){
        .viewer = {.context = observer,
                   .open = on_open,
                   .state = on_state,
                   .cut = on_cut,
                   .op = learned == NULL || by_decisions || of_zookeeper ? NULL : on_operation},
        .known = ask->calibration,
        .by_decisions = by_decisions,
        .of_zookeeper = of_zookeeper,
        .with_clients = of_zookeeper && ask->traits.has_applications,
        .learned = learned,
        .leader = SIM_NONE};
}

/* The generator has copied the words of the kind into the line. */
static void count_trigger(struct observer *observer, const struct scn_line *line,
                          enum pair_fault fault)
{
    for (uint32_t i = 0; i < observer->known->kind_count; i++) {
        if (span_contains(scn_line_words(line), observer->known->kinds[i].words)) {
            observer->search_effort.faults[i]++;
            observer->search_effort.tried[i] |=
                (uint16_t)(observer->known->kinds[i].faults & 1u << fault);
        }
    }
}

static bool mostly_ticks(const struct sim *sim, uint32_t processes, uint64_t end_us)
{
    struct sim_counts counts;
    uint64_t ticks = 0;

    sim_get_counts(sim, &counts);
    for (uint32_t i = 0; i < processes; i++) {
        ticks += sim_is_program(sim, i) ? sim_get_program(sim, i)->idle_ticks : 0;
    }
    return ticks > counts.events / 2 && ticks > TICKS_PER_SECOND * end_us / 1000000;
}

void observer_finish(struct observer *observer, const struct run *run, uint64_t end_us)
{
    const struct scenario *scenario = run_scenario(run);

    for (uint32_t server = 0; server < observer->servers; server++) {
        if (observer->out_us[server] != 0) {
            count_outage(observer, server, end_us);
        }
    }
    if (observer->learned != NULL) {
        end_phase(observer);
        observer->learned->ticks = observer->run != NULL &&
                                   mostly_ticks(observer->run->sim, run_process_count(run), end_us);
    }
    for (uint32_t i = 0; observer->known != NULL && i + 1 < scenario->line_count; i++) {
        if (scenario->lines[i].kind == SCN_ON && scenario->lines[i + 1].kind == SCN_ACTION &&
            run_has_fired(run, i)) {
            count_trigger(observer, &scenario->lines[i],
                          run_has_hit(run, i) ? pair_fault_of(scenario->lines[i + 1].action)
                                              : PAIR_FAULTS);
        }
    }
}
