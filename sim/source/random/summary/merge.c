#include "base/json.h"
#include "base/minmax.h"
#include "command/command.h"
#include "sim/load/guests.h"
#include "sim/load/options.h"
#include "sim/report/assertions.h"
#include "sim/report/evidence.h"
#include "sim/report/story.h"
#include "sim/source/random/summary/summary.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* merge.c - `sim fuzz --merge`: combines the summaries of shards.
 *
 * A scheduler collects the output of many processes, often in one file and mixed with standard
 * error. So every line that is not a summary is skipped. If a shard was run twice, the first
 * summary is counted. The second may have got further, so its other findings are kept.
 *
 * An interrupted shard counts as missing, because a complete run of it may follow. Its findings are
 * added last, unless a complete shard has the same kind. */

#define SHARDS_MAX (1u << 20)

struct seed_range {
    uint64_t first, last;
};

struct shard_seen {
    bool complete, interrupted;
};

struct merge {
    struct campaign_report sum;
    struct campaign_report *interrupted; /* only the findings of such shards */
    struct shard_seen *seen;             /* by shard */
    uint64_t shards;
    struct seed_range *ranges; /* of the summaries without --shard */
    uint32_t range_count;
    uint64_t skipped; /* lines that are not JSON */
    char guest[FINDING_NAME_BYTES];
    const char *path;
    uint64_t line;
};

static bool merge_complain(const struct merge *merge, const char *why)
{
    fprintf(cli_message(), "%s:%llu: %s\n", merge->path, (unsigned long long)merge->line, why);
    return false;
}

/* ---- reading ---- */

static uint64_t take_number(const struct json_value *value)
{
    int64_t number = 0;

    return json_number(value, &number) && number > 0 ? (uint64_t)number : 0;
}

static void take_name(const struct json_value *value, struct finding_group *kind)
{
    char name[FINDING_NAME_BYTES + sizeof(CAMPAIGN_LOSS_IN_JSON)];
    size_t len = strlen(CAMPAIGN_LOSS_IN_JSON);
    struct text text;

    cli_json_text(value, name, sizeof(name));
    len = strncmp(name, CAMPAIGN_LOSS_IN_JSON, len) == 0 ? len : 0;
    text_init(&text, kind->name, sizeof(kind->name));
    text_str(&text, len > 0 ? FINDING_LOSS : "");
    text_str(&text, name + len);
}

static void take_finding(const struct json_value *finding, struct finding_group *kind)
{
    struct json_reader in;
    struct json_value value;
    struct span key;
    char needs[CAMPAIGN_WORLD_BYTES];

    *kind = (struct finding_group){.only = CAMPAIGN_ROW_SEVERAL};
    json_open(&in, finding);
    while (json_next_member(&in, &key, &value)) {
        if (span_is(key, "check")) {
            take_name(&value, kind);
        } else if (span_is(key, "only")) {
            cli_json_text(&value, needs, sizeof(needs));
            (void)campaign_only_parse(needs, &kind->only);
        } else if (span_is(key, "avoid")) {
            avoided_read(&value, &kind->avoided);
        } else if (span_is(key, "file")) {
            cli_json_text(&value, kind->file, sizeof(kind->file));
        } else if (span_is(key, "needs")) {
            cli_json_text(&value, needs, sizeof(needs));
            if (strcmp(needs, "?") == 0 || !campaign_kinds_parse("needs", needs, &kind->needs)) {
                kind->needs = CAMPAIGN_NEEDS_UNKNOWN;
            }
        } else if (span_is(key, "story")) {
            cli_story_read(&value, &kind->story);
        } else if (span_is(key, "seed")) {
            kind->first_seed = take_number(&value);
        } else if (span_is(key, "count")) {
            kind->count = take_number(&value);
        } else if (span_is(key, "exit")) {
            kind->result = (uint32_t)take_number(&value);
        }
    }
}

/* The first finding of one shard competes with the others of all shards. */
static void take_others(const struct json_value *finding, struct others *others)
{
    const struct json_value list = json_member(finding, "others");
    struct json_value item = *finding;
    struct finding_group kind;
    struct json_reader in;

    if (list.text.len == 0) {
        return;
    }
    json_open(&in, &list);
    do {
        take_finding(&item, &kind);
        kind.count = 1;
        others_add(others, &kind);
    } while (json_next_item(&in, &item));
}

static void take_findings(const struct json_value *list, struct campaign_report *report)
{
    struct json_reader in;
    struct json_value value;
    struct finding_group kind;

    json_open(&in, list);
    while (json_next_item(&in, &value)) {
        struct finding_group *known;

        take_finding(&value, &kind);
        report->found += run_is_failure(kind.result) ? kind.count : 0;
        known = finding_group_of(&report->groups, kind.name, &kind.story);
        if (known != NULL) {
            *known = kind;
            take_others(&value, report->others);
        }
    }
}

static void take_known(const struct json_value *list, struct known_findings *known)
{
    struct json_reader in;
    struct json_value item;
    char text[FINDING_TITLE_BYTES];

    json_open(&in, list);
    while (json_next_item(&in, &item)) {
        cli_json_line(&item, "text", text, sizeof(text));
        (void)known_add(known, text, cli_json_count(&item, "count"), cli_json_count(&item, "seed"));
    }
}

/* Probes are in the order of the program that wrote them. */
static void take_probes(const struct json_value *list, campaign_probes *probes)
{
    struct json_reader in;
    struct json_value item;
    struct json_value value;
    struct span key;

    json_open(&in, list);
    for (uint32_t i = 0; i < campaign_guest()->probe_count && json_next_item(&in, &item); i++) {
        struct json_reader inside;

        json_open(&inside, &item);
        while (json_next_member(&inside, &key, &value)) {
            if (span_is(key, "worlds")) {
                probes[i] = take_number(&value);
            }
        }
    }
}

static bool member_is(const struct json_value *object, const char *name, const char *word)
{
    const struct json_value value = json_member(object, name);
    char buffer[CAMPAIGN_WORLD_BYTES];

    cli_json_text(&value, buffer, sizeof(buffer));
    return word != NULL && strcmp(buffer, word) == 0;
}

static struct campaign_cell cell_of(const struct json_value *item)
{
    return (struct campaign_cell){.count = cli_json_count(item, "count"),
                                  .seed = cli_json_count(item, "seed")};
}

static void take_group(const struct json_value *item, struct campaign_byzantine *sum)
{
    campaign_group_add(
        sum, &(struct campaign_group){.servers = cli_json_count(item, "servers"),
                                      .faulty = cli_json_count(item, "faulty"),
                                      .tolerated = cli_json_count(item, "tolerated"),
                                      .power = cli_json_count(item, "power"),
                                      .faulty_power = cli_json_count(item, "faulty_power"),
                                      .worlds = cli_json_count(item, "worlds"),
                                      .tested = cli_json_count(item, "tested"),
                                      .findings = cli_json_count(item, "findings"),
                                      .losses = cli_json_count(item, "expected_losses")});
}

static void take_violation(const struct json_value *item, struct campaign_byzantine *sum)
{
    for (uint32_t i = 0; i < campaign_guest()->check_count && i < CAMPAIGN_CHECKS_MAX; i++) {
        if (member_is(item, "check", campaign_guest()->checks[i].name)) {
            campaign_cell_add(&sum->violations[i], cell_of(item));
        }
    }
}

static void take_cell(const struct json_value *item, struct campaign_byzantine *sum)
{
    uint32_t row = 0;
    uint32_t effect = CAMPAIGN_NEVER_FIRED;

    while (row < CAMPAIGN_ROWS && !member_is(item, "behaviour", campaign_row_name(row))) {
        row++;
    }
    while (effect < CAMPAIGN_EFFECTS && !member_is(item, "outcome", campaign_columns[effect].key)) {
        effect++;
    }
    if (row < CAMPAIGN_ROWS && effect < CAMPAIGN_EFFECTS) {
        campaign_cell_add(&sum->cells[row][effect], cell_of(item));
    }
}

static void take_byzantine(const struct json_value *object, struct campaign_byzantine *sum)
{
    static const struct {
        const char *name;
        void (*take)(const struct json_value *item, struct campaign_byzantine *sum);
    } lists[] = {{"groups", take_group}, {"violations", take_violation}, {"table", take_cell}};

    sum->wanted = span_is(json_member(object, "wanted").text, "true");
    sum->shards_claim = json_is_true(object, "claim");
    sum->misbehaved = cli_json_count(object, "misbehaved");
    sum->without_safety = cli_json_count(object, "without_safety");
    sum->without_liveness = cli_json_count(object, "without_liveness");
    sum->has_rounds =
        text_parse_i64(json_member(object, "highest_round").text, &sum->highest_round) == ERR_OK;
    sum->changed_worlds = cli_json_count(object, "worlds_with_round_changes");
    sum->decided.keys = cli_json_count(object, "decisions");
    sum->decided.lone = cli_json_count(object, "lone_decisions");
    sum->lone_worlds = cli_json_count(object, "worlds_with_lone_decisions");
    sum->delivered = (struct run_delivered){cli_json_count(object, "altered_messages"),
                                            cli_json_count(object, "reused_messages"),
                                            cli_json_count(object, "floods")};
    sum->tried = cli_json_count(object, "table_worlds");
    for (uint32_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        const struct json_value list = json_member(object, lists[i].name);
        struct json_reader in;
        struct json_value item;

        json_open(&in, &list);
        while (json_next_item(&in, &item)) {
            lists[i].take(&item, sum);
        }
    }
}

static void take_sometimes(const struct json_value *list, struct campaign_report *report)
{
    struct json_reader in;
    struct json_value item;

    json_open(&in, list);
    while (json_next_item(&in, &item)) {
        const struct json_value condition = json_member(&item, "condition");
        uint64_t bit = cli_json_count(&item, "bit") % 64;

        report->seen |= cli_json_count(&item, "seen") > 0 ? 1ull << bit : 0;
        cli_json_text(&condition, report->unseen[bit], sizeof(report->unseen[bit]));
    }
}

static void take_obligations(const struct json_value *object, struct campaign_report *report)
{
    const struct json_value file = json_member(object, "file");
    const struct json_value list = json_member(object, "open");
    struct json_reader in;
    struct json_value item;

    cli_json_text(&file, report->file, sizeof(report->file));
    report->obligations.seed = cli_json_count(object, "seed");
    json_open(&in, &list);
    while (json_next_item(&in, &item)) {
        const struct json_value code = json_member(&item, "code");
        const struct json_value why = json_member(&item, "why");
        struct obligation open = {.line = (uint32_t)cli_json_count(&item, "line"),
                                  .part = (uint32_t)cli_json_count(&item, "part")};

        open.line = open.line == 0 ? RUN_ASKED_ELSEWHERE : open.line;
        cli_json_text(&code, open.code, sizeof(open.code));
        cli_json_text(&why, open.why, sizeof(open.why));
        obligations_add(&report->obligations, &open);
    }
}

static void take_member(struct span key, const struct json_value *value,
                        struct campaign_report *report)
{
    struct evidence_count *counts = report->evidence.counts;
    const struct {
        const char *name;
        uint64_t *to;
    } numbers[] = {{"first", &report->first},
                   {"last", &report->last},
                   {"shard", &report->shard.nth},
                   {"shards", &report->shard.of},
                   {"seeds", &report->worlds},
                   {"next", &report->next},
                   {"events", &report->events},
                   {"messages", &report->messages},
                   {"seeds", &counts[EVIDENCE_RUNS].all},
                   {"cut_short", &counts[EVIDENCE_CUT_SHORT].all},
                   {"untriggered", &counts[EVIDENCE_UNTRIGGERED].all},
                   {"checked", &counts[EVIDENCE_CHECKED].all}};

    for (uint32_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
        if (span_is(key, numbers[i].name)) {
            *numbers[i].to = take_number(value);
        }
    }
    if (span_is(key, "sim_seconds")) {
        report->sim_us = cli_json_seconds(value);
    } else if (span_is(key, "wall_seconds")) {
        report->wall_us = cli_json_seconds(value);
    } else if (span_is(key, "broken")) {
        report->broken = span_is(value->text, "true");
    } else if (span_is(key, "warned")) {
        report->warned = span_is(value->text, "true");
    } else if (span_is(key, "failed")) {
        report->failed = span_is(value->text, "true");
    } else if (span_is(key, "sometimes")) {
        take_sometimes(value, report);
    } else if (span_is(key, "obligations")) {
        take_obligations(value, report);
    } else if (span_is(key, "evidence")) {
        cli_evidence_read(value, campaign_guest(), &report->evidence);
    } else if (span_is(key, "interrupted")) {
        report->interrupted = span_is(value->text, "true");
    } else if (span_is(key, "timed_out")) {
        report->timed_out = span_is(value->text, "true");
    } else if (span_is(key, "world")) {
        cli_json_text(value, report->world, sizeof(report->world));
    } else if (span_is(key, "findings")) {
        take_findings(value, report);
    } else if (span_is(key, "known")) {
        take_known(value, &report->known);
    } else if (span_is(key, "search")) {
        search_effort_read(value, &report->search_effort);
    } else if (span_is(key, "assertions")) {
        cli_assertions_read(value, &report->assertions);
    } else if (span_is(key, "probes")) {
        take_probes(value, report->probes);
    } else if (span_is(key, "byzantine")) {
        take_byzantine(value, &report->byzantine);
    }
}

/* ---- totals ---- */

static void merge_add_kinds(struct campaign_report *sum, const struct campaign_report *report)
{
    for (uint32_t i = 0; i < report->groups.count; i++) {
        (void)finding_groups_add(&sum->groups, &report->groups.at[i]);
    }
}

static void merge_add(struct campaign_report *sum, const struct campaign_report *report)
{
    sum->worlds += report->worlds;
    sum->events += report->events;
    sum->messages += report->messages;
    sum->sim_us += report->sim_us;
    sum->wall_us += report->wall_us;
    sum->found += report->found;
    evidence_join(&sum->evidence, &report->evidence);
    obligations_join(&sum->obligations, &report->obligations);
    assertions_join(&sum->assertions, &report->assertions);
    if (!search_effort_join(&sum->search_effort, &report->search_effort)) {
        sum->warned = true;
        cli_error("warning", "the calibration runs of the shards differ, so a seed gives different "
                             "worlds on their machines; replay a finding from its saved file");
    }
    for (uint32_t i = 0; i < report->known.count; i++) {
        const struct known_finding *known = &report->known.at[i];

        (void)known_add(&sum->known, known->text, known->worlds, known->first_seed);
    }
    memcpy(sum->file, report->file, sizeof(sum->file));
    sum->warned = sum->warned || report->warned;
    sum->missing = sum->missing || report->failed;
    sum->seen |= report->seen;
    for (uint32_t bit = 0; bit < 64; bit++) {
        if (report->unseen[bit][0] != 0) {
            memcpy(sum->unseen[bit], report->unseen[bit], sizeof(sum->unseen[bit]));
        }
    }
    campaign_byzantine_add(&sum->byzantine, &report->byzantine);
    if (report->interrupted || report->timed_out) {
        sum->next = sum->next == 0 || report->next < sum->next ? report->next : sum->next;
    }
    sum->timed_out = sum->timed_out || report->timed_out;
    sum->broken = sum->broken || report->broken;
    merge_add_kinds(sum, report);
    for (uint32_t i = 0; i < campaign_guest()->probe_count; i++) {
        sum->probes[i] += report->probes[i];
    }
}

/* Add the kinds of findings that only a second or an interrupted run of a shard has. */
static void merge_add_new(struct campaign_report *sum, const struct campaign_report *report)
{
    for (uint32_t i = 0; i < report->groups.count; i++) {
        const struct finding_group *kind = &report->groups.at[i];
        struct finding_group *known = finding_group_of(&sum->groups, kind->name, &kind->story);

        if (known != NULL && known->count == 0) {
            *known = *kind;
            sum->found += run_is_failure(kind->result) ? kind->count : 0;
        }
    }
}

/* Shards belong together if program, options and range are the same. */
static bool merge_fits(struct merge *merge, const struct campaign_report *report)
{
    struct campaign_report *sum = &merge->sum;

    if (merge->shards++ == 0) {
        memcpy(sum->world, report->world, sizeof(sum->world));
        sum->first = report->first;
        sum->last = report->last;
        sum->shard = (struct campaign_shard){.of = report->shard.of};
        merge->seen = calloc(report->shard.of + 1, sizeof(*merge->seen));
        return merge->seen != NULL || merge_complain(merge, "out of memory");
    }
    if (strcmp(sum->world, report->world) != 0 || sum->shard.of != report->shard.of) {
        return merge_complain(
            merge,
            "this summary is from a different run: its options or its number of shards differ");
    }
    if (report->shard.of > 0 && (sum->first != report->first || sum->last != report->last)) {
        return merge_complain(merge,
                              "this summary is from a different run: its seed range differs");
    }
    sum->first = MIN(report->first, sum->first);
    sum->last = MAX(report->last, sum->last);
    return true;
}

/* Summaries without --shard may come from a retry, too. Sets *again if these seeds are counted
 * already, and returns false if only some of them are. */
static bool merge_range(struct merge *merge, const struct campaign_report *report, bool *again)
{
    const struct seed_range range = {report->first, report->first + report->worlds - 1};
    struct seed_range *ranges;

    for (uint32_t i = 0; i < merge->range_count && report->worlds > 0; i++) {
        if (range.first >= merge->ranges[i].first && range.last <= merge->ranges[i].last) {
            *again = true;
            (void)merge_complain(merge, "note: these seeds are counted already");
            return true;
        }
        if (range.first <= merge->ranges[i].last && range.last >= merge->ranges[i].first) {
            return merge_complain(merge, "some seeds of this summary are in an earlier one, too; "
                                         "leave one of them out");
        }
    }
    ranges = realloc(merge->ranges, (merge->range_count + 1) * sizeof(*ranges));
    if (ranges == NULL) {
        return merge_complain(merge, "out of memory");
    }
    merge->ranges = ranges;
    ranges[merge->range_count] = range;
    merge->range_count += report->worlds > 0 ? 1 : 0;
    return true;
}

static void merge_take_interrupted(struct merge *merge, const struct campaign_report *report)
{
    struct shard_seen *seen = &merge->seen[report->shard.nth];

    fprintf(cli_message(), "%s:%llu: shard %llu was interrupted; it is ignored%s\n", merge->path,
            (unsigned long long)merge->line, (unsigned long long)report->shard.nth,
            report->groups.count > 0 ? ", except for its findings" : "");
    if (seen->interrupted) {
        merge_add_new(merge->interrupted, report);
    } else {
        merge_add_kinds(merge->interrupted, report);
    }
    seen->interrupted = true;
}

static bool merge_take(struct merge *merge, struct campaign_report *report)
{
    bool again = false;

    if (report->shard.of > SHARDS_MAX ||
        (report->shard.of > 0 && report->shard.nth >= report->shard.of)) {
        return merge_complain(merge, "the shard number in this summary is out of range");
    }
    if (!merge_fits(merge, report) ||
        (report->shard.of == 0 && !merge_range(merge, report, &again))) {
        return false;
    }
    if (report->warned || report->failed) {
        (void)merge_complain(merge, report->failed
                                        ? "this campaign ended with an error; see its log"
                                        : "warning: this campaign printed a warning; see its log");
    }
    if (report->interrupted && report->shard.of > 0) {
        merge_take_interrupted(merge, report);
        return true;
    }
    merge->sum.interrupted = merge->sum.interrupted || report->interrupted;
    if (report->shard.of == 0 ? !again : !merge->seen[report->shard.nth].complete) {
        merge->seen[report->shard.nth].complete = true;
        merge_add(&merge->sum, report);
    } else {
        merge_add_new(&merge->sum, report);
        merge->sum.broken = merge->sum.broken || report->broken;
    }
    return true;
}

/* The names of faults and probes, and the commands in the report, depend on the protocol. */
static bool merge_guest(struct merge *merge, const struct json_value *value)
{
    char name[sizeof(merge->guest)];
    uint32_t count;
    const struct guest *const *guests = cli_guests(&count);

    cli_json_text(value, name, sizeof(name));
    if (merge->guest[0] != 0) {
        return strcmp(name, merge->guest) == 0 ||
               merge_complain(merge, "this summary is from a different run: its protocol differs");
    }
    memcpy(merge->guest, name, sizeof(name));
    for (uint32_t i = 0; i < count; i++) {
        if (strcmp(name, guests[i]->name) == 0 && guests[i]->probe_count == 0) {
            guests_put_first(guests[i]);
        }
    }
    if (strcmp(name, campaign_guest()->name) != 0) {
        cli_option_warn("merge",
                        "the summaries are from another protocol, so the commands and probes in "
                        "this report are wrong; add the --guest option of the shards");
    }
    return true;
}

/* The first summary also selects the programs. */
static bool merge_programs(const struct merge *merge, struct span line)
{
    struct cli_tested tested = {.hash = 0};
    struct json_reader in;
    struct json_value value;
    struct span key;

    json_open_line(&in, line);
    while (json_next_member(&in, &key, &value)) {
        if (span_is(key, "programs")) {
            cli_json_text(&value, tested.options, sizeof(tested.options));
            /* A summary has only the text of the options. */
            tested.has_programs = strstr(tested.options, " --program") != NULL;
        } else if (span_is(key, "programs_hash")) {
            (void)text_parse_hex(value.text, &tested.hash);
        }
    }
    if (merge->shards == 0) {
        cli_tested_set(&tested);
    }
    if (strcmp(tested.options, cli_tested()->options) != 0) {
        return merge_complain(
            merge, "this summary is from a different run: its --program or --guest options differ");
    }
    return tested.hash == cli_tested()->hash ||
           merge_complain(merge, "this summary is from a different run: the files of its programs "
                                 "or of its checks differ");
}

static bool merge_line(struct merge *merge, struct span line, campaign_probes *probes)
{
    struct campaign_report report = {.probes = probes, .others = merge->sum.others};
    struct json_reader in;
    struct json_value value;
    struct span key;
    bool summary = false;
    bool same = false;

    if (line.len == 0 || line.at[0] != '{') {
        merge->skipped += line.len > 0 ? 1 : 0;
        return true;
    }
    for (uint32_t i = 0; i < campaign_guest()->probe_count; i++) {
        probes[i] = 0;
    }
    json_open_line(&in, line);
    while (json_next_member(&in, &key, &value)) {
        if (!summary && !span_is(key, "summary")) {
            return true; /* the line of a world */
        }
        summary = true;
        same = same || (span_is(key, "commit") && span_is(value.text, cli_program.commit));
        if (span_is(key, "guest") && !merge_guest(merge, &value)) {
            return false;
        }
        take_member(key, &value, &report);
    }
    if (in.wrong != NULL) {
        return merge_complain(merge, "this summary is truncated or is not valid JSON");
    }
    return same ? merge_programs(merge, line) && merge_take(merge, &report)
                : merge_complain(merge, "this summary is from a different build; merge it with the "
                                        "program that wrote it");
}

static bool merge_file(struct merge *merge, const char *path, campaign_probes *probes)
{
    FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "r");
    char *line = NULL;
    size_t capacity = 0;
    ssize_t len;
    bool good = true;

    if (file == NULL) {
        cli_error(path, strerror(errno));
        return false;
    }
    merge->path = path;
    merge->line = 0;
    while (good && (len = getline(&line, &capacity, file)) > 0) {
        merge->line++;
        len -= line[len - 1] == '\n' ? 1 : 0;
        good = merge_line(merge, span_make(line, (size_t)len), probes);
    }
    if (ferror(file) != 0) {
        cli_error(path, strerror(errno));
        good = false;
    }
    free(line);
    if (file != stdin) {
        fclose(file);
    }
    // NOLINTNEXTLINE(clang-analyzer-unix.Stream): fopen never returns stdin
    return good;
}

/* Print the shards without a summary. */
static uint64_t merge_missing(const struct merge *merge)
{
    uint64_t missing = 0;

    for (uint64_t i = 0; i < merge->sum.shard.of; i++) {
        if (!merge->seen[i].complete) {
            fprintf(cli_message(), "shard %llu/%llu is missing\n", (unsigned long long)i,
                    (unsigned long long)merge->sum.shard.of);
            missing++;
        }
    }
    return missing;
}

static int conclude(struct merge *merge, const struct campaign_settings *settings)
{
    struct campaign_report *sum = &merge->sum;

    merge_add_new(sum, merge->interrupted);
    sum->missing = merge_missing(merge) > 0 || sum->missing || sum->interrupted;
    if (evidence_all(&sum->evidence, EVIDENCE_CUT_SHORT) > 0) {
        cli_error("warning", "a shard has worlds that were cut short; see its log");
    }
    if (merge->skipped > 0) {
        fprintf(cli_message(), "note: skipped %llu line%s of input other than JSON\n",
                (unsigned long long)merge->skipped, cli_plural(merge->skipped));
    }
    sum->warned = sum->warned || cli_options_have_warned();
    sum->shard = (struct campaign_shard){0};
    if (settings->limits.json) {
        campaign_report_json(sum);
    } else {
        campaign_report_print(sum, settings->probes);
    }
    return campaign_report_conclude(sum, settings, CLI_OK);
}

int campaign_merge(const struct campaign_settings *settings)
{
    const size_t size = campaign_guest()->probe_count;
    void *buffer = calloc(2 * size + 1, sizeof(campaign_probes));
    campaign_probes *sums = buffer;
    struct others others = {0};
    struct merge *merge = calloc(1, sizeof(*merge)); /* the stack has room for one report only */
    int result = CLI_USAGE;
    bool good;

    if (merge == NULL) {
        free(buffer);
        return result;
    }
    merge->sum.probes = sums;
    merge->sum.others = &others;
    merge->interrupted = calloc(1, sizeof(*merge->interrupted));
    good = buffer != NULL && merge->interrupted != NULL;
    for (uint32_t i = 0; good && i < settings->file_count; i++) {
        good = merge_file(merge, settings->files[i], sums + size);
    }
    if (good && merge->shards == 0) {
        cli_error("sim fuzz --merge", "these files contain no summary; run the shards with --json");
    } else if (good) {
        result = conclude(merge, settings);
    }
    others_drop(&others);
    free(merge->interrupted);
    free(merge->ranges);
    free(merge->seen);
    free(merge);
    free(buffer);
    return result;
}
