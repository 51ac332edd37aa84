/* jepsen_file.h - splits a history from Jepsen into its operations. They are maps in EDN or JSON,
 * or the lines of history.txt or of a log. */
#ifndef SIM_HISTORY_JEPSEN_FILE_H
#define SIM_HISTORY_JEPSEN_FILE_H

#include "sim/history/history_edn.h"

struct jepsen_map {
    struct edn_form process, type, f, key, value, time, client, node;
};
struct jepsen_file {
    struct history_problem *problem; /* its line is that of `counted` */
    enum err err;
    const uint8_t *counted, *line_start;
    enum edn_format format;
    struct edn_reader all, list; /* what remains of the file, and of a list of operations in it */
};

void jepsen_file_init(struct jepsen_file *file, struct span text, struct history_problem *problem);
/* Record the first error. `at` is NULL for the start of the current map. Returns false. */
bool jepsen_fail(struct jepsen_file *file, const uint8_t *at, const char *why);

/* Like edn_next, but an error is recorded. */
bool jepsen_next(struct jepsen_file *file, struct edn_reader *in, struct edn_form *form);
/* A keyword is a string in JSON, with or without its colon. */
struct span jepsen_word(const struct edn_form *form);
/* Whether the form is one of the words, which are separated by |. */
bool jepsen_is(const struct edn_form *form, const char *words);
struct edn_reader jepsen_open(const struct jepsen_file *file, const struct edn_form *form);
/* `names` and `members` end with NULL. */
bool jepsen_members(struct jepsen_file *file, const struct edn_form *map, const char *const *names,
                    struct edn_form *const *members);
/* The number of items in a list, of which the first three go to `items`; at most 4. */
uint32_t jepsen_items(const struct jepsen_file *file, const struct edn_form *form,
                      struct edn_form items[4]);

/* The next operation; false at the end or on an error. */
bool jepsen_next_map(struct jepsen_file *file, struct jepsen_map *map);
/* Times are only shown, so one that is not a count of nanoseconds is 0. */
uint64_t jepsen_time_us(const struct jepsen_map *map);
enum history_outcome jepsen_outcome(const struct jepsen_map *map);

enum jepsen_event {
    JEPSEN_NOTHING, /* or an error */
    JEPSEN_INVOKES,
    JEPSEN_COMPLETES
};
/* `open` says whether its process has an operation that has not completed. */
enum jepsen_event jepsen_event_of(struct jepsen_file *file, const struct jepsen_map *map,
                                  bool open);

#endif
