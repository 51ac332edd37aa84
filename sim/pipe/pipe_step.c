/* pipe_step.c - one step of a process: sends the input, and emits the effects in the response.
 *
 * The external program keeps the state of all processes, so a world with such a guest cannot be
 * saved and restored (guests_in_pipe).
 *
 * A round trip costs more than a typical step, and about half of all steps have no effects. After
 * such a step the next input is already known. In a repeatable run, a frame therefore offers the
 * next few steps too, and the program takes them as long as it has had nothing to do. */
#include "sim/pipe/pipe_in.h"

#include "sim/world/faults.h"

#define FORESEEN_BYTES_MAX 2048u /* a larger datagram costs too much if it is sent in vain */
#define SEED_BITS          52u   /* other languages cannot read larger integers from JSON */

struct self {
    struct guest_run *run;
    uint32_t index;
    bool booted;
};

static void *self_make(struct mem *mem, struct span config)
{
    struct self *self = mem_get_zero(mem, sizeof(*self));
    struct pipe_config given;

    if (self != NULL && config.len == sizeof(given)) {
        memcpy(&given, config.at, config.len);
        self->run = given.run;
        self->index = sim_stepping(given.run->sim); /* a twin has the same configuration */
    }
    return self;
}

bool pipe_is_running(const struct guest_run *run, uint32_t process)
{
    const struct self *self =
        sim_original(run->sim, process) < pipe_nodes(run) ? sim_self(run->sim, process) : NULL;

    return self != NULL && self->booted;
}

/* ---- inputs ---- */

static void put_name(struct pipe_writer *writer, const struct self *self, const char *key,
                     uint32_t process)
{
    const struct sim *sim = self->run->sim;

    pipe_put_text(writer, key, span_text(sim_name(sim, sim_original(sim, process))));
}

const char *const pipe_folders[] = {[DIR_DATA] = "data", [DIR_LOG] = "log", [DIR_CONF] = "conf"};

/* The boot input has the content of small files only. The libraries for other languages promise
 * that of all files, so it is taken from the disk, which lists the files in the same order. */
static void put_files(struct pipe_writer *writer, const struct self *self, const struct input *in)
{
    pipe_put_open(writer, "files", true);
    for (uint32_t i = 0; i < in->boot.count; i++) {
        const struct file_view *file = &in->boot.files[i];
        struct file_view stored;

        ENSURE(sim_file_at(self->run->sim, self->index, i, &stored));
        ENSURE(span_equal(stored.name, file->name));
        pipe_write_open(writer, false);
        pipe_put_text(writer, "folder", span_text(pipe_folders[file->dir]));
        pipe_put_text(writer, "file", file->name);
        pipe_put_number(writer, "size", (int64_t)file->size);
        pipe_put_bytes(writer, "bytes", file->whole ? file->bytes : stored.bytes);
        pipe_write_close(writer);
    }
    pipe_write_close(writer);
}

static void put_kind(struct pipe_writer *writer, const char *kind)
{
    pipe_put_text(writer, "in", span_text(kind));
}

static void put_error(struct pipe_writer *writer, enum err err)
{
    if (err != ERR_OK) {
        pipe_put_text(writer, "error", span_text(err_text(err)));
    }
}

void pipe_put_packet(struct pipe_writer *writer, const struct pipe_packet *packet)
{
    pipe_put_text(writer, "type", packet->type);
    pipe_put_open(writer, "fields", false);
    for (uint32_t i = 0; i < packet->count; i++) {
        pipe_write_name(writer, packet->fields[i].name);
        pipe_write_number(writer, packet->fields[i].value);
    }
    pipe_write_close(writer);
    pipe_put_bytes(writer, "bytes", packet->bytes);
}

static void put_request(struct pipe_writer *writer, const struct self *self,
                        const struct service_request *request)
{
    uint32_t members = service_op_members(request->op);

    put_kind(writer, "request");
    put_name(writer, self, "client", request->client);
    pipe_put_number(writer, "id", (int64_t)request->id);
    pipe_put_text(writer, "op", span_text(service_op_name(request->op)));
    if ((members & SERVICE_HAS_KEY) != 0) {
        pipe_put_text(writer, "key", span_text(request->key));
    }
    if ((members & SERVICE_HAS_EXPECTED) != 0) {
        pipe_put_number(writer, "expected", request->expected);
    }
    if ((members & SERVICE_HAS_VALUE) != 0) {
        pipe_put_number(writer, "value", request->value);
    }
}

static void put_datagram(struct pipe_writer *writer, const struct self *self,
                         const struct input *in)
{
    struct pipe_packet packet;
    struct service_request request;
    bool packed = pipe_packet_decode(in->post.span, &packet);

    /* A Byzantine fault may have changed the client in a request. */
    if (!packed && service_take_request(in, &request) && request.client == in->post.from) {
        put_request(writer, self, &request);
        return;
    }
    put_kind(writer, packed ? "packet" : "message");
    put_name(writer, self, "from", in->post.from);
    if (packed) {
        pipe_put_packet(writer, &packet);
    } else if (pipe_is_json(in->post.span)) {
        pipe_write_name(writer, span_text("message"));
        pipe_write_json(writer, in->post.span);
    } else {
        pipe_put_bytes(writer, "garbage", in->post.span);
    }
}

static void put_input(struct pipe_writer *writer, const struct self *self, const struct input *in)
{
    switch (in->kind) {
    case IN_BOOT:
        put_kind(writer, "boot");
        pipe_put_number(writer, "seed", (int64_t)(in->boot.seed >> (64 - SEED_BITS)));
        put_files(writer, self, in);
        return;
    case IN_WAKE:
        put_kind(writer, "wake");
        return;
    case IN_LISTENING:
        put_kind(writer, "listening");
        pipe_put_number(writer, "listener", in->listening.listener);
        put_error(writer, in->listening.err);
        return;
    case IN_OPENED:
        put_kind(writer, "opened");
        pipe_put_number(writer, "conn", in->opened.conn);
        pipe_put_number(writer, "listener", in->opened.listener);
        pipe_put_text(writer, "peer", in->opened.peer);
        return;
    case IN_DRAINED:
        put_kind(writer, "drained");
        pipe_put_number(writer, "conn", in->drained.conn);
        return;
    case IN_BYTES:
        put_kind(writer, "bytes");
        pipe_put_number(writer, "conn", in->bytes.conn);
        pipe_put_bytes(writer, "bytes", in->bytes.span);
        return;
    case IN_CLOSED:
        put_kind(writer, "closed");
        pipe_put_number(writer, "conn", in->closed.conn);
        put_error(writer, in->closed.err);
        return;
    case IN_POST:
        put_datagram(writer, self, in);
        return;
    case IN_DONE:
        put_kind(writer, "done");
        pipe_put_number(writer, "tag", (int64_t)in->done.tag);
        put_error(writer, in->done.err);
        return;
    case IN_DATA:
        put_kind(writer, "data");
        pipe_put_number(writer, "tag", (int64_t)in->data.tag);
        put_error(writer, in->data.err);
        pipe_put_bytes(writer, "bytes", in->data.span);
        return;
    case IN_ASK:
        put_kind(writer, "ask");
        pipe_put_number(writer, "tag", (int64_t)in->ask.tag);
        pipe_write_name(writer, span_text("ask"));
        pipe_write_json(writer, in->ask.span);
        return;
    }
    UNREACHABLE();
}

/* ---- a step ---- */

static void put_step(struct pipe_writer *writer, const struct self *self, const struct input *in)
{
    pipe_put_number(writer, "step", 1);
    put_name(writer, self, "process", self->index);
    pipe_put_number(writer, "now", (int64_t)in->mono_us);
    pipe_put_number(writer, "wall", in->wall_ms);
    put_input(writer, self, in);
}

/* Add the steps that follow the open one if it does nothing. */
static void put_foreseen(struct pipe_writer *writer, const struct self *self,
                         const struct input *in)
{
    struct sim *sim = self->run->sim;
    struct pipe_run *state = self->run->state;
    uint32_t count = sim_foresee(sim, in, state->end_us, state->next);

    for (uint32_t i = 0; i < count; i++) {
        if (state->next[i].in.kind == IN_POST &&
            state->next[i].in.post.span.len > FORESEEN_BYTES_MAX) {
            count = i;
        }
    }
    state->taken = 0;
    for (uint32_t i = 0; i < count; i++) {
        pipe_put_number(writer, "until",
                        (int64_t)sim_wake_after(sim, self->index, state->next[count - 1].due_us));
        pipe_foresee(pipe_only.now);
        self = sim_self(sim, state->next[i].process);
        put_step(writer, self, &state->next[i].in);
    }
}

/* True if the program has already taken exactly this step. */
static bool take_foreseen(const struct self *self, const struct input *in,
                          struct pipe_value *response)
{
    struct pipe_run *state = self->run->state;
    const struct sim_foreseen *next;

    if (!pipe_has_later(pipe_only.now) || pipe_only.now->deferred > 0) {
        return false;
    }
    next = &state->next[state->taken];
    if (next->process != self->index || next->in.kind != in->kind ||
        next->in.mono_us != in->mono_us || next->in.wall_ms != in->wall_ms ||
        (in->kind == IN_POST &&
         (next->in.post.from != in->post.from || next->in.post.span.at != in->post.span.at ||
          next->in.post.span.len != in->post.span.len))) {
        return false;
    }
    state->taken++;
    return pipe_next_item(&pipe_only.now->later, response);
}

static enum pipe_outcome ask(const struct self *self, const struct input *in,
                             struct pipe_value *response, struct text *why)
{
    struct pipe_child *child = pipe_child_of(self->run, self->index);
    struct pipe_writer *writer;

    if (take_foreseen(self, in, response)) {
        return PIPE_ANSWERED;
    }
    writer = pipe_begin(child);
    put_step(writer, self, in);
    if (pipe_only.lookahead && pipe_may_batch(self->run) && child == pipe_only.now) {
        put_foreseen(writer, self, in);
    }
    return pipe_call_at(self->run, self->index, response, why);
}

/* The program has died or hangs. That is a finding even in a step of a Byzantine node, since the
 * run cannot continue. */
[[noreturn]] static void fail_silent(const struct pipe_step *step)
{
    const struct guest_set *faulty = &step->run->liars;

    for (uint32_t p = guest_set_next(faulty, 0); p != SIM_NONE; p = guest_set_next(faulty, p + 1)) {
        sim_set_expendable(step->run->sim, p, false);
    }
    ensure_failed(step->why.at, pipe_only.command, 0);
}

static void self_step(void *at, const struct input *in, struct fx *fx)
{
    struct self *self = at;
    struct pipe_step step = {.run = self->run, .process = self->index};
    struct pipe_value response;
    char buffer[PIPE_WHY_MAX];

    text_init(&step.why, buffer, sizeof(buffer));
    if (in->kind == IN_BYTES) {
        fx->taken = in->bytes.span.len;
    }
    switch (ask(self, in, &response, &step.why)) {
    case PIPE_SILENT: /* a bug in the protocol, like a failed assertion */
        fail_silent(&step);
    case PIPE_GARBLED:
        pipe_refuse(&step);
    case PIPE_ANSWERED:
        break;
    }
    self->booted = true;
    pipe_take_response(&step, &response, fx);
}

const struct process_ops pipe_ops = {.name = "pipe", .make = self_make, .step = self_step};
