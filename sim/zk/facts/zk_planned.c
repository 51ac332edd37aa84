#include "sim/zk/facts/zk_planned.h"

#include "sim/programs/layer/layer.h"
#include "sim/runner/builtin.h"

/* Tags of the requests to servers. Operations of clients count from 1 and never reach them. */
#define TAG_HAND_OVER UINT32_MAX
#define TAG_SHUTDOWN  (UINT32_MAX - 1)
#define TAG_SHED      (UINT32_MAX - 2)
#define TAG_QUERY     (UINT32_MAX - 3)

#define CREDENTIALS "authorization=ip x\n"
#define SHUTDOWN_US \
    3000000u /* as long as a real server may take after SIGTERM (live/loop/live.c) */

const struct guest_param zk_shed_params[1] = {
    {.name = "PERCENTAGE", .kind = GUEST_RATE, .flags = GUEST_OPTIONAL, .standard = "100%"}};

/* False when the server is down. */
static bool planned_ask(struct guest_run *run, const struct guest_call *call, uint64_t tag,
                        struct span request)
{
    if (!sim_is_up(run->sim, call->process)) {
        return false;
    }
    if (sim_is_program(run->sim, call->process)) {
        guest_refuse(run, call->process, "admin command",
                     "an unmodified server has no admin port here; `shutdown` works");
        return false;
    }
    guest_say_line(run, &(struct guest_line){GUEST_SAY_FAULT, call->process, "admin-command", NULL,
                                             call->words});
    if (tag == TAG_HAND_OVER || tag == TAG_SHUTDOWN) {
        ((struct zk_run *)run->state)->servers[call->process].hand_over_us = sim_now(run->sim);
    }
    if (tag == TAG_SHED) {
        ((struct zk_run *)run->state)->servers[call->process].sheds++;
    }
    sim_ask(run->sim, call->process, tag, request);
    return true;
}

enum err zk_run_hand_over(struct guest_run *run, const struct guest_call *call)
{
    const struct zk_run *zk = run->state;

    if (zk->servers[call->process].role != ROLE_LEADING) {
        guest_no_effect(run, "not-leader", "the server is not the leader of an ensemble");
    }
    (void)planned_ask(run, call, TAG_HAND_OVER, span_text("hand_over\n" CREDENTIALS));
    return ERR_OK;
}

enum err zk_run_shed(struct guest_run *run, const struct guest_call *call)
{
    const struct zk_run *zk = run->state;
    bool has_client = zk->has_door || zk->programs.has_client;
    char buffer[80];
    struct text text;

    for (uint32_t i = 0; i < zk->client_count; i++) {
        has_client = has_client || zk->clients[i].server == call->process ||
                     zk->clients[i].state == CLIENT_CONNECTING;
    }
    if (!has_client || call->values[0].number < 10000) {
        guest_no_effect(run, "no-impact", "the server has no connection to shed at that rate");
    }
    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, "shed_connections\n" CREDENTIALS "percentage=");
    text_i64(&text, call->values[0].number / 10000);
    text_char(&text, '\n');
    (void)planned_ask(run, call, TAG_SHED, span_make(buffer, text.len));
    return ERR_OK;
}

const struct guest_param zk_query_params[1] = {
    {.name = "NAME",
     .kind = GUEST_CHOICE,
     .words =
         "conf|cons|crst|dirs|dump|envi|gtmk|hash|isro|mntr|ruok|srst|srvr|stat|wchc|wchp|wchs|"
         "configuration|connections|connection_stat_reset|environment|get_trace_mask|"
         "initial_configuration|is_read_only|last_snapshot|leader|monitor|observers|"
         "observer_connection_stat_reset|server_stats|stat_reset|stats|system_properties|"
         "voting_view|watches|watches_by_path|watch_summary|zabstate|metrics|snapshot"}};

enum err zk_run_query(struct guest_run *run, const struct guest_call *call)
{
    struct span name = call->values[0].text;
    bool snapshot = span_is(name, "snapshot");
    char buffer[80];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, name.len == 4 || snapshot || span_is(name, "metrics") ? "" : "json ");
    text_span(&text, name);
    text_str(&text, snapshot ? "\n" CREDENTIALS "streaming=false\n" : "");
    (void)planned_ask(run, call, TAG_QUERY, span_make(buffer, text.len));
    return ERR_OK;
}

static void shutdown_exit(struct zk_run *zk, uint32_t process, const char *words)
{
    guest_say_line(zk->run,
                   &(struct guest_line){GUEST_SAY_FAULT, process, "exits", NULL, span_text(words)});
    sim_crash(zk->run->sim, process, SIM_KILL);
}

static void shutdown_on_deadline(struct sim *sim, void *context, uint64_t process)
{
    struct zk_run *zk = context;

    /* The server may have exited, restarted and begun another shutdown meanwhile. */
    if (zk->servers[process].exit_by_us == sim_now(sim)) {
        shutdown_exit(zk, (uint32_t)process, "exits: the shutdown has timed out");
    }
}

enum err zk_run_shutdown(struct guest_run *run, const struct guest_call *call)
{
    struct zk_run *zk = run->state;
    struct zk_server *server = &zk->servers[call->process];

    if (sim_is_program(run->sim, call->process)) {
        server->exit_by_us = UINT64_MAX;
        guest_terminate(run, call->process);
    } else if (server->exit_by_us == 0 &&
               planned_ask(run, call, TAG_SHUTDOWN, span_text("farewell"))) {
        server->exit_by_us = sim_now(run->sim) + SHUTDOWN_US;
        sim_schedule(run->sim, server->exit_by_us, shutdown_on_deadline, zk, call->process);
    }
    return ERR_OK;
}

void zk_planned_on_answer(struct zk_run *zk, const struct sim_event *event)
{
    if (event->effect->b == TAG_SHUTDOWN) {
        shutdown_exit(zk, event->process, "exits: the shutdown is complete");
    } else if (event->effect->b == TAG_SHED) {
        zk->servers[event->process].sheds--;
        for (uint32_t i = 0; i < zk->client_count; i++) {
            /* Also for a client that is connecting: the server's reply may be on its way. */
            zk->clients[i].shed_by |= UINT64_C(1) << event->process;
        }
    }
}

bool zk_planned_disconnects(const struct zk_run *zk, const struct zk_client *client)
{
    const struct zk_server *server = &zk->servers[client->conn.server];

    return (client->shed_by >> client->conn.server & 1) != 0 || server->sheds > 0 ||
           server->exit_by_us != 0;
}
