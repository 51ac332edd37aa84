/* proc_network.c - the lists of sockets in /proc/net. */
#define _GNU_SOURCE
#include "sim/programs/kernel/proc.h"

#include <netinet/tcp.h>
#include <stddef.h>

#define UNIX_ACCEPTS     0x10000u /* __SO_ACCEPTCON */
#define UNIX_UNCONNECTED 1u
#define UNIX_CONNECTED   3u

/* Source: Linux net/ipv4/tcp_ipv4.c, get_tcp4_sock, and net/ipv4/udp.c, udp4_format_sock. */
static void put_inet(const struct object *object, uint32_t user, FILE *out)
{
    const struct socket *socket = object->socket;
    const bool tcp = object->kind == OBJECT_SOCKET;
    const uint8_t udp_state = socket->remote.sin_port != 0 ? TCP_ESTABLISHED : TCP_CLOSE;
    const size_t unread = object_unread(object) + socket->backlog_count + socket->packet_bytes;

    fprintf(out, "%08X:%04X %08X:%04X %02X ", socket->local.sin_addr.s_addr,
            ntohs(socket->local.sin_port), socket->remote.sin_addr.s_addr,
            ntohs(socket->remote.sin_port), tcp ? options_tcp_state(socket) : udp_state);
    fprintf(out, "00000000:%08zX 00:00000000 00000000 %5u        0 %u 1 0000000000000000 %s\n",
            unread, user, object->inode, tcp ? "100 0 0 10 0" : "0");
}

static void write_inet(const struct proc_node *node, int type, FILE *out)
{
    const struct list *all = &node->kernel->objects;
    const uint32_t user = tracee_get_ids(node->reader->tracee).user;
    unsigned count = 0;

    fprintf(out,
            "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  "
            "timeout inode%s\n",
            type == SOCK_DGRAM ? " ref pointer drops" : "");
    for (struct list *at = all->next; at != all; at = at->next) {
        const struct object *object = LIST_ITEM(at, struct object, link);
        const struct socket *socket = object->socket;

        if (socket != NULL && socket->domain == AF_INET && socket->type == type &&
            (type == SOCK_DGRAM ? socket->has_port : socket->state != SOCKET_CLOSED)) {
            fprintf(out, "%4u: ", count++);
            put_inet(object, user, out);
        }
    }
}

void proc_write_tcp(const struct proc_node *node, FILE *out)
{
    write_inet(node, SOCK_STREAM, out);
}

void proc_write_udp(const struct proc_node *node, FILE *out)
{
    write_inet(node, SOCK_DGRAM, out);
}

/* An abstract name begins with a zero, and shows each one as @. */
static void put_unix_name(const struct address *name, FILE *out)
{
    const char *path = name->local.sun_path;
    const size_t len = name->len - offsetof(struct sockaddr_un, sun_path);

    fputc(' ', out);
    for (size_t i = 0; i < len && i < sizeof(name->local.sun_path); i++) {
        if (path[i] != 0 || path[0] == 0) {
            fputc(path[i] == 0 ? '@' : path[i], out);
        }
    }
}

/* Source: Linux net/unix/af_unix.c, unix_seq_show. */
void proc_write_unix(const struct proc_node *node, FILE *out)
{
    const struct list *all = &node->kernel->objects;

    fputs("Num       RefCount Protocol Flags    Type St Inode Path\n", out);
    for (struct list *at = all->next; at != all; at = at->next) {
        const struct object *object = LIST_ITEM(at, struct object, link);
        const struct socket *socket = object->socket;

        if (socket == NULL || socket->domain != AF_UNIX) {
            continue;
        }
        fprintf(out, "0000000000000000: 00000002 00000000 %08X %04X %02X %5u",
                socket->state == SOCKET_LISTENS ? UNIX_ACCEPTS : 0, (unsigned)socket->type,
                socket->phase == PHASE_CONNECTED ? UNIX_CONNECTED : UNIX_UNCONNECTED,
                object->inode);
        if (socket->name.len > sizeof(sa_family_t)) {
            put_unix_name(&socket->name, out);
        }
        fputc('\n', out);
    }
}

/* As in interfaces.c. */
void proc_write_hardware_address(const struct proc_node *node, FILE *out)
{
    const struct in_addr address = network_address(node->kernel, node->kernel->number);
    const uint8_t *bytes = (const uint8_t *)&address;

    fprintf(out, "02:00:%02x:%02x:%02x:%02x\n", bytes[0], bytes[1], bytes[2], bytes[3]);
}
