/* judge.c - what each answer may say about each member.
 *
 * An answer is wrong if it shows an older state than an earlier answer did. A late answer comes
 * from a backlog, and is not wrong.
 */
#include "judge.h"

#include <stdlib.h>

bool judge_init(struct judge *j, const struct roster *r)
{
    j->roster = r;
    j->expected = calloc(r->places_n, sizeof(*j->expected));
    j->queue = calloc(r->places_n, sizeof(*j->queue));
    for (uint32_t place = 0; j->expected != NULL && place < r->places_n; place++)
        j->expected[place].since_ns = INT64_MAX;
    return j->expected != NULL && j->queue != NULL;
}

void judge_fini(struct judge *j)
{
    free(j->expected);
    free(j->queue);
}

static void set_certainty(struct judge *j, struct expectation *e, enum certainty to, int64_t at_ns)
{
    j->awaited_n += (uint32_t)(to == AWAITED) - (e->certainty == AWAITED);
    e->certainty = to;
    e->since_ns = at_ns;
}

/* Which of the member's instances shows the change in answers, or HS_NIL. */
static uint32_t witness_of(const struct roster *r, const struct change *c)
{
    /* An instance that was failing is absent before and after its member's departure. */
    uint32_t first_passing = r->members[c->place].is_failing ? 1 : 0;

    if (c->kind == CHANGE_CHECK || c->kind == CHANGE_REGISTRATION)
        return c->kind == CHANGE_CHECK ? 0 : r->services_each - 1;
    return c->kind != CHANGE_TAG && first_passing < roster_instances_n(r, c->place) ? first_passing
                                                                                    : HS_NIL;
}

void judge_change(struct judge *j, const struct change *c, bool is_timed)
{
    const struct roster *r = j->roster;
    struct expectation *e = &j->expected[c->place];
    uint32_t witness = witness_of(r, c);

    if (witness == HS_NIL)
        return;
    if (e->certainty == AWAITED || e->certainty == BLURRED) {
        if (e->certainty == AWAITED && e->is_timed) /* the change took at least this long */
            histogram_record(&j->visible, (uint64_t)(c->planned_ns - e->since_ns));
        judge_give_up(j, c->place);
        return;
    }
    if (c->kind == CHANGE_CRASH || c->kind == CHANGE_LOSS) {
        set_certainty(j, e, UNDECIDED, c->planned_ns);
        return;
    }
    set_certainty(j, e, AWAITED, c->planned_ns);
    e->service = roster_service(r, c->place, witness);
    e->is_timed = is_timed && c->kind != CHANGE_VERDICT;
    if (!e->is_queued)
        j->queue[j->tail++ % r->places_n] = c->place;
    e->is_queued = true;
}

struct verdict judge_answer(struct judge *j, struct question q, uint32_t slots, int64_t asked_ns,
                            int64_t now_ns)
{
    struct verdict v = {.wrong_place = HS_NIL};

    for (uint32_t slot = 0, place; (place = roster_instance(j->roster, q.service, slot)) != HS_NIL;
         slot++) {
        struct expectation *e = &j->expected[place];
        bool is_listed = (slots >> slot & 1) != 0;
        bool is_selected = (roster_track_slots(q.track) >> slot & 1) != 0;
        bool agrees = roster_is_passing(j->roster, q.service, place) == is_listed;
        if (is_listed && !is_selected)
            v.wrong_place = place;
        if (!is_selected || asked_ns < e->since_ns)
            continue;
        if (e->certainty == SURE && !agrees && !j->is_suspended)
            v.wrong_place = place;
        if (e->certainty != AWAITED || e->service != q.service || !agrees)
            continue;
        if (e->is_timed)
            histogram_record(&j->visible, (uint64_t)(now_ns - e->since_ns));
        set_certainty(j, e, SURE, now_ns);
        v.shown_n++;
    }
    return v;
}

uint32_t judge_next_awaited(struct judge *j)
{
    while (j->head < j->tail) {
        uint32_t place = j->queue[j->head++ % j->roster->places_n];
        if (j->expected[place].certainty == AWAITED) {
            j->queue[j->tail++ % j->roster->places_n] = place;
            return place;
        }
        j->expected[place].is_queued = false;
    }
    return HS_NIL;
}

void judge_give_up(struct judge *j, uint32_t place)
{
    set_certainty(j, &j->expected[place], BLURRED, 0);
}

void judge_settle(struct judge *j, int64_t now_ns)
{
    for (uint32_t place = 0; place < j->roster->places_n; place++)
        set_certainty(j, &j->expected[place], SURE, now_ns);
}
