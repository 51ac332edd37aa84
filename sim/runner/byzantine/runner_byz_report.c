/* runner_byz_report.c - reports in the timeline what the Byzantine nodes do. */
#include "sim/runner/byzantine/runner_byz_in.h"

#include "base/ensure.h"
#include "base/hash.h"
#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_evidence.h"
#include "sim/runner/faults/runner_fault_free.h"
#include "sim/runner/faults/runner_hit.h"
#include "sim/runner/runner_record.h"

#define LIE_TOLD     3u  /* altered messages per line that the timeline shows */
#define LABEL_VALUES 30u /* longer values are left out of a label */

static void put_act(struct text *text, const struct scn_byz *how, const char *path,
                    const char *message, const char *to)
{
    switch (how->kind) {
    case SCN_BYZ_SET:
        text_format(text, "forges the field %s in %s to %s", path, message, to);
        return;
    case SCN_BYZ_SWAP:
        text_format(text, "alters text in %s to %s", message, to);
        return;
    case SCN_BYZ_REPLAY:
        text_format(text, "replays an earlier %s to %s", message, to);
        return;
    case SCN_BYZ_WITHHOLD:
        text_format(text, "withholds %s from %s", message, to);
        return;
    case SCN_BYZ_NOISE:
        text_format(text, "sends a corrupt %s to %s", message, to);
        return;
    case SCN_BYZ_COPY:
        text_format(text, "copies %s from another message into %s to %s", path, message, to);
        return;
    case SCN_BYZ_DROP:
        text_format(text, "shortens the list %s in %s to %s", path, message, to);
        return;
    case SCN_BYZ_REPEAT:
    case SCN_BYZ_FILL:
        text_format(text, "repeats an element of the list %s in %s to %s", path, message, to);
        return;
    case SCN_BYZ_ECHO:
        text_format(text, "sends %s back to %s as its own", message, to);
        return;
    case SCN_BYZ_RELAY:
        text_format(text, "sends a received %s to %s as its own", message, to);
        return;
    case SCN_BYZ_FORWARD:
        text_format(text, "forwards a received %s to %s", message, to);
        return;
    case SCN_BYZ_DELAY:
        text_format(text, "sends %s to %s late", message, to);
        return;
    case SCN_BYZ_FLOOD:
        text_format(text, "floods %s with copies of %s", to, message);
        return;
    case SCN_BYZ_REUSE:
        text_format(text, "reuses %s %s to %s",
                    how->path.len > 0 ? "a certificate in" : "an honest vote as", message, to);
        return;
    case SCN_BYZ_FORGET:
        text_format(text, "loses its memory and its disk after %s to %s", message, to);
        return;
    }
    UNREACHABLE();
}

static const char *word_of(const struct scn_byz *how)
{
    for (uint32_t i = 0; i < scn_byz_word_count; i++) {
        if (scn_byz_words[i].kind == how->kind) {
            return scn_byz_words[i].name;
        }
    }
    UNREACHABLE();
}

static void put_values(struct text *values, const struct scn_byz *how,
                       const struct run_alteration *note)
{
    text_format(values, " kind=%s", word_of(how));
    if (note->path[0] != 0) {
        if (strpbrk(note->path, " \"\\") == NULL) {
            text_format(values, " field=%s", note->path);
        } else {
            run_put_value(values, "field", span_text(note->path));
        }
        run_put_value(values, "original", span_text(note->original));
        run_put_value(values, "altered", span_text(note->altered));
    }
}

/* `reuse` changes several parts, of which the first says little. */
static bool has_one_change(const struct scn_byz *how)
{
    return scn_byz_edits(how) && how->kind != SCN_BYZ_REUSE;
}

static void say(struct run *run, const struct run_byz *lie, const struct sim_event *event)
{
    const struct scn_byz *how = lie->line->lie;
    const struct run_alteration *note = &run->lies->mutation->note;
    const char *to = run_process_name(run, event->peer);
    char buffer[320];
    char value_room[1024];
    struct text text;
    struct text values;

    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, how->also ? "sends a second message, and " : "");
    put_act(&text, how, note->path, event->record->name, to);
    if (has_one_change(how) && strlen(note->original) + strlen(note->altered) <= 60) {
        text_format(&text, ": %s becomes %s", note->original, note->altered);
    }
    text_str(&text, lie->told == LIE_TOLD ? " (repeats are not shown)" : "");
    text_init(&values, value_room, sizeof(value_room));
    text_format(&values, "to=%s message=%s", to, event->record->name);
    put_values(&values, how, note);
    guest_say_line(run->guest_run,
                   &(struct guest_line){lie->told <= LIE_TOLD ? GUEST_SAY_FAULT : GUEST_SAY_DETAIL,
                                        event->process, RUN_CODE_BYZANTINE, values.at,
                                        span_make(text.at, text.len)});
}

/* The plot has little room, and its arrows show the receivers. So a label is short, and is not
 * repeated for each receiver or retransmission. */
static void label(struct run *run, struct run_byz *lie, const struct sim_event *event)
{
    const struct scn_byz *how = lie->line->lie;
    const struct run_alteration *note = &run->lies->mutation->note;
    char buffer[320];
    struct text text;
    uint64_t hash;

    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s%s: ", how->also ? "second " : "", event->record->name);
    if (has_one_change(how) && strlen(note->original) + strlen(note->altered) <= LABEL_VALUES) {
        text_format(&text, "%s %s becomes %s", note->path, note->original, note->altered);
    } else {
        text_format(&text, "%s%s%s", word_of(how), has_one_change(how) ? " " : "",
                    has_one_change(how) ? note->path : "");
    }
    hash = hash_bytes(span_text(buffer), event->process);
    if (hash != lie->label_hash) {
        lie->label_hash = hash;
        run_record_tick(run, event->process, GUEST_SAY_FAULT, span_text(buffer));
    }
}

/* True if the line presents content that was sent for another purpose. */
static bool reuses(const struct scn_byz *how)
{
    return how->kind == SCN_BYZ_REUSE || how->kind == SCN_BYZ_COPY || how->kind == SCN_BYZ_REPLAY ||
           how->kind == SCN_BYZ_FORWARD;
}

void run_byz_report(struct run *run, struct run_byz *lie, const struct sim_event *event)
{
    lie->told++;
    run->lies->mutation->reused |= reuses(lie->line->lie);
    run_attack_note_line(run, lie->line);
    guest_misbehaved(run->guest_run, event->process);
    run_disturb(run);
    run_touch(run, event->process, sim_now(run->sim));
    run_count_fault(run, "byz");
    if (run->guest_run->telling && (lie->told <= LIE_TOLD || run->options.record)) {
        say(run, lie, event);
    }
    if (run->options.record) {
        label(run, lie, event);
    }
}
