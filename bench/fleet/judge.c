/* judge.c - what each answer may say about each member. */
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

void judge_change(struct judge *j, const struct change *c, bool is_timed)
{
    const struct roster *r = j->roster;
    struct expectation *e = &j->expected[c->place];
    bool is_hidden = r->members[c->place].is_failing && c->kind != CHANGE_CHECK;

    /* An instance that was failing is absent before and after its member's departure. */
    if (c->kind == CHANGE_TAG || (is_hidden ? 1U : 0U) >= r->services_each)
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
    e->service = roster_first_service(r, c->place) + (is_hidden ? r->groups_n : 0);
    e->is_timed = is_timed && c->kind != CHANGE_VERDICT;
    if (!e->is_queued)
        j->queue[j->tail++ % r->places_n] = c->place;
    e->is_queued = true;
}

struct verdict judge_answer(struct judge *j, uint32_t service, uint32_t slots, int64_t asked_ns,
                            int64_t now_ns)
{
    struct verdict v = {.wrong_place = HS_NIL};

    for (uint32_t slot = 0, place; (place = roster_instance(j->roster, service, slot)) != HS_NIL;
         slot++) {
        struct expectation *e = &j->expected[place];
        bool agrees = roster_is_passing(j->roster, service, place) == ((slots >> slot & 1) != 0);
        if (asked_ns < e->since_ns)
            continue;
        if (e->certainty == SURE && !agrees)
            v.wrong_place = place;
        if (e->certainty != AWAITED || e->service != service || !agrees)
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
