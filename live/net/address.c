/* address.c - converts between "host:port" and socket addresses. */
#include "base/text.h"
#include "live/net/net.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

bool net_split(struct span address, char *host, size_t host_room, char *port, size_t port_room)
{
    struct text host_text;
    struct text port_text;
    struct span name;
    struct span number;

    if (!text_split_address(address, &name, &number)) {
        return false;
    }
    text_init(&host_text, host, host_room);
    text_span(&host_text, name);
    text_init(&port_text, port, port_room);
    text_span(&port_text, number);
    return !host_text.cut && !port_text.cut;
}

struct span net_print(const struct sockaddr_storage *address, char *buffer)
{
    char host[64] = "";
    int port = 0;

    if (address->ss_family == AF_INET) {
        const struct sockaddr_in *v4 = (const struct sockaddr_in *)(const void *)address;
        uv_ip4_name(v4, host, sizeof host);
        port = ntohs(v4->sin_port);
        snprintf(buffer, LIVE_ADDRESS_MAX, "%s:%d", host, port);
    } else {
        const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)(const void *)address;
        uv_ip6_name(v6, host, sizeof host);
        port = ntohs(v6->sin6_port);
        if (strncmp(host, "::ffff:", 7) == 0) {
            snprintf(buffer, LIVE_ADDRESS_MAX, "%s:%d", host + 7, port);
        } else {
            snprintf(buffer, LIVE_ADDRESS_MAX, "[%s]:%d", host, port);
        }
    }
    return span_text(buffer);
}

int net_port(const char *text)
{
    uint64_t port;

    return text_parse_u64(span_text(text), &port) == ERR_OK && port <= 65535 ? (int)port : 0;
}
