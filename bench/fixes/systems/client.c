/* client.c - the client program of all three systems.
 *
 * It sends the line "TYPE KEY VALUE EXPECTED" to port 7000, and receives "CODE VALUE [LEADER]".
 * CODE is 0, or one of Maelstrom's error codes. */
#include <netdb.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

enum {
    SERVERS_MAX = 9,
    NO_EFFECT = 11,
    UNKNOWN = 13
};

struct word {
    char text[32];
};

/* The simulator's requests have unique member names and no escapes. A missing member is "0". */
static struct word member(const char *line, const char *name)
{
    struct word value = {"0"};
    char pattern[32];
    int length = snprintf(pattern, sizeof pattern, "\"%s\":", name);
    const char *found = strstr(line, pattern);

    if (found != NULL) {
        found += length;
        sscanf(found + strspn(found, " \""), "%31[^\",}]", value.text);
    }
    return value;
}

static FILE *connect_to(const char *host, int timeout_ms)
{
    struct timeval timeout = {timeout_ms / 1000, timeout_ms % 1000 * 1000L};
    struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
    struct addrinfo *address;

    if (getaddrinfo(host, "7000", &hints, &address) != 0) {
        return NULL;
    }
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    // NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): -1 fails with EBADF
    bool connected = connect(fd, address->ai_addr, address->ai_addrlen) == 0;
    freeaddrinfo(address);
    if (!connected) {
        close(fd);
        return NULL;
    }
    return fdopen(fd, "r");
}

static bool send_request(FILE *server, const char *line)
{
    struct word type = member(line, "type");
    char request[160];
    int length =
        snprintf(request, sizeof request, "%s %s %s %s\n", type.text, member(line, "key").text,
                 member(line, strcmp(type.text, "cas") == 0 ? "to" : "value").text,
                 member(line, "from").text);

    return send(fileno(server), request, (size_t)length, MSG_NOSIGNAL) == length;
}

static void print_reply(const char *line, int code, int value, const char *leader)
{
    printf("{\"body\":{\"in_reply_to\":%s,\"value\":%d", member(line, "msg_id").text, value);
    if (*leader != '\0') {
        printf(",\"leader\":\"%s\"", leader);
    }
    if (code == 0) {
        printf(",\"type\":\"%s_ok\"}}\n", member(line, "type").text);
    } else {
        printf(",\"type\":\"error\",\"code\":%d}}\n", code);
    }
    fflush(stdout);
}

int main(void)
{
    FILE *servers[SERVERS_MAX] = {0};
    char line[512];

    while (fgets(line, sizeof line, stdin) != NULL) {
        struct word host = member(line, "dest");
        struct word leader = {""};
        FILE **server = &servers[host.text[1] - '1'];
        int code = UNKNOWN;
        int value = 0;
        char reply[80];

        if (*server == NULL) {
            *server = connect_to(host.text, atoi(member(line, "timeout_ms").text));
        }
        if (*server == NULL) {
            code = NO_EFFECT;
        } else if (send_request(*server, line) && fgets(reply, sizeof reply, *server) != NULL &&
                   strchr(reply, '\n') != NULL) {
            sscanf(reply, "%d %d %31s", &code, &value, leader.text);
        } else {
            fclose(*server);
            *server = NULL;
        }
        print_reply(line, code, value, leader.text);
    }
    return 0;
}
