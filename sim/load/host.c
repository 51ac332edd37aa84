#include "sim/load/host.h"

struct cli_host cli_host;
