/* report.c - prints the report for people. */
#include "cli/incident/report.h"

#include "base/minmax.h"
#include "cli/print.h"

#include <inttypes.h>
#include <stdlib.h>

static void print_heading(const char *heading)
{
    printf("\n%s%s%s\n", cli_colour(stdout, CLI_BOLD), heading, cli_colour(stdout, CLI_PLAIN));
}

/* Paths of znodes and files are their users' text. */
static void print_sentence(const char *text)
{
    print_path(stdout, span_text(text));
    putchar('\n');
}

static void print_zone(int64_t zone_ms)
{
    printf("UTC%c%02lld:%02lld", zone_ms < 0 ? '-' : '+', llabs(zone_ms) / 3'600'000,
           llabs(zone_ms) / 60'000 % 60);
}

static void print_clock(const struct incident *incident, const struct server *server)
{
    const int64_t zone_ms = terms_round_zone(server->offset_ms);
    const int64_t skew_ms = server->offset_ms - zone_ms;

    if (server->id == incident->reference) {
        fputs("all times below are those of its log", stdout);
        if (incident->knows_zone) {
            fputs(", in ", stdout);
            print_zone(incident->zone_ms);
        }
    } else if (!server->is_aligned) {
        fputs("its clock could not be compared", stdout);
    } else {
        printf("its clock is %s %s", report_duration(llabs(skew_ms)).at,
               skew_ms < 0 ? "behind" : "ahead");
        if (zone_ms != 0) {
            printf(", and its time zone %lld min %s", llabs(zone_ms) / 60'000,
                   zone_ms < 0 ? "behind" : "ahead");
        }
    }
}

static void print_servers(const struct incident *incident)
{
    const struct settings *settings = &incident->settings;

    printf("Read %u server log%s, %u transaction log%s and %u configuration%s, from %s to %s.\n",
           incident->log_count, cli_plural(incident->log_count), incident->txn_file_count,
           cli_plural(incident->txn_file_count), incident->config_count,
           cli_plural(incident->config_count), moment_print(incident->first_ms).at,
           moment_print(incident->last_ms).at);
    if (incident->server_count > 1) {
        printf("tickTime is %" PRId64 " ms and syncLimit %" PRId64
               ". A leader and a follower give each other up after %s of silence.\n",
               settings->tick_ms, settings->sync_ticks,
               report_duration(incident_limit_ms(incident)).at);
    }
    if (incident->reference == INCIDENT_NONE) {
        puts("Without a server's log, times are in UTC, each by the clock of its leader.");
    }
    for (uint32_t i = 0; i < incident->server_count; i++) {
        const struct server *server = &incident->servers[i];

        printf("  server %" PRId64 "%s: ", server->id, server->observes ? " (observer)" : "");
        if (server->has_log) {
            printf("%s%s%s; ", server->is_terrarium ? "Terrarium" : "Apache ZooKeeper",
                   server->release[0] != '\0' ? " " : "", server->release);
            print_clock(incident, server);
        }
        puts(server->has_log ? "" : "no log");
    }
}

static enum cli_colour colour_of(enum entry_kind kind)
{
    if (kind == ENTRY_LEADER) {
        return CLI_BLUE;
    }
    return kind == ENTRY_GAP || kind == ENTRY_EXPIRY ? CLI_RED : CLI_PLAIN;
}

static void print_entries(const struct report *report, bool are_inferred)
{
    static char buffer[REPORT_SENTENCE_BYTES];
    int64_t day = INCIDENT_BEFORE;

    for (uint32_t i = 0; i < report->entries.count; i++) {
        const struct entry *entry = &report->entries.at[i];
        const struct moment_text time = moment_print(entry->ms);
        struct text text;

        if (entry->is_inferred != are_inferred) {
            continue;
        }
        if (entry->ms / MOMENT_DAY_MS != day) {
            printf("  %.*s\n", (int)MOMENT_CLOCK_AT - 1, time.at);
            day = entry->ms / MOMENT_DAY_MS;
        }
        text_init(&text, buffer, sizeof buffer);
        report_entry_text(report->incident, entry, &text);
        printf(" %c%s  %s", entry->is_estimate ? '~' : ' ', time.at + MOMENT_CLOCK_AT,
               cli_colour(stdout, colour_of(entry->kind)));
        print_path(stdout, span_text(buffer));
        printf("%s\n", cli_colour(stdout, CLI_PLAIN));
    }
    if (day == INCIDENT_BEFORE) {
        puts("  nothing");
    }
}

/* The release that the newest log of Apache names, "" if none does, or null without Apache. */
static const char *apache_release(const struct incident *incident)
{
    const char *release = nullptr;

    for (uint32_t i = 0; i < incident->server_count; i++) {
        const struct server *server = &incident->servers[i];

        if (server->has_log && !server->is_terrarium &&
            (release == nullptr || release[0] == '\0')) {
            release = server->release;
        }
    }
    return release;
}

static void print_advice(const struct report *report)
{
    const char *release = apache_release(report->incident);
    char buffer[8192];
    struct text command;

    if (release != nullptr && report->servers == nullptr) {
        printf("  The incident was on Apache ZooKeeper, and this replay on Terrarium. For Apache, "
               "add --servers apache:%s\n",
               release[0] != '\0' ? release : "VERSION");
    }
    if (report->draft == nullptr) {
        puts("  To keep the scenario and change it, add --draft incident.scn");
        return;
    }
    text_init(&command, buffer, sizeof buffer);
    cli_shell_word(&command, report->draft);
    if (report->servers != nullptr) {
        text_str(&command, " --program servers=");
        cli_shell_word(&command, report->servers);
    }
    printf("  Run it again with: terrarium sim run %s\n", buffer);
}

static void print_replay(const struct report *report)
{
    const struct plan *plan = report->plan;

    printf("  The draft covers %s to %s, and ran on %s.\n", moment_print(plan->zero_ms).at,
           moment_print(plan->end_ms).at + MOMENT_CLOCK_AT,
           report->servers == nullptr ? "Terrarium" : report->servers);
    for (uint32_t i = 0; i < plan->goals.count; i++) {
        const struct goal *goal = &plan->goals.at[i];
        char buffer[400];
        struct text text;

        text_init(&text, buffer, sizeof buffer);
        report_goal_text(report->incident, goal, &text);
        printf("  %s%-15s%s %s\n", cli_colour(stdout, goal->is_reproduced ? CLI_GREEN : CLI_RED),
               goal->is_reproduced ? "reproduced" : "NOT reproduced", cli_colour(stdout, CLI_PLAIN),
               buffer);
    }
    printf("  It reproduces %u of these %u events.\n", plan_count_reproduced(plan),
           plan->goals.count);
    if (plan->violation[0] != '\0') {
        fputs("  The run ended early, with a violation of ", stdout);
        print_sentence(plan->violation);
    }
    if (plan->left_out > 0) {
        printf("  It has no room for %u further expired sessions.\n", plan->left_out);
    }
    if (plan->has_earlier_events) {
        puts("  It has only the latest events. Select earlier ones with --from and --to.");
    }
    print_advice(report);
}

void report_print(const struct report *report)
{
    const struct incident *incident = report->incident;

    print_servers(incident);
    print_heading("Observed in the files");
    print_entries(report, false);
    print_heading("Inferred, and possibly wrong");
    print_entries(report, true);
    if (incident->notes.count > 0) {
        print_heading("Not known");
    }
    for (uint32_t i = 0; i < incident->notes.count; i++) {
        fputs("  - ", stdout);
        print_sentence(incident->notes.at[i]);
    }
    if (plan_is_empty(report->plan)) {
        puts("\nThere is no fault, change of leader or expiry in this time, and so nothing to "
             "replay.");
    } else if (report->plan->has_run) {
        print_heading("Replayed in the simulator");
        print_replay(report);
    }
}
