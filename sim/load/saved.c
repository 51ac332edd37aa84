#include "sim/load/saved.h"

#include "command/command.h"
#include "sim/inspect/checker.h"
#include "sim/load/host.h"
#include "sim/load/options.h"
#include "sim/programs/programs.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

#define NEEDS "# The replay needs: "
#define RATE  "# Other seeds that fail in the same way: "

/* With this many failures to be expected, a bug that is still there shows in 95 % of all tries. */
#define FAILURES_EXPECTED 3u
#define SEEDS_LEAST       10u
#define SEEDS_UNMEASURED  100u

struct span saved_comment(const struct scenario *scenario, const char *start)
{
    const size_t len = strlen(start);

    for (uint32_t i = 0; i < scenario->line_count && scenario->lines[i].kind == SCN_BLANK; i++) {
        const struct span comment = text_trim(scenario->lines[i].comment);

        if (comment.len > len && memcmp(comment.at, start, len) == 0) {
            return span_make(comment.at + len, comment.len - len);
        }
    }
    return span_text("");
}

static struct span take_word(struct span *rest)
{
    struct span word = span_make(rest->at, 0);

    while (word.len < rest->len && strchr(" ,.", rest->at[word.len]) == NULL) {
        word.len++;
    }
    *rest = word.len == rest->len
                ? span_text("")
                : text_trim(span_make(rest->at + word.len + 1, rest->len - word.len - 1));
    return word;
}

/* ---- what it needs ---- */

void saved_put_needs(FILE *out, const struct scenario *scenario)
{
    const struct programs *programs = programs_of(&scenario->traits);
    bool any = false;

    for (uint32_t i = 0; i < programs->count; i++) {
        if (cli_host.programs->runs(scenario, i)) {
            fprintf(out, "%s--program %s", any ? ", " : NEEDS, programs->commands[i].name);
            any = true;
        }
    }
    if (checker_command() != NULL) {
        fprintf(out, "%s--check", any ? ", " : NEEDS);
        any = true;
    }
    fputs(any ? ".\n" : "", out);
}

bool saved_has_needs(const struct scenario *scenario)
{
    return saved_comment(scenario, NEEDS).len > 0;
}

bool saved_path(const char *file, const char *ending, char *path, size_t room)
{
    const size_t len = strlen(file);

    return len > 4 && strcmp(file + len - 4, ".scn") == 0 &&
           (size_t)snprintf(path, room, "%.*s%s", (int)len - 4, file, ending) < room;
}

static bool find_programs(const char *file, char path[PATH_MAX])
{
    return saved_path(file, ".programs", path, PATH_MAX) && access(path, R_OK) == 0;
}

static bool refuse_without(const struct scenario *scenario, struct span name)
{
    char path[PATH_MAX];
    char room[2 * PATH_MAX];
    struct text why;

    text_init(&why, room, sizeof(room));
    text_str(&why, "this saved finding needs --program ");
    text_quoted(&why, name);
    text_str(&why, "=COMMAND");
    if (find_programs(scenario->file, path)) {
        text_str(&why, "; for the commands with which it was found, add --programs ");
        cli_shell_word(&why, path);
    }
    cli_error(scenario->file, room);
    return false;
}

bool saved_needs_are_met(const struct scenario *scenario)
{
    struct span rest = saved_comment(scenario, NEEDS);

    while (rest.len > 0) {
        const struct span word = take_word(&rest);

        if (span_is(word, "--check") && checker_command() == NULL) {
            cli_error(scenario->file, "this finding was saved with a checker, and may pass without "
                                      "it; add --check COMMAND");
            return false;
        }
        if (span_is(word, "--program")) {
            const struct span name = take_word(&rest);

            if (programs_find(programs_of(&scenario->traits), name) == NULL) {
                return refuse_without(scenario, name);
            }
        }
    }
    return true;
}

void saved_put_command(const char *file, struct text *command)
{
    const struct programs *programs = cli_traits().programs;
    char path[PATH_MAX];

    if (programs->count == 0 || !cli_host.programs->has_saved_commands(file) ||
        !find_programs(file, path)) {
        text_format(command, "%s ", cli_again("run"));
        cli_shell_word(command, file);
        return;
    }
    text_format(command, "%srun ", cli_program.sim);
    cli_shell_word(command, file);
    text_str(command, " --programs ");
    cli_shell_word(command, path);
    if (programs->memory_mib != PROGRAM_MEMORY_MIB) {
        text_format(command, " --program-memory %llu", (unsigned long long)programs->memory_mib);
    }
    for (uint32_t i = 0; i < programs->accepted_count; i++) {
        text_str(command, " --accept-unsupported ");
        cli_shell_word(command, programs->accepted[i]);
    }
    if (checker_command() != NULL) {
        text_str(command, " --check ");
        cli_shell_word(command, checker_command());
    }
}

/* ---- what it gives ---- */

void saved_put_rate(FILE *out, uint32_t failures, uint32_t seeds)
{
    if (seeds > 0) {
        fprintf(out, RATE "%u of %u.\n", failures, seeds);
    }
}

static void note_luck(const struct scenario *scenario, uint64_t seed)
{
    struct span rest = saved_comment(scenario, RATE);
    uint64_t failures = 0;
    uint64_t seeds = 0;
    uint64_t enough = SEEDS_UNMEASURED;
    char room[CLI_TESTED_BYTES + PATH_MAX];
    struct text note;

    text_init(&note, room, sizeof(room));
    text_str(&note,
             "note: this pass may only be luck, because the finding depends on its schedule");
    if (text_parse_u64(take_word(&rest), &failures) == ERR_OK && span_is(take_word(&rest), "of") &&
        text_parse_u64(take_word(&rest), &seeds) == ERR_OK && failures <= seeds && seeds < 10000) {
        /* The sample is small, so assume half of its rate. */
        enough = 2ull * FAILURES_EXPECTED * seeds / (failures == 0 ? 1 : failures);
        text_format(&note, " (%u of %u other seeds failed when it was saved)", (unsigned)failures,
                    (unsigned)seeds);
    }
    if (seed == 0 && failures == seeds) {
        return;
    }
    text_format(&note, "; to confirm a fix, run: %s ", cli_again("run"));
    cli_shell_word(&note, scenario->file);
    text_format(&note, " --seeds 1..%u", (unsigned)(enough < SEEDS_LEAST ? SEEDS_LEAST : enough));
    cli_error(scenario->file, room);
}

bool saved_is_compared(const struct scenario *scenario)
{
    return scenario->traits.has_commands && saved_comment(scenario, SAVED_FINGERPRINT).len > 0;
}

void saved_compare(const struct scenario *scenario, const struct saved_replay *replay)
{
    struct span rest = saved_comment(scenario, SAVED_FINGERPRINT);
    uint64_t saved;

    if (!saved_is_compared(scenario) || text_parse_hex(take_word(&rest), &saved) != ERR_OK) {
        return;
    }
    if (saved != replay->fingerprint) {
        fprintf(cli_message(),
                "%s: note: this replay differs from the saved run: its fingerprint is %016llx "
                "instead of %016llx\n",
                scenario->file, (unsigned long long)replay->fingerprint, (unsigned long long)saved);
    }
    if (replay->passed) { /* the saved run has failed, so some dependency has changed */
        note_luck(scenario, replay->seed);
    }
}
