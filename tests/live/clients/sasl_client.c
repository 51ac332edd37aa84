/* sasl_client.c - logs in with the installed client library, for tests/live/sasl_kerberos.py.
 *
 * usage: sasl_client HOSTS digest USER PASSWORD | keytab PATH | cache PATH
 *
 * Each line of standard input gets one line of output: `whoami` the code and the identities,
 * `move` the same after a new connection, `write` the code, `events` the number of lost
 * connections, and `why` the last login failure. */
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <terrarium.h>

static atomic_int events;

static void on_event(void *context, const struct terrarium_event *event)
{
    (void)context;
    events += event->type == TERRARIUM_EVENT_STATE && event->state != TERRARIUM_CONNECTED;
}

static void who_am_i(struct terrarium *client)
{
    struct terrarium_reply *reply = NULL;
    int code = terrarium_do(client, &(struct terrarium_request){.op = TERRARIUM_WHO_AM_I}, &reply);

    printf("%s", terrarium_code_name(code));
    for (size_t i = 0; code == TERRARIUM_OK && i < reply->acl_count; i++) {
        if (strcmp(reply->acl[i].scheme, "sasl") == 0) {
            printf(" %s", reply->acl[i].id);
        }
    }
    printf("\n");
    terrarium_reply_free(reply);
}

int main(int argc, char **argv)
{
    struct terrarium_options options = {.event = on_event, .patience_ms = 50000};
    struct terrarium_sasl sasl = {.mechanism = TERRARIUM_GSSAPI};
    struct terrarium *client;
    const char *why;
    char line[1024];

    if (argc < 4) {
        return 2;
    }
    options.hosts = argv[1];
    if (strcmp(argv[2], "digest") == 0) {
        sasl = (struct terrarium_sasl){
            .mechanism = TERRARIUM_DIGEST_MD5, .user = argv[3], .password = argv[4]};
    } else if (strcmp(argv[2], "keytab") == 0) {
        sasl.keytab = argv[3];
    } else {
        sasl.ticket_cache = argv[3];
    }
    client = terrarium_open_sasl(&options, &sasl, &why);
    if (client == NULL) {
        printf("%s\n", why);
        return 2;
    }
    setvbuf(stdout, NULL, _IOLBF, 0);
    while (fgets(line, sizeof line, stdin) != NULL) {
        if (strcmp(line, "write\n") == 0) {
            printf("%s\n", terrarium_code_name(terrarium_create(client, "/w", "", 0,
                                                                TERRARIUM_PERSISTENT_SEQUENTIAL)));
        } else if (strcmp(line, "events\n") == 0) {
            printf("%d\n", events);
        } else if (strcmp(line, "why\n") == 0) {
            terrarium_get_login_failure(client, line, sizeof line);
            printf("%s\n", line);
        } else {
            if (strcmp(line, "move\n") == 0) {
                terrarium_move(client);
            }
            who_am_i(client);
        }
    }
    terrarium_close(client);
    return 0;
}
