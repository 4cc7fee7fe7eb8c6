/* broadcasts.c - follows each published message from the statement `measure` on.
 *
 * A message's receivers are the members that ran when it was published. A receiver that stops is no
 * longer awaited. A message that some receiver still lacks counts with its age.
 */
#include "sim_int.h"

#include <stdlib.h>

enum {
    MESSAGES_MAX = 32768,
    INDEX_PLACES = 2 * MESSAGES_MAX
}; /* later messages are not measured */

void broadcasts_start(struct hs_sim *s)
{
    struct broadcasts *b = &s->broadcasts;

    broadcasts_fini(b);
    b->v = must(hs_reserve(MESSAGES_MAX * sizeof(*b->v)));
    b->index = must(hs_reserve(INDEX_PLACES * sizeof(*b->index)));
    b->arrivals = must(hs_reserve((size_t)MESSAGES_MAX * s->n * sizeof(*b->arrivals)));
    b->zone_copies = must(hs_reserve((s->opts.zones_n + 1) * sizeof(*b->zone_copies)));
}

void broadcasts_fini(struct broadcasts *b)
{
    hs_free(b->v);
    hs_free(b->index);
    hs_free(b->arrivals);
    hs_free(b->zone_copies);
    *b = (struct broadcasts){0};
}

static struct arrival *arrivals_of(const struct hs_sim *s, const struct broadcast *m)
{
    return s->broadcasts.arrivals + (size_t)(m - s->broadcasts.v) * s->n;
}

static uint32_t *place_of(const struct broadcasts *b, uint32_t publisher, uint32_t number)
{
    uint32_t k = (uint32_t)(hs_wire_mix(publisher, number) % INDEX_PLACES);

    while (b->index[k] != 0 &&
           (b->v[b->index[k] - 1].publisher != publisher || b->v[b->index[k] - 1].number != number))
        k = (k + 1) % INDEX_PLACES;
    return &b->index[k];
}

/* NULL for a ticket, and for a message that is not measured. */
static struct broadcast *find(const struct broadcasts *b, const struct hs_publish *message)
{
    if (b->v == NULL || message->channel_len == 0)
        return NULL;
    uint32_t place = *place_of(b, hs_get32(message->message), hs_get32(message->message + 4));

    return place != 0 ? &b->v[place - 1] : NULL;
}

/* The hops of the receivers that `arrivals` has reached. */
static struct hops hops_of(const struct hs_sim *s, const struct arrival *arrivals)
{
    struct hops h = {0};
    uint32_t n = 0;

    for (const struct arrival *a = arrivals; a < arrivals + s->n; a++) {
        if (!a->is_receiver || a->hops == 0)
            continue;
        h.mean += a->hops;
        h.max = (uint32_t)hs_max(h.max, a->hops);
        n++;
    }
    h.mean /= (double)hs_max(n, 1);
    return h;
}

static uint8_t one_more(uint8_t hops)
{
    return (uint8_t)hs_min(hops + 1, UINT8_MAX);
}

/* A breadth-first search over the working connections. It borrows the message's hops. */
static struct hops shortest_paths(const struct hs_sim *s, uint32_t root, struct arrival *arrivals)
{
    uint32_t queue[HS_SIM_NODES_MAX], n = 0;

    queue[n++] = root;
    for (uint32_t k = 0; k < n; k++) {
        const struct node *from = &s->nodes[queue[k]];
        for (const struct end *e = from->ends; e < from->ends + from->ends_hi; e++) {
            if (!e->used || e->far_gone || e->peer == root || arrivals[e->peer].hops != 0 ||
                net_blocked(s, queue[k], e->peer))
                continue;
            arrivals[e->peer].hops = one_more(arrivals[queue[k]].hops);
            queue[n++] = e->peer;
        }
    }
    struct hops h = hops_of(s, arrivals);

    for (uint32_t k = 0; k < n; k++)
        arrivals[queue[k]].hops = 0;
    return h;
}

void broadcasts_published(struct hs_sim *s, uint32_t i, uint32_t number)
{
    struct broadcasts *b = &s->broadcasts;

    if (b->v == NULL || b->n == MESSAGES_MAX)
        return;
    struct broadcast *m = &b->v[b->n];
    struct arrival *arrivals = arrivals_of(s, m);

    *m = (struct broadcast){i, number, .published_at = s->now, .reached_at = s->now};
    *place_of(b, i, number) = ++b->n;
    for (uint32_t k = 0; k < s->n; k++) {
        arrivals[k].is_receiver = arrivals[k].is_missing = k != i && view_is_member(s, k);
        m->receivers_n += arrivals[k].is_receiver;
    }
    m->missing_n = m->receivers_n;
    m->shortest = shortest_paths(s, i, arrivals);
}

void broadcasts_frame(struct hs_sim *s, uint32_t from, uint32_t to, const struct hs_view *frame)
{
    struct broadcasts *b = &s->broadcasts;

    if (b->v == NULL)
        return;
    uint32_t zone = zone_of_host(s, to), left = 0, off = 0;
    bool crosses = zone != zone_of_host(s, from);

    b->zone_bytes += crosses ? frame->len : 0;
    if (frame->type == HS_MSG_RUN || frame->type == HS_MSG_PUBLISH)
        off = hs_wire_bodies(frame, 0, &left);
    for (struct hs_publish message; left > 0; left--) {
        off += hs_wire_read_body(frame->frame + off, &message);
        const struct broadcast *m = find(b, &message);

        b->copies_n += m != NULL;
        b->zone_copies[zone] += m != NULL && crosses && zone != zone_of_host(s, m->publisher);
    }
}

void broadcasts_delivered(struct hs_sim *s, uint32_t from, uint32_t to,
                          const struct hs_publish *message)
{
    struct broadcast *m = find(&s->broadcasts, message);

    if (m == NULL)
        return;
    struct arrival *arrivals = arrivals_of(s, m);

    arrivals[to].hops = one_more(arrivals[from].hops);
    if (!arrivals[to].is_missing)
        return;
    arrivals[to].is_missing = false;
    m->missing_n--;
    m->reached_at = s->now;
}

void broadcasts_stopped(struct hs_sim *s, uint32_t i)
{
    for (uint32_t k = 0; k < s->broadcasts.n; k++) {
        struct broadcast *m = &s->broadcasts.v[k];
        struct arrival *a = &arrivals_of(s, m)[i];
        if (!a->is_missing)
            continue;
        *a = (struct arrival){0};
        m->missing_n--;
        m->receivers_n--;
    }
}

/* ---- the figures ---- */

static void add_times(const struct hs_sim *s, struct hs_sim_broadcast *f)
{
    const struct broadcasts *b = &s->broadcasts;
    int64_t us[MESSAGES_MAX];

    for (uint32_t k = 0; k < b->n; k++)
        us[k] = (b->v[k].missing_n > 0 ? s->now : b->v[k].reached_at) - b->v[k].published_at;
    qsort(us, b->n, sizeof(us[0]), hs_compare_int64);
    int64_t p50_us = us[b->n / 2], p99_us = us[(b->n * 99 + 99) / 100 - 1];

    f->reach_p50_ms = (double)p50_us / MS;
    f->reach_p99_ms = (double)p99_us / MS;
    f->reach_max_ms = (double)us[b->n - 1] / MS;
}

static double zone_copies_max(const struct hs_sim *s)
{
    const struct broadcasts *b = &s->broadcasts;
    double max = 0;

    for (uint32_t zone = 0; zone < s->opts.zones_n; zone++) {
        uint32_t foreign_n = 0;
        for (uint32_t k = 0; k < b->n; k++)
            foreign_n += zone_of_host(s, b->v[k].publisher) != zone;
        double copies = (double)b->zone_copies[zone] / (double)hs_max(foreign_n, 1);

        max = copies > max ? copies : max;
    }
    return max;
}

struct hs_sim_broadcast broadcasts_figures(const struct hs_sim *s)
{
    const struct broadcasts *b = &s->broadcasts;
    struct hs_sim_broadcast f = {.messages_n = b->n, .zone_bytes = b->zone_bytes};
    const struct broadcast *last = NULL;
    int64_t receivers_n = 0;

    if (b->n == 0)
        return f;
    for (const struct broadcast *m = b->v; m < b->v + b->n; m++) {
        receivers_n += m->receivers_n;
        last = m->missing_n == 0 ? m : last;
    }
    if (last != NULL) {
        struct hops h = hops_of(s, arrivals_of(s, last));
        f.hops_mean = h.mean;
        f.hops_max = h.max;
        f.shortest_hops_mean = last->shortest.mean;
        f.shortest_hops_max = last->shortest.max;
    }
    add_times(s, &f);
    f.copies = (double)b->copies_n / (double)hs_max(receivers_n, 1);
    f.zone_copies_max = zone_copies_max(s);
    return f;
}

bool broadcasts_hold(const struct hs_sim *s, const struct words *w, bool *known, char *why,
                     size_t n)
{
    struct hs_sim_broadcast f = broadcasts_figures(s);
    bool has_hops = f.shortest_hops_max > 0, has_messages = f.messages_n > 0;
    const struct figure {
        const char *name;
        bool is_measured;
        double value;
    } figures[] = {
        {"hops", has_hops, has_hops ? 100 * f.hops_mean / f.shortest_hops_mean : 0},
        {"detour", has_hops, (double)f.hops_max - f.shortest_hops_max},
        {"median", has_messages, f.reach_p50_ms},
        {"reach", has_messages, f.reach_max_ms},
        {"copies", has_messages, 100 * f.copies},
        {"crossings", has_messages, f.zone_copies_max},
        {"crossed", s->broadcasts.v != NULL, (double)f.zone_bytes / 1000},
    };
    int64_t limit = 0;

    for (size_t k = 0; k < sizeof(figures) / sizeof(figures[0]); k++) {
        *known = is(w->w[0], figures[k].name) && words_number(w->w[2], &limit);
        if (!*known)
            continue;
        if (figures[k].is_measured)
            snprintf(why, n, "the figure is %.2f", figures[k].value);
        else
            snprintf(why, n, "nothing was measured since `measure`");
        return figures[k].is_measured && figures[k].value < (double)limit;
    }
    return false;
}
