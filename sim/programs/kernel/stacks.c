/* stacks.c - lists where the threads of a program wait, in one format for all languages. */
#define _GNU_SOURCE
#include "sim/programs/kernel/dumps.h"

#include "base/strings.h"
#include "sim/programs/tracer/core.h"
#include "sim/programs/tracer/inspect.h"
#include "sim/support/excerpt.h"

#define TITLE_BYTES  200u
#define FRAMES_BYTES 16384u
#define LINE_BYTES   1024u

/* Threads with the same frames share an entry, which has the title of the first. */
struct stack {
    char title[TITLE_BYTES];
    char frames[FRAMES_BYTES]; /* a line for each */
    uint32_t others;
};
struct stacks {
    struct bytes all; /* of struct stack */
    struct stack open;
    struct text title, frames; /* of `open` */
    struct span function;      /* of Go, whose file is in the next line */
};

/* Complete the open stack, and begin an empty one. */
static void next_stack(struct stacks *stacks)
{
    struct stack *all = (void *)stacks->all.at;
    bool is_new = stacks->title.len > 0 && stacks->frames.len > 0;

    for (size_t i = 0; is_new && i < stacks->all.len / sizeof(*all); i++) {
        is_new = strcmp(all[i].frames, stacks->open.frames) != 0;
        all[i].others += is_new ? 0 : 1;
    }
    if (is_new) {
        bytes_raw(&stacks->all, &stacks->open, sizeof(stacks->open));
    }
    text_init(&stacks->title, stacks->open.title, TITLE_BYTES);
    text_init(&stacks->frames, stacks->open.frames, FRAMES_BYTES);
}

/* Return what precedes the mark, or everything, and leave what follows it. */
static struct span cut_at(struct span *rest, const char *mark)
{
    const uint8_t *found = memmem(rest->at, rest->len, mark, strlen(mark));
    const struct span start =
        found == NULL ? *rest : span_make(rest->at, (size_t)(found - rest->at));

    *rest = span_make(rest->at + start.len, rest->len - start.len);
    (void)span_cut_prefix(rest, mark);
    return start;
}

static void put_between(struct text *text, const char *before, struct span span, const char *after)
{
    text_str(text, before);
    text_span(text, span);
    text_str(text, after);
}

/* ---- reading ---- */

/* "goroutine 7 gp=0xc0 [select]:", then "main.(*log).apply(0x1)" and "\t/src/log.go:12 +0x1d". */
static void read_go(struct stacks *stacks, struct span line)
{
    if (span_cut_prefix(&line, "goroutine ")) {
        next_stack(stacks);
        put_between(&stacks->title, "goroutine ", cut_at(&line, " "), "");
        (void)cut_at(&line, "[");
        put_between(&stacks->title, " (", cut_at(&line, "]"), ")");
    } else if (!span_cut_prefix(&line, "\t")) {
        const uint8_t *arguments = memrchr(line.at, '(', line.len);
        const bool hidden = arguments == NULL || span_has_prefix(line, "created by ") ||
                            span_has_prefix(line, "runtime.") || span_has_prefix(line, "internal/");

        stacks->function = span_make(line.at, hidden ? 0 : (size_t)(arguments - line.at));
    } else if (stacks->function.len > 0) {
        line = cut_at(&line, " fp=0x");
        text_span(&stacks->frames, stacks->function);
        put_between(&stacks->frames, " (", cut_at(&line, " +0x"), ")\n");
    }
}

/* "\"main\" #1 prio=5", its state, and lines such as "\tat Log.apply(Log.java:12)". */
static void read_java(struct stacks *stacks, struct span line)
{
    if (span_cut_prefix(&line, "\"")) {
        next_stack(stacks);
        put_between(&stacks->title, "thread \"", cut_at(&line, "\" "), "\"");
    } else if (span_cut_prefix(&line, "   java.lang.Thread.State: ")) {
        put_between(&stacks->title, " (", cut_at(&line, " "), ")");
    } else if (span_cut_prefix(&line, "\tat ")) {
        text_span(&stacks->frames, cut_at(&line, "("));
        put_between(&stacks->frames, " (", line, "\n");
    } else if (span_cut_prefix(&line, "\t- ")) { /* a monitor that it holds or awaits */
        put_between(&stacks->frames, "  ", line, "\n");
    }
}

/* A title, and lines such as "  File \"log.py\", line 12 in apply". */
static void read_python(struct stacks *stacks, struct span line)
{
    if (span_cut_prefix(&line, "Thread") || span_cut_prefix(&line, "Current thread")) {
        next_stack(stacks);
        put_between(&stacks->title, "thread", cut_at(&line, " (most recent"), "");
    } else if (span_is(line, "Coroutine")) {
        next_stack(stacks);
        text_str(&stacks->title, "coroutine");
    } else if (span_cut_prefix(&line, "  File \"")) {
        const struct span file = cut_at(&line, "\", line ");
        const struct span number = cut_at(&line, " in ");

        text_span(&stacks->frames, line);
        put_between(&stacks->frames, " (", file, "");
        put_between(&stacks->frames, ":", number, ")\n");
    } else {
        next_stack(stacks);
    }
}

static enum runtime read_runtime(struct stacks *stacks, struct process *process)
{
    struct bytes dump;
    enum runtime runtime;

    bytes_init(&dump, stacks->all.mem);
    runtime = dumps_take(process, &dump);
    next_stack(stacks);
    for (struct span rest = bytes_span(&dump); rest.len > 0;) {
        const struct span line = cut_at(&rest, "\n");

        if (runtime == RUNTIME_GO) {
            read_go(stacks, line);
        } else if (runtime == RUNTIME_JAVA) {
            read_java(stacks, line);
        } else {
            read_python(stacks, line);
        }
    }
    next_stack(stacks);
    bytes_drop(&dump);
    return runtime;
}

static void read_native(struct stacks *stacks, const struct process *process)
{
    const struct list *all = &process->first->kernel->threads;

    next_stack(stacks);
    for (struct list *at = all->next; at != all; at = at->next) {
        struct thread *thread = LIST_ITEM(at, struct thread, link);
        char name[TRACEE_NAME_BYTES];

        if (thread->process == process && thread->state != THREAD_EXITED) {
            tracee_name(thread->tracee, name);
            text_format(&stacks->title, "thread %d \"%s\" (%s)", (int)thread_id(thread), name,
                        thread->has_call ? calls_name(thread->call.number) : "running");
            tracee_put_stack(thread->tracee, &stacks->frames);
            next_stack(stacks);
        }
    }
}

/* ---- writing ---- */

static void put_line(struct bytes *out, size_t indent, struct span line)
{
    char buffer[LINE_BYTES];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    excerpt_put_plain(&text, line);
    bytes_fill(out, ' ', indent);
    bytes_raw(out, buffer, text.len);
    bytes_u8(out, '\n');
}

static void put_stacks(struct bytes *out, const struct stacks *stacks)
{
    const struct stack *all = (const void *)stacks->all.at;

    for (size_t i = 0; i < stacks->all.len / sizeof(*all); i++) {
        char buffer[LINE_BYTES];
        struct text title;

        text_init(&title, buffer, sizeof(buffer));
        text_str(&title, all[i].title);
        if (all[i].others > 0) {
            text_format(&title, ", and %u more with the same stack", all[i].others);
        }
        put_line(out, 4, span_text(buffer));
        for (struct span rest = span_text(all[i].frames); rest.len > 0;) {
            put_line(out, 6, cut_at(&rest, "\n"));
        }
    }
}

static void put_process(struct bytes *out, struct process *process)
{
    struct kernel *kernel = process->first->kernel;
    struct stacks native = {0};
    struct stacks own = {0};
    char path[PATH_BYTES];
    char buffer[LINE_BYTES];
    struct text title;
    enum runtime runtime;

    tracee_executable(process->first->tracee, path, sizeof(path));
    text_init(&title, buffer, sizeof(buffer));
    text_format(&title,
                "stacks of %s, process %d (%s):", sim_name(kernel->run->sim, kernel->number),
                (int)thread_id(process->first), basename(path));
    put_line(out, 2, span_text(buffer));
    bytes_init(&native.all, out->mem);
    bytes_init(&own.all, out->mem);
    read_native(&native, process); /* before the dump moves the threads */
    runtime = read_runtime(&own, process);
    put_stacks(out, &own);
    if (runtime != RUNTIME_NONE && own.all.len == 0) {
        put_line(out, 4, span_text("its runtime has printed no stacks; these are the native ones"));
    }
    /* A native program that embeds an interpreter can hang in either part. */
    if (own.all.len == 0 || (runtime != RUNTIME_GO && strcmp(basename(path), "java") != 0 &&
                             !span_has_prefix(span_text(basename(path)), "python"))) {
        put_stacks(out, &native);
    }
    bytes_drop(&native.all);
    bytes_drop(&own.all);
}

void kernel_put_stacks(struct kernel *kernel, struct bytes *out)
{
    for (struct list *at = kernel->processes.next; at != &kernel->processes; at = at->next) {
        put_process(out, LIST_ITEM(at, struct process, link));
    }
    kernel->over = true;
}
