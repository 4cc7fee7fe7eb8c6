/* pubsub.c - the checker of PUBLISH deliveries.
 *
 * A message carries its publisher's index and a sequence number. A process must never deliver a
 * message twice or after a later message of the same publisher. `expect delivered` asks only for
 * the messages after the last fault, which is all that a Redis member gets. `expect complete` asks
 * for all messages of a living publisher.
 */
#include "sim_int.h"

enum {
    AGE_US = 1000000, /* a younger message may still be on its way */
};

/* The running nodes are owed every message of a publisher's new process. */
static void begin_process(struct hs_sim *s, uint32_t from)
{
    struct publisher *p = &s->nodes[from].publisher;

    if (p->receipts == NULL) {
        p->receipts = must(hs_alloc(s->n * sizeof(*p->receipts)));
        for (uint32_t i = 0; i < s->n; i++)
            p->receipts[i].is_late = !view_is_member(s, i);
    }
    p->life = s->nodes[from].life;
    p->first = p->last + 1;
    for (uint32_t i = 0; i < s->n; i++)
        p->receipts[i].due = view_is_member(s, i) ? p->first : 0;
}

static void number_next(struct hs_sim *s, uint32_t i, uint8_t body[SMALL_LEN])
{
    struct publisher *p = &s->nodes[i].publisher;

    if (p->receipts == NULL || p->life != s->nodes[i].life)
        begin_process(s, i);
    if (s->now - p->aging_at >= AGE_US) {
        p->aged = p->aging;
        p->aging = p->last;
        p->aging_at = s->now;
    }
    hs_put32(body, i);
    hs_put32(body + 4, ++p->last);
    broadcasts_published(s, i, p->last);
}

struct hs_publish pubsub_next(struct hs_sim *s, uint32_t i, uint32_t len)
{
    uint8_t *body = s->message;

    number_next(s, i, body);
    return (struct hs_publish){
        .channel = (const uint8_t *)"sim", .channel_len = 3, .message = body, .message_len = len};
}

static void delivered(struct hs_sim *s, uint32_t i, const struct hs_publish *message)
{
    HS_ASSERT(message->message_len >= SMALL_LEN);
    uint32_t from = hs_get32(message->message), number = hs_get32(message->message + 4);
    HS_ASSERT(from < s->n);
    const struct publisher *p = &s->nodes[from].publisher;
    struct receipt *r = &p->receipts[i];
    /* The publisher's own subscribers get a message without the bus. */
    uint32_t last = from == i ? p->last : r->last;

    if (number <= last)
        violation(s, i, "delivers message %u of node %u after message %u", number, from, last);
    r->last = number;
    r->first = r->first == 0 ? number : r->first;
    r->accounted_n++;
    r->later_n += number > r->excused;
    r->owed_n += number > p->owed_after;
    if (number < p->first)
        return;
    r->missed_n += r->due != 0 && number > r->due ? number - r->due : 0;
    r->due = number + 1;
}

/* Node i hands the messages of the event to its subscribers, except the first skipped_n. */
void pubsub_delivered(struct hs_sim *s, uint32_t i, const struct hs_event *ev, uint32_t skipped_n)
{
    const struct hs_view *v = ev->recv.msg;
    struct hs_publish message;
    uint32_t n, off = hs_wire_bodies(v, skipped_n, &n);

    if (v->type == HS_MSG_RUN && hs_wire_ask_mark(v->frame).is_count)
        return;
    for (; n > 0; n--) {
        off += hs_wire_read_body(v->frame + off, &message);
        delivered(s, i, &message);
        broadcasts_delivered(s, s->nodes[i].ends[ev->recv.link.ix].peer, i, &message);
    }
}

/* A new process has new subscribers. */
void pubsub_started(struct hs_sim *s, uint32_t i)
{
    s->nodes[i].publisher.waiting_n = s->nodes[i].publisher.early_n = 0;
    s->nodes[i].publisher.held_at = 0;
    s->nodes[i].publisher.stop_at = 0;
    s->nodes[i].publisher.warnings_n = 0;
    s->nodes[i].publisher.unnamed_n = 0;
    s->nodes[i].listener = (struct listener){.alarms_n = s->nodes[i].listener.alarms_n};
    for (uint32_t from = 0; from < s->n; from++) {
        struct receipt *receipts = s->nodes[from].publisher.receipts;
        if (receipts != NULL)
            receipts[i] = (struct receipt){.owed_n = receipts[i].owed_n, .is_late = true};
    }
}

/* The messages that were published until now may be lost. */
void pubsub_fault(struct hs_sim *s)
{
    for (uint32_t from = 0; from < s->n; from++) {
        struct publisher *p = &s->nodes[from].publisher;
        for (uint32_t i = 0; p->owed_after != p->last && i < s->n; i++)
            p->receipts[i].owed_n = 0;
        p->owed_after = p->last;
    }
}

/* Has every running receiver delivered every message that was published after the last fault? */
bool pubsub_complete(const struct hs_sim *s, const uint8_t *receivers, char *why, size_t n)
{
    bool any = false;

    for (uint32_t from = 0; from < s->n; from++) {
        const struct publisher *p = &s->nodes[from].publisher;
        uint32_t owed_n = p->last - p->owed_after;
        any = any || owed_n > 0;
        for (uint32_t i = 0; owed_n > 0 && i < s->n; i++) {
            if (i != from && receivers[i] != 0 && s->nodes[i].running &&
                p->receipts[i].owed_n != owed_n) {
                return hs_refuse(why, n, "node %u has %u of the %u messages of node %u", i,
                                 p->receipts[i].owed_n, owed_n, from);
            }
        }
    }
    if (!any)
        snprintf(why, n, "nothing was published after the last fault");
    return any;
}

static uint64_t losses_counted(const struct hs_sim *s, uint32_t i)
{
    const uint64_t *values;
    uint32_t k = 0, n = hs_core_counters(s->nodes[i].core, &values);

    while (k < n && strcmp(hs_core_counter_name(k), "mesh_relays_dropped") != 0)
        k++;
    HS_ASSERT(k < n);
    return values[k];
}

static bool is_gapless(const struct hs_sim *s, uint32_t i, bool may_count, char *why, size_t n)
{
    uint64_t missed_n = 0;

    for (uint32_t from = 0; from < s->n; from++) {
        const struct publisher *p = &s->nodes[from].publisher;
        if (p->receipts == NULL || from == i)
            continue;
        const struct receipt *r = &p->receipts[i];
        uint32_t aged = s->now - p->aging_at >= 2 * (int64_t)AGE_US ? p->last : p->aged;
        missed_n += r->missed_n;
        if (s->nodes[from].running && p->life == s->nodes[from].life && r->due != 0 &&
            r->due <= aged)
            return hs_refuse(why, n, "node %u still lacks message %u of node %u", i, r->due, from);
    }
    snprintf(why, n, "node %u has missed %llu messages, and counted %llu", i,
             (unsigned long long)missed_n, (unsigned long long)losses_counted(s, i));
    return losses_counted(s, i) == missed_n && (may_count || missed_n == 0);
}

/* Has every running receiver delivered every message of the living publishers, from its own first
 * message on? With may_count, a loss is allowed if the receiver has counted it exactly. */
bool pubsub_gapless(const struct hs_sim *s, const uint8_t *receivers, bool may_count, char *why,
                    size_t n)
{
    bool any = false;

    for (uint32_t i = 0; i < s->n; i++) {
        any = any || s->nodes[i].publisher.last > 0;
        if (receivers[i] != 0 && s->nodes[i].running && !is_gapless(s, i, may_count, why, n))
            return false;
    }
    snprintf(why, n, "nothing was published");
    return any;
}

/* Has each of these nodes published between min and max messages? */
bool pubsub_published(const struct hs_sim *s, const uint8_t *publishers, int64_t min, int64_t max,
                      char *why, size_t n)
{
    for (uint32_t i = 0; i < s->n; i++) {
        uint32_t last = s->nodes[i].publisher.last;
        if (publishers[i] != 0 && (last < min || last > max))
            return hs_refuse(why, n, "node %u has published %u messages", i, last);
    }
    return true;
}

void pubsub_missed(struct hs_sim *s, uint32_t i, const struct hs_act_missed *m)
{
    uint32_t from = ids_find(s, (const uint8_t *)m->publisher.hex);

    gaps_reported(s, i, m);
    s->nodes[i].publisher.warnings_n += m->messages_n > 0;
    if (m->publisher.hex[0] == '\0')
        s->nodes[i].publisher.unnamed_n += m->messages_n;
    else if (from != HS_NIL && s->nodes[from].publisher.receipts != NULL)
        s->nodes[from].publisher.receipts[i].accounted_n += (uint32_t)m->messages_n;
}

/* "warnings below N": has every process made fewer than N reports of a loss? */
bool pubsub_is_quiet(const struct hs_sim *s, const struct words *w, bool *known, char *why,
                     size_t n)
{
    int64_t limit = 0, most_n = 0;

    *known = is(w->w[0], "warnings") && words_number(w->w[2], &limit);
    if (!*known)
        return false;
    for (uint32_t i = 0; i < s->n; i++)
        most_n = hs_max(most_n, s->nodes[i].publisher.warnings_n);
    snprintf(why, n, "a process has made %lld reports", (long long)most_n);
    return most_n < limit;
}

/* Reports without a publisher must cover exactly what the other reports leave open. A late member
 * is owed the messages from its first delivery on, and may also report earlier messages. */
static bool is_balanced(const struct hs_sim *s, uint32_t i, char *why, size_t n)
{
    uint64_t unnamed_n = s->nodes[i].publisher.unnamed_n, least_n = 0, most_n = 0;

    for (uint32_t from = 0; from < s->n; from++) {
        const struct publisher *p = &s->nodes[from].publisher;
        if (p->receipts == NULL)
            continue;
        const struct receipt *r = &p->receipts[i];
        uint32_t owed_n = !r->is_late ? p->last : r->first == 0 ? 0 : p->last - r->first + 1;

        least_n += from != i && owed_n > r->accounted_n ? owed_n - r->accounted_n : 0;
        if (least_n > unnamed_n || r->accounted_n > p->last) {
            return hs_refuse(why, n, "node %u accounts for %u of the %u messages of node %u", i,
                             r->accounted_n, owed_n, from);
        }
        most_n += from != i || r->is_late ? p->last - r->accounted_n : 0;
    }
    snprintf(why, n, "node %u reports %llu messages without a publisher, and lacks at most %llu", i,
             (unsigned long long)unnamed_n, (unsigned long long)most_n);
    return unnamed_n <= most_n;
}

/* Do the delivered and the reported messages add up to the published ones, for every publisher and
 * running receiver? */
bool pubsub_balanced(const struct hs_sim *s, const uint8_t *receivers, char *why, size_t n)
{
    bool any = false;

    for (uint32_t i = 0; i < s->n; i++) {
        const struct publisher *p = &s->nodes[i].publisher;
        if (p->waiting_n > 0)
            return hs_refuse(why, n, "%u messages of node %u still wait", p->waiting_n, i);
        any = any || p->receipts != NULL;
        if (receivers[i] != 0 && s->nodes[i].running && !is_balanced(s, i, why, n))
            return false;
    }
    snprintf(why, n, "nothing was published");
    return any;
}
