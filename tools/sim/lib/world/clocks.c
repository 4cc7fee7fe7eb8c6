/* clocks.c - what time it is to a node: one clock that only runs, too fast or too slow at times,
 * and one that is set.
 */
#include "sim_int.h"

static int64_t mono_us(const struct hs_sim *s, uint32_t i)
{
    const struct node *n = &s->nodes[i];

    return n->clock_mono_us + (s->now - n->clock_at) * (1000000 + n->clock_ppm) / 1000000;
}

struct hs_now clocks_now(const struct hs_sim *s, uint32_t i)
{
    return (struct hs_now){.mono = {mono_us(s, i) / MS},
                           .wall = {WALL_MS + s->now / MS + s->nodes[i].skew_ms}};
}

/* From now on the clock runs that much faster. It never goes back. */
void clocks_rate(struct hs_sim *s, uint32_t i, int64_t ppm)
{
    s->nodes[i].clock_mono_us = mono_us(s, i);
    s->nodes[i].clock_at = s->now;
    s->nodes[i].clock_ppm = ppm;
}

/* When that node's clock will show that moment, or now if it did already. */
int64_t clocks_when(const struct hs_sim *s, uint32_t i, hs_mono at)
{
    const struct node *n = &s->nodes[i];
    int64_t left_us = at.ms * MS - mono_us(s, i);

    if (left_us <= 0)
        return s->now;
    return s->now + left_us * 1000000 / (1000000 + n->clock_ppm) + 2; /* rounding, both ways */
}
