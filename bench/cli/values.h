/* values.h - the numbers and times of the command line. Each function returns false for bad text.
 */
#ifndef HEARSAY_BENCH_VALUES_H
#define HEARSAY_BENCH_VALUES_H

#include <stdbool.h>
#include <stdint.h>

#define RATE_MIN 0.001 /* unless the rate is 0; keeps the planned times in range */

bool values_number(const char *text, uint64_t *to);
bool values_range(const char *text, uint32_t min, uint32_t max, uint32_t *to);
bool values_rate(const char *text, uint32_t max, double *to);
/* Up to a day, in ms. A bare number has the unit bare_us. */
bool values_time(const char *text, int64_t bare_us, uint32_t min_ms, uint32_t *to);
/* The value of broadcast-linger, in ms. */
bool values_linger(const char *text, uint32_t *to);

#endif
