/* pubsub.c - the checker of PUBLISH deliveries.
 *
 * A message carries its publisher's index and a sequence number. A process must never deliver a
 * message twice or after a later message of the same publisher. A fault may lose messages, so
 * `expect delivered` asks only for those that were published after the last fault.
 */
#include "sim_int.h"

/* Writes the next message of node i. */
void pubsub_next(struct hs_sim *s, uint32_t i, uint8_t body[MESSAGE_LEN])
{
    struct publisher *p = &s->nodes[i].publisher;

    if (p->receipts == NULL)
        p->receipts = hs_alloc(s->n * sizeof(*p->receipts));
    HS_ASSERT(p->receipts != NULL);
    hs_put32(body, i);
    hs_put32(body + 4, ++p->last);
}

/* Node i hands the message in `v` to its subscribers. */
void pubsub_delivered(struct hs_sim *s, uint32_t i, const struct hs_view *v)
{
    struct hs_publish message;

    hs_wire_publish(v, &message);
    HS_ASSERT(message.message_len == MESSAGE_LEN);
    uint32_t from = hs_get32(message.message), number = hs_get32(message.message + 4);
    HS_ASSERT(from < s->n);
    const struct publisher *p = &s->nodes[from].publisher;
    struct receipt *r = &p->receipts[i];
    /* The publisher's own subscribers get a message without the bus. */
    uint32_t last = from == i ? p->last : r->last;

    if (number <= last)
        violation(s, i, "delivers message %u of node %u after message %u", number, from, last);
    r->last = number;
    r->owed_n += number > p->owed_after;
}

/* A new process has new subscribers. */
void pubsub_started(struct hs_sim *s, uint32_t i)
{
    for (uint32_t from = 0; from < s->n; from++)
        if (s->nodes[from].publisher.receipts != NULL)
            s->nodes[from].publisher.receipts[i].last = 0;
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
                snprintf(why, n, "node %u has %u of the %u messages of node %u", i,
                         p->receipts[i].owed_n, owed_n, from);
                return false;
            }
        }
    }
    if (!any)
        snprintf(why, n, "nothing was published after the last fault");
    return any;
}
