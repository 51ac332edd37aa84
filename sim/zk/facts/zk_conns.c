/* zk_conns.c - the connection that each client uses, as the network shows it.
 *
 * A server may still have older connections of a client. The client has closed those, so it does
 * not notice what happens to them. */
#include "sim/zk/facts/zk_facts.h"

#include <string.h>

static void record_connect(struct zk_run *zk, struct zk_client *client,
                           const struct sim_event *event)
{
    struct sim_inflow inflow = {0};
    bool simulated = sim_get_inflow(zk->run->sim, event->process, event->conn, &inflow);

    client->conn = (struct zk_conn){.greeted = true,
                                    .simulated = simulated,
                                    .server = event->peer,
                                    .number = inflow.peer_conn,
                                    .dialed_us = inflow.dialed_us,
                                    .greeted_us = sim_now(zk->run->sim),
                                    .session = zk_conns_session(event->record)};
}

void zk_conns_send(struct zk_run *zk, const struct sim_event *event)
{
    struct zk_client *client = zk_client_of(zk, event->dialer ? event->process : event->peer);

    if (client == NULL || sim_is_program(zk->run->sim, client->process)) {
        return; /* a program can have many connections */
    }
    if (event->dialer && zk_is_server(zk, event->peer) && zk_conns_is_connect(event)) {
        record_connect(zk, client, event);
    } else if (!event->dialer && !client->conn.accepted &&
               zk_conns_is(&client->conn, event->process, event->conn) &&
               strcmp(event->record->name, "CONNECTED") == 0) {
        client->conn.session = zk_conns_session(event->record);
        client->conn.accepted = client->conn.session != 0;
    }
}

bool zk_conns_is_connect(const struct sim_event *event)
{
    return event->dialer && strcmp(event->record->name, "CONNECT") == 0;
}

int64_t zk_conns_session(const struct sim_record *record)
{
    return record->field_count > 0 ? record->fields[0].value : 0;
}

bool zk_conns_is(const struct zk_conn *conn, uint32_t server, uint32_t number)
{
    return conn->greeted && conn->server == server && (!conn->simulated || conn->number == number);
}

bool zk_conns_get_inflow(const struct zk_run *zk, const struct zk_conn *conn,
                         struct sim_inflow *inflow)
{
    return conn->simulated && sim_get_inflow(zk->run->sim, conn->server, conn->number, inflow) &&
           inflow->dialed_us == conn->dialed_us;
}

const struct zk_client *zk_conns_find_user(const struct zk_run *zk, uint32_t server,
                                           uint32_t number, int64_t session)
{
    for (uint32_t i = 0; i < zk->client_count; i++) {
        const struct zk_client *client = &zk->clients[i];
        const struct zk_conn *conn = &client->conn;
        struct sim_inflow inflow;

        if (conn->accepted && zk_conns_is(conn, server, number) &&
            (conn->simulated ? zk_conns_get_inflow(zk, conn, &inflow) && inflow.peer_open
                             : conn->session == session && client->state == CLIENT_CONNECTED)) {
            return client;
        }
    }
    return NULL;
}
