/* pipe_value.h - reads and writes the values of the pipe protocol, in both of its framings.
 *
 * Only the two files behind this header know how a value is encoded. All checks of names and types
 * work on what they return, so that JSON lines and binary frames follow the same rules.
 *
 * Source: sdk/pipe.md, "Binary framing". */
#ifndef SIM_PIPE_PIPE_VALUE_H
#define SIM_PIPE_PIPE_VALUE_H

#include "base/json.h"

#define PIPE_NAME_MAX 255u /* bytes in the name of a member of a binary object */

/* The length in front of a frame or a value, which is little-endian like the machine. */
static inline uint32_t pipe_length(const uint8_t *at)
{
    uint32_t length;

    memcpy(&length, at, sizeof(length));
    return length;
}

/* ---- reading: pipe_value.c ---- */
enum pipe_kind {
    PIPE_IS_STRING = JSON_STRING,
    PIPE_IS_NUMBER = JSON_NUMBER,
    PIPE_IS_WORD = JSON_WORD, /* true, false, null */
    PIPE_IS_LIST = JSON_LIST,
    PIPE_IS_MAP = JSON_MAP,
    PIPE_IS_BYTES, /* only binary */
    PIPE_IS_LINE   /* a line that should be a JSON object, but has not been examined */
};
/* A value as the program wrote it. JSON text inside a frame is returned as the JSON value. */
struct pipe_value {
    enum pipe_kind kind;
    bool binary;
    bool escaped;     /* a JSON string with a backslash in it */
    struct span text; /* without quotes, brackets, type or length */
};
struct pipe_reader {
    struct json_reader in; /* `in.wrong` explains why reading has stopped early */
    bool binary;
};

/* Open a list, an object or a line. */
void pipe_open(struct pipe_reader *reader, const struct pipe_value *value);
/* The next member, with its name decoded; false at the end or on an error. */
bool pipe_next_member(struct pipe_reader *reader, struct span *name, struct pipe_value *value);
bool pipe_next_item(struct pipe_reader *reader, struct pipe_value *value);

/* Decoded values may be copies. These last until pipe_release, or until the next exchange. */
void pipe_release(void);
/* The text of a string, a number or a word, as valid UTF-8: each invalid byte and each unpaired
 * surrogate becomes U+FFFD. Returns false for an invalid escape sequence, which stays as it is. */
bool pipe_decode_text(const struct pipe_value *value, struct span *text);
/* The content of a byte string. Returns false for a character above U+00FF. */
bool pipe_decode_bytes(const struct pipe_value *value, struct span *bytes);
/* An integer, or a string that contains one. */
bool pipe_decode_number(const struct pipe_value *value, int64_t *number);
/* The same, but true is 1 and false is 0. */
bool pipe_decode_integer(const struct pipe_value *value, int64_t *number);
bool pipe_is_null(const struct pipe_value *value);
/* True for an empty string, list or object. */
bool pipe_is_empty(const struct pipe_value *value);
/* A value that is not binary, with its quotes or brackets. */
struct span pipe_raw(const struct pipe_value *value);
/* True if `text` is one valid JSON value on one line. */
bool pipe_is_json(struct span text);
/* Append the value as JSON without control characters, for an error message. */
void pipe_show(struct text *text, const struct pipe_value *value);
/* Append decoded text, with control characters escaped. */
void pipe_show_text(struct text *text, struct span decoded);
/* The longest start of `text` that has at most `len_max` bytes and splits no character. */
struct span pipe_shorten(struct span text, size_t len_max);

/* ---- writing: pipe_write.c ---- */
#define PIPE_DEPTH_MAX 4u
struct pipe_writer {
    struct bytes out;
    bool binary;
    struct json json; /* writes to `out` unless binary */
    uint32_t depth;
    struct {
        size_t at; /* the offset of its content */
        bool list;
    } open[PIPE_DEPTH_MAX];
};

/* Write the name of a member, of at most PIPE_NAME_MAX bytes if binary. Its value follows. */
void pipe_write_name(struct pipe_writer *writer, struct span name);
/* These write a value. Text that is not valid UTF-8 is taken as Latin-1, as in json_quote. */
void pipe_write_text(struct pipe_writer *writer, struct span text);
void pipe_write_bytes(struct pipe_writer *writer, struct span bytes);
void pipe_write_json(struct pipe_writer *writer, struct span json);
void pipe_write_number(struct pipe_writer *writer, int64_t number);
void pipe_write_open(struct pipe_writer *writer, bool list);
void pipe_write_close(struct pipe_writer *writer);

static inline void pipe_put_text(struct pipe_writer *writer, const char *name, struct span text)
{
    pipe_write_name(writer, span_text(name));
    pipe_write_text(writer, text);
}

static inline void pipe_put_bytes(struct pipe_writer *writer, const char *name, struct span bytes)
{
    pipe_write_name(writer, span_text(name));
    pipe_write_bytes(writer, bytes);
}

static inline void pipe_put_number(struct pipe_writer *writer, const char *name, int64_t number)
{
    pipe_write_name(writer, span_text(name));
    pipe_write_number(writer, number);
}

static inline void pipe_put_open(struct pipe_writer *writer, const char *name, bool list)
{
    pipe_write_name(writer, span_text(name));
    pipe_write_open(writer, list);
}

#endif
