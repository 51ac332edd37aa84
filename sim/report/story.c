#include "sim/report/story.h"

#include "base/minmax.h"
#include "sim/report/attack.h"
#include "sim/report/evidence.h"
#include "sim/support/demangle.h"

#include <string.h>

typedef unsigned long long llu;

static void print_time(FILE *out, const struct run_story_line *line)
{
    fprintf(out, " %c%4llu.%06llu  ", line->cited ? '>' : ' ', (llu)(line->at_us / 1000000),
            (llu)(line->at_us % 1000000));
}

static void print_lines(FILE *out, const struct run_story_line *lines, uint32_t count)
{
    int width = 2;

    for (uint32_t i = 0; i < count; i++) {
        width = MAX((int)strlen(lines[i].process), width);
    }
    for (uint32_t i = 0; i < count; i++) {
        print_time(out, &lines[i]);
        fprintf(out, "%-*s  %s", width, lines[i].process[0] == 0 ? "--" : lines[i].process,
                lines[i].text);
        if (lines[i].last_us != 0) {
            fprintf(out, "  [and %u more like it until %llu.%03llus]", lines[i].repeats,
                    (llu)(lines[i].last_us / 1000000), (llu)(lines[i].last_us / 1000 % 1000));
        } else if (lines[i].repeats > 0) {
            fprintf(out, "  [%u times]", lines[i].repeats + 1);
        }
        fputc('\n', out);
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

static void print_conflicts(FILE *out, const struct run_story *story)
{
    for (uint32_t i = 0; i < story->conflict_count; i++) {
        char buffer[sizeof(story->conflicts[i])];
        struct text text;

        text_init(&text, buffer, sizeof(buffer));
        run_put_conflict(&story->conflicts[i], &text);
        fprintf(out, "  %s%s\n",
                story->conflicts[i].client[0] == 0 ? "  " : "in conflict: ", buffer);
    }
}

static void print_fault(FILE *out, const struct run_story *story, uint32_t index)
{
    const struct run_story_line *fault = &story->faults[index];
    const char *effect = strstr(fault->text, RUN_STORY_EFFECT);

    print_time(out, fault);
    if (story->plain_faults[index][0] != 0) {
        fprintf(out, "%s\n", story->plain_faults[index]);
    } else {
        fprintf(out, "%s%s%.*s\n", fault->process, fault->process[0] == 0 ? "" : "  ",
                effect == NULL ? (int)strlen(fault->text) : (int)(effect - fault->text),
                fault->text);
    }
    if (effect != NULL) {
        fprintf(out, "%17son the disk: %s\n", "", effect + strlen(RUN_STORY_EFFECT));
    }
}

static void print_faults(FILE *out, const struct run_story *story)
{
    const uint32_t count = story->earlier_faults + story->fault_count;

    if (count == 0 && (story->attack.acted || story->attack.partition_count > 0)) {
        return;
    }
    fprintf(out, "  faults before it:%s", count == 0 ? " none" : "");
    if (story->earlier_faults > 0) {
        fprintf(out, " the %u likeliest causes of %u faults and repairs", story->fault_count,
                count);
    }
    for (uint32_t i = 0; i < story->fault_count; i++) {
        if (story->faults[i].cited) {
            fprintf(out, " (> marks those that hit %s)", story->process);
            break;
        }
    }
    fputc('\n', out);
    for (uint32_t i = 0; i < story->fault_count; i++) {
        print_fault(out, story, i);
    }
}

/* A timeline shows the faults, but not what they have lost. */
static void print_power_losses(FILE *out, const struct run_story *story)
{
    const char *heading = "  power losses:\n";

    for (uint32_t i = 0; i < story->fault_count; i++) {
        if (strstr(story->faults[i].text, RUN_STORY_EFFECT) != NULL) {
            fputs(heading, out);
            print_fault(out, story, i);
            heading = "";
        }
    }
}

static bool has_line(const struct run_story_line *lines, uint32_t count,
                     const struct run_story_line *line)
{
    for (uint32_t i = 0; i < count; i++) {
        if (lines[i].at_us == line->at_us && strstr(lines[i].text, line->text) != NULL) {
            return true;
        }
    }
    return false;
}

/* The events of a conflict have better lines than the last ones, and both would not fit. */
static void print_output(FILE *out, const struct run_story *story)
{
    const uint32_t count =
        story->event_count > 0 && story->conflict_count > 0 ? 0 : story->line_count;

    if (story->first_error.text[0] != 0 && !has_line(story->lines, count, &story->first_error) &&
        !has_line(story->events, story->event_count, &story->first_error)) {
        fputs("  first error:\n", out);
        print_lines(out, &story->first_error, 1);
    }
    if (story->repeated.text[0] != 0) {
        fputs("  printed throughout the outage:\n", out);
        print_lines(out, &story->repeated, 1);
    }
    if (count > 0) {
        fputs(cites_line(story) ? "  last output around the finding (>):\n" : "  last output:\n",
              out);
        print_lines(out, story->lines, count);
    }
}

static void print_events(FILE *out, const struct run_story *story)
{
    bool cites = false;

    if (story->event_count == 0) {
        return;
    }
    for (uint32_t i = 0; i < story->event_count; i++) {
        cites = cites || story->events[i].cited;
    }
    fputs(story->conflict_count > 0 ? "  between these operations (>):"
          : cites ? "  at the servers before it (> marks lines that share an id with the failure):"
                  : "  at the servers before it:",
          out);
    if (story->other_changes > 0) {
        fprintf(out, " without %u of the outages, cuts and changes of leader",
                story->other_changes);
    }
    fputc('\n', out);
    print_lines(out, story->events, story->event_count);
}

/* The server that gave the other of two conflicting answers; NULL if there is no second one. */
static const char *other_server(const struct run_story *story)
{
    for (uint32_t i = story->conflict_count, seen = 0; seen < 2 && i-- > 0;) {
        const struct run_story_conflict *conflict = &story->conflicts[i];

        if (conflict->server[0] != 0 && strcmp(conflict->server, story->process) != 0) {
            return conflict->server;
        }
        seen += conflict->client[0] != 0 ? 1 : 0;
    }
    return NULL;
}

/* Is the process one of several servers, and named only because it has answered an operation in
 * the conflict? It may have relayed that answer, or hold what another server has sent to it. */
static bool has_only_answered(const struct run_story *story)
{
    for (uint32_t i = 0; story->event_count > 0 && i < story->conflict_count; i++) {
        if (strcmp(story->conflicts[i].server, story->process) == 0) {
            return true;
        }
    }
    return false;
}

static void print_blame(FILE *out, const struct run_story *story)
{
    const bool named = story->process[0] != 0 && strcmp(story->blame, RUN_BLAME_SCENARIO) != 0;

    if (story->attack.acted && strcmp(story->blame, RUN_BLAME_SERVERS) == 0) {
        fprintf(out, "  blame: the protocol, which must tolerate the faulty %s%s%s\n",
                story->attack.faulty, named ? "; the failure shows at " : "", story->process);
    } else if (named && has_only_answered(story) && strcmp(story->blame, RUN_BLAME_SERVERS) == 0) {
        const char *other = other_server(story);

        fprintf(out, "  blame: the servers; %s%s%s answered, but the cause may be at any server\n",
                other == NULL ? "" : other, other == NULL ? "" : " and ", story->process);
    } else if (story->blame[0] != 0) {
        fprintf(out, "  blame: the %s%s%s\n",
                strcmp(story->blame, "clients") == 0 ? "client program" : story->blame,
                named ? "; look at " : "", named ? story->process : "");
    }
}

static void print_unusual(FILE *out, const char *verb, const struct run_unusual *fault)
{
    fprintf(out,
            "  fault model: this %s %s, which many systems exclude; if yours does, search with "
            "--omit %s\n",
            verb, fault->words, fault->kind);
}

void cli_story_print_need(FILE *out, const char *kind)
{
    for (const struct run_unusual *fault = run_unusual_faults; fault->kind != NULL; fault++) {
        if (strcmp(fault->kind, kind) == 0) {
            print_unusual(out, "needs", fault);
        }
    }
}

void cli_story_print_guess(FILE *out, const struct run_story *story)
{
    for (uint32_t i = 0; run_unusual_faults[i].kind != NULL; i++) {
        if ((story->unusual >> i & 1) != 0) {
            print_unusual(out, "may need", &run_unusual_faults[i]);
        }
    }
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
    if (story->frame[0] != 0) {
        char buffer[RUN_STORY_TEXT_BYTES];
        struct text name;

        text_init(&name, buffer, sizeof(buffer));
        demangle_put(&name, story->frame);
        fprintf(out, "  top frame: %s\n", buffer);
    }
    if (story->states[0] != 0) {
        fprintf(out, "  servers: %s\n", story->states);
    }
    if (story->errors[0] != 0) {
        fprintf(out, "  clients: %s\n", story->errors);
    }
    cli_attack_print_faulty(out, &story->attack);
    if ((parts & CLI_STORY_FAULTS) != 0) {
        print_conflicts(out, story);
        print_faults(out, story);
    } else {
        print_power_losses(out, story);
    }
    cli_attack_print(out, &story->attack);
    if (story->stall_count > 0) {
        fputs("  last stalled threads:\n", out);
        print_lines(out, story->stalls, story->stall_count);
    }
    if (story->refusal_count > 0) {
        fputs("  last paths and calls that the simulator refused (most are harmless probes):\n",
              out);
        print_lines(out, story->refusals, story->refusal_count);
    }
    print_output(out, story);
    print_events(out, story);
    print_blame(out, story);
    if (story->advice[0] != 0) {
        fprintf(out, "  note: %s\n", story->advice);
    }
    if ((parts & CLI_STORY_NO_GUESS) == 0) {
        cli_story_print_guess(out, story);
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
        json_put_u64(json, "repeats", lines[i].repeats);
        if (lines[i].last_us != 0) {
            json_put_seconds(json, "last", lines[i].last_us);
        }
        json_map_end(json);
    }
    json_list_end(json);
}

static void json_conflicts(struct json *json, const struct run_story *story)
{
    json_put_list(json, "conflicts");
    for (uint32_t i = 0; i < story->conflict_count; i++) {
        const struct run_story_conflict *conflict = &story->conflicts[i];

        json_put_map(json, NULL);
        json_put_seconds(json, "from", conflict->from_us);
        json_put_seconds(json, "to", conflict->to_us);
        json_put_str(json, "client", conflict->client);
        json_put_str(json, "server", conflict->server);
        json_put_str(json, "text", conflict->words);
        json_put_str(json, "answer", conflict->answer);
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
    json_lines(json, "first_error", &story->first_error, story->first_error.text[0] != 0);
    json_put_str(json, "kind", story->kind);
    json_put_str(json, "frame", story->frame);
    json_put_str(json, "decisive", story->decisive);
    json_put_str(json, "servers", story->states);
    json_put_str(json, "errors", story->errors);
    json_lines(json, "repeated", &story->repeated, story->repeated.text[0] != 0);
    json_conflicts(json, story);
    json_lines(json, "events", story->events, story->event_count);
    json_put_u64(json, "other_changes", story->other_changes);
    json_put_list(json, "plain_faults");
    for (uint32_t i = 0; i < story->fault_count; i++) {
        json_put_map(json, NULL);
        json_put_str(json, "text", story->plain_faults[i]);
        json_map_end(json);
    }
    json_list_end(json);
    json_put_list(json, "unusual");
    for (uint32_t i = 0; run_unusual_faults[i].kind != NULL; i++) {
        if ((story->unusual >> i & 1) != 0) {
            json_put_str(json, NULL, run_unusual_faults[i].kind);
        }
    }
    json_list_end(json);
    cli_attack_json(json, &story->attack);
    json_map_end(json);
}

static uint64_t read_time(const struct json_value *object, const char *key)
{
    const struct json_value value = json_member(object, key);

    return cli_json_seconds(&value);
}

static uint32_t read_lines(const struct json_value *object, const char *key,
                           struct run_story_line *lines, uint32_t capacity)
{
    const struct json_value list = json_member(object, key);
    struct json_reader in;
    struct json_value item;
    uint32_t count = 0;

    json_open(&in, &list);
    for (; count < capacity && list.text.len > 0 && json_next_item(&in, &item); count++) {
        lines[count].at_us = read_time(&item, "at");
        lines[count].last_us = read_time(&item, "last");
        lines[count].cited = json_is_true(&item, "cited");
        lines[count].repeats = (uint32_t)cli_json_count(&item, "repeats");
        cli_json_line(&item, "process", lines[count].process, sizeof(lines[count].process));
        cli_json_line(&item, "text", lines[count].text, sizeof(lines[count].text));
    }
    return count;
}

static void read_conflicts(const struct json_value *object, struct run_story *story)
{
    const struct json_value list = json_member(object, "conflicts");
    struct json_reader in;
    struct json_value item;

    json_open(&in, &list);
    story->conflict_count = 0;
    while (story->conflict_count < RUN_STORY_CONFLICTS && list.text.len > 0 &&
           json_next_item(&in, &item)) {
        struct run_story_conflict *conflict = &story->conflicts[story->conflict_count++];

        conflict->from_us = read_time(&item, "from");
        conflict->to_us = read_time(&item, "to");
        cli_json_line(&item, "client", conflict->client, sizeof(conflict->client));
        cli_json_line(&item, "server", conflict->server, sizeof(conflict->server));
        cli_json_line(&item, "text", conflict->words, sizeof(conflict->words));
        cli_json_line(&item, "answer", conflict->answer, sizeof(conflict->answer));
    }
}

static void read_plain_faults(const struct json_value *object, struct run_story *story)
{
    struct run_story_line lines[RUN_STORY_FAULTS] = {0};

    (void)read_lines(object, "plain_faults", lines, RUN_STORY_FAULTS);
    for (uint32_t i = 0; i < RUN_STORY_FAULTS; i++) {
        struct text text;

        text_init(&text, story->plain_faults[i], RUN_STORY_PLAIN_BYTES);
        text_str(&text, lines[i].text);
    }
}

static uint32_t read_unusual(const struct json_value *object)
{
    const struct json_value list = json_member(object, "unusual");
    struct json_reader in;
    struct json_value item;
    uint32_t bits = 0;

    json_open(&in, &list);
    while (list.text.len > 0 && json_next_item(&in, &item)) {
        for (uint32_t i = 0; run_unusual_faults[i].kind != NULL; i++) {
            bits |= span_is(item.text, run_unusual_faults[i].kind) ? 1u << i : 0;
        }
    }
    return bits;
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
    story->fault_count = read_lines(object, "faults", story->faults, RUN_STORY_FAULTS);
    story->stall_count = read_lines(object, "stalls", story->stalls, RUN_STORY_STALLS);
    story->refusal_count = read_lines(object, "refused", story->refusals, RUN_STORY_REFUSALS);
    story->line_count = read_lines(object, "output", story->lines, RUN_STORY_LINES);
    (void)read_lines(object, "first_error", &story->first_error, 1);
    cli_json_line(object, "kind", story->kind, sizeof(story->kind));
    cli_json_line(object, "frame", story->frame, sizeof(story->frame));
    cli_json_line(object, "decisive", story->decisive, sizeof(story->decisive));
    cli_json_line(object, "servers", story->states, sizeof(story->states));
    cli_json_line(object, "errors", story->errors, sizeof(story->errors));
    (void)read_lines(object, "repeated", &story->repeated, 1);
    read_conflicts(object, story);
    story->event_count = read_lines(object, "events", story->events, RUN_STORY_EVENTS);
    story->other_changes = (uint32_t)cli_json_count(object, "other_changes");
    read_plain_faults(object, story);
    story->unusual = read_unusual(object);
    cli_attack_read(object, &story->attack);
}
