/* json.h - prints JSON. */
#ifndef COMMAND_JSON_H
#define COMMAND_JSON_H

#include "base/json.h"

#include <stdio.h>

/* A JSON string. Text that is not UTF-8 is written as if it were Latin-1: no byte is lost. */
void print_json(FILE *out, struct span text);

#endif
