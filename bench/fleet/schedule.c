/* schedule.c - draws the changes, and runs the timers of members that are down.
 *
 * Of ten changes, four are check results, two are tags, two are joins and one is a leave. The tenth
 * is a crash or a lost host. A change for which no member qualifies becomes a change of a tag.
 * With definitions, two registrations or deregistrations replace one check result and one tag.
 *
 * A member that is down is reaped after two node timeouts. A publisher changes only its tags.
 */
#include "schedule.h"

#include <stdlib.h>

#define NEVER INT64_MAX
/* Between two changes of one member, so that the target can show the first change. */
#define REST_NS INT64_C(1000000000)

enum {
    DRAWS_MAX = 16,
    FLAKY_PART = 25,    /* few instances fail, so that answers keep their size */
    FLAKY_PER_RATE = 4, /* enough members to let each one rest */
};

void schedule_set_rate(struct schedule *s, double rate)
{
    uint32_t places_n = s->roster->places_n, flaky_n = places_n / FLAKY_PART;

    s->rate = rate;
    flaky_n = (uint32_t)hs_max(flaky_n, (int64_t)(FLAKY_PER_RATE * rate));
    s->flaky_n = flaky_n < places_n ? flaky_n : places_n;
}

bool schedule_init(struct schedule *s, uint64_t seed)
{
    uint32_t places_n = s->roster->places_n;

    hs_prng_seed(&s->prng, seed + 1);
    schedule_set_rate(s, s->rate);
    s->queue = calloc(places_n, sizeof(*s->queue));
    for (uint32_t place = s->peers_n; s->queue != NULL && place < places_n; place++)
        s->queue[s->end++] = place;
    s->reap_at = s->crash_at = s->loss_at = s->end;
    return s->queue != NULL;
}

void schedule_fini(struct schedule *s)
{
    free(s->queue);
}

void schedule_start(struct schedule *s, int64_t now_ns, bool has_turnover)
{
    s->began_ns = s->rate > 0 ? now_ns : 0;
    s->planned_n = 0;
    s->has_turnover = has_turnover;
}

void schedule_stop(struct schedule *s)
{
    s->began_ns = 0;
}

static uint32_t place_at(const struct schedule *s, uint64_t at)
{
    return s->queue[at % s->roster->places_n];
}

static int64_t timer_ns(const struct schedule *s, uint64_t at, int64_t delay_ns)
{
    return at < s->end ? s->roster->members[place_at(s, at)].down_ns + delay_ns : NEVER;
}

static int64_t reap_ns(const struct schedule *s)
{
    return timer_ns(s, s->reap_at, s->roster->reap_after_ms * INT64_C(1000000));
}

static int64_t plan_ns(const struct schedule *s)
{
    return s->began_ns == 0 ? NEVER : s->began_ns + (int64_t)((double)s->planned_n * 1e9 / s->rate);
}

static int64_t sooner(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

int64_t schedule_due_ns(const struct schedule *s)
{
    return sooner(sooner(plan_ns(s), reap_ns(s)),
                  sooner(timer_ns(s, s->crash_at, s->crash_verdict_ns),
                         timer_ns(s, s->loss_at, s->loss_verdict_ns)));
}

bool schedule_has_verdicts(const struct schedule *s)
{
    return s->crash_at < s->end || s->loss_at < s->end;
}

static void depart(struct schedule *s, uint32_t place, enum fate fate, int64_t at_ns)
{
    roster_depart(s->roster, place, fate, at_ns);
    s->queue[s->end++ % s->roster->places_n] = place;
}

bool schedule_crash(struct schedule *s, uint32_t place, int64_t now_ns)
{
    const struct member *m = &s->roster->members[place];
    bool can_crash = m->fate == FATE_ALIVE && !m->is_relay;

    if (can_crash)
        depart(s, place, FATE_CRASHED, now_ns);
    return can_crash;
}

/* A living member below `bound` that has rested, or HS_NIL. */
static uint32_t draw_rested(struct schedule *s, uint32_t bound, int64_t at_ns)
{
    for (int i = 0; i < DRAWS_MAX; i++) {
        uint32_t place = hs_prng_below(&s->prng, bound);
        const struct member *m = &s->roster->members[place];
        if (m->fate == FATE_ALIVE && !m->is_relay &&
            (m->changed_ns == 0 || at_ns - m->changed_ns >= REST_NS))
            return place;
    }
    return HS_NIL;
}

/* A join if a member is missing and a place is free, and otherwise a departure. */
static bool turn_over(struct schedule *s, struct change *c)
{
    static const enum change_kind kinds[] = {CHANGE_LEAVE, CHANGE_LEAVE, CHANGE_CRASH, CHANGE_LOSS};
    struct roster *r = s->roster;

    if (c->planned_ns < s->turnover_ns)
        return false;
    s->turnover_ns = c->planned_ns + s->turnover_gap_ns;
    if (r->alive_n < s->peers_n && s->free_at < s->reap_at) {
        c->kind = CHANGE_JOIN;
        c->place = place_at(s, s->free_at++);
        roster_start(r, c->place);
        roster_renew(r, c->place);
        return true;
    }
    c->kind = kinds[hs_prng_below(&s->prng, sizeof(kinds) / sizeof(kinds[0]))];
    if (c->kind == CHANGE_LOSS && s->loses_no_hosts)
        c->kind = CHANGE_CRASH;
    c->place = draw_rested(s, r->places_n, c->planned_ns);
    if (c->place == HS_NIL || r->alive_n <= s->peers_n - s->peers_n / 4)
        return false;
    depart(s, c->place,
           c->kind == CHANGE_LEAVE   ? FATE_LEFT
           : c->kind == CHANGE_CRASH ? FATE_CRASHED
                                     : FATE_LOST,
           c->planned_ns);
    return true;
}

static bool flip_check(struct schedule *s, struct change *c)
{
    struct roster *r = s->roster;

    c->kind = CHANGE_CHECK;
    c->place = draw_rested(s, s->flaky_n, c->planned_ns);
    if (c->place == HS_NIL || roster_instances_n(r, c->place) == 0)
        return false;
    r->members[c->place].is_failing = !r->members[c->place].is_failing;
    roster_renew(r, c->place);
    return true;
}

/* Few members take part, so that registrations soon become as frequent as deregistrations. */
static bool flip_registration(struct schedule *s, struct change *c)
{
    struct roster *r = s->roster;

    c->kind = CHANGE_REGISTRATION;
    c->place = draw_rested(s, s->flaky_n / FLAKY_PER_RATE + 1, c->planned_ns);
    if (c->place == HS_NIL || (r->services_each == 1 && r->members[c->place].is_failing))
        return false;
    r->members[c->place].revision++;
    roster_define(r, c->place);
    roster_renew(r, c->place);
    return true;
}

static void change_tag(struct schedule *s, struct change *c)
{
    struct roster *r = s->roster;

    c->kind = CHANGE_TAG;
    c->place = hs_prng_below(&s->prng, r->places_n);
    while (r->members[c->place].fate != FATE_ALIVE) /* the relays are always alive */
        c->place = (c->place + 1) % r->places_n;
    r->members[c->place].release++;
    roster_renew(r, c->place);
}

static void plan(struct schedule *s, struct change *c)
{
    uint32_t tenth = hs_prng_below(&s->prng, 10);
    bool registers = roster_has_definitions(s->roster) && (tenth == 0 || tenth == 9);

    s->planned_n++;
    if (registers   ? flip_registration(s, c)
        : tenth < 4 ? flip_check(s, c)
                    : tenth < 8 && s->has_turnover && turn_over(s, c))
        s->roster->members[c->place].changed_ns = c->planned_ns;
    else
        change_tag(s, c);
}

static bool give_verdict(struct schedule *s, uint64_t *at, enum fate fate, struct change *c)
{
    c->kind = CHANGE_VERDICT;
    c->place = place_at(s, (*at)++);
    if (s->roster->members[c->place].fate != fate)
        return false;
    roster_raise(s->roster, c->place, HS_MESH_FAIL, c->planned_ns);
    return true;
}

bool schedule_next(struct schedule *s, int64_t now_ns, struct change *c)
{
    while ((c->planned_ns = schedule_due_ns(s)) <= now_ns) {
        if (c->planned_ns == timer_ns(s, s->crash_at, s->crash_verdict_ns)) {
            if (give_verdict(s, &s->crash_at, FATE_CRASHED, c))
                return true;
        } else if (c->planned_ns == timer_ns(s, s->loss_at, s->loss_verdict_ns)) {
            if (give_verdict(s, &s->loss_at, FATE_LOST, c))
                return true;
        } else if (c->planned_ns == reap_ns(s)) {
            roster_reap(s->roster, place_at(s, s->reap_at++));
        } else {
            plan(s, c);
            return true;
        }
    }
    return false;
}
