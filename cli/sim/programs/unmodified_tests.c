/* unmodified_tests.c - finds the test commands in the folder of NAME.tests, and names the mistakes
 * that would keep one of them from running (docs/your-system/scripts.md). */
#define _GNU_SOURCE
#include "cli/sim/programs/unmodified.h"

#include "base/nearest.h"
#include "base/strings.h"
#include "command/command.h"
#include "sim/layers/layers.h"
#include "sim/templates/templates_list.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define COMMANDS_MAX 500u /* of one entry */
#define NAME_BYTES   100u
#define NAME_SIGNS   "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.+"
#define HELPER       "helper_"
#define MANUAL       " (docs/your-system/scripts.md)"

struct listing {
    const char *place;
    const struct program_host *host;
    char **words; /* the folder, the commands, and NULL */
    uint32_t count;
};

[[gnu::format(printf, 3, 4)]] static bool refuse(const struct listing *listing, const char *path,
                                                 const char *format, ...)
{
    char buffer[2 * PATH_MAX];
    struct text why;
    va_list values;

    text_init(&why, buffer, PATH_MAX);
    text_quoted(&why, span_text(path));
    text_str(&why, ": ");
    va_start(values, format);
    vsnprintf(buffer + why.len, sizeof(buffer) - why.len, format, values);
    va_end(values);
    cli_error(listing->place, buffer);
    return false;
}

/* The file of this machine that the host sees at this path. It is empty if there is none. */
static const char *locate(const struct listing *listing, const char *path, char real[PATH_MAX])
{
    const char *const *copy = host_find_copy(listing->host, path);
    const struct open_how how = {.flags = O_PATH | O_CLOEXEC, .resolve = RESOLVE_IN_ROOT};
    char link[40];
    int root;
    int file;

    if (host_root(listing->host) == NULL) {
        return path;
    }
    if (copy != NULL) {
        snprintf(real, PATH_MAX, "%s%s", copy[0], host_path_below(path, copy[1]));
        return real;
    }
    root = open(host_root(listing->host), O_PATH | O_CLOEXEC);
    file = (int)syscall(SYS_openat2, root, path, &how, sizeof(how));
    snprintf(link, sizeof(link), "/proc/self/fd/%d", file);
    memset(real, 0, PATH_MAX);
    (void)!readlink(link, real, PATH_MAX - 1);
    close(file);
    close(root);
    return real;
}

/* ---- one file ---- */

/* A template may also hold other programs, so only a near miss of a prefix is a mistake. NULL if
 * the name resembles none. */
static const char *find_intended_prefix(const char *name)
{
    char plain[NAME_BYTES] = {0};

    for (size_t i = 0; name[i] != 0 && i + 1 < sizeof(plain); i++) {
        plain[i] = (char)(name[i] == '-' || name[i] == '.' ? '_' : tolower((unsigned char)name[i]));
    }
    for (uint32_t kind = 0; kind < TEST_KINDS; kind++) {
        const char *prefix = test_prefixes[kind];
        const struct span word = span_make(prefix, strlen(prefix) - 1);

        for (size_t len = 1; len <= strlen(plain); len++) {
            const struct span start = span_make(plain, len);

            if ((plain[len] == '_' || plain[len] == 0) &&
                (nearest_distance(start, word) <= 1 + word.len / 7 ||
                 span_equal(start, span_make(prefix, strcspn(prefix, "_"))))) {
                return prefix;
            }
        }
    }
    return strncmp(plain, "driver_", 7) == 0 ? test_prefixes[TEST_PARALLEL] : NULL;
}

/* NULL, or why Linux cannot execute a file with this start. */
static const char *check_start(const char *path)
{
    char start[256] = {0};
    FILE *file = fopen(path, "re");

    if (file == NULL) {
        return NULL; /* a binary need not be readable */
    }
    (void)!fread(start, 1, sizeof(start) - 1, file);
    fclose(file);
    if (strncmp(start, "\xef\xbb\xbf", 3) == 0) {
        return "it begins with a byte order mark, which hides its #! line; save it without one";
    }
    if (strncmp(start, "#!", 2) != 0) {
        return strncmp(start, "\177ELF", 4) == 0 ? NULL
                                                 : "it is neither a program nor a script with a "
                                                   "first line such as #!/bin/sh";
    }
    return start[strcspn(start, "\r\n")] == '\r'
               ? "its #! line ends with a carriage return; save it with Unix line ends"
               : NULL;
}

static bool is_plain_name(const char *name)
{
    return name[strspn(name, NAME_SIGNS)] == 0 && strlen(name) < NAME_BYTES;
}

static bool take_other_program(const struct listing *listing, const char *path, const char *name)
{
    char buffer[2 * NAME_BYTES];
    struct text shown;

    if (find_intended_prefix(name) != NULL) {
        return refuse(listing, path,
                      "this name has no prefix of a test command; did you mean %s? If it is no "
                      "command, begin its name with " HELPER MANUAL,
                      find_intended_prefix(name));
    }
    text_init(&shown, buffer, sizeof(buffer));
    text_quoted(&shown, span_text(name));
    fprintf(cli_message(),
            "%s: note: %s is not run, because its name has no prefix such as parallel_driver_\n",
            listing->place, buffer);
    return true;
}

static bool take_file(struct listing *listing, const char *template, const char *path)
{
    const char *name = strrchr(path, '/') + 1;
    char buffer[PATH_MAX];
    const char *real = locate(listing, path, buffer);
    const char *mistake;

    if (test_kind_of(span_text(name)) == TEST_KINDS) {
        return access(real, X_OK) != 0 || take_other_program(listing, path, name);
    }
    if (!is_plain_name(name) || !is_plain_name(template)) {
        return refuse(listing, path,
                      "the names of a template and of its commands may have up to %u letters, "
                      "digits and signs of _-.+",
                      NAME_BYTES - 1);
    }
    if (access(real, X_OK) != 0) {
        return refuse(listing, path,
                      errno == ENOENT ? "this link leads to no file"
                                      : "this test command is not executable; run chmod +x on it, "
                                        "or begin its name with " HELPER);
    }
    mistake = check_start(real);
    if (mistake != NULL) {
        return refuse(listing, path, "%s", mistake);
    }
    if (listing->count > COMMANDS_MAX) {
        return refuse(listing, listing->words[0], "there may be at most %u test commands",
                      COMMANDS_MAX);
    }
    listing->words[listing->count] = strdup(path);
    return listing->words[listing->count++] != NULL || refuse(listing, path, "out of memory");
}

/* ---- folders ---- */

/* Editors keep hidden files, and copies that end with ~. */
static bool is_listed(const char *name)
{
    return name[0] != '.' && name[strlen(name) - 1] != '~' &&
           strncmp(name, HELPER, strlen(HELPER)) != 0;
}

static void consider(struct span name, const char *after, char next[NAME_MAX + 1])
{
    if (name.len > 0 && name.len <= NAME_MAX && span_compare(name, span_text(after)) > 0 &&
        (next[0] == 0 || span_compare(name, span_text(next)) < 0)) {
        snprintf(next, NAME_MAX + 1, "%.*s", (int)name.len, (const char *)name.at);
    }
}

static int order_names(const struct dirent **one, const struct dirent **other)
{
    return strcmp((*one)->d_name, (*other)->d_name);
}

/* Replace the name by the next one in the folder, to which the entry `copy` can add. `first` is the
 * next of the folder's own entries, or NULL. Returns false after the last name. */
static bool advance(const struct listing *listing, const char *folder, const struct dirent *first,
                    char name[NAME_MAX + 1])
{
    char next[NAME_MAX + 1] = "";

    consider(span_text(first == NULL ? "" : first->d_name), name, next);
    for (const char *const *copy = host_entry(listing->host, PART_COPY); *copy != NULL; copy += 2) {
        const char *rest = host_path_below(copy[1], folder);

        if (rest != NULL && rest[0] != 0) {
            consider(span_make(rest + 1, strcspn(rest + 1, "/")), name, next);
        }
    }
    memcpy(name, next, sizeof(next));
    return name[0] != 0;
}

static bool is_folder(const struct listing *listing, const char *path)
{
    char buffer[PATH_MAX];
    struct stat status;

    for (const char *const *copy = host_entry(listing->host, PART_COPY); *copy != NULL; copy += 2) {
        if (host_path_below(copy[1], path) != NULL && strcmp(copy[1], path) != 0) {
            return true;
        }
    }
    return stat(locate(listing, path, buffer), &status) == 0 && S_ISDIR(status.st_mode);
}

/* Take the files of the folder, or with `deeper` those of its subfolders. */
// NOLINTNEXTLINE(misc-no-recursion): it has two levels
static bool take_folder(struct listing *listing, const char *folder, bool deeper)
{
    char path[PATH_MAX];
    char name[NAME_MAX + 1] = "";
    struct dirent **entries = NULL;
    const int count = scandir(locate(listing, folder, path), &entries, NULL, order_names);
    bool good = count >= 0 || errno == ENOENT || refuse(listing, folder, "%s", strerror(errno));

    for (int i = 0; good && advance(listing, folder, i < count ? entries[i] : NULL, name);) {
        i += i < count && strcmp(entries[i]->d_name, name) == 0 ? 1 : 0;
        good = snprintf(path, sizeof(path), "%s/%s", folder, name) < PATH_MAX ||
               refuse(listing, folder, "%s", strerror(ENAMETOOLONG));
        if (good && is_listed(name) && is_folder(listing, path) == deeper) {
            good = deeper ? take_folder(listing, path, false)
                          : take_file(listing, strrchr(folder, '/') + 1, path);
        }
    }
    for (int i = 0; i < count; i++) {
        free(entries[i]);
    }
    free(entries);
    return good;
}

static char *find_top(const struct listing *listing, const char *folder)
{
    char *top = host_root(listing->host) == NULL ? realpath(folder, NULL) : strdup(folder);

    for (size_t len = top == NULL ? 0 : strlen(top); len > 1 && top[len - 1] == '/';) {
        top[--len] = 0;
    }
    if (top == NULL || top[0] != '/' || !is_folder(listing, top)) {
        (void)refuse(listing, folder,
                     "expected the folder of the test templates, but %s has no such folder",
                     host_root(listing->host) == NULL ? "this machine" : "the root");
        free(top);
        return NULL;
    }
    return top;
}

/* A folder with commands of its own is a single template. */
const char *const *unmodified_list_tests(const char *place, const char *folder,
                                         const struct program_host *host)
{
    struct listing listing = {place, host, calloc(COMMANDS_MAX + 2, sizeof(char *)), 1};
    char *top = listing.words == NULL ? NULL : find_top(&listing, folder);

    if (top == NULL) {
        free(listing.words);
        return NULL;
    }
    listing.words[0] = top;
    if (take_folder(&listing, top, false) &&
        (listing.count > 1 || take_folder(&listing, top, true)) &&
        (listing.count > 1 ||
         refuse(&listing, top,
                "neither this folder nor its subfolders have a test command, such as "
                "main/parallel_driver_write" MANUAL))) {
        return (const char *const *)listing.words;
    }
    while (listing.count > 0) {
        free(listing.words[--listing.count]);
    }
    free(listing.words);
    return NULL;
}

/* ---- the scenario ---- */

bool unmodified_tests_fit(const struct scenario *scenario, const struct programs *programs)
{
    const struct scn_line *line = templates_line(scenario);
    char buffer[1000];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    if (layers_have(scenario->guest, LAYER_TEMPLATES)) {
        (void)templates_fit(scenario, &why);
    }
    for (uint32_t i = 0;
         !layers_have(scenario->guest, LAYER_TEMPLATES) && why.len == 0 && i < programs->part_count;
         i++) {
        if (programs->parts[i].kind == PART_TESTS) {
            text_format(&why,
                        "%s.tests has no effect, because the cluster line lacks service=tests",
                        programs->parts[i].command.name);
        }
    }
    if (why.len > 0) {
        fprintf(cli_message(), "%s%s%s: %s" MANUAL "\n", scenario->file, line == NULL ? "" : ":",
                line == NULL ? "" : decimal_u64(line->number).at, buffer);
    }
    return why.len == 0;
}
