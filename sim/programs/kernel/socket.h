/* socket.h - the sockets of the kernel model. Include kernel_in.h instead of this file. */
#ifndef SIM_PROGRAMS_KERNEL_SOCKET_H
#define SIM_PROGRAMS_KERNEL_SOCKET_H

#include "base/list.h"
#include "sim/programs/kernel/kernel.h"

#include <netinet/in.h>

struct kernel;
struct object;
struct thread;
struct transfer;

enum socket_state {
    SOCKET_FRESH,
    SOCKET_LISTENS,
    SOCKET_DIALS,
    SOCKET_OPEN,
    SOCKET_ENDED /* the world has no connection for it any more */
};
#define SOCKET_OPTIONS_MAX 24u
struct socket_option {
    int level, name;
    uint32_t len;
    uint8_t value[16];
};
struct socket {
    enum socket_state state;
    int domain, type;
    uint32_t conn;
    struct sockaddr_in local, remote;
    struct list backlog; /* of a listener: connections that it has not accepted */
    uint64_t dial_ns;
    size_t unsent;  /* bytes sent since the connection was last known to be drained */
    bool reported;  /* connect has returned its result */
    bool throttled; /* too much input is unread */
    bool probe;
    struct socket_option options[SOCKET_OPTIONS_MAX];
    uint32_t option_count;
};

/* The socket that the first argument of the call names. Returns 0 or -errno. */
int64_t socket_find(const struct thread *thread, struct object **object);
int64_t socket_put_address(const struct thread *thread, uint64_t at, uint64_t len_at,
                           const struct sockaddr_in *address);
/* Wait until the object has these events, unless it or `flags` forbid that. */
int64_t socket_wait(struct thread *thread, struct object *object, uint32_t events, int flags);
int64_t socket_send_unusable(struct thread *thread, const struct object *object);
/* The simulated host at an address; SIM_NONE if there is none. */
uint32_t network_find(const struct kernel *kernel, struct in_addr address);
struct in_addr network_address(uint32_t process);
bool network_is_loopback(struct in_addr address);
void network_hosts(const struct kernel *kernel, struct bytes *out);
void network_input(struct kernel *kernel, const struct input *in);
void network_probe(struct kernel *kernel, const struct input *in);
uint32_t network_ready(const struct object *object);
int64_t network_listen(struct kernel *kernel, struct object *object);
void network_dial(struct kernel *kernel, struct object *object, uint32_t host);
int64_t network_send(struct thread *thread, struct object *object, const struct transfer *transfer);
/* The program has read from the socket. */
void network_taken(struct kernel *kernel, struct object *object);
void network_close(struct kernel *kernel, struct object *object);
/* The value of an option that the program has set; NULL if it has not. */
const void *options_find(const struct socket *socket, int level, int name);
int64_t options_interfaces(struct thread *thread);

#endif
