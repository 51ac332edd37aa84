/* pipe_exchange.c - sends a request to the program and receives its response, as a line or in a
 * frame. No output of the program, and no lack of it, makes the simulator wait without a limit. */
#include "base/minmax.h"
#include "sim/pipe/pipe_in.h"

#include <errno.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define ANSWER_MS          60000 /* no step should take this long */
#define STRAY_MS           1000  /* see is_short_line */
#define LENGTH_SIZE        4u
#define DEFERRED_BYTES_MAX 16384u /* so that a frame and its response fit into the pipes */
#define SHOWN_MAX          60u    /* bytes of unexpected output in an error message */

/* The state of waiting for one line or frame. */
struct wait {
    struct pipe_child *child;
    struct text *why;
    uint32_t waited_ms, stray_ms;
    size_t searched; /* bytes of the output that contain no newline */
};

static enum pipe_outcome silent(struct wait *wait, const char *what)
{
    text_format(wait->why, "the guest program %s", what);
    return PIPE_SILENT;
}

static enum pipe_outcome garbled(struct wait *wait, const char *what)
{
    struct pipe_child *child = wait->child;
    struct span output = bytes_tail(&child->answer, child->read);

    text_format(wait->why, "the guest program %s; print other output to standard error", what);
    if (output.len > 0) {
        text_str(wait->why, "; the program wrote: ");
        text_quoted(wait->why, span_make(output.at, MIN(output.len, SHOWN_MAX)));
    }
    return PIPE_GARBLED;
}

static enum pipe_outcome ahead(struct wait *wait)
{
    return garbled(wait, wait->child->request.binary ? "wrote more than one response for a request"
                                                     : "wrote more than one line for a request");
}

/* ---- receiving ---- */

size_t pipe_frame_size(struct span output, const char **wrong)
{
    size_t len = output.len < LENGTH_SIZE ? 1 : pipe_length(output.at);

    if (output.len > LENGTH_SIZE && len > 0 && output.at[LENGTH_SIZE] != 'o') {
        *wrong = "wrote something that is not a frame of the binary pipe";
    } else if (len > PIPE_RESPONSE_MAX) {
        *wrong = "wrote text into the binary pipe, or a frame of more than 64 MiB";
    } else if (len == 0) {
        *wrong = "wrote a frame without a response";
    } else if (output.len >= LENGTH_SIZE + 5 && (size_t)pipe_length(output.at + 5) + 5 > len) {
        *wrong = "wrote a frame that is shorter than its first response";
    } else if (output.len >= LENGTH_SIZE + len) {
        return LENGTH_SIZE + len;
    }
    return 0;
}

static size_t line_size(struct wait *wait, const char **wrong)
{
    const struct bytes *answer = &wait->child->answer;
    const uint8_t *end = answer->len == wait->searched ? NULL
                                                       : memchr(answer->at + wait->searched, '\n',
                                                                answer->len - wait->searched);

    wait->searched = answer->len;
    if (end == NULL && answer->len > PIPE_RESPONSE_MAX) {
        *wrong = "sent a response that is too long (the limit is 64 MiB per line)";
    }
    return end == NULL ? 0 : (size_t)(end - answer->at) + 1;
}

/* A line such as "{}\n" is too short to be recognised as text by its length field. Programs do not
 * pause in the middle of that field, so there is no need to wait long for the rest. */
static bool is_short_line(const struct pipe_child *child)
{
    return child->request.binary && child->answer.len > 0 && child->answer.len < LENGTH_SIZE &&
           child->answer.at[child->answer.len - 1] == '\n';
}

/* Append the available output to child->answer. Returns 0 or an errno; EPIPE at the end. */
static int take_output(struct pipe_child *child)
{
    struct bytes *answer = &child->answer;
    ssize_t got;

    if (!bytes_reserve(answer, 65536)) {
        return ENOMEM;
    }
    got = read(child->out, answer->at + answer->len, answer->room - answer->len);
    answer->len += got > 0 ? (size_t)got : 0;
    return got > 0 ? 0 : got == 0 ? EPIPE : errno;
}

static enum pipe_outcome await_output(struct wait *wait)
{
    struct pipe_child *child = wait->child;
    int error = take_output(child);

    if (error == EAGAIN) {
        wait->waited_ms += PIPE_TICK_MS;
        wait->stray_ms = is_short_line(child) ? wait->stray_ms + PIPE_TICK_MS : 0;
        pipe_arm_timeout(child);
    }
    if (wait->stray_ms >= STRAY_MS) {
        return garbled(wait, "wrote text into the binary pipe");
    }
    if (wait->waited_ms > ANSWER_MS) {
        pipe_only.silent_us += wait->waited_ms * 1000ull;
        return child->request.binary && child->answer.len > 0
                   ? garbled(wait, "did not complete a frame within 60 seconds")
                   : silent(wait, "did not respond within 60 seconds");
    }
    if (error != 0 && error != EAGAIN && error != EINTR) {
        return silent(wait, pipe_cause(child));
    }
    return PIPE_ANSWERED;
}

/* Wait until the output begins with a whole line or frame, and set child->read to its size. */
static enum pipe_outcome receive(struct wait *wait)
{
    struct pipe_child *child = wait->child;
    enum pipe_outcome outcome = PIPE_ANSWERED;

    while (outcome == PIPE_ANSWERED) {
        const char *wrong = NULL;

        child->read = child->request.binary ? pipe_frame_size(bytes_span(&child->answer), &wrong)
                                            : line_size(wait, &wrong);
        if (child->read > 0) {
            return PIPE_ANSWERED;
        }
        outcome = wrong != NULL ? garbled(wait, wrong) : await_output(wait);
    }
    return outcome;
}

bool pipe_greet(struct pipe_child *child, struct span *first, struct text *why)
{
    struct wait wait = {.child = child, .why = why};

    bytes_clear(&child->answer);
    child->deferred = 0;
    child->request = (struct pipe_writer){.out = child->request.out};
    bytes_clear(&child->request.out);
    if (receive(&wait) == PIPE_ANSWERED) {
        *first = span_make(child->answer.at, child->read - 1);
        if (first->len >= 3 && memcmp(first->at, "\xef\xbb\xbf", 3) == 0) { /* a byte order mark */
            *first = span_make(first->at + 3, first->len - 3);
        }
        if (first->len > 0) {
            return true;
        }
        (void)silent(&wait, "did not describe its protocol in its first line");
    }
    pipe_stop(child);
    return false;
}

/* ---- sending ---- */

/* The pipe is full. A program that writes instead of reading would block both sides. */
static enum pipe_outcome await_room(struct wait *wait)
{
    struct pipe_child *child = wait->child;
    struct pollfd ready[] = {{.fd = child->in, .events = POLLOUT},
                             {.fd = child->out, .events = POLLIN}};

    wait->waited_ms += poll(ready, ARRAY_COUNT(ready), PIPE_TICK_MS) == 0 ? PIPE_TICK_MS : 0;
    if (wait->waited_ms > ANSWER_MS) {
        return silent(wait, "did not read its input within 60 seconds");
    }
    if (ready[1].revents != 0 && take_output(child) == EPIPE) {
        return silent(wait, pipe_cause(child));
    }
    return child->answer.len > PIPE_RESPONSE_MAX ? garbled(wait, "does not read its input")
                                                 : PIPE_ANSWERED;
}

/* If the program has exited, this succeeds, and `receive` finds the cause. */
static enum pipe_outcome send_all(struct wait *wait, struct span rest)
{
    enum pipe_outcome outcome = PIPE_ANSWERED;

    while (rest.len > 0 && outcome == PIPE_ANSWERED) {
        ssize_t sent = write(wait->child->in, rest.at, rest.len);

        if (sent > 0) {
            rest = span_make(rest.at + sent, rest.len - (size_t)sent);
        } else if (errno == EAGAIN) {
            outcome = await_room(wait);
        } else if (errno != EINTR) {
            break;
        }
    }
    return outcome;
}

struct pipe_writer *pipe_begin(struct pipe_child *child)
{
    static const char framing[] = "{\"framing\":\"binary\"}\n";
    struct pipe_writer *writer = &child->request;

    if (pipe_only.binary && !writer->binary && child->open) {
        /* The pipe is still empty, so this cannot block. */
        (void)send_all(&(struct wait){.child = child}, span_text(framing));
    }
    if (child->deferred == 0) {
        *writer = (struct pipe_writer){.out = writer->out, .binary = pipe_only.binary};
        bytes_clear(&writer->out);
        bytes_fill(&writer->out, 0, writer->binary ? LENGTH_SIZE : 0);
    }
    pipe_write_open(writer, false);
    return writer;
}

bool pipe_defer(struct pipe_child *child)
{
    if (!child->request.binary || child->request.out.len > DEFERRED_BYTES_MAX) {
        return false;
    }
    pipe_write_close(&child->request);
    child->deferred++;
    return true;
}

void pipe_foresee(struct pipe_child *child)
{
    pipe_write_close(&child->request);
    pipe_write_open(&child->request, false);
    child->foreseen++;
}

static enum pipe_outcome send_request(struct wait *wait)
{
    struct pipe_writer *writer = &wait->child->request;
    uint32_t length = (uint32_t)(writer->out.len - LENGTH_SIZE);

    if (!writer->binary) {
        bytes_u8(&writer->out, '\n');
    }
    if (writer->out.failed || writer->out.len > UINT32_MAX) {
        return silent(wait, "cannot be sent a request, because it is too large");
    }
    if (writer->binary) {
        memcpy(writer->out.at, &length, sizeof(length));
    }
    return send_all(wait, bytes_span(&writer->out));
}

/* ---- an exchange ---- */

/* Split the frame into the earlier responses, the one that is due, and the later ones. */
static enum pipe_outcome take_frame(struct wait *wait, struct pipe_value *earlier,
                                    struct pipe_value *response)
{
    struct pipe_child *child = wait->child;
    struct pipe_reader frame;

    earlier->text = span_make(child->answer.at + LENGTH_SIZE, child->read - LENGTH_SIZE);
    pipe_open(&frame, earlier);
    for (uint32_t i = 0; i <= child->deferred; i++) {
        earlier->text.len = (size_t)(frame.in.at - earlier->text.at);
        if (!pipe_next_item(&frame, response) || response->kind != PIPE_IS_MAP) {
            text_format(wait->why,
                        "the guest program must respond to a frame of %u request%s with one frame "
                        "of as many objects",
                        child->deferred + 1, child->deferred == 0 ? "" : "s");
            return PIPE_GARBLED;
        }
    }
    child->later = frame;
    child->later.in.end = frame.in.at;
    for (uint32_t i = 0; i < child->foreseen; i++) {
        struct pipe_value later;

        if (!pipe_next_item(&frame, &later) || later.kind != PIPE_IS_MAP) {
            break;
        }
        child->later.in.end = frame.in.at;
    }
    child->read = (size_t)(child->later.in.end - child->answer.at);
    return PIPE_ANSWERED;
}

enum pipe_outcome pipe_exchange(struct pipe_child *child, struct pipe_value *earlier,
                                struct pipe_value *response, struct text *why)
{
    struct wait wait = {.child = child, .why = why};
    enum pipe_outcome outcome;

    pipe_release();
    pipe_write_close(&child->request);
    bytes_consume(&child->answer, child->read);
    child->read = 0;
    *earlier = (struct pipe_value){.kind = PIPE_IS_LIST, .binary = true, .text = span_text("")};
    outcome = child->pid <= 0 ? silent(&wait, "is not running") : send_request(&wait);
    outcome = outcome == PIPE_ANSWERED ? receive(&wait) : outcome;
    if (outcome == PIPE_ANSWERED && child->request.binary) {
        outcome = take_frame(&wait, earlier, response);
    } else if (outcome == PIPE_ANSWERED) {
        *response = (struct pipe_value){.kind = PIPE_IS_LINE,
                                        .text = span_make(child->answer.at, child->read - 1)};
    }
    if (outcome == PIPE_ANSWERED && child->read < child->answer.len) {
        outcome = ahead(&wait);
    }
    if (outcome != PIPE_ANSWERED) {
        pipe_stop(child);
        child->later = (struct pipe_reader){0};
    }
    child->deferred = 0;
    child->foreseen = 0;
    return outcome;
}

bool pipe_is_ahead(struct pipe_child *child, struct text *why)
{
    int unread = 0;
    int unsent = 0;

    if (!child->open) {
        return false;
    }
    /* A request that is still in the pipe was not the cause of the response. A program may leave
     * the newline there. */
    (void)ioctl(child->in, FIONREAD, &unsent);
    (void)ioctl(child->out, FIONREAD, &unread);
    if (unread == 0 && unsent <= 1) {
        return false;
    }
    (void)ahead(&(struct wait){.child = child, .why = why});
    pipe_stop(child);
    return true;
}
