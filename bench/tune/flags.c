/* flags.c - see flags.h. */
#include "flags.h"

#include "hearsay/linger.h"

enum {
    DELIVERIES_MANY = 100000, /* per second; these can saturate one reactor */
    CORES_FOR_REACTORS = 6,   /* for four reactors, the owner and this tool */
};

#define LINGER_PRICE \
    "A crash loses the messages that wait. A request by another way can overtake them."

static const struct flag linger_long = {"--broadcast-linger", "5", LINGER_PRICE, 5, false};
static const struct flag linger_short = {"--broadcast-linger", "2", LINGER_PRICE, 2, false};
static const struct flag linger_none = {"--broadcast-linger", "0",
                                        "Each message wakes the members on its own.", 0, false};
static const struct flag inline_on = {
    "--inline-reactor", "yes", "The protocol and the clients share one thread.", UNSET, true};
static const struct flag inline_off = {"--inline-reactor", "no",
                                       "Each message wakes a second thread.", UNSET, false};
static const struct flag reactors_one = {"--reactors", "1", "All clients share one thread.", UNSET,
                                         true};
static const struct flag reactors_more = {"--reactors", "4",
                                          "Each further reactor takes up to 20 MiB.", UNSET, false};

/* The relays of a single publisher get one frame per period, and do not become busy. */
uint32_t flags_relay_wait_ms(const struct options *o, uint32_t linger_ms)
{
    return o->publishers > 1 ? hs_read_pause_ms(linger_ms) : 0;
}

static bool makes_busy(const struct options *o, const struct flag *f)
{
    return o->rate * f->linger_ms * HS_BUSY_EVENT_US > 1e6;
}

/* Half of the limit is left for the hops themselves. */
static bool fits(const struct options *o, uint32_t linger_ms, uint32_t hops)
{
    return 2 * (linger_ms + hops * flags_relay_wait_ms(o, linger_ms)) <= o->within_ms;
}

static const struct flag *linger_for(const struct hs_conf *c, const struct options *o,
                                     uint32_t hops)
{
    bool is_short = !fits(o, linger_long.linger_ms, hops) && makes_busy(o, &linger_short);
    const struct flag *f = is_short ? &linger_short : &linger_long;

    if (o->rate > 0 && !fits(o, c->linger_ms, hops))
        return &linger_none;
    return makes_busy(o, f) && c->linger_ms < f->linger_ms ? f : NULL;
}

static const struct flag *threads_for(const struct hs_conf *c, const struct options *o,
                                      uint32_t cores)
{
    if (o->churn == 0 && o->rate == 0) /* the bus is idle */
        return NULL;
    if (c->inline_reactor)
        return &inline_off;
    if (c->reactors != 1)
        return &reactors_one;
    return o->rate * o->subscribers >= DELIVERIES_MANY && cores >= CORES_FOR_REACTORS
               ? &reactors_more
               : &inline_on;
}

uint32_t flags_for(const struct hs_conf *c, const struct options *o, uint32_t hops, uint32_t cores,
                   const struct flag *flags[FLAGS_MAX])
{
    const struct flag *const all[FLAGS_MAX] = {linger_for(c, o, hops), threads_for(c, o, cores)};
    uint32_t n = 0;

    for (uint32_t i = 0; i < FLAGS_MAX; i++)
        if (all[i] != NULL)
            flags[n++] = all[i];
    return n;
}
