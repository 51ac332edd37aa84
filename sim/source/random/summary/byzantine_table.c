/* byzantine_table.c - prints the Byzantine part of a campaign's report, as text and as JSON. */
#include "sim/source/random/summary/byzantine.h"

#include "base/minmax.h"
#include "sim/byzantine.h"
#include "sim/load/host.h"
#include "sim/load/options.h"
#include "sim/source/random/summary/summary.h"

#include <string.h>

#define TEXT_COLUMNS 100u
#define CELL_BYTES   48u

typedef unsigned long long llu;

/* ---- text ---- */

void campaign_print_wrapped(const char *words, const char *indent)
{
    const char *before = "";

    while (strlen(before) + strlen(words) > TEXT_COLUMNS) {
        size_t len = TEXT_COLUMNS - strlen(before);

        while (len > 0 && words[len] != ' ') {
            len--;
        }
        len = len == 0 ? strcspn(words, " ") : len; /* a word that is longer than a line */
        if (words[len] == 0) {
            break;
        }
        printf("%s%.*s\n", before, (int)len, words);
        words += len + 1;
        before = indent;
    }
    printf("%s%s\n", before, words);
}

static void print_groups(const struct campaign_byzantine *sum)
{
    const bool has_power = campaign_has_power(sum);

    printf("\nservers  faulty%s  tolerated    worlds    tested  findings  expected losses\n",
           has_power ? "  their voting power" : "");
    for (uint32_t i = 0; i < sum->group_count; i++) {
        const struct campaign_group *group = &sum->groups[i];
        char tolerated[CELL_BYTES] = "no claim";
        char power[CELL_BYTES] = "";

        if (campaign_has_claim(sum)) {
            snprintf(tolerated, sizeof(tolerated), "%llu", (llu)group->tolerated);
        }
        if (group->power > 0) {
            snprintf(power, sizeof(power), "%llu of %llu", (llu)group->faulty_power,
                     (llu)group->power);
        }
        printf("%7llu %7llu%*s %10s %9llu %9llu %9llu %16llu\n", (llu)group->servers,
               (llu)group->faulty, has_power ? 20 : 0, power, tolerated, (llu)group->worlds,
               (llu)group->tested, (llu)group->findings, (llu)group->losses);
    }
    printf("A world is tested if a Byzantine node misbehaved in it, and something was checked.\n");
}

static void print_violations(const struct campaign_byzantine *sum)
{
    const char *head = "\nChecks that faulty servers broke (a world can count for several):\n";

    for (uint32_t i = 0; i < CAMPAIGN_CHECKS_MAX && i < campaign_guest()->check_count; i++) {
        if (sum->violations[i].count > 0) {
            printf("%s%8llu  %s (first: seed %llu)\n", head, (llu)sum->violations[i].count,
                   campaign_guest()->checks[i].name, (llu)sum->violations[i].seed);
            head = "";
        }
    }
}

/* The row CAMPAIGN_ROWS is the heading, and the column CAMPAIGN_NO_TRIAL has the names of the
 * rows. */
static int format_cell(const struct campaign_byzantine *sum, uint32_t row, uint32_t effect,
                       char *buffer)
{
    if (row == CAMPAIGN_ROWS) {
        return snprintf(buffer, CELL_BYTES, "%s",
                        effect == CAMPAIGN_NO_TRIAL ? "behaviour" : campaign_columns[effect].name);
    }
    if (effect == CAMPAIGN_NO_TRIAL) {
        return snprintf(buffer, CELL_BYTES, "%s", campaign_row_name(row));
    }
    if (sum->cells[row][effect].count == 0) {
        return snprintf(buffer, CELL_BYTES, "-");
    }
    return snprintf(buffer, CELL_BYTES, "%llu (%llu)", (llu)sum->cells[row][effect].count,
                    (llu)sum->cells[row][effect].seed);
}

static int column_width(const struct campaign_byzantine *sum, uint32_t effect)
{
    char buffer[CELL_BYTES];
    int width = format_cell(sum, CAMPAIGN_ROWS, effect, buffer);

    for (uint32_t row = 0; row < CAMPAIGN_ROWS; row++) {
        int len = campaign_shows_row(sum, row) ? format_cell(sum, row, effect, buffer) : 0;

        width = MAX(len, width);
    }
    return width;
}

static void print_row(const struct campaign_byzantine *sum, uint32_t row)
{
    char buffer[CELL_BYTES];

    (void)format_cell(sum, row, CAMPAIGN_NO_TRIAL, buffer);
    printf("%-*s", column_width(sum, CAMPAIGN_NO_TRIAL), buffer);
    for (uint32_t effect = CAMPAIGN_NEVER_FIRED; effect < CAMPAIGN_EFFECTS; effect++) {
        if (campaign_shows_column(sum, effect)) {
            (void)format_cell(sum, row, effect, buffer);
            printf("  %*s", column_width(sum, effect), buffer);
        }
    }
    printf("\n");
}

static void print_table(const struct campaign_byzantine *sum, const char *world)
{
    char buffer[CAMPAIGN_SENTENCE_BYTES];
    struct text method;

    text_init(&method, buffer, sizeof(buffer));
    campaign_put_method(sum, &method);
    text_str(&method, " Each cell has the number of runs, and the first seed in parentheses.");
    printf("\n");
    campaign_print_wrapped(buffer, "");
    printf("\n");
    print_row(sum, CAMPAIGN_ROWS);
    for (uint32_t row = 0; row < CAMPAIGN_ROWS; row++) {
        if (campaign_shows_row(sum, row)) {
            print_row(sum, row);
        }
    }
    printf("\n");
    for (uint32_t effect = CAMPAIGN_NEVER_FIRED; effect < CAMPAIGN_EFFECTS; effect++) {
        if (campaign_shows_column(sum, effect)) {
            printf("  %-12s %s\n", campaign_columns[effect].name, campaign_columns[effect].meaning);
        }
    }
    printf("The world of a cell: %s %s --only BEHAVIOUR --seeds SEED --print\n", cli_again("fuzz"),
           world);
}

void campaign_byzantine_print(const struct campaign_report *report)
{
    const struct campaign_byzantine *sum = &report->byzantine;
    char buffer[CAMPAIGN_SENTENCE_BYTES];
    struct text verdict;

    if (!campaign_byzantine_applies(sum)) {
        if (campaign_has_claim(sum)) {
            printf("These worlds have no Byzantine nodes; --profile byzantine tests the claim.\n");
        }
        return;
    }
    print_groups(sum);
    print_violations(sum);
    if (sum->tried > 0) {
        print_table(sum, report->world);
    }
    text_init(&verdict, buffer, sizeof(buffer));
    text_str(&verdict, "Verdict: ");
    campaign_put_verdict(report, &verdict);
    printf("\n");
    if (cli_traits().messages_are_opaque) {
        campaign_print_wrapped(
            "The messages of programs are opaque, so the behaviours that alter, replay or "
            "withhold single messages do not apply.",
            "");
    }
    campaign_print_wrapped(buffer, "");
}

/* ---- JSON ---- */

static void json_groups(struct json *json, const struct campaign_byzantine *sum)
{
    json_put_list(json, "groups");
    for (uint32_t i = 0; i < sum->group_count; i++) {
        const struct campaign_group *group = &sum->groups[i];

        json_put_map(json, NULL);
        json_put_u64(json, "servers", group->servers);
        json_put_u64(json, "faulty", group->faulty);
        json_put_u64(json, "tolerated", group->tolerated);
        if (group->power > 0) {
            json_put_u64(json, "power", group->power);
            json_put_u64(json, "faulty_power", group->faulty_power);
        }
        json_put_u64(json, "worlds", group->worlds);
        json_put_u64(json, "tested", group->tested);
        json_put_u64(json, "findings", group->findings);
        json_put_u64(json, "expected_losses", group->losses);
        json_map_end(json);
    }
    json_list_end(json);
}

static void json_violations(struct json *json, const struct campaign_byzantine *sum)
{
    json_put_list(json, "violations");
    for (uint32_t i = 0; i < CAMPAIGN_CHECKS_MAX && i < campaign_guest()->check_count; i++) {
        if (sum->violations[i].count > 0) {
            json_put_map(json, NULL);
            json_put_str(json, "check", campaign_guest()->checks[i].name);
            json_put_u64(json, "count", sum->violations[i].count);
            json_put_u64(json, "seed", sum->violations[i].seed);
            json_map_end(json);
        }
    }
    json_list_end(json);
}

static void json_cells(struct json *json, const struct campaign_byzantine *sum)
{
    json_put_list(json, "table");
    for (uint32_t row = 0; row < CAMPAIGN_ROWS; row++) {
        for (uint32_t effect = CAMPAIGN_NEVER_FIRED; effect < CAMPAIGN_EFFECTS; effect++) {
            const struct campaign_cell *cell = &sum->cells[row][effect];

            if (cell->count > 0) {
                json_put_map(json, NULL);
                json_put_str(json, "behaviour", campaign_row_name(row));
                json_put_str(json, "outcome", campaign_columns[effect].key);
                json_put_u64(json, "count", cell->count);
                json_put_u64(json, "seed", cell->seed);
                json_map_end(json);
            }
        }
    }
    json_list_end(json);
}

void campaign_byzantine_json(struct json *json, const struct campaign_byzantine *sum)
{
    if (!sum->wanted && !campaign_has_claim(sum)) {
        return;
    }
    json_put_map(json, "byzantine");
    json_put_bool(json, "claim", campaign_has_claim(sum));
    json_put_bool(json, "wanted", sum->wanted);
    json_put_u64(json, "misbehaved", sum->misbehaved);
    json_groups(json, sum);
    json_put_u64(json, "without_safety", sum->without_safety);
    json_put_u64(json, "without_liveness", sum->without_liveness);
    if (sum->has_rounds) {
        json_put_i64(json, "highest_round", sum->highest_round);
    }
    json_put_u64(json, "worlds_with_round_changes", sum->changed_worlds);
    json_put_u64(json, "decisions", sum->decided.keys);
    json_put_u64(json, "lone_decisions", sum->decided.lone);
    json_put_u64(json, "worlds_with_lone_decisions", sum->lone_worlds);
    json_put_u64(json, "altered_messages", sum->delivered.altered);
    json_put_u64(json, "reused_messages", sum->delivered.reused);
    json_put_u64(json, "floods", sum->delivered.floods);
    json_violations(json, sum);
    json_put_u64(json, "table_worlds", sum->tried);
    json_cells(json, sum);
    json_map_end(json);
}
