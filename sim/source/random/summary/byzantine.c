#include "sim/source/random/summary/byzantine.h"

#include "base/array.h"
#include "base/minmax.h"
#include "sim/byzantine.h"
#include "sim/layers/layers.h"
#include "sim/scenario/twins.h"
#include "sim/source/random/summary/summary.h"

#include <string.h>

typedef unsigned long long llu;

const struct campaign_column campaign_columns[CAMPAIGN_EFFECTS] = {
    [CAMPAIGN_NEVER_FIRED] = {"never fired", "never_fired",
                              "the behaviour found nothing to act on, so it was not tested", true},
    [CAMPAIGN_NO_EFFECT] =
        {"no effect", "no_effect",
         "honest nodes and clients had the same events and results as without it", true},
    [CAMPAIGN_RECOVERED] = {"recovered", "recovered",
                            "their events or results differed, but every check and deadline held",
                            true},
    [CAMPAIGN_AT_RISK] = {"at risk", "at_risk",
                          "nothing was lost, but a check reported that something could have been",
                          false},
    [CAMPAIGN_UNAVAILABLE] = {"unavailable", "unavailable",
                              "honest nodes missed a deadline or a liveness check, and safety held",
                              true},
    [CAMPAIGN_SAFETY_LOST] = {"safety lost", "safety_lost",
                              "a safety check or expectation was violated", true},
    [CAMPAIGN_DEFECT] = {"defect", "defect",
                         "an assertion failed, or a check that no number of faulty nodes may break",
                         false},
    [CAMPAIGN_UNCLEAR] = {"unclear", "unclear",
                          "the run had no verdict, or it fails or has faulty nodes even without it",
                          false},
};

const char *campaign_row_name(uint32_t row)
{
    if (row == CAMPAIGN_ROW_SEVERAL) {
        return "(several)";
    }
    return kind_set_has(campaign_generator()->behaviours, row) ? campaign_generator()->kinds[row]
                                                               : NULL;
}

/* ---- sums ---- */

void campaign_cell_add(struct campaign_cell *sum, struct campaign_cell more)
{
    if (more.count > 0 && (sum->count == 0 || more.seed < sum->seed)) {
        sum->seed = more.seed;
    }
    sum->count += more.count;
}

static int group_order(const struct campaign_group *a, const struct campaign_group *b)
{
    const uint64_t keys[][2] = {{a->servers, b->servers},
                                {a->power, b->power},
                                {a->tolerated, b->tolerated},
                                {a->faulty, b->faulty},
                                {a->faulty_power, b->faulty_power}};

    for (uint32_t i = 0; i < ARRAY_COUNT(keys); i++) {
        if (keys[i][0] != keys[i][1]) {
            return keys[i][0] < keys[i][1] ? -1 : 1;
        }
    }
    return 0;
}

static void add_delivered(struct run_delivered *sum, const struct run_delivered *more)
{
    sum->altered += more->altered;
    sum->reused += more->reused;
    sum->floods += more->floods;
}

void campaign_group_add(struct campaign_byzantine *sum, const struct campaign_group *more)
{
    uint32_t at = 0;
    struct campaign_group *group;

    while (at < sum->group_count && group_order(&sum->groups[at], more) < 0) {
        at++;
    }
    group = &sum->groups[at];
    if (at < sum->group_count && group_order(group, more) == 0) {
        group->worlds += more->worlds;
        group->tested += more->tested;
        group->findings += more->findings;
        group->losses += more->losses;
    } else if (sum->group_count < CAMPAIGN_GROUPS_MAX) {
        memmove(group + 1, group, (sum->group_count++ - at) * sizeof(*group));
        *group = *more;
    }
}

static void add_round(struct campaign_byzantine *sum, bool reached, int64_t round)
{
    if (reached && (!sum->has_rounds || round > sum->highest_round)) {
        sum->has_rounds = true;
        sum->highest_round = round;
    }
}

void campaign_byzantine_take(struct campaign_byzantine *sum, const struct campaign_outcome *outcome)
{
    const struct campaign_cell one = {.count = 1, .seed = outcome->seed};
    bool misbehaved = outcome->claim.misdeeds > 0;
    bool tested =
        misbehaved && campaign_was(outcome, EVIDENCE_CHECKED) && outcome->result != RUN_UNDECIDED;
    bool tried = false;

    if (tested && outcome->result == RUN_GOOD && outcome->claim.faulty > 0 &&
        !run_claim_is_exceeded(&outcome->claim)) {
        add_delivered(&sum->delivered, &outcome->claim.delivered);
        sum->without_safety += outcome->safety ? 0 : 1;
        sum->without_liveness += outcome->liveness ? 0 : 1;
        add_round(sum, outcome->claim.depth.reached, outcome->claim.depth.highest);
        sum->changed_worlds += outcome->claim.depth.changed ? 1 : 0;
        sum->decided.keys += outcome->claim.decided.keys;
        sum->decided.lone += outcome->claim.decided.lone;
        sum->lone_worlds += outcome->claim.decided.lone > 0 ? 1 : 0;
    }
    sum->misbehaved += misbehaved ? 1 : 0;
    campaign_group_add(sum,
                       &(struct campaign_group){.servers = outcome->claim.servers,
                                                .faulty = outcome->claim.faulty,
                                                .tolerated = outcome->claim.tolerated,
                                                .power = outcome->claim.power,
                                                .faulty_power = outcome->claim.faulty_power,
                                                .worlds = 1,
                                                .tested = tested ? 1 : 0,
                                                .findings = campaign_is_finding(outcome) ? 1 : 0,
                                                .losses = outcome->lost ? 1 : 0});
    for (uint32_t i = 0; i < CAMPAIGN_CHECKS_MAX; i++) {
        if ((outcome->violated >> i & 1) != 0) {
            campaign_cell_add(&sum->violations[i], one);
        }
    }
    for (uint32_t row = 0; row < CAMPAIGN_ROWS; row++) {
        if (outcome->effects[row] != CAMPAIGN_NO_TRIAL) {
            campaign_cell_add(&sum->cells[row][outcome->effects[row]], one);
            tried = true;
        }
    }
    sum->tried += tried ? 1 : 0;
}

void campaign_byzantine_add(struct campaign_byzantine *sum, const struct campaign_byzantine *more)
{
    sum->wanted = sum->wanted || more->wanted;
    sum->shards_claim = sum->shards_claim || more->shards_claim;
    sum->misbehaved += more->misbehaved;
    sum->without_safety += more->without_safety;
    sum->without_liveness += more->without_liveness;
    add_round(sum, more->has_rounds, more->highest_round);
    sum->changed_worlds += more->changed_worlds;
    sum->decided.keys += more->decided.keys;
    sum->decided.lone += more->decided.lone;
    sum->lone_worlds += more->lone_worlds;
    add_delivered(&sum->delivered, &more->delivered);
    sum->tried += more->tried;
    for (uint32_t i = 0; i < more->group_count; i++) {
        campaign_group_add(sum, &more->groups[i]);
    }
    for (uint32_t i = 0; i < CAMPAIGN_CHECKS_MAX; i++) {
        campaign_cell_add(&sum->violations[i], more->violations[i]);
    }
    for (uint32_t row = 0; row < CAMPAIGN_ROWS; row++) {
        for (uint32_t effect = CAMPAIGN_NEVER_FIRED; effect < CAMPAIGN_EFFECTS; effect++) {
            campaign_cell_add(&sum->cells[row][effect], more->cells[row][effect]);
        }
    }
}

/* ---- conclusions ---- */

bool campaign_has_power(const struct campaign_byzantine *sum)
{
    for (uint32_t i = 0; i < sum->group_count; i++) {
        if (sum->groups[i].power > 0) {
            return true;
        }
    }
    return false;
}

bool campaign_has_claim(const struct campaign_byzantine *sum)
{
    return sum->shards_claim || guest_has_claim(campaign_guest());
}

/* The sum of all groups, or of those with some faulty servers but no more than are tolerated.
 * `faulty` and `tolerated` are the largest numbers among the tested worlds. */
static struct campaign_group total(const struct campaign_byzantine *sum, bool within_claim)
{
    struct campaign_group all = {0};

    for (uint32_t i = 0; i < sum->group_count; i++) {
        const struct campaign_group *group = &sum->groups[i];
        const uint64_t weight = group->power > 0 ? group->faulty_power : group->faulty;

        if (within_claim && (group->faulty == 0 || weight > group->tolerated)) {
            continue;
        }
        all.worlds += group->worlds;
        all.tested += group->tested;
        all.findings += group->findings;
        all.losses += group->losses;
        if (group->tested > 0) {
            all.faulty = MAX(group->faulty, all.faulty);
            all.tolerated = MAX(group->tolerated, all.tolerated);
        }
    }
    return all;
}

bool campaign_byzantine_applies(const struct campaign_byzantine *sum)
{
    return sum->wanted ||
           (campaign_has_claim(sum) && (sum->misbehaved > 0 || total(sum, false).losses > 0));
}

/* Only --faulty asks for worlds beyond the claim. Otherwise they must not pass for a test of it. */
static const char *claim_untested(const struct campaign_report *report)
{
    if (!campaign_has_claim(&report->byzantine) || total(&report->byzantine, true).tested > 0 ||
        strstr(report->world, " --faulty ") != NULL) {
        return NULL;
    }
    return "every tested world had more faulty servers than the protocol tolerates, so no "
           "violation could be a finding; use a larger cluster, remove `byz` and `twin` lines from "
           "the `worlds` template, or pass --faulty and --no-strict to go beyond the claim on "
           "purpose";
}

const char *campaign_byzantine_untested(const struct campaign_report *report)
{
    const struct campaign_byzantine *sum = &report->byzantine;

    if (!sum->wanted) {
        return NULL;
    }
    if (total(sum, false).tested > 0) {
        return claim_untested(report);
    }
    if (sum->misbehaved == 0) {
        return "no message was altered or withheld, and no twin ran; use more seeds, omit fewer "
               "kinds, or check that the faulty servers send messages of the declared types";
    }
    return "the checks saw no event of an honest node while a faulty one misbehaved; report trace "
           "events, or add a line such as `within 10s expect CONDITION` to the `worlds` template";
}

/* ZooKeeper makes no claim, but its honest servers must survive any number of faulty ones. */
static bool has_sturdy_check(const struct guest *guest)
{
    return guest->sturdy != NULL || (guest->byzantine != NULL && guest->byzantine->sturdy != NULL &&
                                     guest->byzantine->sturdy[0] != NULL);
}

const char *campaign_claim_warning(const struct campaign_byzantine *sum)
{
    if (!campaign_has_claim(sum)) {
        return sum->wanted && !has_sturdy_check(campaign_guest())
                   ? "the protocol makes no claim, so no violation with Byzantine nodes could be a "
                     "finding; declare how many it `tolerates` (docs/byzantine/faults.md)"
                   : NULL;
    }
    if (total(sum, true).tested > 0) {
        return NULL;
    }
    return sum->wanted
               ? "the protocol's claim was not tested, because every world had more faulty "
                 "servers than it tolerates; lower --faulty, or use a larger cluster"
               : "the protocol's claim was not tested, because these worlds have no "
                 "Byzantine nodes; use --profile byzantine, and omit none of its behaviours";
}

bool campaign_shows_row(const struct campaign_byzantine *sum, uint32_t row)
{
    uint64_t count = 0;

    for (uint32_t effect = CAMPAIGN_NEVER_FIRED; effect < CAMPAIGN_EFFECTS; effect++) {
        count += sum->cells[row][effect].count;
    }
    return count > 0 && campaign_row_name(row) != NULL;
}

bool campaign_shows_column(const struct campaign_byzantine *sum, uint32_t effect)
{
    const struct guest_byzantine *declared = campaign_guest()->byzantine;
    bool shown = campaign_columns[effect].always ||
                 (effect == CAMPAIGN_AT_RISK && declared != NULL && declared->risks != NULL);

    for (uint32_t row = 0; row < CAMPAIGN_ROWS; row++) {
        shown = shown || sum->cells[row][effect].count > 0;
    }
    return shown;
}

static void put_count(struct text *text, uint64_t count, const char *one, const char *many)
{
    text_format(text, "%llu %s", (llu)count, count == 1 ? one : many);
}

static void put_depth(const struct campaign_byzantine *sum, struct text *text)
{
    const char *round = campaign_guest()->byzantine->round;

    if (!sum->has_rounds) {
        text_format(text, " Honest servers reached no %s, so CHANGES of it were NOT TESTED.",
                    round);
        return;
    }
    text_format(text, " Honest servers reached %s %lld", round, (long long)sum->highest_round);
    if (sum->changed_worlds == 0) {
        text_format(text, ", but never changed the %s after a faulty one had misbehaved.", round);
    } else {
        text_format(text, ", and changed the %s after a faulty one had misbehaved in ", round);
        put_count(text, sum->changed_worlds, "world.", "worlds.");
    }
}

static void put_locking(const struct campaign_byzantine *sum, struct text *text)
{
    const bool of_programs = layers_have(campaign_guest(), LAYER_CLUSTER);

    if (!of_programs && scn_decision_event(campaign_guest()) == NULL) {
        text_str(text, " Tests of LOCKING were not counted, so it may be untested; declare the "
                       "trace event of a `decision`.");
    } else if (!of_programs && sum->decided.keys == 0) {
        text_str(text, " LOCKING was NOT TESTED, because no honest server had the trace event of "
                       "a `decision`.");
    } else if (sum->decided.keys == 0) {
        text_str(text,
                 " LOCKING was NOT TESTED, because no decision was recognised; that needs a "
                 "line such as `always expect agree \"height={key} hash={value}\" by=honest`.");
    } else if (sum->decided.lone == 0) {
        text_str(text, " LOCKING was NOT TESTED: no honest server had to decide without one that "
                       "had already decided. Run more worlds, and see the conditions in "
                       "docs/byzantine/faults.md#worlds-that-test-locking.");
    } else {
        text_format(text, " At %llu of ", (llu)sum->decided.lone);
        put_count(text, sum->decided.keys, "height", "heights");
        text_str(text, ", in ");
        put_count(text, sum->lone_worlds, "world", "worlds");
        text_str(text, ", honest servers had to decide without one that had already decided, which "
                       "tests locking.");
    }
}

static void put_delivered(const struct run_delivered *delivered, struct text *text)
{
    text_format(text, " Honest nodes received %llu altered and %llu reused messages.",
                (llu)delivered->altered, (llu)delivered->reused);
    if (delivered->floods > 0) {
        text_str(text, " Their memory did not follow ");
        put_count(text, delivered->floods, "flood.", "floods.");
    }
}

static void put_claim_verdict(const struct campaign_byzantine *sum, struct text *text)
{
    struct campaign_group within = total(sum, true);

    if (within.tested == 0) {
        text_str(text, "No finding, but the claim was NOT TESTED: no world had misbehaving servers "
                       "in a number that the protocol tolerates.");
        return;
    }
    text_str(text, "No finding. The search covered ");
    put_count(text, within.tested, "world", "worlds");
    text_str(text, " with Byzantine behaviour of up to ");
    put_count(text, within.faulty, "server.", "servers.");
    if (!layers_have(campaign_guest(), LAYER_CLUSTER) || sum->delivered.altered > 0) {
        put_delivered(&sum->delivered, text);
    }
    if (scn_has_rounds(campaign_guest())) {
        put_depth(sum, text);
    }
    put_locking(sum, text);
    if (sum->without_safety == within.tested) {
        text_str(text, " No check received an event of an honest node, so SAFETY may not have been "
                       "tested.");
    }
    if (sum->without_liveness == within.tested) {
        text_str(text,
                 " These worlds had no deadline, or its condition was true from the start, so "
                 "LIVENESS may not have been tested; add a line such as `within 10s expect "
                 "CONDITION` to the `worlds` template, with a condition that needs progress.");
    } else if (sum->without_liveness > 0) {
        text_str(text, " A deadline needed progress in ");
        put_count(text, within.tested - sum->without_liveness, "world.", "worlds.");
    }
}

void campaign_put_verdict(const struct campaign_report *report, struct text *text)
{
    const struct campaign_byzantine *sum = &report->byzantine;
    struct campaign_group all = total(sum, false);
    bool claim = campaign_has_claim(sum);
    const uint64_t known = known_worlds(&report->known);

    if (all.findings > known) {
        text_str(text, "FAILED. ");
        put_count(text, all.findings - known, "world has", "worlds have");
        text_str(text, " a finding: a failure that the number of faulty servers does not excuse.");
    } else if (report->broken) {
        text_str(text, "INCOMPLETE. A worker process failed, perhaps because of a bug in the "
                       "protocol, so some worlds have no result.");
    } else if (report->found > 0 || campaign_report_undecided(report) > 0) {
        text_str(text, "UNDECIDED. Some worlds have no verdict; `sim fuzz` lists their seeds.");
    } else if (known > 0 && known == report->worlds) {
        text_str(text, "NOT TESTED.");
    } else if (all.tested == 0) {
        text_str(text, "NOT TESTED. No world had both Byzantine behaviour and something to check.");
    } else if (claim) {
        put_claim_verdict(sum, text);
    } else {
        text_str(text, "No finding. This protocol makes no guarantee when servers are faulty "
                       "(Byzantine), so a check that they break counts as an expected loss, and "
                       "not as a bug.");
    }
    if (known > 0) {
        text_char(text, ' ');
        put_count(text, known, "world has", "worlds have");
        text_str(text, " ended at a failure that --known lists.");
    }
    if (all.losses > 0) {
        text_char(text, ' ');
        put_count(text, all.losses, "world has", "worlds have");
        text_str(text, claim ? " an expected loss, with more faulty servers than it tolerates."
                             : " an expected loss.");
    }
}

void campaign_put_method(const struct campaign_byzantine *sum, struct text *text)
{
    text_str(text, "Each of ");
    put_count(text, sum->tried, "world", "worlds");
    text_str(text, " was run once with each of its Byzantine behaviours alone, and compared with "
                   "a run without any. Crashes and network faults stayed the same. The row "
                   "(several) counts the worlds that had two or more, with all of them together. "
                   "A run counts under its worst outcome.");
}
