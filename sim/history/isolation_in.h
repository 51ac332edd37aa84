/* isolation_in.h - what the stages of isolation_check share. */
#ifndef SIM_HISTORY_ISOLATION_IN_H
#define SIM_HISTORY_ISOLATION_IN_H

#include "sim/history/isolation_graph.h"

/* What the reads have shown. */
struct isolation_lists {
    struct isolation_seen {
        uint32_t reader; /* the first to end of the transactions that read it, or HISTORY_NONE */
        /* The longest list of a key gives the order of its appends. */
        uint32_t place; /* in that list, from 1; 0 for the key, or if the list lacks it */
        uint32_t next;  /* the following element there, or HISTORY_NONE */
    } *elements;
    bool *committed; /* by transaction */
    /* By step: a read that returned a part of the longest list, before its transaction's appends to
     * that key. */
    bool *external;
};

/* isolation_reads.c: fill `lists`, and add the anomalies that need no cycle to the result. */
void isolation_check_reads(const struct isolation_history *history, struct history_work *work,
                           struct isolation_lists *lists, struct isolation_result *result);
/* isolation_check.c: add an anomaly to the result. True if the caller must describe it in the
 * finding. */
bool isolation_note(struct isolation_result *result, enum isolation_anomaly anomaly);

/* isolation_edges.c: add the edges ISOLATION_WW, ISOLATION_WR and ISOLATION_RW, or those of an
 * order. */
void isolation_add_data_edges(const struct isolation_history *history,
                              const struct isolation_lists *lists, struct isolation_graph *graph);
void isolation_add_order_edges(const struct isolation_history *history,
                               const struct isolation_lists *lists, enum isolation_order order,
                               struct isolation_graph *graph);

#endif
