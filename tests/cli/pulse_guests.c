/* The guests of terrarium_pulse. It tests the command line with a protocol that never changes. */
#include "cli/cli.h"

extern const struct guest pulse_guest;

const struct guest *const cli_built_guests[] = {&pulse_guest, NULL};
