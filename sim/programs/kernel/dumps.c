/* A dump must not reach the world, whose verdict is yet to be reported. So the threads run without
 * the model: a few calls get a simple answer here, and any other one stops its thread for good. */
#define _GNU_SOURCE
#include "sim/programs/kernel/dumps.h"

#include "base/minmax.h"
#include "base/strings.h"
#include "sim/programs/tracer/inspect.h"

#include <linux/futex.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#define STOPS_MAX        2000000u /* Go makes a call for each word */
#define SILENT_STOPS_MAX 20000u
#define DUMP_BYTES_MAX   (64u << 20)
#define JAVA_LAST_LINE   "JNI global ref"

/* It prints in the format of Py_FatalError, but adds the names of threads and the suspended
 * coroutines. It imports only built-in modules, because it cannot open a file. */
static const char python_script[] =
    "exec(r'''\n"
    "import gc, posix, sys\n"
    "def show(title, frames):\n"
    "    lines = ['  File \"%s\", line %s in %s' % (f.f_code.co_filename, f.f_lineno,\n"
    "                                              f.f_code.co_name)\n"
    "             for f in frames if f.f_globals is not globals()]\n"
    "    posix.write(2, '\\n'.join(['', title] + lines + ['']).encode(errors='replace'))\n"
    "def callers(frame):\n"
    "    if frame.f_globals is globals():\n"
    "        frame = frame.f_back.f_back\n"
    "    while frame:\n"
    "        yield frame\n"
    "        frame = frame.f_back\n"
    "def awaited(one):\n"
    "    while getattr(one, 'cr_frame', None):\n"
    "        yield one.cr_frame\n"
    "        one = one.cr_await\n"
    "gc.disable()\n"
    "threads = getattr(sys.modules.get('threading'), '_active', {})\n"
    "for key, frame in sys._current_frames().items():\n"
    "    show('Thread \"%s\"' % threads[key].name if key in threads else 'Thread', "
    "callers(frame))\n"
    "waiting = [one for one in gc.get_objects() if type(one).__name__ == 'coroutine']\n"
    "inner = {id(one.cr_await) for one in waiting}\n"
    "for one in waiting:\n"
    "    if id(one) not in inner and one.cr_await is not None:\n"
    "        show('Coroutine', list(awaited(one))[::-1])\n"
    "posix._exit(0)\n"
    "''', {})\n";

struct dump {
    struct process *process;
    struct bytes *out;
    uint64_t diversion; /* 0: none */
    uint32_t stops, silent_stops;
    bool over;
};

/* ---- running threads ---- */

static int64_t answer_write(struct dump *dump, struct thread *thread)
{
    const size_t len = MIN(arg(thread, 2), PIPE_BYTES);
    uint8_t *bytes = kernel_scratch(thread->kernel, len);

    if ((arg_int(thread, 0) != STDOUT_FILENO && arg_int(thread, 0) != STDERR_FILENO) ||
        !tracee_read(thread->tracee, arg(thread, 1), bytes, len)) {
        return CALL_WAITS;
    }
    bytes_raw(dump->out, bytes, len);
    dump->silent_stops = 0;
    dump->over =
        dump->out->len > DUMP_BYTES_MAX || span_has_prefix(span_make(bytes, len), JAVA_LAST_LINE);
    return (int64_t)len;
}

/* A wait ends when its word has changed, so a wake-up has nothing to do. */
static int64_t answer_futex(const struct thread *thread)
{
    const int command = arg_int(thread, 1) & FUTEX_CMD_MASK;
    int word = arg_int(thread, 2);

    if (command == FUTEX_WAIT || command == FUTEX_WAIT_BITSET) {
        (void)tracee_read(thread->tracee, arg(thread, 0), &word, sizeof(word));
    }
    return command == FUTEX_WAKE || word != arg_int(thread, 2) ? 0 : CALL_WAITS;
}

static int64_t answer(struct dump *dump, struct thread *thread)
{
    if (thread->call.number == SYS_futex) {
        return answer_futex(thread);
    }
    if (thread->now.again || tracee_has_returned(thread->tracee, dump->diversion)) {
        return CALL_WAITS;
    }
    switch (thread->call.number) {
    case SYS_write:
        return answer_write(dump, thread);
    case SYS_clock_gettime:
        return clocks_write(thread, arg(thread, 1), 1, thread->kernel->now_ns);
    case SYS_mmap:
    case SYS_mprotect:
    case SYS_rt_sigaction:
        return CALL_PASSES;
    case SYS_stat: /* the JVM looks for a tool that wants to attach */
    case SYS_newfstatat:
    case SYS_openat: /* since 3.14, Python asks for the names of threads, but does without them */
    case SYS_prctl:
        return -ENOENT;
    case SYS_madvise:
    case SYS_sched_yield:
    case SYS_nanosleep:
    case SYS_clock_nanosleep:
    case SYS_getpriority:
    case SYS_tgkill:
        return 0;
    default:
        return CALL_WAITS;
    }
}

static bool is_alive(const struct thread *thread, const struct process *process)
{
    return thread->process == process && thread->state != THREAD_EXITED &&
           thread->state != THREAD_LENDS;
}

/* Run the thread until its next call. False if it waits. */
static bool step(struct dump *dump, struct thread *thread)
{
    struct tracer_shared *shared = tracer_shared(thread->kernel->tracer);
    enum tracee_stop stop;
    int64_t result;

    if (dump->over || !is_alive(thread, dump->process)) {
        return false;
    }
    result = thread->has_call ? answer(dump, thread) : CALL_PASSES;
    if (result == CALL_WAITS) {
        return false;
    }
    if (result != CALL_PASSES) {
        tracee_return(thread->tracee, result);
    }
    shared->read_ns = CALL_NS;
    shared->limit_ns = shared->now_ns + NS_PER_TICK;
    stop = tracee_run(thread->tracee, &thread->call);
    thread->has_call = stop == TRACEE_CALLS;
    thread->now.again = false;
    dump->over = dump->over ||
                 (stop != TRACEE_CALLS && stop != TRACEE_YIELDS && stop != TRACEE_SPINS) ||
                 ++dump->stops == STOPS_MAX || ++dump->silent_stops == SILENT_STOPS_MAX;
    return true;
}

static void run_alone(struct dump *dump, struct thread *thread)
{
    while (step(dump, thread)) {
    }
}

/* ---- the runtimes ---- */

/* Returns the thread that gets the signal; NULL if none handles it. Go shows a running goroutine
 * only on that thread, so one that polls is preferred. */
static struct thread *interrupt(struct process *process, int number)
{
    const struct list *all = &process->first->kernel->threads;
    const siginfo_t info = {.si_signo = number, .si_code = SI_QUEUE};
    struct thread *best = NULL;

    for (struct list *at = all->next; at != all; at = at->next) {
        struct thread *thread = LIST_ITEM(at, struct thread, link);

        if (is_alive(thread, process) && (best == NULL || thread->fruitless > best->fruitless)) {
            const struct tracee_signals signals = tracee_get_signals(thread->tracee);

            best = (signals.caught & ~signals.blocked & signal_bit(number)) != 0 ? thread : best;
        }
    }
    if (best != NULL) {
        tracee_queue_signal(best->tracee, &info, true);
        if (best->has_call) {
            tracee_return(best->tracee, -EINTR);
        }
        best->has_call = false;
    }
    return best;
}

/* Many servers catch SIGQUIT. A queued SIGSTKFLT never reaches os/signal. */
static void dump_go(struct dump *dump)
{
    struct thread *thread = interrupt(dump->process, SIGSTKFLT);

    if (thread != NULL) {
        run_alone(dump, thread);
    }
}

/* The JVM first brings all its threads to a safepoint. */
static void dump_java(struct dump *dump)
{
    const struct list *all = &dump->process->first->kernel->threads;
    bool moves = interrupt(dump->process, SIGQUIT) != NULL;

    while (moves) {
        moves = false;
        for (struct list *at = all->next; at != all; at = at->next) {
            moves = step(dump, LIST_ITEM(at, struct thread, link)) || moves;
        }
    }
}

/* True if the function has returned. */
static bool call_python(struct dump *dump, const char *name, const char *argument)
{
    struct thread *thread = dump->process->first;
    const uint64_t function_at = tracee_find_function(thread->tracee, name);

    if (function_at == 0 || dump->over || !is_alive(thread, dump->process)) {
        return false;
    }
    dump->diversion = tracee_divert(thread->tracee, function_at, argument);
    thread->has_call = false;
    run_alone(dump, thread);
    return tracee_has_returned(thread->tracee, dump->diversion);
}

/* Py_FatalError also works while another thread holds the interpreter's lock. */
static void dump_python(struct dump *dump)
{
    if (call_python(dump, "PyGILState_Ensure", "")) {
        (void)call_python(dump, "PyRun_SimpleString", python_script);
    }
    if (!span_contains(bytes_span(dump->out), "\nThread")) {
        (void)call_python(dump, "Py_FatalError", "");
    }
}

enum runtime dumps_take(struct process *process, struct bytes *out)
{
    const struct tracee *tracee = process->first->tracee;
    struct dump dump = {.process = process, .out = out};

    if (tracee_runs_go(tracee)) {
        dump_go(&dump);
        return RUNTIME_GO;
    }
    if (tracee_find_function(tracee, "JNI_CreateJavaVM") != 0) {
        dump_java(&dump);
        return RUNTIME_JAVA;
    }
    if (tracee_find_function(tracee, "Py_FatalError") != 0) {
        dump_python(&dump);
        return RUNTIME_PYTHON;
    }
    return RUNTIME_NONE;
}
