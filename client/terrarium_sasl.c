/* terrarium_sasl.c - SASL logins: passes the credentials to the protocol client, and its GSSAPI
 * steps to the Kerberos service. */
#include "client/terrarium_state.h"
#include "live/kerberos/kerberos.h"
#include "protocol/client/client_login.h"

#include <stdio.h>

static struct span sasl_text(const char *text)
{
    return span_text(text == NULL ? "" : text);
}

static const char *sasl_read(const struct terrarium_sasl *sasl, struct client_login *login)
{
    struct sasl_credentials *own = &login->credentials;

    if (sasl->mechanism == TERRARIUM_DIGEST_MD5) {
        own->mechanism = SASL_DIGEST_MD5;
        own->username = sasl_text(sasl->user);
        own->password = sasl_text(sasl->password);
        return own->username.len == 0 || sasl->password == NULL
                   ? "sasl: DIGEST-MD5 needs a user and a password"
                   : NULL;
    }
    if (sasl->mechanism != TERRARIUM_GSSAPI) {
        return "sasl: mechanism must be TERRARIUM_DIGEST_MD5 or TERRARIUM_GSSAPI";
    }
    if (!kerberos_is_built()) {
        return "sasl: this library was built without Kerberos, which GSSAPI needs: install "
               "libkrb5-dev and build it again";
    }
    own->mechanism = SASL_GSSAPI;
    own->principal = sasl_text(sasl->user);
    own->keytab = sasl_text(sasl->keytab);
    own->ticket_cache = sasl_text(sasl->ticket_cache);
    own->use_keytab = sasl->keytab != NULL;
    own->use_ticket_cache = sasl->keytab == NULL || sasl->ticket_cache != NULL;
    login->server = sasl_text(sasl->server_principal);
    login->canonicalize = !sasl->literal_hosts &&
                          (login->server.len == 0 || strchr(sasl->server_principal, '/') == NULL);
    return sasl->password != NULL ? "sasl: GSSAPI takes no password: set keytab, or run kinit"
                                  : NULL;
}

const char *terrarium_sasl_open(struct terrarium *client, const struct terrarium_sasl *sasl,
                                struct bytes *config)
{
    struct client_login login = {0};
    const struct sasl_credentials *own = &login.credentials;
    const char *problem = sasl_read(sasl, &login);

    if (problem != NULL) {
        return problem;
    }
    if (own->username.len + own->password.len + own->principal.len + own->keytab.len +
            own->ticket_cache.len + login.server.len >
        CLIENT_LOGIN_BYTES_MAX) {
        return "sasl: the names, paths and password have more than 16384 bytes";
    }
    if (own->mechanism == SASL_GSSAPI && (client->kerberos = kerberos_open()) == NULL) {
        return "cannot create a file descriptor or a thread; check the limits of the process";
    }
    client_login_word(config, &login);
    return NULL;
}

static void sasl_respond(void *context, struct input *in)
{
    terrarium_step(context, in);
}

void terrarium_sasl_collect(struct terrarium *client)
{
    kerberos_collect(client->kerberos,
                     &(struct kerberos_receiver){.respond = sasl_respond, .context = client});
}

void terrarium_sasl_note(struct terrarium *client, bool connected)
{
    const char *failure = client_get_login_failure(client->protocol);

    /* The protocol client forgets the reason when it tries again. */
    if (connected || failure[0] != '\0') {
        pthread_mutex_lock(&client->lock);
        snprintf(client->login_failure, sizeof client->login_failure, "%s", failure);
        pthread_mutex_unlock(&client->lock);
    }
}

void terrarium_get_login_failure(struct terrarium *client, char *text, size_t capacity)
{
    pthread_mutex_lock(&client->lock);
    snprintf(text, capacity, "%s", client->login_failure);
    pthread_mutex_unlock(&client->lock);
}
