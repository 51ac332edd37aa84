#include "sim/runner/byzantine/runner_round.h"

#include "sim/byzantine.h"
#include "sim/runner/builtin.h"
#include "sim/runner/byzantine/runner_attack_log.h"
#include "sim/runner/byzantine/runner_byz.h"
#include "sim/runner/byzantine/runner_claim.h"
#include "sim/runner/byzantine/runner_equivocation.h"
#include "sim/runner/evidence/runner_obligations.h"
#include "sim/runner/evidence/runner_warn.h"
#include "sim/runner/faults/runner_fault_free.h"
#include "sim/runner/faults/runner_hit.h"
#include "sim/runner/faults/runner_link.h"
#include "sim/runner/runner_match.h"
#include "sim/scenario/twins.h"
#include "sim/world/twin.h"

struct run_rounds {
    struct run *run;
    uint32_t count;
    struct {
        const struct scn_line *line;
        bool dropped; /* at least one message */
    } at[];
};

/* Read a field that the codec leaves out, by its place in the bytes of the record. */
static bool round_in_bytes(const struct guest *guest, const struct sim_event *event,
                           int64_t *number)
{
    for (uint32_t i = 0; event->record->name != NULL && i < guest->record_count; i++) {
        const struct guest_field *field = strcmp(guest->records[i].name, event->record->name) == 0
                                              ? scn_round_field(guest, &guest->records[i])
                                              : NULL;
        uint64_t value = 0;

        if (field == NULL || field->bytes == 0 ||
            event->bytes.len < (size_t)field->at + field->bytes) {
            continue;
        }
        for (uint32_t k = 0; k < field->bytes; k++) {
            value = value << 8 | event->bytes.at[field->at + k];
        }
        *number = (int64_t)value;
        return true;
    }
    return false;
}

/* False if the message has no round. */
static bool round_of(const struct guest *guest, const struct sim_event *event, int64_t *number)
{
    const struct sim_record *record = event->record;

    if (guest->byzantine == NULL || guest->byzantine->round == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < record->field_count; i++) {
        if (strcmp(record->fields[i].name, guest->byzantine->round) == 0) {
            *number = record->fields[i].value;
            return true;
        }
    }
    return round_in_bytes(guest, event, number);
}

static bool is_active(const struct run *run, const struct scn_round *round, uint64_t now_us)
{
    return now_us >= round->from_us && (round->until_us == 0 || now_us < round->until_us) &&
           round->from_us >= run_healed_before_us(run);
}

static bool covers(const struct scn_round *round, int64_t number)
{
    const uint64_t past_low = (uint64_t)number - (uint64_t)round->low;

    return number >= round->low &&
           (round->every == 0 ? past_low : past_low % (uint64_t)round->every) <=
               (uint64_t)round->high - (uint64_t)round->low;
}

static bool is_listed(struct run *run, const struct scn_round *round, const struct sim_event *event)
{
    for (uint32_t i = 0; i < round->record_count; i++) {
        if (run_fits(run, &round->records[i], event)) {
            return true;
        }
    }
    return round->record_count == 0;
}

static void tell(struct run *run, const struct scn_line *line, const struct sim_event *event,
                 int64_t number)
{
    uint32_t before = run->acting;
    char buffer[240];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "line %u drops its first message: %s", line->number,
                event->record->name == NULL ? "?" : event->record->name);
    if (!line->round->any) {
        text_format(&text, " of %s ", run->scenario->guest->byzantine->round);
        text_i64(&text, number);
    }
    text_format(&text, " to %s", run_process_name(run, event->peer));
    run->acting = line->number;
    run_tell_fault(run, event->process, RUN_CODE_FAULT, "kind=round", span_make(text.at, text.len));
    run->acting = before;
}

static enum sim_verdict rounds_tap(void *context, struct sim *sim, const struct sim_event *event)
{
    struct run_rounds *rounds = context;
    struct run *run = rounds->run;
    uint64_t now_us = sim_now(sim);
    int64_t number = 0;
    bool numbered;

    if (run->over || event->record == NULL) {
        return SIM_GO;
    }
    numbered = round_of(run->scenario->guest, event, &number);
    if (numbered) {
        run_claim_note_round(run, event->process, number);
        run_note_utterance(run, event);
    }
    for (uint32_t i = 0; i < rounds->count; i++) {
        const struct scn_round *round = rounds->at[i].line->round;

        if (!is_active(run, round, now_us) ||
            !(round->any || (numbered && covers(round, number))) || !is_listed(run, round, event) ||
            !run_link_splits(run, &round->split, event->process, event->peer)) {
            continue;
        }
        if (!rounds->at[i].dropped && run->guest_run->telling) {
            tell(run, rounds->at[i].line, event, number);
        }
        rounds->at[i].dropped = true;
        run_attack_note_drop(run, event, rounds->at[i].line, round->any ? 0 : number);
        run_mark_tested(run, IMPACT(LOST));
        run_disturb(run);
        run_touch_link(run, event->process, event->peer);
        run_hit(run, event->process, "drop");
        return SIM_DROP;
    }
    if (sim_is_twin(sim, event->process) && event->peer != event->process &&
        event->arrival_us != UINT64_MAX) {
        guest_misbehaved(run->guest_run, event->process);
    }
    run_attack_note_copy(run, event);
    return SIM_GO;
}

void run_rounds_set_up(struct run *run)
{
    const struct scenario *scenario = run->scenario;
    struct run_rounds *rounds;
    uint32_t count = 0;

    for (uint32_t i = 0; i < scenario->line_count; i++) {
        count += scenario->lines[i].kind == SCN_ROUND ? 1 : 0;
    }
    if (count == 0 && scenario->twin_count == 0 &&
        !(run_has_lies(run) && scn_has_rounds(scenario->guest))) {
        return;
    }
    rounds = run_get(run, sizeof(*rounds) + count * sizeof(rounds->at[0]));
    if (rounds == NULL) {
        return;
    }
    rounds->run = run;
    run->rounds = rounds;
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        if (scenario->lines[i].kind == SCN_ROUND && !scenario->lines[i].lost) {
            rounds->at[rounds->count++].line = &scenario->lines[i];
        }
    }
    sim_add_tap(run->sim, 1u << SIM_AT_SEND, rounds_tap, rounds);
}

bool run_rounds_active(const struct run *run)
{
    for (uint32_t i = 0; run->rounds != NULL && i < run->rounds->count; i++) {
        if (is_active(run, run->rounds->at[i].line->round, sim_now(run->sim))) {
            return true;
        }
    }
    return false;
}

/* A `round` line is no fault of a link, so the `heal` itself does not notice that it ends one. */
void run_rounds_note_heal(struct run *run, const struct scn_line *line)
{
    if (run_rounds_active(run)) {
        run_meet(run, line->number, 0);
    }
}

void run_rounds_idle(struct run *run)
{
    for (uint32_t i = 0; run->rounds != NULL && i < run->rounds->count; i++) {
        if (!run->rounds->at[i].dropped) {
            run_noop_text(run, run->rounds->at[i].line, "no-message",
                          "no message was sent that this line could drop");
        }
    }
}
