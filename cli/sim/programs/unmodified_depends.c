/* unmodified_depends.c - records what the replay of a saved finding depends on, in NAME.depends
 * next to NAME.scn, and reports what has changed since. Nothing in that file is ever executed. */
#define _GNU_SOURCE /* FNM_EXTMATCH */
#include "cli/sim/programs/unmodified.h"

#include "base/ensure.h"
#include "base/hash.h"
#include "base/strings.h"
#include "command/command.h"
#include "command/files.h"
#include "sim/inspect/folder.h"
#include "sim/load/file_hash.h"
#include "sim/load/saved.h"
#include "sim/runner/runner.h"
#include "sim/support/masks.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>

#ifdef __x86_64__
#include "sim/programs/kernel/kernel.h"
#include "sim/programs/tracer/tracer.h"
#endif

#define SHOWN_MAX  8u
#define FACT_BYTES 4200u
#define LINE_BYTES (FACT_BYTES + 40u)

#define EXAMINED_BYTES_MAX (4 << 20) /* of a larger file, only the size counts */

#define RDRAND_LINE  "rdrand visible"
#define HEADER_START "# An exact replay depends on these."
#define LOG_START    "+([0-9]).[0-9][0-9][0-9][0-9][0-9][0-9] *"

/* X(NAME, the first words of its line, what differs). The last ones are the variables that
 * unmodified_commands.c passes on. */
#define FACT_MAP(X)                                     \
    X(TERRARIUM, "terrarium", "another Terrarium")      \
    X(PROCESSOR, "processor", "another processor")      \
    X(OPTIONS, "options", "other options")              \
    X(LINUX, "linux", "another Linux")                  \
    X(USER, "user", "another user and group")           \
    X(FOLDER, "directory", "another working directory") \
    X(PATH, "variable PATH", "another PATH")            \
    X(HOME, "variable HOME", "another HOME")            \
    X(JAVA_HOME, "variable JAVA_HOME", "another JAVA_HOME")
enum fact {
#define X(name, key, other) FACT_##name,
    FACT_MAP(X)
#undef X
    FACTS
};
static const struct {
    const char *key, *other;
} facts[] = {
#define X(name, key, other) {key, other},
    FACT_MAP(X)
#undef X
};
static struct paths {
    char **at;
    size_t count, room;
} opened, examined;
static uint32_t watchers; /* a first start is watched within the run that needs it */
static struct timespec watched_since;

static bool path_of(const struct scenario *scenario, const char *ending, char path[PATH_MAX])
{
    return saved_path(scenario->file, ending, path, PATH_MAX);
}

static void processor_name(char value[FACT_BYTES])
{
    FILE *file = fopen("/proc/cpuinfo", "re");
    char line[256];

    while (file != NULL && value[0] == 0 && fgets(line, sizeof(line), file) != NULL) {
        (void)sscanf(line, "model name : %200[^\n]", value);
    }
    if (file != NULL) {
        fclose(file);
    }
}

static void fact_get(uint32_t fact, char value[FACT_BYTES])
{
    struct utsname names;
    const char *text = NULL;

    value[0] = 0;
    if (fact == FACT_TERRARIUM) {
        text = cli_program.commit;
    } else if (fact == FACT_PROCESSOR) {
        processor_name(value);
    } else if (fact == FACT_OPTIONS) {
        text = unmodified_programs.options();
    } else if (fact == FACT_LINUX) {
        text = uname(&names) == 0 ? names.release : NULL;
    } else if (fact == FACT_USER) {
        snprintf(value, FACT_BYTES, "%u:%u", (unsigned)geteuid(), (unsigned)getegid());
    } else if (fact == FACT_FOLDER) {
        text = getcwd(value, FACT_BYTES) == NULL ? "?" : NULL;
    } else {
        text = getenv(strchr(facts[fact].key, ' ') + 1);
        text = text == NULL ? "(not set)" : text;
    }
    if (text != NULL) {
        struct text masked;

        text_init(&masked, value, FACT_BYTES);
        masks_put_text(&masked, span_text(text), text_span);
    }
    for (char *at = value; *at != 0; at++) {
        *at = (char)((unsigned char)*at < ' ' ? '?' : *at);
    }
}

static uint64_t hash_command(const struct program_command *command, uint64_t sum)
{
    uint64_t hash;

    if (command->path != NULL && file_hash(command->path, &hash)) {
        sum = hash_u64(hash, sum);
    }
    for (const char *const *word = command->words; word != NULL && *word != NULL; word++) {
        sum = file_hash(*word, &hash) ? hash_u64(hash, sum) : sum;
    }
    return sum;
}

uint64_t unmodified_hash(void)
{
    uint64_t sum = 0;
    uint64_t hash;

    for (uint32_t i = 0; i < unmodified_programs.given->count; i++) {
        sum = hash_command(&unmodified_programs.given->commands[i], sum);
    }
    for (uint32_t i = 0; i < unmodified_programs.given->part_count; i++) {
        sum = hash_command(&unmodified_programs.given->parts[i].command, sum);
    }
    for (uint32_t i = 0; unmodified_file(i) != NULL; i++) {
        sum = file_hash(unmodified_file(i), &hash) ? hash_u64(hash, sum) : sum;
    }
    return sum;
}

static uint64_t hash_words(const struct program_command *command)
{
    uint64_t hash = hash_bytes(span_text(command->name), 0);

    for (const char *const *word = command->words; word != NULL && *word != NULL; word++) {
        hash = hash_bytes(span_text(*word), hash);
    }
    for (const char *const *word = command->environment; word != NULL && *word != NULL; word++) {
        hash = hash_bytes(span_text(*word), hash);
    }
    return hash;
}

/* Other options may give the same commands, as the saved NAME.programs does. */
static void commands_line(char line[FACT_BYTES])
{
    unsigned long long sum = unmodified_programs.given->memory_mib;

    for (uint32_t i = 0; i < unmodified_programs.given->count; i++) {
        sum += hash_words(&unmodified_programs.given->commands[i]);
    }
    for (uint32_t i = 0; i < unmodified_programs.given->part_count; i++) {
        sum += hash_words(&unmodified_programs.given->parts[i].command);
    }
    snprintf(line, FACT_BYTES, "commands %016llx", sum);
}

static bool folder_hash(const char *path, uint64_t *hash)
{
    DIR *folder = opendir(path);

    *hash = 0;
    if (folder == NULL) {
        return false;
    }
    for (const struct dirent *entry; (entry = readdir(folder)) != NULL;) {
        const struct span name = span_text(entry->d_name);

        *hash += hash_bytes(name, 0); /* the order of a listing depends on the host */
    }
    return closedir(folder) == 0;
}

/* The content stands for the time of modification, which every copy of a project changes. */
static bool status_hash(const char *path, uint64_t *hash)
{
    struct stat status;

    if (stat(path, &status) != 0) {
        return false;
    }
    if (status.st_size > EXAMINED_BYTES_MAX || !file_hash(path, hash)) {
        *hash = S_ISREG(status.st_mode) ? (uint64_t)status.st_size : 0;
    }
    *hash = hash_u64(*hash, status.st_mode & (S_IFMT | S_IXUSR));
    return true;
}

/* ---- saving ---- */

static void paths_sort(struct paths *paths)
{
    size_t left = 0;

    if (paths->count > 0) {
        qsort(paths->at, paths->count, sizeof(*paths->at), name_order);
    }
    for (size_t i = 0; i < paths->count; i++) {
        if (left > 0 && strcmp(paths->at[i], paths->at[left - 1]) == 0) {
            free(paths->at[i]);
        } else {
            paths->at[left++] = paths->at[i];
        }
    }
    paths->count = left;
}

static void paths_add(struct paths *paths, const char *path)
{
    /* Outside the world, a path such as /proc/self/exe would name a file of the simulator. */
    if (strncmp(path, "/proc/", 6) == 0) {
        return;
    }
#ifdef __x86_64__
    if (strchr(path, '\n') != NULL || tracer_replaces(path)) {
        return;
    }
#endif
    if (paths->count == paths->room) {
        paths_sort(paths);
        paths->room = 2 * paths->count + 64;
        paths->at = realloc(paths->at, paths->room * sizeof(*paths->at));
        ENSURE(paths->at != NULL);
    }
    paths->at[paths->count] = strdup(path);
    paths->count += paths->at[paths->count] == NULL ? 0 : 1;
}

static void paths_clear(struct paths *paths)
{
    while (paths->count > 0) {
        free(paths->at[--paths->count]);
    }
}

static void note_path(const char *path)
{
    paths_add(&opened, path);
}

/* Each program has folders of its own in these places. */
static bool is_private(const char *path)
{
    const struct span top = span_make(path, 1 + strcspn(path + 1, "/"));

    return span_is(top, "/tmp") || span_is(top, "/dev") || span_is(top, "/proc") ||
           span_is(top, "/run");
}

static bool is_below(const char *path, const char *folder)
{
    return strncmp(path, folder, strlen(folder)) == 0 && path[strlen(folder)] == '/';
}

/* The programs may have read its earlier content, whose hash is unknown. */
static bool has_changed_meanwhile(const struct stat *status)
{
    const struct timespec *changed = &status->st_ctim;

    return watched_since.tv_sec != 0 && changed->tv_sec <= time(NULL) + 1 &&
           (changed->tv_sec != watched_since.tv_sec ? changed->tv_sec > watched_since.tv_sec
                                                    : changed->tv_nsec > watched_since.tv_nsec);
}

/* Paths below the working directory are relative, so that a project can be moved. Its own listing
 * is left out, because saving a finding changes it. */
static void print_path(FILE *out, const char *folder, const char *path, bool was_opened)
{
    const size_t len = strlen(folder);
    const bool below = len > 1 && is_below(path, folder);
    const char *shown = below ? path + len + 1 : path;
    struct stat status;
    const bool is_file =
        stat(path, &status) == 0 && S_ISREG(status.st_mode) && !is_below(path, "/dev");
    uint64_t hash;

    if (was_opened && file_hash(path, &hash)) {
        hash = is_file && has_changed_meanwhile(&status) ? ~hash : hash;
        fprintf(out, "file %016llx %s\n", (unsigned long long)hash, shown);
    } else if (strcmp(path, folder) == 0 || (!was_opened && is_below(folder, path)) ||
               (!below && is_private(path) && !is_file)) {
        return;
    } else if (was_opened ? folder_hash(path, &hash) : status_hash(path, &hash)) {
        fprintf(out, "%s %016llx %s\n", was_opened ? "names" : "status", (unsigned long long)hash,
                shown);
    } else if (access(path, F_OK) != 0) {
        fprintf(out, "absent %s\n", shown);
    }
}

static void print_files(FILE *out)
{
    char folder[PATH_MAX] = "";

    if (getcwd(folder, sizeof(folder)) == NULL) {
        folder[0] = 0;
    }
    for (uint32_t i = 0; unmodified_file(i) != NULL; i++) {
        char path[PATH_MAX];

        if (realpath(unmodified_file(i), path) != NULL) {
            note_path(path);
        }
    }
    paths_sort(&opened);
    paths_sort(&examined);
    for (size_t i = 0; i < opened.count; i++) {
        print_path(out, folder, opened.at[i], true);
    }
    for (size_t i = 0; i < examined.count && opened.count > 0; i++) {
        if (bsearch(&examined.at[i], opened.at, opened.count, sizeof(*opened.at), name_order) ==
            NULL) {
            print_path(out, folder, examined.at[i], false);
        }
    }
    if (watchers == 0) {
        paths_clear(&opened);
        paths_clear(&examined);
        watched_since = (struct timespec){0};
    }
}

#ifdef __x86_64__
static void note_examined(const char *path)
{
    paths_add(&examined, path);
}
#endif

void unmodified_watch_inputs(void)
{
    if (watchers++ == 0) {
        (void)clock_gettime(CLOCK_REALTIME, &watched_since);
    }
#ifdef __x86_64__
    kernel_reads = note_path;
    kernel_examines = note_examined;
#endif
}

void unmodified_print_inputs(FILE *out)
{
    char value[FACT_BYTES];

    watchers -= watchers > 0 ? 1 : 0;
#ifdef __x86_64__
    kernel_reads = watchers == 0 ? NULL : kernel_reads;
    kernel_examines = watchers == 0 ? NULL : kernel_examines;
#endif
    commands_line(value);
    fprintf(out, "%s\n", value);
    for (uint32_t fact = 0; fact < FACTS; fact++) {
        fact_get(fact, value);
        fprintf(out, "%s %s\n", facts[fact].key, value + strspn(value, " "));
    }
    print_files(out);
}

/* Beside the file of `sim shrink -o`, the user may have a file with the same name. */
static bool is_foreign(const char *path, const char *own_start)
{
    char line[80];

    return cli_first_line(path, line, sizeof(line))
               ? line[0] != 0 && fnmatch(own_start, line, FNM_EXTMATCH) != 0
               : errno != ENOENT;
}

static void save_log(struct run *run)
{
    char path[PATH_MAX];
    char *text = NULL;
    size_t len = 0;
    FILE *out = path_of(run_scenario(run), ".log", path) && !is_foreign(path, LOG_START)
                    ? open_memstream(&text, &len)
                    : NULL;

    if (out != NULL) {
        folder_print_log(run, out);
        if (fclose(out) == 0) {
            (void)cli_write(path, span_make(text, len));
        }
    }
    free(text);
}

void unmodified_save_depends(const struct scenario *scenario, uint64_t seed, bool runs)
{
    struct run *run = unmodified_programs.given->count == 0 ? NULL : run_make(scenario);
    struct run_report report;
    char path[PATH_MAX];
    char *text = NULL;
    size_t len = 0;
    FILE *out =
        run == NULL || !path_of(scenario, ".depends", path) || is_foreign(path, HEADER_START "*")
            ? NULL
            : open_memstream(&text, &len);

    if (out != NULL) {
        fprintf(out, HEADER_START " `terrarium sim run` reports changes.\n");
#ifdef __x86_64__
        if (runs) {
            unmodified_watch_inputs();
            run_play(run, &(struct run_options){.seed = seed, .stop_at_failure = true}, &report);
        }
        fputs(tracer_traps_cpuid() ? "" : RDRAND_LINE "\n", out);
#endif
        unmodified_print_inputs(out);
        if (runs) {
            save_log(run);
        }
        unmodified_save_commands(scenario->file);
        if (fclose(out) == 0 && !cli_replace(path, span_make(text, len))) {
            (void)cli_write(path, span_make(text, len));
        }
    }
    (void)seed;
    (void)report;
    free(text);
    run_drop(run);
}

/* ---- comparing ---- */

/* "KIND HASH PATH". */
static void compare_hash(const char *line, struct text *why)
{
    const struct span kind = span_make(line, strcspn(line, " "));
    const char *path;
    uint64_t saved;
    uint64_t hash;
    bool exists;

    if (strlen(line) <= kind.len + 18 || unmodified_programs.given->count == 0 ||
        text_parse_hex(span_make(line + kind.len + 1, 16), &saved) != ERR_OK) {
        return;
    }
    path = line + kind.len + 18;
    if (span_is(kind, "file") || span_is(kind, "status")) {
        exists = span_is(kind, "file") ? file_hash(path, &hash) : status_hash(path, &hash);
    } else if (span_is(kind, "names")) {
        exists = folder_hash(path, &hash);
    } else {
        return;
    }
    if (!exists || hash != saved) {
        text_quoted(why, span_text(path));
        text_str(why, exists ? " has changed" : " is missing");
    }
}

/* Describe how a line of the file differs from the present; leave `why` empty if it does not. */
static void compare_line(char *line, struct text *why)
{
    char value[FACT_BYTES];

    if (strcmp(line, RDRAND_LINE) == 0) {
        text_str(why,
                 "the processor could not hide RDRAND, whose random numbers a program may use");
    }
    if (strncmp(line, "absent ", 7) == 0 && unmodified_programs.given->count > 0 &&
        access(line + 7, F_OK) == 0) {
        text_quoted(why, span_text(line + 7));
        text_str(why, " is new");
    }
    compare_hash(line, why);
    for (uint32_t fact = 0; fact < FACTS; fact++) {
        size_t len = strlen(facts[fact].key);

        if (strncmp(line, facts[fact].key, len) != 0 || line[len] != ' ') {
            continue;
        }
        fact_get(fact, value);
        if (!span_equal(text_trim(span_text(line + len)), text_trim(span_text(value)))) {
            text_format(why, "it was saved with %s: ", facts[fact].other);
            text_quoted(why, text_trim(span_text(line + len)));
        }
    }
}

/* Copy the line that begins at `at`, and return where the next one begins. */
static size_t take_line(struct span lines, size_t at, char line[LINE_BYTES])
{
    const uint8_t *found = memchr(lines.at + at, '\n', lines.len - at);
    const size_t end = found == NULL ? lines.len : (size_t)(found - lines.at);
    struct text copy;

    text_init(&copy, line, LINE_BYTES);
    text_span(&copy, text_trim(span_make(lines.at + at, end - at)));
    return end + 1;
}

/* The opposite of print_path. Other lines are ignored. */
static void note_line(const char *line)
{
    const struct span kind = span_make(line, strcspn(line, " "));
    const bool was_opened = span_is(kind, "file") || span_is(kind, "names");
    const size_t skipped = kind.len + (span_is(kind, "absent") ? 1 : 18);
    char folder[PATH_MAX] = "";
    char path[PATH_MAX + LINE_BYTES];

    if ((was_opened || span_is(kind, "status") || span_is(kind, "absent")) &&
        strlen(line) > skipped && (line[skipped] == '/' || getcwd(folder, PATH_MAX) != NULL)) {
        snprintf(path, sizeof(path), "%s%s%s", folder, folder[0] == 0 ? "" : "/", line + skipped);
        paths_add(was_opened ? &opened : &examined, path);
    }
}

bool unmodified_has_inputs(struct span list)
{
    char line[LINE_BYTES];
    char buffer[80];
    struct text why;

    commands_line(line);
    if (!span_has_prefix(list, line)) {
        return false;
    }
    text_init(&why, buffer, sizeof(buffer));
    for (size_t at = 0; at < list.len && why.len == 0;) {
        at = take_line(list, at, line);
        compare_line(line, &why);
    }
    for (size_t at = 0; at < list.len && why.len == 0 && watchers > 0;) {
        at = take_line(list, at, line);
        note_line(line);
    }
    return why.len == 0;
}

static bool read_depends(const struct scenario *scenario, char path[PATH_MAX],
                         struct cli_text *file)
{
    return path_of(scenario, ".depends", path) && access(path, R_OK) == 0 &&
           cli_read_text(path, file);
}

bool unmodified_was_saved_with(const struct scenario *scenario, const char *name)
{
    struct cli_text file;
    char path[PATH_MAX];
    char option[FACT_BYTES];
    bool found = false;

    if (!read_depends(scenario, path, &file)) {
        return false;
    }
    snprintf(option, sizeof(option), "--program%s%s", name == NULL ? "s " : " '",
             name == NULL ? "" : name);
    for (size_t at = 0, len = strlen(option); !found && at + len < file.len; at++) {
        found = memcmp(file.at + at, option, len) == 0 &&
                (name == NULL || file.at[at + len] == '=' || file.at[at + len] == '.');
    }
    free(file.at);
    return found;
}

void unmodified_compare_depends(const struct scenario *scenario)
{
    struct cli_text file;
    char path[PATH_MAX];
    char commands[FACT_BYTES];
    bool same_commands = false;
    uint32_t count = 0;

    if (!read_depends(scenario, path, &file)) {
        return;
    }
    commands_line(commands);
    for (size_t at = 0; at < file.len;) {
        char line[LINE_BYTES];
        char buffer[600];
        struct text why;

        at = take_line(span_make(file.at, file.len), at, line);
        text_init(&why, buffer, sizeof(buffer));
        same_commands = same_commands || strcmp(line, commands) == 0;
        if (!same_commands || strncmp(line, "options ", 8) != 0) {
            compare_line(line, &why);
        }
        if (why.len > 0 && count++ < SHOWN_MAX) {
            fprintf(cli_message(), "%s: note: the replay may differ: %s\n", scenario->file, buffer);
        }
    }
    if (count > SHOWN_MAX) {
        fprintf(cli_message(), "%s: note: %u more %s from %s\n", scenario->file, count - SHOWN_MAX,
                count == SHOWN_MAX + 1 ? "file differs" : "files differ", path);
    }
    free(file.at);
}
