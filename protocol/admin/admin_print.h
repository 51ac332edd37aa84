/* admin_print.h - private to admin: appends text in the forms that Java prints. */
#ifndef PROTOCOL_ADMIN_ADMIN_PRINT_H
#define PROTOCOL_ADMIN_ADMIN_PRINT_H

#include "protocol/admin/admin.h"

void admin_put(struct bytes *out, const char *text);
void admin_put_span(struct bytes *out, struct span text);
void admin_put_i64(struct bytes *out, int64_t value);
/* 0x and lower case digits; negative ones as their bit pattern. */
void admin_put_hex(struct bytes *out, int64_t value);
/* A number of ten-thousandths as Java prints the double: "0.0", "2.5", "3.0E-4", "1.2E7". */
void admin_put_ratio(struct bytes *out, uint64_t ten_thousandths);
/* "Sun Nov 22 18:39:05 UTC 2026". */
void admin_put_date(struct bytes *out, int64_t wall_ms);

/* ---- admin_dump.c: answers that list something ---- */
/* Apache's short name of a request, as cons shows it; "NA" for an unknown op. */
const char *admin_op_code(int32_t op);
/* One line per connection, in the format of stat (brief) or cons. False: more pieces follow. */
bool admin_put_conns(const struct admin *admin, bool brief, struct bytes *out);
void admin_put_dump(const struct admin *admin, struct bytes *out);
void admin_put_digests(const struct admin *admin, struct bytes *out);

/* `admin` itself if it has a report, or else a copy whose report has only one piece. */
struct admin_whole {
    struct admin admin;
    struct report report;
};
static inline const struct admin *admin_with_report(const struct admin *admin,
                                                    struct admin_whole *whole)
{
    if (admin->report != NULL) {
        return admin;
    }
    whole->admin = *admin;
    whole->admin.report = &whole->report;
    report_init(&whole->report);
    return &whole->admin;
}

/* ---- admin_groups.c; these need admin->report ---- */

/* Append the next piece of a list, to the current map of `json`, or as text if that is NULL.
 * Returns true at the end of the list. */
bool admin_put_ephemerals(const struct admin *admin, struct bytes *out, struct json *json);
bool admin_put_watches_by_conn(const struct admin *admin, struct bytes *out, struct json *json);
bool admin_put_watches_by_path(const struct admin *admin, struct bytes *out, struct json *json);
/* The next connection of the report. NULL at the end of the piece or of the list. */
const struct connection *admin_next_connection(const struct admin *admin);

#endif
