#include "sim/load/host.h"

#include "sim/programs/programs.h"

struct cli_host cli_host;

struct traits cli_traits(void)
{
    return programs_describe(cli_host.programs == NULL ? &programs_none : cli_host.programs->given);
}
