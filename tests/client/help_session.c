#include "help_session.h"

#include <check.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

void heard_init(struct heard *heard)
{
    pthread_condattr_t attributes;

    memset(heard, 0, sizeof *heard);
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_mutex_init(&heard->lock, NULL);
    pthread_cond_init(&heard->more, &attributes);
    pthread_condattr_destroy(&attributes);
}

void heard_drop(struct heard *heard)
{
    pthread_mutex_destroy(&heard->lock);
    pthread_cond_destroy(&heard->more);
}

void heard_add(struct heard *heard, const char *words)
{
    pthread_mutex_lock(&heard->lock);
    ck_assert_int_lt(heard->count, HEARD_MAX);
    snprintf(heard->words[heard->count], sizeof heard->words[0], "%s", words);
    heard->count++;
    pthread_cond_broadcast(&heard->more);
    pthread_mutex_unlock(&heard->lock);
}

void heard_event(void *context, const struct terrarium_event *event)
{
    char words[96];

    if (event->type == TERRARIUM_EVENT_STATE) {
        ck_assert_ptr_null(event->path);
        snprintf(words, sizeof words, "STATE %s", terrarium_state_name(event->state));
    } else {
        snprintf(words, sizeof words, "%s %s", terrarium_event_name(event->type), event->path);
    }
    heard_add(context, words);
}

void heard_reply(void *context, const struct terrarium_reply *reply)
{
    struct heard *heard = context;
    char words[96];

    pthread_mutex_lock(&heard->lock);
    if (heard->replies == 0 || !pthread_equal(heard->replier, pthread_self())) {
        heard->replier = pthread_self();
        heard->repliers++;
    }
    heard->replies++;
    pthread_mutex_unlock(&heard->lock);
    snprintf(words, sizeof words, "reply %s", terrarium_code_name(reply->code));
    heard_add(heard, words);
}

/* Copy the next entry; false when none comes. */
static bool heard_next(struct heard *heard, char *words, size_t capacity)
{
    struct timespec until;
    bool found;

    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += WAIT_MS / 1000;
    pthread_mutex_lock(&heard->lock);
    while (heard->taken == heard->count &&
           pthread_cond_timedwait(&heard->more, &heard->lock, &until) == 0) {
    }
    found = heard->taken < heard->count;
    if (found) {
        snprintf(words, capacity, "%s", heard->words[heard->taken]);
        heard->taken++;
    }
    pthread_mutex_unlock(&heard->lock);
    return found;
}

void heard_expect(struct heard *heard, const char *words)
{
    char got[96];

    if (!heard_next(heard, got, sizeof got)) {
        ck_abort_msg("wanted to hear: %s", words);
    }
    ck_assert_str_eq(got, words);
}

void heard_until(struct heard *heard, const char *words)
{
    char got[96];

    do {
        if (!heard_next(heard, got, sizeof got)) {
            ck_abort_msg("wanted to hear at last: %s", words);
        }
    } while (strcmp(got, words) != 0);
}

void heard_nothing(struct heard *heard)
{
    pthread_mutex_lock(&heard->lock);
    if (heard->taken < heard->count) {
        ck_abort_msg("heard too much: %s", heard->words[heard->taken]);
    }
    pthread_mutex_unlock(&heard->lock);
}

void session_servers(struct rig *rig, uint32_t count)
{
    rig_make(
        rig, count,
        "tickTime=500\ninitLimit=20\nsyncLimit=10\nmaxClientCnxns=0\nextendedTypesEnabled=true\n"
        "4lw.commands.whitelist=*\nmaxSessionTimeout=60000\nminSessionTimeout=200\n");
    rig_start_all(rig);
}

const char *session_host(const struct rig *rig, char *text, size_t capacity)
{
    snprintf(text, capacity, "127.0.0.1:%d", rig->servers[0].client);
    return text;
}

struct terrarium *session_open(const struct rig *rig, const char *chroot, struct heard *heard)
{
    char hosts[512];
    const char *why = "";
    struct terrarium_options options = {.hosts = hosts, .timeout_ms = 6000, .patience_ms = WAIT_MS};
    struct terrarium *client;

    rig_hosts(rig, hosts, sizeof hosts);
    snprintf(hosts + strlen(hosts), sizeof hosts - strlen(hosts), "%s", chroot);
    if (heard != NULL) {
        options.event = heard_event;
        options.context = heard;
    }
    client = terrarium_open(&options, &why);
    ck_assert_msg(client != NULL, "terrarium_open: %s", why);
    session_ok(terrarium_wait_connected(client, WAIT_MS));
    return client;
}

void session_ok(int code)
{
    ck_assert_str_eq(terrarium_code_name(code), "OK");
}

void session_expect_data(struct terrarium *client, const char *path, const char *text)
{
    struct terrarium_reply *reply;

    session_ok(terrarium_get(client, path, &reply));
    ck_assert_uint_eq(reply->data_len, strlen(text));
    ck_assert_str_eq(reply->data, text);
    terrarium_reply_free(reply);
}

/* ---- fixtures ---- */

struct rig session_rig;
struct heard session_heard;
struct terrarium *session_client;

void session_start_one(void)
{
    session_servers(&session_rig, 1);
}

void session_stop(void)
{
    rig_drop(&session_rig);
}

void session_start_three(void)
{
    session_servers(&session_rig, 3);
    heard_init(&session_heard);
}

void session_stop_three(void)
{
    rig_drop(&session_rig);
    heard_drop(&session_heard);
}

void session_begin(void)
{
    heard_init(&session_heard);
    session_client = session_open(&session_rig, "", &session_heard);
    heard_expect(&session_heard, "STATE CONNECTED");
}

void session_end(void)
{
    terrarium_close(session_client);
    heard_drop(&session_heard);
}
