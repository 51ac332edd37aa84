/* err.h - the error codes of all of Terrarium's functions.
 *
 * The codes on the wire (ZooKeeper's KeeperException codes) are separate: the codec translates them
 * (tree/code.h). */
#ifndef BASE_ERR_H
#define BASE_ERR_H

#include "base/names.h"

/* The texts are part of the pipe protocol, so they never change. */
#define ERR_MAP(X)                         \
    X(OK, "ok")                            \
    X(MEMORY, "out of memory")             \
    X(SHORT, "ends too early")             \
    X(LONG, "longer than its limit")       \
    X(FORMAT, "malformed")                 \
    X(MAGIC, "wrong magic number")         \
    X(CHECKSUM, "checksum does not match") \
    X(VERSION, "unknown version")          \
    X(MISSING, "does not exist")           \
    X(EXISTS, "exists already")            \
    X(RANGE, "out of range")               \
    X(IO, "input/output error")            \
    X(NO_SPACE, "no space left on device") \
    X(REFUSED, "refused")                  \
    X(UNKNOWN, "unknown name")             \
    X(ORDER, "out of order")               \
    X(BUSY, "too many are waiting")

/* Users' programs may compile this header as C11. */
#if defined(__STDC_VERSION__) && __STDC_VERSION__ >= 202311L
enum [[nodiscard]] err {
#else
enum err {
#endif
#define X(name, text) ERR_##name,
    ERR_MAP(X)
#undef X
    ERR_COUNT
};

/* A short lower-case phrase, never NULL. */
const char *err_text(enum err err);

#endif
