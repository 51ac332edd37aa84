/* calls.c - passes a system call to its handler, or answers it as the table in calls.h says. */
#include "sim/programs/kernel/kernel_in.h"

#include "base/array.h"
#include "base/ensure.h"

#include <sys/syscall.h>

#ifndef SYS_fchmodat2 /* the headers of Linux before 6.6 lack it */
#define SYS_fchmodat2 452
#endif

enum support {
    SUPPORT_UNLISTED,
    SUPPORT_MODELLED, /* a handler answers it */
    SUPPORT_PASSED,   /* Linux executes it, which is harmless for the given reason */
    SUPPORT_IGNORED,  /* it succeeds without an effect, which is harmless for the given reason */
    SUPPORT_PROBED,   /* unsupported_probe, with the reason why its failure is harmless */
    SUPPORT_MISSING   /* unsupported, with advice */
};
struct call {
    enum support support;
    int error;
    int64_t (*handler)(struct thread *thread);
    const char *name, *note;
};

#define MODELLED(name, handler) int64_t call_##handler(struct thread *thread);
#define OTHERWISE(name, support, error, note)
#define PASSED(name, reason)         OTHERWISE(name, SUPPORT_PASSED, 0, reason)
#define IGNORED(name, reason)        OTHERWISE(name, SUPPORT_IGNORED, 0, reason)
#define PROBED(name, error, reason)  OTHERWISE(name, SUPPORT_PROBED, error, reason)
#define MISSING(name, error, advice) OTHERWISE(name, SUPPORT_MISSING, error, advice)
#include "sim/programs/kernel/calls.h"
#undef MODELLED
#undef OTHERWISE

#define MODELLED(name, handler) [SYS_##name] = {SUPPORT_MODELLED, 0, call_##handler, #name, NULL},
#define OTHERWISE(name, support, error, note) [SYS_##name] = {support, error, NULL, #name, note},
static const struct call calls[] = {
#include "sim/programs/kernel/calls.h"
};

const char *calls_name(uint64_t number)
{
    return number < ARRAY_COUNT(calls) && calls[number].name != NULL ? calls[number].name
                                                                     : "an unknown call";
}

static int64_t call_handler(struct thread *thread, const struct call *call)
{
    struct kernel *kernel = thread->kernel;
    int64_t result;

    kernel->has_refused = false;
    result = call->handler(thread);
    if (result < 0 && result > CALL_PASSES && result != -EAGAIN && !kernel->has_refused) {
        unsupported_supersede(kernel, (int)-result);
    }
    return result;
}

/* The C library keeps the errors of clone3 and rseq to itself. Every process tries rseq, so it is
 * not even listed after an exit. */
static int64_t call_probe(struct thread *thread, const struct call *call, const char *what)
{
    const struct sim_unsupported use = {.error = thread->call.number == SYS_rseq ? 0 : call->error,
                                        .advice = NO_ADVICE,
                                        .harmless = call->note,
                                        .superseded = thread->call.number == SYS_clone3};

    (void)unsupported_record(thread->kernel, what, use);
    return -call->error;
}

int64_t calls_handle(struct thread *thread)
{
    const uint64_t number = thread->call.number;
    const struct call call = number < ARRAY_COUNT(calls) ? calls[number] : (struct call){0};
    char buffer[48];
    struct text what;

    text_init(&what, buffer, sizeof(buffer));
    switch (call.support) {
    case SUPPORT_UNLISTED:
        text_format(&what, "system call number %u of x86-64", (unsigned)number);
        return unsupported(thread, ENOSYS, buffer, NO_ADVICE);
    case SUPPORT_MODELLED:
        return call_handler(thread, &call);
    case SUPPORT_PASSED:
        return CALL_PASSES;
    case SUPPORT_IGNORED:
        return 0;
    case SUPPORT_PROBED:
    case SUPPORT_MISSING:
        text_format(&what, SIM_REFUSED_CALL "%s", call.name);
        return call.support == SUPPORT_PROBED ? call_probe(thread, &call, buffer)
                                              : unsupported(thread, call.error, buffer, call.note);
    }
    UNREACHABLE();
}
