/* story.h - prints the story of a finding as text and as JSON, and reads it back. */
#ifndef SIM_REPORT_STORY_H
#define SIM_REPORT_STORY_H

#include "base/json.h"
#include "sim/runner/story.h"

#include <stdio.h>

enum cli_story_part {
    CLI_STORY_WHAT = 1,
    CLI_STORY_FAULTS = 2, /* and the conflicting operations; a timeline has both */
    CLI_STORY_REST = 4,   /* the output of the programs, and the blame */
    CLI_STORY_ALL = 7,
    CLI_STORY_NO_GUESS = 8 /* the caller knows which faults it needs: see cli_story_print_need */
};
/* These two do nothing if `story` is NULL or empty. */
void cli_story_print(FILE *out, const struct run_story *story, uint32_t parts);
void cli_story_json(struct json *json, const struct run_story *story); /* the member "story" */
/* The lines that CLI_STORY_NO_GUESS leaves out. */
void cli_story_print_guess(FILE *out, const struct run_story *story);
/* The finding needs this kind of fault. Say so if many systems exclude it. */
void cli_story_print_need(FILE *out, const char *kind);
void cli_story_read(const struct json_value *object, struct run_story *story);

#endif
