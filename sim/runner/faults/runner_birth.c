#include "sim/runner/faults/runner_birth.h"

#include "sim/runner/faults/runner_hit.h"
#include "sim/world/program.h"
#include "sim/world/twin.h"

static bool has_file(const struct sim *sim, uint32_t process, const struct file_view *wanted)
{
    struct file_view file;

    for (uint32_t i = 0; sim_file_at(sim, process, i, &file); i++) {
        if (file.dir == wanted->dir && span_equal(file.name, wanted->name)) {
            return true;
        }
    }
    return false;
}

/* The guest has prepared only the disk of the original. */
static void copy_files(struct run *run, uint32_t original, uint32_t twin)
{
    struct file_view file;

    for (uint32_t i = 0; sim_file_at(run->sim, original, i, &file); i++) {
        if (has_file(run->sim, twin, &file)) {
            continue;
        }
        if (sim_file_put(run->sim, twin, file.dir, file.name, file.bytes) != ERR_OK) {
            run->failed = true;
        } else if (sim_is_program(run->sim, twin)) {
            const struct sim_file_status status =
                sim_file_get_status(run->sim, original, file.dir, file.name);

            sim_file_put_status(run->sim, twin, &file, &status);
        }
    }
}

void run_twin_is_born(struct run *run, uint32_t twin)
{
    const char *name = run_process_name(run, sim_original(run->sim, twin));
    char buffer[120];
    char value_room[60];
    struct text text;
    struct text values;

    run->processes[twin].born = true;
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "is a twin: it runs with the identity of %s", name);
    text_init(&values, value_room, sizeof(value_room));
    text_format(&values, "kind=twin args=\"%s\"", name);
    run_tell_fault(run, twin, RUN_CODE_FAULT, values.at, span_make(text.at, text.len));
}

void run_twins_prepare(struct run *run, uint32_t process)
{
    if (sim_is_twin(run->sim, process) && !run->processes[process].born) {
        copy_files(run, sim_original(run->sim, process), process);
        run_twin_is_born(run, process);
    }
}
