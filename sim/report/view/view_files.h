/* view_files.h - the embedded page (cmake/page.cmake), in three parts. The recording and the
 * simulator module go between them. The module is embedded only in `terrarium`. */
#ifndef SIM_REPORT_VIEW_VIEW_FILES_H
#define SIM_REPORT_VIEW_VIEW_FILES_H

#include "base/bytes.h"

enum view_part {
    VIEW_PART_BEFORE,
    VIEW_PART_BETWEEN,
    VIEW_PART_AFTER,
    VIEW_PARTS
};

/* Append a part of the page. */
void view_files_put(enum view_part part, struct bytes *out);

/* Only in `terrarium`: */
extern const uint8_t view_module[];  /* WebAssembly, gzipped */
extern const size_t view_module_len; /* 0: there is none */

#endif
