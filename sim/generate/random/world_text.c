#include "sim/generate/random/world_text.h"

#include "sim/generate/random/draws.h"

void world_text_init(struct world_text *world, struct mem *mem)
{
    bytes_init(&world->options, mem);
    bytes_init(&world->omitted, mem);
    for (uint32_t i = 0; i < WORLD_SECTIONS; i++) {
        bytes_init(&world->sections[i], mem);
    }
}

static void put_text(const struct bytes *text, struct bytes *out)
{
    bytes_raw(out, text->at, text->len);
    out->failed = out->failed || text->failed;
}

void world_text_print(const struct world_text *world, const char *protocol, struct bytes *out)
{
    draws_put(out, "cluster   ");
    draws_put(out, protocol);
    put_text(&world->options, out);
    draws_put(out, "\n");
    for (uint32_t i = 0; i < WORLD_SECTIONS; i++) {
        put_text(&world->sections[i], out);
    }
}

void world_text_finish(struct world_text *world, const char *protocol, struct bytes *out)
{
    world_text_print(world, protocol, out);
    bytes_drop(&world->options);
    bytes_drop(&world->omitted);
    for (uint32_t i = 0; i < WORLD_SECTIONS; i++) {
        bytes_drop(&world->sections[i]);
    }
}

void world_text_put_repairs(struct bytes *out, const char *role)
{
    draws_put(out, "heal\n          repair all\n          start ");
    draws_put(out, role);
    draws_put(out, "\n          resume ");
    draws_put(out, role);
    draws_put(out, "\n");
}
