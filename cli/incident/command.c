/* command.c - `terrarium incident`: its options, and the order of its stages (README.md). */
#include "base/minmax.h"
#include "cli/cli.h"
#include "cli/incident/report.h"
#include "cli/print.h"
#include "command/files.h"
#include "command/gnuplot.h"

#include <stdlib.h>

enum incident_option : uint8_t {
    OPTION_FROM,
    OPTION_TO,
    OPTION_DRAFT,
    OPTION_SERVERS,
    OPTION_PLOT,
    OPTION_JSON
};

struct request {
    const char **paths; /* ends with null */
    const char *draft, *servers, *plot;
    bool json;
};

static bool take_option(struct incident *incident, struct request *request, int option,
                        const char *value)
{
    if (option == OPTION_FROM) {
        incident->has_from = true;
        return moment_read_option("from", value, &incident->from);
    }
    if (option == OPTION_TO) {
        incident->has_to = true;
        return moment_read_option("to", value, &incident->to);
    }
    if (option == OPTION_DRAFT) {
        request->draft = value;
        return cli_can_write(value);
    }
    if (option == OPTION_PLOT) {
        request->plot = value;
        return cli_plot_name(value) && cli_plot_ready(value);
    }
    request->servers = option == OPTION_SERVERS ? value : request->servers;
    request->json |= option == OPTION_JSON;
    return true;
}

/* CLI_END, or an exit code. */
static int take_words(struct cli_parse *parse, struct incident *incident, struct request *request)
{
    uint32_t count = 0;
    const char *value;

    for (int option = cli_next(parse, &value); option != CLI_END;
         option = cli_next(parse, &value)) {
        if (option == CLI_HELP) {
            return CLI_OK;
        }
        if (option == CLI_WORD) {
            request->paths[count++] = value;
        } else if (option == CLI_BAD || !take_option(incident, request, option, value)) {
            return CLI_USAGE;
        }
    }
    if (count == 0) {
        cli_error("incident",
                  "expected the folders or files that you have collected from the servers");
        return CLI_USAGE;
    }
    return CLI_END;
}

/* ---- the period ---- */

static int64_t place(const struct incident *incident, const struct moment *moment,
                     int64_t midnight_ms)
{
    if (!moment->has_date) {
        return midnight_ms + moment->ms;
    }
    return moment->has_zone ? moment->ms - moment->zone_ms + incident->zone_ms : moment->ms;
}

/* A time of day means the last such time in the files, and that of --to follows that of --from. */
static void find_period(struct incident *incident)
{
    const bool has_end = incident->last_ms != INCIDENT_BEFORE;
    const int64_t last_ms =
        has_end ? incident->last_ms : incident->runs.at[incident->runs.count - 1].last_txn_ms;
    int64_t midnight_ms = last_ms - last_ms % MOMENT_DAY_MS;

    if (incident->has_from) {
        incident->from_ms = place(incident, &incident->from, midnight_ms);
        if (!incident->from.has_date && incident->from_ms > last_ms &&
            incident->from_ms - MOMENT_DAY_MS >= incident->first_ms) {
            incident->from_ms -= MOMENT_DAY_MS;
        }
        midnight_ms = incident->from_ms - incident->from_ms % MOMENT_DAY_MS;
    }
    if (incident->has_to) {
        incident->to_ms = place(incident, &incident->to, midnight_ms);
        if (!incident->to.has_date && incident->to_ms < incident->from_ms &&
            incident->to_ms + MOMENT_DAY_MS / 2 <= incident->from_ms) {
            incident->to_ms += MOMENT_DAY_MS;
        }
    }
}

static bool check_period(const struct incident *incident)
{
    if (incident->from_ms > incident->to_ms) {
        cli_error("--from", "this time is later than that of --to");
        return false;
    }
    if (!incident_covers(incident, incident->first_ms, incident->last_ms)) {
        fprintf(cli_message(),
                "--%s: %s is outside the files, which cover %s to %s. Write the time as the "
                "servers' logs do\n",
                incident->from_ms > incident->last_ms ? "from" : "to",
                moment_print(incident->from_ms > incident->last_ms ? incident->from_ms
                                                                   : incident->to_ms)
                    .at,
                moment_print(incident->first_ms).at, moment_print(incident->last_ms).at);
        return false;
    }
    return true;
}

/* ---- the stages ---- */

static void refuse_files(const struct incident *incident, const char *path)
{
    cli_error(path, "found no usable log of a ZooKeeper server, and no transactions. Collect each "
                    "server's log (zookeeper*.log, or the output of journalctl or kubectl logs), "
                    "its zoo.cfg, and its dataDir and dataLogDir");
    for (uint32_t i = 0; i < incident->notes.count; i++) {
        if (incident->notes.at[i][0] == '/') { /* it is about a file */
            print_path(cli_message(), span_text(incident->notes.at[i]));
            fputc('\n', stderr);
        }
    }
}

static bool read_files(struct incident *incident, const struct request *request)
{
    for (const char *const *path = request->paths; *path != nullptr; path++) {
        if (!inputs_add(incident, *path)) {
            return false;
        }
    }
    if (!logs_read(incident)) {
        return false;
    }
    clocks_align(incident);
    runs_read(incident);
    if (incident->reference == INCIDENT_NONE && incident->runs.count == 0) {
        progress_clear(&incident->progress);
        refuse_files(incident, request->paths[1] == nullptr ? request->paths[0] : "incident");
        return false;
    }
    find_period(incident); /* roughly, so that the next stage can skip what is far from it */
    terms_make(incident);
    committed_read(incident);
    progress_clear(&incident->progress);
    terms_complete(incident);
    find_period(incident);
    if (!check_period(incident)) {
        return false;
    }
    expiries_complete(incident);
    faults_infer(incident);
    return true;
}

/* The timeline is printed even if the replay fails. */
static int explain(struct incident *incident, const struct request *request)
{
    struct plan plan = plan_make(incident);
    struct report report = {
        .incident = incident, .plan = &plan, .servers = request->servers, .draft = request->draft};
    struct bytes draft;
    bool good = true;

    bytes_init(&draft, &incident->heap.mem);
    timeline_make(incident, &report);
    if (!plan_is_empty(&plan)) {
        good = replay_draft(incident, &plan, request->servers, &draft);
        good = (request->draft == nullptr || cli_write_whole(request->draft, bytes_span(&draft))) &&
               good;
    } else if (request->draft != nullptr) {
        cli_error(request->draft, "not written, because there is nothing to replay");
    }
    (request->json ? report_print_json : report_print)(&report);
    fflush(stdout);
    good = (request->plot == nullptr || report_plot(&report, request->plot)) && good;
    bytes_drop(&draft);
    INCIDENT_DROP(incident, report.entries);
    INCIDENT_DROP(incident, plan.goals);
    return good ? CLI_OK : CLI_USAGE;
}

static int incident_main(const struct cli_command *command, int argc, char **argv)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    struct request request = {.paths = incident_need(calloc((size_t)argc + 1, sizeof(char *)))};
    struct incident *incident = incident_need(malloc(sizeof *incident));
    int code;

    incident_init(incident);
    code = take_words(&parse, incident, &request);
    if (code == CLI_END) {
        code = read_files(incident, &request) ? explain(incident, &request) : CLI_USAGE;
    }
    incident_drop(incident);
    free(incident);
    free((void *)request.paths);
    return code;
}

static const struct cli_option incident_options[] = {
    [OPTION_FROM] = {.name = "from",
                     .value = "TIME",
                     .help = "report only from this time on, written as in the logs:\n\"2027-01-09 "
                             "21:30\", or 21:30:05 for the last such time"},
    [OPTION_TO] = {.name = "to", .value = "TIME", .help = "report only up to this time"},
    [OPTION_DRAFT] = {.name = "draft",
                      .value = "OUT",
                      .help = "keep the scenario in this file, for `terrarium sim run`"},
    [OPTION_SERVERS] = {.name = "servers",
                        .value = "WHAT",
                        .help = "replay on these servers, such as apache:3.8.4, apache:DIR\nor "
                                "binary (default: the simulator's own Terrarium)"},
    [OPTION_PLOT] = {.name = "plot",
                     .value = "OUT",
                     .help = "draw the timeline to OUT.svg or OUT.png (requires gnuplot)"},
    [OPTION_JSON] = {.name = "json", .help = "print the report as one JSON object"},
};

const struct cli_command cli_incident = {
    .name = "incident",
    .usage = "incident PATH... [options]",
    .summary = "Explains an incident from the servers' files, and replays it.\n"
               "Each PATH is a file or a folder with logs, zoo.cfg and data directories of\n"
               "Terrarium or Apache ZooKeeper 3.5 to 3.10. Logs may be rotated, compressed, or\n"
               "saved from journalctl or kubectl logs. No input is changed.\n"
               "It prints the leaders, the gaps in the writes and the expired sessions, infers\n"
               "the faults, and reports which events a scenario with those faults reproduces.\n"
               "Exit code 2 means that the files cannot be used, or an output has failed.",
    CLI_OPTIONS(incident_options),
    .example = "terrarium incident zk1/ zk2/ zk3/ --from 03:10 --draft incident.scn",
    .page = "docs/failover/incidents.md",
    .run = incident_main,
};
