#include "sim/source/random/summary/losses.h"

#include "base/bits.h"
#include "base/ensure.h"
#include "base/nearest.h"
#include "sim/load/options.h"
#include "sim/scenario/twins.h"
#include "sim/source/random/summary/summary.h"

#include <string.h>

typedef unsigned long long llu;

static const struct random_losses *words(void)
{
    return campaign_generator()->losses;
}

/* ---- counting ---- */

static uint32_t find_loss(const struct campaign_outcome *outcome)
{
    const struct random_loss *losses = words()->losses;
    const char *name = outcome->name + strlen(FINDING_LOSS);
    const struct span check = span_make(name, strcspn(name, ": "));
    uint32_t found = SIM_NONE;

    for (uint32_t i = 0; losses[i].ability != nullptr; i++) {
        ENSURE(i < CAMPAIGN_LOSSES_MAX);
        if (losses[i].checks[0] != 0 && nearest_index(losses[i].checks, check) != NEAREST_NONE) {
            return i;
        }
        found = losses[i].otherwise == outcome->harm ? i : found;
    }
    return found;
}

static void count_alarms(struct campaign_loss *loss, const struct campaign_outcome *outcome)
{
    bool silent = true;

    for (uint32_t i = 0; words()->alarms[i].event != nullptr; i++) {
        const struct guest_trace_event *event =
            scn_trace_event(campaign_guest(), words()->alarms[i].event);

        ENSURE(i < CAMPAIGN_ALARMS_MAX && event != nullptr);
        if (guest_set_has(&outcome->claim.honest_events, event->kind)) {
            loss->alarms[i]++;
            silent = false;
        }
    }
    loss->silent += silent ? 1 : 0;
}

/* The list of faulty processes begins with the server. Copies of it and clients can follow. */
static const struct run_story_message *last_of_server(const struct run_story_attack *attack)
{
    const struct span server = span_make(attack->faulty, strcspn(attack->faulty, ","));

    for (uint32_t i = attack->message_count; i-- > 0;) {
        if (span_is(server, attack->messages[i].process)) {
            return &attack->messages[i];
        }
    }
    return nullptr;
}

/* Lower is better. A story without a message can only name the behaviours. */
static uint64_t doubt_of(const struct run_story_attack *attack, kind_set behaviours)
{
    const uint64_t count =
        bits_count((uint64_t)behaviours) + bits_count((uint64_t)(behaviours >> 64));
    const uint64_t rows = (uint64_t)attack->message_count + attack->other_messages;

    return count << 32 | (last_of_server(attack) == nullptr ? UINT32_MAX : rows);
}

/* A row of a story has the unchanged fields of its message in the first parentheses. */
static void put_without_fields(const char *row, struct text *text)
{
    const size_t before = strcspn(row, "(");
    const char *after = strchr(row + before, ')');
    const bool has_fields = after != nullptr && before > 0 && row[before - 1] != ' ';

    text_span(text, span_make(row, before));
    text_str(text, has_fields ? after + 1 : row + before);
}

static void put_example(const struct run_story *story, kind_set behaviours, struct text *text)
{
    const struct run_story_attack *attack = &story->attack;
    const struct run_story_message *last = last_of_server(attack);
    const char *harm = strstr(story->what, ": ");
    const char *between = " misbehaves (";

    if (last != nullptr) {
        text_format(text, "%s ", last->process);
        put_without_fields(last->text, text);
        text_str(text, attack->message_count > 1 ? ", among other messages" : "");
    } else {
        text_str(text, attack->faulty);
        for (uint32_t kind = 0; kind < KINDS_MAX; kind++) {
            if (kind_set_has(behaviours, kind)) {
                text_format(text, "%s%s", between, campaign_generator()->kinds[kind]);
                between = ", ";
            }
        }
        text_str(text, behaviours == 0 ? " misbehaves" : ")");
    }
    text_format(text, ", and then %s", harm == nullptr ? story->what : harm + 2);
}

void campaign_losses_take(struct campaign_losses *losses, const struct world_options *ask,
                          const struct campaign_outcome *outcome)
{
    const uint32_t index = losses->wanted && outcome->lost && outcome->claim.faulty == 1
                               ? find_loss(outcome)
                               : SIM_NONE;
    struct world_options world = *ask;
    struct campaign_loss *loss;
    kind_set behaviours;
    uint64_t doubt;
    struct text text;

    if (index == SIM_NONE) {
        return;
    }
    loss = &losses->at[index];
    world.seed = outcome->seed;
    behaviours = random_kinds_of(&world) & campaign_generator()->behaviours;
    doubt = doubt_of(&outcome->story.attack, behaviours);
    count_alarms(loss, outcome);
    if (loss->worlds++ == 0 || doubt < loss->doubt) {
        loss->seed = outcome->seed;
        loss->doubt = doubt;
        text_init(&text, loss->example, sizeof(loss->example));
        put_example(&outcome->story, behaviours, &text);
    }
}

/* ---- printing ---- */

bool campaign_losses_apply(const struct campaign_report *report)
{
    return report->losses.wanted && report->found == 0 && !report->broken &&
           campaign_report_undecided(report) == 0 && known_worlds(&report->known) == 0 &&
           campaign_byzantine_untested(report) == nullptr;
}

static void put_alarms(const struct campaign_loss *loss, struct text *text)
{
    if (loss->silent == loss->worlds) {
        text_str(text, " Alarms: none.");
        return;
    }
    text_str(text, " Alarms:");
    for (uint32_t i = 0; words()->alarms[i].event != nullptr; i++) {
        if (loss->alarms[i] > 0) {
            text_format(text, " %s in %llu,", words()->alarms[i].sign, (llu)loss->alarms[i]);
        }
    }
    text_format(text, " none in %llu of these worlds.", (llu)loss->silent);
}

static void print_loss(const struct campaign_loss *loss, const char *ability)
{
    char buffer[CAMPAIGN_SENTENCE_BYTES];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "- %s (%llu world%s): %s.", ability, (llu)loss->worlds,
                cli_plural(loss->worlds), loss->example);
    put_alarms(loss, &text);
    campaign_print_wrapped(buffer, "  ");
}

/* A short search misses much, so this is no claim that they cannot happen. */
static void print_unseen(const struct campaign_losses *losses)
{
    char buffer[CAMPAIGN_SENTENCE_BYTES];
    const char *before =
        "Nothing prevents this either, but no world with one faulty server showed it: ";
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    for (uint32_t i = 0; words()->losses[i].ability != nullptr; i++) {
        if (losses->at[i].worlds == 0) {
            text_format(&text, "%s%s", before, words()->losses[i].ability);
            before = "; ";
        }
    }
    if (text.len > 0) {
        text_char(&text, '.');
        campaign_print_wrapped(buffer, "");
    }
}

static void print_legend(void)
{
    char buffer[CAMPAIGN_SENTENCE_BYTES];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, "In production, an honest server shows");
    for (uint32_t i = 0; words()->alarms[i].event != nullptr; i++) {
        text_format(&text, "%s %s by %s.", i == 0 ? "" : " It shows", words()->alarms[i].sign,
                    words()->alarms[i].help);
    }
    campaign_print_wrapped(buffer, "");
}

void campaign_losses_print(const struct campaign_report *report)
{
    const struct campaign_losses *losses = &report->losses;
    const uint64_t worlds = report->byzantine.misbehaved;
    char buffer[CAMPAIGN_SENTENCE_BYTES];
    const char *one_server = " This list counts only\nthe worlds with one faulty server, which may "
                             "be the leader. It can:\n";
    uint64_t first_seed = 0;

    snprintf(
        buffer, sizeof(buffer),
        "The honest servers survived %llu world%s, including %llu with Byzantine behaviour. No "
        "faulty server could %s. %s",
        (llu)report->worlds, cli_plural(report->worlds), (llu)worlds, words()->survival,
        words()->limits);
    campaign_print_wrapped(buffer, "");
    printf("\nThe protocol trusts its servers, so losses are expected, and are no bugs.");
    for (uint32_t i = 0; words()->losses[i].ability != nullptr; i++) {
        if (losses->at[i].worlds > 0) {
            printf("%s", first_seed == 0 ? one_server : "");
            first_seed = first_seed == 0 ? losses->at[i].seed : first_seed;
            print_loss(&losses->at[i], words()->losses[i].ability);
        }
    }
    printf("%s", first_seed == 0 ? "\n" : "");
    print_unseen(losses);
    printf("\n");
    if (first_seed != 0) {
        print_legend();
        printf("the first example: %s %s --seeds %llu..%llu --timeline\n", cli_again("fuzz"),
               report->world, (llu)first_seed, (llu)first_seed);
        printf("all losses and behaviours: %s %s --table 300\n", cli_again("fuzz"), report->world);
    }
}
