/* Any bytes, as an HTTP reply, give the same result whole and byte by byte. As a peer's list of
 * services, they are refused or can be written again. */
#include "checks_int.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    const char *text = (const char *)data;
    struct http_reply whole = {0}, split = {0};
    uint16_t result = CHECK_RUNS;
    char list[HS_SERVICES_SIZE] = "";
    for (size_t i = 0; i < n && result == CHECK_RUNS; i++)
        result = http_reply_read(&split, text + i, 1);
    HS_ASSERT(n == 0 || result == http_reply_read(&whole, text, n));
    HS_ASSERT(result == CHECK_RUNS || result <= HS_CHECK_STATUS_MAX);
    if (!hs_services_valid(text, n))
        return 0;
    for (struct hs_service s; hs_services_next(&text, &s);)
        hs_services_append(list, &s);
    HS_ASSERT(hs_services_valid(list, sizeof(list)));
    return 0;
}
