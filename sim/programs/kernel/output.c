/* output.c - turns the standard output and the standard error of a program into lines. */
#include "sim/programs/kernel/kernel_in.h"

#define LINE_BYTES       (4u << 20)   /* the rest of a longer line is dropped */
#define OUTPUT_BYTES_MAX (1ull << 30) /* since the start of the program */
#define BUSY_WRITES_MAX  150000u
#define LESS_OUTPUT      "lower its log level, or send its output to /dev/null"

/* The lines of a stack trace say less than the message before them. Go does not indent them. */
static void output_remember(struct kernel *kernel, struct span line)
{
    struct text last;

    if (line.len > 0 && line.at[0] != ' ' && line.at[0] != '\t' &&
        strncmp(kernel->last_line, "panic: ", 7) != 0) {
        text_init(&last, kernel->last_line, sizeof(kernel->last_line));
        text_span(&last, line);
    }
}

static void output_end_line(struct kernel *kernel, struct object *object)
{
    struct span line = bytes_span(&object->in);

    line.len -= line.len > 0 && line.at[line.len - 1] == '\r' ? 1 : 0;
    output_remember(kernel, line);
    fx_trace(kernel->fx, SIM_TRACE_OUTPUT, object->count, 0, 0, line);
    bytes_clear(&object->in);
}

void output_write(struct kernel *kernel, struct object *object, struct span bytes)
{
    kernel->output_bytes += bytes.len;
    if (kernel->output_bytes > OUTPUT_BYTES_MAX) {
        (void)kernel_fail(kernel, "has printed more than 1 GiB; " LESS_OUTPUT);
        return;
    }
    if (++kernel->busy_writes > BUSY_WRITES_MAX) {
        (void)kernel_fail(kernel, "has printed 150,000 times without ever waiting; " LESS_OUTPUT);
        return;
    }
    while (bytes.len > 0) {
        const uint8_t *end = memchr(bytes.at, '\n', bytes.len);
        size_t len = end == NULL ? bytes.len : (size_t)(end - bytes.at);
        size_t room = LINE_BYTES - object->in.len;

        bytes_raw(&object->in, bytes.at, len < room ? len : room);
        if (end == NULL) {
            return;
        }
        output_end_line(kernel, object);
        bytes = span_make(end + 1, bytes.len - len - 1);
        /* Each further line takes as long as a call, so that one step has few of them. */
        kernel->now_ns += bytes.len == 0 || kernel->frozen ? 0 : TRACER_READ_NS;
    }
}

void output_flush(struct kernel *kernel, struct object *object)
{
    if (object->in.len > 0) {
        output_end_line(kernel, object);
    }
}
