/* replay.c - runs a draft with `terrarium sim run`, exactly as its user will. */
#define _GNU_SOURCE /* memfd_create */
#include "base/json.h"
#include "cli/incident/plan.h"
#include "command/command.h"
#include "command/files.h"
#include "command/spawn.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

constexpr uint32_t DRAFTS_MAX = 4;

/* Returns 0 or an errno. The exit code does not matter, since missed expectations change it. */
static int run_simulator(const char *scenario, const char *servers, int output)
{
    char self[PATH_MAX];
    char program[PATH_MAX + 16];
    const char *words[] = {self,
                           "sim",
                           "run",
                           "--json",
                           "--no-strict",
                           scenario,
                           servers == nullptr ? nullptr : "--program",
                           program,
                           nullptr};
    posix_spawn_file_actions_t actions;
    pid_t child = 0;
    int error;

    if (realpath("/proc/self/exe", self) == nullptr) {
        return ENOENT;
    }
    snprintf(program, sizeof program, "servers=%s", servers == nullptr ? "" : servers);
    error = posix_spawn_file_actions_init(&actions);
    if (error == 0) {
        error = posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
        error = error != 0 ? error : cli_spawn(&child, &actions, (char *const *)(uintptr_t)words);
        posix_spawn_file_actions_destroy(&actions);
    }
    while (error == 0 && waitpid(child, nullptr, 0) < 0 && errno == EINTR) {
    }
    return error;
}

/* Returns the first line of the output, or null after an error. The caller frees it. */
static char *run_text(struct span text, const char *servers)
{
    const char *folder = getenv("TMPDIR");
    char path[PATH_MAX];
    FILE *output = incident_need(fdopen(memfd_create("replay", MFD_CLOEXEC), "r"));
    char *line = nullptr;
    size_t room = 0;
    int error;
    int fd;

    snprintf(path, sizeof path, "%s/terrarium-draft-XXXXXX.scn",
             folder == nullptr ? P_tmpdir : folder);
    fd = mkstemps(path, (int)strlen(".scn"));
    error =
        fd >= 0 && cli_write_all(fd, text) ? run_simulator(path, servers, fileno(output)) : errno;
    if (fd >= 0) {
        close(fd);
        unlink(path);
    }
    if (error != 0 || fseek(output, 0, SEEK_SET) != 0 || getline(&line, &room, output) <= 0) {
        cli_error(error != 0 ? path : "incident",
                  error != 0 ? strerror(error)
                             : "the simulator could not run the draft (see above)");
        free(line);
        line = nullptr;
    }
    fclose(output);
    return line;
}

/* ---- the results ---- */

/* "12.345678" */
static int64_t ms_of(struct span seconds)
{
    int64_t us = 0;

    for (size_t i = 0; i < seconds.len && us < INT64_MAX / 100; i++) {
        us = seconds.at[i] == '.' ? us : us * 10 + (seconds.at[i] - '0');
    }
    return us / 1000;
}

static void take_expectation(struct plan *plan, const struct json_value *expectation)
{
    const struct json_value line = json_member(expectation, "line");
    int64_t number = 0;

    (void)json_number(&line, &number);
    for (uint32_t i = 0; i < plan->goals.count; i++) {
        struct goal *goal = &plan->goals.at[i];

        if (goal->line == number) {
            goal->is_reproduced = span_is(json_member(expectation, "verdict").text, "held");
            goal->replay_ms = plan->zero_ms + ms_of(json_member(expectation, "at").text);
        }
    }
}

static void take_finding(struct plan *plan, const struct json_value *finding)
{
    const struct span kind = json_member(finding, "kind").text;
    const struct span check = json_member(finding, "check").text;
    const struct span why = json_member(finding, "why").text;

    if (!span_is(kind, "expectation") && !span_is(kind, "progress") && check.len > 0) {
        snprintf(plan->violation, sizeof plan->violation, "%.*s: %.*s", (int)check.len,
                 (const char *)check.at, (int)why.len, (const char *)why.at);
    }
}

static void take_results(struct plan *plan, struct span line)
{
    struct json_reader run;
    struct json_value value;
    struct span key;

    plan->violation[0] = '\0';
    for (uint32_t i = 0; i < plan->goals.count; i++) {
        plan->goals.at[i].is_reproduced = false;
    }
    json_open_line(&run, text_trim(line));
    while (json_next_member(&run, &key, &value)) {
        struct json_reader list;

        if (!span_is(key, "expectations") && !span_is(key, "findings")) {
            continue;
        }
        json_open(&list, &value);
        for (struct json_value item; json_next_item(&list, &item);) {
            (span_is(key, "findings") ? take_finding : take_expectation)(plan, &item);
        }
    }
}

/* ---- the drafts ---- */

/* A wrong leader changes all that follows, so it comes first. False: no assumption is left. */
static bool assume_more(const struct incident *incident, struct plan *plan)
{
    bool has_changed = false;

    for (uint32_t i = 0; i < plan->goals.count; i++) {
        struct goal *goal = &plan->goals.at[i];

        if (goal->is_reproduced) {
            continue;
        }
        if (goal->kind == GOAL_LEADER && goal->assumptions == 0 && !has_changed) {
            goal->assumptions = 1;
            return true;
        }
        if (goal->kind == GOAL_EXPIRY && goal->assumptions < 2) {
            goal->assumptions =
                goal->assumptions == 0 && plan_find_cause(incident, goal->session) != nullptr ? 1
                                                                                              : 2;
            has_changed = true;
        } else if (goal->kind == GOAL_SURVIVOR && goal->assumptions == 0) {
            goal->assumptions = 1;
            has_changed = true;
        }
    }
    return has_changed;
}

static void write_text(const struct incident *incident, struct plan *plan, struct bytes *text)
{
    char *at = nullptr;
    size_t len = 0;
    FILE *out = incident_need(open_memstream(&at, &len));

    draft_write(incident, plan, out);
    fclose(out);
    bytes_clear(text);
    bytes_raw(text, at, len);
    free(at);
}

bool replay_draft(struct incident *incident, struct plan *plan, const char *servers,
                  struct bytes *text)
{
    const size_t goal_bytes = plan->goals.count * sizeof(struct goal);
    struct goal *best_goals = incident_need(malloc(goal_bytes + 1));
    struct plan best = {};
    uint32_t most = 0;

    for (uint32_t draft = 1; draft <= DRAFTS_MAX && (draft == 1 || assume_more(incident, plan));
         draft++) {
        char *line;

        if (servers != nullptr) {
            fprintf(cli_message(), "running draft %u of at most %u on %s\n", draft, DRAFTS_MAX,
                    servers);
        }
        write_text(incident, plan, text);
        line = run_text(bytes_span(text), servers);
        if (line == nullptr) {
            break;
        }
        take_results(plan, span_text(line));
        free(line);
        plan->has_run = true;
        if (draft == 1 || plan_count_reproduced(plan) > most) {
            most = plan_count_reproduced(plan);
            best = *plan;
            for (uint32_t i = 0; i < plan->goals.count; i++) {
                best_goals[i] = plan->goals.at[i];
            }
        }
    }
    if (plan->has_run) {
        *plan = best;
        for (uint32_t i = 0; i < plan->goals.count; i++) {
            plan->goals.at[i] = best_goals[i];
        }
        write_text(incident, plan, text);
    }
    free(best_goals);
    return plan->has_run;
}
