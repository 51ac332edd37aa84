/* login.c - connects the event loop to the Kerberos service, which starts at the first request. */
#include "live/kerberos/kerberos.h"
#include "live/loop/loop.h"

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

static bool live_login_open(struct live *live)
{
    live->kerberos = kerberos_open();
    if (live->kerberos == NULL ||
        uv_poll_init(&live->loop, &live->logins, kerberos_get_fd(live->kerberos)) != 0) {
        kerberos_close(live->kerberos);
        live->kerberos = NULL;
        return false;
    }
    live->logins.data = live;
    uv_poll_start(&live->logins, UV_READABLE, live_on_login);
    return true;
}

void live_login_post(struct live *live, const struct effect *effect)
{
    if (effect->process != KERBEROS_PROCESS) {
        return;
    }
    if (live->kerberos == NULL && !live_login_open(live)) { /* the login will time out */
        live_log(live, "ERROR",
                 "cannot start the threads for Kerberos logins: raise the limits of threads and "
                 "open files");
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
