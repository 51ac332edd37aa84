#define _GNU_SOURCE /* nftw */
#include "sim/inspect/folder.h"

#include "base/mem.h"
#include "sim/byzantine.h"
#include "sim/programs/layer/layer.h"
#include "sim/world/program.h"

#include <errno.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct folder {
    struct run *run;
    const char *root;
    bool has_secrets;
    char path[PATH_MAX]; /* of the last file */
    int error;           /* the first errno */
};

/* Create the folders on the way to the file, and open it unless its name ends with a slash. */
static FILE *create(struct folder *folder, const char *prefix, struct span name)
{
    FILE *file = NULL;
    size_t len;

    if (folder->error != 0) {
        return NULL;
    }
    len = (size_t)snprintf(folder->path, PATH_MAX, "%s/%s%.*s", folder->root, prefix, (int)name.len,
                           (const char *)name.at);
    if (len >= PATH_MAX || strstr(folder->path + strlen(folder->root), "/../") != NULL) {
        folder->error = ENAMETOOLONG;
        return NULL;
    }
    for (size_t at = strlen(folder->root) + 1; at < len; at++) {
        if (folder->path[at] == '/') {
            folder->path[at] = 0;
            (void)mkdir(folder->path, 0777);
            folder->path[at] = '/';
        }
    }
    if (folder->path[len - 1] != '/') {
        file = fopen(folder->path, "wxe");
        folder->error = file == NULL ? errno : 0;
    }
    return file;
}

static void finish(struct folder *folder, FILE *file)
{
    bool failed = file != NULL && ferror(file) != 0;

    if (file != NULL && (fclose(file) != 0 || failed)) {
        // NOLINTNEXTLINE(clang-analyzer-unix.Errno): it only chooses the words of the error
        folder->error = errno == 0 ? EIO : errno;
    }
}

/* Zeros follow the bytes up to `length`. */
static void write_file(struct folder *folder, const char *prefix, struct span name,
                       struct span bytes, uint64_t length)
{
    FILE *file = create(folder, prefix, name);

    if (file != NULL && bytes.len > 0) {
        fwrite(bytes.at, 1, bytes.len, file);
    }
    if (file != NULL && length > bytes.len && ftruncate(fileno(file), (off_t)length) != 0) {
        folder->error = errno;
    }
    finish(folder, file);
}

/* The lines of one program, or with SIM_NONE those of all, each after its time and program. */
static void print_output(const struct folder *folder, FILE *file, uint32_t process, bool honest)
{
    struct run *run = folder->run;
    struct run_printed line;

    for (uint32_t cursor = 0; file != NULL && run_next_printed(run, &cursor, &line);) {
        const struct span text = folder->has_secrets ? line.raw : line.masked;

        if (honest && guest_lies(guest_run_of(run), line.process)) {
            continue;
        }
        if (process == SIM_NONE) {
            fprintf(file, "%llu.%06llu %s ", (unsigned long long)(line.at_us / 1000000),
                    (unsigned long long)(line.at_us % 1000000),
                    run_process_name(run, line.process));
        } else if (process != line.process) {
            continue;
        }
        if (text.len > 0) {
            fwrite(text.at, 1, text.len, file);
        }
        fputc('\n', file);
    }
}

void folder_print_log(struct run *run, FILE *file)
{
    print_output(&(struct folder){.run = run}, file, SIM_NONE, false);
}

static void write_output(struct folder *folder, const char *name, uint32_t process, bool honest)
{
    FILE *file = create(folder, process == SIM_NONE ? "" : "output/", span_text(name));

    print_output(folder, file, process, honest);
    finish(folder, file);
}

static void write_program(struct folder *folder, uint32_t process)
{
    static const char *const endings[] = {
        [DIR_DATA] = "", [DIR_LOG] = ".log", [DIR_CONF] = ".conf"};
    struct sim *sim = guest_run_of(folder->run)->sim;
    const char *name = run_process_name(folder->run, process);
    struct file_view view;
    char path[64];

    snprintf(path, sizeof(path), "%s.log", name);
    write_output(folder, path, process, false);
    snprintf(path, sizeof(path), "files/%s/", name);
    write_file(folder, path, span_text(""), (struct span){0}, 0);
    for (uint32_t i = 0; sim_file_at(sim, process, i, &view); i++) {
        snprintf(path, sizeof(path), "files/%s%s/", name, endings[view.dir]);
        write_file(folder, path, view.name, view.bytes,
                   sim_file_get_status(sim, process, view.dir, view.name).length);
    }
}

static void write_processes(struct folder *folder)
{
    const struct guest_run *guest_run = guest_run_of(folder->run);
    FILE *file = create(folder, "", span_text("processes.txt"));

    for (uint32_t p = 0; file != NULL && p < run_process_count(folder->run); p++) {
        fprintf(file, "%s %s %s %s\n", run_process_name(folder->run, p),
                run_process_is_client(folder->run, p) ? "client" : "server",
                sim_is_up(guest_run->sim, p) ? "up" : "down",
                guest_set_has(&guest_run->liars, p) ? "faulty" : "honest");
    }
    finish(folder, file);
}

static bool write_all(struct run *run, const char *root, bool has_secrets, struct text *why)
{
    struct folder folder = {.run = run, .root = root, .has_secrets = has_secrets};
    struct mem_heap heap;
    struct bytes znodes;

    write_output(&folder, "output.log", SIM_NONE, false);
    if (guest_has_claim(guest_run_of(run)->guest)) {
        write_output(&folder, "honest.log", SIM_NONE, true);
    }
    write_processes(&folder);
    for (uint32_t p = 0; p < run_process_count(run); p++) {
        if (sim_is_program(guest_run_of(run)->sim, p)) {
            write_program(&folder, p);
        }
    }
    write_file(&folder, "", span_text("history.jsonl"), run_history(run), 0);
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&znodes, &heap.mem);
    if (run_put_dump(run, &znodes)) {
        write_file(&folder, "", span_text("znodes.json"), bytes_span(&znodes), 0);
    }
    folder.error = znodes.failed ? ENOMEM : folder.error;
    bytes_drop(&znodes);
    if (folder.error != 0) {
        text_quoted(why, span_text(folder.path));
        text_format(why, ": %s", strerror(folder.error));
    }
    return folder.error == 0;
}

bool folder_write(struct run *run, const char *folder, struct text *why)
{
    return write_all(run, folder, false, why);
}

bool folder_write_unmasked(struct run *run, const char *folder, struct text *why)
{
    return write_all(run, folder, true, why);
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *walk)
{
    (void)status;
    (void)type;
    if (walk->level > 0) {
        (void)remove(path);
    }
    return 0;
}

void folder_clear(const char *root)
{
    char inside[PATH_MAX];

    if (realpath(root, inside) != NULL) {
        (void)nftw(inside, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
    }
}
