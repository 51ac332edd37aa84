#include "sim/world/door.h"

static void *door_make(struct mem *mem, struct span config)
{
    (void)config;
    return mem_get_zero(mem, 1); /* no state: the driver keeps all of it */
}

static void say(struct fx *fx, uint32_t conn, enum door_answer what, struct span bytes)
{
    struct bytes *out = fx_out(fx);

    bytes_u8(out, (uint8_t)what);
    bytes_raw(out, bytes.at, bytes.len);
    fx_answer(fx, conn, fx_copy(fx, bytes_span(out)));
}

static void ask(const struct input *in, struct fx *fx)
{
    uint32_t conn = (uint32_t)in->ask.tag;
    struct span rest = span_make(in->ask.span.at + 1, in->ask.span.len - 1);

    switch (in->ask.span.at[0]) {
    case DOOR_DIAL:
        fx_dial(fx, conn, rest);
        return;
    case DOOR_SEND:
        fx_send(fx, conn, rest);
        return;
    default:
        fx_close(fx, conn, false);
        return;
    }
}

static void door_step(void *self, const struct input *in, struct fx *fx)
{
    const struct span nothing = {0};

    (void)self;
    if (in->kind == IN_ASK && in->ask.span.len > 0) {
        ask(in, fx);
    } else if (in->kind == IN_OPENED) {
        say(fx, in->opened.conn, DOOR_OPENED, nothing);
    } else if (in->kind == IN_CLOSED) {
        say(fx, in->closed.conn, DOOR_CLOSED, in->closed.err == ERR_OK ? nothing : span_text("r"));
    } else if (in->kind == IN_BYTES) {
        fx->taken = in->bytes.span.len;
        say(fx, in->bytes.conn, DOOR_BYTES, in->bytes.span);
    }
}

const struct process_ops door_ops = {.name = "door", .make = door_make, .step = door_step};
