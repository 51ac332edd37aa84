/* names.h - private to live/: resolves host names.
 *
 * A lookup can take half a minute when name servers are down. Each name is therefore resolved in
 * its own thread, so that it delays no other name, and concurrent requests for a name share one
 * lookup. The last result is cached: if lookups are slow it is used immediately, and the next
 * result replaces it. live/README.md, "Names". */
#ifndef LIVE_NAMES_H
#define LIVE_NAMES_H

#include "base/list.h"

#include <stdint.h>
#include <uv.h>

#define NAMES_ADDRESSES_MAX 8u

struct live;
struct live_name;
struct names_queue;

struct addresses {
    uint32_t count;
    struct sockaddr_storage at[NAMES_ADDRESSES_MAX]; /* without a port */
};

/* A request for the addresses of a name. */
struct names_wait {
    struct list link; /* empty unless the request is waiting */
    void (*then)(struct names_wait *wait);
    int status; /* 0, or an error of libuv */
    struct addresses found;
};

struct names {
    struct list all;    /* struct live_name, least recently used first */
    uint32_t count;     /* length of `all` */
    uv_async_t answers; /* signalled when a thread has a result */
    uv_timer_t late;    /* runs while a waiting request could use a cached result */
    struct names_queue *queue;
};

void names_open(struct live *live);
/* Call when no request is waiting. Threads with a lookup in progress exit by themselves. */
void names_close(struct live *live);

/* Resolve a name or parse a numeric address. Returns true if `wait` has the result now; otherwise
 * wait->then is called later. */
bool names_find(struct live *live, const char *host, struct names_wait *wait);
/* Cancel the request. */
void names_leave(struct names_wait *wait);
/* `address` accepted a connection: return it first for `host` from now on. */
void names_prefer(struct live *live, const char *host, const struct sockaddr_storage *address);
/* Drop the cached addresses, which were wrong. The next request waits for a new lookup. */
void names_forget(struct live *live, const char *host);

/* Set the port; returns the address length for system calls. */
socklen_t address_set_port(struct sockaddr_storage *address, int port);
int address_port(const struct sockaddr_storage *address);
bool address_equal(const struct sockaddr_storage *a, const struct sockaddr_storage *b);
/* Turn an IPv4 address that an IPv6 socket has reported back into one of its own family. */
void address_simplify(struct sockaddr_storage *address);
/* Add an address, unless it is there already or the list is full. */
void addresses_add(struct addresses *addresses, const struct sockaddr_storage *address);
bool addresses_have(const struct addresses *addresses, const struct sockaddr_storage *address);
bool address_is_loopback(const struct sockaddr_storage *address);

#endif
