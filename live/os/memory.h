/* memory.h - how much memory this process may use. */
#ifndef LIVE_OS_MEMORY_H
#define LIVE_OS_MEMORY_H

#include <stdint.h>

/* The lowest of these, in bytes: the machine's memory, this process's cgroup limits (v1 and v2),
 * and its address space limit. `root` is a prefix for every path; it is "" except in tests. */
uint64_t memory_allowed(const char *root);

/* The machine's memory, in bytes. A process has a limit if memory_allowed is less. */
uint64_t memory_installed(void);

#endif
