/* cores.h - the number of cores that this process may use. */
#ifndef COMMAND_CORES_H
#define COMMAND_CORES_H

#include <stdint.h>

/* At least 1. It follows taskset and cpusets, as nproc does. */
uint32_t cli_cores(void);

#endif
