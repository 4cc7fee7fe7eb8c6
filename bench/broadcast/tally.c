/* tally.c - counts losses, duplicates and reordering in a ring of recent messages. */
#include "tally.h"

#include "hearsay/base.h"

#include <stdlib.h>
#include <string.h>

struct tally_message {
    int64_t planned_ns, sent_ns;
    uint32_t missing_n; /* subscribers */
};

static size_t row_len(const struct tally *t)
{
    return (t->subscribers_n + 7) / 8;
}

bool tally_init(struct tally *t, struct totals *totals, uint32_t subscribers_n)
{
    HS_ASSERT(subscribers_n > 0);
    *t = (struct tally){.totals = totals, .subscribers_n = subscribers_n};
    t->ring = calloc(TALLY_RING, sizeof(*t->ring));
    t->seen = calloc(TALLY_RING, row_len(t));
    t->next = calloc(subscribers_n, sizeof(*t->next));
    return t->ring != NULL && t->seen != NULL && t->next != NULL;
}

void tally_fini(struct tally *t)
{
    for (uint64_t i = t->sent > TALLY_RING ? t->sent - TALLY_RING : 0; i < t->sent; i++)
        if (i < t->acknowledged)
            t->totals->lost += t->ring[i % TALLY_RING].missing_n;
        else
            t->totals->unacknowledged++;
    free(t->ring);
    free(t->seen);
    free(t->next);
}

uint64_t tally_send(struct tally *t, uint32_t expected_n, int64_t planned_ns, int64_t now_ns)
{
    struct tally_message *m = &t->ring[t->sent % TALLY_RING];
    HS_ASSERT(t->sent - t->settled < TALLY_RING);
    t->totals->lost += m->missing_n;
    *m = (struct tally_message){planned_ns, now_ns, expected_n};
    memset(t->seen + t->sent % TALLY_RING * row_len(t), 0, row_len(t));
    return t->sent++;
}

int64_t tally_oldest_ns(const struct tally *t)
{
    return t->ring[t->acknowledged % TALLY_RING].planned_ns;
}

bool tally_acknowledge(struct tally *t)
{
    if (t->acknowledged == t->sent)
        return false;
    t->acknowledged++;
    t->totals->published++;
    return true;
}

bool tally_receive(struct tally *t, uint32_t subscriber, uint64_t number, int64_t now_ns)
{
    struct tally_message *m = &t->ring[number % TALLY_RING];
    uint8_t *seen = t->seen + number % TALLY_RING * row_len(t) + subscriber / 8;
    uint8_t bit = (uint8_t)(1u << subscriber % 8);
    HS_ASSERT(subscriber < t->subscribers_n);
    if (number >= t->sent || t->sent - number > TALLY_RING)
        return number < t->sent;
    if ((*seen & bit) != 0) {
        t->totals->duplicated++;
        return true;
    }
    *seen |= bit;
    t->totals->delivered++;
    if (number < t->next[subscriber])
        t->totals->reordered++;
    else
        t->next[subscriber] = number + 1;
    histogram_record(&t->totals->latency, (uint64_t)(now_ns - m->planned_ns));
    if (--m->missing_n == 0)
        histogram_record(&t->totals->reach_all, (uint64_t)(now_ns - m->planned_ns));
    return true;
}

uint64_t tally_in_flight(struct tally *t, int64_t since_ns)
{
    for (; t->settled < t->acknowledged; t->settled++) {
        const struct tally_message *m = &t->ring[t->settled % TALLY_RING];
        if (m->missing_n > 0 && m->sent_ns >= since_ns)
            break;
    }
    return t->sent - t->settled;
}
