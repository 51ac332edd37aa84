/* portable.h - a program's message without the folders of the machine that has built or run it. */
#ifndef SIM_SUPPORT_PORTABLE_H
#define SIM_SUPPORT_PORTABLE_H

#include "base/text.h"

/* Of each such path in `words`, only the name of the file stays. */
void portable_put(struct text *text, struct span words);

#endif
