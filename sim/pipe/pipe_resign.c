/* pipe_resign.c - shows datagrams as JSON to the `byz` lines, and has the program sign the altered
 * ones again. */
#include "sim/pipe/pipe_in.h"

bool pipe_to_json(struct span record, struct bytes *json)
{
    struct pipe_writer writer = {.out = *json};
    struct pipe_packet packet;

    if (!pipe_packet_decode(record, &packet)) {
        if (!pipe_is_json(record)) {
            return false;
        }
        bytes_raw(json, record.at, record.len);
        return true;
    }
    pipe_write_open(&writer, false);
    for (uint32_t i = 0; i < packet.count; i++) {
        pipe_write_name(&writer, packet.fields[i].name);
        pipe_write_number(&writer, packet.fields[i].value);
    }
    pipe_write_close(&writer);
    *json = writer.out;
    return true;
}

/* ---- the query ---- */

static struct pipe_writer *begin_query(const struct guest_run *run,
                                       const struct guest_altered *altered)
{
    struct pipe_writer *writer = pipe_begin(pipe_only.now);

    pipe_put_text(writer, "resign",
                  span_text(sim_name(run->sim, sim_original(run->sim, altered->process))));
    pipe_put_text(writer, "to",
                  span_text(sim_name(run->sim, sim_original(run->sim, altered->peer))));
    pipe_put_open(writer, "faulty", true);
    for (uint32_t p = 0; p < pipe_nodes(run); p++) {
        if (guest_lies(run, p)) {
            pipe_write_text(writer, span_text(sim_name(run->sim, p)));
        }
    }
    pipe_write_close(writer);
    return writer;
}

bool pipe_read_resigned(const struct pipe_value *whole, bool packet, struct span *content,
                        struct text *why)
{
    static const struct pipe_member members[2][2] = {
        {{"error", PIPE_SCALAR}, {"message", PIPE_JSON}},
        {{"error", PIPE_SCALAR}, {"bytes", PIPE_BYTES}}};
    const struct pipe_shape shape = {"the response to \"resign\"", members[packet], 2, 0};
    struct pipe_object response;
    const struct pipe_value *value = &response.values[1];
    struct span found;

    if (!pipe_read_query(whole, &shape, &response, why)) {
        return false;
    }
    if (!pipe_has(&response, 1) || pipe_is_null(value)) {
        return true;
    }
    found = packet ? (struct span){0} : pipe_raw(value);
    if (packet ? !pipe_decode_bytes(value, &found) : !pipe_is_json(found)) {
        text_format(why, "\"%s\" in %s must be %s, not ", members[packet][1].name, shape.what,
                    packet ? "a byte string, with characters up to U+00FF" : "valid JSON");
        pipe_show(why, value);
        return false;
    }
    *content = found;
    return true;
}

/* Send the open query. `content` stays as it is unless the program replaces it. */
static void ask(struct guest_run *run, bool packet, struct span *content)
{
    char buffer[PIPE_WHY_MAX];
    struct text why;
    struct pipe_value whole;

    text_init(&why, buffer, sizeof(buffer));
    if (pipe_call(run, &whole, &why) != PIPE_ANSWERED ||
        !pipe_read_resigned(&whole, packet, content, &why)) {
        sim_misuse(run->sim, SIM_NONE, MISUSE_PIPE, span_make(why.at, why.len));
    }
}

/* ---- packets ---- */

/* Take over the altered fields. False if none has changed. */
static bool take_fields(struct guest_run *run, struct span json, struct pipe_packet *packet)
{
    struct pipe_reader reader;
    struct pipe_value value;
    struct span name;
    bool any = false;

    pipe_open(&reader, &(struct pipe_value){.kind = PIPE_IS_LINE, .text = json});
    for (uint32_t i = 0; i < packet->count && pipe_next_member(&reader, &name, &value); i++) {
        int64_t number = packet->fields[i].value;

        if (!pipe_decode_integer(&value, &number)) {
            guest_warn(run, "not-an-integer",
                       span_text("a `byz` line can set a field of a packet only to an integer, so "
                                 "the field stays as it is"));
        }
        any = any || number != packet->fields[i].value;
        packet->fields[i].value = number;
    }
    return any;
}

static void resign_packet(struct guest_run *run, const struct guest_altered *altered,
                          struct pipe_packet *packet, bool asks)
{
    bool changed = take_fields(run, bytes_span(altered->record), packet);

    if (asks) {
        pipe_put_packet(begin_query(run, altered), packet);
        ask(run, true, &packet->bytes);
    } else if (changed && !pipe_only.resigns && packet->bytes.len > 0) {
        guest_warn(run, "bytes-unchanged",
                   span_text("a `byz` line has altered the fields of a packet, but not its bytes; "
                             "declare \"resigns\" to encode them again"));
    }
    bytes_clear(altered->record);
    pipe_packet_encode(altered->record, packet);
}

void pipe_resign(struct guest_run *run, const struct guest_altered *altered)
{
    bool asks = pipe_only.resigns && !pipe_is_over(run);
    struct pipe_packet packet;
    struct span message = {0};
    struct pipe_writer *writer;

    if (pipe_packet_decode(altered->original, &packet)) {
        resign_packet(run, altered, &packet, asks);
        return;
    }
    if (!asks) {
        return;
    }
    writer = begin_query(run, altered);
    pipe_write_name(writer, span_text("message"));
    pipe_write_json(writer, bytes_span(altered->record));
    ask(run, false, &message);
    if (message.len > 0) {
        bytes_clear(altered->record);
        bytes_raw(altered->record, message.at, message.len);
    }
}
