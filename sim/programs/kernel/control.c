/* control.c - the control messages of sendmsg and recvmsg; see cmsg(3). */
#define _GNU_SOURCE
#include "base/minmax.h"
#include "sim/programs/kernel/kernel_in.h"

#include <sys/time.h>

#define CONTROL_BYTES 20480u /* optmem_max */
#define USUAL_TTL     64

/* Source: Linux net/core/scm.c, __scm_send. */
int64_t control_read(struct thread *thread, const struct msghdr *message, control_reader *take,
                     void *context)
{
    uint8_t control[CONTROL_BYTES];
    const size_t len = message->msg_controllen;
    struct cmsghdr header;
    int64_t result = 0;

    if (len > sizeof(control)) {
        return -ENOBUFS;
    }
    if (!tracee_read(thread->tracee, (uintptr_t)message->msg_control, control, len)) {
        return -EFAULT;
    }
    for (size_t at = 0; result == 0 && at + sizeof(header) <= len;
         at += CMSG_ALIGN(header.cmsg_len)) {
        memcpy(&header, control + at, sizeof(header));
        if (header.cmsg_len < sizeof(header) || header.cmsg_len > len - at) {
            return -EINVAL;
        }
        result = take(thread, &header,
                      span_make(control + at + sizeof(header), header.cmsg_len - sizeof(header)),
                      context);
    }
    return result;
}

/* Source: Linux net/core/scm.c, put_cmsg. */
static void control_put(const struct thread *thread, struct transfer *transfer, int level, int type,
                        const void *value, size_t len)
{
    const struct msghdr *message = &transfer->message;
    const uint64_t at = (uintptr_t)message->msg_control + transfer->control_len;
    const size_t capacity = at == 0 ? 0 : message->msg_controllen - transfer->control_len;
    const struct cmsghdr header = {MIN(CMSG_LEN(len), capacity), level, type};

    transfer->found_flags |= capacity < CMSG_LEN(len) ? MSG_CTRUNC : 0;
    if (capacity >= sizeof(header)) {
        (void)thread_put(thread, at, &header, sizeof(header));
        (void)thread_put(thread, at + sizeof(header), value, header.cmsg_len - sizeof(header));
        transfer->control_len += MIN(CMSG_SPACE(len), capacity);
    }
}

/* Source of the order: Linux net/ipv4/ip_sockglue.c, ip_cmsg_recv_offset. */
void control_report(const struct thread *thread, const struct socket *socket,
                    const struct arrival *arrival, struct transfer *transfer)
{
    const struct socket_options *options = &socket->options;
    const struct timespec fine = {arrival->wall_ns / NS_PER_SECOND,
                                  arrival->wall_ns % NS_PER_SECOND};
    const struct timeval coarse = {fine.tv_sec, fine.tv_nsec / 1000};
    const struct in_pktinfo route = {network_is_loopback(arrival->to) ? 1 : 2, arrival->to,
                                     arrival->to};

    if (options->timestamp_ns && socket->type != SOCK_STREAM) {
        control_put(thread, transfer, SOL_SOCKET, SCM_TIMESTAMPNS, &fine, sizeof(fine));
    } else if (options->timestamp && socket->type != SOCK_STREAM) {
        control_put(thread, transfer, SOL_SOCKET, SCM_TIMESTAMP, &coarse, sizeof(coarse));
    }
    if (options->pass_credentials && socket->domain == AF_UNIX) {
        control_put(thread, transfer, SOL_SOCKET, SCM_CREDENTIALS,
                    arrival->sender.process != 0 ? &arrival->sender : &socket->other,
                    sizeof(arrival->sender));
    }
    if (options->ipv6_packet_info) {
        const struct in6_pktinfo mapped = {ipv6_map(arrival->to), (unsigned)route.ipi_ifindex};

        control_put(thread, transfer, SOL_IPV6, IPV6_PKTINFO, &mapped, sizeof(mapped));
    }
    if (options->packet_info) {
        control_put(thread, transfer, SOL_IP, IP_PKTINFO, &route, sizeof(route));
    }
    if (options->receive_ttl) {
        control_put(thread, transfer, SOL_IP, IP_TTL, &(int){USUAL_TTL}, sizeof(int));
    }
    if (options->receive_tos) {
        control_put(thread, transfer, SOL_IP, IP_TOS, &arrival->tos, sizeof(arrival->tos));
    }
}
