/* findings.h - the lines about groups of findings, which all searches print alike. */
#ifndef SIM_REPORT_FINDINGS_H
#define SIM_REPORT_FINDINGS_H

#include "base/json.h"
#include "sim/finding/groups.h"
#include "sim/finding/known.h"

#include <stdio.h>

/* "seed 7 violates TITLE", unless that has been printed. */
void findings_print_title(FILE *out, struct finding_group *group);
/* Its line in a summary: the number of its findings, its title and its first seed. */
void findings_print_count(FILE *out, const struct finding_group *group);
/* The name of its file, if it has one. */
void findings_print_file(FILE *out, const struct finding_group *group);
/* The count of each entry of --known, as lines and as the member "known". */
void findings_print_known(FILE *out, const struct known_findings *known);
void findings_json_known(struct json *json, const struct known_findings *known);

#endif
