/* A subscriber of the load tool reaches the same result for whole and for split input. */
#include "hearsay/base.h"
#include "subscribers/inbox.h"

/* Returns a digest of the counters. */
static uint64_t receive(const char *bytes, size_t n, size_t piece)
{
    uint64_t passed[2] = {0};
    uint32_t next[2];
    struct inbox_channel channel;
    struct inbox_group group = {
        .publishers_n = 2, .channels_n = 3, .tail = "x\r\n", .tail_len = 3, .passed = passed};
    struct inbox inbox = {.channel = &channel, .next = next};
    bool is_intact = true;

    inbox_channel_init(&channel, 0, 0, sizeof(struct inbox_stamp) + 1);
    inbox_start(&inbox, &group, 0);
    for (size_t at = 0; at < n && is_intact; at += piece)
        is_intact = inbox_receive(&inbox, &group, bytes + at, piece < n - at ? piece : n - at, 0);
    return is_intact + 3 * passed[0] + 31 * passed[1] + 331 * group.skipped_n +
           3331 * group.out_of_order_n;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    HS_ASSERT(receive((const char *)data, n, n) == receive((const char *)data, n, 1 + n % 97));
    return 0;
}
