/* service_probes.c - with watchdog=, the first client asks each server once before the faults, and
 * again at the end of `verify`. Other requests would simply turn away from a server that hangs.
 *
 * A client program may be unable to choose its server, and may report a closed port as a refusal.
 * So an answer counts only if that server has sent something to the client. */
#include "sim/service/service_in.h"

#include "sim/programs/layer/layer.h"
#include "sim/runner/builtin.h"
#include "sim/scenario/scenario.h"

/* Before the faults, a server may still be starting, or joining the cluster. */
#define START_US          15000000u
#define VAGUE_REPLIES_MAX 4u

static void finish_round(struct guest_run *run, bool complete)
{
    struct service_probes *probes = &service_run(run)->probes;

    if (probes->phase == PROBES_AFTER && complete) {
        guest_count_answers(run);
    }
    probes->phase = probes->phase == PROBES_BEFORE && complete ? PROBES_BETWEEN : PROBES_OFF;
    service_update_warmup(run);
}

static void ask(struct sim *sim, void *context, uint64_t argument)
{
    struct guest_run *run = context;
    struct service_run *state = service_run(run);
    struct service_probes *probes = &state->probes;
    struct service_task task = {.origin = FROM_PROBE};

    (void)argument;
    if (probes->phase != PROBES_BEFORE && probes->phase != PROBES_AFTER) {
        return;
    }
    while (probes->server < state->server_count &&
           !guest_must_recover(run, state->first_server + probes->server)) {
        probes->server++;
    }
    if (probes->server == state->server_count || !sim_is_up(sim, state->first_client)) {
        finish_round(run, probes->server == state->server_count);
        return;
    }
    task.via = probes->server;
    service_set_verb(run, &task, 0);
    memcpy(task.request.key, "k1", (service_op_members(task.request.op) & SERVICE_HAS_KEY) ? 3 : 0);
    service_submit(run, &state->clients[0], &task);
}

static void turn_to(struct guest_run *run, enum service_probes_phase phase, uint32_t server)
{
    service_run(run)->probes =
        (struct service_probes){.phase = phase, .server = server, .since_us = sim_now(run->sim)};
    if (server == service_run(run)->server_count) {
        finish_round(run, true);
    } else {
        sim_schedule(run->sim, sim_now(run->sim), ask, run, 0);
    }
}

void service_probes_begin(struct guest_run *run)
{
    const struct service_form *form = &service_whole(run)->form;

    /* The others have no request without an effect, and their `verify` asks each server anyway. */
    if (form->add_client != NULL && form->custom == NULL && form->promise != SERVICE_ECHOES &&
        guest_has_watchdog(run) && service_run(run)->client_count > 0) {
        service_run(run)->probes.phase = PROBES_DUE;
        service_update_warmup(run);
    }
}

void service_probes_served(struct guest_run *run)
{
    struct service_run *state = service_run(run);

    if (state->probes.phase == PROBES_DUE) {
        turn_to(run, PROBES_BEFORE, 0);
    } else if (state->probes.phase == PROBES_BETWEEN && state->verify.begun &&
               state->clients[0].verify_step == service_verify_steps(run)) {
        turn_to(run, PROBES_AFTER, 0);
    }
}

void service_probes_cancel(struct guest_run *run)
{
    const enum service_probes_phase phase = service_run(run)->probes.phase;

    if (phase == PROBES_BEFORE || phase == PROBES_AFTER) {
        finish_round(run, false);
    }
}

static void report_hang(struct guest_run *run, uint32_t server, struct span problem)
{
    char room[300];
    struct text why;

    text_init(&why, room, sizeof(room));
    text_format(&why, "%s answered before the faults, but not in ", sim_name(run->sim, server));
    scenario_print_time(&why, (int64_t)service_run(run)->recovery_us);
    text_str(&why, " after them (");
    text_span(&why, problem.len > 0 ? problem : span_text("another server has replied instead"));
    text_char(&why, ')');
    guest_fail_by(run, OUTPUT_HANG_CHECK, server, "a server does not answer", span_text(room));
}

void service_probes_ended(struct guest_run *run, enum history_outcome outcome, struct span problem)
{
    struct service_run *state = service_run(run);
    struct service_probes *probes = &state->probes;
    const uint32_t server = state->first_server + probes->server;
    const bool asked = guest_sent_us(run, state->first_client, server) >= probes->since_us;
    const bool heard = guest_sent_us(run, server, state->first_client) >= probes->since_us;

    if (probes->phase == PROBES_OFF) {
        return;
    }
    if (heard && outcome != HISTORY_UNKNOWN) {
        turn_to(run, probes->phase, probes->server + 1);
    } else if ((outcome == HISTORY_OK && !asked) ||
               (probes->phase == PROBES_BEFORE &&
                (heard ? ++probes->attempts == VAGUE_REPLIES_MAX
                       : sim_now(run->sim) > probes->since_us + START_US))) {
        finish_round(run, false);
    } else if (probes->phase == PROBES_AFTER && service_calm_us(run) >= state->recovery_us &&
               sim_now(run->sim) >= probes->since_us + state->recovery_us) {
        if (!service_report_stuck(run, &state->clients[0])) {
            report_hang(run, server, problem);
        }
    } else {
        sim_schedule(run->sim, sim_now(run->sim) + state->timeout_us / CLIENT_PAUSE_DIVISOR, ask,
                     run, 0);
    }
}
