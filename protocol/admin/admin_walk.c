/* admin_walk.c - metrics as pairs of name and value, one at a time. Settings and facts are in
 * admin_settings.c.
 *
 * Source: Apache ZooKeeperServer.dumpMonitorValues and its overrides, ServerMetrics,
 * QuotaMetricsUtils. */
#include "protocol/admin/admin_walk.h"
#include "base/ensure.h"
#include "base/text.h"
#include "protocol/namespaces.h"
#include "tree/quota.h"
#include "tree/size.h"

/* The servers that report a gauge. */
enum admin_who {
    ADMIN_ALL,
    ADMIN_ENSEMBLE,
    ADMIN_LEADER,
    ADMIN_MASTER, /* the leader, or a follower that serves observers */
    ADMIN_OURS    /* Terrarium only; omitted with terrarium.compat=3.8 */
};

struct gauge {
    const char *name;
    size_t offset; /* in struct admin_gauges */
    enum admin_kind kind;
    enum admin_who who;
};

static const struct gauge gauges[] = {
#define X(name, kind, who) {#name, offsetof(struct admin_gauges, name), kind, who},
    ADMIN_GAUGE_MAP(X)
#undef X
};

/* ---- gauges ---- */

static int64_t uptime_ms(const struct admin *admin, uint64_t from_us)
{
    return (int64_t)metrics_ms_since(admin->metrics, from_us);
}

static void gauges_of_clients(const struct admin *admin, struct admin_gauges *out)
{
    const struct metrics *metrics = admin->metrics;
    struct connections_counts counts;

    connections_get_counts(admin->connections, &counts);
    out->num_alive_connections = (int64_t)counts.connections;
    out->outstanding_requests = (int64_t)counts.outstanding;
    out->watch_count = (int64_t)counts.watches;
    out->avg_latency = (int64_t)metric_summary_average(&metrics->latency);
    out->min_latency = (int64_t)metrics->latency.min;
    out->max_latency = (int64_t)metrics->latency.max;
    out->packets_received = (int64_t)metrics->received;
    out->packets_sent = (int64_t)metrics->sent;
    out->auth_failed_count = (int64_t)metrics->auth_failed;
    out->last_client_response_size = metrics->responses.last;
    out->min_client_response_size = metrics->responses.min;
    out->max_client_response_size = metrics->responses.max;
    /* Client connections, plus the descriptors that are always open: the listeners and the log. */
    out->open_file_descriptor_count = out->num_alive_connections + 4;
}

static void gauges_of_leader(const struct admin *admin, struct admin_gauges *out)
{
    const struct zab_leader *leader = admin->leader;
    const struct metric_sizes *sizes = &admin->metrics->proposals;

    out->last_proposal_size = sizes->last;
    out->min_proposal_size = sizes->min;
    out->max_proposal_size = sizes->max;
    out->learners = leader->peer_count;
    out->synced_followers = zab_leader_synced(leader, false);
    out->synced_observers = zab_leader_synced(leader, true);
    out->pending_syncs = (int64_t)ring_count(&leader->barriers);
    out->leader_uptime = uptime_ms(admin, admin->lead_us);
    out->open_file_descriptor_count += leader->peer_count;
}

/* Alerts compare the open descriptors with this, so it is the limit that is reached first. */
static int64_t descriptor_limit(const struct config *config)
{
    int64_t files;

    if (text_parse_i64(config_other(config, "terrarium.fact.files"), &files) == ERR_OK &&
        files > 0 && files < config->accepted_max) {
        return files;
    }
    return config->accepted_max;
}

static void get_gauges(const struct admin *admin, struct admin_gauges *out)
{
    uint64_t bytes;
    uint32_t sets;

    *out = (struct admin_gauges){0};
    if (admin->tree == NULL) {
        return;
    }
    store_get_aside(admin->store, &sets, &bytes);
    out->replaced_history_count = sets;
    out->replaced_history_bytes = (int64_t)bytes;
    out->tree_bytes = tree_get_size(admin->tree).total;
    out->tree_limit_bytes = admin->tree_limit;
    out->ephemerals_count = (int64_t)tree_ephemeral_count(admin->tree);
    out->znode_count = (int64_t)(tree_node_count(admin->tree) + ADMIN_ROOTS);
    out->approximate_data_size = (int64_t)(tree_data_bytes(admin->tree) + ADMIN_ROOTS);
    out->global_sessions = (int64_t)tree_session_count(admin->tree);
    out->local_sessions = admin->locals != NULL ? (int64_t)admin->locals->count : 0;
    out->uptime = uptime_ms(admin, admin->role_us);
    out->quorum_size = admin->membership->voter_count;
    out->max_file_descriptor_count = descriptor_limit(admin->config);
    gauges_of_clients(admin, out);
    if (admin->leader != NULL) {
        gauges_of_leader(admin, out);
    } else if (admin->master != NULL) {
        out->synced_observers = zab_leader_synced(admin->master, true);
        out->open_file_descriptor_count += admin->master->peer_count;
    }
}

static bool has_gauge(const struct admin *admin, enum admin_who who)
{
    switch (who) {
    case ADMIN_ALL:
        return true;
    case ADMIN_ENSEMBLE:
        return !admin->config->standalone;
    case ADMIN_LEADER:
        return admin->leader != NULL;
    case ADMIN_MASTER:
        return admin->leader != NULL || admin->master != NULL;
    case ADMIN_OURS:
        return admin->config->compat != CONFIG_COMPAT_38;
    }
    UNREACHABLE();
}

/* ---- building pairs ---- */

struct span walk_name(struct admin_walk *walk, const char *prefix, struct span name,
                      const char *suffix)
{
    struct text text;

    text_init(&text, walk->name, sizeof(walk->name));
    text_str(&text, prefix);
    text_span(&text, name);
    text_str(&text, suffix);
    return span_make(walk->name, text.len);
}

/* ---- metrics ---- */

static const char *peer_state(const struct admin *admin)
{
    switch (admin->role) {
    case ROLE_LEADING:
        return "leading - broadcast";
    case ROLE_FOLLOWING:
        return "following - broadcast";
    case ROLE_OBSERVING:
        return "observing - broadcast";
    case ROLE_LOADING:
    case ROLE_LOOKING:
    case ROLE_STANDALONE:
        return "looking - election";
    }
    UNREACHABLE();
}

/* The text values, which come first. */
static bool next_head(const struct admin *admin, struct admin_walk *walk, struct admin_pair *pair)
{
    struct admin_stats stats;
    struct text text;

    switch (walk->at) {
    case 0:
        text_init(&text, walk->text, sizeof(walk->text));
        admin_print_version(admin, &text);
        return pair_text(pair, "version", span_make(walk->text, text.len));
    case 1:
        admin_get_stats(admin, &stats);
        return pair_text(pair, "server_state", span_text(stats.mode));
    case 2:
        if (admin->config->standalone) {
            return false;
        }
        return pair_text(pair, "peer_state", span_text(peer_state(admin)));
    case 3:
        if (admin->role != ROLE_OBSERVING) {
            return false;
        }
        return pair_whole(pair, "observer_master_id", admin->served_by);
    default:
        return false;
    }
}

static bool is_serving(const struct admin *admin)
{
    return admin->serving || admin->read_only;
}

static bool next_gauge(const struct admin *admin, struct admin_walk *walk, struct admin_pair *pair)
{
    const uint32_t count = sizeof(gauges) / sizeof(gauges[0]);
    const struct gauge *gauge;

    if (!is_serving(admin)) {
        return false;
    }
    while (walk->at < count && !has_gauge(admin, gauges[walk->at].who)) {
        walk->at++;
    }
    if (walk->at >= count) {
        return false;
    }
    gauge = &gauges[walk->at];
    pair_whole(pair, gauge->name, 0);
    pair->kind = gauge->kind;
    memcpy(&pair->number, (const char *)&walk->gauges + gauge->offset, sizeof(pair->number));
    return true;
}

/* The n-th entry of a table; NULL after the last one that the emulated Apache version has. */
static const struct metric_name *metric_at(const struct admin *admin,
                                           const struct metric_name *(*table)(uint32_t),
                                           uint32_t at, uint32_t new_ones)
{
    uint32_t ahead = admin->config->compat == CONFIG_COMPAT_38 ? new_ones : 0;

    return table(at + ahead) != NULL ? table(at) : NULL;
}

static bool next_counter(const struct admin *admin, struct admin_walk *walk,
                         struct admin_pair *pair)
{
    const struct metric_name *name =
        metric_at(admin, metric_counter_name, walk->at, METRIC_COUNTERS_39);

    if (name == NULL) {
        return false;
    }
    pair_whole(pair, name->text,
               name->index < 0 ? 0 : (int64_t)admin->metrics->counters[name->index]);
    pair->part = ADMIN_COUNTER;
    return true;
}

const struct summary_part mntr_parts[] = {
    {"avg_", ADMIN_AVG, 0},   {"min_", ADMIN_MIN, 0},   {"max_", ADMIN_MAX, 0},
    {"cnt_", ADMIN_COUNT, 0}, {"sum_", ADMIN_SUM, 0},   {"p50_", ADMIN_P50, 500},
    {"p95_", ADMIN_P95, 950}, {"p99_", ADMIN_P99, 990}, {"p999_", ADMIN_P999, 999}};
static const struct summary_part export_parts[] = {
    {"p50_", ADMIN_P50, 500}, {"p90_", ADMIN_P90, 900}, {"p95_", ADMIN_P95, 950},
    {"p99_", ADMIN_P99, 990}, {"cnt_", ADMIN_COUNT, 0}, {"sum_", ADMIN_SUM, 0}};
#define EXPORT_PARTS 6u

uint64_t part_value(const struct metric_spread *spread, const struct summary_part *part)
{
    const struct metric_summary *summary = &spread->summary;

    switch (part->part) {
    case ADMIN_AVG:
        return metric_summary_average(summary);
    case ADMIN_MIN:
        return summary->min;
    case ADMIN_MAX:
        return summary->max;
    case ADMIN_COUNT:
        return summary->count;
    case ADMIN_SUM:
        return summary->sum;
    case ADMIN_P50:
    case ADMIN_P90:
    case ADMIN_P95:
    case ADMIN_P99:
    case ADMIN_P999:
        return metric_spread_percentile(spread, part->per_mille);
    case ADMIN_GAUGE:
    case ADMIN_COUNTER:
        break;
    }
    UNREACHABLE();
}

/* Part walk->part of the summary at walk->at. */
static void pair_part(const struct admin *admin, struct admin_walk *walk, const char *name,
                      const struct metric_spread *spread, struct admin_pair *pair)
{
    const struct summary_part *part =
        walk->topic == ADMIN_EXPORT ? &export_parts[walk->part] : &mntr_parts[walk->part];

    *pair = (struct admin_pair){.name = walk_name(walk, part->prefix, span_text(name), ""),
                                .family = span_text(name),
                                .kind = part->part == ADMIN_AVG ? ADMIN_RATIO : ADMIN_WHOLE,
                                .part = part->part,
                                .number = (int64_t)part_value(spread, part)};
    if (walk->topic == ADMIN_EXPORT && part->per_mille != 0) {
        pair->number = (int64_t)metric_window_percentile(&spread->window, part->per_mille,
                                                         admin->metrics->now_us);
    }
}

/* To the next summary after `parts` parts. */
static void walk_parts(struct admin_walk *walk, uint32_t parts)
{
    if (walk->part == (walk->topic == ADMIN_EXPORT ? EXPORT_PARTS : parts)) {
        walk->part = 0;
        walk->at++;
    }
}

static bool next_summary(const struct admin *admin, struct admin_walk *walk,
                         struct admin_pair *pair)
{
    static const struct metric_spread none;
    const struct metric_name *name;

    walk_parts(walk, SUMMARY_PARTS);
    name = metric_at(admin, metric_summary_name, walk->at, METRIC_SUMMARIES_39);
    if (name == NULL) {
        return false;
    }
    pair_part(admin, walk, name->text,
              name->index < 0 ? &none : &admin->metrics->summaries[name->index], pair);
    walk->part++;
    if (walk->topic == ADMIN_EXPORT && pair->part == ADMIN_P50) {
        walk->part += 3; /* Apache's exporter has no further percentiles of these */
    }
    return true;
}

/* Compute a derived metric (enum metric_made). A transaction is applied in the step that commits
 * it, so each of Apache's measurements between the two is a sample of 0 ms. */
static struct metric_spread spread_made(const struct admin *admin, int32_t index)
{
    const struct metric_spread *spreads = admin->metrics->spreads;
    uint64_t all = admin->metrics->counters[METRIC_TXNS_APPLIED];
    uint64_t here = spreads[METRIC_UPDATE_MS].summary.count;
    uint64_t count = 0;

    if (admin->config->standalone) { /* a standalone Apache has no such stages */
        return (struct metric_spread){.summary.count = 0};
    }
    switch ((enum metric_made)index) {
    case METRIC_READS:
        return spreads[METRIC_READ_MS];
    case METRIC_WRITES:
        return spreads[METRIC_UPDATE_MS];
    case METRIC_COMMITS_HERE:
        count = here;
        break;
    case METRIC_COMMITS_ELSEWHERE:
        count = all > here ? all - here : 0;
        break;
    case METRIC_NONE:
        break;
    }
    return (struct metric_spread){.summary.count = count, .steps[0] = count};
}

static bool next_spread(const struct admin *admin, struct admin_walk *walk, struct admin_pair *pair)
{
    struct metric_spread made;
    const struct metric_name *name;

    walk_parts(walk, SPREAD_PARTS);
    name = metric_spread_name(walk->at);
    if (name == NULL) {
        return false;
    }
    if (name->index < 0) {
        made = spread_made(admin, name->index);
    }
    pair_part(admin, walk, name->text,
              name->index < 0 ? &made : &admin->metrics->spreads[name->index], pair);
    walk->part++;
    return true;
}

/* ---- quotas ---- */

/* Limits and usage of all quotas of one namespace (first part of a path) together; -1: no limit. */
struct quota_sums {
    int64_t count_limit, bytes_limit, count, bytes;
};

static void sums_add(int64_t *sum, int64_t more)
{
    if (more >= 0) {
        *sum = *sum < 0 ? more : *sum + more;
    }
}

static struct quota_sums sum_quotas(const struct node *space)
{
    struct quota_sums sums = {-1, -1, -1, -1};

    for (const struct node *node = tree_next(space, space); node != NULL;
         node = tree_next(space, node)) {
        struct quota quota;

        if (node_child_count(node) != 0) {
            continue;
        }
        (void)quota_parse(node_data(node), &quota);
        if (span_is(node_name(node), "zookeeper_limits")) {
            sums_add(&sums.count_limit,
                     quota.count_hard_limit >= 0 ? quota.count_hard_limit : quota.count);
            sums_add(&sums.bytes_limit,
                     quota.byte_hard_limit >= 0 ? quota.byte_hard_limit : quota.bytes);
        } else if (span_is(node_name(node), "zookeeper_stats")) {
            sums_add(&sums.count, quota.count);
            sums_add(&sums.bytes, quota.bytes);
        }
    }
    return sums;
}

const struct node *admin_quota_first(const struct admin *admin)
{
    const struct node *top = NULL;

    if (is_serving(admin)) {
        top = tree_find(admin->tree, span_text("/zookeeper/quota"));
    }
    return top != NULL ? node_first_child(top) : NULL;
}

int64_t admin_quota_figure(const struct node *space, uint32_t figure)
{
    struct quota_sums sums = sum_quotas(space);

    switch (figure) {
    case 0:
        return sums.count_limit;
    case 1:
        return sums.bytes_limit;
    case 2:
        return sums.count;
    default:
        return sums.bytes;
    }
}

static bool next_quota(const struct admin *admin, struct admin_walk *walk, struct admin_pair *pair)
{
    static const char *const suffixes[ADMIN_QUOTA_FIGURES] = {
        "_quota_count_limit_per_namespace", "_quota_bytes_limit_per_namespace",
        "_quota_count_usage_per_namespace", "_quota_bytes_usage_per_namespace"};

    if (walk->at == 0 && walk->part == 0) {
        walk->space = admin_quota_first(admin);
    } else if (walk->part == ADMIN_QUOTA_FIGURES) {
        walk->part = 0;
        walk->at++;
        walk->space = walk->space->next;
    }
    if (walk->space == NULL) {
        return false;
    }
    *pair = (struct admin_pair){
        .name = walk_name(walk, "", node_name(walk->space), suffixes[walk->part]),
        .kind = ADMIN_WHOLE,
        .number = admin_quota_figure(walk->space, walk->part)};
    walk->part++;
    return true;
}

/* ---- namespaces ---- */

/* Two summaries and a counter each. */
#define NAMESPACE_PARTS (2u * SUMMARY_PARTS + 1u)

/* Part walk->part; false when nothing of its kind was counted. */
static bool pair_namespace(struct admin_walk *walk, const struct metric_namespace *figures,
                           struct admin_pair *pair)
{
    const struct summary_part *part = &mntr_parts[walk->part % SUMMARY_PARTS];
    struct span name = namespace_name(figures);
    bool reads = walk->part < SUMMARY_PARTS;
    struct metric_spread spread = {.summary = reads ? figures->read : figures->written};

    if (walk->part == 2u * SUMMARY_PARTS) {
        pair_whole(pair, "", (int64_t)figures->exceeded);
        pair->name = walk_name(walk, "", name, "_quota_exceeded_error_per_namespace");
        return figures->exceeded > 0;
    }
    pair_whole(pair, "", (int64_t)part_value(&spread, part));
    pair->name =
        walk_name(walk, part->prefix, name, reads ? "_read_per_namespace" : "_write_per_namespace");
    pair->kind = part->part == ADMIN_AVG ? ADMIN_RATIO : ADMIN_WHOLE;
    return spread.summary.count > 0;
}

static bool next_namespace(const struct admin *admin, struct admin_walk *walk,
                           struct admin_pair *pair)
{
    const struct metric_namespaces *all = &admin->metrics->namespaces;

    while (walk->at < all->count) {
        bool counted = pair_namespace(walk, &all->at[walk->at], pair);

        walk->part++;
        if (walk->part == NAMESPACE_PARTS) {
            walk->part = 0;
            walk->at++;
        }
        if (counted) {
            return true;
        }
    }
    return false;
}

/* ---- the walk ---- */

typedef bool walk_next(const struct admin *admin, struct admin_walk *walk, struct admin_pair *pair);
struct walk_table {
    walk_next *next;
    bool own_steps; /* it moves walk->at itself */
};

#define WALK_TABLES 8u
static const struct walk_table walk_tables[][WALK_TABLES] = {
    [ADMIN_METRICS] = {{next_head, false},
                       {next_gauge, false},
                       {next_counter, false},
                       {next_summary, true},
                       {next_spread, true},
                       {next_learner, true},
                       {next_namespace, true},
                       {next_quota, true}},
    [ADMIN_NAMELESS] = {{next_head, false},
                        {next_gauge, false},
                        {next_counter, false},
                        {next_summary, true},
                        {next_spread, true},
                        {next_learner, true}},
    [ADMIN_SETTINGS] = {{next_setting, false}, {next_quorum_setting, false}},
    [ADMIN_FACTS] = {{next_fact, false}},
    [ADMIN_EXPORT] = {{next_gauge, false},
                      {next_counter, false},
                      {next_summary, true},
                      {next_spread, true}},
};

static bool is_mntr(enum admin_topic topic)
{
    return topic == ADMIN_METRICS || topic == ADMIN_NAMELESS;
}

void admin_walk_begin(const struct admin *admin, enum admin_topic topic, struct admin_walk *walk)
{
    walk->topic = topic;
    walk->table = 0;
    walk->at = 0;
    walk->part = 0;
    walk->space = NULL;
    if (is_mntr(topic) || topic == ADMIN_EXPORT) {
        get_gauges(admin, &walk->gauges);
    }
}

bool admin_next(const struct admin *admin, struct admin_walk *walk, struct admin_pair *pair)
{
    if (is_mntr(walk->topic) && !is_serving(admin)) {
        return false;
    }
    while (walk->table < WALK_TABLES && walk_tables[walk->topic][walk->table].next != NULL) {
        const struct walk_table *table = &walk_tables[walk->topic][walk->table];

        if (table->next(admin, walk, pair)) {
            walk->at += table->own_steps ? 0 : 1;
            return true;
        }
        walk->table++;
        walk->at = 0;
        walk->part = 0;
    }
    return false;
}
