/* gaps.c - the checker of "delivered or reported" in a fleet whose publishers crash.
 *
 * A subscriber must get each message that was acknowledged after it had connected, or a count of
 * that message, or a later report of a possible loss. An earlier report excuses nothing, because
 * the subscriber has filled its cache again since.
 */
#include "sim_int.h"

#include <hearsay/core_asks.h>

/* HS_NIL stands for all publishers. */
static void excuse(struct hs_sim *s, uint32_t i, uint32_t publisher)
{
    for (uint32_t from = 0; from < s->n; from++) {
        struct publisher *p = &s->nodes[from].publisher;
        if (p->receipts == NULL || (publisher != HS_NIL && from != publisher))
            continue;
        p->receipts[i].excused = p->last;
        p->receipts[i].later_n = 0;
    }
}

void gaps_turn(struct hs_sim *s, uint32_t i)
{
    struct listener *l = &s->nodes[i].listener;

    if (l->is_connected || !hs_core_knows_audience(s->nodes[i].core))
        return;
    l->is_connected = true;
    excuse(s, i, HS_NIL);
}

/* Among clones, an ID does not name one host. */
void gaps_reported(struct hs_sim *s, uint32_t i, const struct hs_act_missed *m)
{
    struct listener *l = &s->nodes[i].listener;
    bool is_named = m->publisher.hex[0] != '\0' && !s->has_clones;

    if (!l->is_connected)
        return;
    l->alarms_n++;
    l->counted_n += m->messages_n;
    if (m->messages_n == 0)
        excuse(s, i, is_named ? fleet_id_of(s, &m->publisher)->node : HS_NIL);
}

static bool is_informed(const struct hs_sim *s, uint32_t i, char *why, size_t n)
{
    uint64_t lacking_n = 0;

    snprintf(why, n, "node %u has no member list", i);
    for (uint32_t from = 0; from < s->n && s->nodes[i].listener.is_connected; from++) {
        const struct publisher *p = &s->nodes[from].publisher;
        if (p->receipts == NULL || from == i)
            continue;
        uint32_t missing_n = p->last - p->receipts[i].excused - p->receipts[i].later_n;
        lacking_n += missing_n;
        if (lacking_n > s->nodes[i].listener.counted_n) {
            return hs_refuse(why, n,
                             "node %u lacks %u messages of node %u, and has not reported them", i,
                             missing_n, from);
        }
    }
    return s->nodes[i].listener.is_connected;
}

static bool is_quiet(const struct hs_sim *s, uint32_t i, char *why, size_t n)
{
    snprintf(why, n, "node %u has raised a false alarm", i);
    return s->nodes[i].listener.alarms_n == 0;
}

static bool knows_its_reach(struct hs_sim *s, uint32_t i, bool is_cut_off, char *why, size_t n)
{
    snprintf(why, n, "node %u %s that it is cut off", i, is_cut_off ? "does not know" : "believes");
    return hs_rights_of(view_of(s, i)->standing).is_apart == is_cut_off;
}

static bool has_right_closes(const struct hs_sim *s, uint32_t i, bool is_due, char *why, size_t n)
{
    snprintf(why, n, "node %u has %s its subscribers", i, is_due ? "not closed" : "closed");
    return s->nodes[i].listener.was_closed == is_due;
}

/* "informed to SET", "no alarms", "cut-off SET", "no cut-offs", "closes SET" and "no closes". */
bool gaps_hold(struct hs_sim *s, const struct words *w, bool *known, char *why, size_t n)
{
    bool asks_losses = is(w->w[0], "informed"), asks_alarms = is(w->w[1], "alarms");
    bool asks_closes = is(w->w[0], "closes") || is(w->w[1], "closes");
    uint32_t set_at = asks_losses ? 2 : is(w->w[0], "cut-off") || is(w->w[0], "closes") ? 1 : 0;
    uint8_t *set = must(hs_alloc(s->n));
    bool holds = true;

    *known = s->opts.reap_after_ms != 0 &&
             (set_at > 0 ? sets_read(s, w->w + set_at, w->n - set_at, set)
                         : asks_alarms || asks_closes || is(w->w[1], "cut-offs"));
    for (uint32_t i = 0; *known && holds && i < s->n; i++)
        if (asks_alarms)
            holds = is_quiet(s, i, why, n);
        else if (asks_closes)
            holds = has_right_closes(s, i, set[i] != 0, why, n);
        else if (s->nodes[i].running && asks_losses)
            holds = set[i] == 0 || is_informed(s, i, why, n);
        else if (s->nodes[i].running)
            holds = knows_its_reach(s, i, set[i] != 0, why, n);
    hs_free(set);
    return *known && holds;
}
