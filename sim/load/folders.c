#define _GNU_SOURCE /* tdestroy */
#include "sim/load/folders.h"

#include "base/strings.h"
#include "command/command.h"
#include "command/files.h"
#include "sim/load/guests.h"
#include "sim/load/shipped.h"
#include "sim/scenario/scenario.h"

#include <dirent.h>
#include <errno.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

static bool refuse(const char *path, const char *why)
{
    cli_error(path, why);
    return false;
}

static bool append(struct cli_files *files, const char *path, bool in_folder)
{
    if ((files->count & (files->count - 1)) == 0) { /* full: the capacity is a power of two */
        size_t capacity = files->count == 0 ? 1 : (size_t)files->count * 2;
        char **paths = realloc(files->paths, capacity * sizeof(char *));
        bool *flags = realloc(files->in_folder, capacity * sizeof(bool));

        files->paths = paths == NULL ? files->paths : paths;
        files->in_folder = flags == NULL ? files->in_folder : flags;
        if (paths == NULL || flags == NULL) {
            return refuse(path, "out of memory");
        }
    }
    files->paths[files->count] = strdup(path);
    if (files->paths[files->count] == NULL) {
        return refuse(path, "out of memory");
    }
    files->in_folder[files->count++] = in_folder;
    return true;
}

void cli_files_drop(struct cli_files *files)
{
    for (uint32_t i = 0; i < files->count; i++) {
        free(files->paths[i]);
    }
    free(files->paths);
    free(files->in_folder);
    *files = (struct cli_files){0};
}

/* ---- reading folders ---- */

struct walk {
    struct cli_files *files;
    struct cli_files folders; /* those that are still to be read come last */
    void *seen;               /* the struct stat of each folder, in a tree of <search.h> */
};

static int identity_order(const void *a, const void *b)
{
    const struct stat *left = a;
    const struct stat *right = b;

    if (left->st_dev != right->st_dev) {
        return left->st_dev < right->st_dev ? -1 : 1;
    }
    return left->st_ino < right->st_ino ? -1 : left->st_ino > right->st_ino;
}

/* Queue a folder, unless another path has already led to it. */
static bool folder_queue(struct walk *walk, const char *path, const struct stat *status)
{
    struct stat *copy;

    if (tfind(status, &walk->seen, identity_order) != NULL) {
        return true;
    }
    copy = malloc(sizeof(*copy));
    if (copy != NULL) {
        *copy = *status;
    }
    if (copy == NULL || tsearch(copy, &walk->seen, identity_order) == NULL) {
        free(copy);
        return refuse(path, "out of memory");
    }
    return append(&walk->folders, path, true);
}

static bool entry_add(struct walk *walk, const char *folder, const char *name)
{
    const char *suffix = strrchr(name, '.');
    bool is_scenario = suffix != NULL && strcasecmp(suffix, FOLDERS_SUFFIX) == 0;
    char path[PATH_MAX];
    int len = snprintf(path, sizeof(path), "%s%s%s", folder,
                       folder[strlen(folder) - 1] == '/' ? "" : "/", name);
    struct stat status;

    if (len < 0 || len >= PATH_MAX) {
        return refuse(folder, strerror(ENAMETOOLONG));
    }
    if (stat(path, &status) != 0) { /* a broken link matters only if it names a scenario */
        return (!is_scenario && (errno == ENOENT || errno == ELOOP)) ||
               refuse(path, strerror(errno));
    }
    if (S_ISDIR(status.st_mode)) {
        return folder_queue(walk, path, &status);
    }
    if (is_scenario && !S_ISREG(status.st_mode)) {
        return refuse(path, "not a regular file");
    }
    return !is_scenario || append(walk->files, path, true);
}

/* The entries are sorted, so that the same path is chosen for a folder that has several. */
static bool folder_read(struct walk *walk, const char *folder)
{
    struct dirent **entries;
    int count = scandir(folder, &entries, NULL, alphasort);
    bool good = true;

    if (count < 0) {
        return refuse(folder, strerror(errno));
    }
    for (int i = 0; i < count; i++) {
        good =
            good && (entries[i]->d_name[0] == '.' || entry_add(walk, folder, entries[i]->d_name));
        free(entries[i]);
    }
    free(entries);
    return good;
}

bool cli_files_add_folder(struct cli_files *files, const char *folder)
{
    struct walk walk = {.files = files};
    uint32_t first = files->count;
    struct stat status;
    bool good = stat(folder, &status) == 0 ? folder_queue(&walk, folder, &status)
                                           : refuse(folder, strerror(errno));

    for (uint32_t i = 0; good && i < walk.folders.count; i++) {
        good = folder_read(&walk, walk.folders.paths[i]);
    }
    cli_files_drop(&walk.folders);
    tdestroy(walk.seen, free);
    if (files->count > first) {
        qsort(files->paths + first, files->count - first, sizeof(char *), name_order);
    }
    return good;
}

bool cli_files_add(struct cli_files *files, const char *typed)
{
    uint32_t before = files->count;
    char folder[PATH_MAX];

    if (!shipped_find_folder(typed, folder)) {
        return append(files, typed, false);
    }
    if (!cli_files_add_folder(files, folder)) {
        return false;
    }
    return files->count > before ||
           refuse(typed, "there is no scenario file (*" FOLDERS_SUFFIX ") in this folder or below");
}

/* ---- protocols that this program does not have ---- */

/* The word after `cluster` if it is none of the guests; otherwise empty. */
static struct span missing_protocol(const struct scenario *scenario,
                                    const struct guest *const *guests, uint32_t count)
{
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];
        bool known = false;

        if (line->indented || line->token_count < 2 || !span_is(line->tokens[0].text, "cluster") ||
            line->tokens[1].kind != SCN_WORD) {
            continue;
        }
        for (uint32_t g = 0; g < count; g++) {
            known = known || span_is(line->tokens[1].text, guests[g]->name);
        }
        return known ? (struct span){0} : line->tokens[1].text;
    }
    return (struct span){0};
}

/* Prints a message if the file needs a protocol that this program does not have. */
static bool lacks_protocol(const char *path)
{
    uint32_t count;
    const struct guest *const *guests = cli_guests(&count);
    struct scenario *scenario = NULL;
    struct span name = {0};
    struct cli_text text;

    if (count == 0 || access(path, R_OK) != 0 || !cli_read_text(path, &text)) {
        return false;
    }
    if (scenario_parse(path, span_make(text.at, text.len), guests, count, &scenario) ==
        ERR_FORMAT) {
        name = missing_protocol(scenario, guests, count);
    }
    if (name.len > 0) {
        fprintf(cli_message(),
                "%s: not run: this program has no protocol \"%.*s\"; check the name, or load it "
                "with --guest\n",
                path, (int)name.len, (const char *)name.at);
    }
    scenario_drop(scenario);
    free(text.at);
    return name.len > 0;
}

uint32_t cli_files_keep_runnable(struct cli_files *files)
{
    uint32_t before = files->count;
    uint32_t kept = 0;

    for (uint32_t i = 0; i < files->count; i++) {
        if (files->in_folder[i] && lacks_protocol(files->paths[i])) {
            free(files->paths[i]);
        } else {
            files->paths[kept] = files->paths[i];
            files->in_folder[kept++] = files->in_folder[i];
        }
    }
    files->count = kept;
    return before - kept;
}
