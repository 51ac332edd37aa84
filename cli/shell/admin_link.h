/* admin_link.h - requests to a server's admin port, for `hand-over` and `backup`. */
#ifndef CLI_SHELL_ADMIN_LINK_H
#define CLI_SHELL_ADMIN_LINK_H

#include "base/span.h"
#include "command/command.h"
#include "live/http.h"

#define ADMIN_LINK_PORT "8080"

/* The first options of both commands. */
enum admin_link_option {
    ADMIN_LINK_USER,
    ADMIN_LINK_CONFIG,
    ADMIN_LINK_OPTIONS
};
#define ADMIN_LINK_OPTION_ROWS                                \
    {.name = "user",                                          \
     .value = "USER[:PASSWORD]",                              \
     .help = "log in as this digest user instead of\n"        \
             "using the token; if you omit PASSWORD,\n"       \
             "it is read from standard input"},               \
        {.name = "config",                                    \
         .value = "PATH",                                     \
         .help = "the zoo.cfg or the dataDir of the server\n" \
                 "whose token is used (default: zoo.cfg in\n" \
                 "$ZOOCFGDIR, /etc/terrarium or conf)"}

/* What the command line says; NULL: nothing. */
struct admin_link_words {
    const char *address, *user, *config;
};

struct admin_link {
    char address[320];            /* HOST or HOST:PORT */
    char path[HTTP_URL_PATH_MAX]; /* of the commands */
    char authorization[1100];     /* the value of that header */
    uint32_t wait_s;              /* the longest silence of the server */
};

/* Choose the server and the identity. A token is sent only to the server that wrote it, unless
 * `words` have both an address and a configuration. Prints an error on failure. */
bool admin_link_init(struct admin_link *link, const char *command,
                     const struct admin_link_words *words);

struct admin_response {
    int64_t status;   /* of HTTP */
    struct span head; /* in `room` */
    struct span body; /* in `room`: the part that has arrived */
    char room[16384];
};

/* Send a request without a body, and read as much of the response as `room` takes. Returns the
 * socket, which has the rest; or prints an error and returns -1. */
int admin_link_begin(const struct admin_link *link, const char *method, const char *command,
                     struct admin_response *response);
/* The same for a short response. */
bool admin_link_ask(const struct admin_link *link, const char *method, const char *command,
                    struct admin_response *response);

/* The value of a header of the response; empty if it is missing. */
struct span admin_response_header(const struct admin_response *response, const char *name);
/* Copy a member of a JSON response; empty if it is missing. */
void admin_response_copy(const struct admin_response *response, const char *key, char *buffer,
                         size_t size);
/* Why the server has refused `command`, and what to do. */
void admin_response_explain(const struct admin_response *response, const char *command,
                            char *buffer, size_t size);

#endif
