/* check_bench_inbox.c - an inbox finds every fault, however the bytes are split. */
/* test: group=compute jobs=quick,asan */
#include "hs_test.h"
#include "subscribers/inbox.h"

#include <string.h>

enum { MESSAGES = 3 };

static struct inbox_channel channel;
static struct inbox_group group;
static struct inbox inbox;
static char bytes[512];
static uint32_t next[2];
static uint64_t passed[2];

/* Publisher 1 sends its messages 2, 5, 8 and so on to the first of three channels. */
static size_t start(const uint32_t numbers[MESSAGES], uint32_t publisher)
{
    char *at = bytes;

    passed[1] = 0;
    inbox_channel_init(&channel, 7, 0, sizeof(struct inbox_stamp) + 2);
    group = (struct inbox_group){
        .publishers_n = 2, .channels_n = 3, .tail = "xx\r\n", .tail_len = 4, .passed = passed};
    inbox = (struct inbox){.channel = &channel, .next = next};
    inbox_start(&inbox, &group, 0);
    for (int i = 0; i < MESSAGES; i++) {
        struct inbox_stamp stamp = {publisher, numbers[i], 0};
        at = mempcpy(mempcpy(at, channel.head, channel.head_len), &stamp, sizeof(stamp));
        at = mempcpy(at, group.tail, group.tail_len);
    }
    return (size_t)(at - bytes);
}

static bool receive(size_t n, size_t piece)
{
    for (size_t at = 0; at < n; at += piece)
        if (!inbox_receive(&inbox, &group, bytes + at, piece < n - at ? piece : n - at, 1))
            return false;
    return true;
}

static const struct {
    uint32_t numbers[MESSAGES];
    uint64_t passed_n, skipped_n, out_of_order_n;
} cases[] = {
    {{2, 5, 8}, 3, 0, 0}, {{5, 8, 17}, 6, 3, 0}, {{2, 2, 5}, 2, 0, 1}, {{2, 8, 5}, 3, 1, 1}};

TEST(gaps_and_repeats_are_counted, .loops = ROWS(cases))
{
    for (size_t piece = 1; piece < sizeof(bytes); piece++) {
        ck_assert(receive(start(cases[_i].numbers, 1), piece));
        ck_assert_uint_eq(passed[1], cases[_i].passed_n);
        ck_assert_uint_eq(group.skipped_n, cases[_i].skipped_n);
        ck_assert_uint_eq(group.out_of_order_n, cases[_i].out_of_order_n);
    }
}

TEST(any_wrong_byte_outside_the_stamp_is_damage, .loops = 2)
{
    size_t n = start(cases[0].numbers, 1);

    for (size_t at = 0; at < n / MESSAGES; at++) {
        if (at == channel.head_len)
            at += sizeof(struct inbox_stamp);
        start(cases[0].numbers, 1);
        bytes[at] ^= 1;
        ck_assert(!receive(n, _i == 0 ? 1 : n));
    }
}

TEST(a_message_of_another_channel_or_publisher_is_damage)
{
    ck_assert(!receive(start((const uint32_t[]){2, 6, 9}, 1), 1));
    ck_assert(!receive(start(cases[0].numbers, 2), 1));
}

TEST(numbers_wrap_around)
{
    size_t n = start((const uint32_t[]){UINT32_MAX - 1, 1, 4}, 1);

    next[1] = UINT32_MAX - 1;
    ck_assert(receive(n, n) && passed[1] == MESSAGES && group.skipped_n == 0);
}
