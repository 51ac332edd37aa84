/* shrink_rewrite.c - writes a sequence with some of its steps, in one of its forms. */
#include "sim/finding/shrink/shrink_sequence.h"

#include "base/minmax.h"
#include "base/strings.h"
#include "sim/scenario/twins.h"
#include "sim/scenario/verbs.h"

#define SECOND_US 1000000u
#define GAP_US    2000000u /* the most that remains of the time of steps that have gone */
#define GRACE_US  2000000u /* a candidate may fail so much later than predicted */
/* A wait of this length counts as stuck, and a brief candidate shortens longer ones to it. */
#define LONG_WAIT_US 5000000u
/* Each variant begins so much later. It is no round time, so the faults meet the programs' timers
 * in another phase. */
#define JITTER_US 370000u

struct writer {
    const struct sequence *sequence;
    const struct sequence_cut *cut;
    struct shrink *shrink;
    struct {
        bool kept, dropped; /* its action; neither if that had no effect */
        uint64_t for_us;    /* replaces its repair, unless it is 0 */
    } lines[OUTCOMES_LINES];
    bool bound[SCN_NAMES_MAX]; /* by a line of the candidate */
    uint32_t rotation, seed_offset;
    bool keeps_tail;
    bool begun;         /* a timed line has been written */
    bool after_dropped; /* the last step has gone */
    bool ends_itself;
    uint64_t delay_us; /* not yet written */
    uint64_t gap_us;   /* what is left of GAP_US */
    uint64_t elapsed_us;
};

/* ---- the choice of lines ---- */

static bool keeps_step(const struct writer *writer, uint32_t index)
{
    const struct sequence_cut *cut = writer->cut;
    const struct sequence_step *steps = writer->sequence->steps;
    const struct line_outcomes *outcomes = writer->shrink->outcomes;
    const struct scn_action *action = shrink_line(writer->shrink, steps[index].line)->action;

    if (cut->only_blamed && action->fault != NULL &&
        (outcomes->lines[steps[index].line].hits & outcomes->blamed) == 0) {
        return false;
    }
    /* A fixed program could not meet that expectation without this operation. */
    if (action->fault == NULL &&
        shrink_line(writer->shrink, steps[index].line + 1)->kind == SCN_WITHIN &&
        writer->sequence->done_us[steps[index].line + 1] == writer->shrink->until_us) {
        return true;
    }
    return (index >= cut->kept[0].from && index < cut->kept[0].to) ||
           (index >= cut->kept[1].from && index < cut->kept[1].to) ||
           (cut->with_open && index < cut->kept[1].from &&
            steps[index].to_us > steps[cut->kept[1].from].from_us);
}

static void choose_lines(struct writer *writer)
{
    const struct sequence *sequence = writer->sequence;
    const bool fuses = writer->cut->form >= SEQUENCE_FUSED || writer->cut->only_blamed;

    for (uint32_t at = sequence->from; at < sequence->to; at++) {
        const struct scn_action *action = shrink_line(writer->shrink, at)->action;

        writer->lines[at].kept =
            action != NULL && !shrink_breaks(action) &&
            (at >= sequence->tail || action->fault == &scn_verbs[SCN_END]) &&
            (writer->keeps_tail ||
             (!writer->shrink->outcomes->lines[at].idle && !(fuses && shrink_repairs(action))));
    }
    for (uint32_t i = 0; i < sequence->step_count; i++) {
        const struct sequence_step *step = &sequence->steps[i];
        const struct scn_line *line = shrink_line(writer->shrink, step->line);
        const bool kept = keeps_step(writer, i) ||
                          (shrink_needs_repairs(writer->shrink) && shrink_repairs(line->action));

        writer->lines[step->line].kept = kept;
        writer->lines[step->line].dropped = !kept;
        if (writer->cut->rounds && !line->waived) {
            writer->lines[step->line].for_us = line->action->for_us;
        }
        if (!kept || step->repair == SCN_NONE) {
            continue;
        }
        if (fuses && !line->waived && step->to_us > step->from_us) {
            writer->lines[step->line].for_us = step->to_us - step->from_us;
        } else {
            writer->lines[step->repair].kept = true;
        }
    }
}

/* ---- the places of the nodes ---- */

/* The number of a node's name, such as 2 for n2; UINT64_MAX for another word. */
static uint64_t node_number(struct span word)
{
    uint64_t number;

    return span_cut_prefix(&word, "n") && text_parse_u64(word, &number) == ERR_OK ? number
                                                                                  : UINT64_MAX;
}

static uint64_t rotated_node(const struct scenario *scenario, uint64_t number, uint32_t by)
{
    uint64_t first = number;
    uint64_t count = 0;

    for (uint32_t i = 0; i < scenario->name_count; i++) {
        const uint64_t other = node_number(scenario->names[i].text);

        if (scenario->names[i].kind == SCN_NAME_SERVER && other != UINT64_MAX) {
            first = MIN(other, first);
            count++;
        }
    }
    return count == 0 ? number : first + (number - first + by) % count;
}

void shrink_describe_places(struct shrink *shrink)
{
    const struct scenario *scenario = shrink->parsed;
    struct text places;

    if (shrink->spare_rotation == 0 || scenario == NULL) {
        return;
    }
    text_init(&places, shrink->report->places, sizeof(shrink->report->places));
    for (uint32_t i = 0; i < scenario->name_count; i++) {
        const uint64_t old = node_number(scenario->names[i].text);

        if (old != UINT64_MAX && rotated_node(scenario, old, shrink->rotation) != old) {
            text_format(&places, "%sn%u is now n%u", places.len == 0 ? "" : ", ", (unsigned)old,
                        (unsigned)rotated_node(scenario, old, shrink->rotation));
        }
    }
}

static uint64_t leader_number(const struct shrink *shrink, uint64_t at_us)
{
    const uint32_t name = line_outcomes_leader(shrink->outcomes, at_us);

    return name == SCN_NONE ? UINT64_MAX : node_number(shrink->parsed->names[name].text);
}

/* With the same seed, the same node leads at first. It takes the place of the one that led when the
 * first kept step came. Every third variant leaves all of that to chance. */
static void choose_variant(struct writer *writer)
{
    const struct sequence *sequence = writer->sequence;
    const struct shrink *shrink = writer->shrink;
    const uint32_t variant = writer->cut->variant;
    uint64_t early = UINT64_MAX;
    uint64_t late = UINT64_MAX;
    uint32_t first = 0;

    while (first < sequence->step_count && !writer->lines[sequence->steps[first].line].kept) {
        first++;
    }
    if (first < sequence->step_count) {
        early = leader_number(shrink, sequence->steps[0].from_us);
        late = leader_number(shrink, sequence->steps[first].from_us);
    }
    writer->after_dropped = first > 0;
    /* Without a warm-up, the programs need the first wait to come up. */
    writer->gap_us =
        writer->cut->form == SEQUENCE_ADAPTIVE && shrink->outcomes->origin_us > 0 ? 0 : GAP_US;
    if (early == UINT64_MAX || late == UINT64_MAX || variant % 3 == 2) {
        writer->rotation = first > 0 ? variant : 0;
        writer->seed_offset = variant;
    } else {
        while (writer->rotation < shrink->parsed->server_count &&
               rotated_node(shrink->parsed, late, writer->rotation) != early) {
            writer->rotation++;
        }
    }
    writer->delay_us = variant % 3 == 2 ? 0 : (uint64_t)variant * JITTER_US;
}

/* ---- words ---- */

static void put(struct writer *writer, const char *text)
{
    bytes_str(&writer->shrink->bytes, text);
}

static void put_time(struct writer *writer, const char *before, uint64_t time_us)
{
    put(writer, before);
    time_us = writer->cut->rounds ? (time_us + 999) / 1000 * 1000 : time_us;
    put(writer, scenario_time_text((int64_t)time_us).at);
}

/* A name whose trigger has gone becomes the process that it stood for. */
static void put_word(struct writer *writer, struct span word, bool binds)
{
    const struct scenario *scenario = writer->shrink->parsed;
    const uint32_t *bound = writer->shrink->outcomes->bound;
    struct span node;

    for (uint32_t i = 0; i < scenario->name_count; i++) {
        if (span_equal(scenario->names[i].text, word) &&
            scenario->names[i].line > writer->sequence->from) {
            writer->bound[i] = writer->bound[i] || binds;
            word = writer->bound[i] || bound[i] == SCN_NONE ? word : scenario->names[bound[i]].text;
            break;
        }
    }
    node = span_make(word.at, word.len - (word.at[word.len - 1] == SCN_TWIN_SUFFIX ? 1 : 0));
    if (node_number(node) != UINT64_MAX && writer->rotation > 0) {
        put(writer, "n");
        put(writer, decimal_u64(rotated_node(scenario, node_number(node), writer->rotation)).at);
        word = span_make(word.at + node.len, word.len - node.len);
    }
    bytes_raw(&writer->shrink->bytes, word.at, word.len);
}

static void end_line(struct writer *writer)
{
    struct shrink *shrink = writer->shrink;
    const struct span line = bump_copy(&shrink->bump, bytes_span(&shrink->bytes));

    shrink->memory_failed = shrink->memory_failed || line.at == NULL;
    shrink->spare.lines[shrink->spare.count++] = line;
    bytes_clear(&shrink->bytes);
}

/* Complete the candidate's line with line `at`, from its token `first` on. */
static void put_rest(struct writer *writer, uint32_t at, uint32_t first)
{
    const struct scn_line *line = shrink_line(writer->shrink, at);
    const uint64_t for_us = at < OUTCOMES_LINES ? writer->lines[at].for_us : 0;
    struct span text = writer->shrink->text.lines[at];
    size_t copied = line->tokens[first].column - 1;

    for (uint32_t i = first; i < line->token_count; i++) {
        const struct scn_token *token = &line->tokens[i];

        if (token->kind == SCN_WORD && for_us > 0 && span_is(token->text, "for")) {
            text.len = token->column - 2;
            break;
        }
        if (token->kind == SCN_WORD) {
            bytes_raw(&writer->shrink->bytes, text.at + copied, token->column - 1 - copied);
            if (writer->cut->only_blamed && line->kind == SCN_ON && i == 1 &&
                line->token_count > 3 && span_is(token[1].text, "as")) {
                i += 2;
                token += 2;
                put_word(writer, token->text, false);
            } else {
                put_word(writer, token->text, i > 0 && span_is(token[-1].text, "as"));
            }
            copied = token->column - 1 + token->text.len;
        }
    }
    bytes_raw(&writer->shrink->bytes, text.at + copied, text.len - copied);
    if (for_us > 0) {
        put_time(writer, " for ", for_us);
    }
    end_line(writer);
}

/* ---- lines ---- */

static void put_delay(struct writer *writer)
{
    put_time(writer, writer->begun ? "at +" : "at ", writer->delay_us);
    writer->elapsed_us += writer->delay_us;
    writer->delay_us = 0;
    writer->begun = true;
}

/* Without an absolute time, the sequence would wait for the one above it. */
static void put_head(struct writer *writer, uint32_t at)
{
    bool follows = false;

    for (uint32_t i = 0; i < writer->sequence->from && !writer->begun; i++) {
        follows = follows || scn_is_timed(shrink_line(writer->shrink, i));
    }
    if (writer->cut->hurries && shrink_line(writer->shrink, at)->kind == SCN_ON) {
        writer->elapsed_us += writer->delay_us;
        writer->delay_us = 0;
    }
    if (writer->delay_us > 0 || follows) {
        put_delay(writer);
        end_line(writer);
    }
    writer->begun = true;
    put_rest(writer, at, 0);
}

/* Is the wait of this line a part of a step that stays, or of the time before the failure? */
static bool is_needed(const struct writer *writer, uint32_t at)
{
    const struct sequence *sequence = writer->sequence;
    const struct line_outcomes *outcomes = writer->shrink->outcomes;
    bool needed = !writer->after_dropped;

    if (sequence->done_us[at] == writer->shrink->until_us) {
        return true;
    }
    for (uint32_t i = 0; i < sequence->step_count && sequence->steps[i].line < at; i++) {
        needed = needed || (writer->lines[sequence->steps[i].line].kept &&
                            sequence->steps[i].to_us > outcomes->lines[at].begin_us);
    }
    return needed;
}

/* The part of that wait which the candidate can do without. */
static uint64_t spare_us(const struct writer *writer, uint32_t at, uint64_t took_us)
{
    const uint64_t symptom_us = writer->shrink->outcomes->symptom_us;
    const uint64_t done_us = writer->sequence->done_us[at];

    if (!is_needed(writer, at)) {
        return took_us;
    }
    if (!writer->cut->to_symptom || done_us <= symptom_us || done_us >= writer->shrink->until_us) {
        return 0;
    }
    return MIN(done_us - symptom_us, took_us);
}

static bool is_next_action_kept(const struct writer *writer, uint32_t at)
{
    while (at + 1 < writer->sequence->to && shrink_line(writer->shrink, at)->action == NULL) {
        at++;
    }
    return writer->lines[at].kept;
}

/* Does the line itself stay, instead of the time that it took? */
static bool keeps_head(const struct writer *writer, uint32_t at, bool acts, uint64_t took_us)
{
    const struct scn_line *line = shrink_line(writer->shrink, at);
    const uint64_t done_us = writer->sequence->done_us[at];
    const bool adapts = writer->cut->form == SEQUENCE_ADAPTIVE;

    /* A server writes its files in every role, but its other events may not come again. */
    if (line->kind == SCN_ON && writer->cut->only_blamed) {
        return acts && line->pattern->file.len > 0;
    }
    if (line->kind == SCN_AT || acts) {
        return line->kind != SCN_AT && (line->kind != SCN_ON || writer->cut->form != SEQUENCE_BARE);
    }
    if (line->kind == SCN_WITHIN && writer->keeps_tail &&
        (at > writer->sequence->tail || !adapts || shrink_needs_repairs(writer->shrink))) {
        return true;
    }
    if (line->kind != SCN_WHEN && line->kind != SCN_WITHIN) {
        return adapts && line->kind == SCN_ON && !writer->shrink->outcomes->lines[at].idle &&
               is_next_action_kept(writer, at);
    }
    /* With the last wait, a candidate that does not get stuck ends at once. */
    return done_us != OUTCOMES_NEVER &&
           (adapts ? is_needed(writer, at) && spare_us(writer, at, took_us) == 0
                   : done_us == writer->shrink->until_us && took_us >= LONG_WAIT_US &&
                         !writer->cut->runs_out);
}

static void add_delay(struct writer *writer, uint32_t at, uint64_t took_us)
{
    const struct scn_line *line = shrink_line(writer->shrink, at);
    const uint64_t spare = spare_us(writer, at, took_us);

    if (at > writer->sequence->tail && writer->keeps_tail && line->kind == SCN_AT) {
        took_us = line->time_us;
    } else if (spare > 0) {
        const uint64_t kept_us = MIN(spare, writer->gap_us);

        took_us -= spare - kept_us;
        writer->gap_us -= kept_us;
    } else if (writer->cut->brief && took_us > LONG_WAIT_US &&
               writer->sequence->done_us[at] < writer->shrink->outcomes->symptom_us) {
        took_us = LONG_WAIT_US;
    }
    writer->delay_us += took_us;
}

/* Write a timed line and its actions, which end before `end`. */
static void put_block(struct writer *writer, uint32_t head, uint32_t end)
{
    const uint64_t done_us = writer->sequence->done_us[head];
    const uint64_t took_us =
        done_us == OUTCOMES_NEVER ? 0 : done_us - writer->shrink->outcomes->lines[head].begin_us;
    bool acts = false;
    bool has_head;

    for (uint32_t at = head; at < end; at++) {
        acts = acts || writer->lines[at].kept;
    }
    has_head = keeps_head(writer, head, acts, took_us);
    if (has_head) {
        put_head(writer, head);
        writer->ends_itself = !acts && done_us == writer->shrink->until_us;
        writer->elapsed_us += writer->ends_itself ? 0 : took_us;
    } else {
        add_delay(writer, head, took_us);
    }
    for (uint32_t at = has_head ? head + 1 : head; at < end; at++) {
        writer->after_dropped = !acts && (writer->after_dropped || writer->lines[at].dropped);
        if (!writer->lines[at].kept) {
            continue;
        }
        if (!has_head) {
            put_delay(writer);
        }
        put(writer, " ");
        put_rest(writer, at, at == head ? 2 : 0);
        has_head = true;
        writer->gap_us = GAP_US;
    }
}

/* The run ends soon after the time at which the candidate should fail. Returns true if it has a new
 * `run` line. */
static bool put_ending(struct writer *writer)
{
    const struct sequence *sequence = writer->sequence;
    const uint64_t last_us = sequence->done_us[sequence->to - 1];

    if (writer->keeps_tail) {
        if (shrink_line(writer->shrink, sequence->to - 1)->action == NULL && writer->delay_us > 0) {
            put_delay(writer);
            end_line(writer);
        }
        return false;
    }
    writer->delay_us += last_us == OUTCOMES_NEVER ? 0 : writer->shrink->until_us - last_us;
    if (writer->ends_itself) {
        writer->delay_us += writer->cut->form == SEQUENCE_ADAPTIVE ? GRACE_US : 0;
        put_delay(writer);
        put(writer, " end");
    } else {
        writer->elapsed_us += writer->delay_us + writer->delay_us / 4;
        put_time(writer, "run ", ((writer->elapsed_us + GRACE_US) / SECOND_US + 1) * SECOND_US);
    }
    end_line(writer);
    return !writer->ends_itself;
}

static void put_other(struct writer *writer, uint32_t at)
{
    struct shrink *shrink = writer->shrink;
    const enum scn_kind kind = shrink_line(shrink, at)->kind;
    const uint64_t seed = shrink_seed_of(shrink->parsed) + writer->seed_offset;

    if (kind == SCN_TWIN || kind == SCN_BYZ) {
        put_rest(writer, at, 0);
    } else if (kind != SCN_RUN) {
        shrink->spare.lines[shrink->spare.count++] =
            kind == SCN_FUZZ ? shrink_with_option(shrink, at, "seeds", decimal_u64(seed).at)
                             : shrink->text.lines[at];
        bytes_clear(&shrink->bytes);
    }
}

uint64_t sequence_write(const struct sequence *sequence, const struct sequence_cut *cut)
{
    struct shrink *shrink = sequence->shrink;
    struct writer writer = {.sequence = sequence,
                            .cut = cut,
                            .shrink = shrink,
                            .keeps_tail =
                                shrink_needs_repairs(shrink) || !sequence->is_main ||
                                (cut->form == SEQUENCE_ADAPTIVE && sequence->tail < sequence->to)};
    bool has_run = false;

    choose_lines(&writer);
    choose_variant(&writer);
    shrink->spare_rotation = writer.rotation;
    bytes_clear(&shrink->bytes);
    shrink->spare.count = 0;
    for (uint32_t at = 0, end = 1; at < shrink->text.count; at = end++) {
        if (at < sequence->from || at >= sequence->to) {
            put_other(&writer, at);
            continue;
        }
        while (end < sequence->to && shrink_line(shrink, end)->kind == SCN_ACTION) {
            end++;
        }
        put_block(&writer, at, end);
        has_run = end == sequence->to && put_ending(&writer);
    }
    if (!has_run && shrink->parsed->run != NULL) {
        shrink->spare.lines[shrink->spare.count++] =
            shrink->text.lines[shrink->parsed->run->number - 1];
    }
    return writer.elapsed_us;
}
