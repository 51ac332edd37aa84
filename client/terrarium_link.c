/* terrarium_link.c - the socket of a client: resolves names, connects, reads, writes.
 *
 * Each name is resolved in a thread of its own, since that may take any time. If the result is no
 * longer needed, that thread frees it. All addresses of a name are tried in turn. */
#include "base/ensure.h"
#include "base/text.h"
#include "client/terrarium_state.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#define READ_BYTES (64u << 10)

struct terrarium_lookup {
    char host[256], port[16];
    int wake_fd; /* a dup, since the client may be closed before the lookup finishes */
    pthread_mutex_t lock;
    bool done, abandoned;
    struct addrinfo *found; /* NULL: no such name */
};

/* ---- names ---- */

static void lookup_free(struct terrarium_lookup *lookup)
{
    if (lookup->found != NULL) {
        freeaddrinfo(lookup->found);
    }
    if (lookup->wake_fd >= 0) {
        close(lookup->wake_fd);
    }
    pthread_mutex_destroy(&lookup->lock);
    free(lookup);
}

static int lookup_do(struct terrarium_lookup *lookup, int flags, struct addrinfo **found)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV | flags};

    *found = NULL;
    return getaddrinfo(lookup->host, lookup->port, &hints, found);
}

static void *lookup_run(void *argument)
{
    struct terrarium_lookup *lookup = argument;
    struct addrinfo *found;
    uint64_t one = 1;
    bool abandoned;

    (void)lookup_do(lookup, 0, &found);
    pthread_mutex_lock(&lookup->lock);
    lookup->found = found;
    lookup->done = true;
    abandoned = lookup->abandoned;
    if (!abandoned) {
        (void)!write(lookup->wake_fd, &one, sizeof one);
    }
    pthread_mutex_unlock(&lookup->lock);
    if (abandoned) {
        lookup_free(lookup);
    }
    return NULL;
}

/* Split "host:port" or "[v6]:port", as the protocol client gives it. */
static bool lookup_split(struct terrarium_lookup *lookup, struct span address)
{
    struct text host;
    struct text port;
    struct span name;
    struct span number;

    if (!text_split_address(address, &name, &number)) {
        return false;
    }
    text_init(&host, lookup->host, sizeof lookup->host);
    text_span(&host, name);
    text_init(&port, lookup->port, sizeof lookup->port);
    text_span(&port, number);
    return !host.cut && !port.cut;
}

/* False: no thread could be started. */
static bool lookup_start(struct terrarium *client, struct terrarium_lookup *lookup)
{
    pthread_attr_t attributes;
    pthread_t thread;
    bool started;

    lookup->wake_fd = dup(client->wake_fd);
    if (lookup->wake_fd < 0 || pthread_attr_init(&attributes) != 0) {
        return false;
    }
    (void)pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
    started = pthread_create(&thread, &attributes, lookup_run, lookup) == 0;
    (void)pthread_attr_destroy(&attributes);
    return started;
}

static struct terrarium_lookup *lookup_make(struct terrarium *client, struct span address)
{
    struct terrarium_lookup *lookup = calloc(1, sizeof *lookup);

    if (lookup == NULL) {
        return NULL;
    }
    lookup->wake_fd = -1;
    pthread_mutex_init(&lookup->lock, NULL);
    if (!lookup_split(lookup, address)) {
        lookup_free(lookup);
        return NULL;
    }
    if (lookup_do(lookup, AI_NUMERICHOST, &lookup->found) == 0) {
        lookup->done = true;
    } else if (!lookup_start(client, lookup)) {
        lookup_free(lookup);
        return NULL;
    }
    return lookup;
}

static bool lookup_is_done(struct terrarium_lookup *lookup)
{
    bool done;

    pthread_mutex_lock(&lookup->lock);
    done = lookup->done;
    pthread_mutex_unlock(&lookup->lock);
    return done;
}

static void lookup_abandon(struct terrarium_lookup *lookup)
{
    bool done;

    pthread_mutex_lock(&lookup->lock);
    done = lookup->done;
    lookup->abandoned = true;
    pthread_mutex_unlock(&lookup->lock);
    if (done) {
        lookup_free(lookup);
    }
}

static const struct addrinfo *lookup_at(const struct terrarium_lookup *lookup, uint32_t index)
{
    const struct addrinfo *at = lookup->found;

    while (at != NULL && index > 0) {
        at = at->ai_next;
        index--;
    }
    return at;
}

/* ---- dialing ---- */

void terrarium_link_init(struct terrarium *client)
{
    client->link = (struct terrarium_link){.fd = -1};
    bytes_init(&client->link.out, &client->mem);
}

static void link_reset(struct terrarium_link *link)
{
    if (link->fd >= 0) {
        close(link->fd);
    }
    if (link->lookup != NULL) {
        lookup_abandon(link->lookup);
    }
    link->fd = -1;
    link->lookup = NULL;
    link->conn = 0;
    link->dialing = false;
    link->connecting = false;
    link->in_len = 0;
    link->out_sent = 0;
    bytes_clear(&link->out);
}

void terrarium_link_drop(struct terrarium *client)
{
    link_reset(&client->link);
    free(client->link.in);
    client->link.in = NULL;
    client->link.in_room = 0;
}

void terrarium_link_dial(struct terrarium *client, uint32_t conn, struct span address)
{
    struct terrarium_link *link = &client->link;

    link_reset(link);
    link->conn = conn;
    link->dialing = true; /* terrarium_link_ready continues */
    link->address = 0;
    link->lookup = lookup_make(client, address);
}

static void link_lost(struct terrarium *client, enum err err)
{
    struct input in = {.kind = IN_CLOSED};

    in.closed.conn = client->link.conn;
    in.closed.err = err;
    link_reset(&client->link);
    terrarium_step(client, &in);
}

static void link_opened(struct terrarium *client)
{
    struct input in = {.kind = IN_OPENED};
    struct terrarium_link *link = &client->link;

    link->dialing = false;
    link->connecting = false;
    lookup_free(link->lookup);
    link->lookup = NULL;
    in.opened.conn = link->conn;
    terrarium_step(client, &in);
}

/* Begin to connect to the next address; false when there is none left. */
static bool link_try(struct terrarium_link *link)
{
    const struct addrinfo *address;
    int one = 1;

    while ((address = lookup_at(link->lookup, link->address)) != NULL) {
        link->address++;
        link->fd = socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        if (link->fd < 0) {
            continue;
        }
        (void)setsockopt(link->fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
        if (connect(link->fd, address->ai_addr, address->ai_addrlen) == 0 || errno == EINPROGRESS) {
            link->connecting = true;
            return true;
        }
        close(link->fd);
        link->fd = -1;
    }
    return false;
}

/* The connect has succeeded or failed. */
static void link_connected(struct terrarium *client)
{
    struct terrarium_link *link = &client->link;
    socklen_t len = sizeof(int);
    int error = 0;

    if (getsockopt(link->fd, SOL_SOCKET, SO_ERROR, &error, &len) == 0 && error == 0) {
        link_opened(client);
        return;
    }
    close(link->fd);
    link->fd = -1;
    link->connecting = false;
}

/* ---- reading and writing ---- */

void terrarium_link_send(struct terrarium *client, uint32_t conn, struct span bytes)
{
    struct terrarium_link *link = &client->link;

    if (conn != link->conn || link->fd < 0) {
        return;
    }
    bytes_raw(&link->out, bytes.at, bytes.len);
    client->fatal = client->fatal || link->out.failed;
}

/* False: the connection is broken. */
static bool link_write(struct terrarium_link *link)
{
    while (link->out_sent < link->out.len) {
        ssize_t sent = send(link->fd, link->out.at + link->out_sent, link->out.len - link->out_sent,
                            MSG_NOSIGNAL);

        if (sent < 0) {
            return errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR;
        }
        link->out_sent += (size_t)sent;
    }
    bytes_clear(&link->out);
    link->out_sent = 0;
    return true;
}

void terrarium_link_flush(struct terrarium *client)
{
    struct terrarium_link *link = &client->link;

    if (link->fd >= 0 && !link->dialing && link->out.len > 0 && !link_write(link)) {
        link_lost(client, ERR_IO);
    }
}

void terrarium_link_close(struct terrarium *client, uint32_t conn, bool abort)
{
    struct terrarium_link *link = &client->link;
    struct linger none = {.l_onoff = 1, .l_linger = 0};

    if (conn != link->conn) {
        return;
    }
    if (link->fd >= 0 && !link->dialing) {
        if (abort) {
            (void)setsockopt(link->fd, SOL_SOCKET, SO_LINGER, &none, sizeof none);
        } else {
            (void)link_write(link);
        }
    }
    link_reset(link);
}

/* Pass received bytes to the protocol client. */
static void link_offer(struct terrarium *client)
{
    struct terrarium_link *link = &client->link;
    struct input in = {.kind = IN_BYTES};
    uint32_t conn = link->conn;

    in.bytes.conn = conn;
    in.bytes.span = span_make(link->in, link->in_len);
    terrarium_step(client, &in);
    if (link->conn == conn && client->fx.taken > 0) {
        size_t taken = (size_t)client->fx.taken;

        ENSURE(taken <= link->in_len);
        memmove(link->in, link->in + taken, link->in_len - taken);
        link->in_len -= taken;
    }
}

static void link_read(struct terrarium *client)
{
    struct terrarium_link *link = &client->link;
    ssize_t got;

    if (link->in_room - link->in_len < READ_BYTES / 2) {
        size_t capacity = link->in_room == 0 ? READ_BYTES : link->in_room * 2;
        uint8_t *grown = realloc(link->in, capacity);

        if (grown == NULL) {
            client->fatal = true;
            return;
        }
        link->in = grown;
        link->in_room = capacity;
    }
    got = recv(link->fd, link->in + link->in_len, link->in_room - link->in_len, 0);
    if (got > 0) {
        link->in_len += (size_t)got;
        link_offer(client);
    } else if (got == 0) {
        link_lost(client, ERR_OK);
    } else if (errno != EAGAIN && errno != EWOULDBLOCK && errno != EINTR) {
        link_lost(client, ERR_IO);
    }
}

bool terrarium_link_wants(struct terrarium *client, bool paused, struct pollfd *wanted)
{
    struct terrarium_link *link = &client->link;
    bool writes = link->connecting || link->out_sent < link->out.len;

    *wanted = (struct pollfd){.fd = link->fd};
    if (link->fd < 0) {
        return false;
    }
    wanted->events = (short)((writes ? POLLOUT : 0) | (paused || link->connecting ? 0 : POLLIN));
    return true;
}

void terrarium_link_ready(struct terrarium *client, int events)
{
    struct terrarium_link *link = &client->link;

    if (link->connecting && events != 0) {
        link_connected(client);
    } else if (link->fd >= 0 && !link->dialing && (events & (POLLIN | POLLHUP | POLLERR)) != 0) {
        link_read(client);
    }
    if (!link->dialing || link->connecting) {
        return;
    }
    if (link->lookup == NULL || (lookup_is_done(link->lookup) && !link_try(link))) {
        link_lost(client, ERR_REFUSED);
    }
}
