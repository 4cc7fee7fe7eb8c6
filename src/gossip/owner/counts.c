/* counts.c - runs the counts of PUBSUB NUMSUB, whose rule is in hearsay/counts.h.
 *
 * Requests take turns channel by channel, so a count of many channels holds up no other count. The
 * waiting counts of one channel share an ask, which starts after each of them has arrived, and so
 * is exact for all.
 *
 * Counts need no send window: each open count has one message under way, and the open counts have
 * a limit. A count that finds no room waits. Counts therefore neither queue behind publishers, nor
 * take the places of asks.
 */
#include "owner_int.h"

#include "hearsay/core_asks.h"

#include <string.h>

enum {
    OPEN_MAX = 1024,
    OPEN_BYTES_MAX = 1 << 20, /* a small part of the repair buffer, which messages need */
    SHARED_MAX = 256,         /* a request's next channels that are searched for the same name */
    REVIEW_MS = 20,           /* while counts wait for their turn, or for the member list */
};

/* One channel's count, from its first ask to its reply. */
struct count {
    struct hs_count series;
    const struct hs_publish *message; /* in the request of one of the sharers */
    struct hs_receivers *sharers;
    struct count *next; /* in owner_counts.repeats */
};

static void answer_if_done(struct hs_owner *o, struct hs_request *req)
{
    if (req->cmd.publish.n == 0 && req->waits == 0)
        owner_answer(o, req);
}

/* `cover` is NULL if the count has failed. */
static void end_count(struct hs_owner *o, struct count *count, const struct hs_count_cover *cover)
{
    struct owner_counts *q = &o->admission.counts;
    bool is_exact =
        cover != NULL && cover->new_n + cover->foreign_n == 0 && hs_core_knows_audience(o->core);

    q->open_n--;
    q->open_bytes -= count->message->message_len;
    for (struct hs_receivers *to = count->sharers, *next; to != NULL; to = next) {
        next = to->next_sharer;
        to->has_count = cover != NULL;
        to->n = cover != NULL ? (uint32_t)hs_min((int64_t)cover->subscribers_n, UINT32_MAX) : 0;
        o->counters[HS_OWNER_COUNTS_INCOMPLETE] += !is_exact;
        to->of->waits--;
        answer_if_done(o, to->of);
    }
    hs_free(count);
}

/* A close looks like the end of input, after which a client may still await its reply. */
static bool is_unwanted(const struct hs_owner *o, const struct hs_request *req)
{
    int64_t waited_ms = o->now.mono.ms - req->arrived_ms;

    return owner_ask_is_abandoned(req, waited_ms >= hs_count_patience_ms(o->conf.node_timeout_ms));
}

static bool has_client(const struct hs_owner *o, const struct count *count)
{
    for (const struct hs_receivers *to = count->sharers; to != NULL; to = to->next_sharer)
        if (!is_unwanted(o, to->of))
            return true;
    return false;
}

static void schedule(struct owner_counts *q, struct count *count)
{
    struct count **at = &q->repeats;

    while (*at != NULL && (*at)->series.asks_at <= count->series.asks_at)
        at = &(*at)->next;
    count->next = *at;
    *at = count;
}

void owner_count_asked(void *owner, void *tag, const struct hs_count_cover *cover)
{
    struct hs_owner *o = owner;
    struct count *count = tag;
    enum hs_count_step step = hs_count_next(&count->series, o->now.mono, cover);

    if (step == HS_COUNT_ASKS_AGAIN && has_client(o, count)) {
        schedule(&o->admission.counts, count);
        return;
    }
    /* The request's other channels would each wait as long for the same member. */
    for (struct hs_receivers *to = count->sharers; to != NULL; to = to->next_sharer)
        if (step == HS_COUNT_FAILS)
            to->of->err = HS_CMD_ERR_ASK_HELD;
    end_count(o, count, step == HS_COUNT_REPLIES ? cover : NULL);
}

static bool is_same_channel(const struct hs_publish *x, const struct hs_publish *y)
{
    return x->message_len == y->message_len && memcmp(x->message, y->message, x->message_len) == 0;
}

static void share(struct count *count, struct hs_request *req)
{
    for (uint32_t i = 0; i < req->cmd.publish.n && i < SHARED_MAX; i++) {
        struct hs_receivers *to = &req->receivers[i];
        if (to->is_taken || !is_same_channel(count->message, &req->cmd.publish.v[i]))
            continue;
        to->is_taken = true;
        to->next_sharer = count->sharers;
        count->sharers = to;
        req->waits++;
    }
    for (; req->cmd.publish.n > 0 && req->receivers->is_taken; req->cmd.publish.n--) {
        req->cmd.publish.v++;
        req->receivers++;
    }
}

static void enqueue(struct owner_counts *q, struct hs_request *req)
{
    req->next = NULL;
    *(q->first == NULL ? &q->first : &q->last->next) = req;
    q->last = req;
}

/* The count serves `req`, which then goes last, and all requests whose next channel is the same. */
static void gather_sharers(struct owner_counts *q, struct count *count, struct hs_request *req)
{
    struct hs_request *others = q->first;

    q->first = NULL;
    for (struct hs_request *other = others, *next; other != NULL; other = next) {
        next = other->next;
        if (is_same_channel(count->message, other->cmd.publish.v))
            share(count, other);
        if (other->cmd.publish.n > 0)
            enqueue(q, other);
    }
    share(count, req);
    if (req->cmd.publish.n > 0)
        enqueue(q, req);
}

/* The channels that have not begun get no count. */
static void drop_rest(struct hs_owner *o, struct hs_request *req)
{
    o->counters[HS_OWNER_COUNTS_INCOMPLETE] += req->cmd.publish.n;
    req->cmd.publish.n = 0;
    answer_if_done(o, req);
}

/* Begins the next count of the first request. NULL if that request ends instead. */
static struct count *begin_count(struct hs_owner *o)
{
    struct owner_counts *q = &o->admission.counts;
    struct hs_request *req = q->first;
    bool goes_on = req->err == HS_CMD_OK && !is_unwanted(o, req);
    struct count *count = goes_on ? hs_alloc(sizeof(*count)) : NULL;

    q->first = req->next;
    if (count == NULL) {
        drop_rest(o, req);
        return NULL;
    }
    count->series = hs_count_begin(o->now.mono, o->conf.node_timeout_ms);
    count->message = req->cmd.publish.v;
    q->open_n++;
    q->open_bytes += count->message->message_len;
    gather_sharers(q, count, req);
    return count;
}

static bool may_begin(const struct owner_counts *q)
{
    return q->first != NULL && q->open_n < OPEN_MAX && q->open_bytes < OPEN_BYTES_MAX;
}

static bool has_due_repeat(const struct hs_owner *o)
{
    const struct count *count = o->admission.counts.repeats;

    return count != NULL && o->now.mono.ms >= count->series.asks_at;
}

/* Returns false, and keeps the count for later, if no send buffer has room. */
static bool ask(struct hs_owner *o, struct count *count)
{
    struct owner_counts *q = &o->admission.counts;
    struct hs_cmd cmd = {.type = HS_CMD_PUBLISH,
                         .publish.v = count->message,
                         .publish.n = 1,
                         .publish.ask = {.timeout_ms = count->series.timeout_ms, .is_count = true}};

    count->series.asks_at = o->now.mono.ms;
    if (!owner_publish_count(o, &cmd, count)) {
        count->series.asks_at += OWNER_STARVED_MS;
        schedule(q, count);
        return false;
    }
    count_pace_charge(&q->pace, o->now.mono, hs_core_members_end(o->core));
    q->is_held = false;
    return true;
}

void owner_counts_resume(struct hs_owner *o)
{
    struct owner_counts *q = &o->admission.counts;

    while ((has_due_repeat(o) || may_begin(q)) && !hs_core_expects_audience(o->core) &&
           owner_takes_count(o)) {
        if (!count_pace_allows(&q->pace, o->now.mono)) {
            o->counters[HS_OWNER_COUNTS_HELD] += !q->is_held;
            q->is_held = true;
            return;
        }
        struct count *count = has_due_repeat(o) ? q->repeats : NULL;

        if (count != NULL)
            q->repeats = count->next;
        else
            count = begin_count(o);
        if (count != NULL && !ask(o, count))
            return;
    }
}

void owner_count(struct hs_owner *o, struct hs_request *req)
{
    req->arrived_ms = o->now.mono.ms;
    enqueue(&o->admission.counts, req);
    owner_counts_resume(o);
}

int64_t owner_counts_due_ms(const struct hs_owner *o)
{
    const struct owner_counts *q = &o->admission.counts;

    if (!has_due_repeat(o) && !may_begin(q))
        return q->repeats != NULL ? q->repeats->series.asks_at : INT64_MAX;
    if (hs_core_expects_audience(o->core) || !count_pace_allows(&q->pace, o->now.mono))
        return o->now.mono.ms + REVIEW_MS;
    return o->now.mono.ms + (owner_takes_count(o) ? 0 : OWNER_STARVED_MS);
}

void owner_counts_abandon(struct hs_owner *o)
{
    struct owner_counts *q = &o->admission.counts;

    for (struct hs_request *req; (req = q->first) != NULL;) {
        q->first = req->next;
        req->err = HS_CMD_ERR_STOPPING;
        drop_rest(o, req);
    }
    for (struct count *count; (count = q->repeats) != NULL;) {
        q->repeats = count->next;
        for (struct hs_receivers *to = count->sharers; to != NULL; to = to->next_sharer)
            to->of->err = HS_CMD_ERR_STOPPING;
        end_count(o, count, NULL);
    }
}
