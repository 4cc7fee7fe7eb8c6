/* waits.c - checks that a publisher of small messages does not wait for seconds.
 *
 * Other members may restart, leave, crash or lose their links meanwhile. Any other fault, and any
 * large message, may slow a receiver, and so excuses all waits until some time after `heal`.
 */
#include "sim_int.h"

enum {
    WAIT_MAX_US = 1000000,
    /* A lost host closes no link, so it looks like a slow receiver for two seconds. */
    LOST_HOST_US = 2500000,
    CATCH_UP_US = 10000000, /* in which healed members fetch what they have missed */
};

static bool is_harmless(const char *verb)
{
    static const char *const verbs[] = {"trickle", "publish", "measure", "kill",  "unplug", "stop",
                                        "restart", "upgrade", "leave",   "break", "heal"};

    for (size_t k = 0; k < sizeof(verbs) / sizeof(verbs[0]); k++)
        if (is(verb, verbs[k]))
            return true;
    return false;
}

void waits_statement(struct hs_sim *s, const char *verb)
{
    struct waits *w = &s->waits;

    if (is(verb, "unplug"))
        w->lost_host_at = s->now;
    if (!is_harmless(verb))
        w->is_excused = true;
    if (!w->is_excused || !is(verb, "heal"))
        return;
    w->is_excused = false;
    w->checked_at = s->now + CATCH_UP_US;
    for (uint32_t i = 0; i < s->n; i++) /* `heal` ends no pause */
        w->checked_at = hs_max(w->checked_at, s->nodes[i].paused_until + CATCH_UP_US);
}

void waits_begin(struct hs_sim *s, uint32_t i)
{
    struct publisher *p = &s->nodes[i].publisher;

    if (p->held_at == 0)
        p->held_at = s->now;
}

static bool has_narrow_links(const struct hs_sim *s)
{
    return s->bottlenecks != NULL || s->opts.uplink_kb_s != 0;
}

void waits_check(struct hs_sim *s, uint32_t i)
{
    struct publisher *p = &s->nodes[i].publisher;
    const struct waits *w = &s->waits;

    if (p->held_at == 0)
        return;
    if (hs_core_may_publish(s->nodes[i].core, SMALL_LEN)) {
        p->held_at = 0;
        return;
    }
    int64_t since = hs_max(p->held_at, w->checked_at);

    if (w->lost_host_at != 0)
        since = hs_max(since, w->lost_host_at + LOST_HOST_US);
    if (!w->is_excused && !has_narrow_links(s) && s->now - since > WAIT_MAX_US)
        violation(s, i, "has held a small message for %d ms, although no member is slow",
                  (int)((s->now - p->held_at) / MS));
}
