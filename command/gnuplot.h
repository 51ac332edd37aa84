/* gnuplot.h - draws the picture of `--plot` by running gnuplot. */
#ifndef COMMAND_GNUPLOT_H
#define COMMAND_GNUPLOT_H

#include "base/bytes.h"

/* Check that the file type is supported. Prints an error on failure. */
bool cli_plot_name(const char *path);
/* Check that gnuplot starts and the file can be written. Prints an error on failure. */
bool cli_plot_ready(const char *path);
/* Run the script in `out`, which draws to its standard output, and drop `out`. `path` must have
 * passed cli_plot_name. Prints an error on failure. */
bool cli_plot_script(const char *path, struct bytes *out);

#endif
