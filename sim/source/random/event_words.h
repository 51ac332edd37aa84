/* event_words.h - describes an event of a program as a trigger that matches all events of its
 * kind. */
#ifndef SIM_SOURCE_RANDOM_EVENT_WORDS_H
#define SIM_SOURCE_RANDOM_EVENT_WORDS_H

#include "sim/generate/random/calibration.h"
#include "sim/guest.h"
#include "sim/world/file_events.h"

#define EVENTS_OF_FILES                                                                     \
    (1u << SIM_AT_APPEND | 1u << SIM_AT_SYNC | 1u << SIM_AT_REPLACE | 1u << SIM_AT_RESIZE | \
     1u << SIM_AT_REMOVE | 1u << SIM_AT_STORE | 1u << SIM_AT_READ)
#define EVENTS_WITH_WORDS                                                               \
    (EVENTS_OF_FILES | 1u << SIM_AT_SEND | 1u << SIM_AT_RECEIVE | 1u << SIM_AT_OPENED | \
     1u << SIM_AT_TRACE)

/* Append the words that follow the role in an `on` line. Returns EVENT_CLASSES if the event has no
 * such words. */
enum event_class event_words_put(const struct guest_run *run, const struct sim_event *event,
                                 struct text *words);

/* For event_kind.traits. */
uint32_t event_traits(const struct sim_event *event);

/* The longest part of a printed line that has no numbers; empty if it is too short to tell lines
 * apart. */
struct span event_words_of_line(struct span line);
/* Append the name of a file, with `*` for the parts that have numbers. */
void event_words_put_file(struct span name, struct text *words);
/* If two names differ only in a part that looks random, as with mkstemp, replace that part of the
 * first with digits, and return true. */
bool event_words_mask_random(char *name, const char *other);

#endif
