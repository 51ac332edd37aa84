/* unsupported.c - records what a program uses and the model lacks. The runner reports it. */
#include "sim/programs/kernel/kernel_in.h"

#include "base/ensure.h"

static void unsupported_record(struct sim_program *program, const char *what, const char *note,
                               bool harmless)
{
    struct sim_unsupported entry = {.note = note, .harmless = harmless};
    struct text text;
    uint32_t i = 0;

    text_init(&text, entry.what, sizeof(entry.what));
    text_str(&text, what);
    while (i < program->unsupported_count &&
           strcmp(program->unsupported[i].what, entry.what) != 0) {
        i++;
    }
    /* Probes may fill only half of the list, so that they never hide anything else. */
    if (i == program->unsupported_count && i < SIM_UNSUPPORTED_MAX / (harmless ? 2 : 1)) {
        program->unsupported[program->unsupported_count++] = entry;
    }
    if (!harmless && i < program->unsupported_count) {
        program->unsupported_last = &program->unsupported[i];
    }
}

int64_t unsupported(struct thread *thread, int error, const char *what, const char *advice)
{
    ENSURE(error > 0);
    unsupported_record(&thread->kernel->program, what, advice, false);
    return -error;
}

int64_t unsupported_probe(struct thread *thread, int error, const char *what, const char *reason)
{
    ENSURE(error > 0);
    unsupported_record(&thread->kernel->program, what, reason, true);
    return -error;
}

void unsupported_note(struct kernel *kernel, const char *what, const char *advice)
{
    unsupported_record(&kernel->program, what, advice, false);
}
