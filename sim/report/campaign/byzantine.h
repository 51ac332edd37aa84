/* byzantine.h - the Byzantine part of a campaign's report: the worlds by their number of
 * faulty servers, the verdict, and the table of behaviour against outcome (docs/simulate/bft.md).
 *
 * All members are sums or minima, so they do not depend on the order in which worlds finish. */
#ifndef SIM_CMD_SIM_FUZZ_BYZANTINE_H
#define SIM_CMD_SIM_FUZZ_BYZANTINE_H

#include "base/json.h"
#include "sim/search/campaign/world.h"

#define FUZZ_GROUPS_MAX 1024u

struct fuzz_cell {
    uint64_t count;
    uint64_t seed; /* the lowest one */
};

/* The worlds with the same numbers of servers, of faulty ones, and of tolerated ones. */
struct fuzz_group {
    uint64_t servers, faulty, tolerated;
    uint64_t worlds;
    uint64_t tested; /* a Byzantine node misbehaved, and something was checked */
    uint64_t findings, losses;
};

struct fuzz_byzantine {
    bool wanted;         /* the options ask for Byzantine nodes */
    bool shards_claim;   /* a merge cannot read the claim of programs, which is in their file */
    uint64_t misbehaved; /* worlds */
    /* Tested worlds within the claim that checked only one property: see struct fuzz_outcome. */
    uint64_t without_safety, without_liveness;
    /* In those within the claim, if the servers are unmodified programs: */
    struct run_decided decided;
    uint64_t lone_worlds;                      /* with a lone decision */
    struct fuzz_group groups[FUZZ_GROUPS_MAX]; /* sorted */
    uint32_t group_count;
    struct fuzz_cell violations[FUZZ_CHECKS_MAX]; /* the expected losses that violate each check */
    uint64_t tried;                               /* worlds that had trials */
    struct fuzz_cell cells[FUZZ_ROWS][FUZZ_EFFECTS];
};

struct fuzz_column {
    const char *name, *key; /* the key is for JSON and file names */
    const char *meaning;
    bool always; /* shown even if it is empty */
};
extern const struct fuzz_column fuzz_columns[FUZZ_EFFECTS];
/* The name of a row; NULL if the protocol has no such behaviour. */
const char *fuzz_row_name(uint32_t row);

void fuzz_cell_add(struct fuzz_cell *sum, struct fuzz_cell more);
void fuzz_group_add(struct fuzz_byzantine *sum, const struct fuzz_group *more);
void fuzz_byzantine_take(struct fuzz_byzantine *sum, const struct fuzz_outcome *outcome);
void fuzz_byzantine_add(struct fuzz_byzantine *sum, const struct fuzz_byzantine *more);

struct fuzz_report;
bool fuzz_has_claim(const struct fuzz_byzantine *sum);
/* True if Byzantine nodes were asked for, or if they took part and the protocol has a claim. */
bool fuzz_byzantine_applies(const struct fuzz_byzantine *sum);
/* Why the campaign proves nothing about Byzantine nodes, or NULL. */
const char *fuzz_byzantine_untested(const struct fuzz_report *report);
bool fuzz_shows_row(const struct fuzz_byzantine *sum, uint32_t row);
bool fuzz_shows_column(const struct fuzz_byzantine *sum, uint32_t effect);
/* Sentences for both the terminal and the page. */
#define FUZZ_SENTENCE_BYTES 900u
void fuzz_put_verdict(const struct fuzz_report *report, struct text *text);
void fuzz_put_method(const struct fuzz_byzantine *sum, struct text *text);

/* ---- byzantine_table.c ---- */
void fuzz_byzantine_print(const struct fuzz_report *report);
/* The member "byzantine" of the summary, with a comma after it. Only a Byzantine profile or a
 * protocol with a claim has it, so that all shards of a campaign agree. */
void fuzz_byzantine_json(struct json *json, const struct fuzz_byzantine *sum);

#endif
