/* units.h - figures with three significant digits, and never with an exponent. */
#ifndef HEARSAY_BENCH_UNITS_H
#define HEARSAY_BENCH_UNITS_H

enum { UNITS_TEXT_SIZE = 24 };

/* The precision for "%.*f". */
int units_decimals(double v);
/* The time with the unit us, ms or s. Returns `text`. */
const char *units_time(double us, char text[UNITS_TEXT_SIZE]);
#define TIME_TEXT(us) units_time(us, (char[UNITS_TEXT_SIZE]){0})

#endif
