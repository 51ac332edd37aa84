/* html.h - `sim fuzz --report`: writes the verdict and the table as a web page. */
#ifndef SIM_REPORT_CAMPAIGN_HTML_H
#define SIM_REPORT_CAMPAIGN_HTML_H

#include "sim/report/campaign/summary.h"
#include "sim/search/campaign/settings.h"

/* Check that the page can be written, and create the folder of its examples; then
 * write both. They print an error on failure. */
bool fuzz_html_ready(const char *path);
bool fuzz_html_write(const struct fuzz_settings *settings, const struct fuzz_report *report);

#endif
