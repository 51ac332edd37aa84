/* admin_commands.h - private to admin: the commands of the AdminServer. Each writes its entries
 * into the current JSON map; `command` and `error` are added after them. */
#ifndef PROTOCOL_ADMIN_ADMIN_COMMANDS_H
#define PROTOCOL_ADMIN_ADMIN_COMMANDS_H

#include "base/json.h"
#include "protocol/admin/admin.h"

struct admin_request {
    const struct admin *admin;
    struct span arguments; /* KEY=VALUE, a line each */
    bool *failed;          /* set by admin_json_error */
};
/* The command failed: write the entry `error`. */
void admin_json_error(const struct admin_request *ask, struct json *json, struct span why);
/* The first value of `key`; false when there is none. */
bool admin_ask_argument(const struct admin_request *ask, const char *key, struct span *value);

/* ---- admin_commands.c: settings, statistics, servers ---- */
void admin_json_configuration(const struct admin_request *ask, struct json *json);
void admin_json_environment(const struct admin_request *ask, struct json *json);
void admin_json_initial_configuration(const struct admin_request *ask, struct json *json);
void admin_json_leader(const struct admin_request *ask, struct json *json);
void admin_json_monitor(const struct admin_request *ask, struct json *json);
void admin_json_server_stats(const struct admin_request *ask, struct json *json);
void admin_json_system_properties(const struct admin_request *ask, struct json *json);
void admin_json_voting_view(const struct admin_request *ask, struct json *json);
void admin_json_zabstate(const struct admin_request *ask, struct json *json);

/* ---- admin_lists.c: answers that list something ---- */
/* The side of this server that serves observers, as leader or observer master; NULL: none. */
struct zab_leader *admin_serves_observers(const struct admin *admin);
void admin_json_connections(const struct admin_request *ask, struct json *json);
void admin_json_digests(const struct admin_request *ask, struct json *json);
void admin_json_dump(const struct admin_request *ask, struct json *json);
void admin_json_observers(const struct admin_request *ask, struct json *json);
void admin_json_stats(const struct admin_request *ask, struct json *json);
void admin_json_watch_summary(const struct admin_request *ask, struct json *json);
void admin_json_watches(const struct admin_request *ask, struct json *json);
void admin_json_watches_by_path(const struct admin_request *ask, struct json *json);

/* ---- admin_export.c ---- */
/* All metrics in the text format of Prometheus. */
void admin_write_metrics(const struct admin *admin, struct bytes *out);

#endif
