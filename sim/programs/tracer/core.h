/* core.h - core files of traced programs, which keep running afterwards. */
#ifndef SIM_PROGRAMS_TRACER_CORE_H
#define SIM_PROGRAMS_TRACER_CORE_H

#include "sim/programs/tracer/tracer.h"

/* If not NULL, this is called before a signal ends the process of a thread. */
extern void (*tracer_dying)(const struct tracer *tracer, const struct tracee *tracee, int signal);

/* The first thread of the next process, or of the first one if `after` is NULL. NULL at the end. */
const struct tracee *tracer_next_process(const struct tracer *tracer, const struct tracee *after);
/* The path of its executable; empty if that is unknown. */
void tracee_executable(const struct tracee *tracee, char *to, size_t capacity);
/* Write the process of the thread to an empty file. `signal` may be 0. Sets errno on failure. */
bool tracee_write_core(const struct tracee *tracee, int signal, int out);

#endif
