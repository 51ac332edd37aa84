/* polling.c - poll and select. */
#include "base/minmax.h"
#include "sim/programs/kernel/kernel_in.h"

#include <poll.h>
#include <sys/syscall.h>

#define SELECT_WORDS (DESCRIPTORS_MAX / 64)

static uint32_t polling_plain_events(const struct object *object)
{
    switch (object->kind) {
    case OBJECT_SOCKET:
        return connection_ready(object);
    case OBJECT_PIPE:
        return pipe_ready(object);
    case OBJECT_FIFO:
        return fifo_ready(object);
    case OBJECT_INOTIFY:
        return object->count > 0 ? POLLIN : 0;
    case OBJECT_EVENT:
        return (object->count > 0 ? POLLIN : 0) | (object->count < EVENT_FULL ? POLLOUT : 0);
    case OBJECT_TIMER:
        return object->count > 0 ? POLLIN : 0;
    case OBJECT_SIGNALS:
        return signals_are_readable(object) ? POLLIN : 0;
    case OBJECT_EPOLL:
        return epoll_is_ready(object) ? POLLIN : 0;
    case OBJECT_PACKETS:
        return packets_ready(object);
    case OBJECT_OUTPUT:
        return POLLOUT;
    case OBJECT_RANDOM:
    case OBJECT_PROC:
    case OBJECT_FILE:
        break;
    }
    return POLLIN | POLLOUT;
}

static uint32_t polling_add_synonyms(uint32_t events)
{
    return events | ((events & POLLIN) != 0 ? POLLRDNORM : 0) |
           ((events & POLLOUT) != 0 ? POLLWRNORM : 0);
}

uint32_t object_ready(const struct object *object)
{
    const uint32_t events = polling_plain_events(object);

    /* Linux reports no POLLRDNORM or POLLWRNORM for these. */
    if (object->kind == OBJECT_EVENT || object->kind == OBJECT_TIMER ||
        object->kind == OBJECT_SIGNALS) {
        return events;
    }
    return polling_add_synonyms(events);
}

uint64_t polling_timeout(int timeout_ms)
{
    return timeout_ms < 0 ? NEVER : (uint64_t)timeout_ms * 1000000;
}

int64_t polling_check_mask(const struct thread *thread, uint64_t at, uint64_t len)
{
    uint64_t mask;

    if (at == 0) {
        return 0;
    }
    if (len != sizeof(mask)) {
        return -EINVAL;
    }
    return tracee_read(thread->tracee, at, &mask, sizeof(mask)) ? 0 : -EFAULT;
}

/* The events of a descriptor now. The thread watches for `wanted`, in case it has to wait. */
static uint32_t polling_look(struct thread *thread, int descriptor, uint32_t wanted)
{
    struct object *object = descriptor_find(thread, descriptor);

    if (object == NULL) {
        return descriptor_is_open(thread, descriptor) ? polling_add_synonyms(POLLIN | POLLOUT)
                                                      : POLLNVAL;
    }
    network_await(thread->kernel, object);
    thread_watch(thread, object, wanted);
    return object_ready(object);
}

/* Linux writes the remaining time back. */
static void polling_put_rest(const struct thread *thread, uint64_t at, uint64_t unit_ns)
{
    if (thread->now.timed && thread->deadline_ns != NEVER) {
        (void)clocks_write(thread, at, unit_ns, clocks_left(thread));
    }
}

/* Fill in the events of each entry, and return the number of entries that have some. */
static int64_t poll_fill(struct thread *thread, struct pollfd *list, uint32_t count)
{
    int64_t ready = 0;

    for (uint32_t i = 0; i < count; i++) {
        uint32_t wanted = (uint16_t)list[i].events | POLLERR | POLLHUP | POLLNVAL;
        uint32_t events = list[i].fd < 0 ? 0 : polling_look(thread, list[i].fd, wanted);

        list[i].revents = (short)(events & wanted);
        ready += list[i].revents != 0 ? 1 : 0;
    }
    return ready;
}

HANDLER(poll)
{
    const bool precise = thread->call.number == SYS_ppoll;
    const uint64_t list_at = arg(thread, 0);
    const uint32_t count = (uint32_t)arg(thread, 1);
    const uint64_t timeout_at = precise ? arg(thread, 2) : 0;
    const uint64_t mask_at = precise ? arg(thread, 3) : 0;
    const uint64_t mask_len = arg(thread, 4);
    uint64_t timeout_ns = polling_timeout(arg_int(thread, 2));
    int64_t result = precise ? clocks_read(thread, timeout_at, 1, &timeout_ns) : 0;
    struct pollfd *list;

    if (result != 0) {
        return result;
    }
    result = polling_check_mask(thread, mask_at, mask_len);
    if (result != 0) {
        return result;
    }
    if (count > DESCRIPTORS_MAX) {
        return -EINVAL;
    }
    list = (void *)kernel_scratch(thread->kernel, count * sizeof(*list));
    if (!tracee_read(thread->tracee, list_at, list, count * sizeof(*list))) {
        return -EFAULT;
    }
    result = poll_fill(thread, list, count);
    if (result == 0) {
        thread->now.mask_at = mask_at;
        result =
            thread_wait(thread, (struct wait){.state = THREAD_POLLS, .timeout_ns = timeout_ns});
    }
    if (result != CALL_WAITS) {
        (void)thread_put(thread, list_at, list, count * sizeof(*list));
        polling_put_rest(thread, timeout_at, 1);
    }
    return result;
}

/* Leave only the ready descriptors in one of the three sets, and return their number. */
static int64_t select_filter(struct thread *thread, uint64_t *set, int count, uint32_t wanted)
{
    int64_t ready = 0;

    for (int i = 0; i < count; i++) {
        uint64_t bit = 1ull << (i % 64);
        uint32_t watched = thread->waited_count;
        uint32_t events = (set[i / 64] & bit) == 0 ? 0 : polling_look(thread, i, wanted);

        if (events == POLLNVAL) {
            return -EBADF;
        }
        if (thread->waited_count > watched) { /* unlike poll, a set may ignore a hang-up */
            thread->waited[watched].events = wanted;
        }
        if ((events & wanted) == 0) {
            set[i / 64] &= ~bit;
        } else {
            ready++;
        }
    }
    return ready;
}

/* pselect6 has too few arguments, so its last one points to the mask's address and size. */
static int64_t select_get_mask(const struct thread *thread, uint64_t at, uint64_t *mask_at)
{
    uint64_t mask[2] = {0};

    if (at != 0 && !tracee_read(thread->tracee, at, mask, sizeof(mask))) {
        return -EFAULT;
    }
    *mask_at = mask[0];
    return polling_check_mask(thread, mask[0], mask[1]);
}

HANDLER(select)
{
    /* Source: Linux fs/select.c, POLLIN_SET, POLLOUT_SET and POLLEX_SET. */
    static const uint32_t wanted[3] = {POLLIN | POLLHUP | POLLERR, POLLOUT | POLLERR, POLLPRI};
    const bool precise = thread->call.number == SYS_pselect6;
    const int count = MIN(arg_int(thread, 0), DESCRIPTORS_MAX);
    const uint64_t sets_at[3] = {arg(thread, 1), arg(thread, 2), arg(thread, 3)};
    const uint64_t timeout_at = arg(thread, 4);
    const uint64_t mask_pointer_at = precise ? arg(thread, 5) : 0;
    const uint64_t unit_ns = precise ? 1 : 1000;
    const size_t len = ((size_t)count + 63) / 64 * sizeof(uint64_t);
    uint64_t sets[3][SELECT_WORDS];
    uint64_t timeout_ns;
    uint64_t mask_at;
    int64_t result = clocks_read(thread, timeout_at, unit_ns, &timeout_ns);

    if (result != 0) {
        return result;
    }
    result = select_get_mask(thread, mask_pointer_at, &mask_at);
    if (result != 0) {
        return result;
    }
    if (count < 0) {
        return -EINVAL;
    }
    for (uint32_t i = 0; i < 3; i++) {
        int64_t ready;

        if (sets_at[i] == 0) {
            continue;
        }
        if (!tracee_read(thread->tracee, sets_at[i], sets[i], len)) {
            return -EFAULT;
        }
        ready = select_filter(thread, sets[i], count, wanted[i]);
        if (ready < 0) {
            return ready;
        }
        result += ready;
    }
    if (result == 0) {
        thread->now.mask_at = mask_at;
        result =
            thread_wait(thread, (struct wait){.state = THREAD_POLLS, .timeout_ns = timeout_ns});
    }
    for (uint32_t i = 0; i < 3 && result >= 0; i++) {
        (void)thread_put(thread, sets_at[i], sets[i], len);
    }
    if (result != CALL_WAITS) {
        polling_put_rest(thread, timeout_at, unit_ns);
    }
    return result;
}
