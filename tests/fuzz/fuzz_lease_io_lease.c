/* fuzz_lease_io_lease.c - any text as a lease message. What is accepted can be written again. */
#include "hearsay/channel.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char first[HS_CHANNEL_TEXT_LEN], second[HS_CHANNEL_TEXT_LEN];
    struct hs_arg text = {(const char *)data, size};
    struct hs_lease_request q;
    struct hs_lease_reply r;
    if (hs_channel_get_request(text, &q)) {
        HS_ASSERT(hs_channel_get_request(hs_channel_put_request(&q, first), &q));
        HS_ASSERT(strcmp(hs_channel_put_request(&q, second).p, first) == 0);
    }
    if (hs_channel_get_reply(text, &r)) {
        HS_ASSERT(hs_channel_get_reply(hs_channel_put_reply(&r, first), &r));
        HS_ASSERT(strcmp(hs_channel_put_reply(&r, second).p, first) == 0);
    }
    return 0;
}
