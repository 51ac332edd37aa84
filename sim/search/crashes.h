/* crashes.h - makes a crash or an endless step of C code a finding, like a failed assertion.
 *
 * The run then has a timeline, and can be plotted and shrunk. What cannot be caught here, such as
 * exit() or the report of a sanitizer, ends a worker process instead (workers.h). */
#ifndef SIM_SEARCH_CRASHES_H
#define SIM_SEARCH_CRASHES_H

/* Install the signal handlers, except where a sanitizer or a runtime has its own. A forked process
 * must call it again, since it does not inherit the timer. */
void crashes_catch(void);
/* True once a crash was caught in this process. Its heap may be corrupt since then. */
bool crashes_seen(void);

#endif
