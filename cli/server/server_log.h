/* server_log.h - the log of a running server: lines with time and level, to standard error or to a
 * file that may be rotated. */
#ifndef CLI_SERVER_SERVER_LOG_H
#define CLI_SERVER_SERVER_LOG_H

#include "base/step.h"
#include "protocol/config/config.h"

/* Rate limit for a message that may be very frequent. */
struct server_pause {
    int64_t logged_s;    /* monotonic time of the last line; 0: never */
    uint32_t suppressed; /* lines suppressed since then */
};

struct server_log {
    const char *path; /* NULL: standard error */
    int fd;
    enum config_log_level level; /* lines below it are omitted, except those of the audit log */
    bool journal;  /* standard error is systemd's journal, which adds the time itself */
    bool announce; /* also print the lines that scripts wait for to standard output */
    bool ready;    /* those lines have been written */
    char awaited[600];
    char last[256]; /* start of the last line, to count repetitions */
    uint32_t repeats;
    int64_t last_s;        /* when it was written */
    bool audit;            /* audit.enable: server_audit.h */
    char audit_path[4096]; /* empty: audit lines go to the log */
    int audit_fd;          /* -1: none */
    struct server_pause digest;
    struct server_pause ensemble;
    struct server_pause quota;
    struct server_pause tree_full;
    struct server_pause same_id;
    struct server_pause login;
    struct server_pause peer_sasl;
    bool has_id; /* it is a member of an ensemble */
    int64_t id;
    bool refused; /* the server refuses to run with the files in its directories */
};

/* Open or reopen the file. On failure, sets errno, and an already open file stays in use. */
bool server_log_open(struct server_log *log);
/* The callbacks of struct live_options; `context` is a struct server_log. */
void server_log_reopen(void *context);
void server_log_line(void *context, const char *level, struct span text);
/* Name the server's id, so that a reader of a part of the log can tell whose it is. */
void server_log_id(struct server_log *log);
/* The start of each line: time and level, or the priority for the journal. Returns its length. */
#define SERVER_LOG_STAMP 96u
int server_log_stamp(const struct server_log *log, char buffer[SERVER_LOG_STAMP],
                     const char *level);
/* Log a trace event if operators need it; others appear only at the level DEBUG. */
void server_log_trace(void *context, const struct effect *trace);

#endif
