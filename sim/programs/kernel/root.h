/* root.h - programs whose root is an image. Without one, these functions change nothing. */
#ifndef SIM_PROGRAMS_KERNEL_ROOT_H
#define SIM_PROGRAMS_KERNEL_ROOT_H

#include "sim/programs/hosts.h"
#include "sim/programs/kernel/volume.h"

/* ---- root.c ---- */
/* Set launch->root. Call this before volume_boot, and root_find_mounts after volume_attach. */
bool root_boot(struct kernel *kernel, struct tracer_launch *launch, struct text *why);
void root_find_mounts(struct kernel *kernel);
void root_free(struct kernel *kernel);
/* For `close` in struct sim_program. */
void root_close_store(struct sim_program *program);
/* Open a path as a program would that has the folder `root` as its "/". */
int root_open(int root, const char *path, int flags);
/* Replace a path in a folder of `disk` by that of the same file below {data}. 0 or -errno. */
int64_t root_translate(const struct kernel *kernel, char path[PATH_BYTES]);
/* Call kernel_reads or kernel_examines with the file of the machine that the path stands for. */
void root_note_input(const struct kernel *kernel, void (*note)(const char *path), const char *path);
/* For a file of the root or of its volumes. The kernel must have a root. */
void root_hide_status(const struct kernel *kernel, struct stat *status);
/* The thread has created the Unix socket at `path`, or wants to reach it. 0 or -errno. */
int64_t root_use_socket(struct thread *thread, const char *path, bool creates);
/* The thread syncs a file that is not on the simulated disk. */
void root_question_sync(struct thread *thread, int descriptor);

/* ---- root_disk.c ---- */
/* Put each folder of `disk` that the simulated disk lacks onto it. */
bool root_fill_disk(struct kernel *kernel, struct text *why);

#endif
