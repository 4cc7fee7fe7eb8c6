/* explain_units.c - repeats the large numbers of --explain in readable units. */
#include "explain.h"

#include <stdio.h>

enum { SECONDS_PER_MONTH = 30 * 24 * 60 * 60 };

static void print_bytes(double bytes)
{
    static const char *const units[] = {"B", "kB", "MB", "GB", "TB", "PB"};
    size_t i = 0;

    for (; bytes >= 999.5 && i + 1 < sizeof(units) / sizeof(units[0]); i++)
        bytes /= 1000;
    printf("%.*f %s", bytes < 9.95 && i > 0, bytes, units[i]);
}

void conf_print_rate(double bytes_per_s)
{
    printf(" (");
    print_bytes(bytes_per_s);
    printf("/s)\n");
}

void conf_print_volume(double bytes_per_s)
{
    printf("%31s(", "");
    print_bytes(bytes_per_s);
    printf("/s, or ");
    print_bytes(bytes_per_s * SECONDS_PER_MONTH);
    printf(" per month)\n");
}
