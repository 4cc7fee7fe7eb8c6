/* tally.c - the asker counts the items of each member once, and reminds the missing members. */
#include "asks_int.h"

enum {
    REVIEW_MS = 50,    /* between two searches for failed members; most asks end before the first */
    REMINDER_MS = 250, /* the first pause; a tree repairs the loss of a relay within this time */
    PAUSE_PART = 4,    /* no pause is longer than this part of the timeout */
    /* No reminder is sent in this last part of the timeout, in which a member with a fast clock
     * may already have dropped the ask. */
    QUIET_PART = 8,
};

static void settle(struct tally *t, struct outcome *o)
{
    t->awaited_n -= !o->is_settled;
    o->is_settled = true;
}

/* The first reason stays. A confirmation may still follow. */
static void give_up(struct tally *t, struct outcome *o, enum hs_ask_reason reason)
{
    o->reason = o->is_settled ? o->reason : (uint8_t)reason;
    settle(t, o);
}

static int64_t pause_max_ms(uint16_t timeout_ms)
{
    return hs_max(timeout_ms / PAUSE_PART, 1);
}

/* NULL if there is no memory. */
struct tally *tally_create(struct hs_asks *a, uint16_t timeout_ms, void *tag)
{
    struct tally *t = hs_alloc(sizeof(*t));

    if (t == NULL)
        return NULL;
    t->audience = audience_take(a);
    if (t->audience == NULL ||
        buffer_extend(a, &t->outcomes, t->audience->n * (uint32_t)sizeof(struct outcome)) == NULL) {
        tally_destroy(a, t);
        return NULL;
    }
    t->tag = tag;
    t->awaited_n = t->audience->n;
    t->reviewed_version = t->audience->version;
    t->review_at = a->now_ms + REVIEW_MS;
    t->remind_ms = hs_min(REMINDER_MS, pause_max_ms(timeout_ms));
    t->remind_at = a->now_ms + t->remind_ms;
    for (uint32_t i = 0; i < t->audience->n; i++) {
        const struct hs_ask_member *m = &audience_at(t->audience, i)->member;
        tally_outcome(t, i)->process = m->process;
        if (m->is_restarting)
            give_up(t, tally_outcome(t, i), HS_MISSING_RESTARTED);
        else if (m->lacks_asks)
            give_up(t, tally_outcome(t, i), HS_MISSING_UNSUPPORTED);
    }
    return t;
}

/* `t` may be NULL. */
void tally_destroy(struct hs_asks *a, struct tally *t)
{
    if (t == NULL)
        return;
    audience_drop(a, t->audience);
    values_free(a, &t->values);
    buffer_free(a, &t->outcomes);
    buffer_free(a, &t->counts);
    buffer_free(a, &t->mentions);
    hs_free(t);
}

static void count_reply(struct hs_asks *a, struct tally *t, uint32_t member,
                        const struct hs_ask_value *value)
{
    /* A new value must find its count. */
    bool has_count = t->counts.n / sizeof(uint64_t) > values_count(&t->values) ||
                     buffer_extend(a, &t->counts, sizeof(uint64_t)) != NULL;
    uint16_t place =
        has_count ? values_intern(a, &t->values, value, HS_ASK_RESULT_BYTES_MAX) : NO_VALUE;
    struct mention *m = NULL;

    if (place != NO_VALUE)
        ++*tally_count(t, place);
    if (place != NO_VALUE && t->mentions.n / sizeof(*m) < HS_ASK_RESULT_NAMES_MAX)
        m = buffer_extend(a, &t->mentions, sizeof(*m));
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
    uint32_t place = audience_find(t->audience, item->key);

    if (place == HS_NIL)
        return;
    struct outcome *o = tally_outcome(t, place);

    /* While items arrive, the fleet may only be busy, and a reminder would add to its load. */
    if (ask->round == 0)
        t->remind_at = hs_min(a->now_ms + t->remind_ms, ask->ends_at - ask->mark.timeout_ms +
                                                            pause_max_ms(ask->mark.timeout_ms));
    if (o->process != 0 && item->process != o->process) {
        give_up(t, o, HS_MISSING_RESTARTED);
        return;
    }
    if (item->value == HS_ASK_SKIPPED) {
        give_up(t, o, HS_MISSING_SKIPPED);
    } else if (value == NULL && !o->is_confirmed) {
        o->is_confirmed = true;
        o->process = item->process;
        o->subscribers_n = item->number;
    } else if (value != NULL && item->number == o->replies_n && o->replies_n < o->subscribers_n) {
        o->replies_n++;
        count_reply(a, t, place, value);
    }
    if (o->is_confirmed && (!ask->mark.wants_replies || o->replies_n == o->subscribers_n))
        settle(t, o);
}

/* Stops waiting for the members whose process has gone. */
static void review(struct hs_asks *a, struct tally *t)
{
    uint64_t version = hs_core_version(a->conf.core);

    t->review_at = a->now_ms + REVIEW_MS;
    for (uint32_t i = 0; version != t->reviewed_version && i < t->audience->n; i++) {
        struct outcome *o = tally_outcome(t, i);
        if (o->is_settled)
            continue;
        struct hs_ask_member m =
            hs_core_member_with(a->conf.core, &audience_at(t->audience, i)->member.id);

        if (m.presence != HS_PRESENCE_UP)
            give_up(t, o, m.presence == HS_PRESENCE_LEFT ? HS_MISSING_LEFT : HS_MISSING_FAILED);
        else if (m.is_restarting || (m.process != 0 && o->process != 0 && m.process != o->process))
            give_up(t, o, HS_MISSING_RESTARTED);
        else if (m.lacks_asks)
            give_up(t, o, HS_MISSING_UNSUPPORTED);
    }
    t->reviewed_version = version;
}

static void remind(struct hs_asks *a, struct ask *ask)
{
    struct tally *t = ask->tally;
    uint8_t frame[HS_ASK_REMINDER_LEN] = {0};

    for (uint32_t i = 0; i < t->audience->n; i++)
        if (!tally_outcome(t, i)->is_settled)
            hs_wire_ask_want(frame + HS_ASK_HDR_LEN, audience_at(t->audience, i)->key);
    hs_wire_finish_ask(
        frame, &(struct hs_ask_header){.id = ask->id, .round = ++ask->round, .is_reminder = true},
        sizeof(frame));
    relay_remind(a, frame, UINT32_MAX);
    a->counts.reminders++;
    t->remind_ms = hs_min(2 * t->remind_ms, pause_max_ms(ask->mark.timeout_ms));
    t->remind_at = a->now_ms + t->remind_ms;
}

/* Returns when the tally next has work. */
int64_t tally_advance(struct hs_asks *a, struct ask *ask)
{
    struct tally *t = ask->tally;
    int64_t quiet_at = ask->ends_at - ask->mark.timeout_ms / QUIET_PART;

    ask->id.incarnation = hs_core_own_incarnation(a->conf.core, &ask->id);
    if (a->now_ms >= hs_min(t->review_at, ask->ends_at))
        review(a, t);
    if (t->awaited_n > 0 && a->now_ms >= t->remind_at && a->now_ms < quiet_at)
        remind(a, ask);
    return hs_min(hs_min(t->review_at, ask->ends_at),
                  hs_max(t->remind_at, a->now_ms) < quiet_at ? t->remind_at : INT64_MAX);
}
