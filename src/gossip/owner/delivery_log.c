/* delivery_log.c - passes messages to the reactors that have subscribers (hearsay/delivery.h).
 *
 * An entry points into the publisher's request, into the repair buffer, or into a copy of a peer's
 * frame. The log uses no send buffer, so neither control messages nor stalled links compete with
 * it.
 *
 * Publishers pause at OWNER_BACKLOG_BYTES, and runs are refused from half of HS_DELIVERIES_BYTES.
 * The other half is for messages that cannot be fetched again: SPUBLISH, and PUBLISH from Redis.
 *
 * An idle reactor that delivers a message alone also replies to its PUBLISH, which saves two of
 * five wake-ups.
 */
#include "owner_int.h"

#include <string.h>

/* A reactor that has deliveries left gets no further batch while its ring has this many entries. */
enum { BUSY_RING_N = 64 };

/* Consecutive entries from one request or frame. */
struct source {
    struct source *next;
    struct hs_receivers *receivers;    /* of a PUBLISH request, or NULL */
    struct ask_delivery *ask_delivery; /* of an ask, or NULL */
    struct hs_request *request;        /* contains the bytes, or is NULL */
    struct hs_chunk *block;            /* contains the bytes, or is NULL */
    struct hs_delegated_reply reply;   /* replaces `request` */
    uint32_t first, n, bytes;
    uint8_t copy[];
};

static const size_t LOG_SIZE = HS_DELIVERIES_MAX * sizeof(struct hs_delivery);

static struct hs_delivery *entry_at(const struct owner_deliveries *log, uint32_t position)
{
    return &log->entries[position % HS_DELIVERIES_MAX];
}

bool owner_deliveries_init(struct owner_deliveries *log)
{
    *log = (struct owner_deliveries){.entries = hs_reserve(LOG_SIZE)};
    return log->entries != NULL;
}

static void remove_first(struct owner_deliveries *log)
{
    struct source *s = log->first;

    for (uint32_t i = 0; i < s->n; i++)
        hs_encoded_release(
            atomic_load_explicit(&entry_at(log, s->first + i)->encoded, memory_order_relaxed));
    log->bytes -= s->bytes;
    log->first = s->next;
    hs_free_plain(s);
}

void owner_deliveries_fini(struct owner_deliveries *log)
{
    while (log->first != NULL) {
        hs_free(log->first->ask_delivery);
        remove_first(log);
    }
    hs_free(log->entries);
}

void owner_deliveries_forget(struct owner_deliveries *log)
{
    if (log->first == NULL)
        hs_forget(log->entries, LOG_SIZE);
}

bool owner_can_deliver(const struct hs_owner *o)
{
    return o->log.bytes < HS_DELIVERIES_BYTES / 2;
}

bool owner_deliveries_have_backlog(const struct hs_owner *o)
{
    return o->log.bytes > OWNER_BACKLOG_BYTES;
}

static bool is_awaited(const struct source *s)
{
    return s->request != NULL || s->ask_delivery != NULL;
}

/* Appends a copy of `like`, with room for copy_n bytes. Returns NULL if there is no room. */
static struct source *append_source(struct owner_deliveries *log, const struct source *like,
                                    uint32_t copy_n)
{
    uint32_t bytes = like->bytes + like->n * HS_DELIVERY_OVERHEAD;
    struct source *s =
        log->bytes + bytes <= HS_DELIVERIES_BYTES ? hs_alloc_plain(sizeof(*s) + copy_n) : NULL;

    if (s == NULL)
        return NULL;
    *s = *like;
    s->first = log->end;
    s->bytes = bytes;
    *(log->first == NULL ? &log->first : &log->last->next) = s;
    log->last = s;
    log->bytes += bytes;
    log->awaited_n += is_awaited(s);
    if (s->request != NULL)
        s->request->waits++;
    if (s->ask_delivery != NULL)
        s->ask_delivery->waits++;
    if (s->block != NULL)
        s->block->refs++;
    return s;
}

/* Adds a message of the last source. Returns the entry's copy of *message. */
static struct hs_publish *add_entry(struct owner_deliveries *log, const struct hs_publish *message,
                                    bool is_sharded)
{
    struct hs_delivery *d = entry_at(log, log->end);
    const struct ask_delivery *h = log->last->ask_delivery;

    d->message = *message;
    atomic_init(&d->encoded, NULL);
    atomic_init(&d->receivers_n, 0);
    d->channel_hash = hs_channel_hash(message->channel, message->channel_len);
    d->is_sharded = is_sharded;
    d->is_gap = false;
    d->is_question = h != NULL && h->wants_replies && message->message_len >= HS_ASK_TOKEN_LEN;
    d->starts_batch = log->end == log->batch || d == log->entries;
    log->end++;
    log->total_n++;
    return &d->message;
}

static void append_owed_gap(struct owner_deliveries *log)
{
    static const uint8_t none[1];

    if (!log->owes_gap || append_source(log, &(struct source){.n = 1}, 0) == NULL)
        return;
    add_entry(log, &(struct hs_publish){.channel = none, .message = none}, false);
    entry_at(log, log->end - 1)->is_gap = true;
    log->owes_gap = false;
}

void owner_deliver_gap(struct hs_owner *o)
{
    o->log.owes_gap = owner_has_subscribers(o);
    append_owed_gap(&o->log);
}

/* As append_source(), for messages. Returns NULL if they are lost. */
static struct source *add_source(struct hs_owner *o, const struct source *like, uint32_t copy_n)
{
    append_owed_gap(&o->log);
    struct source *s = o->log.owes_gap ? NULL : append_source(&o->log, like, copy_n);

    if (s != NULL)
        return s;
    if (like->ask_delivery != NULL)
        like->ask_delivery->is_lost = true;
    if (like->ask_delivery != NULL && like->ask_delivery->is_count)
        return NULL; /* the count asks again */
    o->counters[HS_OWNER_PUBLISHES_LOST] += like->n;
    o->undelivered_n += like->n;
    o->log.owes_gap |= hs_conf_is_fleet(&o->conf);
    return NULL;
}

/* An ask's request can end at its timeout, before the delivery. Its message is therefore copied. */
void owner_deliver_ask(struct hs_owner *o, struct hs_publish p, struct ask_delivery *h)
{
    if (!owner_has_subscribers(o))
        return;
    uint32_t len = hs_wire_body_len(&p);
    struct source *s =
        add_source(o, &(struct source){.ask_delivery = h, .n = 1, .bytes = len}, len);

    if (s == NULL)
        return;
    p.channel = memcpy(s->copy, p.channel, p.channel_len);
    p.message = memcpy(s->copy + p.channel_len, p.message, p.message_len);
    add_entry(&o->log, &p, false);
}

void owner_deliver_local(struct hs_owner *o, struct hs_request *req, uint32_t n)
{
    struct source like = {.receivers = req->receivers, .request = req, .n = n};

    if (!owner_has_subscribers(o))
        return;
    for (uint32_t i = 0; i < n; i++)
        like.bytes += hs_wire_body_len(&req->cmd.publish.v[i]);
    if (add_source(o, &like, 0) == NULL)
        return;
    for (uint32_t i = 0; i < n; i++)
        add_entry(&o->log, &req->cmd.publish.v[i], req->cmd.publish.sharded);
}

/* The lengths are read from the frame, because the run is not in the repair buffer yet. */
void owner_deliver_frame(struct hs_owner *o, const struct hs_view *frame,
                         const struct step_result *r, struct ask_delivery *h)
{
    struct source like = {.ask_delivery = h};

    if (!owner_has_subscribers(o))
        return;
    uint32_t off = hs_wire_bodies(frame, r->deliver->deliver.skipped_n, &like.n);
    const uint8_t *bodies = frame->frame + off, *at = bodies;

    like.bytes = frame->len - off;
    like.block = r->store != NULL ? owner_runs_lend(o, r->store->store_off) : NULL;
    struct source *s = add_source(o, &like, like.block == NULL ? like.bytes : 0);

    if (s == NULL)
        return;
    const uint8_t *kept = like.block == NULL ? memcpy(s->copy, bodies, like.bytes)
                                             : hs_core_runs(o->core) + r->store->store_off + off;

    for (uint32_t i = 0; i < like.n; i++) {
        struct hs_publish p;
        at += hs_wire_read_body(at, &p);
        struct hs_publish *entry = add_entry(&o->log, &p, r->deliver->deliver.sharded);
        entry->channel = kept + (p.channel - bodies);
        entry->message = kept + (p.message - bodies);
    }
}

/* Pairs with the release in deliveries_run(), after which the reactor reads no passed entry. */
static uint32_t undelivered_n(const struct owner_port *p)
{
    return p->announced_n - atomic_load_explicit(&p->ends.flow->delivered_n, memory_order_acquire);
}

/* The number of newest entries that the reactor may still read. */
static uint32_t needed_by(const struct hs_owner *o, const struct owner_port *p)
{
    return o->log.end - p->log_next + undelivered_n(p);
}

/* Whether only the last request's own reactor delivers, and the owner awaits nothing else. */
static bool may_delegate(const struct hs_owner *o, const struct hs_request *req, uint32_t r)
{
    if (req->cmd.publish.n > 0 || o->log.awaited_n > 1 ||
        hs_net_reactor_of(o->net, req->conn) != r || undelivered_n(&o->ports[r]) > 0)
        return false;
    for (uint32_t other = 0; other < o->ports_n; other++)
        if (other != r && needed_by(o, &o->ports[other]) > 0)
            return false;
    return true;
}

static bool push_batch(struct hs_owner *o, uint32_t r, struct hs_out *out)
{
    struct source *s = o->log.last;
    struct hs_request *req = s->request;

    if (req == NULL || !may_delegate(o, req, r))
        return owner_port_push(&o->ports[r], out);
    s->reply = (struct hs_delegated_reply){req->conn, req, s->receivers, s->first, s->n};
    out->deliver.reply = &s->reply;
    out->deliver.wakes_owner = false;
    if (!owner_port_push(&o->ports[r], out))
        return false;
    s->request = NULL; /* the reactor may already have freed the request */
    o->log.awaited_n = 0;
    return true;
}

static void announce_to(struct hs_owner *o, uint32_t r)
{
    struct owner_port *p = &o->ports[r];
    struct hs_out out = {.deliver = {.kind = HS_OUT_DELIVER,
                                     .log = o->log.entries,
                                     .first = p->log_next,
                                     .n = o->log.end - p->log_next,
                                     .wakes_owner = o->log.awaited_n > 0}};

    if (out.deliver.n == 0)
        return;
    if (undelivered_n(p) > 0) {
        if (p->queue_n > 0 || hs_out_ring_size(p->ends.out) >= BUSY_RING_N)
            return;
    } else if (!hs_net_has_subscribers(o->net, r)) {
        p->log_next = o->log.end;
        atomic_store_explicit(&p->ends.flow->skipped_n, o->log.total_n - p->announced_n,
                              memory_order_relaxed);
        return;
    }
    if (push_batch(o, r, &out)) {
        p->log_next = o->log.end;
        p->announced_n += out.deliver.n;
    }
}

/* The store precedes announce_to()'s test for subscribers. An entry that a new subscriber's reactor
 * skips thus lies before any later unsubscription. */
void owner_deliveries_end_batch(struct hs_owner *o)
{
    if (o->log.batch == o->log.end)
        return;
    o->log.batch = o->log.end;
    atomic_store(o->ports[0].ends.log_end, o->log.total_n);
}

void owner_deliveries_announce(struct hs_owner *o)
{
    bool is_filling = o->log.bytes > HS_DELIVERIES_BYTES / 4 * 3;

    for (uint32_t r = 0; r < o->ports_n && is_filling != o->log.is_filling; r++)
        atomic_store_explicit(&o->ports[r].ends.flow->is_log_filling, is_filling,
                              memory_order_relaxed);
    o->log.is_filling = is_filling;
    append_owed_gap(&o->log);
    owner_deliveries_end_batch(o);
    if (o->log.first == NULL)
        return;
    const struct hs_request *req = o->log.last->request;
    uint32_t last = req != NULL ? hs_net_reactor_of(o->net, req->conn) : o->ports_n - 1;

    for (uint32_t i = 1; i <= o->ports_n; i++) /* may_delegate() needs the other reactors' turns */
        announce_to(o, (last + i) % o->ports_n);
}

bool owner_deliveries_are_unannounced(const struct hs_owner *o)
{
    for (uint32_t r = 0; r < o->ports_n; r++)
        if (o->ports[r].log_next != o->log.end)
            return true;
    return false;
}

/* The number of newest entries that some reactor may still read. */
static uint32_t needed_n(const struct hs_owner *o)
{
    int64_t n = 0;

    for (const struct owner_port *p = o->ports; p < o->ports + o->ports_n; p++)
        n = hs_max(n, needed_by(o, p));
    return (uint32_t)n;
}

static bool may_retire(const struct owner_deliveries *log, uint32_t kept_n)
{
    return log->first != NULL && log->end - (log->first->first + log->first->n) >= kept_n;
}

bool owner_deliveries_must_retire(const struct hs_owner *o)
{
    return o->log.awaited_n > 0 && may_retire(&o->log, needed_n(o));
}

static void complete(struct hs_owner *o, const struct source *s)
{
    for (uint32_t i = 0; i < s->n && is_awaited(s); i++)
        (s->ask_delivery != NULL ? &s->ask_delivery->receivers : &s->receivers[i])->n +=
            atomic_load_explicit(&entry_at(&o->log, s->first + i)->receivers_n,
                                 memory_order_relaxed);
    o->log.awaited_n -= is_awaited(s);
    if (s->block != NULL)
        owner_chunks_done(&o->chunks, s->block);
    if (s->request != NULL && --s->request->waits == 0 && s->request->cmd.publish.n == 0)
        owner_answer(o, s->request);
    owner_ask_delivery_end(o, s->ask_delivery);
}

void owner_deliveries_retire(struct hs_owner *o)
{
    struct owner_deliveries *log = &o->log;

    if (log->first == NULL)
        return;
    for (uint32_t kept_n = needed_n(o); may_retire(log, kept_n); remove_first(log))
        complete(o, log->first);
    if (log->first != NULL)
        return;
    log->end = log->batch = 0; /* reuse the entries that are resident and cached */
    for (uint32_t r = 0; r < o->ports_n; r++)
        o->ports[r].log_next = 0;
}
