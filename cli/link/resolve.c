#include "cli/link/resolve.h"
#include "base/text.h"

#include <netdb.h>
#include <sys/socket.h>

struct addrinfo *cli_resolve(struct span address, const char *port, const char **why)
{
    const struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    struct addrinfo *list = NULL;
    char host_room[512];
    char port_room[32];
    struct text host;
    struct text service;
    struct span name;
    struct span number;
    int code;

    if (!text_split_address(address, &name, &number)) {
        if (port == NULL) {
            *why = "expected HOST:PORT";
            return NULL;
        }
        number = span_text(port);
    }
    text_init(&host, host_room, sizeof(host_room));
    text_span(&host, name);
    text_init(&service, port_room, sizeof(port_room));
    text_span(&service, number);
    code = host.cut || service.cut ? EAI_NONAME : getaddrinfo(host_room, port_room, &hints, &list);
    if (code != 0) {
        *why = code == EAI_SERVICE ? "expected a port number after the colon" : gai_strerror(code);
        return NULL;
    }
    return list;
}
