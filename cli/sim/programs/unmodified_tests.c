/* unmodified_tests.c - finds the test commands in the folder of NAME.tests, and names the mistakes
 * that would keep one of them from running (docs/simulate/templates.md). */
#include "cli/sim/programs/unmodified.h"

#include "base/nearest.h"
#include "base/strings.h"
#include "command/command.h"
#include "sim/layers/layers.h"
#include "sim/templates/templates_list.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define COMMANDS_MAX 500u /* of one entry */
#define NAME_BYTES   100u
#define NAME_SIGNS   "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.+"
#define HELPER       "helper_"
#define MANUAL       " (docs/simulate/templates.md)"

struct listing {
    const char *place;
    char **words; /* the folder, the commands, and NULL */
    uint32_t count;
};

__attribute__((format(printf, 3, 4))) static bool refuse(const struct listing *listing,
                                                         const char *path, const char *format, ...)
{
    char room[2 * PATH_MAX];
    struct text why;
    va_list values;

    text_init(&why, room, PATH_MAX);
    text_quoted(&why, span_text(path));
    text_str(&why, ": ");
    va_start(values, format);
    vsnprintf(room + why.len, sizeof(room) - why.len, format, values);
    va_end(values);
    cli_error(listing->place, room);
    return false;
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
    char room[2 * NAME_BYTES];
    struct text shown;

    if (find_intended_prefix(name) != NULL) {
        return refuse(listing, path,
                      "this name has no prefix of a test command; did you mean %s? If it is no "
                      "command, begin its name with " HELPER MANUAL,
                      find_intended_prefix(name));
    }
    text_init(&shown, room, sizeof(room));
    text_quoted(&shown, span_text(name));
    fprintf(cli_message(),
            "%s: note: %s is not run, because its name has no prefix such as parallel_driver_\n",
            listing->place, room);
    return true;
}

static bool take_file(struct listing *listing, const char *template, const char *path)
{
    const char *name = strrchr(path, '/') + 1;
    const char *mistake;

    if (test_kind_of(span_text(name)) == TEST_KINDS) {
        return access(path, X_OK) != 0 || take_other_program(listing, path, name);
    }
    if (!is_plain_name(name) || !is_plain_name(template)) {
        return refuse(listing, path,
                      "the names of a template and of its commands may have up to %u letters, "
                      "digits and signs of _-.+",
                      NAME_BYTES - 1);
    }
    if (access(path, X_OK) != 0) {
        return refuse(listing, path,
                      errno == ENOENT ? "this link leads to no file"
                                      : "this test command is not executable; run chmod +x on it, "
                                        "or begin its name with " HELPER);
    }
    mistake = check_start(path);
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
static int is_listed(const struct dirent *entry)
{
    const char *name = entry->d_name;

    return name[0] != '.' && name[strlen(name) - 1] != '~' &&
           strncmp(name, HELPER, strlen(HELPER)) != 0;
}

static int order_names(const struct dirent **one, const struct dirent **other)
{
    return strcmp((*one)->d_name, (*other)->d_name);
}

/* Take the files of the folder, or with `deeper` those of its subfolders. */
static bool take_folder(struct listing *listing, const char *folder, bool deeper)
{
    struct dirent **entries;
    const int count = scandir(folder, &entries, is_listed, order_names);
    bool good = true;

    if (count < 0) {
        return refuse(listing, folder, "%s", strerror(errno));
    }
    for (int i = 0; i < count; i++) {
        char path[PATH_MAX];
        struct stat status;
        const int len = snprintf(path, sizeof(path), "%s/%s", folder, entries[i]->d_name);
        const bool is_folder = stat(path, &status) == 0 && S_ISDIR(status.st_mode);

        good = good && (len < PATH_MAX || refuse(listing, folder, "%s", strerror(ENAMETOOLONG)));
        if (good && is_folder == deeper) {
            good = deeper ? take_folder(listing, path, false)
                          : take_file(listing, strrchr(folder, '/') + 1, path);
        }
        free(entries[i]);
    }
    free(entries);
    return good;
}

/* A folder with commands of its own is a single template. */
const char *const *unmodified_list_tests(const char *place, const char *folder)
{
    struct listing listing = {place, calloc(COMMANDS_MAX + 2, sizeof(char *)), 1};
    char *real = listing.words == NULL ? NULL : realpath(folder, NULL);

    if (real == NULL) {
        (void)refuse(&listing, folder, "%s; expected the folder of the test templates",
                     strerror(errno));
        free(listing.words);
        return NULL;
    }
    listing.words[0] = real;
    if (take_folder(&listing, real, false) &&
        (listing.count > 1 || take_folder(&listing, real, true)) &&
        (listing.count > 1 ||
         refuse(&listing, real,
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
    char room[1000];
    struct text why;

    text_init(&why, room, sizeof(room));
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
                line == NULL ? "" : decimal_u64(line->number).at, room);
    }
    return why.len == 0;
}
