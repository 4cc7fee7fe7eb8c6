/* latency.c - LATENCY: how long commands take, and no events, as a stock server
 * answers whose monitor is off. What that watches (fork, fsync of the data, expiry) does
 * not happen here. */
#include "commands_int.h"

void commands_latency_graph(struct call *c)
{
    char event[129];
    commands_error(c->s, "ERR No samples available for event '%s'",
                   commands_arg_text(&c->argv[2], event, sizeof(event)));
}

/* Not the stock server's words: they advise to switch on what is not there. */
void commands_latency_doctor(struct call *c)
{
    static const char text[] =
        "No events are watched: without data there is no fork, no append-only file and no expiry "
        "to wait for. SLOWLOG GET has the commands that took long, HEARSAY LINKS how soon each "
        "peer answers.\n";
    hs_resp_verbatim(c->out, text, sizeof(text) - 1);
}

/* Other reactors count on meanwhile, so how many there are is known at the end. */
struct histograms {
    const struct hs_commands *a;
    struct hs_buffer text;
    struct hs_resp_sink out; /* into text */
    size_t n;
};

/* Each time has the calls that took as long or less; those that add none are left out. */
static void put_one(struct histograms *h, const struct commands_cmd *top,
                    const struct commands_cmd *sub)
{
    uint64_t times[CMDSTAT_TIMES];
    uint64_t calls = 0;
    size_t n = 0;
    commands_cmdstats_times(h->a, top, sub, times);
    for (uint32_t i = 0; i < CMDSTAT_TIMES; i++) {
        calls += times[i];
        n += times[i] != 0;
    }
    if (calls == 0)
        return;
    h->n++;
    commands_put_name(&h->out, top, sub != NULL ? sub : top);
    hs_resp_map(&h->out, 2);
    hs_resp_bulk_str(&h->out, "calls");
    hs_resp_int(&h->out, (int64_t)calls);
    hs_resp_bulk_str(&h->out, "histogram_usec");
    hs_resp_map(&h->out, n);
    calls = 0;
    for (uint32_t i = 0; i < CMDSTAT_TIMES; i++) {
        calls += times[i];
        if (times[i] == 0)
            continue;
        hs_resp_int(&h->out, (int64_t)(commands_cmdstats_time_ns(i) / 1000));
        hs_resp_int(&h->out, (int64_t)calls);
    }
}

static void put_with_subs(struct histograms *h, const struct commands_cmd *top)
{
    put_one(h, top, NULL);
    for (const struct commands_cmd *s = top->subs; s != NULL && s->name != NULL; s++)
        put_one(h, top, s);
}

void commands_latency_histogram(struct call *c)
{
    struct histograms h = {.a = c->a};
    const struct commands_cmd *top;
    h.out = commands_text_sink(&h.text, c->out->proto);
    for (size_t i = 0; c->argc == 2 && i < commands_n(); i++)
        put_with_subs(&h, commands_command(i));
    for (size_t i = 2; i < c->argc; i++) {
        const struct commands_cmd *cmd = commands_find_path(&c->argv[i], &top);
        if (cmd != NULL && cmd == top)
            put_with_subs(&h, top);
        else if (cmd != NULL)
            put_one(&h, top, cmd);
    }
    if (h.text.failed)
        commands_error(c->s, "ERR out of memory");
    else
        hs_resp_map(c->out, h.n);
    if (!h.text.failed && h.n > 0)
        c->out->put(c->out->ctx, h.text.p, h.text.n);
    hs_buffer_free(&h.text);
}

/* ---- INFO latencystats ---- */

/* The time that so many of a thousand calls took, or less. */
static double percentile_us(const uint64_t times[CMDSTAT_TIMES], uint64_t calls, uint64_t of_1000)
{
    uint64_t n = 0;
    uint32_t i = 0;
    while (i < CMDSTAT_TIMES - 1 && (n += times[i]) * 1000 < calls * of_1000)
        i++;
    return (double)commands_cmdstats_time_ns(i) / 1000;
}

static void put_percentiles(struct hs_buffer *out, const struct hs_commands *a,
                            const struct commands_cmd *top, const struct commands_cmd *sub)
{
    uint64_t times[CMDSTAT_TIMES];
    uint64_t calls = 0;
    commands_cmdstats_times(a, top, sub, times);
    for (uint32_t i = 0; i < CMDSTAT_TIMES; i++)
        calls += times[i];
    if (calls > 0)
        hs_buffer_printf(out, "latency_percentiles_usec_%s%s%s:p50=%.3f,p99=%.3f,p99.9=%.3f\r\n",
                         top->name, sub != NULL ? "|" : "", sub != NULL ? sub->name : "",
                         percentile_us(times, calls, 500), percentile_us(times, calls, 990),
                         percentile_us(times, calls, 999));
}

void commands_info_latencystats(struct hs_buffer *out, struct call *c)
{
    for (size_t i = 0; i < commands_n(); i++) {
        const struct commands_cmd *top = commands_command(i);
        put_percentiles(out, c->a, top, NULL);
        for (const struct commands_cmd *s = top->subs; s != NULL && s->name != NULL; s++)
            put_percentiles(out, c->a, top, s);
    }
}
