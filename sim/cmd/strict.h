/* strict.h - the two options of every command whose verdict depends on warnings. The later one on
 * the command line applies. */
#ifndef SIM_CMD_STRICT_H
#define SIM_CMD_STRICT_H

#define STRICT_OPTION {"strict", 0, NULL, "exit with 2 after a warning (this is the default)"}
#define NO_STRICT_OPTION   \
    {"no-strict", 0, NULL, \
     "for exploring: pass despite warnings, even if nothing may have been tested"}

#endif
