/* descriptors.c - the ceiling of the clients' descriptors. */
#include "hearsay/descriptors.h"

#include "hearsay/retry.h"

#include <errno.h>
#include <limits.h>

static int clients_below = INT_MAX;

void hs_descriptors_set_ceiling(int ceiling)
{
    clients_below = ceiling;
}

bool hs_descriptors_admit(int fd, uint32_t clients_n)
{
    if (fd < clients_below || clients_n < HS_DESCRIPTORS_PER_PORT)
        return true;
    hs_retry_note("admit further clients", EMFILE);
    return false;
}
