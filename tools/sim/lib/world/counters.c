/* counters.c - runs counts (counts.h) as the daemon's owner does, and checks each result.
 *
 * A member's number of subscribers follows from its ID. The right result is thus the sum over the
 * members that the counter's own list shows as `ok` at the reply.
 */
#include "sim_int.h"

enum { SUBSCRIBERS_MAX = 100000 }; /* so many that no two sets of members have the same sum */

struct open_count {
    struct open_count *next;
    struct hs_count series;
    uint32_t host;
    int64_t began_at;
    bool is_asking;
};

uint32_t counters_subscribers(const struct hs_node_id *id)
{
    return 1 + (uint32_t)(hs_wire_id_hash(0, id->hex) % SUBSCRIBERS_MAX);
}

void counters_begin(struct hs_sim *s, uint32_t i)
{
    struct counter *c = &s->nodes[i].asker.counter;
    struct open_count *count = must(hs_alloc(sizeof(*count)));

    *count = (struct open_count){.next = c->open,
                                 .series =
                                     hs_count_begin(clocks_now(s, i).mono, s->opts.node_timeout_ms),
                                 .host = i,
                                 .began_at = s->now};
    c->open = count;
}

struct open_count *counters_take_due(struct hs_sim *s, uint32_t i, struct hs_cmd *cmd)
{
    static const uint8_t name[] = "count";
    static const struct hs_publish message = {name, name, sizeof(name), sizeof(name)};
    struct open_count *count = s->nodes[i].asker.counter.open;
    int64_t now_ms = clocks_now(s, i).mono.ms;

    while (count != NULL && (count->is_asking || now_ms < count->series.asks_at))
        count = count->next;
    if (count == NULL)
        return NULL;
    count->is_asking = true;
    count->series.asks_at = now_ms;
    *cmd =
        (struct hs_cmd){.type = HS_CMD_PUBLISH,
                        .publish.v = &message,
                        .publish.n = 1,
                        .publish.ask = {.timeout_ms = count->series.timeout_ms, .is_count = true}};
    return count;
}

int64_t counters_due_at(const struct hs_sim *s, uint32_t i)
{
    int64_t at = NEVER;

    for (const struct open_count *c = s->nodes[i].asker.counter.open; c != NULL; c = c->next)
        if (!c->is_asking)
            at = hs_min(at, hs_max(s->now, clocks_when(s, i, (hs_mono){c->series.asks_at})));
    return at;
}

static void check_reply(struct hs_sim *s, uint32_t i, const struct hs_count_cover *cover)
{
    const struct hs_topo *view = view_of(s, i);
    uint64_t right_n = counters_subscribers(&view->nodes[0].id);

    for (const struct hs_topo_node *n = view->nodes + 1; n < view->nodes + view->nodes_n; n++)
        if (hs_topo_member_state(n) == HS_MEMBER_OK && !n->is_restarting &&
            (n->flags & HS_NODE_HANDSHAKE) == 0)
            right_n += counters_subscribers(&n->id);
    if (cover->subscribers_n != right_n)
        violation(s, i, "counts %llu subscribers, but its ok members have %llu",
                  (unsigned long long)cover->subscribers_n, (unsigned long long)right_n);
}

void counters_asked(struct hs_sim *s, struct open_count *count, const struct hs_count_cover *cover)
{
    struct counter *c = &s->nodes[count->host].asker.counter;
    enum hs_count_step step = hs_count_next(&count->series, clocks_now(s, count->host).mono, cover);
    struct open_count **at = &c->open;

    count->is_asking = false;
    if (step == HS_COUNT_ASKS_AGAIN)
        return;
    if (step == HS_COUNT_REPLIES)
        check_reply(s, count->host, cover);
    ++*(step == HS_COUNT_REPLIES ? &c->replies_n : &c->failures_n);
    c->longest_us = hs_max(c->longest_us, s->now - count->began_at);
    while (*at != count)
        at = &(*at)->next;
    *at = count->next;
    hs_free(count);
}

void counters_stopped(struct counter *c)
{
    for (struct open_count *count; (count = c->open) != NULL; hs_free(count))
        c->open = count->next;
}

/* "counted below MS": each count since the last such expectation has replied within that time. */
bool counters_hold(struct hs_sim *s, const struct words *w, bool *known, char *why, size_t n)
{
    int64_t limit_ms = 0;
    uint32_t replies_n = 0;

    *known = is(w->w[0], "counted") && words_number(w->w[2], &limit_ms);
    if (!*known)
        return false;
    for (uint32_t i = 0; i < s->n; i++) {
        const struct counter *c = &s->nodes[i].asker.counter;
        if (c->open != NULL || c->failures_n > 0)
            return hs_refuse(why, n, "a count of node %u has no reply", i);
        if (c->longest_us >= limit_ms * MS)
            return hs_refuse(why, n, "a count of node %u took %lld ms", i,
                             (long long)(c->longest_us / MS));
        replies_n += c->replies_n;
    }
    for (uint32_t i = 0; i < s->n; i++)
        s->nodes[i].asker.counter = (struct counter){0};
    return replies_n > 0 || hs_refuse(why, n, "no node has counted");
}
