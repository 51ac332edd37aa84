/* service_progress.c - the check `responsive`, the condition `progressed`, and survives=. */
#include "sim/service/service_in.h"

#include "base/minmax.h"
#include "sim/programs/layer/layer.h"
#include "sim/runner/builtin.h"
#include "sim/scenario/scenario.h"
#include "sim/world/program.h"

/* Above this fraction of the bound, the latency of a link or a disk excuses slow service. */
#define SLOW_DIVISOR        20u
#define FAILURES_PER_SERVER 10u /* so many in a row are no bad luck */

/* ---- failed servers ---- */

void service_set_survives(struct guest_run *run, uint32_t count)
{
    service_run(run)->survives = count;
}

/* A server that can still reach some others may disturb them, which survives= does not cover. */
bool service_is_cut_off(const struct guest_run *run, uint32_t server)
{
    for (uint32_t other = 0; other < service_run(run)->first_client; other++) {
        struct sim_link out;
        struct sim_link in;

        sim_get_link(run->sim, server, other, &out);
        sim_get_link(run->sim, other, server, &in);
        if (other != server && !(out.cut && in.cut)) {
            return false;
        }
    }
    return true;
}

/* The servers that are down, cut off or away; none if they are more than the service survives. */
static struct guest_set survived_failures(const struct guest_run *run)
{
    const struct service_run *state = service_run(run);
    struct guest_set failed = {0};

    for (uint32_t i = 0; state->survives > 0 && i < state->server_count; i++) {
        const uint32_t server = state->first_server + i;

        if (!sim_is_up(run->sim, server) || service_is_cut_off(run, server) ||
            guest_is_away(run, server)) {
            guest_set_add(&failed, server);
        }
    }
    /* A Byzantine server may already have used up what the service can spare. */
    if (guest_set_count(&failed) + guest_set_count(&run->liars) > state->survives) {
        return (struct guest_set){0};
    }
    return failed;
}

/* "there has been no fault", or "only n2 has been down or cut off" */
static void put_faults(const struct guest_run *run, const struct guest_set *failed,
                       struct text *text)
{
    const char *before = "only ";
    const char *how = "down or cut off";

    if (guest_set_count(failed) == 0) {
        text_str(text, "there has been no fault");
        return;
    }
    for (uint32_t p = guest_set_next(failed, 0); p != SIM_NONE; p = guest_set_next(failed, p + 1)) {
        text_format(text, "%s%s", before, sim_name(run->sim, p));
        before = " and ";
        how = guest_is_away(run, p) ? "down, cut off or removed" : how;
    }
    text_format(text, " %s been %s (survives=%u)", guest_set_count(failed) == 1 ? "has" : "have",
                how, service_run(run)->survives);
}

/* ---- responsive ---- */

/* guest_calm_us compares with the start of the run, but a world can be lossy from the start. */
static bool is_reliable(const struct guest_run *run)
{
    uint64_t slow_us = service_run(run)->recovery_us / SLOW_DIVISOR;
    uint32_t count = sim_count(run->sim);

    for (uint32_t from = 0; from < count; from++) {
        struct sim_disk disk;
        struct sim_link link;

        sim_get_disk(run->sim, from, &disk);
        if (disk.sync_max_us > slow_us) {
            return false;
        }
        for (uint32_t to = 0; to < count; to++) {
            sim_get_link(run->sim, from, to, &link);
            if (from != to && (link.lose_ppm > 0 || link.reset_ppm > 0 || link.late_ppm > 0 ||
                               link.kib_s > 0 || link.delay_max_us > slow_us)) {
                return false;
            }
        }
    }
    return true;
}

/* A fault lasts until the connections of programs have sent again what it has lost. */
static uint64_t recovered_for_us(struct guest_run *run, const struct guest_set *failed)
{
    const uint64_t now_us = sim_now(run->sim);
    const uint64_t since_us = sim_tcp_recovered_us(run->sim);
    const uint64_t calm_us =
        guest_set_count(failed) == 0 ? guest_calm_us(run) : guest_calm_without_us(run, failed);

    if (since_us >= now_us) {
        return 0;
    }
    return MIN(calm_us, now_us - since_us);
}

uint64_t service_calm_us(struct guest_run *run)
{
    const struct guest_set failed = survived_failures(run);
    struct guest_set away = {0};

    for (uint32_t p = guest_set_next(&failed, 0); p != SIM_NONE;
         p = guest_set_next(&failed, p + 1)) {
        guest_set_add(&away, guest_is_away(run, p) ? p : SIM_NONE);
    }
    return is_reliable(run) ? recovered_for_us(run, &away) : 0;
}

bool service_is_repaired(struct guest_run *run)
{
    const struct service_run *state = service_run(run);

    for (uint32_t server = 0; server < state->first_client; server++) {
        if (!guest_must_recover(run, server)) {
            return false;
        }
    }
    return service_calm_us(run) > 0 && guest_calm_without_us(run, &(struct guest_set){0}) > 0;
}

bool service_report_stuck(struct guest_run *run, const struct service_client *client)
{
    const struct service_run *state = service_run(run);
    char buffer[300];
    struct text why;

    if (!client->program_is_busy ||
        sim_now(run->sim) < client->program_asked_us + state->recovery_us / 2 + state->timeout_us) {
        return false;
    }
    text_init(&why, buffer, sizeof(buffer));
    text_format(&why, "the client program of %s hangs: it got a request for %s at ",
                sim_name(run->sim, client->process),
                service_server_name(run, client->program_server));
    scenario_print_time(&why, (int64_t)(client->program_asked_us / 1000 * 1000));
    text_str(&why, " and has not replied, so no later request has reached a server");
    guest_fail_by(run, "responsive", client->process, "a client program hangs", span_text(buffer));
    return true;
}

static void report_unresponsive(struct guest_run *run, const struct service_task *task,
                                const struct service_streak *streak, struct span problem)
{
    const struct guest_set failed = survived_failures(run);
    char buffer[460];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    text_format(&why, "%s has tried to %s for ", sim_name(run->sim, task->request.client),
                service_writes(task->request.op) ? "write" : "read");
    scenario_print_time(&why, (int64_t)service_run(run)->recovery_us);
    text_str(&why, " without success, although ");
    put_faults(run, &failed, &why);
    text_str(&why, " since ");
    scenario_print_time(&why, (int64_t)(streak->calm_from_us / 1000 * 1000));
    if (guest_has_lasting_hold(run)) {
        text_format(&why, ", after %u minutes to replace the held connections", SCN_NOTICE_MINUTES);
    }
    text_str(&why, guest_has_mixed_versions(run) ? "; the versions are mixed" : "");
    text_str(&why, "; its last operation was ");
    service_put_request(run, &why, task);
    text_format(&why, " (%.*s)", (int)problem.len, (const char *)problem.at);
    service_explain_outage(run, SIM_NONE, service_writes(task->request.op));
    guest_fail(run, "responsive", span_text(buffer));
}

/* The final operations come too late to judge an outage, mixed versions, or damage that a later
 * restart repairs. So failures that come at once count in those cases. Conflicts of transactions
 * need no fault, and are left to `retry-failed` in the last one. */
static uint32_t count_quick_failures(struct guest_run *run, const struct service_streak *streak,
                                     const struct guest_set *failed)
{
    if (guest_set_count(failed) > 0 || (guest_has_watchdog(run) && guest_has_mixed_versions(run))) {
        return streak->count;
    }
    return guest_has_watchdog(run) && service_retries(service_whole(run)) &&
                   guest_disturbed_us(run) > 0 && service_is_repaired(run)
               ? streak->count - streak->aborts
               : 0;
}

/* Only the time in which the client has really waited counts, so that a few unlucky operations in
 * a long and quiet run are no violation. */
static bool has_waited_too_long(const struct guest_run *run, const struct service_streak *streak,
                                uint32_t quick_failures)
{
    const struct service_run *service = service_run(run);

    return streak->waited_us >= service->recovery_us ||
           (quick_failures >= FAILURES_PER_SERVER * service->server_count &&
            sim_now(run->sim) - streak->first_us >= service->recovery_us);
}

void service_checks_waited(struct guest_run *run, struct service_client *client,
                           const struct service_task *task, struct span problem)
{
    const struct service_run *service = service_run(run);
    struct service_checks *checks = &service_run(run)->checks;
    struct service_streak *streak = &client->streaks[service_writes(task->request.op)];
    uint64_t waited_us = sim_now(run->sim) - task->began_us;
    struct guest_set failed;
    uint64_t calm_us;

    if (problem.len == 0) {
        *streak = (struct service_streak){0};
        checks->served_in_calm =
            checks->served_in_calm || (is_reliable(run) && guest_calm_us(run) > 0);
        return;
    }
    failed = survived_failures(run);
    calm_us = recovered_for_us(run, &failed);
    if (streak->calm_from_us != sim_now(run->sim) - calm_us || !is_reliable(run)) {
        *streak = (struct service_streak){.calm_from_us = sim_now(run->sim) - calm_us};
    }
    if (calm_us == 0 || !is_reliable(run)) {
        return;
    }
    waited_us += service_insists(task) ? service->timeout_us / CLIENT_PAUSE_DIVISOR : 0;
    streak->waited_us += MIN(waited_us, calm_us);
    streak->first_us = streak->count++ == 0 ? sim_now(run->sim) : streak->first_us;
    streak->aborts += task->aborted ? 1 : 0;
    if (has_waited_too_long(run, streak, count_quick_failures(run, streak, &failed)) &&
        calm_us >= service->recovery_us && !service_report_stuck(run, client)) {
        report_unresponsive(run, task, streak, problem);
    }
}

/* ---- progressed ---- */

uint32_t service_writes_since_fault(const struct guest_run *run)
{
    const struct service_checks *checks = &service_run(run)->checks;

    return checks->writes_from_us == guest_acted_us(run) ? checks->writes : 0;
}

void service_count_progress(struct guest_run *run, const struct service_task *task)
{
    struct service_checks *checks = &service_run(run)->checks;

    if (service_writes(task->request.op) && task->began_us >= guest_acted_us(run)) {
        checks->writes = service_writes_since_fault(run) + 1;
        checks->writes_from_us = guest_acted_us(run);
    }
}

/* The counts begin again whenever a fault begins or ends, or a server exits. */
static struct service_outage *current_outage(struct guest_run *run)
{
    struct service_outage *outage = &service_run(run)->outage;
    const struct guest_set failed = survived_failures(run);

    if (outage->from_us != guest_disturbed_us(run) ||
        memcmp(&outage->failed, &failed, sizeof(failed)) != 0) {
        outage->from_us = guest_disturbed_us(run);
        outage->failed = failed;
        memset(outage->served, 0, sizeof(outage->served));
    }
    return outage;
}

/* The set of verbs with at least so many served operations. */
static uint32_t verbs_served(const struct service_outage *outage, int64_t least)
{
    uint32_t verbs = 0;

    for (uint32_t verb = 0; verb < SERVICE_OPS_MAX; verb++) {
        verbs |= outage->served[verb] >= least ? 1u << verb : 0;
    }
    return verbs;
}

void service_count_served(struct guest_run *run, const struct service_task *task)
{
    struct service_outage *outage = current_outage(run);

    if (task->began_us < outage->from_us) {
        return;
    }
    outage->served[task->verb]++;
    if (service_run(run)->survives > 0 &&
        guest_set_count(&outage->failed) == service_run(run)->survives) {
        outage->survived |= 1u << verbs_served(outage, 1);
    }
}

void service_count_survival(struct guest_run *run)
{
    const struct service_outage *outage = &service_run(run)->outage;
    uint32_t fewest = UINT32_MAX; /* the verbs that the best outage has not served */

    for (uint32_t verbs = 1; verbs < 1u << SERVICE_OPS_MAX; verbs++) {
        if ((outage->survived >> verbs & 1) != 0 &&
            __builtin_popcount(outage->used & ~verbs) < __builtin_popcount(fewest)) {
            fewest = outage->used & ~verbs;
        }
    }
    if (fewest == 0) {
        guest_count_survival(run);
    } else if (fewest != UINT32_MAX) {
        guest_miss_survival(run, service_whole(run)->verbs[__builtin_ctz(fewest)].name);
    }
}

enum guest_truth service_ask_progressed(struct guest_run *run, const struct guest_value *values,
                                        struct guest_answer *answer)
{
    const uint32_t count = service_writes_since_fault(run);
    const uint32_t missing =
        values[1].given
            ? service_run(run)->outage.used & ~verbs_served(current_outage(run), values[1].number)
            : 0;

    if (count >= values[0].number && missing != 0) {
        text_format(answer->why,
                    "too few operations `%s` have succeeded since the last fault or repair",
                    service_whole(run)->verbs[__builtin_ctz(missing)].name);
        return GUEST_NOT_YET;
    }
    text_format(answer->why, "%u %s been acknowledged since the last fault or repair", count,
                count == 1 ? "write has" : "writes have");
    return count >= values[0].number ? GUEST_HOLDS : GUEST_NOT_YET;
}
