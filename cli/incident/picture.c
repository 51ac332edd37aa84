/* picture.c - draws the timeline with gnuplot: a lane for each server, one for the writes and one
 * for the sessions. The script has only numbers and our own words, and no text from the files. */
#include "base/minmax.h"
#include "base/strings.h"
#include "cli/incident/report.h"
#include "command/gnuplot.h"

#include <inttypes.h>
#include <stdlib.h>

constexpr uint32_t SHAPES_MAX = 4000;
constexpr int64_t MARGIN_MS = 5000;

#define LEADING   "#174f8f"
#define FOLLOWING "#9dc3e0"
#define LOOKING   "#f6a14b"
#define LOSS      "#d6402b"
#define INFERRED  "#555555"

struct picture {
    const struct report *report;
    FILE *out;
    int64_t from_ms, to_ms;
    uint32_t shapes;
};

/* Lanes count from the top, and a bar fills this part of its lane. */
struct bar {
    uint32_t lane;
    const char *top, *bottom; /* offsets from the middle of the lane */
    const char *colour;
};

static void put_time(const struct picture *picture, int64_t ms)
{
    ms = MAX(MIN(MAX(ms, picture->from_ms), picture->to_ms), 0);
    fprintf(picture->out, "%" PRId64 ".%03" PRId64, ms / 1000, ms % 1000);
}

static bool is_drawn(struct picture *picture, int64_t from_ms, int64_t to_ms)
{
    return to_ms >= picture->from_ms && from_ms <= picture->to_ms && picture->shapes++ < SHAPES_MAX;
}

static void put_bar(struct picture *picture, struct bar bar, int64_t from_ms, int64_t to_ms)
{
    if (bar.colour == nullptr || !is_drawn(picture, from_ms, to_ms)) {
        return;
    }
    fputs("set object rectangle from ", picture->out);
    put_time(picture, from_ms);
    fprintf(picture->out, ",%u%s to ", bar.lane, bar.top);
    put_time(picture, to_ms);
    fprintf(picture->out, ",%u%s fillcolor rgb '%s' fillstyle solid noborder\n", bar.lane,
            bar.bottom, bar.colour);
}

static void put_label(struct picture *picture, int64_t ms, uint32_t lane, const char *offset,
                      const char *text)
{
    fprintf(picture->out, "set label '%s' at ", text);
    put_time(picture, ms);
    fprintf(picture->out, ",%u%s left front font ',9'\n", lane, offset);
}

/* Each server's role, as its own log tells it. A dead server keeps no role. */
static void put_roles(struct picture *picture, uint32_t lane)
{
    const struct incident *incident = picture->report->incident;
    const struct server *server = &incident->servers[lane];
    const struct term *first = terms_find_at(incident, server->first_ms);
    struct bar bar = {lane, "-0.3", "+0.1", nullptr};
    int64_t since_ms = server->first_ms;
    int64_t end_ms = picture->to_ms;

    if (first != nullptr) {
        bar.colour = first->leader == server->id ? LEADING : FOLLOWING;
    }
    for (uint32_t i = 0; i < incident->faults.count; i++) {
        const struct fault *fault = &incident->faults.at[i];

        end_ms =
            fault->server == server->id && fault->to_ms == INCIDENT_NEVER ? fault->from_ms : end_ms;
    }
    for (uint32_t i = 0; i < incident->signs.count; i++) {
        const struct sign *sign = &incident->signs.at[i];
        const uint32_t kinds =
            SIGN_BIT(STARTS) | SIGN_BIT(LOOKS) | SIGN_BIT(LEADS) | SIGN_BIT(JOINS);
        const struct fault *fault;

        if (sign->server != lane || (kinds & (1u << sign->kind)) == 0) {
            continue;
        }
        fault = sign->kind == SIGN_STARTS && sign->ms >= picture->from_ms
                    ? faults_find(incident, server->id, sign->ms, sign->ms)
                    : nullptr;
        put_bar(picture, bar, since_ms,
                fault != nullptr ? MAX(fault->from_ms, since_ms) : sign->ms);
        since_ms = sign->ms;
        bar.colour = sign->kind == SIGN_JOINS ? FOLLOWING : LOOKING;
        bar.colour = sign->kind == SIGN_LEADS ? LEADING : bar.colour;
    }
    if (server->has_log) {
        put_bar(picture, bar, since_ms, MAX(end_ms, since_ms));
    }
}

static void put_entry(struct picture *picture, const struct entry *entry)
{
    const struct incident *incident = picture->report->incident;
    const struct server *server = incident_find_server(incident, entry->server);
    const uint32_t writes = incident->server_count;

    if (entry->kind == ENTRY_FAULT && server != nullptr &&
        is_drawn(picture, entry->ms, entry->until_ms)) {
        const uint32_t lane = (uint32_t)(server - incident->servers);

        put_bar(picture, (struct bar){lane, "+0.14", "+0.22", INFERRED}, entry->ms,
                entry->until_ms);
        put_label(picture, entry->ms, lane, "+0.4", report_fault_words(entry->fault->kind));
    } else if (entry->kind == ENTRY_GAP && is_drawn(picture, entry->ms, entry->until_ms)) {
        put_bar(picture, (struct bar){writes, "-0.3", "+0.1", LOSS}, entry->ms, entry->until_ms);
        put_label(picture, entry->ms, writes, "+0.3",
                  report_duration(entry->until_ms - entry->ms).at);
    } else if (entry->kind == ENTRY_EXPIRY && !entry->is_inferred &&
               is_drawn(picture, entry->ms, entry->ms)) {
        fputs("set label '' at ", picture->out);
        put_time(picture, entry->ms);
        fprintf(picture->out, ",%u point pointtype 7 linecolor rgb '" LOSS "' front\n", writes + 1);
    }
}

static void put_frame(const struct picture *picture, bool is_svg)
{
    const struct incident *incident = picture->report->incident;
    const bool has_days = picture->to_ms - picture->from_ms > MOMENT_DAY_MS;
    FILE *out = picture->out;

    fprintf(out, "set terminal %s size 1100,%u background rgb 'white' font 'sans,11' noenhanced\n",
            is_svg ? "svg" : "pngcairo", 150 + 60 * (incident->server_count + 2));
    fprintf(out, "set title 'From %s'\n", moment_print(picture->from_ms).at);
    fprintf(out, "set xtics time format '%s' nomirror out\n",
            has_days ? "%m-%d %H:%M" : "%H:%M:%S");
    fputs("set xrange [", out);
    put_time(picture, picture->from_ms);
    fputc(':', out);
    put_time(picture, picture->to_ms);
    fprintf(out, "]\nset yrange [%u.5:-0.6]\nset ytics nomirror scale 0 (",
            incident->server_count + 1);
    for (uint32_t i = 0; i < incident->server_count; i++) {
        fprintf(out, "'server %" PRId64 "%s' %u, ", incident->servers[i].id,
                incident->servers[i].has_log ? "" : " (no log)", i);
    }
    fprintf(out, "'no writes' %u, 'sessions expire' %u)\n", incident->server_count,
            incident->server_count + 1);
    fputs("set border 1\nset rmargin 6\nset grid xtics linecolor rgb '#cccccc'\nset key below\nset "
          "style fill solid noborder\n",
          out);
}

/* It shows the period of --from and --to, or else the episode that the draft replays. */
bool report_plot(const struct report *report, const char *path)
{
    const struct incident *incident = report->incident;
    const bool shows_episode = !plan_is_empty(report->plan);
    char *script = nullptr;
    size_t len = 0;
    struct picture picture = {
        .report = report,
        .out = incident_need(open_memstream(&script, &len)),
        .from_ms = shows_episode && !incident->has_from ? report->plan->zero_ms + MARGIN_MS
                                                        : incident->from_ms,
        .to_ms = shows_episode && !incident->has_to ? report->plan->end_ms : incident->to_ms};
    struct mem_heap heap;
    struct bytes bytes;

    picture.from_ms = MAX(picture.from_ms, incident->first_ms);
    picture.to_ms =
        MAX(MIN(picture.to_ms, incident->last_ms + MARGIN_MS), picture.from_ms + MARGIN_MS);
    put_frame(&picture, span_has_suffix(span_text(path), ".svg"));
    for (uint32_t i = 0; i < incident->server_count; i++) {
        put_roles(&picture, i);
    }
    for (uint32_t i = 0; i < report->entries.count; i++) {
        put_entry(&picture, &report->entries.at[i]);
    }
    fputs("plot -9 notitle, keyentry with boxes fillcolor rgb '" LEADING "' title 'leads', "
          "keyentry with boxes fillcolor rgb '" FOLLOWING "' title 'follows', "
          "keyentry with boxes fillcolor rgb '" LOOKING "' title 'has no leader', "
          "keyentry with boxes fillcolor rgb '" INFERRED "' title 'inferred fault'\n",
          picture.out);
    fclose(picture.out);
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&bytes, &heap.mem);
    bytes_raw(&bytes, script, len);
    free(script);
    return cli_plot_script(path, &bytes);
}
