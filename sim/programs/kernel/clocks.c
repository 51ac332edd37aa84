/* clocks.c - the time of a program, sleeps and timers. */
#include "sim/programs/kernel/kernel_in.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>

#define AHEAD_NS     50000u   /* a program may run this far ahead of the world */
#define WALL_STEP_NS 2000000u /* inputs have the wall clock only in milliseconds */
#define NAP_NS       1000000u /* a shorter sleep is a way to poll */
#define NAP_STEP_NS  250000u
#define SECONDS_MAX  4000000000u

void clocks_set(struct kernel *kernel, const struct input *in)
{
    uint64_t mono_ns = in->mono_us * 1000;
    int64_t wall_ns = in->wall_ms * 1000000 - (int64_t)mono_ns;
    struct sim_timing timing;

    sim_get_timing(kernel->run->sim, kernel->number, &timing);
    if (in->kind == IN_BOOT) { /* many programs seed their generators with the time */
        kernel->now_ns = mono_ns + rand_below(&kernel->entropy, AHEAD_NS);
    }
    if (wall_ns > kernel->wall_ns + WALL_STEP_NS || wall_ns < kernel->wall_ns - WALL_STEP_NS) {
        kernel->wall_ns = wall_ns;
    }
    kernel->now_ns = kernel->now_ns > mono_ns ? kernel->now_ns : mono_ns;
    kernel->frozen = timing.clock.frozen;
    kernel->limit_ns = kernel->frozen ? 0 : mono_ns + AHEAD_NS;
}

/* ---- conversions ---- */

int64_t clocks_read(const struct thread *thread, uint64_t at, uint64_t unit_ns, uint64_t *time_ns)
{
    int64_t time[2];

    *time_ns = NEVER;
    if (at == 0) {
        return 0;
    }
    if (!tracee_read(thread->tracee, at, time, sizeof(time))) {
        return -EFAULT;
    }
    if (time[0] < 0 || time[1] < 0 || (unit_ns == 1 && time[1] >= NS_PER_SECOND)) {
        return -EINVAL;
    }
    if (time[0] < SECONDS_MAX && time[1] < SECONDS_MAX) {
        *time_ns = (uint64_t)time[0] * NS_PER_SECOND + (uint64_t)time[1] * unit_ns;
    }
    return 0;
}

int64_t clocks_write(const struct thread *thread, uint64_t at, uint64_t unit_ns, uint64_t time_ns)
{
    const uint64_t time[2] = {time_ns / NS_PER_SECOND, time_ns % NS_PER_SECOND / unit_ns};

    return thread_put(thread, at, time, sizeof(time));
}

static bool is_wall(int clock)
{
    return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_TAI;
}

static uint64_t clocks_now(const struct kernel *kernel, bool wall)
{
    return kernel->now_ns + (wall ? (uint64_t)kernel->wall_ns : 0);
}

uint64_t clocks_until(const struct kernel *kernel, uint64_t point_ns, bool wall)
{
    uint64_t now_ns = clocks_now(kernel, wall);

    return point_ns == NEVER ? NEVER : (point_ns > now_ns ? point_ns - now_ns : 0);
}

uint64_t clocks_left(const struct thread *thread)
{
    return clocks_until(thread->kernel, thread->deadline_ns, false);
}

/* ---- reading clocks; those of CPU time follow the monotonic one ---- */

HANDLER(clock_gettime)
{
    if (arg_int(thread, 0) > CLOCK_TAI) {
        return -EINVAL;
    }
    thread->now.polled = true;
    return clocks_write(thread, arg(thread, 1), 1,
                        clocks_now(thread->kernel, is_wall(arg_int(thread, 0))));
}

HANDLER(clock_getres)
{
    return clocks_write(thread, arg(thread, 1), 1, 1);
}

HANDLER(gettimeofday)
{
    thread->now.polled = true;
    (void)thread_put(thread, arg(thread, 1), &(struct timezone){0}, sizeof(struct timezone));
    return clocks_write(thread, arg(thread, 0), 1000, clocks_now(thread->kernel, true));
}

HANDLER(time)
{
    int64_t seconds = (int64_t)(clocks_now(thread->kernel, true) / NS_PER_SECOND);

    thread->now.polled = true;
    return thread_put(thread, arg(thread, 0), &seconds, sizeof(seconds)) == 0 ? seconds : -EFAULT;
}

static int64_t sleep_for(struct thread *thread, uint64_t time_ns, uint64_t rest_at)
{
    int64_t result;

    /* Any sleep may last longer. Go's monitor thread would otherwise wake every 20 us. */
    if (!thread->now.again && time_ns > 0 && time_ns < NAP_NS) {
        time_ns += (uint64_t)NAP_STEP_NS * thread->naps;
        thread->naps += time_ns < NAP_NS ? 1 : 0;
    }
    result = thread_wait(thread, (struct wait){.state = THREAD_SLEEPS, .timeout_ns = time_ns});
    if (result == CALL_ANSWERED) { /* by a signal */
        (void)clocks_write(thread, rest_at, 1, clocks_left(thread));
    }
    return result;
}

HANDLER(nanosleep)
{
    const uint64_t request_at = arg(thread, 0);
    const uint64_t rest_at = arg(thread, 1);
    uint64_t time_ns;
    int64_t result = clocks_read(thread, request_at, 1, &time_ns);

    if (result != 0) {
        return result;
    }
    return sleep_for(thread, time_ns, rest_at);
}

HANDLER(clock_nanosleep)
{
    const int clock = arg_int(thread, 0);
    const int flags = arg_int(thread, 1);
    const uint64_t request_at = arg(thread, 2);
    const uint64_t rest_at = arg(thread, 3);
    uint64_t time_ns;
    int64_t result = clocks_read(thread, request_at, 1, &time_ns);

    if (result != 0) {
        return result;
    }
    if ((flags & TIMER_ABSTIME) != 0) {
        return sleep_for(thread, clocks_until(thread->kernel, time_ns, is_wall(clock)), 0);
    }
    return sleep_for(thread, time_ns, rest_at);
}

/* ---- timers ---- */

/* Move a due timer to its next time, and return how often it has expired. */
static uint64_t expire(uint64_t now_ns, uint64_t *due_ns, uint64_t interval_ns)
{
    uint64_t count = interval_ns == 0 ? 1 : (now_ns - *due_ns) / interval_ns + 1;

    *due_ns = interval_ns == 0 || interval_ns == NEVER ? NEVER : *due_ns + count * interval_ns;
    return count;
}

uint64_t clocks_fire(struct kernel *kernel)
{
    uint64_t next_ns = NEVER;

    for (struct list *at = kernel->timers.next; at != &kernel->timers; at = at->next) {
        struct object *timer = LIST_ITEM(at, struct object, member);

        if (timer->due_ns <= kernel->now_ns) {
            timer->count += expire(kernel->now_ns, &timer->due_ns, timer->interval_ns);
            object_touch(kernel, timer);
        }
        next_ns = timer->count == 0 && timer->due_ns < next_ns ? timer->due_ns : next_ns;
    }
    for (struct list *at = kernel->processes.next; at != &kernel->processes; at = at->next) {
        struct process *process = LIST_ITEM(at, struct process, link);

        for (struct alarm *it = process->alarms; it < process->alarms + ALARMS_MAX; it++) {
            if (!it->used || it->idle || it->signal == 0) {
                continue;
            }
            if (it->due_ns <= kernel->now_ns) {
                (void)expire(kernel->now_ns, &it->due_ns, it->interval_ns);
                signals_send(kernel, process, it->signal);
            }
            next_ns = it->due_ns < next_ns ? it->due_ns : next_ns;
        }
    }
    return next_ns;
}

static uint64_t due_after(const struct kernel *kernel, uint64_t time_ns)
{
    return time_ns == 0 || time_ns == NEVER ? NEVER : kernel->now_ns + time_ns;
}

/* Write a struct itimerspec or itimerval. */
static int64_t timer_write(const struct thread *thread, uint64_t at, uint64_t unit_ns,
                           uint64_t due_ns, uint64_t interval_ns)
{
    uint64_t left_ns = due_ns == NEVER ? 0 : clocks_until(thread->kernel, due_ns, false);

    if (at == 0) {
        return 0;
    }
    if (clocks_write(thread, at, unit_ns, interval_ns) != 0) {
        return -EFAULT;
    }
    return clocks_write(thread, at + sizeof(struct timespec), unit_ns, left_ns);
}

static int64_t timer_read(const struct thread *thread, uint64_t at, uint64_t unit_ns,
                          uint64_t *time_ns, uint64_t *interval_ns)
{
    int64_t result;

    if (at == 0) {
        return -EFAULT;
    }
    result = clocks_read(thread, at, unit_ns, interval_ns);
    if (result != 0) {
        return result;
    }
    return clocks_read(thread, at + sizeof(struct timespec), unit_ns, time_ns);
}

HANDLER(alarm)
{
    struct alarm *alarm = thread->process->alarms;
    uint64_t left_ns = clocks_until(thread->kernel, alarm->due_ns, false);

    alarm->due_ns = due_after(thread->kernel, (arg(thread, 0) & UINT32_MAX) * NS_PER_SECOND);
    alarm->interval_ns = 0;
    if (left_ns == NEVER) {
        return 0;
    }
    return left_ns < NS_PER_SECOND ? 1 : (int64_t)((left_ns + NS_PER_SECOND / 2) / NS_PER_SECOND);
}

/* The timers of CPU time never expire, because computation takes none. */
HANDLER(itimer)
{
    struct alarm *alarm = thread->process->alarms;
    bool sets = thread->call.number == SYS_setitimer;
    bool real = arg_int(thread, 0) == ITIMER_REAL;
    uint64_t time_ns = 0;
    uint64_t interval_ns = 0;
    int64_t result = sets ? timer_read(thread, arg(thread, 1), 1000, &time_ns, &interval_ns) : 0;

    if (result == 0) {
        result = timer_write(thread, arg(thread, sets ? 2 : 1), 1000, real ? alarm->due_ns : NEVER,
                             real ? alarm->interval_ns : 0);
    }
    if (result == 0 && sets && real) {
        alarm->due_ns = due_after(thread->kernel, time_ns);
        alarm->interval_ns = interval_ns;
    }
    return result;
}

HANDLER(timer_create)
{
    struct alarm *alarms = thread->process->alarms;
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGALRM};
    int clock = arg_int(thread, 0);
    int id = 0;

    if (arg(thread, 1) != 0 &&
        !tracee_read(thread->tracee, arg(thread, 1), &event, sizeof(event))) {
        return -EFAULT;
    }
    if (event.sigev_notify != SIGEV_SIGNAL && event.sigev_notify != SIGEV_NONE) {
        return kernel_refuse(thread->kernel, "a timer that signals one thread",
                             "use timerfd_create, or SIGEV_SIGNAL");
    }
    if (event.sigev_notify == SIGEV_SIGNAL && (event.sigev_signo < 1 || event.sigev_signo > 64)) {
        return -EINVAL;
    }
    while (id + 1 < (int)ALARMS_MAX && alarms[id + 1].used) {
        id++;
    }
    if (id + 1 == (int)ALARMS_MAX) {
        return -EAGAIN;
    }
    alarms[id + 1] = (struct alarm){
        .used = true,
        .wall = is_wall(clock),
        .idle = clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID,
        .signal = event.sigev_notify == SIGEV_NONE ? 0 : event.sigev_signo,
        .due_ns = NEVER};
    return thread_put(thread, arg(thread, 2), &id, sizeof(id));
}

/* timerfd_settime, timer_settime and their gettime have the same arguments. */
static int64_t timer_change(struct thread *thread, bool sets, bool wall, uint64_t *due_ns,
                            uint64_t *interval_ns)
{
    uint64_t time_ns = 0;
    uint64_t every_ns = 0;
    int64_t result = sets ? timer_read(thread, arg(thread, 2), 1, &time_ns, &every_ns) : 0;

    if (result == 0) {
        result = timer_write(thread, arg(thread, sets ? 3 : 1), 1, *due_ns, *interval_ns);
    }
    if (result != 0 || !sets) {
        return result;
    }
    if (time_ns != 0 && (arg_int(thread, 1) & TIMER_ABSTIME) != 0) {
        time_ns = clocks_until(thread->kernel, time_ns, wall);
        time_ns = time_ns == 0 ? 1 : time_ns;
    }
    *due_ns = due_after(thread->kernel, time_ns);
    *interval_ns = every_ns;
    return 0;
}

HANDLER(timer)
{
    uint64_t call = thread->call.number;
    int id = arg_int(thread, 0);
    struct alarm *alarm;

    if (id < 0 || id >= (int)ALARMS_MAX - 1 || !thread->process->alarms[id + 1].used) {
        return -EINVAL;
    }
    alarm = &thread->process->alarms[id + 1];
    alarm->used = call != SYS_timer_delete;
    if (call == SYS_timer_delete || call == SYS_timer_getoverrun) {
        return 0;
    }
    return timer_change(thread, call == SYS_timer_settime, alarm->wall, &alarm->due_ns,
                        &alarm->interval_ns);
}

HANDLER(timerfd_create)
{
    struct object *timer =
        object_make(thread->kernel, OBJECT_TIMER, O_RDWR | (arg_int(thread, 1) & O_NONBLOCK));

    timer->wall = is_wall(arg_int(thread, 0));
    timer->due_ns = NEVER;
    list_push(&thread->kernel->timers, &timer->member);
    return descriptor_open(thread, timer, arg_int(thread, 1));
}

HANDLER(timerfd_time)
{
    struct object *timer = descriptor_find(thread, arg_int(thread, 0));
    bool sets = thread->call.number == SYS_timerfd_settime;
    int64_t result;

    if (timer == NULL || timer->kind != OBJECT_TIMER) {
        return descriptor_is_open(thread, arg_int(thread, 0)) ? -EINVAL : -EBADF;
    }
    result = timer_change(thread, sets, timer->wall, &timer->due_ns, &timer->interval_ns);
    timer->count = sets && result == 0 ? 0 : timer->count;
    return result;
}
