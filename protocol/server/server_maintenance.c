/* server_maintenance.c - background maintenance: removes containers and TTL nodes that are due,
 * purges old files. */
#include "protocol/server/server_state.h"

#define PENDING_MOST 16384u /* the reaper pauses while so many proposals are not applied */

static bool maintenance_has_room(const struct server *server)
{
    return history_pending_count(&server->history) < PENDING_MOST;
}

void server_maintenance_reap(struct server *server, struct fx *fx, const struct input *in)
{
    struct span path;

    while (maintenance_has_room(server) &&
           reaper_next(&server->reaper, server->tree, in->mono_us, in->wall_ms, &path)) {
        struct request request;
        struct bytes *body = &server->maintenance_body;

        bytes_clear(body);
        bytes_ustring(body, path);
        if (body->failed) {
            return; /* the next pass finds it again */
        }
        request = request_delete_container(bytes_span(body));
        server_execute(server, fx, in, &request);
    }
}

/* Source: Apache DatadirCleanupManager: at the start, and every purgeInterval. Apache exits on a
 * full disk, and so purges then too. */
void server_maintenance_purge(struct server *server, struct fx *fx, const struct input *in)
{
    /* A lag file, a configuration or a backup can meet a full disk without failing the store. */
    if (in->kind == IN_DONE && in->done.err == ERR_NO_SPACE) {
        server->purge_at_us = in->mono_us;
    }
    if (server->config.purge_ms == 0 || in->mono_us < server->purge_at_us ||
        store_state(server->store) != STORE_READY) {
        return;
    }
    server->purge_at_us = in->mono_us + config_us(server->config.purge_ms);
    store_purge(server->store, fx, (uint32_t)server->config.purge_retain);
}

void server_maintenance_set_wake(struct server *server, struct fx *fx)
{
    if (server_is_in_charge(server) && maintenance_has_room(server)) {
        fx_wake(fx, reaper_wake_us(&server->reaper));
    } /* else a commit frees capacity and causes another step */
    if (server->config.purge_ms > 0 && store_state(server->store) == STORE_READY) {
        fx_wake(fx, server->purge_at_us);
    }
}
