/* crashes.c - notices that any process of a program has crashed. The runner judges that.
 *
 * A start script may hide the status of a process, and redirect its output. So this file reads
 * what each process writes to its standard error, wherever that leads. */
#include "sim/programs/kernel/kernel_in.h"

#include "base/minmax.h"
#include "sim/programs/layer/layer.h"
#include "sim/support/portable.h"

#include <signal.h>
#include <sys/wait.h>

#define GO_PANIC_CODE   2
#define RUST_PANIC_CODE 101
/* A runtime that aborts so soon after an invalid access does so because of it. */
#define FAULT_TO_ABORT_NS NS_PER_SECOND
/* A thread that seems to be in a handler for longer has probably left it with longjmp. */
#define HANDLER_NS_MAX (10ull * NS_PER_SECOND)

static void crash_locate(struct kernel *kernel, const struct process *process, uint64_t code)
{
    guest_crashes_in(kernel->run, kernel->number,
                     process->errors.frame[0] != 0 || code == 0
                         ? process->errors.frame
                         : tracer_crash_frame(kernel->tracer));
}

static void crash_report(struct kernel *kernel, const struct process *process,
                         enum program_crash crash, uint64_t code)
{
    const bool last = code != 0 && &process->link == kernel->processes.next;

    crash_locate(kernel, process, code);
    fx_trace(kernel->fx, PROGRAM_TRACE_CRASH, crash, code, last,
             span_text(process->errors.symptom_line));
}

static void errors_end_line(struct kernel *kernel, struct process *process)
{
    struct process_errors *errors = &process->errors;
    const struct span line = span_make(errors->line, errors->len);
    const enum symptom symptom = symptom_of(line);
    struct text text;

    errors->len = 0;
    if (errors->in_trace || symptom_begins_trace(line)) {
        text_init(&text, errors->frame, sizeof(errors->frame));
        portable_put(&text, symptom_frame(line));
        errors->in_trace = text.len == 0;
    }
    if (symptom > errors->symptom || (symptom == errors->symptom && symptom != SYMPTOM_NONE)) {
        errors->symptom = symptom;
        text_init(&text, errors->symptom_line, sizeof(errors->symptom_line));
        text_span(&text, line);
    }
    if (symptom == SYMPTOM_SANITIZER ||
        (errors->symptom == SYMPTOM_GO_RACE && span_is(line, SYMPTOM_GO_RACE_END))) {
        crash_report(kernel, process, CRASH_MEMORY, 0);
    }
}

void crashes_read(struct thread *thread, struct span bytes)
{
    struct process_errors *errors = &thread->process->errors;

    while (bytes.len > 0) {
        const uint8_t *end = memchr(bytes.at, '\n', bytes.len);
        const size_t len = end == NULL ? bytes.len : (size_t)(end - bytes.at);
        const size_t capacity = sizeof(errors->line) - errors->len;
        const size_t kept = MIN(len, capacity);

        memcpy(errors->line + errors->len, bytes.at, kept);
        errors->len += kept;
        if (end == NULL) {
            return;
        }
        errors_end_line(thread->kernel, thread->process);
        bytes = span_make(end + 1, bytes.len - len - 1);
    }
}

void crashes_notice(struct thread *thread)
{
    struct process_errors *errors = &thread->process->errors;
    const int number = tracee_handled_crash(thread->tracee);
    const bool faulted = tracee_has_faulted(thread->tracee);

    if (faulted) {
        errors->fault_ns = thread->kernel->now_ns;
    }
    if (number != 0 && (faulted || errors->handler.signal == 0)) {
        errors->handler.thread = thread;
        errors->handler.signal = number;
        errors->handler.since_ns = thread->kernel->now_ns;
    } else if (number == 0 && errors->handler.thread == thread) {
        errors->handler.signal = 0;
    }
}

/* The signal that has ended the process, also if its handler has exited with an error. A runtime
 * that uses such signals in its normal work, as the JVM does, returns from the handler. */
static int fatal_signal(const struct kernel *kernel, const struct process_errors *errors,
                        int status)
{
    if (WIFSIGNALED(status)) {
        return WTERMSIG(status);
    }
    return WEXITSTATUS(status) != 0 && kernel->now_ns < errors->handler.since_ns + HANDLER_NS_MAX
               ? errors->handler.signal
               : 0;
}

static enum program_crash crash_of(const struct kernel *kernel, const struct process *process,
                                   int status)
{
    const struct process_errors *errors = &process->errors;
    const int number = fatal_signal(kernel, errors, status);
    const int code = WIFEXITED(status) ? WEXITSTATUS(status) : 0;
    const bool panics = errors->symptom == SYMPTOM_RUST_PANIC
                            ? code == RUST_PANIC_CODE
                            : errors->symptom >= SYMPTOM_GO_PANIC && code == GO_PANIC_CODE;

    if (number == SIGSEGV || number == SIGBUS || number == SIGFPE) {
        return CRASH_MEMORY;
    }
    /* Compilers turn __builtin_trap into SIGILL, and assertions of some libraries into SIGTRAP. */
    if ((!panics && number != SIGABRT && number != SIGILL && number != SIGTRAP) ||
        errors->symptom == SYMPTOM_DUMP) {
        return CRASH_NONE;
    }
    if (errors->symptom >= SYMPTOM_MEMORY ||
        (errors->fault_ns != 0 && kernel->now_ns < errors->fault_ns + FAULT_TO_ABORT_NS)) {
        return CRASH_MEMORY;
    }
    return CRASH_ABORT;
}

uint64_t crashes_judge(struct kernel *kernel, const struct process *process, int status)
{
    const enum program_crash crash = crash_of(kernel, process, status);
    const uint64_t code = WIFEXITED(status) ? (uint64_t)WEXITSTATUS(status)
                                            : PROGRAM_SIGNALLED + (uint64_t)WTERMSIG(status);

    if (process->leads_task) {
        if (crash != CRASH_NONE) {
            crash_locate(kernel, process, code);
        }
        fx_trace(kernel->fx, PROGRAM_TRACE_TASK_END, crash, code, process->task,
                 span_text(crash == CRASH_NONE ? "" : process->errors.symptom_line));
    } else if (crash != CRASH_NONE) {
        crash_report(kernel, process, crash, code);
    }
    return code;
}
