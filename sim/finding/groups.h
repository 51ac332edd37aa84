/* groups.h - the findings of a search, grouped by their titles and their decisive faults. */
#ifndef SIM_FINDING_GROUPS_H
#define SIM_FINDING_GROUPS_H

#include "sim/finding/finding.h"
#include "sim/generate/random/avoided.h"
#include "sim/generate/random/kind_set.h"

#define FINDING_GROUPS_MAX 64u
#define FINDING_LOSS       "expected loss: " /* begins the name of a violation that is no finding */

/* The number of findings with one title, and the first of them. */
struct finding_group {
    char name[FINDING_NAME_BYTES];
    uint64_t count, first_seed;
    uint32_t result;              /* enum run_result; RUN_GOOD for an expected loss */
    kind_set needs;               /* of the first one: see struct campaign_outcome */
    bool awaits_needs;            /* the same */
    uint32_t only;                /* the same; KINDS_MAX stands for all behaviours */
    char file[512];               /* "" when it was not saved */
    bool rough;                   /* shrinking was stopped early */
    bool view;                    /* also write a page of its run */
    bool died;                    /* see struct campaign_outcome */
    bool slow;                    /* its story does not wait for the shrinker */
    bool titled;                  /* its first line has been printed */
    bool told;                    /* its story has been printed */
    struct run_story *shrunk;     /* of the shrunk world, or NULL; the campaign frees it */
    uint32_t unusual;             /* what that world needs: see struct shrink_report */
    struct avoided_pairs avoided; /* those that the search had added before the first one */
    struct run_story story;
};

struct finding_groups {
    uint32_t count;
    struct finding_group at[FINDING_GROUPS_MAX];
};

bool finding_group_has(const struct finding_group *group, const char *name,
                       const struct run_story *story);
/* Its title. That lacks a guessed cause which shrinking has removed. */
const char *finding_group_title(const struct finding_group *group, char title[FINDING_TITLE_BYTES]);
/* The title with the decisive fault, which together tell the groups apart. */
const char *finding_group_label(const struct finding_group *group, char label[FINDING_TITLE_BYTES]);
/* Is there also a group with this one's title, but without its guessed cause? */
bool finding_groups_have_unguessed(const struct finding_groups *groups,
                                   const struct finding_group *group);
/* The group of such a failure, or a new one with the count 0. NULL when there are too many. */
struct finding_group *finding_group_of(struct finding_groups *groups, const char *name,
                                       const struct run_story *story);
/* Add the findings of `more` to their group, which keeps the one with the lowest seed. Returns it,
 * or NULL when there are too many. */
struct finding_group *finding_groups_add(struct finding_groups *groups,
                                         const struct finding_group *more);

#endif
