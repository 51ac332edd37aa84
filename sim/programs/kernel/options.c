/* options.c - socket options. Each is modelled, harmless for a stated reason, or unsupported.
 *
 * Source of the ranges and errors: Linux net/core/sock.c, sk_setsockopt, and net/ipv4/tcp.c,
 * do_tcp_setsockopt. */
#define _GNU_SOURCE
#include "sim/programs/kernel/kernel_in.h"

#include "base/array.h"
#include "base/minmax.h"

#include <limits.h>
#include <netinet/tcp.h>
#include <netinet/udp.h>
#include <stddef.h>
#include <sys/socket.h>
#include <sys/time.h>

#define SEND_BYTES_MIN     4608
#define RECEIVE_BYTES_MIN  2304
#define RECEIVE_BYTES_IDLE 131072
#define SEGMENT_BYTES      1448u

/* An option whose value is an int. Without a range, it is a flag. */
struct option {
    int level, name;
    int first, least, most;
    size_t offset; /* in struct socket_options, for a modelled one */
};

#define AT(member) .offset = offsetof(struct socket_options, member)
static const struct option modelled[] = {
    {SOL_SOCKET, SO_REUSEADDR, AT(reuse_address)},
    {SOL_SOCKET, SO_REUSEPORT, AT(reuse_port)},
    {SOL_SOCKET, SO_KEEPALIVE, AT(keepalive)},
    {SOL_SOCKET, SO_PASSCRED, AT(pass_credentials)},
    {SOL_SOCKET, SO_TIMESTAMP, AT(timestamp)},
    {SOL_SOCKET, SO_TIMESTAMPNS, AT(timestamp_ns)},
    {SOL_IP, IP_FREEBIND, AT(free_bind)},
    {SOL_IP, IP_PKTINFO, AT(packet_info)},
    {SOL_IP, IP_RECVTOS, AT(receive_tos)},
    {SOL_IP, IP_RECVTTL, AT(receive_ttl)},
    {SOL_IP, IP_TOS, 0, INT_MIN, INT_MAX, AT(tos)},
    {SOL_IPV6, IPV6_V6ONLY, AT(ipv6_only)},
    {SOL_IPV6, IPV6_FREEBIND, AT(free_bind)},
    {SOL_IPV6, IPV6_RECVPKTINFO, AT(ipv6_packet_info)},
    {SOL_TCP, TCP_KEEPIDLE, 7200, 1, 32767, AT(keep_idle_s)},
    {SOL_TCP, TCP_KEEPINTVL, 75, 1, 32767, AT(keep_interval_s)},
    {SOL_TCP, TCP_KEEPCNT, 9, 1, 127, AT(keep_count)},
    {SOL_TCP, TCP_SYNCNT, 6, 1, 127, AT(syn_retries)},
    {SOL_TCP, TCP_USER_TIMEOUT, 0, 0, INT_MAX, AT(user_timeout_ms)},
};
#undef AT

#define FLAG(option_level, option_name, value) {option_level, option_name, value, 0, 0, 0}
#define NUMBER(option_level, option_name, value, from, to) \
    {option_level, option_name, value, from, to, 0}
/* These are remembered, and have no effect. */
static const struct option harmless[] = {
    /* They choose when and in what pieces data leaves. The model sends at once, and the delays of a
     * link cover the rest. */
    FLAG(SOL_TCP, TCP_NODELAY, 0),
    FLAG(SOL_TCP, TCP_CORK, 0),
    FLAG(SOL_TCP, TCP_QUICKACK, 1),
    NUMBER(SOL_TCP, TCP_MAXSEG, 536, 0, 32767),
    NUMBER(SOL_TCP, TCP_WINDOW_CLAMP, 0, INT_MIN, INT_MAX),
    NUMBER(SOL_IP, IP_MTU_DISCOVER, IP_PMTUDISC_WANT, 0, IP_PMTUDISC_OMIT),
    /* They only save wake-ups or a round trip, so a program must also work without them. */
    NUMBER(SOL_TCP, TCP_DEFER_ACCEPT, 0, INT_MIN, INT_MAX),
    NUMBER(SOL_TCP, TCP_NOTSENT_LOWAT, 0, INT_MIN, INT_MAX),
    NUMBER(SOL_TCP, TCP_FASTOPEN, 0, 0, INT_MAX),
    NUMBER(SOL_TCP, TCP_FASTOPEN_CONNECT, 0, 0, 1),
    FLAG(SOL_UDP, UDP_GRO, 0),
    NUMBER(SOL_SOCKET, SO_BUSY_POLL, 0, 0, INT_MAX),
    NUMBER(SOL_SOCKET, SO_INCOMING_CPU, -1, INT_MIN, INT_MAX),
    /* They save ports, of which the model has enough. */
    FLAG(SOL_IP, IP_BIND_ADDRESS_NO_PORT, 0),
    NUMBER(SOL_TCP, TCP_LINGER2, 60, INT_MIN, INT_MAX),
    /* They concern routers, queues and ICMP, which the simulated network does not have. */
    FLAG(SOL_SOCKET, SO_DEBUG, 0),
    FLAG(SOL_SOCKET, SO_DONTROUTE, 0),
    NUMBER(SOL_SOCKET, SO_PRIORITY, 0, INT_MIN, INT_MAX),
    NUMBER(SOL_SOCKET, SO_MARK, 0, INT_MIN, INT_MAX),
    FLAG(SOL_SOCKET, SO_NO_CHECK, 0),
    NUMBER(SOL_IP, IP_TTL, 64, -1, 255),
    FLAG(SOL_IP, IP_RECVERR, 0),
    /* They concern multicast and urgent data, whose sending is reported as unsupported. */
    FLAG(SOL_SOCKET, SO_BROADCAST, 0),
    FLAG(SOL_SOCKET, SO_OOBINLINE, 0),
    FLAG(SOL_IP, IP_MULTICAST_LOOP, 1),
    FLAG(SOL_IP, IP_MULTICAST_ALL, 1),
    NUMBER(SOL_IP, IP_MULTICAST_TTL, 1, -1, 255),
    /* They concern packets of IPv6, which are never sent. */
    NUMBER(SOL_IPV6, IPV6_TCLASS, 0, -1, 255),
    NUMBER(SOL_IPV6, IPV6_UNICAST_HOPS, 64, -1, 255),
    NUMBER(SOL_IPV6, IPV6_MULTICAST_HOPS, 1, -1, 255),
    NUMBER(SOL_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_WANT, 0, IPV6_PMTUDISC_OMIT),
    FLAG(SOL_IPV6, IPV6_MULTICAST_LOOP, 1),
    FLAG(SOL_IPV6, IPV6_DONTFRAG, 0),
    FLAG(SOL_IPV6, IPV6_RECVERR, 0),
    FLAG(SOL_IPV6, IPV6_RECVTCLASS, 0),
    FLAG(SOL_IPV6, IPV6_RECVHOPLIMIT, 0),
};
#undef FLAG
#undef NUMBER
static_assert(ARRAY_COUNT(harmless) <= SOCKET_HARMLESS_MAX, "raise SOCKET_HARMLESS_MAX");

/* Names for the report. Other unsupported options appear there with their numbers. */
#define X(level, name) {level, name, #name}
static const struct {
    int level, name;
    const char *text;
} lacking[] = {
    X(SOL_SOCKET, SO_BINDTODEVICE), X(SOL_SOCKET, SO_ZEROCOPY), X(SOL_SOCKET, SO_ATTACH_FILTER),
    X(SOL_IP, IP_ADD_MEMBERSHIP),   X(SOL_IP, IP_MULTICAST_IF), X(SOL_IP, IP_TRANSPARENT),
    X(SOL_TCP, TCP_MD5SIG),         X(SOL_TCP, TCP_ULP),
};
#undef X

/* The arguments of both calls, with a copy of the value. */
struct request {
    int level, name;
    uint32_t len;
    union {
        int number;
        struct linger linger;
        struct timeval time;
        struct credentials credentials;
        struct tcp_info info;
        char text[16];
    } value;
};

static int *option_place(struct socket_options *options, int level, int name,
                         const struct option **option)
{
    for (uint32_t i = 0; i < ARRAY_COUNT(modelled); i++) {
        if (modelled[i].level == level && modelled[i].name == name) {
            *option = &modelled[i];
            return (int *)(void *)((uint8_t *)options + modelled[i].offset);
        }
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(harmless); i++) {
        if (harmless[i].level == level && harmless[i].name == name) {
            *option = &harmless[i];
            return &options->harmless[i];
        }
    }
    return NULL;
}

void options_init(struct socket_options *options)
{
    *options = (struct socket_options){.receive_low_bytes = 1,
                                       .receive_timeout_ns = NEVER,
                                       .send_timeout_ns = NEVER,
                                       .congestion = "cubic"};
    for (uint32_t i = 0; i < ARRAY_COUNT(modelled); i++) {
        memcpy((uint8_t *)options + modelled[i].offset, &modelled[i].first, sizeof(int));
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(harmless); i++) {
        options->harmless[i] = harmless[i].first;
    }
}

static int64_t option_lacks(struct thread *thread, const struct request *request)
{
    char buffer[64];
    struct text what;

    if (request->level == SOL_SOCKET && request->name == SO_INCOMING_NAPI_ID) { /* every JVM */
        return unsupported_probe(thread, ENOPROTOOPT, SIM_REFUSED_OPTION "SO_INCOMING_NAPI_ID",
                                 "kernels without busy polling lack it too");
    }
    if (request->level == SOL_UDP && request->name == UDP_SEGMENT) { /* QUIC libraries */
        return unsupported_probe(thread, ENOPROTOOPT, SIM_REFUSED_OPTION "UDP_SEGMENT",
                                 "kernels before 4.18 lack it too");
    }
    if (request->level == SOL_IPV6) {
        return ipv6_refuse(thread, ENOPROTOOPT);
    }
    if (request->level == SOL_TCP && request->name == TCP_INQ) { /* gRPC */
        return unsupported_probe(thread, ENOPROTOOPT, SIM_REFUSED_OPTION "TCP_INQ",
                                 "kernels before 4.18 lack it too");
    }
    text_init(&what, buffer, sizeof(buffer));
    for (uint32_t i = 0; i < ARRAY_COUNT(lacking); i++) {
        if (lacking[i].level == request->level && lacking[i].name == request->name) {
            text_format(&what, SIM_REFUSED_OPTION "%s", lacking[i].text);
        }
    }
    if (what.len == 0) {
        text_format(&what, "socket option %u of level %u", (unsigned)request->name,
                    (unsigned)request->level);
    }
    return unsupported(thread, ENOPROTOOPT, buffer, NO_ADVICE);
}

static bool option_level_fits(const struct object *object, int level)
{
    return level == SOL_SOCKET || (level == SOL_IP && object->socket->domain == AF_INET) ||
           (level == SOL_IPV6 && object->socket->ipv6) ||
           (level == SOL_TCP && object->kind == OBJECT_SOCKET) ||
           (level == IPPROTO_UDP && object->socket->domain == AF_INET &&
            object->socket->type == SOCK_DGRAM);
}

/* ---- setting ---- */

/* Linux doubles the size, to allow for its own overhead. */
static int option_buffer_bytes(int wanted, int least)
{
    const int bytes =
        2 * (wanted < 0 || wanted > SOCKET_BUFFER_BYTES ? SOCKET_BUFFER_BYTES : wanted);

    return MAX(bytes, least);
}

static int64_t option_set_timeout(const struct request *request, uint64_t *timeout_ns)
{
    const struct timeval time = request->value.time;

    if (request->len < sizeof(time)) {
        return -EINVAL;
    }
    if (time.tv_usec < 0 || time.tv_usec >= 1000000) {
        return -EDOM;
    }
    if (time.tv_sec < 0) {
        *timeout_ns = 0;
    } else if ((time.tv_sec == 0 && time.tv_usec == 0) || time.tv_sec > INT32_MAX) {
        *timeout_ns = NEVER;
    } else {
        *timeout_ns = (uint64_t)time.tv_sec * NS_PER_SECOND + (uint64_t)time.tv_usec * 1000;
    }
    return 0;
}

static int64_t option_set_listed(struct thread *thread, struct socket_options *options,
                                 const struct request *request)
{
    const int number = request->value.number;
    const struct option *option;
    int *place = option_place(options, request->level, request->name, &option);

    if (place == NULL) {
        return option_lacks(thread, request);
    }
    if (option->least == option->most) {
        *place = number != 0;
        return 0;
    }
    if (number < option->least || number > option->most) {
        return -EINVAL;
    }
    *place = number;
    return 0;
}

static int64_t option_set_socket(struct thread *thread, struct socket_options *options,
                                 const struct request *request)
{
    const int number = request->value.number;

    switch (request->name) {
    case SO_SNDBUF:
    case SO_SNDBUFFORCE:
        options->send_bytes = option_buffer_bytes(number, SEND_BYTES_MIN);
        return 0;
    case SO_RCVBUF:
    case SO_RCVBUFFORCE:
        options->receive_bytes = option_buffer_bytes(number, RECEIVE_BYTES_MIN);
        return 0;
    case SO_RCVLOWAT:
        options->receive_low_bytes = number == 0 ? 1 : option_buffer_bytes(number, 1) / 2;
        return 0;
    case SO_LINGER: /* with a time above 0, close does not wait for the data to arrive */
        if (request->len < sizeof(request->value.linger)) {
            return -EINVAL;
        }
        options->lingers = request->value.linger.l_onoff != 0;
        options->linger_s = options->lingers ? request->value.linger.l_linger : options->linger_s;
        return 0;
    case SO_RCVTIMEO:
        return option_set_timeout(request, &options->receive_timeout_ns);
    case SO_SNDTIMEO:
        return option_set_timeout(request, &options->send_timeout_ns);
    case SO_ERROR:
    case SO_TYPE:
    case SO_DOMAIN:
    case SO_PROTOCOL:
    case SO_ACCEPTCONN:
    case SO_SNDLOWAT:
        return -ENOPROTOOPT; /* they can only be read */
    default:
        return option_set_listed(thread, options, request);
    }
}

HANDLER(setsockopt)
{
    const uint64_t value_at = arg(thread, 3);
    const int len = arg_int(thread, 4);
    struct request request = {
        .level = arg_int(thread, 1), .name = arg_int(thread, 2), .len = (uint32_t)len};
    /* The links have no congestion, so the name of the algorithm is harmless. */
    const bool is_text = request.level == SOL_TCP && request.name == TCP_CONGESTION;
    const int least_len = is_text || request.level == SOL_IP ? 1 : (int)sizeof(int);
    struct socket_options *options;
    struct object *object;
    int64_t result = socket_find(thread, &object);

    if (result != 0) {
        return result;
    }
    if (!option_level_fits(object, request.level)) {
        return object->socket->domain == AF_INET ? -ENOPROTOOPT : -EOPNOTSUPP;
    }
    if (len < least_len ||
        (request.level == SOL_IPV6 && request.name == IPV6_V6ONLY && object->socket->has_port)) {
        return -EINVAL;
    }
    memset(&request.value, 0, sizeof(request.value));
    request.len = MIN(request.len, sizeof(request.value.time));
    if (!tracee_read(thread->tracee, value_at, &request.value, request.len)) {
        return -EFAULT;
    }
    options = &object->socket->options;
    if (is_text) {
        memcpy(options->congestion, request.value.text, sizeof(options->congestion) - 1);
        return 0;
    }
    result = request.level == SOL_SOCKET ? option_set_socket(thread, options, &request)
                                         : option_set_listed(thread, options, &request);
    network_configure(thread->kernel, object);
    thread->kernel->changed = true; /* other sizes may have made it ready */
    return result;
}

/* ---- getting ---- */

static int64_t option_give(struct request *request, int number)
{
    request->value.number = number;
    request->len = sizeof(number);
    return 0;
}

static int64_t option_give_timeout(struct request *request, uint64_t timeout_ns)
{
    if (timeout_ns != NEVER) {
        request->value.time = (struct timeval){(time_t)(timeout_ns / NS_PER_SECOND),
                                               (suseconds_t)(timeout_ns % NS_PER_SECOND / 1000)};
    }
    request->len = sizeof(request->value.time);
    return 0;
}

static int64_t option_get_listed(struct thread *thread, struct socket *socket,
                                 struct request *request)
{
    const struct option *option;
    const int *place = option_place(&socket->options, request->level, request->name, &option);

    return place == NULL ? option_lacks(thread, request) : option_give(request, *place);
}

static int64_t option_get_socket(struct thread *thread, struct object *object,
                                 struct request *request)
{
    const struct socket *socket = object->socket;
    const struct socket_options *options = &socket->options;
    const bool tcp = object->kind == OBJECT_SOCKET;
    const int error = object->error;

    switch (request->name) {
    case SO_ERROR:
        object->error = 0;
        return option_give(request, error);
    case SO_TYPE:
        return option_give(request, socket->type);
    case SO_DOMAIN:
        return option_give(request, socket->ipv6 ? AF_INET6 : socket->domain);
    case SO_PROTOCOL:
        if (socket->domain != AF_INET) {
            return option_give(request, 0);
        }
        return option_give(request, tcp ? IPPROTO_TCP : IPPROTO_UDP);
    case SO_ACCEPTCONN:
        return option_give(request, socket->state == SOCKET_LISTENS);
    case SO_SNDBUF:
        if (!tcp && options->send_bytes == 0) {
            return option_give(request, SOCKET_BUFFER_BYTES);
        }
        return option_give(request, (int)connection_send_bytes(socket));
    case SO_RCVBUF:
        if (options->receive_bytes == 0) {
            return option_give(request, tcp ? RECEIVE_BYTES_IDLE : SOCKET_BUFFER_BYTES);
        }
        return option_give(request, options->receive_bytes);
    case SO_RCVLOWAT:
        return option_give(request, options->receive_low_bytes);
    case SO_PEERCRED:
        request->value.credentials = socket->other.process != 0
                                         ? socket->other
                                         : (struct credentials){0, UINT32_MAX, UINT32_MAX};
        request->len = sizeof(request->value.credentials);
        return 0;
    case SO_SNDLOWAT:
        return option_give(request, 1);
    case SO_LINGER:
        request->value.linger = (struct linger){options->lingers, options->linger_s};
        request->len = sizeof(request->value.linger);
        return 0;
    case SO_RCVTIMEO:
        return option_give_timeout(request, options->receive_timeout_ns);
    case SO_SNDTIMEO:
        return option_give_timeout(request, options->send_timeout_ns);
    default:
        return option_get_listed(thread, object->socket, request);
    }
}

uint8_t options_tcp_state(const struct socket *socket)
{
    static const uint8_t states[] = {[SOCKET_CLOSED] = TCP_CLOSE,
                                     [SOCKET_LISTENS] = TCP_LISTEN,
                                     [SOCKET_DIALS] = TCP_SYN_SENT,
                                     [SOCKET_OPEN] = TCP_ESTABLISHED};

    if (socket->state == SOCKET_OPEN && (socket->fin_sent || socket->fin_received)) {
        return socket->fin_sent ? TCP_FIN_WAIT2 : TCP_CLOSE_WAIT;
    }
    return states[socket->state];
}

static int64_t option_get(struct thread *thread, struct object *object, struct request *request)
{
    struct socket *socket = object->socket;

    memset(&request->value, 0, sizeof(request->value));
    if (request->level == SOL_SOCKET) {
        return option_get_socket(thread, object, request);
    }
    if (request->level == SOL_IP && request->name == IP_OPTIONS) { /* no packet has any */
        request->len = 0;
        return 0;
    }
    if (request->level == SOL_TCP && request->name == TCP_CONGESTION) {
        memcpy(request->value.text, socket->options.congestion, sizeof(request->value.text));
        request->len = sizeof(request->value.text);
        return 0;
    }
    if (request->level == SOL_TCP && request->name == TCP_INFO) { /* its statistics stay 0 */
        request->value.info.tcpi_state = options_tcp_state(socket);
        request->value.info.tcpi_snd_mss = SEGMENT_BYTES;
        request->len = sizeof(request->value.info);
        return 0;
    }
    return option_get_listed(thread, socket, request);
}

HANDLER(getsockopt)
{
    const uint64_t value_at = arg(thread, 3);
    const uint64_t len_at = arg(thread, 4);
    struct request request = {.level = arg_int(thread, 1), .name = arg_int(thread, 2)};
    struct object *object;
    int64_t result = socket_find(thread, &object);
    int capacity;

    if (result != 0) {
        return result;
    }
    if (!option_level_fits(object, request.level)) {
        return -EOPNOTSUPP;
    }
    if (!tracee_read(thread->tracee, len_at, &capacity, sizeof(capacity))) {
        return -EFAULT;
    }
    if (capacity < 0) {
        return -EINVAL;
    }
    result = option_get(thread, object, &request);
    if (result != 0) {
        return result;
    }
    request.len = MIN(request.len, (uint32_t)capacity);
    if (!tracee_write(thread->tracee, value_at, &request.value, request.len)) {
        return -EFAULT;
    }
    return thread_put(thread, len_at, &request.len, sizeof(request.len));
}
