/* runner_byz_report.c - reports in the timeline what the Byzantine nodes do. */
#include "sim/runner/byzantine/runner_byz_in.h"

#include "base/ensure.h"
#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_evidence.h"
#include "sim/runner/faults/runner_fault_free.h"
#include "sim/runner/faults/runner_hit.h"

#define LIE_TOLD 3u /* altered messages per line that the timeline shows */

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
    case SCN_BYZ_FORGET:
        text_format(text, "loses its memory and its disk after %s to %s", message, to);
        return;
    }
    UNREACHABLE();
}

static void put_values(struct text *values, const struct scn_byz *how,
                       const struct run_alteration *note)
{
    for (uint32_t i = 0; i < scn_byz_word_count; i++) {
        if (scn_byz_words[i].kind == how->kind) {
            text_format(values, " kind=%s", scn_byz_words[i].name);
        }
    }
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
    if (scn_byz_edits(how) && strlen(note->original) + strlen(note->altered) <= 60) {
        text_format(&text, ": %s becomes %s", note->original, note->altered);
    }
    text_str(&text, lie->told == LIE_TOLD ? " (repeats are not shown)" : "");
    text_init(&values, value_room, sizeof(value_room));
    text_format(&values, "to=%s message=%s", to, event->record->name);
    put_values(&values, how, note);
    if (lie->told <= LIE_TOLD) {
        run_tell_fault(run, event->process, RUN_CODE_BYZANTINE, values.at,
                       span_make(text.at, text.len));
    } else {
        guest_say_line(run->guest_run,
                       &(struct guest_line){GUEST_SAY_DETAIL, event->process, RUN_CODE_BYZANTINE,
                                            values.at, span_make(text.at, text.len)});
    }
}

void run_byz_report(struct run *run, struct run_byz *lie, const struct sim_event *event)
{
    lie->told++;
    guest_misbehaved(run->guest_run, event->process);
    run_disturb(run);
    run_touch(run, event->process, sim_now(run->sim));
    run_count_fault(run, "byz");
    if (run->guest_run->telling && (lie->told <= LIE_TOLD || run->options.record)) {
        say(run, lie, event);
    }
}
