/* moves.c - an operator's tool that moves slots: redis-cli's reshard, and its fix.
 *
 * A slot after the other goes by SETSLOT: IMPORTING at the target, MIGRATING at the source;
 * time passes, as if keys were copied; then NODE at the target, the source and all other
 * masters. Each order waits for the answer to the one before it. If one is refused, or its
 * node dies, the tool breaks off and leaves the slot as it is. The tool is one process: what
 * begins breaks off what is under way.
 */
#include "sim_int.h"

#define ROUND_TRIP_US (1 * MS) /* from an order to its answer, if that waits for nothing */

/* An event's number is the token of its time: those of a tool that broke off are nobody's. */
static void again(struct hs_sim *s, int64_t after_us)
{
    uint32_t ev = event_take(s, EV_MOVE, HS_NIL);

    event_at(s, ev)->number = s->mover.token;
    event_push(s, ev, s->now + after_us);
}

static void begin(struct hs_sim *s, struct mover m)
{
    m.token = (s->mover.token < MOVE_TOKEN_MIN ? MOVE_TOKEN_MIN : s->mover.token) + 1;
    m.asked = HS_NIL;
    s->mover = m;
    again(s, 0);
}

/* Who says that a slot is its own; HS_NIL if nobody does. */
static uint32_t owner_of(struct hs_sim *s, uint32_t slot)
{
    for (uint32_t i = 0; i < s->n; i++)
        if (s->nodes[i].running && view_of(s, i)->owner[slot] == 0)
            return i;
    return HS_NIL;
}

/* ---- orders ---- */

static void order(struct hs_sim *s, uint32_t to, enum hs_cmd_type type, uint32_t about)
{
    struct mover *m = &s->mover;
    struct node *n = &s->nodes[to];
    struct hs_cmd cmd = {
        .type = type, .setslot.slot = (uint16_t)m->slot, .setslot.id = s->nodes[about].id};

    if (!n->running)
        return; /* no connection: it breaks off */
    if (n->paused_until > s->now) {
        again(s, n->paused_until - s->now);
        return;
    }
    cmd.token = ++m->token;
    m->asked = to;
    m->asked_life = n->life;
    if (m->step == MOVE_GIVE) {
        uint32_t *perhaps = &s->given[m->slot].perhaps;
        m->shard = races_shard(s, &view_of(s, to)->nodes[0]);
        races_slot_given(s, m->slot, m->source, to);
        *perhaps = *perhaps == 0 || *perhaps == m->shard ? m->shard : HS_NIL;
    }
    again(s, ROUND_TRIP_US);
    world_step(s, to, &(struct hs_event){.type = HS_EV_COMMAND, .cmd = &cmd});
}

/* A source whose last slot it was follows the target by then, and redis-cli knows that. */
static bool is_good(const struct mover *m, enum hs_cmd_err err)
{
    return err == HS_CMD_OK || (m->step == MOVE_LET_GO && err == HS_CMD_ERR_NOT_MASTER);
}

static const char *word_of(uint32_t step)
{
    return step == MOVE_IMPORT    ? "importing"
           : step == MOVE_MIGRATE ? "migrating"
           : step == MOVE_CLOSE   ? "stable"
                                  : "node";
}

/* True if the last order was carried out; the tool is at its next step then. */
static bool answered(struct hs_sim *s, struct mover *m)
{
    enum hs_cmd_err err = (enum hs_cmd_err)s->nodes[m->asked].answer.err;
    char text[64];

    snprintf(text, sizeof(text), "node %u answers %d to setslot %u %s", m->asked, (int)err, m->slot,
             word_of(m->step));
    trace_step(s, text);
    m->asked = HS_NIL;
    if (!is_good(m, err))
        return false;
    if (m->step == MOVE_GIVE)
        s->given[m->slot] =
            (struct given){.to = m->shard, .has_raced = s->given[m->slot].has_raced};
    if (m->step == MOVE_CLOSE)
        m->source = HS_NIL; /* it is told as all others */
    m->step = m->step == MOVE_CLOSE ? MOVE_TELL : m->step + 1;
    return true;
}

/* ---- slots ---- */

/* The next slot of a reshard that is not there yet. */
static bool next_to_move(struct hs_sim *s, struct mover *m)
{
    while (m->next <= m->last && (m->source = owner_of(s, m->next)) == m->target)
        m->next++;
    m->slot = m->next++;
    m->step = MOVE_IMPORT;
    return m->slot <= m->last && m->source != HS_NIL;
}

/* The first slot that is open somewhere; HS_SLOTS if none is. */
static uint32_t first_open(struct hs_sim *s, uint32_t *migrating, uint32_t *importing)
{
    uint32_t first = HS_SLOTS;

    for (uint32_t k = 0; k < 2 * s->n; k++) {
        bool source = k % 2 == 0;
        const struct hs_topo *t = s->nodes[k / 2].running ? view_of(s, k / 2) : NULL;
        if (t == NULL || (source ? t->migrating_n : t->importing_n) == 0)
            continue;
        uint32_t slot = (source ? t->migrating : t->importing)[0].slot;
        if (slot < first)
            *migrating = *importing = HS_NIL;
        if (slot <= first)
            *(source ? migrating : importing) = k / 2;
        first = slot < first ? slot : first;
    }
    return first;
}

/* What is open at both ends is moved; else it is closed, and if that was at the target, all
 * are told whose it is. */
static bool next_to_fix(struct hs_sim *s, struct mover *m)
{
    uint32_t migrating = HS_NIL, importing = HS_NIL;

    m->slot = first_open(s, &migrating, &importing);
    if (m->slot == HS_SLOTS)
        return false;
    if (migrating != HS_NIL && importing != HS_NIL) {
        m->step = MOVE_IMPORT;
        m->source = migrating;
        m->target = importing;
    } else {
        m->step = MOVE_CLOSE;
        m->source = migrating != HS_NIL ? migrating : importing;
        m->target = importing != HS_NIL ? owner_of(s, m->slot) : HS_NIL;
    }
    return true;
}

/* Tells the next master that is neither of the two; false if all know. */
static bool tell_next(struct hs_sim *s, struct mover *m)
{
    for (uint32_t i = m->step - MOVE_TELL; m->target != HS_NIL && i < s->n; i++) {
        if (i != m->source && i != m->target && s->nodes[i].running && view_is_master(s, i)) {
            m->step = MOVE_TELL + i;
            order(s, i, HS_CMD_SETSLOT_NODE, m->target);
            return true;
        }
    }
    return false;
}

void moves_next(struct hs_sim *s, uint64_t token)
{
    struct mover *m = &s->mover;

    if (token != m->token)
        return;
    if (m->asked != HS_NIL) {
        const struct node *n = &s->nodes[m->asked];
        if (n->answer.token != m->token) {
            if (n->running && n->life == m->asked_life)
                again(s, ROUND_TRIP_US); /* it waits for its disk */
            return;
        }
        if (!answered(s, m))
            return;
    }
    switch (m->step) {
    case MOVE_NEXT:
        if (m->fixes ? next_to_fix(s, m) : next_to_move(s, m))
            again(s, 0);
        break;
    case MOVE_CLOSE:
        order(s, m->source, HS_CMD_SETSLOT_STABLE, m->source);
        break;
    case MOVE_IMPORT:
        order(s, m->target, HS_CMD_SETSLOT_IMPORTING, m->source);
        break;
    case MOVE_MIGRATE:
        order(s, m->source, HS_CMD_SETSLOT_MIGRATING, m->target);
        break;
    case MOVE_KEYS:
        m->step++;
        again(s, m->keys_us);
        break;
    case MOVE_GIVE:
        order(s, m->target, HS_CMD_SETSLOT_NODE, m->target);
        break;
    case MOVE_LET_GO:
        order(s, m->source, HS_CMD_SETSLOT_NODE, m->target);
        break;
    default:
        if (!tell_next(s, m)) {
            m->step = MOVE_NEXT;
            again(s, 0);
        }
        break;
    }
}

/* "reshard SLOTS to SET in TIME", "fix slots". Of several that are named the first gets them. */
bool moves_apply(struct hs_sim *s, const struct words *w, uint8_t *set)
{
    struct mover m = {.step = MOVE_NEXT, .fixes = is(w->w[0], "fix")};
    struct hs_slot_range range;
    int64_t us;

    if (m.fixes) {
        begin(s, m);
        return true;
    }
    if (w->n < 6 || !command_slots(w->w[1], &range) || !words_time(w->w[w->n - 1], &us) ||
        !sets_read(s, w->w + 3, w->n - 5, set))
        return false;
    while (m.target < s->n && set[m.target] == 0)
        m.target++;
    m.next = range.first;
    m.last = range.last;
    m.keys_us = us / (range.last - range.first + 1);
    s->checks.claims_off = true; /* a target takes an epoch without asking anybody */
    if (m.target < s->n)
        begin(s, m);
    return true;
}

/* "settled": no slot is open, and each is claimed by the shard that it was last given to. */
bool moves_settled(struct hs_sim *s, char *why, size_t n)
{
    uint32_t lost = races_lost_slot(s);

    if (lost != HS_NIL)
        return hs_refuse(why, n, "no node claims slot %u", lost);
    for (uint32_t i = 0; i < s->n; i++) {
        if (!s->nodes[i].running)
            continue;
        const struct hs_topo *t = view_of(s, i);
        uint32_t shard = races_shard(s, &t->nodes[0]);
        if (t->migrating_n + t->importing_n > 0) {
            return hs_refuse(why, n, "node %u has slot %u open", i,
                             (t->migrating_n > 0 ? t->migrating : t->importing)[0].slot);
        }
        for (uint32_t slot = 0; slot < HS_SLOTS; slot++) {
            const struct given *g = &s->given[slot];
            if (t->owner[slot] == 0 && !moves_may_own(g, shard)) {
                return hs_refuse(why, n,
                                 "node %u has slot %u, which was given to the shard of node %u", i,
                                 slot, g->to - 1);
            }
        }
    }
    return true;
}
