#include "sim/templates/templates_list.h"

#include "base/nearest.h"
#include "sim/programs/actions.h"
#include "sim/scenario/param_limits.h"

static bool is_tests_line(const struct scn_line *line)
{
    return line->kind == SCN_SETUP && strcmp(line->setup->name, TESTS_WORD) == 0;
}

const struct scn_line *templates_line(const struct scenario *scenario)
{
    for (uint32_t i = 0; scenario != NULL && i < scenario->line_count; i++) {
        if (is_tests_line(&scenario->lines[i])) {
            return &scenario->lines[i];
        }
    }
    return NULL;
}

/* ---- the commands ---- */

const struct program_command *templates_of_host(const struct scenario *scenario,
                                                const struct scn_name *host)
{
    const struct programs *programs = programs_of(&scenario->traits);
    const struct program_command *own;

    if (host->kind != SCN_NAME_SERVER && host->kind != SCN_NAME_CLIENT) {
        return NULL;
    }
    own = actions_find(programs, PART_TESTS, host->text);
    return own != NULL ? own
                       : actions_find(programs, PART_TESTS,
                                      host->kind == SCN_NAME_CLIENT
                                          ? span_text("client")
                                          : scenario_group_of(scenario, host->text));
}

/* The name in a path that ends at `end`. */
static struct span name_before(const char *path, const char *end)
{
    const char *start = end;

    while (start > path && start[-1] != '/') {
        start--;
    }
    return span_make(start, (size_t)(end - start));
}

bool templates_next(const struct scenario *scenario, struct test_command *command)
{
    command->nth += command->path == NULL ? 0 : 1;
    for (; command->host < scenario->name_count; command->host++, command->nth = 0) {
        const struct program_command *entry =
            templates_of_host(scenario, &scenario->names[command->host]);
        const char *path = entry == NULL ? NULL : entry->words[1 + command->nth];

        if (path != NULL) {
            command->path = path;
            command->name = name_before(path, path + strlen(path));
            command->template = name_before(path, (const char *)command->name.at - 1);
            command->kind = test_kind_of(command->name);
            return true;
        }
    }
    return false;
}

/* ---- the selection ---- */

struct test_selection templates_selection(const struct scenario *scenario)
{
    const struct scn_line *line = templates_line(scenario);

    return line == NULL ? (struct test_selection){0}
                        : (struct test_selection){line->args[TESTS_TEMPLATE].text,
                                                  line->args[TESTS_COMMANDS].text};
}

static bool is_of(struct span template, const struct test_command *command)
{
    return template.len == 0 || span_equal(template, command->template);
}

static struct nearest find_command(const struct scenario *scenario, struct span template,
                                   struct span name)
{
    struct nearest near;

    nearest_init(&near, name);
    for (struct test_command it = {0}; templates_next(scenario, &it);) {
        if (is_of(template, &it) && span_equal(it.name, name)) {
            return (struct nearest){name, name, 0};
        }
        if (is_of(template, &it)) {
            nearest_try_span(&near, it.name);
        }
    }
    return near;
}

/* The first of the selected commands that the template lacks; its `word` is empty if there is
 * none. */
static struct nearest find_missing(const struct scenario *scenario, struct test_selection selection)
{
    for (struct span name; (name = param_next_word(&selection.commands)).len > 0;) {
        const struct nearest near = find_command(scenario, selection.template, name);

        if (!span_equal(near.best, name)) {
            return near;
        }
    }
    return (struct nearest){0};
}

/* In alphabetical order. */
static struct span template_after(const struct scenario *scenario, struct span after)
{
    struct span next = {0};

    for (struct test_command it = {0}; templates_next(scenario, &it);) {
        if (span_compare(it.template, after) > 0 &&
            (next.len == 0 || span_compare(it.template, next) < 0)) {
            next = it.template;
        }
    }
    return next;
}

struct span templates_next_template(const struct scenario *scenario,
                                    struct test_selection selection, struct span after)
{
    do {
        after = template_after(scenario, after);
    } while (
        after.len > 0 &&
        ((selection.template.len > 0 && !span_equal(after, selection.template)) ||
         find_missing(scenario, (struct test_selection){after, selection.commands}).word.len > 0));
    return after;
}

struct span templates_next_name(const struct scenario *scenario, struct span template,
                                struct span after)
{
    struct span next = {0};

    for (struct test_command it = {0}; templates_next(scenario, &it);) {
        if (span_equal(it.template, template) && test_stage_of(it.kind) == STAGE_WORKLOAD &&
            span_compare(it.name, after) > 0 &&
            (next.len == 0 || span_compare(it.name, next) < 0)) {
            next = it.name;
        }
    }
    return next;
}

bool templates_name(struct test_selection selection, struct span command)
{
    struct span name;

    do {
        name = param_next_word(&selection.commands);
    } while (name.len > 0 && !span_equal(name, command));
    return name.len > 0;
}

bool templates_allow(struct test_selection selection, const struct test_command *command)
{
    struct span rest = selection.commands;
    bool names_stage = false;

    for (struct span name; (name = param_next_word(&rest)).len > 0;) {
        names_stage =
            names_stage || (test_kind_of(name) != TEST_KINDS &&
                            test_stage_of(test_kind_of(name)) == test_stage_of(command->kind));
    }
    return is_of(selection.template, command) &&
           (!names_stage || templates_name(selection, command->name));
}

uint32_t templates_sheltered_servers(const struct scenario *scenario)
{
    const struct scn_line *line = templates_line(scenario);
    uint32_t count = 0;

    for (uint32_t i = 0; i < scenario->name_count; i++) {
        if (scenario->names[i].kind == SCN_NAME_SERVER &&
            templates_of_host(scenario, &scenario->names[i]) != NULL) {
            count++;
        }
    }
    return line == NULL || line->args[TESTS_HOST_FAULTS].number == 0 ? count : 0;
}

/* ---- mistakes ---- */

static void put_name(const char *before, struct span name, struct text *why)
{
    text_str(why, before);
    text_quoted(why, name);
}

static bool has_workload(const struct scenario *scenario, struct span template)
{
    for (struct test_command it = {0}; templates_next(scenario, &it);) {
        if (is_of(template, &it) && test_stage_of(it.kind) == STAGE_WORKLOAD) {
            return true;
        }
    }
    return false;
}

static void explain_selection(const struct scenario *scenario, struct test_selection selection,
                              struct text *why)
{
    const struct nearest missing = find_missing(scenario, selection);

    if (!has_workload(scenario, selection.template)) {
        const char *before = "; the templates are ";

        put_name("no host has the template ", selection.template, why);
        for (struct span it = {0}; (it = template_after(scenario, it)).len > 0; before = ", ") {
            put_name(before, it, why);
        }
    } else if (missing.word.len == 0) {
        text_str(why, "no template has all of these commands, and a run uses only one template");
    } else {
        put_name(selection.template.len == 0 ? "no template has the command "
                                             : "the template has no command ",
                 missing.word, why);
        if (nearest_found(&missing)) {
            put_name("; did you mean ", missing.best, why);
            text_char(why, '?');
        }
    }
}

bool templates_fit(const struct scenario *scenario, struct text *why)
{
    const struct test_selection selection = templates_selection(scenario);

    for (uint32_t i = 0; i < scenario->line_count; i++) {
        if (is_tests_line(&scenario->lines[i]) && &scenario->lines[i] != templates_line(scenario)) {
            text_str(why, "a file can have only one line that begins with " TESTS_WORD);
            return false;
        }
    }
    if (template_after(scenario, (struct span){0}).len == 0) {
        text_str(why, "no host has test commands; service=tests needs an entry such as "
                      "node.tests = FOLDER, or client.tests = FOLDER with a line `client c1`");
        return false;
    }
    for (struct span it = {0}; (it = template_after(scenario, it)).len > 0;) {
        if (!has_workload(scenario, it)) {
            put_name("the template ", it, why);
            text_str(why, " needs a command that begins with parallel_driver_, serial_driver_, "
                          "singleton_driver_ or anytime_");
            return false;
        }
    }
    if (templates_next_template(scenario, selection, (struct span){0}).len == 0) {
        explain_selection(scenario, selection, why);
        return false;
    }
    return true;
}
