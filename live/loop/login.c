/* login.c - connects the event loop to the Kerberos service, which starts at the first request. */
#include "live/kerberos/kerberos.h"
#include "live/loop/loop.h"

#include <errno.h>
#include <string.h>

static void live_login_respond(void *context, struct input *in)
{
    live_give(context, in);
}

static void live_login_warn(void *context, const char *text)
{
    live_log(context, "WARN", "%s", text);
}

static void live_on_login(uv_poll_t *poll, int status, int events)
{
    struct live *live = poll->data;
    const struct kerberos_receiver receiver = {
        .respond = live_login_respond, .warn = live_login_warn, .context = live};

    (void)status;
    (void)events;
    kerberos_collect(live->kerberos, &receiver);
}

/* Returns an errno. */
static int live_login_open(struct live *live)
{
    int status;

    live->kerberos = kerberos_open();
    if (live->kerberos == NULL) {
        return errno;
    }
    status = uv_poll_init(&live->loop, &live->logins, kerberos_get_fd(live->kerberos));
    if (status != 0) {
        kerberos_close(live->kerberos);
        live->kerberos = NULL;
        return -status;
    }
    live->logins.data = live;
    uv_poll_start(&live->logins, UV_READABLE, live_on_login);
    return 0;
}

void live_login_post(struct live *live, const struct effect *effect)
{
    int error;

    if (effect->process != KERBEROS_PROCESS) {
        return;
    }
    error = live->kerberos == NULL ? live_login_open(live) : 0;
    if (error != 0) { /* the login will time out */
        live_log(
            live, "ERROR",
            "cannot start the threads for Kerberos logins: %s; raise the limits of threads and "
            "open files",
            strerror(error));
        return;
    }
    kerberos_submit(live->kerberos, effect->bytes);
}

void live_login_close(struct live *live)
{
    if (live->kerberos != NULL) {
        uv_close((uv_handle_t *)&live->logins, NULL);
        kerberos_close(live->kerberos);
        live->kerberos = NULL;
    }
}
