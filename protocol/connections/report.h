/* report.h - the progress of an operator's report that is written in pieces, one per step.
 *
 * Such a report is not a snapshot. It lists everything that exists from its first piece to its last
 * one, and perhaps some of what comes or goes in between. */
#ifndef PROTOCOL_CONNECTIONS_REPORT_H
#define PROTOCOL_CONNECTIONS_REPORT_H

#include "base/json.h"
#include "base/list.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "tree/tree.h"

struct report {
    uint64_t work; /* left for this piece, in units of terrarium.stepWork */
    bool begun;    /* an earlier piece exists */
    bool more;     /* another piece follows */

    /* The writer's position. */
    uint32_t stage;
    bool walking;  /* `cursor` has begun */
    bool in_group; /* the items of a session are being listed */
    uint64_t next_conn;
    struct list_cursor cursor;
    struct tree_sessions sessions;
    struct json json;
};

static inline void report_init(struct report *report)
{
    *report = (struct report){.work = UINT64_MAX};
    list_init(&report->cursor.link);
}

/* NULL if out of memory. */
static inline struct report *report_make(struct mem *mem)
{
    struct report *report = mem_get(mem, sizeof(*report));

    if (report != NULL) {
        report_init(report);
    }
    return report;
}

/* NULL is allowed. */
static inline void report_drop(struct mem *mem, struct report *report)
{
    if (report != NULL) {
        list_take(&report->cursor.link);
        mem_put(mem, report, sizeof(*report));
    }
}

static inline void report_begin_piece(struct report *report, uint64_t work)
{
    report->begun = report->more;
    report->more = false;
    report->work = work;
}

static inline void report_spend(struct report *report, uint64_t work)
{
    report->work -= MIN(work, report->work);
}

/* Must the writer end this piece? It is then called again for the next one. */
static inline bool report_pauses(struct report *report)
{
    report->more = report->work == 0;
    return report->more;
}

#endif
