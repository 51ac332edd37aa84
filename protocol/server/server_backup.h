/* server_backup.h - part of the server: snapshots that operators take and restore.
 *
 * A request is answered once it is done, many steps later; protocol/admin/admin.h has its form. One
 * snapshot and one restoration may run at a time.
 *
 *   READING      the snapshot is read into a second tree while the server keeps working. If there
 *      |         is anything wrong with it, it ends here and nothing has changed
 *   LEAVING      the snapshot is good: the server gives up its role and waits for its log
 *      |
 *   INSTALLING   the new tree replaces the old one, in memory and on disk (store_install). Then the
 *                server serves again, or looks for a leader
 *
 * Source: Apache Commands.SnapshotCommand, RestoreCommand; docs/operate/recover.md. */
#ifndef PROTOCOL_SERVER_SERVER_BACKUP_H
#define PROTOCOL_SERVER_SERVER_BACKUP_H

#include "base/step.h"
#include "protocol/store/snapshot_reader.h"

enum restore_phase {
    RESTORE_NONE,
    RESTORE_READING,
    RESTORE_LEAVING,
    RESTORE_INSTALLING
};

struct server_backup {
    bool taking; /* a snapshot was requested */
    bool sends;  /* the response includes the snapshot's bytes */
    uint64_t take_tag;
    int64_t take_zxid;                  /* the snapshot must have everything up to here */
    uint64_t take_at_us, restore_at_us; /* not before: admin.rateLimiterIntervalInMS */
    enum restore_phase phase;
    uint64_t restore_tag; /* of the request that waits for its answer */
    struct tree *tree;    /* READING, LEAVING */
    struct snapshot_reader reader;
    bool begun;        /* the first byte has arrived */
    uint64_t begun_us; /* time of the request */
};

struct server;

/* Returns false if the IN_ASK is not a backup request. */
bool server_backup_on_ask(struct server *server, struct fx *fx, const struct input *in);
/* Called in every step: start a requested snapshot, and respond to finished requests. */
void server_backup_continue(struct server *server, struct fx *fx);
/* Call it when there is no role and the log has nothing in flight. True: a tree is being installed,
 * so do not enter a role yet. */
bool server_backup_install(struct server *server, struct fx *fx, const struct input *in);
/* The store has reported STORE_INSTALLED for the restored tree. */
void server_backup_installed(struct server *server, struct fx *fx, const struct input *in);

#endif
