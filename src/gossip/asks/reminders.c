/* reminders.c - decides when the asker floods a reminder.
 *
 * A reminder only helps if an item was lost. A frozen member or a silent subscriber looks the same,
 * and delays every open ask. All asks therefore share one backoff for each member, and one ask's
 * reminder is the probe for the others. The others get their reminders once a probe reveals a loss.
 *
 * The price: while many asks await a silent subscriber, the probes can miss a single lost reply of
 * the same member, which is then listed in `unanswered`. The asker sends no reminder for its own
 * subscribers.
 */
#include "asks_int.h"

enum {
    REMINDER_MS = 250, /* the first pause; a tree repairs the loss of a relay within this time */
    REPLY_MS = 1000,   /* the first pause for a reply, which is far more often slow than lost */
    PAUSE_PART =
        4, /* no pause is longer than this part of the timeout, or twice that for replies */
    DOUBLINGS_MAX = 8, /* enough for the longest timeout */
    PROBE_MS = 100,    /* between two probes, however many members are awaited */
    /* No reminder is sent in this last part of the timeout, in which a member with a fast clock
     * may already have dropped the ask. */
    QUIET_PART = 8,
};

static int64_t pause_max_ms(uint16_t timeout_ms)
{
    return hs_max(timeout_ms / PAUSE_PART, 1);
}

void reminders_start(const struct hs_asks *a, struct tally *t, uint16_t timeout_ms)
{
    t->reminded_at = a->now_ms;
    t->remind_ms = hs_min(REMINDER_MS, pause_max_ms(timeout_ms));
    t->remind_at = a->now_ms + t->remind_ms;
}

static bool is_confirmed(const struct tally *t, uint32_t place)
{
    return (t->outcomes.p[place] & OUTCOME_CONFIRMED) != 0;
}

static uint32_t items_of(const struct tally *t, uint32_t place)
{
    return is_confirmed(t, place) +
           (t->progress.n > 0 ? (uint32_t)tally_progress(t, place)->replies_n : 0);
}

static void note_loss(struct hs_asks *a, struct listener *l)
{
    l->lost_at = a->now_ms;
    a->losses_n++;
}

static void read_notice(struct hs_asks *a, const struct tally *t, const struct hs_ask_item *item)
{
    uint32_t place = audience_find(t, ~item->key);

    if (place == HS_NIL)
        return;
    if (item->number > items_of(t, place) && (t->outcomes.p[place] & OUTCOME_SETTLED) == 0)
        note_loss(a, audience_at(t->audience, place));
}

/* Call before the tally counts an item that has arrived in a report of this round. */
void reminders_read(struct hs_asks *a, struct ask *ask, const struct hs_ask_item *item,
                    uint8_t round)
{
    struct tally *t = ask->tally;
    uint32_t place = audience_find(t, item->key);
    bool is_reply = item->value < HS_ASK_SKIPPED;

    if (place == HS_NIL) {
        read_notice(a, t, item);
        return;
    }
    /* While items arrive, the fleet may only be busy, and a reminder would add to its load. */
    if (ask->round == 0)
        t->remind_at = hs_min(a->now_ms + t->remind_ms,
                              ask_started_at(ask) + pause_max_ms(ask->mark.timeout_ms));
    if ((t->outcomes.p[place] & OUTCOME_SETTLED) != 0 ||
        items_of(t, place) != (is_reply ? item->number + 1ULL : 0))
        return;
    struct listener *l = audience_at(t->audience, place);

    if (!is_reply ||
        (t->progress.n > 0 && item->number + 1 == tally_progress(t, place)->subscribers_n))
        l->backoffs[is_reply].reminders_n = 0;
    if (round > 0 && item->value == HS_ASK_SKIPPED)
        note_loss(a, l);
}

/* When this ask may probe for the member. */
static int64_t probe_at(const struct ask *ask, uint32_t place)
{
    bool owes_replies = is_confirmed(ask->tally, place);
    const struct backoff *b = &audience_at(ask->tally->audience, place)->backoffs[owes_replies];
    int64_t max_ms = pause_max_ms(ask->mark.timeout_ms);

    if (!owes_replies)
        return b->reminded_at + hs_min(REMINDER_MS << b->reminders_n, max_ms);
    return hs_max(b->reminded_at + hs_min(REPLY_MS << b->reminders_n, 2 * max_ms),
                  ask_started_at(ask) + hs_min(REPLY_MS, max_ms));
}

/* Whether the ask may send a reminder now. If not, sets the time of the next attempt. */
static bool claim_reminder(struct hs_asks *a, const struct ask *ask)
{
    struct tally *t = ask->tally;
    uint64_t own_key = hs_core_own_item(a->conf.core).key;
    int64_t at = INT64_MAX;

    if (a->now_ms < t->backoff_until && t->losses_n == a->losses_n)
        return false;
    for (uint32_t i = tally_next_awaited(t, 0); i != HS_NIL; i = tally_next_awaited(t, i + 1)) {
        const struct listener *l = audience_at(t->audience, i);
        if (l->lost_at > t->reminded_at)
            return true;
        at = l->key == own_key ? at : hs_min(at, probe_at(ask, i));
    }
    t->losses_n = a->losses_n;
    t->backoff_until = hs_max(at, a->probed_at + hs_min(PROBE_MS, t->remind_ms));
    if (a->now_ms < t->backoff_until)
        return false;
    a->probed_at = a->now_ms;
    return true;
}

static void remind(struct hs_asks *a, struct ask *ask)
{
    struct tally *t = ask->tally;
    uint8_t frame[HS_ASK_REMINDER_LEN] = {0};

    for (uint32_t i = tally_next_awaited(t, 0); i != HS_NIL; i = tally_next_awaited(t, i + 1)) {
        struct listener *l = audience_at(t->audience, i);
        struct backoff *b = &l->backoffs[is_confirmed(t, i)];
        *b = (struct backoff){a->now_ms, (uint8_t)hs_min(b->reminders_n + 1, DOUBLINGS_MAX)};
        hs_wire_ask_want(frame + HS_ASK_HDR_LEN, l->key);
    }
    hs_wire_finish_ask(
        frame, &(struct hs_ask_header){.id = ask->id, .round = ++ask->round, .is_reminder = true},
        sizeof(frame));
    relay_remind(a, frame, UINT32_MAX);
    a->counts.reminders++;
    t->reminded_at = t->backoff_until = a->now_ms;
    t->remind_ms = hs_min(2 * t->remind_ms, pause_max_ms(ask->mark.timeout_ms));
    t->remind_at = a->now_ms + t->remind_ms;
}

/* Returns when the next reminder may be due. */
int64_t reminders_advance(struct hs_asks *a, struct ask *ask)
{
    const struct tally *t = ask->tally;
    int64_t quiet_at = ask->ends_at - ask->mark.timeout_ms / QUIET_PART;

    if (t->awaited_n == 0 || a->now_ms >= quiet_at)
        return INT64_MAX;
    if (a->now_ms >= t->remind_at && claim_reminder(a, ask))
        remind(a, ask);
    return hs_max(t->remind_at, t->backoff_until);
}
