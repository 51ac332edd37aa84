/* workload.c - prints the summary of a run's workload, as text and as JSON. */
#include "sim/report/workload.h"

static const char *const rank_names[WORKLOAD_RANKS] = {
#define X(name, ppm) name,
    WORKLOAD_RANK_MAP(X)
#undef X
};

static void put_rank(struct text *text, const char *name, uint64_t us)
{
    text_format(text, "%s%s ", text->len == 0 ? "" : ", ", name);
    if (us == WORKLOAD_NEVER) {
        text_str(text, "unbounded");
    } else {
        workload_put_ms(text, us);
    }
}

static void print_latencies(FILE *out, const struct workload_summary *summary)
{
    uint32_t missing = summary->counts.operations - summary->counts.acknowledged;
    char buffer[200];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    for (uint32_t i = 0; i < WORKLOAD_RANKS; i++) {
        put_rank(&text, rank_names[i], summary->latency_us[i]);
    }
    if (missing > 0) {
        text_format(&text, " (%u not acknowledged)", missing);
    }
    fprintf(out, "  latency     %s\n", buffer);
}

static void print_traffic(FILE *out, const struct workload_traffic *traffic)
{
    char buffer[80];
    struct text text;

    fprintf(out, "  messages    %llu between servers, %llu.%02u per operation\n",
            (unsigned long long)traffic->messages, (unsigned long long)traffic->per_hundred / 100,
            (unsigned)(traffic->per_hundred % 100));
    if (traffic->has_stable) {
        text_init(&text, buffer, sizeof(buffer));
        put_rank(&text, "p50", traffic->stable_us[0]);
        put_rank(&text, "max", traffic->stable_us[1]);
        fprintf(out, "  stable      %s until a value is in every read\n", buffer);
    }
}

void cli_report_workload(FILE *out, const struct workload_summary *summary)
{
    const struct workload_counts *counts = &summary->counts;
    char buffer[120];
    struct text text;

    if (counts->operations == 0) {
        return;
    }
    fprintf(out, "  workload    %u operation%s: %u acknowledged, %u failed, %u unknown, %u pending",
            counts->operations, counts->operations == 1 ? "" : "s", counts->acknowledged,
            counts->failed, counts->unknown, counts->pending);
    if (summary->has_elections) {
        fprintf(out, "; %u election%s", summary->elections, summary->elections == 1 ? "" : "s");
    }
    fprintf(out, "\n");
    if (summary->has_writes) {
        text_init(&text, buffer, sizeof(buffer));
        workload_put_gap(&text, &summary->gap);
        fprintf(out, "  write gap   longest %s\n", buffer);
    }
    print_latencies(out, summary);
    if (summary->traffic.operations > 0) {
        print_traffic(out, &summary->traffic);
    }
}

static void print_omissions(FILE *out)
{
    fputs("  not modelled: CPU time, the bandwidth of disks, and TCP's slow start and congestion "
          "control; large requests and high rates are slower in reality\n",
          out);
}

void cli_report_throughput(FILE *out, const struct workload_summary *summary, bool simulated)
{
    char buffer[48];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    workload_put_rate(&text, summary->per_kilosecond);
    fprintf(out, "  throughput  %s\n", buffer);
    if (simulated) {
        print_omissions(out);
    }
}

static void print_spread(FILE *out, const char *name, const struct workload_spread *spread,
                         uint64_t runs, void (*put)(struct text *text, uint64_t value))
{
    char buffer[200];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    if (spread->high == WORKLOAD_NEVER) {
        text_str(&text, "unbounded with at least one seed");
    } else {
        text_str(&text, "mean ");
        put(&text, spread->sum / runs);
        text_str(&text, ", lowest ");
        put(&text, spread->low);
        text_str(&text, ", highest ");
        put(&text, spread->high);
    }
    fprintf(out, "  %-11s %s\n", name, buffer);
}

void cli_report_workload_range(FILE *out, const struct workload_range *range)
{
    if (range->runs > 0) {
        print_spread(out, "latency p50", &range->p50_us, range->runs, workload_put_ms);
        print_spread(out, "latency p99", &range->p99_us, range->runs, workload_put_ms);
        print_spread(out, "throughput", &range->per_kilosecond, range->runs, workload_put_rate);
        print_omissions(out);
    }
}

static void json_time(struct json *json, const char *key, uint64_t us)
{
    if (us == WORKLOAD_NEVER) {
        json_put_null(json, key);
    } else {
        json_put_seconds(json, key, us);
    }
}

void cli_json_workload(struct json *json, const struct workload_summary *summary)
{
    const struct workload_counts *counts = &summary->counts;

    if (counts->operations == 0) {
        return;
    }
    json_put_map(json, "workload");
    json_put_u64(json, "operations", counts->operations);
    json_put_u64(json, "acknowledged", counts->acknowledged);
    json_put_u64(json, "failed", counts->failed);
    json_put_u64(json, "unknown", counts->unknown);
    json_put_u64(json, "pending", counts->pending);
    if (summary->has_elections) {
        json_put_u64(json, "elections", summary->elections);
    }
    if (summary->has_writes) {
        json_put_map(json, "write_gap");
        json_time(json, "seconds", summary->gap.to_us - summary->gap.from_us);
        json_time(json, "from", summary->gap.from_us);
        json_put_bool(json, "open", summary->gap.open);
        json_map_end(json);
    }
    json_put_fixed(json, "per_second", summary->per_kilosecond, 3);
    if (summary->traffic.operations > 0) {
        json_put_fixed(json, "messages_per_op", summary->traffic.per_hundred, 2);
    }
    if (summary->traffic.has_stable) {
        json_put_map(json, "stable_latency_seconds");
        json_time(json, "p50", summary->traffic.stable_us[0]);
        json_time(json, "max", summary->traffic.stable_us[1]);
        json_map_end(json);
    }
    json_put_map(json, "latency_seconds");
    for (uint32_t i = 0; i < WORKLOAD_RANKS; i++) {
        json_time(json, rank_names[i], summary->latency_us[i]);
    }
    json_map_end(json);
    json_map_end(json);
}
