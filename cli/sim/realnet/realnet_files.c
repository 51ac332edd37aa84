#define _GNU_SOURCE 1 /* memmem, nftw */
/* realnet_files.c - copies files between the disk of a real process and its world. */
#include "cli/sim/realnet/realnet_in.h"

#include "base/text.h"
#include "command/command.h"
#include "command/files.h"

#include <dirent.h>
#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* By enum file_dir. A server adds `version-2` to its configured directories. */
static const char *const files_places[] = {"data/version-2", "log/version-2"};
#define FILES_PLACES 2u

const char *files_path(char buffer[REALNET_PATH_MAX], const char *directory, const char *name)
{
    struct text text;

    text_init(&text, buffer, REALNET_PATH_MAX);
    text_str(&text, directory);
    text_char(&text, '/');
    text_str(&text, name);
    return buffer;
}

/* Call `each` for every regular file; false when one call failed or the directory cannot be
 * read. */
static bool files_walk(const char *directory,
                       bool (*each)(void *context, const char *path, const char *name),
                       void *context)
{
    DIR *stream = opendir(directory);
    struct dirent *entry;
    bool good = stream != NULL;
    char path[REALNET_PATH_MAX];

    while (good && (entry = readdir(stream)) != NULL) {
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0) {
            good = each(context, files_path(path, directory, entry->d_name), entry->d_name);
        }
    }
    if (stream != NULL) {
        closedir(stream);
    }
    return good;
}

static bool files_unlink(void *context, const char *path, const char *name)
{
    (void)context;
    (void)name;
    return unlink(path) == 0;
}

bool files_lay(const struct sim *sim, uint32_t process, const char *directory)
{
    struct file_view file;
    char place[REALNET_PATH_MAX];
    char name[256];
    char path[REALNET_PATH_MAX];

    for (uint32_t dir = 0; dir < FILES_PLACES; dir++) {
        if (!files_walk(files_path(place, directory, files_places[dir]), files_unlink, NULL)) {
            cli_error(place, strerror(errno));
            return false;
        }
    }
    for (uint32_t i = 0; sim_file_at(sim, process, i, &file); i++) {
        if (file.dir >= FILES_PLACES) {
            continue;
        }
        files_path(place, directory, files_places[file.dir]);
        snprintf(name, sizeof name, "%.*s", (int)file.name.len, (const char *)file.name.at);
        if (!cli_write(files_path(path, place, name), file.bytes)) {
            return false;
        }
    }
    return true;
}

struct files_shown {
    struct sim *sim;
    uint32_t process;
    enum file_dir dir;
};

static bool files_show_one(void *context, const char *path, const char *name)
{
    const struct files_shown *shown = context;
    struct cli_text text;

    if (!cli_read(path, &text)) {
        return false;
    }
    (void)sim_file_put(shown->sim, shown->process, shown->dir, span_text(name),
                       span_make(text.at, text.len));
    free(text.at);
    return true;
}

void files_show(struct sim *sim, uint32_t process, const char *directory)
{
    char place[REALNET_PATH_MAX];

    sim_disk_wipe(sim, process, true);
    for (uint32_t dir = 0; dir < FILES_PLACES; dir++) {
        struct files_shown shown = {.sim = sim, .process = process, .dir = (enum file_dir)dir};

        (void)files_walk(files_path(place, directory, files_places[dir]), files_show_one, &shown);
    }
}

static int files_remove_one(const char *path, const struct stat *status, int kind, struct FTW *at)
{
    (void)status;
    (void)kind;
    (void)at;
    return remove(path);
}

void files_remove(const char *directory)
{
    (void)nftw(directory, files_remove_one, 16, FTW_DEPTH | FTW_PHYS);
}

static bool files_unlink_config(void *context, const char *path, const char *name)
{
    (void)context;
    return strncmp(name, "zoo.cfg", 7) != 0 || unlink(path) == 0;
}

/* Replace /data by real paths. Logs are not preallocated, so that they end with the last
 * transaction, as in the world. */
static bool files_write_config(struct span config, const char *directory)
{
    static const char where[] = "dataDir=/data\n";
    const char *at = memmem(config.at, config.len, where, sizeof where - 1);
    size_t before = at == NULL ? 0 : (size_t)(at - (const char *)config.at);
    size_t behind = at == NULL ? 0 : before + sizeof where - 1;
    char path[REALNET_PATH_MAX];
    FILE *file = fopen(files_path(path, directory, "zoo.cfg"), "w");
    bool good = file != NULL;

    if (good) {
        fwrite(config.at, 1, before, file);
        fprintf(file, "dataDir=%s/data\ndataLogDir=%s/log\npreAllocSize=0\n", directory, directory);
        fwrite(config.at + behind, 1, config.len - behind, file);
        good = fclose(file) == 0;
    }
    if (!good) {
        cli_error(path, strerror(errno));
    }
    return good;
}

bool files_configure(const struct sim *sim, uint32_t process, const char *directory)
{
    static const char *const made[] = {"", "data", "data/version-2", "log", "log/version-2"};
    char path[REALNET_PATH_MAX];
    struct file_view file;

    for (uint32_t i = 0; i < sizeof made / sizeof made[0]; i++) {
        if (mkdir(files_path(path, directory, made[i]), 0777) != 0 && errno != EEXIST) {
            cli_error(path, strerror(errno));
            return false;
        }
    }
    if (access(files_path(path, directory, "zoo.cfg"), F_OK) == 0 &&
        sim_file_at(sim, process, 0, &file)) {
        return true;
    }
    return files_walk(directory, files_unlink_config, NULL) &&
           files_write_config(sim_config(sim, process), directory);
}
