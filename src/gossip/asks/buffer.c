/* buffer.c - growing arrays whose memory is accounted. */
#include "asks_int.h"

enum { FIRST_BYTES = 128 };

/* Appends `len` zeroed bytes, and returns them. NULL if there is no memory. */
void *buffer_extend(struct budget *budget, struct buffer *b, uint32_t len)
{
    if (b->p == NULL || len > b->max - b->n) {
        uint32_t max = (uint32_t)hs_max(hs_max(2 * (int64_t)b->max, b->n + len), FIRST_BYTES);
        uint8_t *p = hs_alloc_raw(max);
        if (p == NULL)
            return NULL;
        if (b->p != NULL)
            memcpy(p, b->p, b->n);
        hs_free(b->p);
        budget->bytes += max - b->max;
        b->p = p;
        b->max = max;
    }
    b->n += len;
    return memset(b->p + b->n - len, 0, len);
}

void buffer_free(struct budget *budget, struct buffer *b)
{
    budget->bytes -= b->max;
    hs_free(b->p);
    *b = (struct buffer){0};
}
