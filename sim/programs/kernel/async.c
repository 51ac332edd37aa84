/* async.c - O_ASYNC: sends SIGIO to the owner of a descriptor that has become ready.
 *
 * Linux checks and reports the owner, for the socket that stands in for the object. Unlike on
 * Linux, a socket also signals input that a blocked reader takes, and room that nobody has missed.
 */
#define _GNU_SOURCE
#include "sim/programs/kernel/kernel_in.h"

#include <fcntl.h>
#include <signal.h>

/* A count of the changes that cause a signal even if the object was ready before. For a pipe, each
 * transfer at the other end does. Source: Linux fs/pipe.c, and sock_def_readable. */
static uint64_t async_arrivals(const struct object *object)
{
    return object->socket == NULL ? object->changes
                                  : object->socket->arrivals + object->socket->backlog_count;
}

/* Returns true if there is something new. */
static bool async_look(struct object *object)
{
    const struct async before = object->async;

    object->async.events = object_ready(object);
    object->async.arrivals = async_arrivals(object);
    return (object->async.events & ~before.events) != 0 || object->async.arrivals > before.arrivals;
}

bool async_set(struct kernel *kernel, struct object *object, bool on)
{
    if (object->socket == NULL && object->kind != OBJECT_PIPE && object->kind != OBJECT_FIFO &&
        object->kind != OBJECT_INOTIFY && object->kind != OBJECT_OUTPUT) {
        return !on;
    }
    object->flags = on ? object->flags | O_ASYNC : object->flags & ~O_ASYNC;
    if (on) {
        kernel->has_async = true;
        (void)async_look(object);
    }
    return true;
}

int64_t async_set_owner(struct thread *thread, struct object *object)
{
    const int id = arg_int(thread, 2);
    const int64_t result = tracee_execute(thread->tracee);
    struct f_owner_ex owner;

    if (result != 0) {
        return result;
    }
    if (arg_int(thread, 1) == F_SETOWN_EX) {
        (void)tracee_read(thread->tracee, arg(thread, 2), &owner, sizeof(owner));
    } else {
        owner = (struct f_owner_ex){id < 0 ? F_OWNER_PGRP : F_OWNER_PID, id < 0 ? -id : id};
    }
    object->async.owner_kind = (int)owner.type;
    object->async.owner = owner.pid;
    return 0;
}

static void async_send(struct kernel *kernel, const struct async *async)
{
    struct thread *thread = thread_find(kernel, async->owner);

    if (async->owner_kind == F_OWNER_PGRP) {
        for (struct list *at = kernel->processes.next; at != &kernel->processes; at = at->next) {
            struct process *process = LIST_ITEM(at, struct process, link);

            if (tracee_get_ids(process->first->tracee).group == async->owner) {
                signals_send(kernel, process, SIGIO);
            }
        }
    } else if (thread != NULL) {
        tracee_signal(thread->tracee, SIGIO, async->owner_kind == F_OWNER_TID);
        signals_notice(kernel, thread->process);
    }
}

void async_signal(struct kernel *kernel)
{
    const struct list *all = &kernel->objects;

    for (struct list *at = all->next; kernel->has_async && at != all; at = at->next) {
        struct object *object = LIST_ITEM(at, struct object, link);

        if ((object->flags & O_ASYNC) != 0 && async_look(object) && object->async.owner != 0) {
            async_send(kernel, &object->async);
        }
    }
}
