/* unmodified.h - the command-line side of unmodified programs (docs/programs.md). */
#ifndef HARNESS_PROGRAMS_UNMODIFIED_H
#define HARNESS_PROGRAMS_UNMODIFIED_H

#include "sim/load/host.h"
#include "sim/programs/programs.h"

#define UNMODIFIED_MAX 80u /* commands */

extern const struct cli_programs unmodified_programs;
/* Can this build run programs? Prints an error under `option` if not. */
bool unmodified_is_possible(const char *option);

/* ---- unmodified_commands.c ---- */
/* Parse NAME=COMMAND. The result is never freed. Prints an error under `option` on failure. */
bool unmodified_parse(const char *option, const char *binding, struct program_command *command);

/* ---- unmodified_depends.c ---- */
void unmodified_save_depends(const struct scenario *scenario, uint64_t seed);
/* Is the file a saved finding that was found with a program of this name? */
bool unmodified_was_saved_with(const struct scenario *scenario, const char *name);
/* A hash of the executables of the programs, and of the files that their arguments name. */
uint64_t unmodified_hash(void);
void unmodified_compare_depends(const struct scenario *scenario);

/* ---- unmodified_cores.c ---- */
void unmodified_cores_begin(struct run *run, const char *folder);
void unmodified_cores_write(void);
int unmodified_cores_end(void);

/* ---- unmodified_against.c ---- */
bool unmodified_take_rival(const char *servers);
int unmodified_compare(const struct scenario *scenario, uint64_t seed, uint64_t tolerance_us,
                       bool json);

#endif
