/* Any ID that a subscriber receives leads back to that subscriber, and no other ID does. */
#include "hearsay/wire_ask.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    uint8_t asked[HS_ASK_TOKEN_LEN], replied[HS_ASK_TOKEN_LEN], assigned[HS_ASK_TOKEN_LEN];

    if (n < sizeof(asked) + sizeof(replied))
        return 0;
    memcpy(asked, data, sizeof(asked));
    memcpy(replied, data + sizeof(asked), sizeof(replied));
    uint32_t subscriber = hs_wire_ask_token_subscriber(asked, replied);

    hs_wire_ask_token_assign(memcpy(assigned, asked, sizeof(asked)), subscriber);
    if (hs_wire_ask_token_subscriber(asked, assigned) != subscriber ||
        (subscriber != UINT32_MAX && memcmp(assigned, replied, sizeof(replied)) != 0))
        abort();
    return 0;
}
