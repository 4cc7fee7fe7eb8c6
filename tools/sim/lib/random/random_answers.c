/* random_answers.c - a randomized scenario for the answers of a fleet of 3 to 60 hosts.
 *
 * The hosts are spread over two sites, which may be far apart. Episodes of trouble start while
 * earlier episodes still last. checks/answers.c checks every member's answers all the time.
 */
#include "random.h"

struct site {
    struct writer *w;
    uint32_t far;       /* the first host of the second site */
    uint32_t delay_ms;  /* between the sites, one way */
    uint32_t healed_ms; /* `heal network` ends every cut, so cuts take turns */
    uint32_t end_ms;    /* of the last trouble */
};

static void at(struct site *s, uint32_t ms)
{
    s->end_ms = ms > s->end_ms ? ms : s->end_ms;
    writer_put(s->w, "at %ums ", ms);
}

static void put_delay(const struct site *s)
{
    uint32_t last = s->w->nodes - 1;

    if (s->delay_ms > 0)
        writer_put(s->w, "slow 0-%u -> %u-%u by %ums\nslow %u-%u -> 0-%u by %ums\n", s->far - 1,
                   s->far, last, s->delay_ms, s->far, last, s->far - 1, s->delay_ms);
}

/* The link between the sites, or of one host, fails a few times. The last failure may be long. */
static void flap_link(struct site *s)
{
    struct writer *w = s->w;
    uint32_t ms = w->at_ms > s->healed_ms ? w->at_ms : s->healed_ms;
    uint32_t host = writer_below(w, w->nodes), is_site = writer_below(w, 4);

    for (uint32_t n = 1 + writer_below(w, 3); n > 0; n--) {
        at(s, ms);
        writer_put(w, "partition %u-%u\n", is_site ? s->far : host, is_site ? w->nodes - 1 : host);
        ms += 2000 + writer_below(w, n == 1 ? 60000 : 12000);
        at(s, ms);
        writer_put(w, "heal network\n");
        put_delay(s);
        ms += 2000 + writer_below(w, 14000);
    }
    s->healed_ms = ms;
}

/* As in a backup, a few hosts pause in turn, and each does so several times. */
static void pause_hosts(struct site *s)
{
    struct writer *w = s->w;
    uint32_t first = writer_below(w, w->nodes), pause_ms = 2000 + writer_below(w, 10000);
    uint32_t period_ms = pause_ms + 2000 + writer_below(w, 14000), times = 1 + writer_below(w, 3);

    for (uint32_t k = 0, n = 1 + writer_below(w, 3), ms = w->at_ms; k < n; k++, ms += pause_ms) {
        at(s, ms);
        writer_put(w, "every %ums until %ums pause %u for %ums\n", period_ms,
                   ms + (times - 1) * period_ms, (first + k) % w->nodes, pause_ms);
        s->end_ms = (uint32_t)hs_max(s->end_ms, ms + times * period_ms);
    }
}

/* Some workers, or all of them, end without a word. New hosts then run for a short time each. */
static void lose_workers(struct site *s)
{
    struct writer *w = s->w;
    uint32_t workers_n = w->nodes - FLEET_SEEDS, last = w->nodes - 1;
    uint32_t lost_n = writer_below(w, 2) == 0 ? workers_n : 1 + writer_below(w, workers_n);
    uint32_t ms = w->at_ms + 5000 + writer_below(w, 30000), life_ms = 3000 + writer_below(w, 9000);

    at(s, w->at_ms);
    writer_put(w, "unplug %u-%u\n", w->nodes - lost_n, last);
    for (uint32_t n = 1 + writer_below(w, 4); n > 0; n--, ms += life_ms + 100) {
        at(s, ms);
        writer_put(w, "replace %u\nat %ums unplug %u\n", last, ms + life_ms, last);
    }
    at(s, ms + 20000);
    writer_put(w, "replace %u-%u\n", w->nodes - lost_n, last);
}

/* One host registers and deregisters jobs, while its web server fails and another host restarts. */
static void run_jobs(struct site *s)
{
    struct writer *w = s->w;
    uint32_t host = writer_below(w, w->nodes), other = writer_below(w, w->nodes);
    uint32_t period_ms = 100 + writer_below(w, 400);

    at(s, w->at_ms);
    writer_put(w, "every %ums until %ums job %u\n", period_ms, w->at_ms + 25000, host);
    at(s, w->at_ms + 4000);
    writer_put(w, "flunk %u\nrestart %u\n", host, other);
    at(s, w->at_ms + 25000);
    writer_put(w, "pass %u\n", host);
}

/* Each fault is followed by its repair. */
static void trouble_hosts(struct site *s)
{
    static const char *const pairs[][2] = {
        {"flunk", "damp"},    {"damp", "pass"}, {"kill", "restart"},   {"unplug", "restart"},
        {"leave", "restart"}, {"kill", "wipe"}, {"deregister", "pass"}};
    struct writer *w = s->w;
    const char *const *pair = pairs[writer_below(w, sizeof(pairs) / sizeof(pairs[0]))];
    uint32_t first = writer_below(w, w->nodes), spread = writer_below(w, 3) == 0 ? w->nodes : 1;
    uint32_t last = (uint32_t)hs_min(first + writer_below(w, spread), w->nodes - 1);

    at(s, w->at_ms);
    writer_put(w, "%s %u-%u\n", pair[0], first, last);
    at(s, w->at_ms + 500 + writer_below(w, 40000));
    writer_put(w, "%s %u-%u\n", pair[1], first, last);
}

static void promote(struct site *s)
{
    uint32_t host = writer_below(s->w, s->w->nodes);

    at(s, s->w->at_ms);
    writer_put(s->w, "register %u as %s\n", host, writer_below(s->w, 2) ? "primary" : "replica");
}

/* A rolling upgrade in batches, while the other episodes go on. A few members return too late. */
static void upgrade_hosts(struct site *s)
{
    struct writer *w = s->w;
    uint32_t batch_n = 1 + writer_below(w, writer_below(w, 4) == 0 ? w->nodes : 1 + w->nodes / 4);
    uint32_t first = writer_below(w, w->nodes), ms = w->at_ms + writer_below(w, 20000);

    for (uint32_t n = 1 + writer_below(w, 5); n > 0 && first < w->nodes; n--, first += batch_n) {
        uint32_t pause_ms = writer_below(w, writer_below(w, 8) == 0 ? 20000 : 4000);
        at(s, ms);
        writer_put(w, "upgrade %u-%u for %ums\n", first,
                   (uint32_t)hs_min(first + batch_n, w->nodes) - 1, pause_ms);
        s->end_ms = (uint32_t)hs_max(s->end_ms, ms + pause_ms);
        ms += 200 + writer_below(w, 6000);
    }
}

static void write_scenario(struct writer *w, uint64_t seed, bool has_upgrades)
{
    static void (*const episodes[])(struct site *) = {flap_link,     flap_link, pause_hosts,
                                                      pause_hosts,   run_jobs,  trouble_hosts,
                                                      trouble_hosts, promote,   lose_workers};
    enum { EPISODES = sizeof(episodes) / sizeof(episodes[0]) };
    uint32_t size = writer_below(w, 16);
    struct site s = {.w = w};

    w->nodes = 3 + writer_below(w, size == 0 ? 58 : size < 5 ? 22 : 8);
    s.far = 1 + writer_below(w, w->nodes - 1);
    s.delay_ms = writer_below(w, 2) == 0 ? 0 : 10 + writer_below(w, 141);
    uint32_t zones_n = 1 + writer_below(w, 3), keep_s = writer_below(w, 2) == 0 ? 300 : 30;
    uint32_t primary = writer_below(w, w->nodes);

    writer_put(w, "nodes %u\nfleet 1h\ntimeout 3s\nzones %u\nkeep %us\nseed %llu\n", w->nodes,
               zones_n, keep_s, (unsigned long long)seed & INT64_MAX / 128);
    writer_put(w, "at 0s pass all\nregister 50%% as replica\nregister %u as primary\n", primary);
    put_delay(&s);
    w->at_ms = 20000;
    for (uint32_t n = 2 + writer_below(w, 5); n > 0; n--) {
        episodes[writer_below(w, EPISODES - (w->nodes == FLEET_SEEDS))](&s);
        if (has_upgrades)
            upgrade_hosts(&s);
        w->at_ms += writer_below(w, 40000);
    }
    writer_put(w, "at %ums restart 0\n", s.end_ms + 20000); /* a split heals through a seed */
    writer_put(w, "at %ums expect listed within 90s\n", s.end_ms + 21000);
}

void random_answers_scenario(struct writer *w, uint64_t seed)
{
    write_scenario(w, seed, false);
}

void random_upgrades_scenario(struct writer *w, uint64_t seed)
{
    write_scenario(w, seed, true);
}
