/* table.c - the asks that a member remembers.
 *
 * A member keeps another member's ask until its timeout, because a reminder may come. A full table
 * drops the oldest such ask that this member has finished, or else the oldest. Until the timeout of
 * a dropped ask, the member reports no `skipped`, because it may have delivered the message.
 * Counts need no such care, because `skipped` only makes a count ask again.
 */
#include "asks_int.h"

enum { SWEEP_MS = 100 };

/* The hash omits the incarnation, which can change. */
static uint32_t bucket_of(const struct hs_ask_id *id)
{
    return (uint32_t)(hs_wire_mix(id->key, id->number) % BUCKETS);
}

/* NULL if the ask is unknown or has ended. */
struct ask *table_find(struct hs_asks *a, const struct hs_ask_id *id)
{
    for (struct ask *ask = LIST_FIRST(&a->buckets[bucket_of(id)]); ask != NULL;
         ask = LIST_NEXT(ask, in_bucket))
        if (ask->id.key == id->key && ask->id.number == id->number &&
            (ask->id.incarnation == id->incarnation || ask->first_incarnation == id->incarnation))
            return ask->tally != NULL || a->now_ms < ask->ends_at ? ask : NULL;
    return NULL;
}

void table_activate(struct hs_asks *a, struct ask *ask, bool is_active)
{
    struct ask_queue *finished = &a->kept[ask->mark.is_count].finished;
    struct ask_queue *from = is_active ? finished : &a->active;
    struct ask_queue *to = is_active ? &a->active : finished;

    if (is_active == ask->is_active)
        return;
    TAILQ_REMOVE(from, ask, in_active);
    TAILQ_INSERT_TAIL(to, ask, in_active);
    ask->is_active = is_active;
}

/* The ask takes over `tally`, which is NULL for another member's ask. NULL if there is no memory.
 */
struct ask *table_add(struct hs_asks *a, const struct hs_ask_id *id, struct hs_ask_mark mark,
                      const struct hs_publish *message, struct tally *tally)
{
    struct ask *ask = hs_alloc(sizeof(*ask));

    if (ask == NULL)
        return NULL;
    ask->id = *id;
    ask->first_incarnation = id->incarnation;
    ask->mark = mark;
    ask->ends_at = a->now_ms + mark.timeout_ms;
    ask->tally = tally;
    memcpy(ask->token, message->message, (size_t)hs_min(message->message_len, HS_ASK_TOKEN_LEN));
    LIST_INSERT_HEAD(&a->buckets[bucket_of(id)], ask, in_bucket);
    if (tally == NULL) {
        TAILQ_INSERT_TAIL(&a->kept[mark.is_count].all, ask, in_relayed);
        a->kept[mark.is_count].n++;
        a->sweep_at = hs_min(a->sweep_at, ask->ends_at);
    }
    TAILQ_INSERT_TAIL(&a->active, ask, in_active);
    ask->is_active = true;
    a->open_n += tally != NULL && !mark.is_count;
    return ask;
}

void table_remove(struct hs_asks *a, struct ask *ask)
{
    struct kept_asks *kept = &a->kept[ask->mark.is_count];

    LIST_REMOVE(ask, in_bucket);
    if (ask->tally == NULL) {
        TAILQ_REMOVE(&kept->all, ask, in_relayed);
        kept->n--;
    }
    table_activate(a, ask, false);
    TAILQ_REMOVE(&kept->finished, ask, in_active);
    a->open_n -= ask->tally != NULL && !ask->mark.is_count;
    values_free(budget_of(a, ask), &ask->own.replies);
    buffer_free(budget_of(a, ask), &ask->own.replied);
    tally_destroy(a, ask->tally);
    relay_clear(a, &ask->relay);
    hs_free(ask);
}

static void drop_oldest(struct hs_asks *a, struct kept_asks *kept)
{
    struct ask *oldest = TAILQ_FIRST(TAILQ_EMPTY(&kept->finished) ? &kept->all : &kept->finished);

    HS_ASSERT(oldest != NULL);
    if (!oldest->mark.is_count)
        a->forgotten_until = hs_max(a->forgotten_until, oldest->ends_at);
    a->counts.evicted += oldest->is_active;
    table_remove(a, oldest);
}

/* Drops asks of other members, counts first, until there is room for further replies. */
void table_make_room(struct hs_asks *a)
{
    while (a->relay_budget.bytes > HS_ASKS_ROOMY_BYTES)
        drop_oldest(a, &a->kept[a->kept[true].n > 0]);
}

/* Drops asks of other members until one more fits. */
void table_make_place(struct hs_asks *a, bool is_count)
{
    if (a->kept[is_count].n == HS_ASKS_KEPT_MAX)
        drop_oldest(a, &a->kept[is_count]);
    table_make_room(a);
}

static void sweep(struct hs_asks *a, const struct kept_asks *kept)
{
    for (struct ask *ask = TAILQ_FIRST(&kept->all), *next; ask != NULL; ask = next) {
        next = TAILQ_NEXT(ask, in_relayed);
        if (a->now_ms >= ask->ends_at)
            table_remove(a, ask);
        else
            a->sweep_at = hs_min(a->sweep_at, hs_max(ask->ends_at, a->now_ms + SWEEP_MS));
    }
}

/* Frees the ended asks of other members, and returns when the next call is due. */
int64_t table_sweep(struct hs_asks *a)
{
    if (a->now_ms < a->sweep_at)
        return a->sweep_at;
    a->sweep_at = INT64_MAX;
    sweep(a, &a->kept[false]);
    sweep(a, &a->kept[true]);
    return a->sweep_at;
}
