/* store_note.h - the line in syncedZxid that describes where the history comes from.
 *
 * It shares that file because it is valid exactly as long as the mark is: anything that makes the
 * mark obsolete (another program, a restored backup) does the same to the note. Older releases skip
 * the line. See protocol/store/files.md. */
#ifndef PROTOCOL_STORE_STORE_NOTE_H
#define PROTOCOL_STORE_STORE_NOTE_H

#include "protocol/store/store_lineage.h"

#define NOTE_LINE_MAX (LINEAGE_TEXT_MAX + 48u)

struct store_note {
    bool standalone;    /* a standalone server wrote the end of the history */
    bool unknown;       /* it is not known which transactions were committed */
    int64_t fuzzy_zxid; /* digests up to here may differ from a received tree; INT64_MAX: all may */
    struct lineage lineage;
};

/* The part of a line of the file that follows its last zero byte. A write that a power loss has
 * lost reads as zeros, without a line feed, and must not invalidate the intact line after it. */
struct span note_skip_hole(struct span line);

/* Append the line to an empty `text`. */
void note_print(const struct store_note *note, struct text *text);
/* The last valid note of a file; all fields are zero if there is none. */
void note_find(struct span file, struct store_note *note);

#endif
