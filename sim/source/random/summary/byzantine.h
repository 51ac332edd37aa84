/* byzantine.h - the Byzantine part of a campaign's report: the worlds by their number of
 * faulty servers, the verdict, and the table of behaviour against outcome
 * (docs/byzantine/faults.md).
 *
 * All members are sums or minima, so they do not depend on the order in which worlds finish. */
#ifndef SIM_SOURCE_RANDOM_SUMMARY_BYZANTINE_H
#define SIM_SOURCE_RANDOM_SUMMARY_BYZANTINE_H

#include "base/json.h"
#include "sim/source/random/world.h"

#define CAMPAIGN_GROUPS_MAX 1024u

struct campaign_cell {
    uint64_t count;
    uint64_t seed; /* the lowest one */
};

/* The worlds with the same numbers of servers, of faulty ones, and of tolerated ones. */
struct campaign_group {
    uint64_t servers, faulty, tolerated;
    uint64_t power, faulty_power; /* see struct run_claim */
    uint64_t worlds;
    uint64_t tested; /* a Byzantine node misbehaved, and something was checked */
    uint64_t findings, losses;
};

struct campaign_byzantine {
    bool wanted;         /* the options ask for Byzantine nodes */
    bool shards_claim;   /* a merge cannot read the claim of programs, which is in their file */
    uint64_t misbehaved; /* worlds */
    /* Tested worlds within the claim that checked only one property: see struct
     * campaign_outcome. */
    uint64_t without_safety, without_liveness;
    /* In the tested worlds that passed within the claim: */
    bool has_rounds; /* honest servers have reached a round: see struct run_depth */
    int64_t highest_round;
    uint64_t changed_worlds; /* in which they went on to a later round */
    struct run_decided decided;
    struct run_delivered delivered;
    uint64_t lone_worlds;                              /* with a lone decision */
    struct campaign_group groups[CAMPAIGN_GROUPS_MAX]; /* sorted */
    uint32_t group_count;
    struct campaign_cell
        violations[CAMPAIGN_CHECKS_MAX]; /* the expected losses that violate each check */
    uint64_t tried;                      /* worlds that had trials */
    struct campaign_cell cells[CAMPAIGN_ROWS][CAMPAIGN_EFFECTS];
};

struct campaign_column {
    const char *name, *key; /* the key is for JSON and file names */
    const char *meaning;
    bool always; /* shown even if it is empty */
};
extern const struct campaign_column campaign_columns[CAMPAIGN_EFFECTS];
/* The name of a row; NULL if the protocol has no such behaviour. */
const char *campaign_row_name(uint32_t row);

void campaign_cell_add(struct campaign_cell *sum, struct campaign_cell more);
void campaign_group_add(struct campaign_byzantine *sum, const struct campaign_group *more);
void campaign_byzantine_take(struct campaign_byzantine *sum,
                             const struct campaign_outcome *outcome);
void campaign_byzantine_add(struct campaign_byzantine *sum, const struct campaign_byzantine *more);

struct campaign_report;
bool campaign_has_power(const struct campaign_byzantine *sum);
bool campaign_has_claim(const struct campaign_byzantine *sum);
/* True if Byzantine nodes were asked for, or if they took part and the protocol has a claim. */
bool campaign_byzantine_applies(const struct campaign_byzantine *sum);
/* Why the campaign proves nothing about Byzantine nodes, or NULL. */
const char *campaign_byzantine_untested(const struct campaign_report *report);
/* Why a pass says nothing about the protocol's claim, or about Byzantine nodes at all; or NULL. */
const char *campaign_claim_warning(const struct campaign_byzantine *sum);
bool campaign_shows_row(const struct campaign_byzantine *sum, uint32_t row);
bool campaign_shows_column(const struct campaign_byzantine *sum, uint32_t effect);
/* Sentences for both the terminal and the page. */
#define CAMPAIGN_SENTENCE_BYTES 1400u
void campaign_put_verdict(const struct campaign_report *report, struct text *text);
void campaign_put_method(const struct campaign_byzantine *sum, struct text *text);

/* ---- byzantine_table.c ---- */
/* Print a paragraph, with `indent` before each line but the first. */
void campaign_print_wrapped(const char *words, const char *indent);
void campaign_byzantine_print(const struct campaign_report *report);
/* The member "byzantine" of the summary, with a comma after it. Only a Byzantine profile or a
 * protocol with a claim has it, so that all shards of a campaign agree. */
void campaign_byzantine_json(struct json *json, const struct campaign_byzantine *sum);

#endif
