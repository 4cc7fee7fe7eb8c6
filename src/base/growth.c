/* growth.c - the next capacity of a growing buffer. */
#include "hearsay/growth.h"

#include "base_int.h"

enum { FIRST_BYTES = 1024 };

bool hs_grow(char **p, size_t *max, size_t used, size_t needed, struct hs_quota *quota)
{
    size_t larger = *max > 0 ? *max : FIRST_BYTES;
    HS_ASSERT(used <= *max);
    if (needed <= *max)
        return true;
    while (larger < needed)
        larger += larger < HS_GROWTH_STEP ? larger : HS_GROWTH_STEP;
    if (quota != NULL && !quota->take(quota, larger - *max))
        return false;
    char *moved = base_enlarge(*p, used, larger);
    if (moved == NULL)
        return false;
    *p = moved;
    *max = larger;
    return true;
}
