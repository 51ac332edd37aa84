#include "sim/report/story.h"

#include "sim/report/evidence.h"

#include <string.h>

typedef unsigned long long llu;

static void print_lines(FILE *out, const struct run_story_line *lines, uint32_t count)
{
    int width = 2;

    for (uint32_t i = 0; i < count; i++) {
        width = (int)strlen(lines[i].process) > width ? (int)strlen(lines[i].process) : width;
    }
    for (uint32_t i = 0; i < count; i++) {
        fprintf(out, " %c%4llu.%06llu  %-*s  %s\n", lines[i].cited ? '>' : ' ',
                (llu)(lines[i].at_us / 1000000), (llu)(lines[i].at_us % 1000000), width,
                lines[i].process[0] == 0 ? "--" : lines[i].process, lines[i].text);
    }
}

static bool cites_line(const struct run_story *story)
{
    for (uint32_t i = 0; i < story->line_count; i++) {
        if (story->lines[i].cited) {
            return true;
        }
    }
    return false;
}

void cli_story_print(FILE *out, const struct run_story *story, uint32_t parts)
{
    if (story == NULL || story->what[0] == 0) {
        return;
    }
    if ((parts & CLI_STORY_WHAT) != 0) {
        const char *quote = cites_line(story) ? strstr(story->what, RUN_STORY_QUOTE) : NULL;

        fprintf(out, "  at %llu.%06llu: %.*s\n", (llu)(story->at_us / 1000000),
                (llu)(story->at_us % 1000000),
                quote == NULL ? (int)strlen(story->what) : (int)(quote - story->what), story->what);
    }
    if (story->details[0] != 0) {
        fprintf(out, "  details: %s\n", story->details);
    }
    if (story->features[0] != 0) {
        fprintf(out, "  features: %s\n", story->features);
    }
    if ((parts & CLI_STORY_FAULTS) != 0) {
        fprintf(out, "  faults before it:%s", story->fault_count == 0 ? " none" : "");
        if (story->earlier_faults > 0) {
            fprintf(out, " %u, of which the last are", story->earlier_faults + story->fault_count);
        }
        fputc('\n', out);
        print_lines(out, story->faults, story->fault_count);
    }
    if (story->stall_count > 0) {
        fputs("  last stalled threads:\n", out);
        print_lines(out, story->stalls, story->stall_count);
    }
    if (story->refusal_count > 0) {
        fputs("  last paths and calls that the simulator refused (most are harmless probes):\n",
              out);
        print_lines(out, story->refusals, story->refusal_count);
    }
    if (story->line_count > 0) {
        fputs(cites_line(story) ? "  last output around the finding (>):\n" : "  last output:\n",
              out);
        print_lines(out, story->lines, story->line_count);
    }
    if (story->blame[0] != 0) {
        fprintf(out, "  blame: the %s\n",
                strcmp(story->blame, "clients") == 0 ? "client program" : story->blame);
    }
    if (story->advice[0] != 0) {
        fprintf(out, "  note: %s\n", story->advice);
    }
}

static void json_lines(struct json *json, const char *key, const struct run_story_line *lines,
                       uint32_t count)
{
    json_put_list(json, key);
    for (uint32_t i = 0; i < count; i++) {
        json_put_map(json, NULL);
        json_put_seconds(json, "at", lines[i].at_us);
        json_put_str(json, "process", lines[i].process);
        json_put_str(json, "text", lines[i].text);
        json_put_flag(json, "cited", lines[i].cited);
        json_map_end(json);
    }
    json_list_end(json);
}

void cli_story_json(struct json *json, const struct run_story *story)
{
    if (story == NULL || story->what[0] == 0) {
        return;
    }
    json_put_map(json, "story");
    json_put_str(json, "what", story->what);
    json_put_str(json, "cause", story->cause);
    json_put_str(json, "details", story->details);
    json_put_str(json, "features", story->features);
    json_put_seconds(json, "at", story->at_us);
    json_put_seconds(json, "since", story->since_us);
    json_put_str(json, "process", story->process);
    json_put_str(json, "blame", story->blame);
    json_put_str(json, "note", story->advice);
    json_put_u64(json, "earlier_faults", story->earlier_faults);
    json_lines(json, "faults", story->faults, story->fault_count);
    json_lines(json, "stalls", story->stalls, story->stall_count);
    json_lines(json, "refused", story->refusals, story->refusal_count);
    json_lines(json, "output", story->lines, story->line_count);
    json_map_end(json);
}

static uint64_t read_time(const struct json_value *object, const char *key)
{
    const struct json_value value = json_member(object, key);

    return cli_json_seconds(&value);
}

static uint32_t read_lines(const struct json_value *object, const char *key,
                           struct run_story_line *lines, uint32_t room)
{
    const struct json_value list = json_member(object, key);
    struct json_reader in;
    struct json_value item;
    uint32_t count = 0;

    json_open(&in, &list);
    for (; count < room && list.text.len > 0 && json_next_item(&in, &item); count++) {
        lines[count].at_us = read_time(&item, "at");
        lines[count].cited = json_is_true(&item, "cited");
        cli_json_line(&item, "process", lines[count].process, sizeof(lines[count].process));
        cli_json_line(&item, "text", lines[count].text, sizeof(lines[count].text));
    }
    return count;
}

void cli_story_read(const struct json_value *object, struct run_story *story)
{
    cli_json_line(object, "what", story->what, sizeof(story->what));
    cli_json_line(object, "cause", story->cause, sizeof(story->cause));
    cli_json_line(object, "details", story->details, sizeof(story->details));
    cli_json_line(object, "features", story->features, sizeof(story->features));
    story->at_us = read_time(object, "at");
    story->since_us = read_time(object, "since");
    cli_json_line(object, "process", story->process, sizeof(story->process));
    cli_json_line(object, "blame", story->blame, sizeof(story->blame));
    cli_json_line(object, "note", story->advice, sizeof(story->advice));
    story->earlier_faults = (uint32_t)cli_json_count(object, "earlier_faults");
    story->fault_count = read_lines(object, "faults", story->faults, RUN_STORY_LINES);
    story->stall_count = read_lines(object, "stalls", story->stalls, RUN_STORY_STALLS);
    story->refusal_count = read_lines(object, "refused", story->refusals, RUN_STORY_REFUSALS);
    story->line_count = read_lines(object, "output", story->lines, RUN_STORY_LINES);
}
