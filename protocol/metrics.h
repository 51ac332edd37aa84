/* metrics.h - a server's metrics, for mntr, stat and exporters.
 *
 * Each server has one struct. Modules hold a pointer to it, or NULL to disable counting. Counting
 * takes a few additions and never allocates. The clock is read once per step, so work that
 * begins and ends in one step takes 0 ms. Times are in ms, as in Apache.
 *
 * The tables list all of Apache's metrics, in the order in which mntr prints them. X: counted here.
 * O: has no counterpart in this design (docs/operate/admin.md says why) and is always 0; it is
 * still printed, so that dashboards find it.
 *
 * Source: Apache ServerMetrics, ServerStats, AvgMinMaxCounter, AvgMinMaxPercentileCounter. */
#ifndef PROTOCOL_METRICS_H
#define PROTOCOL_METRICS_H

#include <stddef.h>

#include <stdint.h>

/* Counters. The last METRIC_COUNTERS_39 came after 3.8, or exist only in Terrarium. None of them
 * is an O row. */
#define METRIC_COUNTERS_39 ((uint32_t)(METRIC_COUNTERS - METRIC_SNAPSHOTS_FAILED))
#define METRIC_COUNTER_MAP(X, O)                                      \
    X(PROPOSALS, "proposal_count")                                    \
    X(WATCH_BYTES, "watch_bytes")                                     \
    X(CHANGES_REMOVED, "outstanding_changes_removed")                 \
    X(THROTTLED_OPS, "throttled_ops")                                 \
    O("stale_requests_dropped")                                       \
    X(LARGE_REFUSED, "large_requests_rejected")                       \
    O("insecure_admin_count")                                         \
    X(CONNS_REJECTED, "connection_rejected")                          \
    X(CONNS_NOT_SERVING, "cnxn_closed_without_zk_server_running")     \
    X(CONNS_EXPIRED, "sessionless_connections_expired")               \
    X(LOOKINGS, "looking_count")                                      \
    O("dead_watchers_queued")                                         \
    O("stale_requests")                                               \
    X(CONNS_DROPPED, "connection_drop_count")                         \
    X(PROPOSALS_RECEIVED, "learner_proposal_received_count")          \
    X(DIGEST_MISMATCHES, "digest_mismatches_count")                   \
    O("dead_watchers_cleared")                                        \
    O("response_packet_cache_hits")                                   \
    X(BYTES_RECEIVED, "bytes_received_count")                         \
    O("add_dead_watcher_stall_time")                                  \
    X(THROTTLE_WAITS, "request_throttle_wait_count")                  \
    O("requests_not_forwarded_to_commit_processor")                   \
    O("response_packet_cache_misses")                                 \
    X(ENSEMBLE_NAMED, "ensemble_auth_success")                        \
    X(REQUESTS_PREPARED, "prep_processor_request_queued")             \
    X(COMMITS_RECEIVED, "learner_commit_received_count")              \
    O("stale_replies")                                                \
    X(CONNECT_REQUESTS, "connection_request_count")                   \
    X(RESPONSE_BYTES, "response_bytes")                               \
    X(ENSEMBLE_REFUSED, "ensemble_auth_fail")                         \
    X(DIFFS, "diff_count")                                            \
    O("response_packet_get_children_cache_misses")                    \
    X(CONNS_RENEWED, "connection_revalidate_count")                   \
    X(VOTERS_LEFT, "quit_leading_due_to_disloyal_voter")              \
    X(SNAPS, "snap_count")                                            \
    X(DISK_ERRORS, "unrecoverable_error_count")                       \
    O("unsuccessful_handshake")                                       \
    X(COMMITS, "commit_count")                                        \
    X(SESSIONS_EXPIRED, "stale_sessions_expired")                     \
    O("response_packet_get_children_cache_hits")                      \
    X(LOG_APPENDS, "sync_processor_request_queued")                   \
    X(CHANGES_QUEUED, "outstanding_changes_queued")                   \
    X(TXNS_APPLIED, "request_commit_queued")                          \
    X(ENSEMBLE_SKIPPED, "ensemble_auth_skip")                         \
    O("skip_learner_request_to_next_processor_count")                 \
    O("tls_handshake_exceeded")                                       \
    X(REVALIDATIONS, "revalidate_count")                              \
    X(SNAPSHOTS_FAILED, "snapshot_error_count")                       \
    X(SNAPSHOTS_LIMITED, "snapshot_rate_limited_count")               \
    X(RESTORES_FAILED, "restore_error_count")                         \
    X(RESTORES_LIMITED, "restore_rate_limited_count")                 \
    /* enum turned_away */                                            \
    X(TURNED_AWAY, "turned_away_host_full")                           \
    X(AWAY_FULL, "turned_away_full")                                  \
    X(AWAY_LONG, "turned_away_long_request")                          \
    X(AWAY_LARGE, "turned_away_large_request")                        \
    X(AWAY_MALFORMED, "turned_away_malformed")                        \
    X(AWAY_FUTURE, "turned_away_future_zxid")                         \
    X(AWAY_SCHEME, "turned_away_scheme")                              \
    X(AWAY_NO_AUTH, "turned_away_not_authenticated")                  \
    X(AWAY_SESSION, "turned_away_unknown_session")                    \
    X(AWAY_MOVED, "turned_away_moved_session")                        \
    X(AWAY_READ_ONLY, "turned_away_read_only")                        \
    X(AWAY_NOT_SERVING, "turned_away_not_serving")                    \
    X(AWAY_LEADER, "turned_away_leader")                              \
    X(AWAY_TLS, "turned_away_tls_at_plain_port")                      \
    X(AWAY_HTTP, "turned_away_http")                                  \
    X(AWAY_NO_CLIENT, "turned_away_other_protocol")                   \
    X(AWAY_LOGIN, "turned_away_sasl_login")                           \
    X(AWAY_READ_OPS, "turned_away_multi_read_ops")                    \
    X(AWAY_READ_BYTES, "turned_away_multi_read_bytes")                \
    X(AWAY_READ_MEMORY, "turned_away_multi_read_memory")              \
    /* connections_login.c */                                         \
    X(SASL_LOGINS, "sasl_logins")                                     \
    /* connections_keep.c */                                          \
    X(CLIENTS_KEPT, "connections_kept")                               \
    X(CLIENTS_LOST, "connections_lost_with_leader")                   \
    /* namespaces.c */                                                \
    X(TTLS_CREATED, "ttl_node_created_count")                         \
    X(TTLS_DELETED, "ttl_node_deleted_count")                         \
    /* connections_stats.c */                                         \
    X(OP_TOTAL, "op_count_total")                                     \
    X(OP_ADD_WATCH, "op_count_add_watch")                             \
    X(OP_CHECK, "op_count_check")                                     \
    X(OP_CHECK_WATCHES, "op_count_check_watches")                     \
    X(OP_CLOSE_SESSION, "op_count_close_session")                     \
    X(OP_CREATE, "op_count_create")                                   \
    X(OP_CREATE_SESSION, "op_count_create_session")                   \
    X(OP_DELETE, "op_count_delete")                                   \
    X(OP_EXISTS, "op_count_exists")                                   \
    X(OP_GET_ACL, "op_count_get_acl")                                 \
    X(OP_GET_ALL_CHILDREN_NUMBER, "op_count_get_all_children_number") \
    X(OP_GET_CHILDREN, "op_count_get_children")                       \
    X(OP_GET_DATA, "op_count_get_data")                               \
    X(OP_GET_EPHEMERALS, "op_count_get_ephemerals")                   \
    X(OP_MULTI, "op_count_multi")                                     \
    X(OP_MULTI_READ, "op_count_multi_read")                           \
    X(OP_PING, "op_count_ping")                                       \
    X(OP_RECONFIG, "op_count_reconfig")                               \
    X(OP_REMOVE_WATCHES, "op_count_remove_watches")                   \
    X(OP_SET_ACL, "op_count_set_acl")                                 \
    X(OP_SET_DATA, "op_count_set_data")                               \
    X(OP_SET_WATCHES, "op_count_set_watches")                         \
    X(OP_SYNC, "op_count_sync")                                       \
    X(OP_WHO_AM_I, "op_count_who_am_i")

/* Summaries: average, min, max, count, sum. The last METRIC_SUMMARIES_39 were added in 3.9. */
#define METRIC_SUMMARIES_39 1u
#define METRIC_SUMMARY_MAP(X, O)                             \
    O("socket_closing_time")                                 \
    O("proposal_process_time")                               \
    X(LEADER_UNAVAILABLE_MS, "leader_unavailable_time")      \
    X(WATCHES_CREATED, "node_created_watch_count")           \
    O("session_queues_drained")                              \
    O("write_commit_proc_req_queued")                        \
    O("connection_token_deficit")                            \
    O("read_commit_proc_req_queued")                         \
    X(WATCHES_DELETED, "node_deleted_watch_count")           \
    X(STARTUP_TXNS_MS, "startup_txns_load_time")             \
    X(LOG_QUEUE, "sync_processor_queue_size")                \
    X(FOLLOWER_SYNC_MS, "follower_sync_time")                \
    O("prep_processor_queue_size")                           \
    X(FSYNC_MS, "fsynctime")                                 \
    X(SNAPS_INFLIGHT, "inflight_snap_count")                 \
    O("reads_issued_from_session_queue")                     \
    O("learner_request_processor_queue_size")                \
    X(SNAPSHOT_MS, "snapshottime")                           \
    X(UNAVAILABLE_MS, "unavailable_time")                    \
    X(STARTUP_TXNS, "startup_txns_loaded")                   \
    O("reads_after_write_in_session_queue")                  \
    X(SESSION_QUEUE, "requests_in_session_queue")            \
    O("write_commit_proc_issued")                            \
    O("prep_process_time")                                   \
    O("pending_session_queue_size")                          \
    O("time_waiting_empty_pool_in_commit_processor_read_ms") \
    O("commit_process_time")                                 \
    X(LOAD_MS, "dbinittime")                                 \
    X(DIFFS_INFLIGHT, "inflight_diff_count")                 \
    O("netty_queued_buffer_capacity")                        \
    X(ELECTION_MS, "election_time")                          \
    O("commit_commit_proc_req_queued")                       \
    X(LOG_BATCH, "sync_processor_batch_size")                \
    X(WATCHES_CHILDREN, "node_children_watch_count")         \
    O("write_batch_time_in_commit_processor")                \
    O("read_commit_proc_issued")                             \
    O("concurrent_request_processing_in_commit_processor")   \
    X(OBSERVER_SYNC_MS, "observer_sync_time")                \
    X(WATCHES_CHANGED, "node_changed_watch_count")           \
    O("sync_process_time")                                   \
    X(STARTUP_SNAP_MS, "startup_snap_load_time")             \
    X(RESTORE_MS, "restore_time")

/* Spreads: a summary plus percentiles, of times in ms. S: derived, see enum metric_made. */
#define METRIC_SPREAD_MAP(X, O, S)                                \
    O("prep_processor_queue_time_ms")                             \
    X(PAUSE_MS, "jvm_pause_time_ms")                              \
    O("close_session_prep_time")                                  \
    S("read_commitproc_time_ms", METRIC_READS)                    \
    X(UPDATE_MS, "updatelatency")                                 \
    S("local_write_committed_time_ms", METRIC_COMMITS_HERE)       \
    X(THROTTLE_MS, "request_throttle_queue_time_ms")              \
    X(READ_MS, "readlatency")                                     \
    X(QUORUM_ACK_MS, "quorum_ack_latency")                        \
    O("om_commit_process_time_ms")                                \
    O("read_final_proc_time_ms")                                  \
    X(COMMIT_PROPAGATION_MS, "commit_propagation_latency")        \
    O("dead_watchers_cleaner_latency")                            \
    O("write_final_proc_time_ms")                                 \
    X(ACK_CREATION_MS, "proposal_ack_creation_latency")           \
    X(PROPOSAL_MS, "proposal_latency")                            \
    O("om_proposal_process_time_ms")                              \
    O("sync_processor_queue_and_flush_time_ms")                   \
    X(PROPAGATION_MS, "propagation_latency")                      \
    S("server_write_committed_time_ms", METRIC_COMMITS_ELSEWHERE) \
    O("sync_processor_queue_time_ms")                             \
    X(LOG_FLUSH_MS, "sync_processor_queue_flush_time_ms")         \
    S("write_commitproc_time_ms", METRIC_WRITES)

#define METRIC_COUNTED(name, text) METRIC_##name,
#define METRIC_LEFT_OUT(text)
#define METRIC_SHARED(text, index)
enum metric_counter {
    METRIC_COUNTER_MAP(METRIC_COUNTED, METRIC_LEFT_OUT) METRIC_COUNTERS
};
enum metric_summary_kind {
    METRIC_SUMMARY_MAP(METRIC_COUNTED, METRIC_LEFT_OUT) METRIC_SUMMARIES
};
enum metric_spread_kind {
    METRIC_SPREAD_MAP(METRIC_COUNTED, METRIC_LEFT_OUT, METRIC_SHARED) METRIC_SPREADS
};
/* Metrics of an ensemble that are derived from others instead of being counted. */
enum metric_made {
    METRIC_COMMITS_HERE = -5,      /* commit to apply, for this server's clients */
    METRIC_COMMITS_ELSEWHERE = -4, /* commit to apply, for all other clients */
    METRIC_READS = -3,             /* as METRIC_READ_MS */
    METRIC_WRITES = -2,            /* as METRIC_UPDATE_MS */
    METRIC_NONE = -1               /* always 0 */
};

struct metric_summary {
    uint64_t count, sum, min, max; /* min and max are 0 while count is 0 */
};

/* A histogram: exact below 8, then four buckets ("steps") per power of two. */
#define METRIC_STEPS 80u

/* The samples of the last eight to ten minutes, for the quantiles of the exporter. Source: the
 * defaults of Summary in Prometheus's Java client, which Apache 3.9 uses. */
#define METRIC_PERIODS   5u
#define METRIC_PERIOD_US UINT64_C(120000000)
struct metric_window {
    struct metric_period {
        uint64_t number; /* the time divided by METRIC_PERIOD_US */
        struct metric_summary summary;
        uint32_t steps[METRIC_STEPS];
    } periods[METRIC_PERIODS];
};

struct metric_spread {
    struct metric_summary summary;
    uint64_t steps[METRIC_STEPS];
    struct metric_window window;
};

/* Sizes in bytes; -1 before the first. */
struct metric_sizes {
    int64_t last, min, max;
};

/* Bytes read and written below one child of the root (namespaces.h). */
#define METRIC_NAMESPACE_NAME 48u
struct metric_namespace {
    uint8_t name[METRIC_NAMESPACE_NAME];
    uint32_t name_len;
    struct metric_summary read, written;
    struct metric_window read_window, written_window;
    uint64_t exceeded; /* writes that were refused for a quota */
};
#define METRIC_NAMESPACES      64u
#define METRIC_NAMESPACE_SLOTS 128u
struct metric_namespaces {
    uint32_t count;
    struct metric_namespace at[METRIC_NAMESPACES]; /* in order of first use */
    uint8_t slots[METRIC_NAMESPACE_SLOTS];         /* by name hash: index + 1; 0 if empty */
};

struct metrics {
    uint64_t now_us; /* of the step */
    int64_t wall_ms;
    uint64_t resets;               /* calls of metrics_reset, of which the first is at the start */
    struct metric_summary latency; /* of all requests of clients, ms */
    uint64_t received, sent;       /* client frames and four-letter words */
    uint64_t auth_failed;
    struct metric_sizes responses; /* replies and events, without the length prefix */
    struct metric_sizes proposals; /* transactions proposed by this leader */
    uint64_t counters[METRIC_COUNTERS];
    uint64_t slow_syncs; /* fsyncs longer than fsync.warningthresholdms */
    struct metric_spread summaries[METRIC_SUMMARIES]; /* mntr shows no percentiles of them */
    struct metric_spread spreads[METRIC_SPREADS];
    struct metric_namespaces namespaces;
};

/* Reset all metrics except the clocks, and count the reset. */
void metrics_reset(struct metrics *metrics);

static inline void metric_summary_add(struct metric_summary *summary, uint64_t value)
{
    if (summary->count == 0 || value < summary->min) {
        summary->min = value;
    }
    if (value > summary->max) {
        summary->max = value;
    }
    summary->count += 1;
    summary->sum += value;
}

static inline void metric_sizes_add(struct metric_sizes *sizes, int64_t bytes)
{
    sizes->last = bytes;
    if (sizes->min < 0 || bytes < sizes->min) {
        sizes->min = bytes;
    }
    if (bytes > sizes->max) {
        sizes->max = bytes;
    }
}

/* The histogram bucket of a value. */
uint32_t metric_step(uint64_t value);
/* The smallest value in a bucket. */
uint64_t metric_step_value(uint32_t step);

void metric_window_add(struct metric_window *window, uint64_t value, uint64_t now_us);
void metric_spread_add(struct metric_spread *spread, uint64_t value, uint64_t now_us);

static inline void metrics_count(struct metrics *metrics, enum metric_counter which, uint64_t more)
{
    if (metrics != NULL) {
        metrics->counters[which] += more;
    }
}

static inline void metrics_add(struct metrics *metrics, enum metric_summary_kind which,
                               uint64_t value)
{
    if (metrics != NULL) {
        metric_spread_add(&metrics->summaries[which], value, metrics->now_us);
    }
}

static inline void metrics_spread(struct metrics *metrics, enum metric_spread_kind which,
                                  uint64_t ms)
{
    if (metrics != NULL) {
        metric_spread_add(&metrics->spreads[which], ms, metrics->now_us);
    }
}

/* Record the time since `wall_ms`, which comes from another server's clock. A time in the future is
 * ignored. Source: Apache Request.logLatency. */
static inline void metrics_spread_since(struct metrics *metrics, enum metric_spread_kind which,
                                        int64_t wall_ms)
{
    if (metrics != NULL && metrics->wall_ms >= wall_ms) {
        metrics_spread(metrics, which, (uint64_t)metrics->wall_ms - (uint64_t)wall_ms);
    }
}

/* The current monotonic time; 0 if `metrics` is NULL. */
static inline uint64_t metrics_now_us(const struct metrics *metrics)
{
    return metrics != NULL ? metrics->now_us : 0;
}

/* Whole ms from `from_us` (a metrics_now_us) until now. */
static inline uint64_t metrics_ms_since(const struct metrics *metrics, uint64_t from_us)
{
    return metrics != NULL && metrics->now_us > from_us ? (metrics->now_us - from_us) / 1000u : 0;
}

/* The `per_mille` quantile, accurate to 25%; 0 if there are no samples. */
uint64_t metric_spread_percentile(const struct metric_spread *spread, uint32_t per_mille);
/* The same for the samples that are still in the window. */
uint64_t metric_window_percentile(const struct metric_window *window, uint32_t per_mille,
                                  uint64_t now_us);
/* The average in ten-thousandths, rounded half up; 0 if there are no samples. */
uint64_t metric_summary_average(const struct metric_summary *summary);

/* One entry of the tables above. */
struct metric_name {
    const char *text;
    int32_t index; /* of the enum, or enum metric_made */
};
/* The n-th of a table in the order of mntr; NULL at the end. */
const struct metric_name *metric_counter_name(uint32_t n);
const struct metric_name *metric_summary_name(uint32_t n);
const struct metric_name *metric_spread_name(uint32_t n);

#endif
