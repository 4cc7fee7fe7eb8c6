/* tally.c - the asker counts the items of each member once.
 *
 * The asker takes an item only from the process that it knew at the start. A member's replies count
 * only up to its number of subscribers.
 */
#include "asks_int.h"

enum { REVIEW_MS = 50 }; /* between two searches for failed members; most asks end earlier */

static void settle(struct tally *t, uint8_t *o)
{
    t->awaited_n -= (*o & OUTCOME_SETTLED) == 0;
    *o |= OUTCOME_SETTLED;
}

/* The first reason stays. A confirmation may still follow. */
static void give_up(struct tally *t, uint8_t *o, enum hs_ask_reason reason)
{
    if ((*o & OUTCOME_SETTLED) == 0)
        *o |= (uint8_t)reason;
    settle(t, o);
}

/* A count waits only for the members that are `ok`. */
static void give_up_doubted(const struct hs_asks *a, struct tally *t)
{
    for (uint32_t i = tally_next_awaited(t, 0); i != HS_NIL; i = tally_next_awaited(t, i + 1))
        if (hs_core_member_with(a->conf.core, &audience_at(t->audience, i)->member.id).is_doubted)
            give_up(t, &t->outcomes.p[i], HS_MISSING_FAILED);
}

/* NULL if there is no memory. */
struct tally *tally_create(struct hs_asks *a, struct hs_ask_mark mark, void *tag)
{
    struct tally *t = audience_refresh(a) ? hs_alloc(sizeof(*t)) : NULL;
    struct audience *u = a->audience;

    if (t == NULL)
        return NULL;
    if (buffer_extend(&a->list_budget, &t->outcomes, u->n) == NULL ||
        ((mark.wants_replies || mark.is_count) &&
         buffer_extend(&a->list_budget, &t->progress, u->n * (uint32_t)sizeof(struct progress)) ==
             NULL)) {
        tally_destroy(a, t);
        return NULL;
    }
    memcpy(t->outcomes.p, u->outcomes.p, u->n);
    u->refs++;
    t->audience = u;
    t->tag = tag;
    t->members_n = u->members_n;
    t->awaited_n = u->awaited_n;
    t->unasked_n = u->unasked_n;
    t->reviewed_version = a->members_version;
    t->review_at = a->now_ms + REVIEW_MS;
    reminders_start(a, t, mark.timeout_ms);
    if (mark.is_count)
        give_up_doubted(a, t);
    return t;
}

/* `t` may be NULL. */
void tally_destroy(struct hs_asks *a, struct tally *t)
{
    if (t == NULL)
        return;
    audience_drop(a, t->audience);
    values_free(&a->own_budget, &t->values);
    buffer_free(&a->list_budget, &t->outcomes);
    buffer_free(&a->list_budget, &t->progress);
    buffer_free(&a->own_budget, &t->counts);
    buffer_free(&a->own_budget, &t->mentions);
    hs_free(t);
}

static void count_reply(struct hs_asks *a, struct tally *t, uint32_t member,
                        const struct hs_ask_value *value)
{
    /* A new value must find its count. */
    bool has_count = t->counts.n / sizeof(uint64_t) > values_count(&t->values) ||
                     buffer_extend(&a->own_budget, &t->counts, sizeof(uint64_t)) != NULL;
    uint16_t place = has_count
                         ? values_intern(&a->own_budget, &t->values, value, HS_ASK_RESULT_BYTES_MAX)
                         : NO_VALUE;
    struct mention *m = NULL;

    if (place != NO_VALUE)
        ++*tally_count(t, place);
    if (place != NO_VALUE && t->mentions.n / sizeof(*m) < HS_ASK_RESULT_NAMES_MAX)
        m = buffer_extend(&a->own_budget, &t->mentions, sizeof(*m));
    if (m != NULL)
        *m = (struct mention){.value = place, .member = (uint16_t)member};
    else
        t->is_truncated = true;
}

/* `value` is NULL unless the item is a reply. A member's replies count only in their order, so a
 * repeated reply is ignored. */
void tally_add(struct hs_asks *a, struct ask *ask, const struct hs_ask_item *item,
               const struct hs_ask_value *value)
{
    struct tally *t = ask->tally;
    uint32_t place = audience_find(t, item->key);

    if (place == HS_NIL || (value != NULL && ask->mark.is_count))
        return;
    uint8_t *o = &t->outcomes.p[place];
    struct progress none = {0}, *p = t->progress.n > 0 ? tally_progress(t, place) : &none;
    uint32_t process = audience_at(t->audience, place)->member.process;

    if ((process != 0 && item->process != process) ||
        (p->process != 0 && p->process != (uint16_t)item->process)) {
        give_up(t, o, HS_MISSING_RESTARTED);
        return;
    }
    if (item->value == HS_ASK_SKIPPED) {
        give_up(t, o, HS_MISSING_SKIPPED);
    } else if (value == NULL && (*o & OUTCOME_CONFIRMED) == 0 && item->number <= SUBSCRIBERS_MAX) {
        *o |= OUTCOME_CONFIRMED;
        *p = (struct progress){.subscribers_n = item->number & SUBSCRIBERS_MAX,
                               .process = (uint16_t)item->process};
        t->confirmed_n++;
        t->subscribers_n += item->number;
    } else if (value != NULL && item->number == p->replies_n && p->replies_n < p->subscribers_n) {
        p->replies_n++;
        count_reply(a, t, place, value);
    }
    bool owes_replies = ask->mark.wants_replies && p->replies_n < p->subscribers_n;

    if ((*o & OUTCOME_CONFIRMED) != 0 && !owes_replies)
        settle(t, o);
}

/* Stops waiting for the members whose process has gone. */
static void review(struct hs_asks *a, struct tally *t)
{
    t->review_at = a->now_ms + REVIEW_MS;
    if (audience_refresh(a) && t->reviewed_version == a->members_version)
        return;
    for (uint32_t i = tally_next_awaited(t, 0); i != HS_NIL; i = tally_next_awaited(t, i + 1)) {
        if (t->audience == a->audience && (t->audience->outcomes.p[i] & OUTCOME_RETIRED) == 0)
            continue;
        uint8_t *o = &t->outcomes.p[i];
        uint32_t process = audience_at(t->audience, i)->member.process;
        struct hs_ask_member m =
            hs_core_member_with(a->conf.core, &audience_at(t->audience, i)->member.id);

        if (m.presence != HS_PRESENCE_UP)
            give_up(t, o, m.presence == HS_PRESENCE_LEFT ? HS_MISSING_LEFT : HS_MISSING_FAILED);
        else if (m.is_restarting || (m.process != 0 && process != 0 && m.process != process))
            give_up(t, o, HS_MISSING_RESTARTED);
        else if (m.lacks_asks)
            give_up(t, o, HS_MISSING_UNSUPPORTED);
    }
    t->reviewed_version = a->members_version;
}

/* Returns when the tally next has work. */
int64_t tally_advance(struct hs_asks *a, struct ask *ask)
{
    struct tally *t = ask->tally;

    ask->id.incarnation = hs_core_own_incarnation(a->conf.core, &ask->id);
    if (a->now_ms >= hs_min(t->review_at, ask->ends_at)) {
        review(a, t);
        if (ask->mark.is_count)
            give_up_doubted(a, t);
    }
    return hs_min(hs_min(t->review_at, ask->ends_at), reminders_advance(a, ask));
}
