/* testing_main.h - the command `test-server`. */
#ifndef CLI_TESTSERVER_TESTING_MAIN_H
#define CLI_TESTSERVER_TESTING_MAIN_H

#include "command/command.h"

extern const struct cli_command cli_test_server;

#endif
