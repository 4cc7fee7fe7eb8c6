/* spread.c - see spread.h. */
#include "spread.h"

#include <math.h>
#include <stdlib.h>

static int by_size(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;

    return (x > y) - (x < y);
}

struct spread spread_of(double *values, uint32_t n)
{
    uint32_t kept_n = 0;

    for (uint32_t i = 0; i < n; i++)
        if (!isnan(values[i]))
            values[kept_n++] = values[i];
    if (kept_n == 0)
        return (struct spread){NAN, NAN, NAN};
    qsort(values, kept_n, sizeof(*values), by_size);
    return (struct spread){(values[(kept_n - 1) / 2] + values[kept_n / 2]) / 2, values[0],
                           values[kept_n - 1]};
}
