#include "live/os/relay.h"

/* The standby keeps watching for this long after a call, so that a busy loop never has to wake
 * it. */
#define RELAY_LINGER_MS 1000u

/* Wait until a call blocks (true), or until the loop has ended (false). */
static bool relay_stand_by(struct relay *relay)
{
    uint64_t seen = 0;
    uint64_t seen_ms = 0;
    bool blocked = false;

    uv_mutex_lock(&relay->mutex);
    while (!relay->ended && !blocked) {
        uint64_t now_ms = uv_hrtime() / 1000000;

        if (relay->calls != seen) {
            seen = relay->calls;
            seen_ms = now_ms;
        }
        if (relay->calling && now_ms - seen_ms >= RELAY_WATCH_MS) {
            relay->calling = false;
            blocked = true;
        } else if (!relay->calling && now_ms - seen_ms >= RELAY_LINGER_MS) {
            relay->asleep = true;
            uv_cond_wait(&relay->wanted, &relay->mutex);
            relay->asleep = false;
        } else {
            (void)uv_cond_timedwait(&relay->wanted, &relay->mutex,
                                    RELAY_WATCH_MS * UINT64_C(1000000));
        }
    }
    uv_mutex_unlock(&relay->mutex);
    return blocked;
}

static void relay_lead(struct relay *relay)
{
    if (relay->loop(relay->context)) {
        uv_mutex_lock(&relay->mutex);
        relay->ended = true;
        uv_cond_signal(&relay->wanted);
        uv_mutex_unlock(&relay->mutex);
    }
}

static void relay_take_turns(void *argument)
{
    struct relay *relay = argument;

    while (relay_stand_by(relay)) {
        relay_lead(relay);
    }
}

void relay_run(struct relay *relay, relay_loop *loop, void *context)
{
    *relay = (struct relay){.loop = loop, .context = context};
    uv_mutex_init(&relay->mutex);
    uv_cond_init(&relay->wanted);
    relay_lead(relay);
    relay_take_turns(relay);
    if (relay->started) {
        uv_thread_join(&relay->thread);
    }
    uv_cond_destroy(&relay->wanted);
    uv_mutex_destroy(&relay->mutex);
}

bool relay_call(struct relay *relay, void (*call)(void *argument), void *argument)
{
    uint64_t number;
    bool leads;

    uv_mutex_lock(&relay->mutex);
    number = ++relay->calls;
    relay->calling = true;
    if (!relay->started) { /* if this fails, the call blocks the loop, and the next one retries */
        relay->status = uv_thread_create(&relay->thread, relay_take_turns, relay);
        relay->started = relay->status == 0;
    } else if (relay->asleep) {
        uv_cond_signal(&relay->wanted);
    }
    uv_mutex_unlock(&relay->mutex);
    call(argument);
    uv_mutex_lock(&relay->mutex);
    leads = relay->calling && relay->calls == number;
    relay->calling = relay->calling && !leads;
    uv_mutex_unlock(&relay->mutex);
    return leads;
}

int relay_take_failure(struct relay *relay)
{
    if (relay->status == 0 || relay->reported) {
        return 0;
    }
    relay->reported = true;
    return relay->status;
}
