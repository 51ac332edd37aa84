/* view.h - records a whole run as one JSON object, and builds the web page that steps through it.
 *
 * sim/report/view/README.md describes the format. A recording holds the messages with
 * their arrival times, the timeline, states, operations, cuts and disk activity, in the order in
 * which they happened. Equal runs give equal recordings. */
#ifndef SIM_REPORT_VIEW_VIEW_H
#define SIM_REPORT_VIEW_VIEW_H

#include "base/bytes.h"
#include "sim/runner/runner.h"

struct view;
/* NULL when memory ran out. */
struct view *view_make(void);
void view_drop(struct view *view); /* NULL is allowed */
/* The value for run_options.viewer that records the next run. Discards any earlier recording. */
const struct run_viewer *view_follow(struct view *view);
/* Add JSON members to the recording of this run: `"likely_at":1200000`. */
void view_add(struct view *view, struct span members);
/* Append the recording of the finished run to `out` (see out->failed). */
void view_write(struct view *view, const struct run *run, const struct run_report *report,
                struct bytes *out);

/* All steps in one call: execute `run`, and append its recording to `out`. */
void view_record(struct run *run, const struct run_options *options, struct run_report *report,
                 struct bytes *out);

/* Compress `plain` with gzip and append it to `out`; false when out of memory. */
typedef bool view_pack(struct span plain, struct bytes *out);
/* Append the page, one HTML file that contains the recording, to `out`. `module` is the simulator
 * as WebAssembly, gzipped or not, with which the page runs edited scenarios; if it is empty, the
 * page cannot do that. If `pack` is NULL, nothing is compressed and the file is several times
 * larger. */
void view_page(struct span recording, struct span module, view_pack *pack, struct bytes *out);

#endif
