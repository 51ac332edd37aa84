#include "cli/incident/incident.h"

#include "base/minmax.h"
#include "cli/incident/messages.h"
#include "command/command.h"

#include <stdarg.h>
#include <stdlib.h>

constexpr uint32_t NOTES_MAX = 40;

void incident_init(struct incident *incident)
{
    *incident = (struct incident){.progress = progress_begin(PROGRESS_ALSO_IN_LOG),
                                  .from_ms = INCIDENT_BEFORE,
                                  .to_ms = INCIDENT_NEVER,
                                  .reference = INCIDENT_NONE,
                                  .first_ms = INCIDENT_NEVER,
                                  .last_ms = INCIDENT_BEFORE};
    mem_heap_init(&incident->heap, UINT64_MAX);
    bytes_init(&incident->hosts, &incident->heap.mem);
    bytes_u8(&incident->hosts, 0);
}

void incident_drop(struct incident *incident)
{
    for (uint32_t i = 0; i < incident->files.count; i++) {
        free(incident->files.at[i].path);
    }
    for (uint32_t i = 0; i < incident->expiries.count; i++) {
        free(incident->expiries.at[i].paths);
    }
    for (uint32_t i = 0; i < incident->notes.count; i++) {
        free(incident->notes.at[i]);
    }
    INCIDENT_DROP(incident, incident->files);
    INCIDENT_DROP(incident, incident->sources);
    INCIDENT_DROP(incident, incident->signs);
    INCIDENT_DROP(incident, incident->session_signs);
    INCIDENT_DROP(incident, incident->runs);
    INCIDENT_DROP(incident, incident->terms);
    INCIDENT_DROP(incident, incident->gaps);
    INCIDENT_DROP(incident, incident->probes);
    INCIDENT_DROP(incident, incident->expiries);
    INCIDENT_DROP(incident, incident->survivors);
    INCIDENT_DROP(incident, incident->attempts);
    INCIDENT_DROP(incident, incident->faults);
    INCIDENT_DROP(incident, incident->notes);
    bytes_drop(&incident->hosts);
}

[[noreturn]] static void end_without_memory(void)
{
    cli_error("incident", "out of memory");
    _Exit(CLI_USAGE);
}

void *incident_need(void *memory)
{
    if (memory == nullptr) {
        end_without_memory();
    }
    return memory;
}

void incident_reserve(struct incident *incident, void *array, uint32_t *room, uint32_t count,
                      size_t item_bytes)
{
    if (!mem_reserve(&incident->heap.mem, array, room, count, item_bytes)) {
        end_without_memory();
    }
}

void incident_put(struct map *map, uint64_t key, void *value)
{
    if (map_put(map, key, value) != ERR_OK) {
        end_without_memory();
    }
}

void incident_note(struct incident *incident, const char *format, ...)
{
    char note[8192] = "Further notes are left out.";
    va_list values;

    if (incident->notes.count < NOTES_MAX) {
        va_start(values, format);
        vsnprintf(note, sizeof note, format, values);
        va_end(values);
    }
    for (uint32_t i = 0; i < incident->notes.count; i++) {
        if (strcmp(incident->notes.at[i], note) == 0) {
            return;
        }
    }
    INCIDENT_ADD(incident, incident->notes, incident_need(strdup(note)));
}

const struct server *incident_find_server(const struct incident *incident, int64_t id)
{
    for (uint32_t i = 0; i < incident->server_count; i++) {
        if (incident->servers[i].id == id) {
            return &incident->servers[i];
        }
    }
    return nullptr;
}

struct server *incident_add_server(struct incident *incident, int64_t id)
{
    const struct server *known = incident_find_server(incident, id);

    if (known != nullptr) {
        return &incident->servers[known - incident->servers];
    }
    if (id < 0 || incident->server_count == SETTINGS_SERVERS_MAX) {
        return nullptr;
    }
    incident->servers[incident->server_count] =
        (struct server){.id = id, .first_ms = INCIDENT_NEVER, .last_ms = INCIDENT_BEFORE};
    return &incident->servers[incident->server_count++];
}

uint32_t incident_count_voters(const struct incident *incident)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < incident->server_count; i++) {
        count += incident->servers[i].observes ? 0 : 1;
    }
    return count;
}

int64_t incident_limit_ms(const struct incident *incident)
{
    const struct settings *settings = &incident->settings;
    const int64_t sync_ms = settings->tick_ms * settings->sync_ticks;
    const int64_t silence_ms = settings_leader_silence_ms(settings);

    for (uint32_t i = 0; i < incident->server_count; i++) {
        if (incident->servers[i].has_log && !incident->servers[i].is_terrarium) {
            return sync_ms;
        }
    }
    return silence_ms < 0 ? sync_ms : MIN(sync_ms, silence_ms);
}

uint32_t incident_first_sign(const struct incident *incident, int64_t ms)
{
    uint32_t low = 0;
    uint32_t high = incident->signs.count;

    while (low < high) {
        const uint32_t middle = low + (high - low) / 2;

        if (incident->signs.at[middle].ms < ms) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

const struct sign *incident_find_sign(const struct incident *incident, uint32_t kinds,
                                      int64_t server, int64_t from_ms, int64_t to_ms)
{
    for (uint32_t i = incident_first_sign(incident, from_ms);
         i < incident->signs.count && incident->signs.at[i].ms <= to_ms; i++) {
        const struct sign *sign = &incident->signs.at[i];

        if ((kinds & (1u << sign->kind)) != 0 &&
            (server == INCIDENT_NONE || incident_id_of(incident, sign) == server)) {
            return sign;
        }
    }
    return nullptr;
}

const struct sign *incident_find_about(const struct incident *incident, uint32_t kinds,
                                       int64_t learner, int64_t from_ms, int64_t to_ms)
{
    for (uint32_t i = incident_first_sign(incident, from_ms);
         i < incident->signs.count && incident->signs.at[i].ms <= to_ms; i++) {
        const struct sign *sign = &incident->signs.at[i];

        if ((kinds & (1u << sign->kind)) != 0 && sign->a == learner) {
            return sign;
        }
    }
    return nullptr;
}
