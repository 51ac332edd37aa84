/* testing_main.h - the command `test-server`. */
#ifndef HARNESS_TESTSERVER_TESTING_MAIN_H
#define HARNESS_TESTSERVER_TESTING_MAIN_H

#include "command/command.h"

extern const struct cli_command cli_test_server;

#endif
