/* lease_fixture.h - three guards and two witnesses, and their terms. */
#ifndef LEASE_FIXTURE_H
#define LEASE_FIXTURE_H

#include "hearsay/lease.h"

#include <string.h>

enum { G0, G1, G2, W0, W1, HOLDER, SERVER, STRANGER };
enum { LEASE_MS = 500, EXPIRY_MS = 550, REOPEN_MS = 30000, TERM = 7 };

static inline struct hs_node_id id(int n)
{
    struct hs_node_id id;
    memset(id.hex, '0', HS_ID_LEN);
    id.hex[HS_ID_LEN - 2] = (char)('0' + n / 10);
    id.hex[HS_ID_LEN - 1] = (char)('0' + n % 10);
    return id;
}

static inline struct hs_lease_terms terms(void)
{
    return (struct hs_lease_terms){
        LEASE_MS, REOPEN_MS, 3, 2, {id(G0), id(G1), id(G2), id(W0), id(W1)}};
}

#endif
