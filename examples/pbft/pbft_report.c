/* pbft_report.c - PBFT for a reader: timeline sentences, the content of messages, and the state of
 * a replica on the page. The code of a timeline line is the name of its trace event. */
#include "examples/pbft/pbft_guest.h"
#include "examples/pbft/pbft_replica.h"

void pbft_report_request(struct text *text, uint64_t request)
{
    if (request == PBFT_NULL) {
        text_str(text, "the null request");
    } else {
        text_format(text, "request %llu", (unsigned long long)request);
    }
}

static void put_ledger(struct text *text, struct span requests)
{
    text_char(text, '[');
    for (size_t i = 0; i < requests.len; i++) {
        text_format(text, "%s%u", i == 0 ? "" : ", ", requests.at[i]);
    }
    text_char(text, ']');
}

/* ---- the timeline ---- */

static void put_phase(struct text *text, const char *verb, const struct effect *effect)
{
    text_format(text, "%s ", verb);
    pbft_report_request(text, effect->c);
    text_format(text, " at sequence number %llu", (unsigned long long)effect->b);
    if (effect->id != PBFT_TRACE_EXECUTED) {
        text_format(text, " in view %llu", (unsigned long long)effect->a);
    } else if (effect->a == 0) {
        text_str(text, ", without effect");
    }
}

static void put_sentence(struct text *text, const struct guest_run *run,
                         const struct sim_event *event)
{
    const struct pbft_world *world = run->state;
    const struct effect *effect = event->effect;
    unsigned long long a = effect->a;
    unsigned long long b = effect->b;
    uint32_t primary = pbft_primary(world->config.nodes, (uint32_t)a);

    switch ((enum pbft_trace)effect->id) {
    case PBFT_TRACE_PROPOSED:
        put_phase(text, "proposes", effect);
        return;
    case PBFT_TRACE_PRE_PREPARED:
        put_phase(text, "accepts the proposal of", effect);
        return;
    case PBFT_TRACE_PREPARED:
        put_phase(text, "is prepared for", effect);
        return;
    case PBFT_TRACE_COMMITTED:
        put_phase(text, "commits", effect);
        return;
    case PBFT_TRACE_EXECUTED:
        put_phase(text, "executes", effect);
        return;
    case PBFT_TRACE_CHANGING:
        text_format(text, "%s view %llu",
                    b != 0 ? "joins the change to" : "times out and asks for a change to", a);
        return;
    case PBFT_TRACE_ENTERED:
        text_format(text, "enters view %llu as %s%s", a,
                    primary == event->process ? "its primary" : "a backup of ",
                    primary == event->process ? "" : sim_name(run->sim, primary));
        return;
    case PBFT_TRACE_STABLE:
        text_format(text, "has a stable checkpoint at sequence number %llu", b);
        return;
    case PBFT_TRACE_INSTALLED:
        text_format(text, "installs the checkpoint at sequence number %llu, with the ledger ", b);
        put_ledger(text, effect->bytes);
        return;
    case PBFT_TRACE_STARTED:
        text_format(text, "starts in view %llu with the ledger ", a);
        put_ledger(text, effect->bytes);
        return;
    }
}

static void put_value(struct text *values, const char *name, uint64_t value)
{
    if (name != NULL) {
        text_format(values, "%s%s=%llu", values->len == 0 ? "" : " ", name,
                    (unsigned long long)value);
    }
}

void pbft_report_trace(struct guest_run *run, const struct sim_event *event)
{
    const struct effect *effect = event->effect;
    const struct guest_trace_event *kind = &run->guest->trace_events[effect->id - 1];
    bool major = effect->id == PBFT_TRACE_EXECUTED || effect->id == PBFT_TRACE_CHANGING ||
                 effect->id == PBFT_TRACE_ENTERED || effect->id == PBFT_TRACE_INSTALLED;
    char buffer[360];
    char value_room[100];
    struct text text;
    struct text values;

    if (effect->id == PBFT_TRACE_STARTED && sim_incarnation(run->sim, event->process) == 1) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    put_sentence(&text, run, event);
    text_init(&values, value_room, sizeof(value_room));
    put_value(&values, kind->a, effect->a);
    put_value(&values, kind->b, effect->b);
    put_value(&values, kind->c, effect->c);
    guest_say_line(run,
                   &(struct guest_line){major ? GUEST_SAY_ROLE : GUEST_SAY_DETAIL, event->process,
                                        kind->name, values.at, span_make(text.at, text.len)});
    if (effect->id == PBFT_TRACE_EXECUTED) {
        text_init(&text, buffer, sizeof(buffer));
        pbft_report_request(&text, effect->c);
        guest_mark(run, event->process, span_make(text.at, text.len));
    }
}

/* ---- messages ---- */

static void put_signers(struct text *text, const struct guest_run *run, const uint8_t *signers,
                        uint32_t count)
{
    const struct pbft_world *world = run->state;

    for (uint32_t i = 0; i < count; i++) {
        text_format(text, "%s%s", i == 0 ? "" : ", ",
                    signers[i] < world->config.nodes ? sim_name(run->sim, signers[i]) : "?");
    }
}

static void put_new_view(struct text *text, const struct guest_run *run,
                         const struct pbft_message *message)
{
    uint8_t senders[PBFT_NODES_MAX];
    uint32_t count = 0;
    struct pbft_message change;
    struct reader reader;

    reader_init(&reader, message->changes, READER_MAX_DEFAULT);
    while (count < message->change_count && pbft_wire_read(&reader, &change)) {
        senders[count++] = (uint8_t)change.from;
    }
    text_str(text, " with the VIEW-CHANGE messages of ");
    put_signers(text, run, senders, count);
}

void pbft_report_words(struct guest_run *run, const struct sim_event *event, struct text *text)
{
    struct pbft_message message;

    if (!pbft_wire_decode(event->bytes, &message)) {
        return;
    }
    if (message.type == PBFT_VIEW_CHANGE) {
        text_format(text, " checkpoint %u%s", message.proof.sequence,
                    message.prepared_count == 0 ? ", nothing prepared" : "");
    } else if (message.type == PBFT_NEW_VIEW) {
        put_new_view(text, run, &message);
    } else if (message.type == PBFT_COMMITTED) {
        text_str(text, " signed by ");
        put_signers(text, run, message.proof.signers, message.proof.count);
    } else if (message.type == PBFT_STATE) {
        text_str(text, " ledger ");
        put_ledger(text, span_make(message.ledger.requests, message.ledger.length));
    }
    for (uint32_t i = 0; i < message.prepared_count; i++) {
        text_str(text, ", prepared ");
        pbft_report_request(text, message.prepared[i].value);
        text_format(text, " at %u in view %u", message.prepared[i].sequence,
                    message.prepared[i].view);
    }
}

/* ---- the state of a replica ---- */

/* Report the text as a field, and empty it. */
static void look_field(struct guest_look *look, const char *group, const char *name,
                       struct text *text)
{
    guest_look_field(look, group, span_text(name), span_make(text->at, text->len));
    text_init(text, text->at, text->room);
}

static void put_entry(struct text *text, const struct pbft_durable *durable, uint32_t sequence)
{
    const struct pbft_entry *entry = &durable->log[sequence % PBFT_WINDOW];
    const struct pbft_certificate *prepared = &entry->prepared;

    if (entry->committed.sequence != 0) {
        pbft_report_request(text, entry->committed.value);
        text_str(text, sequence <= durable->executed ? ", executed" : ", committed");
    } else if (entry->pre_prepared && (prepared->sequence == 0 || prepared->view < durable->view)) {
        pbft_report_request(text, entry->request);
        text_format(text, ", pre-prepared in view %u", durable->view);
    } else if (prepared->sequence != 0) {
        pbft_report_request(text, prepared->value);
        text_format(text, ", prepared in view %u", prepared->view);
    }
}

void pbft_report_look(struct guest_run *run, uint32_t process, struct guest_look *look)
{
    const struct pbft_replica *replica = sim_self(run->sim, process);
    const struct pbft_durable *durable;
    char buffer[300];
    struct text text;

    if (guest_is_client(run, process) || replica == NULL) {
        return;
    }
    durable = &replica->durable;
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%u%s", durable->view, durable->active ? "" : ", waiting for NEW-VIEW");
    look_field(look, "replica", "view", &text);
    text_str(&text, sim_name(run->sim, pbft_current_primary(replica)));
    look_field(look, "replica", "primary", &text);
    text_format(&text, "%u to %u", durable->stable.sequence,
                durable->stable.sequence + PBFT_WINDOW);
    look_field(look, "replica", "watermarks", &text);
    put_ledger(&text, span_make(durable->ledger.requests, durable->ledger.length));
    look_field(look, "replica", "ledger", &text);
    for (uint32_t i = 1; i <= PBFT_WINDOW; i++) {
        char name_room[16];
        struct text name;

        text_init(&name, name_room, sizeof(name_room));
        text_u64(&name, durable->stable.sequence + i);
        put_entry(&text, durable, durable->stable.sequence + i);
        if (text.len > 0) {
            look_field(look, "log", name.at, &text);
        }
    }
}
