/* units.c - figures in a form that a person reads at a glance. */
#include "units.h"

#include <stdio.h>

int units_decimals(double v)
{
    return v >= 100 || v == 0 ? 0 : v >= 10 ? 1 : v >= 1 ? 2 : 3;
}

const char *units_time(double us, char text[UNITS_TEXT_SIZE])
{
    double v = us >= 999500 ? us / 1e6 : us / 1000;

    if (us < 999.5)
        snprintf(text, UNITS_TEXT_SIZE, "%.0f us", us);
    else
        snprintf(text, UNITS_TEXT_SIZE, "%.*f %s", units_decimals(v), v, us >= 999500 ? "s" : "ms");
    return text;
}
