/* inspect.h - reads the stack and the symbols of a stopped thread, and calls its functions. */
#ifndef SIM_PROGRAMS_TRACER_INSPECT_H
#define SIM_PROGRAMS_TRACER_INSPECT_H

#include "sim/programs/tracer/tracer.h"

/* Append a line for each native frame, the innermost first. */
void tracee_put_stack(struct tracee *tracee, struct text *text);
/* The address of a function that a file of its process exports; 0 if there is none. */
uint64_t tracee_find_function(const struct tracee *tracee, const char *name);
/* Is its executable a Go program? */
bool tracee_runs_go(const struct tracee *tracee);

/* Make a thread that is stopped at a system call abandon it for good, and call the function with a
 * string when it runs. If the function returns 0 or 1, the thread stops as if at a system call, and
 * tracee_has_returned is true for the result of this one. */
uint64_t tracee_divert(struct tracee *tracee, uint64_t function_at, const char *argument);
bool tracee_has_returned(const struct tracee *tracee, uint64_t diversion);

#endif
