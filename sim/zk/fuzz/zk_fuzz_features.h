/* zk_fuzz_features.h - the themes of calm worlds that each test one feature of the server.
 *
 * A theme composes its requests from values, so it knows the documented result of each, and writes
 * that as an expectation. It shares no parser with the server. */
#ifndef SIM_ZK_FUZZ_ZK_FUZZ_FEATURES_H
#define SIM_ZK_FUZZ_ZK_FUZZ_FEATURES_H

#include "sim/zk/fuzz/zk_fuzz_in.h"

/* Add clients, each with one server, and begin the timeline when all servers serve. */
void fuzz_begin_feature(struct fuzz *fuzz, uint32_t clients);
/* End the line of a request, and expect that it returns this code. */
void fuzz_put_answered(struct fuzz *fuzz, const char *code);
/* Expect that a server of this role reports a trace event, which the caller prints between the two
 * calls. `number` must be unique in the world. */
void fuzz_begin_noted(struct fuzz *fuzz, const char *role, uint64_t number);
void fuzz_end_noted(struct fuzz *fuzz, uint64_t number);

/* ---- zk_fuzz_access.c ---- */
void fuzz_write_addresses(struct fuzz *fuzz);
void fuzz_write_ids(struct fuzz *fuzz);
void fuzz_write_certificates(struct fuzz *fuzz);
void fuzz_write_passwords(struct fuzz *fuzz);
void fuzz_write_admission(struct fuzz *fuzz);

/* ---- zk_fuzz_requests.c ---- */
void fuzz_write_quotas(struct fuzz *fuzz);
void fuzz_write_read_limits(struct fuzz *fuzz);
void fuzz_write_reconfig_rules(struct fuzz *fuzz);

/* ---- zk_fuzz_tree_bytes.c ---- */
void fuzz_write_tree_bytes(struct fuzz *fuzz);

/* ---- zk_fuzz_capacity.c ---- */
void fuzz_write_seats(struct fuzz *fuzz);
void fuzz_write_tree_limits(struct fuzz *fuzz);
void fuzz_write_watch_paths(struct fuzz *fuzz);
void fuzz_write_transaction_sizes(struct fuzz *fuzz);
void fuzz_write_lifetimes(struct fuzz *fuzz);
void fuzz_write_eager_checks(struct fuzz *fuzz);

/* ---- zk_fuzz_memory.c ---- */
void fuzz_write_waiting_reads(struct fuzz *fuzz);
void fuzz_write_uploads(struct fuzz *fuzz);
void fuzz_write_last_resort(struct fuzz *fuzz);
void fuzz_write_starvation(struct fuzz *fuzz);

/* ---- zk_fuzz_frames.c ---- */
void fuzz_write_frames(struct fuzz *fuzz);

/* ---- zk_fuzz_peers.c ---- */
void fuzz_write_altered_packets(struct fuzz *fuzz);
void fuzz_write_strangers(struct fuzz *fuzz);

/* ---- zk_fuzz_reports.c ---- */
void fuzz_write_reports(struct fuzz *fuzz);

/* ---- zk_fuzz_starts.c ---- */
void fuzz_write_start(struct fuzz *fuzz);
void fuzz_write_wrong_digest(struct fuzz *fuzz);
void fuzz_write_standalone_decay(struct fuzz *fuzz);
/* Print an action that corrupts a file of this server: zk_fuzz_rare.c. */
void fuzz_put_decay(struct fuzz *fuzz, uint64_t server);

/* ---- zk_fuzz_unmarked.c ---- */
void fuzz_write_unmarked(struct fuzz *fuzz);

/* ---- zk_fuzz_operators.c ---- */
void fuzz_write_busy_hand_overs(struct fuzz *fuzz);
void fuzz_write_callers(struct fuzz *fuzz);
void fuzz_write_standalone_restore(struct fuzz *fuzz);
void fuzz_write_ensemble_restore(struct fuzz *fuzz);
void fuzz_write_disabled_backups(struct fuzz *fuzz);

#endif
