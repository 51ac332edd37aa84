/* epoll.c - epoll, with edge-triggered and one-shot items. Its events have the bits of poll. */
#include "sim/programs/kernel/kernel_in.h"

#include "base/ensure.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/syscall.h>

#define EVENTS_MAX (INT32_MAX / (int)sizeof(struct epoll_event)) /* Linux: EP_MAX_EVENTS */
#define DEPTH_MAX  4u /* of epolls inside each other, as on Linux */

struct item {
    struct list link;
    struct object *object;
    int descriptor;
    struct epoll_event wanted;
    uint64_t seen; /* item_changes when it was last reported */
    bool disabled;
};

/* New data is no edge for an item that does not wait for input, and new room in an eventfd is none
 * for an item that does not wait to write. */
static uint64_t item_changes(const struct item *item)
{
    const struct object *object = item->object;

    if (object->socket != NULL && (item->wanted.events & (EPOLLIN | EPOLLRDNORM)) == 0) {
        return object->changes - object->socket->arrivals;
    }
    return (item->wanted.events & EPOLLOUT) == 0 ? object->changes - object->reads
                                                 : object->changes;
}

static uint32_t item_events(const struct item *item)
{
    if (item->disabled ||
        ((item->wanted.events & EPOLLET) != 0 && item->seen == item_changes(item) &&
         item->object->kind != OBJECT_EPOLL)) {
        return 0;
    }
    return object_ready(item->object) & (item->wanted.events | POLLERR | POLLHUP);
}

bool epoll_is_ready(const struct object *epoll)
{
    for (struct list *at = epoll->items.next; at != &epoll->items; at = at->next) {
        if (item_events(LIST_ITEM(at, struct item, link)) != 0) {
            return true;
        }
    }
    return false;
}

static void item_drop(struct kernel *kernel, struct item *item)
{
    list_take(&item->link);
    kernel_put(kernel, item, sizeof(*item));
}

/* Remove the items for an object, or all if it is NULL. */
static void epoll_remove(struct kernel *kernel, struct object *epoll, const struct object *object)
{
    for (struct list *at = epoll->items.next, *next; at != &epoll->items; at = next) {
        struct item *item = LIST_ITEM(at, struct item, link);

        next = at->next;
        if (object == NULL || item->object == object) {
            item_drop(kernel, item);
        }
    }
}

void epoll_clear(struct kernel *kernel, struct object *epoll)
{
    epoll_remove(kernel, epoll, NULL);
}

void epoll_forget(struct kernel *kernel, struct object *object)
{
    for (struct list *at = kernel->epolls.next; at != &kernel->epolls; at = at->next) {
        epoll_remove(kernel, LIST_ITEM(at, struct object, member), object);
    }
}

HANDLER(epoll_create)
{
    const int flags = thread->call.number == SYS_epoll_create1 ? arg_int(thread, 0) : 0;
    const int size = thread->call.number == SYS_epoll_create ? arg_int(thread, 0) : 1;
    struct object *epoll;

    if (size <= 0 || (flags & ~EPOLL_CLOEXEC) != 0) {
        return -EINVAL;
    }
    epoll = object_make(thread->kernel, OBJECT_EPOLL, O_RDWR);
    list_push(&thread->kernel->epolls, &epoll->member);
    return descriptor_open(thread, epoll, flags);
}

static int64_t epoll_find(const struct thread *thread, int descriptor, struct object **epoll)
{
    *epoll = descriptor_find(thread, descriptor);
    if (!descriptor_is_open(thread, descriptor)) {
        return -EBADF;
    }
    if (*epoll == NULL || (*epoll)->kind != OBJECT_EPOLL) {
        return -EINVAL;
    }
    return 0;
}

static bool would_loop(const struct object *epoll, const struct object *added, uint32_t depth)
{
    for (struct list *at = added->items.next; at != &added->items; at = at->next) {
        if (depth == DEPTH_MAX ||
            would_loop(epoll, LIST_ITEM(at, struct item, link)->object, depth + 1)) {
            return true;
        }
    }
    return added == epoll;
}

static struct item *item_find(const struct object *epoll, const struct object *object,
                              int descriptor)
{
    for (struct list *at = epoll->items.next; at != &epoll->items; at = at->next) {
        struct item *item = LIST_ITEM(at, struct item, link);

        if (item->object == object && item->descriptor == descriptor) {
            return item;
        }
    }
    return NULL;
}

/* EPOLLEXCLUSIVE has no other effect, since it allows more than one waiter to wake up. */
static bool exclusive_is_valid(int operation, uint32_t events, const struct object *object)
{
    const uint32_t allowed =
        EPOLLEXCLUSIVE | EPOLLIN | EPOLLOUT | EPOLLERR | EPOLLHUP | EPOLLWAKEUP | EPOLLET;

    return (events & EPOLLEXCLUSIVE) == 0 ||
           (operation == EPOLL_CTL_ADD && object->kind != OBJECT_EPOLL && (events & ~allowed) == 0);
}

/* The order of the checks is that of Linux fs/eventpoll.c, do_epoll_ctl. */
HANDLER(epoll_ctl)
{
    const int epoll_descriptor = arg_int(thread, 0);
    const int operation = arg_int(thread, 1);
    const int descriptor = arg_int(thread, 2);
    const uint64_t wanted_at = arg(thread, 3);
    struct object *object = descriptor_find(thread, descriptor);
    struct epoll_event wanted = {0};
    struct object *epoll;
    struct item *item;
    int64_t result = epoll_find(thread, epoll_descriptor, &epoll);

    if (operation != EPOLL_CTL_DEL &&
        !tracee_read(thread->tracee, wanted_at, &wanted, sizeof(wanted))) {
        return -EFAULT;
    }
    if (result == -EBADF || !descriptor_is_open(thread, descriptor)) {
        return -EBADF;
    }
    if (object == NULL || object->kind == OBJECT_FILE || object->kind == OBJECT_PROC) {
        return -EPERM; /* a file is always ready */
    }
    if (result != 0 || object == epoll || !exclusive_is_valid(operation, wanted.events, object)) {
        return -EINVAL;
    }
    if (operation < EPOLL_CTL_ADD || operation > EPOLL_CTL_MOD) {
        return -EINVAL;
    }
    if (operation == EPOLL_CTL_ADD && would_loop(epoll, object, 0)) {
        return -ELOOP;
    }
    item = item_find(epoll, object, descriptor);
    if (operation == EPOLL_CTL_ADD && item != NULL) {
        return -EEXIST;
    }
    if (operation != EPOLL_CTL_ADD && item == NULL) {
        return -ENOENT;
    }
    if (operation == EPOLL_CTL_MOD && (item->wanted.events & EPOLLEXCLUSIVE) != 0) {
        return -EINVAL;
    }
    if (operation == EPOLL_CTL_DEL) {
        item_drop(thread->kernel, item);
        return 0;
    }
    network_await(thread->kernel, object);
    if (item == NULL) {
        item = kernel_get(thread->kernel, sizeof(*item));
        list_push(&epoll->items, &item->link);
    }
    *item = (struct item){
        .link = item->link, .object = object, .descriptor = descriptor, .wanted = wanted};
    thread->kernel->changed = true;
    return 0;
}

/* Reported items move to the end, so that a small buffer starves none. */
static int epoll_collect(struct object *epoll, struct bytes *events, int most)
{
    struct list reported;
    int count = 0;

    ENSURE(epoll->kind == OBJECT_EPOLL);
    list_init(&reported);
    for (struct list *at = epoll->items.next, *next; at != &epoll->items && count < most;
         at = next) {
        struct item *item = LIST_ITEM(at, struct item, link);
        const struct epoll_event event = {item_events(item), item->wanted.data};

        next = at->next;
        if (event.events != 0) {
            bytes_raw(events, &event, sizeof(event));
            count++;
            item->seen = item_changes(item);
            item->disabled = (item->wanted.events & EPOLLONESHOT) != 0;
            list_take(at);
            list_push(&reported, at);
        }
    }
    list_move(&epoll->items, &reported);
    return count;
}

HANDLER(epoll_wait)
{
    const int descriptor = arg_int(thread, 0);
    const uint64_t events_at = arg(thread, 1);
    const int most = arg_int(thread, 2);
    const uint64_t timeout_ns = polling_timeout(arg_int(thread, 3));
    const uint64_t mask_at = thread->call.number == SYS_epoll_pwait ? arg(thread, 4) : 0;
    const uint64_t mask_len = arg(thread, 5);
    struct bytes *events = &thread->kernel->scratch;
    struct object *epoll;
    int64_t result = polling_check_mask(thread, mask_at, mask_len);
    int count;

    if (result != 0) {
        return result;
    }
    result = epoll_find(thread, descriptor, &epoll);
    if (result != 0) {
        return result;
    }
    if (most <= 0 || most > EVENTS_MAX) {
        return -EINVAL;
    }
    bytes_clear(events);
    count = epoll_collect(epoll, events, most);
    if (count == 0) {
        thread_watch(thread, epoll, POLLIN);
        thread->now.mask_at = mask_at;
        return thread_wait(thread, (struct wait){.state = THREAD_POLLS, .timeout_ns = timeout_ns});
    }
    if (thread_put(thread, events_at, events->at, events->len) != 0) {
        return -EFAULT;
    }
    return count;
}
