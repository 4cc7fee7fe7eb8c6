/* streams.c - the table of streams, the plan of their messages, and the receipts.
 *
 * The publishers share a send window of 1 MiB, with at least 16 KiB each. The members of
 * --idle-streams publish at least 5 s before the measurement. Streams beyond --peers belong to
 * members that have left.
 */
#include "streams.h"

#include <stdlib.h>

/* The table's entry for the key, or the free entry where the key belongs. */
static uint32_t *entry_of(const struct streams *s, uint64_t key)
{
    uint32_t size = 2 * s->n, at = (uint32_t)(key % size);

    while (s->by_key[at] != 0 && s->all[s->by_key[at] - 1].key != key)
        at = (at + 1) % size;
    return &s->by_key[at];
}

bool streams_init(struct streams *s, struct roster *r, uint32_t members_n, uint32_t publishers_n,
                  uint32_t idle_n)
{
    *s = (struct streams){
        .n = publishers_n + idle_n, .publishers_n = publishers_n, .incarnation = r->first_version};
    s->all = calloc(s->n, sizeof(*s->all));
    s->by_key = calloc(2 * (size_t)s->n, sizeof(*s->by_key));
    s->pending = calloc(s->n, sizeof(*s->pending));
    if (s->all == NULL || s->by_key == NULL || s->pending == NULL)
        return false;
    for (uint32_t ix = 0; ix < s->n; ix++) {
        s->all[ix].key = ix < members_n ? r->members[ix].entry.key : hs_prng_next(&r->prng);
        s->all[ix].timed_from = UINT64_MAX;
        *entry_of(s, s->all[ix].key) = ix + 1;
    }
    return true;
}

void streams_fini(struct streams *s)
{
    free(s->all);
    free(s->by_key);
    free(s->pending);
}

uint32_t streams_find(const struct streams *s, uint64_t key)
{
    uint32_t entry = *entry_of(s, key);

    return entry == 0 ? HS_NIL : entry - 1;
}

void streams_set_pending(struct streams *s, uint32_t ix)
{
    if (!s->all[ix].is_pending)
        s->pending[s->pending_n++] = ix;
    s->all[ix].is_pending = true;
}

void streams_set_turns_pending(struct streams *s, uint64_t from, uint64_t end)
{
    for (uint64_t i = 0; i < s->publishers_n && from + i * s->batch_n < end; i++)
        streams_set_pending(s, (uint32_t)((from / s->batch_n + i) % s->publishers_n));
}

void streams_plan(struct streams *s, double rate, uint32_t batch_n, int64_t now_ns)
{
    s->rate = rate;
    s->batch_n = batch_n;
    s->began_ns = now_ns;
    for (uint32_t ix = 0; ix < s->publishers_n; ix++) {
        s->all[ix].planned_from = s->all[ix].next;
        s->all[ix].timed_from = UINT64_MAX;
    }
}

uint64_t streams_planned_n(const struct streams *s, int64_t now_ns)
{
    return ((uint64_t)((double)(now_ns - s->began_ns) * s->rate / 1e9) / s->batch_n + 1) *
           s->batch_n;
}

int64_t streams_plan_ns(const struct streams *s, uint64_t k)
{
    return s->began_ns + (int64_t)((double)k * 1e9 / s->rate);
}

uint64_t streams_due_n(const struct streams *s, uint32_t ix, uint64_t planned_n)
{
    uint64_t own_n =
        (planned_n / s->batch_n + s->publishers_n - 1 - ix) / s->publishers_n * s->batch_n;

    return s->all[ix].planned_from + own_n - s->all[ix].next;
}

int64_t streams_message_ns(const struct streams *s, uint32_t ix, uint64_t number)
{
    uint64_t turn = (number - s->all[ix].planned_from) / s->batch_n;

    return streams_plan_ns(s, (turn * s->publishers_n + ix) * s->batch_n);
}

/* An old message fills a gap if there is one. Otherwise it is a duplicate, which also breaks the
 * order. */
enum arrival receipt_take(struct receipt *r, uint64_t number)
{
    if (number >= r->next) {
        receipt_give_up(r, number);
        r->next++;
        return ARRIVAL_NEW;
    }
    if (r->missing_n == 0)
        return r->may_repeat ? ARRIVAL_REPEATED : ARRIVAL_OUT_OF_ORDER;
    r->missing_n--;
    return ARRIVAL_OUT_OF_ORDER;
}

void receipt_give_up(struct receipt *r, uint64_t end)
{
    if (end <= r->next)
        return;
    r->missing_n += end - r->next;
    r->next = end;
}
