/* unmodified.h - the command line for unmodified programs (docs/your-system/applications.md). */
#ifndef CLI_SIM_PROGRAMS_UNMODIFIED_H
#define CLI_SIM_PROGRAMS_UNMODIFIED_H

#include "sim/load/host.h"
#include "sim/programs/first_start.h"
#include "sim/programs/hosts.h"

#include <limits.h>

#define UNMODIFIED_MAX       80u /* commands */
#define UNMODIFIED_PARTS_MAX 800u

extern const struct cli_programs unmodified_programs;
/* Call this once, before a scenario is parsed. */
void unmodified_init(void);
/* Can this build run programs? Prints an error under `option` if not. */
bool unmodified_is_possible(const char *option);

/* Where a binding NAME=COMMAND comes from. */
struct unmodified_source {
    const char *place;       /* for errors: an option, or a line of the file */
    const char *file, *here; /* that of --programs, and its folder; NULL on the command line */
};
/* Add a command or a part. Prints an error on failure. */
bool unmodified_take(const struct unmodified_source *source, const char *binding);
/* Accept an unsupported feature, whose name must stay valid. Prints an error on failure. */
bool unmodified_accept(const char *place, const char *feature);
/* Announce an entry `root`. A command that this machine lacks is then no mistake. This may start
 * the simulator again. Prints an error on failure. */
bool unmodified_expect_roots(const char *place);
bool unmodified_has_roots(void);
/* The nth file of --programs, or NULL. */
const char *unmodified_file(uint32_t nth);

/* How a command or a part was given. */
struct unmodified_binding {
    const char *file;  /* NULL for the command line */
    char *text, *here; /* NAME=VALUE, or NULL when out of memory; the folder of that file */
};
/* Those that apply; NULL after the last one. */
const struct unmodified_binding *unmodified_binding(uint32_t nth);

/* ---- unmodified_use.c: see struct cli_programs ---- */
bool unmodified_runs(const struct scenario *scenario, uint32_t index);
bool unmodified_can_play(const struct scenario *scenario);
bool unmodified_are_used(const struct cli_use *use);

/* ---- unmodified_save.c ---- */
void unmodified_save_commands(const char *file);
bool unmodified_has_saved_commands(const char *file);

/* ---- unmodified_file.c ---- */
/* The absolute folder of a file, in PATH_MAX bytes. */
bool unmodified_find_folder(const char *path, char *here);
/* `path` must stay valid. Prints an error on failure. */
bool unmodified_read_file(const char *path);

/* ---- unmodified_commands.c ---- */
/* These parse NAME=COMMAND, and NAME.PART=VALUE. The result is never freed. They print an error on
 * failure. */
bool unmodified_parse(const struct unmodified_source *source, const char *binding,
                      struct program_command *command);
bool unmodified_parse_part(const struct unmodified_source *source, const char *binding,
                           struct program_part *part);

/* ---- unmodified_apache.c ---- */
/* Is it the number of a release, such as 3.5.7, and not the name of a folder? */
bool unmodified_is_release(const char *word);
/* Find the folder with its jars, and download them if it is missing. Prints an error on failure. */
bool unmodified_fetch_apache(const char *place, const char *release, char folder[PATH_MAX]);

/* ---- unmodified_secrets.c ---- */
/* Declare the files in this absolute folder as secrets. `entries` is the rest of the programs file.
 * Prints an error on failure. */
bool unmodified_take_secrets(const char *place, const char *path, const char *entries);
/* The last such folder, or NULL. */
const char *unmodified_secrets_folder(void);
/* Replace each {secret:NAME} in an allocated word. Prints an error on failure. */
bool unmodified_fill_secrets(const char *place, char **word);

/* ---- unmodified_hosts.c ---- */
/* The words are allocated, and may be changed. Prints an error on failure. */
bool unmodified_check_host_entry(const char *place, enum part_kind kind, char **words);
/* Replace PROGRAM_BRACE. */
void unmodified_unescape(char *word);

/* ---- unmodified_user.c ---- */
/* Prints an error on failure. */
bool unmodified_gain_mounts(const char *place);
/* Has that started the simulator again, in a user namespace? */
bool unmodified_is_unshared(void);

/* ---- unmodified_owners.c ---- */
/* Prepare the source of an entry `copy`. False on failure, with errno. */
bool unmodified_keep_owners(const char *source);

/* ---- unmodified_actions.c ---- */
/* Prints an error if not. */
bool unmodified_actions_fit(const struct scenario *scenario, const struct programs *programs);

/* ---- unmodified_tests.c ---- */
/* The words of a PART_TESTS for this folder of the host, which are never freed. Prints an error on
 * failure. */
const char *const *unmodified_list_tests(const char *place, const char *folder,
                                         const struct program_host *host);
/* Prints an error if not. */
bool unmodified_tests_fit(const struct scenario *scenario, const struct programs *programs);

/* ---- unmodified_depends.c ---- */
void unmodified_save_depends(const struct scenario *scenario, uint64_t seed, bool runs);
void unmodified_watch_inputs(void);
void unmodified_print_inputs(FILE *out);
bool unmodified_has_inputs(struct span list);
/* Is the file a saved finding that was found with a program or part of this name? NULL stands for
 * any file of --programs. */
bool unmodified_was_saved_with(const struct scenario *scenario, const char *name);
/* A hash of the executables of the programs, and of the files that their arguments name. */
uint64_t unmodified_hash(void);
void unmodified_compare_depends(const struct scenario *scenario);

/* ---- unmodified_first_start.c ---- */
extern const struct first_start_keeper unmodified_keeper;

/* ---- unmodified_cores.c ---- */
void unmodified_cores_begin(struct run *run, const char *folder);
void unmodified_cores_write(void);
int unmodified_cores_end(void);
void unmodified_put_stacks(struct run *run, struct bytes *out);

/* ---- unmodified_against.c ---- */
bool unmodified_take_rival(const char *servers);
int unmodified_compare(const struct scenario *scenario, uint64_t seed, uint64_t tolerance_us,
                       bool json);

/* The path of the interpreter that `python3` starts; NULL if there is none. */
char *unmodified_python(void);

#endif
