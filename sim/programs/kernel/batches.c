/* batches.c - sendmmsg and recvmmsg, which repeat sendmsg or recvmsg.
 *
 * Source: Linux net/socket.c. */
#define _GNU_SOURCE
#include "sim/programs/kernel/kernel_in.h"

#include <stddef.h>
#include <sys/syscall.h>

static uint64_t entry_at(const struct thread *thread, uint32_t nth)
{
    return arg(thread, 1) + nth * sizeof(struct mmsghdr);
}

/* Returns 0, or the result of a transfer that has failed or waits. */
static int64_t batch_step(struct thread *thread, uint64_t number, int flags)
{
    const struct tracee_call whole = thread->call;
    const uint64_t at = entry_at(thread, thread->now.done);
    int64_t result;
    uint32_t len;

    thread->call = (struct tracee_call){number, {whole.args[0], at, (uint32_t)flags}};
    result = transfer_answer(thread);
    if (result == CALL_GONE) {
        return result;
    }
    thread->call = whole;
    if (result < 0) {
        return result;
    }
    len = (uint32_t)result;
    thread->now.done++;
    thread->now.moved = 0;
    thread->now.timed = false;
    return thread_put(thread, at + offsetof(struct mmsghdr, msg_len), &len, sizeof(len));
}

/* The next message must not follow a part of this one in a stream. */
static bool was_sent_whole(const struct thread *thread)
{
    struct mmsghdr entry;
    struct transfer transfer;

    if (!tracee_read(thread->tracee, entry_at(thread, thread->now.done - 1), &entry,
                     sizeof(entry)) ||
        transfer_parts(thread, &transfer, (uintptr_t)entry.msg_hdr.msg_iov,
                       entry.msg_hdr.msg_iovlen) != 0) {
        return false;
    }
    transfer_skip(&transfer, entry.msg_len);
    return transfer.len == 0;
}

HANDLER(sendmmsg)
{
    const uint32_t count = (uint32_t)arg(thread, 2);
    const int flags = arg_int(thread, 3);
    struct object *object;
    int64_t result = socket_find(thread, &object);

    while (result == 0 && thread->now.done < count && thread->now.done < PARTS_MAX) {
        result = batch_step(thread, SYS_sendmsg, flags);
        if (result == 0 && object->socket->type == SOCK_STREAM && !was_sent_whole(thread)) {
            break;
        }
    }
    return thread_batch_result(thread, result);
}

/* As on Linux, the timeout is examined only after a message. It counts down in the program's own
 * variable. Returns true if it is over. */
static bool batch_spend_time(struct thread *thread, uint64_t timeout_at, uint64_t timeout_ns)
{
    const uint64_t spent_ns = thread->kernel->now_ns - thread->now.since_ns;

    if (timeout_at == 0) {
        return false;
    }
    (void)clocks_write(thread, timeout_at, 1, spent_ns < timeout_ns ? timeout_ns - spent_ns : 0);
    thread->now.since_ns = thread->kernel->now_ns;
    return spent_ns >= timeout_ns;
}

HANDLER(recvmmsg)
{
    const uint32_t count = (uint32_t)arg(thread, 2);
    const int flags = arg_int(thread, 3);
    const uint64_t timeout_at = arg(thread, 4);
    struct object *object;
    uint64_t timeout_ns;
    int64_t result = socket_find(thread, &object);

    if (!thread->now.again) {
        thread->now.since_ns = thread->kernel->now_ns;
    }
    while (result == 0 && thread->now.done < count) {
        const bool hurries = (flags & MSG_WAITFORONE) != 0 && thread->now.done > 0;

        result = clocks_read(thread, timeout_at, 1, &timeout_ns);
        if (result != 0 || (thread->now.done > 0 && object->error != 0)) {
            break; /* the next call gets that error */
        }
        result = batch_step(thread, SYS_recvmsg,
                            (flags & ~MSG_WAITFORONE) | (hurries ? MSG_DONTWAIT : 0));
        if (result == 0 &&
            (batch_spend_time(thread, timeout_at, timeout_ns) || thread->now.got_rights)) {
            break;
        }
    }
    return thread_batch_result(thread, result);
}
