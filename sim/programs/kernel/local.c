/* local.c - Unix sockets, which reach only the processes of one program.
 *
 * Source of the errors and their order: Linux net/unix/af_unix.c. */
#include "sim/programs/kernel/kernel_in.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/syscall.h>

#define DATAGRAMS_MAX 10u /* the default of max_dgram_qlen */
#define PATH_AT       offsetof(struct sockaddr_un, sun_path)

/* ---- names ---- */

static bool address_is_valid(const struct address *address)
{
    return address->len > PATH_AT && address->len <= sizeof(address->local) &&
           address->local.sun_family == AF_UNIX;
}

/* An abstract name begins with a zero, and each type of socket has its own. */
static struct object *local_named(const struct kernel *kernel, int type, const struct address *name,
                                  const struct stat *file)
{
    for (struct list *at = kernel->objects.next; at != &kernel->objects; at = at->next) {
        const struct socket *socket = LIST_ITEM(at, struct object, link)->socket;

        if (socket != NULL && socket->bound &&
            (file != NULL ? socket->device == file->st_dev && socket->inode == file->st_ino
                          : socket->type == type && socket->name.len == name->len &&
                                memcmp(&socket->name.local, &name->local, name->len) == 0)) {
            return LIST_ITEM(at, struct object, link);
        }
    }
    return NULL;
}

/* Linux reads the path where the program has it, which is at `at` + PATH_AT. */
static int64_t local_file(struct thread *thread, const struct address *name, uint64_t at,
                          bool creates, struct stat *file)
{
    char path[sizeof(name->local.sun_path) + 1];

    if (!tracee_read_string(thread->tracee, at + PATH_AT, path, sizeof(path)) ||
        strlen(path) > name->len - PATH_AT) {
        return unsupported(thread, EINVAL, "the path of a socket without a final zero", NO_ADVICE);
    }
    return paths_find_socket(thread, at + PATH_AT, creates, file);
}

static int64_t local_find(struct thread *thread, int type, const struct address *name, uint64_t at,
                          struct object **found)
{
    const bool abstract = name->local.sun_path[0] == 0;
    struct stat file = {0};
    int64_t result = address_is_valid(name) ? 0 : -EINVAL;

    if (result == 0 && !abstract) {
        result = local_file(thread, name, at, false, &file);
    }
    if (result != 0) {
        return result;
    }
    *found = local_named(thread->kernel, type, name, abstract ? NULL : &file);
    if (*found == NULL) {
        return -ECONNREFUSED;
    }
    return (*found)->socket->type == type ? 0 : -EPROTOTYPE;
}

int64_t local_bind(struct thread *thread, struct object *object, const struct address *address)
{
    struct socket *socket = object->socket;
    struct address name = *address;
    struct stat file = {0};

    if (name.len == PATH_AT && name.local.sun_family == AF_UNIX) { /* "Autobind" in unix(7) */
        struct text digits;

        if (socket->name.len > 0) {
            return 0;
        }
        text_init(&digits, name.local.sun_path + 1, sizeof(name.local.sun_path) - 1);
        text_format(&digits, "%x", 0x10000u + thread->kernel->socket_names++ % 0xf0000u);
        name.len += 1 + (uint32_t)digits.len;
    }
    if (!address_is_valid(&name) || socket->name.len > 0) {
        return -EINVAL;
    }
    if (name.local.sun_path[0] != 0) {
        const int64_t result = local_file(thread, &name, arg(thread, 1), true, &file);

        if (result != 0) {
            return result == -EEXIST ? -EADDRINUSE : result;
        }
        name.len = (uint32_t)(PATH_AT + strnlen(name.local.sun_path, name.len - PATH_AT) + 1);
    } else if (local_named(thread->kernel, socket->type, &name, NULL) != NULL) {
        return -EADDRINUSE;
    }
    socket->name = name;
    socket->bound = true;
    socket->device = file.st_dev;
    socket->inode = file.st_ino;
    return 0;
}

/* ---- connections ---- */

struct credentials local_credentials(struct thread *thread)
{
    const struct tracee_ids ids = tracee_get_ids(thread->tracee);

    return (struct credentials){(uint32_t)thread_id(thread->process->first), ids.user,
                                ids.user_group};
}

static void local_attach(struct object *object, struct object *peer)
{
    object->peer = peer;
    object->socket->phase = PHASE_CONNECTED;
    object->socket->peer_name = peer->socket->name;
    object->socket->other = peer->socket->own;
}

int64_t local_listen(struct thread *thread, struct object *object)
{
    if (!object->socket->bound || object->socket->phase == PHASE_CONNECTED) {
        return -EINVAL;
    }
    object->socket->state = SOCKET_LISTENS;
    object->socket->own = local_credentials(thread);
    object->socket->other = object->socket->own;
    return 0;
}

/* A datagram socket that has a peer takes nothing from others. */
static bool local_refuses(const struct object *target, const struct object *object)
{
    return target->socket->phase == PHASE_CONNECTED && target->peer != object;
}

int64_t local_connect(struct thread *thread, struct object *object, const struct address *address)
{
    struct socket *socket = object->socket;
    struct object *target;
    struct object *accepted;
    int64_t result;

    socket->awaited = NULL;
    if (socket->type == SOCK_DGRAM && address->len >= PATH_AT && address->local.sun_family == 0) {
        object->peer = NULL;
        socket->phase = PHASE_UNCONNECTED;
        return 0;
    }
    result = local_find(thread, socket->type, address, arg(thread, 1), &target);
    if (result != 0) {
        return result;
    }
    if (socket->type == SOCK_DGRAM) {
        if (local_refuses(target, object)) {
            return -EPERM;
        }
        local_attach(object, target);
        return 0;
    }
    if (target->socket->state != SOCKET_LISTENS || target->in_ended) {
        return -ECONNREFUSED;
    }
    if (socket->phase == PHASE_CONNECTED || socket->state == SOCKET_LISTENS) {
        return socket->state == SOCKET_LISTENS ? -EINVAL : -EISCONN;
    }
    if (port_backlog_room(target) <= 0) {
        result = socket_wait(thread, object, POLLOUT, 0);
        socket->awaited = result == CALL_WAITS ? target : NULL;
        return result;
    }
    accepted = socket_make(thread->kernel, OBJECT_PACKETS, AF_UNIX, socket->type);
    accepted->socket->name = target->socket->name;
    accepted->socket->own = target->socket->own;
    socket->own = local_credentials(thread);
    local_attach(object, accepted);
    local_attach(accepted, object);
    accepted->users++;
    list_push(&target->socket->backlog, &accepted->member);
    target->socket->backlog_count++;
    object_touch(thread->kernel, target);
    object_touch(thread->kernel, object);
    return 0;
}

HANDLER(socketpair)
{
    const int domain = arg_int(thread, 0);
    const int flags = arg_int(thread, 1) & (SOCK_NONBLOCK | SOCK_CLOEXEC);
    const int type = arg_int(thread, 1) & ~flags;
    const uint64_t numbers_at = arg(thread, 3);
    const struct tracee_call stand_ins = {
        SYS_socketpair,
        {AF_UNIX, (uint64_t)(SOCK_DGRAM | (flags & SOCK_CLOEXEC)), arg(thread, 2), numbers_at}};
    struct object *ends[2];
    int numbers[2];
    int64_t result;

    if (type < 0 || type > SOCK_PACKET) {
        return -EINVAL;
    }
    if (domain != AF_UNIX) {
        return domain == AF_INET || domain == AF_INET6 ? -EOPNOTSUPP : -EAFNOSUPPORT;
    }
    if (type == 0 || type == SOCK_RDM || type > SOCK_SEQPACKET) {
        return -ESOCKTNOSUPPORT;
    }
    result = tracee_substitute(thread->tracee, &stand_ins);
    if (result != 0 || !tracee_read(thread->tracee, numbers_at, numbers, sizeof(numbers))) {
        return result;
    }
    for (int i = 0; i < 2; i++) {
        ends[i] = socket_make(thread->kernel, OBJECT_PACKETS, AF_UNIX, type);
        ends[i]->flags |= flags & O_NONBLOCK;
        ends[i]->socket->own = i == 0 ? local_credentials(thread) : ends[0]->socket->own;
        descriptor_set(thread->kernel, thread->process, numbers[i], ends[i]);
    }
    local_attach(ends[0], ends[1]);
    local_attach(ends[1], ends[0]);
    return 0;
}

/* Tell the sockets that send to this one, or wait for it. */
static void local_notify(struct kernel *kernel, const struct object *object, bool closes)
{
    for (struct list *at = kernel->objects.next; at != &kernel->objects; at = at->next) {
        struct object *other = LIST_ITEM(at, struct object, link);

        if (other->socket != NULL && (other->peer == object || other->socket->awaited == object)) {
            object_touch(kernel, other);
            other->peer = closes && other->peer == object ? NULL : other->peer;
            other->socket->awaited = NULL;
        }
    }
}

void local_taken(struct kernel *kernel, const struct object *object)
{
    if (object->socket->type != SOCK_DGRAM && object->peer != NULL) {
        object_touch(kernel, object->peer);
    } else if (object->socket->domain == AF_UNIX) {
        local_notify(kernel, object, false);
    }
}

void local_close(struct kernel *kernel, struct object *object)
{
    struct socket *socket = object->socket;

    if (socket->type != SOCK_DGRAM && object->peer != NULL) {
        object->peer->in_ended = true;
        object->peer->out_ended = true;
        if (socket->packet_count > 0 || !list_empty(&object->member)) { /* never accepted */
            object->peer->error = ECONNRESET;
        }
    }
    local_notify(kernel, object, true);
    while (!list_empty(&socket->backlog)) {
        object_release(kernel, LIST_ITEM(socket->backlog.next, struct object, member));
    }
    packets_clear(kernel, socket, true);
}

/* ---- sending ---- */

static uint32_t local_capacity(const struct socket *socket)
{
    return (uint32_t)(socket->options.send_bytes != 0 ? socket->options.send_bytes
                                                      : SOCKET_BUFFER_BYTES);
}

static bool local_is_crowded(const struct object *target, const struct object *object)
{
    return target->socket->type == SOCK_DGRAM && target->peer != object &&
           target->socket->packet_count > DATAGRAMS_MAX;
}

bool local_is_writable(const struct object *object)
{
    const struct object *peer = object->peer;

    return object->socket->awaited == NULL &&
           (peer == NULL || (!local_is_crowded(peer, object) &&
                             peer->socket->packet_bytes <= local_capacity(object->socket) / 4));
}

static int64_t local_target(struct thread *thread, struct object *object,
                            const struct transfer *transfer, struct object **target)
{
    struct socket *socket = object->socket;
    const int error = socket->type == SOCK_SEQPACKET ? object->error : 0;

    *target = object->peer;
    if (transfer->address.len > 0 && socket->type == SOCK_DGRAM) {
        return local_find(thread, SOCK_DGRAM, &transfer->address,
                          (uintptr_t)transfer->message.msg_name, target);
    }
    if (transfer->address.len > 0 && socket->type == SOCK_STREAM) {
        return socket->phase == PHASE_CONNECTED ? -EISCONN : -EOPNOTSUPP;
    }
    if (error != 0) {
        object->error = 0;
        return -error;
    }
    if (socket->phase != PHASE_CONNECTED) {
        return -ENOTCONN;
    }
    if (*target == NULL && socket->type == SOCK_DGRAM) {
        socket->phase = PHASE_UNCONNECTED;
        return -ECONNREFUSED;
    }
    return *target == NULL ? -EPIPE : 0;
}

int64_t local_send(struct thread *thread, struct object *object, const struct transfer *transfer)
{
    struct socket *socket = object->socket;
    const uint32_t capacity = local_capacity(socket);
    struct object *target;
    const int64_t result = local_target(thread, object, transfer, &target);
    size_t len = transfer->len;

    if (result != 0) {
        return result;
    }
    if (socket->type != SOCK_STREAM && len > capacity - 32) {
        return -EMSGSIZE;
    }
    if (object->out_ended || target->in_ended) {
        return -EPIPE;
    }
    if (local_refuses(target, object)) {
        return -EPERM;
    }
    if (socket->type == SOCK_STREAM && len == 0) {
        return 0;
    }
    if (target->socket->packet_bytes >= capacity || local_is_crowded(target, object)) {
        socket->awaited = target == object->peer ? NULL : target;
        return -EAGAIN;
    }
    if (socket->type == SOCK_STREAM && len > capacity / 2) {
        len = capacity / 2;
    }
    return packets_send(thread, target, transfer, len, &socket->name);
}
