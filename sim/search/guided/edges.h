/* edges.h - how often each edge of the control flow in tree/ and protocol/ was taken.
 *
 * Only the instrumented program, terrarium-guided, has counters (cmake/guided.cmake). */
#ifndef SIM_SEARCH_GUIDED_EDGES_H
#define SIM_SEARCH_GUIDED_EDGES_H

#include <stdint.h>

/* The number of counters; 0 in a program without instrumentation. */
uint32_t edges_count(void);
const uint32_t *edges_counters(void);
void edges_clear(void);

#endif
