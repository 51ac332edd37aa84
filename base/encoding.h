/* encoding.h - converts a text file from the common encodings to UTF-8.
 *
 * Windows editors write a byte order mark, PowerShell writes UTF-16, and old files use ISO-8859-1,
 * which is also the encoding of Java properties files. */
#ifndef BASE_ENCODING_H
#define BASE_ENCODING_H

#include "base/bytes.h"

#define ENCODING_WHY "is not valid UTF-8 or UTF-16 text; save the file again as UTF-8"

/* Convert *text to UTF-8 without a byte order mark. The result points into the original if no
 * conversion is needed, and otherwise into the caller's buffer `buffer`. Bytes that are not valid
 * UTF-8 are read as ISO-8859-1.
 *
 * Errors: ERR_FORMAT for invalid UTF-16 and for NUL bytes (see ENCODING_WHY); ERR_MEMORY. */
enum err encoding_plain(struct span *text, struct bytes *buffer);

/* Append a character; `code` is at most 0x10ffff. */
void encoding_put(struct bytes *out, uint32_t code);

#endif
