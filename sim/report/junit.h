/* junit.h - `--junit FILE`: the results of a command as JUnit XML, which CI systems display.
 *
 * Without junit_begin, the other functions do nothing. */
#ifndef SIM_REPORT_JUNIT_H
#define SIM_REPORT_JUNIT_H

#include <stdint.h>
#include <stdio.h>

#define JUNIT_OPTION {"junit", 0, "FILE", "write the results to FILE as JUnit XML, for CI systems"}

/* `suite` is the command, such as "sim run". Prints an error on failure. */
bool junit_begin(const char *path, const char *suite);
/* The stream for the details of the next test case, or NULL. They are kept only if it fails. */
FILE *junit_details(void);
/* The same for text that is also kept if it passes. */
FILE *junit_output(void);
/* Add a test case. `why` is NULL if the details say it. */
void junit_case(const char *name, int exit_code, const char *why, uint64_t wall_us);
/* Write the file, with a case for `exit_code` if the command failed and no case did. Returns the
 * exit code, which is worse if the file cannot be written. */
int junit_end(int exit_code);

#endif
