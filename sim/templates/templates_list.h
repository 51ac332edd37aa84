/* templates_list.h - the test commands that the hosts of a scenario have, and the part of them that
 * its `tests` line selects. A scenario has only their names. */
#ifndef SIM_TEMPLATES_TEMPLATES_LIST_H
#define SIM_TEMPLATES_TEMPLATES_LIST_H

#include "sim/programs/parts.h"
#include "sim/scenario/scenario.h"
#include "sim/templates/templates_rules.h"

#define TESTS_WORD "tests"
/* The options of that line. */
enum tests_option {
    TESTS_TEMPLATE,
    TESTS_COMMANDS,
    TESTS_WIDTH,
    TESTS_EVERY,
    TESTS_HOST_FAULTS,
    TESTS_SEED,
    TESTS_OPTIONS
};
/* NULL if the scenario has none, or is NULL. */
const struct scn_line *templates_line(const struct scenario *scenario);

/* One command on one host. Its spans point into its path, which ends with TEMPLATE/NAME. */
struct test_command {
    const char *path; /* NULL before the first one */
    struct span template, name;
    enum test_kind kind;
    uint32_t host; /* in scenario->names */
    uint32_t nth;  /* among those of the host */
};
/* Advance to the next command; false after the last. The first call takes a zeroed value. */
bool templates_next(const struct scenario *scenario, struct test_command *command);
/* The entry `tests` of a server or client; NULL if it has none. */
const struct program_command *templates_of_host(const struct scenario *scenario,
                                                const struct scn_name *host);

/* Both members may be empty, and then allow everything. */
struct test_selection {
    struct span template;
    struct span commands; /* separated by commas */
};
struct test_selection templates_selection(const struct scenario *scenario);
/* The first template after that name that fits the selection, which includes having all its
 * commands. It is empty after the last one. */
struct span templates_next_template(const struct scenario *scenario,
                                    struct test_selection selection, struct span after);
bool templates_name(struct test_selection selection, struct span command);
/* A list that names no command of a stage allows all commands of that stage. */
bool templates_allow(struct test_selection selection, const struct test_command *command);
/* Can the scenario run its tests? If not, the reason is appended to `why`. */
bool templates_fit(const struct scenario *scenario, struct text *why);
/* The number of servers from which the scenario keeps crashes and disk faults away. */
uint32_t templates_sheltered_servers(const struct scenario *scenario);
/* The next name of a driver or `anytime_` command in alphabetical order; empty after the last. */
struct span templates_next_name(const struct scenario *scenario, struct span template,
                                struct span after);

#endif
