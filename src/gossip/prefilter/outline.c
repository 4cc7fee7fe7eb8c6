/* outline.c - turns the outline of a frame into its bytes.
 *
 * A plain connection passes the pieces to the kernel. TLS and the simulator need a copy.
 */
#include "hearsay/base.h"
#include "hearsay/prefilter.h"

#include <string.h>

void hs_prefilter_outline_add(struct hs_outline *o, void *bytes, size_t len)
{
    if (len == 0)
        return;
    HS_ASSERT(o->pieces_n < HS_OUTLINE_PIECES);
    o->pieces[o->pieces_n++] = (struct iovec){.iov_base = bytes, .iov_len = len};
}

uint32_t hs_prefilter_gather(const struct hs_outline *o, size_t skip,
                             struct iovec out[HS_OUTLINE_PIECES])
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < o->pieces_n; i++) {
        struct iovec piece = o->pieces[i];
        if (skip >= piece.iov_len) {
            skip -= piece.iov_len;
            continue;
        }
        out[n++] = (struct iovec){(uint8_t *)piece.iov_base + skip, piece.iov_len - skip};
        skip = 0;
    }
    return n;
}

size_t hs_prefilter_assemble(const struct iovec *pieces, uint32_t n, uint8_t *to, size_t max)
{
    size_t done = 0;

    for (uint32_t i = 0; i < n && done < max; i++) {
        size_t len = pieces[i].iov_len < max - done ? pieces[i].iov_len : max - done;
        memcpy(to + done, pieces[i].iov_base, len);
        done += len;
    }
    return done;
}
