/* draft.c - writes the scenario of a plan. It has ids, times and counts, but no path, value or host
 * from the files. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "cli/incident/plan.h"
#include "cli/incident/report.h"

#include <inttypes.h>
#include <stdarg.h>

constexpr int64_t ELECTED_MS = 3000;  /* a client now gets the first server of its list */
constexpr int64_t READY_MS = 4000;    /* the clients have their sessions */
constexpr int64_t EARLIEST_MS = 6000; /* of a fault that began before the episode */
constexpr int64_t WRITE_INTERVAL_MIN_MS = 500;
constexpr int64_t LAG_MS = 200; /* by which a follower falls behind its leader */
constexpr int64_t EPHEMERALS_MAX = 20;

struct draft {
    const struct incident *incident;
    struct plan *plan;
    FILE *out;
    uint32_t lines;
};

/* Write one line, and return its number. */
[[gnu::format(printf, 2, 3)]] static uint32_t put(struct draft *draft, const char *format, ...)
{
    va_list values;

    va_start(values, format);
    vfprintf(draft->out, format, values);
    va_end(values);
    fputc('\n', draft->out);
    return ++draft->lines;
}

static void put_heading(struct draft *draft, const char *text)
{
    put(draft, "%s", "");
    put(draft, "# %s", text);
}

/* For use within one expression. */
struct word {
    char at[SETTINGS_SERVERS_MAX * 5];
};

static struct word duration(int64_t ms)
{
    struct word word;

    ms = MAX(ms, 0);
    if (ms % 1000 == 0) {
        snprintf(word.at, sizeof word.at, "%" PRId64 "s", ms / 1000);
    } else {
        snprintf(word.at, sizeof word.at, "%" PRId64 ".%03" PRId64 "s", ms / 1000, ms % 1000);
    }
    return word;
}

static struct word time_of(const struct draft *draft, int64_t ms)
{
    return duration(MAX(ms - draft->plan->zero_ms, EARLIEST_MS));
}

/* The scenario numbers the voters in the order of their ids, and then the observers. 0: no such
 * server. */
static uint32_t number_of(const struct incident *incident, int64_t id)
{
    const struct server *server = incident_find_server(incident, id);
    uint32_t number = 0;

    for (uint32_t i = 0; server != nullptr && i < incident->server_count; i++) {
        const struct server *other = &incident->servers[i];

        number +=
            (other->observes == server->observes ? other->id <= id : server->observes) ? 1 : 0;
    }
    return number;
}

static bool is_in_draft(const struct plan *plan, const struct fault *fault)
{
    return fault->from_ms <= plan->to_ms && fault->to_ms >= plan->from_ms;
}

/* ---- the ensemble ---- */

static void put_cluster(struct draft *draft)
{
    const struct incident *incident = draft->incident;
    const struct settings *settings = &incident->settings;
    const uint32_t voters = incident_count_voters(incident);
    char config[1024];
    char buffer[1200];
    struct text lines;
    struct text more;

    put(draft, "# Drafted by `terrarium incident`. Time 0 is %s on its timeline.",
        moment_print(draft->plan->zero_ms).at);
    put(draft, "# Change a setting or a fault, and run this file with `terrarium sim run`.");
    for (uint32_t i = 0; i < incident->server_count; i++) {
        const int64_t id = incident->servers[i].id;

        if (number_of(incident, id) != id) {
            put(draft, "# s%u is server %" PRId64 ".", number_of(incident, id), id);
        }
    }
    text_init(&lines, config, sizeof config);
    settings_print_config(settings, &lines);
    text_init(&more, buffer, sizeof buffer);
    if (voters < incident->server_count) {
        text_format(&more, " observers=%u", incident->server_count - voters);
    }
    if (lines.len > 0) {
        text_format(&more, " config=\"%s\"", config);
    }
    put(draft, "cluster zookeeper voters=%u tick=%" PRId64 "ms init=%" PRId64 " sync=%" PRId64 "%s",
        voters, settings->tick_ms, settings->init_ticks, settings->sync_ticks, buffer);
    put(draft, "run %s", time_of(draft, draft->plan->end_ms).at);
}

static void put_first_leader(struct draft *draft, const struct goal *goal)
{
    const uint32_t leader = number_of(draft->incident, goal->term->leader);
    const int64_t epoch = MIN(MAX(goal->term->epoch - 1, 0), INT32_MAX / 2);

    if (leader != 0) {
        put_heading(draft,
                    "The longest transaction log wins the first election, for the next epoch.");
        put(draft, "history all epoch=%" PRId64 " zxid=1", epoch);
        put(draft, "history s%u epoch=%" PRId64 " zxid=2", leader, epoch);
    }
}

/* ---- the clients ---- */

static bool has_fault(const struct draft *draft, int64_t server)
{
    return faults_find(draft->incident, server, draft->plan->from_ms, draft->plan->to_ms) !=
           nullptr;
}

/* All servers, first the one that has opened the session, or those without a fault. */
static struct word connect_string(const struct draft *draft, const struct session *session,
                                  bool avoids_faults)
{
    const struct incident *incident = draft->incident;
    struct word word;
    struct text text;

    text_init(&text, word.at, sizeof word.at);
    for (uint32_t turn = 0; turn < 2; turn++) {
        for (uint32_t i = 0; i < incident->server_count; i++) {
            const int64_t id = incident->servers[i].id;
            const bool is_first =
                avoids_faults ? !has_fault(draft, id) : id == plan_home_of(session);

            if (is_first == (turn == 0)) {
                text_format(&text, "%ss%u", text.len == 0 ? "" : ",", number_of(incident, id));
            }
        }
    }
    return word;
}

static void put_writer(struct draft *draft)
{
    const struct incident *incident = draft->incident;

    put_heading(draft, "W stands for the clients that write.");
    put(draft, "client W timeout=%s servers=%s reopen=yes",
        duration(10 * incident->settings.tick_ms).at, connect_string(draft, nullptr, true).at);
    put(draft, "at %s W create /writes", duration(READY_MS).at);
    if (incident->write_interval_ms > 0) {
        const int64_t interval_ms = MIN(incident->write_interval_ms, PLAN_LEAD_IN_MS);

        put(draft, "every %s W set /writes \"$n\"",
            duration(MAX(interval_ms / 100 * 100, WRITE_INTERVAL_MIN_MS)).at);
    }
}

/* 0 for a session that was open before the episode. */
static int64_t start_of(const struct draft *draft, const struct session *session)
{
    const int64_t opened_ms = session->opened.zxid == 0
                                  ? INCIDENT_BEFORE
                                  : terms_time_of(draft->incident, session->opened);

    return opened_ms < draft->plan->from_ms ? 0 : opened_ms - draft->plan->zero_ms;
}

static void put_client(struct draft *draft, const struct goal *goal, const char *servers)
{
    const struct session *session = goal->session;
    const int64_t start_ms = start_of(draft, session);
    const int64_t ready_ms = MAX(start_ms + 1, READY_MS);

    put(draft, "client c%u timeout=%s servers=%s start=%s", goal->client,
        duration(plan_timeout_ms(draft->incident, session)).at, servers,
        duration(MAX(start_ms, ELECTED_MS)).at);
    if (session->ephemerals > 0) {
        put(draft, "at %s c%u create /c%u-$n -e times=%" PRId64, duration(ready_ms).at,
            goal->client, goal->client, MIN(session->ephemerals, EPHEMERALS_MAX));
    }
}

/* The client is silent from its last heartbeat until it learns of the expiry. */
static void put_silence(struct draft *draft, const struct goal *goal)
{
    const struct session *session = goal->session;
    const int64_t tick_ms = draft->incident->settings.tick_ms;
    const int64_t timeout_ms = plan_timeout_ms(draft->incident, session);
    const int64_t from_ms = MAX(session->ms - timeout_ms - tick_ms / 2,
                                draft->plan->zero_ms + start_of(draft, session));
    int64_t to_ms = session->ms + 2 * tick_ms;

    to_ms = session->returned_ms < draft->plan->end_ms ? MAX(to_ms, session->returned_ms) : to_ms;
    to_ms = goal->assumptions > 1 ? draft->plan->end_ms : to_ms;
    put(draft, "at %s", time_of(draft, from_ms).at);
    put(draft, "when connected c%u", goal->client);
    put(draft, "    pause c%u for %s", goal->client, duration(to_ms - from_ms).at);
}

static void put_expiry(struct draft *draft, struct goal *goal)
{
    const struct session *session = goal->session;
    const struct fault *cause =
        goal->assumptions == 0 ? plan_find_cause(draft->incident, session) : nullptr;
    const int64_t from_ms = MAX(start_of(draft, session), READY_MS);
    char server[16];

    put(draft, "%s", "");
    put(draft, "# Session 0x%" PRIx64 " expired at %s.%s", (uint64_t)session->id,
        time_of(draft, session->ms).at,
        session->timeout_ms == 0 ? " Its timeout is not known." : "");
    if (cause != nullptr) {
        snprintf(server, sizeof server, "s%u", number_of(draft->incident, cause->server));
        put(draft,
            "# Assumption: its client could use only %s. Add others after it to see whether "
            "that helps.",
            server);
        put_client(draft, goal, server);
    } else {
        put(draft, "# Assumption: its client was silent. The servers' files do not show why.");
        put_client(draft, goal, connect_string(draft, session, false).at);
        put_silence(draft, goal);
    }
    put(draft, "at %s", duration(from_ms).at);
    goal->line =
        put(draft, "within %s expect session c%u gone",
            duration(draft->plan->end_ms - draft->plan->zero_ms - from_ms).at, goal->client);
}

static void put_survivor(struct draft *draft, struct goal *goal)
{
    put(draft, "%s", "");
    put(draft, "# Session 0x%" PRIx64 " survived.%s", (uint64_t)goal->session->id,
        goal->assumptions > 0 ? " Assumption: its client had moved to a server without a fault."
                              : "");
    put_client(draft, goal, connect_string(draft, goal->session, goal->assumptions > 0).at);
    goal->line = put(draft, "finally expect not session c%u gone", goal->client);
}

/* ---- the faults ---- */

/* The fault of the previous leader that led to this term, or null. */
static const struct fault *find_opener(const struct incident *incident, const struct term *term)
{
    const struct fault *opener = nullptr;

    for (uint32_t i = 0; i < incident->faults.count; i++) {
        const struct fault *fault = &incident->faults.at[i];

        if (fault->server == term[-1].leader && fault->from_ms > term[-1].ms &&
            fault->from_ms < term->ms) {
            opener = fault;
        }
    }
    return term->leader == term[-1].leader ? nullptr : opener;
}

/* A leader that returns before the election would win it with its longer log. */
static int64_t end_of(const struct draft *draft, const struct fault *fault)
{
    for (uint32_t i = 0; i < draft->plan->goals.count; i++) {
        const struct goal *goal = &draft->plan->goals.at[i];

        if (goal->kind == GOAL_LEADER && goal->assumptions > 0 &&
            find_opener(draft->incident, goal->term) == fault) {
            return MAX(fault->to_ms, goal->term->ms + LAG_MS);
        }
    }
    return fault->to_ms;
}

static void put_fault(struct draft *draft, const struct fault *fault)
{
    const uint32_t server = number_of(draft->incident, fault->server);
    const int64_t from_ms = MAX(fault->from_ms, draft->plan->zero_ms + EARLIEST_MS);
    const int64_t to_ms = MIN(end_of(draft, fault), draft->plan->end_ms + 1000);
    const struct word at = time_of(draft, from_ms);
    const struct word length = duration(MAX(to_ms - from_ms, 1));

    put(draft, "# s%u %s.", server, report_fault_words(fault->kind));
    if (to_ms > fault->to_ms) {
        put(draft, "# Assumption: it returned too late for the election.");
    }
    switch (fault->kind) {
    case FAULT_KILL:
        put(draft, "at %s crash s%u for %s", at.at, server, length.at);
        return;
    case FAULT_POWER:
        put(draft, "at %s crash s%u power disk=keep for %s", at.at, server, length.at);
        return;
    case FAULT_STOP:
        put(draft, "at %s s%u shutdown", at.at, server);
        if (fault->to_ms < draft->plan->end_ms) {
            put(draft, "at %s", time_of(draft, to_ms).at);
            put(draft, "when s%u is down", server);
            put(draft, "    start s%u", server);
        }
        return;
    case FAULT_FREEZE:
    case FAULT_FREEZE_OR_CUT:
        put(draft, "at %s pause s%u for %s", at.at, server, length.at);
        return;
    case FAULT_CUT:
    case FAULT_SILENT:
        put(draft, "at %s isolate s%u for %s", at.at, server, length.at);
        return;
    case FAULT_DISK:
        put(draft, "at %s stuck s%u for %s", at.at, server, length.at);
        return;
    case FAULT_HAND_OVER:
        put(draft, "at %s s%u hand-over", at.at, server);
        return;
    }
    UNREACHABLE();
}

/* The winner of an election had the longest log. So the other followers must have missed the last
 * transactions of the previous leader, before the fault that ended its term. */
static void put_lag(struct draft *draft, const struct term *term)
{
    const struct incident *incident = draft->incident;
    const uint32_t leader = number_of(incident, term[-1].leader);
    const struct fault *cause = find_opener(incident, term);

    if (cause == nullptr) {
        return;
    }
    put(draft, "# Assumption: only s%u has received the last write of s%u, and therefore wins.",
        number_of(incident, term->leader), leader);
    for (uint32_t i = 0; i < incident->server_count; i++) {
        const uint32_t rival = number_of(incident, incident->servers[i].id);

        if (incident->servers[i].id <= term->leader || rival == leader) {
            continue;
        }
        put(draft, "at %s hold s%u -> s%u for %s", time_of(draft, cause->from_ms - LAG_MS).at,
            leader, rival, duration(term->ms - cause->from_ms + LAG_MS).at);
        if (cause->kind == FAULT_KILL || cause->kind == FAULT_STOP) {
            put(draft, "at %s break s%u <-> s%u", time_of(draft, cause->from_ms - 1).at, leader,
                rival);
        }
    }
    put(draft, "at %s W set /writes \"last\"", time_of(draft, cause->from_ms - LAG_MS / 2).at);
}

static void put_faults(struct draft *draft)
{
    const struct incident *incident = draft->incident;

    put_heading(draft, "The faults are inferred, and their times are estimates.");
    for (uint32_t i = 0; i < incident->faults.count; i++) {
        if (is_in_draft(draft->plan, &incident->faults.at[i])) {
            put_fault(draft, &incident->faults.at[i]);
        }
    }
    for (uint32_t i = 0; i < draft->plan->goals.count; i++) {
        const struct goal *goal = &draft->plan->goals.at[i];

        if (goal->kind == GOAL_LEADER && goal->assumptions > 0) {
            put_lag(draft, goal->term);
        }
    }
}

/* ---- the leaders ---- */

static void put_leader(struct draft *draft, struct goal *goal, uint32_t count)
{
    const struct term *term = goal->term;
    const uint32_t leader = number_of(draft->incident, term->leader);
    char role[16] = "any";

    if (leader != 0) {
        snprintf(role, sizeof role, "s%u", leader);
    }
    if (goal->kind == GOAL_LAST_LEADER) {
        goal->line = put(draft, "finally expect leader == %s", role);
    } else if (goal->kind == GOAL_FIRST_LEADER) {
        goal->line = leader == 0 ? put(draft, "within 1s expect leader ready")
                                 : put(draft, "within 1s expect leader == %s", role);
    } else {
        put(draft, "on any as L%u notes established within %s    # observed at %s", count,
            duration(draft->plan->end_ms - MAX(term[-1].ms, draft->plan->zero_ms)).at,
            time_of(draft, term->ms).at);
        goal->line = leader == 0 ? put(draft, "within 1ms expect L%u is up", count)
                                 : put(draft, "within 1ms expect L%u == %s", count, role);
    }
}

void draft_write(const struct incident *incident, struct plan *plan, FILE *out)
{
    struct draft draft = {.incident = incident, .plan = plan, .out = out};
    const bool has_leaders = plan->goals.count > 0 && plan->goals.at[0].term != nullptr;
    uint32_t leaders = 0;

    put_cluster(&draft);
    if (has_leaders && plan->goals.at[0].kind == GOAL_FIRST_LEADER) {
        put_first_leader(&draft, &plan->goals.at[0]);
    }
    put_faults(&draft);
    if (has_leaders) {
        put_heading(&draft, "The leaders, in their order.");
        put(&draft, "at %s", duration(READY_MS).at);
    }
    for (uint32_t i = 0; i < plan->goals.count; i++) {
        struct goal *goal = &plan->goals.at[i];

        if (goal->kind == GOAL_EXPIRY) {
            put_expiry(&draft, goal);
        } else if (goal->kind == GOAL_SURVIVOR) {
            put_survivor(&draft, goal);
        } else {
            leaders += goal->kind == GOAL_LEADER ? 1 : 0;
            put_leader(&draft, goal, leaders);
        }
    }
    put_writer(&draft);
}
