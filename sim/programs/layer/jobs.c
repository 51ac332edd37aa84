#include "sim/programs/layer/jobs.h"

#include "base/hash.h"
#include "sim/programs/layer/layer.h"
#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_evidence.h"
#include "sim/runner/evidence/runner_obligations.h"
#include "sim/runner/evidence/runner_warn.h"
#include "sim/runner/lines/runner_warmup.h"
#include "sim/world/program.h"

void run_program_works(struct run *run, uint32_t process)
{
    if (!sim_is_program(run->sim, process) || guest_set_has(&jobs_of(run)->done, process)) {
        return;
    }
    guest_set_add(&jobs_of(run)->done, process);
    run_want_impacts(run);
    /* A service is up with its first acknowledged operation. Otherwise the clients decide. */
    if (run->scenario->guest->service == NULL &&
        (run->processes[process].client || run->client_count == 0)) {
        run_warmup_progress(run);
    }
}

void guest_program_works(struct guest_run *run, uint32_t process)
{
    run_program_works(run_of(run), process);
}

void jobs_find_names(struct run *run, const struct sim_event *event)
{
    struct span rest;

    for (uint32_t i = 0; sim_is_program(run->sim, event->process) && i < run->verdict_count; i++) {
        const struct scn_line *line = run->verdicts[i].line;

        if (line->unnamed.len > 0 && !run_is_met(run, line->number, RUN_PART_NAME_SEEN) &&
            run_line_contains(event->bytes, line->unnamed, &rest)) {
            run_meet(run, line->number, RUN_PART_NAME_SEEN);
        }
    }
}

uint64_t jobs_wanted_impacts(const struct run *run)
{
    for (uint32_t p = 0; p < run->process_count; p++) {
        if (sim_is_program(run->sim, p) && !guest_set_has(&jobs_of(run)->done, p)) {
            return IMPACT(SENT);
        }
    }
    return 0;
}

void jobs_take_impact(struct run *run, enum sim_impact impact, uint32_t from, uint32_t to)
{
    if (impact == SIM_IMPACT_SENT && run->processes[from].client) {
        guest_set_add(&jobs_of(run)->asked, to);
    }
    /* ZooKeeper knows better than the network whether its client has got a session. */
    if (impact == SIM_IMPACT_SENT && (run->scenario->guest->maker == NULL ||
                                      !run->processes[from].client || run->processes[to].client)) {
        run_program_works(run, from);
    }
}

/* The clients of a service may happen to use only its other servers. */
static bool may_idle(const struct run *run, uint32_t server)
{
    const bool serves = run->scenario->guest->service != NULL &&
                        evidence_all(run_evidence(run), EVIDENCE_ACKNOWLEDGED) > 0;

    return guest_hides(run->face, server) || (serves && !run->processes[server].exited &&
                                              !guest_set_has(&jobs_of(run)->asked, server));
}

bool jobs_review(struct run *run, const struct scn_line *line, uint32_t process)
{
    const char *name = run_process_name(run, process);
    char room[RUN_NOOP_WHY_MAX];
    struct text why;

    if (!sim_is_program(run->sim, process) || guest_set_has(&jobs_of(run)->done, process) ||
        (process < run->server_count && may_idle(run, process))) {
        return false;
    }
    text_init(&why, room, sizeof(room));
    text_format(&why,
                "the program of %s never %s, and printed no line that the file checks; check "
                "its command, or use `sim run --trace messages` to see its output",
                name,
                run->scenario->guest->maker != NULL && run->processes[process].client
                    ? "got a session"
                    : "sent a message");
    /* The numbers of processes differ between random worlds, but their names do not. */
    run_noop_part(run, line, (uint32_t)hash_bytes(span_text(name), 0) | 1u << 31, "program-idle",
                  room);
    return true;
}
