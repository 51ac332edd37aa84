/* saved_store.h - carries the files of a store (root.c) into another world on the same machine.
 * No program may be running. Both functions set errno on failure. */
#ifndef SIM_PROGRAMS_TRACER_SAVED_STORE_H
#define SIM_PROGRAMS_TRACER_SAVED_STORE_H

#include "base/bytes.h"

/* Append them to `out`. A file whose real time of modification lies between `since_ns` and now gets
 * the time at which it is loaded, and any other keeps its own. */
bool tracer_save_store(int store, int64_t since_ns, struct bytes *out);
/* The store must be new. */
bool tracer_load_store(int store, struct span saved);

#endif
