/* parts.c - splits definitions that one frame cannot hold, and joins them again.
 *
 * A part has the byte 1, which neither whole definitions nor a delta begin with, the length of all
 * fields, its offset in them, and its bytes. Parts may come from different members, because the
 * hash of the definitions fixes every byte.
 */
#include "hearsay/deltas.h"

#include "hearsay/base.h"
#include "hearsay/wire.h"

enum { MARK = 1, TOTAL_OFF = 1, FROM_OFF = 5, HEAD_LEN = 9 };

bool hs_parts_write(struct hs_field_buffer *out, struct hs_fields all, size_t from)
{
    uint8_t head[HEAD_LEN] = {MARK};
    size_t total = (size_t)(all.end - all.p);
    if (from >= total)
        return false;
    hs_put32(head + TOTAL_OFF, (uint32_t)total);
    hs_put32(head + FROM_OFF, (uint32_t)from);
    all.p += from;
    all.end = all.p + hs_min(all.end - all.p, HS_DEFINITIONS_PART_MAX);
    hs_fields_clear(out);
    hs_fields_append(out, (struct hs_fields){(const char *)head, (const char *)head + HEAD_LEN});
    hs_fields_append(out, all);
    return true;
}

enum hs_parts_step hs_parts_take(struct hs_buffer *got, struct hs_fields part)
{
    const uint8_t *head = (const uint8_t *)part.p;
    if (part.end - part.p <= HEAD_LEN || head[0] != MARK)
        return HS_PARTS_NONE;
    size_t total = hs_get32(head + TOTAL_OFF), n = (size_t)(part.end - part.p) - HEAD_LEN;
    if (hs_get32(head + FROM_OFF) != got->n || total > HS_DEFINITIONS_PUBLIC_MAX ||
        (n != HS_DEFINITIONS_PART_MAX && got->n + n != total) || got->n + n > total)
        return HS_PARTS_IGNORED;
    hs_buffer_put(got, part.p + HEAD_LEN, n);
    if (!got->failed)
        return got->n == total ? HS_PARTS_DONE : HS_PARTS_MORE;
    hs_buffer_free(got);
    return HS_PARTS_IGNORED;
}
