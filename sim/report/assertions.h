/* assertions.h - the assertions of programs in summaries. Nothing is written for NULL, or if there
 * are none. */
#ifndef SIM_REPORT_ASSERTIONS_H
#define SIM_REPORT_ASSERTIONS_H

#include "base/json.h"
#include "sim/programs/layer/assertions.h"
#include "sim/runner/evidence.h"

#include <stdio.h>

void cli_assertions_print(FILE *out, const struct assertions *all);
/* The member "assertions". */
/* One line about the commands of test templates, if there are any. */
void cli_commands_print(FILE *out, const struct assertions *all, const struct evidence *evidence);
/* For a search: warn of the required ones that are still awaited. Returns true if there are any. */
bool cli_complain_unmet(const char *file, const struct assertions *all, bool strict);
void cli_assertions_json(struct json *json, const struct assertions *all);
void cli_assertions_read(const struct json_value *object, struct assertions *all);

#endif
