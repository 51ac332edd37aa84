/* quantity.h - reads times and rates, as scenario files and options write them.
 *
 * A leading + or - is allowed if `sign` is set. A result is written only on success. */
#ifndef BASE_QUANTITY_H
#define BASE_QUANTITY_H

#include "base/span.h"

/* "10us", "1.5s", "2h" or "0". */
bool quantity_read_time(struct span text, bool sign, int64_t *time_us);
/* "0.5%", "200ppm" or "0". Without `sign`, a rate is at most 100 %. */
bool quantity_read_rate(struct span text, bool sign, int64_t *ppm);

#endif
