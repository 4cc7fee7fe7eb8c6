/* flow_loss.c - implements flow_loss.h. */
#include "bus/flow_loss.h"

enum {
    REPEATS_MIN = 4,          /* fewer retransmissions may be chance */
    LOSS_PER_MILLE = 15,      /* CUBIC then sends about ten segments per round trip */
    BBR_LOSS_PER_MILLE = 150, /* BBR keeps its rate below this loss */
    NEIGHBOUR_FACTOR = 4,     /* well beyond the spread among flows of one path */
    QUEUE_PART = 4,           /* a round trip that has grown by this part shows a full link */
    JITTER_US = 2000,         /* growth that busy hosts cause without a queue */
};

struct flow_loss flow_loss_between(const struct hs_tcp_sample *from, const struct hs_tcp_sample *to)
{
    return (struct flow_loss){.segments_n = to->segments_n - from->segments_n,
                              .repeats_n = to->repeats_n - from->repeats_n};
}

static bool meets_queue(const struct hs_tcp_sample *s)
{
    return s->rtt_us > (uint64_t)s->rtt_min_us + s->rtt_min_us / QUEUE_PART + JITTER_US;
}

bool flow_is_lossy(const struct hs_tcp_sample *from, const struct hs_tcp_sample *to, bool has_bbr,
                   struct flow_loss all)
{
    struct flow_loss own = flow_loss_between(from, to);
    uint64_t per_mille = has_bbr ? BBR_LOSS_PER_MILLE : LOSS_PER_MILLE;
    bool holds_back = from->unsent_bytes > 0 && to->unsent_bytes > 0;
    bool is_cut = to->acked_bytes == from->acked_bytes; /* a case for the failure detector */

    if (!holds_back || is_cut || (meets_queue(from) && meets_queue(to)))
        return false;
    return own.repeats_n >= REPEATS_MIN && 1000 * own.repeats_n >= per_mille * own.segments_n &&
           own.repeats_n * (all.segments_n - own.segments_n) >=
               NEIGHBOUR_FACTOR * (all.repeats_n - own.repeats_n) * own.segments_n;
}

bool flow_backoff_take(struct flow_backoff *b, int64_t now_ms)
{
    if (now_ms < b->until_ms)
        return false;
    if (b->pause_ms == 0 || now_ms - b->until_ms >= FLOW_PAUSE_MAX_MS)
        b->pause_ms = FLOW_PAUSE_MIN_MS;
    else if (b->pause_ms < FLOW_PAUSE_MAX_MS)
        b->pause_ms *= 2;
    b->until_ms = now_ms + b->pause_ms;
    return true;
}
