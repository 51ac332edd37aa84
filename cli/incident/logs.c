/* logs.c - reads the text files, and finds out which server has written each. */
#include "base/hash.h"
#include "base/minmax.h"
#include "base/strings.h"
#include "cli/incident/messages.h"
#include "cli/incident/stream.h"
#include "command/command.h"

#include <stdlib.h>

constexpr size_t LINE_BYTES_MAX = 4096; /* the rest of a line is ignored */
constexpr uint32_t FILE_SOURCES_MAX = 256;
constexpr uint32_t SOURCES_MAX = 20'000;

/* ---- reading ---- */

struct log_file {
    struct incident *incident;
    uint32_t file;
    uint32_t first_source;
    size_t len; /* of the incomplete line */
    uint8_t line[LINE_BYTES_MAX];
};

static void take_line(const struct log_file *log, struct span text)
{
    struct incident *incident = log->incident;
    const struct log_line line = lines_split(text, incident->files.at[log->file].modified_ms);
    const uint64_t name_hash = line.source.len == 0 ? 0 : hash_bytes(line.source, 0);
    uint32_t index = log->first_source;

    while (index < incident->sources.count && incident->sources.at[index].name_hash != name_hash) {
        index++;
    }
    if (index - log->first_source == FILE_SOURCES_MAX) {
        return;
    }
    if (index == incident->sources.count) {
        INCIDENT_ADD(incident, incident->sources,
                     (struct log_source){.file = log->file,
                                         .name_hash = name_hash,
                                         .id = INCIDENT_NONE,
                                         .first_ms = INCIDENT_NEVER,
                                         .last_ms = INCIDENT_BEFORE,
                                         .elected = INCIDENT_NONE,
                                         .last_zxid = INCIDENT_NONE});
    }
    messages_take(incident, index, &line);
}

static void take_piece(struct log_file *log, struct span piece)
{
    while (piece.len > 0) {
        const uint8_t *end = memchr(piece.at, '\n', piece.len);
        struct span part =
            span_make(piece.at, end == nullptr ? piece.len : (size_t)(end - piece.at));

        piece = span_after(piece, end == nullptr ? part.len : part.len + 1);
        while (log->len == 0 && part.len > 0 && part.at[0] == 0) { /* a hole in the file */
            part = span_after(part, 1);
        }
        part.len = MIN(part.len, LINE_BYTES_MAX - log->len);
        memcpy(log->line + log->len, part.at, part.len);
        log->len += part.len;
        if (end != nullptr) {
            take_line(log, span_make(log->line, log->len));
            log->len = 0;
        }
    }
}

static void read_file(struct incident *incident, uint32_t file)
{
    struct log_file log = {
        .incident = incident, .file = file, .first_source = incident->sources.count};
    struct stream stream;
    bool is_log = false;
    bool lacks_times = false;

    if (!stream_open(&stream, incident, incident->files.at[file].path)) {
        return;
    }
    while (!stream.has_ended) {
        take_piece(&log, stream_next(&stream, STREAM_PIECE_BYTES));
    }
    take_line(&log, span_make(log.line, log.len));
    stream_close(&stream);
    for (uint32_t i = log.first_source; i < incident->sources.count; i++) {
        is_log |= incident->sources.at[i].is_zookeeper;
        lacks_times |= incident->sources.at[i].has_undated_signs;
    }
    incident->log_count += is_log ? 1 : 0;
    incident->sources.count = is_log ? incident->sources.count : log.first_source;
    if (!is_log && lacks_times) {
        incident_note(incident, "%s has no times. Save it with `journalctl -o short-iso-precise`.",
                      incident->files.at[file].path);
    }
}

/* ---- whose log is it? ---- */

static const char *path_of(const struct incident *incident, const struct log_source *source)
{
    return incident->files.at[source->file].path;
}

/* A rotated file has the name of the current one, and more. */
static struct span stem_of(const char *path)
{
    const struct span whole = span_text(path);
    struct span ending;

    return lines_find(span_text(strrchr(path, '/')), ".log", &ending)
               ? span_make(whole.at, whole.len - ending.len)
               : whole;
}

static bool overlap(const struct log_source *a, const struct log_source *b)
{
    return a->first_ms < b->last_ms && b->first_ms < a->last_ms;
}

static bool are_related(const struct incident *incident, const struct log_source *a,
                        const struct log_source *b)
{
    return a->name_hash == b->name_hash && !overlap(a, b) &&
           (a->name_hash != 0 ||
            span_equal(stem_of(path_of(incident, a)), stem_of(path_of(incident, b))));
}

/* For a source that does not name its server. */
static int64_t guess_id(const struct incident *incident, const struct log_source *source)
{
    const int64_t owner = inputs_find_owner(incident, path_of(incident, source));
    bool has_other_log = false;

    for (uint32_t i = 0; i < incident->sources.count; i++) {
        const struct log_source *other = &incident->sources.at[i];

        if (other->id != INCIDENT_NONE && are_related(incident, source, other)) {
            return other->id;
        }
        has_other_log |= other->id == owner && other != source && overlap(source, other);
    }
    return has_other_log ? INCIDENT_NONE : owner;
}

static bool is_standalone(const struct incident *incident)
{
    for (uint32_t i = 0; i < incident->signs.count; i++) {
        const enum sign_kind kind = incident->signs.at[i].kind;

        if (kind >= SIGN_LOOKS && kind <= SIGN_HANDS_OVER) {
            return false;
        }
    }
    for (uint32_t i = 0; i < incident->sources.count; i++) {
        if (incident->sources.at[i].id != INCIDENT_NONE) {
            return false;
        }
    }
    return incident->settings.member_count == 0 && incident->myid_count == 0;
}

static void take_source(struct server *server, const struct log_source *source)
{
    const bool is_newest = source->last_ms >= server->last_ms;

    if (source->release[0] != '\0' && (is_newest || server->release[0] == '\0')) {
        memcpy(server->release, source->release, sizeof server->release);
    }
    server->is_terrarium = is_newest ? source->is_terrarium : server->is_terrarium;
    server->logs_pauses = is_newest ? source->logs_pauses : server->logs_pauses;
    server->has_log = true;
    server->first_ms = MIN(server->first_ms, source->first_ms);
    server->last_ms = MAX(server->last_ms, source->last_ms);
}

static void attribute(struct incident *incident, struct log_source *source, bool is_alone)
{
    const char *path = path_of(incident, source);
    struct server *server;

    if (source->has_two_ids) {
        source->id = INCIDENT_NONE;
        incident_note(incident,
                      "%s was not used, because it mixes the lines of several servers. Save one "
                      "file for each, or use `kubectl logs --prefix`.",
                      path);
        return;
    }
    if (source->id == INCIDENT_NONE) {
        source->id = is_alone ? 1 : guess_id(incident, source);
    }
    server = incident_add_server(incident, source->id);
    if (server == nullptr) {
        source->id = INCIDENT_NONE;
        incident_note(incident,
                      "%s was not used, because it does not name its server. Put it into a folder "
                      "of its own, with that server's file myid.",
                      path);
        return;
    }
    take_source(server, source);
    if (source->steps_back) {
        incident_note(incident, "The time goes back in %s, so events may be out of order.", path);
    }
}

/* ---- the ensemble ---- */

static int order_servers(const void *a, const void *b)
{
    return incident_compare(((const struct server *)a)->id, ((const struct server *)b)->id);
}

static void complete_servers(struct incident *incident)
{
    const struct settings *settings = &incident->settings;

    for (uint32_t i = 0; i < settings->member_count; i++) {
        struct server *server = incident_add_server(incident, settings->members[i].id);

        if (server != nullptr) {
            server->observes = settings->members[i].observes;
        }
    }
    for (uint32_t i = 0; i < incident->myid_count; i++) {
        (void)incident_add_server(incident, incident->files.at[incident->myids[i]].number);
    }
    for (uint32_t i = 0; i < incident->signs.count; i++) {
        const struct sign *sign = &incident->signs.at[i];

        if (sign->kind == SIGN_SYNCS || sign->kind == SIGN_ELECTED) {
            (void)incident_add_server(incident, sign->a);
        }
    }
    if (incident->server_count == 0) {
        (void)incident_add_server(incident, 1);
    }
    qsort(incident->servers, incident->server_count, sizeof incident->servers[0], order_servers);
}

static void complete_settings(struct incident *incident, bool is_alone)
{
    struct settings *settings = &incident->settings;

    if (settings->tick_ms == 0) {
        settings->tick_ms = 2000;
        incident_note(incident, "No file gives tickTime, so 2000 ms is assumed. Add zoo.cfg.");
    }
    if (settings->sync_ticks == 0 && !is_alone) {
        incident_note(incident, "No file gives syncLimit, so 5 is assumed. Add zoo.cfg.");
    }
    settings->sync_ticks = settings->sync_ticks == 0 ? 5 : settings->sync_ticks;
    settings->init_ticks = settings->init_ticks == 0 ? 10 : settings->init_ticks;
    if (settings->member_count == 0 && (!is_alone || incident->log_count == 0)) {
        incident_note(incident, "No file lists the members, so the servers that the files mention "
                                "count as the voters. Add zoo.cfg, and its dynamicConfigFile.");
    }
    if (settings->has_groups) {
        incident_note(incident,
                      "The ensemble has hierarchical quorums, but majorities are assumed.");
    }
}

/* The last line of its server before this source, which is in another file. */
static int64_t previous_line_ms(const struct incident *incident, const struct log_source *source)
{
    int64_t ms = INCIDENT_BEFORE;

    for (uint32_t i = 0; i < incident->sources.count; i++) {
        const struct log_source *other = &incident->sources.at[i];

        if (other->id == source->id && other->first_ms < source->first_ms) {
            ms = MAX(ms, MIN(other->last_ms, source->first_ms));
        }
    }
    return ms;
}

/* Give each sign its server, and remove those without one. Returns the new count. */
static uint32_t assign_signs(const struct incident *incident, struct sign *signs, uint32_t count)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < count; i++) {
        const struct log_source *source = &incident->sources.at[signs[i].source];
        const struct server *server = incident_find_server(incident, source->id);

        if (server == nullptr) {
            continue;
        }
        signs[kept] = signs[i];
        signs[kept].server = (uint8_t)(server - incident->servers);
        if (signs[kept].quiet_from_ms == INCIDENT_BEFORE) {
            signs[kept].quiet_from_ms = source->previous_ms;
        }
        kept++;
    }
    return kept;
}

bool logs_read(struct incident *incident)
{
    bool is_alone;

    for (uint32_t i = 0; i < incident->files.count; i++) {
        if (incident->files.at[i].kind == INPUT_TEXT) {
            read_file(incident, i);
        }
        if (incident->sources.count > SOURCES_MAX) {
            cli_error("incident", "there are more than 20,000 logs; name those of fewer days");
            return false;
        }
    }
    is_alone = is_standalone(incident);
    for (uint32_t i = 0; i < incident->sources.count; i++) {
        if (incident->sources.at[i].is_zookeeper) {
            attribute(incident, &incident->sources.at[i], is_alone);
        }
    }
    for (uint32_t i = 0; i < incident->sources.count; i++) {
        incident->sources.at[i].previous_ms = previous_line_ms(incident, &incident->sources.at[i]);
    }
    complete_servers(incident);
    complete_settings(incident, is_alone);
    incident->signs.count = assign_signs(incident, incident->signs.at, incident->signs.count);
    incident->session_signs.count =
        assign_signs(incident, incident->session_signs.at, incident->session_signs.count);
    return true;
}
