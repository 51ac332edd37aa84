#include "base/text.h"
#include "cli/cli.h"
#include "cli/link/resolve.h"
#include "command/json.h"
#include "live/http.h"

#include <errno.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

/* hand_over.c - `terrarium hand-over`: requests a leadership transfer from the leader's
 * AdminServer. */

#define ADMIN_PORT     "8080"
#define ADMIN_WAIT_S   30
#define ADMIN_TEXT_MAX 16384u

/* A response of the AdminServer. */
struct admin_answer {
    long status;      /* of HTTP */
    struct span body; /* in `room` */
    char room[ADMIN_TEXT_MAX];
};

/* The command-line options. */
struct hand_over {
    const char *address;
    const char *user; /* NULL: no credentials */
    bool json;
};

/* ---- requests ---- */

/* Connect and return the socket. On failure, returns -1 and sets *why. */
static int admin_dial(const char *address, const char **why)
{
    const struct timeval wait = {.tv_sec = ADMIN_WAIT_S};
    struct addrinfo *list = cli_resolve(span_text(address), ADMIN_PORT, why);
    int fd = -1;

    for (const struct addrinfo *at = list; at != NULL && fd < 0; at = at->ai_next) {
        fd = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        if (fd < 0) {
            *why = strerror(errno);
            continue;
        }
        (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &wait, sizeof wait);
        (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &wait, sizeof wait);
        if (connect(fd, at->ai_addr, at->ai_addrlen) != 0) {
            *why = strerror(errno);
            close(fd);
            fd = -1;
        }
    }
    if (list != NULL) {
        freeaddrinfo(list);
    }
    return fd;
}

/* The response is complete when the server closes the connection. */
static bool admin_receive(int fd, struct admin_answer *answer)
{
    static const char version[] = "HTTP/1.1 ";
    size_t len = 0;
    ssize_t more;
    const char *end;

    while ((more = recv(fd, answer->room + len, sizeof answer->room - 1 - len, 0)) > 0) {
        len += (size_t)more;
    }
    answer->room[len] = '\0';
    end = strstr(answer->room, "\r\n\r\n");
    if (more != 0 || end == NULL || strncmp(answer->room, version, strlen(version) - 2) != 0) {
        return false;
    }
    answer->status = strtol(answer->room + strlen(version), NULL, 10);
    answer->body = span_make(end + 4, len - (size_t)(end + 4 - answer->room));
    return true;
}

/* Send a request without a body. Prints an error on failure. */
static bool admin_request(const struct hand_over *self, const char *what,
                          struct admin_answer *answer)
{
    char request[2048];
    const char *why = NULL;
    int fd = admin_dial(self->address, &why);
    bool good;

    if (fd < 0) {
        cli_error(self->address, why);
        return false;
    }
    snprintf(request, sizeof request,
             "%s HTTP/1.0\r\nContent-Length: 0\r\nAuthorization: %s%s\r\n\r\n", what,
             self->user == NULL ? "ip" : "digest ", self->user == NULL ? "" : self->user);
    good = send(fd, request, strlen(request), MSG_NOSIGNAL) == (ssize_t)strlen(request) &&
           admin_receive(fd, answer);
    close(fd);
    if (!good) {
        cli_error(self->address, "no HTTP response; specify the port of the AdminServer "
                                 "(admin.serverPort, default: 8080)");
    }
    return good;
}

/* ---- output ---- */

static void admin_copy(const struct admin_answer *answer, const char *key, char *buffer,
                       size_t size)
{
    struct span value;

    (void)json_find(answer->body, key, &value);
    snprintf(buffer, size, "%.*s", (int)value.len, (const char *)value.at);
}

/* Explain why the hand-over failed, and what to do. */
static int hand_over_refused(const struct hand_over *self, struct admin_answer *answer)
{
    const long status = answer->status;
    char why[512];
    char leader[32];
    char host[256];
    char text[1024];

    admin_copy(answer, "error", why, sizeof why);
    if (status == 401 || (status == 403 && why[0] != '\0')) {
        snprintf(text, sizeof text,
                 "%s; use --user to specify a user that has all permissions on /", why);
    } else if (status == 403) {
        snprintf(
            text, sizeof text,
            "the server accepts this command only from its own host (see terrarium.adminRemote)");
    } else if (why[0] == '\0') {
        snprintf(text, sizeof text,
                 "the server does not support the hand_over command (HTTP status %ld)", status);
    } else if (status == 409 && admin_request(self, "GET /commands/leader", answer)) {
        admin_copy(answer, "leader_id", leader, sizeof leader);
        admin_copy(answer, "leader_ip", host, sizeof host);
        snprintf(text, sizeof text, "%s; send the command to the leader, which is server %s on %s",
                 why, leader, host);
    } else {
        snprintf(text, sizeof text, "%s", why);
    }
    cli_error(self->address, text);
    return CLI_VIOLATED;
}

static int hand_over_run(const struct hand_over *self)
{
    static struct admin_answer answer;
    uint64_t took_us = cli_wall_us();
    char leader[32];
    char host[256];

    if (!admin_request(self, "POST /commands/hand_over", &answer)) {
        return CLI_VIOLATED;
    }
    took_us = cli_wall_us() - took_us;
    if (answer.status != 200) {
        return hand_over_refused(self, &answer);
    }
    if (!admin_request(self, "GET /commands/leader", &answer)) {
        return CLI_VIOLATED;
    }
    admin_copy(&answer, "leader_id", leader, sizeof leader);
    admin_copy(&answer, "leader_ip", host, sizeof host);
    if (self->json) {
        struct json json = json_begin_file(stdout);

        json_put_raw(&json, "leader_id", span_text(leader));
        json_put_string(&json, "leader_ip");
        fputs(host, stdout); /* the server has escaped it */
        json_string_end(&json);
        json_put_u64(&json, "took_us", took_us);
        json_end_line(&json);
    } else {
        printf("server %s on %s is now the leader; the transfer took %.1f ms\n", leader, host,
               (double)took_us / 1000);
    }
    return CLI_OK;
}

/* ---- the command line ---- */

enum hand_over_option {
    OPTION_USER,
    OPTION_JSON
};

/* Build "USER:PASSWORD", reading the password from standard input if `user` has none. Prints an
 * error on failure. */
static bool hand_over_set_user(struct hand_over *self, const char *user, char *buffer, size_t size)
{
    size_t len = strlen(user);

    if (len == 0 || user[0] == ':' || len + 2 >= size) {
        cli_error("--user", "expected USER or USER:PASSWORD");
        return false;
    }
    memcpy(buffer, user, len + 1);
    if (strchr(user, ':') == NULL) {
        buffer[len] = ':';
        if (!cli_read_password("hand-over", buffer + len + 1, (int)(size - len - 1))) {
            return false;
        }
    }
    if (buffer[strcspn(buffer, "\r\n")] != '\0') {
        cli_error("--user", "the user name and password must not contain a line break");
        return false;
    }
    self->user = buffer;
    return true;
}

static int hand_over_main(const struct cli_command *command, int argc, char **argv)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    struct hand_over self = {.address = NULL};
    const char *user = NULL;
    const char *value;
    char buffer[1024];
    int option;

    while ((option = cli_next(&parse, &value)) != CLI_END) {
        if (option == CLI_HELP || option == CLI_BAD) {
            return option == CLI_HELP ? CLI_OK : CLI_USAGE;
        }
        if (option == OPTION_USER) {
            user = value;
        } else if (option == OPTION_JSON) {
            self.json = true;
        } else if (self.address != NULL) {
            cli_error(value, "unexpected argument");
            return CLI_USAGE;
        } else {
            self.address = value;
        }
    }
    self.address = self.address == NULL ? "localhost:" ADMIN_PORT : self.address;
    if (self.address[strspn(self.address, "0123456789")] == '\0' || self.address[0] == ':') {
        cli_error(self.address, "expected HOST or HOST:PORT, such as localhost:8080");
        return CLI_USAGE;
    }
    return user == NULL || hand_over_set_user(&self, user, buffer, sizeof buffer)
               ? hand_over_run(&self)
               : CLI_USAGE;
}

static const struct cli_option hand_over_options[] = {
    {.name = "user",
     .value = "USER[:PASSWORD]",
     .help = "digest user with all permissions on /;\n"
             "if you omit PASSWORD, it is read from\n"
             "standard input"},
    {.name = "json", .help = "print the result as JSON"},
};

const struct cli_command cli_hand_over = {
    .name = "hand-over",
    .usage = "hand-over [--user USER[:PASSWORD]] [--json] [HOST[:PORT]]",
    .summary = "Transfers leadership to another server. Use it before you stop the leader or\n"
               "reboot its host. Clients stay connected. HOST:PORT is the leader's AdminServer\n"
               "(default: localhost:8080). The command prints the new leader and the duration of\n"
               "the transfer.\n"
               "Exit code 1 means that no other server took over, or that the server at\n"
               "HOST:PORT was not the leader.",
    CLI_OPTIONS(hand_over_options),
    .example = "terrarium hand-over\n"
               "terrarium hand-over --user super zk1:8080",
    .page = "docs/operate/admin.md",
    .run = hand_over_main,
};
