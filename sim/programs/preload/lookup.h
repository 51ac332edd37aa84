/* lookup.h - finds the functions that the preloaded library hides. */
#ifndef SIM_PROGRAMS_PRELOAD_LOOKUP_H
#define SIM_PROGRAMS_PRELOAD_LOOKUP_H

/* The first definition in a library that was loaded after this one; NULL if there is none. */
[[gnu::visibility("hidden")]] void *lookup_next(const char *name);

#endif
