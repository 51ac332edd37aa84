/* server_admin.c - operator requests: four-letter words and the admin commands of IN_ASK. */
#include "protocol/server/server_state.h"

#include "base/text.h"
#include "protocol/server/server_access.h"

#include <string.h>

void server_get_admin(void *self, struct admin *admin)
{
    struct server *server = self;

    *admin = (struct admin){
        .config = &server->config,
        .membership = server->members.ensemble.committed,
        .metrics = &server->metrics,
        .connections = server->connections,
        .store = server->store,
        .tree = server->tree,
        .tracker = server->prep != NULL ? &server->tracker : NULL,
        .locals = server_has_locals(server) ? &server->locals : NULL,
        .leader = server->role == ROLE_LEADING ? &server->leader : NULL,
        .master =
            observer_master_runs(&server->observer_master) ? &server->observer_master.leader : NULL,
        .learner = server->role == ROLE_FOLLOWING || server->role == ROLE_OBSERVING
                       ? &server->learner
                       : NULL,
        .config_text = bytes_span(&server->config_text),
        .digests = &server->digests,
        .mem = server->mem,
        .tree_limit = server_limit_get(server).bytes,
        .trace_mask = &server->trace_mask,
        .role = server->role,
        .serving = server_is_serving(server) && !server->stale.active,
        .read_only = server->phase == SERVER_READ_ONLY,
        .follows = server->follows,
        .served_by = server->learner.master == -1 ? server->follows : server->learner.master,
        .role_us = server->role_us,
        .lead_us = server->lead_us};
}

enum connections_word server_answer_word(void *context, struct span input, struct report *report,
                                         struct bytes *out)
{
    struct admin admin;

    server_get_admin(context, &admin);
    admin.report = report;
    return admin_answer_word(&admin, input, out);
}

/* A request that begins with the line "piece NUMBER" (admin.h). Returns false for any other. */
static bool server_answer_piece(struct server *server, struct admin *admin, struct span ask,
                                struct bytes *out)
{
    static const char prefix[] = "piece ";
    const size_t begin = sizeof(prefix) - 1;
    const uint8_t *end = ask.len > begin ? memchr(ask.at, '\n', ask.len) : NULL;
    uint64_t number;

    if (end == NULL || memcmp(ask.at, prefix, begin) != 0 ||
        text_parse_u64(span_make(ask.at + begin, (size_t)(end - ask.at) - begin), &number) !=
            ERR_OK) {
        return false;
    }
    ask = span_make(end + 1, ask.len - (size_t)(end + 1 - ask.at));
    admin->report = map_take(&server->reports, number);
    admin->report = admin->report != NULL ? admin->report : report_make(server->mem);
    if (admin->report == NULL) {
        return true;
    }
    report_begin_piece(admin->report, (uint64_t)server->config.step_work);
    bytes_u8(out, '.');
    (void)admin_write_answer(admin, ask, out);
    if (admin->report->more && !out->failed &&
        map_put(&server->reports, number, admin->report) == ERR_OK) {
        out->at[0] = '+';
    } else {
        report_drop(server->mem, admin->report);
    }
    return true;
}

void server_on_ask(struct server *server, struct fx *fx, const struct input *in)
{
    struct bytes *out;
    struct admin admin;

    if (server->booted && server_access_on_ask(server, fx, in)) {
        return;
    }
    if (server->booted && server_backup_on_ask(server, fx, in)) {
        return;
    }
    if (server->booted && server_hand_over_on_ask(server, fx, in)) {
        return;
    }
    out = fx_out(fx);
    if (server->booted) {
        server_get_admin(server, &admin);
        if (!server_answer_piece(server, &admin, in->ask.span, out)) {
            (void)admin_write_answer(&admin, in->ask.span, out);
        }
    }
    fx_answer(fx, in->ask.tag, bytes_span(out));
}
