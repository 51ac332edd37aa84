/* help_table.h - sends the requests of tests/vectors/operations.txt to a server, and compares its
 * answers.
 *
 * The caller says how a server is started for a `server` line, and how bytes are exchanged. */
#ifndef TESTS_PROTOCOL_HELP_TABLE_H
#define TESTS_PROTOCOL_HELP_TABLE_H

#include "base/mem.h"
#include "protocol/help_rows.h"

#define TABLE_CONNS 64u
#define OPS_MAX     128u
#define CODES_MAX   128u

struct table;
struct table_port {
    /* Start a new server for this line; false: its rows are skipped. */
    bool (*start)(struct table *table, const char *line);
    void (*stop)(struct table *table);
    void (*open)(struct table *table, uint32_t conn); /* replaces one with this number */
    void (*feed)(struct table *table, uint32_t conn, struct span bytes);
    void (*hang_up)(struct table *table, uint32_t conn);
    /* The next whole frame, without its length. */
    bool (*next)(struct table *table, uint32_t conn, struct bytes *frame);
    bool (*is_closed)(struct table *table, uint32_t conn);
    /* Rows with a different answer here. */
    bool (*is_other)(const char *line);
};

struct table {
    const struct table_port *port;
    void *context;
    bool runs; /* a server is there */
    struct row_sessions sessions;
    uint8_t passwords[TABLE_CONNS][16];
    int32_t xid;
    struct mem_heap heap;
    uint32_t rows, wrong, ours;
    bool seen[OPS_MAX][CODES_MAX]; /* by op (closeSession: 127) and -code */
    bool seen_results[CODES_MAX];  /* for failed multis */
};

/* Run the whole file; differences are printed to stderr and counted. */
struct table *table_play(const struct table_port *port, void *context);
void table_drop(struct table *table);

/* Append the words of a `server` line that belong into a zoo.cfg to `config`, with
 * terrarium.compat=3.8 unless the line has another value. */
void table_config(const char *line, struct text *config);
/* Does the line contain the word? */
bool table_has_word(const char *line, const char *word);

#endif
