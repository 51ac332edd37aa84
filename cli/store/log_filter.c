#include "cli/store/log_filter.h"

#include "base/strings.h"
#include "cli/moment.h"
#include "command/command.h"

static bool take_time(const char *option, const char *value, int64_t *utc_ms)
{
    struct moment moment;

    if (!moment_read_option(option, value, &moment)) {
        return false;
    }
    if (!moment.has_date) {
        cli_error(value, "add the date, as in \"2027-01-09 21:30:05\"; the time is UTC");
        return false;
    }
    *utc_ms = moment.ms - moment.zone_ms;
    return true;
}

static bool take_path(struct log_filter *filter, const char *value)
{
    filter->path = span_text(value);
    while (filter->path.len > 1 && span_has_suffix(filter->path, "/")) {
        filter->path.len--;
    }
    if (value[0] != '/') {
        cli_error("--path", "expected the path of a znode, which begins with a slash");
    }
    return value[0] == '/';
}

static bool take_session(struct log_filter *filter, const char *value)
{
    struct span digits = span_text(value);
    uint64_t session;

    (void)span_cut_prefix(&digits, "0x");
    if (text_parse_hex(digits, &session) != ERR_OK) {
        cli_error("--session", "expected a session id in hexadecimal, such as 0x100000f48130001");
        return false;
    }
    filter->has_session = true;
    filter->session = (int64_t)session;
    return true;
}

bool log_filter_take(struct log_filter *filter, const char *option, const char *value)
{
    filter->is_set = true;
    if (strcmp(option, "path") == 0) {
        return take_path(filter, value);
    }
    if (strcmp(option, "session") == 0) {
        return take_session(filter, value);
    }
    if (!take_time(option, value,
                   strcmp(option, "from") == 0 ? &filter->from_ms : &filter->to_ms)) {
        return false;
    }
    if (filter->from_ms > filter->to_ms) {
        cli_error("--from", "this time is later than that of --to");
        return false;
    }
    return true;
}

static bool is_in_subtree(struct span top, struct span path)
{
    return span_begins_with(path, top) &&
           (top.len == 1 || path.len == top.len || path.at[top.len] == '/');
}

static bool touches_subtree(struct span top, const struct txn *txn)
{
    if (txn->header.type == OP_MULTI) {
        struct txn_multi rest = txn->multi;

        for (struct txn sub; txn_multi_next(&rest, txn, &sub);) {
            if (is_in_subtree(top, txn_path(&sub))) {
                return true;
            }
        }
    } else if (txn->header.type == OP_CLOSE_SESSION && !txn->close.absent) {
        struct txn_paths rest = txn->close.paths;

        for (struct span path; txn_paths_next(&rest, &path);) {
            if (is_in_subtree(top, path)) {
                return true;
            }
        }
    }
    return is_in_subtree(top, txn_path(txn));
}

bool log_filter_selects(const struct log_filter *filter, const struct txn *txn)
{
    const bool is_in_period =
        txn->header.time >= filter->from_ms && txn->header.time <= filter->to_ms;
    const bool is_of_session = !filter->has_session || txn->header.client_id == filter->session;

    return is_in_period && is_of_session &&
           (filter->path.len == 0 || touches_subtree(filter->path, txn));
}
