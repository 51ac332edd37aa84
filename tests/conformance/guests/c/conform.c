/* conform.c - the process of the conformance guest. */
#include "conform.h"

#include "base/ensure.h"
#include "base/strings.h"
#include "sim/service.h"

#define BOOT_TAG (1ull << 40) /* plus the index of a file: the tag of its read at boot */

static void *make(struct mem *mem, struct span config)
{
    struct conform_node *node = mem_get_zero(mem, sizeof(*node));

    if (node != NULL) {
        memcpy(&node->config, config.at, sizeof(node->config));
    }
    return node;
}

static void put_pattern(struct bytes *out, uint64_t offset, uint64_t size)
{
    for (uint64_t at = offset; at < offset + size; at++) {
        bytes_u8(out, (uint8_t)(at + at / 256));
    }
}

/* The result is valid until the next step. */
static struct span pattern(struct fx *fx, uint64_t offset, uint64_t size)
{
    struct bytes *out = fx_out(fx);

    put_pattern(out, offset, size);
    return fx_copy(fx, bytes_span(out));
}

static uint64_t checksum(struct span bytes, uint64_t total)
{
    for (size_t i = 0; i < bytes.len; i++) {
        total = (total * 31 + bytes.at[i]) % 1000000007;
    }
    return total;
}

static struct span error_text(enum err err)
{
    return span_text(err == ERR_OK ? "" : err_text(err));
}

static void answer(struct fx *fx, uint64_t tag, enum guest_fate fate, const char *text)
{
    struct bytes *out = fx_out(fx);

    bytes_u8(out, (uint8_t)fate);
    bytes_str(out, text);
    fx_answer(fx, tag, bytes_span(out));
}

/* ---- files: an effect has the tag of the operation that it completes ---- */

static void run_file_verb(const struct conform_command *command, uint64_t tag, struct fx *fx)
{
    enum file_dir dir = (enum file_dir)command->numbers[command->count - 1];
    struct span name = fx_copy(fx, span_text(command->texts[0]));
    uint64_t first = (uint64_t)command->numbers[1];
    uint64_t second = (uint64_t)command->numbers[2];

    if (command->verb == VERB_FREPLACE) {
        fx_replace(fx, dir, name, pattern(fx, 0, first), tag);
        fx_trace(fx, TRACE_REPLACED, 0, 0, 0, span_text(""));
    } else if (command->verb == VERB_FAPPEND) {
        fx_append_lent(fx, dir, name, first, pattern(fx, first, second), tag);
    } else if (command->verb == VERB_FSCRIBBLE) {
        fx_append_lent(fx, dir, name, first, pattern(fx, first, second), 0);
        answer(fx, tag, GUEST_OP_OK, "");
    } else if (command->verb == VERB_FSYNC) {
        fx_sync(fx, dir, name, tag);
    } else if (command->verb == VERB_FTRUNCATE) {
        fx_truncate(fx, dir, name, first, tag);
    } else if (command->verb == VERB_FRENAME) {
        fx_rename(fx, dir, name, fx_copy(fx, span_text(command->texts[1])), tag);
    } else if (command->verb == VERB_FREMOVE) {
        fx_remove(fx, dir, name, tag);
    } else {
        fx_read(fx, dir, name, first, second, tag);
    }
}

static void finish(struct fx *fx, uint64_t tag, enum err err, const char *result)
{
    if (tag == 0) {
        fx_trace(fx, TRACE_UNCLAIMED, 0, 0, 0, error_text(err));
    } else if (err != ERR_OK) {
        answer(fx, tag, GUEST_OP_FAILED, err_text(err));
    } else {
        answer(fx, tag, GUEST_OP_OK, result);
    }
}

static void take_data(const struct input *in, struct fx *fx)
{
    char buffer[CONFORM_TEXT_MAX];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "size=%zu sum=%llu", in->data.span.len,
                (unsigned long long)checksum(in->data.span, 0));
    finish(fx, in->data.tag, in->data.err, buffer);
}

/* Unlike the SDKs of the other languages, a C process must itself read the files that are too large
 * for IN_BOOT. */
static void boot(struct conform_node *node, const struct input *in, struct fx *fx)
{
    node->dice = in->boot.seed;
    for (uint32_t i = 0; i < in->boot.count; i++) {
        const struct file_view *file = &in->boot.files[i];

        if (file->whole) {
            fx_trace(fx, TRACE_FILE, file->dir, file->size, checksum(file->bytes, 0), file->name);
            continue;
        }
        ENSURE(i < CONFORM_FILES_MAX && file->name.len < CONFORM_TEXT_MAX);
        memcpy(node->files[i].name, file->name.at, file->name.len);
        node->files[i].dir = file->dir;
        fx_read(fx, file->dir, span_text(node->files[i].name), 0, file->size, BOOT_TAG + i);
    }
}

static void take_large_file(const struct conform_node *node, const struct input *in, struct fx *fx)
{
    const struct conform_file *file = &node->files[in->data.tag - BOOT_TAG];

    fx_trace(fx, TRACE_FILE, file->dir, in->data.span.len, checksum(in->data.span, 0),
             span_text(file->name));
}

/* ---- datagrams ---- */

static void post(const struct conform_command *command, struct fx *fx)
{
    struct bytes *out = fx_out(fx);

    bytes_u8(out, command->verb == VERB_NOTE ? CONFORM_NOTE : CONFORM_BLOB);
    bytes_u64(out, (uint64_t)command->numbers[1]);
    if (command->verb == VERB_NOTE) {
        bytes_str(out, command->texts[2]);
    } else {
        put_pattern(out, 0, (uint64_t)command->numbers[2]);
    }
    fx_post(fx, (uint32_t)(command->texts[0][1] - '1'), bytes_span(out));
}

static void take_post(struct conform_node *node, const struct input *in, struct fx *fx)
{
    const struct span *whole = &in->post.span;
    struct span rest =
        span_make(whole->at + CONFORM_HEADER_BYTES, whole->len - CONFORM_HEADER_BYTES);
    uint64_t number = peek_u64(whole->at + 1);
    char buffer[2 * CONFORM_TEXT_MAX];
    struct text text;

    if (whole->at[0] == CONFORM_NOTE) {
        text_init(&text, node->text, sizeof(node->text));
        text_span(&text, rest);
        text_init(&text, buffer, sizeof(buffer));
        text_format(&text, "NOTE from n%u %s", in->post.from + 1, node->text);
        fx_trace(fx, TRACE_NOTED, number, 0, 0, span_text(buffer));
    } else {
        text_init(&text, buffer, sizeof(buffer));
        text_format(&text, "BLOB from n%u", in->post.from + 1);
        fx_trace(fx, TRACE_UNPACKED, number, rest.len, checksum(rest, 0), span_text(buffer));
    }
}

/* ---- the service ---- */

static int64_t *value_of(struct conform_node *node, const char *key)
{
    uint32_t i = 0;

    while (i < node->value_count && strcmp(node->keys[i], key) != 0) {
        i++;
    }
    if (i == node->value_count) {
        memcpy(node->keys[node->value_count++], key, strlen(key) + 1);
    }
    return &node->values[i];
}

static void serve(struct conform_node *node, const struct service_request *request, struct fx *fx)
{
    struct service_reply reply = {.client = request->client, .id = request->id};
    bool reads = request->op == SERVICE_GET || request->op == SERVICE_READ;

    ENSURE(node->value_count < CONFORM_STORE_MAX);
    fx_trace(fx, TRACE_REQUEST, 0, 0, 0, span_text(""));
    if (node->config.index != 0 && !(reads && node->config.stale == 1)) {
        reply.fate = SERVICE_FAILED;
        reply.has_leader = true;
    } else if (request->op == SERVICE_GET) {
        reply.value = *value_of(node, request->key);
    } else if (request->op == SERVICE_PUT) {
        *value_of(node, request->key) = request->value;
        reply.fate = request->value == 13 ? SERVICE_UNKNOWN : SERVICE_OK;
    } else if (request->op == SERVICE_CAS) {
        int64_t *value = value_of(node, request->key);

        reply.value = *value;
        *value = *value == request->expected ? request->value : *value;
    } else if (request->op == SERVICE_APPEND) {
        reply.value = node->value_count;
        node->values[node->value_count++] = request->value;
    } else {
        reply.values = node->values;
        reply.value_count = node->value_count;
    }
    service_send_reply(fx, &reply);
}

/* ---- the other verbs ---- */

static void run_network_verb(struct conform_node *node, const struct conform_command *command,
                             struct fx *fx)
{
    if (command->verb == VERB_LISTEN) {
        fx_listen(fx, ++node->listeners, fx_copy(fx, span_text(command->texts[0])));
    } else if (command->verb == VERB_DIAL) {
        fx_dial_within(fx, ++node->dials, fx_copy(fx, span_text(command->texts[0])),
                       (uint64_t)command->numbers[1]);
    } else if (command->verb == VERB_STREAM) {
        fx_send_lent(fx, node->conn, pattern(fx, node->written, (uint64_t)command->numbers[0]));
        node->written += (uint64_t)command->numbers[0];
    } else if (command->verb == VERB_THROTTLE) {
        fx_throttle(fx, node->conn, strcmp(command->texts[0], "stop") == 0);
    } else if (command->verb == VERB_DRAIN) {
        fx_tell_drained(fx, node->conn);
    } else if (command->verb == VERB_HANGUP) {
        fx_close(fx, node->conn, strcmp(command->texts[0], "reset") == 0);
    } else {
        post(command, fx);
    }
}

static void take_ask(struct conform_node *node, const struct input *in, struct fx *fx)
{
    static const enum guest_fate fates[] = {GUEST_OP_OK, GUEST_OP_FAILED, GUEST_OP_UNKNOWN};
    enum guest_fate fate = GUEST_OP_OK;
    struct conform_command command;
    char buffer[CONFORM_TEXT_MAX];
    struct text result;

    memcpy(&command, in->ask.span.at, sizeof(command));
    text_init(&result, buffer, sizeof(buffer));
    if (command.verb <= VERB_FREAD) {
        run_file_verb(&command, in->ask.tag, fx);
        return;
    }
    if (command.verb == VERB_QUIT) {
        fx_halt(fx, (uint64_t)command.numbers[0], fx_copy(fx, span_text(command.texts[1])));
        return;
    }
    if (command.verb <= VERB_HANGUP) {
        run_network_verb(node, &command, fx);
    } else if (command.verb == VERB_SLEEP) {
        node->deadline_us = in->mono_us + (uint64_t)command.numbers[0];
        text_format(&result, "now=%llu wall=%lld", (unsigned long long)in->mono_us,
                    (long long)in->wall_ms);
    } else if (command.verb == VERB_ASSIGN) {
        node->value = command.numbers[0];
        fx_trace(fx, TRACE_ASSIGNED, (uint64_t)node->value, 0, 0, span_text("by verb"));
    } else if (command.verb == VERB_ECHO) {
        fate = fates[command.numbers[0]];
        text_str(&result, command.texts[1]);
    } else if (command.verb == VERB_ROLL) {
        for (int64_t i = 0; i < command.numbers[0]; i++) {
            text_char(&result, guest_buggify("rare") ? '1' : '0');
        }
    } else if (command.verb == VERB_DICE) {
        node->dice = node->dice * 6364136223846793005u + 1;
        text_u64(&result, node->dice >> 44);
    } else {
        ENSURE(!"boom"); /* explode own */
    }
    answer(fx, in->ask.tag, fate, buffer);
}

static void deliver(struct conform_node *node, const struct input *in, struct fx *fx)
{
    struct service_request request;

    switch (in->kind) {
    case IN_BOOT:
        boot(node, in, fx);
        return;
    case IN_WAKE:
        return;
    case IN_LISTENING:
        fx_trace(fx, TRACE_LISTENING, 0, 0, 0, error_text(in->listening.err));
        return;
    case IN_OPENED:
        node->conn = in->opened.conn;
        node->size = node->sum = node->written = 0;
        fx_trace(fx, TRACE_OPENED, in->opened.listener != 0, 0, 0, in->opened.peer);
        return;
    case IN_DRAINED:
        fx_trace(fx, TRACE_DRAINED, 0, 0, 0, span_text(""));
        return;
    case IN_BYTES:
        fx->taken = in->bytes.span.len;
        node->size += in->bytes.span.len;
        node->sum = checksum(in->bytes.span, node->sum);
        fx_trace(fx, TRACE_RECEIVED, node->size, node->sum, 0, span_text(""));
        return;
    case IN_CLOSED:
        fx_trace(fx, TRACE_CLOSED, 0, 0, 0, error_text(in->closed.err));
        return;
    case IN_POST:
        if (service_take_request(in, &request)) {
            serve(node, &request, fx);
        } else {
            take_post(node, in, fx);
        }
        return;
    case IN_DONE:
        finish(fx, in->done.tag, in->done.err, "");
        return;
    case IN_DATA:
        if (in->data.tag >= BOOT_TAG) {
            take_large_file(node, in, fx);
        } else {
            take_data(in, fx);
        }
        return;
    case IN_ASK:
        take_ask(node, in, fx);
        return;
    }
}

static void step(void *self, const struct input *in, struct fx *fx)
{
    struct conform_node *node = self;

    if (node->deadline_us != 0 && in->mono_us >= node->deadline_us) {
        fx_trace(fx, TRACE_WOKE, in->mono_us - node->deadline_us, 0, 0, span_text(""));
        node->deadline_us = 0;
    }
    deliver(node, in, fx);
    if (node->deadline_us != 0) {
        fx_wake(fx, node->deadline_us);
    }
}

const struct process_ops conform_ops = {.name = "conform", .make = make, .step = step};
