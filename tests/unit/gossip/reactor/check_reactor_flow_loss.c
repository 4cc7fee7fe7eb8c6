/* Which connection between zones is replaced, and how often. */
/* test: group=compute jobs=quick,asan */
#include "hs_test.h"

#include "bus/flow_loss.h"

static const struct {
    struct flow_loss own, others;
    uint32_t unsent_bytes, acked_bytes, rtt_us;
    bool has_bbr, is_lossy;
} FLOWS[] = {
    {{1000, 15}, {20, 0}, 1, 1, 80000, false, true},
    {{1000, 14}, {20, 0}, 1, 1, 80000, false, false},
    {{100, 4}, {0, 0}, 1, 1, 80000, false, true},
    {{100, 3}, {0, 0}, 1, 1, 80000, false, false},
    {{1000, 150}, {20, 0}, 1, 1, 80000, true, true},
    {{1000, 149}, {20, 0}, 1, 1, 80000, true, false},
    {{1000, 40}, {100, 1}, 1, 1, 80000, false, true},
    {{1000, 39}, {100, 1}, 1, 1, 80000, false, false}, /* all paths lose packets */
    {{1000, 40}, {20, 0}, 1, 1, 102000, false, true},
    {{1000, 40}, {20, 0}, 1, 1, 102001, false, false}, /* the link is full */
    {{1000, 40}, {20, 0}, 0, 1, 80000, false, false},  /* the flow keeps up */
    {{5, 5}, {20, 0}, 1, 0, 80000, false, false},      /* the link is cut */
};

TEST(only_a_flow_that_a_new_path_could_help_is_lossy, .loops = ROWS(FLOWS))
{
    struct flow_loss own = FLOWS[_i].own, all = FLOWS[_i].others;
    struct hs_tcp_sample from = {.unsent_bytes = FLOWS[_i].unsent_bytes,
                                 .segments_n = UINT32_MAX, /* the counter wraps */
                                 .rtt_us = FLOWS[_i].rtt_us,
                                 .rtt_min_us = 80000};
    struct hs_tcp_sample to = from;

    to.acked_bytes += FLOWS[_i].acked_bytes;
    to.segments_n += (uint32_t)own.segments_n;
    to.repeats_n += (uint32_t)own.repeats_n;
    all.segments_n += own.segments_n;
    all.repeats_n += own.repeats_n;
    ck_assert(flow_is_lossy(&from, &to, FLOWS[_i].has_bbr, all) == FLOWS[_i].is_lossy);
}

TEST(the_pause_doubles_up_to_its_limit_and_starts_again_after_a_calm_time)
{
    static const int64_t PAUSES_S[] = {10, 20, 40, 80, 160, 320, 640, 640};
    struct flow_backoff b = {0};
    int64_t now_ms = 1;

    for (size_t i = 0; i < sizeof(PAUSES_S) / sizeof(PAUSES_S[0]); i++) {
        ck_assert(flow_backoff_take(&b, now_ms));
        now_ms += 1000 * PAUSES_S[i];
        ck_assert(!flow_backoff_take(&b, now_ms - 1));
    }
    now_ms += FLOW_PAUSE_MAX_MS;
    ck_assert(flow_backoff_take(&b, now_ms));
    ck_assert(flow_backoff_take(&b, now_ms + FLOW_PAUSE_MIN_MS));
}
