#include "sim/source/random/summary/search_effort.h"

#include "base/bits.h"
#include "base/mem.h"
#include "sim/report/evidence.h"

static void take_options(struct search_effort_report *report, const struct scenario *world)
{
    const struct scn_arg *survives = scenario_cluster_option(world, "survives");
    uint32_t nodes = 0;

    if (survives == NULL) { /* ZooKeeper */
        report->has_leader = true;
        return;
    }
    report->has_leader = scenario_cluster_option(world, "leader")->given;
    report->has_survives = survives->number > 0;
    for (uint32_t i = 0; i < world->name_count; i++) {
        nodes += world->names[i].kind == SCN_NAME_SERVER &&
                 span_is(scenario_group_of(world, world->names[i].text), "node");
    }
    report->lacks_survives = !survives->given && world->guest->service != NULL && nodes > 1;
}

void search_effort_begin(struct search_effort_report *report,
                         const struct campaign_settings *settings)
{
    const struct calibration_result *calibration = settings->calibration;
    struct world_options ask = settings->ask;
    char note[CAMPAIGN_NOTE_BYTES];
    struct scenario *world;
    struct mem_heap heap;
    struct bytes text;

    if (calibration == NULL) {
        return;
    }
    report->calibration_runs = calibration->runs;
    report->calibration_us = calibration->cpu_us;
    report->failover_ms = calibration->learned.failover_ms;
    report->event_count = calibration->learned.kind_count;
    for (uint32_t i = 0; i < report->event_count; i++) {
        memcpy(report->events[i], calibration->learned.kinds[i].words, EVENT_WORDS_BYTES);
        report->pairs[i] = (uint16_t)calibration->learned.kinds[i].faults;
    }
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    ask.seed = CALIBRATION_SEED;
    world = campaign_parse(&ask, &text, note);
    if (world != NULL) {
        take_options(report, world);
    }
    scenario_drop(world);
    bytes_drop(&text);
}

void search_effort_add(struct search_effort_report *report, const struct search_effort *more)
{
    report->sum.outages += more->outages;
    report->sum.long_outages += more->long_outages;
    report->sum.leader_changes += more->leader_changes;
    report->sum.late_timers += more->late_timers;
    report->sum.unconfirmed += more->unconfirmed;
    for (uint32_t i = 0; i < report->event_count; i++) {
        report->sum.faults[i] += more->faults[i];
        report->sum.tried[i] |= more->tried[i];
    }
}

bool search_effort_join(struct search_effort_report *sum, const struct search_effort_report *more)
{
    bool same = sum->failover_ms == more->failover_ms && sum->event_count == more->event_count;

    if (sum->calibration_runs == 0) {
        *sum = *more;
        return true;
    }
    for (uint32_t i = 0; same && i < sum->event_count; i++) {
        same = strcmp(sum->events[i], more->events[i]) == 0;
    }
    search_effort_add(sum, &more->sum);
    return same || more->calibration_runs == 0;
}

struct pair_coverage search_effort_pairs(const struct search_effort_report *report)
{
    struct pair_coverage coverage = {0};

    for (uint32_t i = 0; i < report->event_count; i++) {
        coverage.tried += bits_count(report->pairs[i] & report->sum.tried[i]);
        coverage.all += bits_count(report->pairs[i]);
    }
    return coverage;
}

/* ---- text ---- */

static void print_outages(const struct search_effort_report *report)
{
    const struct search_effort *sum = &report->sum;

    printf("calibration: ");
    if (report->failover_ms > 0) {
        printf("a failover takes %s", scenario_time_text((int64_t)report->failover_ms * 1000).at);
    } else {
        printf("no failover could be measured, so the worlds assume 2s");
    }
    printf("; %llu run%s, CPU time %llu.%llu s\n", (unsigned long long)report->calibration_runs,
           cli_plural(report->calibration_runs),
           (unsigned long long)(report->calibration_us / 1000000),
           (unsigned long long)(report->calibration_us % 1000000 / 100000));
    printf("outages: %llu", (unsigned long long)sum->outages);
    if (report->failover_ms > 0) {
        printf(", of which %llu outlasted a failover", (unsigned long long)sum->long_outages);
    }
    if (report->has_leader) {
        printf("; %llu change%s of leader\n", (unsigned long long)sum->leader_changes,
               cli_plural(sum->leader_changes));
    } else {
        printf("; changes of leader are counted only with leader=\n");
    }
}

/* Each mark is centred below the name of its fault. */
static void print_marks(uint32_t columns, uint32_t pairs, uint32_t tried)
{
    for (uint32_t fault = 0; fault < PAIR_FAULTS; fault++) {
        const int width = (int)strlen(pair_fault_name(fault));
        const char *mark = (tried >> fault & 1) != 0 ? "x" : ".";

        if ((columns >> fault & 1) != 0) {
            printf("%*s%*s", (width + 1) / 2, (pairs >> fault & 1) != 0 ? mark : "", width / 2 + 1,
                   "");
        }
    }
}

static void print_heading(uint32_t columns)
{
    printf("pairs of an event and a fault: x has been tried, and . has not\n%8s  ", "faults");
    for (uint32_t fault = 0; fault < PAIR_FAULTS; fault++) {
        if ((columns >> fault & 1) != 0) {
            printf("%s ", pair_fault_name(fault));
        }
    }
    printf("event\n");
}

static void print_events(const struct search_effort_report *report)
{
    uint32_t hit = 0;
    uint32_t columns = 0;

    for (uint32_t i = 0; i < report->event_count; i++) {
        hit += report->sum.faults[i] > 0;
        columns |= report->pairs[i];
    }
    printf("events: faults were injected at %u of %u kind%s of events\n", hit, report->event_count,
           cli_plural(report->event_count));
    if (columns != 0) {
        print_heading(columns);
    }
    for (uint32_t i = 0; i < report->event_count; i++) {
        printf("%8u  ", report->sum.faults[i]);
        print_marks(columns, report->pairs[i], report->sum.tried[i]);
        printf("%s\n", report->events[i]);
    }
}

void search_effort_print(const struct search_effort_report *report, uint64_t survived, bool all)
{
    if (report->calibration_runs == 0) {
        return;
    }
    if (all) {
        print_outages(report);
        print_events(report);
    }
    if (report->sum.late_timers + report->sum.unconfirmed > 0) {
        printf("timers: %llu world%s passed with late timers for idle threads; %llu more had a "
               "violation that exact timers did not repeat "
               "(docs/your-system/servers.md#idle-timers)\n",
               (unsigned long long)report->sum.late_timers, cli_plural(report->sum.late_timers),
               (unsigned long long)report->sum.unconfirmed);
    }
    if (report->lacks_survives) {
        printf("survives: progress during an outage was not checked; if the service must work "
               "without one node, add survives=1 to the cluster line\n");
    } else if (report->has_survives && survived == 0) {
        printf("survives: no world has shown progress with that many nodes down or cut off; that "
               "needs crashes or cuts, and a workload without until=\n");
    } else if (report->has_survives && all) {
        printf("survives: in %llu world%s, the service made progress with that many nodes down or "
               "cut off\n",
               (unsigned long long)survived, cli_plural(survived));
    }
}

/* ---- JSON ---- */

static void put_pairs(struct json *json, uint32_t pairs, uint32_t tried)
{
    json_put_map(json, "tried");
    for (uint32_t fault = 0; fault < PAIR_FAULTS; fault++) {
        if ((pairs >> fault & 1) != 0) {
            json_put_bool(json, pair_fault_name(fault), (tried >> fault & 1) != 0);
        }
    }
    json_map_end(json);
}

static void read_pairs(const struct json_value *event, uint16_t *pairs, uint16_t *tried)
{
    const struct json_value map = json_member(event, "tried");

    for (uint32_t fault = 0; fault < PAIR_FAULTS; fault++) {
        if (json_member(&map, pair_fault_name(fault)).text.len > 0) {
            *pairs |= (uint16_t)(1u << fault);
            *tried |= (uint16_t)(json_is_true(&map, pair_fault_name(fault)) ? 1u << fault : 0);
        }
    }
}

void search_effort_json(struct json *json, const struct search_effort_report *report)
{
    if (report->calibration_runs == 0) {
        return;
    }
    json_put_map(json, "search");
    json_put_u64(json, "calibration_runs", report->calibration_runs);
    json_put_seconds(json, "calibration_cpu_seconds", report->calibration_us);
    json_put_u64(json, "failover_ms", report->failover_ms);
    json_put_u64(json, "outages", report->sum.outages);
    json_put_u64(json, "long_outages", report->sum.long_outages);
    json_put_u64(json, "leader_changes", report->sum.leader_changes);
    json_put_u64(json, "late_timers", report->sum.late_timers);
    json_put_u64(json, "unconfirmed", report->sum.unconfirmed);
    json_put_bool(json, "has_leader", report->has_leader);
    json_put_bool(json, "has_survives", report->has_survives);
    json_put_bool(json, "lacks_survives", report->lacks_survives);
    json_put_u64(json, "pairs", search_effort_pairs(report).all);
    json_put_u64(json, "pairs_tried", search_effort_pairs(report).tried);
    json_put_list(json, "events");
    for (uint32_t i = 0; i < report->event_count; i++) {
        json_put_map(json, NULL);
        json_put_str(json, "event", report->events[i]);
        json_put_u64(json, "faults", report->sum.faults[i]);
        put_pairs(json, report->pairs[i], report->sum.tried[i]);
        json_map_end(json);
    }
    json_list_end(json);
    json_map_end(json);
}

void search_effort_read(const struct json_value *object, struct search_effort_report *report)
{
    const struct json_value events = json_member(object, "events");
    const struct json_value cpu = json_member(object, "calibration_cpu_seconds");
    struct json_reader in;
    struct json_value item;

    report->calibration_runs = cli_json_count(object, "calibration_runs");
    report->calibration_us = cli_json_seconds(&cpu);
    report->failover_ms = cli_json_count(object, "failover_ms") % UINT32_MAX;
    report->sum.outages = cli_json_count(object, "outages");
    report->sum.long_outages = cli_json_count(object, "long_outages");
    report->sum.leader_changes = cli_json_count(object, "leader_changes");
    report->sum.late_timers = cli_json_count(object, "late_timers");
    report->sum.unconfirmed = cli_json_count(object, "unconfirmed");
    report->has_leader = json_is_true(object, "has_leader");
    report->has_survives = json_is_true(object, "has_survives");
    report->lacks_survives = json_is_true(object, "lacks_survives");
    json_open(&in, &events);
    while (report->event_count < EVENT_KINDS_MAX && json_next_item(&in, &item)) {
        cli_json_line(&item, "event", report->events[report->event_count], EVENT_WORDS_BYTES);
        read_pairs(&item, &report->pairs[report->event_count],
                   &report->sum.tried[report->event_count]);
        report->sum.faults[report->event_count++] = (uint32_t)cli_json_count(&item, "faults");
    }
}
