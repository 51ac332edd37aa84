/* zk_check.h - checks a recorded client history (docs/reference/formats/history.md) against
 * ZooKeeper's guarantees.
 *
 * If the history includes the committed transactions, everything is checked. Otherwise they are
 * inferred from the responses. A write with unknown outcome then counts as applied if a read shows
 * it; if none does, everything that it may have changed is left unchecked.
 *
 * Costs O(n log n) time, and about 600 bytes per operation in addition to the text. */
#ifndef SIM_ZK_ORACLE_ZK_CHECK_H
#define SIM_ZK_ORACLE_ZK_CHECK_H

#include "base/err.h"
#include "sim/zk/oracle/zk_oracle.h"

#define ZK_CHECK_FINDINGS_MAX 1000u /* findings kept in the report; all are counted */

struct zk_check_options {
    bool weak_sync;     /* a sync may be answered by a deposed or lagging leader (Apache) */
    uint64_t bytes_max; /* memory besides the text; 0: 1 GiB */
};
struct zk_check;
/* Returns NULL if out of memory. */
struct zk_check *zk_check_make(const struct zk_check_options *options);
void zk_check_drop(struct zk_check *check);

struct zk_check_problem {
    uint32_t line, column; /* from 1 */
    const char *what;
};
/* Read the next file. `text` must stay valid until zk_check_drop. Errors: ERR_FORMAT (described in
 * *problem), ERR_MEMORY. */
enum err zk_check_read(struct zk_check *check, struct span text, struct zk_check_problem *problem);

struct zk_check_finding {
    enum zk_promise promise;
    uint32_t file; /* number of the file in the order of reading, from 0 */
    uint32_t line;
    struct span why;
};
/* Input that was ignored, or that could not be checked: X(NAME, "stable code"). */
#define ZK_CHECK_WARNING_MAP(X)             \
    X(EMPTY_FILE, "empty-file")             \
    X(UNKNOWN_LINE, "unknown-line")         \
    X(UNKNOWN_MEMBER, "unknown-member")     \
    X(REPEATED_MEMBER, "repeated-member")   \
    X(UNKNOWN_VALUE, "unknown-value")       \
    X(HALF_RESPONSE, "half-response")       \
    X(NO_ZXID, "no-zxid")                   \
    X(PERSISTENT_WATCH, "persistent-watch") \
    X(UNCHECKED, "unchecked")
enum zk_check_warning_kind {
#define X(name, code) ZK_CHECK_WARN_##name,
    ZK_CHECK_WARNING_MAP(X)
#undef X
    ZK_CHECK_WARNINGS
};
/* The first case of one kind. */
struct zk_check_warning {
    uint64_t times; /* 0: there is none */
    const char *code;
    uint32_t file;
    uint32_t line; /* 0: the whole file */
    char why[200];
};
struct zk_check_report {
    const struct zk_check_finding *findings; /* sorted by file and line */
    uint32_t finding_count;                  /* in the report */
    uint64_t found;                          /* in all */
    uint64_t operations, transactions;
    uint64_t unsettled;   /* writes with unknown outcome */
    uint64_t checked;     /* responses that were compared with the model */
    const char *untested; /* why nothing at all was checked, so that there is no verdict; or NULL */
    /* The checker gave up on the read in this line, after ZK_ORACLE_LATER_MAX changes of its znode.
     * Without a finding, there is then no verdict. */
    bool undecided;
    uint32_t undecided_file, undecided_line;
    const struct zk_check_warning *warnings; /* by enum zk_check_warning_kind */
};
/* Run the check. Call it once, after reading all files. The report is valid until zk_check_drop.
 * Errors: ERR_MEMORY. */
enum err zk_check_judge(struct zk_check *check, struct zk_check_report *report);

#endif
