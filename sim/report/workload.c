/* workload.c - prints the summary of a run's workload, as text and as JSON. */
#include "sim/report/workload.h"

typedef unsigned long long llu;

static const char *const rank_names[WORKLOAD_RANKS] = {
#define X(name, ppm) name,
    WORKLOAD_RANK_MAP(X)
#undef X
};

static void print_latencies(FILE *out, const struct workload_summary *summary)
{
    uint32_t missing = summary->counts.operations - summary->counts.acknowledged;
    char room[200];
    struct text text;

    text_init(&text, room, sizeof(room));
    for (uint32_t i = 0; i < WORKLOAD_RANKS; i++) {
        text_format(&text, "%s%s ", i == 0 ? "" : ", ", rank_names[i]);
        if (summary->latency_us[i] == WORKLOAD_NEVER) {
            text_str(&text, "unbounded");
        } else {
            workload_put_ms(&text, summary->latency_us[i]);
        }
    }
    if (missing > 0) {
        text_format(&text, " (%u not acknowledged)", missing);
    }
    fprintf(out, "  latency     %s\n", room);
}

void cli_report_workload(FILE *out, const struct workload_summary *summary)
{
    const struct workload_counts *counts = &summary->counts;
    char room[120];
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
        text_init(&text, room, sizeof(room));
        workload_put_gap(&text, &summary->gap);
        fprintf(out, "  write gap   longest %s\n", room);
    }
    print_latencies(out, summary);
}

static void json_seconds(FILE *out, const char *before, const char *name, uint64_t us)
{
    fprintf(out, "%s\"%s\":", before, name);
    if (us == WORKLOAD_NEVER) {
        fprintf(out, "null");
    } else {
        fprintf(out, "%llu.%06llu", (llu)(us / 1000000), (llu)(us % 1000000));
    }
}

void cli_json_workload(FILE *out, const struct workload_summary *summary)
{
    const struct workload_counts *counts = &summary->counts;

    if (counts->operations == 0) {
        return;
    }
    fprintf(out,
            ",\"workload\":{\"operations\":%u,\"acknowledged\":%u,\"failed\":%u,\"unknown\":%u,"
            "\"pending\":%u",
            counts->operations, counts->acknowledged, counts->failed, counts->unknown,
            counts->pending);
    if (summary->has_elections) {
        fprintf(out, ",\"elections\":%u", summary->elections);
    }
    if (summary->has_writes) {
        json_seconds(out, ",\"write_gap\":{", "seconds", summary->gap.to_us - summary->gap.from_us);
        json_seconds(out, ",", "from", summary->gap.from_us);
        fprintf(out, ",\"open\":%s}", summary->gap.open ? "true" : "false");
    }
    for (uint32_t i = 0; i < WORKLOAD_RANKS; i++) {
        json_seconds(out, i == 0 ? ",\"latency_seconds\":{" : ",", rank_names[i],
                     summary->latency_us[i]);
    }
    fprintf(out, "}}");
}
