/* messages.c - starts and stops the publishers, and counts what the children have missed. */
#include "tree.h"

#include "hearsay/linger.h"

enum { STARTED_TOGETHER = 256 }; /* streams, whose first messages then share frames */

static bool awaits(const struct fleet *f, const struct tree_peer *p, uint32_t ix)
{
    return p->edges != NULL && !peer_is_down(f, p) && !is_relay_of(f, p, ix) &&
           p->edges[ix].state != CHILD_UNAWARE &&
           p->edges[ix].receipt.next < f->tree->streams.all[ix].next;
}

static bool is_delivered(const struct fleet *f)
{
    const struct tree *t = f->tree;

    for (const struct tree_peer *p = t->peers; p < t->peers + TREE_PEERS; p++)
        for (uint32_t ix = t->busy_from; ix < t->busy_end; ix++)
            if (awaits(f, p, ix))
                return false;
    return audience_awaited_n(f) == 0;
}

static uint64_t count_delivered(const struct fleet *f)
{
    return f->counts[N_PUBLISHED] + audience_passed_n(f);
}

/* A backlog is no loss, so the wait lasts while messages arrive or the target stalls. Returns false
 * if messages are missing. */
static bool await_delivery(struct fleet *f)
{
    uint64_t delivered_n = UINT64_MAX;
    int64_t limit_ns = 0;

    do {
        if (count_delivered(f) != delivered_n)
            limit_ns = f->now_ns + f->o->loss_ms * NS_PER_MS;
        delivered_n = count_delivered(f);
        if (f->now_ns >= limit_ns) {
            fleet_check_target(f);
            loop_until(f, mono_ns() + SAMPLE_MS * NS_PER_MS);
            if (count_delivered(f) == delivered_n)
                return false;
        }
        loop_once(f, limit_ns);
    } while (!is_delivered(f) && !must_stop(f));
    return true;
}

int messages_open(struct fleet *f)
{
    if (!tree_open(f))
        return refuse("not enough memory for the streams");
    if (audience_open(f) != 0)
        return 2;
    for (uint32_t n = 0; n < f->o->subscribers; n++) { /* the members must not fall silent */
        period_progress(f, "subscribing", n, f->o->subscribers);
        if (audience_add(f) != 0 || !loop_until(f, 0))
            return 2;
    }
    struct tree *t = f->tree;

    for (; t->busy_from < t->streams.n; t->busy_from = t->busy_end) {
        period_progress(f, "first messages", t->busy_from, t->streams.n);
        t->busy_end = (uint32_t)hs_min(t->busy_from + STARTED_TOGETHER, t->streams.n);
        for (uint32_t ix = t->busy_from; ix < t->busy_end; ix++)
            streams_set_pending(&t->streams, ix);
        if (!await_delivery(f) && !must_stop(f))
            return refuse("the target did not relay a first message within --loss-timeout");
        if (must_stop(f))
            return 2;
    }
    t->busy_from = 0;
    t->busy_end = t->streams.publishers_n;
    for (uint32_t ix = 0; ix < t->busy_end; ix++)
        streams_set_pending(&t->streams, ix);
    /* The period at rest must lack the work that follows the formation and the first messages. */
    uint32_t idle_ms = f->o->idle_streams > 0 ? STREAM_IDLE_MS : 0;

    return period_pass(f, "settling, s", (uint32_t)hs_max(f->o->warmup_ms, idle_ms)) ? 0 : 2;
}

void messages_start(struct fleet *f, double rate)
{
    uint32_t batch_n =
        (uint32_t)hs_run_messages(rate / f->o->publishers, f->o->payload_len, f->o->linger_ms);

    streams_plan(&f->tree->streams, rate, batch_n, f->now_ns);
    f->tree->planned_n = 0;
    f->tree->is_publishing = rate > 0;
}

void messages_time(struct fleet *f)
{
    struct streams *streams = &f->tree->streams;

    for (uint32_t ix = 0; ix < streams->publishers_n; ix++)
        streams->all[ix].timed_from = streams->all[ix].next;
    audience_time(f);
}

void messages_stop(struct fleet *f)
{
    struct tree *t = f->tree;

    for (uint32_t ix = 0; t->is_publishing && ix < t->streams.publishers_n; ix++)
        f->counts[N_UNSENT] += streams_due_n(&t->streams, ix, t->planned_n);
    t->is_publishing = false;
}

void messages_settle(struct fleet *f, struct relay_result *r)
{
    struct tree *t = f->tree;
    uint64_t published_n = f->result->counts[N_MESSAGES], incomplete_n = 0;

    (void)await_delivery(f);
    r->lost_n = t->lost_n;
    r->out_of_order_n = t->out_of_order_n;
    for (uint32_t ix = 0; ix < t->streams.n; ix++) {
        uint64_t most_n = 0;
        for (struct tree_peer *p = t->peers; p < t->peers + TREE_PEERS; p++) {
            if (awaits(f, p, ix))
                receipt_give_up(&p->edges[ix].receipt, t->streams.all[ix].next);
            uint64_t missing_n = p->edges != NULL ? p->edges[ix].receipt.missing_n : 0;
            r->lost_n += missing_n;
            most_n = missing_n > most_n ? missing_n : most_n;
        }
        incomplete_n += most_n;
    }
    r->relayed_n = published_n > incomplete_n ? published_n - incomplete_n : 0;
    audience_settle(f, r);
    r->children_n = 0;
    for (const struct tree_peer *p = t->peers; p < t->peers + TREE_PEERS; p++)
        r->children_n += p->edges != NULL && p->edges[0].state == CHILD_ATTACHED;
}
