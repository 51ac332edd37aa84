/* unmodified_cores.c - the options --core and --stacks, which look inside running programs. */
#include "cli/sim/programs/unmodified.h"

#include "command/command.h"
#include "sim/runner/runner.h"

#ifdef __x86_64__
#include "sim/programs/kernel/kernel.h"
#include "sim/programs/tracer/core.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define CRASHES_MAX 8u /* a program may crash in a loop */

static struct {
    struct run *run;
    const char *folder;
    uint32_t count, crashes;
    bool failed;
} cores;

static void write_core(uint32_t process, const struct tracee *tracee, int signal)
{
    const char *name = run_process_name(cores.run, process);
    const uint64_t now_us = sim_now(guest_run_of(cores.run)->sim);
    char executable[PATH_MAX];
    char path[PATH_MAX];
    char buffer[9 * PATH_MAX];
    struct text command;
    int file;

    snprintf(path, sizeof(path), "%s/%s-%u.core", cores.folder, name, ++cores.count);
    file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (file < 0 || !tracee_write_core(tracee, signal, file)) {
        cli_error(path, strerror(errno));
        cores.failed = true;
    } else {
        tracee_executable(tracee, executable, sizeof(executable));
        text_init(&command, buffer, sizeof(buffer));
        cli_shell_word(&command, executable);
        text_char(&command, ' ');
        cli_shell_word(&command, path);
        fflush(stdout);
        fprintf(stderr, "%s at %llu.%06llu%s: gdb %s\n", name,
                (unsigned long long)(now_us / 1000000), (unsigned long long)(now_us % 1000000),
                signal == 0 ? "" : ", as it crashes", buffer);
    }
    (void)close(file);
}

static const struct tracer *tracer_of(uint32_t process)
{
    const struct kernel *kernel = kernel_find(guest_run_of(cores.run), process);

    return kernel == NULL ? NULL : kernel_tracer(kernel);
}

static void dying(const struct tracer *tracer, const struct tracee *tracee, int signal)
{
    bool crash = signal == SIGSEGV || signal == SIGABRT || signal == SIGBUS || signal == SIGILL ||
                 signal == SIGFPE || signal == SIGTRAP || signal == SIGQUIT;

    for (uint32_t p = 0; crash && p < run_process_count(cores.run); p++) {
        if (tracer_of(p) == tracer && cores.crashes++ < CRASHES_MAX) {
            write_core(p, tracee, signal);
        }
    }
}

void unmodified_cores_begin(struct run *run, const char *folder)
{
    cores.run = run;
    cores.folder = folder;
    tracer_dying = dying;
}

void unmodified_cores_write(void)
{
    for (uint32_t p = 0; p < run_process_count(cores.run); p++) {
        const struct tracer *tracer = tracer_of(p);

        for (const struct tracee *it = NULL;
             tracer != NULL && (it = tracer_next_process(tracer, it)) != NULL;) {
            write_core(p, it, 0);
        }
    }
}

int unmodified_cores_end(void)
{
    tracer_dying = NULL;
    return cores.failed ? -1 : (int)cores.count;
}

void unmodified_put_stacks(struct run *run, struct bytes *out)
{
    for (uint32_t p = 0; p < run_process_count(run); p++) {
        struct kernel *kernel = kernel_find(guest_run_of(run), p);

        if (kernel != NULL) {
            kernel_put_stacks(kernel, out);
        }
    }
}
#else
void unmodified_put_stacks(struct run *run, struct bytes *out)
{
    (void)run;
    (void)out;
}

void unmodified_cores_begin(struct run *run, const char *folder)
{
    (void)run;
    (void)folder;
}

void unmodified_cores_write(void)
{
}

int unmodified_cores_end(void)
{
    return 0;
}
#endif
