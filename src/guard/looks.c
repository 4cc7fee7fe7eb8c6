/* looks.c - the evidence about a suspect: has its process ended?
 *
 * Three things say so together. A connection on which nothing is ever sent ended: it
 * outlives a firewall that resets what is sent, but not the process. New ones to both
 * ports are refused, twice. And no replica that answers has its link to it.
 *
 * If nothing answers any more instead of refusing, a replica has to say that its link
 * ended. Silence alone counts only if an operator has said after how long, or if a script
 * of theirs says that the host is off. Whoever accepts a connection is busy, not dead.
 */
#include "guard_int.h"

/* How often a suspect is tried, by the age of the look. */
static const struct {
    int64_t until_ms, pause_ms;
} paces[] = {{GUARD_CLOSING_MS, 2}, {300, 10}, {GUARD_LOOK_MS, 100}, {INT64_MAX, 1000}};

/* It lives, whatever ended. That is known of one that came back empty. */
static void lives(struct hs_guard *g, hs_ix ix)
{
    struct node *n = &g->nodes[ix];
    if (n->look.is_empty)
        return;
    if (n->look.ended != 0 || n->look.known != 0)
        n->back = g->now;
    if (n->look.known != 0)
        guard_note(g, HS_GUARD_NOTE_BACK, ix, HS_GUARD_IS_ALIVE);
    n->dead_told = false;
    n->alive = g->now;
    guard_clear(g, ix);
}

static void count(uint8_t *n)
{
    *n = (uint8_t)(*n + (*n < UINT8_MAX));
}

static void tried(struct hs_guard *g, hs_ix ix, bool bus, enum hs_guard_tried how)
{
    struct node *n = guard_node(g, ix, HS_GUARD_MASTER);
    if (n == NULL || (how == HS_GUARD_ACCEPTED && n->suspect == HS_NIL))
        return;
    guard_suspect(g, ix);
    struct look *l = &n->look;
    if (how == HS_GUARD_REFUSED) {
        count(&l->refused[bus]);
        l->unanswered[bus] = 0;
        l->accepted = 0;
    } else if (how == HS_GUARD_ACCEPTED) {
        memset(l->refused, 0, sizeof(l->refused));
        memset(l->unanswered, 0, sizeof(l->unanswered));
        l->accepted = l->accepted != 0 ? l->accepted : g->now;
        if (g->now - l->accepted >= GUARD_ACCEPTS_MS)
            lives(g, ix);
    } else {
        count(&l->unanswered[bus]);
        l->refused[bus] = 0;
        l->accepted = 0;
    }
}

static void answered(struct hs_guard *g, hs_ix ix)
{
    struct node *n = &g->nodes[ix];
    if (n->answered == 0)
        n->back = g->now;
    n->answered = g->now;
    if (g->now >= g->stalled) /* or else it was said who knows when */
        n->heard = g->now;
    n->is_quiet = false;
    n->crashed_at = 0;
    /* What was in a socket when the process ended is read before its end is. */
    if (n->suspect != HS_NIL && n->look.ended == 0)
        lives(g, ix);
}

static void ended(struct hs_guard *g, hs_ix ix)
{
    struct node *n = guard_node(g, ix, HS_GUARD_MASTER);
    if (n == NULL)
        return;
    if (n->look.is_empty) { /* it may be dead again: what it said is to be said anew */
        guard_clear(g, ix);
        n->data_at = 0;
    }
    guard_suspect(g, ix);
    n->gone = n->cut = n->look.ended = g->ended = g->now;
    if (g->now >= g->stalled) /* it has lived until now, whether it answered or not */
        n->heard = g->now;
    g->ping_now = true;
    n->look.try_at = 0;
    guard_suspect_empty(g, ix); /* its child may have kept the connection until it was back */
}

void guard_look_event(struct hs_guard *g, const struct hs_guard_event *e)
{
    HS_ASSERT(e->node < g->nodes_n);
    struct node *n = &g->nodes[e->node];
    switch (e->type) {
    case HS_GUARD_EV_STANDS:
        n->cut = 0;
        n->dead_told = false;
        if (n->suspect != HS_NIL)
            lives(g, e->node);
        break;
    case HS_GUARD_EV_ENDED:
        ended(g, e->node);
        break;
    case HS_GUARD_EV_LOST:
        if (n->look.is_empty)
            ended(g, e->node);
        guard_suspect(g, e->node);
        guard_peer_lost(g, e->node);
        n->answered = 0;
        break;
    case HS_GUARD_EV_TRIED:
        tried(g, e->node, e->bus, e->tried);
        break;
    case HS_GUARD_EV_INFO:
        guard_informed(g, e->node, e->info);
        n->denied = false;
        answered(g, e->node);
        guard_suspect_empty(g, e->node);
        if (e->info->up_s * 1000 >= GUARD_VOTER_MS)
            n->back = 0;
        break;
    case HS_GUARD_EV_DENIED:
        n->denied = true;
        answered(g, e->node);
        break;
    case HS_GUARD_EV_QUIET:
        n->is_quiet = true;
        if (!n->is_failed) /* or else it is the servers' affair already */
            guard_suspect(g, e->node);
        break;
    case HS_GUARD_EV_FENCED:
        n->look.is_off = e->ok && n->suspect != HS_NIL;
        break;
    default:
        answered(g, e->node);
    }
}

/* What replicas say that were asked since the connection ended, or the silence began. */
enum word { WORD_MISSING, WORD_NONE, WORD_DOWN, WORD_UP };

static enum word replicas_word(const struct hs_guard *g, const struct node *n)
{
    const struct look *l = &n->look;
    int64_t from = l->ended != 0 ? l->ended : l->since;
    enum word word = WORD_NONE;
    for (hs_ix ix = n->replicas; ix != HS_NIL; ix = g->nodes[ix].next_replica) {
        const struct node *r = &g->nodes[ix];
        bool fresh = r->info_at >= from && r->info_at != 0;
        if (r->denied || guard_has_moved(g, r) ||
            (!fresh && (r->answered == 0 || g->now - from >= GUARD_ANSWER_MS)))
            continue;
        if (!fresh)
            return WORD_MISSING;
        /* On a silent connection its link stays up: what counts is what it hears. */
        bool hears = l->ended != 0 || r->info.heard_s < 0 ||
                     r->info_at - (r->info.heard_s + 1) * 1000 > l->since;
        if (r->info.is_replica && r->info.link_up && hears)
            return WORD_UP;
        word = WORD_DOWN;
    }
    return word;
}

static bool both(const uint8_t a[2], const uint8_t b[2])
{
    return (a[0] >= GUARD_REFUSALS || b[0] >= GUARD_REFUSALS) &&
           (a[1] >= GUARD_REFUSALS || b[1] >= GUARD_REFUSALS);
}

bool guard_is_silent(const struct hs_guard *g, hs_ix master)
{
    const struct look *l = &g->nodes[master].look;
    return both(l->unanswered, l->unanswered);
}

static bool has_ended(const struct hs_guard *g, const struct node *n)
{
    const struct look *l = &n->look;
    enum word word = replicas_word(g, n);
    if (word == WORD_MISSING || word == WORD_UP || !both(l->refused, l->unanswered))
        return false;
    if (l->ended != 0)
        return word == WORD_DOWN || both(l->refused, l->refused);
    return l->is_off || (g->conf.silent_after_ms != 0 && both(l->unanswered, l->unanswered) &&
                         g->now - l->since >= g->conf.silent_after_ms);
}

static int64_t try_pause(const struct hs_guard *g, const struct look *l)
{
    int64_t age = g->now - later(l->since, l->ended);
    uint32_t i = 0;
    /* A process that ends accepts for some ms more; one that lives need not be hurried. */
    if (l->accepted != 0 && (l->ended == 0 || g->now - l->accepted >= GUARD_CLOSING_MS))
        return GUARD_ACCEPTS_MS / 4;
    while (age >= paces[i].until_ms)
        i++;
    return paces[i].pause_ms;
}

static void try(struct hs_guard *g, hs_ix ix)
{
    struct node *n = &g->nodes[ix];
    guard_act(g, HS_GUARD_ACT_TRY, ix);
    if (n->reborn != 0 && has_room(g, 1))
        guard_act(g, HS_GUARD_ACT_DATA, ix);
    for (hs_ix r = n->replicas; r != HS_NIL && has_room(g, 1); r = g->nodes[r].next_replica)
        guard_act(g, HS_GUARD_ACT_INFO, r);
    n->look.try_at = g->now + try_pause(g, &n->look);
}

/* Silence is looked at for as long as somebody may say what it means. */
static int64_t look_ms(const struct hs_guard *g, const struct look *l)
{
    bool silent = l->ended == 0 && both(l->unanswered, l->unanswered);
    int64_t most = g->conf.has_fence ? g->conf.node_timeout_ms : g->conf.silent_after_ms;
    return silent ? later(GUARD_LOOK_MS, most + GUARD_LOOK_MS) : GUARD_LOOK_MS;
}

static void ask_for_data(struct hs_guard *g, hs_ix ix)
{
    struct node *n = &g->nodes[ix];
    guard_act(g, HS_GUARD_ACT_DATA, ix);
    for (hs_ix r = n->replicas; r != HS_NIL && has_room(g, 1); r = g->nodes[r].next_replica)
        guard_act(g, HS_GUARD_ACT_DATA, r);
    n->look.try_at = g->now + try_pause(g, &n->look);
}

/* The same of one that is back without its data. */
static bool look_at_empty(struct hs_guard *g, hs_ix ix)
{
    struct node *n = &g->nodes[ix];
    struct look *l = &n->look;
    enum back back = guard_back(g, n);
    if (g->turn.stage == TURN_ORDERED && g->turn.master == ix)
        return true;
    if (back == BACK_EMPTY && l->checked == 0 && g->now >= g->stalled) {
        l->checked = g->now;
        if (l->known == 0) {
            l->known = g->now;
            guard_note(g, HS_GUARD_NOTE_EMPTY, ix, HS_GUARD_FREE);
        }
    }
    bool over =
        g->now - (l->checked == 0 ? l->ended + GUARD_LOOK_MS : n->reborn + GUARD_EMPTY_MS) > 0;
    if (back == BACK_WELL || over) {
        /* It was written to, or its replica has copied nothing; or another guard was faster. */
        if (l->known != 0 && !n->info.is_replica)
            guard_note(g, HS_GUARD_NOTE_HELD, ix,
                       n->info.keys > 0 ? HS_GUARD_IS_ALIVE : HS_GUARD_SYNCING);
        n->reborn = 0;
        guard_clear(g, ix);
        return false;
    }
    if (g->now >= l->try_at && has_room(g, 1))
        ask_for_data(g, ix);
    g->due = sooner(g->due, l->try_at);
    return true;
}

/* False if it is none any more. */
static bool look_at(struct hs_guard *g, hs_ix ix)
{
    struct node *n = &g->nodes[ix];
    struct look *l = &n->look;
    if (l->is_empty)
        return look_at_empty(g, ix);
    if (l->checked == 0 && g->now >= g->stalled && has_ended(g, n)) {
        l->checked = g->now;
        if (l->known == 0) {
            l->known = g->now;
            if (!n->dead_told) /* after it was replaced its ports refuse, too */
                guard_note(g, HS_GUARD_NOTE_DEAD, ix, HS_GUARD_FREE);
            n->dead_told = true;
            n->crashed_at = n->crashed_at != 0 ? n->crashed_at : l->since;
        }
    }
    /* What is not known by now is for the servers. */
    if (l->checked == 0 && g->now - later(later(l->since, l->ended), l->renewed) > look_ms(g, l)) {
        if (l->ended != 0)
            guard_note(g, HS_GUARD_NOTE_HELD, ix, HS_GUARD_UNSURE);
        guard_clear(g, ix);
        return false;
    }
    if (both(l->unanswered, l->unanswered) && replicas_word(g, n) != WORD_UP)
        guard_fence(g, ix);
    if (g->now >= l->try_at && has_room(g, 1))
        try(g, ix);
    g->due = sooner(g->due, l->try_at);
    return true;
}

void guard_look(struct hs_guard *g)
{
    for (uint32_t i = 0; i < g->suspects_n;)
        i += look_at(g, g->suspects[i]);
}

/* All is to be shown again, but what led here stays known. */
static void look_again(struct hs_guard *g, struct look *l)
{
    memset(l->refused, 0, sizeof(l->refused));
    memset(l->unanswered, 0, sizeof(l->unanswered));
    l->ended = l->ended != 0 ? g->now : 0;
    l->checked = l->try_at = 0;
    l->renewed = g->now;
}

bool guard_is_dead(struct hs_guard *g, hs_ix ix)
{
    struct look *l = &g->nodes[ix].look;
    int64_t fresh_ms = l->ended == 0 ? GUARD_SILENT_MS : GUARD_FRESH_MS;
    if (l->checked != 0 && g->now - l->checked > fresh_ms)
        look_again(g, l);
    if (l->checked == 0)
        g->due = sooner(g->due, g->now + 1);
    return l->checked != 0;
}

void guard_forget_looks(struct hs_guard *g)
{
    for (uint32_t i = 0; i < g->suspects_n; i++)
        look_again(g, &g->nodes[g->suspects[i]].look);
}
