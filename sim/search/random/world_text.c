#include "sim/search/random/world_text.h"

#include "sim/search/random/draws.h"

void world_text_init(struct world_text *world, struct mem *mem)
{
    bytes_init(&world->options, mem);
    bytes_init(&world->omitted, mem);
    for (uint32_t i = 0; i < WORLD_SECTIONS; i++) {
        bytes_init(&world->sections[i], mem);
    }
}

static void move_text(struct bytes *text, struct bytes *out)
{
    bytes_raw(out, text->at, text->len);
    out->failed = out->failed || text->failed;
    bytes_drop(text);
}

void world_text_finish(struct world_text *world, const char *protocol, struct bytes *out)
{
    draws_put(out, "cluster   ");
    draws_put(out, protocol);
    move_text(&world->options, out);
    draws_put(out, "\n");
    for (uint32_t i = 0; i < WORLD_SECTIONS; i++) {
        move_text(&world->sections[i], out);
    }
    bytes_drop(&world->omitted);
}
