/* options.c - socket options. A socket remembers every option, but only
 * SO_LINGER, SO_RCVTIMEO and SO_SNDTIMEO have an effect. */
#define _GNU_SOURCE
#include "sim/programs/kernel/kernel_in.h"

#include <sys/socket.h>

#define OPTION_BYTES_MAX 256u

static const struct socket_option *option_of(const struct socket *socket, int level, int name)
{
    for (uint32_t i = 0; i < socket->option_count; i++) {
        if (socket->options[i].level == level && socket->options[i].name == name) {
            return &socket->options[i];
        }
    }
    return NULL;
}

const void *options_find(const struct socket *socket, int level, int name)
{
    const struct socket_option *option = option_of(socket, level, name);

    return option == NULL ? NULL : option->value;
}

HANDLER(setsockopt)
{
    struct object *object;
    int64_t result = socket_find(thread, &object);
    struct socket_option option = {
        .level = arg_int(thread, 1), .name = arg_int(thread, 2), .len = (uint32_t)arg(thread, 4)};
    const struct socket_option *old;
    struct socket *socket;

    if (result != 0) {
        return result;
    }
    socket = object->socket;
    old = option_of(socket, option.level, option.name);
    if (option.level == IPPROTO_IPV6 || option.len > sizeof(option.value) ||
        (old == NULL && socket->option_count == SOCKET_OPTIONS_MAX)) {
        return -ENOPROTOOPT;
    }
    if (!tracee_read(thread->tracee, arg(thread, 3), option.value, option.len)) {
        return -EFAULT;
    }
    socket->options[old == NULL ? socket->option_count++ : old - socket->options] = option;
    return 0;
}

/* Returns false unless the model itself knows this option of SOL_SOCKET. */
static bool option_compute(struct object *object, int name, int *value)
{
    const struct socket *socket = object->socket;

    switch (name) {
    case SO_ERROR:
        *value = object->error;
        object->error = 0;
        return true;
    case SO_TYPE:
        *value = socket->type;
        return true;
    case SO_DOMAIN:
        *value = socket->domain;
        return true;
    case SO_PROTOCOL:
        *value = object->kind == OBJECT_SOCKET ? IPPROTO_TCP : 0;
        return true;
    case SO_ACCEPTCONN:
        *value = socket->state == SOCKET_LISTENS;
        return true;
    case SO_SNDBUF:
    case SO_RCVBUF:
        *value = SEND_LOW_MARK;
        return true;
    default:
        return false;
    }
}

HANDLER(getsockopt)
{
    const int level = arg_int(thread, 1);
    const int name = arg_int(thread, 2);
    const uint64_t value_at = arg(thread, 3);
    const uint64_t len_at = arg(thread, 4);
    struct object *object;
    int64_t result = socket_find(thread, &object);
    uint8_t value[OPTION_BYTES_MAX] = {0};
    const struct socket_option *option;
    socklen_t len = sizeof(value);
    socklen_t room;
    int number;

    if (result != 0) {
        return result;
    }
    if (!tracee_read(thread->tracee, len_at, &room, sizeof(room))) {
        return -EFAULT;
    }
    option = option_of(object->socket, level, name);
    if (level == SOL_SOCKET && option_compute(object, name, &number)) {
        memcpy(value, &number, sizeof(number));
        len = sizeof(number);
    } else if (option != NULL) {
        memcpy(value, option->value, option->len);
        len = option->len;
    }
    len = room < len ? room : len;
    if (!tracee_write(thread->tracee, value_at, value, len)) {
        return -EFAULT;
    }
    return thread_put(thread, len_at, &len, sizeof(len));
}
