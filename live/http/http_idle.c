/* http_idle.c - when there are too many connections, closes the longest-idle one to admit a new
 * one. (Apache's Jetty has no limit; idle connections only cost it memory.) */
#include "live/http/http_state.h"

#include <stdlib.h>
#include <sys/socket.h>

/* An accepted connection. */
struct http_idle_conn {
    struct list link; /* in http_site.conns: the longest idle one comes first */
    struct MHD_Connection *connection;
    bool asks; /* a request is in progress */
};

/* The library has no function to close a connection, but it closes one when it reads EOF. */
static void conn_end(const struct http_idle_conn *conn)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(conn->connection, MHD_CONNECTION_INFO_CONNECTION_FD);

    if (info != NULL) {
        shutdown(info->connect_fd, SHUT_RDWR);
    }
}

/* Skips the last connection in the list, which has just been accepted. */
static void idle_close_oldest(struct http_site *site)
{
    for (struct list *at = site->conns.next; at != site->conns.prev; at = at->next) {
        struct http_idle_conn *conn = LIST_ITEM(at, struct http_idle_conn, link);

        if (!conn->asks) {
            conn_end(conn);
            list_take(&conn->link); /* so that it is not closed twice */
            site->conn_count -= 1;
            return;
        }
    }
}

void idle_on_connection(void *context, struct MHD_Connection *connection, void **state,
                        enum MHD_ConnectionNotificationCode code)
{
    struct http_site *site = context;
    struct http_idle_conn *conn = *state;

    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        conn = calloc(1, sizeof *conn);
        *state = conn;
        if (conn != NULL) {
            conn->connection = connection;
            list_push(&site->conns, &conn->link);
            site->conn_count += 1;
            if (site->conn_count > site->http->connections_max - HTTP_SPARE) {
                idle_close_oldest(site);
            }
        }
    } else if (conn != NULL) {
        if (!list_empty(&conn->link)) {
            list_take(&conn->link);
            site->conn_count -= 1;
        }
        free(conn);
        *state = NULL;
    }
}

void idle_on_request(struct http_site *site, struct MHD_Connection *connection, bool asks)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    struct http_idle_conn *conn = info == NULL ? NULL : info->socket_context;

    if (conn != NULL && !list_empty(&conn->link)) {
        conn->asks = asks;
        list_take(&conn->link);
        list_push(&site->conns, &conn->link);
    }
}
