#include "sim/search/crashes.h"

#include "base/array.h"
#include "base/minmax.h"
#include "command/command.h"
#include "sim/search/verdict.h"
#include "sim/world/abandon.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/time.h>
#include <unistd.h>

#define TICK_US     100000 /* of CPU time, so the load of the machine does not matter */
#define TICKS_FIRST 100u
#define TICKS_LATER 3u /* shrinking meets the same endless step many times */
#define STACK_BYTES (256u << 10)

static const struct {
    int number;
    const char *why;
} signals[] = {
    {SIGSEGV, "the program crashes with SIGSEGV (an invalid address or a stack overflow)"},
    {SIGBUS, "the program crashes with SIGBUS"},
    {SIGFPE, "the program crashes with SIGFPE (an integer division by zero)"},
    {SIGILL, "the program crashes with SIGILL"},
    {SIGABRT, "the program crashes with SIGABRT (abort or assert)"},
};

static volatile sig_atomic_t seen;
static pid_t first_pid; /* of the process that is not a worker */
static struct {
    uint64_t serial;  /* of the step at the last tick */
    uint32_t ticks;   /* that have seen this step */
    uint32_t longest; /* the same, for the longest step that has ended */
    bool found;
} endless;

static void on_crash(int number)
{
    seen = 1;
    for (uint32_t i = 0; i < ARRAY_COUNT(signals); i++) {
        if (signals[i].number == number) {
            sim_abandon(signals[i].why);
        }
    }
    signal(number, SIG_DFL);
    raise(number);
}

static void on_tick(int number)
{
    uint64_t serial = sim_step_serial();
    uint32_t later = TICKS_LATER + 10 * endless.longest;

    (void)number;
    if (serial == 0 || serial != endless.serial) {
        endless.longest = MAX(endless.ticks, endless.longest);
        endless.serial = serial;
        endless.ticks = 0;
    } else if (++endless.ticks >= (endless.found && later < TICKS_FIRST ? later : TICKS_FIRST)) {
        endless.found = true;
        endless.ticks = 0;
        seen = 1;
        sim_abandon("the program hangs: a step does not end");
    }
}

/* A guest that calls exit(0) must not make the command pass. */
static void on_exit_call(void)
{
    if (getpid() == first_pid && sim_is_running()) {
        fflush(stdout);
        fputs("the protocol under test has called exit(), so the run has no verdict; to end one "
              "node, use fx_halt\n",
              stderr);
        _exit(CLI_DEFECT);
    }
}

/* The handlers leave by longjmp, so their signals must not be blocked meanwhile. */
static bool install(int number, void (*handler)(int number))
{
    struct sigaction action = {.sa_handler = handler,
                               .sa_flags = SA_NODEFER | SA_ONSTACK | SA_RESTART};
    struct sigaction old;

    sigemptyset(&action.sa_mask);
    return sigaction(number, NULL, &old) == 0 &&
           (old.sa_handler == handler ||
            (old.sa_handler == SIG_DFL && sigaction(number, &action, NULL) == 0));
}

void crashes_catch(void)
{
    static char buffer[STACK_BYTES]; /* the handler of a stack overflow needs a stack of its own */
    const struct timeval tick = {.tv_usec = TICK_US};
    stack_t stack;

    seen = 0;
    if (first_pid == 0) {
        first_pid = getpid();
        (void)atexit(on_exit_call);
    }
    if (sigaltstack(NULL, &stack) == 0 && (stack.ss_flags & SS_DISABLE) != 0) {
        (void)sigaltstack(&(stack_t){.ss_sp = buffer, .ss_size = sizeof(buffer)}, NULL);
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(signals); i++) {
        (void)install(signals[i].number, on_crash);
    }
    if (install(SIGVTALRM, on_tick)) {
        setitimer(ITIMER_VIRTUAL, &(struct itimerval){.it_interval = tick, .it_value = tick}, NULL);
    }
}

bool crashes_seen(void)
{
    return seen != 0;
}
