/* flags.h - the flags that can matter for a load. No I/O and no clock.
 *
 * Only the flags in flags.c are ever recommended. None of them changes a timeout, a limit or an
 * access rule. gossip-interval is not among them, because it also delays the news of a failure.
 */
#ifndef HEARSAY_BENCH_FLAGS_H
#define HEARSAY_BENCH_FLAGS_H

#include "cli/options.h"
#include "hearsay/conf.h"

enum { FLAGS_MAX = 2 };

struct flag {
    const char *option; /* the directive, after two dashes */
    const char *value;
    const char *price;  /* beyond the measured figures */
    uint32_t linger_ms; /* UNSET for another directive */
    bool has_fewer_threads;
};

static inline const char *flag_name(const struct flag *f)
{
    return f->option + strlen("--");
}

/* `hops` lead to the deepest member. Returns the number of flags. */
uint32_t flags_for(const struct hs_conf *c, const struct options *o, uint32_t hops, uint32_t cores,
                   const struct flag *flags[FLAGS_MAX]);
/* The longest wait of each relay with that broadcast-linger. */
uint32_t flags_relay_wait_ms(const struct options *o, uint32_t linger_ms);

#endif
