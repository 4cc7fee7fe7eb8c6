/* recovery.c - checks that the load returns to normal, and that a fault has no second victim. */
#include "sim_int.h"

static int64_t used_us(const struct hs_sim *s)
{
    int64_t us = 0;

    for (uint32_t i = 0; i < s->n; i++)
        us += s->nodes[i].cpu.used_us;
    return us;
}

void recovery_start(struct hs_sim *s)
{
    struct recovery *r = &s->recovery;

    r->measured_at = s->now;
    r->used_us = used_us(s);
}

void recovery_note(struct hs_sim *s, uint32_t i, const struct hs_action *a)
{
    if (a->note.what == HS_NOTE_UNSTABLE && fleet_host_of(s, &a->note.id) == i)
        s->nodes[i].held_at = s->now;
    s->recovery.throttles_n += a->note.what == HS_NOTE_THROTTLED;
}

static bool were_never_held(const struct hs_sim *s, const uint8_t *set, char *why, size_t n)
{
    for (uint32_t i = 0; i < s->n; i++) {
        if (set[i] != 0 && s->nodes[i].held_at != 0) {
            return hs_refuse(why, n, "node %u held itself down at %lld ms", i,
                             (long long)(s->nodes[i].held_at / MS));
        }
    }
    return true;
}

/* "load below TIME", "no throttling" or "no holds [of SET]". `set` has room for every node. */
bool recovery_holds(struct hs_sim *s, const struct words *w, uint8_t *set, bool *known, char *why,
                    size_t n)
{
    const struct recovery *r = &s->recovery;
    int64_t limit_us;

    *known = true;
    if (is(w->w[0], "load") && words_time(w->w[2], &limit_us)) {
        int64_t us =
            (used_us(s) - r->used_us) * MS / s->n / hs_max((s->now - r->measured_at) / MS, 1);

        snprintf(why, n, "a node has used %lld us per second", (long long)us);
        return us > 0 && us < limit_us;
    }
    if (is(w->w[1], "throttling")) {
        snprintf(why, n, "members have exceeded their budgets %u times", r->throttles_n);
        return r->throttles_n == 0;
    }
    *known = is(w->w[1], "holds");
    if (*known && w->n == 2)
        memset(set, 1, s->n);
    else if (*known)
        *known = sets_read(s, w->w + 3, w->n - 3, set);
    return *known && were_never_held(s, set, why, n);
}
