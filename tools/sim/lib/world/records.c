/* records.c - one copy of each member record for all nodes of a large fleet.
 *
 * Records would otherwise take almost half of the simulator's memory. They are never freed.
 */
#include "sim_int.h"

enum {
    SLOTS = 1 << 22,
    RECORDS_MAX = SLOTS / 2, /* a run with more distinct records or bytes stops with an assertion */
    BYTES_MAX = 1 << 30,
};

struct records {
    struct hs_record_store store;
    uint32_t records_n, bytes_n;
    struct {
        uint32_t off, len;
    } slots[SLOTS]; /* open addressing; a length of 0 marks a free slot */
    uint8_t bytes[BYTES_MAX];
};

static uint32_t put(struct hs_record_store *store, const uint8_t *record, uint32_t len)
{
    struct records *r = (struct records *)store;
    uint32_t k = (uint32_t)(hs_hash(record, len) % SLOTS);

    for (; r->slots[k].len != 0; k = (k + 1) % SLOTS)
        if (r->slots[k].len == len && memcmp(r->bytes + r->slots[k].off, record, len) == 0)
            return r->slots[k].off;
    HS_ASSERT(r->records_n < RECORDS_MAX);
    HS_ASSERT(len <= BYTES_MAX - r->bytes_n);
    r->slots[k].off = r->bytes_n;
    r->slots[k].len = len;
    memcpy(r->bytes + r->bytes_n, record, len);
    r->records_n++;
    r->bytes_n += len;
    return r->slots[k].off;
}

struct hs_record_store *records_create(void)
{
    struct records *r = hs_reserve(sizeof(*r));

    if (r == NULL)
        return NULL;
    r->store = (struct hs_record_store){.bytes = r->bytes, .put = put};
    return &r->store;
}
