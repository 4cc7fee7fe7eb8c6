/* cmdstats.c - INFO commandstats: per command how often it ran, for how long, and
 * how often it was refused before it ran or failed while it did.
 *
 * Every reactor counts in an array of its own, a place per command and then one
 * per subcommand, so that counting costs two additions and no look-up by name.
 * Time is that of the reactor: what a command waits for the owner is not in it. */
#include "commands_int.h"

#include <inttypes.h>

static size_t places_n(void)
{
    size_t n = commands_n();
    for (size_t i = 0; i < commands_n(); i++)
        n += commands_subs_n(commands_command(i));
    return n;
}

bool commands_cmdstats_init(struct reactor *r)
{
    size_t n = commands_n();
    r->stats = hs_reserve(places_n() * sizeof(*r->stats));
    r->stats_subs = hs_alloc(n * sizeof(*r->stats_subs));
    if (r->stats == NULL || r->stats_subs == NULL)
        return false;
    for (size_t i = 0; i < commands_n(); i++) {
        r->stats_subs[i] = (uint32_t)n;
        n += commands_subs_n(commands_command(i));
    }
    return true;
}

void commands_cmdstats_fini(struct reactor *r)
{
    hs_free(r->stats);
    hs_free(r->stats_subs);
}

static struct cmdstat *place(struct reactor *r, const struct commands_cmd *top,
                             const struct commands_cmd *sub)
{
    size_t i = commands_command_ix(top);
    return sub == NULL ? &r->stats[i] : &r->stats[r->stats_subs[i] + (size_t)(sub - top->subs)];
}

static void add(_Atomic uint64_t *counter, uint64_t n)
{
    atomic_fetch_add_explicit(counter, n, memory_order_relaxed);
}

static struct cmdstat *place_of(const struct call *c)
{
    return place(c->s->reactor, c->top, c->top == c->cmd ? NULL : c->cmd);
}

/* As far as stock servers' histograms tell times apart. */
uint64_t commands_cmdstats_time_ns(uint32_t i)
{
    return ((uint64_t)1032 << i) - 1;
}

static void add_runs(struct cmdstat *s, uint32_t n, uint64_t total_ns)
{
    uint32_t i = 0;
    while (i < CMDSTAT_TIMES - 1 && total_ns > n * commands_cmdstats_time_ns(i))
        i++;
    add(&s->ns, total_ns);
    add(&s->times[i], n);
}

void commands_cmdstats_ran(struct call *c, uint64_t ns, bool failed)
{
    add_runs(place_of(c), 1, ns);
    if (failed)
        add(&place_of(c)->failed, 1);
}

void commands_cmdstats_repeated(struct session *s, uint32_t n, uint64_t total_ns)
{
    add_runs(place(s->reactor, s->last_cmd, s->last_sub), n, total_ns);
}

void commands_cmdstats_rejected(struct call *c)
{
    add(&place_of(c)->rejected, 1);
}

void commands_cmdstats_failed_late(struct session *s)
{
    add(&place(s->reactor, s->last_cmd, s->last_sub)->failed, 1);
}

void commands_cmdstats_reset(struct hs_commands *a)
{
    for (uint32_t r = 0; r < a->conf.reactors; r++)
        for (size_t i = 0; i < places_n(); i++) {
            struct cmdstat *s = &a->reactors[r].stats[i];
            atomic_store_explicit(&s->ns, 0, memory_order_relaxed);
            atomic_store_explicit(&s->rejected, 0, memory_order_relaxed);
            atomic_store_explicit(&s->failed, 0, memory_order_relaxed);
            for (size_t k = 0; k < CMDSTAT_TIMES; k++)
                atomic_store_explicit(&s->times[k], 0, memory_order_relaxed);
        }
}

void commands_cmdstats_times(const struct hs_commands *a, const struct commands_cmd *top,
                             const struct commands_cmd *sub, uint64_t times[CMDSTAT_TIMES])
{
    memset(times, 0, CMDSTAT_TIMES * sizeof(times[0]));
    for (uint32_t r = 0; r < a->conf.reactors; r++) {
        struct cmdstat *s = place(&a->reactors[r], top, sub);
        for (size_t i = 0; i < CMDSTAT_TIMES; i++)
            times[i] += atomic_load_explicit(&s->times[i], memory_order_relaxed);
    }
}

static void put_line(struct hs_buffer *out, const struct hs_commands *a,
                     const struct commands_cmd *top, const struct commands_cmd *sub)
{
    uint64_t times[CMDSTAT_TIMES];
    uint64_t calls = 0;
    uint64_t ns = 0;
    uint64_t rejected = 0;
    uint64_t failed = 0;
    for (uint32_t r = 0; r < a->conf.reactors; r++) {
        struct cmdstat *s = place(&a->reactors[r], top, sub);
        ns += atomic_load_explicit(&s->ns, memory_order_relaxed);
        rejected += atomic_load_explicit(&s->rejected, memory_order_relaxed);
        failed += atomic_load_explicit(&s->failed, memory_order_relaxed);
    }
    commands_cmdstats_times(a, top, sub, times);
    for (size_t i = 0; i < CMDSTAT_TIMES; i++)
        calls += times[i];
    if (calls == 0 && rejected == 0 && failed == 0)
        return;
    hs_buffer_printf(out,
                     "cmdstat_%s%s%s:calls=%" PRIu64 ",usec=%" PRIu64 ",usec_per_call=%.2f,"
                     "rejected_calls=%" PRIu64 ",failed_calls=%" PRIu64 "\r\n",
                     top->name, sub != NULL ? "|" : "", sub != NULL ? sub->name : "", calls,
                     ns / 1000, calls != 0 ? (double)ns / 1000 / (double)calls : 0.0, rejected,
                     failed);
}

void commands_info_commandstats(struct hs_buffer *out, struct call *c)
{
    for (size_t i = 0; i < commands_n(); i++) {
        const struct commands_cmd *top = commands_command(i);
        put_line(out, c->a, top, NULL);
        for (size_t k = 0; k < commands_subs_n(top); k++)
            put_line(out, c->a, top, &top->subs[k]);
    }
}
