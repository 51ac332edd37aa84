/* page.h - `--view`: writes the web page of a run. */
#ifndef SIM_REPORT_PAGE_H
#define SIM_REPORT_PAGE_H

#include "sim/runner/runner.h"

struct view;
/* Check that the file can be written and its type is known. Prints an error on failure. */
bool cli_view_ready(const char *path);
struct cli_page {
    const char *path;
    const char *module; /* simulator module to embed in the page; NULL: the built-in one */
    uint32_t copies;    /* reruns of a failed run per moment; 0: as many as a few seconds allow */
    uint32_t jobs;      /* processes for the reruns; 0: one per core */
    bool alone;         /* no reruns */
};
/* Write the run that `view` has recorded. Prints an error on failure. */
bool cli_view(const struct cli_page *page, struct view *view, const struct run *run,
              const struct run_report *report);
/* Check that the file is a simulator module. Prints an error on failure. */
bool cli_view_module(const char *path);
/* Run the scenario `text`, whose file is or will be `name`, and write a view of the run. */
bool cli_view_text(const struct cli_page *page, const char *name, struct span text, uint64_t seed);

#endif
