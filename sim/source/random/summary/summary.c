#include "sim/source/random/summary/summary.h"

#include "base/ensure.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "command/json.h"
#include "sim/generate/random/calibration.h"
#include "sim/load/guests.h"
#include "sim/load/host.h"
#include "sim/load/options.h"
#include "sim/load/saved.h"
#include "sim/report/assertions.h"
#include "sim/report/closing.h"
#include "sim/report/evidence.h"
#include "sim/report/findings.h"
#include "sim/report/junit.h"
#include "sim/report/stacks.h"
#include "sim/report/story.h"
#include "sim/report/warnings.h"
#include "sim/search/stop.h"
#include "sim/support/release.h"

#include <string.h>

#define EXIT_WARNINGS_MAX 20u /* further ones are only counted */

#define COMMAND_BYTES (CLI_TESTED_BYTES + CAMPAIGN_AGAIN_BYTES + 400)

#define COUNT(report, kind) ((unsigned long long)evidence_all(&(report)->evidence, EVIDENCE_##kind))

/* ---- shards ---- */

bool campaign_shard_parse(const char *text, struct campaign_shard *shard)
{
    const char *slash = strchr(text, '/');

    if (slash != NULL &&
        text_parse_u64(span_make(text, (size_t)(slash - text)), &shard->nth) == ERR_OK &&
        text_parse_u64(span_text(slash + 1), &shard->of) == ERR_OK && shard->nth < shard->of) {
        return true;
    }
    fprintf(cli_message(),
            "--shard: expected I/N with I from 0 to N-1, such as 0/40 or 39/40, found \"%s\"\n",
            text);
    return false;
}

bool campaign_shard_take(const struct campaign_shard *shard, uint64_t *first, uint64_t *last)
{
    uint64_t count = *last - *first + 1;
    uint64_t each;
    uint64_t more; /* the first `more` shards have one seed more */

    ENSURE(count > 0);
    if (shard->of == 0 || count < shard->of) {
        return shard->of == 0;
    }
    each = count / shard->of;
    more = count % shard->of;
    *first += shard->nth * each + MIN(shard->nth, more);
    *last = *first + each + (shard->nth < more ? 1 : 0) - 1;
    return true;
}

/* ---- kinds ---- */

void campaign_name_json(struct json *json, const char *name, bool lost)
{
    char buffer[FINDING_NAME_BYTES + sizeof(CAMPAIGN_LOSS_IN_JSON)];

    if (lost && strncmp(name, FINDING_LOSS, strlen(FINDING_LOSS)) == 0) {
        snprintf(buffer, sizeof(buffer), CAMPAIGN_LOSS_IN_JSON "%s", name + strlen(FINDING_LOSS));
        name = buffer;
    }
    json_put_str(json, "check", name);
}

void campaign_options_again(const char *world, uint32_t only, char *buffer)
{
    snprintf(buffer, CAMPAIGN_AGAIN_BYTES, "%s%s%s", world,
             only == CAMPAIGN_ROW_SEVERAL ? "" : " --only ", campaign_only_name(only));
}

static void add_avoided(const struct avoided_pairs *pairs, char *options)
{
    const size_t len = strlen(options);
    struct text rest;

    text_init(&rest, options + len, CAMPAIGN_AGAIN_BYTES - len);
    avoided_put_options(pairs, &rest);
}

void campaign_options_of_group(const struct campaign_report *report,
                               const struct finding_group *group, char *buffer)
{
    campaign_options_again(report->world, group->only, buffer);
    add_avoided(&group->avoided, buffer);
}

/* The options with which another command continues the search. */
static void put_next_options(const struct campaign_report *report, char *buffer)
{
    campaign_options_again(report->world, CAMPAIGN_ROW_SEVERAL, buffer);
    add_avoided(&report->avoided, buffer);
}

static void put_timeline(const struct campaign_report *report, const struct finding_group *kind,
                         struct text *command)
{
    unsigned long long seed = kind->first_seed;
    char world[CAMPAIGN_AGAIN_BYTES];

    campaign_options_of_group(report, kind, world);
    if (kind->file[0] != 0) {
        saved_put_command(kind->file, command);
    } else {
        text_format(command, "%s %s --seeds %llu..%llu --timeline", cli_again("fuzz"), world, seed,
                    seed);
    }
}

static const struct run_story *story_of(const struct finding_group *kind)
{
    return kind->shrunk != NULL ? kind->shrunk : &kind->story;
}

void campaign_kind_print_failure(FILE *out, const struct finding_group *kind)
{
    if (kind->result != RUN_GOOD || kind->shrunk != NULL) {
        cli_story_print(out, story_of(kind), CLI_STORY_ALL | CLI_STORY_NO_GUESS);
    }
}

void campaign_kind_print_needs(FILE *out, const struct finding_group *kind)
{
    const bool tested = kind->needs != CAMPAIGN_NEEDS_UNKNOWN && kind->shrunk == NULL;

    if (kind->result != RUN_GOOD && !tested && kind->unusual == 0) {
        cli_story_print_guess(out, story_of(kind));
    }
    for (uint32_t i = 0; run_unusual_faults[i].kind != NULL; i++) {
        if ((kind->unusual >> i & 1) != 0) {
            cli_story_print_need(out, run_unusual_faults[i].kind);
        }
    }
    if (tested) {
        fprintf(out, "  needs: %s", kind->needs == 0 ? "no faults from the generator" : "");
        campaign_kinds_print(out, kind->needs, " ");
        fputc('\n', out);
        campaign_needs_explain(out, kind->needs);
    }
}

void campaign_kind_print_story(FILE *out, const struct finding_group *kind)
{
    campaign_kind_print_failure(out, kind);
    campaign_kind_print_needs(out, kind);
}

void campaign_kind_print_replay(FILE *out, const struct campaign_report *report,
                                const struct finding_group *kind)
{
    char buffer[COMMAND_BYTES];
    struct text command;

    findings_print_file(out, kind);
    text_init(&command, buffer, sizeof(buffer));
    put_timeline(report, kind, &command);
    if (command.len > 0) {
        fprintf(out, "  timeline: %s\n", buffer);
        cli_stacks_advise(out, &kind->story, buffer);
    }
}

static void print_others(FILE *out, const struct campaign_report *report,
                         const struct finding_group *first)
{
    struct finding_group *others[OTHERS_SHOWN];
    const uint32_t count = others_choose(report->others, first, others);
    char title[FINDING_TITLE_BYTES];

    for (uint32_t i = 0; i < count; i++) {
        fprintf(out,
                "seed %llu differs from seed %llu, and may show another bug with the title %s\n",
                (unsigned long long)others[i]->first_seed, (unsigned long long)first->first_seed,
                finding_put_title(first->name, &first->story, title));
        campaign_kind_print_story(out, others[i]);
        campaign_kind_print_replay(out, report, others[i]);
    }
}

struct finding_group *campaign_report_finding(struct campaign_report *report,
                                              const struct campaign_outcome *outcome, bool compares)
{
    struct finding_group *group = finding_group_of(&report->groups, outcome->name, &outcome->story);
    struct finding_group one = {.count = 1,
                                .first_seed = outcome->seed,
                                .result = outcome->lost ? RUN_GOOD : outcome->result,
                                .needs = outcome->needs,
                                .awaits_needs = outcome->awaits_needs,
                                .only = outcome->only,
                                .avoided = report->avoided,
                                .story = outcome->story};

    memcpy(one.name, outcome->name, sizeof(one.name));
    report->found += outcome->lost || outcome->result == RUN_UNDECIDED ? 0 : 1;
    if (group != NULL && compares && campaign_is_finding(outcome) &&
        outcome->result != RUN_INVALID) {
        others_add(report->others, &one);
    }
    if (group != NULL && group->count++ == 0) {
        *group = one;
    }
    return group;
}

void campaign_report_regroup(struct campaign_report *report, struct finding_group *kind)
{
    if (kind->shrunk == NULL || finding_same_title(kind->shrunk, &kind->story) ||
        finding_groups_have_unguessed(&report->groups, kind)) {
        return;
    }
    ENSURE(kind->count == 1);
    others_forget(report->others, kind);
    memcpy(kind->story.cause, kind->shrunk->cause, sizeof(kind->story.cause));
    kind->story.unusual &= kind->shrunk->unusual;
    others_add(report->others, kind);
}

uint64_t campaign_report_undecided(const struct campaign_report *report)
{
    uint64_t count = 0;

    for (uint32_t i = 0; i < report->groups.count; i++) {
        count += report->groups.at[i].result == RUN_UNDECIDED ? report->groups.at[i].count : 0;
    }
    return count;
}

/* ---- the verdict ---- */

/* Returns true if a `sometimes` line was true in no world. */
static bool warn_unseen(const struct campaign_report *report)
{
    bool any = false;

    for (uint32_t bit = 0; bit < 64 && !report->interrupted; bit++) {
        if (report->unseen[bit][0] != 0 && (report->seen >> bit & 1) == 0) {
            any = true;
            fprintf(cli_message(),
                    "warning: `sometimes expect %s` was not true in any world; run more worlds, or "
                    "add the events that make it true\n",
                    report->unseen[bit]);
        }
    }
    return any;
}

static void junit_kind(const struct campaign_report *report, const struct finding_group *kind)
{
    FILE *out = junit_details();
    char title[FINDING_TITLE_BYTES];
    char world[CAMPAIGN_AGAIN_BYTES];

    if (out == NULL || kind->result == RUN_GOOD) {
        return;
    }
    campaign_options_of_group(report, kind, world);
    if (report->worlds == 0) {
        fputs("in a calibration run\n", out);
    } else {
        fprintf(out, "%llu of %llu world%s\n", (unsigned long long)kind->count,
                (unsigned long long)report->worlds, cli_plural(report->worlds));
    }
    if (!cli_tested()->has_programs) {
        fprintf(out, "again: %s %s --seeds %llu..%llu\n", cli_again("fuzz"), world,
                (unsigned long long)kind->first_seed, (unsigned long long)kind->first_seed);
    }
    campaign_kind_print_story(out, kind);
    campaign_kind_print_replay(out, report, kind);
    print_others(out, report, kind);
    junit_case(finding_group_label(kind, title), (int)kind->result,
               kind->story.what[0] == 0 ? kind->name : kind->story.what, 0);
}

/* The seeds that are left, or else twice as many new ones. A search that has proved nothing, or
 * that has no further seeds, is repeated with its details. */
static void put_next_seeds(const struct campaign_report *report, bool passed, struct text *command)
{
    const bool stopped = report->interrupted || report->timed_out;
    uint64_t first = report->first;
    uint64_t last = report->last;

    (void)campaign_shard_take(&report->shard, &first, &last);
    if (!stopped && report->next > first && report->next <= last && !report->missing) {
        last = report->next - 1;
    }
    if (stopped && !report->missing) {
        first = report->next;
    } else if (passed && strstr(report->world, " --enumerate ") == NULL &&
               report->last <= UINT64_MAX / 2) {
        first = report->shard.of > 0 ? report->last + 1 : last + 1;
        last = first + (report->worlds == 0 ? 0 : 2 * report->worlds - 1);
    } else {
        text_str(command, " --probes");
    }
    text_format(command, " --seeds %llu..%llu", (unsigned long long)first,
                (unsigned long long)last);
}

/* The first finding, or else the first undecided world; NULL if there is neither. */
static const struct finding_group *first_failure(const struct campaign_report *report)
{
    for (uint32_t i = 0; i < report->groups.count; i++) {
        if (report->found > 0 ? run_is_failure(report->groups.at[i].result)
                              : report->groups.at[i].result == RUN_UNDECIDED) {
            return &report->groups.at[i];
        }
    }
    return NULL;
}

static void put_next(const struct campaign_report *report, const struct campaign_settings *settings,
                     bool passed, struct text *command)
{
    const struct finding_group *kind = first_failure(report);
    char world[CAMPAIGN_AGAIN_BYTES];

    if (kind != NULL && (kind->file[0] != 0 || report->found == 0)) {
        put_timeline(report, kind, command);
        return;
    }
    if (kind == NULL) {
        put_next_options(report, world);
    } else {
        campaign_options_of_group(report, kind, world);
    }
    text_format(command, "%s %s%s", cli_again("fuzz"), world, settings->limits.known_options);
    if (kind == NULL) {
        put_next_seeds(report, passed, command);
    } else {
        text_format(command, " --seeds %llu..%llu", (unsigned long long)kind->first_seed,
                    (unsigned long long)kind->first_seed);
    }
    text_str(command, kind == NULL ? "" : " --save findings");
}

static void print_closing(const struct campaign_report *report,
                          const struct campaign_settings *settings, const struct verdict *verdict)
{
    char buffer[COMMAND_BYTES + SEARCH_KNOWN_OPTIONS_BYTES];
    const uint32_t sheltered = random_sheltered_servers(&settings->ask);
    struct closing closing = {.verdict = verdict,
                              .evidence = &report->evidence,
                              .worlds = report->worlds,
                              .failed = report->found,
                              .known = known_worlds(&report->known),
                              .pairs = search_effort_pairs(&report->search_effort).all,
                              .pairs_tried = search_effort_pairs(&report->search_effort).tried,
                              .interrupted = stop_asked(),
                              .next = buffer};
    struct text next;

    for (uint32_t i = 0; i < report->byzantine.group_count; i++) {
        closing.lost += report->byzantine.groups[i].losses;
    }
    for (uint32_t i = 0; i < report->groups.count; i++) {
        const uint64_t seed = report->groups.at[i].first_seed;

        closing.calibration_failed |= report->groups.at[i].result != RUN_GOOD &&
                                      seed - CALIBRATION_SEED < CALIBRATION_RUNS &&
                                      (seed < report->first || seed >= report->next);
    }
    if (sheltered > 0 && random_asks_for_host_faults(&settings->ask)) {
        closing.sheltered = sheltered;
    }
    text_init(&next, buffer, sizeof(buffer));
    put_next(report, settings, verdict->exit_code == CLI_OK, &next);
    closing_print(&closing);
}

int campaign_report_conclude(const struct campaign_report *report,
                             const struct campaign_settings *settings, int error)
{
    const bool strict = settings->limits.strict;
    struct verdict_facts facts = {
        .guest = campaign_guest(),
        .evidence = &report->evidence,
        .worst = error,
        .generated = true,
        .planted = settings->shard.of <= 1 && known_worlds(&report->known) == 0 &&
                   campaign_plants_bug(settings),
        .strict = strict,
        .warned = warn_unseen(report) || report->warned,
        .interrupted = report->interrupted && stop_asked(),
        .broken = report->broken ? "the worker processes failed" : NULL,
        .incomplete = report->missing ? "a shard is missing, or did not finish" : NULL,
        .untested =
            report->worlds > 0 && known_worlds(&report->known) == report->worlds
                ? "every world has ended at a known finding; leave out its faults with --omit"
                : campaign_byzantine_untested(report),
        .unclaimed = campaign_claim_warning(&report->byzantine)};
    struct verdict verdict;
    int worst = CLI_OK;

    if (report->timed_out) {
        fflush(stdout);
        cli_error("note", "the time limit was reached before all seeds had run");
    }
    if (report->found == 0 && !report->interrupted) {
        const char *file = report->file[0] == 0 ? "sim fuzz" : report->file;

        facts.warned = cli_complain_open(file, &report->obligations, strict) || facts.warned;
        facts.warned = cli_complain_unmet(file, &report->assertions, strict) || facts.warned;
    }
    for (uint32_t i = 0; i < report->groups.count; i++) {
        worst = cli_worse(worst, (int)report->groups.at[i].result);
        junit_kind(report, &report->groups.at[i]);
    }
    if ((worst == CLI_OK || worst == CLI_UNDECIDED) && report->found > 0) {
        worst = CLI_VIOLATED; /* by a kind beyond FINDING_GROUPS_MAX */
    }
    facts.worst = cli_worse(facts.worst, worst);
    cli_conclude(&facts, NULL, &verdict);
    ENSURE(report->found == 0 || verdict.exit_code != CLI_OK); /* a finding never passes */
    junit_case(report->world, verdict.exit_code, verdict.why, report->wall_us);
    if (!settings->limits.json) {
        print_closing(report, settings, &verdict);
    }
    return verdict.exit_code;
}

/* ---- counts and warnings ---- */

static void warn(const char *noun, uint64_t number, const struct progress *progress,
                 const char *why)
{
    progress_clear(progress);
    fprintf(cli_message(), "%s %llu: warning: %s\n", noun, (unsigned long long)number, why);
}

static void note_unconfirmed(const struct campaign_outcome *outcome,
                             const struct progress *progress)
{
    const unsigned long long seed = outcome->seed;

    progress_clear(progress);
    fprintf(
        cli_message(),
        "seed %llu: note: this violation occurred with late timers, but not with exact ones, so "
        "it is no finding: %s; see it with --seeds %llu --timeline, and add timer-slack=0s to "
        "the cluster line if a thread measures time by counting its ticks\n",
        seed, outcome->unconfirmed, seed);
}

void campaign_report_take(struct campaign_report *report, const struct campaign_outcome *outcome,
                          const char *noun, uint64_t number, const struct progress *progress)
{
    if (outcome->note[0] != 0 && !report->noted) {
        report->noted = true;
        warn(noun, number, progress, outcome->note);
    }
    if (outcome->exit[0] != 0 && report->exit_warnings++ < EXIT_WARNINGS_MAX) {
        warn(noun, number, progress, outcome->exit);
    }
    if (outcome->unconfirmed[0] != 0 && report->search_effort.sum.unconfirmed < EXIT_WARNINGS_MAX) {
        note_unconfirmed(outcome, progress);
    }
    report->warned = report->warned || report->noted || report->exit_warnings > 0;
    assertions_join(&report->assertions, &outcome->assertions);
    if (campaign_was(outcome, EVIDENCE_CUT_SHORT) && COUNT(report, CUT_SHORT) == 0) {
        warn(noun, number, progress,
             "this world was cut short: at least one of its expectations was not evaluated; see "
             "which with --timeline, and lengthen the `run` line");
    }
    evidence_join(&report->evidence, &outcome->evidence);
    obligations_join(&report->obligations, &outcome->obligations);
    report->seen |= outcome->seen;
    if (outcome->unseen[0] != 0) {
        memcpy(report->unseen[outcome->unseen_bit], outcome->unseen, sizeof(outcome->unseen));
    }
    campaign_byzantine_take(&report->byzantine, outcome);
    search_effort_add(&report->search_effort, &outcome->search_effort);
    report->worlds++;
    report->events += outcome->events;
    report->messages += outcome->messages;
    report->sim_us += outcome->sim_us;
}

/* Each world counts at most once, in a kind or as a known finding. A failure of the calibration has
 * a kind but is no world. Merged reports come from files, so this cannot be asserted for them. */
static void ensure_counts(const struct campaign_report *report, bool calibrated)
{
    uint64_t in_kinds = 0;

    for (uint32_t i = 0; i < report->groups.count; i++) {
        ENSURE(report->groups.at[i].count > 0);
        in_kinds += report->groups.at[i].count;
    }
    ENSURE(report->found <= in_kinds || report->groups.count == FINDING_GROUPS_MAX);
    ENSURE(in_kinds + known_worlds(&report->known) <= report->worlds + (calibrated ? 1 : 0));
    ENSURE(report->found <= report->worlds + (calibrated ? 1 : 0));
}

void campaign_report_close(struct campaign_report *report, const struct campaign_settings *settings)
{
    const struct scenario *base = settings->ask.base;
    struct cli_tested tested = *cli_tested();

    ensure_counts(report, settings->calibration != NULL);
    tested.hash = base == NULL ? tested.hash : hash_bytes(base->text, tested.hash);
    cli_tested_set(&tested);
    snprintf(report->file, sizeof(report->file), "%s", base == NULL ? "" : base->file);
    report->warned = (!stop_asked() && guests_end(settings->limits.strict)) || report->warned ||
                     (base != NULL && base->problem_count > 0) || cli_options_have_warned();
}

/* ---- text ---- */

static void print_probes(const struct campaign_report *report)
{
    struct campaign_coverage coverage = campaign_coverage(report->probes);

    if (coverage.wanted > 0) {
        printf("%u of %u probes reached:\n", coverage.reached, coverage.wanted);
        campaign_probes_print(stdout, report->probes);
    }
}

/* Either the expected losses, or the other kinds. */
static void print_kinds(const struct campaign_report *report, bool losses)
{
    char world[CAMPAIGN_AGAIN_BYTES];

    for (uint32_t i = 0; i < report->groups.count; i++) {
        const struct finding_group *kind = &report->groups.at[i];
        unsigned long long seed = kind->first_seed;
        const bool has_story = !losses && kind->story.what[0] != 0;

        if ((kind->result == RUN_GOOD) != losses) {
            continue;
        }
        campaign_options_of_group(report, kind, world);
        findings_print_count(stdout, kind);
        /* The commands of programs are long, so a report gives only one. */
        if (!has_story || !cli_tested()->has_programs) {
            printf("          %s %s --seeds %llu..%llu %s\n", cli_again("fuzz"), world, seed, seed,
                   kind->result == RUN_UNDECIDED ? "--print" : "--save findings");
        }
        if (!kind->told && has_story) {
            campaign_kind_print_story(stdout, kind);
            campaign_kind_print_replay(stdout, report, kind);
            print_others(stdout, report, kind);
        }
    }
}

static void print_unjudged_hangs(const struct campaign_report *report)
{
    const unsigned long long worlds = COUNT(report, WATCHED);

    if (COUNT(report, ANSWERED) == worlds && COUNT(report, UNWATCHED) == 0) {
        return;
    }
    printf("hangs: in %llu of %llu passed world%s with faults, it could not be judged whether each "
           "node answers again; in %llu, some server was not judged at all "
           "(docs/understand/findings.md#hangs)\n",
           worlds - COUNT(report, ANSWERED), worlds, cli_plural(worlds), COUNT(report, UNWATCHED));
}

void campaign_report_print(const struct campaign_report *report, bool probes)
{
    uint64_t rate = report->events * 1000 / (report->wall_us / 1000 + 1);
    bool stopped = report->interrupted || report->timed_out;
    uint64_t undecided = campaign_report_undecided(report);

    for (uint32_t i = 0; i < report->groups.count; i++) {
        if (report->groups.at[i].told) {
            print_others(stdout, report, &report->groups.at[i]);
        }
    }
    campaign_losses_apply(report) ? campaign_losses_print(report) : print_kinds(report, true);
    findings_print_known(stdout, &report->known);
    print_kinds(report, false);
    if (report->worlds == 0 && report->found > 0) {
        printf("fuzz %s: a calibration run, ", report->world);
    } else {
        printf("fuzz %s: %llu world%s, ", report->world, (unsigned long long)report->worlds,
               cli_plural(report->worlds));
    }
    printf("%llu finding%s, %llu cut short, %llu with an untriggered fault, ",
           (unsigned long long)report->found, cli_plural(report->found), COUNT(report, CUT_SHORT),
           COUNT(report, UNTRIGGERED));
    if (report->known.count > 0) {
        printf("%llu known, ", (unsigned long long)known_worlds(&report->known));
    }
    if (undecided > 0) {
        printf("%llu undecided, ", (unsigned long long)undecided);
    }
    printf("%llu s simulated, %llu events, %llu events/s, %llu.%llu s",
           (unsigned long long)(report->sim_us / 1000000), (unsigned long long)report->events,
           (unsigned long long)rate, (unsigned long long)(report->wall_us / 1000000),
           (unsigned long long)(report->wall_us % 1000000 / 100000));
    if (stopped) {
        printf(", %s before seed %llu", report->interrupted ? "interrupted" : "time limit reached",
               (unsigned long long)report->next);
    }
    printf("%s\n", report->broken ? ", incomplete because a worker process failed" : "");
    if (stopped) {
        uint64_t first = report->first;
        uint64_t last = report->last;
        char options[CAMPAIGN_AGAIN_BYTES];

        (void)campaign_shard_take(&report->shard, &first, &last);
        put_next_options(report, options);
        printf("go on: %s %s --seeds %llu..%llu\n", cli_again("fuzz"), options,
               (unsigned long long)report->next, (unsigned long long)last);
    }
    for (uint32_t i = 0; i < report->avoided.count; i++) {
        printf("avoided: later worlds left out `%s`, which kept causing the same finding\n",
               report->avoided.at[i]);
    }
    cli_print_actions(stdout, &report->evidence);
    cli_print_isolation(stdout, &report->evidence);
    cli_print_checks_off(stdout, campaign_guest(), &report->evidence);
    if (probes || report->found == 0) {
        search_effort_print(&report->search_effort, COUNT(report, SURVIVED), probes);
    }
    print_unjudged_hangs(report);
    cli_commands_print(stdout, &report->assertions, &report->evidence);
    cli_assertions_print(stdout, &report->assertions);
    if (probes) {
        print_probes(report);
        cli_evidence_print(stdout, campaign_guest(), &report->evidence);
    }
    if (!campaign_losses_apply(report)) {
        campaign_byzantine_print(report);
    }
}

/* ---- JSON ---- */

static void json_failure(struct json *json, const struct campaign_report *report,
                         const struct finding_group *kind)
{
    char buffer[COMMAND_BYTES];
    struct text command;

    json_put_str(json, "kind",
                 kind->result == RUN_DEFECT      ? "defect"
                 : kind->result == RUN_GOOD      ? "loss"
                 : kind->result == RUN_UNDECIDED ? "undecided"
                                                 : "check");
    campaign_name_json(json, kind->name, kind->result == RUN_GOOD);
    if (kind->only != CAMPAIGN_ROW_SEVERAL) {
        json_put_str(json, "only", campaign_only_name(kind->only));
    }
    avoided_json(json, &kind->avoided);
    json_put_u64(json, "seed", kind->first_seed);
    json_put_u64(json, "count", kind->count);
    json_put_u64(json, "exit", kind->result);
    json_put_string(json, "needs");
    campaign_kinds_print(stdout, kind->needs, ",");
    json_string_end(json);
    json_put_str(json, "file", kind->file);
    cli_story_json(json, &kind->story);
    if (kind->shrunk != NULL) {
        json_put_map(json, "shrunk");
        cli_story_json(json, kind->shrunk);
        json_map_end(json);
    }
    text_init(&command, buffer, sizeof(buffer));
    put_timeline(report, kind, &command);
    json_put_str(json, "timeline", buffer);
}

static void json_group(struct json *json, const struct campaign_report *report,
                       const struct finding_group *first)
{
    struct finding_group *others[OTHERS_SHOWN];
    const uint32_t count = others_choose(report->others, first, others);

    json_put_map(json, NULL);
    json_failure(json, report, first);
    if (cli_tested()->has_programs && run_is_failure(first->result)) {
        json_put_list(json, "others");
        for (uint32_t i = 0; i < count; i++) {
            json_put_map(json, NULL);
            json_failure(json, report, others[i]);
            json_map_end(json);
        }
        json_list_end(json);
    }
    json_map_end(json);
}

/* A `sometimes` line that no world of this shard has seen may be true in another shard. */
static void json_warnings(struct json *json, const struct campaign_report *report)
{
    json_put_bool(json, "warned", report->warned);
    json_put_bool(json, "failed", report->failed || report->missing);
    json_put_list(json, "sometimes");
    for (uint32_t bit = 0; bit < 64; bit++) {
        if (report->unseen[bit][0] != 0 || (report->seen >> bit & 1) != 0) {
            json_put_map(json, NULL);
            json_put_u64(json, "bit", bit);
            json_put_u64(json, "seen", report->seen >> bit & 1);
            json_put_str(json, "condition", report->unseen[bit]);
            json_map_end(json);
        }
    }
    json_list_end(json);
}

static void json_obligations(struct json *json, const struct campaign_report *report)
{
    json_put_map(json, "obligations");
    json_put_str(json, "file", report->file);
    json_put_u64(json, "seed", report->obligations.seed);
    json_put_list(json, "open");
    for (uint32_t i = 0; i < report->obligations.count; i++) {
        const struct obligation *open = &report->obligations.open[i];

        json_put_map(json, NULL);
        json_put_u64(json, "line", open->line == RUN_ASKED_ELSEWHERE ? 0 : open->line);
        json_put_u64(json, "part", open->part);
        json_put_str(json, "code", open->code);
        json_put_str(json, "why", open->why);
        json_map_end(json);
    }
    json_list_end(json);
    json_map_end(json);
}

void campaign_report_json(const struct campaign_report *report)
{
    struct json json = json_begin_file(stdout);

    json_put_bool(&json, "summary", true);
    json_put_str(&json, "commit", cli_program.commit);
    json_put_str(&json, "guest", campaign_guest()->name);
    json_put_str(&json, "release", RELEASE_CURRENT);
    json_put_str(&json, "programs", cli_tested()->options);
    json_put_hex(&json, "programs_hash", cli_tested()->hash, 16);
    json_put_str(&json, "world", report->world);
    json_put_u64(&json, "first", report->first);
    json_put_u64(&json, "last", report->last);
    if (report->shard.of > 0) {
        json_put_u64(&json, "shard", report->shard.nth);
        json_put_u64(&json, "shards", report->shard.of);
    }
    if (report->interrupted || report->timed_out) {
        json_put_bool(&json, report->interrupted ? "interrupted" : "timed_out", true);
        json_put_u64(&json, "next", report->next);
    }
    json_put_u64(&json, "cut_short", COUNT(report, CUT_SHORT));
    json_put_u64(&json, "untriggered", COUNT(report, UNTRIGGERED));
    json_put_u64(&json, "checked", COUNT(report, CHECKED));
    campaign_byzantine_json(&json, &report->byzantine);
    json_put_bool(&json, "broken", report->broken);
    json_put_u64(&json, "seeds", report->worlds);
    json_put_u64(&json, "events", report->events);
    json_put_u64(&json, "messages", report->messages);
    json_put_seconds(&json, "sim_seconds", report->sim_us);
    json_put_seconds(&json, "wall_seconds", report->wall_us);
    json_put_u64(&json, "events_per_second", report->events * 1000 / (report->wall_us / 1000 + 1));
    json_put_list(&json, "findings");
    for (uint32_t i = 0; i < report->groups.count; i++) {
        json_group(&json, report, &report->groups.at[i]);
    }
    json_list_end(&json);
    avoided_json(&json, &report->avoided);
    findings_json_known(&json, &report->known);
    search_effort_json(&json, &report->search_effort);
    cli_assertions_json(&json, &report->assertions);
    campaign_probes_json(&json, report->probes);
    json_warnings(&json, report);
    json_obligations(&json, report);
    cli_evidence_json(&json, campaign_guest(), &report->evidence);
    json_end_line(&json);
    fflush(stdout); /* a log with both streams must not get a warning in the middle of this line */
}
