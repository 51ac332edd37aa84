/* checker.h - the option --check: a command of the user that judges each world from outside. */
#ifndef SIM_INSPECT_CHECKER_H
#define SIM_INSPECT_CHECKER_H

#define CHECKER_COMMAND_BYTES 1000u

/* Make it the checker of all runs. `command` is lent. Prints an error on failure. */
bool checker_set(const char *command);
/* NULL if there is none. */
const char *checker_command(void);

#endif
