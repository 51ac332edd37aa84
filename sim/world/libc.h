/* libc.h - replacements for the libc functions that third-party code calls: see isolate.h. */
#ifndef SIM_WORLD_LIBC_H
#define SIM_WORLD_LIBC_H

#include "base/mem.h"

#include <stdint.h>

struct dl_phdr_info;

/* Redirect an object's calls to these replacements. */
void libc_redirect(const struct dl_phdr_info *info);

/* ---- implemented by isolate.c, for the running process ---- */
bool libc_is_inside(void); /* true if a process is running */
struct mem *libc_mem(void);
bool libc_owns(const void *at);
uint64_t libc_mono_us(void);
int64_t libc_wall_ms(void);
uint64_t libc_random(void);
/* The process made a forbidden call: end the world with a finding. */
void libc_refuse(const char *name, const char *why);

#endif
