/* history_edn.h - reads EDN in place, and Jepsen's histories from it.
 *
 * In a collection that the caller does not open, only strings and brackets are checked. Tags are
 * dropped, so a record reads as a map. JSON is EDN in which a colon is white space. */
#ifndef SIM_HISTORY_HISTORY_EDN_H
#define SIM_HISTORY_HISTORY_EDN_H

#include "sim/history/history.h"

enum edn_kind {
    EDN_ABSENT,
    EDN_ATOM, /* a number, keyword, symbol or character, or nil */
    EDN_STRING,
    EDN_LIST, /* or a vector */
    EDN_MAP,
    EDN_SET,
    EDN_CLOSE, /* edn_next never returns this kind or the following ones */
    EDN_TAG,
    EDN_DISCARD
};
struct edn_form {
    enum edn_kind kind;
    const uint8_t *start;
    struct span text; /* without quotes or brackets */
};
struct edn_reader {
    struct span rest;
    bool json;
    const char *wrong; /* an error message, or NULL */
    const uint8_t *wrong_at;
};
/* The next form of `rest`; false at the end or on an error. */
bool edn_next(struct edn_reader *in, struct edn_form *form);
/* A shortcut for a number of up to nine digits. If it returns false, edn_next takes the form. */
bool edn_next_small_number(struct edn_reader *in, uint32_t *number);
/* The part of a line of Jepsen's history.txt or log that is an operation, such as `3 :ok :read 5`.
 * Empty if there is none. */
struct span edn_find_operation(struct span line);

enum edn_format {
    EDN_FORMAT_NONE,
    EDN_FORMAT_MAPS,
    EDN_FORMAT_JSON,
    EDN_FORMAT_LINES
};
/* The form in which the text has a history from Jepsen, judged by its start. */
enum edn_format edn_format_of(struct span text);

/* history_jepsen.c: history_read for those formats. `history` is an empty kv history. */
enum err history_read_jepsen(struct history_ops *history, struct span text, struct span initial,
                             struct history_problem *problem);

#endif
