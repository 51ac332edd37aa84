/* serve.h - runs single tests with a break enabled, thousands per second, by forking this
 * process.
 *
 * It reads one command per line from standard input, and prints one line in response:
 *     list           prints the test names
 *     record TEST    runs the test unmodified; prints OUTCOME CPU_US and the breaks it reaches
 *     try BREAK MOST TEST:CPU_US...
 *                    prints each test's outcome, in order, until MOST tests have not passed
 * Tests are numbered from 0. An outcome is `.` (passed), `F` (failed, with the line of the
 * assertion if there is one), `C` (crashed) or `T` (exceeded its CPU time). */
#ifndef TESTS_BREAKS_SERVE_H
#define TESTS_BREAKS_SERVE_H

enum {
    SERVE_FAILED = 1
}; /* exit status of a test that failed; 0: it passed; others count as crashes */

struct serve {
    unsigned count;
    void (*print)(unsigned test);
    void (*run)(unsigned test);
    bool together; /* several may run one after the other in one process */
};

/* Until the end of standard input. */
void serve(const struct serve *tests);

/* The line of the assertion that is about to end the test. */
void serve_failed_at(int line);

#endif
