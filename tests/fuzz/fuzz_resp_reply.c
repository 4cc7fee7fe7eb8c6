/* The reply reader, with a piece size and a limit chosen by the input: no input crashes it or
 * exceeds the limit, and the replies do not depend on how the bytes are split. */
#include "hearsay/resp.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static uint64_t mix(uint64_t hash, uint64_t value)
{
    return (hash ^ value) * 1099511628211U;
}

static uint64_t mix_reply(uint64_t hash, struct hs_reply r, int depth)
{
    struct hs_reply element;
    hash = mix(mix(mix(hash, r.type), (uint64_t)r.number), r.is_cut);
    for (size_t i = 0; i < r.n; i++)
        hash = mix(hash, (uint8_t)r.text[i]);
    while (depth < 8 && hs_reply_shift(&r, &element))
        hash = mix_reply(hash, element, depth + 1);
    if (depth < 8 && r.type == HS_REPLY_ARRAY && !r.is_cut && (r.number != 0 || r.n != 0))
        abort();
    return hash;
}

static uint64_t run(const uint8_t *p, size_t left, size_t piece, size_t max)
{
    struct hs_reply_reader r;
    struct hs_reply reply;
    enum hs_reply_status status = HS_REPLY_MORE;
    uint64_t hash = 14695981039346656037U;
    hs_reply_init(&r, max);
    for (size_t n; left > 0 && status == HS_REPLY_MORE; left -= n, p += n) {
        char *room = hs_reply_room(&r, &n);
        if (room == NULL || n == 0 || r.cap > max)
            abort();
        n = n < piece ? n : piece;
        n = n < left ? n : left;
        memcpy(room, p, n);
        hs_reply_add(&r, n);
        while ((status = hs_reply_next(&r, &reply)) == HS_REPLY_OK)
            hash = mix_reply(hash, reply, 0);
    }
    hs_reply_fini(&r);
    return mix(hash, status);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    if (n < 2)
        return 0;
    size_t max = 64U + (size_t)data[1] * data[1];
    if (run(data + 2, n - 2, n, max) != run(data + 2, n - 2, 1U + data[0], max))
        abort();
    return 0;
}
