/* warnings.h - prints the warnings of a run. */
#ifndef SIM_REPORT_WARNINGS_H
#define SIM_REPORT_WARNINGS_H

#include "base/json.h"
#include "sim/report/run.h"

#include <stdio.h>

/* List them below the verdicts. */
void cli_report_warnings(FILE *out, const struct run_report *report);
/* Write the members "no_effect" and "warnings" of a JSON object. */
void cli_json_warnings(struct json *json, const struct run_report *report);
/* Print them to standard error, as errors if `strict` is set. Returns true if there are any. */
bool cli_complain(const char *file, const struct run_report *report, bool strict);
/* Like cli_complain, for a range of seeds. */
bool cli_complain_seeds(struct run *run, const struct cli_seeds_result *result, bool strict);
/* The same for the obligations that no run has met. */
bool cli_complain_open(const char *file, const struct obligations *obligations, bool strict);

#endif
