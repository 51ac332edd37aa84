/* log_filter.h - selects the transactions that `terrarium log` prints. */
#ifndef CLI_STORE_LOG_FILTER_H
#define CLI_STORE_LOG_FILTER_H

#include "tree/txn.h"

struct log_filter {
    bool is_set;
    int64_t from_ms, to_ms; /* UTC, including both */
    struct span path;       /* of a subtree; empty: any transaction */
    bool has_session;
    int64_t session;
};

static inline struct log_filter log_filter_none(void)
{
    return (struct log_filter){.from_ms = INT64_MIN, .to_ms = INT64_MAX};
}

/* Take the option from, to, path or session. `value` must stay valid. Prints an error on
 * failure. */
bool log_filter_take(struct log_filter *filter, const char *option, const char *value);
bool log_filter_selects(const struct log_filter *filter, const struct txn *txn);

#endif
