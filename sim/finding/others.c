#include "sim/finding/others.h"

#include "base/ensure.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "sim/finding/groups.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* A story is reduced to a set of features, each of which is a hash of a word or a line. */
#define FAULT_FEATURES 512u /* the others are symptoms */
#define FEATURES       2048u
#define KEPT           16u /* candidates of each group */
#define LAST_FAULTS    3u  /* these count again, since a cause is usually close to its symptom */

enum place {
    ANY_FAULT,
    LATE_FAULT,
    LAST_FAULT,
    EFFECT,
    MESSAGE,
    ERRORS,
    STATES,
    OUTPUT
};

struct candidate {
    struct finding_group finding;
    bool has[FEATURES];
};

struct others_group {
    struct others_group *next;
    uint64_t findings;
    uint64_t counts[FEATURES]; /* of the findings that have it */
    struct candidate kept[KEPT + 1];
    uint32_t kept_count;
};

/* ---- features ---- */

/* Words with digits are times, ids and names of nodes, which say nothing about the bug. */
static void add_text(struct candidate *it, enum place place, struct span text)
{
    uint64_t hash = 0;

    for (size_t at = 0, end; at < text.len; at = end + 1) {
        bool has_digit = false;

        for (end = at; end < text.len && (isalnum(text.at[end]) || text.at[end] >= 0x80); end++) {
            has_digit = has_digit || isdigit(text.at[end]);
        }
        hash = has_digit || end == at ? hash
                                      : hash_bytes(span_make(text.at + at, end - at), hash + place);
    }
    if (hash != 0) {
        it->has[place <= EFFECT ? hash % FAULT_FEATURES
                                : FAULT_FEATURES + hash % (FEATURES - FAULT_FEATURES)] = true;
    }
}

/* Each clause is a feature. The operations, which stand in backticks, are a matter of chance. */
static void add_clauses(struct candidate *it, enum place place, const char *text)
{
    for (bool quoted = false; *text != 0; text += *text != 0 ? 1 : 0) {
        const size_t len = strcspn(text, ",;:`");

        add_text(it, place, span_make(text, quoted ? 0 : len));
        text += len;
        quoted = quoted != (*text == '`');
    }
}

static void add_fault(struct candidate *it, enum place place, const char *text)
{
    const bool loses_power = strstr(text, " disk=") != NULL;

    add_text(it, place, span_make(text, strcspn(text, " ")));
    add_text(it, place, span_text(loses_power ? "power" : ""));
}

static bool is_repair(const char *text)
{
    for (uint32_t fault = 0; fault < SCN_END; fault++) {
        if (span_is(span_make(text, strcspn(text, " ")), scn_verbs[fault].name)) {
            return scn_repairs(scn_verbs[fault].fault);
        }
    }
    return false;
}

static void find_features(struct candidate *it)
{
    const struct run_story *story = &it->finding.story;

    for (uint32_t i = story->fault_count, later = 0; i-- > 0;) {
        const char *text = story->faults[i].text;
        const char *effect = strstr(text, RUN_STORY_EFFECT);

        if (is_repair(text) || story->faults[i].at_us > story->since_us) {
            continue;
        }
        add_fault(it, ANY_FAULT, text);
        add_fault(it, LATE_FAULT, later < LAST_FAULTS ? text : "");
        add_fault(it, LAST_FAULT, later++ == 0 ? text : "");
        add_clauses(it, EFFECT, effect == NULL ? "" : effect);
    }
    add_clauses(it, MESSAGE, story->what);
    add_clauses(it, ERRORS, story->errors);
    add_clauses(it, STATES, story->states);
    add_text(it, OUTPUT, span_text(story->first_error.text));
    add_text(it, OUTPUT, span_text(story->repeated.text));
    for (uint32_t i = 0; i < story->line_count; i++) {
        add_text(it, OUTPUT, span_text(story->lines[i].text));
    }
}

/* ---- distances ---- */

/* What nearly all findings have in common belongs to the frequent bug, so its absence weighs most.
 * A rare symptom also points to another bug, but a rare fault is mostly just one of many. */
static uint64_t weight(const struct others_group *group, uint32_t feature)
{
    const uint64_t percent = 100 * group->counts[feature] / group->findings;
    const uint64_t common = percent * percent * percent / 10000;

    ENSURE(percent <= 100);
    return 1 + common + (feature < FAULT_FEATURES ? 0 : (100 - percent) / 4);
}

static uint64_t distance(const struct others_group *group, const struct candidate *one,
                         const struct candidate *other)
{
    uint64_t sum = 0;

    for (uint32_t i = 0; i < FEATURES; i++) {
        sum += one->has[i] != other->has[i] ? weight(group, i) : 0;
    }
    return sum;
}

/* Of the two most similar candidates, the higher seed goes. The first finding always stays. */
static void remove_closest(struct others_group *group)
{
    struct candidate *kept = group->kept;
    uint64_t least = UINT64_MAX;
    uint32_t gone = KEPT;

    for (uint32_t i = 0; i <= KEPT; i++) {
        for (uint32_t j = i + 1; j <= KEPT; j++) {
            const uint64_t apart = distance(group, &kept[i], &kept[j]);

            if (apart < least) {
                least = apart;
                gone = i > 0 && kept[i].finding.first_seed > kept[j].finding.first_seed ? i : j;
            }
        }
    }
    memmove(&kept[gone], &kept[gone + 1], (KEPT - gone) * sizeof(*kept));
    group->kept_count--;
}

/* ---- groups ---- */

static struct others_group *find_group(const struct others *others,
                                       const struct finding_group *finding)
{
    struct others_group *group = others == NULL ? NULL : others->groups;

    while (group != NULL &&
           !finding_group_has(&group->kept[0].finding, finding->name, &finding->story)) {
        group = group->next;
    }
    return group;
}

void others_add(struct others *others, const struct finding_group *finding)
{
    struct others_group *group = find_group(others, finding);
    struct candidate *it;

    if (group == NULL) {
        group = calloc(1, sizeof(*group));
        if (group == NULL) {
            return; /* the finding is still counted */
        }
        group->next = others->groups;
        others->groups = group;
    }
    ENSURE(group->kept_count <= KEPT);
    it = &group->kept[group->kept_count++];
    *it = (struct candidate){.finding = *finding};
    find_features(it);
    group->findings++;
    for (uint32_t i = 0; i < FEATURES; i++) {
        group->counts[i] += it->has[i] ? 1 : 0;
    }
    if (group->kept_count > KEPT) {
        remove_closest(group);
    }
}

void others_forget(struct others *others, const struct finding_group *finding)
{
    struct others_group *group = find_group(others, finding);
    struct others_group **link = &others->groups;

    while (*link != group) {
        link = &(*link)->next;
    }
    if (group != NULL) {
        *link = group->next;
        free(group);
    }
}

/* Each choice is the candidate that is farthest from all those that are shown already. */
uint32_t others_choose(const struct others *others, const struct finding_group *first,
                       struct finding_group *chosen[OTHERS_SHOWN])
{
    struct others_group *group = find_group(others, first);
    uint64_t apart[KEPT] = {0};
    uint32_t shown = 0;
    uint32_t count = 0;

    for (uint32_t i = 0; group != NULL && i < group->kept_count; i++) {
        apart[i] = UINT64_MAX;
        shown = group->kept[i].finding.first_seed == first->first_seed ? i : shown;
    }
    while (group != NULL && count < OTHERS_SHOWN) {
        uint32_t farthest = 0;

        for (uint32_t i = 0; i < group->kept_count; i++) {
            const uint64_t from_shown = distance(group, &group->kept[i], &group->kept[shown]);

            apart[i] = MIN(from_shown, apart[i]);
            farthest = apart[i] > apart[farthest] ? i : farthest;
        }
        if (apart[farthest] == 0) {
            break;
        }
        shown = farthest;
        chosen[count++] = &group->kept[shown].finding;
    }
    return count;
}

void others_drop(struct others *others)
{
    while (others->groups != NULL) {
        struct others_group *group = others->groups;

        others->groups = group->next;
        free(group);
    }
}
