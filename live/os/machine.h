/* machine.h - operating-system metrics of this process for Prometheus, and the release of memory
 * after startup. */
#ifndef LIVE_OS_MACHINE_H
#define LIVE_OS_MACHINE_H

#include "base/bytes.h"

/* Append the standard metrics of Prometheus client libraries: process_cpu_seconds_total,
 * process_start_time_seconds, process_open_fds, process_max_fds, process_virtual_memory_bytes and
 * process_resident_memory_bytes. A metric that cannot be read is omitted. */
void machine_put_metrics(struct bytes *out);

/* Append the gauges PREFIX_free_bytes and PREFIX_size_bytes of the file system that holds `path`.
 * Free space is that which an unprivileged user can use. Both are omitted if they cannot be read,
 * or if the file system has no size. */
void machine_put_space(struct bytes *out, const char *prefix, const char *path);

/* Release the pages of the program and its libraries that were only needed at the start: symbols,
 * relocations, code that reads configurations. They are loaded again from the page cache when
 * needed. */
void machine_forget_start(void);

#endif
