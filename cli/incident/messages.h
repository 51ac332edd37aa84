/* messages.h - turns the lines of one server's log into signs. */
#ifndef CLI_INCIDENT_MESSAGES_H
#define CLI_INCIDENT_MESSAGES_H

#include "cli/incident/incident.h"
#include "cli/incident/lines.h"

constexpr uint32_t SOURCE_LEARNERS = 16;

/* The lines of one file that have the same prefix. One file may have those of several servers. */
struct log_source {
    uint32_t file;
    uint64_t name_hash; /* of the prefix; 0: it has none */
    int64_t id;         /* of its server, or INCIDENT_NONE */
    bool has_two_ids;
    bool is_zookeeper; /* it has a message of the table, or an id */
    bool is_terrarium, logs_pauses;
    bool has_undated_signs;
    bool steps_back; /* its clock */
    char release[24];
    enum line_clock clock; /* the best that its lines have */
    int64_t first_ms, last_ms;
    int64_t previous_ms; /* the last line of its server in another source */
    int64_t quiet_from_ms, quiet_to_ms;
    /* What later lines refer to: */
    int64_t elected, last_zxid;
    uint32_t last_sign;    /* its index + 1 in `signs`, or 0 */
    bool awaits_exception; /* the next line tells whether that sign was a timeout */
    struct {
        uint64_t thread_hash;
        int64_t id;
    } learners[SOURCE_LEARNERS]; /* Apache's leader knows each by its thread */
};

/* Take the next line of sources.at[index]. */
void messages_take(struct incident *incident, uint32_t index, const struct log_line *line);

#endif
