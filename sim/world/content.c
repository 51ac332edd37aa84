#include "sim/world/content.h"

#include "sim/support/excerpt.h"
#include "sim/world/world.h"

#define CONTENT_WIDTH 160u

void sim_put_content(struct text *text, struct span bytes)
{
    text_str(text, text->len == 0 ? "content=" : " content=");
    excerpt_put_quoted(text, bytes, CONTENT_WIDTH);
}

void sim_put_record_content(const struct sim *sim, const struct sim_event *event, struct text *text)
{
    const uint32_t sender = event->at == SIM_AT_SEND ? event->process : event->peer;
    const bool of_program = sender < sim->process_count && sim_is_program(sim, sender);
    const bool unnamed = strcmp(event->record->name, "?") == 0;
    /* The codec for all other ports only counts bytes, and Maelstrom's only finds the type. */
    const bool opaque = event->port == 0 ? event->record->field_count == 0
                                         : sim_codec_find(sim, event->port) == NULL;
    struct span bytes = event->bytes;

    if (unnamed && event->port == 0 && bytes.len >= SIM_UDP_HEADER_BYTES) {
        bytes = span_make(bytes.at + SIM_UDP_HEADER_BYTES, bytes.len - SIM_UDP_HEADER_BYTES);
    }
    if (of_program && opaque && bytes.len > 0) {
        sim_put_content(text, bytes);
    }
}
