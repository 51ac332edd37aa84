/* report.h - the timeline of an incident, as text, as JSON and as a picture. */
#ifndef CLI_INCIDENT_REPORT_H
#define CLI_INCIDENT_REPORT_H

#include "cli/incident/plan.h"

/* X(NAME, "word in JSON") */
// clang-format off
#define ENTRY_MAP(X) \
    X(LEADER, "leader") \
    X(STEPS_DOWN, "steps-down") \
    X(JOINS, "joins") \
    X(LEAVES, "loses-leader") \
    X(DROPS, "loses-follower") \
    X(STARTS, "start") \
    X(STOPS, "stop") \
    X(FAILS, "failure") \
    X(PAUSED, "pause") \
    X(SLOW_FSYNC, "slow-fsync") \
    X(HANDS_OVER, "hand-over") \
    X(SILENCE, "silence") \
    X(GAP, "gap") \
    X(EXPIRY, "expiry") \
    X(ATTEMPT, "uncommitted-expiry") \
    X(FAULT, "fault") \
    X(CAUSE, "cause-of-expiry")
// clang-format on

enum entry_kind : uint8_t {
#define X(name, word) ENTRY_##name,
    ENTRY_MAP(X)
#undef X
};

struct entry {
    enum entry_kind kind;
    bool is_inferred;
    bool is_estimate; /* its time */
    uint32_t order;
    int64_t ms;
    int64_t until_ms; /* of what lasts; otherwise 0 */
    int64_t server;   /* may be INCIDENT_NONE */
    union {           /* by kind */
        const struct term *term;
        const struct gap *gap;
        const struct session *session;
        const struct fault *fault;
        const struct sign *sign;
    };
};

struct report {
    const struct incident *incident;
    const struct plan *plan;
    const char *servers; /* of the replay; null: the built-in ones */
    const char *draft;   /* its file; may be null */
    INCIDENT_LIST(struct entry) entries;
};

/* ---- timeline.c ---- */
/* Fill the entries of the period, by time, and add the notes about them. */
void timeline_make(struct incident *incident, struct report *report);

/* ---- sentences.c. Paths are appended as they are, so the text still needs escapes. ---- */
constexpr size_t REPORT_SENTENCE_BYTES = 20'000;
void report_entry_text(const struct incident *incident, const struct entry *entry,
                       struct text *out);
void report_goal_text(const struct incident *incident, const struct goal *goal, struct text *out);
/* "was cut off from the other servers" */
const char *report_fault_words(enum fault_kind kind);
/* "6.1 s" */
struct moment_text report_duration(int64_t ms);

/* ---- report.c, report_json.c, picture.c ---- */
void report_print(const struct report *report);
void report_print_json(const struct report *report);
/* Prints an error on failure. */
bool report_plot(const struct report *report, const char *path);

#endif
