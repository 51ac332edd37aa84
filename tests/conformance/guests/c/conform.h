/* conform.h - the conformance guest in C. ../python/conform.py specifies it. */
#ifndef CONFORM_H
#define CONFORM_H

#include "base/step.h"

#define CONFORM_PARAMS_MAX 4u
#define CONFORM_TEXT_MAX   64u
#define CONFORM_FILES_MAX  16u
#define CONFORM_STORE_MAX  4096u

/* The file verbs come first, and then those for the network. */
enum conform_verb {
    VERB_FREPLACE,
    VERB_FAPPEND,
    VERB_FSCRIBBLE,
    VERB_FSYNC,
    VERB_FTRUNCATE,
    VERB_FRENAME,
    VERB_FREMOVE,
    VERB_FREAD,
    VERB_NOTE,
    VERB_BLOB,
    VERB_LISTEN,
    VERB_DIAL,
    VERB_STREAM,
    VERB_THROTTLE,
    VERB_DRAIN,
    VERB_HANGUP,
    VERB_SLEEP,
    VERB_QUIT,
    VERB_ASSIGN,
    VERB_ECHO,
    VERB_ROLL,
    VERB_DICE,
    VERB_EXPLODE
};

/* The content of an IN_ASK: a verb with its arguments, in the order of its parameters. */
struct conform_command {
    enum conform_verb verb;
    uint32_t count;
    int64_t numbers[CONFORM_PARAMS_MAX];
    char texts[CONFORM_PARAMS_MAX][CONFORM_TEXT_MAX];
};

/* TRACE_REQUEST counts a probe. The others appear in the timeline. */
enum conform_trace {
    TRACE_FILE = 1,
    TRACE_REPLACED,
    TRACE_UNCLAIMED,
    TRACE_NOTED,
    TRACE_UNPACKED,
    TRACE_LISTENING,
    TRACE_OPENED,
    TRACE_RECEIVED,
    TRACE_DRAINED,
    TRACE_CLOSED,
    TRACE_WOKE,
    TRACE_ASSIGNED,
    TRACE_REQUEST
};

/* A datagram is one of these bytes, a 64-bit number, and the text or the pattern. */
#define CONFORM_NOTE         'N'
#define CONFORM_BLOB         'B'
#define CONFORM_HEADER_BYTES 9u

struct conform_config {
    uint32_t index;
    uint32_t stale; /* 1 enables the planted bug */
};

struct conform_file {
    enum file_dir dir;
    char name[CONFORM_TEXT_MAX];
};

struct conform_node {
    struct conform_config config;
    int64_t value;
    char text[CONFORM_TEXT_MAX];
    uint32_t listeners, dials, conn;
    uint64_t size, sum, written; /* of `conn` */
    uint64_t deadline_us;        /* 0 if there is none */
    uint64_t dice;
    struct conform_file files[CONFORM_FILES_MAX]; /* those that are read at boot */
    /* The service: the keys with their values, or the values of the log. */
    char keys[CONFORM_STORE_MAX][32];
    int64_t values[CONFORM_STORE_MAX];
    uint32_t value_count;
};

/* An FX_ANSWER is one byte with the enum guest_fate, and then the text. */
extern const struct process_ops conform_ops;

#endif
