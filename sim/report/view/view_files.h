/* view_files.h - the embedded page (cmake/page.cmake), in three parts. The recording and the
 * simulator module go between them. The module is embedded only in `terrarium`. */
#ifndef SIM_REPORT_VIEW_VIEW_FILES_H
#define SIM_REPORT_VIEW_VIEW_FILES_H

#include <stddef.h>
#include <stdint.h>

extern const uint8_t view_files_before[], view_files_between[], view_files_after[];
extern const size_t view_files_before_len, view_files_between_len, view_files_after_len;
extern const uint8_t view_module[];  /* WebAssembly, gzipped */
extern const size_t view_module_len; /* 0: there is none */

#endif
