#include "sim/finding/groups.h"

#include "base/ensure.h"

#include <stdio.h>

bool finding_group_has(const struct finding_group *group, const char *name,
                       const struct run_story *story)
{
    return strcmp(group->name, name) == 0 && finding_same_title(&group->story, story) &&
           strcmp(group->story.decisive, story->decisive) == 0;
}

const char *finding_group_title(const struct finding_group *group, char title[FINDING_TITLE_BYTES])
{
    return finding_put_title(group->name, group->shrunk != NULL ? group->shrunk : &group->story,
                             title);
}

const char *finding_group_label(const struct finding_group *group, char label[FINDING_TITLE_BYTES])
{
    (void)finding_group_title(group, label);
    return finding_add_decisive(&group->story, label);
}

bool finding_groups_have_unguessed(const struct finding_groups *groups,
                                   const struct finding_group *group)
{
    for (uint32_t i = 0; finding_is_guessed(group->story.cause) && i < groups->count; i++) {
        const struct finding_group *other = &groups->at[i];

        if (strcmp(other->name, group->name) == 0 && !finding_is_guessed(other->story.cause) &&
            finding_same_but_guess(&other->story, &group->story)) {
            return true;
        }
    }
    return false;
}

struct finding_group *finding_group_of(struct finding_groups *groups, const char *name,
                                       const struct run_story *story)
{
    struct finding_group *group;

    for (uint32_t i = 0; i < groups->count; i++) {
        if (finding_group_has(&groups->at[i], name, story)) {
            return &groups->at[i];
        }
    }
    ENSURE(groups->count <= FINDING_GROUPS_MAX);
    if (groups->count == FINDING_GROUPS_MAX) {
        return NULL;
    }
    group = &groups->at[groups->count++];
    *group = (struct finding_group){.only = KINDS_MAX, .story = *story};
    snprintf(group->name, sizeof(group->name), "%s", name);
    return group;
}

struct finding_group *finding_groups_add(struct finding_groups *groups,
                                         const struct finding_group *more)
{
    struct finding_group *group = finding_group_of(groups, more->name, &more->story);
    const uint64_t count = group == NULL ? 0 : group->count;

    if (group != NULL) {
        ENSURE(finding_group_has(group, more->name, &more->story));
        *group = count == 0 || more->first_seed < group->first_seed ? *more : *group;
        group->count = count + more->count;
    }
    return group;
}
