/* json.h - connects the JSON writer of base/json.h to a FILE. */
#ifndef COMMAND_JSON_H
#define COMMAND_JSON_H

#include "base/json.h"

#include <stdio.h>

/* A compact writer that prints to `file`, and allocates nothing. */
struct json json_to_file(FILE *file);
/* The same, and it has begun a map. */
struct json json_begin_file(FILE *file);

#endif
