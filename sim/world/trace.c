/* trace.c - trace lines: fixed columns, built from tables of names and numbers, so that scripts and
 * tests can rely on them.
 *
 *     time         process  what       peer     name and fields
 *     12.345678    s1       send       s2       PROPOSAL zxid=0x100000001 len=40
 *
 * Level roles has starts, crashes and other lifecycle events, and the trace events marked `role`;
 * messages adds every trace event and the essential records that are sent; full adds every record,
 * input and effect. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "base/strings.h"
#include "sim/support/shared_codec.h"
#include "sim/world/content.h"
#include "sim/world/world.h"

#define TRACE_LINE_MAX  512u
#define TRACE_BYTES_MAX 48u /* bytes shown of content that is not a record */

struct trace_line {
    char at[TRACE_LINE_MAX];
    struct text text;
};

/* Add spaces up to column `column`, at least one. */
static void trace_pad(struct text *text, size_t column)
{
    do {
        text_char(text, ' ');
    } while (text->len < column && !text->cut);
}

static void trace_begin(const struct sim *sim, struct trace_line *line, uint32_t process,
                        const char *what, uint32_t peer)
{
    struct text *text = &line->text;

    text_init(text, line->at, sizeof(line->at));
    text_u64(text, sim->now_us / 1000000);
    text_char(text, '.');
    text_padded(text, (int64_t)(sim->now_us % 1000000), 6);
    trace_pad(text, 13);
    text_str(text, process == SIM_NONE ? "-" : sim->processes[process]->name);
    trace_pad(text, 22);
    text_str(text, what);
    trace_pad(text, 33);
    text_str(text, peer < sim->process_count ? sim->processes[peer]->name : "-");
    trace_pad(text, 42);
}

static void trace_end(struct sim *sim, struct trace_line *line)
{
    struct text *text = &line->text;

    while (text->len > 0 && text->at[text->len - 1] == ' ') {
        text->at[--text->len] = '\0';
    }
    sim->options.trace_line(sim->options.trace_context, span_make(text->at, text->len));
}

/* Add a space, unless there is one already. */
static void trace_gap(struct text *text)
{
    if (text->len > 0 && text->at[text->len - 1] != ' ') {
        text_char(text, ' ');
    }
}

static void trace_field(struct text *text, const char *name, uint64_t value)
{
    if (name == NULL || name[0] == '\0') {
        return;
    }
    trace_gap(text);
    text_str(text, name);
    text_char(text, '=');
    if (span_has_suffix(span_text(name), "zxid") || span_has_suffix(span_text(name), "epoch") ||
        span_has_suffix(span_text(name), "session") || span_has_suffix(span_text(name), "hash") ||
        span_has_suffix(span_text(name), "digest")) {
        text_str(text, "0x");
        text_hex(text, value);
    } else {
        text_i64(text, (int64_t)value);
    }
}

static void trace_bytes(struct text *text, const char *name, struct span bytes)
{
    trace_gap(text);
    text_str(text, name);
    text_str(text, "=\"");
    text_quoted(text, span_make(bytes.at, MIN(bytes.len, TRACE_BYTES_MAX)));
    text_char(text, '"');
    if (bytes.len > TRACE_BYTES_MAX) {
        trace_field(text, "len", bytes.len);
    }
}

void sim_trace_life(struct sim *sim, const struct sim_process *p, const char *what,
                    const char *detail)
{
    struct trace_line line;

    trace_begin(sim, &line, p->index, what, SIM_NONE);
    text_str(&line.text, detail);
    trace_end(sim, &line);
}

void sim_trace_record(struct sim *sim, const struct sim_event *event, const char *what)
{
    const struct sim_record *record = event->record;
    const struct sim_codec *shared = event->port == 0 ? sim_codec_find(sim, SIM_PORT_SHARED) : NULL;
    struct trace_line line;

    if (!record->essential && !sim_traces(sim, SIM_TRACE_FULL)) {
        return;
    }
    trace_begin(sim, &line, event->process, what, event->peer);
    text_str(&line.text, record->name);
    for (uint32_t i = 0; i < record->field_count && i < SIM_FIELDS_MAX; i++) {
        trace_field(&line.text, record->fields[i].name, (uint64_t)record->fields[i].value);
    }
    if (shared != NULL) {
        ((const struct sim_shared_codec *)shared)->words(sim, event->bytes, &line.text);
    }
    trace_field(&line.text, "len", event->bytes.len);
    if (event->at == SIM_AT_SEND && event->arrival_us == UINT64_MAX) {
        text_str(&line.text, event->port == 0 ? " lost" : " held"); /* datagrams are not kept */
    }
    sim_put_record_content(sim, event, &line.text);
    trace_end(sim, &line);
}

static const struct sim_trace_event *trace_event_of(const struct sim *sim, uint32_t kind)
{
    for (uint32_t i = 0; i < sim->trace_event_count; i++) {
        if (sim->trace_events[i].kind == kind) {
            return &sim->trace_events[i];
        }
    }
    return NULL;
}

static void trace_process_event(struct sim *sim, const struct sim_process *p,
                                const struct effect *effect)
{
    const struct sim_trace_event *trace = trace_event_of(sim, effect->id);
    struct trace_line line;

    /* The unnamed events of a program are for its layer, which reports them in words. */
    if ((trace == NULL && p->program != NULL) ||
        (sim->options.trace == SIM_TRACE_ROLES && (trace == NULL || !trace->role))) {
        return;
    }
    trace_begin(sim, &line, p->index, "note", SIM_NONE);
    if (trace == NULL) {
        text_u64(&line.text, effect->id);
        trace_field(&line.text, "a", effect->a);
        trace_field(&line.text, "b", effect->b);
        trace_field(&line.text, "c", effect->c);
    } else {
        text_str(&line.text, trace->word);
        trace_field(&line.text, trace->a, effect->a);
        trace_field(&line.text, trace->b, effect->b);
        trace_field(&line.text, trace->c, effect->c);
    }
    if (effect->bytes.len > 0) {
        bool named = trace != NULL && trace->bytes != NULL && trace->bytes[0] != '\0';

        trace_bytes(&line.text, named ? trace->bytes : "bytes", effect->bytes);
    }
    trace_end(sim, &line);
}

static const char *trace_dir(uint32_t dir)
{
    static const char *const names[] = {"data", "log", "conf"};

    return dir < sizeof(names) / sizeof(names[0]) ? names[dir] : "?";
}

static void trace_file(struct text *text, const struct effect *effect)
{
    text_str(text, trace_dir(effect->dir));
    text_char(text, '/');
    text_quoted(text, effect->name);
    if (effect->kind == FX_READ || effect->kind == FX_APPEND || effect->kind == FX_TRUNCATE) {
        trace_field(text, "at", effect->kind == FX_TRUNCATE ? effect->size : effect->offset);
    }
    trace_field(text, "tag", effect->tag);
    if (effect->kind == FX_READ) {
        trace_field(text, "len", effect->length);
    }
    if (effect->kind == FX_APPEND || effect->kind == FX_REPLACE) {
        trace_field(text, "len", effect->bytes.len);
        trace_field(text, "hash", sim_hash(effect->bytes));
    }
    if (effect->kind == FX_RENAME) {
        trace_bytes(text, "to", effect->bytes);
    }
}

static void trace_other(struct text *text, const struct effect *effect)
{
    switch (effect->kind) {
    case FX_LISTEN:
    case FX_DIAL:
        trace_field(text, "id", effect->id);
        trace_bytes(text, "address", effect->bytes);
        return;
    case FX_UNLISTEN:
    case FX_CLOSE:
    case FX_THROTTLE:
        trace_field(text, "id", effect->id);
        trace_field(text, "a", effect->a);
        return;
    case FX_SEND:
        trace_field(text, "id", effect->id);
        trace_field(text, "len", effect->bytes.len);
        trace_field(text, "hash", sim_hash(effect->bytes));
        return;
    case FX_POST:
        trace_bytes(text, "bytes", effect->bytes);
        return;
    case FX_ANSWER:
        trace_field(text, "tag", effect->tag);
        trace_bytes(text, "bytes", effect->bytes);
        return;
    case FX_HALT:
        trace_field(text, "code", effect->code);
        trace_bytes(text, "why", effect->bytes);
        return;
    case FX_READ:
    case FX_APPEND:
    case FX_SYNC:
    case FX_TRUNCATE:
    case FX_RENAME:
    case FX_REPLACE:
    case FX_REMOVE:
        trace_file(text, effect);
        return;
    case FX_TRACE:
        return;
    }
    UNREACHABLE();
}

void sim_trace_effect(struct sim *sim, const struct sim_process *p, const struct effect *effect)
{
    struct trace_line line;

    if (effect->kind == FX_TRACE) {
        if (p->program == NULL || effect->id != SIM_TRACE_OUTPUT) {
            trace_process_event(sim, p, effect);
        } else if (sim->options.journal != NULL) { /* otherwise the timeline has those */
            trace_begin(sim, &line, p->index, "prints", SIM_NONE);
            text_quoted(&line.text, effect->bytes);
            trace_end(sim, &line);
        }
        return;
    }
    if (effect->kind != FX_HALT && !sim_traces(sim, SIM_TRACE_FULL)) {
        return;
    }
    trace_begin(sim, &line, p->index, fx_kind_name(effect->kind),
                effect->kind == FX_POST ? effect->process : SIM_NONE);
    trace_other(&line.text, effect);
    if (effect->kind == FX_SEND && p->program != NULL) { /* its port may have no codec */
        sim_put_content(&line.text, effect->bytes);
    }
    trace_end(sim, &line);
}

static void trace_boot(struct text *text, const struct input *in)
{
    trace_field(text, "hash", in->boot.seed);
    for (uint32_t i = 0; i < in->boot.count; i++) {
        text_char(text, ' ');
        text_str(text, trace_dir((uint32_t)in->boot.files[i].dir));
        text_char(text, '/');
        text_quoted(text, in->boot.files[i].name);
        trace_field(text, "size", in->boot.files[i].size);
    }
}

void sim_trace_input(struct sim *sim, const struct sim_process *p, const struct input *in)
{
    struct trace_line line;
    struct text *text = &line.text;
    char what[16];
    struct text name;

    text_init(&name, what, sizeof(what));
    text_char(&name, '>');
    text_str(&name, in_kind_name(in->kind));
    trace_begin(sim, &line, p->index, what, in->kind == IN_POST ? in->post.from : SIM_NONE);
    switch (in->kind) {
    case IN_BOOT:
        trace_boot(text, in);
        break;
    case IN_WAKE:
        break;
    case IN_LISTENING:
        trace_field(text, "listener", in->listening.listener);
        trace_field(text, "err", (uint64_t)in->listening.err);
        break;
    case IN_OPENED:
        trace_field(text, "conn", in->opened.conn);
        trace_bytes(text, "peer", in->opened.peer);
        break;
    case IN_DRAINED:
        trace_field(text, "conn", in->drained.conn);
        break;
    case IN_BYTES:
        trace_field(text, "conn", in->bytes.conn);
        trace_field(text, "len", in->bytes.span.len);
        trace_field(text, "hash", sim_hash(in->bytes.span));
        break;
    case IN_CLOSED:
        trace_field(text, "conn", in->closed.conn);
        text_char(text, ' ');
        text_str(text, err_text(in->closed.err));
        break;
    case IN_POST:
        trace_bytes(text, "bytes", in->post.span);
        break;
    case IN_DONE:
        trace_field(text, "tag", in->done.tag);
        trace_field(text, "err", (uint64_t)in->done.err);
        break;
    case IN_DATA:
        trace_field(text, "tag", in->data.tag);
        trace_field(text, "err", (uint64_t)in->data.err);
        trace_field(text, "len", in->data.span.len);
        trace_field(text, "hash", sim_hash(in->data.span));
        break;
    case IN_ASK:
        trace_field(text, "tag", in->ask.tag);
        trace_bytes(text, "bytes", in->ask.span);
        break;
    }
    trace_end(sim, &line);
}
