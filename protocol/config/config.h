/* config.h - a zoo.cfg as typed fields, and every limit of the server.
 *
 * The tables declare each key once, with its field, default and range. A key that is in no table is
 * kept as text, in file order (config_keys.h says which of those have a meaning). Keys that Apache
 * takes as system properties are named as in its documentation, with or without the prefix
 * "zookeeper.". Terrarium's own keys begin with "terrarium." and include all limits of the server.
 * This module reads no files, so the server's id comes from config_set_id, or from a key `myid` in
 * the simulator. Source: Apache QuorumPeerConfig and the classes named in
 * docs/reference/configuration.md. */
#ifndef PROTOCOL_CONFIG_CONFIG_H
#define PROTOCOL_CONFIG_CONFIG_H

#include "protocol/config/quorum.h"
#include "protocol/sasl/jaas.h"

#define CONFIG_SNAP_COUNT 100000 /* at this default, large trees are saved less often: store.h */

/* X(field, "key", default, min, max). Times are in the unit that the field's name gives. */
#define CONFIG_NUMBER_MAP(X)                                                                      \
    /* time */                                                                                    \
    X(tick_ms, "tickTime", 3000, 1, 3600000)                                                      \
    X(init_ticks, "initLimit", 0, 0, 1000000)                                                     \
    X(sync_ticks, "syncLimit", 0, 0, 1000000)                                                     \
    X(connect_ticks, "connectToLearnerMasterLimit", 0, 0, 1000000) /* 0: initLimit */             \
    X(min_session_ms, "minSessionTimeout", -1, -1, INT32_MAX)      /* resolved: 2 ticks */        \
    X(max_session_ms, "maxSessionTimeout", -1, -1, INT32_MAX)      /* resolved: 20 ticks */       \
    /* ports */                                                                                   \
    X(client_port, "clientPort", 0, 0, 65535) /* 0: none */                                       \
    X(secure_client_port, "secureClientPort", 0, 0, 65535)                                        \
    X(observer_master_port, "observerMasterPort", 0, 0, 65535)                                    \
    X(client_backlog, "clientPortListenBacklog", -1, -1, 65535)                                   \
    X(client_conns_per_host_max, "maxClientCnxns", 60, -1, INT32_MAX) /* <= 0: no limit */        \
    X(conns_max, "maxCnxns", 0, 0, INT32_MAX) /* 0: only Terrarium's limit */                     \
    X(sessionless_conn_ms, "nio.sessionlessCnxnTimeout", 10000, 1, INT32_MAX)                     \
    /* election */                                                                                \
    X(election_algorithm, "electionAlg", 3, 3, 3)                                                 \
    X(connect_ms, "cnxTimeout", 5000, 1, INT32_MAX)                                               \
    X(election_opening_ms, "quorumCnxnTimeoutMs", -1, -1,                                         \
      INT32_MAX) /* <= 0: tickTime*syncLimit */                                                   \
    X(election_bind_tries, "electionPortBindRetry", 3, 0, INT32_MAX) /* 0: forever */             \
    X(notification_min_ms, "fastleader.minNotificationInterval", 200, 1, INT32_MAX)               \
    X(notification_max_ms, "fastleader.maxNotificationInterval", 2000, 1, INT32_MAX)              \
    X(leader_epoch_wait_ms, "leader.maxTimeToWaitForEpoch", 1000, -1, INT32_MAX)                  \
    X(leader_connect_delay_ms, "leaderConnectDelayDuringRetryMs", 100, 0, INT32_MAX)              \
    X(observer_reconnect_ms, "observer.reconnectDelayMs", 0, 0, INT32_MAX)                        \
    X(observer_election_ms, "observer.election.DelayMs", 200, 0, INT32_MAX)                       \
    X(quorum_cnxn_threads, "quorum.cnxn.threads.size", 20, 1, INT32_MAX)                          \
    X(reachability_check_ms, "multiAddress.reachabilityCheckTimeoutMs", 1000, 1, INT32_MAX)       \
    /* broadcast and synchronisation */                                                           \
    X(outstanding_max, "globalOutstandingLimit", 1000, 1, INT32_MAX)                              \
    X(commit_log_count, "commitLogCount", 500, 1, 1000000)                                        \
    X(snap_syncs_max, "leader.maxConcurrentSnapSyncs", 10, 1, INT32_MAX)                          \
    X(diff_syncs_max, "leader.maxConcurrentDiffSyncs", 100, 1, INT32_MAX)                         \
    X(observer_master_bytes, "observerMaster.sizeLimit", 33554432, 1, INT64_MAX)                  \
    X(batch_max, "maxBatchSize", 1000, 1, INT32_MAX)                                              \
    X(flush_delay_ms, "flushDelay", 0, 0, INT32_MAX)                                              \
    X(write_queue_poll_ms, "maxWriteQueuePollTime", -1, -1, INT32_MAX)                            \
    /* storage */                                                                                 \
    X(snap_count, "snapCount", CONFIG_SNAP_COUNT, 0, INT64_MAX)          /* raised to 2 */        \
    X(snap_size_kib, "snapSizeLimitInKb", 4194304, INT64_MIN, INT64_MAX) /* <= 0: off */          \
    X(prealloc_kib, "preAllocSize", 65536, 0, 4194304)                                            \
    X(log_size_kib, "txnLogSizeLimitInKb", -1, -1, INT64_MAX)                                     \
    X(sync_warning_ms, "fsync.warningthresholdms", 1000, 0, INT64_MAX)                            \
    X(purge_retain, "autopurge.snapRetainCount", 3, 0, INT32_MAX) /* raised to 3 */               \
    X(purge_hours, "autopurge.purgeInterval", 0, -1, INT32_MAX)   /* resolved: purge_ms */        \
    /* requests */                                                                                \
    X(frame_max, "jute.maxbuffer", 1048575, 1024, INT32_MAX)                                      \
    X(frame_extra, "jute.maxbuffer.extrasize", -1, -1, INT32_MAX)  /* resolved: frame_max */      \
    X(multi_read_ops, "multiRead.maxOps", 0, INT64_MIN, INT64_MAX) /* <= 0: no limit */           \
    X(multi_read_bytes, "multiRead.maxResponseBytes", 67108864, INT64_MIN, INT64_MAX)             \
    X(throttle_requests, "request_throttle_max_requests", 0, 0, INT32_MAX)                        \
    X(throttle_stall_ms, "request_throttle_stall_time", 100, 0, INT32_MAX)                        \
    X(throttled_op_wait_ms, "throttled_op_wait_time", 0, 0, INT32_MAX)                            \
    X(large_request_bytes, "largeRequestThreshold", -1, -1, INT32_MAX)                            \
    X(large_requests_bytes, "largeRequestMaxBytes", 104857600, 1, INT32_MAX)                      \
    X(container_check_ms, "znode.container.checkIntervalMs", 60000, 1, INT32_MAX)                 \
    X(container_per_minute, "znode.container.maxPerMinute", 10000, 1, INT32_MAX)                  \
    X(container_unused_ms, "znode.container.maxNeverUsedIntervalMs", 0, 0, INT64_MAX)             \
    X(response_cache, "maxResponseCacheSize", 400, 0, INT32_MAX)                                  \
    X(children_cache, "maxGetChildrenResponseCacheSize", 400, 0, INT32_MAX)                       \
    X(throttle_shutdown_ms, "request_throttler.shutdownTimeout", 10000, 0, INT32_MAX)             \
    X(handshakes_max, "netty.server.outstandingHandshake.limit", -1, -1, INT32_MAX)               \
    X(ack_log_count, "leader.ackLoggingFrequency", 1000, 1, INT32_MAX)                            \
    /* administration */                                                                          \
    X(admin_port, "admin.serverPort", 8080, 0, 65535)                                             \
    X(admin_idle_ms, "admin.idleTimeout", 30000, 0, INT32_MAX)                                    \
    X(admin_http_version, "admin.httpVersion", 11, 9, 20)                                         \
    X(admin_rate_us, "admin.rateLimiterIntervalInMS", 300000, 0, INT64_MAX) /* really us */       \
    X(metrics_port, "metricsProvider.httpPort", 7000, 0, 65535)                                   \
    X(metrics_tls_port, "metricsProvider.httpsPort", -1, -1, 65535) /* none */                    \
    X(metrics_workers, "metricsProvider.numWorkerThreads", 1, 0, INT32_MAX)                       \
    X(metrics_queue, "metricsProvider.maxQueueSize", 1000000, 1, INT32_MAX)                       \
    X(metrics_shutdown_ms, "metricsProvider.workerShutdownTimeoutMs", 1000, 0, INT32_MAX)         \
    X(pause_warn_ms, "jvm.pause.warn-threshold.ms", 10000, 0, INT64_MAX)                          \
    X(pause_info_ms, "jvm.pause.info-threshold.ms", 1000, 0, INT64_MAX)                           \
    X(pause_sleep_ms, "jvm.pause.sleep.time.ms", 500, 1, INT64_MAX)                               \
    /* Terrarium's own limits */                                                                  \
    X(accepted_max, "terrarium.maxConnections", 60000, 1, 1000000)                                \
    X(sessions_max, "terrarium.maxSessions", 1000000, 1, 100000000)                               \
    X(learners_max, "terrarium.maxLearners", 256, 1, 65536)                                       \
    X(session_requests_max, "terrarium.maxSessionRequests", 1000, 1, 1000000)                     \
    X(send_queue_bytes, "terrarium.sendQueueBytes", 1048576, 16, 1073741824) /* then pause */     \
    X(send_limit_bytes, "terrarium.sendLimitBytes", 268435456, 1048576,                           \
      INT64_MAX)                                                           /* then close */       \
    X(history_bytes, "terrarium.historyBytes", 67108864, 65536, INT64_MAX) /* commit log */       \
    X(buffer_bytes, "terrarium.bufferBytes", 0, 0, INT64_MAX)        /* resolved: see budget.h */ \
    X(unread_bytes, "terrarium.unreadBytes", 0, 0, INT64_MAX)        /* see budget.h */           \
    X(flight_bytes, "terrarium.flightBytes", 0, 0, INT64_MAX)        /* see budget.h */           \
    X(lag_memory_bytes, "terrarium.lagMemoryBytes", 0, 0, INT64_MAX) /* see budget.h */           \
    X(lag_file_bytes, "terrarium.lagFileBytes", 17179869184, 0, INT64_MAX) /* zab_lag.c */        \
    X(peer_queue_bytes, "terrarium.peerQueueBytes", 65536, 16, 1073741824) /* zab_link.h */       \
    X(step_work, "terrarium.stepWork", 16384, 1, INT32_MAX)                                       \
    X(watches_max, "terrarium.maxWatches", 10000000, 1, INT64_MAX)                                \
    X(watch_path_bytes, "terrarium.watchPathBytes", 0, 0, INT64_MAX) /* see budget.h */           \
    X(nodes_max, "terrarium.maxNodes", 100000000, 1, INT64_MAX)                                   \
    X(tree_bytes_max, "terrarium.maxTreeBytes", 0, -1, INT64_MAX) /* resolved: see budget.h */    \
    X(counter_max, "terrarium.maxZxidCounter", 4294967294, 1, 4294967294) /* then a new epoch */  \
    X(silence_ms, "terrarium.electionSilenceMs", 5000, 100, INT32_MAX)                            \
    X(leader_silence_ms, "terrarium.leaderSilenceMs", 0, -1, INT32_MAX) /* see below */           \
    X(settle_ms, "terrarium.electionSettleMs", 200, 0, 60000)

/* X(field, "key", default). Values are true/false or yes/no, case-insensitive. As in Apache,
 * forceSync, leaderServes and skipACL change only with the exact words no, no and yes. */
#define CONFIG_FLAG_MAP(X)                                                                   \
    X(listen_on_all, "quorumListenOnAllIPs", false)                                          \
    X(sync_enabled, "syncEnabled", true)                                                     \
    X(standalone_enabled, "standaloneEnabled", true)                                         \
    X(reconfig_enabled, "reconfigEnabled", false)                                            \
    X(rewrite_config, "terrarium.rewriteConfig", true)                                       \
    X(local_sessions, "localSessionsEnabled", false)                                         \
    X(local_sessions_upgrade, "localSessionsUpgradingEnabled", false)                        \
    X(ssl_quorum, "sslQuorum", false)                                                        \
    X(ssl_quorum_reload, "sslQuorumReloadCertFiles", false)                                  \
    X(port_unification, "portUnification", false)                                            \
    X(client_port_unification, "client.portUnification", false)                              \
    X(client_reload, "client.certReload", false)                                             \
    X(fips_mode, "fips-mode", true)                                                          \
    X(early_drop, "netty.server.earlyDropSecureConnectionHandshakes", false)                 \
    X(sasl_enabled, "quorum.auth.enableSasl", false)                                         \
    X(sasl_learner_required, "quorum.auth.learnerRequireSasl", false)                        \
    X(sasl_server_required, "quorum.auth.serverRequireSasl", false)                          \
    X(multi_address, "multiAddress.enabled", false)                                          \
    X(reachability_check, "multiAddress.reachabilityCheckEnabled", true)                     \
    X(pause_monitor, "jvm.pause.monitor", false)                                             \
    X(force_sync, "forceSync", true)                                                         \
    X(leader_serves, "leaderServes", true)                                                   \
    X(skip_acl, "skipACL", false)                                                            \
    X(eager_acl, "enableEagerACLCheck", false)                                               \
    X(enforce_quota, "enforceQuota", false)                                                  \
    X(serve_stale_data, "terrarium.serveStaleData", false)                                   \
    X(validate_quotas, "terrarium.validateQuotas", true)                                     \
    X(extended_types, "extendedTypesEnabled", false)                                         \
    X(emulate_353_ttl, "emulate353TTLNodes", false)                                          \
    X(digest_enabled, "digest.enabled", true)                                                \
    X(close_session_txn, "closeSessionTxn.enabled", true)                                    \
    X(serialize_last_zxid, "serializeLastProcessedZxid.enabled", true)                       \
    X(trust_empty_snapshot, "snapshot.trust.empty", false)                                   \
    X(create_directories, "datadir.autocreate", true)                                        \
    X(create_database, "db.autocreate", true)                                                \
    X(force_snapshot_sync, "forceSnapshotSync", false)                                       \
    X(read_only_enabled, "readonlymode.enabled", false)                                      \
    X(client_keep_alive, "clientTcpKeepAlive", false)                                        \
    X(ipv4_only, "java.net.preferIPv4Stack", false)                                          \
    X(quorum_keep_alive, "tcpKeepAlive", false)                                              \
    X(learner_async, "learner.asyncSending", false)                                          \
    X(learner_close_async, "learner.closeSocketAsync", false)                                \
    X(leader_close_async, "leader.closeSocketAsync", false)                                  \
    X(digest_auth_enabled, "DigestAuthenticationProvider.enabled", true)                     \
    X(require_client_sasl, "sessionRequireClientSASLAuth", false)                            \
    X(enforce_auth, "enforce.auth.enabled", false)                                           \
    X(allow_failed_sasl, "allowSaslFailedClients", false)                                    \
    X(throttle_drop_stale, "request_throttle_drop_stale", true)                              \
    X(stale_latency_check, "request_stale_latency_check", false)                             \
    X(stale_connection_check, "request_stale_connection_check", true)                        \
    X(forwarded_for, "IPAuthenticationProvider.usexforwardedfor", false)                     \
    X(kerberos_drop_host, "kerberos.removeHostFromPrincipal", false)                         \
    X(kerberos_drop_realm, "kerberos.removeRealmFromPrincipal", false)                       \
    X(kerberos_canonical, "kerberos.canonicalizeHostNames", false)                           \
    X(leader_no_delay, "leader.nodelay", true)                                               \
    X(follower_no_delay, "follower.nodelay", true)                                           \
    X(skip_learner_to_next, "follower.skipLearnerRequestToNextProcessor", false)             \
    X(skip_commit_processor, "forward_learner_requests_to_commit_processor_disabled", false) \
    X(admin_unification, "admin.portUnification", false)                                     \
    X(admin_force_tls, "admin.forceHttps", false)                                            \
    X(admin_client_auth, "admin.needClientAuth", false)                                      \
    X(admin_snapshot, "admin.snapshot.enabled", true)                                        \
    X(admin_restore, "admin.restore.enabled", true)                                          \
    X(admin_trusts_root, "terrarium.adminTrustRootAcl", false)                               \
    X(metrics_machine, "metricsProvider.exportJvmInfo", true)                                \
    X(metrics_need_auth, "metricsProvider.ssl.need.client.auth", true)                       \
    X(metrics_want_auth, "metricsProvider.ssl.want.client.auth", true)                       \
    X(admin_enabled, "admin.enableServer", true)                                             \
    X(audit_enabled, "audit.enable", false)                                                  \
    X(confirm_heartbeats, "terrarium.confirmHeartbeats", true)                               \
    X(strict_leases, "terrarium.strictLeases", false)                                        \
    X(resync_needed_followers, "terrarium.resyncNeededFollowers", true)                      \
    X(keep_clients, "terrarium.keepClients", true)

/* X(field, "key", "default") */
#define CONFIG_TEXT_MAP(X)                                                                     \
    X(data_dir, "dataDir", "")                                                                 \
    X(log_dir, "dataLogDir", "") /* resolved: dataDir */                                       \
    X(client_address, "clientPortAddress", "")                                                 \
    X(secure_client_address, "secureClientPortAddress", "")                                    \
    X(ipv6_preference, "java.net.preferIPv6Addresses", "false") /* or true, or system */       \
    X(dynamic_file, "dynamicConfigFile", "")                                                   \
    X(config_file, "terrarium.configFile", "zoo.cfg") /* the path of this file */              \
    X(oracle_path, "oraclePath", "")                                                           \
    X(four_letter_words, "4lw.commands.whitelist", "srvr")                                     \
    X(snapshot_compression, "snapshot.compression.method", "")                                 \
    X(sasl_learner_context, "quorum.auth.learner.saslLoginContext", "QuorumLearner")           \
    X(sasl_server_context, "quorum.auth.server.saslLoginContext", "QuorumServer")              \
    X(sasl_principal, "quorum.auth.kerberos.servicePrincipal", "zkquorum/localhost")           \
    X(sasl_client_port_context, "sasl.serverconfig", "Server")                                 \
    X(jaas_file, "java.security.auth.login.config", "") /* read by the driver */               \
    X(jaas_text, "terrarium.jaas", "")                  /* the content of that file; secret */ \
    X(krb5_file, "java.security.krb5.conf", "")                                                \
    X(krb5_realm, "java.security.krb5.realm", "")                                              \
    X(krb5_kdc, "java.security.krb5.kdc", "")                                                  \
    X(name_rules, "security.auth_to_local", "DEFAULT")                                         \
    X(super_password, "SASLAuthenticationProvider.superPassword", "")                          \
    X(super_digest, "DigestAuthenticationProvider.superDigest", "")                            \
    X(digest_algorithm, "DigestAuthenticationProvider.digestAlg", "SHA1")                      \
    X(x509_super_user, "X509AuthenticationProvider.superUser", "")                             \
    X(super_user, "superUser", "")                                                             \
    X(enforced_auth_schemes, "enforce.auth.schemes", "")                                       \
    X(ensemble_auth_name, "ensembleAuthName", "")                                              \
    X(tls_auth_provider, "ssl.authProvider", "")                                               \
    X(let_any_sasl_user, "letAnySaslUserDoX", "")                                              \
    X(log_level, "terrarium.logLevel", "INFO")                                                 \
    X(audit_file, "terrarium.auditFile", "")                                                   \
    X(audit_class, "audit.impl.class", "")                                                     \
    X(admin_address, "admin.serverAddress", "127.0.0.1") /* resolved: config_opens_admin */    \
    X(admin_url, "admin.commandURL", "/commands")                                              \
    X(admin_remote, "terrarium.adminRemote", "") /* commands for remote callers */             \
    X(metrics_class, "metricsProvider.className", "")                                          \
    X(metrics_key_store, "metricsProvider.ssl.keyStore.location", "")                          \
    X(metrics_key_password, "metricsProvider.ssl.keyStore.password", "")                       \
    X(metrics_key_type, "metricsProvider.ssl.keyStore.type", "")                               \
    X(metrics_trust_store, "metricsProvider.ssl.trustStore.location", "")                      \
    X(metrics_trust_password, "metricsProvider.ssl.trustStore.password", "")                   \
    X(metrics_trust_type, "metricsProvider.ssl.trustStore.type", "")                           \
    X(metrics_protocols, "metricsProvider.ssl.enabledProtocols", "")                           \
    X(metrics_cipher_suites, "metricsProvider.ssl.ciphersuites", "")                           \
    X(metrics_host, "metricsProvider.httpHost", "0.0.0.0")

/* Decimal fractions between 0 and 1, as parts per million. A value above 1 selects the default, and
 * a negative one stays negative (off). X(field, "key", default in ppm) */
#define CONFIG_RATIO_MAP(X) X(snapshot_size_ppm, "snapshotSizeFactor", 330000)

/* TLS: each key exists with the prefix "ssl." for clients and "ssl.quorum." for servers.
 * X(field, "rest of the key", default) */
#define CONFIG_TLS_TEXT_MAP(X)                                                         \
    X(key_store, "keyStore.location", "")                                              \
    X(key_password, "keyStore.password", "")                                           \
    X(key_password_path, "keyStore.passwordPath", "")                                  \
    X(key_type, "keyStore.type", "") /* detected from the file */                      \
    X(trust_store, "trustStore.location", "")                                          \
    X(trust_password, "trustStore.password", "")                                       \
    X(trust_password_path, "trustStore.passwordPath", "")                              \
    X(trust_type, "trustStore.type", "")                                               \
    X(client_key_store, "client.keyStore.location", "")                                \
    X(client_key_password, "client.keyStore.password", "")                             \
    X(client_key_password_path, "client.keyStore.passwordPath", "")                    \
    X(client_key_type, "client.keyStore.type", "")                                     \
    X(server_trust_store, "server.trustStore.location", "")                            \
    X(server_trust_password, "server.trustStore.password", "")                         \
    X(server_trust_password_path, "server.trustStore.passwordPath", "")                \
    X(server_trust_type, "server.trustStore.type", "")                                 \
    X(protocol, "protocol", "")                  /* "": TLSv1.2 and up */              \
    X(enabled_protocols, "enabledProtocols", "") /* comma-separated; "": `protocol` */ \
    X(cipher_suites, "ciphersuites", "")         /* Java names, comma-separated */     \
    X(client_auth, "clientAuth", "need")         /* need, want or none */              \
    X(provider, "sslProvider", "")               /* Java only; no effect */            \
    X(context_class, "context.supplier.class", "")
#define CONFIG_TLS_FLAG_MAP(X)                                                                   \
    X(host_verification, "hostnameVerification", true)                                           \
    X(client_host_verification, "clientHostnameVerification", false) /* between servers: true */ \
    X(reverse_lookup, "allowReverseDnsLookup", false)                                            \
    X(revocation_list, "crl", false)                                                             \
    X(revocation_ask, "ocsp", false)

struct config_tls {
#define X(field, key, initial) struct span field;
    CONFIG_TLS_TEXT_MAP(X)
#undef X
#define X(field, key, initial) bool field;
    CONFIG_TLS_FLAG_MAP(X)
#undef X
    int64_t detection_ms; /* handshakeDetectionTimeoutMillis */
    bool host_written;    /* a key says explicitly whether host names are checked */
};

/* The sections of the JAAS text that this server uses; mechanism SASL_NONE for the others. */
struct config_sasl {
    struct jaas *jaas;                      /* NULL if there is no text */
    struct sasl_credentials server;         /* accepts clients: sasl.serverconfig */
    struct sasl_credentials quorum_server;  /* accepts servers, with quorum.auth.enableSasl */
    struct sasl_credentials quorum_learner; /* dials, with quorum.auth.learnerRequireSasl */
    struct sasl_rules *rules;               /* security.auth_to_local; NULL without `server` */
    struct sasl_user *users; /* backing storage of server.users, if superPassword changes one */
};

#define CONFIG_JAAS_FILE_KEY "java.security.auth.login.config"
#define CONFIG_JAAS_KEY      "terrarium.jaas"
#define CONFIG_TEXT_MAX      65536u /* bytes of a whole zoo.cfg, without terrarium.jaas */
#define CONFIG_KEYS_MAX      1024u  /* pairs kept as text */
#define CONFIG_VALUE_MAX     8192u  /* bytes of one value */

constexpr int64_t CONFIG_TREE_UNLIMITED = -1; /* tree_bytes_max: not even by another voter */

enum config_compat {
    CONFIG_COMPAT_38,
    CONFIG_COMPAT_39
};

enum config_log_level {
    CONFIG_LOG_DEBUG,
    CONFIG_LOG_INFO,
    CONFIG_LOG_WARN,
    CONFIG_LOG_ERROR,
    CONFIG_LOG_UNKNOWN
};

/* A pair whose key is in no table. */
struct config_pair {
    struct span key;
    struct span value;
    uint32_t line;
};

struct config {
    struct mem *mem;
#define X(field, key, initial, least, most) int64_t field;
    CONFIG_NUMBER_MAP(X)
#undef X
#define X(field, key, initial) bool field;
    CONFIG_FLAG_MAP(X)
#undef X
#define X(field, key, initial) struct span field;
    CONFIG_TEXT_MAP(X)
#undef X
#define X(field, key, initial) int64_t field;
    CONFIG_RATIO_MAP(X)
#undef X
    struct config_tls client_tls; /* ssl.* */
    struct config_tls quorum_tls; /* ssl.quorum.* */
    enum config_compat compat;    /* terrarium.compat, default 3.9 */
    enum member_role peer_type;   /* as written; this server's own server line overrides it */
    bool has_peer_type;
    bool has_admin_enabled;       /* admin.enableServer is written */
    bool has_admin_address;       /* admin.serverAddress is written */
    bool has_metrics_port;        /* metricsProvider.httpPort is written */
    bool has_multi_read_bytes;    /* multiRead.maxResponseBytes is written */
    bool has_membership;          /* the file has server lines */
    bool standalone;              /* server lines, if any, are not used */
    int64_t own_id;               /* -1 until known */
    int64_t purge_ms;             /* autopurge.purgeInterval: 12 or 12h; 0: off */
    struct membership membership; /* empty when there are no server lines */
    uint32_t other_count;
    struct config_pair *others;
    uint8_t *text; /* backing storage of the spans */
    size_t text_size;
    struct config_sasl sasl;
};

/* Parse a zoo.cfg and check what can be checked without knowing the machine.
 *
 * Errors: ERR_FORMAT, ERR_RANGE, ERR_LONG, ERR_MISSING (a required key), ERR_MEMORY; *error then
 * says where and why, and `config` is untouched. */
enum err config_parse(struct config *config, struct mem *mem, struct span text,
                      struct config_error *error);
void config_drop(struct config *config);
/* Set the id from the text of the file `myid`: one number, with optional white space around it.
 * Once the id is known, config_check verifies that this server can run: the limits are set, and its
 * id is listed (members_init checks that instead with a dynamic file and reconfigEnabled). Errors:
 * ERR_FORMAT, ERR_RANGE, ERR_MISSING. */
enum err config_set_id(struct config *config, struct span myid, struct config_error *error);
enum err config_check(const struct config *config, struct config_error *error);

/* Take the membership from the text of the dynamic file, whose name gave `version`.
 * Errors: as config_parse; the configuration cannot be used then. */
enum err config_set_membership(struct config *config, struct span text, uint64_t version,
                               struct config_error *error);

/* This server's own line, or NULL when standalone. */
const struct member *config_own(const struct config *config);
/* The line among `members` that may give this server's client address: its own, or the only one for
 * a standalone server. NULL if there is none.
 *
 * Source: QuorumPeerConfig.setupClientPort. */
const struct member *config_listening(const struct config *config,
                                      const struct membership *members);
/* The address for clients, "host:port": from this server's line `own` (NULL: none), else from
 * clientPort; written to `out`. Empty when there is no client port. */
void config_client_address(const struct config *config, const struct member *own, struct text *out);
/* The same for the TLS-only port: from the server line, else from secureClientPort. */
void config_secure_address(const struct config *config, const struct member *own, struct text *out);
/* The value of a key that is in no table; an empty span when absent. */
struct span config_other(const struct config *config, const char *key);
/* Whether a key authProvider.N names this class, of whatever package. */
bool config_has_provider(const struct config *config, const char *name);
/* May a client without a SASL login put entries of the scheme sasl into an ACL? Yes if an
 * authProvider key names the scheme, or if this server accepts logins. */
bool config_has_sasl(const struct config *config);
/* The user that the audit log shows for the server itself: its principal, or else its account.
 * Source: Login.getUserName. */
struct span config_audit_user(const struct config *config);
/* Is `name` the value of superUser, or of a key superUser.ANYTHING? */
bool config_is_super_user(const struct config *config, struct span name);
/* Are snapshots compressed with gzip? Also true when Snappy is configured: Terrarium only reads
 * Snappy, and the purpose of that setting is small files. */
bool config_packs_snapshots(const struct config *config);
/* Must a server's certificate match its host even if it is itself in the trust store? Yes with
 * terrarium.compat=3.8, with fips-mode=false, or if a key requests the check of host names.
 * Otherwise servers may share such a certificate. */
bool config_checks_pinned_hosts(const struct config *config);
/* Was this address of a port written as an empty value? As in Apache, it is then 127.0.0.1. */
bool config_address_was_empty(struct span address);
/* The level with this name, in any case. */
enum config_log_level config_find_log_level(struct span name);
/* Does the scheme x509 exist? It does with TLS for clients, or if an authProvider key names it. */
bool config_has_x509(const struct config *config);
/* The timeout for dialing another server. It is shorter when servers have several addresses, since
 * one of them may be in a network that drops all packets. (Apache first tests reachability with
 * ICMP or the echo port; dialing is the better test.) */
uint64_t config_dial_us(const struct config *config);
#define CONFIG_SILENCE_TICKS_MIN 2 /* an idle leader pings only twice a tick */
/* For how long a serving learner waits for a totally silent leader; 0 if only syncLimit applies. */
uint64_t config_leader_silence_us(const struct config *config);
/* For how long a server waits for a peer before it serves: the longer of five ticks and 10 s,
 * doubled for each earlier timeout with that peer, but at most `limit_ticks`. */
uint64_t config_patience_us(const struct config *config, int64_t limit_ticks, uint32_t timeouts);
/* Convert a millisecond field (>= 0) to microseconds, the unit of clocks and deadlines. */
static inline uint64_t config_us(int64_t ms)
{
    return (uint64_t)ms * 1000u;
}

#endif
