/* kernel.h - a model of Linux that turns an unmodified program into a process of the step contract.
 *
 * A step applies its input, and then runs the program's threads one at a time until all of them
 * wait. Time, randomness, sockets, pipes and waiting exist only in this model. Linux still manages
 * memory, signal handlers and the numbers of descriptors, and a private tmpfs is the page cache of
 * the simulated disk. docs/understand/linux.md lists what is modelled. */
#ifndef SIM_PROGRAMS_KERNEL_KERNEL_H
#define SIM_PROGRAMS_KERNEL_KERNEL_H

#include "sim/programs/programs.h"

struct kernel;
struct tracer;

/* For `make` in struct programs. */
struct sim_program *kernel_make(struct guest_run *run, uint32_t process,
                                const struct program_setup *setup);
/* NULL unless the process is a program that has started. The world's own struct sim_program of a
 * process may be an adapter around it. */
struct kernel *kernel_find(const struct guest_run *run, uint32_t process);
const struct tracer *kernel_tracer(const struct kernel *kernel);
/* Append lines with the stacks of its threads. The program cannot continue afterwards. */
void kernel_put_stacks(struct kernel *kernel, struct bytes *out);
/* For struct first_start_keeper. */
int kernel_save_roots(const struct program_hosts *hosts, struct bytes *out);
int kernel_load_roots(struct program_hosts *hosts, struct span saved);
/* If not NULL, this sees the absolute path of each file of the host that a program may read. */
extern void (*kernel_reads)(const char *path);
/* The same for a path that it only examines, with stat, access or readlink. */
extern void (*kernel_examines)(const char *path);
/* If not NULL, this returns the path at which the source of an entry `copy` has its real owners.
 * The result is valid until the next call. */
extern const char *(*kernel_locates)(const char *source);

#endif
