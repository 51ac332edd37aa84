/* timers.c - timers that send a signal, and timerfd. */
#define _GNU_SOURCE
#include "sim/programs/kernel/kernel_in.h"

#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>

#define ITIMERS       3u    /* the first alarms: ITIMER_REAL, ITIMER_VIRTUAL and ITIMER_PROF */
#define SPEC_NS       1u    /* the unit of a struct itimerspec */
#define VALUE_NS      1000u /* and that of a struct itimerval */
#define US_PER_SECOND 1000000

/* ---- expiry ---- */

/* The present on the clock of `due_ns`. */
static uint64_t timer_now(const struct kernel *kernel, const struct timer *timer)
{
    return clocks_now(kernel, (struct clock){.cpu_ns = timer->clock.cpu_ns});
}

/* If the timer is due, move it to its next time. Returns how often it has expired. */
static uint64_t timer_expire(const struct kernel *kernel, struct timer *timer)
{
    uint64_t count;

    if (timer->due_ns == NEVER || timer->due_ns > timer_now(kernel, timer)) {
        return 0;
    }
    if (timer->interval_ns == 0 || timer->interval_ns == NEVER) {
        timer->due_ns = NEVER;
        return 1;
    }
    count = (timer_now(kernel, timer) - timer->due_ns) / timer->interval_ns + 1;
    timer->due_ns += count * timer->interval_ns;
    return count;
}

/* Source: timer_getoverrun(2). At most one signal of a timer is pending. */
static void alarm_queue(struct kernel *kernel, struct process *process, struct alarm *alarm,
                        uint64_t count)
{
    struct thread *target = alarm->target != NULL ? alarm->target : process->first;
    siginfo_t info = {.si_signo = alarm->signal, .si_code = SI_TIMER};

    if (alarm->fired &&
        (tracee_get_signals(target->tracee).pending & signal_bit(alarm->signal)) != 0) {
        alarm->overruns += count;
        return;
    }
    alarm->fired = true;
    alarm->overruns = count - 1;
    info.si_timerid = (int)(alarm - process->alarms) - (int)ITIMERS;
    info.si_overrun = alarm->overruns < INT_MAX ? (int)alarm->overruns : INT_MAX;
    info.si_ptr = (void *)(uintptr_t)alarm->value;
    tracee_queue_signal(target->tracee, &info, alarm->target != NULL);
    signals_notice(kernel, process);
}

static uint64_t alarms_fire(struct kernel *kernel, struct process *process, uint64_t next_ns)
{
    for (uint32_t i = 0; i < process->alarm_end; i++) {
        struct alarm *alarm = &process->alarms[i];
        const uint64_t count = alarm->used ? timer_expire(kernel, &alarm->timer) : 0;

        if (!alarm->used || alarm->signal == 0) {
            continue;
        }
        if (count > 0 && i < ITIMERS) {
            signals_send(kernel, process, alarm->signal);
        } else if (count > 0) {
            alarm_queue(kernel, process, alarm, count);
        }
        if (alarm->timer.clock.cpu_ns == NULL && alarm->timer.due_ns < next_ns) {
            next_ns = alarm->timer.due_ns;
        }
    }
    return next_ns;
}

uint64_t timers_fire(struct kernel *kernel)
{
    uint64_t next_ns = NEVER;

    for (struct list *at = kernel->timers.next; at != &kernel->timers; at = at->next) {
        struct object *object = LIST_ITEM(at, struct object, member);
        const uint64_t count = timer_expire(kernel, &object->timer);

        if (count > 0) {
            object->count += count;
            object_touch(kernel, object);
        }
        if (object->count == 0 && object->timer.due_ns < next_ns) {
            next_ns = object->timer.due_ns;
        }
    }
    for (struct list *at = kernel->processes.next; at != &kernel->processes; at = at->next) {
        next_ns = alarms_fire(kernel, LIST_ITEM(at, struct process, link), next_ns);
    }
    return next_ns;
}

static void timer_jump(struct timer *timer, int64_t jump_ns)
{
    if (timer->follows_wall) {
        timer->due_ns = clocks_shift(timer->due_ns, jump_ns);
    }
}

void timers_jump(struct kernel *kernel, int64_t jump_ns)
{
    for (struct list *at = kernel->timers.next; at != &kernel->timers; at = at->next) {
        struct object *object = LIST_ITEM(at, struct object, member);

        timer_jump(&object->timer, jump_ns);
        if (object->timer.cancels) {
            (void)unsupported_record(
                kernel, "TFD_TIMER_CANCEL_ON_SET while its clock jumps",
                (struct sim_unsupported){.advice = "leave out the faults of its clock"});
        }
    }
    for (struct list *at = kernel->processes.next; at != &kernel->processes; at = at->next) {
        struct process *process = LIST_ITEM(at, struct process, link);

        for (uint32_t i = 0; i < process->alarm_end; i++) {
            timer_jump(&process->alarms[i].timer, jump_ns);
        }
    }
}

/* ---- the life of a process ---- */

void timers_begin(struct process *process)
{
    static const int signals[ITIMERS] = {SIGALRM, SIGVTALRM, SIGPROF};

    for (uint32_t i = 0; i < ITIMERS; i++) {
        process->alarms[i] = (struct alarm){
            .used = true,
            .signal = signals[i],
            .timer = {.clock.cpu_ns = i == ITIMER_REAL ? NULL : &process->cpu_ns, .due_ns = NEVER}};
    }
    process->alarm_end = ITIMERS;
}

void timers_exec(struct process *process)
{
    memset(process->alarms + ITIMERS, 0, (ALARMS_MAX - ITIMERS) * sizeof(struct alarm));
    process->alarm_end = ITIMERS;
}

void timers_forget(const struct thread *thread)
{
    for (uint32_t i = ITIMERS; i < thread->process->alarm_end; i++) {
        struct alarm *alarm = &thread->process->alarms[i];

        if (alarm->target == thread || alarm->timer.clock.cpu_ns == &thread->cpu_ns) {
            *alarm = (struct alarm){.used = alarm->used, .timer.due_ns = NEVER};
        }
    }
}

/* ---- settings ---- */

/* A struct itimerspec or itimerval. */
struct setting {
    uint64_t interval_ns, time_ns;
};

static int64_t setting_read(const struct thread *thread, uint64_t at, uint64_t unit_ns,
                            struct setting *setting)
{
    struct itimerval raw;
    int64_t result;

    if (!tracee_read(thread->tracee, at, &raw, sizeof(raw))) {
        return -EFAULT;
    }
    if (unit_ns == VALUE_NS &&
        (raw.it_interval.tv_usec >= US_PER_SECOND || raw.it_value.tv_usec >= US_PER_SECOND)) {
        return -EINVAL;
    }
    result = clocks_read(thread, at, unit_ns, &setting->interval_ns);
    if (result != 0) {
        return result;
    }
    return clocks_read(thread, at + sizeof(raw.it_interval), unit_ns, &setting->time_ns);
}

/* 0 if it is not running. */
static uint64_t timer_left(const struct kernel *kernel, const struct timer *timer)
{
    const uint64_t now_ns = timer_now(kernel, timer);

    return timer->due_ns == NEVER || timer->due_ns < now_ns ? 0 : timer->due_ns - now_ns;
}

static int64_t timer_write(const struct thread *thread, const struct timer *timer, uint64_t at,
                           uint64_t unit_ns)
{
    if (at == 0) {
        return 0;
    }
    if (clocks_write(thread, at, unit_ns, timer->interval_ns) != 0) {
        return -EFAULT;
    }
    return clocks_write(thread, at + sizeof(struct timespec), unit_ns,
                        timer_left(thread->kernel, timer));
}

static void timer_set(const struct kernel *kernel, struct timer *timer, struct setting setting,
                      bool absolute)
{
    timer->interval_ns = setting.interval_ns;
    timer->follows_wall = absolute && timer->clock.wall;
    if (setting.time_ns == 0 || setting.time_ns == NEVER) {
        timer->due_ns = NEVER;
    } else if (!absolute) {
        timer->due_ns = timer_now(kernel, timer) + setting.time_ns;
    } else {
        timer->due_ns = clocks_shift(setting.time_ns, timer->clock.wall ? kernel->wall_ns : 0);
    }
}

/* timer_settime and timerfd_settime have the same arguments. */
static int64_t timer_change(struct thread *thread, struct timer *timer)
{
    const int flags = arg_int(thread, 1);
    const uint64_t new_at = arg(thread, 2);
    const uint64_t old_at = arg(thread, 3);
    const struct timer old = *timer;
    struct setting setting;
    const int64_t result = setting_read(thread, new_at, SPEC_NS, &setting);

    if (result != 0) {
        return result;
    }
    timer_set(thread->kernel, timer, setting, (flags & TIMER_ABSTIME) != 0);
    return timer_write(thread, &old, old_at, SPEC_NS);
}

/* ---- alarm and setitimer ---- */

HANDLER(alarm)
{
    const uint64_t seconds = arg(thread, 0) & UINT32_MAX;
    struct timer *timer = &thread->process->alarms[ITIMER_REAL].timer;
    const uint64_t left_ns = timer_left(thread->kernel, timer);

    timer_set(thread->kernel, timer, (struct setting){.time_ns = seconds * NS_PER_SECOND}, false);
    /* Source: Linux kernel/time/itimer.c, alarm_setitimer. A running timer never gives 0. */
    if (left_ns > 0 && left_ns < NS_PER_SECOND) {
        return 1;
    }
    return (int64_t)((left_ns + NS_PER_SECOND / 2) / NS_PER_SECOND);
}

HANDLER(setitimer)
{
    const uint32_t which = (uint32_t)arg(thread, 0);
    const uint64_t new_at = arg(thread, 1);
    const uint64_t old_at = arg(thread, 2);
    struct setting setting = {0};
    const int64_t result = new_at == 0 ? 0 : setting_read(thread, new_at, VALUE_NS, &setting);
    struct timer old;

    if (result != 0) {
        return result;
    }
    if (which >= ITIMERS) {
        return -EINVAL;
    }
    old = thread->process->alarms[which].timer;
    timer_set(thread->kernel, &thread->process->alarms[which].timer, setting, false);
    return timer_write(thread, &old, old_at, VALUE_NS);
}

HANDLER(getitimer)
{
    const uint32_t which = (uint32_t)arg(thread, 0);
    const uint64_t setting_at = arg(thread, 1);

    if (which >= ITIMERS) {
        return -EINVAL;
    }
    if (setting_at == 0) {
        return -EFAULT;
    }
    thread->now.read_clock = true;
    return timer_write(thread, &thread->process->alarms[which].timer, setting_at, VALUE_NS);
}

/* ---- POSIX timers ---- */

/* Source: Linux kernel/time/posix-timers.c, good_sigevent. */
static bool alarm_aim(struct thread *thread, const struct sigevent *event, struct alarm *alarm)
{
    if (event->sigev_notify == SIGEV_NONE) {
        return true;
    }
    if (event->sigev_notify == SIGEV_THREAD_ID) {
        alarm->target = thread_find(thread->kernel, event->_sigev_un._tid);
        if (alarm->target == NULL || alarm->target->process != thread->process) {
            return false;
        }
    } else if (event->sigev_notify != SIGEV_SIGNAL && event->sigev_notify != SIGEV_THREAD) {
        return false;
    }
    alarm->signal = event->sigev_signo;
    alarm->value = (uintptr_t)event->sigev_value.sival_ptr;
    return alarm->signal >= 1 && alarm->signal <= SIGNALS_MAX;
}

HANDLER(timer_create)
{
    const int clock_id = arg_int(thread, 0);
    const uint64_t event_at = arg(thread, 1);
    const uint64_t id_at = arg(thread, 2);
    struct process *process = thread->process;
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGALRM};
    struct alarm alarm = {.used = true, .timer.due_ns = NEVER};
    uint32_t id = 0;

    if (event_at != 0 && !tracee_read(thread->tracee, event_at, &event, sizeof(event))) {
        return -EFAULT;
    }
    if (!clocks_find(thread, clock_id, &alarm.timer.clock)) {
        return -EINVAL;
    }
    if (alarm.timer.clock.only_read) {
        return -EOPNOTSUPP;
    }
    if (alarm.timer.clock.cpu_ns != NULL && alarm.timer.clock.cpu_ns != &process->cpu_ns &&
        alarm.timer.clock.cpu_ns != &thread->cpu_ns) {
        return unsupported(thread, EINVAL, "a timer on the CPU time of another thread or process",
                           "turn off profiling");
    }
    if (!alarm_aim(thread, &event, &alarm)) {
        return -EINVAL;
    }
    while (ITIMERS + id < ALARMS_MAX && process->alarms[ITIMERS + id].used) {
        id++;
    }
    if (ITIMERS + id == ALARMS_MAX) {
        return unsupported(thread, EAGAIN, "more than 64 POSIX timers in a process", NO_ADVICE);
    }
    if (!tracee_write(thread->tracee, id_at, &id, sizeof(id))) {
        return -EFAULT;
    }
    alarm.value = event_at == 0 ? id : alarm.value;
    process->alarms[ITIMERS + id] = alarm;
    if (process->alarm_end <= ITIMERS + id) {
        process->alarm_end = ITIMERS + id + 1;
    }
    return 0;
}

/* The timer in the first argument; NULL if there is none. */
static struct alarm *alarm_find(const struct thread *thread)
{
    const uint32_t id = (uint32_t)arg(thread, 0);

    if (id >= ALARMS_MAX - ITIMERS || !thread->process->alarms[ITIMERS + id].used) {
        return NULL;
    }
    return &thread->process->alarms[ITIMERS + id];
}

HANDLER(timer_settime)
{
    const uint64_t new_at = arg(thread, 2);
    struct alarm *alarm = alarm_find(thread);

    if (alarm == NULL || new_at == 0) {
        return -EINVAL;
    }
    return timer_change(thread, &alarm->timer);
}

HANDLER(timer_gettime)
{
    const uint64_t setting_at = arg(thread, 1);
    const struct alarm *alarm = alarm_find(thread);

    if (alarm == NULL) {
        return -EINVAL;
    }
    if (setting_at == 0) {
        return -EFAULT;
    }
    thread->now.read_clock = true;
    return timer_write(thread, &alarm->timer, setting_at, SPEC_NS);
}

HANDLER(timer_getoverrun)
{
    const struct alarm *alarm = alarm_find(thread);

    if (alarm == NULL) {
        return -EINVAL;
    }
    return alarm->overruns < INT_MAX ? (int64_t)alarm->overruns : INT_MAX;
}

HANDLER(timer_delete)
{
    struct alarm *alarm = alarm_find(thread);

    if (alarm == NULL) {
        return -EINVAL;
    }
    *alarm = (struct alarm){0};
    return 0;
}

/* ---- timerfd ---- */

HANDLER(timerfd_create)
{
    const int clock_id = arg_int(thread, 0);
    const int flags = arg_int(thread, 1);
    struct object *object;
    struct clock clock;

    if ((flags & ~(TFD_CLOEXEC | TFD_NONBLOCK)) != 0) {
        return -EINVAL;
    }
    if (!clocks_find(thread, clock_id, &clock) || clock.only_read || clock.cpu_ns != NULL ||
        clock_id == CLOCK_TAI) {
        return -EINVAL;
    }
    object = object_make(thread->kernel, OBJECT_TIMER, O_RDWR | (flags & O_NONBLOCK));
    object->timer = (struct timer){.clock = clock, .due_ns = NEVER};
    list_push(&thread->kernel->timers, &object->member);
    return descriptor_open(thread, object, flags);
}

/* The timerfd in the first argument. Returns 0 or -errno. */
static int64_t timerfd_find(const struct thread *thread, struct object **object)
{
    const int descriptor = arg_int(thread, 0);

    *object = descriptor_find(thread, descriptor);
    if (*object != NULL && (*object)->kind == OBJECT_TIMER) {
        return 0;
    }
    return descriptor_is_open(thread, descriptor) ? -EINVAL : -EBADF;
}

HANDLER(timerfd_settime)
{
    const int flags = arg_int(thread, 1);
    struct object *object;
    int64_t result = timerfd_find(thread, &object);

    if ((flags & ~(TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET)) != 0) {
        return -EINVAL;
    }
    if (result != 0) {
        return result;
    }
    result = timer_change(thread, &object->timer);
    if (result != 0) {
        return result;
    }
    object->count = 0;
    object->timer.cancels = object->timer.follows_wall && (flags & TFD_TIMER_CANCEL_ON_SET) != 0;
    return 0;
}

HANDLER(timerfd_gettime)
{
    const uint64_t setting_at = arg(thread, 1);
    struct object *object;
    const int64_t result = timerfd_find(thread, &object);

    if (result != 0) {
        return result;
    }
    if (setting_at == 0) {
        return -EFAULT;
    }
    thread->now.read_clock = true;
    return timer_write(thread, &object->timer, setting_at, SPEC_NS);
}
