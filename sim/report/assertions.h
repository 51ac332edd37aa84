/* assertions.h - the assertions of programs in summaries. Nothing is written for NULL, or if there
 * are none. */
#ifndef SIM_REPORT_ASSERTIONS_H
#define SIM_REPORT_ASSERTIONS_H

#include "base/json.h"
#include "sim/programs/layer/assertions.h"

#include <stdio.h>

void cli_assertions_print(FILE *out, const struct assertions *all);
/* The member "assertions". */
void cli_assertions_json(struct json *json, const struct assertions *all);
void cli_assertions_read(const struct json_value *object, struct assertions *all);

#endif
