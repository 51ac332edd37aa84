/* witness.c - the live side of a process whose steps a simulator replays (base/witness.h). */
#include "base/witness.h"

#include "base/ensure.h"
#include "live/loop/loop.h"
#include "live/net/net.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#define WITNESS_DIFFERS 4 /* exit code: not deterministic */
#define ASK_HEAD_BYTES  12u
#define ASK_READ_BYTES  4096u

/* The simulator has gone: end the process. */
[[noreturn]] static void witness_gone(void)
{
    _exit(0);
}

static void witness_tell(struct live *live)
{
    const struct bytes *out = &live->witness_message;

    ENSURE(!out->failed);
    for (size_t sent = 0; sent < out->len;) {
        ssize_t len = write(live->options->witness->steps, out->at + sent, out->len - sent);

        if (len < 0 && errno != EINTR) {
            witness_gone();
        }
        sent += len > 0 ? (size_t)len : 0;
    }
    bytes_clear(&live->witness_message);
}

static void witness_hear(const struct live *live, struct witness_verdict *verdict)
{
    uint8_t buffer[WITNESS_VERDICT_BYTES];
    size_t come = 0;

    while (come < sizeof buffer) {
        ssize_t len = read(live->options->witness->steps, buffer + come, sizeof buffer - come);

        if (len == 0 || (len < 0 && errno != EINTR)) {
            witness_gone();
        }
        come += len > 0 ? (size_t)len : 0;
    }
    ENSURE(witness_read_verdict(span_make(buffer, sizeof buffer), verdict) == ERR_OK);
}

void live_witness_ask(struct live *live, struct input *in, struct witness_verdict *verdict)
{
    witness_write_step(&live->witness_message, in);
    witness_tell(live);
    witness_hear(live, verdict);
    if (in->kind == IN_BYTES && verdict->given < in->bytes.span.len) {
        in->bytes.span.len = verdict->given;
    }
}

/* Send the bytes before the record at which the process will be killed. */
static void witness_send_part(struct live *live, const struct witness_verdict *verdict)
{
    struct effect part;

    if (verdict->part == 0 || verdict->effects >= live->fx.count) {
        return;
    }
    part = live->fx.list[verdict->effects];
    ENSURE(part.kind == FX_SEND && verdict->part <= part.bytes.len);
    part.bytes.len = verdict->part;
    net_send(live, &part);
}

void live_witness_obey(struct live *live, const struct witness_verdict *verdict)
{
    if (witness_sum(&live->fx) != verdict->sum) {
        live_log(
            live, "ERROR",
            "this server's output differs from that of the simulated server for the same input");
        _exit(WITNESS_DIFFERS);
    }
    if (live_carry_out(live, verdict->effects)) {
        witness_send_part(live, verdict);
    }
    net_flush(live); /* the effects must have happened before they are reported as done */
    if (verdict->last) {
        disk_stop(&live->disk);
    }
    witness_write_done(&live->witness_message);
    witness_tell(live);
    while (verdict->last) {
        pause();
    }
}

/* ---- requests (IN_ASK) ---- */

/* Give the first complete request to the process; false if there is none. */
static bool witness_take_ask(struct live *live)
{
    struct reader reader;
    struct input in = {.kind = IN_ASK};
    uint32_t len;

    reader_init(&reader, bytes_span(&live->asked), UINT32_MAX);
    len = reader_u32(&reader);
    in.ask.tag = reader_u64(&reader);
    in.ask.span = reader_raw(&reader, len);
    if (reader.err != ERR_OK) {
        return false;
    }
    live_give(live, &in);
    bytes_consume(&live->asked, ASK_HEAD_BYTES + len);
    return true;
}

static void witness_on_asks(uv_poll_t *poll, int status, int events)
{
    struct live *live = poll->data;
    uint8_t buffer[ASK_READ_BYTES];
    ssize_t len = read(live->options->witness->asks, buffer, sizeof buffer);

    (void)status;
    (void)events;
    if (len == 0) {
        witness_gone();
    }
    if (len > 0) {
        bytes_raw(&live->asked, buffer, (size_t)len);
        ENSURE(!live->asked.failed);
    }
    while (witness_take_ask(live)) {
    }
}

void live_witness_open(struct live *live)
{
    bytes_init(&live->witness_message, &live->own.mem);
    bytes_init(&live->asked, &live->own.mem);
    witness_write_made(&live->witness_message, live->options->config);
    witness_tell(live);
    if (live->options->witness->asks >= 0) {
        uv_poll_init(&live->loop, &live->asks, live->options->witness->asks);
        live->asks.data = live;
        uv_poll_start(&live->asks, UV_READABLE, witness_on_asks);
    }
}

void live_witness_close(struct live *live)
{
    if (live->options->witness->asks >= 0) {
        uv_close((uv_handle_t *)&live->asks, NULL);
    }
    bytes_drop(&live->witness_message);
    bytes_drop(&live->asked);
}
