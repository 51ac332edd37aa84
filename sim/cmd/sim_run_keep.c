/* sim_run_keep.c - the options --keep, --core and --stacks of `sim run`. */
#include "sim/cmd/sim_run.h"

#include "base/quantity.h"
#include "command/command.h"
#include "command/files.h"
#include "sim/inspect/folder.h"
#include "sim/inspect/seal.h"
#include "sim/load/host.h"

#include <dirent.h>
#include <string.h>

bool sim_keep_parse_core(const char *value, struct sim_keep *keep)
{
    int64_t time_us = 0;

    keep->cores = true;
    keep->core_us = UINT64_MAX;
    if (strcmp(value, "failure") == 0) {
        return true;
    }
    if (!quantity_read_time(span_text(value), false, &time_us)) {
        fprintf(cli_message(),
                "--core: expected `failure` or a time such as 1500ms, found \"%s\"\n", value);
        return false;
    }
    keep->core_us = (uint64_t)time_us;
    return true;
}

static int count_entries(const char *path)
{
    DIR *folder = opendir(path);
    int count = 0;

    while (folder != NULL && readdir(folder) != NULL) {
        count++;
    }
    if (folder != NULL) {
        closedir(folder);
    }
    return count > 2 ? count - 2 : 0; /* without . and .. */
}

static bool may_use(const char *folder)
{
    const enum seal_state state = count_entries(folder) == 0 ? SEAL_INTACT : seal_check(folder);

    if (state != SEAL_INTACT) {
        fprintf(cli_message(),
                "%s: this folder is not empty, and %s; remove it, or give --keep another one\n",
                folder,
                state == SEAL_BROKEN ? "has been changed since --keep wrote it"
                                     : "--keep has not written it");
    }
    return state == SEAL_INTACT;
}

bool sim_keep_ready(const struct sim_keep *keep)
{
    if (keep->stacks && !cli_traits().has_commands) {
        cli_error("--stacks", "this option requires --program or --programs");
        return false;
    }
    if (keep->cores && (keep->folder == NULL || !cli_traits().has_commands)) {
        cli_error("--core", "this option requires a --program, and --keep DIR for the core files");
        return false;
    }
    return keep->folder == NULL || (may_use(keep->folder) && cli_can_fill(keep->folder));
}

static void begin(void *context, struct run *run)
{
    const struct sim_keep *keep = context;

    if (keep->folder != NULL && seal_check(keep->folder) == SEAL_INTACT) {
        folder_clear(keep->folder);
    }
    if (keep->cores) {
        cli_host.programs->cores_begin(run, keep->folder);
    }
}

static void look(void *context, struct run *run)
{
    (void)context;
    (void)run;
    cli_host.programs->cores_write();
}

static void write_folder(struct sim_keep *keep, struct run *run)
{
    int cores = keep->cores ? cli_host.programs->cores_end() : 1;
    /* A file that has appeared during the run belongs to the user. */
    const bool is_own = count_entries(keep->folder) == (keep->cores ? cores : 0);
    char buffer[600];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    if (!folder_write(run, keep->folder, &why)) {
        cli_error("--keep", buffer);
    } else if (is_own) {
        seal_write(keep->folder);
    }
    if (cores == 0) {
        cli_error("--core",
                  keep->core_us == UINT64_MAX
                      ? "no core file was written, because nothing failed while a program ran"
                      : "no core file was written, because no program ran at that time");
    }
    keep->failed = why.len > 0 || cores < 0;
}

static void end(void *context, struct run *run)
{
    struct sim_keep *keep = context;

    if (keep->folder != NULL) {
        write_folder(keep, run);
    }
    if (keep->stacks) {
        cli_host.programs->put_stacks(run, &keep->stack_lines);
    }
}

const struct run_keeper *sim_keep_follow(struct sim_keep *keep)
{
    mem_heap_init(&keep->heap, UINT64_MAX);
    bytes_init(&keep->stack_lines, &keep->heap.mem);
    keep->keeper = (struct run_keeper){.context = keep,
                                       .look_us = keep->cores ? keep->core_us : UINT64_MAX,
                                       .look = keep->cores ? look : NULL,
                                       .begin = begin,
                                       .end = end};
    return keep->folder == NULL && !keep->stacks ? NULL : &keep->keeper;
}

void sim_keep_print_stacks(struct sim_keep *keep, FILE *out)
{
    if (keep->stack_lines.len > 0) {
        fwrite(keep->stack_lines.at, 1, keep->stack_lines.len, out);
    } else if (keep->stacks) {
        fputs("  stacks: no program was running at the end\n", out);
    }
    bytes_drop(&keep->stack_lines);
}
