/* html.h - `sim fuzz --report`: writes the verdict and the table as a web page. */
#ifndef SIM_SOURCE_RANDOM_SUMMARY_HTML_H
#define SIM_SOURCE_RANDOM_SUMMARY_HTML_H

#include "sim/source/random/settings.h"
#include "sim/source/random/summary/summary.h"

/* Check that the page can be written, and create the folder of its examples; then
 * write both. They print an error on failure. */
bool campaign_html_ready(const char *path);
bool campaign_html_write(const struct campaign_settings *settings,
                         const struct campaign_report *report);

#endif
